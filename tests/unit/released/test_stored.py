# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a release has stored opens today, and a rollback brings back what the operator had."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import time
from types import SimpleNamespace

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import lease, pause
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import current_generation
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.entries import GenerationError
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.trial_store import TrialStore
from ansible_collections.ringrift.p2p.plugins.module_utils._node import files, launch, procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import journal, protection
from ansible_collections.ringrift.p2p.plugins.module_utils._service import requested_restart
from ansible_collections.ringrift.p2p.plugins.module_utils._service.original_startup import OriginalStartup
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import pausing, watchdog_detection
from ansible_collections.ringrift.p2p.plugins.module_utils._training import records as training_records
from ansible_collections.ringrift.p2p.plugins.module_utils._training import variables
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _network_archive
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._network_archive import Archive
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _validation
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _alerts, _notify, _schedule, _webhook
from ansible_collections.ringrift.p2p.plugins.plugin_utils._records import _types
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import (
    _history,
    _plan_file,
    _report_files,
    _unfinished_runs,
)
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _unfinished_rollback
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _saved_trainings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.resume import _task_memory
from ansible_collections.ringrift.p2p.tests.fixtures.released import source
from ansible_collections.ringrift.p2p.tests.fixtures.released import stored as released
from ansible_collections.ringrift.p2p.tests.fixtures.released.releases import RELEASES, since
from ansible_collections.ringrift.p2p.tests.support import killed_writes as killed
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases

OWN = {name: text for name, text in released.OPERATORS.items() if not name.startswith(("opt/", "etc/cron.d/"))}
# What the first write of 3074bc2 deleted on a node of c23ed4a and nothing can bring back.
LOST = {
    "etc/systemd/system/ringrift-orchestrator.service",
    "etc/systemd/system/ringrift-p2p.service.d/tuning.conf",
    "srv/config/distributed_hosts.yaml",
}
FIRST, SECOND = RELEASES[:2]
# A node on which the second release has written over the first.
BOTH = f"{FIRST}-{SECOND}"
# The generations of each sample that a rollback goes through, newest first.
GENERATIONS = {
    FIRST: ["first-2", "first-1"],
    SECOND: ["second-2", "second-1"],
    BOTH: ["second-2", "second-1", "first-2"],
    "30be9b4": ["third-2", "third-1"],
    "4a573d14": ["fourth-2", "fourth-1"],
    "b07dc504": ["fifth-2", "fifth-1"],
    "d022365e": ["sixth-2", "sixth-1"],
    "80c3f4b0": ["seventh-2", "seventh-1"],
    "20a843fc": ["eighth-2", "eighth-1"],
    "d2b29d11": ["ninth-2", "ninth-1"],
    "52661b40": ["tenth-2", "tenth-1"],
    "a55e64dc": ["eleventh-2", "eleventh-1"],
    "84024903": ["twelfth-2", "twelfth-1"],
}


@pytest.fixture(params=[*RELEASES, BOTH])
def sample(request):
    return request.param


@pytest.fixture
def place(sample, tmp_path):
    released.unpack(released.SAMPLES / f"{sample}.json", tmp_path)
    return tmp_path


def node_files(place, without=()):
    """What stands where the operator had something, and where a generation writes."""
    found = {
        str(path.relative_to(place)): path.read_bytes().decode()
        for name in ("etc", "root", "srv")
        for path in (place / name).rglob("*")
        if path.is_file() and "cron.d" not in path.parts and not path.is_symlink() and path.name[-1:] != "~"
    }
    return {name: text for name, text in found.items() if name not in without}


def write_today(store, place, generation="today", **more):
    conf = {"path": f"{place}/etc/ringrift/node.conf", "content": f"RINGRIFT_P2P_GENERATION={generation}\n"}
    return store.present(
        [conf, {"path": f"{place}/etc/ringrift/start", "content": "#!/bin/sh\n"}], (), generation, **more
    )


@pytest.fixture
def store(place):
    return Store(f"{place}/generations")


@pytest.mark.parametrize("writes", [0, 1, 9])
def test_the_operators_original_files_are_restored(place, store, sample, writes):
    for number in range(writes):
        write_today(store, place, f"today-{number}", keep=3)
    told = store.absent()
    lost = LOST if sample == BOTH else set()
    assert node_files(place, lost) == {name: text for name, text in OWN.items() if name not in lost}
    assert {name for name in OWN if any(name in line for line in told["done"][1:])} == lost
    assert not store.absent()["changed"]


def test_check_mode_predicts_each_rollback_and_it_leads_to_files_that_worked(place, store, sample):
    write_today(store, place)
    for wanted in [*GENERATIONS[sample], None]:
        foreseen = store.rolled_back(check=True)
        assert store.rolled_back() == foreseen and foreseen["generation"] == wanted
        if wanted:
            assert f"GENERATION={wanted}\n" in "".join(node_files(place).values())
    assert not store.rolled_back()["changed"]


def test_the_current_generation_and_later_changes_are_recognised(place, sample):
    generation, left = current_generation.read_current_generation(f"{place}/generations")
    assert generation == GENERATIONS[sample][0]
    for path, state in left.items():
        there = os.path.lexists(path)
        assert there == (state["kind"] != "absent")
        assert state["kind"] != "file" or files.sha256(path) == state["sha256"]
    assert len(left) > 6


@pytest.mark.parametrize("sample", [FIRST, BOTH], indirect=True)
def test_nothing_is_lost_if_the_conversion_is_killed_at_any_call(tmp_path, sample, monkeypatch):
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    status, point = killed.KILLED, 0
    while status == killed.KILLED:
        point += 1
        place = tmp_path / str(point)
        released.unpack(released.SAMPLES / f"{sample}.json", place)
        child = os.fork()
        if child == 0:
            fault = killed.Fault(point, killed.die)
            killed.act_with(fault, monkeypatch, lambda place=place: Store(f"{place}/generations").proved("any"))
            os._exit(0)
        status = os.waitpid(child, 0)[1] >> 8
        Store(f"{place}/generations").absent()
        lost = LOST if sample == BOTH else set()
        assert node_files(place, lost) == {name: text for name, text in OWN.items() if name not in lost}, (
            f"call {point}"
        )
    assert status == 0 and point > 5


@pytest.mark.parametrize("commit", RELEASES)
def test_what_a_killed_run_has_left_half_done_is_undone(commit, tmp_path):
    released.unpack(released.SAMPLES / f"{commit}-killed.json", tmp_path)
    store = Store(f"{tmp_path}/generations")
    with pytest.raises(GenerationError, match="Run without check mode to undo"):
        store.rolled_back(check=True)
    assert store.rolled_back(generation="killed-2")["changed"] is False
    left = node_files(tmp_path)
    assert (
        left["etc/ringrift/node.conf"].endswith("GENERATION=killed-1\n") and "\nWANDB" in left["etc/default/ringrift"]
    )
    assert store.rolled_back()["generation"] is None and node_files(tmp_path) == OWN


def test_a_converted_history_is_not_read_again_after_the_second_release(place, store):
    """It writes the history anew, without a number: someone may still run it beside today's."""
    store.proved("any")
    store.rolled_back()
    with store.storage.opened(False) as past:
        pass
    path = place / "generations" / "history.json"
    told = json.loads(path.read_text())
    assert told.pop("format") == 3
    path.write_text(json.dumps(told))
    with store.storage.opened(False) as again:
        assert {**again, "format": 3} == past


def test_a_history_of_a_later_release_is_left_alone(place, store):
    store.proved("any")
    path = place / "generations" / "history.json"
    path.write_text(json.dumps({**json.loads(path.read_text()), "format": 4}))
    before = path.read_bytes()
    with pytest.raises(GenerationError, match="later release"):
        store.absent()
    assert path.read_bytes() == before


@pytest.mark.skipif(os.geteuid() != 0, reason="a process of root's comes back as root's")
def test_paused_managers_are_restored(place):
    acting = pausing.Rivals(f"{place}/rivals", Files(str(place)), run=lambda _argv: 0)
    assert {item["kind"] for item in watchdog_detection.paused_watchdogs(f"{place}/rivals")} == {"cron", "process"}
    for record in acting.recorded():
        acting.restore(record)
    assert (place / "etc/cron.d/ringrift").read_text() == released.OPERATORS["etc/cron.d/ringrift"]
    assert os.listdir(place / "rivals") == []
    # The loop runs again from where it ran, with what it had in its environment.
    started = [pid for pid in procfs.pids() if Files().link(f"/proc/{pid}/cwd") == str(place)]
    try:
        assert started and all(procfs.environment(pid)["KEPT"] == "yes" for pid in started)
    finally:
        for pid in started:
            os.kill(pid, signal.SIGTERM)


@pytest.mark.parametrize("sample", since("4a573d14"), indirect=True)
def test_a_paused_unit_and_a_paused_line_of_a_login_script_are_restored(place):
    machine, commands = place / "watchdogs", []
    acting = pausing.Rivals(f"{machine}/rivals", Files(str(machine)), run=lambda argv: commands.append(argv) or 0)
    assert {item["kind"] for item in watchdog_detection.paused_watchdogs(f"{machine}/rivals")} == {"unit", "file"}
    for record in acting.recorded():
        acting.restore(record)
    unit = machine / "etc/systemd/system/ringrift-resilience.service"
    assert not unit.is_symlink() and unit.read_text() == "[Service]\nExecStart=/opt/node_resilience.py\n"
    assert ["systemctl", "start", "--no-block", unit.name] in commands
    assert (machine / "root/.bashrc").read_text() == "umask 022\npython3 /opt/universal_keepalive.py --daemon\n"
    assert os.listdir(machine / "rivals") == []


@pytest.mark.parametrize("sample", since("b07dc504"), indirect=True)
@pytest.mark.parametrize("machine", [".", "watchdogs"], ids=["process", "unit"])
def test_a_watchdog_that_an_earlier_release_has_suspended_continues(place, machine):
    (path,) = [path for path in (place / machine / "rivals").iterdir() if "suspended" in path.read_text()]
    with subprocess.Popen(["sh", "-c", "kill -STOP $$"]) as watchdog:
        try:
            os.waitid(os.P_PID, watchdog.pid, os.WSTOPPED)
            # Only the identity of the process is replaced, because the recorded one is long gone.
            identity = {"suspended": [[watchdog.pid, procfs.start_ticks(watchdog.pid)]], "boot_id": procfs.boot_id()}
            stored = json.loads(path.read_text())
            assert identity.keys() <= stored.keys()
            path.write_text(json.dumps({**stored, **identity}))
            acting = pausing.Rivals(str(path.parent), Files(str(place / machine)), run=lambda _argv: 0)
            acting.restore(next(record for record in acting.recorded() if "suspended" in record))
            assert watchdog.wait(10) == 0 and not path.exists()
        finally:
            watchdog.kill()


@pytest.mark.parametrize("sample", since("b07dc504"), indirect=True)
def test_the_recorded_start_of_a_watched_orchestrator_can_be_repeated(place, store):
    write_today(store, place)
    recorded = OriginalStartup(f"{place}/generations", "ringrift-p2p").recorded()
    assert launch.arguments(recorded) == ["/bin/sh", "p2p_orchestrator.sh", "--port", "8770"]
    assert (recorded["cwd"], launch.environment(recorded)) == (f"{place}/by_hand", {"STARTED": "by hand"})


@pytest.mark.parametrize("sample", since("b07dc504"), indirect=True)
def test_the_time_limit_and_the_last_hang_of_an_earlier_keeper_are_read(place, monkeypatch):
    monkeypatch.setattr(protection.orchestrator_log, "from_systemd", lambda *_: [])
    (place / "proc").mkdir()
    node = SimpleNamespace(files=Files(str(place)), procfs=f"{place}/proc", main=None, folder="/by_hand", path=None)
    found = protection.protection(node)
    assert found["hang_seconds"] == 240
    assert (found["last_hang"]["silent_seconds"], found["last_hang"]["log"]) == (245, ["Event loop blocked for 9.0 s"])


@pytest.mark.parametrize("sample", since("4a573d14"), indirect=True)
def test_a_rollback_restores_the_keeper_of_an_earlier_release(place, store):
    paths = [place / "etc/ringrift" / name for name in ("keeper", "on-start", "command")]
    before = [(path.read_bytes(), path.stat().st_mode) for path in paths]
    store.present([{"path": str(path), "content": "new\n"} for path in paths], (), "today")
    store.rolled_back()
    assert [(path.read_bytes(), path.stat().st_mode) for path in paths] == before


@pytest.mark.parametrize("sample", since("4a573d14"), indirect=True)
def test_problems_that_an_earlier_release_has_notified_are_remembered(place, monkeypatch):
    state = place / "reports" / "told.json"
    before, messages = json.loads(state.read_text()), []
    monkeypatch.setattr(_webhook, "send", lambda _url, text: messages.append(text))
    monkeypatch.setattr(time, "time", lambda: before["at"] + 60)
    _notify.notify(f"{place}/reports", "https://chat.example/hook", cases.diagnosed(22, 2))
    assert before["told"] and json.loads(state.read_text())["told"] == before["told"]
    assert messages == []


@pytest.mark.parametrize("sample", since("d022365e"), indirect=True)
def test_staged_and_untested_generations_are_continued(place):
    records = f"{place}/trial/var/lib/ringrift-p2p"
    store = TrialStore(f"{records}/generations")
    assert requested_restart.last(records, by_run=True)
    assert store.withdrawn("staged", check=True)["changed"]
    assert store.write_staged("staged")["generation"] == "staged"
    assert store.rolled_back()["generation"] == "proved"
    assert "# proved" in (place / "trial/etc/ringrift/start").read_text()


@pytest.mark.parametrize("sample", since("d022365e"), indirect=True)
def test_the_keepers_journal_is_read(place, monkeypatch):
    stored = json.loads((place / "trial" / journal.FILE).read_text())
    monkeypatch.setattr(time, "time", lambda: stored["starts"][0]["time"] + 60)
    node = SimpleNamespace(files=Files(str(place)), path="/trial")
    assert [job["script"] for job in journal.lost_jobs(node)] == ["train.py"]


def check_after_upgrade(place, monkeypatch, minutes, make):
    """Run a check some minutes after the last one of the earlier release. Return its report and its messages."""
    now, messages = 1770004800.0 + 60 * minutes, []
    monkeypatch.setattr(_webhook, "send", lambda _url, text: messages.append(text))
    monkeypatch.setattr(time, "time", lambda: now)
    started = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now))
    report = make(id=started.replace("-", "").replace(":", ""), started=started, diagnose_only=True)
    settings = {"p2p_reports_directory": f"{place}/checks", "p2p_muted_findings": [], "p2p_fail_on": "none"}
    _notify.notify(f"{place}/checks", "https://chat.example/hook", _report_files.with_stored_history(report, settings))
    return _report_files.write(report, [], settings)["ansible_stats"]["data"]["p2p_report"], messages


@pytest.mark.parametrize("sample", since("d022365e"), indirect=True)
def test_open_alerts_end_with_their_whole_duration_and_the_week_has_the_earlier_checks(place, sample, monkeypatch):
    assert check_after_upgrade(place, monkeypatch, 30, lambda **run: cases.diagnosed(22, 2, **run))[1] == []
    assert check_after_upgrade(place, monkeypatch, 60, cases.healthy)[1] == []
    report, (message,) = check_after_upgrade(place, monkeypatch, 90, cases.healthy)
    assert "🟢 vultr-node-5 is connected again, after 2 h." in message
    assert "🟢 Over on runpod-node-3 after 2 h" in message
    assert (report["history"]["checks_format"], len(report["history"]["checks"])) == (2, 6)
    page = (place / "checks/latest/report.html").read_text()
    assert "runpod-node-3: down (STALE_LOCK) for 2 h" in page
    # The first format of the record only lists the disconnected nodes.
    assert ("not checked for 1 h 30 min" in page) is (sample not in since("20a843fc"))


@pytest.mark.parametrize("sample", since("d022365e"), indirect=True)
def test_a_problem_that_an_earlier_release_has_seen_once_alerts_with_the_next_check(place, monkeypatch):
    path = place / "checks/told.json"
    path.write_text(json.dumps({**json.loads(path.read_text()), "told": []}))
    for report in place.glob("checks/*/report.json"):
        report.unlink(missing_ok=True)
    (message,) = check_after_upgrade(place, monkeypatch, 30, lambda **run: cases.diagnosed(22, 2, **run))[1]
    assert "(STALE_LOCK)" in message


def test_the_sample_of_todays_formats_is_read_whole():
    stored = json.loads((source.ROOT / "tests/fixtures/monitoring.json").read_text(encoding="utf-8"))
    assert _alerts.parse_state(stored["told.json"]) == stored["told.json"]
    assert stored["told.json"]["told"] and stored["told.json"]["unrecorded"]
    assert _history.parse(stored["report.json"])["checks"] == stored["report.json"]["history"]["checks"]


@pytest.mark.parametrize("sample", since("80c3f4b0"), indirect=True)
def test_the_checks_and_findings_of_the_last_report_are_continued(place):
    stored = json.loads((place / "checks/latest/report.json").read_text())
    history = _history.parse(stored)
    assert len(history["checks"]) == len(history["runs"]) == 3
    assert history["findings"] == stored["history"]["findings"]
    assert history["activity"]["idle"] == stored["history"]["activity"]["idle"]
    assert history["activity"]["leaders_list"]["disabled"] == stored["history"]["activity"]["leaders_list"]["disabled"]


@pytest.mark.parametrize("sample", since("80c3f4b0"), indirect=True)
def test_an_interrupted_rollback_is_continued(place, sample):
    started = _unfinished_rollback.read(f"{place}/killed", [])
    assert started["undoes"] == started["nodes"]["vast-1"]["since"] == "20260201T030000.000000Z"
    assert started["nodes"]["vast-1"]["preview"]["generation"] == GENERATIONS[sample][1]


@pytest.mark.parametrize("sample", since("80c3f4b0"), indirect=True)
def test_a_run_that_was_killed_before_its_report_is_noticed(place):
    (sentence,) = _unfinished_runs.describe(f"{place}/killed", os.getpid(), forget=True)
    assert "rollback" in sentence and "was killed" in sentence
    assert not list(place.glob("killed/.unfinished-*"))


@pytest.mark.parametrize("sample", since("80c3f4b0"), indirect=True)
def test_a_scheduled_check_is_found_again(place):
    controller = _schedule.Controller(False, 501, "/home/alice", "/home/alice/p2p", "ansible-playbook", "", {})
    assert _schedule.edit_crontab(controller, (place / "schedule/crontab").read_text(), "", 0) == ("", [])
    assert (place / "schedule" / f"{_schedule.LABEL}.plist").exists()


def test_stored_leases_and_pauses_can_be_read(place, sample):
    found = lease.read_lease(f"{place}/restart.lease")
    other = {**found["holder"], "run_id": "another"}
    assert (
        lease.decide(found, other, {"time": found["renewed_at"], "uptime": 1.0, "boot_id": "b"})["decision"] == "refuse"
    )
    assert (pause.read(f"{place}/paused.json") or {}).get("who") == (None if sample == FIRST else "alice")


@pytest.mark.skipif(os.geteuid() != 0, reason="the earlier code runs in a network of its own")
@pytest.mark.parametrize("commit", RELEASES)
def test_earlier_releases_read_what_todays_stores(commit, tmp_path):
    """An earlier controller is refused by today's lease and pause, and the other way round."""
    clock = {**lease.node_clock(), "boot_id": "one"}
    holder = {**dict.fromkeys(lease.HOLDER_KEYS, "one"), "run_id": "r1", "pid": 1, "pid_start": 1}
    lease.write_lease(f"{tmp_path}/restart.lease", lease.new_lease(None, "acquire", holder, clock, 900.0))
    pause.write(f"{tmp_path}/paused.json", {"who": "alice", "why": "a new rack", "since": "2026-02-01T02:00:00Z"})
    cron = tmp_path / "etc" / "cron.d" / "ringrift"
    cron.parent.mkdir(parents=True)
    cron.write_text("* * * * * root /opt/p2p_keepalive.sh\n")
    tree = Files(str(tmp_path))
    pausing.Rivals(f"{tmp_path}/rivals", tree, run=lambda _argv: 0).disable(
        *watchdog_detection._jobs(tree, "ringrift-p2p"), "r1"
    )
    found = json.loads(source.run(commit, "reader.py", str(tmp_path), capture_output=True).stdout)
    assert found == {"another run": "refuse", "paused by": None if commit == FIRST else "alice", "managers": ["cron"]}


def test_files_of_a_later_release_are_not_misread(place, sample):
    """A later format is named, and none of its files is used or changed."""
    for path in [place / "restart.lease", *(place / "rivals").iterdir()]:
        path.write_text(json.dumps({**json.loads(path.read_text()), "format": 99}))
    with pytest.raises(ValueError, match="later release"):
        lease.read_lease(f"{place}/restart.lease")
    with pytest.raises(pausing.WatchdogError, match="later release"):
        pausing.Rivals(f"{place}/rivals", Files(str(place))).recorded()
    if sample != FIRST:
        (place / "paused.json").write_text('{"format": 99, "by": "alice"}')
        assert pause.read(f"{place}/paused.json") == pause.UNREADABLE


def test_locks_in_quarantine_can_be_put_back(place):
    """By hand: a record says where each was, and whose."""
    for record in (place / "quarantine").glob("*/*.record.json"):
        kept, found = record.with_name(record.name[: -len(".record.json")]), json.loads(record.read_text())
        assert kept.read_text().strip().isdigit() and found["path"] == f"{place}/tmp/p2p_node.pid"
        assert {"mode", "uid", "gid", "mtime", "reason"} <= {*found}


def test_the_audit_log_of_earlier_releases_is_continued(place):
    log = place / "reports" / "audit.jsonl"
    before = log.read_text()
    _report_files._append(str(log), [{"event": "run", "run": "today"}])
    assert log.read_text().startswith(before)
    events = [json.loads(line) for line in log.read_text().splitlines()]
    assert events[-1] == {"format": 1, "event": "run", "run": "today"}
    assert all({"event", "run"} <= {*event} for event in events) and len(events) > 2


def test_a_report_continues_the_history_of_the_previous_one(place, sample):
    """With the findings that are muted, and since when each is there."""
    run = {**cases.RUN, "id": "20260301T030000.000000Z", "started": "2026-03-01T03:00:00Z"}
    mute = {"code": "CLOCK_SKEW", "node": "hetzner-node-0", "until": "2027-02-01", "reason": "the rack moves"}
    settings = {"p2p_reports_directory": f"{place}/reports", "p2p_muted_findings": [mute], "p2p_fail_on": "none"}
    assert _report_files.runs_with_changes(f"{place}/reports", run["id"])[0]["nodes"]
    told = _report_files.write(cases.repaired(6, 2, **run), [], settings)["ansible_stats"]["data"]["p2p_report"]
    skew = next(item for item in told["after"]["findings"] if item["code"] == "CLOCK_SKEW")
    assert skew["muted"]["reason"] == "the rack moves"
    assert skew["count"] == (1 if sample == FIRST else 2)


@pytest.mark.parametrize("sample", [name for name in since(SECOND) if name not in since("d2b29d11")], indirect=True)
def test_a_plan_of_an_earlier_release_is_refused_with_the_way_out(place):
    (path,) = {path.resolve() for path in (place / "reports").glob("*/plan.json")}
    with pytest.raises(_plan_file.PlanFileError, match=r"made by another release \(format 1\).*make a new one"):
        _plan_file.read(path.read_bytes(), str(path))


@pytest.mark.parametrize("sample", since("d2b29d11"), indirect=True)
def test_a_saved_plan_is_read(place):
    (path,) = {path.resolve() for path in (place / "reports").glob("*/plan.json")}
    assert _plan_file.read(path.read_bytes(), str(path)) == json.loads(path.read_text())


@pytest.mark.parametrize("sample", since("d2b29d11"), indirect=True)
def test_an_unfinished_task_is_read(place):
    (entry,) = _task_memory.read(f"{place}/tasks/tasks.json")
    assert (entry["task"]["nodes"], entry["task"]["commit"]) == (["vast-1"], "b" * 40)


@pytest.mark.parametrize("sample", ["a55e64dc"], indirect=True)
def test_a_declared_training_keeps_its_version_and_its_series(place):
    entry = training_records.entry_of((place / "trainings/entry.json").read_text())
    state = training_records.state_of(entry, (place / "trainings" / training_records.STATE).read_text())
    assert _validation.checked(entry, training_records.Entry) == entry
    assert _validation.checked(state, training_records.State) == state
    assert state["version"] == state["trusted"] == entry["version"]

    declaration = {"source": entry["source"], "is_series": False}
    saved = _saved_trainings.read(
        {"p2p_networks_directory": f"{place}/networks", "p2p_trainings": {"lane": declaration}}
    )
    own = saved.sources["lane"].own
    assert (saved.owners["lane"]["placement"], saved.owners["lane"]["started_after"]) == (entry["placement"], 0)
    assert (own["iteration"], own["commit"], own["options"]) == (2, "4b61345", entry["version"]["options"])
    assert _network_archive.series_of(f"{place}/networks", "vast-1")[0].verified_set()


def contains(read, stored):
    """Return whether everything that was stored has been read. A later format has another number and more keys."""
    if not isinstance(stored, dict):
        return read == stored
    return all(key in read and contains(read[key], value) for key, value in stored.items() if key != "format")


@pytest.mark.parametrize("sample", since("84024903"), indirect=True)
def test_the_records_of_a_training_are_read_whole(place):
    entry_text, state_text = ((place / "trainings" / name).read_text() for name in ("entry.json", ".state.json"))
    entry = training_records.entry_of(entry_text)
    state = training_records.state_of(entry, state_text)
    assert contains(_validation.checked(entry, training_records.Entry), json.loads(entry_text))
    assert contains(_validation.checked(state, training_records.State), json.loads(state_text))
    assert training_records.untried_version(entry, state) is None
    own = json.loads(
        (place / "trainings" / os.path.basename(variables.path_of(entry["version"]["variables"]))).read_text()
    )
    assert variables.digest(own) == state["trusted"]["variables"]


@pytest.mark.parametrize("sample", since("84024903"), indirect=True)
@pytest.mark.parametrize(
    ("node", "iteration", "network"),
    [("vast-1", 2, "second network"), ("vast-2", 0, "untrained"), ("lambda-1", 1, "own network")],
)
def test_each_kind_of_series_is_read_whole(place, node, iteration, network):
    (series,) = _network_archive.series_of(f"{place}/networks", node)
    assert contains(series.record, json.loads((series.folder / "series.json").read_text()))
    assert series.is_intact()
    assert series.verified_set()["iteration"] == iteration
    assert (series.set_folder / "models/best.pth").read_text() == network


@pytest.mark.parametrize("sample", since("84024903"), indirect=True)
def test_the_controller_still_owns_its_trainings(place, monkeypatch):
    monkeypatch.setenv("HOME", f"{place}/home")
    declared = dict.fromkeys(("lane", "new"), {"source": "~/start.pth", "is_series": False})
    saved = _saved_trainings.read({"p2p_networks_directory": f"{place}/networks", "p2p_trainings": declared})
    for name, folder in (("lane", "vast-1/lane-1"), ("new", "vast-2/new-1")):
        assert contains(saved.owners[name], json.loads((place / "networks" / folder / "training.json").read_text()))
        assert saved.owners[name]["controller"] == saved.controller
    own = saved.sources["lane"].own
    assert (own["iteration"], own["commit"], own["options"]) == (2, "4b61345", ["--board-type=hex8"])
    assert saved.sources["new"].own["first_network"] == saved.sources["new"].named["first_network"]


@pytest.mark.parametrize("sample", since("84024903"), indirect=True)
def test_the_progress_of_a_loop_in_the_last_report_is_read_whole(place):
    stored = json.loads((place / "checks/latest/report.json").read_text())
    (loop,) = _history.parse(stored)["activity"]["loops"]["lambda-node-1"]
    assert contains(loop, stored["history"]["activity"]["loops"]["lambda-node-1"][0])


@pytest.mark.parametrize("sample", ["52661b40"], indirect=True)
def test_a_series_of_saved_networks_is_continued(place):
    series = place / "networks/lambda-1/lane-1"
    archive = Archive(f"{place}/networks", "lambda-1", {"path": "/data/lane", "placement": None})
    continued = archive.series_for(b'{"iteration": 1}\n{"iteration": 2}\n')
    assert (continued.folder, list(continued.record["networks"])) == (series, ["best_20270108T100000Z.pth"])


@pytest.mark.parametrize("sample", since("52661b40"), indirect=True)
def test_the_training_loops_of_the_last_report_are_remembered(place):
    stored = json.loads((place / "checks/latest/report.json").read_text())
    (loop,) = _history.parse(stored)["activity"]["loops"]["lambda-node-1"]
    assert loop["path"] == "/data/lane"


def test_the_sample_of_todays_plan_is_read_whole():
    content = (source.ROOT / "tests/fixtures/plan.json").read_bytes()
    plan = _plan_file.read(content, "plan.json")
    assert plan == json.loads(content)
    assert all(plan["premises"][key] for key in _types.Preconditions.__annotations__)
