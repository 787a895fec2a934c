# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan for a volume: the changes from its current to its desired state."""

from __future__ import annotations

from ..._core.errors import NotFoundError, ValidationError
from ..._core.plan import Change, Plan
from ..._core.units import MIB, format_size
from ..._libvirt.preallocation import ALLOCATES_ALL, check_preallocation
from ..contents.markers import marker_name
from ..contents.pool_volumes import check_resize_support, check_volume_support, default_format
from ..contents.state import Backing, VolumeState
from ..image.image_ref import ImageRef
from ..usage.formats import opened_as
from .changes import AT_ONCE, CreateVolume, DeleteVolume, ResizeVolume, UploadVolume
from .cloning import CloneVolume
from .download import Destination, DownloadVolume
from .incomplete import WithIncompleteMarker, check_no_marker
from .plan_context import VolumeContext
from .sparsify import SparsifyVolume
from .spec import FORMATS, VolumeRef, VolumeSpec
from .wiping import WipeVolume


def plan_volume(spec: VolumeSpec, current: VolumeState | None, context: VolumeContext) -> Plan:
    # These copies were never complete.
    cleanup = [
        DeleteVolume(spec.ref.pool, name, assume_unused=True, reason=AT_ONCE) for name in context.incomplete_copies
    ]
    return Plan(str(spec.ref), [*cleanup, *_changes(spec, current, context)])


def _changes(spec: VolumeSpec, current: VolumeState | None, context: VolumeContext) -> list[Change]:
    if spec.state == "absent":
        return _plan_delete(spec, current, context)
    if spec.download:
        return _plan_download(spec, spec.download, current, context)
    if current is not None and not context.incomplete:
        _check_existing(spec, current, context)
        if context.same_content:
            return [*_plan_resize(spec, current, context), *_plan_sparsify(spec, current, context)]
    if current is not None:
        why = "differs from src" if spec.image else "is incomplete"
        _check_unused(spec, f"{why} but cannot be replaced", context)
    return _plan_create(spec, current, context)


def _plan_sparsify(spec: VolumeSpec, current: VolumeState, context: VolumeContext) -> list[Change]:
    if not spec.sparsify:
        return []
    _check_unused(spec, "cannot be sparsified", context)
    image_format = _confirmed_format(current)
    if current.backing or current.format not in FORMATS:
        reason = (
            f"it has the backing image {current.backing.path}" if current.backing else f"its format is {current.format}"
        )
        raise ValidationError(
            f"Volume '{spec.ref}' cannot be sparsified: {reason}; copy it to a qcow2 or raw volume without a backing "
            "image."
        )
    if context.measure is None or not context.measure.can_sparsify:
        return []
    _check_space(spec, context.measure.needed, context)
    details = (image_format, context.measure, spec.assume_unused)
    return [SparsifyVolume(spec.ref.pool, spec.ref.name, *details)]


def _confirmed_format(current: VolumeState) -> str:
    """Return the format of a volume. Raise ValidationError if it was only detected from the content."""
    return opened_as(f"Volume '{current.pool}/{current.name}'", current, None, None)


def _in_use_message(spec: VolumeSpec, problem: str, context: VolumeContext) -> str:
    return f"Volume '{spec.ref}' {problem}: it is used by {', '.join(context.users)}; remove or change them first."


def _check_unused(spec: VolumeSpec, problem: str, context: VolumeContext) -> None:
    """Raise ValidationError if a volume is in use.

    A use that cannot be excluded counts, unless the user has set assume_unused.
    """
    if context.users:
        raise ValidationError(_in_use_message(spec, problem, context))
    if context.doubts and not spec.assume_unused:
        raise ValidationError(
            f"Volume '{spec.ref}' {problem}: {context.doubts[0].rstrip('.')}. If the volume is unused, set "
            "assume_unused: true."
        )


def _plan_delete(spec: VolumeSpec, current: VolumeState | None, context: VolumeContext) -> list[Change]:
    if current is not None:
        _check_unused(spec, "cannot be deleted", context)
    ref, confirmed = spec.ref, spec.assume_unused or context.incomplete
    wipe: list[Change] = [WipeVolume(ref.pool, ref.name, spec.wipe, confirmed)] if spec.wipe else []
    reason = AT_ONCE if spec.wipe or context.incomplete else "the volume was deleted"
    delete: list[Change] = [] if current is None else [*wipe, DeleteVolume(ref.pool, ref.name, "", confirmed, reason)]
    return delete + _delete_marker(ref, context)


def _delete_marker(ref: VolumeRef, context: VolumeContext) -> list[Change]:
    return [DeleteVolume(ref.pool, marker_name(ref.name), reason=AT_ONCE)] if context.incomplete else []


def _plan_download(
    spec: VolumeSpec, destination: Destination, current: VolumeState | None, context: VolumeContext
) -> list[Change]:
    ref = spec.ref
    if current is None:
        raise NotFoundError(f"Volume '{spec.ref}' does not exist, so it cannot be downloaded; correct the name.")
    if context.incomplete:
        raise ValidationError(
            f"Volume '{spec.ref}' cannot be downloaded, because it is incomplete; create it again first."
        )
    if current.backing:
        raise ValidationError(
            f"Volume '{spec.ref}' cannot be downloaded, because it has the backing image {current.backing.path}; copy "
            "the volume (source), and download the copy."
        )
    if context.writer:
        raise ValidationError(
            f"Volume '{spec.ref}' cannot be downloaded while VM '{context.writer}' writes to it; shut down the VM."
        )
    return [] if context.same_content else [DownloadVolume(ref.pool, ref.name, context.physical_size, destination)]


def _check_existing(spec: VolumeSpec, current: VolumeState, context: VolumeContext) -> None:
    remedy = "remove the volume first, or remove the option"
    if spec.format and spec.format != current.format and not spec.image:
        raise ValidationError(
            f"Volume '{spec.ref}' is {current.format} and cannot be converted to {spec.format}; {remedy}."
        )
    if spec.secret and not current.encrypted:
        raise ValidationError(f"Volume '{spec.ref}' is not encrypted and cannot be encrypted later; {remedy}.")
    if spec.backing and (
        current.backing is None or context.origin is None or current.backing.path != context.origin.path
    ):
        backing = f"the backing image {current.backing.path}" if current.backing else "no backing image"
        raise ValidationError(f"Volume '{spec.ref}' has {backing}, not {spec.backing}; {remedy}.")


def _plan_resize(spec: VolumeSpec, current: VolumeState, context: VolumeContext) -> list[Change]:
    if spec.capacity is None or not spec.resize or current.has_capacity(spec.capacity):
        return []
    check_resize_support(f"Volume '{spec.ref}'", spec.ref.pool, context.pool_type)
    if spec.capacity < current.capacity:
        _check_shrink(spec, current, context)
    else:
        _check_space(spec, _reserved_bytes(current.format, spec.capacity - current.capacity), context)
    if context.in_template or (context.running_users and not context.running_vm):
        raise ValidationError(_in_use_message(spec, "cannot be resized", context))
    sizes = (current.capacity, spec.capacity, _confirmed_format(current))
    return [ResizeVolume(spec.ref.pool, spec.ref.name, *sizes, context.running_vm, spec.assume_unused)]


def _check_shrink(spec: VolumeSpec, current: VolumeState, context: VolumeContext) -> None:
    if not spec.shrink:
        raise ValidationError(
            f"Volume '{spec.ref}' has a capacity of {format_size(current.capacity)}. Reducing it loses the data beyond "
            "the new end; set shrink: true, or increase capacity."
        )
    _check_unused(spec, "cannot be shrunk", context)


def _check_space(spec: VolumeSpec, size: int, context: VolumeContext) -> None:
    """Raise ValidationError if the pool has less than `size` bytes free."""
    if size > context.free:
        raise ValidationError(
            f"Volume '{spec.ref}' needs {format_size(size)}, but pool '{spec.ref.pool}' has "
            f"{format_size(context.free // MIB * MIB)} free; free space, or use another pool."
        )


def _reserved_bytes(image_format: str, size: int) -> int:
    """Return the space to reserve for an image, in bytes. A qcow2 image only grows when data is written."""
    return size if image_format == "raw" else 0


def _plan_create(spec: VolumeSpec, current: VolumeState | None, context: VolumeContext) -> list[Change]:
    """Return the changes that create a volume, or replace one that is incomplete or differs from src."""
    ref = spec.ref
    check_no_marker(ref.name)
    # The existing volume was never complete.
    replace = current is not None and not spec.image
    delete_old: list[Change] = [DeleteVolume(ref.pool, ref.name, assume_unused=True, reason=AT_ONCE)] if replace else []
    _check_secret(spec, context)
    if spec.image:
        return _plan_upload(spec, spec.image, context, current is not None and not context.incomplete)
    if spec.source:
        return [*delete_old, _clone(spec, spec.source, context)]
    create = _create_empty_or_linked(spec, context)
    if spec.preallocation == "full":
        return [*delete_old, WithIncompleteMarker(create, ref.pool, ref.name)]
    # The marker of the replaced volume is deleted as well.
    return [*delete_old, create, *_delete_marker(ref, context)]


def _check_secret(spec: VolumeSpec, context: VolumeContext) -> None:
    if not context.secret_exists:
        raise ValidationError(
            f"Volume '{spec.ref}' cannot be encrypted: the libvirt secret '{spec.secret}' does not exist; create it "
            "with virsh secret-define and secret-set-value, or correct the name."
        )


def _check_volume_support(spec: VolumeSpec, image_format: str, context: VolumeContext) -> None:
    check_volume_support(f"Volume '{spec.ref}'", spec.ref.pool, context.pool_type, image_format)


def _capacity_with(spec: VolumeSpec, origin: VolumeState) -> int:
    """Return the capacity of a volume with a backing or source, which may have been rounded from the same size."""
    return origin.capacity if spec.capacity is None or origin.has_capacity(spec.capacity) else spec.capacity


def _create_empty_or_linked(spec: VolumeSpec, context: VolumeContext) -> Change:
    origin = context.origin
    capacity = _capacity_with(spec, origin) if origin else spec.capacity
    if capacity is None:
        raise ValidationError(f"Volume '{spec.ref}' does not exist; set capacity, source, backing, or src.")
    if context.backing_writer:
        raise ValidationError(
            f"Volume '{spec.ref}' cannot be created with the backing image {spec.backing}: VM "
            f"'{context.backing_writer}' can write to it, which would corrupt the volume; copy the volume (source), or "
            "detach the disk first."
        )
    if origin and capacity < origin.capacity:
        raise ValidationError(
            f"Volume '{spec.ref}' is smaller than its backing; set capacity to {format_size(origin.capacity)} or more."
        )
    image_format = spec.format or default_format(context.pool_type)
    _check_volume_support(spec, image_format, context)
    check_preallocation(f"Volume '{spec.ref}'", spec.preallocation, image_format, bool(spec.secret))
    _check_space(
        spec, capacity if spec.preallocation in ALLOCATES_ALL else _reserved_bytes(image_format, capacity), context
    )
    backing = Backing(origin.path, origin.format) if origin else None
    options = {"preallocation": spec.preallocation, "secret": spec.secret}
    return CreateVolume(spec.ref.pool, spec.ref.name, capacity, image_format, backing, **options)


def _clone(spec: VolumeSpec, source: VolumeRef, context: VolumeContext) -> Change:
    origin = context.origin
    if origin is None:
        raise ValidationError(
            f"Volume '{spec.ref}' cannot be copied from {source}, which does not exist; correct the name."
        )
    if context.backing_writer:
        raise ValidationError(
            f"Volume '{spec.ref}' cannot be copied from {source} while VM '{context.backing_writer}' writes to it, "
            "because the copy would be inconsistent; shut down the VM first."
        )
    capacity = _capacity_with(spec, origin)
    if capacity < origin.capacity:
        raise ValidationError(
            f"Volume '{spec.ref}' is smaller than its source; set capacity to {format_size(origin.capacity)} or more."
        )
    image_format = spec.format or default_format(context.pool_type)
    _check_volume_support(spec, image_format, context)
    _check_space(spec, _reserved_bytes(image_format, capacity) or origin.allocation, context)
    ref = spec.ref
    names = (ref.pool, ref.name, source.pool, source.name)
    clone = CloneVolume(
        *names, capacity, image_format, secret=spec.secret, source_format=origin.format, size=origin.allocation
    )
    return WithIncompleteMarker(clone, ref.pool, ref.name)


def _plan_upload(spec: VolumeSpec, image: ImageRef, context: VolumeContext, replaces: bool) -> list[Change]:
    ref = spec.ref
    _check_volume_support(spec, image.format, context)
    _check_space(spec, spec.capacity or image.size, context)
    confirmed = spec.assume_unused or context.incomplete
    upload = UploadVolume(ref.pool, ref.name, image.file or "", image.size, image.format, None, confirmed, replaces)
    changes: list[Change] = [upload]
    if spec.capacity not in (None, image.size):
        changes.append(ResizeVolume(ref.pool, ref.name, image.size, spec.capacity, image.format))
    return changes
