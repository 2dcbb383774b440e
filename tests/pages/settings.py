# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""docs/settings.md, made of the roles' `meta/argument_specs.yml` and the documentation of the modules."""

from __future__ import annotations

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

Set these variables on the command line (`-e p2p_window=10`), in `group_vars` or `host_vars`, or in a play. A misspelt
`p2p_*` or `orchestrator_*` name, or an invalid value, stops the run before it changes anything. Durations are in
seconds, except `p2p_lag_limit_ms`, and can also be written as `90s`, `3m` or `1h30m`. Quote a value that contains
spaces: `-e 'p2p_paused="moving the rack"'`. The settings of a run have one value for all hosts, except
`p2p_maintenance`.

A setting that is marked *Since* is newer than your own variables may be. So a name that resembles it, or a value that
does not fit it, normally only causes a warning, and is ignored. Both are still errors if you type them after `-e` for a
playbook of the collection, because nothing else could read them. A name only counts as misspelt if that setting is not
set, and the value would be valid for it and differ from its default. Otherwise, it causes a warning.
"""
# The chapters, with the beginnings of the settings in each; the first that fits decides.
GROUPS = {
    "p2p": {
        "Seeds and relays": "p2p_(pinned_seeds|seeds_|add_relays|relay_)",
        "Machines and voters": "p2p_(providers|gpu_role|gone|lost_after|survivors|leader|switched_off|maintenance)",
        "Restarts and jobs": "p2p_(batch|busy|soak|join_|window|answer_limit|stable_for|timeout|use_tags|prot|force)",
        "Pauses, plans and leases": "p2p_(paused?_?|plan|lease_)",
        "Findings and reports": "p2p_(lag_|clock_|disk_|idle_|muted_|fail_on|reports_|evidence|run|mask_)",
        "Scheduled checks": "p2p_(notify|heartbeat_|check_)",
        "Secrets": "p2p_(secrets_|rotation)",
    },
    "orchestrator": {
        "Software": "orchestrator_(provider|source|repository|revision|update|verify_tag|local_|shared_|requirement)",
        "Startup": "orchestrator_(user|path|port|python|service_manager|on_start|extra_|environment|watchdog)",
        "Restarts": "orchestrator_(restart|stop_|disable_rivals|keep_|hang_)",
        "Leaders": "orchestrator_(consensus|reset_leader|remote_)",
        "Secrets, sandbox and firewall": "orchestrator_(cluster_token|election_|sandbox|firewall)",
        "Files and locks": "orchestrator_(hosts_content|cache_dir|stale_lock_)",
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
    since = f" *Since {option['version_added']}.*" if "version_added" in option else ""
    return f"| `{name}` | {shown} | {plain(option['description'])}{choices}{since} |"


def _options(role: str) -> dict[str, dict[str, Any]]:
    text = (ROOT / "roles" / role / "meta" / "argument_specs.yml").read_text(encoding="utf-8")
    found: dict[str, dict[str, Any]] = yaml.safe_load(text)["argument_specs"]["main"]["options"]
    return found


def _table(options: dict[str, dict[str, Any]]) -> list[str]:
    return ["| Setting | Default | Meaning |", "|---|---|---|", *(_row(*item) for item in options.items()), ""]


def _groups(role: str) -> list[str]:
    left, lines = _options(role), []
    for title, pattern in GROUPS[role].items():
        chosen = {name: option for name, option in left.items() if re.match(pattern, name)}
        left = {name: option for name, option in left.items() if name not in chosen}
        lines += [f"### {title}", "", *_table(chosen)] if chosen else []
    if left:
        sys.exit(f"{', '.join(left)}: GROUPS in {Path(__file__).name} has no chapter for it")
    return lines


def _modules() -> list[str]:
    lines = ["| Module | What it does |", "|---|---|"]
    for path in sorted((ROOT / "plugins" / "modules").glob("*.py")):
        text = path.read_text(encoding="utf-8").partition('DOCUMENTATION = r"""')[2].partition('"""')[0]
        lines.append(f"| `{path.stem}` | {plain(yaml.safe_load(text)['short_description'])} |")
    return lines


def page() -> str:
    """The text of docs/settings.md."""
    providers = [path.parent.parent.name for path in sorted((ROOT / "roles").glob("*/meta/argument_specs.yml"))]
    lines = ["## Settings of a run", "", *_groups("p2p"), "## Settings of a node", "", *_groups("orchestrator")]
    lines += [
        "## Provider defaults",
        "",
        "These apply if the settings above, the node and the hosts file give no value.",
        "",
    ]
    lines += _table(
        {name: option for role in providers if role not in GROUPS for name, option in _options(role).items()}
    )
    lines += [
        "## Modules",
        "",
        "`ansible-doc ringrift.p2p.<module>` shows a module's options and when to use it.",
        "",
        *_modules(),
    ]
    return HEAD + "\n" + "\n".join(lines) + "\n"
