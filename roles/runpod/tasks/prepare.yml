# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A RunPod node is a container without systemd. It only runs /post_start.sh (runpod_on_start_hooks) when it starts.
- name: Prepare the RunPod node
  ansible.builtin.import_role: {name: ringrift.p2p.orchestrator, tasks_from: prepare}
