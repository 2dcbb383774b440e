# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs keep the keys that a release offered them, and the filters show the reports of every release."""

from __future__ import annotations

import functools
import json
import re
import tempfile
from pathlib import Path

import jsonschema
import pytest
from ansible_collections.ringrift.p2p.plugins.filter.cluster import FilterModule
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _report_files, _types
from ansible_collections.ringrift.p2p.tests.fixtures.released import observation_keys, records, schemas, source, stored
from ansible_collections.ringrift.p2p.tests.fixtures.released.releases import RECORDED
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import report_cases as cases
from ansible_collections.ringrift.p2p.tools.pages import schemas as pages

FILTERS = FilterModule().filters()
CODE = "report.json.after.findings[].code may be "
ALL = pytest.mark.parametrize("release", RECORDED)


def stored_reports(release):
    sample = json.loads((stored.SAMPLES / f"{release}.json").read_text(encoding="utf-8"))
    reports = [json.loads("".join(item["text"])) for name, item in sample.items() if name.endswith("/report.json")]
    assert reports
    return reports


@functools.cache
def promised(release):
    with tempfile.TemporaryDirectory() as folder:
        source.extract(release, Path(folder), "docs")
        return schemas.promises(Path(folder))


@pytest.fixture(scope="module")
def offered(tmp_path_factory):
    """Return what today's types offer, even if `make docs` has not run yet."""
    root = tmp_path_factory.mktemp("schemas")
    (root / "docs").mkdir()
    for name, kind in (("report", _types.Report), ("plan", _types.SavedPlan)):
        (root / f"docs/{name}.schema.json").write_text(pages.page(f"{name}.json", kind), encoding="utf-8")
    return schemas.promises(root)


@pytest.mark.parametrize("release", RECORDED[1:])
def test_every_key_of_a_released_schema_is_kept(release, offered):
    assert len(promised(release)) > 300
    broken = schemas.broken(promised(release), offered)
    assert not broken, "Keep these keys. For a map that is no longer filled, see _report/_retired_keys.py."


def test_a_deleted_key_is_noticed_unless_its_map_is_always_empty():
    promised = {"r.a (object)", "r.a.*.since (number)", "r.b (string)", "r.b is always there", "r.c (any)"}
    offered = {"r.a (object)", "r.a is always empty", "r.b (string)", "r.c (array)"}
    assert schemas.broken(promised, offered) == ["r.b is always there"]
    assert schemas.broken(promised, promised - {"r.a.*.since (number)"}) == ["r.a.*.since (number)"]


def test_a_written_report_has_the_keys_that_its_schema_promises(tmp_path):
    settings = {"p2p_reports_directory": str(tmp_path), "p2p_muted_findings": [], "p2p_fail_on": "none"}
    _report_files.write(cases.diagnosed(6, 2), [], settings)
    report = json.loads((tmp_path / "latest/report.json").read_text(encoding="utf-8"))
    jsonschema.validate(report, json.loads(pages.page("report.json", _types.Report)))
    assert {"false_load", "leaderless", "process_errors"} <= report["history"]["activity"].keys()


@ALL
def test_the_upgrade_notes_list_each_key_that_a_part_of_an_observation_has_lost(release):
    """The parts themselves are in the module's documentation, so test_interface.py keeps them."""
    notes = (source.ROOT / "docs/reference/upgrading.md").read_text(encoding="utf-8")
    rows = re.findall(r"^\| `(observation\S+)` \|(.*)", notes, re.MULTILINE)
    listed = {f"{part}.{key}" for part, keys in rows for key in re.findall(r"`(\w+)`", keys)}
    lost = records.added_by("observation", release) - observation_keys.observation_keys()
    unlisted = [path for path in lost if not any(re.match(rf"{re.escape(key)}\b", path) for key in listed)]
    assert not unlisted, "Keep these keys, or add them to the table in docs/reference/upgrading.md."


@ALL
@pytest.mark.parametrize("kind", ["as stored", "check_mode", "rollback", "diagnose_only"])
def test_the_filters_show_a_report_of_a_release(release, kind):
    for report in stored_reports(release):
        if kind != "as stored":
            report["run"][kind] = True
        page = FILTERS["cluster_report_markdown"](report)
        assert all(finding["code"] in page for finding in report["after"]["findings"])
        assert all(node in page for node in report["changes"])
        lines = "\n".join(FILTERS["cluster_report_lines"](report))
        assert f"{report['after']['connected']} of {report['after']['expected']} nodes connected" in lines
        assert "were not checked" not in lines


@pytest.mark.parametrize("release", RECORDED[2:])
def test_the_filters_show_every_finding_code_of_a_release(release):
    codes = [line.removeprefix(CODE) for line in promised(release) if line.startswith(CODE)]
    assert len(codes) > 40
    report = stored_reports(release)[0]
    example = {key: value for key, value in report["after"]["findings"][-1].items() if key != "muted"}
    for code in codes:
        finding = {**example, "code": code, "severity": "high"}
        if "cause_name" in finding:
            finding["cause_name"] = f"{code}.since_merged_with_another"
        for moment in ("before", "after"):
            report[moment]["findings"] = [finding]
        assert code in FILTERS["cluster_report_markdown"](report)
        assert FILTERS["cluster_report_lines"](report)
