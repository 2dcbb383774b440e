# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Correct the report of a scheduled check, which is written before the check saves the loops."""

from ansible.errors import AnsibleActionFail

from ..._base import _network_archive
from ..._base._module_action import ActionResult, Variables
from ..._report import _report_files, _saved_loops, _saved_metrics
from .._state import RunState
from ..request import _task_context


class ReportCopies(_task_context.RunAction):
    """Writes the report again, without the marks of the loops that are saved now."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        state = RunState.load(task_vars)
        settings, activity = state.setup["settings"], state.plan["before"].get("activity")
        saved = {
            (name, loop["path"])
            for name in state.network_sources
            for loop in (activity["loops"].get(name, ()) if activity else ())
            if _network_archive.is_saved(settings["p2p_networks_directory"], name, loop["signature"])
        }
        # The disk may have been too full for the report.
        if not (saved and _report_files.read(_report_files.directory_of(settings), state.setup["run"]["id"])):
            return {"changed": False}
        report = _saved_loops.corrected(_task_context.report_of(settings, state.setup["run"]["id"]), saved)
        metrics = _saved_metrics.read(settings["p2p_networks_directory"])
        try:
            return {**_report_files.write(report, [], settings, saved=metrics), "_ansible_verbose_override": True}
        except OSError as exc:
            raise AnsibleActionFail(f"the report cannot be written again: {exc}") from exc
