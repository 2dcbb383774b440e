---
# Packs the files of the newest run, or of -e p2p_run=ID, into one archive for somebody who helps you: the report, the evidence, the audit log, the hosts
# file and versions. Secrets and addresses are masked. Connects to no node or other host.
# If the hosts file can't be read, use -i localhost, -e p2p_hosts_file=PATH
- name: Pack the files of a run for support
  hosts: localhost
  strategy: linear
  connection: local
  gather_facts: false
  tasks:
    - name: Bundle
      ansible.builtin.import_role:
        name: ringrift.p2p.p2p
        tasks_from: bundle
