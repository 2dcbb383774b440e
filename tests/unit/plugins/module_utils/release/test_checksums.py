# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No move of a checkout, and no advice, separates a network from its checksum."""

import subprocess

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._release import checksums
from ansible_collections.ringrift.p2p.plugins.module_utils._release.checkout import Checkout
from ansible_collections.ringrift.p2p.tests.support.git_checkouts import NETWORK, SCRIPT, checksum_commits, git

CHECKSUM = f"{NETWORK}.sha256"


@pytest.mark.parametrize("own", ["promoted", "old"])
@pytest.mark.parametrize(("first", "second"), [("old", "old"), ("old", "new"), ("old", None), (None, "new")])
def test_a_network_keeps_its_checksum_in_both_directions(tmp_path, first, second, own):
    commits = checksum_commits(tmp_path, first, second)
    (tmp_path / NETWORK).write_text("weights")
    (tmp_path / CHECKSUM).write_text(own)
    checkout = Checkout(str(tmp_path))
    for commit in reversed(commits):
        assert not any(checkout.differing_files())
        checkout.switch(commit, None)
        assert (git(tmp_path, "rev-parse", "HEAD"), (tmp_path / CHECKSUM).read_text()) == (commit, own)
        assert not git(tmp_path, "diff", "--cached", "--name-only")


@pytest.mark.parametrize(("first", "second"), [("old", "new"), ("old", None), (None, "new")])
def test_a_checksum_without_a_network_follows_the_commit(tmp_path, first, second):
    commits = checksum_commits(tmp_path, first, second)
    Checkout(str(tmp_path)).switch(commits[1], None)
    assert not git(tmp_path, "status", "--porcelain")


def test_the_advice_for_edits_leaves_the_checksums(tmp_path):
    checksum_commits(tmp_path, "old", "old")
    for name in (SCRIPT, CHECKSUM):
        (tmp_path / name).write_text("changed")
    for name, value in (("user.name", "test"), ("user.email", "test@example.com")):
        git(tmp_path, "config", name, value)
    subprocess.run(checksums.STASH, shell=True, check=True, cwd=(tmp_path / NETWORK).parent)
    assert git(tmp_path, "diff", "--name-only") == CHECKSUM
