# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a setting that a later release added from colliding with a variable that the operator already had.

Earlier releases ignored such a name, so it may be the operator's own. A value that the setting can't take is therefore
ignored with a warning. It is only an error if it was typed after -e for one of the collection's own playbooks.
"""

from __future__ import annotations

import re
import typing as t

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.utils.display import Display
from ansible.utils.vars import load_extra_vars

from ..._base import _settings
from ..._base._settings import OptionSpec, RawVariables
from ..._diagnosis.leader import _unmanaged
from . import _command_line

display = Display()

_Value = t.TypeVar("_Value")
# Renders the templates in a value. Raises AnsibleError.
Renderer = t.Callable[[t.Any], t.Any]


def typed_for_collection() -> set[str]:
    """Return the variables that are typed after -e, if only playbooks of this collection can read them."""
    return set(_command_line.typed_variables()) if _command_line.runs_only_this_collection() else set()


def may_be_own_variable(name: str, option: OptionSpec) -> bool:
    """Return whether a variable with the name of this setting may be the operator's own."""
    return _settings.is_added_later(option) and name not in typed_for_collection()


def parsed(
    name: str, option: OptionSpec, raw_value: object, render: Renderer, parse: t.Callable[[object], _Value]
) -> _Value:
    """Render a setting and pass it to `parse`, which gets None instead if the value is ignored.

    Raises AnsibleError if it can't be rendered, and the ValueError of `parse`, unless the value is ignored.
    """
    try:
        return parse(render(raw_value))
    except (AnsibleError, ValueError) as exc:
        if not may_be_own_variable(name, option):
            raise
        # The error of a template can quote it, and it may be a secret.
        reason = f"{name} can't be rendered" if isinstance(exc, AnsibleError) else str(exc)
        display.warning(_settings.ignored_value_warning(name, reason))
        return parse(None)


def rendered(name: str, option: OptionSpec, raw_value: object, render: Renderer) -> object:
    """Return the rendered value of a setting, or None if it is ignored. Raises AnsibleError."""
    if not may_be_own_variable(name, option):
        return render(raw_value)

    def check(value: object) -> object:
        errors = _settings.validate({name: option}, {name: value})[1]
        if errors:
            raise ValueError(errors[0])
        return value

    return parsed(name, option, raw_value, render, check)


def requests_leader(scopes: t.Iterable[RawVariables], loader: DataLoader) -> bool:
    """Return whether `p2p_leader` is set with -e, and warn if it is only set in one of the `scopes`.

    A change of leader is a one-time action. A stored variable would repeat it, or may merely describe the cluster.
    """
    value = next(filter(None, (scope.get("p2p_leader") for scope in scopes)), None)
    if not value:
        return False
    if "p2p_leader" in load_extra_vars(loader):
        return True
    node = value if isinstance(value, str) and re.fullmatch(r"[\w.-]+", value) else None
    display.warning(
        "Ignoring p2p_leader, because it is not set on the command line. "
        f"To change the leader, run `{_unmanaged.failover_command(node)}`."
    )
    return False
