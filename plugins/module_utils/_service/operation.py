# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options, the result and the messages of a start, stop or restart. This module has no side effects."""

from __future__ import annotations

import typing as t

from .._cluster import http
from .._cluster.pause import Pause
from .._generation.restored_state import HostsFileRequest, Retained
from .._node.changes import Change, ChangeKind
from .._node.records import empty_record
from .._starts.mechanisms import WatchdogKind
from .busy import BusyPolicy, HarmedWork, JobKind
from .manager import exit_reasons

Manager = t.Literal["systemd", "on_start", "supervisord"]
DesiredState = t.Literal["started", "stopped", "restarted"]
WatchdogPolicy = t.Literal["leave", "pause", "disable"]
LeaderChange = t.Literal["takes_over", "steps_down", "gives_way"]
FailurePolicy = t.Literal["fail", "revert", "reapply"]
WatchdogAction = t.Literal["paused", "disabled", "replaced", "restored"]
RestartStep = t.Literal[
    "parameters", "lease", "guard", "jobs", "leader", "startup", "stop", "start", "generation", "join"
]


class RestoreOptions(t.TypedDict):
    """The files that a rollback restores. `node_config` has options of the same names."""

    generation: str | None
    run: str | None
    hosts_file: HostsFileRequest | None
    retain: list[Retained]
    branch: str | None


class ServiceLocation(t.TypedDict):
    name: str
    manager: Manager
    supervisor_command: list[str]
    port: int


class ServiceControl(ServiceLocation):
    """The options that say how the node's service is controlled."""

    supervisor_start_command: list[str]


class ServiceOptions(ServiceControl):
    """The options that apply to all calls of a run on one node."""

    reset_leader: bool
    stop_timeout: float
    enabled: bool
    node_id: str
    voters: list[str]
    former_voters: list[str]
    voters_needed: int | None
    foreseen: list[str]
    newly_listed: list[str]
    endpoints: dict[str, list[str]]
    leader_required: bool
    window: float
    busy: BusyPolicy
    busy_wait: float
    urgent: bool
    assumed_jobs: list[JobKind]
    service_files: dict[str, str]
    ends_maintenance: bool
    join_timeout: float
    run: str | None
    lease: str | None
    check_pause: bool
    ended_pause: Pause | None
    leader_change: LeaderChange | None
    fallback_hosts_file: HostsFileRequest | None
    watchdogs: WatchdogPolicy
    unless_responding: bool
    guard: t.Literal["auto", "always", "first_start"]


class ServiceParameters(ServiceOptions):
    """The options of the module `orchestrator_service`, which documents them."""

    state: DesiredState
    interval: float
    guard_timeout: float | None
    guard_age: float
    busy_waited: float
    start_follows: bool
    start_timeout: float
    request_timeout: float
    token_file: str
    expected_generation: str | None
    state_dir: str
    lease_path: str
    end_duplicates: bool
    restore: RestoreOptions | None
    on_failure: FailurePolicy


class GuardResult(t.TypedDict):
    """The guard's verdict, and the responses of the other voters on which it rests."""

    required: bool
    asked: list[str]
    answers: list[str]
    allowed: bool
    reason: str | None
    samples: int
    alive: int | None
    majority: int | None


class StoppedStray(t.TypedDict):
    """An orchestrator that another program had started in addition to the service's."""

    pid: int
    # This is the name of its parent program.
    started_by: str
    ended: bool
    error: str | None


class OrchestratorStatus(t.TypedDict):
    """The orchestrator before or after the operation."""

    pid: int | None
    state: str
    generation: str | None


class ProcessIdentity(t.TypedDict):
    """One process. A later process with the same PID has another start time."""

    pid: int
    start_ticks: int


class WatchdogChange(t.TypedDict):
    """A watchdog that was paused, disabled, replaced or restored."""

    kind: WatchdogKind
    name: str
    location: str
    line: int | None
    action: WatchdogAction


class RestoredFiles(t.TypedDict):
    """A change from one of the node's generations to another."""

    changed: bool
    # None stands for the original files.
    generation: str | None
    previous: str | None


class _FallbackResult(t.TypedDict, total=False):
    # An orchestrator responds afterwards. A node that was down before may be down again.
    responds: bool


class Fallback(_FallbackResult):
    """The attempt to restore the orchestrator that ran before a failed start."""

    # None if the files could not be restored.
    files: RestoredFiles | None
    succeeded: bool
    reason: str | None


class ServiceResult(t.TypedDict, total=False):
    """The result of the module `orchestrator_service`, which documents it. On the node, it has all keys."""

    changed: bool
    done: list[str]
    guard: GuardResult
    guard_age: float | None
    jobs: dict[str, int]
    jobs_ended: int | None
    awaited_jobs: list[HarmedWork]
    lost_jobs: list[HarmedWork]
    waited: float | None
    left: bool
    left_reason: str | None
    left_cause: str | None
    ended_beside: list[StoppedStray]
    stopped_after: float | None
    killed: bool
    started_after: float | None
    joined_after: float | None
    stable_for: float | None
    heartbeats_from: list[str]
    leader: str | None
    before: OrchestratorStatus | None
    after: OrchestratorStatus | None
    process: ProcessIdentity | None
    touched: bool
    recovered: bool
    watchdogs: list[WatchdogChange]
    restored: RestoredFiles | None
    fallback: Fallback | None


UNTRACKED_TRAINING = "the orchestrator will not deliver its model"
# After a failure at one of these steps, the node is unchanged.
STEPS_BEFORE_CHANGE: tuple[RestartStep, ...] = ("parameters", "lease", "guard", "jobs", "leader", "startup")
# After a failure at one of these, the node runs no orchestrator, or one that has not joined the cluster.
STEPS_AFTER_STOP: tuple[RestartStep, ...] = ("start", "generation", "join")


class StepFailure(Exception):
    """An operation has failed at `step`. The message gives the reason."""

    def __init__(self, step: RestartStep, message: str) -> None:
        super().__init__(message)
        self.step = step


def empty_result() -> ServiceResult:
    """Return the result of an operation that has not begun."""
    return {**empty_record(ServiceResult), "guard": {**empty_record(GuardResult), "allowed": True}, "jobs_ended": 0}


def validation_errors(parameters: ServiceParameters) -> list[str]:
    """Return all validation errors of the parameters."""
    errors = http.validate_endpoints(parameters["endpoints"])
    numbers = t.cast(t.Mapping[str, float], parameters)
    positive = ("window", "interval", "stop_timeout", "start_timeout", "request_timeout", "guard_age")
    errors += [f"{name} must be above 0" for name in positive if numbers[name] <= 0]
    errors += [
        f"{name} must not be negative" for name in ("join_timeout", "busy_wait", "busy_waited") if numbers[name] < 0
    ]
    if parameters["interval"] > parameters["window"] / 2:
        errors.append("interval must be at most half of window, because the guard needs two samples")
    if parameters["guard_timeout"] is not None and parameters["guard_timeout"] < parameters["window"]:
        errors.append("guard_timeout must be at least window")
    if parameters["manager"] == "supervisord" and not parameters["supervisor_command"]:
        errors.append("supervisor_command is required with manager 'supervisord'")
    if parameters["restore"] is not None and parameters["state"] != "restarted":
        errors.append("restore requires state 'restarted'")
    return errors


def plan_stop_and_start(
    state: DesiredState, running: bool, generation: str | None, expected_generation: str | None
) -> tuple[bool, bool]:
    """Return whether to stop and whether to start the orchestrator."""
    if state == "stopped":
        return running, False
    if state == "restarted":
        return running, True
    if running and expected_generation is not None and generation != expected_generation:
        return True, True
    return False, not running


def describe_jobs(jobs: t.Mapping[str, int]) -> str:
    """Format job counts for a message, such as `1 training job and 3 selfplay jobs`."""
    nouns = {kind: "model hand-over" if kind == "handover" else f"{kind} job" for kind in jobs}
    return " and ".join(f"{count} {nouns[kind]}{'' if count == 1 else 's'}" for kind, count in jobs.items())


def last_log_lines(log: t.Sequence[str]) -> str:
    """Format the end of a log for a message. A traceback is reduced to its error."""
    messages = [
        line.strip()
        for line in exit_reasons(log)
        if not line[:1].isspace() and not line.startswith("Traceback (most recent")
    ]
    return " / ".join(messages[-5:])


def summary(result: ServiceResult, stop: bool, start: bool, waited_for_jobs: bool) -> Change:
    """Describe what the operation did, or would do in check mode."""
    verb = "restarted" if stop and start else "started" if start else "stopped"
    steps = (("stopped", "stopped_after"), ("responded", "started_after"), ("joined", "joined_after"))
    seconds = t.cast(t.Mapping[str, float | None], result)
    times = ", ".join(f"{word} after {seconds[key]:.0f} s" for word, key in steps if seconds[key] is not None)
    text = f"{verb} the orchestrator"
    if times:
        text += f" ({times})"
    if result["killed"]:
        text += ", killed because it did not stop"
    if result["jobs"] and waited_for_jobs:
        text += f", after waiting for {describe_jobs(result['jobs'])}"
    elif result["jobs"]:
        text += f", {describe_killed_jobs(result)}"
    kind: ChangeKind = "restarted" if stop and start else "started" if start else "other"
    if any(work["kind"] == "training" and work["harm"] == "result_lost" for work in result["lost_jobs"]):
        text += f"; a training loses its result: {UNTRACKED_TRAINING}"
        kind = "restarted_losing_model" if stop and start else "harmful"
    return Change(text, "harmful" if result["killed"] else kind)


def describe_killed_jobs(result: ServiceResult) -> str:
    """Describe what happened to the jobs that ran before the operation."""
    jobs, total, ended = describe_jobs(result["jobs"]), sum(result["jobs"].values()), result["jobs_ended"]
    if ended is None:
        return f"which may kill {jobs}"
    if not ended:
        return f"without killing {jobs}"
    return f"which killed {jobs if ended >= total else f'{ended} of {total} jobs'}"
