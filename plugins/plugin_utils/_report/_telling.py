# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send notifications, and store the open alerts on the controller (`told.json`, see `_message.Memory`)."""

from __future__ import annotations

import atexit
import contextlib
import fcntl
import json
import mmap
import os
import re
import sys
import time
import typing as t

from ...module_utils._node import files
from . import _channel, _message
from ._shapes import Report

NAME = "told.json"
FILES_OF_A_LOOK = ["report.html", "report.json", "report.md"]
_RUN = re.compile(r"\d{8}T\d{6}[\d.]*Z\Z")
# One byte that is shared with Ansible's forked workers. It is set once this run has decided on its notification.
_HANDLED = mmap.mmap(-1, 1)


class Outcome(t.NamedTuple):
    """What happened to a notification."""

    text: str
    failed: bool = False


def tell(directory: str, address: str, result: Report | _message.Look) -> Outcome:
    """Send a message if there is something to report.

    `directory` is the folder of all reports. `result` is the report of the run, or the failure if it has none.
    """
    mark_handled()
    run = None if isinstance(result, _message.Look) else result["run"]
    with _memory(directory, address) as memory:
        if isinstance(result, _message.Look):
            look = result
        else:
            look = _message.look_at(result, _message.known_problems(memory), memory.get("witnesses"))
        decision = _message.decide(look, memory, time.time())
        outcome, updated = Outcome("none sent, because no change is confirmed since the last one"), decision.arrived
        if decision.text is not None:
            try:
                _channel.send(address, decision.text)
                outcome = Outcome("sent")
            except OSError as exc:
                outcome, updated = Outcome(f"not sent; the next check tries again: {exc}", True), decision.lost
        elif run and run["diagnose_only"]:
            updated["quiet"] = _without_old(directory, [*updated["quiet"], run["id"]])
        try:
            files.write(os.path.join(directory, NAME), (json.dumps(updated, indent=1, sort_keys=True) + "\n").encode())
        except OSError as exc:
            return Outcome(f"{outcome.text}; cannot store the open alerts in {directory}: {exc.strerror}", True)
    return outcome


def mark_handled() -> None:
    """Record that this run needs no alert at its exit."""
    _HANDLED[0] = 1


def alert_at_exit(destination: t.Callable[[], tuple[str, str] | None]) -> None:
    """Send an alert when this process exits, unless the run has reached its own notification by then.

    This covers every error that stops Ansible before the report. `destination` returns the folder of the reports and
    the webhook URL, or None if notifications are off.
    """
    process = os.getpid()

    def alert() -> None:
        target = None if _HANDLED[0] or os.getpid() != process else destination()
        if target:
            reason = "Ansible stopped before the report. Run the command below to see the error."
            outcome = tell(*target, _message.failed(reason))
            sys.stderr.write(f"message  {outcome.text}\n")

    atexit.register(alert)


@contextlib.contextmanager
def _memory(directory: str, address: str) -> t.Iterator[_message.Memory]:
    """Yield the stored memory under a lock. If the folder is unusable, alerts are still sent, from an empty memory."""
    with contextlib.ExitStack() as stack:
        data = None
        with contextlib.suppress(OSError):
            os.makedirs(directory, exist_ok=True)
            folder = os.open(directory, os.O_RDONLY)
            stack.callback(os.close, folder)
            fcntl.flock(folder, fcntl.LOCK_EX)
        path = os.path.join(directory, NAME)
        with contextlib.suppress(OSError, ValueError, RecursionError), open(path, encoding="utf-8") as file:
            data = json.load(file)
        memory, channel = _message.readable(data), _channel.mark(address)
        # A new channel has not received any alert yet.
        yield memory if memory["channel"] == channel else {**memory, "channel": channel, "at": 0.0, "told": []}


def _without_old(directory: str, runs: t.Sequence[str]) -> list[str]:
    """The runs whose reports are younger than a day. The reports of the others are removed: there are dozens a day."""
    first = time.strftime("%Y%m%dT%H%M%S", time.gmtime(time.time() - _message.DAY))
    for run in runs:
        if _RUN.match(run) and run < first:
            with contextlib.suppress(OSError):
                folder = os.path.join(directory, run)
                # With a plan, or something of the operator's, it stays.
                if sorted(os.listdir(folder)) == FILES_OF_A_LOOK:
                    for name in FILES_OF_A_LOOK:
                        os.unlink(os.path.join(folder, name))
                    os.rmdir(folder)
    return [run for run in runs if run >= first]
