---
# Undoes the last run, or that of -e p2p_run=ID. With -l, undoes the last change of these nodes, whichever run made it. Nodes go back one generation, in the
# safe order of stabilize.yml. The hosts file is restored if nobody has changed it since. --check --diff shows all changes without making them.
- name: Roll the nodes back by one generation
  ansible.builtin.import_playbook: stabilize.yml
  vars:
    __p2p_task: rollback
