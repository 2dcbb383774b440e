# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send notifications, and store the open alerts on the controller (`told.json`, see `_alerts.AlertState`)."""

import contextlib
import fcntl
import json
import os
import time
import typing as t

from ...module_utils._node import files
from .._records._types import Report
from .._report import _reports_directory, _snapshot
from . import _alerts, _startup_alert, _webhook
from .chat import _markup
from .chat._terminal import Terminal

STATE_FILE = "told.json"


class NotificationOutcome(t.NamedTuple):
    """What happened to a notification."""

    text: str
    failed: bool = False


def notify(
    directory: str,
    webhook_url: str,
    result: Report | _alerts.CheckResult,
    terminal: Terminal | None = None,
    *,
    is_trial: bool = False,
) -> NotificationOutcome:
    """Send a message if there is something to report. The trial of a scheduled check always sends one.

    `directory` is the folder of all reports. `result` is the report of the run, or the failure if it has none.
    """
    _startup_alert.mark_handled()
    with _locked_state(directory, webhook_url) as state:
        if isinstance(result, _alerts.CheckResult):
            check = result
        else:
            check = _alerts.check_result(result, _alerts.known_problems(state), state["witnesses"])
        _startup_alert.prepare(directory)
        storage_error = _store(directory, state)
        if is_trial:
            state.update({"at": 0.0, "summarized": 0.0})
        decision = _alerts.decide(check, state, time.time(), storage_error, terminal)
        outcome = NotificationOutcome("none sent, because no change is confirmed since the last one")
        updated = decision.if_delivered
        if decision.text is not None:
            try:
                _webhook.send(webhook_url, decision.text)
                outcome = NotificationOutcome("sent")
            except OSError as exc:
                outcome = NotificationOutcome(f"not sent; the next check tries again: {exc}", True)
                updated = decision.if_lost
        storage_error = _store(directory, updated)
    if storage_error:
        return NotificationOutcome(f"{outcome.text}; cannot store the alerts in {directory}: {storage_error}", True)
    return outcome


def report_storage_error(directory: str, webhook_url: str, reason: str, terminal: Terminal) -> str:
    """Alert that a check can't store its report, at most once a day. Return what has happened to the message."""
    text = (
        f"🔴 The check on {terminal.host} can't store its report in {directory}: {reason}. Make room there, or make "
        "that folder writable. Until then, trainings may not be saved, and messages may be missing or repeat."
    )
    return _startup_alert.send(directory, webhook_url, _markup.prose(text, _markup.MAX_LENGTH))


def _store(directory: str, state: _alerts.AlertState) -> str:
    """Write the state. Return why that failed, or an empty string."""
    try:
        files.write(os.path.join(directory, STATE_FILE), (json.dumps(state, indent=1, sort_keys=True) + "\n").encode())
    except OSError as exc:
        return str(exc.strerror or exc)
    return ""


def ping(url: str, report: Report, message: NotificationOutcome | None) -> NotificationOutcome:
    """Ping the dead man's switch, unless the check saw nothing or its alert was lost. Silence then raises the alarm."""
    if _snapshot.checked_none(report["after"]) or not report["after"].get("evaluated", True):
        return NotificationOutcome("no heartbeat sent, because the cluster could not be checked")
    if message and message.failed:
        return NotificationOutcome("no heartbeat sent either")
    try:
        _webhook.send(url, None)
    except OSError as exc:
        return NotificationOutcome(f"heartbeat not sent: {exc}", failed=True)
    return NotificationOutcome("heartbeat sent")


@contextlib.contextmanager
def _locked_state(directory: str, webhook_url: str) -> t.Iterator[_alerts.AlertState]:
    """Yield the stored state under a lock. If the folder is unusable, alerts are still sent, from an empty state."""
    with contextlib.ExitStack() as stack:
        data = None
        with contextlib.suppress(OSError):
            _reports_directory.prepare(directory)
            folder = os.open(directory, os.O_RDONLY)
            stack.callback(os.close, folder)
            fcntl.flock(folder, fcntl.LOCK_EX)
        path = os.path.join(directory, STATE_FILE)
        with contextlib.suppress(OSError, ValueError, RecursionError), open(path, encoding="utf-8") as file:
            data = json.load(file)
        state, channel = _alerts.parse_state(data), _webhook.fingerprint(webhook_url)
        # A new channel has not received any alert yet.
        yield (
            state
            if state["channel"] == channel
            else {**state, "channel": channel, "at": 0.0, "summarized": 0.0, "told": []}
        )
