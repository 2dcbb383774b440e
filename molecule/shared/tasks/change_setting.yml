# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A node that is connected keeps its files until it has to restart anyway.
- name: Change a setting of all orchestrators
  ansible.builtin.copy:
    dest: "{{ p2p_hosts_file | dirname }}/group_vars/all/96-scenario.yml"
    content: "---\norchestrator_environment: {RINGRIFT_LOG_LEVEL: INFO}\n"
    mode: "0644"
