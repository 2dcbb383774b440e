# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lease that prevents two runs from restarting nodes at the same time.

Its age is measured by the node's uptime, so that a change of the system clock can't make it expire.
"""

from __future__ import annotations

import contextlib
import json
import os
import socket
import time
import typing as t

from .._node import command, files, formats, procfs

# Every release can read this format.
FORMAT = 1


class Holder(t.TypedDict):
    """The identity of a run, which is that of its process on the controller."""

    run_id: str
    user: str
    controller: str
    machine_id: str
    boot_id: str | None
    pid_namespace: str | None
    pid: int
    pid_start: int | None


class Clock(t.TypedDict):
    """The current time, uptime and boot ID of a node."""

    time: float
    uptime: float
    boot_id: str | None


# The keys of a `Holder` from a file or a module's options. Any of them may be missing or have another type.
HolderFields = Holder | t.Mapping[str, object]


class Lease(t.TypedDict, total=False):
    """A lease. Any key may be missing in one from a file, because another release may have written it."""

    holder: HolderFields
    # These two times are in epoch seconds.
    acquired_at: float
    renewed_at: float
    renewed_uptime: float
    node_boot_id: str | None
    time_to_live: float


LeaseAction = t.Literal["acquire", "renew", "take_over", "refuse", "release", "absent", "keep"]


class Decision(t.TypedDict):
    """What to do with a lease, and why."""

    decision: LeaseAction
    reason: str


HOLDER_KEYS = ("run_id", "user", "controller", "machine_id", "boot_id", "pid_namespace", "pid", "pid_start")
_SYSTEM_KEYS = ("machine_id", "boot_id", "pid_namespace")
_PROCESS_KEYS = (*_SYSTEM_KEYS, "pid", "pid_start")


def validate_holder(holder: HolderFields) -> list[str]:
    """Validate the identity of a holder, and return one message for each error."""
    errors = [f"holder.{key} is missing" for key in HOLDER_KEYS[1:] if key not in holder]
    if not isinstance(holder.get("run_id"), str) or not holder.get("run_id"):
        errors.append("holder.run_id must be a non-empty string")
    return errors


def _all_equal(one: HolderFields, other: HolderFields, keys: t.Iterable[str]) -> bool:
    return all(one.get(key) is not None and one.get(key) == other.get(key) for key in keys)


def expires_in(lease: Lease, clock: Clock) -> float:
    """Return the seconds until the lease expires by the node's `clock`. The result is negative if it has expired."""
    renewed = lease.get("renewed_uptime")
    if clock["boot_id"] and lease.get("node_boot_id") == clock["boot_id"] and isinstance(renewed, (int, float)):
        age = clock["uptime"] - renewed
    else:
        age = clock["time"] - float(lease.get("renewed_at") or 0)
    return float(lease.get("time_to_live") or 0) - float(age)


def describe(lease: Lease, clock: Clock) -> str:
    """Describe the holder of a lease for a message."""
    holder: HolderFields = lease.get("holder") or {}
    return (
        f"run {holder.get('run_id')} of {holder.get('user')} on {holder.get('controller')} (pid {holder.get('pid')}), "
        f"which expires in {max(0, round(expires_in(lease, clock)))} s unless it is renewed"
    )


def decide(current: Lease | None, holder: HolderFields, clock: Clock, dead: t.Iterable[HolderFields] = ()) -> Decision:
    """Decide whether `holder` gets the lease: `acquire`, `renew`, `take_over` or `refuse`.

    `current` is the lease on the node, and `dead` lists holders whose process is proven to have exited. That proof only
    counts if the dead holder ran on the same machine, boot and PID namespace as `holder`.
    """
    if current is None:
        return {"decision": "acquire", "reason": "nobody holds it"}
    other: HolderFields = current.get("holder") or {}
    if other.get("run_id") == holder["run_id"]:
        return {"decision": "renew", "reason": "this run holds it"}
    if expires_in(current, clock) <= 0:
        return {"decision": "take_over", "reason": f"the lease of run {other.get('run_id')} has expired"}
    if _all_equal(other, holder, _SYSTEM_KEYS) and any(_all_equal(other, proof, _PROCESS_KEYS) for proof in dead):
        return {
            "decision": "take_over",
            "reason": f"run {other.get('run_id')} (pid {other.get('pid')}) exited without releasing it",
        }
    return {"decision": "refuse", "reason": f"held by {describe(current, clock)}"}


def decide_release(current: Lease | t.Mapping[str, HolderFields] | None, run_id: str) -> Decision:
    """Decide whether `run_id` may release the lease: `release`, `absent`, or `keep` if another run holds it.

    Only the holder of `current` is read.
    """
    if current is None:
        return {"decision": "absent", "reason": "nobody holds it"}
    other = (current.get("holder") or {}).get("run_id")
    if other != run_id:
        return {"decision": "keep", "reason": f"run {other} holds it"}
    return {"decision": "release", "reason": "this run holds it"}


def new_lease(
    current: Lease | None, decision: LeaseAction, holder: HolderFields, clock: Clock, time_to_live: float
) -> Lease:
    """Build the lease to write after `decide` has allowed it."""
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
    """Return whether the leases that a run holds allow it to restart nodes.

    With leases on a quorum of the voters, no second run can have the same right. With fewer, only workers may restart,
    and only if the other voters are unreachable over SSH while a quorum responds over HTTP (`majority_alive`). If a
    `reachable` voter has refused its lease, another run holds it, and this run may restart nothing.
    """
    voters = set(voters)
    held = voters & set(held)
    if not voters & set(reachable) <= held:
        return False
    return len(held) > len(voters) // 2 or (majority_alive and not touches_voters)


# The functions above are pure. Those below access the system.


def node_clock() -> Clock:
    """Read the clocks of this machine."""
    uptime = time.clock_gettime(time.CLOCK_BOOTTIME) if hasattr(time, "CLOCK_BOOTTIME") else time.monotonic()
    return {"time": time.time(), "uptime": uptime, "boot_id": procfs.boot_id()}


def _output_of(*argv: str) -> str:
    """Return the output of a command, or an empty string if it can't be run."""
    with contextlib.suppress(OSError):
        return command.run(argv, 5.0, environment={"LC_ALL": "C"}).output.strip()
    return ""


def _process_start(pid: int) -> int | None:
    """Return the start time of a process, which distinguishes it from a later one with its PID.

    None if it has exited.
    """
    if procfs.boot_id():
        return procfs.start_ticks(pid)
    # The controller may be a Mac, which has no /proc.
    start_text = _output_of("/bin/ps", "-o", "lstart=", "-p", str(pid))
    # Unlike `time.strptime`, this reads English names whatever the controller's locale is.
    from email.utils import parsedate

    parsed = parsedate(start_text) if start_text else None
    return int(time.mktime(parsed)) if parsed else None


def identity(pid: int, run_id: str | None = None) -> Holder:
    """Return the identity of the run whose process on this machine is `pid`."""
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


def proven_dead(holder: HolderFields, local: Holder) -> bool:
    """Return whether the process of `holder` has certainly exited. `local` is any identity from this machine."""
    pid, start = holder.get("pid"), holder.get("pid_start")
    if not _all_equal(holder, local, _SYSTEM_KEYS) or not isinstance(pid, int) or not isinstance(start, int):
        return False
    current_start = _process_start(pid)
    # If `ps` prints nothing, the exit is only certain if no process has this PID.
    return current_start != start if current_start or procfs.boot_id() else not procfs.exists(pid)


def read_lease(path: str) -> Lease | None:
    """Read the lease in a file, or return None if there is no file. Raises OSError, and ValueError if it is invalid."""
    try:
        lease: Lease = json.loads(files.read(path))
    except FileNotFoundError:
        return None
    numeric_keys = ("renewed_at", "time_to_live")
    has_holder = isinstance(lease, dict) and isinstance(lease.get("holder"), dict)
    if not has_holder or not all(isinstance(lease.get(key, 0), (int, float)) for key in numeric_keys):
        raise ValueError("the file does not contain a valid lease")
    formats.check_version(lease, FORMAT)
    return lease


def write_lease(path: str, lease: Lease) -> None:
    """Write the lease atomically."""
    content = json.dumps({**lease, formats.KEY: FORMAT}, indent=1, sort_keys=True)
    files.write(path, f"{content}\n".encode(), mode=0o644)


@contextlib.contextmanager
def exclusive(path: str, wait: float) -> t.Iterator[None]:
    """Lock a file next to the lease, so that two runs decide one after the other. The file is never removed.

    A restart holds this lock until the node has rejoined. So a run that takes over the lease of a killed run waits for
    that run's last restart to finish. Raises BlockingIOError after `wait` seconds.
    """
    files.make_folders(os.path.dirname(path))
    deadline = time.monotonic() + wait
    with contextlib.ExitStack() as stack:
        while True:
            try:
                stack.enter_context(files.locked(f"{path}.flock"))
                break
            except BlockingIOError as error:
                if time.monotonic() >= deadline:
                    raise BlockingIOError(
                        error.errno, f"another run is still working on this node after {wait:g} s"
                    ) from error
                time.sleep(0.1)
        yield
