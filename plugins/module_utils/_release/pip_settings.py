# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads where the machine's pip gets its packages. uv ignores pip's files and variables, and pip may be missing."""

from __future__ import annotations

import configparser
import contextlib
import math
import os
import re
import typing as t

from .new_programs import LONG_TIMEOUT, InstallationError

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
    # The seconds without data after which a download fails, or None if nothing sets them.
    timeout: int | None
    # The file or the variable that has set each source.
    origins: dict[str, str]

    @property
    def sources(self) -> list[str]:
        """Return the indexes, and then the pages and folders with links."""
        return [*self.indexes, *self.find_links]

    def describe(self, source: str) -> str:
        """Return a source without its password, and where it is set."""
        return f"{public_url(source)} ({self.origins[source]})"

    def without(self, sources: t.Container[str]) -> PipSettings:
        """Return the settings without these sources."""
        indexes, links = ([url for url in urls if url not in sources] for urls in (self.indexes, self.find_links))
        return self._replace(indexes=indexes, find_links=links)


class _Setting(t.NamedTuple):
    value: str
    origin: str


def public_url(url: str) -> str:
    """Return a URL without its credential."""
    return re.sub(r"(?<=://)[^/]*@", "", url, count=1)


def read() -> PipSettings:
    """Return the settings of `pip install` for the current user. Raises InstallationError."""
    settings = {"index-url": _Setting(DEFAULT_INDEX, "pip's default")}
    for name, setting in _stated_settings():
        key = name.lower().replace("_", "-")
        if setting.value or key != "index-url":
            settings["timeout" if key == "default-timeout" else key] = setting
    values = {name: setting.value for name, setting in settings.items()}
    sources = {name: _existing(values.get(name, "").split()) for name in ("index-url", "extra-index-url", "find-links")}
    has_index = values.get("no-index", "").lower() not in ("1", "y", "yes", "t", "true", "on")
    return PipSettings(
        [*sources["index-url"], *sources["extra-index-url"]] if has_index else [],
        sources["find-links"],
        values.get("trusted-host", "").split(),
        os.path.expanduser(values.get("cert") or os.environ.get("REQUESTS_CA_BUNDLE", "")),
        os.path.expanduser(values.get("client-cert", "")),
        values.get("proxy", ""),
        _seconds(values.get("timeout", "")),
        {url: settings[name].origin for name, urls in sources.items() for url in urls},
    )


def _stated_settings() -> t.Iterator[tuple[str, _Setting]]:
    """Yield the settings in pip's files and variables. A later one overrides an earlier one."""
    named, folders = os.environ.get("PIP_CONFIG_FILE", ""), os.environ.get("XDG_CONFIG_DIRS", "/etc/xdg").split(":")
    paths = [*(f"{folder}/pip/pip.conf" for folder in folders), "/etc/pip.conf"]
    own = ["~/.pip/pip.conf", f"{os.environ.get('XDG_CONFIG_HOME') or '~/.config'}/pip/pip.conf"]
    paths += [named] if os.path.exists(named) else map(os.path.expanduser, own)
    parsers = {} if named == os.devnull else {path: _parsed(path) for path in paths}
    for section in ("global", "install"):
        for path, parser in parsers.items():
            for name, value in parser[section].items() if section in parser else ():
                yield name, _Setting(value.strip(), f"set in {path}")
    for name, value in os.environ.items():
        if name.startswith("PIP_") and value:
            yield name.removeprefix("PIP_"), _Setting(value.strip(), f"set by {name}")


def _parsed(path: str) -> configparser.RawConfigParser:
    parser = configparser.RawConfigParser(strict=False)
    try:
        parser.read(path, encoding="utf-8")
    except configparser.Error as exc:
        # The error's own text quotes the line, which may have a password.
        raise InstallationError("other", f"pip's settings in {path} are invalid") from exc
    return parser


def _seconds(text: str) -> int | None:
    """Return a timeout in the whole seconds that uv needs."""
    with contextlib.suppress(OverflowError, ValueError):
        return min(max(1, math.ceil(float(text))), int(LONG_TIMEOUT))
    return None


def _existing(locations: t.Iterable[str]) -> list[str]:
    """Return the locations as URLs, without the local ones that are missing. pip skips those, but uv would fail."""
    local = (os.path.expanduser(re.sub("^file://", "", location)) for location in locations)
    return [path if "://" in path else f"file://{path}" for path in local if "://" in path or os.path.exists(path)]
