---
galaxy_info:
  author: RingRift P2P contributors
  description: Installs, configures and hands over to one start mechanism the P2P orchestrator of a node
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies: []
