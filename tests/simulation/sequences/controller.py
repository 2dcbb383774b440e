# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the collection's playbooks on a simulated cluster, without Ansible's processes and connections.

The task files, the action plugins and the modules are real. This file stands in for Ansible's linear strategy, and
knows just the keywords that the playbooks use. Nodes that Ansible prepares side by side take turns here.
"""

from __future__ import annotations

import base64
import contextlib
import copy
import functools
import importlib
import json
import multiprocessing
import os
import pathlib
import shutil
import types
import typing as t

import jinja2
import yaml
from ansible import context
from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display
from ansible_collections.ringrift.p2p.plugins.action import node_info, restart_lease
from ansible_collections.ringrift.p2p.plugins.module_utils._service.run_check import RunCheck
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _module_action
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._tasks import traits
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _node_code
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _schedule_trial, _schedulers
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import _clone, _local_mac
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _tags, _task_context
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.resume import _later_runs
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import FOLDER, MAC, NODES, replaced
from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import NotSimulated

ROOT = pathlib.Path(__file__).resolve().parents[3]
PLUGINS = "ansible_collections.ringrift.p2p.plugins"
# All other settings have their defaults. These only shorten waits that end in a timeout.
SETTINGS = {"p2p_evidence": False, "p2p_timeout": 60, "p2p_busy_wait": 60, "p2p_join_timeout": 60}
IGNORED = {"name", "tags", "become", "connection", "diff", "throttle", "timeout", "ignore_unreachable", "changed_when"}
KEYWORDS = {
    "when",
    "vars",
    "run_once",
    "register",
    "loop",
    "loop_control",
    "delegate_to",
    "ignore_errors",
    "check_mode",
    "until",
    "retries",
    "delay",
}
OMIT = object()


@functools.cache
def parse_yaml(text):
    return yaml.load(text, yaml.CSafeLoader)


@functools.cache
def load(path):
    return parse_yaml((ROOT / path).read_text(encoding="utf-8"))


class Template(str):
    """The value of a variable that is rendered when it is used."""


class _Context(jinja2.runtime.Context):
    def resolve_or_missing(self, key):
        value = super().resolve_or_missing(key)
        return render(str(value), self.parent) if isinstance(value, Template) else value


JINJA = jinja2.Environment(undefined=type("Undefined", (jinja2.ChainableUndefined, jinja2.StrictUndefined), {}))
JINJA.context_class = _Context
JINJA.tests["unreachable"] = lambda result: bool(result.get("unreachable"))
JINJA.tests["failed"] = lambda result: bool(result.get("failed"))
JINJA.filters.update(
    mandatory=lambda value, _message: value,
    expanduser=os.path.expanduser,
    ternary=lambda condition, yes, no: yes if condition else no,
    dict2items=lambda mapping: [{"key": key, "value": value} for key, value in mapping.items()],
)
expression = functools.cache(lambda text: JINJA.compile_expression(text, undefined_to_none=False))


def render(value, variables):
    if isinstance(value, dict):
        items = ((render(key, variables), render(item, variables)) for key, item in value.items())
        return {key: item for key, item in items if item is not OMIT}
    if not (isinstance(value, str) and "{{" in value):
        return value
    if value.count("{{") == 1 and value.startswith("{{") and value.endswith("}}"):
        return expression(value[2:-2])(variables)
    return JINJA.from_string(value).render(variables)


def _as_list(value):
    return value if isinstance(value, list) else [value]


def _as_variables(values):
    return {name: Template(value) if isinstance(value, str) else value for name, value in values.items()}


class Command(t.NamedTuple):
    """A command line of `ansible-playbook`."""

    playbook: str
    variables: t.Mapping[str, object] = types.MappingProxyType({})
    limit: tuple[str, ...] = ()
    tags: tuple[str, ...] = ()
    skip_tags: tuple[str, ...] = ()
    check: bool = False
    # The folder of the playbook, if it is given by its path.
    folder: str | None = None


class Cancelled(BaseException):
    """The operator has pressed Ctrl-C."""


class TaskFailed(Exception):
    """A task has failed, and its errors are not ignored. The argument is its result."""


class ModuleExit(BaseException):
    """A module has finished. The argument is its result."""


class Task(types.SimpleNamespace):
    def copy(self, exclude_tasks):
        return copy.copy(self)


class HostVars(dict):
    """Ansible's `hostvars`. It also is the inventory and the variable manager of a run."""

    def __init__(self, run, variables):
        super().__init__(variables)
        self._inventory = self._variable_manager = self
        self.raw_get, self.get_host = self.__getitem__, str
        self.get_vars = lambda host, task, **_others: run.variables(host, task.play.vars)


class Run:
    """One run of a playbook. `cancel_in` is a module, how many of its calls pass first, and seconds into the next."""

    def __init__(self, cluster, command, cancel_in=None):
        self.cluster, self.command, self.cancel_in = cluster, command, cancel_in
        self.cancelled_at, self.calls, self.output, self.failed = None, [], [], False
        # The plans that the run has printed before its work.
        self.plan_lines = []
        # The runs that its wait for jobs has started.
        self.later_runs = []
        # Without members, the first play lets the controller stand in.
        members = list(NODES) or ["localhost"]
        self.hosts = [name for name in members if name in (command.limit or members)]
        self.reports = cluster.folder / "reports"
        common = {**SETTINGS, "p2p_hosts_file": str(cluster.hosts_file), "p2p_path": FOLDER, "p2p_port": 8770}
        if traits(command.playbook).has_long_wait:
            del common["p2p_busy_wait"]
        settings_file = cluster.folder / "group_vars" / "p2p.yml"
        common.update(parse_yaml(settings_file.read_text()) or {} if settings_file.exists() else {})
        common.update(p2p_reports_directory=str(self.reports), p2p_lease_path=str(cluster.folder / "lease"))
        common.update(p2p_networks_directory=str(cluster.folder / "networks"))
        common.update(ansible_run_tags=command.tags or ("all",), ansible_skip_tags=command.skip_tags)
        common.update(ansible_check_mode=command.check, ansible_limit=",".join(command.limit), **command.variables)
        if MAC in command.limit:
            # The lookup `run_hosts` does this.
            common["__p2p_limited_to"], self.hosts = list(command.limit), self.hosts or list(NODES)
        self.hostvars = HostVars(self, {name: {**common, "inventory_hostname": name} for name in members})
        self.defaults = dict(load("roles/p2p/defaults/main.yml"))
        self.defaults.update(omit=OMIT, hostvars=self.hostvars, groups={"p2p": members, "all": [*members, MAC]})
        self.defaults.update(ansible_play_batch=self.hosts, ansible_play_hosts_all=self.hosts)
        self.loader, self.play, self.active = DataLoader(), None, []

    def execute(self):
        """Run the playbook, and return this run. `report` is None if it has written none."""
        earlier, self.id = os.path.realpath(self.reports / "latest"), f"run-{self.cluster.now}"
        with replaced(self._replacements()):
            try:
                self._playbook(f"{self.command.playbook}.yml", {})
            except (TaskFailed, Cancelled) as error:
                self.failed, self.error = True, error
        latest = os.path.realpath(self.reports / "latest")
        path = pathlib.Path(latest, "report.json")
        self.report = json.loads(path.read_text()) if latest != earlier and path.exists() else None
        return self

    def variables(self, host, scope):
        return {**self.defaults, **scope, **self.hostvars[host]}

    # --- plays and tasks ---

    def _playbook(self, name, inherited):
        for play in load(f"playbooks/{name}"):
            scope = {**play.get("vars", {}), **inherited}
            if "ansible.builtin.import_playbook" in play:
                self._playbook(play["ansible.builtin.import_playbook"], scope)
            elif play["hosts"] != "localhost:all":
                self.play, self.active = types.SimpleNamespace(vars=scope), list(self.hosts)
                self._tasks(play["tasks"], self.hosts, scope)

    def _file(self, action, value, host, scope):
        """Return the path of the file that a task imports or includes, and the scope of its tasks."""
        if action.endswith("_tasks"):
            return f"roles/{scope['role_name']}/tasks/{value}", scope
        role = render(value["name"], self.variables(host, scope)).rpartition(".")[2]
        has_variables = (ROOT / "roles" / role / "vars").exists()
        variables = _as_variables(load(f"roles/{role}/vars/main.yml")) if has_variables else {}
        return f"roles/{role}/tasks/{value['tasks_from']}.yml", {**scope, **variables, "role_name": role}

    def _tasks(self, tasks, hosts, scope, when=(), run_once=False):
        """Run tasks on hosts. A block or an import passes its conditions and `run_once` on to them."""
        for task in tasks:
            conditions, once = [*when, *_as_list(task.get("when", []))], run_once or task.get("run_once", False)
            variables = {**scope, **_as_variables(task.get("vars", {}))}
            (action,) = task.keys() - IGNORED - KEYWORDS - {"rescue"}
            name, value = action.rpartition(".")[2], task[action]
            if name == "block":
                try:
                    self._tasks(value, hosts, variables, conditions, once)
                except TaskFailed as error:
                    if "rescue" not in task:
                        raise
                    self._tasks(
                        task["rescue"], hosts, {**variables, "ansible_failed_result": error.args[0]}, conditions
                    )
            elif name in ("import_tasks", "import_role"):
                path, variables = self._file(action, value, hosts[0], variables)
                self._tasks(load(path), hosts, variables, conditions, once)
            else:
                chosen = [host for host in hosts if host in self.active][: 1 if once else None]
                step = self._include if "include_" in name else self._repeat if "until" in task else self._task
                step({**task, "when": conditions, "run_once": once}, action, chosen, variables)

    def _items(self, task, host, scope):
        """Return the scope of each item of the task's loop whose conditions hold, or None if it is skipped."""
        name = task.get("loop_control", {}).get("loop_var", "item")
        try:
            items = render(task["loop"], self.variables(host, scope)) if "loop" in task else None
            scopes = [scope] if items is None else [{**scope, name: item} for item in items]
        except jinja2.UndefinedError:
            # Ansible only reports this if the conditions hold.
            scopes = [None]
        chosen = [
            item
            for item in scopes
            if all(expression(text)(self.variables(host, item or scope)) for text in task["when"])
        ]
        if None in chosen:
            raise NotSimulated(f"the loop of {task['name']!r} is undefined")
        return chosen

    def _include(self, task, action, hosts, scope):
        items = {host: self._items(task, host, scope) for host in hosts}
        included = {}
        for host in hosts:
            for number, item in enumerate(items[host]):
                path, file_scope = self._file(action, task[action], host, item)
                included.setdefault((number, path), (file_scope, []))[1].append(host)
        for (_number, path), (file_scope, file_hosts) in included.items():
            self._tasks(load(path), file_hosts, file_scope)

    def _repeat(self, task, action, hosts, scope):
        """Run a task until its condition holds. The hosts take turns, where Ansible would have a process for each."""
        self._task(task, action, hosts, scope)
        while hosts := [host for host in hosts if not expression(task["until"])(self.variables(host, scope))]:
            self.cluster.sleep(task["delay"])
            self._task(task, action, hosts, scope)

    def _later_run(self, command):
        """Stand in for another process of `ansible-playbook`."""
        self.cluster.sleep(1)
        self.later_runs.append(Run(self.cluster, command).execute())
        return ""

    def _repeat_command(self, names, variables):
        return self._later_run(
            self.command._replace(limit=tuple(names), variables={**self.command.variables, **variables})
        )

    def _task(self, task, action, hosts, scope):
        failure = None
        for host in hosts:
            targets = self.hosts if task["run_once"] else [host]
            items = self._items(task, host, scope)
            results = [self._action(task, action, host, self.variables(host, item), targets) for item in items]
            result = results[0] if results else {"changed": False, "skipped": True}
            if "loop" in task:
                result = {key: any(result.get(key) for result in results) for key in ("changed", "failed")}
                result["results"] = [{**result, "item": item["item"]} for result, item in zip(results, items)]
            self.plan_lines += result.get("plan_lines", ())
            for target in targets if "register" in task else ():
                self.hostvars[target].update(self._registered(task["register"], result, host, scope))
            failure = result if result.get("failed") and not task.get("ignore_errors") else failure
        if failure:
            raise TaskFailed(failure)

    def _registered(self, register, result, host, scope):
        """Return the variables that a task registers: its result under one name, or the values of a mapping."""
        if isinstance(register, str):
            return {register: result}
        variables = {**self.variables(host, scope), "_task": {"result": result}}
        return {name: expression(text)(variables) for name, text in register.items()}

    def _action(self, task, action, host, variables, targets):
        arguments = render(task[action] or {}, variables)
        name = action.rpartition(".")[2]
        if name == "meta":
            self.active = [other for other in self.active if other != host and arguments == "end_host"]
        elif name == "set_fact":
            for target in targets:
                self.hostvars[target].update(arguments)
        elif name == "debug":
            self.output += _as_list(arguments["msg"])
        elif name == "assert":
            holds = all(expression(text)(variables) for text in _as_list(arguments["that"]))
            return {"failed": False} if holds else {"failed": True, "msg": arguments.get("fail_msg")}
        elif name == "file":
            with self.cluster.confined_to(self.cluster.machines[host]):
                shutil.rmtree(arguments["path"], ignore_errors=True)
        elif name == "slurp":
            path = f"{self.cluster.folder}/{render(task['delegate_to'], variables)}{arguments['src']}"
            return {"content": base64.b64encode(pathlib.Path(path).read_bytes()).decode()}
        elif name == "copy":
            if not self.command.check:
                shutil.copyfile(arguments["src"], arguments["dest"])
        else:
            delegate = render(task.get("delegate_to"), variables)
            fields = {"action": action, "args": arguments, "delegate_to": delegate, "play": self.play}
            fields.update(check_mode=task.get("check_mode", self.command.check), get_play=lambda: self.play)
            fields.update(tags=_tags.task_tags(_tags.Tags.of(variables), True), node=delegate or host)
            templar = types.SimpleNamespace(template=lambda value: render(value, variables))
            try:
                plugin = self._plugin(action, Task(**fields, diff=False, module_defaults=[]), templar)
                return {"changed": False, "failed": False, **plugin.run(task_vars=variables)}
            except AnsibleConnectionFailure as error:
                return {"changed": False, "unreachable": True, "msg": str(error)}
            except AnsibleError as error:
                return {"changed": False, "failed": True, "msg": str(error)}
        return {"changed": False}

    def _plugin(self, name, task, templar, **_others):
        plugin_class = importlib.import_module(f"{PLUGINS}.action.{name.rpartition('.')[2]}").ActionModule
        loaders = types.SimpleNamespace(action_loader=types.SimpleNamespace(get=self._plugin))
        loaders.module_loader = types.SimpleNamespace(add_directory=lambda _folder: None)
        connection, context = types.SimpleNamespace(transport="simulated"), types.SimpleNamespace(remote_addr=task.node)
        return plugin_class(task, connection, context, self.loader, templar, loaders)

    # --- modules ---

    def is_cancelled(self):
        return self.cancelled_at is not None and self.cluster.now >= self.cancelled_at

    def _module(self, task, arguments):
        name = task.action.rpartition(".")[2].replace("observe", "node_info")
        module = importlib.import_module(f"{PLUGINS}.modules.{name}")
        if self.is_cancelled():
            raise Cancelled
        if task.node in self.cluster.without_ssh:
            raise AnsibleConnectionFailure("ssh: connect to host port 22: Connection timed out")
        if error := self.cluster.ssh_error(task.node):
            raise AnsibleConnectionFailure(error)
        if self.cancel_in and (name, sum(call[1] == name for call in self.calls)) == self.cancel_in[:2]:
            self.cancelled_at = self.cluster.now + self.cancel_in[2]
        is_direct = "entry_point" in arguments
        arguments = json.loads(json.dumps(arguments["parameters"] if is_direct else arguments))

        def begin(instance, argument_spec, **_others):
            # The action of a direct call has validated the options, which has set the omitted ones to None.
            optional = {key for key, option in argument_spec.items() if is_direct and "default" not in option}
            given = {key: value for key, value in arguments.items() if value is not None or key not in optional}
            validated = ArgumentSpecValidator(argument_spec).validate(given)
            assert not validated.error_messages, validated.error_messages
            instance.params, instance.check_mode = validated.validated_parameters, task.check_mode

        result = None
        try:
            machine = self.cluster.machines.get(task.node)
            with self.cluster.confined_to(machine), replaced([(AnsibleModule, "__init__", begin)]):
                module.main()
        except ModuleExit as finished:
            result = json.loads(json.dumps(finished.args[0]))
        except Exception as error:
            # Actions report any exception as the failure of a node.
            raise NotSimulated(f"the module {name} has crashed on {task.node}") from error
        if result is None:
            raise NotSimulated(f"the module {name} has returned without a result on {task.node}")
        self.calls.append((task.node, name, result))
        if self.is_cancelled():
            raise Cancelled
        return result

    def _replacements(self):
        def finish(_module, msg=None, **result):
            raise ModuleExit({**result, "failed": True, "msg": msg} if msg else result)

        def create_action(plugin, *arguments, create=ActionBase.__init__):
            create(plugin, *arguments)
            # Ansible ignores this argument.
            plugin._shared_loader_obj = arguments[-1]

        def execute_module(plugin, module_args, **_others):
            return self._module(plugin._task, module_args)

        holder = {"run_id": self.id, "user": "operator", "controller": "controller", "machine_id": "controller"}
        holder.update(boot_id="1", pid_namespace="1", pid=2, pid_start=1)
        extra_vars = [json.dumps(dict(self.command.variables))] if self.command.variables else []
        name, folder, crontab = self.command.playbook, self.command.folder, self.cluster.folder / "crontab"
        playbook = f"ringrift.p2p.{name}" if folder is None else f"{folder}/{name}.yml"
        return [
            *(self.cluster.mac.replacements() if self.cluster.mac else ()),
            (
                _local_mac,
                "_has_own_address",
                lambda _host, **_: bool(self.cluster.mac and self.cluster.mac.is_controller),
            ),
            (context, "CLIARGS", {"args": [playbook], "extra_vars": extra_vars}),
            (_later_runs, "repeat", self._repeat_command),
            (_later_runs, "diagnose", lambda: self._later_run(Command("diagnose", limit=self.command.limit))),
            (_schedulers, "read_crontab", lambda: crontab.read_text() if crontab.exists() else ""),
            (_schedulers, "write_crontab", crontab.write_text),
            (_schedule_trial, "run", lambda _controller, command: self.cluster.try_schedule(command)),
            (_clone, "_on_remote", lambda _clone, _repository, name: self.cluster.remote_commit(name)),
            (_task_context, "load_extra_vars", lambda _loader: self.command.variables),
            *((Display, name, lambda *_, **__: None) for name in ("display", "warning", "v")),
            *((AnsibleModule, name, finish) for name in ("exit_json", "fail_json")),
            *((ActionBase, name, lambda *_, **__: {}) for name in ("run", "cleanup")),
            (ActionBase, "__init__", create_action),
            (ActionBase, "_execute_module", execute_module),
            (ActionBase, "_low_level_execute_command", lambda *_: {"rc": 1}),
            (node_info, "limit_resources", lambda *_: contextlib.nullcontext()),
            (RunCheck, "survive_hangup", lambda _check: None),
            (RunCheck, "_is_disconnected", lambda _check: self.is_cancelled()),
            # Runs never overlap, so the holder of any other lease has exited.
            (multiprocessing, "parent_process", lambda: types.SimpleNamespace(pid=os.getppid())),
            (restart_lease, "identity", lambda _pid, _run_id: holder),
            (restart_lease, "proven_dead", lambda _holder, _own: True),
            # These two only save time.
            (_module_action, "yaml_load", parse_yaml),
            (_node_code, "undo", lambda: b"the simulation calls the hooks directly"),
        ]
