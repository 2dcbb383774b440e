# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Define the settings of a run, and validate all settings against the argument specifications of the roles.

All functions are pure.
"""

import re
import typing as t

import yaml
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.parsing.quoting import unquote
from ansible.parsing.splitter import split_args

from ...module_utils._service.busy import BusyPolicy
from . import _booleans, _name_matching, _text
from ._declarations import Declaration
from ._name_matching import NameMatcher

OptionType = t.Literal["str", "path", "int", "float", "bool", "list", "dict", "raw"]
# One role, or {minimum video memory in GB: role}.
GpuRole = str | dict[str | float, str]


class PinnedSeed(t.TypedDict, total=False):
    """An entry of `p2p_pinned_seeds`, as the operator wrote it."""

    address: str
    # The host behind the address, if the operator has specified it.
    node: str | None


class MuteSetting(t.TypedDict, total=False):
    """An entry of `p2p_muted_findings`, as the operator wrote it. `_mutes` validates it."""

    code: object
    cause: object
    node: object
    until: object
    reason: object


class ReportSettings(t.TypedDict):
    """The settings that writing a report needs."""

    p2p_reports_directory: str
    p2p_muted_findings: list[MuteSetting]
    p2p_fail_on: t.Literal["none", "critical", "high", "medium", "low"]


class _FromRequest(t.TypedDict, total=False):
    # The repairs that `--tags` and `--skip-tags` select. Missing or None if all are selected.
    p2p_tags: list[str] | None
    # For how many seconds a task waits for jobs after its run.
    long_wait: float
    # The names of the invalid entries of `p2p_trainings`, and its validation errors. Such a training stays as it is.
    invalid_trainings: list[str]
    training_errors: list[str]


class Settings(ReportSettings, _FromRequest):
    """The validated options of the role `p2p`, except for secrets. An option without a default may be None."""

    p2p_networks_directory: str
    p2p_trainings: dict[str, Declaration] | None
    p2p_providers: dict[str, list[str]]
    p2p_pinned_seeds: list[PinnedSeed]
    p2p_seeds_count: int
    p2p_seeds_minimum: int
    p2p_gpu_role: GpuRole
    p2p_add_relays: bool
    p2p_relay_capacity: int | None
    p2p_batch: int
    p2p_window: float
    p2p_answer_limit: float
    p2p_stable_for: float
    p2p_timeout: float
    p2p_join_grace: float
    p2p_join_timeout: float
    p2p_busy: BusyPolicy
    p2p_busy_wait: float
    p2p_soak: float
    p2p_lost_after: float
    p2p_gone: list[str]
    p2p_leader: str
    p2p_switched_off: str
    p2p_survivors: list[str]
    p2p_lag_limit_ms: float
    p2p_clock_limit: float
    p2p_disk_limit_percent: float
    p2p_idle_limit: float
    p2p_check_interval: float
    p2p_paused: object
    p2p_pause_reason: str | None
    p2p_maintenance: object
    p2p_plan: str | None
    p2p_lease_path: str
    p2p_lease_seconds: float
    p2p_evidence: bool
    p2p_mac_stays_awake: bool
    p2p_run: str
    p2p_mask_addresses: bool
    p2p_use_tags: bool | None


class OptionSpec(t.TypedDict, total=False):
    """An option in a role's argument specification."""

    type: OptionType
    elements: OptionType
    choices: list[str]
    default: object
    no_log: bool


OptionSpecs = t.Mapping[str, OptionSpec]
# Ansible variables that have not been validated.
RawVariables = t.Mapping[str, object]

# {setting: (smallest, largest)}. Argument specifications can't express ranges.
RANGES = {
    "p2p_window": (2, 3600),
    "p2p_stable_for": (0, 3600),
    "p2p_timeout": (1, 86400),
    "p2p_answer_limit": (1, 3600),
    "p2p_busy_wait": (0, 86400),
    "p2p_soak": (0, 86400),
    "p2p_lost_after": (0, 31536000),
    "p2p_lease_seconds": (60, 86400),
    "p2p_join_grace": (0, 3600),
    "p2p_join_timeout": (0, 3600),
    "p2p_batch": (1, 100),
    "p2p_lag_limit_ms": (1, 600000),
    "p2p_clock_limit": (0, 86400),
    "p2p_disk_limit_percent": (0, 100),
    "p2p_idle_limit": (0, 31536000),
    "orchestrator_port": (1, 65535),
    "orchestrator_keep_generations": (1, 1000),
    "orchestrator_restart_seconds": (0, 3600),
    "orchestrator_stop_seconds": (1, 3600),
    "orchestrator_hang_seconds": (0, 86400),
}

# Settings in seconds. They also accept durations such as 90s, 3 min or 1h30m.
DURATIONS = frozenset(
    "p2p_window p2p_stable_for p2p_timeout p2p_answer_limit p2p_busy_wait p2p_lost_after p2p_lease_seconds "
    "p2p_soak p2p_join_grace p2p_join_timeout p2p_lag_limit_ms p2p_clock_limit orchestrator_restart_seconds "
    "orchestrator_stop_seconds orchestrator_hang_seconds p2p_idle_limit "
    "p2p_check_interval".split()
)
IN_MILLISECONDS = ("p2p_lag_limit_ms",)
_DURATION_PART = re.compile(
    r"(\d+(?:\.\d+)?)\s*(ms|s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?|w|weeks?)(?![a-z])\s*"
)
_UNITS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86400, "w": 604800}
# Quotes around a whole text.
_QUOTES = re.compile(r"\A([\"'\u201c])([^\"'\u201c\u201d]*)[\"'\u201d]\Z")
# Lists whose items never contain whitespace.
_NAME_LISTS = ("p2p_gone", "p2p_survivors", "orchestrator_firewall_sources")

# Abbreviations that people use for the part of a setting's name after the prefix.
_SHORT_NAMES = {
    "token": "cluster_token",
    "args": "extra_args",
    "muted": "muted_findings",
    "reports": "reports_directory",
}
# `--name value` in one list item would be passed as a single argument.
_TWO_ARGUMENTS = re.compile(r"-[^\s=]*\s|.*\s--\w")

# Variables that people set although only an option of ansible-playbook has that effect: (pattern, the option, whether
# it only counts with -e). Those that select hosts only count with -e, because inventories have variables with such
# names.
_ANSIBLE_OPTIONS = (
    (re.compile(r"((p2p|orchestrator)_)?(dry_?run|check_?mode|no_?op|what_?if|simulate)\Z"), "--check --diff", False),
    (re.compile(r"(p2p|orchestrator)_(check|preview|test)(_only|_run)?\Z"), "--check --diff", False),
    (re.compile(r"(p2p_)?limit\Z|p2p_(only|hosts?|nodes?|targets?)\Z"), "-l NAME", True),
)
# Variables of the inventory and the role that look like misspelt settings.
NOT_SETTINGS = ("p2p_provider", "p2p_pauses")


def to_builtin(value: object) -> t.Any:
    """Convert `value` to Python's built-in types. Values from templates and vaults are often subclasses."""
    if isinstance(value, t.Mapping):
        return {to_builtin(key): to_builtin(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [to_builtin(item) for item in value]
    if value is None or isinstance(value, bool):
        return value
    for kind in (int, float):
        if isinstance(value, kind):
            return kind(value)
    # This decrypts a vaulted value, and drops the tags that Ansible puts on strings.
    return "".join(str(value))


def validate(options: OptionSpecs, values: RawVariables) -> tuple[dict[str, t.Any], list[str]]:
    """Convert the values that are set to the types of their options. Return `(settings, validation errors)`.

    `options` are those of a role's argument specification. A value of None counts as not set.
    """
    supplied = {}
    for name, option in options.items():
        value = to_builtin(values.get(name))
        # An empty string leaves a choice to the node, as if it were not set.
        empty = value == "" and (option.get("type") != "str" or "choices" in option)
        if value is not None and not empty:
            supplied[name] = _interpret(name, value, option)
    settings, errors = _convert_types(options, supplied)
    for name, (minimum, maximum) in RANGES.items():
        value = settings.get(name)
        if value is not None and not minimum <= value <= maximum:
            # A number with thousands of digits can't be formatted.
            shown = value if abs(value) < 1e300 else float("inf")
            errors.append(f"{name} is {shown:g}; expected a value from {minimum} to {maximum}")
    if isinstance(supplied.get("orchestrator_revision"), (bool, float)):
        errors.append(
            f"orchestrator_revision is {supplied['orchestrator_revision']}, because YAML converts an unquoted value "
            'such as 1.10 or off. Put it in quotes, for example "1.10".'
        )
    disk_limit = settings.get("p2p_disk_limit_percent")
    if disk_limit is not None and 0 < disk_limit < 1:
        errors.append(f"p2p_disk_limit_percent is {disk_limit:g}; expected a percentage, such as {100 * disk_limit:g}")
    secrets = {name: settings[name] for name, option in options.items() if option.get("no_log") and name in settings}
    errors += [f"{name} must be a string" for name, value in secrets.items() if not isinstance(value, str)]
    errors += [
        f"{name} contains a curly quote or an invisible character; type it again"
        for name, value in secrets.items()
        if _name_matching.EDITOR_ARTIFACTS.search(str(value))
    ]
    if any(_TWO_ARGUMENTS.match(str(argument)) for argument in settings.get("orchestrator_extra_args") or ()):
        errors.append('orchestrator_extra_args has two arguments in one item; split it, as in ["--name", "value"]')
    return settings, errors


def _convert_types(options: OptionSpecs, values: RawVariables) -> tuple[dict[str, t.Any], list[str]]:
    """Return the values converted to the types of their options, and an error for each value that can't be."""
    converted, errors = {}, []
    for name, value in values.items():
        option = options[name]
        spec = {key: value for key, value in option.items() if key in ("type", "elements", "choices")}
        # Ansible's validator would either accept an ambiguous number or crash.
        is_ambiguous = _is_number(option) and _is_ambiguous_number(value, option)
        result = None if is_ambiguous else ArgumentSpecValidator({name: spec}).validate({name: value})
        if result is None or result.error_messages:
            errors.append(_type_error(name, value, option))
        else:
            converted[name] = result.validated_parameters[name]
    return converted, errors


def _is_ambiguous_number(value: object, option: OptionSpec) -> bool:
    """Return whether a value is unsafe as a number: a boolean, an infinite integer, or 1.500, which may mean 1500."""
    thousands = isinstance(value, str) and re.match(r"[1-9]\d{0,2}\.\d{3}\Z", value)
    return isinstance(value, bool) or bool(thousands) or (option["type"] == "int" and "inf" in str(value).lower())


def _is_number(option: OptionSpec) -> bool:
    return option.get("type") in ("int", "float")


def _type_error(name: str, value: t.Any, option: OptionSpec) -> str:
    kind = option.get("type", "raw")
    if "choices" in option:
        suggestions = NameMatcher(option["choices"]).match(str(value)).suggestions
        expected = f"one of {', '.join(option['choices'])}" + (
            f" (did you mean {suggestions[0]}?)" if suggestions else ""
        )
    elif name in DURATIONS:
        expected = f"{'milli' if name in IN_MILLISECONDS else ''}seconds, or a time such as 90s or 3m"
    else:
        expected = _TYPE_DESCRIPTIONS["dicts" if option.get("elements") == "dict" else kind]
    # The environment and the arguments of a node may hold secrets.
    hidden = kind in ("dict", "list") and name.startswith("orchestrator_")
    return f"{name} is {'invalid' if hidden else repr(value)}; expected {expected}"


_TYPE_DESCRIPTIONS: dict[t.Literal[OptionType, "dicts"], str] = {
    "int": "a whole number",
    "float": "a number",
    "bool": "true or false",
    "list": "a list",
    "dict": "a mapping",
    "dicts": "a list of mappings",
}


def _interpret(name: str, value: t.Any, option: OptionSpec) -> t.Any:
    """Interpret a value as people type it after `-e`.

    A list may be `a, b` or `["a", "b"]`, a choice may be capitalized, and a duration may be `3m`.
    """
    kind = option.get("type")
    if name in _NAME_LISTS and isinstance(value, (str, list)):
        items = [value] if isinstance(value, str) else value
        parts = [part for item in items for part in _split_list(str(item), r"[\s,;]+")]
        return [part for part in parts if part not in ("-", "and")]
    if not isinstance(value, str):
        return 0 if value is False and _is_number(option) else value
    if option.get("choices"):
        return NameMatcher(option["choices"]).match(value).name or value
    if kind == "bool":
        switch = _booleans.parse_boolean(value)
        return value if switch is None else switch
    if _is_number(option):
        return _parse_duration(name, _name_matching.strip_punctuation(value))
    if kind == "list" and option.get("elements") == "str":
        return _split_list(value, ",")
    if kind == "str" and not option.get("no_log"):
        return _QUOTES.sub(r"\2", value.strip())
    if value.lstrip()[:1] in ("{", "[") and kind in ("dict", "list", "raw") and not option.get("no_log"):
        try:
            return yaml.safe_load(value)
        except yaml.YAMLError:
            return value
    # Accept `A=1` and `B=2` on separate lines.
    return ",".join(value.split("\n")) if kind == "dict" else value


def _split_list(text: str, separator: str) -> list[str]:
    """Split a list that is written as one string.

    Quotes around a whole item are removed. Quotes inside an item are kept, as in `--name='a b'`.
    """
    content = text.strip()
    if content[:1] + content[-1:] == "[]":
        content = content[1:-1]
    parts = [_QUOTES.sub(r"\2", part.strip()) for part in re.split(separator, content)]
    return [part for part in parts if part]


def _parse_duration(name: str, text: str) -> t.Any:
    """Convert a duration such as 90s, 3 min or 1h30m to the setting's unit. Return any other text unchanged."""
    lowered = text.lower()
    if name not in DURATIONS or not lowered or _DURATION_PART.sub("", lowered):
        return text
    seconds = sum(
        float(number) * _UNITS["ms" if unit == "ms" else unit[0]] for number, unit in _DURATION_PART.findall(lowered)
    )
    return seconds * 1000 if name in IN_MILLISECONDS else seconds


def truncated_extra_vars(extra_vars: t.Iterable[str]) -> tuple[dict[str, str], list[str]]:
    """Find what Ansible drops from `-e "NAME=a value"`, because it ends the value at the first space.

    Return `({name: its complete value}, words that follow no name)`.
    """
    values: dict[str, list[str]] = {}
    stray_words: list[str] = []
    for text in extra_vars:
        name = ""
        # Arguments that start with these characters are files or YAML.
        for word in split_args(text) if text[:1] not in ("", "@", "{", "[") else ():
            if "=" in word:
                name, _sign, value = word.partition("=")
                values[name] = [unquote(value)]
            else:
                (values[name] if name else stray_words).append(word)
    return {name: " ".join(words) for name, words in values.items() if len(words) > 1}, stray_words


def find_misspelt(variables: t.Iterable[str], options: t.Collection[str]) -> dict[str, str]:
    """Return `{name: the intended option}` for names such as `orchestrator_restrat`.

    `variables` may have any names. Those that resemble no option are ignored.
    """
    suffixes_by_prefix: dict[str, list[str]] = {}
    for option in sorted(options):
        prefix, _underscore, suffix = option.partition("_")
        suffixes_by_prefix.setdefault(prefix, []).append(suffix)
    matchers = {
        prefix: NameMatcher(suffixes, hints={word: name for word, name in _SHORT_NAMES.items() if name in suffixes})
        for prefix, suffixes in suffixes_by_prefix.items()
    }
    prefix_matcher = NameMatcher(suffixes_by_prefix)
    name_pattern = re.compile(rf"({'|'.join(suffixes_by_prefix)}|[^_-]*)[\W_]*(.*)", re.DOTALL)
    intended = {}
    for name in sorted(name for name in variables if name not in options and name not in NOT_SETTINGS):
        written_prefix, written_suffix = name_pattern.match(_name_matching.normalize_unicode(name).lower()).groups()  # type: ignore[union-attr]
        # Use the most likely prefix and suffix, if there are any.
        for prefix in prefix_matcher.missing(written_prefix, ())[:1]:
            for suffix in matchers[prefix].missing(written_suffix, ())[:1]:
                intended[name] = f"{prefix}_{suffix}"
    return intended


def inconsistent_settings(run_options: t.Iterable[str], variables: t.Mapping[str, RawVariables]) -> list[str]:
    """Return a message for each option of a run that differs between hosts, as when one host's file sets it."""
    messages = []
    for name in (name for name in run_options if name not in ("p2p_maintenance", "p2p_leader")):
        hosts_by_value: dict[str, list[str]] = {}
        for host, scope in variables.items():
            hosts_by_value.setdefault(repr(to_builtin(scope.get(name))), []).append(host)
        _most, *others = sorted(hosts_by_value.values(), key=len, reverse=True) or [[]]
        if others:
            hosts = _text.join_names([host for group in others for host in group], 3)
            messages.append(
                f"{name} applies to the whole run, but has another value for {hosts} than for the other nodes. "
                "Remove it from host_vars and other groups' files, and set it in group_vars/p2p.yml or with -e."
            )
    return messages


class HostSettingsProblems(t.NamedTuple):
    """The problems in the settings of all hosts. Warnings don't stop the run."""

    errors: list[str]
    warnings: list[str]


def validate_host_variables(
    run_options: OptionSpecs,
    node_options: OptionSpecs,
    variables: t.Mapping[str, RawVariables],
    play_variables: RawVariables,
    has_own_playbook: bool = False,
) -> HostSettingsProblems:
    """Validate the settings in the variables of all hosts, including those that only one group's file sets.

    - `run_options` are the same for all hosts, and `node_options` apply to single nodes.
    - `variables` has the variables of each host, and `play_variables` those that the play or a role sets. Neither are
      rendered.
    - `has_own_playbook` is whether a playbook of the operator runs, whose tasks may read variables with similar names.
    """
    hosts_by_variable: dict[str, list[str]] = {}
    for host, scope in variables.items():
        for name in scope:
            hosts_by_variable.setdefault(name, []).append(host)
    # A variable that starts with a provider's name is often the operator's own.
    options = {
        name: option
        for name, option in {**run_options, **node_options}.items()
        if name.startswith(("p2p_", "orchestrator_"))
    }
    errors: dict[str, list[str]] = {}
    warnings: dict[str, list[str]] = {}
    unknown = {*play_variables, *hosts_by_variable}.difference(options)
    for name, intended in sorted(find_misspelt(unknown, options).items()):
        places = hosts_by_variable.get(name, ["the play"])
        scopes = [variables.get(place, play_variables) for place in places]
        if any(is_referenced(name, scope) for scope in scopes):
            continue
        if any(_is_meant_as(scope[name], intended, options[intended], has_own_playbook) for scope in scopes):
            errors[f"Unknown setting {name}. Did you mean {intended}?"] = places
        else:
            warnings[f"Ignoring unknown setting {name}. Did you mean {intended}?"] = places
    for host, scope in variables.items():
        for name in _unquoted_numbers({**run_options, **node_options}, scope):
            text = f"YAML reads {name} as a number, which turns 0123 into 83 and 1:30 into 90; put it in quotes"
            warnings.setdefault(text, []).append(host)
    errors_by_value: dict[tuple[str, str], list[str]] = {}
    for host, scope in variables.items():
        for name in scope:
            if name not in node_options or re.search(r"\{[{%]", str(scope[name])):
                continue
            cache_key = name, repr(scope[name])
            if cache_key not in errors_by_value:
                errors_by_value[cache_key] = validate({name: node_options[name]}, scope)[1]
            for error in errors_by_value[cache_key]:
                errors.setdefault(error, []).append(host)
    return HostSettingsProblems(
        *(
            [f"{text} (set for {_text.join_names(names)})" for text, names in messages.items()]
            for messages in (errors, warnings)
        )
    )


def _unquoted_numbers(options: OptionSpecs, values: RawVariables) -> list[str]:
    """Return the string options whose values YAML has read as numbers, which may differ from what was written."""
    return [
        name
        for name, value in values.items()
        if isinstance(value, (int, float))
        and not isinstance(value, bool)
        and name in options
        and options[name].get("type") == "str"
        # `validate` rejects this.
        and not (name == "orchestrator_revision" and isinstance(value, float))
    ]


def ineffective_variables(variables: RawVariables, extra_vars: t.Iterable[str]) -> list[str]:
    """Return an error for each variable that seems to request check mode or a limit, but has no effect here.

    `extra_vars` are the arguments of -e.
    """
    command_line = {name for text in extra_vars for name in re.findall(r"(\w+)[\"']?\s*[=:]", text)}
    return [
        f"{name} is not a setting of ringrift.p2p and has no effect on its tasks. Use {option} instead."
        for name in sorted(variables)
        for pattern, option, command_line_only in _ANSIBLE_OPTIONS
        if pattern.match(name)
        and (name in command_line or not command_line_only)
        and str(variables[name]).lower() not in ("", "none", "false", "no", "0")
        and not is_referenced(name, variables)
    ]


def is_referenced(name: str, variables: RawVariables) -> bool:
    """Return whether another variable refers to this one, which shows that it is the operator's own."""
    texts = (str(value) for other, value in variables.items() if other not in (name, "hostvars", "vars"))
    return any(re.search(rf"\{{[{{%].*\b{re.escape(name)}\b", text, re.DOTALL) for text in texts if name in text)


def _is_meant_as(value: object, name: str, option: OptionSpec, has_own_playbook: bool) -> bool:
    """Return whether a variable that resembles this setting is a mistake, and not the operator's own.

    A list or a mapping, and any variable in the operator's playbook, only is if its value would change the setting.
    """
    if not has_own_playbook and not isinstance(value, (list, t.Mapping)):
        return True
    settings, errors = validate({name: option}, {name: value})
    return not errors and settings.get(name) not in (None, option.get("default"))
