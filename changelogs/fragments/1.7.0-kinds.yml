---
bugfixes:
  - If a node is on Tailscale but the hosts file lacks its ``tailscale_ip``, the run that writes the address also uses it. The node no longer
    counts as not on Tailscale, and no longer advertises a public address that NAT blocks.
