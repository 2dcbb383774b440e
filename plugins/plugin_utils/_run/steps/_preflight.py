# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that a run has nodes to work on."""

from ansible.errors import AnsibleActionFail

from ..._base import _settings, _tasks
from ..._base._module_action import ActionResult, Variables
from .._state import RunState
from ..request import _command_line, _invocation, _limit, _stated_request, _task_context

NO_CLUSTER = (
    "The inventory has no hosts of a cluster. Link your distributed_hosts.yaml to inventory/distributed_hosts.yaml "
    "(docs/distributed_hosts.example.yaml of the collection shows its form), or name it in P2P_DISTRIBUTED_HOSTS, and "
    "use an inventory file of the plugin ringrift.p2p.distributed_hosts such as inventory/p2p.yml."
)


class Preflight(_task_context.RunAction):
    """Speaks for a run whose other plays have no hosts."""

    def compute_result(self, task_vars: Variables) -> ActionResult:
        groups = _settings.to_builtin(task_vars.get("groups") or {})
        limit, selected = str(task_vars.get("ansible_limit") or ""), list(task_vars["ansible_play_hosts_all"])
        # The limit of an operator's own playbook may be meant for its other plays.
        is_own_limit = bool(limit) and _command_line.runs_only_this_collection()
        if not (groups.get("p2p") or limit) and "p2p_hosts_file" in task_vars and _needs_no_node():
            return {"changed": False, "has_no_members": True}
        if not groups.get("p2p") and (is_own_limit or not limit):
            raise AnsibleActionFail(NO_CLUSTER)
        if not is_own_limit or set(selected).intersection(groups["p2p"]):
            return {"changed": False}
        if _limit.is_task_on_macs(_invocation.playbook_names(), selected, groups):
            return {"changed": False}
        reasons = _task_context.rendered_variable(self, RunState.load(task_vars), selected, "p2p_excluded_reason")
        sentence = _command_line.respelled(_limit.why_no_node(limit, {name: reasons.get(name) for name in selected}))
        errors = _limit.errors(limit, groups, is_task=False)
        if errors or _tasks.traits(_stated_request.task_of(self)).has_long_wait:
            raise AnsibleActionFail("\n".join([*errors, sentence]))
        _task_context.display.display(sentence)
        return {"changed": False, "ends_run": True}


def _needs_no_node() -> bool:
    """Return whether the command runs only playbooks of the collection that can work without a node."""
    return _command_line.runs_only_this_collection() and "fetch_hosts_file" not in _invocation.playbook_names()
