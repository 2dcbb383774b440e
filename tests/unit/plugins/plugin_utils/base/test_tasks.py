# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of tasks agrees with the playbooks and with their settings."""

import pathlib
import typing as t

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _tasks
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _role_options

PLAYBOOKS = pathlib.Path(__file__).resolve().parents[5] / "playbooks"


def test_each_playbook_has_one_row():
    assert {path.stem for path in PLAYBOOKS.glob("*.yml")} == set(_tasks.TASKS) == set(t.get_args(_tasks.Playbook))


@pytest.mark.parametrize("task", _tasks.TASKS)
def test_exactly_the_tasks_that_run_the_stages_of_a_repair_change_nodes(task):
    imported = yaml.safe_load((PLAYBOOKS / f"{task}.yml").read_text())[0].get("ansible.builtin.import_playbook")
    assert _tasks.TASKS[task].changes_nodes == ("stabilize.yml" in (imported, f"{task}.yml"))


def test_each_setting_of_a_task_exists():
    assert {name for traits in _tasks.TASKS.values() for name in traits.settings} <= _role_options.options("p2p").keys()
