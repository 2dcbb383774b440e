# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A rollback undoes one run: on the nodes that it changed, and in the hosts file."""

from __future__ import annotations

import re

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _rollback, _rollback_text
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request._inputs import RunError


def name(number):
    return f"2026020{number}T030000.000000Z"


def wrote(number, since=None):
    """Return the preview of a node whose newest files are from this run."""
    return {"previous": "g", "generation": "g", "runs": [name(since or number), name(number)], "done": ["rolled back"]}


# A node with files of an earlier release, one that is unreachable, and one without managed files.
def legacy(number):
    return {**wrote(1), "runs": [f"2026020{number}T030100Z"] * 2}


SILENT = {"unreachable": True, "msg": "no route"}
BARE = {"previous": None, "generation": None}


def ran(number, nodes, rollback=False, hosts_file=None, reverted="", undoes=None):
    return {
        "id": name(number),
        "rollback": rollback,
        "nodes": list(nodes),
        "hosts_file": hosts_file,
        "kind": "update",
        "reverted": list(reverted),
        "undoes": name(undoes) if undoes else "",
    }


def undo(previews, acted=(), asked="", limited=False, digest="today", watchdogs=None):
    return _rollback.plan_rollback(
        previews, sorted(acted, key=lambda run: run["id"], reverse=True), asked, limited, digest, str, watchdogs or {}
    )


def back(found):
    return "".join(sorted(node for node, item in found.previews.items() if item.get("previous")))


@pytest.mark.parametrize(
    ("previews", "acted", "run", "nodes"),
    [
        # The nodes themselves know their last run.
        ({"a": wrote(1), "b": wrote(2), "c": wrote(2)}, [ran(1, "abc"), ran(2, "bc")], 2, "bc"),
        # This also works if the reports are on another controller.
        ({"a": wrote(1), "b": wrote(2)}, [], 2, "b"),
        ({"a": wrote(1), "b": wrote(2)}, [ran(1, "ab")], 2, "b"),
        # The run that was rolled back is skipped, and the one before it is next.
        ({"a": wrote(1), "b": wrote(1)}, [ran(1, "ab"), ran(2, "ab"), ran(3, "ab", rollback=True)], 1, "ab"),
        # The last run changed a node that can't be reached now. No earlier run is undone in its place.
        ({"a": wrote(1), "b": SILENT}, [ran(1, "ab"), ran(2, "b")], 2, ""),
        # It only disabled a watchdog. That is restored, and no file changes.
        ({"a": wrote(1), "b": wrote(1)}, [ran(1, "ab"), ran(2, "b")], 2, ""),
        # Files of earlier releases have no run ID, but reports do.
        ({"a": legacy(1), "b": legacy(2)}, [ran(1, "ab"), ran(2, "b")], 2, "b"),
        ({"a": legacy(1), "b": legacy(2)}, [ran(1, "ab"), ran(2, "b"), ran(3, "b", rollback=True)], 1, "a"),
    ],
)
def test_the_last_run_is_undone_on_the_nodes_that_it_changed(previews, acted, run, nodes):
    found = undo(previews, acted)
    assert (found.run, back(found), found.refused) == (name(run), nodes, {})


def test_with_a_limit_each_node_undoes_its_own_last_run():
    found = undo({"a": wrote(1), "b": wrote(3), "c": legacy(2), "d": BARE}, [ran(3, "b")], limited=True)
    assert (found.run, back(found), found.refused) == ("", "abc", {})


def test_a_node_that_cannot_undo_one_run_alone_is_skipped_with_the_command_to_use():
    previews = {"a": wrote(3), "b": wrote(3, since=2), "c": {**legacy(3), "runs": ["20260201T030100Z", name(3)]}}
    acted = [ran(1, "abc"), ran(2, "abc"), ran(3, "abc")]
    found = undo(previews, acted)
    assert back(found) == "a"
    assert f"rollback -e p2p_run={name(2)}`" in found.refused["b"][0]
    assert f"rollback -e p2p_run={name(1)}`" in found.refused["c"][0]
    # An operator who requests that run can undo it.
    assert back(undo(previews, acted, asked=name(2))) == "ab"
    assert back(undo(previews, acted, asked=name(1))) == "abc"


def test_zero_undoes_all_runs():
    previews = {"a": wrote(3, since=1), "b": legacy(2), "c": BARE}
    found = undo(previews, [ran(1, "ab"), *EDITED[1:]], asked="0", digest="v3")
    assert (back(found), found.refused, found.hosts_file, found.edited_since) == ("ab", {}, "v1", False)
    assert [*found.previews] == ["a", "b", "c"]
    assert not undo({"a": {}}, [], asked="0").refused


def test_an_unknown_run_is_refused():
    with pytest.raises(RunError, match="p2p_run"):
        undo({"a": BARE}, [ran(1, "a")], asked=name(4))


EDITED = [ran(number, "a", hosts_file={"backup": f"v{number - 1}", "digest": f"v{number}"}) for number in (1, 2, 3)]


@pytest.mark.parametrize(
    ("digest", "asked", "copy", "edited_since"),
    [
        ("v3", 3, "v2", False),
        # All later changes are undone with it.
        ("v3", 1, "v0", False),
        # The last run was rolled back before.
        ("v2", 2, "v1", False),
        ("by hand", 3, "v2", True),
        ("by hand", 1, "v0", True),
    ],
)
def test_the_hosts_file_is_restored_unless_it_has_been_edited_since(digest, asked, copy, edited_since):
    found = undo({"a": wrote(3)}, EDITED, asked=name(asked), digest=digest)
    assert (found.hosts_file, found.edited_since) == (copy, edited_since)


@pytest.mark.parametrize(("limit", "copy"), [("a", None), ("ab", "v0")])
def test_the_hosts_file_is_only_restored_if_the_limit_covers_the_nodes_of_the_runs(limit, copy):
    found = undo(dict.fromkeys(limit, wrote(3)), [*EDITED, ran(4, "b")], asked="0", limited=True, digest="v3")
    assert (found.hosts_file, found.edited_since) == (copy, False)


@pytest.mark.parametrize(
    ("path", "digest", "edited_since"),
    [("/a/hosts", "new", False), ("/moved/hosts", "new", False), ("/a/hosts", "x", True)],
)
def test_edits_of_the_hosts_file_of_another_cluster_are_ignored(path, digest, edited_since):
    other = {"backup": "/b/hosts.1.bak", "digest": "other"}
    own = ran(2, "a", hosts_file={"backup": "/a/hosts.1.bak", "digest": "new"})
    runs = [ran(3, "b", hosts_file=other), own, ran(1, "b", hosts_file=other)]
    found = undo({"a": wrote(2)}, _rollback.without_other_clusters(runs, path, digest, str), asked="0", digest=digest)
    assert (found.hosts_file, found.edited_since) == ("/a/hosts.1.bak", edited_since)


def test_a_hosts_file_that_was_moved_and_edited_is_not_another_clusters():
    runs = [ran(2, "a", hosts_file={"backup": "/old/hosts.yaml.1.bak", "digest": "new"})]
    assert _rollback.without_other_clusters(runs, "/moved/hosts.yaml", "edited", {}.get) == runs


def test_a_run_that_changed_only_the_hosts_file_is_undone_alone():
    only_file = ran(4, "", hosts_file={"backup": "v3", "digest": "v4"})
    found = undo({"a": wrote(3)}, [*EDITED, only_file], digest="v4")
    assert (found.run, back(found), found.hosts_file) == (name(4), "", "v3")
    # Afterwards, the run before it is next.
    found = undo({"a": wrote(3)}, [*EDITED, only_file], digest="v3")
    assert (found.run, back(found), found.hosts_file) == (name(3), "a", "v2")


def test_a_hosts_file_that_is_already_restored_is_not_reported_as_edited():
    found = undo({"a": wrote(3)}, [*EDITED, ran(4, "b", rollback=True, undoes=3)], digest="v2")
    assert (found.run, found.edited_since, found.is_restored) == (name(3), False, True)
    run_plan, lines = described(found, EDITED)
    assert "hosts_backup" not in run_plan and not any("hosts file" in line for line in lines)


@pytest.mark.parametrize(("final", "check", "reported"), [("v2", False, 1), ("v3", False, 0), (None, True, 1)])
def test_the_report_has_the_restored_hosts_file(final, check, reported):
    assert len(_rollback.restored_on_controller({"digest": "v3", "hosts_backup": "v2"}, final, check)) == reported


# --- runs that have reverted themselves ---


def described(found, past_runs, watchdogs=None):
    nodes = {
        node: {"back": {"expected": preview["previous"]} if preview.get("previous") else None, "ran": True}
        for node, preview in found.previews.items()
    }
    run_plan = {"act": bool(nodes), "nodes": nodes, "refused": {}, "leader": None, "leader_needs": []}
    run_plan.update(later={}, job_wait=0.0, at_risk={})
    run_plan = _rollback.with_rollback(run_plan, found)
    return run_plan, _rollback_text.lines(run_plan, found, past_runs, watchdogs or {}, {})


@pytest.mark.parametrize("limited", [False, True])
@pytest.mark.parametrize("has_reports", [True, False])
def test_the_good_run_before_one_that_reverted_itself_stays(limited, has_reports):
    previews = {"a": wrote(1) if has_reports else {**wrote(1), "reverted_run": name(2)}}
    past_runs = [ran(2, "", reverted="a"), ran(1, "a")] if has_reports else []
    found = undo(previews, past_runs, limited=limited)
    run_plan, lines = described(found, past_runs)
    assert found.previews == {} and any(f"{name(2)} " in line and "already reverted itself" in line for line in lines)
    assert run_plan["required_step"]["command"].endswith(f"rollback{' -l a' * limited} -e p2p_run={name(1)}")
    assert back(undo(previews, past_runs, asked=name(1))) == "a"


def test_a_run_that_reverted_itself_on_some_nodes_is_undone_on_the_others():
    past_runs = [ran(1, "abc"), ran(2, "a", reverted="b")]
    found = undo({"a": wrote(2), "b": wrote(1), "c": wrote(1)}, past_runs)
    assert (found.run, list(found.previews), list(found.reverted)) == (name(2), ["a"], ["b"])
    # Once a rollback has undone the rest of it, the run before it is next.
    found = undo(dict.fromkeys("abc", wrote(1)), [*past_runs, ran(3, "a", rollback=True, undoes=2)])
    assert (found.run, back(found)) == (name(1), "abc")


def test_a_later_run_is_undone_whatever_was_reverted_before_it():
    found = undo({"a": wrote(3), "b": wrote(1)}, [ran(1, "ab"), ran(2, "", reverted="ab"), ran(3, "a")])
    assert (found.run, back(found), found.reverted) == (name(3), "a", {})


# --- watchdogs, and the text of the plan ---


def disabled(run, description="cron keepalive (/etc/cron.d/x:1)"):
    return {"description": description, "run": run, "original_startup": False}


@pytest.mark.parametrize("limited", [False, True])
@pytest.mark.parametrize("recorded", [name(1), "20260201T030100Z"], ids=["by ID", "by an earlier release"])
def test_only_the_watchdogs_of_the_undone_run_are_enabled(limited, recorded):
    watchdogs = {"a": [disabled(recorded), disabled(name(2), "unit resilience (/etc/systemd/system/r.service)")]}
    past_runs = [ran(2, "a"), ran(1, "a")]
    found = undo({"a": wrote(2)}, past_runs, limited=limited, watchdogs=watchdogs)
    run_plan, lines = described(found, past_runs, watchdogs)
    assert run_plan["watchdogs_since"] == {"a": name(2)}
    assert [line for line in lines if line.startswith("enable")] == [
        "enable   a: the watchdog unit resilience (/etc/systemd/system/r.service)"
    ]


@pytest.mark.parametrize("limited", [False, True])
def test_a_run_that_only_disabled_a_watchdog_is_undone_alone_after_a_rollback_on_its_node(limited):
    past_runs = [ran(1, "a"), ran(2, "a"), ran(3, "a"), ran(4, "a", rollback=True, undoes=3)]
    found = undo({"a": wrote(1)}, past_runs, limited=limited, watchdogs={"a": [disabled(name(2))]})
    assert (back(found), found.since) == ("", {"a": name(2)})


@pytest.mark.parametrize("limited", [False, True])
def test_the_plan_names_the_run_and_every_change(limited):
    changed = [{"path": f"/etc/ringrift/{file}", "action": "changed"} for file in ("start", "p2p.conf")]
    preview = {**wrote(3), "files": [*changed, {"path": "/etc/same", "action": "unchanged"}]}
    lines = described(undo({"a": preview}, EDITED, limited=limited, digest="v3"), EDITED)[1]
    assert re.search(rf"^undo .*run {name(3)} \(update, \w+ [23] Feb \d\d:\d\d\)", lines[0])
    assert "files    a: /etc/ringrift/{p2p.conf,start}" in lines
    assert ("restore  the hosts file: v2" in lines) is not limited


@pytest.mark.parametrize("preview", [wrote(1), BARE])
def test_a_run_is_undone_although_the_report_of_its_first_rollback_is_missing(preview):
    finished = [ran(1, "ab"), ran(2, "ab"), ran(4, "b", rollback=True, undoes=2)]
    assert undo({"a": preview, "b": wrote(1)}, finished).run == name(1)
