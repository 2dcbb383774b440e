# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the history of generations, and changes files together with the history."""

from __future__ import annotations

import contextlib
import json
import os
import stat
import typing as t

from .._node import files, formats, rights
from .._release.checkout import Checkout
from .._release.rules import ReleaseError
from . import entries, first_format, history, states
from .entries import GenerationError
from .history import History
from .states import ABSENT, State, States
from .written import FIRST_RECORDS, LARGEST_FILE

# The format of the history. The second has no number, and the first has several files, see `first_format`.
FORMAT = 3
# Runs with the changed paths when the files are in place. If it raises GenerationError, the change is undone.
Finish = t.Callable[[t.Sequence[str]], None]


class Storage:
    """`history.json` and `blobs/SHA256` in a folder that only its owner can read.

    Before the first file is changed, the history lists the change as pending. The last step renames the next version of
    the history into place. If a run is killed before that, the next run undoes its change.
    """

    def __init__(self, folder: str, finish: Finish | None = None) -> None:
        self.folder = folder
        self.finish = finish
        self.contents: dict[str, bytes] = {}

    @contextlib.contextmanager
    def opened(self, check_mode: bool) -> t.Iterator[History]:
        """The history, locked against other writers. An unfinished change of a killed run is undone first."""
        try:
            with contextlib.ExitStack() as stack:
                if not check_mode:
                    files.make_folders(os.path.dirname(self.folder))
                    files.make_folders(self._path("blobs"), 0o700)
                    stack.enter_context(files.locked(self._path("lock")))
                    self._convert()
                past = self._history()
                if past["pending"] and check_mode:
                    raise GenerationError(
                        f"{self._path('history.json')}: an earlier run was killed while it changed files. "
                        "Run without check mode to undo its changes"
                    )
                yield self._undo(past)
        except BlockingIOError as exc:
            raise GenerationError(
                f"{self._path('lock')} is held: another run is changing this node's files; wait for it to finish"
            ) from exc
        except OSError as exc:
            raise GenerationError(
                f"{self.folder} can't store generations: {exc.strerror or exc}; "
                "free some space, run as root, or set another state_dir"
            ) from exc

    def save(self, past: History) -> None:
        """Writes the history."""
        files.write(self._path("history.json"), _json(past), 0o600)

    def content(self, name: str) -> bytes:
        """The bytes that have this digest. Raises OSError."""
        if name not in self.contents:
            self.contents[name] = files.read(self._path("blobs", name), LARGEST_FILE)
        return self.contents[name]

    def remember(self, content: bytes) -> str:
        """Keeps bytes in memory for `content`, and returns their digest."""
        name = entries.digest(content)
        self.contents[name] = content
        return name

    def state_of(self, path: str, checkout: bool = False) -> State:
        """The current state of `path`. Of a folder, only a git `checkout` has a state."""
        if checkout:
            try:
                position = Checkout(path).position()
                return {"kind": "checkout", "revision": position["revision"], "branch": position["branch"]}
            except ReleaseError as exc:
                raise GenerationError(str(exc)) from exc
        try:
            found = files.status(path)
            if stat.S_ISLNK(found.st_mode):
                return {"kind": "link", "target": files.target_of(path)}
            if not stat.S_ISREG(found.st_mode):
                what = "directory" if stat.S_ISDIR(found.st_mode) else "device, socket or pipe"
                return {"kind": "other", "what": what}
            content = files.read(path, LARGEST_FILE + 1)
        except (FileNotFoundError, NotADirectoryError):
            return ABSENT.copy()
        except OSError as exc:
            raise GenerationError(
                f"{path} can't be read as the owner of its folder: {exc.strerror}; correct its owner or mode"
            ) from exc
        if len(content) > LARGEST_FILE:
            raise GenerationError(
                f"{path} is too large to back up (more than {LARGEST_FILE} bytes); move it away first"
            )
        return self.file_with(content, stat.S_IMODE(found.st_mode), rights.Actor(found.st_uid, found.st_gid))

    def file_with(self, content: bytes, mode: int, owner: rights.Actor) -> State:
        """The state of a file with this content, which is kept in memory."""
        name = self.remember(content)
        return {"kind": "file", "sha256": name, "mode": f"{mode:04o}", "uid": owner.uid, "gid": owner.gid}

    def change(self, before: States, after: States, past: History, later: History) -> None:
        """Changes all files and the history, or nothing. New files are written beside their place, then renamed."""
        self._write_contents(self._not_written(before))
        new = self._not_written(after)
        staged = {path: _beside(path) for path in after}
        spare = _beside(self._path("history.json"))
        blobs = [self._path("blobs", name) for name in new]
        past = {**past, "pending": {"before": before, "staged": [spare, *staged.values(), *blobs]}}
        self.save(past)
        path = self._path("history.json")
        with files.opened_folder(self.folder) as own:
            try:
                self._write_contents(new)
                files.create(own, os.path.basename(spare), _json(later), 0o600)
                for path, state in after.items():
                    self._stage(path, staged[path], state)
                for path, state in states.in_safe_order(after):
                    self._put_in_place(path, staged[path], state)
                if self.finish is not None:
                    self.finish(list(after))
                files.land(own, os.path.basename(spare), "history.json")
            except (OSError, GenerationError, ReleaseError) as exc:
                self._undo(past)
                if isinstance(exc, GenerationError):
                    raise
                if isinstance(exc, ReleaseError):
                    raise GenerationError(f"{exc}; nothing was changed") from exc
                raise GenerationError(f"{path} can't be written: {exc.strerror or exc}; nothing was changed") from exc
        self._remove_unused(past, later)

    def _not_written(self, group: States) -> list[str]:
        """The digests of contents that are not stored yet."""
        names = dict.fromkeys(state["sha256"] for state in group.values() if state["kind"] == "file")
        return [name for name in names if not os.path.exists(self._path("blobs", name))]

    def _write_contents(self, names: t.Iterable[str]) -> None:
        for name in names:
            files.write(self._path("blobs", name), self.content(name), 0o600)

    def _stage(self, path: str, staged: str, state: State) -> None:
        if state["kind"] in ("absent", "checkout"):
            return
        files.make_folders(os.path.dirname(path))
        with files.opened_folder(os.path.dirname(path)) as folder:
            name = os.path.basename(staged)
            if state["kind"] == "link":
                files.create_link(folder, name, state["target"])
            else:
                owner = rights.Actor(state["uid"], state["gid"])
                files.create(folder, name, self.content(state["sha256"]), int(state["mode"], 8), owner)

    def _put_in_place(self, path: str, staged: str, state: State) -> None:
        if state["kind"] == "checkout":
            Checkout(path).switch(state["revision"], state["branch"])
            return
        if state["kind"] == "absent":
            files.remove(path)
            # Don't leave an empty folder of drop-ins behind.
            if os.path.dirname(path).endswith(".service.d"):
                files.remove_empty_folder(os.path.dirname(path))
            return
        with files.opened_folder(os.path.dirname(path)) as folder:
            files.land(folder, os.path.basename(staged), os.path.basename(path))

    def _undo(self, past: History) -> History:
        """The history after its pending change, if any, is undone.

        Raises GenerationError at the end if a file can't be restored.
        """
        pending = past["pending"]
        if pending is None:
            return past
        for path in pending["staged"]:
            with contextlib.suppress(OSError):
                files.remove(path)
        before = pending["before"]
        faults: list[str] = []
        for path, state in states.in_safe_order(before):
            try:
                if not states.same(path, self.state_of(path, state["kind"] == "checkout"), state):
                    staged = _beside(path)
                    self._stage(path, staged, state)
                    self._put_in_place(path, staged, state)
            except (OSError, GenerationError, ReleaseError) as exc:
                copy = self._path("blobs", state.get("sha256", "none"))
                faults.append(f"{path} could not be restored ({exc}); a copy of its content is in {copy}")
        if faults:
            raise GenerationError(faults)
        if self.finish is not None:
            with contextlib.suppress(GenerationError):
                self.finish(list(before))
        later: History = {**past, "pending": None}
        self.save(later)
        self._remove_unused(past, later)
        return later

    def _path(self, *names: str) -> str:
        return os.path.join(self.folder, *names)

    def _history(self) -> History:
        path = self._path("history.json")
        try:
            found = json.loads(files.read(path, LARGEST_FILE))
        except (FileNotFoundError, NotADirectoryError):
            found = None
        except (OSError, ValueError) as exc:
            raise GenerationError(f"{path} can't be read: {exc}; move it away to continue without it") from exc
        try:
            is_current = bool(found) and formats.number(found, FORMAT, without=2) == FORMAT
        except ValueError as exc:
            raise GenerationError(f"{path}: {exc}") from exc
        return t.cast(History, found) if is_current else self._with_first_format(found)

    def _with_first_format(self, later: History | None) -> History:
        """The history of the second release, if there is one, combined with that of the first."""
        try:
            first = first_format.read(self.folder)
        except (OSError, ValueError, KeyError) as exc:
            place = self._path(FIRST_RECORDS)
            raise GenerationError(f"{place} can't be read: {exc!r}; move it away to continue without it") from exc
        if first:
            first["origin"].update(self._edited_sources(first))
        if later is None or first is None:
            return later or first or {"records": [], "origin": {}, "pending": None}
        return first_format.combined(first, later, lambda path, name: self._can_restore(path, name, later))

    def only_seeds_differ(self, found: State, kept: State) -> bool:
        """Whether source and its stored copy differ only in their lists of seeds."""
        from .._release.seed_edit import same_except_seeds

        try:
            return found["kind"] == "file" and same_except_seeds(
                self.content(found["sha256"]), self.content(kept["sha256"])
            )
        except OSError:
            return False

    def _edited_sources(self, first: History) -> States:
        """The original state of source whose seeds the first release edited, unless it was changed since then."""
        found: States = {}
        for path, copy in first_format.backups(first["origin"]):
            with contextlib.suppress(OSError, GenerationError):
                state = self.state_of(path)
                before: State = {**state, "sha256": self.remember(files.read(copy, LARGEST_FILE)), "seeds": True}
                if path not in found and self.only_seeds_differ(state, before):
                    found[path] = before
        return found

    def _can_restore(self, path: str, name: str, later: History) -> bool:
        """Whether the content `name` of `path` is stored, or can be restored from a later content."""
        if name in self.contents or os.path.exists(self._path("blobs", name)):
            return True
        after = later["origin"].get(path)
        with contextlib.suppress(OSError, GenerationError):
            state = after if after and after["kind"] == "file" else self.state_of(path)
            if state["kind"] == "file":
                return any(
                    self.remember(item) == name
                    for item in first_format.possible_originals(self.content(state["sha256"]))
                )
        return False

    def _convert(self) -> None:
        """Converts the history of an earlier release to today's format."""
        if os.path.isdir(self._path(FIRST_RECORDS)):
            past = self._history()
            self._write_contents(name for name in self._not_written(past["origin"]) if name in self.contents)
            self.save(past)
            # The second release writes a history without a number. If it runs again, these must not be read once more.
            with contextlib.suppress(OSError):
                os.rename(self._path(FIRST_RECORDS), self._path(f"{FIRST_RECORDS}-read"))

    def _remove_unused(self, past: History, later: History) -> None:
        """Deletes contents that only the `past` history refers to.

        Unknown files stay. Another release may have written them, and they may be the only copy of the original files.
        """
        with contextlib.suppress(OSError):
            for name in history.contents_used(past) - history.contents_used(later):
                files.remove(self._path("blobs", name))


def _beside(path: str) -> str:
    return os.path.join(os.path.dirname(path), files.hidden_name(os.path.basename(path)))


def _json(past: History) -> bytes:
    return json.dumps({**past, formats.KEY: FORMAT}, indent=1, sort_keys=True).encode("utf-8")
