# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs that a name can mean in a target. Names are reused, and a directory has that of the last backup."""

from __future__ import annotations

from ..._core.errors import NotFoundError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.text import printable
from ..._libvirt.record_store import domain_with
from .facts import named_histories
from .spec import ABSENT, ALL, LATEST, PRUNED, BackupSpec
from .store import History


def present_name(host: Hypervisor, history: History) -> str:
    """Return the name that the VM of some backups has on a host, or else that of its last backup."""
    domain = domain_with(host, history.uuid)
    return history.last_name if domain is None else str(domain.name())


def histories_named(host: Hypervisor, spec: BackupSpec, name: str) -> list[History]:
    """Return the backups of the VM with a UUID, or of those with a name that have no other one on this host now.

    Raise NotFoundError if there are none, unless the task only removes backups.
    """
    domain = host.domain(name)
    found = named_histories(spec.target, [name], [domain.UUIDString()] if domain else [])
    own = [history for history in found if name in (history.uuid, present_name(host, history))]
    if found and not own:
        raise NotFoundError(
            f"VM '{name}' has no backup in {spec.target}. The VM that had this name ({found[0].uuid}) is now named "
            f"'{present_name(host, found[0])}'; to select its backups, set names to that."
        )
    if not own and spec.state not in (PRUNED, ABSENT):
        domain = domain or next((item for item in host.connection.listAllDomains() if item.UUIDString() == name), None)
        raise NotFoundError(
            f"VM '{domain.name() if domain else name}' has no backup in {spec.target}; check that the target is "
            "mounted, and list it with kvm_backup_info."
        )
    return own


def one_history(host: Hypervisor, spec: BackupSpec, name: str, is_destructive: bool) -> list[History]:
    """Return the backups of the only VM that a name can mean, if any. Raise ValidationError with the candidates.

    The ID of a backup also selects a VM. If the task `is_destructive`, a present VM without backups is a candidate.
    """
    found = histories_named(host, spec, name)
    with_id = [history for history in found if spec.backup not in (LATEST, ALL) and spec.backup in history.ids]
    domain = host.domain(name)
    # Only a UUID confirms that a VM is to get the data of another one.
    is_mixed = spec.overwrite and domain is not None and domain.UUIDString() not in (item.uuid for item in with_id)
    if len(with_id) == 1 and not is_mixed:
        return with_id
    candidates = {item.uuid: f"backups until {item.ids[-1]}{_place(item)}" for item in with_id or found}
    if found and is_destructive and domain is not None:
        missing = "not with this backup" if with_id else "no backups"
        candidates[domain.UUIDString()] = f"{candidates.get(domain.UUIDString(), missing)}, present"
    if len(candidates) > 1:
        listed = ", ".join(f"{uuid} ({text})" for uuid, text in candidates.items())
        raise ValidationError(f"There have been several VMs '{name}': {listed}; set names to the UUID of the backups.")
    return found


def _place(history: History) -> str:
    last = history.last_good()
    return f" on {printable(last.host)}" if last else ""
