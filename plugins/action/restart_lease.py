# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import multiprocessing
import os
import typing as t

from ansible.errors import AnsibleActionFail
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ..module_utils._cluster import lease_request
from ..module_utils._cluster.lease import LeaseAction, identity, proven_dead
from ..modules import restart_lease
from ..plugin_utils._base._module_action import ActionResult, Arguments, Variables
from ..plugin_utils._desired._direct_call import DirectAction


class ActionModule(DirectAction):
    """Gives the module the identity of this run, and proof if the run that holds the lease has ended here."""

    ENTRY_POINT = "_cluster.lease_request"
    OPTIONS = restart_lease.ARGUMENTS

    def run_module(self, arguments: Arguments, task_vars: Variables | None) -> ActionResult:
        # A task runs in a child process, which survives if the run is killed. It must not take leases after that: they
        # would belong to its new parent process, which never ends.
        run = multiprocessing.parent_process()
        if run is None or run.pid != os.getppid():
            raise AnsibleActionFail("This run has ended, so it takes and releases no lease.")
        own = identity(run.pid, arguments.get("run_id"))
        arguments = {"holder": own, **arguments}
        answer = self._call(arguments, task_vars)
        lease = answer.get("lease")
        holder = lease.get("holder") if isinstance(lease, dict) else None
        refused = t.cast(LeaseAction, answer.get("decision")) == "refuse"
        if refused and isinstance(holder, dict) and proven_dead(holder, own):
            answer = self._call({**arguments, "dead": [*(arguments.get("dead") or []), holder]}, task_vars)
        if isinstance(answer.get("diff"), dict):
            # The task is delegated: name the node to which the difference belongs.
            where = f"lease of restarts on {self._task.delegate_to or (task_vars or {}).get('inventory_hostname')}"
            answer["diff"].update(before_header=where, after_header=where)
        return answer

    def _call(self, arguments: Arguments, task_vars: Variables | None) -> ActionResult:
        """Run the module. The controller's own lease needs no new interpreter, which would take most of a second."""
        is_controller = self._task.delegate_to == "localhost" and self._connection.transport == "local"
        validated = ArgumentSpecValidator(restart_lease.ARGUMENTS).validate(dict(arguments))
        if not is_controller or self._connection.become or validated.error_messages:
            return super().run_module(arguments, task_vars)
        return self.filter_result(lease_request.run(validated.validated_parameters, self._task.check_mode))


ActionModule.preload()
