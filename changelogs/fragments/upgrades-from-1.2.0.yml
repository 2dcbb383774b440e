# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - A container that an earlier release set up now gets a changed ``p2p_public_port``, and loses arguments and secret variables that you removed.
  - Options and secrets that an earlier release added are no longer saved as the node's own command. Where that has happened, ``stabilize`` corrects
    ``/etc/ringrift/command``. It restarts the orchestrator only if that runs with a saved port, or with an option that you no longer ask for.
  - "``/etc/ringrift/supervisorctl`` keeps working in containers that have moved from supervisord to the keeper."
  - Variables such as ``dry_run`` and ``p2p_hosts`` only cause a warning in your own playbooks, in ``diagnose`` and with ``--check``.
  - A ``status`` that means that a machine is gone, such as ``decommissioned`` or ``sold``, excludes the host with a warning.
  - "``ssh_host`` may be an SSH command with any options, such as ``-o`` or ``-J``. A warning names those that are not applied."
  - A run that starts outside the project folder links ``reports/latest`` in its working folder to the report.
  - The stage ``wanted`` no longer fails while a node is unreachable.
