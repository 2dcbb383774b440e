# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Set the cluster up with earlier releases
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    folder: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}"
  tasks:
    - name: Remove the snapshots of an interrupted test, which the tests would reuse
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: "{{ query('ansible.builtin.fileglob', folder ~ '/*.json') }}"

    - name: Record what the operator has
      ansible.builtin.command:
        argv: ["python3", "{{ lookup('ansible.builtin.env', 'LAB') }}", "snapshot", "{{ folder }}/before.json"]
      changed_when: false

    - name: Run stabilize.yml of each release, and kill the last runs in the middle
      ansible.builtin.command:
        argv: ["python3", "{{ project }}/molecule/releases/history.py"]
      changed_when: true
