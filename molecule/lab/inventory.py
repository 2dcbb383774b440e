# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab's inventory: the example file as it stands, reached at the containers' addresses with the lab's key."""

from __future__ import annotations

import os
import re
import shutil
import subprocess

import yaml
from containers import INSTANCE, PREFIX, LabError, are_reachable
from topology import FIELD_SCALE, NAMES, PINNED, PORT, PUBLIC, ROOT, hosts_text

WORK = os.path.join(ROOT, ".work", f"lab{INSTANCE}")
# The checkout's own reports are the history of the operator's cluster, on which its rollbacks and alerts rely.
REPORTS = os.path.join(WORK, "reports")
FOLDER = os.path.join(WORK, "inventory")
KEY = os.path.join(WORK, "id_ed25519")
HOST_KEY = os.path.join(WORK, "ssh_host_ed25519_key")
OTHER_HOST_KEY = os.path.join(WORK, "other_ssh_host_ed25519_key")
# A run reads it if RINGRIFT_CLUSTER_AUTH_TOKEN_FILE names it.
TOKEN_FILE = os.path.join(WORK, "cluster_auth_token")
KNOWN_HOSTS = os.path.join(WORK, "known_hosts")
# A script on each node that connects its standard input and output to the node's SSH server.
SSH_RELAY = "/usr/local/sbin/lab-ssh-relay"
SSH_RELAY_SCRIPT = "#!/bin/bash\nexec 3<>/dev/tcp/127.0.0.1/22 || exit\ncat <&0 >&3 2>/dev/null &\nexec cat <&3\n"
# For this many seconds after its start, a disconnected orchestrator counts as starting.
JOIN_GRACE = 30
# The stand-in's heartbeats may lie 110 of the field's seconds apart.
FIELD_SETTINGS = {
    "orchestrator_disable_rivals": True,
    "p2p_window": max(4, round(330 * FIELD_SCALE)),
    "p2p_stable_for": round(200 * FIELD_SCALE),
    "p2p_timeout": 300,
    "p2p_join_timeout": 90,
}


def _write(path, text, mode=0o644):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode), "w", encoding="utf-8") as stream:
        stream.write(text)


def read(path):
    """The text of a file."""
    with open(path, encoding="utf-8") as stream:
        return stream.read()


def _key(path):
    if not os.path.exists(path):
        os.makedirs(os.path.dirname(path), exist_ok=True)
        subprocess.run(
            ["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "ringrift-lab", "-f", path], check=True, timeout=30
        )


def keys():
    """Makes the lab's ssh keys where they are missing: one for who logs in, a host key that all nodes share, and one
    for machines that take their place.
    """
    try:
        for path in (KEY, HOST_KEY, OTHER_HOST_KEY):
            _key(path)
    except (FileNotFoundError, subprocess.CalledProcessError) as error:
        raise LabError(f"ssh-keygen failed: {error}; it comes with the package openssh-client") from error


def cut(text, kept):
    """The hosts file `text` without those of the lab's nodes that are not in `kept`; everything else stays as it is
    written.
    """
    root = yaml.compose(text)
    top = {key.value: value for key, value in root.value}
    lines = text.splitlines(keepends=True)
    dropped = set()
    entries = top["hosts"].value
    for (key, _value), following in zip(
        entries, [*(entry[0].start_mark.line for entry in entries[1:]), top["hosts"].end_mark.line]
    ):
        if key.value in NAMES and key.value not in kept:
            # Comments ahead of the next entry belong to that one.
            while following - 1 > key.start_mark.line and lines[following - 1].strip().startswith("#"):
                following -= 1
            dropped.update(range(key.start_mark.line, following))
    if "p2p_voters" in top:
        dropped.update(
            item.start_mark.line for item in top["p2p_voters"].value if item.value in NAMES and item.value not in kept
        )
    return "".join(line for number, line in enumerate(lines) if number not in dropped)


def write(known, chosen, only):
    """Writes the inventory folder anew and gives the path of its configuration.

    `known` are all nodes, `chosen` those that run; with `only` the hosts file names no others of the lab's.
    """
    shutil.rmtree(FOLDER, ignore_errors=True)
    # A rollback would take the runs of an earlier lab for those of this one.
    shutil.rmtree(REPORTS, ignore_errors=True)
    public = " ".join(read(HOST_KEY + ".pub").split()[:2])
    # A line for each address, so that one of them can be forgotten.
    _write(KNOWN_HOSTS, "".join(f"{node.public} {public}\n" for node in known.values()))
    text = hosts_text()
    _write(os.path.join(FOLDER, "distributed_hosts.yaml"), cut(text, {node.name for node in chosen}) if only else text)
    shutil.copy(os.path.join(ROOT, "inventory", "p2p.yml"), os.path.join(FOLDER, "p2p.yml"))
    variables = os.path.join(ROOT, "inventory", "group_vars", "all.yml")
    if os.path.exists(variables):
        _write(os.path.join(FOLDER, "group_vars", "all", "10-project.yml"), read(variables))
    _write(
        os.path.join(FOLDER, "group_vars", "all", "90-lab.yml"),
        yaml.safe_dump(
            {
                "p2p_pinned_seeds": [
                    {"address": f"{known[name].public}:{PORT}", "node": name}
                    for name in PINNED
                    if known[name] in chosen or not only
                ],
                **FIELD_SETTINGS,
                "p2p_join_grace": JOIN_GRACE,
                # All nodes share the processors of one machine.
                "p2p_answer_limit": 300,
                "p2p_soak": 5,
                # No scenario may leave a scheduled check on the machine that runs it.
                "p2p_check_interval": 0,
                # A cluster of its own: its lease is not that of the operator's other clusters.
                "p2p_lease_path": os.path.join(WORK, "restart.lease"),
                "p2p_reports_directory": REPORTS,
            },
            explicit_start=True,
        ),
    )
    direct = are_reachable(PUBLIC)
    for node in known.values():
        proxy = "" if direct else f" -o 'ProxyCommand=docker exec -i {PREFIX}{node.name} {SSH_RELAY}'"
        _write(
            os.path.join(FOLDER, "host_vars", f"{node.name}.yml"),
            yaml.safe_dump(
                {
                    "ansible_host": node.public,
                    "ansible_port": 22,
                    "ansible_user": node.user,
                    "ansible_ssh_private_key_file": KEY,
                    # As ansible.cfg has it, with the lab's own file.
                    "ansible_ssh_common_args": (
                        f"-o UserKnownHostsFile={KNOWN_HOSTS} -o StrictHostKeyChecking=accept-new{proxy}"
                    ),
                },
                explicit_start=True,
            ),
        )
    return os.path.join(FOLDER, "p2p.yml")


def store_token(token: str) -> None:
    """Give the controller the cluster's token, which it needs to install a machine."""
    _write(TOKEN_FILE, f"{token}\n", 0o600)


def edit_voters(voters):
    """Has the lab's hosts file list these voters, as its operator would."""
    listed = "".join(f"  - {name}\n" for name in voters)
    text = re.sub(r"^p2p_voters:\n(  - .*\n)+", f"p2p_voters:\n{listed}", hosts_file(), flags=re.MULTILINE)
    _write(os.path.join(FOLDER, "distributed_hosts.yaml"), text)


def add(name):
    """Has the lab's hosts file name another node, as its operator would."""
    entry = re.search(rf"^  {name}:\n(?:    .*\n)+", hosts_text(), re.MULTILINE).group()
    text = hosts_file().replace("\nhosts:\n", "\nhosts:\n" + entry, 1)
    _write(os.path.join(FOLDER, "distributed_hosts.yaml"), text)


def delete(name: str) -> None:
    """Delete a node from the lab's hosts file and its list of voters, as its operator would."""
    text = re.sub(rf"^  {name}:\n(?:    .*\n)+|^  - {name}\n", "", hosts_file(), flags=re.MULTILINE)
    _write(os.path.join(FOLDER, "distributed_hosts.yaml"), text)


def set_variables(name, **variables):
    """Has the inventory give a node these variables; None takes one out."""
    path = os.path.join(FOLDER, "host_vars", f"{name}.yml")
    found = {**yaml.safe_load(read(path)), **variables}
    left = {key: value for key, value in found.items() if value is not None}
    _write(path, yaml.safe_dump(left, explicit_start=True))


def move(name, public, overlay):
    """Has the hosts file give a node other addresses, as its operator would, and nothing else say where it is."""
    text = hosts_file()
    for key, value in (("ssh_host", public), ("tailscale_ip", overlay)):
        text = re.sub(rf"^(  {name}:\n(?:    .*\n)*?    {key}: )\S+", rf"\g<1>{value}", text, flags=re.MULTILINE)
    _write(os.path.join(FOLDER, "distributed_hosts.yaml"), text)
    set_variables(name, ansible_host=None)


def hosts_file():
    """The text of the lab's own hosts file."""
    return read(os.path.join(FOLDER, "distributed_hosts.yaml"))
