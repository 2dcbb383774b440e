# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A rollback reports what it means for leadership, and never leaves a hosts file that gossip must not spread."""

from __future__ import annotations

import os
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import restored_state
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.entries import GenerationError
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import REPLACED_HOSTS_FILE, Store

OLD, NEW = "preferred_leader: old\nhosts: {}\n", "preferred_leader: new\nhosts: {a: {}}\n"


@pytest.fixture
def store(tmp_path):
    return Store(str(tmp_path / "state"))


@pytest.fixture
def hosts(tmp_path):
    (tmp_path / "config").mkdir()
    path = tmp_path / "config/distributed_hosts.yaml"
    path.write_text(OLD)
    return path


def request(path, content, leader):
    return {"path": str(path), "content": content, "preferred_leader": leader}


def test_the_preview_has_the_restored_leader_and_variables(store, hosts, tmp_path, monkeypatch):
    settings = str(tmp_path / "p2p.conf")
    monkeypatch.setattr(restored_state, "SETTINGS", settings)
    store.present([{"path": settings, "content": "RINGRIFT_IS_COORDINATOR=true\nOTHER=1\n"}], generation="1")
    assert store.rolled_back(check=True)["restores"]["variables"] is None
    store.present([{"path": settings, "content": ""}, {"path": str(hosts), "content": NEW}], generation="2")
    restores = store.rolled_back(check=True)["restores"]
    assert (restores["preferred_leader"], restores["variables"]) == ("old", {"RINGRIFT_IS_COORDINATOR": "true"})


@pytest.mark.parametrize("by_gossip", [False, True])
def test_the_hosts_file_changes_with_the_rollback_and_returns_if_that_is_cancelled(store, hosts, tmp_path, by_gossip):
    written = [] if by_gossip else [{"path": str(hosts), "content": NEW}]
    store.present([{"path": str(tmp_path / "start"), "content": "x"}, *written])
    hosts.write_text(NEW)
    store.rolled_back(hosts_file=request(hosts, f"# restored\n{OLD}", "old"))
    assert hosts.read_text() == f"# restored\n{OLD}"
    store.forward()
    assert hosts.read_text() == NEW


@pytest.mark.parametrize(("leader", "first_line"), [("new", "preferred_leader: new\n"), (None, "")])
def test_a_nodes_own_copy_gets_the_current_leader(store, hosts, leader, first_line):
    store.present([{"path": str(hosts), "content": NEW}])
    store.rolled_back(hosts_file=request(hosts, None, leader))
    assert hosts.read_text() == first_line + "hosts: {}\n"


@pytest.mark.parametrize("age", [600, -3600], ids=["past", "future"])
def test_a_synchronized_file_is_newer_than_the_one_that_it_replaces(store, hosts, tmp_path, age):
    modified = time.time() - age
    os.utime(hosts, (modified, modified))
    assert store.synchronized(request(hosts, NEW, "new"), check=True)["changed"] and hosts.read_text() == OLD
    assert store.synchronized(request(hosts, NEW, "new"))["changed"] and hosts.read_text() == NEW
    assert hosts.stat().st_mtime > modified + 60 and (tmp_path / "state" / REPLACED_HOSTS_FILE).read_text() == OLD
    assert not store.synchronized(request(hosts, NEW, "new"))["changed"]
    assert store.rolled_back(check=True)["previous"] is None


def test_a_node_without_a_hosts_file_gets_none(store, tmp_path):
    assert not store.synchronized(request(tmp_path / "none", NEW, "new"))["changed"]


def test_a_node_knows_that_its_last_run_has_withdrawn_its_files(store, hosts):
    for run in ("r0", "r1"):
        store.present([{"path": str(hosts), "content": run}], generation=run, situation={}, run=run)
        store.proved(run)
    store.present([{"path": str(hosts), "content": "bad"}], generation="bad", situation={}, run="r2")
    store.withdrawn("bad")
    assert store.rolled_back(check=True)["reverted_run"] == "r2"
    store.rolled_back(run="r1")
    assert "reverted_run" not in store.rolled_back(check=True)


def test_the_original_hosts_file_returns_too_old_for_gossip_to_spread_it(store, hosts):
    store.present([{"path": str(hosts), "content": NEW}])
    written = hosts.stat().st_mtime
    assert store.absent(check=True)["changed"] and hosts.stat().st_mtime == written
    store.absent()
    assert hosts.read_text() == OLD and 0 < hosts.stat().st_mtime < written - 86400


EDITED = 1769310000.0


@pytest.fixture
def replaced(store, hosts):
    """Return a store whose second generation has replaced the hosts file of the first."""
    for number, content in enumerate((OLD + "# first\n", NEW)):
        entry = {"path": str(hosts), "content": content, "modified": EDITED + 600 * number}
        store.present([entry], generation=str(number))
    return store


def test_a_written_hosts_file_has_the_date_of_its_content(replaced, hosts):
    assert hosts.stat().st_mtime == EDITED + 600


@pytest.mark.parametrize("how", ["rolled_back", "withdrawn"])
def test_a_restored_hosts_file_keeps_its_date(replaced, hosts, how):
    getattr(replaced, how)()
    assert hosts.stat().st_mtime == EDITED
    replaced.forward()
    assert hosts.stat().st_mtime == EDITED + 600


def test_an_old_copy_keeps_its_date_with_another_leader(replaced, hosts):
    replaced.rolled_back(hosts_file=request(hosts, None, "other"))
    assert hosts.stat().st_mtime == EDITED


def test_a_hosts_file_keeps_its_date_if_a_change_fails(replaced, hosts, tmp_path):
    def refuse(_paths):
        raise GenerationError("systemd rejects the unit")

    with pytest.raises(GenerationError):
        Store(str(tmp_path / "state"), finish=refuse).present([{"path": str(hosts), "content": OLD}])
    assert hosts.stat().st_mtime == EDITED + 600


def test_a_copy_that_an_earlier_release_has_stored_is_too_old_to_spread(replaced, hosts, tmp_path):
    history = tmp_path / "state/history.json"
    history.write_text(history.read_text().replace('"modified"', '"unknown"'))
    replaced.rolled_back()
    assert hosts.stat().st_mtime < EDITED - 86400
