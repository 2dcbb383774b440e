# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Models come after the restarts, because a download can take minutes, and the leader may have changed.
- name: Fetch missing models
  ansible.builtin.import_tasks: models.yml

- name: Finish the task
  ansible.builtin.include_tasks: finish_task.yml
  when: p2p_begun.request.task in ['setup', 'uninstall']
