---
# Providers beyond the built-in prefixes: {provider: [name patterns]}.
p2p_providers: {}
# Seeds that stand first in every list: [{address: host:port, node: name}].
p2p_pinned_seeds: []
# How many addresses a node gets (the orchestrator tries six), and below how many nothing is written.
p2p_seeds_count: 6
p2p_seeds_minimum: 3
# What a misconfigured GPU node becomes: one role, or a mapping of least VRAM in GB to role.
p2p_gpu_role: gpu_training_primary
# Mark the named candidates `relay_capable: true` in the hosts file when relays are short.
p2p_add_relays: false
# Most clients that one relay may carry; null lets the plan decide.
p2p_relay_capacity:
# Share of the workers that may restart at the same time, in percent.
p2p_batch: 30
# Seconds over which a heartbeat must be seen to move. RingRift's orchestrator needs 180.
p2p_window: 180
# Seconds beyond that window after which a node that has not told all of itself is not waited for.
p2p_answer_limit: 60
# Seconds for which the cluster must be healthy, and how long to wait for that, at the end of a run.
p2p_stable_for: 10
p2p_timeout: 600
# Seconds after its start before a node may be judged as hung or as not joined.
p2p_join_grace: 120
# Seconds for a restarted node to be seen again by another voter.
p2p_join_timeout: 180
# Seconds for which new code or settings must run on one node before a voter gets them.
p2p_soak: 120
# A restart gives up self-play. It waits this many seconds for other jobs that it would harm, and then skips the node.
p2p_busy: keep_trainings
p2p_busy_wait: 360
# Seconds for which a node that can't be reached is merely away: nothing is planned without it meanwhile.
p2p_lost_after: 86400
# Machines that are gone for good, as you know and state.
p2p_gone: []
# The node that becomes the preferred leader. Give it with -e for one run.
p2p_leader: ""
p2p_switched_off: ""
# The voters that are left, for recover.yml.
p2p_survivors: []
# Limits of the diagnosis: milliseconds, seconds, used percent.
p2p_lag_limit_ms: 1000
p2p_clock_limit: 5
p2p_disk_limit_percent: 70
# A ready GPU is reported after this many seconds without a job. 0 means that the cluster may be idle.
p2p_idle_limit: 3600
# Findings that are known and accepted for a while: [{code, until (a date), reason, node (all nodes without it)}].
p2p_muted_findings: []
# The run ends with an error where findings of this severity or worse are left: none | critical | high | medium | low.
p2p_fail_on: none
# Where to send a message when something has changed: true, or the address of a channel.
p2p_notify:
# The URL of a dead man's switch, which each completed diagnosis pings.
p2p_heartbeat_url:
# Seconds between the checks that schedule.yml installs. 0 removes them.
p2p_check_interval: 1800
# Keeps this controller's runs from touching anything: true, or a text that says why. pause.yml does so for everybody's.
p2p_paused: false
# Why pause.yml pauses the runs.
p2p_pause_reason:
# Of single nodes (host_vars, group_vars), as in the hosts file: observed, not touched and not missed. True, or a text that says why.
p2p_maintenance:
# A plan.json that the run follows. It changes nothing if it would do more than that plan.
p2p_plan:
# Where reports and the audit log are written, on the controller. The inventory plugin sets it, too.
p2p_reports_directory: "{{ lookup('ansible.builtin.env', 'PWD') or (p2p_hosts_file | dirname) }}/reports"
# Where the training loops' best networks are saved, on the controller.
p2p_networks_directory: ~/ringrift-networks
# The lease that keeps a second run from the same controller out.
p2p_lease_path: ~/.cache/ringrift-p2p/restart.lease
# Seconds after which the lease of a run that was killed on another controller may be taken over.
p2p_lease_seconds: 3600
# Keep what the repair of a node would destroy (logs, status, processes, locks) beside the report.
p2p_evidence: true
# Whether a set-up keeps the Mac from sleeping by itself while it leads on mains power.
p2p_mac_stays_awake: true
# Whether tags choose repairs. If it is not set, --tags only does so in a playbook of the collection that is run directly.
p2p_use_tags:
# Which run bundle.yml packs and rollback.yml takes back (empty: the newest one), and whether it masks addresses.
p2p_run: ""
p2p_mask_addresses: true
