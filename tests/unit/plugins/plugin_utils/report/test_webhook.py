# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Messages reach the operator's webhook, and its URL is never revealed."""

from __future__ import annotations

import re
import socket
import ssl
import subprocess

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import WEBHOOK_VARIABLES
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _notify, _webhook
from ansible_collections.ringrift.p2p.tests.support import chat
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases

SLACK = "https://hooks.slack.com/services/T00/B00/SECRET="


@pytest.fixture(autouse=True)
def home(tmp_path, monkeypatch):
    """Set up an operator without a webhook URL and without proxies."""
    monkeypatch.setenv("HOME", str(tmp_path))
    for name in (*WEBHOOK_VARIABLES, "http_proxy", "HTTP_PROXY", "no_proxy", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
    return tmp_path


@pytest.fixture
def server():
    with chat.running() as found:
        yield found


@pytest.mark.parametrize("setting", [None, False, "", "false", "No", "none"])
def test_without_the_setting_there_are_no_messages(setting):
    assert _webhook.resolve_url(setting) is None


@pytest.mark.parametrize(
    "setting", [SLACK, f" {SLACK}\n", f'"{SLACK}"', f"<{SLACK}>", f"\u201c{SLACK}\u201d", f"\u200b{SLACK}"]
)
def test_a_pasted_url_is_accepted(setting):
    assert _webhook.resolve_url(setting) == SLACK


def test_true_uses_the_url_of_ringrifts_own_scripts(home, monkeypatch):
    (home / ".ringrift_slack_webhook").write_text(f"{SLACK}\n")
    for setting in (True, "true", "Yes"):
        assert _webhook.resolve_url(setting) == SLACK
    monkeypatch.setenv("SLACK_WEBHOOK_URL", f"{SLACK}/2")
    assert _webhook.resolve_url(True) == f"{SLACK}/2"
    monkeypatch.setenv("RINGRIFT_SLACK_WEBHOOK", f"{SLACK}/1")
    assert _webhook.resolve_url(True) == f"{SLACK}/1"


@pytest.mark.parametrize(
    "setting",
    [
        "ture",
        "hooks.slack.com/services/SECRET",
        "ftp://hooks.slack.com/SECRET",
        "https:/hooks.slack.com/SECRET",
        "https://hooks.slack.com/services/ SECRET",
        "https://hooks.slack.com/services/SECRET\u2026",
        "https://hooks.slack.com:SECRET/services",
        "https://me:SECRET@hooks.slack.com/services",
        "https://",
        ["https://hooks.slack.com/SECRET"],
    ],
)
def test_other_values_are_rejected_without_being_shown(setting):
    with pytest.raises(ValueError, match="p2p_notify") as caught:
        _webhook.resolve_url(setting)
    assert "SECRET" not in str(caught.value) and caught.value.__cause__ is None


@pytest.mark.parametrize("text", [None, "", "SECRET\n", f"{SLACK} SECRET"])
def test_true_without_a_usable_url_says_where_to_put_one(home, text):
    if text is not None:
        (home / ".ringrift_slack_webhook").write_text(text)
    with pytest.raises(ValueError, match=r"~/\.ringrift_slack_webhook") as caught:
        _webhook.resolve_url(True)
    assert "SECRET" not in str(caught.value)


def test_slack_and_mattermost_get_their_format(server):
    _webhook.send(server.address, "a < b & c")
    ((path, body, headers),) = server.requests
    assert path == chat.PATH and body == {"text": "a &lt; b &amp; c"}
    assert headers["Content-Type"] == "application/json" and "Python" not in headers["User-Agent"]


@pytest.mark.parametrize(
    ("host", "path", "wanted"),
    [
        ("discord.com", "/api/webhooks/1/x", {"content": "a < b", "allowed_mentions": {"parse": []}}),
        (
            "ptb.discordapp.com",
            "/api/webhooks/1/x?thread_id=2",
            {"content": "a < b", "allowed_mentions": {"parse": []}},
        ),
        ("discord.com", "/api/webhooks/1/x/slack", {"text": "a &lt; b"}),
        ("mydiscord.com", "/hooks/x", {"text": "a &lt; b"}),
    ],
)
def test_discord_gets_its_own_format_and_a_proxy_is_used(server, monkeypatch, host, path, wanted):
    monkeypatch.setenv("http_proxy", f"http://127.0.0.1:{server.server_port}")
    _webhook.send(f"http://{host}{path}", "a < b")
    url = _webhook._confirming(f"http://{host}{path}")
    assert [(asked, body) for asked, body, _headers in server.requests] == [(url, wanted)]


@pytest.mark.parametrize(("answer", "said"), [(404, "404 Not Found"), (302, "302 Found"), (500, "500")])
def test_a_rejection_is_an_error_without_the_url(server, answer, said):
    server.answer = answer
    with pytest.raises(OSError, match=said) as caught:
        _webhook.send(server.address, "x")
    assert "SECRET" not in str(caught.value) and caught.value.__cause__ is None and server.requests == []


def test_a_refused_connection_is_an_error_without_the_url(server):
    server.shutdown()
    server.server_close()
    with pytest.raises(OSError, match="refused") as caught:
        _webhook.send(server.address, "x")
    assert "127.0.0.1" not in str(caught.value)


def test_a_webhook_that_does_not_respond_times_out(server, monkeypatch):
    server.shutdown()
    monkeypatch.setattr(_webhook, "TIMEOUT", 0.2)
    with pytest.raises(OSError, match="timed out"):
        _webhook.send(server.address, "x")


@pytest.mark.parametrize(
    "text",
    [
        f"# alerts channel\n{SLACK}\n",
        f"{SLACK}  # alerts channel",
        f"SLACK_WEBHOOK_URL={SLACK}",
        f'export RINGRIFT_SLACK_WEBHOOK="{SLACK}"\r\n',
        f"\ufeff# {SLACK}/old\n\nurl = '{SLACK}' # new\nCHANNEL=alerts\n",
        f"webhook: {SLACK}",
    ],
)
def test_the_file_may_have_comments_and_assignments(home, text):
    (home / ".ringrift_slack_webhook").write_text(text)
    assert _webhook.resolve_url(True) == SLACK


def test_a_file_with_two_urls_is_rejected(home):
    (home / ".ringrift_slack_webhook").write_text(f"{SLACK}\n{SLACK}/2\n")
    with pytest.raises(ValueError, match="contains 2 URLs"):
        _webhook.resolve_url(True)


@pytest.mark.parametrize(
    ("status", "body", "reason"),
    [
        (410, "channel_is_archived", "410 Gone: channel_is_archived"),
        (404, '{"message": "Unknown Webhook", "code": 10015}', "404 Not Found: Unknown Webhook"),
        (403, f"no access to {chat.PATH}", "403 Forbidden: no access to"),
        (502, "<html><title>Bad gateway</title>" + "x" * 9999, "a web page (Bad gateway)"),
        (200, "<!DOCTYPE html><html><title>Sign in</title></html>", "a web page (Sign in)"),
        (200, '{"ok": false, "error": "invalid_token"}', "did not accept the message: invalid_token"),
        (200, '{"ok": false}', "did not accept the message"),
        (200, '{"status": "error", "message": "quota"}', "did not accept the message: quota"),
        (200, "Please log in\x1b[2J", "did not accept the message: Please log in"),
    ],
)
def test_a_reply_that_does_not_confirm_delivery_is_an_error_with_its_reason(server, status, body, reason):
    server.answer, server.body = status, body
    with pytest.raises(OSError, match=re.escape(reason)) as caught:
        _webhook.send(server.address, "x")
    assert "SECRET" not in str(caught.value) and str(caught.value).isprintable() and len(str(caught.value)) < 400


@pytest.mark.parametrize("body", ["", "ok", "OK\n", "1", '{"ok": true, "error": null}', '{"id": "7", "type": 0}'])
def test_an_acknowledgement_counts_as_delivered(server, body):
    server.body = body
    _webhook.send(server.address, "x")
    assert server.texts == ["x"]


def test_the_calling_process_does_not_use_the_network(server, monkeypatch):
    """On macOS, that can crash a forked Ansible worker."""
    monkeypatch.delattr(socket, "getaddrinfo")
    _webhook.send(server.address, "x")
    assert server.texts == ["x"]


def test_an_untrusted_certificate_gets_advice_that_works(tmp_path, monkeypatch):
    key, certificate = tmp_path / "key.pem", tmp_path / "certificate.pem"
    options = "req -x509 -newkey rsa:2048 -nodes -subj /CN=chat -addext subjectAltName=IP:127.0.0.1".split()
    subprocess.run(["openssl", *options, "-keyout", key, "-out", certificate], check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    with chat.running(context) as server:
        with pytest.raises(OSError, match=r"Install Certificates\.command.*SSL_CERT_FILE"):
            _webhook.send(server.address, "x")
        monkeypatch.setenv("SSL_CERT_FILE", str(certificate))
        _webhook.send(server.address, "x")
        assert server.texts == ["x"]


@pytest.mark.parametrize(
    ("body", "is_accepted"),
    [("OK", True), ('{"ok":true}', True), ("OK (not found)", False), ('{"ok":false,"msg":"not active"}', False)],
)
def test_a_heartbeat_is_a_get_request_that_the_service_must_accept(server, body, is_accepted):
    server.body = body
    outcome = _notify.ping(server.address, cases.healthy(), None)
    assert server.pings == [chat.PATH] and outcome.failed != is_accepted and "SECRET" not in outcome.text


def test_there_is_no_heartbeat_if_the_alert_was_lost_or_nothing_was_checked(server):
    blind = cases.healthy()
    blind["after"]["evaluated"] = False
    _notify.ping(server.address, blind, None)
    _notify.ping(server.address, cases.healthy(), _notify.NotificationOutcome("not sent", failed=True))
    assert server.pings == []


@pytest.mark.parametrize(("query", "sent"), [("", "?wait=true"), ("?thread_id=1&wait=false", "?thread_id=1&wait=true")])
def test_discord_is_asked_to_confirm_a_message(query, sent):
    url = "https://discord.com/api/webhooks/1/SECRET"
    assert (_webhook._confirming(url + query), _webhook._confirming(SLACK)) == (url + sent, SLACK)
