# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of a node. Real shells and parsers read them."""

from __future__ import annotations

import copy
import hashlib
import json
import subprocess

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import entries, original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import environment_files
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _providers
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import (
    _desired_state,
    _paths,
    _rendering,
    _role_options,
)
from ansible_collections.ringrift.p2p.tests.support.desired_nodes import (
    CASES,
    FIELD,
    HOSTS_FILE,
    PEERS,
    content,
    files,
    host,
    made,
    node,
    observation,
)
from hypothesis import given as hypothesis_given
from hypothesis import settings as hypothesis_settings
from hypothesis import strategies as st


@pytest.fixture(scope="module")
def rendered():
    return {name: made(name, case) for name, case in CASES.items()}


def render(_folder, cases):
    return {name: made(name, case) for name, case in cases.items()}


def hidden(result):
    """Return the content of the file with secret variables."""
    entries_ = [item for item in result["node"].secrets() if item["path"] == "/etc/ringrift/secrets.conf"]
    return "".join(entries.content_of(item).decode("utf-8") for item in entries_)


def variables(result):
    """Return the content of the file with all other variables."""
    return content(result, original_command.SETTINGS)


def environment_of(text, tmp_path):
    """Return the variables that a shell reads from an environment file."""
    place = tmp_path / "node.conf"
    place.write_text(text, encoding="utf-8")
    shown = subprocess.run(
        ["env", "-i", "sh", "-c", f"set -a; . {place}; exec /usr/bin/env -0"], capture_output=True, check=True
    ).stdout.decode()
    return dict(item.split("=", 1) for item in shown.split("\0") if item)


def started_with(result, tmp_path):
    """Run the start script with a fake original command, and return the arguments that it appends."""
    fake = tmp_path / "fake"
    fake.write_text('#!/bin/sh\nfor word in "$@"; do printf \'%s\\0\' "$word"; done\n', encoding="utf-8")
    fake.chmod(0o755)
    script = content(result, _paths.START).replace(f"exec {original_command.PATH}", f"exec {fake}")
    return subprocess.run(["sh", "-c", script], capture_output=True, check=True).stdout.decode().split("\0")[:-1]


def options(words):
    return {
        word: words[index + 1]
        for index, word in enumerate(words[:-1])
        if word.startswith("--") and not words[index + 1].startswith("--")
    }


def test_a_voter_with_systemd(rendered, tmp_path):
    result = rendered["voter"]
    assert result["service"] == {
        "name": "ringrift-p2p",
        "manager": "systemd",
        "supervisor_command": [],
        "supervisor_start_command": [],
        "port": 8770,
        "path": "/home/ubuntu/ringrift/ai-service",
        "user": "ubuntu",
    }
    found = environment_of(variables(result), tmp_path)
    assert found["RINGRIFT_NODE_ID"] == "voter" and found["RINGRIFT_P2P_GENERATION"] == result["generation"]
    assert "RINGRIFT_PREFER_PUBLIC_IP" not in found
    assert {
        found[name]
        for name in (
            "RINGRIFT_P2P_BOOTSTRAP_SEEDS",
            "RINGRIFT_P2P_SEEDS",
            "RINGRIFT_P2P_PEERS",
            "P2P_SEEDS",
            "P2P_PEERS",
            "PEER_LIST",
        )
    } == {",".join(PEERS)}
    assert found["COORDINATOR_URL"] == "http://" + PEERS[0]
    unit = content(result, "/etc/systemd/system/ringrift-p2p.service").splitlines()
    assert {"User=ubuntu", "ExecStart=/etc/ringrift/start"} <= set(unit)
    assert (
        files(result)["/etc/systemd/system/multi-user.target.wants/ringrift-p2p.service"]["link"]
        == "/etc/systemd/system/ringrift-p2p.service"
    )
    words = started_with(result, tmp_path)
    assert words[-1] == "--force-supervisor"
    assert options(words) == {
        "--node-id": "voter",
        "--port": "8770",
        "--peers": ",".join(PEERS),
        "--advertise-host": "203.0.113.70",
    }


def test_a_container_gets_the_keeper_and_a_hook(rendered, tmp_path):
    result = rendered["container"]
    assert result["service"]["manager"] == "on_start" and result["service"]["path"] == "/root/ringrift/ai-service"
    assert _paths.KEEPER in files(result)
    hook = files(result)["/root/onstart.sh"]
    assert hook["on_start"] and "/etc/ringrift/on-start" in hook["block"]
    assert files(result)["/root/ringrift/.env.local"]["disable_lines"] == [r"^\s*(export\s+)?RINGRIFT_IS_COORDINATOR="]
    assert "/etc/cron.d/x" not in files(result)
    for path in ("/etc/ringrift/start", "/etc/ringrift/on-start"):
        assert subprocess.run(["sh", "-n"], input=content(result, path).encode(), check=False).returncode == 0
    assert not any("systemd" in path for path in files(result))
    words = started_with(result, tmp_path)
    assert options(words)["--relay-peers"] == PEERS[0] and options(words)["--peers"].split(",")[0] == PEERS[0]
    assert environment_of(variables(result), tmp_path)["RINGRIFT_PREFER_PUBLIC_IP"] == "1"


@pytest.mark.parametrize("kind", ["voter", "field"])
def test_new_leaders_and_voters_need_a_restart(kind, tmp_path):
    def of(**changes):
        return made(kind, {**CASES[kind], "node": {**CASES[kind]["node"], **changes}})

    before = of(coordinator=True, voters=["a", "b", "c"])
    found = environment_of(variables(before), tmp_path)
    assert found.get("RINGRIFT_IS_COORDINATOR") == "true"
    for changes in (
        {"coordinator": True, "voters": ["a", "b", "d"]},
        {"coordinator": False, "voters": ["a", "b", "c"]},
    ):
        assert of(**changes)["generation"] != before["generation"]


def test_the_consensus_mode_is_only_written_if_the_operator_sets_it():
    case = {"cluster": host(), "node": node(), "observation": observation(orchestrator=FIELD)}
    assert "CONSENSUS" not in variables(made("n", case))
    given = made("n", {**case, "vars": {"orchestrator_consensus": "bully"}})
    assert "\nRINGRIFT_CONSENSUS_MODE=bully\n" in variables(given)


def test_root_never_runs_a_users_files_in_a_container():
    result = made("node-1", dict(CASES["container"], vars={"orchestrator_user": "rented"}))
    started = content(result, "/etc/ringrift/on-start")
    # Isolated from the caller's folder and variables, until it has become that user.
    assert result["service"]["path"] not in started
    assert " -I /etc/ringrift/keeper /etc/ringrift/start rented\n" in started
    assert {files(result)[path]["owner"] for path in (_paths.ON_START, _paths.KEEPER, _paths.START)} == {"root"}


def test_a_container_of_an_earlier_release_loses_its_supervisorctl_and_gets_its_name_back():
    ours = {_paths.SUPERVISORCTL: {"exists": True, "sha256": "0"}}
    written = {"generation": "5-1", "files": {_paths.NODE_CONF: "0"}, "environment": {}}
    case = CASES["field-container"]
    result = made("n", {**case, "observation": {**case["observation"], "files": ours, "written": written}})
    assert {*result["wanted"]["remove"]} == {*ours}
    # RingRift's watchdogs read it there.
    assert files(result)[_paths.NODE_CONF]["at_end"] == "NODE_ID=n\n"


def test_the_hosts_file_is_not_rendered_and_the_token_is_in_its_own_file():
    for name, case in CASES.items():
        result = made(name, {**case, "vars": {"orchestrator_cluster_token": "correct horse"}})
        assert "correct horse" not in json.dumps(result["wanted"])
        assert content(result, result["service"]["path"] + "/config/distributed_hosts.yaml") == HOSTS_FILE
        assert result["wanted"]["target"]["files"][_paths.TOKEN] == hashlib.sha256(b"correct horse\n").hexdigest()


@pytest.mark.parametrize("name", ["voter", "container"])
def test_a_controller_without_the_token_keeps_the_generation_that_another_has_written(name):
    case = copy.deepcopy(CASES[name])
    case["observation"]["orchestrator"]["has_access_policy"] = True
    first = made(name, {**case, "vars": {"orchestrator_cluster_token": "correct horse"}})
    assert made(name, case)["generation"] != first["generation"]
    case["observation"]["written"]["environment"] = {"RINGRIFT_CLUSTER_AUTH_TOKEN_FILE": _paths.TOKEN}
    case["observation"]["files"] = {_paths.TOKEN: {"sha256": first["wanted"]["target"]["files"][_paths.TOKEN]}}
    second = made(name, case)
    assert second["generation"] == first["generation"]
    assert _paths.TOKEN not in files(second)


def test_only_values_that_need_a_restart_change_the_generation(rendered, tmp_path):
    voter = CASES["voter"]
    after = copy.deepcopy(voter)
    target = rendered["voter"]["wanted"]["target"]
    after["observation"].update(
        orchestrator={"path": "/home/ubuntu/ringrift/ai-service", "kind": "field", "interpreter": "/usr/bin/python3"},
        files={path: {"exists": True, "sha256": sha256} for path, sha256 in target["files"].items()},
        hosts_file={
            "path": "/home/ubuntu/ringrift/ai-service/config/distributed_hosts.yaml",
            "exists": True,
            "sha256": target["files"]["/home/ubuntu/ringrift/ai-service/config/distributed_hosts.yaml"],
        },
    )
    cases = {"voter": after}
    again = render(tmp_path, cases)["voter"]
    assert again["generation"] == rendered["voter"]["generation"]
    assert set(again["wanted"]["target"]["files"].items()) <= set(target["files"].items())
    after["node"] = dict(after["node"], hosts_digest="d2")
    assert render(tmp_path, cases)["voter"]["generation"] != rendered["voter"]["generation"]


def test_the_operators_settings_override_those_of_the_file_and_the_provider(tmp_path):
    cases = {
        "runpod": dict(CASES["container"], provider="runpod"),
        "alone": dict(CASES["container"], provider="runpod"),
        "moved": dict(CASES["container"], provider="runpod", vars={"runpod_path": "/volume/ringrift"}),
        "lambda": dict(CASES["voter"], provider="lambda", cluster=host(ssh_user=None, path=None)),
        "own": dict(
            CASES["voter"],
            provider="lambda",
            cluster=host(ssh_user=None, path=None),
            vars={
                "orchestrator_user": "trainer",
                "orchestrator_environment": {"RINGRIFT_X": 'a "$b" \\c'},
                "orchestrator_extra_args": ["--x", "a b"],
            },
        ),
    }
    found = render(tmp_path, cases)
    assert {name: (item["service"]["user"], item["service"]["path"]) for name, item in found.items()} == {
        "runpod": ("root", "/workspace/ringrift"),
        "alone": ("root", "/workspace/ringrift"),
        "moved": ("root", "/volume/ringrift"),
        "lambda": ("ubuntu", "/home/ubuntu/ringrift/ai-service"),
        "own": ("trainer", "/home/trainer/ringrift/ai-service"),
    }
    assert (
        "block" in files(found["runpod"])["/post_start.sh"]
        and files(found["alone"])["/post_start.sh"] == files(found["runpod"])["/post_start.sh"]
    )
    assert environment_of(hidden(found["own"]), tmp_path)["RINGRIFT_X"] == 'a "$b" \\c'
    assert options(started_with(found["own"], tmp_path))["--x"] == "a b"


@pytest.mark.parametrize("provider", _providers.ROLES)
@pytest.mark.parametrize("case", ["field", "container"])
def test_the_defaults_of_a_providers_role_change_no_file(case, provider):
    plain = dict(CASES[case], provider=provider)
    with_role = dict(plain, vars={**plain.get("vars", {}), **_role_options.defaults(provider)})
    assert made("node", with_role)["wanted"] == made("node", plain)["wanted"]


def test_a_container_of_a_provider_that_usually_has_systemd_starts_on_boot(tmp_path):
    found = render(tmp_path, {name: dict(CASES["container"], provider=name) for name in ("hetzner", "nebius")})
    assert all("block" in files(result)["/root/onstart.sh"] for result in found.values())


@pytest.mark.parametrize(("ssh_user", "user"), [("root", "ringrift"), ("admin", "admin")])
def test_the_user_of_a_provider_replaces_its_usual_ssh_user(tmp_path, ssh_user, user):
    case = dict(CASES["container"], provider="vast", cluster=host(ssh_user=ssh_user), vars={"vast_user": "ringrift"})
    assert render(tmp_path, {"node": case})["node"]["service"]["user"] == user


CHECKOUT = dict(FIELD, path="/root/ringrift/ai-service")


def seeded(result):
    """Return the source files whose seed lists are edited."""
    return [item["path"] for item in result["wanted"]["files"] if item.get("seeds")]


def test_the_orchestrators_user_has_to_write_its_claim_and_state():
    """After a change of user, the old user would still own both, and the next start would crash."""
    running = {"pid": 7, "argv": [], "environment": {}, "directory": "/root/ringrift", "user": "root"}
    case = {"cluster": host(), "node": node()}
    written = made("n", {**case, "observation": observation(orchestrator=FIELD, running=running)})[
        "node"
    ].written_paths()
    assert {"/root/ringrift/p2p_state", "/root/ringrift/p2p_state/*.db"} <= set(written)
    assert "/opt/ring rift/ai-service/data/coordination/p2p_supervisor.json" in written
    running["environment"] = {"RINGRIFT_P2P_STATE_DIR": "/srv/state"}
    written = made("n", {**case, "observation": observation(orchestrator=FIELD, running=running)})[
        "node"
    ].written_paths()
    assert "/srv/state" in written and "/root/ringrift/p2p_state" not in written


def test_seeds_in_a_checkout_that_updates_itself_are_not_edited():
    literals = {"literals": [{"file": "/x/a.py", "refusal": None}, {"file": "/x/b.py", "refusal": "no literal"}]}
    case = dict(CASES["field"], observation=observation(orchestrator=FIELD, seeds=literals))
    assert seeded(made("n", case)) == ["/x/a.py"]
    updating = dict(FIELD, self_updating=[{"location": "/etc/cron.d/pull", "line": 1, "command": "git pull"}])
    case = dict(CASES["field"], observation=observation(orchestrator=updating, seeds=literals))
    assert seeded(made("n", case)) == []


def test_only_values_that_the_process_depends_on_change_the_generation():
    def generation(**changes):
        return made("voter", dict(CASES["voter"], **changes))["generation"]

    first = generation()
    seen = CASES["voter"]["observation"]
    elsewhere = {"kind": "on_start", "location": "/start.sh", "name": "start.sh", "active": True}
    assert generation(observation=dict(seen, start_mechanisms=[elsewhere])) == first
    # New seeds and relays need no restart.
    assert generation(node=dict(CASES["voter"]["node"], peers=PEERS[:1], relay_peers=PEERS[:1])) == first
    others = [
        generation(node=dict(CASES["voter"]["node"], hosts_digest="e")),
        generation(vars={"orchestrator_cluster_token": "t"}),
        generation(vars={"orchestrator_environment": {"RINGRIFT_X": "1"}}),
    ]
    assert len({first, *others}) == 4


@hypothesis_settings(derandomize=True, max_examples=60, deadline=None)
@hypothesis_given(st.text(st.characters(blacklist_categories=("Cs", "Cc")), max_size=30))
def test_a_shell_and_systemd_read_the_same_value(value):
    line = "X=" + environment_files.format_value(value)
    shown = subprocess.run(["sh", "-c", line + '\nprintf %s "$X"'], capture_output=True, check=True).stdout.decode()
    assert shown == value
    assert environment_files.as_environment(environment_files.parse_environment_file(line + "\n")) == {"X": value}


def test_secret_variables_are_in_a_separate_file_and_override_others(tmp_path):
    variables = {"RINGRIFT_TIER": "planted 'one\"", "RINGRIFT_LOG_LEVEL": "debug", "http_proxy": "http://u:planted@p"}
    results = {
        name: made(name, dict(CASES[name], vars={"orchestrator_environment": variables}))
        for name in ("field-container", "voter")
    }
    for result in results.values():
        text = json.dumps(result["wanted"])
        assert "planted" not in text and "RINGRIFT_TIER" not in text and "RINGRIFT_LOG_LEVEL=debug" in text
        assert environment_of(hidden(result), tmp_path) == {
            **{key: value for key, value in variables.items() if key != "RINGRIFT_LOG_LEVEL"},
            # Variables that the shell itself sets.
            **environment_of("", tmp_path),
        }
        (secret,) = [item for item in result["node"].secrets() if item["path"] == "/etc/ringrift/secrets.conf"]
        assert "mode" not in secret and result["wanted"]["target"]["modes"][secret["path"]] == "0600"
        assert secret["owner"] == result["service"]["user"]
    plain = made("field", CASES["field"])
    assert "secrets.conf" not in json.dumps(plain["wanted"])
    left = dict(CASES["field"]["observation"], files={"/etc/ringrift/secrets.conf": {"exists": True}})
    assert "/etc/ringrift/secrets.conf" in made("f", dict(CASES["field"], observation=left))["wanted"]["remove"]


def test_other_comments_and_modes_do_not_change_the_generation(monkeypatch):
    first = made("voter", CASES["voter"])["generation"]
    rendered_ = _desired_state.DesiredNode.rendered

    def changed(node):
        return [
            {**item, **({"content": f"# Reworded.\n{item['content']}"} if "content" in item else {}), "mode": "0600"}
            for item in rendered_(node)
        ]

    monkeypatch.setattr(_desired_state.DesiredNode, "rendered", changed)
    monkeypatch.setattr(_rendering._node_code, "lock_guard", lambda: b"other source")
    _rendering.lock_guard.cache_clear()
    again = made("voter", CASES["voter"])
    _rendering.lock_guard.cache_clear()
    assert again["generation"] == first and "# Reworded." in again["wanted"]["files"][0]["content"]


def test_a_variable_with_two_lines_is_refused():
    with pytest.raises(ValueError, match="more than one line"):
        environment_files.format_value("a\nB=injected")
    for variables in ({"RINGRIFT_X": "a\nB=planted"}, {"A\nB": "planted"}):
        with pytest.raises(ValueError) as refused:
            made("voter", dict(CASES["voter"], vars={"orchestrator_environment": variables}))
        assert "planted" not in str(refused.value)


def test_nodes_report_every_file_that_is_written_there(rendered):
    """Otherwise every run would report the file as missing, and end with an error."""
    for result in rendered.values():
        compared = set(result["wanted"]["target"]["files"]) - {
            path for path in result["wanted"]["target"]["files"] if path.endswith("distributed_hosts.yaml")
        }
        assert compared <= set(_paths.MANAGED)
