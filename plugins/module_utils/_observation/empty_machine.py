# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes what a machine without an orchestrator offers for an installation, and where a checkout comes from."""

from __future__ import annotations

import hashlib
import os
import typing as t
import urllib.parse

from .._locks import scanner
from .._release import installed, pythons
from .._release.layout import BASE_PYTHON, CREDENTIALS, ENVIRONMENT, UNFINISHED, ReleaseError
from .._ringrift.layout import STATE_FOLDER
from .._starts import venv_activation
from . import host
from .observed_node import ObservedNode
from .schema import EmptyMachine, Origin

if t.TYPE_CHECKING:
    from .._release.repository import Repository

# An installation needs git, and RingRift's orchestrator runs the others.
PROGRAMS = ("git", "lsof", "pgrep", "rsync")


def is_unfinished(node: ObservedNode) -> bool:
    """Return whether a run has begun to install the node's checkout, and nobody has started it since."""
    if not node.path or node.main:
        return False
    # Only a running orchestrator writes its state.
    ran_at = node.files.modified(f"{node.path}/{STATE_FOLDER}") or 0.0
    markers = (f"{folder}/{UNFINISHED}" for folder in (node.path, os.path.dirname(node.path)))
    return any((node.files.modified(marker) or 0.0) > ran_at for marker in markers)


def probe(node: ObservedNode) -> EmptyMachine:
    """Report the programs that the machine lacks, and its interpreters with their PyTorch."""
    # Imported here, because it is slow to import and only empty machines need it.
    from .._release.new_folder import unknown_files

    activated = venv_activation.candidate_interpreters(node.parameters.get("venv_activate"), node.path)
    requested = filter(None, [node.parameters.get("python"), *map(node.files.expand, activated)])
    # The environment of an unfinished installation is not the machine's.
    paths = [path for path in requested if path.startswith("/") and not path.startswith(f"{node.path}/")]
    root = (node.path or "").removesuffix("/ai-service")
    return {
        "missing_programs": [name for name in PROGRAMS if not host.find_program(node, name)],
        "pythons": installed.machine_pythons(node.files, paths),
        "is_unfinished": is_unfinished(node),
        "unknown_files": unknown_files(node.files, root, node.path)[:3] if node.path else [],
    }


def base_python(node: ObservedNode) -> str | None:
    """Return the interpreter from which a run has created the node's virtual environment, if one has."""
    return (node.files.text(f"{node.path}/{ENVIRONMENT}/{BASE_PYTHON}") or "").strip() or None if node.path else None


def folder_id(node: ObservedNode) -> str | None:
    """Return what identifies the orchestrator's folder on every machine that mounts it, even before it exists."""
    existing = node.path or ""
    while existing.strip("/") and not node.files.is_directory(existing):
        existing = os.path.dirname(existing)
    try:
        status = os.stat(node.files.real(existing))
    except OSError:
        return None
    device = f"{os.major(status.st_dev)}:{os.minor(status.st_dev)}"
    # Each machine numbers a shared device differently. Containers on one host can also share a local one.
    is_shared = device in scanner.network_devices(node.files.text("/proc/self/mountinfo") or "")
    volume = status.st_ctime_ns if is_shared else (node.files.text("/proc/sys/kernel/random/boot_id"), device)
    parts = (volume, status.st_ino, str(node.path).removeprefix(existing))
    return hashlib.sha256(repr(parts).encode()).hexdigest()[:16] if existing else None


def origin(repository: Repository) -> Origin | None:
    """Report the repository from which a checkout was cloned. A credential in its URL never leaves the node."""
    subfolder = os.path.relpath(repository.path, repository.tree)
    required = pythons.requirement(repository.files.text(f"{repository.path}/{pythons.PROJECT_FILE}"))
    try:
        found = describe_origin(repository.git("config", "--get", "remote.origin.url"), subfolder, required)
    except (ReleaseError, ValueError):
        return None
    is_stored = repository.files.exists(f"{repository.tree}/.git/{CREDENTIALS}")
    return {**found, "has_credential": found["has_credential"] or is_stored}


def describe_origin(url: str, subfolder: str, required_python: str) -> Origin:
    """Return an origin without the credential in its URL. Raises ValueError."""
    public_url, parts = url, urllib.parse.urlsplit(url)
    if parts.netloc:
        # SSH needs the user's name. With HTTP, that name may be a token.
        user = f"{parts.username}@" if parts.username and "ssh" in parts.scheme else ""
        public_url = f"{parts.scheme}://{user}{parts.netloc.rpartition('@')[2]}{parts.path}"
    return {
        "url": public_url,
        "has_credential": public_url != url,
        "subfolder": "" if subfolder == "." else subfolder,
        "required_python": required_python,
    }
