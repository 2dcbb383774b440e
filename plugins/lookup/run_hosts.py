# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: run_hosts
short_description: "Private: get the hosts that a run checks"
version_added: 1.7.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Records which hosts C(--limit) selects, because a Mac is not in the group C(p2p).
  - If the limit of C(restart), C(update) or C(setup) selects a Mac and no managed node, the run still has to check
    the nodes. They then join the plays, and the run changes none of them.
author:
  - RingRift P2P contributors (@ringrift)
"""

EXAMPLES = r"""
- name: Observe
  hosts: "{{ lookup('ringrift.p2p.run_hosts') }}"
  tasks: []
"""

RETURN = r"""
_raw:
  description: The pattern of hosts.
  type: list
  elements: str
"""

import typing as t

from ansible.plugins.lookup import LookupBase

from ..plugin_utils._run.request import _versions

# With another inventory plugin, Ansible may load this file first.
_versions.require()

from ..plugin_utils._run._state import LIMITED_TO
from ..plugin_utils._run.request import _invocation, _limit

PATTERN = "p2p"


class LookupModule(LookupBase):
    """Runs in Ansible's main process, which is the only place where the limit can be widened."""

    def run(self, terms: object, variables: t.Mapping[str, t.Any] | None = None, **kwargs: object) -> list[str]:
        variables = variables or {}
        inventory = getattr(variables.get("hostvars"), "_inventory", None)
        if inventory is None or not variables.get("ansible_limit") or LIMITED_TO in inventory.groups["all"].vars:
            return [PATTERN]
        selected = [host.name for host in inventory.get_hosts("all", ignore_restrictions=True)]
        # This comes first, because it keeps the run from changing the nodes that join the plays.
        inventory.groups["all"].set_variable(LIMITED_TO, selected)
        if _limit.is_task_on_macs(_invocation.playbook_names(), selected, inventory.get_groups_dict()):
            inventory.subset("p2p")
        return [PATTERN]
