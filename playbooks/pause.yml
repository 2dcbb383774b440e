---
# Pauses all runs until resume.yml: they change nothing. Needs a reason: -e "p2p_pause_reason='changing disks'".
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

- name: Pause or resume the runs
  hosts: p2p
  strategy: linear
  gather_facts: false
  vars:
    p2p_pause_state: paused
  tasks:
    - name: Pause or resume the runs
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: pause
