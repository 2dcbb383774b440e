# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""node_config must not show secrets in the system's log, in results and in diffs."""

from __future__ import annotations

import base64
import json
import os
import shlex
import subprocess
import sys
import urllib.parse

import pytest


@pytest.mark.parametrize("refused", [[], [{"path": "relative", "content": "x"}], [{"content": "x"}]])
def test_no_log_or_result_contains_secrets(tmp_path, refused):
    secret = "pa'ss\\wo\"rd \u00e9 1234"
    program = (
        "import json, sys, syslog\n"
        "lines = []\n"
        "syslog.syslog = lambda *words: lines.append(words[-1])\n"
        "from ansible.module_utils import basic\n"
        "basic.has_journal = False\n"
        "basic._ANSIBLE_ARGS = sys.stdin.buffer.read()\n"
        "basic._ANSIBLE_PROFILE = 'legacy'\n"
        "from ansible_collections.ringrift.p2p.plugins.modules import node_config\n"
        "try:\n"
        "    node_config.main()\n"
        "except SystemExit:\n"
        "    pass\n"
        "print(json.dumps(lines))\n"
    )
    files = [
        {"path": "/x/token", "secret": secret + "\n"},
        {"path": "/x/secrets.conf", "environment": {"RINGRIFT_LICENSE": secret}},
        {"path": "/x/node.conf", "content": f"DSN={secret}\n"},
        {"path": "/x/opaque", "content_base64": base64.b64encode(secret.encode()).decode()},
        *refused,
    ]
    asked = {"files": files, "state_dir": str(tmp_path / "state"), "_ansible_check_mode": True, "_ansible_diff": True}
    arguments = {"ANSIBLE_MODULE_ARGS": asked}
    done = subprocess.run(
        [sys.executable, "-c", program],
        input=json.dumps(arguments).encode(),
        capture_output=True,
        check=True,
        env=dict(os.environ, PYTHONPATH=os.pathsep.join(sys.path)),
    )
    result, log = map(json.loads, done.stdout.strip().splitlines())
    # In this key, ansible-core 2.22 tells the controller what to mask. The controller removes it from the result.
    result.pop("_ansible_new_secrets", None)
    shown = json.dumps([result, log]) + done.stderr.decode()
    if refused != [{"content": "x"}]:
        assert "/x/token" in shown and "Invoked with" in shown
    assert not [form for form in forms(secret) if form in shown]


def forms(secret):
    """A secret, and the same secret with quotes."""
    return [
        "1234",
        secret,
        repr(secret)[1:-1],
        json.dumps(secret)[1:-1],
        shlex.quote(secret),
        urllib.parse.quote(secret),
        base64.b64encode(secret.encode()).decode(),
        base64.b64encode(f"{secret}\n".encode()).decode(),
    ]
