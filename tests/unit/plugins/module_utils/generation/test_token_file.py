# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""RingRift's own token file and its folder, which the collection shares with RingRift's other services."""

import os
import stat

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import layout
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import TOKEN_FILE, TOKEN_FILE_VARIABLE
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import tokens
from ansible_collections.ringrift.p2p.tests.support import host_tree

LOGIN_USER = 12345
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files to other users")


@pytest.fixture
def folder(tmp_path):
    made = tmp_path / "etc/ringrift"
    made.mkdir(mode=0o700, parents=True)
    return made


def rights(path):
    return path.stat().st_uid, stat.S_IMODE(path.stat().st_mode)


@needs_root
@pytest.mark.parametrize("check", [False, True])
def test_the_folder_goes_to_root_and_its_files_stay_private(tmp_path, folder, check):
    token, other, outside = folder / "cluster_auth_token", folder / "keys.env", tmp_path / "outside"
    for path, mode in ((token, 0o600), (other, 0o644), (outside, 0o644)):
        path.write_text("secret\n")
        path.chmod(mode)
        os.chown(path, LOGIN_USER, LOGIN_USER)
    (folder / "link").symlink_to(outside)
    os.chown(folder, LOGIN_USER, LOGIN_USER)
    Store(str(tmp_path / "state")).present([{"path": str(folder / "start"), "content": "x"}], (), "g1", check=check)
    assert rights(folder) == ((LOGIN_USER, 0o700) if check else (0, 0o755))
    assert rights(token) == (LOGIN_USER, 0o600)
    assert rights(other) == (LOGIN_USER, 0o644 if check else 0o600)
    assert rights(outside) == (LOGIN_USER, 0o644)


@pytest.mark.parametrize("undo", [Store.rolled_back, Store.absent])
def test_neither_a_rollback_nor_a_removal_deletes_the_token(tmp_path, folder, undo):
    store = Store(str(tmp_path / "state"))
    files = [{"path": str(folder / name), "content": "x"} for name in ("start", "cluster_auth_token")]
    store.present(files, (), "g1")
    undo(store)
    assert os.listdir(folder) == ["cluster_auth_token"]


@pytest.mark.parametrize(
    ("code", "environment", "token"),
    [
        ([layout.SCRIPT, layout.ACCESS_POLICY], {}, "default"),
        ([layout.SCRIPT, layout.ACCESS_POLICY], {TOKEN_FILE_VARIABLE: "/etc/other"}, "other"),
        ([layout.SCRIPT], {}, None),
    ],
)
def test_the_default_file_counts_where_the_orchestrator_reads_it(tmp_path, code, environment, token):
    texts = {TOKEN_FILE: "default\n", "/etc/other": "other\n", **{f"/srv/{path}": "" for path in code}}
    assert tokens.configured(host_tree.planted(tmp_path, texts), None, environment, "/srv") == token


UNDOS = [lambda store: store.rolled_back(retain=["token"]), Store.absent]


@pytest.mark.parametrize("undo", UNDOS)
@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("cluster_auth_token", "{}\n"),
        ("node.conf", 'A=1\nRINGRIFT_CLUSTER_AUTH_TOKEN="{}"\nB=2\n'),
        ("command", "exec python p2p.py --auth-token {} --port 1\n"),
    ],
)
def test_no_undo_writes_a_token_that_was_replaced(tmp_path, folder, undo, name, text):
    store, path = Store(str(tmp_path / "state")), folder / name
    path.write_text(text.format("leaked"))
    store.present([{"path": str(path), "content": text.format("leaked") + "\n"}], (), "g1")
    path.write_text(text.format("fresh"))
    undo(store)
    assert path.read_text() == text.format("fresh")


@pytest.mark.parametrize("undo", UNDOS)
def test_a_deleted_file_of_an_earlier_release_returns_with_the_current_token(tmp_path, folder, undo):
    store, former = Store(str(tmp_path / "state")), folder / "cluster-token"
    former.write_text("leaked\n")
    store.present([{"path": str(folder / "cluster_auth_token"), "secret": "fresh"}], [str(former)], "g1")
    undo(store)
    assert former.read_text() == "fresh\n"


def test_the_revert_of_a_failed_run_restores_the_token_that_the_others_use(tmp_path, folder):
    store, token = Store(str(tmp_path / "state")), folder / "cluster_auth_token"
    token.write_text("working\n")
    store.present([{"path": str(token), "secret": "wrong"}], (), "g1")
    store.rolled_back("g1")
    assert token.read_text() == "working\n"
