# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An upgrade changes nothing on nodes that earlier releases have set up, and loses nothing that they have kept."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

import history
from history import (
    MOVED,
    OUTDATED,
    PROTECTED_LATER,
    STOPPED,
    UNDER_SUPERVISORD,
    WATCHED,
    WITH_KEEPER,
    WITH_TRAINING,
    WRITTEN,
)

# isort: split
import containers
import topology
import typed

import inventory

LAB = [sys.executable, os.environ["LAB"]]
PROJECT = os.environ["MOLECULE_PROJECT_DIRECTORY"]
FOLDER = os.environ["MOLECULE_EPHEMERAL_DIRECTORY"]
NODES = os.environ["LAB_NODES"].split()
CRON = "/etc/cron.d/ringrift-watchdog"
MANAGED_FILES = re.compile("/(etc|var/lib/ringrift-p2p)/")
# The operator takes the upgrade step on these, of which the last one leads. The others stay as they were left.
UPGRADED = (STOPPED, WRITTEN, MOVED, UNDER_SUPERVISORD, "hetzner-cpu1")
UNINSTALLED = ("vultr-a100-20gb", "vast-30274241")


def _playbook(name, *words, status=0):
    """Return the output of a run that exits with this status."""
    command = ["ansible-playbook", f"{PROJECT}/playbooks/{name}", f"--inventory={inventory.FOLDER}/p2p.yml", *words]
    done = subprocess.run(command, cwd=PROJECT, capture_output=True, text=True, check=False)
    assert done.returncode == status, done.stdout[-6000:]
    return done.stdout


def _snapshot(name):
    path = f"{FOLDER}/{name}.json"
    if not os.path.exists(path):
        subprocess.run([*LAB, "snapshot", path], check=True, capture_output=True)
    with open(path, encoding="utf-8") as stream:
        return json.load(stream)


def _differing(before, after, pattern):
    """{node: files} that are not the same in two snapshots."""
    found = {
        node: sorted(path for path in {*old["files"], *after[node]["files"]} if pattern.match(path))
        for node, old in before.items()
    }
    return {
        node: changed
        for node, paths in found.items()
        if (changed := [path for path in paths if before[node]["files"].get(path) != after[node]["files"].get(path)])
    }


def _running(taken):
    return {key for key, line in taken["processes"].items() if "p2p_orchestrator.py" in line}


def _trainings(snapshot):
    """Return the PID and start time of each node's trainings."""
    return {
        node: {key for key, line in snapshot[node]["processes"].items() if line.endswith("ringrift-training_jobs")}
        for node in WITH_TRAINING
    }


def _keep_jobs(output):
    """Return the nodes whose jobs survive a restart, according to the report of the run with this output."""
    report = json.loads(Path(PROJECT, re.findall(r" report=(\S+)", output)[-1], "report.json").read_text())
    return {name for name, node in report["after"]["nodes"].items() if node.get("keeps_jobs")}


def _command_line(node):
    """The words of the orchestrator's command line."""
    return containers.execute(node, "pgrep", "-af", "[p]2p_orchestrator.py", check=False).split()


def _assert_runs_with_current_settings_only(node, port):
    words = _command_line(node)
    assert [word for word in words if word.startswith("--advertise-port")] == [f"--advertise-port={port}"], words
    assert "--skip-port-check" not in words and words.count("--training-only") == words.count("--peers") == 1, words
    assert history.SECRET not in containers.execute(node, "cat", f"/proc/{words[0]}/environ", "/etc/ringrift/command")


def _skipped(report):
    return {name for name, node in report["after"]["nodes"].items() if node["findings"] == ["STARTUP_OUTDATED"]}


def test_the_first_run_of_today_changes_nothing_and_skips_the_nodes_of_the_first_releases():
    before = _snapshot("set-up")
    # An earlier release exits with 0 even if it has skipped its node.
    set_up = _differing(_snapshot("before"), before, re.compile("/etc/ringrift/"))
    assert {node for run in history.RUNS for node in run.nodes} == {*set_up}
    assert "--skip-port-check" in _command_line(MOVED)
    done = typed.run("ansible-playbook playbooks/stabilize.yml")
    print(done.said)
    after = _snapshot("upgraded")
    assert _skipped(done.report) == {*OUTDATED}
    assert all(_running(taken) == _running(after[node]) for node, taken in before.items())
    assert not _differing(before, after, MANAGED_FILES)
    # All four voters are skipped, and one of them is down.
    assert (done.report["after"]["quorum"]["ok"], done.report["after"]["tolerance"]) == (True, 0)


def test_the_upgrade_keeps_all_trainings_and_the_watcher():
    trainings = _trainings(_snapshot("set-up"))
    assert all(trainings.values()) and _trainings(_snapshot("upgraded")) == trainings
    assert _keep_jobs(_playbook("diagnose.yml")) >= {*WITH_KEEPER}
    assert any("--watch" in line for line in _snapshot("upgraded")[WATCHED]["processes"].values())


def test_the_printed_step_succeeds(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    printed = typed.run("ansible-playbook playbooks/diagnose.yml").said
    (advice,) = re.findall(r"^next +STARTUP_OUTDATED .*", printed, re.MULTILINE)
    fetch, restart = re.findall(r"`(.*?)`", advice)
    restart, _option, limit = restart.partition(" -l ")
    assert {*limit.split(",")} == {*OUTDATED}
    for command in (fetch, f"{restart} -l {','.join(UPGRADED)}"):
        done = typed.run(command)
        print(command, done.said)
        assert done.status == 0


def test_after_the_step_a_run_has_nothing_to_do():
    done = typed.run("ansible-playbook playbooks/stabilize.yml")
    assert _skipped(done.report) == {*OUTDATED} - {*UPGRADED}
    assert done.report["after"]["connected"] == len(NODES) and not done.report["changes"], done.said
    assert done.report["after"]["leader"] == UPGRADED[-1]
    _assert_runs_with_current_settings_only(MOVED, 40001)


def test_protect_does_not_take_away_an_earlier_keepers_protection_of_jobs():
    assert PROTECTED_LATER in _keep_jobs(_playbook("protect.yml", f"--limit={PROTECTED_LATER}"))
    assert _running(_snapshot("protected")[PROTECTED_LATER]) == _running(_snapshot("upgraded")[PROTECTED_LATER])


def test_trainings_survive_the_first_restart_after_the_upgrade():
    """A planned restart skips a node that trains. Under the keeper of any release, a forced one spares the process."""
    managed = sorted({*WITH_TRAINING} - {*OUTDATED})
    for node in managed:
        inventory.set_variables(node, orchestrator_extra_args=["--training-only", "--no-zombie-check", "--supervised"])
    # A run fails if it has to skip all of its nodes.
    _playbook("stabilize.yml", f"--limit={','.join(managed)}", "--extra-vars=p2p_busy=leave", status=2)
    before, skipped = _snapshot("upgraded"), _snapshot("skipped")
    assert all(_running(skipped[node]) == _running(before[node]) for node in WITH_TRAINING)
    output = _playbook("stabilize.yml", f"--limit={','.join(WITH_KEEPER)}", "--extra-vars=p2p_busy=restart")
    assert "at risk  " in output and "no training is at risk" not in output, output
    after = _snapshot("restarted")
    assert _trainings(after) == _trainings(_snapshot("set-up"))
    for node in WITH_KEEPER:
        assert _running(after[node]).isdisjoint(_running(before[node])) and "--supervised" in _command_line(node), node


def test_changed_settings_reach_a_container_that_the_step_has_adapted():
    history.set_public_port(UNDER_SUPERVISORD, 40002)
    inventory.set_variables(UNDER_SUPERVISORD, **history.LATER_SETTINGS)
    _playbook("stabilize.yml", f"--limit={UNDER_SUPERVISORD}")
    _assert_runs_with_current_settings_only(UNDER_SUPERVISORD, 40002)
    assert " changed=0 " in _playbook("stabilize.yml", f"--limit={UNDER_SUPERVISORD}")


def _differing_from_original(snapshot):
    """Return the operator's files that have changed. An uninstall keeps the hosts file."""
    differing = _differing(_snapshot("before"), _snapshot(snapshot), history.OPERATORS)
    kept = {(node, _hosts_file_path(node)) for node in UNINSTALLED}
    return {(node, path) for node, paths in differing.items() for path in paths} - kept


def test_an_uninstall_needs_no_upgrade_step():
    for node, trainings in _trainings(_snapshot("before-rollback")).items():
        containers.execute(node, "kill", *(key.partition("@")[0] for key in trainings))
    assert {node for node, _path in _differing_from_original("before-rollback")} >= {*UNINSTALLED}
    _playbook("uninstall.yml", f"--limit={','.join(UNINSTALLED)}")
    assert [item for item in _differing_from_original("uninstalled") if item[0] in UNINSTALLED] == []
    assert all(_running(_snapshot("uninstalled")[node]) for node in UNINSTALLED)


def test_a_rollback_brings_back_what_the_operator_had():
    assert _differing(_snapshot("before"), _snapshot("upgraded"), re.compile(CRON))
    written_again = {*UPGRADED, *WITH_TRAINING} - {*UNINSTALLED}
    _playbook("rollback.yml", f"--limit={','.join({*NODES} - written_again - {*UNINSTALLED})}")
    _playbook("rollback.yml", f"--limit={','.join(written_again)}", "--extra-vars=p2p_run=0")
    assert not _differing_from_original("rolled-back")


def _hosts_file_path(node):
    return f"{topology.nodes(topology.load())[node].path}/config/distributed_hosts.yaml"


def test_a_rollback_also_restores_a_hosts_file_that_a_node_got_by_gossip():
    """The cluster is in its original state again. This begins a history of its own, without edits by hand."""
    protected, untouched = "nebius-h100-1", "hetzner-cpu3"
    on_controller = Path(inventory.FOLDER, "distributed_hosts.yaml")
    original = containers.execute(untouched, "cat", _hosts_file_path(untouched))
    on_controller.write_text(original, encoding="utf-8")
    for node in NODES:
        inventory.set_variables(node, orchestrator_extra_args=None, orchestrator_environment=None)
    reports = f"--extra-vars=p2p_reports_directory={FOLDER}/gossip"

    history.play(history.Run("4a573d14", {PROTECTED_LATER: {}}), reports)
    corrected = on_controller.read_text(encoding="utf-8")
    assert corrected != original
    for node in (protected, untouched):
        containers.execute(node, "sh", "-c", 'printf %s "$1" >"$0"', _hosts_file_path(node), corrected)
    _playbook("protect.yml", f"--limit={protected}", reports)
    _playbook("rollback.yml", "--extra-vars=p2p_run=0", reports)

    assert on_controller.read_text(encoding="utf-8") == original
    assert [node for node in NODES if containers.execute(node, "cat", _hosts_file_path(node)) != original] == []
