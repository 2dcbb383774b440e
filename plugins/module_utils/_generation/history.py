# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The history of a node's generations, and the rules for rolling back and reapplying them. The functions are pure.

A generation is *proved* once a process has run with it and joined the cluster, which the restart records. If there was
no cluster to join at that time, the `situation` of the next generation can prove it later. Only the newest generation
can be unproved, because the next one replaces it. So every rollback leads to a generation that has worked, or to the
*origin*: the files as they were before the first generation. The one exception is a run that withdraws its own files
from a protected node. It returns to the generation of `protect`, without which the node would lose its keeper.

Generations without a `situation` come from an operator's own playbook, which never proves them. They are never
replaced. Every run that changes a file adds a record, even if only seeds or relays differ and the generation keeps its
name.
"""

from __future__ import annotations

import typing as t

from .._node.run_names import run_name_at
from .path_states import PathState, PathStates, is_code, is_environment

# A generation is `withdrawn` if the run that wrote it has rolled it back, before it was proved.
RecordStatus = t.Literal["applied", "replaced", "rolled_back", "withdrawn"]


class Situation(t.TypedDict, total=False):
    """The state of the node when a generation was written. A rollback expects nothing better.

    Earlier releases stored only a part of it. Unknown keys are preserved.
    """

    # This is true if a process that ran `generation` was connected to the cluster.
    connected: bool
    leader_agreed: bool
    answered: bool
    generation: str | None
    # This is true if it had the coordinator variable.
    coordinator: bool
    # This is true if a keeper or a watcher would have started the current files after a crash.
    protected: bool
    # This is true if the operator had stopped the service. That it did not respond then says nothing about its files.
    stopped: bool
    # This is what the generation changes beyond a repair. A later crash loop is attributed to that.
    changes: list[t.Literal["code", "settings"]]


class _RequiredRecordKeys(t.TypedDict):
    sequence: int
    generation: str
    # These two times are in epoch seconds.
    time: float
    proved: float | None
    situation: Situation | None
    before: PathStates
    after: PathStates
    status: RecordStatus


class GenerationRecord(_RequiredRecordKeys, total=False):
    """What the node stores about a generation."""

    # These are the run that wrote the record, and the oldest run that rolling it back undoes. See `runs_undone_by`.
    run: str
    since: str
    # This is the sequence number of the replaced record to which a withdrawal or a rollback returns.
    replaces: int
    # Once the generation is no longer applied, these are the time of that change and the state of its files just
    # before.
    left: float
    found: PathStates


class PendingChange(t.TypedDict):
    """An unfinished change, with the states before it and its temporary files."""

    before: PathStates
    staged: list[str]


class History(t.TypedDict):
    """The content of `history.json`."""

    # The records are ordered by `sequence`.
    records: list[GenerationRecord]
    # This is the state of each path before the first generation.
    origin: PathStates
    pending: PendingChange | None


class RunRange(t.NamedTuple):
    """The range of runs that a rollback undoes. Run names sort by time."""

    oldest: str
    newest: str


class Transition(t.NamedTuple):
    """A rollback or a reapplication: the records it affects, the states it restores, and the resulting generation."""

    records: list[GenerationRecord]
    states: PathStates
    generation: str | None
    # A replaced record that is applied again, and the run that had replaced it.
    revives: GenerationRecord | None = None
    since: str | None = None


def applied(history: History) -> list[GenerationRecord]:
    """Return the applied records, newest first."""
    return [record for record in reversed(history["records"]) if record["status"] == "applied"]


def current(history: History) -> GenerationRecord | None:
    """Return the record of the current generation, or None if there is none."""
    return next(iter(applied(history)), None)


def runs_undone_by(record: GenerationRecord) -> RunRange:
    """Return the runs that rolling back a record undoes.

    Earlier releases did not record run names. For their records, the names are derived from times, in whole seconds.
    """
    written_at, proved_at = record["time"], record["proved"]
    # Those releases merged records of the same generation, so the first one was proved before the last one was written.
    oldest = record.get("since") or run_name_at(min(written_at, proved_at or written_at))
    return RunRange(oldest, record.get("run") or run_name_at(written_at))


def first_write(history: History, run: str) -> float:
    """Return when a run first wrote files, or 0 if its record has been merged into a later one and dropped."""
    times = [record["time"] for record in history["records"] if runs_undone_by(record).newest == run]
    return min(times, default=0.0)


def has_usable_files(situation: Situation) -> bool:
    """Return whether nothing spoke against the files that the node had."""
    return bool(situation.get("answered") or situation.get("stopped"))


def after_write(
    history: History,
    generation: str,
    before: PathStates,
    after: PathStates,
    situation: Situation | None,
    now: float,
    keep: int,
    run: str | None = None,
) -> History:
    """Return the history after `run` has changed the files of `generation` from `before` to `after`."""
    connected_generation = situation.get("generation") if situation and situation.get("connected") else None
    if connected_generation:
        history = mark_proved(history, connected_generation, now) or history
    current_record = current(history)
    run = run or run_name_at(now)
    record: GenerationRecord = {
        "sequence": 1 + max([other["sequence"] for other in history["records"]], default=0),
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
    if current_record is not None and current_record["situation"] is not None and not current_record["proved"]:
        replaced: GenerationRecord = {**current_record, "status": "replaced", "left": now, "found": before}
        records = [replaced if other is current_record else other for other in records]
        record = _merge(current_record, record)
        is_protected = situation and situation.get("protected") and has_usable_files(situation)
        replaces = current_record["sequence"] if is_protected else current_record.get("replaces")
        if replaces:
            record["replaces"] = replaces
    elif current_record is not None and current_record["generation"] == generation and not _changes_checkout(after):
        # The configuration is unchanged, so it stays proved. With different code, it would have to be proved again.
        record["proved"] = current_record["proved"]
    origin = {**before, **history["origin"]}
    return {"records": _prune([*records, record], keep), "origin": origin, "pending": None}


def _changes_checkout(after: PathStates) -> bool:
    return any(state["kind"] == "checkout" for state in after.values())


def _merge(older: GenerationRecord, newer: GenerationRecord) -> GenerationRecord:
    """Merge two records into one whose rollback undoes both."""
    situation, changes = older["situation"], (newer["situation"] or {}).get("changes")
    if situation is not None and changes:
        situation = {**situation, "changes": sorted({*situation.get("changes", []), *changes})}
    return {
        **newer,
        "before": {**newer["before"], **older["before"]},
        "after": {**older["after"], **newer["after"]},
        "situation": situation,
        "since": runs_undone_by(older).oldest,
    }


def _prune(records: list[GenerationRecord], keep: int) -> list[GenerationRecord]:
    """Keep the newest `keep` applied records and as many others. Older applied records are merged into the oldest."""
    keep = max(1, keep)
    applied_records = [record for record in records if record["status"] == "applied"]
    others = [record for record in records if record["status"] != "applied"]
    while len(applied_records) > keep:
        applied_records[:2] = [_merge(*applied_records[:2])]
    return sorted([*applied_records, *others[-keep:]], key=lambda record: int(record["sequence"]))


def plan_rollback(
    history: History, generation: str | None, unproved_only: bool, run: str | None = None
) -> Transition | None:
    """Plan a rollback from the current generation to the previous proved one, to that of `protect`, or to the origin.

    With `run`, the rollback leads to the generation from before that run. The result is None if:

    - there is no current generation, or it is not `generation`;
    - the current generation is proved and `unproved_only` is set;
    - all generations are older than `run`.
    """
    records = applied(history)
    if not records or (generation is not None and records[0]["generation"] != generation):
        return None
    if unproved_only and (records[0]["proved"] or _was_just_withdrawn(history, records[0])):
        return None
    count = 1 if run is None else _count_since(run, records)
    revival = _plan_revival(history, records[0]) if count else None
    if revival and revival.revives and (run is None or run > runs_undone_by(revival.revives).newest):
        return revival
    if count == len(records):
        return plan_rollback_to_origin(history)
    states = {path: state for record in records[:count] for path, state in record["before"].items()}
    return Transition(records[:count], states, records[count]["generation"]) if count else None


def with_repairs_apart(history: History, run: str | None) -> History:
    """Return a history in which the rollback of an update only restores the code, and keeps its other files.

    These become a record of their own, which is named as if it had been written just before `run`, the oldest run that
    is undone. An update that has also changed settings stays in one piece, because either may be the fault.
    """
    records = applied(history)
    count = 1 if run is None else _count_since(run, records)
    if not (records and count):
        return history
    record = records[count - 1]
    situation = record["situation"] or {}
    code = {path for path, state in record["after"].items() if is_code(state)}
    if not (record["proved"] and situation.get("changes") == ["code"] and set() < code < record["after"].keys()):
        return history
    repairs, update = record.copy(), record.copy()
    for key in ("before", "after"):
        repairs[key] = {path: state for path, state in record[key].items() if path not in code}
        update[key] = {path: state for path, state in record[key].items() if path in code}
    oldest, newest = runs_undone_by(record)
    earlier = min(run or newest, newest)[:-1]
    repairs.update({"run": earlier, "since": min(oldest, earlier), "situation": {**situation, "changes": []}})
    # The repaired files have started the node, whatever its state was before them.
    update.update({"since": newest, "situation": {**situation, "answered": True, "generation": record["generation"]}})
    update.pop("replaces", None)
    parts = ([repairs, update] if other is record else [other] for other in history["records"])
    return {**history, "records": [item for part in parts for item in part]}


def _was_just_withdrawn(history: History, record: GenerationRecord) -> bool:
    """Return whether a withdrawal has led to this record. An update has the name of the generation that it replaces."""
    last = history["records"][-1]
    return last["status"] == "withdrawn" and last["generation"] == record["generation"]


def _plan_revival(history: History, record: GenerationRecord) -> Transition | None:
    """Plan the return to the record that `record` replaces. Return None if there is none, or if it has been pruned."""
    states: PathStates = {}
    successor = record
    for other in reversed(history["records"]) if "replaces" in record else ():
        if other["status"] == "replaced" and other["left"] == successor["time"]:
            states.update(other["found"])
            if other["sequence"] == record["replaces"]:
                return Transition([record], states, other["generation"], other, runs_undone_by(successor).newest)
            successor = other
    return None


def _count_since(run: str, records: t.Sequence[GenerationRecord]) -> int:
    """Count how many of the `records`, which are sorted newest first, were written by `run` and later runs."""
    written_by = [(number, runs_undone_by(record)) for number, record in enumerate(records, 1)]
    # The clocks of two controllers may differ, so a record of the run itself takes precedence over a comparison of
    # times.
    exact = [number for number, runs in written_by if run in runs]
    return max(exact or [number for number, runs in written_by if runs.newest >= run], default=0)


def plan_rollback_to_origin(history: History) -> Transition | None:
    """Plan a rollback to the state before the first generation. Return None if no generation is applied."""
    records, states = applied(history), {path: state.copy() for path, state in history["origin"].items()}
    for state in states.values():
        # The original hosts file may be a faulty copy that had a recent date, and it must not spread again.
        state.pop("modified", None)
    return Transition(records, states, None) if records else None


def reverted_run(history: History) -> str | None:
    """Return the last run that wrote files if it has withdrawn them, and nothing has been rolled back since."""
    last = next(reversed(history["records"]), None)
    if last is None or last["status"] != "withdrawn":
        return None
    is_latest = all(record.get("left", 0.0) <= last["left"] for record in history["records"])
    return last.get("run") if is_latest else None


def after_rollback(
    history: History, step: Transition, before: PathStates, now: float, status: RecordStatus = "rolled_back"
) -> History:
    """Return the history after a rollback. `before` has the states of the files before it."""
    records: list[GenerationRecord] = [
        {**record, "status": status, "left": now, "found": before} if record in step.records else record
        for record in history["records"]
    ]
    if step.revives:
        revived = step.revives.copy()
        revived["status"] = "applied"
        del revived["left"], revived["found"]
        records = [revived if record == step.revives else record for record in records]
    return {"records": records, "origin": history["origin"] if step.generation else {}, "pending": None}


def plan_reapply(history: History) -> Transition | None:
    """Plan how to reapply what the last rollback undid. Return None if anything else has happened since."""
    last = next(reversed(history["records"]), None)
    if last is None or last["status"] not in ("rolled_back", "withdrawn"):
        return None
    undone_together = [record for record in history["records"] if record.get("left") == last["left"]]
    records = [record for record in undone_together if record["status"] != "replaced"]
    return Transition(records, last["found"], last["generation"])


def after_reapply(history: History, step: Transition, before: PathStates) -> History:
    """Return the history after a reapplication. `before` has the states of the files before it."""
    records = [record.copy() for record in history["records"]]
    for record in records:
        if record in step.records:
            record["status"] = "applied"
            del record["left"], record["found"]
    # The rollback has revived the record that the reapplied one replaces.
    replaced = {record.get("replaces") for record in step.records} - {record["sequence"] for record in step.records}
    for record, successor in zip(records, records[1:]):
        if record["sequence"] in replaced and record["status"] == "applied":
            record.update({"status": "replaced", "left": successor["time"], "found": before})
    return {"records": records, "origin": {**before, **history["origin"]}, "pending": None}


def mark_proved(history: History, generation: str, now: float) -> History | None:
    """Return the history with `generation` marked as proved, or None if it is not current or is already proved."""
    current_record = current(history)
    if current_record is None or current_record["generation"] != generation or current_record["proved"]:
        return None
    marked: GenerationRecord = {**current_record, "proved": now}
    records = [marked if record is current_record else record for record in history["records"]]
    return {**history, "records": records}


def referenced_digests(history: History) -> set[str]:
    """Return the digests of all file contents that the history refers to."""
    return {state["sha256"] for _path, state in _all_states(history) if state["kind"] == "file"}


def referenced_environments(history: History) -> dict[str, set[str]]:
    """Return the targets to which a rollback or a reapplication could switch each link to an environment."""
    targets: dict[str, set[str]] = {}
    for path, state in _all_states(history):
        if is_environment(state):
            targets.setdefault(path, set()).add(state["target"])
    return targets


def _all_states(history: History) -> list[tuple[str, PathState]]:
    state_maps: list[t.Mapping[str, PathState]] = [history["origin"]]
    if history["pending"]:
        state_maps.append(history["pending"]["before"])
    for record in history["records"]:
        state_maps += [record["before"], record["after"], record.get("found") or {}]
    return [pair for state_map in state_maps for pair in state_map.items()]
