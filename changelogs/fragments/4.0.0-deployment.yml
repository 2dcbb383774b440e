# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - Runs no longer deploy code from the controller, because RingRift's leader gives such nodes no work. Delete ``orchestrator_source``,
    ``orchestrator_local_path``, ``orchestrator_local_changes``, ``orchestrator_shared_paths``, ``orchestrator_verify_tag``,
    ``orchestrator_repository_key_file`` and ``orchestrator_cache_dir``. Only ``orchestrator_source=present`` is still accepted.
  - A node with deployed code keeps running, and is skipped as ``DEPLOYED_CODE``. To give it a git checkout, run ``uninstall.yml -l <node>`` and then
    ``stabilize.yml -l <node>``. Its data, models and logs stay.
  - node_info - the option ``ignore_seed_edits`` and the facts ``dirty`` and ``changes`` are removed. Read ``edited_files`` and ``stale_files``.
removed_features:
  - The private module ``orchestrator_release``, which deployed the code.
minor_changes:
  - A removed setting is also refused if only a node outside the limit has it.
