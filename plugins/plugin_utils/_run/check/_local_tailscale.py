# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Query the controller's own Tailscale."""

import contextlib
import os
import shutil
import time
import typing as t

from ....module_utils._cluster import http
from ....module_utils._node import address, command
from ....module_utils._observation.host import TAILSCALE_TIMEOUT, parse_tailscale
from ..._base._host import Host
from ..._diagnosis._controller_tailscale import ControllerTailscale

# A scheduled check has a short PATH, and the App Store's build only has its program inside the application.
_FOLDERS = ("/usr/local/bin", "/opt/homebrew/bin")
APPLICATION = "/Applications/Tailscale.app/Contents/MacOS/Tailscale"


def read(own_entries: t.Iterable[Host]) -> ControllerTailscale:
    """Return its status. Without one, the address in the controller's entry shows whether it is connected."""
    program = shutil.which("tailscale", path=os.pathsep.join([*os.get_exec_path(), *_FOLDERS])) or APPLICATION
    # Without the variable and a terminal, the application opens its window.
    environment = {**os.environ, "TAILSCALE_BE_CLI": "1"}
    with contextlib.suppress(OSError, ValueError):
        output = command.run([program, "status", "--json"], TAILSCALE_TIMEOUT, environment=environment).output
        return ControllerTailscale(parse_tailscale(output), time.time())
    for host in own_entries:
        own = host["tailscale_address"] or ""
        if address.is_ip_address(own) and not http.is_own(address.join_host_port(own, host["port"])):
            return ControllerTailscale(missing_address=own)
    return ControllerTailscale()
