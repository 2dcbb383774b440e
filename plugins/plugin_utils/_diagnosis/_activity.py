# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What one check hands to the next about the cluster's work, because RingRift's software soon forgets it. Pure."""

import contextlib
import typing as t

from ...module_utils._observation.schema import DiscardedIteration, JobTime
from .._base._host import Host
from .._facts import _validation

# If two checks are further apart than this many seconds, the first one says nothing about the time between them.
# The longest schedule is an hour.
MAX_GAP = 5400.0
# Two measurements of a process's start may differ by this many seconds, because of clocks and the check's length.
SAME_START = 300.0


class Period(t.TypedDict):
    """The first and the last of the consecutive checks that found the same state, in epoch seconds."""

    since: float
    seen: float


class LeadersList(t.TypedDict):
    """The hosts file when the running leader was first seen. It does not read that file again for its work queue."""

    leader: str
    started_at: float
    took_over_at: t.Annotated[float | None, "the earliest time at which it may have replaced another leader"]
    new_processes: t.Annotated[int, "how often checks have found it restarted since one of its processes has lasted"]
    disabled: t.Annotated[dict[str, list[str]], "each host, with the kinds of work that its entry disabled"]


class LeadersDelay(t.TypedDict):
    """How much time the leader's process had lost in stalls at one check."""

    leader: str
    started_at: float
    uptime: float
    lost_seconds: float


# `in_transit` has not been compared yet, or still has time to arrive. `stranded` comes from a training that RingRift
# does not deliver, and `missing` is lacking for any other reason. `recovered` has been copied by a run. `unknown` may
# have arrived before the leader replaced or deleted it. Release 1.7.0 has stored `replaced`, which means the same.
# `unfinished` is left over from a training that has failed. `lost` is neither on its node nor on the leader.
ModelState = t.Literal[
    "training", "in_transit", "arrived", "missing", "stranded", "recovered", "unfinished", "unknown", "replaced",
    "lost",
]  # fmt: skip


class Model(t.TypedDict):
    """A model file of a node, and whether it has reached the leader."""

    path: str
    modified: float
    ended_at: t.Annotated[float, "the last time at which its training is known to have run"]
    state: ModelState


class Abandonments(t.TypedDict):
    """When workers have stopped waiting for their trainings."""

    nodes: t.Annotated[dict[str, float], "when each node last did"]
    time_limit: t.Annotated[float, "the seconds after which the last one did"]
    commit: t.Annotated[str | None, "the last commit that is known to abandon them"]
    delivered_at: t.Annotated[float | None, "when a training that took longer last delivered its model"]


class Trainings(t.TypedDict):
    """When a node last finished a training, and what has happened since."""

    finished_at: float | None
    failures: t.Annotated[int, "at least this many trainings have failed"]
    failed_at: float | None
    error: str | None
    waited: t.Annotated[Period | None, "its length is the time for which the node had room while trainings waited"]


class Tally(t.TypedDict):
    """The successes or the failures of one type of work, node and board, within about half an hour."""

    kind: str
    node: t.Annotated[str, "empty if it is unknown"]
    board: t.Annotated[str, "empty if it is unknown, or the work is no training"]
    has_failed: bool
    count: int
    first_at: float
    last_at: float
    error: t.Annotated[str | None, "the last error in the leader's queue"]
    quote: t.Annotated[str | None, "what the node has logged about the last failure"]
    search: t.Annotated[str | None, "a text by which to find that in its log"]
    stream: t.Annotated[str | None, "the failing stream of work that explains these failures"]


class Failure(t.TypedDict):
    """The last finding about an outcome that has not succeeded since."""

    cause: str
    node: str | None
    seen: float
    evidence: list[str]
    first: t.Annotated[str | None, "its command, which only reads"]


class Loop(t.TypedDict):
    """A training loop, as the last check has seen it."""

    path: t.Annotated[str, "its work folder; empty if no check has found one"]
    metrics_path: str
    unit: str | None
    is_declared: t.Annotated[bool, "a run has started it"]
    started_at: float | None
    ran_at: t.Annotated[float | None, "when a check has last seen it run, or has noticed its early end"]
    gone_at: t.Annotated[float | None, "when a check has first missed its folder"]
    metrics_at: float | None
    finished: t.Annotated[int, "its last finished iteration"]
    discarded: t.Annotated[DiscardedIteration | None, "the last iteration that it has given up since then"]
    reset_from: t.Annotated[int, "the iteration that it had finished before its metrics went back"]
    reset_at: float | None
    unit_restarts: int
    restarts: t.Annotated[int, "how often it has started again since its last iteration"]
    signature: t.Annotated[str, "it changes with the files that a copy needs"]
    is_saved: t.Annotated[bool, "it can continue from the controller's copy, or has nothing to save"]
    copied_at: float | None
    unsaved_since: t.Annotated[float | None, "since when no copy has succeeded although one is due"]
    new_version: t.Annotated[str | None, "the digest of a declared training's version that has yet to prove itself"]
    proven_at: t.Annotated[float | None, "when a check has seen that such a version has finished an iteration"]


class Activity(t.TypedDict):
    """What stands still, and since when."""

    idle: t.Annotated[dict[str, Period], "the nodes whose GPUs have no job"]
    worked_at: t.Annotated[dict[str, float], "when a check last saw each node's GPUs with a job"]
    unused: t.Annotated[dict[str, Period], "the nodes whose GPUs do not compute, whether or not jobs run"]
    unserved: t.Annotated[dict[str, Period], "the workers with room for a job whose requests are not accepted"]
    models: t.Annotated[dict[str, list[Model]], "for each node, its trained models, oldest first"]
    loops: t.Annotated[dict[str, list[Loop]], "for each node, its training loops"]
    abandonments: Abandonments | None
    trainings: t.Annotated[dict[str, Trainings], "for each node that may train"]
    results: t.Annotated[list[Tally], "the results of the last day's work, oldest first"]
    retried: t.Annotated[dict[str, int], "for each item that is tried again, the failures that the results have"]
    failures: t.Annotated[dict[str, Failure], "by the outcome, and its node or stream of work"]
    queue_full: Period | None
    job_states: t.Annotated[dict[str, dict[str, Period]], "for each node, its jobs by PID, start and CPU time"]
    waiting: t.Annotated[dict[str, Period], "the types of work that wait while none of it runs"]
    trained_at: t.Annotated[float | None, "when a check last saw a training that may have come from the queue"]
    import_errors: t.Annotated[dict[str, str], "for each node, why PyTorch could not be imported when last tried"]
    leaders_list: LeadersList | None
    disabled_work: t.Annotated[dict[str, list[str]], "each host, with the kinds of work that the hosts file disables"]
    leaders_delays: t.Annotated[list[LeadersDelay], "from the latest checks of the leader's process, oldest first"]
    proven_commits: t.Annotated[list[str], "those that voters have run for a whole soak, oldest first"]
    checkouts: t.Annotated[dict[str, str], "the address at which each node last had an orchestrator"]
    check_times: t.Annotated[list[float], "when the checks of the last hour began, because these may cause stalls"]
    addresses: t.Annotated[dict[str, str], "the address at which a check has last seen each machine's loops"]
    has_cluster: t.Annotated[bool | None, "the last answer to whether there is a cluster; null: there is none yet"]


def empty() -> Activity:
    """Return the activity before the first check."""
    return {
        "idle": {},
        "worked_at": {},
        "unused": {},
        "unserved": {},
        "models": {},
        "loops": {},
        "abandonments": None,
        "trainings": {},
        "results": [],
        "retried": {},
        "failures": {},
        "queue_full": None,
        "job_states": {},
        "waiting": {},
        "trained_at": None,
        "import_errors": {},
        "leaders_list": None,
        "disabled_work": {},
        "leaders_delays": [],
        "proven_commits": [],
        "checkouts": {},
        "check_times": [],
        "addresses": {},
        "has_cluster": None,
    }


def new_loop() -> Loop:
    """Return a loop of which nothing is known."""
    known = {"path": "", "metrics_path": "", "signature": "", "is_saved": True, "is_declared": False}
    counts = dict.fromkeys(("finished", "reset_from", "unit_restarts", "restarts"), 0)
    return t.cast(Loop, {**dict.fromkeys(Loop.__annotations__), **known, **counts})


def unsaved_paths(activity: Activity, name: str) -> list[str]:
    """Return the work folders of a node that are not saved, as far as the last check that reached it has seen."""
    return [loop["path"] for loop in activity["loops"].get(name, ()) if not loop["is_saved"]]


def _with_todays_loops(stored: dict[str, t.Any]) -> dict[str, t.Any]:
    """Add the keys that the loops in a report of 3.0.0 lack."""
    with contextlib.suppress(AttributeError, KeyError, TypeError):
        loops = {
            name: [{**new_loop(), "is_saved": loop["unsaved_since"] is None, **loop} for loop in known]
            for name, known in stored["loops"].items()
        }
        return {**stored, "loops": loops}
    return stored


def parse(stored: object) -> Activity:
    """Return the activity in an earlier report. A part that is missing or invalid is empty."""
    parts = _with_todays_loops(stored).items() if isinstance(stored, dict) else ()
    valid = {name: part for name, part in parts if _validation.checked({**empty(), name: part}, Activity)}
    return _validation.checked({**empty(), **valid}, Activity) or empty()


def for_same_run(earlier: Activity, first_check: Activity | None) -> Activity:
    """Return the activity for a run's final check. It keeps what only the first check may have seen.

    That includes the hosts file before any correction.
    """
    if not first_check:
        return earlier
    return {
        **earlier,
        "worked_at": first_check["worked_at"],
        "trained_at": first_check["trained_at"],
        "import_errors": first_check["import_errors"],
        "models": first_check["models"],
        "abandonments": first_check["abandonments"],
        "trainings": first_check["trainings"],
        "results": first_check["results"],
        "retried": first_check["retried"],
        "failures": first_check["failures"],
        "disabled_work": first_check["disabled_work"],
        "leaders_list": first_check["leaders_list"],
        "proven_commits": first_check["proven_commits"],
        "check_times": first_check["check_times"],
    }


def address_of(host: Host) -> str:
    """Return the address that identifies a node's machine."""
    return f"{host['ssh_host']}:{host['ssh_port']}"


def is_same_process(started_at: float, now: float, uptime: float) -> bool:
    """Return whether a process with this uptime is the one whose start an earlier check has measured."""
    return abs(started_at - (now - uptime)) <= min(SAME_START, uptime / 2)


def job_state(job: JobTime) -> str:
    """Return a key that stays the same for as long as the job uses no CPU time."""
    return f"{job['pid']}:{job['start_ticks']}:{job['cpu_ticks']}"


def length(period: Period | None) -> float:
    """Return the seconds between the first and the last check of a period."""
    return period["seen"] - period["since"] if period else 0.0


def paused(period: Period, now: float) -> Period:
    """Return a period that keeps its length, for a check that shows neither the problem nor its end."""
    return {"since": now - length(period), "seen": now}


def extended(period: Period | None, now: float, reported_from: float) -> Period:
    """Return a period that ends now.

    It continues an earlier one if the checks are close enough. After a longer gap, one that had lasted `reported_from`
    seconds keeps its length, because a gap neither resolves a problem nor makes it worse.
    """
    if period and abs(now - period["seen"]) <= MAX_GAP:
        return {"since": period["since"], "seen": now}
    length = period["seen"] - period["since"] if period else 0.0
    return {"since": now - length if length >= reported_from else now, "seen": now}
