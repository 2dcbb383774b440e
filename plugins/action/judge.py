# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Judges the cluster. Documented in the module of the same name."""

from __future__ import annotations

import contextlib
import hashlib
import os
import typing as t

from ansible.errors import AnsibleActionFail

from ..module_utils._node import files
from ..plugin_utils._base import _regular_file, _text
from ..plugin_utils._base._data import as_data
from ..plugin_utils._base._module_action import Result, Variables
from ..plugin_utils._base._results import ConfigResult, ObserveResult
from ..plugin_utils._base._settings import Settings
from ..plugin_utils._node_files import _source_release, _update
from ..plugin_utils._node_files._shapes import NodeSettings
from ..plugin_utils._node_files._source_tree import Packed
from ..plugin_utils._observation import _contacts
from ..plugin_utils._report import _console, _plan_words, _premises, _report_files
from ..plugin_utils._report._run_shapes import Judgement
from ..plugin_utils._run import (
    _controller,
    _early_start,
    _ending,
    _inputs,
    _judgement,
    _questions,
    _recovery,
    _rollback,
    _secrets_file,
    _waves,
)

OPTIONS = {
    "observed": {"type": "str", "default": "p2p_observed"},
    "rollback": {"type": "bool", "default": False},
    "recover": {"type": "bool", "default": False},
    "all_files": {"type": "bool", "default": False},
    "early": {"type": "bool", "default": False},
}


class _MoreInputs(t.TypedDict, total=False):
    """The fields of `_judgement.Inputs` that depend on the kind of run."""

    early: bool
    recovering: bool
    previews: t.Mapping[str, ConfigResult]
    last: bool
    selected: t.Sequence[str] | None
    not_started: t.Mapping[str, str]
    busy: t.Mapping[str, str]


def release_finder() -> t.Callable[[NodeSettings], Packed]:
    """A function that returns the release for a node's options. Equal options of several nodes are looked up once."""
    releases: dict[str, Packed] = {}

    def find(own: NodeSettings) -> Packed:
        wanted: _source_release.Settings = {
            "repository": own["repository"],
            "revision": own["revision"],
            "key_file": own["repository_key_file"],
            "path": own["local_path"],
            "shared": own["shared_paths"],
            "verify_tag": own["verify_tag"],
        }
        key = repr((own["source"], wanted))
        if key not in releases:
            releases[key] = _source_release.release(own["source"], wanted, own["cache_dir"])
        return releases[key]

    return find


def _digest(path: str) -> str | None:
    """The digest of a file. None if it can't be read."""
    try:
        return files.sha256(path)
    except OSError:
        return None


class ActionModule(_controller.RunAction):
    """Judges the observations of all nodes together, once for the whole play."""

    def answer(self, task_vars: Variables) -> Result:
        try:
            return self._judged(task_vars)
        except Exception as exc:  # the report shows it, and the run changes nothing
            observed = _controller.first_look(task_vars)
            unjudged = _judgement.without_judgement(*self._members_and_voters(task_vars), observed)
            early = _controller.early_judgement(task_vars)
            if early:
                # The run holds leases, and has work to end.
                unjudged = {**_early_start.merged(early, _early_start.without_early(early, early)), "early": []}
            return {**as_data(unjudged), "failed": True, "msg": str(exc)}

    def _members_and_voters(self, task_vars: Variables) -> tuple[list[str], list[str]]:
        """Return the nodes for the report of a failed evaluation. It includes those that `p2p_gone` did not remove."""
        setup = _controller.setup(task_vars)
        if setup["settings"]["p2p_gone"]:
            with contextlib.suppress(OSError, _inputs.RunError):
                source = _controller.hosts_file(self, task_vars)
                cluster = _inputs.read_cluster(_regular_file.read(source), source, setup["settings"])
                members = _inputs.members(cluster)
                return members, [name for name in cluster["voters"] if name in members]
        return setup["expected"], setup["voters"]

    def _judged(self, task_vars: Variables) -> Result:
        _validation, arguments = self.validate_argument_spec(OPTIONS)
        look = _Look(self, task_vars, arguments["observed"], arguments["all_files"])
        if arguments["early"]:
            judgement, lines = look.early_start()
        elif arguments["rollback"]:
            judgement, lines = look.rollback()
        elif arguments["recover"]:
            judgement, lines = look.recovery()
        elif look.is_first:
            judgement, lines = look.repair()
        else:
            judgement, lines = look.result(), []
        shown = {"plan_lines": lines, "lines": _console.judgement_lines(judgement["before"]) + lines}
        # The result contains text of the operator's file, which must not be rendered as a template.
        return {**as_data(judgement), **shown, "changed": False, "_ansible_verbose_override": True}


class _Look:
    """A look at the cluster. Each kind of run judges it in its own way, and has its own plan in lines."""

    def __init__(self, action: ActionModule, task_vars: Variables, register: str, all_files: bool) -> None:
        """`register`: the variable with what each node reported."""
        self.action, self.task_vars, self.all_files = action, task_vars, all_files
        self.is_first, self.setup = register == "p2p_observed", _controller.setup(task_vars)
        self.variables = _controller.host_variables(task_vars, self.setup["scope"])
        observed = {name: t.cast(ObserveResult, own.get(register) or {}) for name, own in self.variables.items()}
        observed = _questions.with_asked_voters(observed, _controller.voters_asked(task_vars))
        observed = _contacts.with_contacts(observed, self.setup["voters"], _controller.connected_before(task_vars))
        self.observed = _questions.with_watch(observed, _controller.cluster_watched(task_vars))
        self.source = _controller.hosts_file(action, task_vars)
        self.text = _regular_file.read(self.source)
        self.digest = hashlib.sha256(self.text).hexdigest()

    def repair(self) -> tuple[Judgement, list[str]]:
        """What a run does that repairs the cluster."""
        judgement, early = self._judge(), _controller.early_judgement(self.task_vars)
        if not early:
            return self._with_plan(judgement)
        rest = _early_start.without_early(judgement, early)
        lines = self._with_plan(rest)[1] if rest["touched"] or rest["edits"] else []
        return _early_start.merged(early, rest), lines

    def early_start(self) -> tuple[Judgement, list[str]]:
        """What such a run does while it still listens."""
        judgement = _early_start.only_early(self._judge(early=True))
        return judgement, [f"to do    start {_text.names(judgement['early'])}, and listen for the others meanwhile"]

    def recovery(self) -> tuple[Judgement, list[str]]:
        """The same after the voters have lost their majority, with a new list of voters."""
        setup, settings = self.setup, self.setup["settings"]
        recovery = _recovery.recover(
            self.text, self.source, settings, setup["scope"], self.observed, setup["lost_long"]
        )
        # The recovered file already leaves out the nodes that are gone.
        judgement = self._judge(recovery.content, {**settings, "p2p_gone": []}, recovering=True)
        judgement, lines = self._with_plan(_recovery.with_new_voters(judgement, recovery))
        return judgement, recovery.lines + lines

    def rollback(self) -> tuple[Judgement, list[str]]:
        """What a rollback does."""
        settings, asked = self.setup["settings"], self.setup["settings"]["p2p_run"] or ""
        if settings["p2p_plan"]:
            raise AnsibleActionFail("a rollback follows no plan: run it without p2p_plan")
        acted = _report_files.acted_runs(_report_files.directory_of(settings), self.setup["run"]["id"], asked)
        previews = {name: own.get("p2p_rollback_foreseen") or {} for name, own in self.variables.items()}
        limited = bool(self.task_vars.get("ansible_limit"))
        undo = _rollback.what_to_undo(previews, acted, asked, limited, self.digest, _digest)
        return _rollback.with_undo(self._judge(previews=undo.previews), undo)

    def result(self) -> Judgement:
        """What a run has reached, at its end."""
        before = _controller.judgement(self.task_vars)
        variables = _controller.host_variables(self.task_vars, before["touched"])
        judgement = self._judge(
            last=True,
            selected=before.get("selected"),
            not_started=_waves.not_started(before, variables),
            busy=_waves.skipped_for_jobs(before, variables),
        )
        waited = _controller.registered(self.task_vars).get("p2p_waited") or {}
        judgement["look_again"] = _ending.needs_another_look(judgement["before"]["state"], waited)
        return judgement

    def _judge(
        self, text: bytes | None = None, settings: Settings | None = None, **more: t.Unpack[_MoreInputs]
    ) -> Judgement:
        """The judgement. `text`, `settings`: in place of the run's own. `more`: further `_judgement.Inputs`."""
        action, task_vars, setup = self.action, self.task_vars, self.setup
        outside = [name for name in setup["expected"] if name not in self.variables and name in task_vars["hostvars"]]
        everyone = {**self.variables, **_controller.host_variables(task_vars, outside)}
        asked = _controller.voters_asked(task_vars)
        seen = _judgement.Inputs(
            self.observed,
            outside=_questions.views_outside(setup, self.observed, asked),
            seen_lately=setup["seen_lately"],
            lost_long=setup["lost_long"],
            maintenance=_controller.values_of_hosts(action, everyone, "p2p_maintenance"),
            # Decided once per run, so that all nodes get the same revision.
            updates=_update.agreed_revisions(
                {name: own.get("p2p_observed") or {} for name, own in self.variables.items()}
            ),
            leaders=_controller.leaders_watched(task_vars),
            saved=(self.digest, os.stat(self.source).st_mtime),
            check_mode=action._task.check_mode,
            all_files=self.all_files,
            **more,
        )
        find_release = release_finder()

        def judge(made_secrets: t.Mapping[str, str]) -> Judgement:
            given = _controller.NodeSettings(action, task_vars, made_secrets)
            return _judgement.judge(
                text or self.text, self.source, settings or setup["settings"], setup["scope"], seen, given, find_release
            )

        acts = not (
            action._task.check_mode
            or _controller.registered(task_vars).get("p2p_diagnose_only")
            or seen.previews is not None
        )
        file = _secrets_file.SecretsFile(setup["settings"], self.source, action._loader)
        return _secrets_file.judge_with_secrets(file, setup, self.observed, judge, self.is_first, acts)

    def _with_plan(self, judgement: Judgement) -> tuple[Judgement, list[str]]:
        """The judgement and the plan in lines. If a plan that the run follows no longer applies, there is no work."""
        followed = _controller.plan_to_follow(self.setup["settings"])
        if not (followed or judgement["act"] or judgement["refused"]):
            return judgement, []
        plan = _controller.plan(self.setup, judgement, self.observed)
        moved = _premises.differences(followed["premises"], plan["premises"]) if followed else []
        if followed and moved:
            return _judgement.with_outdated_plan(judgement, followed, moved), []
        lines = [f"follows  the plan {followed['id']}: nothing that it depends on has changed"] if followed else []
        lines += [
            *_plan_words.lines(plan),
            *(f"remains  {item}. This run cannot fix that and will not wait for it." for item in judgement["unsolved"]),
            *_plan_words.dropped_settings(judgement),
            *_plan_words.gossip_warning(judgement, self.observed, self.setup),
        ]
        return judgement, lines
