# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The forked workers of `make test` run each test once, and hide no failure."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

WORKERS = "ansible_collections.ringrift.p2p.tests.unit.workers"
ROOT = Path(__file__).resolve().parents[3]
OUTCOMES = """
import warnings, pytest
@pytest.fixture
def breaks_later():
    yield
    raise RuntimeError("in the teardown")
def test_passes(): warnings.warn("a remark")
def test_fails():
    print("its own output")
    assert 1 + 1 == 3
def test_teardown(breaks_later): pass
@pytest.mark.skip(reason="for a reason")
def test_skipped(): pass
"""
SHARED = """
import pytest
pytestmark = pytest.mark.independent
@pytest.fixture(scope="module")
def seen(): return []
@pytest.mark.parametrize("number", range(20))
def test_in_order(seen, number):
    assert len(seen) == number
    seen.append(number)
@pytest.mark.parametrize("number", range(20))
def test_once(number, tmp_path):
    assert not list(tmp_path.iterdir())
    open(f"ran-{number}", "x").close()
"""


@pytest.fixture
def run_tests(tmp_path):
    def run(**sources):
        for name, source in sources.items():
            (tmp_path / f"test_{name}.py").write_text(source)
        options = ["-p", WORKERS, "--workers=3", "-qrs", "-o", "markers=independent", f"--basetemp={tmp_path}/base"]
        variables = {"PYTHONPATH": str(ROOT / "playbooks/collections"), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        variables["PYTEST_ADDOPTS"] = ""
        command = [sys.executable, "-m", "pytest", *options]
        return subprocess.run(command, cwd=tmp_path, env={**os.environ, **variables}, capture_output=True, text=True)

    return run


def test_every_outcome_is_reported(run_tests):
    result = run_tests(outcomes=OUTCOMES, shared=SHARED)
    assert result.returncode == 1
    assert "1 failed, 42 passed, 1 skipped, 1 warning, 1 error" in result.stdout
    for text in ("assert (1 + 1) == 3", "its own output", "in the teardown", "for a reason", "a remark"):
        assert text in result.stdout


@pytest.mark.parametrize("status", [0, 1])
def test_a_worker_that_exits_fails_the_run(run_tests, status):
    result = run_tests(exits=f"import os\ndef test_exits(): os._exit({status})\n")
    assert result.returncode == 1
    assert "1 tests have no result: ['test_exits.py::test_exits']" in result.stdout
