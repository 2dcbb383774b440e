# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The accidents of the drill. Each function causes one on a lab node, and returns as soon as recovery is possible."""

from __future__ import annotations

import subprocess
import tempfile
import time
import typing as t
from pathlib import Path

from lab_cluster import Node, containers

CRASH_LIMIT, HANG_LIMIT = 60, 240
# Longer than the keeper waits for a hung orchestrator, so that a restart for the wrong reason would show.
NETWORK_CUT_SECONDS = 200
FULL_DISK_SECONDS = 30
WRITTEN_FOLDERS = "logs data/coordination p2p_state /var/log/ringrift"
NEEDRESTART_PACKAGES = (
    "needrestart libintl-perl libmodule-find-perl libmodule-scandeps-perl libproc-processtable-perl "
    "libsort-naturally-perl libterm-readkey-perl"
).split()


def orchestrator_pid(node: Node) -> str:
    """Return the PID of the node's orchestrator, or an empty string."""
    return node.run("pgrep -of '^[^ ]*python[^ ]* .*p2p_orchestrator[.]py'", check=False).strip()


def send(node: Node, signal: str) -> None:
    """Send a signal to the orchestrator."""
    node.run(f"kill -{signal} {orchestrator_pid(node)}")


def crash_five_times(node: Node) -> None:
    """Kill the orchestrator five times, each time two seconds after its start."""
    for _crash in range(4):
        previous, deadline = orchestrator_pid(node), time.monotonic() + CRASH_LIMIT
        send(node, "KILL")
        while orchestrator_pid(node) in ("", previous):
            if time.monotonic() > deadline:
                return
            time.sleep(2)
        time.sleep(2)
    send(node, "KILL")


def _start_bare(node: Node) -> None:
    command = f"venv/bin/python scripts/p2p_orchestrator.py --node-id {node.name} --no-zombie-check"
    node.run(f"sleep 2; setsid nohup {command} >>logs/bare.log 2>&1 </dev/null &")


def restart_as_healer(node: Node) -> None:
    """Do what RingRift's remote recovery loop does over SSH."""
    if node.systemd:
        node.run("systemctl restart ringrift-p2p")
    else:
        send(node, "TERM")
        time.sleep(15 * node.scale)
        _start_bare(node)


def redeploy(node: Node) -> None:
    """Do what RingRift's auto-deployer does over SSH."""
    send(node, "KILL")
    _start_bare(node)


def install_needrestart(nodes: t.Iterable[Node]) -> None:
    """Unpack Debian's needrestart on nodes, which can't reach a mirror themselves."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["apt-get", "download", *NEEDRESTART_PACKAGES], cwd=folder, check=True, capture_output=True)
        trees = [subprocess.check_output(["dpkg-deb", "--fsys-tarfile", path]) for path in Path(folder).iterdir()]
    for node in nodes:
        for tree in trees:
            containers.execute(node.name, "tar", "-x", "--keep-directory-symlink", "-C", "/", stdin=tree)


def upgrade_library(node: Node) -> None:
    """Replace a library that Python has loaded, and run needrestart as unattended upgrades do."""
    library = "$(readlink -f /usr/lib/*/libz.so.1)"
    node.run(f"f={library}; cp $f $f.new && mv $f.new $f && needrestart -l -r a")


def restart_container(node: Node) -> None:
    """Restart the container as a provider would."""
    containers.docker("restart", "-t", "15", containers.PREFIX + node.name)


def crash_on_full_disk(node: Node) -> None:
    """Kill the orchestrator while the folders that it writes to are full, and make room later."""
    pid = containers.docker("inspect", "--format", "{{.State.Pid}}", containers.PREFIX + node.name).strip()
    directory = node.run("pwd").strip()

    def in_each_folder(command: str) -> None:
        # A container without systemd may not mount anything.
        script = f"set -e; cd {directory}; for folder in {WRITTEN_FOLDERS}; do {command}; done"
        subprocess.run(["nsenter", "--target", pid, "--mount", "--pid", "sh", "-c", script], check=True)

    in_each_folder("mkdir -p $folder; mount -t tmpfs -o size=64k full $folder; fallocate -l 64k $folder/filler")
    send(node, "KILL")
    time.sleep(FULL_DISK_SECONDS)
    in_each_folder("mount -o remount,size=64m $folder")


def cut_network(node: Node) -> None:
    """Drop everything that arrives from other machines for a while."""
    chain = "add chain inet cut input { type filter hook input priority 0; }"
    node.run(f"nft 'add table inet cut; {chain}; add rule inet cut input iifname != lo drop'")
    time.sleep(NETWORK_CUT_SECONDS)
    node.run("nft delete table inet cut")


def crash_with_recycled_pid(node: Node) -> None:
    """Kill the orchestrator, and leave a lock whose PID belongs to the SSH server."""
    claim = '{"managed_by": "manual", "pid": %s, "started_at": "%s", "last_health_check": "%s"}'
    values = "$(pgrep -o sshd) $(date -u +%FT%TZ) $(date -u +%FT%TZ)"
    node.run(f"printf '{claim}' {values} >data/coordination/p2p_supervisor.json")
    send(node, "KILL")


def reset_checkout(node: Node) -> None:
    """Discard all edits to the source code, and kill the orchestrator so that it has to start without them."""
    node.run("git reset -q --hard")
    send(node, "KILL")


def start_by_hand(node: Node) -> None:
    """Bring an unprotected node back to its original state, as an operator would."""
    node.run("pkill -KILL -f '^[^ ]*python[^ ]* .*p2p_orchestrator[.]py'", check=False)
    node.run("rm -f data/coordination/p2p_supervisor.json")
    if node.systemd:
        node.run("systemctl reset-failed; systemctl restart ringrift-p2p")
    else:
        node.run("setsid /root/onstart.sh </dev/null >/dev/null 2>&1")


class Accident(t.NamedTuple):
    """An accident, and the seconds in which a protected node has to recover from it."""

    name: str
    cause: t.Callable[[Node], None]
    limit: int = CRASH_LIMIT
    # What it does to a protected node: `restart` its orchestrator, `reboot` it, or `nothing`.
    effect: str = "restart"


ACCIDENTS = (
    Accident("`kill -9`", lambda node: send(node, "KILL")),
    Accident("five crashes", crash_five_times),
    Accident("process frozen (SIGSTOP)", lambda node: send(node, "STOP"), HANG_LIMIT),
    # The stand-in stops serving its port on SIGUSR1.
    Accident("event loop hung", lambda node: send(node, "USR1"), HANG_LIMIT),
    Accident("restart by a remote healer", restart_as_healer),
    Accident("needrestart after a library upgrade", upgrade_library, effect="nothing"),
    Accident("auto-deployer takes the port", redeploy),
    Accident("container restart", restart_container, effect="reboot"),
    Accident("crash on a full disk", crash_on_full_disk),
    Accident("network cut", cut_network, effect="nothing"),
    Accident("stale lock with a recycled PID", crash_with_recycled_pid),
    Accident("`git reset --hard`, then a crash", reset_checkout),
)
