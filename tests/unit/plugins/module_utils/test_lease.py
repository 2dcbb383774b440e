# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import os
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import lease as _lease

CLOCK = {"time": 1000.0, "uptime": 500.0, "boot_id": "boot"}


def holder(run_id="one", **changes):
    made = {
        "run_id": run_id,
        "user": "ops",
        "controller": "desk",
        "machine_id": "m1",
        "boot_id": "b1",
        "pid_namespace": "pid:[1]",
        "pid": 4711,
        "pid_start": 99,
    }
    made.update(changes)
    return made


def lease(owner=None, **changes):
    made = _lease.new_lease(None, "acquire", owner or holder(), CLOCK, 60)
    made.update(changes)
    return made


def later(seconds, **changes):
    return dict({"time": 1000.0 + seconds, "uptime": 500.0 + seconds, "boot_id": "boot"}, **changes)


@pytest.mark.parametrize(
    ("current", "asks", "clock", "dead", "decision"),
    [
        (None, holder("two"), CLOCK, [], "acquire"),
        (lease(), holder("one"), later(10), [], "renew"),
        (lease(), holder("two", pid=4712), later(10), [], "refuse"),
        (lease(), holder("two", pid=4712), later(61), [], "take_over"),
        # A clock that steps frees nothing, the node's own restart is told by its wall clock.
        (lease(), holder("two"), later(10, time=99999.0), [], "refuse"),
        (lease(), holder("two"), later(10, boot_id="next"), [], "refuse"),
        (lease(), holder("two"), later(70, boot_id="next"), [], "take_over"),
        # Proof of death counts from the very system the holder ran on, and for the very process.
        (lease(), holder("two", pid=4712), later(10), [holder()], "take_over"),
        (lease(), holder("two", pid=4712), later(10), [holder(pid_start=98)], "refuse"),
        (lease(), holder("two", machine_id="m2"), later(10), [holder()], "refuse"),
        (lease(), holder("two", boot_id="b2"), later(10), [holder()], "refuse"),
        (lease(), holder("two", pid_namespace="pid:[2]"), later(10), [holder()], "refuse"),
        (lease(holder(pid_start=None)), holder("two"), later(10), [holder(pid_start=None)], "refuse"),
    ],
)
def test_who_gets_the_lease(current, asks, clock, dead, decision):
    assert _lease.decide(current, asks, clock, dead)["decision"] == decision


def test_a_refusal_names_the_run_that_is_at_work():
    reason = _lease.decide(lease(), holder("two", pid=1), later(10))["reason"]
    assert "run one of ops on desk (pid 4711)" in reason and "expires in 50 s" in reason


def test_release_leaves_the_lease_of_another_run():
    assert _lease.decide_release(lease(), "one")["decision"] == "release"
    assert _lease.decide_release(lease(), "two")["decision"] == "keep"
    assert _lease.decide_release(None, "one")["decision"] == "absent"


def test_a_renewal_keeps_the_day_of_the_acquisition():
    renewed = _lease.new_lease(lease(), "renew", holder(), later(30), 60)
    assert (
        renewed["acquired_at"] == 1000.0
        and renewed["renewed_at"] == 1030.0
        and _lease.expires_in(renewed, later(30)) == 60
    )


def test_all_faults_of_a_holder_come_at_once():
    assert len(_lease.validate_holder({"user": "ops", "run_id": ""})) == 7


def test_the_process_of_a_run_is_told_from_one_that_ended():
    child = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(600)"])
    try:
        other, own = _lease.identity(child.pid), _lease.identity(os.getpid())
        assert other["run_id"] != own["run_id"] and not _lease.proven_dead(other, own)
        # The same pid with another start is another process.
        assert _lease.proven_dead(dict(other, pid_start=other["pid_start"] - 1), own)
        child.kill()
        os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)
        # It is a zombie now, and as dead as after that.
        assert _lease.proven_dead(other, own)
        child.wait()
        assert _lease.proven_dead(other, own)
        assert not _lease.proven_dead(dict(other, boot_id="another"), own)
    finally:
        child.kill()
        child.wait()


def test_a_controller_without_proc_tells_them_by_ps(monkeypatch):
    monkeypatch.setattr(_lease.procfs, "boot_id", lambda *_procfs: None)
    said = {"/usr/sbin/sysctl": "this boot", "/bin/ps": "Sun Dec 20 16:00:00 2026"}
    monkeypatch.setattr(_lease, "_output_of", lambda program, *_more: said[program])
    with subprocess.Popen([sys.executable, "-c", "import sys; sys.stdin.read()"], stdin=subprocess.PIPE) as child:
        other, own = _lease.identity(child.pid), _lease.identity(os.getpid())
        assert not _lease.proven_dead(other, own)
        assert _lease.proven_dead(dict(other, pid_start=other["pid_start"] - 1), own)
        # Where nothing is said, nothing is proven of who lives.
        said["/bin/ps"] = ""
        assert not _lease.proven_dead(other, own)
    assert _lease.proven_dead(other, own)
    said["/usr/sbin/sysctl"] = "the next boot"
    assert not _lease.proven_dead(other, _lease.identity(os.getpid()))


def test_without_a_boot_that_can_be_told_a_lease_ages_by_the_clock():
    # The uptime began anew since.
    known = {**lease(), "node_boot_id": None}
    assert _lease.expires_in(known, {"time": 1100.0, "uptime": 1.0, "boot_id": None}) == 60 - 100


@pytest.mark.parametrize(
    ("held", "reachable", "touches_voters", "majority_alive", "suffices"),
    [
        ("abc", "abc", True, False, True),
        ("abcde", "abcde", True, True, True),
        # A minority: workers alone, and only while the majority was seen alive over HTTP.
        ("ab", "ab", True, True, False),
        ("ab", "ab", False, True, True),
        ("ab", "ab", False, False, False),
        ("", "", False, True, True),
        # One voter that was reached gave no lease: another run has it.
        ("abcd", "abcde", True, True, False),
        ("a", "ab", False, True, False),
        # What is no voter of the file counts for nothing.
        ("abxyz", "abxyz", True, False, False),
    ],
)
def test_which_leases_are_enough(held, reachable, touches_voters, majority_alive, suffices):
    assert _lease.lease_suffices(held, reachable, "abcde", touches_voters, majority_alive) is suffices


@pytest.mark.parametrize("text", ["[]", "{}", '{"holder": 1}', '{"holder": {}, "time_to_live": "x"}', "{", "\\xff"])
def test_a_file_without_a_lease_is_refused(tmp_path, text):
    (tmp_path / "restart.lease").write_text(text)
    with pytest.raises(ValueError):
        _lease.read_lease(str(tmp_path / "restart.lease"))


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can plant a file for another user")
def test_a_link_in_the_place_of_the_lease_is_replaced_and_leads_nowhere(tmp_path):
    (tmp_path / "secret").write_text("root's own")
    os.chmod(tmp_path / "secret", 0o600)
    folder = tmp_path / "folder"
    folder.mkdir()
    os.chown(folder, 4711, 4711)
    os.symlink(tmp_path / "secret", folder / "restart.lease")
    os.lchown(folder / "restart.lease", 4711, 4711)
    with pytest.raises(PermissionError):
        _lease.read_lease(str(folder / "restart.lease"))
    _lease.write_lease(str(folder / "restart.lease"), lease())
    assert (tmp_path / "secret").read_text() == "root's own" and not (folder / "restart.lease").is_symlink()


def test_lease_files(tmp_path):
    path = str(tmp_path / "folder" / "restart.lease")
    with _lease.exclusive(path, 1):
        assert _lease.read_lease(path) is None
        _lease.write_lease(path, lease())
        with (
            pytest.raises(BlockingIOError, match="still working on this node after 0.1 s"),
            _lease.exclusive(path, 0.1),
        ):
            raise AssertionError("two at once")
    assert _lease.read_lease(path) == {**lease(), "format": 1}
    assert sorted(os.listdir(tmp_path / "folder")) == ["restart.lease", "restart.lease.flock"]
    (tmp_path / "folder" / "restart.lease").write_text("[]")
    with pytest.raises(ValueError, match="does not contain a valid lease"):
        _lease.read_lease(path)
    (tmp_path / "folder" / "restart.lease").write_text(json.dumps({**lease(), "format": 2}))
    with pytest.raises(ValueError, match="later release"):
        _lease.read_lease(path)
