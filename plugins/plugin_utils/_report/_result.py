# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a run has fulfilled its request. That is not the verdict, which is about the cluster. Pure."""

from .._base import _text
from .._facts._phases import ACTIVE
from .._records._types import Goal, Progress, RemainingReason, Report, ResultStatus
from . import _request, _snapshot

# Such nodes need no action, only time.
WAITING: tuple[RemainingReason, ...] = ("jobs", "held")
_NOUNS: dict[Goal, str] = {
    "update": "The update",
    "restart": "The restart",
    "rollback": "The rollback",
    "uninstall": "The removal",
    "protect": "The protection",
}


def status(report: Report) -> ResultStatus:
    """Return the result of a run."""
    run = report["run"]
    if run.get("refusal"):
        return "refused"
    if run.get("failed") or _snapshot.checked_none(report["after"]):
        return "failed"
    if _request.of(run).only_diagnoses or run["check_mode"]:
        return "checked" if _request.of(run).only_diagnoses else "preview"
    request, after = _request.of(run), report["after"]
    traits, switched_off = request.traits, dict(request.variables).get("p2p_switched_off")
    has_remaining = any(name != switched_off for name in remaining(report))
    # A task also repairs its nodes, but only `setup` is asked to. So does a change of leader, which leaves the former
    # leader's machine as it is.
    leaders = [name for name, node in after["nodes"].items() if node.get("acts_as_leader")]
    has_new_leader = after["leader_agreed"] and [request.leader] == [after["leader"]] == leaders
    includes_repair = traits.sets_up or not (traits.needs_only_goal or has_new_leader)
    # A removal may bring back a fault that no check could foresee.
    has_lost_leader = report["before"]["leader_agreed"] and not report["after"]["leader_agreed"]
    if traits.uninstalls and has_lost_leader:
        return "unfinished"
    return "unfinished" if has_remaining or (includes_repair and not report["reached"]) else "done"


def remaining(report: Report, *reasons: RemainingReason) -> list[str]:
    """Return the nodes on which the request is not fulfilled, for any reason or for one of these."""
    nodes = report["run"]["progress"]["remaining"] if "progress" in report["run"] else {}
    return [name for name, node in nodes.items() if not reasons or node["reason"] in reasons]


def sentence(report: Report) -> str:
    """Return the result in words. It is empty after a diagnosis, whose verdict is its result."""
    run, outcome = report["run"], status(report)
    if outcome == "refused":
        return "Nothing was changed."
    if _request.of(run).only_diagnoses:
        return ""
    if run["check_mode"]:
        return "The run could not complete." if outcome == "failed" else "This was a preview, so nothing was changed."
    request, progress = _request.of(run), run.get("progress")
    goal = progress["goals"][0] if progress and progress["goals"] else None
    subject = "The set-up" if request.traits.sets_up else _NOUNS[goal] if goal else run.get("subject", "The repair")
    subject = "The change of leader" if request.leader else subject
    if outcome == "done" and not report["changes"] and goal in (None, "rollback"):
        return "There was nothing to roll back." if _request.of(run).rolls_back else "The run had nothing to do."
    state = {"done": "is done", "failed": "has failed"}.get(outcome, "is not finished")
    count = _count(goal, progress) if progress and goal and not request.leader else ""
    if progress and "version" in progress and outcome == "done":
        after = report["after"]
        count = (
            f"{after['connected']} of {after['expected']} nodes run {progress['version']}, and {after['leader']} leads"
        )
    if outcome == "done" and goal in ("update", "rollback") and not _snapshot.has_cluster(report["after"]):
        count = _commits_of_trainings(report)
    names = _text.compact_names(remaining(report)) if outcome == "unfinished" else ""
    text = f"{subject} {state}{count and f': {count}'}.{names and f' Remaining: {names}.'}"
    kept = _text.compact_names(progress.get("kept", ())) if progress else ""
    return _text.one_line(f"{text} Not updated, because of a training service: {kept}." if kept else text)


def _commits_of_trainings(report: Report) -> str:
    """Return a text such as `lane tries 7eddfab after its current iteration`."""
    parts = []
    for record in report["after"]["trainings"]:
        if record["next_commit"]:
            parts.append(f"{record['name']} tries {_request.short(record['next_commit'])} after its current iteration")
        elif record["phase"] in ACTIVE:
            parts.append(f"{record['name']} runs {_request.short(record['commit'])}")
    return "; ".join(parts)


def _count(goal: Goal, progress: Progress) -> str:
    """Return on how many nodes the goal is reached, such as `13 of 16 nodes run 7eddfab`."""
    total = len(progress["nodes"])
    code = _request.short(progress["commit"]) if "commit" in progress else "the requested code"
    verb, rest = {
        "update": (("runs", "run"), code),
        "restart": (("runs", "run"), "a new process"),
        "rollback": (("is", "are"), "rolled back"),
        "uninstall": (("is", "are"), "without the collection"),
        "protect": (("is", "are"), "protected"),
    }[goal]
    missed = progress["remaining"].keys() - progress.get("trainings", ())
    reached = len(set(progress["nodes"]) - missed)
    return f"{reached} of {_text.pluralize(total, 'node')} {verb[total != 1]} {rest}" if total else ""
