# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is planned and reported for RingRift that only listens on Tailscale."""

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.address import is_tailscale
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _parser
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _plan_text, _symptoms
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request._saved_trainings import SavedTrainings, Sources
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _plan
from ansible_collections.ringrift.p2p.tests.support import healthy, plan_clusters

NAMES = ("hetzner-a", "nebius-b", "vultr-c", "lambda-d", "vast-e")
LAST = NAMES[-1]


def hosts_file(*last_entry, on_tailscale=NAMES):
    lines = [f"p2p_voters: [{', '.join(NAMES[:3])}]", "hosts:"]
    for number, name in enumerate(NAMES, 1):
        entry = [f"ssh_host: 198.51.100.{number}", "ssh_user: root"]
        entry += [f"tailscale_ip: 100.64.7.{number}"] if name in on_tailscale else []
        entry += ["role: coordinator"] if number < 4 else ["role: gpu_selfplay", "gpu: H100"]
        lines += [f"  {name}:", *(f"    {line}" for line in entry)]
    return "\n".join([*lines, *(f"    {line}" for line in last_entry)]) + "\n"


def planned(text, today=NAMES, settings=None, **world):
    cluster = _parser.parse(text, "hosts.yaml")
    seen = plan_clusters.observe(cluster, _plan.plan(cluster, {}, {})["candidates"], **world)
    for name, observation in seen.items():
        observation["orchestrator"].update(kind="field", present=True, has_access_policy=name in today)
    return _plan.plan(cluster, seen, settings or {})


def addresses(node):
    return [*filter(None, [node["advertise_host"]]), *node["peers"]]


@pytest.mark.parametrize("down", [(), NAMES])
@pytest.mark.parametrize("entry", [(), ("nat_blocked: true",), ("force_relay_mode: true", "relay_primary: vultr-c")])
def test_nodes_get_only_tailscale_addresses_and_no_relays(entry, down):
    plan = planned(hosts_file(*entry), down=down, settings={"pinned_seeds": [{"address": "203.0.113.9:8770"}]})
    for node in plan["nodes"].values():
        assert len(node["peers"]) >= 2
        assert all(map(is_tailscale, addresses(node)))
        assert not (node["relays"] or node["relay_peers"] or node["prefer_public"])
    assert not plan["relays"]["shortage"]


def test_a_node_that_nobody_reaches_gets_no_relay_either():
    plan = planned(hosts_file(), blocked=[LAST], tries=2)
    assert (plan["nodes"][LAST]["relays"], plan["nat"][LAST]["observed"]) == ([], None)


def test_in_a_mixed_cluster_each_node_gets_what_its_own_version_can_use():
    nodes = planned(hosts_file(), today=[LAST])["nodes"]
    assert all(map(is_tailscale, addresses(nodes[LAST])))
    assert not all(map(is_tailscale, addresses(nodes["lambda-d"])))


def test_rented_containers_are_seeds_if_there_are_no_other_machines():
    text = hosts_file().replace("nebius-", "vast-").replace("vultr-", "runpod-").replace("lambda-", "vast-")
    nodes = planned(text, today=_parser.parse(text, "hosts.yaml")["hosts"])["nodes"]
    assert all(len(node["peers"]) >= 2 and not node["seeds_refused"] for node in nodes.values())


def observed_today(text):
    observed = healthy.today(healthy.cluster(text))
    for number, item in enumerate(observed.values(), 1):
        own = [f"100.64.7.{number}"]
        item["observation"]["addresses"] = [f"198.51.100.{number}", *own]
        item["observation"]["overlay"].update(installed=True, daemon=True, state="Running", addresses=own)
    return observed


def judged(text, observed):
    result = healthy.judge_complete(text, list(observed), observed)
    return {item["cause_name"]: item for item in result["before"]["findings"]}, result


@pytest.mark.parametrize("on_tailscale", [NAMES, NAMES[:-1]], ids=["listed", "unlisted"])
@pytest.mark.parametrize(
    ("init", "installed", "wanted", "unwanted"),
    [
        ("systemd", False, "install.sh | sh; systemctl enable --now tailscaled", "setsid"),
        ("none", False, "install.sh | sh; setsid tailscaled", "systemctl"),
    ],
)
def test_a_node_without_tailscale_gets_the_command_and_no_restart(on_tailscale, init, installed, wanted, unwanted):
    text = hosts_file(on_tailscale=on_tailscale)
    observed = healthy.down(observed_today(text), LAST)
    seen = observed[LAST]["observation"]
    seen.update(init=init, addresses=["198.51.100.5"])
    seen["overlay"].update(installed=installed, daemon=False, state=None, addresses=[])
    findings, result = judged(text, observed)
    command = str(findings["OVERLAY_DOWN.required"]["first"])
    assert wanted in command
    assert unwanted not in command
    assert not [item["code"] for item in findings.values() if item["node"] == LAST and item["repair"]]
    by_node = {LAST: [item for item in findings.values() if item["node"] == LAST and item["severity"] == "high"]}
    assert [item["code"] for item in by_node[LAST] if not _symptoms.explanations(item, by_node)] == ["OVERLAY_DOWN"]
    assert not any(LAST in wave for wave in result["waves"])
    assert not any(cause.startswith(("SEEDS_", "RELAY")) for cause in findings)


@pytest.mark.parametrize(("name", "is_reported"), [(LAST, True), ("vultr-c", False)])
def test_userspace_tailscale_is_reported_where_a_gpu_would_get_no_work(name, is_reported):
    observed = observed_today(hosts_file())
    observed[name]["observation"]["overlay"]["userspace"] = True
    assert ("OVERLAY_DOWN.needs_interface" in judged(hosts_file(), observed)[0]) is is_reported


@pytest.mark.parametrize(("seed", "is_reported"), [("100.99.0.1:8770", True), ("100.64.7.2:8770", False)])
def test_a_built_in_seed_that_answers_is_reported_unless_it_is_a_member(seed, is_reported):
    observed = observed_today(hosts_file())
    observed[NAMES[0]]["observation"]["seeds"]["answering"] = [seed]
    finding = judged(hosts_file(), observed)[0].get("SEED_FOREIGN")
    assert bool(finding) is is_reported
    assert not finding or seed in finding["evidence"][0]


@pytest.mark.parametrize("is_connected", [True, False])
@pytest.mark.parametrize(
    ("seeds", "reasons"),
    [
        (["100.99.0.1:8770"], ["not the Tailscale address of a member"]),
        (["198.51.100.1:8770", "100.99.0.1:8770"], ["public address", "not the Tailscale address of a member"]),
        (["100.99.0.1:8770", "100.64.7.2:8770"], []),
        (["hetzner-a.example.ts.net:8770"], []),
        (["hetzner-a:8770"], []),
    ],
)
def test_seeds_that_no_check_probes_explain_a_disconnected_node(seeds, reasons, is_connected):
    observed = observed_today(hosts_file())
    observed = observed if is_connected else healthy.unheard(observed, LAST)
    observed[LAST]["observation"]["seeds"]["effective"] = seeds
    finding = judged(hosts_file(), observed)[0].get("SEEDS_UNREACHABLE.better_seeds", {"evidence": []})
    expected = [] if is_connected else reasons
    assert len(finding["evidence"]) == len(expected)
    assert all(reason in line for reason, line in zip(expected, finding["evidence"]))


def test_a_node_that_is_still_starting_is_not_restarted_for_such_seeds():
    observed = healthy.unheard(observed_today(hosts_file()), LAST)
    seen = observed[LAST]["observation"]
    seen["seeds"]["effective"] = ["100.99.0.1:8770"]
    seen["processes"][0]["started_at"] = seen["time"] - 5
    findings, result = judged(hosts_file(), observed)
    assert "STARTING" in findings
    assert "SEEDS_UNREACHABLE.better_seeds" not in findings
    assert not any(LAST in wave for wave in result["waves"])


def test_a_closed_port_gets_no_advice_about_relays():
    text = hosts_file()
    observed, cluster = observed_today(text), _parser.parse(text, "hosts.yaml")
    probes = plan_clusters.observe(cluster, [f"100.64.7.{n}:8770" for n in range(1, 6)], blocked=[LAST], tries=2)
    for name, item in observed.items():
        item["observation"]["candidates"] = probes[name]["candidates"]
    closed = [cause for cause in judged(text, observed)[0] if cause.startswith(("PORT_CLOSED", "NAT", "FILE_"))]
    assert closed == ["PORT_CLOSED.tailscale"]


@pytest.mark.parametrize("is_today", [True, False])
def test_the_plan_says_that_raft_is_switched_off(is_today):
    observed = observed_today(hosts_file())
    observations = {name: item["observation"] for name, item in observed.items()}
    for seen in observations.values():
        seen["orchestrator"]["has_access_policy"] = is_today
        seen["orchestrator"]["engines"]["pysyncobj"] = "0.3.17"
        seen["orchestrator"]["modes"]["raft"] = "true"
    (line,) = (
        line for line in _plan_text.switched_off(judged(hosts_file(), observed)[1], observations) if "Raft" in line
    )
    assert ("checklist" in line) is is_today


def test_userspace_tailscale_is_no_fault_on_the_node_of_a_declared_training():
    observed = observed_today(hosts_file())
    observed[LAST]["observation"]["overlay"]["userspace"] = True
    entry = {"node": LAST, "source": "a", "is_series": False, "iterations": 5, "options": [], "revision": ""}
    point = {**healthy.STARTING_POINT, "kind": "saved", "path": "/a", "iteration": 5}
    saved = SavedTrainings(sources={"lane": Sources(point, point, None)})
    more = {"settings": {"p2p_trainings": {"lane": entry}}, "trainings": saved}
    findings = healthy.judge_complete(hosts_file(), list(observed), observed, **more)["before"]["findings"]
    assert "OVERLAY_DOWN" not in [item["code"] for item in findings]
