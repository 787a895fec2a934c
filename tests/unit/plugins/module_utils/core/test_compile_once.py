# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""After the import of _core, each file of the library is compiled once. Other packages keep their importer."""

from __future__ import annotations

import subprocess
import sys
import zipfile

from ansible_collections.kvmops.datacenter.plugins.module_utils import _core

SCRIPT = """
import sys
sys.path.insert(0, sys.argv[1])
import library._core
sys.addaudithook(lambda event, args: event == "compile" and ".zip" in str(args[1]) and print(args[1].split(".zip/")[1]))
import library._core.a, library._core.inner.b, other.c
print(library._core.a.__file__, library._core.inner.__path__[0], type(other.c.__loader__).__name__)
"""
FILES = ("library/__init__", "library/_core/a", "library/_core/inner/__init__", "library/_core/inner/b")


def test_each_file_is_compiled_once(tmp_path):
    path = tmp_path / "module.zip"
    with zipfile.ZipFile(path, "w") as archive:
        archive.write(_core.__file__, "library/_core/__init__.py")
        for name in (*FILES, "other/__init__", "other/c"):
            archive.writestr(f"{name}.py", "")
    *compiled, found = subprocess.check_output([sys.executable, "-I", "-c", SCRIPT, path], text=True).splitlines()
    assert [name for name in compiled if name.startswith("library")] == [f"{name}.py" for name in FILES[1:]]
    assert found == f"{path}/library/_core/a.py {path}/library/_core/inner zipimporter"
