ancestor: null
releases:
  1.0.0:
    changes:
      release_summary: The first release. It diagnoses and repairs a cluster that
        ``distributed_hosts.yaml`` describes.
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
      - '``p2p_disk_limit_percent`` is the used share of a disk, ``preferred_leader``
        and ``coordinator_nodes`` replace ``p2p_coordinators``, and the embedded orchestrator
        needs a token.'
      major_changes:
      - Machines - a run can change the voters, retire a machine (``p2p_gone``), and
        leave a node in maintenance (``p2p_maintenance``).
      - Playbooks - ``plan``, ``pause``, ``resume``, ``recover``, ``rotate`` and ``bundle``
        are new.
      - Updates - ``orchestrator_update`` updates the nodes' git checkouts, and ``rollback``
        restores the previous revision.
      release_summary: Runs can be planned, paused and undone. This release removed
        parts of the interface of 1.0.0 and deleted its backups on nodes, so upgrade
        from 1.0.0 to 1.2.0 or later directly.
      security_fixes:
      - Secrets no longer reach a node's syslog, root acts in a user's folder with
        that user's permissions, and the embedded orchestrator signs its requests.
        Its user could become root in a container.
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
      - Jobs - a run checks for jobs before each stop and start, and skips a node
        that stays busy.
      - Leaders - a run disables Raft where it elects a second leader, and no longer
        creates one with ``--limit``.
      deprecated_features:
      - All filters and lookups are deprecated, and so is the role option ``orchestrator_provider``.
      - The stages ``diagnose`` and ``rollback`` of the role ``p2p`` are deprecated,
        and so are ``wanted``, ``install``, ``deploy`` and ``configure`` of the other
        roles.
      - 'These module options are deprecated: ``placement`` of ``bootstrap_seeds``;
        ``token_file`` of ``cluster_health``; ``files[].disable_as`` of ``node_config``,
        and its ``files[].block`` without ``files[].on_start``; ``process_pattern``
        of ``orchestrator_processes`` and ``stale_locks``; ``report``, ``directory``
        and ``audit`` of ``run_report``; the states ``held`` and ``released`` of ``rival_managers``.'
      major_changes:
      - Failed workers - a worker that can't be started no longer stops the repair
        of the others.
      - systemd - RingRift's software keeps its own unit, and a run adds one drop-in.
      release_summary: Repairs no longer restart healthy nodes or kill trainings.
        Playbooks and stored data of 1.0.0 work again.
    fragments:
    - 1.2.0.yml
    release_date: '2026-12-22'
  1.3.0:
    changes:
      bugfixes:
      - Restarts - working nodes are no longer restarted because they respond late.
      - Token - a run without ``orchestrator_cluster_token`` no longer removes the
        token that an earlier run has set.
      major_changes:
      - Alerts - ``p2p_notify`` sends a message to Slack, Mattermost or Discord.
      - Containers - RingRift's software keeps its original command, and trainings
        survive restarts.
      - Undo - ``rollback -e p2p_run=0`` undoes all runs, and ``/etc/ringrift/undo.pyz``
        restores a node without a controller.
      release_summary: A busy cluster is no longer mistaken for a broken one. Checks
        cover GPUs, and can send alerts.
      security_fixes:
      - The rules of ``orchestrator_firewall`` did not load with nft 1.1.2 or later,
        which left the ports open.
    fragments:
    - 1.3.0.yml
    release_date: '2026-12-25'
  1.4.0:
    changes:
      bugfixes:
      - Controller - runs work on macOS with many nodes, and with any locale.
      - Diagnosis - what could not be checked is reported as unknown, not as down.
        A check that fails sends an alert.
      - Restarts - pausing a watchdog no longer stops a healthy orchestrator or a
        job, and a node whose restart fails gets its previous orchestrator back.
      major_changes:
      - Leaders - ``p2p_leader`` replaces a dead leader, or hands leadership back
        to a Mac.
      - Protection - the playbook ``protect`` installs the keeper on healthy nodes,
        without a restart.
      - Tags - ``--tags`` and ``--skip-tags`` choose repairs.
      release_summary: Nodes recover from crashes and hangs by themselves, and one
        command replaces a dead leader.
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
      - Hosts file - a repair no longer gives a node an outdated file, which then
        spread to all nodes.
      - Keeper - ``systemctl stop`` and ``restart`` work after ``protect``, and a
        slow start is no longer taken for a hang.
      - Leaders - every change of leader has the same checks, so an edit of ``preferred_leader``
        or the rollback of a failover no longer ends with two leaders.
      - Rollback - it undoes exactly the requested runs, and skips a node that would
        become a second leader.
      - Updates - only packages that an update adds or changes can block it.
      major_changes:
      - Maintenance - ``/etc/ringrift/maintenance`` now keeps the orchestrator from
        being started. It only suspended hang detection before.
      - Output - a diagnosis fits on one screen, and ends with the verdict and ``next``.
        The playbook ``status`` lists the nodes.
      - Restarts - a run confirms that restarted nodes stay up (``p2p_soak``). A crash
        no longer starts settings that have never run.
      - Scheduled checks - the playbook ``schedule`` installs the check, and ``p2p_heartbeat_url``
        pings a dead man's switch.
      - Work - ``NO_WORK``, ``WORK_STUCK`` and ``RECURRING_ERROR`` report idle GPUs,
        stuck work and repeated errors.
      minor_changes:
      - The playbook ``fetch_hosts_file`` and the settings ``p2p_force_restart``,
        ``p2p_use_tags`` and ``orchestrator_remote_healers`` are new. Repairs are
        faster.
      release_summary: A check notices work that stands still, crashes and stalls.
        A change that makes nodes crash is rolled back.
      security_fixes:
      - A check no longer runs code from the folders in an orchestrator's ``PYTHONPATH``,
        which could make a local user root.
      - A local user's process on the orchestrator's port no longer gets the token.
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
  1.6.0:
    changes:
      bugfixes:
      - Alerts - they are sent even if the controller's disk is full, and a deleted
        log no longer resolves its errors.
      - Checks - they send the leader fewer requests, and one slow response no longer
        prolongs the wait for heartbeats. ``TRAINING_KILLED`` recognizes a command
        line that RingRift has cut off.
      - GPU roles - a node that was marked as coordinator gets trainings after its
        repair. The run restarts a managed leader for that, and prints the command
        for a Mac.
      - Hosts file - an old copy never gets a new date, so a reverted update can't
        overwrite your edit. ``fetch_hosts_file`` refuses a file that is older than
        yours.
      - Leaders - a leader that only lets connections time out is no longer replaced,
        because it may be stalled. If its machine is off, confirm that with ``p2p_switched_off``.
      - Protection - ``protect`` no longer skips a node because its path was masked
        as a password.
      - Rollback - repeating an interrupted rollback finishes it, instead of undoing
        one more run. A rollback no longer restarts an orchestrator that never ran
        the collection's files.
      major_changes:
      - Causes - findings, alerts and mutes work by cause, such as ``NO_WORK.idle_gpu``,
        so one problem no longer hides another under the same code. A new cause or
        a higher severity sends a message. ``report.json`` has ``cause_name``.
      - Jobs - ``p2p_busy=keep_trainings`` gives up self-play, but never a training.
        The documented repair and update use it, and ``next`` adds it where only self-play
        is in the way.
      - Verdict - every output states what was not checked, and the hours without
        a check. ``report.json`` has ``verdict``, ``coverage`` and ``next``, and the
        summary line ends with ``verdict``.
      - Work - a check asks whether the leader accepts a worker's requests, whether
        it receives the worker's models, and whether self-play writes games. These
        outcomes decide what alerts. A logged error is minor by itself.
      minor_changes:
      - Documentation - the manual is half as long, and ``docs/assistant.md`` has
        instructions for an assistant.
      - Maintenance - a node that is down under an empty maintenance file sends an
        alert.
      - Output - a repair prints only its causes, its plan, its changes and the verdict.
        ``next`` continues what you are doing, and never ends a pause. The run after
        a killed one reports that.
      - Scheduled checks - ``schedule`` runs the check once in the scheduler's environment,
        and fails with the reason. It comments out your own cron line for the check.
        Reports without news are deleted after a day, also without a webhook.
      - Stored files - ``told.json`` has format 2, and open alerts carry over. Nodes
        no longer use ``/var/lib/ringrift-p2p/bytecode.cache``.
      - Tailscale - a check reports a node whose Tailscale carries no traffic, instead
        of restarting its orchestrator, and warns before the Mac's key expires.
      - Updates - every update soaks, on its first node and on its first voter. A
        failed update quotes the exception, and a preview meets the same obstacles
        in git as the run.
      - Work - a check no longer reports single errors in a log, a training that runs
        twice, work on a node whose entry disables it, or one hung self-play job among
        working ones. Several other causes are only reported once they have left a
        GPU without work.
      release_summary: Repairs and updates reach GPUs that are at work. Every cause
        has its own name and alert, and a cluster is only called healthy if all of
        it was checked. Before you upgrade, read ``docs/reference/upgrading.md``.
      security_fixes:
      - A webhook URL in a log is masked in reports and support bundles, and so are
        the secrets in ``.env.local``.
    fragments:
    - 1.6.0.yml
    release_date: '2027-01-04'
