# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a node without an orchestrator gets RingRift's, and from which repository and commit. Pure."""

import collections
import posixpath
import re
import typing as t

from ....module_utils._node import address
from ....module_utils._observation.schema import EmptyMachine, Observation, Origin
from ....module_utils._release import new_folder, pythons
from ....module_utils._release.layout import ENVIRONMENT
from ....module_utils._release.new_programs import FailureCause
from ....module_utils._ringrift.launch import TOKEN_VARIABLE
from ..._base import _changes
from ..._desired._types import NodeSettings, PlannedInstallation
from ..._diagnosis import _activity
from ..._diagnosis.node import _tailscale
from ..._facts import _facts, _features, _trainers
from ..._findings import _catalogue, _findings
from ..._findings._findings import Finding
from ..request._controller import Code
from . import _cluster_token, _environments
from ._survey import Survey

# The orchestrator's folder in RingRift's repository.
SUBFOLDER = "ai-service"
# At most this many nodes outside the limit are asked for their repository and commit.
MAX_ASKED = 3
_PACKAGES = {"git": "git", "lsof": "lsof", "pgrep": "procps", "rsync": "rsync"}
# Git runs a command for an option, for a remote helper such as `ext::`, and for an SSH host that begins with a dash.
_URL = re.compile(r"((https?|ssh|git)://(\w[\w.-]*@)?[\w\[]|(file://)?/|(\w[\w.-]*@)?\w[\w.-]*:(?![:-]|//))[^\s\\]+")
_SUBFOLDER = re.compile(r"(\w[\w.-]*(/\w[\w.-]*)*)?", re.ASCII)
LOST: tuple[_catalogue.Cause, ...] = ("NO_ORCHESTRATOR.voter", "NO_ORCHESTRATOR.worker")
_FAILURES: dict[FailureCause, _catalogue.Cause] = {
    "folder": "NO_ORCHESTRATOR.folder",
    "disk": "NO_ORCHESTRATOR.disk",
    "network": "NO_ORCHESTRATOR.network",
    "access": "NO_ORCHESTRATOR.access",
    "revision": "NO_ORCHESTRATOR.revision",
    "python": "NO_ORCHESTRATOR.python",
    "packages": "NO_ORCHESTRATOR.packages",
    "pytorch": "NO_ORCHESTRATOR.pytorch",
}


class Decision(t.NamedTuple):
    """What a run reports about a node without an orchestrator, and does there."""

    finding: Finding
    installation: PlannedInstallation | None = None
    # This run should install it, but can't.
    refusals: t.Sequence[str] = ()
    # The settings of a machine that gets no orchestrator, because it only runs a declared training.
    only_trains: NodeSettings | None = None


def nodes_to_ask(observed: t.Collection[Observation], outside: t.Iterable[str], voters: t.Container[str]) -> list[str]:
    """Return the nodes outside the limit that a run has to check before it adds a machine.

    An empty one needs the cluster's code. A checkout that the machine has never started may be any other node's.
    """
    names = sorted(outside, key=lambda name: name not in voters)
    if any(_facts.has_orchestrator(item) and not _facts.has_started(item) for item in observed):
        return names
    return [] if all(map(_facts.has_orchestrator, observed)) else names[:MAX_ASKED]


def awaits_peers(members: t.Collection[str], not_installed: t.Mapping[str, Decision]) -> bool:
    """Return whether all members but one at most are new machines. No repair can connect that one."""
    new = [decision for decision in not_installed.values() if decision.finding["cause_name"] not in LOST]
    return not all(decision.only_trains for decision in new) and len(members) - len(new) <= 1


def split_credential(url: str) -> tuple[str, str | None]:
    """Return a URL without its `user:password` or its token, and that credential."""
    match = re.fullmatch(r"(https?://)([^/]*)@(.*)", url, re.IGNORECASE)
    return (f"{match[1]}{match[3]}", match[2]) if match else (url, None)


def cause_of_failure(cause: FailureCause) -> _catalogue.Cause:
    """Return the cause in the catalogue that has the advice for a failed installation."""
    return _FAILURES.get(cause, "NO_ORCHESTRATOR.unfinished")


def unused_revision(survey: Survey) -> list[str]:
    """Return an error if the operator has typed a revision for a repair that gives no node any code."""
    revision = survey.inputs.request.revision
    is_empty = not all(map(_facts.has_orchestrator, survey.observations.values()))
    is_repair = survey.traits.installs and not (survey.inputs.only_macs or survey.inputs.final)
    is_repair = is_repair and survey.inputs.installed is None
    if is_empty or not (revision and is_repair and survey.observations):
        return []
    update = _catalogue.UPDATE_ALL.with_variables(orchestrator_revision=revision)
    return [f"orchestrator_revision has no effect, because no machine is empty. For an update, run `{update}`."]


def decide(survey: Survey, name: str, settings: NodeSettings) -> Decision:
    """Return what happens to a node without an orchestrator."""
    observation, inputs = survey.observations[name], survey.inputs
    machine, result = observation["orchestrator"]["empty_machine"], (inputs.installed or {}).get(name, {})
    if result.get("failed") or result.get("unreachable"):
        cause = cause_of_failure(result.get("cause", "other"))
        return Decision(
            _findings.make(cause, name, [result["msg"] if "cause" in result else _changes.failure_reason(result)])
        )
    if machine and (reason := _why_it_only_trains(name, survey)):
        return Decision(_findings.make("ONLY_TRAINS", name, [reason]), only_trains=settings)
    evidence = [f"no orchestrator was found at {settings['path']}"]
    if machine is None or not (machine["is_unfinished"] or _is_wanted(name, survey)):
        is_voter = name in survey.voters
        return Decision(
            _findings.make("NO_ORCHESTRATOR.voter" if is_voter else "NO_ORCHESTRATOR.worker", name, evidence)
        )
    code = cluster_code(survey)
    if not (code or settings["repository"]):
        evidence = ["no repository is known for it", *evidence]
        return Decision(_findings.make("NO_ORCHESTRATOR.no_repository", name, evidence))
    is_selected = "other" in survey.repairs.repairs and name in survey.scope
    shows_installation = survey.traits.installs or survey.traits.only_diagnoses
    is_due = is_selected and shows_installation and inputs.installed is None
    installation = _plan(name, settings, machine, code, survey)
    if obstacles := _obstacles(name, settings, machine, installation, code, survey):
        reasons = [line for obstacle in obstacles for line in obstacle["evidence"]]
        return Decision({**obstacles[0], "evidence": [*reasons, *evidence]}, refusals=reasons if is_due else ())
    finding = _findings.make("NO_ORCHESTRATOR.new", name, evidence)
    if machine["is_unfinished"]:
        finding = _findings.make("NO_ORCHESTRATOR.unfinished", name, [f"{installation['root']} is unfinished"])
    return Decision(finding, installation if is_due and "orchestrator" not in observation["errors"] else None)


def _why_it_only_trains(name: str, survey: Survey) -> str | None:
    """Return why an orchestrator would get no work on an empty machine, if a training is to use it instead."""
    observation, host = survey.observations[name], survey.cluster["hosts"][name]
    is_trainer = _trainers.is_trainer(name, observation, survey.settings)
    if name in survey.voters or observation["written"]["generation"] or not is_trainer:
        return None
    code = cluster_code(survey)
    has_no_interface = _tailscale.is_missing(observation, host) or observation["overlay"]["userspace"]
    needs_interface = code and code.features.listens_on_tailscale_only
    return _tailscale.why_not_joinable(observation, host) if needs_interface and has_no_interface else None


def _is_wanted(name: str, survey: Survey) -> bool:
    """Return whether the machine is new, or a repair names it. One that had a checkout may only lack a volume."""
    inputs, observation = survey.inputs, survey.observations[name]
    last_address = inputs.activity["checkouts"].get(name) if inputs.activity else None
    is_named = name in inputs.request.nodes and survey.traits.installs
    if is_named or last_address not in (None, _activity.address_of(survey.cluster["hosts"][name])):
        return True
    has_traces = observation["written"]["generation"] or observation["service"]["installed"]
    # A new machine that was still booting at the last check also counts as seen.
    return not (last_address or has_traces or (name in inputs.seen_lately and not survey.is_new_cluster))


def cluster_code(survey: Survey) -> Code | None:
    """Return the code that most voters run, or else most nodes. A new commit is tried on few.

    A new cluster gets the code of the controller's checkout.
    """
    own = survey.inputs.controller.code
    if own and survey.is_new_cluster:
        return own
    nodes = sorted({**survey.inputs.others, **survey.reached}.items())
    found = {name: code for name, node in nodes if (code := code_of(node))}
    on_nodes = collections.Counter(code.commit for code in found.values())
    on_voters = collections.Counter(code.commit for name, code in found.items() if name in survey.voters)
    return max(found.values(), key=lambda code: (on_voters[code.commit], on_nodes[code.commit]), default=None)


def code_of(observation: Observation) -> Code | None:
    """Return the code that a node runs, if another checkout can be made of it."""
    software = observation["orchestrator"]
    origin, commit = software["origin"], software["running_revision"] or software["revision"]
    return Code(origin, commit, _features.of(observation)) if origin and commit and _is_safe(origin, commit) else None


def _is_safe(origin: Origin, commit: str) -> bool:
    """Return whether what one machine reports about its code may become arguments of git on another one."""
    return _facts.is_commit(commit) and bool(
        _URL.fullmatch(origin["url"]) and _SUBFOLDER.fullmatch(origin["subfolder"])
    )


def _obstacles(
    name: str,
    settings: NodeSettings,
    machine: EmptyMachine,
    installation: PlannedInstallation,
    code: Code | None,
    survey: Survey,
) -> list[Finding]:
    """Return all that the operator has to resolve before the installation."""
    is_usual_code = code is not None and installation["revision"] == code.commit
    # Another revision may need another Python, which the node then finds out.
    required_python = code.origin["required_python"] if code and is_usual_code else ""
    needs_tailscale = bool(code and code.features.listens_on_tailscale_only)
    found = list(filter(None, [_missing_tools(name, machine, needs_tailscale, survey)]))
    if code and code.problem and is_usual_code:
        found.append(_findings.make("NO_ORCHESTRATOR.revision", name, [code.problem]))
    has_own_token = settings["cluster_token"] or survey.observations[name]["token"]["configured"]
    has_token = has_own_token or TOKEN_VARIABLE in settings["environment"] or _cluster_token.file_of(survey)
    is_in_use = any(node["token"]["configured"] and _facts.has_started(node) for node in survey.reached.values())
    needs_token = (needs_tailscale or is_in_use) and not survey.is_new_cluster
    if needs_token and not has_token:
        found.append(
            _findings.make("NO_ORCHESTRATOR.token", name, ["the controller does not have the cluster's token"])
        )
    if installation["is_python_named"] and not pythons.choose(installation["pythons"], required_python, True):
        reason = pythons.describe_mismatch(installation["pythons"], required_python)
        evidence = [f"{reason} (orchestrator_python is {settings['python']})"]
        found.append(_findings.make("NO_ORCHESTRATOR.python", name, evidence))
    if machine["unknown_files"] and settings["path"] == survey.observations[name]["orchestrator"]["path"]:
        reason = new_folder.describe_unknown_files(installation["root"], machine["unknown_files"])
        found.append(_findings.make("NO_ORCHESTRATOR.folder", name, [reason]))
    return found


def _missing_tools(name: str, machine: EmptyMachine, needs_tailscale: bool, survey: Survey) -> Finding | None:
    """Return a finding that names the programs that the machine lacks, with one command that installs them."""
    packages = {program: _PACKAGES[program] for program in machine["missing_programs"] if program in _PACKAGES}
    commands = [f"apt-get update && apt-get install -y {' '.join(packages.values())}"] if packages else []
    evidence = [f"it lacks {', '.join(packages)}"] if packages else []
    observation = survey.observations[name]
    problem = _tailscale.why_not_joinable(observation, survey.cluster["hosts"][name]) if needs_tailscale else None
    if problem and _tailscale.can_never_claim_work(observation, survey.cluster["hosts"][name]):
        return _findings.make("OVERLAY_DOWN.needs_interface", name, [problem])
    if not needs_tailscale and (leader := _leader_behind_tailscale(name, survey)):
        problem = f"it lacks Tailscale, which it needs to reach {leader}"
    if problem:
        commands.append(_tailscale.join_script(observation))
        evidence.append(problem)
    command = _findings.script_on_node(" && ".join(commands), "changes")
    return _findings.make("NO_ORCHESTRATOR.lacks_tools", name, evidence, first=command) if commands else None


def _leader_behind_tailscale(name: str, survey: Survey) -> str | None:
    observation, host = survey.observations[name], survey.cluster["hosts"][name]
    leader = next(iter(sorted(survey.leaders)), survey.cluster["preferred_leader"]) or ""
    port = observation["leader_ports"].get(leader)
    needs_it = port and port["errors"] and any(map(address.is_tailscale, port["addresses"]))
    # A container can have a Tailscale address without the program, if the daemon runs on its host.
    lacks_it = not observation["tools"]["tailscale"] and _tailscale.is_missing(observation, host)
    return leader if needs_it and lacks_it else None


def _plan(
    name: str, settings: NodeSettings, machine: EmptyMachine, code: Code | None, survey: Survey
) -> PlannedInstallation:
    origin, commit = (code.origin, code.commit) if code else (None, None)
    subfolder = origin["subfolder"] if origin else SUBFOLDER
    root = settings["path"].removesuffix(f"/{subfolder}")
    folder = posixpath.join(root, subfolder).rstrip("/")
    # The setting may also name the interpreter that the installation creates.
    names_base = "python" in settings["asked"] and not settings["python"].startswith(f"{folder}/{ENVIRONMENT}/")
    return {
        "root": root,
        "folder": folder,
        "user": settings["user"],
        "repository": split_credential(settings["repository"] or (origin["url"] if origin else ""))[0],
        "omits_credential": bool(origin and origin["has_credential"] and not settings["repository"]),
        "revision": settings["revision"] if "revision" in settings["asked"] else commit or "HEAD",
        "pythons": [item for item in machine["pythons"] if item["path"] == settings["python"] or not names_base],
        "is_python_named": names_base,
        "requirements": list(settings["requirements_files"]),
        "gpus": _environments.gpus(survey.cluster["hosts"][name], survey.observations[name]),
    }
