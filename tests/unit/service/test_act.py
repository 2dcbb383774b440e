# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts and stops of an orchestrator in a simulated cluster with its own clock."""

from __future__ import annotations

import contextlib
import pathlib
import re

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import api, lease
from ansible_collections.ringrift.p2p.plugins.module_utils._service import local_processes, operation, options
from ansible_collections.ringrift.p2p.plugins.module_utils._service.local_node import LocalNode
from ansible_collections.ringrift.p2p.plugins.module_utils._service.manager import ServiceError, ServiceState
from ansible_collections.ringrift.p2p.plugins.module_utils._service.restart import Restart
from ansible_collections.ringrift.p2p.plugins.module_utils._service.watchdogs import Watchdogs
from ansible_collections.ringrift.p2p.plugins.modules import orchestrator_service
from ansible_collections.ringrift.p2p.tests.simulation import simulated_node as simulated
from ansible_collections.ringrift.p2p.tests.support.recorded_node import REFUSED, part, stopped_node

VOTERS = ["a", "b", "c", "d", "e"]


class World(simulated.Processes, simulated.Manager):
    """Five voters with one clock, which the act uses, too. A request to a `down` voter takes its whole timeout."""

    def __init__(self, down=()):
        # Whatever is not replaced below describes a node without processes and jobs.
        super().__init__(simulated.SimulatedNode())
        self.node.orchestrators.clear()
        self.time = 0.0
        self.down = set(down)
        # Voters that run but don't answer.
        self.hung = set()
        self.asked = []
        # Voters that were forced to lead, and the POST requests.
        self.forced = set()
        self.requests = []
        # How long a stop takes.
        self.stop_seconds = 0.0
        self.port_closed_at = 0.0
        # The voters' own list of voters.
        self.voter_list = VOTERS
        # Seconds between two heartbeats. If 0, each answer has a new one.
        self.heartbeat_interval = 0
        # Called between the guard's check and the stop.
        self.before_stop = lambda: None

    def now(self):
        return self.time

    def sleep(self, seconds):
        self.time += seconds

    # --- HTTP ---

    def body(self, name):
        last = self.time - (self.time % self.heartbeat_interval if self.heartbeat_interval else 0)
        peers = {other: {"last_heartbeat": last} for other in VOTERS if other != name and other not in self.down}
        role = "leader" if name == "b" else "follower"
        return {"node_id": name, "role": role, "leader_id": "b", "voter_node_ids": self.voter_list, "peers": peers}

    def sample_round(self, endpoints, timeout, now):
        self.asked.append(sorted(endpoints))
        nodes = {name: {"time": self.time + 0.01, "status": self.body(name)} for name in endpoints}
        silent = (self.down | self.hung) & set(endpoints)
        for name in silent:
            nodes[name] = {"time": self.time + timeout, "status": None, "error": "timed out"}
        self.time += timeout if silent else 0.02
        return {"time": self.time, "nodes": nodes}

    def get_json(self, address, path, timeout):
        body = {**self.body("a"), "forced_leader_override": "a" in self.forced}
        return (None, None, "timed out") if "a" in self.hung else (200, body, None)

    def post_json(self, address, path, body, timeout, token):
        self.requests.append((address, path))
        self.forced.discard("a")
        return 200, {}, None

    def keep_awake(self, address):
        pass

    def try_connect(self, address, timeout):
        return "a" not in self.down or self.time < self.port_closed_at, None

    # --- the manager ---

    def state(self):
        return ServiceState(text="active", active="a" not in self.down)

    def prepare(self):
        self.before_stop()

    def stop(self, timeout):
        self.asked.append("stop")
        self.down.add("a")
        self.port_closed_at = self.time + self.stop_seconds


def restart(world, **arguments):
    given = {
        "manager": "systemd",
        "state": "stopped",
        "node_id": "a",
        "voters": VOTERS,
        "endpoints": {name: [f"203.0.113.{index}:8770"] for index, name in enumerate(VOTERS)},
        "busy_wait": 0.0,
        "stop_timeout": 60.0,
        "start_timeout": 60.0,
        "join_timeout": 60.0,
        "token_file": "/nonexistent",
        "lease_path": "/nonexistent",
        **arguments,
    }
    parameters = options.with_defaults(**given)
    assert operation.validation_errors(parameters) == []
    original = simulated.Original(world.node)
    return Restart(parameters, LocalNode(world, Watchdogs("ringrift-p2p", None), original, None, world, world, world))


def refused(attempt, alive):
    """Runs the act. The guard has to refuse it because only so many voters are alive, such as `2 of 5`."""
    with pytest.raises(operation.StepFailure) as failure:
        attempt.run()
    assert failure.value.step == "guard"
    assert not attempt.result["guard"]["allowed"] and f" {alive} " in attempt.result["guard"]["reason"]


def test_a_voter_that_loses_its_lease_meanwhile_is_not_stopped(tmp_path, monkeypatch):
    path = tmp_path / "lease"
    path.write_text("{}")

    @contextlib.contextmanager
    def waited(*_arguments):
        path.unlink()
        yield

    monkeypatch.setattr(lease, "exclusive", waited)
    world = World()
    with pytest.raises(operation.StepFailure) as failure:
        restart(world, lease="run", lease_path=str(path)).run()
    assert failure.value.step == "lease" and world.asked == []


def test_a_voter_is_stopped_right_after_the_others_answered():
    world = World()
    attempt = restart(world)
    attempt.run()
    assert world.asked[-1] == "stop" and attempt.result["guard_age"] <= 0.1
    assert attempt.result["done"] == ["stopped the orchestrator (stopped after 0 s)"]


def test_a_stop_soon_after_the_start_may_take_90_seconds():
    """RingRift's software can take that long. The module waits for 100 s."""
    world = World()
    world.stop_seconds = 90.0
    attempt = restart(world, stop_timeout=orchestrator_service.ARGUMENTS["stop_timeout"]["default"])
    attempt.run()
    assert attempt.result["stopped_after"] >= 90 and not attempt.result["killed"]


def test_a_forced_leadership_is_cleared_only_on_request_and_if_the_voters_allow_it():
    world = World()
    world.forced = {"a"}
    attempt = restart(world, state="started")
    attempt.run()
    assert not attempt.result["changed"] and world.requests == []
    attempt = restart(world, state="started", reset_leader=True)
    attempt.node.check_mode = True
    attempt.run()
    assert attempt.result["changed"] and len(attempt.result["done"]) == 1 and world.requests == []
    world.down = {"c", "d", "e"}
    with pytest.raises(operation.StepFailure) as failure:
        restart(world, state="started", reset_leader=True).run()
    assert failure.value.step == "guard"
    assert world.requests == []
    world.down = set()
    attempt = restart(world, state="started", reset_leader=True)
    attempt.run()
    # The request goes to this node only, and nothing is stopped.
    assert world.requests == [("127.0.0.1:8770", "/election/reset")] and "stop" not in world.asked
    assert attempt.result["guard"]["allowed"] and attempt.result["done"] == ["cleared the forced-leader flag"]
    attempt = restart(world, state="started", reset_leader=True)
    attempt.run()
    assert not attempt.result["changed"] and len(world.requests) == 1


def test_a_restart_clears_a_forced_leadership_last():
    world = World()
    world.forced = {"a"}
    attempt = restart(world, state="restarted", reset_leader=True)
    attempt.start.run, attempt.start.rejoin = lambda: world.requests.append("start"), lambda: None
    attempt.run()
    assert "stop" in world.asked and world.forced == set()
    assert world.requests == ["start", ("127.0.0.1:8770", "/election/reset")]
    assert attempt.result["done"][-1] == "cleared the forced-leader flag"


def test_a_voter_that_hangs_does_not_prevent_a_stop():
    """It delays a round by three seconds. Then the others are asked again without it."""
    world = World(down="e")
    attempt = restart(world)
    attempt.run()
    assert world.asked[-2:] == [["a", "b", "c", "d"], "stop"] and attempt.result["guard_age"] <= 2


def test_a_node_that_hangs_can_be_stopped():
    world = World()
    world.hung = {"a"}
    attempt = restart(world, guard="always")
    attempt.run()
    assert world.asked[-2:] == [["b", "c", "d", "e"], "stop"] and attempt.result["guard_age"] <= 2


def test_a_stop_waits_for_slow_heartbeats_and_no_longer():
    world = World()
    world.heartbeat_interval = 45
    restart(world, window=180.0, join_timeout=0).run()
    assert world.asked[-1] == "stop" and 45 <= world.now() < 60


def test_a_missed_answer_delays_a_stop_by_ten_seconds():
    world = World(down="cd")
    come_back, asked = world.sample_round, []

    def sample_round(*arguments):
        asked.append(world.now())
        if len(asked) == 2:
            world.down.clear()
        return come_back(*arguments)

    world.sample_round = sample_round
    restart(world, window=180.0, join_timeout=0).run()
    assert world.asked[-1] == "stop" and 10 <= world.now() < 20


def test_software_that_needs_two_voters_is_restarted_if_two_others_run():
    world = World(down="de")
    refused(restart(world), alive="2 of 5")
    restart(world, voters_needed=2).run()
    assert world.asked[-1] == "stop"
    refused(restart(World(down="cde"), voters_needed=2), alive="0 of 5")
    # With two voters, the other one is enough.
    world = World(down="cde")
    refused(restart(world, voters=["a", "b"]), alive="1 of 2")
    restart(world, voters=["a", "b"], voters_needed=2).run()
    assert world.asked[-1] == "stop"


def test_check_mode_asks_nobody_if_enough_voters_are_expected_to_run():
    world = World()
    attempt = restart(world, window=180.0)
    attempt.node.check_mode, attempt.node.voters.expected_voters = True, ["b", "c", "d"]
    attempt.run()
    assert attempt.result["changed"] and world.asked == [] and world.now() == 0 and attempt.result["guard"]["allowed"]


def test_a_delayed_stop_asks_the_voters_again():
    world = World()
    attempt = restart(world)
    world.before_stop = lambda: world.sleep(30)
    attempt.run()
    assert world.asked[-1] == "stop" and attempt.result["guard_age"] <= 2


def test_a_repeated_check_of_the_guard_counts_as_waiting():
    world = World()
    attempt, marks = restart(world), []

    def delay():
        world.sleep(5)
        world.down |= {"e"}
        marks.append(attempt.result["waited"])

    world.before_stop = delay
    attempt.run()
    assert attempt.result["waited"] >= marks[0] + 3


def test_a_delayed_stop_is_refused_if_voters_were_lost_meanwhile():
    world = World()
    attempt = restart(world)

    def lose_voters():
        world.sleep(5)
        world.down |= {"c", "d"}

    world.before_stop = lose_voters
    refused(attempt, alive="2 of 5")
    assert "stop" not in world.asked and attempt.result["guard_age"] is None


def test_voters_lost_within_the_last_two_seconds_do_not_prevent_a_stop():
    """This is a known limit: between the last check and the signal, voters can be lost unnoticed."""
    world = World()
    attempt = restart(world)

    def lose_voters():
        world.sleep(1.9)
        world.down |= {"c", "d"}

    world.before_stop = lose_voters
    attempt.run()
    assert world.asked[-1] == "stop" and 1.9 <= attempt.result["guard_age"] <= 2


def test_a_change_of_voters_needs_both_majorities():
    world = World(down="e")
    restart(world, former_voters=["a", "b", "c"]).run()
    assert world.asked[-1] == "stop"
    world = World(down="c")
    world.voter_list = ["a", "b", "c"]
    refused(restart(world, former_voters=["a", "b", "c"]), alive="1 of 3")
    # Once all voters use the new list, the former one doesn't count.
    world = World(down="c")
    restart(world, former_voters=["a", "b", "c"]).run()
    assert world.asked[-1] == "stop"


def test_an_error_of_the_service_manager_is_reported():
    world = World()
    attempt = restart(world)

    def refuse(timeout):
        raise ServiceError("'systemctl stop ringrift-p2p.service' exited with 1: Access denied")

    world.stop = refuse
    with pytest.raises(operation.StepFailure, match="Access denied") as failure:
        attempt.run()
    assert failure.value.step == "stop"


def test_the_end_of_a_log_contains_no_traceback():
    log = ["starting", "Traceback (most recent call last):", '  File "x.py", line 1, in <module>', "    import aiohttp"]
    assert operation.last_log_lines([*log, "ModuleNotFoundError: No module named 'aiohttp'"]) == (
        "starting / ModuleNotFoundError: No module named 'aiohttp'"
    )


def test_orchestrators_that_do_not_belong_to_the_service_are_found():
    """The service's own are its main process, those that the manager started, and their children."""
    found = [
        local_processes.Orchestrator(10, 1, 1, False),
        local_processes.Orchestrator(11, 2, 10, False),
        local_processes.Orchestrator(12, 3, 11, False),
        local_processes.Orchestrator(20, 4, 1, True),
        local_processes.Orchestrator(21, 5, 20, False),
        local_processes.Orchestrator(30, 6, 1, False),
    ]
    assert [process.pid for process in local_processes.strays(found, 10)] == [30]
    assert [process.pid for process in local_processes.strays(found, None)] == [10, 11, 12, 30]


def test_the_stand_in_has_the_functions_of_the_real_modules():
    assert all(hasattr(api.Web, name) for name in ("sample_round", "get_json", "post_json", "try_connect"))


@pytest.mark.parametrize(("attribute", "module"), [("web", api.Web), ("processes", local_processes)])
def test_every_function_that_is_called_through_the_local_node_exists(attribute, module):
    """mypy can't check these calls, and the other tests only reach stand-ins."""
    folder = pathlib.Path(local_processes.__file__).parents[1]
    sources = "".join(path.read_text() for name in ("_service", "_undo") for path in (folder / name).glob("*.py"))
    sources += pathlib.Path(api.__file__).read_text().replace(" web.", ".web.")
    called = set(re.findall(rf"\._?{attribute}\.(\w+)\(", sources)) - set(dir(dict))
    assert len(called) >= 4 and [name for name in called if not hasattr(module, name)] == []


@pytest.mark.parametrize("filtered", [True, False])
def test_a_firewall_that_comes_with_a_start_is_put_on_trial(filtered):
    node = stopped_node()
    node.responses.update({"Processes.has_firewall": filtered, "Processes.start_firewall_trial": True})
    part(node.turn(state="started"), failed_at=None)
    assert len(node.times("Processes.start_firewall_trial")) == (not filtered) and not node.times("Web.post_json")


def replacing(ending):
    """Return the start of a node whose processes end after 10 s, as after imports and a refused start.

    The one after `ending` stays. The manager starts the next one at once, calls the service running, and does not
    count.
    """
    node = stopped_node()

    def pid():
        return 100 + min(ending, int(node.elapsed // 10))

    def get_json(*_request):
        return (200, {"node_id": "a"}, None) if node.elapsed > 10 * ending + 2 else REFUSED

    node.responses["Manager.state"] = lambda: ServiceState(text="RUNNING", active=True, pid=pid())
    node.responses["Web.get_json"] = get_json
    # What it starts for a moment has its command line at first.
    node.responses["Processes.orchestrators"] = lambda *_: [
        local_processes.Orchestrator(pid(), 1, 1, True),
        local_processes.Orchestrator(1000 + int(node.elapsed * 10), 1, pid(), False),
    ]
    return node, Restart(node.parameters(start_timeout=180.0), node.local())


def test_a_start_whose_processes_end_one_after_the_other_has_failed_long_before_its_time_is_over():
    node, attempt = replacing(ending=18)
    with pytest.raises(operation.StepFailure, match="crash loop"):
        attempt.start.run()
    assert 20 < node.elapsed < 35


def test_a_start_may_fail_once_or_twice_before_it_succeeds():
    _node, attempt = replacing(ending=2)
    attempt.start.run()
    assert attempt.result["started_after"] > 20
