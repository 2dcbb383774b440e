# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab: 22 nodes as containers, reached over SSH, on two networks without a way out.

    lab.py host                     make this machine ready (Docker; as root)
    lab.py image                    build the images
    lab.py up [NODE...]             nodes as they are rented: nothing of RingRift on them
    lab.py break [NODE...]          a neglected cluster with the stand-in for RingRift's orchestrator: 13 connected
    lab.py publish                  add a commit to the repository that the nodes have cloned
    lab.py rent NODE...             more nodes with nothing on them, for a lab that runs; the hosts file names them
    lab.py status [--wait N]        who is connected, as the collection counts it
    lab.py snapshot FILE [--against FILE]   digest of files and processes; tells differences
    lab.py restart [NODE...]        restart nodes as a provider would
    lab.py down [--images]          remove everything

It works in .work/lab/ below the checkout; the inventory of what runs is .work/lab/inventory/p2p.yml. With
RINGRIFT_LAB=1 to 9 in the
environment it is another lab beside that one, in .work/lab1/ to .work/lab9/.
"""

from __future__ import annotations

import argparse
import dataclasses
import json
import os
import re
import socket
import subprocess
import sys
import time

import archive
import broken
import containers
import host
import image
import origin
import topology
from containers import LabError

import inventory

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(topology.ROOT, "playbooks", "collections"))
sys.dont_write_bytecode = True
# The stand-in's heartbeats lie up to 110 of RingRift's seconds apart.
WINDOW = 130 * topology.FIELD_SCALE
# Whatever starts, restarts or names an orchestrator.
STARTUP_FILES = re.compile(
    r"^(/etc/(systemd/system|ringrift|default|cron\.d)/|/var/spool/cron/|/root/onstart\.sh$|.*/\.env\.local$)"
)
# What checks and installations use of NumPy, and of a PyTorch with CUDA.
PACKAGES = {
    "numpy/__init__.py": "ones = lambda shape, dtype: 1\nallclose = lambda actual, expected: actual == expected\n",
    "torch/__init__.py": (
        "from . import cuda, optim, version\n\n__version__ = version.__version__\n\n\nclass from_numpy:\n"
        "    def __init__(self, value):\n        self.value = value\n\n"
        "    to = cpu = detach = requires_grad_ = sum = backward = lambda self, *device: self\n"
        "    numpy = lambda self: self.value\n    __matmul__ = lambda self, other: from_numpy(2)\n"
    ),
    # Each weight of a product of two matrices of ones has a gradient of 4.
    "torch/optim.py": (
        "class SGD:\n    def __init__(self, weights, lr):\n"
        "        self.step = lambda: setattr(weights[0], 'value', weights[0].value - 4 * lr)\n"
    ),
    "torch/version.py": '__version__ = "2.9.1+cu128"\ncuda = "12.8"\n',
    "torch/cuda.py": 'import os\n\n\ndef is_available():\n    return os.path.exists("/dev/nvidia0")\n',
}


def say(text):
    """Progress, for the person at the keyboard."""
    print(f"lab: {text}", file=sys.stderr, flush=True)


def _layout():
    known = topology.nodes(topology.load())
    inventory.keys()
    return known


def _plain_files(node, host_key=inventory.HOST_KEY):
    """Files that make a container reachable, its GPU's software, and its provider's firewall."""
    public = inventory.read(inventory.KEY + ".pub")
    result = [
        archive.File("/etc/ssh/ssh_host_ed25519_key", inventory.read(host_key), mode=0o600),
        archive.File("/etc/ssh/ssh_host_ed25519_key.pub", inventory.read(host_key + ".pub")),
        archive.File(inventory.SSH_RELAY, inventory.SSH_RELAY_SCRIPT, mode=0o755),
        *(
            archive.File(f"{home}/.ssh/authorized_keys", public, mode=0o600, owner=user)
            for home, user in {"/root": "root", node.home: node.user}.items()
        ),
    ]
    # An installation would download PyTorch on a machine that has none, and the lab has no package index.
    result += [archive.File(f"{image.PACKAGES}/{name}", text) for name, text in PACKAGES.items()]
    if node.has_gpu:
        program = "#!/usr/bin/env python3\n" + inventory.read(topology.NVIDIA_SMI)
        result.append(archive.File("/usr/bin/nvidia-smi", program, mode=0o755))
    if node.inbound_blocked:
        # Tailscale gets through NAT. The founding report's nodes could not be reached there either.
        blocked = f"ip daddr {node.public}" if topology.IS_TODAY else 'iifname != "lo"'
        rules = (
            "table inet carrier\ndelete table inet carrier\ntable inet carrier {\n"
            "  chain inbound {\n    type filter hook input priority 0; policy accept;\n"
            f"    {blocked} tcp dport {topology.PORT}-{topology.PORT + 2} drop\n  }}\n}}\n"
        )
        if node.systemd:
            result.append(archive.File("/etc/nftables.conf", "#!/usr/sbin/nft -f\n" + rules, mode=0o755))
            result.append(
                archive.File(
                    "/etc/systemd/system/sysinit.target.wants/nftables.service",
                    link="/lib/systemd/system/nftables.service",
                )
            )
        else:
            result.append(archive.File("/etc/nftables.conf.lab", rules))
    return result


def _plain_folders(node):
    return [(f"{home}/.ssh", user, 0o700) for home, user in {"/root": "root", node.home: node.user}.items()]


def _ssh_responds(node):
    """Return whether the node's SSH server sends its greeting."""
    if not containers.are_reachable(topology.PUBLIC):
        return containers.execute(node.name, "bash", "-c", "head -c 4 </dev/tcp/127.0.0.1/22", check=False) == "SSH-"
    try:
        with socket.create_connection((node.public, 22), 2) as connection:
            connection.settimeout(5)
            return connection.recv(4) == b"SSH-"
    except OSError:
        return False


def _await_ssh(nodes, limit=90):
    deadline = time.monotonic() + limit
    for node in nodes:
        while not _ssh_responds(node):
            if time.monotonic() > deadline:
                raise LabError(
                    f"{node.name} does not answer at {node.public}:22 after {limit} s; see: docker "
                    f"logs {containers.PREFIX}{node.name}"
                )
            time.sleep(0.2)


def _await_output(node, *command):
    """Run a command on the node until it prints a PID, and return that."""
    for _attempt in range(100):
        pid = int(containers.execute(node.name, *command, check=False).strip() or 0)
        if pid:
            return pid
        time.sleep(0.2)
    raise LabError(f"{node.name}: `{' '.join(command)}` shows no process")


def _locked_start(node, now):
    """Lays the node's stale lock, then lets its own start mechanism run into it."""
    pid = _await_output(node, "systemctl", "show", "-p", "MainPID", "--value", "thermal-log.service")
    stream = archive.pack(broken.stale_claim(node, pid, now), now)
    containers.docker("cp", "-", f"{containers.PREFIX}{node.name}:/", stdin=stream)
    containers.execute(node.name, "systemctl", "enable", "--quiet", "ringrift-p2p.service")
    containers.execute(node.name, "systemctl", "start", "--no-block", "ringrift-p2p.service")


def _hang(node):
    """Block the event loop of the node's orchestrator for good, once it listens."""
    pid = _await_output(node, "sh", "-c", f"ss -Hltnp sport {topology.PORT} | grep -oPm1 'pid=\\K[0-9]+'")
    containers.execute(node.name, "kill", "-USR1", str(pid))


def raise_nodes(names, only, empty=()):
    """Create the named nodes anew, or all if `names` is empty, and wait until SSH responds.

    The nodes in `empty` have nothing of RingRift. The others are part of the neglected cluster.
    """
    known = _layout()
    chosen = topology.choose(known, names)
    if strangers := sorted({*empty} - {node.name for node in chosen}):
        raise LabError(f"{', '.join(strangers)} can't be empty, because it is not one of the lab's nodes")
    installed = [node for node in chosen if node.name not in empty]
    base = image.base(say)
    containers.create_networks(topology.PUBLIC, topology.OVERLAY)
    containers.remove({node.name for node in chosen})
    inventory.write(known, chosen, only)
    if installed and broken.TOKEN:
        inventory.store_token(broken.TOKEN)
    for name in empty:
        _configure_stand_in(name)
    origin.create(broken.built_in_seeds(known))
    origin.serve(base)
    flags, now, hosts_file = containers.init_flags(), time.time(), inventory.hosts_file()

    def make(node):
        files, folders = _plain_files(node), _plain_folders(node)
        if node in installed:
            files += broken.files(node, known, hosts_file)
            folders += broken.folders(node)
        containers.create(node, base, flags, archive.pack(files, now, folders))

    containers.everywhere(make, chosen)
    # The voters first: the cluster that was there before the nodes that failed to join it.
    for part in ([node for node in chosen if node.voter], [node for node in chosen if not node.voter]):
        containers.everywhere(lambda node: containers.docker("start", containers.PREFIX + node.name), part)
    _await_ssh(chosen)
    containers.everywhere(
        lambda node: _locked_start(node, now), [node for node in installed if node.name in topology.LOCKED]
    )
    containers.everywhere(_hang, [node for node in installed if node.name in broken.HANGING])
    say(f"{len(chosen)} nodes are up; inventory: {os.path.relpath(os.path.join(inventory.FOLDER, 'p2p.yml'))}")


def _configure_stand_in(name):
    """Give an empty machine the settings that the other nodes have in their startup files."""
    inventory.set_variables(name, orchestrator_environment=broken.COMMON_ENVIRONMENT)


def rent(names):
    """Adds nodes to the lab that runs, and to its hosts file: machines that their operator has just rented."""
    chosen, flags, base = topology.choose(_layout(), names), containers.init_flags(), image.base(say)
    for node in chosen:
        files = archive.pack(_plain_files(node), time.time(), _plain_folders(node))
        containers.create(node, base, flags, files)
        containers.docker("start", containers.PREFIX + node.name)
        inventory.add(node.name)
        _configure_stand_in(node.name)
    _await_ssh(chosen)


def replace(name, public=None, overlay=None):
    """Puts a new machine in the place of a lost one, with nothing on it but a host key of its own: under the same name,
    at other addresses or at the same.
    """
    node = _layout()[name]
    node = dataclasses.replace(node, public=public or node.public, overlay=overlay or node.overlay)
    files = archive.pack(_plain_files(node, inventory.OTHER_HOST_KEY), time.time(), _plain_folders(node))
    containers.create(node, image.base(say), containers.init_flags(), files)
    containers.docker("start", containers.PREFIX + name)
    _configure_stand_in(name)
    if public:
        inventory.move(name, node.public, node.overlay)
    _await_ssh([node])


def probe(name, *words):
    """What probe.py prints on the node, as text; empty where the node does not run."""
    with open(os.path.join(HERE, "probe.py"), "rb") as stream:
        return containers.execute(
            name, "python3", "-", *(str(word) for word in words), stdin=stream.read(), check=False
        )


def views(names, count, interval):
    """{node: View} of the named nodes, each asked on the node itself."""
    from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.view import view_from_samples

    def ask(name):
        answer = probe(name, "samples", count, interval, topology.PORT)
        try:
            samples = json.loads(answer)
        except ValueError:
            samples = [{"time": time.time(), "status": None, "health": None, "error": "the node does not run"}]
        return view_from_samples(name, samples)

    # Waiting costs nothing: every node is asked within the same window.
    return containers.everywhere(ask, names, workers=len(names))


def state(window=WINDOW):
    """The state of the cluster as _cluster_view judges it, over all of the lab's nodes and `window` seconds."""
    from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.view import evaluate_cluster

    known = _layout()
    names = [name for name in known if name in containers.running()]
    if not names:
        raise LabError("no node is up")
    voters = [node.name for node in known.values() if node.voter]
    return evaluate_cluster(views(names, 3, window / 2), names, voters)


def show(judged):
    """A state, as text."""
    quorum = judged["quorum"]
    voters = quorum["voters"] if isinstance(quorum["voters"], int) else len(quorum["voters"])
    lines = [
        f"connected {judged['connected']} of {judged['expected']}   leader {judged['leader'] or 'none'}   "
        f"voters {quorum['alive']} of {voters}, majority {quorum['majority']}"
    ]
    for name, node in judged["nodes"].items():
        how = "connected" if node["connected"] else "answers, not connected" if node["answers"] else "down"
        lines.append(f"  {name:20} {how:24} {node['role'] or ''}")
    return "\n".join(lines)


def wait(connected, limit, window=WINDOW):
    """The state once `connected` nodes are connected twice in a row and one leader is agreed on; raises LabError after
    `limit` seconds.
    """
    deadline = time.monotonic() + limit
    before = None
    while True:
        judged = state(window)
        settled = judged["connected"] == connected and judged["leader_agreed"]
        if settled and before:
            return judged
        before = settled
        if time.monotonic() > deadline:
            raise LabError(f"not {connected} connected nodes with one leader after {limit} s\n{show(judged)}")


def snapshot():
    """{node: {files, processes}} of what a run could have touched."""
    known = _layout()

    def ask(name):
        path = known[name].path
        # What a running orchestrator writes by itself.
        answer = probe(name, "digest", f"{path}/logs")
        if not answer:
            raise LabError("the node does not run")
        return json.loads(answer)

    return containers.everywhere(ask, containers.running(), workers=os.cpu_count() or 2)


def startup_files(taken):
    """Return the startup files of each node in a snapshot, as a rollback has to restore them.

    A repair opens the private folder /etc/ringrift, and makes the operator's files in it private for good instead.
    """
    found = {name: {} for name in taken}
    for name, node in taken.items():
        for path in filter(STARTUP_FILES.match, node["files"]):
            state = node["files"][path]
            found[name][path] = state.replace(" 0644 ", " 0600 ") if path.startswith("/etc/ringrift/") else state
    return found


def differences(before, after):
    """What differs between two snapshots, one line each. Pure."""
    lines = []
    for node in sorted({*before, *after}):
        for kind, singular in (("files", "file"), ("processes", "process")):
            old, new = before.get(node, {}).get(kind, {}), after.get(node, {}).get(kind, {})
            for key in sorted({*old, *new}):
                if old.get(key) != new.get(key):
                    word = "appeared" if key not in old else "vanished" if key not in new else "changed"
                    command = new.get(key, old.get(key)) if kind == "processes" else ""
                    lines.append(f"{node}: {singular} {word}: {key} {command}".rstrip())
    return lines


def _parser():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("host", help="make this machine ready")
    commands.add_parser("image", help="build the images")
    for name, text in (
        ("up", "nodes with nothing on them"),
        ("break", "a neglected cluster: 13 of 22 nodes connected"),
    ):
        command = commands.add_parser(name, help=text)
        command.add_argument("nodes", nargs="*", metavar="NODE")
        command.add_argument("--only", action="store_true", help="cut the hosts file down to these nodes")
    # The last command of the loop is `break`.
    command.add_argument(
        "--empty", action="append", default=[], metavar="NODE", help="leave this node without RingRift"
    )
    commands.add_parser("publish", help="add a commit to the nodes' repository")
    command = commands.add_parser("rent", help="more nodes with nothing on them")
    command.add_argument("nodes", nargs="+", metavar="NODE")
    command = commands.add_parser("status", help="who is connected")
    command.add_argument("--wait", type=int, metavar="N", help="until N nodes are connected")
    command.add_argument("--timeout", type=float, default=120)
    command.add_argument("--window", type=float, default=WINDOW, help="seconds in which a heartbeat has to move")
    command.add_argument("--json", action="store_true")
    command = commands.add_parser("snapshot", help="digest of files and processes")
    command.add_argument("file")
    command.add_argument("--against", metavar="FILE", help="an earlier snapshot; exit 1 where anything differs")
    command = commands.add_parser("restart", help="restart nodes as a provider would")
    command.add_argument("nodes", nargs="*", metavar="NODE")
    command = commands.add_parser("down", help="remove nodes and networks")
    command.add_argument("--images", action="store_true", help="the images, too")
    return parser


def run(options):
    """Carries out one command and gives its exit code."""
    if options.command == "host":
        host.prepare(say)
    elif options.command == "image":
        image.base(say)
    elif options.command == "up":
        raise_nodes(options.nodes, options.only, options.nodes or topology.NAMES)
    elif options.command == "break":
        raise_nodes(options.nodes, options.only, options.empty)
    elif options.command == "publish":
        print(origin.publish(image.base(say)))
    elif options.command == "rent":
        rent(options.nodes)
    elif options.command == "status":
        judged = (
            wait(options.wait, options.timeout, options.window) if options.wait is not None else state(options.window)
        )
        print(json.dumps(judged, indent=2) if options.json else show(judged))
    elif options.command == "snapshot":
        taken = snapshot()
        with open(options.file, "w", encoding="utf-8") as stream:
            json.dump(taken, stream, indent=1, sort_keys=True)
        if options.against:
            with open(options.against, encoding="utf-8") as stream:
                found = differences(json.load(stream), taken)
            print("\n".join(found) or "nothing differs")
            return 1 if found else 0
    elif options.command == "restart":
        known = _layout()
        chosen = [node for node in topology.choose(known, options.nodes) if node.name in containers.running()]
        containers.everywhere(
            lambda node: containers.docker("restart", "-t", "15", containers.PREFIX + node.name), chosen
        )
        _await_ssh(chosen)
    else:
        containers.remove()
        if options.images:
            image.remove()
    return 0


def main():
    """The command line."""
    try:
        if containers.INSTANCE not in ("", *"123456789"):
            raise LabError(f"RINGRIFT_LAB is {containers.INSTANCE!r}; it is a number from 1 to 9, or empty")
        return run(_parser().parse_args())
    except LabError as error:
        print(f"lab: {error}", file=sys.stderr)
        return 1
    except subprocess.TimeoutExpired as error:
        print(f"lab: {error}", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main())
