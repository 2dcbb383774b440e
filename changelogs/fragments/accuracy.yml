---
minor_changes:
  - The first line of a result, a report or an alert states the most severe fact, such as a lost quorum or two leaders.
  - The terminal output wraps instead of cutting lines, explains each finding before its evidence, and prints each finding once.
  - The summary line ends with the new keys ``quorum_status``, ``unknown_nodes`` and ``unknown_gpus``. Nodes and quorum have a ``status`` in ``report.json``.
bugfixes:
  - Nodes and quorum that could not be checked are reported as unknown (``QUORUM_UNKNOWN``), no longer as down.
  - An orchestrator that fails every probe is a high-severity finding.
  - Commands in ``report.md`` are no longer HTML-escaped.
