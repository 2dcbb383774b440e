# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides how a run continues. Documented in the module of the same name."""

from __future__ import annotations

import time
import typing as t

from ..module_utils._cluster.view import View
from ..plugin_utils._base import _changes, _regular_file
from ..plugin_utils._base._module_action import Result, Variables
from ..plugin_utils._base._results import ObserveResult
from ..plugin_utils._diagnosis import _state
from ..plugin_utils._observation import _contacts
from ..plugin_utils._report._run_shapes import Judgement, Setup
from ..plugin_utils._run import (
    _controller,
    _early_start,
    _ending,
    _inputs,
    _leases,
    _listening,
    _pause,
    _questions,
    _waves,
)
from ..plugin_utils._run._controller import registered
from ..plugin_utils._run._shapes import Wave

CHOICES = ["unheard", "leaders", "pause", "leases", "wave", "end", "paused", "resumed"]


class ActionModule(_controller.RunAction):
    """Passes what earlier tasks registered to the functions that decide."""

    def answer(self, task_vars: Variables) -> Result:
        _validation, arguments = self.validate_argument_spec(
            {"what": {"type": "str", "choices": CHOICES, "required": True}}
        )
        if arguments["what"] in ("unheard", "leaders"):
            decided = getattr(self, f"_{arguments['what']}")(task_vars)
        elif arguments["what"] in ("paused", "resumed"):
            decided = self._counted(arguments["what"], task_vars)
        else:
            decided = getattr(self, f"_{arguments['what']}")(_controller.judgement(task_vars), task_vars)
        return {"changed": False, **decided}

    def _unheard(self, task_vars: Variables) -> Result:
        setup, observed = registered(task_vars)["p2p_begun"], self._observed(task_vars)
        views = self._views(setup, observed)
        expected, last = _controller.waited_for(task_vars), _controller.at_end(task_vars)
        unheard = _listening.unheard(setup, observed, views, expected, last)
        settled = self._leaders_known(setup, observed, task_vars)
        watch = None
        if unheard or (len(_listening.claiming(views)) > 1 and not settled):
            source = _controller.hosts_file(self, task_vars)
            text = _regular_file.read(source)
            watch = _listening.cluster_watch(text, source, setup, observed, views, unheard, last, settled)
        # Listening asks those again that accept connections and don't answer.
        mute = {name for name in unheard if views.get(name)} if watch else set()
        known = _state.answering(views).keys() | mute
        voters = [name for name in setup["voters_outside"] if name in expected and name not in known]
        doubt = not settled and _questions.leader_in_doubt(setup, views)
        other_kind = (
            self._task.check_mode
            or registered(task_vars).get("p2p_rolling_back")
            or registered(task_vars).get("p2p_recovering")
        )
        repairs = bool(task_vars.get("__p2p_repair_follows")) and not other_kind
        return {
            "open": bool(voters or watch or doubt),
            "voters": voters,
            "watch": watch or {},
            "start_early": repairs and _early_start.is_worthwhile(setup, observed, watch),
        }

    def _leaders(self, task_vars: Variables) -> Result:
        setup = registered(task_vars)["p2p_begun"]
        asked = _controller.voters_asked(task_vars)
        observed = _questions.with_watch(self._observed(task_vars, asked), _controller.cluster_watched(task_vars))
        views = self._views(setup, observed, asked)
        if self._leaders_known(setup, observed, task_vars) or not _questions.leader_in_doubt(setup, views):
            return {"in_doubt": False}
        source = _controller.hosts_file(self, task_vars)
        return {"in_doubt": True, **_questions.second_look(_regular_file.read(source), source, setup, views)}

    @staticmethod
    def _leaders_known(setup: Setup, observed: t.Mapping[str, ObserveResult], task_vars: Variables) -> bool:
        """Return whether the cause of a disagreement is known without watching the leaders again."""
        return _controller.leaders_stay(task_vars) or _questions.raft_explains_leaders(setup, observed)

    @staticmethod
    def _observed(task_vars: Variables, asked: t.Sequence[ObserveResult] = ()) -> dict[str, ObserveResult]:
        """The latest result of observing each node, and of asking the voters outside the limit."""
        setup = registered(task_vars)["p2p_begun"]
        observed = {
            name: own.get("p2p_observed_again") or own.get("p2p_observed") or {}
            for name, own in _controller.host_variables(task_vars, setup["scope"]).items()
        }
        observed = _questions.with_asked_voters(observed, asked)
        return _contacts.with_contacts(observed, setup["voters"], _controller.connected_before(task_vars))

    @staticmethod
    def _views(
        setup: Setup, observed: t.Mapping[str, ObserveResult], asked: t.Sequence[ObserveResult] = ()
    ) -> dict[str, View | None]:
        """The view of each observed node, and what is known about the others."""
        outside = _questions.views_outside(setup, observed, asked)
        return {**outside, **_inputs.views(observed)}

    def _pause(self, judgement: Judgement, task_vars: Variables) -> Result:
        at_work = bool((registered(task_vars).get("p2p_lease") or {}).get("held")) and not self._task.check_mode
        setting = registered(task_vars)["p2p_begun"]["settings"]["p2p_paused"]
        refused = _pause.refusal(setting, registered(task_vars)["p2p_pauses"].get("results") or [], judgement, at_work)
        return {"refused": refused or "", "_ansible_verbose_always": bool(refused)}

    def _counted(self, state: str, task_vars: Variables) -> Result:
        setup = registered(task_vars)["p2p_begun"]
        known = [name for name in setup["voters"] if name in task_vars["hostvars"]]
        variables = _controller.host_variables(task_vars, known)
        answers = {name: variables.get(name, {}).get("p2p_pause_answer") for name in setup["voters"]}
        enough, sentence = _pause.outcome(state, answers, setup["settings"]["p2p_paused"])
        return {"failed": not enough, "msg": f"As it would be: {sentence}" if self._task.check_mode else sentence}

    def _leases(self, judgement: Judgement, task_vars: Variables) -> Result:
        taken = registered(task_vars)["p2p_lease_taken"]
        refused = _changes.reason(taken) if taken.get("failed") else None
        refused = refused or _leases.refusal(registered(task_vars)["p2p_leases"].get("results") or [], judgement)
        return {
            "refused": refused or "",
            "other_run": _leases.other_run([taken, *(registered(task_vars)["p2p_leases"].get("results") or [])]),
            "held": not refused,
            "run_id": taken.get("run_id"),
            "since": time.time(),
            "_ansible_verbose_always": bool(refused),
        }

    def _wave(self, judgement: Judgement, task_vars: Variables) -> Wave:
        return _waves.next_wave(
            judgement,
            registered(task_vars).get("p2p_wave"),
            _controller.host_variables(task_vars, judgement["touched"]),
            (registered(task_vars).get("p2p_lease") or {}).get("since"),
            time.time(),
            registered(task_vars)["p2p_begun"]["settings"],
            self._task.check_mode,
        )

    def _end(self, judgement: Judgement, task_vars: Variables) -> Result:
        held = bool((registered(task_vars).get("p2p_lease") or {}).get("held"))
        variables = _controller.host_variables(task_vars, judgement["touched"])
        out = {**_waves.not_started(judgement, variables), **_waves.skipped_for_jobs(judgement, variables)}
        at_work = _controller.host_variables(task_vars, judgement["at_work"])
        expected = [name for name in judgement["reachable"] if name not in out]
        waits = _ending.waits_for_cluster(judgement, variables)
        moves_leader = waits and judgement["moves_leader"]
        return {
            # A run that was refused before it changed anything needs no second observation.
            "look": registered(task_vars).get("p2p_stopped") is None
            or any(act["changed"] for act in _changes.acts(at_work)),
            "restore": _ending.rivals_to_restore(judgement, variables, held),
            "expected": expected,
            "awaited": _ending.awaited(
                judgement, variables, expected, bool(registered(task_vars).get("p2p_rolling_back"))
            ),
            "wait": waits,
            "followers": [name for name in expected if moves_leader and name != judgement["leader"]],
            "roll_back": _ending.files_to_roll_back(judgement, variables),
        }
