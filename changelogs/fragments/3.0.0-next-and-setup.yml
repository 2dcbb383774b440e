---
minor_changes:
  - >-
    ``next`` finishes what a run has left open before it turns to a standing finding on another node.
  - >-
    The roles write a node's startup files, GPU role and on-start hook in one task. Private modules say so in the first
    word of their description.
breaking_changes:
  - >-
    ``run.required_step`` in ``report.json`` is an object instead of a list. Scripts should read ``next``.
  - >-
    ``rollback`` skips a node whose earlier files would make it a second leader, also with ``p2p_run=0``. Make the edit
    that ``next`` names, and run it again.
  - >-
    A run that changes nodes is refused if a ``p2p_*`` setting of the run differs between nodes. Move it from
    ``host_vars`` to ``group_vars/p2p.yml``.
  - >-
    ``setup`` restarts the nodes whose trainings a crash would still kill, disables their watchdogs, and switches off
    RingRift's remote healers. To keep these, set ``orchestrator_disable_rivals: false`` or
    ``orchestrator_remote_healers: true``. To restart nothing, run ``protect``.
  - >-
    A cluster with ``PORT_OPEN`` or ``LEADER_NOT_VOTER`` is ``degraded``. Follow ``next``, or mute the finding.
bugfixes:
  - >-
    The reminder of an unfinished task could move all nodes back to an old commit, or finish a removal that was cancelled
    before any change. It now needs a change, only covers the remaining nodes, and ends with a newer commit or after a week.
  - >-
    A failover to a voter works if the dead leader is one of three voters, and is ``done`` when the new leader leads.
  - >-
    The daily message lists the alerts that have cost no GPU hours. A broken pipe no longer hides an offline controller,
    an empty machine causes no ``TOKEN_MISMATCH``, and a stopped Mac is not listed as a worker.
  - >-
    A machine with ``status: offline`` leaves the seed lists like a retired one, and the same run restarts the nodes that
    still dial its public address. Pinned seeds stay.
  - >-
    The advice in a quoted error is no longer masked because it follows a word such as ``token``.
