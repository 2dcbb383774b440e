# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes a node's configuration as a generation: a set of files that change together or not at all.

`Store` keeps the previous files and can restore them.
"""

from __future__ import annotations

import os
import time
import typing as t

from .._node import files, rights
from .._starts import on_start
from .._starts.reader import script_reader
from . import checks, edits, entries, history, states
from .entries import CommandOf, Entry, GenerationError
from .history import History, Situation, Step
from .states import ABSENT, MARKS, Diff, State, States
from .storage import Finish, Storage


class WritableBy(t.TypedDict):
    """The user who would run the orchestrator, and the paths that this user must be able to write to."""

    user: str
    paths: t.Sequence[str]


class ChangedFile(t.TypedDict):
    path: str
    action: str


class _Result(t.TypedDict):
    changed: bool
    generation: str | None
    previous: str | None
    files: list[ChangedFile]
    done: list[str]
    daemon_reload: bool
    diff: list[Diff]


class Result(_Result, total=False):
    """The result of the module `node_config`. The optional keys are there if a generation is rolled back."""

    situation: Situation | None
    # The oldest and the newest run that it undoes, and when the newest one wrote.
    runs: list[str]
    written_at: float


class Store:
    """Writes generations and restores earlier ones. `history` decides, and `storage` does it."""

    def __init__(self, folder: str, clock: t.Callable[[], float] = time.time, finish: Finish | None = None) -> None:
        """`folder` stores the generations, and `clock` returns epoch seconds."""
        self.clock = clock
        self.storage = Storage(folder, finish)

    # --- the states of the module. Each returns its result, or changes nothing and raises GenerationError ------------

    def present(
        self,
        wanted: t.Sequence[Entry],
        remove: t.Sequence[str] = (),
        generation: str | None = None,
        keep: int = 5,
        check: bool = False,
        situation: Situation | None = None,
        writable_by: WritableBy | None = None,
        run: str | None = None,
    ) -> Result:
        """Writes the `wanted` files. `situation` and `run` are stored, and returned when this is rolled back."""
        faults = entries.faults_of(wanted, remove)
        if faults:
            raise GenerationError(faults)
        generation = generation or entries.generation_id(wanted, remove)
        with self.storage.opened(check) as past:
            before, after = self._wanted_states(wanted, remove, check, writable_by)
            changed = states.changed(before, after)
            top = history.current(past)
            previous = top["generation"] if top else None
            if changed and not check:
                old, new = ({path: group[path] for path in changed} for group in (before, after))
                later = history.written(past, generation, old, new, situation, self.clock(), keep, run)
                self.storage.change(old, new, past, later)
            current = generation if changed or previous is None else previous
            result = self._result(before, after, current, previous, f"wrote generation {current}")
            sources = [path for path in changed if after[path].get("seeds")]
            # These files are usually tracked, so the edit shows up in `git status` and can block a `git pull`.
            result["done"] += [f"edited source code: the seed lists in {', '.join(sources)}"] if sources else []
            return result

    def rolled_back(self, generation: str | None = None, check: bool = False, run: str | None = None) -> Result:
        """Goes back to the proved generation before the current one, or before `run`, or to the original files."""
        return self._take_step(check, lambda past: history.step_back(past, generation, False, run))

    def withdrawn(self, generation: str | None = None, check: bool = False) -> Result:
        """Does the same, but only if the current generation is not proved."""
        return self._take_step(check, lambda past: history.step_back(past, generation, True))

    def absent(self, check: bool = False) -> Result:
        """Restores the original files, from before the first generation."""
        return self._take_step(check, history.step_to_origin)

    def forward(self, check: bool = False) -> Result:
        """Undoes the last step back, for example because the restored files don't run."""
        return self._take_step(check, history.step_forward, forward=True)

    def proved(self, generation: str, check: bool = False) -> Result:
        """Notes that a process with `generation` joined the cluster. No file of the generation changes."""
        with self.storage.opened(check) as past:
            noted = history.proved(past, generation, self.clock())
            if noted is not None and not check:
                self.storage.save(noted)
            return self._unchanged(noted or past)

    def has_proved_generation(self) -> bool:
        """Return whether an orchestrator has joined the cluster with any generation that is still applied."""
        with self.storage.opened(True) as past:
            return any(record["proved"] for record in history.applied(past))

    def recover(self) -> None:
        """Undo the unfinished change of a run that was killed or lost power, if there is one."""
        with self.storage.opened(False):
            pass

    # --- steps back and forward --------------------------------------------------------------------------------------

    def _take_step(self, check: bool, find: t.Callable[[History], Step | None], forward: bool = False) -> Result:
        """Takes the step that `find` returns."""
        with self.storage.opened(check) as past:
            step = find(past)
            if step is None:
                return self._unchanged(past)
            before, after = self._states_of_step(step)
            if not check:
                changed = {path: before[path] for path in states.changed(before, after)}
                if forward:
                    later = history.after_step_forward(past, step, changed)
                else:
                    later = history.after_step_back(past, step, before, self.clock())
                self.storage.change(changed, {path: after[path] for path in changed}, past, later)
            top = history.current(past)
            previous = top["generation"] if top else None
            if forward:
                act = f"went forward again to {step.generation}"
                return self._result(before, after, step.generation, previous, act)
            to = step.generation or "the original files"
            # A generation that differs only in its code has the same name.
            act = "went back" + (f" from generation {previous} to {to}" if to != previous else " one generation")
            result = self._result(before, after, step.generation, previous, act)
            lost = sorted(path for path, state in step.states.items() if state["kind"] == "lost")
            if lost:
                result["done"].append(f"could not restore files that an earlier release deleted: {', '.join(lost)}")
            oldest, newest = step.records[-1], step.records[0]
            result["situation"] = oldest["situation"]
            result["runs"] = [history.runs_of(oldest).oldest, history.runs_of(newest).newest]
            result["written_at"] = newest["time"]
            return result

    def _states_of_step(self, step: Step) -> tuple[States, States]:
        """The current and the restored states of a step. Raises GenerationError if a state can't be restored.

        Source that has a new version since then is left out, because its old copy doesn't fit the new code.
        """
        before: States = {}
        after: States = {}
        for path, state in step.states.items():
            if state["kind"] == "lost":
                continue
            found = self.storage.state_of(path, state["kind"] == "checkout")
            if not state.get("seeds") or self.storage.only_seeds_differ(found, state):
                for mark in MARKS:
                    if state.get(mark):
                        found[mark] = True
                before[path], after[path] = found, state
        faults = self._obstacles(before, after)
        if faults:
            raise GenerationError(faults)
        return before, after

    def _obstacles(self, before: States, after: States) -> list[str]:
        """Why earlier states can't be restored."""
        faults: list[str] = []
        for path, state in after.items():
            if before[path]["kind"] == "other":
                faults.append(f"{path} is a {before[path]['what']} now; move it away, then repeat the run")
            if state["kind"] == "link" and not os.path.lexists(states.link_target(path, state)):
                faults.append(f"{path} pointed to {state['target']}, which is gone; install it, then repeat the run")
            if state["kind"] == "file":
                try:
                    self.storage.content(state["sha256"])
                except OSError as exc:
                    faults.append(f"{path}: the copy of its old content is gone ({exc.strerror}); restore it by hand")
        return faults

    # --- the wanted states -------------------------------------------------------------------------------------------

    def _wanted_states(
        self, wanted: t.Sequence[Entry], remove: t.Sequence[str], check: bool, writable_by: WritableBy | None
    ) -> tuple[States, States]:
        """The current and the wanted state of each path. Raises GenerationError with everything that is in the way."""
        faults: list[str] = []
        before: States = {}
        after: States = {}
        written = {entry["path"] for entry in wanted if entry.get("link") is None}
        removed: list[Entry] = [{"path": path} for path in remove]
        for entry in [*wanted, *removed]:
            path = entry["path"]
            try:
                found = before[path] = self.storage.state_of(path, entry.get("revision") is not None)
                if found["kind"] == "other":
                    raise GenerationError(f"{path} is a {found['what']} and is not replaced; move it away first")
                after[path] = ABSENT.copy() if path in remove else self._wanted_state(entry, found, check, written)
                if entries.is_secret(entry) or entry.get("sensitive"):
                    found["sensitive"] = after[path]["sensitive"] = True
                if entry.get("brief") or entry.get("content_base64") is not None:
                    found["brief"] = after[path]["brief"] = True
            except GenerationError as exc:
                faults += exc.faults
            except LookupError as exc:
                faults.append(f"{path}: {exc.args[0]}")
        if writable_by:
            try:
                faults += checks.unwritable(writable_by["user"], writable_by["paths"])
            except LookupError as exc:
                faults.append(str(exc.args[0]))
        if faults:
            raise GenerationError(faults)
        return before, after

    def _wanted_state(self, entry: Entry, before: State, check: bool, written: t.Container[str]) -> State:
        path = entry["path"]
        revision, link, command_of = entry.get("revision"), entry.get("link"), entry.get("command_of")
        if revision is not None:
            return {"kind": "checkout", "revision": revision, "branch": entry.get("branch")}
        if link is not None:
            state: State = {"kind": "link", "target": link}
            target = states.link_target(path, state)
            if not check and target not in written and not os.path.exists(target):
                raise GenerationError(f"{path} should point to {target}, which doesn't exist; install it first")
            return state
        if entries.is_edit(entry):
            return self._edited(entry, before)
        mode = entry.get("mode") or ("0600" if entries.is_secret(entry) else "0644")
        reader = entry.get("readable_by")
        group = entry.get("group") if reader is None else files.ids_of(reader).gid
        owner = files.ids_of(entry.get("owner"), group)
        if command_of is not None:
            return self._file_state(path, self._own_command(command_of, before), entry.get("mode") or "0700", owner)
        return self._file_state(path, entries.content_of(entry), mode, owner)

    def _own_command(self, wanted: CommandOf, before: State) -> bytes:
        """The script with the node's own command. An existing one is kept."""
        from . import own_command

        existing = self.storage.content(before["sha256"]) if before["kind"] == "file" else b""
        script = own_command.content(existing.decode("utf-8", "surrogateescape"), wanted, self.storage.folder)
        return script.encode("utf-8", "surrogateescape")

    def _edited(self, entry: Entry, before: State) -> State:
        path = entry["path"]
        if entry.get("seeds"):
            return self._with_seeds(path, entry["seeds"], before)
        if before["kind"] == "link":
            raise GenerationError(
                f"{path} is a link to {before['target']}; give the path of the file itself, because it is edited"
            )
        if before["kind"] == "absent":
            if not entry.get("block"):
                return before
            text, mode = "#!/bin/sh\n", entry.get("mode") or "0755"
            owner = files.ids_of(entry.get("owner"), entry.get("group"))
        else:
            # surrogateescape keeps the bytes of other lines, whatever their encoding is.
            text = self.storage.content(before["sha256"]).decode("utf-8", "surrogateescape")
            if "\0" in text:
                raise GenerationError(f"{path} is not a text file; edit it by hand")
            mode, owner = before["mode"], rights.Actor(before["uid"], before["gid"])
        edited = self._edited_on_start(entry, text) if entry.get("on_start") else edits.edited(text, entry)
        return self._file_state(path, edited.encode("utf-8", "surrogateescape"), mode, owner)

    def _with_seeds(self, path: str, seeds: t.Sequence[str], before: State) -> State:
        """Source with the seeds first in its lists.

        Source that can't be edited stays as it is, because the command line has the seeds as well.
        """
        from .._release import seed_edit
        from .._release.seed_literals import SeedLiteralsError

        if before["kind"] != "file":
            return before
        before["seeds"] = True
        source = self.storage.content(before["sha256"])
        try:
            edited = seed_edit.edit(source, seeds).source
        except SeedLiteralsError:
            return before
        if edited == source:
            return before
        owner = rights.Actor(before["uid"], before["gid"])
        return {**self._file_state(path, edited, before["mode"], owner), "seeds": True}

    def _edited_on_start(self, entry: Entry, text: str) -> str:
        scripts = script_reader(files.Files(home="/root"))
        edited = on_start.edit(text, entry.get("block") or "", entry.get("without") or (), scripts)
        fault = checks.shell_fault(entry["path"], edited.text) if edited.text != text else None
        faults = [*(f"{entry['path']}, {refusal}" for refusal in edited.refusals), *([fault] if fault else [])]
        if faults:
            raise GenerationError(faults)
        return edited.text

    def _file_state(self, path: str, content: bytes, mode: str, owner: rights.Actor) -> State:
        """The state of a file. In a user's folder, the file always belongs to that user."""
        if os.geteuid() == 0:
            place = files.actor_at(os.path.dirname(path))
            owner = place if place.uid else owner
        elif owner != rights.current():
            raise GenerationError(
                f"{path}: only root can change its owner to {files.user_name(owner.uid)}; run as root"
            )
        return self.storage.file_with(content, int(mode, 8), owner)

    # --- results -----------------------------------------------------------------------------------------------------

    def _result(self, before: States, after: States, generation: str | None, previous: str | None, act: str) -> Result:
        changed = states.changed(before, after)
        actions: list[ChangedFile] = [
            {"path": path, "action": states.action(path, before[path], after[path])} for path in before
        ]
        shown = ", ".join(f"{item['path']} ({item['action']})" for item in actions if item["action"] != "unchanged")
        return {
            "changed": bool(changed),
            "generation": generation,
            "previous": previous,
            "files": actions,
            "done": [f"{act}: {shown}"] if shown else [],
            "daemon_reload": states.needs_daemon_reload(changed),
            "diff": [states.diff(path, before[path], after[path], self.storage.content) for path in changed],
        }

    def _unchanged(self, past: History) -> Result:
        top = history.current(past)
        generation = top["generation"] if top else None
        return self._result({}, {}, generation, generation, "")
