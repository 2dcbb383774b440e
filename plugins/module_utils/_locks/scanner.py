# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds and reads lock files, and collects the facts that are needed to evaluate them. It changes nothing.

Files in a user's folder are read with that user's permissions, through the descriptor of the folder.
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import functools
import glob
import json
import os
import re
import socket
import stat
import time
import typing as t

from .._node import command, files, procfs
from .._node.privileges import acting_as
from . import content
from .evaluation import FlockState, HostFacts, LockEvaluation, LockFile, LockOwner, LockReport, evaluate_lock

DEFAULT_PORT = 8770
# This is the timeout in seconds for a complete response on loopback.
RESPONSE_TIMEOUT = 2.0
# Any other file system may be shared with other hosts, such as virtiofs or the FUSE of RunPod's network volumes.
_LOCAL_FILE_SYSTEM = re.compile(
    r"ext[234]|xfs|btrfs|zfs|f2fs|bcachefs|jfs|reiserfs|nilfs2|vfat|exfat|ntfs3?|squashfs|erofs|iso9660|ecryptfs|"
    r"overlay|aufs|(dev)?tmpfs|ramfs|rootfs|proc|sysfs|devpts|cgroup2?|"
    r"fuse(blk|ctl)|fuse\.(lxcfs|fuse-overlayfs|snapfuse|squashfuse|portal|gvfsd-fuse)"
)


class LockScanner:
    """Reads lock files. As a context manager, it opens each folder once and closes all of them on exit.

    `coordination_dir` is the folder with the orchestrator's own locks. `port` is its HTTP port, which is only probed on
    loopback, and only if the verdict on a claim depends on it. None disables that probe.
    """

    def __init__(self, coordination_dir: str | None = None, port: int | None = DEFAULT_PORT) -> None:
        self.coordination_dir = _absolute(coordination_dir) if coordination_dir else None
        self._port = port
        self._stack = contextlib.ExitStack()
        self._folders: dict[str, files.Folder] = {}

    def __enter__(self) -> LockScanner:
        return self

    def __exit__(self, *exception: object) -> None:
        self._stack.close()

    def _folder(self, path: str | None) -> files.Folder | None:
        """Return the open folder, or None if it is missing or unsafe."""
        if path and path not in self._folders:
            with contextlib.suppress(OSError):
                self._folders[path] = self._stack.enter_context(files.open_folder(path))
        return self._folders.get(path or "")

    def files(self, logs_dir: str | None = None, paths: t.Sequence[str] | None = None) -> list[LockFile]:
        """Read all lock files, and other files that match. `paths` are globs that replace `content.DEFAULT_PATHS`."""
        candidates: list[str] = []
        for folder, names in ((self.coordination_dir, content.COORDINATION_NAMES), (logs_dir, content.LOG_NAMES)):
            candidates += [os.path.join(_absolute(folder), name) for name in names if folder]
        for pattern in content.DEFAULT_PATHS if paths is None else paths:
            candidates += sorted(glob.glob(_absolute(pattern)))
        # Two patterns, or two paths of the same folder, may lead to the same file.
        lock_files: dict[tuple[int, int, str], LockFile] = {}
        for parent, name in map(os.path.split, candidates):
            open_folder = self._folder(parent)
            file = read_lock_file(open_folder, name) if open_folder else None
            if file:
                lock_files.setdefault((file.status.st_dev, file.status.st_ino, name), file)
        return list(lock_files.values())

    def context(self, lock_files: t.Sequence[LockFile]) -> HostFacts:
        """Collect the facts about the host that are needed to evaluate these files."""
        claims = [(file.format, file.claim) for file in lock_files]
        pids = {claim.pid for _format, claim in claims if claim and 0 < claim.pid <= procfs.PID_LIMIT}
        needs_port_probe = any(
            file_format in ("json", "other") and claim and claim.pid for file_format, claim in claims
        )
        folder = self._folder(self.coordination_dir)
        flock_files = [
            read_lock_file(folder, name) for name in (content.ORCHESTRATOR_LOCK, content.MANAGER_LOCK) if folder
        ]
        # An orchestrator runs as the owner of its folder, but this process may run as root.
        folder_owner = {os.fstat(folder.descriptor).st_uid} if folder else set()
        return HostFacts(
            own_pids=procfs.ancestry(),
            expected_uids=sorted({0, os.geteuid()} | folder_owner),
            owners={pid: _read_owner(pid) for pid in sorted(pids)},
            held=[file.name for file in flock_files if file and file.flock == "held"],
            port=self._port if needs_port_probe and self._port and orchestrator_responds(self._port) else None,
        )


def _absolute(path: str) -> str:
    return os.path.abspath(os.path.expanduser(path))


@functools.lru_cache(maxsize=None)
def _network_devices() -> set[str]:
    """Return the device numbers of the mounted network file systems, such as `0:52`."""
    return network_devices(files.Files().text("/proc/self/mountinfo") or "")


def network_devices(mountinfo: str) -> set[str]:
    """Return the device numbers of the file systems that may be shared, from the text of `/proc/self/mountinfo`."""
    parts = [line.partition(" - ") for line in mountinfo.splitlines()]
    kinds = {mount.split()[2]: file_system.split(" ")[0] for mount, _dash, file_system in parts}
    return {device for device, kind in kinds.items() if not _LOCAL_FILE_SYSTEM.fullmatch(kind)}


def read_lock_file(folder: files.Folder, name: str, file_format: content.Format | None = None) -> LockFile | None:
    """Read the facts about one file, or return None if it is missing.

    This follows no links, does not block on a FIFO, and reads no more than a lock can contain. The format is derived
    from the name unless it is given.
    """
    file = LockFile(folder, name, file_format or content.format_of(name))
    try:
        with acting_as(folder.actor):
            status = os.stat(name, dir_fd=folder.descriptor, follow_symlinks=False)
        device = f"{os.major(status.st_dev)}:{os.minor(status.st_dev)}"
        file = file._replace(status=status, network=device in _network_devices())
        if not stat.S_ISREG(status.st_mode) or content.is_protected(folder.path, name):
            return file
        with os.fdopen(files.open_in(folder, name), "rb", 0) as stream:
            flock = _flock_state(stream.fileno()) if file.format == "flock" else None
            data = stream.read(content.CONTENT_LIMIT + 1)
            status = os.fstat(stream.fileno())
        # A file that is larger than any lock is treated as having no owner.
        return file._replace(status=status, flock=flock, data=data if len(data) <= content.CONTENT_LIMIT else b"")
    except FileNotFoundError:
        return None
    except OSError as exc:
        return file._replace(error=exc.strerror)


def _flock_state(descriptor: int) -> FlockState:
    """Return the state of a file's flock: `held`, `free` or `unknown`.

    The check itself takes the lock for a few microseconds. A concurrent check could mistake that for an owner, so a
    held lock is tried again.
    """
    operation = fcntl.LOCK_EX
    for delay in (0.0, 0.001, 0.004):
        time.sleep(delay)
        try:
            fcntl.flock(descriptor, operation | fcntl.LOCK_NB)
            fcntl.flock(descriptor, fcntl.LOCK_UN)
            return "free"
        except OSError as exc:
            if exc.errno == errno.EBADF:
                # On NFS, an exclusive flock requires a file that is open for writing.
                operation = fcntl.LOCK_SH
            elif exc.errno not in (errno.EWOULDBLOCK, errno.EACCES):
                return "unknown"
    return "held"


def _read_owner(pid: int) -> LockOwner:
    process = procfs.process(pid)
    if process is None:
        # The mount option hidepid may hide a running process, but kill(2) still finds it.
        return LockOwner(procfs.exists(pid))
    return LockOwner(True, process, command.kind_of_process(process))


def orchestrator_responds(port: int, timeout: float = RESPONSE_TIMEOUT) -> bool:
    """Return whether an orchestrator responds to `/health` on this node, whether it is healthy or not."""
    host = command.find_local_host(port)
    deadline = time.monotonic() + timeout
    response = b""
    # If the server keeps the connection open, the data received before the timeout is used.
    with contextlib.suppress(OSError), socket.create_connection((host, port), timeout) as connection:
        # With HTTP 1.0, the body is not chunked.
        request = f"GET /health HTTP/1.0\r\nHost: localhost:{port}\r\nConnection: close\r\n\r\n"
        connection.sendall(request.encode("ascii"))
        while len(response) < content.CONTENT_LIMIT and time.monotonic() < deadline:
            connection.settimeout(max(0.001, deadline - time.monotonic()))
            block = connection.recv(8192)
            if not block:
                break
            response += block
    try:
        data = json.loads(response.partition(b"\r\n\r\n")[2].decode("utf-8"))
    except (ValueError, RecursionError):
        return False
    return response.startswith(b"HTTP/") and isinstance(data, dict) and "healthy" in data


def to_report(file: LockFile, evaluation: LockEvaluation) -> LockReport:
    """Convert the evaluation of a file to a form that can be sent as JSON."""
    return {
        # JSON can't represent file names that are not UTF-8.
        "path": os.fsencode(file.path).decode("utf-8", "backslashreplace"),
        "format": evaluation.format,
        "owner_pid": evaluation.owner_pid,
        "verdict": evaluation.verdict,
        "reason": evaluation.reason,
    }


def evaluate_all(
    coordination_dir: str | None, logs_dir: str | None, paths: t.Sequence[str] | None, port: int
) -> list[LockReport]:
    """Evaluate every lock file without changing anything."""
    with LockScanner(coordination_dir, port) as scanner:
        lock_files = scanner.files(logs_dir, paths)
        context = scanner.context(lock_files)
        return [to_report(file, evaluate_lock(file, context)) for file in lock_files]
