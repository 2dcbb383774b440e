# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The list of an observation's parts in the documentation of the module `node_info`, from their type."""

import re
import textwrap

from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _validation

MODULE = "plugins/modules/node_info.py"
_PARAGRAPH = re.compile(r"^    - The parts are .*\n(?:      .*\n)*", re.MULTILINE)


def updated(source: str) -> str:
    """Return the module's source with the current list."""
    parts = ", ".join(f"C({name})" for name in _validation.OBSERVATION_FIELDS)
    paragraph = textwrap.fill(f"The parts are {parts}.", 120, initial_indent="    - ", subsequent_indent="      ")
    return _PARAGRAPH.sub(f"{paragraph}\n", source)
