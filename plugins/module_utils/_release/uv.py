# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Provides uv, the program that builds environments. It comes from the machine's package index, and is pinned."""

from __future__ import annotations

import base64
import concurrent.futures
import hashlib
import html
import http.client
import io
import os
import pathlib
import platform
import re
import shutil
import ssl
import typing as t
import urllib.error
import urllib.parse
import urllib.request
import zipfile

from . import package_cache
from .layout import UV_PROGRAM, UV_VERSION
from .new_programs import InstallationError, inherited_variables
from .pip_settings import PipSettings, public_url

# The SHA-256 of the wheel for each architecture.
DIGESTS = {
    "x86_64": "95742d9e737d89a0e196341fa93908a31714da6a1f1473dfac493e2ff2860c32",
    "aarch64": "d96f7c0386aa907fbbfe95ab1a5ae3842e822c34b3ce0a5b7f0de0ef5ff178b3",
}
# These apply unless pip's settings have a timeout. The second is pip's own default.
_TIMEOUT, _PROBE_TIMEOUT = 60.0, 15.0
_NETWORK_ERRORS = (OSError, ValueError, http.client.HTTPException)
# An image's other variables for uv would change what is installed and how, and pip ignores them.
_HARMLESS_VARIABLE = re.compile(r"UV_(\w*MIRROR\w*|PYTHON_DOWNLOADS_JSON_URL|CONCURRENT_\w+|HTTP_\w+)")
_LINK = re.compile(r"""href=["']([^"'#]+)""")


def provide(store: pathlib.Path, settings: PipSettings) -> str:
    """Return the path of uv in `store`, and download it if it is missing. Raises InstallationError and OSError."""
    program = store / UV_PROGRAM
    if not program.exists():
        copies = (other / UV_PROGRAM for other in package_cache.stores_of_node(store))
        copy = next(filter(os.path.isfile, copies), None)
        with _open_program(copy, settings) as source, open(store / "uv.partial", "wb") as partial:
            shutil.copyfileobj(source, partial)
            partial.flush()
            os.fchmod(partial.fileno(), 0o755)
            os.fsync(partial.fileno())
        os.replace(partial.name, program)
    return str(program)


def _open_program(copy: pathlib.Path | None, settings: PipSettings) -> t.IO[bytes]:
    if copy:
        return copy.open("rb")
    return zipfile.ZipFile(io.BytesIO(_download(settings))).open(f"uv-{UV_VERSION}.data/scripts/uv")


def variables(store: pathlib.Path, settings: PipSettings) -> dict[str, str]:
    """Return all variables for uv. As arguments, the passwords in URLs would be visible to every user."""
    values = {
        "UV_CACHE_DIR": str(package_cache.path_for(store)),
        "UV_LINK_MODE": "hardlink",
        "UV_PYTHON_INSTALL_DIR": str(store / "python"),
        "UV_DEFAULT_INDEX": "".join(settings.indexes[:1]),
        "UV_INDEX": " ".join(settings.indexes[1:]),
        # By default, uv prefers an extra index for every package that it has, in whatever version. pip does not.
        "UV_INDEX_STRATEGY": "unsafe-best-match",
        "UV_FIND_LINKS": ",".join(settings.find_links),
        "UV_INSECURE_HOST": " ".join(settings.trusted_hosts),
        **dict.fromkeys(("UV_HTTP_TIMEOUT", "UV_HTTP_CONNECT_TIMEOUT"), str(settings.timeout or "")),
        "UV_SYSTEM_CERTS": "1",
        "SSL_CERT_DIR" if os.path.isdir(settings.certificates) else "SSL_CERT_FILE": settings.certificates,
        "SSL_CLIENT_CERT": settings.client_certificate,
        **dict.fromkeys(("HTTP_PROXY", "HTTPS_PROXY"), settings.proxy),
        **dict.fromkeys(("NO_COLOR", "UV_NO_WRAP"), "1"),
    }
    inherited = inherited_variables().items()
    kept = {
        name: value for name, value in inherited if _HARMLESS_VARIABLE.fullmatch(name) or not name.startswith("UV_")
    }
    return {**kept, **{name: value for name, value in values.items() if value}}


def dead_sources(settings: PipSettings) -> dict[str, str]:
    """Return why each source that pip would skip does not work. uv would fail instead.

    If none works, none is skipped, so that the download itself reports the error.
    """
    sources = list(dict.fromkeys(settings.sources))
    if len(sources) < 2:
        return {}
    with concurrent.futures.ThreadPoolExecutor() as threads:
        errors = threads.map(lambda source: _probe(source, settings), sources)
    dead = {source: error for source, error in zip(sources, errors) if error}
    return {} if len(dead) == len(sources) else dead


def _probe(source: str, settings: PipSettings) -> str:
    """Return why uv can't use a source, or an empty string."""
    if source.startswith("file://"):
        return ""
    is_index = source in settings.indexes
    try:
        page = f"{source.rstrip('/')}/pip/" if is_index else source
        _open(page, source, settings, settings.timeout or _PROBE_TIMEOUT).close()
    except urllib.error.HTTPError as exc:
        # An index need not have that package, and uv may have a password that this probe lacks.
        lacks_package = is_index and exc.code in (http.HTTPStatus.FORBIDDEN, http.HTTPStatus.NOT_FOUND)
        return "" if lacks_package or exc.code == http.HTTPStatus.UNAUTHORIZED else str(exc)
    except _NETWORK_ERRORS as exc:
        return str(getattr(exc, "reason", exc)) or type(exc).__name__
    return ""


def _download(settings: PipSettings) -> bytes:
    """Return the pinned wheel from the first location that has it."""
    machine = platform.machine()
    if machine not in DIGESTS:
        raise InstallationError("other", f"environments can only be built on x86-64 and ARM, and not on {machine}")
    digest, errors = DIGESTS[machine], []
    # Indexes list the tags of a wheel in different orders.
    name = re.compile(rf"uv-{re.escape(UV_VERSION)}-[^/]*manylinux_2_17_{machine}[^/]*\.whl\Z")
    for source in (*settings.find_links, *settings.indexes):
        location = f"{source.rstrip('/')}/uv/" if source in settings.indexes else source
        try:
            for link in filter(lambda link: name.search(link.partition("?")[0]), _links(location, settings)):
                content = _get(link, location, settings)[1]
                if hashlib.sha256(content).hexdigest() == digest:
                    return content
                errors.append(f"{public_url(link)} does not have the pinned checksum")
        except _NETWORK_ERRORS as exc:
            if not isinstance(exc, urllib.error.HTTPError) or exc.code != http.HTTPStatus.NOT_FOUND:
                errors.append(f"{settings.describe(source)}: {exc}")
    tried = ", ".join(map(settings.describe, settings.sources)) or "there is none"
    reason = "; ".join(errors) or f"none of the sources in pip's settings has it: {tried}"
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
    """Return the final URL and its content."""
    with _open(url, location, settings, settings.timeout or _TIMEOUT) as response:
        return response.url, response.read()


def _open(url: str, location: str, settings: PipSettings, timeout: float) -> t.Any:
    """Return the response to a request. The credential of `location` only goes to that location's host."""
    request, source = urllib.request.Request(public_url(url)), urllib.parse.urlsplit(location)
    parts = urllib.parse.urlsplit(request.full_url)
    if source.username and parts[:2] == urllib.parse.urlsplit(public_url(location))[:2]:
        credential = urllib.parse.unquote_to_bytes(f"{source.username}:{source.password or ''}")
        request.add_unredirected_header("Authorization", f"Basic {base64.b64encode(credential).decode()}")
    handlers: list[t.Any] = [urllib.request.HTTPSHandler(context=_tls(parts, settings))]
    if settings.proxy:
        handlers.append(urllib.request.ProxyHandler(dict.fromkeys(("http", "https"), settings.proxy)))
    return urllib.request.build_opener(*handlers).open(request, timeout=timeout)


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
