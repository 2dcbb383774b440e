# Statuses that RingRift does not know, and that mean that a machine is gone.
p2p_voters: [hetzner-a]
hosts:
  hetzner-a: {ssh_host: 203.0.113.1, status: ready}
  vast-decommissioned: {ssh_host: 203.0.113.71, status: decommissioned}
  vast-sold: {ssh_host: 203.0.113.72, status: Sold}
  vast-deleted: {ssh_host: 203.0.113.73, status: deleted}
  vast-removed: {ssh_host: 203.0.113.74, status: removed}
  vast-gone: {ssh_host: 203.0.113.75, status: gone}
  vast-returned: {ssh_host: 203.0.113.76, status: returned}
