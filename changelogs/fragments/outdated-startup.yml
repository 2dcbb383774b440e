---
breaking_changes:
  - >-
    A node that still runs the command which a release before 1.4.0 has written in place of its own keeps running, and is skipped as
    ``STARTUP_OUTDATED``. Restart it once with release 5.0.0. In a clone of the collection, run
    ``git archive --prefix=p2p-5.0.0/ 84024903 | tar -x -C ~``. Then, in your usual folder, run
    ``ansible-playbook ~/p2p-5.0.0/playbooks/restart.yml -l <node>``. ``rollback`` and ``uninstall`` work without this step.
