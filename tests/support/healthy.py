# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters of any size as their nodes would tell of them, for tests and benchmarks of the flow.

Every node runs RingRift's orchestrator under the keeper, with the files that it should have.
It sees all others and names one leader.
"""

from __future__ import annotations

from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.view import View
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._node import hosts_digest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import process
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import Observation, RunningOrchestrator
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import SETTINGS_VARIABLE, WORK_SWITCHES
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.processes import PublicProcess
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._request import Request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _operator_settings, _paths, _role_options
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _probe_plan
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _desired_nodes, _evaluation
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.tests.support import partial

NOW = 1769310000.0
TOKEN = "a token that nobody guesses"
PYTHON = {"version": "3.11.2", "executable": "/usr/bin/python3", "in_use": None}
PROVIDERS = ("hetzner", "vultr", "nebius", "lambda")
SETTINGS = {**_role_options.default_settings(), "p2p_reports_directory": "reports"}
# The files of a training, of which nothing is known.
STARTING_POINT = {
    **dict.fromkeys(("problem", "first_network", "node", "folder", "training", "commit", "supplement"), ""),
    "iteration": 0,
    "finished_at": 0.0,
    "options": None,
    "recorded_options": [],
}


def address(number: int) -> str:
    """The address of a node. These addresses are reserved for documentation."""
    return f"192.0.{number // 250}.{number % 250 + 1}"


def hosts_file(count: int, voters: int = 5) -> str:
    """A hosts file of `count` nodes of four providers, all with public addresses."""
    lines = ["hosts:"]
    for number in range(count):
        lines += [
            f"  {PROVIDERS[number % len(PROVIDERS)]}-{number}:",
            f"    ssh_host: {address(number)}",
            "    ssh_user: root",
            f"    role: {'coordinator' if number < voters else 'gpu_selfplay'}",
            *(["    p2p_voter: true"] if number < voters else ["    gpu: RTX 4090"]),
        ]
    return "\n".join(lines) + "\n"


def view(name: str, members: list[str], leader: str) -> dict:
    """A node's `View`."""
    role = "leader" if name == leader else "follower"
    return {
        **empty_record(View),
        "observer": name,
        "answers": True,
        "samples": 3,
        "window": 2.0,
        "role": role,
        "roles_seen": [role],
        "leader_id": leader,
        "leaders_seen": [leader],
        "leader_for": 2.0,
        "nat_blocked": False,
        "capabilities": ["selfplay", "training"],
        "version": "1",
        "uptime_seconds": 4000.0,
        "peers": {
            peer: {"moved": True, "silent": False, "quiet_for": None, "claims_lead": False}
            for peer in members
            if peer != name
        },
    }


def unheard(observed: dict[str, dict], *names: str) -> dict[str, dict]:
    """The same cluster after no node has heard these for a whole window."""
    for item in observed.values():
        view = item.get("observation", {}).get("view")
        if view:
            view["peers"].update(
                {
                    name: {"moved": False, "silent": True, "quiet_for": None, "claims_lead": False}
                    for name in names
                    if name != view["observer"]
                }
            )
    return observed


def down(observed: dict[str, dict], *names: str) -> dict[str, dict]:
    """The same cluster after the orchestrators of these nodes have ended."""
    for name in names:
        seen = observed[name]["observation"]
        seen.update(processes=[], health=None, running=empty_record(RunningOrchestrator))
        seen["view"].update(answers=False, failures=3, peers={})
        seen["service"].update(active=False, pid=None)
    return unheard(observed, *names)


def observation(name: str, peers: list[str], leader: str) -> dict:
    """What `node_info` returns for a node, without its files."""
    parts = empty_record(Observation)
    process = {
        **empty_record(PublicProcess),
        "pid": 700,
        "ppid": 1,
        "started_at": NOW - 4000,
        "start_ticks": 1,
        "argv": ["python3", "scripts/p2p_orchestrator.py"],
        "executable": "/usr/bin/python3",
        "uid": 0,
        "service": True,
        "kind": "orchestrator",
    }
    parts.update(
        node_id=name,
        time=NOW,
        hostname=name,
        boot_id=f"boot of {name}",
        pid_namespace="p",
        machine="x86_64",
        python=dict(PYTHON),
        init="systemd",
        identity={"effective": name, "source": "node-id", "conflicts": []},
        processes=[process],
        view=view(name, peers, leader),
        health={"node_id": name, "role": None, "leader_id": leader, "healthy": True, "version": "1"}
        | {"disk_percent": None, "memory_percent": None},
    )
    parts["disk"].update(path="/", used_percent=10.0, free_percent=90.0, used_inodes_percent=10.0)
    parts["disk"].update(free_bytes=9 * 10**9, total_bytes=10**10)
    parts["service"].update(manager="systemd", name="ringrift-p2p", unit_path=_paths.UNIT, installed=True, enabled=True)
    parts["service"].update(active=True, pid=700, state="running", restarts=0, watchdog=False, notify=False)
    parts["orchestrator"].update(kind="field", interpreter="/usr/bin/python3")
    parts["tools"]["lsof"] = True
    return parts


def without_notes(findings: list[dict]) -> list[dict]:
    """Return the findings without the note about RingRift's healers, which every running cluster has."""
    return [finding for finding in findings if finding["code"] != "REMOTE_HEALER"]


def given(name, cluster, seen, planned):
    """The operator's variables, which are none."""
    return {}, []


def given_with(only_on=None, **variables):
    """Return a `given` that adds these variables on all nodes, or only on one."""

    def extended(name, *arguments):
        values, errors = given(name, *arguments)
        return {**values, **(variables if only_on in (None, name) else {})}, errors

    return extended


def judge(text, scope, observed, **more):
    """The judgement with the defaults of all settings. The observations may be partial."""
    completed = {
        name: {**item, "observation": partial.observation(item["observation"])} if item.get("observation") else item
        for name, item in observed.items()
    }
    return judge_complete(text, scope, completed, **more)


def judge_complete(text, scope, observed, **more):
    """Return the same for complete observations, at no cost besides that of the judgement."""
    settings, by = {**SETTINGS, **more.pop("settings", {})}, more.pop("given", given)
    # Tests pass the task and its parameters along with the settings.
    parameters = {name: settings[name] for name in ("p2p_leader", "p2p_gone")}
    more["request"] = more.get("request") or Request(settings.pop("task", "stabilize")).with_variables(**parameters)
    return _evaluation.evaluate(
        text.encode(), "hosts.yaml", settings, scope, _evaluation.EvaluationInputs(observed, **more), by
    )


def cluster(text: str, leader: str | None = None) -> dict[str, dict]:
    """{node: what the task that observed it registered} of a healthy cluster with this hosts file."""
    setup = _probe_plan.plan_probes(text.encode(), "hosts.yaml", SETTINGS, [])
    members = setup["expected"]
    leader = leader or members[0]
    watch = set(_probe_plan.plan_probes(text.encode(), "hosts.yaml", SETTINGS, members)["watch"])
    # The watchers see all nodes, and the others only see the watchers.
    observed = {
        name: {"observation": observation(name, members if name in watch else sorted(watch), leader)}
        for name in members
    }
    setting = {"location": original_command.SETTINGS, "line": 3, "value": "true", "effective": True}
    observed[leader]["observation"]["coordinator_environment"] = [setting]
    nodes = _nodes(text, members, observed)
    for name, node in nodes.items():
        target, seen = node.generation["target"], observed[name]["observation"]
        seen["files"] = {
            path: {
                "exists": True,
                "sha256": sha,
                "mode": target["modes"].get(path, "0644"),
                "owner": "root",
                "group": "root",
                "size": 1,
                "modified": None,
            }
            # The digests of the program and of the saved command are not compared.
            for path, sha in {**target["files"], _paths.UNDO: "0" * 64, original_command.PATH: "0" * 64}.items()
        }
        seen["orchestrator"].update(path=node.settings["path"], folder=node.settings["path"], present=True)
        seen["running"].update(
            pid=700,
            generation=target["generation"],
            started_at=NOW - 4000,
            argv=["python3", "scripts/p2p_orchestrator.py"],
        )
        seen["running"]["environment"].update(node.environment())
        seen["running"]["environment"][SETTINGS_VARIABLE] = _operator_settings.digest(node.settings)
        hosts_path = f"{node.settings['path']}/config/distributed_hosts.yaml"
        seen["hosts_file"].update(
            path=hosts_path,
            sha256=target["files"].pop(hosts_path, None),
            own_sha256=hosts_digest.digest_for(name, text),
            exists=True,
        )
        seen["files"].pop(hosts_path, None)
    return observed


def _nodes(text, members, observed):
    """What every node should have."""
    cluster_ = _inputs.read_cluster(text.encode(), "hosts.yaml", SETTINGS)
    observations = {name: item["observation"] for name, item in observed.items()}
    plan = _inputs.make_plan(
        cluster_, observations, dict(_inputs.plan_settings(SETTINGS), touch=members, working=members)
    )
    return _desired_nodes.desired_nodes(cluster_, plan, observations, text, given, None)[0]


def with_token(observed):
    for item in observed.values():
        item["observation"]["token"] = {"configured": True, "fingerprint": process.fingerprint(TOKEN)}
    return observed


def today(observed, autostart=True):
    """Give the nodes today's version of RingRift, which always has a token. By its own default, work is off."""
    for item in observed.values():
        item["observation"]["running"]["environment"].update(dict.fromkeys(WORK_SWITCHES if autostart else (), "true"))
        item["observation"]["orchestrator"]["has_access_policy"] = True
    return with_token(observed)
