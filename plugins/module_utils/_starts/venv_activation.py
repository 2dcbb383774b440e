# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derives the Python interpreter from a host's `venv_activate` command, without running it."""

from __future__ import annotations

import typing as t

from .shell_parser import join_path, parse_script

_CONDA = "/etc/profile.d/conda.sh"
_CONDA_ROOTS = ("~/miniconda3", "~/anaconda3", "~/miniforge3", "/opt/conda", "/opt/miniconda3")


def candidate_interpreters(text: str | None, path: str | None) -> list[str]:
    """Return the possible paths of the interpreter that a `venv_activate` command activates, most likely first.

    Relative paths are resolved against `path`, which is the host's `ringrift_path`.
    """
    candidates: list[str] = []
    conda_roots: list[str] = []
    for command in parse_script(text or "", {}, path):
        program, *rest = command.words
        folder, _slash, name = join_path(command.directory, rest[0] if rest else "").rpartition("/")
        if program in (".", "source") and name.startswith("activate"):
            # Conda's script takes the name of an environment as its argument.
            conda = len(rest) > 1 and _conda_interpreters([folder[: -len("/bin")]], rest[1])
            candidates += conda or [f"{folder}/python", f"{folder}/python3"]
        elif program in (".", "source") and f"{folder}/{name}".endswith(_CONDA):
            conda_roots.append(f"{folder}/{name}"[: -len(_CONDA)])
        elif program.rpartition("/")[2] in ("conda", "mamba", "micromamba") and rest[:1] == ["activate"]:
            conda_roots += [program.rpartition("/bin/")[0]] if "/bin/" in program else []
            candidates += _conda_interpreters([*conda_roots, *_CONDA_ROOTS], (rest[1:] or ["base"])[0])
    return candidates


def _conda_interpreters(roots: t.Sequence[str], name: str) -> list[str]:
    if "/" in name:
        return [name.rstrip("/") + "/bin/python"]
    if name in ("base", "root"):
        return [root + "/bin/python" for root in roots]
    return [f"{root}/envs/{name}/bin/python" for root in roots]
