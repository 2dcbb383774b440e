# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the files of a neglected cluster that runs the stand-in for RingRift's orchestrator.

Each provider's nodes start it in another way, and nothing of the collection is on them. README.md lists the faults, and
the variables that change them.
"""

from __future__ import annotations

import importlib.util
import json
import os
import time
from datetime import datetime, timezone

import origin
from archive import File
from image import PACKAGES, PYTHON
from topology import COORDINATOR, FIELD_SCALE, FORMER_SEEDS, HUNG, IS_TODAY, LOCKED, NO_RELAY, OVERLAY_SEEDS, PORT, VAST


def by_node(text):
    """{node: value} of a setting like `VALUE NODE:VALUE`; what stands without a node is all others', under ""."""
    return {node: value for node, _colon, value in (word.rpartition(":") for word in text.split())}


# How long a stop takes and for how long loops are blocked at most, both in the field's seconds, which FIELD_SCALE
# shortens; and the jobs that run: NODE:training=1,selfplay=2
STOP_SECONDS = by_node(os.environ.get("LAB_FIELD_STOP_SECONDS", ""))
BLOCK_SECONDS = os.environ.get("LAB_FIELD_BLOCK_SECONDS", "")
JOBS = by_node(os.environ.get("LAB_FIELD_JOBS", ""))
# Nodes that answer questions so late, in the field's seconds, while their heartbeats are in time: NODE:150
LATE_SECONDS = by_node(os.environ.get("LAB_FIELD_LATE_SECONDS", ""))
# Nodes that start in another way than their provider's others: NODE:shell_with_files NODE:by_hand
STARTS = by_node(os.environ.get("LAB_FIELD_STARTS", ""))
# All nodes have this token of the cluster. Where the unit was made by hand, it stands on the command line.
TOKEN = os.environ.get("LAB_FIELD_TOKEN") or ("token-of-the-lab" if IS_TODAY else "")
# RingRift's checklist puts the token there, in a folder of the login user. Its installer's unit has this stop command.
TOKEN_FILE = "/etc/ringrift/cluster_auth_token"
STOP_COMMAND = "[Service]\nExecStopPost=/bin/sh -c 'pkill -9 -f \"selfplay|gumbel_mcts\" || true'\n"
# Each of them makes itself the leader.
COORDINATORS = os.environ.get("LAB_FIELD_COORDINATORS", COORDINATOR).split()
# Raft's package is installed, so that it elects a leader beside them.
RAFT = bool(os.environ.get("LAB_FIELD_RAFT"))
# Nodes that have Raft's package where only their orchestrator finds it. NODE:venv is a virtual environment that is
# started by a relative path, and NODE:user is ~/.local.
PYSYNCOBJ_IN = by_node(os.environ.get("LAB_FIELD_PYSYNCOBJ", ""))
# What the node remembers can't be read, and that ends each start; nobody but its operator may throw it away.
NEVER_STARTS = os.environ.get("LAB_FIELD_NEVER_STARTS", "").split()
# If this is set, a start spares jobs, and a former coordinator forgets that it was one.
KIND = os.environ.get("LAB_FIELD_KIND", "")
# The event loops of these nodes hang soon after their start, and they have a stale lock in /tmp.
HANGING = os.environ.get("LAB_FIELD_HUNG", HUNG).split()
# These settings of the stand-in are the same on all nodes, also on those that a run installs.
COMMON_ENVIRONMENT = {"RINGRIFT_FIELDLIKE_SCALE": f"{FIELD_SCALE:g}"}
if os.environ.get("LAB_FIELD_SELFPLAY"):
    COMMON_ENVIRONMENT.update(RINGRIFT_FIELDLIKE_SELFPLAY="1", RINGRIFT_SELFPLAY_AUTOSTART="1")
    # A check reports a leader without this switch as a fault.
    COMMON_ENVIRONMENT.update(RINGRIFT_TRAINING_AUTOSTART="1")
COORDINATOR_BY_ENVIRONMENT = "vultr-a100-40gb"
ENV_LOCAL = "# copied from the coordinator\nRINGRIFT_IS_COORDINATOR=true\nRINGRIFT_LOG_LEVEL=INFO\n"
# It has nothing to do with RingRift, and its process has the number in a stale claim.
UNRELATED_UNIT = "/etc/systemd/system/thermal-log.service"
DEAD_PID = 23817
DAY = 86400.0
# These nodes also have a keepalive in cron.
TWO_MANAGERS = os.environ.get("LAB_FIELD_TWO_MANAGERS", "hetzner-cpu3").split()
# Their units have another name than ours, so that ours takes their place.
OTHER_UNIT = os.environ.get("LAB_FIELD_OTHER_UNIT", "vultr-a100-40gb").split()
BY_ROOT = ("hetzner", "vultr")
# The software asks lsof at its start and crashes where it is missing; it is missing on this provider's machines.
WITHOUT_LSOF = "lambda"
# What the orchestrator writes belongs to root, as the field's units have it. A Mac's agent runs as its user.
WRITTEN = ("data", "data/coordination", "logs", "p2p_state")
PYSYNCOBJ = {
    "pysyncobj/__init__.py": "",
    "pysyncobj-0.3.17.dist-info/METADATA": "Metadata-Version: 2.1\nName: pysyncobj\nVersion: 0.3.17\n",
}


def _load_starts():
    specification = importlib.util.spec_from_file_location("fieldlike_starts", origin.STAND_IN.with_name("starts.py"))
    module = importlib.util.module_from_spec(specification)
    specification.loader.exec_module(module)
    return module


starts = _load_starts()


def _shell_with_files(start):
    """A unit that starts through a shell, with an environment file, and with what the operator has added since."""
    result = starts.environment_file(start)
    command = starts.command(start)
    unit = result[starts.UNIT]
    result[starts.UNIT] = unit._replace(
        text=unit.text.replace(command, f"/bin/bash -c 'cd {start.path} && exec {command}'")
    )
    result[starts.UNIT + ".d/override.conf"] = starts.File(
        "[Service]\n# more files for the archive\nLimitNOFILE=262144\nEnvironment=RINGRIFT_LOG_LEVEL=DEBUG\n"
    )
    return result


def _by_hand(start):
    """A unit that its operator has worked on: another command, raised limits, specifiers, a quote within a value."""
    result = starts.environment_file(start)
    command, folder = starts.command(start), start.path.replace("/root/", "%h/", 1)
    unit, conf = result[starts.UNIT], result["/etc/ringrift/node.conf"]
    text = unit.text.replace(command, "/bin/false").replace(f"={start.path}\n", f"={folder}\n")
    result[starts.UNIT] = unit._replace(text=text)
    # What stands behind it would be lost to who takes the quote for one.
    result["/etc/ringrift/node.conf"] = conf._replace(text=f"RINGRIFT_OWNER=Josh's box\n{conf.text}")
    result[starts.UNIT + ".d/override.conf"] = starts.File(f"[Service]\nExecStart=\nExecStart={command}\n")
    # As `systemctl set-property` writes it.
    control = "/etc/systemd/system.control/ringrift-p2p.service.d/50-MemoryMax.conf"
    result[control] = starts.File("[Service]\nMemoryMax=8589934592\n")
    return result


USUAL_STARTS = {**starts.BY_PROVIDER, "mac": starts.launch_agent}
OTHER_STARTS = {"shell_with_files": _shell_with_files, "by_hand": _by_hand, "on_start": starts.on_start}


def overlay_seeds(known):
    """Return the Tailscale addresses of the seeds."""
    return [f"{known[name].overlay}:{PORT}" for name in OVERLAY_SEEDS]


def built_in_seeds(known):
    """Return the seeds in RingRift's source."""
    return list(FORMER_SEEDS) if IS_TODAY else overlay_seeds(known)


def relay_addresses(node, known):
    """The overlay addresses of the relays that the hosts file names for the node."""
    return [f"{known[name].overlay}:{PORT}" for name in node.relays if name in known and known[name].overlay]


def start_of(node, known):
    """How the node starts, as tests/fixtures/fieldlike/starts.py takes it."""
    seeds = overlay_seeds(known)
    if IS_TODAY and node.name in NO_RELAY:
        seeds = [f"{known[name].public}:{PORT}" for name in OVERLAY_SEEDS]
    relays = [] if IS_TODAY or node.name in NO_RELAY or not node.inbound_blocked else relay_addresses(node, known)
    # Units and cron lines give the repository's root, others the folder below it; both stand in the field.
    root = os.path.dirname(node.path) if node.provider in BY_ROOT and node.path.endswith("/ai-service") else node.path
    words = ["--port", str(PORT), "--ringrift-path", root]
    if node.name not in VAST:
        words += ["--peers", ",".join([*relays, *(seed for seed in seeds if seed not in relays)])]
    if relays:
        words += ["--relay-peers", ",".join(relays)]
    environment = list(COMMON_ENVIRONMENT.items())
    environment += [
        ("RINGRIFT_FIELDLIKE_" + name, value)
        for name, value in (
            ("STOP_SECONDS", STOP_SECONDS.get(node.name, STOP_SECONDS.get("", ""))),
            ("BLOCK_SECONDS", BLOCK_SECONDS),
            ("LATE_SECONDS", LATE_SECONDS.get(node.name, "")),
            ("JOBS", JOBS.get(node.name, "")),
            ("KIND", KIND),
            ("PHANTOMS", os.environ.get("LAB_FIELD_PHANTOMS", "")),
            ("NEWER_SECONDS", os.environ.get("LAB_FIELD_NEWER_SECONDS", "")),
        )
        if value
    ]
    if node.provider == WITHOUT_LSOF:
        words.append("--no-zombie-check")
    if node.name in COORDINATORS:
        environment.append(("RINGRIFT_IS_COORDINATOR", "true"))
    if TOKEN and STARTS.get(node.name) == "by_hand":
        words += ["--auth-token", TOKEN]
    elif TOKEN and not IS_TODAY:
        environment.append(("RINGRIFT_CLUSTER_AUTH_TOKEN", TOKEN))
    start = starts.Start(node.name, node.user, node.path, tuple(words), tuple(environment))
    return start._replace(python="venv/bin/python") if PYSYNCOBJ_IN.get(node.name) == "venv" else start


def _own_packages(node):
    """Return the files that give only the node's orchestrator Raft's package."""
    if node.name not in PYSYNCOBJ_IN:
        return []
    in_venv = PYSYNCOBJ_IN[node.name] == "venv"
    base = f"{node.path}/venv" if in_venv else "/root/.local"
    result = [File(f"{base}/lib/python{PYTHON}/site-packages/{path}", text) for path, text in PYSYNCOBJ.items()]
    if in_venv:
        result += [File(f"{base}/pyvenv.cfg", "home = /usr/bin\n"), File(f"{base}/bin/python", link="/usr/bin/python3")]
    return result


def _checkout(node):
    """Return the files of the node's git checkout."""
    root = os.path.dirname(node.path)
    return [
        File(
            f"{root}/{path.relative_to(origin.CHECKOUT)}",
            path.read_bytes(),
            mode=path.stat().st_mode & 0o755,
            owner=node.user,
        )
        for path in sorted(origin.CHECKOUT.rglob("*"))
        if path.is_file()
    ]


def _bystander():
    """Return the unit whose process has the number in the node's stale claim."""
    text = (
        "[Unit]\nDescription=Thermal readings\n\n[Service]\n"
        "ExecStart=/usr/bin/tail -F /var/log/thermal\n\n[Install]\nWantedBy=multi-user.target\n"
    )
    link = "/etc/systemd/system/multi-user.target.wants/thermal-log.service"
    return [File(UNRELATED_UNIT, text), File(link, link=UNRELATED_UNIT)]


def files(node, known, hosts_file):
    """All files that the node had before the collection came, apart from its stale lock."""
    start = start_of(node, known)
    result = _checkout(node)
    if RAFT:
        result += [File(f"{PACKAGES}/{path}", text) for path, text in PYSYNCOBJ.items()]
    result += _own_packages(node)
    if node.name in NEVER_STARTS:
        result.append(File(f"{node.path}/p2p_state/{node.name}_state.db", "no room was left on the device\n"))
    if node.provider == WITHOUT_LSOF:
        # An archive can't remove a file of the image.
        result.append(File("/usr/bin/lsof", link="not-installed"))
    own = OTHER_STARTS[STARTS[node.name]] if node.name in STARTS else USUAL_STARTS[node.provider]
    # systemd accepts no relative path, so such a start goes through a shell.
    mechanisms = own(start) if start.python.startswith("/") else starts.shell(start)
    if node.name in TWO_MANAGERS:
        mechanisms.update(starts.second_manager(start))
    unit, wanted = starts.UNIT, starts.WANTED
    if node.name in OTHER_UNIT:
        unit, wanted = (path.replace("ringrift-p2p", "ringrift-p2p-orchestrator") for path in (unit, wanted))
        mechanisms[unit] = mechanisms.pop(starts.UNIT)
    if IS_TODAY:
        result.append(File(TOKEN_FILE, f"{TOKEN}\n", mode=0o600, owner=node.user))
        if unit in mechanisms:
            mechanisms[unit] = mechanisms[unit]._replace(text=f"{mechanisms[unit].text}\n{STOP_COMMAND}")
    for path, item in mechanisms.items():
        owner = node.user if path.startswith(f"{node.home}/") else "root"
        result.append(File(path, item.text, link=item.link, mode=item.mode, owner=owner))
    result.append(File(f"{node.path}/config/distributed_hosts.yaml", hosts_file, owner=node.user))
    if node.name in LOCKED:
        result += _bystander()
    if unit in mechanisms and node.name not in LOCKED:
        result.append(File(wanted, link=unit))
    if node.name in HANGING:
        result += _leftovers(node)
    if node.name == COORDINATOR_BY_ENVIRONMENT:
        result.append(File(f"{node.path}/.env.local", ENV_LOCAL, owner=node.user))
    return result


def folders(node):
    """The folders that the files lie in, as (path, owner, mode)."""
    root = os.path.dirname(node.path)
    below = [path.relative_to(origin.CHECKOUT) for path in sorted(origin.CHECKOUT.rglob("*")) if path.is_dir()]
    owned = [root, *(f"{root}/{path}" for path in below), f"{node.path}/config"]
    result = [(os.path.dirname(TOKEN_FILE), node.user, 0o700)] if IS_TODAY else []
    result += [(path, node.user, 0o755) for path in owned]
    writer = node.user if node.provider == "mac" else "root"
    return result + [(f"{node.path}/{name}", writer, 0o755) for name in WRITTEN]


def stale_claim(node, pid, now):
    """Return the files of a dead orchestrator whose number the unrelated process `pid` has now.

    Only such a claim blocks the start of RingRift's orchestrator, and only while it is younger than ten minutes.
    """
    written = now - 60
    stamp = datetime.fromtimestamp(written, timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
    claim = {"managed_by": "manual", "pid": pid, "started_at": stamp, "last_health_check": stamp}
    texts = {"data/coordination/p2p_supervisor.json": json.dumps(claim, indent=2), "logs/p2p.pid": f"{pid}\n"}
    return [File(f"{node.path}/{path}", text, modified=written) for path, text in texts.items()]


def _leftovers(node):
    """Return a dead process's lock in /tmp, and files with similar names that are no locks."""
    status = {"node_id": node.name, "role": "follower", "leader_id": COORDINATOR, "active_peers": 12}
    tunnel = {"tunnel_id": "lambda-11", "local_port": PORT, "remote_host": "relay.example.net", "pid": 1}
    texts = {
        "p2p_orchestrator.lock": f"{DEAD_PID}\n",
        "p2p.log": "2026-01-23 03:12:09 INFO heartbeat sent\n",
        "p2p_supervisor.log": "2026-01-23 03:12:10 WARNING supervisor lost\n",
        "p2p_watchdog.log": "2026-01-23 03:13:00 restart requested\n",
        "p2p_status.json": json.dumps(status),
        "p2p_tunnel_info.json": json.dumps(tunnel),
        "p2p_status_report_20260123.txt": "12 peers alive\n",
        f"ringrift_{node.name}.heartbeat": "1769137929\n",
    }
    return [File(f"/tmp/{name}", text, modified=time.time() - 2 * DAY) for name, text in texts.items()]
