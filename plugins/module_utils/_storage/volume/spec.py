# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of a volume."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..._core.errors import ValidationError
from ..._core.names import check_name
from ..._core.other_hosts import deletion_options
from ..._core.units import parse_size
from ..._libvirt.preallocation import PREALLOCATIONS
from ..image.image import file_format
from ..image.image_ref import Checksum, ImageRef, module_args_option
from .download import Destination
from .wiping import WIPES

STATES = ("present", "absent")
FORMATS = ("qcow2", "raw")


def volume_options() -> dict[str, Any]:
    """Return the argument spec of a volume."""
    format_option = {"type": "str", "choices": list(FORMATS)}
    volume = {"name": {"type": "str", "required": True}, "pool": {"type": "str"}, "format": format_option}
    return {
        "name": {"type": "str", "required": True},
        "pool": {"type": "str", "required": True},
        "state": {"type": "str", "choices": list(STATES), "default": "present"},
        "capacity": {"type": "str"},
        "format": format_option,
        "preallocation": {"type": "str", "choices": list(PREALLOCATIONS)},
        # The name of a secret is not confidential.
        "encryption": {"type": "dict", "options": {"secret": {"type": "str", "required": True, "no_log": False}}},
        "backing": {"type": "dict", "options": volume},
        "source": {"type": "dict", "options": volume},
        "resize": {"type": "bool", "default": True},
        "shrink": {"type": "bool", "default": False},
        "sparsify": {"type": "bool", "default": False},
        "wipe": {"type": "str", "choices": list(WIPES)},
        **deletion_options("assume_unused"),
        "src": {"type": "path"},
        "remote_src": {"type": "bool", "default": False},
        "checksum": {"type": "str"},
        "dest": {"type": "path"},
        # Set by the action plugin: the digest and the temporary path of O(src), or those of O(dest).
        "_local": module_args_option(),
    }


@dataclass(frozen=True)
class VolumeRef:
    """Pool and name of a volume."""

    pool: str
    name: str

    def __str__(self) -> str:
        return f"{self.pool}/{self.name}"


@dataclass(frozen=True)
class VolumeSpec:
    """Desired state of a volume. Values that are None are not managed."""

    ref: VolumeRef
    state: str = "present"
    capacity: int | None = None
    format: str | None = None
    backing: VolumeRef | None = None
    source: VolumeRef | None = None
    # Format of the backing or source volume, if it is set.
    origin_format: str | None = None
    resize: bool = True
    shrink: bool = False
    preallocation: str = "none"
    secret: str = ""
    wipe: str | None = None
    sparsify: bool = False
    # The user has confirmed that the volume is unused, if that cannot be determined.
    assume_unused: bool = False
    image: ImageRef | None = None
    download: Destination | None = None

    @classmethod
    def from_params(cls, params: Mapping[str, Any], image: ImageRef | None = None) -> VolumeSpec:
        """Return the spec for the options of a module. `image` is the file in O(src).

        Raise ValidationError, with the name of the volume, if the options are invalid.
        """
        ref = VolumeRef(params["pool"], check_name("Volume", params["name"]))
        capacity = params.get("capacity")
        try:
            spec = cls(
                ref=ref,
                state=params.get("state") or "present",
                capacity=None if capacity is None else parse_size(capacity, "capacity"),
                format=params.get("format") or (image.format if image else None),
                backing=_other_volume(params.get("backing"), ref),
                source=_other_volume(params.get("source"), ref),
                origin_format=(params.get("backing") or params.get("source") or {}).get("format"),
                resize=bool(params.get("resize", True)),
                shrink=bool(params.get("shrink", False)),
                preallocation=params.get("preallocation") or "none",
                secret=_secret(params.get("encryption")),
                wipe=params.get("wipe"),
                sparsify=bool(params.get("sparsify")),
                assume_unused=bool(params.get("assume_unused")),
                image=image,
                download=Destination.from_params(params),
            )
            _check(spec, params)
        except ValidationError as error:
            raise ValidationError(f"Volume '{ref}': {error}") from error
        return spec


def _other_volume(params: Mapping[str, Any] | None, volume: VolumeRef) -> VolumeRef | None:
    return VolumeRef(params.get("pool") or volume.pool, params["name"]) if params else None


def _secret(params: Mapping[str, Any] | None) -> str:
    if params is None:
        return ""
    secret = str(params["secret"]).strip()
    if not secret:
        raise ValidationError("encryption.secret is empty; set it to the UUID or usage of a libvirt secret.")
    return secret


def _check(spec: VolumeSpec, params: Mapping[str, Any]) -> None:
    given = [name for name in ("backing", "source", "src") if params.get(name)]
    if len(given) > 1:
        raise ValidationError(f"{' and '.join(given)} are mutually exclusive.")
    if spec.ref in (spec.backing, spec.source):
        raise ValidationError("a volume cannot be its own backing or source; use another volume.")
    if spec.backing and spec.format == "raw":
        raise ValidationError("a raw volume cannot have a backing volume; use format qcow2.")
    _check_dependencies(spec, params)
    if spec.sparsify:
        _check_sparsify(spec, params)
    if spec.download:
        _check_download(params)
    if spec.preallocation != "none" and given:
        raise ValidationError(f"preallocation is not supported with {given[0]}; remove it.")
    if spec.image:
        _check_image(spec, spec.image)


def _check_dependencies(spec: VolumeSpec, params: Mapping[str, Any]) -> None:
    """Raise ValidationError for options that require or exclude another one."""
    if spec.wipe and spec.state != "absent":
        raise ValidationError("wipe requires state: absent; set it, or remove wipe.")
    if params.get("checksum") and not params.get("src"):
        raise ValidationError("checksum requires src; set it, or remove checksum.")
    if spec.secret and params.get("src"):
        raise ValidationError(
            "encryption is not supported with src, because the file is not converted; remove one of them."
        )


def _check_sparsify(spec: VolumeSpec, params: Mapping[str, Any]) -> None:
    """Raise ValidationError for options that conflict with sparsify."""
    conflicts = {
        "state absent": spec.state == "absent",
        "src, because the volume would differ from the file": params.get("src"),
        "preallocation, because it would release the allocated space": spec.preallocation != "none",
        "encryption, because encrypted data contains no zeros": spec.secret,
        "dest": params.get("dest"),
    }
    for reason, is_set in conflicts.items():
        if is_set:
            raise ValidationError(f"sparsify is not supported with {reason}; remove one of them.")


def _check_download(params: Mapping[str, Any]) -> None:
    """Raise ValidationError for options that create or change the volume, in addition to dest."""
    excluded = ("capacity", "format", "preallocation", "encryption", "backing", "source", "src")
    given = [name for name in excluded if params.get(name)]
    if given:
        raise ValidationError(f"dest is not supported with {given[0]}; change the volume in another task.")


def _check_image(spec: VolumeSpec, image: ImageRef) -> None:
    if spec.format != image.format:
        raise ValidationError(f"src is a {image.format} image, not {spec.format}; correct 'format', or remove it.")
    if spec.capacity is not None and image.format != "raw":
        raise ValidationError(
            "capacity is not supported with a qcow2 src, because the volume would differ from the file; create another "
            "volume with this one as its backing or source."
        )
    if spec.capacity is not None and spec.capacity < image.size:
        raise ValidationError("capacity is less than the size of src; increase it, or remove it.")


def local_image(params: Mapping[str, Any]) -> ImageRef | None:
    """Return the image in O(src) as described by the control node, or None if the module has to read the file."""
    if not params.get("src") or params.get("remote_src") or not params.get("_local"):
        return None
    return ImageRef.from_module_args(params["src"], None, params["_local"])


def read_image(params: Mapping[str, Any], file: str, source_type: str) -> ImageRef:
    """Read the file in O(src), at the path `file` on this machine. `source_type` is "src" or "path".

    Raise ValidationError, with the name of the volume, if the file is not a valid image or does not match O(checksum).
    """
    try:
        checksum = _checksum(str(params.get("checksum") or "").strip())
        return ImageRef(source_type, str(params["src"]), checksum).with_header(file, file_format).read()
    except ValidationError as error:
        raise ValidationError(f"Volume '{params.get('pool')}/{params.get('name')}': {error}") from error


def _checksum(text: str) -> Checksum | None:
    """Parse a checksum. The default algorithm is SHA-256."""
    if not text:
        return None
    return Checksum.parse(text if ":" in text else f"sha256:{text}")
