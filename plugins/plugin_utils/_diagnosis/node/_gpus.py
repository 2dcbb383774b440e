# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Classify each GPU of a node as ready, failed or unknown, and explain those that are not ready. Pure.

A GPU is ready if the driver reports it as working and the orchestrator's PyTorch can compute on it. GPUs of other
vendors are not checked.
"""

import re
import typing as t

from ....module_utils._observation.schema import Gpu, Gpus, Observation
from ..._base._host import Host
from ..._facts import _services
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .._types import GpuCount
from .._view import NodeView, for_each_node
from . import _torch
from ._torch import Assessment

# Any CUDA process holds more GPU memory than this, even while it waits for data. Idle GPUs hold up to 60 MiB.
IDLE_MIB = 100
# The query itself can raise the utilization of an idle GPU to this percentage.
IDLE_UTILIZATION = 8
# A job that fails at its start has ended within this many seconds.
LASTING_JOB_SECONDS = 60.0
# A service has loaded its network this long after its start.
LOADING_SECONDS = 180.0


class DriverError(t.NamedTuple):
    """An error of `nvidia-smi`, its meaning, and its causes on a machine and in a rented container."""

    pattern: str
    meaning: str
    on_machine: Cause = "GPU_UNUSABLE.failed"
    in_container: Cause = "GPU_UNUSABLE.failed_on_host"


class _Problem(t.NamedTuple):
    cause: Cause
    evidence: str
    command: t.Sequence[str] = ()


DRIVER_ERRORS = (
    DriverError("driver/library version mismatch", "the driver was updated under a running kernel module"),
    DriverError(
        "couldn't communicate with the nvidia driver|driver is not loaded|no driver is installed",
        "the driver is not loaded",
        on_machine="GPU_UNUSABLE.no_driver",
    ),
    DriverError("nvml: unknown error", "the container has lost its GPU", in_container="GPU_UNUSABLE.lost_by_container"),
    DriverError("no devices were found", "the driver finds no GPU", in_container="GPU_UNUSABLE.lost_by_container"),
    DriverError("device handle|gpu is lost|fallen off the bus", "a GPU has fallen off the bus"),
)
_OTHER_MAKERS = re.compile(r"\b(amd|radeon|instinct|mi\d+x?|intel|arc|gaudi)\b", re.IGNORECASE)


def count(observation: Observation, host: Host) -> GpuCount | None:
    """Return how many GPUs the node has, and how many are ready. None if it has none."""
    assessment = _assess("", observation, host)
    if not assessment.total:
        return None
    idle = _idle_count(observation, assessment.ready)
    counts: GpuCount = {"total": assessment.total, "ready": len(assessment.ready), "without_job": idle}
    if assessment.unknown:
        counts["unknown"] = assessment.unknown
    if idle and observation["is_cordoned"]:
        counts["cordoned"] = True
    return counts


def _idle_count(observation: Observation, ready: t.Sequence[Gpu]) -> int:
    """Return how many GPUs have nothing to do. A loop uses one, and often leaves that without load for a moment."""
    if has_no_lasting_job(observation):
        return sum(map(is_unused, ready))
    roles = {service["role"] for service in observation["services"] if service["pid"]}
    has_only_loops = roles == {"loop"} and set(observation["jobs"].values()) == {0}
    # A loop that has just started holds no memory yet.
    return min(sum(map(_holds_nothing, ready)), max(0, len(ready) - 1)) if has_only_loops else 0


def are_unused(observation: Observation, host: Host) -> bool:
    """Return whether the node has ready GPUs, and none of them computes."""
    ready = _assess("", observation, host).ready
    return bool(ready) and all(map(is_unused, ready))


def are_held(observation: Observation) -> bool:
    """Return whether a process may use one of the node's GPUs. A trainer often shows no load for a moment."""
    gpus = observation["gpus"]["found"] if observation["gpus"] else []
    return not all(_holds_nothing(gpu) if gpu["used_mib"] is not None else is_unused(gpu) for gpu in gpus)


def is_unused(gpu: Gpu) -> bool:
    """Return whether a GPU is known to compute nothing at the moment. Memory that a process holds is no work."""
    return _holds_nothing(gpu) or (gpu["utilization"] is not None and gpu["utilization"] <= IDLE_UTILIZATION)


def _holds_nothing(gpu: Gpu) -> bool:
    return gpu["used_mib"] is not None and gpu["used_mib"] < IDLE_MIB


def is_missed_by_services(observation: Observation) -> bool:
    """Return whether the node has GPUs, but its services hold none of their memory, although they have had the time."""
    gpus = observation["gpus"]["found"] if observation["gpus"] else []
    starts = [service["started_at"] or 0.0 for service in observation["services"] if service["pid"]]
    has_loaded = observation["time"] - max(starts, default=0.0) >= LOADING_SECONDS
    return bool(gpus) and has_loaded and all(map(_holds_nothing, gpus))


def has_no_lasting_job(observation: Observation) -> bool:
    """Return whether the node is known to run no job, other than those that have only just started."""
    if _services.compute(observation) and not is_missed_by_services(observation):
        return False
    counts = observation["jobs"].values()
    young = sum(observation["time"] - job["started_at"] < LASTING_JOB_SECONDS for job in observation["job_times"])
    return bool(counts) and None not in counts and sum(filter(None, counts)) <= young


@for_each_node
def find(node: NodeView) -> t.Sequence[Finding]:
    """Report why GPUs of the node are not ready."""
    return _assess(node.name, node.observation, node.host).findings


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
        findings = [_findings.make("GPU_UNKNOWN.driver", node, [f"nvidia-smi: {error}"])]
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


def _gpu_problem(gpu: Gpu, container: bool) -> _Problem | None:
    """Return why CUDA cannot use a GPU that the driver lists."""
    name, select = f"GPU {gpu['index']} ({gpu['name']})", ("nvidia-smi", "-i", str(gpu["index"]))
    state, status = gpu["fabric_state"], gpu["fabric_status"]
    is_completed = state == "Completed"
    if gpu["needs"]:
        cause: Cause = "GPU_UNUSABLE.needs_reset" if gpu["needs"] == "Reset" else "GPU_UNUSABLE.failed"
        problem = _Problem(cause, f"{name} needs: {gpu['needs']}")
    elif gpu["error"]:
        problem = _Problem("GPU_UNUSABLE.failed", f"{name} reports: {gpu['error']}")
    elif state in ("In Progress", "Not Started") or (is_completed and status not in (None, "Success")):
        evidence = f"{name}: the fabric manager is not ready ({status if is_completed else state})"
        problem = _Problem("GPU_UNUSABLE.fabric", evidence)
    elif gpu["mig_instances"] == 0:
        problem = _Problem("GPU_UNUSABLE.mig", f"{name} has MIG enabled, but no instance", (*select, "-mig", "0"))
    elif gpu["compute_mode"] == "Prohibited":
        problem = _Problem("GPU_UNUSABLE.compute_mode", f"{name} has the compute mode Prohibited", (*select, "-c", "0"))
    else:
        return None
    return _Problem("GPU_UNUSABLE.failed_on_host", problem.evidence) if container else problem


def _driver_causes(gpus: Gpus, host: Host) -> list[_Problem]:
    """Return why the driver lists too few GPUs, if it shows a reason."""
    error, listed = gpus["error"], len(gpus["found"])
    for known in DRIVER_ERRORS:
        if re.search(known.pattern, error or "", re.IGNORECASE):
            return [
                _Problem(known.in_container if host["container"] else known.on_machine, f"{known.meaning}: {error}")
            ]
    if gpus["lost"]:
        evidence = f"the kernel has {listed + gpus['lost']} GPUs, but nvidia-smi lists {listed}"
        return [_Problem("GPU_UNUSABLE.failed", evidence)]
    return [_Problem("GPU_UNUSABLE.failed", f"nvidia-smi: {error}")] if error and not listed else []


def _missing(gpus: Gpus, total: int, host: Host) -> _Problem:
    evidence = (
        f"the driver lists {len(gpus['found'])} of {total} GPUs" if gpus["present"] else "the node has no NVIDIA GPU"
    )
    return _Problem("GPU_UNUSABLE.missing", f"{evidence}, but the hosts file lists {host['gpu'] or 'one'}")


def _unusable(node: str, problems: t.Sequence[_Problem]) -> Finding:
    cause, _evidence, argv = problems[0]
    command = _findings.command_on_node(argv, "changes") if argv else None
    return _findings.make(cause, node, [problem.evidence for problem in problems], first=command)
