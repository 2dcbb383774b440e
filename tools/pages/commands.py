# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the shell commands in the documentation, and what would break when a reader pastes one."""

import re
import textwrap
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SHELL_BLOCKS = ("sh", "bash", "shell", "console")
# In running text, code counts as a command if it starts with one of these programs and has an argument.
PROGRAMS = (
    "ansible(?:-[a-z]+)?|antsibull-[a-z]+|cp|crontab|curl|diff|docker|git|journalctl|jq|launchctl|make|molecule|pip"
    "|python3?|ssh|ssh-keygen|sudo|systemctl|tailscale|[.]|[.]venv/bin/[\\w-]+|(?:tests|tools)/\\S+[.]py"
)
# The text tells the reader to add options like these to a command.
OPTIONS = "-[eil]|--(?:skip-)?tags"
PLACEHOLDER = re.compile(r"<[a-z][a-z-]*>")
_BLOCK = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)
_QUOTED = re.compile(r"""\\.|'[^']*'|"(?:\\.|[^"\\])*\"""")
# This maps each problem to its pattern in the parts of a command that are not quoted.
_UNQUOTED_HAZARDS = {
    "a prompt is not a command": r"^[$%] ",
    "interactive zsh passes a comment on as arguments": r"(?:^|\s)#",
    "zsh fails if a glob matches no file": r"[*?\[\]]",
    "zsh reads parentheses as part of a glob": r"(?<!\$)\(",
    "the shell expands braces": r"(?<!\$)\{",
    "zsh expands =word to the path of a program": r"(?:^|\s)=\w",
    "bash expands ~ after = in an argument, and zsh does not": r"\s\w+=~",
    "a quote is not closed": "['\"]",
}


def pages(root: Path = ROOT) -> list[Path]:
    """Return the pages that users and contributors take commands from."""
    patterns = (
        "README.md",
        "SECURITY.md",
        "CONTRIBUTING.md",
        "docs/**/*.md",
        "roles/*/README.md",
        "molecule/lab/README.md",
    )
    return [path for pattern in patterns for path in sorted(root.glob(pattern))]


def commands(text: str, starts: str = PROGRAMS) -> list[str]:
    """Return each line of a page's shell blocks, and the code in its running text that begins with `starts`."""
    lines = []
    for language, block in _BLOCK.findall(text):
        if language in SHELL_BLOCKS:
            lines += textwrap.dedent(block).replace("\\\n", " ").splitlines()
    prose = _BLOCK.sub(lambda block: block[2] if block[1] == "markdown" else "", text)
    spans = [" ".join(span.split()) for span in re.findall(r"`([^`]+)`", prose)]
    lines += [span for span in spans if re.match(rf"(?:{starts}) ", span)]
    return list(dict.fromkeys(filter(None, lines)))


def paste_hazards(command: str) -> list[str]:
    """Return why a command would not do the same in bash and in interactive zsh, once its placeholders are filled."""
    command = PLACEHOLDER.sub("x", command)
    unquoted = _QUOTED.sub("x", command)
    hazards = [hazard for hazard, pattern in _UNQUOTED_HAZARDS.items() if re.search(pattern, unquoted)]
    # Double quotes do not prevent history expansion.
    expanded = _QUOTED.sub(lambda part: part[0] if part[0].startswith('"') else "x", command)
    if re.search(r"![^\s=]", expanded):
        hazards.append("interactive shells expand ! from the history")
    return hazards
