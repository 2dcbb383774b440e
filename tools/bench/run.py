# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the benchmarks, and print their figures as Markdown.

    run.py [NAME ...]
    run.py NAME [OPTION ...]   gives the options to that benchmark, such as `lab --nodes 7 --checkouts ../before .`

A benchmark prints its figures as JSON objects, and ends with another status than 0 where a bound is not kept. The
first paragraph of its docstring says what it measures.
"""

import argparse
import ast
import datetime
import json
import os
import platform
import subprocess
import sys
import timeit
from pathlib import Path
from typing import Any, NamedTuple

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path.insert(0, str(ROOT / "playbooks" / "collections"))

from ansible_collections.ringrift.p2p.tools.pages import measured


class Result(NamedTuple):
    """What a benchmark printed, and how it ended."""

    name: str
    status: int
    figures: list[dict[str, Any]]


def objects(text: str) -> list[dict[str, Any]]:
    """The JSON objects in an output, one after the other, whatever stands between them."""
    decoder, found, place = json.JSONDecoder(), [], 0
    while (place := text.find("{", place)) >= 0:
        try:
            value, place = decoder.raw_decode(text, place)
            found.append(value)
        except ValueError:
            place += 1
    return found


def speed() -> float:
    """Milliseconds of a small computation: on rented machines the same processor is at times three times as slow."""
    return timeit.timeit(lambda: sum(range(10**6)), number=10) * 100


def machine() -> str:
    """What the figures hold for."""
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30
    return (
        f"{os.cpu_count()} cores, {memory:.0f} GiB, Python {platform.python_version()}, "
        f"{platform.system()} {platform.release().partition('-')[0]}; load {os.getloadavg()[0]:.1f} before it, "
        f"{speed():.0f} ms to add up a million numbers"
    )


def commit() -> str:
    """The commit that is measured; "+" where the tree has changes."""

    def git(*words: str) -> str:
        argv = ["git", "-C", str(ROOT), *words]
        return subprocess.run(argv, capture_output=True, text=True, check=False).stdout.strip()

    changed = git("status", "--porcelain", "--untracked-files=no")
    return (git("rev-parse", "--short=12", "HEAD") or "unknown") + ("+" if changed else "")


def missed(result: Result) -> str:
    """Which bounds were not kept, in words; nothing where all were."""
    cases = [str(figures.get("case")) for figures in result.figures if figures.get("kept") is False]
    if not result.status:
        return ""
    if not result.figures:
        return "it printed no figure."
    return f"{'; '.join(cases)}." if cases else "the goal above is not reached."


def measurement(result: Result, path: Path, where: str, what: str, day: str) -> measured.Measurement:
    """What the page says of one benchmark."""
    about = ast.get_docstring(ast.parse(path.read_text(encoding="utf-8"))) or ""
    return {
        "title": result.name.replace("_", " ").capitalize(),
        "method": " ".join(about.partition("\n\n")[0].split()),
        "command": f"python {path.relative_to(ROOT).parent}/run.py {result.name}",
        "machine": where,
        "day": day,
        "commit": what,
        "missed": missed(result),
        "tables": measured.tables(result.figures),
        "notes": [],
    }


def measure(name: str, path: Path, arguments: list[str]) -> Result:
    """Runs one benchmark; its output is shown as well."""
    print(f"== {name}", flush=True)
    argv = [sys.executable, str(path), *arguments]
    output = ""
    with subprocess.Popen(argv, stdout=subprocess.PIPE, text=True, cwd=ROOT) as process:
        for line in process.stdout or ():
            print(line, end="", flush=True)
            output += line
    print(flush=True)
    figures = objects(output)
    return Result(name, process.returncode or int(not figures), figures)


def main() -> int:
    """Gives 1 where a bound was not kept or a benchmark printed nothing."""
    files = {path.stem.removesuffix("_bench"): path for path in sorted(HERE.glob("*_bench.py"))}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(files))
    words = sys.argv[1:]
    has_options = len(words) > 1 and words[1].startswith("--")
    options = parser.parse_args(words[:1] if has_options else words)
    unknown = sorted({*options.names} - {*files})
    if unknown:
        parser.error(f"there is no benchmark {', '.join(unknown)}; there are {', '.join(files)}")
    results = []
    for name in options.names or files:
        where, what = machine(), commit()
        results.append(measure(name, files[name], words[1:] if has_options else []))
        today = f"{datetime.datetime.now(datetime.UTC):%Y-%m-%d}"
        print(measured.section(measurement(results[-1], files[name], where, what, today)))
    return int(any(result.status for result in results))


if __name__ == "__main__":
    sys.exit(main())
