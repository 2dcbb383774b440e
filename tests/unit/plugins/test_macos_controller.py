# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The conditions of a Mac as controller, simulated: few open files, another language, and Finder's files."""

from __future__ import annotations

import functools
import os
import resource
import shutil
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.tests.support.ansible_run import COLLECTIONS
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes


def python(code, **environment):
    """The output of a program, in a process of its own."""
    code = f"from ansible_collections.ringrift.p2p.plugins import module_utils, plugin_utils\n{code}"
    environment = {**os.environ, "PYTHONPATH": str(COLLECTIONS), **environment}
    done = subprocess.run([sys.executable, "-c", code], env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.slow
def test_a_diagnosis_works_with_a_low_limit_on_open_files(tmp_path, monkeypatch):
    """On Linux, semaphores are not open files. So 64 with 16 nodes is as tight as 256 with 40 on a Mac."""
    nodes, limits = fake_nodes.Nodes(tmp_path, 16), resource.getrlimit(resource.RLIMIT_NOFILE)
    # Only Ansible gets the limit, because earlier tests may have left files open in this process.
    lower_limit = functools.partial(resource.setrlimit, resource.RLIMIT_NOFILE, (64, limits[1]))
    monkeypatch.setattr(subprocess, "run", functools.partial(subprocess.run, preexec_fn=lower_limit))
    done = nodes.play("diagnose")
    assert done["status"] == 0 and " connected=16/16 " in done["output"], done["output"]


def test_a_hard_limit_that_is_too_low_is_reported_with_the_forks_that_fit():
    warning = python(
        "import resource\n"
        "from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _macos\n"
        "resource.setrlimit(resource.RLIMIT_NOFILE, (128, 256))\n"
        "print(_macos.raise_open_file_limit(35), _macos.raise_open_file_limit(32))"
    )
    assert "only 256 files" in warning and warning.endswith("--forks 32. None\n")


def test_the_start_of_a_process_is_read_in_any_locale(tmp_path):
    """Without /proc, the lease asks `ps`, which answers in English."""
    if not (shutil.which("localedef") and os.path.exists("/usr/share/i18n/locales/de_DE")):
        pytest.skip("localedef can't build a German locale here")
    subprocess.run(["localedef", "-i", "de_DE", "-f", "ISO-8859-1", tmp_path / "de_DE"], check=True)
    output = python(
        "import locale\n"
        "from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import lease\n"
        "locale.setlocale(locale.LC_ALL, 'de_DE')\n"
        "lease.procfs.boot_id = lambda: None\n"
        "lease._output_of = lambda *_argv: 'Tue Dec  1 00:00:07 1970'\n"
        "print(lease._process_start(1))",
        LOCPATH=str(tmp_path),
        TZ="UTC",
    )
    assert int(output) == 334 * 86400 + 7
