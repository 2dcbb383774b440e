# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan for a cluster whose machines are all empty, and for the pass that starts them."""

import typing as t

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.process import fingerprint
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import launch
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._request import Request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _features
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _plan_file, _report, _result
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request._controller import Code, Controller, LocalLeader
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request._saved_trainings import SavedTrainings, Sources
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.resume import _fulfilment
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.steps import _write_report
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _second_pass
from ansible_collections.ringrift.p2p.tests.support import acts, healthy, partial, report_cases
from ansible_collections.ringrift.p2p.tests.support.broken_nodes import empty

MAC, LINUX, VOTER, GPU = "mac-studio", "hetzner-0", "vultr-1", "lambda-3"
NODES = list(healthy.cluster(healthy.hosts_file(4, 3)))
ORIGIN = {"url": "https://example.invalid/a.git", "has_credential": False, "subfolder": "ai-service"}
CODE = Code({**ORIGIN, "required_python": ">=3.11"}, "a" * 40, _features.TODAY)
PYTHON = {"path": "/usr/bin/python3", "version": "3.12.1", "torch_folder": None}
FILE, TOKEN = "/home/admin/token", "of-the-new-cluster"
CONTROLLER = Controller(token_file=FILE, code=CODE)
WITH_TOKEN = CONTROLLER._replace(tokens={FILE: TOKEN}, is_token_unused=True)
THIS_MAC = LocalLeader(MAC, False, False, "/ringrift/ai-service", "/ringrift/ai-service/venv/bin/python", (), ())


def hosts(leader=LINUX, voters=None):
    lines = [f"preferred_leader: {leader}", f"p2p_voters: [{', '.join(voters or [leader, *NODES[1:3]])}]", "hosts:"]
    for number, name in enumerate([*NODES, MAC] if leader == MAC else NODES):
        role = "role: coordinator" if name == leader else "gpu: RTX 4090" if name == GPU else "gpu: none"
        lines += [f"  {name}:", f"    ssh_host: 100.64.0.{number + 1}", f"    tailscale_ip: 100.64.0.{number + 1}"]
        lines.append(f"    {role}")
    return "\n".join(lines) + "\n"


@pytest.fixture
def rented():
    observed = empty(healthy.cluster(healthy.hosts_file(4, 3)), *NODES)
    for number, name in enumerate(NODES):
        seen = observed[name]["observation"]
        machine = {"missing_programs": [], "pythons": [PYTHON], "is_unfinished": False, "unknown_files": []}
        seen["orchestrator"]["empty_machine"], seen["addresses"] = machine, [f"100.64.0.{number + 1}/32"]
    return observed


def install(observed, *names):
    for name in names:
        software = observed[name]["observation"]["orchestrator"]
        software.update(kind="field", present=True, empty_machine=None, base_python=PYTHON["path"])
        software.update(has_access_policy=True, path="/root/ringrift/ai-service", revision=CODE.commit)
        software["engines"]["pysyncobj"], software["modes"]["raft"] = "0.3", "true"
    return observed


def set_up(observed, text=None, controller=CONTROLLER, task="setup", scope=None, **inputs):
    inputs.update(controller=controller, request=Request(task))
    return healthy.judge(text or hosts(), scope or list(observed), observed, **inputs)


def test_the_machines_get_the_controllers_code_and_the_cluster_a_token(rented):
    plan = set_up(rented)
    assert {name: item["revision"] for name, item in plan["installations"].items()} == dict.fromkeys(NODES, CODE.commit)
    assert plan["founding"] == {"new_token_file": FILE, "mac": None}
    assert not (plan["waves"] or plan["lease"])


@pytest.mark.parametrize(
    ("lines", "edits"),
    [
        ([], {"training_enabled": True}),
        (["role: gpu_selfplay"], {}),
        (["training_enabled: false", "ringrift_path: ~/ringrift/ai-service/"], {}),
        (["role: gpu_selfplay", "ringrift_path: ~/code"], {"ringrift_path": "/home/ubuntu/code/ai-service"}),
        (
            ["role: gpu_selfplay", "provider: runpod"],
            {"ssh_user": "root", "ringrift_path": "/workspace/ringrift/ai-service"},
        ),
        (["role: gpu_selfplay", "provider: vultr", "ssh_user: root"], {}),
        (["role: gpu_selfplay", "provider: vultr", "ssh-user: root"], {}),
    ],
)
def test_a_new_entry_gets_what_ringrift_needs_to_train_there_and_to_fetch_the_model(rented, lines, edits):
    text = hosts().replace("gpu: RTX 4090", "\n    ".join(["gpu: RTX 4090", *lines]))
    rented[GPU]["observation"]["orchestrator"]["path"] = None
    assert set_up(rented, text)["edits"].get(GPU, {}) == edits


def test_the_first_start_switches_work_on_without_a_soak(rented):
    def given(*_node):
        return ({"orchestrator_autostart": True}, [])

    plan = set_up(install(rented, *NODES), controller=WITH_TOKEN, installed={}, given=given)
    assert sorted(plan["configure"]) == sorted(NODES)
    for work in plan["nodes"].values():
        assert "RINGRIFT_TRAINING_AUTOSTART=true" in str(work["files"]).replace('"', "")
        assert not work["changes"]


@pytest.mark.parametrize(("torch_folder", "seconds"), [("/opt/conda/lib", 175), (None, 295)])
def test_the_estimate_includes_the_installation(rented, torch_folder, seconds):
    rented[GPU]["observation"]["orchestrator"]["empty_machine"]["pythons"] = [{**PYTHON, "torch_folder": torch_folder}]
    settings = {**healthy.SETTINGS, "p2p_window": 180, "p2p_stable_for": 10}
    assert _plan_file._estimate_time([], {**set_up(rented), "act": False}, settings, {})["seconds"] == seconds


def test_the_first_advice_is_the_set_up(rented):
    plan = set_up(rented, task="diagnose", seen_lately=NODES)
    assert plan["required_step"]["request"] == {"task": "setup"}
    severe = {item["cause_name"] for item in plan["before"]["findings"] if item["severity"] in ("critical", "high")}
    assert severe == {"NO_ORCHESTRATOR.new"}


def test_one_list_has_all_that_only_the_operator_can_do(rented):
    rented[VOTER]["observation"]["addresses"] = []
    rented[LINUX]["observation"]["overlay"]["addresses"] = ["100.64.0.77"]
    rented[LINUX]["observation"]["addresses"] = ["100.64.0.77/32"]
    machine = rented[GPU]["observation"]["orchestrator"]["empty_machine"]
    machine.update(missing_programs=["lsof"], pythons=[{**PYTHON, "version": "3.10.2"}])
    rented[NODES[2]] = {"unreachable": True, "msg": "no route"}
    mac = THIS_MAC._replace(obstacles=["its agent can't start"], leftovers=["it has saved peers"])
    controller = CONTROLLER._replace(leader=mac, tokens={FILE: "former"})
    plan = set_up(rented, hosts(MAC, NODES[:3]), controller)
    commands = [line for line in plan["refusals"] if ": Run `ansible '<node>' " in line]
    assert ["tailscale up" in commands[0], "install -y lsof" in commands[1]] == [True, True]
    assert [line for line in plan["refusals"] if line not in commands] == [
        "4 of 4 machines are not ready.",
        f"{NODES[2]}: it can't be checked: no route.",
        f"{LINUX}: its tailscale_ip in the hosts file, 100.64.0.1, is not its Tailscale address.",
        f"{VOTER}: it is not on Tailscale, and RingRift only listens there.",
        f"{GPU}: it lacks lsof.",
        f"the hosts file: p2p_voters lacks the leader. Add {MAC}.",
        f"{MAC}: its agent can't start.",
        f"{MAC}: it has saved peers.",
        f"{MAC}: {FILE} may have a former cluster's token, which must not be reused. Move it away.",
    ]
    assert not (plan["act"] or "installations" in plan or "founding" in plan)


@pytest.mark.parametrize(
    ("inputs", "reason"),
    [
        ({"controller": CONTROLLER._replace(code=CODE._replace(problem="it is not pushed"))}, "it is not pushed"),
        ({"controller": CONTROLLER._replace(code=None)}, "no repository is known"),
        ({"controller": CONTROLLER._replace(token_error="the file can't be created")}, "can't be created"),
        ({"text": hosts(MAC)}, "it is to lead, but does not respond"),
        ({"maintenance": {LINUX: "not yet"}}, "first run has to include it"),
        (
            {
                "text": hosts(MAC),
                "controller": WITH_TOKEN._replace(leader=THIS_MAC),
                "given": healthy.given_with(orchestrator_cluster_token="another"),
            },
            "differs from orchestrator_cluster_token",
        ),
    ],
)
def test_a_cluster_that_could_not_start_is_refused(rented, inputs, reason):
    assert reason in " ".join(set_up(rented, **inputs)["refusals"])


def test_a_token_on_a_machine_is_never_overwritten(rented):
    rented[GPU]["observation"]["token"] = {"configured": True, "fingerprint": fingerprint("former")}
    assert f"{GPU}: it has another token" in " ".join(set_up(rented)["refusals"])


def test_the_vaults_token_needs_no_file_on_a_linux_controller(rented):
    plan = set_up(rented, given=healthy.given_with(orchestrator_cluster_token=TOKEN))
    assert plan["founding"]["new_token_file"] is None


def test_this_mac_gets_an_agent_that_names_the_tokens_file(rented):
    start = set_up(rented, hosts(MAC), CONTROLLER._replace(leader=THIS_MAC))["founding"]["mac"]
    assert (start["has_agent"], start["token_file"]) == (False, FILE)
    assert start["peers"] == ["100.64.0.2:8770", "100.64.0.3:8770"]


def test_what_an_interrupted_set_up_has_left_is_no_former_cluster(rented):
    controller = WITH_TOKEN._replace(leader=THIS_MAC._replace(leftovers=["it has saved peers"]))
    plan = set_up(install(rented, LINUX, VOTER), hosts(MAC), controller)
    assert sorted(plan["installations"]) == sorted(NODES[2:])
    assert plan["founding"]["new_token_file"] is None
    assert plan["waves"] == []


def test_the_leader_starts_first_and_new_nodes_start_without_raft(rented):
    plan = set_up(install(rented, *NODES), controller=WITH_TOKEN, installed={})
    assert plan["waves"] == [[LINUX], sorted(NODES[1:])]
    assert [name for name in NODES if plan["nodes"][name]["planned"]["without_raft"]] == NODES
    assert all(launch.TOKEN_FILE in work["secrets"] for work in plan["nodes"].values())
    assert TOKEN not in repr(plan)
    assert "RAFT_ELECTS" not in {finding["code"] for finding in plan["before"]["findings"]}


def test_the_second_check_precedes_the_macs_start_and_plans_for_it_as_the_leader(rented):
    for item in install(rented, *NODES).values():
        item["observation"]["orchestrator"]["version"] = "main@aaaaaaa"
    controller = WITH_TOKEN._replace(leader=THIS_MAC._replace(next_version="main@aaaaaaaaa"))
    plan = set_up(rented, hosts(MAC), controller, installed={})
    assert (plan["mac_start"]["name"], plan["mac_start"]["token_file"]) == (MAC, FILE)
    assert plan["waves"] == [sorted(NODES)]
    for work in plan["nodes"].values():
        assert work["planned"]["without_raft"]
        assert work["fetches"]["id_length"] == 9


def test_nothing_starts_if_the_macs_token_could_not_be_created(rented):
    plan = set_up(install(rented, *NODES), hosts(MAC), CONTROLLER._replace(leader=THIS_MAC), installed={})
    assert plan["refusals"] == [f"No node was started, because the leader {MAC} does not run."]
    assert "mac_start" not in plan


def test_only_a_node_that_has_never_started_ignores_the_command_of_a_running_process(rented):
    def first_starts(plan):
        entries = (entry for work in plan["nodes"].values() for entry in work["files"])
        return [entry["command_of"]["is_first_start"] for entry in entries if "command_of" in entry]

    assert first_starts(set_up(install(rented, *NODES), controller=WITH_TOKEN, installed={})) == [True] * len(NODES)
    rented[GPU]["observation"]["service"]["installed"] = True
    assert first_starts(set_up(rented, controller=WITH_TOKEN, installed={})).count(False) == 1


def test_no_node_starts_if_the_leaders_installation_has_failed(rented):
    failed = {LINUX: {"failed": True, "cause": "disk", "msg": "full"}}
    plan = set_up(install(rented, *NODES[1:]), controller=WITH_TOKEN, installed=failed)
    assert plan["refusals"] == [f"No node was started, because the leader {LINUX} does not run."]


@pytest.mark.parametrize(("token", "is_installed"), [(healthy.TOKEN, True), ("former", False)])
def test_a_machine_for_a_running_cluster_needs_that_clusters_token(rented, token, is_installed):
    observed = {**healthy.today(healthy.cluster(healthy.hosts_file(4, 3))), GPU: rented[GPU]}
    observed[LINUX]["observation"]["orchestrator"].update(origin=CODE.origin, revision=CODE.commit)
    plan = set_up(observed, controller=Controller({FILE: token}), task="stabilize")
    assert ("installations" in plan) == is_installed
    assert is_installed or plan["refused"][GPU] == ["the controller does not have the cluster's token"]


def test_the_controllers_token_changes_no_running_node():
    text = healthy.hosts_file(4, 3)
    observed = healthy.with_token(healthy.cluster(text))
    assert not set_up(observed, text, Controller({FILE: healthy.TOKEN}), "stabilize")["act"]


@pytest.mark.parametrize(
    ("fault", "detail"),
    [
        (None, None),
        ({"version": "main@bbbbbbb"}, "it runs main@bbbbbbb, and the leader main@aaaaaaa"),
        ({"leaders_seen": []}, f"it does not follow {LINUX}"),
        ({}, "it was not seen to refuse a request without the token"),
    ],
)
def test_the_set_up_is_only_done_on_a_full_member(rented, fault, detail):
    text = healthy.hosts_file(4, 3)
    final = healthy.cluster(text)
    plan = {**healthy.judge(text, NODES, final), "is_new_cluster": True}
    for name, item in final.items():
        item["observation"]["view"]["version"], item["observation"]["requires_token"] = "main@aaaaaaa", {name: True}
        item["observation"]["orchestrator"]["base_python"] = PYTHON["path"]
    final[GPU]["observation"]["view"].update(fault or {})
    final[GPU]["observation"]["requires_token"][GPU] = fault != {}
    checks = {
        name: {
            "p2p_observed": {"observation": partial.observation(install(rented, name)[name]["observation"])},
            "p2p_observed_again": {"observation": partial.observation(final[name]["observation"])},
        }
        for name in NODES
    }
    progress = _fulfilment.progress(acts.state(plan, hosts=checks, task="setup", p2p_judged_again=plan))
    assert [why["detail"] for why in progress["remaining"].values() if why["detail"]] == [detail] * bool(detail)


def report_of(changes=(), **run):
    plan = healthy.judge(healthy.hosts_file(4, 3), NODES, healthy.cluster(healthy.hosts_file(4, 3)))
    return _report.build(plan["before"], None, dict(changes), {**report_cases.RUN, **run}, cluster=plan["cluster"])


def test_the_last_report_covers_both_passes_and_a_failed_installation_fails_the_run():
    first = report_of({VOTER: ["repaired"]}, id="first", lasting=[VOTER])
    state = acts.state({}, hosts={GPU: {"__p2p_installed": {"folder": "/a", "failed": True, "msg": "full"}}})
    whole = _second_pass.with_first_pass(report_of({LINUX: ["started"]}), first, state)
    assert whole["changes"] == {LINUX: ["started"], VOTER: ["repaired"]}
    assert whole["run"]["first_run"] == "first"
    assert _result.status(whole) == "failed"


@pytest.mark.parametrize("remaining", [{}, {GPU: {"reason": "jobs", "detail": "a training"}}])
def test_a_repair_that_is_not_done_exits_with_an_error(remaining):
    report = report_of(progress={"goals": [], "nodes": [GPU], "remaining": remaining})
    assert bool(_write_report._reasons_to_fail(report, {})) == bool(remaining)


def test_a_container_without_the_device_gets_no_command_that_cannot_work(rented):
    observation = rented[GPU]["observation"]
    observation.update(init="other", addresses=[], overlay={**observation["overlay"], "lacks_tun": True})
    (refusal,) = set_up(rented, hosts(MAC), CONTROLLER._replace(leader=THIS_MAC))["refusals"][1:]
    assert refusal.startswith(f"{GPU}: it lacks /dev/net/tun") and "no work from the queue" in refusal


def test_the_url_that_the_operator_has_to_replace_is_shown(rented):
    refusals = set_up(rented, hosts(MAC), CONTROLLER._replace(leader=THIS_MAC, code=None))["refusals"]
    assert "/ringrift/ai-service" in refusals[1]
    assert "Run `ansible-playbook ringrift.p2p.setup -e orchestrator_repository=<url>`" in refusals[1]


def plan_training_beside_a_checkout(observed: dict[str, t.Any], code: Code) -> dict[str, t.Any]:
    """Return the plan for one machine without a cluster, on which the operator has cloned another commit."""
    install(observed, GPU)[GPU]["observation"]["orchestrator"].update(origin=CODE.origin, base_python=None)
    entry = {"node": GPU, "source": "a", "is_series": False, "iterations": 5, "options": [], "revision": ""}
    point = {**healthy.STARTING_POINT, "kind": "network", "path": "/a"}
    saved = SavedTrainings(sources={"lane": Sources(None, point, None)})
    text = f"hosts:\n  {GPU}: {{ssh_host: 192.0.2.1, gpu: RTX 4090}}\n"
    inputs = {"settings": {"p2p_trainings": {"lane": entry}}, "trainings": saved, "has_cluster": False}
    plan = set_up({GPU: observed[GPU]}, text, CONTROLLER._replace(code=code), "stabilize", **inputs)
    assert not plan["before"]["has_cluster"]
    return plan["trainings"]


def test_a_training_without_a_cluster_gets_the_controllers_commit(rented: dict[str, t.Any]) -> None:
    plan = plan_training_beside_a_checkout(rented, CODE._replace(commit="b" * 40))
    assert plan["starts"][GPU]["entry"]["version"]["commit"] == "b" * 40


def test_a_training_without_a_cluster_needs_a_pushed_commit(rented: dict[str, t.Any]) -> None:
    plan = plan_training_beside_a_checkout(rented, CODE._replace(commit="b" * 40, problem="it is not pushed"))
    assert not plan["starts"]
    assert "it is not pushed" in plan["lines"][0]
