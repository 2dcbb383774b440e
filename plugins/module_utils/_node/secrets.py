# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Masks secrets in everything that people see: diffs, reports, log lines and messages.

The value of an environment variable is only shown if its name is on an allow-list. In other text, everything is masked
that looks like a secret by its name, format or position, but not the rest of a sentence. When in doubt, this module
masks too much, because an operator can still read the original on the node.

The text may come from an attacker, so every regular expression must run in linear time: names only match at their
beginning, and repetitions are bounded.
"""

from __future__ import annotations

import base64
import functools
import json
import re
import typing as t
import urllib.parse

from .._ringrift.launch import PUBLIC_VARIABLES, TOKEN_FILE, VARIABLE_PREFIXES

# These files hold the cluster's own secrets on a node.
# Releases before 3.0.0 stored the token here. A node keeps that file until its files are written again.
FORMER_TOKEN_FILE = "/etc/ringrift/cluster-token"
PASSWORD_FILE = "/etc/ringrift/election-password"
TOKEN_FILES = (TOKEN_FILE, FORMER_TOKEN_FILE)
VARIABLES_FILE = "/etc/ringrift/secrets.conf"
MASK = "********"

# Only the values of these environment variables are shown.
ALLOWED_VARIABLES = frozenset(
    (*"HOME LANG LC_ALL LOGNAME PATH PYTHONPATH PYTHONUNBUFFERED SHELL USER VIRTUAL_ENV".split(), *PUBLIC_VARIABLES)
)
# The path of a secret is not itself a secret.
_PATH_NAME = re.compile(r"(^|_)(FILE|PATH|DIR)$", re.IGNORECASE)
_SECRET_NAME = re.compile(
    r"TOKEN|PASS(WD|WORD|PHRASE|CODE)|SECRET|CREDENTIAL|PRIVATE|BEARER|COOKIE|SIGNATURE|WEBHOOK|CONNECTION_?STRING"
    r"|DATABASE_URL|AUTHORIZATION|(API|ACCESS|AUTH|SSH|SIGNING|ENCRYPTION)_?KEY"
    r"|(^|[_.-])(PASS|PW|PWD|PAT|DSN|KEYS?|APIKEY|AUTH|AUTHKEY|SALT|SEED_PHRASE|SID|JWT|CREDS?|URI)($|[_.-])",
    re.IGNORECASE,
)
# These values are secrets whatever their name is: PEM blocks, tokens with a known prefix, JSON Web Tokens, and the
# paths of webhooks, which HTTP libraries also log without their host.
_SECRET_FORMAT = re.compile(
    r"-----BEGIN [A-Z0-9 ]{1,60}-----.*?(?:-----END [A-Z0-9 ]{1,60}-----|\Z)"
    r"|\b(?:AKIA|ASIA)[A-Z0-9]{16}\b"
    r"|\b(?:gh[opsur]_|github_pat_|glpat-|hf_|sk-|pk_live_|sk_live_|rk_live_|xox[abprs]-|tskey-|dop_v1_|AIza|npm_|pypi-"
    r"|ya29\.|wandb_|SG\.)[A-Za-z0-9_.-]{8,}"
    r"|(?<![A-Za-z0-9_-])eyJ[A-Za-z0-9_-]{8,}\.[A-Za-z0-9_-]{8,}(?:\.[A-Za-z0-9_-]*)?"
    r"|/(?:services/T\w{1,40}/B\w{1,40}/|api/webhooks/\d{1,40}/|bot\d{1,40}:)[\w-]+|/(?:web)?hooks?/[A-Za-z0-9]{20,}"
    r"|(?:(?<=hooks\.slack\.com)|(?<=hc-ping\.com)|(?<=webhook\.office\.com))/[\w/@-]+",
    re.DOTALL,
)
_URL_CREDENTIALS = re.compile(
    r"(?P<scheme>(?<![A-Za-z0-9+.-])[a-zA-Z][a-zA-Z0-9+.-]*://)(?P<user>[^\s/@:'\"]{0,200}):(?P<password>[^\s'\"]{1,500})@"
)
# Over HTTP, a user's name without a password is a token.
_URL_TOKEN = re.compile(r"(?<![A-Za-z0-9+.-])(?P<scheme>https?://)[^\s/@:'\"]{1,500}@")
_AUTHORIZATION_HEADER = re.compile(
    r"((?:Bearer|Basic)\s+|X-RingRift-Auth['\"]?\s*[:=]\s*['\"]?)[^\s'\",;]+", re.IGNORECASE
)
# A value that contains a quote may be written as several quoted pieces.
_VALUE = re.compile(r"(?:\"(?:[^\"\\]|\\.)*\"|'[^']*')+|[^\s\"']+")
# These match the text before a value, in any language: NAME=, name: , "name": , \"name\": \", --name and --name=.
_ASSIGNMENT = re.compile(r"(?P<name>(?<![A-Za-z0-9_.-])[A-Za-z_][A-Za-z0-9_.-]*)\\?['\"]?\s*[=:]\s*\\?")
_OPTION = re.compile(r"(?P<name>(?<![\w.-])--?[A-Za-z][\w.-]*)(?<!\.)[= ]+")
# If a line consists of one assignment, everything after the name is the value, including spaces.
_ASSIGNMENT_LINE = re.compile(
    r"^(?P<name>[ \t]*(?:-[ \t]+|export[ \t]+)?['\"]?[A-Za-z_][A-Za-z0-9_.-]*)"
    r"(?P<between>['\"]?[ \t]*[=:][ \t]*)(?P<value>\S.*)$",
    re.MULTILINE,
)
# This matches "NAME=value with spaces" as a single word in a shell script or a unit.
_ASSIGNMENT_WORD = re.compile(
    r"(?P<name>(?P<quote>['\"])[A-Za-z_][A-Za-z0-9_.-]*)(?P<between>=)(?P<value>(?:(?!(?P=quote)).)+)"
)
# Any word may be a password, so only these begin a sentence after "token:". So do one of RingRift's variables, a path
# and an error number.
_SENTENCE = re.compile(
    r"(?i:a|an|the|no|not|none|it|this|is|was|set|put|pass|use|give|create|check|run|see|cannot|can't|could|missing"
    r"|empty|invalid|expected|required|permission|file),? [A-Za-z$(`/~-]|[~/][\w.-]{0,60}/|\[Errno "
    rf"|(?:{'|'.join(VARIABLE_PREFIXES)})[A-Z_]{{1,60}}\b"
)
# A command line may have any word after an option, so only these count as a sentence.
_AFTER_OPTION = re.compile(r"(?:and|or|to|is|was|if|in|on|for|with|when|instead|option|argument|must|requires)[ ,.:]")
_ERROR_NAME = re.compile(r"(?:Error|Exception|Warning)$")
# This matches a path where a secret might be expected (SSH_KEY=/root/.ssh/id). Base64 is unlikely to have this form.
_PATH_VALUE = re.compile(r"[~/][^+=\s]*/[^+=\s]*")
# This matches the rest of a PEM block whose beginning was cut off.
_PARTIAL_PEM = re.compile(r"(?:(?!-----BEGIN ).)*?-----END [A-Z0-9 ]{1,60}-----", re.DOTALL)
# The secret part of a URL is its path. It is matched without the first slash, so that it does not look like a file.
_URL_PATH = re.compile(r"https?://[^/\s]+/(\S{20,})")
# These keys of an observation hold names, paths, addresses and states.
_DECISIVE_KEYS = frozenset(
    """
    addresses capabilities command_line cwd directory drop_ins effective executable folder generation hostname init
    interpreter kind leader_id location log_file manager name node_id owner path reference release revision
    ringrift_path role state unit_path user verdict voter_node_ids
    """.split()
)
_ENVIRONMENT_NAMES = ("env", "environ", "environment")
# Masking shorter values everywhere would remove ordinary words.
_MIN_SECRET_LENGTH = 8


# Logs and responses repeat the same few names thousands of times.
@functools.lru_cache(maxsize=1024)
def is_secret_name(name: str) -> bool:
    """Return whether a name indicates a secret value. A name for the path of a secret does not."""
    return bool(_SECRET_NAME.search(name)) and not _PATH_NAME.search(name)


def is_secret(name: str, value: str) -> bool:
    """Return whether a value is a secret, based on its name or its format."""
    is_folder = name in ("PWD", "OLDPWD") and value.startswith("/")
    return (is_secret_name(name) and not is_folder) or bool(
        _SECRET_FORMAT.search(value) or _URL_CREDENTIALS.search(value) or _URL_TOKEN.search(value)
    )


def may_show(name: str, value: str) -> bool:
    """Return whether the value of a variable may be shown: it is not a secret, and is on the allow-list or a path."""
    return not is_secret(name, value) and (name in ALLOWED_VARIABLES or bool(_PATH_NAME.search(name)))


def mask_environment(values: t.Mapping[str, str]) -> dict[str, str]:
    """Mask an environment for display. Only empty values and those that `may_show` accepts remain."""
    return {name: value if not value or may_show(name, value) else MASK for name, value in values.items()}


def mask_secret_variables(values: t.Mapping[str, str]) -> dict[str, str]:
    """Mask only the secrets in an environment. Use this to copy settings, and `mask_environment` to show them."""
    return {name: MASK if value and is_secret(name, value) else value for name, value in values.items()}


def mask_text(content: str) -> str:
    """Mask the secrets in a text."""
    content = _SECRET_FORMAT.sub(MASK, content)
    content = _URL_CREDENTIALS.sub(lambda match: f"{match['scheme']}{match['user']}:{MASK}@", content)
    content = _URL_TOKEN.sub(lambda match: f"{match['scheme']}{MASK}@", content)
    content = _AUTHORIZATION_HEADER.sub(_mask_header, content)
    for pattern in (_ASSIGNMENT_LINE, _ASSIGNMENT_WORD):
        content = pattern.sub(_mask_value, content)
    for pattern in (_ASSIGNMENT, _OPTION):
        content = _mask_values_after(pattern, content)
    return content


def mask_tail(content: str) -> str:
    """Mask the secrets in the end of a text, such as the last lines of a log, which may start inside a PEM block."""
    partial_pem = _PARTIAL_PEM.match(content) if "-----END " in content else None
    return mask_text(MASK + content[partial_pem.end() :] if partial_pem else content)


def mask_data(value: t.Any) -> t.Any:
    """Mask the secrets in structured data, such as an HTTP response or the content of a lock file."""
    if isinstance(value, str):
        return mask_text(value)
    if isinstance(value, dict):
        return {_mask_key(str(name)): _mask_entry(str(name), element) for name, element in value.items()}
    if isinstance(value, (list, tuple)):
        return [mask_data(element) for element in value]
    return value


_mask_key = functools.lru_cache(maxsize=1024)(mask_text)


def _mask_entry(name: str, value: t.Any) -> t.Any:
    if value and not isinstance(value, bool) and is_secret_name(name):
        return MASK
    if isinstance(value, dict) and name.lower() in _ENVIRONMENT_NAMES:
        return mask_environment({str(key): mask_text(str(variable_value)) for key, variable_value in value.items()})
    return mask_data(value)


@functools.lru_cache(maxsize=1024)
def _ends_with_secret_name(prefix: str) -> bool:
    name = prefix.split()[-1].strip("-'\"").replace("-", "_") if prefix.strip() else ""
    return is_secret_name(name) and not _ERROR_NAME.search(name)


def _mask_header(match: re.Match[str]) -> str:
    is_noun = match.group().lower().rstrip(".") in ("bearer token", "basic auth", "basic authentication")
    return match.group() if is_noun else match.group(1) + MASK


def _is_prose(match: re.Match[str]) -> bool:
    """Return whether a sentence goes on after a secret's name. The name at the start of a line is always a key."""
    if match.re is _OPTION:
        return "=" not in match.group() and bool(_AFTER_OPTION.match(match.string, match.end()))
    return match.group() == f"{match['name']}: " and bool(_SENTENCE.match(match.string, match.end()))


def _mask_value(match: re.Match[str]) -> str:
    if not _ends_with_secret_name(match["name"]):
        return match.group(0)
    return f"{match['name']}{match['between']}{_quoted_mask(match['value'])}"


def _mask_values_after(pattern: re.Pattern[str], content: str) -> str:
    """Mask each value that follows a secret name.

    Other values are searched too, because they may contain such names.
    """
    pieces, position = [], 0
    for match in pattern.finditer(content):
        value = _VALUE.match(content, match.end()) if _ends_with_secret_name(match["name"]) else None
        if value and match.start() >= position and not _is_prose(match):
            pieces += [content[position : value.start()], _quoted_mask(value.group())]
            position = value.end()
    return "".join([*pieces, content[position:]])


def _quoted_mask(value: str) -> str:
    quote = value[0] if value[0] in "\"'" else ""
    return f"{quote}{MASK}{quote}"


def mask_assignments(content: str) -> str:
    """Mask a file of assignments, such as `.env`, a unit or `node.conf`.

    Variables, which are written in capitals, are masked according to the allow-list. The rest is masked as ordinary
    text, because other names are part of the file's syntax: `ExecStart=` in a unit, `command=` in supervisord's
    configuration, or a shell script's local variables.
    """
    return "\n".join(_mask_line(line) for line in mask_text(content).split("\n"))


_VARIABLE = re.compile(
    r"(?P<before>(?P<quote>['\"])?)(?P<name>(?<![A-Za-z0-9_.-])[A-Z_][A-Z0-9_]*)="
    r"(?P<value>(?(quote)(?:(?!(?P=quote)).)*|(?:\"[^\"]*\"|'[^']*'|[^\s\"']+)))"
)
_VARIABLE_LINE = re.compile(r"^(?P<before>\s*)(?P<name>[A-Z_][A-Z0-9_]*)=(?P<value>.*)$")
_MULTIPLE_ASSIGNMENTS = re.compile(r"^\s*(?:export\s|Environment=|environment=)")


def _mask_line(line: str) -> str:
    if _MULTIPLE_ASSIGNMENTS.match(line):
        return _VARIABLE.sub(_mask_variable, line)
    match = _VARIABLE_LINE.match(line)
    return _mask_variable(match) if match else line


def _mask_variable(match: re.Match[str]) -> str:
    is_visible = not match["value"].strip("\"' ") or may_show(match["name"], match["value"])
    return f"{match['before']}{match['name']}={match['value'] if is_visible else MASK}"


def mask_arguments(argv: t.Sequence[str]) -> list[str]:
    """Mask the secrets in a command line, and make it valid Unicode."""
    masked: list[str] = []
    for previous, argument in zip(["", *argv], argv):
        name, equals, _value = argument.partition("=")
        if (
            previous.startswith("-")
            and "=" not in previous
            and _ends_with_secret_name(previous)
            and not argument.startswith("--")
        ):
            argument = MASK
        elif equals and _ends_with_secret_name(name):
            argument = f"{name}={MASK}"
        masked.append(mask_text(argument.encode("utf-8", "replace").decode("utf-8")))
    return masked


def find_secret_values(variables: t.Mapping[str, str], argv: t.Sequence[str] = ()) -> set[str]:
    """Return the secret values in variables and a command line, so that they can be masked wherever else they occur."""
    candidates = {value for name, value in variables.items() if is_secret(name, value)}
    for previous, argument in zip(["", *argv], argv):
        name, equals, value = argument.partition("=")
        if equals and _ends_with_secret_name(name):
            candidates.add(value)
        elif previous.startswith("-") and "=" not in previous and _ends_with_secret_name(previous):
            candidates.add(argument)
    candidates.update([url[1] for url in map(_URL_PATH.fullmatch, candidates) if url])
    return {value for value in candidates if len(value) >= _MIN_SECRET_LENGTH and not _PATH_VALUE.fullmatch(value)}


def without_public(secret_values: t.Collection[str], observation: t.Any) -> set[str]:
    """Return the secrets that are not part of a name, a path or a state in an observation.

    A password may be a word such as `ringrift`. Masking that would hide nothing, and would change what a run decides.
    """
    words = "\n".join(word for word in _decisive_words(observation) if " " not in word) if secret_values else ""
    return {value for value in secret_values if value not in words}


def _decisive_words(value: t.Any, key: str = "") -> t.Iterator[str]:
    if isinstance(value, dict):
        yield from map(str, value)
        for name, element in value.items():
            yield from _decisive_words(element, name)
    elif isinstance(value, (list, tuple)):
        for element in value:
            yield from _decisive_words(element, key)
    elif isinstance(value, str) and key in _DECISIVE_KEYS:
        yield value


def with_encodings(values: t.Collection[str]) -> set[str]:
    """Return the secrets in every encoding in which a text may contain them: plain, JSON, URL and base64."""
    encoded = set(values)
    for value in values:
        raw = value.encode("utf-8", "surrogateescape")
        encoded |= {json.dumps(value)[1:-1], urllib.parse.quote(raw, safe=""), urllib.parse.quote_plus(raw)}
        # The last base64 characters depend on the bytes that follow the secret.
        encoded.add(base64.b64encode(raw).decode("ascii").rstrip("=")[:-1])
    return {value for value in encoded if len(value) >= _MIN_SECRET_LENGTH}


def scrub(value: t.Any, secret_values: t.Collection[str]) -> t.Any:
    """Mask every occurrence of known secrets in data. This is the last defense before data leaves the node."""
    if isinstance(value, str):
        # The longest secret comes first, because one secret may contain another.
        for secret in sorted(secret_values, key=len, reverse=True):
            value = value.replace(secret, MASK)
        return value
    if isinstance(value, dict):
        return {scrub(key, secret_values): scrub(element, secret_values) for key, element in value.items()}
    if isinstance(value, (list, tuple)):
        return [scrub(element, secret_values) for element in value]
    return value
