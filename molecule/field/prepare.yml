# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Look before anything is changed
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    lab: ["python3", "{{ lookup('ansible.builtin.env', 'LAB') }}"]
    before: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/before.json"
  tasks:
    # Cron starts one of them within a minute.
    - name: Wait until three nodes call themselves leader and only those of the report are missing
      ansible.builtin.command:
        argv: "{{ lab + ['status', '--json', '--window', '16'] }}"
      register: state
      until: >-
        (state.stdout | from_json).nodes | dict2items | selectattr('value.role', 'equalto', 'leader') | map(attribute='key') | sort
        == ['hetzner-cpu1', 'nebius-backbone-1', 'vultr-a100-20gb']
        and (state.stdout | from_json).missing | sort == ['lambda-gh200-5', 'lambda-gh200-9', 'vast-30274241', 'vultr-a100-40gb']
      retries: 12
      delay: 1
      changed_when: false

    - name: Record every file and process
      ansible.builtin.command:
        argv: "{{ lab + ['snapshot', before] }}"
      changed_when: false

    - name: Say what is particular about this cluster
      ansible.builtin.copy:
        dest: "{{ p2p_hosts_file | dirname }}/group_vars/all/95-scenario.yml"
        # It always trains, and its workers are few.
        content: "{{ {'p2p_busy': 'restart', 'p2p_batch': 100, 'p2p_stable_for': 3} | to_nice_yaml(explicit_start=true) }}"
        mode: "0644"

- name: Repair the providers up to the voters
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    project: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    run: ["ansible-playbook", "--inventory={{ p2p_hosts_file | dirname }}/p2p.yml"]
  tasks:
    - name: Look (step 1)
      ansible.builtin.command:
        argv: "{{ run + ['playbooks/diagnose.yml'] }}"
        chdir: "{{ project }}"
      changed_when: false
      async: 300
      poll: 0
      register: look

    - name: Preview one provider (step 2)
      ansible.builtin.command:
        argv: "{{ run + ['playbooks/stabilize.yml', '--limit=vast', '--check', '--diff'] }}"
        chdir: "{{ project }}"
      changed_when: false

    - name: See the leaders told by the first look
      ansible.builtin.async_status:
        jid: "{{ look.ansible_job_id }}"
      register: looked
      until: looked is finished
      retries: 60
      delay: 1
      failed_when: looked is failed or 'Split brain' not in looked.stdout | default('')

    - name: Repair the nodes of one provider that are down (step 3)
      ansible.builtin.command:
        argv: "{{ run + ['playbooks/stabilize.yml', '--limit=vast'] }}"
        chdir: "{{ project }}"
      changed_when: true

    - name: Look again (step 4)
      ansible.builtin.command:
        argv: "{{ run + ['playbooks/diagnose.yml'] }}"
        chdir: "{{ project }}"
      changed_when: false
      register: looked_again
      failed_when: looked_again is failed or looked_again.stdout is not search(' connected=[6-9]/9 ')

    - name: Have a healer on another host look after a node
      ansible.builtin.command:
        argv: ["python3", "{{ project }}/molecule/field/healer.py", "runpod-a100-1"]
      changed_when: true
      async: 900
      poll: 0
      register: healer

    - name: Repair the other workers (step 5)
      ansible.builtin.command:
        argv: "{{ run + ['playbooks/stabilize.yml', '--limit=lambda:runpod'] }}"
        chdir: "{{ project }}"
      changed_when: true
      register: workers

    - name: See that the healer came
      ansible.builtin.async_status:
        jid: "{{ healer.ansible_job_id }}"
      register: healed
      failed_when: healed is failed or healed is not finished

    - name: Check that the report mentions the healer's orchestrator
      ansible.builtin.assert:
        that: "'stopped a stray orchestrator' in lookup('ansible.builtin.file', report ~ '/report.json')"
      vars:
        report: "{{ workers.stdout | regex_search('report=(\\S+)', '\\1') | first }}"
