---
minor_changes:
  - >-
    Handing leadership to or from the Mac is one run on that Mac, with ``restart.yml -l <mac> -e p2p_leader=<name>`` or
    ``stabilize.yml -e p2p_leader=<name>``. The new leader restarts first, and the former one right after it.
  - A diagnosis suggests a voter for a failover before any other node.
  - A leader that is not a voter is reported as ``LEADER_NOT_VOTER``, with an odd list of voters that includes it.
  - A restart of working nodes into an untried commit goes to one worker first, also after a ``git pull`` on the nodes.
  - The manual installs Ansible into ``.ansible-venv`` in the clone. An existing ``~/ansible`` keeps working.
breaking_changes:
  - A support bundle masks addresses. To keep them, pass ``-e p2p_mask_addresses=false``.
  - The reports folder becomes private, once, and ignores itself in git. If other users read it, give them access again afterwards.
  - >-
    In the modules' paths on a node, ``~`` is the home of the user who logs in, also under ``become``. For root's home, write ``/root``.
    ``stale_locks`` fails if the checkout does not exist.
security_fixes:
  - >-
    The public address of a retired machine is removed from all seed lists, because its next tenant would get the cluster's token. A process that
    still dials it is reported as ``SEED_RETIRED``, and ``next`` restarts it.
  - Orchestrators that the controller reaches on a public address without a token are reported as ``PORT_OPEN``.
  - The rule that ``PORT_CLOSED`` suggests opens the port to the members only.
  - No command in the manual empties ``~/ansible``, replaces the vault's password, or puts the webhook's URL into the shell's history.
bugfixes:
  - The firewall no longer needs a public address for a member that dials over Tailscale.
  - A second use of a role in one playbook checks the nodes again.
  - A run with an older hosts file no longer changes who leads, and ``next`` gives the command that ends a split.
  - >-
    A planned restart of a voter needs a quorum of other voters. A failover, the repair of a broken voter, a change of voters, and a list of one or
    two voters still only need two.
  - A preview no longer predicts that the run stops because SSH fails to a voter that still sends heartbeats.
