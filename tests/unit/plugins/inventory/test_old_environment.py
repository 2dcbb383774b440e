# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A scheduled check alerts even if its environment is too old, or if the collection can't be loaded.

Without P2P_OLD_ENVIRONMENT, which `make matrix` sets, ansible-core only pretends to be old.
"""

from __future__ import annotations

import http.server
import os
import pathlib
import shutil
import subprocess
import sys
import threading
import time

import pytest
import tomllib
import yaml
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import bootstrap
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _startup_alert
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _versions

ROOT = pathlib.Path(__file__).resolve().parents[4]
HOSTS = "p2p_voters: [oak-1]\nhosts:\n  oak-1: {ssh_host: 127.0.0.1, ssh_port: 2299, provider: hetzner}\n"
PRETEND = "from ansible import release; release.__version__ = '2.19.1'; from ansible.cli.playbook import main; main()"
CURRENT = [sys.executable, "-m", "ansible.cli.playbook"]
OLD_ENVIRONMENT = os.environ.get("P2P_OLD_ENVIRONMENT")
OLD = [f"{OLD_ENVIRONMENT}/bin/ansible-playbook"] if OLD_ENVIRONMENT else [sys.executable, "-c", PRETEND]


@pytest.fixture
def messages(tmp_path):
    received = []

    class Chat(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            received.append(self.rfile.read(int(self.headers["Content-Length"])).decode())
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_arguments):
            pass

    chat = http.server.HTTPServer(("127.0.0.1", 0), Chat)
    threading.Thread(target=chat.serve_forever, args=(0.01,), daemon=True).start()
    (tmp_path / "distributed_hosts.yaml").write_text(HOSTS)
    (tmp_path / "p2p.yml").write_text("plugin: ringrift.p2p.distributed_hosts\n")
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/p2p.yml").write_text(f"p2p_notify: http://127.0.0.1:{chat.server_port}/hook\n")
    yield received
    chat.shutdown()
    chat.server_close()


def run(program, folder, playbook="diagnose", collections=ROOT / "playbooks/collections", inventory="p2p.yml"):
    variables = {"HOME": str(folder), "LC_ALL": "C.UTF-8", "ANSIBLE_COLLECTIONS_PATH": str(collections)}
    done = subprocess.run(
        [*program, f"ringrift.p2p.{playbook}", "-i", inventory],
        cwd=folder,
        env={**variables, "PATH": "/usr/bin:/bin"},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode != 0
    # Ansible itself shows the traceback of a plugin whose source is broken.
    assert "Traceback" not in done.stdout + done.stderr or "a_missing_library" in done.stderr
    return done.stderr


def test_an_old_environment_is_refused_and_alerts_once_a_day(tmp_path, messages):
    output = run(OLD, tmp_path)
    run(OLD, tmp_path)
    assert len(messages) == 1
    for text in (output, messages[0]):
        assert "python3.15 -m venv --clear .ansible-venv" in text
        assert ".ansible-venv/bin/ansible-playbook ringrift.p2p.schedule -i " in text
    yesterday = time.time() - _startup_alert.INTERVAL - 1
    os.utime(tmp_path / "reports" / _startup_alert.STAMP, (yesterday, yesterday))
    run(OLD, tmp_path)
    assert len(messages) == 2


@pytest.mark.slow
@pytest.mark.parametrize("inventory", ["p2p.yml", "oak-1,"])
@pytest.mark.parametrize("playbook", ["stabilize", "status", "schedule"])
def test_other_playbooks_and_inventories_are_refused_without_an_alert(tmp_path, messages, playbook, inventory):
    assert "needs Python 3.15 and ansible-core 2.22" in run(OLD, tmp_path, playbook, inventory=inventory)
    assert not messages


@pytest.mark.slow
@pytest.mark.parametrize(
    "broken", ["_base/_settings.py", "_monitoring/_alerts.py", "_hosts_file/_parser.py", "_run/steps/_begin.py"]
)
def test_a_failed_import_alerts(tmp_path, messages, broken):
    copy = tmp_path / "collections/ansible_collections/ringrift/p2p"
    for name in ("meta", "playbooks", "plugins", "roles"):
        shutil.copytree(ROOT / name, copy / name, ignore=shutil.ignore_patterns("collections", "__pycache__"))
    (copy / "plugins/plugin_utils" / broken).write_text("import a_missing_library\n")
    for _check in range(2):
        run(CURRENT, tmp_path, collections=tmp_path / "collections")
    assert len(messages) == 1


def test_an_undelivered_alert_is_sent_again(tmp_path):
    assert _startup_alert.send(str(tmp_path), "http://127.0.0.1:1/hook", "text").startswith("not sent")
    assert not (tmp_path / _startup_alert.STAMP).exists()


def test_all_files_that_an_old_environment_loads_are_kept_to_its_syntax():
    program = (
        "import sys, ansible.release; ansible.release.__version__ = '2.16.0'\n"
        "import ansible_collections.ringrift.p2p.plugins.inventory.distributed_hosts\n"
        "print(*(module.__file__ for name, module in sys.modules.items() if '.plugin_utils.' in name))"
    )
    variables = {**os.environ, "PYTHONPATH": str(ROOT / "playbooks/collections")}
    paths = subprocess.check_output([sys.executable, "-c", program], env=variables, text=True).split()
    loaded = {str(pathlib.Path(path).resolve().relative_to(ROOT)) for path in paths if os.path.getsize(path)}
    listed = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["ruff"]["per-file-target-version"]
    assert loaded == {path for path in listed if path.startswith("plugins/plugin_utils/")}


def test_the_files_that_must_repeat_a_minimum_version_agree():
    def read(path):
        return yaml.safe_load((ROOT / path).read_text())

    core = ".".join(map(str, _versions.ANSIBLE_CORE))
    assert (ROOT / ".python-version").read_text().strip() == ".".join(map(str, _versions.PYTHON))
    assert read("meta/runtime.yml")["requires_ansible"] == f">={core}.0"
    assert {read(path)["galaxy_info"]["min_ansible_version"] for path in ROOT.glob("roles/*/meta/main.yml")} == {core}
    assert read("tests/config.yml")["modules"]["python_requires"] == f">={bootstrap.MINIMUM_PYTHON_TEXT}"


def test_an_old_node_is_refused_before_its_code_is_loaded():
    program = f"import runpy, sys; sys.version_info = (3, 9); runpy.run_path({bootstrap.__file__!r}, None, '__main__')"
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False)
    assert done.stderr.startswith("ringrift.p2p requires Python 3.10, but ")
