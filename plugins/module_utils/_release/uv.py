# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Provides uv, the program that builds environments. It comes from the machine's package index, and is pinned."""

from __future__ import annotations

import base64
import hashlib
import html
import http.client
import io
import os
import pathlib
import platform
import re
import ssl
import typing as t
import urllib.error
import urllib.parse
import urllib.request
import zipfile

from .layout import UV_PROGRAM, UV_VERSION
from .new_programs import InstallationError
from .pip_settings import PipSettings

# The SHA-256 of the wheel for each architecture.
DIGESTS = {
    "x86_64": "95742d9e737d89a0e196341fa93908a31714da6a1f1473dfac493e2ff2860c32",
    "aarch64": "d96f7c0386aa907fbbfe95ab1a5ae3842e822c34b3ce0a5b7f0de0ef5ff178b3",
}
_TIMEOUT = 60.0
_LINK = re.compile(r"""href=["']([^"'#]+)""")


def provide(store: pathlib.Path, settings: PipSettings) -> str:
    """Return the path of uv in `store`, and download it if it is missing. Raises InstallationError and OSError."""
    program = store / UV_PROGRAM
    if not program.exists():
        with zipfile.ZipFile(io.BytesIO(_download(settings))) as wheel, open(store / "uv.partial", "wb") as partial:
            partial.write(wheel.read(f"uv-{UV_VERSION}.data/scripts/uv"))
            partial.flush()
            os.fchmod(partial.fileno(), 0o755)
            os.fsync(partial.fileno())
        os.replace(partial.name, program)
    return str(program)


def variables(store: pathlib.Path, settings: PipSettings) -> dict[str, str]:
    """Return uv's variables. As arguments, the passwords in URLs would be visible to every user."""
    values = {
        # Hard links need the cache on the environment's disk.
        "UV_CACHE_DIR": str(store / "cache"),
        "UV_LINK_MODE": "hardlink",
        "UV_PYTHON_INSTALL_DIR": str(store / "python"),
        "UV_DEFAULT_INDEX": "".join(settings.indexes[:1]),
        "UV_INDEX": " ".join(settings.indexes[1:]),
        # By default, uv prefers an extra index for every package that it has, in whatever version. pip does not.
        "UV_INDEX_STRATEGY": "unsafe-best-match",
        "UV_FIND_LINKS": ",".join(settings.find_links),
        "UV_INSECURE_HOST": " ".join(settings.trusted_hosts),
        "UV_SYSTEM_CERTS": "1",
        "SSL_CERT_DIR" if os.path.isdir(settings.certificates) else "SSL_CERT_FILE": settings.certificates,
        "SSL_CLIENT_CERT": settings.client_certificate,
        **dict.fromkeys(("HTTP_PROXY", "HTTPS_PROXY"), settings.proxy),
        **dict.fromkeys(("NO_COLOR", "UV_NO_WRAP"), "1"),
    }
    return {name: value for name, value in values.items() if value}


def _download(settings: PipSettings) -> bytes:
    """Return the pinned wheel from the first location that has it."""
    machine = platform.machine()
    if machine not in DIGESTS:
        raise InstallationError("other", f"environments can only be built on x86-64 and ARM, and not on {machine}")
    digest, errors = DIGESTS[machine], []
    # Indexes list the tags of a wheel in different orders.
    name = re.compile(rf"uv-{re.escape(UV_VERSION)}-[^/]*manylinux_2_17_{machine}[^/]*\.whl\Z")
    for location in (*settings.find_links, *(f"{index.rstrip('/')}/uv/" for index in settings.indexes)):
        try:
            for link in filter(lambda link: name.search(link.partition("?")[0]), _links(location, settings)):
                content = _get(link, location, settings)[1]
                if hashlib.sha256(content).hexdigest() == digest:
                    return content
                errors.append(f"{_public(link)} does not have the pinned checksum")
        except (OSError, ValueError, http.client.HTTPException) as exc:
            if not isinstance(exc, urllib.error.HTTPError) or exc.code != http.HTTPStatus.NOT_FOUND:
                errors.append(f"{_public(location)}: {exc}")
    reason = "; ".join(errors) or "none of the sources in pip's settings has it"
    raise InstallationError("network", f"uv {UV_VERSION} can't be downloaded: {reason}")


def _links(location: str, settings: PipSettings) -> list[str]:
    """Return the URLs of the files that a local folder or a page lists."""
    path = pathlib.Path(location.removeprefix("file://"))
    if location.startswith("file://") and not path.is_file():
        if not (path / "index.html").exists():
            return [entry.as_uri() for entry in path.glob("*.whl")]
        location = (path / "index.html").as_uri()
    url, page = _get(location, location, settings)
    return [urllib.parse.urljoin(url, html.unescape(link)) for link in _LINK.findall(page.decode(errors="replace"))]


def _get(url: str, location: str, settings: PipSettings) -> tuple[str, bytes]:
    """Return the final URL and its content. The credential of `location` only goes to that location's host."""
    request, source = urllib.request.Request(_public(url)), urllib.parse.urlsplit(location)
    parts = urllib.parse.urlsplit(request.full_url)
    if source.username and parts[:2] == urllib.parse.urlsplit(_public(location))[:2]:
        credential = urllib.parse.unquote_to_bytes(f"{source.username}:{source.password or ''}")
        request.add_unredirected_header("Authorization", f"Basic {base64.b64encode(credential).decode()}")
    handlers: list[t.Any] = [urllib.request.HTTPSHandler(context=_tls(parts, settings))]
    if settings.proxy:
        handlers.append(urllib.request.ProxyHandler(dict.fromkeys(("http", "https"), settings.proxy)))
    with urllib.request.build_opener(*handlers).open(request, timeout=_TIMEOUT) as response:
        return response.url, response.read()


def _tls(parts: urllib.parse.SplitResult, settings: PipSettings) -> ssl.SSLContext:
    kind = "capath" if os.path.isdir(settings.certificates) else "cafile"
    context = ssl.create_default_context()
    if settings.certificates:
        context.load_verify_locations(**{kind: settings.certificates})
    if settings.client_certificate:
        context.load_cert_chain(settings.client_certificate)
    if {parts.hostname, parts.netloc} & {*settings.trusted_hosts}:
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def _public(url: str) -> str:
    return re.sub(r"(?<=://)[^/]*@", "", url, count=1)
