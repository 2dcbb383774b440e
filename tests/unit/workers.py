# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option `--workers`, which collects the tests once and runs them in forks of that session. It needs Linux.

With pytest-xdist, each worker collects all tests again, and three reports of each test are passed on. For thousands of
short tests, that costs a sixth of the whole run.
"""

from __future__ import annotations

import collections
import gc
import itertools
import multiprocessing.connection
import os
import traceback
import warnings

import pytest

INDEX_BYTES = 2


def pytest_addoption(parser):
    parser.addoption("--workers", type=int, default=0, help="run the tests in this many forks")


def has_shared_fixture(item):
    definitions = item._fixtureinfo.name2fixturedefs.values()
    return any(definition[-1].scope != "function" for definition in definitions)


def batches_of(items):
    """Return the lists of tests that one worker runs in order: a whole file, or a single independent test."""
    batches = collections.defaultdict(list)
    for item in items:
        is_alone = item.get_closest_marker("independent") and not has_shared_fixture(item)
        batches[item if is_alone else item.path].append(item)
    # The small batches come last, so that all workers finish together.
    return [batches[key] for key in sorted(batches, key=lambda key: isinstance(key, pytest.Item))]


class Forwarder:
    """Sends a worker's results to the session that reports them."""

    def __init__(self, config, connection):
        self.config, self.connection = config, connection

    def pytest_runtest_logreport(self, report):
        if report.when == "call" or not report.passed:
            data = self.config.hook.pytest_report_to_serializable(config=self.config, report=report)
            self.connection.send(("report", data))

    def pytest_warning_recorded(self, warning_message, nodeid):
        if nodeid:
            text = f"{warning_message.category.__name__}: {warning_message.message}"
            self.connection.send(("warning", (text, warning_message.filename, warning_message.lineno, nodeid)))


def claimed_tests(batches, queue):
    """Take batches from the queue, and yield each test with its batch's index. None follows the last test."""
    while encoded := os.read(queue, INDEX_BYTES):
        index = int.from_bytes(encoded, "big")
        yield from ((index, item) for item in batches[index])
    yield None, None


def work(config, batches, queue, connection):
    """Run batches in a fork, until the queue has no index left."""
    plugins, folders = config.pluginmanager, config._tmp_path_factory
    # Only the parent prints. The file stays open until the worker exits.
    plugins.get_plugin("terminalreporter")._tw._file = open(os.devnull, "w")  # noqa: SIM115
    # The files that capture the output would be shared with the other workers.
    capture = plugins.get_plugin("capturemanager")
    capture.stop_global_capturing()
    capture.start_global_capturing()
    capture.suspend_global_capture()
    plugins.register(Forwarder(config, connection))
    config.hook.pytest_worker_started()
    base = folders.getbasetemp()
    for (index, item), (_index, following) in itertools.pairwise(claimed_tests(batches, queue)):
        # pytest lists this folder for each new `tmp_path`, so one for all tests would be slow.
        folders._basetemp = base / str(index)
        folders._basetemp.mkdir(mode=0o700, exist_ok=True)
        item.ihook.pytest_runtest_protocol(item=item, nextitem=following)


def start_worker(config, batches, queue):
    """Return the PID of a new worker, and the connection on which its results arrive."""
    reader, writer = multiprocessing.connection.Pipe(duplex=False)
    if pid := os.fork():
        writer.close()
        return pid, reader
    status = 1
    try:
        work(config, batches, queue, writer)
        status = 0
    except Exception:
        traceback.print_exc()
    finally:
        os._exit(status)


def report_results(config, connection):
    """Pass the results that have arrived on to pytest, and return the IDs of their tests."""
    reported = set()
    while connection.poll():
        try:
            kind, data = connection.recv()
        except EOFError:
            break
        if kind == "warning":
            text, filename, line, nodeid = data
            message = warnings.WarningMessage(UserWarning(text), UserWarning, filename, line)
            arguments = {"warning_message": message, "when": "runtest", "nodeid": nodeid, "location": None}
            config.hook.pytest_warning_recorded.call_historic(kwargs=arguments)
        else:
            report = config.hook.pytest_report_from_serializable(config=config, data=data)
            config.hook.pytest_runtest_logreport(report=report)
            reported.add(report.nodeid)
    return reported


@pytest.hookimpl(tryfirst=True)
def pytest_runtestloop(session):
    """Run the tests in workers. Fail if one of those has crashed, or a test has no result."""
    config = session.config
    if not config.option.workers or config.option.collectonly or session.testsfailed:
        return None
    batches = batches_of(session.items)
    queue, writer = os.pipe()
    with open(writer, "wb") as stream:
        stream.write(b"".join(index.to_bytes(INDEX_BYTES, "big") for index in range(len(batches))))
    config._tmp_path_factory.getbasetemp()
    # Otherwise, each worker's garbage collector would search, and so copy, all that is collected.
    gc.freeze()
    # Hypothesis mistakes an object to which only frozen ones refer for garbage.
    config.addinivalue_line("filterwarnings", "ignore:It looks like `register_random`")
    workers = dict(start_worker(config, batches, queue) for _number in range(config.option.workers))
    reported, statuses = set(), []
    while workers:
        # A process that a test has left behind may keep a connection open after its worker has exited.
        multiprocessing.connection.wait(workers.values(), timeout=1)
        for pid, connection in list(workers.items()):
            has_exited, status = os.waitpid(pid, os.WNOHANG)
            reported |= report_results(config, connection)
            if has_exited:
                statuses.append(os.waitstatus_to_exitcode(status))
                del workers[pid]
    missing = [item.nodeid for item in session.items if item.nodeid not in reported]
    if missing or any(statuses):
        session.shouldfail = f"The workers exited with {statuses}. {len(missing)} tests have no result: {missing[:5]}"
        raise session.Failed(session.shouldfail)
    return True


class Hooks:
    def pytest_worker_started(self):
        """Prepare a new worker, before its first test."""


def pytest_addhooks(pluginmanager):
    pluginmanager.add_hookspecs(Hooks)
