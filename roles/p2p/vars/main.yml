# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Tags and --start-at-task can't enter in the middle: nothing may be touched that this run has not looked at.
__p2p_judged: >-
  {{ p2p_judged | mandatory(__p2p_not_observed) }}
__p2p_not_observed: >-
  This run has not observed the cluster, so nothing is changed. Run the playbook from its beginning, without --start-at-task.
  Use --limit to select nodes.
# A task sets this to the failure or refusal that stops the run.
p2p_stopped: {}
# What the run has planned for this node. It is empty if the node only gets housekeeping.
__p2p_work: "{{ __p2p_judged.nodes[inventory_hostname] | default({}) }}"

# The node's outcome before the current task. It stays if that task is skipped, or fails before its first step.
__p2p_earlier_outcome: "{{ hostvars[inventory_hostname].__p2p_outcome | default({}) }}"
