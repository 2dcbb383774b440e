# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A training that a release has started continues through the upgrade. Its runner and today's are real processes."""

import base64
import json
import os
import subprocess
import sys
import textwrap

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._training import records
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _node_code
from ansible_collections.ringrift.p2p.tests.fixtures.released import source
from ansible_collections.ringrift.p2p.tests.fixtures.released.releases import since

pytestmark = [pytest.mark.slow, pytest.mark.skipif(os.geteuid() != 0, reason="only root can mount a private /etc")]

LOOP = source.ROOT / "tests/fixtures/fieldlike/ai_service/scripts/minimal_alphazero_loop.py"
# This does the step `start` of the module `training`, with the code that PYTHONPATH names.
START = """
import base64, json, sys
from ansible_collections.ringrift.p2p.plugins.module_utils._trainer import steps
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _node_code
entry, program = json.loads(base64.b64decode(sys.argv[1])), base64.b64encode(_node_code.runner()).decode()
result = steps.run({"step": "start", "entry": entry, "runner": program}, False)
sys.exit(result.get("msg"))
"""


@pytest.mark.parametrize("commit", since("a55e64dc"))
def test_the_new_runner_takes_over_between_two_iterations_of_a_container(tmp_path, commit):
    code, work = tmp_path / ".code/a", tmp_path / "lane"
    for folder in (code / "scripts", code / "venv/bin", work / "models", tmp_path / "upper", tmp_path / "overlay"):
        folder.mkdir(parents=True)
    (code / "scripts" / LOOP.name).write_text(LOOP.read_text())
    (code / "venv/bin/python").symlink_to(sys.executable)
    (work / "models/best.pth").write_text("first")
    (tmp_path / "start.py").write_text(START)
    version = {"commit": "a", "code": str(code), "options": ["--games-per-iter=80"], "attempt": ""}
    old = {"format": 1, "name": "lane", "controller": "c", "placement": "p", "user": "root", "base": str(tmp_path)}
    old.update(source="first.pth", hooks=[f"{tmp_path}/onstart.sh"], iterations=2, version=version, is_stopping=False)
    has_first_format = commit == "a55e64dc"
    if not has_first_format:
        old.update(format=2, version={**version, "variables": "", "gpus": []})
    new = {**records.entry_of(json.dumps(old)), "format": records.FORMAT}

    def start(collection, entry):
        argument = base64.b64encode(json.dumps(entry).encode()).decode()
        return f"PYTHONPATH={collection}/playbooks/collections {sys.executable} start.py {argument}"

    with source.tree(commit) as release:
        script = f"""
            mount -t overlay none -o lowerdir=/etc,upperdir=upper,workdir=overlay /etc
            {start(release, old)}
            until [ -e lane/progress.json ]; do sleep 0.1; done
            {start(source.ROOT, new)}
            while pgrep -f 'runner[.]pyz$' >/dev/null; do sleep 0.2; done
        """
        namespaces = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        subprocess.run([*namespaces, "sh", "-ec", textwrap.dedent(script)], cwd=tmp_path, check=True, timeout=180)

    assert (work / "models/best.pth").read_text() == "first+1+2"
    log, state = (tmp_path / "lane.log").read_text(), json.loads((tmp_path / ".state.json").read_text())
    assert (tmp_path / "upper/ringrift-training" / records.RUNNER).read_bytes() == _node_code.runner()
    assert log.count("runner: starting an iteration after 1") == 1
    # The runner of 4.0.0 does not log its iterations.
    assert log.count("after 0") == (0 if has_first_format else 1)
    assert (state["format"], state["failures"], state["trusted"]) == (records.FORMAT, 0, new["version"])
