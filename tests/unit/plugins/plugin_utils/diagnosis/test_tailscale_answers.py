# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When SSH fails, the finding leads with what Tailscale knows."""

import json

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.host import parse_tailscale
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis._controller_tailscale import ControllerTailscale
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _headline, _next_step, _report
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _local_tailscale
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support.report_cases import RUN

NODES = ["hetzner-0", "vultr-1", "nebius-2", "lambda-3"]
NODE, NEW = NODES[3], "100.64.0.77"
TIMEOUT = {"unreachable": True, "msg": "ssh: connect to host node port 22: Operation timed out"}
OFFLINE = {"Online": False, "LastSeen": "2026-01-20T03:00:00Z"}


def peer(name, address, **fields):
    return {"DNSName": f"{name}.example.ts.net.", "TailscaleIPs": [address], "Online": True, **fields}


def output(state="Running", peers=(), health=(), **own):
    own = {"Online": state == "Running", **own}
    return json.dumps({"BackendState": state, "Self": own, "Health": list(health), "Peer": dict(enumerate(peers))})


def controller(*arguments, **options):
    return ControllerTailscale(parse_tailscale(output(*arguments, **options)), 1769310000.0)


def diagnosed(tailscale, unreachable):
    """Return the report of a check in which SSH runs over Tailscale to the unreachable nodes."""
    text = healthy.hosts_file(4, voters=3)
    for number in map(NODES.index, unreachable):
        text = text.replace(f"ssh_host: {healthy.address(number)}\n", f"ssh_host: 100.64.0.{number + 1}\n")
    observed = healthy.cluster(text)
    for name in unreachable:
        healthy.unheard(observed, name)
    observed.update(dict.fromkeys(unreachable, TIMEOUT))
    diagnosis = healthy.judge_complete(text, NODES, observed, tailscale=tailscale)["before"]
    return _report.build(diagnosis, None, {}, {**RUN, "diagnose_only": True})


def advice(report):
    step = _next_step.next_step(report)
    return f"{step.why} {step.command}"


@pytest.mark.parametrize("unreachable", [NODES, [NODE]], ids=["all", "one"])
@pytest.mark.parametrize(
    ("tailscale", "words"),
    [
        (controller("NeedsLogin", Expired=True), "has expired"),
        (controller("NeedsLogin"), "logged out"),
        (controller("Stopped"), "switched off"),
        (ControllerTailscale(missing_address="100.64.0.9"), "100.64.0.9"),
    ],
)
def test_a_controller_without_tailscale_is_one_finding(tailscale, words, unreachable):
    report = diagnosed(tailscale, unreachable)
    (own,) = [item for item in report["after"]["findings"] if item["node"] is None and "cause" in item]
    assert words in own["evidence"][0]
    assert "Tailscale" in _headline.lines(report)[0]
    assert advice(report).startswith(own["cause_name"]) and "status: offline" not in advice(report)


@pytest.mark.parametrize("unreachable", [NODES, [NODE]], ids=["all", "one"])
def test_an_expired_key_is_the_cause_and_the_next_step(unreachable):
    peers = [peer(name, f"100.64.0.{NODES.index(name) + 1}", Expired=True, **OFFLINE) for name in unreachable]
    text = advice(diagnosed(controller(peers=peers), unreachable))
    assert "key expiry" in text and "ping" not in text


@pytest.mark.parametrize(
    ("former", "name", "is_offered"),
    [
        ([peer(NODE, "100.64.0.4", **OFFLINE)], f"{NODE}-1", True),
        ([peer("0a1b2c", "100.64.0.4", **OFFLINE)], "0a1b2c-2", True),
        ([], NODE, True),
        ([peer(NODE, "100.64.0.4")], f"{NODE}-1", False),
        ([peer(NODE, "100.64.0.4", **OFFLINE)], f"{NODE}1", False),
    ],
)
def test_a_machine_that_has_joined_anew_is_shown_with_the_edit(former, name, is_offered):
    report = diagnosed(controller(peers=[*former, peer(name, NEW)]), [NODE])
    assert (f"`ssh_host: {NEW}`" in advice(report)) is is_offered


def test_the_controllers_warning_is_quoted():
    report = diagnosed(controller(health=["Tailscale can't reach the configured DNS servers."]), NODES)
    assert "configured DNS servers" in str(report["after"]["findings"][0]["evidence"])


@pytest.fixture
def application(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(_local_tailscale, "_FOLDERS", ())
    monkeypatch.setattr(_local_tailscale, "APPLICATION", str(tmp_path / "Application"))
    return tmp_path / "Application"


def test_the_application_is_asked_if_no_command_is_installed(application):
    application.write_text(f"#!/bin/sh\n[ $TAILSCALE_BE_CLI = 1 ] && echo '{output('Stopped')}'\nexit 1\n")
    application.chmod(0o755)
    assert _local_tailscale.read([]).status["state"] == "Stopped"


@pytest.mark.parametrize(("address", "missing"), [("127.0.0.1", None), ("100.64.0.9", "100.64.0.9")])
def test_without_any_program_the_address_on_an_interface_decides(application, address, missing):
    assert _local_tailscale.read([{"tailscale_address": address, "port": 8770}]).missing_address == missing
