# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The layout of installed orchestrator releases, and the rules for changing it. The functions are pure.

Each release is a folder `<root>/releases/ID`, and the link `<root>/current` points to the current one. A release is
unpacked into a temporary folder that is then renamed, so a folder with `RELEASE.json` is complete.
"""

from __future__ import annotations

import posixpath
import typing as t

# This line identifies the script of the embedded orchestrator, which releases before 2.0.0 installed.
EMBEDDED_MARKER = "# ringrift.p2p embedded orchestrator"
# A checkout has this folder until its installation has been checked.
UNFINISHED = ".ringrift-p2p-installing"
# An installation creates this virtual environment in the orchestrator's folder. Its list of requirements marks it as
# ours, and the last file names the interpreter from which it was created.
ENVIRONMENT, REQUIREMENTS, BASE_PYTHON = "venv", "ringrift-p2p-requirements.txt", "ringrift-p2p-base.txt"
# This file in `.git` has the credential of the operator's URL, which updates need too.
CREDENTIALS = "ringrift-p2p-credentials"
MAX_RELEASE_BYTES = 512 * 1024 * 1024
MAX_ARCHIVE_MEMBERS = 50000


class ReleaseError(Exception):
    """A release can't be installed. The message says where the problem is and what to do. The current release stays."""


def validate_shared_path(path: str) -> str | None:
    """Return why releases can't share this path, or None if they can."""
    first = path.split("/")[0]
    normal = path == posixpath.normpath(path) and not posixpath.isabs(path)
    if not normal or first in (".", "..", "releases", "current", "scripts"):
        return f"releases can't share {path!r}; give a relative path below the orchestrator's folder"
    return None


def releases_to_remove(
    releases: t.Iterable[tuple[str, float]], keep: int, in_use: t.Container[str | None]
) -> list[str]:
    """Select the releases to remove: all but the newest `keep` and those `in_use`. `releases` has names and times."""
    newest = [name for name, _modified in sorted(releases, key=lambda release: (-release[1], release[0]))]
    return sorted(name for name in newest[max(1, keep) :] if name not in in_use)


class MissingPackages(ReleaseError):
    """New code needs packages that the interpreter lacks. `command` installs the `unmet` ones."""

    def __init__(self, message: str, unmet: str, command: str) -> None:
        super().__init__(message)
        self.unmet, self.command = unmet, command
