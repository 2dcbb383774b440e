# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run waits for a dead machine at most once, and the shorter wait changes nothing."""

import json
import types

import pytest
from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase
from ansible_collections.ringrift.p2p.plugins.action import node_info
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.host import parse_tailscale
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._request import Request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _heartbeat_wait, _probe_plan, _vanished
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.tests.support import healthy

TEXT = healthy.hosts_file(8)
LEADER, VOTER, WORKER = "hetzner-0", "vultr-1", "nebius-6"
VOTERS = [LEADER, VOTER, "nebius-2", "lambda-3", "hetzner-4"]
UNREACHABLE = {"unreachable": True, "msg": "ssh: connect to host 192.0.2.7 port 22: Connection timed out"}
OFFLINE = {"TailscaleIPs": ["100.64.0.7"], "DNSName": "gpu.tail.ts.net.", "LastSeen": "2026-01-25T02:00:00Z"}
ONLINE = {**OFFLINE, "Online": True}
ENTRY = {"ssh_host": "100.64.0.7", "tailscale_address": None}


def tailscale(peer, state="Running", online=True):
    return parse_tailscale(json.dumps({"BackendState": state, "Self": {"Online": online}, "Peer": {"key": peer}}))


@pytest.mark.parametrize(
    "entry",
    [
        ENTRY,
        {"ssh_host": "192.0.2.7", "tailscale_address": "100.64.0.7"},
        {"ssh_host": "GPU.tail.ts.net", "tailscale_address": None},
    ],
)
def test_tailscale_knows_a_machine_by_any_of_its_addresses(entry):
    assert _vanished.suspects({"gpu": entry}, tailscale(OFFLINE), (), Request()) == ["gpu"]


@pytest.mark.parametrize(
    ("status", "silent_before", "request_", "is_suspect"),
    [
        (tailscale({**ONLINE, "Expired": True}), (), Request(), True),
        (tailscale(ONLINE), ["gpu"], Request("diagnose"), False),
        (tailscale(OFFLINE, state="Stopped"), (), Request("diagnose"), False),
        (tailscale(OFFLINE, online=False), (), Request("diagnose"), False),
        (tailscale(OFFLINE), ["gpu"], Request("diagnose", ("gpu",)), False),
        (tailscale({}), ["gpu"], Request("diagnose"), True),
        (None, ["gpu"], Request("status"), True),
        (None, ["gpu"], Request("stabilize"), False),
        (None, (), Request("diagnose"), False),
    ],
    ids=[
        "expired key", "back online", "controller stopped", "controller offline", "named", "deleted from the tailnet",
        "dead at the last check", "a repair waits once", "nothing known",
    ],
)  # fmt: skip
def test_which_machine_gets_a_brief_attempt(status, silent_before, request_, is_suspect):
    assert _vanished.suspects({"gpu": ENTRY}, status, silent_before, request_) == (["gpu"] if is_suspect else [])


def test_a_node_that_sent_heartbeats_or_has_returned_was_not_dead():
    findings = {
        "UNREACHABLE.silent a": {"present": True},
        "UNREACHABLE.silent b": {"present": False},
        "UNREACHABLE.connected c": {"present": True},
    }
    assert _inputs.silent_nodes({"history": {"findings": findings}}) == ["a"]


@pytest.mark.parametrize(
    ("vanished", "first_check", "timeout", "attempts"),
    [
        (["a"], {}, 15, ["-o ConnectTimeout=5 -C"]),
        (["a"], {}, 2, ["-o ConnectTimeout=2 -C"]),
        ([], UNREACHABLE, 15, ["-o ConnectTimeout=5 -C"]),
        (["a"], {"observation": {}}, 15, ["-C"] * 4),
        ([], {}, 15, ["-C"] * 4),
    ],
    ids=["offline", "shorter timeout", "failed in this run", "responded in this run", "no suspicion"],
)
def test_ssh_tries_a_vanished_machine_once_and_briefly(monkeypatch, vanished, first_check, timeout, attempts):
    options, made = {"timeout": timeout, "ssh_args": "-C"}, []

    def connect(**_arguments):
        made.append(options["ssh_args"])
        raise AnsibleConnectionFailure("Connection timed out during banner exchange")

    monkeypatch.setattr(ActionBase, "run", lambda *_arguments: {})
    monkeypatch.setattr(node_info, "RETRY_DELAYS", (0, 0, 0))
    action = object.__new__(node_info.ActionModule)
    action._task, action._execute_module = types.SimpleNamespace(args={"node_id": "a"}), connect
    action._connection = types.SimpleNamespace(transport="ssh", get_option=options.get, set_option=options.__setitem__)
    hostvars = types.SimpleNamespace(raw_get=lambda _name: {"p2p_observed": first_check})
    with pytest.raises(AnsibleConnectionFailure):
        action.run(task_vars={"p2p_begun": {"scope": ["a"], "vanished": vanished}, "hostvars": hostvars})
    assert made == attempts
    assert options["timeout"] == timeout, "sudo keeps its time"


def without(dead, age, others_age=5.0):
    """Return the checks of a cluster in which SSH has not reached some nodes, whose last heartbeat has this age."""
    observed = {**healthy.cluster(TEXT), **dict.fromkeys(dead, UNREACHABLE)}
    for view in filter(None, _inputs.views(observed).values()):
        for name, peer in view["peers"].items():
            peer.update(moved=name not in dead, quiet_for=age if name in dead else others_age)
    return observed


def awaited(observed, only_diagnoses=True, **known):
    probes = _probe_plan.plan_probes(TEXT.encode(), "x", healthy.SETTINGS, list(observed))
    setup = {**probes, "settings": healthy.SETTINGS, "seen_lately": [], "vanished": [], **known}
    views = _inputs.views(observed)
    return _heartbeat_wait.awaited_nodes(setup, observed, views, setup["expected"], only_diagnoses=only_diagnoses)


@pytest.mark.parametrize("name", [WORKER, VOTER])
@pytest.mark.parametrize("age", [60.0, None])
def test_a_check_does_not_wait_for_heartbeats_that_have_stopped(name, age):
    assert awaited(without([name], age)) == []


@pytest.mark.parametrize(
    ("dead", "age", "others_age"),
    [([WORKER], 20.0, 5.0), ([WORKER], None, None), ([LEADER], 60.0, 5.0), (VOTERS[1:4], 60.0, 5.0)],
    ids=["recent heartbeat", "no ages", "leader", "quorum"],
)
def test_a_check_still_waits_if_the_node_may_be_alive_or_is_essential(dead, age, others_age):
    assert awaited(without(dead, age, others_age), vanished=dead) == dead


def test_a_node_that_ssh_reaches_keeps_its_whole_wait():
    observed = {**without([WORKER], 60.0), WORKER: healthy.cluster(TEXT)[WORKER]}
    assert awaited(observed, vanished=[WORKER]) == [WORKER]


def test_an_offline_voter_outside_the_limit_is_not_awaited():
    observed = without([VOTER], 60.0)
    del observed[VOTER]
    assert (awaited(observed), awaited(observed, vanished=[VOTER])) == ([VOTER], [])


def test_a_repair_waits_if_only_a_heartbeat_would_keep_the_place_of_the_node():
    observed = without([WORKER], 60.0)
    assert awaited(observed, only_diagnoses=False) == [WORKER]
    assert awaited(observed, only_diagnoses=False, seen_lately=[WORKER]) == []


@pytest.mark.parametrize("name", [WORKER, VOTER])
def test_a_repair_that_has_not_waited_changes_nothing(name):
    observed = without([name], 60.0)
    assert not healthy.judge(TEXT, list(observed), observed, seen_lately=[name])["act"]


@pytest.mark.parametrize(("dead", "asked"), [(VOTERS[3:], VOTERS[:3]), (VOTERS[2:], VOTERS)])
def test_dead_voters_are_only_asked_for_leases_if_a_quorum_needs_them(dead, asked):
    observed = without(dead, None)
    assert healthy.judge(TEXT, list(observed), observed)["leased"] == asked


def test_a_change_of_voters_needs_a_quorum_of_both_lists_to_skip_one():
    assert _vanished.voters_to_contact(list("abcd"), "d", [list("abc"), list("abd")]) == list("abc")
    assert _vanished.voters_to_contact(list("abcde"), "de", [list("abc"), list("ade")]) == list("abcde")


def test_an_unmanaged_voter_does_not_count_for_that_quorum():
    assert _vanished.voters_to_contact(list("ab"), "b", [["a", "b", "mac"], []]) == list("ab")
