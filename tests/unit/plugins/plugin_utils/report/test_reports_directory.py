# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where reports are stored. `test_distributed_hosts.py` has the usual cases."""

from __future__ import annotations

import os

from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _reports_directory


def test_reports_go_to_the_working_folder_if_the_inventory_folder_is_read_only(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for may_write, wanted in ((True, "/etc/cluster/reports"), (False, f"{tmp_path}/reports")):
        monkeypatch.setattr(os, "access", lambda _path, _mode, answer=may_write: answer)
        assert _reports_directory.default_directory("/etc/cluster/p2p.yml") == wanted


def test_the_working_folder_gets_no_link_to_a_folder_that_the_operator_chose(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    _reports_directory.link_from_working_folder("/srv/chosen/20260101T030000Z", f"{tmp_path}/cluster/p2p.yml")
    assert os.listdir(tmp_path) == []


def test_a_read_only_working_folder_is_not_an_error(tmp_path, monkeypatch):
    (tmp_path / "job").mkdir()
    (tmp_path / "job" / "reports").write_text("the operator's own file", encoding="utf-8")
    monkeypatch.chdir(tmp_path / "job")
    _reports_directory.link_from_working_folder(f"{tmp_path}/reports/20260101T030000Z", f"{tmp_path}/p2p.yml")
    assert (tmp_path / "job" / "reports").read_text(encoding="utf-8") == "the operator's own file"
