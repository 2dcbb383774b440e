# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate docs/examples/report.html: a diagnosis of the example cluster.

Only the nodes' observations are simulated. The findings and the page come from the code that a real run uses.
"""

import os
import time
import zlib
from pathlib import Path
from typing import Any
from unittest import mock

from ansible_collections.ringrift.p2p.plugins.module_utils._node import hosts_digest
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import gpus
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _settings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _role_options
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _page, _report
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report.record import _checks, _record
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _probe_plan
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _evaluation
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.tests.support import healthy

HOSTS_FILE = Path(__file__).resolve().parents[2] / "docs" / "distributed_hosts.example.yaml"
SOURCE = "inventory/distributed_hosts.yaml"
LEADER = "hetzner-cpu1"
# The same nine nodes are disconnected as in `make demo`, for the same reasons.
STALE_LOCK = ("lambda-gh200-2", "lambda-gh200-5", "lambda-gh200-11")
NO_RELAY = ("lambda-gh200-8", "lambda-gh200-9")
NO_TAILSCALE = ("vast-30274241", "vast-30274242", "vast-29128352", "vast-29129151")
DISCONNECTED = (*STALE_LOCK, *NO_RELAY, *NO_TAILSCALE)
SEEDS = ("hetzner-cpu1", "nebius-backbone-1", "vultr-a100-20gb", "nebius-h100-3")
# This node cannot dial Tailscale addresses either, but it has a public seed.
USERSPACE_TAILSCALE = "runpod-a100-1"
HOURS_BETWEEN_OUTAGES = 9
BLOCKED_LOOP = "nebius-h100-1"
RUN = {
    "id": "20260125T030000.000000Z",
    "started": "2026-01-25T03:00:00Z",
    "finished": "2026-01-25T03:01:07Z",
    "user": "operator",
    "controller": "laptop",
    "diagnose_only": True,
}

Data = dict[str, Any]


def _accepts_connections(host: Data) -> bool:
    return host["provider"] not in ("lambda", "vast")


def _probe(observer: str, address: str, hosts: Data) -> Data:
    """Return the result of one node's probe of a possible seed or relay."""
    ip_address = address.partition(":")[0]
    name, host = next(
        (name, host)
        for name, host in hosts.items()
        if ip_address in (host["public_address"], host["tailscale_address"])
    )
    has_route = observer not in (*NO_TAILSCALE, USERSPACE_TAILSCALE) or ip_address != host["tailscale_address"]
    responds = has_route and _accepts_connections(host)
    # The latency looks random, but is the same each time the page is generated.
    is_near = hosts[observer]["provider"] == host["provider"]
    latency = 1 if is_near else 20 + zlib.crc32(f"{observer} {name}".encode()) % 90
    return {
        "tcp": responds,
        "refused": False,
        "health": responds,
        "node_id": name if responds else None,
        "milliseconds": float(latency) if responds else None,
        "tries": 1 if responds else 3,
        "error": None if responds else f"{address}: timed out",
        "error_kind": None if responds else "timed_out",
    }


def _gpus(model: str) -> Data:
    gpu = {"index": 0, "name": f"NVIDIA {model}", "used_mib": 0, "driver": "570.124.06", "compute_mode": "Default"}
    unreported = ("needs", "error", "compute_capability", "fabric_state", "fabric_status", "mig_instances")
    gpu.update(dict.fromkeys(unreported))
    return {**gpus.without_gpus(present=True), "found": [gpu]}


def _observation(name: str, hosts: Data, candidates: list[str], text: str) -> Data:
    """Return what a node reports that runs RingRift's orchestrator, and that no run has changed yet."""
    host = hosts[name]
    folder = host["path"].replace("~", "/root" if host["ssh_user"] == "root" else f"/home/{host['ssh_user']}")
    peers = [] if name in DISCONNECTED else list(hosts)
    observation = healthy.observation(name, peers, None if name in DISCONNECTED else LEADER)
    argv = ["python3", "scripts/p2p_orchestrator.py"]
    if host["relays"]:
        argv += ["--relay-peers", ",".join(f"{hosts[relay]['tailscale_address']}:8770" for relay in host["relays"])]
    environment = {"RINGRIFT_IS_COORDINATOR": "true"} if name == LEADER else {}
    observation["running"].update(pid=700, started_at=healthy.NOW - 4000, argv=argv, environment=environment)
    observation["orchestrator"].update(kind="field", present=True, path=folder, folder=folder)
    observation["tools"].update(lsof=True, git=True, tailscale=bool(host["tailscale_address"]))
    observation["service"].update(watchdog=False, notify=False)
    observation["seeds"]["effective"] = [f"{hosts[seed]['tailscale_address']}:8770" for seed in SEEDS]
    if name == USERSPACE_TAILSCALE:
        observation["seeds"]["effective"].insert(0, f"{hosts[LEADER]['public_address']}:8770")
    observation["candidates"] = {address: _probe(name, address, hosts) for address in candidates}
    observation["protection"] = {
        "keeper": False,
        "watcher": False,
        "outdated_watcher": False,
        "hang_seconds": None,
        "last_hang": None,
    }
    observation["hosts_file"].update(
        path=f"{folder}/config/distributed_hosts.yaml", exists=True, own_sha256=hosts_digest.digest_for(name, text)
    )
    if host["provider"] in ("vast", "runpod"):
        observation["init"] = "none"
    if host["tailscale_address"]:
        observation["overlay"].update(
            installed=True, daemon=True, state="Running", online=True, addresses=[host["tailscale_address"]]
        )
    if host["discrete_gpu"]:
        observation["gpus"] = _gpus(host["gpu"])
        observation["orchestrator"]["torch"].update(version="2.7.1+cu128", cuda="12.8")
    if name == LEADER:
        setting = {"location": "/etc/ringrift/node.conf", "line": 2, "value": "true", "effective": True}
        observation["coordinator_environment"] = [setting]
    if name in DISCONNECTED:
        observation["jobs"] = {"training": 0, "selfplay": 0}
    if name == BLOCKED_LOOP:
        times = [healthy.NOW - minutes * 60 for minutes in (31, 17, 4)]
        observation["journal"]["stalls"] = [{"time": end, "seconds": 8.0, "overloaded": False} for end in times]
    if name in STALE_LOCK:
        lock = {"path": "/tmp/p2p_orchestrator.lock", "format": "pid", "owner_pid": 23817, "verdict": "stale"}
        observation["locks"] = [{**lock, "reason": "PID 23817 does not exist"}]
    return observation


def report() -> Any:
    """Return the content of `report.json`."""
    text = HOSTS_FILE.read_text(encoding="utf-8")
    questions = _probe_plan.plan_probes(text.encode(), SOURCE, healthy.SETTINGS, [])
    cluster = _inputs.read_cluster(text.encode(), SOURCE, healthy.SETTINGS)
    hosts = {name: cluster["hosts"][name] for name in questions["expected"]}
    observations = {name: _observation(name, hosts, questions["candidates"], text) for name in hosts}
    observed = {name: {"observation": observation} for name, observation in observations.items()}
    healthy.down(observed, *STALE_LOCK)
    healthy.unheard(observed, *DISCONNECTED)
    defaults = _settings.validate(_role_options.options("orchestrator"), {})
    inputs = _evaluation.EvaluationInputs(observed)
    judgement = _evaluation.evaluate(text.encode(), SOURCE, healthy.SETTINGS, list(hosts), inputs, lambda *_: defaults)
    run = {**RUN, "revision": judgement["digest"]}
    return _report.build(
        judgement["before"],
        None,
        {},
        run,
        cluster=judgement["cluster"],
        plan=judgement["plan"],
        observations=observations,
    )


def _week(now: _record.Check) -> list[_record.Check]:
    """Return hourly checks that end with `now`. The nodes have dropped out one after the other."""
    checks = []
    for hours in range(7 * 24, 0, -1):
        nodes = dict(now.nodes)
        for name, node in now.nodes.items():
            if name not in DISCONNECTED or hours > HOURS_BETWEEN_OUTAGES * (DISCONNECTED.index(name) + 1):
                nodes[name] = {**node, "state": "working", "cause": None, "working": node["gpus"] or 0}
        checks.append(_record.Check(now.time - hours * 3600, nodes, {}))
    return [*checks, now]


def page() -> str:
    """Return the text of docs/examples/report.html."""
    sample = report()
    for finding in sample["after"]["findings"]:
        finding.update(new=False, first_seen=None)
    sample["history"]["checks"] = _record.store(_week(_checks.of_run(sample, ())[0]))
    try:
        # The page shows local times.
        with mock.patch.dict(os.environ, TZ="UTC"):
            time.tzset()
            return _page.as_html(sample)
    finally:
        time.tzset()
