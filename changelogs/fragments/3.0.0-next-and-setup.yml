---
minor_changes:
  - >-
    ``next`` finishes what a run has left open before it turns to a standing finding on another node.
  - >-
    The roles write a node's startup files, GPU role and on-start hook in one task. Private modules say so in the first
    word of their description.
breaking_changes:
  - >-
    ``run.required_step`` in ``report.json`` is an object instead of a list. Scripts should read ``next``.
