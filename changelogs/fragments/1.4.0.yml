# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  A repair no longer stops a healthy orchestrator or a job through its watchdog. A cluster that is led by an unmanaged machine gets one
  leader, and one command replaces a dead leader. The new playbook ``protect`` lets nodes recover from crashes and hangs by themselves.
  Before you upgrade, read "Upgrade this collection" in ``docs/updating.md``.
major_changes:
  - >-
    Leaders - ``stabilize -e p2p_leader=<node>`` replaces a dead leader, or hands leadership back to an unmanaged one such as a Mac. The new
    finding ``LEADER_DOWN`` proposes a replacement, and ``LEADER_UNMANAGED`` prints the commands for a Mac that acts as a second leader.
  - >-
    Protection - the new playbook ``protect``, or ``p2p_protect=true``, installs the keeper on healthy nodes without restarting them. The
    keeper restarts an orchestrator that has crashed or has not responded for ``orchestrator_hang_seconds``. Under the keeper, trainings
    survive ``systemctl restart`` and ``systemctl stop``. ``p2p_protect_by_restart=true`` also protects nodes that need a restart for it.
  - >-
    Supervisors - a supervisor that runs the orchestrator, such as ``p2p_supervisor.py`` or a shell loop, is replaced when that node
    restarts. A rollback starts it again.
minor_changes:
  - >-
    Alerts - a mute accepts lists of codes and nodes, inventory groups and patterns. The webhook file may contain comments. Messages say
    ``resolved:`` instead of ``over:``.
  - >-
    Demo - ``make demo`` works for any user who may use Docker, and where the host has no route to the containers, as with Docker Desktop.
  - >-
    Documentation - the manual was rewritten. It has a glossary, a reference for ``distributed_hosts.yaml``, and a sample report.
  - >-
    Findings - ``PORT_TAKEN``, ``START_LIMIT_HIT``, ``STATUS_UNREADABLE``, ``OVERLAY_OFFLINE``, ``TORCH_INCOMPATIBLE`` and
    ``TRAINING_KILLED`` are new. ``REMOTE_HEALER`` lists all three of RingRift's healers.
  - >-
    Modules - ``orchestrator_service`` has the new options ``watchdogs``, ``end_duplicates``, ``unless_responding``, ``restore`` and
    ``on_failure``, ``hosts_file`` has ``preferred_leader``, and ``cluster_health`` has ``leader``. Action plugins no longer return
    ``skipped``, which ansible-core deprecates.
  - >-
    Output - the first line states the most severe fact, long lines wrap, and each finding is printed once. The result also appears with
    other stdout callbacks, and as the statistic ``p2p_summary``. The summary line ends with the new keys ``quorum_status``,
    ``unknown_nodes``, ``unknown_gpus`` and ``protected``. Many messages were reworded; finding codes are unchanged. In ``report.json``,
    a finding may have the new keys ``cause`` and ``problem``, a node the new key ``embedded``, and the run the new keys ``rotates`` and
    ``tag_options``.
  - >-
    Tags - ``stabilize``, ``plan`` and ``diagnose`` accept ``--tags`` and ``--skip-tags`` with ``locks``, ``seeds``, ``gpu_roles``, ``relays`` and
    ``restart``.
bugfixes:
  - >-
    Output - after a ``rotate`` that was stopped, ``next`` prints ``rotate`` instead of ``stabilize``.
  - >-
    Leader - a run that switches Raft off no longer stops halfway if Raft elects a second leader after the check.
  - >-
    Rollback - a rollback of only nodes that were disconnected before their repair no longer waits for them to connect, and no longer fails.
    A rollback that switches Raft on again does not wait for a single leader.
  - >-
    Containers - a keeper that runs as a user other than root is now recognized, so a rollback stops it.
  - >-
    Repairs - a node in a crash loop is repaired even if the check sees it just after a start. A node that was skipped for its jobs is no
    longer reported as repaired while its orchestrator still runs with a coordinator flag from ``.env.local``.
  - >-
    Alerts - a check that fails before its report now sends an alert. An alert resolves only when a check has seen the problem gone, and an
    error from the webhook no longer counts as a delivery.
  - >-
    Controller - on macOS, runs crashed at about 35 nodes, and repaired nothing with a locale other than English. ``.DS_Store`` and ``._*``
    files in a local source are ignored.
  - >-
    Diagnosis - what could not be checked is reported as unknown (``QUORUM_UNKNOWN``, ``GPU_UNKNOWN``), not as down. A leader that has just
    died no longer counts as connected, and ``--limit`` no longer changes how voters are counted. PyTorch and PySyncObj are found in more
    kinds of installation. A node that responds under the wrong name is reported even if it misses a probe.
  - >-
    Failed restarts - a node gets its previous orchestrator back even if ``systemctl`` fails or the SSH connection is lost. A node that was
    started by hand gets a direct start of its previous command as a last resort. ``undo.pyz`` no longer stops a node that it can't restore.
    A slow start on an overloaded machine is no longer taken for a crash loop. An undo that loses power after its last file is
    finished by the next run, and a supervisor that could not be restored is reported.
  - >-
    Input - a ``status`` such as ``decommissioned`` or ``sold`` excludes the host. An unquoted ``orchestrator_revision`` such as ``1.10`` is
    rejected. ``ssh_host`` may be an SSH command with any options. With ``su``, ``~`` in ``ringrift_path`` is the home folder of the user
    who logs in.
  - >-
    Leaders - a cluster with an unmanaged preferred leader kept a second leader. Runs now disable Raft and remove
    ``RINGRIFT_IS_COORDINATOR`` there too, and no longer wait for a leader or a quorum that they can't restore.
  - >-
    Jobs - stopping the orchestrator's own service no longer kills jobs if the service has ``KillMode=control-group`` and starts the
    orchestrator through a wrapper or a supervisor.
  - >-
    Node files - a slow ``systemctl`` no longer makes a run overwrite the node's own unit. A power cut can no longer leave empty files, or a
    unit without its programs.
  - >-
    Reports - they list killed jobs and edited source files, and say ``rolled back`` only if the previous orchestrator is running again.
  - >-
    Restarts - watchdogs were terminated on all nodes at once, which could stop their orchestrators and jobs. They are now suspended one
    node at a time, after the quorum and job checks. Voters that respond late restart one at a time, and a hung node that has recovered is
    not restarted.
  - >-
    Upgrades - options and secrets that an earlier release added are no longer saved as the node's own command, and ``stabilize`` corrects
    ``/etc/ringrift/command`` where they were. Containers that an earlier release set up get changed settings.
    ``/etc/ringrift/supervisorctl``, ``reports/latest`` in the working folder and the stage ``wanted`` work as before.
