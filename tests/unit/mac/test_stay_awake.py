# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`caffeinate` runs for as long as the orchestrator of a Mac that leads."""

from __future__ import annotations

import os
import plistlib

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import (
    _agent_prefix,
    _agent_setup,
    _local_mac,
    _local_processes,
    _mac_files,
    _stay_awake,
)
from ansible_collections.ringrift.p2p.tests.unit.mac.dummy_mac import wait_until

pytestmark = pytest.mark.slow
CAFFEINATE = '#!/bin/sh\nwhile kill -0 "$3"; do sleep 0.2; done\n'


@pytest.fixture(autouse=True)
def caffeinate(mac):
    mac.write(mac.launchctl.with_name("caffeinate"), CAFFEINATE)
    mac.write_agent(PATH=os.environ["PATH"])


def set_up(mac, stays_awake):
    for edit in _agent_setup.for_setup(mac.name, False, (), stays_awake):
        _mac_files.apply(edit, "run")


def assertions(mac):
    """Return the options of each running caffeinate of this Mac."""
    program = f"{mac.launchctl.with_name('caffeinate')} "
    return {process.line.partition(program)[2] for process in _local_processes.listing() if program in process.line}


@pytest.mark.parametrize(
    ("settings", "leads", "stays_awake"),
    [([True], True, True), ([True], False, False), ([False], True, False), ([True, False], True, False)],
    ids=["a leader", "a follower", "declined", "declined later"],
)
def test_the_agent_only_keeps_a_leader_awake_that_has_not_declined(mac, settings, leads, stays_awake):
    for setting in settings:
        set_up(mac, setting)
    if not leads:
        mac.hosts_file.write_text("preferred_leader: hetzner-1\n")
    with _agent_prefix.skipping():
        pid = mac.log_in()
    assert assertions(mac) == ({f"-s -w {pid}"} if stays_awake else set())
    assert not _local_processes.jobs([pid], [process._replace(seconds=9999) for process in _local_processes.listing()])
    mac.service.unload()
    wait_until(lambda: not assertions(mac))


def test_a_running_leader_needs_no_restart(mac):
    pid, agent = mac.log_in(), _local_mac.agent_of(mac.name)
    _stay_awake.start(_stay_awake.missing_command(agent, pid))
    assert wait_until(lambda: assertions(mac)) == {f"-s -w {pid}"}
    assert _stay_awake.missing_command(agent, pid) is None
    assert mac.health()["pid"] == pid


def test_the_removal_takes_the_variable_away(mac):
    original = plistlib.loads(mac.plist.read_bytes())
    set_up(mac, True)
    assert not _agent_setup.for_setup(mac.name, False, (), True)
    for edit in _agent_setup.for_removal(mac.name):
        _mac_files.apply(edit, "removal")
    assert plistlib.loads(mac.plist.read_bytes()) == original
