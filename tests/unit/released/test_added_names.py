# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A name that is added after a release does not collide with that release's users' own names.

The names come from the source (`tests/fixtures/released/names.py`), so these tests cover each new setting, tag,
variable and file on a node. CONTRIBUTING.md has the rules that make them pass.
"""

from __future__ import annotations

import functools
import json
import re

import pytest
import yaml
from ansible.errors import AnsibleActionFail
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _providers, _settings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._node_files import _paths, _role_options
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.inputs import _tags
from ansible_collections.ringrift.p2p.tests.fixtures.released import names, records, source, stored
from ansible_collections.ringrift.p2p.tests.fixtures.released.releases import RECORDED, recorded_since
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run import test_task_context as context
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes

# This release began to reject typos, such as p2p_pasued. That protection outweighs the names that it added.
FIRST_STRICT = "3074bc2"
NODE_ROLES = ("orchestrator", *_providers.ROLES)
SETTINGS = {name: option for role in ("p2p", *NODE_ROLES) for name, option in _role_options.options(role).items()}
USERS_VARIABLES = yaml.safe_load((source.HERE / "group_vars" / "p2p.yml").read_text(encoding="utf-8"))
OWN_VALUES = ("my own value", True, -1, 1e12, ["a", "b"], {"owner": "ops"}, "https://", "{{ defined_elsewhere }}")
# Names that look like variables, with the reason why they can't overwrite an operator's.
NOT_HOST_VARIABLES = {
    "p2p_message": "a published statistic",
    "p2p_notification": "a published statistic",
    "p2p_state": "a folder of the orchestrator",
    "p2p_summary": "a published statistic",
    "p2p_tags": "a key of the validated settings",
    "p2p_protecting": "only read from the vars of a play",
}
# Paths outside the collection's own folders that no generation backs up, with the reason why that is safe.
SHARED_PATHS = {
    "/etc/ringrift": "a folder",
    "/etc/ringrift/maintenance": "the operator's own switch",
    "maintenance": "the same switch, beside the start script",
    "/var/log/ringrift/detached.log": "only appended to",
    "/tmp/ringrift_coordination/EMERGENCY_HALT": "RingRift's own switch, which is only read",
}


@functools.cache
def todays_names():
    return names.names(source.ROOT) | {f"tag {tag}" for tag in _tags.TAGS}


def added(kind, release):
    """Return today's names of one kind that neither this release nor an earlier one had."""
    known = records.up_to("names", release)
    return sorted(line.removeprefix(f"{kind} ") for line in todays_names() - known if line.startswith(f"{kind} "))


def similar_names(name):
    return [f"{name}s", f"{name}ed", name[:-1], name[:-2] + name[-1] + name[-2], name.upper(), name.replace("_", "", 1)]


def test_each_kind_of_name_is_found_in_the_source():
    assert {"p2p_leader", "orchestrator_hang_seconds"} <= set(added("setting", "4a573d14"))
    assert "p2p_protecting" in added("variable", "4a573d14")
    assert {"/etc/ringrift/keeper", "logs/keeper_incident.json"} <= set(added("path", "3074bc2"))
    assert "seeds" in added("tag", "4a573d14")


def test_exactly_the_later_settings_are_marked_with_their_version():
    marked = [name for name in sorted(SETTINGS) if _settings.is_added_later(SETTINGS[name])]
    assert marked == added("setting", FIRST_STRICT), "give each new setting a version_added"


@pytest.mark.parametrize("role", NODE_ROLES)
def test_ansible_does_not_validate_a_later_setting_of_a_role(role):
    text = (source.ROOT / "roles" / role / "meta" / "argument_specs.yml").read_text(encoding="utf-8")
    options = yaml.safe_load(text)["argument_specs"]["main"]["options"]
    for name in options.keys() & added("setting", FIRST_STRICT):
        assert options[name]["type"] == "raw" and not options[name].keys() & {"choices", "required"}, name


def errors_with(monkeypatch, **variables):
    """Return the validation errors of the users' variables, with these added."""
    try:
        context.run_with(monkeypatch, "ringrift.p2p.stabilize", **{**USERS_VARIABLES, **variables})
    except AnsibleActionFail as error:
        return str(error).splitlines()[1:]
    return []


@pytest.mark.parametrize("name", added("setting", FIRST_STRICT))
def test_an_own_variable_may_have_the_name_of_a_later_setting(name, monkeypatch):
    for value in OWN_VALUES:
        assert errors_with(monkeypatch, **{name: value}) == [], value


@pytest.mark.parametrize("name", added("setting", FIRST_STRICT))
def test_an_own_variable_may_resemble_a_later_setting(name, monkeypatch):
    established = SETTINGS.keys() - added("setting", FIRST_STRICT)
    for value in ("my-own-value", True, 7):
        for error in errors_with(monkeypatch, **dict.fromkeys(set(similar_names(name)) - set(SETTINGS), value)):
            assert re.search(r"Did you mean (\w+)", error)[1] in established, error


def test_a_later_setting_does_not_hide_a_typo_of_an_established_one():
    options = {**_role_options.options("p2p"), "p2p_pauser": {"type": "bool", "version_added": "9.0.0"}}
    assert _settings.find_misspelt(["p2p_pausers"], options) == {"p2p_pausers": "p2p_pauser"}
    (error,) = _settings.validate_host_variables(options, {}, {"a": {"p2p_pause": True}}, {}).errors
    assert "Did you mean p2p_paused?" in error


@pytest.mark.parametrize("release", recorded_since(FIRST_STRICT))
def test_a_later_variable_is_private(release):
    public = {name for name in added("variable", release) if not name.startswith("__")}
    assert not public - {*SETTINGS, *NOT_HOST_VARIABLES}, "begin the name with __, or it overwrites a user's variable"


@pytest.mark.parametrize("release", recorded_since(FIRST_STRICT))
def test_a_later_file_on_a_node_does_not_replace_an_own_one_for_good(release, tmp_path):
    own_files = (source.HERE / "own" / "node_files.txt").read_text(encoding="utf-8").splitlines()
    for path in added("path", release):
        assert path not in own_files and path.lstrip("/") not in stored.OPERATORS
        if path not in _paths.MANAGED:
            assert re.search(r"ringrift-p2p|\bkeeper[_-]", path) or path in SHARED_PATHS, path
            continue
        place = tmp_path / path.replace("/", "-")
        stored.unpack(stored.SAMPLES / f"{release}.json", place)
        own, store = place / path.lstrip("/"), Store(f"{place}/generations")
        own.parent.mkdir(parents=True, exist_ok=True)
        own.write_text("my own file\n", encoding="utf-8")
        store.present([{"path": str(own), "content": "managed\n"}], (), "today")
        store.absent()
        assert own.read_text(encoding="utf-8") == "my own file\n", path


@pytest.mark.slow
@pytest.mark.parametrize("tag", added("tag", RECORDED[0]))
def test_a_later_tag_selects_nothing_in_an_imported_playbook(tag, tmp_path):
    playbooks = sorted(path.stem for path in (source.ROOT / "playbooks").glob("*.yml"))
    own_task = {"name": "My own task", "ansible.builtin.debug": {}, "tags": [tag]}
    site = [{"ansible.builtin.import_playbook": f"ringrift.p2p.{name}"} for name in playbooks]
    site.append({"hosts": "p2p", "roles": [f"ringrift.p2p.{role}" for role in NODE_ROLES], "tasks": [own_task]})
    (tmp_path / "site.yml").write_text(json.dumps(site), encoding="utf-8")
    output = fake_nodes.Nodes(tmp_path, 3).run("playbook", f"{tmp_path}/site.yml", "--list-tasks", "--tags", tag)[
        "output"
    ]
    tasks = re.findall(r"^ {6}(.*)\tTAGS: (.*)", output, re.MULTILINE)
    assert [name for name, tags in tasks if tags != "[always]"] == ["My own task"], output


@pytest.mark.slow
@pytest.mark.parametrize("playbook", ["stabilize", "rollback"])
def test_a_run_neither_uses_nor_changes_own_variables_with_later_names(playbook, tmp_path):
    own = {name: "my own value" for name in added("variable", FIRST_STRICT) if not name.startswith("__")}
    check = {"ansible.builtin.assert": {"that": [f"{name} == 'my own value'" for name in own], "quiet": True}}
    site = [
        {"ansible.builtin.import_playbook": f"ringrift.p2p.{playbook}", "vars": {"p2p_timeout": 1}},
        {"hosts": "p2p", "gather_facts": False, "tasks": [check]},
    ]
    (tmp_path / "site.yml").write_text(json.dumps(site), encoding="utf-8")
    nodes = fake_nodes.Nodes(tmp_path, 5)
    (tmp_path / "inventory/group_vars/p2p.yml").write_text(json.dumps({**USERS_VARIABLES, **own}), encoding="utf-8")
    path = tmp_path / "answers" / healthy.address(3)
    answer = json.loads(path.read_text())
    answer["observation"]["files"]["/etc/ringrift/start"]["sha256"] = "0" * 64
    answer["observation"]["running"]["generation"] = "another"
    path.write_text(json.dumps(answer))
    nodes.says("restart_lease", {"held": True, "run_id": "r"})
    wrote = {"changed": True, "previous": "n", "generation": "o", "runs": ["20260101T030000.000000Z"] * 2}
    nodes.says("node_config", {**wrote, "done": ["wrote it"]})
    nodes.says("orchestrator_service", {"changed": True, "joined_after": 1.0, "done": ["restarted it"]})
    done = nodes.run("playbook", f"{tmp_path}/site.yml", "--check", counting=True)
    report = json.loads((tmp_path / "reports/latest/report.json").read_text())
    assert done["status"] == 0 and "restarted it" in report["changes"]["lambda-3"], done["output"]
    assert not report["run"]["protects"] and ["lambda-3", "ran", "ansible.builtin.assert"] in nodes.tasks()
