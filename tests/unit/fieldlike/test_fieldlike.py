# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stand-in for the orchestrator in the field has the faults that the collection must cope with: real processes on
loopback.
"""

from __future__ import annotations

import contextlib
import http.client
import importlib.util
import json
import os
import re
import signal
import subprocess
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import view as _cluster_view
from ansible_collections.ringrift.p2p.plugins.module_utils._node import procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._release import seeds as _seeds_probe
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import systemd
from ansible_collections.ringrift.p2p.tests.support import stand_in_lab
from ansible_collections.ringrift.p2p.tests.support.ports import LIMIT, free_ports
from ansible_collections.ringrift.p2p.tests.support.stand_in_lab import FIELDLIKE, SCALE, Lab, ask, until

pytestmark = pytest.mark.slow


def load(name, path):
    specification = importlib.util.spec_from_file_location(name, str(path))
    module = importlib.util.module_from_spec(specification)
    specification.loader.exec_module(module)
    return module


starts = load("fieldlike_starts", FIELDLIKE / "starts.py")


def post(port, headers, path="/heartbeat"):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
    try:
        connection.request("POST", path, json.dumps({"node_id": "x", "host": "127.0.0.1", "port": 1}), headers)
        return connection.getresponse().status
    finally:
        connection.close()


lab = stand_in_lab.lab


def test_a_live_number_and_a_young_claim_refuse_a_start_with_status_0(lab):
    # This very process is no orchestrator; nobody looks.
    path = lab.claim("a", os.getpid(), 30)
    assert lab.launch("a").wait(LIMIT) == 0
    assert f"Supervisor role already claimed by manual (pid {os.getpid()})" in lab.said("a")
    assert json.loads(path.read_text(encoding="utf-8"))["pid"] == os.getpid()
    lab.claim("a", os.getpid(), 700)
    assert lab.start("a").poll() is None


def test_a_second_start_beside_a_healthy_one_ends_with_status_0_and_beside_a_locked_one_with_1(lab):
    first = lab.start("a")
    assert lab.launch("a").wait(LIMIT) == 0
    assert "already running on port" in lab.said("a")
    lock = lab.root("a") / "data" / "coordination" / "ringrift_p2p_orchestrator.lock"
    assert lock.read_bytes() == str(first.pid).encode()
    assert lab.launch("a", "--skip-port-check", "--ignore-supervisor").wait(LIMIT) == 1
    assert first.poll() is None


def test_a_bad_flag_is_noticed_only_behind_the_claim(lab):
    process = lab.launch("a", "--no-such-flag")
    assert process.wait(LIMIT) == 2
    claim = json.loads((lab.root("a") / "data" / "coordination" / "p2p_supervisor.json").read_text(encoding="utf-8"))
    assert claim["pid"] == process.pid


def test_a_stop_takes_its_time_and_a_start_within_it_is_refused(lab):
    first = lab.start("a", RINGRIFT_FIELDLIKE_STOP_SECONDS="360000")
    first.terminate()
    until(lambda: "stopping" in lab.said("a"))
    assert lab.launch("a").wait(LIMIT) == 0
    assert first.poll() is None
    first.kill()
    first.wait()
    first = lab.start("a", "--force-supervisor", RINGRIFT_FIELDLIKE_STOP_SECONDS="300")
    began = time.monotonic()
    first.terminate()
    assert first.wait(LIMIT) == 0 and time.monotonic() - began >= 3
    claim = json.loads((lab.root("a") / "data" / "coordination" / "p2p_supervisor.json").read_text(encoding="utf-8"))
    assert (claim["managed_by"], claim["pid"]) == ("none", 0)
    assert lab.start("a").poll() is None


def test_kill_duplicates_hits_whatever_has_the_name_in_its_command_line(lab):
    first = lab.start("a")
    environment = dict(os.environ, RINGRIFT_FIELDLIKE_MARK=f"mark-{os.getpid()}-{lab.folder.name}")
    bystander = subprocess.Popen(["sh", "-c", "sleep 600; : scripts/p2p_orchestrator.py"], env=environment)
    lab.processes["bystander"] = [bystander]
    lab.launch("a", "--skip-port-check", "--force-supervisor", "--kill-duplicates")
    assert first.wait(LIMIT) == -signal.SIGKILL
    assert bystander.wait(LIMIT) == -signal.SIGKILL


def test_one_coordinator_one_leader_and_the_dead_look_alive(lab):
    peers = lab.peers("a", "b", "c")
    lab.start("a", "--peers", peers, RINGRIFT_IS_COORDINATOR="true")
    dying = lab.start("b", "--peers", peers)
    lab.start("c", "--peers", peers)
    until(lambda: all(ask(lab.ports[name])["leader_id"] == "a" for name in "abc"))
    until(lambda: _cluster_view.evaluate_cluster(lab.views("abc", 2.4), ["a", "b", "c"], lab.voters)["connected"] == 3)
    dying.kill()
    dying.wait()
    # Once all heartbeats that were on their way have arrived.
    until(
        lambda: _cluster_view.evaluate_cluster(lab.views("abc", 1.2), ["a", "b", "c"], lab.voters)["missing"] == ["b"]
    )
    record = ask(lab.ports["a"])["peers"]["b"]
    assert (record["is_alive"], record["status"]) == (True, "alive")
    status = ask(lab.ports["a"])
    assert status["voter_quorum_ok"] is True and status["voter_quorum_size"] == 2
    assert status["gossip"] == {"error": "not_collected"}


def test_without_a_coordinator_and_without_raft_nobody_leads(lab):
    peers = lab.peers("a", "b", "c")
    for name in "abc":
        lab.launch(name, "--peers", peers)
    until(lambda: all(len(ask(lab.ports[name])["peers"]) == 2 for name in "abc"))
    # Twice the time after which a coordinator makes itself the leader.
    time.sleep(120 * SCALE)
    assert [ask(lab.ports[name])["leader_id"] for name in "abc"] == [None, None, None]


def test_three_coordinators_are_three_leaders_and_remember_it_without_the_variable(lab):
    peers = lab.peers("a", "b", "c")
    for name in "abc":
        lab.launch(name, "--peers", peers, RINGRIFT_IS_COORDINATOR="true")
    until(lambda: all(ask(lab.ports[name])["role"] == "leader" for name in "abc"))
    until(lambda: all(len(ask(lab.ports[name])["peers"]) == 2 for name in "abc"))
    assert [ask(lab.ports[name])["leader_id"] for name in "abc"] == ["a", "b", "c"]
    lab.end()
    for name in "abc":
        coordinator = {"RINGRIFT_IS_COORDINATOR": "true"} if name == "b" else {}
        lab.launch(name, "--peers", peers, "--force-supervisor", **coordinator)
    until(lambda: all(ask(lab.ports[name])["role"] == "leader" for name in "abc"))
    for name in "ac":
        assert post(lab.ports[name], {}, "/election/reset") == 200
    until(lambda: [ask(lab.ports[name])["leader_id"] for name in "abc"] == ["b"] * 3)


def test_a_relay_serves_only_who_names_it_literally_alike_in_both_lists(tmp_path):
    lab = Lab(
        tmp_path,
        ["a"],
        {
            "a": {},
            "b": {},
            "literal": {"nat_blocked": "true"},
            "other": {"nat_blocked": "true"},
            "forced": {"nat_blocked": "true", "force_relay_mode": "true"},
        },
    )
    # Behind NAT: what they advertise is a port at which nobody listens.
    closed = ["--advertise-port", str(free_ports(1, beside=2)[0])]
    try:
        peers = lab.peers("a", "b")
        relay = lab.peers("a")
        lab.start("a", "--peers", peers, RINGRIFT_IS_COORDINATOR="true")
        lab.launch("b", "--peers", peers)
        lab.launch("literal", "--peers", relay, "--relay-peers", relay, *closed)
        lab.launch("other", "--peers", relay, "--relay-peers", relay.replace("127.0.0.1", "localhost"), *closed)
        lab.launch("forced", "--peers", relay, *closed)
        wanted = ["a", "b", "literal", "forced"]
        for name in ("b", "literal", "other", "forced"):
            lab.up(name)
        until(
            lambda: (
                set(_cluster_view.evaluate_cluster(lab.views(lab.hosts, 2.4), list(lab.hosts), ["a"])["connected_ids"])
                == set(wanted)
            )
        )
        assert ask(lab.ports["b"])["peers"]["literal"]["relay_via"] == "a"
        assert ask(lab.ports["literal"])["leader_id"] == "a"
        assert ask(lab.ports["a"])["peers"]["other"]["is_alive"] is False
        # It dials others all the same, and sees what they know only if they tell it as its relay.
        assert ask(lab.ports["other"])["peers"]["a"]["last_heartbeat"] > 0
    finally:
        lab.end()


@pytest.mark.parametrize(
    ("entry", "jobs"), [({"gpu": "A100"}, 1), ({"gpu": "A100", "role": "coordinator"}, 0), ({"gpu": "none"}, 0)]
)
def test_only_a_gpu_worker_starts_self_play_by_itself(lab, entry, jobs):
    lab.hosts["a"] = entry
    lab.start("a", RINGRIFT_FIELDLIKE_SELFPLAY="1")
    # It dials a peer in a later round than the one that starts the job.
    lab.start("b", "--peers", lab.peers("a"))
    until(lambda: ask(lab.ports["a"], "/health")["active_peers"])
    record = lab.root("a") / "data" / "jobs.json"
    started = json.loads(record.read_text(encoding="utf-8")) if record.exists() else []
    for _kind, pid, _start in started:
        os.kill(pid, signal.SIGKILL)
    assert [kind for kind, _pid, _start in started] == ["selfplay_jobs"] * jobs


def test_the_side_port_stays_green_while_the_node_hangs(lab):
    process = lab.start("a")
    process.send_signal(signal.SIGUSR1)

    def hangs():
        try:
            ask(lab.ports["a"], "/health", 2)
        except TimeoutError:
            return True
        return False

    until(hangs)
    assert ask(lab.ports["a"] + 2, "/health")["healthy"] is True
    assert process.poll() is None


def test_a_token_is_asked_of_posts_alone(lab):
    lab.start("a", "--auth-token", "secret")
    assert ask(lab.ports["a"])["node_id"] == "a"
    assert [
        post(lab.ports["a"], headers)
        for headers in ({}, {"Authorization": "Bearer secret"}, {"X-RingRift-Auth": "secret"})
    ] == [401, 200, 200]


def test_six_addresses_are_tried_and_the_built_in_ones_come_last():
    manager = load(
        "fieldlike_seeds", FIELDLIKE / "ai_service" / "scripts" / "p2p" / "managers" / "initialization_manager.py"
    )
    import random

    tried = manager.candidates(["c:1"], ["p:1", "p:2", "own:1"], {"own:1"}, random.Random(1))
    assert tried[:3] == ["c:1", "p:1", "p:2"]
    assert len(tried) == 6 and set(tried[3:]) <= set(manager.BOOTSTRAP_SEEDS)


def test_the_collection_finds_both_lists_and_tells_the_one_in_effect():
    literals, _names = _seeds_probe.read(Files("/"), str(FIELDLIKE / "ai_service"), {})
    lists = {
        (os.path.basename(item["file"]), len(item["entries"])): item for item in literals if item["refusal"] is None
    }
    assert lists["initialization_manager.py", 4]["in_effect"] is True
    assert lists["constants.py", 3]["in_effect"] is False


@pytest.mark.parametrize("provider", sorted(starts.BY_PROVIDER))
def test_each_start_has_a_shape_that_starts(provider):
    start = starts.Start(
        "node-1", "root", "/root/ringrift", ("--peers", "192.0.2.1:8770"), (("RINGRIFT_TIER", "gold"),)
    )
    files = starts.BY_PROVIDER[provider](start)
    text = "".join(item.text for item in files.values())
    for word in ("node-1", "192.0.2.1:8770", "RINGRIFT_TIER=gold", "PYTHONPATH=/root/ringrift"):
        assert word in text
    for path, item in files.items():
        if item.text.startswith("#!"):
            subprocess.run(["bash", "-n"], input=item.text.encode(), check=True)
            assert item.mode == 0o755
        elif path.endswith((".service", ".conf")) and "/systemd/" in path:
            values = [
                directive.value for directive in systemd.parse_unit(item.text, path) if directive.key == "ExecStart"
            ]
            # A drop-in first clears the unit's own command.
            assert len(values) == 1 if path == starts.UNIT else values[0] == "" and len(values) == 2


def test_the_preferred_leader_is_forced_and_stays_so_until_it_is_reset(tmp_path):
    lab = Lab(tmp_path, ["a", "b"], {"a": {}, "b": {}, "c": {}})
    try:
        peers = lab.peers("a", "b", "c")
        hosts = lab.root("c") / "config" / "distributed_hosts.yaml"
        before = hosts.read_text(encoding="utf-8")
        hosts.write_text(before + "preferred_leader: c\n", encoding="utf-8")
        first = lab.start("c", "--peers", peers)
        lab.start("a", "--peers", peers, RINGRIFT_IS_COORDINATOR="true", RINGRIFT_CONSENSUS_MODE="bully")
        until(lambda: [ask(lab.ports[name])["role"] for name in "ac"] == ["leader", "leader"])
        # It is no voter, and its file does not prefer it any more: what it once was forced to holds.
        hosts.write_text(before, encoding="utf-8")
        first.kill()
        first.wait()
        lab.start("c", "--peers", peers, "--force-supervisor")
        assert ask(lab.ports["c"])["forced_leader_override"] is True
        until(lambda: ask(lab.ports["c"])["role"] == "leader")
        assert post(lab.ports["c"], {}, "/election/reset") == 200
        assert ask(lab.ports["c"])["forced_leader_override"] is False
        until(lambda: ask(lab.ports["c"])["leader_id"] == "a")
    finally:
        lab.end()


def test_a_coordinator_forces_itself_again_after_a_reset(lab):
    lab.start("a", RINGRIFT_IS_COORDINATOR="true")
    until(lambda: ask(lab.ports["a"])["forced_leader_override"])
    assert post(lab.ports["a"], {}, "/election/reset") == 200
    until(lambda: not ask(lab.ports["a"])["forced_leader_override"])
    until(lambda: ask(lab.ports["a"])["forced_leader_override"])


def test_raft_elects_a_second_leader_until_it_is_off_on_a_majority_of_its_members(lab):
    peers = lab.peers("a", "b", "c")

    def launch(name, *arguments, **environment):
        # The stand-in only checks whether the package is installed.
        (lab.root(name) / "pysyncobj.py").touch()
        coordinator = {"RINGRIFT_IS_COORDINATOR": "true"} if name == "a" else {}
        return lab.launch(name, "--peers", peers, *arguments, **coordinator, **environment)

    # Raft runs in every consensus mode.
    running = {name: launch(name, RINGRIFT_RAFT_ENABLED="true", RINGRIFT_CONSENSUS_MODE="bully") for name in "abc"}

    def leaders():
        return [name for name in "abc" if ask(lab.ports[name], "/health")["role"] == "leader"]

    until(lambda: leaders() == ["a", "c"])
    # One look may happen to see agreement.
    until(lambda: leaders() == ["a"])
    until(lambda: leaders() == ["a", "c"])
    for name in "bc":
        running[name].kill()
        running[name].wait()
        launch(name, "--force-supervisor")
    until(lambda: [ask(lab.ports[name])["leader_id"] for name in "abc"] == ["a"] * 3)
    # Three of its flickers.
    for _look in range(30):
        time.sleep(4.5 * SCALE)
        assert leaders() == ["a"]


def test_a_coordinator_leads_alone_and_is_named_for_a_while_after_its_end(lab):
    peers = lab.peers("a", "b", "c")
    leader = lab.start("a", "--peers", peers, RINGRIFT_IS_COORDINATOR="true")
    others = [lab.start(name, "--peers", peers) for name in "bc"]
    until(lambda: [ask(lab.ports[name])["leader_id"] for name in "abc"] == ["a"] * 3)
    others[1].kill()
    leader.kill()
    ended = time.monotonic()
    until(lambda: ask(lab.ports["b"])["leader_id"] is None)
    assert time.monotonic() - ended > 99 * SCALE
    others[0].kill()
    lab.start("a", "--peers", peers, "--force-supervisor", RINGRIFT_IS_COORDINATOR="true")
    until(lambda: ask(lab.ports["a"])["role"] == "leader")


def jobs_of(lab):
    return {pid for _kind, pid, _started in json.loads((lab.root("a") / "data" / "jobs.json").read_text("utf-8"))}


def reported_jobs(lab):
    health = ask(lab.ports["a"], "/health")
    return health["training_jobs"], health["selfplay_jobs"]


def test_jobs_outlive_their_orchestrator_and_end_with_the_next_start(lab):
    process = lab.start("a", RINGRIFT_FIELDLIKE_JOBS="training=1,selfplay=2", RINGRIFT_FIELDLIKE_PHANTOMS="0")
    first = jobs_of(lab)
    try:
        assert until(lambda: reported_jobs(lab)) == (1, 2)
        # Sessions of their own, which a signal to the group of the orchestrator does not reach.
        assert {os.getsid(pid) for pid in first} == first
        process.kill()
        process.wait()
        lab.start("a", "--force-supervisor", RINGRIFT_FIELDLIKE_PHANTOMS="0")
        # The start only finds jobs that still run.
        assert set(map(int, re.findall(r"ended orphaned job (\d+)", lab.said("a")))) == first
        # An exited job stays in /proc until init reaps it.
        until(lambda: not any(map(procfs.start_ticks, first)))
        assert until(lambda: reported_jobs(lab)) == (0, 0)
    finally:
        for pid in first:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


def test_it_reports_jobs_that_do_not_exist(lab):
    lab.start("a", RINGRIFT_FIELDLIKE_PHANTOMS="1")
    assert until(lambda: reported_jobs(lab)) == (1, 1)


def test_a_restart_in_place_keeps_process_and_jobs_and_reads_new_names_alone(lab):
    process = lab.start("a", RINGRIFT_FIELDLIKE_JOBS="training=1", RINGRIFT_P2P_VOTERS="a,b")
    before, began = jobs_of(lab), ask(lab.ports["a"], "/health")["timestamp"]
    dotenv = "RINGRIFT_P2P_VOTERS=b\nRINGRIFT_IS_COORDINATOR=true\nRINGRIFT_CLUSTER_AUTH_TOKEN=secret\n"
    (lab.root("a") / ".env.local").write_text(dotenv, encoding="utf-8")
    try:
        assert post(lab.ports["a"], {}, "/admin/restart") == 200
        until(lambda: ask(lab.ports["a"], "/health")["uptime_seconds"] < time.time() - began)
        until(lambda: post(lab.ports["a"], {}) == 401)
        assert process.poll() is None
        status = ask(lab.ports["a"])
        assert status["voter_node_ids"] == ["a", "b"] and status["self"]["capabilities"]
        assert jobs_of(lab) == before
        until(lambda: ask(lab.ports["a"])["self"]["training_jobs"] == 1)
    finally:
        for pid in before:
            os.kill(pid, signal.SIGKILL)


def test_state_that_can_not_be_read_ends_every_start(lab):
    state = lab.root("a") / "p2p_state" / "a_state.db"
    state.parent.mkdir()
    state.write_text("no room was left on the device\n", encoding="utf-8")
    assert [lab.launch("a").wait(LIMIT) for _start in range(2)] == [1, 1]


def test_a_stop_soon_after_a_start_hangs(lab):
    slow = {"RINGRIFT_FIELDLIKE_SCALE": "0.1"}
    process = lab.start("a", **slow)
    process.terminate()
    began = time.monotonic()
    assert process.wait(LIMIT) == 0 and time.monotonic() - began > 9


def test_the_root_of_the_repository_as_path_hides_the_forced_relay_and_nothing_else(tmp_path):
    lab = Lab(tmp_path, ["a"], {"a": {}, "forced": {"force_relay_mode": "true"}})
    try:
        relay = lab.peers("a")
        lab.start("a")
        # The folder above holds no config/: the file below the code is read instead, except for the relay.
        lab.start("forced", "--peers", relay, "--ringrift-path", str(lab.root("forced").parent))
        time.sleep(60 * SCALE)
        status = ask(lab.ports["forced"])
        assert status["voter_node_ids"] == ["a"] and status["self"]["relay_via"] is None
    finally:
        lab.end()


def test_a_newer_hosts_file_of_a_peer_replaces_the_own_one(lab):
    peers = lab.peers("a", "b")
    hosts = lab.root("b") / "config" / "distributed_hosts.yaml"
    hosts.write_text(hosts.read_text(encoding="utf-8") + "# newer\n", encoding="utf-8")
    later = time.time() + 90
    os.utime(str(hosts), (later, later))
    lab.start("b", "--peers", peers)
    lab.start("a", "--peers", peers)
    own = lab.root("a") / "config" / "distributed_hosts.yaml"
    until(lambda: own.read_text(encoding="utf-8").endswith("# newer\n"))
    assert abs(own.stat().st_mtime - later) < 1


def test_a_loop_that_is_blocked_misses_probes_and_comes_back(lab):
    lab.start("a", RINGRIFT_FIELDLIKE_BLOCK_SECONDS="40")
    waits = []

    def waited_for_an_answer():
        began = time.monotonic()
        assert ask(lab.ports["a"], "/health")["healthy"] is True
        waits.append(time.monotonic() - began)
        return max(waits) > 0.1 and min(waits) < 0.1

    until(waited_for_an_answer)


def test_without_lsof_a_start_crashes_with_the_role_claimed(lab, tmp_path):
    empty = tmp_path / "bin"
    empty.mkdir()
    process = lab.launch("a", PATH=str(empty))
    assert process.wait(LIMIT) == 1
    claim = json.loads((lab.root("a") / "data" / "coordination" / "p2p_supervisor.json").read_text(encoding="utf-8"))
    assert claim["pid"] == process.pid
    assert lab.start("a", "--no-zombie-check", "--force-supervisor", PATH=str(empty)).poll() is None


def test_the_on_start_script_is_a_script_of_functions_that_parses():
    start = starts.Start("vast-1", "root", "/root/ringrift", ("--port", "8770"), (("RINGRIFT_X", "1"),))
    text = starts.on_start(start)[starts.ON_START].text
    assert subprocess.run(["bash", "-n"], input=text, text=True, check=False).returncode == 0
    assert "@" not in text.replace('"$@"', "")
    # Each of them has the word in it; one alone starts an orchestrator.
    assert text.count("p2p_orchestrator") > 8 and text.count("nohup python3 scripts/p2p_orchestrator.py") == 1
