# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The words with which a launchd agent runs `_start_check` before its own command, and how a run skips that check."""

import contextlib
import fcntl
import os
import pathlib
import re
import sys
import typing as t

MODULE = "plugins.plugin_utils._run.mac._start_check"
_SHELL, _NAME = "/bin/sh", "ringrift-p2p-start-check"
# The agent's own command also runs if the collection or its Python is gone, and keeps the PID that launchd knows.
_SCRIPT = f'(cd "$1" && exec "$2" -B -E -m {MODULE} "$3"); shift 3; exec "$@"'
_LENGTH = 7
_LISTED = re.compile(rf' -m {re.escape(MODULE)} ([^"\s]+)\s*$')

Plist = dict[str, t.Any]


def removed(plist: Plist) -> Plist:
    """Return an agent without the check."""
    words = plist.get("ProgramArguments") or []
    if words[3:4] != [_NAME]:
        return plist
    program = {"Program": words[_LENGTH]} if "Program" in plist else {}
    return {**plist, **program, "ProgramArguments": words[_LENGTH:]}


def added(plist: Plist, node: str) -> Plist:
    """Return an agent that runs the check of this copy of the collection first."""
    plist = removed(plist)
    words = plist.get("ProgramArguments") or []
    if "Program" in plist:
        plist, words = {**plist, "Program": _SHELL}, [plist["Program"], *words[1:]]
    collection = str(pathlib.Path(__file__).resolve().parents[4])
    return {**plist, "ProgramArguments": [_SHELL, "-c", _SCRIPT, _NAME, collection, sys.executable, node, *words]}


def checked_node(line: str) -> str | None:
    """Return the node's name if a line of `ps` is that of the check."""
    match = _LISTED.search(line)
    return match[1] if match else None


@contextlib.contextmanager
def _locked(operation: int) -> t.Iterator[None]:
    descriptor = os.open(os.path.join(os.path.expanduser("~"), "Library", "LaunchAgents"), os.O_RDONLY)
    try:
        fcntl.flock(descriptor, operation)
        yield
    finally:
        os.close(descriptor)


def skipping() -> t.ContextManager[None]:
    """Let the agents start without the check meanwhile. Unlike a file, a lock can't outlast a run that is killed."""
    return _locked(fcntl.LOCK_EX)


def is_skipped() -> bool:
    """Return whether a run is starting the agents."""
    try:
        with _locked(fcntl.LOCK_SH | fcntl.LOCK_NB):
            return False
    except BlockingIOError:
        return True
