# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the module `orchestrator_service`. `undo.pyz` uses their defaults, too."""

from __future__ import annotations

import typing as t

from .._generation.restored_state import HOSTS_FILE_OPTIONS, RETAIN_OPTION
from .operation import ServiceParameters

ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "name": {"type": "str", "default": "ringrift-p2p"},
    "manager": {"type": "str", "choices": ["systemd", "on_start", "supervisord"], "required": True},
    "supervisor_command": {"type": "list", "elements": "str", "default": []},
    "supervisor_start_command": {"type": "list", "elements": "str", "default": []},
    "state": {"type": "str", "choices": ["started", "stopped", "restarted"], "default": "started"},
    "reset_leader": {"type": "bool", "default": False},
    "enabled": {"type": "bool", "default": False},
    "node_id": {"type": "str", "required": True},
    "port": {"type": "int", "default": 8770},
    "voters": {"type": "list", "elements": "str", "required": True},
    "former_voters": {"type": "list", "elements": "str", "default": []},
    "voters_needed": {"type": "int"},
    "foreseen": {"type": "list", "elements": "str", "default": []},
    "newly_listed": {"type": "list", "elements": "str", "default": []},
    "endpoints": {"type": "dict", "default": {}},
    "guard": {"type": "str", "choices": ["auto", "always", "first_start"], "default": "auto"},
    "leader_required": {"type": "bool", "default": True},
    "window": {"type": "float", "default": 6},
    "interval": {"type": "float", "default": 1},
    "guard_timeout": {"type": "float"},
    "guard_age": {"type": "float", "default": 2},
    "busy": {"type": "str", "choices": ["wait", "keep_trainings", "leave", "restart"], "default": "wait"},
    "busy_wait": {"type": "float", "default": 600},
    "busy_waited": {"type": "float", "default": 0},
    "urgent": {"type": "bool", "default": False},
    "assumed_jobs": {"type": "list", "elements": "str", "choices": ["gauntlet", "other"], "default": []},
    "service_files": {"type": "dict", "default": {}},
    "ends_maintenance": {"type": "bool", "default": False},
    "start_follows": {"type": "bool", "default": False},
    "stop_timeout": {"type": "float", "default": 100},
    "start_timeout": {"type": "float", "default": 180},
    "join_timeout": {"type": "float", "default": 180},
    "request_timeout": {"type": "float", "default": 3},
    "token_file": {"type": "path", "default": "/etc/ringrift/cluster_auth_token", "no_log": False},
    "expected_generation": {"type": "str"},
    "state_dir": {"type": "path", "default": "/var/lib/ringrift-p2p/generations"},
    "run": {"type": "str"},
    "lease": {"type": "str"},
    "lease_path": {"type": "path", "default": "/run/ringrift-p2p/restart.lease"},
    "check_pause": {"type": "bool", "default": False},
    "ended_pause": {"type": "dict"},
    "leader_change": {"type": "str", "choices": ["takes_over", "steps_down", "gives_way"]},
    "fallback_hosts_file": {"type": "dict", "options": HOSTS_FILE_OPTIONS},
    "watchdogs": {"type": "str", "choices": ["leave", "pause", "disable"], "default": "leave"},
    "end_duplicates": {"type": "bool", "default": False},
    "unless_responding": {"type": "bool", "default": False},
    "restore": {
        "type": "dict",
        "options": {
            "generation": {"type": "str"},
            "run": {"type": "str"},
            "hosts_file": {"type": "dict", "options": HOSTS_FILE_OPTIONS},
            "retain": RETAIN_OPTION,
            "branch": {"type": "str"},
        },
    },
    "on_failure": {"type": "str", "choices": ["fail", "revert", "reapply"], "default": "fail"},
}


def with_defaults(**values: object) -> ServiceParameters:
    """Return complete parameters, in which the options that are not given have their defaults."""
    return t.cast(ServiceParameters, {**{name: option.get("default") for name, option in ARGUMENTS.items()}, **values})
