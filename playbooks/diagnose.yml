---
# Shows what is wrong with the cluster. Changes nothing.
- name: Check the inventory
  hosts: localhost:all
  connection: local
  strategy: linear
  gather_facts: false
  tasks:
    - name: Check that there are nodes to work on
      ansible.builtin.import_role: {name: ringrift.p2p.p2p, tasks_from: preflight}
      # As in stabilize.yml, the tags choose the repairs to plan, and skip no task.
      tags: &repairs ["{{ query('ringrift.p2p.repair_tags') }}"]

- name: Observe
  hosts: p2p
  strategy: linear
  gather_facts: false
  vars:
    __p2p_task: diagnose
  tasks:
    - name: Observe
      tags: *repairs
      block:
        - name: Check each node, and plan the repairs
          ansible.builtin.import_role: {name: ringrift.p2p.p2p, tasks_from: observe}
        - name: End here if there is nothing to do
          ansible.builtin.meta: end_play
          when: p2p_judged.is_idle
        - name: Show the diagnosis
          ansible.builtin.debug:
            msg: "{{ p2p_judged.lines }}"
          run_once: true

- name: Report
  hosts: p2p
  strategy: linear
  gather_facts: false
  vars:
    __p2p_task: diagnose
  tasks:
    - name: Report
      tags: *repairs
      block:
        - name: Write the report
          ansible.builtin.import_role: {name: ringrift.p2p.p2p, tasks_from: report}
        - name: End here unless this is the scheduled check, and a model is missing or not saved
          ansible.builtin.meta: end_play
          when: p2p_report_written.failing_later is not defined
        # Each task that a node skips would still cost a process.
        - name: Skip nodes without work
          ansible.builtin.meta: end_host
          when: inventory_hostname not in p2p_report_written.copying_hosts
        - name: Copy these models, now that any alert has been sent
          ansible.builtin.include_role: {name: ringrift.p2p.p2p, tasks_from: after_check}
