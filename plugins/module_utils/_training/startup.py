# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts and stops the runner, and makes it start with its machine: as a unit, or from an on-start script."""

from __future__ import annotations

import contextlib
import os
import re
import shlex
import signal
import sys
import time
import typing as t

from .._node import command, files, procfs, training_services
from .._node.files import Files
from .._ringrift import layout
from .._starts import tailscale
from .._starts.on_start_edit import BLOCK_END
from . import records
from .records import Entry

UNIT = "ringrift-p2p-training.service"
UNIT_FILE, BOOT_LINK = f"/etc/systemd/system/{UNIT}", f"/etc/systemd/system/multi-user.target.wants/{UNIT}"
SCRIPT, SUPERVISOR = f"{records.FOLDER}/launch", f"{records.FOLDER}/supervise"
NEEDRESTART_FOLDER = "/etc/needrestart/conf.d"
NEEDRESTART_EXCEPTION = f"{NEEDRESTART_FOLDER}/ringrift-p2p-training.conf"
HOOK = f"[ ! -x {SCRIPT} ] || {SCRIPT}  # added by ringrift.p2p\n"
TIMEOUT, RESTART_SECONDS = 60.0, 10
# With this exit status, systemd starts the runner's new program. In a container, that already waits for the lock.
REPLACED = 75
# A shell reports these statuses after the signals that systemd takes for a deliberate stop.
_STOPPED = [128 + number for number in (signal.SIGHUP, signal.SIGINT, signal.SIGPIPE, signal.SIGTERM)]
_UNIT = """# Managed by ringrift.p2p; changes made here are replaced.
[Unit]
Description=The declared training of ringrift.p2p
RequiresMountsFor={base}
StartLimitIntervalSec=0

[Service]
WorkingDirectory={folder}
ExecStart={runner}
Restart=on-failure
RestartSec={restart_seconds}
# The runner outlives a loop that has used up the memory.
OOMPolicy=continue

[Install]
WantedBy=multi-user.target
"""
_NEEDRESTART = """# Managed by ringrift.p2p; changes made here are replaced.
# After an automatic update, needrestart would restart the runner in the middle of an iteration.
$nrconf{override_rc}{qr(^ringrift-p2p-training)} = 0;
"""
_SCRIPT = """#!/bin/sh
# Managed by ringrift.p2p; changes made here are replaced.
exec </dev/null >/dev/null 2>&1
cd {folder} && setsid ./{supervisor} &
# The rest is for a container without an orchestrator, whose own script would do the same.
[ ! -e /etc/ringrift/on-start ] || exit 0
{tailscale}
"""
_SUPERVISOR = """#!/bin/sh
# Managed by ringrift.p2p; changes made here are replaced.
# A container has no systemd to start the runner again after a crash or a kill.
while [ -e {program} ]; do
    setsid {runner}
    case $? in {final_statuses}) exit ;; esac
    sleep {restart_seconds}
done
"""


def processes(entry: Entry, proc_root: str = "/proc") -> list[procfs.Process]:
    """Return the runner and its loop, the oldest first."""
    return _find(lambda argv: _is_runner(argv) or is_own_loop(entry, argv), proc_root)


def _find(matches: t.Callable[[t.Sequence[str]], bool], proc_root: str = "/proc") -> list[procfs.Process]:
    pids = (pid for pid in procfs.pids(proc_root) if matches(procfs.arguments(pid, proc_root) or []))
    found, namespace = [procfs.process(pid, proc_root) for pid in pids], procfs.pid_namespace(proc_root)
    live = (process for process in found if process and not process.exited and process.pid_namespace == namespace)
    return sorted(live, key=lambda process: process.start_ticks)


def _is_runner(argv: t.Sequence[str]) -> bool:
    return list(argv[-2:]) == ["-I", records.RUNNER]


def _is_loop_in(entry: Entry, names: t.Sequence[str], argv: t.Sequence[str]) -> bool:
    folder = training_services.options_of(argv).get(layout.WORK_FOLDER_OPTION)
    return folder in [f"{entry['base']}/{name}" for name in names] and training_services.role_of(argv) == "loop"


def is_own_loop(entry: Entry, argv: t.Sequence[str]) -> bool:
    """Return whether a command line is that of the runner's iteration or trial."""
    return _is_loop_in(entry, (entry["name"], records.TRIAL), argv)


def is_move_trial(argv: t.Sequence[str]) -> bool:
    """Return whether a loop's command line is that of the trial before a move, which is no training to report."""
    folder = training_services.options_of(argv).get(layout.WORK_FOLDER_OPTION, "")
    return os.path.basename(folder) in (records.MOVE_TRIAL, records.INCOMING)


def is_enabled(entry: Entry, node: Files) -> bool:
    """Return whether the runner starts with the machine."""
    if entry["hooks"]:
        return node.is_file(SCRIPT) and all(HOOK in (node.text(path) or "") for path in entry["hooks"])
    return node.is_file(UNIT_FILE) and node.link(BOOT_LINK) is not None


def enable(entry: Entry) -> None:
    """Make the runner start with the machine. Raises OSError."""
    values = {
        "folder": records.FOLDER,
        "runner": shlex.join([sys.executable, "-I", records.RUNNER]),
        "restart_seconds": RESTART_SECONDS,
    }
    if entry["hooks"]:
        statuses = "|".join(map(str, [0, REPLACED, *_STOPPED]))
        supervisor = _SUPERVISOR.format(**values, program=records.RUNNER, final_statuses=statuses)
        files.write(SUPERVISOR, supervisor.encode(), 0o755)
        # Like the runner's, its command line lacks the folder's name, which has the word `train`.
        script = _SCRIPT.format(**values, supervisor=os.path.basename(SUPERVISOR), tailscale=tailscale.START)
        files.write(SCRIPT, script.encode(), 0o755)
        for path in entry["hooks"]:
            _edit(path, with_hook)
        return
    files.write(UNIT_FILE, _UNIT.format(**values, base=shlex.quote(entry["base"])).replace("%", "%%").encode(), 0o644)
    if os.path.isdir(os.path.dirname(NEEDRESTART_FOLDER)):
        files.make_folders(NEEDRESTART_FOLDER)
        files.write(NEEDRESTART_EXCEPTION, _NEEDRESTART.encode(), 0o644)
    _run("systemctl", "daemon-reload")
    _run("systemctl", "enable", UNIT)


def disable(entry: Entry) -> None:
    """Take back what `enable` has done. Raises OSError."""
    for path in filter(os.path.exists, entry["hooks"]):
        _edit(path, lambda text: text.replace(HOOK, ""))
    if not entry["hooks"]:
        files.remove(BOOT_LINK)
        files.remove(UNIT_FILE)
        if os.path.lexists(NEEDRESTART_EXCEPTION):
            files.remove(NEEDRESTART_EXCEPTION)
        _run("systemctl", "daemon-reload")
    files.remove(SCRIPT)
    files.remove(SUPERVISOR)


def with_hook(text: str) -> str:
    """Return an on-start script that first starts the runner. The orchestrator's block keeps its place before that."""
    if HOOK in text:
        return text
    head = re.match(rf"(?s)(.*^{re.escape(BLOCK_END)}\r?\n|#![^\n]*\n)?", f"{text or '#!/bin/sh'}\n", re.MULTILINE)
    start = head[0] if head else ""
    return f"{start}{HOOK}{text[len(start) :]}"


def _edit(path: str, change: t.Callable[[str], str]) -> None:
    path, exists = os.path.realpath(path), os.path.exists(path)
    text = files.read(path, files.TEXT_LIMIT + 1).decode("utf-8", "surrogateescape") if exists else ""
    if len(text) > files.TEXT_LIMIT:
        raise OSError(f"{path} is too large for an on-start script")
    if change(text) != text:
        files.write(path, change(text).encode("utf-8", "surrogateescape"), None if exists else 0o755)


def start(entry: Entry) -> None:
    """Start the runner, unless it runs. Raises OSError."""
    _run(*([SCRIPT] if entry["hooks"] else ["systemctl", "start", UNIT]))
    # The runner exits at once if it has nothing to do.
    _wait(lambda: bool(processes(entry)), 3.0)


def kill(entry: Entry) -> None:
    """End the runner and its iteration. Raises OSError."""
    for process in processes(entry):
        # Each leads its own group. A runner would be restarted after SIGKILL.
        number = signal.SIGKILL if is_own_loop(entry, process.argv or ()) else signal.SIGTERM
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, number)
    if not _wait(lambda: not processes(entry), TIMEOUT):
        raise OSError("its processes don't end")


def kill_orphans(entry: Entry, *names: str) -> None:
    """Kill the loops in these folders of the entry's base that are not a runner's children. Raises OSError."""

    def orphans() -> list[procfs.Process]:
        loops = _find(lambda argv: _is_loop_in(entry, names, argv))
        parents = {process.pid for process in (*loops, *_find(_is_runner))}
        return [loop for loop in loops if loop.ppid not in parents]

    for loop in orphans():
        with contextlib.suppress(ProcessLookupError):
            os.killpg(loop.pid, signal.SIGKILL)
    if not _wait(lambda: not orphans(), TIMEOUT):
        raise OSError("the loop of an interrupted trial or iteration does not end")


def _wait(condition: t.Callable[[], bool], seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while not (holds := condition()) and time.monotonic() < deadline:
        time.sleep(0.1)
    return holds


def _run(*argv: str) -> None:
    result = command.run(argv, TIMEOUT)
    if result.status:
        raise OSError(f"{shlex.join(argv)} has failed: {result.errors.strip()}")
