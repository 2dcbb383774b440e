# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts files of users are read as the releases before read them."""

from __future__ import annotations

import json

import pytest
from ansible_collections.ringrift.p2p.tests.fixtures.released import hosts, source
from ansible_collections.ringrift.p2p.tests.fixtures.released.releases import RELEASES

# {host: groups that it has left on purpose, and why}
LEFT = {"local-mac": ["p2p"]}  # Runs don't manage Macs.
# The releases disagree on these files. This one has the right result.
REFERENCE = {"gone.yaml": ["30be9b4"]}


@pytest.mark.parametrize("path", hosts.FILES, ids=lambda path: path.stem)
def test_a_hosts_file_is_read_as_before(path):
    now = hosts.read(source.ROOT, path)
    assert now is not None
    readings = [json.loads(path.with_name(f"{release}.json").read_text())[path.name] for release in RELEASES]
    assert any(readings), "no release has accepted this file, so it shows nothing"
    for release in REFERENCE.get(path.name, RELEASES):
        before = json.loads(path.with_name(f"{release}.json").read_text())[path.name] or {}
        lacking = {name: {*found} - {*now.get(name, ())} - {*LEFT.get(name, ())} for name, found in before.items()}
        assert not any(lacking.values()), (release, lacking)
