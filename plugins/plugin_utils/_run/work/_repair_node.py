# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that prepare one node for its restart: watchdogs, Tailscale, software, files and locks.

All nodes are prepared at once and without the guard, so nothing here may stop an orchestrator or a job.
"""

import time
import typing as t

from ....module_utils._generation.entries import FileEntry
from ....module_utils._generation.path_states import HOSTS_FILE_SUFFIX
from ....module_utils._release.layout import ENVIRONMENT
from ..._base._task_results import TaskResult
from ..._records._run_types import NodeWork
from ..calls import _modules
from ..calls._node_steps import ModuleCaller, NodeSteps, StepFailed, unless_failed
from ._keep_house import NodeHousekeeping


class NodeReadiness(NodeHousekeeping):
    """The steps before a node's files are written. After a failure, the remaining ones are skipped."""

    def __init__(self, work: NodeWork, call: ModuleCaller, check_mode: bool, run_id: str, gets_files: bool) -> None:
        super().__init__(work, call, check_mode)
        self.run_id, self.gets_files = run_id, gets_files

    def run(self) -> None:
        """Make the node ready for new files."""
        self.set_cordon("present")
        try:
            self.keep_house()
            self.stop_watchdogs()
            if self.work["overlay"]:
                self.start_tailscale(self.work["overlay"])
            if self.gets_files and self.work["fetches"]:
                result = self.run_step("fetched", _modules.orchestrator_checkout(self.work["fetches"]))
                self.outcome.environment = result["environment"]["target"] if "environment" in result else ""
        except StepFailed as error:
            self.record_failure(error.result, "repaired")

    def stop_watchdogs(self) -> None:
        """Comment out the lines of cron tables and scripts that start watchdogs.

        Processes and units wait for the node's turn. So does disabling, because a node that is skipped still needs its
        watchdogs. A node that gets no turn only loses those on which nothing depends.
        """
        work = self.work
        if work["rivals"] == "disable" and not work["has_turn"]:
            self.run_step("rivals_disabled", _modules.rival_managers({"state": "disabled", "run": self.run_id}))
        elif work["rivals"]:
            pause = _modules.rival_managers(
                {"state": "paused", "run": self.run_id, "kinds": ["cron", "file"], "leave": work["leave"]}
            )
            result = self.record("rivals_paused", self.call(pause))
            self.outcome.watchdogs = "changed" if result.get("rivals") else "checked"
            unless_failed(result)

    def start_tailscale(self, argv: list[str]) -> None:
        """Start the daemon that the orchestrator needs at its start. The next check shows whether that has worked."""
        # In check mode, Ansible would skip a command.
        result = TaskResult(changed=True) if self.check_mode else self.call(_modules.command({"argv": argv}))
        if self.record("overlay_started", result).get("unreachable"):
            raise StepFailed(result)


class GenerationWrite(NodeSteps):
    """The one call that writes all files of a node's generation, or stages them for the gate."""

    def __init__(
        self, work: NodeWork, call: ModuleCaller, check_mode: bool, run_id: str, files: t.Sequence[FileEntry]
    ) -> None:
        """Prepare the call. `files` includes those that hold secrets."""
        super().__init__(work, call, check_mode)
        self.run_id, self.files = run_id, files

    def run(self) -> None:
        """Write the generation. A node that is protected without a restart then gets its keeper."""
        work = self.work
        arguments: _modules.ConfigArguments = {
            "generation": work["generation"],
            "files": [*map(self._dated, self.files), *self._environment_link()],
            "remove": work["remove"],
            "writable_by": work["writable_by"],
            "keep": work["keep"],
            "situation": work["situation"],
            "untested": work.get("untested"),
            "run": self.run_id,
        }
        try:
            self.outcome.files = self.record("configured", self.call(_modules.node_config(arguments)))
            unless_failed(self.outcome.files)
            if work["protect"]:
                self.run_step("watched", _modules.orchestrator_watch(self.service_location()))
        except StepFailed as error:
            self.record_failure(error.result, "repaired")
            if error.result is self.outcome.files and not error.result.get("unreachable") and not work["ran"]:
                # A rollback may help a node that is down and can't get new files.
                self.outcome.rollback_preview = self.call(_modules.node_config({"state": "rolled_back"}), preview=True)

    def _environment_link(self) -> list[FileEntry]:
        """Return the entry that switches the environment together with the checkout."""
        checkout, target = self.work["fetches"], self.outcome.environment
        return [{"path": f"{checkout['path']}/{ENVIRONMENT}", "link": target}] if checkout and target else []

    def _dated(self, entry: FileEntry) -> FileEntry:
        """Give the hosts file the date of its content. A staged file may be written long after the next edit."""
        if not entry["path"].endswith(HOSTS_FILE_SUFFIX):
            return entry
        return {**entry, "modified": self.work.get("hosts_file_modified") or time.time()}


class LockRecord(NodeSteps):
    """Adds the result of the task `stale_locks` to a node's outcome."""

    result = TaskResult()

    def run(self) -> None:
        """Record the result."""
        self.record("unlocked", self.result)
        # That task has already shown its change.
        self.log.clear()
        if self.result.get("failed") or self.result.get("unreachable"):
            self.record_failure(self.result, "repaired")
