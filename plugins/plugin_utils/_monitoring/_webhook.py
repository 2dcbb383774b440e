# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Send messages to a Slack, Mattermost or Discord webhook.

Anyone who knows the webhook's URL can post to the channel. So the URL never appears in a result or an error.
"""

from __future__ import annotations

import hashlib
import html
import http.client
import json
import os
import re
import subprocess
import sys
import time
import typing as t
import urllib.parse

from ...module_utils._ringrift.launch import WEBHOOK_VARIABLES
from ...module_utils._ringrift.layout import WEBHOOK_URL_FILE
from .._base import _booleans, _name_matching, _text
from . import _webhook_post

MAX_FILE_SIZE = 65536
# A scheduled check has this variable. Its value says who has scheduled it.
SCHEDULED_VARIABLE = "P2P_SCHEDULED_BY"
# Seconds for each step of the request, and for the whole process.
TIMEOUT, DEADLINE = 10.0, 60.0
# Seconds before each repetition of a ping. A message is not repeated, because it may have arrived.
PING_RETRY_DELAYS = (1.0, 2.0, 4.0)
# The longest reason that is quoted, and the shortest part of a URL that is treated as a secret.
MAX_REASON, MIN_TOKEN = 300, 6
# Bodies with which services confirm a message. Slack, Mattermost and Healthchecks send `ok`. Healthchecks also
# responds with 200 to a ping that it ignores, but then with `OK (not found)` or `OK (rate limited)`.
ACKNOWLEDGEMENTS = ("", "ok", "1", "true", "accepted", "success", "created", "queued", "received", "sent")
FAILURES = ("false", "error", "fail", "failed", "failure")
CERTIFICATE_ADVICE = (
    "Python does not trust the server's certificate. With Python from python.org on macOS, run "
    "`Install Certificates.command` in its folder under /Applications. Otherwise, set SSL_CERT_FILE to a CA bundle"
)
_ASSIGNMENT = re.compile(r"\A\s*(export\s+)?[A-Za-z_]\w*(\s*=\s*|:\s+)")
# The number of characters that Discord accepts. The other services accept more.
DISCORD_MAX_LENGTH = 2000
_URL = re.compile(r"https?://[!-~]+\Z", re.IGNORECASE)


def resolve_url(setting: object) -> str | None:
    """Return the URL that `p2p_notify` refers to, or None if notifications are off. Raises ValueError.

    Without that setting, a scheduled check uses the webhook file as soon as it exists.
    """
    if setting is None and SCHEDULED_VARIABLE in os.environ and has_file():
        return url_from_file()
    text = "" if setting is None else _strip_decoration(str(setting))
    if _booleans.means_none(text) or _booleans.parse_boolean(text) is False:
        return None
    if _booleans.parse_boolean(text):
        return _default_url()
    if not _is_url(text):
        raise ValueError("p2p_notify must be true or a webhook URL that begins with https://")
    return text


def heartbeat_url(setting: object) -> str | None:
    """Return the URL in `p2p_heartbeat_url`, or None if it is not set. Raises ValueError."""
    text = "" if setting is None else _strip_decoration(str(setting))
    if _booleans.means_none(text) or _booleans.parse_boolean(text) is False:
        return None
    if not _is_url(text):
        raise ValueError("p2p_heartbeat_url must be a URL that begins with https://")
    return text


def _default_url() -> str:
    for name in WEBHOOK_VARIABLES:
        if os.environ.get(name):
            return _single_url(os.environ[name], name)
    return url_from_file()


def has_file() -> bool:
    """Return whether the operator has connected his chat through RingRift's webhook file."""
    return os.path.lexists(os.path.expanduser(WEBHOOK_URL_FILE))


def url_from_file() -> str:
    """Return the URL in RingRift's webhook file. Raises ValueError."""
    try:
        with open(os.path.expanduser(WEBHOOK_URL_FILE), encoding="utf-8", errors="replace") as file:
            return _single_url(file.read(MAX_FILE_SIZE), WEBHOOK_URL_FILE)
    except OSError as exc:
        raise ValueError(
            f"p2p_notify is true, but {WEBHOOK_URL_FILE} cannot be read ({exc.strerror}). "
            "Write your webhook URL to that file."
        ) from None


def _single_url(text: str, source: str) -> str:
    """Return the URL in a text that may have comments and shell assignments such as `export NAME=<url>`."""
    lines = [re.sub(r"(^|\s)#.*", "", _strip_decoration(line)) for line in text.splitlines()]
    values = [_strip_decoration(_ASSIGNMENT.sub("", line)) for line in lines]
    urls = list(dict.fromkeys(filter(_is_url, values)))
    if len(urls) > 1:
        raise ValueError(f"p2p_notify: {source} contains {len(urls)} URLs. Comment out all but one.")
    if not urls:
        raise ValueError(f"p2p_notify: {source} has no line with a webhook URL that begins with https://")
    return urls[0]


def _strip_decoration(text: str) -> str:
    """Remove the characters that editors and chat programs put around pasted text."""
    return _name_matching.EDITOR_ARTIFACTS.sub("", text).strip(" \t\r\n\"'<>")


def _is_url(text: str) -> bool:
    try:
        parts = urllib.parse.urlsplit(text)
        return bool(_URL.match(text) and parts.hostname and parts.port != 0 and parts.username is None)
    except ValueError:
        return False


def fingerprint(url: str) -> str:
    """Return a fingerprint that distinguishes URLs. It has only 16 bits, so it does not reveal the URL."""
    return hashlib.sha256(url.encode()).hexdigest()[:4]


def send(url: str, text: str | None) -> None:
    """Send a message, or a ping if there is no text.

    Raises OSError with the service's reason, but without the URL, unless delivery is confirmed.
    """
    body = None if text is None else _body(url, text)
    reply = _post(url, body)
    for delay in PING_RETRY_DELAYS if text is None else ():
        if reply["untrusted"] or not (reply["status"] in (0, 408, 429) or reply["status"] >= 500):
            break
        time.sleep(delay)
        reply = _post(url, body)
    error = _delivery_error(reply)
    if error:
        advice = f". {CERTIFICATE_ADVICE}" if reply["untrusted"] else ""
        raise OSError(_text.one_line(_redacted(error, url))[:MAX_REASON] + advice)


def _post(url: str, body: object) -> _webhook_post.Reply:
    request = json.dumps({"url": _confirming(url), "body": body, "timeout": TIMEOUT})
    command = [sys.executable, "-I", os.path.join(os.path.dirname(__file__), "_webhook_post.py")]
    try:
        process = subprocess.run(command, input=request, capture_output=True, text=True, timeout=DEADLINE, check=True)
        return t.cast(_webhook_post.Reply, json.loads(process.stdout))
    except subprocess.TimeoutExpired:
        return {"status": 0, "text": f"timed out after {DEADLINE:g} s", "untrusted": False}
    except (subprocess.CalledProcessError, ValueError):
        raise OSError(f"the helper process ({sys.executable}) failed") from None


def _delivery_error(reply: _webhook_post.Reply) -> str | None:
    """Return why a reply does not confirm delivery. None if it does."""
    status, body = reply["status"], reply["text"].strip()
    if not status:
        return body
    reason = _rejection_reason(body)
    if not 200 <= status < 300:
        response = f"the service responded with {status} {http.client.responses.get(status, '')}".rstrip()
        return f"{response}: {reason or body}" if body else response
    return reason and f"the service responded with {status}, but did not accept the message: {reason}"


def _rejection_reason(body: str) -> str | None:
    """Return the reason in a response body that is not an acknowledgement."""
    if body.startswith("<"):
        title = re.search(r"<title[^>]*>([^<]*)", body, re.IGNORECASE)
        return f"it sent a web page ({title[1].strip()})" if title else "it sent a web page"
    try:
        data = json.loads(body)
    except (ValueError, RecursionError):
        data = body
    if not isinstance(data, dict):
        return None if str(data).lower().rstrip(".!") in ACKNOWLEDGEMENTS else body
    refused = (
        any(str(data.get(key)).lower() in FAILURES for key in ("ok", "success", "status", "result"))
        or any(data.get(key) for key in ("error", "errors", "errcode"))
        or any(isinstance(data.get(key), int) and data[key] >= 400 for key in ("code", "status", "status_code"))
    )
    reasons = (data.get(key) for key in ("error", "errors", "errmsg", "description", "message"))
    return str(next(filter(None, reasons), body)) if refused else None


def _redacted(text: str, url: str) -> str:
    """Remove the URL from a text, including the parts of it that a service may quote."""
    parts = urllib.parse.urlsplit(url)
    tokens = [token for token in re.split(r"[/?&=]", f"{parts.path}?{parts.query}") if len(token) >= MIN_TOKEN]
    for secret in filter(None, (url, parts.path.strip("/"), parts.hostname, *tokens)):
        text = text.replace(secret, "***")
    return text


def _is_discord(url: str) -> bool:
    return bool(re.search(r"(^|\.)discord(app)?\.com\Z", urllib.parse.urlsplit(url).hostname or ""))


def _confirming(url: str) -> str:
    """Return the URL with `wait=true` for Discord, which otherwise responds before it has saved a message."""
    if not _is_discord(url):
        return url
    parts = urllib.parse.urlsplit(url)
    query = [pair for pair in parts.query.split("&") if pair and not pair.startswith("wait=")]
    return parts._replace(query="&".join([*query, "wait=true"])).geturl()


def _body(url: str, text: str) -> dict[str, t.Any]:
    if _is_discord(url) and not urllib.parse.urlsplit(url).path.rstrip("/").endswith("/slack"):
        return {"content": text[:DISCORD_MAX_LENGTH], "allowed_mentions": {"parse": []}}
    # Slack and Mattermost read these characters as the beginning of a link or a mention. Mattermost does not decode
    # them in a code block, so the `&&` of a command stays, which begins nothing.
    escaped = " && ".join(html.escape(part, quote=False) for part in text.split(" && "))
    # Slack turns addresses into links even in a code block.
    is_slack = re.search(r"(^|\.)slack(-gov)?\.com\Z", urllib.parse.urlsplit(url).hostname or "")
    return {"text": escaped, "parse": "none", "unfurl_links": False} if is_slack else {"text": escaped}
