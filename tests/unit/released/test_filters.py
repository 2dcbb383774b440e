# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filters of the first release answer as they did."""

from __future__ import annotations

import pathlib
import subprocess

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.ringrift.p2p.plugins.filter.cluster import FilterModule
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy

FILTERS = FilterModule().filters()
ROOT = pathlib.Path(__file__).parents[3]
EXAMPLE = (ROOT / "inventory" / "distributed_hosts.example.yaml").read_text(encoding="utf-8")


@pytest.fixture(scope="module")
def cluster():
    return FILTERS["cluster_file"](EXAMPLE, "x")


def seen(cluster, leader="hetzner-cpu1"):
    """What `node_info` sees of a cluster in which every node hears all others."""
    members = [name for name, host in cluster["hosts"].items() if host["belongs"]]
    return {name: healthy.observation(name, members, leader) for name in members}


def test_every_fault_of_a_hosts_file_is_in_one_error():
    with pytest.raises(AnsibleFilterError) as caught:
        FILTERS["cluster_file"]("hosts:\n  a:\n    ssh_host: 203.0.113.1\n    ssh_port: x\n  b: []\n", "cluster.yaml")
    for part in ("hosts.a.ssh_port", "hosts.b", "cluster.yaml"):
        assert part in str(caught.value)


def test_an_edit_is_foreseen_byte_for_byte():
    edited = FILTERS["hosts_file_edited"](EXAMPLE, {"nebius-l40s-1": {"role": "gpu_training_primary"}}, "x")
    before, after = EXAMPLE.splitlines(), edited.splitlines()
    assert len(before) == len(after) and len([1 for old, new in zip(before, after) if old != new]) == 1
    with pytest.raises(AnsibleFilterError, match="nobody"):
        FILTERS["hosts_file_edited"](EXAMPLE, {"nobody": {"role": "x"}}, "x")


def test_a_plan_has_what_was_documented(cluster):
    # A template made text of numbers.
    given = {"seeds_count": "4", "batch_percent": "50", "gpu_role": {"0": "small", "24": "large"}, "relay_capacity": ""}
    plan = FILTERS["cluster_plan"](cluster, {}, {**given, "pinned_seeds": [{"address": "203.0.113.99:8770"}]})
    seeds = plan["seeds"]["outside"]
    assert seeds["sources"]["203.0.113.99:8770"] == "pinned" and seeds["basis"] == "file"
    assert seeds["unverified"] == seeds["addresses"] and len(seeds["addresses"]) == 4
    assert plan["relays"]["capacity"] > 0 and plan["relays"]["added"] == []
    assert plan["edits"]["nebius-l40s-1"]["role"] == "large"
    assert sorted(plan["restarts"]["order"]) == sorted(plan["nodes"])
    assert plan["restarts"]["order"][-len(cluster["voters"]) :] == plan["restarts"]["voters"]


@pytest.mark.parametrize("settings", ({"batch_percent": 500}, {"seeds_count": "six"}, {"gpu_role": 5}))
def test_settings_that_make_no_sense_are_an_error(cluster, settings):
    with pytest.raises(AnsibleFilterError):
        FILTERS["cluster_plan"](cluster, {}, settings)


def test_from_a_diagnosis_to_a_report(cluster):
    plan, observations = FILTERS["cluster_plan"](cluster), seen(cluster)
    # 90 % are free there.
    before = FILTERS["cluster_diagnosis"](cluster, plan, observations, {"disk_limit_percent": "95"})
    assert before["state"]["connected"] == 22 and before["state"]["leader"] == "hetzner-cpu1"
    assert "DISK_LOW" in before["nodes"]["hetzner-cpu1"]["findings"]
    after = FILTERS["cluster_diagnosis"](cluster, plan, observations)
    assert "DISK_LOW" not in after["nodes"]["hetzner-cpu1"]["findings"]
    assert "22" in "\n".join(FILTERS["cluster_diagnosis_lines"](before))

    waves = FILTERS["cluster_waves"](plan["nodes"], cluster, plan, before["state"])
    assert waves[-1] == ["hetzner-cpu1"] and sorted(sum(waves, [])) == sorted(plan["nodes"])
    assert FILTERS["cluster_next_wave"](waves, sum(waves[:-2], []), waves[-2][0]) == waves[-1]

    run = {"id": "r1", "user": "alice", "controller": "laptop"}
    report = FILTERS["cluster_report"](before, after, {"hetzner-cpu1": ["made room"]}, run, ["it was late"])
    assert not report["reached"] and "it was late" in report["problems"]
    assert "made room" in FILTERS["cluster_report_markdown"](report)
    assert any("made room" in line for line in FILTERS["cluster_report_lines"](report))


def test_endpoints_have_the_public_address_first_and_leave_out_nodes_without_any(cluster):
    found = FILTERS["cluster_endpoints"](["hetzner-cpu1", "vast-30274241"], cluster)
    assert list(found) == ["hetzner-cpu1"]
    assert found["hetzner-cpu1"][0].startswith("203.0.113.") and found["hetzner-cpu1"][1].startswith("100.64.")


def test_what_hosts_registered_is_gathered_where_it_is():
    hostvars = {
        "a": {"seen": {"observation": {"time": 1.0}}},
        "b": {"seen": {"unreachable": True, "msg": "timed out"}},
        "c": {},
    }
    assert FILTERS["cluster_gather"]("abc", hostvars, "seen", "observation") == {"a": {"time": 1.0}}
    assert FILTERS["cluster_unreachable"]("abc", hostvars, "seen") == {"b": "timed out"}
    asked = {
        "results": [
            {"item": "v1", "observation": {"view": {"answers": True}}},
            {"item": "v2", "unreachable": True},
            {"item": "v3", "skipped": True},
        ]
    }
    assert FILTERS["cluster_views"](asked) == {"v1": {"answers": True}, "v2": None}


@pytest.mark.parametrize(
    ("host", "reason"),
    [
        ({"p2p_restarted": {"changed": False}}, ""),
        ({"p2p_answering": {"changed": False}}, ""),
        ({"p2p_restarted": {"changed": True}, "p2p_restart_failure": "it did not join"}, "n: it did not join"),
        ({"p2p_restarted": {"unreachable": True}}, "n became unreachable while it was being restarted"),
        ({}, "n became unreachable while it was being restarted"),
    ],
)
def test_a_wave_that_did_not_come_back_whole_stops_the_run(host, reason):
    assert FILTERS["cluster_stopped"](["n"], {"n": host}) == reason


def test_what_was_done_is_told_in_words_and_as_events():
    done = {"changed": True, "done": ["ended process 7"]}
    hostvars = {"v1": {"p2p_processes_ended": done, "other": "text"}, "v2": {}}
    assert FILTERS["cluster_changes"](["v1", "v2"], hostvars) == {"v1": ["ended process 7"]}
    log = FILTERS["cluster_events"](["v1", "v2"], hostvars, {"id": "r1"}, {"connected_before": 3})
    assert [item["event"] for item in log] == ["run", "act"] and log[0]["connected_before"] == 3


def test_a_generation_of_files():
    observation = {
        "start_mechanisms": [
            {"kind": "on_start", "location": "/root/onstart.sh", "active": True},
            {
                "kind": "unit",
                "location": "/lib/systemd/system/my-p2p.service",
                "name": "my-p2p.service",
                "active": True,
            },
        ],
        "coordinator_environment": [{"location": "/root/.env", "value": "true"}],
    }
    settings = {
        "files": [{"path": "/etc/ringrift/node.conf", "content": "A=1\n"}],
        "environment_file": "/etc/ringrift/node.conf",
        "secrets": [{"path": "/etc/ringrift/cluster-token", "secret": "t\n"}],
        "service": "ringrift-p2p",
        "observation": observation,
    }
    made = FILTERS["managed_files"](settings)
    files = {item["path"]: item for item in made["files"]}
    assert files["/etc/ringrift/node.conf"]["content"] == f"A=1\nRINGRIFT_P2P_GENERATION={made['generation']}\n"
    assert files["/root/onstart.sh"]["on_start"] and files["/root/.env"]["disable_lines"]
    assert files["/etc/systemd/system/my-p2p.service"]["link"] == "/dev/null"
    assert sorted(made["target"]["files"]) == ["/etc/ringrift/cluster-token", "/etc/ringrift/node.conf"]
    assert FILTERS["managed_files"]({**settings, "secrets": []})["generation"] != made["generation"]


def test_what_runs_counts_more_than_what_is_written():
    written = {"active": True, "arguments": ["--require-auth"], "environment": {"RINGRIFT_A": "unit", "P2P_B": "1"}}
    running = {
        "pid": 7,
        "argv": ["x.py", "--node-id", "n", "--host", "::"],
        "environment": {"RINGRIFT_A": "running", "RINGRIFT_CLUSTER_AUTH_TOKEN": "********"},
    }
    found = FILTERS["adopted_start"]({"start_mechanisms": [written], "running": running})
    assert found["environment"] == {"P2P_B": "1", "RINGRIFT_A": "running"} and found["arguments"] == ["--host", "::"]
    assert found["unreadable"] == ["RINGRIFT_CLUSTER_AUTH_TOKEN"]


@pytest.mark.parametrize("value", ("plain", "two words", "a'b\"c", "$HOME `id` \\", ""))
def test_a_shell_reads_the_value_that_was_meant(value):
    line = f'X={FILTERS["environment_value"](value)}\nprintf %s "$X"'
    assert subprocess.run(["sh", "-c", line], capture_output=True, check=True).stdout.decode() == value
    with pytest.raises(AnsibleFilterError, match="more than one line"):
        FILTERS["environment_value"](f"{value}\nB=injected")


@pytest.mark.parametrize("hosts", [dict.fromkeys("abc"), {name: {} for name in "abc"}, list("abc")])
def test_waves_need_only_the_names_of_the_hosts(hosts):
    waves = FILTERS["cluster_waves"](list("abc"), {"hosts": hosts, "voters": list("abc")}, {}, {"leader": "a"})
    assert waves == [["b"], ["c"], ["a"]]


def test_a_partial_observation_keeps_its_meaning(cluster):
    observations, name = seen(cluster), "lambda-gh200-1"
    view = {key: value for key, value in observations[name]["view"].items() if key != "other_name"}
    view.update(answers=False, error="answers under the name ip-1")
    observations[name] = {"node_id": name, "view": view, "processes": observations[name]["processes"]}
    diagnosis = FILTERS["cluster_diagnosis"](cluster, FILTERS["cluster_plan"](cluster), observations)
    node = diagnosis["nodes"][name]
    assert "NODE_ID_MISMATCH" in node["findings"]
    assert "overlay" not in node["failed_probes"] and "gpus" not in node
    assert FILTERS["cluster_diagnosis_lines"](diagnosis, 60) != FILTERS["cluster_diagnosis_lines"](diagnosis, 200)
