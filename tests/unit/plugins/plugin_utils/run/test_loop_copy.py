# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The copy of a real work folder, from the node's probe to the controller's series."""

import json
import os
import shutil

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import model_copy
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import work_folders
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _network_archive, _series
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _loop_copy, _model_transfer
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work._model_transfer import TransferFailed
from ansible_collections.ringrift.p2p.tests.support.work_folder import WorkFolder

COMMIT = "4b61345" + "e" * 33


class Loop(WorkFolder):
    def __init__(self, path, directory):
        super().__init__(path)
        self.directory, self.command, self.reads = directory, ["python", "loop.py", "--lr", "0.1"], []
        self.begin()

    def archive(self):
        work = work_folders.read(Files(), str(self.path), f"{self.path}/metrics.jsonl", self.command)
        return _network_archive.Archive(str(self.directory), "vast-1", work)

    def state(self):
        return self.archive().described()

    def save(self, reads=None):
        """Copy the folder, and fail after this number of parts."""
        self.reads = []

        def node(arguments, check_mode):
            if arguments["step"] == "read":
                if len(self.reads) == reads:
                    raise TransferFailed("the time is over")
                self.reads.append((os.path.basename(arguments["path"]), arguments["offset"]))
            return model_copy.run(arguments, check_mode)

        archive = self.archive()
        with archive.locked():
            return _loop_copy.LoopCopy(node, archive.described(), archive, COMMIT).run()


def networks(series):
    return [path.read_text() for path in sorted(series.folder.glob("best_*.pth"))]


def set_of(series):
    files = series.verified_set()["files"]
    return {name: (series.set_folder / name).read_text() for name in files if name != "metrics.jsonl"}


@pytest.fixture
def loop(tmp_path, monkeypatch):
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: (10**12, 10**11, 9 * 10**11))
    loop = Loop(tmp_path / "data/lane", tmp_path / "networks")
    for candidate in "abc":
        loop.finish(candidate)
    return loop


def test_the_set_is_a_work_folder_with_the_next_window(loop):
    loop.finish("rejected", promoted=False)
    loop.write({"iter_005.npz": "of an unfinished iteration"})
    assert not loop.state()["is_saved"]
    series = loop.save()
    assert set_of(series) == {"models/best.pth": "c", "iter_003.npz": "data 3", "iter_004.npz": "data 4"}
    assert (series.set_folder / "metrics.jsonl").read_bytes() == (loop.path / "metrics.jsonl").read_bytes()
    manifest = series.verified_set()
    assert (manifest["iteration"], manifest["command"], manifest["commit"]) == (4, loop.command, COMMIT)
    loop.write({"iter_005.npz": "exported again"})
    assert loop.state()["is_saved"]


def test_only_new_files_are_read_and_the_former_set_is_deleted(loop):
    loop.save()
    loop.finish("rejected", promoted=False)
    series = loop.save()
    assert [name for name, _offset in loop.reads] == ["metrics.jsonl", "iter_004.npz"]
    assert len(list(series.folder.glob(".set-*"))) == 1


@pytest.mark.parametrize(
    ("row", "options", "numbers"),
    [
        ({"quality_gate": {"critical": True}}, [], [3]),
        ({"train_window": 1}, [], []),
        ({}, ["--train-window=4"], [2, 3, 4]),
    ],
)
def test_the_window_follows_the_loops_rules(loop, row, options, numbers):
    loop.command += options
    loop.finish("d", promoted=False, **row)
    assert sorted(set_of(loop.save())) == [*(f"iter_{number:03}.npz" for number in numbers), "models/best.pth"]


def test_an_interrupted_promotion_is_saved_with_its_candidate(loop):
    loop.finish("d", is_interrupted=True)
    series = loop.save()
    assert (set_of(series)["models/best.pth"], networks(series)) == ("d", ["c", "d"])


@pytest.mark.parametrize("content", [None, "other data"])
def test_an_incomplete_set_replaces_none_but_its_network_is_saved(loop, content):
    loop.save()
    loop.finish("d")
    loop.write({"iter_004.npz": content}) if content else (loop.path / "iter_004.npz").unlink()
    series = loop.save()
    assert (series.verified_set()["iteration"], networks(series)) == (3, ["c", "d"])
    assert (loop.state()["is_saved"], loop.state()["lacks"]) == (False, ["iter_004.npz"])
    loop.write({"iter_004.npz": "data 4"})
    assert not loop.state()["lacks"]
    assert loop.save().verified_set()["iteration"] == 4


@pytest.mark.parametrize("metrics", [None, "no row\n", '{"iteration": 2}\n{"iteration": 1}\n', "[" * 5000 + "\n"])
def test_the_network_is_saved_without_usable_metrics(loop, metrics):
    loop.write({"metrics.jsonl": metrics}) if metrics else (loop.path / "metrics.jsonl").unlink()
    series = loop.save()
    assert (series.verified_set(), networks(series)) == (None, ["c"])
    assert "metrics.jsonl" in loop.state()["lacks"][0]


def test_huge_metrics_are_not_read(loop, monkeypatch):
    monkeypatch.setattr(_loop_copy, "MAX_METRICS_BYTES", 100)
    assert networks(loop.save()) == ["c"]
    assert loop.reads == [("best.pth", 0)]


def test_a_row_that_is_being_written_begins_no_series(loop):
    with (loop.path / "metrics.jsonl").open("a") as stream:
        stream.write('{"iteration": 4, "tr')
    first = loop.save()
    assert first.verified_set()["iteration"] == 3
    loop.finish("d")
    assert loop.save().folder == first.folder


@pytest.mark.parametrize("torn", [b"\0" * 100, b'\0\0\0": true}\n', b'{"iteration": 4, \0\0\0}\n'])
def test_a_row_that_a_power_cut_has_torn_begins_no_series(loop, torn):
    path = loop.path / "metrics.jsonl"
    whole = path.read_bytes()
    path.write_bytes(whole + torn)
    first = loop.save()
    assert first.verified_set()["iteration"] == 3
    path.write_bytes(whole)
    loop.finish("d")
    assert loop.save().folder == first.folder


@pytest.mark.parametrize("content", [b"", b"PK\x03\x04 without its end"])
def test_a_broken_network_is_no_copy(loop, content):
    loop.save()
    loop.write({"models/best.pth": content})
    series = loop.save()
    assert (networks(series), set_of(series)["models/best.pth"]) == (["c"], "c")


def test_networks_are_told_apart_by_digest_and_kept_by_arrival(loop, monkeypatch):
    monkeypatch.setattr(_series, "KEPT_NETWORKS", 2)
    for candidate, date in (("d", 4e9), ("e", 1e9), ("f", 1e9)):
        loop.clock = lambda date=date: date
        loop.finish(candidate)
        series = loop.save()
    loop.write({"models/best.pth": "f"})
    assert sorted(networks(loop.save())) == ["e", "f"]
    loop.write({"models/best.pth": "g"})
    assert not loop.state()["is_saved"]
    assert set_of(series)["models/best.pth"] == "f"


@pytest.mark.parametrize(
    "pattern", ["best_*.pth", "metrics.jsonl", "series.json", "continue/iter_003.npz", "continue/set.json"]
)
def test_a_damaged_copy_is_fetched_again(loop, pattern):
    first = loop.save()
    next(first.folder.glob(pattern)).write_text("damaged")
    assert not loop.state()["is_saved"]
    series = loop.save()
    assert (series.folder, networks(series), set_of(series)["iter_003.npz"]) == (first.folder, ["c"], "data 3")
    assert loop.state()["is_saved"]


@pytest.mark.parametrize("name", ["metrics.jsonl", "best.pth"])
def test_an_iteration_that_ends_during_the_copy_is_saved(loop, monkeypatch, name):
    def end_iteration_first(arguments, check_mode, usual=model_copy.run):
        if arguments["step"] == "read" and arguments["path"].endswith(name) and len(loop.rows) == 3:
            loop.finish("d")
            os.utime(arguments["path"], (1, 1))
        return usual(arguments, check_mode)

    monkeypatch.setattr(model_copy, "run", end_iteration_first)
    series = loop.save()
    assert series.verified_set()["iteration"] == 4
    assert set_of(series)["models/best.pth"] == "d"


def test_a_partial_copy_continues(loop, monkeypatch):
    monkeypatch.setattr(model_copy, "PART_BYTES", 10000)
    loop.finish("n" * 30000)
    with pytest.raises(TransferFailed):
        loop.save(reads=3)
    assert not loop.state()["is_saved"]
    series = loop.save()
    assert loop.reads[0] == ("best.pth", 20000)
    assert set_of(series)["models/best.pth"] == "n" * 30000
    assert not loop.archive().incoming.exists()


def test_only_the_first_large_file_begins_with_a_small_part(loop):
    size = 2 * _model_transfer.FIRST_PART_BYTES
    loop.finish("n" * size, data="d" * size)
    loop.save()
    assert [name for name, offset in loop.reads if offset] == ["best.pth"]


@pytest.mark.parametrize(
    ("size", "seconds", "next_size"),
    [(4_000_000, 2.5, 8_000_000), (4_000_000, 20.0, 1_000_000), (1000, 1.0, 4_000_000), (1000, 9.0, 256 * 1024)],
)
def test_the_next_part_fits_the_link(size, seconds, next_size):
    link = _model_transfer.Link(4_000_000)
    link.record(size, seconds)
    assert link.part_bytes == next_size


def test_two_runs_do_not_copy_at_once(loop):
    with loop.archive().locked(), pytest.raises(OSError, match="another run"), loop.archive().locked(deadline=1):
        pass


def test_folders_of_one_name_have_their_own_series(loop, tmp_path):
    loop.begin()
    other = Loop(tmp_path / "other/lane", loop.directory)
    assert [one.save().folder.name for one in (loop, other, loop)] == ["lane-1", "lane-2", "lane-1"]


def test_a_stopped_loop_keeps_its_command_line(loop):
    command, loop.command = loop.save().record["command"], []
    assert loop.state()["is_saved"]
    loop.finish("d")
    assert loop.save().verified_set()["command"] == command


def test_a_series_of_format_1_stays_whole_and_becomes_complete(loop):
    folder = loop.directory / "vast-1/lane-1"
    folder.mkdir(parents=True)
    (folder / "metrics.jsonl").write_text(f"{json.dumps(loop.rows[0])}\n")
    earlier = {"best_20200101T000000Z.pth": "a", "best_20200102T000000Z.pth": "c"}
    for name, content in earlier.items():
        (folder / name).write_text(content)
    assert not loop.state()["is_saved"]
    series = loop.save()
    assert {path.name: path.read_text() for path in folder.glob("*.pth")} == earlier
    assert (series.folder, series.verified_set()["iteration"]) == (folder, 3)
