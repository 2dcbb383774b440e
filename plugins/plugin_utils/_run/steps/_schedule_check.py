# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install, renew or remove the scheduled check."""

import os
import re
import shlex

from ansible.errors import AnsibleActionFail

from ....module_utils._ringrift.layout import WEBHOOK_URL_FILE
from ..._base import _regular_file
from ..._base._module_action import ActionResult, Variables
from ..._base._settings import Settings
from ..._monitoring import _schedule, _schedule_choice, _schedule_job, _schedule_trial, _schedulers, _webhook
from ..._monitoring._schedule import Controller, Origin
from ..._records._training_types import ScheduleWork
from ..._report import _report_files
from .._state import RunState
from ..mac import _stay_awake
from ..request import _command_line, _inputs, _scheduler, _task_context

NO_CHAT = (
    "The check saves the trainings, but nobody will be told of a problem, or of the end. For that, save the URL of "
    f"your chat's webhook in {WEBHOOK_URL_FILE}. The next check uses it."
)
_DONE: dict[ScheduleWork, str] = {
    "add": "scheduled the check that saves the trainings",
    "renew": "renewed the scheduled check",
    "update": "renewed the scheduled check",
    "remove": "removed the scheduled check",
}


class ScheduleCheck(_task_context.RunAction):
    """Builds, tries and installs the check, from the way in which this run was started."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        try:
            if self._task.args["step"] == "unschedule":
                return self._remove()
            return self._schedule(task_vars, _task_context.validated_settings(self, task_vars), "operator")
        except (OSError, ValueError) as exc:
            raise AnsibleActionFail(str(exc)) from exc

    def _remove(self) -> ActionResult:
        """Remove the check, and let the next training add it again."""
        result = self._install(_scheduler.this_controller(), 0)
        if not self._task.check_mode:
            _schedule_choice.forget()
        return result

    def _schedule(self, task_vars: Variables, settings: Settings, origin: Origin) -> ActionResult:
        """Give the controller the check that the settings ask for, which may be none."""
        controller, typed = _scheduler.this_controller(), _command_line.typed_variables()
        minutes = _schedule.interval_minutes(settings["p2p_check_interval"])
        alerting = _schedule.alerting(task_vars, typed, _webhook.has_file()) if minutes else None
        if alerting == "file":
            _webhook.url_from_file()
        if minutes:
            options = [*shlex.split(controller.options), *_schedule.chat_option(typed)]
            controller = controller._replace(options=shlex.join(options))
            _schedule.require_readable(controller, self._paths_of_check(task_vars, settings))
        result = self._install(controller, minutes, origin)
        if not self._task.check_mode:
            _schedule_choice.record()
        return {**result, "lines": [*result["lines"], NO_CHAT]} if alerting == "nobody" else result

    def _paths_of_check(self, task_vars: Variables, settings: Settings) -> list[str]:
        """Return what the check reads and writes, apart from the paths in its command."""
        source = _task_context.hosts_file_path(self, task_vars)
        hosts = _inputs.read_cluster(_regular_file.read(source), source, settings)["hosts"].values()
        state, names = RunState.load(task_vars), task_vars["groups"]["p2p"]
        keys = _task_context.rendered_variable(self, state, names, "ansible_ssh_private_key_file").values()
        paths = [*keys, *(host["ssh_key"] for host in hosts if host["belongs"]), settings["p2p_networks_directory"]]
        return [
            source,
            _report_files.directory_of(settings),
            *(os.path.expanduser(str(path)) for path in paths if path),
        ]

    def _install(
        self, controller: Controller, minutes: int, origin: Origin = "operator", needs_trial: bool = True
    ) -> ActionResult:
        """Try the check, and then make it the only scheduled one of this cluster. With 0 minutes, there is none."""
        command = _schedule.command(controller, minutes, origin)
        old_crontab = _schedulers.read_crontab()
        crontab, notes = _schedule.edit_crontab(controller, old_crontab, command, 0 if controller.is_mac else minutes)
        changes_crontab = crontab.splitlines() != old_crontab.splitlines()
        diffs = [_diff("crontab", old_crontab, crontab)] if changes_crontab else []
        lines = ["This machine has no scheduled check."]
        if minutes:
            lines = [f"This machine checks the cluster every {minutes} minutes, while it is awake."]
            if needs_trial and not self._task.check_mode:
                lines.append(f"test     {_schedule_trial.run(controller, command)}")
            lines.append(f"log      {controller.home}/{_schedule.LOG}")
        if controller.is_mac:
            agent, content = _schedulers.Agent(controller), _schedule.agent(command, minutes) if minutes else b""
            if agent.content != content or agent.is_loaded() != bool(content):
                diffs.append(_diff(str(agent.path), agent.content.decode(errors="replace"), content.decode()))
                if not self._task.check_mode:
                    agent.replace(content)
            elif content and not self._task.check_mode:
                agent.enable()
        if changes_crontab and not self._task.check_mode:
            _schedulers.write_crontab(crontab)
        if self._task.check_mode and diffs:
            notes.append("That would be the result. Check mode has not tried or changed anything.")
        return {"changed": bool(diffs), "lines": [*lines, *notes], "diff": diffs if self._task.diff else []}


class ScheduleSaving(ScheduleCheck):
    """Does what a run has planned for the check, and reports that as one of the run's changes."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        state = RunState.load(task_vars)
        work, settings = state.last_plan["trainings"]["schedule"] or "add", state.setup["settings"]
        try:
            if work == "add":
                result = self._schedule(task_vars, settings, "run")
            else:
                result = self._remove() if work == "remove" else self._renew(task_vars, settings, work == "renew")
        except (OSError, ValueError) as exc:
            if work in ("remove", "update"):
                raise AnsibleActionFail(f"the scheduled check could not be changed: {exc}") from None
            advice = "Correct that and run this again, or decline the schedule with `p2p_check_interval: 0`"
            raise AnsibleActionFail(f"no check saves the training. {str(exc).rstrip('.')}. {advice}") from None
        if work in ("add", "renew") and not self._task.check_mode:
            _stay_awake.for_trainings(settings)
        return {**result, "done": [_DONE[work]], "notes": [line for line in result["lines"] if line == NO_CHAT]}

    def _renew(self, task_vars: Variables, settings: Settings, is_broken: bool) -> ActionResult:
        """Install the job again, with its interval and its options. One that works needs no trial."""
        this = _scheduler.this_controller()
        job = _schedule_job.read(this)
        if job is None:
            raise ValueError("It has been removed since this run began")
        controller = _schedule_job.renewed(job, this)
        if task_vars.get("p2p_notify") is None and _schedule_job.was_silenced(job, _schedule_choice.chosen_at()):
            controller = controller._replace(options=f"{controller.options} -e p2p_notify=false")
        if is_broken:
            _schedule.require_readable(controller, self._paths_of_check(task_vars, settings))
        return self._install(controller, job.minutes, job.origin or "operator", needs_trial=is_broken)


def _diff(name: str, before: str, after: str) -> dict[str, str]:
    # The operator's own cron lines may have a webhook URL.
    before, after = (re.sub(r"https?://\S+", "<url>", text) for text in (before, after))
    return {"before_header": name, "after_header": name, "before": before, "after": after}
