# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups that are in use, such as by a VM that runs from an overlay on one. They are neither removed nor moved.

The gate knows the VMs of this host, the running ones of others, and those with records. A timer cannot ask other hosts
for more. So each host lists the backups that it uses in the target, whenever its timer or a task backs up to it.
"""

from __future__ import annotations

import glob
import json
import os
import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from urllib.parse import quote, unquote

from ..._core.errors import DamagedError, KvmError
from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.text import printable, to_json
from ..._core.timeout import call_with_timeout
from ..._storage.gate.gate import ImageInUse, unused
from ..._storage.usage.in_use import ImageUse, read_image_use
from .descent import own_hostname
from .manifest import ID
from .store import History, histories_in
from .store_changes import replace_file

_FORMAT = 1
# A pool that hangs must not stop the backups of VMs that do not need it.
_SECONDS = 120


def _image_use(host: Hypervisor) -> ImageUse | str:
    """Return the users of all images, or why they are unknown."""

    def read() -> ImageUse:
        try:
            with libvirt_errors("libvirt"):
                return read_image_use(host)
        except OSError as error:
            raise KvmError(str(error)) from error

    def attempt() -> ImageUse | str:
        try:
            return call_with_timeout(_SECONDS, read, f"the pools did not answer within {_SECONDS} s")
        except KvmError as error:
            return str(error)

    found: ImageUse | str = host.cached("users of backups", attempt)
    return found


def _files(history: History, backups: Sequence[str]) -> list[str]:
    return [path for backup in backups for path in glob.glob(f"{glob.escape(history.directory)}/{backup}/*")]


def _own_list() -> str:
    return f"used-by.{quote(own_hostname(), safe='')}.json"


def _listed_use(history: History, backup: str) -> str:
    """Return why the list of another host keeps a backup, or ""."""
    for name in sorted(set(os.listdir(history.directory)) - {_own_list()}):
        if found := re.fullmatch(r"used-by\.(.+)\.json", name):
            try:
                is_listed = backup in json.loads(history.read_own(name))["backups"]
            except (DamagedError, ValueError, TypeError, KeyError, RecursionError):
                is_listed = True
            if is_listed:
                path = os.path.join(history.directory, name)
                return printable(f"it is used on host {unquote(found[1])}; if that host is gone, remove {path}")
    return ""


def why_used(host: Hypervisor, history: History, backup: str) -> str:
    """Return why a backup may be in use, or ""."""
    use = _image_use(host)
    if isinstance(use, str):
        return f"its users are unknown, because {use}"
    reasons = (use.use_of(path, history.vm).reason.rstrip(".") for path in _files(history, [backup]))
    return next(filter(None, reasons), "") or _listed_use(history, backup)


@contextmanager
def unused_backups(host: Hypervisor, history: History, backups: Sequence[str]) -> Iterator[None]:
    """Run a block that takes backups from their place. Raise ImageInUse instead if one is in use."""
    for backup in backups:
        if reason := _listed_use(history, backup):
            raise ImageInUse(f"backup {backup} was not changed: {reason}.")
    with unused(host, _files(history, backups), history.vm):
        yield


def list_used_backups(host: Hypervisor, target: str) -> None:
    """Tell other hosts which backups of a target this one uses, once in a run."""
    done: set[str] = host.cached("targets with lists", set)
    use = "" if target in done else _image_use(host)
    done.add(target)
    if isinstance(use, str):
        return
    used: dict[str, set[str]] = {}
    for image in use.images_below(target):
        directory, backup = os.path.split(os.path.dirname(image))
        used.setdefault(directory, set()).update(re.findall(f"^{ID}$", backup))
    name = _own_list()
    try:
        for history in histories_in(target):
            if backups := used.get(history.directory):
                replace_file(history, name, to_json({"format": _FORMAT, "backups": sorted(backups)}).encode())
            elif os.path.lexists(os.path.join(history.directory, name)):
                replace_file(history, name, None)
    except OSError as error:
        host.warnings.append(f"Other hosts do not know which backups in {target} this one uses ({error.strerror}).")
