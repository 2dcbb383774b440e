# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The sample of format 1 of the saved networks still counts as saved."""

import json
import os
from pathlib import Path

from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._network_archive import Archive


def test_the_sample_is_found(tmp_path):
    for name, date in json.loads((Path(__file__).parents[2] / "fixtures/networks.json").read_text()).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
        os.utime(tmp_path / name, (date, date))
    work = {"path": "/data/lane", "best_at": 1799402400.0, "metrics_at": 1799402399.0}
    assert Archive(str(tmp_path), "lambda-1", work).described()["is_saved"]
    assert not Archive(str(tmp_path), "lambda-1", {**work, "best_at": 1799402500.0}).described()["is_saved"]
