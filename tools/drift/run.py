# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a checkout of RingRift with what the collection knows of it. It only reads text, and runs none of that code.

It lists what the collection relies on that is gone, and the routes and switches that are new. With --record, the
checkout becomes the known state of its version.
"""

import argparse
import ast
import inspect
import json
import re
import sys
import types
import typing as t
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "playbooks" / "collections"))

from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import api
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import launch, layout, log, metrics

KNOWN = Path(__file__).with_name("known.json")
SOURCE_FOLDERS = ("app", "config", "deploy", "scripts")
SUFFIXES = (".py", ".sh", ".service")
# New routes and switches only matter in the orchestrator's code and its settings.
ORCHESTRATOR = ("scripts/p2p/", layout.SCRIPT, "app/config/", "app/p2p/", "deploy/systemd/", "config/systemd/")
ROUTE = re.compile(r"""(?:add_(?:get|post|put|delete|route)|Route)\(\s*(?:["'][A-Z*]+["'],\s*)?["'](/[^"']*)""")
VARIABLE = re.compile(r"\bRINGRIFT_[A-Z0-9_]*[A-Z0-9]\b")
FLAG = re.compile(r"""add_argument\(\s*["'](--[\w-]+)""")
# A shorter part of a pattern would be found anywhere.
MIN_FRAGMENT = 10
_PATTERN_TOKEN = re.compile(r"(\\.|\[[^\]]*\]|\(\?P<\w+>|\(\?<?[:!=]|.)([?*]|\{[\d,]*\})?")


class Survey(t.TypedDict):
    """What one checkout lacks and offers."""

    gone: list[str]
    routes: list[str]
    switches: list[str]


def fragments(pattern: str) -> list[str]:
    """Return the longer runs of literal text in a regular expression."""
    runs = [""]
    for token, repetition in _PATTERN_TOKEN.findall(pattern):
        is_literal = token not in ".^$|()+" if len(token) == 1 else token[0] == "\\" and not token[1].isalnum()
        if is_literal and not repetition:
            runs[-1] += token[-1]
        else:
            runs.append("")
    return [run.strip() for run in runs if len(run.strip()) >= MIN_FRAGMENT]


def texts_in(module: types.ModuleType) -> set[str]:
    """Return the texts in the public constants of a module."""
    found = set()
    pending = [value for name, value in vars(module).items() if name.isupper() and not name.startswith("_")]
    for value in pending:
        if isinstance(value, str):
            found.add(value)
        elif isinstance(value, re.Pattern):
            found.update(fragments(value.pattern))
        elif isinstance(value, tuple | frozenset):
            pending.extend(value)
    return found


def keys_in(module: types.ModuleType) -> set[str]:
    """Return the texts in a parser's source that can be the keys of a record."""
    constants = (
        node.value for node in ast.walk(ast.parse(inspect.getsource(module))) if isinstance(node, ast.Constant)
    )
    return {value for value in constants if isinstance(value, str) and value.isidentifier()}


def _has_default(source: str, word: str) -> bool:
    """Return whether a script gives an option the default in a word such as `--lr=1e-4`."""
    option, _equals, value = map(re.escape, word.partition("="))
    return bool(re.search(rf'"{option}",[^)]*?default="?{value}"?[,)]', source))


def survey(folder: Path) -> Survey:
    """Read the folder `ai-service` of a checkout."""
    paths = (path for name in SOURCE_FOLDERS for path in (folder / name).rglob("*") if path.suffix in SUFFIXES)
    files = {path.relative_to(folder).as_posix(): path.read_text(errors="replace") for path in paths if path.is_file()}
    everything = "\n".join(text for name, text in files.items() if "/tests/" not in name)
    orchestrator = "\n".join(text for name, text in files.items() if name.startswith(ORCHESTRATOR))
    routes = set(ROUTE.findall(orchestrator))
    words = set(re.findall(r"\w+", everything))
    gone = [f"route {text}" for text in texts_in(api) if text not in routes]
    for text in texts_in(launch):
        if text not in (words if text.isidentifier() else everything):
            gone.append(f"setting {text}")
    gone += [f"log phrase {text}" for text in texts_in(log) if text not in everything]
    loop = files.get(layout.TRAINING_LOOP, "")
    loop_options = set(FLAG.findall(loop))
    gone += [f"key of the metrics {key}" for key in keys_in(metrics) if loop and f'"{key}"' not in loop]
    for text in texts_in(layout):
        is_code = text.endswith(SUFFIXES) and "/" in text
        if re.fullmatch(r"--[\w-]+=.+", text):
            gone += [] if not loop or _has_default(loop, text) else [f"default of the loop {text}"]
        elif re.fullmatch(r"--[\w-]+", text):
            gone += [] if text in loop_options else [f"option of the loop {text}"]
        elif text == layout.EVALUATION_FILES:
            # The loop's source has a field of an f-string in place of each star.
            pattern = r"\{[^}]+\}".join(map(re.escape, text.split("*")))
            gone += [] if not loop or re.search(pattern, loop) else [f"file {text}"]
        elif not ((folder / text).exists() if is_code else text.rpartition("/")[2] in everything):
            gone.append(f"file {text}")
    entry_points = (text for name, text in files.items() if name in (layout.SCRIPT, "scripts/p2p/entrypoint.py"))
    switches = {*loop_options, *VARIABLE.findall(orchestrator), *FLAG.findall("\n".join(entry_points))}
    return {"gone": sorted(gone), "routes": sorted(routes), "switches": sorted(switches)}


def differences(found: Survey, known: Survey) -> list[str]:
    """Return one line for each change since the known state."""
    return [
        *(f"gone: {item}" for item in found["gone"] if item not in known["gone"]),
        *(f"new route: {route}" for route in found["routes"] if route not in known["routes"]),
        *(f"new switch: {switch}" for switch in found["switches"] if switch not in known["switches"]),
    ]


def main(words: t.Sequence[str]) -> int:
    """Print the differences, and return 1 if there are any."""
    parser = argparse.ArgumentParser(description=str(__doc__).partition("\n")[0])
    parser.add_argument("checkout", type=Path, help="a checkout of RingRift, or its folder ai-service")
    parser.add_argument("--record", action="store_true", help="store this checkout as the known state of its version")
    options = parser.parse_args(words)
    folders = (options.checkout / "ai-service", options.checkout)
    folder = next((folder for folder in folders if (folder / layout.SCRIPT).is_file()), None)
    if folder is None:
        parser.error(f"{options.checkout} is no checkout of RingRift: it has no ai-service/{layout.SCRIPT}")
    version = "today" if (folder / layout.ACCESS_POLICY).is_file() else "earlier"
    known: dict[str, Survey] = json.loads(KNOWN.read_text())
    found = survey(folder)
    if options.record:
        KNOWN.write_text(json.dumps({**known, version: found}, indent=0, sort_keys=True) + "\n")
        return 0
    lines = differences(found, known[version])
    sys.stdout.write("".join(f"{line}\n" for line in lines))
    return int(bool(lines))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
