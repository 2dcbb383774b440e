# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the declared trainings with those on the nodes, and plan their starts, changes, moves and stops. Pure."""

import typing as t

from ....module_utils._node.model_copy import MIN_FREE_BYTES
from ..._base import _providers, _text
from ..._base._declarations import Declaration
from ..._base._name_matching import NameMatcher
from ..._desired._types import NodeSettings
from ..._facts import _services
from ..._findings import _catalogue, _findings
from ..._findings._advice import ObstacleName
from ..._findings._findings import Finding
from ..._records._training_types import TrainingPlan
from ..._records._types import RemainingReason
from . import _training_entry, _training_text
from ._desired_cluster import DesiredCluster
from ._survey import Survey
from ._training_holders import Holder, holders


def plan(survey: Survey, desired: DesiredCluster) -> tuple[TrainingPlan | None, list[Finding]]:
    """Return the work and the findings. A node's own findings say why a training that it has does not advance."""
    planner = _Planner(survey, desired)
    if not (planner.holders or planner.declared):
        return None, []
    planner.run()
    return planner.plan, planner.findings


class _Planner:
    def __init__(self, survey: Survey, desired: DesiredCluster) -> None:
        self.survey, self.desired, self.saved = survey, desired, survey.inputs.trainings
        self.checked = {**survey.inputs.others, **survey.reached}
        self.holders, self.declared = holders(self.checked), survey.settings["p2p_trainings"]
        self.plan: TrainingPlan = {"stops": {}, "starts": {}, "lines": [], "effects": [], "remaining": {}}
        self.findings: list[Finding] = []
        traits = survey.traits
        self.may_act = not (survey.repairs.is_partial or survey.inputs.only_macs)
        self.may_place = self.may_act and (traits.installs or traits.only_diagnoses)
        self.may_change = self.may_place or (self.may_act and traits.changes_trainings)

    def run(self) -> None:
        """Plan the stops first, because a node may get another training after its own."""
        current = {}
        for holder in self.holders.values():
            name = holder.entry["name"]
            if not self._is_own(holder):
                self._report(holder.node, name, "belongs to another controller", "training_of_other")
            elif not self._is_current(holder):
                self._stop(holder, "another machine has taken it over", self.may_act, is_current=False)
            elif self.survey.traits.uninstalls:
                self._stop(holder, "the collection is removed", True)
            elif self.declared is None:
                self._report(holder.node, name, "has no entry, because p2p_trainings is not set", "training_undeclared")
            elif name not in self.declared:
                self._stop(holder, "its entry is removed", self.may_place)
            else:
                current[name] = holder
        for name, declaration in () if self.survey.traits.uninstalls else (self.declared or {}).items():
            own = current.get(name)
            if own and own.node == declaration["node"] and not self._needs_files(own):
                self._change(own, declaration)
            else:
                self._place(name, declaration, own)

    # --- who owns what ---

    def _is_named(self, node: str) -> bool:
        return node in self.survey.request.nodes and self.survey.traits.installs

    def _is_own(self, holder: Holder) -> bool:
        is_released = holder.declared["is_stopped_by_hand"] and self._is_named(holder.node)
        return is_released or holder.entry["controller"] == self.saved.controller != ""

    def _is_current(self, holder: Holder) -> bool:
        owner = self.saved.owners.get(holder.entry["name"])
        return owner is None or (owner["node"], owner["placement"]) == (holder.node, holder.entry["placement"])

    def _needs_files(self, holder: Holder) -> bool:
        """Return whether a training that stays on its node has to be placed there again."""
        point, finished = self.saved.points[holder.entry["name"]], holder.work["finished"]
        if holder.entry["controller"] != self.saved.controller:
            return True
        if holder.is_running or finished is None:
            return False
        has_lost_files = holder.work["best_at"] is None or (point["kind"] == "saved" and finished < point["iteration"])
        has_other_source = not finished and point["kind"] != "saved" and holder.entry["name"] in self.saved.owners
        return has_lost_files or has_other_source

    def _settings(self, node: str) -> NodeSettings | None:
        if node in self.desired.not_installed:
            return self.desired.not_installed[node].only_trains
        return self.desired.nodes[node].settings if node in self.desired.nodes else None

    def _why_untouchable(self, node: str) -> str | None:
        """Return why this run can't change a managed member."""
        survey = self.survey
        if node not in survey.scope:
            return f"{node} is outside the limit"
        if node in survey.in_maintenance:
            return f"{node} is in maintenance"
        return None if self._is_known(node) and node in survey.changeable else f"{node} can't be checked"

    def _is_known(self, node: str) -> bool:
        return node in self.checked and "services" not in self.checked[node]["errors"]

    # --- the work ---

    def _stop(self, holder: Holder, reason: str, is_due: bool, is_current: bool = True, successor: str = "") -> None:
        name, node = holder.entry["name"], holder.node
        at_once = not is_current or self.survey.settings["p2p_busy"] == "restart"
        if not successor:
            obstacle: ObstacleName = "training_differs" if is_current else "training_replaced"
            self._report(node, name, f"is to stop: {reason}", obstacle)
        if not is_due or self._why_untouchable(node):
            return
        self.plan["stops"][node] = {
            "entry": holder.entry,
            "is_running": holder.is_running,
            "at_once": at_once,
            "is_current": is_current,
            "successor": successor,
        }
        when = (
            "at once, without its current iteration" if at_once else "after its current iteration"
        ) * holder.is_running
        self._line(name, f"stop on {node}{when and ' '}{when}, and save it: {reason}")
        if not successor:
            self.plan["effects"].append(f"stop {name} on {node}{' at once' * at_once}")
        if holder.is_running and not at_once:
            self._remains(node, "training", f"{name} has to end its iteration")
        else:
            self._remains(node, "failed", f"{name} is still on it")

    def _change(self, holder: Holder, declaration: Declaration) -> None:
        name, node, state = holder.entry["name"], holder.node, holder.declared["state"]
        settings = None if self._why_untouchable(node) else self._settings(node)
        found = _training_entry.desired(self.survey, name, declaration, settings, holder.entry) if settings else None
        if not found or (holder.declared["is_stopped_by_hand"] and not self._is_named(node)):
            return
        entry, installation = found
        failure, is_changed = _services.failure(holder.service), entry != holder.entry
        is_finished = (holder.work["finished"] or 0) >= entry["iterations"]
        if is_finished:
            entry["version"] = holder.entry["version"]
        elif (failure or state["rejected"] == entry["version"]) and (self._is_named(node) or (failure and is_changed)):
            entry["version"]["attempt"] = self.survey.inputs.run_id
        if self.may_place and not (is_finished or (holder.is_running and state["version"])):
            reason: RemainingReason = "training" if holder.is_running else "failed"
            self._remains(node, reason, f"{name} is in its trial" if holder.is_running else f"{name} does not run")
        if not is_finished and (dangers := "; ".join(self._dangers(node))):
            self._report(node, name, f"is not safe there: {dangers}", "training_blocked", holder)
            if not holder.is_running:
                return
        is_down = not (holder.is_running or failure or is_finished)
        if entry == holder.entry and (is_finished or holder.service["is_enabled"]) and not is_down:
            return
        text = _training_text.change(holder.entry, entry, holder.is_running)
        if holder.is_running and is_changed:
            self._report(node, name, f"is to {text}", "training_differs")
        elif holder.is_running and not holder.service["is_enabled"]:
            self._report(node, name, "would not return after a reboot", "training_differs")
        if self.may_change:
            self._line(name, f"on {node}, {text}")
            self.plan["effects"].append(f"run {name} on {node}")
            self.plan["starts"][node] = {
                "entry": entry,
                "former_entry": holder.entry,
                "installation": installation,
                "point": None,
                "former_placement": entry["placement"],
                "after": [],
                "is_running": holder.is_running and state["version"] is not None,
            }

    def _place(self, name: str, declaration: Declaration, current: Holder | None) -> None:
        survey, node, point = self.survey, declaration["node"], self.saved.points[name]
        owner, finished = self.saved.owners.get(name), (current.work["finished"] or 0) if current else 0
        if max(finished, point["iteration"]) >= declaration["iterations"] and not (current and current.node == node):
            if current:
                self._stop(current, "it is finished", self.may_place)
            return
        is_member = node in survey.members and _providers.is_managed(survey.cluster["hosts"][node])
        subject = node if node in survey.scope else current.node if current and current.node in survey.scope else None
        is_foreign = any(item.entry["name"] == name and not self._is_own(item) for item in self.holders.values())
        is_unreached = (
            node not in survey.reached and owner and (owner["node"], bool(owner["placement"])) == (node, True)
        )
        if is_foreign or (is_member and is_unreached) or (subject is None and (is_member or survey.request.nodes)):
            return
        # The second pass finds its checkout.
        is_empty = node in self.desired.not_installed and self.desired.not_installed[node].installation is not None
        settings = self._settings(node) if is_member else None
        found = _training_entry.desired(survey, name, declaration, settings, None) if settings else None
        obstacles = [
            *self._of_series(name, current),
            *(self._of_node(name, node) if is_member else self._unknown(node)),
        ]
        if not (obstacles or found or is_empty):
            obstacles = ["no repository and commit are known for it" if settings else f"{node} has no RingRift"]
        if obstacles:
            self._report(subject, name, f"can't start on {node}: {'; '.join(obstacles)}", "training_blocked", current)
            if self.may_place and (place := subject or next(iter(survey.scope), None)):
                self._remains(place, "skipped", f"{name} can't start on {node}: {obstacles[0]}")
            return
        self._report(
            subject, name, f"is to start on {node}", "training_differs" if current else "training_due", current
        )
        if not self.may_place:
            return
        if current and found:
            self._stop(current, f"it continues on {node}", True, successor=node)
        self._line(name, _training_text.start(name, node, current.node if current else None, survey.inputs))
        gives_up = current is not None and survey.settings["p2p_busy"] == "restart"
        self.plan["effects"].append(f"run {name} on {node}{' at once' * gives_up}")
        after = [
            other for other in dict.fromkeys([node, *([current.node] if current else [])]) if other in self.holders
        ]
        waits = any(self.holders[other].is_running for other in after) and survey.settings["p2p_busy"] != "restart"
        self._remains(node, "training" if waits else "failed", f"{name} has not started yet")
        if found:
            self.plan["starts"][node] = {
                "entry": found[0],
                "former_entry": None,
                "installation": found[1],
                "point": point,
                "former_placement": owner["placement"] if owner else "",
                "after": after,
                "is_running": False,
            }

    # --- what keeps a training from starting ---

    def _unknown(self, node: str) -> list[str]:
        match = NameMatcher(self.survey.members).match(node)
        other = next((name for name in (match.name, *match.suggestions) if name and name != node), None)
        return [f"{node} is no managed member of the cluster" + (f" (did you mean {other}?)" if other else "")]

    def _of_series(self, name: str, current: Holder | None) -> t.Iterator[str]:
        """Yield why the files are not ready, or why a machine may still run the training."""
        survey, owner, point = self.survey, self.saved.owners.get(name), self.saved.points[name]
        managed = [node for node in survey.members if _providers.is_managed(survey.cluster["hosts"][node])]
        if point["problem"] and not (current and current.work["finished"]):
            yield point["problem"]
        if current:
            yield from filter(None, [self._why_untouchable(current.node)])
        elif not owner or owner["controller"] != self.saved.controller:
            if unknown := [node for node in managed if not self._is_known(node)]:
                yield f"{_text.compact_names(unknown)} can't be checked, and may have it from another controller"
        elif owner["placement"] and owner["node"] in managed and not self._is_known(owner["node"]):
            gone = _catalogue.STABILIZE.with_variables(p2p_gone=[owner["node"]])
            yield f"{owner['node']} can't be checked, and may still run it. If it is gone for good, run `{gone}`"
        loops = _services.loops(self.checked[point["node"]]) if point["node"] in self.checked else []
        for loop in loops if point["kind"] == "series" else ():
            if loop["work"] and loop["work"]["path"] == point["folder"]:
                if _services.is_running(loop):
                    yield f"the loop of its series still runs on {point['node']}"
                elif point["node"] in survey.reached and not (loop["work"]["is_saved"] or loop["work"]["lacks"]):
                    yield f"the latest of its series on {point['node']} is not saved yet"

    def _of_node(self, name: str, node: str) -> t.Iterator[str]:
        if reason := self._why_untouchable(node):
            yield reason
            return
        observation, holder = self.checked[node], self.holders.get(node)
        if holder and holder.entry["name"] != name and node not in self.plan["stops"] and not self._moves(holder):
            yield f"{node} has the training {holder.entry['name']}"
        free = observation["disk"]["free_bytes"]
        if free is not None and free < MIN_FREE_BYTES:
            yield f"{node} has {free / 10**9:.1f} GB free, and a training needs {MIN_FREE_BYTES / 10**9:g} GB"
        yield from self._dangers(node)

    def _dangers(self, node: str) -> t.Iterator[str]:
        """Yield what would disturb a training on a node."""
        observation, survey = self.checked[node], self.survey
        if any(_services.is_running(loop) and not loop["declared"] for loop in _services.loops(observation)):
            yield f"{node} runs a training loop that the collection has not started"
        if observation["service"]["has_harmful_stop"] and not (survey.traits.sets_up and survey.inputs.check_mode):
            setup = _catalogue.SETUP.limited_to(node)
            yield f"each stop of the orchestrator on {node} would kill it. `{setup}` changes that"

    def _moves(self, holder: Holder) -> bool:
        entry = (self.declared or {}).get(holder.entry["name"])
        return self._is_own(holder) and entry is not None and entry["node"] != holder.node

    # --- the output ---

    def _line(self, name: str, text: str) -> None:
        self.plan["lines"].append(_text.printable(f"train    {name}: {text}", lines=False))

    def _remains(self, node: str, reason: RemainingReason, detail: str) -> None:
        self.plan["remaining"].setdefault(node, {"reason": reason, "detail": _text.one_line(detail)})

    def _report(
        self, node: str | None, name: str, text: str, obstacle: ObstacleName, current: Holder | None = None
    ) -> None:
        is_down = obstacle in ("training_due", "training_blocked") and not (current and current.is_running)
        if node is None or node in self.survey.scope:
            finding = _findings.make(
                "TRAINING_LOOP.stopped" if is_down else "TRAINING_LOOP.differs", node, [f"{name} {text}"]
            )
            self.findings.append(_findings.with_obstacle(finding, obstacle))
