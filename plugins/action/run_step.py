# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a step on the controller. Documented in the module of the same name."""

from __future__ import annotations

from ..plugin_utils._run.request import _versions

# With another inventory plugin, Ansible may load this file first.
_versions.require()

from ..plugin_utils._run.steps import (
    _begin,
    _bundle,
    _found_cluster,
    _preflight,
    _report_copies,
    _restart_mac,
    _schedule_check,
    _set_up_controller,
    _status,
    _write_report,
)
from ..plugin_utils._run.steps._dispatch import StepAction


class ActionModule(StepAction):
    """Runs once for all hosts of the play, without a connection."""

    BYPASS_HOST_LOOP = True
    _requires_connection = False
    STEPS = {
        "preflight": _preflight.Preflight,
        "begin": _begin.Begin,
        "status": _status.Status,
        "restart_mac": _restart_mac.RestartMac,
        "join_mac": _restart_mac.JoinMac,
        "create_token": _found_cluster.CreateToken,
        "start_leader": _found_cluster.StartLeader,
        "set_up_controller": _set_up_controller.SetUpController,
        "schedule": _schedule_check.ScheduleCheck,
        "schedule_saving": _schedule_check.ScheduleSaving,
        "report_copies": _report_copies.ReportCopies,
        "report": _write_report.WriteReport,
        "bundle": _bundle.Bundle,
        "unschedule": _schedule_check.ScheduleCheck,
    }
