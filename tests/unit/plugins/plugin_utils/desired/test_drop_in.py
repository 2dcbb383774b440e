# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is added to a node whose original unit starts RingRift's software. Real shells and parsers read it."""

from __future__ import annotations

import os
import re
import subprocess

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import STATE_DIR_VARIABLE
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import discovery, on_start_edit
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.mechanisms import primary_mechanism
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _drop_in, _original_command, _paths
from ansible_collections.ringrift.p2p.tests.support.desired_nodes import (
    FIELD,
    PEERS,
    content,
    files,
    host,
    made,
    node,
    observation,
)
from ansible_collections.ringrift.p2p.tests.support.host_tree import planted, shown_unit

SERVICE = {
    "installed": True,
    "state": "active/running",
    "unit_path": _paths.UNIT,
    "watchdog": False,
    "notify": False,
    "start_pre": None,
}
UNIT = {
    "kind": "unit",
    "location": _paths.UNIT,
    "name": "ringrift-p2p.service",
    "active": True,
    "environment": {"RINGRIFT_IS_COORDINATOR": "true"},
    "arguments": ["--host", "::"],
    "unit_settings": [],
}
START = original_command.OriginalCommand(
    ["/opt/venv/bin/python", "-u"],
    "scripts/p2p_orchestrator.py",
    ["--host", "::", "--auth-token", "planted it's", "--managed-by-master-loop", "--peers", "old:1"],
    {
        "RINGRIFT_TIER": 'two "words" $x',
        "PYTHONPATH": "/lib",
        "HOME": "/x",
        "RINGRIFT_IS_COORDINATOR": "true",
        "A": "b",
    },
    "/opt/ring rift/ai-service",
)


def wanted(service=None, mechanisms=(UNIT,), running=None, written=None, planned=None, deployed=None, **variables):
    """Return the desired files of a node that its original unit has started."""
    seen = observation(
        orchestrator=FIELD,
        service={**SERVICE, **(service or {})},
        start_mechanisms=list(mechanisms),
        written={"generation": None, "files": {}, "unit": {}, "environment": {}, **(written or {})},
        **({"running": running} if running else {}),
    )
    settings = {f"orchestrator_{name}": value for name, value in variables.items()}
    case = {"cluster": host(), "node": node(**(planned or {})), "observation": seen, "vars": settings}
    return made("n", {**case, "deployed": deployed})


def drop_in(result):
    return content(result, _drop_in.DROP_IN_PATH).splitlines()


def ours(result):
    """Return the managed variables."""
    return dict(
        line.split("=", 1) for line in content(result, original_command.SETTINGS).splitlines() if line[0] != "#"
    )


def started(result, tmp_path, start=START, lent=None):
    """Run the start script with the original command, and return the folder, arguments and environment."""
    etc, folder, python = tmp_path / "etc", tmp_path / "ai service", tmp_path / "python"
    for path in (etc, folder):
        path.mkdir()
    python.write_text('#!/bin/sh\npwd; printf \'%s\\n\' "$#" "$@"; exec env -0\n')
    python.chmod(0o755)
    moved = start._replace(program=[str(python), *start.program[1:]], directory=str(folder))
    texts = {item["path"]: item["content"] for item in result["wanted"]["files"] if "content" in item}
    texts[original_command.PATH] = original_command.render_script(moved, lent or {})
    for path, text in texts.items():
        if path.startswith("/etc/ringrift/"):
            place = etc / os.path.basename(path)
            place.write_text(text.replace("/etc/ringrift", str(etc)))
            place.chmod(0o755)
    done = subprocess.run(
        [etc / "start"], env={"UNIT": "1", **(lent or {})}, capture_output=True, check=True, text=True
    )
    where, count, rest = done.stdout.split("\n", 2)
    lines = rest.split("\n", int(count))
    return where, lines[:-1], dict(item.split("=", 1) for item in lines[-1].split("\0") if item)


def test_the_original_command_runs_with_the_managed_options_and_variables(tmp_path):
    result = wanted(planned={"relay_peers": PEERS[:1]}, extra_args=["--storage-type", "a b"])
    folder, words, environment = started(result, tmp_path, lent={"A": "b", "RINGRIFT_P2P_VOTERS": "x"})
    assert os.path.basename(folder) == "ai service"
    assert words[:6] == ["-u", "scripts/p2p_orchestrator.py", "--host", "::", "--peers", "old:1"]
    assert words[6:] == (
        ["--node-id", "n", "--port", "8770", "--peers", ",".join(PEERS), "--relay-peers", PEERS[0]]
        + ["--storage-type", "a b", "--force-supervisor"]
    )
    # A token on the command line becomes a variable, which the managed variables can override.
    assert environment["RINGRIFT_CLUSTER_AUTH_TOKEN"] == "planted it's"
    assert environment["RINGRIFT_TIER"] == 'two "words" $x' and environment["UNIT"] == "1"
    assert environment["RINGRIFT_P2P_GENERATION"] == result["generation"]
    assert environment["RINGRIFT_IS_COORDINATOR"] == environment["RINGRIFT_P2P_VOTERS"] == ""


def test_variables_of_the_unit_are_not_copied_into_the_command():
    text = original_command.render_script(START, {"A": "b", "PYTHONPATH": "/other"})
    assert "export A=" not in text and "export PYTHONPATH=/lib\n" in text and "export HOME=" not in text


def test_the_operators_token_overrides_that_of_the_unit(tmp_path):
    _folder, words, environment = started(wanted(cluster_token="new"), tmp_path)
    assert environment["RINGRIFT_CLUSTER_AUTH_TOKEN"] == "" and "--auth-token" not in words
    assert environment["RINGRIFT_CLUSTER_AUTH_TOKEN_FILE"].endswith("/cluster_auth_token")


def test_the_operators_files_are_not_changed():
    conf = {"kind": "environment_file", "location": "/etc/ringrift/node.conf", "name": UNIT["name"], "active": True}
    override = {**UNIT, "kind": "drop_in", "location": f"{_paths.UNIT}.d/override.conf", "command": "x"}
    places = [conf["location"], "/root/ringrift/.env.local"]
    result = wanted(mechanisms=[UNIT, conf, override])
    seen = {
        **result["node"].observation,
        "coordinator_environment": [{"location": place, "line": 1, "value": "true"} for place in places],
    }
    result = made("n", {"cluster": host(), "node": node(), "observation": seen})
    assert not {_paths.UNIT, _paths.NODE_CONF, override["location"]} & set(files(result))
    assert result["wanted"]["remove"] == [] and "disable_lines" in files(result)["/root/ringrift/.env.local"]
    # The command is created on the node, so the controller has no digest.
    assert files(result)[original_command.PATH].keys() == {"path", "command_of", "owner"}
    assert original_command.PATH not in result["wanted"]["target"]["files"]


def test_the_unit_only_changes_for_settings_that_the_operator_sets():
    lines = drop_in(wanted())
    assert not [line for line in lines if line.startswith(("User", "RestartSec", "Timeout", "NoNew", "ExecStartPre"))]
    for line in ("Restart=always", "StartLimitIntervalSec=0", "KillMode=process", "OOMPolicy=continue", "Type=simple"):
        assert line in lines
    given = drop_in(wanted(user="ubuntu", restart_seconds=10, stop_seconds=30, sandbox=True))
    assert {"User=ubuntu", "RestartSec=10", "TimeoutStopSec=30", "NoNewPrivileges=true"} <= set(given)


def test_the_sandbox_of_an_earlier_release_can_be_removed():
    assert "NoNewPrivileges=false" not in drop_in(wanted(sandbox=False))
    assert "NoNewPrivileges=false" in drop_in(wanted(sandbox=False, written={"files": {_paths.UNIT: "0"}}))


def test_harmful_exec_start_pre_commands_are_removed():
    lines = drop_in(wanted(service={"start_pre": ["/bin/mkdir -p %h/x"]}))
    assert [line for line in lines if line.startswith("ExecStartPre")] == [
        "ExecStartPre=",
        "ExecStartPre=/bin/mkdir -p %h/x",
    ]


def test_a_watchdog_without_notifications_is_switched_off():
    assert "WatchdogSec=0" in drop_in(wanted(service={"watchdog": True}))
    assert "WatchdogSec=0" not in drop_in(wanted(service={"watchdog": True, "notify": True}))
    assert "WatchdogSec=0" in drop_in(wanted(written={"unit": {"WatchdogSec": "0"}}))


@pytest.mark.parametrize("service", [{"installed": False, "unit_path": None}, {"state": "masked"}])
def test_a_node_without_the_managed_unit_gets_one_with_the_settings_of_its_original_unit(service):
    other = {**UNIT, "name": "my-p2p.service", "location": "/etc/systemd/system/my-p2p.service"}
    other["unit_settings"] = [["Service", "MemoryMax", "8G"], ["Service", "Type", "forking"]]
    result = wanted(service=service, mechanisms=[other])
    unit = content(result, _paths.UNIT).splitlines()
    assert {"User=root", "MemoryMax=8G"} <= set(unit) and "Type=forking" not in unit
    assert files(result)[other["location"]]["link"] == "/dev/null"
    # After that, it counts as the node's original unit.
    assert result["generation"] == wanted(mechanisms=[other])["generation"]


@pytest.mark.parametrize("init", ["systemd", "none"])
@pytest.mark.parametrize(
    ("own", "tools", "planned", "has"),
    [
        ([], {"lsof": True}, {}, []),
        ([], {"lsof": False}, {"advertise_port": 4123}, ["--no-zombie-check", "--advertise-port=4123"]),
        (["--no-zombie-check"], {"lsof": False}, {}, ["--no-zombie-check"]),
        (["--advertise-port", "9"], {"lsof": True}, {"advertise_port": 4123}, []),
    ],
)
def test_the_added_arguments_are_the_same_in_the_next_run(init, own, tools, planned, has):
    def of(**running):
        start = {**UNIT, "arguments": own}
        seen = observation(
            orchestrator=FIELD, init=init, service=SERVICE, tools=tools, start_mechanisms=[start], **running
        )
        return made("n", {"cluster": host(), "node": node(**planned), "observation": seen})

    first = of()
    assert first["node"].arguments() == has
    argv = ["/usr/bin/python3", "scripts/p2p_orchestrator.py", *own, "--node-id", "n", *has, "--force-supervisor"]
    running = {"pid": 7, "generation": first["generation"], "argv": argv, "environment": {}, "directory": "/x"}
    again = of(running={**running, "ringrift_path": None})
    assert (again["generation"], again["node"].arguments()) == (first["generation"], has)


def test_the_folder_of_the_state_and_the_switch_of_raft_stay():
    running = {"pid": 7, "argv": [], "environment": {STATE_DIR_VARIABLE: "/srv/old/p2p_state"}, "directory": "/srv/new"}
    before = {"environment": {STATE_DIR_VARIABLE: "/srv/old/p2p_state", "RINGRIFT_RAFT_ENABLED": "false"}}
    again = ours(wanted(running=running, written=before))
    assert again[STATE_DIR_VARIABLE] == "/srv/old/p2p_state" and again["RINGRIFT_RAFT_ENABLED"] == "false"


def test_the_orchestrators_user_can_read_secret_variables():
    result = wanted(user="ubuntu", environment={"RINGRIFT_TIER": "planted"})
    (secret,) = result["node"].secrets()
    assert (secret["path"], secret["owner"]) == (original_command.SECRET_SETTINGS, "ubuntu")
    assert "planted" not in str(result["wanted"])
    # The unit of an earlier release does not start without this file.
    left = {_paths.SECRETS: "0"}
    (secret,) = wanted(written={"files": left})["node"].secrets()
    assert secret["environment"] == {}


def test_the_start_script_is_recognised_as_the_next_start(tmp_path):
    result = wanted(environment={"RINGRIFT_LOG_LEVEL": "DEBUG"})
    tree = {item["path"]: item["content"] for item in result["wanted"]["files"] if "content" in item}
    tree[original_command.PATH] = original_command.render_script(START, {})
    (command,) = [line.partition("=")[2] for line in drop_in(result) if re.match("ExecStart=.", line)]
    units = shown_unit(command, Environment="RINGRIFT_IS_COORDINATOR=true", DropInPaths=_drop_in.DROP_IN_PATH)
    found = discovery.discover(planted(tmp_path, tree), "ringrift-p2p", False, units, {})
    mechanism = primary_mechanism(found.mechanisms, "ringrift-p2p")
    assert mechanism.kind == "unit" and mechanism.start.interpreter == "/opt/venv/bin/python"
    assert mechanism.start.directory == START.directory and mechanism.start.arguments[-1] == "--force-supervisor"
    assert mechanism.environment["RINGRIFT_P2P_GENERATION"] == result["generation"]


def test_the_keeper_does_not_look_like_a_job():
    """RingRift's software kills every process that has Python and one of its jobs in the command line."""
    result = wanted()
    assert any(line.endswith(" /etc/ringrift/keeper /etc/ringrift/start") for line in drop_in(result))
    seen = {**result["node"].observation, "python": {"version": "3.12.1", "executable": "/home/trainer/bin/python3"}}
    result = made("n", {"cluster": host(), "node": node(), "observation": seen})
    assert "/etc/ringrift/keeper" not in files(result) and "ExecStart=/etc/ringrift/start" in drop_in(result)


def test_a_container_runs_its_original_command_too(tmp_path):
    seen = observation(
        orchestrator=FIELD,
        init="none",
        start_mechanisms=[{**UNIT, "kind": "on_start", "location": "/root/onstart.sh", "name": "onstart.sh"}],
        written={"generation": None, "files": {}, "unit": {}, "environment": {}},
    )
    result = made("n", {"cluster": host(), "node": node(), "observation": seen, "vars": {}})
    assert result["node"].refusals() == []
    # The lock guard and the files in root's own folder are missing.
    _folder, words, environment = started(result, tmp_path)
    assert words[:4] == ["-u", "scripts/p2p_orchestrator.py", "--host", "::"]
    assert environment["RINGRIFT_CLUSTER_AUTH_TOKEN"] == "planted it's" and environment["A"] == "b"
    assert environment["RINGRIFT_P2P_GENERATION"] == result["generation"]


def test_the_managed_startup_is_the_only_one_in_a_container(tmp_path):
    result = made("n", {"cluster": host(), "node": node(), "observation": observation(orchestrator=FIELD, init="none")})
    tree = {item["path"]: item["content"] for item in result["wanted"]["files"] if "content" in item}
    tree[original_command.PATH] = original_command.render_script(START, {})
    own = "#!/bin/bash\nnohup python3 scripts/p2p_orchestrator.py --node-id n &\necho done\n"
    tree["/root/onstart.sh"] = on_start_edit.edit(own, files(result)["/root/onstart.sh"]["block"]).text
    found = discovery.discover(planted(tmp_path, tree), "ringrift-p2p", False, None, {}).mechanisms
    (start,) = [item for item in found if item.start]
    assert (start.kind, start.location, start.name) == ("on_start", _paths.ON_START, "ringrift-p2p") and start.active
    assert start.start.interpreter == "/opt/venv/bin/python" and start.start.arguments[-1] == "--force-supervisor"
    assert start.environment["RINGRIFT_P2P_GENERATION"] == result["generation"]


def test_voters_in_the_old_environment_are_not_kept():
    own = {**UNIT, "environment": {"RINGRIFT_P2P_VOTERS": "a,b"}}
    node = wanted(mechanisms=[own])["node"]
    (sentence,) = _original_command.overridden_voters(node.settings, node.observation)
    assert "RINGRIFT_P2P_VOTERS=a,b is not kept" in sentence
    given = wanted(mechanisms=[own], environment={"RINGRIFT_P2P_VOTERS": "c"})
    assert _original_command.overridden_voters(given["node"].settings, given["node"].observation) == []
