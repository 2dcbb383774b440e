---
# Diagnoses and repairs the cluster. Only changes nodes that need it.
# --tags locks, seeds, gpu_roles or relays makes only these repairs, and --skip-tags restart restarts nothing.
# The role's stages have no argument specification, because the first stage validates all settings. `rolespec_validate: false` keeps Ansible from
# copying the specification of `main` for every import.
- name: Check the inventory
  hosts: localhost:all
  strategy: linear
  connection: local
  gather_facts: false
  tasks:
    - name: Check that there are nodes to work on
      # Each repair needs all tasks, so --skip-tags must not skip them. Instead, the diagnosis reads the tags and plans only the chosen repairs.
      tags: &repairs
        - "{{ query('ringrift.p2p.repair_tags') }}"
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: preflight
        rolespec_validate: false

- name: Reset the previous results
  hosts: "{{ lookup('ringrift.p2p.run_hosts') }}"
  strategy: linear
  gather_facts: false
  tasks:
    - name: End here unless the playbook has made a run before
      tags: *repairs
      ansible.builtin.meta: end_play
      when: p2p_report_written is not defined
    - name: Reset the results of that run
      tags: *repairs
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: forget
        rolespec_validate: false

- name: Observe
  # This is the group p2p. A run on a Mac alone checks all of its nodes, whatever the limit.
  hosts: "{{ lookup('ringrift.p2p.run_hosts') }}"
  strategy: linear
  gather_facts: false
  vars:
    __p2p_repair_follows: true
  tasks:
    - name: Observe
      tags: *repairs
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: observe
        rolespec_validate: false

- name: Start workers during the heartbeat wait
  hosts: p2p
  strategy: free
  gather_facts: false
  tasks:
    - name: End here if no worker starts early
      tags: *repairs
      ansible.builtin.meta: end_play
      when: (p2p_judged | default({})).early | default([]) | length == 0

    - name: Start workers that are down, and wait for heartbeats from the others
      tags: *repairs
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: early_start
        rolespec_validate: false

- name: Identify the leader
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: End here if the observation has already identified it
      tags: *repairs
      ansible.builtin.meta: end_play
      when: (p2p_judged | default({})).early | default([]) | length == 0

    - name: Identify the leader
      tags: *repairs
      block:
        - name: Identify the leader
          ansible.builtin.import_role:
            name: ringrift.p2p.p2p
            tasks_from: watch_leaders
            rolespec_validate: false
      rescue:
        - name: End the run with a report
          ansible.builtin.import_role:
            name: ringrift.p2p.p2p
            tasks_from: ended
            rolespec_validate: false

- name: Preview the rollback
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: End here if this is no rollback
      tags: *repairs
      ansible.builtin.meta: end_play
      when: p2p_begun.request.task not in ['rollback', 'uninstall']
    - name: Preview the rollback
      tags: *repairs
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: preview_rollback
        rolespec_validate: false

- name: Diagnose
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: Diagnose
      tags: *repairs
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: judge
        rolespec_validate: false

- name: Repair
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: End here if there is no work
      tags: *repairs
      ansible.builtin.meta: end_play
      when: not p2p_judged.act
    - name: Skip nodes without work
      tags: *repairs
      ansible.builtin.meta: end_host
      when: inventory_hostname not in p2p_judged.at_work
    - name: Repair
      tags: *repairs
      block:
        - name: Repair
          ansible.builtin.import_role:
            name: ringrift.p2p.p2p
            tasks_from: repair
            rolespec_validate: false
      rescue:
        - name: End the run with a report
          ansible.builtin.import_role:
            name: ringrift.p2p.p2p
            tasks_from: ended
            rolespec_validate: false

- name: Restart
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: End here if there is no work
      tags: *repairs
      ansible.builtin.meta: end_play
      when: not p2p_judged.act
    - name: Skip nodes without work
      tags: *repairs
      ansible.builtin.meta: end_host
      when: inventory_hostname not in p2p_judged.at_work
    - name: Restart
      tags: *repairs
      block:
        - name: Restart
          ansible.builtin.import_role:
            name: ringrift.p2p.p2p
            tasks_from: restart
            rolespec_validate: false
      rescue:
        - name: End the run with a report
          ansible.builtin.import_role:
            name: ringrift.p2p.p2p
            tasks_from: ended
            rolespec_validate: false

- name: Verify
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: End here if there is no work
      tags: *repairs
      ansible.builtin.meta: end_play
      when: not p2p_judged.act
    - name: Verify
      tags: *repairs
      block:
        - name: Verify
          ansible.builtin.import_role:
            name: ringrift.p2p.p2p
            tasks_from: verify
            rolespec_validate: false
      rescue:
        - name: End the run with a report
          ansible.builtin.import_role:
            name: ringrift.p2p.p2p
            tasks_from: ended
            rolespec_validate: false

- name: Restart the Mac
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: End here unless a task is about a Mac
      tags: *repairs
      ansible.builtin.meta: end_play
      when: >-
        p2p_judged.mac_handover is defined
        or p2p_judged.macs | default({}) | length + (p2p_judged_again | default({})).macs | default({}) | length == 0
    - name: Restart the Mac
      tags: *repairs
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: mac
        rolespec_validate: false

- name: Fetch missing models
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: End here if the leader lacks no model
      tags: *repairs
      ansible.builtin.meta: end_play
      when: p2p_judged.model_fetch is not defined and (p2p_judged_again | default({})).model_fetch is not defined
    - name: Fetch missing models
      tags: *repairs
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: models
        rolespec_validate: false

- name: Finish the task
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: End here unless the collection is set up or uninstalled
      tags: *repairs
      ansible.builtin.meta: end_play
      when: p2p_begun.request.task not in ['setup', 'uninstall']
    - name: Finish the task
      tags: *repairs
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: finish_task
        rolespec_validate: false

- name: Report
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: Report
      tags: *repairs
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: report
        rolespec_validate: false

- name: Wait for jobs
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: End here unless a task has been asked to wait
      tags: *repairs
      ansible.builtin.meta: end_play
      when: p2p_report_written.awaited | length == 0
    - name: Wait for jobs
      tags: *repairs
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: long_wait
        rolespec_validate: false
