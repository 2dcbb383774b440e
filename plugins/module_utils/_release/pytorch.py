# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses a build of PyTorch that can use a machine's NVIDIA GPUs. The functions are pure.

For aarch64 machines such as the GH200, PyPI has no such build before version 2.11. On those machines, pip silently
installs a build without CUDA.
"""

from __future__ import annotations

import re
import typing as t

# This is the index that https://pytorch.org/get-started/locally/ recommends for Linux on aarch64.
DEFAULT_BUILD = "cu128"
INDEXES = "https://download.pytorch.org/whl"
INDEX = f"{INDEXES}/{DEFAULT_BUILD}"

Version = tuple[int, ...]

# This maps a major version of CUDA to the oldest driver that supports it.
MINIMUM_DRIVER = {11: 450, 12: 525, 13: 580}
# Each pair is a compute capability and the first CUDA version that supports it, newest first.
MINIMUM_CUDA = (((10, 0), (12, 8)), ((9, 0), (11, 8)), ((8, 0), (11, 0)))


class Build(t.NamedTuple):
    """A CUDA version for which PyTorch publishes wheels, and the first and last release that has them."""

    cuda: Version
    first: str
    # This is None if wheels are still being published.
    last: str | None
    on_arm: bool = True
    # These releases were not published for aarch64.
    not_on_arm: t.Sequence[str] = ()


# The builds are listed in order of preference.
BUILDS = (
    Build((12, 8), "2.7.0", "2.11.0", not_on_arm=("2.8.0",)),
    Build((12, 9), "2.8.0", "2.8.0"),
    Build((13, 0), "2.9.0", None),
    Build((12, 6), "2.6.0", "2.14.0", not_on_arm=("2.7.0", "2.7.1", "2.8.0")),
    # These releases have no build for 12.8, and that for 12.6 has no code for Blackwell.
    Build((12, 9), "2.12.1", "2.13.0"),
    Build((12, 4), "2.4.0", "2.6.0", on_arm=False),
    Build((12, 1), "2.1.0", "2.5.1", on_arm=False),
    Build((11, 8), "2.0.0", "2.7.1", on_arm=False),
)
# Each pair is the first release for which PyPI has a build for this CUDA version, newest first. Only the first of these
# also applies to aarch64.
ON_PYPI = (((2, 11), (13, 0)), ((2, 8), (12, 8)), ((2, 7), (12, 6)), ((2, 5), (12, 4)), ((2, 1), (12, 1)))


class Hardware(t.NamedTuple):
    """A GPU and its driver. An empty value is unknown."""

    driver: Version = ()
    capability: Version = ()


def parse_version(text: str | None) -> Version:
    """Return the first three numbers of a version such as `2.5.1.post108` or `2.9.1+cpu`."""
    match = re.match(r"[0-9]{1,6}(\.[0-9]{1,6}){0,2}", text or "")
    return tuple(map(int, match[0].split("."))) if match else ()


def format_version(version: Version) -> str:
    """Return a version as text."""
    return ".".join(map(str, version))


def required_driver(cuda: Version, hardware: Hardware) -> int | None:
    """Return the driver version that a CUDA version needs, if the installed one is older."""
    needed = MINIMUM_DRIVER.get(cuda[0]) if cuda else None
    return needed if needed and hardware.driver and hardware.driver[0] < needed else None


def missing_kernels(release: Version, cuda: Version, hardware: Hardware) -> str | None:
    """Return why PyTorch's published build has no code for a GPU. None if it has, or if that is unknown."""
    if not (cuda and hardware.capability):
        return None
    needed = next((version for capability, version in MINIMUM_CUDA if hardware.capability >= capability), ())
    if cuda < needed:
        capability = format_version(hardware.capability)
        return f"compute capability {capability} needs a build for CUDA {format_version(needed)} or later"
    oldest: Version = ()
    if cuda >= (13, 0) or (cuda >= (12, 8) and release >= (2, 11)):
        oldest = (7, 5)
    elif cuda >= (12, 8):
        oldest = (7, 0)
    if hardware.capability < oldest:
        capability = format_version(hardware.capability)
        return f"this build needs compute capability {format_version(oldest)}, but the GPU has {capability}"
    return None


def matching_build(version: str, machine: str, gpus: t.Sequence[Hardware]) -> list[str] | None:
    """Return the arguments of `pip install` for a build that suits all GPUs. None if no published build does.

    The release stays the same if possible. The requirement names the build, because pip and uv would otherwise regard
    an installed one of the same release, such as conda's, as sufficient.
    """
    current = (*parse_version(version), 0, 0, 0)[:3]
    candidates = []
    for build in BUILDS:
        release = min(
            max(current, parse_version(build.first)),
            parse_version(build.last) or max(current, parse_version(build.first)),
        )
        unsuitable = any(required_driver(build.cuda, gpu) or missing_kernels(release, build.cuda, gpu) for gpu in gpus)
        on_arm = build.on_arm and format_version(release) not in build.not_on_arm
        if not unsuitable and (on_arm or machine != "aarch64"):
            candidates.append((release, f"cu{build.cuda[0]}{build.cuda[1]}"))
    if not candidates:
        return None
    release, name = min(candidates, key=lambda candidate: [abs(new - old) for new, old in zip(candidate[0], current)])
    return [f"torch=={format_version(release)}+{name}", "--index-url", f"{INDEXES}/{name}"]


def backend(version: str, machine: str, gpus: t.Sequence[Hardware]) -> str | None:
    """Return the name of PyTorch's index with the build of a release for these GPUs, or None if PyPI's suits them.

    An empty version stands for the newest release. Raises LookupError with the reason if no build does.
    """
    release, is_arm = (*parse_version(version or "99"), 0, 0, 0)[:3], machine == "aarch64"
    on_pypi = next((cuda for first, cuda in ON_PYPI[: 1 if is_arm else None] if release >= first), None)
    builds: list[tuple[Version, str | None]] = [(on_pypi, None)] if on_pypi else []
    for build in BUILDS:
        exists = not version or parse_version(build.first) <= release <= (parse_version(build.last) or release)
        is_on_arm = build.on_arm and format_version(release) not in build.not_on_arm
        if exists and (is_on_arm or not is_arm):
            builds.append((build.cuda, f"cu{build.cuda[0]}{build.cuda[1]}"))
    drivers, reasons = [], []
    for cuda, name in builds:
        reason = next(filter(None, (missing_kernels(release, cuda, gpu) for gpu in gpus)), None)
        driver = next(filter(None, (required_driver(cuda, gpu) for gpu in gpus)), None)
        if reason:
            reasons.append(reason)
        elif driver:
            drivers.append(driver)
        else:
            return name
    subject = f"PyTorch {version}".strip()
    if not drivers:
        raise LookupError(": ".join([f"{subject} has no build for this GPU on {machine}", *reasons[:1]]))
    oldest = min(gpu.driver[0] for gpu in gpus if gpu.driver)
    installed = f"driver {oldest}" if oldest else "no driver that works"
    raise LookupError(f"{subject} needs driver {min(drivers)} or later for this GPU, and the machine has {installed}")


def pip_options(machine: str, has_gpu: bool) -> list[str]:
    """Return the options that keep `pip install` from choosing a build without CUDA on a machine with a GPU."""
    return ["--extra-index-url", INDEX] if has_gpu and machine == "aarch64" else []
