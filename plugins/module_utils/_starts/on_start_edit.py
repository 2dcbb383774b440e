# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Edits a container's on-start script, so that it starts the managed orchestrator instead of its own.

All other commands stay, in the same order. If a start command can't be replaced, the script is not changed, and a
message gives the line to change by hand. The functions are pure.
"""

from __future__ import annotations

import re
import shlex
import typing as t

from .._node import command, secrets
from .command_actions import Action, ActionKind, basename, find_actions, is_inner_script
from .shell_parser import ReadFile, ShellCommand, parse_script

BLOCK_BEGIN = "# BEGIN ringrift.p2p"
BLOCK_END = "# END ringrift.p2p"
_BLOCK = re.compile(rf"(?ms)^{re.escape(BLOCK_BEGIN)}\r?$.*?(^{re.escape(BLOCK_END)}\r?$\n?|\Z)")
_DISABLED = "ringrift.p2p disabled: "
DISABLED_MARKER = f"# {_DISABLED}"
# A call of this function replaces each start command. The managed block defines the function.
_START_FUNCTION = "ringrift_p2p_start"
# If there is no block, this replaces a start in the foreground, because the container stops when its script exits.
_WAIT_COMMAND = "sh -c 'tail -f /dev/null'"
_FUNCTION = """\
{name}() {{
{block}
if [ "${{1:-}}" = wait ]; then tail -f /dev/null; fi
}}
# The script may end before it comes to the start.
trap {name} EXIT
"""
_DETACHED = re.compile(
    r"&\s*($|['\";)\n])|\b(screen\s+-\S*[dD]|(tmux|setsid\s+-|systemd-run|start-stop-daemon|daemonize)\b)"
)
# These programs run a command and exit when it does.
_WRAPPERS = re.compile(
    r"(exec|nohup|setsid|sudo|su|runuser|env|nice|ionice|stdbuf|taskset|numactl|p2p_orchestrator\.py)\Z"
)
# These commands only prepare a start. Inside `bash -c`, they are removed together with it.
_PREPARATION = re.compile(
    r"(:|cd|echo|exec|exit|export|mkdir|pgrep|printf|set|sleep|source|\.|test|touch|trap|true|ulimit|\[\[?)\Z|\w+="
)

# An edit is the start and end offset of a part of the text, and its replacement.
Edit = tuple[int, int, str]


class EditedScript(t.NamedTuple):
    """The script after the edit. It is unchanged if there are refusals."""

    text: str
    # Each refusal describes a line that must be changed by hand.
    refusals: list[str]


def edit(
    text: str, block: str = "", switched_off: t.Collection[str] = (), read: ReadFile | None = None
) -> EditedScript:
    """Replace each start of an orchestrator in a script with `block`. Editing the result again changes nothing.

    If the script has no start command, it runs the block first, and commands that would kill the managed orchestrator
    afterwards are removed. Without a block, start commands are only removed. The variables in `switched_off` are set to
    false.
    """
    body = _BLOCK.sub("", text)
    actions = find_actions(body, read=read)
    starts = [(action, shell_command) for action, shell_command in actions if action.kind == ActionKind.START]
    refusals = []
    edits = []
    for action, shell_command in starts:
        reason = refusal_reason(action, shell_command, body)
        if reason:
            line = secrets.mask_text(body[shell_command.start : shell_command.end].partition("\n")[0])
            refusals.append(
                f"line {shell_command.line}: {reason}; remove the start of the orchestrator by hand: {line}"
            )
        in_foreground = _runs_in_foreground(action, shell_command, body)
        start = f"{_START_FUNCTION} wait" if in_foreground else _START_FUNCTION
        edits.append(
            replacement(shell_command, body, start if block.strip() else _WAIT_COMMAND if in_foreground else ":")
        )
    if refusals:
        return EditedScript(text, refusals)
    calls_start_function = starts or re.search(rf"(?m)^[^#\n]*\b{_START_FUNCTION}\b", body)
    if block.strip() and calls_start_function:
        block = _FUNCTION.format(name=_START_FUNCTION, block=block.strip("\n"))
    elif block.strip():
        kills = [
            shell_command
            for action, shell_command in actions
            if action.kind == ActionKind.KILL and not refusal_reason(action, shell_command, body)
        ]
        edits = [replacement(shell_command, body, ":") for shell_command in kills]
    return EditedScript(with_block(_set_to_false(apply_edits(body, edits), switched_off), block), [])


def syntax_check_command(text: str) -> list[str]:
    """Return the command that checks a script's syntax on standard input, using the shell in its shebang line."""
    match = re.match(r"#!\s*(?:\S*/env\s+(?:-\S+\s+)*)?(\S+)", text)
    shell = basename(match.group(1)) if match else "sh"
    return [shell if command.is_shell(shell) else "sh", "-n"]


def with_block(text: str, block: str) -> str:
    """Insert `block` between the managed markers near the top of a text, replacing an earlier managed block."""
    text = _BLOCK.sub("", text)
    if not block.strip():
        return text
    # The block uses LF even if the script uses CRLF, because a shell treats a carriage return as part of a word.
    lines = [BLOCK_BEGIN, *block.strip("\n").splitlines(), BLOCK_END]
    offset = text.find("\n") + 1 or len(text) if text.startswith("#!") else 0
    head = text[:offset] if not offset or text[:offset].endswith("\n") else text[:offset] + "\n"
    return head + "\n".join(lines) + "\n" + text[offset:]


def with_block_at_end(text: str, block: str) -> str:
    """Append `block` between the managed markers to a text, replacing an earlier managed block."""
    text = _BLOCK.sub("", text)
    return "\n".join([text.rstrip("\n"), BLOCK_BEGIN, block.strip("\n"), BLOCK_END, ""])


def apply_edits(text: str, edits: t.Iterable[Edit]) -> str:
    """Apply edits to a text."""
    for start, end, new in sorted(set(edits), reverse=True):
        text = text[:start] + new + text[end:]
    return text


def refusal_reason(action: Action, shell_command: ShellCommand, text: str) -> str | None:
    """Return why a command in a script can't be replaced, or None if it can."""
    if shell_command.inner:
        return "it is part of another command"
    if {*shell_command.keywords} & {"if", "elif", "while", "until", "!"}:
        return "the script depends on its exit status"
    if "<<" in text[shell_command.start : shell_command.end]:
        return "it reads a here-document"
    if action.kind == ActionKind.START and not re.search("p2p|cluster_join", action.name):
        return f"{action.name} does more than start an orchestrator"
    others = _other_commands(shell_command)
    return f"the same command also runs {', '.join(others)}" if others else None


def _other_commands(shell_command: ShellCommand) -> list[str]:
    """Return what a `bash -c` or similar command runs besides an orchestrator and its preparation."""
    other_programs = []
    for index, word in enumerate(shell_command.words):
        if not (is_inner_script(shell_command.words, index) and " " in word):
            continue
        handled_offsets = {inner.start for _action, inner in find_actions(word)}
        for inner in parse_script(word):
            if inner.start not in handled_offsets and not _PREPARATION.match(inner.words[0]):
                other_programs.append(basename(inner.words[0]))
    return other_programs


def _runs_in_foreground(action: Action, shell_command: ShellCommand, text: str) -> bool:
    """Return whether the script blocks in a start command for as long as the orchestrator runs."""
    if shell_command.after == "&" or _DETACHED.search(text[shell_command.start : shell_command.end]):
        return False
    first = shell_command.words[0]
    is_wrapper = command.is_python(first) or command.is_shell(first) or _WRAPPERS.match(basename(first))
    is_direct = is_wrapper and re.fullmatch(command.ORCHESTRATOR_SCRIPTS, action.name)
    # For scripts and functions this is unknown. The last command is assumed to block, because the container could stop
    # if it returned.
    return bool(is_direct or "exec" in shell_command.words or not text[shell_command.end :].strip())


def replacement(shell_command: ShellCommand, text: str, new: str) -> Edit:
    """Return the edit that replaces a command with `new`. The old command is kept as a comment or an argument."""
    ending = re.compile(r"(?:[ \t]|\\\n)*&").match(text, shell_command.end) if shell_command.after == "&" else None
    end, suffix = (ending.end(), " &") if ending else (shell_command.end, "")
    if suffix and new == _START_FUNCTION and shell_command.before not in ("&&", "||", "|", "|&"):
        # The next commands may look for an orchestrator, so the start runs in the foreground. The `: &` sets `$!` for
        # commands that use it.
        suffix = "; : &"
    if text[end:].partition("\n")[0].strip():
        return (
            shell_command.start,
            end,
            f"{new} {shlex.quote(_DISABLED + text[shell_command.start : shell_command.end])}{suffix}",
        )
    first, *others = text[shell_command.start : end].split("\n")
    lines = [f"{new}{suffix} {DISABLED_MARKER}{first}"]
    lines += [f"{line[: len(line) - len(line.lstrip())]}{DISABLED_MARKER}{line.lstrip()}" for line in others]
    return shell_command.start, end, "\n".join(lines)


def _set_to_false(text: str, names: t.Collection[str]) -> str:
    """Set these variables to false wherever a line of the text assigns them."""
    if not names:
        return text
    setting = re.compile(rf"(?<![^\s;&|(])({'|'.join(names)})=('[^'\n]*'|\"[^\"\n]*\"|[^\s;&|)]*)")

    def set_to_false(match: re.Match[str]) -> str:
        return match.group() if match.group(2).strip("'\"") in ("", "0", "false") else f"{match.group(1)}=false"

    return "\n".join(
        line if line.lstrip().startswith("#") else setting.sub(set_to_false, line) for line in text.split("\n")
    )
