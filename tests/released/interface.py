# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The public interface of a tree of the collection, one promise a line, and the commands that its manuals print.

``python tests/released/interface.py COMMIT`` writes ``tests/released/interface/COMMIT.txt`` and the same file in
``commands/``: do so for each release.
"""

from __future__ import annotations

import ast
import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "playbooks" / "collections"))

from ansible_collections.ringrift.p2p.tests.released import source

SNAPSHOTS = Path(__file__).with_name("interface")
COMMANDS = Path(__file__).with_name("commands")
# What a command is, and not the words around it.
COMMAND = re.compile(
    r"""\bansible-(?:playbook|inventory)(?: (?:'[^']*'|"[^"]*"|(?:[\w@./…=,-]|<[\w-]+>)+(?:'[^']*')?))+"""
)
KINDS = ("callback", "filter", "inventory", "lookup", "modules")


def interface(root: Path) -> set[str]:
    """What a user's playbook or shell may rely on in the collection at ``root``."""
    lines = {f"playbook {path.stem}" for path in root.glob("playbooks/*.yml")}
    lines |= {
        f"make {target}"
        for target in re.findall(r"^([a-z-]+):.*## ", (root / "Makefile").read_text(encoding="utf-8"), re.MULTILINE)
    }
    for kind in KINDS:
        for path in sorted((root / "plugins" / kind).glob("[!_]*")):
            if path.suffix in (".py", ".yml"):
                lines |= set(_plugin(f"{kind.rstrip('s')} {path.stem}", path))
    for role in (path for path in root.glob("roles/*") if path.is_dir()):
        lines |= set(_role(role))
    return lines


def without_steps(lines: set[str], root: Path) -> set[str]:
    """The lines that are not about modules which only the playbooks call, by their documentation at ``root``."""
    documents = {path.stem: _documents(path)["DOCUMENTATION"] for path in root.glob("plugins/modules/[!_]*.py")}
    steps = {
        name for name, found in documents.items() if found["short_description"].startswith("Step of the playbooks")
    }
    return {line for line in lines if not (line.startswith("module ") and re.split(r"[ :]", line)[1] in steps)}


def _plugin(name: str, path: Path) -> Iterator[str]:
    documents = _documents(path)
    if "DOCUMENTATION" not in documents:
        return  # the Python of filters that have a YAML file each
    yield name
    documentation = documents["DOCUMENTATION"]
    if "positional" in documentation:
        yield f"{name} takes {documentation['positional']} by position"
    yield from _options(name, documentation.get("options"))
    yield from _returned(name, documents.get("RETURN"))


def _documents(path: Path) -> dict[str, Any]:
    text = path.read_text(encoding="utf-8")
    if path.suffix == ".yml":
        return dict(yaml.safe_load(text))
    return {
        target.id: yaml.safe_load(ast.literal_eval(node.value))
        for node in ast.parse(text).body
        if isinstance(node, ast.Assign)
        for target in node.targets
        if isinstance(target, ast.Name) and target.id in ("DOCUMENTATION", "RETURN")
    }


def _options(owner: str, options: dict[str, Any] | None, outer: str = "") -> Iterator[str]:
    for key, option in (options or {}).items():
        for name in (outer + key, *(outer + alias for alias in option.get("aliases") or ())):
            yield f"{owner}: {name} ({_type(option)})"
            if not option.get("required"):
                yield f"{owner}: {name} = {json.dumps(option.get('default'), sort_keys=True)}"
            yield from (f"{owner}: {name} may be {choice}" for choice in option.get("choices") or ())
            yield from _options(owner, option.get("suboptions") or option.get("options"), f"{name}.")


def _returned(owner: str, values: dict[str, Any] | None) -> Iterator[str]:
    for key, value in (values or {}).items():
        yield f"{owner} returns {key} ({_type(value)})"
        if _type(value) in ("dict", "list of dict"):
            # Parts are documented one by one, or named in the description.
            parts = value.get("contains") or re.findall(r"C\((\w+)\)", str(value["description"]))
            yield from (f"{owner} returns {key}.{part}" for part in parts)


def _type(value: dict[str, Any]) -> str:
    elements = f" of {value['elements']}" if "elements" in value else ""
    return f"{value.get('type', 'str')}{elements}"


def _role(role: Path) -> Iterator[str]:
    specs = yaml.safe_load((role / "meta" / "argument_specs.yml").read_text(encoding="utf-8"))["argument_specs"]
    for entry, spec in specs.items():
        yield f"role {role.name} entry point {entry}"
        yield from _options(f"role {role.name}", spec.get("options"))
    # Other task files are an interface where the README lists them as stages.
    readme = (role / "README.md").read_text(encoding="utf-8")
    for table in re.findall(r"^\| Stage \|.*\n((?:\|.*\n)+)", readme, re.MULTILINE):
        yield from (
            f"role {role.name} stage {stage}"
            for stage in re.findall(r"`(\w+)`", "".join(row.split("|")[1] for row in table.splitlines()))
        )


def commands(root: Path) -> set[str]:
    """The commands in the manuals, with the placeholders that readers replace."""
    pages = [root / "README.md", *root.glob("docs/**/*.md"), *root.glob("roles/*/README.md")]
    found = {match.group() for page in pages for match in COMMAND.finditer(page.read_text(encoding="utf-8"))}
    # Lines of a run's output name what a command does.
    return {re.split(r" (?:repairs|makes) ", command)[0].rstrip(".,") for command in found}


def main(commit: str) -> None:
    with source.tree(commit) as root:
        lines = {SNAPSHOTS: without_steps(interface(root), root), COMMANDS: commands(root)}
    for place, found in lines.items():
        place.mkdir(exist_ok=True)
        (place / f"{commit}.txt").write_text("\n".join(sorted(found)) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
