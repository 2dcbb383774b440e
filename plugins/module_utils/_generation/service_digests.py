# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reduces the files of a service to what a process gets from them at its start. The functions are pure.

Comments don't count. Neither do the settings that a service manager applies to a process that is already running, such
as how to stop it and when to restart it.
"""

from __future__ import annotations

import hashlib
import re
import typing as t

from .._starts.systemd import parse_unit

if t.TYPE_CHECKING:
    from .path_states import PathStates

# The digest of a file that is missing or has no effect.
NO_EFFECT = ""
_SERVICE_FILE = re.compile(r".*(\.service|\.conf|\.ini|/ringrift/on-start)|/etc/default/.*")
_UNIT_FILE = re.compile(r".*(\.service|[./]service\.d/[^/]*)")
_APPLIED_WHILE_RUNNING = re.compile(r"Exec(Stop|StopPost|Reload)|(Restart|Timeout|StartLimit|Kill)\w*")
# Releases refer to the same interpreter by different paths.
_KEEPERS_INTERPRETER = re.compile(r"\S+(?= (-I )?/etc/ringrift/keeper )")
_ON_START_SETTING = re.compile(r"(?m)/ringrift/start \S+$|^ +sleep \S+$")


def is_service_file(path: str) -> bool:
    """Return whether a service manager may read this file."""
    return _SERVICE_FILE.fullmatch(path) is not None


def digest(path: str, content: bytes | None) -> str:
    """Return a digest of the settings in a service's file. `content` is None if the file is missing."""
    text = _KEEPERS_INTERPRETER.sub("python", (content or b"").decode("utf-8", "replace"))
    if _UNIT_FILE.fullmatch(path):
        settings = [
            f"{directive.key}={directive.value}"
            for directive in parse_unit(text, path)
            if directive.section == "Service" and not _APPLIED_WHILE_RUNNING.fullmatch(directive.key)
        ]
    elif path.endswith("/ringrift/on-start"):
        settings = [setting.strip() for setting in _ON_START_SETTING.findall(text)]
    else:
        settings = [line for line in map(str.strip, text.splitlines()) if line[:1] not in ("", "#", ";")]
    return hashlib.sha256("\n".join(settings).encode()).hexdigest()[:16] if settings else NO_EFFECT


def of_states(states: PathStates, content: t.Callable[[str], bytes]) -> dict[str, str]:
    """Return the digest of each service file among these states. `content` returns the bytes for a SHA-256."""
    return {
        path: digest(path, content(state["sha256"]) if state["kind"] == "file" else None)
        for path, state in states.items()
        if is_service_file(path)
    }
