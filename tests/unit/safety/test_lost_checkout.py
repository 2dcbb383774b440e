# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A repair is not done while one of its nodes has lost its checkout, although it may not install that node."""

from __future__ import annotations

import os
import shutil
from unittest import mock

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.plugins.module_utils._observation import empty_machine
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _result
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation

STABILIZE = "ansible-playbook playbooks/stabilize.yml"


@pytest.fixture(scope="module")
def operator():
    """Yield the operator of a cluster whose first worker has lost its checkout."""
    # Simulated machines have no interpreters to probe.
    probed = {"missing_programs": [], "pythons": [], "is_unfinished": False, "unknown_files": []}
    with mock.patch.object(empty_machine, "probe", return_value=probed), simulation.at_work() as operator:
        operator.type(STABILIZE)
        machine = operator.cluster.machines[operator.workers[0]]
        with machine.entered():
            machine.service.stop()
        operator.cluster.sleep(60)
        shutil.rmtree(operator.cluster.folder / machine.name / "root/ringrift")
        operator.cluster.sleep(600)
        yield operator


@pytest.mark.parametrize("options", ["", "--check"])
def test_the_node_remains_and_next_is_its_remedy(operator, options):
    report, name = operator.type(f"{STABILIZE} {options}").report, operator.workers[0]
    assert _result.remaining(report) == [name], operator.transcript()
    assert report["result"]["status"] == ("preview" if options else "unfinished")
    assert f"stabilize.yml -l {name}` installs RingRift again" in report["next"]["why"]


def test_a_repair_of_the_other_nodes_is_done(operator):
    report = operator.type(f"{STABILIZE} -l {operator.workers[1]}").report
    assert report["result"]["status"] == "done", operator.transcript()
