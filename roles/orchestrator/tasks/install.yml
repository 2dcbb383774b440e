# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Deprecated: this was a separate step in the first release.
- name: Report that the step configure does the installation
  ansible.builtin.debug:
    msg: The stage configure installs what is missing before it writes.
    verbosity: 1
