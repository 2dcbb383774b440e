# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lease that keeps two runs from restarting nodes at the same time.

Its age is measured by the node's uptime, so that a change of the clock can't end it.
"""

from __future__ import annotations

import contextlib
import json
import os
import socket
import time
import typing as t

from .._node import command, files, formats, procfs

# All releases can read it.
FORMAT = 1


class Holder(t.TypedDict):
    """A run: its process on the controller."""

    run_id: str
    user: str
    controller: str
    machine_id: str
    boot_id: str | None
    pid_namespace: str | None
    pid: int
    pid_start: int | None


class Lease(t.TypedDict):
    holder: Holder
    # Epoch seconds.
    acquired_at: float
    renewed_at: float
    renewed_uptime: float
    node_boot_id: str | None
    time_to_live: float


class Clock(t.TypedDict):
    """The time on a node."""

    time: float
    uptime: float
    boot_id: str | None


# A lease or a holder that was read: another release may have written it, so any key may be missing.
Stored = t.Mapping[str, t.Any]


class Decision(t.TypedDict):
    decision: str
    reason: str


HOLDER_KEYS = ("run_id", "user", "controller", "machine_id", "boot_id", "pid_namespace", "pid", "pid_start")
_SYSTEM_KEYS = ("machine_id", "boot_id", "pid_namespace")
_PROCESS_KEYS = (*_SYSTEM_KEYS, "pid", "pid_start")


def holder_faults(holder: Stored) -> list[str]:
    """Everything that is wrong with the identity of a holder."""
    faults = [f"holder.{key} is missing" for key in HOLDER_KEYS[1:] if key not in holder]
    if not isinstance(holder.get("run_id"), str) or not holder.get("run_id"):
        faults.append("holder.run_id must name the run")
    return faults


def _same(one: Stored, other: Stored, keys: t.Iterable[str]) -> bool:
    return all(one.get(key) is not None and one.get(key) == other.get(key) for key in keys)


def expires_in(lease: Stored, clock: Clock) -> float:
    """Seconds until the lease expires; negative if it has. `clock` is the node's."""
    renewed = lease.get("renewed_uptime")
    if clock["boot_id"] and lease.get("node_boot_id") == clock["boot_id"] and isinstance(renewed, (int, float)):
        age = clock["uptime"] - renewed
    else:
        age = clock["time"] - float(lease.get("renewed_at") or 0)
    return float(lease.get("time_to_live") or 0) - float(age)


def describe(lease: Stored, clock: Clock) -> str:
    """The lease's holder in words."""
    holder = lease.get("holder") or {}
    return (
        f"run {holder.get('run_id')} of {holder.get('user')} on {holder.get('controller')} (pid {holder.get('pid')}), "
        f"which expires in {max(0, round(expires_in(lease, clock)))} s unless it is renewed"
    )


def decide(current: Stored | None, holder: Stored, clock: Clock, dead: t.Iterable[Stored] = ()) -> Decision:
    """Whether `holder` may acquire the lease: acquire, renew, take_over or refuse.

    `current` is the lease on the node, `dead` are holders whose process is proven to have ended. The proof only counts
    if the holder ran on the same machine, boot and PID namespace as the one that asks.
    """
    if current is None:
        return {"decision": "acquire", "reason": "nobody holds it"}
    other = current.get("holder") or {}
    if other.get("run_id") == holder["run_id"]:
        return {"decision": "renew", "reason": "this run holds it"}
    if expires_in(current, clock) <= 0:
        return {"decision": "take_over", "reason": f"the lease of run {other.get('run_id')} has expired"}
    if _same(other, holder, _SYSTEM_KEYS) and any(_same(other, proof, _PROCESS_KEYS) for proof in dead):
        return {
            "decision": "take_over",
            "reason": f"run {other.get('run_id')} (pid {other.get('pid')}) has ended without releasing it",
        }
    return {"decision": "refuse", "reason": f"held by {describe(current, clock)}"}


def decide_release(current: Stored | None, run_id: str) -> Decision:
    """Whether `run_id` may release the lease: release, absent or keep. Another run's lease is kept."""
    if current is None:
        return {"decision": "absent", "reason": "nobody holds it"}
    other = (current.get("holder") or {}).get("run_id")
    if other != run_id:
        return {"decision": "keep", "reason": f"run {other} holds it"}
    return {"decision": "release", "reason": "this run holds it"}


def new_lease(current: Stored | None, decision: str, holder: Stored, clock: Clock, time_to_live: float) -> Lease:
    """The lease to write if `decide` allows it."""
    acquired = current.get("acquired_at") if current and decision == "renew" else None
    return {
        "holder": t.cast(Holder, {key: holder.get(key) for key in HOLDER_KEYS}),
        "acquired_at": acquired or clock["time"],
        "renewed_at": clock["time"],
        "renewed_uptime": clock["uptime"],
        "node_boot_id": clock["boot_id"],
        "time_to_live": time_to_live,
    }


def lease_suffices(
    held: t.Collection[str],
    reachable: t.Collection[str],
    voters: t.Collection[str],
    touches_voters: bool,
    majority_alive: bool = False,
) -> bool:
    """Whether a run may restart nodes with the leases that it holds (`held`).

    With leases on a majority of the voters, no second run can have the same right. With fewer, only workers may
    restart, and only if the voters are out of reach over SSH but a majority of them answers over HTTP
    (`majority_alive`). If a `reachable` voter refused its lease, another run holds it, and this run may restart
    nothing.
    """
    voters = set(voters)
    held = voters & set(held)
    if not voters & set(reachable) <= held:
        return False
    return len(held) > len(voters) // 2 or (majority_alive and not touches_voters)


# The functions above are pure. Those below access the system.


def node_clock() -> Clock:
    """The time on this system."""
    uptime = time.clock_gettime(time.CLOCK_BOOTTIME) if hasattr(time, "CLOCK_BOOTTIME") else time.monotonic()
    return {"time": time.time(), "uptime": uptime, "boot_id": procfs.boot_id()}


def _output_of(*argv: str) -> str:
    """The output of a command. Empty if it can't be run."""
    with contextlib.suppress(OSError):
        return command.run(argv, 5.0, environment={"LC_ALL": "C"}).output.strip()
    return ""


def _process_start(pid: int) -> int | None:
    """The start of a process, which tells it from a later one with the same PID. None if it has ended."""
    if procfs.boot_id():
        return procfs.start_ticks(pid)
    # A controller may be a Mac, which has no /proc.
    moment = _output_of("/bin/ps", "-o", "lstart=", "-p", str(pid))
    # Unlike `time.strptime`, this reads English names whatever the controller's locale is.
    from email.utils import parsedate

    parsed = parsedate(moment) if moment else None
    return int(time.mktime(parsed)) if parsed else None


def identity(pid: int, run_id: str | None = None) -> Holder:
    """The identity of the run with the process `pid` on this system."""
    host, boot_id, start = socket.gethostname(), procfs.boot_id(), _process_start(pid)
    machine = (files.Files().text("/etc/machine-id", 64) or "").strip()
    return {
        "run_id": run_id or f"{host}-{pid}-{start}",
        "user": files.user_name(os.getuid()),
        "controller": host,
        "machine_id": machine or host,
        "boot_id": boot_id or _output_of("/usr/sbin/sysctl", "-n", "kern.bootsessionuuid") or None,
        "pid_namespace": procfs.pid_namespace() if boot_id else "none",
        "pid": pid,
        "pid_start": start,
    }


def proven_dead(holder: Stored, own: Holder) -> bool:
    """Whether the process of `holder` has certainly ended. `own` is an identity of this system."""
    pid, start = holder.get("pid"), holder.get("pid_start")
    if not _same(holder, own, _SYSTEM_KEYS) or not isinstance(pid, int) or not isinstance(start, int):
        return False
    found = _process_start(pid)
    # If `ps` gives no answer, it is only certain if no process has this PID.
    return found != start if found or procfs.boot_id() else not procfs.exists(pid)


def read_lease(path: str) -> Stored | None:
    """The lease in the file. None if there is no file. Raises ValueError if it holds no lease, and OSError."""
    try:
        lease: Stored = json.loads(files.read(path))
    except FileNotFoundError:
        return None
    numbers = ("renewed_at", "time_to_live")
    has_holder = isinstance(lease, dict) and isinstance(lease.get("holder"), dict)
    if not has_holder or not all(isinstance(lease.get(key, 0), (int, float)) for key in numbers):
        raise ValueError("it holds no lease")
    formats.number(lease, FORMAT)
    return lease


def write_lease(path: str, lease: Lease) -> None:
    """Writes the lease in one step."""
    content = json.dumps({**lease, formats.KEY: FORMAT}, indent=1, sort_keys=True)
    files.write(path, f"{content}\n".encode(), mode=0o644)


@contextlib.contextmanager
def exclusive(path: str, wait: float) -> t.Iterator[None]:
    """Locks a file beside the lease, so that two runs decide one after the other. The file stays.

    A restart holds the lock until the node is back. So a run that takes over the lease of a killed run waits until that
    run's last restart is finished. Raises BlockingIOError after `wait` seconds.
    """
    files.make_folders(os.path.dirname(path))
    end = time.monotonic() + wait
    with contextlib.ExitStack() as stack:
        while True:
            try:
                stack.enter_context(files.locked(f"{path}.flock"))
                break
            except BlockingIOError as problem:
                if time.monotonic() >= end:
                    raise BlockingIOError(
                        problem.errno, f"an act of another run on this node has not ended within {wait:g} s"
                    ) from problem
                time.sleep(0.1)
        yield
