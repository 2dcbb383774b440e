---
minor_changes:
  - >-
    ``orchestrator_autostart`` switches self-play and training on for the orchestrators of today's RingRift, including
    the Mac's. Until it is set, a check reports that the cluster starts no work.
