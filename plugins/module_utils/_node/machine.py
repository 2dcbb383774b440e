# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the kernel shows of this machine: whether it is a container, and whether it has an NVIDIA GPU."""

from __future__ import annotations

import glob

from . import procfs
from .files import Files

_NVIDIA = "0x10de"
# The class of displays and 3D controllers. NVIDIA also makes switches and sound devices.
_DISPLAY = "0x03"


def in_container(files: Files) -> bool:
    """Whether this is a container."""
    return any(
        files.exists(path) for path in ("/.dockerenv", "/run/.containerenv", "/run/systemd/container")
    ) or "container" in procfs.environment(1, f"{files.root}/proc")


def has_nvidia(files: Files) -> bool:
    """Whether this node has an NVIDIA GPU.

    A container also sees the PCI bus of its host. What it was given are devices.
    """
    if files.glob("/dev/nvidia[0-9]*"):
        return True
    if in_container(files):
        return False
    # Read directly, because a large machine has hundreds of devices, and only the kernel writes there.
    return any(
        _line(f"{path}/vendor") == _NVIDIA and _line(f"{path}/class").startswith(_DISPLAY)
        for path in glob.glob(f"{glob.escape(files.root)}/sys/bus/pci/devices/*")
    )


def nvidia_attached(files: Files) -> int:
    """Return how many GPUs the kernel has bound to NVIDIA's driver. 0 in a container, which sees those of its host."""
    if in_container(files):
        return 0
    devices = glob.glob(f"{glob.escape(files.root)}/sys/bus/pci/drivers/nvidia/*:*")
    return sum(_line(f"{path}/class").startswith(_DISPLAY) for path in devices)


def _line(path: str) -> str:
    try:
        with open(path, encoding="ascii") as stream:
            return stream.read().strip()
    except OSError:
        return ""
