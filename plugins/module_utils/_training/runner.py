# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a declared training, one iteration at a time. It needs no controller, and acts only on its own node.

It reads its entry again between iterations, and only changes the code or the options there. It exits once the training
is finished, has failed, or is to stop.
"""

from __future__ import annotations

import contextlib
import fcntl
import hashlib
import json
import os
import pwd
import re
import shutil
import signal
import subprocess
import time
import typing as t
from pathlib import Path

from .._ringrift import layout
from . import records
from .records import Entry, Version

#: A declared training stops after this many iterations in a row without a result.
MAX_FAILURES = 3
RETRY_SECONDS, POLL_SECONDS, LOG_BYTES = 30.0, 1.0, 64 * 1024
# RingRift's worker claims nothing while a command line has `train_`. This process ends with the runner.
CORDON = "ringrift-p2p-train_runner/cat"
_ERROR = re.compile(r"\b(ERROR|CRITICAL)\b|\w(Error|Exception):|: error: ")


def loop_command(version: Version, work: str, folder: str | None = None, *options: str) -> list[str]:
    """Return the command line for one iteration from the best network in `work`. `folder` is another work folder."""
    program = [f"{version['code']}/venv/bin/python", f"{version['code']}/{layout.TRAINING_LOOP}"]
    places = [layout.MODEL_OPTION, f"{work}/{layout.BEST_NETWORK}", layout.WORK_FOLDER_OPTION, folder or work]
    return [*program, *places, *layout.ONE_ITERATION, *version["options"], *options]


def _text(path: Path) -> str | None:
    with contextlib.suppress(FileNotFoundError):
        return path.read_text(encoding="utf-8")
    return None


def _entry() -> Entry | None:
    """Return the entry, or None if the training is to stop."""
    entry: Entry | None = records.load(_text(Path(records.ENTRY)))
    return None if entry is None or entry["is_stopping"] or os.path.lexists(records.STOP) else entry


def _replace(path: Path, content: bytes) -> None:
    temporary = path.with_name(f"{path.name}.new")
    with temporary.open("wb") as stream:
        stream.write(content)
        stream.flush()
        os.fsync(stream.fileno())
    temporary.replace(path)


class Runner:
    """The training of one placement. Its programs inherit `lock`, so one that outlives it delays the next runner."""

    def __init__(self, entry: Entry, lock: int) -> None:
        self.base, self.work = Path(entry["base"]), Path(records.work_folder(entry))
        self.state = records.state_of(entry, _text(self.base / records.STATE))
        self._log, self._lock = Path(records.log_file(entry)), lock

    def run(self) -> None:
        """Work until there is nothing left to do. Raises OSError."""
        while (entry := _entry()) and entry["placement"] == self.state["placement"]:
            self._repair_promotion()
            version = self.state["version"]
            if self._last_row().get("iteration", 0) >= entry["iterations"]:
                return
            if records.is_pending(entry, self.state):
                self._try(entry["version"])
            elif version is None or self.state["error"]:
                return
            else:
                self._iterate(version)
            _replace(self.base / records.STATE, json.dumps(self.state).encode())
            if self.state["failures"] and not self.state["error"]:
                time.sleep(RETRY_SECONDS)

    def _last_row(self) -> dict[str, t.Any]:
        """Return the last row that can be read. The loop refuses a damaged one itself."""
        for line in reversed((_text(self.work / layout.METRICS) or "").splitlines()):
            with contextlib.suppress(TypeError, ValueError):
                return dict(json.loads(line))
        return {}

    def _repair_promotion(self) -> None:
        """Finish a promotion. The loop writes its row before it replaces the best network."""
        row, best = self._last_row(), self.work / layout.BEST_NETWORK
        with contextlib.suppress(FileNotFoundError, KeyError):
            digest = row["training"]["evaluation_identity"]["candidate"]
            if row["promoted"] and hashlib.sha256(best.read_bytes()).hexdigest() != digest:
                candidate = best.with_name(f"{layout.CANDIDATE_PREFIX}{row['iteration']:03}.pth").read_bytes()
                if hashlib.sha256(candidate).hexdigest() == digest:
                    _replace(best, candidate)

    def _iterate(self, version: Version) -> None:
        """Run one iteration. Only a new row shows its success, because a failed one also exits with 0."""
        before = self._last_row()
        status, error = self._execute(version, loop_command(version, str(self.work)))
        self.state["failures"] = 0 if self._last_row() != before else self.state["failures"] + 1
        if status == layout.REFUSED_FILES:
            self.state["error"] = f"the loop refuses its files: {error}"
        elif self.state["failures"] >= MAX_FAILURES:
            self.state["error"] = f"{MAX_FAILURES} iterations in a row have failed: {error}"

    def _try(self, version: Version) -> None:
        """Use a version if it accepts its options and the work folder, and passes its trial."""
        current = self.state["version"]
        if current is None or self.state["error"]:
            self._forget_failures()
        status, error = self._execute(version, loop_command(version, str(self.work), None, layout.CHECK_OPTION))
        rejection = f"the loop refuses its options or its files: {error}" if status else ""
        if not rejection and current != {**version, "attempt": current["attempt"] if current else ""}:
            rejection = self._trial(version)
        if _entry() is None:
            # The trial may have been cut short.
            return
        self.state.update({"rejected": version if rejection else None, "rejection": rejection})
        if not rejection:
            self._forget_failures()
            self.state.update({"version": version, "failures": 0, "error": ""})

    def _trial(self, version: Version) -> str:
        """Play a few games in a scratch folder, and return the error if the loop can't export them."""
        folder = self.base / records.TRIAL

        def has_data() -> bool:
            return any(layout.DATA_FILE.fullmatch(path.name) for path in folder.glob("*"))

        shutil.rmtree(folder, ignore_errors=True)
        command = loop_command(version, str(self.work), str(folder), *layout.TRIAL_OPTIONS)
        _status, error = self._execute(version, command, lambda: has_data() or _entry() is None)
        has_passed = has_data()
        shutil.rmtree(folder, ignore_errors=True)
        return "" if has_passed else f"the trial has failed: {error}"

    def _forget_failures(self) -> None:
        """Move the loop's record of failures aside. With three of them, it would not play again."""
        record = self.work / f"{layout.METRICS}{layout.SKIP_SUFFIX}"
        with contextlib.suppress(FileNotFoundError):
            record.rename(f"{record}.{int(time.time())}")

    def _execute(
        self, version: Version, command: list[str], is_over: t.Callable[[], bool] = lambda: False
    ) -> tuple[int, str]:
        """Run the loop until it exits or `is_over`. Return its status, and the lines of its output to quote."""
        variables = {**os.environ, **layout.LOOP_VARIABLES, "PYTHONPATH": version["code"]}
        with self._log.open("a+b") as log:
            start = log.tell()
            try:
                process = subprocess.Popen(
                    command,
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=log,
                    cwd=version["code"],
                    env=variables,
                    pass_fds=[self._lock],
                    start_new_session=True,
                )
            except OSError as error:
                return 1, str(error)
            while process.poll() is None and not is_over():
                time.sleep(POLL_SECONDS)
            # A child of the loop would keep the GPU's memory.
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            status = process.wait()
            log.seek(max(start, os.fstat(log.fileno()).st_size - LOG_BYTES))
            lines = log.read().decode("utf-8", "replace").strip().splitlines()
        quoted = list(filter(_ERROR.search, lines))[-2:] or [*lines[-1:], f"its exit status was {status}"]
        return status, " / ".join(line.strip()[:300] for line in quoted)


def become(name: str) -> None:
    """Give this process the rights of a user, with the groups that may own the GPU's devices."""
    user = pwd.getpwnam(name)
    if os.geteuid() != user.pw_uid:
        os.initgroups(name, user.pw_gid)
        os.setresgid(user.pw_gid, user.pw_gid, user.pw_gid)
        os.setresuid(user.pw_uid, user.pw_uid, user.pw_uid)
    os.environ.update(HOME=user.pw_dir, USER=name, LOGNAME=name)


def main() -> int:
    """Run the node's training, unless another runner does."""
    entry, folder = _entry(), os.open(records.FOLDER, os.O_RDONLY)
    if entry is None:
        return 0
    try:
        fcntl.flock(folder, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return 0
    become(entry["user"])
    with (
        subprocess.Popen([CORDON], executable="cat", stdin=subprocess.PIPE),
        open(f"{entry['base']}/{records.LOCK}", "ab") as lock,
    ):
        fcntl.flock(lock, fcntl.LOCK_EX)
        while True:
            # A full disk may keep it from writing its state, and checks report that disk.
            with contextlib.suppress(OSError):
                Runner(entry, lock.fileno()).run()
                return 0
            time.sleep(RETRY_SECONDS)
