---
minor_changes:
  - >-
    ``orchestrator_autostart`` switches self-play and training on for the orchestrators of today's RingRift, including
    the Mac's. Until it is set, a check reports that the cluster starts no work.
  - >-
    A worker whose version text differs from that of today's leader is reported, because it gets no work. Updates,
    rollbacks and repairs give nodes the leader's branch and ``core.abbrev``.
  - >-
    An update from the earlier RingRift to today's lists all that the nodes and the Mac lack, before it changes
    anything.
  - >-
    A check names the entry in RingRift's ``config/node_roles.yaml`` that keeps a GPU from its work.
  - >-
    A Mac that keeps dropping the lead for lack of ``RINGRIFT_IS_COORDINATOR`` is reported, and its restart sets the
    variable.
breaking_changes:
  - >-
    On today's RingRift, an update of all nodes is refused if the leader can't follow it. Run it on the Mac if that
    leads, or select the nodes with ``-l``.
  - >-
    The rollback of an update keeps the repairs of the same run, and also takes the Mac back. To undo the repairs too,
    run ``rollback`` once more.
  - >-
    No run moves a node's branch that has unpushed commits. Push them, or rename the branch.
  - >-
    A GPU node whose entry switches off both training and self-play is left as it is. If that was a mistake, remove the
    two lines. A GPU node with ``role: coordinator`` now gets both kinds of work.
bugfixes:
  - >-
    If a commit needs other packages, ``next`` installs them on the nodes and names the Mac's command. It leaves an
    installed PyTorch as it is.
  - >-
    The models and the claims of today's RingRift are found, so that a restart waits for a model's hand-over.
  - >-
    A failed item counts with all its attempts, so that the first one shows its error.
