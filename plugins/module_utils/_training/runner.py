# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a declared training, one iteration at a time. It needs no controller, and acts only on its own node.

The runner reads its entry again between iterations, and only changes the version there. It exits once the training is
finished, has failed, or is to stop.
"""

from __future__ import annotations

import contextlib
import json
import os
import time
import typing as t
from pathlib import Path

from .._release import environment_programs
from .._ringrift import layout, metrics
from . import records, repair, supervision, trial, variables
from .records import Entry, FailureKind, State, Version
from .variables import Variables

#: A declared training stops, or returns to the version that has worked, after this many failed iterations in a row.
MAX_FAILURES = 3
RETRY_SECONDS, POLL_SECONDS = 30.0, 1.0
# The tests of CUDA and of the work folder each have this many seconds.
TEST_SECONDS = 300.0
# RingRift's worker claims nothing while a command line has `train_`. This process ends with the runner.
CORDON = "ringrift-p2p-train_runner/cat"


def loop_command(version: Version, work: str, folder: str | None = None, *options: str) -> list[str]:
    """Return the command line for one iteration from the best network in `work`. `folder` is another work folder."""
    program = [_python(version), f"{version['code']}/{layout.TRAINING_LOOP}"]
    places = [layout.MODEL_OPTION, f"{work}/{layout.BEST_NETWORK}", layout.WORK_FOLDER_OPTION, folder or work]
    return [*program, *places, *layout.ONE_ITERATION, *version["options"], *options]


def _python(version: Version) -> str:
    return f"{version['code']}/venv/bin/python"


def _text(path: Path) -> str | None:
    with contextlib.suppress(FileNotFoundError):
        return path.read_text(encoding="utf-8", errors="replace")
    return None


def active_entry() -> Entry | None:
    """Return the node's entry, or None if the training is to stop."""
    entry = records.entry_of(_text(Path(records.ENTRY)))
    if entry is None or entry["is_stopping"] or os.path.lexists(records.STOP):
        return None
    return entry


def last_row(work: Path) -> metrics.Row | None:
    """Return the last iteration that has finished in a work folder. Raises OSError."""
    return metrics.last_row(repair.read_metrics(work))


@contextlib.contextmanager
def as_root() -> t.Iterator[None]:
    """Use root's rights for the duration of the block, if the process has kept them."""
    _real, effective, saved = os.getresuid()
    os.seteuid(saved)
    try:
        yield
    finally:
        os.seteuid(effective)


class Runner:
    """The training of one placement. Its programs inherit `lock`. `image` has the variables of a container's image."""

    def __init__(self, entry: Entry, lock: int, image: Variables | None = None) -> None:
        self.base, self.work = Path(entry["base"]), Path(records.work_folder(entry))
        self.state = records.state_of(entry, _text(self.base / records.STATE))
        self._scratch, self._log = self.base / records.TRIAL, Path(records.log_file(entry))
        self._user, self._lock, self._image = entry["user"], lock, image or {}

    def run(self, may_continue: t.Callable[[], bool] = lambda: True) -> None:
        """Work until there is nothing left to do. Raises OSError, after which it can be called again."""
        while (entry := active_entry()) and entry["placement"] == self.state["placement"]:
            self._store_state()
            self._repair()
            if not may_continue() or self._finished_iteration() >= entry["iterations"]:
                return
            untried, version = records.untried_version(entry, self.state), self.state["version"]
            if untried:
                pause = self._try_on_gpu(untried, entry)
            elif version and not self.state["error"]:
                pause = self._iterate(version)
            else:
                return
            self._store_state()
            time.sleep(pause)

    def try_again(self) -> None:
        """Give a training that has failed another chance. A reboot may have removed the cause."""
        if self.state["error"]:
            self._forget_failures()
            self.state.update({"error": "", "rejected": None, "rejection": ""})

    def record_iteration(self) -> None:
        """Trust the version in use, because it has finished an iteration."""
        self.state.update({"trusted": self.state["version"], "failures": 0, "failure": "", "failure_kind": ""})

    def _store_state(self) -> None:
        repair.replace(self.base / records.STATE, json.dumps(self.state).encode())

    def _note(self, text: str) -> None:
        supervision.note(self._log, text)

    # --- iterations ---

    def _finished_iteration(self) -> int:
        row = last_row(self.work)
        return row.iteration if row else 0

    def _repair(self) -> None:
        if copy := repair.cut_torn_row(self.work):
            self._note(f"moved a torn last row of the metrics to {copy}")
        repair.restore_best_network(self.work)

    def _iterate(self, version: Version) -> float:
        """Run one iteration if the GPU works, and return the pause that should follow."""
        self.state["gpu_error"] = self._gpu_error(version)
        if self.state["gpu_error"]:
            return RETRY_SECONDS / 2
        self._store_state()
        before, kills, watch = last_row(self.work), supervision.oom_kills(), supervision.HangWatch(self.work)
        self._note(f"starting an iteration after {self._finished_iteration()}, on the commit {version['commit'][:7]}")
        status, error = self._execute(version, loop_command(version, str(self.work)), watch.poll)
        # Only a new row shows success, because a failed iteration also exits with 0.
        if last_row(self.work) not in (before, None):
            self.record_iteration()
            self._note(f"finished iteration {self._finished_iteration()}")
            return 0.0
        if watch.has_hung:
            self._count_failure(version, "hang", f"the loop wrote nothing for {supervision.STALL_SECONDS / 3600:g} h")
            return 0.0
        self._count_failure(version, *_failure(status, error, kills))
        return 0.0 if self.state["error"] else RETRY_SECONDS

    def _count_failure(self, version: Version, kind: FailureKind, failure: str) -> None:
        """Record a failed iteration. After the last one, return to the trusted version, or give up."""
        self.state.update({"failures": self.state["failures"] + 1, "failure": failure, "failure_kind": kind})
        self._note(f"the iteration has failed: {failure}")
        if kind != "files" and self.state["failures"] < MAX_FAILURES:
            return
        reason = failure if kind == "files" else f"{MAX_FAILURES} iterations in a row have failed: {failure}"
        trusted = self.state["trusted"]
        if trusted is None or records.is_same(trusted, version):
            self.state["error"] = reason
            return
        self._forget_failures()
        self.state.update({"version": trusted, "rejected": version, "rejection": reason})
        self._note(f"returning to the version that has worked, on the commit {trusted['commit'][:7]}")

    def _forget_failures(self) -> None:
        """Reset the count of failures, and move the loop's own aside. With three of them, it would not play again."""
        record = self.work / f"{layout.METRICS}{layout.SKIP_SUFFIX}"
        with contextlib.suppress(FileNotFoundError):
            record.rename(f"{record}.{int(time.time())}")
        self.state.update({"failures": 0, "failure": "", "failure_kind": ""})

    # --- trials ---

    def _try_on_gpu(self, version: Version, entry: Entry) -> float:
        """Try a version unless the machine's GPU fails, and return the pause that should follow."""
        error, in_use = self._gpu_error(version), self.state["version"]
        with_gpu = in_use if in_use and in_use["gpus"] else None
        if error and with_gpu and not self._gpu_error(with_gpu):
            # The fault is in the new version, unless the GPU has only just become ready.
            with trial.exclusive(entry):
                self._record_trial(version, entry, self._gpu_error(version) or self._trial_error(version))
            error = ""
        elif not error:
            self.state["gpu_error"] = ""
            self._store_state()
            with trial.exclusive(entry):
                self._record_trial(version, entry, self._trial_error(version))
        self.state["gpu_error"] = error
        return RETRY_SECONDS / 2 if error else 0.0

    def _is_cancelled(self) -> bool:
        return active_entry() is None

    def _record_trial(self, version: Version, entry: Entry, error: str) -> None:
        if self._is_cancelled():
            return
        state, is_declared = self.state, version == entry["version"]
        if is_declared:
            state.update({"rejected": version if error else None, "rejection": error})
        if not error:
            self._forget_failures()
            state.update({"version": version, "error": ""})
        elif state["version"] is None:
            has_fallback = is_declared and state["trusted"] and not records.is_same(state["trusted"], version)
            state["error"] = "" if has_fallback else error
        self._note(error or "the trial has passed")

    def _trial_error(self, version: Version) -> str:
        """Return why a version can't continue the training, or an empty string."""
        self._note(f"starting the trial of the commit {version['commit'][:7]}")
        if self.state["version"] is None or self.state["error"]:
            self._forget_failures()
        check = loop_command(version, str(self.work), None, layout.CHECK_OPTION)
        if error := self._test(version, check):
            return f"the loop refuses its options or its files: {error}"
        if records.is_same(version, self.state["version"]):
            return ""
        clock = supervision.Stopwatch()
        for games in trial.GAMES:
            with trial.scratch_folder(self._scratch), trial.unchanged_code(version["code"]):
                error = self._play_trial(version, games, clock)
                error = trial.network_problem(self._scratch, self.work / layout.BEST_NETWORK) or error
                if not trial.may_lack_positions(self._scratch):
                    break
            self._note(f"the trainer has failed on the positions of {games} games")
        return f"the trial has failed: {error}" if error else ""

    def _play_trial(self, version: Version, games: int, clock: supervision.Stopwatch) -> str:
        kills, options = supervision.oom_kills(), (layout.GAMES_OPTION, str(games), *layout.TRIAL_OPTIONS)

        def is_over() -> bool:
            return trial.has_passed(self._scratch) or clock.seconds() >= trial.TRIAL_SECONDS or self._is_cancelled()

        command = loop_command(version, str(self.work), str(self._scratch), *options)
        status, error = self._execute(version, command, is_over, self._scratch)
        if trial.has_passed(self._scratch):
            return ""
        if clock.seconds() >= trial.TRIAL_SECONDS:
            return f"it has not reached its evaluation within {trial.TRIAL_SECONDS / 60:g} min"
        return _failure(status, error, kills)[1]

    # --- programs ---

    def _gpu_error(self, version: Version) -> str:
        """Return why CUDA does not work in an environment that was built for a GPU. The loop would use the CPU."""
        command = [_python(version), "-c", environment_programs.OPTIMIZER_STEP, environment_programs.ONLY_CUDA]
        error = self._test(version, command) if version["gpus"] else ""
        return f"CUDA does not work: {error}" if error else ""

    def _test(self, version: Version, command: list[str]) -> str:
        """Run a short program, and return its error."""
        clock = supervision.Stopwatch()
        status, error = self._execute(version, command, lambda: clock.seconds() >= TEST_SECONDS)
        if status and clock.seconds() >= TEST_SECONDS:
            return f"the test has not finished within {TEST_SECONDS:g} s"
        return error if status else ""

    def _own_variables(self, version: Version) -> Variables:
        if not version["variables"]:
            return {}
        with as_root():
            return t.cast(Variables, json.loads(Path(variables.path_of(version["variables"])).read_bytes()))

    def _execute(
        self, version: Version, command: list[str], is_over: t.Callable[[], bool], scratch: Path | None = None
    ) -> tuple[int, str]:
        """Run a program until it exits or `is_over`, and return its status and its error. A trial has `scratch`."""
        own = self._own_variables(version)
        values = {**variables.combined(self._user, self._image, own), "PYTHONPATH": version["code"]}
        program = supervision.Program(
            command,
            # The trainer leaves a checkpoint in its working folder.
            folder=str(scratch or version["code"]),
            variables=trial.variables(scratch, values) if scratch else values,
            secret_values=variables.secret_values(self._image, own),
            lock=self._lock,
            lifetime=int(2 * trial.TRIAL_SECONDS) + 1 if scratch else 0,
        )
        return supervision.run(program, self._log, is_over, POLL_SECONDS)


class MoveTrial(Runner):
    """Tries a training on a machine that does not have it yet. It starts no iteration, and stores no state."""

    def __init__(self, entry: Entry, state: State, work: str, image: Variables, own: Variables) -> None:
        super().__init__(entry, -1, image)
        self.state, self.work, self._scratch = state, Path(work), self.base / records.MOVE_TRIAL
        self._entry, self._own = entry, own
        self._is_superseded: t.Callable[[], bool] | None = None

    def prove(self) -> State:
        """Return the state with the version that has passed, or with the error. Raises OSError."""
        with trial.exclusive(self._entry) as self._is_superseded:
            self._repair()
            while version := records.untried_version(self._entry, self.state):
                error = self._gpu_error(version) or self._trial_error(version)
                if self._is_cancelled():
                    raise OSError("a later trial on the machine has replaced this run's")
                self._record_trial(version, self._entry, error)
        return self.state

    def _is_cancelled(self) -> bool:
        return self._is_superseded is not None and self._is_superseded()

    def _execute(
        self, version: Version, command: list[str], is_over: t.Callable[[], bool], scratch: Path | None = None
    ) -> tuple[int, str]:
        return super()._execute(version, command, lambda: is_over() or self._is_cancelled(), scratch)

    def _own_variables(self, version: Version) -> Variables:
        return self._own


def _failure(status: int, error: str, earlier_oom_kills: int) -> tuple[FailureKind, str]:
    """Return how a loop has failed, from its exit status and its quoted output."""
    if supervision.oom_kills() > earlier_oom_kills:
        return "memory", "the kernel has killed the loop or its trainer for lack of memory (an OOM kill)"
    if status < 0:
        return "signal", supervision.describe_signal(-status, earlier_oom_kills)
    if status == layout.REFUSED_FILES:
        return "files", f"the loop refuses its files: {error}"
    return "error" if status else "discarded", error
