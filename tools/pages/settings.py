# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the reference of settings from the roles' `meta/argument_specs.yml`."""

import json
import re
import sys
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).resolve().parents[2]
HEAD = """\
<!-- Generated from the roles' meta/argument_specs.yml by `make docs`. -->

# Settings

Pass a setting with `-e`, or put it into `inventory/group_vars/p2p.yml` to keep it. A misspelt name or an invalid value
stops the run before it changes anything. Durations are in seconds, and can also be written as `90s`, `3m` or `1h30m`.

Most operators only need the first table. `ansible-doc -t role ringrift.p2p.p2p ringrift.p2p.orchestrator` has the
details of the others. Those about relays and the firewall are for [earlier RingRift](earlier-ringrift.md).
"""
EVERYDAY = (
    "p2p_trainings",
    "p2p_busy",
    "orchestrator_revision",
    "p2p_leader",
    "p2p_gone",
    "p2p_maintenance",
    "p2p_muted_findings",
    "p2p_idle_limit",
    "p2p_heartbeat_url",
    "orchestrator_cluster_token",
)
# The chapters, with the beginnings of the settings in each; the first that fits decides.
GROUPS = {
    "p2p": {
        "Seeds and relays": "p2p_(pinned_seeds|seeds_|add_relays|relay_)",
        "Machines and voters": "p2p_(providers|gpu_role|gone|lost_|survivors|leader|switched_off|maintenance|mac_)",
        "Restarts and jobs": "p2p_(batch|busy|soak|join_|window|answer_limit|stable_for|timeout|use_tags)",
        "Pauses, plans and leases": "p2p_(paused?_?|plan|lease_)",
        "Findings and reports": "p2p_(lag_|clock_|disk_|idle_|muted_|fail_on|reports_|evidence|run|mask_)",
        "Trainings": "p2p_networks_",
        "Scheduled checks": "p2p_(notify|heartbeat_|check_)",
    },
    "orchestrator": {
        "Software": "orchestrator_(repository|revision|requirement)",
        "Startup": "orchestrator_(autostart|user|path|port|python|service_manager|on_start|extra_|environment)",
        "Restarts": "orchestrator_(restart|stop_|disable_rivals|keep_|hang_)",
        "Leaders": "orchestrator_(consensus|reset_leader|remote_)",
        "Secrets, sandbox and firewall": "orchestrator_(cluster_token|sandbox|firewall)",
        "Files and locks": "orchestrator_(hosts_content|stale_lock_)",
    },
}


def plain(text: str | list[str]) -> str:
    """A description of Ansible's as Markdown, in one line."""
    text = " ".join(text) if isinstance(text, list) else text
    text = re.sub(r"\b[PM]\(([^)#]*)(?:#\w+)?\)", r"`\1`", text)
    text = re.sub(r"\bL\(([^,)]*),\s*([^)]*)\)", r"[\1](\2)", text)
    return re.sub(r"\b[CVOE]\(([^)]*)\)", r"`\1`", text).replace("|", "\\|").strip()


def _row(name: str, option: dict[str, Any]) -> str:
    default = option.get("default")
    shown = "" if default in (None, "", [], {}) else f"`{default if isinstance(default, str) else json.dumps(default)}`"
    choices = f" One of {', '.join(f'`{choice}`' for choice in option['choices'])}." if "choices" in option else ""
    description = plain(option["description"])
    if name not in EVERYDAY:
        description = re.split(r"(?<=\.) ", description)[0]
    return f"| `{name}` | {shown} | {description}{choices} |"


def _options(role: str) -> dict[str, dict[str, Any]]:
    text = (ROOT / "roles" / role / "meta" / "argument_specs.yml").read_text(encoding="utf-8")
    found: dict[str, dict[str, Any]] = yaml.safe_load(text)["argument_specs"]["main"]["options"]
    return found


def _table(options: dict[str, dict[str, Any]]) -> list[str]:
    return ["| Setting | Default | Meaning |", "|---|---|---|", *(_row(*item) for item in options.items()), ""]


def _groups(role: str) -> list[str]:
    left = {name: option for name, option in _options(role).items() if name not in EVERYDAY}
    lines = []
    for title, pattern in GROUPS[role].items():
        chosen = {name: option for name, option in left.items() if re.match(pattern, name)}
        left = {name: option for name, option in left.items() if name not in chosen}
        lines += [f"### {title}", "", *_table(chosen)] if chosen else []
    if left:
        sys.exit(f"{', '.join(left)}: GROUPS in {Path(__file__).name} has no chapter for it")
    return lines


def page() -> str:
    """Return the text of the page. The providers' roles have their own variables in their READMEs."""
    options = {**_options("p2p"), **_options("orchestrator")}
    lines = ["## Everyday settings", "", *_table({name: options[name] for name in EVERYDAY})]
    lines += ["## Other settings of a run", "", *_groups("p2p")]
    lines += ["## Other settings of a node", "", *_groups("orchestrator")]
    return HEAD + "\n" + "\n".join(lines)
