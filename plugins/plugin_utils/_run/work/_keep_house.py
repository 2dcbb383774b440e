# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Do the housekeeping that `_housekeeping` has planned for a node."""

from ..._records._run_types import Housekeeping
from ..calls._modules import maintenance, node_config
from ..calls._node_steps import NodeSteps, StepFailed


class NodeHousekeeping(NodeSteps):
    """The housekeeping of one node."""

    tasks = Housekeeping()

    def run(self) -> None:
        """Do the housekeeping."""
        try:
            self.keep_house()
        except StepFailed as error:
            self.record_failure(error.result, "repaired")

    def keep_house(self) -> None:
        """Run the planned tasks. Raises StepFailed."""
        tasks = self.tasks
        if "begin_maintenance" in tasks:
            reason = tasks["begin_maintenance"]
            self.run_step("maintenance", maintenance({"maintenance": "present", "reason": reason}))
        if "discard" in tasks:
            self.run_step("discarded", node_config({"state": "withdrawn", "generation": tasks["discard"]}))
        if "end_maintenance" in tasks:
            self.run_step("maintenance", maintenance({"maintenance": "absent"}))
