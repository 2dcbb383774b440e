# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Install, configure and start the orchestrators of a play's hosts
    description:
      - Diagnoses the hosts of the play and works on those that need it. It installs missing releases, corrects the
        hosts file, writes the nodes' files, frees stale locks, restarts orchestrators and writes the report. Restarts
        follow the same safety rules as in C(ringrift.p2p.stabilize).
      - The settings of the role P(ringrift.p2p.p2p#role) also hold here.
    version_added: 1.0.0
    author:
      - RingRift P2P contributors (@ringrift)
    options:
      orchestrator_source:
        description:
          - Which orchestrator runs. V(embedded) is that of this collection, and V(present) the one that is already
            installed. The default is V(present) if any node has RingRift's software, otherwise V(embedded).
          - With V(present), a node without an orchestrator is left alone.
          - V(git) and V(local) install your own orchestrator as a release, from a repository or from the controller.
        type: str
        choices: [embedded, present, git, local]
      orchestrator_repository:
        description:
          - With O(orchestrator_source=git), the address of the repository, as seen from the controller. Nodes don't
            need access to it.
        type: str
        default: ""
      orchestrator_revision:
        description:
          - With O(orchestrator_source=git) or O(orchestrator_update), a branch, a tag or the full ID of a commit. All
            nodes get the same commit.
        type: str
        default: main
      orchestrator_update:
        description:
          - With O(orchestrator_source=present), whether to move the node's git checkout to O(orchestrator_revision). It
            is fetched from the checkout's own remote as the owner of the checkout. It only moves if its packages are
            installed and no local change would be lost.
          - With O(orchestrator_source=embedded), whether to replace the orchestrator of an earlier release of this
            collection.
        type: bool
        default: false
      orchestrator_repository_key_file:
        description:
          - With O(orchestrator_source=git), a private SSH key on the controller that can read the repository. Use it
            for a deploy key, for example C(~/.ssh/ringrift-deploy).
        type: str
        default: ""
      orchestrator_verify_tag:
        description:
          - With O(orchestrator_source=git), whether O(orchestrator_revision) must be a tag with a signature that git on
            the controller trusts.
        type: bool
        default: false
      orchestrator_local_path:
        description:
          - With O(orchestrator_source=local), a folder or a tar archive on the controller. It contains
            C(scripts/p2p_orchestrator.py) at its top or in C(ai-service/).
        type: str
        default: ""
      orchestrator_shared_paths:
        description:
          - With V(git) and V(local), paths below the orchestrator's folder that all releases share. They are not taken
            from the release. A name without a dot is a folder.
        type: list
        elements: str
        default: [data, logs, models, p2p_state, .env.local, config/distributed_hosts.yaml]
      orchestrator_requirements_files:
        description:
          - With V(git) and V(local), requirements files of the release, in pip's format. If the node's interpreter
            lacks a package, the release is not used, and the error names the package. Nothing is installed. Missing
            files are ignored.
        type: list
        elements: str
        default: [requirements.txt]
      orchestrator_local_changes:
        description:
          - With V(git) and V(local), what to do if somebody has changed tracked files of the orchestrator on the node.
            These changes are kept, but the new release doesn't have them. V(report) skips the node and reports it,
            V(leave) installs the release anyway.
        type: str
        choices: [report, leave]
        default: report
      orchestrator_provider:
        description:
          - Defaults for the nodes of a provider, with the keys C(user), C(path) and C(on_start_hooks). All other
            options take precedence.
          - Deprecated. Use the variables of the provider's role, such as C(lambda_user).
        type: dict
      orchestrator_user:
        description:
          - The user who runs the orchestrator. The default is C(ssh_user) in the hosts file, then that of the provider,
            then V(root).
        type: str
      orchestrator_path:
        description:
          - The absolute path of the orchestrator's folder on the node. By default, the run finds it. Otherwise it uses
            C(ringrift_path) in the hosts file, then the folder of the provider.
        type: str
      orchestrator_port:
        description: The HTTP port. The default is C(p2p_port) in the hosts file, then 8770.
        type: int
      orchestrator_python:
        description:
          - The interpreter that runs the orchestrator. The default is the current one, or the one that Ansible found.
        type: str
      orchestrator_service_manager:
        description:
          - What starts the orchestrator. The default is V(systemd) if it runs on the node. V(supervisord) stands for
            containers without it. Their on-start script or the supervisord of their image starts the orchestrator.
        type: str
        choices: [systemd, supervisord]
      orchestrator_on_start_hooks:
        description:
          - In containers without systemd, the scripts that the container runs at its start. They will start the
            orchestrator. Use it if your image has another script than C(/root/onstart.sh).
        type: list
        elements: str
      orchestrator_extra_args:
        description: Your own arguments for the orchestrator. They come last.
        type: list
        elements: str
        default: []
      orchestrator_environment:
        description:
          - Your own environment variables for the orchestrator. They take precedence. You can use it for secrets,
            because the values are in a file with mode 0600, and only those of known harmless variables are shown.
        type: dict
        default: {}
      orchestrator_consensus:
        description:
          - How the nodes of RingRift's software choose their leader (E(RINGRIFT_CONSENSUS_MODE)). Use the same value
            for all nodes. By default, it doesn't change. If PySyncObj is installed, Raft elects a leader in any case. A
            run switches Raft off if that leads to a second leader.
        type: str
        choices: [bully, hybrid, raft]
      orchestrator_reset_leader:
        description:
          - Whether to reset a node that was forced to be the leader and is not the coordinator, even if there is no
            other leader. If there is another one, the node is always reset.
        type: bool
        default: false
      orchestrator_cluster_token:
        description:
          - The cluster's token. Set it for all nodes or for none. If it is empty, the embedded orchestrator uses that
            in C(p2p_secrets_file), and other software gets none.
            Once a run has given it to such a node, later runs only change that node if they have it, too.
        type: raw
        no_log: true
        default: ""
      orchestrator_election_password:
        description:
          - The password of the embedded orchestrator's voters. If it is empty, that in C(p2p_secrets_file) is used.
        type: raw
        no_log: true
        default: ""
      orchestrator_hosts_content:
        description:
          - The text of the hosts file for the node. The default is the hosts file of the inventory. Use it if your play
            creates the file itself, for example from a template. All nodes must have the same voters.
        type: str
      orchestrator_cache_dir:
        description:
          - The folder on the controller that stores the archives of releases. Use it if the home folder is small or not
            writable, for example in a CI job.
        type: str
        default: ~/.cache/ringrift-p2p
      orchestrator_keep_generations:
        description:
          - How many earlier versions of its files a node keeps for rollbacks. Raise it if you want to go back further.
            The original files are always kept.
        type: int
        default: 5
      orchestrator_restart_seconds:
        description:
          - How long systemd waits before it restarts an orchestrator that has ended. The default is the value in the
            node's own unit, or 10 for the embedded orchestrator.
        type: int
      orchestrator_sandbox:
        description:
          - Whether systemd limits what the orchestrator and the lock guard can access. By default it does, except for
            RingRift's software, whose unit stays as it is.
          - With V(true), RingRift's software keeps access to devices, homes, data folders, C(/tmp) and shared memory.
            It and its jobs can't use C(sudo), setuid programs and their own namespaces. It is not limited if it runs as
            root. Containers without systemd have no sandbox.
        type: bool
      orchestrator_firewall:
        description:
          - Whether only the members of the cluster can reach the orchestrator's ports. A table of nftables checks the
            addresses in the hosts file while the orchestrator runs. It starts with the next restart, and is rolled back
            if the node doesn't join the cluster. SSH and all other ports are not affected. Containers without systemd
            have no firewall, which is reported (C(FIREWALL_MISSING)).
        type: bool
        default: false
      orchestrator_firewall_sources:
        description:
          - Addresses or networks that can also reach the ports. Add machines behind a gateway if the hosts file doesn't
            have their public address.
        type: list
        elements: str
        default: []
      orchestrator_stop_seconds:
        description:
          - How long a stop may take before the process is killed. The default is the value in the node's own unit, 20
            for the embedded orchestrator, and 100 in containers without systemd.
        type: int
      orchestrator_watchdog_seconds:
        description: systemd restarts the embedded orchestrator if it doesn't respond for this many seconds.
        type: int
        default: 60
      orchestrator_hang_seconds:
        description:
          - The keeper kills and restarts an orchestrator that has not responded at all for this many seconds, and keeps
            its jobs alive. Time in which the machine is overloaded does not count, and each restart doubles the limit.
          - V(0) switches this off. So does the file C(/etc/ringrift/maintenance), for as long as it exists on the node.
        type: int
        default: 180
        version_added: 1.4.0
      orchestrator_stale_lock_paths:
        description:
          - Patterns of lock files outside the orchestrator's folder. They replace the built-in ones. Use it if your
            software has its locks in another place than C(/tmp/p2p_*) and C(/tmp/ringrift_locks/), for example
            C([/var/lock/p2p_*]).
        type: list
        elements: str
        default: []
      orchestrator_restart:
        description:
          - Whether to restart the orchestrator if its files have changed. With V(false), they are used after the next
            restart.
        type: bool
        default: true
      orchestrator_disable_rivals:
        description:
          - Whether to disable other programs that start or stop the orchestrator until a rollback, not only during the
            run.
        type: bool
        default: false
