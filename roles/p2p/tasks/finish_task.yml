# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Delete the collection's records on the nodes that no longer need them
  when:
    - p2p_begun.request.task == 'uninstall'
    - not ansible_check_mode
  block:
    - name: Find these nodes
      ringrift.p2p.decide:
        what: purge
      run_once: true
      register: __p2p_purge

    - name: Delete the records
      ansible.builtin.file:
        path: /var/lib/ringrift-p2p
        state: absent
      become: true
      ignore_unreachable: true
      ignore_errors: true  # the report lists such a failure
      register: __p2p_purged
      when:
        - inventory_hostname in __p2p_purge.nodes
        - p2p_observed.observation is defined

    # No later task calls a node, so the code does not come back.
    - name: Delete the code that the nodes keep for checks
      ansible.builtin.file:
        path: /run/ringrift-p2p-code
        state: absent
      become: true
      changed_when: false  # this run's own check has stored it
      ignore_unreachable: true
      ignore_errors: true  # nothing runs that code by itself
      register: __p2p_code_deleted
      when: p2p_observed.observation is defined

- name: Create the settings file, or remove the scheduled check
  ringrift.p2p.run_step:
    step: set_up_controller
  run_once: true
  ignore_errors: true  # the report has the reason
  register: __p2p_controller_setup
