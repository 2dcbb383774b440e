# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares a trained network with the one from which its training should have continued.

RingRift's trainer starts from random weights if it can't load a network, and its loop hides that warning. A network is
a ZIP archive with a pickle and the bytes of each tensor. Reading it here needs no PyTorch, and runs none of its code.
"""

from __future__ import annotations

import array
import collections
import math
import pickle
import statistics
import typing as t
import zipfile
from pathlib import Path

# One short epoch leaves the weights almost as they were, and random weights have no correlation with them.
MIN_CORRELATION = 0.5
_COMPARED_WEIGHTS, _FLOAT_BYTES = 20000, 4


class _Tensor(t.NamedTuple):
    # The name of its file in the archive, and the position of its first value there.
    storage: str
    offset: int
    shape: tuple[int, ...]
    strides: tuple[int, ...]
    is_float: bool


class _Ignored(dict):  # type: ignore[type-arg]
    """Stands for any object in a pickle that is no tensor."""

    def __init__(self, *_arguments: object) -> None:
        super().__init__()

    def __setstate__(self, _state: object) -> None:
        pass


def _tensor(storage: t.Sequence[t.Any], offset: int, shape: t.Any, strides: t.Any, *_others: object) -> _Tensor:
    _word, kind, name = storage[:3]
    return _Tensor(name, offset, tuple(shape), tuple(strides), kind is float)


class _Reader(pickle.Unpickler):
    def find_class(self, _module: str, name: str) -> t.Any:
        known = {"_rebuild_tensor_v2": _tensor, "FloatStorage": float, "OrderedDict": collections.OrderedDict}
        return known.get(name, _Ignored)

    def persistent_load(self, storage: t.Any) -> t.Any:
        return storage


def _member(archive: zipfile.ZipFile, name: str) -> t.IO[bytes]:
    return archive.open(f"{archive.namelist()[0].partition('/')[0]}/{name}")


def _layers(path: Path) -> dict[str, _Tensor]:
    """Return the tensors of a network by their names, as RingRift's trainer finds them. Another file has none."""
    try:
        with zipfile.ZipFile(path) as archive, _member(archive, "data.pkl") as stream:
            content = _Reader(stream).load()
        weights = content.get("model_state_dict") or content.get("state_dict") or content
        return {name: value for name, value in weights.items() if isinstance(value, _Tensor)}
    except (AttributeError, EOFError, LookupError, TypeError, ValueError, pickle.UnpicklingError, zipfile.BadZipFile):
        return {}


def _weights(path: Path, tensor: _Tensor) -> array.array[float]:
    with zipfile.ZipFile(path) as archive, _member(archive, f"data/{tensor.storage}") as stream:
        stream.seek(tensor.offset * _FLOAT_BYTES)
        return array.array("f", stream.read(min(math.prod(tensor.shape), _COMPARED_WEIGHTS) * _FLOAT_BYTES))


def _size(layers: t.Mapping[str, _Tensor], name: str) -> str:
    return f"has the size {list(layers[name].shape)}" if name in layers else "is missing"


def difference(given: Path, trained: Path) -> str:
    """Return why the trained network does not descend from the given one, or an empty string. Raises OSError."""
    before, after = _layers(given), _layers(trained)
    if after and not before:
        return "the given network can't be read as an archive of `torch.save`"
    if before and not after:
        return "the trainer has not written a complete network"
    differing = [name for name in {**after, **before} if _size(before, name) != _size(after, name)]
    if differing:
        first = differing[0]
        return (
            f"the given network differs from the trainer's in {len(differing)} of its tensors, so the trainer would "
            f"start from random weights: {first} {_size(before, first)} in the given network, and "
            f"{_size(after, first)} in the trainer's"
        )
    same_layout = (name for name in after if before[name].strides == after[name].strides)
    comparable = [name for name in same_layout if before[name].is_float and after[name].is_float]
    if not comparable:
        return ""
    largest = max(comparable, key=lambda name: math.prod(after[name].shape))
    try:
        correlation = statistics.correlation(_weights(given, before[largest]), _weights(trained, after[largest]))
    except (KeyError, ValueError):
        correlation = math.nan
    if correlation >= MIN_CORRELATION:
        return ""
    return f"the trainer has not continued from the given network: the weights of {largest} are unrelated afterwards"
