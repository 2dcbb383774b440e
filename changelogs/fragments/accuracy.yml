---
minor_changes:
  - The first line of a result, a report or an alert states the most severe fact, such as a lost quorum or two leaders.
  - The terminal output wraps instead of cutting lines, explains each finding before its evidence, and prints each finding once.
  - The summary line ends with the new keys ``quorum_status``, ``unknown_nodes`` and ``unknown_gpus``. Nodes and quorum have a ``status`` in ``report.json``.
  - With another stdout callback, a task prints the result, the next step and the path of the report. They are also published as the statistic ``p2p_summary``.
bugfixes:
  - Nodes and quorum that could not be checked are reported as unknown (``QUORUM_UNKNOWN``), no longer as down.
  - An orchestrator that fails every probe is a high-severity finding.
  - Commands in ``report.md`` are no longer HTML-escaped.
  - An alert resolves only when a check has seen the problem gone, not when its node was skipped, unreachable or got worse. Messages say ``resolved:`` instead of ``over:``.
  - A check that stops before its report, for example on a YAML error in ``group_vars``, sends an alert.
  - A login page or ``{"ok":false}`` from a webhook no longer counts as delivered, and the service's reason is shown. The webhook file may have comments and ``NAME=``.
  - A GPU counts as ready only if the driver and the node's PyTorch can both use it. Lost GPUs, a build that does not suit the driver or the GPU (``TORCH_INCOMPATIBLE``), a fabric manager that is not ready and MIG without instances are reported. A driver that does not respond is ``GPU_UNKNOWN``.
  - The command that replaces PyTorch works under uv, conda and ``pip install --user``.
  - New findings name causes that were reported only by their symptoms - ``PORT_TAKEN``, ``START_LIMIT_HIT``, ``STATUS_UNREADABLE``, ``OVERLAY_OFFLINE`` and ``TRAINING_KILLED``. A Tailscale daemon that is slow or uses another socket is no longer reported as not installed.
  - A mute accepts lists of codes and nodes, groups and patterns. An unquoted ``orchestrator_revision`` such as ``1.10`` is rejected, and an update that no node can perform is reported.
  - A refused ``p2p_gone`` is no longer shown as applied, a voter that is listed twice is reported, and invalid seed settings are reported together with all other errors.
