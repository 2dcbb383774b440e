# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The store of generations, extended by the rules for those that no process has run yet (see `untested`)."""

from __future__ import annotations

import os
import time
import typing as t

from .._node.changes import Change
from .._release.layout import ORIGINAL
from . import entries, history, path_states, service_digests
from .entries import FileEntry
from .history import History, Situation
from .path_states import PathStates
from .restored_state import HostsFileRequest
from .storage import PostChangeHook
from .store import GenerationResult, Store, WritableBy
from .untested import START, START_FILES, LastGood, Pending, Stage, StagedGeneration, UntestedOptions


class _Arguments(t.TypedDict):
    desired: list[FileEntry]
    remove: list[str]
    generation: str
    keep: int
    situation: Situation | None
    writable_by: WritableBy | None
    run: str | None


class TrialStore(Store):
    """Holds an untested generation back until its trial. Methods raise GenerationError."""

    def __init__(
        self, folder: str, clock: t.Callable[[], float] = time.time, finish: PostChangeHook | None = None
    ) -> None:
        super().__init__(folder, clock, finish)
        self._stage, self._last_good = Stage(folder), LastGood(folder)

    # --- writing ---

    def present(
        self,
        desired: t.Sequence[FileEntry],
        remove: t.Sequence[str] = (),
        generation: str | None = None,
        keep: int = 5,
        check: bool = False,
        situation: Situation | None = None,
        writable_by: WritableBy | None = None,
        run: str | None = None,
        untested: UntestedOptions | None = None,
    ) -> GenerationResult:
        """Write the `desired` files. With `untested`, they only take effect in a trial."""
        arguments: _Arguments = {
            "desired": list(desired),
            "remove": list(remove),
            "generation": generation or entries.generation_id(desired, remove),
            "keep": keep,
            "situation": situation,
            "writable_by": writable_by,
            "run": run,
        }
        if entries.validate_entries(desired, remove):
            return super().present(check=check, **arguments)
        with self.storage.opened(check) as old_history:
            untested = untested if self._has_worked(old_history, situation or {}) else None
        if untested and untested["stage"]:
            return self._put_on_stage(arguments, untested["manual_restart"], check)
        return super().present(check=True, **arguments) if check else self._write(arguments, untested)

    def _has_worked(self, old_history: History, situation: Situation) -> bool:
        """Return whether the node has files to fall back on. Otherwise, untested ones can only be better."""
        record = history.current(old_history)
        return bool(history.has_usable_files(situation) or (record and record["proved"]) or self._last_good.pending())

    def _put_on_stage(self, arguments: _Arguments, manual_restart: bool, check: bool) -> GenerationResult:
        result, generation = super().present(check=True, **arguments), arguments["generation"]
        with self.storage.opened(check):
            earlier = self._stage.read()
            if result["changed"] and not check:
                pending: Pending = {"generation": generation, "manual_restart": manual_restart}
                self._stage.write({**pending, "arguments": dict(arguments), "service_files": result["service_files"]})
            elif not check:
                self._stage.discard()
        if manual_restart and earlier and earlier["manual_restart"] and _has_same_files(earlier, arguments):
            return {**result, "changed": False, "done": [], "diff": []}
        summary = f"staged generation {generation}, which is written when the orchestrator restarts"
        lines = [line.replace(f"wrote generation {generation}", summary) for line in result["done"][:1]]
        done: list[str] = [Change(line, "files_written") for line in lines]
        return {**result, "done": done, "daemon_reload": False}

    def _write(self, arguments: _Arguments, untested: UntestedOptions | None) -> GenerationResult:
        generation = arguments["generation"]
        situation: Situation = arguments["situation"] or Situation()
        folder = _folder_of_start_script(entry["path"] for entry in arguments["desired"])
        with self.storage.opened(False) as old_history:
            earlier = self._last_good.pending()
            if earlier and situation.get("connected") and situation.get("generation") == earlier["generation"]:
                self._last_good.remove()
                earlier = None
            pending: Pending = {
                "generation": generation,
                "manual_restart": bool(untested and untested["manual_restart"]),
            }
            if untested and folder and not earlier:
                paths = [os.path.join(folder, name) for name in START_FILES]
                own_entries = [entry for entry in arguments["desired"] if entry["path"] in paths]
                removed = [path for path in arguments["remove"] if path in paths]
                new = self._desired_states(own_entries, removed, True, None)[1]
                self._save_last_good(pending, folder, new, _unstarted_changes(old_history, situation))
        if earlier and situation:
            # The keeper would have started the copy, not the current files.
            arguments = {**arguments, "situation": {**situation, "protected": False}}
        try:
            result = super().present(**arguments)
        except entries.GenerationError:
            if not earlier:
                self.accept(generation)
            raise
        with self.storage.opened(False):
            self._stage.discard()
            if earlier and untested:
                self._last_good.set_pending(pending)
            elif earlier and folder and earlier["generation"] != generation:
                self._last_good.remove()
        return result

    def _save_last_good(self, pending: Pending, folder: str, new: PathStates, older: PathStates) -> None:
        """Copy the current start files, except those for which `older` has the state that has worked."""
        paths = [os.path.join(folder, name) for name in START_FILES]
        current = {path: self.storage.state_of(path) for path in paths}
        old = {path: older.get(path, current[path]) for path in paths}
        self._last_good.save(pending, old, {path: new.get(path, current[path]) for path in paths}, self.storage.content)

    # --- the trial ---

    def pending(self) -> Pending | None:
        """Return the generation that awaits its trial, if there is one. Raises OSError."""
        return self._stage.read() or self._last_good.pending()

    def staged_service_files(self) -> dict[str, str]:
        """Return the digests that the service's files get from the staged generation. Raises OSError."""
        staged = self._stage.read()
        return staged["service_files"] if staged else {}

    def trial(self) -> t.ContextManager[None]:
        """Return a context in which the orchestrator starts with the current files. Raises OSError."""
        return self._last_good.trial()

    def write_staged(self, generation: str | None) -> GenerationResult | None:
        """Write the staged generation, if there is one and no other `generation` is expected. Raises OSError."""
        staged = self._stage.read()
        if staged is None or generation not in (None, staged["generation"]):
            return None
        arguments = t.cast(_Arguments, staged["arguments"])
        return self._write(arguments, {"stage": False, "manual_restart": staged["manual_restart"]})

    def accept(self, generation: str | None) -> None:
        """Let every start use the current files, because a process works with `generation`."""
        try:
            pending = self._last_good.pending()
            if pending and pending["generation"] == generation:
                self._last_good.remove()
        except OSError as exc:
            raise entries.GenerationError(f"{self._last_good.folder} can't be removed: {exc.strerror}") from exc

    def proved(self, generation: str, check: bool = False) -> GenerationResult:
        """Record that a process with `generation` has joined the cluster."""
        result = super().proved(generation, check)
        if not check:
            self.accept(generation)
        return result

    # --- rollback and reapplication ---

    def withdrawn(self, generation: str | None = None, check: bool = False) -> GenerationResult:
        """Discard the staged generation, or else roll back one that is not proved."""
        with self.storage.opened(check) as old_history:
            staged = self._stage.read()
            if staged and generation in (None, staged["generation"]):
                if not check:
                    self._stage.withdraw()
                discarded = Change(f"discarded the staged generation {staged['generation']}", "routine")
                return {**self._unchanged(old_history), "changed": True, "done": [discarded]}
        return super().withdrawn(generation, check)

    def forward(self, check: bool = False) -> GenerationResult:
        """Reapply what the last rollback undid. If that was never proved, it needs a trial again."""
        with self.storage.opened(check) as old_history:
            step = None if check else history.plan_reapply(old_history)
            folder = _folder_of_start_script(step.states) if step else None
            if step and step.generation and folder and not step.records[-1]["proved"]:
                self._save_last_good({"generation": step.generation, "manual_restart": False}, folder, step.states, {})
        return super().forward(check)

    def _apply_transition(
        self,
        check: bool,
        plan: t.Callable[[History], history.Transition | None],
        status: history.RecordStatus = "rolled_back",
        hosts_file: HostsFileRequest | None = None,
        prepare: t.Callable[[History], History] | None = None,
    ) -> GenerationResult:
        result = super()._apply_transition(check, plan, status, hosts_file, prepare)
        with self.storage.opened(check):
            # That run has left no files here, so a rollback of the last run must not undo the one before it.
            staging_run = self._stage.last_run()
            if staging_run:
                result["reverted_run"] = max(staging_run, result.get("reverted_run", ""))
            if not check and "runs" in result:
                # A rollback leads to files that have worked.
                self._stage.discard()
                self._last_good.remove()
        return result

    def _result(
        self, before: PathStates, after: PathStates, generation: str | None, previous: str | None, summary: Change
    ) -> GenerationResult:
        changed = {path: after[path] for path in path_states.changed_paths(before, after)}
        result = super()._result(before, after, generation, previous, summary)
        digests = service_digests.of_states(changed, self.storage.content)
        if any(before[path].get("target") == ORIGINAL for path in changed):
            digests[ORIGINAL] = ""
        return {**result, "service_files": digests}


def _folder_of_start_script(paths: t.Iterable[str]) -> str | None:
    """Return the folder of the start script if it, or the file with its variables, is among these paths."""
    endings = (f"/ringrift/{START}", "/ringrift/p2p.conf")
    return next((os.path.dirname(path) for path in paths if path.endswith(endings)), None)


def _has_same_files(staged: StagedGeneration, arguments: _Arguments) -> bool:
    return all(staged["arguments"][key] == arguments[key] for key in ("desired", "remove", "generation"))


def _unstarted_changes(old_history: History, situation: Situation) -> PathStates:
    """Return the states before the current generation if an earlier release has written it, and nothing has run it."""
    record, running = history.current(old_history), situation.get("generation")
    if record is None or record["proved"] or record["generation"] == running:
        return {}
    is_from_protect = not running and situation.get("protected")
    return {} if is_from_protect else record["before"]
