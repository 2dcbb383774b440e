# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

DOCUMENTATION = r"""
name: report
type: aggregate
short_description: Show the result of a run of the collection after the output of another stdout callback
version_added: 1.0.0
author:
  - RingRift P2P contributors (@ringrift)
description:
  - Shows what P(ringrift.p2p.console#callback) shows at the end of a run, after the recap of another stdout callback.
  - It shows nothing for other playbooks, or if P(ringrift.p2p.console#callback) is in use.
requirements:
  - To be enabled in C(ansible.cfg) with C(callbacks_enabled = ringrift.p2p.report).
"""

from ansible import constants as C
from ansible.executor.stats import AggregateStats
from ansible.plugins.callback import CallbackBase

from . import console


class CallbackModule(CallbackBase):
    """Prints the result of a run after the recap."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "ringrift.p2p.report"
    CALLBACK_NEEDS_ENABLED = True

    def v2_playbook_on_stats(self, stats: AggregateStats) -> None:
        written: console.PublishedStats = (stats.custom or {}).get("_run", {})
        if written.get("p2p_report") and C.DEFAULT_STDOUT_CALLBACK != console.CallbackModule.CALLBACK_NAME:
            self._display.banner("CLUSTER")
            console.print_result(self._display, written)
