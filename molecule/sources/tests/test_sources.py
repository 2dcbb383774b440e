# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The next revision comes to checkouts and releases alike, the one before comes back, and what speaks against one is
told before any restart.
"""

from __future__ import annotations

import concurrent.futures
import contextlib
import hashlib
import itertools
import json
import os
import subprocess
import sys

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))

import containers
import topology

import inventory

RELEASED, CONTAINER = "vultr-a100-40gb", "runpod-a100-1"
BUSY = "nebius-l40s-1"
CHECKOUTS = [name for name in os.environ["LAB_NODES"].split() if name not in (RELEASED, CONTAINER)]
VOTERS = [name for name in CHECKOUTS if name != BUSY]
NODES = [*CHECKOUTS, RELEASED, CONTAINER]
PATHS = {name: node.path for name, node in topology.nodes(topology.load()).items()}
REPOSITORY = os.path.join(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"], "repository")
SCRIPT = "scripts/p2p_orchestrator.py"
# With a soak, a voter only gets a commit that a worker has tried.
VOTERS_FIRST = "--extra-vars=p2p_soak=0"


def _playbook(name, *words, **variables):
    command = [
        "ansible-playbook",
        os.path.join(inventory.ROOT, "playbooks", name),
        f"--inventory={inventory.FOLDER}/p2p.yml",
        *words,
        "--extra-vars",
        json.dumps(variables),
    ]
    return subprocess.run(command, cwd=inventory.ROOT, capture_output=True, text=True, check=False)


def _revision(name):
    command = ["git", "-C", REPOSITORY, "rev-parse", name + "^{commit}"]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


def _running(name):
    """(number of the process, folder it runs in) of a node's only orchestrator."""
    (pid,) = containers.execute(name, "pgrep", "-f", "^[^ ]*python3? scripts/p2p_orchestrator.py ").split()
    owner, group = containers.execute(name, "stat", "-c", "%u %g", f"/proc/{pid}").split()
    # The container's root may not look into processes of others.
    return pid, containers.execute(
        name, "setpriv", f"--reuid={owner}", f"--regid={group}", "--clear-groups", "readlink", f"/proc/{pid}/cwd"
    ).strip()


def _current(name):
    return containers.execute(name, "readlink", f"{PATHS[name]}/current").strip()


def _release(name):
    """RELEASE.json of what a node runs; link and process have to agree."""
    assert _running(name)[1] == f"{PATHS[name]}/{_current(name)}"
    return json.loads(containers.execute(name, "cat", f"{PATHS[name]}/current/RELEASE.json"))


def _releases(name):
    return set(containers.execute(name, "ls", f"{PATHS[name]}/releases").split())


def _checked_out(name):
    """The revision and the branch of a node's checkout, asked by its owner."""
    owner = containers.execute(name, "stat", "-c", "%U", PATHS[name]).strip()
    words = ("git", "-C", PATHS[name], "log", "-1", "--format=%H %D")
    revision, _pointer, _arrow, branch = containers.execute(name, "runuser", "-u", owner, "--", *words).split()[:4]
    return revision, branch.strip(",")


def _state(name):
    """What a run that is refused leaves as it is."""
    folder = "current" if name in (RELEASED, CONTAINER) else "."
    return _running(name), containers.execute(name, "sha256sum", f"{PATHS[name]}/{folder}/{SCRIPT}")


# Notes each moment at which the orchestrator's port is closed.
WATCH = """
import os, socket, time
while not os.path.exists("/run/watched"):
    with socket.socket() as asking:
        if asking.connect_ex(("127.0.0.1", 8770)):
            print(time.time(), flush=True)
    time.sleep(0.1)
"""


@contextlib.contextmanager
def _watched():
    """{voter: [when it was down]}, filled at the end."""
    moments = {}
    for name in VOTERS:
        containers.execute(name, "rm", "-f", "/run/watched")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        watching = {name: pool.submit(containers.execute, name, "python3", "-c", WATCH, timeout=900) for name in VOTERS}
        try:
            yield moments
        finally:
            for name in VOTERS:
                containers.execute(name, "touch", "/run/watched")
    moments.update({name: [float(line) for line in done.result().split()] for name, done in watching.items()})


def _never_two(moments):
    pairs = itertools.combinations(moments.values(), 2)
    return not any(abs(one - other) < 0.2 for first, second in pairs for one in first for other in second)


def test_nodes_run_the_checkout_that_they_had_or_the_release_beside_it():
    for name in CHECKOUTS:
        assert _running(name)[1] == PATHS[name]
        assert _checked_out(name) == (_revision("one"), "main")
    told = {name: _release(name) for name in (RELEASED, CONTAINER)}
    assert [told[name].get("revision") for name in told] == [_revision("one"), None]
    # Named by their content, wherever it comes from.
    assert len({told[name]["release"] for name in told}) == 1
    for name in told:
        assert (
            containers.execute(name, "readlink", f"{PATHS[name]}/current/config/distributed_hosts.yaml").strip()
            == "../../../config/distributed_hosts.yaml"
        )
        with open(os.path.join(topology.ROOT, "tests/fixtures/fieldlike/ai_service", SCRIPT), "rb") as stream:
            assert (
                containers.execute(name, "sha256sum", f"{PATHS[name]}/{SCRIPT}").split()[0]
                == hashlib.sha256(stream.read()).hexdigest()
            )


def test_what_speaks_against_a_revision_is_told_before_any_restart():
    requiring, edited = VOTERS[:2]
    for name, folder in ((edited, "."), (RELEASED, "current")):
        file = f"{PATHS[name]}/{folder}/{SCRIPT}"
        containers.execute(name, "sh", "-c", f"cp -p {file} /root/kept && echo '# by hand' >>{file}")
    asked = [requiring, edited, RELEASED]
    before = {name: _state(name) for name in asked}
    revisions = {requiring: "missing-package", edited: "two", RELEASED: "two"}
    done = _playbook(
        "update.yml",
        "--limit=" + ",".join(asked),
        VOTERS_FIRST,
        orchestrator_revision=f"{{{{ {revisions}[inventory_hostname] }}}}",
    )
    assert done.returncode != 0
    said = " ".join(done.stdout.split())
    for part in (
        "its code can't be updated: it lacks packages: "
        "not-installed-there is missing (requirements.txt:2: not-installed-there>=1.2)",
        f"has local changes (ai-service/{SCRIPT})",
        f"{RELEASED} is skipped: tracked files below {PATHS[RELEASED]}/current are changed on the node",
    ):
        assert part in said, done.stdout[-6000:]
    assert {name: _state(name) for name in asked} == before
    for name, folder in ((edited, "."), (RELEASED, "current")):
        containers.execute(name, "mv", "/root/kept", f"{PATHS[name]}/{folder}/{SCRIPT}")


def test_a_revision_that_does_not_start_is_taken_back():
    name = VOTERS[0]
    done = _playbook("update.yml", f"--limit={name}", VOTERS_FIRST, orchestrator_revision="missing-import")
    assert done.returncode != 0
    assert "not_installed_here" in done.stdout, done.stdout[-6000:]
    assert _checked_out(name) == (_revision("one"), "main") and _running(name)[1] == PATHS[name]


def test_one_run_brings_the_next_revision_to_all_and_a_rollback_the_one_before():
    one, two = _revision("one"), _revision("main")
    jobs = containers.execute(BUSY, "pgrep", "-f", "ringrift-.*_jobs")
    before = _release(RELEASED)["release"], _running(CONTAINER)
    with _watched() as moments:
        done = _playbook("update.yml", orchestrator_revision="main")
    assert done.returncode == 0, done.stdout[-6000:]
    assert {name: _checked_out(name) for name in CHECKOUTS} == dict.fromkeys(CHECKOUTS, (two, "main"))
    assert _release(RELEASED)["revision"] == two
    assert _releases(RELEASED) >= {_release(RELEASED)["release"], before[0]}
    assert _running(CONTAINER) == before[1]
    assert all(moments.values()) and _never_two(moments), moments

    with _watched() as moments:
        done = _playbook("rollback.yml", f"--limit=!{CONTAINER}")
    assert done.returncode == 0, done.stdout[-6000:]
    assert {name: _checked_out(name) for name in CHECKOUTS} == dict.fromkeys(CHECKOUTS, (one, "main"))
    assert _release(RELEASED)["release"] == before[0] and _running(CONTAINER) == before[1]
    assert all(moments.values()) and _never_two(moments), moments
    assert containers.execute(BUSY, "pgrep", "-f", "ringrift-.*_jobs") == jobs
