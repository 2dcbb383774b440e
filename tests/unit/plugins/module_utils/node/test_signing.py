# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which signed requests are accepted and which are refused."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import signing

OLD, NEW = "the token of the cluster", "the next token of the cluster"
BODY = b"a message"


def receiver(*tokens, name="there", began=1000.0):
    return signing.Receiver(name, signing.keys(tokens), began)


def meet(who, now, name="there"):
    """Return the peer as seen by a sender whose clock is unrelated to the receiver's."""
    return signing.peer({"node_id": name, "signing": who.greeting(now)}, now - 5000.0)


def ask(who, now=1010.0, tokens=(OLD,), path="/heartbeat", name="there"):
    return signing.sign(signing.keys(tokens), "here", meet(who, now, name), "POST", path, BODY, now - 5000.0)


def refusal(who, header, method="POST", path="/heartbeat", now=1010.0):
    with pytest.raises(signing.Refused) as caught:
        who.check(header, method, path, now)
    return str(caught.value)


def test_a_signed_request_is_accepted_once_and_its_response_is_verified():
    there = receiver(OLD)
    request = ask(there)
    found = there.check(request.header, "POST", "/heartbeat", 1010.2)
    assert (found.sender, found.addressee, found.body) == ("here", "there", signing.digest(BODY))
    answer = there.answer(found, 200, b"fine")
    request.check_answer(answer, 200, b"fine")
    for wrong in ((answer, 200, b"not fine"), (answer, 403, b"fine"), (None, 200, b"fine"), ("\udcff", 200, b"fine")):
        with pytest.raises(signing.Refused, match="answer_unsigned"):
            request.check_answer(*wrong)
    assert refusal(there, request.header) == "replayed"


def test_the_token_is_never_sent():
    there = receiver(OLD)
    header = ask(there).header
    told = str(there.greeting(1010.0))
    for key in signing.keys([OLD]):
        assert OLD not in header + told and key.secret.decode() not in header + told


@pytest.mark.parametrize("place", range(9))
def test_no_field_can_be_changed(place):
    there = receiver(OLD, NEW)
    fields = ask(there).header.split(" ")
    fields[place] = str(int(fields[place]) + 1) if fields[place].isdigit() and place == 5 else "other"
    assert refusal(there, " ".join(fields)) in ("forged", "other_key", "unsigned")


def test_the_signature_covers_method_path_addressee_life_and_time():
    there, elsewhere = receiver(OLD), receiver(OLD, name="elsewhere")
    header = ask(there).header
    assert refusal(there, header, method="GET") == "forged" and refusal(there, header, path="/state") == "forged"
    assert refusal(elsewhere, header) == "other_addressee"
    # After a restart of the same node, a captured request is useless.
    assert refusal(receiver(OLD), header) == "other_life"
    for now in (1010.0 + signing.TIME_TOLERANCE + 1, 1010.0 - signing.TIME_TOLERANCE - 1):
        assert refusal(there, header, now=now) == "out_of_time"
    there.check(header, "POST", "/heartbeat", 1010.0 + signing.TIME_TOLERANCE - 1)


@pytest.mark.parametrize(
    "header", [None, "", "1", "Bearer x", " ".join("1abcdefgh"), "1 " * 9, "1 k s a l ² n b m", "2 " + "a " * 8]
)
def test_an_invalid_signature_counts_as_unsigned(header):
    assert refusal(receiver(OLD), header) == "unsigned"


def test_a_nonce_is_remembered_only_while_its_request_is_valid():
    there = receiver(OLD)
    early = signing.sign(signing.keys([OLD]), "here", meet(there, 1010.0), "POST", "/h", BODY, 1010.0 - 5000.0 + 29.0)
    there.check(early.header, "POST", "/h", 1010.0)
    for later in (1.0, 30.0, 58.9):
        assert refusal(there, early.header, path="/h", now=1010.0 + later) == "replayed"
    assert refusal(there, early.header, path="/h", now=1010.0 + 60.0) == "out_of_time"
    there.check(ask(there, now=1200.0).header, "POST", "/heartbeat", 1200.0)
    assert len(there._seen["here"][0]) == 1


def test_remembered_nonces_and_senders_are_limited(monkeypatch):
    monkeypatch.setattr(signing, "MAX_NONCES", 5)
    monkeypatch.setattr(signing, "MAX_SENDERS", 2)
    there = receiver(OLD)
    for _unused in range(5):
        there.check(ask(there).header, "POST", "/heartbeat", 1010.0)
    assert refusal(there, ask(there).header) == "too_many_messages"
    to, keys = meet(there, 1010.0), signing.keys([OLD])
    there.check(signing.sign(keys, "second", to, "POST", "/h", b"", -3990.0).header, "POST", "/h", 1010.0)
    third = signing.sign(keys, "third", to, "POST", "/h", b"", -3990.0)
    assert refusal(there, third.header, path="/h") == "too_many_senders"


def test_a_two_phase_token_rotation_works_in_any_order_of_nodes():
    before, during, after = (OLD,), (NEW, OLD), (NEW,)
    for phase in ((before, during), (during, after)):
        for here in phase:
            for there in phase:
                who = receiver(*there)
                who.check(ask(who, tokens=here).header, "POST", "/heartbeat", 1010.0)
    assert refusal(receiver(*after), ask(receiver(*before), tokens=before).header) == "other_key"


@pytest.mark.parametrize(
    "health",
    [
        None,
        [],
        {},
        {"node_id": "x", "signing": None},
        {"node_id": "x", "signing": {"life": "a b", "clock": 1, "keys": []}},
        {"node_id": "x", "signing": {"life": "a", "clock": True, "keys": []}},
        {"node_id": "x", "signing": {"life": "a", "clock": 1e308, "keys": []}},
        {"node_id": "x\ny", "signing": {"life": "a", "clock": 1, "keys": []}},
        {"node_id": "", "signing": {"life": "a", "clock": 1, "keys": []}},
        {"node_id": "x", "signing": {"life": "a", "clock": 1, "keys": ["k"] * 99}},
    ],
)
def test_an_invalid_health_response_gives_no_peer(health):
    assert signing.peer(health, 1.0) is None


def test_a_token_file_has_one_token_per_line():
    assert signing.tokens("new \n\n old\n") == ["new", "old"] and signing.tokens("\n") == []
