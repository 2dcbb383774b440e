# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Size limits for evidence. They are in a separate file, so that the controller can import them without other code."""

from __future__ import annotations

# This is the maximum size of all texts together, in bytes of JSON.
MAX_EVIDENCE_BYTES = 5_000_000
# At most this many missing parts are reported.
MAX_MISSING_PARTS = 100
