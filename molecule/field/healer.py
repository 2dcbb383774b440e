# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A healer on another host, as the field's: when a node's port is closed, it kills what is left of the orchestrator and
starts a bare one over SSH. It does so once, in the middle of a run: after our files were written there.

    healer.py NODE
"""

from __future__ import annotations

import os
import socket
import subprocess
import sys
import time

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))

import broken
import topology

import inventory

# On standard input: in a command line, the shell's own would match what is killed.
START = """
[ -e /etc/ringrift/start ] || exit 3
pkill -9 -f p2p_orchestrator
cd {path} || exit 1
export PYTHONPATH={path} RINGRIFT_FIELDLIKE_SCALE={scale} RINGRIFT_FIELDLIKE_KIND={kind}
setsid nohup python3 scripts/p2p_orchestrator.py --port {port} --ringrift-path {path} </dev/null >>logs/p2p.log 2>&1 &
"""


def is_down(node):
    """Whether nothing listens at the node's port; one that is slow to answer is not down."""
    try:
        with socket.create_connection((node.listen_address, topology.PORT), 5):
            return False
    except ConnectionRefusedError:
        return True
    except OSError:
        return False


def main(name):
    """Waits until the node is down, and heals it once."""
    node = topology.nodes(topology.load())[name]
    options = ("BatchMode=yes", f"UserKnownHostsFile={inventory.KNOWN_HOSTS}", "StrictHostKeyChecking=yes")
    command = ["ssh", "-i", inventory.KEY, *(f"-o{option}" for option in options), f"{node.user}@{node.public}", "bash"]
    script = START.format(path=node.path, port=topology.PORT, scale=topology.FIELD_SCALE, kind=broken.KIND)
    while not is_down(node) or subprocess.run(command, input=script, text=True, check=False, timeout=60).returncode:
        time.sleep(0.2)


if __name__ == "__main__":
    main(sys.argv[1])
