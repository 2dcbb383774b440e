# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plants secrets with the operator and on a node, runs the playbooks on it, and looks for them in all that is told.

planted.py FOLDER   alone in PID and mount namespaces, as root; prints `{planted, searched, hits [[what, where]],
told {playbook: output}}` as JSON. The node is this machine without its other processes, and nothing is written to it:
`stabilize.yml` with `--check --diff`, and `diagnose.yml` beside a process with secrets, both with `-vvv`.
"""

from __future__ import annotations

import base64
import html
import json
import os
import random
import shlex
import subprocess
import sys
import time
import urllib.parse
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
# Names under which the operator gives secrets to the orchestrator, known as such or not.
OPERATORS = """
    WANDB_API_KEY HF_TOKEN AWS_SECRET_ACCESS_KEY DATABASE_URL RINGRIFT_LICENSE RINGRIFT_MOTTO SMTP_PASS GITHUB_PAT
    SENTRY_DSN RINGRIFT_WEBHOOK S3_SALT REDIS_PASSWORD PLAIN
""".split()
# Names under which they lie on the node.
NODES = """
    WANDB_API_KEY HF_TOKEN AWS_SECRET_ACCESS_KEY SMTP_PASS GITHUB_PAT SENTRY_DSN RINGRIFT_WEBHOOK SLACK_TOKEN
    RINGRIFT_CLUSTER_AUTH_TOKEN OPENAI_API_KEY VAST_API_KEY RINGRIFT_JWT
""".split()
CLUSTER = """\
p2p_voters: [here-1]
hosts:
  here-1: {{ssh_host: localhost, provider: hetzner, p2p_port: {port}, ringrift_path: {path}}}
"""
# As the software in the field runs: told by its name and place, and answering nobody.
ORCHESTRATOR = """\
BOOTSTRAP_SEEDS = ["203.0.113.1:8770"]
import time
while True:
    time.sleep(60)
"""


def secret(chance: random.Random) -> str:
    """One that looks different in each way of quoting."""
    letters = "".join(
        chance.choice("ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz23456789") for _unused in range(18)
    )
    return f"{letters[:6]}'{letters[6:9]}\"{letters[9:12]}<{letters[12:]}"


def forms(value: str) -> set[str]:
    """A secret as it is, and as it looks quoted, escaped, or in base64 at whatever offset; its long piece in each."""
    found = {value, repr(value)[1:-1], json.dumps(value)[1:-1], json.dumps(json.dumps(value))[3:-3], shlex.quote(value)}
    found |= {html.escape(value), html.escape(value, quote=False), urllib.parse.quote(value), value.encode().hex()}
    for offset in range(3):
        encoded = base64.b64encode(b"x" * offset + value.encode()).decode().rstrip("=")
        # Neighbours have a part in the first and the last of its letters.
        found.add(encoded[2 if offset else 0 :][2 * bool(offset) : -2])
    # Cut at a quote or a line's end it would still give itself away.
    return found | {value[:6] + value[6:].partition('"')[0], value.rpartition("<")[2]}


def plant(folder: Path, chance: random.Random) -> tuple[dict[str, str], dict[str, object], dict[str, str]]:
    """Makes the node; gives the secrets by their places, the operator's settings, and the variables of a process."""
    planted: dict[str, str] = {}

    def planted_at(place: str) -> str:
        planted[place] = secret(chance)
        return planted[place]

    path = folder / "ai-service"
    for name in ("scripts", "logs", "data", "config"):
        (path / name).mkdir(parents=True)
    (path / "scripts" / "p2p_orchestrator.py").write_text(ORCHESTRATOR, encoding="utf-8")
    dotenv = [f"{name}={shlex.quote(planted_at('.env.local ' + name))}" for name in NODES]
    (path / ".env.local").write_text("\n".join(dotenv) + "\n", encoding="utf-8")
    log = [
        f"x AUTH_TOKEN={json.dumps(planted_at('log assignment'))}",
        f'x {{"api_key": {json.dumps(planted_at("log json"))}}}',
    ]
    (path / "logs" / "p2p_orchestrator.log").write_text("\n".join(log) + "\n", encoding="utf-8")
    variables = {f"RINGRIFT_{name}": planted_at("process " + name) for name in NODES}
    settings: dict[str, object] = {
        "orchestrator_cluster_token": planted_at("orchestrator_cluster_token"),
        "orchestrator_environment": {name: planted_at("orchestrator_environment " + name) for name in OPERATORS},
    }
    return planted, settings, variables


def run(folder: Path, playbook: str, settings: dict[str, object], *words: str) -> str:
    """What a playbook prints."""
    kept = {key: value for key, value in os.environ.items() if not key.startswith(("ANSIBLE_", "P2P_", "PYTHONPATH"))}
    (folder / "settings.json").write_text(json.dumps(settings), encoding="utf-8")
    done = subprocess.run(
        [sys.executable, "-m", "ansible", "playbook", f"playbooks/{playbook}.yml", "-vvv", *words]
        + ["-e", f"@{folder}/settings.json"],
        cwd=ROOT,
        env={
            **kept,
            "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"),
            "ANSIBLE_HOME": str(folder / "ansible"),
            "ANSIBLE_NOCOLOR": "1",
            "ANSIBLE_LOG_PATH": str(folder / "ansible.log"),
            "PATH": os.pathsep.join([os.path.dirname(sys.executable), os.environ.get("PATH", os.defpath)]),
            "P2P_DISTRIBUTED_HOSTS": str(folder / "distributed_hosts.yaml"),
        },
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    return done.stdout + done.stderr


def main(folder: Path) -> dict[str, object]:
    planted, given, variables = plant(folder, random.Random(15))
    (folder / "distributed_hosts.yaml").write_text(
        CLUSTER.format(port=48770, path=folder / "ai-service"), encoding="utf-8"
    )
    settings = {
        **given,
        "orchestrator_service_manager": "systemd",
        "orchestrator_port": 48770,
        "p2p_window": 2,
        "p2p_pinned_seeds": [],
        "p2p_reports_directory": str(folder / "reports"),
        "ansible_python_interpreter": sys.executable,
    }
    told = {"stabilize": run(folder, "stabilize", settings, "--check", "--diff")}
    words = [sys.executable, "scripts/p2p_orchestrator.py", "--auth-token", variables["RINGRIFT_HF_TOKEN"]]
    running = subprocess.Popen(words, cwd=folder / "ai-service", env={**os.environ, **variables})
    try:
        time.sleep(0.5)
        told["diagnose"] = run(folder, "diagnose", settings)
    finally:
        running.kill()
        running.wait()
    texts = dict(told)
    for path in [folder / "ansible.log", *(folder / "reports").rglob("*")]:
        if path.is_file():
            texts[str(path.relative_to(folder))] = path.read_text(encoding="utf-8", errors="replace")
    hits = [
        [place, where]
        for where, text in texts.items()
        for place, value in planted.items()
        if any(form in text for form in forms(value))
    ]
    return {"planted": len(planted), "searched": sorted(texts), "hits": hits, "told": told}


if __name__ == "__main__":
    print(json.dumps(main(Path(sys.argv[1]))))
