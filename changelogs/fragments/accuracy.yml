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
