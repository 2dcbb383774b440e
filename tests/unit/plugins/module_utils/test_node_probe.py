# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observations of hosts in good and bad order."""

from __future__ import annotations

import json
import os
import pathlib
import shutil
import subprocess
import sys
import threading
import time
import typing as t

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._node import files as _node_files
from ansible_collections.ringrift.p2p.plugins.module_utils._node import secrets
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import (
    host,
    observed_node,
    probe_runner,
    process,
    software,
    startup_probes,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import launch, layout
from ansible_collections.ringrift.p2p.plugins.module_utils._service import service_status
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import node_name as _identity
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import pausing, systemctl, watchdog_detection
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.command_actions import parse_start_command
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.mechanisms import Mechanism, primary_mechanism
from ansible_collections.ringrift.p2p.tests.support.host_tree import planted
from ansible_collections.ringrift.p2p.tests.support.local_servers import Supervisord
from ansible_collections.ringrift.p2p.tests.unit import controller_code


def observed(parameters: dict[str, t.Any], files: _node_files.Files) -> dict[str, t.Any]:
    """An observation, as it comes through the door of the controller."""
    seen = json.loads(json.dumps(probe_runner.observe(parameters, observed_node.CachedFiles(files.root, files.home))))
    assert controller_code.validate(seen, parameters["node_id"]) == seen
    return seen


FIB_TRIE = """\
Main:
  +-- 0.0.0.0/0 3 0 5
     +-- 127.0.0.0/8 2 0 2
        |-- 127.0.0.1
           /32 host LOCAL
     |-- 203.0.113.4
        /32 host LOCAL
     |-- 203.0.113.255
        /32 link BROADCAST
Local:
     |-- 203.0.113.4
        /32 host LOCAL
     |-- 100.64.0.11
        /32 host LOCAL
"""


def test_addresses_come_from_the_kernels_tables() -> None:
    assert host.parse_fib_trie(FIB_TRIE) == ["203.0.113.4", "100.64.0.11"]
    assert host.parse_if_inet6(
        "00000000000000000000000000000001 01 80 10 80 lo\nfe800000000000000000000000000001 02 40 20 80 eth0\n"
        "20010db8000000000000000000000005 02 40 00 80 eth0\nrubbish\n"
    ) == ["2001:db8::5"]


@pytest.mark.parametrize(
    ("own", "expires"),
    [
        ({"KeyExpiry": "2026-02-01T03:00:00Z"}, 1769914800),
        ({"KeyExpiry": "2026-02-01T03:00:00.5Z"}, 1769914800),
        # The key of such a node never expires.
        ({}, None),
        ({"KeyExpiry": 7}, None),
    ],
)
def test_tailscale_tells_when_the_nodes_key_expires(own: dict[str, object], expires: float | None) -> None:
    status = {"BackendState": "Running", "TUN": True, "TailscaleIPs": ["100.64.0.7"], "Self": own}
    found = host.parse_tailscale(json.dumps(status))
    assert (found["expires"], found["expired"], found["addresses"]) == (expires, False, ["100.64.0.7"])


def running(pid: int, ppid: int = 1, **details: t.Any) -> dict[str, t.Any]:
    return dict(
        {
            "pid": pid,
            "ppid": ppid,
            "kind": "orchestrator",
            "service": False,
            "started_at": float(pid),
            "argv": [],
            "pid_namespace": "own",
        },
        **details,
    )


@pytest.mark.parametrize(
    "processes, port, chosen",
    [
        ([], 8770, None),
        ([running(5, kind="manager")], 8770, None),
        ([running(7), running(5)], 8770, 5),
        ([running(5), running(7, service=True)], 8770, 7),
        ([running(5, argv=["x", "--port", "9000"]), running(7)], 8770, 7),
        ([running(5, argv=["x", "--port", "9000"]), running(7)], 9000, 5),
        ([running(9, ppid=7, started_at=1.0), running(7)], 8770, 7),
        ([running(5, pid_namespace="container"), running(7)], 8770, 7),
        ([running(5, pid_namespace="container")], 8770, None),
    ],
)
def test_which_process_is_the_nodes_orchestrator(
    processes: list[dict[str, t.Any]], port: int, chosen: int | None
) -> None:
    found = process.main_process(processes, port, "own")
    assert (found and found["pid"]) == chosen


def test_identity_goes_by_the_orchestrators_own_order() -> None:
    sources = [
        ("hostname", "host name", "vm"),
        ("default_file", "default", "d"),
        ("environment", "environment", "e"),
        ("node_id_file", "file", "f\n"),
        ("command_line", "--node-id", None),
        ("health", "GET /health", ""),
    ]
    found = _identity.identify(sources)
    assert (found["effective"], found["source"]) == ("f", "file")
    assert found["conflicts"] == [{"source": "environment", "value": "e"}, {"source": "default", "value": "d"}]
    assert _identity.identify(sources + [("health", "answer", "h")])["effective"] == "h"
    assert _identity.identify([("hostname", "host name", "vm")]) == {
        "effective": "vm",
        "source": "host name",
        "conflicts": [],
    }
    assert (
        _identity.identify([("hostname", "host name", "vm"), ("node_id_file", "f", "a"), ("environment", "e", "a")])[
            "conflicts"
        ]
        == []
    )
    assert _identity.identify([]) == {"effective": None, "source": None, "conflicts": []}


def test_seeds_in_effect_stand_in_the_order_in_which_they_are_dialled() -> None:
    literals = [{"entries": ["100.64.0.11:8770"], "in_effect": True}, {"entries": ["192.0.2.1"], "in_effect": False}]
    environment = {"RINGRIFT_P2P_SEEDS": "203.0.113.5, 203.0.113.6:9000", "P2P_PEERS": "192.0.2.2"}
    assert software.effective_seeds(["http://203.0.113.4:8770"], environment, literals, {"RINGRIFT_P2P_SEEDS"}) == [
        "203.0.113.4:8770",
        "203.0.113.5:8770",
        "203.0.113.6:9000",
        "100.64.0.11:8770",
    ]
    assert software.effective_seeds([], environment, literals, set()) == ["100.64.0.11:8770"]


def test_the_next_start_is_by_an_active_mechanism_and_ours_before_others() -> None:
    start = parse_start_command(["python3", "scripts/p2p_orchestrator.py"])
    assert start is not None

    def mechanism(kind: str, name: str, active: bool) -> Mechanism:
        return Mechanism(kind, "/etc/x", name, active=active, start=start)

    cron, unit, ours, off = (
        mechanism("cron", "* * * * *", True),
        mechanism("unit", "p2p.service", True),
        mechanism("supervisord", "ringrift-p2p", True),
        mechanism("unit", "ringrift-p2p.service", False),
    )
    assert primary_mechanism([cron, unit, ours, off], "ringrift-p2p") is ours
    assert primary_mechanism([cron, unit, off], "ringrift-p2p") is unit
    assert primary_mechanism([off, cron], "ringrift-p2p") is cron
    assert primary_mechanism([off], "ringrift-p2p") is off
    assert primary_mechanism([], "ringrift-p2p") is None


SHOWN = """\
Id=ringrift-p2p.service
LoadState=loaded
ActiveState=inactive
SubState=dead
MainPID=0
NRestarts=7
ExecMainStatus=0
ExecMainStartTimestampMonotonic=12345
UnitFileState=enabled
FragmentPath=/etc/systemd/system/ringrift-p2p.service
DropInPaths=/etc/systemd/system/ringrift-p2p.service.d/a.conf /run/x.conf
Type=simple
NotifyAccess=none
WatchdogUSec=30s

Id=other.service
LoadState=not-found
ActiveState=inactive
MainPID=0
WatchdogUSec=infinity
"""


def test_systemd_answers_for_several_units_at_once() -> None:
    units = systemctl.parse_systemctl(SHOWN)
    ours = service_status.from_systemctl("ringrift-p2p", units["ringrift-p2p.service"])
    # A refused start exits 0: it looks clean, and is down.
    assert (ours["installed"], ours["enabled"], ours["active"], ours["pid"], ours["exit_status"], ours["restarts"]) == (
        True,
        True,
        False,
        None,
        0,
        7,
    )
    assert (
        ours["drop_ins"] == ["/etc/systemd/system/ringrift-p2p.service.d/a.conf", "/run/x.conf"]
        and ours["state"] == "inactive/dead"
    )
    assert ours["watchdog"] and not ours["notify"]
    other = service_status.from_systemctl("other", units["other.service"])
    assert not other["installed"] and not other["watchdog"]
    assert systemctl.runs_or_starts(units["ringrift-p2p.service"]) and not systemctl.runs_or_starts(
        units["other.service"]
    )


def test_supervisord_tells_its_service() -> None:
    program = {"autostart": True, "location": "/etc/ringrift/supervisord.conf"}
    running = service_status.from_supervisord(
        "ringrift-p2p", program, {"name": "ringrift-p2p", "statename": "RUNNING", "pid": 7, "exitstatus": 0}, True
    )
    assert (running["installed"], running["enabled"], running["active"], running["pid"], running["exit_status"]) == (
        True,
        True,
        True,
        7,
        None,
    )
    exited = service_status.from_supervisord(
        "ringrift-p2p", program, {"name": "ringrift-p2p", "statename": "EXITED", "pid": 0, "exitstatus": 0}, False
    )
    assert (exited["enabled"], exited["active"], exited["pid"], exited["exit_status"], exited["state"]) == (
        False,
        False,
        None,
        0,
        "EXITED",
    )


@pytest.mark.parametrize(
    "words",
    [
        ["-c", "/etc/ringrift/supervisord.conf"],
        ["--configuration=s.conf", "-n"],
        ["-nc", "/opt/s.conf"],
        ["-n", "-c/opt/s.conf"],
        ["--conf", "s.conf"],
        ["-l", "-c", "-c", "s.conf"],
        ["-n", "-u", "root"],
        [],
    ],
)
@pytest.mark.parametrize("program", ["/opt/venv/bin/supervisord", "bin/supervisord"])
def test_supervisords_configuration_is_found_as_it_does_it(
    program: str, words: list[str], tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    options = pytest.importorskip("supervisor.options")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "argv", [program, *words])
    real = options.ServerOptions()
    # Its class for all options looks for the file, and does not read it.
    monkeypatch.setattr(real, "process_config", lambda **_names: None)
    monkeypatch.setattr(real, "default_configfile", lambda: None)
    options.Options.realize(real, words)
    places = [real.configfile] if real.configfile else real.searchpaths
    found = service_status.supervisord_configurations(["/usr/bin/python3", program, *words], str(tmp_path))
    assert found == [str(tmp_path / place) for place in places]


def test_other_programs_are_not_taken_for_supervisord() -> None:
    assert service_status.supervisord_configurations(["/usr/bin/python3", "p2p_supervisor.py"], "/w") == []
    argv = ["/usr/bin/python3", "-m", "supervisor.supervisord", "-nc", "s.conf"]
    assert service_status.supervisord_configurations(argv, "/w") == ["/w/s.conf"]


def test_supervisord_is_asked_at_its_socket(tmp_path: pathlib.Path) -> None:
    path = str(tmp_path / "s.sock")
    told = [{"name": "ringrift-p2p", "statename": "RUNNING", "pid": 7, "exitstatus": 0}]
    with Supervisord(path, told):
        assert service_status.supervisord_processes(path, None, None) == told
    os.unlink(path)
    with Supervisord(path, told, "secret"):
        assert service_status.supervisord_processes(path, "u", "secret") == told
        with pytest.raises(OSError, match="401"):
            service_status.supervisord_processes(path, None, None)
    with pytest.raises(OSError):
        service_status.supervisord_processes(path, None, None, 1.0)


def test_a_container_with_our_supervisord_is_observed(tmp_path: pathlib.Path) -> None:
    root = tmp_path / "r"
    files = {
        "etc/ringrift/supervisord.conf": "[unix_http_server]\nfile=/run/s.sock\n[program:ringrift-p2p]\n"
        "command=/etc/ringrift/start\nstdout_logfile=/var/log/p2p.log\n",
        "etc/ringrift/start": "#!/bin/sh\ncd /workspace/ringrift\n"
        "exec /usr/bin/python3 scripts/p2p_orchestrator.py --node-id vast-1 --peers 203.0.113.4\n",
        "root/onstart.sh": "#!/bin/sh\n/etc/ringrift/on-start\n",
        "var/log/p2p.log": "first\nclaim refused --auth-token abcdefgh\n",
        "workspace/ringrift/scripts/p2p_orchestrator.py": "BOOTSTRAP_SEEDS = ['100.64.0.1']\nprint(BOOTSTRAP_SEEDS)\n",
        "proc/9/comm": "supervisord\n",
        "proc/9/cmdline": "/usr/bin/python3\0/usr/bin/supervisord\0-c\0/etc/ringrift/supervisord.conf\0",
    }
    planted(root, files)
    (root / "run").mkdir()
    with Supervisord(
        str(root / "run/s.sock"), [{"name": "ringrift-p2p", "statename": "EXITED", "pid": 0, "exitstatus": 0}]
    ):
        seen = observed(
            {"node_id": "vast-1", "port": 1, "path": "/workspace/ringrift"}, _node_files.Files(str(root), "/root")
        )
    service = seen["service"]
    assert (
        seen["init"] == "supervisord"
        and service["manager"] == "supervisord"
        and service["unit_path"] == "/etc/ringrift/supervisord.conf"
    )
    # The refused start that exits 0 is told with the line that it logged, and without the secret in it.
    assert (service["installed"], service["enabled"], service["active"], service["exit_status"], service["state"]) == (
        True,
        True,
        False,
        0,
        "EXITED",
    )
    assert service["log"][-1].startswith("claim refused") and "abcdefgh" not in service["log"][-1]
    assert seen["identity"]["effective"] == "vast-1" and seen["seeds"]["effective"] == [
        "203.0.113.4:8770",
        "100.64.0.1:8770",
    ]
    active = [item for item in seen["start_mechanisms"] if item["active"]]
    assert [(item["kind"], item["name"]) for item in active] == [("supervisord", "ringrift-p2p")]


def test_a_program_of_the_images_own_supervisord_is_the_service(tmp_path: pathlib.Path) -> None:
    conf = "/etc/supervisor/supervisord.conf"
    files = {
        conf.lstrip("/"): "[unix_http_server]\nfile=/run/s.sock\n[supervisorctl]\n[include]\nfiles=conf.d/*\n",
        "etc/supervisor/conf.d/x.conf": "[program:p2p]\ncommand=python3 /w/scripts/p2p_orchestrator.py --node-id a\n",
        "proc/9/comm": "supervisord\n",
        "proc/9/cmdline": f"/usr/bin/python3\0/opt/bin/supervisord\0-c\0{conf}\0",
        "proc/9/stat": pathlib.Path("/proc/self/stat").read_text(encoding="ascii"),
    }
    planted(tmp_path, files)
    (tmp_path / "run").mkdir()
    with Supervisord(str(tmp_path / "run/s.sock"), [{"name": "p2p", "statename": "RUNNING", "pid": 7}]):
        seen = observed({"node_id": "a", "port": 1}, _node_files.Files(str(tmp_path), "/root"))
    service = seen["service"]
    assert (service["name"], service["active"], service["pid"]) == ("p2p", True, 7)
    assert service["unit_path"] == "/etc/supervisor/conf.d/x.conf"
    # Root is to run this, so a supervisord of a user's does not say how.
    control = ["/usr/bin/python3", "/opt/bin/supervisorctl", "-c", conf] if os.geteuid() == 0 else []
    assert service["control"] == control


@pytest.mark.parametrize(
    "started_in, folder", [("current", "/workspace/ringrift/current"), (".", "/workspace/ringrift")]
)
def test_source_is_told_of_what_our_start_would_run(started_in: str, folder: str, tmp_path: pathlib.Path) -> None:
    root = tmp_path / "r"
    script = "import gone_from_%s\nBOOTSTRAP_SEEDS = ['%s']\nprint(BOOTSTRAP_SEEDS)\n"
    told = {
        "release": "a" * 16,
        "kind": "source",
        "revision": "c" * 40,
        "files": {"scripts/p2p_orchestrator.py": ["0" * 64, True]},
    }
    files = {
        "etc/ringrift/supervisord.conf": "[unix_http_server]\nfile=/run/s.sock\n[program:ringrift-p2p]\n"
        "command=/etc/ringrift/start\n",
        "etc/ringrift/start": f"#!/bin/sh\ncd /workspace/ringrift/{started_in}\n"
        f"exec {sys.executable} scripts/p2p_orchestrator.py --node-id vast-1 --ringrift-path /workspace/ringrift\n",
        "root/onstart.sh": "#!/bin/sh\n/etc/ringrift/on-start\n",
        "workspace/ringrift/scripts/p2p_orchestrator.py": script % ("checkout", "203.0.113.1:8770"),
        "workspace/ringrift/config/distributed_hosts.yaml": "hosts: {}\n",
        "workspace/ringrift/releases/%s/scripts/p2p_orchestrator.py" % ("a" * 16): script
        % ("release", "203.0.113.2:8770"),
        "workspace/ringrift/releases/%s/RELEASE.json" % ("a" * 16): json.dumps(told),
    }
    planted(root, files)
    (root / "workspace/ringrift/current").symlink_to("releases/" + "a" * 16)
    # Only what has changed since the release was put in its place is read.
    (root / "workspace/ringrift/releases" / ("a" * 16) / "scripts/p2p_orchestrator.py").touch()
    seen = observed({"node_id": "vast-1", "port": 1}, _node_files.Files(str(root), "/root"))
    orchestrator = seen["orchestrator"]
    released = started_in == "current"
    assert (orchestrator["path"], orchestrator["folder"], orchestrator["release"], orchestrator["kind"]) == (
        "/workspace/ringrift",
        folder,
        "a" * 16,
        "field",
    )
    assert orchestrator["revision"] is None
    assert seen["seeds"]["effective"] == ["203.0.113.2:8770" if released else "203.0.113.1:8770"]
    assert [item["file"] for item in seen["seeds"]["literals"]] == [folder + "/scripts/p2p_orchestrator.py"]
    assert (
        seen["hosts_file"]["path"] == "/workspace/ringrift/config/distributed_hosts.yaml"
        and seen["hosts_file"]["exists"]
    )


def test_ours_is_compared_though_the_software_reads_a_copy_above_it_first(tmp_path: pathlib.Path) -> None:
    """What nobody asks for would be called missing by every look."""
    files = {
        "etc/ringrift/start": f"#!/bin/sh\ncd /srv/r/ai-service\nexec {sys.executable} scripts/p2p_orchestrator.py"
        " --ringrift-path /srv/r\n",
        "root/onstart.sh": "#!/bin/sh\n/etc/ringrift/start\n",
        "srv/r/ai-service/scripts/p2p_orchestrator.py": "",
        "srv/r/ai-service/config/distributed_hosts.yaml": "hosts: {}\n",
        "srv/r/config/distributed_hosts.yaml": "hosts: {a: {}}\n",
    }
    planted(tmp_path, files)
    seen = observed({"node_id": "vast-1", "port": 1}, _node_files.Files(str(tmp_path), "/root"))
    assert seen["hosts_file"]["path"] == "/srv/r/config/distributed_hosts.yaml"
    assert seen["files"]["/srv/r/ai-service/config/distributed_hosts.yaml"]["exists"]


@pytest.mark.parametrize(
    "code, said",
    [
        ("import gone.part", {"ok": False, "error": "ModuleNotFoundError: No module named 'gone.part'"}),
        ("from json import nothing", {"ok": False, "error": "ImportError: cannot import name 'nothing' from 'json'"}),
        ("try:\n    import gone\nexcept ImportError:\n    raise ValueError('x')", {"ok": None, "error": None}),
        ("print('ended')", {"ok": None, "error": None}),
    ],
)
def test_a_start_that_ended_at_its_imports_is_told_by_its_log(
    code: str, said: dict[str, t.Any], tmp_path: pathlib.Path
) -> None:
    planted(tmp_path, {"as/scripts/p2p_orchestrator.py": code, "as/gone/__init__.py": ""})
    with open(tmp_path / "log", "w", encoding="utf-8") as log:
        command = [sys.executable, "scripts/p2p_orchestrator.py"]
        environment = {**os.environ, "PYTHONPATH": str(tmp_path / "as")}
        subprocess.run(command, cwd=tmp_path / "as", env=environment, stdout=log, stderr=log, check=False)
    (tmp_path / "as/logs").mkdir()
    (tmp_path / "log").rename(tmp_path / "as/logs/p2p.log")
    seen = observed({"node_id": "n", "port": 1, "path": "/as", "probes": ["imports"]}, _node_files.Files(str(tmp_path)))
    imports = seen["orchestrator"]["imports"]
    assert imports["ok"] == said["ok"] and (imports["error"] or "").startswith(said["error"] or "")
    assert imports["missing"] == ("gone.part" if "part" in code else None)


@pytest.mark.parametrize(
    "missing, there, own",
    [
        ("scripts.p2p", "as/scripts/p2p/constants.py", "there"),
        ("scripts.p2p", "as/scripts/p2p.py", "there"),
        ("scripts.p2p", "as/scripts/other.py", "gone"),
        ("aiohttp", "as/scripts/other.py", None),
    ],
)
def test_the_softwares_own_modules_are_told_from_packages(
    missing: str, there: str, own: str | None, tmp_path: pathlib.Path
) -> None:
    log = f"2026-01-05 09:00:01 [INFO] starting\nModuleNotFoundError: No module named '{missing}'\n"
    planted(tmp_path, {"as/scripts/p2p_orchestrator.py": "", there: "", "as/logs/p2p_orchestrator.log": log})
    seen = observed({"node_id": "n", "port": 1, "path": "/as", "probes": ["imports"]}, _node_files.Files(str(tmp_path)))
    assert seen["orchestrator"]["imports"]["own"] == own


def test_a_crash_loop_is_told_by_its_log_while_its_next_process_still_imports() -> None:
    error = "ModuleNotFoundError: No module named 'aiohttp'"

    def imports(seconds: float, log: list[str], health: object = None) -> dict[str, t.Any]:
        seen = observed_node.ObservedNode({"node_id": "n"})
        seen.observation["health"], seen.observation["service"]["log"] = health, log
        seen.main = t.cast(t.Any, {"pid": 7, "started_at": time.time() - seconds})
        return software.imports(seen)

    assert imports(4, [error, "started", error])["missing"] == "aiohttp"
    # It has been running for long, it answers, or it is the first start after a repair.
    assert imports(600, [error, error])["ok"] and imports(4, [error, error], {})["ok"] and imports(4, [error])["ok"]


@pytest.mark.parametrize(
    "ages, requested, missing",
    [((30, 15), 999, "aiohttp"), ((15,), 999, None), ((900, 880), 999, None), ((30, 15), 5, None)],
)
def test_the_keepers_journal_shows_failed_imports_that_the_end_of_the_log_lacks(ages, requested, missing):
    seen, now = observed_node.ObservedNode({"node_id": "n"}), time.time()
    exits = [
        {"time": now - age, "seconds": 4, "error": "ModuleNotFoundError: No module named 'aiohttp'"} for age in ages
    ]
    seen.observation["journal"].update(exits=exits, requested_at=now - requested)
    seen.main = {"pid": 7, "started_at": now - 2}
    assert software.imports(seen)["missing"] == missing


def test_the_fullest_disk_below_the_orchestrator_counts(
    tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    planted(tmp_path, {"as/scripts/p2p_orchestrator.py": "", "as/logs/p2p.log": "", "as/data/x": ""})
    usages = {"logs": (100, 97, 3), "data": (100, 60, 40)}
    monkeypatch.setattr(shutil, "disk_usage", lambda path: usages.get(str(path).rpartition("/")[2], (100, 50, 50)))
    seen = observed({"node_id": "n", "path": "/as", "probes": ["disk"]}, _node_files.Files(str(tmp_path)))["disk"]
    assert (seen["path"], seen["used_percent"]) == ("/as/logs", 97.0)


def test_secrets_are_masked_everywhere_in_an_observation() -> None:
    data = {"a": ["x topsecret y", {"k": "topsecret"}], "b": None, "c": 3, "d": ("topsecret",)}
    assert "topsecret" not in repr(secrets.scrub(data, {"topsecret"}))
    assert secrets.scrub(data, set())["a"][0] == "x topsecret y"
    assert process.fingerprint(None) is None
    first = process.fingerprint("topsecret")
    assert first is not None and len(first) == 16 and first != process.fingerprint("topsecret2")


def test_a_probe_that_hangs_or_fails_is_reported_as_an_error() -> None:
    probe = observed_node.ObservedNode({"node_id": "a", "probes": ["files"]})
    over = threading.Event()
    assert probe.run_with_timeout("slow", over.wait, "default", 0.1) == "default"
    over.set()
    assert probe.run_with_timeout("broken", lambda: {}["x"], []) == []
    assert probe.run_with_timeout("works", lambda: 1, None) == 1
    assert (
        set(probe.errors) == {"slow", "broken"}
        and "0.1 s" in probe.errors["slow"]
        and "KeyError" in probe.errors["broken"]
    )


@pytest.mark.parametrize(
    "name, port", [("VAST_TCP_PORT_8770", 41234), ("RUNPOD_TCP_PORT_8770", 41234), ("RUNPOD_TCP_PORT_22", None)]
)
def test_a_container_knows_the_port_that_others_dial(name: str, port: int | None, tmp_path: pathlib.Path) -> None:
    (tmp_path / "proc/1").mkdir(parents=True)
    (tmp_path / "proc/1/environ").write_text(f"HOME=/root\0{name}=41234\0")
    seen = observed({"node_id": "a", "port": 8770, "probes": ["mapped_port"]}, _node_files.Files(str(tmp_path)))
    assert seen["mapped_port"]["port"] == port


@pytest.mark.parametrize(
    "variable, script, alone",
    [
        ("RUNPOD_POD_ID", "workspace/start.sh", True),
        ("RUNPOD_POD_ID", "post_start.sh", False),
        ("VAST_CONTAINERLABEL", "workspace/start.sh", False),
    ],
)
def test_only_runpods_volume_outlives_our_files(
    variable: str, script: str, alone: bool, tmp_path: pathlib.Path
) -> None:
    start = "cd /workspace/ringrift\nnohup python3 scripts/p2p_orchestrator.py --node-id a &\n"
    planted(tmp_path, {script: start, "proc/1/environ": f"{variable}=x\0"})
    seen = observed({"node_id": "a", "port": 1, "probes": ["start_mechanisms"]}, _node_files.Files(str(tmp_path)))
    assert [(item["location"], item["alone"]) for item in seen["start_mechanisms"]] == [(f"/{script}", alone)]


def test_an_empty_host_gives_a_complete_observation(tmp_path: pathlib.Path) -> None:
    (tmp_path / "proc").mkdir()
    observation = observed(
        {"node_id": "a", "path": "~/ringrift", "port": 1, "files": ["/etc/none"], "hosts_file": "/x/hosts.yaml"},
        _node_files.Files(str(tmp_path), "/root"),
    )
    assert observation["errors"] == {}
    assert (
        observation["running"]["pid"] is None
        and observation["view"]["answers"] is False
        and observation["health_error"]
    )
    assert observation["orchestrator"]["path"] == "/root/ringrift" and observation["orchestrator"]["present"] is False
    assert observation["files"]["/etc/none"]["exists"] is False and observation["hosts_file"] == {
        "path": "/x/hosts.yaml",
        "sha256": None,
        "own_sha256": None,
        "preferred_leader": None,
        "exists": False,
        "modified": None,
        "looked_at": ["/x/hosts.yaml"],
    }
    assert observation["service"]["manager"] == "none" and observation["init"] == "none"
    assert observation["token"] == {"configured": False, "fingerprint": None}


@pytest.mark.parametrize("is_read", [True, False])
def test_the_default_token_file_of_a_stopped_node_only_counts_if_its_code_reads_it(tmp_path, is_read) -> None:
    script = 'path = Path.home() / ".ringrift" / "cluster_auth_token"\n' if is_read else "pass\n"
    tree = {
        "/root/.ringrift/cluster_auth_token": "a token of the cluster\n",
        "/root/ai-service/scripts/p2p_orchestrator.py": script,
    }
    seen = observed({"node_id": "a", "path": "/root/ai-service", "probes": ["token"]}, planted(tmp_path, tree))
    expected = process.fingerprint("a token of the cluster") if is_read else None
    assert seen["token"] == {"configured": is_read, "fingerprint": expected}


STOPPED = {"node_id": "a", "path": "/root/ai-service", "probes": ["token"], "token_file": launch.TOKEN_FILE}


@pytest.mark.parametrize("is_today", [True, False])
def test_ringrifts_token_file_only_counts_for_a_stopped_node_whose_code_reads_it(tmp_path, is_today) -> None:
    scripts = [layout.SCRIPT, layout.ACCESS_POLICY] if is_today else [layout.SCRIPT]
    tree = {launch.TOKEN_FILE: "a token\n", **{f"/root/ai-service/{name}": "pass\n" for name in scripts}}
    assert observed(STOPPED, planted(tmp_path, tree))["token"]["configured"] is is_today


@pytest.mark.parametrize("hook", ["/etc/ringrift/on-start", "true"], ids=["with its hook", "without it"])
@pytest.mark.parametrize("path", secrets.TOKEN_FILES)
def test_a_stopped_container_has_the_token_that_a_run_has_given_it(tmp_path, path, hook) -> None:
    tree = {
        path: "a token\n",
        f"/root/ai-service/{layout.SCRIPT}": "pass\n",
        "/root/onstart.sh": f"#!/bin/sh\n{hook}\n",
        "/etc/ringrift/on-start": "#!/bin/sh\npython3 -I /etc/ringrift/keeper /etc/ringrift/start root\n",
        "/etc/ringrift/start": "#!/bin/sh\nexec /etc/ringrift/command --node-id a\n",
        "/etc/ringrift/command": original_command.render_script(
            original_command.OriginalCommand(["python3"], layout.SCRIPT, [], {}, "/root/ai-service"), {}
        ),
        "/etc/ringrift/p2p.conf": f"{launch.TOKEN_FILE_VARIABLE}={path}\n",
    }
    assert observed(STOPPED, planted(tmp_path, tree))["token"]["fingerprint"] == process.fingerprint("a token")


def test_a_pause_of_the_runs_is_told_also_one_that_can_not_be_read(tmp_path: pathlib.Path) -> None:
    files, asked = _node_files.Files(str(tmp_path), "/root"), {"node_id": "a", "probes": ["pause"]}
    assert observed(asked, files)["pause"] is None
    place = tmp_path / "var/lib/ringrift-p2p/paused.json"
    place.parent.mkdir(parents=True)
    pause = {"who": "anna", "why": "a new disk", "since": "2026-01-25T03:00:00Z"}
    place.write_text(json.dumps({**pause, "more": 1}))
    assert observed(asked, files)["pause"] == pause
    place.write_text("{")
    assert "the pause file is not valid" in observed(asked, files)["pause"]["why"]


def test_special_files_do_not_block_an_observation(tmp_path: pathlib.Path) -> None:
    (tmp_path / "plain").write_text("abc")
    (tmp_path / "plain").chmod(0o640)
    (tmp_path / "folder").mkdir()
    os.mkfifo(tmp_path / "fifo")
    (tmp_path / "link").symlink_to("plain")
    (tmp_path / "broken").symlink_to("nowhere")
    files = _node_files.Files(str(tmp_path))
    plain = files.describe("/plain")
    assert plain["sha256"] == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
    assert (plain["exists"], plain["mode"], plain["size"]) == (True, "0640", 3) and plain["owner"]
    assert files.describe("/link")["sha256"] == plain["sha256"]
    assert files.describe("/folder")["sha256"] is None and files.describe("/folder")["exists"]
    assert files.describe("/fifo")["sha256"] is None and files.text("/fifo") is None and files.tail("/fifo", 3) == []
    assert files.describe("/broken")["exists"] is False
    assert files.text("/folder") is None and files.names("/plain") == [] and files.bytes("/plain", 2) == b"ab"
    (tmp_path / "log").write_bytes(b"x" * 200000 + b"\none\n\ntwo\nthree")
    assert files.tail("/log", 2) == ["two", "three"]


def test_what_a_run_has_paused_is_told_beside_what_is_active(tmp_path: pathlib.Path) -> None:
    tables = tmp_path / "etc" / "cron.d"
    tables.mkdir(parents=True)
    for name in ("kept", "held"):
        (tables / name).write_text("* * * * * root /root/p2p_keepalive.sh\n")
    held = next(
        item
        for item in watchdog_detection.detect(_node_files.Files(str(tmp_path)))
        if item["location"] == "/etc/cron.d/held"
    )
    pausing.Rivals(str(tmp_path) + watchdog_detection.RECORDS_FOLDER, _node_files.Files(str(tmp_path))).disable(
        held, "run 1"
    )
    seen = observed({"node_id": "a", "probes": ["rivals"]}, _node_files.Files(str(tmp_path), "/root"))
    line = {"kind": "cron", "name": "p2p_keepalive.sh", "line": 1}
    assert [item for item in seen["rivals"] if item["kind"] == "cron"] == [
        dict(line, location="/etc/cron.d/kept", active=True, held=False, replaced=False, supervises=False),
        dict(line, location="/etc/cron.d/held", active=False, held=True, replaced=False, supervises=False),
    ]


def test_python_keeps_the_name_that_our_files_have_for_it(tmp_path: pathlib.Path) -> None:
    real = os.path.realpath(sys.executable)
    link = f"{os.path.dirname(sys.executable)}/{os.path.basename(real)}"
    for named, kept in ((link, link), ("/opt/venv/bin/python3", None), ("/bin/sh", None)):
        guard = f"ExecStart=/usr/bin/env -i {named} -I /etc/ringrift/lock_guard.pyz --node a\n"
        files = planted(tmp_path / str(kept is None), {"etc/systemd/system/ringrift-p2p-lock-guard.service": guard})
        assert software.python(observed_node.ObservedNode({"node_id": "a"}, files))["in_use"] == kept


def test_a_name_that_a_shell_makes_is_not_taken_as_written(tmp_path):
    script = 'cd /srv && RINGRIFT_NODE_ID=$(hostname) python3 scripts/p2p_orchestrator.py --node-id "$(hostname)" &\n'
    planted(tmp_path, {"root/onstart.sh": f"#!/bin/bash\n{script}"})
    seen = observed({"node_id": "vast-1", "port": 1, "path": "/srv"}, _node_files.Files(str(tmp_path), "/root"))
    assert seen["start_mechanisms"] and "$" not in str(seen["identity"]["effective"])


def test_all_probes_judge_the_same_state(tmp_path: pathlib.Path) -> None:
    files = observed_node.CachedFiles(str(tmp_path))
    (tmp_path / "a").write_text("first")
    assert (files.text("/a", 3), files.exists("/b"), files.names("/")) == ("fir", False, ["a"])
    (tmp_path / "a").write_text("second")
    (tmp_path / "b").touch()
    assert (files.text("/a"), files.exists("/b"), files.names("/")) == ("first", False, ["a"])


@pytest.mark.parametrize(
    ("unit", "user"),
    [({"ActiveState": "active"}, "root"), ({"UnitFileState": "enabled", "User": "ubuntu"}, "ubuntu"), ({}, None)],
)
def test_a_unit_that_starts_a_supervisor_decides_the_user_while_no_orchestrator_runs(tmp_path, monkeypatch, unit, user):
    (tmp_path / "run/systemd/system").mkdir(parents=True)
    values = {"ExecStart": "{ path=/usr/bin/python3 ; argv[]=/usr/bin/python3 scripts/p2p_supervisor.py ; }", **unit}
    monkeypatch.setattr(systemctl, "systemd_units", lambda names: {"ringrift-p2p.service": values})
    probe = observed_node.ObservedNode({"node_id": "a"}, _node_files.Files(str(tmp_path)))
    startup_probes.read_startup(probe)
    assert (probe.next_start["kind"], probe.next_start["user"]) == (None, user)
