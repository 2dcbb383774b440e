# Whole SSH commands in place of an address. Earlier releases needed ssh_user beside them.
p2p_voters: [hetzner-a]
hosts:
  hetzner-a: {ssh_host: 203.0.113.1, status: ready}
  lambda-option:
    ssh_host: ssh -o StrictHostKeyChecking=no root@203.0.113.9
    ssh_user: root
  lambda-jump:
    ssh_host: ssh -J 203.0.113.1 root@203.0.113.10
    ssh_user: root
  lambda-flags:
    ssh_host: ssh -X -F ~/.ssh/cluster root@203.0.113.11
    ssh_user: root
