# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate what nodes report before anything uses it, and select the nodes that observe the whole cluster.

The types in `module_utils/_observation/schema.py` define an observation. Unknown keys are dropped, and every string is
made printable, so code that gets an observation need not check it again. All functions are pure.
"""

import functools
import hashlib
import math
import typing as t

from ...module_utils._observation.schema import Observation
from .._base import _text

# The size is in characters. Integers above 2**53 are not exact in every JSON parser.
MAX_OBSERVATION_SIZE = 4 * 1024 * 1024
_MAX_NUMBER = 2**53
# How many nodes observe the whole cluster in addition to the voters. Each reports all peers, so keep this small.
EXTRA_OBSERVERS = 3


class InvalidObservation(ValueError):
    """A node's response is not a valid observation. The message has the path of the invalid value."""


@functools.cache
def field_types(record: t.Any) -> dict[str, t.Any]:
    """Return the type of each key of a TypedDict. It is cached, because resolving type hints is slow."""
    return t.get_type_hints(record)


OBSERVATION_FIELDS = field_types(Observation)


def _resolve_records(hints: t.Iterable[t.Any]) -> None:
    """Fill the cache of `field_types` with every TypedDict that these hints contain."""
    for hint in hints:
        _resolve_records(field_types(hint).values() if t.is_typeddict(hint) else t.get_args(hint))


# Ansible forks a process for each node after it has imported this module. Each would have to fill its own cache.
_resolve_records(OBSERVATION_FIELDS.values())


class _Validator:
    """A validator for one observation, which also limits its total size."""

    remaining = MAX_OBSERVATION_SIZE

    def count_size(self, amount: int, path: str) -> None:
        self.remaining -= amount + 2
        if self.remaining < 0:
            raise InvalidObservation(f"{path}: the observation is larger than {MAX_OBSERVATION_SIZE // 1048576} MiB")

    def check_record(self, value: object, keys: t.Mapping[str, t.Any], path: str) -> dict[str, object]:
        """Validate a TypedDict with these keys and types, and return only those keys. Raises InvalidObservation."""
        mapping = self._require_type(value, dict, path, "a mapping")
        missing = [key for key in keys if key not in mapping]
        if missing:
            raise InvalidObservation(f"{path}: {missing[0]} is missing")
        return {key: self._check(mapping[key], hint, f"{path}.{key}") for key, hint in keys.items()}

    def _check(self, value: object, hint: t.Any, path: str) -> object:
        """Return the value if it matches the type hint. Raises InvalidObservation."""
        if hint in (str, int, float, bool):
            return self._check_scalar(value, hint, path)
        if t.is_typeddict(hint):
            return self.check_record(value, field_types(hint), path)
        kind, arguments = t.get_origin(hint), t.get_args(hint)
        if kind is dict:
            mapping = self._require_type(value, dict, path, "a mapping")
            return {
                self._check_scalar(key, str, path): self._check(item, arguments[1], f"{path}[…]")
                for key, item in mapping.items()
            }
        if kind is list:
            items = enumerate(self._require_type(value, list, path, "a list"))
            return [self._check(item, arguments[0], f"{path}[{index}]") for index, item in items]
        if kind is t.Literal:
            if value not in arguments:
                raise InvalidObservation(f"{path}: expected one of {', '.join(map(str, arguments))}")
            return value
        # The only unions are those with None.
        inner, _none = arguments
        return None if value is None else self._check(value, inner, path)

    def _check_scalar(self, value: object, kind: type, path: str) -> object:
        if kind is str:
            text = self._require_type(value, str, path, "a string")
            self.count_size(len(text), path)
            return _text.printable(str(text), lines=False)
        self.count_size(4, path)
        if kind is bool:
            return self._require_type(value, bool, path, "true or false")
        if isinstance(value, bool):
            raise InvalidObservation(f"{path}: expected a number")
        number = self._require_type(value, int if kind is int else (int, float), path, "a number")
        if not math.isfinite(number) or abs(number) > _MAX_NUMBER:
            raise InvalidObservation(f"{path}: the number is out of range")
        return number

    def _require_type(self, value: object, kind: t.Any, path: str, description: str) -> t.Any:
        if not isinstance(value, kind):
            raise InvalidObservation(f"{path}: expected {description}")
        if isinstance(value, (dict, list)):
            self.count_size(len(value), path)
        return value


def validate(value: object, node_id: str) -> Observation:
    """Validate the observation of `node_id`, and return it without unknown keys. Raises InvalidObservation."""
    observation = t.cast(Observation, _Validator().check_record(value, OBSERVATION_FIELDS, "observation"))
    if observation["node_id"] != _text.printable(node_id, lines=False):
        raise InvalidObservation("observation.node_id: it is the observation of another node")
    return observation


def checked[Record](value: object, record: t.Callable[..., Record]) -> Record | None:
    """Return stored data as a TypedDict, or None if it does not match that type."""
    try:
        return t.cast(Record, _Validator().check_record(value, field_types(record), "record"))
    except InvalidObservation:
        return None


def select_observers(names: t.Iterable[str], voters: t.Iterable[str], run: str = "") -> list[str]:
    """Select the nodes that observe the cluster for the whole window: the voters, and a few others that vary by run."""
    candidates = set(names)

    def weight(name: str) -> bytes:
        return hashlib.blake2b(f"{run}\0{name}".encode("utf-8", "surrogateescape"), digest_size=8).digest()

    voting = candidates & set(voters)
    return sorted(voting) + sorted(candidates - voting, key=weight)[:EXTRA_OBSERVERS]
