---
major_changes:
  - "``setup.yml`` turns empty machines into a cluster, without options. It lists all that only you can do, takes the code from the checkout that holds
    the hosts file, creates the token, and starts the leader first. A Mac without a launchd agent gets one."
minor_changes:
  - A new node gets the cluster's token from RingRift's file on the controller, so a vault is optional.
  - An installation chooses a Python that meets RingRift's ``requires-python``, also in ``/opt/conda``. It keeps the machine's PyTorch only if an
    array passes through the GPU, and otherwise installs the pinned one. A failure gets advice by its cause.
  - A new machine starts without Raft. Its entry gets the ``training_enabled``, ``ssh_user`` and ``ringrift_path`` that RingRift needs to train
    there and to fetch the model. A running GPU node that claims no training for lack of a role is reported as ``NO_WORK.no_role``.
  - A run repairs the cluster before it installs RingRift, and holds no lease during an installation.
  - A node whose ``/usr/bin/python3`` is missing or too old is checked with the Python in ``/opt/conda``, ``/usr/local`` or ``/venv/main``.
breaking_changes:
  - Every run that can change nodes exits with an error unless its result is ``done``. A script that should accept a ``stabilize`` that has
    skipped busy nodes must read ``result=`` in the summary line.
  - On an empty machine, ``orchestrator_python`` is the base of a new virtual environment, which gets the requirements. To install no packages,
    set ``orchestrator_requirements_files`` to an empty list.
security_fixes:
  - Another node's ``origin`` can no longer run as a command on an empty machine.
  - A password in ``orchestrator_repository`` no longer stays in ``.git/config``. Remove it there on the nodes that 2.0.0 has installed.
  - A node's text in a printed ``ansible`` command can no longer become a template on the controller.
bugfixes:
  - A Mac whose token is in ``.env.local`` can hand over the lead.
  - A half-built environment is rebuilt, and an installation waits for the pip of an interrupted run.
  - An installation accepts the key of a new git host, works with a small ``/tmp``, and refuses ``orchestrator_repository_key_file`` instead of ignoring it.
  - A node is not started in a folder that another node uses on a shared volume. Every file system counts as shared unless it is known to be local.
