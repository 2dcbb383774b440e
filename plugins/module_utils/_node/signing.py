# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Signs requests between nodes, so that a sender proves that it has the cluster's token without sending it.

A request has a header of nine space-separated fields: version, key ID, sender, addressee, the addressee's life, time in
milliseconds, nonce, SHA-256 of the body, and the HMAC-SHA256 over all of these, the method and the path. A response has
three: version, key ID, and the HMAC over the request's nonce, both names, the status and the digest of the body.

A node's *life* is a random session ID that changes each time its orchestrator starts. The time in a request is that of
the *addressee*, on a monotonic clock that starts with that session. The addressee's public `/health` reports this time,
its name, its life and its key IDs. So clocks need not be synchronized, setting one back does not help an attacker, and
captured requests are useless after a restart.

A token file has one token per line, and all of them are accepted. A sender uses the first one that the addressee knows.
The functions in this module do no I/O.
"""

from __future__ import annotations

import hashlib
import hmac
import re
import secrets
import typing as t
from collections import deque

HEADER = "X-RingRift-Signature"
VERSION = "1"
# A request may be this many seconds early or late.
TIME_TOLERANCE = 30.0
# These limit the number of remembered nonces per sender, and the number of senders.
MAX_NONCES = 4096
MAX_SENDERS = 4096


class Key(t.NamedTuple):
    """The public ID and the signing secret that are derived from a token."""

    id: str
    secret: bytes


class Peer(t.NamedTuple):
    """The values from a node's `/health` that are needed to sign requests to it."""

    name: str
    life: str
    keys: list[str]
    # This is the peer's clock minus the local clock, in seconds.
    offset: float


class Signature(t.NamedTuple):
    """The fields of a request's header."""

    key: str
    sender: str
    addressee: str
    life: str
    time: str
    nonce: str
    body: str
    mac: str


class Refused(Exception):
    """A request or a response was refused. The message is a single identifier, which is also the name of a counter."""


def tokens(text: str) -> list[str]:
    """Return the tokens in the text of a token file. The first one is the current token."""
    return [line.strip() for line in text.splitlines() if line.strip()]


def keys(token_values: t.Iterable[str]) -> list[Key]:
    """Derive a key from each token. The ID is a separate digest, so it reveals nothing about the secret."""
    return [
        Key(_mac(token.encode(), "key id")[:16], _mac(token.encode(), "signing").encode()) for token in token_values
    ]


def _mac(secret: bytes, *parts: str) -> str:
    return hmac.digest(secret, "\n".join(("ringrift-p2p", *parts)).encode("utf-8", "surrogateescape"), "sha256").hex()


def digest(body: bytes) -> str:
    """Return the digest of a body, as used in a signature."""
    return hashlib.sha256(body).hexdigest()


def peer(health: t.Any, now: float) -> Peer | None:
    """Parse a response to `GET /health` that arrived at `now`. Return None if the node does not support signatures."""
    if not isinstance(health, dict) or not isinstance(health.get("signing"), dict):
        return None
    name, signing = health.get("node_id"), health["signing"]
    life, clock, key_ids = signing.get("life"), signing.get("clock"), signing.get("keys")
    if not isinstance(name, str) or not isinstance(life, str) or len(name.split()) != 1 or len(life.split()) != 1:
        return None
    if not isinstance(clock, (int, float)) or isinstance(clock, bool) or not 0 <= clock < 1e12:
        return None
    if not isinstance(key_ids, list) or len(key_ids) > 16:
        return None
    return Peer(name, life, [key_id for key_id in key_ids if isinstance(key_id, str)], clock - now)


def choose_key(own_keys: t.Sequence[Key], peer_key_ids: t.Sequence[str]) -> Key:
    """Return the first local key that the peer knows. If it knows none, return the first key, which it will refuse."""
    return next((key for key in own_keys if key.id in peer_key_ids), own_keys[0])


class SignedRequest(t.NamedTuple):
    """The header of a signed request, and the values that are needed to verify the response."""

    header: str
    key: Key
    names: tuple[str, str]
    nonce: str

    def check_answer(self, header: str | None, status: int, body: bytes) -> None:
        """Raise Refused unless the addressee has signed the response."""
        expected = _response_header(self.key, self.nonce, self.names, status, body)
        if not hmac.compare_digest((header or "").encode("utf-8", "surrogateescape"), expected.encode()):
            raise Refused("answer_unsigned")


def sign(
    own_keys: t.Sequence[Key], sender: str, addressee: Peer, method: str, path: str, body: bytes, now: float
) -> SignedRequest:
    """Sign a request. `path` includes the query, and `now` must come from the clock that was passed to `peer`."""
    key, nonce = choose_key(own_keys, addressee.keys), secrets.token_hex(12)
    fields = [
        VERSION,
        key.id,
        sender,
        addressee.name,
        addressee.life,
        str(int((now + addressee.offset) * 1000)),
        nonce,
        digest(body),
    ]
    fields.append(_mac(key.secret, "request", method, path, *fields))
    return SignedRequest(" ".join(fields), key, (sender, addressee.name), nonce)


def _response_header(key: Key, nonce: str, names: tuple[str, str], status: int, body: bytes) -> str:
    return " ".join((VERSION, key.id, _mac(key.secret, "answer", nonce, *names, str(status), digest(body))))


class Receiver:
    """The receiving side, which verifies requests, remembers nonces while they are valid, and signs responses."""

    def __init__(self, name: str, own_keys: t.Sequence[Key], started_at: float) -> None:
        self._name, self._keys, self._started_at = name, {key.id: key for key in own_keys}, started_at
        self._life = secrets.token_hex(12)
        # This maps each sender to its nonces, and to `(time, nonce)` pairs in order of arrival.
        self._seen: dict[str, tuple[set[str], deque[tuple[float, str]]]] = {}

    def greeting(self, now: float) -> dict[str, t.Any]:
        """Return the public `signing` section of `/health`."""
        return {"life": self._life, "clock": round(now - self._started_at, 3), "keys": list(self._keys)}

    def check(self, header: str | None, method: str, path: str, now: float) -> Signature:
        """Verify and return the signature of a request. Raises Refused.

        The caller must still compare the `digest` of the body with the one in the signature.
        """
        version, *fields = (header or "").split(" ")
        if version != VERSION or len(fields) != 8 or not re.fullmatch("[0-9]{1,16}", fields[4]):
            raise Refused("unsigned")
        signature = Signature(*fields)
        key = self._keys.get(signature.key)
        if key is None:
            raise Refused("other_key")
        expected = _mac(key.secret, "request", method, path, version, *fields[:-1])
        if not hmac.compare_digest(signature.mac.encode("utf-8", "surrogateescape"), expected.encode()):
            raise Refused("forged")
        if signature.addressee != self._name:
            raise Refused("other_addressee")
        if signature.life != self._life:
            raise Refused("other_life")
        self._check_and_record_nonce(signature, now - self._started_at)
        return signature

    def _check_and_record_nonce(self, signature: Signature, now: float) -> None:
        if abs(int(signature.time) / 1000 - now) > TIME_TOLERANCE:
            raise Refused("out_of_time")
        if signature.sender not in self._seen and len(self._seen) >= MAX_SENDERS:
            raise Refused("too_many_senders")
        nonces, order = self._seen.setdefault(signature.sender, (set(), deque()))
        # A nonce can stay valid for twice the window after its arrival.
        while order and order[0][0] < now - 2 * TIME_TOLERANCE:
            nonces.discard(order.popleft()[1])
        if signature.nonce in nonces:
            raise Refused("replayed")
        if len(nonces) >= MAX_NONCES:
            raise Refused("too_many_messages")
        nonces.add(signature.nonce)
        order.append((now, signature.nonce))

    def answer(self, request: Signature, status: int, body: bytes) -> str:
        """Return the signature header for the response to a verified request."""
        return _response_header(self._keys[request.key], request.nonce, (request.sender, self._name), status, body)
