# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide how Raft and SWIM are kept from listening on all addresses. Pure.

Raft has a switch. SWIM starts wherever its package can be imported, so an archive early in PYTHONPATH hides that.
"""

import functools
import io
import typing as t
import zipfile

from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.launch import (
    CONSENSUS_VARIABLE,
    RAFT_MODES,
    RAFT_PORTS,
    RAFT_VARIABLE,
    SWIM_PACKAGE,
    SWIM_PORT,
    SWIM_VARIABLE,
)
from ...module_utils._starts.environment_files import is_true
from .._base._node_plan import NodePlan
from .._facts import _facts, _work_switches
from . import _original_startup, _paths
from ._types import NodeSettings


@functools.cache
def without_swim() -> bytes:
    """Return the archive. Unlike a folder, it gets no cache files from Python."""
    source = f'raise ImportError("ringrift.p2p hides SWIM, whose port has no password, unless {SWIM_VARIABLE}=true")\n'
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        archive.writestr(zipfile.ZipInfo(f"{SWIM_PACKAGE}.py"), source)
    return content.getvalue()


def chosen(environment: t.Mapping[str, object], consensus: object) -> list[str]:
    """Return the switches of the engines that the operator keeps with these variables and `orchestrator_consensus`."""
    has_raft = is_true(environment.get(RAFT_VARIABLE)) or consensus in RAFT_MODES
    return [
        *([RAFT_VARIABLE] if has_raft else []),
        *([SWIM_VARIABLE] if is_true(environment.get(SWIM_VARIABLE)) else []),
    ]


def kept(settings: NodeSettings, observation: Observation) -> list[str]:
    """Return the switches of the engines that the operator keeps on a node, in his settings or in its own files."""
    variables = _work_switches.effective_variables(observation)
    if not observation["running"]["pid"]:
        variables.update(_original_startup.read_original_startup(observation)["environment"])
    own = {name: value for name, value in variables.items() if name not in observation["written"]["environment"]}
    return chosen({**own, **settings["environment"]}, settings["consensus"])


def raft_switch(settings: NodeSettings, plan: NodePlan, observation: Observation) -> str | None:
    """Return the new value of Raft's switch, or None to leave it as it is. An installation has switched it off."""
    written = observation["written"]["environment"]
    if settings["consensus"] in RAFT_MODES:
        is_off = written.get(RAFT_VARIABLE) == "false" or observation["orchestrator"]["base_python"]
        return "true" if is_off and written.get(CONSENSUS_VARIABLE) != settings["consensus"] else None
    if plan["without_raft"] or (plan["closes_raft"] and RAFT_VARIABLE not in kept(settings, observation)):
        return "false"
    # Without a planned leader, Raft provides the only one.
    return "true" if _facts.is_fresh(observation) else None


def hides_swim(observation: Observation) -> bool:
    """Return whether the running process can't import SWIM. After a removal, only the variable may remain."""
    paths = observation["running"]["environment"].get("PYTHONPATH", "").split(":")
    return _paths.WITHOUT_SWIM in paths and _facts.has_file(observation, _paths.WITHOUT_SWIM)


def closable(settings: NodeSettings, observation: Observation, has_leader: bool) -> set[int]:
    """Return the ports that the running process may open, and that the one from a set-up does not."""
    engines = kept(settings, observation)
    ports = set() if SWIM_VARIABLE in engines or hides_swim(observation) else {SWIM_PORT}
    is_raft_on = is_true(observation["running"]["environment"].get(RAFT_VARIABLE, "true"))
    if has_leader and is_raft_on and RAFT_VARIABLE not in engines:
        ports.update(RAFT_PORTS)
    return ports


def in_use(observation: Observation) -> set[int]:
    """Return the ports that are open, and SWIM's if its package is installed. A new process opens that late."""
    return {*observation["exposed_ports"], *([SWIM_PORT] if observation["orchestrator"]["engines"].get("swim") else [])}
