# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Filters the commands that a unit runs around its service, to remove those that kill processes or update code."""

from __future__ import annotations

import re
import typing as t

from .._node import secrets
from .command_actions import find_actions
from .invocation import updates_source
from .systemd import exec_commands

STOP_KEYS = ("ExecStop", "ExecStopPost")
_KILLS = re.compile(r"\b(p?kill|killall)\b(?! +-0)|\bfuser\b.* -\w*k")
# A pattern with one of these matches jobs or RingRift's other services, and so does a search by user or by GPU.
_JOBS = re.compile(r"self_?play|gumbel|train|gauntlet|alphazero|evaluat|python|ringrift|nvidia| -[uU] ")
_SCRIPT = re.compile(r"/[\w./-]+\.sh\b")
TextReader = t.Callable[[str], str | None]


def _is_harmful(command: str, service: str, read: TextReader) -> bool:
    if updates_source(command) or find_actions(command.lstrip("-:+!|@"), service):
        return True
    texts = [command, *(read(path) or "" for path in _SCRIPT.findall(command))]
    return any(_KILLS.search(text) and _JOBS.search(text) for text in texts)


def harmless_commands(
    texts: t.Iterable[str], service: str, key: str = "ExecStartPre", read: TextReader = lambda _path: None
) -> list[str] | None:
    """Return the commands of one key that may stay, as written in the unit, or None if all of them may.

    `texts` are the contents of the unit and its drop-ins, and `read` returns that of a script. If any command must be
    removed, commands with secrets are removed too, because the remaining ones are written to a new file.
    """
    commands = [text for found, text in exec_commands(texts) if found == key]
    harmless = [text for text in commands if not _is_harmful(text, service, read)]
    return None if harmless == commands else [text for text in harmless if secrets.mask_text(text) == text]


def filtered_stop_commands(texts: t.Sequence[str], service: str, read: TextReader) -> dict[str, list[str]]:
    """Return the commands that may stay for each key with a harmful stop command."""
    filtered = {key: harmless_commands(texts, service, key, read) for key in STOP_KEYS}
    return {key: commands for key, commands in filtered.items() if commands is not None}


def stop_drop_in(unit: str) -> str:
    """Return the path of the temporary drop-in that replaces a unit's stop commands."""
    return f"/run/systemd/system/{unit}.d/zzz-ringrift-p2p-stop.conf"
