# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The causes about nodes that a run cannot check, or has to skip."""

import typing as t

from .._base._command import Command, PlaybookCommand
from .._base._request import Request
from ._entry import DIAGNOSE, PING, SHOW_LOG, SHOW_VOLUMES, STABILIZE, STABILIZE_NODE, UNINSTALL, Entry, node_command

Cause = t.Literal[
    "CONTROLLER_OFFLINE", "UNREACHABLE.silent", "UNREACHABLE.connected", "MACHINE_GONE",
    "OBSERVATION_INVALID.malformed", "OBSERVATION_INVALID.too_slow", "PROBE_FAILED.no_result",
    "PROBE_FAILED.storage_hangs", "PROBE_FAILED.leader_log", "PROBE_FAILED.leader_port", "NO_ORCHESTRATOR.worker",
    "NO_ORCHESTRATOR.new", "NO_ORCHESTRATOR.lacks_tools", "NO_ORCHESTRATOR.no_repository", "NO_ORCHESTRATOR.unfinished",
    "NO_ORCHESTRATOR.shared_folder", "NO_ORCHESTRATOR.folder", "NO_ORCHESTRATOR.disk", "NO_ORCHESTRATOR.network",
    "NO_ORCHESTRATOR.access", "NO_ORCHESTRATOR.revision", "NO_ORCHESTRATOR.python", "NO_ORCHESTRATOR.packages",
    "NO_ORCHESTRATOR.pytorch", "NO_ORCHESTRATOR.token", "DEPLOYED_CODE",
    "NO_ORCHESTRATOR.voter", "SAME_MACHINE", "STARTED_ELSEWHERE", "NOT_STARTED", "BUSY", "PAUSED",
    "MAINTENANCE.by_setting", "MAINTENANCE.by_file", "MAINTENANCE.forgotten_file", "EMBEDDED_ORCHESTRATOR",
]  # fmt: skip

_NOT_INSTALLED = Entry(
    "high",
    "The node has lost its checkout, so it does no work",
    f"Mount or restore that folder. If it is lost for good, `{STABILIZE_NODE}` installs RingRift again.",
    "Check the node's `ringrift_path` in the hosts file. If it is set, runs search no other folder.",
    first=SHOW_VOLUMES,
)
REMOVE_MAINTENANCE_FILE = node_command("rm /etc/ringrift/maintenance", "changes")


def _cannot_install(reason: str, remedy: str) -> Entry:
    return Entry("high", f"RingRift can't be installed, because {reason}", f"{remedy} Then run this again.")


CAUSES: dict[Cause, Entry] = {
    "CONTROLLER_OFFLINE": Entry(
        "critical",
        "This machine cannot check any node",
        "Check this machine's network and VPN, and any firewall on the way. The state of the cluster is unknown.",
        "Try from another machine. If that cannot reach the nodes either, check their addresses or contact the "
        "providers.",
        first=Command("ansible p2p -m ping", "reads"),
    ),
    "UNREACHABLE.silent": Entry(
        "critical",
        "Cannot log in to the node or run anything on it",
        "Check that the machine is running, and that its address, user and key in the hosts file are correct. If it is "
        "switched off on purpose, set `status: offline`.",
        first=PING,
    ),
    "UNREACHABLE.connected": Entry(
        "critical",
        "The node is up, but cannot be checked",
        "The node is up and only SSH fails. Check its address, port, user and key in the hosts file, and firewalls.",
        first=PING,
        fails_run=True,
    ),
    "MACHINE_GONE": Entry(
        "medium",
        "The machine has been unreachable for a long time and is probably terminated",
        "If it is terminated, confirm that with `p2p_gone`, which sets `status: terminated` in the hosts file.",
        "A run can refuse to retire a voter; see docs/routine.md#retire-a-machine. If the machine is still rented, "
        "see UNREACHABLE.",
        first=STABILIZE.with_variables(p2p_gone=["NODE"]),
        ends_machine=True,
    ),
    "OBSERVATION_INVALID.malformed": Entry(
        "high",
        "The node returned an invalid response, so its state is unknown",
        "Inspect the node, because the module's output was altered or too large. Compare its `python3` with the "
        "distribution's, or replace the node.",
        first=Command("ansible NODE -b -m ringrift.p2p.node_info -a node_id=NODE -vvv", "reads"),
    ),
    "OBSERVATION_INVALID.too_slow": Entry(
        "high",
        "The check of the node did not finish in time",
        "Find the processes that use its CPU or wait for a mount, and stop those that are not needed.",
        # This needs no Python on the node.
        first=Command("ansible NODE -m raw -a 'uptime; ps -eo pcpu,stat,args --sort=-pcpu | head -n 20'", "reads"),
    ),
    "PROBE_FAILED.no_result": Entry(
        "high",
        "A part of the check failed, so other problems may be hidden",
        "Check again. If it fails again, fix the cause in the evidence.",
        "Open alerts that depend on the probe stay open.",
        first=DIAGNOSE,
        waits=True,
    ),
    "PROBE_FAILED.storage_hangs": Entry(
        "high",
        "The orchestrator's storage does not respond",
        "Mount the folder in the evidence again, or repair its server. Until then, the orchestrator may hang.",
        first=node_command("cat /proc/mounts", "reads"),
    ),
    "PROBE_FAILED.leader_log": Entry(
        "high",
        "The leader's log on this machine cannot be read",
        "Fix the cause in the evidence. If its launchd agent is no longer used, remove that.",
        first=DIAGNOSE,
    ),
    "PROBE_FAILED.leader_port": Entry(
        "high",
        "The voters cannot connect to the leader, so workers probably cannot ask it for work",
        "Unless it has just restarted, check the firewall and Tailscale on <leader>, and its addresses in the hosts "
        "file. Then check again.",
        first=DIAGNOSE,
        waits=True,
    ),
    "NO_ORCHESTRATOR.new": Entry(
        "high",
        "RingRift is not installed on this machine",
        "Run `stabilize`, which installs and starts it.",
        repair="configure",
        # The other nodes get the hosts file with its entry, too.
        first=STABILIZE,
    ),
    "NO_ORCHESTRATOR.lacks_tools": Entry(
        "high",
        "RingRift can't be installed, because the machine lacks programs or Tailscale",
        "Install them. Then run this again.",
        first=node_command("apt-get install -y git lsof procps rsync", "changes"),
    ),
    "NO_ORCHESTRATOR.no_repository": Entry(
        "high",
        "RingRift is not installed on this machine, and no other node shows its repository",
        "Replace <url> with the repository that the machine can clone.",
        first=STABILIZE_NODE.with_variables(orchestrator_repository="<url>"),
    ),
    "NO_ORCHESTRATOR.unfinished": Entry(
        "high",
        "The installation of RingRift has failed, was interrupted, or is still running",
        "Fix any error that the installation has reported. Then run this again.",
    ),
    "NO_ORCHESTRATOR.shared_folder": Entry(
        "high",
        "The node's folder belongs to another node",
        "Give it a `ringrift_path` of its own in the hosts file. Until then, runs skip it.",
        first=STABILIZE,
    ),
    "NO_ORCHESTRATOR.folder": _cannot_install(
        "its folder is in use or not writable", "Move that away, or correct `ringrift_path` in the hosts file."
    ),
    "NO_ORCHESTRATOR.disk": _cannot_install(
        "the disk is full", "Free some space, or set `ringrift_path` to a larger volume. PyTorch needs about 15 GB."
    ),
    "NO_ORCHESTRATOR.network": _cannot_install(
        "the machine does not reach the repository or the package index", "Check its network, DNS and proxy."
    ),
    "NO_ORCHESTRATOR.access": _cannot_install(
        "the machine can't read the repository",
        "Give its user a deploy key, or set `orchestrator_repository` to a URL that it can read. The other nodes' "
        "credential is not copied.",
    ),
    "NO_ORCHESTRATOR.token": _cannot_install(
        "the machine would lack the cluster's token",
        "Copy a node's /etc/ringrift/cluster_auth_token to this machine, or set `orchestrator_cluster_token`.",
    ),
    "NO_ORCHESTRATOR.revision": _cannot_install(
        "the repository lacks the code", "Push the commit, or set `orchestrator_revision` or `orchestrator_repository`."
    ),
    "NO_ORCHESTRATOR.python": _cannot_install(
        "the machine has no fitting Python", "Install one, and correct `orchestrator_python` if you have set it."
    ),
    "NO_ORCHESTRATOR.packages": _cannot_install(
        "its requirements can't be met", "Commit corrected ones, or name others in `orchestrator_requirements_files`."
    ),
    "NO_ORCHESTRATOR.pytorch": _cannot_install(
        "PyTorch can't train on the machine",
        "Check the driver with `nvidia-smi`, or rent an image whose driver and PyTorch fit RingRift's requirements.",
    )._replace(ends_machine=True),
    "NO_ORCHESTRATOR.worker": _NOT_INSTALLED,
    "NO_ORCHESTRATOR.voter": _NOT_INSTALLED._replace(summary="This voter has lost its checkout, so it cannot vote"),
    "SAME_MACHINE": Entry(
        "high",
        "Two entries in the hosts file point to the same machine",
        "Remove the entry or correct its address. Until then, runs skip it.",
        "The provider may have reassigned the address of a terminated machine.",
        first=node_command("hostname", "reads"),
    ),
    "STARTED_ELSEWHERE": Entry(
        "low",
        "The orchestrator runs outside the node's process tree, for example in a container",
        "Manage it where it was started. Runs skip the node.",
        "To let runs manage it, stop it there and run `stabilize` with `-l` for the node.",
        first=node_command("ss -ltnp", "reads"),
    ),
    "DEPLOYED_CODE": Entry(
        "high",
        "The node runs code that an earlier release has deployed from the controller, so runs skip it",
        "Run `ansible-playbook ringrift.p2p.uninstall -l <node>`, and then "
        "`ansible-playbook ringrift.p2p.stabilize -l <node>`, which gives it a git checkout.",
        "Its data, models and logs stay. It must be able to read the repository.",
        first=UNINSTALL.limited_to("NODE"),
    ),
    "EMBEDDED_ORCHESTRATOR": Entry(
        "high",
        "The node has the embedded orchestrator of an earlier release, which starts no jobs",
        "Replace the machine, or run `uninstall` for it with release 4.0.0 of this collection. Until then, runs "
        "skip the node.",
        "Releases before 2.0.0 installed it on empty machines. It can't join RingRift's orchestrators.",
        first=DIAGNOSE,
    ),
    "NOT_STARTED": Entry(
        "high",
        "The run could not bring the node back into the cluster",
        "Fix the cause shown in the evidence on the node, then run `stabilize` again.",
        "Later runs usually try again, and roll back their changes if the start fails. Other nodes are still repaired.",
        first=SHOW_LOG,
    ),
    "BUSY": Entry(
        "medium",
        "The run skipped the node because a restart would harm its jobs",
        f"Run again when the jobs have finished. To restart now and lose them, run `{STABILIZE_NODE} -e "
        "p2p_busy=restart` with the same settings.",
        "By default, each run waits up to `p2p_busy_wait` seconds. Most new settings only take effect when a run "
        "restarts the node.",
    ),
    "PAUSED": Entry(
        "info",
        "Runs are paused and change nothing",
        "When the pause is no longer needed, resume the runs or remove `p2p_paused`.",
        "`p2p_paused` is set, or `resume` did not reach a voter. The evidence shows which.",
        first=PlaybookCommand(Request("resume")),
    ),
    "MAINTENANCE.by_setting": Entry(
        "info",
        "The node is in maintenance, so runs check it but do not change it",
        "When maintenance is finished, remove the node's `p2p_maintenance` and run `stabilize`.",
        "The node gets no repairs and no alerts of its own. Findings about the cluster still send alerts.",
    ),
    "MAINTENANCE.by_file": Entry(
        "info",
        "A file on the node puts it in maintenance, so runs check it but do not change it",
        "When maintenance is finished, remove that file, and the node's `p2p_maintenance` if it has one.",
        first=REMOVE_MAINTENANCE_FILE,
    ),
    "MAINTENANCE.forgotten_file": Entry(
        "high",
        "The node is down, and an empty maintenance file keeps it from being started",
        "Remove the file, and run `stabilize`. If the node is down on purpose, write the reason into the file.",
        first=REMOVE_MAINTENANCE_FILE,
    ),
}
