# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the class that computes a node's desired state. Pure."""

from __future__ import annotations

from ...module_utils._observation.shapes import Observation
from . import _embedded, _image_program, _wanted
from ._shapes import NodeSettings


class EmbeddedImageNode(_image_program.ImageNode, _embedded.EmbeddedNode):
    """A node with the embedded orchestrator in place of a program of its image's supervisord."""


def kind_of(settings: NodeSettings, observation: Observation) -> type[_wanted.Node]:
    """Return the class for a node with these settings."""
    if _image_program.programs(observation):
        return EmbeddedImageNode if settings["source"] == "embedded" else _image_program.ImageNode
    return _embedded.EmbeddedNode if settings["source"] == "embedded" else _wanted.Node
