# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Systemd decides whether the managed drop-in has an effect. The outputs here are those of version 252."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import reload
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.entries import GenerationError
from ansible_collections.ringrift.p2p.plugins.module_utils._node.command import CommandResult

FOLDER = "/etc/systemd/system/ringrift-p2p.service.d"
OURS = f"{FOLDER}/{reload.DROP_IN}"
START = "ExecStart={ path=/usr/bin/python3 ; argv[]=/usr/bin/python3 /etc/ringrift/keeper /etc/ringrift/start ; }"


@pytest.mark.parametrize(
    ("shown", "reason"),
    [
        (f"LoadState=loaded\n{START}\nDropInPaths={OURS}\n", None),
        (f"LoadState=loaded\nExecStart={{ path=/bin/x }}\nDropInPaths={OURS} {FOLDER}/zzz.conf\n", "zzz.conf"),
        ('LoadState=bad-setting\nLoadError=org.x "Unit has a bad unit file setting."\n', "bad unit file setting"),
        ("LoadState=masked\n", "masked"),
    ],
)
def test_a_drop_in_without_effect_is_an_error_with_the_reason(monkeypatch, shown, reason):
    asked = []
    monkeypatch.setattr(reload.command, "run", lambda argv, _seconds: asked.append(argv) or CommandResult(0, shown, ""))
    if reason is None:
        reload._check_drop_in(OURS)
    else:
        with pytest.raises(GenerationError, match=reason):
            reload._check_drop_in(OURS)
    assert asked[0][2] == "ringrift-p2p.service"
