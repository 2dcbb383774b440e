# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize the advised commands that change nothing. Any other command counts as one that does. Pure."""

from __future__ import annotations

import re
import shlex

READ_ONLY_PLAYBOOKS = ("bundle", "diagnose", "plan", "status")
_READ_ONLY_MODULES = ("ping", "ringrift.p2p.node_info")
# The beginnings of command lines that only print, with the arguments that the catalogue gives them.
_READ_ONLY_PROGRAM = re.compile(
    r"(cat|df|du|free|grep|head|hostname|ls|lsof|ps|ss|tail|uptime|journalctl -u|systemctl (cat|show|status)"
    r"|tailscale (netcheck|status)|timedatectl status|curl -m \d+)( |$)|(dmesg|nvidia-smi|timedatectl)$"
)


def is_preview(command: str) -> bool:
    """Return whether a command runs a playbook in check mode."""
    words = command.split()
    return words[:1] == ["ansible-playbook"] and "--check" in words


def changes_something(command: str) -> bool:
    """Return whether a command may change a node or the controller, apart from its reports."""
    try:
        words = shlex.split(command)
    except ValueError:
        return True
    options = dict(zip(words, words[1:]))
    if not words or is_preview(command):
        return False
    if words[0] == "ansible-playbook":
        return options.get(words[0], "").removeprefix("ringrift.p2p.") not in READ_ONLY_PLAYBOOKS
    if words[0] == "ansible" and options.get("-m") in _READ_ONLY_MODULES:
        return False
    line = options.get("-a", "") if words[0] == "ansible" else command
    parts = re.split(r"[|;&]+", line)
    return bool(re.search(r"[>`]|\$\(", line)) or not all(_READ_ONLY_PROGRAM.match(part.strip()) for part in parts)
