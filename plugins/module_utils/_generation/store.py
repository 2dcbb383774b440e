# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes a node's configuration as a generation: a set of files that change together or not at all.

`Store` keeps the previous files and can restore them. Its public methods implement the states of `node_config`.
"""

from __future__ import annotations

import contextlib
import functools
import os
import time
import typing as t

from .._node import files, privileges
from .._node.changes import Change
from .._release import environment_link
from .._release.checkout import Checkout
from .._release.layout import ReleaseError
from .._ringrift.launch import TOKEN_FILE
from .._starts import on_start_edit
from .._starts.discovery import script_reader
from . import current_token, entries, history, path_states, preflight, restored_state, shared_folder, text_edits
from .entries import CommandRequest, FileEntry, GenerationError
from .history import History, Situation, Transition
from .path_states import ABSENT, DIFF_FLAGS, HOSTS_FILE_SUFFIX, Diff, PathState, PathStates
from .restored_state import HostsFileRequest, RestoredSettings
from .storage import PostChangeHook, Storage

# This file in the state folder is the hosts file that `synchronized` replaced last.
REPLACED_HOSTS_FILE = "replaced-hosts-file.yaml"


class WritableBy(t.TypedDict):
    """The user who would run the orchestrator, and the paths that this user must be able to write to."""

    user: str
    paths: t.Sequence[str]


class ChangedFile(t.TypedDict):
    path: str
    action: path_states.ChangeKind


class OptionalResultKeys(t.TypedDict, total=False):
    situation: Situation | None
    # These are the digests of the changed files that a service manager may read (see `service_digests`).
    service_files: dict[str, str]
    # These are the oldest and the newest run that the rollback undoes, and the times at which they wrote.
    runs: list[str]
    first_written_at: float
    written_at: float
    restores: RestoredSettings
    # This is a later run than that of the current files, whose own files were withdrawn.
    reverted_run: str


class GenerationResult(OptionalResultKeys):
    """The result of the module `node_config`. Most optional keys are only present after a rollback."""

    changed: bool
    generation: str | None
    previous: str | None
    files: list[ChangedFile]
    done: list[str]
    daemon_reload: bool
    diff: list[Diff]


class Store:
    """Writes generations and restores earlier ones. `history` plans each change, and `storage` carries it out."""

    def __init__(
        self, folder: str, clock: t.Callable[[], float] = time.time, finish: PostChangeHook | None = None
    ) -> None:
        """Keep the generations in `folder`. `clock` returns epoch seconds."""
        self.clock = clock
        self.storage = Storage(folder, finish)

    # --- module states: each returns its result, or changes nothing and raises GenerationError -----------------------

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
    ) -> GenerationResult:
        """Write the `desired` files. `situation` and `run` are stored, and a later rollback returns them."""
        errors = entries.validate_entries(desired, remove)
        if errors:
            raise GenerationError(errors)
        generation = generation or entries.generation_id(desired, remove)
        with self.storage.opened(check) as old_history:
            takeover = None if check else shared_folder.take_over(entry["path"] for entry in desired)
            before, after = self._desired_states(desired, remove, check, writable_by)
            changed = path_states.changed_paths(before, after)
            current_record = history.current(old_history)
            previous = current_record["generation"] if current_record else None
            if changed and not check:
                old, new = ({path: state_map[path] for path in changed} for state_map in (before, after))
                new_history = history.after_write(old_history, generation, old, new, situation, self.clock(), keep, run)
                self.storage.change(old, new, old_history, new_history)
            current = generation if changed or previous is None else previous
            result = self._result(
                before, after, current, previous, Change(f"wrote generation {current}", "files_written")
            )
            result["done"] += [takeover] if takeover else []
            edited_sources = [path for path in changed if after[path].get("seeds")]
            # Git usually tracks these files, so the edit shows up in `git status` and can block a `git pull`.
            if edited_sources:
                text = f"edited source code: the seed lists in {', '.join(edited_sources)}"
                result["done"].append(Change(text, "source_edited"))
            return result

    def rolled_back(
        self,
        generation: str | None = None,
        check: bool = False,
        run: str | None = None,
        hosts_file: HostsFileRequest | None = None,
        retain: t.Collection[restored_state.Retained] = (),
        branch: str | None = None,
    ) -> GenerationResult:
        """Roll back to the last proved generation before the current one or before `run`, or to the original files.

        The node gets `hosts_file` in the same transaction, and keeps what `retain` lists. A checkout that moves
        ends on `branch`, if that is given.
        """

        def plan(old_history: History) -> Transition | None:
            step = history.plan_rollback(old_history, generation, False, run)
            if step is None:
                return None
            states = restored_state.without(step.states, retain)
            if "hosts_file" in retain:
                states = restored_state.without_deleted_coordinator(states, self.storage)
            if "token" in retain:
                states = current_token.kept(states, self.storage)
            return step._replace(states={path: path_states.on_branch(state, branch) for path, state in states.items()})

        prepare = functools.partial(history.with_repairs_apart, run=run) if "repairs" in retain else None
        return self._apply_transition(check, plan, hosts_file=hosts_file, prepare=prepare)

    def withdrawn(self, generation: str | None = None, check: bool = False) -> GenerationResult:
        """Roll back like `rolled_back`, but only if the current generation is not proved."""
        return self._apply_transition(
            check, lambda old_history: history.plan_rollback(old_history, generation, True), status="withdrawn"
        )

    def synchronized(self, hosts_file: HostsFileRequest, check: bool = False) -> GenerationResult:
        """Replace the hosts file as gossip would, without a new generation. A copy of the replaced file is kept."""
        path = hosts_file["path"]
        with self.storage.opened(check) as old_history:
            before = {path: self.storage.state_of(path)}
            after = {path: restored_state.requested_state(hosts_file, before[path], self.storage)}
            if path_states.changed_paths(before, after) and not check:
                backup = os.path.join(self.storage.folder, REPLACED_HOSTS_FILE)
                files.write(backup, self.storage.content(before[path]["sha256"]), 0o600)
                self.storage.change(before, after, old_history, old_history)
            current = self._unchanged(old_history)["generation"]
            return self._result(
                before, after, current, current, Change("replaced the hosts file", "hosts_file_replaced")
            )

    def absent(self, check: bool = False) -> GenerationResult:
        """Restore the original files, as they were before the first generation. The node keeps its token."""

        def plan(old_history: History) -> Transition | None:
            step = history.plan_rollback_to_origin(old_history)
            return step._replace(states=current_token.kept(step.states, self.storage)) if step else None

        return self._apply_transition(check, plan)

    def forward(self, check: bool = False) -> GenerationResult:
        """Reapply what the last rollback undid, for example because the restored files do not work."""
        return self._apply_transition(check, history.plan_reapply, status="applied")

    def proved(self, generation: str, check: bool = False) -> GenerationResult:
        """Record that a process with `generation` has joined the cluster. The generation's files do not change."""
        with self.storage.opened(check) as old_history:
            new_history = history.mark_proved(old_history, generation, self.clock())
            if new_history is not None and not check:
                self.storage.save(new_history)
                for path, targets in history.referenced_environments(new_history).items():
                    environment_link.delete_unused(os.path.dirname(path), targets)
            return self._unchanged(new_history or old_history)

    def has_proved_generation(self) -> bool:
        """Return whether an orchestrator has joined the cluster with any generation that is still applied."""
        with self.storage.opened(True) as old_history:
            return any(record["proved"] for record in history.applied(old_history))

    def recover(self) -> None:
        """Undo the unfinished change of a run that was killed or lost power, if there is one."""
        with self.storage.opened(False):
            pass

    # --- rollback and reapplication ----------------------------------------------------------------------------------

    def _apply_transition(
        self,
        check: bool,
        plan: t.Callable[[History], Transition | None],
        status: history.RecordStatus = "rolled_back",
        hosts_file: HostsFileRequest | None = None,
        prepare: t.Callable[[History], History] | None = None,
    ) -> GenerationResult:
        """Carry out the transition that `plan` returns for the current history. Its records get this `status`."""
        forward = status == "applied"
        with self.storage.opened(check) as stored:
            old_history = prepare(stored) if prepare else stored
            transition = plan(old_history)
            if transition is None:
                return _with_reverted_run(self._unchanged(old_history), old_history)
            before, after = self._states_of_transition(transition)
            restores = restored_state.describe(after, self.storage)
            if hosts_file:
                path = hosts_file["path"]
                current_state = before.setdefault(path, self.storage.state_of(path))
                after[path] = restored_state.requested_state(hosts_file, after.get(path, current_state), self.storage)
            if not check:
                changed = {path: before[path] for path in path_states.changed_paths(before, after)}
                if forward:
                    new_history = history.after_reapply(old_history, transition, changed)
                else:
                    new_history = history.after_rollback(old_history, transition, before, self.clock(), status)
                self.storage.change(changed, {path: after[path] for path in changed}, stored, new_history)
            current_record = history.current(old_history)
            previous = current_record["generation"] if current_record else None
            if forward:
                reapplied = Change(f"reapplied generation {transition.generation}", "files_written")
                return self._result(before, after, transition.generation, previous, reapplied)
            target = transition.generation or "the original files"
            # A generation that differs only in its code revision has the same name.
            summary = "rolled back" + (
                f" from generation {previous} to {target}" if target != previous else " one generation"
            )
            result = self._result(before, after, transition.generation, previous, Change(summary, "files_restored"))
            lost = sorted(path for path, state in transition.states.items() if state["kind"] == "lost")
            if lost:
                result["done"].append(f"could not restore files that an earlier release deleted: {', '.join(lost)}")
            oldest, newest = transition.records[-1], transition.records[0]
            result["situation"] = oldest["situation"]
            since = transition.since or history.runs_undone_by(oldest).oldest
            result["runs"] = [since, history.runs_undone_by(newest).newest]
            result["written_at"], result["restores"] = newest["time"], restores
            result["first_written_at"] = history.first_write(old_history, since)
            return _with_reverted_run(result, old_history)

    def _states_of_transition(self, transition: Transition) -> tuple[PathStates, PathStates]:
        """Return the current and the restored states of a transition. Raises GenerationError if one can't be restored.

        A source file is skipped if its old copy does not fit the code, either as it is now or after the transition.
        """
        before: PathStates = {}
        after: PathStates = {}
        for path, state in transition.states.items():
            # RingRift's other services read its token file too.
            if state["kind"] == "lost" or (state["kind"] == "absent" and path.endswith(TOKEN_FILE)):
                continue
            current_state = self.storage.state_of(path, state["kind"] == "checkout")
            if not state.get("seeds") or (
                self.storage.only_seeds_differ(current_state, state) and self._fits_checkouts(path, transition.states)
            ):
                for flag in DIFF_FLAGS:
                    if state.get(flag):
                        current_state[flag] = True
                before[path], after[path] = current_state, state
        errors = self._restore_errors(before, after)
        if errors:
            raise GenerationError(errors)
        return before, after

    def _fits_checkouts(self, path: str, states: PathStates) -> bool:
        """Return whether the stored copy of a source file belongs to the commit to which its checkout is moved."""
        source = self.storage.content(states[path]["sha256"])
        for folder, state in states.items():
            if state["kind"] == "checkout" and path.startswith(f"{folder}/"):
                with contextlib.suppress(ReleaseError):
                    return Checkout(folder).fits(path, source, state["revision"])
        return True

    def _restore_errors(self, before: PathStates, after: PathStates) -> list[str]:
        """Return the reasons why earlier states can't be restored."""
        errors: list[str] = []
        for path, state in after.items():
            if before[path]["kind"] == "other":
                errors.append(f"{path} is a {before[path]['what']} now; move it away, then repeat the run")
            is_changed = not path_states.are_equal(path, before[path], state)
            if state["kind"] == "link" and is_changed and not os.path.lexists(path_states.link_target(path, state)):
                errors.append(f"{path} pointed to {state['target']}, which is gone; install it, then repeat the run")
            if state["kind"] == "checkout" and is_changed:
                try:
                    Checkout(path).check_switch(state["revision"], state["branch"])
                except ReleaseError as exc:
                    errors.append(str(exc))
            if state["kind"] == "file":
                try:
                    self.storage.content(state["sha256"])
                except OSError as exc:
                    errors.append(f"{path}: the copy of its old content is gone ({exc.strerror}); restore it by hand")
        return errors

    # --- desired states ----------------------------------------------------------------------------------------------

    def _desired_states(
        self, desired: t.Sequence[FileEntry], remove: t.Sequence[str], check: bool, writable_by: WritableBy | None
    ) -> tuple[PathStates, PathStates]:
        """Return the current and the desired state of each path. Raises GenerationError with all errors at once."""
        errors: list[str] = []
        before: PathStates = {}
        after: PathStates = {}
        written_paths = {entry["path"] for entry in desired if entry.get("link") is None}
        removed: list[FileEntry] = [{"path": path} for path in remove]
        for entry in [*desired, *removed]:
            path = entry["path"]
            try:
                current_state = before[path] = self.storage.state_of(path, entry.get("revision") is not None)
                if current_state["kind"] == "other":
                    raise GenerationError(
                        f"{path} is a {current_state['what']} and is not replaced; move it away first"
                    )
                after[path] = (
                    ABSENT.copy() if path in remove else self._desired_state(entry, current_state, check, written_paths)
                )
                if entries.is_secret(entry) or entry.get("sensitive"):
                    current_state["sensitive"] = after[path]["sensitive"] = True
                if entry.get("brief") or entry.get("content_base64") is not None:
                    current_state["brief"] = after[path]["brief"] = True
            except GenerationError as exc:
                errors += exc.faults
            except LookupError as exc:
                errors.append(f"{path}: {exc.args[0]}")
        if writable_by:
            try:
                errors += preflight.check_write_access(writable_by["user"], writable_by["paths"])
            except LookupError as exc:
                errors.append(str(exc.args[0]))
        if errors:
            raise GenerationError(errors)
        return before, after

    def _desired_state(
        self, entry: FileEntry, before: PathState, check: bool, written_paths: t.Container[str]
    ) -> PathState:
        path = entry["path"]
        revision, link, command_of = entry.get("revision"), entry.get("link"), entry.get("command_of")
        if revision is not None:
            # A checkout that only gets its files restored stays on its branch.
            own = before["branch"] if before["revision"] == revision else None
            return path_states.on_branch({"kind": "checkout", "revision": revision, "branch": own}, entry.get("branch"))
        if link is not None:
            state: PathState = {"kind": "link", "target": link}
            target = path_states.link_target(path, state)
            if not check and target not in written_paths and not os.path.exists(target):
                raise GenerationError(f"{path} should point to {target}, which doesn't exist; install it first")
            return state
        if entries.is_edit(entry):
            return self._edited_state(entry, before)
        mode = entry.get("mode") or ("0600" if entries.is_secret(entry) else "0644")
        reader = entry.get("readable_by")
        group = entry.get("group") if reader is None else files.ids_of(reader).gid
        owner = files.ids_of(entry.get("owner"), group)
        if path.endswith(TOKEN_FILE) and before["kind"] == "file" and int(before["mode"], 8) & 0o047 == 0o040:
            # RingRift's other services read the token through this group.
            mode, owner = "0640", owner._replace(gid=before["gid"])
        if command_of is not None:
            return self._file_state(
                path, self._original_command(command_of, before), entry.get("mode") or "0700", owner
            )
        return self._file_state(path, entries.content_of(entry), mode, owner, entry.get("modified"))

    def _original_command(self, request: CommandRequest, before: PathState) -> bytes:
        """Return the script with the node's original command. An existing script is kept."""
        from . import original_command

        existing = self.storage.content(before["sha256"]) if before["kind"] == "file" else b""
        script = original_command.desired_script(
            existing.decode("utf-8", "surrogateescape"), request, self.storage.folder
        )
        return script.encode("utf-8", "surrogateescape")

    def _edited_state(self, entry: FileEntry, before: PathState) -> PathState:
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
            # surrogateescape preserves the bytes of all other lines, whatever their encoding is.
            text = self.storage.content(before["sha256"]).decode("utf-8", "surrogateescape")
            if "\0" in text:
                raise GenerationError(f"{path} is not a text file; edit it by hand")
            mode, owner = before["mode"], privileges.Actor(before["uid"], before["gid"])
        edited = (
            self._edit_on_start_script(entry, text) if entry.get("on_start") else text_edits.apply_edit(text, entry)
        )
        return self._file_state(path, edited.encode("utf-8", "surrogateescape"), mode, owner)

    def _with_seeds(self, path: str, seeds: t.Sequence[str], before: PathState) -> PathState:
        """Return the state of a source file with `seeds` at the front of its seed lists.

        A file that can't be edited stays unchanged, because the seeds are on the command line as well.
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
        owner = privileges.Actor(before["uid"], before["gid"])
        return {**self._file_state(path, edited, before["mode"], owner), "seeds": True}

    def _edit_on_start_script(self, entry: FileEntry, text: str) -> str:
        scripts = script_reader(files.Files(home="/root"))
        edited = on_start_edit.edit(text, entry.get("block") or "", entry.get("without") or (), scripts)
        syntax_error = preflight.check_shell_syntax(entry["path"], edited.text) if edited.text != text else None
        errors = [
            *(f"{entry['path']}, {refusal}" for refusal in edited.refusals),
            *([syntax_error] if syntax_error else []),
        ]
        if errors:
            raise GenerationError(errors)
        return edited.text

    def _file_state(
        self, path: str, content: bytes, mode: str, owner: privileges.Actor, modified: float | None = None
    ) -> PathState:
        """Return the desired state of a file. A file in a user's folder always belongs to that user."""
        if os.geteuid() == 0:
            folder_owner = files.actor_at(os.path.dirname(path))
            owner = folder_owner if folder_owner.uid else owner
        elif owner != privileges.current_actor():
            raise GenerationError(
                f"{path}: only root can change its owner to {files.user_name(owner.uid)}; run as root"
            )
        state = self.storage.file_with(content, int(mode, 8), owner)
        return {**state, "modified": modified or self.clock()} if path.endswith(HOSTS_FILE_SUFFIX) else state

    # --- results -----------------------------------------------------------------------------------------------------

    def _result(
        self, before: PathStates, after: PathStates, generation: str | None, previous: str | None, summary: Change
    ) -> GenerationResult:
        changed = path_states.changed_paths(before, after)
        actions: list[ChangedFile] = [
            {"path": path, "action": path_states.change_kind(path, before[path], after[path])} for path in before
        ]
        changes = ", ".join(f"{file['path']} ({file['action']})" for file in actions if file["action"] != "unchanged")
        return {
            "changed": bool(changed),
            "generation": generation,
            "previous": previous,
            "files": actions,
            "done": [Change(f"{summary}: {changes}", summary.kind)] if changes else [],
            "daemon_reload": path_states.needs_daemon_reload(changed),
            "diff": [path_states.diff(path, before[path], after[path], self.storage.content) for path in changed],
        }

    def _unchanged(self, old_history: History) -> GenerationResult:
        current_record = history.current(old_history)
        generation = current_record["generation"] if current_record else None
        return self._result({}, {}, generation, generation, Change(""))


def _with_reverted_run(result: GenerationResult, old_history: History) -> GenerationResult:
    run = history.reverted_run(old_history)
    return {**result, "reverted_run": run} if run else result
