# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The findings about a node's GPUs, from the output of a stand-in for `nvidia-smi`."""

from __future__ import annotations

import shlex
import typing as t

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.node import _gpus, _software
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _findings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _parser
from ansible_collections.ringrift.p2p.tests.support import clusters, partial
from ansible_collections.ringrift.p2p.tests.support import node_probes as probe
from ansible_collections.ringrift.p2p.tests.support.clusters import apply

CUDA, CPU = {"version": "2.9.1+cu128", "cuda": "12.8"}, {"version": "2.9.1+cpu", "cuda": None}
PYTHON = "/home/ubuntu/ringrift/venv/bin/python"


def host(gpu: str | None, provider: str = "lambda") -> t.Any:
    """The host, as a hosts file with this `gpu` describes it."""
    entry = f"hosts:\n  {provider}-1:\n    ssh_host: 203.0.113.1\n"
    text = entry + (f"    gpu: {gpu}\n" if gpu else "")
    return _parser.parse(text.encode(), "hosts.yaml")["hosts"][f"{provider}-1"]


def seen(gpus: t.Any, torch: t.Any = ..., jobs: int | None = 0, machine: str = "aarch64") -> t.Any:
    """An observation with these GPUs. By default, its PyTorch has CUDA."""
    torch = CUDA if torch is ... else torch
    software = {"kind": "field", "interpreter": PYTHON, "torch": torch}
    running = {"training": jobs, "selfplay": 0}
    return partial.observation({"gpus": gpus, "orchestrator": software, "jobs": running, "machine": machine})


def judged(observation: t.Any, where: t.Any) -> tuple[t.Any, list[str]]:
    """`((total, ready, without a job[, unknown]), [code])`."""
    counted = _gpus.count(observation, where)
    found = apply(_gpus.find, "n", observation, where)
    return counted and tuple(counted.values()), [item["code"] for item in found]


BROKEN = ["GPU_UNUSABLE"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "case, gpu, provider, jobs, expected",
    [
        ("", "GH200", "lambda", 0, ((1, 1, 1), [])),
        ("old", "GH200", "lambda", 0, ((1, 1, 1), [])),
        ("virtual", "A100D-20C", "vultr", 0, ((1, 1, 1), [])),
        # In use: by a job, by something else, by a job between two bursts. Memory without a job is no use.
        ("", "GH200", "lambda", 2, ((1, 1, 0), [])),
        ("busy", "GH200", "lambda", 0, ((1, 1, 0), [])),
        ("between", "GH200", "lambda", 2, ((1, 1, 0), [])),
        ("between", "GH200", "lambda", 0, ((1, 1, 1), [])),
        ("", "GH200", "lambda", None, ((1, 1, 0), [])),
        ("reset", "RTX 5090", "vast", 0, ((1, 0, 0), BROKEN)),
        ("old\nreset", "RTX 5090", "vast", 0, ((1, 0, 0), BROKEN)),
        ("reboot", "H100", "nebius", 0, ((1, 0, 0), BROKEN)),
        ("mismatch", "H100", "nebius", 0, ((1, 0, 0), BROKEN)),
        ("unloaded", "H100", "nebius", 0, ((1, 0, 0), BROKEN)),
        ("revoked", "RTX 5090", "vast", 0, ((1, 0, 0), BROKEN)),
        ("none", "H100", "nebius", 0, ((1, 0, 0), BROKEN)),
        ("silent", "H100", "nebius", 0, ((1, 0, 0), BROKEN)),
        ("lost", "4x RTX 4090", "vast", 1, ((4, 3, 0), BROKEN)),
        ("all lost", "4x RTX 4090", "vast", 1, ((4, 0, 0, 3), BROKEN)),
        ("", "8x RTX 4090", "vast", 0, ((8, 1, 1), BROKEN)),
        ("", "2x4090", "nebius", 0, ((2, 1, 1), BROKEN)),
        ("lost", "H100 SXM", "nebius", 0, ((4, 3, 3), BROKEN)),
        # The exit status is 0, but CUDA cannot start.
        ("lost values", "H100", "nebius", 0, ((1, 0, 0), BROKEN)),
        ("unknown error", "H100", "nebius", 0, ((1, 0, 0), BROKEN)),
        ("fabric starting", "H100", "nebius", 0, ((1, 0, 0), BROKEN)),
        ("fabric failed", "H100", "nebius", 0, ((1, 0, 0), BROKEN)),
        ("fabric ready", "H100", "nebius", 0, ((1, 1, 1), [])),
        ("mig", "H100", "nebius", 0, ((1, 0, 0), BROKEN)),
        ("old\nmig", "H100", "nebius", 0, ((1, 0, 0), BROKEN)),
        ("mig\ninstance", "H100", "nebius", 0, ((1, 1, 1), [])),
        ("prohibited", "H100", "nebius", 0, ((1, 0, 0), BROKEN)),
        # The hosts file says nothing, or that there is none to care about.
        ("reboot", None, "nebius", 0, ((1, 0, 0), BROKEN)),
        ("reboot", "none", "hetzner", 0, (None, [])),
        # More than the hosts file names: on a machine all are its own, in a container others' are among them.
        ("lost", "2x RTX 4090", "nebius", 0, ((4, 3, 3), BROKEN)),
        ("lost", "2x RTX 4090", "vast", 0, ((2, 2, 2), [])),
    ],
)
def test_gpus_are_counted_as_ready_and_idle(case, gpu, provider, jobs, expected, tmp_path) -> None:
    gpus = probe.observed(tmp_path, {**probe.CARD, **probe.PROGRAM}, case)
    assert judged(seen(gpus, jobs=jobs), host(gpu, provider)) == expected


NONE = {"present": False, "found": [], "error": None}


@pytest.mark.parametrize("gpu", [None, "none", "MPS", "Radeon RX 7900 XTX", "4x MI300X", "Intel Arc A770"])
def test_gpus_of_other_vendors_are_not_reported_as_missing(gpu: str | None) -> None:
    assert judged(seen(NONE, CPU), host(gpu)) == (None, [])


def test_an_unknown_gpu_is_neither_ready_nor_failed() -> None:
    assert judged(seen(None), host("H100")) == ((1, 0, 0, 1), [])
    hanging = {"present": True, "found": [], "error": "no answer within 10 s", "timed_out": True}
    assert judged(seen(hanging), host("4x H100")) == ((4, 0, 0, 4), ["GPU_UNKNOWN"])
    assert judged(partial.observation({"node_id": "n"}), host("H100")) == ((1, 0, 0, 1), [])
    unknown = {"version": None, "cuda": None}
    one = {"present": True, "found": [{"index": 0, "name": "H100", "used_mib": None, "needs": None}], "error": None}
    assert judged(seen(one, unknown), host("H100")) == ((1, 0, 0, 1), ["GPU_UNKNOWN"])
    # The driver complains, and all GPUs answer.
    corrupt = {**one, "error": "WARNING: infoROM is corrupted at gpu 0000:00:1E.0"}
    assert judged(seen(corrupt), host("H100")) == ((1, 1, 0), [])


def test_a_gpu_that_only_the_hosts_file_lists_is_reported_as_missing() -> None:
    (found,) = apply(_gpus.find, "n", seen(NONE, CPU), host("GH200"))
    assert found["severity"] == "medium" and "the hosts file lists GH200" in found["evidence"][0]
    assert judged(seen(NONE), host("GH200")) == ((1, 0, 0), BROKEN)


def test_the_remedy_differs_between_a_machine_and_a_rented_container(tmp_path) -> None:
    gpus = probe.observed(tmp_path, {**probe.CARD, **probe.PROGRAM}, "mismatch")
    (own,) = apply(_gpus.find, "n", seen(gpus), host("H100", "nebius"))
    (rented,) = apply(_gpus.find, "n", seen(gpus), host("RTX 5090", "vast"))
    assert "Driver/library version mismatch" in own["evidence"][0] and own["evidence"] == rented["evidence"]
    assert own["remedy"].startswith("Reboot the machine") and "provider" in rented["remedy"]
    assert not own["repairable"] and not own.get("missed")


def test_pytorch_without_cuda_is_reported_with_the_command_that_replaces_it(tmp_path) -> None:
    gpus = probe.observed(tmp_path, {**probe.CARD, **probe.PROGRAM})
    assert judged(seen(gpus, CPU), host("GH200")) == ((1, 0, 0), ["TORCH_WITHOUT_CUDA"])
    (found,) = apply(_gpus.find, "n", seen(gpus, CPU), host("GH200"))
    assert found["first"] == (
        f"ansible NODE -b -m command -a 'env PIP_BREAK_SYSTEM_PACKAGES=1 {PYTHON} -m pip install torch==2.9.1+cu128 "
        "--index-url https://download.pytorch.org/whl/cu128'"
    )


def test_a_missing_pytorch_is_not_replaced_by_one_without_cuda(tmp_path) -> None:
    gpus = probe.observed(tmp_path, {**probe.CARD, **probe.PROGRAM})
    observation = seen(gpus)
    observation["orchestrator"]["imports"].update(ok=False, missing="torch.nn")
    (found,) = apply(_software.check_imports, "n", observation)
    assert " install --extra-index-url https://download.pytorch.org/whl/cu128 torch'" in str(found["first"])
    observation["gpus"] = NONE
    (found,) = apply(_software.check_imports, "n", observation)
    assert " install torch'" in str(found["first"])


def test_text_from_a_node_never_becomes_part_of_a_command(tmp_path) -> None:
    gpus = probe.observed(tmp_path, {**probe.CARD, **probe.PROGRAM})
    observation = seen(gpus, {"version": "2.9.1'; reboot; '", "cuda": None})
    observation["orchestrator"]["interpreter"] = "/opt/{{ lookup('pipe', 'reboot') }}/python"
    (found,) = apply(_gpus.find, "n", observation, host("GH200"))
    *before, words = shlex.split(str(found["first"]))
    assert before == ["ansible", "NODE", "-b", "-m", "command", "-a"] and "{{" not in words
    assert "torch==2.9.1+cu128" in shlex.split(words) and "; reboot" not in words


def test_a_command_only_lists_the_nodes_that_it_applies_to(tmp_path) -> None:
    gpus = probe.observed(tmp_path, {**probe.CARD, **probe.PROGRAM})
    others = [seen(gpus, {"version": version, "cuda": None}) for version in ("2.9.1+cpu", "2.8.0+cpu", "2.9.1+cpu")]
    found = [item for name, one in zip("abc", others) for item in apply(_gpus.find, name, one, host("GH200"))]
    command = _findings.first_command(found)
    assert command.startswith("ansible a,c ") and "torch==2.9.1+cu128" in command


def test_a_gpu_finding_causes_no_work_and_does_not_fail_a_run(tmp_path) -> None:
    gpus = probe.observed(tmp_path, {**probe.CARD, **probe.PROGRAM}, "reboot")
    result = clusters.diagnose({"gpu1": clusters.observation("gpu1", gpus=gpus)})
    assert clusters.codes(result, "gpu1") == BROKEN and result["problems"] == []
    assert not any(result["work"].values())
    assert result["nodes"]["gpu1"]["gpus"] == {"total": 1, "ready": 0, "without_job": 0}
    assert "gpus" not in result["nodes"]["v1"]
    # A machine in maintenance is not expected to work.
    resting = clusters.diagnose({"gpu1": clusters.observation("gpu1", gpus=gpus)}, maintenance={"gpu1": "a new GPU"})
    assert clusters.codes(resting, "gpu1") == ["MAINTENANCE"] and "gpus" not in resting["nodes"]["gpu1"]


def test_a_broken_gpu_does_not_end_the_grace_period_of_a_joining_node(tmp_path) -> None:
    gpus = probe.observed(tmp_path, {**probe.CARD, **probe.PROGRAM}, "reboot")
    process = {"pid": 10, "ppid": 1, "kind": "orchestrator", "started_at": clusters.NOW - 30, "argv": []}
    changed = {"/etc/ringrift/node.conf": {"exists": True, "sha256": "other"}}
    others = {
        name: clusters.observation(name, view=clusters.view(name, moved=set(clusters.NODES) - {"gpu1"}))
        for name in clusters.NODES
    }
    others["gpu1"].update(processes=[process], files=changed, orchestrator={"kind": "field"})
    wanted = {name: {**target, "release": None} for name, target in clusters.targets().items()}
    healthy = clusters.diagnose(others, targets=wanted)
    others["gpu1"]["gpus"] = gpus
    broken = clusters.diagnose(others, targets=wanted)
    assert "GPU_UNUSABLE" in clusters.codes(broken, "gpu1")
    assert broken["work"] == healthy["work"] == {"configure": [], "restart": [], "down": [], "forced": []}


def one_gpu(driver, capability, name="NVIDIA GeForce", **more):
    gpu = {**probe.IDLE, "name": name, "driver": driver, "compute_capability": capability}
    return {"present": True, "found": [gpu], "error": None, **more}


@pytest.mark.parametrize(
    ("driver", "capability", "version", "cuda", "cause", "replacement"),
    [
        ("550.127.05", "8.9", "2.11.0+cu130", "13.0", "needs driver 580", "2.11.0+cu128"),
        ("550.127.05", "8.9", "2.13.0", "13.0", "needs driver 580", "2.13.0+cu126"),
        ("570.133.20", "12.0", "2.13.0", "13.0", "needs driver 580", "2.13.0+cu129"),
        ("470.82", "8.0", "2.5.1+cu124", "12.4", "needs driver 525", "2.5.1+cu118"),
        ("570.133.20", "12.0", "2.5.1+cu121", "12.1", "CUDA 12.8 or later", "2.7.0+cu128"),
        ("570.133.20", "10.0", "2.8.0+cu126", "12.6", "CUDA 12.8 or later", "2.8.0+cu128"),
        ("580.65", "7.0", "2.9.1+cu130", "13.0", "needs compute capability 7.5", "2.9.1+cu128"),
        ("570.133.20", "6.1", "2.8.0+cu128", "12.8", "needs compute capability 7.0", "2.8.0+cu126"),
        ("418.67", "7.5", "2.5.1+cu118", "11.8", "needs driver 450", None),
        # A newer minor version of CUDA runs on an older driver of the same major version.
        ("535.104", "8.9", "2.9.1+cu128", "12.8", None, None),
        ("580.65", "12.0", "2.9.1+cu130", "13.0", None, None),
        (None, None, "2.9.1+cu130", "13.0", None, None),
    ],
)
def test_pytorch_must_suit_the_driver_and_the_gpu(driver, capability, version, cuda, cause, replacement) -> None:
    observation = seen(one_gpu(driver, capability), {"version": version, "cuda": cuda}, machine="x86_64")
    assert judged(observation, host("RTX")) == (((1, 0, 0), ["TORCH_INCOMPATIBLE"]) if cause else ((1, 1, 1), []))
    for finding in apply(_gpus.find, "n", observation, host("RTX")):
        assert finding["severity"] == "high" and cause in finding["evidence"][0]
        assert f"torch=={replacement} " in finding["first"] if replacement else "Upgrade" in finding["remedy"]


def test_a_build_that_may_work_in_spite_of_its_version_is_unknown() -> None:
    forward = seen(one_gpu("550.1", "9.0", "H100", compat_driver="580.65.06"), {"version": "2.9.1", "cuda": "13.0"})
    custom = seen(one_gpu("570.1", "12.0"), {"version": "2.5.0a0+872d972", "cuda": "12.6"})
    for observation in (forward, custom):
        assert judged(observation, host("H100")) == ((1, 0, 0, 1), ["GPU_UNKNOWN"])


def test_a_gpu_that_only_the_kernel_still_shows_is_reported_as_lost(tmp_path) -> None:
    attached = {f"/sys/bus/pci/drivers/nvidia/0000:0{number}:00.0/class": "0x030200\n" for number in (1, 2)}
    gpus = probe.observed(tmp_path, {**probe.CARD, **probe.PROGRAM, **attached})
    assert judged(seen(gpus), host("H100")) == ((2, 1, 1), BROKEN)
