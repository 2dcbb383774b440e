# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes what d022365e stores, see ../stored.py."""

from __future__ import annotations

import calendar
import importlib.util
import json
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import lease, pause
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import untested
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.trial_store import TrialStore
from ansible_collections.ringrift.p2p.plugins.module_utils._node import procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._service import keeper_state, predecessors, requested_restart
from ansible_collections.ringrift.p2p.plugins.module_utils._service.original_startup import OriginalStartup
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import pausing, watchdog_detection
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _changes
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _activity
from ansible_collections.ringrift.p2p.plugins.plugin_utils._node_files import _cluster_secrets, _paths, _rendering
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _notify, _report_files, _webhook
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run import _secrets_file
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import report_cases as cases
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.node_files import test_checkout_update as updates
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.report import test_plan_file as plans

place = sys.argv[1]
RUN = {"id": "20260201T030000.000000Z", "started": "2026-02-01T03:00:00Z"}
# No such service and port: the command is made of what is given here.
COMMAND = {
    "service": "no-such-service",
    "port": 28770,
    "otherwise": {"python": "python3", "script": "p2p.py", "arguments": ["--port", "8770"], "directory": "/srv/app"},
}

ON_START = (
    _rendering._templates()
    .get_template("on-start.j2")
    .render(
        node="vast-1",
        python="/usr/bin/python3",
        keeper="/etc/ringrift/keeper",
        undo=_paths.UNDO,
        supervisors="/var/lib/ringrift-p2p/supervisors.json",
        settings={"user": "root", "restart_seconds": 10},
    )
)

NEEDRESTART = _rendering._templates().get_template("needrestart.conf.j2").render()
# The keeper and the watcher are one program. Both read their settings from the start script.
with pytest.MonkeyPatch.context() as patch:
    run_plan = updates.judge(updates.checkouts(patch), orchestrator_hang_seconds=240, orchestrator_restart_seconds=5)
RENDERED = [
    {"path": f"{place}{entry['path']}", "content": entry["content"], "mode": entry["mode"]}
    for entry in run_plan["nodes"]["hetzner-0"]["files"]
    if entry["path"] in (_paths.START, _paths.KEEPER, _paths.LOCK_GUARD_UNIT) or entry["path"].endswith("-p2p.conf")
]
assert len(RENDERED) == 4
# A sample is never opened in the boot in which it was written.
procfs.boot_id = lambda *_root: "one"

store = Store(f"{place}/generations")
for number in (1, 2):
    conf = f"RINGRIFT_NODE_ID=vast-1\nRINGRIFT_P2P_GENERATION=sixth-{number}\n"
    node = [
        {"path": f"{place}/etc/ringrift/p2p.conf", "content": conf},
        {"path": f"{place}/etc/ringrift/secrets.conf", "environment": {"HF_TOKEN": "no secret"}},
        {"path": f"{place}/etc/ringrift/command", "command_of": COMMAND},
        *RENDERED,
        {"path": f"{place}/etc/ringrift/on-start", "content": ON_START, "mode": "0755"},
        {"path": f"{place}{_paths.NEEDRESTART_EXCEPTION}", "content": NEEDRESTART},
        {"path": f"{place}/etc/systemd/system/ringrift-orchestrator.service", "link": "/dev/null"},
        {"path": f"{place}/root/onstart.sh", "on_start": True, "block": "/etc/ringrift/on-start || true\n"},
        {"path": f"{place}/etc/default/ringrift", "disable_lines": ["RINGRIFT_IS_COORDINATOR="]},
        {"path": f"{place}/srv/app/constants.py", "seeds": ["203.0.113.3:8770"]},
    ]
    store.present(node, (), f"sixth-{number}", situation={"connected": number > 1, "leader_agreed": True})
    store.proved(f"sixth-{number}")

# One is disabled for good, one for a run that has died since.
tree = Files(place)
managers = pausing.Rivals(f"{place}/rivals", tree, run=lambda argv: 0)
for found, until in zip(watchdog_detection._jobs(tree, "ringrift-p2p"), (None, RUN["id"])):
    managers.disable(found, until)
keepalive = subprocess.Popen(["/bin/sh", "opt/p2p_keepalive.sh"], cwd=place, env={"KEPT": "yes"})
for found in watchdog_detection._processes("ringrift-p2p", "/proc"):
    if found.get("pid") == keepalive.pid:
        managers.disable(found, RUN["id"])

# What `protect` records of an orchestrator that was started by hand, and what the keeper saves when it hangs.
Path(place, "by_hand").mkdir()
Path(place, "by_hand/p2p_orchestrator.sh").write_text("read line\n", encoding="utf-8")
with Path(place, "by_hand/p2p.log").open("w", encoding="utf-8") as log:
    print("Event loop blocked for 9.0 s", file=log, flush=True)
    by_hand = subprocess.Popen(
        ["/bin/sh", "p2p_orchestrator.sh", "--port", "8770"],
        cwd=f"{place}/by_hand",
        env={"STARTED": "by hand"},
        stdin=subprocess.PIPE,
        stdout=log,
        stderr=log,
    )
startup = OriginalStartup(f"{place}/generations", "ringrift-p2p")
startup.record(startup.capture(by_hand.pid))
source = importlib.util.spec_from_file_location("keeper", _rendering.ROLES / "orchestrator/files/keeper.py")
keeper = importlib.util.module_from_spec(source)
source.loader.exec_module(keeper)
keeper.save_incident(by_hand.pid, "S", 245.0)
by_hand.kill()

# A second machine has the other kinds of watchdogs: a running unit, and a line in a login script.
watchdogs = Files(f"{place}/watchdogs")
for name, text in {
    "etc/systemd/system/ringrift-resilience.service": "[Service]\nExecStart=/opt/node_resilience.py\n",
    "root/.bashrc": "umask 022\npython3 /opt/universal_keepalive.py --daemon\n",
}.items():
    Path(place, "watchdogs", name).parent.mkdir(parents=True)
    Path(place, "watchdogs", name).write_text(text, encoding="utf-8")
managers = pausing.Rivals(f"{place}/watchdogs/rivals", watchdogs, run=lambda argv: 0)
for found in [
    *watchdog_detection._units(watchdogs, "ringrift-p2p", ()),
    *watchdog_detection._scripts(watchdogs, "ringrift-p2p"),
]:
    if found["kind"] == "unit":
        found["processes"] = [[keepalive.pid, procfs.start_ticks(keepalive.pid)]]
    managers.disable(found, RUN["id"])
keepalive.kill()

clock = {**lease.node_clock(), "boot_id": "one"}
holder = {**dict.fromkeys(lease.HOLDER_KEYS, "one"), "run_id": RUN["id"], "pid": 1, "pid_start": 1}
lease.write_lease(f"{place}/restart.lease", lease.new_lease(None, "acquire", holder, clock, 900.0))
pause.write(f"{place}/paused.json", {"who": "alice", "why": "a new rack", "since": "2026-02-01T02:00:00Z"})

file = _secrets_file.SecretsFile({"p2p_secrets_file": f"{place}/.secrets/hosts.yml"}, "hosts.yaml", DataLoader())
file.write(_cluster_secrets.Secrets({"cluster_token": "new\nold", "election_password": "new\nold"}, "both"))

mute = {"code": "CLOCK_SKEW", "node": "hetzner-node-0", "until": "2027-02-01", "reason": "the rack moves"}
settings = {"p2p_reports_directory": f"{place}/reports", "p2p_muted_findings": [mute], "p2p_fail_on": "none"}
look = plans.Look(healthy.cluster(plans.TEXT))
acts = [_changes.step_from_result("vast-1", "restarted", {"changed": True, "done": ["restarted it"]})]
audit = _changes.audit_events(acts, {**cases.RUN, **RUN}, {"connected_after": 6})
_report_files.write(cases.repaired(6, 2, **RUN), audit, settings, look.plan())
# The notification state after one message about two disconnected nodes.
with mock.patch.object(_webhook, "send"):
    _notify.notify(f"{place}/reports", "https://chat.example/hook", cases.diagnosed(22, 2, **RUN))
for page in ("report.md", "report.html", "plan.html"):
    subprocess.run(["rm", f"{place}/reports/{RUN['id']}/{page}"], check=True)

# A third machine has a generation that has worked, an untested one, and a staged one.
records = f"{place}/trial/var/lib/ringrift-p2p"
start = f"{place}/trial/etc/ringrift/start"
trials = TrialStore(f"{records}/generations")
for name, stage in (("proved", None), ("untested", False), ("staged", True)):
    script = f"#!/bin/sh\n# {name}\nlock_guard.pyz --logs-dir {place}/trial/logs\n"
    options = None if stage is None else untested.UntestedOptions(stage=stage, manual_restart=False)
    trials.present([{"path": start, "content": script}], (), name, situation={"connected": True}, untested=options)
    if stage is None:
        trials.proved(name)
requested_restart.note(records, by_run=True)
keeper.record(start, "starts")
keeper.record(start, "exits", status=1, seconds=61)
keeper.record(start, "hangs", seconds=245)
keeper.record(start, "stalls", seconds=9.0, overloaded=False)
keeper.record(start, "lost_jobs", pid=4711, script="train.py")
supervisor = {"kind": "unit", "name": "ringrift-supervisor.service", "location": "/etc/systemd/system", "line": None}
with mock.patch.multiple(
    predecessors.Predecessors,
    _orchestrators=lambda _self: [None],
    _survey=lambda _self, _process: SimpleNamespace(supervisors=[supervisor]),
):
    service = {"port": 28770, "name": "no-such-service", "state_dir": f"{records}/generations"}
    predecessors.Predecessors(service, None).note_supervisors()
keeper_state.remember(
    os.getpid(), {"files_at_start": {"/etc/ringrift/keeper": "ab" * 32}, "revision": 2}, f"{place}/trial"
)

# A second folder of reports has three scheduled checks, with their history, activity and alerts.
settings = {"p2p_reports_directory": f"{place}/checks", "p2p_muted_findings": [], "p2p_fail_on": "none"}
first = calendar.timegm((2026, 2, 2, 3, 0, 0))
for number in range(3):
    now = first + 1800.0 * number
    started = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now))
    run = {"id": time.strftime("%Y%m%dT%H%M%S.000000Z", time.gmtime(now)), "started": started, "finished": started}
    report = cases.diagnosed(6, 2, **run)
    period = {"since": first, "seen": now}
    leader = {"leader": "hetzner-node-0", "started_at": first - 7200.0}
    report["history"]["activity"] = {
        "idle": {"lambda-node-1": period},
        "unused": {"lambda-node-1": period},
        "false_load": {"lambda-node-1": period},
        "job_states": {"lambda-node-1": {"4711 100 20": period}},
        "waiting": {"training": period},
        "trained_at": first - 600.0,
        "import_errors": {"lambda-node-1": "ImportError: libcudnn.so.9"},
        "process_errors": {"lambda-node-1": {"started_at": first - 7200.0, "given_up": [], "loops": []}},
        "leaders_list": {
            **leader,
            "took_over_at": None,
            "new_processes": 0,
            "disabled": {"hetzner-node-0": ["selfplay", "training"], "lambda-node-1": []},
        },
        "leaders_delays": [{**leader, "uptime": 7200.0, "lost_seconds": 3.0}],
        "leaderless": {"lambda-node-1": [False, True]},
        "check_times": [now],
    }
    assert _activity.parse(report["history"]["activity"]) == report["history"]["activity"]
    written = _report_files.write(report, [], settings)
    with mock.patch.object(_webhook, "send"), mock.patch.object(time, "time", return_value=now):
        _notify.notify(f"{place}/checks", "https://chat.example/hook", written["ansible_stats"]["data"]["p2p_report"])
    for page in ("report.md", "report.html"):
        Path(written["path"], page).unlink()
assert json.loads(Path(place, "checks/told.json").read_text(encoding="utf-8"))["told"]
# The newest report holds the whole history.
for folder in sorted(Path(place, "checks").glob("2026*"))[:-1]:
    shutil.rmtree(folder)
