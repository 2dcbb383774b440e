# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads where the machine's pip gets its packages. uv ignores pip's files and variables, and pip may be missing."""

from __future__ import annotations

import configparser
import os
import re
import typing as t

from .new_programs import InstallationError

DEFAULT_INDEX = "https://pypi.org/simple"


class PipSettings(t.NamedTuple):
    """The sources of packages, and how to connect to them. A URL may contain a password."""

    # The main index comes first. With `no-index`, there is none.
    indexes: list[str]
    find_links: list[str]
    trusted_hosts: list[str]
    certificates: str
    client_certificate: str
    proxy: str


def read() -> PipSettings:
    """Return the settings of `pip install` for the current user. Raises InstallationError."""
    parser, named = configparser.RawConfigParser(strict=False), os.environ.get("PIP_CONFIG_FILE", "")
    folders = [*os.environ.get("XDG_CONFIG_DIRS", "/etc/xdg").split(":")]
    paths = [*(f"{folder}/pip/pip.conf" for folder in folders), "/etc/pip.conf"]
    own = ["~/.pip/pip.conf", f"{os.environ.get('XDG_CONFIG_HOME') or '~/.config'}/pip/pip.conf"]
    paths += [named] if os.path.exists(named) else map(os.path.expanduser, own)
    try:
        parser.read([] if named == os.devnull else paths, encoding="utf-8")
    except configparser.Error as exc:
        # The error's own text quotes the line, which may have a password.
        raise InstallationError("other", f"pip's settings in {getattr(exc, 'source', 'pip.conf')} are invalid") from exc
    pairs = [pair for section in ("global", "install") if section in parser for pair in parser[section].items()]
    pairs += [(name[len("PIP_") :], value) for name, value in os.environ.items() if name.startswith("PIP_") and value]
    values = {name.lower().replace("_", "-"): value.strip() for name, value in pairs}
    indexes = [values.get("index-url") or DEFAULT_INDEX, *values.get("extra-index-url", "").split()]
    has_index = values.get("no-index", "").lower() not in ("1", "y", "yes", "t", "true", "on")
    return PipSettings(
        _existing(indexes) if has_index else [],
        _existing(values.get("find-links", "").split()),
        values.get("trusted-host", "").split(),
        os.path.expanduser(values.get("cert") or os.environ.get("REQUESTS_CA_BUNDLE", "")),
        os.path.expanduser(values.get("client-cert", "")),
        values.get("proxy", ""),
    )


def _existing(locations: t.Iterable[str]) -> list[str]:
    """Return the locations as URLs, without the local ones that are missing. pip skips those, but uv would fail."""
    local = (os.path.expanduser(re.sub("^file://", "", location)) for location in locations)
    return [path if "://" in path else f"file://{path}" for path in local if "://" in path or os.path.exists(path)]
