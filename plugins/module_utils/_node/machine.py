# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects whether this machine is a container, and whether it has an NVIDIA GPU."""

from __future__ import annotations

import glob

from . import procfs
from .files import Files

_NVIDIA_VENDOR_ID = "0x10de"
# This is the PCI class of displays and 3D controllers. NVIDIA also makes switches and sound devices.
_DISPLAY_CLASS = "0x03"


def in_container(files: Files) -> bool:
    """Return whether this machine is a container."""
    return any(
        files.exists(path) for path in ("/.dockerenv", "/run/.containerenv", "/run/systemd/container")
    ) or "container" in procfs.environment(1, f"{files.root}/proc")


def has_nvidia(files: Files) -> bool:
    """Return whether this node has an NVIDIA GPU.

    A container also sees the PCI bus of its host, so only its device files show which GPUs it can use.
    """
    if files.glob("/dev/nvidia[0-9]*"):
        return True
    if in_container(files):
        return False
    # These files are read without `Files`, because a large machine has hundreds of devices and only the kernel writes
    # them.
    return any(
        _read_attribute(f"{path}/vendor") == _NVIDIA_VENDOR_ID
        and _read_attribute(f"{path}/class").startswith(_DISPLAY_CLASS)
        for path in glob.glob(f"{glob.escape(files.root)}/sys/bus/pci/devices/*")
    )


def count_attached_gpus(files: Files) -> int:
    """Count the GPUs that the kernel has bound to NVIDIA's driver.

    The result is 0 in a container, because a container would see the GPUs of its host.
    """
    if in_container(files):
        return 0
    devices = glob.glob(f"{glob.escape(files.root)}/sys/bus/pci/drivers/nvidia/*:*")
    return sum(_read_attribute(f"{path}/class").startswith(_DISPLAY_CLASS) for path in devices)


def _read_attribute(path: str) -> str:
    try:
        with open(path, encoding="ascii") as stream:
            return stream.read().strip()
    except OSError:
        return ""
