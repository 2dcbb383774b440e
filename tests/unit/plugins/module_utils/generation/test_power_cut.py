# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After any single file operation, as after a power cut, everything that a start refers to exists."""

from __future__ import annotations

import os

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import storage
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store
from hypothesis import given, settings
from hypothesis import strategies as st

DROP_IN = "etc/systemd/system/ringrift-p2p.service.d/ours.conf"
# This maps each file to the files that it runs or reads.
NEEDS = {
    DROP_IN: ["etc/ringrift/keeper", "etc/ringrift/start"],
    "root/onstart.sh": ["etc/ringrift/on-start"],
    "etc/ringrift/on-start": ["etc/ringrift/keeper", "etc/ringrift/start"],
    "etc/ringrift/start": ["etc/ringrift/command", "etc/ringrift/p2p.conf"],
    **{f"etc/ringrift/{name}": [] for name in ("keeper", "command", "p2p.conf", "undo.pyz")},
}


@settings(derandomize=True, max_examples=10, deadline=None)
@given(order=st.permutations(list(NEEDS)))
def test_no_file_is_ever_in_place_without_its_dependencies(tmp_path_factory, order):
    root, put_in_place, states = tmp_path_factory.mktemp("node"), storage.Storage._put_in_place, []

    def observed(*arguments):
        put_in_place(*arguments)
        states.append({name for name in NEEDS if os.path.exists(root / name)})

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(storage.Storage, "_put_in_place", observed)
        store = Store(str(root / "generations"))
        store.present([{"path": str(root / name), "content": "ours"} for name in order], (), "first")
        store.absent()
    assert len(states) == 2 * len(NEEDS) and states[-1] == set()
    for present in states[:-1]:
        assert "etc/ringrift/undo.pyz" in present and all(set(NEEDS[name]) <= present for name in present)
