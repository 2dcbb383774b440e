# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the interpreter from which a new virtual environment is created. The functions are pure."""

from __future__ import annotations

import operator
import re
import typing as t

from .._ringrift.launch import PYTHONS_WITH_WHEELS
from .pytorch import parse_version

# This file in the orchestrator's folder has `requires-python`.
PROJECT_FILE = "pyproject.toml"
# Ubuntu 22.04 is the usual image without a fitting Python, and its own `python3.11` is a release candidate.
INSTALL_COMMAND = (
    "apt-get update && apt-get install -y software-properties-common && add-apt-repository -y ppa:deadsnakes/ppa "
    "&& apt-get install -y python3.12"
)
_REQUIREMENT = re.compile(r"""^requires-python\s*=\s*["']([0-9<>=!~.,* ]{1,80})["']""", re.MULTILINE)
_CLAUSE = re.compile(r"([<>=!~]=|[<>])\s*([0-9.]+?)(\.\*)?\s*(?:,|$)")
_OPERATORS = {
    "<": operator.lt, "<=": operator.le, "==": operator.eq, "!=": operator.ne, ">=": operator.ge, ">": operator.gt,
    "~=": operator.ge,
}  # fmt: skip


class MachinePython(t.TypedDict):
    """An interpreter of a machine."""

    path: str
    # A version that was not released has a suffix, as in `3.11.0rc1`.
    version: str
    # The folder from which it imports PyTorch.
    torch_folder: str | None


def requirement(project_file: str | None) -> str:
    """Return the `requires-python` in the text of a project file, or an empty string."""
    match = _REQUIREMENT.search(project_file or "")
    return match[1] if match else ""


def meets(version: str, required: str) -> bool:
    """Return whether a version such as `3.11.4` meets a requirement such as `>=3.11,<3.14`."""
    actual = (*parse_version(version), 0, 0, 0)[:3]
    for sign, text, wildcard in _CLAUSE.findall(required):
        bound = parse_version(text)
        length = len(bound) if wildcard else 3
        if not _OPERATORS[sign](actual[:length], (*bound, 0, 0, 0)[:length]):
            return False
        if sign == "~=" and actual[: len(bound) - 1] != bound[:-1]:
            return False
    return True


def preferred(required: str) -> str:
    """Return the versions that meet a requirement and have wheels, or the requirement itself if none does."""
    both = ",".join(filter(None, [required.replace(" ", ""), PYTHONS_WITH_WHEELS]))
    if not any(meets(f"3.{minor}.99", both) for minor in range(100)):
        return required
    return PYTHONS_WITH_WHEELS if required in PYTHONS_WITH_WHEELS.split(",") else both


def choose(pythons: t.Sequence[MachinePython], required: str, is_named: bool = False) -> MachinePython | None:
    """Return the first released interpreter that fits, and prefer one with PyTorch.

    One that the operator has named only has to meet the requirement.
    """
    versions = required if is_named else preferred(required)
    released = [python for python in pythons if re.fullmatch(r"[0-9.]+", python["version"])]
    fitting = [python for python in released if meets(python["version"], versions)]
    return min(fitting, key=lambda python: not python["torch_folder"], default=None)


def describe_mismatch(pythons: t.Sequence[MachinePython], required: str) -> str:
    """Return why none of the interpreters fits."""
    versions = ", ".join(dict.fromkeys(python["version"] for python in pythons))
    needed = f"a released Python {required}".strip()
    return f"it has Python {versions}, but RingRift needs {needed}" if versions else "it has no usable Python"
