# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Complete a new machine's entry where RingRift's defaults differ from those of its installation. Pure."""

from ...module_utils._ringrift.layout import ASSUMED_FOLDER, ASSUMED_USER
from .._base._host import Host, expand_home
from . import _gpu_roles
from ._hosts_edit import EditedKey
from ._yaml_tree import Scalar


def edits(host: Host, folder: str) -> dict[EditedKey, Scalar]:
    """Return the keys without which the machine would claim no training, or the leader would not get its models."""
    entry = host["entry"]
    found: dict[EditedKey, Scalar] = {}
    if _gpu_roles.lacks_role(host):
        found["training_enabled"] = True
    if host["ssh_user"] not in (None, entry.get("ssh_user", ASSUMED_USER)):
        found["ssh_user"] = host["ssh_user"]
    assumed = str(entry.get("ringrift_path", ASSUMED_FOLDER))
    if expand_home(assumed, host["ssh_user"] or ASSUMED_USER) != folder:
        found["ringrift_path"] = folder
    return found
