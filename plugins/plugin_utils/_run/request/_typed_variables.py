# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the variables after -e that would have no effect, or not the intended one. Pure.

Every playbook refuses an unknown name. One that only reads may get the settings of the run that it checks, so it only
warns about a setting that it does not read.
"""

import re
import typing as t

from ..._base import _booleans, _settings, _tasks
from ..._base._name_matching import NameMatcher
from ..._base._settings import OptionSpecs, RawVariables
from ..._findings import _catalogue
from . import _limit

# The inventory sets these, and -e may override them.
_INVENTORY_VARIABLES = ("p2p_hosts_file", "p2p_path", "p2p_port")
# The options with which `stabilize` did a task before 2.0.0, and the playbook for it.
_TASK_OPTIONS = {
    "orchestrator_update": _catalogue.UPDATE_ALL,
    "p2p_force_restart": _catalogue.RESTART_NODE.limited_to("<node>"),
    "p2p_protect": _catalogue.SETUP,
    "p2p_protect_by_restart": _catalogue.SETUP,
}
_EMBEDDED_OPTIONS = (
    "orchestrator_election_password",
    "orchestrator_watchdog_seconds",
    "p2p_rotation",
    "p2p_secrets_file",
)
_DEPLOYMENT_OPTIONS = (
    "orchestrator_cache_dir",
    "orchestrator_local_changes",
    "orchestrator_local_path",
    "orchestrator_repository_key_file",
    "orchestrator_shared_paths",
    "orchestrator_source",
    "orchestrator_verify_tag",
)
REMOVED_OPTIONS = (*_TASK_OPTIONS, *_EMBEDDED_OPTIONS, *_DEPLOYMENT_OPTIONS)
# The words with which people guess at a task, and its command.
_GUESSES = {
    "update|upgrade|pull|deploy": _catalogue.UPDATE_ALL,
    "restart|reboot": _catalogue.RESTART_NODE.replace("NODE", "<node>"),
    "rollback|undo|revert": _catalogue.ROLLBACK,
    "uninstall|remove|reset": _catalogue.UNINSTALL,
    "setup|install": _catalogue.SETUP,
    "failover|(preferred_|new_)?leader": f"{_catalogue.STABILIZE} -e p2p_leader=<node>",
    "resume|unpause": "ansible-playbook ringrift.p2p.resume",
}
_COMMIT_GUESS = re.compile(r"((p2p|orchestrator)_)?(commit|branch|tag|ref|version)\Z|(p2p_)?revision\Z")


def problems(
    playbooks: t.Sequence[str],
    typed: RawVariables,
    options: OptionSpecs,
    variables: t.Mapping[str, RawVariables],
    groups: _limit.Groups,
) -> tuple[list[str], list[str]]:
    """Return the errors and the warnings. `variables` has the unrendered variables of each host of the run."""
    errors = [*_unknown_names(typed, options, variables), *_maintenance_of_named_node(typed, variables, groups)]
    playbook, *others = playbooks
    if others:
        return errors, []
    messages = list(unread(playbook, typed).values())
    return (errors, messages) if _tasks.traits(playbook).is_lenient else (errors + messages, [])


def unread(playbook: str, typed: RawVariables) -> dict[str, str]:
    """Return a message for each typed setting that has no effect on the playbook."""
    return dict([*_settings_of_other_playbooks(playbook, typed), *_revision_without_update(playbook, typed)])


def is_in_use(name: str, value: object) -> bool:
    """Return whether this value of one of the `REMOVED_OPTIONS` requests anything."""
    if _is_usual_source(name, value):
        return False
    return bool(_booleans.parse_boolean(str(value))) if name in _TASK_OPTIONS else not _is_off(value)


def removal_message(name: str) -> str:
    """Return what replaces one of the `REMOVED_OPTIONS`."""
    if name in _EMBEDDED_OPTIONS:
        return f"{name} is no longer a setting. The embedded orchestrator was removed in 2.0.0. Delete the setting."
    if name in _DEPLOYMENT_OPTIONS:
        uninstall, install = (command.limited_to("<node>") for command in (_catalogue.UNINSTALL, _catalogue.STABILIZE))
        return (
            f"{name} is no longer a setting, because runs no longer deploy code from the controller. Delete it. Then "
            f"give each node that has such code a git checkout: run `{uninstall}`, and then `{install}`."
        )
    command = _TASK_OPTIONS[name]
    return (
        f"{name} is no longer a setting. Remove it, and run `{command}`, or import the playbook "
        f"ringrift.p2p.{command.request.task} in your own."
    )


def _is_usual_source(name: str, value: object) -> bool:
    """Return whether a setting asks for the code that is on the node, which every run now uses."""
    return name == "orchestrator_source" and str(value).strip().lower() == "present"


def _is_off(value: object) -> bool:
    text = "" if value is None else str(value).strip()
    return not text or _booleans.parse_boolean(text) is False


def _unknown_names(
    typed: RawVariables, options: OptionSpecs, variables: t.Mapping[str, RawVariables]
) -> t.Iterator[str]:
    """Yield an error for each name that nothing reads."""
    for name in typed:
        is_known = name in options or name in _INVENTORY_VARIABLES or name.startswith(("ansible_", "_"))
        is_known = is_known or _is_usual_source(name, typed[name])
        if is_known or any(_settings.is_referenced(name, scope) for scope in variables.values()):
            continue
        guessed = (
            command for words, command in _GUESSES.items() if re.fullmatch(rf"(p2p_|orchestrator_)?({words})", name)
        )
        if name in REMOVED_OPTIONS:
            yield removal_message(name)
        elif command := next(guessed, None):
            yield f"{name} is not a setting. For that, run `{command}`."
        elif _COMMIT_GUESS.match(name):
            command = f"{_catalogue.UPDATE_ALL} -e orchestrator_revision=<revision>"
            yield f"{name} is not a setting. To choose the code, run `{command}`."
        elif instead := _settings.ineffective_variables({name: True}, [f"{name}="]):
            yield from instead
        elif intended := _settings.find_misspelt([name], options).get(name):
            yield f"Unknown setting {name}. Did you mean {intended}?"
        else:
            yield f"{name} is neither a setting of ringrift.p2p nor one of Ansible's. Correct or remove it."


def _settings_of_other_playbooks(playbook: str, typed: RawVariables) -> t.Iterator[tuple[str, str]]:
    for name, value in typed.items():
        playbooks = [task for task, traits in _tasks.TASKS.items() if name in traits.settings]
        is_switched_off = _is_off(value) and str(value) != "0"
        if playbooks and playbook not in playbooks and not is_switched_off:
            yield (name, f"{name} has no effect on {playbook}. It belongs to the playbook {playbooks[0]}.")


def _revision_without_update(playbook: str, typed: RawVariables) -> t.Iterator[tuple[str, str]]:
    revision = typed.get("orchestrator_revision")
    if revision and not (_tasks.traits(playbook).updates or _tasks.traits(playbook).installs):
        command = f"{_catalogue.UPDATE_ALL} -e orchestrator_revision={revision}"
        yield ("orchestrator_revision", f"orchestrator_revision has no effect without an update. Run `{command}`.")


def _maintenance_of_named_node(
    typed: RawVariables, variables: t.Mapping[str, RawVariables], groups: _limit.Groups
) -> t.Iterator[str]:
    value = str(typed.get("p2p_maintenance") or "")
    named: set[str] = set()
    for word in value.replace(",", " ").split():
        match = NameMatcher(groups.get("all", ()), in_text=True).match(word)
        # A reason may well contain a word such as `all`.
        is_whole_value = word == value or "," in value
        named.update(_limit.hosts_of(word, groups) if is_whole_value else (), filter(None, [match.name]))
        named.update(match.suggestions if is_whole_value else ())
    if named and not named.issuperset(variables):
        yield (
            f"p2p_maintenance is the reason for a maintenance, so p2p_maintenance={value} would apply to every node. "
            f'Add `p2p_maintenance: "<reason>"` to the node\'s entry in the hosts file, and run '
            f"`{_catalogue.STABILIZE} -l {','.join(sorted(named))}`."
        )
