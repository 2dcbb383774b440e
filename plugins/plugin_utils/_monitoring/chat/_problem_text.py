# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe problems that have begun or ended, for the chat. Pure, apart from the local time zone."""

import time
import typing as t

from ....module_utils._node import secrets
from ....module_utils._observation import logged_errors
from ..._base import _text
from ..._base._command import Command
from ..._findings import _catalogue, _findings
from ..._findings._catalogue import CATALOGUE, CAUSES, Trait
from ..._findings._work import OUTCOME_OF
from ..._records._types import Report, ReportedFinding
from ..._report import _advice, _causes, _headline, _history, _report, _resolution, _symptoms
from ..._report._report import FindingGroup
from ..._report._resolution import CHECK_FAILED, NO_NODE_REACHED, QUORUM_LOST
from ..._report.record import _checks, _hours
from ..._report.record._durations import Length
from ..._report.record._record import DAY, Check
from . import _markup
from ._terminal import Terminal

TITLE_LENGTH, EVIDENCE_LENGTH, ADVICE_LENGTH, COMMAND_LENGTH, NAMES_LENGTH = 300, 600, 600, 300, 80
SHORT_EVIDENCE_LENGTH = 200
SUMMARIES = {
    QUORUM_LOST: "Quorum is lost",
    NO_NODE_REACHED: "The check reaches no node",
    CHECK_FAILED: "The cluster check could not run, so the cluster is not monitored",
}
_RECOVERIES = {
    QUORUM_LOST: "Quorum is restored",
    NO_NODE_REACHED: "The check reaches the nodes again",
    CHECK_FAILED: "The cluster check runs again",
    "LEADER_DOWN": "The cluster has a leader again",
    "QUORUM_AT_RISK": "The cluster can lose a voter again",
}
_OUTCOME_RECOVERIES = {"training": "training", "work": "working", "computing": "working"}


class Block(t.NamedTuple):
    """The text about one cause, on any number of nodes."""

    keys: list[str]
    title: str
    evidence: list[str]
    # The remedy, and the command for it.
    advice: list[str]

    def text(self, is_short: bool = False, is_crowded: bool = False) -> str:
        """Return the whole block, or only the title and the first line of the evidence."""
        # A quoted output ends with its cause, so it gets the room that the other lines leave.
        length = logged_errors.fair_length(self.evidence, EVIDENCE_LENGTH)
        shown = self.evidence[:1] if is_short else self.evidence
        evidence = _markup.quoted(shown, SHORT_EVIDENCE_LENGTH if is_short or is_crowded else length)
        return "\n".join([self.title, *evidence, *([] if is_short else self.advice)])


def names(nodes: t.Iterable[str]) -> str:
    """List nodes. Many are only counted."""
    nodes = sorted(filter(None, set(nodes)), key=_text.natural_key)
    listed = _text.compact_names(nodes)
    return listed if len(listed) <= NAMES_LENGTH else _text.join_names(nodes, 3)


def listed(keys: t.Iterable[str]) -> str:
    """List problems as `SERVICE_DOWN on gpu-{1,2}; NO_MAJORITY`."""
    nodes: dict[str, list[str]] = {}
    for key in keys:
        cause, _space, node = key.partition(" ")
        nodes.setdefault(cause, []).append(node)
    return "; ".join(f"{cause} on {names(on)}" if any(on) else cause for cause, on in nodes.items())


def summary_of(cause: str) -> str:
    """Return the summary of a cause. An alert of an earlier release may only have a code, which has none."""
    return next((entry.summary for name, entry in CAUSES.items() if name == cause), SUMMARIES.get(cause, ""))


def failure_block(reason: str, when: str, terminal: Terminal | None) -> Block:
    """Return the block about a check that could not run."""
    command = _catalogue.DIAGNOSE.with_options(terminal.options if terminal else "").strip()
    advice = [f"{reason} To see the error, run{_where(terminal)}:", *_spelled(command, terminal)]
    return Block([CHECK_FAILED], f"🔴 {_capitalized(when)}: {SUMMARIES[CHECK_FAILED]}. ({CHECK_FAILED})", [], advice)


def blocks(
    keys: t.Sequence[str], report: Report, when: t.Callable[[t.Sequence[str]], str], terminal: Terminal | None
) -> list[Block]:
    """Return a block for each cause of these new problems, the most severe first. `when` says since when keys exist."""
    snapshot = report["after"]
    findings, causes = _checks.findings_by_key(snapshot), _symptoms.severe_causes_of_symptoms(snapshot)
    result = []
    if NO_NODE_REACHED in keys:
        (sentence,) = _headline.cluster_lines(snapshot)
        group = _report.group_findings(map(_masked, findings[NO_NODE_REACHED]), {})[0]
        title = _markup.prose(
            f"🔴 {_capitalized(when([NO_NODE_REACHED]))}: {sentence} ({NO_NODE_REACHED})", TITLE_LENGTH
        )
        result.append(
            Block([NO_NODE_REACHED], title, _causes.evidence_of(group), _advice_lines(group, report, terminal))
        )
        keys = [key for key in keys if key != NO_NODE_REACHED]
    roots = dict.fromkeys(root for key in keys for root in causes.get(key, [key]))
    key_of = {_history.key(finding): key for key in roots for finding in findings[key]}
    for group in _report.group_findings([_masked(item) for key in roots for item in findings[key]], snapshot["nodes"]):
        nodes = [name for name in group["nodes"] if name != _report.CLUSTER]
        own = [key_of[f"{group['cause_name']} {name}".rstrip()] for name in nodes or [""]]
        symptoms = [key for key in keys if not set(own).isdisjoint(causes.get(key, ()))]
        covered = [*(key for key in own if key in keys), *symptoms]
        subject = f"{names(nodes)}, {when(covered)}" if nodes else _capitalized(when(covered))
        effects = [findings[key][0] for key in symptoms]
        title = _title(subject, group, own[0].partition(" ")[0], effects, is_cause_new=len(covered) > len(symptoms))
        result.append(Block(covered, title, _causes.evidence_of(group), _advice_lines(group, report, terminal)))
    return result


def _title(
    subject: str, group: FindingGroup, cause: str, symptoms: t.Sequence[ReportedFinding], *, is_cause_new: bool
) -> str:
    """Return the first line about a cause. It begins with a symptom that is an outage, or is the only news."""
    shown = [item for item in symptoms if item["code"] in _catalogue.OUTAGE_SYMPTOMS or not is_cause_new][:1]
    sentences = [*(f"{item['summary']}." for item in shown), group["headline"] or f"{group['summary']}."]
    label = cause if is_cause_new else f"{shown[0]['cause_name']}, from {cause}"
    return f"{_markup.prose(f'🔴 {subject}: ' + ' '.join(sentences), TITLE_LENGTH)} ({label})"


def _capitalized(text: str) -> str:
    return text[:1].upper() + text[1:]


def _masked(finding: ReportedFinding) -> ReportedFinding:
    # A secret can't be recognized once its line has been shortened or has got a prefix.
    return {**finding, "evidence": [secrets.mask_text(line) for line in finding["evidence"]]}


def _advice_lines(group: FindingGroup, report: Report, terminal: Terminal | None) -> list[str]:
    """Return the remedy that the terminal prints, and a command that changes nothing."""
    first = _advice.command_for(group, report)
    remedy = _markup.prose(_advice.spelled_for_run(group["remedy"], report["run"]), ADVICE_LENGTH)
    command, is_own = first.previewed(), group["first"] != _catalogue.DIAGNOSE
    is_usable = _markup.can_show_verbatim(group["first"]) and len(group["first"]) <= COMMAND_LENGTH
    if command.changes_something or not is_usable:
        # A remedy may end with "run this:", which must not seem to mean the command below.
        remedy = f"{remedy} the command that `diagnose` prints." if remedy.endswith(":") else remedy
        lead, command = f"To get the command, run{_where(terminal)}:", _diagnosis_of(group, report)
    elif command.effect == "reads_elsewhere":
        lead = "The command:"
    elif first.effect == "has_preview":
        lead = f"To preview that, run{_where(terminal)}:"
    else:
        lead = f"To {'see more' if is_own else 'check again'}, run{_where(terminal)}:"
    return [remedy, lead, *_spelled(command, terminal)]


def _diagnosis_of(group: FindingGroup, report: Report) -> Command:
    """Return the check whose next step is about these findings, as far as a limit can achieve that."""
    needs_all_nodes = group["code"] in (Trait.NEEDS_ALL_NODES | Trait.LEADERSHIP).codes
    limited = _findings.on_nodes(_catalogue.DIAGNOSE.limited_to("NODE"), group["nodes"])
    can_limit = all(_resolution.is_managed(name, report) for name in group["nodes"]) and not needs_all_nodes
    is_usable = can_limit and len(limited) <= COMMAND_LENGTH and _markup.can_show_verbatim(limited)
    return _advice.for_same_cluster(limited if is_usable else _catalogue.DIAGNOSE, report["run"])


def _where(terminal: Terminal | None) -> str:
    return f" on {_markup.prose(terminal.host, NAMES_LENGTH)}" if terminal else " on the controller"


def _spelled(command: str, terminal: Terminal | None) -> list[str]:
    return _markup.code_block([terminal.spelled(command) if terminal else command])


def clock(moment: float, now: float) -> str:
    """Return a local time, with the day unless that is today."""
    is_today = time.localtime(moment)[:3] == time.localtime(now)[:3]
    day = "" if is_today else "%a " if now - moment < 6 * DAY else "%d %b "
    return time.strftime(f"{day}%H:%M", time.localtime(moment))


def since(moment: float, now: float) -> str:
    """Return a text such as `since 03:30`."""
    return f"since {clock(moment, now)}"


def after(length: Length) -> str:
    """Return a text such as ` after 2 h`, or an empty one if no check has seen the problem last."""
    if not length.seconds:
        return ""
    return f" after {'at least ' if length.has_gap else ''}{_hours.duration(length.seconds)}"


def resolution_lines(lasted: t.Mapping[str, Length], check: Check) -> list[str]:
    """Describe the alerts that close, with one line for the nodes that have had the same problems for the same time."""
    remaining = {_history.without_cause(key): key.partition(" ")[0] for key in check.problems if check.found(key)}
    subjects: dict[tuple[str, str], list[str]] = {}
    for key in lasted:
        node = key.partition(" ")[2]
        subjects.setdefault((node, "" if node else key), []).append(key)
    nodes: dict[tuple[tuple[str, ...], str, str], list[str]] = {}
    for (node, _key), keys in subjects.items():
        longest = max(lasted[key] for key in keys)
        rest = next(filter(None, (remaining.get(_history.without_cause(key)) for key in keys)), "")
        causes = tuple(key.partition(" ")[0] for key in keys)
        nodes.setdefault((causes, after(longest), rest), []).append(node)
    return [_markup.prose(_resolution_line(*facts, on), TITLE_LENGTH) for facts, on in nodes.items()]


def _resolution_line(causes: t.Sequence[str], after: str, remaining: str, nodes: t.Sequence[str]) -> str:
    where = f" on {names(nodes)}" if any(nodes) else ""
    if remaining:
        return f"🟡 {', '.join(causes)}{where} has ended{after}, but {remaining} remains."
    recovery = next(filter(None, (_recovery(cause, nodes) for cause in causes)), None)
    sentence = (
        f"{recovery}{',' if after else ''}{after}"
        if recovery
        else f"Over{where}{after}: {summary_of(causes[0])}".removesuffix(": ")
    )
    return f"🟢 {sentence}. (resolved: {', '.join(causes)})"


def _recovery(cause: str, nodes: t.Sequence[str]) -> str | None:
    """Return what the end of a cause proves, if that is more than its absence."""
    code = _resolution.parse_key(cause)[0]
    state = _OUTCOME_RECOVERIES.get(OUTCOME_OF.get(cause, ""))
    if code and (CATALOGUE[code].symptom_of == "service" or code == "UNREACHABLE"):
        state = "reachable" if code == "UNREACHABLE" else "connected"
    if state and any(nodes):
        return f"{names(nodes)} {'is' if len(nodes) == 1 else 'are'} {state} again"
    return _RECOVERIES.get(code or cause)
