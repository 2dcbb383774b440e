# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No node keeps dialling the public address of a machine that has left the cluster."""

from __future__ import annotations

import os
import re

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation

pytestmark = pytest.mark.slow
PLAY = "ansible-playbook playbooks/"
STABILIZE = f"{PLAY}stabilize.yml"


@pytest.fixture
def operator():
    with simulation.at_work(workers=4, earlier=True) as operator:
        operator.type(f"{PLAY}setup.yml")
        operator.push()
        operator.type(f"{PLAY}update.yml")
        yield operator


def dialling(operator, address):
    running = {name: operator.cluster.listener(name) for name in operator.nodes}
    return [name for name, process in running.items() if process and address in ",".join(process.argv).split(",")]


def listing(operator, address):
    """Return the running nodes that have the address in a managed file."""
    folders = {
        name: operator.cluster.folder / name / "etc" for name in filter(operator.cluster.responds, operator.nodes)
    }
    return [
        name
        for name, folder in folders.items()
        if any(address.encode() in path.read_bytes() for path in folder.rglob("*") if path.is_file())
    ]


def switch_off(operator):
    """Switch off a worker that is a seed, and return it with its address."""
    gone = operator.workers[0]
    address = next(address for address, name in simulated.ADDRESSES.items() if name == gone)
    operator.cluster.machines[gone].power_off()
    operator.cluster.sleep(900)
    assert dialling(operator, address)
    return gone, address


def edit_entry(operator, name, replacement):
    file = operator.cluster.hosts_file
    file.write_text(re.sub(rf"  {name}:\n((?:    .*\n)*)", replacement, file.read_text()))
    os.utime(file, (operator.cluster.now, operator.cluster.now))


def set_offline(operator, gone):
    edit_entry(operator, gone, lambda match: re.sub(r"    status: .*\n", "", match[0]) + "    status: offline\n")


@pytest.mark.parametrize("is_retired", [True, False], ids=["retired", "offline"])
def test_one_run_rewrites_the_lists_and_restarts_the_nodes_that_dial(operator, is_retired):
    gone, address = switch_off(operator)
    if not is_retired:
        set_offline(operator, gone)
    before, diallers = operator.processes(), dialling(operator, address)
    run = operator.type(f"{STABILIZE} -e p2p_gone={gone}" if is_retired else STABILIZE)
    assert not listing(operator, address) + dialling(operator, address), operator.transcript()
    assert [name for name, pid in operator.processes().items() if pid != before[name]] == diallers
    assert run.report["result"]["status"] == "done"
    assert not operator.type(STABILIZE).report["changes"]


def test_a_retirement_is_not_done_while_a_training_keeps_a_node_dialling(operator):
    gone, address = switch_off(operator)
    busy = next(name for name in dialling(operator, address) if name in operator.workers)
    item = operator.start_training(busy, 3000)
    run = operator.type(f"{STABILIZE} -e p2p_gone={gone}")
    assert (run.report["result"]["status"], dialling(operator, address)) == ("unfinished", [busy])
    operator.follow(run)
    assert not dialling(operator, address), operator.transcript()
    assert not item.is_lost


def test_a_pinned_seed_stays(operator):
    gone, address = switch_off(operator)
    set_offline(operator, gone)
    (operator.cluster.folder / "group_vars/p2p.yml").write_text(f"p2p_pinned_seeds: [{{address: '{address}'}}]\n")
    before = operator.processes()
    operator.type(STABILIZE)
    assert operator.processes() == before, operator.transcript()
    assert listing(operator, address)


def test_a_deleted_entry_counts_as_retired(operator):
    gone, address = switch_off(operator)
    edit_entry(operator, gone, "")
    operator.finish(STABILIZE)
    assert not listing(operator, address) + dialling(operator, address), operator.transcript()


def test_a_tailscale_address_leaves_the_lists_without_a_restart():
    with simulation.at_work(workers=4) as operator:
        operator.type(f"{PLAY}setup.yml")
        gone = operator.workers[0]
        address = re.search(r"tailscale_ip: (\S+)", operator.cluster.hosts_file.read_text().partition(f"  {gone}:")[2])[
            1
        ]
        operator.cluster.machines[gone].power_off()
        operator.cluster.sleep(900)
        assert listing(operator, f"{address}:8770")
        before, run = operator.processes(), operator.type(f"{STABILIZE} -e p2p_gone={gone}")
        assert not listing(operator, f"{address}:8770"), operator.transcript()
        assert (run.report["result"]["status"], operator.processes()) == ("done", before)


def test_a_tailscale_address_leaves_the_lists_of_all_followers_without_a_restart():
    with simulation.at_work(leader="hetzner-0") as operator:
        file = operator.cluster.hosts_file
        file.write_text(f"coordinator_nodes: [hetzner-0]\n{file.read_text()}")
        operator.type(f"{PLAY}setup.yml")
        gone = operator.workers[0]
        address = re.search(rf"  {gone}:\n(?:    .*\n)*?    tailscale_ip: (\S+)", file.read_text())[1] + ":8770"
        operator.cluster.machines[gone].power_off()
        operator.cluster.sleep(900)
        before = operator.processes()
        assert len(listing(operator, address)) > 1
        run = operator.type(f"{STABILIZE} -e p2p_gone={gone}")
        assert (run.report["result"]["status"], listing(operator, address)) == ("done", []), operator.transcript()
        assert operator.processes() == before
