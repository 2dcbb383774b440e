# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.tests.unit.mac.dummy_mac import DummyMac


@pytest.fixture
def mac(tmp_path, monkeypatch):
    dummy = DummyMac(tmp_path, monkeypatch)
    yield dummy
    dummy.close()
