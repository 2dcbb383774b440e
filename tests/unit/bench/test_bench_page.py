# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""docs/measured.md says what the benchmarks printed, how, and on what."""

from __future__ import annotations

import importlib.util
import pathlib
import sys

SOURCE = pathlib.Path(__file__).parents[2] / "bench" / "run.py"
SPECIFICATION = importlib.util.spec_from_file_location("bench_run", SOURCE)
bench = importlib.util.module_from_spec(SPECIFICATION)
sys.modules[SPECIFICATION.name] = bench
SPECIFICATION.loader.exec_module(bench)


def test_objects_are_found_between_other_words():
    text = 'first {"case": "a", "value": 0.5}\n{not json}\n{\n "benchmark": "b", "met": true\n}\nend'
    assert bench.objects(text) == [{"case": "a", "value": 0.5}, {"benchmark": "b", "met": True}]
    assert bench.objects("nothing {") == []


def test_a_measurement_tells_method_machine_figures_and_broken_bounds():
    cases = [
        {"case": "22 nodes", "seconds": 0.25, "kept": True},
        {"case": "9 nodes", "seconds": 3, "kept": False, "x": 1},
    ]
    files = {name: SOURCE.with_name(f"{name}.py") for name in ("plan_bench", "orchestrator_lag")}
    found = bench.measurement(bench.Result("plan", 1, cases), files["plan_bench"], "2 cores", "abc+", "2026-11-24")
    told = bench.measured.section(found)
    assert "## Plan\n\nHow long planning takes" in told and "2 cores" in told and "run.py plan`" in told
    assert "| Case | Seconds | Within bound | Other figures |" in told and "| 22 nodes | 0.25 | yes |  |" in told
    assert "**Missed:** 9 nodes." in told and "abc+" not in told
    found = bench.measurement(bench.Result("lag", 1, []), files["orchestrator_lag"], "2 cores", "abc+", "2026-11-24")
    assert found["missed"] == "it printed no figure." and found["tables"] == []
    assert bench.missed(bench.Result("plan", 0, cases[:1])) == ""


def test_one_case_is_a_table_of_its_figures_and_records_are_one_of_their_own():
    records = [{"nodes": 8, "lost": 0.5}, {"nodes": 9, "lost": 1.0}]
    first, second = bench.measured.tables([{"benchmark": "growth", "met": True, "times": [1.5, 2], "table": records}])
    assert first["rows"] == [["met", "yes"], ["times", "1.5, 2"]]
    assert second == {"columns": ["nodes", "lost"], "rows": [["8", "0.5"], ["9", "1"]]}


def test_what_is_measured_anew_takes_its_place_and_the_others_stay(tmp_path, monkeypatch):
    monkeypatch.setattr(bench.measured, "FIGURES", tmp_path)
    monkeypatch.setattr(bench.measured, "PAGE", tmp_path / "measured.md")
    source = SOURCE.with_name("plan_bench.py")
    for name, seconds in (("plan", 1), ("lag", 2), ("plan", 3)):
        result = bench.Result(name, 0, [{"case": "a", "seconds": seconds}])
        bench.measured.save(name, bench.measurement(result, source, "2 cores", "abc", "2026-11-24"))
    told = bench.measured.PAGE.read_text(encoding="utf-8")
    assert told == bench.measured.page()
    assert "| seconds | 3 |" in told and "| seconds | 2 |" in told and "| seconds | 1 |" not in told


def test_the_machine_is_named():
    assert "cores" in bench.machine() and "Python" in bench.machine()


def test_every_claim_has_a_figure():
    """A benchmark that renames a row must not make its figure disappear from the page."""
    measurements = bench.measured.load()
    for topics in bench.measured.CHAPTERS.values():
        for name, topic in topics.items():
            for claim in topic.claims:
                assert bench.measured.figure_of(claim, measurements[name]), (name, claim.text)


def test_every_measurement_names_its_software():
    listed = {name for topics in bench.measured.CHAPTERS.values() for name, topic in topics.items() if topic.software}
    assert not set(bench.measured.load()) - listed, "add it to CHAPTERS in tests/pages/claims.py"


def test_a_figure_of_an_earlier_release_says_so():
    assert bench.measured.release_of("2026-12-21").startswith("1.1.0, **an earlier release**")
    assert bench.measured.release_of("2026-12-23").startswith("1.3.0, **an earlier release**")
    assert "earlier" not in bench.measured.release_of("2999-01-01")


def test_the_page_omits_the_calibration_of_the_machine():
    result = bench.Result("plan", 0, [{"case": "a", "seconds": 1}])
    measurement = bench.measurement(result, SOURCE.with_name("plan_bench.py"), bench.machine(), "abc", "2026-11-24")
    assert " ms " in measurement["machine"] and " ms " not in bench.measured.section(measurement)
