# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A command that the operator is advised to run, with its effect."""

import typing as t

from ._request import Request, StoredRequest

# - `reads` changes nothing but the reports. A playbook with --check only reads, too.
# - `reads_elsewhere` is the same, but runs on the machine that its advice names instead of the controller.
# - `has_preview` is a playbook that changes something, and that --check previews.
# - `changes` is any other command.
Effect = t.Literal["reads", "reads_elsewhere", "has_preview", "changes"]


class Command(str):
    """A command line. Text that is built from it has no effect, so its creator has to state one again."""

    __slots__ = ("effect",)
    effect: Effect

    def __new__(cls, line: str, effect: Effect) -> Command:
        """Create the command."""
        command = super().__new__(cls, line)
        command.effect = effect
        return command

    def __getnewargs__(self) -> tuple[str, Effect]:  # type: ignore[override]
        return str(self), self.effect

    @property
    def changes_something(self) -> bool:
        """Whether it may change a node or the controller, apart from the reports."""
        return self.effect in ("has_preview", "changes")

    @property
    def uses_inventory(self) -> bool:
        """Whether its program is one of Ansible's, which need the options that locate the cluster."""
        return self.partition(" ")[0] in ("ansible", "ansible-playbook")

    def with_options(self, options: str) -> Command:
        """Return the command with more options, which must not alter its effect."""
        return Command(f"{self} {options}", self.effect)

    def previewed(self) -> Command:
        """Return the preview of a playbook. Any other command stays as it is."""
        return Command(f"{self} --check --diff", "reads") if self.effect == "has_preview" else self


class PlaybookCommand(Command):
    """The command for a request. To change it, change its request."""

    __slots__ = ("request",)
    request: Request

    def __new__(cls, request: Request) -> PlaybookCommand:
        """Print the request."""
        command = str.__new__(cls, request.command_line())
        command.effect, command.request = "reads" if request.only_diagnoses else "has_preview", request
        return command

    def __getnewargs__(self) -> tuple[Request]:  # type: ignore[override]
        return (self.request,)

    def with_variables(self, **values: object) -> PlaybookCommand:
        """Return the command with these settings."""
        return PlaybookCommand(self.request.with_variables(**values))

    def limited_to(self, *nodes: str) -> PlaybookCommand:
        """Return the command for these nodes."""
        return PlaybookCommand(self.request._replace(nodes=nodes))


NO_COMMAND = Command("", "reads")


class RequiredStep(t.TypedDict):
    """A next step that the run itself has found, as plain data that can pass through Ansible's variables."""

    advice: str
    command: t.Annotated[str, "empty: no command helps"]
    effect: Effect
    request: t.NotRequired[t.Annotated[StoredRequest, "what the command requests, if it runs a playbook"]]
    repeats_run: t.Annotated[bool, "the run's own request follows the advice"]


def required_step(advice: str, command: Command = NO_COMMAND) -> RequiredStep:
    """Return advice with its command."""
    step = RequiredStep(advice=advice, command=str(command), effect=command.effect, repeats_run=False)
    return {**step, "request": command.request.stored()} if isinstance(command, PlaybookCommand) else step


def step_before_repeat(advice: str) -> RequiredStep:
    """Return advice after which the operator repeats the run."""
    return {**required_step(advice), "repeats_run": True}


def command_of(step: RequiredStep) -> Command:
    """Return the command of a required step."""
    if "request" in step:
        return PlaybookCommand(Request.from_stored(step["request"]))
    return Command(step["command"], step["effect"])
