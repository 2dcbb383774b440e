# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which parts of a node's original startup configuration are kept, and which are replaced."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _original_startup
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired._types import ProviderPathUsage
from ansible_collections.ringrift.p2p.tests.support import partial

FOLDER = "/etc/systemd/system/"


def mechanism(kind: str, location: str, name: str = "ringrift-p2p.service", **changes: t.Any) -> dict[str, t.Any]:
    empty: dict[str, t.Any] = {"active": True, "command": None, "arguments": None, "environment": {}}
    return {"kind": kind, "location": location, "name": name, **empty, **changes}


def adopted_start(observation: t.Any) -> t.Any:
    return _original_startup.read_original_startup(partial.observation(observation))


def unit(**changes: t.Any) -> dict[str, t.Any]:
    return {**mechanism("unit", f"{FOLDER}ringrift-p2p.service"), "arguments": [], **changes}


def test_the_running_process_overrides_what_would_start_next() -> None:
    inactive = {"active": False, "arguments": ["--training-only"], "environment": {"RINGRIFT_C": "1"}}
    written = unit(arguments=["--require-auth"], environment={"RINGRIFT_A": "unit", "P2P_B": "1"}, user="ubuntu")
    running = {
        "pid": 7,
        "argv": ["python", "x.py", "--host", "::"],
        "environment": {"RINGRIFT_A": "running", "RINGRIFT_IS_COORDINATOR": "true", "RINGRIFT_X_TOKEN": "********"},
        "user": "root",
        "directory": "/root/ringrift/ai-service",
        "ringrift_path": "/root/ringrift",
    }
    observation = {
        "start_mechanisms": [written, mechanism("cron", "/etc/cron.d/x", **inactive)],
        "running": running,
        "next_start": {"user": "ubuntu", "directory": "/home/ubuntu", "ringrift_path": None},
    }
    found = adopted_start(observation)
    assert found["environment"]["RINGRIFT_A"] == "running" and found["environment"]["P2P_B"] == "1"
    assert set(found["options"]) >= {"--host"} and "--require-auth" not in found["options"]
    assert (found["user"], found["directory"]) == ("root", "/root/ringrift/ai-service")
    assert found["ringrift_path"] == "/root/ringrift"
    found = adopted_start({**observation, "running": {"pid": None, "argv": [], "environment": {}}})
    assert (found["options"], found["environment"]["RINGRIFT_A"]) == (["--require-auth"], "unit")
    assert (found["user"], found["directory"]) == ("ubuntu", "/home/ubuntu")


def test_the_ringrift_path_is_kept_and_a_new_node_gets_that_of_its_provider() -> None:
    folder, above = "/root/ringrift/ai-service", "/root/ringrift"

    def node(path: t.Any, pid: t.Any = 7) -> dict[str, t.Any]:
        return partial.observation({"orchestrator": {"path": folder}, "running": {"pid": pid, "ringrift_path": path}})

    hosts = {name: {"provider": "vast" if name < "d" else "lambda"} for name in "abcd"}
    seen = {"a": node(folder), "b": node(f"{folder}/"), "c": node(above), "d": node(above)}
    given = _original_startup.paths_in_use(hosts, seen)
    for provider, new in (("vast", folder), ("lambda", above)):
        assert _original_startup.default_ringrift_path(folder, node(None, None), given[provider]) == new
        assert _original_startup.default_ringrift_path(folder, node(None), given[provider]) == above
    assert (
        _original_startup.default_ringrift_path("/workspace/ringrift", partial.observation(), ProviderPathUsage())
        == "/workspace/ringrift"
    )


def test_an_unknown_startup_has_nothing_to_keep() -> None:
    assert not any(adopted_start({}).values())


def test_settings_of_a_unit_are_kept_unless_the_managed_unit_sets_them() -> None:
    kept = [["Unit", "OnFailure", "alert@%n.service"], ["Service", "CPUQuota", "400%"], ["Service", "MemoryMax", "8G"]]
    others = [
        ["Service", "Restart", "no"],
        ["Unit", "StartLimitBurst", "3"],
        ["Install", "WantedBy", "multi-user.target"],
    ]
    found = adopted_start({"start_mechanisms": [unit(unit_settings=[*others, *kept, kept[0]])]})
    assert found["unit_settings"] == kept


@pytest.mark.parametrize(
    ("limits", "kept"),
    [
        (["infinity", "2G", "infinity"], ["2G", "infinity"]),
        (["2G", "infinity", "2G"], ["infinity", "2G"]),
        (["2G", "", "2G"], ["", "2G"]),
        (["2G", "4G", "2G", "4G"], ["2G", "4G"]),
    ],
)
def test_the_last_limit_of_a_unit_stays_the_last(limits: list[str], kept: list[str]) -> None:
    """systemd uses the last of several."""
    found = adopted_start(
        {"start_mechanisms": [unit(unit_settings=[["Service", "MemoryMax", limit] for limit in limits])]}
    )
    assert [value for _section, _key, value in found["unit_settings"]] == kept


def replaced(
    mechanisms: t.Sequence[t.Any] = (),
    coordinator_environment: t.Sequence[t.Any] = (),
    own_files: t.Sequence[str] = (),
    coordinator: bool = False,
    hooks: t.Sequence[str] = (),
) -> dict[str, t.Any]:
    observation = {"start_mechanisms": list(mechanisms), "coordinator_environment": list(coordinator_environment)}
    files, remove = _original_startup.disable_other_startups(
        partial.observation(observation), list(hooks), "hook\n", set(own_files), coordinator
    )
    return {"files": files, "remove": remove}


def test_other_startup_methods_are_replaced_and_tuning_is_kept() -> None:
    found = replaced(
        [
            unit(),
            mechanism("unit", "/lib/systemd/system/other-p2p.service", "other-p2p.service"),
            mechanism("unit", f"{FOLDER}resting.service", "resting.service", active=False),
            mechanism("drop_in", f"{FOLDER}ringrift-p2p.service.d/a.conf", environment={"A": "1"}),
            mechanism("drop_in", f"{FOLDER}ringrift-p2p.service.d/b.conf", command="x"),
            mechanism("drop_in", f"{FOLDER}ringrift-p2p.service.d/nice.conf"),
            mechanism("drop_in", "/run/systemd/system/ringrift-p2p.service.d/c.conf", command="x"),
            mechanism("cron", "/etc/cron.d/x", "x"),
            mechanism("on_start", "/workspace/start.sh", "start.sh"),
            mechanism("on_start", "/etc/ringrift/on-start", "on-start"),
        ],
        own_files=["/etc/ringrift/on-start"],
        hooks=["/root/onstart.sh"],
    )
    assert found["remove"] == [f"{FOLDER}ringrift-p2p.service.d/a.conf", f"{FOLDER}ringrift-p2p.service.d/b.conf"]
    assert found["files"] == [
        {"path": "/root/onstart.sh", "on_start": True, "block": "hook\n", "mode": "0755"},
        {"path": "/workspace/start.sh", "on_start": True},
        {"path": f"{FOLDER}other-p2p.service", "link": "/dev/null"},
    ]


def test_a_startup_method_that_is_the_only_fallback_is_kept() -> None:
    """https://docs.runpod.io/pods/storage/types: the container disk is lost on a stop, the volume disk is retained."""
    kept = {**mechanism("on_start", "/workspace/start.sh", "start.sh"), "alone": True}
    switch = [{"location": "/workspace/start.sh", "line": 1, "value": "true"}]
    found = replaced([kept], switch, hooks=["/post_start.sh", "/workspace/start.sh"])
    assert [(item["path"], "on_start" in item) for item in found["files"]] == [
        ("/post_start.sh", True),
        ("/workspace/start.sh", False),
    ]


@pytest.mark.parametrize("name", ["master-loop", "unified-ai-loop", "ringrift-ai-loop", "ringrift-improvement"])
def test_a_manager_of_the_training_pipeline_is_never_touched(name: str) -> None:
    assert replaced([mechanism("unit", f"{FOLDER}{name}.service", f"{name}.service")])["files"] == []


def test_the_coordinator_variable_is_removed_on_other_nodes() -> None:
    places = [
        {"location": location, "line": 1, "value": value}
        for location, value in (
            ("/a/.env.local", "true"),
            ("/a/.env.local", "1"),
            ("/b/.env", "false"),
            ("/etc/ringrift/node.conf", "true"),
            ("/etc/systemd/system/x.service", "true"),
            ("/var/spool/cron/crontabs/root", "true"),
            ("process 7", "true"),
            ("/root/onstart.sh", "yes"),
            ("/root/.bashrc", "true"),
        )
    ]
    found = replaced(coordinator_environment=places, own_files=["/etc/ringrift/node.conf"], hooks=["/root/onstart.sh"])
    assert [item["path"] for item in found["files"]] == ["/a/.env.local", "/root/.bashrc", "/root/onstart.sh"]
    assert len(found["files"][0]["disable_lines"]) == 1
    assert all(item["without"] == ["RINGRIFT_IS_COORDINATOR"] for item in found["files"][1:])
    assert found["files"][2]["block"] == "hook\n"
    assert replaced(coordinator_environment=places, coordinator=True)["files"] == []
