# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reduce an observation to what the table of nodes shows. Pure."""

import collections

from ....module_utils._node.training_services import ServiceRole
from ....module_utils._observation.schema import Observation, TrainingService, WorkFolder
from ....module_utils._service.busy import JobKind
from ..._facts import _facts, _phases, _progress, _services
from ..._facts._training_record import TrainingRecord
from .._types import NodeVitals
from . import _crashes

DAY = 86400.0
REVISION_LENGTH = 7
_JOB_KINDS: dict[ServiceRole, JobKind] = {"loop": "training", "worker": "selfplay", "evaluator": "other"}


def of(observation: Observation, record: TrainingRecord | None = None) -> NodeVitals:
    """Return the vitals of a node. `record` is that of its declared training."""
    software, view, journal = observation["orchestrator"], observation["view"], observation["journal"]
    # RingRift's orchestrator reports a version such as `main@2aa9f89`.
    reported = ((view["version"] if view else None) or "").partition("@")[2]
    revision = software["running_revision"] or software["revision"] or reported or None
    # A watcher also records the exits that somebody has asked for. It does not know their status.
    crashes = _crashes.recent_crashes(observation)
    exits = [crash["time"] for crash in journal["exits"] if crash["status"] is not None or crash in crashes]
    events = [*exits, *journal["hangs"]]
    age = _facts.process_age(observation)
    jobs = collections.Counter({kind: count for kind, count in observation["jobs"].items() if count})
    services = [service for service in observation["services"] if service["pid"]]
    jobs.update(_JOB_KINDS[service["role"]] for service in services)
    vitals: NodeVitals = {
        "running": bool(_facts.orchestrator_processes(observation)) or _facts.responds(observation),
        "uptime": None if age is None else round(age),
        "jobs": dict(jobs),
        "disk_percent": observation["disk"]["used_percent"],
        "revision": revision[:REVISION_LENGTH] if revision else None,
        "restarts": sum(observation["time"] - moment <= DAY for moment in events),
        "last_restart": max(events, default=None),
        "stopped": _facts.was_stopped(observation),
    }
    if not _facts.has_started(observation) and (_facts.is_fresh(observation) or not _facts.has_code(observation)):
        vitals["is_new"] = True
    shown = (service for service in observation["services"] if service["pid"] or service["declared"])
    if loops := [_position(service, service["work"], record) for service in shown if service["work"]]:
        vitals["loops"] = loops
    if progress := _progress.shown_loops(observation, record):
        vitals["progress"] = progress
    if unsaved := [work["path"] for work in _services.unsaved(observation)]:
        vitals["unsaved"] = unsaved
    return vitals


def _position(service: TrainingService, work: WorkFolder, record: TrainingRecord | None) -> str:
    """Return the iteration and the stage of a loop, or the phase of a declared training that works on none."""
    phase: _phases.Phase = "running"
    if service["declared"]:
        phase = record["phase"] if record else _phases.of(service)
    if phase not in ("running", "stopping"):
        return phase
    stage = _progress.stage_of(work)
    position = "starting" if work["iteration"] is None else f"iteration {work['iteration']}, {stage}"
    return position if phase == "running" else f"{phase}: {position}"
