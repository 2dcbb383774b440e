# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run stages with real Ansible, and fake modules that record their calls."""

from __future__ import annotations

import json
import sys
from pathlib import Path

from ansible_collections.ringrift.p2p.tests.support import partial
from ansible_collections.ringrift.p2p.tests.support.acts import WORK
from ansible_collections.ringrift.p2p.tests.support.ansible_run import run_ansible

ROOT = Path(__file__).resolve().parents[2]
PLAY = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.include_role:
        name: ringrift.p2p.p2p
        tasks_from: "{{ stage }}"
      loop: "{{ stages }}"
      loop_control:
        loop_var: stage
"""
# Replaces an action plugin, or the module that a real action plugin calls.
STANDIN = '''#!%s
"""WANT_JSON: notes what it is asked, and answers as the scene says."""
import fcntl, json, os, sys
folder = %r
name = %r

def answer(node, asked, check):
    with open(os.path.join(folder, "log"), "a") as stream:
        fcntl.flock(stream, fcntl.LOCK_EX)
        stream.write(json.dumps([node, name, asked, check]) + "\\n")
    with open(os.path.join(folder, "scene.json")) as stream:
        scene = json.load(stream)
    answers = scene.get(name, {})
    found = dict({"changed": True}, **answers.get("*", {}))
    found.update(answers.get(node, {}))
    found.update(answers.get(node + " " + str(asked.get("state")), {}))
    if "then" in found:
        # From now on, the answers come from another scene.
        with open(os.path.join(folder, "scene.json"), "w") as stream:
            json.dump(dict(scene, **found.pop("then")), stream)
    return found

if __name__ == "__main__":
    with open(sys.argv[1]) as stream:
        asked = json.load(stream)
    given = {key: value for key, value in asked.items() if not key.startswith("_ansible")}
    print(json.dumps(answer(os.environ["STANDIN_NODE"], given, bool(asked.get("_ansible_check_mode")))))
else:
    from ansible.plugins.action import ActionBase

    class ActionModule(ActionBase):
        # The actions that call this one pack its code in advance. There is none to pack.
        preload = staticmethod(lambda: None)

        def run(self, tmp=None, task_vars=None):
            given = json.loads(json.dumps(self._task.args, default=dict))
            return answer(task_vars["inventory_hostname"], given, bool(self._task.check_mode))
'''
# Runs send nodes a program in place of the module `node_info`, and that would not reach the fake one.
ASKING_THE_MODULE = """
from ansible_collections.ringrift.p2p.plugins.action import node_info, real_observe

class ActionModule(real_observe.ActionModule):
    MODULE = "ringrift.p2p.node_info"
    _query = node_info.ActionModule._query
"""
REPLACED = (
    "cluster_health",
    "orchestrator_service",
    "restart_lease",
    "run_pause",
    "node_config",
    "rival_managers",
    "node_info",
    "node_evidence",
    "hosts_file",
    "observe",
    "judge",
)


def with_names(text):
    """A playbook that tells each fake module the name of its node."""
    return text.replace(
        "gather_facts: false", 'gather_facts: false\n  environment:\n    STANDIN_NODE: "{{ inventory_hostname }}"'
    )


def without_direct_call(source):
    """Make an action plugin run its module, because a direct call would not reach a fake one."""
    lines = [line for line in source.splitlines() if "..modules import" not in line and "OPTIONS =" not in line]
    source = "\n".join(lines).replace("_desired._direct_call import", "_base._module_action import")
    source = source.replace("    ENTRY_POINT =", "    preload = staticmethod(lambda: None)\n    ENTRY_POINT =")
    return source.replace("DirectAction", "ModuleAction")


class Stages:
    """A copy of the collection with fake modules. Call it to run steps for nodes."""

    def __init__(self, folder, replaced=REPLACED):
        self.folder = folder
        collection = folder / "collections" / "ansible_collections" / "ringrift" / "p2p"
        self.plugins = collection / "plugins"
        for kind in ("modules", "action"):
            (self.plugins / kind).mkdir(parents=True)
        for path in ROOT.iterdir():
            if path.name in ("meta", "galaxy.yml"):
                (collection / path.name).symlink_to(path)
        (collection / "roles").symlink_to(ROOT / "roles")
        for path in (ROOT / "plugins").iterdir():
            if path.name not in ("modules", "action"):
                (self.plugins / path.name).symlink_to(path)
        for kind in ("modules", "action"):
            for path in (ROOT / "plugins" / kind).glob("*.py"):
                # `observe` stands on the action of `node_info`, whatever answers as the module.
                stands = (kind, path.stem) == ("action", "node_info") and "observe" not in replaced
                if stands or path.stem not in replaced:
                    (self.plugins / kind / path.name).symlink_to(path)
        if "observe" not in replaced:
            observe = self.plugins / "action" / "observe.py"
            observe.rename(observe.with_name("real_observe.py"))
            observe.write_text(ASKING_THE_MODULE)
        for name in replaced:
            wanted = (self.plugins / "action" / f"{name}.py").exists()
            self.answer_by(name, "modules" if wanted else "action", STANDIN % (sys.executable, str(folder), name))

    def answer_by(self, name, kind, text):
        """Replaces the module or action plugin `name` by this text. A real action plugin still calls its module."""
        action = self.plugins / "action" / f"{name}.py"
        if not action.is_symlink():
            action.unlink(missing_ok=True)
        real = (ROOT / "plugins" / "action" / f"{name}.py").read_text(encoding="utf-8") if kind == "modules" else ""
        if "DirectAction" in real:
            action.unlink(missing_ok=True)
            action.write_text(without_direct_call(real), encoding="utf-8")
        (self.plugins / kind / f"{name}.py").write_text(text, encoding="utf-8")

    def __call__(self, stages, nodes, scene, *more, text=PLAY, **variables):
        """Runs the steps. Returns the process and all calls in order, as [node, module, arguments, check mode].

        `more` are words for the command line, `text` another playbook.
        """
        (self.folder / "log").write_text("")
        (self.folder / "scene.json").write_text(json.dumps(scene))
        members = {name: variables.get("hosts", {}).get(name, {}) for name in nodes}
        shared = {
            "ansible_connection": "local",
            "ansible_python_interpreter": sys.executable,
            "ansible_become": False,
            "stages": stages,
            "p2p_hosts_file": str(self.folder / "hosts.yaml"),
            "p2p_lease_path": str(self.folder / "lease"),
            **variables,
        }
        (self.folder / "inventory.json").write_text(
            json.dumps({"p2p": {"hosts": members}, "all": {"vars": shared}}), encoding="utf-8"
        )
        (self.folder / "play.yml").write_text(with_names(text), encoding="utf-8")
        done = run_ansible(
            self.folder,
            *("playbook", "-i", "inventory.json", "play.yml", *more),
            ANSIBLE_COLLECTIONS_PATH=str(self.folder / "collections"),
            ANSIBLE_FORKS="2",
            ANSIBLE_INVENTORY_ENABLED="yaml",
        )
        return done, [json.loads(line) for line in (self.folder / "log").read_text().splitlines()]


SETTINGS = {
    "p2p_join_timeout": 180.0,
    "p2p_lease_path": "lease",
    "p2p_lease_seconds": 3600.0,
    "p2p_busy": "wait",
    "p2p_busy_wait": 600.0,
    "p2p_soak": 120.0,
    "p2p_paused": False,
    "p2p_stable_for": 10.0,
    "p2p_timeout": 600.0,
    "p2p_trainings": None,
    "p2p_window": 180.0,
}


def judged(
    nodes,
    voters,
    leader,
    configure=(),
    restart=None,
    seen=None,
    disable=False,
    evidence=(),
    edits=None,
    out=(),
    **changes,
):
    """The results of begin and judge for the other steps."""
    seen = seen or {}
    restart = list(nodes) if restart is None else list(restart)
    left = sorted(name for name, rivals in seen.items() if any(rival["paused"] for rival in rivals))
    active = {name for name, rivals in seen.items() if any(rival["active"] for rival in rivals)}
    touched = sorted({*configure, *restart, *left})
    state = {
        "leader": leader,
        "leader_agreed": True,
        "connected": len(nodes),
        "connected_ids": list(nodes),
        "quorum": {"ok": True, "majority": len(voters) // 2 + 1, "alive_ids": voters},
    }
    workers = [name for name in restart if name not in voters]
    voting = sorted((name for name in restart if name in voters), key=lambda name: name == leader)
    work = {
        name: {
            **WORK,
            "leave": ["/etc/ringrift/node.conf", "/etc/old"],
            "rivals": "disable"
            if disable and (name in left or name in active)
            else "pause"
            if name in active and name in [*configure, *restart]
            else None,
            "has_turn": name in restart,
            "ran": name not in out,
            "files": [],
            "secrets": [],
            "planned": {},
            "user": "root",
            "bundle": None,
        }
        for name in touched
    }
    judgement = {
        "before": {"state": state, "work": {}, "nodes": {name: {"connected": name not in out} for name in nodes}},
        "edits": edits or {},
        "misspelt": [],
        "act": bool(touched),
        "touched": touched,
        "at_work": touched or list(nodes[:1]),
        "reachable": list(nodes),
        "configure": list(configure),
        "jobs": {},
        "waves": ([workers] if workers else []) + [[name] for name in voting],
        "voters": voters,
        "leased": voters,
        "former_voters": [],
        "newly_listed": [],
        "listed_voters": [],
        "endpoints": {name: ["192.0.2.1:8770"] for name in voters},
        "lease": bool(touched),
        "left_paused": left,
        "evidence": list(evidence),
        "asked": voters[0],
        "refused": {},
        "nodes": work,
        "expects_leader": True,
    }
    begun = {
        "settings": dict(SETTINGS, p2p_reports_directory="reports", **changes),
        "run": {"id": "r1"},
        "scope": list(nodes),
        "expected": list(nodes),
        "watch": [],
        "files": [],
        "candidates": [],
        "voters": voters,
        "voters_outside": [],
        "leaders_outside": [],
        "heard": [],
        "others": {},
        "askers": [],
        "in_maintenance": [],
        "seen_lately": [],
        "vanished": [],
    }
    return {"p2p_begun": begun, "p2p_judged": partial.judgement(judgement), **changes}


LEASES = {"*": {"changed": False, "held": True, "run_id": "r1"}}
BACK = {"changed": True, "previous": "old", "generation": "older", "joined_after": 1.0}
RIVAL = {
    "kind": "cron",
    "name": "p2p_keepalive.sh",
    "location": "/etc/cron.d/x",
    "line": 1,
    "active": True,
    "paused": False,
}
# After the removal of our files, cron has started the orchestrator.
STARTS = {"changed": False, "observation": {"next_start": {"kind": "cron"}, "view": {"answers": True}}}
REPAIR = ["begin_work", "prepare"]
ALL = [*REPAIR, "restart", "verify"]


def scene(**changes):
    """Modules that succeed, and a rival on b that can be paused."""
    return dict(
        {
            "restart_lease": LEASES,
            "node_config": {"*": BACK},
            "orchestrator_service": {"*": {"joined_after": 1.0, "leader": "a"}},
            "rival_managers": {
                "*": {"changed": False, "rivals": []},
                "b paused": {"changed": True, "rivals": [dict(RIVAL, action="paused")]},
                "b resumed": {"changed": True, "rivals": [dict(RIVAL, action="resumed")]},
            },
            "observe": {"*": {"changed": False, "observation": partial.observation()}},
            "cluster_health": {"*": {"changed": False, "healthy": True}},
            "node_info": {"*": STARTS},
        },
        **changes,
    )
