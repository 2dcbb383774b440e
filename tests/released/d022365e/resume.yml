---
# Ends the pause of pause.yml.
- name: Resume the runs
  ansible.builtin.import_playbook: pause.yml
  vars:
    p2p_pause_state: resumed
