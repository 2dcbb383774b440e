# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - A name with look-alike letters or leading zeros, such as ``alpha-l`` or ``alpha-01`` for ``alpha-1``, is no longer corrected. The run names the
    place and suggests the name. Type that name instead.
  - The hosts file is parsed exactly as RingRift parses it, so a tab outside quotes and comments is refused with its line. Replace it by a space.
