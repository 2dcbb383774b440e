# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings file that `setup` creates, and the step of the set-up that follows."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.execute import _schedulers, _setup


def test_a_new_file_has_the_two_choices_and_is_private(tmp_path):
    file = _setup.plan_settings_file(str(tmp_path), ())
    _setup.create(file)
    assert yaml.safe_load(file.path.read_text()) == {"p2p_busy": "keep_trainings", "p2p_busy_wait": 0}
    assert file.path == tmp_path / "group_vars" / "p2p.yml" and file.path.stat().st_mode & 0o777 == 0o600


def test_a_new_file_does_not_override_a_choice_in_another_file(tmp_path):
    assert yaml.safe_load(_setup.plan_settings_file(str(tmp_path), {"p2p_busy"}).content) == {"p2p_busy_wait": 0}


@pytest.mark.parametrize("name", ["p2p.yml", "p2p.yaml", "p2p/vault.yml"])
def test_an_existing_file_is_not_edited_or_hidden(tmp_path, name):
    (tmp_path / "group_vars" / name).parent.mkdir(parents=True)
    (tmp_path / "group_vars" / name).write_text("p2p_soak: 60\n")
    file = _setup.plan_settings_file(str(tmp_path), ())
    assert (file.content, file.notes[1:]) == ("", ["p2p_busy: keep_trainings", "p2p_busy_wait: 0"])
    assert _setup.plan_settings_file(str(tmp_path), {"p2p_busy", "p2p_busy_wait"}).notes == []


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


def test_a_typed_setting_is_stored_in_a_new_file(tmp_path):
    file = _setup.plan_settings_file(str(tmp_path), (), typed={"p2p_busy_wait"})
    assert yaml.safe_load(file.content)["p2p_busy_wait"] == 0


def test_a_typed_setting_is_not_missing_from_the_file_that_setup_created(tmp_path):
    _setup.create(_setup.plan_settings_file(str(tmp_path), ()))
    assert _setup.plan_settings_file(str(tmp_path), {"p2p_busy"}, typed={"p2p_busy_wait"}).notes == []
