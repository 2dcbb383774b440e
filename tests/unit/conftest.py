# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A network without a way out, the markers of folders, the order of the tests, and `make explore`.

`make explore` runs property tests alone, with fresh cases and ten times as many. In the gate they try the same cases
each time, so that a failure is that of the change at hand.
"""

from __future__ import annotations

import contextlib
import functools
import gc
import os
import runpy
import subprocess
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import UV_VERSION
from ansible_collections.ringrift.p2p.tests.unit import isolation
from hypothesis import HealthCheck, is_hypothesis_test, settings
from hypothesis.database import DirectoryBasedExampleDatabase

HERE = Path(__file__).parent
# The folders and files whose tests get a marker. pytest.ini says what each one means.
MARKED = {
    "node": """plugins/module_utils service undo locks/test_lock_judgement.py plugins/modules/test_bootstrap_seeds.py
        plugins/modules/test_node_info.py""",
    "controller": """plugins/plugin_utils/base plugins/plugin_utils/diagnosis plugins/plugin_utils/hosts_file
        plugins/plugin_utils/topology plugins/plugin_utils/report plugins/plugin_utils/run
        plugins/test_macos_controller.py mac""",
    "attack": """attack plugins/action locks/test_lock_guard.py plugins/module_utils/generation/test_attacked.py
        plugins/module_utils/generation/test_killed.py plugins/modules/test_node_config_shows.py
        plugins/plugin_utils/facts/test_validation.py""",
    "independent": "safety",
}
MARKED_PATHS = {marker: {HERE / name for name in names.split()} for marker, names in MARKED.items()}
MORE = 10
if os.geteuid() == 0:
    # The tests have no network later. Without the wheel, only those that build an environment fail.
    with contextlib.suppress(OSError, subprocess.CalledProcessError):
        # An import would come before `pytest_configure`.
        runpy.run_path(str(HERE.parent / "support/wheels.py"))["download"]("uv", UV_VERSION)
# Only root can have a network of its own. The gate runs as root.
# The attempts to leave it are counted in /proc, which `make unit-without-proc` hides.
OFFLINE = os.geteuid() == 0 and isolation.own_network() and os.path.exists("/proc/thread-self")
_dialled = 0
# Importing readline, as pytest does, exports COLUMNS to child processes. Playbooks would then wrap their output, but
# only in parallel runs, whose workers are such children.
os.environ.pop("COLUMNS", None)
os.unsetenv("COLUMNS")
# With the default threshold, Python repeatedly searches the thousands of collected tests for garbage.
gc.set_threshold(50_000)
# No property test depends on chance, or on the machine's load.
settings.register_profile("fixed", derandomize=True, deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("fixed")


@pytest.fixture(autouse=True)
def _dials_nobody_outside():
    """Fails a test during which anything tried an address outside loopback."""
    yield
    global _dialled
    before, _dialled = _dialled, isolation.dialled_outside() if OFFLINE else 0
    assert _dialled == before, "something dialled an address outside loopback"


@functools.cache
def _markers_of(path):
    return [marker for marker, paths in MARKED_PATHS.items() if not paths.isdisjoint((path, *path.parents))]


def pytest_configure():
    """Let failed assertions in the shared builders show their values, as those in tests do."""
    pytest.register_assert_rewrite("ansible_collections.ringrift.p2p.tests.support")


@pytest.hookimpl(optionalhook=True)
def pytest_worker_started():
    """Give each worker its own ports, and its own count of attempts to leave the network."""
    if os.geteuid() == 0:
        isolation.own_network()


def pytest_ignore_collect(collection_path, config):
    """Don't import what `-m` excludes by its place. It may need another Python, or Linux."""
    for marker in MARKED.keys() & config.option.markexpr.split(" and "):
        holds_marked = any(collection_path in path.parents for path in MARKED_PATHS[marker])
        if not (holds_marked or marker in _markers_of(collection_path)):
            return True
    return None


def pytest_itemcollected(item):
    for marker in _markers_of(item.path):
        item.add_marker(marker)


def pytest_collection_modifyitems(config, items):
    """Slow files first. With `P2P_EXPLORE` in the environment, property tests only, and without their fixed seeds."""
    # Several files run at a time: a slow one, begun last, would run on alone.
    slow = {item.path for item in items if item.get_closest_marker("slow")}
    items.sort(key=lambda item: item.path not in slow)
    if not os.environ.get("P2P_EXPLORE"):
        return
    kept = [item for item in items if is_hypothesis_test(getattr(item, "function", None))]
    config.hook.pytest_deselected(items=[item for item in items if item not in kept])
    items[:] = kept
    seen = set()
    for item in kept:
        test = item.function
        if test in seen:
            continue
        seen.add(test)
        # A state machine keeps its settings at its class.
        owner, name = (
            (test, "_hypothesis_internal_use_settings")
            if hasattr(test, "_hypothesis_internal_use_settings")
            else (item.cls, "settings")
        )
        fixed = getattr(owner, name)
        more = settings(
            fixed,
            derandomize=False,
            max_examples=fixed.max_examples * MORE,
            # What it finds is tried first the next time.
            database=DirectoryBasedExampleDatabase(os.path.join(".cache", "hypothesis")),
        )
        setattr(owner, name, more)
