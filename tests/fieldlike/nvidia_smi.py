# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A stand-in for `nvidia-smi --query-gpu=… --format=csv,noheader,nounits`.

The file `/tmp/nvidia-smi.case` names the case, or several; without it, one idle GPU answers.
"""

from __future__ import annotations

import os
import sys
import time

IDLE = {
    "name": "NVIDIA GH200 480GB",
    "memory.used": "1",
    "utilization.gpu": "0",
    "temperature.gpu": "31",
    "gpu_recovery_action": "None",
    "driver_version": "570.133.20",
    "compute_cap": "9.0",
    "compute_mode": "Default",
    "fabric.state": "N/A",
    "fabric.status": "N/A",
    "mig.mode.current": "Disabled",
}
# Fields that the driver of the case `old` does not know.
NEWER_FIELDS = ("gpu_recovery_action", "fabric.state", "fabric.status")
# {case: what the GPU says instead}. The exit status is 0.
ANSWERS = {
    "busy": {"memory.used": "61234", "utilization.gpu": "87"},
    # It computes in bursts, or waits for data.
    "between": {"memory.used": "61234"},
    "reset": {
        "name": "NVIDIA GeForce RTX 5090",
        "utilization.gpu": "[N/A]",
        "temperature.gpu": "[GPU requires reset]",
        "gpu_recovery_action": "Reset",
    },
    "reboot": {"gpu_recovery_action": "Reboot"},
    "virtual": {
        "name": "GRID A100D-20C",
        "utilization.gpu": "[N/A]",
        "temperature.gpu": "[N/A]",
        "gpu_recovery_action": "[N/A]",
    },
    "comma": {"name": "Tesla T4, 16 GB"},
    "lost values": dict.fromkeys(("memory.used", "temperature.gpu", "gpu_recovery_action"), "[GPU is lost]"),
    "unknown error": {"temperature.gpu": "[Unknown Error]"},
    "fabric starting": {"fabric.state": "In Progress"},
    "fabric ready": {"fabric.state": "Completed", "fabric.status": "Success"},
    "fabric failed": {"fabric.state": "Completed", "fabric.status": "Insufficient Resources"},
    "mig": {"mig.mode.current": "Enabled"},
    "prohibited": {"compute_mode": "Prohibited"},
}
# Also where the host is a folder of a test.
CASE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../tmp/nvidia-smi.case")
LOST = "Unable to determine the device handle for GPU0000:C1:00.0: Unknown Error"
# {case: (exit status, what it prints instead of an answer)}
FAILURES = {
    "mismatch": (18, "Failed to initialize NVML: Driver/library version mismatch\nNVML library version: 550.107"),
    "unloaded": (
        9,
        "NVIDIA-SMI has failed because it couldn't communicate with the NVIDIA driver. Make sure that the latest "
        "NVIDIA driver is installed and running.\n",
    ),
    "revoked": (255, "Failed to initialize NVML: Unknown Error"),
    "none": (6, "No devices were found"),
    "all lost": (255, LOST),
    "silent": (1, ""),
}


def main() -> int:
    """Answers, and gives the exit status."""
    cases = []
    if os.path.exists(CASE):
        with open(CASE, encoding="utf-8") as stream:
            cases = [line.strip() for line in stream if line.strip()]
    if "-L" in sys.argv:
        print(f"GPU 0: {IDLE['name']} (UUID: GPU-0)")
        print("  MIG 1g.12gb     Device  0: (UUID: MIG-0)" if "instance" in cases else "")
        return 0
    queries = (word.partition("=")[2].split(",") for word in sys.argv if word.startswith("--query-gpu="))
    # An operator runs it without arguments.
    fields = next(queries, ["index", "name"])
    if "hang" in cases:
        time.sleep(600)
    for case in cases:
        if case in FAILURES:
            print(FAILURES[case][1])
            return FAILURES[case][0]
    rejected = [field for field in fields if field in NEWER_FIELDS] if "old" in cases else []
    if rejected:
        print(f'Field "{rejected[0]}" is not a valid field to query.\n')
        return 2
    values = dict(IDLE)
    for case in cases:
        values.update(ANSWERS.get(case, {}))
    # With four GPUs, the third one has dropped off the bus.
    for index in range(4 if "lost" in cases else 1):
        if index == 2:
            print(LOST)
        else:
            print(", ".join(str(index) if field == "index" else values[field] for field in fields))
    return 255 if "lost" in cases else 0


if __name__ == "__main__":
    sys.exit(main())
