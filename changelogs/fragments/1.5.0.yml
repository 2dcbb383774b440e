# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  A check now notices work that stands still, crashes and stalls, and shows the cluster on one screen. A change that makes nodes crash is
  rolled back before it reaches the voters. ``docs/setup.md`` leads from a clone to a watched cluster. Before you upgrade, read "Upgrade this
  collection" in ``docs/updating.md``.
major_changes:
  - >-
    Output - a diagnosis prints one line for each node, one block for each cause, and the outages of the last 24 hours. The verdict and ``next``
    come last. The new playbook ``status`` prints only the nodes, and ``reports/latest/status.txt`` has the latest table. The summary line is
    unchanged, and ``report.json`` only has new keys.
  - >-
    Work - the new findings ``NO_WORK`` and ``WORK_STUCK`` report idle GPUs and hung jobs (``p2p_idle_limit``), trainings that run twice,
    nodes that the leader gives no work, a leader that holds back work or creates none, and work that waits, keeps failing or has no results.
    ``RECURRING_ERROR`` reports a part of an orchestrator that keeps failing, with the error from its log. A check that runs on the Mac that
    leads reads the leader's log too.
  - >-
    Scheduled checks - the new playbook ``schedule`` installs the check with launchd or cron (``p2p_check_interval``). With
    ``p2p_heartbeat_url``, each check pings a dead man's switch.
  - >-
    Restarts - a run confirms that every restarted node stays up, and otherwise rolls back all nodes with the same change. When code or settings
    change, no voter restarts until the first changed node has run for ``p2p_soak`` (120 seconds).
minor_changes:
  - >-
    Alerts - a dead or stalled leader alerts at the first check, and a problem that keeps returning opens an alert. The daily message lists the
    outages and restarts of the last 24 hours. Seven days of checks are kept.
  - >-
    Crashes - the keeper records crashes, hangs, stalls and lost jobs. ``CRASH_RECOVERED`` is new, ``RESTART_LOOP`` no longer needs systemd, and
    ``HANG_RECOVERED`` names the code that blocked. A loop that begins after a change leads to the rollback of that run.
    ``RESTART_LOOP`` also reports repeated restarts from outside.
  - >-
    Hosts file - the new playbook ``fetch_hosts_file`` takes a node's newer file, with a backup and the differences. The manual now links the
    file, and no longer advises a copy or a commit. A file whose hosts are all excluded causes a warning.
  - >-
    Keeper - ``KEEPER_OUTDATED`` reports the keeper or watcher of an earlier release. ``protect`` and ``p2p_protect_by_restart`` replace them
    without killing a training. In containers, ``/etc/ringrift/on-start stop`` and ``restart`` control the orchestrator.
  - >-
    Maintenance - ``p2p_maintenance`` and ``/etc/ringrift/maintenance`` are one switch. In maintenance no orchestrator is started, not even by
    ``systemctl restart``.
  - >-
    Modules - new options are ``content`` of ``hosts_file``; ``untested``, ``hosts_file`` and the state ``synchronized`` of ``node_config``;
    ``busy_waited``, ``check_pause``, ``ended_pause``, ``ends_maintenance``, ``run``, ``service_files`` and ``restore.hosts_file`` of
    ``orchestrator_service``; ``since`` of ``rival_managers``; and ``import_folders`` and ``user_base`` of ``orchestrator_checkout`` and
    ``orchestrator_release``. ``node_info``, ``node_config`` and ``orchestrator_service`` have new results.
  - >-
    Remote healers - ``orchestrator_remote_healers=false`` switches them off on the leader, from its next start, and restarts nothing.
  - >-
    Reports - ``report.html`` has local times, formats commands, and shows the table of up to 30 nodes unfolded.
  - >-
    Restarts - ``-e p2p_force_restart=true`` restarts healthy nodes with the usual checks.
  - >-
    Speed - a repair no longer waits for new heartbeats if recent ones are known (``brief`` of ``node_info``). It does not wait for the cluster
    to settle if it has only repaired workers, or restarted nothing. The stable period of ``cluster_health`` overlaps its wait for new
    heartbeats, and a leader that is out of reach costs fewer timeouts. The guard and a restarted node no longer wait for the cache of
    RingRift's ``/status``, and a diagnosis ends sooner if the leader is down (``brief_without_leader``). ``cluster_health``,
    ``follow_leader``, ``node_evidence``, ``orchestrator_checkout``, ``orchestrator_service``, ``orchestrator_watch``, ``restart_lease``,
    ``stale_locks``, and ``node_config`` without a ``secret``, start faster, and no longer log their calls to the node's syslog.
    What the last voter's restart has observed counts towards the stable period (``stable_before`` and ``heartbeats_before`` of
    ``cluster_health``). Nodes whose files a run has written keep the collection's compiled code in ``/var/lib/ringrift-p2p/bytecode.cache``.
  - >-
    Speed - a repair of two leaders restarts Raft's leader last, and does not repeat the guard's window if the orchestrator can't transfer its
    leadership. The stable period passes while the followers adopt their leader (``health`` of ``follow_leader``, ``earlier_rounds`` of
    ``cluster_health``). A check's probes of seeds no longer make RingRift's orchestrators scan their machines. A restarted voter does not wait
    for other followers to name the leader.
  - >-
    Seeds - ``SEED_DEAD`` has the severity low if the seed's node is not connected.
  - >-
    Rollback - the plan names the run that it undoes, and lists every change.
  - >-
    Updates - ``REVISION_SKEW`` reports an unmanaged leader that still runs the old code, with the command that updates and restarts it.
security_fixes:
  - >-
    A check no longer runs code from the folders in an orchestrator's ``PYTHONPATH`` to read package versions. If root owned the
    orchestrator's code and interpreter, a local user who controlled such a folder could become root.
  - >-
    A local user's process on the orchestrator's port no longer gets the token, and its command is not saved for a service of another user.
    If a run skips a node for this reason, although that user should run the orchestrator, set ``orchestrator_user`` for the node.
bugfixes:
  - >-
    Restarts - when the keeper restarts an orchestrator that is still starting, the run no longer waits 100 seconds for a shutdown that can't
    finish in that time. A run that restarts several nodes names those whose training the cluster may assign again.
  - >-
    Output - if several nodes restart, the terminal names each orchestrator that was killed because it did not stop.
  - >-
    ``rollback`` restores the hosts file even if the folder of reports also has runs that edited another cluster's hosts file.
  - >-
    ``make demo`` and the lab write their reports to ``.work/lab/reports``. In ``reports``, they counted as runs on your own cluster, which could
    keep a rollback of all runs from restoring your hosts file. If you have run the demo in your checkout, delete its runs from ``reports``.
  - A Mac that the nodes can't query is reported as ``LEADER_UNMANAGED`` if it acts as a second leader, even if no node follows it. A run only hands leadership back to it once it leads.
  - A run does not rename and restart a machine that has the name of another managed member, unless it finds that member on another machine.
  - "``undo.pyz`` restores the original hosts file with an old date, so that gossip does not spread it."
  - "``protect`` and forced restarts do not write a seed list that ``SEEDS_REFUSED`` has refused."
  - A Mac among the voters no longer blocks ``recover``, or a change of voters for which the other voters form a quorum.
  - "``recover`` accepts a cluster of two voters, and lost voters of RingRift's orchestrator whose entries were deleted from the hosts file."
  - "``QUORUM_AT_RISK`` names the voters to bring back if they were removed from the hosts file while the nodes still count them."
  - "``RESTART_LOOP`` is no longer reported after a reload because of crashes that systemd has counted long before."
  - "``GPU_UNKNOWN`` has the severity high if ``nvidia-smi`` hangs, because a cluster with a failed probe is not healthy."
  - A GPU counts as idle if only the orchestrator holds memory on it, it is not computing, and the leader lists no gauntlet for the node.
  - Rolling back a second ``protect`` no longer restarts an orchestrator that has run since before the first.
  - A plan no longer shows a restart for a node on which it only clears the forced-leader flag. The plan of a recovery lists the leader last, as the run restarts it.
  - After an update or a setting has failed and was rolled back, the result no longer says that ``stabilize`` fixes the remaining ``CONFIG_DRIFT``.
  - With ``p2p_protect``, the plan and ``UNPROTECTED`` say why a node with other work can't be protected.
  - An interpreter that fails to list its packages is a failed probe, and no longer counts as one without PyTorch or PySyncObj.
  - "``VOTERS_DIFFER`` prints the command that restarts a node whose files are already correct, instead of a ``stabilize`` that does nothing."
  - A run refuses ``p2p_gone`` before it edits the hosts file if too few of RingRift's voters would remain for their restarts.
  - Edited seed lists don't count as local changes for a deployment from ``git`` or ``local``.
  - A deployment from ``git`` or ``local`` skips a node if the check for local changes fails or times out.
  - "``cluster_health`` limits the time and the memory for a node's response."
  - Alerts and the filters work on a controller with Python 3.10.
  - A run refuses to leave the embedded orchestrator with fewer than three voters. A diagnosis no longer suggests swapping one of three RingRift voters while it is down, which the guard would block.
  - A finding that two mutes cover is reported again when it gets worse.
  - A run does not wait for a quorum that depends on a stopped voter in maintenance.
  - Every Ansible command after ``next`` keeps ``-e p2p_hosts_file``, ``p2p_reports_directory`` and the connection's variables.
  - If jobs keep a rollback from restarting the leader that it restores, the current leader stays.
  - Pausing or disabling a watchdog's unit spares a ``master_loop.py`` that the watchdog has started.
  - Clearing the forced-leader flag of a node without managed files no longer restarts the node and then fails.
  - A hung voter is reported and repaired even if an unmanaged leader has already marked it as silent when the check begins.
  - Seed probes that only time out on a connected node no longer cause a high ``SEEDS_UNREACHABLE``.
  - A rotation that a pause, another run or an outdated plan stops leaves the secrets file unchanged.
  - A run whose limit excludes the voters, such as ``-l vast``, reports ``HOSTS_FILE_OLDER`` too if two voters or connected workers have a newer file, and leaves it in place.
  - A recovery fails and names the machine if a lost voter comes back during the run. Its plan no longer says that it cannot restore quorum.
  - The undo program warns, with a command, if it cannot restore the modification time of a hosts file.
  - A support bundle masks the domain name in an ``ssh_host`` that also has a user or a port.
  - A host with a name such as ``mbp-16gb`` or ``macmini`` is recognized as a Mac, and is not managed. Set its ``provider`` if it is not a Mac.
  - An update or a rollback keeps unpushed commits in a branch ``ringrift-saved-<commit>``, if it moves the only branch that leads to them.
  - With ``orchestrator_firewall``, healthy nodes that run RingRift's orchestrator allow a new member at once.
  - A restart or a reboot no longer makes new firewall rules permanent if no run has confirmed them.
  - A run whose limit excludes voters recognizes a second leader that Raft has elected, and no longer watches the leaders for minutes.
  - If the leader is down and the limit excludes voters, a run no longer proposes a GPU worker as the new leader.
  - "``LEADER_FORCED`` also reports a node that keeps making itself leader between checks."
  - "``DESCRIPTORS_LOW`` has the severity high once the descriptors have run out. ``HANG_RECOVERED``, and ``CRASH_RECOVERED`` after a lack of resources, have the severity medium for an hour."
  - An unmanaged node that acts as leader is checked while the voters name another one.
  - A check looks for locks at ``orchestrator_stale_lock_paths``.
  - The limit on the memory for a node's response also applies on macOS.
  - >-
    Keeper - a keeper that was suspended for some seconds no longer stops its orchestrator when it continues.
  - >-
    Keeper - an orchestrator that starts slowly, and then listens on an address that the keeper does not know, is no longer killed as hung.
  - >-
    Diagnosis - a node that has your own hosts file is no longer reported as ``HOSTS_FILE_SPREADING`` by a run that edits that file. A proposed
    voter's uptime is now known on RingRift's orchestrator.
  - >-
    Keeper - a modified or deleted keeper or lock guard is now written again on a connected node too, without a restart.
  - >-
    Diagnosis - a check uses ``ansible_python_interpreter`` if it is set, instead of always ``/usr/bin/python3``.
  - >-
    Alerts - a message to Discord only counts as delivered once Discord has saved it.
  - >-
    Diagnosis - a cluster is no longer called healthy if a probe has failed (``PROBE_FAILED``). ``LOOP_BLOCKED`` is now detected on RingRift's
    orchestrator, and on an unmanaged leader, whose disk, memory and background loops are checked too.
  - >-
    Diagnosis - read-only storage, a PyTorch that can't be imported, an empty ``CUDA_VISIBLE_DEVICES``, a broken virtual environment, an
    ``ExecStart`` without effect, leaked descriptors, runaway self-play, a node that is forced to lead between checks, an outdated public
    address, and variable files that Ansible ignores are reported. ``TRAINING_KILLED`` ignores self-play, and commands for the
    log name the file to which the orchestrator writes.
  - >-
    Hosts file - a repair no longer gives a node an outdated file (``HOSTS_FILE_OLDER``), which gossip then spread to all nodes.
  - >-
    Restarts - a run no longer kills an orchestrator after 100 seconds if ``orchestrator_stop_seconds`` is higher.
  - >-
    Jobs - any long-lived descendant of the orchestrator counts as a job. A run that is cancelled or paused while it waits for a job no longer
    restarts the node afterwards. ``--check`` no longer promises that a training survives a run that changes the unit, and a comment in the unit
    no longer costs a training its protection.
  - Provider roles - ``vast_user`` and the other ``<provider>_user`` settings take effect for a new orchestrator and for the embedded one.
  - Containers - a Hetzner, Lambda, Nebius or Vultr node without systemd starts its orchestrator from ``/root/onstart.sh`` by default.
  - >-
    Keeper - ``systemctl stop`` and ``restart`` work after ``protect``, whatever has started the orchestrator, and a rollback leaves no keeper
    running. Leaked pipes or one OOM kill no longer cost other trainings. An orchestrator with ``--host`` is probed at that address, and a script
    such as ``test_p2p_orchestrator.py`` is not taken for one.
  - >-
    Leaders - every change of leader has the same checks, so an edit of ``preferred_leader`` while the Mac leads and the rollback of a failover no
    longer end with two leaders. A leader that is stalled, or still writes its log on the controller, is not reported as down, and is not
    replaced. The failover proposes the node with
    ``role: standby_coordinator``. The command for a returned Mac fetches the current hosts file.
  - >-
    Output - ``next`` keeps the run's ``-e`` settings, and no longer repeats a command that has made no progress. A saved plan is no longer
    refused because the leader, which it repairs, has changed.
  - >-
    Restarts - a crash, a hang or a reboot no longer starts settings that have never run, such as those left on a busy node or by a cancelled run.
    A job that has exited no longer blocks a restart, and a node in a crash loop with an earlier release's files is repaired by the first run.
  - >-
    Rollback - every node gets the restored hosts file. After a run that has reverted itself, the run before it is no longer undone. Watchdogs
    that another run has disabled stay disabled. A node that would become a second leader is skipped, and a skipped node is not counted as rolled
    back. A rollback whose limit covers only a part of a run keeps the hosts file, and one that may not restart a node reports that.
  - >-
    Checks - a heartbeat that arrives between the first check and the wait for heartbeats is no longer overlooked.
  - >-
    Raft - a repair no longer waits more than five minutes if the voter that keeps Raft was its last leader.
  - >-
    Restarts - with RingRift's orchestrator, a leader that is down no longer starts last, and a hung voter restarts before the voters that need
    it. A repair or a rollback skips a voter that the guard would refuse to stop, and the diagnosis neither promises its repair nor proposes
    a failover to it. A restart continues a keeper that was suspended with its orchestrator.
  - >-
    Settings - your own variables are no longer rejected because they resemble a setting that was added after 1.1.0. Runs no longer overwrite
    variables such as ``p2p_restart`` or ``p2p_outcome``. ``p2p_leader`` only moves the leader if it is set with ``-e``.
  - >-
    Tags - in your own playbook, ``--tags`` only chooses repairs with the new setting ``p2p_use_tags=true``. A role that you have tagged makes
    every repair again.
  - >-
    Tokens - ``TOKEN_MISMATCH`` follows what the running processes do, including an unmanaged leader. To find out, a check sends one POST request
    for a path that does not exist. No run gives a node a token that the rest of the cluster does not use.
  - >-
    Updates - only requirements that the update adds or changes can block it, and the printed ``pip install`` names only those. Packages in
    ``~/.local`` and in the orchestrator's ``PYTHONPATH`` count as installed.
