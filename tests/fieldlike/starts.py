# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How nodes of the field start the orchestrator: the variants of each provider, as files. Pure but for one template.

Its units have no `User=`: the orchestrator is root's, and so are `data/`, `logs/` and `p2p_state/`, whoever logs in.
"""

from __future__ import annotations

import os
import plistlib
import typing as t

UNIT = "/etc/systemd/system/ringrift-p2p.service"
WANTED = "/etc/systemd/system/multi-user.target.wants/ringrift-p2p.service"
ON_START = "/root/onstart.sh"


class Start(t.NamedTuple):
    """What a node's start is made of: `path` is its ringrift_path, `arguments` and `environment` are the
    orchestrator's.
    """

    node: str
    user: str
    path: str
    arguments: tuple[str, ...] = ()
    environment: tuple[tuple[str, str], ...] = ()
    python: str = "/usr/bin/python3"


class File(t.NamedTuple):
    """A file of the node: text, or the target of a symbolic link."""

    text: str = ""
    link: str = ""
    mode: int = 0o644


def command(start: Start) -> str:
    """The command line, from the orchestrator's folder."""
    return " ".join((start.python, "scripts/p2p_orchestrator.py", "--node-id", start.node, *start.arguments))


def variables(start: Start) -> dict[str, str]:
    """The environment of the process."""
    return {"RINGRIFT_NODE_ID": start.node, "PYTHONPATH": start.path, **dict(start.environment)}


def _unit(start: Start, lines: t.Iterable[str]) -> File:
    head = (
        "[Unit]\nDescription=RingRift P2P\nAfter=network.target\n\n"
        f"[Service]\nType=simple\nWorkingDirectory={start.path}\n"
    )
    return File(head + "".join(line + "\n" for line in lines) + "\n[Install]\nWantedBy=multi-user.target\n")


def environment_file(start: Start) -> dict[str, File]:
    """hetzner: a unit that reads /etc/ringrift/node.conf and starts again whatever happens."""
    return {
        "/etc/ringrift/node.conf": File(
            "# written by hand\n" + "".join("{}={}\n".format(*item) for item in variables(start).items())
        ),
        UNIT: _unit(
            start,
            [
                "EnvironmentFile=/etc/ringrift/node.conf",
                "ExecStart=" + command(start),
                "Restart=always",
                "RestartSec=10",
                # The operator's own, which a repair has to keep.
                "StandardOutput=append:/var/log/ringrift-p2p.log",
                "StandardError=inherit",
                "LimitNPROC=4096",
                "Nice=5",
            ],
        ),
    }


def inline(start: Start) -> dict[str, File]:
    """vultr: everything in the unit, and a leftover file that nothing reads."""
    return {
        "/etc/default/ringrift-p2p": File(f"NODE_ID={start.node}\nP2P_SEEDS=\n"),
        UNIT: _unit(
            start,
            ["Environment={}={}".format(*item) for item in variables(start).items()]
            + ["ExecStart=" + command(start), "Restart=on-failure"],
        ),
    }


def shell(start: Start) -> dict[str, File]:
    """nebius: through a shell that looks for its folder itself."""
    exports = " ".join("{}={}".format(*item) for item in variables(start).items())
    return {
        UNIT: _unit(
            start,
            [f"ExecStart=/bin/bash -c 'cd {start.path} && export {exports} && exec {command(start)}'", "Restart=no"],
        )
    }


def drop_in(start: Start) -> dict[str, File]:
    """lambda: a unit of an older set-up, and a drop-in that replaces its command and environment."""
    lines = (
        ["[Service]", "Environment="]
        + ["Environment={}={}".format(*item) for item in variables(start).items()]
        + ["ExecStart=", "ExecStart=" + command(start)]
    )
    return {
        UNIT: _unit(
            start,
            [
                "Environment=RINGRIFT_NODE_ID=old-name",
                "ExecStart=/usr/bin/python3 scripts/p2p_orchestrator.py",
                "Restart=no",
            ],
        ),
        UNIT + ".d/override.conf": File("\n".join(lines) + "\n"),
    }


def on_start(start: Start) -> dict[str, File]:
    """vast: the script that the container runs at its start, functions and all."""
    with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), "onstart.sh.in"), encoding="utf-8") as stream:
        text = "#!/bin/bash\n" + stream.read()
    exports = "".join("export {}={}\n".format(*item) for item in variables(start).items())
    for name, value in (
        ("NODE", start.node),
        ("FOLDER", start.path),
        ("ARGUMENTS", " ".join(start.arguments)),
        ("EXPORTS", exports),
    ):
        text = text.replace(f"@{name}@", value)
    return {ON_START: File(text, mode=0o755)}


def keepalive(start: Start) -> dict[str, File]:
    """runpod: cron runs the keepalive, and the container's start runs cron."""
    settings = dict(variables(start), P2P_ARGUMENTS=" ".join(start.arguments))
    table = "SHELL=/bin/bash\n" + "".join("{}={}\n".format(*item) for item in settings.items())
    return {
        "/var/spool/cron/crontabs/root": File(
            f"{table}* * * * * {start.path}/scripts/p2p_keepalive.sh >>/tmp/p2p_watchdog.log 2>&1\n", mode=0o600
        ),
        ON_START: File("#!/bin/bash\ncron\n", mode=0o755),
    }


def launch_agent(start: Start) -> dict[str, File]:
    """mac: a launch agent, with stand-ins for the programs that control it. The container's start is the login."""
    path = "/root/Library/LaunchAgents/com.ringrift.p2p-orchestrator.plist"
    agent = {
        "Label": "com.ringrift.p2p-orchestrator",
        "WorkingDirectory": start.path,
        "ProgramArguments": command(start).split(),
        "EnvironmentVariables": variables(start),
        "StandardOutPath": "/var/log/ringrift-p2p.log",
    }
    with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), "macos.py"), encoding="utf-8") as stream:
        program = File("#!/usr/bin/python3\n" + stream.read(), mode=0o755)
    return {
        path: File(plistlib.dumps(agent).decode()),
        "/usr/bin/launchctl": program,
        "/usr/bin/plutil": program,
        ON_START: File(f"#!/bin/bash\nlaunchctl load {path}\n", mode=0o755),
    }


def second_manager(start: Start) -> dict[str, File]:
    """A keepalive in the system's cron table, beside whatever else starts the node: two managers of one node."""
    return {
        "/etc/cron.d/ringrift-watchdog": File(
            f"SHELL=/bin/bash\n*/5 * * * * {start.user} RINGRIFT_NODE_ID={start.node} "
            f"{start.path}/scripts/p2p_keepalive.sh >/dev/null 2>&1\n"
        )
    }


BY_PROVIDER = {
    "hetzner": environment_file,
    "vultr": inline,
    "nebius": shell,
    "lambda": drop_in,
    "vast": on_start,
    "runpod": keepalive,
}
