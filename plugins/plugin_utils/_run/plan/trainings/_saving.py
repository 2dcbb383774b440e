# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan what a run does with the scheduled check, which saves the trainings. Pure."""

from ...._facts._training_record import is_over
from ...._findings import _findings
from ...._records._training_types import ScheduleWork
from ._planning import Planning

_EFFECTS: dict[ScheduleWork, str] = {
    "add": "schedule the check",
    "renew": "renew the scheduled check",
    "update": "renew the scheduled check",
    "remove": "remove the scheduled check",
}


def plan(planning: Planning) -> None:
    """Keep the check working for as long as a training needs it. One that the operator has declined stays away."""
    survey, schedule, lines = planning.survey, planning.saved.schedule, planning.plan["lines"]
    is_starting = (
        any(task in ("start", "move") for task in planning.plan["tasks"].values()) and planning.plan["effects"]
    )
    is_needed = bool(is_starting or planning.roster.summary.need_check) and survey.settings["p2p_check_interval"] > 0
    if is_needed and schedule.faults:
        planning.findings.append(_findings.make("SCHEDULE_BROKEN", None, schedule.faults))
    if not (planning.may_place and survey.traits.installs):
        return
    work = planning.plan["schedule"] = _work(planning, is_needed)
    if work:
        planning.plan["effects"].append(_EFFECTS[work])
        lines.append(f"save     {_describe(planning, work)}")
    has_check = schedule.exists or work == "add"
    if is_needed and (is_starting or work) and has_check and schedule.is_mac and survey.settings["p2p_mac_stays_awake"]:
        lines.append(
            "awake    keep this Mac from sleeping on mains power while a training is unfinished. To decline that, set "
            "p2p_mac_stays_awake: false"
        )


def _work(planning: Planning, is_needed: bool) -> ScheduleWork | None:
    schedule, trainings = planning.saved.schedule, planning.roster.summary
    if is_needed and schedule.is_open:
        return "add"
    if is_needed and schedule.faults:
        return "renew"
    has_nothing_to_check = not planning.survey.members and all(map(is_over, trainings.records))
    if has_nothing_to_check and schedule.is_added_by_run:
        return "remove"
    return "update" if schedule.is_outdated and not schedule.faults else None


def _describe(planning: Planning, work: ScheduleWork) -> str:
    minutes = planning.survey.settings["p2p_check_interval"] / 60
    return {
        "add": f"schedule a check every {minutes:g} minutes, which saves the trainings",
        "renew": f"renew the scheduled check: {'; '.join(planning.saved.schedule.faults)}",
        "update": "renew the scheduled check, so that it reads your chat and your settings when it runs",
        "remove": "remove the scheduled check, because nothing is left to check",
    }[work]
