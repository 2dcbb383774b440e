# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A copy of a model is whole and verified, or does not exist."""

from __future__ import annotations

import os
import shutil

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import model_copy
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.execute import _model_transfer
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.execute._model_transfer import (
    CONTROLLER,
    TransferFailed,
)

WEIGHTS, DATE = bytes(range(256)) * 10, 1769310000.25


class Machines:
    def __init__(self, folder):
        self.model, self.copy = folder / "node/models/candidate_hex8_2p.pth", folder / "leader/models/recovered.pth"
        self.model.parent.mkdir(parents=True)
        (folder / "leader").mkdir()
        self.model.write_bytes(WEIGHTS)
        os.utime(self.model, (DATE, DATE))

    def transfer(self, source=CONTROLLER, modified=DATE, check_mode=False):
        _model_transfer.copy(source, str(self.model), modified, CONTROLLER, str(self.copy), 70.0, check_mode)

    def leaders_files(self):
        return {path.name: path.read_bytes() for path in self.copy.parent.glob("*")}


@pytest.fixture
def machines(tmp_path, monkeypatch):
    monkeypatch.setattr(model_copy, "PART_BYTES", 1000)
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: (100000, 60000, 40000))
    return Machines(tmp_path)


def test_a_copy_has_the_content_and_the_date_and_is_made_once(machines):
    machines.transfer()
    inode = machines.copy.stat().st_ino
    machines.transfer()
    assert machines.leaders_files() == {"recovered.pth": WEIGHTS}
    assert (machines.copy.stat().st_mtime, machines.copy.stat().st_ino) == (DATE, inode)


def test_check_mode_writes_nothing(machines):
    machines.transfer(check_mode=True)
    assert not machines.copy.parent.exists()


def test_another_file_is_never_overwritten(machines):
    machines.copy.parent.mkdir()
    machines.copy.write_bytes(b"mine")
    with pytest.raises(TransferFailed, match="exists, and is another file"):
        machines.transfer()
    assert machines.leaders_files() == {"recovered.pth": b"mine"}


def test_the_disk_stays_below_the_limit(machines, monkeypatch):
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: (100000, 68000, 32000))
    with pytest.raises(TransferFailed, match="would be 71 % full"):
        machines.transfer()
    assert machines.leaders_files() == {}


@pytest.mark.parametrize(
    ("part", "reason"),
    [
        ({"content": "AAAA"}, "digest differs"),
        ({"content": "A" * 4000}, "more than the model's size"),
        ({"content": "not Base64"}, "base64"),
        ({"unreachable": True, "msg": "Connection reset"}, "Connection reset"),
    ],
)
def test_a_broken_transfer_leaves_no_file(machines, part, reason):
    def source(arguments, check_mode):
        return part if arguments.get("offset") == 1000 else CONTROLLER(arguments, check_mode)

    with pytest.raises(TransferFailed, match=reason):
        machines.transfer(source)
    assert machines.leaders_files() == {}


def test_a_model_that_is_saved_again_during_the_transfer_is_not_copied(machines):
    def source(arguments, check_mode):
        if arguments.get("offset") == 1000:
            machines.model.write_bytes(WEIGHTS[::-1])
        return CONTROLLER(arguments, check_mode)

    with pytest.raises(TransferFailed, match="replaced since the check"):
        machines.transfer(source)
    assert machines.leaders_files() == {}


def test_the_rest_of_an_interrupted_transfer_is_replaced(machines):
    machines.copy.parent.mkdir()
    machines.copy.with_name("recovered.pth.partial").write_bytes(WEIGHTS[:1000])
    machines.transfer()
    assert machines.leaders_files() == {"recovered.pth": WEIGHTS}
