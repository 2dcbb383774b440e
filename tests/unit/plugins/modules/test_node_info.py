# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module as a real process, with a fake orchestrator beside it."""

from __future__ import annotations

import hashlib
import json
import os
import pathlib
import socket
import subprocess
import sys
import time
import typing as t

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import process
from ansible_collections.ringrift.p2p.tests.support.ansible_run import module_environment
from ansible_collections.ringrift.p2p.tests.support.ports import LIMIT, free_ports
from ansible_collections.ringrift.p2p.tests.unit import controller_code
from ansible_collections.ringrift.p2p.tests.unit.isolation import isolated

SECRET = "the-clusters-own-token"
ORCHESTRATOR = """\
import http.server, json, sys, time
BOOTSTRAP_SEEDS: list = ["100.64.0.11:8770"]
port, seeds = int(sys.argv[sys.argv.index("--port") + 1]), list(BOOTSTRAP_SEEDS)
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        beats = {"b": {"last_heartbeat": time.time(), "status": "alive"}}
        body = {"node_id": "a", "role": "leader", "leader_id": "a", "timestamp": time.time(), "peers": beats}
        body.update({"voter_node_ids": ["a"], "self": {}})
        data = json.dumps(body).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)
    def log_message(self, *arguments):
        pass
http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler).serve_forever()
"""


class Node(t.NamedTuple):
    """A running fake orchestrator: its folder, port and process."""

    folder: pathlib.Path
    port: int
    process: subprocess.Popen[bytes]


def run(
    parameters: dict[str, t.Any], interpreter: str = sys.executable, before: t.Sequence[str] = ()
) -> dict[str, t.Any]:
    """Runs the module in its own process. The service has another name, because other tests may use the usual one."""
    done = subprocess.run(
        [*before, interpreter, "-m", "ansible_collections.ringrift.p2p.plugins.modules.node_info"],
        check=False,
        capture_output=True,
        env=module_environment(),
        input=json.dumps({"ANSIBLE_MODULE_ARGS": {"service": "of-this-test", **parameters}}).encode(),
        timeout=LIMIT,
    )
    assert done.stdout, done.stderr.decode()
    return json.loads(done.stdout)


@pytest.fixture(name="node", scope="module")
def fixture_node(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Node]:
    folder = tmp_path_factory.mktemp("node") / "ringrift" / "ai-service"
    (folder / "scripts").mkdir(parents=True)
    (folder / "config").mkdir()
    (folder / "scripts/p2p_orchestrator.py").write_text(ORCHESTRATOR)
    (folder / "config/distributed_hosts.yaml").write_text("hosts: {}\n")
    # Of PyTorch, only this file is read.
    (folder / "lib/torch").mkdir(parents=True)
    (folder / "lib/torch/version.py").write_text("__version__ = '2.9.1+cpu'\ncuda = None\n")
    (folder / ".env.local").write_text(f"# copied\nRINGRIFT_IS_COORDINATOR=true\nAPI_KEY={SECRET[::-1]}\n")
    port = free_ports(1)[0]
    environment = {
        "PATH": os.environ["PATH"],
        "RINGRIFT_CLUSTER_AUTH_TOKEN": SECRET,
        "RINGRIFT_P2P_GENERATION": "g1",
        "RINGRIFT_NODE_ID": "other",
        "RINGRIFT_P2P_AUTO_UPDATE": "true",
        "PYTHONPATH": str(folder / "lib"),
    }
    process = subprocess.Popen(
        [
            sys.executable,
            "scripts/p2p_orchestrator.py",
            "--node-id",
            "a",
            "--port",
            str(port),
            "--peers",
            "203.0.113.4",
            "--auth-token",
            SECRET,
        ],
        cwd=folder,
        env=environment,
    )
    deadline = time.monotonic() + LIMIT
    while time.monotonic() < deadline:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                break
        time.sleep(0.05)
    yield Node(folder, port, process)
    process.kill()
    process.wait()


def digest(folder: pathlib.Path) -> dict[str, str]:
    return {
        str(path): hashlib.sha256(path.read_bytes()).hexdigest() + str(path.stat().st_mtime_ns)
        for path in folder.rglob("*")
        if path.is_file()
    }


def test_all_probes_observe_a_running_node_and_change_nothing(node: Node) -> None:
    before = digest(node.folder)
    own = f"127.0.0.1:{node.port}"
    result = run(
        {
            "node_id": "a",
            "path": str(node.folder.parent),
            "port": node.port,
            "window": 5,
            "expected": ["a", "b"],
            "candidates": [own],
            "files": [str(node.folder / ".env.local")],
            "token_file": "/nonexistent",
        }
    )
    assert result["changed"] is False and "failed" not in result
    seen = result["observation"]
    assert seen["errors"] == {} and controller_code.validate(seen, "a") == seen
    assert digest(node.folder) == before
    assert SECRET not in json.dumps(result) and SECRET[::-1] not in json.dumps(result)

    assert seen["running"]["pid"] == node.process.pid and seen["running"]["generation"] == "g1"
    assert seen["running"]["environment"]["RINGRIFT_NODE_ID"] == "other"
    assert [item["pid"] for item in seen["processes"] if item["cwd"] == str(node.folder)] == [node.process.pid]
    assert seen["identity"]["effective"] == "a" and [item["value"] for item in seen["identity"]["conflicts"]] == [
        "other"
    ]
    assert seen["orchestrator"]["path"] == str(node.folder) and seen["orchestrator"]["kind"] == "field"
    assert [item["command"] for item in seen["orchestrator"]["self_updating"]] == ["RINGRIFT_P2P_AUTO_UPDATE=true"]
    assert seen["orchestrator"]["imports"]["ok"] is True, seen["orchestrator"]
    assert seen["orchestrator"]["torch"] == {"version": "2.9.1+cpu", "cuda": None, "user_base": None, "user": None}
    assert seen["seeds"]["command_line"] == ["203.0.113.4"] and seen["seeds"]["effective"] == [
        "203.0.113.4:8770",
        "100.64.0.11:8770",
    ]
    assert [(item["line"], item["in_effect"]) for item in seen["seeds"]["literals"]] == [(2, True)]
    assert (
        seen["view"]["answers"]
        and seen["view"]["peers"]["b"]["moved"]
        and seen["health"]["node_id"] == "a"
        and seen["health_error"] is None
    )
    assert seen["candidates"][own]["health"] is True
    assert {"location": str(node.folder / ".env.local"), "line": 2, "value": "true", "effective": True} in seen[
        "coordinator_environment"
    ]
    assert seen["hosts_file"]["exists"] and seen["hosts_file"]["path"] == str(
        node.folder / "config/distributed_hosts.yaml"
    )
    assert seen["token"] == {"configured": True, "fingerprint": process.fingerprint(SECRET)}
    assert seen["files"][str(node.folder / ".env.local")]["exists"]
    assert seen["disk"]["free_bytes"] > 0
    assert any(item["kind"] == "process" and item["active"] for item in seen["start_mechanisms"])


def test_only_requested_probes_run(node: Node) -> None:
    seen = run({"node_id": "a", "port": node.port, "probes": ["view"], "_ansible_check_mode": True})["observation"]
    assert seen["view"]["answers"] and seen["health"]["node_id"] == "a"
    assert (seen["processes"], seen["locks"], seen["start_mechanisms"], seen["candidates"], seen["files"]) == (
        [],
        [],
        [],
        {},
        {},
    )


def test_file_names_that_are_not_utf8_are_no_problem(tmp_path: pathlib.Path) -> None:
    scripts = tmp_path / "ai-service/scripts"
    scripts.mkdir(parents=True)
    (scripts / "p2p_orchestrator.py").write_text("import os\n")
    with open(os.fsencode(scripts) + b"/\xff\xfe.py", "w", encoding="ascii") as stream:
        stream.write("BOOTSTRAP_SEEDS = ['203.0.113.9:8770']\nprint(BOOTSTRAP_SEEDS)\n")
    (tmp_path / "ai-service/.env").write_bytes(b"RINGRIFT_NOTE=\xff\nRINGRIFT_IS_COORDINATOR=true\n")
    parameters: dict[str, t.Any] = {"node_id": "a", "path": str(tmp_path / "ai-service"), "port": 1}
    parameters["probes"] = ["orchestrator", "seeds", "start_mechanisms", "coordinator_environment"]
    seen = run(parameters, before=isolated())
    checked = controller_code.validate(seen["observation"], "a")
    assert checked["errors"] == {} and checked["seeds"]["effective"] == ["203.0.113.9:8770"]
    assert len(checked["coordinator_environment"]) == 1


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files away, and reads what users may not")
def test_root_reads_a_users_files_with_the_users_rights(tmp_path: pathlib.Path) -> None:
    for folder in (tmp_path, *[one for one in tmp_path.parents if "pytest-" in str(one)]):
        folder.chmod(0o755)
    secret = tmp_path / "root-only"
    secret.write_text("RINGRIFT_IS_COORDINATOR=the-roots-own-words\nBOOTSTRAP_SEEDS = ['the-roots-own-words']\n")
    secret.chmod(0o600)
    tree = tmp_path / "ai-service"
    for folder in ("scripts", "logs", "config", "data/coordination"):
        (tree / folder).mkdir(parents=True)
    (tree / "scripts/p2p_orchestrator.py").write_text("import gone\n")
    links = ("logs/p2p_orchestrator.log", ".env.local", ".env", "config/distributed_hosts.yaml", "scripts/seeds.py")
    for name in (*links, "data/coordination/p2p_supervisor.json"):
        (tree / name).symlink_to(secret)
    for path in (tree, *tree.rglob("*")):
        os.chown(path, 12345, 12345, follow_symlinks=False)
    result = run({"node_id": "a", "path": str(tree), "port": 1, "files": [str(tree / name) for name in links]})
    assert "the-roots-own-words" not in json.dumps(result)
    assert hashlib.sha256(secret.read_bytes()).hexdigest() not in json.dumps(result)
    assert result["observation"]["orchestrator"]["path"] == str(tree)


def interpreters() -> list[str]:
    """The oldest and the newest Python of this machine that nodes may have with this ansible-core."""
    folders = os.environ.get("PATH", "").split(os.pathsep) + sorted(
        str(path) for path in pathlib.Path.home().glob(".pyenv/versions/*/bin")
    )

    def first(minors: t.Iterable[int]) -> str:
        paths = (f"{folder}/python3.{minor}" for minor in minors for folder in folders)
        # A shim of a version manager may exist without its version, and ansible-core refuses Pythons that it no longer
        # supports.
        return next(
            (
                path
                for path in paths
                if os.access(path, os.X_OK)
                and subprocess.run(
                    [path, "-c", "import ansible.module_utils.basic"],
                    capture_output=True,
                    env=module_environment(),
                    check=False,
                ).returncode
                == 0
            ),
            sys.executable,
        )

    return sorted({first(range(10, 16)), first(range(15, 9, -1))})


@pytest.mark.parametrize("interpreter", interpreters())
def test_all_python_versions_give_the_same_observation(node: Node, interpreter: str) -> None:
    seen = run({"node_id": "a", "path": str(node.folder), "port": node.port, "venv_activate": ":"}, interpreter)[
        "observation"
    ]
    assert seen["errors"] == {} and seen["python"]["version"].startswith("3.")
    assert (
        seen["running"]["pid"] == node.process.pid
        and seen["view"]["answers"]
        and seen["seeds"]["effective"][0] == "203.0.113.4:8770"
    )


def test_all_wrong_parameters_are_reported_at_once() -> None:
    result = run({"node_id": " ", "port": 99999, "window": -1, "service": "a/b"})
    assert result["failed"] is True
    assert all(word in result["msg"] for word in ("node_id", "99999", "window", "service"))


def test_rarely_needed_modules_are_imported_on_demand() -> None:
    code = "import sys; from ansible_collections.ringrift.p2p.plugins.modules import node_info; print(*sys.modules)"
    done = subprocess.run(
        [sys.executable, "-c", code], capture_output=True, text=True, env=module_environment(), check=True
    )
    heavy = ("_release.seed_literals", "_release.requirements", "_starts.watchdog_detection", "_locks.cleaning")
    loaded = {name.partition(".module_utils.")[2] or name for name in done.stdout.split()}
    assert loaded.isdisjoint({*heavy, "xmlrpc.client"})
