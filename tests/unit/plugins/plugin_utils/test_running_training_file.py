# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node refuses to hand out a model that a training still writes. It finds its trainings in /proc."""

from __future__ import annotations

import os
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work._model_transfer import TransferFailed
from ansible_collections.ringrift.p2p.tests.support import model_machines

machines = model_machines.machines


def test_the_file_of_a_running_training_is_not_copied(machines):
    program = [sys.executable, "-c", "input()", "--save-path", f"models/{machines.model.name}"]
    with subprocess.Popen(program, cwd=machines.model.parents[1], stdin=subprocess.PIPE) as training:
        # The previous training's model is whole until this one saves.
        machines.transfer()
        machines.copy.unlink()
        saved_at = machines.copy.parent.stat().st_mtime + 5
        os.utime(machines.model, (saved_at, saved_at))
        with pytest.raises(TransferFailed, match="a running training writes it"):
            machines.transfer(modified=saved_at)
        training.communicate(b"\n")
