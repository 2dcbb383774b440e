# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changing the list of voters: the rules, a world of nodes that follow them at random, and real processes."""

from __future__ import annotations

import random
import threading
import time

import pytest
from real_cluster import Cluster
from ringrift_p2p import hosts, voters

pytestmark = pytest.mark.slow

NAMES = "abcdef"


class World:
    """Six nodes and a sequence of hosts files, which reach the nodes late and never backwards.

    Nodes restart, take lists, vote, elect, follow and lose sight of each other at random. A leader *leads* while a
    majority of its list follows it.
    """

    def __init__(self, seed):
        self.draw = random.Random(seed)
        self.lists = [tuple(self.draw.sample(NAMES, 3))]
        self.file, self.force, self.left = dict.fromkeys(NAMES, 0), dict.fromkeys(NAMES), dict.fromkeys(NAMES)
        self.term, self.follows, self.leads = dict.fromkeys(NAMES, 0), dict.fromkeys(NAMES), {}
        self.story = []
        for name in self.lists[0]:
            self.force[name] = self.lists[0]

    def hears(self, listener, speaker, listed, candidate):
        mine = self.force[listener]
        return (
            bool(mine)
            and speaker in mine
            and listener in listed
            and voters.accepts(mine, self.left[listener], listed, candidate)
        )

    def followers(self, leader):
        term, listed = self.leads[leader]
        return {
            name
            for name in listed
            if self.term[name] == term
            and self.force[name]
            and (name == leader or (self.follows[name] == leader and self.hears(name, leader, listed, False)))
        }

    def leading(self):
        return [name for name, (unused, listed) in self.leads.items() if len(self.followers(name)) > len(listed) // 2]

    def card(self, name):
        follows = self.follows[name]
        return {
            "voting": bool(self.force[name]),
            "voters": list(self.force[name] or ()),
            "listed": list(self.lists[self.file[name]]),
            "leader_id": follows if follows in self.leads and self.leads[follows][0] == self.term[name] else None,
        }

    def change_list(self):
        """Any other list, as long as those who are new are no majority of it; the one before is through, mostly."""
        listed = self.lists[-1]
        through = sum(bool(self.force[name]) and not voters.steps(self.force[name], listed) for name in listed)
        if through <= len(listed) // 2 and self.draw.random() < 0.9:
            return
        wanted = self.draw.sample(NAMES, self.draw.choice((3, 4, 5)))
        if len(set(wanted) - set(listed)) <= len(wanted) // 2:
            self.lists.append(tuple(wanted))

    def read_file(self):
        name = self.draw.choice(NAMES)
        self.file[name] = min(len(self.lists) - 1, self.file[name] + self.draw.choice((1, 9)))

    def restart(self):
        name = self.draw.choice(NAMES)
        self.follows[name] = None
        self.leads.pop(name, None)

    def walk(self, name):
        """What the node does once in a while: one step towards its hosts file, where it may."""
        wanted, mine = self.lists[self.file[name]], self.force[name]
        if (mine is None and name not in wanted) or (mine and not voters.steps(mine, wanted)):
            return
        quiet = self.draw.random() < 0.3
        if quiet:
            # Longer than it takes a leader without a majority to notice.
            self.leads = {leader: led for leader, led in self.leads.items() if leader in self.leading()}
        sight = self.draw.choice((0.3, 0.7, 1.0))
        told = {other: self.card(other) for other in NAMES if other != name and self.draw.random() < sight}
        if mine is None and not any(card["voters"] for card in told.values()):
            # Nobody is in sight at all. A first start is like this, and it has the same list everywhere.
            return
        following = tuple(voters.following(name, mine, wanted, told))
        if name in following:
            outcome = voters.fault(name, following, mine, told, quiet, wanted)
            self.story.append((name, mine, following, outcome))
            if outcome is None:
                self.force[name], self.left[name] = following, mine
                if name in self.leads:
                    self.leads[name] = (self.leads[name][0], following)
        elif name in self.leads:
            del self.leads[name]
        elif mine and name not in (voters.settled(told) or [name]):
            self.force[name] = self.left[name] = self.follows[name] = None
            self.story.append((name, "leaves"))

    def elect(self):
        able = [name for name in NAMES if self.force[name]]
        if not able:
            return
        name = self.draw.choice(able)
        listed, sight = self.force[name], self.draw.choice((0.5, 1.0))
        votes = {other for other in able if other != name and self.hears(other, name, listed, True)}
        votes = {other for other in sorted(votes) if self.draw.random() < sight} | {name}
        # Each votes once in a term.
        term = self.term[name] + 1
        votes = {other for other in votes if self.term[other] < term}
        for other in votes:
            self.term[other], self.follows[other] = term, None
            self.leads.pop(other, None)
        if len(votes) > len(listed) // 2:
            self.leads[name] = (term, listed)
            for other in votes - {name}:
                self.follows[other] = name
            self.story.append(("elected", name, term, listed, votes))

    def follow(self):
        for leader, (term, listed) in list(self.leads.items()):
            for name in listed:
                if (
                    name != leader
                    and self.hears(name, leader, listed, False)
                    and self.term[name] <= term
                    and self.draw.random() < 0.6
                ):
                    if name in self.leads:
                        if self.term[name] == term:
                            continue
                        del self.leads[name]
                    self.term[name], self.follows[name] = term, leader

    def step(self):
        chance = self.draw.random()
        if chance < 0.1 and len(self.lists) < 7:
            self.change_list()
        elif chance < 0.15:
            self.restart()
        elif chance < 0.25:
            self.read_file()
        elif chance < 0.6:
            self.walk(self.draw.choice(NAMES))
        elif chance < 0.75:
            self.elect()
        else:
            self.follow()


def explore(seeds, length=120):
    """(worlds in which another list than the first came into force for a majority, the first with two leaders)."""
    through = 0
    for seed in seeds:
        world = World(seed)
        for _unused in range(length):
            world.step()
            if len(world.leading()) > 1:
                return through, world
        through += any(
            sum(not voters.steps(world.force[name] or (), listed) for name in listed) > len(listed) // 2
            for listed in world.lists[1:]
        )
    return through, None


def test_nobody_leads_beside_another_leader_however_late_the_lists_come():
    through, broken = explore(range(600), 250)
    assert broken is None, (broken.lists, broken.story[-30:], broken.leads)
    assert through > 100


RULES = voters.accepts, voters.fault


def without_left(mine, unused_left, theirs, candidate):
    return RULES[0](mine, None, theirs, candidate)


def without_leader(name, wanted, before, told, unused_quiet=False, listed=None):
    told = {other: dict(card, leader_id=None) for other, card in told.items()}
    return RULES[1](name, wanted, before, told, True, listed)


def without_file(name, wanted, before, told, quiet=False, listed=None):
    told = {other: dict(card, listed=listed) for other, card in told.items()}
    return RULES[1](name, wanted, before, told, quiet, listed)


@pytest.mark.parametrize(
    "rule, without, seed",
    [
        ("accepts", lambda *unused: True, 263),
        ("accepts", without_left, 40),
        ("fault", lambda *unused: None, 6),
        ("fault", without_file, 367),
        ("fault", without_leader, 1406),
    ],
)
def test_each_rule_is_needed(rule, without, seed, monkeypatch):
    assert explore([seed], 300)[1] is None
    monkeypatch.setattr(voters, rule, without)
    assert explore([seed], 300)[1] is not None


class Watch:
    """Asks every node again and again who leads, beside the test: {term: who called itself leader in it}, the longest
    time without one, and who voted under what.
    """

    def __init__(self, cluster):
        self._cluster, self._ended = cluster, threading.Event()
        self.leaders, self.longest, self._since = {}, 0.0, time.monotonic()
        self._thread = threading.Thread(target=self._look, daemon=True)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *unused):
        self._ended.set()
        self._thread.join()

    def _look(self):
        while not self._ended.is_set():
            began = time.monotonic()
            for name in self._cluster.names:
                health = self._cluster.get(name, "/health", token=None, timeout=5.0)
                if health.get("role") == "leader":
                    self.leaders.setdefault(health["term"], set()).add(name)
                    self._since = time.monotonic()
            if time.monotonic() - began > 5:
                # Who stood still has watched nobody meanwhile.
                self._since = time.monotonic()
            self.longest = max(self.longest, time.monotonic() - self._since)


def follow(cluster, listed, *names):
    """Gives nodes a hosts file with these voters; seconds until all of them that run vote under that list."""
    cluster.write_hosts(listed, *names)

    def there():
        for name in names:
            status = cluster.get(name)
            if set(status.get("voter_node_ids", ())) != set(listed) or status["voting"] is not (name in listed):
                return False
        return cluster.leader(*names) is not None

    return cluster.wait(there, what=f"the voters to be {listed}")


def test_voters_come_and_go_while_the_cluster_runs(tmp_path):
    with Cluster(tmp_path, list(NAMES), ["a", "b", "c"]) as cluster:
        cluster.form()
        with Watch(cluster) as watch:
            follow(cluster, ["a", "b", "c", "d", "e"], *NAMES)
            # The leader is taken off, another one takes its place.
            leader = cluster.leader()
            left = [name for name in "abcde" if name != leader]
            follow(cluster, [*left, "f"], *NAMES)
            follow(cluster, left[:3], *NAMES)
        assert all(len(names) == 1 for names in watch.leaders.values()), watch.leaders
        # Who goes hands over; nobody who is not counted everywhere deposed a leader. On an idle machine it is a second.
        assert watch.longest < 20.0
        assert all(process.poll() is None for process in cluster.processes.values())


def test_two_of_five_that_are_gone_are_replaced_without_a_restart(tmp_path):
    with Cluster(tmp_path, list("abcdefg"), list("abcde")) as cluster:
        cluster.form()
        for name in "de":
            cluster.kill(name)
        cluster.wait(lambda: cluster.leader(*"abcfg") is not None)
        with Watch(cluster) as watch:
            follow(cluster, list("abcfg"), *"abcfg")
        assert all(len(names) == 1 for names in watch.leaders.values()), watch.leaders
        # One that comes back with the old file, alone with it, changes nothing.
        leader = cluster.leader(*"abcfg")
        cluster.start("d")
        cluster.wait(lambda: cluster.get("d").get("leader_id") == leader)
        assert cluster.leader(*"abcfg") == leader
        follow(cluster, list("abcfg"), *"abcdfg")


def test_a_change_waits_for_a_majority_of_the_former_list_and_says_so(tmp_path):
    with Cluster(tmp_path, list("abcd"), ["a", "b", "c"]) as cluster:
        cluster.form()
        for name in "bc":
            cluster.kill(name)
        cluster.write_hosts(list("abcd"), *"abcd")
        cluster.wait(lambda: "2 are needed" in (cluster.get("a").get("election_fault") or ""))
        assert cluster.get("a")["voter_node_ids"] == ["a", "b", "c"] and cluster.get("d")["voting"] is False
        # With the others back, who go on from their last list, it goes on by itself.
        cluster.start("b", "c")
        follow(cluster, list("abcd"), *"abcd")


def test_the_way_from_any_list_to_any_other_is_one_voter_at_a_time():
    draw = random.Random(7)
    for _unused in range(2000):
        mine, wanted = (draw.sample("abcdefghi", draw.randint(1, 7)) for _unused in range(2))
        seen = [mine]
        while voters.steps(seen[-1], wanted):
            seen.append(voters.towards(seen[-1], wanted))
            assert voters.steps(*seen[-2:]) == 1
            assert min(len(mine), len(wanted)) <= len(seen[-1]) <= max(len(mine), len(wanted)) + 1
            # A majority of each of the two shares a voter with every majority of the other.
            assert len(seen[-1]) // 2 + 1 + len(seen[-2]) // 2 + 1 > len({*seen[-1], *seen[-2]})
            # Whoever comes in late takes the same way.
            assert not voters.steps(voters.towards(sorted(seen[-2]), wanted), seen[-1])
        assert len(seen) - 1 == voters.steps(mine, wanted)


def test_a_voter_that_is_no_more_among_the_hosts_still_counts():
    hosts_ = {name: {"ssh_host": f"203.0.113.{number}"} for number, name in enumerate("ab", 1)}
    directory = hosts.Directory({"hosts": hosts_, "p2p_voters": ["a", "b"]}, "hosts.yaml")
    at = directory.voter_addresses(["a", "gone", "b"])
    assert at["a"] == "203.0.113.1:8771" and len(set(at.values())) == 3


def test_a_list_whose_majority_is_lost_for_good_stands_in_nobody_s_way_unless_the_lost_vote():
    before, wanted, gone = list("abcde"), ["a", "b", "f"], ("c", "d", "e")
    card = {"voting": True, "voters": before, "leader_id": None}

    def fault(told, lost=gone):
        return voters.fault("a", wanted, *voters.living(before, told, lost))

    assert fault({"b": card}) is None
    assert "one voter at a time" in fault({"b": card}, [])
    # Two of five are no majority, and a word for it that is wrong is not taken.
    assert fault({"b": card}, ["c", "d"]) and fault({"b": card, "c": card})
    # Another list that is in force by now counts all the same.
    assert "one voter at a time" in fault({"b": {**card, "voters": ["b", "g", "h"]}})


def test_survivors_of_a_lost_majority_lead_under_a_new_list_once_the_lost_are_named(tmp_path):
    with Cluster(tmp_path, list("abcdef"), list("abcde")) as cluster:
        cluster.start()
        cluster.wait(cluster.joined, 90)
        for name in "cde":
            cluster.kill(name)
        cluster.write_hosts(["a", "b", "f"], *"abf")
        cluster.wait(lambda: "are needed" in (cluster.get("a").get("election_fault") or ""), 90)
        for name in "cde":
            cluster._hosts[name]["p2p_voter_lost"] = True
        follow(cluster, ["a", "b", "f"], *"abf")
