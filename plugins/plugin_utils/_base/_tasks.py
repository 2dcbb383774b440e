# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of tasks. Each playbook has one row, and rules ask for its properties instead of its name."""

import typing as t

Playbook = t.Literal[
    "stabilize", "setup", "update", "restart", "uninstall", "rollback", "recover", "protect", "diagnose", "plan",
    "schedule", "resume", "fetch_hosts_file", "bundle", "pause", "status",
]  # fmt: skip
# What a request can ask for besides a repair.
Goal = t.Literal["update", "restart", "protect", "rollback", "uninstall"]


class Traits(t.NamedTuple):
    """What a task does."""

    # A task with a goal is remembered until all its nodes have reached it.
    goal: Goal | None = None
    # The task changes nothing anywhere.
    only_reads: bool = False
    # The task ends after its first check.
    only_diagnoses: bool = False
    # The task may change the nodes' files and processes.
    changes_nodes: bool = False
    # The task installs RingRift on an empty machine, or shows that it would.
    installs: bool = False
    # The task also changes the Mac on which it runs, or only does so for a change of leader.
    changes_mac: bool = False
    hands_over_mac: bool = False
    # The task can go on for hours after its report, to wait for jobs.
    has_long_wait: bool = False
    # The task is done when it has reached its goal, even if the cluster still needs repairs.
    needs_only_goal: bool = False
    # The task ends with steps on the controller.
    has_last_steps: bool = False
    # The task repairs, and restarts each node until the keeper runs it.
    sets_up: bool = False
    # The task installs the keeper without a repair or a restart.
    only_protects: bool = False
    # The task builds a new list of voters.
    recovers: bool = False
    takes_tags: bool = False
    # A setting without effect is only a warning.
    is_lenient: bool = False
    # The settings that only this task reads.
    settings: tuple[str, ...] = ()

    @property
    def updates(self) -> bool:
        """Whether it moves the nodes to another commit."""
        return self.goal == "update"

    @property
    def restarts(self) -> bool:
        """Whether it restarts healthy nodes on request."""
        return self.goal == "restart"

    @property
    def protects(self) -> bool:
        """Whether it gives healthy nodes the keeper."""
        return self.goal == "protect"

    @property
    def undoes_runs(self) -> bool:
        """Whether it undoes chosen runs, and keeps the collection on the nodes."""
        return self.goal == "rollback"

    @property
    def uninstalls(self) -> bool:
        """Whether it takes the collection off the nodes."""
        return self.goal == "uninstall"

    @property
    def chooses_files(self) -> bool:
        """Whether it decides which code and files a node has. Of two such tasks, the later one counts."""
        return self.updates or self.undoes_runs or self.uninstalls

    @property
    def changes_trainings(self) -> bool:
        """Whether it gives a running training its entry and its commit. Only one that installs also moves it."""
        return self.installs or self.updates or self.undoes_runs

    @property
    def renews_processes(self) -> bool:
        """Whether its goal is a new process, which also holds for a Mac in its limit."""
        return self.updates or self.restarts


_MEMBERS = ("p2p_leader", "p2p_gone")
# A run that starts a training schedules the check.
_OF_STARTS = (*_MEMBERS, "p2p_check_interval")
_REPAIR = Traits(changes_nodes=True, settings=_MEMBERS)
_CHECK = Traits(only_reads=True, only_diagnoses=True, hands_over_mac=True, takes_tags=True, settings=_MEMBERS)
_LONG_TASK = _REPAIR._replace(changes_mac=True, has_long_wait=True, needs_only_goal=True)

# A message suggests the first task that reads a setting.
TASKS: dict[Playbook, Traits] = {
    "schedule": Traits(settings=("p2p_check_interval",)),
    "stabilize": _REPAIR._replace(installs=True, hands_over_mac=True, takes_tags=True, settings=_OF_STARTS),
    "setup": _LONG_TASK._replace(
        goal="protect", sets_up=True, installs=True, needs_only_goal=False, has_last_steps=True, settings=_OF_STARTS
    ),
    "update": _LONG_TASK._replace(goal="update"),
    "restart": _LONG_TASK._replace(goal="restart", hands_over_mac=True),
    "uninstall": _LONG_TASK._replace(goal="uninstall", changes_mac=False, has_last_steps=True, settings=()),
    "rollback": _REPAIR._replace(goal="rollback", settings=("p2p_leader", "p2p_run")),
    "recover": _REPAIR._replace(recovers=True, settings=(*_MEMBERS, "p2p_survivors")),
    "protect": _REPAIR._replace(goal="protect", only_protects=True, hands_over_mac=True),
    "diagnose": _CHECK._replace(is_lenient=True),
    "plan": _CHECK._replace(installs=True, settings=_OF_STARTS),
    "status": Traits(only_reads=True, is_lenient=True),
    "bundle": Traits(only_reads=True, is_lenient=True, settings=("p2p_run", "p2p_mask_addresses")),
    "pause": Traits(settings=("p2p_pause_reason",)),
    "resume": Traits(),
    "fetch_hosts_file": Traits(),
}


def traits(playbook: str | None) -> Traits:
    """Return what a playbook does. One of the operator's own has no name, and repairs."""
    return TASKS.get(t.cast(Playbook, playbook), TASKS["stabilize"])
