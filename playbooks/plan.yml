---
# Shows what stabilize.yml would do, in which order and at what risk, and writes a plan file. Changes nothing.
- name: Diagnose the cluster and plan its repair
  ansible.builtin.import_playbook: diagnose.yml
  vars:
    __p2p_task: plan
