# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from ..plugin_utils._base._module_action import ModuleAction


class ActionModule(ModuleAction):
    """Runs the module, and returns only what it documents."""
