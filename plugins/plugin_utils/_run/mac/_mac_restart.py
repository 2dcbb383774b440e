# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restart the orchestrator of the Mac that is the controller.

The restart is a process in a session of its own. Once it has begun, it finishes or undoes its work even if the run is
interrupted or killed, so the agent never stays unloaded.
"""

import contextlib
import json
import os
import pathlib
import subprocess
import sys
import time
import typing as t

from ....module_utils._cluster import api
from ....module_utils._cluster.view import Json
from ....module_utils._node import files
from ....module_utils._service.busy import BusyPolicy
from ..._records._run_types import MacPlan
from .._types import MacResult
from . import _agent_prefix, _local_agents, _local_mac, _local_processes, _mac_code, _mac_files, _mac_plan
from ._local_agents import Agent

POLL_SECONDS = 0.5
LOG_BYTES = 64 * 1024


class Order(t.TypedDict):
    """All that the restart needs to know."""

    name: str
    plan: MacPlan
    hosts_content: str
    # The hosts file that the Mac gets if it fails to take over from a leader that has stepped down for it.
    fallback_hosts_content: t.NotRequired[str]
    policy: BusyPolicy
    run_id: str
    lock: str
    # The new process has `timeout` seconds to respond in its role, and then has to stay up for `stable_for` seconds.
    timeout: float
    stable_for: float


def run_detached(order: Order) -> MacResult:
    """Carry out the order in a process of its own, and wait for its result."""
    # Its command line must not look like a training's, which RingRift kills at its start once it is an orphan.
    process = subprocess.Popen(  # pylint: disable=consider-using-with
        [sys.executable, "-B", "-m", "plugins.plugin_utils._run.mac._mac_restart"],
        cwd=pathlib.Path(__file__).resolve().parents[4],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        start_new_session=True,
    )
    output, errors = process.communicate(json.dumps(order))
    if process.returncode:
        reason = "".join(errors.strip().splitlines()[-1:])
        return {"changed": True, "done": [], "failed": True, "msg": f"the restart has ended unexpectedly: {reason}"}
    return t.cast(MacResult, json.loads(output))


def preview(order: Order) -> list[str]:
    """Return what the order would change. Raises OSError and Elsewhere."""
    return [*(edit.description for edit in _Restart(order, []).planned_edits()), *_mac_plan.steps(order["plan"])]


def validate(order: Order) -> None:
    """Check what can be checked without a stop: the agents' files, and the imports. Raises OSError and Elsewhere."""
    restart = _Restart(order, [])
    restart.planned_edits()
    if restart.agent.program:
        _mac_code.check_imports(restart.agent)


def run(order: Order) -> MacResult:
    """Carry out the order."""
    done: list[str] = []
    try:
        os.makedirs(os.path.dirname(order["lock"]) or ".", exist_ok=True)
        with files.locked(order["lock"]):
            return _Restart(order, done).run()
    except BlockingIOError:
        obstacle = _mac_plan.obstacle("an interrupted run is still restarting it", "Run this again in a few minutes")
        return {"changed": False, "done": [], "obstacle": obstacle}
    except (OSError, _local_mac.Elsewhere) as exc:
        return {"changed": bool(done), "done": done, "failed": True, "msg": str(exc)}


class _Restart:
    """One restart, with what it has changed so far."""

    def __init__(self, order: Order, done: list[str]) -> None:
        self.order, self.plan, self.name, self.done = order, order["plan"], order["name"], done
        self.agent = _local_mac.agent_of(self.name)
        self.watchdogs, self.watchdog_error = _local_agents.read(os.path.expanduser("~"), _local_agents.WATCHDOG)
        # The checkout before this run has moved it, and the files that it has replaced.
        self.moved: _local_mac.Checkout | None = None
        self.edits: list[_mac_files.Edit] = []
        self.has_stopped = False
        self.was_waiting = _is_waiting(self.agent)

    def run(self) -> MacResult:
        """Restart the Mac, unless something is in the way. Raises OSError after undoing what may have caused it."""
        folder, commit = self.agent.service_folder, self.plan["commit"]
        checkout = _mac_code.fetched(folder, commit, self.plan["revision"]) if commit else None
        obstacle = _mac_plan.checkout_obstacle(self.name, checkout, commit) if checkout and commit else None
        if obstacle:
            return {"changed": False, "done": [], "obstacle": obstacle}
        edits, former_pid = self.planned_edits(), None if self.was_waiting else self._pid()
        try:
            if checkout and commit and checkout.position != "same":
                (_mac_code.fast_forward if checkout.position == "behind" else _mac_code.move_back)(folder, commit)
                self.moved = checkout
            if self.moved or (former_pid and self.agent.program):
                _mac_code.check_imports(self.agent)
            jobs = _local_processes.jobs(self._stopped_pids(edits), _local_processes.listing())
            if obstacle := _mac_plan.job_obstacle(self.name, jobs, self.order["policy"]):
                self._undo()
                return {"changed": False, "done": [], "obstacle": obstacle}
            for edit in edits:
                _mac_files.apply(edit, self.order["run_id"])
                self.edits.append(edit)
            with _agent_prefix.skipping():
                self._start(self.order["stable_for"], checks_role=True)
        except OSError as exc:
            raise OSError(f"{str(exc).rstrip('.')}. {self._recover()}") from exc
        if self.plan["hands_over"]:
            # Gossip may spread the new leader's name now that the Mac has its role.
            os.utime(_local_mac.hosts_file_of(self.agent))
        head = checkout.head if checkout else None
        self.done += [edit.description for edit in edits]
        self.done += _mac_plan.steps({**self.plan, "head": head, "pid": former_pid})
        return {"changed": True, "done": self.done}

    def planned_edits(self) -> list[_mac_files.Edit]:
        """Return the edits that give the Mac the cluster's hosts file and its role.

        Raises OSError if an agent that has to be unloaded could not be loaded again.
        """
        if self.watchdog_error and self.plan["leader"] and not self._leads():
            raise OSError(f"{self.watchdog_error}. That agent may start a second leader, so correct or remove it")
        path, modified = _local_mac.hosts_file_of(self.agent), self.plan["hosts_source"]["modified"]
        edits = [_mac_files.hosts_edit(path, self.order["hosts_content"], modified)]
        for agent in (self.agent, *self.watchdogs):
            needs_variable = agent is self.agent and self.plan["needs_variable"]
            role = _mac_files.role_variables(agent, self._leads(), needs_variable) if self.plan["leader"] else {}
            switches = _mac_files.switch_variables(agent, self.plan["autostart"]) if agent is self.agent else {}
            edits.append(_mac_files.agent_edit(agent, {**role, **switches}))
        needed = list(filter(None, edits))
        for agent in (self.agent, *self._reloaded_watchdogs(needed)):
            _local_agents.validate(agent)
        return needed

    def _reloaded_watchdogs(self, edits: t.Sequence[_mac_files.Edit]) -> list[Agent]:
        outdated = (watchdog for watchdog in self.watchdogs if _is_edited(watchdog, edits) or _is_waiting(watchdog))
        return [watchdog for watchdog in outdated if watchdog.service.status()]

    def _leads(self) -> bool:
        return self.plan["leader"] == self.name

    def _pid(self) -> int | None:
        status = self.agent.service.status()
        return status.pid if status else None

    def _stopped_pids(self, edits: t.Sequence[_mac_files.Edit]) -> list[int]:
        """Return the processes of the agents that stop. A watchdog runs self-play while no orchestrator responds."""
        agents = [self.agent, *self._reloaded_watchdogs(edits)]
        return [status.pid for agent in agents if (status := agent.service.status()) and status.pid]

    # --- launchd ---

    def _start(self, stable_for: float, checks_role: bool) -> None:
        """Replace the process, and wait until the new one has stayed up."""
        logs = {path: _size(path) for path in (self.agent.errors, self.agent.output) if path}
        former, began = self._pid(), time.monotonic()
        # A watchdog that is reloaded first starts no orchestrator in the former role.
        for watchdog in self._reloaded_watchdogs(self.edits):
            watchdog.service.reload()
        if self.agent.service.status():
            # A label that can't be enabled would not load again.
            self.agent.service.enable()
        self.has_stopped = True
        self.agent.service.reload()
        try:
            self._await_process(former, began, stable_for, checks_role)
        except OSError as exc:
            errors = (_mac_code.last_error(self.agent, _read_from(path, start)) for path, start in logs.items())
            error = next(filter(None, errors), None)
            raise OSError(f"{exc}. Its log ends with: {error}" if error else str(exc)) from exc

    def _await_process(self, former: int | None, began: float, stable_for: float, checks_role: bool) -> None:
        # launchd may wait for the former process, and 10 s between two starts.
        start_deadline = time.monotonic() + self.agent.service.exit_seconds + 15
        deadline = time.monotonic() + self.order["timeout"]
        started, ready_at, is_reset = None, None, False
        problem = "launchd has started no new process"
        while True:
            pid, now = self._pid(), time.monotonic()
            if started is None and pid not in (None, former):
                started, problem = pid, "its new process does not respond"
            # A process may also exit between two queries.
            if (pid is None and now > start_deadline) if started is None else pid != started:
                raise OSError("its new process has exited")
            if ready_at is not None and now - ready_at >= stable_for:
                return
            health = _local_mac.request(self.agent, self.plan["port"], api.health) if started and not ready_at else None
            if health and _is_younger(health, time.monotonic() - began):
                leads = health.get("role") == "leader"
                if not (checks_role and self.plan["leader"]) or (leads if self._leads() else is_reset and not leads):
                    ready_at = now
                elif self._leads():
                    problem = "its new process does not lead"
                else:
                    # RingRift stores that it was forced to lead.
                    error = self._clear_forced_leader()
                    is_reset, problem = not error, f"its new process still leads{f' ({error})' if error else ''}"
            if ready_at is None and now > deadline:
                raise OSError(f"{problem} after {self.order['timeout']:g} s")
            time.sleep(POLL_SECONDS)

    def _clear_forced_leader(self) -> str | None:
        address = _local_mac.address_of(self.agent, self.plan["port"])
        return api.reset_election(address, _local_mac.REQUEST_TIMEOUT, self.agent.token)[2]

    # --- failures ---

    def _is_loaded(self) -> bool:
        """Return whether the agent is known to be loaded."""
        with contextlib.suppress(OSError):
            return self.agent.service.status() is not None
        return False

    def _undo(self) -> list[str]:
        """Undo the move of the checkout, and the edits that must not stay. Return a clause for each."""
        undone = []
        # Otherwise, the former role would make the Mac a second leader or keep it from leading.
        if self.edits and (self.plan["hands_over"] or not self.has_stopped or not self._is_loaded()):
            for edit in self.edits:
                _mac_files.revert(edit, self.order["run_id"])
            undone.append("its files were restored")
        if content := self.order.get("fallback_hosts_content"):
            # Gossip may have brought the file that prefers the Mac, with which its next start would lead.
            path = _local_mac.hosts_file_of(self.agent)
            _mac_files.apply(_mac_files.Edit(path, content.encode(), "", time.time()), self.order["run_id"])
            self.plan, undone = {**self.plan, "leader": self.plan["hands_over"]}, ["its files were restored"]
        if self.moved:
            _mac_code.undo_move(self.moved, str(self.plan["commit"]))
            undone.append(f"its checkout is back on {self.moved.head[:7]}")
        return undone

    def _recover(self) -> str:
        """Leave the agent loaded, with what has worked before. Return a sentence about the outcome."""
        try:
            clauses = self._undo()
        except OSError as exc:
            clauses = [str(exc)]
        try:
            if not self.has_stopped:
                clauses.append("its orchestrator was not stopped")
            elif self.was_waiting and (clauses or not self._is_loaded()):
                # The former files would make the Mac a second leader, so this start keeps the check.
                for agent in (*self._reloaded_watchdogs(self.edits), self.agent):
                    agent.service.reload()
                clauses.append("its agent waits again")
            elif clauses or not self._is_loaded():
                with _agent_prefix.skipping() if self.plan["pid"] else contextlib.nullcontext():
                    # After a failed takeover, the stored flag of a forced leader has to be cleared.
                    self._start(0.0, checks_role="fallback_hosts_content" in self.order)
                clauses.append("its orchestrator runs again")
            else:
                clauses.append("its agent is loaded")
        except OSError as exc:
            state = "its agent is loaded" if self._is_loaded() else "its agent may not be loaded. Log in at its screen"
            clauses.append(f"it did not start again ({exc}); {state}")
        if self.has_stopped:
            self.done.append("tried to restart the orchestrator")
        sentence = ", and ".join(clauses)
        return f"{sentence[0].upper()}{sentence[1:]}" if sentence.startswith("it") else sentence


def _is_waiting(agent: Agent) -> bool:
    status = agent.service.status()
    return _local_processes.is_waiting(status and status.pid, _local_processes.listing())


def _is_edited(agent: Agent, edits: t.Iterable[_mac_files.Edit]) -> bool:
    return any(edit.path == os.path.realpath(agent.service.path) for edit in edits)


def _is_younger(health: Json, seconds: float) -> bool:
    """Return whether the response may come from a process that has started within these seconds."""
    uptime = health.get("uptime_seconds")
    return not isinstance(uptime, (int, float)) or uptime <= seconds + 1


def _size(path: str) -> int:
    return os.path.getsize(path) if os.path.isfile(path) else 0


def _read_from(path: str, start: int) -> str:
    """Return the end of what was written to a log after its first `start` bytes."""
    with contextlib.suppress(OSError):
        if _size(path) > start:
            with open(path, "rb") as log:
                log.seek(max(start, _size(path) - LOG_BYTES))
                return log.read(LOG_BYTES).decode("utf-8", "replace")
    return ""


if __name__ == "__main__":
    print(json.dumps(run(json.load(sys.stdin))))
