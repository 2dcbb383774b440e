# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Repairs no longer restart healthy nodes or kill trainings. Playbooks and stored data of 1.0.0 work again.
major_changes:
  - >-
    systemd - RingRift's software keeps its own unit, and a run adds one drop-in.
  - >-
    Failed workers - a worker that can't be started no longer stops the repair of the others.
deprecated_features:
  - >-
    All filters and lookups are deprecated, and so is the role option ``orchestrator_provider``.
  - >-
    The stages ``diagnose`` and ``rollback`` of the role ``p2p`` are deprecated, and so are ``wanted``, ``install``, ``deploy`` and
    ``configure`` of the other roles.
  - >-
    These module options are deprecated: ``placement`` of ``bootstrap_seeds``; ``token_file`` of ``cluster_health``; ``files[].disable_as``
    of ``node_config``, and its ``files[].block`` without ``files[].on_start``; ``process_pattern`` of ``orchestrator_processes`` and
    ``stale_locks``; ``report``, ``directory`` and ``audit`` of ``run_report``; the states ``held`` and ``released`` of ``rival_managers``.
bugfixes:
  - >-
    Jobs - a run checks for jobs before each stop and start, and skips a node that stays busy.
  - >-
    Leaders - a run disables Raft where it elects a second leader, and no longer creates one with ``--limit``.
