# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The causes about a machine's resources and GPUs."""

import typing as t

from ._entry import DIAGNOSE, RESTART_NODE, Entry, node_command

Cause = t.Literal[
    "DISK_LOW.almost_full", "DISK_LOW.full", "DISK_LOW.inodes", "DISK_LOW.no_inodes",
    "DISK_LOW.read_only", "MEMORY_KILLS.killed",
    "MEMORY_KILLS.leader_low", "DESCRIPTORS_LOW.near_limit", "DESCRIPTORS_LOW.exhausted", "DESCRIPTORS_LOW.leaked",
    "ZOMBIES.some", "ZOMBIES.many", "ZOMBIES.jobs_pile_up", "CLOCK_SKEW", "GPU_UNUSABLE.failed",
    "GPU_UNUSABLE.needs_reset", "GPU_UNUSABLE.no_driver", "GPU_UNUSABLE.fabric", "GPU_UNUSABLE.mig",
    "GPU_UNUSABLE.compute_mode", "GPU_UNUSABLE.lost_by_container", "GPU_UNUSABLE.failed_on_host",
    "GPU_UNUSABLE.missing", "GPU_UNUSABLE.hidden", "GPU_UNKNOWN.driver", "GPU_UNKNOWN.torch", "TORCH_WITHOUT_CUDA",
    "TORCH_INCOMPATIBLE.build", "TORCH_INCOMPATIBLE.import_fails",
]  # fmt: skip

_DISK = Entry(
    "medium",
    "The orchestrator's disk is almost full",
    "Free disk space on NODE. From 70 %, the leader sends it no jobs.",
    first=node_command("df -h", "reads"),
)
_DESCRIPTORS = Entry(
    "medium",
    "The orchestrator is running out of file descriptors",
    "Raise the limit. The command lasts until the next restart; with systemd, set LimitNOFILE in the unit to make it "
    "permanent. If a container does not permit the command, ask its provider for a higher limit.",
    first=node_command("prlimit --nofile=65536 --pid <pid>", "changes"),
)
_ZOMBIES = Entry(
    "low",
    "Zombie processes are accumulating on the node",
    "Restart their parent process. Start containers with an init process.",
    first=node_command("ps -eo ppid,stat,comm", "reads"),
)
NVIDIA_SMI = node_command("nvidia-smi", "reads")
_GPU_FAILED = Entry(
    "high",
    "A GPU is unusable",
    "Reboot the machine (voters one at a time). If that does not help, replace it.",
    first=NVIDIA_SMI,
    ends_machine=True,
)

CAUSES: dict[Cause, Entry] = {
    "DISK_LOW.almost_full": _DISK,
    "DISK_LOW.full": _DISK._replace(
        severity="high", summary="The orchestrator's disk is so full that it stops working", prevents_joining=True
    ),
    "DISK_LOW.inodes": Entry(
        "medium",
        "The orchestrator's disk is running out of inodes",
        "Delete small files on the node.",
        first=node_command("df -i", "reads"),
    ),
    "DISK_LOW.no_inodes": Entry(
        "high",
        "The orchestrator's disk has no inodes left, so it cannot create files",
        "Delete small files on the node.",
        first=node_command("df -i", "reads"),
        prevents_joining=True,
    ),
    "DISK_LOW.read_only": Entry(
        "high",
        "The orchestrator's storage is read-only",
        "Look for disk errors in the kernel's log. Mount the folder writable again, or replace the machine.",
        first=node_command("dmesg --level=err,crit", "reads"),
        ends_machine=True,
        prevents_joining=True,
    ),
    "MEMORY_KILLS.killed": Entry(
        "medium",
        "The kernel's OOM killer has killed processes on the node",
        "Run fewer jobs on the node, or give it more memory.",
        "A kill stays reported for up to 24 hours, or for as long as the cgroup that counted it exists.",
        first=node_command("journalctl -k -n 50", "reads"),
    ),
    "MEMORY_KILLS.leader_low": Entry(
        "medium",
        "The leader is running out of memory",
        "Stop what holds the memory on NODE, such as an export or an evaluation.",
        first=DIAGNOSE,
    ),
    "DESCRIPTORS_LOW.near_limit": _DESCRIPTORS,
    "DESCRIPTORS_LOW.exhausted": _DESCRIPTORS._replace(
        severity="high", summary="The orchestrator has run out of file descriptors"
    ),
    "DESCRIPTORS_LOW.leaked": Entry(
        "medium", "The orchestrator has probably leaked file descriptors", "A restart frees them.", first=RESTART_NODE
    ),
    "ZOMBIES.some": _ZOMBIES,
    "ZOMBIES.many": _ZOMBIES._replace(severity="medium", summary="Zombie processes are using up the process IDs"),
    "ZOMBIES.jobs_pile_up": Entry(
        "medium",
        "Jobs are piling up on the node",
        "Find out what starts them. Kill those that no longer make progress, because they block new work.",
        first=node_command("ps -eo etime,time,ppid,args --sort=-etimes", "reads"),
    ),
    "CLOCK_SKEW": Entry(
        "medium",
        "The node's clock is wrong",
        "Start a time service on the node.",
        "A container uses the clock of its host, which only the provider can set. If the node's clock is right, check "
        "those of its peers.",
        first=node_command("timedatectl set-ntp true", "changes"),
    ),
    "GPU_UNUSABLE.failed": _GPU_FAILED,
    "GPU_UNUSABLE.needs_reset": _GPU_FAILED._replace(
        summary="A GPU needs a reset",
        remedy="When no job is running on the node, run `nvidia-smi --gpu-reset` as root, or reboot the machine.",
    ),
    "GPU_UNUSABLE.no_driver": _GPU_FAILED._replace(
        summary="NVIDIA's driver is not loaded",
        remedy="Reboot the machine (voters one at a time). If that does not help, install NVIDIA's driver for its "
        "kernel.",
    ),
    "GPU_UNUSABLE.fabric": Entry(
        "high",
        "The GPUs' fabric manager is not ready",
        "Start nvidia-fabricmanager in the same version as the driver. If the NVSwitches belong to the provider's "
        "host, contact the provider.",
        first=node_command("systemctl restart nvidia-fabricmanager", "changes"),
    ),
    "GPU_UNUSABLE.mig": Entry(
        "high",
        "A GPU has MIG enabled, but no instance",
        "Disable MIG on the GPU, or create an instance with `nvidia-smi mig`.",
        first=node_command("nvidia-smi -i <index> -mig 0", "changes"),
    ),
    "GPU_UNUSABLE.compute_mode": Entry(
        "high",
        "A GPU's compute mode prohibits its use",
        "Set the GPU's compute mode to DEFAULT.",
        first=node_command("nvidia-smi -i <index> -c 0", "changes"),
    ),
    "GPU_UNUSABLE.lost_by_container": _GPU_FAILED._replace(
        summary="The container has lost its GPU",
        remedy="Restart the container in the provider's console. If that does not help, rent another one.",
    ),
    "GPU_UNUSABLE.failed_on_host": _GPU_FAILED._replace(
        summary="A GPU is unusable on the container's host",
        remedy="Only the provider can fix this, on the container's host. Contact them, or rent another machine.",
    ),
    "GPU_UNUSABLE.missing": Entry(
        "medium",
        "The node has fewer GPUs than the hosts file lists",
        "Correct `gpu` in the hosts file, or have the provider replace the machine.",
        first=NVIDIA_SMI,
        ends_machine=True,
    ),
    "GPU_UNUSABLE.hidden": Entry(
        "high",
        "The orchestrator's environment hides the GPUs",
        "Remove the variable from the node's startup configuration, or set it in `orchestrator_environment`.",
        first=node_command("grep -rsn CUDA_VISIBLE_DEVICES /etc/ringrift /etc/systemd/system", "reads"),
    ),
    "GPU_UNKNOWN.driver": Entry(
        "high",
        "Cannot determine whether the GPUs work",
        "Run nvidia-smi on the node. If it is merely slow, `nvidia-smi -pm 1` speeds it up. If it hangs, reboot the "
        "machine, or contact the provider of a container.",
        "The GPUs are not counted as ready, and open alerts about them stay open.",
        first=NVIDIA_SMI,
    ),
    "GPU_UNKNOWN.torch": Entry(
        "low",
        "Cannot determine whether PyTorch can use the GPUs",
        "When no job is running on the node, test PyTorch with the interpreter that jobs use.",
        first=node_command("<python> -c <test>", "reads"),
    ),
    "TORCH_WITHOUT_CUDA": Entry(
        "high",
        "The node's PyTorch build has no CUDA support",
        "When no job is running on the node, install a CUDA build.",
        "Training runs on the CPU. https://pytorch.org/get-started/previous-versions/ lists the builds of earlier "
        "releases.",
        first=node_command(
            "<python> -m pip install torch==<version>+cu128 --index-url https://download.pytorch.org/whl/cu128",
            "changes",
        ),
    ),
    "TORCH_INCOMPATIBLE.build": Entry(
        "high",
        "The node's PyTorch build does not support its GPU or driver",
        "When no job is running on the node, install a build that matches both.",
        first=NVIDIA_SMI,
    ),
    "TORCH_INCOMPATIBLE.import_fails": Entry(
        "high",
        "PyTorch cannot be imported",
        "Reinstall PyTorch with its NVIDIA packages, or remove other CUDA libraries from LD_LIBRARY_PATH.",
        "The import is only tested while no job is running.",
        first=node_command("<python> -c <import>", "reads"),
    ),
}
