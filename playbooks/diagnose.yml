---
# Shows what is wrong with the cluster. Changes nothing.
- name: Check the inventory
  hosts: localhost
  strategy: linear
  connection: local
  gather_facts: false
  tasks:
    - name: Fail if the inventory has no cluster
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: preflight

- name: Observe and diagnose
  hosts: p2p
  strategy: linear
  gather_facts: false
  vars:
    p2p_diagnose_only: true
  tasks:
    - name: Observe
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: observe
    - name: Diagnose
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: judge

- name: Report
  hosts: p2p
  strategy: linear
  gather_facts: false
  vars:
    p2p_diagnose_only: true
  tasks:
    - name: Report
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: report
