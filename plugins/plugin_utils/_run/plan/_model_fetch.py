# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the missing models that a run copies to the leader's machine. Pure."""

from ..._base import _providers
from ..._diagnosis._types import Diagnosis
from ..._records._run_types import ModelFetch
from ._survey import Survey


def plan(survey: Survey, diagnosis: Diagnosis) -> ModelFetch | None:
    """Return the models to copy, or None. They wait until the voters agree on a leader."""
    state, hosts = diagnosis["state"], survey.cluster["hosts"]
    leader = state["leader"]
    models: dict[str, dict[str, float]] = {}
    for finding in diagnosis["findings"]:
        name = finding["node"]
        if (
            finding["repair"] == "models"
            and "models" in finding
            and name
            and name in survey.scope
            and name in survey.observations
        ):
            models.setdefault(name, {}).update(finding["models"])
    is_repair = not (survey.is_rollback or survey.repairs.is_partial)
    if not (models and is_repair and leader and leader in hosts and state["leader_agreed"]):
        return None
    folder, obstacle = None, ""
    if _providers.is_managed(hosts[leader]):
        folder = survey.observations[leader]["orchestrator"]["folder"] if leader in survey.changeable else None
        obstacle = "" if folder else f"this run can't change the leader {leader}. Run `stabilize` without `-l`"
    return {"leader": leader, "port": hosts[leader]["port"], "folder": folder, "obstacle": obstacle, "models": models}
