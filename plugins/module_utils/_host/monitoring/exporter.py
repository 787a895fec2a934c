# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The link through which the node exporter reads the samples."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._core.text import printable
from ..._system.files import DeleteFile
from .sampler import TEXTFILE

_OPTION = "--collector.textfile.directory"
# The directory that each build reads without the option.
_DEFAULTS = {"prometheus-node-exporter": ["/var/lib/prometheus/node-exporter"], "node_exporter": []}


@dataclass(frozen=True)
class _CreateLink(Change):
    path: str

    @property
    def summary(self) -> str:
        return f"create {self.path}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return self.path, None, f"link to {TEXTFILE}"

    def apply(self, host: Hypervisor) -> None:
        os.makedirs(os.path.dirname(self.path), exist_ok=True)
        os.symlink(TEXTFILE, self.path)


def _is_own(path: str) -> bool:
    return os.path.islink(path) and os.readlink(path) == TEXTFILE


def created_link(path: str) -> list[Change]:
    """Return the change that creates the link, if it is wanted. Raise ValidationError if another file has its name."""
    if path in ("", TEXTFILE) or _is_own(path):
        return []
    if os.path.lexists(path):
        raise ValidationError(f"{path} is not from this collection; delete it, or set another kvm_metrics_directory.")
    return [_CreateLink(path)]


def deleted_link(path: str) -> list[Change]:
    """Return the change that deletes the link."""
    return [DeleteFile(path)] if _is_own(path) else []


def exporter_warnings(link: str, processes: str = "/proc") -> Iterator[str]:
    """Yield a warning if a node exporter runs, and does not read the link."""
    directory = os.path.dirname(link)
    for file in Path(processes).glob("[0-9]*/cmdline") if link else ():
        with suppress(OSError):
            program, _null, arguments = os.fsdecode(file.read_bytes()).partition("\0")
            read = re.findall(f"{_OPTION}[=\0]([^\0]+)", arguments) or _DEFAULTS.get(os.path.basename(program))
            is_exporter = os.path.basename(program) in _DEFAULTS
            if is_exporter and not any(fnmatchcase(directory, os.path.normpath(each)) for each in read or ()):
                cure = f"set kvm_metrics_directory to {read[0]}" if read else f"start it with {_OPTION}={directory}"
                yield printable(f"The node exporter does not read {directory}; {cure}.")
