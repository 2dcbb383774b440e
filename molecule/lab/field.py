# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that run the stand-in for the field's own orchestrator, as a neglected cluster with three leaders at
once. Pure, apart from reading the stand-in.

Every provider starts it in another way of the field; one node has two managers. Nothing of the collection is on them.
"""

from __future__ import annotations

import importlib.util
import os

import broken
from archive import File
from image import PYTHON
from topology import COORDINATOR_BY_ENVIRONMENT, FIELD_SCALE, LOCKED, NO_RELAY, OVERLAY_SEEDS, PORT, ROOT

STAND_IN = os.path.join(ROOT, "tests", "fixtures", "fieldlike")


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
TOKEN = os.environ.get("LAB_FIELD_TOKEN", "")
# Each of them makes itself the leader.
COORDINATORS = os.environ.get("LAB_FIELD_COORDINATORS", "hetzner-cpu1 nebius-backbone-1 vultr-a100-20gb").split()
# Raft's package is installed, so that it elects a leader beside them.
RAFT = bool(os.environ.get("LAB_FIELD_RAFT"))
# Nodes that have Raft's package where only their orchestrator finds it. NODE:venv is a virtual environment that is
# started by a relative path, and NODE:user is ~/.local.
PYSYNCOBJ_IN = by_node(os.environ.get("LAB_FIELD_PYSYNCOBJ", ""))
# What the node remembers can't be read, and that ends each start; nobody but its operator may throw it away.
NEVER_STARTS = os.environ.get("LAB_FIELD_NEVER_STARTS", "").split()
# Starts spare jobs, and who was the coordinator forgets it; empty for as it is in the field.
KIND = os.environ.get("LAB_FIELD_KIND", "1")
TWO_MANAGERS = "hetzner-cpu3"
# Its unit has another name than ours, so that ours takes its place.
OTHER_UNIT = "vultr-a100-40gb"
BY_ROOT = ("hetzner", "vultr")
# The software asks lsof at its start and crashes where it is missing; it is missing on this provider's machines.
WITHOUT_LSOF = "lambda"
# What the orchestrator writes belongs to root, as the field's units have it.
WRITTEN = ("data", "logs", "p2p_state")
PACKAGES = "/usr/lib/python3/dist-packages"
PYSYNCOBJ = {
    "pysyncobj/__init__.py": "",
    "pysyncobj-0.3.17.dist-info/METADATA": "Metadata-Version: 2.1\nName: pysyncobj\nVersion: 0.3.17\n",
}
LIST_IN_EFFECT = "scripts/p2p/managers/initialization_manager.py"


def _load_starts():
    specification = importlib.util.spec_from_file_location("fieldlike_starts", os.path.join(STAND_IN, "starts.py"))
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
OTHER_STARTS = {"shell_with_files": _shell_with_files, "by_hand": _by_hand}


def source():
    """{path below ringrift_path: (text, mode)} of the stand-in."""
    found = {}
    top = os.path.join(STAND_IN, "ai_service")
    for folder, names, members in os.walk(top):
        names[:] = sorted(name for name in names if name != "__pycache__")
        for member in sorted(members):
            path = os.path.join(folder, member)
            with open(path, encoding="utf-8") as stream:
                found[os.path.relpath(path, top)] = (stream.read(), os.stat(path).st_mode & 0o755)
    return found


def start_of(node, known):
    """How the node starts, as tests/fixtures/fieldlike/starts.py takes it."""
    seeds = broken.overlay_seeds(known)
    relays = [] if node.name in NO_RELAY or not node.inbound_blocked else broken.relay_addresses(node, known)
    # Units and cron lines give the repository's root, others the folder below it; both stand in the field.
    root = os.path.dirname(node.path) if node.provider in BY_ROOT and node.path.endswith("/ai-service") else node.path
    words = ["--port", str(PORT), "--ringrift-path", root]
    if node.overlay:
        words += ["--peers", ",".join([*relays, *(seed for seed in seeds if seed not in relays)])]
    if relays:
        words += ["--relay-peers", ",".join(relays)]
    environment = [
        ("RINGRIFT_FIELDLIKE_" + name, value)
        for name, value in (
            ("SCALE", f"{FIELD_SCALE:g}"),
            ("STOP_SECONDS", STOP_SECONDS.get(node.name, STOP_SECONDS.get("", ""))),
            ("BLOCK_SECONDS", BLOCK_SECONDS),
            ("LATE_SECONDS", LATE_SECONDS.get(node.name, "")),
            ("JOBS", JOBS.get(node.name, "")),
            ("KIND", KIND),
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
    elif TOKEN:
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


def files(node, known, hosts_file):
    """All files that the node had before the collection came, apart from its stale lock."""
    start = start_of(node, known)
    result = []
    for path, (text, mode) in source().items():
        if path == LIST_IN_EFFECT:
            text = broken.launcher(text, broken.overlay_seeds(known), OVERLAY_SEEDS)
        result.append(File(f"{node.path}/{path}", text, mode=mode, owner=node.user))
    if RAFT:
        result += [File(f"{PACKAGES}/{path}", text) for path, text in PYSYNCOBJ.items()]
    result += _own_packages(node)
    if node.name in NEVER_STARTS:
        result.append(File(f"{node.path}/p2p_state/{node.name}_state.db", "no room was left on the device\n"))
    if node.provider != WITHOUT_LSOF:
        result.append(File("/usr/bin/lsof", "#!/bin/sh\nexit 1\n", mode=0o755))
    own = OTHER_STARTS[STARTS[node.name]] if node.name in STARTS else USUAL_STARTS[node.provider]
    # systemd accepts no relative path, so such a start goes through a shell.
    mechanisms = own(start) if start.python.startswith("/") else starts.shell(start)
    if node.name == TWO_MANAGERS:
        mechanisms.update(starts.second_manager(start))
    unit, wanted = starts.UNIT, starts.WANTED
    if node.name == OTHER_UNIT:
        unit, wanted = (path.replace("ringrift-p2p", "ringrift-p2p-orchestrator") for path in (unit, wanted))
        mechanisms[unit] = mechanisms.pop(starts.UNIT)
    result += [File(path, item.text, link=item.link, mode=item.mode) for path, item in mechanisms.items()]
    result.append(File(f"{node.path}/config/distributed_hosts.yaml", hosts_file, owner=node.user))
    # The field takes what it may not signal for dead.
    result += broken.bystanders(node, node.user)
    if unit in mechanisms and node.name not in LOCKED:
        result.append(File(wanted, link=unit))
    if node.name == COORDINATOR_BY_ENVIRONMENT:
        result.append(File(f"{node.path}/.env.local", broken.ENV_LOCAL, owner=node.user))
    return result


def folders(node):
    """The folders that the files lie in, as (path, owner, mode)."""
    written = {f"{node.path}/{name}" for name in WRITTEN}
    inner = sorted({os.path.dirname(path)[:end] for path in source() for end in _ends(os.path.dirname(path))})
    known = [
        (path, "root" if any(path == top or path.startswith(top + "/") for top in written) else owner, mode)
        for path, owner, mode in broken.folders(node)
    ]
    there = {path for path, _owner, _mode in known}
    known += [(f"{node.path}/{name}", node.user, 0o755) for name in inner if f"{node.path}/{name}" not in there]
    packages = {f"{PACKAGES}/{os.path.dirname(path)}" for path in PYSYNCOBJ} if RAFT else set()
    return known + [(path, "root", 0o755) for path in sorted((written - there) | packages)]


def _ends(folder):
    return [index for index, letter in enumerate(folder + "/") if letter == "/" and index]
