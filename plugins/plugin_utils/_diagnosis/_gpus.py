# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Classify each GPU of a node as ready, failed or unknown, and explain those that are not ready. Pure.

A GPU is ready if the driver reports it as working and the orchestrator's PyTorch can compute on it. GPUs of other
vendors are not checked.
"""

from __future__ import annotations

import re
import typing as t

from ...module_utils._observation.schema import Gpu, Gpus, Observation
from .._base._host import Host
from .._findings import _findings
from .._findings._catalogue import Severity
from .._findings._findings import Finding
from . import _torch
from ._torch import Assessment
from ._types import GpuCount

# Any CUDA process holds more GPU memory than this, even while it waits for data. Idle GPUs hold up to 60 MiB.
# Utilization is less reliable, because the query itself can raise it.
IDLE_MIB = 100
REMEDY_REBOOT = "Reboot the machine (voters one at a time). If that does not help, replace it."
REMEDY_PROVIDER = "Only the provider can fix this, on the container's host. Contact them, or rent another machine."
REMEDY_RESET = "When no job is running on the node, run `nvidia-smi --gpu-reset` as root, or reboot the machine."
REMEDY_MISSING = "Correct `gpu` in the hosts file, or have the provider replace the machine."
REMEDY_RESTART_CONTAINER = "Restart the container in the provider's console. If that does not help, rent another one."
REMEDY_FABRIC = (
    "Start nvidia-fabricmanager in the same version as the driver. If the NVSwitches belong to the provider's host, "
    "contact the provider."
)
REMEDY_SLOW = (
    "Run nvidia-smi on the node. If it is merely slow, `nvidia-smi -pm 1` speeds it up. If it hangs, reboot the "
    "machine, or contact the provider of a container."
)


class DriverError(t.NamedTuple):
    """An error of `nvidia-smi`, its meaning, and the remedies on a machine and in a rented container."""

    pattern: str
    meaning: str
    on_machine: str
    in_container: str


class _Cause(t.NamedTuple):
    evidence: str
    # None means the catalogue's remedy.
    remedy: str | None = None
    severity: Severity | None = None
    command: t.Sequence[str] = ()


DRIVER_ERRORS = (
    DriverError(
        "driver/library version mismatch",
        "the driver was updated under a running kernel module",
        REMEDY_REBOOT,
        REMEDY_PROVIDER,
    ),
    DriverError(
        "couldn't communicate with the nvidia driver|driver is not loaded|no driver is installed",
        "the driver is not loaded",
        "Reboot the machine (voters one at a time). If that does not help, install NVIDIA's driver for its kernel.",
        REMEDY_PROVIDER,
    ),
    DriverError("nvml: unknown error", "the container has lost its GPU", REMEDY_REBOOT, REMEDY_RESTART_CONTAINER),
    DriverError("no devices were found", "the driver finds no GPU", REMEDY_REBOOT, REMEDY_RESTART_CONTAINER),
    DriverError(
        "device handle|gpu is lost|fallen off the bus", "a GPU has fallen off the bus", REMEDY_REBOOT, REMEDY_PROVIDER
    ),
)
_OTHER_MAKERS = re.compile(r"\b(amd|radeon|instinct|mi\d+x?|intel|arc|gaudi)\b", re.IGNORECASE)


def count(observation: Observation, host: Host) -> GpuCount | None:
    """Return how many GPUs the node has, and how many are ready. None if it has none."""
    assessment = _assess("", observation, host)
    if not assessment.total:
        return None
    jobs = observation["jobs"].values()
    idle = sum(map(is_unused, assessment.ready))
    known_idle = bool(jobs) and all(number == 0 for number in jobs)
    counts: GpuCount = {"total": assessment.total, "ready": len(assessment.ready), "without_job": idle * known_idle}
    if assessment.unknown:
        counts["unknown"] = assessment.unknown
    return counts


def are_unused(observation: Observation, host: Host) -> bool:
    """Return whether the node has ready GPUs, and no process uses any of them."""
    ready = _assess("", observation, host).ready
    return bool(ready) and all(map(is_unused, ready))


def is_unused(gpu: Gpu) -> bool:
    """Return whether a GPU is known to hold no memory of a process."""
    return gpu["used_mib"] is not None and gpu["used_mib"] < IDLE_MIB


def find(node: str, observation: Observation, host: Host) -> list[Finding]:
    """Return why GPUs of the node are not ready."""
    return list(_assess(node, observation, host).findings)


def _assess(node: str, observation: Observation, host: Host) -> Assessment:
    gpus = observation["gpus"]
    total = _total(gpus, host)
    if not total:
        return Assessment()
    if gpus is None:
        # Some container images lack nvidia-smi although CUDA works, so this needs no finding.
        return Assessment(total=total, unknown=total)
    problems = [_gpu_problem(gpu, host["container"]) for gpu in gpus["found"]]
    working = [gpu for gpu, problem in zip(gpus["found"], problems) if not problem][:total]
    causes = [problem for problem in problems if problem]
    error, lost = gpus["error"] or "", gpus["lost"]
    if gpus["timed_out"]:
        findings = [_findings.make("GPU_UNKNOWN", node, [f"nvidia-smi: {error}"], remedy=REMEDY_SLOW)]
        findings += [_unusable(node, causes)] if causes else []
        return Assessment(total=total, unknown=max(0, total - len(causes) - lost), findings=findings)
    findings = []
    if len(working) < total:
        findings.append(_unusable(node, [*causes, *_driver_causes(gpus, host)] or [_missing(gpus, total, host)]))
    # After a lost GPU, the driver may list none of the others.
    unlisted = max(0, total - lost) if lost and not gpus["found"] else 0
    torch = _torch.assess(node, observation, working) if gpus["present"] else Assessment()
    return Assessment(torch.ready, unlisted + torch.unknown, [*findings, *torch.findings], total)


def _total(gpus: Gpus | None, host: Host) -> int:
    """Return how many NVIDIA GPUs the node should have."""
    name, discrete = host["gpu"] or "", host["discrete_gpu"]
    if name and not discrete:
        return 0
    # Such as `8x RTX 4090`.
    multiplier = re.match(r"(\d{1,2})\s*[x×]", name, re.IGNORECASE)
    declared = 0 if not discrete or _OTHER_MAKERS.search(name) else int(multiplier[1]) if multiplier else 1
    if gpus is None or (multiplier and host["container"]):
        # A privileged container also sees the GPUs of other tenants.
        return declared
    return max(declared, len(gpus["found"]) + gpus["lost"], int(gpus["present"]))


def _gpu_problem(gpu: Gpu, container: bool) -> _Cause | None:
    """Return why CUDA cannot use a GPU that the driver lists."""
    name, index = f"GPU {gpu['index']} ({gpu['name']})", str(gpu["index"])
    state, status = gpu["fabric_state"], gpu["fabric_status"]
    if gpu["needs"]:
        cause = _Cause(f"{name} needs: {gpu['needs']}", REMEDY_RESET if gpu["needs"] == "Reset" else REMEDY_REBOOT)
    elif gpu["error"]:
        cause = _Cause(f"{name} reports: {gpu['error']}", REMEDY_REBOOT)
    elif state in ("In Progress", "Not Started") or (state == "Completed" and status not in (None, "Success")):
        evidence = f"{name}: the fabric manager is not ready ({status if state == 'Completed' else state})"
        cause = _Cause(evidence, REMEDY_FABRIC, command=("systemctl", "restart", "nvidia-fabricmanager"))
    elif gpu["mig_instances"] == 0:
        remedy = "Disable MIG on the GPU, or create an instance with `nvidia-smi mig`."
        cause = _Cause(
            f"{name} has MIG enabled, but no instance", remedy, command=("nvidia-smi", "-i", index, "-mig", "0")
        )
    elif gpu["compute_mode"] == "Prohibited":
        remedy = "Set the GPU's compute mode to DEFAULT."
        cause = _Cause(
            f"{name} has the compute mode Prohibited", remedy, command=("nvidia-smi", "-i", index, "-c", "0")
        )
    else:
        return None
    return _Cause(cause.evidence, REMEDY_PROVIDER) if container else cause


def _driver_causes(gpus: Gpus, host: Host) -> list[_Cause]:
    """Return why the driver lists too few GPUs, if it shows a reason."""
    error, container = gpus["error"], host["container"]
    known_error = next(
        (known_error for known_error in DRIVER_ERRORS if re.search(known_error.pattern, error or "", re.IGNORECASE)),
        None,
    )
    if known_error:
        return [
            _Cause(f"{known_error.meaning}: {error}", known_error.in_container if container else known_error.on_machine)
        ]
    if gpus["lost"]:
        listed = len(gpus["found"])
        return [_Cause(f"the kernel has {listed + gpus['lost']} GPUs, but nvidia-smi lists {listed}", REMEDY_REBOOT)]
    return [_Cause(f"nvidia-smi: {error}")] if error and not gpus["found"] else []


def _missing(gpus: Gpus, total: int, host: Host) -> _Cause:
    evidence = (
        f"the driver lists {len(gpus['found'])} of {total} GPUs" if gpus["present"] else "the node has no NVIDIA GPU"
    )
    return _Cause(f"{evidence}, but the hosts file lists {host['gpu'] or 'one'}", REMEDY_MISSING, "medium")


def _unusable(node: str, causes: t.Sequence[_Cause]) -> Finding:
    first = causes[0]
    command = _findings.command_on_node(first.command) if first.command else None
    evidence = [cause.evidence for cause in causes]
    return _findings.make("GPU_UNUSABLE", node, evidence, remedy=first.remedy, severity=first.severity, first=command)
