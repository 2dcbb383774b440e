# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a playbook is asked to do, as one frozen value. A command is printed from it, and is never read back. Pure."""

import json
import shlex
import typing as t

from . import _tasks, _text
from ._tasks import Playbook

COMMAND_PREFIX = "ansible-playbook ringrift.p2p."
# The operator replaces these, so they are printed without quotes.
_PLACEHOLDERS = ("<commit>", "<node>", "<run>", "<url>", "<voter>")
# The field of each setting that is a parameter of a task.
_FIELDS = {
    "p2p_plan": "plan",
    "p2p_survivors": "survivors",
    "p2p_gone": "gone",
    "p2p_leader": "leader",
    "orchestrator_revision": "revision",
    "p2p_run": "run",
    "p2p_busy": "busy",
    "p2p_busy_wait": "busy_wait",
}


class StoredRequest(t.TypedDict):
    """A request as plain data. A parameter that was not requested is missing."""

    task: t.Annotated[Playbook, "the playbook"]
    nodes: t.NotRequired[t.Annotated[list[str], "the words after -l; missing: all nodes"]]
    revision: t.NotRequired[str]
    run: t.NotRequired[t.Annotated[str, "the run to undo"]]
    leader: t.NotRequired[str]
    gone: t.NotRequired[list[str]]
    survivors: t.NotRequired[list[str]]
    busy: t.NotRequired[str]
    busy_wait: t.NotRequired[str]
    plan: t.NotRequired[t.Annotated[str, "the saved plan to follow"]]
    variables: t.NotRequired[t.Annotated[dict[str, object], "the other settings after -e, except secret ones"]]
    tag_options: t.NotRequired[list[str]]


class Request(t.NamedTuple):
    """A task, its nodes and its parameters. It has no secrets. `StoredRequest` describes the fields."""

    task: Playbook = "stabilize"
    nodes: tuple[str, ...] = ()
    revision: str = ""
    run: str = ""
    leader: str = ""
    gone: tuple[str, ...] = ()
    survivors: tuple[str, ...] = ()
    busy: str = ""
    busy_wait: str = ""
    plan: str = ""
    variables: tuple[tuple[str, object], ...] = ()
    tag_options: tuple[str, ...] = ()

    @property
    def traits(self) -> _tasks.Traits:
        """What the task does."""
        return _tasks.TASKS[self.task]

    @property
    def only_diagnoses(self) -> bool:
        """Whether the run ends after its first check."""
        return self.traits.only_diagnoses

    @property
    def rolls_back(self) -> bool:
        """Whether the run undoes earlier ones."""
        return self.traits.undoes_runs or self.traits.uninstalls

    @property
    def undone_run(self) -> str:
        """The first run that a rollback or a removal undoes. It is empty for the last one."""
        # Every run's ID sorts after this one.
        return "0" if self.traits.uninstalls else self.run

    @property
    def keeps_repairs(self) -> bool:
        """Whether the rollback of an update only restores its code. That of all runs restores everything."""
        return self.rolls_back and self.undone_run != "0"

    @property
    def for_members(self) -> Request:
        """The request as it affects the members. A recovery has its own rules for the voters that are gone."""
        return self._replace(gone=()) if self.traits.recovers else self

    def with_variables(self, **values: object) -> Request:
        """Return the request with these settings, each in its own field if it has one."""
        fields: dict[str, t.Any] = {}
        variables = dict(self.variables)
        for name, value in values.items():
            if name not in _FIELDS:
                variables[name] = value
            elif isinstance(value, (list, tuple)):
                fields[_FIELDS[name]] = tuple(value)
            else:
                fields[_FIELDS[name]] = "" if value is None else str(value)
        return self._replace(**fields, variables=tuple(variables.items()))

    def stored(self) -> StoredRequest:
        """Return the request as plain data, for a file or for Ansible's variables."""
        data = {name: list(value) if isinstance(value, tuple) else value for name, value in self._asdict().items()}
        data["variables"] = dict(self.variables)
        return t.cast(StoredRequest, {name: value for name, value in data.items() if value})

    @classmethod
    def from_stored(cls, stored: t.Mapping[str, t.Any]) -> Request:
        """Return the request in a result of `stored`."""
        fields: dict[str, t.Any] = {name: stored[name] for name in cls._fields if name in stored}
        fields.update({name: tuple(value) for name, value in fields.items() if isinstance(value, list)})
        fields["variables"] = tuple(stored.get("variables", {}).items())
        return cls(**fields)

    def command_line(self) -> str:
        """Return the command that makes this request."""
        words = [f"{COMMAND_PREFIX}{self.task}"]
        if self.nodes:
            words += ["-l", _quoted(",".join(self.nodes))]
        words += self.tag_options
        for name, field in _FIELDS.items():
            if value := getattr(self, field):
                words.append(option(name, ",".join(value) if isinstance(value, tuple) else value))
        words += [option(name, value) for name, value in self.variables]
        # Names may come from nodes. A pasted tab would make the shell complete a word.
        return _text.printable(" ".join(words), lines=False).replace("\t", "\\t")


def option(name: str, value: object) -> str:
    """Return the -e option that sets a variable. Ansible would split a `name=value` at a space, and remove quotes."""
    if isinstance(value, str) and not any(character.isspace() or character in "\"'" for character in value):
        return f"-e {name}={_quoted(value)}"
    return f"-e {shlex.quote(json.dumps({name: value}))}"


def _quoted(word: str) -> str:
    return word if word in _PLACEHOLDERS else shlex.quote(word)
