# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
galaxy_info:
  author: RingRift P2P contributors
  description: Runs RingRift's training loop on a node, and continues it on the next one
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies: []
