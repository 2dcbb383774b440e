# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the messages in the log of RingRift's orchestrator mean. Its log levels say little about that. Pure."""

from __future__ import annotations

import re
import typing as t

from ....module_utils._observation.logged_errors import BUG_MESSAGE, LOST_MODEL


class Cause(t.NamedTuple):
    """A kind of error. Those in CAUSES do not occur in a healthy orchestrator, whatever level they are logged with."""

    pattern: str
    summary: str
    remedy: str


BUG = Cause(
    BUG_MESSAGE.pattern,
    "A bug in the orchestrator's code keeps a part of it from working",
    "Fix the code and update the nodes, or add `-e orchestrator_revision=<commit>` to return to an earlier one.",
)
# A worker only logs this after its last attempt.
LOST_RESULT = Cause(
    r"Failed to report training completion after",
    "The leader was not notified of a finished training",
    "Check that the node reaches the leader's port. If the training has succeeded, its model is still on the node.",
)
NO_RESOURCE = Cause(
    r"No space left|quota exceeded|Read-only file system|Errno 13\]|Too many open files|can't start new thread"
    r"|Cannot allocate memory|out of memory|MemoryError",
    "The orchestrator or its jobs lack a resource or a permission",
    "Free the resource that the error names, raise its limit, or correct the permissions.",
)
NO_MODULE = Cause(
    r"No module named(?: '(?P<package>\w+)[.'])?",
    "The orchestrator or its jobs cannot import a module",
    "Install the package. If the module is RingRift's own, update the code, or correct PYTHONPATH.",
)
CAUSES = (
    Cause(
        r"database is locked|database disk image|is not a database|no such (table|column)|has no column named"
        r"|unable to open database|readonly database|disk I/O error",
        "The orchestrator cannot use one of its databases",
        "If the database is locked, stop the process that holds it. If it is damaged, restore it or move it aside.",
    ),
    NO_RESOURCE,
    NO_MODULE,
    Cause(
        r"Rejected claim from unknown node",
        "The leader refuses work to a node that was not in its hosts file when it started",
        "Add the node to the leader's hosts file and restart the leader, or stop the node's orchestrator.",
    ),
    BUG,
    Cause(
        r"\[handler_timeout\] handle_(work|gossip|relay)\w* timed out",
        "The orchestrator runs, but its requests for work or gossip time out",
        "Its worker threads are probably all busy, or wait for a lock. `py-spy dump` shows where each one is.",
    ),
    LOST_RESULT,
    Cause(
        LOST_MODEL.pattern,
        "The leader cannot fetch a trained model",
        "Check that the leader reaches that node over SSH. Unless the model has arrived through S3, copy it by hand.",
    ),
)
# A healthy leader logs the first two: it lacks Prometheus, and gets no lease unless it is a voter. The others belong to
# elections or to the cleanup of jobs that have already ended, or have findings of their own, on this node or on the one
# that it cannot reach or that refuses its jobs.
EXPECTED = re.compile(
    r"Failed to start monitoring services|Failed to acquire voter lease quorum|Event loop blocked|SplitBrain|[Qq]uorum"
    r"|No leader for|coverage below threshold|/coordinator failed with status 400|No such process"
    r"|Cannot connect to host|Connect call failed|Server disconnected|Connection reset|Cannot write to closing"
    r"|\[RemoteP2PRecovery\]|Failed to start remote job on \S+: http_500"
)
# A node that is busy or halted responds like this. It logs an exception during the start separately.
REFUSED_JOB = "/start_job failed with status 500"
REFUSES_JOBS = Cause(
    REFUSED_JOB,
    "The node keeps refusing the jobs that it is sent",
    "Read in its log which limit it has reached. That is harmless while it has work.",
)
# The patterns for `grep` and `journalctl` that select the errors, and the reasons for refusing jobs.
ERROR_LINES, REFUSAL_LINES = "error|fail", "blocked.spawn|safeguard.blocked"
# The loop that sends the heartbeats logs this for every exception, and then skips the rest of its round.
FAILED_HEARTBEATS = "Heartbeat error: "
# A healthy orchestrator logs this bug at each restart.
HARMLESS_BUG = "Failed to load peer health state"
# These also occur while a busy cluster does its work.
BUSY = re.compile(rf"{REFUSED_JOB}|Selfplay job \S+ timed out|Queue hard limit hit|due to backpressure")
# The first is logged for every claimed self-play job that ends, even if it succeeds. With the next two, the leader
# repeats the error of a worker, which `_queue` evaluates. The last is routine cleanup.
NO_FAULT = re.compile(
    r"^Selfplay \S+ failed: None$|^Work \S+ (permanently )?failed|\[P2PEventBridge\] Work failed"
    r"|^Selfplay job \S+ failed \(exit code -(9|15)\)"
)
# An error that ends a job counts even if the orchestrator itself would survive it.
CRASHED_JOB = re.compile(r"job \S+ failed \(exit code [1-9]|GPU self-play has crashed")
# These are only logged as warnings, although a job has failed or work was not created. A job without an exit code
# or an error in its output was probably killed.
LOST_WORK = re.compile(
    rf"{CRASHED_JOB.pattern}|(Selfplay|selfplay|export) job \S+ failed \S"
    r"|script not found|Skipping selfplay job|Selfplay job \S+ timed out|claim retries exhausted"
    r"|, skipping population|cannot populate|Work queue not available|Queue hard limit hit|rejected due to backpressure"
    r"|Unknown work type|Skipping (local selfplay|export) job|Local (selfplay|training) (failed|timed out)"
    r"|Training data (not found|export failed|export timed out)|NPZ export (failed|error|timed out)"
    r"|Gauntlet work \S+ (0 games|Model not found|No model_path)|Failed to add work"
    r"|Failed to report training completion|DB merge failed|NPZ conversion failed|Parity validation job \S+ failed \S"
    r"|Training subprocess timed out|exceeded max reassignment attempts|Failed to dispatch work"
    r"|No games completed in gauntlet|\[EvalWorker\] (Failed to report|Too many consecutive failures)"
)
# After such a failure, the leader may hand out no training for a long time, so a quiet log proves nothing.
FAILED_TRAINING = re.compile(r"^Training (failed: |data (not found|too small|still corrupt))|^Refusing from-random")
# With these warnings, a step was cancelled or done in a worse way. Work may still get done, so they are minor.
# Of the steps that manage jobs, only the schedulers count: those that copy or merge data time out on healthy nodes too.
IMPAIRED = re.compile(
    r"\[JobMgmt\] (manage_|auto_|check_and_trigger_)\w+ timed out"
    r"|\[LeaderOps\] (Cycle|Batch) hit|Memory CRITICAL|PyTorch not available for GPU check"
    r"|failed (preflight|GPU health) check|\[ForwardToLeader\] (Failed|No URL|Leader)"
    r"|\[heartbeat\] (Missing required field|Validation error|JSON parse error)|HTTP server restart attempt"
    r"|\[http_server_health\] Health probe failed|denies being leader|Cannot recover desync|Insufficient disk space on"
    rf"|{LOST_MODEL.pattern}"
)
# The orchestrator logs these once, and then runs without that part until it restarts.
GIVEN_UP = re.compile(
    r"LoopManager: loop registration failed|task 'loop_\w+' failed|Task '.*' exceeded max restarts"
    r"|Failed to restart task|Loop registration FAILED"
)
# Errors in these parts keep work from being created, handed out or done.
WORK = re.compile(r"(?<![a-z])(work|worker|queue|jobs?|claim|dispatch|self-?play|training)(?![a-z])", re.IGNORECASE)


def cause_of(text: str) -> Cause | None:
    """Return the first known cause that an error matches."""
    return next((cause for cause in CAUSES if re.search(cause.pattern, text)), None)
