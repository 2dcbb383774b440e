# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  A busy cluster is no longer mistaken for a broken one. Nodes that are working are not changed, however late they respond. Runs check GPUs
  and can send alerts. Playbooks and stored data of earlier releases keep working; see "Upgrade this collection" in ``docs/updating.md``.
major_changes:
  - >-
    Alerts - with ``-e p2p_notify=true``, ``diagnose`` sends a message to Slack, Mattermost or Discord when something has changed, and one
    each day.
  - >-
    Containers - without systemd, RingRift's software keeps its original command, and trainings survive restarts. The keeper replaces
    supervisord at a node's next change.
  - >-
    GPUs - each run reports how many NVIDIA GPUs are ready and how many are idle. ``GPU_UNUSABLE`` and ``TORCH_WITHOUT_CUDA`` explain the
    others. The summary line has the new key ``gpus``, before ``report``.
minor_changes:
  - >-
    Findings - ``CONTROLLER_OFFLINE``, ``HOSTS_FILE_OLDER``, ``HOSTS_FILE_SPREADING``, ``NOT_ENABLED``, ``OVERLAY_KEY_EXPIRING``,
    ``PORT_CLOSED``, ``SAME_MACHINE`` and ``STARTED_ELSEWHERE`` are new. ``STARTING`` and ``NOT_HEARD`` replace ``SERVICE_HUNG`` and
    ``NOT_CONNECTED`` of low severity. ``DISK_LOW`` also covers inodes.
  - >-
    Hosts file - a run adds a missing ``tailscale_ip``. ``ssh_host`` may be an SSH command with a key, or an IPv6 address. The archive
    includes an example file.
  - >-
    Playbooks and modules - the playbooks work with any ``strategy``, and the archive lists the packages for an execution environment. The
    action group ``ringrift.p2p.node`` sets ``port`` for all modules, and ``orchestrator_service`` has the new manager ``on_start``.
  - >-
    Reports - they are written beside the inventory, unless the working folder has an ``ansible.cfg`` or earlier reports. Findings are
    sorted by severity, and the next step addresses the known cause.
  - >-
    Speed - certain findings are printed as soon as a node responds. Workers that are down start while the run still waits for heartbeats,
    and runs wait less for frozen or unchanged nodes.
  - >-
    Undo - ``rollback`` also undoes the runs of other controllers, and ``-e p2p_run=0`` undoes all runs. ``/etc/ringrift/undo.pyz`` restores
    a node without a controller.
security_fixes:
  - >-
    Firewall - the rules of ``orchestrator_firewall`` did not load with nft 1.1.2 or later, as in Debian 13, which left the ports open.
    Rules that nft rejects now fail the run before anything is changed.
bugfixes:
  - >-
    Busy clusters - working nodes were restarted because they responded late, sent heartbeats rarely without Tailscale, or because another
    ansible-core found Python under another name.
  - >-
    Compatibility - the stage ``wanted``, ``node_config`` without ``situation``, the group ``local``, additional inventories, and a null
    ``leader`` in ``report.json`` behave as in earlier releases again.
  - >-
    Containers - the first repair no longer needs ``pip`` on the controller, or installs a second supervisord. RunPod nodes advertise their
    mapped port, and keep a start script in ``/workspace``.
  - >-
    Diagnosis - SSH errors, failed starts, missing packages and full disks are reported with the right cause, and several suggested commands
    that did not work were corrected. Runs with ``--limit`` no longer report a lost quorum by mistake, and a controller that was offline no
    longer reports all nodes as gone.
  - >-
    Embedded orchestrator - a voter at a new address can join, a client returns to its first relay, and a cluster of 1.0.0 with a token is
    diagnosed correctly.
  - >-
    Hosts file - a host with a ``status`` that RingRift does not know, such as ``maintenance``, is a member again. Runs correct tabs and
    invalid dates, which made RingRift reject the whole file.
  - >-
    Jobs - a training that writes to its orchestrator's output survives a crash of the orchestrator. A unit with ``WatchdogSec`` but without
    ``sdnotify`` no longer has its orchestrator and jobs killed in every period.
  - >-
    Rollback - it undoes exactly the requested runs, restarts a container's orchestrator, and no longer returns single embedded nodes to
    1.0.0. The next run finishes the work of a killed run.
  - >-
    Settings - values with spaces, durations such as ``1h``, and your own variables with similar names are accepted. Variables such as
    ``p2p_dry_run`` are rejected, because the run ignored them and made real changes. ``p2p_disk_limit_percent`` up to 50 causes a warning.
  - >-
    Token - a run without ``orchestrator_cluster_token`` removed the token that an earlier run had set, which disconnected those nodes. It
    now skips them.
  - >-
    Updates - a partial clone can be updated more than once. The suggested ``pip`` command no longer replaces the PyTorch of a GH200 with a
    build that lacks CUDA.
