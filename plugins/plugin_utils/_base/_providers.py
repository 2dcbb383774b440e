# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of hosting providers, with the rules that detect them and the defaults that they imply."""

import fnmatch
import re
import typing as t

from ._host import HostSummary, ProviderName


class Provider(t.NamedTuple):
    """A provider, or a kind of machine. Its name is also the name of its group in the inventory."""

    # The SSH user, unless the hosts file sets one.
    user: str | None = None
    # The key of a host's entry that holds the provider's id of the machine.
    id_key: str | None = None
    # Prefixes of node names, in addition to the provider's own name.
    prefixes: tuple[str, ...] = ()
    # Other spellings of the key `provider`, in lower case and with underscores.
    aliases: tuple[str, ...] = ()
    # Whether it rents out containers behind an SSH gateway. Port 8770 may not be reachable at the SSH address.
    containers: bool = False
    # Whether runs configure its machines. Unmanaged machines are cluster members that are only queried over HTTP.
    managed: bool = True
    # Whether the collection has a role of that name.
    role: bool = False


_TABLE: dict[ProviderName, Provider] = {
    "lambda": Provider("ubuntu", aliases=("lambda_labs", "lambdalabs"), role=True),
    "vast": Provider("root", "vast_instance_id", aliases=("vast.ai", "vastai", "vast_ai"), containers=True, role=True),
    "hetzner": Provider("root", "hetzner_id", role=True),
    "nebius": Provider("ubuntu", "nebius_id", role=True),
    "vultr": Provider("root", "vultr_id", role=True),
    "runpod": Provider("root", "runpod_id", aliases=("run_pod",), containers=True, role=True),
    "aws": Provider("ubuntu", "aws_instance_id", aliases=("amazon", "ec2")),
    "mac": Provider(
        prefixes=("macbook", "macbookair", "macbookpro", "macmini", "macstudio", "mbp", "local-mac"),
        aliases=("macos", "apple"),
        managed=False,
    ),
    "local": Provider(prefixes=("localhost",), aliases=("localhost",)),
}
PROVIDERS: tuple[ProviderName, ...] = (*_TABLE, "other")
ROLES = tuple(name for name, provider in _TABLE.items() if provider.role)
DEFAULT_USERS = {name: provider.user for name, provider in _TABLE.items() if provider.user}
UNMANAGED = frozenset(name for name, provider in _TABLE.items() if not provider.managed)
CONTAINER_PROVIDERS = frozenset(name for name, provider in _TABLE.items() if provider.containers)

_ALIASES = {alias: name for name, provider in _TABLE.items() for alias in provider.aliases}
_ID_KEYS = {provider.id_key: name for name, provider in _TABLE.items() if provider.id_key}
_BY_PREFIX = {prefix: name for name, provider in _TABLE.items() for prefix in (name, *provider.prefixes)}
# The longest prefix is tried first, because `local-mac` is a Mac.
_PREFIX = re.compile(rf"({'|'.join(sorted(_BY_PREFIX, key=len, reverse=True))})(?![a-z])", re.IGNORECASE)


def is_managed(host: HostSummary | None) -> bool:
    """Return whether runs configure this host."""
    return bool(host and host["belongs"] and host["provider"] not in UNMANAGED)


def from_provider_key(value: str) -> ProviderName:
    """Return the provider that a value of the key `provider` stands for."""
    lowered = value.strip().lower()
    lowered = _ALIASES.get(lowered.replace("-", "_").replace(" ", "_"), lowered)
    # The prefix also matches values such as `Hetzner Cloud` and `runpod.io`.
    return lowered if lowered in PROVIDERS else from_host_name(lowered) or "other"


def parse_patterns(providers: object) -> tuple[list[tuple[re.Pattern[str], ProviderName]], list[str]]:
    """Parse the option that maps providers to lists of name patterns. Return `([(pattern, provider)], errors)`."""
    if providers is None:
        return [], []
    if not isinstance(providers, t.Mapping):
        return [], [f"providers is {providers!r}; expected a mapping of a provider to a list of name patterns"]
    compiled, errors = [], []
    for name, globs in providers.items():
        provider = from_provider_key(str(name))
        globs = re.split(r"[\s,]+", globs.strip()) if isinstance(globs, str) else globs
        if provider == "other" and name != "other":
            errors.append(f"providers has the key {name!r}; expected one of {', '.join(PROVIDERS)}")
        if not isinstance(globs, list) or not all(isinstance(glob, str) for glob in globs):
            errors.append(f'providers.{name} is {globs!r}; expected a list of name patterns, such as ["gpu-*"]')
        elif globs:
            compiled.append((re.compile("|".join(map(fnmatch.translate, globs)), re.IGNORECASE), provider))
    return compiled, errors


def from_id_keys(entry: t.Mapping[str, object]) -> dict[str, ProviderName]:
    """Return `{key: provider}` for each key of the entry that holds a provider's machine ID."""
    return {key: provider for key, provider in _ID_KEYS.items() if entry.get(key)}


def from_host_name(name: str) -> ProviderName | None:
    """Return the provider that a node's name starts with."""
    match = _PREFIX.match(name)
    return _BY_PREFIX[match.group(1).lower()] if match else None


def detect(
    name: str, entry: t.Mapping[str, object], patterns: t.Iterable[tuple[re.Pattern[str], ProviderName]] = ()
) -> tuple[ProviderName, str]:
    """Return `(provider, evidence)` from the key `provider`, a machine ID, the patterns or the name, in that order."""
    declared = entry.get("provider")
    if declared:
        provider = from_provider_key(str(declared))
        return provider, "key provider" if provider != "other" else f"key provider: {declared}"
    for key, provider in _ID_KEYS.items():
        if entry.get(key):
            return provider, f"key {key}"
    for pattern, provider in patterns:
        if pattern.match(name):
            return provider, "option providers"
    by_name = from_host_name(name)
    return (by_name, "name") if by_name else ("other", "none")
