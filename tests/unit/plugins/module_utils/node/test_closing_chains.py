# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A firewall that comes with a provider's image, in a separate network namespace."""

from __future__ import annotations

import json
import os
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import firewall

CLOSED = """\
table inet filter {
  chain INPUT { type filter hook input priority 0; policy drop; iif lo accept; tcp dport 22 accept; }
  chain forward { type filter hook forward priority 0; policy drop; }
}
table ip open {
  chain input { type filter hook input priority 0; policy accept; }
}
"""
ASK = """
import json, sys
sys.path.insert(0, "playbooks/collections")
from ansible_collections.ringrift.p2p.plugins.module_utils._node import firewall
print(json.dumps(firewall.default_drop_chains()))
"""


@pytest.mark.skipif(os.geteuid() != 0 or not os.access(firewall.NFT, os.X_OK), reason="needs root and nft")
def test_only_chains_that_drop_by_default_are_reported():
    shell = f'{firewall.NFT} -f - && exec "$0" -c "$1"'
    done = subprocess.run(
        ["unshare", "--net", "sh", "-c", shell, sys.executable, ASK],
        input=CLOSED,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    assert json.loads(done.stdout) == ["inet filter INPUT"]
