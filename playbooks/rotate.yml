---
# Changes the token and the election password of an embedded cluster without an outage. All nodes restart twice: first to accept the old and the new
# secrets, then only the new ones. If it is interrupted, run it again.
- name: Accept the old and the new secrets
  ansible.builtin.import_playbook: stabilize.yml
  vars:
    p2p_rotation: both

- name: Reset the previous results
  hosts: p2p
  strategy: linear
  gather_facts: false
  tasks:
    - name: Reset the results of the first run
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: forget

- name: Accept only the new secrets
  ansible.builtin.import_playbook: stabilize.yml
  vars:
    p2p_rotation: new
