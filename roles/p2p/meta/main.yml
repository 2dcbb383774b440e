---
galaxy_info:
  author: RingRift P2P contributors
  description: The stages of the collection's playbooks, from observing the nodes to the report
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies: []
