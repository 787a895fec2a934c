# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base of all modules. After its import, the host compiles each file of this library only once.

Ansible sends a module as a ZIP archive, and `zipimporter` compiles a file to find its path, and again to run it.
"""

from __future__ import annotations

import os
import sys
from zipimport import zipimporter

_LIBRARY = os.path.dirname(os.path.dirname(__file__))


class _Importer(zipimporter):
    def get_filename(self, fullname: str) -> str:
        path = os.path.join(self.archive, self.prefix, fullname.rpartition(".")[2])
        return os.path.join(path, "__init__.py") if self.is_package(fullname) else f"{path}.py"


def _importer_for(path: str) -> _Importer:
    """Accept only the packages of this library. Python then asks the next entry of `sys.path_hooks`."""
    if not path.startswith(_LIBRARY + os.sep):
        raise ImportError(path)
    return _Importer(path)


if isinstance(globals().get("__loader__"), zipimporter):
    sys.path_hooks.insert(0, _importer_for)
