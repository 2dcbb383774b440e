# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find GPU nodes that the hosts file keeps from training by mistake, and correct their entries.

All functions are pure.
"""

import re
import typing as t

from .._base import _booleans, _name_matching
from .._base._host import Host
from .._base._settings import GpuRole
from ._hosts_edit import Edits

DEFAULT_ROLE = "gpu_training_primary"
_COORDINATOR: t.Final = "coordinator"

_NO_GPU = re.compile(
    r"(none|no|null|n/a|na|-|0|cpu|false|off|without|integrated|onboard)(?![^\W_]|\.)|\Z", re.IGNORECASE
)
# Apple's GPUs share the machine's memory and train with MPS. The roles are for discrete GPUs.
_APPLE = re.compile(r"\bmps\b|\bapple\b|^m[1-9]\d?\b", re.IGNORECASE)
# Graphics that are part of a processor or a mainboard.
_BUILT_IN = re.compile(r"\b(cpus?|epyc|xeon|ryzen|uhd|iris|aspeed|matrox)\b", re.IGNORECASE)
# The names of discrete GPUs contain a number or one of these words.
_GPU = re.compile(r"\d|\b(gpus?|nvidia|geforce|rtx|tesla|quadro|titan|radeon|instinct)\b", re.IGNORECASE)


def is_discrete(gpu: str | None, vram_gb: float | None) -> bool:
    """Return whether a host has a discrete GPU, by the GPU's name or, if that is inconclusive, by its video memory."""
    if gpu is None:
        return bool(vram_gb)
    name, switch = _name_matching.strip_punctuation(gpu), _booleans.parse_boolean(gpu)
    if switch is not None:
        return switch
    if _NO_GPU.match(name) or _APPLE.search(name):
        return False
    return bool(_GPU.search(name) and not _BUILT_IN.search(name)) or bool(vram_gb)


def validate_gpu_role(gpu_role: object) -> list[str]:
    """Return the validation errors of the setting `p2p_gpu_role`."""
    if isinstance(gpu_role, str):
        if gpu_role.strip() and _name_matching.canonical_form(gpu_role) != _COORDINATOR:
            return []
        return [f"p2p_gpu_role is {gpu_role!r}; expected a role other than coordinator"]
    if not isinstance(gpu_role, dict) or not gpu_role:
        return [f"p2p_gpu_role is {gpu_role!r}; expected a role, or a mapping of minimum video memory in GB to a role"]
    errors = []
    for minimum, role in gpu_role.items():
        try:
            float(minimum)
        except TypeError, ValueError:
            errors.append(f"p2p_gpu_role has the key {minimum!r}; expected a number, the minimum video memory in GB")
        if not isinstance(role, str) or not role.strip() or _name_matching.canonical_form(role) == _COORDINATOR:
            errors.append(f"p2p_gpu_role[{minimum!r}] is {role!r}; expected a role other than coordinator")
    return errors


def role_for(vram_gb: float | None, gpu_role: GpuRole = DEFAULT_ROLE) -> str:
    """Return the role of a GPU node with this much video memory.

    If the memory is unknown or below every minimum, the node gets the role with the lowest minimum.
    """
    if isinstance(gpu_role, str):
        return gpu_role
    tiers = sorted((float(minimum), role) for minimum, role in gpu_role.items())
    reached = [role for minimum, role in tiers if vram_gb is not None and minimum <= vram_gb]
    return reached[-1] if reached else tiers[0][1]


def kept_from_training(host: Host) -> str | None:
    """Return the setting that keeps a GPU node from training by mistake, or None if there is none.

    It is not a mistake on declared coordinators, machines without a discrete GPU, and hosts outside the cluster. An
    entry that only switches its work off is the operator's choice, as for a trial.
    """
    is_gpu_node = host["belongs"] and host["discrete_gpu"] and not host["coordinator"]
    return "role: coordinator" if is_gpu_node and host["role"] == _COORDINATOR else None


def should_work(host: Host) -> bool:
    """Return whether a GPU node should run training or self-play once its entry is corrected."""
    is_disabled = host["training_enabled"] is False and host["selfplay_enabled"] is False
    is_coordinator = host["coordinator"] or _COORDINATOR in (host["role"] or "")
    return host["discrete_gpu"] and (bool(kept_from_training(host)) or not (is_disabled or is_coordinator))


def lacks_role(host: Host) -> bool:
    """Return whether a GPU node's entry does not say if it trains. Today's RingRift then gives it no training."""
    return should_work(host) and not host["role"] and host["training_enabled"] is None


def edits(hosts: t.Mapping[str, Host], gpu_role: GpuRole = DEFAULT_ROLE) -> Edits:
    """Return the corrections for GPU nodes that are kept from training by mistake.

    Both kinds of work are enabled explicitly, because most roles of today's RingRift only do one of them by default.
    """
    return {
        name: {"role": role_for(host["gpu_vram_gb"], gpu_role), "training_enabled": True, "selfplay_enabled": True}
        for name, host in hosts.items()
        if kept_from_training(host)
    }
