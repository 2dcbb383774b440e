# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a node without an orchestrator gets RingRift's, and from which repository and commit. Pure."""

import collections
import posixpath
import typing as t

from ....module_utils._node import address, secrets
from ....module_utils._observation.schema import EmptyMachine, Observation, Origin
from ....module_utils._release import new_checkout, pytorch
from ..._base import _text
from ..._base._command import Command
from ..._base._request import INSTALLING_TASKS
from ..._diagnosis import _activity
from ..._findings import _catalogue, _findings
from ..._findings._findings import Finding
from ..._hosts_file import _gpu_roles
from ..._node_files._desired_state import DesiredNode
from ..._node_files._types import NodeSettings, PlannedInstallation
from ..._observation import _facts
from ._survey import Survey

# The orchestrator's folder in RingRift's repository.
SUBFOLDER = "ai-service"
# At most this many nodes outside the limit are asked for their repository and commit.
MAX_ASKED = 3
_PACKAGES = {"pgrep": "procps"}
_INSTALL_TAILSCALE = "curl -fsSL https://tailscale.com/install.sh | sh"


class Decision(t.NamedTuple):
    """What a run reports about a node without an orchestrator, and does there."""

    finding: Finding
    # The node's settings with its installation, if this run installs it.
    settings: NodeSettings | None = None
    # This run should install it, but can't.
    is_refused: bool = False


def nodes_to_ask(observed: t.Iterable[Observation], outside: t.Iterable[str], voters: t.Container[str]) -> list[str]:
    """Return the nodes outside the limit that are asked for the cluster's code, if any node needs an installation."""
    if all(map(_facts.has_orchestrator, observed)):
        return []
    return sorted(outside, key=lambda name: name not in voters)[:MAX_ASKED]


def unused_revision(survey: Survey, nodes: t.Iterable[DesiredNode]) -> list[str]:
    """Return an error if the operator has typed a revision for a repair that gives no node any code."""
    revision = survey.inputs.request.revision
    is_empty = not all(map(_facts.has_orchestrator, survey.observations.values()))
    deploys = any(node.settings["source"] == "git" for node in nodes)
    is_repair = survey.task in INSTALLING_TASKS and not (survey.inputs.only_macs or survey.inputs.final)
    if is_empty or deploys or not (revision and is_repair and survey.observations):
        return []
    update = _catalogue.UPDATE_ALL.with_variables(orchestrator_revision=revision)
    return [f"orchestrator_revision has no effect, because no machine is empty. For an update, run `{update}`."]


def decide(survey: Survey, name: str, settings: NodeSettings) -> Decision:
    """Return what happens to a node without an orchestrator."""
    observation, machine = survey.observations[name], survey.observations[name]["orchestrator"]["empty_machine"]
    evidence = [f"no orchestrator was found at {settings['path']}"]
    if machine is None or not (machine["is_unfinished"] or _is_wanted(name, survey)):
        is_voter = name in survey.voters
        return Decision(
            _findings.make("NO_ORCHESTRATOR.voter" if is_voter else "NO_ORCHESTRATOR.worker", name, evidence)
        )
    origin, commit = _cluster_code(survey)
    if not (origin or settings["repository"]):
        return Decision(_findings.make("NO_ORCHESTRATOR.no_repository", name, evidence))
    is_due = (
        survey.task in (*INSTALLING_TASKS, "diagnose") and "other" in survey.repairs.repairs and name in survey.scope
    )
    if lacking := _missing_tools(name, machine, "python" not in settings["asked"], survey):
        return Decision(lacking, is_refused=is_due)
    installation = _plan(name, settings, machine, origin, commit, survey)
    if machine["is_unfinished"]:
        evidence = [f"the installation in {installation['root']} is unfinished"]
    finding = _findings.make("NO_ORCHESTRATOR.new", name, evidence)
    if not is_due or "orchestrator" in observation["errors"]:
        return Decision(finding)
    return Decision(
        finding,
        {**settings, "path": installation["folder"], "python": installation["python"], "installation": installation},
    )


def _is_wanted(name: str, survey: Survey) -> bool:
    """Return whether the machine is new, or a repair names it. One that had a checkout may only lack a volume."""
    inputs, observation = survey.inputs, survey.observations[name]
    last_address = inputs.activity["checkouts"].get(name) if inputs.activity else None
    is_named = name in inputs.request.nodes and survey.task in INSTALLING_TASKS
    if is_named or last_address not in (None, _activity.address_of(survey.cluster["hosts"][name])):
        return True
    has_traces = observation["written"]["generation"] or observation["service"]["installed"]
    return not (last_address or has_traces or name in inputs.seen_lately)


def _cluster_code(survey: Survey) -> tuple[Origin | None, str | None]:
    """Return the repository and the commit that most voters run, or else most nodes. A new commit is tried on few."""
    nodes = {**survey.inputs.others, **survey.reached}
    software = {name: node["orchestrator"] for name, node in nodes.items() if node["orchestrator"]["origin"]}
    commits = {name: item["running_revision"] or item["revision"] for name, item in sorted(software.items())}
    on_nodes = collections.Counter(commits.values())
    on_voters = collections.Counter(commit for name, commit in commits.items() if name in survey.voters)
    source = max(commits, key=lambda name: (on_voters[commits[name]], on_nodes[commits[name]]), default=None)
    return (software[source]["origin"], commits[source]) if source else (None, None)


def _missing_tools(name: str, machine: EmptyMachine, needs_venv: bool, survey: Survey) -> Finding | None:
    """Return a finding that names everything the machine lacks, with one command that installs it."""
    packages = {program: _PACKAGES.get(program, program) for program in machine["missing_programs"]}
    python = machine["python"]
    if needs_venv and not (python and python["has_venv"]):
        packages["venv"] = f"python{python['version'] if python else 3}-venv"
    commands = [f"apt-get update && apt-get install -y {' '.join(packages.values())}"] if packages else []
    evidence = [f"it lacks {', '.join(packages)}"] if packages else []
    if leader := _leader_behind_tailscale(survey.observations[name], survey):
        commands.append(_INSTALL_TAILSCALE)
        evidence.append(f"it lacks Tailscale, which it needs to reach {leader}; run `tailscale up` afterwards")
    command = Command(f"ansible NODE -b -m shell -a '{' && '.join(commands)}'", "changes")
    return _findings.make("NO_ORCHESTRATOR.lacks_tools", name, evidence, first=command) if commands else None


def _leader_behind_tailscale(observation: Observation, survey: Survey) -> str | None:
    leader = next(iter(sorted(survey.leaders)), survey.cluster["preferred_leader"]) or ""
    port = observation["leader_ports"].get(leader)
    needs_it = port and port["errors"] and any(map(address.is_tailscale, port["addresses"]))
    return leader if needs_it and not observation["tools"]["tailscale"] else None


def _plan(
    name: str, settings: NodeSettings, machine: EmptyMachine, origin: Origin | None, commit: str | None, survey: Survey
) -> PlannedInstallation:
    observation, host, python = survey.observations[name], survey.cluster["hosts"][name], machine["python"]
    subfolder = origin["subfolder"] if origin else SUBFOLDER
    root = settings["path"].removesuffix(f"/{subfolder}")
    folder = posixpath.join(root, subfolder).rstrip("/")
    has_environment = "python" not in settings["asked"]
    has_gpu = _gpu_roles.should_work(host)
    repository = settings["repository"] or (origin["url"] if origin else "")
    return {
        "root": root,
        "folder": folder,
        "repository": _text.one_line(secrets.mask_text(repository)),
        "has_credential": secrets.mask_text(repository) != repository,
        "omits_credential": bool(origin and origin["has_credential"] and not settings["repository"]),
        "revision": settings["revision"] if "revision" in settings["asked"] else commit or "HEAD",
        "python": f"{folder}/{new_checkout.ENVIRONMENT}/bin/python" if has_environment else settings["python"],
        "base_python": python["path"] if python and has_environment else None,
        "torch_folder": python["torch_folder"] if python else None,
        "requirements": list(settings["requirements_files"]),
        "pip_options": pytorch.pip_options(observation["machine"], has_gpu),
        "needs_cuda": has_gpu,
    }
