# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs `stabilize --check --diff` on simulated nodes, to show that this machine works as a controller."""

import json
import pathlib
import sys
import tempfile

import fake_nodes

# More than the default limit on open files of macOS allows at once.
NODES = 40
DRIFTED = 3


def main() -> int:
    with tempfile.TemporaryDirectory() as folder:
        nodes = fake_nodes.Nodes(pathlib.Path(folder), NODES)
        # One node has other files than it should have, so that the run has something to plan.
        path = nodes.folder / "answers" / fake_nodes.healthy.address(DRIFTED)
        answer = json.loads(path.read_text(encoding="utf-8"))
        answer["observation"]["files"]["/etc/ringrift/start"]["sha256"] = "0" * 64
        path.write_text(json.dumps(answer), encoding="utf-8")
        nodes.says("restart_lease", {"held": True, "run_id": "check"})
        done = nodes.run("playbook", "ringrift.p2p.stabilize", "--check", "--diff")
    print(done["output"])
    expected = (f" connected={NODES}/{NODES} ", " changed=0 ", "CONFIG_DRIFT")
    return done["status"] or int(not all(text in done["output"] for text in expected))


if __name__ == "__main__":
    sys.exit(main())
