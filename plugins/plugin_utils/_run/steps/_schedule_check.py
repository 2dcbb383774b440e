# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install the scheduled check."""

import os
import re
import sys

from ansible.errors import AnsibleActionFail

from ....module_utils._ringrift.layout import WEBHOOK_URL_FILE
from ..._base._module_action import ActionResult, Variables
from ..._monitoring import _schedule, _schedule_choice, _schedule_trial, _schedulers, _webhook
from ..request import _command_line, _invocation, _task_context

NO_CHAT = (
    "The check saves the training loops, but nobody will be told of a problem. For alerts, save the URL of your chat's "
    f"webhook in {WEBHOOK_URL_FILE}, and run this again."
)


NO_CHAT_AFTER_START = (
    f"Nobody will be told of a problem, or of the training's end. For that, save the URL of your chat's webhook in "
    f"{WEBHOOK_URL_FILE}, and run `ansible-playbook ringrift.p2p.schedule`."
)


class ScheduleCheck(_task_context.RunAction):
    """Builds, tries and installs the check, from the way in which this run was started."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        removes = self._task.args["step"] == "unschedule"
        interval = 0.0 if removes else _task_context.validated_settings(self, task_vars)["p2p_check_interval"]
        controller = _schedule.Controller(
            is_mac=sys.platform == "darwin",
            uid=os.getuid(),
            home=os.path.expanduser("~"),
            folder=os.getcwd(),
            ansible_playbook=os.path.abspath(sys.argv[0]),
            options=_invocation.inventory_options(),
            environment=os.environ,
        )
        try:
            has_file = os.path.lexists(os.path.expanduser(WEBHOOK_URL_FILE))
            alerting = _schedule.alerting(task_vars, _command_line.typed_variables(), has_file) if interval else None
            if alerting == "file":
                _webhook.url_from_file()
            minutes = _schedule.interval_minutes(controller, interval)
            result = self._install(controller, _schedule.command(controller, alerting == "file", minutes), minutes)
            if not self._task.check_mode:
                (_schedule_choice.forget if removes else _schedule_choice.record)()
            return {**result, "lines": [*result["lines"], NO_CHAT]} if alerting == "nobody" else result
        except (OSError, ValueError) as exc:
            raise AnsibleActionFail(str(exc)) from exc

    def _install(self, controller: _schedule.Controller, command: str, minutes: int) -> ActionResult:
        """Try the command, and then make it the only scheduled check of this cluster."""
        old_crontab = _schedulers.read_crontab()
        crontab, notes = _schedule.edit_crontab(controller, old_crontab, command, 0 if controller.is_mac else minutes)
        changes_crontab = crontab.splitlines() != old_crontab.splitlines()
        diffs = [_diff("crontab", old_crontab, crontab)] if changes_crontab else []
        lines = ["This machine has no scheduled check."]
        if minutes:
            lines = [f"This machine checks the cluster every {minutes} minutes, while it is awake."]
            if not self._task.check_mode:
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
    """Schedules the check for a run that has started a training, and reports that as one of the run's changes."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        try:
            result = super().compute_result(task_vars)
        except AnsibleActionFail as exc:
            advice = "Correct that and run this again, or decline the schedule with `p2p_check_interval: 0`"
            raise AnsibleActionFail(f"no check saves the training. {str(exc).rstrip('.')}. {advice}") from None
        notes = [NO_CHAT_AFTER_START] if NO_CHAT in result["lines"] else []
        return {**result, "done": ["scheduled the check that saves the trainings"], "notes": notes}


def _diff(name: str, before: str, after: str) -> dict[str, str]:
    # The operator's own cron lines may have a webhook URL.
    before, after = (re.sub(r"https?://\S+", "<url>", text) for text in (before, after))
    return {"before_header": name, "after_header": name, "before": before, "after": after}
