# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Splits a shell script or a command line into commands and their positions, without running anything.

Variable assignments and `cd` are applied from top to bottom, through all branches and functions. Inside an `if`, a
variable that already has a value keeps it, because scripts set fallbacks there. Anything that only a real shell could
expand stays as it is written.
"""

from __future__ import annotations

import functools
import itertools
import re
import typing as t

from .environment_files import ASSIGNMENT, parse_dotenv

# This function returns the text of a file, or None.
ReadFile = t.Callable[[str], str | None]

# This matches parentheses with nested parentheses and quotes, up to four levels deep.
_NESTED = "(?!)"
for _depth in range(4):
    _QUOTED = rf'"(?:[^"\\$]|\\.|\$(?!\()|\${_NESTED})*"'
    _NESTED = rf"\((?:[^()\"'\\]|\\.|'[^']*'|{_QUOTED}|{_NESTED})*\)"
# These match the same as long as no substitution contains another, or an unquoted parenthesis or backslash.
_FLAT = r"""\((?:[^()"'\\]|'[^']*'|"(?:[^"\\$]|\\.|\$(?!\())*")*\)"""
_FLAT_QUOTED = rf'"(?:[^"\\$]|\\.|\$(?!\()|\${_FLAT})*"'
_INNER = rf"[$<>]{_NESTED}|`[^`]*`"
_OPENS_NESTING = re.compile(rf"[$<>=](?=\()(?!{_FLAT})")
_TOKEN = (
    r"(?s)(?P<blank>(?:[ \t\r]|\\\n)+|(?<![^\s;&|()])#[^\n]*)"
    r"|(?P<redirection>(?:(?<![^\s;&|()])\d|&)?(?:>>|>\||[<>]&|<<<|<<-?|[<>](?!\()))|(?P<operator>&&|\|\||\|&|;;|[;&|()\n])"
    rf"|(?P<word>(?:'[^']*'|{_QUOTED}|(?:[$<>]|(?<==)){_NESTED}|`[^`]*`|\$\{{[^}}]*\}}|\\[^\n]|[^\s'\"\\`;&|()<>])+|.)"
)
_HERE_DOCUMENT = re.compile(r"(?<!<)<<-?[ \t]*\\?['\"]?([A-Za-z_]\w*)")
_VARIABLE = r"\$(?:\{(?P<name>\w+)(?::?[-=](?P<default>[^}]*))?\}|(?P<short>\w+))"
_IN_QUOTES = rf"(?s)(?P<inner>{_INNER})|\\(?P<escaped>[\"\\$`\n])|{_VARIABLE}"
_PART = rf"(?s)(?P<inner>{_INNER})|'(?P<single>[^']*)'|(?P<double>{_QUOTED})|\\(?P<escaped>.)|{_VARIABLE}"
_ARRAY = re.compile(r"\"?\$\{(\w+)\[[@*]\]\}\"?\Z")
_HOME = re.compile(r"((?:\w+=)?)~(?=/|\Z)")
_KEYWORDS = frozenset("if then elif else fi while until do done { } ! time esac".split())
# These scripts set up a shell, not the orchestrator.
_ACTIVATION_SCRIPT = re.compile(r"(activate|conda\.sh)\Z")
# A script starts with this PATH.
_DEFAULT_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
_OUTPUT_REDIRECTIONS = (">", ">>", ">|", "1>", "1>>", "&>", "&>>")
_DECLARATIONS = ("export", "declare", "readonly", "local", "typeset")


class ShellCommand(t.NamedTuple):
    """One command of a script."""

    line: int
    # These are its offsets in the text.
    start: int
    end: int
    # These are the reserved words in front of it, such as `if`.
    keywords: t.Sequence[str]
    # These are the operators before and after it.
    before: str
    after: str
    words: list[str]
    # Its output is redirected to this file.
    output: str | None
    environment: dict[str, str]
    directory: str | None
    # This is true if an action was found inside a substitution in this command, such as `$(…)`.
    inner: bool = False


def _compiled_for(text: str, pattern: str) -> re.Pattern[str]:
    """Compile a pattern for a text. Its nested parentheses are slow to compile, and most texts don't need them."""
    return _compiled(pattern, bool(_OPENS_NESTING.search(text)))


@functools.cache
def _compiled(pattern: str, with_nesting: bool) -> re.Pattern[str]:
    return re.compile(pattern if with_nesting else pattern.replace(_NESTED, _FLAT).replace(_QUOTED, _FLAT_QUOTED))


def inner_scripts(word: str) -> list[str]:
    """Return the command and process substitutions in a word."""
    return _compiled_for(word, _INNER).findall(word)


def parse_script(
    text: str,
    environment: t.Mapping[str, str] | None = None,
    directory: str | None = None,
    arguments: t.Sequence[str] = (),
    read: ReadFile | None = None,
) -> t.Iterator[ShellCommand]:
    """Yield the commands of a script that starts with this environment, working directory and arguments.

    `read` returns the text of a file that the script sources.

    >>> def last(text, **given):
    ...     command = list(parse_script(text, **given))[-1]
    ...     print(command.line, command.directory, command.environment, *command.words)
    >>> last("cd /opt && export PORT=${PORT:-8770}\\nnohup python3 run.py --port $PORT &")
    2 /opt {'PORT': '8770'} nohup python3 run.py --port 8770
    >>> last("if test -e /tmp/x; then A=1; else A=2; fi; run $A `id`")
    1 None {} run 1 `id`
    >>> last('. ./.env; exec "$@"', directory="/srv", arguments=["run", "me"], read={"/srv/.env": "export A=1"}.get)
    1 /srv {'A': '1'} exec run me
    """
    shell = _Shell(environment or {}, directory, arguments, read)
    text = _without_here_documents(text) + "\n"
    words: list[re.Match[str]] = []
    redirection, output, before, end, open_brackets, line, counted_to = "", None, "\n", 0, 0, 1, 0
    for token in _compiled_for(text, _TOKEN).finditer(text):
        kind, lexeme = t.cast(t.Literal["redirection", "word", "operator", None], token.lastgroup), token.group()
        if kind == "redirection":
            redirection = lexeme
        elif kind == "word":
            if not redirection:
                words.append(token)
            elif redirection in _OUTPUT_REDIRECTIONS:
                output = lexeme
            redirection, end = "", token.end()
        elif kind == "operator":
            open_brackets += (lexeme == "(") - (lexeme == ")")
            keywords = [word.group() for word in itertools.takewhile(lambda word: word.group() in _KEYWORDS, words)]
            words = words[len(keywords) :]
            shell.open_ifs += keywords.count("if") - keywords.count("fi")
            # An unmatched closing parenthesis ends a `case` pattern. A single word before an opening one is a function
            # name.
            if words and open_brackets >= 0 and not (lexeme == "(" and len(words) == 1):
                start = words[0].start()
                line, counted_to = line + text.count("\n", counted_to, start), start
                expanded = [part for word in words for part in shell.expand(word.group())]
                output_file = " ".join(shell.expand(output)) if output else None
                environment, directory = dict(shell.environment), shell.directory
                if expanded:
                    yield ShellCommand(
                        line, start, end, keywords, before, lexeme, expanded, output_file, environment, directory
                    )
                    shell.apply(expanded)
            words, redirection, output, before, open_brackets = [], "", None, lexeme, max(open_brackets, 0)


def _without_here_documents(text: str) -> str:
    """Replace here-documents with comments of the same length."""
    if "<<" not in text:
        return text
    open_delimiters: list[str] = []
    lines = text.split("\n")
    stripped_lines = {line.strip("\t\r") for line in lines}
    for index, line in enumerate(lines):
        if open_delimiters:
            lines[index] = "#" * len(line)
            open_delimiters = open_delimiters[line.strip("\t\r") == open_delimiters[0] :]
        elif not line.lstrip().startswith("#"):
            open_delimiters = [word for word in _HERE_DOCUMENT.findall(line) if word in stripped_lines]
    return "\n".join(lines)


class _Shell:
    """Tracks the variables and the working directory of a script, as far as they are known without running it."""

    def __init__(
        self, environment: t.Mapping[str, str], directory: str | None, arguments: t.Sequence[str], read: ReadFile | None
    ) -> None:
        self.environment, self.directory, self.read = dict(environment), directory, read
        self.arguments = list(arguments)
        self.variables = {**environment, **{str(number): word for number, word in enumerate(arguments[:9], 1)}}
        # This is the number of open `if` blocks.
        self.open_ifs = 0
        self.exports_all = False

    def expand(self, word: str) -> list[str]:
        """Expand a word into the list of words that a shell would produce."""
        if word in ("$@", '"$@"'):
            return self.arguments
        array = _ARRAY.match(word)
        if array:
            return self.variables.get(array.group(1), "").strip("()").split()

        def substitute(match: re.Match[str]) -> str:
            parts = match.groupdict()
            if parts["inner"] or parts["escaped"]:
                return parts["inner"] or parts["escaped"].strip("\n")
            if parts.get("single") is not None:
                return parts["single"]
            if parts.get("double"):
                return _compiled_for(word, _IN_QUOTES).sub(substitute, parts["double"][1:-1])
            name = parts["name"] or parts["short"]
            current = self.variables.get(name, _DEFAULT_PATH if name == "PATH" else None)
            return current or (
                match.group() if current is None and parts["default"] is None else parts["default"] or ""
            )

        expanded = _compiled_for(word, _PART).sub(substitute, word)
        if "HOME" in self.variables and _HOME.match(word):
            return [_HOME.sub(lambda match: match.group(1) + self.variables["HOME"], expanded)]
        # Without quotes, a value with whitespace becomes several words, and an empty value becomes none.
        return expanded.split() if re.fullmatch(_VARIABLE, word) else [expanded]

    def apply(self, words: t.Sequence[str]) -> None:
        """Apply a command that changes the variables or the working directory."""
        name, rest = words[0], words[1:]
        if name in _DECLARATIONS or all(map(ASSIGNMENT.match, words)):
            for word in words:
                self._set(word, name == "export")
        elif name == "for" and len(words) > 3:
            self.variables[rest[0]] = " ".join(words[3:])
        elif name == "set" and rest and rest[0] in ("-a", "+a"):
            self.exports_all = rest[0] == "-a"
        elif name == "cd" and rest:
            self.directory = join_path(self.directory, rest[-1])
        elif name in (".", "source") and rest and rest[0].endswith("/activate"):
            # The programs of a virtual environment come first in PATH.
            folder = join_path(self.directory, rest[0]).rpartition("/")[0]
            self.variables["PATH"] = self.environment["PATH"] = f"{folder}:{self.variables.get('PATH', _DEFAULT_PATH)}"
        elif name in (".", "source") and rest and self.read and not _ACTIVATION_SCRIPT.search(rest[0]):
            for assignment in parse_dotenv(self.read(join_path(self.directory, rest[0])) or ""):
                self._set(f"{assignment.name}={assignment.value}", assignment.exported)

    def _set(self, word: str, exports: bool) -> None:
        name, equals, value = word.partition("=")
        if equals and not (self.open_ifs and self.variables.get(name)):
            self.variables[name] = value
        if name in self.variables and (exports or self.exports_all or name in self.environment):
            self.environment[name] = self.variables[name]


def join_path(directory: str | None, path: str) -> str:
    """Resolve `path` against `directory`. A leading `~` is kept, because it depends on the user."""
    if path.startswith(("/", "~")) or not directory:
        return path
    return directory.rstrip("/") + "/" + (path[2:] if path.startswith("./") else path)
