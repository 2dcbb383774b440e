# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report parts of RingRift's orchestrator that keep failing while it responds and calls itself healthy. Pure.

The orchestrator catches nearly every exception, so a broken part only shows in its log and in the statistics of its
background loops. A healthy one logs warnings and some errors all the time, which must not count.
"""

from __future__ import annotations

import functools
import re
import typing as t

from ....module_utils._cluster.self_report import FailingLoop, SelfReport
from ....module_utils._observation.logged_errors import LOST_MODEL
from ....module_utils._observation.schema import LoggedError, Observation
from ....module_utils._release.seeds import SOURCE_FOLDERS
from ..._base import _text
from ..._findings import _catalogue, _findings
from ..._findings._findings import Finding
from .. import _commands
from . import _legacy_make
from ._log_messages import (
    BUG,
    BUSY,
    CRASHED_JOB,
    ERROR_LINES,
    EXPECTED,
    FAILED_HEARTBEATS,
    FAILED_TRAINING,
    GIVEN_UP,
    HARMLESS_BUG,
    IMPAIRED,
    LOST_RESULT,
    LOST_WORK,
    NO_FAULT,
    NO_MODULE,
    NO_RESOURCE,
    REFUSAL_LINES,
    REFUSED_JOB,
    REFUSES_JOBS,
    WORK,
    Cause,
    cause_of,
)

# An error with a known cause recurs if it was logged this often, within no less than MIN_SECONDS.
MIN_COUNT, MIN_SECONDS = 2, 20.0
# A healthy orchestrator logs an odd error every few minutes. So any other must be this frequent, on average.
MIN_UNKNOWN_COUNT, MAX_UNKNOWN_INTERVAL = 5, 120.0
# Trainings and exports are rarely tried that often. A rarer error about work is minor from this many times.
MIN_WORK_COUNT = 3
# A loop keeps failing after this many runs in a row, or after MIN_COUNT with a known cause.
MIN_FAILED_RUNS = 3
# A single timeout of this loop means that the leader has created no work for minutes.
POPULATOR = "queue_populator"
# It is over once it has been absent for this many seconds, and for this multiple of its usual interval.
QUIET_SECONDS, QUIET_INTERVALS = 120.0, 2.5
# The orchestrator has started all its loops after this many seconds.
STARTUP_SECONDS = 60.0
# A bug or a lost model that was only logged a few times is a minor finding for this many seconds, because its code may
# run rarely. So are trainings that have failed MIN_COUNT times.
RARE_ERROR_SECONDS = 1800.0
# A worker reports a failed job to the leader within this many seconds.
REPORT_SECONDS = 300.0
SHOWN_ERRORS = 3
# The place of an error that is only in the log of a job.
_JOB_LOG = re.compile(r", in (?P<path>data/[\w/-]+_run\.log): ")


class _Error(t.NamedTuple):
    # The words that say where it occurs and what it is.
    text: str
    evidence: str
    is_rare: bool = False
    exception: str = ""

    @property
    def cause(self) -> Cause | None:
        # A message that quotes the output of a program often begins with one of its harmless warnings.
        return cause_of(self.exception) or cause_of(self.text)


def find(node: str, observation: Observation, is_disconnected: bool) -> list[Finding]:
    """Return a finding about the running orchestrator of a managed node."""
    entries = observation["journal"]["errors"]
    if observation["halted"]:
        entries = [entry for entry in entries if REFUSED_JOB not in entry["message"]]
    search_log = functools.partial(_commands.log_command, observation)
    findings = evaluate(node, entries, observation["time"], observation["self_reports"].get(node), search_log)
    for finding in findings:
        if observation["orchestrator"]["path"] and (log := _JOB_LOG.search(finding["evidence"][0])):
            path = f"{observation['orchestrator']['path']}/{log['path']}"
            finding["first"] = _findings.command_on_node(["tail", "-n", "50", path])
    if is_disconnected:
        return [_with_broken_heartbeats(finding, entries, observation) for finding in findings]
    return findings


def _with_broken_heartbeats(finding: Finding, entries: t.Sequence[LoggedError], observation: Observation) -> Finding:
    """Name the cause if the heartbeats keep failing in a way that a restart with the same software would repeat."""
    failures = [entry for entry in entries if entry["message"].startswith(FAILED_HEARTBEATS)]
    errors = _logged_errors(failures, observation["time"])
    error = next((error for error in errors if not error.is_rare and error.cause in (BUG, NO_MODULE)), None)
    if error is None:
        return finding
    remedy = "Update it to a revision that works, or add `-e orchestrator_revision=<commit>` for an earlier one."
    command = _catalogue.UPDATE
    missing = re.search(NO_MODULE.pattern, error.text)
    if missing and missing["package"] not in (None, *SOURCE_FOLDERS):
        remedy, command = "Install the package.", _commands.install_command(observation, missing["package"])
    return {
        **finding,
        "severity": "high",
        "cause_name": "RECURRING_ERROR.broken_heartbeats",
        "summary": _catalogue.CAUSES["RECURRING_ERROR.broken_heartbeats"].summary,
        "evidence": list(dict.fromkeys([error.evidence, *finding["evidence"]])),
        "remedy": f"{remedy} If the node is already fixed, `stabilize` restarts it.",
        "first": command,
    }


def evaluate(
    node: str,
    entries: t.Sequence[LoggedError],
    now: float,
    report: SelfReport | None,
    search_log: t.Callable[[str], str | None],
) -> list[Finding]:
    """Return a finding from the entries of an orchestrator's log, and from what it reports about itself."""
    logged = _logged_errors(entries, now)
    has_started = (report["uptime_seconds"] or 0.0) >= STARTUP_SECONDS if report else False
    loops = report["loops"]["failing"] if report and report["loops"] and has_started else []
    stopped = [loop["name"] for loop in loops if loop["stopped"]]
    errors = [*logged]
    if stopped:
        reason = next((f" ({loop['error']})" for loop in loops if loop["stopped"] and loop["error"]), "")
        evidence = f"stopped background loops: {_text.join_names(stopped, 4)}{reason}"
        errors.append(_Error(" ".join(stopped) + reason, evidence))
    if report and report["failed_events"]:
        groups = _text.join_names(report["failed_events"])
        errors.append(_Error(groups, f"it could not subscribe to {groups} when it started, so it ignores those events"))
    for loop in filter(_keeps_failing, loops):
        if not any(f"[{loop['name']}]" in error.text and not error.is_rare for error in logged):
            is_single = loop["failures"] == 1
            count = "in its last run" if is_single else f"{loop['failures']} times in a row"
            evidence = f"the background loop {loop['name']} has failed {count}: {loop['error'] or 'no message'}"
            errors.append(_Error(f"{loop['name']} {loop['error']}", evidence, is_rare=is_single))
    if not errors:
        return []
    errors.sort(key=lambda error: (error.is_rare, error.cause is None, not WORK.search(error.text)))
    only_refuses = all(REFUSED_JOB in error.text for error in errors)
    cause = errors[0].cause or (REFUSES_JOBS if only_refuses else None)
    shown = [error.evidence for error in errors[:SHOWN_ERRORS]]
    shown += [f"and {len(errors) - SHOWN_ERRORS} more"] * (len(errors) > SHOWN_ERRORS)
    lasting = [error.text for error in errors if not error.is_rare]
    stops_work = any(WORK.search(text) and not (BUSY.search(text) or IMPAIRED.search(text)) for text in lasting)
    finding = _legacy_make.make(
        "RECURRING_ERROR",
        node,
        shown,
        severity="high" if stops_work else None,
        summary=cause.summary if cause else None,
        remedy=cause.remedy if cause else None,
        first=search_log(REFUSAL_LINES if cause is REFUSES_JOBS else ERROR_LINES),
    )
    return [finding]


def related_entry(observation: Observation, topic: str) -> list[str]:
    """Return the most frequent current entry of the log that matches `topic`, as evidence for another finding."""
    entries = [
        logged
        for logged in observation["journal"]["errors"]
        if re.search(topic, logged["message"], re.IGNORECASE)
        and _is_current(logged, observation["time"])
        and not NO_FAULT.search(logged["message"])
    ]
    most_frequent = max(entries, key=lambda logged: logged["count"], default=None)
    return [f"logged {most_frequent['count']} times: {most_frequent['message']}"] if most_frequent else []


def known_cause(entries: t.Iterable[LoggedError]) -> list[str]:
    """Return an entry with a known cause, as evidence. A lack of resources comes first, as it causes other errors."""
    texts = [_quote(logged) for logged in entries if HARMLESS_BUG not in logged["message"]]
    known = sorted(filter(cause_of, texts), key=lambda text: cause_of(text) is not NO_RESOURCE)
    return [f"recently logged: {text}" for text in known[:1]]


def last_job_error(work_type: str, nodes: t.Mapping[str, Observation], age: float) -> list[str]:
    """Return why a type of work has failed `age` seconds ago, or since. The leader's queue often lacks the reason."""
    failures = [
        (logged["last"], f"on {name}: {logged['exception'] or logged['message']}")
        for name, observation in nodes.items()
        for logged in observation["journal"]["errors"]
        if logged["message"].lower().startswith(f"{work_type} ")
        and not NO_FAULT.search(logged["message"])
        and observation["time"] - logged["last"] <= age + REPORT_SECONDS
    ]
    return [max(failures)[1]] if failures else []


def _quote(logged: LoggedError) -> str:
    exception = logged["exception"] or ""
    is_quoted = exception.partition(": ")[2] in logged["message"] and ": " in exception
    return logged["message"] if is_quoted or not exception else f"{logged['message']} ({exception})"


def is_final(logged: LoggedError) -> bool:
    """Return whether an entry says that the orchestrator runs without one of its parts until it restarts."""
    return bool(GIVEN_UP.search(logged["message"]))


def _is_current(logged: LoggedError, now: float) -> bool:
    seconds = logged["last"] - logged["first"]
    if seconds < MIN_SECONDS:
        return False
    return now - logged["last"] <= max(QUIET_SECONDS, QUIET_INTERVALS * seconds / max(1, logged["count"] - 1))


def _logged_errors(entries: t.Sequence[LoggedError], now: float) -> list[_Error]:
    errors, trainings = [], [logged for logged in entries if _is_failed_training(logged, now)]
    failed_trainings = sum(logged["count"] for logged in trainings)
    for logged in entries:
        if NO_FAULT.search(logged["message"]):
            continue
        exception, what = logged["exception"] or "", _quote(logged)
        text = f"{logged['logger']} {logged['message']} {exception} {logged['place'] or ''}"
        where = f", in {logged['place']}" if logged["place"] else ""
        ago = _text.format_duration(max(0.0, now - logged["last"]))
        if is_final(logged) or (_is_recent_and_rare(logged, now) and _counts_at_once(logged, text)):
            errors.append(_Error(text, f"{ago} ago{where}: {what}", is_rare=not is_final(logged), exception=exception))
        elif _recurs(logged, text, now):
            duration = _text.format_duration(logged["last"] - logged["first"])
            warning = "" if cause_of(text) else _companion(logged, entries)
            evidence = f"{logged['count']} times in {duration}{where}: {what}{warning}"
            is_rare = not (cause_of(text) or _is_frequent(logged))
            errors.append(_Error(f"{text} {warning}", evidence, is_rare=is_rare, exception=exception))
        elif (logged in trainings and failed_trainings >= MIN_COUNT) or _has_lost_many_jobs(logged, text, now):
            count = _text.pluralize(logged["count"], "time")
            errors.append(_Error(text, f"{count}, last {ago} ago{where}: {what}", is_rare=True, exception=exception))
    return errors


def _is_failed_training(logged: LoggedError, now: float) -> bool:
    is_recent_error = logged["level"] != "warning" and now - logged["last"] <= RARE_ERROR_SECONDS
    return is_recent_error and bool(FAILED_TRAINING.search(logged["message"]))


def _has_lost_many_jobs(logged: LoggedError, text: str, now: float) -> bool:
    """Return whether a bug has recently ended many jobs. It may affect only one board, so a pause shows no fix."""
    is_recent = now - logged["last"] <= RARE_ERROR_SECONDS
    return is_recent and logged["count"] >= MIN_UNKNOWN_COUNT and cause_of(text) is BUG and bool(LOST_WORK.search(text))


def _is_recent_and_rare(logged: LoggedError, now: float) -> bool:
    """Return whether an entry is recent, does not recur now, and was too rare for its absence to show a fix."""
    is_burst = logged["last"] - logged["first"] < MIN_SECONDS
    is_rare = is_burst or logged["count"] < MIN_UNKNOWN_COUNT
    return is_rare and not _is_current(logged, now) and now - logged["last"] <= RARE_ERROR_SECONDS


def _counts_at_once(logged: LoggedError, text: str) -> bool:
    """Return whether an entry shows a bug or a lost result. A warning about one lost job does not: most may succeed."""
    if LOST_MODEL.match(logged["message"]) or cause_of(text) is LOST_RESULT:
        return True
    is_lost_job = logged["level"] == "warning" and LOST_WORK.search(text)
    return cause_of(text) is BUG and not is_lost_job and HARMLESS_BUG not in text


def _companion(error: LoggedError, entries: t.Iterable[LoggedError]) -> str:
    """Return the warning that is logged whenever the error is. It often has the reason that the error lacks."""
    for entry in entries:
        same_times = max(abs(entry["first"] - error["first"]), abs(entry["last"] - error["last"])) <= 1
        same_count = abs(entry["count"] - error["count"]) <= error["count"] // 10
        if entry["level"] == "warning" != error["level"] and same_times and same_count:
            return f" (with the warning: {entry['message']})"
    return ""


def _recurs(logged: LoggedError, text: str, now: float) -> bool:
    if not _is_current(logged, now):
        return False
    if cause_of(text):
        return logged["count"] >= MIN_COUNT
    if EXPECTED.search(text) and not CRASHED_JOB.search(text):
        return False
    is_error = logged["level"] != "warning" or bool(LOST_WORK.search(text))
    if _is_frequent(logged):
        return is_error or bool(IMPAIRED.search(text))
    is_about_work = bool(WORK.search(text) or LOST_WORK.search(text))
    return is_error and logged["count"] >= MIN_WORK_COUNT and is_about_work and not BUSY.search(text)


def _is_frequent(logged: LoggedError) -> bool:
    count, seconds = logged["count"], logged["last"] - logged["first"]
    return count >= MIN_UNKNOWN_COUNT and seconds <= MAX_UNKNOWN_INTERVAL * (count - 1)


def _keeps_failing(loop: FailingLoop) -> bool:
    error = loop["error"] or ""
    if cause_of(error):
        return loop["failures"] >= MIN_COUNT
    if loop["name"] == POPULATOR and error.startswith("Timeout after"):
        return loop["failures"] > 0
    return loop["failures"] >= MIN_FAILED_RUNS and not EXPECTED.search(error)
