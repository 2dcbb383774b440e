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
SECRETS = (_paths.TOKEN,)


@pytest.fixture(scope="module")
def whole():
    return healthy.cluster(TEXT)


@pytest.fixture
def observed(whole):
    """Return a healthy cluster with the files of an earlier release."""
    found = copy.deepcopy(whole)
    for name, item in found.items():
        seen = item["observation"]
        for path, file in seen["files"].items():
            if path not in SECRETS:
                file["sha256"] = "e" * 64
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
    assert judgement["configure"] == [NODE] and restarts(judgement) == []


def test_a_node_that_is_down_is_started(observed):
    seen = observed[NODE]["observation"]
    seen.update(processes=[], health=None, health_error="connection refused")
    seen["running"].update(pid=None, generation=None, argv=[])
    seen["view"].update(answers=False, peers={})
    judgement = judge(observed)
    assert restarts(judgement) == [NODE]


def test_a_firewall_is_set_up_if_the_operator_asks_for_it(observed):
    for item in observed.values():
        item["observation"]["firewall"] = False
    judgement = judge(observed, orchestrator_firewall=True)
    assert firewall.RULES_FILE in {item["path"] for item in judgement["nodes"][NODE]["files"]} and restarts(
        judgement
    ) == [NODE]


def test_the_same_settings_keep_their_identity(whole):
    """If this fails, the upgrade would restart every node."""
    node = healthy._nodes(TEXT, sorted(whole), whole)[NODE]
    assert node._identity() == "4-cfd5a0d4185367"


# The arguments of 30be9b4 in a container, before the operator's extra arguments.
WHOLE_COMMAND = ["--node-id", "n", "--port", "8770", "--ringrift-path", wanted.FIELD["path"], "--peers", "old:1"]
# The files of a container that 30be9b4 has set up, and a later release has adapted.
ADAPTED = (_paths.START, _paths.NODE_CONF, _paths.ON_START, original_command.SETTINGS)
APPENDED = ["--node-id", "n", "--port", "8770", "--peers", "new:1"]


def container(arguments, generation="5-1", paths=ADAPTED, written=None, port=None, **variables):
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


def test_the_supervisorctl_of_an_earlier_release_causes_no_change():
    generation = container(APPENDED)["generation"]
    result = container(APPENDED, generation, (*ADAPTED, _paths.SUPERVISORCTL))
    assert (result["generation"], result["wanted"]["remove"]) == (generation, [])
    assert _pending.requested_changes(result["node"]) == []


def test_a_container_whose_command_a_later_release_has_corrected_keeps_its_identity():
    """Release 5.0.0 computes this identity."""
    written = {"environment": {"ORCHESTRATOR_COMMAND_CORRECTED": "1"}}
    assert container(APPENDED, written=written)["generation"] == "5-e4bdf8534e6c83"


@pytest.mark.parametrize(
    ("original", "added"),
    [
        ([*WHOLE_COMMAND, "--advertise-port", "40001", "--force-supervisor"], ["--advertise-port=40002"]),
        (["--advertise-port", "40001", "--force-supervisor"], []),
    ],
    ids=["corrected and not yet restarted", "the node's own port"],
)
def test_the_hosts_file_only_overrides_a_port_that_an_earlier_release_has_saved(original, added):
    assert container([*original, *APPENDED], port=40002)["node"].arguments() == added
