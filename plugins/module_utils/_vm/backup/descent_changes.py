# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make a VM the copy that continues its backups, see descent.py."""

from __future__ import annotations

import os
from collections.abc import Collection
from dataclasses import asdict, dataclass

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.locks import lock_vms
from ..._core.plan import Change, PlanEntry
from ..._core.text import printable, to_json
from ..._failover.records import keep_records
from ..changes.config import SetMetadata
from .descent import FORMAT, continued, read_line
from .sources import require_vm
from .store import LINE, History
from .store_changes import replace_file, writing


def continue_line(host: Hypervisor, history: History, vm: str, take_over: bool = False) -> None:
    """Record that a locked VM continues a history. Raise OtherCopyError if it must not.

    The VM gets a new token first, and loses the old one last, so that it always has that of the history.
    """
    found = require_vm(host, vm)
    state = found.state
    if state.config.findtext("uuid") != history.uuid:
        raise KvmError("another process has replaced it during this run; run the task again")
    before, line = read_line(history), continued(host, history, state, take_over)
    tokens = {*state.record.get("backup_tokens", ())}
    if line.token not in tokens:
        if found.has_job:
            # A migration has already sent the metadata.
            raise KvmError("libvirt has another job for it, such as a migration; wait for its end")
        tokens.add(line.token)
        _set_tokens(host, vm, tokens)
    if line != before:
        replace_file(history, LINE, to_json({"format": FORMAT, **asdict(line)}).encode())
    if before and before.token in tokens - {line.token}:
        _set_tokens(host, vm, tokens - {before.token})


def _set_tokens(host: Hypervisor, vm: str, tokens: Collection[str]) -> None:
    SetMetadata(vm, "backup_tokens", None, sorted(tokens)).apply(host)
    keep_records(host, [vm])


@dataclass(frozen=True)
class ContinueLine(Change):
    """Make a VM the copy that continues its backups, instead of the one that was last seen on the host `former`."""

    vm: str
    history: History
    former: str
    take_over: bool = False

    @property
    def summary(self) -> str:
        return f"continue the backups of VM {self.history.uuid}, last seen on {printable(self.former[:200])}"

    @property
    def difference(self) -> tuple[str, str, str]:
        return "copy that is backed up", f"on {printable(self.former[:200])}", "this one"

    def apply(self, host: Hypervisor) -> None:
        with writing(self.history.target, self.vm, self.history.uuid) as history, lock_vms(host, [self.vm], False):
            continue_line(host, history, self.vm, self.take_over)


@dataclass(frozen=True)
class ContinueAfterRestore(Change):
    """Tell the target of a restore that other copies of the VM are outdated.

    Other targets, and one that cannot be written to, learn that with the next backup. The history is not locked,
    because a backup that has this lock can wait for that of the VM.
    """

    vm: str
    history: History

    summary = "continue the backups"

    def lines(self) -> list[PlanEntry]:
        """Return no entries, because this is part of each restore."""
        return []

    def apply(self, host: Hypervisor) -> None:
        try:
            history = self.history.reread()
            if os.access(history.directory, os.W_OK):
                continue_line(host, history, self.vm)
        except (KvmError, OSError) as error:
            host.warnings.append(f"{self.vm}: the target does not know of its restore until its next backup: {error}")
