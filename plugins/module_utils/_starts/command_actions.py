# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines what a shell command does to orchestrators: start, kill or restart one, or run a manager that does.

The analysis is static: nothing is executed.
"""

from __future__ import annotations

import enum
import re
import typing as t

from .._node import command
from .environment_files import ASSIGNMENT
from .shell_parser import ReadFile, ShellCommand, inner_scripts, join_path, parse_script


class ActionKind(enum.Enum):
    """What a command does to orchestrators."""

    START = "start"
    KILL = "kill"
    RESTART = "restart"
    # It runs a script that starts, restarts or kills orchestrators.
    MANAGER = "manager"
    # It runs a manager of the training pipeline, which must never be stopped.
    PIPELINE = "pipeline"
    # It runs a script that the collection has written, which starts an orchestrator.
    MANAGED_START = "managed_start"


STARTER_SCRIPTS = r"start_p2p_stable\.sh|start_p2p_coordinator\.sh|cluster_join\.sh|ringrift-p2p-start(\.sh)?"
_KIND_BY_SCRIPT_NAME = (
    (command.ORCHESTRATOR_SCRIPTS, ActionKind.START),
    (command.PIPELINE_SCRIPTS, ActionKind.PIPELINE),
    (command.MANAGER_SCRIPTS, ActionKind.MANAGER),
    (STARTER_SCRIPTS, ActionKind.START),
)
# This text is in the first lines of every file that the role writes.
MANAGED_HEADER = "Managed by ringrift.p2p"
# It only starts the command that follows it, so its long source is not analyzed.
_KEEPER = "/etc/ringrift/keeper"
_KILLERS = ("kill", "pkill", "killall", "fuser", "skill")
# A `pkill` pattern is tested against this sample. The pattern may also be the name of a user or a group.
_SAMPLE_COMMAND = "python3 ringrift/ai-service/scripts/p2p_orchestrator.py --port 8770"
_MENTIONS_ORCHESTRATOR = re.compile(r"p2p_orchestrator|\b8770\b|\bp2p(_orchestrator)?\.pid|ringrift-p2p\.pid")
_SERVICE_TOOLS = ("systemctl", "service", "rc-service", "supervisorctl", "docker", "podman")
_VERBS = re.compile(r"start|stop|(try-|force-|reload-or-|cond)?restart|kill")
# These programs read, copy or kill something, or work on another host. Whatever their arguments are, they start nothing
# on this one.
_RUN_NOTHING = frozenset(
    """
    : true false pgrep pkill pidof grep egrep fgrep zgrep ps kill killall fuser lsof tail head cat tac less more wc test
    [ [[ ls stat find sed awk cut sort rm touch chmod chown chgrp ln vi vim nano emacs cp mv install scp rsync ssh
    autossh docker podman kubectl md5sum sha256sum diff tar git logrotate journalctl systemctl which type hash
    ringrift_p2p_start
    """.split()
)
_LOGGING_FUNCTION = re.compile(
    r"(log|info|warn|err|debug|print|echo|say|msg|notify|die|fail|abort|usage)", re.IGNORECASE
)
# These options and programs take a whole command line as an argument.
_SCRIPT_OPTION = re.compile(r"-[a-z]*c$|--command$|--session-command$")
_SCRIPT_PROGRAMS = frozenset(("eval", "tmux", "screen", "watch", "xargs"))
_WRAPPERS = frozenset(("exec", "nohup", "setsid", "sudo", "env"))
_USER_SWITCH = re.compile(r"\b(?:sudo|runuser|doas)\b.*? (?:-[a-zA-Z]*u|--user)[ =]?(\S+)|\bsu (?:-\S* )*([\w-]+)")


class StartCommand(t.NamedTuple):
    """A command that starts an orchestrator."""

    interpreter: str | None
    script: str
    # These are the arguments after the script's name.
    arguments: list[str]
    environment: t.Mapping[str, str] = {}
    directory: str | None = None
    # This is the user that `sudo -u`, `su` or a similar program switches to.
    user: str | None = None
    # The output is redirected to this file.
    output: str | None = None


class Action(t.NamedTuple):
    """What a command does to orchestrators, with the name of the program or its target."""

    kind: ActionKind
    name: str
    # This is the command with which it starts an orchestrator, as far as that can be determined statically.
    start: StartCommand | None = None


def basename(word: str) -> str:
    """Return the file name in a word of a command line."""
    return word.rpartition("/")[2]


def runs_nothing(name: str) -> bool:
    """Return whether a program or function with this name never executes a command that its arguments mention."""
    return name in _RUN_NOTHING or _LOGGING_FUNCTION.match(name) is not None


def is_inner_script(words: t.Sequence[str], index: int) -> bool:
    """Return whether the word at `index` is itself a script, as in `bash -c`, `su - user -c`, `eval` or `tmux`."""
    preceding = words[:index]
    return bool(preceding) and bool(
        _SCRIPT_OPTION.match(preceding[-1]) or _SCRIPT_PROGRAMS & set(map(basename, preceding))
    )


def parse_start_command(argv: t.Sequence[str]) -> StartCommand | None:
    """Parse the command line of a process as the start of an orchestrator. Return None if it runs something else."""
    interpreter, script = command.script_of(argv)
    if interpreter != "python" or not re.fullmatch(command.ORCHESTRATOR_SCRIPTS, basename(script or "")):
        return None
    script_index = next(
        script_index
        for script_index, word in enumerate(argv)
        if script_index and script in (word, word.rpartition(".")[2])
    )
    return StartCommand(argv[0], argv[script_index], list(argv[script_index + 1 :]))


def find_actions(
    text: str,
    service: str = command.SERVICE_NAME,
    environment: t.Mapping[str, str] | None = None,
    directory: str | None = None,
    read: ReadFile | None = None,
    arguments: t.Sequence[str] = (),
    depth: int = 3,
) -> list[tuple[Action, ShellCommand]]:
    """Return what each command of a shell script does to orchestrators. With `read`, called scripts are followed."""
    actions: list[tuple[Action, ShellCommand]] = []
    previous = ""
    for shell_command in parse_script(text, environment, directory, arguments, read):
        piped_from = previous if shell_command.before.startswith("|") else ""
        previous = f"{piped_from} {' '.join(shell_command.words)}"
        finder = _CommandAnalyzer(shell_command, service, read, depth, piped_from)
        action = finder.action()
        if action:
            actions.append((action, shell_command))
            continue
        for word in shell_command.words:
            for substitution in inner_scripts(word):
                action = finder.of_text(substitution.strip("$<>`()"))
                if action:
                    actions.append((action, shell_command._replace(inner=True)))
    return actions


def main_action(actions: t.Iterable[Action]) -> Action | None:
    """Return the first action of a script. A manager of the training pipeline only counts if there is no other."""
    return min(actions, key=lambda action: action.kind == ActionKind.PIPELINE, default=None)


class _CommandAnalyzer:
    """Determines what one command does."""

    def __init__(
        self, shell_command: ShellCommand, service: str, read: ReadFile | None, depth: int, piped_from: str
    ) -> None:
        self.command, self.service, self.read, self.depth, self.piped_from = (
            shell_command,
            service,
            read,
            depth,
            piped_from,
        )
        self.environment = dict(shell_command.environment)

    def action(self) -> Action | None:
        """Return what the command does, or None if it has nothing to do with orchestrators."""
        words = self.command.words
        for index, word in enumerate(words):
            name, rest = basename(word), words[index + 1 :]
            assignment = ASSIGNMENT.match(word)
            if name in _KILLERS:
                return self._of_kill_command(name, rest)
            if name in _SERVICE_TOOLS or "/init.d/" in word:
                return self._of_service_tool(word, rest)
            if runs_nothing(name):
                return None
            if assignment:
                self.environment[assignment.group(1)] = assignment.group(2)
            elif command.is_python(word) or command.is_shell(word):
                script = command.script_of(words[index:])[1]
                if script and script.endswith("/ringrift/keeper"):
                    # The keeper starts the command that follows it.
                    continue
                if script:
                    return self._of_script(script, index, match_name=True)
                text = next((text for option, text in zip(rest, rest[1:]) if _SCRIPT_OPTION.match(option)), "")
                return self._of_python(text) if command.is_python(word) else self.of_text(text)
            elif is_inner_script(words, index) and re.search(r"\s", word):
                return self._as_user(self.of_text(word), index)
            elif word != _KEEPER:
                script_action = self._of_script(
                    word, index, match_name=not index or "/" in word or name.endswith((".sh", ".py"))
                )
                if script_action:
                    return script_action
        return None

    def of_text(self, text: str, arguments: t.Sequence[str] = ()) -> Action | None:
        """Return the main action of a shell script that the command runs."""
        if not self.depth:
            return None
        context = self.environment, self.command.directory
        actions = find_actions(text, self.service, *context, self.read, arguments, self.depth - 1)
        action = main_action(action for action, _command in actions)
        # A keepalive script may kill the old orchestrator before it starts the next one.
        start = next((action.start for action, _command in actions if action.start), None)
        return action and action._replace(start=start)

    def _of_python(self, source: str) -> Action | None:
        """Return the main action of a Python script, based on its string literals.

        For example, `run(["pkill", "-f", "x"])` is read as `pkill -f x`.
        """
        lines = (line for line in source.split("\n") if not runs_nothing(line.strip().partition("(")[0]))
        texts = (" ".join(match[1] for match in re.findall(r"(['\"])(.*?)\1", line)) for line in lines)
        action = self.of_text("\n".join(texts))
        # String literals do not show how exactly the script starts an orchestrator.
        return action and action._replace(start=None)

    def _of_script(self, script: str, index: int, match_name: bool) -> Action | None:
        """Return what running a script or program does. With `match_name`, its file name alone can decide."""
        name, words = basename(script), self.command.words
        kind = next(
            (kind for pattern, kind in _KIND_BY_SCRIPT_NAME if match_name and re.fullmatch(pattern, name)), None
        )
        if kind == ActionKind.START and re.fullmatch(command.ORCHESTRATOR_SCRIPTS, name):
            start = parse_start_command(words[index:])
            previous_word = words[index - 1] if index else "="
            if start is None and (
                "=" in previous_word or previous_word.startswith("$") or basename(words[0]) in _WRAPPERS
            ):
                start = StartCommand(
                    previous_word if previous_word.startswith("$") else None, script, words[index + 1 :]
                )
            return self._as_user(start and Action(ActionKind.START, name, self._with_context(start)), index)
        path = join_path(self.command.directory, script)
        is_path = "/" in script or script.endswith((".sh", ".py"))
        text = (self.read(path) if self.read and is_path and kind != ActionKind.PIPELINE else None) or ""
        content_action = None
        if path.endswith(".py") or re.match("#!.*python", text):
            content_action = self._of_python(text)
        elif path.endswith(".sh") or text.startswith("#!"):
            content_action = (
                self._as_user(self.of_text(text, words[words.index(script) + 1 :]), index) if text else None
            )
        if MANAGED_HEADER in text[:400]:
            return (
                Action(ActionKind.MANAGED_START, name, content_action.start)
                if content_action and content_action.start
                else None
            )
        if content_action:
            return Action(kind or content_action.kind, name, content_action.start)
        return Action(kind, name) if kind else None

    def _with_context(self, start: StartCommand) -> StartCommand:
        """Add the environment, the working directory and the output file of the shell command to a start."""
        # Variables that only a shell could expand are omitted.
        literal_variables = {name: value for name, value in self.environment.items() if not re.search(r"[$`]", value)}
        return start._replace(
            environment=literal_variables, directory=self.command.directory, output=self.command.output
        )

    def _as_user(self, action: Action | None, index: int) -> Action | None:
        """Add the user that the words before `index` switch to, if any, to an action."""
        match = _USER_SWITCH.search(" ".join(self.command.words[:index]))
        if not (match and action and action.start):
            return action
        return action._replace(start=action.start._replace(user=action.start.user or match.group(1) or match.group(2)))

    def _of_service_tool(self, tool: str, rest: t.Sequence[str]) -> Action | None:
        """Return an action if systemctl, supervisorctl, docker or the like controls the service or its container."""
        verb, name = next((word for word in rest if _VERBS.fullmatch(word)), None), basename(tool)
        if verb is None:
            return None
        if name in ("docker", "podman"):
            is_target = any(re.search(r"ringrift|p2p|\$\(|`", word) for word in rest)
            return Action(ActionKind.RESTART, f"{name} {verb}") if is_target else None
        targets = {re.sub(r"\.service$", "", word) for word in [*rest, name]}
        is_target = bool(targets & {self.service, command.SERVICE_NAME}) or (name == "supervisorctl" and "all" in rest)
        return Action(ActionKind.RESTART, f"restart of {self.service}") if is_target else None

    def _of_kill_command(self, name: str, rest: t.Sequence[str]) -> Action | None:
        """Return an action if a command such as `kill` or `pkill` would hit an orchestrator."""
        text = " ".join(rest)
        if re.search(r"(^|\s)(-0|(-s|--signal)[ =]0)\b", text):
            # Signal 0 only checks whether the process exists.
            return None
        if name == "fuser":
            return Action(ActionKind.KILL, "fuser of port 8770") if re.search(r"-\w*k.*8770", text) else None
        if name in ("kill", "skill"):
            is_target = bool(_MENTIONS_ORCHESTRATOR.search(f"{text} {self.piped_from}"))
        else:
            is_target = any(_matches_orchestrator(word) for word in rest if not word.startswith("-"))
        return Action(ActionKind.KILL, f"{name} of orchestrators") if is_target else None


def _matches_orchestrator(pattern: str) -> bool:
    try:
        return "p2p_orchestrator" in pattern or re.search(pattern, _SAMPLE_COMMAND) is not None
    except re.error:
        return False
