# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Corrects misspelt host names, keys and values in the hosts file, and what RingRift's YAML reader refuses. Pure.

RingRift compares them exactly, so the file itself has to be corrected. Only the misspelt words change. What may be
misspelt stays as it is: it becomes a finding, or a fault where a run would otherwise touch what it should not.
"""

from __future__ import annotations

import contextlib
import functools
import re
import typing as t

from ...module_utils._node import address as addresses
from .._base import _providers, _switch
from .._base._names import KEYS, MACHINES, WORDS, Names, quoted
from . import _hosts_edit, _values, _yaml_lines
from ._yaml_lines import Fault, Node

# An unknown key that resembles one of these may be a typing error.
ENTRY_KEYS = tuple(_values.KINDS)
# Other keys that RingRift's software reads.
OTHER_ENTRY_KEYS = (
    *"memory_gb cpus note region socks5_port storage_paths storage_type external_storage_path".split(),
    *"use_external_storage gauntlet_enabled export_enabled skip_sync_receive disable_gpu_tree".split(),
    *"p2p_priority_boost vast_instance_id runpod_id nebius_id hetzner_id vultr_id aws_instance_id".split(),
)
TOP_KEYS = ("hosts", "p2p_voters", "preferred_leader", "coordinator_nodes", "raft_members", "elo_sync", "protocols")
OTHER_TOP_KEYS = ("sync_routing", "auto_sync", "disk_management", "consolidation", "provider_timeouts")
STATUSES = ("ready", *_values.EXCLUDING_STATUS, *_values.GONE_STATUS)
# Words that RingRift does not know: for it, such a host is part of the cluster.
STATUS_HINTS = {
    **dict.fromkeys("down dead inactive paused unreachable broken maintenance in_maintenance".split(), "offline"),
    **dict.fromkeys("stop shutdown shut_down powered_off unavailable not_available not_running".split(), "offline"),
    **dict.fromkeys("not_ready notready unready".split(), "offline"),
}
# Roles may have any name, so only names that resemble one of these are typing errors.
ROLES = ("coordinator", "standby_coordinator", "proxy")
OTHER_ROLES = tuple(
    "backbone selfplay cpu_selfplay gpu_selfplay gpu_selfplay_primary selfplay_cmaes gpu_training gpu_training_primary "
    "gpu_training_selfplay nn_training nn_training_primary nn_training_mps".split()
)
# Keys of other tools, with the key that may be meant. The first ones mean its opposite.
_OPPOSITES = dict.fromkeys("disabled p2p_disabled exclude excluded skip ignore ignored".split(), "p2p_enabled")
ENTRY_KEY_HINTS = {
    **_OPPOSITES,
    "state": "status",
    "behind_nat": "nat_blocked",
    "is_voter": "p2p_voter",
    "is_enabled": "p2p_enabled",
}
# What holds without these keys. Other switches are off.
_WITHOUT_KEY = {"p2p_enabled": True, "enabled": True, "status": "ready", "ssh_port": 22, "p2p_port": 8770}
# They decide which machines a run touches, and which votes it counts.
_DECISIVE = ("p2p_enabled", "enabled", "p2p_maintenance", "p2p_voter", "ssh_host", "ssh_port", "p2p_port")
_DECISIVE_AT_TOP = ("hosts", "p2p_voters")
_LISTS = ("p2p_voters", "coordinator_nodes", "raft_members")


class ReportedCorrection(t.TypedDict):
    """A `Correction` as plain data."""

    path: str
    line: int
    before: str
    after: _yaml_lines.Scalar | list[str]


class Correction(t.NamedTuple):
    """A misspelt name, key or value."""

    # Such as `hosts.node-1.role`.
    path: str
    line: int
    before: str
    after: _yaml_lines.Scalar | list[str]

    def for_report(self) -> ReportedCorrection:
        return {"path": self.path, "line": self.line, "before": self.before, "after": self.after}


def corrected(text: str) -> tuple[str, list[Correction], list[Fault]]:
    """The corrected text, its corrections, and faults for what can't be corrected. Raises YamlError."""
    text, corrections, faults = _corrected(text)
    return text, list(corrections), list(faults)


@functools.lru_cache(maxsize=4)
def _corrected(text: str) -> tuple[str, list[Correction], list[Fault]]:
    text, unreadable = _readable(text)
    check = _SpellingCheck(text, _yaml_lines.load(text).node)
    text, keys, faults = _with_keys(_hosts_edit.spliced(text, check.splices.values()), check.private_keys)
    corrections = [check.corrections[start] for start in sorted(check.corrections)]
    return text, [*unreadable, *corrections, *keys], check.faults + faults


def _with_keys(text: str, commands: t.Mapping[str, tuple[Node, str]]) -> tuple[str, list[Correction], list[Fault]]:
    """The text with a key `ssh_key` for each host whose `ssh_host` was a command with one: {host: (command, key)}."""
    corrections, faults = [], []
    for host, (command, key) in commands.items():
        path = f"hosts.{host}.ssh_key"
        try:
            text = _hosts_edit.edit(text.encode(), {host: {"ssh_key": key}}, "").content.decode()
            corrections.append(Correction(path, command.line, f"-i {key}", f"ssh_key: {key}"))
        except _hosts_edit.HostsEditError:
            faults.append(
                Fault(path, command.line, command.column, f"write the key in a line of its own: ssh_key: {key}")
            )
    return text, corrections, faults


def _readable(text: str) -> tuple[str, list[Correction]]:
    """The text as RingRift's software can read it, too, and what was corrected for that. Raises YamlError.

    That software refuses the whole file otherwise, and the node then knows no voters.
    """
    tabs = _yaml_lines.refused_tabs(text)
    lines = dict.fromkeys(text.count("\n", 0, position) + 1 for position in tabs)
    corrections = [Correction("blanks", line, "a tab", "a space") for line in lines]
    text = _hosts_edit.spliced(text, [(position, position + 1, " ") for position in tabs])
    splices = []
    for path, node in _yaml_lines.load(text).misread:
        if text[node.start] == "&":
            problem = f"RingRift's software can't read {node.text!r} without quotes"
            raise _yaml_lines.YamlError([Fault(path, node.line, node.column, problem)])
        splices.append((node.start, node.end, _hosts_edit.render(node.text, "'")))
        corrections.append(Correction(path, node.line, node.text, "the same in quotes"))
    text = _hosts_edit.spliced(text, splices)
    _yaml_lines.check_readable(text)
    return text, corrections


def corrected_file(content: bytes) -> tuple[bytes, list[Correction]]:
    """The corrected file and its corrections. A file that is not valid YAML stays as it is."""
    try:
        text, has_bom = _yaml_lines.decode(content)
        text, corrections, _faults = corrected(text)
    except _yaml_lines.YamlError:
        return content, []
    return ("\ufeff" * has_bom + text).encode("utf-8"), corrections


# What a value would do under a known key, see `_effect`.
Effect = t.Callable[[str, str, Node], t.Optional[bool]]


class _SpellingCheck:
    """Finds the corrections and faults of one file."""

    def __init__(self, text: str, root: Node | None) -> None:
        self.text = text
        # By position in the text: with aliases, the same value is checked several times.
        self.corrections: dict[int, Correction] = {}
        self.splices: dict[int, _hosts_edit.Splice] = {}
        self.faults: list[Fault] = []
        # {host: (its ssh_host, the private key in it)}
        self.private_keys: dict[str, tuple[Node, str]] = {}
        # A run would vote out those that it finds in no entry.
        self.voters = {item.text for key, value in _pairs(root) if key.text == "p2p_voters" for item in value.items}
        keys = Names((*TOP_KEYS, *OTHER_TOP_KEYS), TOP_KEYS, KEYS._replace(part=6))
        top = self._check_keys(root, "", keys, _effect_at_top)
        entries = _pairs(top.get("hosts"))
        hosts = self._host_names(entries)
        self._check_top_level(top, hosts)
        self._check_entries(entries, hosts)

    @staticmethod
    def _host_names(entries: t.Sequence[tuple[Node, Node]]) -> Names:
        """The names of the hosts. People also write a host's address instead of its name."""
        names = {
            addresses.split(value.text)[1]: name.text
            for name, entry in entries
            for key, value in entry.pairs
            if _values.KINDS.get(key.text) in (_values.HOST, _values.SSH_TARGET) and value.text
        }
        return Names([key.text for key, _entry in entries], kind=MACHINES, hints=names)

    def _check_top_level(self, top: t.Mapping[str, Node], hosts: Names) -> None:
        """Checks the host names outside the entries."""
        for key in _LISTS:
            names = top.get(key)
            if names and names.text:
                self._check_names_in_text(names, key, hosts)
            for index, item in enumerate(names.items if names else ()):
                decisive = key == "p2p_voters" and bool(hosts.missing(item.text, self.voters))
                self._check_name(item, f"{key}[{index}]", hosts, decisive)
        if "preferred_leader" in top:
            self._check_name(top["preferred_leader"], "preferred_leader", hosts)
        for name, value in _pairs(top.get("elo_sync")):
            if name.text == "coordinator":
                self._check_name(value, "elo_sync.coordinator", hosts)

    def _check_entries(self, entries: t.Sequence[tuple[Node, Node]], hosts: Names) -> None:
        keys = Names((*ENTRY_KEYS, *OTHER_ENTRY_KEYS), ENTRY_KEYS, KEYS, hints=ENTRY_KEY_HINTS)
        providers = Names(_providers.PROVIDERS)
        known_names = {
            # YAML reads `off` as a boolean, which no release has accepted.
            "status": Names(STATUSES, kind=WORDS, others={"off": "offline"}, hints=STATUS_HINTS),
            "role": Names((*ROLES, *OTHER_ROLES), ROLES, WORDS),
            **dict.fromkeys((*_values.RELAY_KEYS, "ssh_proxy"), hosts),
        }

        def effect(key: str, written: str, value: Node) -> bool | None:
            known = known_names.get(key)
            return None if known and not any(known.meant(value.text)) else _effect(key, written, value)

        for name, entry in entries:
            path = f"hosts.{name.text}"
            values = self._check_keys(entry, path, keys, effect)
            command = _values.pasted(values["ssh_host"].text) if "ssh_host" in values else None
            if command and command.key and "ssh_key" not in values:
                self.private_keys[name.text] = values["ssh_host"], command.key
            for key, value in values.items():
                place = f"{path}.{key}"
                if key in known_names:
                    self._check_name(value, place, known_names[key])
                elif key == "provider" and _providers.of_key(value.text) == "other":
                    self._meant_name(value, place, providers)
                elif key == "ssh_host" and command and command.ignored_options:
                    # A correction would drop these options from the operator's file.
                    continue
                elif key in _values.KINDS:
                    # What is not clear is reported when the entry is read.
                    with contextlib.suppress(ValueError):
                        meant = _values.read(_values.KINDS[key], value)
                        if _values.is_misread(_values.KINDS[key], value, meant):
                            self._add_correction(value, place, meant)

    def _check_keys(self, node: Node | None, path: str, keys: Names, effect: Effect) -> dict[str, Node]:
        """Checks the keys of a mapping. Returns its values by their correct keys."""
        written = {key.text for key, _value in _pairs(node)}
        found: dict[str, Node] = {}
        for key, value in _pairs(node):
            place = f"{path}.{key.text}" if path else key.text
            # A mapping with an anchor may be a pattern for hosts.
            if "ssh_host" in value.members and self.text[value.start] not in "&*":
                message = "this host is not below hosts; if it belongs to the cluster, move it there"
                self._add_fault(key, place, message, accepted=key.text not in self.voters)
                continue
            correct = keys.meant(key.text).name or key.text
            if correct == key.text:
                self._check_unknown_key(key, value, place, keys.missing(key.text, written), effect)
            elif correct in {*written, *found}:
                self._add_fault(key, place, f"this is not read, because {correct} is there as well", accepted=True)
                continue
            else:
                self._add_correction(key, place, correct)
            found[correct] = value
        return found

    def _check_unknown_key(self, key: Node, value: Node, path: str, close: t.Sequence[str], effect: Effect) -> None:
        """Reports a key that resembles known ones, unless its value shows that it is the operator's own."""
        effects = {name: effect(name, key.text, value) for name in close}
        meant = [name for name, decisive in effects.items() if decisive is not None]
        if not meant:
            return
        message, decisive = _unknown(key.text, meant), any(effects.values())
        if decisive:
            message += f". If {key.text} is your own, add {meant[0]} as well"
        self._add_fault(key, path, message, accepted=not decisive)

    def _check_name(self, node: Node, path: str, known: Names, decisive: bool = False) -> None:
        if not node.text or node.tag == "null":
            return
        if _switch.means_none(node.text) and node.text not in known.known:
            if not path.endswith("]"):
                self._add_correction(node, path, None)
            return
        correct = self._meant_name(node, path, known, decisive)
        # Roles and states are compared without regard to letter case.
        if correct != node.text and not (path.endswith((".role", ".status")) and correct == node.text.lower()):
            self._add_correction(node, path, correct)

    def _check_names_in_text(self, node: Node, path: str, known: Names) -> None:
        """Corrects a text with names, such as `a, b`, to a list."""
        words = [word.lstrip("-") for word in re.split(r"[^\w.+@~-]+", node.text)]
        names = [word for word in words if re.search(r"\w", word) and word.lower() != "and"]
        correct = [found for found in (known.meant(name).name for name in names) if found]
        if names and len(correct) == len(names):
            self._add_correction(node, path, correct)

    def _meant_name(self, node: Node, path: str, known: Names, decisive: bool = False) -> str:
        """The correct name. If it is not clear, the name as it is written."""
        correct = known.meant(node.text)
        if correct.close:
            self._add_fault(node, path, _unknown(node.text, correct.close), accepted=not decisive)
        return correct.name or node.text

    def _add_correction(self, node: Node, path: str, correct: _yaml_lines.Scalar | list[str]) -> None:
        if node.style in ("|", ">") or self.text[node.start] in "&!*":
            self._add_fault(node, path, f"{node.text!r} means {correct}; write that instead", accepted=True)
            return
        # A list has no text of its own.
        written = node.text or self.text[node.start : node.end]
        self.corrections[node.start] = Correction(path, node.line, written, correct)
        self.splices[node.start] = (node.start, node.end, _hosts_edit.render(correct, node.style))

    def _add_fault(self, node: Node, path: str, message: str, accepted: bool) -> None:
        """`accepted`: it only becomes a finding."""
        self.faults.append(Fault(path, node.line, node.column, message, accepted))


def _unknown(written: str, close: t.Sequence[str]) -> str:
    return f"{quoted(written)} is unknown; {' or '.join(close)} is probably meant"


def _effect_at_top(key: str, _written: str, value: Node) -> bool | None:
    return key in _DECISIVE_AT_TOP if value.data or key == "hosts" else None


def _effect(key: str, written: str, value: Node) -> bool | None:
    """What the value would do under a known key in place of the `written` one.

    True if the run would touch other machines or count other votes, None if it would do nothing.
    """
    kind = _values.KINDS[key]
    try:
        meant = _values.read(kind, value)
    except ValueError:
        return None
    if written in _OPPOSITES:
        meant = not meant
    if meant is None or meant == _WITHOUT_KEY.get(key, False) or (kind.expected == "text" and value.tag != "str"):
        return None
    if key == "status":
        return str(meant).lower() in (*_values.EXCLUDING_STATUS, *_values.GONE_STATUS)
    # `maintenance: sundays` may be a note.
    return key in _DECISIVE and (meant is True or key != "p2p_maintenance" or written.startswith("p2p"))


def _pairs(node: Node | None) -> t.Sequence[tuple[Node, Node]]:
    return node.pairs if node else ()
