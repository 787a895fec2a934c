# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which copy of a VM continues its backups.

A UUID can be on several hosts, as after a restore or a migration that has left a copy behind, and a new VM can get that
of a lost one. So a history names one copy, in its file line.json: by its images, and by a token in its metadata. The
token is replaced when the VM appears with other images on another host, so that a copy that stays behind lacks it.

A stopped copy can also be a spare one. It gives way to the former copy if that turns out to run.
"""

from __future__ import annotations

import fcntl
import json
import os
import secrets
import stat
from contextlib import suppress
from dataclasses import dataclass, replace
from hashlib import sha256

from ..._core.errors import DamagedError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.text import printable
from ..._domain.metadata import timestamp
from ..._libvirt.domain_status import status_of
from ..._libvirt.record_store import domain_with
from ..._storage.usage.identity import Identities
from ..._storage.usage.named_images import named_images
from ..current.state import VmState, read_domain
from .manifest import STOPPED, Manifest
from .store import LINE, History

FORMAT = 1
# The token that each copy has. Backups of releases without line.json have it.
_ANY = "*"
# See ioctl_iflags(2) and lsattr(1). The number tells a new file from a deleted one with the same inode.
_FS_IOC_GETVERSION = 0x80087601


class OtherCopyError(ValidationError):
    """A VM has the UUID of some backups, but does not descend from them."""


@dataclass(frozen=True)
class Line:
    """The copy that continues a history. `images` is a digest. A restore or a creation `since` a time is a later one.

    Only backups with an ID `after` this one count as its own. `former` is the token of the copy before it, as long as
    it has not been seen running.
    """

    token: str
    host: str
    images: str
    since: str
    after: str = ""
    former: str = ""

    def last_backup(self, history: History) -> Manifest | None:
        """Return the newest good backup if it counts as that of this copy."""
        last = history.last_good()
        return last if last and last.id > self.after else None


def own_hostname() -> str:
    """Return the name of this host. That of libvirt changes if DNS does not answer."""
    return os.uname().nodename


def read_line(history: History) -> Line | None:
    """Return the line of a history, or None if it has no backups. If it cannot be read, the user must choose."""
    if not history.ids:
        return None
    newest = next(reversed(history.manifests.values()), None)
    # Unlike stat(2), a listing does not miss a file that another host has just replaced.
    if LINE not in os.listdir(history.directory):
        return Line(_ANY, newest.host, "", newest.created) if newest else None
    with suppress(DamagedError, ValueError, TypeError, KeyError, RecursionError):
        values = json.loads(history.read_own(LINE))
        if values["format"] == FORMAT:
            return Line(*(str(values[key]) for key in ("token", "host", "images", "since", "after", "former")))
    return Line("", f"an unknown host, because {LINE} cannot be read", "", newest.created if newest else timestamp())


def continued(host: Hypervisor, history: History, state: VmState, take_over: bool = False) -> Line:
    """Return the line of a history once a VM with its UUID continues it. Raise OtherCopyError if it must not."""
    line, restored = read_line(history), state.record.get("restored", "")
    own = Line(secrets.token_hex(8), own_hostname(), _images(host, state), max(timestamp(), restored))
    if line is None:
        return own
    newest, last = history.ids[-1], history.last_good()
    if restored > line.since:
        # A backup since the restore is that of an old copy.
        is_later = last is not None and last.created.rstrip("Z") > restored
        return replace(own, since=restored, after=newest if is_later else "")
    if line.host == host.connection.getHostname():
        line = replace(line, host=own.host)
    is_new = state.record.get("created", "") > line.since
    tokens = {*state.record.get("backup_tokens", ()), *(() if is_new else [_ANY])}
    if line.token in tokens or (line.images == own.images and not is_new):
        return _followed(history, line, own, state.active)
    is_back = line.former in tokens and state.active and line.host != own.host
    if is_back or take_over:
        return replace(own, since=line.since if is_back else own.since, after=newest)
    raise _refusal(history, state.name, "" if line.host == own.host else line.host)


def _refusal(history: History, vm: str, other_host: str) -> OtherCopyError:
    """A host cannot have two VMs with one UUID, so only another one can have a newer copy."""
    cause = ", as after a revert with virsh, an undelete, or a new creation. If"
    if other_host:
        cause = f", which belong to a copy that was last seen on {printable(other_host[:200])}. If it is outdated, "
        cause += "undefine it. If"
    return OtherCopyError(
        f"VM '{vm}' ({history.uuid}) does not descend from its backups in {history.target}{cause} it is empty, restore "
        "it in place. If it has the right data, back it up once with kvm_backup_take_over=true, or take_over of "
        "kvm_backup."
    )


def _followed(history: History, line: Line, own: Line, is_active: bool) -> Line:
    """Return the line for a VM that descends from it. `own` is a new line for that VM."""
    has_moved = line.host != own.host and line.images != own.images
    if not has_moved and line.token != _ANY:
        return replace(line, host=own.host, images=own.images, former="" if is_active else line.former)
    last = history.last_good()
    # A copy that has stayed behind is stopped, and so is a spare one.
    is_doubtful = has_moved and (not is_active or (last is not None and last.consistency == STOPPED))
    after = history.ids[-1] if is_doubtful else line.after
    return replace(own, since=line.since, after=after, former="" if is_active else line.token)


def check_newest(history: History) -> list[str]:
    """Raise ValidationError if the newest backup is known as that of another copy. Return a warning if it may be."""
    line, newest = read_line(history), history.ids[-1]
    if line is None or not line.after:
        return []
    if line.former:
        copy = f"a copy on {printable(line.host[:200])} that has not run"
        return [f"its backups after {line.after} are those of {copy}; if that is a spare one, restore an earlier one."]
    if newest <= line.after:
        raise ValidationError(
            f"VM '{history.vm}': its newest backup may be that of another copy; set backup to the ID of the right one. "
            f"The last ones are {', '.join(history.ids[-5:])}."
        )
    return []


def local_line(host: Hypervisor, history: History) -> Line | None:
    """Return `continued` for the VM of a host with the UUID of a history, or None if it has no such VM."""
    domain = domain_with(host, history.uuid)
    return None if domain is None else continued(host, history, read_domain(status_of(domain)))


def is_other_copy(host: Hypervisor, history: History) -> bool:
    """Return whether a host has a VM with the UUID of some backups that does not descend from them."""
    try:
        local_line(host, history)
    except OtherCopyError:
        return True
    return False


def _images(host: Hypervisor, state: VmState) -> str:
    """Return a digest of the images that a VM writes to. For shared storage, it is the same on all hosts."""
    identities, names = Identities(host), []
    for path in (identities.path(disk.image) for disk in named_images(state.config).disks if disk.written):
        name = identities.shared(path) or f"{own_hostname()}:{identities.of(path)}"
        names.append(f"{name} {_file_number(path)}")
    return sha256(os.fsencode("\n".join(sorted(names)))).hexdigest()


def _file_number(path: str) -> str:
    number = ""
    with suppress(OSError):
        if path.startswith("/") and stat.S_ISREG(os.stat(path).st_mode):
            with open(path, "rb", buffering=0) as file:
                number = str(os.fstat(file.fileno()).st_ino)
                number += f" {fcntl.ioctl(file, _FS_IOC_GETVERSION, bytes(8)).hex()}"
    return number
