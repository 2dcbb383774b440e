# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the unfinished tasks in a file beside the reports.

They are not part of a report's history, because a scheduled check that begins during a task has the newer report.
"""

import contextlib
import fcntl
import json
import os
import typing as t

from ....module_utils._cluster.view import epoch_seconds
from ....module_utils._node import files, formats
from ..._base import _regular_file, _tasks
from ..._base._request import Request
from ..._records._types import OpenTask, Report, ReportedRun
from ..._report import _open_tasks, _report, _report_files, _request, _snapshot, _unfinished_runs
from .._state import RunState
from ..request import _inputs
from . import _fulfilment

FILE, FORMAT = "tasks.json", 1


class Entry(t.TypedDict):
    """An unfinished task in the file."""

    task: OpenTask
    # Several clusters may share the folder.
    hosts_file: str
    # The run's process. Nobody needs to be reminded of a task that is still running.
    pid: int
    process: str
    # A run that was interrupted may have changed nothing. Until a check shows a change, this has the
    # `_open_tasks.trace` of each node from before the run, and the task is not reported.
    traces: t.NotRequired[dict[str, str]]


class TaskMemory:
    """The unfinished tasks of one cluster, as one run updates them. No run fails because of this file."""

    def __init__(self, state: RunState, hosts_file: str, managed: t.Container[str]) -> None:
        """Prepare the access. `managed` has the nodes that are no Macs."""
        self.state, self.hosts_file, self.managed = state, os.path.realpath(hosts_file), managed
        self.directory, self.run_id = _report_files.directory_of(state.setup["settings"]), state.setup["run"]["id"]

    def begin_work(self, secret_options: list[str]) -> None:
        """Store the whole task before its first change, because an interrupted run writes no report."""
        state = self.state
        if state.is_check_mode or state.continues:
            return
        run = {
            **state.setup["run"],
            "request": state.request.stored(),
            "progress": _fulfilment.progress(state),
            "undoes": state.plan.get("undoes", ""),
            "busy": state.setup["settings"]["p2p_busy"],
            "secret_options": secret_options,
        }
        begun = _report.complete_run(run)
        task, seen = self._left_by(begun), _inputs.observations(state.checks())
        with self._edited() as entries:
            self._check_traces(entries)
            # The run may still fail and revert itself, so earlier tasks keep their nodes.
            self._add_run(entries, begun, task, kept=())
            if task:
                entries[-1]["traces"] = {
                    name: _open_tasks.trace(task, seen[name]) for name in seen.keys() & task["nodes"]
                }

    def after_run(self, report: Report) -> list[OpenTask]:
        """Store what remains after a run. Return the unfinished tasks, the newest first."""
        state, run = self.state, report["run"]
        has_no_effect = _request.of(run).only_diagnoses or run["check_mode"] or run.get("refusal")
        is_blind = _snapshot.checked_none(report["after"]) and not report["changes"]
        with self._edited() as entries:
            entries[:] = [entry for entry in entries if entry["task"]["run"] != self.run_id]
            self._check_traces(entries)
            self._forget_fulfilled(entries)
            if not (has_no_effect or is_blind or state.continues):
                # The report after a long wait has the ID of its last check.
                task = self._left_by({**run, "id": self.run_id}) if _is_worth_finishing(report) else None
                self._add_run(entries, run, task, kept=task["nodes"] if task else ())
            if _has_failed_commit(report):
                entries[:] = [entry for entry in entries if not _brings(entry["task"], _report_files.commit_of(run))]
        tasks = []
        for entry in reversed(entries):
            members = [name for name in entry["task"]["nodes"] if name in state.setup["expected"]]
            if members and entry["hosts_file"] == self.hosts_file and not ("traces" in entry or _is_running(entry)):
                tasks.append(_open_tasks.with_nodes(entry["task"], members))
        return tasks

    def _check_traces(self, entries: list[Entry]) -> None:
        """Confirm each interrupted task that has changed a node, and remove those that have changed none."""
        seen = _inputs.observations(self.state.checks())
        for entry in self._earlier(entries):
            if "traces" not in entry or _is_running(entry):
                continue
            task, traces = entry["task"], entry.pop("traces")
            if all(_open_tasks.trace(task, seen[name]) == traces[name] for name in seen.keys() & traces):
                entry["traces"] = {name: trace for name, trace in traces.items() if name not in seen}
                entry["task"] = task if entry["traces"] else _open_tasks.with_nodes(task, [])

    def _forget_fulfilled(self, entries: list[Entry]) -> None:
        """Remove obsolete tasks, and the nodes that show the result of their task or are no longer members."""
        setup = self.state.setup
        observations = {**_inputs.observations(self.state.checks()), **_inputs.observations(self.state.checks(True))}
        # A request to retire a node may only be a preview.
        members, checked_at = (
            {*setup["expected"], *self.state.request.gone},
            epoch_seconds(setup["run"]["started"]) or 0,
        )
        sees_all = all(name in observations for name in setup["expected"] if name in self.managed)
        for entry in self._earlier(entries):
            task = entry["task"]
            if _open_tasks.is_obsolete(task, observations, sees_all, checked_at) and not _is_running(entry):
                task = _open_tasks.with_nodes(task, [])
            done = {name for name, seen in observations.items() if _open_tasks.is_fulfilled(task, seen, checked_at)}
            for mac in (name for name in task["nodes"] if name not in self.managed):
                if any(_open_tasks.is_fulfilled_on_mac(task, mac, seen, checked_at) for seen in observations.values()):
                    done.add(mac)
            entry["task"] = _open_tasks.with_nodes(task, [name for name in task["nodes"] if name in members - done])

    def _earlier(self, entries: t.Iterable[Entry]) -> list[Entry]:
        return [item for item in entries if item["hosts_file"] == self.hosts_file and item["task"]["run"] < self.run_id]

    def _add_run(self, entries: list[Entry], run: ReportedRun, task: OpenTask | None, kept: t.Container[str]) -> None:
        """Apply a run to the earlier tasks, and add its own."""
        checked = _inputs.observations(self.state.checks())
        for entry in self._earlier(entries):
            entry["task"] = _open_tasks.after_later_run(entry["task"], run, checked, kept)
        if task:
            pid = os.getppid()
            entries.append(Entry(task=task, hosts_file=self.hosts_file, pid=pid, process=_process(pid)))

    def _left_by(self, run: ReportedRun) -> OpenTask | None:
        task = _open_tasks.left_by(run, self.managed, self._commit_of(run))
        # A rollback would skip these nodes again.
        futile = self.state.plan.get("second_leaders", ())
        return task and _open_tasks.with_nodes(task, [name for name in task["nodes"] if name not in futile])

    def _commit_of(self, run: ReportedRun) -> str:
        """Return the commit that an update brings, or that of the update which a rollback undoes."""
        undone = _request.remainder(run).run
        report = _report_files.read(self.directory, undone) if undone else None
        return _report_files.commit_of(report["run"]) if report else run["progress"].get("commit", "")

    def _migrated(self) -> list[Entry]:
        """Return the task that the last run of a release before 2.0.0 has left. Only its report has that."""
        report = _report_files.last_change_before_2(self.directory, self.run_id)
        task = self._left_by(report["run"]) if report and _is_worth_finishing(report) else None
        return [Entry(task=task, hosts_file=self.hosts_file, pid=0, process="")] if task else []

    @contextlib.contextmanager
    def _edited(self) -> t.Iterator[list[Entry]]:
        """Yield the entries, and store their changes. A check may do the same at the same time."""
        path = os.path.join(self.directory, FILE)
        with contextlib.ExitStack() as stack:
            with contextlib.suppress(OSError):
                os.makedirs(self.directory, exist_ok=True)
                folder = os.open(self.directory, os.O_RDONLY)
                stack.callback(os.close, folder)
                fcntl.flock(folder, fcntl.LOCK_EX)
            stored = read(path)
            before = json.dumps(stored)
            entries = [] if stored is None else stored or self._migrated()
            yield entries
            entries[:] = [entry for entry in entries if entry["task"]["nodes"]]
            if stored is not None and json.dumps(entries) != before:
                with contextlib.suppress(OSError):
                    files.write(path, json.dumps({formats.KEY: FORMAT, "tasks": entries}, indent=2).encode(), 0o600)


def read(path: str) -> list[Entry] | None:
    """Return the entries of the file, or None if a later release has written it. A damaged file has none."""
    try:
        stored = json.loads(_regular_file.read(path))
        if stored[formats.KEY] != FORMAT:
            return None
        return [_checked(entry) for entry in stored["tasks"]]
    except OSError, ValueError, LookupError, TypeError, AttributeError:
        return []


def _checked(entry: t.Any) -> Entry:
    """Return a stored entry with the right types. Raises an error that `read` handles if that is impossible."""
    stored, request = entry["task"], Request.from_stored(entry["task"]["request"])
    if not _tasks.traits(request.task).goal or not request.command_line():
        raise ValueError(request.task)
    task = OpenTask(
        run=str(stored["run"]),
        started=str(stored["started"]),
        request=request.stored(),
        nodes=[str(name) for name in stored["nodes"]],
        commit=str(stored["commit"]),
        secret_options=[str(name) for name in stored["secret_options"]],
    )
    checked = Entry(
        task=task, hosts_file=str(entry["hosts_file"]), pid=int(entry["pid"]), process=str(entry["process"])
    )
    return {**checked, "traces": dict(entry["traces"])} if "traces" in entry else checked


def _is_running(entry: Entry) -> bool:
    return entry["pid"] != os.getppid() and entry["process"] == _process(entry["pid"])


def _is_worth_finishing(report: Report) -> bool:
    return _report.count_changed(report) > 0 and not _has_failed_commit(report)


def _process(pid: int) -> str:
    return json.dumps(_unfinished_runs.process_identity(pid))


def _brings(task: OpenTask, commit: str) -> bool:
    return _open_tasks.traits_of(task).updates and task["commit"] == commit


def _has_failed_commit(report: Report) -> bool:
    """Return whether an update has failed in a way that its commit may have caused. It must not be offered again."""
    run = report["run"]
    has_failed_start = any(restart["outcome"] == "rolled back" for restart in report["restarts"])
    is_suspect = has_failed_start or run.get("required_step") or "waited" in run
    return _request.of(run).traits.updates and bool(run.get("failed") and is_suspect)
