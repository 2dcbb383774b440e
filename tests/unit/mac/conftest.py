# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import _local_logs
from ansible_collections.ringrift.p2p.tests.unit.mac.dummy_mac import DummyMac


@pytest.fixture
def mac(tmp_path, monkeypatch):
    dummy = DummyMac(tmp_path, monkeypatch)
    # Another test may run an orchestrator without a name, which would count as this Mac's.
    command_lines = _local_logs._command_lines
    monkeypatch.setattr(_local_logs, "_command_lines", lambda: [line for line in command_lines() if dummy.name in line])
    yield dummy
    dummy.close()
