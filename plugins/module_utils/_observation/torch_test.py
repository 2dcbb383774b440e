# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test whether the orchestrator's interpreter can load PyTorch. Version numbers don't show a broken installation."""

from __future__ import annotations

from .._node import machine, secrets
from .._release import installed
from .._service import job_processes
from . import process, software
from .observed_node import ObservedNode
from .schema import TorchTest


def start_probe(node: ObservedNode) -> None:
    """Start the test in the background, if the node has a GPU and a CUDA build. It needs the probe `orchestrator`."""
    orchestrator = node.observation["orchestrator"]
    if not ("gpus" in node.requested_probes and orchestrator["torch"]["cuda"] and machine.has_nvidia(node.files)):
        return

    def test() -> None:
        node.observation["torch"] = node.run_with_timeout(
            "torch", lambda: _test(node), None, installed.IMPORT_TIMEOUT + 1
        )

    node.start_in_background(test)


def _test(node: ObservedNode) -> TorchTest:
    environment, error = process.environment(node), None
    # The import takes seconds and hundreds of megabytes, which a node with jobs may not be able to spare.
    is_skipped = bool(job_processes.running([node.main["pid"]] if node.main else [], node.procfs))
    is_skipped = is_skipped or any(service["pid"] for service in node.observation["services"])
    if not is_skipped:
        interpreter, paths = str(node.observation["orchestrator"]["interpreter"]), software.import_paths(node)
        error = installed.torch_import_error(node.files, str(node.folder), interpreter, environment, paths)
    return {
        "import_error": secrets.mask_text(error)[:300] if error else None,
        "skipped": is_skipped,
        "visible_devices": environment.get("CUDA_VISIBLE_DEVICES"),
    }
