# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The firewall of a node: who may connect, when it changes, and how the kernel applies its rules."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._node import firewall
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _firewall, _node_settings, _pending
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _desired_nodes
from ansible_collections.ringrift.p2p.tests.support import partial
from ansible_collections.ringrift.p2p.tests.support.desired_nodes import HOSTS_FILE, host, node, observation

HOSTS = {
    "here": {"belongs": True, "public_address": "203.0.113.5", "tailscale_address": "100.64.0.5"},
    "six": {"belongs": True, "public_address": "2001:db8::6", "tailscale_address": None},
    "ended": {"belongs": False, "public_address": "203.0.113.9", "tailscale_address": "100.64.0.9"},
}
HIDDEN = {"behind": {"belongs": True, "public_address": None, "tailscale_address": None}}


def made(hosts=None, given=(), asked=True, **seen):
    """Return a node with or without `orchestrator_firewall`."""
    found = partial.observation(observation(**{"firewall": False, **seen}))
    variables = {"orchestrator_cluster_token": "battery staple"}
    settings = _node_settings.node_settings(variables, {"provider": "other", **host()}, found)
    settings["allowed"] = (
        _firewall.allowed_sources(partial.cluster({"hosts": hosts or HOSTS}), given) if asked else None
    )
    return _desired_nodes.class_for(found)("here", settings, partial.node_plan(node()), found, HOSTS_FILE)


def confirmed(nodes, connected):
    filtered = {name: one.generation["generation"] for name, one in nodes.items() if one.has_firewall}
    return _firewall.confirmed(filtered, {name: one.observation for name, one in nodes.items()}, connected)


def written(one):
    return {item["path"]: item.get("content") for item in one.generation["files"]}


def test_the_firewall_only_allows_members():
    assert _firewall.allowed_sources({"hosts": HOSTS}).sources == {
        4: ["100.64.0.5/32", "203.0.113.5/32"],
        6: ["2001:db8::6/128"],
    }


def test_overlapping_networks_are_merged():
    given = ["203.0.113.0/24", "203.0.113.64/26", "2001:db8::/32"]
    assert _firewall.allowed_sources({"hosts": HOSTS}, given).sources == {
        4: ["100.64.0.5/32", "203.0.113.0/24"],
        6: ["2001:db8::/32"],
    }


def test_there_is_no_firewall_if_a_members_address_is_unknown():
    hidden = made({**HOSTS, **HIDDEN})
    assert "would block behind" in _pending.missing_firewall(hidden).reason and firewall.RULES_FILE not in written(
        hidden
    )
    known = made({**HOSTS, **HIDDEN}, ["198.51.100.0/24"])
    assert _pending.missing_firewall(known) is None and "198.51.100.0/24" in written(known)[firewall.MEMBERS_FILE]


def test_an_invalid_firewall_source_is_refused():
    with pytest.raises(ValueError, match="orchestrator_firewall_sources: 'anna'"):
        _firewall.allowed_sources({"hosts": HOSTS}, ["anna"])


def test_a_new_firewall_needs_a_restart_and_a_new_member_does_not():
    without, before = made(asked=False).generation, made().generation
    after = made({**HOSTS, "new": {"belongs": True, "public_address": "203.0.113.77"}}).generation
    assert without["generation"] != before["generation"] == after["generation"]
    assert before["target"]["files"][firewall.MEMBERS_FILE] != after["target"]["files"][firewall.MEMBERS_FILE]


def test_the_firewall_is_removed_with_its_setting():
    there = {path: {"exists": True, "sha256": "1"} for path in (firewall.RULES_FILE, firewall.MEMBERS_FILE)}
    assert made(asked=False, files=there).generation["remove"] == [firewall.RULES_FILE, firewall.MEMBERS_FILE]
    assert made(files=there).generation["remove"] == []


@pytest.mark.parametrize(("is_userspace", "is_active"), [(False, True), (True, False)])
def test_a_member_that_dials_over_tailscale_needs_no_public_address(is_userspace, is_active):
    mac = {"belongs": True, "public_address": None, "tailscale_address": "100.64.0.7"}
    assert made({**HOSTS, "mac": {**mac, "userspace_tailscale": is_userspace}}).has_firewall is is_active


@pytest.mark.parametrize(
    ("seen", "why"),
    [
        ({"init": "none"}, "close the ports at its provider"),
        ({"firewall": None}, "install the package nftables"),
        ({"firewall": True}, None),
    ],
)
def test_a_missing_firewall_has_a_reason(seen, why):
    message = getattr(_pending.missing_firewall(made(**seen)), "reason", None)
    assert message is None if why is None else why in message


def test_removed_firewall_rules_are_reported():
    running = {"pid": 7, "generation": made().generation["generation"]}
    assert "were removed" in _pending.missing_firewall(made(running=running)).reason
    assert _pending.missing_firewall(made(running=running, firewall=True)) is None


def test_a_new_firewall_only_stays_if_all_nodes_are_connected():
    generation = made().generation["generation"]
    nodes = {name: made(running={"pid": 7, "generation": generation}) for name in ("a", "b")}
    assert confirmed(nodes, ["a", "b"]) == {"a": generation, "b": generation}
    assert confirmed(nodes, ["a"]) == {}
    # The new firewall is only active if the node runs with this generation.
    nodes["b"] = made(running={"pid": None, "generation": None})
    assert confirmed(nodes, ["a"]) == {"a": generation}


@pytest.mark.parametrize(("active", "stay"), [(False, False), (True, True)])
def test_rules_of_an_earlier_release_are_replaced_if_nft_rejects_them(active, stay):
    generation = made().generation
    digests = {**generation["target"]["files"], firewall.RULES_FILE: "those of an earlier release"}
    digests[original_command.PATH] = "saved"
    seen = {
        "running": {"pid": 7, "generation": generation["generation"]},
        "written": {"generation": generation["generation"], "files": digests, "unit": {}, "environment": {}},
        "files": {path: {"exists": True, "sha256": sha256, "mode": "0600"} for path, sha256 in digests.items()},
    }
    desired = made(firewall=active, **seen)
    assert desired.files_are_current is stay
    assert _pending.requested_changes(desired) == []


def test_the_port_comes_first_in_each_rule():
    """From 1.1.2 on, nft rejects the other order with "conflicting transport layer protocols specified"."""
    rules = [line.split() for line in written(made())[firewall.RULES_FILE].splitlines() if "@armed" in line]
    assert len(rules) == 2 and all(line.index("dport") < line.index("@armed") for line in rules)


# Connects as a member and as a stranger, in a network namespace of its own.
TRIED = """
import shutil, socket, subprocess, sys, time
from ansible_collections.ringrift.p2p.plugins.module_utils._node import firewall

firewall.NFT = shutil.which("nft")

def run(*words):
    subprocess.run(words, check=True)

def opens(source, port):
    try:
        socket.create_connection(("203.0.113.5", port), 0.5, (source, 0)).close()
        return True
    except OSError:
        return False

listening = [socket.create_server(("203.0.113.5", port)) for port in (8770, 22)]
before = opens("203.0.113.9", 8770)
run("nft", "-f", sys.argv[1])
told = [opens("203.0.113.5", 8770), opens("203.0.113.9", 8770), opens("203.0.113.9", 22)]
told.append(firewall.is_active())
firewall.activate(1)
time.sleep(1.5)
told += [firewall.is_active(), opens("203.0.113.9", 8770)]
firewall.activate()
told += [firewall.is_active(), opens("203.0.113.9", 8770)]
run("nft", "-f", sys.argv[2])
run("nft", "-f", sys.argv[2])
told.append(opens("203.0.113.9", 8770))
run("nft", "-f", sys.argv[1])
# After the end of its trial and without its files, the firewall can't come back.
firewall.activate(1)
time.sleep(1.5)
firewall.apply_changed_files([firewall.RULES_FILE])
firewall.activate()
print(before, *told, opens("203.0.113.9", 8770))
"""

# Changes the files of loaded rules.
FOLLOWED = """
import os, shutil, subprocess, sys
from ansible_collections.ringrift.p2p.plugins.module_utils._node import firewall

firewall.NFT = shutil.which("nft")
firewall.RULES_FILE, firewall.MEMBERS_FILE, wider, wrong = sys.argv[1:]
firewall.TRIAL_FILE = f"{firewall.RULES_FILE}-trial"
paths = [firewall.RULES_FILE, firewall.MEMBERS_FILE]
try:
    firewall.activate()
except OSError:
    print("not loaded")
subprocess.run([firewall.NFT, "-f", firewall.RULES_FILE], check=True)
firewall.activate()
os.replace(wider, firewall.MEMBERS_FILE)
print(firewall.apply_changed_files(paths), firewall.apply_changed_files(paths))
shown = subprocess.run([firewall.NFT, "list", "table", *firewall.TABLE.split()], capture_output=True, text=True).stdout
print(*sorted(map(str, firewall._parse_networks(shown))))
os.replace(wrong, firewall.RULES_FILE)
print("conflicting" in firewall.apply_changed_files(paths))
"""


@pytest.mark.skipif(not shutil.which("nft"), reason="there is no nft")
def test_the_kernel_only_allows_members_and_new_members(tmp_path):
    joined = {**HOSTS, "new": {"belongs": True, "public_address": "203.0.113.9"}}
    places = {name: tmp_path / name for name in ("rules", "members", "more")}
    # The rules always allow loopback, which is the network in this test, so this is removed.
    rules = (
        written(made())[firewall.RULES_FILE]
        .replace(firewall.MEMBERS_FILE, str(places["members"]))
        .replace('"lo", ', "")
    )
    places["rules"].write_text(rules, encoding="utf-8")
    places["members"].write_text(written(made())[firewall.MEMBERS_FILE], encoding="utf-8")
    places["more"].write_text(written(made(joined))[firewall.MEMBERS_FILE], encoding="utf-8")
    addresses = " && ".join(f"ip address add {address} dev lo" for address in ("203.0.113.5/32", "203.0.113.9/32"))
    done = subprocess.run(
        ["unshare", "--net", "sh", "-c", f'ip link set lo up && {addresses} && exec "$@"', "sh"]
        + [sys.executable, "-c", TRIED, str(places["rules"]), str(places["more"])],
        env=dict(os.environ, PYTHONPATH=os.pathsep.join(sys.path)),
        capture_output=True,
        text=True,
        check=False,
    )
    # Without rules; a member, a stranger, and SSH; after the trial; confirmed; a new member; removed.
    expected = ["True", "True False True", "True", "False True", "True False", "True", "True"]
    assert done.stdout.split() == " ".join(expected).split(), done.stderr


@pytest.mark.skipif(not shutil.which("nft"), reason="there is no nft")
def test_loaded_rules_accept_new_members_and_errors_of_nft_are_reported(tmp_path):
    """nft before 0.9.9 rejects a network together with one of its addresses."""
    places = {name: tmp_path / name for name in ("rules", "members", "wider", "wrong")}
    texts = {
        "rules": written(made())[firewall.RULES_FILE].replace(firewall.MEMBERS_FILE, str(places["members"])),
        "members": written(made())[firewall.MEMBERS_FILE],
        "wider": written(made(given=["203.0.113.0/24"]))[firewall.MEMBERS_FILE],
        "wrong": f"add rule {firewall.TABLE} input udp dport 1 tcp dport 1\n",
    }
    for name, text in texts.items():
        places[name].write_text(text, encoding="utf-8")
    done = subprocess.run(
        ["unshare", "--net", sys.executable, "-c", FOLLOWED, *map(str, places.values())],
        env=dict(os.environ, PYTHONPATH=os.pathsep.join(sys.path)),
        capture_output=True,
        text=True,
        check=False,
    )
    members = "100.64.0.5/32 2001:db8::6/128 203.0.113.0/24"
    assert done.stdout.splitlines() == ["not loaded", "None None", members, "True"], done.stderr


# Prints the state of the rules after each start of the service.
RELOADED = """
import os, shutil, subprocess, sys, time
from ansible_collections.ringrift.p2p.plugins.module_utils._node import firewall

firewall.NFT = shutil.which("nft")
folder, load_command = sys.argv[1:]
for name in ("RULES_FILE", "MEMBERS_FILE", "TRIAL_FILE"):
    setattr(firewall, name, getattr(firewall, name).replace("/etc/ringrift", folder))

def start(case):
    subprocess.run([firewall.NFT, "-f", firewall.RULES_FILE], check=True)
    assert firewall.is_active()
    print(case, "expires" if "expires" in firewall._list_activation_set() else "stays")

def rewrite_while_stopped(path):
    subprocess.run([firewall.NFT, "delete", "table", *firewall.TABLE.split()], check=True)
    assert firewall.apply_changed_files([path]) is None

firewall.apply_changed_files([firewall.RULES_FILE])
start("new")
firewall.activate(1)
time.sleep(1.1)
start("expired")
firewall.activate()
start("confirmed")
firewall.activate(60)
start("confirmed earlier")
rewrite_while_stopped(firewall.RULES_FILE)
start("confirmed, then rewritten")
# Earlier releases have no trial file.
os.unlink(firewall.TRIAL_FILE)
firewall.apply_changed_files([firewall.RULES_FILE])
start("active, then rewritten")
rewrite_while_stopped(firewall.MEMBERS_FILE)
start("new member")
rewrite_while_stopped(firewall.RULES_FILE)
start("on trial")
print(firewall.apply_changed_files([firewall.RULES_FILE]))
subprocess.run(load_command, shell=True, check=True)
start("loaded by hand")
os.unlink(firewall.RULES_FILE)
firewall.apply_changed_files([firewall.RULES_FILE])
print(*os.listdir(folder))
"""


@pytest.mark.skipif(not shutil.which("nft"), reason="there is no nft")
def test_a_start_does_not_make_unconfirmed_rules_permanent(tmp_path):
    def local(text):
        return text.replace("/etc/ringrift", str(tmp_path))

    for path in (firewall.RULES_FILE, firewall.MEMBERS_FILE):
        (tmp_path / os.path.basename(path)).write_text(local(written(made())[path]), encoding="utf-8")
    done = subprocess.run(
        ["unshare", "--net", sys.executable, "-c", RELOADED, str(tmp_path), local(_firewall.LOAD_COMMAND)],
        env=dict(os.environ, PYTHONPATH=os.pathsep.join(sys.path)),
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.stdout.splitlines() == [
        "new expires",
        "expired expires",
        "confirmed stays",
        "confirmed earlier stays",
        "confirmed, then rewritten stays",
        "active, then rewritten stays",
        "new member stays",
        "on trial expires",
        "None",
        "loaded by hand stays",
        "firewall-members.nft",
    ], done.stderr
