# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the class that computes a node's desired state. Pure."""

from __future__ import annotations

from ...module_utils._observation.schema import Observation
from . import _desired_state, _embedded, _image_supervisord
from ._types import NodeSettings


class EmbeddedImageNode(_image_supervisord.ImageNode, _embedded.EmbeddedNode):
    """A node with the embedded orchestrator in place of a program of its image's supervisord."""


def class_for(settings: NodeSettings, observation: Observation) -> type[_desired_state.DesiredNode]:
    """Return the class for a node with these settings."""
    if _image_supervisord.programs(observation):
        return EmbeddedImageNode if settings["source"] == "embedded" else _image_supervisord.ImageNode
    return _embedded.EmbeddedNode if settings["source"] == "embedded" else _desired_state.DesiredNode
