# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find all that stands in the way of an update or its undo before the first change, and refuse it once. Pure.

Today's leader only gives work to its own version, so an update that it can't follow would leave every GPU idle. An
update from the earlier RingRift needs more of every machine. Otherwise, a node with an obstacle is only skipped.
"""

import shlex
import typing as t

from ....module_utils._node.address import is_tailscale, kind
from ....module_utils._observation.schema import Observation, TrainingService
from ....module_utils._ringrift.launch import PRIVATE_HOSTS, PUBLIC_BIND_VARIABLE, TOKEN_FILE
from ....module_utils._starts import invocation
from ....module_utils._starts.environment_files import is_true
from ..._base import _providers, _text
from ..._base._command import Command, RequiredStep, required_step, step_before_repeat
from ..._base._host import Host
from ..._base._request import Request
from ..._desired._desired_state import DesiredNode
from ..._diagnosis import _mac_commands
from ..._diagnosis.node import _tailscale
from ..._facts import _services
from ..._findings import _findings
from ..._records._run_types import RunPlan, UpdatePart
from ..._report import _console, _request
from . import _commits, _run_plan, _token_rollout
from ._survey import Survey

_RETRY = step_before_repeat("Make the change that is listed above for each machine, then run this again")


def plan(survey: Survey, nodes: t.Mapping[str, DesiredNode], run_plan: RunPlan) -> UpdatePart:
    """Return what the nodes' first check shows about an update."""
    commits = {name: commit for name, commit in run_plan.get("commits", {}).items() if name in survey.scope}
    behind = [name for name in commits if commits[name] not in ("", nodes[name].software["revision"])]
    previews = {name: survey.inputs.observed[name].get("update_preview") for name in behind}
    installs = {name: preview["install"] for name, preview in previews.items() if preview and preview["install"]}
    upgraded = [name for name in survey.upgraded if name in behind]
    # A leader that does not respond gives out no work either way.
    leader, version = survey.versioned_leader, survey.leaders_version
    ahead = [name for name in behind if version and not version.names(commits[name])]
    holding = {name: _services.holding_code(node.observation) for name, node in nodes.items()}
    kept = [name for name in survey.scope if holding.get(name) and name not in commits]
    part = UpdatePart(required=[], obstacles=[], is_upgrade=bool(upgraded), installs=installs, lines=[], kept=kept)
    reasons = [(name, text) for name in upgraded for text in _upgrade_needs(nodes[name], survey.cluster["hosts"][name])]
    # A node's other obstacles only make the run skip it.
    blocked = [name for name in upgraded if name in installs]
    part["lines"] += [f"keeps    {name}: its commit, because {_runs_code(holding[name])}" for name in kept]
    if leader and leader in kept:
        part["required"].append(leader)
        advice = "Stop that after an iteration, or choose another leader"
        reasons.append((leader, f"it leads, and can't be updated, because {_runs_code(holding[leader])}. {advice}"))
    elif leader and ahead and not survey.request.nodes:
        part["required"].append(leader)
        blocked.append(leader)
        if text := _unchangeable(leader, survey):
            reasons.append((leader, text))
    elif leader and ahead and leader not in (*ahead, *survey.request.nodes) and leader not in survey.upgraded:
        idle = _text.compact_names(name for name in ahead if name not in run_plan["refused"])
        short = _request.short(commits[ahead[0]])
        part["lines"] += (
            [f"idle     {idle}: no work from the leader {leader} until it runs {short} too"] if idle else []
        )
    reasons += [(name, text) for name in dict.fromkeys(blocked) for text in run_plan["refused"].get(name, ())]
    part["obstacles"] = [f"{_text.compact_names(names)}: {text}." for names, text in _console.group_by_text(reasons)]
    if upgraded:
        part["lines"].append("note     RingRift's checklist advises stopping all nodes for this update. This run rolls")
        if not all(nodes[name].settings["autostart"] for name in upgraded):
            part["lines"].append(
                "note     the new code has its work switched off, unless you set orchestrator_autostart"
            )
    return part


def plan_undo(survey: Survey, run_plan: RunPlan) -> UpdatePart | None:
    """Return the same for a rollback that takes most nodes off the leader's commit, or None for any other."""
    leader, version, restored = survey.versioned_leader, survey.leaders_version, _commits.restored(run_plan)
    if survey.request.nodes or not (leader and version and restored):
        return None
    if version.names(_commits.of_nodes(survey, run_plan)):
        return None
    reasons = [] if leader in restored else run_plan["refused"].get(leader, [])
    if text := _unchangeable(leader, survey):
        reasons = [text]
    obstacles = [f"{leader}: {text}." for text in reasons]
    return UpdatePart(required=[leader], obstacles=obstacles, is_upgrade=False, installs={}, lines=[], kept=[])


def _runs_code(services: t.Sequence[TrainingService]) -> str:
    names = dict.fromkeys(_services.NAMES[service["role"]] for service in services)
    return f"its {' and '.join(names)} would run mixed code"


def steps_for_kept(name: str, observation: Observation, request: Request) -> list[str]:
    """Return why a node has kept its commit, and how the operator makes the request for it."""
    services, lines = _services.holding_code(observation), []
    for work in filter(None, (service["work"] for service in services)):
        age = _text.format_duration(max(0.0, observation["time"] - (work["metrics_at"] or 0.0)))
        last = (
            f"Its last iteration ended {age} ago"
            if work["metrics_at"] and work["iteration"] != 1
            else "It is in its first iteration"
        )
        lines.append(
            f"{last}, and a restart on new code discards the current one. Stop it only once the next one has begun."
        )
    commit, units = (
        _request.short(observation["orchestrator"]["revision"] or ""),
        [item["unit"] or "" for item in services],
    )
    heading = " ".join([f"{name} keeps {commit}, because {_runs_code(services)}.", *dict.fromkeys(lines)])
    update = request._replace(nodes=(name,), plan="").command_line()
    if not all(units):
        return [f"{heading} To update it, stop that and any supervisor, run this, and start it again:", update]
    stop, start = (
        str(_findings.on_nodes(_findings.command_on_node(["systemctl", verb, *units], "changes"), [name]))
        for verb in ("stop", "start")
    )
    return [f"{heading} To update it:", stop, update, start]


def _unchangeable(leader: str, survey: Survey) -> str | None:
    """Return why no run here can update the leader. A Mac has its own check."""
    if _mac_commands.is_mac(leader, survey.cluster):
        return None
    if not _providers.is_managed(survey.cluster["hosts"].get(leader)):
        return "no run can update it. Give it the commit yourself first"
    if leader in survey.in_maintenance:
        return "it is in maintenance"
    return None if leader in survey.changeable else "it could not be checked"


def _upgrade_needs(node: DesiredNode, host: Host) -> t.Iterator[str]:
    """Yield what a node lacks to start today's RingRift."""
    observation = node.observation
    if not (observation["token"]["configured"] or _token_rollout.desired_token(node)):
        # A token in RingRift's default file is not enough: the first updated node would reject all others.
        yield (
            f"its orchestrator uses no token, and the new code requires one. The current code ignores {TOKEN_FILE}, "
            "so set orchestrator_cluster_token"
        )
    if _tailscale.is_missing(observation, host) or observation["overlay"]["state"] in _tailscale.STATES:
        join = _findings.on_nodes(_tailscale.join_command(observation), ["<node>"])
        yield f"Tailscale is not connected, and the new code listens only there. Run `{join}`"
    variables = {**node.original_startup["environment"], **observation["running"]["environment"], **node.environment()}
    if text := refused_host([*_arguments(observation), *map(str, node.settings["extra_args"])], variables):
        yield f"{text} from its unit or start script"


def _arguments(observation: Observation) -> list[str]:
    stored = (item["arguments"] for item in observation["start_mechanisms"] if item["active"] and item["arguments"])
    return observation["running"]["argv"] or next(stored, [])


def refused_host(arguments: t.Sequence[str], variables: t.Mapping[str, str]) -> str | None:
    """Return the beginning of the advice if today's orchestrator would not start with this `--host`."""
    host = invocation.parse_options(arguments)["host"]
    if host is None or host in PRIVATE_HOSTS or is_true(variables.get(PUBLIC_BIND_VARIABLE)):
        return None
    is_allowed = kind(host) == "loopback" or is_tailscale(host)
    return None if is_allowed else f"the new code refuses --host {host}. Remove that option"


def concluded(run_plan: RunPlan) -> RunPlan:
    """Return the run plan with the Mac's part of the check, and without work if anything required is missing."""
    if "update" not in run_plan or run_plan.get("refusals"):
        return run_plan
    part, macs = run_plan["update"], run_plan.get("macs", {})
    part = {
        **part,
        "installs": {**part["installs"], **{name: mac["install"] for name, mac in macs.items() if mac["install"]}},
    }
    reasons, steps = list(part["obstacles"]), []
    for name, mac in macs.items():
        found = mac["obstacle"]
        # An obstacle without a step only means that the nodes come first.
        if found and found["step"] and (part["is_upgrade"] or name in part["required"]):
            reasons.append(f"{name}: {found['detail']}.")
            steps.append(found["step"])
    run_plan = {**run_plan, "update": part}
    if not reasons:
        return run_plan
    heading = "These machines are not ready for the new version of RingRift:"
    if not part["is_upgrade"]:
        task = "rollback" if _commits.restored(run_plan) else "update"
        heading = (
            f"The leader {part['required'][0]} can't follow this {task}, and would give the changed nodes no work. To "
            "change nodes anyway, select them with -l."
        )
    only_step = steps[0] if steps and len(reasons) == 1 else None
    step = packages_step(run_plan) or part.get("voters_step") or only_step or _RETRY
    return {**_run_plan.without_work(run_plan), "macs": {}, "refusals": [heading, *reasons], "required_step": step}


def packages_step(run_plan: RunPlan) -> RequiredStep | None:
    """Return the one step that installs the missing packages on the nodes and on the Mac."""
    installs = run_plan["update"]["installs"] if "update" in run_plan else {}
    on_nodes = {name: line for name, line in installs.items() if name in run_plan.get("commits", {})}
    here = [line for name, line in installs.items() if name not in on_nodes]
    if not installs:
        return None
    advice = "Install the packages that the commit needs, and then run the update again"
    advice += ". PyTorch stays as it is, and no undo restores the other packages"
    if not on_nodes:
        return required_step(advice, Command(here[0], "changes"))
    advice += "".join(f". On this Mac, run `{line}`. For the nodes, run this" for line in here)
    return required_step(advice, _on_each_node(on_nodes))


def _on_each_node(lines: t.Mapping[str, str]) -> Command:
    """Return the command that runs each node's own command line. These come from the nodes, so none sees another's."""
    groups = _console.group_by_text(lines.items())
    cases = (f"{'|'.join(map(shlex.quote, names))}) sh -c {shlex.quote(line)};;" for names, line in groups)
    script = groups[0][1] if len(groups) == 1 else f"case {{{{inventory_hostname}}}} in {' '.join(cases)} esac"
    return Command(f"ansible {shlex.quote(','.join(lines))} -b -m shell -a {shlex.quote(script)}", "changes")
