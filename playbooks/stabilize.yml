---
# Diagnoses and repairs the cluster. Only changes nodes that need it.
# --tags locks, seeds, gpu_roles or relays makes only these repairs, and --skip-tags restart restarts nothing.
- name: Check the inventory
  hosts: localhost:all
  connection: local
  strategy: linear
  gather_facts: false
  tasks:
    - name: Check that there are nodes to work on
      ansible.builtin.import_role: {name: ringrift.p2p.p2p, tasks_from: preflight}
      # Each repair needs all tasks, so a tag skips none. Instead, the plan has only the chosen repairs.
      tags: &repairs ["{{ query('ringrift.p2p.repair_tags') }}"]

- name: Observe
  # This is the group p2p. A run on a Mac alone checks all of its nodes, whatever the limit.
  hosts: "{{ lookup('ringrift.p2p.run_hosts') }}"
  strategy: linear
  gather_facts: false
  tasks:
    - name: Observe
      tags: *repairs
      block:
        - name: Check each node, and plan the repairs
          ansible.builtin.import_role: {name: ringrift.p2p.p2p, tasks_from: observe}
        - name: End here if there is nothing to do
          ansible.builtin.meta: end_play
          when: p2p_judged.is_idle
        - name: Acquire the leases, and correct the hosts file
          ansible.builtin.include_role: {name: ringrift.p2p.p2p, tasks_from: begin_work}

- name: Prepare
  hosts: p2p
  # No node waits for another one, because nothing here stops a process.
  strategy: free
  gather_facts: false
  tasks:
    - name: Prepare
      tags: *repairs
      block:
        # Ansible evaluates `end_host` once per host, and each evaluation takes longer with more hosts.
        - name: End here if there is nothing to do
          ansible.builtin.meta: end_play
          when: p2p_judged.is_idle
        - name: Skip nodes without work
          ansible.builtin.meta: end_host
          when: inventory_hostname not in __p2p_preparation.nodes | default({})
        - name: Run the provider's role to write seeds and relays, correct GPU roles and clear stale locks
          ansible.builtin.include_role: {name: ringrift.p2p.p2p, tasks_from: prepare}

- name: Restart
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: Restart
      tags: *repairs
      block:
        - name: End here if there is nothing to do
          ansible.builtin.meta: end_play
          when: p2p_judged.is_idle
        - name: Skip nodes without work
          ansible.builtin.meta: end_host
          when: inventory_hostname not in p2p_judged.at_work
        - name: Restart the nodes in waves, the leader last
          ansible.builtin.include_role: {name: ringrift.p2p.p2p, tasks_from: restart}

- name: Verify
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: Verify
      tags: *repairs
      block:
        - name: End here if there was nothing to do
          ansible.builtin.meta: end_play
          when: p2p_judged.is_idle
        - name: Wait until the cluster is healthy, and check each node again
          ansible.builtin.include_role: {name: ringrift.p2p.p2p, tasks_from: verify}
          when: p2p_judged.act
        - name: Restart the Mac
          ansible.builtin.include_role: {name: ringrift.p2p.p2p, tasks_from: mac}
          when: p2p_judged.mac_handover is not defined

        - name: Start, change, move and stop the declared trainings
          ansible.builtin.include_role: {name: ringrift.p2p.p2p, tasks_from: trainings}

        - name: Save the trainings, and fetch missing models
          ansible.builtin.include_role: {name: ringrift.p2p.p2p, tasks_from: finish}

- name: Report
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: Report
      tags: *repairs
      block:
        - name: Write the report
          ansible.builtin.import_role: {name: ringrift.p2p.p2p, tasks_from: report}

- name: Install RingRift
  hosts: p2p
  # No machine waits for another one, and the run holds no lease.
  strategy: free
  gather_facts: false
  tasks:
    - name: Install RingRift
      tags: *repairs
      block:
        - name: End here if no machine is empty
          ansible.builtin.meta: end_play
          when: not p2p_report_written.installs

        - name: Run the provider's role to install RingRift
          ansible.builtin.include_role: {name: ringrift.p2p.p2p, tasks_from: install}

- name: Continue the task
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: Continue the task
      tags: *repairs
      block:
        - name: End here unless the task has installed RingRift or waits for jobs
          ansible.builtin.meta: end_play
          when: not (p2p_report_written.installs or p2p_report_written.awaited)

        - name: Start the new nodes
          ansible.builtin.include_role: {name: ringrift.p2p.p2p, tasks_from: second_pass}
          when: p2p_report_written.installs

        - name: Wait for jobs
          ansible.builtin.include_role: {name: ringrift.p2p.p2p, tasks_from: long_wait}
          when: p2p_report_written.awaited | length > 0
