# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Machines between which models are copied."""

from __future__ import annotations

import os
import shutil

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import model_copy
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _model_transfer
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work._model_transfer import CONTROLLER

WEIGHTS, DATE = bytes(range(256)) * 10, 1769310000.25


class Machines:
    def __init__(self, folder):
        self.model, self.copy = folder / "node/models/candidate_hex8_2p.pth", folder / "leader/models/recovered.pth"
        self.model.parent.mkdir(parents=True)
        (folder / "leader").mkdir()
        self.model.write_bytes(WEIGHTS)
        os.utime(self.model, (DATE, DATE))

    def transfer(self, source=CONTROLLER, modified=DATE, check_mode=False):
        _model_transfer.copy(source, str(self.model), modified, CONTROLLER, str(self.copy), check_mode)

    def leaders_files(self):
        return {path.name: path.read_bytes() for path in self.copy.parent.glob("*")}


@pytest.fixture
def machines(tmp_path, monkeypatch):
    monkeypatch.setattr(model_copy, "PART_BYTES", 1000)
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: (10**12, 9 * 10**11, 10**11))
    return Machines(tmp_path)
