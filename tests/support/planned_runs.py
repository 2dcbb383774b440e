# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster on which the real playbooks plan, with fake modules that record their calls."""

from __future__ import annotations

from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support import stage_runs as stages

TEXT = healthy.hosts_file(4, voters=3)
WORKER, VOTER = "lambda-3", "vultr-1"
ACTING = tuple(name for name in stages.REPLACED if name not in ("begin", "observe", "judge")) + ("stale_locks",)
# Modules that change a node or take a lease.
TOUCHING = {*ACTING} - {"node_info", "cluster_health"}


class Cluster:
    """A worker and a voter with an older generation. Call it to run a playbook of the collection."""

    def __init__(self, folder, observed):
        self.play, self.folder, self.observed = stages.Stages(folder, ACTING), folder, observed
        self.answers, self.calls = stages.scene(), []
        (folder / "hosts.yaml").write_text(TEXT, encoding="utf-8")
        for name in (WORKER, VOTER):
            self.node(name)["running"]["generation"] = "another"

    def node(self, name):
        return self.observed[name]["observation"]

    def __call__(self, playbook, *more, **variables):
        """(exit status, output, [(node, module)] of what touched the cluster, folder of the report)."""
        text = (stages.ROOT / "playbooks" / f"{playbook}.yml").read_text(encoding="utf-8")
        for imported in ("diagnose.yml", "stabilize.yml"):
            shipped = (stages.ROOT / "playbooks" / imported).read_text(encoding="utf-8")
            (self.folder / imported).write_text(stages.with_names(shipped), encoding="utf-8")
        seen = {name: {"changed": False, **item} for name, item in self.observed.items()}
        settings = {
            "p2p_reports_directory": str(self.folder / "reports"),
            "p2p_window": "2s",
            "p2p_stable_for": "5 s",
            "p2p_timeout": "1 min",
            "p2p_lease_seconds": "1h",
            "p2p_host": {},
        }
        done, calls = self.play(
            None, list(self.observed), {**self.answers, "node_info": seen}, *more, text=text, **settings, **variables
        )
        self.calls = calls
        touched = [(node, name) for node, name, _given, _check in calls if name in TOUCHING]
        return done.returncode, done.stdout + done.stderr, touched, self.folder / "reports" / "latest"
