# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the archive that an operator sends to get support, with secrets masked. Pure."""

import hashlib
import io
import ipaddress
import re
import tarfile
import typing as t
import zlib

from ...module_utils._node import secrets
from .._base import _archive, _text
from . import _evidence

# The maximum size of all files together, and of the included part of the audit log.
MAX_BYTES = 200_000_000
MAX_AUDIT_BYTES = 1_000_000
HOSTS_FILE = "distributed_hosts.yaml"
_KEY = re.compile(r"(?P<indent>[ ]*)(?P<dash>-[ ]+)?['\"]?(?P<name>[\w.-]+)['\"]?[ ]*:(?:[ ]+(?P<value>.*))?$")
# Keys of the hosts file that hold an address or host name.
_ADDRESS_KEYS = ("ssh_host", "ssh_proxy", "p2p_public_host", "tailscale_ip")
_ADDRESS_VALUE = re.compile(rf"""\b(?:{"|".join(_ADDRESS_KEYS)})['"]?[ ]*:[ ]*([^#}}\n]*?)(?=,[ ]|[#}}\n]|$)""")
_IPV4 = r"(?<![\w.])(?:[0-9]{1,3}\.){3}[0-9]{1,3}(?![\w]|\.[0-9])"
_IPV6 = r"(?<![\w:.])(?=[0-9A-Fa-f:]*:[0-9A-Fa-f:]*:)[0-9A-Fa-f:]{2,39}(?![\w:])"
_ADDRESS = re.compile(f"{_IPV4}|{_IPV6}")

Files = t.Mapping[str, bytes]


class MaskedHostsFile(t.NamedTuple):
    """A hosts file without its secrets."""

    text: str
    secrets: set[str]
    # How many values were masked.
    replacements: int


def masked_hosts_file(text: str) -> MaskedHostsFile:
    """Mask the secrets in a hosts file. It need not be valid YAML, because users often need help with a broken one.

    If a key has a secret's name, everything below it is masked as well.
    """
    lines: list[str] = []
    values: dict[str, str] = {}
    count = 0
    secret_indent: int | None = None
    in_list = False
    for number, line in enumerate(text.splitlines()):
        indent = len(line) - len(line.lstrip(" "))
        if secret_indent is not None and (
            not line.strip()
            or indent > secret_indent
            or (indent == secret_indent and in_list and line.lstrip().startswith("- "))
        ):
            values[f"SECRET_{number}"] = line.strip().lstrip("- ").strip("'\"")
            continue
        secret_indent = None
        match = _KEY.match(line)
        if match and secrets.is_secret_name(match["name"]):
            secret_indent, in_list = len(match["indent"]) + len(match["dash"] or ""), not match["dash"]
            values[f"SECRET_{number}"] = (match["value"] or "").strip().strip("'\"")
            line = f"{match['indent']}{match['dash'] or ''}{match['name']}: {secrets.MASK}"
            count += 1
        lines.append(line)
    masked_text = secrets.mask_text("\n".join(lines))
    count += masked_text.count(secrets.MASK) - "\n".join(lines).count(secrets.MASK)
    return MaskedHostsFile(masked_text + "\n", secrets.with_encodings(secrets.find_secret_values(values)), count)


class AddressMasker:
    """Replaces each address with the same placeholder everywhere. Loopback addresses and `0.0.0.0` are kept."""

    def __init__(self, hosts_file: str = "") -> None:
        """Prepare the masking. Host names that the text of `hosts_file` uses as addresses are replaced too."""
        self.placeholders: dict[str, str] = {}
        values = _ADDRESS_VALUE.findall(hosts_file)
        # A value may include a user and a port.
        words = {word for value in values for word in re.findall(r"[\w.-]+", re.sub(r"[\w.-]+@", "", value))}
        names = sorted((name for name in words if "." in name and not _parse_address(name)), key=len, reverse=True)
        self._names = re.compile("|".join(rf"(?<![\w.-]){re.escape(name)}(?![\w-])" for name in names) or r"(?!)")

    def masked(self, text: str) -> str:
        """Return the text with its addresses replaced."""
        return _ADDRESS.sub(self._address, self._names.sub(self._placeholder, text))

    def _address(self, match: re.Match[str]) -> str:
        address = _parse_address(match.group())
        if address is None or address.is_loopback or address.is_unspecified:
            return match.group()
        return self._placeholder(match)

    def _placeholder(self, match: re.Match[str]) -> str:
        return self.placeholders.setdefault(match.group(), f"address-{len(self.placeholders) + 1}")


def _parse_address(text: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(text)
    except ValueError:
        return None


def extract_evidence(archive: bytes) -> dict[str, bytes]:
    """Return the files of an archive from `_evidence.archive`. Raises ValueError for any other archive."""
    contents: dict[str, bytes] = {}
    remaining_bytes = 2 * _evidence.MAX_EVIDENCE_BYTES
    try:
        with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
            for member in tar:
                remaining_bytes -= member.size
                stream = tar.extractfile(member) if member.isreg() else None
                if (
                    remaining_bytes < 0
                    or stream is None
                    or ".." in member.name.split("/")
                    or member.name.startswith("/")
                ):
                    raise ValueError(f"{_text.one_line(member.name)} is not an evidence file")
                contents[member.name] = stream.read(member.size)
    except (tarfile.TarError, EOFError, OSError, zlib.error) as exc:
        raise ValueError(f"it can't be read: {exc}") from exc
    return contents


class SupportBundle(t.NamedTuple):
    """The archive for the user to send."""

    archive: bytes
    # The size of each file in bytes.
    sizes: dict[str, int]
    left_out: list[str]
    # How many secrets and addresses were masked. `addresses` is None if they were not masked.
    secrets: int
    addresses: int | None


def build(
    name: str,
    files: Files,
    evidence: Files,
    hosts_file: str | None,
    mask_addresses: bool,
    left_out: t.Sequence[str] = (),
) -> SupportBundle:
    """Build the bundle `name`. The same files always produce the same bytes.

    `evidence` holds the archives of nodes, by name. The secrets of the hosts file are masked in all files. Other
    secrets were masked when the files were written.
    """
    contents, omitted = dict(files), list(left_out)
    for node, content in sorted(evidence.items()):
        try:
            contents.update({f"evidence/{path}": text for path, text in extract_evidence(content).items()})
        except ValueError as exc:
            omitted.append(f"evidence/{node}: {exc}")
    masked = masked_hosts_file(hosts_file or "")
    if hosts_file is not None:
        contents[HOSTS_FILE] = masked.text.encode("utf-8")
    addresses = AddressMasker(hosts_file or "")
    included: dict[str, bytes] = {}
    remaining_bytes = MAX_BYTES
    for path, content in sorted(contents.items()):
        if len(content) > remaining_bytes:
            omitted.append(f"{path}: {len(content)} bytes, which exceeds the bundle's limit of {MAX_BYTES}")
            continue
        remaining_bytes -= len(content)
        text = secrets.scrub(content.decode("utf-8", "replace"), masked.secrets)
        included[path] = (addresses.masked(text) if mask_addresses else text).encode("utf-8")
    listing = [
        f"{hashlib.sha256(content).hexdigest()}  {len(content):>9}  {path}\n" for path, content in included.items()
    ]
    listing += [f"left out: {reason}\n" for reason in omitted]
    included["CONTENTS.txt"] = "".join(listing).encode("utf-8")
    sizes = {path: len(content) for path, content in sorted(included.items())}
    archive = _archive.pack({f"{name}/{path}": content for path, content in included.items()})
    return SupportBundle(
        archive, sizes, omitted, masked.replacements, len(addresses.placeholders) if mask_addresses else None
    )


def lines(path: str, bundle: SupportBundle) -> list[str]:
    """Summarize the bundle for the operator."""
    nodes = sorted({item.split("/")[1] for item in bundle.sizes if item.startswith("evidence/")})
    top_level = [item for item in bundle.sizes if "/" not in item]
    addresses = (
        "addresses are not masked, because p2p_mask_addresses is false"
        if bundle.addresses is None
        else f"{bundle.addresses} addresses, each with the same placeholder wherever it appears"
    )
    return [
        f"bundle   {path} ({len(bundle.archive) / 1000:.0f} kB)",
        f"inside   {', '.join(top_level)}",
        f"evidence {_text.pluralize(len(nodes), 'node')}{f' ({_text.join_names(nodes)})' if nodes else ''}",
        f"masked   {_text.pluralize(bundle.secrets, 'value')} of {HOSTS_FILE} that may be secrets, "
        "wherever they appear",
        f"         {addresses}",
        *(f"left out {item}" for item in bundle.left_out),
        "Nothing was sent anywhere. It contains node, user and controller names, so read it before you share it.",
    ]
