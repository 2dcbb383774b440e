# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The restart of the Mac, with real processes and a real checkout."""

from __future__ import annotations

import fcntl
import os
import pathlib
import plistlib
import signal
import socket
import subprocess
import sys
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import api
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _launchd
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import (
    _local_agents,
    _local_mac,
    _local_processes,
    _mac_code,
    _mac_restart,
)
from ansible_collections.ringrift.p2p.tests.unit.mac.dummy_mac import TOKEN, VARIABLE, library, wait_until

pytestmark = pytest.mark.slow
ROOT = pathlib.Path(__file__).resolve().parents[3]
MODIFIED = 1.5e9


def order(mac, leader=None, commit=None, policy="restart", hands_over=None):
    leader = leader or mac.name
    plan = {"pid": 1, "port": mac.port, "leader": leader, "hands_over": hands_over, "commit": commit}
    return {
        "name": mac.name,
        "plan": {
            **plan,
            "revision": "main",
            "autostart": None,
            "needs_variable": False,
            "hosts_source": {"modified": MODIFIED},
        },
        "hosts_content": f"preferred_leader: {leader}\n",
        "policy": policy,
        "run_id": "run",
        "lock": str(mac.home / "lock"),
        "timeout": 30,
        "stable_for": 2,
    }


def restart(mac, **options):
    return _mac_restart.run_detached(order(mac, **options))


def observe(mac, address="127.0.0.1", name=None, commit=None):
    host = {"name": name or mac.name, "ssh_host": address, "tailscale_address": None, "port": mac.port}
    return _local_mac.observe(host, commit, "main")


def test_a_restart_loads_the_agent_again_and_leaves_its_file(mac):
    before, plist = mac.log_in(), mac.plist.read_bytes()
    assert not restart(mac).get("failed")
    assert mac.health()["pid"] != before
    assert mac.calls()[:4] == ["enable", "bootout", "enable", "bootstrap"]
    assert mac.plist.read_bytes() == plist


def test_an_agent_that_is_not_loaded_is_started(mac):
    assert restart(mac)["done"][-1].startswith("started")
    assert mac.health()["role"] == "leader"


def test_an_agent_that_the_operator_has_edited_is_reloaded(mac):
    mac.log_in()
    mac.write_agent(RINGRIFT_CLUSTER_HEALING_ENABLED="0")
    assert not restart(mac).get("failed")
    assert mac.service.status().environment["RINGRIFT_CLUSTER_HEALING_ENABLED"] == "0"


def edit_agent(mac, **keys):
    mac.plist.write_bytes(plistlib.dumps({**plistlib.loads(mac.plist.read_bytes()), **keys}))


def test_a_corrected_agent_starts_although_the_loaded_one_has_no_process(mac):
    edit_agent(mac, ProgramArguments=["/gone/python3"])
    mac.service.load()
    mac.write_agent()
    assert not restart(mac).get("failed")
    assert mac.health()["role"] == "leader"


@pytest.mark.parametrize("is_loaded", [True, False])
def test_a_disabled_agent_is_enabled(mac, is_loaded):
    before = mac.log_in() if is_loaded else None
    subprocess.run(["launchctl", "disable", f"gui/{os.getuid()}/{mac.service.label}"], check=True)
    assert not restart(mac).get("failed")
    assert mac.health()["pid"] != before


@pytest.mark.parametrize(
    ("damage", "reason"),
    [
        (lambda mac: mac.plist.write_text(mac.plist.read_text().replace("</array>", "")), "does not parse"),
        (lambda mac: edit_agent(mac, Program="/gone/python3"), "/gone/python3, which is missing"),
        (lambda mac: edit_agent(mac, WorkingDirectory="/gone"), "WorkingDirectory /gone"),
        (lambda mac: mac.plist.chmod(0o666), "others can write"),
    ],
)
def test_an_agent_that_would_not_load_is_named_and_nothing_is_unloaded(mac, damage, reason):
    before = mac.log_in()
    damage(mac)
    message = restart(mac)["msg"]
    assert reason in message
    assert str(mac.plist) in message
    assert (mac.health()["pid"], mac.calls()) == (before, [])


def test_a_comment_that_only_apples_parser_accepts_is_read(mac):
    mac.plist.write_text(mac.plist.read_text().replace("<dict>", "<dict><!-- no --peers -->", 1))
    assert not restart(mac, leader="hetzner-1").get("failed")
    assert mac.health()["role"] == "follower"


@pytest.mark.parametrize("verb", ["print", "enable"])
def test_an_error_of_launchctl_is_quoted_and_nothing_is_unloaded(mac, verb):
    before = mac.log_in()
    mac.before_each_call(f'[ $1 != {verb} ] || {{ echo "Domain does not support specified action" >&2; exit 125; }}')
    assert "exited with 125: Domain does not support" in restart(mac)["msg"]
    assert mac.health()["pid"] == before
    assert "bootout" not in mac.calls()


def test_the_mac_is_observed_without_the_resolver(mac, monkeypatch):
    before = mac.log_in()
    edit_agent(mac, ProgramArguments=[*_local_mac.agent_of(mac.name).words, "--host", "127.0.0.1"])
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_, **__: pytest.fail("this can crash a forked process"))
    assert observe(mac, address="localhost").pid == before
    assert _local_mac.request(_local_mac.agent_of(mac.name), mac.port, api.health)["pid"] == before


def test_a_second_leader_steps_down_and_can_lead_again(mac):
    mac.write_agent(**{VARIABLE: "true"})
    mac.log_in()
    plist = mac.plist.read_bytes()
    assert not restart(mac, leader="hetzner-1").get("failed")
    assert (mac.health()["role"], mac.variable()) == ("follower", "")
    assert pathlib.Path(f"{mac.plist}.run~").read_bytes() == plist
    assert mac.plist.stat().st_mode & 0o777 == 0o600
    assert (mac.hosts_file.read_text(), mac.hosts_file.stat().st_mtime) == ("preferred_leader: hetzner-1\n", MODIFIED)
    assert not restart(mac).get("failed")
    assert (mac.health()["role"], mac.variable()) == ("leader", "true")


def test_a_mac_that_drops_the_lead_gets_the_variable(mac):
    mac.log_in()
    steady = order(mac)
    steady["plan"]["needs_variable"] = True
    assert VARIABLE not in plistlib.loads(mac.plist.read_bytes())["EnvironmentVariables"]
    assert not _mac_restart.run_detached(steady).get("failed")
    assert plistlib.loads(mac.plist.read_bytes())["EnvironmentVariables"][VARIABLE] == "true"


def test_the_watchdog_is_only_reloaded_for_a_new_role(mac):
    agent = {"Label": f"{mac.service.label}-watchdog", "ProgramArguments": ["/bin/sleep", "600"], "RunAtLoad": True}
    path = mac.write(mac.plist.with_name(_local_agents.WATCHDOG), plistlib.dumps(agent).decode())
    watchdog = _launchd.Service(agent["Label"], str(path))
    watchdog.load()
    try:
        before = wait_until(lambda: watchdog.status().pid)
        assert not restart(mac).get("failed")
        assert watchdog.status().pid == before
        assert not restart(mac, leader="hetzner-1").get("failed")
        assert watchdog.status().pid not in (None, before)
        assert plistlib.loads(path.read_bytes())["EnvironmentVariables"] == {VARIABLE: ""}
    finally:
        watchdog.unload()


def test_a_change_of_leader_is_undone_if_the_mac_cannot_take_its_role(mac):
    mac.log_in()
    mac.write_agent(RINGRIFT_CLUSTER_AUTH_TOKEN="not-the-token")
    before = mac.plist.read_bytes(), mac.hosts_file.read_text(), mac.hosts_file.stat().st_mtime
    result = _mac_restart.run_detached({**order(mac, "hetzner-1", hands_over="hetzner-1"), "timeout": 6})
    assert "still leads" in result["msg"]
    assert (mac.plist.read_bytes(), mac.hosts_file.read_text(), mac.hosts_file.stat().st_mtime) == before
    assert mac.health()["role"] == "leader"


def test_a_mac_that_has_failed_to_take_over_follows_although_it_has_stored_its_lead(mac):
    mac.log_in()
    assert not restart(mac, leader="hetzner-1").get("failed")
    following = mac.hosts_file.read_text()
    # The start as the leader stores the flag, and then fails.
    is_preferred = f'grep -q "leader: {mac.name}" "{mac.hosts_file}"'
    mac.before_each_call(f'if [ $1 = bootstrap ] && {is_preferred}; then touch "{mac.folder}/forced"; exit 5; fi')
    result = _mac_restart.run_detached({**order(mac, hands_over="hetzner-1"), "fallback_hosts_content": following})
    assert result["failed"]
    assert (mac.health()["role"], mac.hosts_file.read_text()) == ("follower", following)


def test_a_validation_finds_code_that_does_not_import_and_changes_nothing(mac):
    pid = mac.log_in()
    _mac_restart.validate(order(mac))
    mac.write(mac.folder / "scripts/p2p_orchestrator.py", "import a_missing_package\n")
    with pytest.raises(OSError, match="a_missing_package"):
        _mac_restart.validate(order(mac))
    assert mac.health()["pid"] == pid


def test_a_mac_with_its_token_in_the_local_variables_steps_down(mac):
    mac.write_agent(RINGRIFT_CLUSTER_AUTH_TOKEN_FILE="")
    mac.write(mac.folder / ".env.local", f"RINGRIFT_CLUSTER_AUTH_TOKEN={TOKEN}\n")
    mac.log_in()
    result = _mac_restart.run_detached({**order(mac, "hetzner-1", hands_over="hetzner-1"), "timeout": 10})
    assert not result.get("failed"), result["msg"]
    assert mac.health()["role"] == "follower"


def test_a_newer_hosts_file_with_another_leader_is_not_overwritten(mac):
    before = mac.log_in()
    mac.hosts_file.touch()
    assert "is newer" in restart(mac, leader="hetzner-1")["msg"]
    assert mac.name in mac.hosts_file.read_text()
    assert mac.health()["pid"] == before


def test_the_previous_agent_is_loaded_if_launchd_refuses_the_new_one(mac):
    mac.write_agent(**{VARIABLE: "true"})
    mac.log_in()
    mac.before_each_call('[ $1 != bootstrap ] || grep -q ">true<" "$3" || { echo "Bootstrap failed: 5" >&2; exit 5; }')
    assert "Bootstrap failed: 5" in restart(mac, leader="hetzner-1")["msg"]
    assert (mac.health()["role"], mac.variable()) == ("leader", "true")


def test_the_agent_is_loaded_although_the_run_is_killed_between_unload_and_load(mac):
    before = mac.log_in()
    program = f"import {_mac_restart.__name__} as restart; restart.run_detached({order(mac, 'hetzner-1')!r})"
    environment = {**os.environ, "PYTHONPATH": str(ROOT / "playbooks/collections")}
    with subprocess.Popen([sys.executable, "-c", program], env=environment, start_new_session=True) as run:
        wait_until(lambda: "bootout" in mac.calls())
        os.killpg(run.pid, signal.SIGKILL)
    assert "still restarting" in restart(mac)["obstacle"]["detail"]
    wait_until(lambda: mac.health().get("role") == "follower")
    assert mac.health()["pid"] != before
    # The restart still watches the new process, and would load the agent again after the fixture has unloaded it.
    with open(mac.home / "lock", "rb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)


def test_a_job_that_has_started_since_the_plan_prevents_the_restart(mac):
    before = mac.log_in()
    mac.health("/train", b"{}")
    result = restart(mac, commit=mac.push(library("second")), policy="keep_trainings")
    assert "training" in result["obstacle"]["detail"]
    assert (mac.health()["pid"], mac.head()) == (before, mac.first_commit)


def test_an_update_fetches_and_runs_the_commit_of_the_nodes(mac):
    mac.log_in()
    commit = mac.push(library("second"))
    mac.push(library("third"))
    (mac.folder / "notes.txt").write_text("untracked")
    assert not restart(mac, commit=commit).get("failed")
    assert (mac.health()["code"], mac.head(), mac.git("branch", "--show-current")) == ("second", commit, "main")
    assert observe(mac, commit=commit).runs_checkout


def test_a_checkout_that_has_moved_since_the_start_does_not_count_as_running(mac):
    mac.log_in()
    commit = mac.push(library("second"))
    time.sleep(2)
    mac.git("pull", "-q")
    assert not observe(mac, commit=commit).runs_checkout


def test_code_that_does_not_import_stops_nothing(mac):
    before = mac.log_in()
    result = restart(mac, commit=mac.push("import only_in_newer_pythons"))
    assert "No module named 'only_in_newer_pythons'" in result["msg"]
    assert (mac.health()["pid"], mac.head(), mac.calls()) == (before, mac.first_commit, [])


@pytest.mark.parametrize("delay", [0, 1.5], ids=["at once", "after responding"])
def test_a_commit_that_crashes_is_undone_and_its_error_is_quoted(mac, delay):
    mac.log_in()
    crash = "print('ValueError: no such device', file=sys.stderr, flush=True), os._exit(1)"
    start = f"import os, sys, threading; threading.Timer({delay}, lambda: ({crash})).start()"
    result = restart(mac, commit=mac.push(library("second", start)))
    assert "ValueError: no such device" in result["msg"]
    assert (mac.health()["code"], mac.head()) == ("first", mac.first_commit)


def test_a_quoted_error_has_no_secret(mac):
    mac.write_agent(RINGRIFT_CLUSTER_AUTH_TOKEN=TOKEN)
    message = restart(mac, commit=mac.push(f"raise ValueError('cannot use {TOKEN}')"))["msg"]
    assert "ValueError: cannot use" in message
    assert TOKEN not in message


def edit(mac):
    (mac.folder / "scripts/library.py").write_text(library("edited"))


def commit_own_work(mac):
    edit(mac)
    mac.git("commit", "-qam", "Own work")


@pytest.mark.parametrize(
    ("work", "detail"),
    [
        (edit, "uncommitted edits"),
        (commit_own_work, "commits that are not pushed"),
        (lambda mac: mac.git("switch", "-qc", "idea"), "the branch idea"),
        (lambda mac: mac.git("switch", "-q", "--detach"), "no branch"),
    ],
)
def test_the_operators_work_is_never_touched(mac, work, detail):
    work(mac)
    before = mac.head(), mac.git("diff")
    assert detail in restart(mac, commit=mac.push(library("second")))["obstacle"]["detail"]
    assert (mac.head(), mac.git("diff")) == before
    assert not mac.calls()


def test_a_checkout_goes_back_from_where_a_run_has_left_it(mac):
    commit = mac.push(library("second"))
    _mac_code.download(str(mac.folder), commit)
    assert mac.git("rev-parse", "origin/main") == mac.first_commit
    assert observe(mac, commit=commit).checkout.position == "behind"
    assert not restart(mac, commit=commit).get("failed")
    assert not restart(mac, commit=mac.first_commit).get("failed")
    assert (mac.health()["code"], mac.git("branch", "--show-current")) == ("first", "main")
    assert mac.git("rev-parse", "origin/main") == commit


def test_a_restart_writes_the_work_switches_into_the_agent(mac):
    switched_on = order(mac)
    switched_on["plan"]["autostart"] = True
    assert not _mac_restart.run_detached(switched_on).get("failed")
    assert mac.service.status().environment["RINGRIFT_TRAINING_AUTOSTART"] == "true"


def test_the_advice_for_a_checkout_that_is_ahead_leads_to_the_nodes_code(mac):
    mac.push(library("second"))
    mac.git("pull", "-q")
    command = restart(mac, commit=mac.first_commit)["obstacle"]["step"]["command"]
    subprocess.run(command, shell=True, check=True, capture_output=True)
    assert not restart(mac, commit=mac.first_commit).get("failed")
    assert (mac.health()["code"], mac.git("branch", "--show-current")) == ("first", "main")


def test_another_machine_is_recognized_by_its_agent_or_by_its_address(mac):
    assert observe(mac).pid is None
    with pytest.raises(_local_mac.Elsewhere, match="no agent"):
        observe(mac, name="mac-studio")
    # The address is only bound, and never dialled.
    with pytest.raises(_local_mac.Elsewhere, match="no address"):
        observe(mac, address="192.0.2.1")


def test_an_orchestrator_that_was_started_by_hand_is_found(mac):
    command = [sys.executable, "-B", "scripts/p2p_orchestrator.py", "--node-id", mac.name, "--port", str(mac.port)]
    with subprocess.Popen(command, cwd=mac.folder) as process:
        try:
            wait_until(mac.health)
            assert observe(mac).strays == [process.pid]
        finally:
            process.kill()


def test_only_what_a_restart_kills_is_a_job():
    python = "/Library/Frameworks/Python.framework/Resources/Python.app/Contents/MacOS/Python"
    processes = [
        _local_processes.Process(*fields)
        for fields in (
            (10, 1, 900, f"{python} scripts/p2p_orchestrator.py --node-id mac"),
            (11, 10, 800, f"{python} scripts/run_gpu_selfplay.py"),
            (12, 11, 800, f"{python} -c from multiprocessing.spawn import spawn_main"),
            (13, 10, 20, "rsync -a models node:models"),
            (15, 10, 2, f"{python} /opt/homebrew/bin/aws s3 cp data/training/a.npz s3://bucket/"),
            (14, 10, 60, "/usr/bin/sqlite3 games.db vacuum"),
            (20, 1, 700, f"{python} scripts/train.py"),
            (21, 1, 5, f"{python} /Users/ada/bin/ansible-playbook update.yml -e p2p_busy=keep_trainings"),
            (30, 1, 900, "/bin/zsh"),
            (31, 30, 700, f"{python} scripts/train.py"),
        )
    ]
    assert [job["kind"] for job in _local_processes.jobs([10], processes)] == ["selfplay", "other", "training"]


@pytest.mark.parametrize(
    ("line", "seconds", "is_outdated"),
    [
        ("/opt/Python.app/Contents/MacOS/Python -u scripts/library.py --watch", 900, True),
        ("python3 {folder}/scripts/library.py", 900, True),
        ("python3 -m scripts.library", 900, True),
        ("python3 scripts/library.py", 0, False),
        ("python3 /elsewhere/scripts/library.py", 900, False),
        ("python3 -m http.server", 900, False),
        ("vim scripts/library.py", 900, False),
    ],
)
def test_other_programs_of_the_checkout_are_outdated_if_they_are_older_than_its_commit(
    mac, monkeypatch, line, seconds, is_outdated
):
    line = line.format(folder=mac.folder)
    processes = [_local_processes.Process(pid, pid - 1, seconds, line) for pid in (20, 21)]
    monkeypatch.setattr(_local_processes, "listing", lambda: processes)
    expected = ["library.py (PID 20)"] if is_outdated else []
    assert observe(mac, commit=mac.head()).outdated_programs == expected
