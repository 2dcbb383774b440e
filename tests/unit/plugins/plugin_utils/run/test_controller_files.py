# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Variable files that Ansible ignores, the scheduled check, and the options that `next` repeats."""

from __future__ import annotations

import pytest
from ansible import context
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _regular_file
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._request import Request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _schedule
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _next_step, _request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _stated_request, _variable_files
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases

PAUSE, MAINTENANCE = "p2p_paused: moving the data\n", "p2p_maintenance: true\n"


@pytest.mark.parametrize(
    ("files", "named"),
    [
        ({"group_vars/all.yml": "", "group_vars/all.yaml": PAUSE}, "all.yaml"),
        ({"group_vars/all/a.yml": "", "group_vars/all.yml": PAUSE}, "all.yml"),
        ({"group_vars/all.yml.txt": PAUSE}, "all.yml.txt"),
        ({"host_vars/lamda-gh200-1.yml": MAINTENANCE}, "lamda-gh200-1.yml"),
        ({"host_vars/Lambda_gh200_1/main.yml": MAINTENANCE}, "Lambda_gh200_1"),
        ({"group_vars/all.yaml": PAUSE}, None),
        ({"group_vars/all.yml": "", "group_vars/all.yaml": "p2p_paused: false\n"}, None),
        ({"group_vars/all.yml.bak": PAUSE}, None),
        ({"host_vars/lambda-gh200-2.yml": MAINTENANCE}, None),
    ],
)
def test_a_pause_in_an_ignored_file_pauses_the_run(tmp_path, files, named):
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    variables = {"inventory_dir": str(tmp_path), "groups": {"all": ["lambda-gh200-1"]}}
    paused = _variable_files.checked({"p2p_paused": False}, variables, [])["p2p_paused"]
    assert f"{named}, because" in paused if named else paused is False


def test_next_repeats_a_providers_settings_but_no_other_variable_with_its_prefix(monkeypatch):
    monkeypatch.setattr(context, "CLIARGS", {"extra_vars": ["lambda_user=trainer lambda_api_key=SECRET"]})
    assert _stated_request.typed_settings() == ({"lambda_user": "trainer"}, [])


def test_next_repeats_the_typed_options_but_no_secret(monkeypatch):
    typed = [
        "p2p_add_relays=true own=1 orchestrator_cluster_token=SECRET",
        '{"p2p_pinned_seeds": [], "orchestrator_environment": {"A": "SECRET"}}',
        "orchestrator_repository=https://me:SECRET@example.com/r.git",
    ]
    monkeypatch.setattr(context, "CLIARGS", {"extra_vars": typed})
    values, hidden = _stated_request.typed_settings()
    request = Request().with_variables(**values).stored()
    step = _next_step.next_step(
        cases.diagnosed(diagnose_only=False, check_mode=True, request=request, secret_options=hidden)
    )
    assert step.command.endswith("""stabilize -e p2p_add_relays=true -e '{"p2p_pinned_seeds": []}'""")
    assert all(name in step.why for name in ("cluster_token", "environment", "repository")) and "SECRET" not in str(
        step
    )


@pytest.mark.parametrize("run", [{"leader": "a"}, {"gone": "a"}, {"rollback": True}], ids=str)
def test_next_does_not_repeat_a_run_that_was_refused(run):
    report = cases.diagnosed(diagnose_only=False, **run)
    report.update(stopped=["it was refused"], reached=False, problems=["it was refused"])
    assert _next_step.next_step(report).command != _request.of(report["run"]).command_line()


HOOK = "https://chat.example/hook"


@pytest.mark.parametrize(
    ("stored", "typed", "result"),
    [
        ({}, {}, "file"),
        ({"p2p_heartbeat_url": HOOK}, {"p2p_notify": "true"}, "file"),
        ({"p2p_notify": "{{ vault_hook }}"}, {}, "settings"),
        ({"p2p_notify": False, "p2p_heartbeat_url": HOOK}, {}, "settings"),
        ({"p2p_notify": False}, {}, "off"),
        ({"p2p_notify": "", "p2p_heartbeat_url": "none"}, {}, "off"),
        ({}, {"p2p_notify": HOOK}, "Set p2p_notify in group_vars"),
        ({}, {"p2p_notify": "true", "p2p_heartbeat_url": HOOK}, "Set p2p_heartbeat_url in group_vars"),
    ],
)
def test_a_scheduled_check_knows_whom_to_alert_and_has_no_url_in_its_command(stored, typed, result):
    if result.startswith("Set"):
        with pytest.raises(ValueError, match=result):
            _schedule.alerting({**stored, **typed}, typed, has_file=True)
    else:
        assert _schedule.alerting({**stored, **typed}, typed, has_file=True) == result


@pytest.mark.parametrize(("stored", "result"), [({}, "nobody"), ({"p2p_notify": True}, "file")])
def test_the_webhook_file_is_only_required_if_a_setting_asks_for_it(stored, result):
    assert _schedule.alerting(stored, {}, has_file=False) == result


def test_a_dangling_link_is_reported_with_its_target(tmp_path):
    (tmp_path / "hosts.yaml").symlink_to("moved/hosts.yaml")
    with pytest.raises(FileNotFoundError, match="a link to .*/moved/hosts.yaml"):
        _regular_file.read(str(tmp_path / "hosts.yaml"))
