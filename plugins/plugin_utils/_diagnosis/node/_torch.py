# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide on which working GPUs the orchestrator's PyTorch can compute, from version numbers alone. Pure."""

import re
import typing as t

from ....module_utils._observation.schema import Gpu, Observation
from ....module_utils._release import pytorch
from ..._facts._facts import has_code
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .. import _commands

# A build from source, such as `2.5.0a0+872d972`, supports whichever GPU architectures its builder chose.
_CUSTOM_BUILD = re.compile(r"\da\d|\+git")


class Assessment(t.NamedTuple):
    """The GPUs that PyTorch can use, how many it may be able to use, and why it can't use the others."""

    ready: t.Sequence[Gpu] = ()
    unknown: int = 0
    findings: t.Sequence[Finding] = ()
    # How many GPUs the node should have. `_gpus` sets it.
    total: int = 0


def assess(node: str, observation: Observation, working: t.Sequence[Gpu]) -> Assessment:
    """Return the assessment of the GPUs that the driver reports as working."""
    software = observation["orchestrator"]
    version, cuda = software["torch"]["version"], software["torch"]["cuda"]
    if not version:
        return _without_version(node, observation, working)
    if not cuda:
        evidence = [f"PyTorch {version} of {software['interpreter']} is a CPU build"]
        return Assessment(findings=[_replace("TORCH_WITHOUT_CUDA", node, evidence, observation, working)])
    failure = _failed_test(node, observation) if working else None
    if failure:
        return Assessment(findings=[failure])
    if working and "torch" in observation["errors"]:
        return Assessment(unknown=len(working))
    ready: list[Gpu] = []
    doubts: list[str] = []
    reasons: list[str] = []
    for gpu in working:
        reason, certain = _incompatibility(version, cuda, gpu, observation)
        if reason is None:
            ready.append(gpu)
        else:
            (reasons if certain else doubts).append(f"PyTorch {version} (CUDA {cuda}) on {gpu['name']}: {reason}")
    findings = (
        [_replace("TORCH_INCOMPATIBLE.build", node, dict.fromkeys(reasons), observation, working)] if reasons else []
    )
    findings += [_unknown(node, dict.fromkeys(doubts), observation)] if doubts else []
    return Assessment(ready, len(doubts), findings)


def _failed_test(node: str, observation: Observation) -> Finding | None:
    """Return a finding if PyTorch can't be imported, or if jobs inherit a variable that hides all GPUs."""
    test, python = observation["torch"], observation["orchestrator"]["interpreter"] or "python3"
    if test and test["import_error"]:
        command = _findings.command_on_node([python, "-c", "import torch"], "reads")
        return _findings.make("TORCH_INCOMPATIBLE.import_fails", node, [test["import_error"]], first=command)
    visible = test["visible_devices"] if test else None
    # CUDA ignores the list from its first invalid entry on.
    first = re.match(r"\s*(?:(\d{1,4})|GPU-|MIG-)", visible or "")
    count = len(observation["gpus"]["found"]) + observation["gpus"]["lost"] if observation["gpus"] else 0
    if visible is None or (first and int(first[1] or 0) < count):
        return None
    return _findings.make("GPU_UNUSABLE.hidden", node, [f"the orchestrator runs with CUDA_VISIBLE_DEVICES={visible!r}"])


def _without_version(node: str, observation: Observation, working: t.Sequence[Gpu]) -> Assessment:
    error = observation["errors"].get("orchestrator")
    if not working or not (error or has_code(observation)):
        # Without an orchestrator, there is no interpreter to check, so the driver alone decides.
        return Assessment(working)
    python = observation["orchestrator"]["interpreter"] or "the orchestrator's interpreter"
    # Jobs may use another interpreter.
    evidence = f"PyTorch could not be checked: {error}" if error else f"no PyTorch was found for {python}"
    return Assessment(unknown=len(working), findings=[_unknown(node, [evidence], observation)])


def _hardware(gpu: Gpu) -> pytorch.Hardware:
    return pytorch.Hardware(pytorch.parse_version(gpu["driver"]), pytorch.parse_version(gpu["compute_capability"]))


def _incompatibility(version: str, cuda: str, gpu: Gpu, observation: Observation) -> tuple[str | None, bool]:
    """Return why a build cannot use a GPU, if there is a reason, and whether that is certain."""
    hardware, cuda_version = _hardware(gpu), pytorch.parse_version(cuda)
    driver = pytorch.required_driver(cuda_version, hardware)
    if driver:
        reason = f"it needs driver {driver} or later, but {gpu['driver']} is installed"
        compat = pytorch.parse_version(observation["gpus"]["compat_driver"] if observation["gpus"] else None)
        # Forward compatibility does not work on consumer GPUs, and elsewhere only if jobs load its library.
        if compat >= (driver,) and "GeForce" not in gpu["name"]:
            return f"{reason}; it works only if jobs load the installed forward compatibility library", False
        return reason, True
    return pytorch.missing_kernels(pytorch.parse_version(version), cuda_version, hardware), not _CUSTOM_BUILD.search(
        version
    )


def _replace(
    cause: Cause, node: str, evidence: t.Iterable[str], observation: Observation, working: t.Sequence[Gpu]
) -> Finding:
    """Return the finding with the command that installs a suitable build."""
    version = observation["orchestrator"]["torch"]["version"] or ""
    arguments = pytorch.matching_build(version, observation["machine"] or "", list(map(_hardware, working)))
    if arguments is None:
        return _findings.with_obstacle(_findings.make(cause, node, evidence), "no_torch_build")
    return _findings.make(cause, node, evidence, first=_commands.pip_install(observation, arguments, True))


def _unknown(node: str, evidence: t.Iterable[str], observation: Observation) -> Finding:
    python = observation["orchestrator"]["interpreter"] or "python3"
    command = _findings.command_on_node([python, "-c", "import torch; print(torch.ones(1).cuda() + 1)"], "reads")
    return _findings.make("GPU_UNKNOWN.torch", node, evidence, first=command)
