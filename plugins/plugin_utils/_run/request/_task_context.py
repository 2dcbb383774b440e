# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give the action plugins of a run access to Ansible's settings and the operator's variables."""

import abc
import contextlib
import functools
import os
import re
import typing as t

from ansible import context
from ansible.errors import AnsibleActionFail, AnsibleError
from ansible.plugins.action import ActionBase
from ansible.template import Templar
from ansible.utils.display import Display
from ansible.utils.vars import load_extra_vars

from ....module_utils._observation.schema import Observation
from ..._base import _declarations, _providers, _regular_file, _settings, _tasks
from ..._base._module_action import Variables
from ..._base._node_plan import NodePlan
from ..._base._request import Playbook, Request
from ..._base._settings import OptionSpecs, RawVariables, Settings
from ..._base._task_results import ObserveResult
from ..._desired import _role_options
from ..._diagnosis.leader import _unmanaged
from ..._findings import _catalogue
from ..._hosts_file._types import Cluster
from ..._monitoring import _alerts, _notify, _schedule, _webhook
from ..._records._run_types import RunPlan, RunSetup
from ..._records._types import Report, SavedPlan
from ..._report import _mutes, _plan_file, _report_files
from .._state import RunState
from . import _command_line, _inputs, _invocation, _limit, _pause, _tags, _task_settings, _typed_variables

display = Display()


class ControllerAction(ActionBase):
    """The base class of actions that run on the controller, without a connection."""

    _requires_connection = False

    def run(self, tmp: object = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        super().run(tmp, task_vars)
        return self.compute_result(task_vars or {})

    @abc.abstractmethod
    def compute_result(self, task_vars: dict[str, t.Any]) -> dict[str, t.Any]:
        """Return the result of the task."""


class RunAction(ControllerAction):
    """The base class of controller actions that run once for all hosts of the play."""

    BYPASS_HOST_LOOP = True


def validated_settings(action: ActionBase, task_vars: Variables, task: Playbook = "stabilize") -> Settings:
    """Return the validated `p2p_*` settings. Raises AnsibleActionFail with all validation errors."""
    options = _role_options.options("p2p")
    # Secrets must not appear in any task result.
    public_options = {name: option for name, option in options.items() if not option.get("no_log")}
    variables_by_host = {name: task_vars["hostvars"].raw_get(name) for name in task_vars["ansible_play_hosts_all"]}
    raw_values = _raw_options(public_options, task_vars)
    if not _requests_leader(action, [raw_values, *variables_by_host.values()]):
        raw_values.pop("p2p_leader", None)
    # In a file, this would confirm every timeout of the leader.
    if raw_values.get("p2p_switched_off") and "p2p_switched_off" not in _command_line.typed_variables():
        display.warning("p2p_switched_off is ignored, because it only counts if you type it after -e")
        del raw_values["p2p_switched_off"]
    mutes, mute_warnings = _mutes.usable(
        raw_values.pop("p2p_muted_findings", None), functools.partial(_rendered, action)
    )
    raw_trainings = raw_values.pop("p2p_trainings", None)
    values, render_errors = {}, []
    for name, raw_value in raw_values.items():
        try:
            values[name] = _rendered(action, raw_value)
        except ValueError as exc:
            render_errors.append(f"{name} can't be rendered: {exc}")
    valid, errors = _settings.validate(public_options, values)
    run_settings = t.cast(Settings, {**_role_options.default_settings(), **valid})
    errors += render_errors + _pause.validate(run_settings) + _inputs.validate_plan_settings(run_settings)
    try:
        plan_to_follow(run_settings)
    except _plan_file.PlanFileError as exc:
        errors.append(str(exc))
    for secret_url in (webhook_url, heartbeat_url):
        try:
            secret_url(action, task_vars)
        except ValueError as exc:
            # The scheduled check still has to save the trainings. Its result reports the message that it can't send.
            if not _schedule.is_scheduled_check(os.environ):
                errors.append(str(exc))
    typed_errors, typed_warnings = _command_line_problems(task_vars, variables_by_host)
    errors += typed_errors
    # A mistake must stop neither a check nor a recovery.
    mistakes = _read_trainings(action, raw_trainings, run_settings)
    (errors if _tasks.traits(task).changes_trainings else typed_warnings).extend(mistakes)
    # An unknown name that is typed for a playbook of the collection already has its error.
    has_own_playbook = not _command_line.runs_only_this_collection()
    refused = set() if has_own_playbook else _command_line.typed_variables().keys() - {*options, *_node_options()}
    # A node outside the limit may have a setting, such as a pause.
    others = [name for name in (task_vars.get("groups") or {}).get("p2p", ()) if name not in variables_by_host]
    everywhere = {**variables_by_host, **{name: task_vars["hostvars"].raw_get(name) for name in others}}
    removed = _removed_options(action, task_vars, everywhere.values(), refused)
    # A line in the settings file must not stop the scheduled check.
    (typed_warnings if _command_line.only_checks() else errors).extend(removed)
    refused.update(_typed_variables.REMOVED_OPTIONS)
    play_variables = _without(task_vars, refused)
    host_variables = {host: _without(scope, refused) for host, scope in variables_by_host.items()}
    host_validation = _settings.validate_host_variables(
        options, _node_options(), host_variables, play_variables, has_own_playbook
    )
    errors += host_validation.errors
    warnings = host_validation.warnings
    # In the operator's own playbook, a variable such as dry_run may be meant for other tasks.
    without_effect = _settings.ineffective_variables(play_variables, context.CLIARGS.get("extra_vars") or ())
    if _command_line.runs_changing_playbook() and not task_vars.get("ansible_check_mode"):
        errors += without_effect
    else:
        warnings += without_effect
    inconsistent = _settings.inconsistent_settings(options, everywhere)
    (errors if _changes_nodes(task, task_vars) else warnings).extend(inconsistent)
    for warning in [*warnings, *typed_warnings]:
        display.warning(_command_line.respelled(warning))
    for argument in _settings.truncated_extra_vars(context.CLIARGS.get("extra_vars") or ())[1]:
        if argument in options or argument in _node_options():
            errors.append(f"-e {argument} has no value; write -e {argument}=VALUE")
        else:
            # It may be the webhook URL, which is a secret.
            label = "an address" if "://" in argument else argument
            display.warning(f"-e {label} is ignored, because it does not assign a value to a variable")
    run_settings["p2p_use_tags"] = _use_of_tags(action, task_vars, run_settings["p2p_use_tags"])
    repairs = _tags.chosen_repairs(*_tags.Tags.of(task_vars).for_repairs(run_settings["p2p_use_tags"]))
    run_settings = _task_settings.with_task(run_settings, task, _command_line.can_be_repeated())
    if _tasks.traits(task).restarts and not task_vars.get("ansible_limit"):
        errors.append(
            f"restart needs -l with the nodes to restart: `{_catalogue.RESTART_NODE.replace('NODE', '<node>')}`"
        )
    if repairs is not None:
        run_settings["p2p_tags"] = repairs
        if not _tasks.traits(task).takes_tags or run_settings["p2p_leader"]:
            errors.append("Tags only select repairs in a plain stabilize run. Remove them, and use -l to select nodes.")
    if _tasks.traits(task).only_protects:
        if run_settings["p2p_leader"]:
            errors.append("protect cannot change the leader. Run stabilize with p2p_leader.")
        if run_settings["p2p_gone"]:
            errors.append("protect cannot change the hosts file. Run stabilize with p2p_gone.")
    if errors:
        message = "\n".join(["The settings can't be used:", *(f"  {error}" for error in errors)])
        raise AnsibleActionFail(_command_line.respelled(message))
    run_settings["p2p_muted_findings"], unmatched = _mutes.expand(
        mutes, _settings.to_builtin(task_vars.get("groups") or {})
    )
    for warning in [*mute_warnings, *unmatched]:
        display.warning(warning)
    return run_settings


def _read_trainings(action: ActionBase, raw_value: object, settings: Settings) -> list[str]:
    """Put the valid entries of `p2p_trainings` into the settings, and return the validation errors."""
    name = "p2p_trainings"
    try:
        valid, errors = _settings.validate(
            {name: _role_options.options("p2p")[name]}, {name: _rendered(action, raw_value)}
        )
    except ValueError as exc:
        valid, errors = {}, [f"{name} can't be rendered: {exc}"]
    if name in valid:
        declared, errors = _declarations.parse(valid[name])
        settings["p2p_trainings"] = declared
        settings["invalid_trainings"] = [str(entry) for entry in valid[name] if str(entry) not in declared]
    settings["training_errors"] = errors
    return errors


def _changes_nodes(task: Playbook, task_vars: Variables) -> bool:
    """Return whether the run may change the files or the processes of nodes."""
    playbooks = _invocation.playbook_names() or [task]
    is_check = task_vars.get("ansible_check_mode") or Request(task).only_diagnoses
    return not is_check and any(_tasks.traits(playbook).changes_nodes for playbook in playbooks)


def _removed_options(
    action: ActionBase, play: RawVariables, hosts: t.Collection[RawVariables], reported: t.Container[str]
) -> list[str]:
    """Return a message for each removed setting that a file or a playbook still uses."""
    messages = []
    for name in _typed_variables.REMOVED_OPTIONS:
        # A template of the play can have another value on each host.
        values = (
            _value_in(action, {**play, **scope}, name) for scope in (play, *hosts) if name in play or name in scope
        )
        if name not in reported and any(_typed_variables.is_in_use(name, value) for value in values):
            messages.append(_typed_variables.removal_message(name))
    return messages


def _value_in(action: ActionBase, variables: RawVariables, name: str) -> object:
    """Return the rendered value of a variable, or its template if that can't be rendered."""
    try:
        return _settings.to_builtin(Templar(loader=action._loader, variables=dict(variables)).template(variables[name]))
    except AnsibleError:
        return variables[name]


def _without(variables: RawVariables, names: t.Container[str]) -> RawVariables:
    return {name: value for name, value in variables.items() if name not in names}


def _requests_leader(action: ActionBase, scopes: t.Iterable[RawVariables]) -> bool:
    """Return whether `p2p_leader` is set with -e, and warn if it is only set in one of the `scopes`.

    A change of leader is a one-time action. A stored variable would repeat it, or may merely describe the cluster.
    """
    value = next(filter(None, (scope.get("p2p_leader") for scope in scopes)), None)
    if not value:
        return False
    if "p2p_leader" in load_extra_vars(action._loader):
        return True
    node = value if isinstance(value, str) and re.fullmatch(r"[\w.-]+", value) else None
    display.warning(
        "Ignoring p2p_leader, because it is not set on the command line. "
        f"To change the leader, run `{_unmanaged.failover_command(node)}`."
    )
    return False


def _rendered(action: ActionBase, raw_value: object) -> object:
    try:
        return _settings.to_builtin(action._templar.template(raw_value))
    except AnsibleError as exc:
        raise ValueError(str(exc).partition("\n")[0].rstrip(".")) from None


def chosen_settings(action: ActionBase, task_vars: Variables) -> set[str]:
    """Return the names of the variables that the operator has set, as opposed to the defaults of the roles."""
    variables = {**task_vars["hostvars"].raw_get(task_vars["inventory_hostname"]), **action._task.get_play().vars}
    return {name for name, value in variables.items() if value is not None}


def _command_line_problems(
    task_vars: Variables, variables_by_host: t.Mapping[str, RawVariables]
) -> tuple[list[str], list[str]]:
    """Return the errors and the warnings about -e and -l. With a playbook of the operator, these may be for that."""
    playbooks = list(filter(None, _invocation.playbook_names()))
    if not playbooks or not _command_line.runs_only_this_collection():
        return [], []
    groups = _settings.to_builtin(task_vars.get("groups") or {})
    options = {**_role_options.options("p2p"), **_node_options()}
    typed = {str(name): value for name, value in _command_line.typed_variables().items()}
    errors, warnings = _typed_variables.problems(playbooks, typed, options, variables_by_host, groups)
    is_task = all(_tasks.traits(playbook).has_long_wait for playbook in playbooks)
    return errors + _limit.errors(str(task_vars.get("ansible_limit") or ""), groups, is_task), warnings


def _use_of_tags(action: ActionBase, task_vars: Variables, use_tags: bool | None) -> bool | None:
    """Return True if the playbook offers the tags of the repairs, and otherwise `use_tags`, from `p2p_use_tags`."""
    tags = _tags.Tags.of(task_vars)
    warnings = _tags.ambiguity_warnings(tags)
    if warnings and _tags.is_offered(action._task.tags, tags):
        return True
    for warning in warnings if use_tags is None else ():
        display.warning(warning)
    return use_tags


def _repair_tags(task_vars: Variables) -> _tags.Tags:
    """Return the tags of the command line that apply to this run's repairs."""
    return _tags.Tags.of(task_vars).for_repairs(RunState.load(task_vars).setup["settings"]["p2p_use_tags"])


@functools.lru_cache(maxsize=1)
def _node_options() -> OptionSpecs:
    """Return the options of the roles that configure nodes."""
    roles = ("orchestrator", *_providers.ROLES)
    return {name: option for role in roles for name, option in _role_options.options(role).items()}


# Ansible forks for each task after it has imported this module. Each process would have to parse the files again.
_role_options.options("p2p")
_node_options()


def webhook_url(action: ActionBase, task_vars: Variables) -> str | None:
    """Return the webhook URL from `p2p_notify`, or None if notifications are off. Raises ValueError."""
    return parsed_secret(action, task_vars, "p2p_notify", _webhook.resolve_url)


def heartbeat_url(action: ActionBase, task_vars: Variables) -> str | None:
    """Return the URL of the dead man's switch, or None if there is none. Raises ValueError."""
    return parsed_secret(action, task_vars, "p2p_heartbeat_url", _webhook.heartbeat_url)


def lock_patterns(value: object) -> list[str]:
    """Return the patterns in a value of `orchestrator_stale_lock_paths`. An invalid one is reported elsewhere."""
    if not value:
        return []
    name = "orchestrator_stale_lock_paths"
    valid, errors = _settings.validate({name: _node_options()[name]}, {name: _settings.to_builtin(value)})
    return [] if errors else list(valid[name])


def parsed_secret[Value](
    action: ActionBase, task_vars: Variables, name: str, parse: t.Callable[[object], Value]
) -> Value:
    """Return what `parse` makes of a secret setting of the run, or of None if it is not set. Raises ValueError."""
    try:
        value = _rendered(action, _raw_options([name], task_vars).get(name))
    except ValueError:
        # The error of a template can quote it.
        raise ValueError(f"{name} can't be rendered") from None
    return parse(value)


def notify_failure(action: ActionBase, task_vars: Variables) -> None:
    """Send a notification that the check could not start, if a webhook is configured.

    Errors are suppressed here, so that the run fails with its original error.
    """
    with contextlib.suppress(AnsibleError, OSError, ValueError):
        url = webhook_url(action, task_vars)
        if url:
            report_settings = _role_options.default_settings()
            report_settings["p2p_reports_directory"] = action._templar.template(task_vars["p2p_reports_directory"])
            reason = "The settings or the hosts file have an error."
            directory = _report_files.directory_of(report_settings)
            _notify.notify(directory, url, _alerts.failed_check(reason), _invocation.terminal())


def _raw_options(options: t.Iterable[str], variables: Variables) -> dict[str, t.Any]:
    """Return the unrendered variables that are named in `options`.

    If Ansible has truncated a value of `-e` at a space, the full value is restored.
    """
    values = {name: variables[name] for name in options if name in variables}
    for name, full_value in _settings.truncated_extra_vars(context.CLIARGS.get("extra_vars") or ())[0].items():
        # A later -e may have set another value. Secrets are excluded, because roles read them directly.
        if full_value.startswith(f"{values.get(name)} ") and not _role_options.options("orchestrator").get(
            name, {}
        ).get("no_log"):
            values[name] = full_value
    return values


def plan_to_follow(settings: Settings) -> SavedPlan | None:
    """Return the saved plan that `p2p_plan` refers to, or None if it is not set. Raises PlanFileError."""
    path = settings["p2p_plan"]
    if not path:
        return None
    try:
        return _plan_file.read(_regular_file.read(path), path)
    except OSError as exc:
        raise _plan_file.PlanFileError(
            f"p2p_plan: {path} can't be read ({exc.strerror}); "
            f"use the plan.json of a report, or {_plan_file.NEW_PLAN_ADVICE}"
        ) from exc


def build_saved_plan(setup: RunSetup, run_plan: RunPlan, observed: t.Mapping[str, ObserveResult]) -> SavedPlan:
    """Return the content of `plan.json` for this run."""
    directory = _report_files.directory_of(setup["settings"])
    measured = _report_files.measured_restarts(directory, setup["run"]["id"]) if run_plan["waves"] else {}
    return _plan_file.build(run_plan, observed, setup, measured)


def report_of(settings: Settings, run_id: str) -> Report:
    """Return the report of the run that a wait for jobs continues. Raises AnsibleActionFail."""
    directory = _report_files.directory_of(settings)
    report = _report_files.read(directory, run_id)
    if report is None:
        raise AnsibleActionFail(f"The report of the run {run_id} is no longer in {directory}, so the wait has ended.")
    return report


def hosts_file_path(action: ActionBase, task_vars: Variables) -> str:
    """Return the path of the operator's hosts file. Raises AnsibleActionFail."""
    path = action._templar.template(task_vars.get("p2p_hosts_file") or "")
    if not path:
        raise AnsibleActionFail(
            "p2p_hosts_file is not set. Use an inventory of the plugin ringrift.p2p.distributed_hosts, such as "
            "inventory/p2p.yml, or set it to the path of the cluster's distributed_hosts.yaml."
        )
    return str(_settings.to_builtin(path))


def rendered_variable(action: ActionBase, state: RunState, hosts: t.Iterable[str], name: str) -> dict[str, object]:
    """Return the rendered value of one setting for each host that has it."""
    variables = {host: state.variables_of(host) for host in hosts}
    return {
        host: _settings.to_builtin(Templar(loader=action._loader, variables=host_vars).template(host_vars[name]))
        for host, host_vars in variables.items()
        if host_vars.get(name) is not None
    }


class NodeSettingsReader:
    """Reads the operator's settings for a node, and renders them with that node's variables."""

    def __init__(self, action: ActionBase, task_vars: Variables) -> None:
        self._task, self._loader = action._task, action._loader
        hostvars = task_vars["hostvars"]
        self._inventory, self._manager = hostvars._inventory, hostvars._variable_manager
        self._skips_restarts = "restart" in _repair_tags(task_vars).skip

    def __call__(
        self, name: str, cluster: Cluster, observation: Observation, node_plan: NodePlan
    ) -> tuple[dict[str, object], list[str]]:
        """Return the values of the options of the node's roles, and their validation errors."""
        # Resolve variables as a task on that host would, including those of the play, the block and the role.
        variables = self._manager.get_vars(
            play=self._task.play, host=self._inventory.get_host(name), task=self._task, include_hostvars=False
        )
        values = _raw_options(_role_options.variables_of(cluster["hosts"][name]["provider"]), variables)
        render_errors = []
        templar = Templar(loader=self._loader, variables=variables)
        templates = {option: value for option, value in values.items() if templar.is_template(value)}
        if templates:
            context = {"p2p_observation": observation, "p2p_node": node_plan, "p2p_cluster": cluster}
            templar = Templar(loader=self._loader, variables={**variables, **context})
        for option, value in templates.items():
            try:
                values[option] = templar.template(value)
            except AnsibleError as exc:
                render_errors.append(f"{option} can't be rendered: {exc}")
                del values[option]
        if self._skips_restarts:
            values["orchestrator_restart"] = False
        valid, validation_errors = _settings.validate(_node_options(), values)
        return valid, render_errors + validation_errors
