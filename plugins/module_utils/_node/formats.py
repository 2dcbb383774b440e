# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format versions of the files that one release of the collection writes and another reads.

Nodes and controllers are not all upgraded at once, so earlier releases read these files too. They ignore unknown keys.
A version is only incremented if an earlier release would mishandle the keys that it does know.
"""

from __future__ import annotations

import typing as t

KEY = "format"


def check_version(content: t.Mapping[str, t.Any], newest: int, default: int = 1) -> int:
    """Return the format version of a file's content. Raises ValueError if this release can't read that version.

    `newest` is the latest version that this release knows, and `default` is the version of a file that states none.
    """
    version = content.get(KEY, default)
    if not isinstance(version, int) or version > newest:
        raise ValueError(f"it has format {version} of a later release of ringrift.p2p; use that release")
    return version
