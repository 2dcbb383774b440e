# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the orchestrator's code, packages and engines. Pure."""

import typing as t

from ....module_utils._observation.schema import Modes
from ....module_utils._starts.environment_files import is_true
from ..._base._command import Command
from ..._desired import _ports
from ..._facts._facts import responds
from ..._findings import _findings
from ..._findings._findings import Finding
from .. import _commands
from .._view import NodeView, for_each_node

SAFE_PYSYNCOBJ = (0, 3, 16)


@for_each_node
def check_imports(node: NodeView) -> t.Iterator[Finding]:
    """Report an orchestrator that is down, or could not restart, because an import fails."""
    software, is_running = node.observation["orchestrator"], responds(node.observation)
    result, folder = software["imports"], software["broken_venv"]
    if folder:
        evidence = [f"the Python for which {folder} was made no longer exists, probably after an upgrade"]
        if is_running:
            evidence.append("the orchestrator still runs, but cannot start jobs or restart")
        packages = _findings.command_on_node(
            ["find", f"{folder}/lib", "-maxdepth", "3", "-name", "*.dist-info"], "reads"
        )
        yield _findings.make("IMPORTS_BROKEN.virtual_environment", node.name, evidence, first=packages)
    if folder or result["ok"] is not False or is_running:
        return
    missing = result["missing"] or result["error"]
    evidence = [f"{software['interpreter']} with PYTHONPATH={result['pythonpath'] or ''}: {missing}"]
    if result["own"] == "there" and not result["missing"]:
        # Python has found the module, so the path is right.
        yield _findings.make("IMPORTS_BROKEN.bug", node.name, [str(result["error"])])
    elif result["own"] == "there":
        yield _findings.make("IMPORTS_BROKEN.python_path", node.name, evidence)
    elif result["own"] == "gone":
        yield _findings.make("IMPORTS_BROKEN.missing_code", node.name, evidence)
    else:
        module = str(result["missing"] or "").partition(".")[0]
        install = _commands.install_command(node.observation, module) if module else None
        yield _findings.make("IMPORTS_BROKEN.missing_package", node.name, evidence, first=install)


@for_each_node
def check_engines(node: NodeView) -> t.Iterator[Finding]:
    """Report unsafe versions and settings that are in use."""
    software, service = node.observation["orchestrator"], node.observation["service"]
    installed, modes, protocols = software["engines"], software["modes"], node.view.cluster["protocols"]
    version = installed["pysyncobj"]
    if version and is_engine_enabled("raft", "consensus", modes, protocols) and _version(version) < SAFE_PYSYNCOBJ:
        upgrade = _commands.install_package(node.observation, "pysyncobj>=0.3.16")
        evidence = f"PySyncObj {version} with Raft on; 0.3.16 is the first safe version"
        yield _findings.make("ENGINE_UNSAFE.old_raft", node.name, [evidence], first=upgrade)
    has_swim = is_engine_enabled("swim", "membership", modes, protocols) and not _ports.hides_swim(node.observation)
    if has_swim and installed["swim_transport"] == "tcp":
        yield _findings.make("ENGINE_UNSAFE.swim_over_tcp", node.name, ["SWIM is enabled, and its transport is TCP"])
    if service["watchdog"] and service["notify"] is False:
        evidence = f"{service['unit_path'] or service['name']} has WatchdogSec, but its process never notifies"
        command = _without_watchdog(service["name"])
        yield _findings.make("ENGINE_UNSAFE.watchdog_kills", node.name, [evidence], first=command)


def _without_watchdog(unit: str) -> Command:
    folder = f"/etc/systemd/system/{unit}.service.d"
    lines = "printf '[Service]\\nWatchdogSec=0\\n'"
    # systemd applies drop-ins in alphabetical order, and this one must come after override.conf from `systemctl edit`.
    script = f"mkdir -p {folder} && {lines} > {folder}/zz-no-watchdog.conf && systemctl daemon-reload"
    return Command(f'ansible NODE -b -m shell -a "{script}"', "changes")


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
