---
bugfixes:
  - A Mac that is one of three voters can lead again after a failover. A run counts the stopped voters that it starts, and starts them before it stops another one.
  - If a request is refused for lack of voters, or because of the Mac, ``next`` has the step that resolves it. A check on a Mac that is a stopped voter prints the command that starts it.
  - The command that installs the Mac's missing packages no longer needs root or ``runuser``.
  - The commands that ``next`` quotes in its text have the run's inventory too.
  - The plan of ``uninstall.yml`` only lists the faults of a node's original files as returning.
  - A rollback or an uninstall is refused while another run of the controller works without a lease, for example while it installs a training's code.
minor_changes:
  - The set-up keeps a Mac from sleeping by itself while it leads on mains power, with ``caffeinate`` and without a restart. ``p2p_mac_stays_awake=false`` declines that.
