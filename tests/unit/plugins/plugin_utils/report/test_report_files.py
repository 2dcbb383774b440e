# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the next rollback learns from the reports of earlier runs."""

from __future__ import annotations

import json

from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _report_files

NEXT = "20260201T030000.000000Z"


def write(folder, number, changed, **run):
    run = {"id": f"2026010{number}T030000.000000Z", "check_mode": False, **run}
    (folder / run["id"]).mkdir()
    not_started = [{"code": "NOT_STARTED", "node": name} for name in changed if name.isupper()]
    report = {"run": run, "changes": dict.fromkeys(changed, ["restarted"]), "after": {"findings": not_started}}
    (folder / run["id"] / "report.json").write_text(json.dumps(report))
    return run["id"]


def test_runs_with_changes_are_found_with_the_nodes_that_have_lasting_changes(tmp_path):
    edited = {"backup": "hosts.1", "digest": "d"}
    first = write(tmp_path, 1, ["a", "b", "controller"], hosts_file=edited)
    write(tmp_path, 2, "ab", check_mode=True)
    write(tmp_path, 3, "")
    # A node that could not be started (in capitals) has its old files again.
    write(tmp_path, 4, "X")
    # It wrote files on a, and only restarted b.
    second = write(tmp_path, 5, "ab", lasting=["a"])
    back = write(tmp_path, 6, "a", rollback=True)
    found = _report_files.runs_with_changes(str(tmp_path), NEXT)
    assert [(run["id"], run["rollback"], run["nodes"], run["hosts_file"]) for run in found] == [
        (back, True, ["a"], None),
        (second, False, ["a"], None),
        (first, False, ["a", "b"], edited),
    ]
    assert [run["id"] for run in _report_files.runs_with_changes(str(tmp_path), NEXT, second)] == [back, second]


def test_a_run_that_has_discarded_its_staged_generation_has_reverted_itself(tmp_path):
    path = tmp_path / write(tmp_path, 1, "a", lasting=[]) / "report.json"
    path.write_text(path.read_text().replace("restarted", "staged generation 4-1, which is written later"))
    assert [run["reverted"] for run in _report_files.runs_with_changes(str(tmp_path), NEXT)] == [["a"]]


def test_the_nodes_that_a_run_has_reverted_do_not_depend_on_its_wording(tmp_path):
    write(tmp_path, 1, "ab", lasting=[], written=["a"])
    assert [run["reverted"] for run in _report_files.runs_with_changes(str(tmp_path), NEXT)] == [["a"]]
