# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the nodes in one table."""

import os
import time

from ..._base import _providers, _regular_file
from ..._base._module_action import ActionResult, Variables
from ..._facts import _silence
from ..._hosts_file._types import Cluster
from ..._report import _report_files
from .._state import RunState
from ..check import _local_tailscale, _quick_status
from ..mac import _local_logs
from ..plan.roster._roster import Machines, Roster
from ..request import _command_line, _inputs, _saved_trainings, _task_context
from ..work import _cluster_question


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
        context = _context(state, cluster, lacks_tailscale=problem is not None)
        status = _quick_status.lines(cluster, state.setup, checks, time.time(), earlier, waiting, problem, context)
        lines = [_command_line.respelled(line) for line in status]
        try:
            if not self._task.check_mode:
                _report_files.write_status(directory, run_id, lines)
        except OSError as exc:
            _task_context.display.warning(f"The status could not be saved: {exc}")
        return {"changed": False, "lines": lines}


def _context(state: RunState, cluster: Cluster, lacks_tailscale: bool) -> _quick_status.Context:
    """Return whether there is a cluster, and the records of the trainings."""
    checks, settings = state.checks(), state.setup["settings"]
    has_cluster, observations = _cluster_question.answer(state, cluster) is not False, _inputs.observations(checks)
    failures = {name: _inputs.observation_failure(check) for name, check in checks.items() if name not in observations}
    silent = _silence.silent_machines(cluster, failures, _inputs.views(checks), has_cluster, lacks_tailscale)
    managed = [name for name in state.setup["expected"] if _providers.is_managed(cluster["hosts"][name])]
    saved = _saved_trainings.read(settings, is_by_hand=bool(settings["p2p_trainings"]))
    trainings = Roster(settings, saved, Machines(managed, observations, silent)).summary
    needs_check = trainings.need_check and settings["p2p_check_interval"] > 0
    return _quick_status.Context(has_cluster, trainings, saved.schedule.faults if needs_check else ())
