# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A local user's process on the orchestrator's port gets no token, and its command is not saved for another user."""

from __future__ import annotations

import contextlib
import os
import pathlib
import subprocess
import tempfile

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import http
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._node import procfs, secrets
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import probe_runner
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import discovery, tokens
from ansible_collections.ringrift.p2p.tests.support.host_tree import planted
from ansible_collections.ringrift.p2p.tests.unit.isolation import as_user

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="acts as other users, which only root can")
USER, OTHER_USER, PORT, TOKEN = 61001, 61002, 28791, "the-token-of-the-cluster"
OTHERWISE = {"python": "python3", "script": "scripts/p2p_orchestrator.py", "arguments": ["--usual"], "directory": "/"}
# It demands a token for every request except `/health`, and prints those that it gets.
SERVER = """
import http.server, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.headers["Authorization"]:
            print(self.headers["Authorization"], flush=True)
        self.send_response(200 if self.path == "/health" else 404 if self.headers["Authorization"] else 401)
        self.end_headers()
        self.wfile.write(b'{"node_id": "a", "healthy": true, "role": "follower"}')
    do_POST = do_GET
server = http.server.HTTPServer(("127.0.0.1", int(sys.argv[2])), Handler)
print("listening", flush=True)
server.serve_forever()
"""


@pytest.fixture
def folder(monkeypatch):
    """A folder that every user can enter, with a token file that only root can read."""
    with tempfile.TemporaryDirectory() as name:
        path = pathlib.Path(name)
        path.chmod(0o755)
        (path / "p2p_orchestrator.py").write_text(SERVER)
        (path / "token").write_text(TOKEN)
        (path / "token").chmod(0o600)
        monkeypatch.setattr(secrets, "TOKEN_FILES", [str(path / "token")])
        yield path


@contextlib.contextmanager
def listening(folder, groups=(), **environment):
    """Run the server as USER. The list that this yields has the tokens that it got, once the block has ended."""
    argv, received = ["/usr/bin/python3", "p2p_orchestrator.py", "--port", str(PORT)], []
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL, "text": True}
    with subprocess.Popen(argv, cwd=folder, env=environment, preexec_fn=as_user(USER, groups), **pipes) as process:
        try:
            assert process.stdout.readline() == "listening\n"
            yield received
        finally:
            process.kill()
            received += process.stdout.read().splitlines()


@pytest.mark.parametrize(("owner", "is_sent"), [(0, False), (OTHER_USER, False), (USER, True)])
def test_the_stored_token_only_goes_to_a_user_who_can_read_it(folder, owner, is_sent):
    os.chown(folder / "token", owner, owner)
    with listening(folder) as received:
        assert bool(tokens.for_request(PORT, str(folder / "token"))) == is_sent
        assert http.get_json(f"127.0.0.1:{PORT}", "/status", 30)[0] == 401
    assert not received


@pytest.mark.parametrize(("owner", "is_sent"), [(0, False), (OTHER_USER, False), (USER, True)])
def test_a_check_does_not_read_a_file_for_the_process_that_names_it(folder, owner, is_sent):
    home = folder / "home"
    home.mkdir(mode=0o700)
    (home / "private").write_text("private-text")
    for path in (home, home / "private"):
        os.chown(path, owner, owner)
    with listening(folder, RINGRIFT_CLUSTER_AUTH_TOKEN_FILE=str(home / "private")) as received:
        observation = probe_runner.observe(
            {"node_id": "a", "port": PORT, "probes": ["view", "token"], "window": 0, "patience": 0}
        )
        assert tokens.for_request(PORT, None) == ("private-text" if is_sent else None)
    assert observation["token"]["configured"] and bool(observation["token"]["fingerprint"]) == is_sent
    assert set(received) == ({"Bearer private-text"} if is_sent else set())


def test_an_orchestrator_gets_the_token_that_it_runs_with(folder):
    with listening(folder, RINGRIFT_CLUSTER_AUTH_TOKEN="its own"):
        assert tokens.for_request(PORT, str(folder / "missing")) == "its own"


def test_no_token_is_sent_while_nobody_listens(folder):
    assert tokens.for_request(PORT, str(folder / "token")) is None


def test_an_orchestrator_gets_a_token_that_it_reads_through_a_group(folder):
    os.chown(folder / "token", 0, OTHER_USER)
    (folder / "token").chmod(0o640)
    for groups, expected in (([], None), ([OTHER_USER], TOKEN)):
        with listening(folder, groups, RINGRIFT_CLUSTER_AUTH_TOKEN_FILE=str(folder / "token")):
            assert tokens.for_request(PORT, None) == expected


@pytest.mark.parametrize(("user", "is_saved"), [("root", False), (OTHER_USER, False), (USER, True), (None, True)])
def test_only_the_command_of_the_adopted_user_is_saved(folder, user, is_saved):
    with listening(folder):
        script = original_command.create_script("no-such-service", PORT, OTHERWISE, user=user and str(user))
    assert (str(folder) in script, "--usual" in script) == (is_saved, not is_saved)


@pytest.mark.parametrize(("users", "arguments"), [({"root"}, ["--usual"]), ({"root", "guest"}, ["--planted"])])
def test_a_users_crontab_is_not_saved_for_another_user(tmp_path, monkeypatch, users, arguments):
    monkeypatch.setattr(discovery, "_trusted_by_cron", lambda _files, _path: True)
    job = "@reboot cd /srv && sudo -u root python3 scripts/p2p_orchestrator.py --planted\n"
    files = planted(tmp_path, {"/var/spool/cron/crontabs/guest": job})
    usual = original_command.OriginalCommand(["python3"], "scripts/p2p_orchestrator.py", ["--usual"], {}, "/")
    assert original_command._next_start("ringrift-p2p", usual, files, users).arguments == arguments


@pytest.mark.parametrize(
    ("cgroup", "expected"),
    [
        ("0::/system.slice/ringrift-p2p.service\n", True),
        ("2:cpu:/\n1:name=systemd:/docker/0a/system.slice/ringrift-p2p.service\n0::/\n", True),
        ("0::/user.slice/user-1001.slice/user@1001.service/system.slice/ringrift-p2p.service\n", False),
        ("0::/system.slice/cron.service\n", False),
        (None, False),
    ],
)
def test_only_the_systems_unit_is_the_service(cgroup, expected):
    assert procfs.is_system_service(cgroup, "ringrift-p2p") == expected
