# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the start of a new cluster: all that the operator has to do first, or else its token and its leader. Pure."""

from ....module_utils._observation.process import fingerprint
from ..._base import _providers, _text
from ..._base._command import Command, PlaybookCommand, required_step, step_before_repeat
from ..._facts import _facts
from ..._findings import _catalogue, _findings
from ..._findings._findings import Finding
from ..._records._run_types import Founding, MacStart, RunPlan
from ..._report import _console
from ..._topology import _reachability
from . import _installation, _run_plan
from ._desired_cluster import DesiredCluster
from ._survey import Survey

_CONTROLLER = "this machine"


def is_due(survey: Survey, desired: DesiredCluster) -> bool:
    """Return whether the run has a new cluster before it. A node that had a checkout may only lack its volume."""
    has_lost = any(item.finding["cause_name"] in _installation.LOST for item in desired.not_installed.values())
    is_request = (survey.traits.installs or survey.traits.only_diagnoses) and not survey.inputs.only_macs
    return is_request and survey.is_new_cluster and not has_lost


def applied(run_plan: RunPlan, survey: Survey, desired: DesiredCluster) -> tuple[RunPlan, list[str]]:
    """Return the run plan with the controller's part of a new cluster, and why the run is refused."""
    leader, is_second_pass = (
        desired.plan["leader"] or survey.cluster["preferred_leader"],
        survey.inputs.installed is not None,
    )
    if not is_due(survey, desired):
        return _with_first_agent(run_plan, survey, desired)
    run_plan = {**run_plan, "is_new_cluster": True}
    founding = _founding(survey, desired)
    if is_second_pass:
        if survey.starting_mac and founding["mac"] and not founding["new_token_file"]:
            return {**run_plan, "mac_start": founding["mac"]}, []
        is_ready = leader in desired.nodes or survey.preferred_leader_runs
        return run_plan, [] if is_ready else [f"No node was started, because the leader {leader} does not run."]
    problems = [*_of_machines(survey, desired), *_of_leader(survey, leader), *_of_token(survey, desired, founding)]
    if problems:
        advice = "Do all of this, and run the set-up"
        step = required_step(advice, _catalogue.SETUP) if survey.request.only_diagnoses else step_before_repeat(advice)
        return {**run_plan, "required_step": step}, _as_list(problems, survey)
    if survey.request.only_diagnoses:
        run_plan["required_step"] = required_step("Turn these machines into a cluster", _catalogue.SETUP)
    if "installations" in run_plan or any(founding.values()):
        first_pass: RunPlan = {**_run_plan.before_second_pass(run_plan), "founding": founding}
        # The second pass starts the trainings, but the operator agrees to the first plan.
        return ({**first_pass, "trainings": run_plan["trainings"]} if "trainings" in run_plan else first_pass), []
    return run_plan, []


def _with_first_agent(run_plan: RunPlan, survey: Survey, desired: DesiredCluster) -> tuple[RunPlan, list[str]]:
    """Let the set-up start a Mac without an agent, if the nodes prefer it and nobody leads."""
    mac = survey.inputs.controller.leader
    is_wanted = survey.traits.sets_up and (survey.inputs.only_macs or not survey.request.nodes)
    if not (mac and is_wanted) or mac.has_agent or survey.leaders or survey.is_leader_edited or survey.older_file:
        return run_plan, []
    founding, problems = _founding(survey, desired), [(mac.name, text) for text in mac.obstacles]
    has_token = any(node["token"]["configured"] for node in survey.reached.values())
    if has_token and not (desired.token_file or (desired.tokens and not _of_token(survey, desired, founding))):
        problems.append((mac.name, f"{survey.inputs.controller.token_file} lacks the nodes' token. Copy it there"))
    if problems or survey.inputs.installed is not None or not survey.reached:
        # The nodes still get their repairs.
        return run_plan, _as_list(problems, survey) if survey.inputs.only_macs else []
    return {**run_plan, "founding": founding}, []


def _founding(survey: Survey, desired: DesiredCluster) -> Founding:
    controller, hosts = survey.inputs.controller, survey.cluster["hosts"]
    mac = None if survey.preferred_leader_runs else controller.leader
    # With `orchestrator_cluster_token`, only the Mac needs a file.
    needs_file = bool(mac) if desired.tokens else survey.is_new_cluster and not survey.preferred_leader_runs
    token_file = desired.token_file or (controller.token_file if needs_file else None)
    start: MacStart | None = None
    if mac:
        voters = (hosts[name] for name in survey.voters if name != mac.name)
        peers = [_reachability.tailscale_address(host) or _reachability.public_address(host) for host in voters]
        start = {
            "name": mac.name,
            "port": hosts[mac.name]["port"],
            "has_agent": mac.has_agent,
            "folder": mac.folder,
            "python": mac.python,
            "token_file": token_file,
            "peers": list(filter(None, peers)),
        }
    return {"new_token_file": None if token_file in controller.tokens else token_file, "mac": start}


def _of_machines(survey: Survey, desired: DesiredCluster) -> list[tuple[str, str]]:
    """Return what keeps each machine from being installed and started."""
    problems = [(name, f"it can't be checked: {failure.message}") for name, failure in survey.unreachable.items()]
    problems += [(name, f"it can't be checked: {reason}") for name, reason in survey.invalid.items()]
    for name, reasons in desired.refused.items():
        finding = desired.not_installed[name].finding if name in desired.not_installed else None
        problems += [(name, reason) for reason in (*reasons, *(_command_of(finding) if finding else ()))]
    skipped = {name: item.finding for name, item in desired.not_installed.items() if name not in desired.refused}
    skipped = {name: item for name, item in skipped.items() if item["cause_name"] == "NO_ORCHESTRATOR.no_repository"}
    for name, finding in {**skipped, **survey.report_only}.items():
        sentences = [", and ".join(finding["evidence"][:2]), finding["remedy"].rstrip("."), *_command_of(finding)]
        problems.append((name, ". ".join(sentences)))
    return [(name, text) for name, text in problems if name in survey.scope and name not in survey.in_maintenance]


def _command_of(finding: Finding) -> list[str]:
    """Return a sentence with the command of a finding, unless that only runs a playbook again."""
    command: Command | None = _findings.command_of(finding)
    if isinstance(command, PlaybookCommand):
        # A new cluster's first run has to include all voters.
        command = _catalogue.SETUP.with_variables(**values) if (values := dict(command.request.variables)) else None
    return [f"Run `{_findings.on_nodes(command, ['<node>'])}`"] if command and command.changes_something else []


def _of_leader(survey: Survey, leader: str | None) -> list[tuple[str, str]]:
    """Return why the new cluster would have no leader that its nodes keep following."""
    cluster, mac = survey.cluster, survey.inputs.controller.leader
    if leader is None or leader not in survey.members:
        return [("the hosts file", "it names no member as its preferred_leader. Add one")]
    problems = [] if leader in survey.voters else [("the hosts file", f"p2p_voters lacks the leader. Add {leader}")]
    managed = [name for name in survey.voters if _providers.is_managed(cluster["hosts"][name])]
    excluded = [name for name in managed if name not in survey.scope or name in survey.in_maintenance]
    problems += [(name, "it is a voter, so a new cluster's first run has to include it") for name in excluded]
    if _providers.is_managed(cluster["hosts"][leader]) or survey.preferred_leader_runs:
        return problems
    if mac is None:
        reason = "it is to lead, but does not respond, and this machine has none of its addresses. Start Tailscale"
        return [*problems, (leader, f"{reason} or correct its entry, or run this on it")]
    has_begun = survey.inputs.controller.is_token_unused or any(map(_facts.is_fresh, survey.reached.values()))
    obstacles = [*mac.obstacles, *(() if has_begun else mac.leftovers)]
    if cluster["hosts"][leader]["tailscale_only"] and not cluster["hosts"][leader]["overlay"]:
        obstacles.append("its entry has no tailscale_ip, and RingRift only listens on Tailscale. Add it")
    return [*problems, *((leader, text) for text in obstacles)]


def _of_token(survey: Survey, desired: DesiredCluster, founding: Founding) -> list[tuple[str, str]]:
    """Return why the nodes and the leader would not get one token that no former cluster has used."""
    controller, given = survey.inputs.controller, set(desired.tokens.values())
    place, path = controller.leader.name if controller.leader else _CONTROLLER, controller.token_file
    own = controller.tokens.get(desired.token_file or path)
    problems = []
    if founding["new_token_file"] and controller.token_error:
        problems.append((place, controller.token_error))
    elif given and founding["mac"] and own and given != {own}:
        problems.append((place, f"{path} differs from orchestrator_cluster_token. Move it away"))
    elif not (given or desired.token_file) and survey.preferred_leader_runs:
        if _requires_token(survey):
            problems.append((place, "it does not have the running leader's token. Set orchestrator_cluster_token"))
    elif not (given or desired.token_file):
        advice = "may have a former cluster's token, which must not be reused. Move it away"
        problems += [(place, f"{former} {advice}") for former in controller.tokens]
    known = {fingerprint(token) for token in (given or {controller.tokens.get(desired.token_file or "", "")})}
    for name, node in survey.changeable.items() if survey.is_new_cluster else ():
        if node["token"]["configured"] and node["token"]["fingerprint"] not in known:
            problems.append((name, "it has another token than the new cluster. Move its token file away"))
    return problems


def _requires_token(survey: Survey) -> bool:
    leader = survey.cluster["preferred_leader"] or ""
    return any(node["requires_token"].get(leader) for node in survey.reached.values())


def _as_list(problems: list[tuple[str, str]], survey: Survey) -> list[str]:
    """Return one line for each problem, with all the machines that have it."""
    machines = {name for name, _reason in problems}.intersection(survey.scope)
    verb = "is" if len(machines) == 1 else "are"
    count = (
        [f"{len(machines)} of {_text.pluralize(len(survey.scope), 'machine')} {verb} not ready."] if machines else []
    )
    lines = [f"{_text.compact_names(names)}: {text.rstrip('.')}." for names, text in _console.group_by_text(problems)]
    return [*count, *map(_text.one_line, lines)]
