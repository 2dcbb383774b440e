# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lock guard, a program that clears stale locks before every start of the service (`python3 -I lock_guard.pyz`).

It prints one line for each lock. It exits with 0 even after an internal error, so that it never prevents a start. Only
invalid arguments make it exit with 2.
"""

from __future__ import annotations

import argparse
import sys
import typing as t

from . import cleaning


def main(arguments: t.Sequence[str] | None = None) -> int:
    """Run the program and return its exit status."""
    options = _parser().parse_args(arguments)

    def log(lock: cleaning.CleanedLock) -> None:
        _print(log_line(lock, options.node))

    try:
        cleaning.clean(
            options.coordination_dir,
            options.logs_dir,
            options.path,
            options.port,
            quarantine_dir=options.quarantine_dir,
            log=log,
        )
    except Exception as exc:
        _print(f"lock_guard: stopped by an error: {type(exc).__name__}: {exc}")
    return 0


def log_line(lock: cleaning.CleanedLock, node: str | None = None) -> str:
    """Format the log line for one lock."""
    name = f"lock_guard[{node}]" if node else "lock_guard"
    path = "".join(character if character.isprintable() else "?" for character in lock["path"])
    error = f" ({lock['error']})" if lock["error"] else ""
    return f"{name}: {lock['verdict']} {path}: {lock['reason']}; {lock['action']}{error}"


def _print(line: str) -> None:
    try:
        sys.stdout.write(line.encode("ascii", "backslashreplace").decode("ascii") + "\n")
        sys.stdout.flush()
    except OSError:
        # Keep clearing locks even if the log can't be written.
        return


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="lock_guard", description="Clear the stale lock files of a P2P orchestrator.")
    add = parser.add_argument
    add("--coordination-dir", required=True, help="folder of p2p_supervisor.json and the flock files")
    add("--logs-dir", help="folder of p2p.pid and p2p_keepalive.lock")
    add("--path", action="append", metavar="GLOB", help="replaces the default globs; may be repeated")
    add("--port", type=int, default=cleaning.DEFAULT_PORT, help="HTTP port of the orchestrator")
    add("--quarantine-dir", help="folder for the files that are replaced or moved")
    add("--node", help="name of the node, for the log")
    return parser
