# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An edit of `ExecStart=` is reported exactly if a real shell then starts the orchestrator in another way."""

from __future__ import annotations

import shlex
import subprocess

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import original_command
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import edited_start

SCRIPT = (
    'BASE="${CODE:-/nowhere}"; TOP=$(dirname "$BASE"); export OMP_NUM_THREADS=2 RINGRIFT_LEVEL="info"; '
    'export PYTHONPATH="$BASE"; RUN="$BASE/env/bin/python"; if test ! -e "$RUN"; then RUN=TMP/system/bin/python; fi; '
    'MORE=; [ -n "$ADDRESS" ] && MORE="--advertise-host $ADDRESS"; cd "$BASE" && '
    'exec "$RUN" scripts/p2p_orchestrator.py --node-id "$NAME" --port "${PORT:-8770}" --ringrift-path $TOP '
    "--kill-duplicates $MORE"
)
EDITS = [
    ("/env/", "/other/"),
    ('"$RUN" scripts', '"$RUN" -u scripts'),
    ("scripts/p2p_orchestrator.py", "-m scripts.p2p_orchestrator"),
    ("--kill-duplicates", ""),
    ("--kill-duplicates", "--kill-duplicates --training-only"),
    ("--kill-duplicates", "--kill-duplicates --auth-token=secret"),
    ("--ringrift-path $TOP", ""),
    ("$TOP ", '"/srv" '),
    ("8770", "8771"),
    ("; cd ", '; MORE="$MORE --training-only"; cd '),
    ("OMP_NUM_THREADS=2", ""),
    ('RINGRIFT_LEVEL="info"', ""),
    ('"info"', '"debug"'),
    ("export OMP", "export CUDA_VISIBLE_DEVICES= OMP"),
    ('PYTHONPATH="$BASE"', 'PYTHONPATH="$BASE:/lib"'),
    ("export OMP", "export PATH=/opt/cuda/bin:$PATH OMP"),
    ("exec ", "exec env DEBUG=1 "),
    ('cd "$BASE"', "cd TMP/other"),
    ("&& exec", "&& . TMP/other/bin/activate && exec"),
]
REWORDINGS = [
    ("", ""),
    ("RUN", "INTERPRETER"),
    ('"info"', "info"),
    ("exec ", ""),
    ("&& exec", "&& true p2p_orchestrator.py; exec"),
    ('cd "$BASE"', "cd TMP/link"),
    ("--kill-duplicates", "--kill-duplicates 2>/dev/null"),
    ('export OMP_NUM_THREADS=2 RINGRIFT_LEVEL="info"', "export OMP_NUM_THREADS=2; . TMP/settings"),
]


class Unit:
    def __init__(self, folder, address):
        self.folder, self.variables = folder, {"CODE": str(folder), "NAME": "a", "ADDRESS": address}
        for name in ("env", "other", "system"):
            python = folder / name / "bin/python"
            python.parent.mkdir(parents=True)
            python.write_text('#!/bin/sh\npwd -P; echo "$0" "$@"; env\n')
            python.chmod(0o755)
            python.with_name("activate").write_text(f"export VIRTUAL_ENV={folder / name}\n")
        (folder / "link").symlink_to(folder)
        (folder / "settings").write_text("export RINGRIFT_LEVEL=info\n")

    def exec_start(self, script):
        return f"/bin/bash -c '{script.replace('TMP', str(self.folder))}'"

    def save(self, script):
        environment = {"PATH": "/usr/bin:/bin", "LANG": "C", **self.variables}
        output = subprocess.check_output(
            shlex.split(self.exec_start(script)), env=environment, stdin=subprocess.DEVNULL, text=True
        )
        directory, line, *assignments = output.splitlines()
        words = line.split()
        index = next(index for index, word in enumerate(words) if "p2p_orchestrator" in word)
        exports = dict(assignment.split("=", 1) for assignment in assignments)
        start = original_command.OriginalCommand(words[:index], words[index], words[index + 1 :], exports, directory)
        return original_command.render_script(start, self.variables)

    def differs(self, script, saved):
        return edited_start.differs(self.exec_start(script), saved, "", self.variables, [self.exec_start(SCRIPT)])


@pytest.fixture(params=["", "10.0.0.1"])
def unit(tmp_path, request):
    return Unit(tmp_path, request.param)


@pytest.mark.parametrize(("old", "new"), EDITS)
def test_an_edit_is_reported_until_the_saved_command_has_it(unit, old, new):
    edited = SCRIPT.replace(old, new)
    assert unit.save(edited) != unit.save(SCRIPT)
    assert unit.differs(edited, unit.save(SCRIPT))
    assert not unit.differs(edited, unit.save(edited))


@pytest.mark.parametrize(("old", "new"), REWORDINGS)
def test_other_words_for_the_same_start_are_no_edit(unit, old, new):
    assert old in SCRIPT
    reworded = SCRIPT.replace(old, new)
    assert unit.save(reworded) == unit.save(SCRIPT)
    assert not unit.differs(reworded, unit.save(SCRIPT))


def test_a_fallback_that_the_script_has_taken_is_no_edit(unit):
    (unit.folder / "env/bin/python").unlink()
    assert "/system/" in unit.save(SCRIPT)
    assert not unit.differs(SCRIPT, unit.save(SCRIPT))


def test_what_saving_drops_is_no_edit(unit):
    script = f"export RINGRIFT_IS_COORDINATOR=true; {SCRIPT} --managed-by-master-loop"
    assert not unit.differs(script, unit.save(script))


@pytest.mark.parametrize(
    ("exec_start", "differs"),
    [
        ("-/usr/bin/env CUDA_X=1 %h/python p2p_orchestrator.py --b=2 --a %H", False),
        ("/usr/bin/env CUDA_X=1 /root/python p2p_orchestrator.py --a 1 --b 2 --force-supervisor", False),
        ("/usr/bin/env CUDA_X=1 /root/python p2p_orchestrator.py --a 2 --b 1", True),
        ("/usr/bin/env CUDA_X=1 /root/python p2p_orchestrator.py $OPTIONS", False),
        ('/usr/bin/env CUDA_X=1 sh -c "B=2; ~/python p2p_orchestrator.py --a 1 --b $${B}"', False),
        ('/usr/bin/env CUDA_X=1 sh -c "B=3; ~/python p2p_orchestrator.py --a 1 --b $${B}"', True),
        ("/root/python p2p_orchestrator.py --a 1 --b 2", True),
        ("bash -lc '/root/python p2p_orchestrator.py --a ${A:-5} --b 2'", False),
        ("bash -c '. /etc/ringrift/node.conf; /root/python p2p_orchestrator.py --a 1 --b 3'", True),
        ("/root/wrapper.sh", True),
        ("/etc/ringrift/start", False),
        ("", False),
    ],
)
def test_the_forms_of_exec_start_are_understood(exec_start, differs):
    saved = 'export CUDA_X=1\nexec /root/python p2p_orchestrator.py --a 1 --b 2 "$@"\n'
    assert edited_start.differs(exec_start, saved, "exec /etc/ringrift/command --force-supervisor") is differs
