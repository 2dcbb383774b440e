---
removed_features:
  - A node with the embedded orchestrator of a release before 2.0.0 is now skipped by ``uninstall.yml`` too. Before you upgrade, run ``uninstall.yml`` for each node that is reported as ``EMBEDDED_ORCHESTRATOR``.
