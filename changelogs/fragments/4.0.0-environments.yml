---
minor_changes:
  - An installation builds its environment with a pinned uv instead of pip, from the index that the machine's pip is set up with. The
    environment has no pip, and ``ai-service/venv`` is a link to it.
  - A machine without a released Python 3.11 to 3.13 gets one from uv, and no machine needs the package ``python3-venv``.
  - An update builds another environment if its commit changes the requirements of a node that a run has installed. Code and packages change
    together, also in a rollback. The ``venv`` that 3.0.0 has built is kept in ``.managed-venvs/original``, and returns in an undo.
  - An installation clones without the contents of old commits, and shows each machine's stage. The plan's estimate includes it.
  - A node's first start has no soak, so one set-up with ``orchestrator_autostart`` builds a cluster and switches work on without that wait.
  - A new cluster's nodes start right after the Mac, without a check in between.
bugfixes:
  - With earlier RingRift, a machine is no longer installed without the token that its cluster uses.
  - An installation chooses the build of PyTorch from the driver and the architecture before it downloads anything, or names the driver that is
    needed.
  - An installation no longer accepts a release candidate of Python, or one for which the requirements have no wheels.
  - An environment is tested with a step of an optimizer. A GPU whose memory is full no longer counts against PyTorch, and is reported as untested.
