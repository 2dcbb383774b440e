# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A training's figures, its line, its curve, and the loop's own verdicts."""

import json
import os
import re

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import metrics
from ansible_collections.ringrift.p2p.plugins.module_utils._training import records
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _loop_options
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.work import _verdicts
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _progress
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring.chat import _daily, _markup
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import (
    _curves,
    _page,
    _progress_text,
    _saved_metrics,
    _screen,
)
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report.record._record import Check
from ansible_collections.ringrift.p2p.tests.support import loop_progress, training_scene
from ansible_collections.ringrift.p2p.tests.support.loop_progress import HOUR, START, end_of, loop, rows
from ansible_collections.ringrift.p2p.tests.support.work_folder import WorkFolder

TEN = rows("-P--P-----")
NOW = end_of(TEN) + HOUR


def figures(service, now=NOW):
    return _progress.of(service, service["work"], now)


def declared(service, iterations=47, is_stopping=False, **state):
    entry = {"name": "lane", "iterations": iterations, "is_stopping": is_stopping}
    state = {**records.new_state("one"), "version": {"commit": "4b61345"}, **state}
    return {**service, "declared": {"entry": entry, "state": state, "is_stopped_by_hand": False}}


def parsed(some_rows):
    return list(metrics.valid_rows(map(json.dumps, some_rows)))


# --- the figures ---


def test_the_line_has_all_figures(tmp_path):
    line = _progress_text.describe(figures(loop(tmp_path, TEN)), NOW)
    assert line.startswith(
        "iteration 11 of 47, evaluation; rating 1539, last promotion in iteration 5, 40 h of training; "
        "ends in about 6 days ("
    )


@pytest.mark.parametrize(
    ("hours", "text"), [(0.0, "1 min"), (0.04, "2 min"), (0.99, "59 min"), (1.0, "1 h"), (2.54, "2.5 h")]
)
def test_a_training_of_less_than_an_hour_is_shown_in_minutes(hours: float, text: str) -> None:
    results = {**_progress.results(1, None), "hours": hours}
    assert _progress.describe_results(results) == f"{text} of training"


@pytest.mark.parametrize(("waited", "left"), [(0, 148), (1, 147), (4, 144), (100, 144)])
def test_an_overdue_iteration_does_not_shorten_the_following_ones(tmp_path, waited, left):
    now = end_of(TEN) + waited * HOUR
    assert figures(loop(tmp_path, TEN), now)["ends_at"] == now + left * HOUR


@pytest.mark.parametrize(("delay", "elapsed"), [(0, 12), (3, 15), (5, 12), (2000, 12), (-9, 12)])
def test_the_end_counts_what_a_restart_has_lost_but_no_pause(delay, elapsed):
    late = {**TEN[2], "timestamp": loop_progress.timestamp(end_of(TEN[:3]) + delay * HOUR)}
    assert metrics.summarize(parsed([*TEN[:2], late]))["elapsed_seconds"] == elapsed * HOUR


@pytest.mark.parametrize(("count", "has_end"), [(0, False), (2, False), (3, True)])
def test_an_end_needs_three_iterations(tmp_path, count, has_end):
    assert (figures(loop(tmp_path, TEN[:count]))["ends_at"] is not None) == has_end


@pytest.mark.parametrize(
    ("options", "started_at", "target"),
    [
        (["--iterations=12"], START, 12),
        ([], START, 20),
        (["--iterations", "47"], START + 13 * HOUR, 50),
        (["--iterations", "5"], NOW, 15),
        (["--iterations", "$COUNT"], START, None),
        (["--iterations", "5"], START, None),
        (["--iterations", "47"], None, None),
    ],
)
def test_the_option_counts_from_where_the_process_has_resumed(tmp_path, options, started_at, target):
    assert figures(loop(tmp_path, TEN, options, started_at))["target"] == target


def test_rows_without_times_leave_the_target_unknown(tmp_path):
    assert figures(loop(tmp_path, [{"iteration": 1}]))["target"] is None


@pytest.mark.parametrize(
    ("started_at", "changes", "text"),
    [
        (None, {"iterations": 10}, "finished after iteration 10 of 10"),
        (None, {}, "stopped after iteration 10 of 47"),
        (None, {"error": "no disk"}, "failed after iteration 10 of 47"),
        (START, {"gpu_error": "no GPU"}, "waiting after iteration 10 of 47"),
        (START, {"is_stopping": True}, "stopping: iteration 11 of 47, evaluation"),
    ],
)
def test_only_a_running_training_has_an_end(tmp_path, started_at, changes, text):
    line = _progress_text.describe(figures(declared(loop(tmp_path, TEN, [], started_at), **changes)), NOW)
    assert line == f"{text}; rating 1539, last promotion in iteration 5, 40 h of training"


@pytest.mark.parametrize("odd", [None, "12", True, [], {"detected": "no"}, float("nan"), float("inf"), 10**400])
def test_an_odd_figure_is_unknown_and_keeps_its_row(odd):
    keys = ("estimated_elo", "total_promotions", "iteration_time_s", "timestamp", "plateau")
    (row,) = parsed([{"iteration": 1, **dict.fromkeys(keys, odd)}])
    assert (row.rating, row.promotions, row.seconds, row.finished_at, row.has_plateau) == (*[None] * 4, False)


def test_a_torn_row_hides_no_figure(tmp_path):
    assert figures(loop(tmp_path, [*TEN, '{"iteration": 11, "estim']))["rating"] == 1539


@pytest.mark.parametrize(("some_rows", "text"), [(TEN[:1], "no promotion"), (TEN[5:], None)])
def test_promotions_before_the_first_row_are_not_denied(some_rows, text):
    line = _progress.describe_results(_progress.results(1, metrics.summarize(parsed(some_rows))))
    assert [part for part in line.split(", ") if "promotion" in part] == ([text] if text else [])


@pytest.mark.parametrize(("days", "count"), [(0, 1), (2, 0)])
def test_an_old_work_folder_gets_no_line(tmp_path, days, count):
    observation = {"time": NOW + days * 24 * HOUR, "services": [loop(tmp_path, TEN, started_at=None)]}
    assert len(_progress.shown_loops(observation)) == count


def test_the_status_has_the_line(tmp_path):
    report, node = loop_progress.report([loop(tmp_path, TEN)], NOW)
    (line,) = [line for line in _screen.status_of_report(report) if line.startswith("training ")]
    assert re.fullmatch(rf"training north on {node}: iteration 11 of 47, .*; ends in about 6 days \(.*\)", line)


@pytest.mark.parametrize(("count", "is_cut"), [(2, False), (40, True)])
def test_the_daily_message_has_the_lines_that_fit(tmp_path, count, is_cut):
    report, _node = loop_progress.report([loop(tmp_path, TEN, name="@all")] * count, NOW)
    text = _daily.text([Check(NOW, {}, {})], report["after"], ["The end."], 0.0)
    omitted = re.search(r"shows (\d+) more trainings", text)
    assert len(text) <= _markup.MAX_LENGTH
    assert "@" not in text
    assert bool(omitted) == is_cut
    assert text.count("rating 1539") + (int(omitted[1]) if omitted else 0) == count


# --- the verdicts ---


@pytest.mark.parametrize(
    ("outcomes", "causes"),
    [
        ("-" * 19 + "?", []),
        ("--!", ["plateau"]),
        ("--!---------?", ["plateau"]),
        ("--!-P", []),
        ("--!P--!", ["plateau"]),
        ("GG", []),
        ("GG-G", []),
        ("GGPG", []),
        ("PGGG", ["refused"]),
        ("GGG--", ["refused"]),
        ("GGG!", ["plateau", "refused"]),
        ("GGG!P", []),
    ],
)
def test_a_verdict_lasts_until_a_promotion(tmp_path, outcomes, causes):
    service = loop(tmp_path, rows(outcomes))
    found = _verdicts.find("gpu-1", service, service["work"], NOW)
    assert [(item["cause_name"], item["severity"]) for item in found] == [
        (f"TRAINING_LOOP.{cause}", "high") for cause in causes
    ]


@pytest.mark.parametrize(("days", "severities"), [(0, ["info"]), (2, [])])
def test_the_verdict_of_a_stopped_loop_does_not_alert(tmp_path, days, severities):
    service = loop(tmp_path, rows("---------!"), started_at=None)
    found = _verdicts.find("gpu-1", service, service["work"], NOW + days * 24 * HOUR)
    assert [item["severity"] for item in found] == severities


@pytest.mark.slow
def test_a_plateau_is_one_message_and_stops_nothing(monkeypatch):
    finish, script = WorkFolder.finish, rows("--!--P--")

    def scripted(work, candidate, **_changes):
        finish(work, candidate, **script[len(work.rows)])

    monkeypatch.setattr(WorkFolder, "finish", scripted)
    with training_scene.protected_cluster() as scene:
        scene.start(2)
        for _iteration in range(3):
            scene.iterate()
            scene.check()
            scene.check()
        scene.play("stabilize", "done")
        assert f"lane on {scene.first}: iteration 6 of 50" in " ".join(_screen.status_of_report(scene.check().report))
        assert "\n".join(scene.chat).count("reports a plateau") == 1
        scene.iterate()
        assert training_scene.loop_findings(scene.check()) == []
        assert "resolved: TRAINING_LOOP.plateau" in scene.check().chat
        scene.lose(scene.first)
        scene.check()
        (page,) = scene.cluster.folder.glob("**/latest/report.html")
        assert "promoted in iteration 6" in page.read_text()


# --- the curve ---


@pytest.mark.parametrize("outcomes", ["-", "P", "-" * 47, "-P" * 250])
def test_the_curve_stays_within_its_axes(outcomes):
    curve = _curves.curve(parsed(rows(outcomes)))
    positions = [float(number) for number in re.split("[ ,]", curve.points)]
    assert len(positions) == 2 * len(outcomes)
    assert 0 <= min(positions) <= max(positions) <= 100
    assert len(curve.promotions) == outcomes.count("P")
    assert max(len(curve.iterations), len(curve.ratings)) <= 7


def test_a_higher_rating_is_further_up():
    first, second = _curves.curve(parsed(TEN)).promotions
    assert (first.left, second.left) == (20, 50)
    assert second.top < first.top


def test_rows_without_ratings_have_no_curve():
    assert _curves.curve(parsed([{"iteration": 1}])) is None


def test_a_name_stays_text(tmp_path):
    page = loop_progress.page(tmp_path, TEN, name='<img src="x">')
    assert "<img" not in page
    assert "<h3>&lt;img src=&#34;x&#34;&gt; on " in page


def test_a_loop_gets_its_newest_series_and_the_others_stay(tmp_path):
    service = loop(tmp_path, TEN)
    report, node = loop_progress.report([service, loop(tmp_path, [], name="south")], NOW)
    loop_progress.save(tmp_path, f"{node}/north-1", TEN[:3], node, service["work"]["path"], START)
    loop_progress.save(tmp_path, f"{node}/north-2", TEN[:9], node, service["work"]["path"], NOW)
    trainings = _curves.of(report["after"], _saved_metrics.read(str(tmp_path / "networks")), NOW)
    assert [(item.title.split()[0], item.curve and item.curve.last.text) for item in trainings] == [
        ("north", "iteration 9: rating 1539"),
        ("south", None),
        ("north", "iteration 3: rating 1524"),
    ]


def test_a_series_without_a_record_has_a_curve(tmp_path):
    file = tmp_path / "gone-1/old-1/metrics.jsonl"
    file.parent.mkdir(parents=True)
    file.write_text(loop_progress.as_text(TEN))
    os.utime(file, (START, START))
    page = _page.as_html(loop_progress.report([], NOW)[0], _saved_metrics.read(str(tmp_path)))
    assert "<h3>old-1 on gone-1</h3>" in page
    assert re.search(r"Last saved on 2026-12-2\d .*, up to iteration 10, in gone-1/old-1", page)


# --- the options that a row records ---


@pytest.mark.parametrize(
    ("options", "differences"),
    [
        (["--lr=5e-5", "--lr-schedule=fixed", "--board-type=hex8"], []),
        (["--lr=0.00005", "--lr-schedule=fixed", "--train-window=3"], ["train-window: 3 (was 10)"]),
        (["--lr=5e-5"], ["lr-schedule: sqrt_decay (was fixed)"]),
    ],
)
def test_only_recorded_options_with_another_value_differ(options, differences):
    last = {"iteration": 2, "base_lr": 5e-5, "lr_schedule": "fixed", "train_window": 10}
    row = metrics.last_row(loop_progress.as_text([{"iteration": 1, "base_lr": 1.0}, last, "{"]).encode())
    assert _loop_options.recorded_differences(row.options, options) == differences
