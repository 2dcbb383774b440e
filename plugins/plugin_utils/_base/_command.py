# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A command that the operator is advised to run, with its effect."""

import json
import typing as t

from ._request import Request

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


def required_step(advice: str, command: Command) -> list[str]:
    """Return advice and its command as plain data, which can pass through Ansible's variables."""
    request = [json.dumps(command.request.stored())] if isinstance(command, PlaybookCommand) else []
    return [advice, str(command), command.effect, *request]


def of_required_step(step: t.Sequence[str]) -> Command:
    """Return the command in a result of `required_step`. Earlier releases have stored no effect and no request."""
    if step[3:]:
        return PlaybookCommand(Request.from_stored(json.loads(step[3])))
    effect: Effect = next((effect for effect in t.get_args(Effect) if effect in step[2:]), "changes")
    return Command(step[1], effect) if step[1] else NO_COMMAND
