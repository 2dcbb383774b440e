# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the machine that an orchestrator runs on: its resources, installed packages and unsafe settings.

All functions are pure.
"""

from __future__ import annotations

import shlex
import typing as t

from ...module_utils._node.command import SERVICE_NAME
from ...module_utils._observation.schema import Modes, Observation
from ...module_utils._release import pytorch
from ...module_utils._service.manager import exit_reasons
from ...module_utils._starts.environment_files import is_true
from .._base._settings import Settings
from .._findings import _catalogue, _findings
from .._findings._catalogue import Code, Severity
from .._findings._findings import Finding
from .._observation._facts import RESTART_SECONDS, responds
from . import _packages

# Above this percentage, RingRift's orchestrator stops working.
DISK_FULL_PERCENT = 90.0
DESCRIPTOR_USAGE_LIMIT = 0.8
# With fewer free descriptors, connections and job starts already fail.
MIN_FREE_DESCRIPTORS = 10
# A healthy orchestrator has far fewer open, so these have leaked, however high its limit is.
DESCRIPTOR_LEAK = 5000
ZOMBIE_LIMIT = 20
# RingRift itself calls this many self-play processes a runaway.
RUNAWAY_LIMIT = 128
# A node takes no further work while one training runs, so this many were left behind or started by mistake.
RUNAWAY_TRAININGS = 16
RUNAWAY = "Jobs are piling up on the node"
SAFE_PYSYNCOBJ = (0, 3, 16)
# The log file in a container whose original startup configuration is unknown.
CONTAINER_LOG = "/var/log/ringrift/orchestrator.log"
# Packages whose names differ from those of their modules.
PACKAGES = {"yaml": "PyYAML", "dotenv": "python-dotenv", "jwt": "PyJWT", "zmq": "pyzmq", "sklearn": "scikit-learn"}
UPDATE = f"{_catalogue.STABILIZE_NODE} -e orchestrator_update=true"
READ_ONLY = "The orchestrator's storage is read-only"
REMOUNT = "Look for disk errors in the kernel's log. Mount the folder writable again, or replace the machine."
# With -e, these variables would replace the operator's own, and only last until the next run.
SWIM_OVER_TCP = (
    "SWIM over TCP never forms a cluster: set its transport to UDP, or add RINGRIFT_SWIM_ENABLED=false and "
    "RINGRIFT_MEMBERSHIP_MODE=http to `orchestrator_environment` in your group_vars"
)


def check_resources(node: str, observation: Observation, settings: Settings) -> list[Finding]:
    """Return findings for resources that are running out."""
    findings: list[Finding] = []

    def add(
        code: Code, *evidence: str, severity: Severity | None = None, **details: t.Unpack[_findings.FindingDetails]
    ) -> None:
        findings.append(_findings.make(code, node, evidence, severity=severity, **details))

    offset = observation["clock_offset"]
    if offset is not None and abs(offset) > settings["p2p_clock_limit"]:
        add(
            "CLOCK_SKEW",
            f"its clock differs from its peers by {offset:+.1f} s (limit {settings['p2p_clock_limit']:.0f} s)",
        )
    disk = observation["disk"]
    used = disk["used_percent"]
    if used is not None and used >= settings["p2p_disk_limit_percent"]:
        severity: Severity | None = "high" if used >= DISK_FULL_PERCENT else None
        path = str(disk["path"])
        list_largest = _findings.command_on_node(["du", "-xh", "-t", "100M", path])
        add("DISK_LOW", f"{path}: {used:.1f} % used", severity=severity, first=list_largest)
    inodes = disk["used_inodes_percent"]
    if inodes is not None and inodes >= settings["p2p_disk_limit_percent"]:
        evidence = f"{disk['path']}: {inodes:.1f} % of its inodes used"
        add("DISK_LOW", evidence, first=_catalogue.node_command("df -i"))
    if disk["read_only"]:
        evidence = f"{', '.join(disk['read_only'])}: read-only file system"
        finding = _findings.make("DISK_LOW", node, [evidence], severity="high", summary=READ_ONLY, remedy=REMOUNT)
        findings.append({**finding, "first": _findings.command_on_node(["dmesg", "--level=err,crit"])})
    usage = observation["resources"]
    if usage["memory_kills"]:
        add("MEMORY_KILLS", *usage["memory_kills"][-3:])
    if usage["killed_jobs"]:
        findings.append(_killed_training(node, observation))
    open_descriptors, limit = usage["descriptors"], usage["descriptors_limit"]
    if open_descriptors and limit and open_descriptors >= min(DESCRIPTOR_USAGE_LIMIT * limit, DESCRIPTOR_LEAK):
        pid = str(observation["running"]["pid"])
        raise_limit = _findings.command_on_node(["prlimit", f"--nofile={4 * limit}", "--pid", pid])
        evidence = f"{open_descriptors} of {limit} file descriptors in use"
        severity = "high" if limit - open_descriptors < MIN_FREE_DESCRIPTORS else "medium"
        if open_descriptors < DESCRIPTOR_LEAK:
            add("DESCRIPTORS_LOW", evidence, severity=severity, first=raise_limit)
        else:
            remedy = "They have probably leaked. A restart frees them."
            finding = _findings.make("DESCRIPTORS_LOW", node, [evidence], severity=severity, remedy=remedy)
            findings.append({**finding, "first": _catalogue.RESTART_NODE})
    if (usage["zombies"] or 0) >= ZOMBIE_LIMIT:
        add("ZOMBIES", f"{usage['zombies']} zombies", severity="medium" if usage["zombies"] >= RUNAWAY_LIMIT else None)
    jobs = {kind: count for kind, count in observation["jobs"].items() if count}
    if sum(jobs.values()) >= RUNAWAY_LIMIT or jobs.get("training", 0) >= RUNAWAY_TRAININGS:
        remedy = "Find out what starts them. Kill those that no longer make progress, because they block new work."
        oldest = _findings.command_on_node(["sh", "-c", "ps -eo etime,time,ppid,args --sort=-etimes | grep python"])
        evidence = f"running jobs: {', '.join(f'{count} {kind}' for kind, count in sorted(jobs.items()))}"
        findings.append(
            _findings.make("ZOMBIES", node, [evidence], severity="medium", summary=RUNAWAY, remedy=remedy, first=oldest)
        )
    return findings


def last_logged(observation: Observation) -> list[str]:
    """Return the last exit reason that the orchestrator logged, as evidence. The list is empty if there is none."""
    exits, starts = observation["journal"]["exits"], observation["journal"]["starts"]
    # After an exception, the orchestrator still logs its shutdown.
    if exits and exits[-1]["error"] and exits[-1]["time"] >= max([observation["time"] - RESTART_SECONDS, *starts]):
        return [f"last error: {exits[-1]['error']}"]
    log = exit_reasons(observation["service"]["log"])
    return [f"last logged: {line}" for line in log[-1:]]


def _killed_training(node: str, observation: Observation) -> Finding:
    """Return the finding for a killed training. The cleaner that runs at a start ignores the data path."""
    lines, remedy = observation["resources"]["killed_jobs"], None
    if "[OrphanReaper]" in lines[-1]:
        remedy = (
            "Each start of the orchestrator kills the trainings whose parent is PID 1. Start the training again from "
            "a shell that keeps running, for example in tmux. For those that the orchestrator starts, run `protect`."
        )
    return _findings.make("TRAINING_KILLED", node, lines, remedy=remedy, first=log_command(observation))


def log_command(observation: Observation | None, pattern: str | None = None) -> str | None:
    """Return the command that shows the end of the orchestrator's log, or None if the node was not observed.

    `pattern` selects the lines. It must be in lower case, so that journalctl ignores case.
    """
    if not observation:
        return None
    service = observation["service"]
    path = service["log_file"] or (None if observation["init"] == "systemd" else CONTAINER_LOG)
    journal = ["journalctl", "-n", "50", "-u", str(service["name"] or SERVICE_NAME)]
    if path and pattern:
        return _findings.script_on_node(search_command([path], pattern))
    journal += ["--grep", pattern] if pattern else []
    return _findings.command_on_node(["tail", "-n", "50", path] if path else journal)


def search_command(paths: t.Sequence[str], pattern: str) -> str:
    """Return the shell command that shows the last lines of log files that match one of the pattern's alternatives."""
    options = " ".join(f"-e {shlex.quote(alternative)}" for alternative in pattern.split("|"))
    return f"tail -q -n 20000 {shlex.join(paths)} | grep -ai {options} | tail -n 50"


def _install(observation: Observation, package: str) -> str:
    """Return the command that installs a missing package."""
    has_gpu = observation["gpus"] is not None and observation["gpus"]["present"]
    options = pytorch.pip_options(observation["machine"] or "", has_gpu) if package.startswith("torch") else []
    return _packages.install_command(observation, [*options, package])


def install_command(observation: Observation, module: str) -> str:
    """Return the command that installs the package of a missing top-level module."""
    return _install(observation, PACKAGES.get(module, module))


def check_imports(node: str, observation: Observation) -> list[Finding]:
    """Return a finding if the orchestrator is down because an import fails."""
    orchestrator = observation["orchestrator"]
    result = orchestrator["imports"]
    if orchestrator["broken_venv"]:
        return [_broken_venv(node, orchestrator["broken_venv"], responds(observation))]
    if result["ok"] is not False or responds(observation):
        return []
    path, missing = result["pythonpath"] or "", result["missing"] or result["error"]
    evidence = f"{orchestrator['interpreter']} with PYTHONPATH={path}: {missing}"
    if result["own"] == "there" and not result["missing"]:
        # Python has found the module, so the path is right.
        return [broken_code(node, str(result["error"]))]
    if result["own"] == "there":
        summary = "The orchestrator cannot find its own code"
        remedy = "`stabilize` starts the service with its code directory in PYTHONPATH."
        finding = _findings.make("IMPORTS_BROKEN", node, [evidence], summary=summary, remedy=remedy)
        return [{**finding, "repairable": True, "repair": "restart", "first": _catalogue.STABILIZE_NODE}]
    if result["own"] == "gone":
        remedy = "Part of the orchestrator's own code is missing. Restore or update it."
        return [_findings.make("IMPORTS_BROKEN", node, [evidence], remedy=remedy, first=UPDATE)]
    module = str(result["missing"] or "").partition(".")[0]
    first = install_command(observation, module) if module else None
    return [_findings.make("IMPORTS_BROKEN", node, [evidence], first=first)]


def broken_code(node: str, error: str) -> Finding:
    """Return the finding for an orchestrator that only other code can bring back."""
    summary = "The orchestrator's code is broken, so it cannot start"
    remedy = "Update it to a revision that works, or add `-e orchestrator_revision=<commit>` for an earlier one."
    return _findings.make("IMPORTS_BROKEN", node, [error], summary=summary, remedy=remedy, first=UPDATE)


def _broken_venv(node: str, folder: str, is_running: bool) -> Finding:
    evidence = [f"the Python for which {folder} was made no longer exists, probably after an upgrade"]
    evidence += ["the orchestrator still runs, but cannot start jobs or restart"] * is_running
    return _findings.make(
        "IMPORTS_BROKEN",
        node,
        evidence,
        summary="The orchestrator's virtual environment must be rebuilt",
        remedy="List its packages with the command. Then move the folder aside, create it again with "
        "`python3 -m venv`, and install them.",
        first=_findings.command_on_node(["find", f"{folder}/lib", "-maxdepth", "3", "-name", "*.dist-info"]),
    )


def check_engines(node: str, observation: Observation, protocols: t.Mapping[str, object]) -> list[Finding]:
    """Return a finding for unsafe versions and settings in use. `protocols` is that section of the hosts file."""
    # {evidence: the command that fixes it}
    commands: dict[str, str] = {}
    orchestrator = observation["orchestrator"]
    installed, modes = orchestrator["engines"], orchestrator["modes"]
    version = installed["pysyncobj"]
    uses_raft = is_engine_enabled("raft", "consensus", modes, protocols)
    if version and uses_raft and _version(version) < SAFE_PYSYNCOBJ:
        risk = "before 0.3.16, a restart of all voters loses the term and can overwrite committed data"
        commands[f"PySyncObj {version} with Raft on: {risk}"] = _install(observation, "pysyncobj>=0.3.16")
    if installed["swim_transport"] == "tcp" and is_engine_enabled("swim", "membership", modes, protocols):
        commands[SWIM_OVER_TCP] = _catalogue.STABILIZE_NODE
    service = observation["service"]
    if service["watchdog"] and service["notify"] is False:
        unit = service["unit_path"] or service["name"]
        evidence = f"{unit} has WatchdogSec, but its process never notifies: systemd keeps killing it"
        commands[evidence] = _without_watchdog(service["name"])
    return [_findings.make("ENGINE_UNSAFE", node, commands, first=next(iter(commands.values())))] if commands else []


def _without_watchdog(unit: str) -> str:
    folder = f"/etc/systemd/system/{unit}.service.d"
    lines = "printf '[Service]\\nWatchdogSec=0\\n'"
    # systemd applies drop-ins in alphabetical order, and this one must come after override.conf from `systemctl edit`.
    script = f"mkdir -p {folder} && {lines} > {folder}/zz-no-watchdog.conf && systemctl daemon-reload"
    return f'ansible NODE -b -m shell -a "{script}"'


def is_engine_enabled(
    switch: t.Literal["raft", "swim"],
    mode: t.Literal["consensus", "membership"],
    modes: Modes,
    protocols: t.Mapping[str, object],
) -> bool:
    """Return whether an engine is enabled by the node's own settings (`modes`), or else by the hosts file."""
    own_switch, own_mode = modes[switch], modes[mode]
    enabling_modes: tuple[t.Literal["swim", "raft", "hybrid"], ...] = (switch, "hybrid")
    if own_switch is not None or own_mode is not None:
        return is_true(own_switch) or str(own_mode).lower() in enabling_modes
    in_file = protocols.get(switch)
    # The file has either `raft: true`, or `raft:` with settings that may include `enabled: false`.
    on = is_true(in_file.get("enabled", bool(in_file))) if isinstance(in_file, dict) else is_true(in_file)
    return on or protocols.get(f"{mode}_mode") in enabling_modes


def _version(text: str) -> tuple[int, ...]:
    return tuple(int(part) for part in str(text).split(".") if part.isdecimal() and part.isascii())
