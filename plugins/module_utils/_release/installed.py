# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines which orchestrator is installed on a node: its folder, kind, revision and interpreter."""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import re
import typing as t

from .._node import command
from .._node.files import Files, user_name
from .._node.privileges import ROOT, Actor
from .._ringrift.layout import SCRIPT, USUAL_FOLDERS
from .._starts import venv_activation
from .._starts.shell_parser import join_path
from .layout import EMBEDDED_MARKER, UV_PROGRAM
from .pythons import MachinePython

INTERPRETER_TIMEOUT = 15.0
# The images of GPU providers have PyTorch in one of the first five.
_INTERPRETERS = (
    "/usr/bin/python3", "/usr/local/bin/python3", "/opt/conda/bin/python", "/venv/main/bin/python",
    "/opt/torch/.venv/bin/python", "/usr/bin/python3.[1-9][0-9]", "/usr/local/bin/python3.[1-9][0-9]",
    "/opt/conda/envs/*/bin/python",
)  # fmt: skip
IMPORT_TIMEOUT = 30.0
# This timeout is for git commands that query the remote.
REMOTE_TIMEOUT = 15.0
MANIFEST_FILE = "RELEASE.json"
MANIFEST_LIMIT = 32 * 1024 * 1024
# At most this many changed files are listed.
MAX_REPORTED_CHANGES = 20
# These match code that notifies systemd directly, and imports of packages that do so.
_NOTIFIES = re.compile(rb"NOTIFY_SOCKET|libsystemd")
_NOTIFYING_PACKAGE = re.compile(rb"^\s*(?:from|import)\s+(\w*(?:sd_?notify|systemd)\w*)", re.MULTILINE)
# This is the preamble of the programs that are run with the orchestrator's interpreter. It sets `search` to the folders
# from which the orchestrator imports. The folders in `ImportPaths` may belong to another user, so they are read, but
# nothing in them is executed.
_PROGRAM_PREAMBLE = """
import importlib.machinery, importlib.util, json, os, re, site, sys, sysconfig
first, user_base = json.loads(sys.argv.pop(1))
user_site = []
if user_base and site.ENABLE_USER_SITE:
    user_site = [sysconfig.get_path("purelib", "posix_user", {"userbase": user_base})]
# The user's packages come after those of a virtual environment, and before those of the system.
system = site.getsitepackages([sys.base_prefix])
split = next((index for index, folder in enumerate(sys.path) if folder in system), len(sys.path))
search = first + sys.path[:split] + user_site + sys.path[split:]
def find_spec(name):
    return importlib.machinery.PathFinder.find_spec(name, search) or importlib.util.find_spec(name)
"""
_HAS_ANY_PACKAGE_PROGRAM = _PROGRAM_PREAMBLE + "sys.exit(not any(map(find_spec, sys.argv[1:])))"
# Unlike the others, this program executes code from those folders.
_IMPORT_TORCH_PROGRAM = _PROGRAM_PREAMBLE + "sys.path[:] = search\nimport torch"
# This program prints a `PackageFolders`.
_FOLDERS_PROGRAM = (
    _PROGRAM_PREAMBLE
    + """
import importlib.metadata
has_user_packages = any(importlib.metadata.distributions(path=user_site))
print(json.dumps({"search": search, "uses_user_site": has_user_packages and sys.prefix == sys.base_prefix}))
"""
)
# This program prints the versions of the given packages as JSON. It adds the build of PyTorch, because the package's
# metadata does not show whether it has CUDA. PyTorch is not imported, because that takes seconds.
_VERSIONS_PROGRAM = (
    _PROGRAM_PREAMBLE
    + r"""
found = {"user_site": user_site[0] if user_site else None}
found.update(prefix=sys.prefix, **{name: "yes" for name in ("pip", "ensurepip") if find_spec(name)})
def listing(folder):
    try:
        return os.listdir(folder or ".")
    except OSError:
        return []
entries = [entry for folder in search for entry in (os.path.basename(folder), *listing(folder))]
has_archives = any(map(os.path.isfile, search))
for name in sys.argv[1:]:
    pattern = re.compile(name.replace("-", "[-_.]") + r"(?:-([0-9.]+)\.dist-info$|.*\.(?:dist-info|egg))", re.I)
    match = next(filter(None, map(pattern.match, entries)), None)
    is_complete = match and any(os.path.isfile(os.path.join(folder, match.string, "METADATA")) for folder in search)
    if is_complete and match.group(1) and not has_archives:
        found[name] = match.group(1)
    elif match or has_archives:
        # This import takes longer than the rest of the program.
        import importlib.metadata
        for spelling in (name, name.replace("-", "_")):
            for distribution in importlib.metadata.distributions(name=spelling, path=search):
                try:
                    version = distribution.version
                except Exception:
                    # This remains of a package that was not removed completely.
                    continue
                if version:
                    found.setdefault(name, version)
try:
    folder = find_spec("torch").submodule_search_locations[0]
    with open(folder + "/version.py") as stream:
        build = dict(re.findall(r"(?m)^(\w+)[^=\n]*= *(?:None|['\"]([^'\"\n]*))", stream.read()))
    found.update(torch=build["__version__"], cuda=build["cuda"] or None)
    if user_site and folder.startswith(user_site[0] + "/"):
        found["torch_user_base"] = user_base
except Exception:
    pass
print(json.dumps(found))
"""
)
# The program prints a `MachinePython` without its path. PyTorch is not imported, because that takes seconds.
_PYTHON_PROGRAM = """
import importlib.util, json, os, sys
torch = getattr(importlib.util.find_spec("torch"), "origin", None)
suffix = {"alpha": "a", "beta": "b", "candidate": "rc"}.get(sys.version_info[3])
version = "%d.%d.%d" % sys.version_info[:3] + (suffix + str(sys.version_info[4]) if suffix else "")
print(json.dumps({"version": version, "torch_folder": torch and os.path.dirname(os.path.dirname(torch))}))
"""
_PROGRAM_FOLDERS = ("/usr/local/bin", "/usr/bin", "/bin")
_VENV_FOLDERS = ("venv", ".venv", "../venv", "../.venv")
_DISTRIBUTION = re.compile(r"^(pysyncobj|swim[-_]p2p)-([0-9][^-]*?)(?:-py[0-9.]+)?\.(?:dist|egg)-info$", re.IGNORECASE)
OrchestratorKind = t.Literal["embedded", "field"]


class Engines(t.TypedDict):
    """The versions of the consensus and membership libraries, and SWIM's transport. Each is None if not installed."""

    pysyncobj: str | None
    swim: str | None
    swim_transport: str | None


class Torch(t.TypedDict):
    """The PyTorch build of the orchestrator's interpreter. `cuda` is None if it can't use NVIDIA GPUs."""

    version: str | None
    cuda: str | None
    # This is where `pip install --user` has put it, such as /home/ubuntu/.local, or None if it is installed elsewhere.
    user_base: str | None
    user: str | None


class Installer(t.TypedDict):
    """How packages can be installed for the orchestrator's interpreter."""

    # This is the owner of the interpreter's environment, or None if the interpreter was not queried.
    owner: str | None
    has_pip: bool
    has_ensurepip: bool
    # This is the path of uv, if it is installed.
    uv: str | None


class ImportPaths(t.NamedTuple):
    """Where the orchestrator's process finds packages that its interpreter alone would not find."""

    # These are the relative entries of PYTHONPATH, resolved against the working directory.
    folders: t.Sequence[str] = ()
    # This is where `pip install --user` installs, usually ~/.local. It is None if the process ignores such packages.
    user_base: str | None = None


NO_IMPORT_PATHS = ImportPaths()


class PackageFolders(t.NamedTuple):
    """Where the orchestrator's packages are."""

    # The folders from which it imports, in order.
    search: t.Sequence[str]
    # Whether it has packages from `pip install --user`, and no virtual environment that takes precedence.
    uses_user_site: bool


def import_paths(
    environment: t.Mapping[str, str], argv: t.Sequence[str], directory: str | None, home: str | None
) -> ImportPaths:
    """Return the import paths of a Python process. `home` is its user's home, which is used if HOME is not set."""
    options = itertools.takewhile(lambda argument: argument.startswith("-"), argv[1:])
    flags = "".join(argument for argument in options if not argument.startswith(("--", "-W", "-X")))
    entries = environment["PYTHONPATH"].split(":") if environment.get("PYTHONPATH") else []
    folders = [join_path(directory, entry) for entry in entries if directory and not entry.startswith("/")]
    if "s" in flags or "I" in flags or environment.get("PYTHONNOUSERSITE"):
        return ImportPaths(folders)
    home = environment.get("HOME") or home
    return ImportPaths(folders, environment.get("PYTHONUSERBASE") or (f"{home}/.local" if home else None))


def folder_of(script: str, directory: str | None, ringrift_path: str | None) -> str | None:
    """Derive the orchestrator's folder from the script, working directory and `--ringrift-path` of its start."""
    script = join_path(directory, script)
    if script.endswith("/" + SCRIPT):
        return script[: -len(SCRIPT) - 1]
    return join_path(directory, ringrift_path) if ringrift_path else (directory or None)


def locate(files: Files, configured_path: str | None, hints: t.Sequence[str | None] = ()) -> str | None:
    """Return the absolute path of the orchestrator's folder.

    `configured_path` is the hosts file's `ringrift_path`, which may begin with `~` and may omit `/ai-service`. It is
    returned even if it does not exist yet. Without it, the folders in `hints` are tried.
    """
    for candidate in filter(None, [configured_path] if configured_path else [*hints, *USUAL_FOLDERS]):
        path = files.expand(candidate.rstrip("/") or "/")
        if not path.startswith("/"):
            continue
        path = root_of(files, path)
        for variant in (path, path + "/ai-service", re.sub(r"/ai-service\Z", "", path)):
            if files.is_file(variant + "/" + SCRIPT):
                return variant
        if configured_path:
            is_repository_root = not files.is_directory(path + "/scripts") and files.is_directory(path + "/ai-service")
            return path + "/ai-service" if is_repository_root else path
    return None


def read_manifest(files: Files, folder: str) -> dict[str, t.Any]:
    """Return the content of a release's `RELEASE.json`, or an empty dict if the folder is not a release."""
    content = _parse_object(files.text(f"{folder}/{MANIFEST_FILE}", MANIFEST_LIMIT))
    return content if isinstance(content.get("release"), str) else {}


def deployed_paths(files: Files, path: str) -> set[str]:
    """Return the names in a folder that releases before 4.0.0 have used for code from the controller and its data."""
    manifests = [read_manifest(files, f"{path}/releases/{name}") for name in files.names(f"{path}/releases")]
    deployed = [manifest for manifest in manifests if manifest.get("kind") == "source"]
    return {str(name).partition("/")[0] for item in deployed for name in ("releases", *item.get("shared", ()))}


def _parse_object(text: str | None) -> dict[str, t.Any]:
    try:
        parsed = json.loads(text or "")
    except (ValueError, RecursionError):
        return {}
    return parsed if isinstance(parsed, dict) else {}


def root_of(files: Files, folder: str) -> str:
    """Return `<path>` for the release folders `<path>/current` and `<path>/releases/ID`, and any other unchanged."""
    match = re.fullmatch(r"(.*)/(current|releases/[^/]+)", folder, re.DOTALL)
    return match[1] if match and read_manifest(files, folder) else folder


def active_folder(files: Files, path: str, started: t.Iterable[str | None]) -> str:
    """Return the folder that the orchestrator runs from: `path`, or `<path>/current` for a source release.

    `started` lists the folders that it was started from, in order of precedence. If there are none, `path` is used if
    it contains an orchestrator.
    """
    current = path + "/current"
    if read_manifest(files, current).get("kind") != "source":
        return path
    for folder in started:
        if folder:
            folder = files.expand(folder)
            return current if folder == current or folder.startswith(path + "/releases/") else path
    return path if files.is_file(path + "/" + SCRIPT) else current


def orchestrator_kind(files: Files, path: str | None) -> OrchestratorKind | None:
    """Return `field` for RingRift's orchestrator, `embedded` for that of earlier releases, or None if there is none."""
    head = files.text(f"{path}/{SCRIPT}", 16384) if path else None
    if head is None:
        return None
    if EMBEDDED_MARKER not in head.splitlines():
        return "field"
    # The script only starts the release that this link points to.
    return "embedded" if files.link(f"{path}/current") else None


def linked_release(files: Files, path: str) -> str | None:
    """Return the release that the `current` link points to, or None if there is no such link."""
    target = files.link(path + "/current")
    return target.rstrip("/").rpartition("/")[2] if target else None


def actor_for(files: Files, *paths: str) -> Actor:
    """Return the user to run a program as: the one who could replace it at these paths, or else root.

    A user can replace a program if they own the file, one of its parent folders or the target of a link. Raises
    PermissionError if several users could.
    """
    users: dict[int, Actor] = {}
    for path in paths:
        for ancestor in dict.fromkeys((files.real(path), os.path.realpath(files.real(path)))):
            while ancestor not in ("", "/"):
                owner = files.owner(ancestor[len(files.root) :])
                if owner and owner.uid:
                    users.setdefault(owner.uid, owner)
                ancestor = os.path.dirname(ancestor)
    if len(users) > 1 and os.geteuid() == 0:
        names = ", ".join(user_name(uid) for uid in sorted(users))
        raise PermissionError(f"{paths[0]}: several users could replace this program ({names}), so it is not run")
    return next(iter(users.values()), ROOT)


def clean_environment() -> dict[str, str]:
    """Return an environment for git and a node's interpreter, without the variables that change what they load."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("GIT_", "PYTHON"))}
    return {**environment, "LC_ALL": "C", "HOME": "/nonexistent"}


def interpreter(
    files: Files,
    path: str | None,
    venv_activate: str | None,
    candidates: t.Iterable[str | None],
    running: t.Iterable[str | None] = (),
) -> str | None:
    """Return the interpreter that runs the orchestrator: the first of these that exists.

    1. `running`: the candidates from the running process.
    2. The one that the hosts file's `venv_activate` activates.
    3. `candidates`: those from the start mechanisms.
    4. A virtual environment beside the orchestrator, then the system's Python.
    """
    preferred = [*running, *venv_activation.candidate_interpreters(venv_activate, path), *candidates]
    if path:
        preferred += [f"{path}/{folder}/bin/{name}" for folder in _VENV_FOLDERS for name in ("python", "python3")]
    for candidate in (*preferred, *(f"{folder}/python3" for folder in _PROGRAM_FOLDERS)):
        candidate = files.expand(candidate or "")
        # A bare `python` depends on the active virtual environment, which is tried later.
        if candidate not in ("", "python", "python3"):
            for executable in (
                [candidate] if "/" in candidate else [f"{folder}/{candidate}" for folder in _PROGRAM_FOLDERS]
            ):
                if executable.startswith("/") and files.is_executable(executable):
                    return executable
    return None


def machine_pythons(files: Files, first: t.Iterable[str] = ()) -> list[MachinePython]:
    """Return the interpreters that work: those at the `first` paths, and then those in the usual places."""
    paths = [*first, *(path for pattern in _INTERPRETERS for path in files.glob(pattern))]
    return list(filter(None, (describe_python(files, path) for path in dict.fromkeys(paths))))


def describe_python(files: Files, path: str) -> MachinePython | None:
    """Return the version of an interpreter and where its PyTorch is, or None if it does not work."""
    if not files.is_executable(path):
        return None
    argv = [files.real(path), "-I", "-c", _PYTHON_PROGRAM]
    result = command.run(argv, INTERPRETER_TIMEOUT, "/", clean_environment(), actor_for(files, path))
    with contextlib.suppress(ValueError):
        return t.cast(MachinePython, {**program_result(result), "path": path})
    return None


def engine_versions(
    files: Files, path: str, executable: str, pythonpath: str | None, paths: ImportPaths = NO_IMPORT_PATHS
) -> dict[str, str]:
    """Return the versions of the engines and of PyTorch that the orchestrator can import, and PyTorch's CUDA version.

    The engines are the consensus and membership libraries. Raises OSError or TimeoutError.
    """
    arguments = [_VERSIONS_PROGRAM, json.dumps(_with_pythonpath(paths, pythonpath)), "pysyncobj", "swim-p2p"]
    try:
        reported = dict(program_result(_run_interpreter(files, path, executable, arguments)))
    except (ValueError, TypeError) as exc:
        raise OSError(f"{executable} did not list its packages: {exc}") from exc
    user_site = reported.pop("user_site", None)
    versions = {name: str(version) for name, version in reported.items() if version is not None}
    # The user's packages are also listed directly, because the interpreter may have run as the owner of the code, who
    # can't read root's home.
    return {**(_engines_in(files, str(user_site)) if user_site else {}), **versions}


def torch_import_error(
    files: Files, path: str, executable: str, variables: t.Mapping[str, str], paths: ImportPaths
) -> str | None:
    """Return why PyTorch can't be imported with the orchestrator's variables, or None. Raises OSError or TimeoutError.

    The import runs as the user who could replace any of the code that it loads.
    """
    search_paths = {name: variables[name] for name in ("PYTHONPATH", "LD_LIBRARY_PATH") if variables.get(name)}
    folders = [folder for value in search_paths.values() for folder in value.split(":") if folder.startswith("/")]
    actor = actor_for(files, path, executable, *folders, *paths.folders, *filter(None, [paths.user_base]))
    argv = [files.real(executable), "-B", "-c", _IMPORT_TORCH_PROGRAM, json.dumps(paths)]
    result = command.run(argv, IMPORT_TIMEOUT, "/", {**clean_environment(), **search_paths}, actor)
    lines = [line for line in result.errors.splitlines() if line.strip()]
    exceptions = [line for line in lines if re.match(r"[\w.]*Error: ", line)]
    return (exceptions or lines or [f"it exited with status {result.status}"])[-1] if result.status else None


def is_broken_venv(files: Files, folder: str) -> bool:
    """Return whether a virtual environment's Python is gone, or has become a version for which it has no packages."""
    if not files.is_file(f"{folder}/pyvenv.cfg"):
        return False
    python = f"{folder}/bin/python"
    if not files.is_executable(python):
        return files.link(python) is not None
    version = re.fullmatch(r"python\d\.\d+", os.path.basename(os.path.realpath(files.real(python))))
    libraries = [name for name in files.names(f"{folder}/lib") if name.startswith("python")]
    return bool(version and libraries and version[0] not in libraries)


def package_folders(files: Files, path: str, executable: str, paths: ImportPaths) -> PackageFolders:
    """Return where the orchestrator's packages are. Raises OSError, or ValueError if the interpreter fails."""
    result = _run_interpreter(files, path, executable, [_FOLDERS_PROGRAM, json.dumps(paths)])
    return PackageFolders(**program_result(result))


def program_result(result: command.CommandResult) -> t.Any:
    """Parse the JSON in the last line that a program printed. Raises ValueError with the reason if there is none."""
    try:
        return json.loads(result.output.strip().splitlines()[-1])
    except (ValueError, IndexError) as exc:
        last = [line for line in result.errors.splitlines() if line.strip()][-1:]
        reason = (last or [f"the interpreter exited with status {result.status} and printed no message"])[0]
        raise ValueError(reason[:500]) from exc


def _with_pythonpath(paths: ImportPaths, pythonpath: str | None) -> ImportPaths:
    """Add the absolute entries of PYTHONPATH to the folders that are only read.

    In the interpreter's environment, they would let their owner run code as the interpreter's user, who may be root.
    """
    absolute_entries = [entry for entry in (pythonpath or "").split(":") if entry.startswith("/")]
    return paths._replace(folders=[*absolute_entries, *paths.folders])


def _run_interpreter(files: Files, path: str, executable: str, arguments: t.Sequence[str]) -> command.CommandResult:
    """Run code with the orchestrator's interpreter. `arguments` is the code followed by its arguments."""
    argv = [files.real(executable), "-B", "-c", *arguments]
    # The working directory is "/", so that Python has nothing to import from it.
    return command.run(argv, INTERPRETER_TIMEOUT, "/", clean_environment(), actor_for(files, path, executable))


def _engines_in(files: Files, folder: str) -> dict[str, str]:
    """Return the versions of the engines that are installed in a folder of packages."""
    matches = filter(None, map(_DISTRIBUTION.match, files.names(folder)))
    return {match[1].lower().replace("_", "-"): match[2] for match in matches}


def engines(packages: t.Mapping[str, str], environment: t.Mapping[str, str]) -> Engines:
    """Return the engine versions in `packages`, and the SWIM transport that the environment selects."""
    swim = packages.get("swim-p2p")
    names = [name for name in sorted(environment) if "SWIM" in name and name.endswith("TRANSPORT")]
    transport = next((environment[name] for name in names if environment[name]), "tcp").lower()
    return {"pysyncobj": packages.get("pysyncobj"), "swim": swim, "swim_transport": transport if swim else None}


def torch(files: Files, packages: t.Mapping[str, str]) -> Torch:
    """Return the build of PyTorch, from the result of `engine_versions`."""
    user_base = packages.get("torch_user_base")
    user = owner_name(files, user_base)
    return {"version": packages.get("torch"), "cuda": packages.get("cuda"), "user_base": user_base, "user": user}


def installer(files: Files, packages: t.Mapping[str, str]) -> Installer:
    """Return the available installers, from the result of `engine_versions`."""
    owner = owner_name(files, packages.get("prefix")) or "root"
    home = files.home_of(owner) or "/root"
    folders = (f"{home}/.local/bin", f"{home}/.cargo/bin", *_PROGRAM_FOLDERS)
    # An environment that a run has built has no pip, and is in one folder with its uv.
    programs = [*(f"{folder}/uv" for folder in folders), f"{os.path.dirname(packages.get('prefix', ''))}/{UV_PROGRAM}"]
    uv = next(filter(files.is_executable, programs), None)
    return {"owner": owner, "has_pip": "pip" in packages, "has_ensurepip": "ensurepip" in packages, "uv": uv}


def owner_name(files: Files, path: str | None) -> str | None:
    """Return the name of the user who owns a path, or None if it does not exist."""
    # The interpreter reports real paths.
    owner = files.owner(path[len(files.root) :] if path.startswith(files.root) else path) if path else None
    return user_name(owner.uid) if owner else None


def can_notify(
    files: Files, path: str, executable: str | None, pythonpath: str | None, paths: ImportPaths = NO_IMPORT_PATHS
) -> bool:
    """Return whether the orchestrator can send notifications to systemd. Without them, `WatchdogSec=` would kill it.

    Most code uses a package for this and silently continues if it is missing, so the interpreter is queried for that
    package. Raises OSError or TimeoutError.
    """
    from . import seeds

    packages: set[str] = set()
    for folder in (f"{path}/{name}" for name in seeds.SOURCE_FOLDERS):
        for _name, source in seeds.python_sources(files, folder):
            if _NOTIFIES.search(source):
                return True
            packages.update(package.decode() for package in _NOTIFYING_PACKAGE.findall(source))
    if not (packages and executable):
        return False
    arguments = [_HAS_ANY_PACKAGE_PROGRAM, json.dumps(_with_pythonpath(paths, pythonpath)), *sorted(packages)]
    return _run_interpreter(files, path, executable, arguments).status == 0
