# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: repair_tags
short_description: Get the tags for the tasks of the collection's playbooks
version_added: 1.5.0
description:
  - Returns the tags that choose repairs, such as V(locks) and V(seeds), except for those in C(--skip-tags).
  - Returns none of them if the command line has a playbook of your own, whose tasks may use the same tags. The variable
    C(p2p_use_tags) overrides this.
author:
  - RingRift P2P contributors (@ringrift)
"""

EXAMPLES = r"""
- name: Observe the nodes with any tag that chooses a repair
  tags: "{{ query('ringrift.p2p.repair_tags') }}"
  ansible.builtin.import_role:
    name: ringrift.p2p.p2p
    tasks_from: observe
"""

RETURN = r"""
_raw:
  description: The tags.
  type: list
  elements: str
"""

import typing as t

from ansible.plugins.lookup import LookupBase
from ansible.utils.display import Display

from ..plugin_utils._run.request import _versions

# With another inventory plugin, Ansible may load this file first.
_versions.require()

from ..plugin_utils._base import _booleans
from ..plugin_utils._run.request import _command_line, _tags

display = Display()


class LookupModule(LookupBase):
    """Returns the tags, and explains why they do not choose repairs. No task may run that could do so."""

    def run(self, terms: object, variables: t.Mapping[str, t.Any] | None = None, **kwargs: object) -> list[str]:
        variables = variables or {}
        tags = _tags.Tags.of(variables)
        use_tags = _booleans.parse_boolean(str(self._templar.template(variables.get("p2p_use_tags"))))
        if use_tags is None and _command_line.runs_only_this_collection():
            use_tags = True
        if use_tags is None:
            for warning in _tags.ambiguity_warnings(tags._replace(skip=())):
                display.warning(warning)
        return _tags.task_tags(tags, use_tags)
