# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes the GPUs with `nvidia-smi`.

That can take seconds, so it runs in parallel with the other probes. On a node without an NVIDIA GPU, no program is
started.
"""

from __future__ import annotations

import re
import time
import typing as t

from .._node import command, machine, procfs
from .._node.records import empty_record
from . import host
from .observed_node import PROBE_TIMEOUT, ObservedNode
from .schema import Gpu, Gpus

# The temperature is queried because a hung GPU reports its error in that field.
FIELDS = ("index", "name", "memory.used", "temperature.gpu", "gpu_recovery_action")
# Most of these fields decide whether CUDA can start. They are a separate query, so that its failure can't hide the
# first result.
DETAIL_FIELDS = (
    "index",
    "driver_version",
    "compute_cap",
    "compute_mode",
    "fabric.state",
    "fabric.status",
    "mig.mode.current",
    "utilization.gpu",
)
# A process that hangs in the driver may survive being killed, so the timeout of the whole probe is slightly longer.
QUERY_TIMEOUT = PROBE_TIMEOUT - 1.0
MAX_ERROR_LENGTH = 300
# Every CUDA process has this device open. `nvidia-smi` can't name these processes inside a container.
CUDA_DEVICE = "/dev/nvidia-uvm"
# A driver rejects the whole query if it does not know one of the fields.
_UNKNOWN_FIELD = re.compile(r'Field "([^"]+)" is not a valid field')
_LOST = re.compile(r"device handle for|gpu is lost|fallen off the bus", re.IGNORECASE)
# These appear in place of a value, with exit status 0. `[N/A]` and `[Not Supported]` are not errors.
_ERROR_VALUE = re.compile(r"\[(GPU is lost|GPU requires reset|Unknown Error)\]|(ERR!)", re.IGNORECASE)


def without_gpus(present: bool, error: str | None = None) -> Gpus:
    """Return a result that lists no GPU."""
    return {**empty_record(Gpus), "present": present, "error": error}


def start_probe(node: ObservedNode) -> None:
    """Start querying the driver in the background, if there is a GPU. `network.collect_results` waits for it."""
    if "gpus" not in node.requested_probes:
        return
    if not machine.has_nvidia(node.files):
        node.observation["gpus"] = without_gpus(False)
        return
    on_timeout: Gpus | None = {**without_gpus(True, _timeout_message()), "timed_out": True}

    def query() -> None:
        node.observation["gpus"] = node.run_with_timeout("gpus", lambda: query_gpus(node), on_timeout, PROBE_TIMEOUT)
        # The result of the probe already contains the error.
        node.errors.pop("gpus", None)

    node.start_in_background(query)


def _timeout_message() -> str:
    return f"no answer within {PROBE_TIMEOUT:g} s"


def query_gpus(node: ObservedNode) -> Gpus | None:
    """Return what the driver reports about the GPUs, or None if it can't be queried. Raises TimeoutError.

    This creates no CUDA context, so running jobs are not disturbed.
    """
    program = host.find_program(node, "nvidia-smi")
    if not program:
        if node.files.exists("/proc/driver/nvidia/version"):
            # Some containers only get the files that CUDA needs, without `nvidia-smi`.
            return None
        return without_gpus(True, "no driver is installed")
    deadline = time.monotonic() + QUERY_TIMEOUT

    def run(*arguments: str) -> command.CommandResult:
        return command.run([node.files.real(program), *arguments], max(0.1, deadline - time.monotonic()))

    rows, messages = _query(run, FIELDS)
    gpus = [_parse_gpu(row) for row in rows]
    lost = len({line for line in messages if _LOST.search(line)})
    error = next((line for line in messages if _LOST.search(line)), messages[0] if messages else None)
    timed_out = False
    try:
        _add_details(run, gpus)
    except TimeoutError:
        error, timed_out = _timeout_message(), True
    return {
        "present": True,
        "found": gpus,
        "error": error.strip()[:MAX_ERROR_LENGTH] if error else None,
        "timed_out": timed_out,
        "lost": max(lost, machine.count_attached_gpus(node.files) - len(gpus) if gpus else 0),
        "compat_driver": _compat_driver(node),
        "only_orchestrator": _only_orchestrator_uses_cuda(node),
    }


def _only_orchestrator_uses_cuda(node: ObservedNode) -> bool:
    def uses_cuda(pid: int) -> bool:
        return CUDA_DEVICE in procfs.open_files(pid, node.procfs)

    if not (node.main and uses_cuda(node.main["pid"])):
        return False
    return not any(uses_cuda(pid) for pid in procfs.pids(node.procfs) if pid != node.main["pid"])


def _query(
    run: t.Callable[..., command.CommandResult], requested_fields: t.Sequence[str]
) -> tuple[list[dict[str, str]], list[str]]:
    """Return the fields that the driver supports for each GPU, and all other lines that it printed."""
    fields = list(requested_fields)
    while True:
        result = run(f"--query-gpu={','.join(fields)}", "--format=csv,noheader,nounits")
        rejected = _UNKNOWN_FIELD.search(result.output + result.errors)
        if not (rejected and rejected[1] in fields[1:]):
            break
        fields.remove(rejected[1])
    rows, messages = parse(result.output, fields)
    messages += [line for line in result.errors.splitlines() if line.strip()]
    return rows, messages if rows or messages else [f"exited with status {result.status} and printed nothing"]


def parse(output: str, fields: t.Sequence[str]) -> tuple[list[dict[str, str]], list[str]]:
    """Return the values of each GPU, and the lines that do not describe a GPU."""
    rows, messages = [], []
    for line in filter(str.strip, output.splitlines()):
        # Only the name, which is the second column, may contain a comma.
        index, _comma, rest = line.strip().partition(", ")
        values = [index, *rest.rsplit(", ", len(fields) - 2)]
        if index.isdigit() and len(values) == len(fields):
            rows.append(dict(zip(fields, values)))
        else:
            messages.append(line)
    return rows, messages


def _value(row: t.Mapping[str, str], field: str) -> t.Any:
    """Return a value, or None if the driver can't report it."""
    value = row.get(field, "N/A")
    return None if value in ("N/A", "None", "Not Supported", "ERR!") or value.startswith("[") else value


def _parse_gpu(row: t.Mapping[str, str]) -> Gpu:
    error = _ERROR_VALUE.search(", ".join(row.values()))
    needs_reset = error and "reset" in error[0].lower()
    return {
        **empty_record(Gpu),
        "index": int(row["index"]),
        "name": row["name"],
        "used_mib": int(row["memory.used"]) if row["memory.used"].isdecimal() else None,
        "needs": "Reset" if needs_reset else _value(row, "gpu_recovery_action"),
        "error": (error[1] or error[2]) if error and not needs_reset else None,
    }


def _add_details(run: t.Callable[..., command.CommandResult], gpus: t.Sequence[Gpu]) -> None:
    rows = {int(row["index"]): row for row in _query(run, DETAIL_FIELDS)[0]} if gpus else {}
    uses_mig = [index for index, row in rows.items() if row.get("mig.mode.current") == "Enabled"]
    instances = parse_mig_instances(run("-L").output) if uses_mig else {}
    for gpu in gpus:
        row = rows.get(gpu["index"], {})
        gpu["driver"], gpu["compute_capability"] = _value(row, "driver_version"), _value(row, "compute_cap")
        gpu["fabric_state"], gpu["fabric_status"] = _value(row, "fabric.state"), _value(row, "fabric.status")
        gpu["compute_mode"] = _value(row, "compute_mode")
        gpu["utilization"] = int(row["utilization.gpu"]) if row.get("utilization.gpu", "").isdecimal() else None
        gpu["mig_instances"] = instances.get(gpu["index"], 0) if gpu["index"] in uses_mig else None


def parse_mig_instances(output: str) -> dict[int, int]:
    """Return the number of MIG instances of each GPU, from the output of `nvidia-smi -L`."""
    blocks = re.findall(r"^GPU (\d+):.*\n?((?:[ \t]+.*\n?)*)", output, re.MULTILINE)
    return {int(index): len(re.findall(r"^\s+MIG ", lines, re.MULTILINE)) for index, lines in blocks}


def _compat_driver(node: ObservedNode) -> str | None:
    patterns = ("/usr/local/cuda*/compat/libcuda.so.*.*", "/usr/local/cuda*/compat/lib*/libcuda.so.*.*")
    return max((path.rpartition(".so.")[2] for pattern in patterns for path in node.files.glob(pattern)), default=None)
