# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Repairs and updates reach GPUs that are at work. Every cause has its own name and alert, and a cluster is only called healthy if all of it
  was checked. Before you upgrade, read ``docs/reference/upgrading.md``.
major_changes:
  - >-
    Jobs - ``p2p_busy=keep_trainings`` gives up self-play, but never a training. The documented repair and update use it, and ``next`` adds
    it where only self-play is in the way.
  - >-
    Causes - findings, alerts and mutes work by cause, such as ``NO_WORK.idle_gpu``, so one problem no longer hides another under the same
    code. A new cause or a higher severity sends a message. ``report.json`` has ``cause_name``.
  - >-
    Work - a check asks whether the leader accepts a worker's requests, whether it receives the worker's models, and whether self-play
    writes games. These outcomes decide what alerts. A logged error is minor by itself.
  - >-
    Verdict - every output states what was not checked, and the hours without a check. ``report.json`` has ``verdict``, ``coverage`` and
    ``next``, and the summary line ends with ``verdict``.
minor_changes:
  - >-
    Work - a check no longer reports single errors in a log, a training that runs twice, work on a node whose entry disables it, or one hung
    self-play job among working ones. Several other causes are only reported once they have left a GPU without work.
  - >-
    Updates - every update soaks, on its first node and on its first voter. A failed update quotes the exception, and a preview meets the
    same obstacles in git as the run.
  - >-
    Output - a repair prints only its causes, its plan, its changes and the verdict. ``next`` continues what you are doing, and never ends a
    pause. The run after a killed one reports that.
  - >-
    Scheduled checks - ``schedule`` runs the check once in the scheduler's environment, and fails with the reason. It comments out your own
    cron line for the check. Reports without news are deleted after a day, also without a webhook.
  - >-
    Tailscale - a check reports a node whose Tailscale carries no traffic, instead of restarting its orchestrator, and warns before the
    Mac's key expires.
  - >-
    Maintenance - a node that is down under an empty maintenance file sends an alert.
  - >-
    Stored files - ``told.json`` has format 2, and open alerts carry over. Nodes no longer use ``/var/lib/ringrift-p2p/bytecode.cache``.
  - >-
    Documentation - the manual is half as long, and ``docs/assistant.md`` has instructions for an assistant.
security_fixes:
  - >-
    A webhook URL in a log is masked in reports and support bundles, and so are the secrets in ``.env.local``.
bugfixes:
  - >-
    Leaders - a leader that only lets connections time out is no longer replaced, because it may be stalled. If its machine is off, confirm
    that with ``p2p_switched_off``.
  - >-
    GPU roles - a node that was marked as coordinator gets trainings after its repair. The run restarts a managed leader for that, and
    prints the command for a Mac.
  - >-
    Hosts file - an old copy never gets a new date, so a reverted update can't overwrite your edit. ``fetch_hosts_file`` refuses a file that
    is older than yours.
  - >-
    Rollback - repeating an interrupted rollback finishes it, instead of undoing one more run. A rollback no longer restarts an orchestrator
    that never ran the collection's files.
  - >-
    Alerts - they are sent even if the controller's disk is full, and a deleted log no longer resolves its errors.
  - >-
    Checks - they send the leader fewer requests, and one slow response no longer prolongs the wait for heartbeats. ``TRAINING_KILLED``
    recognizes a command line that RingRift has cut off.
  - >-
    Protection - ``protect`` no longer skips a node because its path was masked as a password.
