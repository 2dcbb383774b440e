# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The real playbooks, with nodes that give recorded answers."""

from __future__ import annotations

import collections
import hashlib
import json
import re
import subprocess
import sys
import tarfile
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import managed_files
from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import RunningOrchestrator
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _drop_in
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _schedule
from ansible_collections.ringrift.p2p.tests.support import healthy, recorded_runs
from ansible_collections.ringrift.p2p.tests.support.work_folder import WorkFolder
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes

pytestmark = pytest.mark.slow

COUNT = 7


modules_built_once = recorded_runs.modules_built_once


@pytest.fixture(scope="module")
def nodes(tmp_path_factory):
    return fake_nodes.Nodes(tmp_path_factory.mktemp("nodes"), COUNT)


@pytest.mark.parametrize("playbook", ["stabilize", "diagnose"])
def test_a_healthy_cluster_needs_one_call_per_node(nodes, playbook):
    done = nodes.play(playbook, counting=True)
    assert done["status"] == 0, done["output"]
    # Exactly one remote call per node.
    executed = collections.Counter(host for host, _module in nodes.remote())
    assert len(executed) == COUNT and set(executed.values()) == {1}, executed
    tasks = collections.Counter(host for host, _how, _name in nodes.tasks() if host != "localhost")
    first = max(tasks, key=lambda name: tasks[name])
    # Other tasks run once, on the first host.
    assert {count for name, count in tasks.items() if name != first} == {1}, nodes.tasks()
    assert tasks[first] <= 8, nodes.tasks()


def test_an_idle_run_ends_each_play_once_for_all_hosts(nodes):
    output = nodes.run("playbook", "ringrift.p2p.stabilize", "-vv")["output"]
    assert "META: ending play\n" in output
    assert "META: ending play for " not in output


def test_a_run_caches_the_bytecode_of_the_shared_code(nodes, tmp_path, monkeypatch):
    monkeypatch.delenv("PYTHONDONTWRITEBYTECODE", raising=False)
    monkeypatch.setenv("PYTHONPYCACHEPREFIX", str(tmp_path))
    assert nodes.play("status")["status"] == 0
    assert list(tmp_path.glob("**/plugin_utils/_run/_state.*.pyc"))
    assert list(tmp_path.glob("**/module_utils/_observation/schema.*.pyc"))


def test_a_scheduled_check_saves_a_loop_without_more_tasks_on_other_nodes(tmp_path, monkeypatch):
    monkeypatch.setenv(_schedule.COPY_VARIABLE, "800")
    nodes, loop = fake_nodes.Nodes(tmp_path, 7, dead=(5,)), WorkFolder(tmp_path / "lane")
    loop.begin()
    loop.finish("trained")
    nodes.runs_loop(6, loop.path)
    done = nodes.run("playbook", "ringrift.p2p.diagnose", "-e", "p2p_fail_on=low", counting=True)
    assert done["status"] == 2, done["output"]
    assert (tmp_path / "networks/nebius-6/lane-1/continue/models/best.pth").read_text() == "trained"
    tasks = collections.Counter(host for host, how, _name in nodes.tasks() if (host, how) != ("localhost", "skipped"))
    assert {host for host, count in tasks.items() if count > 1} == {"hetzner-0", "nebius-6"}


def test_an_unreachable_node_does_not_stop_the_run(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT, dead=(0,))
    done = nodes.play("diagnose", counting=True)
    assert done["status"] == 0, done["output"]
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    assert [item["node"] for item in report["before"]["findings"] if item["code"] == "UNREACHABLE"] == ["hetzner-0"]
    executed = collections.Counter(host for host, _module in nodes.remote())
    assert set(executed.values()) == {1}


def test_only_the_evidence_of_repaired_nodes_is_saved(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT)
    place = tmp_path / "answers" / healthy.address(5)
    sick = json.loads(place.read_text())
    sick["observation"]["running"]["generation"] = "another"
    place.write_text(json.dumps(sick))
    name = sick["observation"]["node_id"]
    nodes.says("restart_lease", {"held": True, "run_id": "r"})
    texts = [{"name": "status.json", "source": "GET /status", "text": "{}"}]
    nodes.says("node_evidence", {"evidence": {"texts": texts, "missing": {"health.json": "timed out"}}})

    nodes.run("playbook", str(fake_nodes.ROOT / "playbooks" / "stabilize.yml"), "-e", "p2p_timeout=1")
    asked = [host for host, module in nodes.remote() if module == "node_evidence"]
    assert asked == [healthy.address(5)], nodes.remote()
    latest = tmp_path / "reports" / "latest"
    report = json.loads((latest / "report.json").read_text())
    kept = report["evidence"][name]
    assert list(report["evidence"]) == [name] and kept["missing"] == ["health.json: timed out"]
    assert (latest / kept["file"]).stat().st_size == kept["bytes"] > 0
    assert f'href="evidence/{name}.tar.gz"' in (latest / "report.html").read_text()

    done = nodes.play("bundle", counting=True)
    assert done["status"] == 0 and nodes.remote() == [], done["output"]
    with tarfile.open(tmp_path / "reports" / f"p2p-support-{report['run']['id']}.tar.gz") as bundle:
        names = {item.partition("/")[2] for item in bundle.getnames()}
    inside = {f"evidence/{name}/status.json", "report.json", "audit.jsonl", "distributed_hosts.yaml", "versions.json"}
    assert inside <= names

    nodes.run("playbook", str(fake_nodes.ROOT / "playbooks" / "stabilize.yml"), "--check")
    assert "node_evidence" not in {module for _host, module in nodes.remote()}
    checked = json.loads((latest / "report.json").read_text())
    assert checked["run"]["check_mode"] and checked["evidence"] == {}


def test_all_wrong_settings_are_reported_before_any_node_is_asked(nodes):
    done = nodes.run(
        "playbook", str(fake_nodes.ROOT / "playbooks" / "diagnose.yml"), "-e", "p2p_window=soon p2p_batch=0"
    )
    assert done["status"] != 0 and nodes.remote() == []
    assert "p2p_window" in done["output"] and "p2p_batch is 0" in done["output"]


OWN = """
- hosts: p2p
  gather_facts: false
  vars:
    orchestrator_restart_seconds: 11
  tasks:
    - ansible.builtin.import_role: {name: ringrift.p2p.p2p, tasks_from: observe}
      vars:
        orchestrator_hang_seconds: 12
    - ansible.builtin.copy:
        content: "{{ p2p_judged.nodes | to_json }}"
        dest: "{{ out }}"
        mode: "0600"
      delegate_to: localhost
      connection: local
      run_once: true
"""


def test_host_and_group_variables_hold_for_their_nodes(nodes, tmp_path):
    inventory = nodes.folder / "inventory"
    vault = tmp_path / "vault"
    vault.write_text("open sesame\n")
    program = [sys.executable, "-m", "ansible", "vault", "encrypt_string", "--vault-password-file", str(vault)]
    secret = subprocess.run([*program, "a vaulted token"], capture_output=True, text=True, check=True).stdout
    (inventory / "host_vars").mkdir(exist_ok=True)
    # A token is on all nodes or on none.
    (inventory / "group_vars" / "p2p.yml").write_text(f"orchestrator_cluster_token: {secret}\n")
    (inventory / "host_vars" / "nebius-6.yml").write_text(
        'orchestrator_environment:\n  RINGRIFT_ENV: "{{ p2p_observation.hostname }} by {{ inventory_hostname }}"\n'
    )
    (inventory / "group_vars" / "vultr.yml").write_text("vultr_path: /srv/ringrift\norchestrator_user: trainer\n")
    play, out = tmp_path / "play.yml", tmp_path / "judged.json"
    play.write_text(OWN)
    try:
        done = nodes.run(
            *("playbook", str(play), "-e", f"out={out}", "-e", "orchestrator_stop_seconds=33"),
            *("-e", "ansible_config_file=none", "--vault-password-file", str(vault)),
        )
    finally:
        (inventory / "host_vars" / "nebius-6.yml").unlink()
        (inventory / "group_vars" / "vultr.yml").unlink()
        (inventory / "group_vars" / "p2p.yml").unlink()
    assert done["status"] == 0, done["output"]
    found = json.loads(out.read_text())
    files = {name: {item["path"]: item for item in work["files"]} for name, work in found.items()}
    # From the play, the task and the command line: for all nodes.
    assert sorted(files) == sorted(f"{healthy.PROVIDERS[number % 4]}-{number}" for number in range(COUNT))
    for own in files.values():
        unit = own[_drop_in.DROP_IN_PATH]["content"]
        assert "RestartSec=11" in unit and "TimeoutStopSec=33" in unit
        assert "KEEPER_HANG_SECONDS=12" in own["/etc/ringrift/start"]["content"]
    # From a group. The provider's path is only used if no orchestrator is found.
    assert found["vultr-1"]["user"] == "trainer" and found["hetzner-0"]["user"] == "root"
    # From a host, with a template that uses its observation. The vaulted token changes the generation but is not shown.
    assert 'RINGRIFT_ENV="nebius-6 by nebius-6"' in files["nebius-6"][managed_files.SETTINGS]["content"]
    assert "RINGRIFT_ENV" not in files["nebius-2"][managed_files.SETTINGS]["content"]
    assert "a vaulted token" not in out.read_text() and healthy.TOKEN not in out.read_text()


PAUSE = {"who": "anna on ctl", "why": "changing disks", "since": "2026-01-25T03:00:00Z"}
SAID = "anna on ctl since 2026-01-25T03:00:00Z: changing disks"


def drifted(nodes, number, **parts):
    """Let one node respond with the keeper of an earlier release, or with other given values."""
    place = nodes.folder / "answers" / healthy.address(number)
    answer = json.loads(place.read_text())
    if not parts:
        seen, keeper = answer["observation"], "/etc/ringrift/keeper"
        seen["written"]["files"][keeper] = seen["files"][keeper]["sha256"]
        seen["files"][keeper]["sha256"] = "0" * 64
    answer["observation"].update(parts)
    place.write_text(json.dumps(answer))


def test_a_paused_cluster_is_diagnosed_but_not_changed(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT)
    drifted(nodes, 6)
    drifted(nodes, 1, pause=PAUSE)
    done = nodes.play("diagnose")
    assert done["status"] == 0 and SAID in done["output"] and "PAUSED" in done["output"], done["output"]
    assert {module for _host, module in nodes.remote()} == {"node_info"}

    nodes.says("run_pause", {"done": [], "pause": PAUSE}, 1)
    done = nodes.play("stabilize")
    assert done["status"] != 0 and f"runs are paused by {SAID} (on vultr-1)." in done["output"]
    assert "Nothing was changed." in done["output"]
    assert {module for _host, module in nodes.remote()} == {"node_info", "run_pause"}
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    assert report["changes"] == {} and any(SAID in line for line in report["stopped"])
    # Nothing was changed, so the nodes are not observed again.
    assert not report["verified"] and report["after"]["connected"] == COUNT


def test_a_node_in_maintenance_only_gets_the_maintenance_file(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT, dead=(5,))
    drifted(nodes, 6)
    disk = healthy.observation("x", [], "x")["disk"]
    drifted(nodes, 6, disk={**disk, "used_percent": 99.0, "free_percent": 1.0})
    (tmp_path / "inventory" / "host_vars").mkdir()
    (tmp_path / "inventory" / "host_vars" / "vultr-5.yml").write_text("p2p_maintenance: a new disk\n")
    (tmp_path / "inventory" / "host_vars" / "nebius-6.yml").write_text("p2p_maintenance: '{{ 1 == 1 }}'\n")
    # Every running cluster has this note.
    mute = {"code": "REMOTE_HEALER", "until": time.strftime("%F", time.gmtime(time.time() + 7 * 86400)), "reason": "x"}
    (tmp_path / "inventory" / "group_vars" / "p2p.yml").write_text(json.dumps({"p2p_muted_findings": [mute]}))
    nodes.says("orchestrator_watch", {"changed": True, "done": ["began maintenance"]})
    nodes.says("cluster_health", {"reached": True, "connected_ids": []})
    done = nodes.run("playbook", str(fake_nodes.ROOT / "playbooks" / "stabilize.yml"), "-e", "p2p_fail_on=low")
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    changes = [call for call in nodes.remote() if call[1] not in ("node_info", "run_pause", "cluster_health")]
    assert changes == [[healthy.address(6), "orchestrator_watch"]], done["output"]
    assert report["changes"] == {"nebius-6": ["began maintenance"]}
    found = {item["node"]: item["evidence"] for item in report["after"]["findings"] if item["code"] == "MAINTENANCE"}
    assert found["vultr-5"] == ["a new disk", "suppressed findings: UNREACHABLE"]
    assert found["nebius-6"][:2] == ["no reason is given", "suppressed findings: DISK_LOW"]
    assert (report["after"]["connected"], report["after"]["expected"]) == (COUNT - 2, COUNT - 2)
    assert report["problems"] == [] and done["status"] == 0, done["output"]
    # A node outside the limit is not missing either.
    done = nodes.run("playbook", str(fake_nodes.ROOT / "playbooks" / "diagnose.yml"), "-l", "hetzner-0")
    assert "/5 quorum=" in done["output"].splitlines()[-1], done["output"]


def test_pause_and_resume_need_a_majority_of_the_voters(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT)
    pause = str(fake_nodes.ROOT / "playbooks" / "pause.yml")

    def answer(*numbers, **message):
        for number in numbers:
            nodes.says("run_pause", message, number)

    assert "p2p_pause_reason=WHY" in nodes.play("pause")["output"] and nodes.remote() == []
    answer(0, 1, 2, pause=PAUSE, done=[])
    answer(3, failed=True, msg="no space left")
    (tmp_path / "answers" / healthy.address(4)).unlink()
    done = nodes.run("playbook", pause, "-e", "p2p_pause_reason='changing disks'")
    assert done["status"] == 0 and f"Runs are paused by {SAID}" in done["output"], done["output"]
    # Ansible puts a prefix before the sentence.
    message = " ".join(done["output"].split()).replace("Task failed: ", "")
    assert "Not reached: lambda-3: no space left, hetzner-4: " in message
    # Workers get a copy, but only the voters count.
    assert len(nodes.remote()) == COUNT
    answer(2, failed=True, msg="no space left")
    done = nodes.run("playbook", pause, "-e", "p2p_pause_reason='changing disks'")
    assert done["status"] != 0 and "The pause is on 2 of 5 voters only, 3 are needed" in done["output"]

    answer(0, 1, 2, pause=None, done=["removed the pause"])
    done = nodes.play("resume")
    assert done["status"] == 0 and "No pause is left on 3 of 5 voters" in done["output"], done["output"]
    answer(2, failed=True, msg="no space left")
    assert nodes.play("resume")["status"] != 0


def test_a_run_without_leases_still_observes_all_nodes(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT)
    drifted(nodes, 6)
    holder = {"run_id": "theirs", "user": "bert", "controller": "lap", "machine_id": "m", "boot_id": "b"}
    held = {"holder": holder, "acquired_at": time.time(), "renewed_at": time.time(), "time_to_live": 3600}
    (tmp_path / "lease").write_text(json.dumps(held))
    done = nodes.play("stabilize")
    assert done["status"] != 0, done["output"]
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    assert "run theirs of bert on lap" in report["stopped"][0] and report["changes"] == {}
    assert report["after"]["connected"] == COUNT, done["output"]


def test_the_diff_of_a_lease_shows_its_holder(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT)
    drifted(nodes, 6)
    taken = {"before": "held by: nobody\n", "after": "held by: r\n"}
    nodes.says("restart_lease", {"changed": True, "held": True, "run_id": "r", "diff": taken})
    playbook = str(fake_nodes.ROOT / "playbooks" / "stabilize.yml")
    done = nodes.run("playbook", playbook, "-e", "p2p_timeout=1", "--check", "--diff")
    for where in ("localhost", "hetzner-0"):
        assert f"--- before: lease of restarts on {where}\n" in done["output"], done["output"]


ALONE = "- hosts: lambda\n  gather_facts: false\n  roles: [ringrift.p2p.lambda]\n"


def test_a_providers_role_skips_machines_that_no_longer_exist(tmp_path, monkeypatch):
    ended = "  lambda-old:\n    ssh_host: 192.0.2.200\n    ssh_user: root\n    status: terminated\n"
    hosts_file = healthy.hosts_file
    monkeypatch.setattr(healthy, "hosts_file", lambda count: hosts_file(count) + ended)
    nodes = fake_nodes.Nodes(tmp_path, COUNT)
    play = tmp_path / "play.yml"
    play.write_text(ALONE)
    drifted(nodes, 3)
    done = nodes.run("playbook", str(play), "-e", "p2p_timeout=1")
    asked = [host for host, module in nodes.remote() if module == "node_info"]
    # These nodes give no leases, so the run stops and doesn't observe again.
    assert asked.count(healthy.address(3)) == 1 and "192.0.2.200" not in asked, done["output"]
    # A play without a member of the cluster does nothing.
    play.write_text(ALONE.replace("hosts: lambda", "hosts: lambda-old"))
    done = nodes.run("playbook", str(play))
    assert done["status"] == 0 and "192.0.2.200" not in {host for host, _module in nodes.remote()}, done["output"]


def rounds(*leaders, down=None):
    """Samples for `cluster_health`, one per second. All nodes but one name these leaders one after the other."""
    names = [f"{healthy.PROVIDERS[number % 4]}-{number}" for number in range(COUNT)]
    return [
        {
            "time": beat,
            "nodes": {
                name: {
                    "time": beat,
                    "status": {
                        "node_id": name,
                        "role": "leader" if name == leader else "follower",
                        "leader_id": leader,
                        "peers": {peer: {"last_heartbeat": beat} for peer in names if peer not in (name, down)},
                    },
                }
                for name in names
                if name != down
            },
        }
        for beat, leader in enumerate(leaders, 1)
    ]


def test_during_an_election_the_cluster_is_watched_longer(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT)
    place = tmp_path / "answers" / healthy.address(1)
    answer = json.loads(place.read_text())
    leads = {"role": "leader", "roles_seen": ["follower", "leader"], "leader_id": "vultr-1"}
    answer["observation"]["view"].update(leads, leaders_seen=["hetzner-0", "vultr-1"])
    place.write_text(json.dumps(answer))

    def after(*leaders):
        nodes.says("cluster_health", {"rounds": rounds(*leaders)})
        done = nodes.play("diagnose")
        report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
        asked = [host for host, module in nodes.remote() if module == "cluster_health"]
        assert asked and set(asked) == {healthy.address(0)}, done["output"]
        findings = healthy.without_notes(report["before"]["findings"])
        return report["before"]["leader"], {item["code"] for item in findings}

    assert after(*["vultr-1"] * 4) == ("vultr-1", set())
    assert "LEADER_DISAGREEMENT" in after("vultr-1", "hetzner-0", "vultr-1")[1]


def one_is_down(nodes, number):
    """Keeps a node of the cluster down, while the others continue."""
    names = [f"{healthy.PROVIDERS[index % 4]}-{index}" for index in range(COUNT)]
    down = names[number]
    for index in range(COUNT):
        place = nodes.folder / "answers" / healthy.address(index)
        answer = json.loads(place.read_text())
        seen = answer["observation"]
        seen["view"]["peers"].pop(down, None)
        if seen["node_id"] == down:
            seen["view"].update(answers=False, error="connection refused", peers={})
            seen.update(processes=[], health=None, running=empty_record(RunningOrchestrator))
            seen["service"].update(active=False, pid=None, state="dead")
        place.write_text(json.dumps(answer))
    nodes.says("cluster_health", {"rounds": rounds(*["hetzner-0"] * 3, down=down)})
    nodes.says("restart_lease", {"held": True, "run_id": "r"})
    return down


def test_the_run_does_not_wait_for_nodes_that_it_does_not_restart(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT)
    one_is_down(nodes, 3)
    drifted(nodes, 3)
    playbook = str(fake_nodes.ROOT / "playbooks" / "stabilize.yml")
    settings = ("-e", "p2p_timeout=1 p2p_stable_for=0")
    nodes.run("playbook", playbook, *settings, "-e", "orchestrator_restart=false")
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    assert "cluster_health" not in {module for _host, module in nodes.remote()}
    assert not any("did not become healthy" in problem for problem in report["problems"]), report["problems"]
    nodes.run("playbook", playbook, *settings)
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    assert any("did not become healthy" in problem for problem in report["problems"]), report["problems"]


def test_a_worker_that_can_not_start_is_reported_and_the_run_is_unfinished(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT)
    broken = one_is_down(nodes, 6)
    cause = "did not come up: no module named aiohttp"
    nodes.says("orchestrator_service", {"failed": True, "failed_at": "start", "msg": cause}, 6)
    playbook = str(fake_nodes.ROOT / "playbooks" / "stabilize.yml")
    done = nodes.run("playbook", playbook, "-e", "p2p_timeout=1 p2p_stable_for=0")
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    (found,) = [item for item in report["after"]["findings"] if item["code"] == "NOT_STARTED"]
    assert found["node"] == broken and cause in found["evidence"][0]
    assert done["status"] != 0 and report["problems"] == [], done["output"]
    assert report["result"]["status"] == "unfinished"
    assert f"{broken} could not be started" in done["output"] and f"next     NOT_STARTED on {broken}" in done["output"]
    # The old files were restored, so the run counts as one without changes.
    assert " changed=0 " in done["output"].splitlines()[-1]


def test_recover_makes_a_new_list_of_voters_and_check_mode_changes_nothing(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT, dead=(2, 3, 4))
    file = tmp_path / "inventory" / "distributed_hosts.yaml"
    for number in (0, 1, 5, 6):
        place = tmp_path / "answers" / healthy.address(number)
        answer = json.loads(place.read_text())
        for name in ("nebius-2", "lambda-3", "hetzner-4"):
            answer["observation"]["view"]["peers"].pop(name, None)
        place.write_text(json.dumps(answer))
    nodes.says("restart_lease", {"held": True, "run_id": "r"})
    before = file.read_text()
    recover = ("playbook", str(fake_nodes.ROOT / "playbooks" / "recover.yml"), "-e", "p2p_timeout=1")
    survivors = ("-e", "p2p_survivors=hetzner-0,vultr-1")

    done = nodes.run(*recover, *survivors)
    assert done["status"] != 0 and "-e p2p_gone=nebius-2,lambda-3,hetzner-4" in done["output"], done["output"]
    assert {module for _host, module in nodes.remote()} == {"node_info"} and file.read_text() == before

    survivors += ("-e", "p2p_gone=nebius-2,lambda-3,hetzner-4")
    done = nodes.run(*recover, *survivors, "--check", "--diff")
    assert "+    p2p_voter_lost: true" in done["output"] and "may be lost" in done["output"], done["output"]
    assert file.read_text() == before
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    assert report["stopped"] == [], report["stopped"]

    nodes.run(*recover, *survivors)
    assert file.read_text().count("p2p_voter_lost: true") == 3 and file.read_text().count("p2p_voter: true") == 3
    assert [item.read_text() for item in file.parent.glob("*.bak")] == [before]
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    assert report["verified"] and any("p2p_voter_lost" in line for line in report["changes"]["controller"])
    assert report["after"]["expected"] == COUNT - 3


def test_without_ssh_to_enough_voters_only_workers_are_repaired(tmp_path):
    """The other nodes still receive heartbeats of these voters. Only SSH fails."""
    nodes = fake_nodes.Nodes(tmp_path, COUNT, dead=(2, 3, 4))
    drifted(nodes, 0)
    drifted(nodes, 6)
    nodes.says("restart_lease", {"held": True, "run_id": "r"})
    nodes.says("cluster_health", {"reached": True})
    playbook = str(fake_nodes.ROOT / "playbooks" / "stabilize.yml")
    nodes.run("playbook", playbook, "-e", "p2p_timeout=1")
    touched = {host for host, module in nodes.remote() if module in ("node_config", "other")}
    asked = {host for host, module in nodes.remote() if module == "restart_lease"}
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    assert healthy.address(6) in touched and healthy.address(0) not in touched, (nodes.remote(), report["problems"])
    assert asked == {healthy.address(number) for number in range(5)}
    assert any("hetzner-0 is skipped: SSH reaches 2 of 5" in line for line in report["problems"])

    # This run stops because another run has the lease of one voter.
    nodes.says("restart_lease", {"decision": "refuse", "failed": True, "msg": "held by run theirs"}, 1)
    nodes.run("playbook", playbook, "-e", "p2p_timeout=1")
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    assert report["changes"] == {} and any("held by run theirs" in line for line in report["stopped"]), report[
        "stopped"
    ]


@pytest.mark.parametrize(
    "given, message",
    [
        # A step fails unexpectedly. Wrong settings are refused earlier, without a report.
        ({"p2p_pause_seen": 5}, "refused"),
        ({"p2p_end": 5}, "roll_back"),
    ],
)
def test_every_run_writes_a_report(tmp_path, given, message):
    nodes = fake_nodes.Nodes(tmp_path, COUNT, dead=(0,))
    drifted(nodes, 6)
    nodes.says("restart_lease", {"held": True, "run_id": "r"})
    playbook = str(fake_nodes.ROOT / "playbooks" / "stabilize.yml")
    (tmp_path / "broken.json").write_text(json.dumps({"p2p_timeout": 1, **given}))
    done = nodes.run("playbook", playbook, "-e", f"@{tmp_path}/broken.json")
    assert done["status"] != 0
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    assert any(message in line for line in report["stopped"]), (report["stopped"], done["output"])
    assert not report["reached"] and report["before"]["connected"] >= COUNT - 1


def test_a_rollback_restores_the_nodes_and_the_hosts_file(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT)
    file = tmp_path / "inventory" / "distributed_hosts.yaml"
    before, backup = file.read_text(), tmp_path / "before.bak"
    backup.write_text(before)
    file.write_text(before + "# by the run\n")
    hosts_file = {"backup": str(backup), "digest": hashlib.sha256(file.read_bytes()).hexdigest()}
    done = {"nebius-6": ["wrote generation n"], "controller": ["hosts file"]}
    first, second = "20260101T000000.000000Z", "20260102T000000.000000Z"
    for run, changes in ((first, {"vultr-5": ["wrote"]}), (second, done)):
        (tmp_path / "reports" / run).mkdir(parents=True)
        report = {"run": {"id": run, "check_mode": False, "hosts_file": hosts_file}, "changes": changes}
        (tmp_path / "reports" / run / "report.json").write_text(json.dumps(report))
    nodes.says("restart_lease", {"held": True, "run_id": "r"})
    back = {"changed": True, "previous": "n", "generation": "o", "done": ["rolled back from generation n to o"]}
    back["done_kinds"] = [{"kind": "files_restored", "subject": None}]
    nodes.says("node_config", {**back, "runs": [second, second]}, 6)
    # This node gives the same answer when it only gets the hosts file, so that answer reports no change.
    nodes.says("node_config", {"previous": "n", "generation": "o", "runs": [first, first]}, 5)
    playbook = ("playbook", str(fake_nodes.ROOT / "playbooks" / "rollback.yml"), "-e", "p2p_timeout=1")

    done = nodes.run(*playbook, "--check", "--diff")
    assert "restored the previous files of nebius-6\n" in done["output"], done["output"]
    assert "-# by the run" in done["output"]
    assert file.read_text() != before
    nodes.says("node_config", {**back, "runs": [first, first]}, 5)
    done = nodes.run(*playbook, "--check", "-e", f"p2p_run={first}")
    assert "restored the previous files of nebius-6, vultr-5\n" in done["output"], done["output"]
    nodes.run(*playbook)
    assert file.read_text() == before


def test_each_cause_is_shown_once_and_a_node_in_maintenance_is_none(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT, dead=(4,))
    answer, resting = tmp_path / "answers" / healthy.address(5), tmp_path / "answers" / healthy.address(6)
    sick = json.loads(answer.read_text())
    name = sick["observation"]["node_id"]
    sick["observation"].update(
        processes=[], running=empty_record(RunningOrchestrator), view=None, health=None, health_error="refused"
    )
    answer.write_text(json.dumps(sick))
    resting.unlink()
    hosts = tmp_path / "inventory" / "distributed_hosts.yaml"
    hosts.write_text(
        hosts.read_text().replace(f"{healthy.address(6)}\n", f"{healthy.address(6)}\n    p2p_maintenance: true\n")
    )
    done = nodes.play("diagnose")
    assert done["status"] == 0, done["output"]
    blocks = re.findall(r"^[A-Z]+ +(\S+) +((?:SERVICE_DOWN|UNREACHABLE)\S*)$", done["output"], re.MULTILINE)
    assert sorted(blocks) == [("hetzner-4", "UNREACHABLE.connected"), (name, "SERVICE_DOWN")], done["output"]
    assert "no orchestrator process\n         refused\n" in done["output"]
    assert "MAINTENANCE.by_setting (nebius-6)" in done["output"]


def test_a_node_that_nobody_hears_costs_one_more_call(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, COUNT)
    for number in range(COUNT):
        place = tmp_path / "answers" / healthy.address(number)
        answer = json.loads(place.read_text())
        answer["observation"]["view"]["peers"].pop("nebius-6", None)
        place.write_text(json.dumps(answer))
    done = nodes.play("diagnose")
    assert done["status"] == 0, done["output"]
    calls = collections.Counter(host for host, _module in nodes.remote())
    assert sorted(calls.values()) == [1] * (COUNT - 1) + [2], calls
    report = json.loads((tmp_path / "reports" / "latest" / "report.json").read_text())
    assert [item["code"] for item in report["after"]["findings"] if item["node"] == "nebius-6"] == ["NOT_HEARD"]


def with_a_worker_down_and_a_node_unheard(folder):
    """Nodes of which nebius-6 is down, and nobody has heard vultr-5 yet. Acts on them succeed."""
    nodes = fake_nodes.Nodes(folder, COUNT)
    for number, item in enumerate(healthy.down(healthy.cluster(healthy.hosts_file(COUNT)), "nebius-6").values()):
        item["observation"]["view"]["peers"].pop("vultr-5", None)
        (folder / "answers" / healthy.address(number)).write_text(json.dumps(item))
    nodes.says("restart_lease", {"held": True, "run_id": "r"})
    started = {"changed": True, "done": ["started the orchestrator"], "started_after": 1.0, "joined_after": 1.0}
    nodes.says("orchestrator_service", started)
    return nodes


def repair(nodes, *words):
    playbook = str(fake_nodes.ROOT / "playbooks" / "stabilize.yml")
    done = nodes.run("playbook", playbook, "-e", "p2p_window=180 p2p_timeout=1", *words)
    return done["output"], json.loads((nodes.folder / "reports" / "latest" / "report.json").read_text())


def test_a_worker_that_is_down_starts_after_the_wait_for_heartbeats(tmp_path):
    nodes = with_a_worker_down_and_a_node_unheard(tmp_path)
    output, report = repair(nodes)
    before_start = nodes.remote()[: nodes.remote().index([healthy.address(6), "orchestrator_service"])]
    assert before_start.count([healthy.address(0), "node_info"]) == 2, output
    assert report["changes"]["nebius-6"] == ["started the orchestrator"]
    assert not (tmp_path / "lease").exists()
