# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares a unit's `ExecStart=` with the saved command that the service runs in its place.

They agree if some way through the inline script would be saved as that command. Nothing is executed, so a part that
only a real start could expand matches any text.
"""

from __future__ import annotations

import itertools
import os
import re
import shlex
import typing as t

from .._generation.original_command import OriginalCommand, render_script
from .._node import command
from .._ringrift.launch import VARIABLE_PREFIXES
from .._starts.command_actions import basename, is_inner_script, runs_nothing
from .._starts.environment_files import ASSIGNMENT
from .._starts.shell_parser import ShellCommand, inner_scripts, join_path, parse_script

UNKNOWN = "\ufffd"
# This stands for a variable that is not set, which differs from an empty one.
_UNSET = "\0"
# Each conditional assignment doubles the number of ways through a script. A script with more is not compared.
MAX_CONDITIONALS = 7
_UNEXPANDED = re.compile(r"\$\{[^}]*\}+|\$\w+|~(?=/)")
_SPECIFIER = re.compile(r"%[%a-zA-Z]")
_ORCHESTRATOR = re.compile(rf"([^=]*[/.])?{command.ORCHESTRATOR_SCRIPTS}")
_SOURCES = (".", "source")
# These programs leave no trace in the process that they start.
_LAUNCHERS = ("exec", "env", "nohup")
# The saved command also has the variables that systemd gives to every service, but none with these prefixes.
_OPERATOR_PREFIXES = (VARIABLE_PREFIXES[0], "CUDA_")


def differs(
    exec_start: str,
    saved_script: str,
    start_script: str,
    unit_variables: t.Mapping[str, str] | None = None,
    replaced: t.Sequence[str] = (),
) -> bool:
    """Return whether `exec_start` would start the orchestrator in another way than the saved command does.

    `start_script` appends the collection's own options. `replaced` has the unit's earlier `ExecStart=` values.
    """
    variables = unit_variables or {}
    saved = _call(_inline_script(saved_script)[0], variables)
    script, is_login_shell = _inline_script(_without_systemd_syntax(exec_start))
    for substitution in inner_scripts(script):
        script = script.replace(substitution, UNKNOWN)
    if saved is None or _call(script, {}) is None:
        return "/etc/ringrift/" not in exec_start and _has_other_words(script, saved_script + start_script)

    sourced = [step.words[-1] for step in parse_script(script) if step.words[0] in _SOURCES]
    if is_login_shell or any(basename(path) != "activate" for path in sourced):
        # Those files may set any variable, so neither a default nor a missing export means anything.
        script, required = re.sub(r"(\$\{\w+):?[-=]", r"\1?", script), set()
    else:
        required = _own_exports(saved, variables, replaced)
    managed = {option for step in parse_script(start_script) for option in _options(step.words)}
    calls = [_call(way, dict.fromkeys([*variables, "PATH"], UNKNOWN)) for way in _ways_through(script)]
    return bool(calls) and not any(call and _agrees(call, saved, managed, required) for call in calls)


# --- reading a command ---


def _without_systemd_syntax(exec_start: str) -> str:
    text = exec_start.lstrip("-@+!:").replace("$$", "$")
    return _SPECIFIER.sub(lambda match: "%" if match.group() == "%%" else UNKNOWN, text)


def _inline_script(text: str) -> tuple[str, bool]:
    """Return the script behind `sh -c`, or else the text itself, and whether a login shell runs it."""
    # Variables must stay as they are written, also in double quotes.
    steps = list(parse_script(text.replace("$", "\0")))
    words = steps[-1].words if steps else []
    for index, word in enumerate(words):
        before = words[:index]
        if is_inner_script(words, index) and any(map(command.is_shell, before)):
            exports = "".join(f"export {shlex.quote(item)}\n" for item in before if ASSIGNMENT.match(item))
            is_login_shell = any(re.fullmatch(r"-[a-z]*l[a-z]*|--login", item) for item in before)
            return (exports + word).replace("\0", "$"), is_login_shell
    return text, False


def _script_index(words: t.Sequence[str]) -> int | None:
    """Return the position of the orchestrator's script or module in a command that runs it."""
    if runs_nothing(basename(words[0])):
        return None
    return next((index for index, word in enumerate(words) if _ORCHESTRATOR.fullmatch(word)), None)


def _call(script: str, variables: t.Mapping[str, str]) -> OriginalCommand | None:
    """Return the last call of the orchestrator in a script that starts with these variables."""
    call, venv = None, {}
    for step in parse_script(script, variables):
        if step.words[0] in _SOURCES and step.words[-1].endswith("/activate"):
            venv = {"VIRTUAL_ENV": os.path.dirname(os.path.dirname(join_path(step.directory, step.words[-1])))}
        index = _script_index(step.words)
        if index is None:
            continue
        program, environment = [], {**step.environment, **venv}
        for word in step.words[:index]:
            if assignment := ASSIGNMENT.match(word):
                environment[assignment.group(1)] = assignment.group(2)
            elif basename(word) not in _LAUNCHERS:
                program.append(word)
        arguments = step.words[index + 1 :]
        call = OriginalCommand(program or [UNKNOWN], step.words[index], arguments, environment, step.directory or "")
    return call


def _affects_call(step: ShellCommand) -> bool:
    is_assignment = all(map(ASSIGNMENT.match, step.words))
    return is_assignment or step.words[0] in ("export", "cd", *_SOURCES) or _script_index(step.words) is not None


def _ways_through(script: str) -> list[str]:
    """Return a script without conditions for each combination of the commands that may be skipped."""
    choices: list[tuple[str, ...]] = []
    previous_end, open_blocks, follows_test = 0, 0, False
    for step in parse_script(script):
        keywords = re.findall(r"\w+", script[previous_end : step.start]) + step.words[:1]
        open_blocks += sum((word in ("if", "case")) - (word in ("fi", "esac")) for word in keywords)
        is_conditional = open_blocks > 0 or step.before == "||" or (step.before == "&&" and follows_test)
        text = script[step.start : step.end]
        choices.append((text, "") if is_conditional and _affects_call(step) else (text,))
        previous_end, follows_test = step.end, is_conditional or not _affects_call(step)
    if sum(len(choice) > 1 for choice in choices) > MAX_CONDITIONALS:
        return []
    return ["\n".join(lines) for lines in itertools.product(*choices)]


def _own_exports(saved: OriginalCommand, unit_variables: t.Collection[str], replaced: t.Sequence[str]) -> set[str]:
    """Return the saved variables that must have come from an `ExecStart=`."""
    assigned = re.findall(r"(\w+)=", " ".join(replaced))
    names = {name for name in saved.environment if name in assigned or name.startswith(_OPERATOR_PREFIXES)}
    # The saved command has these two in any case.
    return names - {*unit_variables, "PATH", "PYTHONPATH"}


def _options(arguments: t.Iterable[str]) -> list[tuple[str, ...]]:
    """Group each option with its values."""
    options: list[tuple[str, ...]] = []
    for word in arguments:
        if word.startswith("--") or not options:
            options.append(tuple(word.split("=", 1)))
        else:
            options[-1] += (word,)
    return options


# --- comparing ---


def _masked(text: str) -> str:
    return _UNEXPANDED.sub(UNKNOWN, text)


def _matches(words: t.Iterable[str], saved: t.Iterable[str]) -> bool:
    """Return whether the words could expand to the saved ones."""
    parts = _masked(" ".join(words)).split(UNKNOWN)
    pattern = ".*".join(re.escape(part.strip()) for part in parts)
    return re.fullmatch(pattern, _masked(" ".join(saved)).strip(), re.DOTALL) is not None


def _is_other_folder(path: str, saved: str) -> bool:
    """Return whether two folders are known to differ. The saved one has its links resolved."""
    is_known = path.startswith("/") and UNKNOWN not in _masked(path) and bool(saved)
    return is_known and os.path.realpath(path) != os.path.realpath(saved)


def _agrees(call: OriginalCommand, saved: OriginalCommand, managed: set[tuple[str, ...]], required: set[str]) -> bool:
    """Return whether a call would be saved as `saved`. It must export the `required` variables."""
    # Saving drops some variables and options, and turns the token into a variable.
    as_saved = _call(render_script(call._replace(program=["python"], script="p2p_orchestrator.py"), {}), {}) or call
    exports = dict(as_saved.environment, PYTHONPATH=call.environment.get("PYTHONPATH", UNKNOWN))
    if "VIRTUAL_ENV" in exports:
        # Its activation may add the folder to PATH under another name.
        exports.pop("PATH", None)
    if not required <= exports.keys() or _is_other_folder(call.directory, saved.directory):
        return False
    if _is_other_folder(exports.pop("VIRTUAL_ENV", ""), saved.environment.get("VIRTUAL_ENV", "/")):
        return False
    return (
        _matches([*call.program, call.script], [*saved.program, saved.script])
        and all(_matches([value], [saved.environment.get(name, _UNSET)]) for name, value in exports.items())
        and _has_same_options(_options(as_saved.arguments), _options(saved.arguments), managed)
    )


def _has_same_options(
    options: t.Sequence[tuple[str, ...]], saved: t.Sequence[tuple[str, ...]], managed: set[tuple[str, ...]]
) -> bool:
    """Return whether no option was added, changed or removed. Their order is irrelevant."""
    remaining = set(saved) - managed
    for option in options:
        matching = [other for other in (*saved, *managed, ()) if _matches(option, other)]
        if not matching:
            return False
        # A variable that is not the option's value may supply any further options.
        has_spare_variable = any(len(option) > len(other) for other in matching)
        remaining = set() if has_spare_variable else remaining.difference(matching)
    return not remaining


def _has_other_words(script: str, saved_text: str) -> bool:
    """Return whether a script that only runs a wrapper has a word that the saved text lacks."""
    words = (word for step in parse_script(script) for word in step.words)
    return any(UNKNOWN not in _masked(word) and word not in saved_text for word in words)
