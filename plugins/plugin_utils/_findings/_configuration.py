# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The causes about the hosts file, and the nodes' files and code."""

import typing as t

from ...module_utils._release import checksums
from ...module_utils._ringrift.launch import ADVERTISE_HOST_VARIABLE, SWIM_VARIABLE, UPDATE_VARIABLE
from .._base._command import Command
from ._entry import (
    DIAGNOSE,
    FETCH_HOSTS_FILE,
    PREVIEW,
    RESTART_NODE,
    SETUP,
    STABILIZE,
    STABILIZE_NODE,
    UPDATE,
    UPDATE_ALL,
    Entry,
    node_command,
)

Cause = t.Literal[
    "GPU_COORDINATOR", "FILE_CONTRADICTION.entry", "FILE_CONTRADICTION.no_address", "FILE_CONTRADICTION.repeated_voter",
    "FILE_CONTRADICTION.voter_count", "FILE_CONTRADICTION.coordinator", "FILE_CONTRADICTION.nat_missing",
    "FILE_CONTRADICTION.nat_wrong", "FILE_CONTRADICTION.moved", "FILE_CONTRADICTION.tailscale_missing",
    "FILE_MISSPELT.corrected", "FILE_MISSPELT.may_be_intended", "FILE_BY_HAND", "HOSTS_FILE_OLDER.than_voters",
    "HOSTS_FILE_OLDER.than_workers", "HOSTS_FILE_SPREADING", "CONFIG_DRIFT.files", "CONFIG_DRIFT.update",
    "RESTART_PENDING", "REVISION_SKEW.nodes", "REVISION_SKEW.leader_differs", "REVISION_SKEW.leader_not_updated",
    "REVISION_SKEW.only_leader_is_old", "ENGINE_UNSAFE.old_raft", "ENGINE_UNSAFE.swim_over_tcp",
    "ENGINE_UNSAFE.watchdog_kills", "ENGINE_UNSAFE.invalid_address", "ENGINE_UNSAFE.loopback_address",
    "CHECKOUT_DIFFERS.mixed", "CHECKOUT_DIFFERS.edited", "REVISION_SKEW.mac_updates_itself",
]  # fmt: skip

_OLD_LEADER = Entry(
    "low",
    "The unmanaged leader is not updated with the nodes",
    "Update and restart its orchestrator with this command on <leader>. The restart can kill its jobs.",
    first=Command("git -C <ai-service> pull --ff-only", "changes"),
)

CAUSES: dict[Cause, Entry] = {
    "GPU_COORDINATOR": Entry(
        "medium",
        "The hosts file wrongly keeps a GPU node from training",
        "`stabilize` corrects its `role` in the hosts file, and enables training and self-play. A node that still "
        "takes work may only get the file later.",
        "See FILE_BY_HAND, HOSTS_FILE_OLDER and the `why` lines at the end of the run.",
        repair="hosts file",
        first=PREVIEW,
    ),
    "FILE_CONTRADICTION.entry": Entry(
        "low", "The hosts file has an inconsistent or outdated entry", "Correct what the evidence shows.", first=PREVIEW
    ),
    "FILE_CONTRADICTION.no_address": Entry(
        "medium",
        "A node is excluded, because the hosts file has no address for it",
        "Write its address as `ssh_host`. To exclude it on purpose, set a status such as `offline`.",
        first=PREVIEW,
    ),
    "FILE_CONTRADICTION.repeated_voter": Entry(
        "medium",
        "A voter is listed twice, so the cluster has fewer voters than it appears to have",
        "Remove the duplicate, or replace it with the node that you meant.",
        first=PREVIEW,
    ),
    "FILE_CONTRADICTION.voter_count": Entry(
        "low",
        "The number of voters is too small or even",
        "List three or five voters in p2p_voters, at different providers, that the other nodes can reach.",
        first=PREVIEW,
    ),
    "FILE_CONTRADICTION.coordinator": Entry(
        "low",
        "A coordinator is not part of the cluster",
        "Correct `coordinator_nodes` or `elo_sync.coordinator`. If it is the preferred leader, choose another one with "
        f"`{STABILIZE} -e p2p_leader=<node>`.",
        first=PREVIEW,
    ),
    "FILE_CONTRADICTION.nat_missing": Entry(
        "low",
        "The node is behind NAT, which the hosts file omits",
        "The next run writes `nat_blocked: true` into the hosts file.",
        first=PREVIEW,
    ),
    "FILE_CONTRADICTION.nat_wrong": Entry(
        "low",
        "The node is marked nat_blocked, but other nodes can connect to it",
        "Remove nat_blocked from its entry in the hosts file.",
        first=PREVIEW,
    ),
    "FILE_CONTRADICTION.moved": Entry(
        "low",
        "The node no longer has its address in the hosts file",
        "Write its current public address into its entry in the hosts file.",
        first=PREVIEW,
    ),
    "FILE_CONTRADICTION.tailscale_missing": Entry(
        "low",
        "The hosts file lacks the node's Tailscale address",
        "The next run writes it into the hosts file.",
        first=PREVIEW,
    ),
    "FILE_MISSPELT.corrected": Entry(
        "medium",
        "The hosts file has a misspelling that RingRift would misread",
        "`stabilize` uses the intended value and corrects the hosts file.",
        repair="hosts file",
        first=PREVIEW,
    ),
    "FILE_MISSPELT.may_be_intended": Entry(
        "low",
        "A value in the hosts file may be a mistake",
        "Runs use it as written, as RingRift does. Correct it, or mute <cause> if it is intended.",
        first=PREVIEW,
    ),
    "FILE_BY_HAND": Entry(
        "medium",
        "An entry in the hosts file needs a manual correction",
        "Make the change shown in the evidence, or remove the cause that it reports, such as an anchor or several "
        "keys on one line.",
        "Runs continue without this change.",
        first=PREVIEW,
    ),
    "HOSTS_FILE_OLDER.than_voters": Entry(
        "high",
        "The nodes have a newer hosts file than this run",
        "Take their file. The command shows the differences, and keeps a backup of yours. Until then, runs change "
        "neither file.",
        "Link the inventory to the file that RingRift edits, instead of keeping a copy.",
        first=FETCH_HOSTS_FILE.limited_to("<voter>"),
    ),
    "HOSTS_FILE_OLDER.than_workers": Entry(
        "high",
        "Some workers have a newer hosts file than this run",
        "Check the whole cluster, which shows whether the voters have this file too.",
        first=DIAGNOSE,
    ),
    "HOSTS_FILE_SPREADING": Entry(
        "medium",
        "The node has a newer hosts file, which RingRift may copy to all other nodes",
        "Someone may have edited it on the node. Merge any changes into your file, then copy that over the node's.",
        "The node's file still differs from yours, or something keeps rewriting it.",
        first=node_command("cat <path>", "reads"),
    ),
    "CONFIG_DRIFT.files": Entry(
        "medium",
        "The node's configuration differs from the desired state",
        "`stabilize` rewrites the managed files as one generation.",
        "A connected node may only get the files when a run restarts it. Otherwise, something may revert them.",
        repair="configure",
        first=STABILIZE_NODE.previewed(),
    ),
    "CONFIG_DRIFT.update": Entry(
        "medium",
        "The requested update is not installed yet",
        "`stabilize` checks out the requested revision and restarts the orchestrator.",
        "See BUSY, and the `why` lines at the end of the run.",
        repair="configure",
        first=STABILIZE_NODE.previewed(),
    ),
    "CHECKOUT_DIFFERS.mixed": Entry(
        "high",
        "The node's code is a mix of two commits",
        "Update the node, even to the commit that it has. That replaces these files and restarts the orchestrator. "
        "Don't commit them, because that would revert newer work.",
        first=UPDATE.with_variables(orchestrator_revision="<commit>"),
    ),
    "CHECKOUT_DIFFERS.edited": Entry(
        "low",
        "The node's checkout has edited files, so updates skip it",
        f"Set the edits aside with `{checksums.STASH}` on the node, which leaves the networks' checksums. If you need "
        "them, make them in your own working copy.",
        first=Command(f"{UPDATE} --check", "reads"),
    ),
    "RESTART_PENDING": Entry(
        "medium",
        "The orchestrator has not been restarted since its configuration or code changed",
        "`stabilize` restarts the orchestrator when the quorum guard allows it.",
        f"See BUSY, and the `why` lines at the end of the run. To restart now and lose any jobs, run `{STABILIZE_NODE} "
        "-e p2p_busy=restart` with the same settings. If the severity is info, use the playbook `restart`.",
        repair="restart",
    ),
    "REVISION_SKEW.nodes": Entry(
        "low",
        "The nodes run different revisions of the orchestrator",
        f"Run `{UPDATE_ALL}` to bring all checkouts to `orchestrator_revision`.",
        "An update skips a node that would lose local changes other than seed lists, or that lacks a new package.",
        first=UPDATE_ALL.previewed(),
    ),
    "REVISION_SKEW.leader_differs": _OLD_LEADER._replace(
        summary="The unmanaged leader runs another revision than the nodes",
        remedy=f"{_OLD_LEADER.remedy} If its code is the newer one, run `{UPDATE_ALL}` instead.",
    ),
    "REVISION_SKEW.leader_not_updated": _OLD_LEADER,
    "REVISION_SKEW.only_leader_is_old": _OLD_LEADER._replace(
        severity="medium", summary="All nodes are updated, but the unmanaged leader still runs its old code"
    ),
    "REVISION_SKEW.mac_updates_itself": Entry(
        "medium",
        "The Mac updates its own code, so it gets a bad commit first, and undoes a rollback",
        f"Set {UPDATE_VARIABLE} to 0, or remove the git command, in each file of the evidence. Then restart the "
        "Mac's orchestrator.",
        first=RESTART_NODE,
    ),
    "ENGINE_UNSAFE.old_raft": Entry(
        "high",
        "The node's PySyncObj can overwrite committed data after a restart of all voters",
        "Upgrade it.",
        first=node_command("<python> -m pip install pysyncobj>=0.3.16", "changes"),
    ),
    "ENGINE_UNSAFE.swim_over_tcp": Entry(
        "high",
        "SWIM runs over TCP, and so never forms a cluster",
        f"The set-up switches SWIM off, unless {SWIM_VARIABLE} is true. To keep SWIM, also set its transport to UDP.",
        first=SETUP,
    ),
    "ENGINE_UNSAFE.watchdog_kills": Entry(
        "high",
        "systemd keeps killing the orchestrator, because it never notifies the unit's watchdog",
        "Switch the watchdog off with `WatchdogSec=0`.",
        first=Command("ansible NODE -b -m shell -a '<drop-in>'", "changes"),
    ),
    "ENGINE_UNSAFE.invalid_address": Entry(
        "medium",
        "The orchestrator advertises an invalid address",
        "Check `--advertise-host` and the output of `tailscale ip -4`. Then restart its orchestrator.",
        first=RESTART_NODE,
    ),
    "ENGINE_UNSAFE.loopback_address": Entry(
        "medium",
        "The orchestrator advertises a loopback address",
        f"Correct `--advertise-host` in its command. Without that option, set {ADVERTISE_HOST_VARIABLE} in its "
        "`orchestrator_environment`, and run `stabilize`.",
    ),
}
