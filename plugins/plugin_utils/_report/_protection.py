# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How many nodes recover from accidents by themselves, for the reports. Pure."""

from __future__ import annotations

from .._base import _text
from ._shapes import Picture


def count(picture: Picture) -> tuple[int, int]:
    """Return how many nodes are protected, and of how many that is known."""
    known = [node["protected"] for node in picture["nodes"].values() if "protected" in node]
    return sum(known), len(known)


def lines(picture: Picture) -> list[str]:
    """Return the count, and the protected nodes whose jobs a restart would still kill. Empty if nothing is known."""
    protected, known = count(picture)
    ahead = [name for name, node in picture["nodes"].items() if node.get("protected") and not node.get("keeps_jobs")]
    jobs = [f"jobs are only protected from the next start of {_text.names(ahead, 4)}"] if ahead else []
    return [f"protected {protected} of {known} nodes", *jobs] if known else []
