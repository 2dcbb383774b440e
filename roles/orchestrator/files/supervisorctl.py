# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Accepts the commands of supervisorctl in a container that has moved from supervisord to the keeper.

Usage: python3 -I /etc/ringrift/supervisorctl [-c FILE] status|pid|start|stop|restart|shutdown [ringrift-p2p]

The output and the exit statuses are those of supervisorctl. Managed by ringrift.p2p; changes made here are replaced.
"""

from __future__ import annotations

import argparse
import contextlib
import os
import re
import signal
import subprocess
import sys
import time
import typing as t

FOLDER = os.path.dirname(os.path.abspath(__file__))
NAME = "ringrift-p2p"
ORCHESTRATOR = re.compile(r"(.*[/.])?p2p_orchestrator(\.py)?")
START_TIMEOUT, STOP_TIMEOUT = 30.0, 100.0
# Exit statuses.
FAILED, NOT_RUNNING, NO_SUCH_PROGRAM = 1, 3, 4


class Process(t.NamedTuple):
    pid: int
    parent: int
    name: str
    arguments: list[str]
    age: int


class Service(t.NamedTuple):
    # The loop of the on-start script, then the keeper. Until the next restart, it may still be supervisord.
    supervisors: list[Process]
    orchestrator: Process | None


def processes() -> t.Iterator[Process]:
    """Yield the processes that are running."""
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/stat", "rb") as stat:
            name, _bracket, rest = stat.read().partition(b"(")[2].rpartition(b")")
            with open(f"/proc/{pid}/cmdline", "rb") as command:
                arguments = os.fsdecode(command.read()).split("\0")
            fields = rest.split()
            age = time.clock_gettime(time.CLOCK_BOOTTIME) - int(fields[19]) / os.sysconf("SC_CLK_TCK")
            if fields[0] != b"Z":
                yield Process(int(pid), int(fields[1]), os.fsdecode(name), arguments, int(age))


def find_service() -> Service:
    """Find the processes that keep the orchestrator running, and the orchestrator."""
    running = list(processes())
    loops = [item for item in running if item.arguments[1:3] == [f"{FOLDER}/on-start", "keep"]]
    programs = (["-I", f"{FOLDER}/keeper"], ["-I", f"{FOLDER}/supervisord"])
    parents = [item for item in running if item.arguments[1:3] in programs and "--watch" not in item.arguments]
    orchestrators = [
        item
        for item in running
        if any(item.parent == parent.pid for parent in parents)
        and any(ORCHESTRATOR.fullmatch(word) for word in item.arguments[:4])
    ]
    # The keeper's forks named keeper-copy adopt jobs, and outlive it.
    supervisors = [*loops, *(item for item in parents if item.name != "keeper-copy")]
    return Service(supervisors, min(orchestrators, key=lambda item: item.age, default=None))


def wait_until(condition: t.Callable[[Service], object], timeout: float) -> bool:
    """Return whether the condition holds within `timeout` seconds."""
    deadline = time.monotonic() + timeout
    while not condition(find_service()):
        if time.monotonic() > deadline:
            return False
        time.sleep(0.2)
    return True


def status() -> tuple[str, int]:
    supervisors, orchestrator = find_service()
    if orchestrator is None:
        return (f"{NAME:<32} STARTING", 0) if supervisors else (f"{NAME:<32} STOPPED   Not started", NOT_RUNNING)
    minutes, seconds = divmod(orchestrator.age, 60)
    return f"{NAME:<32} RUNNING   pid {orchestrator.pid}, uptime {minutes // 60}:{minutes % 60:02}:{seconds:02}", 0


def start() -> tuple[str, int]:
    if find_service().supervisors:
        return f"{NAME}: ERROR (already started)", 0
    subprocess.run([f"{FOLDER}/on-start"], check=False)
    if wait_until(lambda service: service.orchestrator, START_TIMEOUT):
        return f"{NAME}: started", 0
    return f"{NAME}: ERROR (spawn error); see /var/log/ringrift/orchestrator.log", FAILED


def stop() -> tuple[str, int]:
    supervisors = find_service().supervisors
    # After the timeout the keeper is killed, which kills the orchestrator, as supervisord did.
    for number, timeout in ((signal.SIGTERM, STOP_TIMEOUT), (signal.SIGKILL, 5.0)):
        for process in find_service().supervisors:
            with contextlib.suppress(ProcessLookupError):
                os.kill(process.pid, number)
        if wait_until(lambda service: not service.supervisors, timeout):
            return f"{NAME}: {'stopped' if supervisors else 'ERROR (not running)'}", 0
    return f"{NAME}: ERROR (it did not stop)", FAILED


def restart() -> tuple[str, int]:
    stopped, failed = stop()
    if failed:
        return stopped, failed
    started, failed = start()
    return f"{stopped}\n{started}", failed


def shutdown() -> tuple[str, int]:
    message, failed = stop()
    return (message, failed) if failed else ("Shut down", 0)


def pid(of_orchestrator: bool) -> tuple[str, int]:
    supervisors, orchestrator = find_service()
    process = orchestrator if of_orchestrator else next(iter(supervisors), None)
    return (str(process.pid), 0) if process else ("0", NOT_RUNNING)


def main() -> int:
    parser = argparse.ArgumentParser(prog="supervisorctl", description="Control the orchestrator of this container.")
    parser.add_argument("-c", "--configuration", help="ignored")
    parser.add_argument("action", choices=("status", "pid", "start", "stop", "restart", "shutdown"))
    parser.add_argument("program", nargs="?")
    options = parser.parse_args()
    if options.program not in (None, NAME, "all"):
        print(f"{options.program}: ERROR (no such process)")
        return NO_SUCH_PROGRAM
    actions = {"status": status, "start": start, "stop": stop, "restart": restart, "shutdown": shutdown}
    try:
        message, exit_status = pid(bool(options.program)) if options.action == "pid" else actions[options.action]()
    except PermissionError:
        message, exit_status = "error: permission denied; run this as root", FAILED
    print(message)
    return exit_status


if __name__ == "__main__":
    sys.exit(main())
