# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which watchdogs a restart pauses, replaces or skips, on a simulated process table.

`watchdog_cases.py` checks the same code with real processes.
"""

from __future__ import annotations

import signal
import types

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._service import dependents, watchdogs
from ansible_collections.ringrift.p2p.plugins.module_utils._service.watchdogs import Change, Survey, Watchdogs
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import watchdog_detection
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.pausing import WatchdogError

ORCHESTRATOR, JOB, UNIT = "python3 p2p_orchestrator.py", "python3 train.py", "keep.service"


def watchdog(kind="process", name="keepalive.py", **fields):
    return {"kind": kind, "name": name, "location": "/x", "line": None, "active": True, "replaced": False, **fields}


class Node:
    """Stands in for /proc, the detection of watchdogs, and their records."""

    def __init__(self, monkeypatch):
        self.processes, self.descriptors, self.links, self.launch_obstacles = {}, {}, {}, {}
        self.detected, self.ancestors, self.records, self.calls = [], [], [], []
        self.unreadable, self.main_pid, self.root = set(), 1, "/proc"
        replacements = {
            "procfs": {"process": self.process, "start_ticks": self.start_ticks, "signal_process": self.signal},
            "launch": {
                "capture": self.capture,
                "why_not_restartable": lambda launch: self.launch_obstacles.get(launch["pid"]),
            },
            "supervisor_detection": {
                "find_supervisors": self.supervisors,
                "is_main_process": lambda pid: pid == self.main_pid,
            },
            "job_scopes": {"move_out_of": lambda unit, pids: self.calls.append(("move", unit, pids))},
        }
        replacements["procfs"].update(pids=self.pids, open_files=self.open_files, descriptor_target=self.target)
        replacements["procfs"]["unit_of"] = procfs.unit_of
        for name, functions in replacements.items():
            monkeypatch.setattr(watchdogs, name, types.SimpleNamespace(**functions))
        monkeypatch.setattr(dependents, "procfs", watchdogs.procfs)
        # It would search the real /proc, and find the jobs of other tests.
        monkeypatch.setattr(dependents.job_processes, "running", lambda _orchestrators, _root: [])
        monkeypatch.setattr(watchdog_detection, "detect", self.detect)
        self.watchdogs = Watchdogs("p2p", self, self)

    def add(self, pid, parent=1, command="bash", unit=None, state="S", descriptors=()):
        argv, cgroup = command.split(), f"0::/system.slice/{unit}" if unit else "0::/"
        fields = (pid, parent, state, 1, False, None, pid * 10, 0.0, 0, argv, f"/usr/bin/{argv[0]}", cgroup, "/", None)
        self.processes[pid], self.descriptors[pid] = procfs.Process(*fields), dict(enumerate(descriptors))
        return self.processes[pid]

    # --- /proc ---

    def pids(self, root):
        assert root == self.root
        return [*self.processes, 999]

    def process(self, pid, root="/proc"):
        assert pid and root == self.root
        return self.processes.get(pid)

    def start_ticks(self, pid):
        return pid * 10 if pid in self.processes else None

    def open_files(self, pid, root):
        assert root == self.root
        return list(self.descriptors.get(pid, {}).values())

    def target(self, pid, descriptor, root):
        assert root == self.root
        return self.descriptors[pid].get(descriptor)

    def signal(self, *arguments):
        self.calls.append(("signal", *arguments))
        raise ProcessLookupError

    def capture(self, pid):
        return None if pid in self.unreadable else {"pid": pid}

    # --- files and detection ---

    def link(self, path):
        assert path.endswith(".service")
        return self.links.get(path)

    def detect(self, files, service):
        assert (files, service) == (self, "p2p")
        return self.detected

    def supervisors(self, pid, files):
        assert files is self and pid in self.processes
        return self.ancestors

    # --- records ---

    def recorded(self):
        return self.records

    def disable(self, rival, run=None):
        self.calls.append(("disable", rival["name"], run))
        return None if rival.get("gone") else {**rival, "key": rival["name"]}

    def keep_disabled(self, record):
        self.calls.append(("keep disabled", record["name"], record.get("original_startup")))

    def restore(self, record):
        self.calls.append(("restore", record["name"]))
        if record.get("broken"):
            raise WatchdogError(f"{record['name']} is broken")


@pytest.fixture
def node(monkeypatch):
    return Node(monkeypatch)


def test_by_default_the_nodes_own_files_are_read(monkeypatch):
    monkeypatch.setattr(watchdogs, "Files", lambda root, home: (root, home))
    assert Watchdogs("p2p", None)._files == ("/", "/root")


# --- what depends on a watchdog ---


def test_a_units_own_processes_are_those_of_no_orchestrator_and_no_job(node):
    table = [(12, 10, "sleep 5"), (10, 1, "bash"), (20, 10, ORCHESTRATOR), (21, 20, "sh"), (22, 21, "sh")]
    for pid, parent, command in [*table, (30, 10, JOB), (31, 30, "sh")]:
        node.add(pid, parent, command, UNIT)
    node.add(13, 10, unit=UNIT, state="Z")
    node.add(40, 1, JOB, "other.service")
    # Only its executable shows that this process is Python.
    node.processes[32] = node.add(32, 10, "renamed train.py", UNIT)._replace(executable="/usr/bin/python3")
    node.root = "/host/proc"
    processes = dependents.ProcessTable(node.root)
    assert processes.own_processes(UNIT) == [[10, 100], [12, 120]] and processes.jobs_in(UNIT) == [30, 31, 32]


def test_the_training_pipeline_in_a_watchdogs_unit_is_spared_like_a_job(node):
    table = [(10, 1, "bash"), (20, 10, "python3 scripts/master_loop.py"), (21, 20, "sh"), (22, 20, ORCHESTRATOR)]
    for pid, parent, command in table:
        node.add(pid, parent, command, UNIT)
    processes = dependents.ProcessTable()
    assert processes.own_processes(UNIT) == [[10, 100]] and processes.jobs_in(UNIT) == [20, 21]


@pytest.mark.parametrize(("command", "description"), [(ORCHESTRATOR, "an orchestrator"), (JOB, "a job")])
@pytest.mark.parametrize(
    ("parent", "unit", "descriptors", "depends_on"),
    [
        (11, None, [], ["process", "unit"]),
        (1, UNIT, [], ["unit"]),
        (1, None, ["", "pipe:input"], ["process", "unit"]),
        (1, None, ["", "", "pipe:input"], ["process", "unit"]),
        (1, None, ["pipe:input", "pipe:log", "/file"], []),
    ],
    ids=["descendant", "same unit", "output", "errors", "shared files"],
)
def test_a_process_depends_on_its_ancestors_its_unit_and_its_readers(
    node, command, description, parent, unit, descriptors, depends_on
):
    node.add(10, unit=UNIT, descriptors=["pipe:input", "pipe:log", "pipe:log", "/file"])
    node.add(11, 10)
    node.add(20, parent, command, unit, descriptors=descriptors)
    for kind in ("process", "unit", "cron"):
        result = watchdogs.dependents_of(watchdog(kind, UNIT, pid=10), dependents.ProcessTable())
        assert result == (description if kind in depends_on else None)


@pytest.mark.parametrize(
    ("suspended", "expected"),
    [({"suspended": [[9, 90], [10, 100]]}, "a job"), ({"suspended": [[10, 7]]}, None), ({}, None)],
)
def test_a_paused_watchdog_is_found_by_its_suspended_process(node, suspended, expected):
    node.add(10)
    node.add(20, 10, JOB)
    assert watchdogs.dependents_of(watchdog(**suspended), dependents.ProcessTable()) == expected


# --- the survey ---


def test_nothing_is_surveyed_without_a_stray_or_a_request(node):
    node.detected = [watchdog(pid=10)]
    assert node.watchdogs.survey(None, False, True) == node.watchdogs.survey(999, False, True) == Survey()


@pytest.mark.parametrize("with_others", [False, True])
def test_ancestors_are_supervisors_and_the_remaining_daemons_are_other_watchdogs(node, with_others):
    node.ancestors = [node.add(10, command="python3 loop.py")]
    node.add(20, 10, ORCHESTRATOR)
    node.add(30, unit=UNIT)
    others = [watchdog(pid=11), watchdog("unit", UNIT)]
    node.detected = [watchdog(name="loop.py", pid=10), watchdog("cron"), watchdog(pid=12, active=False), *others]
    survey = node.watchdogs.survey(20, with_others, False)
    assert survey == Survey(
        [watchdog_detection.from_process(node.ancestors[0])], others if with_others else [], (), {"pid": 20}, []
    )
    assert survey.supervisor_pids == [10] and others[1]["processes"] == [[30, 300]] and "processes" not in others[0]


@pytest.mark.parametrize("fields", [{}, {"replaced": True, "refusal": "it is a template"}])
def test_the_unit_of_an_orchestrator_is_its_only_supervisor(node, fields):
    node.ancestors = [node.add(10, unit=UNIT)]
    node.add(20, 10, ORCHESTRATOR, UNIT)
    node.detected = [watchdog(name=UNIT, pid=10), watchdog("unit", "other.service"), watchdog("unit", UNIT, **fields)]
    node.launch_obstacles[10] = "its script is gone"
    survey = node.watchdogs.survey(20, True, False)
    assert (survey.supervisors, survey.others, survey.supervisor_pids) == (node.detected[2:], node.detected[1:2], [10])
    assert survey.obstacles == [f"unit {UNIT} (/x): it is a template"] * bool(fields)


@pytest.mark.parametrize("how", ["masked", "replaced"])
def test_a_unit_that_the_generation_replaces_only_loses_its_processes(node, how):
    node.add(10, unit=UNIT)
    node.add(20, 10, ORCHESTRATOR, UNIT)
    if how == "masked":
        node.links[f"/etc/systemd/system/{UNIT}"] = "/dev/null"
    else:
        node.detected = [watchdog("unit", UNIT, replaced=True)]
    survey = node.watchdogs.survey(20, True, False)
    assert survey == Survey([], [], [[10, 100]], None, []) and node.watchdogs.replace_supervisors(survey, True) == []
    assert node.calls == [("signal", 10, 100, signal.SIGKILL)]


@pytest.mark.parametrize("node_is_down", [False, True])
def test_ringrifts_supervisor_counts_as_one_while_the_node_is_down(node, node_is_down):
    supervisor = watchdog(name="p2p_supervisor.py", pid=10)
    node.detected = [supervisor, watchdog("unit", "p2p-supervisor.service"), watchdog(pid=11, refusal="it is PID 1")]
    survey = node.watchdogs.survey(None, True, node_is_down)
    assert survey.supervisors == [supervisor] * node_is_down and survey.others == node.detected[node_is_down:]
    assert survey.obstacles == ["process keepalive.py (/x): it is PID 1"]


def test_every_running_process_that_could_not_be_started_again_is_an_obstacle(node):
    node.ancestors = [node.add(pid) for pid in (10, 11, 12)]
    node.add(20, 12, ORCHESTRATOR)
    del node.processes[12]
    node.main_pid, node.unreadable, node.launch_obstacles = 10, {11, 12}, {20: "its script is gone"}
    main, unreadable, gone = node.watchdogs.survey(20, False, False).obstacles
    assert (
        "10 is the container's main process" in main and "11 could not" in unreadable and "can't be read" in unreadable
    )
    assert gone == "process 20 could not be started again: its script is gone"


# --- changes ---

SURVEY = Survey(
    [watchdog("unit", UNIT), watchdog(name="loop.py")],
    [watchdog(name="gone.py", gone=True), watchdog(), watchdog(name="b")],
)


def test_jobs_leave_a_unit_before_anything_is_paused_and_a_resume_runs_backwards(node):
    node.add(30, 1, JOB, UNIT)
    changes = node.watchdogs.pause(SURVEY, "r1")
    assert changes == [Change("paused", {**item, "key": item["name"]}) for item in SURVEY.others[1:]]
    names = [UNIT, "loop.py", "gone.py", "keepalive.py", "b"]
    assert node.calls == [("move", UNIT, [30]), *(("disable", name, "r1") for name in names)]
    assert [change.watchdog["name"] for change in node.watchdogs.pause(Survey([], [watchdog(name="c")]), "r1")] == ["c"]
    node.calls.clear()
    node.watchdogs.resume()
    node.watchdogs.resume()
    assert node.calls == [("restore", name) for name in ("loop.py", UNIT, "c", "b", "keepalive.py")]


@pytest.mark.parametrize("original_startup", [False, True])
def test_supervisors_are_replaced_once(node, original_startup):
    node.watchdogs.pause(SURVEY, "r1")
    node.calls.clear()
    changes = node.watchdogs.replace_supervisors(SURVEY, original_startup)
    assert changes == [Change("replaced", {**item, "key": item["name"]}) for item in SURVEY.supervisors]
    assert node.watchdogs.replace_supervisors(SURVEY, original_startup) == []
    assert node.calls == [("keep disabled", name, original_startup) for name in (UNIT, "loop.py")]


def test_the_lines_that_start_a_replaced_supervisor_stay_disabled(node):
    node.records = [{**watchdog("cron", name), "key": name, "paused": True} for name in ("loop.py", "other.sh")]
    node.detected = [watchdog("file", "loop.py"), watchdog("file", "other.sh")]
    node.watchdogs.pause(Survey([watchdog(name="loop.py")]), "r1")
    node.calls.clear()
    changes = node.watchdogs.replace_supervisors(Survey(), True)
    assert [change.watchdog["kind"] for change in changes] == ["process", "cron"]
    assert node.calls == [("disable", "loop.py", "manual"), *[("keep disabled", "loop.py", True)] * 2]


def test_only_paused_and_active_watchdogs_without_dependents_are_disabled(node):
    node.watchdogs.pause(Survey([], [watchdog()]), "r1")
    node.calls.clear()
    node.add(10)
    node.add(20, 10, JOB)
    node.records = [watchdog("cron", "paused", key="k", paused=True), watchdog("cron", "disabled", key="k")]
    node.detected = [watchdog("unit", "active"), watchdog(name="has a job", pid=10)]
    assert node.watchdogs.disable() == [Change("disabled", item) for item in (node.records[0], node.detected[0])]
    node.watchdogs.resume()
    assert node.calls == [("keep disabled", "paused", None), ("disable", "active", None)]
    assert node.watchdogs.pause(Survey(), "r1") == [] and node.watchdogs.recorded() == node.records


@pytest.mark.parametrize("only_supervisors", [False, True])
def test_a_record_that_cannot_be_restored_does_not_hold_up_the_others(node, only_supervisors):
    supervisors = [watchdog(name="a", original_startup=True, broken=True), watchdog(name="b", original_startup=True)]
    node.records = [watchdog(), *supervisors]
    restored = [supervisors[1]] if only_supervisors else [watchdog(), supervisors[1]]
    assert node.watchdogs.restore(only_supervisors) == (
        [Change("restored", item) for item in restored],
        ["a is broken"],
    )
