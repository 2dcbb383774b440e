# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A program that runs under the orchestrator's interpreter and checks whether it has the required packages.

`python -B - '["aiohttp>=3.9", …]' < requirements_program.py` prints a JSON list with a `RequirementStatus` for each
requirement, or null if that one can't be checked. Versions are compared with the `packaging` library, or with pip's
copy of it. Without either, all entries are null.
"""

from __future__ import annotations

import json
import sys
import typing as t


class RequirementStatus(t.TypedDict):
    """The status of one requirement. `has` is the installed version, and `met` is whether it is acceptable."""

    name: str
    has: str | None
    met: bool


def installed_versions(canonical: t.Callable[[str], str]) -> dict[str, str]:
    """Return the version of each package that the interpreter has."""
    from importlib import metadata

    versions: dict[str, str] = {}
    for distribution in metadata.distributions():
        try:
            versions.setdefault(canonical(distribution.metadata["Name"]), distribution.version)
        except Exception:
            # This is what remains of a package that was not removed completely.
            continue
    return versions


def compare(lines: list[str]) -> list[RequirementStatus | None]:
    """Return the status of each requirement."""
    try:
        from packaging import requirements, utils, version
    except ImportError:
        try:
            from pip._vendor.packaging import requirements, utils, version  # type: ignore[no-redef]
        except ImportError:
            return [None] * len(lines)
    packages = installed_versions(utils.canonicalize_name)

    def compare_one(line: str) -> RequirementStatus | None:
        try:
            requirement = requirements.Requirement(line)
            installed_version = packages.get(utils.canonicalize_name(requirement.name))
            met = installed_version is not None and (
                not requirement.specifier
                or requirement.specifier.contains(version.Version(installed_version), prereleases=True)
            )
            applies = requirement.marker is None or requirement.marker.evaluate({"extra": ""})
        except ValueError:
            return None
        return {"name": requirement.name, "has": installed_version, "met": met or not applies}

    return [compare_one(line) for line in lines]


if __name__ == "__main__":
    sys.stdout.write(json.dumps(compare(json.loads(sys.argv[1]))) + "\n")
