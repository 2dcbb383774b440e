# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs that run with the interpreter of a new environment."""

from __future__ import annotations

from .layout import REQUIREMENTS

# The program prints the version of each of these packages that the environment sees, or 0 if it has no metadata.
VERSIONS = """
import importlib.metadata, importlib.util, json
names = filter(importlib.util.find_spec, ("torch", "torchvision"))
def version(name):
    for distribution in importlib.metadata.distributions(name=name):
        try:
            if distribution.version:
                return distribution.version
        except Exception:
            # Such metadata remains of a package that was not removed completely.
            continue
    return "0"
print(json.dumps({name: version(name) for name in names}))
"""

# The program makes one step of an optimizer, and prints the device that has made it. Its argument is `cpu`, `cuda`,
# `busy` for a GPU that it must leave to a job, or ONLY_CUDA, with which a taken GPU is an error too. PyTorch may find a
# GPU, and still lack code for it, be unable to use the installed NumPy, or lack a function that an optimizer loads.
ONLY_CUDA = "only-cuda"
OPTIMIZER_STEP = """
import importlib.util, re, sys, warnings
def step(device):
    weights = torch.from_numpy(numpy.ones((2, 2), dtype="float32")).to(device).requires_grad_()
    optimizer = torch.optim.SGD([weights], lr=0.5)
    (weights @ weights).sum().backward()
    optimizer.step()
    if not numpy.allclose(weights.detach().cpu().numpy(), -1):
        sys.exit("the result is wrong")
def is_taken(error):
    pattern = "out of memory|ALLOC_FAILED|CUBLAS_STATUS_NOT_INITIALIZED|busy or unavailable"
    return sys.argv[1] != "only-cuda" and re.search(pattern, str(error))
device = sys.argv[1]
if device != "cpu" or importlib.util.find_spec("torch"):
    import torch, numpy
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        # This check reserves no memory on the GPU.
        is_missing = device != "cpu" and not torch.cuda.is_available()
    reason = "".join(f": {warning.message}" for warning in caught[:1])
    if is_missing and not is_taken(reason):
        sys.exit(f"PyTorch {torch.__version__} in {torch.__path__[0]} finds no GPU{reason}")
    device = "cuda" if device.endswith("cuda") and not is_missing else "cpu"
    try:
        step(device)
    except RuntimeError as error:
        if device == "cpu" or not is_taken(error):
            raise
        step(device := "cpu")
print(device)
"""

# Python derives its paths from the command that has started it. A process that was started through the link `venv`
# would import the packages of another environment once the link is switched, and so would its children. Python may
# load this module twice, and adds the packages' folder each time.
REAL_PATH_MODULE = "zz_real_environment"
REAL_PATH = f'''"""Keeps a process in this environment, and marks that as in use. Written by ringrift.p2p."""
import os, sys

def pin():
    started, real = sys.prefix, os.path.realpath(__file__).rsplit("/", 4)[0]
    if os.path.realpath(started) != real:
        return
    def moved(path):
        return real + path[len(started):] if (path + "/").startswith(started + "/") else path
    sys.path[:] = dict.fromkeys(map(moved, sys.path))
    sys.executable, sys.prefix, sys.exec_prefix = moved(sys.executable), real, real
    if "PATH" in os.environ:
        os.environ["PATH"] = ":".join(map(moved, os.environ["PATH"].split(":")))

try:
    import fcntl
    fcntl.flock(os.open(os.path.realpath(__file__).rsplit("/", 4)[0] + "/{REQUIREMENTS}", os.O_RDONLY), fcntl.LOCK_SH)
except OSError:
    pass
'''
