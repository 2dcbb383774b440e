# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The trial's comparison of a trained network with the given one. The files have the layout of `torch.save`."""

from __future__ import annotations

import array
import collections
import io
import math
import pickle
import random
import sys
import types
import zipfile

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._training import networks

SHAPES = {"conv.weight": (8, 4, 3, 3), "value.weight": (2, 16)}


@pytest.fixture
def save(tmp_path, monkeypatch):
    """Return a function that writes a network whose weights come from a seed, and differ from these by some noise."""
    torch = types.ModuleType("torch")
    monkeypatch.setitem(sys.modules, "torch", torch)
    for name in ("FloatStorage", "_rebuild_tensor_v2", "device"):
        setattr(torch, name, type(name, (), {"__module__": "torch"}))
    Storage = collections.namedtuple("Storage", "name size")

    class Tensor(collections.UserList):
        def __reduce__(self):
            name, shape = self.data
            return torch._rebuild_tensor_v2, (Storage(name, math.prod(shape)), 0, shape, (1,), False, {})

    class Writer(pickle.Pickler):
        def persistent_id(self, item):
            return ("storage", torch.FloatStorage, item.name, "cpu", item.size) if type(item) is Storage else None

    def write(name, shapes=SHAPES, seed=0, noise=0.0):
        path, stream, source, other = tmp_path / name, io.BytesIO(), random.Random(seed), random.Random(name)
        layers = collections.OrderedDict((key, Tensor([key, shape])) for key, shape in shapes.items())
        layers._metadata = {"": {"version": 1}}
        Writer(stream, 2).dump({"model_state_dict": layers, "device": torch.device()})
        with zipfile.ZipFile(path, "w") as archive:
            archive.writestr("network/data.pkl", stream.getvalue())
            for key, shape in shapes.items():
                weights = (source.gauss(0, 0.05) + other.gauss(0, noise) for _index in range(math.prod(shape)))
                archive.writestr(f"network/data/{key}", array.array("f", weights).tobytes())
        return path

    return write


def test_a_network_after_one_epoch_descends_from_the_given_one(save):
    assert networks.difference(save("given"), save("trained", noise=0.005)) == ""


@pytest.mark.parametrize(
    ("shapes", "text"),
    [
        (
            {**SHAPES, "value.weight": (4, 16)},
            "value.weight has the size [4, 16] in the given network, and has the size",
        ),
        ({"conv.weight": SHAPES["conv.weight"]}, "value.weight is missing in the given network"),
        ({**SHAPES, "block.weight": (3,)}, "and is missing in the trainer's"),
    ],
)
def test_another_shape_is_named(save, shapes, text):
    assert text in networks.difference(save("given", shapes), save("trained"))


def test_random_weights_of_the_same_shape_are_noticed(save):
    assert "conv.weight are unrelated" in networks.difference(save("given"), save("trained", seed=1))


def test_a_truncated_result_does_not_blame_the_given_network(save):
    trained = save("trained")
    trained.write_bytes(trained.read_bytes()[:100])
    assert networks.difference(save("given"), trained) == "the trainer has not written a complete network"


def test_a_given_file_of_another_kind_proves_nothing(save, tmp_path):
    (tmp_path / "given").write_text("no archive")
    assert "can't be read" in networks.difference(tmp_path / "given", save("trained"))
