# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Correct misspelt host names, keys and values in the hosts file, and syntax that RingRift's YAML parser rejects.

RingRift compares names exactly, so the file itself has to be corrected. Only the misspelt words change. A word that is
only possibly misspelt is kept. It becomes a finding, or a validation error if a run might otherwise change the wrong
machines. All functions are pure.
"""

import contextlib
import functools
import re
import typing as t

from ...module_utils._node import address as addresses
from .._base import _booleans, _providers
from .._base._host import HostRole
from .._base._name_matching import NameMatcher
from . import _hosts_edit, _values, _yaml_tree
from ._yaml_tree import ValidationError, YamlNode

# An unknown key that resembles one of these may be a typo.
ENTRY_KEYS = tuple(_values.KINDS)
# Other keys that RingRift's software reads.
OTHER_ENTRY_KEYS = (
    *"memory_gb cpus note region socks5_port storage_paths storage_type external_storage_path".split(),
    *"use_external_storage gauntlet_enabled export_enabled skip_sync_receive disable_gpu_tree".split(),
    *"p2p_priority_boost vast_instance_id runpod_id nebius_id hetzner_id vultr_id aws_instance_id".split(),
)
TOP_KEYS = ("hosts", "p2p_voters", "preferred_leader", "coordinator_nodes", "raft_members", "elo_sync", "protocols")
OTHER_TOP_KEYS = ("sync_routing", "auto_sync", "disk_management", "consolidation", "provider_timeouts")
TOP_KEY_HINTS = {"voters": "p2p_voters", "leader": "preferred_leader", "coordinator": "coordinator_nodes"}
STATUSES = ("ready", *_values.EXCLUDING_STATUS, *_values.GONE_STATUS)
# Statuses that RingRift does not know. It treats such a host as part of the cluster.
STATUS_HINTS = {
    **dict.fromkeys("down dead inactive paused unreachable broken maintenance in_maintenance".split(), "offline"),
    **dict.fromkeys("stop shutdown shut_down powered_off unavailable not_available not_running".split(), "offline"),
    **dict.fromkeys("not_ready notready unready".split(), "offline"),
}
# Roles may have any name, so only names that resemble one of these count as typos.
ROLES: tuple[HostRole, ...] = ("coordinator", "standby_coordinator", "proxy")
OTHER_ROLES = tuple(
    "backbone selfplay cpu_selfplay gpu_selfplay gpu_selfplay_primary selfplay_cmaes gpu_training gpu_training_primary "
    "gpu_training_selfplay nn_training nn_training_primary nn_training_mps".split()
)
# Keys of other tools, with the key that may be intended. Those in `_OPPOSITES` mean its opposite.
_OPPOSITES = dict.fromkeys("disabled p2p_disabled exclude excluded skip ignore ignored".split(), "p2p_enabled")
ENTRY_KEY_HINTS = {
    # People leave out the first or the last word of a key.
    **{part: key for key in ENTRY_KEYS for part in (key.partition("_")[2], key.rpartition("_")[0]) if len(part) > 4},
    **_OPPOSITES,
    "state": "status",
    "behind_nat": "nat_blocked",
    "is_voter": "p2p_voter",
    "is_enabled": "p2p_enabled",
}
# The values that apply if these keys are missing. Other flags default to false.
_DEFAULTS = {"p2p_enabled": True, "enabled": True, "status": "ready", "ssh_port": 22, "p2p_port": 8770}
# These keys decide which machines a run changes, and which votes it counts.
_CRITICAL_KEYS = ("p2p_enabled", "enabled", "p2p_maintenance", "p2p_voter", "ssh_host", "ssh_port", "p2p_port")
_CRITICAL_TOP_KEYS = ("hosts", "p2p_voters")
_LISTS = ("p2p_voters", "coordinator_nodes", "raft_members")


class Correction(t.TypedDict):
    """The correction of a misspelt name, key or value."""

    # Such as `hosts.node-1.role`.
    path: str
    line: int
    before: str
    after: _yaml_tree.Scalar | list[str]


def correct_text(text: str) -> tuple[str, list[Correction], list[ValidationError]]:
    """Return the corrected text, the corrections, and errors for what can't be corrected. Raises YamlError."""
    text, corrections, errors = _correct_cached(text)
    return text, list(corrections), list(errors)


@functools.lru_cache(maxsize=4)
def _correct_cached(text: str) -> tuple[str, list[Correction], list[ValidationError]]:
    text, unreadable = _make_readable(text)
    check = _SpellingCheck(text, _yaml_tree.load(text).node)
    text, keys, errors = _add_ssh_keys(_hosts_edit.apply_splices(text, check.splices.values()), check.private_keys)
    corrections = [check.corrections[start] for start in sorted(check.corrections)]
    return text, [*unreadable, *corrections, *keys], check.errors + errors


def _add_ssh_keys(
    text: str, commands: t.Mapping[str, tuple[YamlNode, str]]
) -> tuple[str, list[Correction], list[ValidationError]]:
    """Add `ssh_key` to each host whose `ssh_host` was a command with `-i`. `commands` is `{host: (command, key)}`."""
    corrections, errors = [], []
    for host, (command, key) in commands.items():
        path = f"hosts.{host}.ssh_key"
        try:
            text = _hosts_edit.edit(text.encode(), {host: {"ssh_key": key}}, "").content.decode()
            corrections.append(Correction(path=path, line=command.line, before=f"-i {key}", after=f"ssh_key: {key}"))
        except _hosts_edit.HostsEditError:
            errors.append(
                ValidationError(
                    path, command.line, command.column, f"write the key in a line of its own: ssh_key: {key}"
                )
            )
    return text, corrections, errors


def _make_readable(text: str) -> tuple[str, list[Correction]]:
    """Return the text in a form that RingRift's orchestrator can parse, and the corrections. Raises YamlError.

    Otherwise, the orchestrator rejects the whole file, and the node knows no voters.
    """
    corrections, splices = [], []
    for path, node in _yaml_tree.load(text).misread:
        if text[node.start] == "&":
            problem = f"RingRift's software can't read {node.text!r} without quotes"
            raise _yaml_tree.YamlError([ValidationError(path, node.line, node.column, problem)])
        splices.append((node.start, node.end, _hosts_edit.render(node.text, "'")))
        corrections.append(Correction(path=path, line=node.line, before=node.text, after="the same in quotes"))
    return _hosts_edit.apply_splices(text, splices), corrections


def correct_file(content: bytes) -> tuple[bytes, list[Correction]]:
    """Return the corrected file and its corrections. A file that is not valid YAML is returned unchanged."""
    try:
        text, has_bom = _yaml_tree.decode(content)
        text, corrections, _errors = correct_text(text)
    except _yaml_tree.YamlError:
        return content, []
    return ("\ufeff" * has_bom + text).encode("utf-8"), corrections


# A function that returns the effect of a value under a known key. See `_effect`.
Effect = t.Callable[[str, str, YamlNode], bool | None]


class _SpellingCheck:
    """The spelling check of one file, which collects corrections and validation errors."""

    def __init__(self, text: str, root: YamlNode | None) -> None:
        self.text = text
        # These are keyed by position in the text, because an alias causes the same value to be checked several times.
        self.corrections: dict[int, Correction] = {}
        self.splices: dict[int, _hosts_edit.Splice] = {}
        self.errors: list[ValidationError] = []
        # {host: (its ssh_host, the private key in it)}
        self.private_keys: dict[str, tuple[YamlNode, str]] = {}
        # A run would remove a voter that has no entry from the active voter list.
        self.voters = {item.text for key, value in _pairs(root) if key.text == "p2p_voters" for item in value.items}
        keys = NameMatcher((*TOP_KEYS, *OTHER_TOP_KEYS), TOP_KEYS, TOP_KEY_HINTS)
        top = self._check_keys(root, "", keys, _effect_at_top)
        entries = _pairs(top.get("hosts"))
        hosts = self._host_names(entries)
        self._check_top_level(top, hosts)
        self._check_entries(entries, hosts)

    @staticmethod
    def _host_names(entries: t.Sequence[tuple[YamlNode, YamlNode]]) -> NameMatcher:
        """Return a matcher for the host names. It includes addresses, which people write instead of names."""
        names = {
            addresses.split_ssh_target(value.text)[1]: name.text
            for name, entry in entries
            for key, value in entry.pairs
            if _values.KINDS.get(key.text) in (_values.HOST, _values.SSH_TARGET) and value.text
        }
        return NameMatcher([key.text for key, _entry in entries], in_text=True, hints=names)

    def _check_top_level(self, top: t.Mapping[str, YamlNode], hosts: NameMatcher) -> None:
        """Check the host names outside the entries."""
        for key in _LISTS:
            names = top.get(key)
            if names and names.text:
                self._check_names_in_text(names, key, hosts)
            for index, item in enumerate(names.items if names else ()):
                is_critical = key == "p2p_voters" and bool(hosts.missing(item.text, self.voters))
                self._check_name(item, f"{key}[{index}]", hosts, is_critical)
        if "preferred_leader" in top:
            self._check_name(top["preferred_leader"], "preferred_leader", hosts)
        for name, value in _pairs(top.get("elo_sync")):
            if name.text == "coordinator":
                self._check_name(value, "elo_sync.coordinator", hosts)

    def _check_entries(self, entries: t.Sequence[tuple[YamlNode, YamlNode]], hosts: NameMatcher) -> None:
        keys = NameMatcher((*ENTRY_KEYS, *OTHER_ENTRY_KEYS), ENTRY_KEYS, hints=ENTRY_KEY_HINTS)
        providers = NameMatcher(_providers.PROVIDERS)
        matchers = {
            "status": NameMatcher(STATUSES, aliases={"off": "offline"}, hints=STATUS_HINTS, in_text=True),
            "role": NameMatcher((*ROLES, *OTHER_ROLES), ROLES, in_text=True),
            **dict.fromkeys((*_values.RELAY_KEYS, "ssh_proxy"), hosts),
        }

        def effect(key: str, written: str, value: YamlNode) -> bool | None:
            matcher = matchers.get(key)
            return None if matcher and not any(matcher.match(value.text)) else _effect(key, written, value)

        for name, entry in entries:
            path = f"hosts.{name.text}"
            values = self._check_keys(entry, path, keys, effect)
            command = _values.parse_ssh_command(values["ssh_host"].text) if "ssh_host" in values else None
            if command and command.key and "ssh_key" not in values:
                self.private_keys[name.text] = values["ssh_host"], command.key
            for key, value in values.items():
                key_path = f"{path}.{key}"
                if key in matchers:
                    self._check_name(value, key_path, matchers[key])
                elif key == "provider" and _providers.from_provider_key(value.text) == "other":
                    self._intended_name(value, key_path, providers)
                elif key == "ssh_host" and command and command.ignored_options:
                    # A correction would drop these options from the operator's file.
                    continue
                elif key in _values.KINDS:
                    # An ambiguous value is reported when the entry is parsed.
                    with contextlib.suppress(ValueError):
                        intended = _values.read(_values.KINDS[key], value)
                        if _values.is_misread(_values.KINDS[key], value, intended):
                            self._add_correction(value, key_path, intended)

    def _check_keys(self, node: YamlNode | None, path: str, keys: NameMatcher, effect: Effect) -> dict[str, YamlNode]:
        """Check the keys of a mapping, and return its values under their correct keys."""
        written = {key.text for key, _value in _pairs(node)}
        values: dict[str, YamlNode] = {}
        for key, value in _pairs(node):
            key_path = f"{path}.{key.text}" if path else key.text
            # A mapping with an anchor may be a template for hosts.
            if "ssh_host" in value.members and self.text[value.start] not in "&*":
                message = "this host is not below hosts; if it belongs to the cluster, move it there"
                self._add_error(key, key_path, message, accepted=key.text not in self.voters)
                continue
            correct = keys.match(key.text).name or key.text
            if correct == key.text:
                self._check_unknown_key(key, value, key_path, keys.missing(key.text, written), effect)
            elif correct in {*written, *values}:
                self._add_error(key, key_path, f"this key is ignored, because {correct} is also set", accepted=True)
                continue
            else:
                self._add_correction(key, key_path, correct)
            values[correct] = value
        return values

    def _check_unknown_key(
        self, key: YamlNode, value: YamlNode, path: str, suggestions: t.Sequence[str], effect: Effect
    ) -> None:
        """Report a key that resembles known ones, unless its value shows that it is the operator's own."""
        effects = {name: effect(name, key.text, value) for name in suggestions}
        plausible = [name for name, is_critical in effects.items() if is_critical is not None]
        if not plausible:
            return
        message, is_critical = _unknown_name_message(key.text, plausible), any(effects.values())
        if is_critical:
            message += f" If {key.text} is your own key, add {plausible[0]} as well"
        self._add_error(key, path, message, accepted=not is_critical)

    def _check_name(self, node: YamlNode, path: str, matcher: NameMatcher, is_critical: bool = False) -> None:
        if not node.text or node.tag == "null":
            return
        if _booleans.means_none(node.text) and node.text not in matcher.known:
            if not path.endswith("]"):
                self._add_correction(node, path, None)
            return
        correct = self._intended_name(node, path, matcher, is_critical)
        # Roles and statuses are compared case-insensitively.
        if correct != node.text and not (path.endswith((".role", ".status")) and correct == node.text.lower()):
            self._add_correction(node, path, correct)

    def _check_names_in_text(self, node: YamlNode, path: str, matcher: NameMatcher) -> None:
        """Convert a string of names, such as `a, b`, to a list."""
        words = [word.lstrip("-") for word in re.split(r"[^\w.+@~-]+", node.text)]
        names = [word for word in words if re.search(r"\w", word) and word.lower() != "and"]
        correct = [intended for intended in (matcher.match(name).name for name in names) if intended]
        if names and len(correct) == len(names):
            self._add_correction(node, path, correct)

    def _intended_name(self, node: YamlNode, path: str, matcher: NameMatcher, is_critical: bool = False) -> str:
        """Return the intended name, or the name as written if that is ambiguous."""
        match = matcher.match(node.text)
        if match.suggestions:
            self._add_error(node, path, _unknown_name_message(node.text, match.suggestions), accepted=not is_critical)
        return match.name or node.text

    def _add_correction(self, node: YamlNode, path: str, correct: _yaml_tree.Scalar | list[str]) -> None:
        if node.style in ("|", ">") or self.text[node.start] in "&!*":
            self._add_error(node, path, f"{node.text!r} means {correct}; write that instead", accepted=True)
            return
        # A list has no text of its own.
        written = node.text or self.text[node.start : node.end]
        self.corrections[node.start] = Correction(path=path, line=node.line, before=written, after=correct)
        self.splices[node.start] = (node.start, node.end, _hosts_edit.render(correct, node.style))

    def _add_error(self, node: YamlNode, path: str, message: str, accepted: bool) -> None:
        """Record a validation error. An `accepted` one only becomes a finding."""
        self.errors.append(ValidationError(path, node.line, node.column, message, accepted))


def _unknown_name_message(written: str, suggestions: t.Sequence[str]) -> str:
    return f"{written!a} is unknown. Did you mean {' or '.join(suggestions)}?"


def _effect_at_top(key: str, _written: str, value: YamlNode) -> bool | None:
    return key in _CRITICAL_TOP_KEYS if value.data or key == "hosts" else None


def _effect(key: str, written: str, value: YamlNode) -> bool | None:
    """Return the effect that the value would have under the known `key` instead of the `written` one.

    The result is True if the run would change other machines or count other votes, False for any other effect, and None
    for no effect.
    """
    kind = _values.KINDS[key]
    try:
        parsed = _values.read(kind, value)
    except ValueError:
        return None
    if written in _OPPOSITES:
        parsed = not parsed
    if parsed is None or parsed == _DEFAULTS.get(key, False) or (kind.expected == "text" and value.tag != "str"):
        return None
    if key == "status":
        return str(parsed).lower() in (*_values.EXCLUDING_STATUS, *_values.GONE_STATUS)
    # `maintenance: sundays` may be a note.
    return key in _CRITICAL_KEYS and (parsed is True or key != "p2p_maintenance" or written.startswith("p2p"))


def _pairs(node: YamlNode | None) -> t.Sequence[tuple[YamlNode, YamlNode]]:
    return node.pairs if node else ()
