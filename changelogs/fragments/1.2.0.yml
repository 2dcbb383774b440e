# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Repairs no longer restart healthy nodes or kill trainings, and RingRift's software keeps its own unit. Playbooks and stored data of 1.0.0
  and 1.1.0 keep working; see "Upgrade this collection" in ``docs/updating.md``.
major_changes:
  - >-
    Failed workers - a disconnected worker that can't be started no longer stops the repair of the others. It is reported as
    ``NOT_STARTED``. A run still stops if a voter or a connected node does not come back.
  - >-
    Lost voters - ``p2p_gone`` removes voters that are permanently gone, and accepts patterns such as ``vast-3*``. Alternatively, a new
    machine can take a lost voter's name, and no other voter restarts.
  - >-
    systemd - RingRift's software keeps its unit, drop-ins and environment files, and a run adds one drop-in. From the second restart on,
    trainings survive a restart. Nodes that an earlier release set up get the drop-in with their next change.
minor_changes:
  - >-
    Containers - only the start command of an on-start script is replaced. If the image's own supervisord runs the orchestrator, it stays in
    charge.
  - >-
    Findings - ``FILE_BY_HAND``, ``FILE_MISSPELT``, ``LEADER_UNKNOWN``, ``NOT_LISTED``, ``OVERLAY_KEY_EXPIRED``, ``OVERLAY_NOT_APPROVED``,
    ``OVERLAY_STOPPED`` and ``SERVICE_SLOW`` are new. ``UNREACHABLE`` explains the usual causes.
  - >-
    Hosts file - unambiguous misspellings are corrected. Ambiguous ones, wrong indentation and keys of other tools, such as
    ``ansible_user``, are rejected with their line. ``ssh_host`` may be an SSH command, and the file itself can be passed to ``-i``.
  - >-
    Modules - ``hosts_file`` has the new option ``spelling``, ``node_config`` has ``at_end``, and ``orchestrator_service`` has
    ``voters_needed``.
  - >-
    Reports - equal findings are grouped, one table shows the state of each node, and the next step is a complete command.
  - >-
    Settings - all invalid settings are reported together, before any node is contacted. Durations may be written as ``90s`` or ``3m``. A
    pinned seed is used only if its node is in the hosts file.
  - >-
    Upgrades - an upgrade of the collection restarts no node. Use ``orchestrator_update`` to install the new embedded orchestrator, which
    keeps its leader while an event loop is blocked for up to 4 s.
deprecated_features:
  - >-
    All filters and lookups are deprecated. The collection itself does not use them.
  - >-
    The role option ``orchestrator_provider`` is deprecated. Set the variables of the provider's role, such as ``lambda_user``.
  - >-
    The stages ``diagnose`` and ``rollback`` of the role ``p2p`` are deprecated, and so are ``wanted``, ``install``, ``deploy`` and
    ``configure`` of the other roles.
  - >-
    These module options are deprecated: ``placement`` of ``bootstrap_seeds``; ``token_file`` of ``cluster_health``, which has no effect;
    ``files[].disable_as`` of ``node_config``, and its ``files[].block`` without ``files[].on_start``; ``process_pattern`` of
    ``orchestrator_processes`` and ``stale_locks``; ``report``, ``directory`` and ``audit`` of ``run_report``.
  - >-
    The states ``held`` and ``released`` of ``rival_managers`` are deprecated. Use ``paused`` and ``resumed``.
bugfixes:
  - >-
    Compatibility - the filters, lookups, options and stages of 1.0.0 work again, and a rollback restores the files and cron lines that
    1.0.0 saved. ``p2p_disk_limit_percent`` up to 50 is the minimum free space, as in 1.0.0.
  - >-
    Embedded orchestrator - nodes of 1.0.0 admit newer ones if the cluster has no token. With a token, the run changes nothing and explains
    how to upgrade. It is no longer installed beside RingRift's software (``NO_ORCHESTRATOR``).
  - >-
    Healthy nodes - a connected node is changed only if it has a finding, or if you ask for it. It is no longer restarted because it has
    just started, Tailscale is down, or no other node could be queried.
  - >-
    Jobs - restarts killed running trainings without a warning. Runs now check for jobs before each stop and start, wait for them once, and
    then skip the node (``BUSY``).
  - >-
    Leaders - runs disable Raft where it elects a second leader (``RAFT_ELECTS``), and clear the forced-leader flag of a second leader. A
    run with ``--limit`` no longer creates one, and an election is no longer reported as a disagreement.
  - >-
    Locks - a live owner is no longer mistaken for another process after the clock was set forward.
  - >-
    Original startup - limits, tokens, quoting, encodings, line endings and virtual environments survive a repair. A rollback restores a
    start by unit, cron or on-start script, and watchdogs in cron and systemd are paused and restored reliably.
  - >-
    Voters - quorum is counted by the list that the nodes actually use. Voters that are slow, in maintenance or only unreachable over SSH
    are no longer proposed for removal, and voters outside ``--limit`` no longer fail a run.
