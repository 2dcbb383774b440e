# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a rollback undoes: one run, on the nodes that it changed and in the hosts file. Pure.

Each node stores which runs wrote its files, and its preview says which of them a step back undoes. Reports add what
only they know: the hosts file, and the runs on nodes that can't be asked or have files of an earlier release.
"""

from __future__ import annotations

import typing as t

from .._base._results import ConfigResult
from .._report._report_files import ActedRun
from .._report._run_shapes import Judgement
from ._inputs import RunError

# Asks for all runs: every name of a run is greater.
ALL = "0"


class Undo(t.NamedTuple):
    """What a rollback undoes."""

    # The run. Empty if each node undoes its own last one.
    run: str
    # {node: what `node_config` would do there}. `previous` is None if no file changes.
    previews: dict[str, ConfigResult]
    # {node: why it can't go back by this run alone}
    refused: dict[str, list[str]]
    # The copy of the hosts file from before the run, and whether something else has changed the file since.
    hosts_file: str | None
    edited_since: bool


def what_to_undo(
    previews: t.Mapping[str, ConfigResult],
    acted: t.Sequence[ActedRun],
    asked: str,
    limited: bool,
    hosts_file: str,
    digest_of: t.Callable[[str], str | None],
) -> Undo:
    """What to undo. Raises RunError if nobody knows the run.

    `previews`: a step back on each node, with `asked` to before that run. `acted`: the runs with reports, newest first.
    `asked`: the run that the operator names, or ALL. `limited`: the operator has chosen the nodes. `hosts_file`: its
    digest. `digest_of`: that of a copy, None if it is gone.
    """
    if asked:
        run, named = asked, next((run for run in acted if run["id"] == asked), None)
        if not (named or asked == ALL or any(item.get("runs") for item in previews.values())):
            raise RunError(f"p2p_run: no report and no node knows a run {asked} that has changed something")
        # Without files of ours, managers that were disabled may still come back.
        undone = [name for name, item in previews.items() if item.get("runs") or item.get("previous", "") is None]
        nodes = named["nodes"] if named else undone
    elif limited:
        run, nodes = "", list(previews)
    else:
        run, nodes = _last_run(previews, acted, hosts_file)
    found = Undo(run, {}, {}, *_hosts_file_before(run, acted, hosts_file, digest_of))
    for name, preview in previews.items():
        if name not in nodes:
            continue
        oldest, newest = preview.get("runs") or ("", "")
        if "previous" in preview and (not oldest or (_is_name(newest) and newest < run)):
            # Its files stay, but managers that were disabled there come back.
            found.previews[name] = {**preview, "previous": None, "done": []}
        elif oldest and oldest < (run or newest):
            found.refused[name] = [_beyond(oldest, newest, acted)]
        else:
            found.previews[name] = preview
    return found


def _is_name(run: str) -> bool:
    """Whether a node noted the name of this run. Otherwise it is the time at which an earlier release wrote."""
    return "." in run


def _beyond(oldest: str, newest: str, acted: t.Sequence[ActedRun]) -> str:
    """Why a node can't go back by one run alone, and the command that undoes all runs that this takes."""
    if not _is_name(oldest):
        oldest = next((run["id"] for run in acted if run["id"] <= oldest and not run["rollback"]), oldest)
    return (
        f"the run {newest} can't be undone alone, because what was there before it has never run or is no longer "
        f"kept. To undo all runs since {oldest}: `ansible-playbook ringrift.p2p.rollback -e p2p_run={oldest}`"
    )


def _last_run(
    previews: t.Mapping[str, ConfigResult], acted: t.Sequence[ActedRun], hosts_file: str
) -> tuple[str, list[str]]:
    """The last run of which something is left, and the nodes on which that is so."""
    noted = {name: item["runs"][1] for name, item in previews.items() if item.get("runs") and _is_name(item["runs"][1])}
    newest = max(noted.values(), default="")
    rolled_back: set[str] = set()
    for run in acted:
        if run["id"] < newest:
            break
        if run["rollback"]:
            rolled_back.update(run["nodes"])
            continue
        left = [name for name in previews if noted.get(name) == run["id"] or name in {*run["nodes"]} - rolled_back]
        if left or (run["hosts_file"] and run["hosts_file"]["digest"] == hosts_file):
            return run["id"], left
    if newest:
        return newest, [name for name, run_id in noted.items() if run_id == newest]
    # Earlier releases noted no runs. So after a rollback, all nodes of the last run go back once more.
    return "", next((run["nodes"] for run in acted if not run["rollback"]), list(previews))


def _hosts_file_before(
    run: str, acted: t.Sequence[ActedRun], digest: str, digest_of: t.Callable[[str], str | None]
) -> tuple[str | None, bool]:
    """The fields `hosts_file` and `edited_since` of `Undo`."""
    copy, edited_since = None, False
    # From the newest run on, each copy has to be what the run before has left.
    for item in acted:
        if run and item["id"] >= run and item["hosts_file"]:
            copy, edited_since = item["hosts_file"]["backup"], item["hosts_file"]["digest"] != digest
            digest = digest if edited_since else digest_of(copy) or ""
    return copy, edited_since or not digest


def with_undo(judgement: Judgement, undo: Undo) -> tuple[Judgement, list[str]]:
    """The judgement of a rollback with the nodes that stay and the hosts file, and the plan in lines."""
    back = [name for name in judgement["touched"] if undo.previews[name].get("previous")]
    lines = [f"back     run {undo.run}, {len(back)} nodes"] if undo.run else []
    if undo.hosts_file and undo.edited_since:
        lines.append(f"stays    the hosts file, which has changed since; before the run: {undo.hosts_file}")
    elif undo.hosts_file:
        lines.append(f"back     the hosts file: {undo.hosts_file}")
        judgement = {**judgement, "hosts_back": undo.hosts_file, "act": True}
    lines += [f"back     {name}: {_planned(undo.previews[name])}" for name in back]
    lines += [f"stays    {name}: {line}" for name, why in undo.refused.items() for line in why]
    lines += [f"runs jobs: {name}: {said}" for name, said in judgement["jobs"].items()]
    return {**judgement, "refused": {**judgement["refused"], **undo.refused}}, lines


def _planned(preview: ConfigResult) -> str:
    """Describe a node's rollback as a plan. The run may still be paused, or skip the node."""
    target = f"generation {preview['generation']}" if preview.get("generation") else "its original files"
    count = sum(item["action"] != "unchanged" for item in preview.get("files") or ())
    return f"will return to {target}, which changes {count} {'file' if count == 1 else 'files'}"
