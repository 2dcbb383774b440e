# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watchdogs that conflict with the managed service: which are detected, and how they are disabled and restored."""

from __future__ import annotations

import json
import os
import shlex
import signal
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import command_actions, pausing, watchdog_detection
from hypothesis import given, settings
from hypothesis import strategies as st

HERE = Path(__file__).resolve().parent
AI = "/root/ringrift/ai-service/scripts"

CRONTAB = """# keepalives
SHELL=/bin/bash
*/5 * * * * root /usr/bin/find /tmp -name 'p2p_*' -mtime +9
* * * * * root /root/ringrift/scripts/p2p_keepalive.sh >> /tmp/p2p.log 2>&1
# * * * * * root /root/ringrift/scripts/p2p_keepalive.sh
@reboot root cd /root/ringrift && nohup python3 scripts/p2p_orchestrator.py &
"""
UNIT = (
    "[Unit]\nDescription=Keep nodes alive\n\n[Service]\nExecStartPre=-/bin/true\nExecStart=/usr/bin/python3 \\\n"
    "  /root/node_resilience.py --node x\n"
)


def does(command: str) -> list[tuple[str, str]]:
    return [(action.kind.value, action.name) for action, _command in command_actions.find_actions(command)]


@pytest.mark.parametrize(
    "name",
    """
    ensure_p2p_running.sh p2p_keepalive.sh universal_keepalive.py p2p_watchdog.py p2p_supervisor.py p2p_supervisor.sh
    cluster_watchdog.py vast_keepalive.py lambda_watchdog.py remote_watchdog.py process_watchdog.sh node_resilience.py
    master_loop_watchdog.py master_loop_keepalive.sh p2p_recovery_cron.sh recover_p2p_cluster.py p2p-watchdog.sh
    vast_orchestrator_cron.sh ringrift-watchdog
    """.split(),
)
def test_known_managers_are_recognized_by_name(name: str) -> None:
    assert does(f"*/x; nohup {AI}/{name} --daemon >> /tmp/log 2>&1 &") == [("manager", name)]
    if name.endswith(".py"):
        assert does(f"cd ~/ringrift && venv/bin/python -u scripts/{name}") == [("manager", name)]
        assert does(f"python3 -m scripts.{name[:-3]}") == [("manager", name[:-3])]


@pytest.mark.parametrize(
    "name", ["start_p2p_stable.sh", "start_p2p_coordinator.sh", "cluster_join.sh", "ringrift-p2p-start.sh"]
)
def test_start_scripts_are_recognized_by_name(name: str) -> None:
    assert does(f"bash {AI}/{name}") == [("start", name)]


@pytest.mark.parametrize(
    "name", ["master_loop.py", "unified_ai_loop.py", "ringrift_ai_loop.py", "ringrift_improvement.py"]
)
def test_managers_of_the_training_pipeline_are_not_watchdogs(name: str) -> None:
    assert does(f"python3 {AI}/{name}") == [("pipeline", name)]


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("flock -n /tmp/x.lock bash -c '/root/p2p_keepalive.sh'", ("manager", "p2p_keepalive.sh")),
        (
            "pgrep -f p2p_orchestrator.py || (cd /x && nohup python3 scripts/p2p_orchestrator.py &)",
            ("start", "p2p_orchestrator.py"),
        ),
        ("pkill -9 -f p2p_orchestrator", ("kill", "pkill of orchestrators")),
        ("sudo pkill -f ringrift", ("kill", "pkill of orchestrators")),
        ("killall -9 python3", ("kill", "killall of orchestrators")),
        ("fuser -k 8770/tcp", ("kill", "fuser of port 8770")),
        ("kill $(lsof -ti:8770)", ("kill", "kill of orchestrators")),
        ("kill -9 `pgrep -f p2p_orchestrator`", ("kill", "kill of orchestrators")),
        ("ps aux | grep p2p_orchestrator | awk '{print $2}' | xargs kill", ("kill", "kill of orchestrators")),
        ("for p in $(pgrep -f p2p_orchestrator); do kill $p; done", ("kill", "kill of orchestrators")),
        ("systemctl restart ringrift-p2p.service", ("restart", "restart of ringrift-p2p")),
        ("service ringrift-p2p restart", ("restart", "restart of ringrift-p2p")),
        ("supervisorctl restart ringrift-p2p", ("restart", "restart of ringrift-p2p")),
        ("supervisorctl -c /x restart all", ("restart", "restart of ringrift-p2p")),
        ("docker restart ringrift-node", ("restart", "docker restart")),
        ("python3 -c 'import os; os.system(\"pkill -f p2p_orchestrator\")'", ("kill", "pkill of orchestrators")),
    ],
)
def test_commands_that_start_kill_or_restart_orchestrators_are_recognized(
    command: str, expected: tuple[str, str]
) -> None:
    assert does(command) == [expected]


@pytest.mark.parametrize(
    "command",
    [
        "tail -5 /root/p2p_keepalive.sh",
        "grep -c p2p_orchestrator.py /x",
        "chmod +x p2p_keepalive.sh",
        "systemctl status ringrift-p2p",
        "systemctl restart nginx",
        "docker restart redis",
        "pgrep -f p2p_orchestrator.py > /tmp/count",
        "pkill -0 -f p2p_orchestrator",
        "pkill -f nginx",
        "kill -9 4711",
        "fuser 8770/tcp",
        "python3 selfplay.py --log p2p_keepalive.log",
        "python3 -m pytest tests/p2p_orchestrator.py",
        "find / -name 'p2p_*'",
        "ssh other 'systemctl restart ringrift-p2p'",
        "",
    ],
)
def test_commands_that_only_read_are_not_watchdogs(command: str) -> None:
    assert does(command) == []


@settings(derandomize=True, max_examples=200, deadline=None)
@given(st.text(max_size=80))
def test_any_text_can_be_read(text: str) -> None:
    assert all(act.name and item.line >= 1 for act, item in command_actions.find_actions(text))
    assert command_actions.find_actions(f"python3 -c {shlex.quote(text)}") is not None


def test_keepalive_loops_are_recognized() -> None:
    def loop(text: str, shell: str = "bash") -> str | None:
        return watchdog_detection.keepalive_loop([shell, "-c", text])

    keeps = "while true; do pgrep -f p2p_orchestrator.py || python3 p2p_orchestrator.py & sleep 60; done"
    assert loop(keeps) == "p2p_orchestrator.py"
    assert loop("while true; do tail p2p_keepalive.sh; sleep 1; done") is None
    assert loop("while true; do pgrep master_loop || python3 master_loop.py & sleep 9; done") is None
    assert loop("sleep 9; python3 p2p_orchestrator.py") is None
    assert loop(keeps, "vim") is None


BASHRC = """alias ll='ls -l'
if ! pgrep -f universal_keepalive.py > /dev/null; then
    nohup python3 ~/ringrift/scripts/universal_keepalive.py --daemon > /dev/null 2>&1 &
fi
export EDITOR=vim
"""
ON_START = """#!/bin/bash
cd /root/ringrift
pkill -f p2p_orchestrator || true
nohup python3 scripts/p2p_orchestrator.py --node-id a &
bash /root/p2p_keepalive.sh & echo "keepalive"
"""


@pytest.fixture
def host(tmp_path: Path) -> Path:
    """Create a node's file system with every kind of watchdog that is defined in a file."""
    root = tmp_path / "root"
    for path, text in {
        "etc/passwd": "root:x:0:0:root:/root:/bin/bash\nubuntu:x:1000:1000::/home/ubuntu:/bin/bash\n",
        "etc/crontab": CRONTAB,
        "etc/cron.d/ringrift": "* * * * * root /usr/local/bin/ringrift-watchdog\n",
        "etc/cron.d/old.dpkg-new": CRONTAB,
        "etc/cron.d/backup~": CRONTAB,
        "etc/cron.d/open-to-all": CRONTAB,
        "var/spool/cron/crontabs/nobody-knows": CRONTAB,
        "etc/cron.d/heal": "*/5 * * * * root /opt/heal.sh\n*/9 * * * * root /opt/status.sh\n@daily root /opt/mend.py\n",
        "etc/cron.d/loop": "@reboot root cd /root/ringrift && python3 scripts/master_loop.py\n",
        "etc/cron.d/ours": "# Managed by ringrift.p2p\n@reboot root /etc/ringrift/start\n",
        "opt/heal.sh": "#!/bin/sh\ncurl -sf localhost:8770/health || systemctl restart ringrift-p2p\n",
        "opt/status.sh": "#!/bin/sh\npgrep -f p2p_orchestrator > /tmp/p2p_status.json\n",
        "opt/mend.py": "import subprocess\nsubprocess.run(['pkill', '-f', 'p2p_orchestrator'])\n",
        "var/spool/cron/crontabs/ubuntu": "*/2 * * * * python3 ~/node_resilience.py\r\n\xa0last",
        "root/onstart.sh": ON_START,
        "root/.bashrc": BASHRC,
        "etc/rc.local": "#!/bin/sh\n/etc/ringrift/on-start\npython3 p2p_supervisor.py\n",
        "etc/ringrift/on-start": "#!/bin/sh\n# Managed by ringrift.p2p\npython3 -m supervisor.supervisord\n",
        "etc/cron.hourly/watch": "#!/bin/sh\nexec /opt/p2p-watchdog.sh\n",
        "etc/cron.hourly/watch.disabled": "#!/bin/sh\nexec /opt/p2p-watchdog.sh\n",
        "etc/systemd/system/ringrift-resilience.service": UNIT,
        "etc/systemd/system/odd-name.service": UNIT,
        "etc/systemd/system/second.service": "[Service]\nExecStart=/usr/bin/python3 /x/scripts/p2p_orchestrator.py\n",
        "etc/systemd/system/master-loop.service": "[Service]\nExecStart=/usr/bin/python3 /x/p2p_supervisor.py\n",
        "lib/systemd/system/ringrift-supervisor.service": "[Service]\nExecStart=/bin/true\n",
        "lib/systemd/system/unified-node-health.timer": "[Timer]\nOnCalendar=hourly\n",
        "lib/systemd/system/cron.service": "[Service]\nExecStart=/usr/sbin/cron\n",
        "etc/systemd/system/ringrift-p2p.service": "[Service]\nExecStart=/usr/bin/python3 x/p2p_orchestrator.py\n",
    }.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_bytes(text.encode("latin-1"))
        (root / path).chmod(0o755 if path.startswith(("opt/", "etc/cron.hourly")) else 0o600)
    (root / "etc/cron.d/open-to-all").chmod(0o666)
    wants = root / "etc/systemd/system/multi-user.target.wants"
    wants.mkdir()
    for name in ("ringrift-resilience", "ringrift-supervisor", "second", "master-loop"):
        (wants / f"{name}.service").symlink_to(f"../{name}.service")
    (root / "etc/systemd/system/ringrift-p2p-orchestrator.service").symlink_to("/dev/null")
    return root


def contents(root: Path) -> dict[str, t.Any]:
    return {
        str(path.relative_to(root)): (
            os.readlink(path) if path.is_symlink() else path.read_bytes(),
            path.lstat().st_mode,
            path.lstat().st_uid,
        )
        for path in sorted(root.rglob("*"))
        if path.is_symlink() or path.is_file()
    }


def detect(root: Path) -> list[watchdog_detection.Watchdog]:
    return watchdog_detection.detect(Files(str(root), "/root"), proc_root=str(root / "proc"))


def active(root: Path) -> list[watchdog_detection.Watchdog]:
    return watchdog_detection.select_to_pause(detect(root))


def where(found: t.Iterable[t.Mapping[str, t.Any]]) -> list[tuple[t.Any, ...]]:
    return sorted((item["kind"], item["location"], item["line"] or 0, item["name"], item["active"]) for item in found)


def test_every_watchdog_is_found_with_its_location(host: Path) -> None:
    assert where(item for item in detect(host) if item["kind"] != "pipeline") == [
        ("cron", "/etc/cron.d/heal", 1, "heal.sh", True),
        ("cron", "/etc/cron.d/heal", 3, "mend.py", True),
        ("cron", "/etc/cron.d/ringrift", 1, "ringrift-watchdog", True),
        ("cron", "/etc/crontab", 4, "p2p_keepalive.sh", True),
        ("cron", "/etc/crontab", 6, "p2p_orchestrator.py", True),
        ("cron", "/var/spool/cron/crontabs/ubuntu", 1, "node_resilience.py", True),
        ("file", "/etc/cron.hourly/watch", 2, "p2p-watchdog.sh", True),
        ("file", "/etc/rc.local", 3, "p2p_supervisor.py", True),
        ("file", "/root/.bashrc", 3, "universal_keepalive.py", True),
        ("file", "/root/onstart.sh", 5, "p2p_keepalive.sh", True),
        ("unit", "/etc/systemd/system/odd-name.service", 0, "odd-name.service", False),
        ("unit", "/etc/systemd/system/ringrift-resilience.service", 0, "ringrift-resilience.service", True),
        ("unit", "/etc/systemd/system/second.service", 0, "second.service", True),
        ("unit", "/lib/systemd/system/ringrift-supervisor.service", 0, "ringrift-supervisor.service", True),
        ("unit", "/lib/systemd/system/unified-node-health.timer", 0, "unified-node-health.timer", False),
    ]


def test_a_user_unit_is_reported_for_its_user_to_disable(host: Path, tmp_path: Path) -> None:
    folder = host / "home/ubuntu/.config/systemd/user"
    (folder / "default.target.wants").mkdir(parents=True)
    (folder / "node.service").write_text(
        "[Service]\nWorkingDirectory=%h/ringrift/ai-service\n"
        "ExecStart=/usr/bin/python3 scripts/p2p_orchestrator.py --node-id alpha-2\nRestart=always\n"
    )
    (folder / "default.target.wants/node.service").symlink_to("../node.service")
    (found,) = [item for item in active(host) if item["name"] == "node.service"]
    assert (found["kind"], found["location"]) == ("unit", "/home/ubuntu/.config/systemd/user/node.service")
    with pytest.raises(pausing.WatchdogError, match="systemctl --user disable --now node.service"):
        pausing.Rivals(str(tmp_path / "records"), Files(str(host), "/root")).disable(found)


def test_a_unit_with_running_processes_is_active(host: Path) -> None:
    # For example a unit that was started by hand and stays `activating`.
    assert "odd-name.service" not in [item["name"] for item in active(host)]
    (host / "proc/4711").mkdir(parents=True)
    (host / "proc/4711/cgroup").write_text("0::/system.slice/odd-name.service\n")
    assert "odd-name.service" in [item["name"] for item in active(host)]


def test_cron_tables_with_another_owner_are_ignored_as_cron_does(host: Path) -> None:
    if os.geteuid() != 0:
        pytest.skip("only root can give a file away")
    os.chown(host / "etc/cron.d/ringrift", 4711, 0)
    assert "/etc/cron.d/ringrift" not in [item["location"] for item in active(host)]


def test_managers_of_the_training_pipeline_are_reported_but_not_paused(host: Path, tmp_path: Path) -> None:
    assert where(item for item in detect(host) if item["kind"] == "pipeline") == [
        ("pipeline", "/etc/cron.d/loop", 1, "master_loop.py", False),
        ("pipeline", "/etc/systemd/system/master-loop.service", 0, "master-loop.service", False),
    ]
    assert not any(item["kind"] == "pipeline" for item in active(host))


def test_a_unit_that_the_managed_unit_replaces_is_not_paused(host: Path) -> None:
    assert [item["name"] for item in detect(host) if item["replaced"]] == ["second.service"]
    assert "second.service" not in [item["name"] for item in active(host)]


def acting(host: Path, tmp_path: Path, commands: list[list[str]] | None = None) -> pausing.Rivals:
    def run(argv: list[str]) -> int:
        if commands is not None:
            commands.append(argv[1:])
        return 0

    return pausing.Rivals(str(tmp_path / "records"), Files(str(host), "/root"), run=run)


def test_restoring_brings_back_every_byte(host: Path, tmp_path: Path) -> None:
    commands: list[list[str]] = []
    before = contents(host)
    act = acting(host, tmp_path, commands)
    found = active(host)
    for rival in found:
        act.disable(rival)
    assert where(active(host)) == []
    disabled = contents(host)
    assert disabled["etc/crontab"][0].decode().splitlines()[3].startswith(watchdog_detection.DISABLED_MARKER)
    assert disabled["etc/systemd/system/ringrift-resilience.service"][0] == "/dev/null"
    assert disabled["etc/systemd/system/ringrift-supervisor.service"][0] == "/dev/null"
    assert {name for name in before if before[name] != disabled.get(name)} == {
        "etc/cron.d/heal",
        "etc/cron.d/ringrift",
        "etc/crontab",
        "var/spool/cron/crontabs/ubuntu",
        "etc/cron.hourly/watch",
        "etc/rc.local",
        "root/onstart.sh",
        "root/.bashrc",
        "etc/systemd/system/ringrift-resilience.service",
    }
    assert ["stop", "ringrift-resilience.service"] in commands
    assert len(list((tmp_path / "records").iterdir())) == len(found) == 12
    for record in act.recorded():
        act.restore(record)
    assert contents(host) == before
    assert ["start", "--no-block", "ringrift-resilience.service"] in commands
    assert act.recorded() == []


def test_cron_notices_each_change_of_a_table(host: Path, tmp_path: Path) -> None:
    """Cron compares whole seconds, and may check the table between any two changes."""
    table = host / "var/spool/cron/crontabs/ubuntu"
    seen = []

    def look() -> None:
        seen.append((int(table.stat().st_mtime), int(table.parent.stat().st_mtime)))

    act = acting(host, tmp_path)
    rival = next(rival for rival in active(host) if rival["location"].endswith("crontabs/ubuntu"))
    look()
    act.disable(rival)
    look()
    act.restore(act.recorded()[0])
    look()
    assert [len(set(times)) for times in zip(*seen)] == [3, 3]


def test_scripts_with_a_disabled_watchdog_stay_valid(host: Path, tmp_path: Path) -> None:
    act = acting(host, tmp_path)
    for rival in active(host):
        act.disable(rival)
    for path in ("root/.bashrc", "root/onstart.sh", "etc/rc.local", "etc/cron.hourly/watch"):
        done = subprocess.run(["bash", "-n", str(host / path)], capture_output=True, check=False)
        assert done.returncode == 0, done.stderr
    assert (host / "root/.bashrc").read_text().splitlines()[2].startswith("    : & # ringrift.p2p disabled: nohup")
    last = (host / "root/onstart.sh").read_text().splitlines()[4]
    assert last == ": 'ringrift.p2p disabled: bash /root/p2p_keepalive.sh' & echo \"keepalive\""
    # The script's own start command is not a watchdog.
    assert (host / "root/onstart.sh").read_text().splitlines()[:4] == ON_START.splitlines()[:4]


def test_two_commands_on_one_line_are_one_watchdog(host: Path, tmp_path: Path) -> None:
    (host / "etc/cron.hourly/watch").write_text("#!/bin/sh\npkill -f p2p_orchestrator; python3 p2p_watchdog.py &\n")
    before = contents(host)
    found = [item for item in active(host) if item["location"] == "/etc/cron.hourly/watch"]
    assert len(found) == 1
    act = acting(host, tmp_path)
    act.disable(found[0])
    assert [item for item in active(host) if item["location"] == "/etc/cron.hourly/watch"] == []
    act.restore(act.recorded()[0])
    assert contents(host) == before


def test_a_command_that_cannot_be_replaced_is_reported_and_stays(host: Path, tmp_path: Path) -> None:
    (host / "etc/cron.hourly/watch").write_text("#!/bin/sh\nX=`python3 p2p_watchdog.py`\n")
    (found,) = [item for item in active(host) if item["location"] == "/etc/cron.hourly/watch"]
    with pytest.raises(pausing.WatchdogError, match=r"/etc/cron.hourly/watch:2: .*by hand"):
        acting(host, tmp_path).disable(found)
    assert not (tmp_path / "records").exists()


def test_a_users_link_is_not_followed(host: Path, tmp_path: Path) -> None:
    if os.geteuid() != 0:
        pytest.skip("only root can make a link that is another user's")
    (found,) = [item for item in active(host) if item["location"] == "/root/.bashrc"]
    (host / "root/.bashrc").rename(host / "root/real")
    (host / "root/.bashrc").symlink_to("real")
    os.lchown(host / "root/.bashrc", 4711, 4711)
    (host / "root/real").chmod(0o644)
    with pytest.raises(pausing.WatchdogError, match=r"/root/\.bashrc: .*link"):
        acting(host, tmp_path).disable(found)
    assert (host / "root/real").read_text() == BASHRC
    os.lchown(host / "root/.bashrc", 0, 0)
    acting(host, tmp_path).disable(found)
    assert (host / "root/.bashrc").is_symlink() and "disabled" in (host / "root/real").read_text()


def test_paused_and_disabled_watchdogs_are_recorded_differently(host: Path, tmp_path: Path) -> None:
    act = acting(host, tmp_path)
    good, *resting = active(host)
    act.disable(good)
    for rival in resting:
        act.disable(rival, "run 1")
    assert where(watchdog_detection.paused_watchdogs(str(tmp_path / "records"))) == where(
        {**rival, "active": False} for rival in resting
    )
    assert {record["run"] for record in act.recorded() if record["paused"]} == {"run 1"}
    assert [record["location"] for record in act.recorded() if not record["paused"]] == [good["location"]]


def test_a_paused_watchdog_can_be_disabled_permanently_and_still_restored(host: Path, tmp_path: Path) -> None:
    before = contents(host)
    act = acting(host, tmp_path)
    for rival in active(host):
        act.disable(rival, "run 1")
    resting = contents(host)
    for record in act.recorded():
        act.keep_disabled(record)
    assert watchdog_detection.paused_watchdogs(str(tmp_path / "records")) == [] and contents(host) == resting
    for record in act.recorded():
        act.restore(record)
    assert contents(host) == before


def test_the_record_of_a_run_that_was_killed_before_any_change_does_no_harm(
    host: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    before = contents(host)
    rival = next(item for item in detect(host) if item["location"] == "/etc/cron.d/ringrift")
    child = os.fork()
    if child == 0:
        monkeypatch.setattr(pausing.Rivals, "_write_file", lambda *unused: os.kill(os.getpid(), signal.SIGKILL))
        acting(host, tmp_path).disable(rival, "run 1")
        os._exit(0)
    assert os.waitpid(child, 0)[1] == signal.SIGKILL
    assert contents(host) == before and len(watchdog_detection.paused_watchdogs(str(tmp_path / "records"))) == 1
    act = acting(host, tmp_path)
    act.restore(act.recorded()[0])
    assert contents(host) == before and act.recorded() == []


def test_broken_records_are_skipped(tmp_path: Path) -> None:
    (tmp_path / "a.json").write_text("{")
    (tmp_path / "b.json").write_text("[]")
    (tmp_path / "c.json").write_text(json.dumps({"kind": "unit", "name": "n", "location": "/l", "line": None}))
    assert (
        watchdog_detection.paused_watchdogs(str(tmp_path)) == []
        and watchdog_detection.paused_watchdogs(str(tmp_path / "nothing")) == []
    )


def test_files_that_the_caller_writes_are_skipped(host: Path) -> None:
    left = {"/etc/systemd/system/ringrift-supervisor.service", "/etc/crontab"}
    names = {item["location"] for item in active(host)} - {
        item["location"] for item in watchdog_detection.select_to_pause(detect(host), left)
    }
    assert names == {"/lib/systemd/system/ringrift-supervisor.service", "/etc/crontab"}


def test_a_line_that_was_removed_by_hand_is_not_restored(host: Path, tmp_path: Path) -> None:
    act = acting(host, tmp_path)
    act.disable(next(item for item in detect(host) if item["location"] == "/etc/cron.d/ringrift"))
    (host / "etc/cron.d/ringrift").write_text("# nothing\n")
    for record in act.recorded():
        act.restore(record)
    assert (host / "etc/cron.d/ringrift").read_text() == "# nothing\n"


def test_a_line_that_has_moved_is_still_disabled(host: Path, tmp_path: Path) -> None:
    rival = next(item for item in detect(host) if item["line"] == 4)
    (host / "etc/crontab").write_text("# one line more\n" + CRONTAB)
    acting(host, tmp_path).disable(rival)
    assert (host / "etc/crontab").read_text().splitlines()[
        4
    ] == watchdog_detection.DISABLED_MARKER + CRONTAB.splitlines()[3]


def test_a_broken_record_is_reported(host: Path, tmp_path: Path) -> None:
    records = tmp_path / "records"
    records.mkdir()
    (records / "x.json").write_text("{")
    with pytest.raises(pausing.WatchdogError, match=r"x\.json"):
        acting(host, tmp_path).recorded()
    (records / "x.json").write_text(json.dumps({"kind": "unit", "name": "n", "location": "/l"}))
    act = acting(host, tmp_path)
    with pytest.raises(pausing.WatchdogError, match="lacks"):
        act.restore(act.recorded()[0])


def test_a_manager_process_is_killed_and_restored(tmp_path: Path) -> None:
    script = tmp_path / "p2p_supervisor.py"
    script.write_text("import time\nprint('up', flush=True)\ntime.sleep(600)\n")

    def mine() -> list[watchdog_detection.Watchdog]:
        return [item for item in watchdog_detection.detect(Files("/nonexistent")) if item["location"] == str(script)]

    environment = {"PATH": os.environ["PATH"], "RINGRIFT_NODE_ID": "here"}
    argv = [sys.executable, "p2p_supervisor.py", "60"]
    act = pausing.Rivals(str(tmp_path / "records"))
    with subprocess.Popen(argv, cwd=tmp_path, env=environment, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        process.stdout.readline()
        (rival,) = mine()
        assert (rival["kind"], rival["name"], rival["active"]) == ("process", "p2p_supervisor.py", True)
        act.disable(rival)
    assert mine() == []
    assert (next((tmp_path / "records").iterdir()).stat().st_mode & 0o777) == 0o600
    act.restore(act.recorded()[0])
    back = mine()
    while not back:
        back = mine()
    started = procfs.process(back[0]["pid"])
    assert started is not None and (started.argv or [])[1:] == ["p2p_supervisor.py", "60"]
    assert started.cwd == str(tmp_path) and environment.items() <= procfs.environment(started.pid).items()
    os.kill(started.pid, signal.SIGKILL)


def test_a_shell_that_runs_a_command_is_one_watchdog(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    script = tmp_path / "p2p_keepalive.py"
    script.write_text(
        "import os, sys, time\n"
        "if os.fork():\n    time.sleep(600)\n"
        "print(os.getpid(), flush=True)\nsys.stdin.readline()\nos.execvp('sleep', ['sleep', '60'])\n"
    )
    with subprocess.Popen(
        [sys.executable, str(script)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="ascii"
    ) as parent:
        assert parent.stdin and parent.stdout
        forked, stdin = int(parent.stdout.readline()), parent.stdin

        def goes_on(_seconds: float) -> None:
            stdin.write("\n")
            stdin.flush()
            while procfs.arguments(forked) != ["sleep", "60"]:
                pass

        monkeypatch.setattr("time.sleep", goes_on)
        found = [
            item["pid"] for item in watchdog_detection.detect(Files("/nonexistent")) if item["location"] == str(script)
        ]
        os.kill(forked, signal.SIGKILL)
        parent.kill()
    assert found == [parent.pid]


@pytest.mark.parametrize("name", ["master_loop.py", "unified_ai_loop.py"])
def test_a_process_of_the_training_pipeline_is_reported_but_not_killed(name: str, tmp_path: Path) -> None:
    script = tmp_path / name
    script.write_text("import time\nprint('up', flush=True)\ntime.sleep(600)\n")
    with subprocess.Popen([sys.executable, str(script)], stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        process.stdout.readline()
        (found,) = [
            item for item in watchdog_detection.detect(Files("/nonexistent")) if item["location"] == str(script)
        ]
        assert (found["kind"], found["active"]) == ("pipeline", False) and watchdog_detection.select_to_pause(
            [found]
        ) == []
        process.kill()


def test_the_module_disables_and_restores_and_predicts_it_in_check_mode(isolation: list[str], tmp_path: Path) -> None:
    done = subprocess.run(
        [*isolation, sys.executable, str(HERE / "rival_lab.py"), str(tmp_path)],
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    assert done.returncode == 0, done.stderr
    steps = json.loads(done.stdout)
    found = {
        title: (
            answer.get("changed"),
            sorted(rival["kind"] + " " + rival["action"] for rival in answer.get("rivals", [])),
            line,
            process,
        )
        for title, answer, line, process in steps
    }
    assert found == {
        "check disabled": (True, ["cron disabled", "process disabled"], True, True),
        "only processes": (True, ["process disabled"], True, False),
        "disabled": (True, ["cron disabled"], False, False),
        "disabled again": (False, [], False, False),
        "check restored": (True, ["cron restored", "process restored"], False, False),
        "restored": (True, ["cron restored", "process restored"], True, True),
        "restored again": (False, [], True, True),
        "check paused": (True, ["cron paused", "process paused"], True, True),
        "left alone": (True, ["process paused"], True, False),
        "paused": (True, ["cron paused"], False, False),
        "paused again": (False, [], False, False),
        "of another run": (False, [], False, False),
        "check resumed": (True, ["cron resumed", "process resumed"], False, False),
        "resumed": (True, ["cron resumed", "process resumed"], True, True),
        "only the line": (True, ["cron disabled"], False, True),
        "the rest": (True, ["process paused"], False, False),
        "resumed but for good": (True, ["process resumed"], False, True),
        "paused once more": (True, ["process paused"], False, False),
        "check for good": (True, ["process disabled"], False, False),
        "for good": (True, ["process disabled"], False, False),
        "nothing paused": (False, [], False, False),
        "all back": (True, ["cron restored", "process restored"], True, True),
        "wrong": (None, [], True, True),
        "no run": (None, [], True, True),
    }
    answers = {title: answer for title, answer, _line, _process in steps}
    place = "cron p2p_keepalive.sh (/etc/cron.d/ringrift:1)"
    assert answers["disabled"]["diff"]["before"] == f"{place}: active\n"
    assert answers["disabled"]["done"] == [f"disabled {place}"] == answers["check disabled"]["done"][:1]
    shown = answers["resumed"]["diff"]
    assert shown["before"].count(": paused\n") == 2 and shown["after"].count(": resumed\n") == 2
    shown = answers["for good"]["diff"]
    assert shown["before"].endswith(": paused\n") and shown["after"].endswith(": disabled\n")
    assert "run" in answers["no run"]["msg"]
    assert answers["wrong"]["failed"]
    assert "kinds" in answers["wrong"]["msg"] and "stop_timeout" in answers["wrong"]["msg"]
