# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The embedded orchestrator goes on from what an earlier release has stored about its votes."""

from __future__ import annotations

import base64
import json
import pathlib

import pytest
from ansible_collections.ringrift.p2p.tests.fixtures.released.releases import RELEASES
from real_cluster import REPOSITORY, Cluster

pytestmark = pytest.mark.slow

SAMPLES = pathlib.Path(REPOSITORY) / "tests" / "fixtures" / "released" / "stored"
VOTERS = ["v1", "v2", "v3"]
FOLDER = "data/p2p_embedded"


def lay(sample, folder):
    """Puts a stored state into the folder of a node."""
    (folder / FOLDER).mkdir(parents=True)
    for name, item in json.loads((SAMPLES / f"{sample}.json").read_text(encoding="utf-8")).items():
        if name.startswith(FOLDER):
            content = base64.b64decode(item["base64"]) if "base64" in item else "".join(item["text"]).encode()
            (folder / name).write_bytes(content)


@pytest.mark.parametrize("sample", RELEASES)
def test_voters_go_on_from_their_last_term(sample, tmp_path):
    with Cluster(tmp_path, VOTERS, VOTERS) as cluster:
        for name in VOTERS:
            lay(sample, tmp_path / name)
            # They were other names.
            (tmp_path / name / FOLDER / "election.list").unlink(missing_ok=True)
        cluster.form()
        # The sample is of the first term.
        assert cluster.get("v1")["term"] > 1


def test_the_state_of_a_later_release_is_left_alone(tmp_path):
    with Cluster(tmp_path, VOTERS, VOTERS) as cluster:
        lay(RELEASES[-1], tmp_path / "v1")
        state = tmp_path / "v1" / FOLDER / "state.json"
        state.write_text('{"format": 99, "incarnation": 7}')
        done = cluster.run("v1")
        assert done.returncode != 0 and "later release" in done.stderr and "Traceback" not in done.stderr
        assert json.loads(state.read_text())["format"] == 99
