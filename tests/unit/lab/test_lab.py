# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pure parts of the lab: how it is laid out, what is broken in it, how differences are told."""

from __future__ import annotations

import ast
import io
import subprocess
import tarfile

import pytest
import yaml

NOW = 1_769_300_000.0


@pytest.fixture
def known():
    import topology

    return topology.nodes(topology.load())


@pytest.mark.parametrize(
    "text, expected",
    [
        ("deb http://mirror.example/debian bookworm main\n", "http://mirror.example/debian"),
        (
            "deb [signed-by=/k.gpg arch=amd64] https://m.example/debian trixie main contrib\n",
            "https://m.example/debian",
        ),
        (
            "# deb http://old.example/debian bookworm main\ndeb http://new.example/debian bookworm main\n",
            "http://new.example/debian",
        ),
        (
            "deb http://s.example/debian-security bookworm-security main\ndeb http://m.example/debian bookworm main\n",
            "http://m.example/debian",
        ),
        (
            "Types: deb\nURIs: http://m.example/debian\nSuites: bookworm bookworm-updates\nComponents: main\n",
            "http://m.example/debian",
        ),
        (
            "Types: deb\nURIs: http://s.example/\nSuites: bookworm-security\nComponents: main\n\n"
            "Types: deb\nURIs: http://m.example/d\nSuites: bookworm\nComponents: main\n",
            "http://m.example/d",
        ),
        ("deb cdrom:[Debian 12]/ bookworm main\n", None),
        ("deb https://tools.example/apt stable tools\n", None),
        ("", None),
    ],
)
def test_mirror_is_that_of_the_machines_own_sources(text, expected):
    import image

    assert image.sources_mirror([text], "debian") == expected


def test_another_distributions_sources_serve_no_debian():
    import image

    assert image.sources_mirror(["deb http://mirror.example/ubuntu noble main\n"], "ubuntu") is None


def test_lab_has_the_reports_nodes_in_the_places_of_the_example(known):
    assert len(known) == 22
    assert [name for name, node in known.items() if node.voter] == [
        "hetzner-cpu1",
        "hetzner-cpu2",
        "nebius-h100-3",
        "nebius-backbone-1",
        "vultr-a100-20gb",
    ]
    assert {node.provider for node in known.values() if not node.systemd} == {"vast", "runpod"}
    assert known["nebius-h100-1"].path == "/home/ubuntu/ringrift/ai-service"
    assert known["vast-29128352"].path == "/workspace/ringrift/ai-service"


@pytest.mark.parametrize("is_today", [True, False])
def test_vast_is_only_on_tailscale_where_ringrift_needs_it(is_today, monkeypatch):
    import topology

    monkeypatch.setattr(topology, "IS_TODAY", is_today)
    outside = {name for name, node in topology.nodes(topology.load()).items() if not node.overlay}
    assert outside == (set() if is_today else set(topology.VAST))


def test_every_fault_of_the_file_is_told_at_once():
    import topology
    from containers import LabError

    document = topology.load()
    del document["hosts"]["hetzner-cpu2"]
    document["hosts"]["vultr-a100-20gb"]["ssh_host"] = document["hosts"]["hetzner-cpu1"]["ssh_host"]
    document["hosts"]["vultr-a100-20gb"].pop("p2p_public_host", None)
    with pytest.raises(LabError) as caught:
        topology.nodes(document)
    assert "hosts.hetzner-cpu2 is missing" in str(caught.value)
    assert "198.51.100.51 stands at more than one node" in str(caught.value)


def test_cut_leaves_every_other_line_of_the_hosts_file_as_it_is(known):
    import topology

    import inventory

    whole = topology.hosts_text()
    kept = {"hetzner-cpu1", "vast-30274241"}
    text = inventory.cut(whole, kept)
    before, after = yaml.safe_load(whole), yaml.safe_load(text)
    assert set(after["hosts"]) == set(before["hosts"]) - (set(known) - kept)
    assert all(after["hosts"][name] == before["hosts"][name] for name in after["hosts"])
    assert after["p2p_voters"] == ["hetzner-cpu1"]
    lines = iter(whole.splitlines())
    assert all(line in lines for line in text.splitlines())


def test_cut_to_all_nodes_is_the_file_itself(known):
    import topology

    import inventory

    assert inventory.cut(topology.hosts_text(), set(known)) == topology.hosts_text()


@pytest.fixture
def checkout(known, tmp_path, monkeypatch):
    import broken
    import origin

    monkeypatch.setattr(origin, "CHECKOUT", tmp_path / "ringrift")
    origin.create(broken.built_in_seeds(known))
    return origin.CHECKOUT


def test_the_repository_has_only_tailscale_seeds_of_former_machines_built_in(known, checkout):
    import origin
    import topology

    tree = ast.parse(origin.git("show", f"origin/main:ai-service/{origin.SEED_LIST}"))
    (seeds,) = (ast.literal_eval(node.value) for node in tree.body if isinstance(node, ast.AnnAssign))
    assert len(seeds) == 5
    assert all(seed.startswith(topology.LAB_OVERLAY) for seed in seeds)
    assert set(seeds).isdisjoint(f"{node.overlay}:8770" for node in known.values())


def test_source_without_a_seed_list_is_refused():
    import origin

    with pytest.raises(ValueError):
        origin.with_seeds("BOOTSTRAP_SEEDS = []\n", ["100.64.0.1:8770"])


def test_a_node_has_a_clean_checkout_of_the_served_repository(known, checkout, tmp_path):
    import archive
    import broken
    import origin

    node = known["vultr-a100-40gb"]
    stream = archive.pack(broken.files(node, known, "hosts: {}"), NOW, broken.folders(node))
    subprocess.run(["tar", "-x", "--no-same-owner", "-C", tmp_path], input=stream, check=True)
    folder = f"{tmp_path}{node.path}"
    assert origin.git("-C", folder, "status", "--short", "--branch") == "## main...origin/main"
    assert origin.git("-C", folder, "remote", "get-url", "origin") == origin.URL


def test_only_nodes_with_a_relay_before_the_repair_name_one(known, monkeypatch):
    import broken

    monkeypatch.setattr(broken, "IS_TODAY", False)
    arguments = {name: broken.start_of(node, known).arguments for name, node in known.items()}
    relayed = {name: words for name, words in arguments.items() if "--relay-peers" in words}
    assert set(relayed) == {f"lambda-gh200-{number}" for number in (1, 2, 3, 5, 10, 11)}
    for words in relayed.values():
        peers, relays = words[words.index("--peers") + 1].split(","), words[words.index("--relay-peers") + 1].split(",")
        assert peers[: len(relays)] == relays


def test_nodes_at_vast_get_no_address_on_the_command_line(known):
    import broken

    assert all("--peers" not in broken.start_of(known[name], known).arguments for name in known if "vast-" in name)


def test_one_voter_is_the_coordinator(known):
    import broken

    environments = {name: dict(broken.start_of(node, known).environment) for name, node in known.items()}
    assert [name for name in known if "RINGRIFT_IS_COORDINATOR" in environments[name]] == ["hetzner-cpu1"]


def test_archive_keeps_owner_mode_time_and_links():
    import archive

    stream = archive.pack(
        [
            archive.File("/a/b", "text", mode=0o600, owner="ubuntu", modified=NOW - 5),
            archive.File("/a/link", link="/a/b"),
        ],
        NOW,
        [("/a", "root", 0o700)],
    )
    with tarfile.open(fileobj=io.BytesIO(stream)) as opened:
        folder, item, link = opened.getmembers()
    assert (folder.name, folder.mode, folder.isdir()) == ("a", 0o700, True)
    assert (item.name, item.mode, item.uid, item.mtime, item.size) == ("a/b", 0o600, 1000, NOW - 5, 4)
    assert (link.issym(), link.linkname) == (True, "/a/b")


def test_differences_name_node_kind_and_what_happened():
    import lab

    before = {"n": {"files": {"/a": "1", "/b": "1"}, "processes": {"7@100": "sleep"}}}
    after = {"n": {"files": {"/a": "2", "/c": "1"}, "processes": {"7@200": "sleep"}}}
    assert lab.differences(before, after) == [
        "n: file changed: /a",
        "n: file vanished: /b",
        "n: file appeared: /c",
        "n: process vanished: 7@100 sleep",
        "n: process appeared: 7@200 sleep",
    ]
    assert lab.differences(before, before) == []


@pytest.mark.parametrize("attached", [0, 1])
def test_a_network_that_docker_wrongly_counts_as_used_stays_for_the_next_lab(monkeypatch, attached):
    import containers

    def docker(*arguments, **_options):
        if arguments[:2] == ("network", "rm"):
            raise containers.LabError("docker network rm 1f: error while removing network: 1f has active endpoints")
        return {"ps -a": "", "rm -f": "", "network ls": "1f\n", "network inspect": f"{attached}\n"}[
            " ".join(arguments[:2])
        ]

    monkeypatch.setattr(containers, "docker", docker)
    if attached:
        with pytest.raises(containers.LabError, match="active endpoints"):
            containers.remove()
    else:
        containers.remove()
