# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One orchestrator per host: stale locks, the supervisor's claim, the flock and the port, in the order of the field."""

from __future__ import annotations

import fcntl
import json
import logging
import os
import socket
import time
from datetime import datetime, timezone

from ringrift_node._locks import cleaning, content
from ringrift_node._node import command, files, procfs

# The field takes a claim for live while its last_health_check is younger than this (seconds).
FIELD_CLAIM_AGE = 600.0
GRACE = 5.0

log = logging.getLogger("ringrift_p2p")


class Refused(Exception):
    """This start must not go on; the message says who is in the way and what to do."""


def _read(path: str) -> bytes:
    try:
        return files.read(path, content.CONTENT_LIMIT)
    except OSError:
        return b""


def is_orchestrator(argv: list | None) -> bool:
    """Whether a command line is a Python interpreter running p2p_orchestrator.py, not one that merely mentions it."""
    return command.kind_of(argv) == command.ORCHESTRATOR


def _folder_of(process: procfs.Process) -> str:
    """The folder that an orchestrator works in: the one that it was given, else the one above its script's."""
    argv, cwd = process.argv or [], process.cwd or "/"
    path = os.path.dirname(os.path.dirname(os.path.join(cwd, command.script_of(argv)[1] or "")))
    for place, word in enumerate(argv):
        if word.startswith("--ringrift-path"):
            path = os.path.join(cwd, word.partition("=")[2] or "".join(argv[place + 1 : place + 2]))
    return os.path.realpath(path)


def _end(process: procfs.Process) -> str | None:
    """End an orchestrator, gracefully first. Why it still runs, or None."""

    def is_it() -> bool:
        return is_orchestrator(procfs.arguments(process.pid))

    try:
        return procfs.terminate(process.pid, process.start_ticks, is_it, GRACE, GRACE)[1]
    except OSError as problem:
        return problem.strerror


def _iso(now: float) -> str:
    return datetime.fromtimestamp(now, timezone.utc).replace(tzinfo=None).isoformat() + "Z"


def field_claim_refusal(held: bytes, now: float) -> str | None:
    """Why the software in the field would not start beside this claim, or None."""
    try:
        claim = json.loads(held)
        pid, checked = int(claim["pid"]), str(claim["last_health_check"])
        age = now - datetime.fromisoformat(checked.rstrip("Z")).replace(tzinfo=timezone.utc).timestamp()
        if pid <= 0 or claim.get("managed_by") == "none" or age >= FIELD_CLAIM_AGE:
            return None
        # It takes a process of somebody else for gone, too.
        os.kill(pid, 0)
    except (OSError, ValueError, OverflowError, KeyError, TypeError):
        return None
    return f"pid {pid} ({claim.get('managed_by')}), last health check {checked}"


class Locks:
    """What this process holds of its host. `acquire` takes it or raises Refused, `release` gives it back."""

    def __init__(self, settings) -> None:
        self._settings = settings
        self._claim = os.path.join(settings.coordination_dir, content.CLAIM)
        self._lock = os.path.join(settings.coordination_dir, content.ORCHESTRATOR_LOCK)
        self._flock: int | None = None
        self._claimed: dict | None = None
        # That of the HTTP port, bound.
        self.socket: socket.socket | None = None
        self.cleaned: list[str] = []

    def acquire(self) -> None:
        """Take all of it. Raises Refused or OSError; what is held until then is for `release`."""
        settings = self._settings
        os.makedirs(settings.coordination_dir, exist_ok=True)
        os.makedirs(settings.state_dir, exist_ok=True)
        self._check_claim()
        self._end_others()
        self._take_flock()
        self._bind()
        if not settings.ignore_supervisor:
            manager = "master_loop" if settings.managed_by_master_loop else "manual"
            self._claimed = {"managed_by": manager, "pid": os.getpid(), "started_at": _iso(time.time())}
            self.refresh()

    def _check_claim(self) -> None:
        settings = self._settings
        reason = field_claim_refusal(_read(self._claim), time.time()) if settings.no_lock_cleanup else self._clean()
        if reason and not (settings.force_supervisor or settings.ignore_supervisor):
            raise Refused(f"{self._claim}: this node is claimed: {reason}; end that, or start with --force-supervisor")

    def _clean(self) -> str | None:
        """Free stale locks. Why the claim is not free then, or None."""
        settings, claimed = self._settings, None
        logs = os.path.join(settings.ringrift_path, "logs")
        for found in cleaning.clean(settings.coordination_dir, logs, port=settings.port):
            path, verdict, action, reason = (found[key] for key in ("path", "verdict", "action", "reason"))
            if action != "none":
                self.cleaned.append(path)
                log.warning("lock %s: %s, %s (%s)", path, verdict, action, reason)
            if os.path.basename(path) == content.CLAIM and (
                verdict in ("held", "foreign", "unreadable") or action == "failed"
            ):
                claimed = reason
        return claimed

    def _holder(self) -> int | None:
        """The process that the lock file names."""
        return content.parse_pid(_read(self._lock))

    def _end_others(self) -> None:
        """End the lock's holder and, with --kill-duplicates, all orchestrators of this folder."""
        settings = self._settings
        if not (settings.kill_duplicates or settings.force_takeover):
            return
        holder, here = self._holder(), os.path.realpath(settings.ringrift_path)
        orchestrators = [pid for pid in procfs.pids() if pid != os.getpid() and is_orchestrator(procfs.arguments(pid))]
        for process in filter(None, map(procfs.process, orchestrators)):
            if process.pid == holder or (settings.kill_duplicates and _folder_of(process) == here):
                left = _end(process)
                if left:
                    raise Refused(f"process {process.pid} is another orchestrator: {left}; end it as its owner")
                log.warning("ended process %d, a duplicate", process.pid)

    def _take_flock(self) -> None:
        self._flock = os.open(self._lock, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC | os.O_NOFOLLOW, 0o644)
        try:
            fcntl.flock(self._flock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Refused(
                f"{self._lock}: another orchestrator runs here, process {self._holder() or 'unknown'}; end it, or "
                "start with --kill-duplicates"
            ) from None
        os.ftruncate(self._flock, 0)
        os.pwrite(self._flock, b"%d" % os.getpid(), 0)

    def _bind(self) -> None:
        settings = self._settings
        self.socket = socket.socket(socket.AF_INET6 if ":" in settings.host else socket.AF_INET, socket.SOCK_STREAM)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            self.socket.bind((settings.host, settings.port))
        except OSError as problem:
            raise Refused(
                f"port {settings.port} at {settings.host}: {problem.strerror}; end what listens there"
            ) from None

    def refresh(self) -> None:
        """Say in the claim that this process lives; to be called well within ten minutes."""
        if self._claimed is not None:
            self._claimed["last_health_check"] = _iso(time.time())
            files.write(self._claim, json.dumps(self._claimed).encode())

    def release(self) -> None:
        """Free the claim if it is this process's, and close the lock, whose file stays."""
        claim = content.parse_claim(_read(self._claim)) if self._claimed is not None else None
        if claim is not None and claim.pid == os.getpid():
            try:
                files.write(self._claim, content.free_claim(time.time()))
            except OSError as problem:
                log.warning("%s: not released: %s", self._claim, problem)
        if self.socket is not None:
            self.socket.close()
        if self._flock is not None:
            os.close(self._flock)
