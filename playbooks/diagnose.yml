---
# Shows what is wrong with the cluster. Changes nothing.
# The role's stages have no argument specification, because the first stage validates all settings. `rolespec_validate: false` keeps Ansible from
# copying the specification of `main` for every import.
- name: Check the inventory
  hosts: localhost:all
  strategy: linear
  connection: local
  gather_facts: false
  tasks:
    - name: Check that there are nodes to work on
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: preflight
        rolespec_validate: false
      # As in stabilize.yml, the tags choose the repairs to plan, and skip no task.
      tags: &repairs
        - "{{ query('ringrift.p2p.repair_tags') }}"

- name: Observe and diagnose
  hosts: p2p
  strategy: linear
  gather_facts: false
  vars:
    __p2p_task: diagnose
  tasks:
    - name: Observe
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: observe
        rolespec_validate: false
      tags: *repairs
    - name: Diagnose
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: judge
        rolespec_validate: false
      tags: *repairs

- name: Report
  hosts: p2p
  strategy: linear
  gather_facts: false
  vars:
    __p2p_task: diagnose
  tasks:
    - name: Report
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: report
        rolespec_validate: false
      tags: *repairs
