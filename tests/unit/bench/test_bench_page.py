# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The runner reports what the benchmarks printed, how, and on what."""

from __future__ import annotations

import importlib.util
import pathlib
import sys

SOURCE = pathlib.Path(__file__).parents[3] / "tools" / "bench" / "run.py"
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
    source = SOURCE.with_name("evaluation_bench.py")
    found = bench.measurement(bench.Result("plan", 1, cases), source, "2 cores", "abc+", "2026-11-24")
    told = bench.measured.section(found)
    assert "## Plan\n\nHow the cost of evaluating" in told and "2 cores" in told and "run.py plan`" in told
    assert "| Case | Seconds | Within bound | Other figures |" in told and "| 22 nodes | 0.25 | yes |  |" in told
    assert "**Missed:** 9 nodes." in told and "abc+" not in told
    found = bench.measurement(bench.Result("lag", 1, []), source, "2 cores", "abc+", "2026-11-24")
    assert found["missed"] == "it printed no figure." and found["tables"] == []
    assert bench.missed(bench.Result("plan", 0, cases[:1])) == ""


def test_one_case_is_a_table_of_its_figures_and_records_are_one_of_their_own():
    records = [{"nodes": 8, "lost": 0.5}, {"nodes": 9, "lost": 1.0}]
    first, second = bench.measured.tables([{"benchmark": "growth", "met": True, "times": [1.5, 2], "table": records}])
    assert first["rows"] == [["met", "yes"], ["times", "1.5, 2"]]
    assert second == {"columns": ["nodes", "lost"], "rows": [["8", "0.5"], ["9", "1"]]}


def test_the_machine_is_named():
    assert "cores" in bench.machine() and "Python" in bench.machine()
