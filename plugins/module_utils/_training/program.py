# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The runner's process: it takes its locks and the user's rights, and keeps working while the disk is full."""

from __future__ import annotations

import contextlib
import os
import pwd
import subprocess
import time
from pathlib import Path

from . import records, runner, startup, supervision, variables
from .records import Entry
from .variables import Variables


def become(name: str, keeps_root: bool = False) -> None:
    """Give this process the rights of a user, with the groups that may own the GPU's devices.

    With `keeps_root`, `runner.as_root` still works. The programs that the process starts never get root's rights.
    """
    user = pwd.getpwnam(name)
    if os.geteuid() != user.pw_uid:
        os.initgroups(name, user.pw_gid)
        os.setresgid(user.pw_gid, user.pw_gid, user.pw_gid)
        os.setresuid(user.pw_uid, user.pw_uid, 0 if keeps_root else user.pw_uid)
    os.environ.update(HOME=user.pw_dir, USER=name, LOGNAME=name)


def main() -> int:
    """Run the node's training, unless another runner with the same program does."""
    entry, path = runner.active_entry(), f"{records.FOLDER}/{records.RUNNER}"
    if entry is None:
        return 0
    program = os.open(path, os.O_RDONLY)
    if not supervision.try_lock(program):
        return 0
    image = variables.of_image(entry)
    become(entry["user"], keeps_root=True)
    with subprocess.Popen([runner.CORDON], executable="cat", stdin=subprocess.PIPE):
        work_until_done(entry, image, program)
    return startup.REPLACED if _is_replaced(program) else 0


def _is_replaced(program: int) -> bool:
    return os.fstat(program).st_nlink == 0


def work_until_done(entry: Entry, image: Variables, program: int) -> None:
    """Run the training, and try again after each error in writing its files. `program` is the runner's open file."""
    lock, training = None, None

    def may_continue() -> bool:
        # The runner has just written its state.
        _publish_write_error("")
        return not _is_replaced(program)

    with contextlib.ExitStack() as stack:
        while runner.active_entry():
            try:
                if training is None:
                    # A second descriptor would wait for the lock of the first.
                    lock = lock or stack.enter_context(open(f"{entry['base']}/{records.LOCK}", "ab"))
                    training = _take_over(entry, lock.fileno(), image)
                training.run(may_continue)
                break
            except OSError as error:
                _publish_write_error(str(error))
                time.sleep(runner.RETRY_SECONDS)
    _publish_write_error("")


def _take_over(entry: Entry, lock: int, image: Variables) -> runner.Runner:
    """Return the training once no earlier runner has it, nor a loop that has outlived its runner. Raises OSError.

    Such a loop may finish its iteration, unless it hangs. A trial's result is lost with its runner.
    """
    work = Path(records.work_folder(entry))
    before, watch = runner.last_row(work), supervision.HangWatch(work)
    while not supervision.try_lock(lock):
        startup.kill_orphans(entry, records.TRIAL)
        if watch.poll():
            startup.kill_orphans(entry, entry["name"])
        time.sleep(runner.POLL_SECONDS)
    training = runner.Runner(entry, lock, image)
    if runner.last_row(work) not in (before, None):
        training.record_iteration()
    training.try_again()
    return training


def _publish_write_error(error: str) -> None:
    """Replace the error that checks report. Every user can write to its folder, so the file is created anew."""
    with contextlib.suppress(OSError), runner.as_root():
        if os.path.lexists(records.WRITE_ERROR):
            os.unlink(records.WRITE_ERROR)
        if error:
            with open(records.WRITE_ERROR, "x", encoding="utf-8") as stream:
                stream.write(error)
