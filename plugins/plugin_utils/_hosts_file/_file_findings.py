# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find contradictions in the hosts file. They don't stop a run, and each finding has its line number.

All functions are pure.
"""

import re
import typing as t

from ...module_utils._node import address as addresses
from .._base import _providers
from .._base._host import Host
from .._findings import _findings
from .._findings._catalogue import Cause
from .._findings._findings import Finding
from . import _gpu_roles, _values
from ._hosts_edit import Edits
from ._spelling import Correction
from ._types import Cluster
from ._values import EXCLUDING_STATUS
from ._yaml_tree import ValidationError

_GONE_WORDS = re.compile(r"\b(terminated|destroyed|decommissioned|retired|deleted)\b", re.IGNORECASE)


class _Contradiction(t.NamedTuple):
    """A problem in a host's entry."""

    # The key whose line is reported. None means the line with the host's name.
    key: str | None
    problem: str
    advice: str | None = None
    evidence: tuple[str, ...] = ()
    cause: Cause = "FILE_CONTRADICTION.entry"


def find(
    cluster: Cluster, lines: t.Mapping[str, int], voter_lines: t.Mapping[str, int], gpu_role: _gpu_roles.GpuRole
) -> list[Finding]:
    """Return all findings about the file. `lines` has the line number of each top-level key."""
    hosts, source = cluster["hosts"], cluster["source"]
    findings = _voter_findings(cluster, lines, voter_lines) + _coordinator_findings(cluster, lines)
    for name, host in hosts.items():
        for problem in (*_contradictions(host, hosts), *_gpu_contradictions(host, gpu_role)):
            line = host["lines"].get(problem.key or "", host["line"])
            path = f"hosts.{name}.{problem.key}" if problem.key else f"hosts.{name}"
            evidence = [*filter(None, [problem.advice]), *problem.evidence]
            findings.append(_finding(source, problem.cause, name, line, path, problem.problem, evidence))
    return findings + _shared_address_findings(cluster)


def misspelling_findings(corrections: t.Iterable[Correction], source: str) -> list[Finding]:
    """Return a finding for each misspelt name, key or value."""
    findings = []
    for correction in corrections:
        before, after = ascii(correction["before"]), _values.format_value(correction["after"])
        line, path = correction["line"], correction["path"]
        findings.append(_finding(source, "FILE_MISSPELT.corrected", None, line, path, f"{before} should be {after}"))
    return findings


def accepted_error_findings(errors: t.Iterable[ValidationError], source: str) -> list[Finding]:
    """Return a finding for each value that may be a mistake, but that runs use as written and don't correct."""
    return [
        _finding(source, "FILE_MISSPELT.may_be_intended", None, error.line, error.path, error.message)
        for error in errors
    ]


def repeated_names(repeated: t.Mapping[str, t.Mapping[str, int]], source: str) -> list[Finding]:
    """Return a finding for each name that a list repeats. `repeated` is {path of the list: {name: line}}."""
    findings = []
    for path, names in repeated.items():
        cause: Cause = "FILE_CONTRADICTION.repeated_voter" if path == "p2p_voters" else "FILE_CONTRADICTION.entry"
        for name, line in names.items():
            findings.append(
                _finding(source, cause, None, line, path, f"{name} is listed twice in {path}, but counts only once")
            )
    return findings


def manual_edit_findings(blocked: t.Mapping[str, t.Sequence[str]], edits: Edits) -> list[Finding]:
    """Return a finding for each host whose entry can't be edited. `blocked` has the reasons for each such host."""
    return [
        _findings.make(
            "FILE_BY_HAND",
            name,
            [*(f"{key}: {_values.format_value(value)}" for key, value in edits[name].items()), *problems],
        )
        for name, problems in blocked.items()
    ]


def _finding(
    source: str, cause: Cause, node: str | None, line: int, path: str, problem: str, evidence: t.Sequence[str] = ()
) -> Finding:
    return _findings.make(cause, node, [f"{source}, line {line}: {path}: {problem}", *evidence], line=line, path=path)


def _contradictions(host: Host, hosts: t.Mapping[str, Host]) -> t.Iterator[_Contradiction]:
    """Yield the contradictions in a host's entry."""
    yield from _provider_contradictions(host)
    yield from _status_contradictions(host)
    yield from _inventory_differences(host)
    yield from _address_contradictions(host)
    yield from _nat_contradictions(host)
    yield from _relay_contradictions(host, hosts)
    role, proxy = host["role"], host["ssh_proxy"]
    if role and "training" in role and host["training_enabled"] is False:
        yield _Contradiction("training_enabled", f"The role is {role}, but training_enabled is false")
    if host["entry"].get("p2p_voter") is False and host["voter"]:
        yield _Contradiction("p2p_voter", "p2p_voter is false, but the node is in p2p_voters, so it is a voter")
    if not host["belongs"] and proxy is not None and proxy not in hosts:
        yield _Contradiction("ssh_proxy", f"The proxy {proxy!r} is not in this file")


def _provider_contradictions(host: Host) -> t.Iterator[_Contradiction]:
    provider = host["provider"]
    source: t.Literal["option providers", "name", "none"] | str = host["provider_evidence"]
    others = [
        f"{key} says {other}" for key, other in _providers.from_id_keys(host["entry"]).items() if other != provider
    ]
    by_name = _providers.from_host_name(host["name"])
    if source not in ("option providers", "name", "none") and by_name and by_name != provider:
        others.append(f"the name says {by_name}")
    if others:
        summary = f"The provider is {provider} ({source}), but {', '.join(others)}"
        yield _Contradiction(None, summary, "Keep only the correct key, or set `provider`.")


def warnings(cluster: Cluster) -> list[str]:
    """Return warnings for all users of the inventory, including those who never read a report."""
    differences = [
        f"{cluster['source']}: {name}: {difference.problem}. {difference.advice}"
        for name, host in cluster["hosts"].items()
        for difference in _inventory_differences(host)
    ]
    return [*differences, *_empty_cluster(cluster)]


def _empty_cluster(cluster: Cluster) -> list[str]:
    """Return a warning if all hosts are excluded, as in RingRift's example file before it is edited."""
    hosts = cluster["hosts"]
    is_retired = all(_values.is_retired(host["status"]) for host in hosts.values())
    if is_retired or any(host["belongs"] for host in hosts.values()):
        return []
    name, host = next(iter(hosts.items()))
    return [
        f"{cluster['source']}: The cluster is empty, because every host is excluded. For example, {name} is excluded "
        f"because {host['excluded_reason']}. Use your cluster's own file, or enter your nodes in this one."
    ]


def _inventory_differences(host: Host) -> t.Iterator[_Contradiction]:
    """Yield the places where the inventory differs from the entry, or from how RingRift's orchestrator reads it."""
    status = host["status"] or ""
    if status.lower() in _values.GONE_STATUS:
        summary = f"The node is excluded for its status {status!r}, which RingRift's software does not know"
        yield _Contradiction("status", summary, "Write status: retired, so that the orchestrators exclude it, too.")
    ignored = _values.ignored_ssh_options(host["entry"].get("ssh_host"))
    if ignored and host["belongs"]:
        summary = f"These options of the SSH command in ssh_host are not applied: {', '.join(ignored)}"
        remedy = (
            "Write only the address in ssh_host. Name a jump host in ssh_proxy, and put other options "
            "in ~/.ssh/config or in ansible_ssh_extra_args."
        )
        yield _Contradiction("ssh_host", summary, remedy)


def _status_contradictions(host: Host) -> t.Iterator[_Contradiction]:
    status, note = host["status"], host["entry"].get("note")
    if status is None:
        return
    if status.lower() != "ready":
        if status.lower() not in (*EXCLUDING_STATUS, *_values.GONE_STATUS):
            remedy = f"Use one of: {', '.join(sorted(['ready', *EXCLUDING_STATUS]))}."
            summary = f"The status {status!r} is unknown; the node counts as part of the cluster"
            yield _Contradiction("status", summary, remedy)
        return
    if host["entry"].get("p2p_enabled") is False:
        remedy = "Remove p2p_enabled: false to include the node, or set a status that explains why it is excluded."
        yield _Contradiction("p2p_enabled", "The node is ready, but p2p_enabled is false", remedy)
    gone = _GONE_WORDS.search(note) if isinstance(note, str) else None
    if gone:
        summary = f"The node is ready, but its note says {gone.group(1).lower()}"
        yield _Contradiction("status", summary, evidence=(f"note: {note}",))


def _address_contradictions(host: Host) -> t.Iterator[_Contradiction]:
    entry = host["entry"]
    if host["lacks_address"]:
        address_keys = [
            key for key, value in entry.items() if addresses.is_ip_address(addresses.split_ssh_target(str(value))[1])
        ]
        summary = f"The node is excluded, because {host['excluded_reason']}"
        summary += f"; {address_keys[0]} is not read" if address_keys else ""
        yield _Contradiction(address_keys[0] if address_keys else None, summary, cause="FILE_CONTRADICTION.no_address")
    target = str(entry.get("ssh_host") or "")
    command = _values.parse_ssh_command(target)
    user, _host, port = addresses.split_ssh_target(command.target if command else target)
    for key, part, in_host, used in (
        ("ssh_user", "user", user, host["ssh_user"]),
        ("ssh_port", "port", port, host["ssh_port"]),
    ):
        if in_host and entry.get(key) and in_host != used:
            yield _Contradiction(key, f"ssh_host has the {part} {in_host}, but {key} is {used}; {key} takes precedence")
    for key, kind, meaning in (
        ("tailscale_ip", addresses.TAILSCALE, "a Tailscale address (100.64.0.0/10 or fd7a:115c:a1e0::/48)"),
        ("p2p_public_host", addresses.PUBLIC, "a public address"),
    ):
        value = str(entry.get(key) or "").strip()
        if value and addresses.kind(value) not in (kind, addresses.PLACEHOLDER):
            yield _Contradiction(key, f"{value} is not {meaning}, so it is not used")


def _nat_contradictions(host: Host) -> t.Iterator[_Contradiction]:
    if host["nat_blocked"] and host["entry"].get("force_relay_mode") is False:
        remedy = "Set force_relay_mode: true, or remove it."
        yield _Contradiction("force_relay_mode", "nat_blocked is true, but force_relay_mode is false", remedy)
    if host["force_relay"] and host["entry"].get("nat_blocked") is False:
        remedy = "If others can reach the node, remove force_relay_mode. Otherwise set nat_blocked: true."
        yield _Contradiction("nat_blocked", "force_relay_mode is true, but nat_blocked is false", remedy)
    if host["nat_blocked"] and host["relay_capable"]:
        summary = "relay_capable is true, but so is nat_blocked: no node can reach this relay"
        yield _Contradiction("relay_capable", summary)


def _relay_contradictions(host: Host, hosts: t.Mapping[str, Host]) -> t.Iterator[_Contradiction]:
    for key in _values.RELAY_KEYS:
        relay = str(host["entry"].get(key) or "").strip()
        other = hosts.get(relay)
        if not relay:
            continue
        if other is None:
            yield _Contradiction(key, f"The relay {relay!r} is not in this file")
        elif other is host:
            yield _Contradiction(key, "The node is its own relay")
        elif host["belongs"] and not other["belongs"]:
            yield _Contradiction(key, f"The relay {relay} is not part of the cluster: {other['excluded_reason']}")
        elif other["nat_blocked"]:
            yield _Contradiction(key, f"The relay {relay} is itself behind NAT")


def _gpu_contradictions(host: Host, gpu_role: _gpu_roles.GpuRole) -> t.Iterator[_Contradiction]:
    reason = _gpu_roles.kept_from_training(host)
    if reason:
        role = _gpu_roles.role_for(host["gpu_vram_gb"], gpu_role)
        yield _Contradiction(
            "role",
            f"A GPU node ({host['gpu'] or 'unknown model'}) is kept from training: {reason}",
            evidence=(
                f"it should have role: {role}, training_enabled: true, selfplay_enabled: true",
                "it is not a coordinator by preferred_leader, coordinator_nodes or elo_sync.coordinator",
            ),
            cause="GPU_COORDINATOR",
        )


def unfit_reasons(host: Host) -> list[str]:
    """Return the reasons why a host can't be a voter."""
    reasons = []
    if not host["belongs"]:
        reasons.append(f"it is not part of the cluster: {host['excluded_reason']}")
    if host["nat_blocked"]:
        reasons.append("it is marked nat_blocked, and voters must accept connections")
    if host["container"]:
        reasons.append("it is a container, which may be stopped or moved at any time")
    if host["ephemeral"]:
        reasons.append("is_ephemeral is true")
    if host["gateway_only"]:
        reasons.append("it has no address of its own, only an SSH gateway")
    if host["ssh_host"] is not None and addresses.kind(host["ssh_host"] or "") == addresses.LOOPBACK:
        reasons.append("its ssh_host is this machine itself, which the other voters can't reach by that name")
    return reasons


def _voter_findings(cluster: Cluster, lines: t.Mapping[str, int], voter_lines: t.Mapping[str, int]) -> list[Finding]:
    source, hosts = cluster["source"], cluster["hosts"]
    findings = []
    for name, line in voter_lines.items():
        host, path = hosts.get(name), "p2p_voters"
        unfit = unfit_reasons(host) if host else []
        if unfit or host is None:
            summary = f"The node can't be a voter: {unfit[0]}" if unfit else f"The voter {name!r} is not in this file"
            if host and line >= host["line"] and "p2p_voter" in host["entry"]:
                path = f"hosts.{name}.p2p_voter"
            findings.append(_finding(source, "VOTER_UNFIT", name, line, path, summary, unfit[1:]))
    has_members = any(host["belongs"] for host in hosts.values())
    count = len(voter_lines)
    problem = None
    if count == 0 and has_members:
        problem = "There are no voters, so no leader can be elected"
    elif count == 1:
        problem = "There is only one voter: without it, the cluster has no leader"
    elif count and count % 2 == 0:
        problem = f"The number of voters is even ({count}): it tolerates no more failures than {count - 1} would"
    hosts_line = lines.get("hosts", 1)
    if problem:
        line = lines.get("p2p_voters", hosts_line)
        findings.append(_finding(source, "FILE_CONTRADICTION.voter_count", None, line, "p2p_voters", problem))
    if hosts and not has_members:
        summary = "No host in this file is part of the cluster"
        findings.append(_finding(source, "FILE_CONTRADICTION.entry", None, hosts_line, "hosts", summary))
    return findings


def _coordinator_findings(cluster: Cluster, lines: t.Mapping[str, int]) -> list[Finding]:
    section = next((key for key in ("elo_sync", "coordinator_nodes") if key in lines), "hosts")
    findings = []
    for name in cluster["coordinators"]:
        host = cluster["hosts"].get(name)
        # The preferred leader may be a machine that this file does not list.
        problem = "is not in this file" if host is None and name != cluster["preferred_leader"] else None
        if host is not None and not host["belongs"]:
            problem = f"is not part of the cluster: {host['excluded_reason']}"
        if problem:
            summary, line = f"The coordinator {name!r} {problem}", lines.get(section, 1)
            findings.append(_finding(cluster["source"], "FILE_CONTRADICTION.coordinator", None, line, section, summary))
    return findings


def _used_addresses(host: Host) -> t.Iterator[tuple[str, tuple[str, int, str]]]:
    """Yield the addresses of the host's orchestrator and SSH server, each with its key in the entry."""
    if host["public_address"]:
        key = "p2p_public_host" if "p2p_public_host" in host["entry"] else "ssh_host"
        yield key, (host["public_address"], host["public_port"], "")
    if host["tailscale_address"]:
        yield "tailscale_ip", (host["tailscale_address"], host["port"], "")
    ssh_host = host["ssh_host"]
    if ssh_host and not host["ssh_proxy"] and addresses.kind(ssh_host) != addresses.LOOPBACK:
        yield "ssh_host", (ssh_host, host["ssh_port"], "ssh")


def _shared_address_findings(cluster: Cluster) -> list[Finding]:
    """Return a finding for each member with another member's address. A run would work on the same machine twice."""
    source, hosts = cluster["source"], cluster["hosts"]
    first_owner: dict[tuple[str, int, str], str] = {}
    findings: list[Finding] = []
    for name, host in hosts.items():
        if not host["belongs"]:
            continue
        for key, address in _used_addresses(host):
            other = first_owner.setdefault(address, name)
            if other == name or (findings and findings[-1]["node"] == name and findings[-1]["duplicate_of"] == other):
                continue
            line = host["lines"].get(key, host["line"])
            summary = f"{address[0]}:{address[1]} is also the address of {other}"
            evidence = [f"{other}: line {hosts[other]['line']}"]
            finding = _finding(source, "FILE_CONTRADICTION.entry", name, line, f"hosts.{name}.{key}", summary, evidence)
            findings.append({**finding, "duplicate_of": other})
    return findings
