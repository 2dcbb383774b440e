# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generations and seeds in the folder of a user who keeps replacing folders with links."""

from __future__ import annotations

import contextlib
import itertools
import os
import signal
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.entries import GenerationError
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import ReleaseError
from ansible_collections.ringrift.p2p.plugins.modules import bootstrap_seeds
from ansible_collections.ringrift.p2p.tests.lab.attack.inotify_user import USER, seen

SECONDS = float(os.environ.get("RINGRIFT_ATTACK_SECONDS", "3"))
pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="acts as another user, which only root can")


@pytest.fixture
def scene(tmp_path):
    """Create `home`, where the user swaps `config` and `scripts` for links to root's `private`."""
    for above in [one for one in tmp_path.parents if "pytest-" in str(one)]:
        above.chmod(0o755)
    tmp_path.chmod(0o755)
    private = tmp_path / "private"
    private.mkdir(mode=0o755)
    for name in ("hosts.yaml", "p2p_orchestrator.py"):
        (private / name).write_text("BOOTSTRAP_SEEDS = []\n# root's\n")
    home = tmp_path / "home"
    for name in ("config", "scripts"):
        (home / name).mkdir(parents=True)
    (home / "scripts" / "p2p_orchestrator.py").write_text("BOOTSTRAP_SEEDS = []\n")
    for path in (home, *home.rglob("*")):
        os.chown(str(path), USER, USER)
    child = os.fork()
    if child == 0:
        swap(str(home), str(private))
    yield home, private
    os.kill(child, signal.SIGKILL)
    os.waitpid(child, 0)


def swap(home, private):
    """Keep swapping folders and links, as the user."""
    os.setgroups([])
    os.setresgid(USER, USER, USER)
    os.setresuid(USER, USER, USER)
    for count in itertools.count():
        for name in ("config", "scripts"):
            place = os.path.join(home, name)
            aside = f"{place}.{count}"
            steps = (
                lambda place=place, aside=aside: os.rename(place, aside),
                lambda place=place: os.symlink(private, place),
                lambda place=place: os.unlink(place),
                lambda place=place, aside=aside: os.rename(aside, place),
                lambda place=place: os.symlink(os.path.join(private, "hosts.yaml"), os.path.join(place, "hosts.yaml")),
            )
            for step in steps:
                with contextlib.suppress(OSError):
                    step()


def test_links_in_a_users_folder_never_give_access_to_roots_files(scene, tmp_path):
    home, private = scene
    before = seen(private)
    store = Store(str(tmp_path / "state"))
    source = str(home / "scripts" / "p2p_orchestrator.py")
    end, done = time.monotonic() + SECONDS, 0
    while time.monotonic() < end or done <= 10:
        with contextlib.suppress(GenerationError, ReleaseError, OSError):
            hosts = {"path": str(home / "config" / "hosts.yaml"), "content": f"hosts: {{}} # {done}\n"}
            store.present([hosts])
            done += 1
        with contextlib.suppress(OSError):
            real = bootstrap_seeds.place_of(source)
            os.unlink(bootstrap_seeds.back_up(real, b"as it was"))
            done += 1
    assert seen(private) == before
