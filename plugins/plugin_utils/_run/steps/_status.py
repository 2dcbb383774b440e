# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the nodes in one table."""

import os
import time

from ..._base import _regular_file
from ..._base._module_action import ActionResult, Variables
from ..._report import _report_files
from .._state import RunState
from ..check import _local_tailscale, _quick_status
from ..mac import _local_logs
from ..request import _command_line, _inputs, _task_context


class Status(_task_context.RunAction):
    """Formats the quick observations of all nodes, and saves the text."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        state, source = RunState.load(task_vars), _task_context.hosts_file_path(self, task_vars)
        settings = state.setup["settings"]
        cluster = _inputs.read_cluster(_regular_file.read(source), source, settings)
        directory, run_id = _report_files.directory_of(settings), state.setup["run"]["id"]
        earlier = _report_files.newest_report(directory, run_id)
        logs, checks, hosts = _local_logs.read(os.path.expanduser("~")), state.checks(), cluster["hosts"]
        waiting = [name for name, log in logs.items() if log.is_waiting]
        is_cut_off = any(check.get("unreachable") and hosts[name]["overlay"] for name, check in checks.items())
        problem = (
            _local_tailscale.read([hosts[name] for name in logs if name in hosts]).problem() if is_cut_off else None
        )
        status = _quick_status.lines(cluster, state.setup, checks, time.time(), earlier, waiting, problem)
        lines = [_command_line.respelled(line) for line in status]
        try:
            if not self._task.check_mode:
                _report_files.write_status(directory, run_id, lines)
        except OSError as exc:
            _task_context.display.warning(f"The status could not be saved: {exc}")
        return {"changed": False, "lines": lines}
