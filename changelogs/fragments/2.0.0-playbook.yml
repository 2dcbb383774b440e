---
minor_changes:
  - >-
    ``stabilize`` has the stages Observe, Prepare, Restart, Verify and Report. It prepares each node with the role of its
    provider, and no node waits for another one during that stage.
  - Workers that are down now start after the wait for other nodes' heartbeats, and no longer during it.
breaking_changes:
  - >-
    The task files of the role ``p2p`` are private. Instead of calling one with ``tasks_from``, import one of the
    collection's playbooks, or apply the role ``orchestrator``.
  - >-
    The modules that were steps of the playbooks, such as ``begin``, ``run_report`` and ``support_bundle``, are merged into
    ``run_step`` and ``node_step``. Run the playbooks instead.
bugfixes:
  - In your own playbook, ``diagnose`` no longer reads the results of an earlier run.
  - In your own playbook, a role no longer prints an ignored error about a missing attribute ``asked``.
  - A provider's role no longer rewrites the files that ``stabilize`` has written, because its defaults do not count as your settings.
