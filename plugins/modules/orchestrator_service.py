#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: orchestrator_service
short_description: Start, stop or restart an orchestrator, with a quorum check before a voter stops
version_added: 1.0.0
description:
  - Starts, stops or restarts the orchestrator under systemd, supervisord or the collection's own on-start script.
  - Before a running voter is stopped, the other voters are asked. This check is called the I(guard). It only allows the
    stop if the other live voters are still a majority without this node, and all of them see the same leader during
    O(window). When the stop begins, these answers are at most O(guard_age) seconds old.
  - O(busy) decides what happens if the node has running jobs.
  - A stop ends once the process has ended and its port is free. A start ends once the node answers and another voter
    has received a new heartbeat of it. All this is one call, so that nothing can happen between the guard and the stop.
  - If the controller disconnects before the stop, for example after Ctrl-C, the node is not changed. After the stop,
    the start is always completed.
  - If something else starts a second orchestrator in the meantime, that one is ended and listed in RV(ended_beside).
  - With O(reset_leader), a node that was forced to be the leader becomes a normal node again. This needs the guard, but
    no restart.
  - A node that is down or not a voter needs no guard.
  - If no service manager runs the orchestrator, the module first records how it was started. It refuses to stop an
    orchestrator that it could not start in the same way again.
  - A supervisor that runs the orchestrator, such as C(p2p_supervisor.py) or a shell loop, is the node's startup method.
    It is disabled after the orchestrator has stopped, and it returns with the node's original files.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
attributes:
  check_mode:
    details: The other voters are asked in check mode too. Nothing changes on the node, and the task doesn't wait for
      jobs. Voters in O(foreseen) count as alive.
  idempotent:
    support: partial
    details: O(state=restarted) always restarts. Use O(state=started) with O(expected_generation) to restart only if the
      configuration has changed.
notes:
  - When to use it. For every start, stop and restart of an orchestrator, including those by hand. If you restart a
    voter in another way, the cluster may lose its majority.
  - What it may destroy. Unsaved data of the orchestrator if it must be killed after O(stop_timeout). With
    O(busy=restart), the jobs of the node.
options:
  name:
    description: The name of the systemd unit or the supervisord program.
    type: str
    default: ringrift-p2p
  manager:
    description: The service manager that runs the orchestrator. V(on_start) is C(/etc/ringrift/on-start), which this
      collection installs in containers without systemd.
    type: str
    choices: [systemd, on_start, supervisord]
    required: true
  supervisor_command:
    description: The command, as a list, that runs C(supervisorctl) for the right instance. Required with
      O(manager=supervisord).
    type: list
    elements: str
    default: []
  supervisor_start_command:
    description: The command, as a list, that starts C(supervisord) if it doesn't run. Without it, the task fails then.
    type: list
    elements: str
    default: []
  state:
    description: The wanted state. V(started) only restarts a running orchestrator if O(expected_generation) differs.
    type: str
    choices: [started, stopped, restarted]
    default: started
  reset_leader:
    description:
      - Whether to reset a node that was forced to be the leader (C(forced_leader_override) in C(/status)). The module
        sends C(POST /election/reset) to this node only.
    type: bool
    default: false
  enabled:
    description: Whether to enable the systemd unit, so that it starts with the system. V(false) changes nothing.
    type: bool
    default: false
  node_id:
    description: The name of this node in the hosts file.
    type: str
    required: true
  port:
    description: The HTTP port of this node's orchestrator, and of endpoints without a port.
    type: int
    default: 8770
  voters:
    description: The names of all voters in the hosts file, also of those outside the limit of the run.
    type: list
    elements: str
    required: true
  former_voters:
    description: While the list of voters changes, the old list, which other nodes still use. A majority of both lists
      is then required.
    type: list
    elements: str
    default: []
  voters_needed:
    description: How many other voters must be alive before this one is stopped. The default is a majority of all
      voters. RingRift's own orchestrator only needs V(2), which runs use for restarts that can't wait.
    version_added: 1.2.0
    type: int
  foreseen:
    description: In check mode, voters that will be alive by then. If they are enough, no voter is asked.
    type: list
    elements: str
    default: []
  newly_listed:
    description: New voters that no running voter knows as such yet. They join as members, and their answers don't count
      for other nodes.
    type: list
    elements: str
    default: []
  endpoints:
    description: The addresses of the other voters, as lists of C(host:port) by name, as seen from this node. A voter
      without an entry counts as down. A leader that is not a voter may have an entry too.
    type: dict
    default: {}
  guard:
    description: V(auto) asks the other voters if this node is a voter and its orchestrator runs. V(always) asks them
      for any node. V(first_start) is for a new cluster, which has no quorum to lose. It replaces a process that
      something else has started without asking.
    type: str
    choices: [auto, always, first_start]
    default: auto
  leader_required:
    description: Whether the voters must agree on one leader before a stop and after a start. Only set this to V(false)
      to repair a cluster without a leader. O(voters_needed) still applies.
    type: bool
    default: true
  window:
    description: Seconds within which the voters must receive new heartbeats of each other before a stop. RingRift's own
      orchestrator needs V(180). The guard ends earlier once they have, and have agreed on a leader for 10 seconds.
    type: float
    default: 6
  interval:
    description: Seconds between two samples.
    type: float
    default: 1
  guard_timeout:
    description: How many seconds the guard may take to allow the stop. The default is O(window) and 20 seconds.
    type: float
  guard_age:
    description: The maximum age of the voters' answers when the stop begins, in seconds. If they are older, the voters
      are asked again.
    type: float
    default: 2
  busy:
    description:
      - What to do if the node has running jobs. RingRift's orchestrator ends its jobs when it stops, and orphaned jobs
        when it starts.
      - Jobs are Python processes with C(selfplay), C(self_play), C(gpu_parallel_games), C(gauntlet), C(export_replay)
        or C(train) in their command line, if the orchestrator started them or their parent is PID 1. So jobs are found
        even if the orchestrator is down. What it reports in C(/health) doesn't count, because some of these jobs don't
        exist.
      - Any other descendant of the orchestrator that has run for five seconds is a job of the kind C(other), except
        known helpers such as C(tailscaled) and Python's resource tracker.
      - If the unit runs RingRift's orchestrator below C(/etc/ringrift/keeper), a restart only reloads the unit, which
        ends no job at once. Then selfplay jobs count, because that orchestrator ends them later. So do the trainings
        and gauntlets of the running orchestrator, because no other one delivers their results.
      - Work inside the orchestrator counts, too. That is a gauntlet, the preparation of a training, and the hand-over
        of its model. A job in a user's session, as in tmux, does not count unless a start would kill that session.
      - V(wait) waits up to O(busy_wait) seconds for the jobs to end, then skips the node. V(leave) skips it at once.
        The task doesn't fail then; check RV(left).
      - V(keep_trainings) gives up selfplay jobs, and treats all others like V(wait). A program only counts as self-play
        if its name says so, and neither it nor one of its children has C(train) in its name. Added in version 1.6.0.
      - V(restart) restarts anyway, which may end the jobs; see RV(jobs_ended). It refuses a unit that would kill all
        processes in it.
    type: str
    choices: [wait, keep_trainings, leave, restart]
    default: wait
  busy_wait:
    description: Seconds to wait for jobs to end. With V(0), the node is skipped at once.
    type: float
    default: 600
  busy_waited:
    description: Seconds for which earlier calls have already waited for the jobs. They are added to the reported times.
    type: float
    default: 0
    version_added: 1.5.0
  urgent:
    description: Whether to give up the results that only the running orchestrator can deliver. O(busy) still applies
      to the processes that the restart would kill.
    type: bool
    default: false
    version_added: 1.7.0
  assumed_jobs:
    description: The work inside the orchestrator that the leader's queue shows. It counts if the node's log shows no
      work at all.
    type: list
    elements: str
    choices: [gauntlet, other]
    default: []
    version_added: 1.7.0
  service_files:
    description:
      - The RV(ringrift.p2p.node_config#module:service_files) of a change that precedes this task. Check mode needs
        them to predict whether jobs survive, because that change is not on the node then.
    type: dict
    default: {}
    version_added: 1.5.0
  ends_maintenance:
    description:
      - While C(/etc/ringrift/maintenance) exists, the task fails unless O(state=stopped) or nothing needs to change.
        With this option, a file that a run has created for C(p2p_maintenance) is removed after the job check instead.
    type: bool
    default: false
    version_added: 1.5.0
  start_follows:
    description: With O(state=stopped), whether something else starts an orchestrator afterwards. Then jobs also count
      if no orchestrator runs.
    version_added: 1.2.0
    type: bool
    default: false
  stop_timeout:
    description:
      - Seconds to wait for the orchestrator to end before it is killed.
      - RingRift's orchestrator needs over 120 seconds to stop while it is still starting. Unless this option allows
        that much, a restart may kill it early.
    type: float
    default: 100
  start_timeout:
    description: Seconds to wait after a start for the orchestrator to answer with its own name.
    type: float
    default: 180
  join_timeout:
    description: Seconds to wait for another voter to see the node again. A voter must also name the same leader as the
      others. V(0) doesn't wait.
    type: float
    default: 180
  request_timeout:
    description: Seconds to wait for an answer of a node.
    type: float
    default: 3
  token_file:
    description: The file with the cluster's token on this node, which O(reset_leader) needs. It may be missing.
    type: path
    default: /etc/ringrift/cluster_auth_token
  expected_generation:
    description: The value that E(RINGRIFT_P2P_GENERATION) must have in the running process.
    type: str
  state_dir:
    description: The folder with the generations of M(ringrift.p2p.node_config). Once the orchestrator has joined the
      cluster, its generation is marked there as proved.
    type: path
    default: /var/lib/ringrift-p2p/generations
  run:
    description: The ID of the run. It is recorded for each watchdog that is disabled, so that the rollback of another
      run leaves that watchdog disabled.
    type: str
    version_added: 1.5.0
  lease:
    description:
      - The ID of the run that must hold the restart lease of this node, see M(ringrift.p2p.restart_lease). The lease is
        renewed.
      - The task fails if another run holds the lease, or if the node is a voter and nobody holds it.
      - In check mode, it only fails if another run holds the lease.
    type: str
  lease_path:
    description: The file of the lease.
    type: path
    default: /run/ringrift-p2p/restart.lease
  check_pause:
    description: Whether to check just before the stop that runs are not paused; see M(ringrift.p2p.run_pause).
    type: bool
    default: false
    version_added: 1.5.0
  ended_pause:
    description: A pause that O(check_pause) ignores, because it has ended and only its file is left on this node.
    type: dict
    version_added: 1.5.0
  leader_change:
    description:
      - The node's part in a change of leader, which an interrupted run must not leave half done.
      - With V(takes_over), the node falls back to its previous files if the run has ended by the time it leads.
      - With V(steps_down), the node restarts even if the run ends meanwhile.
      - With V(gives_way), the node steps down first, and falls back if the run has ended by the time it follows.
    type: str
    choices: [takes_over, steps_down, gives_way]
    version_added: 1.7.0
  fallback_hosts_file:
    description: The hosts file that the node gets after a fallback.
    type: dict
    version_added: 1.7.0
    suboptions:
      path:
        description: The absolute path of the file.
        type: path
        required: true
      content:
        description: Its content. The default is the node's own copy.
        type: str
      preferred_leader:
        description: The value of C(preferred_leader) in the file. Without this option, the key is removed.
        type: str
      modified:
        description: When the content was last edited, in epoch seconds. The default is now.
        type: float
        version_added: 1.7.0
  watchdogs:
    description:
      - What to do with watchdog processes and units once the guard and the job check have allowed the restart.
      - V(pause) suspends them. Resume them with M(ringrift.p2p.rival_managers).
      - V(disable) also disables all watchdogs permanently once the node has rejoined, unless a job depends on them.
    type: str
    choices: [leave, pause, disable]
    default: leave
    version_added: 1.4.0
  end_duplicates:
    description: Whether to stop the orchestrators on this node that don't belong to the service, on any port. This
      needs the guard and the job check, even if the service itself is not restarted.
    type: bool
    default: false
    version_added: 1.4.0
  unless_responding:
    description: Whether to skip the node if its orchestrator responds. This is checked again just before the stop. Use
      it for a node that was unresponsive or down when the restart was planned.
    type: bool
    default: false
    version_added: 1.4.0
  restore:
    description:
      - Roll back the node's files between the stop and the start, as M(ringrift.p2p.node_config) does with
        O(ringrift.p2p.node_config#module:state=rolled_back). Requires O(state=restarted).
      - If that restores the original files, the orchestrator is started as it was before the first repair.
    type: dict
    version_added: 1.4.0
    suboptions:
      generation:
        description: The generation to roll back. Nothing is restored if another one is current.
        type: str
      run:
        description: The oldest run to undo.
        type: str
      hosts_file:
        description: The hosts file that the node gets instead of its own old copy.
        type: dict
        version_added: 1.5.0
        suboptions:
          path:
            description: The absolute path of the file.
            type: path
            required: true
          content:
            description: Its content. The default is the node's own copy.
            type: str
          preferred_leader:
            description: The value of C(preferred_leader) in the file. Without this option, the key is removed.
            type: str
          modified:
            description: When the content was last edited, in epoch seconds. The default is now.
            type: float
            version_added: 1.7.0
      retain:
        description: What a rollback leaves as it is now. V(code) is the git checkout. With it, an orchestrator
          that runs is started again even if nothing else starts one.
        type: list
        elements: str
        choices: [code, hosts_file, repairs, token]
        default: []
        version_added: 1.7.0
      branch:
        description: The branch on which a rollback leaves a checkout that it moves, instead of its earlier one.
        type: str
        version_added: 3.0.0
  on_failure:
    description:
      - What to do if the orchestrator does not start or does not rejoin the cluster. The task fails in any case.
      - V(revert) restores the files from before O(expected_generation), and starts what ran with them.
      - V(reapply) undoes the last rollback of the files, and starts the service again.
    type: str
    choices: [fail, revert, reapply]
    default: fail
    version_added: 1.4.0
seealso:
  - module: ringrift.p2p.cluster_health
  - module: ringrift.p2p.restart_lease
"""

EXAMPLES = r"""
- name: Restart a voter
  ringrift.p2p.orchestrator_service:
    manager: systemd
    state: restarted
    node_id: hetzner-cpu1
    voters: [hetzner-cpu1, hetzner-cpu2, nebius-backbone-1]
    endpoints:
      hetzner-cpu2: ["203.0.113.12:8770"]
      nebius-backbone-1: ["203.0.113.21:8770", "100.64.0.21:8770"]
    lease: "{{ run_id }}"

- name: Start the orchestrator of a container, or restart it if its configuration has changed
  ringrift.p2p.orchestrator_service:
    manager: supervisord
    supervisor_command: [/usr/bin/supervisorctl, -c, /etc/ringrift/supervisord.conf]
    node_id: vast-30274241
    voters: "{{ voters }}"
    endpoints: "{{ endpoints }}"
    expected_generation: "{{ generation }}"
    busy: leave
"""

RETURN = r"""
done:
  description: What was done, or would be done in check mode.
  returned: always
  type: list
  elements: str
done_kinds:
  description: For each entry of RV(done), its C(kind), such as C(restarted), and its C(subject) or null.
  returned: if RV(done) is not empty
  type: list
  elements: dict
  version_added: 1.7.0
guard:
  description: The result of the guard. It has the voters that were C(asked), their C(answers), whether the guard was
    C(required), whether it C(allowed) the stop, the C(reason) if it didn't, how many voters were C(alive) without this
    node, how many are a C(majority), and the number of C(samples).
  returned: always
  type: dict
guard_age:
  description: The age of the oldest answer that the guard used, in seconds, when the stop began; V(none) if nothing was
    stopped under the guard.
  returned: always
  type: float
jobs:
  description: The number of running jobs of each kind (C(training), C(selfplay), C(gauntlet), C(export), C(handover),
    C(other)) when
    the node was last asked.
  returned: always
  type: dict
awaited_jobs:
  description: The jobs for which the task has last waited, or has skipped the node.
  returned: always
  type: list
  elements: dict
  version_added: 1.7.0
  contains:
    kind:
      description: One of the kinds in RV(jobs).
      type: str
    seconds:
      description: How long the job has run, or V(none) if that is unknown.
      type: float
    harm:
      description: V(killed) if a restart kills its process, and otherwise V(result_lost).
      type: str
lost_jobs:
  description: The jobs other than self-play that the restart has given up, in the form of RV(awaited_jobs).
  returned: always
  type: list
  elements: dict
  version_added: 1.7.0
jobs_ended:
  description: How many of these jobs ended during the stop and the start; V(none) if that is unknown.
  returned: always
  type: int
waited:
  description: Seconds of waiting for jobs and the guard before the stop or start; V(none) if nothing was
    stopped or started.
  returned: always
  type: float
left:
  description: Whether the node was skipped, because of its jobs or because of O(unless_responding).
  returned: always
  type: bool
left_reason:
  description: Why the node was skipped; V(none) if it was not.
  returned: always
  type: str
left_cause:
  description: The same as RV(left_reason), without advice.
  returned: always
  type: str
  version_added: 1.4.0
ended_beside:
  description: Other orchestrators that were started in the meantime and were ended. Each has C(pid), C(started_by) (the
    name of a program), C(ended) and C(error).
  returned: always
  type: list
  elements: dict
stopped_after:
  description: Seconds until the process had ended and its port was free; V(none) if nothing was stopped.
  returned: always
  type: float
killed:
  description: Whether the orchestrator had to be killed.
  returned: always
  type: bool
started_after:
  description: Seconds until the node answered after the start; V(none) if nothing was started.
  returned: always
  type: float
joined_after:
  description: Seconds from then until another voter saw the node again; V(none) if the task didn't wait for that.
  returned: always
  type: float
stable_for:
  description: For how many of these seconds all voters had been connected under RV(leader); V(none) without that wait.
  returned: always
  type: float
  version_added: 1.5.0
heartbeats_from:
  description: The nodes whose new heartbeats the guard or that wait has seen; empty without that wait. For this node,
    and for a leader that is not queried, only a heartbeat after this node's start counts.
  returned: always
  type: list
  elements: str
  version_added: 1.5.0
leader:
  description:
    - The leader that the voters agreed on when they were last asked; V(none) if they were not asked or didn't agree.
  returned: always
  type: str
before:
  description: The orchestrator before the task, with its C(pid), its C(state) in the service manager, and the
    C(generation) in its environment.
  returned: always
  type: dict
after:
  description: The orchestrator afterwards, with the same keys.
  returned: always
  type: dict
process:
  description: The C(pid) of the orchestrator that the task has started, and its start time in clock ticks since boot
    (C(start_ticks)); V(none) if it has started none.
  returned: always
  type: dict
  version_added: 1.5.0
touched:
  description: Whether the module began to stop or start an orchestrator.
  returned: always
  type: bool
  version_added: 1.4.0
recovered:
  description: Whether the node was skipped because of O(unless_responding).
  returned: always
  type: bool
  version_added: 1.4.0
watchdogs:
  description: The watchdogs that were changed. Each has C(kind), C(name), C(location), C(line) and C(action), which is
    V(paused), V(disabled), V(replaced) or V(restored).
  returned: always
  type: list
  elements: dict
  version_added: 1.4.0
restored:
  description: With O(restore), whether files C(changed), the restored C(generation) and the C(previous) one; otherwise
    V(none).
  returned: always
  type: dict
  version_added: 1.4.0
fallback:
  description: What O(on_failure) did. It has the restored C(files), whether the earlier state is back (C(succeeded)),
    the C(reason) if it isn't, and whether an orchestrator C(responds). V(none) if there was no such attempt.
  returned: always
  type: dict
  version_added: 1.4.0
failed_at:
  description: "The step that failed. Nothing was changed if it is V(parameters), V(lease), V(guard), V(jobs), V(leader)
    or V(startup). V(lease) includes a run that was cancelled or paused. The others are V(stop), V(start), V(generation)
    and V(join)."
  returned: failure
  type: str
failed_cause:
  description: The error message without the last log lines.
  returned: when it didn't start or join
  type: str
  version_added: 1.4.0
log:
  description: The last log lines of the orchestrator, without secrets.
  returned: when it didn't start or join
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._service import service_request
from ansible_collections.ringrift.p2p.plugins.module_utils._service.options import ARGUMENTS


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    result = service_request.run(module.params, module.check_mode)
    if result.pop("failed", False):
        module.fail_json(**result)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
