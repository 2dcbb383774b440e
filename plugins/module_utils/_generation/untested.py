# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a generation that no process has run from taking effect while nobody is there to roll it back.

Such a generation is written as usual, but the files with which the orchestrator has worked are copied first. The start
script runs that copy, unless somebody holds the *trial* lock: the gate during its restart, or the hook of a restart by
the operator. The copy is removed once a process works with the new files.

A copy of the start script can't undo another user, sandbox or version of the code. A generation that changes one of
these is only *staged*, and is written at the beginning of its trial.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import stat
import typing as t

from .._node import files, formats, procfs, secrets
from .._node.privileges import Actor, current_actor
from .._ringrift.launch import (
    COORDINATOR_VARIABLE,
    NODE_ID_VARIABLE,
    SEED_VARIABLES,
    TOKEN_FILE,
    TOKEN_FILE_VARIABLE,
    TOKEN_VARIABLE,
    VOTERS_VARIABLE,
)
from .._starts import processes
from .._starts.environment_files import as_environment, format_environment, parse_environment_file
from .managed_files import LAST_GOOD_FOLDER, MAX_FILE_SIZE, STAGED_GENERATION, TRIAL_LOCK
from .path_states import PathStates

FORMAT = 1
START, _COMMAND, _SETTINGS, _SECRETS, _NODE_CONF = "start", "command", "p2p.conf", "secrets.conf", "node.conf"
_TOKENS = tuple(map(os.path.basename, secrets.TOKEN_FILES))
# The start script and the files that it runs or reads, all in one folder.
START_FILES = (START, _COMMAND, _SETTINGS, _SECRETS, _NODE_CONF, *_TOKENS)
_RECORD = "record.json"
# The saved original command leaves these variables to the managed settings.
_REPLACED_VARIABLES = (COORDINATOR_VARIABLE, VOTERS_VARIABLE, NODE_ID_VARIABLE, *SEED_VARIABLES)


class UntestedOptions(t.TypedDict):
    """How to hold a generation back until its trial."""

    stage: bool
    # This is true if a restart by the operator counts as a trial.
    manual_restart: bool


class Pending(t.TypedDict):
    """A generation that awaits its trial."""

    generation: str
    manual_restart: bool


class _File(t.NamedTuple):
    text: str
    mode: int
    owner: Actor


def _read_record(path: str) -> dict[str, t.Any] | None:
    """Return the content of a record, or None if there is none that this release can read."""
    try:
        stored: dict[str, t.Any] = json.loads(files.read(path, MAX_FILE_SIZE))
        formats.check_version(stored, FORMAT)
        return stored if {"generation", "manual_restart"} <= stored.keys() else None
    except (FileNotFoundError, NotADirectoryError, ValueError, AttributeError):
        return None


def _write_record(path: str, content: t.Mapping[str, object]) -> None:
    files.write(path, json.dumps({**content, formats.KEY: FORMAT}, sort_keys=True).encode("ascii"), 0o600)


class StagedGeneration(Pending):
    """A generation that is not written yet."""

    # These are the arguments of `Store.present`, and the digests that the files of the service will have.
    arguments: dict[str, t.Any]
    service_files: dict[str, str]


class Stage:
    """The place of the staged generation, which may contain secrets. All methods may raise OSError."""

    def __init__(self, generations: str) -> None:
        self._path = os.path.join(generations, STAGED_GENERATION)

    def read(self) -> StagedGeneration | None:
        """Return the staged generation, if there is one."""
        return t.cast(StagedGeneration | None, _read_record(self._path))

    def write(self, staged: StagedGeneration) -> None:
        """Stage a generation in place of any other."""
        _write_record(self._path, staged)

    def withdraw(self) -> None:
        """Forget the staged generation, but not the run that has staged it."""
        _write_record(self._path, {"arguments": {"run": self.last_run()}})

    def last_run(self) -> str | None:
        """Return the run whose generation is staged or was withdrawn, unless files have changed since."""
        with contextlib.suppress(FileNotFoundError, NotADirectoryError, ValueError, KeyError, TypeError):
            return t.cast(str | None, json.loads(files.read(self._path, MAX_FILE_SIZE))["arguments"]["run"])
        return None

    def discard(self) -> None:
        """Forget the staged generation, if there is one."""
        if os.path.lexists(self._path):
            files.remove(self._path)


class LastGood:
    """The copy of the files with which the orchestrator has worked. All methods may raise OSError."""

    def __init__(self, generations: str) -> None:
        self._parent = os.path.dirname(generations.rstrip("/"))
        self.folder = os.path.join(self._parent, LAST_GOOD_FOLDER)

    def pending(self) -> Pending | None:
        """Return the generation that this copy stands in for, or None if there is no copy."""
        if not os.path.exists(os.path.join(self.folder, START)):
            return None
        return t.cast(Pending | None, _read_record(os.path.join(self.folder, _RECORD)))

    def set_pending(self, pending: Pending) -> None:
        """Record the generation that this copy stands in for."""
        _write_record(os.path.join(self.folder, _RECORD), pending)

    def save(self, pending: Pending, old: PathStates, new: PathStates, content: t.Callable[[str], bytes]) -> None:
        """Copy the files that have worked. `old` and `new` have the states of all START_FILES."""
        source = os.path.dirname(next(iter(old)))
        old_files, new_files = _by_name(old, content), _by_name(new, content)
        copies = _from_managed_files(old_files, new_files) if START in old_files else _from_original(new_files, source)
        self.remove()
        if not copies:
            return
        # The orchestrator's user runs the copy. Everything else in the parent folder has its own restrictive mode.
        os.chmod(self._parent, stat.S_IMODE(os.stat(self._parent).st_mode) | 0o011)
        files.make_folders(self.folder)
        os.close(self._open_lock())
        self.set_pending(pending)
        # The start script comes last, because it activates the copy.
        for name in sorted(copies, key=lambda name: name == START):
            text = (
                _redirected(copies[name].text, source, self.folder) if name in (START, _COMMAND) else copies[name].text
            )
            path = os.path.join(self.folder, name)
            files.write(path, text.encode("utf-8", "surrogateescape"), copies[name].mode, copies[name].owner)

    def remove(self) -> None:
        """Remove the copy, so that every start uses the current files."""
        if os.path.isdir(self.folder):
            for name in (*START_FILES, _RECORD):
                files.remove(os.path.join(self.folder, name))
            files.remove_empty_folder(self.folder)

    def _open_lock(self) -> int:
        descriptor = os.open(os.path.join(self._parent, TRIAL_LOCK), os.O_RDONLY | os.O_CREAT | os.O_NOFOLLOW, 0o644)
        os.fchmod(descriptor, 0o644)
        return descriptor

    @contextlib.contextmanager
    def trial(self) -> t.Iterator[None]:
        """Let starts use the current files. That ends with this process and its forks, however they exit."""
        descriptor = self._open_lock()
        try:
            fcntl.flock(descriptor, fcntl.LOCK_SH)
            yield
        finally:
            os.close(descriptor)


def _by_name(states: PathStates, content: t.Callable[[str], bytes]) -> dict[str, _File]:
    return {
        os.path.basename(path): _File(
            content(state["sha256"]).decode("utf-8", "surrogateescape"),
            int(state["mode"], 8),
            Actor(state["uid"], state["gid"]),
        )
        for path, state in states.items()
        if state["kind"] == "file"
    }


def _redirected(script: str, source: str, folder: str) -> str:
    """Return a script that runs and reads the copies, without the line that would run the copy again."""
    script = "".join(line for line in script.splitlines(True) if f"/{LAST_GOOD_FOLDER}/{START}" not in line)
    # The copy may be on a file system that is mounted with noexec.
    script = script.replace(f"exec {source}/{_COMMAND} ", f"exec /bin/sh {source}/{_COMMAND} ")
    for name in (_COMMAND, _SETTINGS, _SECRETS, _NODE_CONF):
        script = script.replace(f"{source}/{name}", f"{folder}/{name}")
    return script


def _variables(file: _File | None) -> dict[str, str]:
    return as_environment(parse_environment_file(file.text if file else ""))


def _from_managed_files(old: t.Mapping[str, _File], new: t.Mapping[str, _File]) -> dict[str, _File]:
    """Return the copies of the files of a generation."""
    copies = {name: file for name, file in old.items() if name not in _TOKENS}
    used = os.path.basename(_variables(old.get(_SETTINGS)).get(TOKEN_FILE_VARIABLE) or TOKEN_FILE)
    if _SETTINGS in old and used in _TOKENS and used in old and old[used] != new.get(used):
        # RingRift's orchestrator prefers the variable to the file, which will have another token.
        token = format_environment({TOKEN_VARIABLE: old[used].text.partition("\n")[0]})
        copies[_SETTINGS] = old[used]._replace(text=old[_SETTINGS].text + token)
    return copies


def _from_original(new: t.Mapping[str, _File], source: str) -> dict[str, _File]:
    """Return files that run the node's original command without the managed options and variables."""
    if _COMMAND not in new:
        return {}
    running = next(iter(processes.families(processes.scan())), None)
    environment = procfs.environment(running[0]["pid"]) if running else {}
    variables = {name: environment[name] for name in _REPLACED_VARIABLES if name in environment}
    preparations = [line for line in new[START].text.splitlines() if "lock_guard.pyz" in line or "ulimit" in line]
    start = "\n".join(["#!/bin/sh", *preparations, f'exec {source}/{_COMMAND} "$@"', ""])
    return {
        START: _File(start, 0o755, current_actor()),
        _COMMAND: new[_COMMAND],
        _SETTINGS: new[_COMMAND]._replace(text=format_environment(variables), mode=0o600),
    }
