# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute the desired state of a node: its files and its service.

This module is pure, except that it reads the collection's roles. `_pending` compares a desired state with the node.
"""

import dataclasses
import functools
import json
import typing as t

from ...module_utils._generation import managed_files, original_command
from ...module_utils._generation.entries import FileEntry
from ...module_utils._locks.content import CLAIM, ORCHESTRATOR_LOCK
from ...module_utils._node import firewall, hosts_digest
from ...module_utils._node import secrets as _secrets
from ...module_utils._node.command import SERVICE_NAME
from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.launch import (
    GENERATION_VARIABLE,
    HEALER_SWITCHES,
    ROLES_VARIABLE,
    SETTINGS_VARIABLE,
    STATE_DIR_VARIABLE,
)
from ...module_utils._ringrift.layout import HOSTS_FILE, STATE_FOLDER
from ...module_utils._service import job_processes
from ...module_utils._service.operation import ServiceControl
from ...module_utils._starts import managed_options
from .._base._node_plan import AdvertisedValues, NodePlan
from .._facts import _features
from .._facts._facts import file_digest, file_mode, has_file
from . import (
    _drop_in,
    _firewall,
    _migrations,
    _operator_settings,
    _original_command,
    _original_startup,
    _paths,
    _refusals,
    _rendering,
)
from ._node_settings import DEFAULT_PYTHON
from ._types import Generation, NodeSettings, ProcessDependencies

ON_START_HOOK = f"if [ -x {_paths.ON_START} ]; then\n    {_paths.ON_START} || true\nfi\n"
# The prefix of each generation's identity, with systemd and in containers. The same settings must keep their identity
# in every release, because another one restarts the node.
IDENTITY_PREFIX, CONTAINER_IDENTITY_PREFIX = "4-", "5-"


def token_entry(token: str, user: str, observation: Observation) -> FileEntry:
    """Return the entry for RingRift's token file. Its other services read that as the user who owns the checkout."""
    paths = (_paths.TOKEN, observation["hosts_file"]["path"] or "")
    current, of_checkout = (
        observation["files"][path]["owner"] if path in observation["files"] else None for path in paths
    )
    owner = next((name for name in (current, user, of_checkout) if name not in (None, "root")), user)
    return {"path": _paths.TOKEN, "secret": token, "owner": owner}


def _with_former_path(value: str) -> str:
    """Return the token's path as earlier releases had it in the identity, so that its move restarts no node."""
    return _paths.FORMER_TOKEN if value == _paths.TOKEN else value


@dataclasses.dataclass(eq=False, repr=False)
class DesiredNode:
    """The desired state of a node. `_image_supervisord` has that of a container whose image runs supervisord."""

    name: str
    settings: NodeSettings
    # Its part of the cluster plan.
    plan: NodePlan
    observation: Observation
    hosts_content: str
    # All files are written, even if those on the node could be kept.
    rewrite: bool = False
    # Its restart starts a commit that no run has checked out, and that has not been tried.
    has_untried_checkout: bool = False

    def __post_init__(self) -> None:
        settings, observation = self.settings, self.observation
        node_python = observation["python"]
        if self.rewrite and settings["python"] == node_python["in_use"]:
            # New files use the stable path of the interpreter, instead of the one in the old files.
            settings = self.settings = t.cast(NodeSettings, {**settings, "python": node_python["executable"]})
        self.software = observation["orchestrator"]
        # The orchestrator runs with the node's original command. With systemd, its unit is kept too.
        self.systemd = settings["service_manager"] == "systemd"
        self.identity_prefix = IDENTITY_PREFIX if self.systemd else CONTAINER_IDENTITY_PREFIX
        self.code_update = settings["update_to"]
        self.update_due = self.code_update is not None and self.code_update["due"]
        self.update_refusal = self.code_update["refusal"] if self.code_update else None
        # The operator's secret variables. They are sent and stored like the other secrets.
        self.secret_environment = {
            name: value for name, value in settings["environment"].items() if not _secrets.may_show(name, str(value))
        }
        if settings["is_reserved"]:
            self.secret_environment.pop(ROLES_VARIABLE, None)

        self.allowed = settings["allowed"]
        # Without systemd, the machine is a provider's container, and can't have a firewall.
        can_filter = self.systemd and _firewall.has_nft(observation)
        self.has_firewall = bool(self.allowed and not self.allowed.unknown) and can_filter
        # The keeper adopts jobs, so that they survive a restart. But RingRift's orchestrator kills every process that
        # looks like a job, and the keeper itself can look like one, for example if Python is /home/trainer/bin/python.
        self.looks_like_job = job_processes.kind_of([self.python(), _paths.KEEPER, _paths.START]) is not None
        self.has_keeper = not self.systemd or not self.looks_like_job
        self.original_startup = _original_startup.read_original_startup(observation)
        self.files_to_correct = _migrations.files_to_correct(observation)

    def python(self) -> str:
        """Return the interpreter that runs the collection's own programs."""
        python = self.observation["python"]
        return str((None if self.rewrite else python["in_use"]) or python["executable"] or DEFAULT_PYTHON)

    # --- how the orchestrator starts ---

    def arguments(self) -> list[str]:
        """Return the options that are appended to the original command, without seeds and relays."""
        port = self.plan["advertise_port"]
        return _original_command.arguments(self.settings, self.observation, self.original_startup, port)

    def written_paths(self) -> list[str]:
        """Return the paths that the orchestrator writes to. It can't start if another user owns one of them."""
        configured = {**self.original_startup["environment"], **self.settings["environment"]}.get(STATE_DIR_VARIABLE)
        directory = self.original_startup["directory"] or self.settings["path"]
        state = str(configured or f"{directory}/{STATE_FOLDER}")
        data, locks, logs = (f"{self.settings['path']}/{name}" for name in ("data", "data/coordination", "logs"))
        return [data, locks, logs, f"{locks}/{CLAIM}", f"{locks}/{ORCHESTRATOR_LOCK}", state, f"{state}/*.db"]

    def environment(self) -> dict[str, str]:
        """Return the managed variables and the operator's, without seeds and secrets."""
        variables = _original_command.environment(self.name, self.settings, self.plan, self.observation)
        if self.settings["is_reserved"]:
            variables[ROLES_VARIABLE] = managed_files.TRAINING_ROLES
        return {name: value for name, value in variables.items() if name not in self.secret_environment}

    # --- what differs between the kinds of node ---

    def service(self) -> ServiceControl:
        """Return how the service is controlled."""
        return {
            "name": SERVICE_NAME,
            "manager": "systemd" if self.systemd else "on_start",
            "supervisor_command": [],
            "supervisor_start_command": [],
            "port": int(self.settings["port"]),
        }

    def refusals(self) -> list[str]:
        """Return why the node is skipped, one sentence for each reason."""
        has_secrets = bool(self.settings["cluster_token"] or self.secret_environment)
        return _refusals.common(self.settings, self.observation, has_secrets)

    # --- files ---

    def secrets(self) -> list[FileEntry]:
        """Return the files that hold secrets."""
        token, user = self.settings["cluster_token"], self.settings["user"]
        entries: list[FileEntry] = [token_entry(token, user, self.observation)] if token else []
        # The unit of an earlier release does not start without this file.
        needed = self.systemd and self.observation["written"]["files"].get(_paths.SECRETS)
        if self.secret_environment or needed:
            environment = t.cast(dict[str, str], self.secret_environment)
            entries.append({"path": _paths.SECRETS, "environment": environment, "owner": user})
        return entries

    def _secret_digests(self) -> dict[str, str]:
        """Return the digest of each file with secrets, including a token that stays as it is."""
        digests = {entry["path"]: _rendering.digest_of(entry) for entry in self.secrets()}
        if _original_command.keeps_token(self.settings, self.observation):
            return {_paths.TOKEN: file_digest(self.observation, _paths.TOKEN) or "", **digests}
        return digests

    def rendered(self) -> list[FileEntry]:
        """Return the files that are made from templates."""
        return _rendering.files(self._layout(), self.observation)

    def _layout(self) -> _rendering.Layout:
        arguments, environment = self.arguments(), self.environment()
        overridden = sorted({*managed_options.option_names(arguments), *environment})
        command = _original_command.command(self.settings, self.observation, self.original_startup, overridden)
        return _rendering.Layout(
            name=self.name,
            settings=self.settings,
            plan=self.plan,
            arguments=arguments,
            environment=environment,
            has_secret_variables=bool(self.secret_environment),
            python=self.python(),
            command=command,
            unit_settings=self.original_startup["unit_settings"],
            systemd=self.systemd,
            has_keeper=self.has_keeper,
            has_firewall=self.has_firewall,
        )

    def _links(self) -> list[FileEntry]:
        unit = _drop_in.persistent_unit(self.observation) or _paths.UNIT
        return [{"path": _paths.ENABLED_LINK, "link": unit}] if self.systemd else []

    def _seed_edits(self) -> list[FileEntry]:
        """Return the edits of seed lists in source files.

        In a checkout that gets updates, an edit would be lost. The seeds on the command line and in the environment
        are enough, because they are dialled first. Today's RingRift is never edited, because it can't use public seeds.
        """
        peers = [] if _features.of(self.observation).listens_on_tailscale_only else self.plan["peers"]
        if self.code_update or self.software["self_updating"] or not peers:
            return []
        editable = [literal["file"] for literal in self.observation["seeds"]["literals"] if not literal["refusal"]]
        return [{"path": path, "seeds": list(peers)} for path in dict.fromkeys(editable)]

    def _modes(self) -> dict[str, str]:
        """Return the most permissive mode for each file that holds secrets."""
        return {original_command.SETTINGS: "0640", **{entry["path"]: "0600" for entry in self.secrets()}}

    def _identity(self) -> str:
        """Return the identity of the generation."""
        return self.identity_prefix + _rendering.digest(json.dumps(self.depends_on(), sort_keys=True, default=str))[:14]

    def depends_on(self) -> ProcessDependencies:
        """Return the values that the running process depends on."""
        settings, plan = self.settings, self.plan
        # These switches may wait for the next start, unless the operator has set them as variables.
        may_wait = {*HEALER_SWITCHES, original_command.PREFIX_VARIABLE} - settings["environment"].keys()
        return {
            "start": [None, settings["port"], plan["advertise_host"], {"arguments": self.arguments()}],
            "environment": {
                name: _with_former_path(value) for name, value in self.environment().items() if name not in may_wait
            },
            "manager": [
                settings["service_manager"],
                settings["user"],
                settings["restart_seconds"],
                settings["stop_seconds"],
                # Earlier releases had a watchdog's timeout here, and another value would restart the node.
                None if self.systemd else 60,
            ],
            # Earlier releases had the settings of a replaced unit here.
            "limits": [settings["sandbox"], self.has_firewall, []],
            "locks": settings["stale_lock_paths"],
            "secrets": [[_with_former_path(path), digest] for path, digest in self._secret_digests().items()],
            # Earlier releases had the ID of deployed code here.
            "release": None,
            "hosts_file": plan["hosts_digest"],
            # The hosts file is read at each start, and only its voters matter.
            "voters": plan["voters"],
        }

    @functools.cached_property
    def files_are_current(self) -> bool:
        """Whether the files on the node can be kept, because they have the desired effect and are unmodified."""
        return not self.rewrite and (self._has_desired_effect() or self._earlier_values is not None)

    @functools.cached_property
    def _earlier_values(self) -> AdvertisedValues | None:
        """The values in the node's files, if those are as good as the planned ones."""
        for before in (*self.plan["before_probes"], *self.plan["before_overlay"], *self.plan["before_failover"]):
            if dataclasses.replace(self, plan={**self.plan, **before}, rewrite=False)._has_desired_effect():
                return before
        return None

    def _has_desired_effect(self) -> bool:
        written = self.observation["written"]
        generation = written["generation"]
        if not generation or self.rewrite or self.update_due or self._files_changed(written["files"]):
            return False
        if self.has_firewall and _migrations.has_rejected_firewall_rules(self.observation, self.rendered):
            return False
        return has_file(self.observation, original_command.PATH) and generation == self._identity()

    def _files_changed(self, written: t.Mapping[str, str | None]) -> bool:
        """Return whether files differ from what was `written`, or have modes that are too permissive."""
        # The unit of an earlier release, and the files that it reads, now count as the node's original ones.
        operator_owned: tuple[str, ...] = (
            (_paths.UNIT, _paths.NODE_CONF, _original_startup.LEGACY_DROP_IN_PATH) if self.systemd else ()
        )
        operator_owned += () if self.settings["cluster_token"] else (_paths.TOKEN,)
        if any(
            file_digest(self.observation, path) != sha256
            for path, sha256 in written.items()
            if path not in operator_owned
        ):
            return True
        return any(
            int(file_mode(self.observation, path) or "0", 8) & ~int(mode, 8) for path, mode in self._modes().items()
        )

    def rewritten(self, plan: NodePlan) -> DesiredNode:
        """Return a copy with this plan that writes all files. Earlier values stay, so that it needs no restart."""
        if (self.rewrite or not self._has_desired_effect()) and self._earlier_values:
            plan = {**plan, **self._earlier_values}
        return dataclasses.replace(self, plan={**plan, "coordinator": self.plan["coordinator"]}, rewrite=True)

    @functools.cached_property
    def generation(self) -> Generation:
        """All files of the node. If its files can be kept, only the hosts file and what depends on it.

        The identity doesn't cover the rest of the hosts file, edits of other programs' files, seeds and relays.
        Connected nodes use new seeds after their next start, and other nodes are restarted anyway. Raises ValueError if
        a setting can't be written.
        """
        settings, files_are_current = self.settings, self.files_are_current
        rendered, secrets, links = self.rendered(), self.secrets(), self._links()
        generation = (self.observation["written"]["generation"] if files_are_current else None) or self._identity()
        for entry in rendered:
            if entry["path"] == original_command.SETTINGS:
                labels = f"{SETTINGS_VARIABLE}={_operator_settings.digest(settings)}\n"
                entry["content"] = f"{entry['content']}{labels}{GENERATION_VARIABLE}={generation}\n"
        managed_paths = {entry["path"] for entry in [*rendered, *links, *secrets]}
        if files_are_current:
            rendered, secrets, links = ([entry for entry in rendered if entry["path"] in self.files_to_correct], [], [])
        hosts_path = f"{settings['path']}/{HOSTS_FILE}"
        hosts_file: FileEntry = {
            "path": hosts_path,
            "content": self.hosts_content,
            "mode": "0644",
            "owner": settings["user"],
        }
        # The members are not part of the identity, so that no node restarts for a new member.
        members = [_rendering.firewall_members(self.allowed).copy()] if self.has_firewall else []
        files = [*rendered, hosts_file, *members]
        digests = self._digests([*files, *secrets])
        startup_edits, remove = _original_startup.disable_other_startups(
            self.observation,
            [] if self.systemd else settings["on_start_hooks"],
            ON_START_HOOK,
            {hosts_path, firewall.MEMBERS_FILE, *managed_paths},
            self.plan["coordinator"],
            self.systemd,
        )
        needs_name = not (files_are_current or self.systemd)
        # The former token file is only replaced by RingRift's own.
        kept = {*managed_paths, *digests, *(() if _paths.TOKEN in managed_paths else (_paths.FORMER_TOKEN,))}
        unneeded = [path for path in _paths.OPTIONAL if path not in kept and has_file(self.observation, path)]
        return {
            "generation": generation,
            # The checkout comes first, because it is most likely to fail.
            "files": [
                *self._checkout_entries(),
                *files,
                *links,
                *startup_edits,
                *self._seed_edits(),
                *(_migrations.node_name_edit(self.name, self.observation) if needs_name else []),
            ],
            "secrets": [entry["path"] for entry in secrets],
            "remove": remove + ([] if files_are_current else unneeded),
            "target": {
                "files": digests,
                "modes": {} if files_are_current else self._modes(),
                "generation": generation,
                "revision": self.requested_commit(),
                "version": self.code_update["version"] if self.code_update and self.update_due else None,
            },
        }

    def requested_commit(self) -> str | None:
        """Return the commit of an update."""
        return self.code_update["revision"] if self.code_update and not self.code_update["is_repair"] else None

    def _checkout_entries(self) -> list[FileEntry]:
        update = self.code_update
        if not (update and self.update_due):
            return []
        return [{"path": self.settings["path"], "revision": update["revision"], "branch": update["branch"]}]

    def _digests(self, files: t.Iterable[FileEntry]) -> dict[str, str]:
        """Return the desired digest of each file."""
        digests = {
            entry["path"]: _rendering.digest_of(entry) for entry in files if not _rendering.has_deferred_content(entry)
        }
        hosts_file = self.observation["hosts_file"]
        path, own_digest = hosts_file["path"], hosts_file["own_sha256"]
        if path is None or path not in digests or not own_digest:
            return digests
        if hosts_file["sha256"] == digests[path] or own_digest == hosts_digest.digest_for(
            self.name, self.hosts_content
        ):
            # Corrections for other nodes are not a reason to write the hosts file.
            del digests[path]
        return digests
