# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The real playbook rotate.yml, with simulated nodes."""

from __future__ import annotations

import copy
import json
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._node_files import _cluster_secrets
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy
from ansible_collections.ringrift.p2p.tests.unit.roles import test_p2p_stages as stages
from ansible_collections.ringrift.p2p.tests.unit.roles import test_plan_flow

pytestmark = pytest.mark.slow

TEXT = healthy.hosts_file(3, voters=3)
# A simulated node: node_config writes its files, orchestrator_service starts them, and node_info reports both.
NODE = '''#!%s
"""WANT_JSON: %s"""
import importlib, json, os, sys
sys.path.insert(0, %r)
# Not an import statement, because Ansible would take the file for another kind of module.
entries = importlib.import_module("ansible_" + "collections.ringrift.p2p.plugins.module_utils._generation.entries")
# The action plugins read this file and don't run it.
RETURN = "{generation: {}, leader: {}, done: {}}"
if __name__ == "__main__":
    with open(sys.argv[1]) as stream:
        asked = json.load(stream)
    name, place = %r, os.path.join(%r, os.environ["STANDIN_NODE"] + ".json")
    with open(place) as stream:
        seen = json.load(stream)
    answer = {"changed": name != "node_info"}
    if name == "node_info":
        answer["observation"] = seen["observation"]
    elif name == "node_config":
        for entry in asked["files"]:
            if "link" not in entry and not entries.is_edit(entry):
                sha256 = entries.digest(entries.content_of(entry))
                known = dict.fromkeys(("mode", "owner", "group", "size", "modified"))
                file = seen["observation"]["files"].setdefault(entry["path"], known)
                file.update(exists=True, sha256=sha256)
            if entry["path"] == "/etc/ringrift/cluster-token":
                seen["tokens"].append(entry["secret"])
        seen["written"] = answer["generation"] = asked["generation"]
    else:
        seen["observation"]["running"]["generation"] = seen["written"]
        answer.update(leader="hetzner-0", done=["restarted"])
    with open(place, "w") as stream:
        json.dump(seen, stream)
    print(json.dumps(answer))
'''


def test_rotate_ends_with_only_the_new_secrets(tmp_path):
    play = stages.Stages(tmp_path, test_plan_flow.ACTING)
    plugins = play.plugins
    for name in ("node_info", "node_config", "orchestrator_service"):
        text = NODE % (sys.executable, name, str(stages.ROOT / "playbooks" / "collections"), name, str(tmp_path))
        play.answer_by(name, "modules", text)
    (tmp_path / "hosts.yaml").write_text(TEXT, encoding="utf-8")
    old = _cluster_secrets.Secrets({"cluster_token": healthy.TOKEN, "election_password": healthy.PASSWORD})
    secrets = tmp_path / ".secrets" / "hosts.yml"
    secrets.parent.mkdir()
    secrets.write_text(_cluster_secrets.as_text(old), encoding="utf-8")
    observed = copy.deepcopy(healthy.cluster(TEXT))
    for name, item in observed.items():
        (tmp_path / f"{name}.json").write_text(json.dumps({**item, "tokens": []}), encoding="utf-8")
    # The name of the node, as for the other fake modules.
    (plugins.parent / "playbooks").mkdir()
    with_environment = 'gather_facts: false\n  environment:\n    STANDIN_NODE: "{{ inventory_hostname }}"'
    for name in ("rotate.yml", "stabilize.yml"):
        shipped = (stages.ROOT / "playbooks" / name).read_text(encoding="utf-8")
        (plugins.parent / "playbooks" / name).write_text(
            shipped.replace("gather_facts: false", with_environment), encoding="utf-8"
        )
    text = "- ansible.builtin.import_playbook: ringrift.p2p.rotate\n"
    done, calls = play(
        None,
        list(observed),
        stages.scene(),
        "-vvv",
        text=text,
        p2p_reports_directory=str(tmp_path / "reports"),
        p2p_window=2,
        p2p_host={},
    )
    output = done.stdout + done.stderr
    assert done.returncode == 0, output[-6000:]
    new = _cluster_secrets.read(secrets.read_text(encoding="utf-8"))
    assert new.rotation is None
    token = new.values["cluster_token"]
    for name in observed:
        seen = json.loads((tmp_path / f"{name}.json").read_text(encoding="utf-8"))
        assert seen["tokens"] == [f"{token}\n{healthy.TOKEN}", token]
        assert seen["observation"]["running"]["generation"] == seen["written"]
    for secret in (*old.values.values(), *new.values.values()):
        assert secret not in output
    assert calls
