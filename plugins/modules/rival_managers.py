#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: rival_managers
short_description: "Private: pause or disable other programs that restart or kill the orchestrator"
version_added: 1.0.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Two managers on one node compete for the orchestrator's locks. This module finds the others, called I(rivals), and
    disables them. It can restore them later.
  - A cron job becomes a marked comment, and a command in a script is replaced by one that does nothing. A unit is
    masked. A process is paused with SIGSTOP and disabled with SIGKILL, so it can't pass a signal on.
  - This module never stops an orchestrator or a job. It skips a rival that runs one as its descendant or in its unit,
    and lists it in RV(deferred). M(ringrift.p2p.orchestrator_service) replaces such a rival during the next restart.
  - Before anything changes, a record of each rival is written to O(records). Files are restored byte by byte. Units
    that ran are started again, and so are processes, with their interpreter, arguments, environment and user.
  - The record also says whether a rival is disabled permanently or only paused for a run. So a later run can resume
    what a killed run has paused.
  - The node's own on-start script and units that the collection's unit replaces don't count as rivals. Neither do the
    managers of the training pipeline (C(master-loop), C(unified-ai-loop), C(ringrift-ai-loop),
    C(ringrift-improvement)). They are never changed.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
notes:
  - When to use it. To keep cron jobs, watchdogs and supervisors from restarting an orchestrator, while you work on a
    node (V(paused)) or permanently (V(disabled)).
  - What it may destroy. The old supervision of the orchestrator. While it is disabled, it doesn't restart a dead
    orchestrator. V(restored) brings it back.
options:
  state:
    description:
      - V(disabled) disables all rivals permanently, including those that are paused.
      - V(paused) disables all active rivals until they are V(resumed).
      - V(resumed) restores all paused rivals, but not those that are disabled permanently.
      - V(restored) restores all rivals that were paused or disabled. One that used to run the orchestrator stays
        disabled while the node has the collection's start script.
    type: str
    choices: [disabled, paused, resumed, restored]
    required: true
  run:
    description: The ID of the run, which is written to the records. Required with O(state=paused). With
      O(state=resumed), only the rivals that this run paused are restored.
    type: str
  since:
    description: With O(state=restored), the ID of a run. Rivals that an earlier run has disabled stay disabled.
    type: str
    version_added: 1.5.0
  leave:
    description: With O(state=paused), files that you are going to write yourself. Rivals that these files define or
      mask are left alone.
    type: list
    elements: path
    default: []
  kinds:
    description: The kinds of rivals to change.
    type: list
    elements: str
    choices: [cron, file, unit, process]
    default: [cron, file, unit, process]
  service:
    description: The name of the collection's own service, which doesn't count as a rival.
    type: str
    default: ringrift-p2p
  records:
    description: The folder of the records.
    type: path
    default: /var/lib/ringrift-p2p/rivals
  stop_timeout:
    description: Seconds to wait for a killed process to exit.
    type: float
    default: 10
seealso:
  - module: ringrift.p2p.orchestrator_service
"""

EXAMPLES = r"""
- name: Let only the service manage the orchestrator
  ringrift.p2p.rival_managers:
    state: disabled

- name: Pause the other managers during this run
  ringrift.p2p.rival_managers:
    state: paused
    run: 20261123T120000.000000Z

- name: Restore the paused managers
  ringrift.p2p.rival_managers:
    state: resumed

- name: Restore all managers, including those that were disabled permanently
  ringrift.p2p.rival_managers:
    state: restored
"""

RETURN = r"""
rivals:
  description: The rivals that were changed, or would be in check mode. Each has C(kind), C(name), C(location), C(line)
    and C(action), which is O(state) or V(failed).
  returned: always
  type: list
  elements: dict
deferred:
  description: The rivals that were skipped because an orchestrator or a job depends on them. Each has C(kind), C(name),
    C(location), C(line) and C(reason).
  returned: always
  type: list
  elements: dict
  version_added: 1.4.0
done:
  description: What was done, or would be done in check mode.
  returned: always
  type: list
  elements: str
  sample: ['paused cron p2p_keepalive.sh (/etc/cron.d/ringrift:1)']
done_kinds:
  description: For each entry of RV(done), its C(kind), such as C(watchdog_paused), and its C(subject) or null.
  returned: if RV(done) is not empty
  type: list
  elements: dict
  version_added: 1.7.0
"""

import os
import re
import typing as t
from functools import partial

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._node.changes import with_kinds
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._service import watchdogs
from ansible_collections.ringrift.p2p.plugins.module_utils._service.dependents import ProcessTable
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import pausing, watchdog_detection

KINDS = ["cron", "file", "unit", "process"]
START_SCRIPT = "/etc/ringrift/start"
State = t.Literal["disabled", "paused", "resumed", "restored"]
Manager = watchdog_detection.Watchdog | watchdog_detection.WatchdogRecord
# The manager, the call that changes it, and its state before.
Change = tuple[Manager, t.Callable[[], object], str]


def faults(params: dict[str, t.Any]) -> list[str]:
    """Everything that is wrong with the parameters."""
    found = []
    if not params["kinds"]:
        found.append("kinds: the list is empty; leave it out to change all kinds")
    if not 0 < params["stop_timeout"] <= 600:
        found.append(f"stop_timeout: {params['stop_timeout']:g} is not between 0 and 600 seconds")
    if not re.match(r"[A-Za-z0-9:_.@-]+\Z", params["service"]):
        found.append(f"service: {params['service']} is not the name of a unit or program")
    if params["state"] == "paused" and not params["run"]:
        found.append("run: it is required with state=paused")
    return found


def changes(managers: pausing.Rivals, params: dict[str, t.Any], table: ProcessTable) -> list[Change]:
    """The changes that lead to the wanted state. Raises WatchdogError."""
    state, run = t.cast(State, params["state"]), params["run"]
    records = managers.recorded() if state != "paused" else []
    paused = [record for record in records if record.get("paused")]
    if state == "restored":
        if os.path.exists(START_SCRIPT):
            records = [record for record in records if not record.get("original_startup")]
        since = params.get("since") or ""
        records = [
            record for record in records if record in paused or watchdog_detection.disabling_run(record) >= since
        ]
        states = ["paused" if record in paused else "disabled" for record in records]
        return [(record, partial(managers.restore, record), was) for record, was in zip(records, states)]
    if state == "resumed":
        own = [record for record in paused if run in (None, record.get("run"))]
        return [(record, partial(managers.restore, record), "paused") for record in own]
    leave = set(params["leave"]) if state == "paused" else ()
    active = watchdog_detection.select_to_pause(watchdogs.detect(Files("/", "/root"), params["service"], table), leave)
    pausing_run = run if state == "paused" else None
    return [
        *((record, partial(managers.keep_disabled, record), "paused") for record in paused),
        *((rival, partial(managers.disable, rival, pausing_run), "active") for rival in active),
    ]


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": list(t.get_args(State)), "required": True},
            "run": {"type": "str"},
            "since": {"type": "str"},
            "leave": {"type": "list", "elements": "path", "default": []},
            "kinds": {"type": "list", "elements": "str", "choices": KINDS, "default": KINDS},
            "service": {"type": "str", "default": "ringrift-p2p"},
            "records": {"type": "path", "default": watchdog_detection.RECORDS_FOLDER},
            "stop_timeout": {"type": "float", "default": 10.0},
        },
        supports_check_mode=True,
    )
    state = module.params["state"]
    wrong = faults(module.params)
    if wrong:
        module.fail_json(msg="; ".join(wrong))
    managers = pausing.Rivals(
        module.params["records"], stop_timeout=module.params["stop_timeout"], run_id=module.params["run"]
    )
    table = ProcessTable()
    try:
        wanted = changes(managers, module.params, table)
    except pausing.WatchdogError as exc:
        module.fail_json(msg=str(exc))
    changed, deferred = [], []
    errors, done, before, after = [], [], "", ""
    for rival, change, was in wanted:
        if rival["kind"] not in module.params["kinds"]:
            continue
        dependents = watchdogs.dependents_of(rival, table) if state in ("paused", "disabled") else None
        if dependents:
            deferred.append(
                {**{key: rival.get(key) for key in watchdog_detection.REPORTED_KEYS}, "reason": f"it runs {dependents}"}
            )
            continue
        action = state
        try:
            if not module.check_mode:
                change()
            done.append(watchdog_detection.describe_change(state, rival))
            before += f"{watchdog_detection.describe(rival)}: {was}\n"
            after += f"{watchdog_detection.describe(rival)}: {state}\n"
        except pausing.WatchdogError as exc:
            errors.append(str(exc))
            action = "failed"
        changed.append({**{key: rival.get(key) for key in watchdog_detection.REPORTED_KEYS}, "action": action})
    diff = {"before": before, "after": after}
    result = with_kinds({"changed": bool(done), "rivals": changed, "deferred": deferred, "done": done, "diff": diff})
    if errors:
        module.fail_json(msg="; ".join(errors), **result)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
