# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A work folder with the files that RingRift's training loop writes. Their content is a short text."""

import hashlib
import json
import os
import time


def digest(text):
    return hashlib.sha256(text.encode()).hexdigest()


class WorkFolder:
    def __init__(self, path, clock=time.time, window=3):
        self.path, self.clock, self.window = path, clock, window
        self.rows, self.best = [], "untrained"

    def write(self, files):
        for name, content in files.items():
            file = self.path / name
            file.parent.mkdir(parents=True, exist_ok=True)
            content = json.dumps(content) if isinstance(content, dict) else content
            file.write_bytes(content if isinstance(content, bytes) else content.encode())
            os.utime(file, (self.clock(), self.clock()))

    def begin(self):
        self.rows, self.best = [], "untrained"
        self.write({"models/best.pth": self.best, "metrics.jsonl": ""})
        self.stage(1, "selfplay_started")

    def resume(self):
        self.rows = [json.loads(line) for line in (self.path / "metrics.jsonl").read_text().splitlines()]
        self.best = (self.path / "models/best.pth").read_text()

    def stage(self, iteration, stage, **details):
        self.write({"progress.json": {"iteration": iteration, "stage": stage, **details}})

    def finish(self, candidate, promoted=True, is_interrupted=False, data=None, **changes):
        """End the next iteration. An interrupted one has its row, but has not replaced the best network."""
        number = len(self.rows) + 1
        data, networks = data or f"data {number}", {"candidate": digest(candidate), "best": digest(self.best)}
        training = {"training_data": {"iteration_sha256": digest(data)}, "evaluation_identity": networks}
        row = {"iteration": number, "training": training, "promoted": promoted, "train_window": self.window}
        self.rows.append({**row, "git_sha": "4b61345", "data_quality_fingerprint": {}, **changes})
        self.write({f"iter_{number:03}.npz": data, f"models/candidate_{number:03}.pth": candidate})
        self.write({"metrics.jsonl": "".join(f"{json.dumps(row)}\n" for row in self.rows)})
        if promoted and not is_interrupted:
            self.best = candidate
            self.write({"models/best.pth": candidate})
        (self.path / "metrics.jsonl.skipped.json").unlink(missing_ok=True)
        self.stage(number + 1, "evaluation_started")

    def skip(self, iteration, stage, error):
        record = {"iteration": iteration, "stage": stage, "error": error, "consecutive_failures": 1}
        self.write({"metrics.jsonl.skipped.json": record, f"iter_{iteration + 1:03}_selfplay_0f.jsonl": "{}"})
        self.stage(iteration + 1, "selfplay_started")
