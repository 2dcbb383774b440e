# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install RingRift on an empty machine, or the packages of an update beside the current ones."""

from ansible.plugins.action import ActionBase

from ..._base._module_action import ActionResult, Variables
from .._state import RunState
from ..calls._node_action import display, module_caller
from ..plan import _installation

BUILDING = "building the environment"


class Install(ActionBase):
    """Carries out the planned installation. The plan has no credential, so the operator's URL is read here."""

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        super().run(tmp, task_vars)
        variables = task_vars or {}
        installation = RunState.load(variables).plan["installations"][variables["inventory_hostname"]]
        url = str(self._templar.template(variables.get("orchestrator_repository")) or "")
        arguments = {"installation": installation, "credential": _installation.split_credential(url)[1]}
        call, name = module_caller(self, variables), variables["inventory_hostname"]
        for only_clones, stage in ((True, "cloning"), (False, BUILDING)):
            display.display(f"  [{name}] {stage}")
            result = call("orchestrator_install", {**arguments, "only_clones": only_clones}, False)
            if result.get("failed") or result.get("unreachable"):
                break
        return {**result, "folder": installation["folder"]}


class BuildEnvironment(ActionBase):
    """Builds the environment for an update's commit. The second pass skips a node on which that has failed."""

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        super().run(tmp, task_vars)
        variables = task_vars or {}
        name = variables["inventory_hostname"]
        arguments = RunState.load(variables).plan["builds"][name]
        display.display(f"  [{name}] {BUILDING}")
        return {**module_caller(self, variables)("orchestrator_checkout", arguments, False)}
