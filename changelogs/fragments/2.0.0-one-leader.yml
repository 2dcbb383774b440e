---
minor_changes:
  - >-
    Handing leadership to or from the Mac is one run on that Mac, with ``restart.yml -l <mac> -e p2p_leader=<name>`` or
    ``stabilize.yml -e p2p_leader=<name>``. The new leader restarts first, and the former one right after it.
  - A diagnosis suggests a voter for a failover before any other node.
bugfixes:
  - A run with an older hosts file no longer changes who leads, and ``next`` gives the command that ends a split.
  - >-
    A planned restart of a voter needs a quorum of other voters. A failover, the repair of a broken voter, a change of voters, and a list of one or
    two voters still only need two.
  - A preview no longer predicts that the run stops because SSH fails to a voter that still sends heartbeats.
