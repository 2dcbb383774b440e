# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings file that `setup` creates, and the step of the set-up that follows."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _schedulers
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _setup


def test_a_new_file_is_private_and_has_no_settings(tmp_path):
    path = _setup.missing_settings_file(str(tmp_path))
    _setup.create(path)
    assert yaml.safe_load(path.read_text()) is None
    assert path == tmp_path / "group_vars" / "p2p.yml" and path.stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize("name", ["p2p.yml", "p2p.yaml", "p2p/vault.yml"])
def test_an_existing_file_is_not_edited_or_hidden(tmp_path, name):
    (tmp_path / "group_vars" / name).parent.mkdir(parents=True)
    (tmp_path / "group_vars" / name).write_text("p2p_soak: 60\n")
    assert _setup.missing_settings_file(str(tmp_path)) is None


@pytest.mark.parametrize(
    ("file", "crontab", "expected"),
    [
        ("other", "", "chat"),
        (".ringrift_slack_webhook", "# 0 * * * * ansible-playbook ringrift.p2p.diagnose\n", "schedule"),
        (".ringrift_slack_webhook", "0 * * * * ansible-playbook ringrift.p2p.diagnose\n", None),
        ("Library/LaunchAgents/ringrift.p2p.check.plist", "", None),
    ],
)
def test_the_next_step_is_the_first_that_is_missing(tmp_path, monkeypatch, file, crontab, expected):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr(_schedulers, "read_crontab", lambda: crontab)
    (tmp_path / file).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / file).touch()
    assert _setup.next_step(has_webhook_setting=False) == expected
