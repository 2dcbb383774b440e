# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Mac that returns after a failover, with real processes, and the rules of its wait with a simulated clock."""

import contextlib
import os
import plistlib
import sys
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import (
    _agent_prefix,
    _agent_setup,
    _local_logs,
    _local_mac,
    _mac_files,
    _mac_restart,
    _start_check,
)
from ansible_collections.ringrift.p2p.tests.support import web
from ansible_collections.ringrift.p2p.tests.unit.mac.dummy_mac import ADDRESS, VARIABLE, library, wait_until

NEW, OTHER = "hetzner-1", "lambda-2"
LEADS = {"role": "leader", "leader_id": NEW, "forced_leader_override": True}
FOLLOWS = {"role": "follower", "leader_id": NEW}
FAILED_OVER = {NEW: LEADS, OTHER: FOLLOWS}
ON_TAILSCALE = {NEW: ("100.64.0.2", 8770), OTHER: ("100.64.0.3", 8770)}


def hosts(mac, addresses, leader=None):
    entries = "".join(f"  {name}: {{ssh_host: {host}, p2p_port: {port}}}\n" for name, (host, port) in addresses.items())
    return f"preferred_leader: {leader or mac.name}\np2p_voters: [{mac.name}, {NEW}, {OTHER}]\nhosts:\n{entries}"


def set_up(mac, kept=()):
    for edit in _agent_setup.for_setup(mac.name, False, kept):
        _mac_files.apply(edit, "run")


# --- the rules ---


class StillWaiting(Exception):
    """The check is still waiting after ten minutes."""


@pytest.fixture
def seconds_waited(mac, monkeypatch):
    """Return a function that plays the check. `replies` takes the time, and returns each node's status."""

    def play(replies, leader=None, tailscale_at=0):
        clock = [0.0]

        def sleep(seconds):
            clock[0] += seconds
            if clock[0] > 600:
                raise StillWaiting

        def status(address, _timeout):
            name = next(name for name, (host, _port) in ON_TAILSCALE.items() if address.startswith(f"{host}:"))
            body = replies(clock[0]).get(name) if clock[0] >= tailscale_at else None
            return 200, body and {"node_id": name, **body}, None

        mac.hosts_file.write_text(hosts(mac, {mac.name: ("100.64.0.1", 8770), **ON_TAILSCALE}, leader))
        with monkeypatch.context() as patch, contextlib.suppress(StillWaiting):
            patch.setattr(time, "monotonic", lambda: clock[0])
            patch.setattr(time, "sleep", sleep)
            patch.setattr(_start_check.signal, "alarm", lambda _seconds: None)
            patch.setattr(_start_check.api, "status", status)
            patch.setattr(_local_mac, "is_on_tailscale", lambda _host: clock[0] >= tailscale_at)
            _start_check.wait(mac.name)
            return clock[0]
        return None

    return play


@pytest.mark.parametrize(
    "replies",
    [
        {},
        {NEW: LEADS},
        {OTHER: FOLLOWS},
        {NEW: {**LEADS, "forced_leader_override": False}, OTHER: FOLLOWS},
        {NEW: {**LEADS, "role": "follower"}, OTHER: FOLLOWS},
        {NEW: LEADS, OTHER: {**LEADS, "leader_id": OTHER}},
        {NEW: {**LEADS, "node_id": "a-stranger"}, OTHER: FOLLOWS},
        {NEW: {"leader_id": [NEW]}, OTHER: {"leader_id": [NEW]}},
        {NEW: {"leader_id": "unlisted"}, OTHER: {"leader_id": "unlisted"}},
    ],
)
def test_it_starts_in_any_doubt(seconds_waited, replies):
    assert seconds_waited(lambda _now: replies) == _start_check.DOUBT_SECONDS


def test_it_starts_at_once_without_a_failover(mac, seconds_waited):
    assert seconds_waited(lambda _now: {OTHER: {"leader_id": mac.name}}) == 0
    assert seconds_waited(lambda _now: {NEW: {"leader_id": None}, OTHER: {}}) == 0


def test_only_a_mac_that_would_lead_waits(mac, seconds_waited):
    assert seconds_waited(lambda _now: FAILED_OVER) is None
    assert seconds_waited(lambda _now: FAILED_OVER, leader=NEW) == 0
    mac.write_agent(**{VARIABLE: "true"})
    assert seconds_waited(lambda _now: FAILED_OVER, leader=NEW) is None


def test_it_waits_for_tailscale_but_not_forever(seconds_waited):
    assert seconds_waited(lambda _now: FAILED_OVER, tailscale_at=80) is None
    assert seconds_waited(lambda _now: FAILED_OVER, tailscale_at=200) == 90


def test_a_short_gap_does_not_end_the_wait_but_the_loss_of_the_leader_does(seconds_waited):
    assert seconds_waited(lambda now: {NEW: {}, OTHER: {}} if 100 < now < 115 else FAILED_OVER) is None
    assert 100 < seconds_waited(lambda now: {OTHER: FOLLOWS} if now > 100 else FAILED_OVER) <= 130


# --- the agent's file ---


@pytest.mark.parametrize(
    "changes",
    [
        {},
        {"Program": sys.executable},
        {"EnvironmentVariables": {"PYTHONPATH": "/own", "RINGRIFT_RAFT_ENABLED": "true"}},
    ],
)
def test_the_removal_undoes_the_set_up(mac, changes):
    original = {**plistlib.loads(mac.plist.read_bytes()), **changes}
    mac.plist.write_bytes(plistlib.dumps(original))
    before = _local_mac.agent_of(mac.name)
    set_up(mac)
    agent = _local_mac.agent_of(mac.name)
    assert (agent.words, agent.executable) == (before.words, before.executable)
    assert agent.environment["RINGRIFT_RAFT_ENABLED"] == before.environment.get("RINGRIFT_RAFT_ENABLED", "false")
    assert not _agent_setup.for_setup(mac.name, False, ())
    for edit in _agent_setup.for_removal(mac.name):
        _mac_files.apply(edit, "removal")
    assert plistlib.loads(mac.plist.read_bytes()) == original
    assert not _agent_setup.for_removal(mac.name)


def test_engines_that_the_operator_keeps_later_come_back(mac):
    set_up(mac)
    set_up(mac, kept=["RINGRIFT_RAFT_ENABLED", "RINGRIFT_SWIM_ENABLED"])
    assert {"RINGRIFT_RAFT_ENABLED", "PYTHONPATH"}.isdisjoint(_local_mac.agent_of(mac.name).environment)


def test_the_agents_of_earlier_set_ups_still_find_the_check():
    assert _agent_prefix.MODULE == "plugins.plugin_utils._run.mac._start_check"
    assert _start_check.__name__.endswith(_agent_prefix.MODULE)


# --- with processes ---


@pytest.fixture
def voters(mac):
    """Serve the statuses of a cluster that has failed over, and give the Mac its old hosts file and its set-up."""
    statuses, addresses = dict(FAILED_OVER), {mac.name: (ADDRESS, mac.port)}
    with contextlib.ExitStack() as stack:
        for name in statuses:
            server = stack.enter_context(
                web.serving(lambda _request, name=name: (200, {"node_id": name, **statuses[name]}))
            )
            addresses[name] = ("127.0.0.1", server.server_address[1])
        mac.hosts_file.write_text(hosts(mac, addresses))
        os.utime(mac.hosts_file, (1e9, 1e9))
        set_up(mac)
        yield statuses


def log_in_and_wait(mac):
    mac.service.load()
    errors = mac.folder / "errors.log"
    wait_until(lambda: errors.exists() and f"waits, because {NEW} has taken over" in errors.read_text())


def restart(mac, leader, **plan):
    plan = {"pid": None, "port": mac.port, "leader": leader, "hands_over": None, "commit": None, **plan}
    content = mac.hosts_file.read_text().replace(f"preferred_leader: {mac.name}", f"preferred_leader: {leader}")
    return _mac_restart.run_detached(
        {
            "name": mac.name,
            "plan": {**plan, "autostart": None, "needs_variable": True, "hosts_source": {"modified": 1.5e9}},
            "hosts_content": content,
            "policy": "wait",
            "run_id": "restart",
            "lock": str(mac.home / "lock"),
            "timeout": 20,
            "stable_for": 1,
        }
    )


@pytest.mark.slow
@pytest.mark.parametrize("leads_again", [False, True])
def test_it_waits_until_a_run_gives_it_a_role(mac, voters, leads_again):
    log_in_and_wait(mac)
    assert not mac.health()
    assert _local_logs.read(str(mac.home))[mac.name].is_waiting
    host = {"name": mac.name, "ssh_host": ADDRESS, "tailscale_address": None, "port": mac.port}
    assert _local_mac.observe(host, None, "main")[:3] == (None, [], [])
    result = restart(mac, mac.name if leads_again else NEW, hands_over=NEW if leads_again else None)
    assert not result.get("failed"), result
    assert mac.health()["role"] == ("leader" if leads_again else "follower")
    assert mac.health()["pid"] == mac.service.status().pid
    assert not _local_logs.read(str(mac.home))[mac.name].is_waiting


@pytest.mark.slow
def test_it_waits_again_after_a_failed_attempt_to_take_over(mac, voters):
    log_in_and_wait(mac)
    (mac.folder / "scripts/library.py").write_text(library("broken", "raise SystemExit(1)"))
    assert "its agent waits again" in restart(mac, mac.name, hands_over=NEW)["msg"]
    wait_until(lambda: _local_logs.read(str(mac.home))[mac.name].is_waiting)


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["collection", "python", "hosts file"])
def test_it_starts_if_the_check_fails(mac, voters, fault):
    plist = plistlib.loads(mac.plist.read_bytes())
    if fault == "hosts file":
        mac.hosts_file.write_text(f"preferred_leader: {mac.name}\nhosts: [")
    else:
        plist["ProgramArguments"][4 if fault == "collection" else 5] = "/gone"
    mac.plist.write_bytes(plistlib.dumps(plist))
    mac.log_in()
    assert mac.health()["role"] == "leader"


@pytest.mark.slow
def test_the_watchdog_waits_too_until_the_run(mac, voters):
    path, started = mac.plist.with_name("com.ringrift.resilience.plist"), mac.home / "watchdog-started"
    label = f"{mac.service.label}-watchdog"
    words = ["/bin/sh", "-c", 'touch "$0"; exec tail -f /dev/null', str(started)]
    variables = {VARIABLE: ""}
    path.write_bytes(
        plistlib.dumps(
            {"Label": label, "ProgramArguments": words, "EnvironmentVariables": variables, "RunAtLoad": True}
        )
    )
    set_up(mac)
    watchdog = mac.service._replace(label=label, path=str(path))
    watchdog.load()
    try:
        log_in_and_wait(mac)
        time.sleep(2)
        assert not started.exists()
        assert not restart(mac, NEW).get("failed")
        wait_until(started.exists)
    finally:
        watchdog.unload()


@pytest.mark.slow
def test_the_orchestrator_cannot_import_swim(mac, voters):
    voters.update({NEW: {}, OTHER: {}})
    (mac.home / "packages").mkdir()
    (mac.home / "packages/swim.py").touch()
    source = "try:\n    import swim\n    CODE = 'with'\nexcept ImportError:\n    CODE = 'without'\nstart = int\n"
    (mac.folder / "scripts/library.py").write_text(source)
    mac.write_agent(PYTHONPATH=str(mac.home / "packages"))
    set_up(mac)
    mac.log_in()
    assert mac.health()["code"] == "without"
