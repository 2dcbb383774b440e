# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes what a machine without an orchestrator offers for an installation, and where a checkout comes from."""

from __future__ import annotations

import contextlib
import os
import typing as t
import urllib.parse

from .._node import command
from .._release import installed
from .._release.layout import UNFINISHED, ReleaseError
from .._ringrift.layout import STATE_FOLDER
from .._starts import venv_activation
from . import host
from .observed_node import ObservedNode
from .schema import EmptyMachine, MachinePython, Origin

if t.TYPE_CHECKING:
    from .._release.repository import Repository

# An installation needs git, and RingRift's orchestrator runs the others.
PROGRAMS = ("git", "lsof", "pgrep", "rsync")
# The images of GPU providers have PyTorch in one of these. Without PyTorch, the first one that exists is used.
_INTERPRETERS = ("/usr/bin/python3", "/usr/local/bin/python3", "/opt/conda/bin/python", "/venv/main/bin/python")
# This prints a `MachinePython` without its path. PyTorch is not imported, because that takes seconds.
_PROGRAM = """
import importlib.util, json, os, sys
torch = getattr(importlib.util.find_spec("torch"), "origin", None)
found = {"has_venv": bool(importlib.util.find_spec("ensurepip")), "version": "%d.%d" % sys.version_info[:2]}
print(json.dumps({**found, "torch_folder": torch and os.path.dirname(os.path.dirname(torch))}))
"""


def is_unfinished(node: ObservedNode) -> bool:
    """Return whether a run has begun to install the node's checkout, and nobody has started it since."""
    if not node.path or node.main:
        return False
    # Only a running orchestrator writes its state.
    ran_at = node.files.modified(f"{node.path}/{STATE_FOLDER}") or 0.0
    markers = (f"{folder}/{UNFINISHED}" for folder in (node.path, os.path.dirname(node.path)))
    return any((node.files.modified(marker) or 0.0) > ran_at for marker in markers)


def probe(node: ObservedNode) -> EmptyMachine:
    """Report the programs that the machine lacks, and the interpreter with its PyTorch."""
    activated = venv_activation.candidate_interpreters(node.parameters.get("venv_activate"), node.path)
    # The environment of an unfinished installation is not the machine's.
    paths = [path for path in map(node.files.expand, activated) if not path.startswith(f"{node.path}/")]
    found = list(filter(None, (_interpreter(node, path) for path in (*paths, *_INTERPRETERS))))
    return {
        "missing_programs": [name for name in PROGRAMS if not host.find_program(node, name)],
        "python": next((python for python in found if python["torch_folder"]), found[0] if found else None),
        "is_unfinished": is_unfinished(node),
    }


def _interpreter(node: ObservedNode, path: str) -> MachinePython | None:
    if not node.files.is_executable(path):
        return None
    argv, actor = [node.files.real(path), "-I", "-c", _PROGRAM], installed.actor_for(node.files, path)
    result = command.run(argv, installed.INTERPRETER_TIMEOUT, "/", installed.clean_environment(), actor)
    with contextlib.suppress(ValueError):
        return t.cast(MachinePython, {**installed.program_result(result), "path": path})
    return None


def origin(repository: Repository) -> Origin | None:
    """Report the repository from which a checkout was cloned. A credential in its URL never leaves the node."""
    try:
        url = repository.git("config", "--get", "remote.origin.url")
        parts = urllib.parse.urlsplit(url)
    except (ReleaseError, ValueError):
        return None
    public_url = url
    if parts.netloc:
        # SSH needs the user's name. With HTTP, that name may be a token.
        user = f"{parts.username}@" if parts.username and "ssh" in parts.scheme else ""
        public_url = f"{parts.scheme}://{user}{parts.netloc.rpartition('@')[2]}{parts.path}"
    subfolder = os.path.relpath(repository.path, repository.tree)
    return {"url": public_url, "has_credential": public_url != url, "subfolder": "" if subfolder == "." else subfolder}
