# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Look up a host's addresses on the controller.

On macOS, the resolver can crash a forked process such as an Ansible worker, even for a numeric address. So a name is
looked up in a fresh process, and an address not at all.
"""

import contextlib
import ipaddress
import sys

from ...module_utils._node import command

TIMEOUT = 15.0
_PROGRAM = "import socket, sys; print(*(found[4][0] for found in socket.getaddrinfo(sys.argv[1], None)))"


def addresses_of(host: str) -> list[str]:
    """Return the IP addresses of a name or an address. The list is empty if the lookup fails."""
    with contextlib.suppress(ValueError):
        return [str(ipaddress.ip_address(host))]
    with contextlib.suppress(OSError):
        output = command.run([sys.executable, "-I", "-S", "-c", _PROGRAM, host], TIMEOUT).output
        return list(dict.fromkeys(output.split()))
    return []
