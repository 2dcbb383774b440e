# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the generation history, and changes files and history together in one transaction."""

from __future__ import annotations

import contextlib
import json
import os
import stat
import typing as t

from .._node import files, formats, privileges
from .._release import environment_link
from .._release.checkout import Checkout
from .._release.layout import ENVIRONMENT, ORIGINAL, ReleaseError
from . import entries, history, legacy_history, path_states
from .entries import GenerationError, PartialChangeError
from .history import History
from .managed_files import LEGACY_RECORDS_FOLDER, MAX_FILE_SIZE
from .path_states import ABSENT, HOSTS_FILE_SUFFIX, PathState, PathStates

# This is the format version of the history. Version 2 has no version key, and version 1 has several files (see
# `legacy_history`).
FORMAT = 3
# A hosts file of unknown age gets this date, the start of the year 2000, so that gossip never spreads it.
_LONG_AGO = 946684800.0
# This hook is called with the changed paths once the files are in place. If it raises GenerationError, the change is
# undone.
PostChangeHook = t.Callable[[t.Sequence[str]], None]


class Storage:
    """Keeps `history.json` and `blobs/SHA256` in a folder that only its owner can read.

    Before the first file is changed, the history records the change as pending. The last step renames the next version
    of the history into place. If a run is killed before that step, the next run undoes its change.
    """

    def __init__(self, folder: str, finish: PostChangeHook | None = None) -> None:
        self.folder = folder
        self.finish = finish
        self.contents: dict[str, bytes] = {}

    @contextlib.contextmanager
    def opened(self, check_mode: bool) -> t.Iterator[History]:
        """Lock the history against other writers and yield it. An unfinished change of a killed run is undone first."""
        try:
            with contextlib.ExitStack() as stack:
                if not check_mode:
                    files.make_folders(os.path.dirname(self.folder))
                    files.make_folders(self._path("blobs"), 0o700)
                    stack.enter_context(files.locked(self._path("lock")))
                    self._convert()
                stored_history = self._read_history()
                if stored_history["pending"] and check_mode:
                    raise GenerationError(
                        f"{self._path('history.json')}: an earlier run was killed while it changed files. "
                        "Run without check mode to undo its changes"
                    )
                yield self._finish_removal(stored_history) or self._undo(stored_history)
        except BlockingIOError as exc:
            raise GenerationError(
                f"{self._path('lock')} is held: another run is changing this node's files; wait for it to finish"
            ) from exc
        except OSError as exc:
            raise GenerationError(
                f"{self.folder} can't store generations: {exc.strerror or exc}; "
                "free some space, run as root, or set another state_dir"
            ) from exc

    def save(self, new_history: History) -> None:
        """Write the history."""
        files.write(self._path("history.json"), _serialize(new_history), 0o600)

    def content(self, digest: str) -> bytes:
        """Return the stored content with this digest. Raises OSError."""
        if digest not in self.contents:
            self.contents[digest] = files.read(self._path("blobs", digest), MAX_FILE_SIZE)
        return self.contents[digest]

    def remember(self, content: bytes) -> str:
        """Keep bytes in memory for `content`, and return their digest."""
        digest = entries.digest(content)
        self.contents[digest] = content
        return digest

    def state_of(self, path: str, checkout: bool = False) -> PathState:
        """Read the current state of `path`. With `checkout`, the path is read as a git checkout."""
        if checkout:
            try:
                return _checkout_state(Checkout(path))
            except ReleaseError as exc:
                raise GenerationError(str(exc)) from exc
        try:
            metadata = files.lstat(path)
            if stat.S_ISLNK(metadata.st_mode):
                return {"kind": "link", "target": files.read_link(path)}
            if os.path.basename(path) == ENVIRONMENT and environment_link.current_target(os.path.dirname(path)):
                return {"kind": "link", "target": ORIGINAL}
            if not stat.S_ISREG(metadata.st_mode):
                description = "directory" if stat.S_ISDIR(metadata.st_mode) else "device, socket or pipe"
                return {"kind": "other", "what": description}
            content = files.read(path, MAX_FILE_SIZE + 1)
        except (FileNotFoundError, NotADirectoryError):
            return ABSENT.copy()
        except OSError as exc:
            raise GenerationError(
                f"{path} can't be read as the owner of its folder: {exc.strerror}; correct its owner or mode"
            ) from exc
        if len(content) > MAX_FILE_SIZE:
            raise GenerationError(
                f"{path} is too large to back up (more than {MAX_FILE_SIZE} bytes); move it away first"
            )
        owner = privileges.Actor(metadata.st_uid, metadata.st_gid)
        state = self.file_with(content, stat.S_IMODE(metadata.st_mode), owner)
        return {**state, "modified": metadata.st_mtime} if path.endswith(HOSTS_FILE_SUFFIX) else state

    def file_with(self, content: bytes, mode: int, owner: privileges.Actor) -> PathState:
        """Return the state of a file with this content, and keep the content in memory."""
        digest = self.remember(content)
        return {"kind": "file", "sha256": digest, "mode": f"{mode:04o}", "uid": owner.uid, "gid": owner.gid}

    def change(self, before: PathStates, after: PathStates, old_history: History, new_history: History) -> None:
        """Change all files and the history, or nothing. New files are staged in their folder and then renamed."""
        self._write_contents(self._missing_digests(before))
        new_digests = self._missing_digests(after)
        staged = {path: _staging_path(path) for path in after}
        staged_history = _staging_path(self._path("history.json"))
        blobs = [self._path("blobs", digest) for digest in new_digests]
        old_history = {
            **old_history,
            "pending": {"before": before, "staged": [staged_history, *staged.values(), *blobs]},
        }
        self.save(old_history)
        path = self._path("history.json")
        with files.open_folder(self.folder) as state_folder:
            try:
                self._write_contents(new_digests)
                files.create(state_folder, os.path.basename(staged_history), _serialize(new_history), 0o600)
                for path, state in after.items():
                    self._stage(path, staged[path], state)
                for path, state in path_states.in_safe_order(after):
                    self._put_in_place(path, staged[path], state)
                if self.finish is not None:
                    self.finish(list(after))
                files.rename_into_place(state_folder, os.path.basename(staged_history), "history.json")
            except (OSError, GenerationError, ReleaseError) as exc:
                reason = f"{path} can't be written: {exc.strerror or exc}" if isinstance(exc, OSError) else str(exc)
                try:
                    self._undo(old_history)
                except GenerationError as remaining:
                    raise PartialChangeError([reason, *remaining.faults]) from exc
                if isinstance(exc, GenerationError):
                    raise
                raise GenerationError(f"{reason}; nothing was changed") from exc
        self._remove_unused(old_history, new_history)

    def _missing_digests(self, state_map: PathStates) -> list[str]:
        """Return the digests of the contents that are not stored yet."""
        digests = dict.fromkeys(state["sha256"] for state in state_map.values() if state["kind"] == "file")
        return [digest for digest in digests if not os.path.exists(self._path("blobs", digest))]

    def _write_contents(self, digests: t.Iterable[str]) -> None:
        for digest in digests:
            files.write(self._path("blobs", digest), self.content(digest), 0o600)

    def _stage(self, path: str, staged: str, state: PathState) -> None:
        if state["kind"] in ("absent", "checkout"):
            return
        files.make_folders(os.path.dirname(path))
        with files.open_folder(os.path.dirname(path)) as folder:
            name = os.path.basename(staged)
            if state["kind"] == "link":
                files.create_link(folder, name, state["target"])
            else:
                owner = privileges.Actor(state["uid"], state["gid"])
                files.create(folder, name, self.content(state["sha256"]), int(state["mode"], 8), owner)
                if path.endswith(HOSTS_FILE_SUFFIX):
                    modified = state.get("modified", _LONG_AGO)
                    with privileges.acting_as(folder.actor):
                        os.utime(name, (modified, modified), dir_fd=folder.descriptor, follow_symlinks=False)

    def _put_in_place(self, path: str, staged: str, state: PathState) -> None:
        if state["kind"] == "checkout":
            Checkout(path).switch(state["revision"], state["branch"])
            return
        if path_states.is_environment(state):
            environment_link.put_in_place(path, staged, state["target"])
            return
        if state["kind"] == "absent":
            files.remove(path)
            # Remove a drop-in folder once it is empty.
            if os.path.dirname(path).endswith(".service.d"):
                files.remove_empty_folder(os.path.dirname(path))
            return
        with files.open_folder(os.path.dirname(path)) as folder:
            files.rename_into_place(folder, os.path.basename(staged), os.path.basename(path))

    def _finish_removal(self, old_history: History) -> History | None:
        """Finish an interrupted return to the original files if all of them are back. Otherwise, return None.

        `undo.pyz` is gone by then, so its user can't repeat it, and undoing it would bring back every managed file.
        """
        pending, origin = old_history["pending"], old_history["origin"]
        if pending is None:
            return None
        try:
            staged_history = pending["staged"][0]
            new_history: History = json.loads(files.read(staged_history, MAX_FILE_SIZE))
            is_complete = not history.applied(new_history) and all(
                path_states.are_equal(path, self.state_of(path, state["kind"] == "checkout"), origin[path])
                for path, state in pending["before"].items()
            )
        except (OSError, ValueError, LookupError, TypeError, GenerationError):
            return None
        if not is_complete:
            return None
        if self.finish is not None:
            with contextlib.suppress(GenerationError):
                self.finish(list(pending["before"]))
        self.save(new_history)
        files.remove(staged_history)
        self._remove_unused(old_history, new_history)
        return new_history

    def _undo(self, old_history: History) -> History:
        """Undo the pending change, if there is one, and return the resulting history.

        If a file can't be restored, the others are still tried, and PartialChangeError is raised at the end.
        """
        pending = old_history["pending"]
        if pending is None:
            return old_history
        for path in pending["staged"]:
            with contextlib.suppress(OSError):
                files.remove(path)
        before = pending["before"]
        errors: list[str] = []
        for path, state in path_states.in_safe_order(before):
            try:
                if not path_states.are_equal(path, self.state_of(path, state["kind"] == "checkout"), state):
                    staged = _staging_path(path)
                    self._stage(path, staged, state)
                    self._put_in_place(path, staged, state)
            except (OSError, GenerationError, ReleaseError) as exc:
                error = f"{path} could not be restored ({exc})"
                if "sha256" in state:
                    error += f"; a copy of its content is in {self._path('blobs', state['sha256'])}"
                errors.append(error)
        if errors:
            raise PartialChangeError(errors)
        if self.finish is not None:
            with contextlib.suppress(GenerationError):
                self.finish(list(before))
        new_history: History = {**old_history, "pending": None}
        self.save(new_history)
        self._remove_unused(old_history, new_history)
        return new_history

    def _path(self, *names: str) -> str:
        return os.path.join(self.folder, *names)

    def _read_history(self) -> History:
        path = self._path("history.json")
        try:
            stored = json.loads(files.read(path, MAX_FILE_SIZE))
        except (FileNotFoundError, NotADirectoryError):
            stored = None
        except (OSError, ValueError) as exc:
            raise GenerationError(f"{path} can't be read: {exc}; move it away to continue without it") from exc
        try:
            is_current = bool(stored) and formats.check_version(stored, FORMAT, default=2) == FORMAT
        except ValueError as exc:
            raise GenerationError(f"{path}: {exc}") from exc
        return t.cast(History, stored) if is_current else self._with_first_format(stored)

    def _with_first_format(self, later: History | None) -> History:
        """Merge the history of the second release, if there is one, with that of the first."""
        try:
            first = legacy_history.read(self.folder)
        except (OSError, ValueError, KeyError) as exc:
            records_folder = self._path(LEGACY_RECORDS_FOLDER)
            raise GenerationError(
                f"{records_folder} can't be read: {exc!r}; move it away to continue without it"
            ) from exc
        if first:
            first["origin"].update(self._edited_sources(first))
        if later is None or first is None:
            return later or first or {"records": [], "origin": {}, "pending": None}
        return legacy_history.merge(first, later, lambda path, digest: self._can_restore(path, digest, later))

    def only_seeds_differ(self, current: PathState, stored: PathState) -> bool:
        """Return whether a source file and its stored copy differ only in their seed lists."""
        from .._release.seed_edit import same_except_seeds

        try:
            return current["kind"] == "file" and same_except_seeds(
                self.content(current["sha256"]), self.content(stored["sha256"])
            )
        except OSError:
            return False

    def _edited_sources(self, first: History) -> PathStates:
        """Return the original states of the files whose seeds the first release edited, unless they changed since."""
        originals: PathStates = {}
        for path, backup in legacy_history.find_backups(first["origin"]):
            with contextlib.suppress(OSError, GenerationError):
                state = self.state_of(path)
                before: PathState = {**state, "sha256": self.remember(files.read(backup, MAX_FILE_SIZE)), "seeds": True}
                if path not in originals and self.only_seeds_differ(state, before):
                    originals[path] = before
        return originals

    def _can_restore(self, path: str, digest: str, later: History) -> bool:
        """Return whether the content of `path` with this digest is stored, or can be derived from a later version."""
        if digest in self.contents or os.path.exists(self._path("blobs", digest)):
            return True
        after = later["origin"].get(path)
        with contextlib.suppress(OSError, GenerationError):
            state = after if after and after["kind"] == "file" else self.state_of(path)
            if state["kind"] == "file":
                return any(
                    self.remember(candidate) == digest
                    for candidate in legacy_history.possible_originals(self.content(state["sha256"]))
                )
        return False

    def _convert(self) -> None:
        """Convert the history of an earlier release to the current format."""
        if os.path.isdir(self._path(LEGACY_RECORDS_FOLDER)):
            converted = self._read_history()
            self._write_contents(
                digest for digest in self._missing_digests(converted["origin"]) if digest in self.contents
            )
            self.save(converted)
            # The second release writes a history without a version. If it runs again, these records must not be merged
            # a second time.
            with contextlib.suppress(OSError):
                os.rename(self._path(LEGACY_RECORDS_FOLDER), self._path(f"{LEGACY_RECORDS_FOLDER}-read"))

    def _remove_unused(self, old_history: History, new_history: History) -> None:
        """Delete the contents that only `old_history` refers to.

        Unknown files stay. Another release may have written them, and they may be the only copy of the original files.
        """
        with contextlib.suppress(OSError):
            for digest in history.referenced_digests(old_history) - history.referenced_digests(new_history):
                files.remove(self._path("blobs", digest))


def _checkout_state(checkout: Checkout) -> PathState:
    position = checkout.position()
    state: PathState = {"kind": "checkout", "revision": position["revision"], "branch": position["branch"]}
    return {**state, "mixed": True} if checkout.differing_files().stale else state


def _staging_path(path: str) -> str:
    return os.path.join(os.path.dirname(path), files.random_hidden_name(os.path.basename(path)))


def _serialize(new_history: History) -> bytes:
    return json.dumps({**new_history, formats.KEY: FORMAT}, indent=1, sort_keys=True).encode("utf-8")
