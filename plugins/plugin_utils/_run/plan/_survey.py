# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The first step of an evaluation: read the hosts file, and sort the nodes by what a run may do with them. Pure."""

import contextlib
import hashlib
import typing as t

from ....module_utils._cluster import view as _cluster_view
from ....module_utils._cluster.view import StabilityResult, View
from ....module_utils._generation.restored_state import Retained
from ....module_utils._observation.schema import HostsFile, Observation, RemoteRevision
from ..._base import _changes, _providers, _tasks, _text
from ..._base._request import Playbook, Request
from ..._base._settings import Settings
from ..._base._task_results import ConfigResult, InstallResult, ObserveResult
from ..._diagnosis._activity import Activity
from ..._diagnosis._controller_tailscale import ControllerTailscale
from ..._diagnosis._leader_log import LocalLog
from ..._diagnosis.cluster import _hosts_file
from ..._diagnosis.node import _gone_machines, _skipped_nodes
from ..._facts import _facts, _failure_detector, _features, _silence, _version_text
from ..._facts._version_text import VersionText
from ..._findings import _catalogue
from ..._findings._findings import Finding
from ..._hosts_file import _file_findings, _spelling
from ..._hosts_file._hosts_edit import Edits
from ..._hosts_file._types import Cluster
from ..._records._run_types import HostsFilePart
from ..._records._types import TrainingChange
from ..._topology import _tailscale_addresses, _tailscale_only
from ..request import _inputs, _pause, _tags
from ..request._controller import Controller, Revision
from ..request._saved_trainings import SavedTrainings
from . import _housekeeping, _leader_change
from .roster._roster import Machines, Roster

OLDER_FILE = "The nodes have a newer hosts file, whose edits this run would overwrite (HOSTS_FILE_OLDER)."


class EvaluationInputs(t.NamedTuple):
    """The inputs of an evaluation, apart from the hosts file and the settings."""

    # The result of checking each node.
    observed: t.Mapping[str, ObserveResult]
    request: Request = Request()
    # The limit has only Macs, so the task is not about the managed nodes.
    only_macs: bool = False
    # The views of voters that the run may not change.
    outside: t.Mapping[str, View | None] = {}
    # See `_run_types.RunSetup`.
    seen_lately: t.Collection[str] = ()
    lost_long: t.Mapping[str, str] = {}
    activity: Activity | None = None
    # The value of `p2p_maintenance` for each node that sets it.
    maintenance: t.Mapping[str, object] = {}
    # The revisions for checkouts, from `_checkout_update.agreed_revisions`.
    updates: t.Mapping[str, RemoteRevision] = {}
    # In an update: the nodes outside the limit, and those that must not get the commit yet (`_commit_trial`).
    others: t.Mapping[str, Observation] = {}
    held: t.Collection[str] = ()
    # In a rollback, what `node_config` would do on each node.
    previews: t.Mapping[str, ConfigResult] | None = None
    # In a rollback, the operator's hosts file if it is restored.
    hosts_backup: str | None = None
    # The hosts file has a new voter list that is built from survivors (`_recovery`).
    recovering: bool = False
    # The result of `cluster_health`, if the cluster was monitored to identify the leader.
    leaders: StabilityResult | None = None
    # The digest and modification time of the hosts file on disk. A recovery evaluates a different text.
    saved: tuple[str, float] | None = None
    check_mode: bool = False
    # The nodes that tags have selected (`_tags`), if that has been decided.
    selected: t.Sequence[str] | None = None
    # This is the final evaluation of the run, which makes no more corrections.
    final: bool = False
    # For the final evaluation, the results of `_waves.not_started` and `_waves.skipped_for_jobs`.
    not_started: t.Mapping[str, str] = {}
    busy: t.Mapping[str, str] = {}
    # In the pass that follows the installations, the result of each. It is None before.
    installed: t.Mapping[str, InstallResult] | None = None
    controller: Controller = Controller()
    # The nodes that the saved plan restarts. Where several nodes would do, the run chooses these again.
    planned: t.Collection[str] = ()
    # The hosts files of voters outside the limit (`_voter_hosts_files`).
    outside_files: t.Mapping[str, HostsFile] = {}
    # The logs of the orchestrators that run on the controller.
    local_logs: t.Mapping[str, LocalLog] = {}
    tailscale: ControllerTailscale = ControllerTailscale()
    # The public addresses at which the controller could send commands without a token, by node.
    open_ports: t.Mapping[str, str] = {}
    # For how many seconds an update or a rollback has been running, in this process or another one.
    update_age: float | None = None
    # The Mac that is the controller, if the run may restart it for `p2p_leader`.
    controller_mac: str | None = None
    # The limit has only that Mac, so the run changes no other nodes than `p2p_leader` needs.
    only_moves_leader: bool = False
    # The Mac that is the controller, if it is a stopped voter that the run starts although the leader stays the same.
    stopped_mac: str | None = None
    trainings: SavedTrainings = SavedTrainings()
    # In a run's later checks, the nodes that its plan has reserved for trainings.
    reserved_nodes: t.Collection[str] | None = None
    # Whether there is a cluster, which the run's first check decides.
    has_cluster: bool = True
    # Without a cluster: the commits that the run has chosen for trainings, and what resolves a name in a repository.
    training_commits: t.Mapping[str, str] = {}
    resolve_revision: t.Callable[[str, str], Revision] = lambda _repository, name: Revision(name)
    # For a rollback without a cluster: what each earlier run has done to the trainings, by its ID.
    training_runs: t.Mapping[str, t.Sequence[TrainingChange]] = {}
    # The operator's clone has uncommitted changes to RingRift's training loop.
    has_edited_loop: bool = False
    # This is a check, and another run of the controller is at work.
    has_other_run: bool = False
    # The ID of the run, and the time of this evaluation.
    run_id: str = ""
    now: float = 0.0


class Survey(t.NamedTuple):
    """What is known about the cluster before anything is planned."""

    settings: Settings
    inputs: EvaluationInputs
    repairs: _tags.RepairSelection
    # The hosts file with the requested changes, such as `p2p_gone`, as text and parsed, and those changes.
    text: bytes
    cluster: Cluster
    file_changes: HostsFilePart
    # The Tailscale addresses that only the nodes know. `cluster` has them already, and `text` does not.
    learned_addresses: Edits
    # The findings if the voters have a newer hosts file, and whether the run may correct its own.
    older_file: list[Finding]
    may_edit_file: bool
    members: list[str]
    voters: list[str]
    # The members that the run is limited to.
    scope: list[str]
    observations: dict[str, Observation]
    views: dict[str, View | None]
    # The members that were observed on a machine of their own, and those of them that are not in maintenance.
    reached: dict[str, Observation]
    changeable: dict[str, Observation]
    # For each node that can't be changed, the reason.
    invalid: dict[str, str]
    unreachable: dict[str, _changes.TaskFailure]
    report_only: dict[str, Finding]
    in_maintenance: dict[str, str]
    working: list[str]
    # Other nodes' reports can prove a quorum that SSH doesn't reach.
    has_quorum: bool
    # The nodes that lead RingRift's orchestrators now, and whether their hosts files prefer another leader.
    leaders: frozenset[str]
    is_leader_edited: bool
    # The preferred leader in the operator's file, without `p2p_leader`.
    former_preference: str | None
    mac_move: _leader_change.MacMove | None
    # The nodes that the update takes from the earlier RingRift to today's.
    upgraded: list[str]
    # The leader's version text, if workers need it now or after the update.
    leaders_version: VersionText | None
    roster: Roster
    # Why the whole run is refused, and the validation errors of `p2p_maintenance`.
    refusals: list[str]
    errors: list[str]

    @property
    def request(self) -> Request:
        """Return what the operator has asked for."""
        return self.inputs.request

    @property
    def task(self) -> Playbook:
        """Return the task for the managed nodes. With a Mac alone, they keep their code and their processes."""
        return "stabilize" if self.inputs.only_macs and self.request.traits.renews_processes else self.request.task

    @property
    def traits(self) -> _tasks.Traits:
        """Return what the task does on the managed nodes."""
        return _tasks.TASKS[self.task]

    @property
    def versioned_leader(self) -> str | None:
        """Return the only leader, if it has reported a version text that workers need."""
        name = next(iter(self.leaders)) if len(self.leaders) == 1 else None
        return name if self.leaders_version and _version_text.reported(name, self.observations) else None

    @property
    def has_cluster(self) -> bool:
        """Return False if the machines only train, so that they need no leader, voters, token or Tailscale."""
        return self.inputs.has_cluster

    @property
    def is_new_cluster(self) -> bool:
        """Return whether every checked machine is empty or has just been installed, and no managed node responds."""
        nodes, hosts = {**self.inputs.others, **self.reached}.values(), self.cluster["hosts"]
        responding = (name for name, view in self.views.items() if view and view["answers"])
        if not self.reached or any(_providers.is_managed(hosts.get(name)) for name in responding):
            return False
        return all(
            _facts.is_fresh(node) or not (_facts.has_orchestrator(node) or _facts.has_started(node)) for node in nodes
        )

    @property
    def preferred_leader_runs(self) -> bool:
        """Return whether the preferred leader responds to a node, or to the controller that it runs on."""
        view, mac = self.views.get(self.cluster["preferred_leader"] or ""), self.inputs.controller.leader
        return bool((view and view["answers"]) or (mac and mac.is_running))

    @property
    def starting_mac(self) -> str | None:
        """Return the Mac that this pass starts as the leader of a new cluster, right before the nodes."""
        mac, is_second_pass = self.inputs.controller.leader, self.inputs.installed is not None
        is_due = is_second_pass and not self.inputs.final and self.is_new_cluster and not self.preferred_leader_runs
        return mac.name if mac and is_due else None

    @property
    def first_mac(self) -> str | None:
        """Return the Mac that gets its new process before the run stops any node."""
        return self.mac_move.name if self.mac_move and self.mac_move.takes_over else self.inputs.stopped_mac

    @property
    def retained(self) -> list[Retained]:
        """Return what a rollback leaves as it is. While the voters have a newer hosts file, nothing writes it."""
        return ["code", "hosts_file"] if self.traits.uninstalls else ["hosts_file"] if self.older_file else []

    @property
    def is_rollback(self) -> bool:
        """Return whether the run is a rollback."""
        return self.inputs.previews is not None


def survey(text: bytes, source: str, settings: Settings, scope: t.Sequence[str], inputs: EvaluationInputs) -> Survey:
    """Return the survey. `text` is the content of the hosts file, and `source` its path. Raises RunError."""
    observed = inputs.observed
    same_machine = _skipped_nodes.same_machine(_inputs.observations(observed))
    observations = {name: item for name, item in _inputs.observations(observed).items() if name not in same_machine}
    report_only = {**same_machine, **_skipped_nodes.started_elsewhere(observations)}
    report_only.update(_skipped_nodes.shared_folder(observations, inputs.others))
    report_only.update(_skipped_nodes.with_embedded_orchestrator(observations))
    outdated = _skipped_nodes.awaiting_upgrade_step(observations)
    report_only.update(outdated)
    invalid = {name: item["observation_invalid"] for name, item in observed.items() if item.get("observation_invalid")}
    views = {**inputs.outside, **{name: observation["view"] for name, observation in observations.items()}}

    text, misspelt = _spelling.correct_file(text)
    unedited, gone = text, _inputs.remove_gone_hosts(text, source, inputs.request.gone)
    still_alive = _gone_machines.still_alive(inputs.request.gone, {*observations, *inputs.others}, views)
    if still_alive:
        error = _inputs.RunError("\n".join(still_alive))
        window = _text.format_duration(settings["p2p_window"])
        error.advice = f"Shut the machine down first. If you have just done that, run this again in {window}"
        if inputs.others.keys() & inputs.request.gone:
            # It may have a training, and only a check can tell whether it is free.
            error.advice = "A machine is only retired once it is destroyed. This shows whether it is free for that"
            error.command = _catalogue.DIAGNOSE
        raise error
    text, cluster = gone.text, _inputs.read_cluster(gone.text, source, settings)
    requested = inputs.request.leader
    leaders = _leader_change.current_leaders(observations, cluster, requested)
    refusals = _unusable_leader_option(requested, inputs)
    new_leader = None if refusals or inputs.final or requested in ("", cluster["preferred_leader"]) else requested
    former_preference = cluster["preferred_leader"]
    if new_leader:
        text = _inputs.set_preferred_leader(text, source, new_leader)
        cluster = _inputs.read_cluster(text, source, settings)
    if not inputs.has_cluster:
        # A Mac only matters to a cluster.
        cluster["hosts"] = {name: host for name, host in cluster["hosts"].items() if _providers.is_managed(host)}
    saved = inputs.saved if inputs.has_cluster else None
    older_file = _hosts_file.older_hosts_file(observations, inputs.outside_files, cluster, *saved) if saved else []
    # A Mac that returns after a failover has such a file, and its restart as the leader loses no edit.
    if older_file and requested == inputs.controller_mac and inputs.request.traits.restarts:
        older_file = [] if _differs_only_in_leader(text, source, observations) else older_file
    if older_file and not inputs.final and (gone.text != unedited or inputs.recovering or inputs.hosts_backup):
        refusals.append(OLDER_FILE)
    if older_file and not (requested or inputs.recovering or inputs.previews is not None):
        # The cluster is evaluated against the leader that it has agreed on since.
        text = _with_leader_of_nodes(text, source, observations)
        cluster = _inputs.read_cluster(text, source, settings)
    may_move = not (inputs.final or refusals or older_file)
    repairs = _tags.RepairSelection(settings.get("p2p_tags"))
    cluster["findings"] = repairs.file_findings(
        [*cluster["findings"], *_file_findings.misspelling_findings(misspelt, source)]
    )
    # The hosts file is not edited if no node could be observed, or if the voters have a newer one.
    may_edit_file = bool(observations) and not older_file
    corrections = misspelt if may_edit_file and "other" in repairs.repairs else []

    members = _inputs.members(cluster)
    is_member = set(members)
    voters = [name for name in cluster["voters"] if name in is_member]
    managed = {name for name in members if _providers.is_managed(cluster["hosts"][name])}
    report_only = {**_skipped_nodes.named_as_other_member(observations, managed), **report_only}
    reported_state = _cluster_view.evaluate_cluster(views, members, voters, invalid)
    # Nodes in `p2p_gone` may respond again, but they are not members.
    skipped = report_only.keys() - (outdated if inputs.request.rolls_back else ())
    reached = {name: item for name, item in observations.items() if name in is_member and name not in skipped}
    learned_addresses = _tailscale_addresses.missing_address_edits(cluster["hosts"], reached)
    cluster["hosts"] = _tailscale_addresses.with_addresses(cluster["hosts"], learned_addresses)
    upgraded, checked = _upgraded_nodes(inputs, reached), {**inputs.others, **reached}
    # A new cluster gets the controller's code.
    code = None if any(map(_facts.has_code, checked.values())) else inputs.controller.code
    on_tailscale = members if code and code.features.listens_on_tailscale_only else upgraded
    cluster = _tailscale_only.applied(cluster, checked, on_tailscale)
    needs_version = upgraded or _features.of_cluster(reached).requires_same_version
    by_setting, errors = _pause.in_maintenance(cluster, inputs.maintenance)
    in_maintenance = _housekeeping.with_maintenance_files(by_setting, reached)
    unobserved = is_member.difference(observations, invalid, same_machine)
    unreachable = {name: _inputs.observation_failure(item) for name, item in observed.items() if name in unobserved}
    silent = _silence.silent_machines(cluster, unreachable, views, inputs.has_cluster, bool(inputs.tailscale.problem()))
    named = inputs.request.nodes if inputs.request.traits.installs else ()
    machines = Machines([name for name in members if name in managed], checked, silent, named)
    return Survey(
        settings=settings,
        inputs=inputs,
        repairs=repairs,
        text=text,
        cluster=cluster,
        file_changes={
            "edits": gone.edits,
            "misspelt": [correction.copy() for correction in corrections],
            "listed": gone.listed,
            "preferred_leader": new_leader,
        },
        learned_addresses=learned_addresses,
        older_file=older_file,
        may_edit_file=may_edit_file,
        members=members,
        voters=voters,
        # After a recovery, some nodes in the scope are no longer members.
        scope=[name for name in scope if name in is_member],
        observations=observations,
        views=views,
        reached=reached,
        changeable={name: item for name, item in reached.items() if name not in in_maintenance},
        invalid=invalid,
        unreachable=unreachable,
        report_only=report_only,
        in_maintenance=in_maintenance,
        working=_failure_detector.working_nodes(reported_state, observations),
        has_quorum=reported_state["quorum"]["ok"],
        leaders=leaders,
        is_leader_edited=_leader_change.changes_preference(cluster["preferred_leader"], observations),
        former_preference=former_preference,
        mac_move=_mac_move(inputs, cluster, observations, leaders) if may_move else None,
        upgraded=upgraded,
        leaders_version=_leaders_version(inputs, cluster, reached, leaders) if needs_version else None,
        roster=Roster(settings, inputs.trainings, machines),
        refusals=refusals,
        errors=errors,
    )


def _upgraded_nodes(inputs: EvaluationInputs, observations: _facts.Observations) -> list[str]:
    previews = filter(None, (result.get("update_preview") for result in inputs.observed.values()))
    commits = {remote["revision"] for remote in inputs.updates.values()}
    targets = [_features.of_code(item) for item in previews if item["revision"] in commits]
    if inputs.only_macs or _features.TODAY not in targets:
        return []
    return [
        name for name, node in observations.items() if _facts.has_code(node) and _features.of(node) != _features.TODAY
    ]


def _leaders_version(
    inputs: EvaluationInputs, cluster: Cluster, observations: _facts.Observations, leaders: frozenset[str]
) -> VersionText | None:
    """Return the leader's version text. Without a response, it is that of its next start, or the usual one."""
    name = next(iter(leaders)) if len(leaders) == 1 else cluster["preferred_leader"] or ""
    text = _version_text.reported(name, observations)
    text = text or (observations[name]["orchestrator"]["version"] if name in observations else None)
    text = text or (inputs.local_logs[name].next_version if name in inputs.local_logs else None)
    mac = inputs.controller.leader
    text = text or (mac.next_version if mac and mac.name == name else None)
    return _version_text.parse(text) if text else _version_text.of_most_checkouts(observations)


def _with_leader_of_nodes(text: bytes, source: str, observations: _facts.Observations) -> bytes:
    """Return the hosts file with the preferred leader of the nodes' files, if that edit is possible."""
    if preferred := _leader_change.preferred_by_nodes(observations):
        with contextlib.suppress(_inputs.RunError):
            return _inputs.set_preferred_leader(text, source, preferred)
    return text


def _differs_only_in_leader(text: bytes, source: str, observations: _facts.Observations) -> bool:
    """Return whether the newest hosts file on any node is `text`, apart from its preferred leader."""
    copies = [observation["hosts_file"] for observation in observations.values()]
    newest = max(copies, key=lambda copy: copy["modified"] or 0.0)
    return newest["sha256"] == hashlib.sha256(_with_leader_of_nodes(text, source, observations)).hexdigest()


def _mac_move(
    inputs: EvaluationInputs, cluster: Cluster, observations: _facts.Observations, leaders: frozenset[str]
) -> _leader_change.MacMove | None:
    """Return what the controller's own orchestrator has to do for `p2p_leader`, if anything."""
    mac = inputs.controller_mac
    if mac is None:
        return None
    if mac == inputs.request.leader:
        restarts = mac not in leaders or inputs.request.traits.restarts
        return _leader_change.MacMove(mac, takes_over=True) if restarts else None
    may_lead = mac in leaders or mac == _leader_change.cut_off_leader(observations, cluster, inputs.local_logs, ())
    return _leader_change.MacMove(mac, takes_over=False) if may_lead else None


def _unusable_leader_option(leader: str, inputs: EvaluationInputs) -> list[str]:
    """Return why this kind of run can't apply `p2p_leader`."""
    if not leader or inputs.final:
        return []
    if inputs.previews is not None:
        return ["p2p_leader cannot be combined with a rollback. Run `stabilize` with it afterwards."]
    return []
