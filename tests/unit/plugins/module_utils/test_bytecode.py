# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cache of compiled code must never change which code runs."""

from __future__ import annotations

import os
import sys
import threading

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import bytecode

SOURCE = "value = 'sent'"


def value_of(folder, source=SOURCE):
    namespace = {}
    exec(bytecode.Cache(str(folder)).compile(source, "a.py"), namespace)
    return namespace["value"]


def save(folder, source=SOURCE):
    cache = bytecode.Cache(str(folder))
    cache.compile(source, "a.py")
    cache.save()


@pytest.fixture
def file(tmp_path, monkeypatch):
    """Store other code for SOURCE, so that a test can tell where its code has come from."""
    with monkeypatch.context() as patch:
        code = compile("value = 'stored'", "a.py", "exec")
        patch.setattr(bytecode, "compile", lambda *_arguments, **_options: code, raising=False)
        save(tmp_path)
    assert value_of(tmp_path) == "stored"
    return tmp_path / bytecode.FILE


def test_other_source_is_compiled_and_replaces_the_old_entry(file):
    assert value_of(file.parent, "value = 'new'") == "new"
    save(file.parent, "value = 'new'")
    assert value_of(file.parent) == "sent"
    assert list(file.parent.iterdir()) == [file] and file.stat().st_mode & 0o777 == 0o600


def test_a_call_keeps_the_modules_of_other_calls(file):
    cache, size = bytecode.Cache(str(file.parent)), file.stat().st_size
    cache.compile("other = 1", "b.py")
    cache.save()
    assert value_of(file.parent) == "stored" and file.stat().st_size > size


def test_a_current_file_is_not_written_again(file):
    inode = file.stat().st_ino
    save(file.parent)
    assert file.stat().st_ino == inode


DAMAGE = {
    "empty": lambda file: file.write_bytes(b""),
    "cut off": lambda file: file.write_bytes(file.read_bytes()[:-9]),
    "changed": lambda file: file.write_bytes(file.read_bytes().replace(b"stored", b"stoned")),
    "writable": lambda file: file.chmod(0o620),
    "writable folder": lambda file: file.parent.chmod(0o1777),
    "link": lambda file: file.symlink_to(file.rename(file.with_name("other"))),
    "pipe": lambda file: (file.unlink(), os.mkfifo(file, 0o600)),
}


@pytest.mark.parametrize("damage", DAMAGE)
def test_a_file_that_is_damaged_or_not_private_is_ignored(file, damage):
    DAMAGE[damage](file)
    assert value_of(file.parent) == "sent"


@pytest.mark.parametrize(
    ("owner", "name", "value"), [(sys, "version", "3.99"), (bytecode, "FORMAT", 2), (os, "geteuid", lambda: 54321)]
)
def test_the_file_of_another_python_format_or_user_is_ignored(file, monkeypatch, owner, name, value):
    monkeypatch.setattr(owner, name, value)
    assert value_of(file.parent) == "sent"


def test_nothing_is_written_without_a_private_folder(tmp_path):
    save(tmp_path / "missing")
    tmp_path.chmod(0o777)
    save(tmp_path)
    assert list(tmp_path.iterdir()) == []


def test_a_failed_write_leaves_no_temporary_file(tmp_path):
    (tmp_path / bytecode.FILE).mkdir()
    save(tmp_path)
    assert os.listdir(tmp_path) == [bytecode.FILE]


def test_a_folder_that_hangs_blocks_neither_loading_nor_saving(tmp_path, monkeypatch):
    released, finished = threading.Event(), []
    monkeypatch.setattr(bytecode, "TIMEOUT", 0.01)
    monkeypatch.setattr(bytecode, "_is_private", lambda _metadata: finished.append(released.wait(20)))
    save(tmp_path)
    assert not finished
    released.set()
