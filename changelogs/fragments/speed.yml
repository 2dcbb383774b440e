---
minor_changes:
  - Nodes keep the collection's code in ``/run/ringrift-p2p-code/``, so a check uploads only a few kilobytes to each. ``uninstall.yml`` deletes the folder.
