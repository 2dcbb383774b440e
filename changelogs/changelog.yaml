ancestor: null
releases:
  1.0.0:
    changes:
      release_summary: First release. It turns one ``distributed_hosts.yaml`` into
        a cluster that is up, agrees on one leader and stays so, and says plainly
        what was wrong, what it changed and what it could not change.
    fragments:
    - 1.0.0.yml
    modules:
    - description: Put bootstrap seeds into list literals of Python source
      name: bootstrap_seeds
      namespace: ''
    - description: Watch a cluster from outside until it is healthy and stays so
      name: cluster_health
      namespace: ''
    - description: Edit host entries of a distributed\_hosts.yaml, leaving every other
        byte as it is
      name: hosts_file
      namespace: ''
    - description: Write a node's configuration as one generation
      name: node_config
      namespace: ''
    - description: Observe everything about a node of a P2P cluster in one read\-only
        call
      name: node_info
      namespace: ''
    - description: Build what a node needs to run the orchestrator, on the controller
      name: orchestrator_bundle
      namespace: ''
    - description: Leave exactly one orchestrator running on a node, that of the service
      name: orchestrator_processes
      namespace: ''
    - description: Install a release of the orchestrator on a node
      name: orchestrator_release
      namespace: ''
    - description: Start, stop or restart the orchestrator of a node without costing
        the cluster its majority
      name: orchestrator_service
      namespace: ''
    - description: Hold the right to restart nodes, so that two runs never do at once
      name: restart_lease
      namespace: ''
    - description: Disable what else restarts or kills the orchestrator on a node,
        reversibly
      name: rival_managers
      namespace: ''
    - description: Write the report of a run and append to the audit log
      name: run_report
      namespace: ''
    - description: Free the locks of a p2p orchestrator whose owner is proven dead
      name: stale_locks
      namespace: ''
    objects:
      role:
      - description: Bring a Hetzner node to its generation
        name: hetzner
        namespace: null
      - description: Bring a Lambda node to its generation
        name: lambda
        namespace: null
      - description: Bring a Nebius node to its generation
        name: nebius
        namespace: null
      - description: Install, configure and hand over to one start mechanism the orchestrator
          of a node
        name: orchestrator
        namespace: null
      - description: The settings of the playbooks' stages
        name: p2p
        namespace: null
      - description: Bring a RunPod node to its generation
        name: runpod
        namespace: null
      - description: Bring a Vast.ai node to its generation
        name: vast
        namespace: null
      - description: Bring a Vultr node to its generation
        name: vultr
        namespace: null
    plugins:
      callback:
      - description: Show what a run of the collection found, did and reached
        name: report
        namespace: null
      filter:
      - description: Tell what of a node's own start is the operator's
        name: adopted_start
        namespace: null
      - description: Say what a run did, node by node
        name: cluster_changes
        namespace: null
      - description: Find what is wrong with a cluster
        name: cluster_diagnosis
        namespace: null
      - description: Show a diagnosis in lines
        name: cluster_diagnosis_lines
        namespace: null
      - description: Say where nodes are asked by other nodes
        name: cluster_endpoints
        namespace: null
      - description: Make the events of a run for the audit log
        name: cluster_events
        namespace: null
      - description: Parse a distributed\_hosts.yaml
        name: cluster_file
        namespace: null
      - description: Gather one host variable of many hosts
        name: cluster_gather
        namespace: null
      - description: Choose the next wave of restarts by who leads now
        name: cluster_next_wave
        namespace: null
      - description: Plan seeds, relays and edits of the hosts file
        name: cluster_plan
        namespace: null
      - description: Build the report of a run
        name: cluster_report
        namespace: null
      - description: Show a report in lines
        name: cluster_report_lines
        namespace: null
      - description: Show a report as a page
        name: cluster_report_markdown
        namespace: null
      - description: Say why a run must stop after a wave of restarts
        name: cluster_stopped
        namespace: null
      - description: Name the hosts that a task could not reach
        name: cluster_unreachable
        namespace: null
      - description: Take the views out of a loop of observations
        name: cluster_views
        namespace: null
      - description: Order restarts so that the cluster keeps working
        name: cluster_waves
        namespace: null
      - description: Write a value as an environment file holds it
        name: environment_value
        namespace: null
      - description: Foresee a hosts file with edits
        name: hosts_file_edited
        namespace: null
      - description: Put the generation of a node together
        name: managed_files
        namespace: null
      inventory:
      - description: The hosts of a RingRift cluster, from its distributed\_hosts.yaml
        name: distributed_hosts
        namespace: null
      lookup:
      - description: Tell which release of the orchestrator's bundle a node should
          have
        name: orchestrator_release
        namespace: null
      - description: Make a release of your own orchestrator on the controller
        name: orchestrator_source
        namespace: null
    release_date: '2026-11-23'
  1.1.0:
    changes:
      breaking_changes:
      - 'Gone until 1.2.0: all filters and lookups; the options ``placement`` (``bootstrap_seeds``),
        ``token_file`` (``cluster_health``), ``disable_as`` (``node_config``), ``process_pattern``
        (``orchestrator_processes``, ``stale_locks``), ``report``, ``directory`` and
        ``audit`` (``run_report``); the states ``held`` and ``released`` of ``rival_managers``,
        now ``paused`` and ``resumed``; ``orchestrator_provider``.'
      - The checkout's ``ansible.cfg`` reads no other inventories than those of ``distributed_hosts``.
        ``ANSIBLE_INVENTORY_ENABLED=yaml,ini`` in the environment reads yours.
      - The embedded orchestrator refuses to start without a token, unless it listens
        on loopback or the overlay alone. The first run makes one (``p2p_secrets_file``),
        and ``rotate.yml`` changes it.
      - The lock guard on nodes is ``/etc/ringrift/lock_guard.pyz``.
      - '``ENGINE_UNSAFE`` no longer means several start mechanisms; that is ``START_CONFLICT``.'
      - '``p2p_coordinators`` in the hosts file is no longer read. ``preferred_leader``
        and ``coordinator_nodes`` are, as by RingRift''s own software.'
      - '``p2p_disk_limit_percent`` is the used share of a disk from which it is reported,
        by default 85. It was the least free share.'
      bugfixes:
      - A release from ``git`` or ``local`` did not find the state that the software
        keeps below its working directory.
      - A run with a limit failed where voters outside of it had no agreed leader.
      - No voter could restart while the leader was no voter.
      - On a controller without ``/proc``, such as a Mac, no playbook began.
      - Software that was started by its full path, or from another folder than its
        own, did not start any more.
      - '``RINGRIFT_P2P_VOTERS`` was taken over from a node''s own start and outranked
        the hosts file.'
      known_issues:
      - After an upgrade from 1.0.0, ``rollback.yml`` changes nothing, the first change
        of a node deletes the original files that 1.0.0 kept there, and cron lines
        that 1.0.0 disabled stay disabled.
      major_changes:
      - Each provider's role can be used alone, and then does for its nodes what ``stabilize.yml``
        does for the cluster.
      - The playbook ``plan.yml`` shows what ``stabilize.yml`` would do, in which
        order and at what risk. A run with ``p2p_plan`` does exactly that, or nothing.
      - The playbook ``recover.yml`` makes a new list of voters around the survivors
        (``p2p_survivors``) where a majority is gone for good.
      - The playbooks ``pause.yml`` and ``resume.yml`` keep the runs of all controllers
        from acting; ``p2p_paused`` does so for one controller.
      - Voters are changed by editing ``p2p_voters`` and running ``stabilize.yml``.
      - With ``orchestrator_update``, a run brings the git checkouts of the nodes
        to ``orchestrator_revision``; ``rollback.yml`` brings the former revision
        back.
      minor_changes:
      - A machine that is away for less than ``p2p_lost_after`` keeps its place in
        all plans. ``MACHINE_GONE`` names those that are away for longer, and ``p2p_gone``
        accepts that.
      - A node that takes part is not restarted for better seeds or relays alone.
      - A node with ``p2p_maintenance`` is observed, not touched and not missed. Hosts
        with the status ``stopped``, ``archived`` or ``suspended``, or with ``enabled``
        set to false, are left out.
      - Logs, status and locks that a repair would destroy are kept beside the report
        (``p2p_evidence``). The playbook ``bundle.yml`` packs a run for whoever helps,
        with secrets masked.
      - Nodes with jobs are waited for and restart last (``p2p_busy``).
      - The callback ``ringrift.p2p.console`` shows the stages of a run in words.
        A page, ``report.html``, lies beside the report.
      - With RingRift's own software, ``orchestrator_consensus`` sets how a leader
        is chosen, and ``orchestrator_reset_leader`` has a node forget that it was
        forced to lead.
      - '``rollback.yml`` takes back the nodes of the last run, or of ``p2p_run``,
        and the hosts file with them.'
      release_summary: A run observes each node once, shows its plan before it acts,
        and can be paused. This release drops parts of the interface of 1.0.0 and
        deletes files that 1.0.0 has kept on nodes. Both are mended in 1.2.0; upgrade
        from 1.0.0 to that directly. Its ``galaxy.yml`` still says 1.0.0; a ``playbooks/plan.yml``
        tells it from that release.
      security_fixes:
      - Below a user's folder, root reads and writes with the rights of that user.
        What nodes answer is checked before it is used.
      - In containers, the user of the embedded orchestrator could become root at
        the next start.
      - SSH offers only the key that the hosts file names, and refuses host keys that
        have changed.
      - Secrets no longer reach a node's syslog, and those of ``orchestrator_environment``
        lie in ``secrets.conf``, readable by the service alone.
      - The embedded orchestrator signs its requests; it sent the token in clear.
      - The orchestrator and the lock guard run in a sandbox of systemd (``orchestrator_sandbox``),
        and ``orchestrator_firewall`` lets only members of the cluster reach their
        ports.
    fragments:
    - 1.1.0.yml
    modules:
    - description: Begin a run and say what every node is asked
      name: begin
      namespace: ''
    - description: Decide how a run goes on
      name: decide
      namespace: ''
    - description: Judge the cluster from what its nodes said
      name: judge
      namespace: ''
    - description: Keep what the repair of a node would destroy, on the controller
      name: node_evidence
      namespace: ''
    - description: Observe a node for a run
      name: observe
      namespace: ''
    - description: Fetch a revision into a node's git checkout and prove that it would
        start
      name: orchestrator_checkout
      namespace: ''
    - description: Pause the runs of the collection, or let them act again
      name: run_pause
      namespace: ''
    - description: Make one archive of a run for whoever helps
      name: support_bundle
      namespace: ''
    plugins:
      callback:
      - description: Show the collection's runs in a few lines
        name: console
        namespace: null
    release_date: '2026-12-21'
  1.2.0:
    changes:
      bugfixes:
      - Compatibility - the filters, lookups, options and stages of 1.0.0 work again,
        and a rollback restores the files and cron lines that 1.0.0 saved. ``p2p_disk_limit_percent``
        up to 50 is the minimum free space, as in 1.0.0.
      - Embedded orchestrator - nodes of 1.0.0 admit newer ones if the cluster has
        no token. With a token, the run changes nothing and explains how to upgrade.
        It is no longer installed beside RingRift's software (``NO_ORCHESTRATOR``).
      - Healthy nodes - a connected node is changed only if it has a finding, or if
        you ask for it. It is no longer restarted because it has just started, Tailscale
        is down, or no other node could be queried.
      - Jobs - restarts killed running trainings without a warning. Runs now check
        for jobs before each stop and start, wait for them once, and then skip the
        node (``BUSY``).
      - Leaders - runs disable Raft where it elects a second leader (``RAFT_ELECTS``),
        and clear the forced-leader flag of a second leader. A run with ``--limit``
        no longer creates one, and an election is no longer reported as a disagreement.
      - Locks - a live owner is no longer mistaken for another process after the clock
        was set forward.
      - Original startup - limits, tokens, quoting, encodings, line endings and virtual
        environments survive a repair. A rollback restores a start by unit, cron or
        on-start script, and watchdogs in cron and systemd are paused and restored
        reliably.
      - Voters - quorum is counted by the list that the nodes actually use. Voters
        that are slow, in maintenance or only unreachable over SSH are no longer proposed
        for removal, and voters outside ``--limit`` no longer fail a run.
      deprecated_features:
      - All filters and lookups are deprecated. The collection itself does not use
        them.
      - The role option ``orchestrator_provider`` is deprecated. Set the variables
        of the provider's role, such as ``lambda_user``.
      - The stages ``diagnose`` and ``rollback`` of the role ``p2p`` are deprecated,
        and so are ``wanted``, ``install``, ``deploy`` and ``configure`` of the other
        roles.
      - The states ``held`` and ``released`` of ``rival_managers`` are deprecated.
        Use ``paused`` and ``resumed``.
      - 'These module options are deprecated: ``placement`` of ``bootstrap_seeds``;
        ``token_file`` of ``cluster_health``, which has no effect; ``files[].disable_as``
        of ``node_config``, and its ``files[].block`` without ``files[].on_start``;
        ``process_pattern`` of ``orchestrator_processes`` and ``stale_locks``; ``report``,
        ``directory`` and ``audit`` of ``run_report``.'
      major_changes:
      - Failed workers - a disconnected worker that can't be started no longer stops
        the repair of the others. It is reported as ``NOT_STARTED``. A run still stops
        if a voter or a connected node does not come back.
      - Lost voters - ``p2p_gone`` removes voters that are permanently gone, and accepts
        patterns such as ``vast-3*``. Alternatively, a new machine can take a lost
        voter's name, and no other voter restarts.
      - systemd - RingRift's software keeps its unit, drop-ins and environment files,
        and a run adds one drop-in. From the second restart on, trainings survive
        a restart. Nodes that an earlier release set up get the drop-in with their
        next change.
      minor_changes:
      - Containers - only the start command of an on-start script is replaced. If
        the image's own supervisord runs the orchestrator, it stays in charge.
      - Findings - ``FILE_BY_HAND``, ``FILE_MISSPELT``, ``LEADER_UNKNOWN``, ``NOT_LISTED``,
        ``OVERLAY_KEY_EXPIRED``, ``OVERLAY_NOT_APPROVED``, ``OVERLAY_STOPPED`` and
        ``SERVICE_SLOW`` are new. ``UNREACHABLE`` explains the usual causes.
      - Hosts file - unambiguous misspellings are corrected. Ambiguous ones, wrong
        indentation and keys of other tools, such as ``ansible_user``, are rejected
        with their line. ``ssh_host`` may be an SSH command, and the file itself can
        be passed to ``-i``.
      - Modules - ``hosts_file`` has the new option ``spelling``, ``node_config``
        has ``at_end``, and ``orchestrator_service`` has ``voters_needed``.
      - Reports - equal findings are grouped, one table shows the state of each node,
        and the next step is a complete command.
      - Settings - all invalid settings are reported together, before any node is
        contacted. Durations may be written as ``90s`` or ``3m``. A pinned seed is
        used only if its node is in the hosts file.
      - Upgrades - an upgrade of the collection restarts no node. Use ``orchestrator_update``
        to install the new embedded orchestrator, which keeps its leader while an
        event loop is blocked for up to 4 s.
      release_summary: Repairs no longer restart healthy nodes or kill trainings,
        and RingRift's software keeps its own unit. Playbooks and stored data of 1.0.0
        and 1.1.0 keep working; see "Upgrade this collection" in ``docs/updating.md``.
    fragments:
    - 1.2.0.yml
    release_date: '2026-12-22'
  1.3.0:
    changes:
      bugfixes:
      - Busy clusters - working nodes were restarted because they responded late,
        sent heartbeats rarely without Tailscale, or because another ansible-core
        found Python under another name.
      - Compatibility - the stage ``wanted``, ``node_config`` without ``situation``,
        the group ``local``, additional inventories, and a null ``leader`` in ``report.json``
        behave as in earlier releases again.
      - Containers - the first repair no longer needs ``pip`` on the controller, or
        installs a second supervisord. RunPod nodes advertise their mapped port, and
        keep a start script in ``/workspace``.
      - Diagnosis - SSH errors, failed starts, missing packages and full disks are
        reported with the right cause, and several suggested commands that did not
        work were corrected. Runs with ``--limit`` no longer report a lost quorum
        by mistake, and a controller that was offline no longer reports all nodes
        as gone.
      - Embedded orchestrator - a voter at a new address can join, a client returns
        to its first relay, and a cluster of 1.0.0 with a token is diagnosed correctly.
      - Hosts file - a host with a ``status`` that RingRift does not know, such as
        ``maintenance``, is a member again. Runs correct tabs and invalid dates, which
        made RingRift reject the whole file.
      - Jobs - a training that writes to its orchestrator's output survives a crash
        of the orchestrator. A unit with ``WatchdogSec`` but without ``sdnotify``
        no longer has its orchestrator and jobs killed in every period.
      - Rollback - it undoes exactly the requested runs, restarts a container's orchestrator,
        and no longer returns single embedded nodes to 1.0.0. The next run finishes
        the work of a killed run.
      - Settings - values with spaces, durations such as ``1h``, and your own variables
        with similar names are accepted. Variables such as ``p2p_dry_run`` are rejected,
        because the run ignored them and made real changes. ``p2p_disk_limit_percent``
        up to 50 causes a warning.
      - Token - a run without ``orchestrator_cluster_token`` removed the token that
        an earlier run had set, which disconnected those nodes. It now skips them.
      - Updates - a partial clone can be updated more than once. The suggested ``pip``
        command no longer replaces the PyTorch of a GH200 with a build that lacks
        CUDA.
      major_changes:
      - Alerts - with ``-e p2p_notify=true``, ``diagnose`` sends a message to Slack,
        Mattermost or Discord when something has changed, and one each day.
      - Containers - without systemd, RingRift's software keeps its original command,
        and trainings survive restarts. The keeper replaces supervisord at a node's
        next change.
      - GPUs - each run reports how many NVIDIA GPUs are ready and how many are idle.
        ``GPU_UNUSABLE`` and ``TORCH_WITHOUT_CUDA`` explain the others. The summary
        line has the new key ``gpus``, before ``report``.
      minor_changes:
      - Findings - ``CONTROLLER_OFFLINE``, ``HOSTS_FILE_OLDER``, ``HOSTS_FILE_SPREADING``,
        ``NOT_ENABLED``, ``OVERLAY_KEY_EXPIRING``, ``PORT_CLOSED``, ``SAME_MACHINE``
        and ``STARTED_ELSEWHERE`` are new. ``STARTING`` and ``NOT_HEARD`` replace
        ``SERVICE_HUNG`` and ``NOT_CONNECTED`` of low severity. ``DISK_LOW`` also
        covers inodes.
      - Hosts file - a run adds a missing ``tailscale_ip``. ``ssh_host`` may be an
        SSH command with a key, or an IPv6 address. The archive includes an example
        file.
      - Playbooks and modules - the playbooks work with any ``strategy``, and the
        archive lists the packages for an execution environment. The action group
        ``ringrift.p2p.node`` sets ``port`` for all modules, and ``orchestrator_service``
        has the new manager ``on_start``.
      - Reports - they are written beside the inventory, unless the working folder
        has an ``ansible.cfg`` or earlier reports. Findings are sorted by severity,
        and the next step addresses the known cause.
      - Speed - certain findings are printed as soon as a node responds. Workers that
        are down start while the run still waits for heartbeats, and runs wait less
        for frozen or unchanged nodes.
      - Undo - ``rollback`` also undoes the runs of other controllers, and ``-e p2p_run=0``
        undoes all runs. ``/etc/ringrift/undo.pyz`` restores a node without a controller.
      release_summary: A busy cluster is no longer mistaken for a broken one. Nodes
        that are working are not changed, however late they respond. Runs check GPUs
        and can send alerts. Playbooks and stored data of earlier releases keep working;
        see "Upgrade this collection" in ``docs/updating.md``.
      security_fixes:
      - Firewall - the rules of ``orchestrator_firewall`` did not load with nft 1.1.2
        or later, as in Debian 13, which left the ports open. Rules that nft rejects
        now fail the run before anything is changed.
    fragments:
    - 1.3.0.yml
    release_date: '2026-12-25'
  1.4.0:
    changes:
      bugfixes:
      - Alerts - a check that fails before its report now sends an alert. An alert
        resolves only when a check has seen the problem gone, and an error from the
        webhook no longer counts as a delivery.
      - Containers - a keeper that runs as a user other than root is now recognized,
        so a rollback stops it.
      - Controller - on macOS, runs crashed at about 35 nodes, and repaired nothing
        with a locale other than English. ``.DS_Store`` and ``._*`` files in a local
        source are ignored.
      - Diagnosis - what could not be checked is reported as unknown (``QUORUM_UNKNOWN``,
        ``GPU_UNKNOWN``), not as down. A leader that has just died no longer counts
        as connected, and ``--limit`` no longer changes how voters are counted. PyTorch
        and PySyncObj are found in more kinds of installation. A node that responds
        under the wrong name is reported even if it misses a probe.
      - Failed restarts - a node gets its previous orchestrator back even if ``systemctl``
        fails or the SSH connection is lost. A node that was started by hand gets
        a direct start of its previous command as a last resort. ``undo.pyz`` no longer
        stops a node that it can't restore. A slow start on an overloaded machine
        is no longer taken for a crash loop. An undo that loses power after its last
        file is finished by the next run, and a supervisor that could not be restored
        is reported.
      - Input - a ``status`` such as ``decommissioned`` or ``sold`` excludes the host.
        An unquoted ``orchestrator_revision`` such as ``1.10`` is rejected. ``ssh_host``
        may be an SSH command with any options. With ``su``, ``~`` in ``ringrift_path``
        is the home folder of the user who logs in.
      - Jobs - stopping the orchestrator's own service no longer kills jobs if the
        service has ``KillMode=control-group`` and starts the orchestrator through
        a wrapper or a supervisor.
      - Leader - a run that switches Raft off no longer stops halfway if Raft elects
        a second leader after the check.
      - Leaders - a cluster with an unmanaged preferred leader kept a second leader.
        Runs now disable Raft and remove ``RINGRIFT_IS_COORDINATOR`` there too, and
        no longer wait for a leader or a quorum that they can't restore.
      - Node files - a slow ``systemctl`` no longer makes a run overwrite the node's
        own unit. A power cut can no longer leave empty files, or a unit without its
        programs.
      - Output - after a ``rotate`` that was stopped, ``next`` prints ``rotate`` instead
        of ``stabilize``.
      - Repairs - a node in a crash loop is repaired even if the check sees it just
        after a start. A node that was skipped for its jobs is no longer reported
        as repaired while its orchestrator still runs with a coordinator flag from
        ``.env.local``.
      - Reports - they list killed jobs and edited source files, and say ``rolled
        back`` only if the previous orchestrator is running again.
      - Restarts - watchdogs were terminated on all nodes at once, which could stop
        their orchestrators and jobs. They are now suspended one node at a time, after
        the quorum and job checks. Voters that respond late restart one at a time,
        and a hung node that has recovered is not restarted.
      - Rollback - a rollback of only nodes that were disconnected before their repair
        no longer waits for them to connect, and no longer fails. A rollback that
        switches Raft on again does not wait for a single leader.
      - Upgrades - options and secrets that an earlier release added are no longer
        saved as the node's own command, and ``stabilize`` corrects ``/etc/ringrift/command``
        where they were. Containers that an earlier release set up get changed settings.
        ``/etc/ringrift/supervisorctl``, ``reports/latest`` in the working folder
        and the stage ``wanted`` work as before.
      major_changes:
      - Leaders - ``stabilize -e p2p_leader=<node>`` replaces a dead leader, or hands
        leadership back to an unmanaged one such as a Mac. The new finding ``LEADER_DOWN``
        proposes a replacement, and ``LEADER_UNMANAGED`` prints the commands for a
        Mac that acts as a second leader.
      - Protection - the new playbook ``protect``, or ``p2p_protect=true``, installs
        the keeper on healthy nodes without restarting them. The keeper restarts an
        orchestrator that has crashed or has not responded for ``orchestrator_hang_seconds``.
        Under the keeper, trainings survive ``systemctl restart`` and ``systemctl
        stop``. ``p2p_protect_by_restart=true`` also protects nodes that need a restart
        for it.
      - Supervisors - a supervisor that runs the orchestrator, such as ``p2p_supervisor.py``
        or a shell loop, is replaced when that node restarts. A rollback starts it
        again.
      minor_changes:
      - Alerts - a mute accepts lists of codes and nodes, inventory groups and patterns.
        The webhook file may contain comments. Messages say ``resolved:`` instead
        of ``over:``.
      - Demo - ``make demo`` works for any user who may use Docker, and where the
        host has no route to the containers, as with Docker Desktop.
      - Documentation - the manual was rewritten. It has a glossary, a reference for
        ``distributed_hosts.yaml``, and a sample report.
      - Findings - ``PORT_TAKEN``, ``START_LIMIT_HIT``, ``STATUS_UNREADABLE``, ``OVERLAY_OFFLINE``,
        ``TORCH_INCOMPATIBLE`` and ``TRAINING_KILLED`` are new. ``REMOTE_HEALER``
        lists all three of RingRift's healers.
      - Modules - ``orchestrator_service`` has the new options ``watchdogs``, ``end_duplicates``,
        ``unless_responding``, ``restore`` and ``on_failure``, ``hosts_file`` has
        ``preferred_leader``, and ``cluster_health`` has ``leader``. Action plugins
        no longer return ``skipped``, which ansible-core deprecates.
      - Output - the first line states the most severe fact, long lines wrap, and
        each finding is printed once. The result also appears with other stdout callbacks,
        and as the statistic ``p2p_summary``. The summary line ends with the new keys
        ``quorum_status``, ``unknown_nodes``, ``unknown_gpus`` and ``protected``.
        Many messages were reworded; finding codes are unchanged. In ``report.json``,
        a finding may have the new keys ``cause`` and ``problem``, a node the new
        key ``embedded``, and the run the new keys ``rotates`` and ``tag_options``.
      - Tags - ``stabilize``, ``plan`` and ``diagnose`` accept ``--tags`` and ``--skip-tags``
        with ``locks``, ``seeds``, ``gpu_roles``, ``relays`` and ``restart``.
      release_summary: A repair no longer stops a healthy orchestrator or a job through
        its watchdog. A cluster that is led by an unmanaged machine gets one leader,
        and one command replaces a dead leader. The new playbook ``protect`` lets
        nodes recover from crashes and hangs by themselves. Before you upgrade, read
        "Upgrade this collection" in ``docs/updating.md``.
    fragments:
    - 1.4.0.yml
    modules:
    - description: Make a follower forget a leader that no longer leads
      name: follow_leader
      namespace: ''
    - description: 'Step of the playbooks: watch a running orchestrator, and take
        over when it hangs or exits'
      name: orchestrator_watch
      namespace: ''
    release_date: '2026-12-27'
  1.5.0:
    changes:
      bugfixes:
      - A GPU counts as idle if only the orchestrator holds memory on it, it is not
        computing, and the leader lists no gauntlet for the node.
      - A Mac among the voters no longer blocks ``recover``, or a change of voters
        for which the other voters form a quorum.
      - A Mac that the nodes can't query is reported as ``LEADER_UNMANAGED`` if it
        acts as a second leader, even if no node follows it. A run only hands leadership
        back to it once it leads.
      - A check looks for locks at ``orchestrator_stale_lock_paths``.
      - A deployment from ``git`` or ``local`` skips a node if the check for local
        changes fails or times out.
      - A finding that two mutes cover is reported again when it gets worse.
      - A host with a name such as ``mbp-16gb`` or ``macmini`` is recognized as a
        Mac, and is not managed. Set its ``provider`` if it is not a Mac.
      - A hung voter is reported and repaired even if an unmanaged leader has already
        marked it as silent when the check begins.
      - A plan no longer shows a restart for a node on which it only clears the forced-leader
        flag. The plan of a recovery lists the leader last, as the run restarts it.
      - A recovery fails and names the machine if a lost voter comes back during the
        run. Its plan no longer says that it cannot restore quorum.
      - A restart or a reboot no longer makes new firewall rules permanent if no run
        has confirmed them.
      - A rotation that a pause, another run or an outdated plan stops leaves the
        secrets file unchanged.
      - A run does not rename and restart a machine that has the name of another managed
        member, unless it finds that member on another machine.
      - A run does not wait for a quorum that depends on a stopped voter in maintenance.
      - A run refuses ``p2p_gone`` before it edits the hosts file if too few of RingRift's
        voters would remain for their restarts.
      - A run refuses to leave the embedded orchestrator with fewer than three voters.
        A diagnosis no longer suggests swapping one of three RingRift voters while
        it is down, which the guard would block.
      - A run whose limit excludes the voters, such as ``-l vast``, reports ``HOSTS_FILE_OLDER``
        too if two voters or connected workers have a newer file, and leaves it in
        place.
      - A run whose limit excludes voters recognizes a second leader that Raft has
        elected, and no longer watches the leaders for minutes.
      - A support bundle masks the domain name in an ``ssh_host`` that also has a
        user or a port.
      - After an update or a setting has failed and was rolled back, the result no
        longer says that ``stabilize`` fixes the remaining ``CONFIG_DRIFT``.
      - Alerts - a message to Discord only counts as delivered once Discord has saved
        it.
      - Alerts and the filters work on a controller with Python 3.10.
      - An interpreter that fails to list its packages is a failed probe, and no longer
        counts as one without PyTorch or PySyncObj.
      - An unmanaged node that acts as leader is checked while the voters name another
        one.
      - An update or a rollback keeps unpushed commits in a branch ``ringrift-saved-<commit>``,
        if it moves the only branch that leads to them.
      - Checks - a heartbeat that arrives between the first check and the wait for
        heartbeats is no longer overlooked.
      - Clearing the forced-leader flag of a node without managed files no longer
        restarts the node and then fails.
      - Containers - a Hetzner, Lambda, Nebius or Vultr node without systemd starts
        its orchestrator from ``/root/onstart.sh`` by default.
      - Diagnosis - a check uses ``ansible_python_interpreter`` if it is set, instead
        of always ``/usr/bin/python3``.
      - Diagnosis - a cluster is no longer called healthy if a probe has failed (``PROBE_FAILED``).
        ``LOOP_BLOCKED`` is now detected on RingRift's orchestrator, and on an unmanaged
        leader, whose disk, memory and background loops are checked too.
      - Diagnosis - a node that has your own hosts file is no longer reported as ``HOSTS_FILE_SPREADING``
        by a run that edits that file. A proposed voter's uptime is now known on RingRift's
        orchestrator.
      - Diagnosis - read-only storage, a PyTorch that can't be imported, an empty
        ``CUDA_VISIBLE_DEVICES``, a broken virtual environment, an ``ExecStart`` without
        effect, leaked descriptors, runaway self-play, a node that is forced to lead
        between checks, an outdated public address, and variable files that Ansible
        ignores are reported. ``TRAINING_KILLED`` ignores self-play, and commands
        for the log name the file to which the orchestrator writes.
      - Edited seed lists don't count as local changes for a deployment from ``git``
        or ``local``.
      - Every Ansible command after ``next`` keeps ``-e p2p_hosts_file``, ``p2p_reports_directory``
        and the connection's variables.
      - Hosts file - a repair no longer gives a node an outdated file (``HOSTS_FILE_OLDER``),
        which gossip then spread to all nodes.
      - If jobs keep a rollback from restarting the leader that it restores, the current
        leader stays.
      - If the leader is down and the limit excludes voters, a run no longer proposes
        a GPU worker as the new leader.
      - Jobs - any long-lived descendant of the orchestrator counts as a job. A run
        that is cancelled or paused while it waits for a job no longer restarts the
        node afterwards. ``--check`` no longer promises that a training survives a
        run that changes the unit, and a comment in the unit no longer costs a training
        its protection.
      - Keeper - ``systemctl stop`` and ``restart`` work after ``protect``, whatever
        has started the orchestrator, and a rollback leaves no keeper running. Leaked
        pipes or one OOM kill no longer cost other trainings. An orchestrator with
        ``--host`` is probed at that address, and a script such as ``test_p2p_orchestrator.py``
        is not taken for one.
      - Keeper - a keeper that was suspended for some seconds no longer stops its
        orchestrator when it continues.
      - Keeper - a modified or deleted keeper or lock guard is now written again on
        a connected node too, without a restart.
      - Keeper - an orchestrator that starts slowly, and then listens on an address
        that the keeper does not know, is no longer killed as hung.
      - 'Leaders - every change of leader has the same checks, so an edit of ``preferred_leader``
        while the Mac leads and the rollback of a failover no longer end with two
        leaders. A leader that is stalled, or still writes its log on the controller,
        is not reported as down, and is not replaced. The failover proposes the node
        with ``role: standby_coordinator``. The command for a returned Mac fetches
        the current hosts file.'
      - Output - ``next`` keeps the run's ``-e`` settings, and no longer repeats a
        command that has made no progress. A saved plan is no longer refused because
        the leader, which it repairs, has changed.
      - Output - if several nodes restart, the terminal names each orchestrator that
        was killed because it did not stop.
      - Pausing or disabling a watchdog's unit spares a ``master_loop.py`` that the
        watchdog has started.
      - Provider roles - ``vast_user`` and the other ``<provider>_user`` settings
        take effect for a new orchestrator and for the embedded one.
      - Raft - a repair no longer waits more than five minutes if the voter that keeps
        Raft was its last leader.
      - Restarts - a crash, a hang or a reboot no longer starts settings that have
        never run, such as those left on a busy node or by a cancelled run. A job
        that has exited no longer blocks a restart, and a node in a crash loop with
        an earlier release's files is repaired by the first run.
      - Restarts - a run no longer kills an orchestrator after 100 seconds if ``orchestrator_stop_seconds``
        is higher.
      - Restarts - when the keeper restarts an orchestrator that is still starting,
        the run no longer waits 100 seconds for a shutdown that can't finish in that
        time. A run that restarts several nodes names those whose training the cluster
        may assign again.
      - Restarts - with RingRift's orchestrator, a leader that is down no longer starts
        last, and a hung voter restarts before the voters that need it. A repair or
        a rollback skips a voter that the guard would refuse to stop, and the diagnosis
        neither promises its repair nor proposes a failover to it. A restart continues
        a keeper that was suspended with its orchestrator.
      - Rollback - every node gets the restored hosts file. After a run that has reverted
        itself, the run before it is no longer undone. Watchdogs that another run
        has disabled stay disabled. A node that would become a second leader is skipped,
        and a skipped node is not counted as rolled back. A rollback whose limit covers
        only a part of a run keeps the hosts file, and one that may not restart a
        node reports that.
      - Rolling back a second ``protect`` no longer restarts an orchestrator that
        has run since before the first.
      - Seed probes that only time out on a connected node no longer cause a high
        ``SEEDS_UNREACHABLE``.
      - Settings - your own variables are no longer rejected because they resemble
        a setting that was added after 1.1.0. Runs no longer overwrite variables such
        as ``p2p_restart`` or ``p2p_outcome``. ``p2p_leader`` only moves the leader
        if it is set with ``-e``.
      - Tags - in your own playbook, ``--tags`` only chooses repairs with the new
        setting ``p2p_use_tags=true``. A role that you have tagged makes every repair
        again.
      - The limit on the memory for a node's response also applies on macOS.
      - The undo program warns, with a command, if it cannot restore the modification
        time of a hosts file.
      - Tokens - ``TOKEN_MISMATCH`` follows what the running processes do, including
        an unmanaged leader. To find out, a check sends one POST request for a path
        that does not exist. No run gives a node a token that the rest of the cluster
        does not use.
      - Updates - only requirements that the update adds or changes can block it,
        and the printed ``pip install`` names only those. Packages in ``~/.local``
        and in the orchestrator's ``PYTHONPATH`` count as installed.
      - With ``orchestrator_firewall``, healthy nodes that run RingRift's orchestrator
        allow a new member at once.
      - With ``p2p_protect``, the plan and ``UNPROTECTED`` say why a node with other
        work can't be protected.
      - '``DESCRIPTORS_LOW`` has the severity high once the descriptors have run out.
        ``HANG_RECOVERED``, and ``CRASH_RECOVERED`` after a lack of resources, have
        the severity medium for an hour.'
      - '``GPU_UNKNOWN`` has the severity high if ``nvidia-smi`` hangs, because a
        cluster with a failed probe is not healthy.'
      - '``LEADER_FORCED`` also reports a node that keeps making itself leader between
        checks.'
      - '``QUORUM_AT_RISK`` names the voters to bring back if they were removed from
        the hosts file while the nodes still count them.'
      - '``RESTART_LOOP`` is no longer reported after a reload because of crashes
        that systemd has counted long before.'
      - '``VOTERS_DIFFER`` prints the command that restarts a node whose files are
        already correct, instead of a ``stabilize`` that does nothing.'
      - '``cluster_health`` limits the time and the memory for a node''s response.'
      - '``make demo`` and the lab write their reports to ``.work/lab/reports``. In
        ``reports``, they counted as runs on your own cluster, which could keep a
        rollback of all runs from restoring your hosts file. If you have run the demo
        in your checkout, delete its runs from ``reports``.'
      - '``protect`` and forced restarts do not write a seed list that ``SEEDS_REFUSED``
        has refused.'
      - '``recover`` accepts a cluster of two voters, and lost voters of RingRift''s
        orchestrator whose entries were deleted from the hosts file.'
      - '``rollback`` restores the hosts file even if the folder of reports also has
        runs that edited another cluster''s hosts file.'
      - '``undo.pyz`` restores the original hosts file with an old date, so that gossip
        does not spread it.'
      major_changes:
      - Output - a diagnosis prints one line for each node, one block for each cause,
        and the outages of the last 24 hours. The verdict and ``next`` come last.
        The new playbook ``status`` prints only the nodes, and ``reports/latest/status.txt``
        has the latest table. The summary line is unchanged, and ``report.json`` only
        has new keys.
      - Restarts - a run confirms that every restarted node stays up, and otherwise
        rolls back all nodes with the same change. When code or settings change, no
        voter restarts until the first changed node has run for ``p2p_soak`` (120
        seconds).
      - Scheduled checks - the new playbook ``schedule`` installs the check with launchd
        or cron (``p2p_check_interval``). With ``p2p_heartbeat_url``, each check pings
        a dead man's switch.
      - Work - the new findings ``NO_WORK`` and ``WORK_STUCK`` report idle GPUs and
        hung jobs (``p2p_idle_limit``), trainings that run twice, nodes that the leader
        gives no work, a leader that holds back work or creates none, and work that
        waits, keeps failing or has no results. ``RECURRING_ERROR`` reports a part
        of an orchestrator that keeps failing, with the error from its log. A check
        that runs on the Mac that leads reads the leader's log too.
      minor_changes:
      - Alerts - a dead or stalled leader alerts at the first check, and a problem
        that keeps returning opens an alert. The daily message lists the outages and
        restarts of the last 24 hours. Seven days of checks are kept.
      - Crashes - the keeper records crashes, hangs, stalls and lost jobs. ``CRASH_RECOVERED``
        is new, ``RESTART_LOOP`` no longer needs systemd, and ``HANG_RECOVERED`` names
        the code that blocked. A loop that begins after a change leads to the rollback
        of that run. ``RESTART_LOOP`` also reports repeated restarts from outside.
      - Hosts file - the new playbook ``fetch_hosts_file`` takes a node's newer file,
        with a backup and the differences. The manual now links the file, and no longer
        advises a copy or a commit. A file whose hosts are all excluded causes a warning.
      - Keeper - ``KEEPER_OUTDATED`` reports the keeper or watcher of an earlier release.
        ``protect`` and ``p2p_protect_by_restart`` replace them without killing a
        training. In containers, ``/etc/ringrift/on-start stop`` and ``restart`` control
        the orchestrator.
      - Maintenance - ``p2p_maintenance`` and ``/etc/ringrift/maintenance`` are one
        switch. In maintenance no orchestrator is started, not even by ``systemctl
        restart``.
      - Modules - new options are ``content`` of ``hosts_file``; ``untested``, ``hosts_file``
        and the state ``synchronized`` of ``node_config``; ``busy_waited``, ``check_pause``,
        ``ended_pause``, ``ends_maintenance``, ``run``, ``service_files`` and ``restore.hosts_file``
        of ``orchestrator_service``; ``since`` of ``rival_managers``; and ``import_folders``
        and ``user_base`` of ``orchestrator_checkout`` and ``orchestrator_release``.
        ``node_info``, ``node_config`` and ``orchestrator_service`` have new results.
      - Remote healers - ``orchestrator_remote_healers=false`` switches them off on
        the leader, from its next start, and restarts nothing.
      - Reports - ``report.html`` has local times, formats commands, and shows the
        table of up to 30 nodes unfolded.
      - Restarts - ``-e p2p_force_restart=true`` restarts healthy nodes with the usual
        checks.
      - Rollback - the plan names the run that it undoes, and lists every change.
      - Seeds - ``SEED_DEAD`` has the severity low if the seed's node is not connected.
      - Speed - a repair no longer waits for new heartbeats if recent ones are known
        (``brief`` of ``node_info``). It does not wait for the cluster to settle if
        it has only repaired workers, or restarted nothing. The stable period of ``cluster_health``
        overlaps its wait for new heartbeats, and a leader that is out of reach costs
        fewer timeouts. The guard and a restarted node no longer wait for the cache
        of RingRift's ``/status``, and a diagnosis ends sooner if the leader is down
        (``brief_without_leader``). ``cluster_health``, ``follow_leader``, ``node_evidence``,
        ``orchestrator_checkout``, ``orchestrator_service``, ``orchestrator_watch``,
        ``restart_lease``, ``stale_locks``, and ``node_config`` without a ``secret``,
        start faster, and no longer log their calls to the node's syslog. What the
        last voter's restart has observed counts towards the stable period (``stable_before``
        and ``heartbeats_before`` of ``cluster_health``). Nodes whose files a run
        has written keep the collection's compiled code in ``/var/lib/ringrift-p2p/bytecode.cache``.
      - Speed - a repair of two leaders restarts Raft's leader last, and does not
        repeat the guard's window if the orchestrator can't transfer its leadership.
        The stable period passes while the followers adopt their leader (``health``
        of ``follow_leader``, ``earlier_rounds`` of ``cluster_health``). A check's
        probes of seeds no longer make RingRift's orchestrators scan their machines.
        A restarted voter does not wait for other followers to name the leader.
      - Updates - ``REVISION_SKEW`` reports an unmanaged leader that still runs the
        old code, with the command that updates and restarts it.
      release_summary: A check now notices work that stands still, crashes and stalls,
        and shows the cluster on one screen. A change that makes nodes crash is rolled
        back before it reaches the voters. ``docs/setup.md`` leads from a clone to
        a watched cluster. Before you upgrade, read "Upgrade this collection" in ``docs/updating.md``.
      security_fixes:
      - A check no longer runs code from the folders in an orchestrator's ``PYTHONPATH``
        to read package versions. If root owned the orchestrator's code and interpreter,
        a local user who controlled such a folder could become root.
      - A local user's process on the orchestrator's port no longer gets the token,
        and its command is not saved for a service of another user. If a run skips
        a node for this reason, although that user should run the orchestrator, set
        ``orchestrator_user`` for the node.
    fragments:
    - 1.5.0.yml
    modules:
    - description: 'Step of the playbooks: describe the scheduled check'
      name: check_schedule
      namespace: ''
    - description: 'Step of the playbooks: describe the nodes in one table'
      name: cluster_status
      namespace: ''
    - description: 'Step of the playbooks: confirm that a restarted orchestrator has
        stayed up'
      name: confirm_node
      namespace: ''
    - description: 'Step of the playbooks: check that an orchestrator process still
        runs'
      name: orchestrator_alive
      namespace: ''
    - description: 'Step of the playbooks: revert this run''s change on a node'
      name: revert_node
      namespace: ''
    plugins:
      lookup:
      - description: Get the tags for the tasks of the collection's playbooks
        name: repair_tags
        namespace: null
    release_date: '2027-01-03'
