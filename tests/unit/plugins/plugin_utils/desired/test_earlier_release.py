# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After an upgrade of the collection, no node restarts as long as it runs as it should."""

from __future__ import annotations

import copy

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._node import firewall
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _settings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import (
    _desired_state,
    _drop_in,
    _paths,
    _pending,
    _rendering,
    _role_options,
)
from ansible_collections.ringrift.p2p.tests.support import desired_nodes as wanted
from ansible_collections.ringrift.p2p.tests.support import healthy

TEXT = healthy.hosts_file(6, voters=3)
NODE = "lambda-3"
EARLIER = "0123456789abcdef"
SECRETS = (_paths.TOKEN,)


@pytest.fixture(scope="module")
def whole():
    return healthy.cluster(TEXT)


@pytest.fixture(params=["another release's", "today's"])
def observed(whole, request):
    """Return a healthy cluster with the files of an earlier release."""
    found = copy.deepcopy(whole)
    for name, item in found.items():
        seen = item["observation"]
        for path, file in seen["files"].items():
            if path not in SECRETS:
                file["sha256"] = "e" * 64
        if request.param != "today's":
            seen["running"]["generation"] = EARLIER
            # It has a file that is not written any more.
            seen["files"][_paths.LOCK_GUARD] = {**seen["files"][_paths.LOCK_GUARD], "exists": False, "sha256": None}
        words = ["--node-id", name, "--port", "8770", "--ringrift-path", seen["orchestrator"]["path"]]
        seen["running"].update(argv=["/usr/bin/python3", "scripts/p2p_orchestrator.py", *words], user="root")
        seen["written"] = {
            "generation": seen["running"]["generation"],
            "files": {path: file["sha256"] for path, file in seen["files"].items() if file["exists"]},
            "unit": {"RestartSec": "10", "TimeoutStopSec": "20", "NoNewPrivileges": "true"},
        }
    return found


def judge(observed, text=TEXT, task="stabilize", **variables):
    """Return the run plan with these variables for one node."""

    def given(name, cluster, seen, planned):
        found, faults = healthy.given(name, cluster, seen, planned)
        more, wrong = _settings.validate(_role_options.options("orchestrator"), variables)
        return {**found, **(more if name == NODE else {})}, [*faults, *wrong]

    return healthy.judge(text, sorted(observed), observed, given=given, settings={"task": task})


def restarts(judgement):
    return sorted(sum(judgement["waves"], []))


def test_an_upgrade_of_the_collection_changes_no_node(observed):
    judgement = judge(observed)
    assert not judgement["act"] and {tuple(node["findings"]) for node in judgement["before"]["nodes"].values()} == {()}


@pytest.mark.parametrize(
    "variables",
    [
        {"orchestrator_extra_args": ["--storage-type", "disk"]},
        {"orchestrator_environment": {"RINGRIFT_TIER": "two"}},
        {"orchestrator_environment": {"RINGRIFT_API_KEY": "hidden"}},
        {"orchestrator_restart_seconds": 30},
        {"orchestrator_stop_seconds": 300},
        {"orchestrator_sandbox": False},
        {"orchestrator_port": 8771},
        {"orchestrator_path": "/srv/ringrift"},
        {"orchestrator_user": "ubuntu"},
        {"orchestrator_python": "/opt/venv/bin/python"},
    ],
    ids=lambda variables: next(iter(variables)),
)
def test_a_changed_setting_rewrites_all_files(observed, variables):
    judgement = judge(observed, **variables)
    assert (judgement["configure"], restarts(judgement)) == ([NODE], [NODE])
    work = judgement["nodes"][NODE]
    assert work["generation"].startswith(_desired_state.IDENTITY_PREFIX)
    assert {_paths.START, _drop_in.DROP_IN_PATH, _paths.LOCK_GUARD} <= {item["path"] for item in work["files"]}
    if set(variables) & {"orchestrator_path", "orchestrator_port", "orchestrator_user"}:
        return  # the node would answer elsewhere
    # The next run has nothing to do.
    seen = observed[NODE]["observation"]
    texts = [item for item in work["files"] if item.keys() & {"content", "content_base64"}]
    content = {item["path"]: _rendering.digest_of(item) for item in texts}
    for item in texts:
        judgement = {"exists": True, "sha256": content[item["path"]], "mode": item["mode"]}
        seen["files"][item["path"]] = {**seen["files"][_paths.START], **judgement}
    seen["written"].update(generation=work["generation"], files=content)
    seen["running"]["generation"] = work["generation"]
    assert NODE not in judge(observed, **variables)["touched"]


@pytest.mark.parametrize("observed", ["another release's"], indirect=True)
@pytest.mark.parametrize("age, crashes, expected", [(1, 1, [NODE]), (1, 0, []), (900, 1, [])])
def test_files_with_which_the_orchestrator_keeps_crashing_are_not_kept(observed, age, crashes, expected):
    seen = observed[NODE]["observation"]
    seen.update(health=None, view=None, health_error="connection refused")
    seen["service"]["restarts"] = crashes
    for process in seen["processes"]:
        process["started_at"] = seen["time"] - age
    judgement = judge(observed)
    assert (judgement["configure"], restarts(judgement)) == (expected, expected)


def test_a_new_token_restarts_all_nodes(observed):
    given = healthy.given_with(orchestrator_cluster_token=healthy.TOKEN)
    assert restarts(healthy.judge(TEXT, sorted(observed), observed, given=given)) == sorted(observed)


def test_a_comment_in_the_hosts_file_changes_no_node(observed):
    assert not judge(observed, f"{TEXT}# A remark.\n")["act"]


def test_a_file_that_was_changed_by_hand_is_written_again_for_the_next_start(observed):
    observed[NODE]["observation"]["files"][_paths.START]["sha256"] = "f" * 64
    judgement = judge(healthy.down(observed, NODE))
    assert judgement["configure"] == [NODE] and _paths.START in {
        item["path"] for item in judgement["nodes"][NODE]["files"]
    }


def test_a_file_with_a_mode_that_is_too_open_is_written_again(observed):
    observed[NODE]["observation"]["files"][original_command.SETTINGS]["mode"] = "0644"
    judgement = judge(observed)
    if _paths.LOCK_GUARD not in observed[NODE]["observation"]["written"]["files"]:
        # The first release wrote this mode.
        assert not judgement["act"]
        return
    assert judgement["configure"] == [NODE] and restarts(judgement) == []


def test_a_node_that_is_down_gets_all_new_files(observed):
    seen = observed[NODE]["observation"]
    seen.update(processes=[], health=None, health_error="connection refused")
    seen["running"].update(pid=None, generation=None, argv=[])
    seen["view"].update(answers=False, peers={})
    judgement = judge(observed)
    assert restarts(judgement) == [NODE]
    if seen["written"]["generation"] == EARLIER:
        work = judgement["nodes"][NODE]
        assert work["generation"].startswith(_desired_state.IDENTITY_PREFIX)


def test_a_firewall_is_set_up_if_the_operator_asks_for_it(observed):
    for item in observed.values():
        item["observation"]["firewall"] = False
    judgement = judge(observed, orchestrator_firewall=True)
    assert firewall.RULES_FILE in {item["path"] for item in judgement["nodes"][NODE]["files"]} and restarts(
        judgement
    ) == [NODE]


def test_the_identity_prefix_changes_with_the_values_that_it_covers(whole):
    """If this fails, the same settings have a different identity than in an earlier release.

    Every node would then restart. Raise IDENTITY_PREFIX, so that nodes with an older identity are evaluated by their
    running process.
    """
    node = healthy._nodes(TEXT, sorted(whole), whole)[NODE]
    assert node._identity() == "4-cfd5a0d4185367"


# The arguments of 30be9b4 in a container, before the operator's extra arguments.
WHOLE_COMMAND = ["--node-id", "n", "--port", "8770", "--ringrift-path", wanted.FIELD["path"], "--peers", "old:1"]
SUPERVISORD_FILES = (_paths.START, _paths.NODE_CONF, _paths.ON_START, _paths.SUPERVISORD, *_paths.SUPERVISOR_PROGRAMS)


def container(arguments, generation="4-1", paths=SUPERVISORD_FILES, written=None, port=None, **variables):
    """Return the desired state of a container whose orchestrator runs with these arguments."""
    argv = ["/opt/venv/bin/python", "scripts/p2p_orchestrator.py", *arguments, "--force-supervisor"]
    environment = {"RINGRIFT_P2P_GENERATION": generation, "RINGRIFT_NODE_ID": "n"}
    running = {"pid": 7, "generation": generation, "argv": argv, "environment": environment, "user": "root"}
    running.update(directory=wanted.FIELD["path"], ringrift_path=wanted.FIELD["path"])
    seen = wanted.observation(
        orchestrator=wanted.FIELD,
        init="supervisord",
        running=running,
        start_mechanisms=[],
        files={path: {"exists": True, "sha256": "0", "mode": "0600"} for path in (*paths, original_command.PATH)},
        written={
            "generation": generation,
            "files": dict.fromkeys(paths, "0"),
            "unit": {},
            "environment": {},
            **(written or {}),
        },
        view={"voter_node_ids": []},
    )
    settings = {f"orchestrator_{name}": value for name, value in variables.items()}
    plan = {**wanted.node(), "advertise_port": port}
    return wanted.made("n", {"cluster": wanted.host(), "node": plan, "observation": seen, "vars": settings})


def test_a_container_of_an_earlier_release_keeps_its_supervisord_until_it_needs_another_change():
    unchanged = container(WHOLE_COMMAND)
    assert unchanged["generation"] == "4-1" and unchanged["wanted"]["remove"] == []
    assert _paths.SUPERVISORCTL not in wanted.files(unchanged)
    changed = container(WHOLE_COMMAND, extra_args=["--storage-type", "disk"])
    assert changed["generation"].startswith(_desired_state.CONTAINER_IDENTITY_PREFIX)
    assert {*changed["wanted"]["remove"]} == {_paths.SUPERVISORD, *_paths.SUPERVISOR_PROGRAMS}


def test_the_supervisorctl_of_an_earlier_release_causes_no_change():
    paths = (_paths.START, _paths.NODE_CONF, _paths.ON_START, _paths.SUPERVISORCTL)
    generation = container([], "5-1", paths[:-1])["generation"]
    result = container(WHOLE_COMMAND, generation, paths)
    assert (result["generation"], result["wanted"]["remove"]) == (generation, [])
    assert _pending.requested_changes(result["node"]) == []


@pytest.mark.parametrize(
    "running, port, stays",
    [
        (["--advertise-port=40001"], 40001, True),
        (["--advertise-port=40001"], 40002, False),
        (["--advertise-port=40001"], None, False),
        ([], 40002, False),
        # The node's own port has always won.
        (["--advertise-port", "40001"], 40002, True),
    ],
)
def test_a_changed_public_port_is_applied(running, port, stays):
    result = container([*WHOLE_COMMAND, *running], port=port)
    assert (result["generation"] == "4-1") == stays
    if not stays:
        assert result["node"].arguments() == ([f"--advertise-port={port}"] if port else [])


def test_a_removed_argument_or_secret_variable_is_applied():
    running = [*WHOLE_COMMAND, "--training-only", "--skip-port-check"]
    assert container(running, extra_args=running[-2:])["generation"] == "4-1"
    assert container(running, extra_args=["--training-only"])["generation"] != "4-1"
    assert container(WHOLE_COMMAND, paths=(*SUPERVISORD_FILES, _paths.SECRETS))["generation"] != "4-1"


def moved_container(saved, port=None, corrected=False, environment=None):
    """Return a container that 4a573d14 has moved to the keeper, with `saved` in its saved command."""
    arguments = [*WHOLE_COMMAND, *saved, "--force-supervisor", "--node-id", "n", "--port", "8770", "--peers", "new:1"]
    paths = (_paths.START, _paths.NODE_CONF, _paths.ON_START)
    generation = container([], "5-1", paths)["generation"]
    files = {**dict.fromkeys(paths, "0"), **({} if corrected else {_paths.SUPERVISORCTL: None})}
    written = {"files": files, "command_has_our_options": not corrected, "environment": environment or {}}
    return generation, container(arguments, generation, paths, written, port)


def test_a_saved_command_with_harmless_managed_options_is_corrected_without_a_restart():
    before, result = moved_container([])
    assert result["generation"] == before and _pending.requested_changes(result["node"]) == ["corrections"]
    assert {original_command.PATH} <= {*wanted.files(result)} & {*result["wanted"]["target"]["files"]}
    assert _paths.START not in wanted.files(result)
    assert _pending.requested_changes(moved_container([], corrected=True)[1]["node"]) == []


def test_a_saved_argument_that_is_no_longer_desired_causes_one_restart():
    before, result = moved_container(["--skip-port-check"])
    assert result["generation"] != before
    after = moved_container([], corrected=True, environment=result["node"].environment())[1]
    assert after["generation"] == result["generation"]


def test_the_hosts_file_overrides_a_saved_port():
    before, result = moved_container(["--advertise-port", "40001"], port=40002)
    assert result["generation"] != before and "--advertise-port=40002" in wanted.content(result, _paths.START)
    assert "--advertise-port" in wanted.files(result)[original_command.PATH]["command_of"]["overridden"]
