# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""systemd itself checks the units that we write. The lock guard runs with the limits of its unit."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import discovery, watchdog_detection
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _drop_in, _node_code, _paths
from ansible_collections.ringrift.p2p.tests.support.desired_nodes import CASES, content, files, made
from ansible_collections.ringrift.p2p.tests.support.host_tree import shown_unit

MAIN, GUARD = _paths.UNIT, _paths.LOCK_GUARD_UNIT


def offline():
    """Whether systemd can check a unit that is not installed (since version 250)."""
    program = shutil.which("systemd-analyze")
    output = (
        subprocess.run([program, "--version"], capture_output=True, text=True, check=False).stdout if program else ""
    )
    version = re.match(r"systemd (\d+)", output)
    return bool(version) and int(version.group(1)) >= 250


judged = pytest.mark.skipif(not offline(), reason="systemd-analyze of systemd 250 or later judges the units")


def node(case, **variables):
    return made("node-1", dict(CASES[case], vars={f"orchestrator_{name}": item for name, item in variables.items()}))


def unit_of(found, path=MAIN):
    """A unit with our drop-in, if the node has one."""
    drop_in = files(found).get(_drop_in.DROP_IN_PATH) if path == MAIN else None
    return content(found, path) + (drop_in["content"] if drop_in else "")


def directives(unit):
    return [line for line in unit.splitlines() if line and not line.startswith("#")]


@judged
@pytest.mark.parametrize(
    ("case", "user", "path", "most"),
    [("field", "ubuntu", MAIN, 3.0), ("voter", "ubuntu", GUARD, 4.0), ("field", "root", GUARD, 4.0)],
)
def test_systemd_rates_the_units_as_safe(tmp_path, case, user, path, most):
    unit = tmp_path / Path(path).name
    unit.write_text(unit_of(node(case, user=user, sandbox=True), path), encoding="utf-8")
    words = ["systemd-analyze", "security", "--offline=true", "--no-pager", f"--threshold={most * 10:.0f}", str(unit)]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    # systemd would report an unknown directive here.
    assert "Overall exposure level" in done.stdout and done.stderr == ""


def test_jobs_can_use_devices_data_and_shared_memory():
    unit = directives(unit_of(node("field", user="ubuntu", sandbox=True)))
    names = {line.partition("=")[0] for line in unit}
    # ProtectClock= blocks most devices, including GPUs. RemoveIPC= deletes the shared memory of jobs.
    closing = (
        "PrivateDevices DeviceAllow DevicePolicy ProtectClock RemoveIPC PrivateTmp PrivateIPC ProtectHome ProtectProc"
    )
    assert not names & set(f"{closing} ProcSubset PrivateUsers PrivateNetwork MemoryDenyWriteExecute".split())
    assert "ProtectSystem=full" in unit and "KillMode=process" in unit
    (filtered,) = [line for line in unit if line.startswith("SystemCallFilter=")]
    assert filtered.startswith("SystemCallFilter=~") and "@debug" not in filtered


@pytest.mark.parametrize("case", ["voter", "field"])
def test_the_sandbox_can_be_switched_off_completely(case):
    found = node(case, user="ubuntu", sandbox=False)
    for path in (MAIN, GUARD):
        assert not re.search(r"^(Protect|Private|Restrict|NoNew|Capability|SystemCall)", unit_of(found, path), re.M)


def test_ringrifts_orchestrator_is_not_limited_if_it_runs_as_root():
    unit = unit_of(node("field", user="root", sandbox=True))
    assert not re.search(r"^(Protect|Private|Restrict|NoNew|Capability)", unit, re.M)


def test_the_lock_guard_runs_before_each_start_and_never_prevents_it():
    for case in ("voter", "field"):
        found = node(case)
        unit, guard = directives(unit_of(found)), directives(content(found, GUARD))
        name = Path(GUARD).name
        for key in ("Wants", "After"):
            assert name in " ".join(line.partition("=")[2] for line in unit if line.startswith(f"{key}=")).split()
        # Not required, and in its own unit, because a user may have changed the environment of the service.
        assert not [line for line in unit if line.startswith(("Requires", "BindsTo", "ExecStartPre"))]
        assert "Type=oneshot" in guard and "RemainAfterExit" not in str(guard) and "TimeoutStartSec=60" in guard
        assert not [line for line in guard if line.startswith(("Environment", "User="))]
        (start,) = [line for line in guard if line.startswith("ExecStart=")]
        assert start.startswith("ExecStart=/usr/bin/env -i /usr/bin/python3 -I /etc/ringrift/lock_guard.pyz ")
        assert not any("lock-guard" in path for path in files(node("container")))


def test_the_lock_guards_unit_is_neither_a_start_nor_a_rival(tmp_path):
    for path in (MAIN, GUARD):
        place = tmp_path / path.lstrip("/")
        place.parent.mkdir(parents=True, exist_ok=True)
        place.write_text(content(node("voter"), path), encoding="utf-8")
    tree = Files(str(tmp_path), "/root")
    guard, main = (re.findall(r"(?m)^ExecStart=(.+)", content(node("voter"), path))[0] for path in (GUARD, MAIN))
    units = {**shown_unit(guard, Path(GUARD).name), **shown_unit(main, Path(MAIN).name)}
    found = discovery.discover(tree, "ringrift-p2p", False, units, {})
    assert {item.name for item in found.mechanisms if item.kind == "unit"} == {Path(MAIN).name}
    assert not watchdog_detection.detect(tree, proc_root=str(tmp_path / "proc"))


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("setpriv"), reason="root and setpriv limit the guard")
def test_the_lock_guard_can_free_a_users_lock():
    unit = content(node("voter"), GUARD)
    kept = re.search(r"^CapabilityBoundingSet=(.*)$", unit, re.M).group(1)
    bounding = ",".join(["-all", *("+" + word.replace("CAP_", "").lower() for word in kept.split())])
    with tempfile.TemporaryDirectory() as place:
        ground = Path(place)
        ground.chmod(0o755)
        home, program = ground / "home", ground / "lock_guard.pyz"
        program.write_bytes(_node_code.lock_guard())
        for folder in (home, home / "coordination", home / "logs"):
            folder.mkdir(mode=0o700)
        claim = home / "coordination" / "p2p_supervisor.json"
        claim.write_text('{"managed_by": "manual", "pid": 4194304}')
        (home / "logs" / "p2p.pid").write_text("4194304\n")
        for path in [home, *home.rglob("*")]:
            os.chown(path, 54321, 54321)
        words = ["setpriv", f"--bounding-set={bounding}", f"--inh-caps={bounding}", "--no-new-privs", sys.executable]
        words += ["-I", str(program), "--coordination-dir", str(claim.parent), "--logs-dir", str(home / "logs")]
        words += ["--quarantine-dir", str(ground / "quarantine"), "--path", f"{place}/none"]
        done = subprocess.run(words, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        assert (
            f"stale {claim}" in done.stdout
            and "failed" not in done.stdout
            and '"pid": 4194304' not in claim.read_text()
        )
        assert claim.stat().st_uid == 54321
