# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After the import of _core, each file of the archive of a module is compiled once."""

from __future__ import annotations

import subprocess
import sys
import zipfile

from ansible_collections.kvmops.datacenter.plugins.module_utils import _core

SCRIPT = """
import sys
sys.path.insert(0, sys.argv[1])
import _core
sys.addaudithook(lambda event, args: event == "compile" and ".zip" in str(args[1]) and print(args[1][-4:]))
import a, b
print(a.VALUE, b.VALUE)
"""


def test_each_file_is_compiled_once(tmp_path):
    path = tmp_path / "module.zip"
    with zipfile.ZipFile(path, "w") as archive:
        archive.write(_core.__file__, "_core/__init__.py")
        archive.writestr("a.py", "VALUE = 1")
        archive.writestr("b.py", "VALUE = 2")
    output = subprocess.check_output([sys.executable, "-I", "-c", SCRIPT, path], text=True)
    assert output.splitlines() == ["a.py", "b.py", "1 2"]
