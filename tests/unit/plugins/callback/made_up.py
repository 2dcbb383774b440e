# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fake action that returns the result that the task specifies, for all nodes or for one."""

from __future__ import annotations

import time

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display


class ActionModule(ActionBase):
    """Prints `progress`, waits for `seconds`, and returns `returns` updated with `by_node[node]`."""

    TRANSFERS_FILES = False
    _requires_connection = False

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        given = self._task.args
        if given.get("progress"):
            Display().display(f"  [{task_vars['inventory_hostname']}] {given['progress']}")
        time.sleep(float(given.get("seconds") or 0))
        result.update(given.get("returns") or {})
        result.update((given.get("by_node") or {}).get(task_vars["inventory_hostname"]) or {})
        return result
