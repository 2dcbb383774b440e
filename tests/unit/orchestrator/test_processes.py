# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The embedded orchestrator as its users meet it: real processes on loopback."""

from __future__ import annotations

import json
import os
import shutil
import signal
import socket
import struct
import subprocess
import sys
import time

import pytest
from ansible_collections.ringrift.p2p.tests.unit import web
from real_cluster import FAST, LIMIT, Cluster, free_ports

pytestmark = pytest.mark.slow

VOTERS = ["v1", "v2", "v3"]


def beats(cluster, observer):
    return {name: peer["last_heartbeat"] for name, peer in cluster.get(observer)["all_peers"].items()}


def only_move(cluster, observer, *names):
    """Waits until the records of these peers have moved in `observer`'s view, and sees that no other's has."""
    before, now = beats(cluster, observer), {}

    def moved():
        now.update(beats(cluster, observer))
        return {name for name in before if now[name] > before[name]}

    cluster.wait(lambda: moved() >= set(names), what=f"the records of {', '.join(names)} to move")
    assert moved() == set(names)


@pytest.fixture(scope="module")
def healthy(tmp_path_factory):
    """Three voters, a worker, and a node behind NAT (its advertised port is closed) with two relays."""
    entries = {
        "nat": {"force_relay_mode": True, "nat_blocked": True, "relay_primary": "v1", "relay_secondary": "v2"},
        "worker": {"gpu": "H100"},
    }
    with Cluster(
        tmp_path_factory.mktemp("healthy"),
        VOTERS + ["worker", "nat"],
        VOTERS,
        entries,
        {"nat": ["--advertise-port", "9"]},
    ) as cluster:
        cluster.form()
        yield cluster


def test_everybody_sees_everybody_move_and_one_leader(healthy):
    for name in healthy.names:
        only_move(healthy, name, *set(healthy.names) - {name})
    healthy.wait(
        lambda: (
            [name for name in healthy.names if healthy.get(name, "/health")["role"] == "leader"] == [healthy.leader()]
        )
    )


def test_status_has_the_keys_of_the_field_and_tells_the_truth(healthy):
    # A machine that stands still for a second makes them suspect each other.
    healthy.wait(lambda: healthy.get("worker")["alive_peers"] == healthy.get("worker", "/health")["active_peers"] == 4)
    status, health = healthy.get("worker"), healthy.get("worker", "/health")
    assert {
        "node_id",
        "role",
        "leader_id",
        "effective_leader_id",
        "voter_node_ids",
        "voters_alive",
        "voter_quorum_size",
        "voter_quorum_ok",
        "alive_peers",
        "peers",
        "all_peers",
        "self",
        "term",
    } <= set(status)
    assert status["voting"] is False and healthy.get("v1")["voting"] is True
    assert (
        status["voter_node_ids"] == VOTERS
        and status["voters_alive"] == 3
        and status["voter_quorum_size"] == 2
        and status["voter_quorum_ok"]
    )
    assert (
        status["alive_peers"] == 4
        and status["self"]["capabilities"] == ["selfplay", "training", "gpu"]
        and status["self"]["has_gpu"]
    )
    assert status["self"]["nat_blocked"] is False and status["self"]["relay_via"] is None
    assert 0 <= status["event_loop_lag_ms"]["p99"] <= status["event_loop_lag_ms"]["max"]
    assert health["healthy"] and health["active_peers"] == 4 and health["leader_id"] == status["leader_id"]
    assert 0 <= health["leader_last_seen_seconds"] < 5
    assert health["voting"] is False and healthy.get("v1", "/health")["voting"] is True
    assert health["term"] == status["term"] > 0


def test_node_behind_nat_is_shown_with_its_relay(healthy):
    healthy.wait(
        lambda: sorted(healthy.get("worker")["peers"]["nat"]["relays"]) == ["v1", "v2"],
        what="the relays that the file names",
    )
    for name in ("v1", "worker"):
        peer = healthy.get(name)["peers"]["nat"]
        assert (
            peer["nat_blocked"] is True and peer["relay_via"] in ("v1", "v2") and sorted(peer["relays"]) == ["v1", "v2"]
        )
    assert set(healthy.get("v1", "/relay/peers")["peers"]) == {"nat"}
    assert healthy.get("v1", "/relay/status")["relay_capable"] is True
    assert healthy.get("nat", "/relay/health")["healthy"] is False


# What programs read that were written for an earlier release: {path: {type: keys}}.
PEER = {
    "str": "node_id host role status version",
    "str or null": "relay_via leader_id",
    "bool": "is_alive nat_blocked has_gpu",
    "number": "port last_heartbeat",
    "list": "relays capabilities",
}
RELEASED = {
    "/health": {
        "str": "node_id role version signing.life",
        "str or null": "leader_id",
        "bool": "healthy voting",
        "number or null": "leader_last_seen_seconds",
        "number": "term active_peers total_peers uptime_seconds timestamp signing.clock "
        "event_loop_lag_ms.max event_loop_lag_ms.p99 event_loop_lag_ms.processor_max",
        "list": "reasons signing.keys",
    },
    "/status": {
        "str": "node_id role self.node_id self.host self.role self.status self.version self.identity_source "
        "self.generation",
        "str or null": "leader_id effective_leader_id election_fault self.leader_id self.relay_via",
        "bool": "voter_quorum_ok voting self.is_alive self.nat_blocked self.has_gpu self.relay_capable self.in_overlay "
        "self.coordinator",
        "number": "term voters_alive voter_quorum_size alive_peers total_peers pages page uptime_seconds timestamp "
        "event_loop_lag_ms.max event_loop_lag_ms.p99 event_loop_lag_ms.processor_max self.port self.last_heartbeat "
        "self.local_health self.relays_replaced election.term election.log_length election.connections_dropped",
        "list": "voter_node_ids hosts_file_faults locks_cleaned self.relays self.capabilities election.history",
    },
    "/relay/status": {
        "str": "node_id",
        "str or null": "relay_via",
        "bool": "relay_capable",
        "number": "clients.nat capacity mail_waiting counters.relay_clients_refused counters.mail_refused "
        "counters.mail_expired counters.mail_delivered",
        "list": "relays",
    },
    "/relay/health": {"bool": "healthy", "number": "clients capacity"},
    "/relay/peers": {"str": "node_id", "number": "peers.nat.relay_seen_seconds"},
    "/state/nat": {"number": "incarnation version sections.node.version sections.node.bytes"},
    "/state/nat?section=node": {
        "str": "host role version generation",
        "str or null": "leader_id relay_via overlay public",
        "bool": "nat_blocked leaving voter voting has_gpu relay_capable",
        "number": "port term relay_clients started_at",
        "list": "relays capabilities voters listed",
    },
}
RELEASED_METRICS = """
    event_loop_lag_max_seconds event_loop_lag_p99_seconds event_loop_processor_max_seconds is_leader leader_known
    local_health_score mail_waiting peers_alive peers_known relay_clients state_bytes term uptime_seconds voters
    voters_alive events_total{event="mail_delivered"} events_total{event="mail_expired"}
    events_total{event="mail_refused"} events_total{event="members_refused"}
    events_total{event="relay_clients_refused"} events_total{event="sections_huge"}
    events_total{event="sections_malformed"} events_total{event="superseded"}
"""


def types_of(answer, start=""):
    """{key with those above it: name of its type} of an answer."""
    found = {}
    for key, value in answer.items():
        kind = type(value).__name__
        found[start + key] = {"int": "number", "float": "number", "NoneType": "null"}.get(kind, kind)
        if isinstance(value, dict):
            found.update(types_of(value, f"{start}{key}."))
    return found


def test_programs_for_earlier_releases_find_every_key_and_metric(healthy):
    healthy.wait(lambda: "nat" in healthy.get("v1", "/relay/peers")["peers"], what="the relay to have a client")
    wanted = [(path, "", kinds) for path, kinds in RELEASED.items()]
    wanted += [
        ("/status", "peers.nat.", PEER),
        ("/status", "all_peers.nat.", PEER),
        ("/relay/peers", "peers.nat.", PEER),
    ]
    for path, start, kinds in wanted:
        found = types_of(healthy.get("v1", path))
        for kind, keys in kinds.items():
            told = {key: found.get(start + key) for key in keys.split()}
            wrong = {key: type_ for key, type_ in told.items() if type_ not in kind.split(" or ")}
            assert not wrong, f"{path} should have as {kind}: {wrong}"
    lines = healthy.request("v1", "/metrics")[1].decode().splitlines()
    names = {line.split()[0] for line in lines}
    assert {f"ringrift_p2p_{name}" for name in RELEASED_METRICS.split()} <= names


def test_nodes_of_the_first_release_take_no_message_for_a_replayed_one(tmp_path):
    numbers = []

    def first_release(request):
        """Refuses each message, and notes its number; without one, the first release takes it for 0."""
        if request.command == "POST":
            numbers.append(json.loads(request.body.partition(b"\n")[0]).get("seq", 0))
        return 400, b""

    cluster = Cluster(tmp_path, ["first", "today"], [], token=None, seeds=["first"])
    with cluster, web.serving(first_release, cluster.ports["first"]):
        cluster.start("today")
        cluster.wait(lambda: len(numbers) > 2, what="three messages")
    assert sorted(set(numbers)) == numbers


def test_mail_for_a_node_behind_nat_reaches_it_through_its_relay(healthy):
    asked = healthy.counter("nat", "mail_not_understood")
    assert healthy.post("v1", "/relay/message", {"to": "nat", "message": {"kind": "of a later version"}})[0] == 200
    healthy.wait(lambda: healthy.counter("nat", "mail_not_understood") == asked + 1)
    assert healthy.post("v1", "/relay/message", {"to": "worker", "message": {}})[0] == 429


def test_everybody_may_read_and_nothing_that_is_read_is_secret(healthy):
    for path in ("/health", "/status", "/metrics", "/relay/peers", "/state/v1", "/state/v1?section=node"):
        status, body = healthy.request("v1", path, token=None)
        assert status == 200 and b"shared" not in body and b"of the election" not in body
    assert healthy.request("v1", "/nowhere", token=None)[0] == 404


def test_who_changes_anything_shows_the_token_on_this_host_or_signs(healthy):
    before = healthy.counter("v1", "token_refused")
    paths = ("/heartbeat", "/relay/heartbeat", "/relay/message", "/state", "/leadership/transfer", "/nowhere")
    for path in paths:
        for token in (None, "wrong", "wr\u00f6ng".encode().decode("latin-1")):
            assert healthy.request("v1", path, b"{}", token=token)[0] == 401
    assert healthy.counter("v1", "token_refused") == before + 3 * len(paths)
    assert healthy.request("v1", "/state", b"{}")[0] == 400


def test_state_travels_as_deltas_and_is_the_same_everywhere(healthy):
    assert healthy.post("worker", "/state", {"section": "jobs", "value": {"running": 3}}) == (
        200,
        {"changed": True, "version": healthy.get("worker", "/state/worker")["version"]},
    )
    healthy.wait(lambda: healthy.request("nat", "/state/worker?section=jobs") == (200, b'{"running":3}'))
    quiet, began = healthy.counter("v3", "bytes_sent"), time.monotonic()
    time.sleep(1)
    assert healthy.counter("v3", "bytes_sent") - quiet < 60000 * (time.monotonic() - began)


def test_oversized_body_is_refused_with_413_and_counted(healthy):
    assert healthy.request("v2", "/heartbeat", b"x" * ((1 << 20) + 1))[0] == 413
    assert healthy.counter("v2", "huge") == 1


def test_leadership_is_handed_over_on_request(healthy):
    old = healthy.agreed()
    to = next(name for name in VOTERS if name != old)
    term = healthy.get(old)["term"]
    status, answer = healthy.post(old, "/leadership/transfer", {"to": to})
    assert status == 200 and answer["transferred"] and answer["leader_id"] == to
    healthy.wait(lambda: healthy.leader() == to)
    assert healthy.get(to)["term"] > term
    assert healthy.post(old, "/leadership/transfer", {})[0] == 409
    assert healthy.post("worker", "/leadership/transfer", {})[0] == 409


def test_second_orchestrator_of_a_folder_is_refused_until_it_may_end_the_first(healthy):
    refused = healthy.run("worker")
    assert refused.returncode == 1 and "refused" in refused.stderr and "Traceback" not in refused.stderr
    first = healthy.processes["worker"]
    argv, environment = healthy.command("worker", "--kill-duplicates", "--force-supervisor")
    with open(os.path.join(healthy.path("worker"), "log"), "ab") as log:
        healthy.processes["worker"] = type(first)(argv, env=environment, stderr=log)
    assert first.wait(LIMIT) == 0
    before = beats(healthy, "v1")["worker"]
    healthy.wait(lambda: healthy.joined() and beats(healthy, "v1")["worker"] > before)


def test_what_dies_stops_moving_and_its_duties_go_to_others(tmp_path):
    entries = {"nat": {"force_relay_mode": True, "relay_primary": "v1", "relay_secondary": "worker"}}
    with Cluster(tmp_path, VOTERS + ["worker", "nat"], VOTERS, entries, {"nat": ["--advertise-port", "9"]}) as cluster:
        cluster.form()
        old, term = cluster.agreed(), cluster.get("nat")["term"]
        if old != "v1":
            # The leader and the first relay die as one node.
            cluster.post(old, "/leadership/transfer", {"to": "v1"})
            cluster.wait(lambda: cluster.leader() == "v1")
        cluster.wait(lambda: cluster.get("nat")["self"]["relay_via"] == "v1")
        cluster.kill("v1")
        rest = ["v2", "v3", "worker", "nat"]
        cluster.wait(lambda: cluster.leader(*rest) in ("v2", "v3"), what="a new leader")
        cluster.wait(
            lambda: len(cluster.get("nat")["self"]["relays"]) == 2 and "v1" not in cluster.get("nat")["self"]["relays"],
            what="a new relay",
        )
        cluster.wait(
            lambda: all(cluster.get(name)["all_peers"]["v1"]["status"] == "dead" for name in rest),
            what="v1 to be told dead",
        )
        only_move(cluster, "nat", "v2", "v3", "worker")
        only_move(cluster, "v2", "v3", "worker", "nat")
        cluster.wait(lambda: cluster.get("nat")["voters_alive"] == 2)
        assert cluster.get("nat")["term"] > term and cluster.get("nat")["voter_quorum_ok"]
        assert cluster.kill("worker", signal.SIGTERM) == 0
        cluster.wait(
            lambda: cluster.get("v2")["all_peers"]["worker"]["status"] == "left", what="worker to be told left"
        )
        with open(cluster.coordination("worker", "p2p_supervisor.json"), encoding="utf-8") as stream:
            claim = json.load(stream)
        assert claim["managed_by"] == "none" and claim["pid"] == 0
        # What died comes back under its name and is one of them again.
        cluster.start("v1")
        cluster.wait(lambda: cluster.joined("v1", "v2", "v3", "nat"))


def test_node_behind_nat_is_a_member_as_long_as_one_of_its_relays_lives(tmp_path):
    unwilling = {name: {"relay_capable": False} for name in ("v2", "v3")}
    entries = dict(
        unwilling,
        nat={"force_relay_mode": True, "nat_blocked": True, "relay_primary": "v1", "relay_secondary": "worker"},
    )
    with Cluster(tmp_path, VOTERS + ["worker", "nat"], VOTERS, entries, {"nat": ["--advertise-port", "9"]}) as cluster:
        cluster.form()
        cluster.wait(lambda: sorted(cluster.get("nat")["self"]["relays"]) == ["v1", "worker"], what="both relays")
        cluster.kill("v1")
        cluster.wait(lambda: cluster.get("v2")["all_peers"]["v1"]["status"] == "dead", what="v1 to be told dead")
        only_move(cluster, "v2", "v3", "worker", "nat")
        cluster.kill("worker")
        # It still dials out to the others, and nobody can come to it.
        cluster.wait(
            lambda: all(cluster.get(name)["all_peers"]["nat"]["status"] == "dead" for name in ("v2", "v3")),
            what="nat to be told dead",
        )
        only_move(cluster, "v2", "v3")
        cluster.start("worker")
        cluster.wait(
            lambda: cluster.joined("v2", "v3", "worker", "nat"),
            what="nat to come back through the relay that came back",
        )


def test_cut_off_leader_steps_down(tmp_path):
    with Cluster(
        tmp_path,
        VOTERS,
        VOTERS,
        timing=dict(FAST, RAFT_APPEND="0.4", RAFT_MINIMUM="1.5", RAFT_MAXIMUM="2.5", RAFT_FALLBACK="1.2"),
    ) as cluster:
        cluster.form()
        old = cluster.agreed()
        others = [name for name in VOTERS if name != old]
        for name in others:
            cluster.kill(name, signal.SIGSTOP)
        cluster.wait(lambda: cluster.get(old, "/health")["role"] != "leader", what="the leader to step down")
        assert cluster.get(old, "/health")["leader_id"] is None and cluster.get(old, "/health")["healthy"] is False
        cluster.wait(lambda: not cluster.get(old)["voter_quorum_ok"], what="the quorum to be told lost")
        for name in others:
            cluster.kill(name, signal.SIGCONT)
        cluster.wait(lambda: cluster.leader() is not None)


@pytest.mark.parametrize("who", ["leader", "follower"])
def test_a_loop_that_is_blocked_for_longer_than_an_election_takes_costs_no_leader(tmp_path, who):
    with Cluster(tmp_path, VOTERS, VOTERS, timing=dict(FAST, RAFT_PATIENCE="60")) as cluster:
        cluster.form()
        leader = cluster.agreed()
        term = cluster.get(leader, "/health")["term"]
        blocked = leader if who == "leader" else next(name for name in VOTERS if name != leader)
        cluster.kill(blocked, signal.SIGSTOP)
        time.sleep(3 * float(FAST["RAFT_MAXIMUM"]))
        cluster.kill(blocked, signal.SIGCONT)
        assert cluster.agreed() == leader and cluster.get(leader, "/health")["term"] == term


def test_a_leader_that_was_blocked_does_not_lead_beside_the_one_that_less_patient_voters_have_elected(tmp_path):
    with Cluster(tmp_path, VOTERS, VOTERS, timing=dict(FAST, RAFT_PATIENCE="60")) as cluster:
        cluster.form()
        old = cluster.agreed()
        others = [name for name in VOTERS if name != old]
        for name in others:
            # As voters of earlier releases, which know no patience.
            cluster.environment[name] = {"RINGRIFT_P2P_RAFT_PATIENCE": "0.01"}
            cluster.kill(name, signal.SIGTERM)
            cluster.start(name)
            cluster.wait(cluster.joined)
        old = cluster.agreed()
        others = [name for name in VOTERS if name != old]
        cluster.kill(old, signal.SIGSTOP)
        cluster.wait(lambda: cluster.leader(*others) not in (None, old), what="another leader")
        cluster.kill(old, signal.SIGCONT)
        assert cluster.get(old, "/health")["role"] != "leader"
        cluster.wait(lambda: cluster.leader() not in (None, old), what="the old leader to follow")


FORWARDER = """
import asyncio, sys

async def copy(reader, writer):
    while data := await reader.read(65536):
        writer.write(data)
    writer.close()

async def forward(reader, writer):
    there = await asyncio.open_connection("127.0.0.1", int(sys.argv[2]))
    await asyncio.gather(copy(reader, there[1]), copy(there[0], writer), return_exceptions=True)

async def serve():
    async with await asyncio.start_server(forward, "127.0.0.1", int(sys.argv[1])) as server:
        await server.serve_forever()

asyncio.run(serve())
"""


def test_a_leader_that_the_others_cannot_dial_hands_over(tmp_path):
    outside = dict(zip(VOTERS, free_ports(len(VOTERS))))
    flags = {name: ["--advertise-port", str(port)] for name, port in outside.items()}
    with Cluster(tmp_path, VOTERS, VOTERS, flags=flags) as cluster:
        forwarders = {
            name: subprocess.Popen([sys.executable, "-c", FORWARDER, str(port), str(cluster.ports[name])])
            for name, port in outside.items()
        }
        try:
            cluster.form()
            old = cluster.agreed()
            # It still dials the others, and the election's connections stay as they are.
            forwarders[old].kill()
            cluster.wait(lambda: cluster.leader() not in (None, old), what="another leader")
            assert "most voters can't reach this leader" in cluster.log(old)
        finally:
            for forwarder in forwarders.values():
                forwarder.kill()
                forwarder.wait()


def test_restart_of_all_voters_keeps_term_and_data(tmp_path):
    with Cluster(tmp_path, VOTERS, VOTERS) as cluster:
        cluster.form()
        before = cluster.get(cluster.agreed())
        cluster.wait(lambda: cluster.get("v2")["election"]["history"] != [])
        history = cluster.get("v2")["election"]["history"]
        for name in VOTERS:
            cluster.kill(name)
        cluster.form()
        for name in VOTERS:
            cluster.wait(lambda name=name: len(cluster.get(name)["election"]["history"]) > len(history))
            assert cluster.get(name)["election"]["history"][: len(history)] == history
        assert cluster.get("v1")["term"] > before["term"]
        # A voter that lost its journal must not vote again, and says where it should be.
        cluster.kill("v3", signal.SIGTERM)
        os.unlink(os.path.join(cluster.path("v3"), "data", "p2p_embedded", "election.journal"))
        lost = cluster.run("v3")
        assert lost.returncode == 2 and "election.journal is lost" in lost.stderr and "Traceback" not in lost.stderr
        # The term and the vote lie beside it; PySyncObj takes a file that it can't read for no vote at all.
        cluster.kill("v2", signal.SIGTERM)
        with open(os.path.join(cluster.path("v2"), "data", "p2p_embedded", "election.journal.meta"), "wb"):
            pass
        lost = cluster.run("v2")
        assert (
            lost.returncode == 2 and "election.journal.meta is lost" in lost.stderr and "Traceback" not in lost.stderr
        )


def test_a_voter_without_its_state_does_not_vote_before_the_others_have_a_leader_without_it(tmp_path):
    with Cluster(tmp_path, VOTERS, VOTERS) as cluster:
        cluster.form()
        wiped = cluster.agreed()
        witness, away = (name for name in VOTERS if name != wiped)
        cluster.kill(away)
        cluster.kill(wiped)
        shutil.rmtree(os.path.join(cluster.path(wiped), "data", "p2p_embedded"))
        # Not in a second try either: what it said of itself in the first one does not hide its earlier life.
        for _unused_life in range(2):
            cluster.start(wiped)
            cluster.wait(
                lambda: cluster.get(wiped).get("alive_peers") == 1 and cluster.get(witness)["alive_peers"] == 1,
                what="the two to meet",
            )
            time.sleep(3 * float(FAST["RAFT_MAXIMUM"]))
            told = cluster.get(wiped, "/health")
            assert (
                told["leader_id"] is None
                and cluster.get(witness, "/health")["leader_id"] is None
                and cluster.get(wiped)["voting"] is False
            )
            assert cluster.get(witness)["voters_alive"] == cluster.get(wiped)["voters_alive"] == 1
            assert any(
                f"election.journal is lost, and {witness} knows this voter" in reason for reason in told["reasons"]
            )
            cluster.kill(wiped)
        cluster.start(wiped, away)
        cluster.wait(lambda: cluster.joined() and cluster.get(wiped)["voting"])
        assert cluster.get(wiped)["election_fault"] is None
        # A majority without state is beyond that; the operator may have them begin anew.
        for name in (wiped, away):
            cluster.kill(name)
            shutil.rmtree(os.path.join(cluster.path(name), "data", "p2p_embedded"))
            os.mkdir(os.path.join(cluster.path(name), "data", "p2p_embedded"))
            with open(os.path.join(cluster.path(name), "data", "p2p_embedded", "election.anew"), "wb"):
                pass
        cluster.start(wiped, away)
        cluster.wait(cluster.joined)


def believes_the_past(folder, slower):
    """Whether a voter that lost its state was named as the leader when it was back; where it was, it does not vote.

    For seconds after its end the others name it.
    """
    periods = {"RAFT_MINIMUM": 6, "RAFT_MAXIMUM": 8, "RAFT_FALLBACK": 4, "SUSPECT_AFTER": 30}
    timing = dict(FAST, **{name: str(seconds * slower) for name, seconds in periods.items()})
    with Cluster(folder, VOTERS, VOTERS, timing=timing) as cluster:
        cluster.form()
        wiped = cluster.agreed()
        witness, away = (name for name in VOTERS if name != wiped)
        cluster.wait(lambda: cluster.get(witness)["all_peers"][away]["leader_id"] == wiped)
        cluster.kill(away)
        cluster.kill(wiped)
        shutil.rmtree(os.path.join(cluster.path(wiped), "data", "p2p_embedded"))
        cluster.start(wiped)
        seen = []

        def believed_or_forgotten():
            seen[:] = [cluster.get(name, "/health")["leader_id"] for name in (wiped, witness)]
            return seen[0] == wiped or seen[1] is None

        cluster.wait(believed_or_forgotten, what="the past to be believed or forgotten")
        if seen[0] != wiped:
            return False
        time.sleep(4 * float(FAST["HEARTBEAT"]))
        assert cluster.get(wiped)["voting"] is False and cluster.get(witness, "/health")["leader_id"] in (None, wiped)
        return True


def test_a_voter_without_its_state_does_not_trust_what_was_said_of_a_leader_before_its_end(tmp_path):
    # A busy machine may take longer for a start than the others name the leader that they had.
    assert any(believes_the_past(tmp_path / str(slower), slower) for slower in (1, 4, 16))


def test_who_does_not_know_the_password_costs_the_election_no_memory_and_no_connection(tmp_path):
    with Cluster(tmp_path, VOTERS, VOTERS) as cluster:
        cluster.start("v1")
        cluster.wait(lambda: cluster.get("v1").get("election"))
        port = ("127.0.0.1", cluster.ports["v1"] + 1)
        with socket.create_connection(port, LIMIT) as stranger:
            # A length of 1 GiB is announced, and that much would be kept.
            stranger.sendall(struct.pack("i", 1 << 30))
            with pytest.raises(ConnectionError):
                for _unused in range(512):
                    stranger.sendall(b"x" * 65536)
        cluster.wait(lambda: cluster.get("v1")["election"]["connections_dropped"] == 1, what="it to be dropped")
        idle = [socket.create_connection(port, LIMIT) for unused in range(80)]
        try:
            cluster.wait(
                lambda: cluster.get("v1")["election"]["connections_dropped"] == 81,
                what="those who say nothing to be dropped",
            )
            cluster.start("v2", "v3")
            cluster.wait(cluster.joined)
        finally:
            for connection in idle:
                connection.close()


def _attempts(port):
    """Local ports of the connections to `port` that are being opened."""
    with open("/proc/net/tcp", encoding="ascii") as stream:
        lines = [line.split() for line in list(stream)[1:]]
    return {line[1] for line in lines if line[2].endswith(f":{port:04X}") and line[3] == "02"}


def test_voters_whose_packets_were_dropped_meet_soon_after(tmp_path):
    with Cluster(tmp_path, VOTERS, VOTERS) as cluster, socket.socket() as deaf:
        # Who has the higher address connects.
        low, high = (
            sorted(VOTERS, key=lambda name: f"127.0.0.1:{cluster.ports[name] + 1}")[place] for place in (0, -1)
        )
        port = cluster.ports[low] + 1
        deaf.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        deaf.bind(("127.0.0.1", port))
        deaf.listen(0)
        # Nobody accepts: once its queue is full, the kernel drops whatever asks for a connection.
        full = [socket.socket() for unused in range(4)]
        try:
            for filler in full:
                filler.setblocking(False)
                filler.connect_ex(("127.0.0.1", port))
            own, seen = _attempts(port), set()
            cluster.start(high)
            # The kernel asks again and again from one port, at longer and longer intervals.
            cluster.wait(lambda: seen.update(_attempts(port) - own) or len(seen) > 2, what="a third attempt to connect")
        finally:
            for filler in full:
                filler.close()


def test_who_must_stay_outside_stays_outside(tmp_path):
    """One behind NAT that no relay serves, one with another token, one that bears a member's name."""
    with Cluster(tmp_path, VOTERS + ["nat", "stranger"], VOTERS, flags={"nat": ["--advertise-port", "9"]}) as cluster:
        wrong = tmp_path / "wrong-token"
        wrong.write_text("another", encoding="utf-8")
        cluster.environment["stranger"] = {"RINGRIFT_CLUSTER_AUTH_TOKEN_FILE": str(wrong)}
        cluster.start()
        cluster.wait(lambda: cluster.joined(*VOTERS))
        cluster.wait(
            lambda: cluster.get("nat")["self"]["nat_blocked"], what="the node to notice that nobody can dial it"
        )
        cluster.wait(lambda: sum(cluster.counter(name, "other_key") for name in VOTERS) > 0)
        for name in VOTERS:
            assert set(cluster.get(name)["all_peers"]) == set(VOTERS) - {name}
        assert cluster.get("nat")["peers"] == {} and cluster.get("nat", "/health")["healthy"] is False
        assert cluster.get("stranger", token="another")["peers"] == {}


def test_wrong_settings_end_the_start_with_all_faults_and_no_trace(tmp_path):
    with Cluster(tmp_path, VOTERS + ["worker"], VOTERS) as cluster:
        wrong = cluster.run(
            "worker", "--peers", "a:b:c", "--auth-token", "s3cret", environment={"RINGRIFT_P2P_HEARTBEAT": "soon"}
        )
        assert wrong.returncode == 2 and len(wrong.stderr.strip().splitlines()) == 3 and "s3cret" not in wrong.stderr
        assert cluster.run("worker", "--no-such-flag").returncode == 2
        assert cluster.run("worker", "--help").returncode == 0
        assert os.listdir(os.path.join(cluster.path("worker"), "data", "coordination")) == []
        no_password = cluster.run("v1", environment={"RINGRIFT_P2P_ELECTION_PASSWORD_FILE": ""})
        assert no_password.returncode == 2 and "RINGRIFT_P2P_ELECTION_PASSWORD_FILE" in no_password.stderr
    with Cluster(tmp_path / "two", VOTERS, ["v1", "v2", "ghost"]) as cluster:
        ghost = cluster.run("v1")
        assert (
            ghost.returncode == 2
            and "p2p_voters: ghost is not among the hosts" in ghost.stderr
            and "Traceback" not in ghost.stderr
        )
    with Cluster(tmp_path / "few", VOTERS, ["v1", "v2"]) as cluster:
        few = cluster.run("v2")
        assert few.returncode == 2 and "at least 3" in few.stderr


def test_stale_claim_blocks_only_who_judges_as_the_field_does(tmp_path):
    with Cluster(tmp_path, VOTERS + ["worker"], VOTERS) as cluster:
        path = cluster.coordination("worker", "p2p_supervisor.json")
        # A live process that is no orchestrator: a recycled PID.
        claim = {
            "managed_by": "manual",
            "pid": os.getpid(),
            "started_at": "2026-01-01T00:00:00Z",
            "last_health_check": "2999-01-01T00:00:00Z",
        }
        with open(path, "w", encoding="utf-8") as stream:
            json.dump(claim, stream)
        blocked = cluster.run("worker", "--no-lock-cleanup")
        assert blocked.returncode == 1 and "p2p_supervisor.json" in blocked.stderr
        cluster.start("worker")
        cluster.wait(lambda: cluster.get("worker", "/health").get("node_id") == "worker")
        assert cluster.get("worker")["locks_cleaned"] == [path]
        with open(cluster.coordination("worker", "ringrift_p2p_orchestrator.lock"), encoding="ascii") as stream:
            assert int(stream.read()) == cluster.processes["worker"].pid
