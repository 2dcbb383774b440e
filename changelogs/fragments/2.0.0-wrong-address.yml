---
bugfixes:
  - >-
    A run no longer makes a node advertise a public address that it has found to be wrong, which could cut the node off.
    The node advertises its Tailscale address instead, or else one that its orchestrator chooses.
