#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_info
short_description: Collect facts about a node's orchestrator, without changing anything
version_added: 1.0.0
author:
  - RingRift P2P contributors (@ringrift)
description:
  - Collects all facts that decide whether a node can take part in its cluster. These are lock files, orchestrator
    processes, the service, everything else that starts or stops orchestrators, the seeds, digests of managed files, the
    node's view of the cluster, the seeds and relays that it can reach, lacking resources, and whether its GPUs can
    work.
  - It only reports facts, and never changes anything. Each probe has its own time limit. If one fails, the others
    continue, and C(errors) in the result has the reason.
  - Files in users' folders are read, and programs there are run, with the rights of their owners.
  - Secrets never leave the node. Only a fingerprint of the cluster's token is returned.
  - An action plugin on the controller checks the shape of the observation and removes everything else. If the
    observation is invalid, the task still succeeds, and RV(observation_invalid) has the reason.
extends_documentation_fragment:
  - ringrift.p2p.attributes.info_module
  - ringrift.p2p.attributes
notes:
  - When to use it. To see all facts about a node without a run.
  - What it may destroy. Nothing. It takes O(window) seconds and sends some requests to other nodes.
options:
  node_id:
    description: The name of the node in C(distributed_hosts.yaml), which is also its inventory name.
    type: str
    required: true
  path:
    description: The folder of the orchestrator, as in C(ringrift_path) of the hosts file. By default, the running
      orchestrator or its next start gives the folder.
    type: str
  user:
    description: The user whose home C(~) in O(path) and O(venv_activate) means. By default, the user who logged in.
    type: str
  venv_activate:
    description: The value of C(venv_activate) in the hosts file. It gives the path of the interpreter and is not run.
    type: str
  python:
    description: The path of an interpreter that a machine without an orchestrator reports besides the usual ones.
    type: str
    version_added: 3.0.0
  revision:
    description:
      - A branch, a tag or the full ID of a commit. If the orchestrator is in a git checkout, the remote of the checkout
        is asked for the commit that has this name.
    type: str
  port:
    description: The port of the orchestrator's HTTP interface.
    type: int
    default: 8770
  files:
    description: Paths of files whose digests are returned.
    type: list
    elements: path
    default: []
  candidates:
    description: Addresses (C(host:port)) that the node tries to reach, all at once, first by TCP and then by
      C(/health). A node with RingRift's orchestrator tries the cheaper C(/status/parallelism) first.
    type: list
    elements: str
    default: []
  window:
    description: For how many seconds the node's C(/status) is read. It ends earlier once a new heartbeat of every node
      in O(expected) has arrived. V(0) reads it once, which can't show who is connected.
    type: float
    default: 0.0
  patience:
    description: How many seconds of O(window) to wait for nodes in O(expected) that have not been heard yet. By
      default, that is all of it.
    type: float
    version_added: 1.3.0
  brief:
    description: Whether O(window) ends without new heartbeats, if the orchestrator reports a leader and the age of each
      peer's last heartbeat. RingRift's orchestrator does.
    type: bool
    default: false
    version_added: 1.5.0
  brief_without_leader:
    description: Whether O(brief) applies once the heartbeats of the leader have stopped.
    type: bool
    default: false
    version_added: 1.5.0
  expected:
    description: Names of the nodes whose new heartbeats end O(window) early.
    type: list
    elements: str
    default: []
  watch:
    description: Names of the nodes that watch the cluster for the whole O(window). All others only check that two of
      these are alive. If the list is empty, this node watches.
    type: list
    elements: str
    default: []
  token_file:
    description: The file with the cluster's token. It is only used if the running orchestrator's token can't be found,
      and it may be missing.
    type: path
    default: /etc/ringrift/cluster_auth_token
  service:
    description: The name of the service, without suffix.
    type: str
    default: ringrift-p2p
  lock_paths:
    description: Patterns of lock files to check, instead of the usual ones outside the orchestrator's folder.
    type: list
    elements: str
  hosts_file:
    description: The node's copy of the hosts file. By default, the one that the orchestrator reads.
    type: path
  others:
    description: Other nodes that this node asks over HTTP during the same window, as lists of C(host:port) by name.
      Their answers are in C(others) of the result.
    type: dict
    default: {}
  leaders:
    description: The possible leaders, as lists of C(host:port) by name. C(leader_ports) of the result shows whether
      this node can connect to each, directly or through its orchestrator's C(RINGRIFT_SOCKS_PROXY).
    type: dict
    default: {}
    version_added: 2.0.0
  loops:
    description: The training loops that earlier checks have seen, each with its C(path), C(metrics_path) and C(unit).
      Their work folders are read even if they no longer run.
    type: list
    elements: dict
    default: []
    version_added: 3.0.0
  read_queue:
    description: Whether the work queue of a leader in O(others) is read. A node that leads always reads its own.
    type: bool
    default: true
    version_added: 1.6.0
  time_limit:
    description: How many seconds the whole call may take. The default is O(window) and one minute. If a node takes
      longer, RV(observation_invalid) says so.
    type: float
  probes:
    description:
      - Run only these probes. The parts of the others stay empty.
      - V(view) includes C(health), C(jobs), C(job_times), C(forced_leader) and C(unexpected), V(candidates) includes
        C(clock_offset), V(processes) includes C(running), V(start_mechanisms) includes C(next_start).
      - V(imports) reads the log of the service to find out whether the last start failed at an import.
    type: list
    elements: str
    choices:
      - addresses
      - candidates
      - coordinator_environment
      - disk
      - files
      - firewall
      - gpus
      - hosts_file
      - identity
      - imports
      - locks
      - mapped_port
      - orchestrator
      - overlay
      - pause
      - processes
      - resources
      - rivals
      - seeds
      - service
      - start_mechanisms
      - token
      - tools
      - view
seealso:
  - module: ringrift.p2p.cluster_health
  - module: ringrift.p2p.stale_locks
"""

EXAMPLES = r"""
- name: Observe a node
  ringrift.p2p.node_info:
    node_id: "{{ inventory_hostname }}"
    path: ~/ringrift/ai-service
    venv_activate: source ~/ringrift/ai-service/venv/bin/activate
    files:
      - /etc/ringrift/node-id
      - /etc/ringrift/node.conf
    candidates:
      - 203.0.113.10:8770
      - 203.0.113.11:8770
    window: 180
    expected: "{{ groups['p2p'] }}"
  become: true
  register: observed

- name: Only ask the orchestrator
  ringrift.p2p.node_info:
    node_id: "{{ inventory_hostname }}"
    probes:
      - view
"""

RETURN = r"""
observation_timed_out:
  description: Whether the node has exceeded the time limit, and not the limit on memory.
  returned: if it has exceeded a limit
  type: bool
observation_invalid:
  description: Why the node's answer is not a valid observation.
  returned: if it is invalid
  type: str
observation:
  description:
    - The facts, with one part for each probe. C(plugins/module_utils/_observation/schema.py) describes their types.
      Times are epoch seconds, durations are seconds, addresses are C(host:port).
    - The parts are C(node_id), C(time), C(hostname), C(boot_id), C(pid_namespace), C(machine), C(python), C(init),
      C(identity), C(addresses), C(pause), C(maintenance), C(tools), C(firewall), C(closed_by), C(overlay),
      C(mapped_port), C(resources), C(disk), C(gpus), C(locks), C(processes), C(rivals), C(disabled_watchdogs),
      C(service), C(protection), C(journal), C(start_mechanisms), C(next_start), C(orchestrator), C(offered), C(seeds),
      C(files), C(written), C(running), C(view), C(others), C(not_listening), C(health), C(health_error),
      C(health_error_kind), C(status_error), C(port_owner), C(exposed_ports), C(jobs), C(job_times), C(running_work),
      C(logs_work), C(logged_trainings), C(is_cordoned), C(forced_leader), C(unexpected), C(candidates),
      C(coordinator_environment), C(hosts_file), C(token), C(requires_token), C(stalls), C(work_queues),
      C(leader_models), C(leader_ports), C(services), C(models), C(self_reports), C(halted), C(torch), C(clock_offset),
      C(errors).
  returned: if it is valid
  type: dict
  sample: {"node_id": "hetzner-cpu1", "init": "systemd", "identity": {"effective": "hetzner-cpu1", "conflicts": []}}
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import probe_runner


def faults_of(parameters: t.Mapping[str, t.Any]) -> list[str]:
    """Everything that is wrong with the parameters."""
    faults = []
    if not parameters["node_id"].strip():
        faults.append("node_id: it is empty; give the node's name in distributed_hosts.yaml")
    if not 0 < parameters["port"] < 65536:
        faults.append(f"port: {parameters['port']} is not between 1 and 65535")
    if not 0 <= parameters["window"] <= 3600:
        faults.append(f"window: {parameters['window']:g} is not between 0 and 3600 seconds")
    if "/" in parameters["service"] or not parameters["service"]:
        faults.append(f"service: {parameters['service']!r} is not the name of a service without path and suffix")
    return faults


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "node_id": {"type": "str", "required": True},
            "path": {"type": "str"},
            "user": {"type": "str"},
            "venv_activate": {"type": "str"},
            "python": {"type": "str"},
            "revision": {"type": "str"},
            "port": {"type": "int", "default": 8770},
            "files": {"type": "list", "elements": "path", "default": []},
            "candidates": {"type": "list", "elements": "str", "default": []},
            "window": {"type": "float", "default": 0.0},
            "patience": {"type": "float"},
            "brief": {"type": "bool", "default": False},
            "brief_without_leader": {"type": "bool", "default": False},
            "expected": {"type": "list", "elements": "str", "default": []},
            "watch": {"type": "list", "elements": "str", "default": []},
            "others": {"type": "dict", "default": {}},
            "leaders": {"type": "dict", "default": {}},
            "loops": {"type": "list", "elements": "dict", "default": []},
            "read_queue": {"type": "bool", "default": True},
            "token_file": {"type": "path", "default": "/etc/ringrift/cluster_auth_token", "no_log": False},
            "service": {"type": "str", "default": "ringrift-p2p"},
            "lock_paths": {"type": "list", "elements": "str"},
            "hosts_file": {"type": "path"},
            "time_limit": {"type": "float"},
            "probes": {"type": "list", "elements": "str", "choices": list(probe_runner.PROBE_NAMES)},
        },
        supports_check_mode=True,
    )
    faults = faults_of(module.params)
    if faults:
        module.fail_json(msg="; ".join(faults))
    module.exit_json(changed=False, observation=probe_runner.observe(module.params))


if __name__ == "__main__":
    main()
