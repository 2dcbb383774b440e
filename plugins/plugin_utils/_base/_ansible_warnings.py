# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hide the warning about DSA that ansible-core prints at each start, because it imports that part of cryptography."""

import typing as t

FILTER = "ignore:DSA is deprecated"


def variables(environment: t.Mapping[str, str]) -> dict[str, str]:
    """Return the variable that hides the warning from an Ansible process, and keeps the operator's own filters."""
    filters = [*environment.get("PYTHONWARNINGS", "").split(","), FILTER]
    return {"PYTHONWARNINGS": ",".join(dict.fromkeys(filter(None, filters)))}
