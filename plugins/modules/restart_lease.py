#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: restart_lease
short_description: Make sure that only one run restarts nodes at a time
version_added: 1.0.0
description:
  - Acquires or releases a lease, which is a small file on a node or on the controller. It names the run that may
    restart the cluster's orchestrators.
  - If a run holds the leases of a majority of the voters, no other run can do so.
  - A lease expires if it is not renewed. If its run has ended, a run on the same controller can take the lease over at
    once.
  - If the run already holds the lease, acquiring it again renews it.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
notes:
  - When to use it. Before and after your own restarts, so that no run of the collection works at the same time.
  - What it may destroy. The expired lease of another run. If that run still works, its next restarts are refused.
options:
  state:
    description:
      - V(acquired) acquires the lease. If another run holds it, the task fails and names that run.
      - V(released) releases it. The lease of another run is left alone.
    type: str
    choices: [acquired, released]
    default: acquired
  path:
    description: The file of the lease.
    type: path
    default: /run/ringrift-p2p/restart.lease
  run_id:
    description: The name of the run. By default, the action plugin creates one from the host and the process.
    type: str
  holder:
    description: The identity of the run. The action plugin sets it.
    type: dict
  dead:
    description: Runs whose process has certainly ended. The action plugin sets it.
    type: list
    elements: dict
    default: []
  time_to_live:
    description: Seconds after which the lease expires unless it is renewed.
    type: float
    default: 900
  wait:
    description: Seconds to wait for another restart on the node to finish, for example after a run was killed.
    type: float
    default: 300
seealso:
  - module: ringrift.p2p.orchestrator_service
"""

EXAMPLES = r"""
- name: Acquire the lease of the controller
  ringrift.p2p.restart_lease:
    path: "{{ ansible_config_file | dirname }}/.cache/restart.lease"
  delegate_to: localhost
  run_once: true
  register: controller_lease

- name: Acquire the lease of a voter
  ringrift.p2p.restart_lease:
    run_id: "{{ controller_lease.run_id }}"
    time_to_live: 600

- name: Release it
  ringrift.p2p.restart_lease:
    run_id: "{{ controller_lease.run_id }}"
    state: released
"""

RETURN = r"""
done:
  description: What was done, or would be done in check mode.
  returned: success
  type: list
  elements: str
run_id:
  description: The name of the run.
  returned: always
  type: str
held:
  description: Whether this run holds the lease afterwards, or would hold it in check mode.
  returned: always
  type: bool
decision:
  description: The decision. It is V(acquire), V(renew), V(take_over) or V(refuse), or V(release), V(absent) or V(keep)
    with O(state=released).
  returned: success
  type: str
reason:
  description: The reason for the decision.
  returned: success
  type: str
other_run:
  description: The run that holds the lease, and when the lease expires.
  returned: when the lease is refused
  type: str
  version_added: 1.4.0
lease:
  description: The lease in the file afterwards, which may be that of another run; V(none) if there is none.
  returned: always
  type: dict
"""

import contextlib
import os
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster.lease import (
    Decision,
    Lease,
    LeaseAction,
    decide,
    decide_release,
    describe,
    exclusive,
    new_lease,
    node_clock,
    read_lease,
    validate_holder,
    write_lease,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._node import files

ARGUMENTS = {
    "state": {"type": "str", "choices": ["acquired", "released"], "default": "acquired"},
    "path": {"type": "path", "default": "/run/ringrift-p2p/restart.lease"},
    "run_id": {"type": "str"},
    "holder": {"type": "dict"},
    "dead": {"type": "list", "elements": "dict", "default": []},
    "time_to_live": {"type": "float", "default": 900},
    "wait": {"type": "float", "default": 300},
}
# The text for the report. Other decisions change nothing.
DONE: dict[LeaseAction, str] = {
    "acquire": "took the restart lease",
    "take_over": "took the restart lease over: {reason}",
    "release": "released the restart lease",
}


def summary(lease: Lease | None) -> str:
    """A lease for the diff."""
    return f"held by: {lease['holder'].get('run_id') if lease else 'nobody'}\n"


def apply(parameters: t.Mapping[str, t.Any], check_mode: bool) -> tuple[Decision, Lease | None, Lease | None]:
    """Decides and changes the file. Returns the decision, the old and the new lease. Raises OSError, ValueError."""
    path, holder, acquires = parameters["path"], parameters["holder"], parameters["state"] == "acquired"
    writes = not check_mode and (acquires or os.path.exists(path))
    with exclusive(path, parameters["wait"]) if writes else contextlib.nullcontext():
        current = read_lease(path)
        if not acquires:
            verdict = decide_release(current, holder["run_id"])
            released = verdict["decision"] == "release"
            if writes and released:
                files.remove(path)
            return verdict, current, None if released else current
        clock = node_clock()
        verdict = decide(current, holder, clock, parameters["dead"])
        if verdict["decision"] == "refuse":
            return verdict, current, current
        new = new_lease(current, verdict["decision"], holder, clock, parameters["time_to_live"])
        if writes:
            write_lease(path, new)
        return verdict, current, new


def run(parameters: dict[str, t.Any], check_mode: bool) -> dict[str, t.Any]:
    """Return the module's result. The action plugin also calls this, for the controller's own lease."""
    holder = parameters["holder"] = dict(parameters["holder"] or {})
    if parameters["run_id"]:
        holder["run_id"] = parameters["run_id"]
    faults = validate_holder(holder)
    if parameters["time_to_live"] <= 0:
        faults.append("time_to_live must be above 0")
    if not os.path.isabs(parameters["path"]):
        faults.append("path must be absolute")
    result = {"run_id": holder.get("run_id"), "held": False, "lease": None}
    if faults:
        return {**result, "failed": True, "msg": f"Wrong parameters: {'; '.join(faults)}."}

    path = parameters["path"]
    try:
        verdict, current, wanted = apply(parameters, check_mode)
    except (OSError, ValueError) as problem:
        message = f"The lease {path} can't be used: {problem}. If no other run is in progress, remove the file."
        return {**result, "failed": True, "msg": message}

    decision = verdict["decision"]
    result.update(verdict, lease=wanted, held=parameters["state"] == "acquired" and decision != "refuse")
    if decision == "refuse":
        message = (
            f"Another run is in progress: the lease {path} is {verdict['reason']}. Nothing was changed. "
            "Wait for that run to finish."
        )
        return {**result, "failed": True, "msg": message, "other_run": describe(current or {}, node_clock())}
    result.update(changed=decision in DONE, done=[DONE[decision].format(**verdict)] if decision in DONE else [])
    if decision in DONE:
        result["diff"] = {"before": summary(current), "after": summary(wanted)}
    return result


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    result = run(module.params, module.check_mode)
    if result.pop("failed", False):
        module.fail_json(**result)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
