# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of rules. Each takes the view of the cluster, and returns findings."""

from ._view import Rule
from .cluster import _hosts_file, _membership, _relays, _seeds, _tokens, _voters
from .leader import _agreement, _condition, _non_voter, _remote_healers, _revision, _unmanaged
from .leader import _stalls as _leader_stalls
from .node import (
    _checkout,
    _config_drift,
    _crashes,
    _failed_probes,
    _gone_machines,
    _gpus,
    _locks,
    _machine,
    _protection,
    _service_health,
    _skipped_nodes,
    _software,
    _stalls,
    _tailscale,
    _unreachable,
    _watchdogs,
)
from .work import _abandoned, _jobs, _leaders_list, _logs, _models, _outcomes, _queue, _switches, _trainings

RULES: tuple[Rule, ...] = (
    # Can the node be checked and changed?
    _unreachable.find,
    _gone_machines.find,
    _failed_probes.find,
    _skipped_nodes.left_by_run,
    # Does its orchestrator start, respond and stay up?
    _service_health.find,
    _service_health.check_heartbeats,
    _service_health.check_conflicts,
    _locks.find,
    _watchdogs.find,
    _crashes.find,
    _stalls.find,
    _software.check_imports,
    _software.check_engines,
    _protection.check_hangs,
    _protection.check_keeper,
    _config_drift.find,
    _checkout.find,
    # Is the machine fit for work?
    _machine.check_clock,
    _machine.check_disk,
    _machine.check_processes,
    _machine.check_firewall,
    _machine.check_open_ports,
    _gpus.find,
    _tailscale.find,
    _tailscale.check_peers,
    _tailscale.missing_addresses,
    # Can the nodes find and reach each other?
    _hosts_file.find,
    _membership.check_node_id,
    _membership.check_unlisted,
    _membership.check_revisions,
    _seeds.find,
    _seeds.check_plan,
    _seeds.check_built_in,
    _relays.find,
    _relays.check_advertised,
    _relays.check_nat,
    _relays.check_ports,
    _relays.check_shortage,
    _tokens.find,
    # Is there quorum and one healthy leader? `check_quorum` and `check_agreement` use the findings above them.
    _voters.check_voter_list,
    _voters.check_quorum,
    _agreement.check_coordinator,
    _agreement.check_forced_leader,
    _agreement.check_preferred_leader,
    _agreement.check_raft,
    _unmanaged.find,
    _non_voter.find,
    _agreement.check_agreement,
    _condition.find,
    _condition.check_port,
    _condition.check_standby,
    _leader_stalls.find,
    _revision.find,
    _remote_healers.find,
    # Is work handed out, done and delivered?
    _switches.find,
    _leaders_list.find,
    _outcomes.find,
    _trainings.check_missing_gpu,
    _abandoned.find,
    _models.find,
    _jobs.check_progress,
    _queue.check_queue,
    _logs.check_killed_trainings,
    _logs.find,
    _logs.find_on_leader,
)
