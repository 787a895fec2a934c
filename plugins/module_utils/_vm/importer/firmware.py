# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The UEFI variables and the TPM state of a foreign VM, as far as the firmware of this host can use them."""

from __future__ import annotations

import json
import struct
from collections.abc import Iterator
from contextlib import ExitStack, suppress
from pathlib import Path

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.text import printable
from ..._core.units import MIB
from ..._storage.image.image import QCOW2_MAGIC
from ..backup.manifest import VARIABLES
from .images import in_memory, open_image
from .model import ForeignDisk, ForeignVm

# Source: docs/interop/firmware.json of QEMU.
_DESCRIPTORS = ("/usr/share/qemu/firmware", "/etc/qemu/firmware")
# The length and the signature in EFI_FIRMWARE_VOLUME_HEADER of the UEFI PI specification.
_FIRMWARE_VOLUME = struct.Struct("<32xQ4s")
# The signature, the version, and the offset and the length of the permanent state in swtpm_nvstore_linear.h of swtpm.
_LINEAR_STORE = struct.Struct("<8sB3xII")
_TIMEOUT, _MOST = 600, 4 * MIB


def read_state(host: Hypervisor, vm: ForeignVm, stack: ExitStack) -> None:
    """Add the content of its `state_images` to the `state_files` of a VM. Drop what the VM could not start with."""
    for name, disk in vm.state_images.items():
        content = (_variables if name == VARIABLES else _tpm_state)(_beginning(host, disk, stack))
        if content:
            vm.state_files[name] = content
        else:
            (vm.drop_variables if name == VARIABLES else vm.drop_tpm_state)(f"{disk.name} is empty or damaged")
    if VARIABLES in vm.state_files and not _fits(vm.state_files[VARIABLES]):
        del vm.state_files[VARIABLES]
        vm.drop_variables("the firmware of this host has another size or format")


def _beginning(host: Hypervisor, disk: ForeignDisk, stack: ExitStack) -> bytes:
    """Return the first 4 MiB of a disk. Storages round the size of a volume up, and swtpm gives a file any size."""
    if disk.format == "raw":
        return disk.parts[0].read(0, _MOST)
    image, target = open_image(host, disk, stack, _TIMEOUT), in_memory("", stack)
    copy = ["qemu-img", "dd", "-f", image.format, "-O", "raw", "bs=4096", f"count={_MOST // 4096}"]
    code, _output, errors = host.run_unchecked([*copy, f"if={image.name}", f"of={target}"])
    if code:
        reason = printable(" ".join(errors.replace(image.name, "the image").split())[-300:])
        raise KvmError(f"{disk.parts[0].label} cannot be read ({reason}); copy it again.")
    return Path(target).read_bytes()


def _variables(volume: bytes) -> bytes:
    length, signature = _FIRMWARE_VOLUME.unpack_from(volume.ljust(_FIRMWARE_VOLUME.size))
    return volume[:length] if signature == b"_FVH" and length <= len(volume) else b""


def _tpm_state(volume: bytes) -> bytes:
    """Return what swtpm would have stored in a file of its own."""
    signature, version, offset, length = _LINEAR_STORE.unpack_from(volume.ljust(_LINEAR_STORE.size))
    is_valid = (signature[::-1], version) == (b"swtpmlin", 1) and 0 < offset <= len(volume) - length
    return volume[offset : offset + length] if is_valid else b""


def _fits(variables: bytes) -> bool:
    """Return whether a firmware of this host has such variables. With another size, it would hang before any output."""
    is_qcow2 = variables.startswith(QCOW2_MAGIC)
    return any(
        image_format == "qcow2" if is_qcow2 else (image_format, size) == ("raw", len(variables))
        for image_format, size in _templates()
    )


def _templates() -> Iterator[tuple[str, int]]:
    """Yield the format and the size of the variables of each firmware that libvirt can select."""
    for descriptor in (file for directory in _DESCRIPTORS for file in Path(directory).glob("*.json")):
        with suppress(OSError, ValueError, KeyError):
            template = json.loads(descriptor.read_bytes())["mapping"]["nvram-template"]
            yield template["format"], Path(template["filename"]).stat().st_size
