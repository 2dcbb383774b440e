---
release_summary: >-
  A training's whole life works without a cluster, from the first status to the retirement of the last machine. A training is only called lost, free
  or done when it is, and the check that saves it keeps working. After the upgrade, run ``stabilize.yml`` once.
breaking_changes:
  - >-
    Without a cluster, a move, a retry and a restarted pod keep the commit that has finished an iteration, and no longer take that of your clone.
    To change the commit, run ``update.yml``.
  - >-
    A first start is refused if its iterations won't fit on the disk, at 90 MB each. Lower ``iterations`` to the number in the refusal, or rent a
    larger disk. A training that has begun is not affected.
  - >-
    Without a cluster, ``p2p_gone`` is refused while an unfinished entry names that machine. First name another machine as its ``node``, or remove
    the entry.
  - >-
    Empty machines are no cluster until the hosts file names a leader, voters or a coordinator. They are ``unused`` instead of ``DOWN``. To build a
    cluster, set ``preferred_leader`` and ``p2p_voters``.
  - >-
    A version that the runner has rejected is reported as ``TRAINING_LOOP.rejected``, and a failed login beside a training as
    ``TRAINING_LOOP.unknown``. If you have muted ``TRAINING_LOOP.differs`` or ``TRAINING_LOOP.lost`` for these, change the mute.
minor_changes:
  - "``status.yml`` shows each training's commit, and a training that is due or lost. ``report.json`` has these records in ``after.trainings``."
  - The chat gets one message when a training's new version has finished an iteration, or was rejected.
  - Without a cluster and a linked hosts file, a training gets the branch ``main`` of ``orchestrator_repository``.
  - While a declared training is unfinished, a Mac on mains power does not sleep by itself. Set ``p2p_mac_stays_awake`` to ``false`` to decline that.
  - The manual says what to rent for a training, and shows the hosts file for one machine.
bugfixes:
  - Without a cluster, no run reports a lost quorum or waits for a leader. Each playbook does its job, or names the command that does.
  - >-
    Without a cluster, ``update.yml`` and a first start obey a branch or a tag in ``orchestrator_revision``, ``rollback.yml`` returns a training to
    its former commit, and ``uninstall.yml`` removes the check once every training is stopped and saved.
  - "``restart.yml`` is refused if none of its machines has an orchestrator. It used to be done."
  - >-
    A free machine that falls silent gives one message that is not red (``MACHINE_SILENT``). Retiring the last machine removes the check that a
    run has scheduled, and a hosts file without members is valid.
  - A machine is only to be given up if no unfinished entry names it, nothing computes there, and all its work is saved.
  - A refused key, a changed host key and a controller without a network no longer count as a lost training, and ``next`` has their remedy.
  - The alert about a lost machine names its training, the saved iteration and the move, also if it is the only machine.
  - A run with an unplaced training, with files that the loop has refused, or with an update to a rejected commit is not done.
  - A training with more ``iterations`` is no longer finished, and a move does not wait for a machine that only waits for its GPU.
  - The check is scheduled before the training starts, so Ctrl-C leaves no training that nothing saves.
  - A scheduled check that can't run, as after a move of the folder, is reported as ``SCHEDULE_BROKEN``. ``stabilize.yml`` and ``setup.yml`` renew it.
  - A scheduled check reads the chat's address when it runs, and alerts if it can't store its report.
  - The schedule is refused if macOS would hide the hosts file or a key from the check.
  - An invalid entry of ``p2p_trainings`` is reported by name, and stops the saving of no training.
  - A commit that is not pushed is refused in the preview too. If a trial fails in the export, the advice links the two corrections to RingRift.
  - The plan for taking over a loop names the supplemental data that is left behind, and that loop is no longer reported as stopped.
  - The message about a training's end has the exact path of its network, also with underscores.
