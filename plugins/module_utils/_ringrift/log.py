# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The phrases that the collection reads in the log of RingRift's orchestrator."""

from __future__ import annotations

import re

# --- the process ---

ENTRY = re.compile(r" - (?P<logger>\S+) - (?P<level>DEBUG|INFO|WARNING|ERROR|CRITICAL) - (?P<message>.*)")
# The orchestrator logs these when it starts, and when it stops for a signal or for an update.
PROCESS_START = "Initializing P2P orchestrator"
PROCESS_STOPS = ("Shutdown requested", "Restarting orchestrator to apply updates")
# The orchestrator's own watchdog exits without an exception.
EXIT_REASON = re.compile(r"^([\w.]*(Error|Exception)\b|Fatal Python error).*|\[Watchdog\] Event loop appears.*")
# Its signal handler logs this.
SIGTERM_RECEIVED = re.compile(r"SIGNAL RECEIVED: SIGTERM")
# RingRift's orchestrator logs this, but only watches its event loop for 0.1 s in every 5 s.
STALL_MESSAGE = "Event loop blocked for"
# A healthy orchestrator logs these all the time. It lacks Prometheus, gets no lease unless it is a voter, takes the end
# of any self-play for a failure, and repeats what its queue and the stall probe already show. A plateau
# is a normal part of a training.
HARMLESS_ERRORS = re.compile(
    r"Failed to start monitoring services|Failed to acquire voter lease quorum|Selfplay \S+ failed: None$"
    r"|Work \S+ (permanently )?failed|\[P2PEventBridge\] Work failed|Event loop blocked|\[RemoteP2PRecovery\]"
    r"|Training plateau for "
)
# The loop that sends the heartbeats logs this for every exception, and then skips the rest of its round. A restart with
# the same software repeats those that are mistakes in its code or installation.
BROKEN_HEARTBEATS = re.compile(
    r"Heartbeat error: .*(No module named '(?P<package>\w+)|has no attribute|is not defined|cannot import name"
    r"|keyword argument|positional argument|object is not|(Attribute|Name|Type|Key|Import|UnboundLocal)Error)"
)

# --- leadership ---

# It logs this when a request forces it to lead.
FORCED_MESSAGE = "FORCED LEADERSHIP:"
# A preferred leader without the coordinator's variable logs this at each heartbeat, and leads again seconds later.
LEAD_CLEARED = "Non-coordinator has self-leadership, clearing"
# It logs this whenever its leader changes, and gives this reason if it has merely got no lease from the leader.
LEADER_CHANGE = "LeaderSet"
LEADER_DROPPED = re.compile(r"leader_id=(\S+)->None, reason=stale_remote_lease")

# --- the leader's responses to requests for work ---

# Work that is disabled in the hosts file, or needs a GPU that the node lacks, is refused all the time.
CLAIM_REFUSED = re.compile(
    r"\[capacity\] (?P<node>\S+) rejected(?: for \w+)?: (?!\w+_enabled=false|no GPU)(?P<reason>.*)"
)
CLAIM_DISABLED = re.compile(r"\[capacity\] (?P<node>\S+) rejected for (?P<type>training|selfplay): \w+_enabled=false")
# The leader gives an item this error when it cancels a claim that has no result, as after a restart of the worker.
LOST_CLAIM = re.compile(r"timeout$|reset_stale_claimed|Job timed out")
CLAIM_FROM_UNKNOWN = re.compile(r"Rejected claim from unknown node: (?P<node>\S+)")

# The leader logs this once, soon after its start.
TRAINING_IS_OFF = "RINGRIFT_TRAINING_AUTOSTART is off"

# --- a worker's items ---

# A worker logs this about twice a minute while the leader has not responded to a request for work with status 200.
UNACCEPTED_MESSAGE = "Leader present but no work dispatched in"
LOOP_START = "Worker pull loop starting"
CLAIM = re.compile(r"\[WorkerPull\] (?:Claimed work|Processing batch item) \S+: (\w+)")
# Today's RingRift logs no claim for the items of a batch, which it executes one after the other.
BATCH_CLAIM = "[WorkerPull] Batch claimed "
TRAINING_START = "Executing training work"
GAUNTLET_START = re.compile(r"Executing gauntlet work \S+: (.+) \(")
# The gauntlet's own thread logs this, so it also appears after a round has timed out.
GAUNTLET_SUMMARY = re.compile(r"GAUNTLET SUMMARY: (.+)")
# These are about the current item.
GAUNTLET_ENDS = ("Gauntlet completed: ", "Gauntlet execution error", "Gauntlet modules not available")
TRAINING_FAILURE = "Training failed: "
ITEM_ENDS = ("Training completed successfully", TRAINING_FAILURE, "Training subprocess ")
# The worker stops waiting for its item. A training goes on, but nobody reports it.
ROUND_TIMEOUT = re.compile(r"\[worker_pull\] _run_once\(\) timed out after (\d{1,9}(?:\.\d+)?)s")
# Searching a large log for these is much faster than matching each line.
WORK_MARKERS = (
    LOOP_START,
    "[WorkerPull] ",
    "Executing ",
    "GAUNTLET SUMMARY",
    "Gauntlet ",
    "Training ",
    "[worker_pull] ",
)
# Such an entry goes on with the output of a job.
FAILED_JOB = re.compile(r"(Training failed: .*?), output=|((?:DB merge|JSONL\S+NPZ \w+|.* job \S+) failed[^:]*): ")
# Every node fails a board that has no data yet, so that only shows that the node has tried.
NO_TRAINING_DATA = re.compile(r"Training data not found|no_training_data")
TRAINING_PROCESS_START = "training subprocess (PID "
ORPHAN_KILLED = "Killed orphan"
# The cleaner that runs at each start logs the beginning of the command line. The other one only logs the PID.
ORPHAN_KILL = re.compile(r"Killed orphan (?:PID|pid) (?P<pid>\d+)(?:: .*?(?P<command>\S*python.*))?")
