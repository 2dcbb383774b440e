# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Today's leader only gives work to its own version text, and no task leaves a worker with another one."""

import json
import plistlib

import pytest
from ansible.errors import AnsibleConnectionFailure
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import probe_runner, software
from ansible_collections.ringrift.p2p.plugins.module_utils._release import checkout
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import MissingPackages, ReleaseError
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import (
    RAFT_VARIABLE,
    TOKEN_FILE,
    WORK_SWITCHES,
)
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import _mac_code
from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import controller, machine
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import MAC
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac
from ansible_collections.ringrift.p2p.tests.simulation.sequences.operating import at_work

pytestmark = pytest.mark.slow


@pytest.fixture(name="operator")
def operator_on_the_mac():
    with at_work() as operator:
        Mac(operator.cluster)
        yield operator


def play(operator, words):
    return operator.type(f"ansible-playbook playbooks/{words}")


def causes(run):
    return {(item["cause_name"], item["node"]) for item in run.report["after"]["findings"] if item["code"] == "NO_WORK"}


def versions(operator):
    return {operator.cluster.version_of(name) for name in (*operator.workers, *operator.cluster.leaders())}


def status(run):
    return run.report["result"]["status"]


def restart_by_hand(operator, name):
    with operator.cluster.machines[name].entered():
        operator.cluster.machines[name].service.restart()
    operator.cluster.sleep(600)


def refusing(operator, errors):
    """While this is entered, each of these nodes raises its error when it has downloaded a commit."""
    fetch = checkout.Checkout.fetch

    def refuse(*arguments, **options):
        moves = fetch(*arguments, **options)
        if operator.cluster.current.name in errors:
            raise errors[operator.cluster.current.name]
        return moves

    return simulated.replaced([(checkout.Checkout, "fetch", refuse)])


def lacking(command):
    return MissingPackages("its requirements are not met", "aiohttp is 3.1", command)


@pytest.mark.parametrize("change", [{"branch": "HEAD"}, {"branch": "other"}, {"id_length": 7}])
def test_a_repair_gives_a_worker_on_the_right_commit_the_leaders_text(operator, change):
    worker = operator.workers[0]
    vars(operator.cluster.machines[worker]).update(change)
    restart_by_hand(operator, worker)
    others = {name: pid for name, pid in operator.processes().items() if name != worker}
    check = play(operator, "diagnose.yml")
    assert causes(check) == {("NO_WORK.other_branch", worker)}
    run = play(operator, "stabilize.yml")
    assert (status(run), causes(run), versions(operator)) == ("done", set(), {"main@aaaaaaaaa"})
    assert others.items() <= operator.processes().items()
    assert not play(operator, "stabilize.yml").report["changes"]


def test_a_stopped_node_starts_with_the_leaders_text(operator):
    node = operator.cluster.machines[operator.workers[0]]
    node.branch, node.id_length = "HEAD", 7
    with node.entered():
        node.service.stop()
    operator.cluster.sleep(600)
    assert status(play(operator, "stabilize.yml")) == "done"
    assert versions(operator) == {"main@aaaaaaaaa"}


@pytest.mark.parametrize("branch", ["main", "release"])
def test_an_update_to_a_commit_and_its_undo_keep_the_leaders_branch(operator, branch):
    cluster = operator.cluster
    cluster.mac.branch = branch
    cluster.mac.load()
    cluster.machines[operator.workers[1]].id_length = 7
    commit = operator.push()
    run = play(operator, f"update.yml -e orchestrator_revision={commit}")
    assert (status(run), causes(run), versions(operator)) == ("done", set(), {f"{branch}@{commit[:9]}"})
    undo = operator.type(run.undo)
    assert (status(undo), causes(undo), versions(operator)) == ("done", set(), {f"{branch}@aaaaaaaaa"})


def test_a_limited_update_goes_on_and_says_who_is_idle(operator):
    worker, commit = operator.workers[0], operator.push()
    operator.cluster.mac.has_edits = True
    run = play(operator, f"update.yml -l {worker}")
    assert (status(run), causes(run)) == ("done", set())
    assert any(line.startswith(f"idle     {worker}: no work from the leader {MAC}") for line in run.plan_lines)
    operator.cluster.mac.has_edits = False
    check = play(operator, "diagnose.yml")
    assert causes(check) == {("NO_WORK.other_version", worker)}
    operator.follow(check)
    assert versions(operator) == {f"main@{commit[:9]}"}


def test_a_worker_that_is_behind_gets_the_leaders_commit_and_no_newer_one(operator):
    behind, commit = operator.workers[0], operator.push()
    with refusing(operator, {behind: ReleaseError("it has local changes")}):
        assert status(play(operator, "update.yml")) == "unfinished"
    assert operator.cluster.mac.commit == commit
    operator.push()
    check = play(operator, "diagnose.yml")
    assert causes(check) == {("NO_WORK.other_version", behind)}
    operator.follow(check)
    assert versions(operator) == {f"main@{commit[:9]}"}


@pytest.mark.parametrize("by_id", [True, False], ids=["undo", "plain rollback"])
def test_the_rollback_of_a_late_worker_leaves_the_leader_with_the_other_nodes(operator, by_id):
    late, commit = operator.workers[0], operator.push()
    with refusing(operator, {late: ReleaseError("it has local changes")}):
        play(operator, "update.yml")
    run = play(operator, f"update.yml -l {late}")
    undo = operator.type(run.undo) if by_id else play(operator, "rollback.yml")
    assert late not in operator.on(commit)
    assert (operator.cluster.mac.commit == commit) == bool(operator.on(commit)), operator.transcript()
    assert status(undo) == "done"


def test_a_busy_worker_does_not_hold_the_leader_back(operator):
    operator.start_training(operator.workers[1])
    commit = operator.push()
    run = play(operator, "update.yml")
    assert list(run.report["run"]["progress"]["remaining"]) == [operator.workers[1]]
    assert operator.cluster.mac.commit == commit


@pytest.mark.parametrize("option", ["", " --check"])
def test_an_update_that_the_mac_cannot_follow_changes_nothing(operator, option):
    operator.push()
    operator.cluster.mac.has_edits = True
    before = operator.configuration(), operator.processes()
    run = play(operator, f"update.yml{option}")
    assert status(run) == "refused"
    assert "uncommitted edits" in " ".join(run.report["run"]["refusal"])
    assert (operator.configuration(), operator.processes()) == before


def test_another_controller_cannot_update_the_whole_cluster(operator):
    operator.push()
    operator.cluster.mac.is_controller = False
    run = play(operator, "update.yml")
    assert status(run) == "refused"
    assert f"Run this in a terminal on {MAC}" in run.report["next"]["why"]


def test_a_managed_leader_that_cannot_follow_refuses_the_update():
    with at_work(leader="hetzner-0") as operator:
        operator.push()
        with refusing(operator, {"hetzner-0": ReleaseError("it has local changes")}):
            run = play(operator, "update.yml")
        assert (status(run), run.report["changes"]) == ("refused", {})
        assert "it has local changes" in " ".join(run.report["run"]["refusal"])


def test_a_leader_whose_check_loses_its_connection_refuses_the_update(monkeypatch):
    run_module = controller.Run._module

    def disconnect(run, task, arguments):
        if task.node == "hetzner-0" and task.action.endswith("orchestrator_checkout"):
            raise AnsibleConnectionFailure("Connection reset by peer")
        return run_module(run, task, arguments)

    with at_work(leader="hetzner-0") as operator:
        operator.push()
        monkeypatch.setattr(controller.Run, "_module", disconnect)
        run = play(operator, "update.yml")
    assert (status(run), run.report["changes"]) == ("refused", {})
    assert "Connection reset by peer" in " ".join(run.report["run"]["refusal"])


def test_the_earlier_version_is_updated_without_its_leader():
    with at_work(earlier=True) as operator:
        Mac(operator.cluster).has_edits = True
        commit = operator.push()
        play(operator, "update.yml")
        assert operator.on(commit) == list(operator.nodes)


def test_missing_packages_have_one_step_for_the_nodes_and_the_mac(operator):
    operator.push()
    operator.cluster.mac.missing_packages = lacking("mac-pip install aiohttp")
    errors = {
        name: lacking(f"{'a' if name in operator.voters else 'b'}-pip install aiohttp") for name in operator.nodes
    }
    with refusing(operator, errors):
        run = play(operator, "update.yml")
    step = run.report["next"]
    assert (status(run), run.report["changes"]) == ("refused", {})
    assert "`mac-pip install aiohttp`" in step["why"]
    assert "no undo restores" in step["why"]
    assert step["command"].startswith(f"ansible {','.join(operator.nodes)} -b -m shell")
    assert all(f"{name}-pip install aiohttp" in step["command"] for name in "ab")


def test_a_worker_that_lacks_packages_is_skipped_with_its_command(operator):
    worker, commit = operator.workers[0], operator.push()
    with refusing(operator, {worker: lacking("pip install aiohttp")}):
        run = play(operator, "update.yml")
    assert operator.cluster.mac.commit == commit
    assert run.report["next"]["command"] == f"ansible {worker} -b -m shell -a 'pip install aiohttp'"


@pytest.mark.parametrize("text", ["{{{ 6 * 7 }}", r"chdir=\x7b\x7b6*7\x7d\x7d"])
def test_a_nodes_command_that_ansible_would_render_is_not_offered(operator, text):
    operator.push()
    with refusing(operator, {operator.workers[0]: lacking(f"pip install {text}")}):
        run = play(operator, "update.yml")
    assert "pip install" not in run.report["next"]["command"]
    assert "aiohttp is 3.1" in run.report["run"]["progress"]["remaining"][operator.workers[0]]["detail"]


def test_the_undo_of_an_update_keeps_its_repairs_and_can_be_repeated(operator):
    before = operator.configuration()
    operator.push()
    run = play(operator, "update.yml")
    files = {name: paths for name, (_commit, paths) in operator.configuration().items()}
    assert status(operator.type(run.undo)) == "done"
    assert operator.configuration() == {name: ("a" * 36 + "0000", paths) for name, paths in files.items()}
    assert not operator.type(run.undo).report["changes"]
    assert not play(operator, "stabilize.yml").report["changes"]
    assert status(play(operator, "rollback.yml")) == "done"
    assert operator.configuration() == before


def test_the_undo_of_an_update_that_has_switched_raft_off_includes_the_voters(operator):
    def with_raft(node, probe=software.orchestrator):
        found = probe(node)
        found["engines"]["pysyncobj"] = "0.3.17"
        found["modes"]["raft"] = node.environment.get(RAFT_VARIABLE, "true")
        return found

    probes = tuple(
        item._replace(run=with_raft) if item.name == "orchestrator" else item for item in probe_runner.PROBES
    )
    with simulated.replaced([(probe_runner, "PROBES", probes)]):
        operator.push()
        run = play(operator, "update.yml")
        without_raft = [
            name for name in operator.voters if RAFT_VARIABLE in operator.cluster.listener(name).environment
        ]
        assert without_raft
        assert status(operator.type(run.undo)) == "done"
    assert operator.on("a" * 36 + "0000") == list(operator.nodes)
    assert all(operator.cluster.listener(name).environment[RAFT_VARIABLE] == "false" for name in without_raft)


@pytest.mark.parametrize("change", [{"has_edits": True}, {"moved_to": None}])
def test_an_undo_that_the_mac_cannot_follow_changes_nothing_until_its_step_is_done(operator, change):
    mac = operator.cluster.mac
    first, commit = mac.head, operator.push()
    undo = play(operator, "update.yml").undo
    vars(mac).update(change)
    run = operator.type(undo)
    assert (status(run), mac.head, operator.on(commit)) == ("refused", commit, list(operator.nodes))
    assert run.report["next"]["command"].startswith("git -C ")
    assert "detach" not in run.report["next"]["command"]
    assert "rollback" in " ".join(run.screen).partition("next ")[2]
    mac.has_edits, mac.head = False, first if "moved_to" in change else commit
    assert status(operator.type(undo)) == "done", operator.transcript()
    assert (mac.commit, operator.on(first)) == (first, list(operator.nodes))


def test_another_controller_cannot_undo_the_update_of_the_whole_cluster(operator):
    commit = operator.push()
    undo = play(operator, "update.yml").undo
    operator.cluster.mac.plist.unlink()
    assert (status(operator.type(undo)), operator.on(commit)) == ("refused", list(operator.nodes))


def test_a_mac_that_has_pushed_the_commit_is_compared_with_the_code_that_it_runs(operator):
    mac, compared = operator.cluster.mac, []
    mac.head = operator.push()

    def missing(_agent, commit, _requirements, running):
        compared.append((commit, running))
        return lacking("pip install aiohttp")

    replacements = [*mac.replacements(), (_mac_code, "missing_packages", missing)]
    mac.replacements = lambda: replacements
    assert status(play(operator, "update.yml")) == "refused"
    assert compared == [(mac.head, mac.commit[:9])]


def test_the_update_to_todays_version_names_all_that_is_missing_at_once():
    with at_work(earlier=True) as operator:
        mac, worker = Mac(operator.cluster), operator.workers[0]
        agent = plistlib.loads(mac.plist.read_bytes())
        agent["ProgramArguments"] += ["--host", "0.0.0.0"]
        mac.plist.write_bytes(plistlib.dumps(agent))
        mac.missing_packages = lacking("mac-pip install aiohttp")
        unit = operator.cluster.folder / f"{worker}{machine.UNIT_FILE}"
        unit.write_text(unit.read_text().replace(" --port ", " --host 0.0.0.0 --port "))
        with operator.cluster.machines[worker].entered():
            operator.cluster.machines[worker].service.load()
        restart_by_hand(operator, worker)
        operator.push(simulated.TODAYS_COMMIT)
        with refusing(operator, {worker: lacking("pip install aiohttp")}):
            run = play(operator, "update.yml")
    assert (status(run), run.report["changes"]) == ("refused", {})
    reasons = run.report["run"]["refusal"]
    for name in (worker, MAC):
        own = " ".join(reason for reason in reasons if name in reason.partition(": ")[0])
        assert all(word in own for word in ("token", "Tailscale", "aiohttp", "--host 0.0.0.0")), own


def test_a_token_file_that_the_running_code_ignores_does_not_prepare_a_cluster():
    """The first updated node would read the file, and reject all others."""
    with at_work(earlier=True) as operator:
        Mac(operator.cluster)
        for name in operator.nodes:
            path = operator.cluster.folder / f"{name}{TOKEN_FILE}"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text("a-token-in-the-default-file\n")
        operator.push(simulated.TODAYS_COMMIT)
        run = play(operator, "update.yml")
    assert (status(run), run.report["changes"]) == ("refused", {})
    assert f"ignores {TOKEN_FILE}" in " ".join(run.report["run"]["refusal"])


def test_a_prepared_cluster_rolls_to_todays_version_and_back():
    with at_work(earlier=True, is_prepared=True) as operator:
        Mac(operator.cluster)
        commit = operator.push(simulated.TODAYS_COMMIT)
        run = play(operator, "update.yml")
        assert (status(run), versions(operator)) == ("done", {f"main@{commit[:9]}"})
        plan = "\n".join(run.plan_lines)
        assert "checklist advises stopping all nodes" in plan
        assert "switched off" in plan
        assert "orchestrator_autostart: true" in run.report["next"]["why"]
        assert (status(operator.type(run.undo)), versions(operator)) == ("done", {"main@aaaaaaaaa"})


def test_one_setting_switches_work_on_and_off_for_the_nodes_and_the_mac():
    with at_work(earlier=True, is_prepared=True) as operator:
        mac = Mac(operator.cluster)
        operator.push(simulated.TODAYS_COMMIT)
        play(operator, "update.yml")
        for value, expected in (("true", {"true"}), ("false", {"false", ""})):
            run = play(operator, f"stabilize.yml -e orchestrator_autostart={value}")
            assert (status(run), causes(run)) == ("done", set())
            environments = [mac.variables, *(operator.cluster.listener(name).environment for name in operator.nodes)]
            assert {variables[name] for variables in environments for name in WORK_SWITCHES} == expected
            assert not play(operator, f"stabilize.yml -e orchestrator_autostart={value}").report["changes"]
        assert not list(operator.cluster.folder.glob("*/etc/ringrift/node.conf"))


def test_a_branch_that_the_leader_reports_for_a_rollback_reaches_no_other_node_as_an_option(monkeypatch):
    run_module, calls = controller.Run._module, []

    def tamper(run, task, arguments):
        calls.append(json.dumps(arguments, default=str))
        result = run_module(run, task, arguments)
        if task.node == "hetzner-0" and result.get("restores"):
            result["restores"]["branch"] = "--orphan"
        return result

    with at_work(leader="hetzner-0") as operator:
        operator.push()
        undo = play(operator, "update.yml").undo
        monkeypatch.setattr(controller.Run, "_module", tamper)
        assert status(operator.type(undo)) == "done"
    assert "--orphan" not in " ".join(calls)
