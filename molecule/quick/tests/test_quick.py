# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The main job as its user does it: look, repair, run again, roll back. The tests stand in the order of the story."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import time
import typing as t
from pathlib import Path

import pytest

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))

import containers
import lab
import topology

import inventory

NODES = os.environ["LAB_NODES"].split()
VOTERS = ["hetzner-cpu1", "nebius-backbone-1", "vultr-a100-20gb"]
BY_CRON, LOCKED = "runpod-a100-1", "lambda-gh200-2"
TOKEN_FILE = "/etc/ringrift/cluster_auth_token"
# Its operator has worked on its unit.
BY_HAND = "vultr-a100-20gb"
# What differs from start to start, and what our drop-in names or brings along.
EACH_START = re.compile("Timestamp|PID|ID$|GroupId|Usage|Current|Available|Peak|NRestarts|^(IO|IP|Tasks)")
OF_THE_DROP_IN = set(
    """Restart KillMode OOMPolicy StartLimitIntervalUSec ExecStart ExecStartEx ExecReload ExecReloadEx CanReload
    ExecStop ExecStopEx ExecStopPost ExecStopPostEx Wants After DropInPaths""".split()
)
TOKEN = os.environ["LAB_FIELD_TOKEN"]
REPORTS = inventory.REPORTS
REPORT = os.path.join(REPORTS, "latest", "report.json")
# Nobody waits for long where the field's seconds are that short.
SETTINGS = {"p2p_stable_for": 3, "p2p_join_grace": 15, "p2p_batch": 100, "orchestrator_cluster_token": TOKEN}
# What Ansible, the collection's store of what it replaced, and orchestrators write; our empty folder stays.
MAY_DIFFER = re.compile(
    r"^(/etc/ringrift$|(/tmp|.*/\.ansible|/var/lib/ringrift-p2p|.*/(data/coordination|p2p_state))(/|$))"
)


def _said(playbook: str, status: int = 0) -> list[str]:
    """The lines of a run that ended with this status."""
    command = ["ansible-playbook", os.path.join(inventory.ROOT, "playbooks", playbook)]
    words = [f"--inventory={inventory.FOLDER}/p2p.yml", "--extra-vars", json.dumps(SETTINGS)]
    done = subprocess.run([*command, *words], cwd=inventory.ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == status, done.stdout[-6000:] + done.stderr[-2000:]
    return done.stdout.splitlines()


def _run(playbook: str) -> dict[str, t.Any]:
    """The report of a run that ended well."""
    _said(playbook)
    return _report()


def _report() -> dict[str, t.Any]:
    with open(REPORT, encoding="utf-8") as stream:
        return json.load(stream)


def _found(state: dict[str, t.Any]) -> set[tuple[str, str | None]]:
    return {(finding["code"], finding["node"]) for finding in state["findings"]}


def _changed(before: dict[str, t.Any]) -> list[str]:
    """The files that are not what they were, with their node."""
    now = lab.snapshot()
    return [
        f"{node}: {path}"
        for node in NODES
        for path in sorted({*before[node]["files"], *now[node]["files"]})
        if before[node]["files"].get(path) != now[node]["files"].get(path) and not MAY_DIFFER.match(path)
    ]


def _commands() -> dict[str, str]:
    """The command line of each orchestrator that no lock blocks, once all run: cron begins within a minute."""
    names = [name for name in NODES if name != LOCKED]
    words = ("pgrep", "-af", "^[^ ]*python3 scripts/p2p_orchestrator.py")
    for _attempt in range(90):
        found = {name: containers.execute(name, *words, check=False).strip().partition(" ")[2] for name in names}
        if all(found.values()):
            return found
        time.sleep(1)
    raise AssertionError(found)


def _unit() -> dict[str, list[str]]:
    """How systemd sees the unit that was made by hand."""
    found: dict[str, list[str]] = {}
    for line in containers.execute(BY_HAND, "systemctl", "show", "ringrift-p2p").splitlines():
        name, _equals, value = line.partition("=")
        if not EACH_START.search(name):
            found.setdefault(name, []).extend(re.sub(" start_time=.*", "", value).split())
    return {name: sorted(words) for name, words in found.items()}


@pytest.fixture(scope="module")
def unit() -> dict[str, list[str]]:
    """The same before the first repair."""
    return _unit()


@pytest.fixture(scope="module")
def before() -> dict[str, t.Any]:
    """All files of the nodes before the first run."""
    return lab.snapshot()


@pytest.fixture(scope="module")
def commands() -> dict[str, str]:
    """How the nodes start their orchestrators before the repair."""
    return _commands()


@pytest.fixture
def gpus(before: dict[str, t.Any]) -> t.Iterator[None]:
    """One GPU needs a reset, one driver does not answer, and one GPU works and has a job."""
    for node, case in ((LOCKED, "reset"), (BY_CRON, "hang"), (BY_HAND, "busy")):
        containers.execute(node, "sh", "-c", f"echo {case} >/tmp/nvidia-smi.case")
    job = "echo 'import time; time.sleep(600)' >/tmp/train.py; setsid python3 /tmp/train.py >/dev/null 2>&1 &"
    containers.execute(BY_HAND, "sh", "-c", job)
    yield
    containers.execute(BY_HAND, "pkill", "-f", "^python3 /tmp/train.py", check=False)
    for node in (LOCKED, BY_CRON, BY_HAND):
        containers.execute(node, "rm", "/tmp/nvidia-smi.case")


def test_the_diagnosis_names_what_is_wrong_and_changes_nothing(before: dict[str, t.Any], gpus: None) -> None:
    said = _said("diagnose.yml")
    found = _found(_report()["before"])
    assert found >= {("LEADER_DISAGREEMENT", None), ("STALE_LOCK", LOCKED), ("RIVAL_MANAGER", BY_CRON)}
    assert {node for code, node in found if code == "GPU_UNUSABLE"} == {LOCKED} and ("GPU_UNKNOWN", BY_CRON) in found
    assert "of 3 GPUs working, 1 unusable, 1 unknown" in " ".join(said) and " gpus=1/3 report=" in said[-1]
    assert " verdict=degraded" in said[-1]
    page = Path(REPORTS, "latest", "report.html").read_text(encoding="utf-8")
    for node, state in ((LOCKED, "FAULT"), (BY_CRON, "?"), (BY_HAND, "busy")):
        row = re.search(rf'<th scope="row">{node}<.*?</tr>', page, re.DOTALL)[0]
        assert re.sub("<[^>]*>", "", re.findall("<td>(.*?)</td>", row)[4]) == state, row
    changed = _changed(before)
    assert not changed, changed


@pytest.fixture(scope="module")
def loops() -> t.Callable[[], list[str]]:
    """Start a process on each voter that the unit's stop command would kill. Return a function that lists them."""

    def running() -> list[str]:
        return [containers.execute(name, "pgrep", "-f", "^sleep_selfplay", check=False) for name in VOTERS]

    for name in VOTERS:
        containers.execute(name, "systemd-run", "--quiet", "bash", "-c", "exec -a sleep_selfplay sleep 900")
    time.sleep(1)
    assert all(running())
    return running


@pytest.mark.usefixtures("loops")
def test_one_run_makes_the_cluster_whole(commands: dict[str, str], unit: dict[str, list[str]]) -> None:
    after = _run("stabilize.yml")["after"]
    assert after["connected"] == len(NODES) and after["leader"] in VOTERS and after["quorum"]["ok"]
    assert not {code for code, _node in _found(after)} & {"LEADER_DISAGREEMENT", "STALE_LOCK", "NOT_CONNECTED"}
    assert not [code for code, _node in _found(after) if code.startswith(("SEED", "RELAY", "NAT", "PORT"))]
    assert _commands() != commands


def test_a_node_behind_nat_only_gets_tailscale_addresses() -> None:
    start = containers.execute(LOCKED, "cat", "/etc/ringrift/start")
    assert {address.rpartition(".")[0] + "." for address in re.findall(r"\d+(?:\.\d+){3}", start)} == {
        topology.LAB_OVERLAY
    }
    assert "--relay-peers" not in start


def test_root_gets_the_folder_and_the_token_keeps_its_owner() -> None:
    states = containers.execute(LOCKED, "stat", "-c", "%U %a", "/etc/ringrift", "/etc/ringrift/start", TOKEN_FILE)
    assert states.splitlines() == ["root 755", "root 755", "ubuntu 600"]


def test_the_operators_unit_stays(unit: dict[str, list[str]]) -> None:
    now = _unit()
    assert {name for name in {*unit, *now} if unit.get(name) != now.get(name)} <= OF_THE_DROP_IN
    assert now["MemoryMax"] == ["8589934592"] and "/etc/ringrift/keeper" in now["ExecStart"]
    assert "stopping" in now["ExecStop"]
    show = "tr '\\0' '\\n' </proc/$(pgrep -f '^[^ ]*python3 scripts/p2p_orchestrator.py')/environ"
    environment = containers.execute(BY_HAND, "sh", "-c", show).splitlines()
    assert {"RINGRIFT_OWNER=Josh's box", f"RINGRIFT_NODE_ID={BY_HAND}"} <= set(environment)


def test_the_token_of_the_cluster_leaves_the_command_line_and_stands_in_no_report(commands: dict[str, str]) -> None:
    assert TOKEN in commands[BY_HAND] and TOKEN not in _commands()[BY_HAND]
    files = [path for path in Path(REPORTS).rglob("*.*") if path.is_file() and path.suffix != ".gz"]
    assert files and not [path for path in files if TOKEN in path.read_text(encoding="utf-8")]


def test_another_run_changes_nothing() -> None:
    before = lab.snapshot()
    assert _run("stabilize.yml")["changes"] == {}
    changed = _changed(before)
    assert not changed, changed


def test_rollback_brings_back_what_was_there(
    before: dict[str, t.Any], commands: dict[str, str], unit: dict[str, list[str]]
) -> None:
    """Two voters would become leaders again, so they only follow once their variable is off."""
    _said("rollback.yml", status=2)
    report = _report()
    assert sorted(report["run"]["progress"]["remaining"]) == VOTERS[1:]
    assert report["after"]["leader_agreed"]
    places = re.findall(r"On (\S+), delete RINGRIFT_IS_COORDINATOR from (\S+):(\d+)", report["next"]["why"])
    assert [name for name, _path, _line in places] == VOTERS[1:], report["next"]["why"]

    def replace(old: str, new: str) -> None:
        for name, path, line in places:
            containers.execute(name, "sed", "-i", f"{line}s/{old}/{new}/", path)
            containers.execute(name, "systemctl", "daemon-reload")

    replace("true", "false")
    assert _run("rollback.yml")["after"]["leader_agreed"]
    replace("false", "true")
    # The repair has opened /etc/ringrift, and so has made the operator's file in it private for good.
    private = [(name, "/etc/ringrift/node.conf") for name in VOTERS[1:]]
    assert _changed(before) == [f"{name}: {path}" for name, path in private]
    now = lab.snapshot()
    for name, path in private:
        kind, _mode, owner, content = before[name]["files"][path].split()
        # The folder's former owner, who still owns the token, keeps reading the file through its group.
        user, group = containers.execute(name, "stat", "-c", "%u %g", "/etc/ringrift/cluster_auth_token").split()
        rights = ["0600", owner] if user == "0" else ["0640", f"{owner.partition(':')[0]}:{group}"]
        assert now[name]["files"][path].split() == [kind, *rights, content]
    assert _commands() == commands
    assert _unit() == unit


def test_no_stop_has_run_the_units_harmful_command(loops: t.Callable[[], list[str]]) -> None:
    assert all(loops())
