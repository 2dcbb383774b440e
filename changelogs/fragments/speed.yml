---
minor_changes:
  - Nodes keep the collection's code in ``/run/ringrift-p2p-code/``, so a check uploads only a few kilobytes to each. ``uninstall.yml`` deletes the folder.
  - A vanished machine no longer delays each run by several timeouts. SSH tries it for 5 s if the controller's Tailscale lists it as offline. Name it with ``-l`` to wait in full.
  - In an update, the workers restart during the first voter's soak.
bugfixes:
  - The estimate of a run's time includes the verification, the Mac and the declared trainings.
