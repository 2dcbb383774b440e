# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: The settings of the playbooks' steps
    description:
      - The playbooks, such as C(stabilize), call the steps of this role with C(tasks_from). These settings apply to all
        steps.
    version_added: 1.0.0
    author:
      - RingRift P2P contributors (@ringrift)
    options:
      p2p_providers:
        description:
          - >-
            Name patterns of hosts by provider. Use it if the names of your hosts don't begin with the name of their
            provider, for example C({hetzner: ["gpu-*"]}). Set it in C(group_vars/all) beside the inventory, or with
            C(-e), so that the inventory's groups and SSH users follow it.
        type: dict
        default: {}
      p2p_pinned_seeds:
        description:
          - Seeds that are chosen first if they are usable, at most two per provider. Each has C(address) (V(host:port))
            and optionally C(node). A seed whose C(node) is not in the hosts file is not used.
        type: list
        elements: dict
        default: []
      p2p_seeds_count:
        description: The most seeds that a node gets, from O(p2p_seeds_minimum) to six.
        type: int
        default: 6
      p2p_seeds_minimum:
        description:
          - Unless its files are rewritten anyway, a connected node keeps its seeds while this many of them, at two
            providers, are usable.
          - With V(1), one provider is enough. New seeds are written only if at least two are available, or one with V(1)
            or in a cluster of two. Otherwise, C(stabilize) fails.
        type: int
        default: 3
      p2p_gpu_role:
        description:
          - >-
            The role that a GPU node gets if the hosts file wrongly keeps it from training. Use a mapping to choose the
            role by the entry's C(gpu_vram_gb), for example C({0: gpu_selfplay, 40: gpu_training_primary}).
        type: raw
        default: gpu_training_primary
      p2p_add_relays:
        description: Whether to mark suitable nodes as relays in the hosts file if there are too few.
        type: bool
        default: false
      p2p_relay_capacity:
        description:
          - How many clients a relay should have at most, even after another relay fails. More are reported as
            C(RELAY_SHORTAGE). The default is 16.
        type: int
      p2p_batch:
        description:
          - The percentage of the workers to be restarted that may restart at the same time, at least one. Stopped nodes
            and hung workers start all at once, except for the leader and nodes with jobs.
        type: int
        default: 30
      p2p_window:
        description:
          - The number of seconds within which a node's next heartbeat must arrive. RingRift's software needs V(180).
        type: float
        default: 180
      p2p_answer_limit:
        description:
          - How many seconds longer than O(p2p_window) a node may take to respond. After that, the run continues without
            it.
        type: float
        default: 60
      p2p_stable_for:
        description:
          - How many seconds the cluster must be healthy at the end of a run. A run that only repairs workers of a
            cluster with quorum and a leader does not wait, if they have all rejoined.
        type: float
        default: 10
      p2p_timeout:
        description: How many seconds to wait for a healthy cluster at the end of a run.
        type: float
        default: 600
      p2p_join_grace:
        description:
          - For this many seconds after its start, an orchestrator is reported as C(STARTING) instead of C(SERVICE_HUNG)
            or C(NOT_CONNECTED).
        type: float
        default: 120
      p2p_join_timeout:
        description:
          - How many seconds to wait until another voter receives a heartbeat from a restarted node. Without quorum, the
            run does not wait.
        type: float
        default: 180
      p2p_soak:
        description:
          - When code or settings change, the first changed node must run for this many seconds before the run goes on
            or ends. So must the first changed voter. A plain repair and a rollback do not wait.
        type: float
        default: 120
        version_added: 1.5.0
      p2p_busy:
        description:
          - What to do if a restart would kill jobs on a node, or lose the result of a training or a gauntlet.
            V(keep_trainings) gives up the self-play games in progress, waits up to O(p2p_busy_wait) for other jobs, and
            then skips the node. V(wait) also waits for self-play. V(leave) skips a node with any job at once.
            V(restart) restarts it anyway.
          - A failover, the revert of a failed run, and the repair of a node that is down, hung or cut off only wait for
            processes that they would kill. The plan lists the results that they give up.
        type: str
        choices: [wait, keep_trainings, leave, restart]
        default: keep_trainings
      p2p_busy_wait:
        description:
          - How many seconds a run waits for jobs to finish. All nodes share this time. With V(0), it skips a busy node
            at once.
          - With a longer time, such as V(6h), the playbooks C(setup), C(update), C(restart) and C(uninstall) release
            their leases after six minutes, and then make an ordinary run on each node that becomes free.
        type: float
        default: 360
      p2p_lost_after:
        description:
          - For this many seconds, an unreachable node counts as temporarily down, and keeps its place as a seed or
            relay while another one works. This needs a report from that period on this controller.
          - Once reports show that it has been unreachable for longer, it is reported as C(MACHINE_GONE), unless its
            heartbeats still arrive.
        type: float
        default: 86400
      p2p_gone:
        description:
          - The names of machines that no longer exist, or patterns such as V(vast-3*). C(stabilize) marks them as
            terminated in the hosts file, and removes them from the voters. It refuses if one is reached or sends
            heartbeats. C(recover) takes the lost voters from it.
          - Without a cluster, it also refuses while an unfinished training names one.
        type: list
        elements: str
        default: []
      p2p_leader:
        description:
          - The node that should lead RingRift's orchestrators. The run writes it to C(preferred_leader) in the hosts
            file and moves leadership there, or refuses if that would leave two leaders or none.
          - It only has an effect with C(-e). Anywhere else, it is ignored with a warning.
        type: str
        default: ""
        version_added: 1.4.0
      p2p_switched_off:
        description:
          - The name of a leader whose machine is off. A run only replaces a leader that lets connections time out if you
            confirm this, because a stalled leader looks the same. It only has an effect with C(-e).
        type: str
        default: ""
        version_added: 1.6.0
      p2p_survivors:
        description: The surviving voters, from which C(recover) builds the new list of voters.
        type: list
        elements: str
        default: []
      p2p_lag_limit_ms:
        description:
          - A single stall of a node's event loop only counts towards C(LOOP_BLOCKED) if it lasts more milliseconds than
            this. For RingRift's orchestrator, it must also last 2500 ms.
          - Other evidence, such as a loop that computes most of the time, counts regardless of this limit.
        type: float
        default: 1000
      p2p_clock_limit:
        description: A node is reported if its clock differs from its peers' by more seconds than this (C(CLOCK_SKEW)).
        type: float
        default: 5
      p2p_disk_limit_percent:
        description:
          - A node is reported if this percentage of its disk space or inodes is in use (C(DISK_LOW)). RingRift's
            leader sends no jobs to a node whose disk is 70 percent full.
        type: float
        default: 70
      p2p_idle_limit:
        description:
          - With RingRift's orchestrator, a worker is reported (C(NO_WORK)) if every check in this many seconds has found
            its GPUs idle or its requests for work not accepted, if a job has used no CPU time for that long, or if its
            self-play has saved no games for six hours. The checks must be at most 90 minutes apart.
          - A limit below an hour also reports waiting work, failing work and a full queue sooner (C(WORK_STUCK)). Set it to V(0)
            while the cluster is idle on purpose.
        type: float
        default: 3600
        version_added: 1.5.0
      p2p_muted_findings:
        description:
          - Findings that you accept for some time, each with C(code), C(until) (a date), C(reason) and C(node). A mute
            without C(node) applies to all nodes.
          - A code mutes all its causes. To mute only one, give its full name as C(code) or as C(cause), for example
            V(DISK_LOW.full). A mute with an error is ignored with a warning.
        type: list
        elements: dict
        default: []
      p2p_fail_on:
        description: The run fails if there are findings of this severity or worse that are not muted.
        type: str
        choices: [none, critical, high, medium, low]
        default: none
      p2p_notify:
        description:
          - The URL of an incoming webhook for Slack, Mattermost or Discord. A diagnosis or repair without C(--check)
            sends a message when a critical or high finding is confirmed or resolved, and otherwise once a day. The
            collection never prints the URL or writes it to a report.
          - V(true) reads the URL from C(RINGRIFT_SLACK_WEBHOOK), C(SLACK_WEBHOOK_URL) or C(~/.ringrift_slack_webhook),
            in this order. Without this setting, a scheduled check uses that file if it exists.
        type: raw
        no_log: true
        version_added: 1.3.0
      p2p_heartbeat_url:
        description:
          - The URL of a dead man's switch, such as a check of Healthchecks or a push monitor of Uptime Kuma. Each
            C(diagnose) without C(-l) or C(--check) pings it, unless it could not check the cluster or deliver its
            alert. The collection never prints the URL or writes it to a report.
        type: raw
        no_log: true
        version_added: 1.5.0
      p2p_check_interval:
        description:
          - The seconds between two checks that the playbook C(schedule), or the start of a training, installs on this machine. It must be a number
            of minutes that divides an hour, and at least five. With V(0), C(schedule) removes the check, and no training installs one.
        type: float
        default: 1800
        version_added: 1.5.0
      p2p_paused:
        description:
          - Set it to V(true), or to a reason, to keep this controller's runs from repairing, restarting or rolling back
            nodes, and from correcting the hosts file.
        type: raw
        default: false
      p2p_pause_reason:
        description: The reason for a pause, without which C(pause) fails. Runs that are blocked by the pause print it.
        type: str
      p2p_maintenance:
        description:
          - Set it to V(true), or to a reason, for single nodes, in their C(host_vars) or in the hosts file. Runs check
            such a node, but don't repair it or report it as missing.
          - If a run has configured the node before, C(stabilize) creates C(/etc/ringrift/maintenance) there, so that
            its keeper starts and kills no orchestrator. If you create that file yourself, it has the same effect, but
            runs only see it while they reach the node.
        type: raw
      p2p_plan:
        description:
          - The path of a C(plan.json) for the run to follow. If the run would restart other nodes, deploy another
            commit, make other edits to the hosts file or risk other kinds of result, it lists them and changes nothing.
            A rollback refuses a plan.
        type: path
      p2p_reports_directory:
        description:
          - The folder for reports and the audit log on the controller.
          - The default is C(reports/) in the working directory, if that has an C(ansible.cfg) or earlier reports.
            Otherwise, it is C(reports/) next to the inventory file, or next to its folder if that is named
            C(inventory). If that place is read-only, or without the collection's inventory plugin, the working
            directory is used.
        type: path
      p2p_trainings:
        description:
          - The trainings that should run, by their names. Each has C(node), C(iterations), and either C(network) or C(series). It may have C(options)
            and C(revision). See C(docs/trainings.md).
          - An empty mapping stops all trainings of this controller. Without the setting, runs only report them.
        type: dict
        version_added: 4.0.0
      p2p_networks_directory:
        description: The folder on the controller that gets each training loop's best networks, and the files with which it continues.
        type: path
        default: ~/ringrift-networks
      p2p_lease_path:
        description: The lease file that keeps two runs on this controller from changing nodes at the same time.
        type: path
        default: ~/.cache/ringrift-p2p/restart.lease
      p2p_lease_seconds:
        description:
          - This many seconds after its last renewal, another controller may take over the lease of a killed run.
        type: float
        default: 3600
      p2p_evidence:
        description:
          - Whether to save a node's logs and state in the report's folder before a run restarts it or clears its locks.
        type: bool
        default: true
      p2p_mac_stays_awake:
        description:
          - Whether a set-up on the Mac keeps it from sleeping by itself while it leads on mains power. This uses
            C(caffeinate), and changes no system setting.
          - If you switch it off later, run the set-up again. That takes effect at the Mac's next restart.
          - The scheduled check does the same while a declared training is unfinished.
        type: bool
        default: true
        version_added: 5.0.0
      p2p_use_tags:
        description:
          - Whether C(--tags) and C(--skip-tags) choose repairs. Set it with C(-e), or in the C(vars) of
            C(import_playbook).
          - By default, both do if you run a playbook of the collection directly. In your own playbook, only
            C(--skip-tags) does.
        type: bool
        version_added: 1.5.0
      p2p_run:
        description:
          - The ID of the run that C(bundle) packs or C(rollback) undoes. By default, C(bundle) packs the newest run,
            and C(rollback) undoes the newest one that changed nodes. With V(0), it undoes all runs.
          - With an ID, C(rollback) also undoes later runs on that run's nodes, or on all nodes if this controller has
            no report of its changes. Without an ID, C(-l) makes it undo the last run of each selected node.
        type: str
        default: ""
      p2p_mask_addresses:
        description: Whether C(bundle) masks addresses.
        type: bool
        default: true
