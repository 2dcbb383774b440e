# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A copy of a model is whole and verified, or does not exist."""

from __future__ import annotations

import shutil

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work._model_transfer import CONTROLLER, TransferFailed
from ansible_collections.ringrift.p2p.tests.support import model_machines
from ansible_collections.ringrift.p2p.tests.support.model_machines import DATE, WEIGHTS

machines = model_machines.machines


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


def test_a_copy_leaves_10_gb_free(machines, monkeypatch):
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: (10**12, 10**11, 10**10 + 1))
    with pytest.raises(TransferFailed, match="must leave 10 GB"):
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
