# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: The settings of the playbooks' steps
    description:
      - The playbooks, such as C(ringrift.p2p.stabilize), call the steps of this role with C(tasks_from). These settings
        hold for all steps.
    version_added: 1.0.0
    author:
      - RingRift P2P contributors (@ringrift)
    options:
      p2p_providers:
        description:
          - >-
            Name patterns of hosts by provider. Use it if the names of your hosts don't begin with the name of their
            provider, for example C({hetzner: ["gpu-*"]}).
        type: dict
        default: {}
      p2p_pinned_seeds:
        description:
          - Seeds that come first in every list, each with C(address) (V(host:port)) and C(node). A seed whose C(node)
            is not in the hosts file is not used.
        type: list
        elements: dict
        default: []
      p2p_seeds_count:
        description: How many seeds each node gets. RingRift's software tries at most six.
        type: int
        default: 6
      p2p_seeds_minimum:
        description: A connected node keeps its seeds as long as this many of them answer. New seeds are written if there are at
          least two, or this many if that is less. Otherwise, the run ends with an error.
        type: int
        default: 3
      p2p_gpu_role:
        description:
          - >-
            The role that a GPU node gets if the hosts file wrongly keeps it from training. Use a mapping to choose the
            role by the video memory in GB, for example C({0: gpu_selfplay, 40: gpu_training_primary}).
        type: raw
        default: gpu_training_primary
      p2p_add_relays:
        description: Whether to mark suitable nodes as relays in the hosts file if there are too few.
        type: bool
        default: false
      p2p_relay_capacity:
        description: How many clients a relay may have. The default is 16.
        type: int
      p2p_batch:
        description: How many of the workers may restart at the same time, in percent.
        type: int
        default: 30
      p2p_window:
        description:
          - Seconds within which a new heartbeat must arrive. RingRift's software needs V(180), the embedded
            orchestrator V(10).
        type: float
        default: 180
      p2p_answer_limit:
        description:
          - How many seconds longer than O(p2p_window) a node may take to answer. Then the run continues without it.
        type: float
        default: 60
      p2p_stable_for:
        description: How many seconds the cluster must be healthy at the end of a run.
        type: float
        default: 10
      p2p_timeout:
        description: How many seconds to wait for a healthy cluster at the end of a run.
        type: float
        default: 600
      p2p_join_grace:
        description: For this many seconds after its start, a node is not reported as hanging or as not connected.
        type: float
        default: 120
      p2p_join_timeout:
        description: Seconds to wait until another voter sees a restarted node.
        type: float
        default: 180
      p2p_busy:
        description:
          - What to do if a restart would end training or selfplay on a node. V(wait) waits for the jobs to end, and
            skips the node if they take too long. V(leave) skips it at once. V(restart) restarts it anyway.
        type: str
        choices: [wait, leave, restart]
        default: wait
      p2p_busy_wait:
        description: Seconds to wait for jobs to end.
        type: float
        default: 600
      p2p_lost_after:
        description:
          - For this many seconds, an unreachable node counts as temporarily away and keeps its place in all plans.
        type: float
        default: 86400
      p2p_gone:
        description: Names of machines that no longer exist.
        type: list
        elements: str
        default: []
      p2p_leader:
        description: >-
          The node that should lead RingRift's orchestrators. The run writes it to C(preferred_leader) in the hosts file and moves
          leadership there. Give it with C(-e) for one run.
        type: str
        default: ""
      p2p_survivors:
        description: The remaining voters, for C(ringrift.p2p.recover). They are the start of the new list of voters.
        type: list
        elements: str
        default: []
      p2p_lag_limit_ms:
        description:
          - A node is reported if its event loop is blocked for more milliseconds than this (C(LOOP_BLOCKED)). Raise it
            for slow machines.
        type: float
        default: 1000
      p2p_clock_limit:
        description:
          - A node is reported if its clock is off by more seconds than this (C(CLOCK_SKEW)). Raise it for machines
            whose clock you can't set, such as rented containers.
        type: float
        default: 5
      p2p_disk_limit_percent:
        description:
          - A node is reported if more of its disk is used than this, in percent. A value up to V(50) is the minimum of
            free space instead.
        type: float
        default: 85
      p2p_muted_findings:
        description:
          - Findings that you accept for some time, each with C(code), C(until) (a date), C(reason) and C(node). Without
            C(node), it holds for all nodes.
        type: list
        elements: dict
        default: []
      p2p_fail_on:
        description: The run ends with an error if there are findings of this severity or worse that are not muted.
        type: str
        choices: [none, critical, high, medium, low]
        default: none
      p2p_notify:
        description:
          - Where to send a message when something has changed, and one each day. An address of Slack, Mattermost or
            Discord (an incoming webhook). Nobody gets to see it.
          - V(true) uses the address in C(~/.ringrift_slack_webhook), C(RINGRIFT_SLACK_WEBHOOK) or C(SLACK_WEBHOOK_URL).
        type: raw
        no_log: true
      p2p_paused:
        description: Whether runs from this controller may change nothing. V(true), or a text with the reason.
        type: raw
        default: false
      p2p_pause_reason:
        description: Why C(ringrift.p2p.pause) pauses the runs of all controllers.
        type: str
      p2p_maintenance:
        description:
          - Set it for single nodes, in the inventory's variables or in the hosts file. The run observes such a node,
            but doesn't change it or report it as missing.
          - V(true), or a text with the reason.
        type: raw
      p2p_plan:
        description:
          - A C(plan.json) that the run follows. If one of its premises has changed, the run changes nothing and names
            it.
        type: path
      p2p_reports_directory:
        description:
          - The folder for reports and the audit log on the controller.
          - The default is C(reports/) in the working folder if that has an C(ansible.cfg) or earlier reports. Otherwise,
            it is beside the inventory, or beside the folder C(inventory) that holds it.
        type: path
      p2p_lease_path:
        description: The file of the lease that prevents two runs at the same time on this controller.
        type: path
        default: ~/.cache/ringrift-p2p/restart.lease
      p2p_lease_seconds:
        description: After this many seconds, another controller may take over the lease of a killed run.
        type: float
        default: 3600
      p2p_evidence:
        description: Whether to save the logs and the state of a node before its repair, beside the report.
        type: bool
        default: true
      p2p_protect:
        description:
          - Whether C(stabilize) also gives the keeper to healthy nodes, as C(ringrift.p2p.protect) does. They then recover
            from crashes and hangs by themselves. They are not restarted for that.
        type: bool
        default: false
        version_added: 1.4.0
      p2p_secrets_file:
        description:
          - The file on the controller with the secrets of the embedded orchestrator. The first run creates it,
            encrypted if the run has a vault password. It is not needed if variables set the secrets.
          - The default is a file with the name of the hosts file, in C(.secrets/) beside it.
        type: path
        default: ""
      p2p_rotation:
        description: The current phase of a change of these secrets. C(ringrift.p2p.rotate) sets it.
        type: str
        choices: [both, new]
      p2p_run:
        description:
          - The ID of the run that C(ringrift.p2p.bundle) packs or C(ringrift.p2p.rollback) undoes. The default is the
            newest one.
          - With V(0), C(ringrift.p2p.rollback) undoes all runs.
        type: str
        default: ""
      p2p_mask_addresses:
        description: Whether C(ringrift.p2p.bundle) masks addresses.
        type: bool
        default: false
