# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Install, configure and start the orchestrators of a play's hosts
    description:
      - Diagnoses the hosts of the play and repairs those that need it. It installs empty machines, corrects the
        hosts file, writes the nodes' files, clears stale locks, restarts orchestrators and writes the report. Restarts
        follow the same safety rules as in the playbook C(stabilize).
      - The settings of the role P(ringrift.p2p.p2p#role) also apply.
    version_added: 1.0.0
    author:
      - RingRift P2P contributors (@ringrift)
    options:
      orchestrator_repository:
        description:
          - The URL that an empty machine clones. The default is that of the other nodes, without any credential.
        type: str
        default: ""
      orchestrator_revision:
        description:
          - A branch, a tag or a commit. For C(update), the default is V(main). For an
            empty machine, it is the commit of the voters.
          - Without a cluster, it is the commit of a training that starts or is updated. The default is then the commit
            of the clone that has the hosts file, or else V(main).
        type: str
        default: ""
      orchestrator_requirements_files:
        description:
          - Requirements files in pip's format, relative to the orchestrator's folder. An empty machine gets their
            packages, and so does an update in an environment that a run has built. With any other environment, it
            prints the command that installs what the new code adds. An empty list turns all of that off.
        type: list
        elements: str
        default: [requirements.txt]
      orchestrator_user:
        description:
          - The user who runs the orchestrator. The default is the current user of RingRift's software, then C(ssh_user)
            in the hosts file, then the provider's default, then V(root). A variable such as C(lambda_user) overrides
            the provider's usual C(ssh_user).
        type: str
      orchestrator_path:
        description:
          - The absolute path of the orchestrator's folder on the node. The default is C(ringrift_path) in the hosts
            file, then the folder that the run detects, then the provider's default, then C(~/ringrift/ai-service). If
            C(ringrift_path) is set, checks look for the orchestrator only there.
        type: str
      orchestrator_port:
        description:
          - The HTTP port. The default is C(p2p_port) in the hosts file, then 8770. Prefer C(p2p_port), because checks
            and other nodes use only that.
        type: int
      orchestrator_python:
        description:
          - The interpreter that runs the orchestrator. By default, it is the current one, or else one that is found on
            the node. For RingRift's software, that search begins with C(venv_activate).
          - On an empty machine, it is the base of the new virtual environment, which later runs keep using.
        type: str
      orchestrator_service_manager:
        description:
          - What starts the orchestrator. The default is V(systemd) if the node runs it. V(supervisord) means any
            container without systemd, where the on-start script or the image's own supervisord starts the orchestrator.
        type: str
        choices: [systemd, supervisord]
      orchestrator_on_start_hooks:
        description:
          - The scripts that a container without systemd runs when it starts. The run adds the start of the orchestrator
            to them, unless the image's supervisord starts it. The default is the provider's, then C(/root/onstart.sh).
        type: list
        elements: str
      orchestrator_extra_args:
        description:
          - Additional command-line arguments for the orchestrator. They follow the node's own options and the planned
            ones, and so override them.
        type: list
        elements: str
        default: []
      orchestrator_environment:
        description:
          - Additional environment variables for the orchestrator and a declared training, which override the node's own. Unless a variable is
            known to be harmless, it is stored in a file with mode 0600 and is not printed in a diff. End the name of a
            secret with C(_KEY), C(_TOKEN) or C(_SECRET), so that it is also masked once a process runs with it.
        type: dict
        default: {}
      orchestrator_autostart:
        description:
          - Whether the orchestrators start self-play and training by themselves. Today's RingRift does neither by
            default, and a check reports that until you set this to V(true) or V(false).
          - The Mac gets the value of most nodes. RingRift's training services are not affected.
        type: bool
        version_added: 3.0.0
      orchestrator_consensus:
        description:
          - How the nodes of RingRift's software choose their leader (E(RINGRIFT_CONSENSUS_MODE)). Use the same value
            for all nodes. By default, the run doesn't change it.
          - If PySyncObj is installed, Raft elects a leader in every mode, so runs disable Raft. With V(hybrid) or V(raft),
            it stays on.
        type: str
        choices: [bully, hybrid, raft]
      orchestrator_reset_leader:
        description:
          - Whether to clear the forced-leader flag of a node that is not the coordinator, even if the voters agree on a
            leader. Without agreement, it is cleared anyway. O(orchestrator_restart=false) prevents both.
        type: bool
        default: false
      orchestrator_cluster_token:
        description:
          - The cluster's token. Set it for all nodes or for none. If it is empty, a node keeps the token of its original
            startup configuration, and a new node gets the cluster's token from RingRift's file on the controller.
          - Once a run has given the token to a node, runs without the token skip that node, unless
            they check all connected nodes and none uses a token.
        type: raw
        no_log: true
        default: ""
      orchestrator_hosts_content:
        description:
          - The text of the hosts file for the node. The default is the hosts file of the inventory. Use it if your play
            creates the file itself, for example from a template. The run still plans with the inventory's hosts file,
            so both must have the same voters.
        type: str
      orchestrator_keep_generations:
        description:
          - How many of its latest generations a node keeps for rollbacks, including the current one. The original files
            are always kept.
        type: int
        default: 5
      orchestrator_restart_seconds:
        description:
          - How many seconds systemd, or a container's on-start script, waits before it restarts the service. The
            default is 10, unless the node keeps its own unit. If jobs survive a crash, the keeper restarts the
            orchestrator itself, always after 10 seconds.
        type: raw
      orchestrator_sandbox:
        description:
          - Whether systemd restricts what the orchestrator and the lock guard can access. By default, it restricts only
            the lock guard.
          - With V(true), RingRift's software keeps access to devices, home folders, data folders, C(/tmp) and shared
            memory. It and its jobs can't use C(sudo), setuid programs or their own namespaces. There is no sandbox if
            it runs as root, or in a container without systemd.
        type: bool
      orchestrator_firewall:
        description:
          - Whether only the cluster's members and your Tailscale network may reach the HTTP port.
            It needs systemd and nftables, and the run restarts the orchestrator for it. A run refuses to switch it on
            where RingRift only listens on Tailscale.
          - Each member needs a public IP address or Tailscale outside userspace mode, or must be covered by
            O(orchestrator_firewall_sources). Otherwise, the run reports C(FIREWALL_MISSING). Other ports are not affected.
          - New rules expire after half an hour if the run can't confirm that the running nodes are connected.
        type: bool
        default: false
      orchestrator_firewall_sources:
        description:
          - Addresses or networks that can also reach the port. Add machines behind a gateway if the hosts file doesn't
            have their public address. If the list has any entry, the run assumes that it covers all such machines.
        type: list
        elements: str
        default: []
      orchestrator_stop_seconds:
        description:
          - How many seconds a stop may take before systemd or supervisord kills the process. The default is 100,
            unless the node keeps its own unit.
          - A run itself kills the process after this time or 100 seconds, whichever is longer. The keeper kills an
            orchestrator with jobs at once, so that it can't stop them. RingRift's orchestrator needs over 120 seconds
            to stop while it is still starting. Unless this setting allows that much, a run may kill it early.
        type: raw
      orchestrator_hang_seconds:
        description:
          - The keeper kills and restarts an orchestrator that has not responded at all for this many seconds, and keeps
            its trainings alive if it has started that orchestrator. Overload and up to five minutes of startup don't
            count, and each restart doubles the limit, up to an hour. V(0) switches this off.
          - So does the file C(/etc/ringrift/maintenance), but while it exists on the node, the service also starts no
            orchestrator.
        type: raw
        default: 180
        version_added: 1.4.0
      orchestrator_remote_healers:
        description:
          - V(true) keeps the two loops with which RingRift's leader restarts other nodes over SSH, without a check of
            their jobs or of quorum. Otherwise, a leader's new files switch them off, and only C(setup) restarts it for
            that. On the Mac, C(setup) edits the agent and restarts nothing.
        type: bool
        default: false
        version_added: 1.5.0
      orchestrator_stale_lock_paths:
        description:
          - Patterns of lock files outside the orchestrator's folder, for example C([/var/lock/p2p_*]). They replace all
            built-in patterns, such as C(/tmp/p2p_*).
        type: list
        elements: str
        default: []
      orchestrator_restart:
        description:
          - Whether a run may start or restart the orchestrator. With V(false), new settings take effect when you or a
            later run restart it, but normally not after a crash or a reboot. Some need a run, such as any under
            supervisord.
        type: bool
        default: true
      orchestrator_disable_rivals:
        description:
          - Whether watchdogs, the other programs that start or kill the orchestrator, stay disabled until a rollback.
            Disabling them can cause a restart. By default, C(setup) disables them, and other runs only pause them
            while they repair the node.
          - A user's systemd unit, or a watchdog that jobs depend on, can remain active. The supervisor of a node that
            is restarted is replaced either way.
        type: bool
