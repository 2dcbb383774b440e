# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the request of a run from what its playbook and its command line state."""

from ansible.plugins.action import ActionBase

from ..._base import _providers, _tasks
from ..._base._module_action import Variables
from ..._base._request import Playbook, Request
from ..._base._settings import Settings
from ..._desired import _role_options
from ..._report import _request
from . import _command_line, _tags, _task_settings, _typed_variables


def task_of(action: ActionBase) -> Playbook:
    """Return the task that the playbook has stated. A role in the operator's own play repairs."""
    stated = action._task.get_play().vars.get(_task_settings.VARIABLE)
    return next((task for task in _tasks.TASKS if task == stated), "stabilize")


def build(task: Playbook, settings: Settings, task_vars: Variables) -> Request:
    """Return the request of this run. `settings` are validated, and their names of nodes are resolved."""
    request = Request(
        task,
        _request.words(str(task_vars.get("ansible_limit") or "")),
        tag_options=tuple(_tags.as_options(*_tags.Tags.of(task_vars).for_repairs(settings["p2p_use_tags"]))),
    )
    typed = typed_settings()[0]
    # A diagnosis only warns about these, but the repair that it offers would refuse them.
    if request.traits.is_lenient:
        for name in _typed_variables.unread(task, typed):
            del typed[name]
    return request.with_variables(**typed)._replace(
        leader=settings["p2p_leader"] or "",
        run=settings["p2p_run"] if request.traits.undoes_runs else "",
        gone=tuple(settings["p2p_gone"]),
        survivors=tuple(settings["p2p_survivors"] if request.traits.recovers else ()),
    )


def typed_settings() -> tuple[dict[str, object], list[str]]:
    """Return the settings after -e that a repetition of this run needs, and the names of the secret ones."""
    roles = ("p2p", "orchestrator", *_providers.ROLES)
    options = {name: option for role in roles for name, option in _role_options.options(role).items()}
    return _command_line.typed_settings(options, [name for name, option in options.items() if option.get("no_log")])
