# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base of all modules. Importing it halves the time that a host takes to compile the other files.

Ansible sends a module as a ZIP archive. Python compiles each file of an archive twice in a row: first to find its path,
then to run it. No public interface prevents that, so the private function remembers its last result, if it exists.
"""

from __future__ import annotations

import functools
import zipimport

_COMPILE = "_compile_source"

if isinstance(globals().get("__loader__"), zipimport.zipimporter) and _COMPILE in vars(zipimport):
    vars(zipimport)[_COMPILE] = functools.lru_cache(maxsize=1)(vars(zipimport)[_COMPILE])
