# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observe a node for a run. Documented in the module of the same name."""

import contextlib
import typing as t

from ansible.errors import AnsibleError

from ..module_utils._generation.restored_state import Retained
from ..module_utils._observation.schema import Observation
from ..module_utils._release.environment_update import NextEnvironment
from ..plugin_utils._base import _failure_causes, _text
from ..plugin_utils._base._module_action import ActionResult, Arguments, Variables
from ..plugin_utils._base._network_archive import Archive
from ..plugin_utils._base._task_results import UpdatePreview
from ..plugin_utils._desired import _direct_call, _paths, _role_options
from ..plugin_utils._desired._types import CheckoutArguments
from ..plugin_utils._facts._validation import checked
from ..plugin_utils._run._state import RunState
from ..plugin_utils._run.calls import _modules
from ..plugin_utils._run.calls._node_action import module_caller
from ..plugin_utils._run.check import _open_ports, _probe_plan
from ..plugin_utils._run.plan import _environments
from ..plugin_utils._run.request import _task_context
from . import node_info

ENTRY_POINT = "_observation.probe_runner"
_direct_call.preload(ENTRY_POINT)
OPTIONS = {name: {"type": "bool", "default": False} for name in ("first", "quick")}
# If the system's Python is missing or too old, the image of a GPU provider may have one of these.
OTHER_PYTHONS = ("/opt/conda/bin/python", "/usr/local/bin/python3", "/venv/main/bin/python")
QUICK_PROBES = ["view", "processes", "disk", "gpus", "pause"]
QUICK = {"probes": QUICK_PROBES, "patience": 0, "files": [], "candidates": [], "leaders": {}}


class ActionModule(node_info.ActionModule):
    """Runs `node_info` with this run's options for this node.

    The options are computed here and not in the task, because Ansible compiles each expression of a task once for each
    node. A dozen expressions would take the controller longer than everything else in an observation.
    """

    MODULE = _direct_call.MODULE
    other_python: str | None = None

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        task_vars = task_vars or {}
        name, state = task_vars["inventory_hostname"], RunState.load(task_vars)
        if name not in state.setup["scope"]:
            return {"changed": False, "outside_run": True, "msg": "This host is not part of the run."}
        public_address = None if self._task.args.get("quick") else state.setup["public_addresses"].get(name)
        ssh_host = self._play_context.remote_addr if self._connection.transport == "ssh" else None
        drops_connections = _open_ports.start_attempt(public_address, ssh_host)
        result = super().run(tmp, task_vars)
        if "observation" in result and drops_connections(result["observation"]):
            result["drops_connections"] = True
        for service in result["observation"]["services"] if "observation" in result else ():
            if service["work"]:
                archive = Archive(state.setup["settings"]["p2p_networks_directory"], name, service["work"])
                service["work"] = archive.described()
        if self.other_python:
            result["ansible_facts"] = {"discovered_interpreter_python": self.other_python}
        elif "observation" in result and not _direct_call.has_configured_python(task_vars):
            result["ansible_facts"] = {_direct_call.SYSTEM_PYTHON_FACT: True}
        if "observation" in result and self._task.args.get("first"):
            facts = {**task_vars.get("ansible_facts", {}), **result.get("ansible_facts", {})}
            task_vars = {**task_vars, "ansible_facts": facts}
            if state.rolls_back:
                result["rollback_preview"] = self._preview_rollback(state, task_vars)
            elif not state.only_restarts_macs and (
                preview := self._preview_update(state, result["observation"], task_vars)
            ):
                result["update_preview"] = preview
        return result

    def _preview_update(self, state: RunState, observation: Observation, task_vars: Variables) -> UpdatePreview | None:
        """Download the commit of an update to a temporary folder, and check that the node can run it."""
        software, offered = observation["orchestrator"], observation["offered"]
        if not (offered and offered["revision"] and software["version"]) or offered["revision"] == software["revision"]:
            return None
        defaults = _role_options.defaults("orchestrator")
        try:
            python, requirements = (
                self._templar.template(task_vars.get(name, defaults.get(name)))
                for name in ("orchestrator_python", "orchestrator_requirements_files")
            )
        except AnsibleError:
            # They depend on the plan, so only the preparation can check the node.
            return None
        # The setting may name the base of the environment that a run has built.
        named_base, python = (python, None) if python == software["base_python"] else (None, python)
        arguments: CheckoutArguments = {
            "path": str(software["path"]),
            "revision": offered["revision"],
            "reference": offered["reference"],
            "branch": None,
            "id_length": None,
            "interpreter": python or software["interpreter"] or str(observation["python"]["executable"]),
            "requirements": requirements,
            "import_folders": software["imports"]["folders"],
            "user_base": software["imports"]["user_base"],
        }
        call = _modules.orchestrator_checkout(arguments)
        found: t.Mapping[str, t.Any] = module_caller(self, task_vars)(call.module, call.arguments, True)
        error = f"it lacks packages: {found['unmet']}" if "unmet" in found else found.get("msg")
        install = _text.one_line(str(found.get("install", "")))
        preview: UpdatePreview = {
            "revision": offered["revision"],
            "has_access_policy": bool(found["has_access_policy"]) if "has_access_policy" in found else None,
            "error": _text.one_line(str(error)) if found.get("failed") or found.get("unreachable") else "",
            # The operator passes it to `ansible`, which decodes escapes and renders braces on the controller.
            "install": "" if "{" in install or "\\" in install else install,
        }
        # The node's result becomes a part of the plan, so it is validated.
        if environment := checked(found.get("environment"), NextEnvironment):
            preview["environment"], attempt = environment, state.node(task_vars["inventory_hostname"]).installation
            if obstacle := _environments.obstacle(environment, named_base, attempt):
                preview["error"] = obstacle
            elif not environment["is_built"]:
                preview["build"] = {**arguments}
        return preview

    def _preview_rollback(self, state: RunState, task_vars: Variables) -> ActionResult:
        """Return the generation to which the node would return. If this fails, the node is skipped and reported."""
        retained: list[Retained] = ["code", "hosts_file"] if state.request.traits.uninstalls else []
        retained += ["repairs", "token"] if state.request.keeps_repairs else ["token"]
        call = _modules.node_config({"state": "rolled_back", "run": state.request.undone_run, "retain": retained})
        preview = module_caller(self, task_vars)(call.module, call.arguments, True)
        return {key: value for key, value in preview.items() if key not in ("changed", "diff")}

    def _query(self, arguments: Arguments, task_vars: Variables | None) -> ActionResult:
        # The keeper gets the interpreter of the check, which must not change because a newer Python was discovered.
        variables = task_vars or {}
        shebang = _direct_call.shebang_for(variables, system_python_works=True)
        query = super()._query

        def call(chosen: Variables) -> ActionResult:
            return _direct_call.call(self, ENTRY_POINT, arguments, shebang, lambda sent: query(sent, chosen))

        response = call(variables)
        if not _failure_causes.blames_python(response.get("launch_error")):
            return response
        for python in () if _direct_call.has_configured_python(variables) else OTHER_PYTHONS:
            retry = call({**variables, "ansible_python3_interpreter": python})
            if "launch_error" not in retry:
                self.other_python = python
                return retry
        return response

    def _requested_python(self, task_vars: Variables) -> str | None:
        """Return `orchestrator_python`, unless its template needs the observation."""
        with contextlib.suppress(AnsibleError):
            return str(self._templar.template(task_vars.get("orchestrator_python")) or "")
        return None

    def options_for(self, task_vars: Variables) -> Arguments:
        _validation, arguments = self.validate_argument_spec(OPTIONS)
        name, state = task_vars["inventory_hostname"], RunState.load(task_vars)
        setup, settings = state.setup, state.setup["settings"]

        def rendered(variable: str) -> t.Any:
            return self._templar.template(task_vars.get(variable))

        updates = arguments["first"] and state.request.traits.updates
        queries_others = name in setup["askers"]
        # Only the plan of an installation depends on the result at a dead machine's port.
        skipped_leaders = () if state.request.traits.installs else setup["vanished"]
        leaders = {other: at for other, at in setup["possible_leaders"].items() if other not in skipped_leaders}
        node_options = {
            "path": state.node(name).installation.get("folder") or rendered("p2p_path"),
            "python": self._requested_python(task_vars),
            "venv_activate": (rendered("p2p_host") or {}).get("venv_activate"),
            "port": rendered("p2p_port"),
            "lock_paths": _task_context.lock_patterns(rendered("orchestrator_stale_lock_paths")),
            "revision": (rendered("orchestrator_revision") or "main") if updates else None,
        }
        quick: dict[str, object] = dict(QUICK) if arguments["quick"] else {}
        if quick and not setup["voters"]:
            # Only a unit or a generation may show that there is a cluster.
            quick["probes"] = [*QUICK_PROBES, "files", "service"]
        return {
            **{option: value for option, value in node_options.items() if value},
            "node_id": name,
            "files": setup["files"],
            "candidates": setup["candidates"],
            "leaders": leaders,
            "window": settings["p2p_window"],
            "patience": _probe_plan.FIRST_CHECK_SECONDS,
            "brief": True,
            "time_limit": settings["p2p_window"] + settings["p2p_answer_limit"],
            # Only nodes that watch others need the names: sending a thousand names to a thousand nodes is slow.
            "expected": state.expected_nodes() if queries_others or name in setup["watch"] else [],
            "watch": setup["watch"],
            "others": setup["others"] if queries_others else {},
            "read_queue": name in setup["askers"][:1],
            "loops": [loop for loop in setup["activity"]["loops"].get(name, ()) if loop["path"]],
            "token_file": _paths.TOKEN,
            **quick,
        }
