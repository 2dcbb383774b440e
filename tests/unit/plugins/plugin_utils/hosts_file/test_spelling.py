# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Misspelt names, keys and values in the hosts file are corrected, or reported or refused with their line."""

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _file_findings, _parser, _spelling

HOSTS = "hosts:\n  alpha-1:\n    ssh_host: 203.0.113.1\n  beta-1:\n    ssh_host: 203.0.113.2\n"


def parse(text):
    return _parser.parse(text, "hosts.yaml")


@pytest.mark.parametrize(
    "written, right",
    [
        ("preferred_leader: Alpha-1  # the big one", "preferred_leader: alpha-1  # the big one"),
        ("p2p_voters: [Alpha-1, 'beta_1']", "p2p_voters: [alpha-1, 'beta-1']"),
        ("p2p_voters:\n- beta-1,\n- \u201calpha-1\u201d", "p2p_voters:\n- beta-1\n- alpha-1"),
        ("p2p_voters: alpha-1, beta-1", "p2p_voters: [alpha-1, beta-1]"),
        ("P2P_Voters: [alpha-1]", "p2p_voters: [alpha-1]"),
        ("p2p_voters: alpha-1 and beta-1", "p2p_voters: [alpha-1, beta-1]"),
        ("""p2p_voters: '["alpha-1", "beta-1"]'""", "p2p_voters: [alpha-1, beta-1]"),
        ("elo_sync: {coordinator: BETA-1}", "elo_sync: {coordinator: beta-1}"),
        ("preferred_leader: none", "preferred_leader: null"),
    ],
)
def test_a_misspelt_host_name_is_corrected_in_the_file(written, right):
    content, corrections = _spelling.correct_file(f"{written}\n{HOSTS}".encode())
    assert content.decode() == f"{right}\n{HOSTS}"
    assert corrections and _spelling.correct_file(content) == (content, [])
    assert parse(f"{written}\n{HOSTS}")["voters"] == parse(content)["voters"]


@pytest.mark.parametrize(
    "written, right, key, value",
    [
        ("P2P_Enabled: false", "p2p_enabled: false", "belongs", False),
        ("Status: retired", "status: retired", "belongs", False),
        ("nat-blocked: true", "nat_blocked: true", "nat_blocked", True),
        ("nat_blocked: 1", "nat_blocked: true", "nat_blocked", True),
        ("p2p_enabled: 'no'", "p2p_enabled: false", "belongs", False),
        ('relay_capable: "True"', "relay_capable: true", "relay_capable", True),
        ("ssh_port: 02222", "ssh_port: 2222", "ssh_port", 2222),
        ("gpu_vram_gb: 96G", "gpu_vram_gb: 96", "gpu_vram_gb", 96),
        ("gpu_vram_gb: 81920 MiB", "gpu_vram_gb: 80", "gpu_vram_gb", 80),
        ("relay_primary: Alpha_1", "relay_primary: alpha-1", "relays", ["alpha-1"]),
        ("role: GPU-Training-Primary", "role: gpu_training_primary", "role", "gpu_training_primary"),
        ("role: Coordinator", "role: Coordinator", "role", "coordinator"),
        ("role: standby-coordinator", "role: standby_coordinator", "role", "standby_coordinator"),
    ],
)
def test_a_misspelt_key_or_value_is_corrected_in_the_file(written, right, key, value):
    text = HOSTS + "    {}\n"
    content = _spelling.correct_file(text.format(written).encode())[0].decode()
    assert content == text.format(right)
    assert parse(content)["hosts"]["beta-1"][key] == value == parse(text.format(written))["hosts"]["beta-1"][key]


VALUES = {
    ("p2p_enabled", "belongs"): {
        True: ["yes", "Y", "on", "1", "enabled", "T", "'true'", "true,", "ＴＲＵＥ", "''"],
        False: ["no", "N", "OFF", "0", "disabled", "f", "'False'", "\u201cfalse\u201d"],
    },
    ("p2p_maintenance", "maintenance"): {
        "no reason is given": ["true", "'yes'", "1", "on"],
        None: ["'false'", "n", "0", "''", "none", "n/a", "'-'"],
        "disk": ["disk", "' disk '"],
    },
    ("status", "belongs"): {
        False: ["Retired", "retired,", "off", "proxy-only", "Needs Setup"],
        # RingRift knows no others.
        True: ["ready", "active", "none", "~", "maintenance", "broken", "down", "in maintenance", "not ready"],
    },
    ("ssh_port", "ssh_port"): {
        2222: ["2222", "'2222'", "02222", "'2222,'", "2222.0", "２２２２", "':2222'"],
        22: ["~", "''", "none"],
    },
    ("gpu_vram_gb", "gpu_vram_gb"): {
        96: ["96", "96G", "96 GB", "96GiB", "'96'", "98304 MB", "96 GB,", "096"],
        1536: ["1.5T", "1.5 TB"],
        0.5: [".5"],
        80: ["81920"],
        81.92: ["81.920"],
        None: ["none", "n/a", "''", "~"],
    },
    ("tailscale_ip", "tailscale_address"): {
        "100.64.0.3": ["100.64.0.3/32", "100.64.0.3:8770", "'100.64.0.3,'", "http://100.64.0.3", "１００.64.0.3"],
        "fd7a:115c:a1e0::3": ["[fd7a:115c:a1e0::3]", "'[fd7a:115c:a1e0::3]'", "fd7a:115c:a1e0::3"],
    },
    ("p2p_public_host", "public_address"): {
        "198.51.100.9": ["198.51.100.9/32", "198.51.100.9:8770", "root@198.51.100.9", "<198.51.100.9>"],
        "2001:db8::9": ["'[2001:db8::9]:8770'"],
    },
    ("ringrift_path", "path"): {
        "/srv/x": ["/srv/x,", "\u201c/srv/x\u201d", "\"'/srv/x'\"", "/srv/x\u00a0"],
        None: ["none", "n/a"],
    },
    ("ssh_user", "ssh_user"): {"root": ["root,", "\u2018root\u2019", "root\u200b"], None: ["none"]},
    ("ssh_key", "ssh_key"): {"~/.ssh/id": ["~/.ssh/id;", "'\"~/.ssh/id\"'"], None: ["none", "''"]},
    ("provider", "provider"): {"vast": ["Vast.ai", "VAST"], "hetzner": ["Hetzner Cloud"], "other": ["ovh"]},
}


@pytest.mark.parametrize(
    "key, field, right, written",
    [(*keys, right, text) for keys, means in VALUES.items() for right, texts in means.items() for text in texts],
)
def test_a_value_can_be_written_in_many_ways(key, field, right, written):
    text = f"{HOSTS}    {key}: {written}\n"
    content = _spelling.correct_file(text.encode())[0]
    assert parse(text)["hosts"]["beta-1"][field] == right == parse(content)["hosts"]["beta-1"][field]
    assert _spelling.correct_file(content) == (content, [])


@pytest.mark.parametrize(
    "written, readable",
    [
        ("note: 'a\tb' # since\tMay", "note: 'a\tb' # since\tMay"),
        ("note: |\n      a\tb", "note: |\n      a\tb"),
        ("since: 2026-02-30", "since: '2026-02-30'"),
        ("since: 2026-02-28 25:00:00", "since: '2026-02-28 25:00:00'"),
        ("note: =", "note: '='"),
    ],
)
def test_ringrift_can_read_the_corrected_file(written, readable):
    """It uses yaml.safe_load, which refuses a whole file for what other readers accept."""
    text = f"p2p_voters: [alpha-1]\n{HOSTS}    {written}\n"
    content = _spelling.correct_file(text.encode())[0]
    assert content.decode() == text.replace(written, readable)
    assert yaml.safe_load(content)["p2p_voters"] == parse(text)["voters"] == ["alpha-1"]


@pytest.mark.parametrize(
    "written",
    ["note: &since 2026-02-30", "note: |\t\n      a", "{x?: 1}", "note:\tspare", "note: spare\t", "note: 'a'\t"],
)
def test_what_ringrift_cannot_read_is_refused_with_its_line(written):
    text = f"{HOSTS}    more: {written}\n" if written[0] == "{" else f"{HOSTS}    {written}\n"
    with pytest.raises(_parser.ClusterFileError) as caught:
        parse(text)
    assert [fault.line for fault in caught.value.errors] == [6]


@pytest.mark.parametrize(
    "written, user, host, port",
    [
        ("ssh://root@203.0.113.9:2222", "root", "203.0.113.9", 2222),
        ("ssh -p 2222 root@ssh5.vast.ai -L 8080:localhost:8080", "root", "ssh5.vast.ai", 2222),
        ("root@203.0.113.9 -p 2222", "root", "203.0.113.9", 2222),
        ("203.0.113.9 2222", None, "203.0.113.9", 2222),
        ("gpu-box:2222", None, "gpu-box", 2222),
        ("203.0.113.9/24", None, "203.0.113.9", 22),
        ("'203.0.113.9,'", None, "203.0.113.9", 22),
        ("203.0.113.9\u200b", None, "203.0.113.9", 22),
        ("'[2001:db8::1]:2222'", None, "2001:db8::1", 2222),
        ("'[2001:db8::1]'", None, "2001:db8::1", 22),
        ("[2001:db8::1]", None, "2001:db8::1", 22),
        ("fe80::1%eth0", None, "fe80::1%eth0", 22),
    ],
)
def test_an_ssh_address_can_be_pasted_as_copied(written, user, host, port):
    found = parse(f"hosts:\n  beta-1:\n    ssh_host: {written}\n")["hosts"]["beta-1"]
    assert (found["ssh_user"], found["ssh_host"], found["ssh_port"]) == (user, host, port)


@pytest.mark.parametrize(
    "command, target",
    [
        ("ssh root@198.51.100.21 -p 13445 -i ~/.ssh/id_ed25519", "root@198.51.100.21:13445"),
        ("ssh a1b2c3-64410e2f@ssh.runpod.io -i ~/.ssh/id_ed25519", "a1b2c3-64410e2f@ssh.runpod.io"),
        ('ssh -i "~/.ssh/id_ed25519" ubuntu@ec2-198-51-100-21.example.com', "ubuntu@ec2-198-51-100-21.example.com"),
        ("ssh -l ubuntu -i~/.ssh/id_ed25519 198.51.100.21", "ubuntu@198.51.100.21"),
    ],
)
@pytest.mark.parametrize("entry", ["\n    ssh_host: {}\n", " {{ssh_host: {}}}\n"])
def test_the_key_of_a_copied_command_becomes_the_hosts_key(command, target, entry):
    text = f"hosts:\n  beta-1:{entry.format(command)}"
    content = _spelling.correct_file(text.encode())[0]
    assert yaml.safe_load(content)["hosts"]["beta-1"] == {"ssh_host": target, "ssh_key": "~/.ssh/id_ed25519"}
    assert _spelling.correct_file(content) == (content, [])
    found = parse(text)["hosts"]["beta-1"]
    assert found["ssh_key"] == "~/.ssh/id_ed25519" and found["ssh_user"] == target.partition("@")[0]


@pytest.mark.parametrize(
    "options, ignored, port",
    [
        ("-o StrictHostKeyChecking=no", "-o StrictHostKeyChecking", 22),
        ("-oStrictHostKeyChecking=no -p 2222", "-o StrictHostKeyChecking", 2222),
        ("-J admin@gate:2200", "-J", 22),
        ("-o 'ProxyCommand sshpass -p SECRET ssh -W %h:%p gate' -o Port=2222 -X", "-o ProxyCommand, -X", 2222),
    ],
)
def test_options_that_are_not_applied_are_reported_and_stay_in_the_file(options, ignored, port):
    text = f"hosts:\n  beta-1:\n    ssh_host: ssh {options} root@198.51.100.21\n    ssh_user: root\n"
    cluster = parse(text)
    host = cluster["hosts"]["beta-1"]
    assert (host["ssh_user"], host["ssh_host"], host["ssh_port"]) == ("root", "198.51.100.21", port)
    (finding,) = [item for item in cluster["findings"] if item["node"] == "beta-1"]
    assert finding["evidence"][0].endswith(f"are not applied: {ignored}")
    assert _spelling.correct_file(text.encode()) == (text.encode(), [])


def test_a_command_with_a_remote_command_is_refused():
    with pytest.raises(_parser.ClusterFileError, match="more than an address.* ssh_proxy"):
        parse("hosts:\n  beta-1:\n    ssh_host: ssh root@198.51.100.21 tmux attach\n")


@pytest.mark.parametrize("status", ["decommissioned", "Sold", "DELETED", "returned", "cancelled"])
def test_a_status_that_means_gone_excludes_the_host_with_a_warning_and_no_edit(status):
    text = f"hosts:\n  beta-1: {{ssh_host: 198.51.100.21, status: {status}}}\n"
    cluster = parse(text)
    assert not cluster["hosts"]["beta-1"]["belongs"]
    (finding,) = [item for item in cluster["findings"] if item["node"] == "beta-1" or item["code"] == "FILE_MISSPELT"]
    assert f"excluded for its status {status!r}" in finding["evidence"][0]
    assert _spelling.correct_file(text.encode()) == (text.encode(), [])


def test_a_file_whose_hosts_are_all_excluded_gets_a_warning():
    text = "hosts:\n  beta-1:\n    ssh_host: <public-ip>\n  beta-2: {ssh_host: 198.51.100.22, status: %s}\n"
    (warning,) = _file_findings.warnings(parse(text % "offline"))
    assert "The cluster is empty" in warning and "beta-1 is excluded because its address is a placeholder" in warning
    assert _file_findings.warnings(parse(text % "ready")) == []


@pytest.mark.parametrize("status", ["maintenance", "broken", "down", "not sold", "returned from repair"])
def test_other_unknown_statuses_leave_the_host_a_member(status):
    assert parse(f"hosts:\n  beta-1: {{ssh_host: 198.51.100.21, status: {status}}}\n")["hosts"]["beta-1"]["belongs"]


@pytest.mark.parametrize(
    "written, path, meant",
    [
        ("p2p_maintenence: disk", "hosts.beta-1.p2p_maintenence", "p2p_maintenance"),
        ("disabled: true", "hosts.beta-1.disabled", "p2p_enabled"),
        ("stauts: retired", "hosts.beta-1.stauts", "status"),
        ("state: retired", "hosts.beta-1.state", "status"),
        ("excluded: true", "hosts.beta-1.excluded", "p2p_enabled"),
        ("maintenance: true", "hosts.beta-1.maintenance", "p2p_maintenance"),
        ("ssh_prot: 2222", "hosts.beta-1.ssh_prot", "ssh_port"),
        ("gpu_vram_gb: 24.576 MB", "hosts.beta-1.gpu_vram_gb", "24.576 MB"),
        ("ringrift_path: root@203.0.113.2:/srv/x", "hosts.beta-1.ringrift_path", "begins with /"),
        ("voter: true", "hosts.beta-1.voter", "p2p_voter"),
        ("gpu_vram_gb: 2x80", "hosts.beta-1.gpu_vram_gb", "2x80"),
        (f"gpu_vram_gb: {'9' * 400}", "hosts.beta-1.gpu_vram_gb", "gigabytes"),
        (f"ssh_port: {'9' * 400}", "hosts.beta-1.ssh_port", "65535"),
        ("ssh_port: 2222-2224", "hosts.beta-1.ssh_port", "2222-2224"),
        ("p2p_enabled: none", "hosts.beta-1.p2p_enabled", "none"),
        ("ssh_port: 22:22", "hosts.beta-1.ssh_port", "22:22"),
    ],
)
def test_an_ambiguous_key_or_value_is_refused_with_its_line(written, path, meant):
    with pytest.raises(_parser.ClusterFileError) as caught:
        parse(f"{HOSTS}    {written}\n")
    (fault,) = caught.value.errors
    assert fault.path == path and fault.line >= 6 and meant in fault.message


def reported(text):
    """What the file is read as, and the places that are reported although no run changes them."""
    cluster = parse(text)
    findings = [item for item in cluster["findings"] if item["code"] == "FILE_MISSPELT"]
    assert not _spelling.correct_file(text.encode())[1] and not any(item["repairable"] for item in findings)
    return cluster, {item["path"]: item["evidence"][0] for item in findings}


@pytest.mark.parametrize(
    "written, path, meant",
    [
        ("maintenence: disk", "hosts.beta-1.maintenence", "p2p_maintenance"),
        ("gamma-1: {ssh_host: 203.0.113.3}", "hosts.beta-1.gamma-1", "not below hosts"),
        ("status: decomissioned", "hosts.beta-1.status", "decommissioned"),
        ("status: maintenance", "hosts.beta-1.status", "offline"),
        ("status: retired since May", "hosts.beta-1.status", "retired"),
        ("force_relay: true", "hosts.beta-1.force_relay", "force_relay_mode"),
        ("gpu_ram: 80", "hosts.beta-1.gpu_ram", "gpu_vram_gb"),
        ("provider: hetzer", "hosts.beta-1.provider", "hetzner"),
        ("role: cordinator", "hosts.beta-1.role", "coordinator"),
        ("relay_primary: alhpa-1", "hosts.beta-1.relay_primary", "alpha-1"),
        ("ssh_key: ~/.ssh/id.pub", "hosts.beta-1.ssh_key", "private key"),
        ("p2p_public_host: 203.0.113.5-7", "hosts.beta-1.p2p_public_host", "203.0.113.5-7"),
        ("p2p_public_host: 198.51.100.9:8771", "hosts.beta-1.p2p_public_host", "8771"),
        ("p2p_enabled: true\n    P2P_Enabled: false", "hosts.beta-1.P2P_Enabled", "p2p_enabled"),
    ],
)
def test_a_possible_misspelling_is_reported_and_read_as_written(written, path, meant):
    cluster, findings = reported(f"{HOSTS}    {written}\n")
    assert list(findings) == [path] and meant in findings[path]
    assert list(cluster["hosts"]) == ["alpha-1", "beta-1"] and cluster["hosts"]["beta-1"]["belongs"]


@pytest.mark.parametrize(
    "right, own",
    [
        ("status: ready", "state: retired"),
        ("p2p_maintenance: false", "maintenance: true"),
        ("gpu_vram_gb: 80", "ram_gb: 240"),
        ("ssh_key: ~/.ssh/id", "ssh_keys: ~/.ssh/other"),
        ("role: gpu_selfplay", "roles: [coordinator]"),
        ("tailscale_ip: 100.64.0.3", "tailscale_id: n7Hq2CNTRL"),
        ("is_container: true", "container_id: 4f2c9d"),
        ("note: x", "container: ringrift"),
        ("note: x", "ssh_keys: 2"),
        ("note: x", "state: TX"),
        ("note: x", "disabled: false"),
        ("note: x", "primary: true"),
    ],
)
def test_an_operators_own_key_is_not_changed(right, own):
    assert reported(f"{HOSTS}    {right}\n    {own}\n")[1] == {}


@pytest.mark.parametrize(
    "written, meant",
    [
        ("alpha-1.example.org", "alpha-1"),
        ("root@alpha-1", "alpha-1"),
        ("alpha-1:8770", "alpha-1"),
        ("alpha-1 (main)", "alpha-1"),
        ("203.0.113.2", "beta-1"),
        ("'203.0.113.2:8770'", "beta-1"),
        ("alpha.1", "alpha-1"),
        ("alpha", "alpha-1"),
        ("'alpha-1, beta-1'", "alpha-1 or beta-1"),
    ],
)
def test_a_host_named_by_domain_or_address_is_reported_with_its_right_name(written, meant):
    for place in ("preferred_leader: {}", "coordinator_nodes:\n- {}", "p2p_voters: [alpha-1, beta-1, {}]"):
        (summary,) = reported(f"{place.format(written)}\n{HOSTS}")[1].values()
        assert f"Did you mean {meant}?" in summary
    # A run would vote it out.
    with pytest.raises(_parser.ClusterFileError, match=f"Did you mean {meant}?"):
        parse(f"p2p_voters: [{written}]\n{HOSTS}")


@pytest.mark.parametrize("line", ["owner: ops", "notes: spare", "region: eu", "role: tpu_selfplay", "gpus: 8"])
def test_unknown_keys_and_roles_stay_as_they_are(line):
    assert _spelling.correct_file(f"{HOSTS}    {line}\n".encode())[1] == [] and parse(f"{HOSTS}    {line}\n")


@pytest.mark.parametrize(
    "written",
    [
        "203.0.113.9:0",
        "203.0.113.9:2222 22",
        "203.0.113.l",
        "203.0.113.9:40123 -> 22/tcp",
        "203.0.113.9:2222->22",
        "gpu 22",
    ],
)
def test_an_ambiguous_ssh_address_is_rejected_with_its_line(written):
    with pytest.raises(_parser.ClusterFileError) as caught:
        parse(f"hosts:\n  beta-1:\n    ssh_host: {written}\n")
    (fault,) = caught.value.errors
    assert (fault.path, fault.line) == ("hosts.beta-1.ssh_host", 3)


def test_a_host_that_is_indented_too_little_is_reported():
    cluster, findings = reported(f"{HOSTS}gamma-1:\n  ssh_host: 203.0.113.3\n")
    assert list(findings) == ["gamma-1"] and "gamma-1" not in cluster["hosts"]
    with pytest.raises(_parser.ClusterFileError, match="not below hosts"):
        parse(f"p2p_voters: [alpha-1, beta-1, gamma-1]\n{HOSTS}gamma-1:\n  ssh_host: 203.0.113.3\n")


def test_each_correction_is_reported_as_a_finding():
    found = parse(f"preferred_leader: Alpha-1\n{HOSTS}")["findings"]
    assert [(item["path"], item["line"]) for item in found if item["code"] == "FILE_MISSPELT"] == [
        ("preferred_leader", 1)
    ]


@pytest.mark.parametrize(
    "gpu, discrete",
    [
        ("0", False),
        ("no", False),
        ("CPU only", False),
        ("no GPU", False),
        ("''", False),
        ("cpu_only", False),
        ("\u201cnone\u201d", False),
        ("keine", False),
        ("Intel UHD 630", False),
        ("AMD EPYC 9354", False),
        ("(2x) A100", True),
        ("1", True),
        ("yes", True),
        ("NVIDIA", True),
        ("GH200 (no NVLink)", True),
        ("A100", True),
    ],
)
def test_a_gpu_is_recognised_in_free_text(gpu, discrete):
    assert parse(f"{HOSTS}    gpu: {gpu}\n")["hosts"]["beta-1"]["discrete_gpu"] is discrete
