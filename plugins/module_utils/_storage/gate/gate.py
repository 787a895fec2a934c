# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The only module that destroys data.

All code that deletes, overwrites, wipes, or shrinks an image, a volume, a seed, or the variables of a firmware is here,
in trash_changes.py, or in a block of `unused()` or `committing()`. A test enforces this. Guest data goes to the trash.

The users of an image are determined immediately before the operation, under a lock that also covers attaching images to
VMs. The owner of an image is a user like any other.
"""

from __future__ import annotations

import fcntl
import io
import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import NO_STORAGE_VOL, OPERATION_INVALID, Hypervisor, lookup_or_none
from ..._core.libs import libvirt
from ..._core.wait import wait_for
from ..._xml.xml import parse_xml
from ..contents.markers import MARKER_BYTES, is_marker
from ..contents.state import Backing, find_volume
from ..contents.trash import Deletion, Part, warn_without_trash, why_no_trash
from ..usage.formats import TEMPLATE_IMAGE
from ..usage.identity import path_of
from ..usage.image_locks import held_image
from ..usage.in_use import ImageUse, Use, read_image_use
from ..usage.kept_disks import forget_kept_disk
from ..usage.trash_use import require_movable
from .gate_lock import image_lock
from .new_volumes import upload
from .trash_changes import move_in, move_out, write_record

_BUILD_SECONDS = 600


class ImageInUse(KvmError):
    """An image cannot be deleted or changed, because it is or may be in use."""


@contextmanager
def unused(
    host: Hypervisor,
    paths: Sequence[str],
    vm: str = "",
    deleted_volumes: Sequence[str] = (),
    assume_unused: bool = False,
    long_running: bool = False,
    replacing: bool = False,
) -> Iterator[ImageUse]:
    """Run a block that destroys the images at the given paths. Raise ImageInUse instead if they are in use.

    `vm` is the owner of the images. It must no longer use them, or be stopped and list them in its journal for its own
    deletion. With `replacing`, it can keep files that are not its disks, such as its seed. `deleted_volumes`
    ("pool/name") are deleted together, so their use does not count.

    A use that cannot be excluded counts, unless `assume_unused` is set: the user has confirmed that the images are
    unused, or they were never complete. With `long_running`, other runs are only locked out of these images during the
    block.
    """
    with ExitStack() as lock, ExitStack() as images:
        lock.enter_context(image_lock(fcntl.LOCK_EX))
        use = read_image_use(host)
        for path in paths:
            is_released = use.is_released(path, vm) or (replacing and not use.has_data_of(path, vm))
            _require_unused(
                path, use.use_of(path, vm, [*deleted_volumes, *([vm] if is_released else [])]), assume_unused
            )
        if long_running and host.is_local:
            for path in paths:
                images.enter_context(held_image(path))
            lock.close()
        yield use


def _require_unused(path: str, use: Use, assume_unused: bool = False) -> None:
    if use.users or (use.doubts and not assume_unused):
        advice = "; remove or change these first" if use.users else ""
        raise ImageInUse(f"{path} was not changed: {use.reason.rstrip('.')}{advice}.")


@contextmanager
def committing(host: Hypervisor, vm: str, top: str, base: str, is_disk: bool = False) -> Iterator[None]:
    """Run a block that writes the image `top` of a VM into its backing image. Raise ImageInUse instead if `base` is a
    template, or if anything reads it other than through `top`.

    `is_disk` is set if libvirt has not recorded `top`, so that `base` is the disk that the guest wrote to.
    """
    with image_lock(fcntl.LOCK_EX):
        use = read_image_use(host)
        if use.identities.of(base).endswith(TEMPLATE_IMAGE):
            raise ImageInUse(f"{base} was not changed: it is the image of a template.")
        _require_unused(base, use.use_of(base, vm, [vm] if is_disk else [], top))
        yield


def rebase_merged(host: Hypervisor, path: str, backing: Backing) -> None:
    """Name another backing image in the header of an image, after its backing image was merged into that one."""
    host.run(["qemu-img", "rebase", "-q", "-u", "-f", "qcow2", "-b", backing.path, "-F", backing.format, path])


@contextmanager
def attaching(host: Hypervisor, vm: str) -> Iterator[None]:
    """Run a block that attaches the planned images to a VM. Raise KvmError if one of them was deleted meanwhile."""
    with image_lock(fcntl.LOCK_SH):
        images = [path for path, vms in host.claims.items() if vm in vms and host.is_local and path.startswith("/")]
        for path in images:
            if not os.path.lexists(path):
                raise KvmError(f"VM '{vm}': {path} was deleted by another process during this run; run the play again.")
            forget_kept_disk(path)
        yield


def shrink_volume(host: Hypervisor, volume: Any, capacity: int, assume_unused: bool = False) -> None:
    """Reduce the capacity of a volume.

    The data beyond the new end is lost. Raise ImageInUse if the volume is in use.
    """
    with unused(host, [volume.path()], assume_unused=assume_unused):
        volume.resize(capacity, libvirt.VIR_STORAGE_VOL_RESIZE_SHRINK)


def resize_image(
    host: Hypervisor, path: str, image_format: str, capacity: int, shrink: bool, assume_unused: bool = False
) -> None:
    """Resize an image file with qemu-img, because libvirt detects another format."""
    command = ["qemu-img", "resize", "-q", "-f", image_format, *(["--shrink"] if shrink else []), path, str(capacity)]
    with unused(host, [path] if shrink else [], assume_unused=assume_unused):
        host.run(command)


def overwrite_volume(host: Hypervisor, volume: Any, content: bytes) -> None:
    """Overwrite a small volume that this collection manages. Raise ImageInUse if a VM uses it."""
    with unused(host, [volume.path()], assume_unused=True):
        upload(host, volume, io.BytesIO(content), len(content))


def trash_volumes(
    host: Hypervisor, volume_refs: Sequence[str], deletion: Deletion, assume_unused: bool = False
) -> None:
    """Move volumes ("pool/name") with guest data to the trash, or delete them if their pool has none.

    The checks are those of `delete_volumes`, for the VM of `deletion`.
    """

    def move(volumes: Mapping[str, Any], use: ImageUse) -> None:
        backing: dict[str, dict[str, list[str]]] = {}
        for volume_ref, volume in volumes.items():
            pool, _slash, name = volume_ref.partition("/")
            if not os.path.isdir(volume.path()):
                backing.setdefault(pool, {})[name] = use.backing_chain(volume.path())
        pools = [pool for pool in backing if _has_trash(host, pool)]
        for part in [write_record(host, deletion, pool, backing[pool], pools) for pool in pools]:
            for name in backing[part.pool]:
                move_in(part, name)

    _remove(host, volume_refs, move, vm=deletion.vm, assume_unused=assume_unused)


def _has_trash(host: Hypervisor, pool: str) -> bool:
    """Return whether a pool has a trash. The pool may have filled up since the plan was made."""
    reason = why_no_trash(host, pool)
    warn_without_trash(host, reason)
    return not reason


def restore_volumes(host: Hypervisor, volumes: Sequence[tuple[Part, str]]) -> None:
    """Move volumes from the trash back to their pools. Raise KvmError if one is in use there, or its name is taken."""
    with image_lock(fcntl.LOCK_EX):
        require_movable(read_image_use(host), volumes)
        for part, name in volumes:
            move_out(part, name)


def delete_volumes(
    host: Hypervisor, volume_refs: Sequence[str], vm: str = "", assume_unused: bool = False, replacing: bool = False
) -> None:
    """Delete volumes ("pool/name") without guest data at once, such as incomplete copies. Ignore missing volumes.

    If one of them is in use, none is deleted; see `unused` for the arguments. Wait while libvirt builds a volume
    (virStorageVolDelete).
    """
    _remove(host, volume_refs, lambda _volumes, _use: None, vm=vm, assume_unused=assume_unused, replacing=replacing)


def _remove(
    host: Hypervisor,
    volume_refs: Sequence[str],
    rescue: Callable[[Mapping[str, Any], ImageUse], None],
    vm: str,
    assume_unused: bool,
    replacing: bool = False,
) -> None:
    """Delete unused volumes. `rescue` is called before, with those that hold data.

    If it has moved a file, libvirt only removes the volume from its list.
    """

    def attempt() -> bool:
        found = {volume_ref: find_volume(host, *volume_ref.split("/", 1)) for volume_ref in volume_refs}
        volumes = {volume_ref: volume for volume_ref, volume in found.items() if volume is not None}
        with_data = {volume_ref: volume for volume_ref, volume in volumes.items() if _holds_data(volume)}
        paths = [volume.path() for volume in with_data.values()]
        if not paths:
            return _delete(list(volumes.values()))
        confirmed = assume_unused or all(path in host.created for path in paths)
        with unused(host, paths, vm, volume_refs, confirmed, replacing=replacing) as use:
            rescue(with_data, use)
            return _delete(list(volumes.values()))

    wait_for(attempt, _BUILD_SECONDS, f"libvirt did not release {', '.join(volume_refs)}")


def _holds_data(volume: Any) -> bool:
    """Return whether a volume holds data. Markers and volumes whose file was deleted by another host do not."""
    info = lookup_or_none(lambda _name: volume.info(), volume.name(), NO_STORAGE_VOL)
    # On block devices, a marker has the size of an extent.
    is_small = info is not None and (info[1] <= MARKER_BYTES or volume.path().startswith("/dev/"))
    return info is not None and not (is_small and is_marker(volume.name(), info[1]))


def _delete(volumes: Sequence[Any]) -> bool:
    """Delete volumes, and return whether libvirt has deleted all of them."""
    released = [_try_delete(volume) for volume in volumes]
    return all(released)


def _try_delete(volume: Any) -> bool:
    try:
        volume.delete(0)
    except libvirt.libvirtError as error:
        if error.get_error_code() != NO_STORAGE_VOL:
            if error.get_error_code() == OPERATION_INVALID:
                return False
            raise
    return True


def undefine_domain(host: Hypervisor, domain: Any, keep_tpm: bool = False, keep_nvram: bool = False) -> None:
    """Undefine a domain with all files that libvirt manages for it (virDomainUndefineFlags).

    The file with the firmware variables is kept if another domain uses it.
    """
    tree = parse_xml(domain.XMLDesc(0))
    flags = _undefine_flags(domain, tree, keep_tpm)
    has_firmware = tree.find("os/nvram") is not None or tree.find("os[@firmware='efi']") is not None
    if not has_firmware:
        domain.undefineFlags(flags)
        return
    with image_lock(fcntl.LOCK_EX):
        use = read_image_use(host)
        # The XML has the file in the form in which it was defined.
        variables = tree.find("os/nvram")
        path = "" if variables is None else (variables.text or "").strip() or path_of(host, variables)
        # By default, libvirt names the file after the domain.
        implied = use.users_of_file(f"{domain.name()}_VARS.fd") - {domain.name()}
        shared = use.use_of(path, domain.name(), [domain.name()]).users if path else implied
        keep = libvirt.VIR_DOMAIN_UNDEFINE_KEEP_NVRAM if shared or keep_nvram else libvirt.VIR_DOMAIN_UNDEFINE_NVRAM
        domain.undefineFlags(flags | keep)


def _undefine_flags(domain: Any, tree: Any, keep_tpm: bool) -> int:
    """Return the required flags. Drivers reject flags that they do not support.

    Source: virDomainUndefineFlagsValues.
    """
    has_tpm = tree.find("devices/tpm") is not None
    required = {
        libvirt.VIR_DOMAIN_UNDEFINE_MANAGED_SAVE: domain.hasManagedSaveImage(),
        libvirt.VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA: domain.snapshotNum(),
        libvirt.VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA: domain.listAllCheckpoints(),
        libvirt.VIR_DOMAIN_UNDEFINE_TPM: has_tpm and not keep_tpm,
        libvirt.VIR_DOMAIN_UNDEFINE_KEEP_TPM: has_tpm and keep_tpm,
    }
    return sum(flag for flag, condition in required.items() if condition)
