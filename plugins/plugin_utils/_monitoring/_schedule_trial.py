# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the scheduled command once, as the scheduler would, and learn from it whether it can check and alert."""

import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
import typing as t

from ...module_utils._ringrift.launch import TRIAL_RESULT_VARIABLE
from .._records._types import Report
from .._report import _headline, _snapshot
from ._notify import NotificationOutcome
from ._schedule import LOG, Controller

TIMEOUT = 600.0
LOG_LINES = 8


def is_running() -> bool:
    """Return whether this process is the trial."""
    return TRIAL_RESULT_VARIABLE in os.environ


def record(report: Report, outcomes: t.Sequence[NotificationOutcome]) -> None:
    """Pass the result of this check to the run that has started it as a trial."""
    if is_running():
        verdict = " ".join(_headline.lines(report))
        errors = [outcome.text for outcome in outcomes if outcome.failed]
        if _snapshot.checked_none(report["after"]) or not report["after"].get("evaluated", True):
            evidence = [
                line for finding in report["after"]["findings"] if "cause" in finding for line in finding["evidence"]
            ]
            errors = [verdict, *evidence[:1]]
        pathlib.Path(os.environ[TRIAL_RESULT_VARIABLE]).write_text(json.dumps([verdict, errors]), encoding="utf-8")


def run(controller: Controller, command: str) -> str:
    """Return the verdict of one check. Raises ValueError with the reason if the check can't do its job."""
    log = pathlib.Path(controller.home, LOG)
    log_start = log.stat().st_size if log.exists() else 0
    # The path of a socket must be short, and that of macOS's own temporary folder is not.
    with tempfile.TemporaryDirectory(dir="/tmp", ignore_cleanup_errors=True) as folder:
        result = pathlib.Path(folder, "result.json")
        # An SSH connection that is still open from the terminal would hide a key that the scheduler can't use.
        additions = {TRIAL_RESULT_VARIABLE: str(result), "ANSIBLE_SSH_CONTROL_PATH_DIR": folder}
        output = _execute(command, {**_scheduler_environment(controller), **additions})
        if result.exists():
            verdict, errors = json.loads(result.read_text(encoding="utf-8"))
        else:
            with contextlib.suppress(OSError):
                output += log.read_bytes()[log_start:]
            verdict, errors = "", output.decode(errors="replace").splitlines()[-LOG_LINES:] or ["It printed nothing."]
    if errors:
        raise ValueError(
            f"The schedule is unchanged, because the check fails in the scheduler's environment (see {log}): "
            + " ".join(errors)
        )
    return str(verdict)


def _scheduler_environment(controller: Controller) -> dict[str, str]:
    environment = {name: value for name, value in controller.environment.items() if name in ("LOGNAME", "USER")}
    # launchd passes on its own SSH agent, and no other.
    if controller.is_mac and "com.apple.launchd" in controller.environment.get("SSH_AUTH_SOCK", ""):
        environment["SSH_AUTH_SOCK"] = controller.environment["SSH_AUTH_SOCK"]
    return {**environment, "HOME": controller.home, "PATH": "/usr/bin:/bin"}


def _execute(command: str, environment: t.Mapping[str, str]) -> bytes:
    """Run a shell command without a terminal, and return the output that it does not redirect."""
    try:
        process = subprocess.run(
            ["/bin/sh", "-c", command],
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            start_new_session=True,
            timeout=TIMEOUT,
            check=False,
        )
    except subprocess.TimeoutExpired:
        raise ValueError(f"The schedule is unchanged, because the check took more than {TIMEOUT:g} s.") from None
    return process.stdout + process.stderr
