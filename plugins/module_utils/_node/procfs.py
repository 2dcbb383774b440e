# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads processes from `/proc`, and sends signals to them.

A signal goes through a pidfd that is opened before the process is identified, so it can't reach another process that
has got the same PID since.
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

from . import rights

# The largest possible PID (PID_MAX_LIMIT of Linux).
PID_LIMIT = 4194304
_KERNEL_THREAD = 0x00200000
_ATTEMPTS = 5
# How long to wait for a process to finish `exec`, and the pause between two reads.
_EXEC_TIMEOUT, _EXEC_POLL_INTERVAL = 2.0, 0.001
_LISTEN = "0A"
_PIDFD_SEND_SIGNAL, _PIDFD_OPEN = 424, 434


class Stat(t.NamedTuple):
    """The content of `/proc/PID/stat`."""

    state: str
    ppid: int
    kernel_thread: bool
    threads: int
    # Clock ticks since boot.
    start_ticks: int

    @property
    def ended(self) -> bool:
        """Whether the process has ended."""
        return _ended(self.state, self.threads)


class Process(t.NamedTuple):
    """One process. Values that can't be read are None."""

    pid: int
    ppid: int
    state: str
    threads: int
    kernel_thread: bool
    # The process that a thread belongs to.
    thread_of: int | None
    start_ticks: int
    # Epoch seconds.
    started_at: float
    uid: int
    argv: list[str] | None
    executable: str | None
    cgroup: str
    cwd: str | None
    pid_namespace: str | None

    @property
    def ended(self) -> bool:
        """Whether the process has ended."""
        return _ended(self.state, self.threads)


class _MemoryLayout(t.NamedTuple):
    """The fields of `/proc/PID/stat` that `exec` changes."""

    # False for kernel threads and zombies.
    has_memory: bool
    # 0 until `exec` has loaded the program. 1 if the reader may not see addresses.
    code_start: int
    arguments: range
    environment: range


def _ended(state: str, threads: int) -> bool:
    # A process whose first thread has ended looks like a zombie while other threads still run.
    return state in ("X", "x") or (state == "Z" and threads <= 1)


# --- parsing: pure ---------------------------------------------------------------------------------------------------


def parse_stat(content: bytes) -> Stat | None:
    """Parses `/proc/PID/stat`. The command name in it may contain spaces, brackets and newlines."""
    fields = content[content.rfind(b")") + 1 :].split()
    if b")" not in content or len(fields) < 20:
        return None
    try:
        return Stat(
            state=fields[0].decode("ascii"),
            ppid=int(fields[1]),
            kernel_thread=bool(int(fields[6]) & _KERNEL_THREAD),
            threads=int(fields[17]),
            start_ticks=int(fields[19]),
        )
    except ValueError:
        return None


def parse_arguments(content: bytes) -> list[str]:
    """The words of `/proc/PID/cmdline`. Bytes that are not UTF-8 become surrogates."""
    if not content:
        return []
    return [part.decode("utf-8", "surrogateescape") for part in content.rstrip(b"\0").split(b"\0")]


def parse_environment(content: bytes) -> dict[str, str]:
    """`/proc/PID/environ` as a mapping. Bytes that are not UTF-8 become surrogates."""
    pairs = (part.decode("utf-8", "surrogateescape").partition("=") for part in content.split(b"\0") if part)
    return {name: value for name, separator, value in pairs if separator}


def parse_cgroup(text: str) -> str | None:
    """The path in `/proc/PID/cgroup` that contains the unit, from the unified hierarchy or systemd's."""
    paths: dict[str, str] = {}
    for line in text.splitlines():
        _number, controllers, path = (line.split(":", 2) + ["", ""])[:3]
        paths[controllers] = path
    return max((paths.get("") or "", paths.get("name=systemd") or ""), key=len) or None


def unit_of(cgroup: str | None) -> str | None:
    """The systemd unit in a cgroup path."""
    found = re.findall(r"/([^/]+\.(?:service|scope))(?=/|$)", cgroup or "")
    return found[-1] if found else None


# --- reading ---------------------------------------------------------------------------------------------------------


_Value = t.TypeVar("_Value")


def _read_as_owner(read: t.Callable[[str], _Value], path: str) -> _Value | None:
    """The result of `read`. None if the path can't be read.

    Root in a container may lack CAP_SYS_PTRACE, and can then only read some files as the owner of the process.
    """
    try:
        return read(path)
    except PermissionError:
        pass
    except OSError:
        return None
    try:
        owner = os.stat(os.path.dirname(path))
        with rights.acting_as(rights.Actor(owner.st_uid, owner.st_gid)):
            return read(path)
    except OSError:
        return None


def _content(path: str) -> bytes:
    with open(path, "rb", 0) as stream:
        return stream.read()


def _bytes(path: str) -> bytes | None:
    return _read_as_owner(_content, path)


def _memory_layout(folder: str) -> _MemoryLayout | None:
    """Return the memory layout of a process, or None if the kernel does not report it."""
    try:
        fields = _content(f"{folder}/stat").rpartition(b")")[2].split()
        arguments_start, arguments_end, environment_start, environment_end = map(int, fields[45:49])
        return _MemoryLayout(
            has_memory=int(fields[20]) > 0,
            code_start=int(fields[23]),
            arguments=range(arguments_start, arguments_end),
            environment=range(environment_start, environment_end),
        )
    except (OSError, ValueError):
        return None


def _content_outside_exec(path: str) -> bytes:
    """Read `cmdline` or `environ` of a process, and wait if the process is in the middle of `exec`.

    Both files are empty while the kernel loads the new program, and a read that overlaps with `exec` can be cut short.
    Raises TimeoutError, which is an OSError, if no complete read succeeds in time.
    """
    folder, name = os.path.split(path)
    deadline = time.monotonic() + _EXEC_TIMEOUT
    while True:
        layout = _memory_layout(folder)
        content = _content(path)
        if layout == _memory_layout(folder):
            if content or layout is None or not layout.has_memory:
                return content
            region = layout.environment if name == "environ" else layout.arguments
            if layout.code_start > 1 and not region:
                # The program is loaded, and it was started with nothing here, as after `env -i`.
                return content
        if time.monotonic() >= deadline:
            raise TimeoutError(errno.ETIMEDOUT, "the process did not finish exec", path)
        time.sleep(_EXEC_POLL_INTERVAL)


def _link(path: str) -> str | None:
    """The target of a link, without the ` (deleted)` that the kernel appends if the file is gone."""
    target = _read_as_owner(os.readlink, path)
    return None if target is None else re.sub(r" \(deleted\)\Z", "", target)


def pids(procfs: str = "/proc") -> list[int]:
    """The PIDs of all processes."""
    try:
        return sorted(int(name) for name in os.listdir(procfs) if name.isdigit())
    except OSError:
        return []


def stat(pid: int, procfs: str = "/proc") -> Stat | None:
    """The state of a process. None if it does not exist or is hidden."""
    return parse_stat(_bytes(f"{procfs}/{pid}/stat") or b"")


def start_ticks(pid: int, procfs: str = "/proc") -> int | None:
    """The start of a process in clock ticks since boot. With the PID, it identifies a process. None if it has ended."""
    found = stat(pid, procfs)
    return None if found is None or found.ended else found.start_ticks


def started_at(ticks: int) -> float:
    """Converts clock ticks since boot to epoch seconds."""
    return time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + ticks / os.sysconf("SC_CLK_TCK")


def raw_arguments(pid: int, procfs: str = "/proc") -> bytes | None:
    """Return the content of `/proc/PID/cmdline`, or None if it can't be read. Waits for an `exec` in progress."""
    return _read_as_owner(_content_outside_exec, f"{procfs}/{pid}/cmdline")


def raw_environment(pid: int, procfs: str = "/proc") -> bytes | None:
    """Return the content of `/proc/PID/environ`, or None if it can't be read. Waits for an `exec` in progress."""
    return _read_as_owner(_content_outside_exec, f"{procfs}/{pid}/environ")


def arguments(pid: int, procfs: str = "/proc") -> list[str] | None:
    """The command line of a process. None if it can't be read."""
    content = raw_arguments(pid, procfs)
    return None if content is None else parse_arguments(content)


def environment(pid: int, procfs: str = "/proc") -> dict[str, str]:
    """The environment that a process was started with. Empty if it can't be read. Mask it before showing it."""
    return parse_environment(raw_environment(pid, procfs) or b"")


def command_name(pid: int, procfs: str = "/proc") -> str:
    """The name of the program that a process runs, up to 15 characters."""
    return (_bytes(f"{procfs}/{pid}/comm") or b"").decode("utf-8", "replace").strip()


def open_files(pid: int, procfs: str = "/proc") -> list[str]:
    """The open files of a process (`/path`, `socket:[inode]`). Empty if hidden."""
    folder = f"{procfs}/{pid}/fd"
    numbers = _read_as_owner(os.listdir, folder) or []
    return [target for target in (_link(f"{folder}/{number}") for number in numbers) if target]


def descriptor_target(pid: int, descriptor: int, procfs: str = "/proc") -> str | None:
    """Return what a file descriptor of a process refers to, or None if it is closed or hidden."""
    return _link(f"{procfs}/{pid}/fd/{descriptor}")


def process(pid: int, procfs: str = "/proc") -> Process | None:
    """One process, read again if it changes meanwhile.

    None if it does not exist or can't be read; `exists` tells which.
    """
    folder = f"{procfs}/{pid}"
    for _attempt in range(_ATTEMPTS):
        before = stat(pid, procfs)
        if before is None:
            return None
        leader = re.search(rb"^Tgid:\s*([0-9]+)", _bytes(f"{folder}/status") or b"", re.MULTILINE)
        command_line = raw_arguments(pid, procfs)
        try:
            uid = os.stat(folder).st_uid
        except OSError:
            return None
        found = Process(
            pid=pid,
            **before._asdict(),
            thread_of=int(leader.group(1)) if leader and int(leader.group(1)) != pid else None,
            started_at=started_at(before.start_ticks),
            uid=uid,
            argv=None if command_line is None else parse_arguments(command_line),
            executable=_link(f"{folder}/exe"),
            cgroup=(_bytes(f"{folder}/cgroup") or b"").decode("utf-8", "replace"),
            cwd=_link(f"{folder}/cwd"),
            pid_namespace=_link(f"{folder}/ns/pid"),
        )
        after = stat(pid, procfs)
        if after and after.start_ticks == before.start_ticks and raw_arguments(pid, procfs) == command_line:
            return found
    return None


def units(procfs: str = "/proc") -> set[str | None]:
    """The systemd units of which something runs, whatever state systemd gives them."""
    return {unit_of((_bytes(f"{procfs}/{pid}/cgroup") or b"").decode("utf-8", "replace")) for pid in pids(procfs)}


def exists(pid: int) -> bool:
    """Whether a process has this PID, even a hidden one (hidepid)."""
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    except (PermissionError, OverflowError):
        return True
    return True


def ancestry(procfs: str = "/proc") -> list[int]:
    """The PIDs of this process and its ancestors."""
    found: list[int] = []
    pid = os.getpid()
    while pid > 0 and pid not in found:
        found.append(pid)
        above = stat(pid, procfs)
        pid = above.ppid if above else 0
    return found


def boot_id(procfs: str = "/proc") -> str | None:
    """The unique id of this boot of the machine."""
    content = _bytes(f"{procfs}/sys/kernel/random/boot_id")
    return content.decode("ascii", "replace").strip() if content else None


def pid_namespace(procfs: str = "/proc") -> str | None:
    """The PID namespace of this process. PIDs are only valid within their namespace."""
    return _link(f"{procfs}/self/ns/pid")


def listening(port: int) -> list[str]:
    """The sockets (`socket:[inode]`) that listen on a TCP port in this network namespace."""
    found = []
    for table in ("tcp", "tcp6"):
        content = (_bytes(f"/proc/self/net/{table}") or b"").decode("ascii", "replace")
        for line in content.splitlines()[1:]:
            fields = line.split()
            if len(fields) > 9 and fields[3] == _LISTEN and int(fields[1].rpartition(":")[2], 16) == port:
                found.append(f"socket:[{fields[9]}]")
    return found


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
    """A descriptor of the process. Raises OSError, with ESRCH if the process has ended.

    Where pidfds are forbidden, as in containers of Docker before 20.10, it is a descriptor of the folder in `/proc`.
    Nothing can be read through it after the process has ended.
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


def send(pidfd: int, number: int) -> None:
    """Sends a signal to the process of `open_pidfd`. Raises OSError."""
    if _is_folder(pidfd):
        if not _lives(pidfd):
            raise ProcessLookupError(errno.ESRCH, os.strerror(errno.ESRCH))
        os.kill(int(os.path.basename(os.readlink(f"/proc/self/fd/{pidfd}"))), number)
    elif hasattr(signal, "pidfd_send_signal"):
        signal.pidfd_send_signal(pidfd, number)
    else:
        _system_call(
            _PIDFD_SEND_SIGNAL, ctypes.c_int(pidfd), ctypes.c_int(number), ctypes.c_void_p(None), ctypes.c_uint(0)
        )


def exited(pidfd: int, timeout: float) -> bool:
    """Waits at most `timeout` seconds for a process to end. Returns whether it has."""
    if _is_folder(pidfd):
        limit = time.monotonic() + timeout
        while _lives(pidfd) and time.monotonic() < limit:
            time.sleep(0.05)
        return not _lives(pidfd)
    poll = select.poll()
    poll.register(pidfd, select.POLLIN)
    return bool(poll.poll(timeout * 1000))


def _is_folder(pidfd: int) -> bool:
    return S_ISDIR(os.fstat(pidfd).st_mode)


def _lives(folder: int) -> bool:
    """Whether the process of an open folder in `/proc` still runs. A zombie does not."""
    try:
        with open(os.open("stat", os.O_RDONLY, dir_fd=folder), "rb") as stream:
            return stream.read().rpartition(b")")[2].split()[0] not in (b"Z", b"X")
    except OSError:
        return False


@contextlib.contextmanager
def _held(pid: int, ticks: int) -> t.Iterator[int]:
    """A descriptor of the process with this PID and start. Raises ProcessLookupError if it has ended, and OSError."""
    pidfd = open_pidfd(pid)
    try:
        # While the descriptor is open, no other process can get this PID.
        if start_ticks(pid) != ticks:
            raise ProcessLookupError(errno.ESRCH, os.strerror(errno.ESRCH))
        yield pidfd
    finally:
        os.close(pidfd)


def end(
    pid: int, ticks: int, is_it: t.Callable[[], bool], stop_timeout: float, kill_timeout: float
) -> tuple[str | None, str | None]:
    """Ends the process with this PID and start, if it is still the right one (`is_it`): SIGTERM, then SIGKILL.

    Returns the last signal that was sent (TERM, KILL, or None if the process had ended before), and why the process
    still runs, if it does. Raises OSError other than ESRCH.
    """
    sent = None
    try:
        with _held(pid, ticks) as pidfd:
            if not is_it():
                return None, "it has become another program meanwhile"
            for name, wait in (("TERM", stop_timeout), ("KILL", kill_timeout)):
                send(pidfd, getattr(signal, f"SIG{name}"))
                sent = name
                if exited(pidfd, wait):
                    return sent, None
    except ProcessLookupError:
        return sent, None
    return sent, "it lives on after SIGKILL, in uninterruptible sleep"


def signal_process(pid: int, ticks: int, number: int) -> bool:
    """Sends a signal to the process with this PID and start. Returns whether it existed. Raises OSError."""
    try:
        with _held(pid, ticks) as pidfd:
            send(pidfd, number)
    except ProcessLookupError:
        return False
    return True
