# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from ..modules import training
from ..plugin_utils._desired._direct_call import DirectAction


class ActionModule(DirectAction):
    """Runs the module's code, and returns only what the module documents."""

    ENTRY_POINT = "_trainer.steps"
    OPTIONS = training.ARGUMENTS
