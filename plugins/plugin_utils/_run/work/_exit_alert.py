# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Alert when a scheduled check dies before its report, even if the error is in the variables that configure alerts.

This file is loaded before the rest of the collection, in any environment (see `_versions`).
"""

from __future__ import annotations

import atexit
import contextlib
import glob
import os
import sys
import typing as t

import yaml
from ansible import context
from ansible.errors import AnsibleError

from ..._monitoring import _startup_alert, _webhook
from ..._report import _reports_directory
from ..request import _invocation, _versions

# With these options, ansible-playbook performs no check.
DRY_RUN_OPTIONS = ("check", "syntax", "listhosts", "listtasks", "listtags")


def is_diagnose_run() -> bool:
    """Return whether this process runs the collection's playbook `diagnose`."""
    playbooks = context.CLIARGS.get("args") or ()
    if isinstance(playbooks, str) or any(context.CLIARGS.get(option) for option in DRY_RUN_OPTIONS):
        return False
    return "diagnose" in _invocation.playbook_names()


def register(inventory: str, extra_vars: t.Mapping[str, object], render: t.Callable[[str], object]) -> None:
    """Send an alert at exit unless the run gets as far as its own notification.

    `inventory` is the path of the inventory file. `render` returns a setting as Ansible evaluates it, or None.
    """

    def setting(name: str) -> object:
        with contextlib.suppress(AnsibleError):
            value = render(name)
            if value is not None:
                # This decrypts a vaulted value.
                return str(value)
        value = extra_vars.get(name, _read_from_group_vars(os.path.dirname(inventory), name))
        return None if "{{" in str(value) else value

    def destination() -> tuple[str, str] | None:
        try:
            webhook_url = _webhook.resolve_url(setting("p2p_notify"))
        except (AnsibleError, ValueError):
            return None
        directory = str(setting("p2p_reports_directory") or _reports_directory.default_directory(inventory))
        return (os.path.abspath(os.path.expanduser(directory)), webhook_url) if webhook_url else None

    def alert() -> None:
        target = None if _startup_alert.is_handled() or os.getpid() != process else destination()
        if target:
            _startup_alert.mark_handled()
            sys.stderr.write(f"message  {_send(*target)}\n")

    inventory, process = os.path.abspath(inventory), os.getpid()
    atexit.register(alert)


def _send(directory: str, webhook_url: str) -> str:
    """Report that the check has failed, and return what has happened to the message."""
    terminal = _invocation.terminal()
    reason, commands = _versions.problem(), _versions.remedy()
    advice = "To replace it and renew the schedule, run"
    if reason is None:
        try:
            # An error in this code may be the reason for the alert, so it is not imported beforehand.
            from ..._monitoring import _alerts, _notify

            failure = _alerts.failed_check("Ansible stopped before the report.")
            return _notify.notify(directory, webhook_url, failure, terminal).text
        except Exception as exc:
            reason, advice = f"The collection fails with {type(exc).__name__}.", "To see more, run"
            commands = [terminal.spelled(f"ansible-playbook ringrift.p2p.diagnose {terminal.options}".rstrip())]
    lines = [f"🔴 The cluster is not being checked. {reason}", f"{advice} on {terminal.host}:", "```", *commands, "```"]
    return _startup_alert.send(directory, webhook_url, "\n".join(lines))


def _read_from_group_vars(folder: str, name: str) -> object:
    """Return a setting from its own line in group_vars, because Ansible rejects a file with an error as a whole."""
    value = None
    for pattern in ("all", "all.*", "all/*", "p2p", "p2p.*", "p2p/*"):
        for path in sorted(glob.glob(os.path.join(glob.escape(folder), "group_vars", pattern))):
            with contextlib.suppress(OSError, ValueError, yaml.YAMLError), open(path, encoding="utf-8") as file:
                for line in file:
                    if line.startswith(f"{name}:"):
                        value = yaml.safe_load(line)[name]
    return value
