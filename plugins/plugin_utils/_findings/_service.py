# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The causes about an orchestrator that does not start, respond or stay up."""

import typing as t

from ...module_utils._cluster import api
from ...module_utils._ringrift.launch import HEALER_SWITCHES
from ._entry import DIAGNOSE, ROLLBACK, SHOW_LOG, UPDATE, Entry, node_command

Cause = t.Literal[
    "SERVICE_DOWN", "SERVICE_HUNG", "SERVICE_SLOW.late", "SERVICE_SLOW.blocked", "SERVICE_SLOW.unresponsive",
    "SERVICE_SLOW.not_listening", "STATUS_UNREADABLE", "PORT_TAKEN", "STARTING", "STALE_LOCK",
    "LOCK_UNDECIDED.may_block", "LOCK_UNDECIDED.while_running", "IMPORTS_BROKEN.missing_package",
    "IMPORTS_BROKEN.python_path", "IMPORTS_BROKEN.missing_code", "IMPORTS_BROKEN.bug",
    "IMPORTS_BROKEN.virtual_environment", "START_LIMIT_HIT", "RESTART_LOOP.crashing", "RESTART_LOOP.after_change",
    "RESTART_LOOP.from_outside", "RESTART_LOOP.leader_crashes", "RESTART_LOOP.leader_restarts", "CRASH_RECOVERED.once",
    "RESTART_LOOP.terminated",
    "CRASH_RECOVERED.after_change", "CRASH_RECOVERED.again", "CRASH_RECOVERED.shortage", "CRASH_RECOVERED.frequent",
    "HANG_RECOVERED.earlier", "HANG_RECOVERED.recent", "HANG_RECOVERED.repeated", "LOOP_BLOCKED.stalls",
    "LOOP_BLOCKED.one_stall", "LOOP_BLOCKED.long_stalls", "LOOP_BLOCKED.computing", "LOOP_BLOCKED.overloaded",
    "LOOP_BLOCKED.long_overload",
]  # fmt: skip

FIND_BLOCKING_CODE = (
    "Find the code that blocks. The command profiles the main thread for two minutes; `select` means idle."
)
PROFILE = node_command("py-spy record --pid <pid>", "changes")
_SLOW = Entry(
    "low",
    "The orchestrator responds too slowly",
    "Reduce the load on the node. Runs do not restart it for this, because a timeout does not prove that it hangs.",
    first=node_command("uptime", "reads"),
)
_UNDECIDED_LOCK = Entry(
    "medium",
    "Cannot determine whether the owner of a lock file is alive",
    "Inspect the file, and delete it if its owner is gone. Runs do not clear it.",
    first=node_command("ls -l <file>", "reads"),
)
_LEADER_RESTARTS = Entry(
    "medium",
    "The leader keeps restarting",
    "Unless you have restarted it yourself, read in the orchestrator's log on <leader> why it exits.",
    first=DIAGNOSE,
)
_CRASHES_AGAIN = Entry(
    "medium",
    "The orchestrator has crashed twice in a row in the same way",
    "Fix the cause in the evidence, or it will probably crash again.",
    first=SHOW_LOG,
)
_HANG = Entry(
    "medium",
    "The keeper restarted a hung orchestrator in the last 24 hours",
    "No action is needed if it happened once and the new process responds. The evidence shows what the process was "
    "doing.",
    first=SHOW_LOG,
    is_over=True,
)
_STALLS = Entry("medium", "The orchestrator's event loop was blocked for too long", FIND_BLOCKING_CODE, first=PROFILE)
_OVERLOADED = Entry(
    "low",
    "The machine was overloaded, so the orchestrator responded late",
    "Run fewer jobs on the machine, or give it more CPU and memory.",
    first=node_command("uptime", "reads"),
)

CAUSES: dict[Cause, Entry] = {
    "SERVICE_DOWN": Entry(
        "critical",
        "The orchestrator is not running",
        "`stabilize` configures and starts the service.",
        "Read the end of its log (see docs/outages.md#logs). Runs skip a node whose port is taken, and may "
        "skip one whose disk is full.",
        repair="restart",
    ),
    "SERVICE_HUNG": Entry(
        "critical",
        "The orchestrator is running but does not respond",
        "`stabilize` restarts the orchestrator when the quorum guard allows it.",
        "Check the node for LOOP_BLOCKED, DISK_LOW and MEMORY_KILLS. If it hangs again without them and the machine "
        "is not overloaded, the orchestrator probably has a bug.",
        repair="restart",
    ),
    "SERVICE_SLOW.late": _SLOW,
    "SERVICE_SLOW.blocked": Entry(
        "medium",
        "The orchestrator failed every probe on a machine that is not overloaded, so it is probably blocked",
        FIND_BLOCKING_CODE,
        first=PROFILE,
    ),
    "SERVICE_SLOW.unresponsive": _SLOW._replace(
        severity="high", summary="The orchestrator failed every probe; it is hung or overloaded"
    ),
    "SERVICE_SLOW.not_listening": Entry(
        "high",
        "The orchestrator is running, but does not listen at its address",
        "Check on which address it listens, and search its log for errors of the HTTP server.",
        first=node_command("ss -ltnp", "reads"),
    ),
    "STATUS_UNREADABLE": Entry(
        "high",
        f"The orchestrator responds, but its {api.STATUS} cannot be read",
        "Fix the error in the evidence, or in the orchestrator's log. Runs do not restart a node for this.",
        f"Without {api.STATUS}, runs cannot see which heartbeats the node receives.",
        first=node_command(
            "curl -sS -m 10 -o /dev/null -w %{http_code},%{size_download} http://127.0.0.1:8770/status", "reads"
        ),
    ),
    "PORT_TAKEN": Entry(
        "high",
        "Another program is listening on the orchestrator's port",
        "Stop that program or move it to another port, then run `stabilize`.",
        "The orchestrator cannot listen while the port is taken. Runs do not stop that program, but RingRift's "
        "orchestrator or its unit may kill it at startup.",
        first=node_command("ss -ltnp", "reads"),
        prevents_joining=True,
    ),
    "STARTING": Entry(
        "low",
        "The orchestrator has just started and may need more time",
        "Check again in a few minutes.",
        "After `p2p_join_grace` seconds, it means that a new process has started.",
        first=DIAGNOSE,
        waits=True,
    ),
    "STALE_LOCK": Entry(
        "high",
        "A stale lock keeps the orchestrator from starting",
        "`stabilize` resets a lock that names its manager, and moves any other to quarantine. Every start by the "
        "collection's service does the same.",
        "The lock could not be cleared, or a process that died has left a new one. A stale PID file such as "
        "`logs/p2p.pid` is reported even if it blocks nothing.",
        repair="configure",
    ),
    "LOCK_UNDECIDED.may_block": _UNDECIDED_LOCK,
    "LOCK_UNDECIDED.while_running": _UNDECIDED_LOCK._replace(
        severity="low", summary="A lock file whose owner is unknown may block the next start"
    ),
    "IMPORTS_BROKEN.missing_package": Entry(
        "high",
        "The orchestrator cannot start because an import fails",
        "Install the missing package for the interpreter shown in the evidence.",
        first=node_command("env PIP_BREAK_SYSTEM_PACKAGES=1 <python> -m pip install <package>", "changes"),
        prevents_joining=True,
    ),
    "IMPORTS_BROKEN.python_path": Entry(
        "high",
        "The orchestrator cannot find its own code",
        "`stabilize` starts the service with its code directory in PYTHONPATH.",
        repair="restart",
        prevents_joining=True,
    ),
    "IMPORTS_BROKEN.missing_code": Entry(
        "high",
        "Part of the orchestrator's own code is missing",
        "Restore or update it.",
        first=UPDATE,
        prevents_joining=True,
    ),
    "IMPORTS_BROKEN.bug": Entry(
        "high",
        "The orchestrator's code is broken, so it cannot start",
        "Update it to a revision that works, or add `-e orchestrator_revision=<commit>` for an earlier one.",
        first=UPDATE,
        prevents_joining=True,
    ),
    "IMPORTS_BROKEN.virtual_environment": Entry(
        "high",
        "The orchestrator's virtual environment must be rebuilt",
        "List its packages with the command. Then move the folder aside, create it again with `python3 -m venv`, and "
        "install them.",
        first=node_command("find <venv>/lib -maxdepth 3 -name *.dist-info", "reads"),
        prevents_joining=True,
    ),
    "START_LIMIT_HIT": Entry(
        "high",
        "systemd has stopped restarting the service, because it failed too often",
        "`stabilize` resets the unit's failed state and starts it. If it fails again, fix the error at the end of "
        "its log.",
        "Check the node for IMPORTS_BROKEN, STALE_LOCK, PORT_TAKEN and DISK_LOW.",
        repair="restart",
    ),
    "RESTART_LOOP.crashing": Entry(
        "high",
        "The service is in a restart loop",
        "Fix the error at the end of its log. The finding is resolved once the orchestrator has run for ten minutes, "
        "and twice as long as before its last crash.",
        first=SHOW_LOG,
    ),
    "RESTART_LOOP.after_change": Entry(
        "critical",
        "The orchestrator keeps crashing since a run changed its code or settings",
        "Roll that run back. The plan lists all that this undoes. Fix the <change> before you try again.",
        first=ROLLBACK.with_variables(p2p_run="<run>"),
        headline="Orchestrators keep crashing since the run <run> changed their <change>.",
        fails_run=True,
    ),
    "RESTART_LOOP.from_outside": Entry(
        "medium",
        "Something keeps restarting the orchestrator from outside",
        "If you did not restart it, stop what does: a healer on another node, a cron job or a timer.",
        first=SHOW_LOG,
    ),
    "RESTART_LOOP.terminated": Entry(
        "high",
        "Something keeps stopping the orchestrator from outside with SIGTERM",
        "It has not crashed. RingRift's remote healers do this over SSH: the leader's remote recovery loop, cluster "
        f"healing loop and auto-deployer (see REMOTE_HEALER). Set {HEALER_SWITCHES[0]} and "
        f"{HEALER_SWITCHES[1]} to 0 on the leader, and on any second leader. If it continues, look for a "
        "watchdog or a cron job on the node.",
        first=SHOW_LOG,
    ),
    "RESTART_LOOP.leader_crashes": _LEADER_RESTARTS._replace(severity="high", summary="The leader keeps crashing"),
    "RESTART_LOOP.leader_restarts": _LEADER_RESTARTS,
    "CRASH_RECOVERED.once": Entry(
        "low",
        "The orchestrator exited unexpectedly in the last 24 hours",
        "No repair is needed if it happened once and the orchestrator runs again.",
        "Exits are only recorded on a protected node.",
        first=SHOW_LOG,
        is_over=True,
    ),
    "CRASH_RECOVERED.after_change": Entry(
        "medium",
        "The orchestrator has crashed since a run changed its code or settings",
        "Read the error. If the new <change> caused it, roll that run back with `<rollback>`.",
        first=SHOW_LOG,
    ),
    "CRASH_RECOVERED.again": _CRASHES_AGAIN,
    "CRASH_RECOVERED.shortage": _CRASHES_AGAIN._replace(
        summary="The orchestrator ran out of a resource, and then exited"
    ),
    "CRASH_RECOVERED.frequent": _CRASHES_AGAIN._replace(
        severity="high", summary="The orchestrator crashes many times a day"
    ),
    "HANG_RECOVERED.earlier": _HANG._replace(severity="low"),
    "HANG_RECOVERED.recent": _HANG._replace(summary="The keeper restarted a hung orchestrator in the last hour"),
    "HANG_RECOVERED.repeated": Entry(
        "high",
        "The orchestrator keeps hanging",
        "Fix the code that the evidence names. If the orchestrator was only slow, raise `orchestrator_hang_seconds`.",
        first=SHOW_LOG,
    ),
    "LOOP_BLOCKED.stalls": _STALLS,
    "LOOP_BLOCKED.one_stall": _STALLS._replace(
        severity="low", summary="The orchestrator's event loop was blocked once"
    ),
    "LOOP_BLOCKED.long_stalls": _STALLS._replace(
        severity="high", summary="The orchestrator's event loop was blocked for minutes"
    ),
    "LOOP_BLOCKED.computing": _STALLS._replace(
        summary="The orchestrator's event loop is computing most of the time, so it will respond late"
    ),
    "LOOP_BLOCKED.overloaded": _OVERLOADED,
    "LOOP_BLOCKED.long_overload": _OVERLOADED._replace(
        severity="high", summary="The machine was so overloaded that the orchestrator stood still for minutes"
    ),
}
