# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An untested generation only takes effect in a trial. The tests run the real start script."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command, untested
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.entries import GenerationError
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.trial_store import TrialStore
from ansible_collections.ringrift.p2p.tests.unit import controller_code

COPIED, STAGED = {"stage": False, "manual_restart": False}, {"stage": True, "manual_restart": False}
PROGRAM = "import json, os, sys; print(json.dumps([sys.argv[1:], dict(os.environ)]))"


class Node:
    def __init__(self, root):
        self.root, self.etc, self.records = root, root / "etc/ringrift", root / "var/ringrift-p2p"
        self.store = TrialStore(str(self.records / "generations"))
        self.running, self.protected = None, False
        (root / "program.py").write_text(PROGRAM)

    def files(self, generation, token=None):
        values = {
            **dict.fromkeys(["keeper"]),
            "node": "a",
            "systemd": True,
            "python": sys.executable,
            "settings": {"port": 8770},
            "plan": {},
            "arguments": [f"--{generation}"],
            "command": self.etc / "command",
            "maintenance": self.etc / "maintenance",
            "last_good": self.records / "last-good",
            "trial_lock": self.records / "trial.lock",
        }
        start = original_command.OriginalCommand([sys.executable], "program.py", ["--own"], {}, str(self.root))
        texts = {
            "start": controller_code.render("start.j2", values),
            "command": original_command.render_script(start, {}).replace("/etc/ringrift", str(self.etc)),
            "p2p.conf": f"RINGRIFT_P2P_GENERATION={generation}\n",
            **({"cluster_auth_token": f"{token}\n"} if token else {}),
        }
        return [{"path": str(self.etc / name), "content": text, "mode": "0700"} for name, text in texts.items()]

    def write(self, generation, options=None, more=(), token=None, answered=True, check=False):
        situation = {
            "answered": answered,
            "connected": answered,
            "generation": self.running,
            "protected": self.protected,
        }
        files = [*self.files(generation, token), *more]
        return self.store.present(files, (), generation, check=check, situation=situation, untested=options)

    def prove(self, generation, **options):
        self.write(generation, **options)
        self.store.proved(generation)
        self.running = generation

    def protect(self):
        self.write("protect")
        self.protected = True

    def start(self):
        """Return the arguments and the variables of the process that the start script runs."""
        return json.loads(subprocess.check_output([self.etc / "start"], timeout=60))

    def started(self):
        arguments, variables = self.start()
        generation = variables.get("RINGRIFT_P2P_GENERATION")
        assert arguments[0] == "--own" and (f"--{generation}" in arguments if generation else arguments == ["--own"])
        return generation


@pytest.fixture
def node(tmp_path, monkeypatch):
    monkeypatch.setattr(untested.processes, "scan", list)
    return Node(tmp_path)


def test_only_a_trial_uses_the_new_files_until_they_have_worked(node):
    node.prove("good")
    node.write("new", COPIED)
    assert "--new" in (node.etc / "start").read_text() and node.started() == "good"
    with node.store.trial():
        assert node.started() == "new"
    assert node.started() == "good"
    node.store.proved("new")
    assert node.started() == "new" and not (node.records / "last-good").exists()


def test_a_trial_ends_with_a_killed_process(node):
    node.prove("good")
    node.write("new", COPIED)
    pid = os.fork()
    if not pid:
        with node.store.trial():
            os.kill(os.getpid(), signal.SIGKILL)
    os.waitpid(pid, 0)
    assert node.started() == "good"


def test_before_the_first_repair_the_original_command_is_what_has_worked(node, monkeypatch):
    orchestrator = {"pid": 7, "ppid": 1, "kind": "orchestrator", "start_ticks": 1}
    monkeypatch.setattr(untested.processes, "scan", lambda: [orchestrator])
    monkeypatch.setattr(untested.procfs, "environment", lambda pid: {"RINGRIFT_IS_COORDINATOR": "true"})
    node.write("new", COPIED)
    assert node.started() is None and node.start()[1]["RINGRIFT_IS_COORDINATOR"] == "true"


def test_the_files_of_protect_have_worked_although_no_process_has_run_them(node):
    node.protect()
    node.write("new", COPIED)
    assert node.started() == "protect"


@pytest.mark.parametrize("runs", [["new"], ["new", "newer"]])
def test_a_run_that_withdraws_its_files_leaves_the_node_protected(node, runs):
    node.protect()
    added = node.root / "added"
    for generation in runs:
        node.write(generation, COPIED, [{"path": str(added), "content": ""}])
    assert node.store.withdrawn(runs[-1])["generation"] == "protect"
    assert node.started() == "protect" and not added.exists() and node.store.pending() is None
    assert node.store.rolled_back()["previous"] == "protect" and not list(node.etc.iterdir())


def test_withdrawing_an_update_twice_does_not_withdraw_the_files_of_protect(node):
    node.protect()
    node.write("protect", STAGED, [{"path": str(node.root / "code"), "content": "new"}])
    node.store.write_staged("protect")
    assert [node.store.withdrawn("protect")["changed"] for _call in range(2)] == [True, False]
    assert node.started() == "protect"


def test_a_withdrawal_never_returns_to_untested_files(node):
    node.write("new", COPIED)
    # A crash has brought the keeper, which runs the copy.
    node.protected = True
    node.write("newer", COPIED)
    assert node.store.withdrawn("newer")["generation"] is None


def test_further_untested_generations_do_not_replace_the_copy(node):
    node.prove("good")
    for generation in ("new", "new", "newer"):
        node.write(generation, COPIED)
    node.write("newer", answered=False)
    assert node.started() == "good"


def test_untested_files_that_an_earlier_release_has_left_are_not_copied(node):
    node.prove("good")
    node.write("left")
    node.write("new", COPIED)
    assert node.started() == "good"


@pytest.mark.parametrize("undo", ["withdrawn", "rolled_back", "setting removed"])
def test_the_copy_goes_with_the_untested_generation(node, undo):
    node.prove("good")
    node.write("new", COPIED)
    if undo == "setting removed":
        node.write("good")
    else:
        getattr(node.store, undo)("new")
    assert node.started() == "good" and node.store.pending() is None


def test_a_cancelled_rollback_does_not_release_the_untested_generation(node):
    node.prove("good")
    node.write("new", COPIED)
    node.store.rolled_back("new")
    node.store.forward()
    assert "--new" in (node.etc / "start").read_text() and node.started() == "good"


def test_the_copy_has_the_old_token_and_is_private(node):
    node.prove("good", token="old-token")
    node.write("new", COPIED, token="mistyped")
    assert node.start()[1]["RINGRIFT_CLUSTER_AUTH_TOKEN"] == "old-token"
    assert not (node.records / "last-good/p2p.conf").stat().st_mode & 0o077


def test_the_copy_has_the_token_of_the_file_that_an_earlier_release_named(node):
    node.prove("good")
    (node.etc / "cluster-token").write_text("old-token\n")
    with (node.etc / "p2p.conf").open("a") as settings:
        settings.write(f"RINGRIFT_CLUSTER_AUTH_TOKEN_FILE={node.etc}/cluster-token\n")
    files, former = node.files("new", "mistyped"), [str(node.etc / "cluster-token")]
    situation = {"answered": True, "connected": True, "generation": "good", "protected": node.protected}
    node.store.present(files, former, "new", situation=situation, untested=COPIED)
    assert node.start()[1]["RINGRIFT_CLUSTER_AUTH_TOKEN"] == "old-token"


@pytest.mark.parametrize("options", [COPIED, STAGED])
def test_a_node_on_which_nothing_has_worked_gets_the_new_files_at_once(node, options):
    node.write("new", options, answered=False)
    assert node.started() == "new"


@pytest.mark.parametrize("options", [COPIED, STAGED])
def test_check_mode_and_a_refused_write_leave_nothing_behind(node, options):
    node.prove("good")
    assert node.write("new", options, check=True)["changed"]
    with pytest.raises(GenerationError, match="is a directory"):
        node.write("new", options, [{"path": str(node.root), "content": ""}])
    assert node.store.pending() is None and node.started() == "good"


def test_a_staged_generation_changes_no_file_before_its_trial(node):
    drop_in = node.root / "a.service.d/user.conf"
    node.prove("good")
    result = node.write("new", STAGED, [{"path": str(drop_in), "content": "[Service]\nUser=b\n"}])
    assert result["changed"] and result["done"][0].startswith("staged generation new") and result["diff"]
    assert not drop_in.exists() and "--good" in (node.etc / "start").read_text()
    assert node.store.staged_service_files()[str(drop_in)] == result["service_files"][str(drop_in)]
    assert node.store.write_staged("other") is None
    with node.store.trial():
        assert node.store.write_staged("new")["changed"] and drop_in.exists() and node.started() == "new"
    assert node.store.write_staged("new") is None and node.started() == "good"


@pytest.mark.parametrize("discard", ["withdrawn", "rolled_back", "another run"])
def test_a_staged_generation_does_not_outlive_a_later_decision(node, discard):
    node.write("protect")
    node.write("protect", STAGED, [{"path": str(node.root / "code"), "content": "new"}])
    if discard == "another run":
        node.write("protect")
    else:
        getattr(node.store, discard)("protect")
    assert node.store.write_staged(None) is None
    assert (node.etc / "start").exists() == (discard != "rolled_back")


def test_a_rollback_knows_that_the_last_run_has_only_staged_its_files(node):
    node.prove("good")
    node.store.present(node.files("new"), (), "new", run="30000101T000000.0Z", untested=STAGED)
    assert node.store.rolled_back(check=True)["reverted_run"] == "30000101T000000.0Z"
    node.store.withdrawn("new")
    assert node.store.rolled_back(check=True)["reverted_run"] == "30000101T000000.0Z" and not node.store.pending()
    node.prove("later")
    assert "reverted_run" not in node.store.rolled_back(check=True)


def test_staging_the_same_files_for_the_operator_again_is_no_change(node):
    node.prove("good")
    changes = [node.write("new", {"stage": True, "manual_restart": True})["changed"] for _run in range(2)]
    assert changes == [True, False] and node.store.pending()["manual_restart"]


def test_in_maintenance_the_start_script_waits(node):
    node.prove("good")
    (node.etc / "maintenance").touch()
    with subprocess.Popen([node.etc / "start"], stdout=subprocess.PIPE) as process:
        with pytest.raises(subprocess.TimeoutExpired):
            process.wait(0.5)
        (node.etc / "maintenance").unlink()
        assert b"--good" in process.communicate(timeout=60)[0]
