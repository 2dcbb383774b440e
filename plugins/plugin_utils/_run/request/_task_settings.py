# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turn the request of a task's playbook, such as `update`, into the settings of a run. Pure."""

from ....module_utils._service import busy
from ..._base import _tasks
from ..._base._request import Playbook
from ..._base._settings import Settings

# The variable with which a playbook states its task.
VARIABLE = "__p2p_task"
# A task waits for jobs with its leases for at most this many seconds. A longer wait follows the run.
MAX_LEASED_WAIT = 360.0


def with_task(settings: Settings, task: Playbook, can_wait_outside: bool) -> Settings:
    """Return the settings with what the task asks for. With `can_wait_outside`, a long wait for jobs holds no lease."""
    settings = settings.copy()
    if (
        _tasks.traits(task).has_long_wait
        and can_wait_outside
        and busy.waits(settings["p2p_busy"], settings["p2p_busy_wait"] - MAX_LEASED_WAIT)
    ):
        settings["long_wait"], settings["p2p_busy_wait"] = settings["p2p_busy_wait"], MAX_LEASED_WAIT
    if _tasks.traits(task).only_protects:
        # It chooses no repair.
        settings["p2p_tags"] = []
    return settings
