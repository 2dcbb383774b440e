#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: orchestrator_processes
short_description: Stop duplicate orchestrators on a node
version_added: 1.0.0
description:
  - Recognises orchestrators by their executable, arguments and cgroup. An editor, a pager or a shell with the script's
    name in its command line doesn't count.
  - Keeps the orchestrator of the service. Ends all others with SIGTERM, and after O(stop_timeout) with SIGKILL.
  - A process is only ended if it is certain what it is. Otherwise the task fails and names it. A process in another PID
    namespace belongs to a container and is left alone.
  - Waits until the processes have ended. If no orchestrator is left, it also waits until O(port) is free.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
notes:
  - When to use it. If more than one orchestrator runs on a node. The module doesn't ask the other voters, so first make
    sure that the cluster can do without the node.
  - What it may destroy. The processes that it ends, and their unsaved data. With O(without_service=end), it ends all
    orchestrators if none belongs to the service.
options:
  service:
    description: The systemd unit (without C(.service)) or the supervisord program whose orchestrator stays.
    type: str
    default: ringrift-p2p
  without_service:
    description:
      - What to do if no orchestrator belongs to the service.
      - V(keep) keeps the one that has the lock file open, or else the oldest one.
      - V(end) ends all of them, so that the service can start.
    type: str
    choices: [keep, end]
    default: keep
  process_pattern:
    description:
      - A regular expression that must match the whole file name of an orchestrator's script, instead of
        C(p2p_orchestrator.py).
      - Deprecated. The module knows the names that are in use.
    type: str
  port:
    description: The TCP port that must be free afterwards if no orchestrator is left.
    type: int
    default: 8770
  stop_timeout:
    description: Seconds to wait for a process to end before it gets SIGKILL.
    type: float
    default: 30
seealso:
  - module: ringrift.p2p.rival_managers
  - module: ringrift.p2p.stale_locks
"""

EXAMPLES = r"""
- name: End all orchestrators except that of the service
  ringrift.p2p.orchestrator_processes:

- name: End all orchestrators, so that the service can start
  ringrift.p2p.orchestrator_processes:
    without_service: end
    stop_timeout: 45
"""

RETURN = r"""
done:
  description: The processes that were ended, or would be in check mode, one sentence each.
  returned: always
  type: list
  elements: str
  sample: ["ended the orchestrator process 812: python3 scripts/p2p_orchestrator.py"]
kept:
  description: The orchestrator that stays; V(none) if there is none.
  returned: always
  type: dict
  sample: {"pid": 812, "argv": ["python3", "scripts/p2p_orchestrator.py"], "service": true}
ended:
  description: The processes that were ended, or would be in check mode. Each has C(pid), C(argv) with masked secrets,
    the C(signal) that ended it, and how many C(seconds) that took.
  returned: always
  type: list
  elements: dict
refused:
  description: The orchestrators that were left alone, each with C(pid), the C(reason), and whether it belongs to
    another container (C(foreign)).
  returned: always
  type: list
  elements: dict
"""

import re
import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._node import command, procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._released import process_pattern
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import processes


def faults(params: dict[str, t.Any]) -> list[str]:
    """Everything that is wrong with the parameters."""
    found = process_pattern.faults(params["process_pattern"])
    if not 0 < params["port"] < 65536:
        found.append(f"port: {params['port']} is not between 1 and 65535")
    if not 0 < params["stop_timeout"] <= 600:
        found.append(f"stop_timeout: {params['stop_timeout']:g} is not between 0 and 600 seconds")
    if not re.match(r"[A-Za-z0-9:_.@-]+\Z", params["service"]):
        found.append(f"service: {params['service']} is not the name of a unit or program")
    return found


def lines(shown: t.Iterable[processes.Process]) -> str:
    """One line for each process, for a diff."""
    return "".join(f"{process['pid']} {' '.join(process['argv'])}\n" for process in shown)


def done(item: processes.Termination) -> str:
    """The report's line about a process that was ended."""
    how = ", by SIGKILL because it ignored SIGTERM" if item["signal"] == "KILL" else ""
    return f"ended the orchestrator process {item['pid']}{how}: {' '.join(item['argv'])}"


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "service": {"type": "str", "default": command.SERVICE_NAME},
            "without_service": {"type": "str", "choices": ["keep", "end"], "default": "keep"},
            "process_pattern": {"type": "str"},
            "port": {"type": "int", "default": 8770},
            "stop_timeout": {"type": "float", "default": processes.DEFAULT_STOP_TIMEOUT},
        },
        supports_check_mode=True,
    )
    wrong = faults(module.params)
    if wrong:
        module.fail_json(msg="; ".join(wrong))
    process_pattern.use(module.params["process_pattern"])
    port = module.params["port"]
    found = processes.scan(service=module.params["service"])
    choice = processes.choose(found, procfs.pid_namespace(), module.params["without_service"])
    unwanted = [process for family in choice["end"] for process in family]
    kept = choice["keep"] or []
    refused = {item["pid"] for item in choice["refused"]}
    left = kept + [process for process in found if process["pid"] in refused]
    # Check mode assumes that all of them end.
    ended: list[processes.Termination] = [
        {"pid": item["pid"], "argv": item["argv"], "signal": None, "seconds": 0.0, "error": None} for item in unwanted
    ]
    changed = bool(unwanted)
    errors = [f"PID {item['pid']}: {item['reason']}" for item in choice["refused"] if not item["foreign"]]
    if not module.check_mode:
        results = [processes.terminate(process, module.params["stop_timeout"]) for process in unwanted]
        errors += [f"PID {item['pid']}: {item['error']}" for item in results if item["error"]]
        ended = [item for item in results if not item["error"]]
        changed = any(item["signal"] for item in results)
        all_gone = unwanted and not left and not errors
        if all_gone and not processes.wait_for_port(port, processes.KILL_TIMEOUT):
            errors.append(f"port {port} is still in use, but not by an orchestrator; 'ss -ltnp' shows the program")
    result = {
        "changed": changed,
        "done": [done(item) for item in ended if item["signal"] or module.check_mode],
        "kept": kept[0] if kept else None,
        "refused": choice["refused"],
        "ended": ended,
        "diff": {
            "before": lines(process for process in found if process["kind"] == command.ORCHESTRATOR),
            "after": lines(left),
        },
    }
    if errors:
        problem = f"Some orchestrators could not be ended: {'; '.join(errors)}."
        module.fail_json(msg=f"{problem} End them by hand, as their owner.", **result)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
