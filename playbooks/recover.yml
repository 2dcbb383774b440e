---
# For a cluster that has lost the majority of its voters for good. -e p2p_survivors=a,b names the remaining voters. Creates a new list of voters from them
# and repairs the cluster with it. Refuses if another voter may still be alive. --check --diff shows all changes without making them.
- name: Repair the cluster with a new list of voters
  ansible.builtin.import_playbook: stabilize.yml
  vars:
    __p2p_task: recover
