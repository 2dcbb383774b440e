# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report crashes and restart loops, and the run that has caused them. Pure."""

import re
import signal
import statistics
import typing as t

from ....module_utils._observation.schema import Exit, LastChange, Observation
from ....module_utils._service.manager import exit_reasons, last_exception
from ....module_utils._service.service_status import Service
from ..._base import _text
from ..._base._command import Command
from ..._facts import _failure_detector
from ..._facts._facts import RESTART_SECONDS, orchestrator_processes, process_age, responds
from ..._findings import _catalogue, _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .. import _commands
from .._view import NodeView, for_each_node

#: A restart loop is this many crashes within an hour.
LOOP_CRASHES = 3  # RESTART_LOOP
LOOP_WINDOW = 3600.0
#: Without the keeper's journal, a restart loop is this many restarts by systemd.
LOOP_RESTARTS = 5  # RESTART_LOOP
#: Slower crashes are severe from this many in a day.
FREQUENT_CRASHES = 5  # CRASH_RECOVERED.frequent
#: A loop is over once a process has run this long, and twice as long as the last one that crashed.
LOOP_SECONDS = 600.0  # RESTART_LOOP
# A crash is reported for this many seconds. A change explains the crashes that begin within the same time.
DAY = 86400.0
# A watcher notices an exit within this many seconds.
WATCHER_DELAY = 10.0
# A watcher can't tell a crash from a stop, which may take this many seconds after it was requested.
STOP_SECONDS = 100.0 + WATCHER_DELAY
# systemd logs this at the start limit. The unit's `Result` has the reason for the last failure instead.
START_REFUSED = "Start request repeated too quickly"
# A crash within this many seconds belongs to the start.
START_SECONDS = 60.0
# A missing attribute of a built-in type is left out, because a malformed settings file causes that too.
_BUG = re.compile(
    r"(Name|UnboundLocal|Syntax|Indentation)Error: |AttributeError: (?!'(NoneType|str|list|dict|int|float|bool)')"
)
# The keeper logs this, and the status, after every exit.
KEEPER_EXIT_LINE = "the orchestrator has exited with"


@for_each_node
def find(node: NodeView) -> t.Iterator[Finding]:
    """Report an orchestrator that keeps crashing or being restarted, or has crashed within a day."""
    observation = node.observation
    service, crashes = observation["service"], recent_crashes(observation)
    if _hit_start_limit(service):
        evidence = [f"the unit {service['name']} is in the state failed", *last_logged(observation)]
        yield _findings.make("START_LIMIT_HIT", node.name, evidence)
    elif _keeps_being_terminated(observation, crashes):
        yield _terminated_finding(node, crashes)
    elif loop := _loop(observation, crashes):
        yield from _loop_findings(node, crashes, [loop, *_evidence(observation, crashes)])
    else:
        if crashes:
            yield _crash_finding(node, crashes)
        yield from _restarted_from_outside(node.name, observation)


def _keeps_being_terminated(observation: Observation, crashes: t.Sequence[Exit]) -> bool:
    """Return whether SIGTERM causes frequent exits. The log may only reach back to the last of them."""
    last = crashes[-LOOP_CRASHES:]
    if len(last) < LOOP_CRASHES or len({crash["status"] for crash in last}) > 1:
        return False
    # RingRift also exits with 0 while it starts, if it finds another orchestrator or manager.
    has_shut_down = last[-1]["status"] == 0 and (last[-1]["seconds"] or 0.0) > START_SECONDS
    has_signal = observation["journal"]["sigterm_before_exit"] or last[-1]["status"] == 128 + signal.SIGTERM
    is_frequent = bool(_loop(observation, crashes)) or _crashes_frequently(observation, crashes)
    return is_frequent and (has_signal or has_shut_down)


def _terminated_finding(node: NodeView, crashes: t.Sequence[Exit]) -> Finding:
    observation, last = node.observation, crashes[-1]
    span, ago = (_text.format_duration(max(0.0, observation["time"] - crash["time"])) for crash in (crashes[0], last))
    evidence = [f"it has exited {len(crashes)} times in {span}; SIGTERM last stopped it {ago} ago"]
    evidence += _killed_jobs(observation, crashes)
    show_signals = _commands.log_command(observation, "signal|shutdown")
    return _findings.make("RESTART_LOOP.terminated", node.name, evidence, first=show_signals)


def _evidence(observation: Observation, crashes: t.Sequence[Exit]) -> list[str]:
    evidence, journal = _describe(crashes, observation["time"]), observation["journal"]
    if crashes and journal["shortage_before_exit"]:
        # The terminal only shows the first lines.
        evidence.insert(1, f"logged shortly before: {journal['shortage_before_exit']}")
    if not (crashes and crashes[-1]["error"]):
        evidence += last_logged(observation)
    return evidence + _killed_jobs(observation, crashes)


def _killed_jobs(observation: Observation, crashes: t.Sequence[Exit]) -> list[str]:
    jobs = observation["journal"]["lost_jobs"]
    lost = [job["script"] for job in jobs if crashes and job["time"] >= crashes[0]["time"]]
    return [f"killed since: {_text.join_names(lost, 3)}"] if lost else []


def _loop_findings(node: NodeView, crashes: t.Sequence[Exit], evidence: list[str]) -> t.Iterator[Finding]:
    change, comparison = _blame(node)
    if change:
        names, rollback = _names_of(change), _rollback_command(change)
        yield _findings.make("RESTART_LOOP.after_change", node.name, evidence + comparison, names, first=rollback)
        return
    show_log = _log_command(node.observation, crashes)
    yield _findings.make("RESTART_LOOP.crashing", node.name, evidence + comparison, first=show_log)
    if not responds(node.observation) and (bug := _bug_at_start(crashes)):
        yield _findings.make("IMPORTS_BROKEN.bug", node.name, [bug])


def _crash_finding(node: NodeView, crashes: t.Sequence[Exit]) -> Finding:
    observation, (change, comparison) = node.observation, _blame(node)
    cause: Cause = "CRASH_RECOVERED.once"
    if _crashes_frequently(observation, crashes):
        cause = "CRASH_RECOVERED.frequent"
    elif observation["journal"]["shortage_before_exit"]:
        cause = "CRASH_RECOVERED.shortage"
    elif change:
        cause = "CRASH_RECOVERED.after_change"
    elif _has_same_crash_again(observation, crashes):
        cause = "CRASH_RECOVERED.again"
    evidence, names = _evidence(observation, crashes), _names_of(change) if change else None
    # The terminal only shows the first three lines.
    evidence[2:2] = comparison
    return _findings.make(cause, node.name, evidence, names, first=_log_command(observation, crashes))


def _log_command(observation: Observation, crashes: t.Sequence[Exit]) -> Command | None:
    """Return the command that shows the last crash. The next process has written to the log since."""
    quote = crashes[-1]["error"] if crashes else None
    if not quote and (logged := last_logged(observation)):
        quote = logged[0].partition(": ")[2]
    if not quote and crashes and crashes[-1]["status"] is not None:
        quote = f"{KEEPER_EXIT_LINE} {crashes[-1]['status']}"
    if quote or orchestrator_processes(observation):
        return _commands.quote_command(observation, quote)
    return _commands.log_command(observation)


def _rollback_command(change: LastChange) -> Command:
    return _catalogue.ROLLBACK.with_variables(p2p_run=change["run"])


def _names_of(change: LastChange) -> dict[str, str]:
    return {"run": change["run"], "change": " and ".join(change["kinds"]), "rollback": _rollback_command(change)}


def _blame(node: NodeView) -> tuple[LastChange | None, list[str]]:
    """Return the change that has caused a node's crashes, if any, and the comparison with the other nodes that have it.

    A change is to blame if most comparable nodes fail with it in the same way. Nodes that the check has not seen may
    run it well, unless the crashes began right after the change.
    """
    change, observation = _preceding_change(node.observation), node.observation
    if change is None:
        return None, []
    exits = observation["journal"]["exits"]
    began_late = bool(exits) and exits[-1]["since"] - change["time"] > LOOP_WINDOW
    others = _comparable_nodes(node, began_late)
    crashing = [name for name, other in others.items() if fails_since_change(other) and _fails_alike(exits, other)]
    kinds = " and ".join(change["kinds"])
    if 2 * (len(crashing) + 1) <= len(others) + 1:
        stable = _text.join_names([name for name in others if name not in crashing], 3)
        return None, [f"the run {change['run']} changed its {kinds}, which {stable} run without this"]
    unseen = set(filter(node.view.is_managed, node.view.members)) - node.view.observed.keys()
    if began_late and unseen and not crashing:
        return None, [
            f"the run {change['run']} changed its {kinds}; a check of all nodes shows whether that is the cause"
        ]
    return change, [f"it did not crash like this before the run {change['run']} changed its {kinds}"]


def _comparable_nodes(node: NodeView, began_late: bool) -> dict[str, Observation]:
    """Return the other nodes with the same change. Voters run other code than workers, so each compares with its kind.

    Without another one of its kind, a node compares with all. Only the first voter is a trial of its own.
    """
    voters = node.view.voters
    others = {
        name: other
        for name, other in node.view.observed.items()
        if name != node.name and _has_same_change(node.observation, other)
    }
    same_kind = {name: other for name, other in others.items() if (name in voters) == (node.name in voters)}
    return same_kind if same_kind or (node.name in voters and not began_late) else others


def fails_since_change(observation: Observation) -> bool:
    """Return whether a node has crashed since its last change. One crash that it has outlived does not count."""
    change, crashes = _preceding_change(observation), recent_crashes(observation)
    crashes = [crash for crash in crashes if change and crash["time"] >= change["time"]]
    if not crashes:
        return bool(change and _loop(observation, crashes))
    lifetime = crashes[-1]["seconds"] if len(crashes) > 1 else None
    return not _is_over(observation, lifetime or 0.0) or _crashes_frequently(observation, crashes)


def _has_same_change(observation: Observation, other: Observation) -> bool:
    """Return whether another node got the same change, also from another run, as the others do after a trial."""
    own, theirs = observation["written"]["last_change"], other["written"]["last_change"]
    if not (own and theirs):
        return False
    code = [item["orchestrator"]["revision"] for item in (observation, other)]
    return own["run"] == theirs["run"] or (own["kinds"] == theirs["kinds"] == ["code"] and code[0] == code[1])


def _fails_alike(exits: t.Sequence[Exit], other: Observation) -> bool:
    """Return whether another node's last crash may have been the same as this node's."""
    signatures = {_signature(series[-1]) for series in (exits, recent_crashes(other)) if series} - {""}
    return len(signatures) < 2


def last_logged(observation: Observation) -> list[str]:
    """Return the last exit reason that the orchestrator logged, as evidence. The list is empty if there is none."""
    exits, starts = observation["journal"]["exits"], observation["journal"]["starts"]
    # After an exception, the orchestrator still logs its shutdown.
    if exits and exits[-1]["error"] and exits[-1]["time"] >= max([observation["time"] - RESTART_SECONDS, *starts]):
        # The keeper only records the first line of an exception.
        error, logged = exits[-1]["error"], last_exception(observation["service"]["log"]) or ""
        lacks_message = error.rstrip().endswith(":") and logged.startswith(error.rstrip())
        return [f"last error: {logged if lacks_message else error}"]
    if orchestrator_processes(observation):
        # The end of the log belongs to the new process.
        exception = last_exception(observation["service"]["log"])
        return [f"last error: {exception}"] if exception else []
    log = exit_reasons(observation["service"]["log"])
    return [f"last logged: {line}" for line in log[-1:]]


def cannot_start(observation: Observation) -> bool:
    """Return whether a bug ends every start, so that a process which is starting now won't join."""
    crashes = recent_crashes(observation)
    return not responds(observation) and bool(_loop(observation, crashes) and _bug_at_start(crashes))


def is_restarted_by_keeper(observation: Observation) -> bool:
    """Return whether the keeper is about to start an orchestrator that has just crashed, and is not in a loop."""
    protection, crashes = observation["protection"], _before(observation["time"], recent_crashes(observation))
    has_keeper = protection is not None and protection["keeper"] and not observation["maintenance"]
    has_just_crashed = bool(crashes) and observation["time"] - crashes[-1]["time"] <= RESTART_SECONDS
    return has_keeper and has_just_crashed and len(crashes) < LOOP_CRASHES


def recent_crashes(observation: Observation) -> list[Exit]:
    """Return the exits of the last day since a run or the operator last restarted the orchestrator."""
    requested_at = observation["journal"]["requested_at"] or 0.0
    return [
        crash
        for crash in observation["journal"]["exits"]
        if crash["time"] > max(observation["time"] - DAY, requested_at + STOP_SECONDS * (crash["status"] is None))
    ]


def may_crash_again(observation: Observation) -> bool:
    """Return whether the orchestrator has not yet run long enough since its last crash to rule out a loop."""
    if observation["service"]["restarts"] and not _failure_detector.has_current_journal(observation):
        # Without the journal, only the service's count of restarts shows a crash.
        return not _is_over(observation, 0.0)
    return any(observation["time"] - crash["time"] < LOOP_SECONDS for crash in recent_crashes(observation))


def _hit_start_limit(service: Service) -> bool:
    """Return whether systemd has given up on the unit."""
    refused = any(START_REFUSED in line for line in service["log"])
    return refused and str(service["state"]).startswith("failed")


def _loop(observation: Observation, crashes: t.Sequence[Exit]) -> str | None:
    """Return what shows that the orchestrator is in a restart loop now, or None."""
    service = observation["service"]
    in_window = _before(observation["time"], crashes)
    if _is_over(observation, (in_window[-1]["seconds"] or 0.0) if in_window else 0.0):
        return None
    if len(in_window) >= LOOP_CRASHES:
        return f"crashed {len(in_window)} times in {_text.format_duration(observation['time'] - in_window[0]['time'])}"
    if service["state"] in ("BACKOFF", "FATAL"):
        return f"its state in supervisord is {service['state']}"
    restarts = service["restarts"] or 0
    # The journal shows when the crashes were, whereas systemd counts them for months.
    is_loop = restarts >= LOOP_RESTARTS and not _failure_detector.has_current_journal(observation)
    return f"restarted {restarts} times" if is_loop else None


def _crashes_frequently(observation: Observation, crashes: t.Sequence[Exit]) -> bool:
    """Return whether there were many crashes, and the next one is not long overdue."""
    times = [crash["time"] for crash in crashes[-FREQUENT_CRASHES:]]
    if len(times) < FREQUENT_CRASHES:
        return False
    interval = statistics.median(later - earlier for earlier, later in zip(times, times[1:]))
    return observation["time"] - times[-1] < max(LOOP_SECONDS, 2 * interval)


def _has_same_crash_again(observation: Observation, crashes: t.Sequence[Exit]) -> bool:
    """Return whether two recent crashes look the same, and the process has not outlived them yet."""
    last = _before(observation["time"], crashes)[-2:]
    is_same = len(last) == 2 and _signature(last[0]) == _signature(last[1]) != ""
    return is_same and not _is_over(observation, last[1]["seconds"] or 0.0)


def _signature(crash: Exit) -> str:
    """Return the signal or the error of a crash without times and IDs, or an empty string if neither is known."""
    return "killed" if crash["status"] == 128 + signal.SIGKILL else re.sub(r"\d", "", crash["error"] or "")


def _bug_at_start(crashes: t.Sequence[Exit]) -> str | None:
    """Return the error if the last starts have all failed with the same bug, against which a restart is useless."""
    last = crashes[-LOOP_CRASHES:]
    errors = {crash["error"] or "" if (crash["seconds"] or 0.0) <= START_SECONDS else "" for crash in last}
    is_bug = len(last) == LOOP_CRASHES and len(errors) == 1 and all(map(_BUG.match, errors))
    return errors.pop() if is_bug else None


def _is_over(observation: Observation, last_lifetime: float) -> bool:
    return (process_age(observation) or 0.0) >= max(LOOP_SECONDS, 2 * last_lifetime)


def _restarted_from_outside(node: str, observation: Observation) -> list[Finding]:
    """Return a finding if the keeper keeps starting the orchestrator without a crash, a hang or a run as the reason."""
    journal, now = observation["journal"], observation["time"]
    oldest = max(now - LOOP_WINDOW, journal["run_restart_at"] or 0.0)
    failures = [*(crash["time"] for crash in journal["exits"]), *journal["hangs"]]
    lifetimes = [
        (began, ended)
        for began, ended in zip(journal["starts"], journal["starts"][1:])
        if ended > oldest and not any(began <= moment <= ended for moment in failures)
    ]
    if len(lifetimes) < LOOP_CRASHES or _is_over(observation, lifetimes[-1][1] - lifetimes[-1][0]):
        return []
    duration = _text.format_duration(max(0.0, now - lifetimes[0][1]))
    evidence = f"restarted {len(lifetimes)} times in {duration} by `systemctl`, a signal to the keeper or a reboot"
    show_log = _commands.quote_command(observation, KEEPER_EXIT_LINE)
    if observation["init"] == "systemd":
        # systemd logs these lines itself, wherever the orchestrator's output goes.
        show_log = _findings.command_on_node(
            ["sh", "-c", "journalctl --since=-1h | grep -E -B5 'Stopping|Reloading'"], "reads"
        )
    return [_findings.make("RESTART_LOOP.from_outside", node, [evidence], first=show_log)]


def _before(moment: float, exits: t.Iterable[Exit]) -> list[Exit]:
    # An exit during the check is later than the time of the observation.
    return [crash for crash in exits if -WATCHER_DELAY <= moment - crash["time"] <= LOOP_WINDOW]


def _preceding_change(observation: Observation) -> LastChange | None:
    """Return the change after which the crashes began, unless the node crashed before it too, or has another cause."""
    change, exits = observation["written"]["last_change"], observation["journal"]["exits"]
    if change is None or _failure_detector.has_full_disk(observation) or observation["port_owner"]:
        return None
    began = exits[-1]["since"] if exits else observation["time"]
    earlier = [crash for crash in exits if began <= crash["time"] < change["time"]]
    # The journal only has the latest exits, so the beginning of a long series is missing.
    is_older = bool(exits) and began < change["time"] and (len(earlier) >= LOOP_CRASHES or began < exits[0]["time"])
    # SIGKILL comes from outside the process: from a person, a watchdog, or the kernel when memory runs out.
    is_killed = bool(exits) and all(crash["status"] == 128 + signal.SIGKILL for crash in exits[-LOOP_CRASHES:])
    is_explained = is_older or (is_killed and not observation["resources"]["memory_kills"])
    return None if is_explained or began - change["time"] > DAY else change


def _describe(crashes: t.Sequence[Exit], now: float) -> list[str]:
    if not crashes:
        return []
    last = crashes[-1]
    how = "it exited; only its own service knows why"
    if last["status"] is not None:
        ending = (
            f"was killed by signal {last['status'] - 128}" if last["status"] > 128 else f"exited with {last['status']}"
        )
        how = f"it {ending} after {_text.format_duration(last['seconds'] or 0.0)}"
    count = f" ({len(crashes)} exits in 24 hours)" if len(crashes) > 1 else ""
    error = [f"last error: {last['error']}"] if last["error"] else []
    if last["status"] == 128 + signal.SIGKILL:
        error.insert(0, "signal 9 comes from the kernel when memory or a memory limit runs out, or from a watchdog")
    return [f"{_text.format_duration(max(0.0, now - last['time']))} ago, {how}{count}", *error]
