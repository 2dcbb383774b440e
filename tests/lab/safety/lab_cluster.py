# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of lab containers in which every node starts the stand-in orchestrator in its own way."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import threading
import time
import typing as t
import urllib.request
from pathlib import Path

import supervisor
import yaml
from startup_methods import JOB_HOOK, METHODS, PATH, PYTHON

ROOT = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "molecule" / "lab"))

import archive
import broken
import containers
import image
import lab
import origin
import topology

import inventory

WORK = Path(inventory.WORK) / "safety"
SITE_PACKAGES = f"{PATH}/venv/lib/python3.11/site-packages"
SCALE = 0.08
METHOD_SCRIPTS = sorted(
    {os.path.basename(path) for method in METHODS.values() for path in method.files if path.startswith(PATH)}
)
# Makes the orchestrator's folder a checkout whose remote is one commit ahead.
SETUP = f"""
set -e
cd {PATH}/..
mkdir -p ai-service/logs ai-service/data/coordination
python3 -m venv --without-pip ai-service/venv
printf 'venv\\nlogs\\ndata\\np2p_state\\nconfig\\n__pycache__\\n.env.local\\n' >.gitignore
# All nodes need the same commits, whichever scripts their startup method adds.
printf '%s\\n' {" ".join(METHOD_SCRIPTS)} >>.gitignore
export GIT_AUTHOR_DATE={origin.DATE} GIT_COMMITTER_DATE={origin.DATE}
git() {{ command git -c user.name=lab -c user.email=lab@example.com "$@"; }}
git init -q -b main && git add -A && git commit -q -m one
echo '# two' >>ai-service/scripts/p2p/jobs.py && git commit -qam two
git clone -q --bare . /tmp/origin.git && git reset -q --hard HEAD~ && git remote add origin /tmp/origin.git
git fetch -q origin && git branch -q -u origin/main
"""
# Prints what an observer on the node sees. It shares no code with the collection.
PROBE = r"""
import glob, hashlib, json, os, sys
processes, names = [], []
for folder in glob.glob("/proc/[0-9]*"):
    try:
        words = open(folder + "/cmdline").read().rstrip("\0").split("\0")
        state = open(folder + "/stat").read().rpartition(")")[2].split()[0]
        names += [open(folder + "/comm").read().strip()] * (state != "Z")
        environment = open(folder + "/environ").read().split("\0")
        process = {"pid": int(folder[6:]), "argv": words, "state": state, "uid": os.stat(folder).st_uid}
        process.update(cwd=os.readlink(folder + "/cwd"), cgroup=open(folder + "/cgroup").read())
    except OSError:
        continue
    process["environment"] = [entry for entry in environment if entry.startswith("RINGRIFT_")]
    if process["pid"] != os.getpid() and state != "Z":
        processes.append(process)
files = {path: open(path).read() if os.path.isfile(path) else None for path in sys.argv[1:]}
print(json.dumps({"processes": processes, "names": names, "files": files}))
"""


class Node(t.NamedTuple):
    """A node, with the attributes that the lab's functions read."""

    name: str
    method: str
    voter: bool
    has_job: bool
    public: str
    # It is empty on a node with the earlier RingRift.
    overlay: str
    # The factor by which the stand-in multiplies all of RingRift's intervals.
    scale: float = SCALE
    has_gpu = inbound_blocked = False
    user, home = "root", "/root"

    @property
    def systemd(self):
        return METHODS[self.method].systemd

    @property
    def listen_address(self):
        return self.overlay or self.public

    def run(self, script, user="root", check=True):
        """Run a shell script in the orchestrator's folder."""
        variables = [f"--env=RINGRIFT_FIELDLIKE_SCALE={self.scale}", f"--user={user}", f"--workdir={PATH}"]
        return containers.docker(
            "exec", *variables, containers.PREFIX + self.name, "bash", "-c", script, check=check, timeout=600
        )

    def responds(self, timeout=20):
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                f"http://{self.listen_address}:8770/health", timeout=timeout
            ):
                return True
        except OSError:
            return False


def nodes_of(specifications, is_today=True):
    """Return nodes for (method, voter, has job). The first one is the coordinator."""
    nodes = []
    for number, (method, voter, has_job) in enumerate(specifications):
        provider = "hetzner" if METHODS[method].systemd else "vast"
        name = f"{provider}-{method}-{number}"
        overlay = f"{topology.LAB_OVERLAY}{number + 11}" if is_today else ""
        nodes.append(Node(name, method, voter, has_job, f"{topology.LAB_PUBLIC}{number + 11}", overlay))
    return nodes


def _hosts_file(nodes):
    common = {"ssh_user": "root", "ringrift_path": PATH, "status": "ready", "role": "cpu_selfplay", "gpu": "none"}
    hosts = {}
    for node in nodes:
        key = "tailscale_ip" if node.overlay else "p2p_public_host"
        hosts[node.name] = {**common, "ssh_host": node.public, key: node.listen_address}
    hosts[nodes[0].name]["role"] = "coordinator"
    voters = [node.name for node in nodes if node.voter]
    return yaml.safe_dump({"p2p_voters": voters, "elo_sync": {"coordinator": nodes[0].name}, "hosts": hosts})


def own_files(node, nodes):
    """Return the operator's files of a node as {path: text}, and the command that starts its orchestrator."""
    peers = ",".join(f"{other.listen_address}:8770" for other in nodes[:4] if other is not node)
    arguments = ["scripts/p2p_orchestrator.py", "--node-id", node.name, "--peers", peers, "--no-zombie-check"]
    method = METHODS[node.method]
    # systemd and supervisord need an absolute path. People type the relative one.
    python = PYTHON if node.method in ("unit", "supervisord") else "venv/bin/python"
    values = {"{command}": " ".join([python, *arguments]), "{arguments}": repr(arguments), "{path}": PATH}

    def filled(text):
        return re.sub("|".join(map(re.escape, values)), lambda match: values[match.group()], text)

    files = {path: filled(text) for path, text in method.files.items()}
    if node is nodes[0]:
        files["/etc/systemd/system/ringrift-p2p.service.d/leader.conf"] = (
            "[Service]\nEnvironment=RINGRIFT_IS_COORDINATOR=true\n"
        )
    return files, filled(method.command)


def _tools():
    """Return a tar stream with this machine's tmux and supervisord, which the lab's image lacks."""
    tmux = shutil.which("tmux")
    if tmux is None:
        raise containers.LabError("the safety matrix needs tmux on this machine")
    libraries = re.findall(r"=> (/\S+lib(?:event|utempter)\S+)", subprocess.check_output(["ldd", tmux], text=True))
    package = Path(supervisor.__file__).parent
    names = [
        "--transform",
        f"s,^{str(package.parent)[1:]},usr/lib/python3/dist-packages,",
        "--transform",
        "s,^lib/,usr/lib/,",
    ]
    return subprocess.check_output(
        ["tar", "-ch", "--exclude=tests", *names, "-C", "/", *(path[1:] for path in (tmux, str(package), *libraries))]
    )


def create(nodes):
    """Start the nodes, and return the path of their inventory."""
    inventory.keys()
    containers.remove()
    containers.create_networks(topology.PUBLIC, topology.OVERLAY)
    tag = image.with_tree(image.base(lab.say), "tmux and supervisord", _tools, lab.say)
    flags, hosts_file = containers.init_flags(), _hosts_file(nodes)
    source = [path for path in origin.STAND_IN.rglob("*") if path.is_file() and path.suffix != ".pyc"]

    def start(node):
        user = METHODS[node.method].user
        files, command = own_files(node, nodes)
        code = [
            archive.File(
                f"{PATH}/{path.relative_to(origin.STAND_IN)}", path.read_bytes(), mode=path.stat().st_mode & 0o755
            )
            for path in source
            if node.overlay or path.name != "access_policy.py"
        ]
        code.append(archive.File(f"{PATH}/config/distributed_hosts.yaml", hosts_file))
        code += [archive.File(path, text, mode=0o755) for path, text in files.items() if path.startswith(PATH)]
        folders = lab._plain_folders(node)
        if node.overlay:
            code.append(archive.File(broken.TOKEN_FILE, f"{broken.TOKEN}\n", mode=0o600, owner=user))
            folders.append((os.path.dirname(broken.TOKEN_FILE), user, 0o700))
        containers.create(node, tag, flags, archive.pack([*lab._plain_files(node), *code], time.time(), folders))
        containers.docker("start", containers.PREFIX + node.name)
        node.run(f"chown -R {user}: {PATH}/..; [ {user} = ubuntu ] || chown root: /home/ubuntu")
        node.run(SETUP, user)
        variables = f"RINGRIFT_FIELDLIKE_SCALE='{node.scale}', RINGRIFT_FIELDLIKE_NEWER_SECONDS='1e9'"
        settings = f"import os; os.environ.update({variables})"
        packages = {"only_in_venv.py": JOB_HOOK, "lab.pth": f"{PATH}\nimport only_in_venv\n{settings}\n"}
        later = [archive.File(f"{SITE_PACKAGES}/{name}", text, owner=user) for name, text in packages.items()]
        later += [
            archive.File(path, text, mode=0o755 if text.startswith("#!") else 0o644)
            for path, text in files.items()
            if not path.startswith(PATH)
        ]
        containers.docker("cp", "-", f"{containers.PREFIX}{node.name}:/", stdin=archive.pack(later, time.time()))
        lab._await_ssh([node])
        node.run("[ ! -x /root/onstart.sh ] || setsid /root/onstart.sh </dev/null >/dev/null 2>&1")
        node.run(command, user)

    containers.everywhere(start, nodes)
    return _write_inventory(hosts_file, nodes[0].scale)


def _write_inventory(hosts_file, scale):
    shutil.rmtree(WORK, ignore_errors=True)
    (WORK / "group_vars").mkdir(parents=True)
    (WORK / "distributed_hosts.yaml").write_text(hosts_file)
    shutil.copy(ROOT / "inventory" / "p2p.yml", WORK)
    variables = {
        "ansible_ssh_private_key_file": inventory.KEY,
        "ansible_ssh_common_args": "-o UserKnownHostsFile=/dev/null -o StrictHostKeyChecking=no",
        "p2p_pinned_seeds": [],
        "p2p_window": round(330 * scale),
        "p2p_stable_for": 2,
        "p2p_join_grace": 1,
        "p2p_join_timeout": 90,
        "p2p_timeout": 90,
        "p2p_batch": 100,
        "p2p_evidence": False,
        "p2p_answer_limit": 300,
        "p2p_lease_path": str(WORK / "restart.lease"),
        "p2p_reports_directory": str(WORK / "reports"),
    }
    (WORK / "group_vars" / "all.yml").write_text(yaml.safe_dump(variables))
    return WORK / "p2p.yml"


def observe(node, nodes):
    """Return the processes and the operator's files of a node."""
    paths = own_files(node, nodes)[0]
    # Root in a container can only read another user's processes as that user.
    users = dict.fromkeys(["root", METHODS[node.method].user])
    views = [
        json.loads(
            containers.docker(
                "exec",
                "-i",
                f"--user={user}",
                containers.PREFIX + node.name,
                "python3",
                "-I",
                "-",
                *paths,
                stdin=PROBE.encode(),
            )
        )
        for user in users
    ]
    processes = {process["pid"]: process for view in views for process in view["processes"]}
    return {"processes": list(processes.values()), "names": views[0]["names"], "files": views[0]["files"]}


def playbook(checkout, name, limit, variables, options=()):
    """Run a playbook of `checkout`. Return its exit status, its output and its report."""
    command = [str(ROOT / ".venv/bin/ansible-playbook"), f"playbooks/{name}.yml", "-i", str(WORK / "p2p.yml")]
    command += ["-e", json.dumps(variables), *options, *(["-l", ",".join(limit)] if limit else [])]
    environment = {**os.environ, "ANSIBLE_CONFIG": str(Path(checkout, "ansible.cfg"))}
    done = subprocess.run(
        command, cwd=checkout, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    report = WORK / "reports" / "latest" / "report.json"
    return done.returncode, done.stdout + done.stderr, json.loads(report.read_text()) if report.exists() else {}


class VoterWatch(threading.Thread):
    """Polls the voters, and notes those that were down together."""

    def __init__(self, voters):
        super().__init__(daemon=True)
        self.voters, self.down_together, self._stopping = voters, set(), threading.Event()

    def run(self):
        while not self._stopping.wait(0.3):
            down = [voter for voter in self.voters if not voter.responds()]
            # One may have come back while the others were polled.
            down = [voter.name for voter in down if len(down) > 1 and not voter.responds()]
            self.down_together.update(down if len(down) > 1 else ())

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_exception):
        self._stopping.set()
        self.join()
