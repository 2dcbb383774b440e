# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads processes from `/proc`, and sends signals to them.

A signal is sent through a pidfd that is opened before the process is identified, so it can't reach another process that
has reused the PID.
"""

from __future__ import annotations

import contextlib
import ctypes
import errno
import os
import re
import select
import signal
import time
import typing as t
from stat import S_ISDIR

from . import privileges

StopSignal = t.Literal["TERM", "KILL"]
# This is the largest possible PID (PID_MAX_LIMIT on Linux).
PID_LIMIT = 4194304
_KERNEL_THREAD_FLAG = 0x00200000
_SNAPSHOT_ATTEMPTS = 5
# These are how long to wait for a process to finish `exec`, and the interval between two reads, in seconds.
_EXEC_TIMEOUT, _EXEC_POLL_INTERVAL = 2.0, 0.001
_TCP_LISTEN = "0A"
_PIDFD_SEND_SIGNAL, _PIDFD_OPEN = 424, 434


class Stat(t.NamedTuple):
    """The fields of `/proc/PID/stat` that the collection uses."""

    state: str
    ppid: int
    kernel_thread: bool
    threads: int
    # The start time is in clock ticks since boot.
    start_ticks: int

    @property
    def exited(self) -> bool:
        """Whether the process has exited."""
        return _has_exited(self.state, self.threads)


class Process(t.NamedTuple):
    """A snapshot of one process. A value that can't be read is None."""

    pid: int
    ppid: int
    state: str
    threads: int
    kernel_thread: bool
    # If the PID is that of a thread, this is the process that it belongs to.
    thread_of: int | None
    start_ticks: int
    # The start time is in epoch seconds.
    started_at: float
    uid: int
    argv: list[str] | None
    executable: str | None
    cgroup: str
    cwd: str | None
    pid_namespace: str | None

    @property
    def exited(self) -> bool:
        """Whether the process has exited."""
        return _has_exited(self.state, self.threads)


class _MemoryLayout(t.NamedTuple):
    """The fields of `/proc/PID/stat` that `exec` changes."""

    # This is false for kernel threads and zombies.
    has_memory: bool
    # This is 0 until `exec` has loaded the program, and 1 if the reader may not see addresses.
    code_start: int
    arguments: range
    environment: range


def _has_exited(state: str, threads: int) -> bool:
    # A process whose main thread has exited looks like a zombie while its other threads still run.
    return state in ("X", "x") or (state == "Z" and threads <= 1)


# --- parsing: pure ---------------------------------------------------------------------------------------------------


def parse_stat(content: bytes) -> Stat | None:
    """Parse `/proc/PID/stat`. The command name in it may contain spaces, parentheses and newlines."""
    fields = content[content.rfind(b")") + 1 :].split()
    if b")" not in content or len(fields) < 20:
        return None
    try:
        return Stat(
            state=fields[0].decode("ascii"),
            ppid=int(fields[1]),
            kernel_thread=bool(int(fields[6]) & _KERNEL_THREAD_FLAG),
            threads=int(fields[17]),
            start_ticks=int(fields[19]),
        )
    except ValueError:
        return None


def parse_arguments(content: bytes) -> list[str]:
    """Split `/proc/PID/cmdline` into arguments. Bytes that are not UTF-8 become surrogates."""
    if not content:
        return []
    return [part.decode("utf-8", "surrogateescape") for part in content.rstrip(b"\0").split(b"\0")]


def parse_environment(content: bytes) -> dict[str, str]:
    """Parse `/proc/PID/environ`. Bytes that are not UTF-8 become surrogates."""
    pairs = (part.decode("utf-8", "surrogateescape").partition("=") for part in content.split(b"\0") if part)
    return {name: value for name, separator, value in pairs if separator}


def parse_cgroup(text: str) -> str | None:
    """Return the path in `/proc/PID/cgroup` that contains the unit, from the unified hierarchy or from systemd's."""
    paths: dict[str, str] = {}
    for line in text.splitlines():
        _number, controllers, path = (line.split(":", 2) + ["", ""])[:3]
        paths[controllers] = path
    return max((paths.get("") or "", paths.get("name=systemd") or ""), key=len) or None


def unit_of(cgroup: str | None) -> str | None:
    """Return the innermost systemd unit in a cgroup path."""
    units = re.findall(r"/([^/]+\.(?:service|scope))(?=/|$)", cgroup or "")
    return units[-1] if units else None


def is_system_service(cgroup: str | None, service: str) -> bool:
    """Return whether a cgroup is that of a system service. Any user can give their own service the same name."""
    return any(unit_of(line) == f"{service}.service" and "/user@" not in line for line in (cgroup or "").splitlines())


# --- reading ---------------------------------------------------------------------------------------------------------


_Value = t.TypeVar("_Value")


def _read_as_owner(read: t.Callable[[str], _Value], path: str) -> _Value | None:
    """Call `read` on a path, and retry as the owner of the process if access is denied. Return None on failure.

    Root in a container may lack CAP_SYS_PTRACE, and can then read some files only as the owner of the process.
    """
    try:
        return read(path)
    except PermissionError:
        pass
    except OSError:
        return None
    try:
        owner = os.stat(os.path.dirname(path))
        with privileges.acting_as(privileges.Actor(owner.st_uid, owner.st_gid)):
            return read(path)
    except OSError:
        return None


def _read_file(path: str) -> bytes:
    with open(path, "rb", 0) as stream:
        return stream.read()


def _read_or_none(path: str) -> bytes | None:
    return _read_as_owner(_read_file, path)


def _memory_layout(folder: str) -> _MemoryLayout | None:
    """Return the memory layout of a process, or None if the kernel does not report it."""
    try:
        fields = _read_file(f"{folder}/stat").rpartition(b")")[2].split()
        arguments_start, arguments_end, environment_start, environment_end = map(int, fields[45:49])
        return _MemoryLayout(
            has_memory=int(fields[20]) > 0,
            code_start=int(fields[23]),
            arguments=range(arguments_start, arguments_end),
            environment=range(environment_start, environment_end),
        )
    except (OSError, ValueError):
        return None


def _read_after_exec(path: str) -> bytes:
    """Read `cmdline` or `environ` of a process, and wait if the process is in the middle of `exec`.

    Both files are empty while the kernel loads the new program, and a read that overlaps with `exec` can be cut short.
    Raises TimeoutError, which is an OSError, if no complete read succeeds in time.
    """
    folder, name = os.path.split(path)
    deadline = time.monotonic() + _EXEC_TIMEOUT
    while True:
        layout = _memory_layout(folder)
        content = _read_file(path)
        if layout == _memory_layout(folder):
            if content or layout is None or not layout.has_memory:
                return content
            region = layout.environment if name == "environ" else layout.arguments
            if layout.code_start > 1 and not region:
                # The program is loaded, and it was started with an empty list, for example by `env -i`.
                return content
        if time.monotonic() >= deadline:
            raise TimeoutError(errno.ETIMEDOUT, "the process did not finish exec", path)
        time.sleep(_EXEC_POLL_INTERVAL)


def _read_link(path: str) -> str | None:
    """Return the target of a link, without the ` (deleted)` that the kernel appends for a deleted file."""
    target = _read_as_owner(os.readlink, path)
    return None if target is None else re.sub(r" \(deleted\)\Z", "", target)


def pids(procfs: str = "/proc") -> list[int]:
    """List the PIDs of all processes."""
    try:
        return sorted(int(name) for name in os.listdir(procfs) if name.isdigit())
    except OSError:
        return []


def stat(pid: int, procfs: str = "/proc") -> Stat | None:
    """Return the state of a process, or None if it does not exist or is hidden."""
    return parse_stat(_read_or_none(f"{procfs}/{pid}/stat") or b"")


def start_ticks(pid: int, procfs: str = "/proc") -> int | None:
    """Return the start time of a process in clock ticks since boot, or None if it has exited.

    The PID and the start time together identify a process.
    """
    status = stat(pid, procfs)
    return None if status is None or status.exited else status.start_ticks


def ticks_to_epoch_seconds(ticks: int) -> float:
    """Convert clock ticks since boot to epoch seconds."""
    return time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + ticks / os.sysconf("SC_CLK_TCK")


def raw_arguments(pid: int, procfs: str = "/proc") -> bytes | None:
    """Return the content of `/proc/PID/cmdline`, or None if it can't be read. Waits for an `exec` in progress."""
    return _read_as_owner(_read_after_exec, f"{procfs}/{pid}/cmdline")


def raw_environment(pid: int, procfs: str = "/proc") -> bytes | None:
    """Return the content of `/proc/PID/environ`, or None if it can't be read. Waits for an `exec` in progress."""
    return _read_as_owner(_read_after_exec, f"{procfs}/{pid}/environ")


def arguments(pid: int, procfs: str = "/proc") -> list[str] | None:
    """Return the command line of a process, or None if it can't be read."""
    content = raw_arguments(pid, procfs)
    return None if content is None else parse_arguments(content)


def environment(pid: int, procfs: str = "/proc") -> dict[str, str]:
    """Return the environment that a process was started with, or an empty one if it can't be read.

    It may contain secrets, so mask it before you show it.
    """
    return parse_environment(raw_environment(pid, procfs) or b"")


def command_name(pid: int, procfs: str = "/proc") -> str:
    """Return the name of the program that a process runs, truncated to 15 characters."""
    return (_read_or_none(f"{procfs}/{pid}/comm") or b"").decode("utf-8", "replace").strip()


def open_files(pid: int, procfs: str = "/proc") -> list[str]:
    """List the open files of a process (`/path`, `socket:[inode]`). The list is empty if they are hidden."""
    folder = f"{procfs}/{pid}/fd"
    descriptors = _read_as_owner(os.listdir, folder) or []
    return [target for target in (_read_link(f"{folder}/{descriptor}") for descriptor in descriptors) if target]


def descriptor_target(pid: int, descriptor: int, procfs: str = "/proc") -> str | None:
    """Return what a file descriptor of a process refers to, or None if it is closed or hidden."""
    return _read_link(f"{procfs}/{pid}/fd/{descriptor}")


def reopen(pid: int, descriptor: int, flags: int, procfs: str = "/proc") -> int | None:
    """Open the file behind a descriptor of a process, even a deleted one. Return None if it is closed or hidden."""
    return _read_as_owner(lambda path: os.open(path, flags), f"{procfs}/{pid}/fd/{descriptor}")


def process(pid: int, procfs: str = "/proc") -> Process | None:
    """Return a consistent snapshot of a process. It is read again if the process changes during the read.

    The result is None if the process does not exist or can't be read. Use `exists` to distinguish the two.
    """
    folder = f"{procfs}/{pid}"
    for _attempt in range(_SNAPSHOT_ATTEMPTS):
        before = stat(pid, procfs)
        if before is None:
            return None
        status = _read_or_none(f"{folder}/status") or b""
        thread_group = re.search(rb"^Tgid:\s*([0-9]+)", status, re.MULTILINE)
        command_line = raw_arguments(pid, procfs)
        try:
            uid = os.stat(folder).st_uid
        except OSError:
            return None
        snapshot = Process(
            pid=pid,
            **before._asdict(),
            thread_of=int(thread_group.group(1)) if thread_group and int(thread_group.group(1)) != pid else None,
            started_at=ticks_to_epoch_seconds(before.start_ticks),
            uid=uid,
            argv=None if command_line is None else parse_arguments(command_line),
            executable=_read_link(f"{folder}/exe"),
            cgroup=(_read_or_none(f"{folder}/cgroup") or b"").decode("utf-8", "replace"),
            cwd=_read_link(f"{folder}/cwd"),
            pid_namespace=_read_link(f"{folder}/ns/pid") or _namespace_from_status(status, procfs),
        )
        after = stat(pid, procfs)
        if after and after.start_ticks == before.start_ticks and raw_arguments(pid, procfs) == command_line:
            return snapshot
    return None


def _namespace_from_status(status: bytes, procfs: str) -> str | None:
    """Return this process's PID namespace if the process with this `status` is in it too, and otherwise None.

    In a container, not even root may read the namespace of a process that has changed its user, as the keeper does.
    But `NSpid` is public, and lists a single PID if the process is in the namespace that `procfs` belongs to.
    """
    statuses = (status, _read_or_none(f"{procfs}/self/status") or b"")
    is_shared = all(re.search(rb"^NSpid:[ \t]*[0-9]+$", text, re.MULTILINE) for text in statuses)
    return pid_namespace(procfs) if is_shared else None


def running_units(procfs: str = "/proc") -> set[str | None]:
    """Return the systemd units that have a running process, whatever state systemd reports for them."""
    return {
        unit_of((_read_or_none(f"{procfs}/{pid}/cgroup") or b"").decode("utf-8", "replace")) for pid in pids(procfs)
    }


def exists(pid: int) -> bool:
    """Return whether a process has this PID, even one that the mount option `hidepid` hides."""
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    except (PermissionError, OverflowError):
        return True
    return True


def ancestry(procfs: str = "/proc") -> list[int]:
    """List the PIDs of this process and its ancestors."""
    chain: list[int] = []
    pid = os.getpid()
    while pid > 0 and pid not in chain:
        chain.append(pid)
        status = stat(pid, procfs)
        pid = status.ppid if status else 0
    return chain


def boot_id(procfs: str = "/proc") -> str | None:
    """Return the unique ID of the machine's current boot."""
    content = _read_or_none(f"{procfs}/sys/kernel/random/boot_id")
    return content.decode("ascii", "replace").strip() if content else None


def pid_namespace(procfs: str = "/proc") -> str | None:
    """Return the PID namespace of this process. A PID is only meaningful within its namespace."""
    return _read_link(f"{procfs}/self/ns/pid")


def listening_sockets(port: int) -> dict[str, int]:
    """Return the owner of each socket (`socket:[inode]`) that listens on a TCP port in this network namespace."""
    sockets = {}
    for table in ("tcp", "tcp6"):
        content = (_read_or_none(f"/proc/self/net/{table}") or b"").decode("ascii", "replace")
        for line in content.splitlines()[1:]:
            fields = line.split()
            if len(fields) > 9 and fields[3] == _TCP_LISTEN and int(fields[1].rpartition(":")[2], 16) == port:
                sockets[f"socket:[{fields[9]}]"] = int(fields[7])
    return sockets


# --- signals ---------------------------------------------------------------------------------------------------------


def _system_call(number: int, *arguments: t.Any) -> int:
    call = ctypes.CDLL(None, use_errno=True).syscall
    call.restype = ctypes.c_long
    result = int(call(ctypes.c_long(number), *arguments))
    if result < 0:
        code = ctypes.get_errno()
        raise OSError(code, os.strerror(code))
    return result


def open_pidfd(pid: int) -> int:
    """Open a descriptor that refers to a process. Raises OSError, with ESRCH if the process has exited.

    Where pidfds are forbidden, as in containers of Docker before 20.10, this opens the process's folder in `/proc`
    instead. Nothing can be read through that descriptor once the process has exited.
    """
    try:
        if hasattr(os, "pidfd_open"):
            return os.pidfd_open(pid)
        return _system_call(_PIDFD_OPEN, ctypes.c_int(pid), ctypes.c_uint(0))
    except OSError as exc:
        if exc.errno not in (errno.EPERM, errno.ENOSYS):
            raise
    try:
        return os.open(f"/proc/{pid}", os.O_RDONLY | os.O_DIRECTORY)
    except FileNotFoundError:
        raise ProcessLookupError(errno.ESRCH, os.strerror(errno.ESRCH)) from None


def send_signal(pidfd: int, signal_number: int) -> None:
    """Send a signal to the process behind a descriptor from `open_pidfd`. Raises OSError."""
    if _is_folder(pidfd):
        if not _is_running(pidfd):
            raise ProcessLookupError(errno.ESRCH, os.strerror(errno.ESRCH))
        os.kill(int(os.path.basename(os.readlink(f"/proc/self/fd/{pidfd}"))), signal_number)
    elif hasattr(signal, "pidfd_send_signal"):
        signal.pidfd_send_signal(pidfd, signal_number)
    else:
        _system_call(
            _PIDFD_SEND_SIGNAL,
            ctypes.c_int(pidfd),
            ctypes.c_int(signal_number),
            ctypes.c_void_p(None),
            ctypes.c_uint(0),
        )


def wait_for_exit(pidfd: int, timeout: float) -> bool:
    """Wait up to `timeout` seconds for a process to exit, and return whether it has."""
    if _is_folder(pidfd):
        deadline = time.monotonic() + timeout
        while _is_running(pidfd) and time.monotonic() < deadline:
            time.sleep(0.05)
        return not _is_running(pidfd)
    poll = select.poll()
    poll.register(pidfd, select.POLLIN)
    return bool(poll.poll(timeout * 1000))


def _is_folder(pidfd: int) -> bool:
    return S_ISDIR(os.fstat(pidfd).st_mode)


def _is_running(folder: int) -> bool:
    """Return whether the process behind an open folder in `/proc` is still running. A zombie is not."""
    try:
        with open(os.open("stat", os.O_RDONLY, dir_fd=folder), "rb") as stream:
            return stream.read().rpartition(b")")[2].split()[0] not in (b"Z", b"X")
    except OSError:
        return False


@contextlib.contextmanager
def _open_process(pid: int, ticks: int) -> t.Iterator[int]:
    """Open a pidfd for the process with this PID and start time.

    Raises ProcessLookupError if the process has exited, and OSError for other failures.
    """
    pidfd = open_pidfd(pid)
    try:
        # The start time is checked after the descriptor is open, so the descriptor can't refer to a later process with
        # this PID.
        if start_ticks(pid) != ticks:
            raise ProcessLookupError(errno.ESRCH, os.strerror(errno.ESRCH))
        yield pidfd
    finally:
        os.close(pidfd)


def terminate(
    pid: int, ticks: int, is_expected: t.Callable[[], bool], stop_timeout: float, kill_timeout: float
) -> tuple[StopSignal | None, str | None]:
    """Terminate the process with this PID and start time: send SIGTERM, and SIGKILL after `stop_timeout`.

    No signal is sent unless `is_expected` confirms that the process still runs the expected program. Returns the last
    signal sent (TERM, KILL, or None if there was none), and the reason if the process is still running. Raises OSError,
    except for ESRCH.
    """
    last_signal = None
    try:
        with _open_process(pid, ticks) as pidfd:
            if not is_expected():
                return None, "the process now runs a different program"
            for name, timeout in (("TERM", stop_timeout), ("KILL", kill_timeout)):
                send_signal(pidfd, getattr(signal, f"SIG{name}"))
                last_signal = t.cast(StopSignal, name)
                if wait_for_exit(pidfd, timeout):
                    return last_signal, None
    except ProcessLookupError:
        return last_signal, None
    return last_signal, "it survived SIGKILL, because it is in uninterruptible sleep"


def signal_process(pid: int, ticks: int, signal_number: int) -> bool:
    """Send a signal to the process with this PID and start time, and return whether it existed. Raises OSError."""
    try:
        with _open_process(pid, ticks) as pidfd:
            send_signal(pidfd, signal_number)
    except ProcessLookupError:
        return False
    return True
