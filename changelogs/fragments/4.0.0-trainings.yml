major_changes:
  - >-
    trainer - the new role runs the training loops that ``p2p_trainings`` declares, with systemd or in a container without Tailscale. A training
    takes updates between its iterations, and continues from its saved set on another machine. See ``docs/trainings.md``.
bugfixes:
  - A few lost packets during a check no longer make it report ``NO_WORK.leader_unreachable``.
