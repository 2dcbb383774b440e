# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The code of the embedded orchestrator is deleted, and nothing else."""

from __future__ import annotations

import json

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._release import embedded, layout
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.layout import SCRIPT


@pytest.fixture
def folder(tmp_path):
    for name, text in {
        SCRIPT: f"{layout.EMBEDDED_MARKER}\n",
        "releases/1/RELEASE.json": json.dumps({"release": "1", "kind": "embedded"}),
        "releases/1/lib/a.py": "",
        "data/games.db": "",
    }.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    return tmp_path


def test_it_is_found_by_the_removed_link_and_its_script(folder):
    assert embedded.folder_among(["/etc/ringrift/start", f"{folder}/current"]) == str(folder)
    assert embedded.folder_among([f"{folder}/config"]) is None
    (folder / SCRIPT).write_text("# RingRift\n")
    assert embedded.folder_among([f"{folder}/current"]) is None


def test_only_its_data_remains(folder):
    embedded.delete(str(folder))
    assert sorted(path.name for path in folder.rglob("*")) == ["data", "games.db"]


def test_the_operators_releases_and_scripts_stay(folder):
    (folder / "releases/2").mkdir()
    (folder / "releases/2/RELEASE.json").write_text(json.dumps({"release": "2", "kind": "source"}))
    (folder / "scripts/own.sh").write_text("")
    embedded.delete(str(folder))
    assert [path.name for path in (folder / "releases").iterdir()] == ["2"]
    assert [path.name for path in (folder / "scripts").iterdir()] == ["own.sh"]
