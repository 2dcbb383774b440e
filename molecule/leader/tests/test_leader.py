# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster whose preferred leader is an unmanaged Mac gets one leader and keeps one. The tests build on each other."""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import re
import subprocess
import sys
import time

import pytest

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))
import broken
import containers
import topology
from typed import run

import inventory

NODES = os.environ["LAB_NODES"].split()
KNOWN = topology.nodes(topology.load())
MAC, LOCKED = topology.MAC, "lambda-gh200-5"
MANAGED = [name for name in NODES if name != MAC]
# The Mac votes too.
VOTERS = [name for name in MANAGED if KNOWN[name].voter]
# The stand-in's Raft elects the last voter in the alphabet. The hosts file declares hetzner-cpu1 as a coordinator.
RAFT_LEADER, STANDBY = max(VOTERS), "hetzner-cpu1"
STABILIZE = "ansible-playbook playbooks/stabilize.yml"
DIAGNOSE = "ansible-playbook playbooks/diagnose.yml"
ROLLBACK = "ansible-playbook playbooks/rollback.yml"
RESTART_MAC, START_MAC = (f"ansible-playbook playbooks/{name}.yml -l {MAC}" for name in ("restart", "setup"))
MAC_IS_OFF = f"-e p2p_switched_off={MAC}"
AGENTS = f"{KNOWN[MAC].home}/Library/LaunchAgents"
ORCHESTRATOR = r"python3? scripts/p2p_orchestrator\.py "


def pids(names=MANAGED):
    """Return the process IDs of each node's orchestrators."""
    tables = {name: containers.execute(name, "ps", "-eo", "pid=,args=").splitlines() for name in names}
    return {
        name: [line.split()[0] for line in lines if re.search(ORCHESTRATOR, line)] for name, lines in tables.items()
    }


def restarted(before):
    return {name for name, now in pids(before).items() if now != before[name]}


def health(name):
    address = KNOWN[name].listen_address
    with contextlib.closing(http.client.HTTPConnection(address, topology.PORT, timeout=1)) as connection:
        try:
            connection.request("GET", "/health")
            return json.loads(connection.getresponse().read())
        except (OSError, ValueError, http.client.HTTPException):
            return {}


def leaders():
    return {name for name in (MAC, *VOTERS) if health(name).get("role") == "leader"}


def wait_until(condition):
    deadline = time.monotonic() + 90
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.3)


def wait_for_grace_period(name):
    """Wait until a disconnected node is no longer taken to be starting."""

    def uptime():
        return json.loads(containers.execute(name, "curl", "-fsS", f"127.0.0.1:{topology.PORT}/health"))[
            "uptime_seconds"
        ]

    time.sleep(max(0, inventory.JOIN_GRACE - uptime()))


def findings(done, code):
    return [item for item in done.report["after"]["findings"] if item["code"] == code]


def assert_leads(done, leader):
    """Check the run's result, then ask the nodes for longer than Raft's leader or a forced one takes to come back."""
    assert done.status == 0, done.said[-8000:]
    assert done.report["after"]["leader"] == leader, done.said[-8000:]
    end = time.monotonic() + 200 * topology.FIELD_SCALE
    while time.monotonic() < end:
        assert leaders() == {leader}
        assert {health(name).get("leader_id") for name in VOTERS} == {leader}
        time.sleep(0.3)


def assert_unchanged_by_another_run(leader):
    done = run(STABILIZE)
    assert done.status == 0 and " changed=0 " in done.said, done.said[-8000:]
    assert done.report["after"]["leader"] == leader


def kill_mac():
    containers.docker("kill", containers.PREFIX + MAC)


def start_mac():
    containers.docker("start", containers.PREFIX + MAC)
    wait_until(lambda: MAC in leaders())


def hosts_path(name):
    return f"{KNOWN[name].path}/config/distributed_hosts.yaml"


def hosts_file_of(name):
    return containers.execute(name, "cat", hosts_path(name))


def edit_leader(old, new):
    text = inventory.hosts_file().replace(f"preferred_leader: {old}", f"preferred_leader: {new}")
    with open(os.path.join(inventory.FOLDER, "distributed_hosts.yaml"), "w", encoding="utf-8") as stream:
        stream.write(text)


def write(name, path, content):
    script = 'mkdir -p "${0%/*}" && cat >"$0" && chmod 600 "$0"'
    containers.execute(name, "sh", "-c", script, path, stdin=content)


def on_mac(*command, stdin=None):
    """Run a command as the Mac's user, who is not root."""
    containers.execute(MAC, "runuser", "-u", KNOWN[MAC].user, "--", *command, stdin=stdin)


def reload_mac(variable, value):
    """Restart the Mac's orchestrator with another variable, as an operator without the collection would."""
    agent = f"{AGENTS}/com.ringrift.p2p-orchestrator.plist"
    on_mac("plutil", "-replace", f"EnvironmentVariables.{variable}", "-string", value, agent)
    script = 'launchctl bootout "gui/$(id -u)" "$0"; until launchctl bootstrap "gui/$(id -u)" "$0"; do sleep 1; done'
    on_mac("timeout", "60", "sh", "-c", script, agent)


def set_leader_on_mac(leader):
    """Do what `restart` does on a Mac that is the controller, which the lab's is not."""
    text = re.sub(r"(?m)^preferred_leader:.*", f"preferred_leader: {leader}", inventory.hosts_file())
    modified = containers.execute(STANDBY, "stat", "-c", "%Y", hosts_path(STANDBY)).strip()
    script = 'cat >"$0.new" && touch -d "@$1" "$0.new" && mv "$0.new" "$0"'
    on_mac("sh", "-c", script, hosts_path(MAC), modified, stdin=text.encode())
    reload_mac("RINGRIFT_IS_COORDINATOR", "true" if leader == MAC else "")
    if leader != MAC:
        curl = "curl -fsS --retry 60 --retry-delay 2 --retry-all-errors -d {} http://127.0.0.1:8770/election/reset"
        on_mac(*curl.split(), "-H", f"Authorization: Bearer {broken.TOKEN}")


def assert_refused(command, reason):
    before, hosts_file, leading = pids(), inventory.hosts_file(), leaders()
    done = run(command)
    assert done.status != 0 and reason in " ".join(done.report["problems"]), done.said[-8000:]
    assert not restarted(before) and inventory.hosts_file() == hosts_file and leaders() == leading
    assert not done.report["changes"]
    return done


@pytest.fixture(scope="module", autouse=True)
def original_hosts_file():
    return inventory.hosts_file()


def send_signal(name, signal):
    containers.execute(name, "kill", f"-{signal}", *pids([name])[name])


@pytest.fixture
def steady_second_leader():
    """Keep Raft's leader visible. A check that falls into one of its gaps does not count the Mac as a member."""
    containers.execute(RAFT_LEADER, "touch", "/run/fieldlike-steady-raft")
    yield
    containers.execute(RAFT_LEADER, "rm", "/run/fieldlike-steady-raft")


def test_raft_is_found_in_every_installation_and_the_mac_is_not_blamed(steady_second_leader):
    wait_until(lambda: leaders() == {MAC, RAFT_LEADER})
    done = run(DIAGNOSE)
    blamed = {item["node"] for item in findings(done, "RAFT_ELECTS")}
    # Three are only needed if Raft was found on all four managed voters. The Mac can't be checked, so it counts too.
    assert len(blamed) == 3 and blamed <= set(VOTERS), done.said[-8000:]
    assert not findings(done, "LEADER_ASTRAY") and done.report["after"]["nodes"][MAC]["findings"] == []
    (healers,) = findings(done, "REMOTE_HEALER")
    for words in ("_P2P_RECOVERY_ENABLED", "_CLUSTER_HEALING_ENABLED to 0", "its launchd agent", "auto-deployer"):
        assert words in " ".join(healers["evidence"])


def test_a_limit_does_not_change_the_view_of_the_voters():
    wait_for_grace_period("vast-30274241")
    hung = ["hetzner-cpu2", "nebius-backbone-1"]
    for name in hung:
        send_signal(name, "STOP")
    try:
        limited, whole = run(f"{STABILIZE} -l vast --check --diff"), run(DIAGNOSE)
    finally:
        for name in hung:
            send_signal(name, "CONT")
    assert limited.report["before"]["quorum"] == whole.report["before"]["quorum"], limited.said[-8000:]
    assert limited.report["before"]["quorum"]["alive"] == 3
    # The frozen voters are outside the limit, but their machines are reachable.
    assert not findings(limited, "UNREACHABLE")
    # A voter that is briefly away may stay a seed, but the node needs some that respond.
    seeds = " ".join(re.findall(r"^\+.*--peers.*", limited.said, re.MULTILINE))
    responding = [name for name in VOTERS if name not in hung and f"{KNOWN[name].overlay}:{topology.PORT}" in seeds]
    assert len(responding) >= 2, limited.said[-8000:]


def test_one_run_leaves_the_mac_as_the_only_leader(steady_second_leader):
    wait_until(lambda: all(health(name).get("active_peers") for name in VOTERS))
    # The Mac only counts as a member of Raft while Raft has a leader, and the frozen voters may have cost it that.
    wait_until(lambda: leaders() == {MAC, RAFT_LEADER})
    before = pids()
    done = run(STABILIZE)
    assert_leads(done, MAC)
    assert done.report["after"]["connected"] == len(NODES)
    assert len(restarted(before) & set(VOTERS)) == 3
    assert_unchanged_by_another_run(MAC)


def test_failover_is_refused_while_the_mac_leads():
    refused = assert_refused(f"{STABILIZE} -e p2p_leader={STANDBY}", f"{MAC} still leads")
    assert f"{RESTART_MAC} -e p2p_leader={STANDBY}" in refused.step


def test_an_edit_is_refused_in_the_same_way_and_protect_does_not_spread_it():
    edit_leader(MAC, STANDBY)
    try:
        assert_refused(STABILIZE, f"{MAC} still leads")
        assert_refused("ansible-playbook playbooks/protect.yml", f"protect does not restart {STANDBY}")
    finally:
        edit_leader(STANDBY, MAC)


def test_a_leftover_token_file_does_not_count_and_its_token_reaches_no_node():
    for name in MANAGED[1:]:
        write(name, "/root/.ringrift/cluster_auth_token", b"forgotten-token\n")
    assert not findings(run(DIAGNOSE), "TOKEN_MISMATCH")
    assert_refused(f"{STABILIZE} -e orchestrator_cluster_token=forgotten-token", "token that the cluster does not use")


def test_a_hung_voter_that_recovers_during_the_run_is_not_restarted():
    voter, before = "hetzner-cpu2", pids()
    send_signal(voter, "STOP")
    environment = {**os.environ, "ANSIBLE_INVENTORY": os.path.join(inventory.FOLDER, "p2p.yml")}
    output, planned = "", False
    try:
        with subprocess.Popen(
            STABILIZE.split(),
            cwd=inventory.ROOT,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        ) as process:
            for line in process.stdout:
                output += line
                if not planned and re.search(r"plan +(re)?start 1 node", line):
                    planned = True
                    send_signal(voter, "CONT")
    finally:
        send_signal(voter, "CONT")
    assert planned and voter in output and process.returncode == 0, output[-8000:]
    assert not restarted(before), output[-8000:]


def test_a_dead_mac_is_the_first_line_and_its_start_is_next():
    kill_mac()
    done = run(DIAGNOSE)
    assert not done.report["after"]["nodes"][MAC]["connected"]
    assert f"The leader {MAC} is down, or no node reaches it." in done.said, done.said[-8000:]
    assert START_MAC in done.step, done.said[-8000:]
    assert f"p2p_leader={STANDBY} {MAC_IS_OFF}" in done.said, done.said[-8000:]


def test_a_run_repairs_the_rest_and_does_not_wait_for_the_dead_mac():
    containers.execute(LOCKED, "systemctl", "stop", "ringrift-p2p")
    done = run(STABILIZE)
    assert done.status != 0 and done.report["after"]["nodes"][LOCKED]["connected"], done.said[-8000:]
    assert done.said.index("will not wait") < done.said.index("restarting 1 of 1"), done.said[-8000:]
    assert done.seconds < inventory.FIELD_SETTINGS["p2p_timeout"] / 2, done.said[-8000:]
    assert START_MAC in done.step


def test_failover_is_refused_until_the_operator_confirms_that_the_silent_mac_is_off():
    assert MAC_IS_OFF in assert_refused(f"{STABILIZE} -e p2p_leader={STANDBY}", "a timeout does not prove").said


def test_failover_restarts_only_the_new_leader():
    before, hosts_file = pids(), inventory.hosts_file()
    preview = run(f"{STABILIZE} -e p2p_leader={STANDBY} {MAC_IS_OFF} --check --diff")
    assert f"+preferred_leader: {STANDBY}" in preview.said, preview.said[-8000:]
    assert not restarted(before) and inventory.hosts_file() == hosts_file
    assert_leads(run(f"{STABILIZE} -e p2p_leader={STANDBY} {MAC_IS_OFF}"), STANDBY)
    assert restarted(before) == {STANDBY}
    assert inventory.hosts_file() == hosts_file.replace(f"preferred_leader: {MAC}", f"preferred_leader: {STANDBY}")
    assert_unchanged_by_another_run(STANDBY)


def test_the_failover_is_not_rolled_back_while_the_mac_is_dead():
    assert_refused(ROLLBACK, f"{MAC} cannot become the leader: it does not respond")


def test_the_returned_mac_is_reported_and_only_changed_by_a_run_on_itself():
    start_mac()
    on_mac("sh", "-c", 'echo "# stale" >>"$0" && touch -d yesterday "$0"', hosts_path(MAC))

    done = run(DIAGNOSE)
    assert [item["node"] for item in findings(done, "LEADER_UNMANAGED")] == [MAC], done.said[-8000:]
    assert RESTART_MAC in done.step
    assert_refused(RESTART_MAC, "this machine is another one")
    set_leader_on_mac(STANDBY)
    wait_until(lambda: {health(name).get("leader_id") for name in (MAC, *VOTERS)} == {STANDBY})
    assert_leads(run(STABILIZE), STANDBY)


def test_leadership_is_handed_back_to_the_mac():
    before = pids()
    refused = assert_refused(f"{STABILIZE} -e p2p_leader={MAC}", "it runs as a follower")
    assert f"{RESTART_MAC} -e p2p_leader={MAC}" in refused.step
    set_leader_on_mac(MAC)
    wait_until(lambda: MAC in leaders())
    assert_leads(run(f"{STABILIZE} -e p2p_leader={MAC}"), MAC)
    assert restarted(before) == {STANDBY}
    assert_unchanged_by_another_run(MAC)


def test_editing_the_preferred_leader_by_hand_works_as_well():
    kill_mac()
    new, before = "nebius-backbone-1", pids()
    edit_leader(MAC, new)
    assert_leads(run(f"{STABILIZE} {MAC_IS_OFF}"), new)
    assert restarted(before) == {new}


def test_leadership_moves_between_two_managed_nodes():
    before = pids()
    assert_leads(run(f"{STABILIZE} -e p2p_leader={STANDBY}"), STANDBY)
    assert restarted(before) == {STANDBY, "nebius-backbone-1"}
    assert_unchanged_by_another_run(STANDBY)


def test_the_rollback_of_that_move_hands_leadership_back_and_cannot_be_split():
    former, before = "nebius-backbone-1", pids()
    assert_refused(f"{ROLLBACK} -l {former}", f"--limit excludes {STANDBY}")
    done = run(ROLLBACK)
    assert_leads(done, former)
    assert restarted(before) == {STANDBY, former} and "(change of leader, " in done.said, done.said[-8000:]
    assert {hosts_file_of(name) for name in MANAGED} == {inventory.hosts_file()}


def test_the_rollback_of_a_failover_hands_leadership_to_a_mac_that_has_returned():
    start_mac()
    assert_leads(run(ROLLBACK), MAC)
    assert all(f"preferred_leader: {MAC}\n" in hosts_file_of(name) for name in MANAGED)
    edit_leader("nebius-backbone-1", MAC)


def test_a_rollback_leaves_earlier_runs_alone_if_the_last_one_has_reverted_itself():
    table, line = "/etc/cron.d/ringrift-keepalive", "0 0 29 2 * root /root/p2p_keepalive.sh\n"
    write(LOCKED, table, line.encode())
    assert run(f"{STABILIZE} -l {LOCKED} -e orchestrator_disable_rivals=true").status == 0
    disabled = containers.execute(LOCKED, "cat", table)
    good = run(f"{STABILIZE} -l {LOCKED} -e '{json.dumps({'orchestrator_environment': {'RINGRIFT_A': '1'}})}'")
    bad = run(f"{STABILIZE} -l {LOCKED} -e '{json.dumps({'orchestrator_extra_args': ['--no-such-flag']})}'")
    assert good.status == 0 and bad.status != 0 and disabled != line, bad.said[-8000:]

    before, done = pids(), run(ROLLBACK)
    assert done.status == 0 and not done.report["changes"] and not restarted(before), done.said[-8000:]
    assert bad.report["run"]["id"] in done.said and f"p2p_run={good.report['run']['id']}" in done.step

    done = run(f"{ROLLBACK} -e p2p_run={good.report['run']['id']}")
    assert done.status == 0 and restarted(before) == {LOCKED}, done.said[-8000:]
    assert containers.execute(LOCKED, "cat", table) == disabled


def test_a_node_with_another_token_is_reported():
    def restart_with(token):
        containers.execute(LOCKED, "tee", broken.TOKEN_FILE, stdin=f"{token}\n".encode())
        containers.execute(LOCKED, "systemctl", "restart", "ringrift-p2p")
        wait_until(lambda: health(LOCKED))

    restart_with("of-another-cluster")
    try:
        done = run(DIAGNOSE)
    finally:
        restart_with(broken.TOKEN)
    wait_until(lambda: health(LOCKED).get("leader_id") == MAC)
    assert any(LOCKED in " ".join(item["evidence"]) for item in findings(done, "TOKEN_MISMATCH")), done.said[-8000:]


def test_a_leader_with_another_token_is_reported():
    reload_mac("RINGRIFT_CLUSTER_AUTH_TOKEN", "only-on-the-mac")
    try:
        wait_until(lambda: MAC in leaders() and not any(health(name).get("leader_id") for name in VOTERS))
        wait_for_grace_period(MAC)
        done = run(DIAGNOSE)
    finally:
        reload_mac("RINGRIFT_CLUSTER_AUTH_TOKEN", "")
    wait_until(lambda: {health(name).get("leader_id") for name in (MAC, *VOTERS)} == {MAC})
    assert not done.report["after"]["nodes"][MAC]["connected"], done.said[-8000:]
    assert findings(done, "TOKEN_MISMATCH"), done.said[-8000:]
    assert f"{MAC} responds, but exchanges no heartbeats" in done.said, done.said[-8000:]


def test_undoing_all_runs_leaves_the_original_hosts_file_on_every_node(original_hosts_file):
    # Only a change of leader edits this cluster's hosts file. The rollback skips the voters that have Raft off.
    untouched = next(name for name in VOTERS if "p2p.conf" not in containers.execute(name, "ls", "/etc/ringrift"))
    kill_mac()
    assert_leads(run(f"{STABILIZE} -e p2p_leader={untouched} {MAC_IS_OFF}"), untouched)
    start_mac()
    assert all(hosts_file_of(name) != original_hosts_file for name in MANAGED)
    done = run(f"{ROLLBACK} -e p2p_run=0 -e p2p_busy=restart")
    assert "Raft would be enabled on it again" in " ".join(done.said.split()), done.said[-8000:]
    assert done.report["run"]["progress"]["remaining"].keys() <= set(VOTERS), done.said[-8000:]
    assert done.report["after"]["leader_agreed"], done.said[-8000:]
    wait_until(lambda: hosts_file_of(MAC) == original_hosts_file)
    assert {inventory.hosts_file(), *map(hosts_file_of, MANAGED)} == {original_hosts_file}
