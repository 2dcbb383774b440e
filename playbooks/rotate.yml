---
# Changes the token and the election password of an embedded cluster without an outage. All nodes restart twice: first to accept the old and the new
# secrets, then only the new ones. If it is interrupted, run it again.
- name: Accept the old and the new secrets
  ansible.builtin.import_playbook: stabilize.yml
  vars:
    p2p_rotation: both

- name: Accept only the new secrets
  ansible.builtin.import_playbook: stabilize.yml
  vars:
    p2p_rotation: new
