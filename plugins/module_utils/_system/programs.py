# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install a module of this library as a program of the host: one zip file with all that it imports (PEP 441)."""

from __future__ import annotations

import ast
import hashlib
import inspect
import io
import zipfile
from collections.abc import Iterator
from importlib import import_module
from importlib.util import resolve_name
from pathlib import Path, PurePosixPath
from types import ModuleType
from typing import Any

from .files import WriteFile

# The interpreter for which the distributions build python3-libvirt.
PYTHON = "/usr/bin/python3 -BEs"
_LIBRARY, _INSTALLED = __name__.rsplit(".", 2)[0], "kvmops"
# In place of Ansible, this gives the library its function to run other programs.
_MAIN = """\
import sys
from {module} import main

def run(command):
    import subprocess
    try:
        done = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
    except OSError as error:
        return 127, "", str(error)
    return done.returncode, done.stdout, done.stderr

sys.exit(main(sys.argv[1:], run))
"""


class _WriteProgram(WriteFile):
    @property
    def difference(self) -> tuple[str, Any, Any]:
        before, after = (hashlib.sha256(ascii(text).encode()).hexdigest()[:16] for text in (self.before, self.after))
        return self.path, f"program {before}" if self.before else None, f"program {after}"


def program_file(path: str, module: ModuleType) -> Iterator[WriteFile]:
    """Yield the change of a program that calls `main(arguments, run)` of a module. `PYTHON` runs it."""
    contents = Path(path).read_bytes() if Path(path).exists() else b"", _archive(module)
    before, after = (content.decode("utf-8", "surrogateescape") for content in contents)
    if before != after:
        yield _WriteProgram(path, before, after)


def _archive(module: ModuleType) -> bytes:
    """Return the same bytes for the same sources."""
    files = {"__main__.py": _MAIN.format(module=module.__name__.replace(_LIBRARY, _INSTALLED))}
    for name, source in _sources(module).items():
        file = PurePosixPath(name.replace(_LIBRARY, _INSTALLED).replace(".", "/") + ".py")
        files.update({str(file): source, **{f"{package}/__init__.py": "" for package in list(file.parents)[:-1]}})
    content = io.BytesIO()
    with zipfile.ZipFile(content, "x") as archive:
        for name in sorted(files):
            archive.writestr(zipfile.ZipInfo(name), files[name])
    return content.getvalue()


def _sources(first: ModuleType) -> dict[str, str]:
    sources: dict[str, str] = {}
    modules = [first]
    while modules:
        module = modules.pop()
        if module.__name__ not in sources:
            sources[module.__name__] = inspect.getsource(module)
            modules += _imports(module, sources[module.__name__])
    return sources


def _imports(module: ModuleType, source: str) -> Iterator[ModuleType]:
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.ImportFrom) and node.level:
            name = resolve_name("." * node.level + (node.module or ""), module.__name__.rpartition(".")[0])
            found = import_module(name)
            is_package = hasattr(found, "__path__")
            yield from [import_module(f"{name}.{alias.name}") for alias in node.names] if is_package else [found]
