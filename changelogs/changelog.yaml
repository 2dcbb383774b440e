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
      breaking_changes:
      - If a node keeps an option or a variable that you have removed, delete it from
        ``/etc/ringrift/command``.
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
      breaking_changes:
      - Compare each ``status`` in the hosts file with the words that exclude a host,
        which ``docs/reference/hosts-file.md`` lists.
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
      breaking_changes:
      - Delete forgotten maintenance files, because nothing starts the orchestrator
        while one exists. ``ansible p2p -b -m command -a 'find /etc/ringrift -name
        maintenance'`` lists them.
      - If a host has a name such as ``mbp-16gb`` and is no Mac, set its ``provider``.
      - Run ``protect``. An old keeper may ignore maintenance until it is replaced
        (``KEEPER_OUTDATED``).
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
      breaking_changes:
      - If you have a scheduled check, run ``schedule`` again.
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
        it was checked. Before you upgrade, read the porting guide below.
      security_fixes:
      - A webhook URL in a log is masked in reports and support bundles, and so are
        the secrets in ``.env.local``.
    fragments:
    - 1.6.0.yml
    release_date: '2027-01-04'
  1.7.0:
    changes:
      breaking_changes:
      - If a diagnosis reports ``CHECKOUT_DIFFERS.mixed``, run ``update``. Don't commit
        those files.
      bugfixes:
      - A diagnosis only blames a change if most comparable nodes fail with it.
      - A gauntlet runs inside the orchestrator, and now delays a planned restart
        like any other job.
      - A gauntlet that runs for over an hour, and a job in tmux, count as work in
        the diagnosis.
      - A job in tmux or screen counts as at risk if a start of the orchestrator would
        kill its session. Other jobs of users delay nothing.
      - A limit that selects no managed node is explained.
      - A minor finding, such as a disk at 86%, is no longer blamed for a failed start,
        and no longer replaces a severe finding in the output.
      - A mute with an error is ignored with a warning. It used to stop all checks
        and repairs.
      - A node that a rollback skips stays as it was, so that a later rollback can
        finish.
      - A node that has gone down and returned three times no longer stays down without
        an alert.
      - A probe that timed out no longer invalidates a saved plan.
      - A rollback with ``p2p_run`` also undoes all later runs, on every node. The
        ``undo`` of an update in several runs undoes all of them.
      - A run refuses a typed ``orchestrator_revision`` without an update, a guess
        such as ``p2p_update``, a misspelt node after ``-l``, and ``p2p_maintenance=<node>``.
        It warns about other typed names that have no effect.
      - A run that was refused no longer erases what earlier checks have tracked,
        such as idle GPUs and the hosts that the leader knows. A machine that was
        added after such a run counted as healthy, although the leader refused it
        all work.
      - A test or another program with ``p2p_orchestrator`` in its command line no
        longer counts as the Mac's orchestrator, or blocks a failover.
      - After a rollback, ``next`` reports a Mac that still runs the commit that was
        rolled back.
      - An orchestrator that keeps receiving SIGTERM is no longer said to crash. The
        new cause ``RESTART_LOOP.terminated`` names the remote healers.
      - An update judges its commit by all nodes that have it. No voter gets it before
        a worker, or after most of the nodes that have it have crashed.
      - An update, a rollback and ``undo.pyz`` work in a checkout in which root has
        fetched or pulled, and verify the files before the restart. A node could restart
        on a mix of two commits.
      - Ctrl-C during a change of leader no longer leaves two leaders.
      - If a node is on Tailscale but the hosts file lacks its ``tailscale_ip``, the
        run that writes the address also uses it. The node no longer counts as not
        on Tailscale, and no longer advertises a public address that NAT blocks.
      - If sudo hangs on a node, the advice covers the node's host name and its DNS
        server.
      - If the first node of an update may be skipped for its jobs, the next one also
        restarts alone.
      - If the leader crashes at each start, the new cause ``LEADER_DOWN.crashes``
        quotes the error, and advises no restart.
      - In ``report.json``, ``history.activity`` has the keys ``false_load``, ``leaderless``
        and ``process_errors`` again. They are always empty.
      - On the leader's Mac, ``NO_WORK.refused`` is also reported if the leader's
        log shows that it rejects a node as unknown.
      - Runs ignore ``RemoteCommand``, ``RequestTTY`` and port forwards in ``~/.ssh/config``.
        To keep a forward, add ``-o ClearAllForwardings=no`` to ``ansible_ssh_common_args``.
      - The commands for a Mac no longer run ``launchctl unload`` and ``load``, which
        could leave the leader off, and could restart the orchestrator of another
        Mac.
      - The filters ``cluster_report_markdown`` and ``cluster_report_lines`` accept
        the reports of all earlier releases again.
      - The hosts file only names a new leader once that has taken over.
      - The plan only says that no training is at risk if that is true. With ``p2p_busy_wait=0``,
        a preview shows the nodes that would be skipped.
      - Under the keeper, a planned restart now waits until a training has ended and
        its model is handed over, or skips the node. The training used to survive,
        but its model did not reach the leader. A failover, a rollback and the repair
        of a broken node still go ahead.
      - Undoing an update no longer restores the newer commit's version of a file
        whose seed list the collection has edited.
      - While the voters have a newer hosts file, neither ``rollback`` nor ``p2p_gone``
        nor ``recover`` writes it.
      - diagnose - ``NO_WORK.refused`` is also reported if the leader has restarted
        shortly before the hosts file was edited.
      - diagnose - a finding about failed work stays until that work succeeds. A busy
        GPU, a restart or deleted queue items no longer resolve it.
      - diagnose - a slow ``/models/inventory`` no longer hides the leader's queue
        (``NO_WORK.models_unknown``).
      - diagnose - healthy trainings no longer raise ``WORK_STUCK.no_results``. That
        cause and ``NO_WORK.no_games`` are no longer reported, and stay valid in mutes.
        ``history.activity.deliveries`` in ``report.json`` is always empty, and ``observation.games_unchanged_since``
        is always null.
      major_changes:
      - An alert has the node, the cause, since when, the evidence, and a command
        that changes nothing. It is sent once a problem has lasted. Briefer episodes
        go into the daily message, which also gives the GPU hours that were worked
        and lost, and each lasting medium finding.
      - The playbook ``uninstall`` removes the collection from the nodes, and the
        scheduled check. Each node keeps its code and its hosts file.
      - The playbooks ``setup``, ``update`` and ``restart`` each do one task. They
        give up self-play, and skip a node with any other job at once. With ``p2p_busy_wait``,
        they wait for such nodes without a lease, and continue on each that becomes
        free.
      minor_changes:
      - A check reports a checkout whose files are a mix of two commits, or have been
        edited (``CHECKOUT_DIFFERS``). An update repairs the former.
      - A disk is reported from 70 percent, with the sizes of its logs, games and
        checkpoints.
      - A disk without a free inode is the severe cause ``DISK_LOW.no_inodes``.
      - A hosts file of more than 2 MiB is refused at once.
      - A node whose own supervisor runs the orchestrator is no longer reported as
        a fault.
      - A refusal prints only its reason and the way out.
      - A run states whether it has fulfilled its request, in its last lines, as ``result``
        in ``report.json``, and as ``result=`` at the end of the summary line.
      - A run that edits the hosts file gives it to every node that it can reach,
        as its last step.
      - A run that waits for a job says which one, and gives no estimate.
      - Every plan names each change of commit, and each node that ends up stopped.
      - Minor findings stay on the line ``minor``, and are no longer the next step
        of a healthy cluster.
      - The HTML report shows each node's week, instead of the chart of 30 runs.
      - The commands after ``next`` and ``undo`` repeat the whole request, pin the
        commit and the run, and spell playbooks as you did.
      - The plan lists the nodes whose jobs delay a restart under ``later``, and each
        result that an urgent restart gives up under ``at risk``. ``report.json``
        has the same in ``work.delayed``, ``work.at_risk`` and ``work.lost``.
      - With ``orchestrator_update``, ``orchestrator_revision`` accepts the short
        commit ID that the table of nodes shows.
      - '``report.json`` has the kind of each change in ``change_kinds``. Changes
        that a playbook passes to the filter ``cluster_report`` have no kind, so ``cluster_report_lines``
        prints them in full.'
      - '``restart``, ``update`` and ``setup`` playbooks - on the Mac that is the
        controller, they also restart that Mac''s orchestrator, after the nodes. ``restart
        -l <mac>`` gives it the role that the cluster''s hosts file prescribes, and
        ``update`` fast-forwards its checkout if that is clean and on the requested
        branch. The other playbooks never change a Mac, and name these commands instead
        of a line of shell.'
      - diagnose - a lost model is found by comparing the worker's files with the
        leader's, so a crash and a training that outlasts its claim are covered. The
        finding has a command that copies the model to a new file on the leader, and
        queues it for evaluation.
      - diagnose - each GPU is evaluated by its own trainings (``NO_WORK.trainings_fail``,
        ``NO_WORK.no_training``), and a training on a node without a GPU is reported
        (``NO_WORK.trains_without_gpu``).
      - node_info - return the kind of each failed request in ``health_error_kind``,
        and in ``error_kind`` of the views and candidates. The diagnosis reads these
        instead of the messages, and treats an error without a kind as unknown.
      - orchestrator_service - add the options ``urgent`` and ``assumed_jobs``, and
        the results ``awaited_jobs`` and ``lost_jobs``.
      release_summary: Each task is one playbook, which ends with its result and also
        does the Mac's part. A planned restart keeps a training's model, and the chat
        gives the cause of a problem and its cost. Before you upgrade, read the porting
        guide below.
    fragments:
    - 1.7.0-busy.yml
    - 1.7.0-chat.yml
    - 1.7.0-kinds.yml
    - 1.7.0-mac.yml
    - 1.7.0-models.yml
    - 1.7.0-real.yml
    - 1.7.0-tasks.yml
    - 1.7.0-upkeep.yml
    modules:
    - description: 'Step of the playbooks: wait for a node''s jobs, and continue the
        task there'
      name: await_jobs
      namespace: ''
    - description: 'Step of the playbooks: create the settings file, or remove the
        scheduled check'
      name: controller_setup
      namespace: ''
    - description: 'Step of the playbooks: report the jobs that delay a restart'
      name: orchestrator_busy
      namespace: ''
    - description: 'Step of the playbooks: check that there are nodes to work on'
      name: preflight
      namespace: ''
    - description: 'Step of the playbooks: restart the orchestrator of the Mac that
        is the controller'
      name: restart_mac
      namespace: ''
    plugins:
      lookup:
      - description: 'Step of the playbooks: get the hosts that a run checks'
        name: run_hosts
        namespace: null
    release_date: '2027-01-04'
  2.0.0:
    changes:
      breaking_changes:
      - A container loses ``/etc/ringrift/supervisorctl`` when a run next rewrites
        its files. Use ``/etc/ringrift/on-start``.
      - A member without an orchestrator counts as disconnected, and alerts. Only
        maintenance takes a node out of the count.
      - A name with look-alike letters or leading zeros, such as ``alpha-l`` or ``alpha-01``
        for ``alpha-1``, is no longer corrected. The run names the place and suggests
        the name. Type that name instead.
      - A planned restart skips a voter unless more than half of the voters stay up.
        Repair the other voters first.
      - A repair fails while a GPU node can't connect to the leader's port (``NO_WORK.leader_unreachable``).
        Give the node a route to the leader, or put it into maintenance.
      - A saved plan binds only which nodes are restarted, their commit, the edits
        of the hosts file, and the kinds of result that may be lost. A run follows
        it if it would do that or less. The plan no longer binds ``-l`` or settings,
        so keep them on the command line.
      - A support bundle masks addresses. To keep them, pass ``-e p2p_mask_addresses=false``.
      - Each task has one spelling, which is its playbook. The settings ``orchestrator_update``,
        ``p2p_force_restart``, ``p2p_protect`` and ``p2p_protect_by_restart`` skipped
        the Mac, and are now refused. Run or import ``update``, ``restart`` or ``setup``
        instead. To restart nothing, use ``protect``.
      - Every playbook refuses a name after ``-e`` or ``-l`` that it does not know,
        a variable that resembles a setting, and an invalid value of any setting.
        Correct or remove the name that the error prints. Your own playbook keeps
        its own variables.
      - Findings - ``NO_WORK.model_missing`` is of high severity, and replaces ``NO_WORK.models_missing``.
        Rename the latter in your mutes.
      - In ``report.json``, ``run.request`` replaces the keys ``task``, ``protects``,
        ``recovers``, ``rotates``, ``leader``, ``gone``, ``survivors``, ``options``
        and ``tag_options`` of ``run``. Read them from there.
      - In the modules' paths on a node, ``~`` is the home of the user who logs in,
        also under ``become``. For root's home, write ``/root``. ``stale_locks`` fails
        if the checkout does not exist.
      - In the result of ``node_info``, ``results`` replaces ``failed`` and ``last_failed_age``
        of each type of work. Count its entries that have an ``error``.
      - Mac - ``stabilize`` on the Mac restarts its orchestrator last if a repair
        needs that, and if the restart loads no other code. To prevent it, pass ``-l``
        without the Mac.
      - Settings - all playbooks default to ``p2p_busy=keep_trainings`` and ``p2p_busy_wait=360``,
        and ``setup`` no longer stores these settings. Delete both lines from ``group_vars/p2p.yml``.
        To keep waiting for self-play, set ``p2p_busy`` to ``wait``.
      - The embedded orchestrator is removed, so no run can put an imitation on a
        GPU machine. A node that still has it is reported as ``EMBEDDED_ORCHESTRATOR``
        and skipped. Run ``uninstall`` on that node. To install RingRift there, run
        ``stabilize`` with ``-l``, and with ``orchestrator_repository`` if no other
        node has RingRift.
      - The file ``plan.json`` has format 2, and a plan of an earlier release is refused.
        Repeat the preview. If a program reads ``premises``, use its new keys ``restarts``,
        ``commits``, ``edits`` and ``losses``.
      - The hosts file is parsed exactly as RingRift parses it, so a tab outside quotes
        and comments is refused with its line. Replace it by a space.
      - The module ``orchestrator_processes`` is removed. Run ``stabilize``, which
        stops duplicates after checking quorum and jobs.
      - The modules that were steps of the playbooks, such as ``begin``, ``run_report``
        and ``support_bundle``, are merged into ``run_step`` and ``node_step``. Run
        the playbooks instead.
      - The reports folder becomes private, once, and ignores itself in git. If other
        users read it, give them access again afterwards.
      - The targets ``matrix-short``, ``chaos-short``, ``regressions``, ``sequences-mutants``
        and ``power-cuts`` of ``make`` are removed. Use ``matrix SHORT=1``, ``chaos
        SHORT=1``, ``mutation`` and ``unit``.
      - The task files of the role ``p2p`` are private. Instead of calling one with
        ``tasks_from``, import one of the collection's playbooks, or apply the role
        ``orchestrator``.
      - The variables with a step's result, such as ``p2p_restarted``, ``p2p_failed``
        and ``orchestrator_configured``, are no longer set. Read ``changes`` in ``report.json``.
      - '``games_unchanged_since`` in the result of ``node_info``, and ``deliveries``,
        ``false_load``, ``leaderless`` and ``process_errors`` in ``history.activity``
        of ``report.json`` are removed. Stop reading them. They were always empty.'
      - '``orchestrator_source: embedded``, ``orchestrator_election_password``, ``orchestrator_watchdog_seconds``,
        ``p2p_secrets_file`` and ``p2p_rotation`` are refused. Delete them. They only
        applied to the embedded orchestrator. Its file in ``.secrets/`` is no longer
        read, and is left where it is.'
      - '``p2p_disk_limit_percent`` is always the used percentage, for space and inodes,
        and its default is 70. If you have set it to 50 or less, write 100 minus that
        value.'
      - '``rollback`` and ``uninstall`` wait for the trainings and gauntlets of working
        nodes. Pass ``-e p2p_busy=restart`` to give them up.'
      - '``uninstall`` refuses a removal that would bring a second leader back. Make
        the edit that it names, and run it again.'
      bugfixes:
      - A leader that has recovered from a crash loop is no longer reported as crashing.
      - A plan lists the missing models that the run would copy, and no longer says
        that there is nothing to do.
      - A planned restart of a voter needs a quorum of other voters. A failover, the
        repair of a broken voter, a change of voters, and a list of one or two voters
        still only need two.
      - A playbook that imports two tasks, such as ``update`` and ``restart``, no
        longer mixes the results of their runs.
      - A preview no longer predicts that the run stops because SSH fails to a voter
        that still sends heartbeats.
      - A provider's role no longer rewrites the files that ``stabilize`` has written,
        because its defaults do not count as your settings.
      - A removal skips a node that has just crashed if nothing else would restart
        its orchestrator.
      - A run no longer makes a node advertise a public address that it has found
        to be wrong, which could cut the node off. The node advertises its Tailscale
        address instead, or else one that its orchestrator chooses.
      - A run with an older hosts file no longer changes who leads, and ``next`` gives
        the command that ends a split.
      - A second use of a role in one playbook checks the nodes again.
      - After a diagnosis, ``next`` no longer repeats a setting that the repair would
        refuse.
      - After a refusal that the operator has to resolve, ``next`` has no command.
        Its sentence has the command to run afterwards.
      - After a task that has missed a node or was refused, ``next`` is about that
        obstacle, and no longer about another node's finding.
      - An interrupted run no longer leaves new files on a node that it was going
        to skip for its jobs, if the node could not keep them.
      - Control characters in a node's paths and names are escaped in printed commands.
      - Failover - if the new leader's jobs prevent its restart, ``next`` prints the
        command that gives them up.
      - In your own playbook, ``diagnose`` no longer reads the results of an earlier
        run.
      - In your own playbook, a role no longer prints an ignored error about a missing
        attribute ``asked``.
      - Keeper - a node whose keeper has lost its files no longer counts as protected,
        and ``setup`` repairs it.
      - Long wait - a node whose orchestrator has stopped no longer counts as updated.
      - Mac - a restart validates the agent's file, enables its label, and loads the
        file again, so a correction takes effect. The scheduled check's label is enabled
        too.
      - Mac - an error of ``launchctl`` or an agent that does not parse is reported,
        and no longer counts as a missing agent.
      - Mac - no Ansible worker calls the resolver, which could crash it.
      - Models - the remedy for a missing model no longer queues its copy for evaluation,
        where RingRift rated another model in its name.
      - Rollback - a node whose preview fails no longer stops the others, and the
        next rollback tries it again. A rollback with ``-l`` no longer discards the
        rest of an interrupted one.
      - The ``next`` of a preview is no longer refused because self-play has started,
        or because something else has changed that adds nothing to the run.
      - The daily message no longer says to watch a fault that a run has fixed.
      - The firewall no longer needs a public address for a member that dials over
        Tailscale.
      - The last line of a chat message counts the working GPUs as the screen does.
      - The playbook ``protect.yml`` no longer says that it is done while nodes that
        need a repair, or can't be reached, are unprotected.
      - Time without a check no longer confirms a problem, adds to the length of an
        outage, or counts against the worked GPU hours.
      - Undo - the command after an update's ``undo`` no longer goes back two commits,
        and no longer reverses a failover or a retirement between the update's runs.
      - Update - the disk space is checked first, and a failed switch of the code
        restores the previous commit. A failed update no longer claims changes that
        it has discarded.
      major_changes:
      - Jobs - a run cordons the GPU nodes that it will restart, so that they claim
        no new work. It no longer waits for a training that RingRift has abandoned
        or pushed, if the keeper holds it.
      - Models - ``stabilize`` copies the finished models that the leader lacks to
        ``models/recovered_*`` on its machine.
      - '``stabilize``, ``setup`` and the roles install RingRift on an empty machine,
        from the repository and the commit of the other nodes. Its virtual environment
        uses the machine''s own PyTorch. A node that has lost its checkout is only
        installed again if ``-l`` names it, or if its address has changed.'
      minor_changes:
      - A diagnosis suggests a voter for a failover before any other node.
      - A leader that is not a voter is reported as ``LEADER_NOT_VOTER``, with an
        odd list of voters that includes it.
      - A restart of working nodes into an untried commit goes to one worker first,
        also after a ``git pull`` on the nodes.
      - A self-play job that has saved no games for six hours counts as hung, and
        a node alerts once half of its self-play jobs hang.
      - A set-up, a protection, an update, a restart, a rollback or a removal that
        misses a node or is interrupted is remembered, and so is an update or a restart
        that misses the Mac. Later runs show it in the line ``task`` and in ``run.open_tasks``,
        and ``next`` offers it after any severe finding, without ``p2p_busy=restart``.
      - An alert quotes the last lines of a failed job, with the file and line of
        its traceback. Its command searches the log for that entry.
      - Findings - ``NO_WORK.training_abandoned`` reports that RingRift stops waiting
        for trainings after 300 s, and ``NO_WORK.training_pushed`` that the leader
        pushes trainings. ``NO_WORK.model_stranded`` lists their models.
      - Findings - ``REVISION_SKEW.mac_updates_itself`` reports a Mac whose start
        pulls new commits. ``REMOTE_HEALER`` reads the Mac's agent.
      - Handing leadership to or from the Mac is one run on that Mac, with ``restart.yml
        -l <mac> -e p2p_leader=<name>`` or ``stabilize.yml -e p2p_leader=<name>``.
        The new leader restarts first, and the former one right after it.
      - Long wait - the Mac's restart and the removal of the scheduled check follow
        it, and it starts nothing after its deadline.
      - Mac - an update names the other programs of the checkout that still run the
        old code, such as ``master_loop.py``.
      - The HTML report counts the causes that it lists, and its week is easier to
        read on a phone.
      - The list of findings no longer repeats the remedies. Each report has them,
        with the commands for its nodes.
      - The manual installs Ansible into ``.ansible-venv`` in the clone. An existing
        ``~/ansible`` keeps working.
      - The module ``node_info`` has the option ``leaders``.
      - The verdict is ``partial`` while a GPU is idle although work waits, unless
        a recent check has seen it working.
      - Work alerts once half of it fails, by type, node and board, even if some of
        it succeeds (``WORK_STUCK.fails_on_node``, ``WORK_STUCK.board_fails``, ``WORK_STUCK.no_data``).
      - Workers that are down now start after the wait for other nodes' heartbeats,
        and no longer during it.
      - '``stabilize`` has the stages Observe, Prepare, Restart, Verify and Report.
        It prepares each node with the role of its provider, and no node waits for
        another one during that stage.'
      - '``uninstall`` names each node that keeps the collection, including one that
        is ``offline``.'
      release_summary: Each task has one spelling, its playbook, and the defaults
        protect trainings and leadership without further settings. The interfaces
        that were kept for playbooks of earlier releases are removed. What any release
        has stored still opens, and the upgrade restarts no node. Before you upgrade,
        read the porting guide below.
      removed_features:
      - All filters, and the lookups ``orchestrator_release`` and ``orchestrator_source``.
        Import the collection's playbooks, or apply its roles.
      - The module ``orchestrator_bundle``, the option ``launcher`` of ``orchestrator_release``,
        and the option ``spares_jobs`` of ``orchestrator_service`` and ``orchestrator_busy``.
        Delete them from your playbooks.
      - The options ``process_pattern`` of ``stale_locks``, ``placement`` of ``bootstrap_seeds``,
        ``token_file`` of ``cluster_health``, and ``pythonpath`` of ``orchestrator_checkout``.
        Delete them.
      - The options ``report``, ``directory`` and ``audit`` of ``run_report``. Use
        the stage ``report``.
      - The playbook ``rotate``, which only worked with the embedded orchestrator.
        To replace RingRift's token, follow ``docs/reference/security.md``.
      - The setting ``orchestrator_provider``. Use the provider's variables, such
        as ``lambda_user``.
      - The stages ``diagnose`` and ``rollback`` of the role ``p2p``. Use the stage
        ``judge`` and the playbook ``rollback``.
      - The stages ``wanted``, ``install``, ``deploy`` and ``configure`` of the nodes'
        roles, and calling them with ``p2p_observation`` set. Apply the role as a
        whole. It restarts nodes unless ``orchestrator_restart`` is false.
      - The states ``held`` and ``released`` of ``rival_managers``. Write ``paused``
        and ``resumed``.
      - 'What only the embedded orchestrator reported or supported: the finding ``VOTER_NOT_VOTING``,
        ``term`` in the result of ``cluster_health``, ``term``, ``voting``, ``election_fault``,
        ``last_entry``, ``state_lost`` and ``lag_ms`` in that of ``node_info``, and
        the option ``handover_timeout`` and the result ``handover`` of ``orchestrator_service``.
        Stop using them.'
      - '``disable_as``, and ``block`` without ``on_start``, in ``node_config``. Set
        ``on_start``.'
      security_fixes:
      - No command in the manual empties ``~/ansible``, replaces the vault's password,
        or puts the webhook's URL into the shell's history.
      - Orchestrators that the controller reaches on a public address without a token
        are reported as ``PORT_OPEN``.
      - The public address of a retired machine is removed from all seed lists, because
        its next tenant would get the cluster's token. A process that still dials
        it is reported as ``SEED_RETIRED``, and ``next`` restarts it.
      - The rule that ``PORT_CLOSED`` suggests opens the port to the members only.
    fragments:
    - 2.0.0-embedded.yml
    - 2.0.0-evidence.yml
    - 2.0.0-installation.yml
    - 2.0.0-manual.yml
    - 2.0.0-one-leader.yml
    - 2.0.0-playbook.yml
    - 2.0.0-plumbing.yml
    - 2.0.0-removals.yml
    - 2.0.0-request.yml
    - 2.0.0-saved-plans.yml
    - 2.0.0-trainings.yml
    - 2.0.0-undo-and-mac.yml
    - 2.0.0-wrong-address.yml
    modules:
    - description: 'Step of the playbooks: read a model, or write its copy'
      name: model_file
      namespace: ''
    - description: 'Step of the playbooks: work on a node'
      name: node_step
      namespace: ''
    - description: 'Step of the playbooks: keep a worker from claiming new work'
      name: orchestrator_cordon
      namespace: ''
    - description: 'Step of the roles: prepare and check the installation of RingRift
        on an empty machine'
      name: orchestrator_install
      namespace: ''
    - description: 'Step of the playbooks: work on the controller'
      name: run_step
      namespace: ''
    release_date: '2027-01-05'
  3.0.0:
    changes:
      breaking_changes:
      - 'A GPU node whose entry switches off both training and self-play is left as
        it is. If that was a mistake, remove the two lines. A GPU node with ``role:
        coordinator`` now gets both kinds of work.'
      - A cluster with ``PORT_OPEN`` or ``LEADER_NOT_VOTER`` is ``degraded``. Follow
        ``next``, or mute the finding.
      - A run that changes nodes is refused if a ``p2p_*`` setting of the run differs
        between nodes. Move it from ``host_vars`` to ``group_vars/p2p.yml``.
      - Every run that can change nodes exits with an error unless its result is ``done``.
        A script that should accept a ``stabilize`` that has skipped busy nodes must
        read ``result=`` in the summary line.
      - If 2.0.0 has installed a node from a URL with a password, make its ``.git/config``
        readable only by its owner, and change the password.
      - No run moves a node's branch that has unpushed commits. Push them, or rename
        the branch.
      - Nodes need Python 3.10 or later, and an older one is reported when it is checked.
        Set ``ansible_python_interpreter`` to a newer Python.
      - On an empty machine, ``orchestrator_python`` is the base of a new virtual
        environment, which gets the requirements. To install no packages, set ``orchestrator_requirements_files``
        to an empty list.
      - On today's RingRift, an update of all nodes is refused if the leader can't
        follow it. Run it on the Mac if that leads, or select the nodes with ``-l``.
      - The controller needs Python 3.15 and ansible-core 2.22. Run ``python3.15 -m
        venv --clear .ansible-venv``, install ``ansible-core`` there, and run ``schedule.yml``
        again. An older environment is refused with these commands.
      - The rollback of an update keeps the repairs of the same run, and also takes
        the Mac back. To undo the repairs too, run ``rollback`` once more.
      - The scheduled check only copies models once you have run ``schedule.yml``
        again. In a cron line of your own, set ``P2P_COPY_SECONDS`` to the seconds
        that it may take.
      - Today's RingRift starts no work by itself. Set ``orchestrator_autostart``.
      - '``rollback`` skips a node whose earlier files would make it a second leader,
        also with ``p2p_run=0``. Make the edit that ``next`` names, and run it again.'
      - '``run.required_step`` in ``report.json`` is an object instead of a list.
        Scripts should read ``next``.'
      - '``setup`` restarts the nodes whose trainings a crash would still kill, disables
        their watchdogs, and switches off RingRift''s remote healers. To keep these,
        set ``orchestrator_disable_rivals: false`` or ``orchestrator_remote_healers:
        true``. To restart nothing, run ``protect``.'
      bugfixes:
      - A Mac whose token is in ``.env.local`` can hand over the lead.
      - A ``git pull`` that depends on RingRift's switch for updates is not reported
        while that is off.
      - A failed item counts with all its attempts, so that the first one shows its
        error.
      - A failover to a voter works if the dead leader is one of three voters, and
        is ``done`` when the new leader leads.
      - A half-built environment is rebuilt, and an installation waits for the pip
        of an interrupted run.
      - 'A machine with ``status: offline`` leaves the seed lists like a retired one,
        and the same run restarts the nodes that still dial its public address. Pinned
        seeds stay.'
      - A node is not started in a folder that another node uses on a shared volume.
        Every file system counts as shared unless it is known to be local.
      - A scheduled check alerts once a day if its environment is too old, or if the
        collection can't be loaded.
      - A unit's stop commands that kill jobs no longer run, in any stop that the
        collection makes.
      - An installation accepts the key of a new git host, works with a small ``/tmp``,
        and refuses ``orchestrator_repository_key_file`` instead of ignoring it.
      - An update or a rollback no longer changes the code under these services. An
        update names the nodes that keep their commit.
      - If a commit needs other packages, ``next`` installs them on the nodes and
        names the Mac's command. It leaves an installed PyTorch as it is.
      - RingRift's training loop, self-play worker and evaluator no longer delay the
        restart of their node's orchestrator.
      - The advice in a quoted error is no longer masked because it follows a word
        such as ``token``.
      - The check of jobs sends the token with its request for ``/loops/status``,
        and reports a refusal.
      - The daily message lists the alerts that have cost no GPU hours. A broken pipe
        no longer hides an offline controller, an empty machine causes no ``TOKEN_MISMATCH``,
        and a stopped Mac is not listed as a worker.
      - The models and the claims of today's RingRift are found, so that a restart
        waits for a model's hand-over.
      - The remains of a package that was not removed completely no longer break the
        probe of packages or an installation.
      - The reminder of an unfinished task could move all nodes back to an old commit,
        or finish a removal that was cancelled before any change. It now needs a change,
        only covers the remaining nodes, and ends with a newer commit or after a week.
      major_changes:
      - A check judges a training loop by its progress (``TRAINING_LOOP``), and the
        table shows its iteration and stage.
      - The scheduled check and ``stabilize`` save each training loop's best network
        and metrics in ``p2p_networks_directory``. Run ``schedule.yml`` again to enable
        that.
      - Today's RingRift, which requires a token and listens only on Tailscale, gets
        only Tailscale addresses and no relays. Earlier RingRift keeps its public
        seeds and relays.
      - '``setup.yml`` turns empty machines into a cluster, without options. It lists
        all that only you can do, takes the code from the checkout that holds the
        hosts file, creates the token, and starts the leader first. A Mac without
        a launchd agent gets one.'
      minor_changes:
      - A Mac that keeps dropping the lead for lack of ``RINGRIFT_IS_COORDINATOR``
        is reported, and its restart sets the variable.
      - A check names the entry in RingRift's ``config/node_roles.yaml`` that keeps
        a GPU from its work.
      - A copy of a model must leave 10 GB free, instead of 30 % of the disk.
      - A machine that answers at one of RingRift's built-in seed addresses and is
        no member is reported (``SEED_FOREIGN``).
      - A new machine starts without Raft. Its entry gets the ``training_enabled``,
        ``ssh_user`` and ``ringrift_path`` that RingRift needs to train there and
        to fetch the model. A running GPU node that claims no training for lack of
        a role is reported as ``NO_WORK.no_role``.
      - A new node gets the cluster's token from RingRift's file on the controller,
        so a vault is optional.
      - A node that needs Tailscale and has none gets the command to join. Userspace
        Tailscale is reported, because RingRift can't claim work through it.
      - A node whose ``/usr/bin/python3`` is missing or too old is checked with the
        Python in ``/opt/conda``, ``/usr/local`` or ``/venv/main``.
      - A run repairs the cluster before it installs RingRift, and holds no lease
        during an installation.
      - A worker whose version text differs from that of today's leader is reported,
        because it gets no work. Updates, rollbacks and repairs give nodes the leader's
        branch and ``core.abbrev``.
      - An installation chooses a Python that meets RingRift's ``requires-python``,
        also in ``/opt/conda``. It keeps the machine's PyTorch only if an array passes
        through the GPU, and otherwise installs the pinned one. A failure gets advice
        by its cause.
      - An update from the earlier RingRift to today's lists all that the nodes and
        the Mac lack, before it changes anything.
      - The plan says when it switches Raft off.
      - The roles write a node's startup files, GPU role and on-start hook in one
        task. Private modules say so in the first word of their description.
      - The scheduled check also copies missing models to the leader, and a model
        that was overwritten before that is reported.
      - The token is read from, and written to, RingRift's own ``/etc/ringrift/cluster_auth_token``.
        A run gives that folder to root.
      - '``next`` finishes what a run has left open before it turns to a standing
        finding on another node.'
      - '``orchestrator_autostart`` switches self-play and training on for the orchestrators
        of today''s RingRift, including the Mac''s. Until it is set, a check reports
        that the cluster starts no work.'
      release_summary: The collection supports today's RingRift, sets up a cluster
        from rented machines, and saves each training loop's best network. It needs
        Python 3.15.
      security_fixes:
      - A node's text in a printed ``ansible`` command can no longer become a template
        on the controller.
      - A password in ``orchestrator_repository`` no longer stays in ``.git/config``.
        Remove it there on the nodes that 2.0.0 has installed.
      - Another node's ``origin`` can no longer run as a command on an empty machine.
    fragments:
    - 3.0.0-new-cluster.yml
    - 3.0.0-next-and-setup.yml
    - 3.0.0-python.yml
    - 3.0.0-todays-ringrift.yml
    - 3.0.0-training-loop.yml
    - 3.0.0-work.yml
    release_date: '2027-01-08'
  4.0.0:
    changes:
      breaking_changes:
      - A cluster with ``PORT_PUBLIC`` is ``degraded``. Run ``setup.yml``, or mute
        the finding.
      - A node with deployed code keeps running, and is skipped as ``DEPLOYED_CODE``.
        To give it a git checkout, run ``uninstall.yml -l <node>`` and then ``stabilize.yml
        -l <node>``. Its data, models and logs stay.
      - A run skips a node of today's RingRift on which it would switch ``orchestrator_firewall``
        on, because that closes no port there. Remove the setting.
      - Runs no longer deploy code from the controller, because RingRift's leader
        gives such nodes no work. Delete ``orchestrator_source``, ``orchestrator_local_path``,
        ``orchestrator_local_changes``, ``orchestrator_shared_paths``, ``orchestrator_verify_tag``,
        ``orchestrator_repository_key_file`` and ``orchestrator_cache_dir``. Only
        ``orchestrator_source=present`` is still accepted.
      - To keep SWIM or Raft, set ``RINGRIFT_SWIM_ENABLED`` or ``RINGRIFT_RAFT_ENABLED``
        to ``true`` in ``orchestrator_environment``.
      - With ``orchestrator_consensus`` set to ``raft`` or ``hybrid``, no run switches
        Raft off. Unset it to have ``RAFT_ELECTS`` repaired.
      - node_info - the option ``ignore_seed_edits`` and the facts ``dirty`` and ``changes``
        are removed. Read ``edited_files`` and ``stale_files``.
      bugfixes:
      - A check reports a GPU that gets no work because its evaluator keeps an old
        commit, and a model that earlier RingRift has overwritten between checks.
      - A cluster that has never started is no longer reported to have lost its quorum.
      - A container without ``/dev/net/tun`` is reported as such, and one that has
        it is no longer sent to userspace mode.
      - A few lost packets during a check no longer make it report ``NO_WORK.leader_unreachable``.
      - A new cluster with ``orchestrator_repository`` is no longer refused on machines
        that have a Tailscale address, but not Tailscale's program.
      - A provider's address in 100.64.0.0/10 no longer counts as Tailscale.
      - A rollback or a removal is no longer refused because of Raft on machines that
        a run has installed, or if Raft would have no quorum.
      - A rollback that the leader can't follow is refused before any change, and
        none changes the code under a service that is between two starts.
      - A unit of the training loop that fails to start no longer counts as running.
      - An empty or truncated network no longer counts as a copy, and a copy that
        is damaged on the controller is fetched again.
      - An environment is tested with a step of an optimizer. A GPU whose memory is
        full no longer counts against PyTorch, and is reported as untested.
      - An installation chooses the build of PyTorch from the driver and the architecture
        before it downloads anything, or names the driver that is needed.
      - An installation no longer accepts a release candidate of Python, or one for
        which the requirements have no wheels.
      - An unfinished copy of a loop continues at the next check, and a slow node
        no longer takes the time of the others.
      - An update checks the packages of a Mac on which the commit was made.
      - If an unmanaged node, such as a Mac, responds but exchanges no heartbeats,
        a check reports ``TOKEN_MISMATCH`` as the probable cause.
      - Runs no longer change ``core.abbrev`` under a running training loop, whose
        next restart would lose its iteration.
      - The checksum files of networks block no update, and stay as they are beside
        their network.
      - The files in ``/etc/ringrift`` keep their readers when a run takes that folder
        over.
      - The refusal of a new cluster shows the commands that it refers to, and a finding
        about an empty machine names the folder that was searched.
      - With earlier RingRift, a machine is no longer installed without the token
        that its cluster uses.
      - With today's RingRift, a check reports ``SEEDS_UNREACHABLE`` for a disconnected
        node whose seeds are all public addresses or former machines. It only reported
        ``NOT_CONNECTED``, so a run with ``--tags seeds`` skipped the node.
      major_changes:
      - trainer - the new role runs the training loops that ``p2p_trainings`` declares,
        with systemd or in a container without Tailscale. A training takes updates
        between its iterations, and continues from its saved set on another machine.
        See ``docs/trainings.md``.
      minor_changes:
      - A check watches the disk of a loop's work folder, and does not count a loop
        without GPU memory as a working GPU.
      - A container's on-start script starts ``tailscaled`` with its saved login,
        unless something else does.
      - A finding about a failure of SSH quotes the health warnings of the controller's
        Tailscale.
      - A machine without a released Python 3.11 to 3.13 gets one from uv, and no
        machine needs the package ``python3-venv``.
      - A new cluster's nodes start right after the Mac, without a check in between.
      - A node's first start has no soak, so one set-up with ``orchestrator_autostart``
        builds a cluster and switches work on without that wait.
      - A removed setting is also refused if only a node outside the limit has it.
      - A training loop is saved as a complete set in ``<series>/continue``, with
        the data of its training window, its command line and its commit. Existing
        series become complete at the next scheduled check. New networks are named
        after the time of their arrival.
      - After the set-up, a Mac that starts after a failover waits instead of becoming
        a second leader, and a check on it reports ``MAC_WAITING``.
      - An idle run on a large cluster, and a scheduled check that saves a training
        loop, take less CPU time on the controller.
      - An installation builds its environment with a pinned uv instead of pip, from
        the index that the machine's pip is set up with. The environment has no pip,
        and ``ai-service/venv`` is a link to it.
      - An installation clones without the contents of old commits, and shows each
        machine's stage. The plan's estimate includes it.
      - An update builds another environment if its commit changes the requirements
        of a node that a run has installed. Code and packages change together, also
        in a rollback. The ``venv`` that 3.0.0 has built is kept in ``.managed-venvs/original``,
        and returns in an undo.
      - Checks find work folders on the disk and in a unit's settings, and ``uninstall.yml``
        saves them.
      - Each iteration that a loop gives up is reported with its stage and error.
        A failed export or training alerts, and so do two in a row.
      - Each provider's role lists its steps, and the installation has a play of its
        own.
      - If SSH fails, a check asks the controller's Tailscale. It reports an expired
        key on either side, and a machine that has joined with a new address.
      - Runs start faster, because Python caches the bytecode of the controller's
        code in ``__pycache__``.
      - The manual leads from rented machines to a saved training. The upgrade steps
        for releases before 3.0.0 are in this changelog.
      - With a lost leader, ``recover.yml`` accepts ``p2p_leader``.
      - '``NOT SAVED`` stays while a node is unreachable, and the result names the
        last saved set of a dead or retired machine.'
      - '``TRAINING_LOOP.ended`` now alerts, also for a loop that loses its folder
        or starts again from its first iteration.'
      - '``next`` offers ``setup.yml`` for the protection, and only after all severe
        findings and risks.'
      - '``schedule.yml`` works without a chat, and ``next`` offers it while a training
        loop runs.'
      release_summary: The collection runs the trainings that you declare, saves what
        each needs to continue, and continues it on the next machine. The set-up closes
        RingRift's public ports, and an update brings its packages. Runs no longer
        deploy code from the controller. Before you upgrade, read ``docs/reference/upgrading.md``.
      removed_features:
      - The private module ``orchestrator_release``, which deployed the code.
      security_fixes:
      - A later cluster no longer gets the token of a set-up that was interrupted.
      - A password in a log line is also masked if a sentence follows it.
      - No rollback or removal writes an earlier cluster token.
      - The set-up keeps the orchestrator from starting SWIM, whose port has no password.
        With a planned leader, it also switches Raft off on every node. A check reports
        each port of RingRift that stays open outside Tailscale as ``PORT_PUBLIC``.
        After the upgrade, run ``setup.yml`` again.
    fragments:
    - 4.0.0-deployment.yml
    - 4.0.0-environments.yml
    - 4.0.0-manual.yml
    - 4.0.0-ports.yml
    - 4.0.0-saving.yml
    - 4.0.0-scenarios.yml
    - 4.0.0-speed.yml
    - 4.0.0-tailscale.yml
    - 4.0.0-trainings.yml
    - 4.0.0-undo.yml
    modules:
    - description: 'Private: install, start or stop a declared training'
      name: training
      namespace: ''
    objects:
      role:
      - description: Start, change, move and stop the declared trainings
        name: trainer
        namespace: null
    release_date: '2027-01-09'
  5.0.0:
    changes:
      breaking_changes:
      - '``p2p_trainings`` - a run that finds a training without a scheduled check
        installs one. To decline that, set ``p2p_check_interval: 0``.'
      - '``p2p_trainings`` - after its first iteration, an entry whose ``network``
        or ``series`` is changed to other content is refused. Give the entry a new
        name to begin a new training, or restore its former source.'
      - '``p2p_trainings`` - an entry that leaves them out gets ``lr: 5e-5`` and ``lr-schedule:
        fixed``, because the loop''s own defaults stop the learning. To keep the former
        values, add ``lr: 1e-4`` and ``lr-schedule: sqrt_decay`` to its ``options``.'
      bugfixes:
      - A Mac that is one of three voters can lead again after a failover. A run counts
        the stopped voters that it starts, and starts them before it stops another
        one.
      - A controller that lacks the cluster's token, such as a second one, no longer
        removes the token's variables from the nodes and restarts them.
      - A deleted environment frees its disk.
      - A machine that only trains is no longer reported as down after its training
        has stopped, and its unused GPUs no longer count as working.
      - A move continues from the training's newest work, also after a restored work
        folder or an emptied archive.
      - A node's orchestrator and its trainings share uv's cache, and a failed installation
        keeps it, so PyTorch is not downloaded twice.
      - A rollback or an uninstall is refused while another run of the controller
        works without a lease, for example while it installs a training's code.
      - A training gets PyTorch for its machine's GPU, whatever the role and the work
        flags of the machine's entry are.
      - A training's end is only announced once its last set is saved. A copy has
        to leave 1 GB free on the controller, instead of 10 GB.
      - A training's installation reports its changes and an untested GPU. After a
        failure, it gets the same advice as an orchestrator's.
      - An image's settings for uv, such as ``UV_NO_CACHE`` and ``UV_COMPILE_BYTECODE``,
        no longer affect an installation. Those for mirrors and downloads still do.
      - An installation also skips an extra package source that a requirements file
        names, if it does not respond.
      - An installation skips a package source that does not respond, and uses pip's
        timeout. A failed download names its source, and the file that has set it.
      - If a request is refused for lack of voters, or because of the Mac, ``next``
        has the step that resolves it. A check on a Mac that is a stopped voter prints
        the command that starts it.
      - One run starts a training on a node whose own unit would kill it, because
        the restart beside the training disables those commands.
      - The Mac only takes over after the leading node has stepped down, so the two
        never lead at the same time. If the Mac then fails, that node leads again.
      - The command that installs the Mac's missing packages no longer needs root
        or ``runuser``.
      - The commands that ``next`` quotes in its text have the run's inventory too.
      - The estimate of a run's time includes the verification, the Mac and the declared
        trainings.
      - The plan of ``uninstall.yml`` only lists the faults of a node's original files
        as returning.
      - The plan of a move shows if the training's commit changes.
      - Without a cluster, a training gets the commit of your clone also if its machine
        has a RingRift checkout of its own.
      major_changes:
      - A hosts file without a leader and voters, whose machines all have or had a
        training, needs no orchestrator, token or Tailscale.
      - A move proves the new machine before the former one stops, and the training
        stays where it is after any failure.
      minor_changes:
      - A Mac stays awake during a scheduled check. Run ``schedule.yml`` again to
        get that.
      - A check reports a loop's plateau as ``TRAINING_LOOP.plateau``, and three candidates
        in a row that its quality gate has refused as ``TRAINING_LOOP.refused``. Neither
        stops the training.
      - A crashed iteration, a lost machine and an idle machine that only trains each
        have an alert.
      - A training gets the variables of ``orchestrator_environment``, and in a container
        those of the image.
      - A training's trial passes every stage, and refuses a network from which the
        trainer would not continue.
      - A vanished machine no longer delays each run by several timeouts. SSH tries
        it for 5 s if the controller's Tailscale lists it as offline. Name it with
        ``-l`` to wait in full.
      - In an update, the workers restart during the first voter's soak.
      - Nodes keep the collection's code in ``/run/ringrift-p2p-code/``, so a check
        uploads only a few kilobytes to each. ``uninstall.yml`` deletes the folder.
      - The HTML report draws each training's rating by iteration from the saved metrics,
        also for a finished or lost training.
      - The key ``series`` also continues a stopped declared training, which renames
        it.
      - The orchestrator beside a training is restarted with ``--training-only``,
        so that no self-play shares the GPU.
      - The runner tests CUDA before each iteration, ends an iteration that hangs,
        and returns to the version that has worked after three failures.
      - The set-up keeps a Mac from sleeping by itself while it leads on mains power,
        with ``caffeinate`` and without a restart. ``p2p_mac_stays_awake=false`` declines
        that.
      - The status and the daily message have a line for each training loop, with
        its iteration, stage, rating, last promotion, hours and expected end. ``report.json``
        has the same figures.
      release_summary: One rented machine and one command now lead to a saved network.
        A training runs on its GPU alone, recovers from hangs and bad commits, and
        only leaves a machine once the next one has passed its trial.
      removed_features:
      - A node with the embedded orchestrator of a release before 2.0.0 is now skipped
        by ``uninstall.yml`` too. Before you upgrade, run ``uninstall.yml`` for each
        node that is reported as ``EMBEDDED_ORCHESTRATOR``.
    fragments:
    - embedded-orchestrator.yml
    - harmful-unit.yml
    - mac-takeover.yml
    - progress.yml
    - speed.yml
    - trainings.yml
    - voting-mac.yml
    release_date: '2027-01-10'
  6.0.0:
    changes:
      breaking_changes:
      - A first start is refused if its iterations won't fit on the disk, at 90 MB
        each. Lower ``iterations`` to the number in the refusal, or rent a larger
        disk. A training that has begun is not affected.
      - A node that still runs the command which a release before 1.4.0 has written
        in place of its own keeps running, and is skipped as ``STARTUP_OUTDATED``.
        Restart it once with release 5.0.0. In a clone of the collection, run ``git
        archive --prefix=p2p-5.0.0/ 84024903 | tar -x -C ~``. Then, in your usual
        folder, run ``ansible-playbook ~/p2p-5.0.0/playbooks/restart.yml -l <node>``.
        ``rollback`` and ``uninstall`` work without this step.
      - A version that the runner has rejected is reported as ``TRAINING_LOOP.rejected``,
        and a failed login beside a training as ``TRAINING_LOOP.unknown``. If you
        have muted ``TRAINING_LOOP.differs`` or ``TRAINING_LOOP.lost`` for these,
        change the mute.
      - Empty machines are no cluster until the hosts file names a leader, voters
        or a coordinator. They are ``unused`` instead of ``DOWN``. To build a cluster,
        set ``preferred_leader`` and ``p2p_voters``.
      - Without a cluster, ``p2p_gone`` is refused while an unfinished entry names
        that machine. First name another machine as its ``node``, or remove the entry.
      - Without a cluster, a move, a retry and a restarted pod keep the commit that
        has finished an iteration, and no longer take that of your clone. To change
        the commit, run ``update.yml``.
      bugfixes:
      - A Blackwell GPU with driver 570 or 575 is no longer refused. It gets PyTorch's
        build for CUDA 12.9.
      - A commit that is not pushed is refused in the preview too. If a trial fails
        in the export, the advice links the two corrections to RingRift.
      - A free machine that falls silent gives one message that is not red (``MACHINE_SILENT``).
        Retiring the last machine removes the check that a run has scheduled, and
        a hosts file without members is valid.
      - A machine is only to be given up if no unfinished entry names it, nothing
        computes there, and all its work is saved.
      - A refused key, a changed host key and a controller without a network no longer
        count as a lost training, and ``next`` has their remedy.
      - A run with an unplaced training, with files that the loop has refused, or
        with an update to a rejected commit is not done.
      - A scheduled check reads the chat's address when it runs, and alerts if it
        can't store its report.
      - A scheduled check that can't run, as after a move of the folder, is reported
        as ``SCHEDULE_BROKEN``. ``stabilize.yml`` and ``setup.yml`` renew it.
      - A torn last row of the metrics, after a full disk or a power cut, no longer
        ends a training. The runner moves it to ``metrics.jsonl.torn-<digest>``, and
        repeats that iteration.
      - A training with more ``iterations`` is no longer finished, and a move does
        not wait for a machine that only waits for its GPU.
      - A training's trial no longer fails because its games were short. It plays
        four, and more while the trainer has too few positions.
      - An invalid entry of ``p2p_trainings`` is reported by name, and stops the saving
        of no training.
      - In a container, a runner that was killed or has crashed starts again after
        10 s, as under systemd. A loop that has survived it finishes its iteration
        first. A training that already runs gets this, and the next fix, with its
        next update, change or start.
      - Only one trial runs on a machine. A move that is repeated after Ctrl-C ends
        the earlier trial, and no longer rejects a good commit.
      - The alert about a lost machine names its training, the saved iteration and
        the move, also if it is the only machine.
      - The check is scheduled before the training starts, so Ctrl-C leaves no training
        that nothing saves.
      - The leader can no longer start self-play on a GPU that a declared training
        uses lightly. While it trains, the node's orchestrator has RingRift's role
        ``trainer``, whatever ``config/node_roles.yaml`` or the hosts file say. If
        a training already runs and the leader can send it self-play, the next ``stabilize.yml``
        restarts that node's orchestrator once. The training continues meanwhile.
      - The message about a training's end has the exact path of its network, also
        with underscores.
      - The plan for taking over a loop names the supplemental data that is left behind,
        and that loop is no longer reported as stopped.
      - The printed commands that inspect a disk or show the end of a log use Ansible's
        module ``raw``, so they work on a full or read-only disk.
      - The schedule is refused if macOS would hide the hosts file or a key from the
        check.
      - Without a cluster, ``update.yml`` and a first start obey a branch or a tag
        in ``orchestrator_revision``, ``rollback.yml`` returns a training to its former
        commit, and ``uninstall.yml`` removes the check once every training is stopped
        and saved.
      - Without a cluster, no run reports a lost quorum or waits for a leader. Each
        playbook does its job, or names the command that does.
      - '``restart.yml`` is refused if none of its machines has an orchestrator. It
        used to be done.'
      minor_changes:
      - A check reads a node's startup files faster, because it only searches a script
        for the update switch if that script updates the checkout.
      - The chat gets one message when a training's new version has finished an iteration,
        or was rejected.
      - The manual says what to rent for a training, and shows the hosts file for
        one machine.
      - While a declared training is unfinished, a Mac on mains power does not sleep
        by itself. Set ``p2p_mac_stays_awake`` to ``false`` to decline that.
      - Without a cluster and a linked hosts file, a training gets the branch ``main``
        of ``orchestrator_repository``.
      - '``status.yml`` shows each training''s commit, and a training that is due
        or lost. ``report.json`` has these records in ``after.trainings``.'
      release_summary: A training's whole life works without a cluster, from the first
        status to the retirement of the last machine. A training is only called lost,
        free or done when it is, and the check that saves it keeps working. After
        the upgrade, run ``stabilize.yml`` once.
    fragments:
    - outdated-startup.yml
    - runner.yml
    - test-speed.yml
    - training-life.yml
    release_date: '2027-01-10'
