# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generated secrets are created once, read by every run, and rotated in two phases."""

from __future__ import annotations

import copy
import os
import stat
import uuid
from types import SimpleNamespace

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import process
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._request import Request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._node_files import _cluster_secrets, _paths, _rendering
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.evaluate import _evaluation
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.inputs import _inputs, _secrets_file
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy

TEXT = healthy.hosts_file(4, voters=3)
PATH = "inventory/.secrets/distributed_hosts.yml"


class Cluster:
    """Nodes that run with the files of the last run. Each call is a run that evaluates and changes them."""

    def __init__(self, folder, vault_secrets=None):
        self.folder, self.observed = folder, copy.deepcopy(healthy.cluster(TEXT))
        self.vault, self.given = VaultLib(vault_secrets), {}
        self.gets_leases = True
        for item in self.observed.values():
            seen = item["observation"]
            seen["running"]["generation"] = None
            for path in (_paths.TOKEN, _paths.PASSWORD):
                seen["files"][path]["exists"] = False

    @property
    def path(self):
        return self.folder / PATH

    def values(self):
        """Return the secrets in the file, as lists of lines."""
        content = self.path.read_bytes()
        kept = _cluster_secrets.read(
            (self.vault.decrypt(content) if content.startswith(b"$ANSIBLE") else content).decode()
        )
        return [value.split("\n") for value in kept.values.values()]

    def __call__(
        self,
        rotation=None,
        first=True,
        acts=True,
        reached=None,
        scope=None,
        previews=None,
        task="stabilize",
        **variables,
    ):
        """Evaluate the cluster, change the nodes in `reached` (by default all), and return the run plan."""
        scope = list(self.observed) if scope is None else scope
        settings = {**healthy.SETTINGS, "p2p_rotation": rotation}

        def judge(made):
            self.given = made
            return _evaluation.evaluate(
                TEXT.encode(),
                "hosts.yaml",
                settings,
                scope,
                _evaluation.EvaluationInputs(
                    {name: self.observed[name] for name in scope}, Request(task), previews=previews
                ),
                lambda *_unused: ({**variables, "made_secrets": made}, []),
                dict,
            )

        file = _secrets_file.SecretsFile(
            settings, str(self.folder / "inventory" / "distributed_hosts.yaml"), SimpleNamespace(_vault=self.vault)
        )
        setup = {"settings": settings, "scope": scope, "expected": list(self.observed), "run": {"id": uuid.uuid4().hex}}
        judgement = _secrets_file.evaluate_with_secrets(file, setup, self.observed, judge, first, lambda _plan: acts)
        if not self.gets_leases:
            return judgement
        file.commit(setup["run"]["id"])
        token = variables.get("orchestrator_cluster_token") or self.given.get("cluster_token", "")
        for name in judgement["configure"] if acts else ():
            if reached is None or name in reached:
                seen, work = self.observed[name]["observation"], judgement["nodes"][name]
                seen["running"]["generation"] = work["generation"]
                seen["token"] = {"configured": True, "fingerprint": process.fingerprint(token.split("\n")[0])}
                for item in work["files"]:
                    if item["path"] in seen["files"]:
                        seen["files"][item["path"]].update(exists=True, sha256=_rendering.digest_of(item))
                for path, value in zip((_paths.TOKEN, _paths.PASSWORD), self.given.values()):
                    seen["files"][path].update(
                        exists=True, sha256=_rendering.digest_of({"path": path, "secret": value}), mode="0600"
                    )
        return judgement


def test_secrets_are_generated_once_in_a_private_file(tmp_path):
    cluster = Cluster(tmp_path)
    for dry in (cluster(acts=False), cluster(scope=["hetzner-0"])):
        assert not cluster.path.exists() and (dry["refused"] or dry["configure"])
    cluster.observed = Cluster(tmp_path).observed
    assert len(cluster()["configure"]) == 4
    made = cluster.values()
    assert [len(lines) for lines in made] == [1, 1] and made[0] != made[1]
    assert all(len(secret) == 43 for (secret,) in made)
    assert stat.S_IMODE(cluster.path.stat().st_mode) == 0o600
    assert (cluster.path.parent / ".gitignore").read_text() == "*\n"
    judgement = cluster()
    assert judgement["configure"] == [] and judgement["outdated_nodes"] == [] and cluster.values() == made
    assert made[0][0] not in str(judgement)


def test_a_pause_keeps_a_rotation_from_starting(tmp_path):
    cluster = Cluster(tmp_path)
    cluster()
    before = cluster.values()
    cluster.observed["hetzner-0"]["observation"]["pause"] = {"who": "root on mac", "why": "a benchmark", "since": ""}
    with pytest.raises(_inputs.RunError, match="runs are paused by root on mac: a benchmark"):
        cluster(rotation=_cluster_secrets.BOTH)
    assert cluster.values() == before


@pytest.mark.parametrize("vault", [None, [("default", VaultSecret(b"correct horse"))]])
def test_no_phase_of_a_rotation_changes_the_file_without_the_leases(tmp_path, vault):
    cluster = Cluster(tmp_path, vault)
    cluster()
    for phase in (_cluster_secrets.BOTH, _cluster_secrets.NEW):
        before, cluster.gets_leases = cluster.values(), False
        assert cluster(phase)["configure"] and cluster.values() == before
        cluster.gets_leases = True
        assert not cluster()["configure"] and cluster.values() == before
        assert cluster(phase)["configure"] and cluster.values() != before


def test_the_secrets_file_is_encrypted_with_the_runs_vault_password(tmp_path):
    cluster = Cluster(tmp_path, [("default", VaultSecret(b"correct horse"))])
    cluster()
    assert cluster.path.read_bytes().startswith(b"$ANSIBLE_VAULT;") and cluster()["configure"] == []
    cluster.vault = VaultLib()
    with pytest.raises(_inputs.RunError, match="vault password"):
        cluster()


def test_secrets_in_variables_need_no_file(tmp_path):
    cluster = Cluster(tmp_path)
    given = {"orchestrator_cluster_token": healthy.TOKEN, "orchestrator_election_password": healthy.PASSWORD}
    assert cluster(**given)["configure"] and not cluster.path.exists()


def test_a_cluster_with_secrets_gets_no_new_ones(tmp_path):
    cluster = Cluster(tmp_path)
    cluster()
    kept = cluster.path.read_text()
    os.unlink(cluster.path)
    assert set(cluster()["refused"]) == set(cluster.observed) and not cluster.path.exists()
    # A file or a variable with other secrets is refused, too.
    cluster.path.write_text(_cluster_secrets.as_text(_cluster_secrets.generate()))
    judgement = cluster()
    assert judgement["configure"] == [] and "cut this node off" in judgement["refused"]["hetzner-0"][0]
    # A single node with another token gets that of the cluster.
    cluster.path.write_text(kept)
    cluster.observed["lambda-3"]["observation"]["token"]["fingerprint"] = "another"
    cluster.observed["lambda-3"]["observation"]["running"]["generation"] = "another"
    assert cluster()["refused"] == {}


GIVEN = {"orchestrator_cluster_token": healthy.TOKEN, "orchestrator_election_password": healthy.PASSWORD}


def first_release(cluster, *names):
    """Make the nodes run the first release with a token, and return their observations."""
    for item in cluster.observed.values():
        fingerprint = process.fingerprint(healthy.TOKEN)
        item["observation"]["token"] = {"configured": True, "fingerprint": fingerprint}
    found = [cluster.observed[name]["observation"] for name in names]
    for node in found:
        node["health"]["signs"] = False
        node["running"]["generation"] = "of the first release"
    return found


def test_nodes_of_the_first_release_with_a_token_are_changed_all_at_once(tmp_path):
    given = GIVEN
    cluster = Cluster(tmp_path)
    # Busy nodes of a later release may only respond to /health, and must not be stopped.
    first_release(cluster)
    cluster.observed["vultr-1"]["observation"]["view"].update(peers={}, voter_node_ids=None)
    assert "release 1.0.0" not in str(cluster(**given)["refused"])
    cluster = Cluster(tmp_path)
    seen = first_release(cluster, *cluster.observed)
    judgement = cluster(**given, task="update")
    assert judgement["configure"] == [] and judgement["waves"] == []
    assert set(judgement["refused"]) == set(cluster.observed)
    assert all("stop the orchestrator on all nodes" in why for (why,) in judgement["refused"].values())
    for node in seen:
        node["view"].update(answers=False, leader_id=None, leaders_seen=[])
        node["service"].update(active=False, pid=None, state="dead")
        node["running"].update(pid=None, generation=None)
        node.update(processes=[], health=None)
    judgement = cluster(**given)
    assert judgement["refused"] == {}
    assert (
        {name for wave in judgement["waves"] for name in wave} == set(judgement["configure"]) == set(cluster.observed)
    )


def test_a_single_node_of_the_first_release_is_restarted(tmp_path):
    """The others have quorum, and none of them has to stop."""
    cluster = Cluster(tmp_path)
    (alone,) = first_release(cluster, "vultr-1")
    alone["view"].update(peers={}, role="candidate", leader_id=None, leaders_seen=[])
    for name, item in cluster.observed.items():
        if name != "vultr-1":
            item["observation"]["view"]["peers"]["vultr-1"] = {"moved": False, "silent": True}
    judgement = cluster(**GIVEN, orchestrator_restart=True)
    assert judgement["refused"] == {} and ["vultr-1"] in judgement["waves"]


def test_no_node_rolls_back_to_the_first_release_while_newer_ones_run(tmp_path):
    cluster = Cluster(tmp_path)
    first_release(cluster)
    removed = {"path": "/etc/ringrift/lock_guard.pyz", "action": "removed"}
    preview = {"previous": "new", "generation": "old", "files": [removed]}
    previews = {**dict.fromkeys(cluster.observed, preview), "lambda-3": {**preview, "generation": None}}
    judgement = cluster(previews=previews, **GIVEN)
    # The last one can only roll back to its original files.
    assert judgement["touched"] == ["lambda-3"] and len(judgement["refused"]) == 3
    assert all("stop the orchestrator on all nodes" in why for (why,) in judgement["refused"].values())
    for item in cluster.observed.values():
        item["observation"]["view"].update(answers=False)
        item["observation"]["health"] = None
    judgement = cluster(previews=previews, **GIVEN)
    assert len(judgement["touched"]) == 4 and judgement["refused"] == {}


def test_in_a_rotation_all_nodes_accept_both_secrets_first(tmp_path):
    cluster = Cluster(tmp_path)
    cluster()
    old = [lines[0] for lines in cluster.values()]
    assert cluster("both", acts=False)["configure"] and [lines[0] for lines in cluster.values()] == old
    # If a node was not reached, the second phase has to wait for it.
    cluster("both", reached=["hetzner-0", "vultr-1", "nebius-2"])
    both = cluster.values()
    assert [lines[1:] for lines in both] == [[secret] for secret in old]
    with pytest.raises(_inputs.RunError, match="lambda-3.*ringrift.p2p.rotate"):
        cluster("new")
    assert cluster.values() == both
    assert cluster("both")["configure"] == ["lambda-3"] and cluster.values() == both
    assert cluster("both", first=False)["outdated_nodes"] == []
    # After an interruption, the same command continues the second phase.
    new = [[lines[0]] for lines in both]
    assert len(cluster("new", reached=["lambda-3"])["configure"]) == 4 and cluster.values() == new
    assert "rotation" in cluster.path.read_text()
    assert len(cluster("both")["configure"]) == 3 and cluster.values() == new
    cluster("both", first=False)
    assert "rotation" not in cluster.path.read_text()
    assert cluster("new")["configure"] == [] and cluster.values() == new


@pytest.mark.parametrize(
    ("variables", "message"),
    [
        ({"orchestrator_source": "present"}, "one token at a time"),
        ({"orchestrator_cluster_token": "x"}, "in variables"),
    ],
)
def test_a_rotation_is_refused_if_it_has_no_effect_or_causes_an_outage(tmp_path, variables, message):
    cluster = Cluster(tmp_path)
    with pytest.raises(_inputs.RunError, match="no secrets to rotate"):
        cluster("both")
    cluster()
    kept = cluster.path.read_text()
    with pytest.raises(_inputs.RunError, match=message):
        cluster("both", **variables)
    assert cluster.path.read_text() == kept


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("cluster_token: \u201cs3cret\u201d\nelection_password: s3cret\n", "cluster_token contains"),
        ("cluster_token: s3cret\nelection_password: s3cret\u200b\n", "election_password contains"),
        ("cluster_token: s3cret\nelection_password:\ts3cret\n", "line 2"),
        ("cluster-token: s3cret\nelection_password: s3cret\n", "must contain"),
    ],
)
def test_a_file_that_an_editor_has_changed_is_refused_without_showing_its_secrets(text, reason):
    with pytest.raises(ValueError, match=reason) as caught:
        _cluster_secrets.read(text)
    assert "s3cret" not in str(caught.value)
