---
galaxy_info:
  author: RingRift P2P contributors
  description: What is different about a Hetzner node of a RingRift P2P cluster
  license: GPL-3.0-or-later
  min_ansible_version: "2.22"
dependencies: []
