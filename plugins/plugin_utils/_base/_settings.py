# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Define the settings of a run, and check all settings against the argument specifications of the roles. Pure."""

from __future__ import annotations

import re
import typing as t

import yaml
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.parsing.quoting import unquote
from ansible.parsing.splitter import split_args

from . import _names, _switch, _text
from ._names import Names

Busy = t.Literal["wait", "leave", "restart"]
Rotation = t.Literal["both", "new"]
# One role, or {least video memory in GB: role}.
GpuRole = t.Union[str, t.Dict[t.Union[str, float], str]]


class PinnedSeed(t.TypedDict, total=False):
    """An entry of `p2p_pinned_seeds`, as the operator wrote it."""

    address: str
    node: str | None


class MuteSetting(t.TypedDict, total=False):
    """An entry of `p2p_muted_findings`, as the operator wrote it. `_mutes` validates it."""

    code: object
    node: object
    until: object
    reason: object


class ReportSettings(t.TypedDict):
    """The settings that writing a report needs."""

    p2p_reports_directory: str
    p2p_muted_findings: list[MuteSetting]
    p2p_fail_on: t.Literal["none", "critical", "high", "medium", "low"]


class _FromTags(t.TypedDict, total=False):
    # The names of the repairs that `--tags` and `--skip-tags` choose. Missing or None if all are chosen.
    p2p_tags: list[str] | None


class Settings(ReportSettings, _FromTags):
    """The validated options of the role `p2p`, except for secrets. An option without a default may be None."""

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
    p2p_busy: Busy
    p2p_busy_wait: float
    p2p_lost_after: float
    p2p_gone: list[str]
    p2p_leader: str
    p2p_survivors: list[str]
    p2p_lag_limit_ms: float
    p2p_clock_limit: float
    p2p_disk_limit_percent: float
    p2p_paused: object
    p2p_pause_reason: str | None
    p2p_maintenance: object
    p2p_plan: str | None
    p2p_lease_path: str
    p2p_lease_seconds: float
    p2p_evidence: bool
    p2p_protect: bool
    p2p_secrets_file: str
    p2p_rotation: Rotation | None
    p2p_run: str
    p2p_mask_addresses: bool


class Option(t.TypedDict, total=False):
    """An option in a role's argument specification."""

    type: str
    elements: str
    choices: list[str]
    default: object
    no_log: bool


Options = t.Mapping[str, Option]
# Ansible variables that have not been validated.
Unchecked = t.Mapping[str, object]

# Settings that don't affect what a run does to the cluster. Changing any other one invalidates a saved plan.
NOT_PREMISES = ("p2p_plan", "p2p_fail_on", "p2p_muted_findings", "p2p_reports_directory", "p2p_evidence", "p2p_run")
# {setting: (smallest, largest)}. Argument specifications can't express ranges.
RANGES = {
    "p2p_window": (2, 3600),
    "p2p_stable_for": (0, 3600),
    "p2p_timeout": (1, 86400),
    "p2p_answer_limit": (1, 3600),
    "p2p_busy_wait": (0, 86400),
    "p2p_lost_after": (0, 31536000),
    "p2p_lease_seconds": (60, 86400),
    "p2p_join_grace": (0, 3600),
    "p2p_join_timeout": (0, 3600),
    "p2p_batch": (1, 100),
    "p2p_lag_limit_ms": (1, 600000),
    "p2p_clock_limit": (0, 86400),
    "p2p_disk_limit_percent": (0, 100),
    "orchestrator_port": (1, 65535),
    "orchestrator_keep_generations": (1, 1000),
    "orchestrator_restart_seconds": (0, 3600),
    "orchestrator_stop_seconds": (1, 3600),
    "orchestrator_watchdog_seconds": (1, 3600),
    "orchestrator_hang_seconds": (0, 86400),
}

# Seconds; they may be given as 90s, 3 min or 1h30m, too.
DURATIONS = frozenset(
    "p2p_window p2p_stable_for p2p_timeout p2p_answer_limit p2p_busy_wait p2p_lost_after p2p_lease_seconds "
    "p2p_join_grace p2p_join_timeout p2p_lag_limit_ms p2p_clock_limit orchestrator_restart_seconds "
    "orchestrator_stop_seconds orchestrator_watchdog_seconds orchestrator_hang_seconds".split()
)
IN_MILLISECONDS = ("p2p_lag_limit_ms",)
_TIME = re.compile(
    r"(\d+(?:\.\d+)?)\s*(ms|s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?|w|weeks?)(?![a-z])\s*"
)
_UNITS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86400, "w": 604800}
# Quotes around a whole text.
_QUOTES = re.compile(r"\A([\"'\u201c])([^\"'\u201c\u201d]*)[\"'\u201d]\Z")
# Lists whose items hold no blanks.
_OF_NAMES = ("p2p_gone", "p2p_survivors", "orchestrator_firewall_sources")

# What people write for the end of a setting's name.
_SHORT_NAMES = {
    "token": "cluster_token",
    "password": "election_password",
    "args": "extra_args",
    "muted": "muted_findings",
    "reports": "reports_directory",
}
# `--name value` in one item would be one argument.
_TWO_ARGUMENTS = re.compile(r"-[^\s=]*\s|.*\s--\w")

# What people give as a variable, although only an option of ansible-playbook does it. Those for hosts only count with
# -e, because the inventory has variables of such names.
_FOR_ANSIBLE = (
    (re.compile(r"((p2p|orchestrator)_)?(dry_?run|check_?mode|no_?op|what_?if|simulate)\Z"), "--check --diff", False),
    (re.compile(r"(p2p|orchestrator)_(check|preview|test)(_only|_run)?\Z"), "--check --diff", False),
    (re.compile(r"(p2p_)?limit\Z|p2p_(only|hosts?|nodes?|targets?)\Z"), "-l NAME", True),
)
# Variables of the inventory and the role that look like misspelt settings.
NOT_SETTINGS = ("p2p_provider", "p2p_pauses")


def plain(value: object) -> t.Any:
    """``value`` in Python's own types. Values from templates and vaults are often subclasses."""
    if isinstance(value, t.Mapping):
        return {plain(key): plain(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [plain(item) for item in value]
    if value is None or isinstance(value, bool):
        return value
    for kind in (int, float):
        if isinstance(value, kind):
            return kind(value)
    # In ansible-core before 2.19, a vaulted value is not a string. Later, strings may have tags.
    return "".join(str(value))


def checked(options: Options, values: Unchecked) -> tuple[dict[str, t.Any], list[str]]:
    """``(settings, faults)``: the values that are set, converted to the types of ``options``, and all faults in them.

    ``options``: the options of a role's argument specification. None counts as not set.
    """
    given = {}
    for name, option in options.items():
        value = plain(values.get(name))
        # An empty string leaves a choice to the node, as if it were not set.
        empty = value == "" and (option.get("type") != "str" or "choices" in option)
        if value is not None and not empty:
            given[name] = _meant(name, value, option)
    found, faults = _typed(options, given)
    for name, (least, most) in RANGES.items():
        value = found.get(name)
        if value is not None and not least <= value <= most:
            # A number of thousands of digits can't be shown.
            shown = value if abs(value) < 1e300 else float("inf")
            faults.append(f"{name} is {shown:g}: give {least} to {most}")
    if isinstance(given.get("orchestrator_revision"), (bool, float)):
        faults.append(
            f"orchestrator_revision is {given['orchestrator_revision']}, because YAML converts an unquoted value such "
            'as 1.10 or off. Put it in quotes, for example "1.10".'
        )
    disk_limit = found.get("p2p_disk_limit_percent")
    if disk_limit is not None and 0 < disk_limit < 1:
        faults.append(f"p2p_disk_limit_percent is {disk_limit:g}: give percent, such as {100 * disk_limit:g}")
    elif disk_limit is not None and disk_limit <= 50:
        # The least free share, as the first release took it.
        found["p2p_disk_limit_percent"] = 100 - disk_limit
    secrets = {name: found[name] for name, option in options.items() if option.get("no_log") and name in found}
    faults += [f"{name} has to be a text" for name, value in secrets.items() if not isinstance(value, str)]
    faults += [
        f"{name} has a curly quote or a character that can't be seen: type it again"
        for name, value in secrets.items()
        if _names.FROM_EDITORS.search(str(value))
    ]
    if any(_TWO_ARGUMENTS.match(str(item)) for item in found.get("orchestrator_extra_args") or ()):
        faults.append('orchestrator_extra_args has two arguments in one item: give a list, such as ["--name", "value"]')
    return found, faults


def unclear(given: Unchecked, found: Unchecked) -> list[str]:
    """Warnings for values that releases have read differently. `found`: what `checked` made of those `given`."""
    name = "p2p_disk_limit_percent"
    used = found.get(name)
    if not isinstance(used, (int, float)) or _names.bare(str(given[name])) in (f"{used:g}", str(used)):
        return []
    return [f"{name}: {given[name]} is the share that has to be free. Write {used:g}, the share in use, to be clear"]


def _typed(options: Options, given: Unchecked) -> tuple[dict[str, t.Any], list[str]]:
    """The values in the types of their options, and a fault for each that has another one."""
    found, faults = {}, []
    for name, value in given.items():
        option = options[name]
        spec = {key: value for key, value in option.items() if key in ("type", "elements", "choices")}
        # The validator would take an unclear number as one, or fail.
        unclear = _is_number(option) and _is_unclear(value, option)
        result = None if unclear else ArgumentSpecValidator({name: spec}).validate({name: value})
        if result is None or result.error_messages:
            faults.append(_type_fault(name, value, option))
        else:
            found[name] = result.validated_parameters[name]
    return found, faults


def _is_unclear(value: object, option: Option) -> bool:
    """Whether this is no number for people: a boolean, an endless whole number, or 1.500, which may be 1500."""
    thousands = isinstance(value, str) and re.match(r"[1-9]\d{0,2}\.\d{3}\Z", value)
    return isinstance(value, bool) or bool(thousands) or (option["type"] == "int" and "inf" in str(value).lower())


def _is_number(option: Option) -> bool:
    return option.get("type") in ("int", "float")


def _type_fault(name: str, value: t.Any, option: Option) -> str:
    kind = str(option.get("type"))
    if "choices" in option:
        close = Names(option["choices"]).meant(str(value)).close
        expected = f"one of {', '.join(option['choices'])}" + (f" ({close[0]} is probably meant)" if close else "")
    elif name in DURATIONS:
        expected = f"{'milli' if name in IN_MILLISECONDS else ''}seconds, or a time such as 90s or 3m"
    else:
        expected = _EXPECTED["dicts" if option.get("elements") == "dict" else kind]
    # The environment and the arguments of a node may hold secrets.
    hidden = kind in ("dict", "list") and name.startswith("orchestrator_")
    return f"{name} is {'something else' if hidden else repr(value)}: give {expected}"


_EXPECTED = {
    "int": "a whole number",
    "float": "a number",
    "bool": "true or false",
    "list": "a list",
    "dict": "a mapping",
    "dicts": "a list of mappings",
}


def _meant(name: str, value: t.Any, option: Option) -> t.Any:
    """A value as people type it after ``-e``: a list as ``a, b`` or ``["a", "b"]``, a choice with a capital, a time as
    3m.
    """
    kind = option.get("type")
    if name in _OF_NAMES and isinstance(value, (str, list)):
        items = [value] if isinstance(value, str) else value
        parts = [part for item in items for part in _items(str(item), r"[\s,;]+")]
        return [part for part in parts if part not in ("-", "and")]
    if not isinstance(value, str):
        return 0 if value is False and _is_number(option) else value
    if option.get("choices"):
        return Names(option["choices"]).meant(value).name or value
    if kind == "bool":
        switch = _switch.meant(value)
        return value if switch is None else switch
    if _is_number(option):
        return _number(name, _names.bare(value))
    if kind == "list" and option.get("elements") == "str":
        return _items(value, ",")
    if kind == "str" and not option.get("no_log"):
        return _QUOTES.sub(r"\2", value.strip())
    if value.lstrip()[:1] in ("{", "[") and kind in ("dict", "list", "raw") and not option.get("no_log"):
        try:
            return yaml.safe_load(value)
        except yaml.YAMLError:
            return value
    # `A=1` and `B=2` in lines of their own.
    return ",".join(value.split("\n")) if kind == "dict" else value


def _items(text: str, separator: str) -> list[str]:
    """The items of a list in one text; quotes around a whole item go, those within one stay: --name='a b'."""
    bare = text.strip()
    if bare[:1] + bare[-1:] == "[]":
        bare = bare[1:-1]
    parts = [_QUOTES.sub(r"\2", part.strip()) for part in re.split(separator, bare)]
    return [part for part in parts if part]


def _number(name: str, text: str) -> t.Any:
    """The seconds of a time such as 90s, 3 min or 1h30m; any other text as it is."""
    lowered = text.lower()
    if name not in DURATIONS or not lowered or _TIME.sub("", lowered):
        return text
    seconds = sum(float(number) * _UNITS["ms" if unit == "ms" else unit[0]] for number, unit in _TIME.findall(lowered))
    return seconds * 1000 if name in IN_MILLISECONDS else seconds


def cut_off(extra_vars: t.Iterable[str]) -> tuple[dict[str, str], list[str]]:
    """What Ansible ignores in `-e "NAME=a value"`, which it ends at the blank.

    `({name: its whole value}, words that follow no name)`.
    """
    values: dict[str, list[str]] = {}
    loose: list[str] = []
    for text in extra_vars:
        name = ""
        # The others are files and YAML.
        for word in split_args(text) if text[:1] not in ("", "@", "{", "[") else ():
            if "=" in word:
                name, _sign, value = word.partition("=")
                values[name] = [unquote(value)]
            else:
                (values[name] if name else loose).append(word)
    return {name: " ".join(words) for name, words in values.items() if len(words) > 1}, loose


def misspelt(given: t.Iterable[str], options: t.Collection[str]) -> dict[str, str]:
    """``{name: the option that is meant}`` for names such as `orchestrator_restrat`.

    ``given`` may hold any variables. Those that resemble no option are ignored.
    """
    known: dict[str, list[str]] = {}
    for option in options:
        prefix, _underscore, own = option.partition("_")
        known.setdefault(prefix, []).append(own)
    names = {
        prefix: Names(own, hints={word: name for word, name in _SHORT_NAMES.items() if name in own})
        for prefix, own in known.items()
    }
    prefixes = Names(known)
    parts = re.compile(rf"({'|'.join(known)}|[^_-]*)[\W_]*(.*)", re.DOTALL)
    found = {}
    for name in sorted(name for name in given if name not in options and name not in NOT_SETTINGS):
        beginning, end = parts.match(_names.ordinary(name).lower()).groups()  # type: ignore[union-attr]
        # The likeliest of each, if there is one.
        for prefix in prefixes.missing(beginning, ())[:1]:
            for own in names[prefix].missing(end, ())[:1]:
                found[name] = f"{prefix}_{own}"
    return found


def differing(run: t.Iterable[str], variables: t.Mapping[str, Unchecked]) -> list[str]:
    """The options of a run that are not the same for all hosts, as in the file of one group."""
    # A deprecated stage keeps its result as p2p_plan.
    return [
        name
        for name in run
        if name not in ("p2p_maintenance", "p2p_plan")
        and len({repr(plain(own.get(name))) for own in variables.values()}) > 1
    ]


class OfHosts(t.NamedTuple):
    """What is wrong with the settings of all hosts. The run goes on after warnings."""

    faults: list[str]
    warnings: list[str]


def of_hosts(run: Options, nodes: Options, variables: t.Mapping[str, Unchecked], play: Unchecked) -> OfHosts:
    """Every fault of the settings in the variables of all hosts, which may stand in the file of one group alone.

    ``run``: the options of a run, which are the same for all hosts; ``nodes``: those of single nodes; ``variables``:
    those of each host, and ``play`` those that the play or a role sets, not rendered.
    """
    hosts: dict[str, list[str]] = {}
    for host, own in variables.items():
        for name in own:
            hosts.setdefault(name, []).append(host)
    # What begins with a provider's name is often the operator's own.
    ours = {name: option for name, option in {**run, **nodes}.items() if name.startswith(("p2p_", "orchestrator_"))}
    # The roles' defaults are there, too.
    set_in_play = {name: play[name] for name in ours if play.get(name) not in (None, ours[name].get("default"))}
    faults: dict[str, list[str]] = {}
    warnings: dict[str, list[str]] = {}
    for name, meant in misspelt({*play, *hosts}, ours).items():
        places = hosts.get(name, ["the play"])
        holders = [variables.get(place, play) for place in places]
        if any(_is_used(name, own) for own in holders):
            continue
        missing = any(meant not in {**set_in_play, **variables.get(place, {})} for place in places)
        if missing and any(_has_effect(own[name], meant, ours[meant]) for own in holders):
            faults[f"{name} is no setting; {meant} is meant"] = places
        else:
            warnings[f"{name} is no setting, so it is ignored; {meant} may be meant"] = places
    for host, own in variables.items():
        for name in _numbers({**run, **nodes}, own):
            text = f"{name} is a number for YAML, which reads 0123 as 83 and 1:30 as 90; put it in quotes"
            warnings.setdefault(text, []).append(host)
    known: dict[str, list[str]] = {}
    for host, own in variables.items():
        given = {name: own[name] for name in own if name in nodes and not re.search(r"\{[{%]", str(own[name]))}
        values = repr(given)
        if values not in known:
            known[values] = checked({name: nodes[name] for name in given}, given)[1]
        for fault in known[values]:
            faults.setdefault(fault, []).append(host)
    return OfHosts(
        *([f"{text} (set for {_text.names(names)})" for text, names in found.items()] for found in (faults, warnings))
    )


def _numbers(options: Options, values: Unchecked) -> list[str]:
    """The options that are a text and have a number, which may not be what was written."""
    return [
        name
        for name, value in values.items()
        if isinstance(value, (int, float))
        and not isinstance(value, bool)
        and name in options
        and options[name].get("type") == "str"
        # `checked` rejects this.
        and not (name == "orchestrator_revision" and isinstance(value, float))
    ]


def for_ansible(variables: Unchecked, extra_vars: t.Iterable[str]) -> list[str]:
    """Return a message for each variable that seems to ask for a check or a limit, but has no effect here.

    `extra_vars`: the texts after -e.
    """
    command_line = {name for text in extra_vars for name in re.findall(r"(\w+)[\"']?\s*[=:]", text)}
    return [
        f"{name} is not a setting of ringrift.p2p and has no effect on its tasks. Use {option} instead."
        for name in sorted(variables)
        for pattern, option, only_given in _FOR_ANSIBLE
        if pattern.match(name)
        and (name in command_line or not only_given)
        and str(variables[name]).lower() not in ("", "none", "false", "no", "0")
        and not _is_used(name, variables)
    ]


def _is_used(name: str, variables: Unchecked) -> bool:
    """Whether another variable refers to this one. Then it is the operator's own."""
    texts = (str(value) for other, value in variables.items() if other not in (name, "hostvars", "vars"))
    return any(re.search(rf"\{{[{{%].*\b{re.escape(name)}\b", text, re.DOTALL) for text in texts if name in text)


def _has_effect(value: object, name: str, option: Option) -> bool:
    """Whether a run would do something else with this value for the setting than with its default."""
    found, faults = checked({name: option}, {name: value})
    return not faults and found.get(name) not in (None, option.get("default"))
