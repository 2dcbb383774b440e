# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prepare a run: validate the settings and decide what to probe."""

import datetime
import getpass
import os
import platform

from ansible.errors import AnsibleActionFail

from ..._base import _regular_file, _tasks
from ..._base._module_action import ActionResult, Variables
from ..._base._request import Request
from ..._facts import _cluster_mode
from ..._monitoring import _schedule, _schedule_trial
from ..._records._run_types import RunSetup
from ..._report import _history, _report_files, _reports_directory, _unfinished_runs
from .._state import RunState
from ..check import _local_tailscale, _probe_plan, _vanished
from ..request import _command_line, _inputs, _invocation, _stated_request, _task_context, _variable_files
from ..work import _saved_sets

NO_MEMBERS = (
    "has no members, although it names a cluster or the last check saw one. Enter your machines there. If none is "
    "left, `ansible-playbook ringrift.p2p.schedule -e p2p_check_interval=0` removes the scheduled check."
)


class Begin(_task_context.RunAction):
    """Reads the hosts file and the settings, once for all hosts of the play."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        state = RunState.load(task_vars)
        try:
            return self._prepare(state, task_vars)
        except AnsibleActionFail:
            if Request(_stated_request.task_of(self)).only_diagnoses and not self._task.check_mode:
                _task_context.notify_failure(self, task_vars)
            raise

    def _prepare(self, state: RunState, task_vars: Variables) -> ActionResult:
        task = _stated_request.task_of(self)
        settings = _task_context.validated_settings(self, task_vars, task)
        if state.first_pass and not _tasks.traits(task).updates:
            # The first pass has waited for the jobs already.
            settings["p2p_busy_wait"] = 0
        source = _task_context.hosts_file_path(self, task_vars)
        now = datetime.datetime.now(datetime.UTC)
        run_id = now.strftime("%Y%m%dT%H%M%S.%fZ")
        report = _report_files.newest_report(_report_files.directory_of(settings), run_id)
        try:
            text = _regular_file.read(source)
            settings = _inputs.resolve_names(settings, text, source, _tasks.traits(task).recovers)
            cluster = _inputs.read_cluster(text, source, settings)
            entries = cluster["hosts"]
            settings = _variable_files.checked(settings, task_vars, entries)
            request = _stated_request.build(task, settings, task_vars)
            hosts = list(task_vars["ansible_play_batch"])
            maintenance = _task_context.rendered_variable(self, state, hosts, "p2p_maintenance")
            probes = _probe_plan.plan_probes(text, source, settings, hosts, run_id, maintenance, request)
        except (OSError, _inputs.RunError) as exc:
            raise AnsibleActionFail(str(exc)) from exc
        activity = _saved_sets.with_later_copies(_history.parse(report)["activity"], settings["p2p_networks_directory"])
        if activity["has_cluster"] is None and _inputs.had_orchestrator(report):
            activity["has_cluster"] = True
        if not _inputs.members(cluster) and (activity["has_cluster"] or _cluster_mode.is_stated(cluster)):
            raise AnsibleActionFail(_command_line.respelled(f"{source} {NO_MEMBERS}"))
        setup: RunSetup = {
            **probes,
            "request": request.stored(),
            "settings": settings,
            "seen_lately": _inputs.recently_seen(report, now.timestamp(), settings["p2p_lost_after"]),
            "lost_long": _inputs.long_unreachable(report, now.timestamp(), settings["p2p_lost_after"]),
            "vanished": _vanished.suspects(
                entries, _local_tailscale.read(()).status, _inputs.silent_nodes(report), request
            ),
            "copy_seconds": 0 if _schedule_trial.is_running() else _schedule.copy_seconds(os.environ),
            "activity": activity,
            "run": {
                "id": run_id,
                "started": now.strftime("%Y-%m-%dT%H:%M:%SZ"),
                "user": os.environ.get("SUDO_USER") or getpass.getuser(),
                "controller": platform.node(),
            },
        }
        _reports_directory.prepare(_report_files.directory_of(settings))
        playbooks = [name for name in _invocation.playbook_names() if name and _tasks.traits(name).changes_nodes]
        if playbooks and not self._task.check_mode:
            _unfinished_runs.mark(_report_files.directory_of(settings), playbooks[0], os.getppid())
        return {"changed": False, "_ansible_verbose_override": True, **setup}
