# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the archive that a user sends to somebody who helps, with secrets masked. Pure."""

from __future__ import annotations

import hashlib
import io
import ipaddress
import re
import tarfile
import typing as t
import zlib

from ...module_utils._node import secrets
from .._base import _text
from .._node_files import _bundle
from . import _evidence

# Bytes of all files together, and of the part of the audit log that is included.
LIMIT = 200_000_000
AUDIT_LIMIT = 1_000_000
HOSTS_FILE = "distributed_hosts.yaml"
_KEY = re.compile(r"(?P<indent>[ ]*)(?P<dash>-[ ]+)?['\"]?(?P<name>[\w.-]+)['\"]?[ ]*:(?:[ ]+(?P<value>.*))?$")
# Keys of the hosts file that hold an address or host name.
_ADDRESS_KEYS = ("ssh_host", "ssh_proxy", "p2p_public_host", "tailscale_ip")
_IPV4 = r"(?<![\w.])(?:[0-9]{1,3}\.){3}[0-9]{1,3}(?![\w]|\.[0-9])"
_IPV6 = r"(?<![\w:.])(?=[0-9A-Fa-f:]*:[0-9A-Fa-f:]*:)[0-9A-Fa-f:]{2,39}(?![\w:])"
_ADDRESS = re.compile(f"{_IPV4}|{_IPV6}")

Files = t.Mapping[str, bytes]


class Masked(t.NamedTuple):
    """A hosts file without its secrets."""

    text: str
    secrets: set[str]
    # How many values were masked.
    replacements: int


def masked_hosts_file(text: str) -> Masked:
    """The hosts file without its secrets. It need not be valid YAML, because users often need help with a broken one.

    If a key has a secret's name, everything below it is masked as well.
    """
    lines: list[str] = []
    values: dict[str, str] = {}
    count = 0
    inside: int | None = None
    in_list = False
    for number, line in enumerate(text.splitlines()):
        indent = len(line) - len(line.lstrip(" "))
        if inside is not None and (
            not line.strip() or indent > inside or (indent == inside and in_list and line.lstrip().startswith("- "))
        ):
            values[f"SECRET_{number}"] = line.strip().lstrip("- ").strip("'\"")
            continue
        inside = None
        match = _KEY.match(line)
        if match and secrets.is_secret_name(match["name"]):
            inside, in_list = len(match["indent"]) + len(match["dash"] or ""), not match["dash"]
            values[f"SECRET_{number}"] = (match["value"] or "").strip().strip("'\"")
            line = f"{match['indent']}{match['dash'] or ''}{match['name']}: {secrets.MASK}"
            count += 1
        lines.append(line)
    shown = secrets.text("\n".join(lines))
    count += shown.count(secrets.MASK) - "\n".join(lines).count(secrets.MASK)
    return Masked(shown + "\n", secrets.spellings(secrets.values_in(values)), count)


class Addresses:
    """Replaces each address with the same placeholder everywhere. Loopback addresses and `0.0.0.0` stay."""

    def __init__(self, hosts_file: str = "") -> None:
        """`hosts_file`: its text. Host names that it gives as addresses are replaced, too."""
        self.known: dict[str, str] = {}
        found = {
            match["value"].partition("#")[0].strip().strip("'\"")
            for match in map(_KEY.match, hosts_file.splitlines())
            if match and match["name"] in _ADDRESS_KEYS and match["value"]
        }
        names = sorted((name for name in found if "." in name and not _is_address(name)), key=len, reverse=True)
        self._names = re.compile("|".join(rf"(?<![\w.-]){re.escape(name)}(?![\w-])" for name in names) or r"(?!)")

    def masked(self, text: str) -> str:
        """The text without addresses."""
        return _ADDRESS.sub(self._address, self._names.sub(self._placeholder, text))

    def _address(self, match: re.Match[str]) -> str:
        address = _is_address(match.group())
        if address is None or address.is_loopback or address.is_unspecified:
            return match.group()
        return self._placeholder(match)

    def _placeholder(self, match: re.Match[str]) -> str:
        return self.known.setdefault(match.group(), f"address-{len(self.known) + 1}")


def _is_address(text: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(text)
    except ValueError:
        return None


def evidence_of(archive: bytes) -> dict[str, bytes]:
    """`{NODE/name: content}` of an archive that `_evidence.archive` made. Raises ValueError for any other archive."""
    found: dict[str, bytes] = {}
    left = 2 * _evidence.LIMIT
    try:
        with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
            for member in tar:
                left -= member.size
                stream = tar.extractfile(member) if member.isreg() else None
                if left < 0 or stream is None or ".." in member.name.split("/") or member.name.startswith("/"):
                    raise ValueError(f"{_text.one_line(member.name)} is not an evidence file")
                found[member.name] = stream.read(member.size)
    except (tarfile.TarError, EOFError, OSError, zlib.error) as exc:
        raise ValueError(f"it can't be read: {exc}") from exc
    return found


class Bundle(t.NamedTuple):
    """The archive for the user to send."""

    archive: bytes
    # {name: bytes}
    inside: dict[str, int]
    left_out: list[str]
    # How many secrets and addresses were masked. None: addresses were not masked.
    secrets: int
    addresses: int | None


def build(
    name: str,
    files: Files,
    evidence: Files,
    hosts_file: str | None,
    mask_addresses: bool,
    left_out: t.Sequence[str] = (),
) -> Bundle:
    """Builds the bundle `name`. The same files always give the same bytes.

    `evidence` holds the archives of nodes, by name. The secrets of the hosts file are masked in all files. Other
    secrets were masked when the files were written.
    """
    found, missing = dict(files), list(left_out)
    for node, content in sorted(evidence.items()):
        try:
            found.update({f"evidence/{path}": text for path, text in evidence_of(content).items()})
        except ValueError as exc:
            missing.append(f"evidence/{node}: {exc}")
    masked = masked_hosts_file(hosts_file or "")
    if hosts_file is not None:
        found[HOSTS_FILE] = masked.text.encode("utf-8")
    addresses = Addresses(hosts_file or "")
    kept: dict[str, bytes] = {}
    left = LIMIT
    for path, content in sorted(found.items()):
        if len(content) > left:
            missing.append(f"{path}: {len(content)} bytes, which exceeds the bundle's limit of {LIMIT}")
            continue
        left -= len(content)
        text = secrets.scrub(content.decode("utf-8", "replace"), masked.secrets)
        kept[path] = (addresses.masked(text) if mask_addresses else text).encode("utf-8")
    listing = [f"{hashlib.sha256(content).hexdigest()}  {len(content):>9}  {path}\n" for path, content in kept.items()]
    listing += [f"left out: {item}\n" for item in missing]
    kept["CONTENTS.txt"] = "".join(listing).encode("utf-8")
    inside = {path: len(content) for path, content in sorted(kept.items())}
    archive = _bundle.archive({f"{name}/{path}": content for path, content in kept.items()})
    return Bundle(archive, inside, missing, masked.replacements, len(addresses.known) if mask_addresses else None)


def lines(path: str, bundle: Bundle) -> list[str]:
    """The summary for the operator."""
    nodes = sorted({item.split("/")[1] for item in bundle.inside if item.startswith("evidence/")})
    single = [item for item in bundle.inside if "/" not in item]
    addresses = (
        "addresses are not masked; to mask them, run `ansible-playbook ringrift.p2p.bundle -e p2p_mask_addresses=true`"
        if bundle.addresses is None
        else f"{bundle.addresses} addresses, each with the same placeholder wherever it appears"
    )
    return [
        f"bundle   {path} ({len(bundle.archive) / 1000:.0f} kB)",
        f"inside   {', '.join(single)}",
        f"evidence {_text.count(len(nodes), 'node')}{f' ({_text.names(nodes)})' if nodes else ''}",
        f"masked   {_text.count(bundle.secrets, 'value')} of {HOSTS_FILE} that may be secrets, wherever they appear",
        f"         {addresses}",
        *(f"left out {item}" for item in bundle.left_out),
        "Nothing was sent anywhere. It contains node, user and controller names, so read it before you share it.",
    ]
