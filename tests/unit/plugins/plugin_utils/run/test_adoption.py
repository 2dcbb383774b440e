# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run does not adopt a local user's orchestrator if that would give the user more than they have."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _paths
from ansible_collections.ringrift.p2p.tests.support import healthy, protected_cluster
from ansible_collections.ringrift.p2p.tests.support import untouched_cluster as own

WORKER, CRONTAB = own.WORKER, "/var/spool/cron/crontabs/guest"
unprotected = protected_cluster.observed


@pytest.fixture
def observed():
    """A cluster with a worker that needs a repair. Its unit runs as root, but its process belongs to `guest`."""
    cluster = healthy.unheard(own.untouched(own.TEXT), WORKER)
    belongs_to_guest(cluster[WORKER]["observation"])
    return cluster


@pytest.fixture
def worker(observed):
    return observed[WORKER]["observation"]


def belongs_to_guest(observation):
    observation["running"]["user"] = "guest"
    observation["service"].update(installed=True, unit_path=_paths.UNIT)
    for process in observation["processes"]:
        process["cgroup"] = "/user.slice/user-1001.slice/session-4.scope"


def without_unit(observation):
    observation["service"].update(installed=False, unit_path=None)


def refusal(observed, text=own.TEXT, **options):
    run_plan = own.judge(observed, text, **options)
    assert (WORKER in run_plan["touched"]) != (WORKER in run_plan["refused"])
    return " ".join(run_plan["refused"].get(WORKER, ()))


def test_a_users_command_does_not_go_into_roots_unit(observed):
    assert "belongs to the user guest" in refusal(observed) and "orchestrator_user=guest" in refusal(observed)


def test_a_users_command_does_not_run_as_the_requested_user(observed, worker):
    without_unit(worker)
    assert "another user's permissions" in refusal(observed, user="root")


def test_a_user_does_not_get_the_saved_command_of_another_one(observed, worker):
    without_unit(worker)
    worker["files"][original_command.PATH] = {"exists": True, "sha256": None, "mode": "0700", "owner": "ubuntu"}
    assert "another user's permissions" in refusal(observed)
    worker["files"][original_command.PATH]["owner"] = "guest"
    assert refusal(observed) == ""


def test_a_user_who_gains_nothing_keeps_the_orchestrator_but_gets_no_secrets(observed, worker):
    without_unit(worker)
    assert refusal(observed) == ""
    assert "the cluster's secrets" in refusal(observed, environment={"RINGRIFT_API_KEY": "k" * 32})


def test_the_operator_can_name_the_user(observed):
    assert refusal(observed, user="guest") == ""
    files = {entry["path"]: entry for entry in own.judge(observed, user="guest")["nodes"][WORKER]["files"]}
    assert files[original_command.PATH]["command_of"]["user"] == "guest"


@pytest.mark.parametrize(
    ("configured", "owned", "is_trusted"),
    [(True, own.FOLDER, True), (True, "/home/guest", False), (False, own.FOLDER, False)],
)
def test_only_the_owner_of_the_configured_checkout_is_trusted(observed, worker, configured, owned, is_trusted):
    state = {"exists": True, "sha256": "0" * 64, "mode": "0644", "owner": "guest", "modified": 0.0}
    worker["files"][f"{owned}/config/distributed_hosts.yaml"] = state
    text = own.TEXT.replace(f"  {WORKER}:\n", f"  {WORKER}:\n" + f"    ringrift_path: {own.FOLDER}\n" * configured)
    assert (refusal(observed, text) == "") == is_trusted


def test_the_login_user_is_trusted(observed):
    entry = f"ssh_host: {healthy.address(6)}\n    ssh_user: "
    text = own.TEXT.replace(f"{entry}root", f"{entry}guest")
    assert text != own.TEXT and refusal(observed, text) == ""


def test_the_process_of_the_unit_is_trusted(observed, worker):
    worker["processes"][0].update(pid=worker["running"]["pid"], cgroup="/system.slice/ringrift-p2p.service")
    assert refusal(observed) == ""


@pytest.mark.parametrize(
    ("kind", "location", "is_trusted"),
    [
        ("unit", _paths.UNIT, True),
        ("cron", "/etc/cron.d/ringrift", True),
        ("cron", "/var/spool/cron/crontabs/root", True),
        ("supervisord", "/etc/supervisor/conf.d/p2p.conf", True),
        ("cron", CRONTAB, False),
        ("supervisord", "/home/guest/supervisord.conf", False),
        ("process", "pid 7", False),
    ],
)
def test_only_root_can_set_up_a_user(observed, worker, kind, location, is_trusted):
    worker["start_mechanisms"] = [{"kind": kind, "location": location, "user": "guest", "active": False}]
    assert (refusal(observed) == "") == is_trusted


def test_a_users_crontab_cannot_claim_to_run_as_root(observed, worker):
    without_unit(worker)
    healthy.down(observed, WORKER)
    worker["running"].update(pid=None, user=None)
    worker["next_start"].update(kind="cron", location=CRONTAB, user="root")
    assert f"({CRONTAB}) belongs to the user guest" in refusal(observed)


def test_a_healthy_node_of_such_a_user_is_not_protected(unprotected):
    assert WORKER in protected_cluster.judge(unprotected, protected_cluster.PROTECT_ONLY)["touched"]
    belongs_to_guest(unprotected[WORKER]["observation"])
    run_plan = protected_cluster.judge(unprotected, protected_cluster.PROTECT_ONLY)
    assert WORKER not in run_plan["touched"] and "the user guest" in run_plan["refused"][WORKER][0]
