# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a step for one node. Documented in the module of the same name."""

from ..plugin_utils._desired import _node_code
from ..plugin_utils._run.steps import (
    _await_jobs,
    _confirm,
    _fetch_models,
    _install,
    _prepare,
    _restart,
    _revert,
    _save_networks,
    _train,
)
from ..plugin_utils._run.steps._dispatch import StepAction
from . import (
    node_config,
    orchestrator_alive,
    orchestrator_checkout,
    orchestrator_cordon,
    orchestrator_service,
    orchestrator_watch,
)

# Ansible loads this plugin once, before it forks a process for each node. These then share the packed code.
_node_code.undo()
for _action in (
    node_config,
    orchestrator_alive,
    orchestrator_checkout,
    orchestrator_cordon,
    orchestrator_service,
    orchestrator_watch,
):
    _action.ActionModule.preload()


class ActionModule(StepAction):
    """Most steps run several modules on the node, one after the other."""

    STEPS = {
        "make_ready": _prepare.MakeReady,
        "write": _prepare.WriteGeneration,
        "record_locks": _prepare.RecordLocks,
        "restart": _restart.Restart,
        "confirm": _confirm.Confirm,
        "revert": _revert.Revert,
        "install": _install.Install,
        "build": _install.BuildEnvironment,
        "await_jobs": _await_jobs.AwaitJobs,
        "install_training": _train.InstallTraining,
        "stop_training": _train.StopTraining,
        "prove_training": _train.ProveTraining,
        "hand_over_training": _train.HandOverTraining,
        "start_training": _train.StartTraining,
        "release_training": _train.ReleaseTraining,
        "save_networks": _save_networks.SaveNetworks,
        "download_models": _fetch_models.FetchModels,
        "upload_models": _fetch_models.FetchModels,
    }
