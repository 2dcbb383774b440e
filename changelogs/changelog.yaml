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
      - "A command behind ``cd \u2026 &&`` that was put out of use no longer moves
        the rest of the script to that folder."
      - A competing unit that stays ``activating`` is stopped, too, and started again
        afterwards.
      - A connected node restarted because the daemon of its overlay network was down.
      - A critical finding that only a person can end came after a difference in configuration.
      - A fault in a file of ``group_vars`` or ``host_vars`` is told with its file
        and line.
      - A fresh machine beside nodes with RingRift's own software got the embedded
        orchestrator, which can't join them. It is left alone and not waited for (``NO_ORCHESTRATOR``)
        until ``orchestrator_source`` says where your software comes from.
      - A hosts file that is read-only is not replaced.
      - A live owner of a lock was taken for another process after the clock had been
        set forward.
      - A node of RingRift's own software that had just been started was restarted
        before it could join.
      - A node that answers too late was proposed as a voter.
      - A node that had nothing of ours is taken back to its own start, by unit, cron
        or on-start script. The run tried to start the unit that it had just removed.
      - A node that is down gets the standard command if its own start has values
        that only a shell could tell. ``UnsetEnvironment=`` of a unit counts.
      - A node that is left to its jobs is named (``BUSY``), keeps its new files where
        that is safe, and fails no run. Jobs are waited for once in a run, not once
        for each node.
      - A node that prints a greeting with a brace in it is repaired.
      - A refusal of the guard is told once, at the end.
      - A refused ``pause`` also printed ``NO MORE HOSTS LEFT`` with older releases
        of ansible-core.
      - A rollback that leaves a node alone, for example because of its jobs, no longer
        reports that the node went back.
      - A run looks once more at the end where its last look lacks a node, the majority
        or the leader that the wait before it has just seen, as on a busy machine.
      - A run that is limited to one node no longer reports ``SEEDS_REFUSED`` because
        that node alone reaches nobody.
      - A run with ``--limit`` that repaired its nodes no longer ends with an error
        because voters outside the limit are missing.
      - A run with a limit, or without SSH to the leader, made another voter a second
        leader. The present leader lost its role to one that was away.
      - A run without a majority named a repair that would be refused.
      - A value of ``p2p_disk_limit_percent`` up to 50 is the least free share of
        a disk, as in 1.0.0; a higher one is the used share.
      - A voter that is named with its domain, its address or another voter is refused
        with its line; it was voted out.
      - A voter with a list of voters of its own kept it, and a token that no run
        was given was to be spread by the same run again.
      - An apostrophe in ``.env.local`` hides no other variable.
      - An election that falls into a look at the cluster is no ``LEADER_DISAGREEMENT``
        any more. The run looks again, and reports one only where several still lead,
        or take turns, after the time that an election takes.
      - An on-start script with the line ends of Windows stays valid when it is edited.
      - An orchestrator that was down in a container starts with the Python that its
        on-start script finds by ``PATH`` or in an activated virtual environment.
        The system's own was used, which lacks the packages.
      - Between two waves of restarts no run waits for the cluster any more, and one
        that has stopped ends at once.
      - Busy voters were said to be started by the run, and living voters without
        SSH were to be replaced.
      - Check mode waits for no voters, and no look waits a whole window for nodes
        that are known to be silent.
      - Containers of Docker before 20.10 forbid pidfds; processes are ended there
        all the same.
      - Edits of files on nodes keep every byte of other lines, whatever their encoding
        and line ends.
      - Files of ``/etc/cron.d`` that cron ignores no longer count as starts.
      - Healthy nodes of RingRift's own software were restarted because they had none
        of our files. A connected node now gets files or a restart only for a finding
        of its own, or for what you ask for.
      - Idle nodes were left out as busy, because RingRift's software now and then
        reports jobs that don't exist. Only jobs that run as processes count.
      - If no other node could be asked, a healthy node was restarted as not connected.
      - In containers without ``CAP_SYS_PTRACE``, an orchestrator that runs as another
        user than root is known for what it is, and restarted.
      - Nodes with jobs keep no other node waiting.
      - Nodes with the embedded orchestrator of 1.0.0 did not admit newer ones. Without
        a token they do; with one, no node is changed while they run, and the run
        says what to do.
      - Playbooks that were written for 1.0.0 work again, with its filters, lookups,
        options, choices and stages.
      - Raised limits, a token on the command line, ``%h`` in a unit and quotes in
        environment files no longer get lost when a node is repaired.
      - Running training was ended without a word. RingRift's orchestrator ends its
        jobs when it stops, and orphaned ones when it starts. Before each stop and
        start, jobs are now looked for on the node itself, also where the orchestrator
        is down or silent; such a node is waited for, and then left and named.
      - The cluster token in ``~/.ringrift/cluster_auth_token`` counts, and ``raft``
        with ``enabled`` ``false`` in the hosts file is off.
      - The jobs of the whole cluster were taken for a node's own where its ``/health``
        was missed.
      - The majority and ``tolerance`` are counted by the list of voters that the
        nodes have in force, whatever the hosts file names.
      - Two leaders of RingRift's own software are repaired. Raft elects one beside
        the coordinator, in every consensus mode; a run now switches Raft off on a
        majority of the voters, one after the other (``RAFT_ELECTS``).
      - Voters in maintenance were to be removed for good, to get a majority back.
      - '``-e ''p2p_gone=a, b''`` is refused; Ansible drops what stands behind the
        blank, and ``b`` was ignored.'
      - '``LEADER_FORCED`` is no longer reported for the coordinator, whose normal
        state it is. Another node that was forced to be leader is made to forget it
        where it leads beside somebody else, also without ``orchestrator_reset_leader``.'
      - '``p2p_busy=restart`` says what it costs, and how many jobs have ended.'
      - nft before 0.9.9 refused a firewall whose sources overlap.
      - node_config - files in the state folder that it does not know stay there.
      - node_config, rival_managers - what the first release has kept on a node is
        taken over, so that ``rollback.yml`` brings back the operator's original files
        and cron lines. The second release deleted some of what was kept; what of
        that can't be made again is named, and left as it is.
      - rival_managers - cron notices each restored table, also one that is written
        in the second in which cron looks. It could stay without its jobs.
      - rival_managers - files that cron ignores for their name, owner or mode are
        not active. A unit that stays ``activating`` is stopped and put back, also
        where it is not enabled.
      - supervisord's configuration is read by its own rules, with its environment,
        that of all programs, its includes and settings that come later.
      deprecated_features:
      - All filters and lookups. The collection itself does not use them.
      - The role option ``orchestrator_provider``; set the variables of the provider's
        role, such as ``lambda_user``.
      - The stages ``diagnose`` and ``rollback`` of the role ``p2p``, and ``wanted``,
        ``install``, ``deploy`` and ``configure`` of the other roles.
      - '``bootstrap_seeds``: the option ``placement``; ``cluster_health``: the option
        ``token_file``, which has no effect; ``node_config``: ``files[].disable_as``,
        and ``files[].block`` without ``files[].on_start``.'
      - '``orchestrator_processes`` and ``stale_locks``: the option ``process_pattern``;
        ``run_report``: the options ``report``, ``directory`` and ``audit``.'
      - '``rival_managers``: the states ``held`` and ``released``; they are ``paused``
        and ``resumed``.'
      major_changes:
      - A worker that was out of the cluster and can't be started no longer stops
        the repair of the others. The finding ``NOT_STARTED`` names it with its cause,
        and the run ends well. A run still stops where a voter, or a node that was
        connected, does not come back.
      - On nodes with systemd, RingRift's own software keeps its unit, drop-ins and
        environment files. A run adds one drop-in, and removing it goes back. Nodes
        that an earlier release has set up get it with the next change that they need.
      - Voters that are gone for good leave the list with ``p2p_gone``, and the others
        restart one by one to count without them. The last lines of a run name that
        command.
      minor_changes:
      - A ``preferred_leader`` that no hosts file lists and no node hears of no longer
        costs the cluster its coordinator (``LEADER_UNKNOWN``).
      - A busy node that answers too late counts as connected as long as others hear
        it (``SERVICE_SLOW``), and is not restarted; as a voter it does not count
        for the majority.
      - A host that is indented too little or too much is refused with its line; it
        was left out of the cluster. So are keys of other tools, such as ``ansible_user``
        and ``port``.
      - A hosts file that is no YAML is refused with the line to correct.
      - A list of seeds in source that can't be edited is reported with its line and
        one reason, ``not a plain list of strings``.
      - A lock is judged by its flock and by the process that it names. A host, boot,
        PID namespace or start time in the file no longer counts, as no software writes
        one.
      - A new machine can take a lost voter's name, and no other voter restarts. The
        report proposes this first, and names the commands for its host key and its
        software.
      - A node that is stopped in Tailscale, waits for approval there, or whose key
        has expired is a finding of its own (``OVERLAY_STOPPED``, ``OVERLAY_NOT_APPROVED``,
        ``OVERLAY_KEY_EXPIRED``).
      - A node that only SSH does not reach counts as connected as long as others
        see its heartbeat; as a voter it does not count for the majority.
      - A node that takes part and stands in no hosts file, or is left out there,
        is reported with its address (``NOT_LISTED``).
      - A run warns of settings that are its own and differ between hosts; as before,
        those of the first host count.
      - An ``ssh_host`` may be the command that a provider shows, such as ``ssh -p
        2222 root@host``.
      - An entry of the hosts file that can't be edited no longer stops a run (``FILE_BY_HAND``);
        entries in braces are edited.
      - An on-start script starts ours where it has started its own orchestrator.
        Nothing else in it changes. Where that is not possible, the error shows the
        line to change by hand.
      - An upgrade of the collection restarts no node. What an earlier release has
        written stays until the node is restarted for another reason, or a setting
        changes; ``orchestrator_update`` brings the embedded orchestrator of this
        release to all nodes.
      - Before an update, only the packages of ``requirements.txt`` are looked for.
        Code that does not start is taken back, and ``IMPORTS_BROKEN`` is told by
        the service's log.
      - Dates of ``p2p_muted_findings`` may be written as ``31.12.2026``; one that
        could be two is refused.
      - In ``report.html``, one table shows for each node its state, its relays and
        what was done.
      - In ``report.md``, equal findings of many nodes are one row, as in ``report.html``,
        and those that are gone have a table of their own.
      - In a container whose own supervisord runs the orchestrator, that program is
        used, and no second supervisord is installed. Exactly one start is in force
        after a reboot.
      - Misspelt and impossible settings are found for every host and group, in the
        play and among the options of the inventory file, and told together before
        any node is asked.
      - On nodes with systemd, trainings, gauntlets and exports go on while a run
        restarts RingRift's own orchestrator, from the second restart on. Such a node
        is no longer waited for.
      - Pinned seeds that name a node are used only where the hosts file has that
        node.
      - Settings take times such as ``90s`` or ``3m``, and lists with blanks or commas.
      - The embedded orchestrator keeps its leader while a loop is blocked for up
        to 4 s, as happens on a busy machine.
      - The hosts file is read as it is meant where a name, key or value is written
        almost right, such as ``preferred_leader`` with a capital or a quoted ``"false"``,
        and the repair writes it so (``FILE_MISSPELT``). What could mean two things
        is refused with its line.
      - The next step that a run names ends with its whole command, for the same inventory,
        limit and machines that are gone; without a majority that is ``recover`` with
        its arguments.
      - UNREACHABLE names the usual causes, with the way out of each, such as a private
        key that others may read.
      - '``p2p_gone`` takes patterns, such as ``vast-3*``.'
      - '``plan.html`` leaves what the plan depends on to ``plan.json``.'
      - hosts_file - the option ``spelling`` corrects what is written almost right.
      - inventory ``distributed_hosts`` - a ``distributed_hosts.yaml`` can be given
        to ``-i``; ``providers`` and ``p2p_providers`` are one setting.
      - node_config - ``at_end`` keeps lines at the end of somebody else's file.
      - orchestrator_restart_seconds, orchestrator_stop_seconds and orchestrator_sandbox
        change the unit of RingRift's own software only where they are set.
      - orchestrator_service - the guard ends as soon as it has its proof, and asks
        RingRift's own software for the two voters that it needs (``voters_needed``).
      release_summary: Playbooks that were written for 1.0.0 or 1.1.0 run unchanged,
        and what they have kept on nodes is taken over.
    fragments:
    - 1.2.0.yml
    - conclusions.yml
    - containers.yml
    - input-as-written.yml
    - jobs.yml
    - keeper.yml
    - leaders.yml
    - locks.yml
    - own-unit.yml
    - released-interface.yml
    - reports.yml
    - run-flow.yml
    - stored-data.yml
    release_date: '2026-12-22'
  1.3.0:
    changes:
      bugfixes:
      - A controller with Python 3.10 could not put together the embedded orchestrator
        for nodes with a newer Python.
      - A healthy cluster no longer restarts because another release of ansible-core
        finds Python under another name.
      - A host with a ``status`` that RingRift does not know, such as ``maintenance``,
        is part of the cluster again, and the hosts file keeps that word.
      - A machine that stopped answering over an open connection was taken for one
        with Python 2.
      - A missing package was not reported while the next process of a crash loop
        lived, nor a full disk below ``data/``, ``logs/`` or ``p2p_state/``.
      - A node for which a killed run of an earlier release had already written files
        is restarted by the next run again. It was left as it was until its next reboot.
      - A node that SSH does not reach only counts as connected if others have heard
        it within the look. Copies of old heartbeats passed for new ones.
      - A node that was proven to be out of the cluster counted as late, and was not
        restarted, if the run went on to listen for others.
      - A rollback no longer takes single embedded nodes back to 1.0.0, which can't
        join newer ones. One that is there already is restarted alone.
      - A rollback to a state in which a container's orchestrator was down left it
        stopped. It is started again, as with systemd.
      - A run failed for relays that it had left to the next one, such as a recovery
        that had made the cluster whole.
      - A run with a limit could wait ten minutes for a worker that it had not restarted.
      - A run without ``orchestrator_cluster_token`` took the token from nodes of
        RingRift's software that an earlier run had given it, and so cut them off.
        It now leaves them as they are, and says why.
      - A tab between words, or a date such as ``2026-02-30``, made RingRift refuse
        the whole hosts file, so that a node knew no voters after its next start.
        Runs correct them (``FILE_MISSPELT``).
      - A training that prints to its orchestrator lives on when that crashes, not
        only when a run restarts it. It also does so in a service whose ``PATH`` is
        empty.
      - A value of ``-e`` may have blanks, as in ``-e p2p_pause_reason='moving the
        rack'``. Such a command was refused, and paused nothing.
      - A value of ``p2p_disk_limit_percent`` up to 50 gets a warning, because 1.1.0
        took it for the used share.
      - A variable that asks for a check or a limit, such as ``-e p2p_dry_run=true``,
        is refused. The run repaired for real.
      - A voter of the embedded orchestrator at a new address could not join while
        a voter led that ran without our files.
      - A working node outside the overlay was restarted at times. RingRift's orchestrator
        sends heartbeats from there only every few minutes. It counts as connected
        until the other nodes give it up, if it answers and reaches one of them.
      - After a day without a network on the controller, all nodes were reported as
        gone for good.
      - After a restart of its first relay, a client of the embedded orchestrator
        could stay with its second one for good.
      - After a start that failed, a run quoted systemd's journal instead of the unit's
        log file.
      - An embedded cluster of 1.0.0 with a token is seen as it is. It was reported
        as having no majority.
      - An empty text, such as ``-e orchestrator_shared_paths=``, means the default
        of a list again.
      - An error over SSH names its cause where it named another one, among them a
        jump host that refuses the key or is not known yet, a node that is still starting,
        an expired password, a broken ``sudo``, and a shell that runs nothing. The
        page that Tailscale wants to be opened is shown.
      - An orchestrator whose unit sets ``WatchdogSec`` and whose interpreter lacks
        ``sdnotify`` is recognised as one that never notifies. systemd killed it and
        its jobs at each period.
      - An update of a partial clone was refused after the first one, with advice
        that went back to older code.
      - Durations such as ``-e p2p_lease_seconds=1h`` ended a run with a type error.
        All steps understand them now.
      - If a killed run has left a node down that can't get new files, the next run
        starts it as before.
      - Keys, values and variables of your own are accepted again where they resemble
        those of the collection, such as ``container_id`` beside ``is_container``,
        or ``orchestrator_token`` where a setting refers to it. What may be a typing
        error is reported, and is only refused if a run would change or skip the wrong
        machine.
      - Listening for a single node always took the whole time, even if it was heard
        at once.
      - Of a replaced unit that sets a limit several times, the last value counts,
        as for systemd.
      - On RunPod, a start below ``/workspace`` was replaced by ours, which a stop
        of the machine removes. Nothing started the orchestrator afterwards.
      - The ``leader`` in ``report.json`` is null again where nobody leads. It named
        the node that should lead.
      - The configuration of a container's supervisord is found however its command
        line names it, such as ``-nc FILE``. A second supervisord was installed, which
        started a second orchestrator.
      - The earlier name of a renamed node was reported as a node that is missing
        in the hosts file.
      - The file in which RingRift's watchdogs look for the name of a container's
        node had no ``NODE_ID`` after a repair.
      - The firewall of ``orchestrator_firewall`` did not load with nft 1.1.2 and
        later, as in Debian 13, and the ports were open to all. Rules that a node's
        nft refuses now fail the run before anything is changed.
      - The first commands of ``DESCRIPTORS_LOW``, ``FIREWALL_MISSING``, ``LOCK_UNDECIDED``,
        ``PORT_CLOSED``, ``REMOTE_HEALER``, ``SAME_MACHINE`` and ``START_CONFLICT``
        failed on some nodes, or did not end the finding.
      - The first repair of a container with RingRift's software failed on a controller
        without ``pip`` or a package index. It needs neither any more.
      - The former public address of a working node was given to others as a seed
        and as a relay.
      - The next step led nowhere for ``REVISION_SKEW``, ``SEEDS_REFUSED``, ``SEEDS_UNREACHABLE``,
        ``STARTED_ELSEWHERE`` and ``VOTER_NOT_VOTING``, and after a recovery that
        its check had refused.
      - The stage ``wanted`` of the role ``orchestrator`` sets all variables of 1.0.0
        again, also on healthy nodes.
      - Where an update was refused because of missing packages, the proposed command
        could replace the PyTorch of a GH200 by one without CUDA, as PyPI has no other
        for aarch64 before 2.11.
      - Where git refuses an update, the message names the file that is in its way.
      - With a limit to a node that was cut off or out of reach, a run reported that
        a whole cluster had no majority.
      - With a limit, ``SEEDS_REFUSED`` was reported for nodes outside it that the
        run had not looked at.
      - With nft before 0.9.9, configuring failed when a network was allowed that
        contains a member.
      - Without ``PWD`` in its environment, as in a systemd service, a run wrote its
        reports to ``/reports``.
      - '``rollback`` undid several runs at once where they had changed only seeds,
        relays or the copy of the hosts file. A node that can''t go back by one run
        alone now stays, and the run names the command that undoes all of them.'
      - '``rollback`` with ``p2p_run`` took nodes back by one step, however many runs
        there had been since.'
      - inventory ``distributed_hosts`` - a Mac named ``local-mac`` is in the group
        ``local`` again, beside ``mac``.
      - inventory ``distributed_hosts`` - other inventories can be given beside it
        again, such as ``-i inventory/p2p.yml -i mine.ini``; and a folder, whose example
        file then adds no hosts.
      - node_config - without ``situation``, a rollback leads to the generation before
        again, as in 1.0.0, and not to the original files.
      major_changes:
      - Each run says how many of the cluster's NVIDIA GPUs can work, and how many
        of these have no job. ``GPU_UNUSABLE`` names the others with their cause and
        who can end it, and ``TORCH_WITHOUT_CUDA`` the nodes whose PyTorch can't use
        the GPU. In the last line of a run, the key ``gpus`` has the numbers.
      - With ``-e p2p_notify=true``, ``diagnose`` sends a message to Slack, Mattermost
        or Discord when something has changed, and one each day.
      minor_changes:
      - A disk without free inodes is a finding (``DISK_LOW``).
      - A host that is left out because it has no address is named, with the key that
        holds one.
      - A jump host (``ssh_proxy``) that this controller meets for the first time
        is accepted, as nodes are.
      - A look at a healthy cluster of RingRift's software no longer ends with a second
        one, and a frozen voter outside the limit is not asked three times before
        that.
      - A look at a node costs it a third less processor time. It reads each file
        once, and is sent without Ansible's own library.
      - A look at a node of RingRift's software reads its source in half the time,
        and needs no room on its disk.
      - A missing module of RingRift's own code no longer reads as a package to install
        (``IMPORTS_BROKEN``). Where only its folder is missing in ``PYTHONPATH``,
        a run repairs it.
      - A node that is out of the cluster with no room left on its disk is no longer
        restarted in vain, which took three minutes.
      - A node that is starting, or has too many logins at the moment, is asked again
        for half a minute.
      - A node that works is never changed because answers were late, cut off or missing.
        ``docs/design.md`` lists what counts as proof.
      - A node whose Tailscale key expires within a week is reported (``OVERLAY_KEY_EXPIRING``).
      - A node whose own service fails at a full disk is not started again in vain.
      - A run names the node's own firewall (``PORT_CLOSED``), entries that lead to
        another node's machine (``SAME_MACHINE``), orchestrators that run elsewhere
        (``STARTED_ELSEWHERE``), an older copy of the hosts file (``HOSTS_FILE_OLDER``)
        and a controller without a network (``CONTROLLER_OFFLINE``).
      - A run writes a missing ``tailscale_ip`` into the hosts file, from what the
        node itself says. No node restarts for that.
      - A setting that is a text and that YAML reads as a number is named.
      - A stale lock on a volume of the type ``fuse``, such as RunPod's network volumes,
        counts as one that another machine may own. Such a volume may keep the owners
        of files as they are.
      - A start whose processes end one after the other is given up after three of
        them, also where supervisord calls the program running meanwhile.
      - A unit of a user's own systemd that starts or kills orchestrators is found
        (``RIVAL_MANAGER``).
      - An ``ssh_host`` may be a command with a key, such as ``ssh root@host -p 2222
        -i ~/.ssh/id``, and an IPv6 address in brackets.
      - At its end, a run waits for voters and for nodes that it has restarted, and
        no longer for others. Two nodes that both led for 35 s settle that there are
        two leaders, which took 105 s more.
      - Connected nodes with the embedded orchestrator that no run has set up are
        left as they are, like those with RingRift's own software.
      - Files that one release leaves for another have a format number, and one of
        a later release is named instead of misread.
      - Findings are in order of their severity everywhere. The next step names the
        known cause, such as a full disk or a missing package, in place of the log
        of a node that could not be started, and says to wait if another run is at
        work.
      - Findings quote the line with which a service ended, not what systemd logs
        after it.
      - If all that is left to do is to wait for nodes that have just been started,
        a run says so, where it told to fix reasons that nobody could fix.
      - In containers without systemd, RingRift's software keeps its own command too,
        with all its variables and a token that stands in it. Trainings there survive
        restarts. No supervisord is installed any more; what an earlier release has
        set up keeps running until the node needs another change.
      - Looks no longer count among the last 30 runs in which a rollback and the estimate
        of a plan search.
      - New findings are ``NOT_ENABLED`` (nothing would start the orchestrator after
        a reboot), ``HOSTS_FILE_SPREADING`` (one node has a newer hosts file, which
        the software copies to all), ``STARTING`` and ``NOT_HEARD``. The last two
        stand for what was ``SERVICE_HUNG`` or ``NOT_CONNECTED`` of low severity.
      - Nodes get a program that restores what was there before the collection, without
        a controller (``/etc/ringrift/undo.pyz``).
      - Reports lie beside the inventory (``p2p_reports_directory``), wherever a run
        is started. Where you have an ``ansible.cfg`` or earlier reports, they stay.
      - Runs show what is certainly wrong with a node as soon as it has answered,
        with the command that helps, while others are still being asked.
      - The action group ``ringrift.p2p.node`` gives the option ``port`` to all modules
        that have it.
      - The archive has an example of ``distributed_hosts.yaml``, and names the packages
        that an execution environment needs.
      - The first command of a finding names this node's package, folder or log file.
        A cluster whose nodes have different tokens is no longer said to be repaired
        by a run that was not given the token.
      - The playbooks run with any ``strategy`` in your ``ansible.cfg``.
      - The port that RunPod maps to the orchestrator's is advertised, as Vast's is.
      - The time of a plan counts 15 s for the guard of each voter, as measured, and
        no longer a minute.
      - Who is not in order is known sooner. The first look at the nodes lasts 10
        s. After it, one call asks the voters about those that nobody has heard, and
        ends when nothing more can be learned. Nobody waits for nodes that are down,
        and for a frozen one a minute at most.
      - Workers that are down start while a run still listens for frozen or silent
        nodes.
      - '``pause``, ``resume`` and ``bundle`` show only their result, as the other
        playbooks do.'
      - '``rollback -e p2p_run=0`` undoes all runs.'
      - '``rollback`` undoes runs of other controllers, too, and a run that changed
        only the hosts file.'
      - orchestrator_service - the new manager ``on_start`` is what this collection
        installs in such containers.
      release_summary: 'A busy cluster is no longer taken for a broken one: nodes
        that work are left alone, however late they answer. Playbooks that were written
        for earlier releases run unchanged, and what they have kept on nodes is taken
        over.'
    fragments:
    - 1.3.0.yml
    - acts.yml
    - gpus.yml
    - installing.yml
    - late-is-not-dead.yml
    - looks.yml
    - one-run-back.yml
    - one-start.yml
    - other-software.yml
    - speed.yml
    - upgrades.yml
    release_date: '2026-12-25'
  1.4.0:
    changes:
      bugfixes:
      - A GPU counts as ready only if the driver and the node's PyTorch can both use
        it (``TORCH_INCOMPATIBLE``). The command that replaces PyTorch works under
        uv, conda and ``pip install --user``, and commands in ``report.md`` are no
        longer HTML-escaped.
      - A ``status`` that means that a machine is gone, such as ``decommissioned``
        or ``sold``, excludes the host with a warning.
      - A check that stops before its report, for example on a YAML error in ``group_vars``,
        sends an alert. A login page or an error from the webhook no longer counts
        as delivered, and the service's reason is shown.
      - A container that an earlier release set up now gets a changed ``p2p_public_port``,
        and loses arguments and secret variables that you removed.
      - A leader that has just died is no longer reported as connected.
      - A node that you name as ``preferred_leader`` now gets the hosts file and restarts
        first. Other nodes are no longer restarted for that change.
      - A node whose restart fails always runs its previous orchestrator again, even
        if that was started by hand or ``systemctl`` fails. ``undo.pyz`` no longer
        stops a node that it can't restore.
      - A power cut can no longer leave a release with empty files, or a unit without
        the programs that it starts.
      - A process that was in the middle of ``exec`` was read as having no command
        line and no environment. Nodes now wait until the new program is loaded.
      - A run no longer waits for a leader or for quorum if it has no step that could
        bring them about. It says so before it starts.
      - A run that starts outside the project folder links ``reports/latest`` in its
        working folder to the report.
      - A slow ``systemctl`` no longer makes a run overwrite the node's own unit.
        A node is skipped if it is unknown how its orchestrator runs.
      - An alert resolves only when a check has seen the problem gone. Messages say
        ``resolved:`` instead of ``over:``.
      - An unquoted ``orchestrator_revision`` such as ``1.10`` is rejected. A voter
        that is listed twice and an update that no node can perform are reported.
        A refused ``p2p_gone`` is no longer shown as applied.
      - On a Mac with a locale other than English, ``stabilize`` could not acquire
        its lease and repaired nothing.
      - Options and secrets that an earlier release added are no longer saved as the
        node's own command. Where that has happened, ``stabilize`` corrects ``/etc/ringrift/command``.
        It restarts the orchestrator only if that runs with a saved port, or with
        an option that you no longer ask for.
      - PySyncObj and PyTorch are found if the orchestrator was started with a relative
        path to its interpreter, or if they are installed in ``~/.local``.
      - Raft is now also switched off if the preferred leader is an unmanaged machine.
        That machine is no longer blamed with ``LEADER_ASTRAY``.
      - Reports list killed jobs, edited source files and the evidence of nodes that
        started early. They only say ``rolled back`` if the previous orchestrator
        runs again.
      - The inventory plugin raises the limit on open files. With the default of macOS,
        runs crashed at about 35 nodes.
      - The stage ``wanted`` no longer fails while a node is unreachable.
      - Variables such as ``dry_run`` and ``p2p_hosts`` only cause a warning in your
        own playbooks, in ``diagnose`` and with ``--check``.
      - Voters that respond late restart one at a time, and a hung node that has recovered
        is not restarted.
      - Watchdogs are no longer terminated on all nodes at once, which stopped their
        orchestrators and jobs. They are suspended one node at a time, after the quorum
        guard and the job check. ``rival_managers`` skips a watchdog on which an orchestrator
        or a job depends, and lists it in ``deferred``.
      - What could not be checked is reported as unknown (``QUORUM_UNKNOWN``, ``GPU_UNKNOWN``),
        no longer as down or not installed. An orchestrator that fails every probe
        is a high-severity finding.
      - While an unmanaged preferred leader leads, declared coordinators lose ``RINGRIFT_IS_COORDINATOR``,
        which made them a second leader. While it is down, the node that leads instead
        keeps the variable.
      - With ``--limit``, voters are counted as they are without it, and a voter that
        does not respond is not chosen as a relay.
      - 'With ``become_method: su``, ``~`` in ``ringrift_path`` now means the home
        of the user who logged in.'
      - '``.DS_Store`` and ``._*`` files in ``orchestrator_local_path`` are ignored.
        A folder that was deployed with such files is deployed once more, without
        them.'
      - '``/etc/ringrift/supervisorctl`` keeps working in containers that have moved
        from supervisord to the keeper.'
      - '``ssh_host`` may be an SSH command with any options, such as ``-o`` or ``-J``.
        A warning names those that are not applied.'
      minor_changes:
      - A mute accepts lists of codes and nodes, inventory groups and patterns. The
        webhook file may contain comments and ``NAME=``.
      - A supervisor that runs the orchestrator, such as ``p2p_supervisor.py`` or
        a shell loop, is replaced during that node's restart. A rollback starts it
        again with its original interpreter, user and environment.
      - No action plugin returns ``skipped`` any more, which ansible-core deprecates.
        In check mode, ``node_evidence`` reports ``ok`` with an empty ``path``.
      - The first line of a result, a report or an alert states the most severe fact,
        such as a lost quorum or two leaders.
      - The keeper restarts an orchestrator that has not responded for ``orchestrator_hang_seconds``,
        and saves what shows the cause. It waits while another orchestrator holds
        the port, and runs the lock guard before every start.
      - The manual has a reference for the keys of ``distributed_hosts.yaml``, a ``requirements.yml``
        example, and the list of tested systems.
      - The new finding ``LEADER_DOWN`` reports a dead preferred leader and proposes
        a replacement. ``LEADER_UNMANAGED`` prints the commands for a Mac that acts
        as a second leader.
      - The new findings ``PORT_TAKEN``, ``START_LIMIT_HIT``, ``STATUS_UNREADABLE``,
        ``OVERLAY_OFFLINE`` and ``TRAINING_KILLED`` name causes that were reported
        only by their symptoms, or not at all.
      - The new playbook ``ringrift.p2p.protect``, or ``p2p_protect=true``, lets healthy
        nodes recover from crashes and hangs without restarting them. Reports count
        the protected nodes, and the summary line ends with ``protected=``.
      - The summary line ends with the new keys ``quorum_status``, ``unknown_nodes``
        and ``unknown_gpus``. Nodes and quorum have a ``status`` in ``report.json``.
      - The terminal output wraps instead of cutting lines, explains each finding
        before its evidence, and prints each finding once.
      - Trainings under the keeper survive ``systemctl restart`` and ``systemctl stop``,
        and the unit is excluded from ``needrestart``.
      - With another stdout callback, a task prints the result and the next step.
        They are also published as the statistic ``p2p_summary``.
      - '``REMOTE_HEALER`` lists all three healers of RingRift''s orchestrator, each
        with its off switch if it has one.'
      - '``hosts_file`` has the new option ``preferred_leader``, and ``cluster_health``
        the new option ``leader``.'
      - '``make demo`` works for any user who may use Docker, and where the host has
        no route to the containers, as with Docker Desktop.'
      - '``stabilize -e p2p_leader=<node>`` replaces a dead leader, or hands leadership
        back to an unmanaged one such as a Mac. It sets ``preferred_leader``, restarts
        only the new and the former leader, and verifies the result.'
      - '``stabilize`` supports ``--skip-tags restart``, and ``--tags`` with ``locks``,
        ``seeds``, ``gpu_roles``, ``relays`` and ``restart`` to choose repairs.'
      - orchestrator_service - add the options ``watchdogs``, ``end_duplicates``,
        ``unless_responding``, ``restore`` and ``on_failure``. A restart and its fallback
        are now one call on the node, so they survive a lost SSH connection.
      release_summary: A repair no longer stops a healthy orchestrator or a job through
        its watchdog. A cluster that is led by an unmanaged machine gets one leader,
        and one command replaces a dead leader. The new playbook ``protect`` lets
        nodes recover from crashes and hangs by themselves.
    fragments:
    - 1.4.0.yml
    - accuracy.yml
    - demo-and-manual.yml
    - exec-race.yml
    - leader.yml
    - macos-controller.yml
    - protection.yml
    - safe-restarts.yml
    - tags.yml
    - upgrades-from-1.2.0.yml
    modules:
    - description: Make a follower forget a leader that no longer leads
      name: follow_leader
      namespace: ''
    - description: 'Step of the playbooks: watch a running orchestrator, and take
        over when it hangs or exits'
      name: orchestrator_watch
      namespace: ''
    release_date: '2026-12-26'
