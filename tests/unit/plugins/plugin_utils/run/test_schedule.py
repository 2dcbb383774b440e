# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The scheduled check: its command, its trial, the crontab and the launchd agent."""

from __future__ import annotations

import os
import plistlib
import subprocess
import sys
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import (
    _schedule,
    _schedule_job,
    _schedule_trial,
    _schedulers,
)
from ansible_collections.ringrift.p2p.tests.support import chat
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes

DOCUMENTED = "*/30 * * * * cd ~/ringrift.p2p && ~/ansible/bin/ansible-playbook ringrift.p2p.diagnose -e p2p_notify=true"
COMMAND = "cd /x && ansible-playbook ringrift.p2p.diagnose"
# After `bootout`, the label stays taken for three more calls. An agent with the word REFUSED is never loaded.
LAUNCHCTL = """cd "$(dirname "$0")"
busy=$(cat busy 2>/dev/null || echo 0); [ "$busy" = 0 ] || echo $((busy - 1)) >busy
case $1 in
print) [ -e loaded ] || [ "$busy" != 0 ] || exit 113;;
enable) rm -f disabled;;
bootout) [ ! -e loaded ] || { rm loaded; echo 3 >busy; };;
bootstrap) if [ "$busy" != 0 ] || [ -e disabled ] || grep -q REFUSED "$3"; then
  echo "Bootstrap failed: 5" >&2; exit 5; fi
  cp "$3" loaded;;
esac"""


def controller(folder, is_mac=False, home=None, **environment):
    program = f"{folder}/ansible-playbook"
    return _schedule.Controller(
        is_mac, 501, str(home or folder), str(folder), program, "-i 'my hosts.yml'", environment
    )


def program(path, script):
    path.write_text(f"#!/bin/sh\n{script}\n")
    path.chmod(0o755)


def test_the_command_runs_from_an_empty_environment(tmp_path):
    folder = tmp_path / "a b's"
    folder.mkdir()
    program(folder / "ansible-playbook", 'printf "%s|" "$PWD" "$PATH" "$SSL_CERT_FILE" "$@"')
    command = _schedule.command(controller(folder, PATH=f"{folder}:.:/gone", SSL_CERT_FILE="/ca.pem"))
    agent = plistlib.loads(_schedule.agent(command, 15))
    assert [entry["Minute"] for entry in agent["StartCalendarInterval"]] == [0, 15, 30, 45]
    subprocess.run(agent["ProgramArguments"], env={}, check=True)
    logged = (folder / _schedule.LOG).read_text().split("|")
    assert logged[:3] == [str(folder), f"{folder}:/usr/bin:/bin", "/ca.pem"]
    assert logged[3:-1] == ["ringrift.p2p.diagnose", "-i", "my hosts.yml"]


def test_an_interval_that_no_scheduler_has_is_refused():
    with pytest.raises(ValueError, match="such as 15m"):
        _schedule.interval_minutes(30)
    assert _schedule.interval_minutes(0) == 0


@pytest.mark.parametrize("hidden", ["folder", "file", "link to it", "link in it", "option"])
def test_a_check_needs_no_path_that_macos_hides(tmp_path, hidden):
    documents, folder = tmp_path / "Documents", tmp_path / "p2p"
    documents.mkdir()
    (tmp_path / "link").symlink_to(documents / "hosts.yaml")
    (documents / "link").symlink_to(tmp_path / "key")
    mac = controller(documents / "p2p" if hidden == "folder" else folder, True, tmp_path)
    mac = mac._replace(options="-e @~/Downloads/settings.yml") if hidden == "option" else mac
    paths = {"file": documents / "key", "link to it": tmp_path / "link", "link in it": documents / "link"}
    others = [str(paths.get(hidden, tmp_path / "key"))]
    with pytest.raises(ValueError, match="Move it"):
        _schedule.require_readable(mac, others)
    _schedule.require_readable(mac._replace(is_mac=False), others)
    _schedule.require_readable(controller(folder, True, tmp_path), [str(tmp_path / "Documents2/key")])


@pytest.mark.parametrize("minutes", [0, 15])
def test_the_crontab_keeps_one_check_of_this_cluster_and_all_other_lines(tmp_path, minutes):
    for name in ("ringrift.p2p", "other"):
        (tmp_path / name).mkdir()
    others = ["@daily backup", DOCUMENTED.replace("~/ringrift.p2p", "$HOME/other"), f"{DOCUMENTED} -i ../other"]
    old = "\n".join([DOCUMENTED, _schedule.CRON_MARKER, f"0 * * * * {COMMAND}", *others])
    machine = controller(tmp_path / "ringrift.p2p", home=tmp_path)
    crontab, notes = _schedule.edit_crontab(machine, old, COMMAND, minutes)
    active = [line for line in crontab.splitlines() if not line.startswith("#")]
    assert active == ([f"*/15 * * * * {COMMAND}", *others] if minutes else others)
    assert "commented out" in notes[0]
    assert _schedule.edit_crontab(machine, crontab, COMMAND, minutes)[0] == crontab


def test_a_crontab_that_cannot_be_read_is_not_taken_for_empty(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    program(tmp_path / "crontab", "echo 'no crontab for me' >&2; exit 1")
    assert _schedulers.read_crontab() == ""
    program(tmp_path / "crontab", "echo 'Operation not permitted' >&2; exit 1")
    with pytest.raises(OSError, match="not permitted"):
        _schedulers.read_crontab()


def test_an_agent_stays_loaded_when_launchd_is_slow_or_refuses(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    monkeypatch.setattr(time, "sleep", lambda _seconds: None)
    program(tmp_path / "launchctl", LAUNCHCTL)
    for content in (b"first", b"second"):
        (tmp_path / "disabled").touch()
        _schedulers.Agent(controller(tmp_path)).replace(content)
    with pytest.raises(OSError, match="Bootstrap failed: 5. The previous check stays"):
        _schedulers.Agent(controller(tmp_path)).replace(b"REFUSED")
    assert (tmp_path / "loaded").read_bytes() == b"second"
    _schedulers.Agent(controller(tmp_path)).replace(b"")
    assert not _schedulers.Agent(controller(tmp_path)).is_loaded()


def test_an_agent_is_broken_if_it_is_not_loaded_or_lacks_a_path(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    program(tmp_path / "launchctl", LAUNCHCTL)
    program(tmp_path / "ansible-playbook", "")
    (tmp_path / "my hosts.yml").touch()
    mac = controller(tmp_path, is_mac=True)
    _schedulers.Agent(mac).replace(_schedule.agent(_schedule.command(mac, 15, "run"), 15))
    job = _schedule_job.read(mac)
    assert (job.minutes, job.origin, job.controller.options, _schedule_job.faults(job)) == (15, "run", mac.options, [])

    (tmp_path / "loaded").unlink()
    (tmp_path / "my hosts.yml").unlink()
    (tmp_path / "ansible-playbook").write_text("#!/gone/python\n")
    not_loaded, inventory, interpreter = _schedule_job.faults(_schedule_job.read(mac))
    assert "not loaded" in not_loaded and "my hosts.yml" in inventory and "/gone/python" in interpreter


def test_a_trial_without_a_result_fails_with_its_own_output(tmp_path):
    (tmp_path / _schedule.LOG).write_text("an earlier check\n")
    program(tmp_path / "ansible-playbook", 'echo "no vault password$SSH_AUTH_SOCK"; exit 1')
    machine = controller(tmp_path, SSH_AUTH_SOCK="/agent")
    with pytest.raises(ValueError, match=r"\): no vault password$"):
        _schedule_trial.run(machine, _schedule.command(machine))


@pytest.mark.slow
@pytest.mark.parametrize(("dead", "status", "reason"), [((), 404, "404"), ((0, 1, 2), 200, "Cannot reach any")])
def test_the_trial_fails_if_the_check_cannot_send_or_reaches_no_node(tmp_path, dead, status, reason):
    fake_nodes.Nodes(tmp_path, 3, dead)
    variables = f"RECORDED_FOLDER={tmp_path} ANSIBLE_CONNECTION_PLUGINS={tmp_path}/plugins/connection LC_ALL=C.UTF-8"
    with chat.running() as server:
        server.answer = status
        command = (
            f"cd {fake_nodes.ROOT} && {variables} {sys.executable} -m ansible playbook ringrift.p2p.diagnose"
            f" -i {tmp_path}/inventory/p2p.yml -e p2p_notify={server.address}"
        )
        with pytest.raises(ValueError, match=reason):
            _schedule_trial.run(controller(tmp_path), command)
        if not dead:
            server.answer = 200
            verdicts = [_schedule_trial.run(controller(tmp_path), command) for _number in range(2)]
            assert [text.splitlines()[0] for text in server.texts] == verdicts
