# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the report asks for, after the repair."""

from __future__ import annotations

import glob
import json
import os
import re
import subprocess
import sys
import tarfile
import time

INSTANCE = os.environ.get("RINGRIFT_LAB", "")
TAILSCALE = f"100.64.{INSTANCE or 0}."
LAB = [sys.executable, os.environ["LAB"]]
TEMPORARY = (
    "p2p.log",
    "p2p_supervisor.log",
    "p2p_watchdog.log",
    "p2p_status.json",
    "p2p_tunnel_info.json",
    "p2p_status_report_20260123.txt",
)


def _state():
    return json.loads(
        subprocess.run([*LAB, "status", "--wait", "22", "--json"], check=True, capture_output=True, text=True).stdout
    )


def _node(name, *command):
    return subprocess.run(
        ["docker", "exec", f"ringrift-lab{INSTANCE}-{name}", *command], check=True, capture_output=True, text=True
    ).stdout


def test_all_nodes_are_connected_under_one_leader():
    state = _state()
    assert state["connected"] == 22
    assert state["missing"] == []
    assert state["leader_agreed"]
    assert state["quorum"]["alive"] == 5
    assert state["quorum"]["ok"]


def _ask(name, path):
    program = (
        "import sys, urllib.request; "
        "print(urllib.request.urlopen('http://127.0.0.1:8770' + sys.argv[1], timeout=5).read().decode())"
    )
    return json.loads(_node(name, "python3", "-c", program, path))


def test_all_nodes_are_connected_by_a_count_that_shares_nothing_with_the_collection():
    names = set(_state()["nodes"])
    assert len(names) == 22
    said = {name: _ask(name, "/health") for name in names}
    assert {name: answer["node_id"] for name, answer in said.items()} == {name: name for name in names}
    (leader,) = {answer["leader_id"] for answer in said.values()}
    assert [name for name, answer in said.items() if answer["role"] == "leader"] == [leader]

    def heard():
        status = _ask(leader, "/status")
        return {name: (status.get("all_peers") or status["peers"])[name]["last_heartbeat"] for name in names - {leader}}

    first = heard()
    time.sleep(12)
    second = heard()
    assert [name for name in first if not second[name] > first[name]] == []


def test_one_run_brought_all_nodes_in():
    """The first report since the lab was broken; the latest is that of the second run, which found nothing to do."""
    project, lab = os.environ["MOLECULE_PROJECT_DIRECTORY"], f".work/lab{INSTANCE}"
    broken = os.path.getmtime(os.path.join(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"], "before.json"))
    reports = sorted(glob.glob(os.path.join(project, lab, "reports", "2*", "report.json")))
    first, *others = [path for path in reports if os.path.getmtime(path) > broken]
    with open(first, encoding="utf-8") as stream:
        report = json.load(stream)
    assert (report["before"]["connected"], report["after"]["connected"]) == (13, 22)
    assert report["before"]["expected"] == report["after"]["expected"] == 22
    assert report["after"]["quorum"]["ok"] and report["reached"]
    assert len(others) == 1
    with open(others[0], encoding="utf-8") as stream:
        again = json.load(stream)
    assert again["before"]["connected"] == 22 and not again["changes"]


def test_what_the_repair_destroyed_is_kept_without_the_clusters_token():
    project, lab = os.environ["MOLECULE_PROJECT_DIRECTORY"], f".work/lab{INSTANCE}"
    broken = os.path.getmtime(os.path.join(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"], "before.json"))
    reports = sorted(glob.glob(os.path.join(project, lab, "reports", "2*", "report.json")))
    first = next(path for path in reports if os.path.getmtime(path) > broken)
    with open(first, encoding="utf-8") as stream:
        kept = json.load(stream)["evidence"]
    # All nodes at once on one machine: a few may be too slow, and then the report says so.
    slow = [name for name, item in kept.items() if "no complete response within" in str(item["missing"])]
    assert len(kept) >= 9 and [name for name, item in kept.items() if not item["file"]] == slow != list(kept)
    for name, item in ((name, item) for name, item in kept.items() if item["file"]):
        _holds_evidence_without_the_token(os.path.dirname(first), name, item)


def _holds_evidence_without_the_token(folder, name, item):
    archive = os.path.join(folder, item["file"])
    assert os.stat(archive).st_mode & 0o777 == 0o600 and os.path.getsize(archive) == item["bytes"] < 5_000_000
    token = os.environ["LAB_FIELD_TOKEN"].encode()
    with tarfile.open(archive) as tar:
        texts = {member.name: tar.extractfile(member).read() for member in tar}
    assert f"{name}/processes.json" in texts and f"{name}/MANIFEST.txt" in texts
    assert [text for text in texts.values() if token in text] == []


def test_with_a_limit_no_other_node_is_touched(tmp_path):
    before, after = str(tmp_path / "before.json"), str(tmp_path / "after.json")
    conf, kept = "/etc/ringrift/p2p.conf", "/root/kept.conf"
    # An edit alone would wait for the next start of a connected node, but wide permissions do not.
    for name in ("vast-30274241", "lambda-gh200-9"):
        _node(name, "sh", "-c", f"cp -p {conf} {kept} && echo '# by hand' >>{conf} && chmod 0644 {conf}")
    try:
        subprocess.run([*LAB, "snapshot", before], check=True, capture_output=True)
        project = os.environ["MOLECULE_PROJECT_DIRECTORY"]
        run = _stabilize(
            os.path.join(project, "playbooks", "stabilize.yml"), tmp_path / "reports", words=["--limit=vast"]
        )
        compared = subprocess.run(
            [*LAB, "snapshot", after, "--against", before], check=False, capture_output=True, text=True
        )
    finally:
        _node("lambda-gh200-9", "mv", kept, conf)
        _node("vast-30274241", "rm", kept)
    touched = {line.partition(":")[0] for line in compared.stdout.splitlines() if ":" in line}
    assert run.returncode == 0 and touched == {"vast-30274241"}, (compared.stdout, run.stdout[-4000:])


def test_stale_locks_are_gone_and_what_lay_beside_them_is_not():
    files = _node("lambda-gh200-11", "ls", "/tmp").split()
    assert "p2p_orchestrator.lock" not in files
    assert set(TEMPORARY) <= set(files)
    assert "ringrift_lambda-gh200-11.heartbeat" in files
    for name in ("lambda-gh200-2", "lambda-gh200-5"):
        claim = json.loads(_node(name, "cat", "/home/ubuntu/ringrift/ai-service/data/coordination/p2p_supervisor.json"))
        assert "p2p_orchestrator.py" in _node(name, "cat", f"/proc/{claim['pid']}/cmdline")


def test_process_that_had_the_recycled_number_lives_on():
    assert _node("lambda-gh200-5", "systemctl", "is-active", "thermal-log.service").strip() == "active"


def test_gpu_nodes_are_trained_on_again():
    hosts = _node("nebius-l40s-1", "cat", "/home/ubuntu/ringrift/ai-service/config/distributed_hosts.yaml")
    entry = hosts.partition("  nebius-l40s-1:\n")[2].partition("\n\n")[0]
    assert "role: gpu_training_primary" in entry
    assert "training_enabled: true" in entry
    assert _node("nebius-l40s-1", "pgrep", "-f", "ringrift-selfplay_jobs")


def test_the_hung_orchestrator_was_replaced_by_one_under_the_keeper():
    assert _ask("lambda-gh200-11", "/health")["healthy"]
    assert "/etc/ringrift/keeper" in _node("lambda-gh200-11", "systemctl", "show", "-p", "ExecStart", "ringrift-p2p")


def test_nodes_that_reached_no_seed_start_with_tailscale_seeds():
    """The containers only had the built-in seeds, and the others only public ones."""
    for name in ("vast-30274241", "vast-29128352", "lambda-gh200-8", "lambda-gh200-9"):
        words = _node(name, "pgrep", "-oaf", "^[^ ]*python3? scripts/p2p_orchestrator.py").split()
        # If an option is given twice, the later one counts.
        peers = dict(zip(words, words[1:]))["--peers"].split(",")
        assert all(address.startswith(TAILSCALE) for address in peers), peers


def test_rented_containers_come_back_after_a_restart():
    subprocess.run([*LAB, "restart", "vast-30274241"], check=True, capture_output=True)
    assert _state()["nodes"]["vast-30274241"]["connected"]


def _stabilize(playbook, reports, environment=None, folder=None, words=()):
    inventory = os.path.join(
        os.environ["MOLECULE_PROJECT_DIRECTORY"], ".work", f"lab{INSTANCE}", "inventory", "p2p.yml"
    )
    run = subprocess.run(
        ["ansible-playbook", playbook, "--inventory", inventory, "-e", f"p2p_reports_directory={reports}", *words],
        check=False,
        capture_output=True,
        text=True,
        env=environment,
        cwd=folder,
    )
    # Molecule has everything that it starts write in colour.
    run.stdout = re.sub(r"\x1b\[[0-9;]*m", "", run.stdout)
    return run


def test_the_built_collection_works_alone(tmp_path):
    project = os.environ["MOLECULE_PROJECT_DIRECTORY"]
    configuration = tmp_path / "ansible.cfg"
    configuration.write_text("[defaults]\n", encoding="utf-8")
    environment = {
        **os.environ,
        "ANSIBLE_CONFIG": str(configuration),
        "ANSIBLE_COLLECTIONS_PATH": str(tmp_path),
        "ANSIBLE_FORKS": "25",
        "ANSIBLE_PIPELINING": "true",
        "ANSIBLE_CALLBACKS_ENABLED": "ringrift.p2p.report",
    }
    subprocess.run(
        ["ansible-galaxy", "collection", "build", "--output-path", str(tmp_path), project],
        check=True,
        capture_output=True,
        env=environment,
    )
    archive = next(tmp_path.glob("ringrift-p2p-*.tar.gz"))
    install = ["ansible-galaxy", "collection", "install", "--offline", "-p", str(tmp_path), str(archive)]
    subprocess.run(install, check=True, capture_output=True, env=environment)
    run = _stabilize("ringrift.p2p.stabilize", tmp_path / "reports", environment, tmp_path)
    assert run.returncode == 0, run.stdout[-4000:] + run.stderr[-2000:]
    changed = re.findall(r"^(\S+)\s+: ok=\d+\s+changed=(\d+)", run.stdout, re.MULTILINE)
    assert len(changed) >= 22 and {count for _host, count in changed} == {"0"}
    with open(tmp_path / "reports" / "latest" / "report.json", encoding="utf-8") as stream:
        findings = json.load(stream)["after"]["findings"]
    # Healthy nodes have kept their original startup, so only the repaired ones are protected.
    unprotected = {item["node"] for item in findings if item["code"] == "UNPROTECTED"}
    assert "hetzner-cpu2" in unprotected and unprotected.isdisjoint({"lambda-gh200-2", "vast-30274241"})
    found = [item for item in findings if item["code"] != "UNPROTECTED"]
    # Findings that wait for a node's next start, or that need no action, are informational. The verdict omits them.
    notes = ("SEEDS_NOT_LASTING", "LEADER_WITHOUT_STANDBY", "REMOTE_HEALER")
    uncounted = [item for item in found if "at its next start" in item["remedy"] or item["code"] in notes]
    assert [item for item in uncounted if item["severity"] != "info"] == []
    counted = [item for item in found if item not in uncounted]
    # The lab's own hosts file has a minor contradiction. A machine that is busy with other labs may block event loops.
    assert [item for item in counted if item["severity"] != "low" and item["code"] != "LOOP_BLOCKED"] == []
    assert f"The cluster is healthy, with {len(counted)} minor finding" in run.stdout, run.stdout[-4000:]


def test_machines_that_are_gone_are_named_and_do_not_stop_the_others(tmp_path):
    worker, voter, damaged = "nebius-h100-1", "hetzner-cpu2", "hetzner-cpu3"
    gone = (worker, voter)
    containers = [f"ringrift-lab{INSTANCE}-{name}" for name in gone]
    subprocess.run(["docker", "stop", *containers], check=True, capture_output=True)
    _node(damaged, "systemctl", "stop", "ringrift-p2p")
    try:
        run = _stabilize(os.path.join(os.environ["MOLECULE_PROJECT_DIRECTORY"], "playbooks", "stabilize.yml"), tmp_path)
    finally:
        subprocess.run([*LAB, "restart", *gone], check=True, capture_output=True)
    assert run.returncode != 0
    with open(tmp_path / "latest" / "report.json", encoding="utf-8") as stream:
        report = json.load(stream)
    assert not report["reached"]
    for name in gone:
        assert [item for item in report["problems"] if name in item]
        assert "UNREACHABLE" in report["after"]["nodes"][name]["findings"]
    assert list(report["changes"]) == [damaged]
    _holds_evidence_without_the_token(tmp_path / "latest", damaged, report["evidence"][damaged])
    assert report["before"]["connected"] == 19 and report["after"]["connected"] == 20
    assert report["after"]["quorum"]["alive"] == 4
    subprocess.run([*LAB, "status", "--wait", "22"], check=True, capture_output=True)
