# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No run makes a node advertise an address that it knows to be wrong, and no working node restarts for that."""

from __future__ import annotations

import re

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import environment_files
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _paths
from ansible_collections.ringrift.p2p.tests.support import healthy, partial

NODE, PUBLIC, TAILSCALE, ELSEWHERE = "nebius-6", healthy.address(6), "100.64.0.7", "203.0.113.99"
WITHOUT_TAILSCALE = healthy.hosts_file(9)
TEXT = WITHOUT_TAILSCALE.replace(f"  {NODE}:\n", f"  {NODE}:\n    tailscale_ip: {TAILSCALE}\n")
REACHED = {"tcp": True, "health": True, "node_id": NODE, "tries": 1}
OTHER_NODE = {**REACHED, "node_id": "lambda-7"}
REFUSED = {"tcp": False, "refused": True, "health": False, "tries": 3, "error_kind": "port_closed"}
TIMED_OUT = {**REFUSED, "refused": False, "error_kind": "timed_out"}
OTHER_PROGRAM = {**TIMED_OUT, "tcp": True, "error_kind": "other"}
SETTING = healthy.given_with(only_on=NODE, orchestrator_environment={"RINGRIFT_LOG_LEVEL": "DEBUG"})


def cluster(text=TEXT):
    observed = healthy.cluster(text)
    seen = observed[NODE]["observation"]
    written = {path: file["sha256"] for path, file in seen["files"].items()}
    seen["written"].update(generation=seen["running"]["generation"], files=written)
    return observed


def probed(observed, result, own_address=None):
    """Give all nodes this result for the node's public address, or none."""
    for item in observed.values():
        item["observation"]["candidates"] = {f"{PUBLIC}:8770": partial.candidate(result)} if result else {}
    observed[NODE]["observation"]["addresses"] = [own_address] if own_address else []
    return observed


def judge(observed, text=TEXT, **more):
    return healthy.judge(text, list(observed), observed, **more)


def restart(observed, text=TEXT):
    """Restart the node with a new setting. Update its observation, and return the address that it then advertises."""
    work = judge(observed, text, given=SETTING)["nodes"][NODE]
    files, seen = {entry["path"]: entry.get("content") for entry in work["files"]}, observed[NODE]["observation"]
    variables = environment_files.as_environment(
        environment_files.parse_environment_file(files[original_command.SETTINGS])
    )
    seen["written"].update(generation=work["generation"], environment=variables)
    seen["running"].update(generation=work["generation"], environment=variables)
    return advertised(work)


def advertised(work):
    (script,) = [entry["content"] for entry in work["files"] if entry["path"] == _paths.START]
    return next(iter(re.findall(r"--advertise-host (\S+)", script)), None)


@pytest.mark.parametrize(
    ("result", "own_address"), [(REFUSED, None), (OTHER_NODE, None), (TIMED_OUT, ELSEWHERE), (OTHER_PROGRAM, ELSEWHERE)]
)
@pytest.mark.parametrize(("text", "instead"), [(TEXT, TAILSCALE), (WITHOUT_TAILSCALE, None)], ids=["with", "without"])
def test_new_files_do_not_have_a_wrong_address(result, own_address, text, instead):
    assert restart(probed(cluster(text), result, own_address), text) == instead


@pytest.mark.parametrize(
    ("result", "own_address"),
    [(None, None), (None, ELSEWHERE), (TIMED_OUT, None), (OTHER_PROGRAM, None), (REACHED, ELSEWHERE)],
)
def test_an_address_that_is_not_proven_wrong_is_advertised(result, own_address):
    assert restart(probed(cluster(), result, own_address)) == PUBLIC


def test_one_node_that_reaches_the_address_proves_it_right():
    observed = probed(cluster(), REFUSED)
    observed["lambda-7"]["observation"]["candidates"][f"{PUBLIC}:8770"] = partial.candidate(REACHED)
    assert restart(observed) == PUBLIC


def test_an_orchestrator_under_another_name_is_not_another_node():
    observed = probed(cluster(), {**REACHED, "node_id": "localhost"})
    observed[NODE]["observation"]["health"]["node_id"] = "localhost"
    assert restart(observed) == PUBLIC


def test_the_closed_port_of_a_stopped_node_proves_nothing():
    assert advertised(judge(healthy.down(probed(cluster(), REFUSED), NODE))["nodes"][NODE]) == PUBLIC


def test_a_working_node_is_not_restarted_when_the_finding_appears():
    judgement = judge(probed(cluster(), REFUSED))
    assert "SEED_DEAD.wrong_address" in str(judgement["before"]["findings"])
    assert judgement["waves"] == []


def test_a_node_that_is_cut_off_restarts_without_the_wrong_address():
    judgement = judge(healthy.unheard(probed(cluster(), TIMED_OUT, ELSEWHERE), NODE))
    assert judgement["waves"] == [[NODE]]
    assert advertised(judgement["nodes"][NODE]) == TAILSCALE


@pytest.mark.parametrize("later", [REFUSED, TIMED_OUT, None, REACHED])
def test_no_later_result_restarts_the_node_again(later):
    observed = probed(cluster(), REFUSED)
    restart(observed)
    assert judge(probed(observed, later), given=SETTING)["waves"] == []


@pytest.mark.parametrize(("later", "expected"), [(None, TAILSCALE), (TIMED_OUT, TAILSCALE), (REACHED, PUBLIC)])
def test_an_address_stays_wrong_until_a_node_reaches_it(later, expected):
    observed = probed(cluster(), REFUSED)
    restart(observed)
    another = healthy.given_with(only_on=NODE, orchestrator_environment={"RINGRIFT_LOG_LEVEL": "ERROR"})
    assert advertised(judge(probed(observed, later), given=another)["nodes"][NODE]) == expected


def test_a_corrected_address_is_advertised():
    observed = probed(cluster(), REFUSED)
    restart(observed)
    assert restart(observed, TEXT.replace(f"{PUBLIC}\n", f"{ELSEWHERE}\n")) == ELSEWHERE
