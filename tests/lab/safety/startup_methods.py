# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ways in which operators start an orchestrator, as files and a command for a lab node.

Every method uses a virtual environment, and every Python watchdog imports a module that only that environment has. A
watchdog that is restarted with the system's Python therefore dies, as the real ones do.
"""

from __future__ import annotations

import typing as t

PATH = "/home/ubuntu/ringrift/ai-service"
PYTHON = f"{PATH}/venv/bin/python"
LOG = f"{PATH}/logs/own.log"

# Loaded into every interpreter of the virtual environment. SIGUSR2 makes an orchestrator start a training that writes
# to a pipe, so the training dies when nobody reads it any more.
JOB_HOOK = """
import signal, subprocess, sys, threading

def start_training(*_signal):
    program = "import time\\nwhile True:\\n    print('step', flush=True)\\n    time.sleep(0.5)"
    command = [sys.executable, "-c", program, "train-model"]
    job = subprocess.Popen(command, stdout=subprocess.PIPE, start_new_session=True)
    threading.Thread(target=lambda: (job.stdout.read(), job.wait()), daemon=True).start()

signal.signal(signal.SIGUSR2, start_training)
"""
SUPERVISOR = """
import only_in_venv, signal, subprocess, sys, time

def stop(*_signal):
    child.terminate()
    child.wait()
    sys.exit()

signal.signal(signal.SIGTERM, stop)
while True:
    child = subprocess.Popen([sys.executable, *ARGUMENTS], stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    for line in child.stdout:
        print(line.decode(), end="", flush=True)
    child.wait()
    time.sleep(2)
"""
KEEPALIVE = """
import only_in_venv, socket, subprocess, sys, time

while True:
    try:
        socket.create_connection(("127.0.0.1", 8770), 5).close()
    except OSError:
        subprocess.run(["setsid", "-f", sys.executable, *ARGUMENTS])
    time.sleep(4)
"""
PIPELINE = """
import only_in_venv, subprocess, sys, time

child = subprocess.Popen([sys.executable, *ARGUMENTS], start_new_session=True)
child.wait()
time.sleep(10**6)
"""


class Method(t.NamedTuple):
    """One startup method. `files` and `command` may contain {command}, {arguments} and {path}."""

    systemd: bool
    user: str
    files: dict[str, str]
    # Run once in `PATH`, as `user`.
    command: str
    # A part of the command line of its watchdog process, or a line of its cron table.
    watchdog: str | None = None
    # Whether the watchdog is the startup method, which a restart replaces until a rollback.
    is_replaced: bool = False
    # Whether it starts an orchestrator again after a crash.
    recovers: bool = True


def _unit(command: str) -> str:
    service = f"WorkingDirectory={{path}}\nExecStart={command}\nRestart=always\nRestartSec=2\n"
    return f"[Service]\n{service}\n[Install]\nWantedBy=multi-user.target\n"


def _script(name: str, body: str) -> dict[str, str]:
    return {f"{PATH}/scripts/{name}": "ARGUMENTS = {arguments}\n" + body}


DETACHED = f">>{LOG} 2>&1 </dev/null &"
METHODS = {
    "unit": Method(
        True,
        "root",
        {"/etc/systemd/system/ringrift-p2p.service": _unit("{command}")},
        "systemctl daemon-reload && systemctl enable --now ringrift-p2p",
    ),
    "nohup": Method(True, "ubuntu", {}, f"setsid nohup {{command}} {DETACHED}", recovers=False),
    "tmux": Method(False, "ubuntu", {}, "tmux new-session -d -s p2p '{command}'", recovers=False),
    "loop": Method(
        False,
        "root",
        {},
        f"setsid bash -c 'while true; do {{command}}; sleep 2; done' {DETACHED}",
        "while true",
        is_replaced=True,
    ),
    "trap": Method(
        True,
        "ubuntu",
        {f"{PATH}/run.sh": "trap 'kill $!; exit' TERM EXIT\nwhile :; do\n  {command} &\n  wait $!\n  sleep 2\ndone\n"},
        f"setsid bash run.sh {DETACHED}",
        "bash run.sh",
        is_replaced=True,
    ),
    "supervisor": Method(
        True,
        "ubuntu",
        _script("p2p_supervisor.py", SUPERVISOR),
        f". venv/bin/activate; setsid nohup python scripts/p2p_supervisor.py {DETACHED}",
        "p2p_supervisor.py",
        is_replaced=True,
    ),
    "keepalive": Method(
        False,
        "root",
        _script("universal_keepalive.py", KEEPALIVE),
        f"setsid venv/bin/python scripts/universal_keepalive.py --daemon {DETACHED}",
        "universal_keepalive.py",
    ),
    "keepalive-unit": Method(
        True,
        "root",
        {
            **_script("universal_keepalive.py", KEEPALIVE),
            "/etc/systemd/system/ringrift-keepalive.service": _unit(f"{PYTHON} scripts/universal_keepalive.py"),
        },
        "systemctl daemon-reload && systemctl enable --now ringrift-keepalive",
        "universal_keepalive.py",
        is_replaced=True,
    ),
    "cron": Method(
        False,
        "root",
        {
            "/etc/cron.d/ringrift": "* * * * * root {path}/scripts/ensure_p2p_running.sh\n",
            f"{PATH}/scripts/ensure_p2p_running.sh": "#!/bin/sh\npgrep -f 'p2p_orchestrato[r]' >/dev/null && exit\n"
            f"cd {{path}}\nsetsid {{command}} {DETACHED}\n",
            "/root/onstart.sh": "#!/bin/bash\ncron\n",
        },
        "scripts/ensure_p2p_running.sh",
        "ensure_p2p_running.sh",
    ),
    "master-loop": Method(
        True,
        "root",
        _script("master_loop.py", PIPELINE),
        f"setsid venv/bin/python scripts/master_loop.py {DETACHED}",
        "master_loop.py",
        recovers=False,
    ),
    "on-start": Method(
        False,
        "root",
        {"/root/onstart.sh": f"#!/bin/bash\ncd {{path}}\nnohup {{command}} >>{LOG} 2>&1 &\n"},
        "true",
        recovers=False,
    ),
    "supervisord": Method(
        False,
        "root",
        {
            "/etc/supervisord.conf": "[supervisord]\nlogfile=/var/log/supervisord.log\npidfile=/run/supervisord.pid\n"
            "[unix_http_server]\nfile=/run/supervisor.sock\n[supervisorctl]\nserverurl=unix:///run/supervisor.sock\n"
            "[rpcinterface:supervisor]\nsupervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface\n"
            "[program:p2p]\ndirectory={path}\ncommand={command}\nautorestart=true\n",
            "/usr/local/bin/supervisord": "#!/usr/bin/python3\nfrom supervisor.supervisord import main\nmain()\n",
            "/usr/local/bin/supervisorctl": "#!/usr/bin/python3\nfrom supervisor.supervisorctl import main\nmain()\n",
            "/root/onstart.sh": "#!/bin/bash\n/usr/local/bin/supervisord -c /etc/supervisord.conf\n",
        },
        "true",
    ),
}
