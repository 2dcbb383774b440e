# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commits that count as released. Every test of an earlier release takes them from here."""

from __future__ import annotations

# Oldest first.
RELEASES = ("c23ed4a", "3074bc2", "30be9b4", "4a573d14", "b07dc504", "d022365e")


def since(commit: str) -> tuple[str, ...]:
    """Return this release and all later ones, for tests of a feature that it introduced."""
    return RELEASES[RELEASES.index(commit) :]


if __name__ == "__main__":
    print(*RELEASES)
