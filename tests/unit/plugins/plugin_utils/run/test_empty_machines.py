# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Machines without an orchestrator."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import Gpu, Gpus
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._request import Request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _checkout_update, _node_settings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _activity
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import (
    _headline,
    _node_table,
    _plan_text,
    _report,
    _verdict,
)
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report.record import _checks
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _installation
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request._saved_trainings import SavedTrainings, Sources
from ansible_collections.ringrift.p2p.tests.support import healthy, report_cases
from ansible_collections.ringrift.p2p.tests.support.broken_nodes import empty

TEXT = healthy.hosts_file(9)
FRESH = "nebius-6"


@pytest.fixture
def observed():
    """Return a cluster that runs RingRift's orchestrator, with one empty machine."""
    return empty(healthy.cluster(TEXT), FRESH)


def judge(observed, scope=None, given=healthy.given, **more):
    return healthy.judge(TEXT, scope or list(observed), observed, given=given, **more)


def test_a_machine_that_could_not_be_probed_is_skipped(observed):
    judgement = judge(observed)
    assert [item["code"] for item in judgement["before"]["findings"] if item["node"] == FRESH] == ["NO_ORCHESTRATOR"]
    assert (
        FRESH not in judgement["touched"] and FRESH not in judgement["reachable"] and FRESH not in judgement["refused"]
    )
    assert judgement["before"]["state"]["expected"] == 9 and FRESH in judgement["before"]["state"]["missing"]
    assert not any(FRESH in sentence for sentence in judgement["before"]["problems"])


def test_a_worker_without_its_checkout_is_down(observed):
    judged = judge(observed)
    report = _report.build(judged["before"], None, {}, report_cases.RUN, cluster=judged["cluster"])
    assert _headline.lines(report)[0] == "1 of 9 nodes is disconnected."
    assert "without alerts" not in " ".join(_headline.lines(report))
    assert _node_table.rows_by_node(report["after"], _verdict.coverage_of(report))[FRESH][2] == "DOWN"
    (check,) = _checks.of_run(report, ())
    assert check.nodes[FRESH] == {"state": "down", "cause": "NO_ORCHESTRATOR.worker", "gpus": None, "working": 0}
    assert check.problems[f"NO_ORCHESTRATOR.worker {FRESH}"]["status"] == "severe"


def test_maintenance_takes_an_empty_machine_out_of_the_count(observed):
    before = judge(observed, maintenance={FRESH: "not set up yet"})["before"]
    assert (before["state"]["expected"], before["nodes"][FRESH]["findings"]) == (8, ["MAINTENANCE"])


def test_a_cluster_of_empty_machines_gets_no_files():
    found = healthy.cluster(TEXT)
    judgement = judge(empty(found, *found))
    assert judgement["touched"] == []
    assert {tuple(node["findings"]) for node in judgement["before"]["nodes"].values()} == {("NO_ORCHESTRATOR",)}


URL, COMMIT, NEWER = "https://example.invalid/ringrift.git", "a" * 40, "b" * 40


@pytest.fixture
def rented(observed):
    """Return the same cluster with its checkouts. The empty machine has everything that an installation needs."""
    for name, item in observed.items():
        if name != FRESH:
            origin = {"url": URL, "has_credential": False, "subfolder": "ai-service", "required_python": ">=3.11"}
            item["observation"]["orchestrator"].update(origin=origin, revision=COMMIT)
    python = {"path": "/usr/bin/python3", "version": "3.12", "torch_folder": "/usr/lib/python3"}
    software(observed)["empty_machine"] = {
        "missing_programs": [],
        "pythons": [python],
        "is_unfinished": False,
        "unknown_files": [],
    }
    return observed


def software(observed, name=FRESH):
    return observed[name]["observation"]["orchestrator"]


def finding_of(judgement):
    (finding,) = [item for item in judgement["before"]["findings"] if item["node"] == FRESH]
    return finding


def installation_of(judgement):
    return judgement["installations"][FRESH]


def remembered(address):
    return {**_activity.empty(), "checkouts": {FRESH: f"{address}:22"}}


def test_a_new_machine_gets_the_clusters_code_without_a_lease(rented):
    judgement = judge(rented)
    assert finding_of(judgement)["cause_name"] == "NO_ORCHESTRATOR.new"
    assert not judgement["lease"]
    assert _plan_text.installations(judgement) == [f"install  {FRESH}: RingRift {COMMIT[:12]} from {URL}"]
    installation = installation_of(judgement)
    assert installation["gpus"]["are_needed"]


def test_a_commit_that_only_workers_run_is_not_chosen(rented):
    voters = judge(rented)["voters"]
    for name in rented.keys() - {FRESH, voters[0]}:
        software(rented, name).update(
            revision=NEWER, origin=None if name in voters else software(rented, name)["origin"]
        )
    assert installation_of(judge(rented))["revision"] == COMMIT


def test_a_limited_run_asks_a_few_voters_for_the_code(rented):
    outside, voters = sorted(rented.keys() - {FRESH}), judge(rented)["voters"]
    assert _installation.nodes_to_ask([rented[outside[0]]["observation"]], outside, voters) == []
    asked = _installation.nodes_to_ask([rented[FRESH]["observation"]], outside, voters)
    assert asked == sorted(voters)[:3]
    others = {name: rented[name]["observation"] for name in asked}
    views = {name: rented[name]["observation"]["view"] for name in voters}
    assert installation_of(judge({FRESH: rented[FRESH]}, others=others, outside=views))["revision"] == COMMIT


@pytest.mark.parametrize("credential", ["deploy:s3cr3t-value", "s3cr3t-value"])
def test_the_operators_code_wins_and_its_credential_stays_out_of_the_plan(rented, credential):
    url = f"https://{credential}@example.invalid/fork.git"
    judgement = judge(rented, given=healthy.given_with(orchestrator_repository=url, orchestrator_revision="main"))
    assert installation_of(judgement)["revision"] == "main"
    assert installation_of(judgement)["repository"] == "https://example.invalid/fork.git"
    assert "s3cr3t-value" not in repr(judgement)


def test_the_preview_says_that_another_nodes_credential_is_not_copied(rented):
    for name in rented.keys() - {FRESH}:
        software(rented, name)["origin"]["has_credential"] = True
    assert _plan_text.installations(judge(rented))[0].endswith("without the other nodes' credential")


def test_there_is_no_built_in_repository(rented):
    for name in rented:
        software(rented, name)["origin"] = None
    judgement = judge(rented)
    assert finding_of(judgement)["cause_name"] == "NO_ORCHESTRATOR.no_repository"
    assert "installations" not in judgement


def test_everything_that_the_machine_lacks_is_named_at_once(rented):
    machine = software(rented)["empty_machine"]
    machine["missing_programs"] = ["git", "pgrep"]
    port = {"addresses": ["100.64.0.1:8770"], "has_proxy": False, "errors": ["no route"]}
    rented[FRESH]["observation"]["leader_ports"] = {"hetzner-0": port}
    judgement = judge(rented)
    assert "installations" not in judgement
    assert judgement["refused"][FRESH][0] == "it lacks git, pgrep"
    assert "apt-get install -y git procps && curl -fsSL https://tailscale.com" in finding_of(judgement)["first"]


def test_a_machine_with_a_tailscale_address_is_installed_while_the_leader_does_not_respond(rented):
    port = {"addresses": ["100.64.0.1:8770"], "has_proxy": False, "errors": ["refused"]}
    rented[FRESH]["observation"].update(leader_ports={"hetzner-0": port}, addresses=["100.64.0.6/32"])
    text = TEXT.replace(f"  {FRESH}:\n", f"  {FRESH}:\n    tailscale_ip: 100.64.0.6\n")
    assert FRESH in healthy.judge(text, list(rented), rented)["installations"]


@pytest.mark.parametrize(
    ("inputs", "is_installed"),
    [
        pytest.param({"activity": remembered(healthy.address(6))}, False, id="it had a checkout"),
        pytest.param({"seen_lately": [FRESH]}, False, id="it was connected"),
        pytest.param({"activity": remembered("198.51.100.6"), "seen_lately": [FRESH]}, True, id="a new address"),
        pytest.param({"seen_lately": [FRESH], "request": Request(nodes=("nebius",))}, False, id="-l with its group"),
        pytest.param({"seen_lately": [FRESH], "request": Request(nodes=(FRESH,))}, True, id="-l with its name"),
        pytest.param({"seen_lately": [FRESH], "request": Request("diagnose", (FRESH,))}, False, id="a diagnosis of it"),
        pytest.param({"request": Request("update")}, False, id="an update"),
        pytest.param({"settings": {"p2p_tags": ["locks"]}}, False, id="another tag"),
    ],
)
def test_only_a_new_or_named_machine_is_installed(rented, inputs, is_installed):
    assert ("installations" in judge(rented, **inputs)) == is_installed


def test_a_node_with_the_collections_files_has_lost_its_checkout_unless_a_run_is_installing_it(rented):
    rented[FRESH]["observation"]["written"]["generation"] = "4-0"
    assert finding_of(judge(rented))["cause_name"] == "NO_ORCHESTRATOR.worker"
    software(rented)["empty_machine"]["is_unfinished"] = True
    assert FRESH in judge(rented)["installations"]


def test_a_check_remembers_where_each_node_had_its_checkout(rented):
    checkouts = judge(rented, activity=remembered("198.51.100.6"))["before"]["activity"]["checkouts"]
    assert checkouts[FRESH] == "198.51.100.6:22"
    assert checkouts["hetzner-0"] == f"{healthy.address(0)}:22"


def test_the_operators_interpreter_is_the_base_of_the_environment_which_later_runs_keep(rented):
    given, pythons = {"orchestrator_python": "/opt/python"}, software(rented)["empty_machine"]["pythons"]
    assert finding_of(judge(rented, given=healthy.given_with(FRESH, **given)))["cause_name"] == "NO_ORCHESTRATOR.python"
    pythons.append({**pythons[0], "path": "/opt/python"})
    assert installation_of(judge(rented, given=healthy.given_with(FRESH, **given)))["pythons"] == pythons[1:]

    host = _inputs.read_cluster(TEXT.encode(), "hosts.yaml", healthy.SETTINGS)["hosts"][FRESH]
    for base, used in (("/opt/python", "/venv/bin/python"), ("/usr/bin/python3", "/opt/python"), (None, "/opt/python")):
        software(rented).update(kind="field", interpreter="/venv/bin/python", base_python=base)
        assert _node_settings.node_settings(given, host, rented[FRESH]["observation"])["python"] == used


def test_a_machine_without_a_fitting_python_is_installed(rented):
    software(rented)["empty_machine"]["pythons"][0]["version"] = "3.10.12"
    assert not installation_of(judge(rented))["is_python_named"]


@pytest.mark.parametrize(
    ("used", "only_orchestrator", "is_busy"), [(4, False, False), (900, True, False), (900, False, True)]
)
def test_the_installation_knows_the_driver_and_whether_a_job_holds_the_gpu(rented, used, only_orchestrator, is_busy):
    gpu = {**empty_record(Gpu), "name": "H100", "used_mib": used, "driver": "570.1", "compute_capability": "9.0"}
    gpus = {**empty_record(Gpus), "present": True, "found": [gpu], "only_orchestrator": only_orchestrator}
    rented[FRESH]["observation"]["gpus"] = gpus
    expected = {"hardware": [["570.1", "9.0"]], "are_needed": True, "are_busy": is_busy}
    assert installation_of(judge(rented))["gpus"] == expected


def test_the_operators_python_that_is_too_old_is_named_with_the_other_obstacles(rented):
    machine = software(rented)["empty_machine"]
    machine["missing_programs"], machine["pythons"][0]["version"] = ["lsof"], "3.10.12"
    judgement = judge(rented, given=healthy.given_with(FRESH, orchestrator_python="/usr/bin/python3"))
    reason = (
        "it has Python 3.10.12, but RingRift needs a released Python >=3.11 (orchestrator_python is /usr/bin/python3)"
    )
    assert judgement["refused"][FRESH] == ["it lacks lsof", reason]


@pytest.mark.parametrize(
    ("key", "text"),
    [
        ("url", "--upload-pack=touch /tmp/ran;false"),
        ("url", "ext::sh -c id"),
        ("url", "ext::id"),
        ("url", "ssh://-oProxyCommand=id/repository"),
        ("url", "git@-oProxyCommand=id:repository"),
        ("url", "other://example.invalid/repository"),
        ("subfolder", "../../etc"),
        ("subfolder", "/etc"),
        ("revision", "--orphan=main"),
    ],
)
def test_a_text_of_another_node_that_git_could_misread_is_not_used(rented, key, text):
    for name in rented.keys() - {FRESH}:
        (software(rented, name) if key == "revision" else software(rented, name)["origin"])[key] = text
    assert finding_of(judge(rented))["cause_name"] == "NO_ORCHESTRATOR.no_repository"


@pytest.mark.parametrize("url", ["git@example.invalid:a/b.git", "ssh://git@[::1]:22/a", "file:///srv/a", "/srv/a.git"])
def test_the_usual_urls_are_used(rented, url):
    for name in rented.keys() - {FRESH}:
        software(rented, name)["origin"]["url"] = url
    assert installation_of(judge(rented))["repository"] == url


def test_a_failed_installation_needs_the_operator_and_is_not_tried_again_in_the_second_pass(rented):
    judgement = judge(rented, installed={FRESH: {"failed": True, "cause": "disk", "msg": "No space left"}})
    finding = finding_of(judgement)
    assert (finding["cause_name"], finding["evidence"]) == ("NO_ORCHESTRATOR.disk", ["No space left"])
    assert not finding["repairable"]
    assert "installations" not in judgement


@pytest.mark.parametrize("has_checkout", [False, True])
def test_a_folder_that_another_node_runs_in_is_neither_installed_nor_started(rented, has_checkout):
    software(rented)["kind"] = "field" if has_checkout else None
    software(rented)["folder_id"] = software(rented, "vultr-1")["folder_id"] = "same"
    outside = {"others": {"vultr-1": rented["vultr-1"]["observation"]}}
    for judgement in (judge(rented), judge({FRESH: rented[FRESH]}, **outside)):
        assert finding_of(judgement)["cause_name"] == "NO_ORCHESTRATOR.shared_folder"
        assert FRESH not in [*judgement["touched"], *judgement.get("installations", ())]


def test_a_checkout_that_was_never_started_is_compared_with_all_nodes_outside_the_limit(rented):
    software(rented)["kind"], outside = "field", sorted(rented.keys() - {FRESH})
    assert _installation.nodes_to_ask([rented[FRESH]["observation"]], outside, ()) == outside


def test_the_only_node_with_ringrift_is_not_restarted_for_lack_of_peers(rented):
    machine, new = software(rented)["empty_machine"], sorted(rented.keys() - {"hetzner-0"})
    for name in new:
        software(empty(rented, name), name)["empty_machine"] = machine
    judgement = judge(healthy.unheard(rented, "hetzner-0"))
    assert sorted(judgement["installations"]) == new
    assert judgement["waves"] == []
    assert "QUORUM_AT_RISK" not in [finding["code"] for finding in judgement["before"]["findings"]]


def test_a_typed_revision_is_refused_if_no_machine_is_empty():
    with pytest.raises(_inputs.RunError, match=r"no machine is empty\. For an update, run .*orchestrator_revision=v2"):
        judge(healthy.cluster(TEXT), request=Request(revision="v2"))


def test_a_path_that_names_the_top_of_the_checkout_means_the_same_before_and_after_the_installation(rented):
    variables = {"orchestrator_path": "/srv/ringrift"}
    folder = installation_of(judge(rented, given=healthy.given_with(FRESH, **variables)))["folder"]
    software(rented).update(kind="field", path=folder)
    host = _inputs.read_cluster(TEXT.encode(), "hosts.yaml", healthy.SETTINGS)["hosts"][FRESH]
    settings = _node_settings.node_settings(variables, host, rented[FRESH]["observation"])
    assert folder == settings["path"] == "/srv/ringrift/ai-service"


def test_the_advice_about_quorum_names_the_command_for_voters_that_are_new_machines(rented):
    lost = ["vultr-1", "nebius-2"]
    findings = judge(empty(rented, *lost))["before"]["findings"]
    (at_risk,) = [item for item in findings if item["code"] == "QUORUM_AT_RISK"]
    assert f"run `ansible-playbook ringrift.p2p.stabilize -l {','.join(lost)}` instead" in at_risk["remedy"]


@pytest.mark.parametrize(("revision", "reference"), [("--all", None), (COMMIT, "refs/heads/*:refs/heads/*")])
def test_an_update_takes_only_a_plain_commit_and_branch_from_another_node(revision, reference):
    offered = {"name": "main", "revision": revision, "reference": reference, "error": None}
    assert _checkout_update.agreed_revisions({"first": {"observation": {"offered": offered}}}) == {}


def test_an_empty_machine_outside_the_limit_owns_no_folder(rented):
    outside = {name: item["observation"] for name, item in empty(rented, "vultr-1").items() if name != FRESH}
    software(rented)["folder_id"] = software(rented, "vultr-1")["folder_id"] = "same"
    assert FRESH in judge({FRESH: rented[FRESH]}, others=outside)["installations"]


def test_an_earlier_cluster_with_a_token_gets_no_node_that_would_lack_it(rented):
    assert FRESH in judge(rented)["installations"]
    healthy.with_token({name: item for name, item in rented.items() if name != FRESH})
    assert judge(rented)["refused"][FRESH] == ["the controller does not have the cluster's token"]


@pytest.mark.parametrize("is_declared", [True, False])
def test_a_machine_without_tailscale_only_gets_its_declared_training(rented, is_declared):
    for name in rented.keys() - {FRESH}:
        software(rented, name)["has_access_policy"] = True
    rented[FRESH]["observation"].update(overlay={"lacks_tun": True}, init="none", addresses=[])
    entry = {"node": FRESH, "source": "a", "is_series": False, "iterations": 5, "options": [], "revision": ""}
    point = {**healthy.STARTING_POINT, "kind": "network", "path": "/a"}
    saved = SavedTrainings(sources={"lane": Sources(None, point, None)})
    declared = {"lane": entry} if is_declared else {}
    judgement = judge(rented, settings={"p2p_trainings": declared}, trainings=saved)
    assert "installations" not in judgement
    if is_declared:
        assert sorted(judgement["before"]["nodes"][FRESH]["findings"]) == ["ONLY_TRAINS", "TRAINING_LOOP"]
        assert judgement["before"]["state"]["expected"] == 8 and FRESH not in judgement["refused"]
        assert judgement["trainings"]["starts"][FRESH]["entry"]["version"]["commit"] == COMMIT
    else:
        assert "declare a training" in finding_of(judgement)["remedy"]
