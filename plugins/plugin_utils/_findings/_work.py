# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The causes about work that is not handed out, done or delivered."""

from __future__ import annotations

import typing as t

from ._entry import SHOW_LOG, UPDATE, Entry

Cause = t.Literal[
    "NO_WORK", "WORK_STUCK", "TRAINING_KILLED", "RECURRING_ERROR.logged", "RECURRING_ERROR.broken_heartbeats",
]  # fmt: skip


CAUSES: dict[Cause, Entry] = {
    "NO_WORK": Entry(
        "high",
        "A ready GPU gets no work",
        "Read the end of the node's log for jobs that fail at once. If the GPU is idle on purpose, mute this "
        "finding for the node, or set `p2p_idle_limit` to 0.",
        "A worker without a GPU can get this finding too. By default, most of RingRift's schedulers skip a node "
        "whose disk is 70 % full or whose memory is 75 % full, but it may still claim queued work. The leader "
        "reads the hosts file for its work queue only once, so it must restart after a node is added, or its training "
        "or self-play is enabled.",
        first=SHOW_LOG,
    ),
    "WORK_STUCK": Entry(
        "high",
        "A type of work waits on the leader, but no node does it",
        "Fix the error in the evidence. Without one, check that a connected node may do this type of work. The "
        "command lists the latest failures, except timeouts.",
        "Waiting work is resolved when such an item runs or none waits. "
        "Repeated failures stay reported for up to three hours "
        "after the last one. It is also reported while the leader responds to requests for its queue with a server "
        "error, or doubts its own role, quorum or connections, and for work that completes without being done.",
        first="curl -m 10 'http://<leader-address>:8770/work/history?status=failed&limit=5'",
    ),
    "TRAINING_KILLED": Entry(
        "high",
        "RingRift's orphan cleaner has killed a training",
        "The cleaner kills untracked processes with `selfplay` or `gumbel` in their command line. Give the training a "
        "data path without these words, for example through a symbolic link, and start it again.",
        "A kill stays reported for up to 24 hours. The cleaner kills such a training about 15 minutes after it "
        "starts. RingRift resolves symbolic links for the NNUE trainings that it starts, so their data's real path "
        "must not contain these words. Each start of the orchestrator also kills trainings whose parent is PID 1, "
        "whatever their data path.",
        first=SHOW_LOG,
    ),
    "RECURRING_ERROR.logged": Entry(
        "medium",
        "A part of the orchestrator keeps failing",
        "Fix the error in the evidence. If you know that it is harmless, mute this finding for the node.",
        first=SHOW_LOG,
    ),
    "RECURRING_ERROR.broken_heartbeats": Entry(
        "high",
        "A bug or a missing module keeps the orchestrator from sending heartbeats",
        "Install the missing package, or update it to a revision that works. If the node is already fixed, `stabilize` "
        "restarts it.",
        first=UPDATE,
        prevents_joining=True,
    ),
}
