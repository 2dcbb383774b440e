# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Commands that a unit runs before its start, and environment files as systemd reads them."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import unit_commands
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.environment_files import (
    as_environment,
    parse_environment_file,
)

PULL = "/bin/bash -c 'cd /root/ringrift && git pull origin main 2>/dev/null || true'"
KILL = (
    """/bin/bash -c 'pid="$(ss -ltnpH | sed -n "s/.*:${P2P_PORT:-8770} .*pid=\\([0-9]*\\).*/\\1/p")"; """
    """if [ -n "$pid" ]; then kill "$pid" || true; fi'"""
)
FOLDER = "-/bin/mkdir -p %h/logs"


@pytest.mark.parametrize(
    ("commands", "stay"),
    [
        ([], None),
        ([FOLDER], None),
        ([FOLDER, PULL], [FOLDER]),
        ([KILL], []),
        (["/usr/bin/pkill -f p2p_orchestrator", FOLDER], [FOLDER]),
        (["/bin/sh -c 'API_TOKEN=abcdef123 /opt/prepare'", PULL], []),
    ],
)
def test_commands_that_kill_orchestrators_or_update_their_code_are_removed(commands, stay):
    unit = "[Service]\n" + "".join(f"ExecStartPre={command}\n" for command in commands)
    assert unit_commands.harmless_commands([unit], "ringrift-p2p") == stay


def test_a_drop_in_can_clear_the_commands():
    texts = [f"[Service]\nExecStartPre={PULL}\n", "[Service]\nExecStartPre=\n"]
    assert unit_commands.harmless_commands(texts, "ringrift-p2p") is None


def test_a_quote_inside_a_value_is_kept():
    text = "OWNER=Josh's box\nTOKEN=abc\nA='x y'\nB=\"q\\\"r\"\n"
    found = as_environment(parse_environment_file(text))
    assert found == {"OWNER": "Josh's box", "TOKEN": "abc", "A": "x y", "B": 'q"r'}
