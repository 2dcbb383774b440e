---
# The play has all hosts, so that it also runs if --limit only selects some that are not in the cluster.
- name: Check that there are nodes to work on
  ringrift.p2p.run_step:
    step: preflight
  run_once: true
  register: __p2p_preflight

# The settings belong to the group p2p. The controller is no member, so no task probes or changes it as a node.
- name: Let the controller stand in for a hosts file without members
  ansible.builtin.add_host:
    name: localhost
    groups: p2p
    ansible_connection: local
  run_once: true
  changed_when: false
  when: __p2p_preflight.has_no_members | default(false)
