# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The sample of format 2 of the saved networks still counts as saved."""

import json
from pathlib import Path

from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _network_archive


def test_the_sample_is_found(tmp_path):
    for name, content in json.loads((Path(__file__).parents[2] / "fixtures/networks.json").read_text()).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(content if isinstance(content, str) else json.dumps(content))
    assert _network_archive.is_saved(str(tmp_path), "lambda-1", "5eed")
    assert not _network_archive.is_saved(str(tmp_path), "lambda-1", "other")
    (series,) = _network_archive.series_of(str(tmp_path), "lambda-1")
    assert series.verified_set()["iteration"] == 1
