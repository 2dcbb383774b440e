---
minor_changes:
  - The first line of a result, a report or an alert states the most severe fact, such as a lost quorum or two leaders.
  - The terminal output wraps instead of cutting lines, explains each finding before its evidence, and prints each finding once.
  - >-
    The summary line ends with the new keys ``quorum_status``, ``unknown_nodes`` and ``unknown_gpus``. Nodes and quorum have a ``status`` in
    ``report.json``.
  - With another stdout callback, a task prints the result and the next step. They are also published as the statistic ``p2p_summary``.
  - >-
    The new findings ``PORT_TAKEN``, ``START_LIMIT_HIT``, ``STATUS_UNREADABLE``, ``OVERLAY_OFFLINE`` and ``TRAINING_KILLED`` name causes that were
    reported only by their symptoms, or not at all.
  - A mute accepts lists of codes and nodes, inventory groups and patterns. The webhook file may contain comments and ``NAME=``.
bugfixes:
  - >-
    What could not be checked is reported as unknown (``QUORUM_UNKNOWN``, ``GPU_UNKNOWN``), no longer as down or not installed. An orchestrator that
    fails every probe is a high-severity finding.
  - An alert resolves only when a check has seen the problem gone. Messages say ``resolved:`` instead of ``over:``.
  - >-
    A check that stops before its report, for example on a YAML error in ``group_vars``, sends an alert. A login page or an error from the webhook
    no longer counts as delivered, and the service's reason is shown.
  - >-
    A GPU counts as ready only if the driver and the node's PyTorch can both use it (``TORCH_INCOMPATIBLE``). The command that replaces PyTorch
    works under uv, conda and ``pip install --user``, and commands in ``report.md`` are no longer HTML-escaped.
  - >-
    An unquoted ``orchestrator_revision`` such as ``1.10`` is rejected. A voter that is listed twice and an update that no node can perform are
    reported. A refused ``p2p_gone`` is no longer shown as applied.
