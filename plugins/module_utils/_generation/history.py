# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The history of a node's generations, and the steps back and forward in it. Pure functions.

A generation is *proved* when a process ran with it and joined the cluster. The restart notes that. If there was no
cluster to join then, the `situation` of the next generation can prove it later. Only the newest generation can be
unproved, because the next one replaces it. So each step back leads to a generation that has worked, or to the origin.

Generations without a `situation` are those of an operator's own playbook, which proves none. They are never replaced.

Each run that changes a file writes a record, also if only seeds or relays differ and the generation keeps its name.
"""

from __future__ import annotations

import time
import typing as t

from .states import State, States

# `withdrawn` is how earlier releases noted that a generation was rolled back before it was proved.
Status = t.Literal["applied", "replaced", "rolled_back", "withdrawn"]


class Situation(t.TypedDict, total=False):
    """The node's situation when a generation was written. Other keys are kept as they are."""

    # Whether a process of this generation was connected to the cluster.
    connected: bool
    answered: bool
    generation: str | None


class _Record(t.TypedDict):
    sequence: int
    generation: str
    # Epoch seconds.
    time: float
    proved: float | None
    situation: Situation | None
    before: States
    after: States
    status: Status


class Record(_Record, total=False):
    """What the node stores about a generation."""

    # The run that wrote it, and the oldest run that a step back from it undoes, see `runs_of`.
    run: str
    since: str
    # Once the generation is no longer applied: the time of that, and the state of its files just before.
    left: float
    found: States


class Pending(t.TypedDict):
    """A change that is not finished: the states before it, and its temporary files."""

    before: States
    staged: list[str]


class History(t.TypedDict):
    # In the order of `sequence`.
    records: list[Record]
    # The state of each path before our first generation.
    origin: States
    pending: Pending | None


class Runs(t.NamedTuple):
    """The runs that a step back undoes. Their names sort by time."""

    oldest: str
    newest: str


class Step(t.NamedTuple):
    """A step back or forward: its records, the states that it restores, and the generation that it leads to."""

    records: list[Record]
    states: States
    generation: str | None


def applied(history: History) -> list[Record]:
    """The applied records, newest first."""
    return [record for record in reversed(history["records"]) if record["status"] == "applied"]


def current(history: History) -> Record | None:
    """The record of the current generation."""
    return next(iter(applied(history)), None)


def runs_of(record: Record) -> Runs:
    """The runs that a step back from a record undoes.

    Earlier releases didn't note them. There, times stand for their names, without fractions of a second.
    """
    written_at, proved_at = record["time"], record["proved"]
    # They joined records of the same generation. So the first one was proved before the last one was written.
    oldest = record.get("since") or _name(min(written_at, proved_at or written_at))
    return Runs(oldest, record.get("run") or _name(written_at))


def _name(seconds: float) -> str:
    return time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(seconds))


def written(
    history: History,
    generation: str,
    before: States,
    after: States,
    situation: Situation | None,
    now: float,
    keep: int,
    run: str | None = None,
) -> History:
    """The history after `run` has changed the files of `generation` from `before` to `after`."""
    connected = situation.get("generation") if situation and situation.get("connected") else None
    if connected:
        history = proved(history, connected, now) or history
    top = current(history)
    run = run or _name(now)
    record: Record = {
        "sequence": 1 + max([item["sequence"] for item in history["records"]], default=0),
        "generation": generation,
        "time": now,
        "proved": None,
        "situation": situation,
        "status": "applied",
        "before": before,
        "after": after,
        "run": run,
        "since": run,
    }
    records = list(history["records"])
    if top is not None and top["situation"] is not None and not top["proved"]:
        replaced: Record = {**top, "status": "replaced", "left": now, "found": before}
        records = [replaced if item is top else item for item in records]
        record = _joined(top, record)
    elif top is not None and top["generation"] == generation and not _moves_code(after):
        # The same configuration with other code is not proved yet.
        record["proved"] = top["proved"]
    origin = {**before, **history["origin"]}
    return {"records": _newest([*records, record], keep), "origin": origin, "pending": None}


def _moves_code(after: States) -> bool:
    return any(state["kind"] == "checkout" for state in after.values())


def _joined(older: Record, newer: Record) -> Record:
    """The newer record, whose step back also undoes the older one."""
    return {
        **newer,
        "before": {**newer["before"], **older["before"]},
        "after": {**older["after"], **newer["after"]},
        "situation": older["situation"],
        "since": runs_of(older).oldest,
    }


def _newest(records: list[Record], keep: int) -> list[Record]:
    """The newest `keep` applied records, the last of them joined with all older ones, and as many others."""
    keep = max(1, keep)
    in_force = [record for record in records if record["status"] == "applied"]
    others = [record for record in records if record["status"] != "applied"]
    while len(in_force) > keep:
        in_force[:2] = [_joined(*in_force[:2])]
    return sorted([*in_force, *others[-keep:]], key=lambda record: int(record["sequence"]))


def step_back(history: History, generation: str | None, unproved_only: bool, run: str | None = None) -> Step | None:
    """The step from the current generation to the proved one before it, or to the origin.

    With `run`, it leads to the generation from before that run. None if there is nothing to undo: no current generation
    or another one than `generation`, a proved one with `unproved_only`, or only generations from before `run`.
    """
    records = applied(history)
    if not records or (generation is not None and records[0]["generation"] != generation):
        return None
    if unproved_only and records[0]["proved"]:
        return None
    count = 1 if run is None else _number_since(run, records)
    if count == len(records):
        return step_to_origin(history)
    states = {path: state for record in records[:count] for path, state in record["before"].items()}
    return Step(records[:count], states, records[count]["generation"]) if count else None


def _number_since(run: str, records: t.Sequence[Record]) -> int:
    """How many of the `records`, newest first, `run` and later runs have written."""
    written_by = [(number, runs_of(record)) for number, record in enumerate(records, 1)]
    # The clocks of two controllers may differ. So the record of the run itself comes first.
    exact = [number for number, runs in written_by if run in runs]
    return max(exact or [number for number, runs in written_by if runs.newest >= run], default=0)


def step_to_origin(history: History) -> Step | None:
    """The step back to the state before our first generation. None if nothing of ours is there."""
    records = applied(history)
    return Step(records, history["origin"], None) if records else None


def after_step_back(history: History, step: Step, found: States, now: float) -> History:
    """The history after a step back. `found` are the states before it."""
    records: list[Record] = [
        {**record, "status": "rolled_back", "left": now, "found": found} if record in step.records else record
        for record in history["records"]
    ]
    return {"records": records, "origin": history["origin"] if step.generation else {}, "pending": None}


def step_forward(history: History) -> Step | None:
    """The step that undoes the last step back. None if something else happened since."""
    last = next(reversed(history["records"]), None)
    if last is None or last["status"] not in ("rolled_back", "withdrawn"):
        return None
    same_time = [record for record in history["records"] if record.get("left") == last["left"]]
    records = [record for record in same_time if record["status"] != "replaced"]
    return Step(records, last["found"], last["generation"])


def after_step_forward(history: History, step: Step, before: States) -> History:
    """The history after a step forward. `before` are the states before it."""
    records = [record.copy() for record in history["records"]]
    for record in records:
        if record in step.records:
            record["status"] = "applied"
            del record["left"], record["found"]
    return {"records": records, "origin": {**before, **history["origin"]}, "pending": None}


def proved(history: History, generation: str, now: float) -> History | None:
    """The history with `generation` marked as proved. None if it is not the current one or already proved."""
    top = current(history)
    if top is None or top["generation"] != generation or top["proved"]:
        return None
    marked: Record = {**top, "proved": now}
    records = [marked if record is top else record for record in history["records"]]
    return {**history, "records": records}


def contents_used(history: History) -> set[str]:
    """The digests of all contents that the history refers to."""
    groups: list[t.Mapping[str, State]] = [history["origin"]]
    if history["pending"]:
        groups.append(history["pending"]["before"])
    for record in history["records"]:
        groups += [record["before"], record["after"], record.get("found") or {}]
    return {state["sha256"] for group in groups for state in group.values() if state["kind"] == "file"}
