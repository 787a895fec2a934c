# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A foreign VM as its reader describes it, in the options of kvm_vm, and the values that all readers convert."""

from __future__ import annotations

import dataclasses
import re
import uuid
from collections.abc import Iterable, Sequence
from dataclasses import field
from typing import Any

from ..._core.errors import ValidationError
from ..._core.text import first_invalid_char, printable
from .files import Part

Options = dict[str, Any]

MAX_DEVICES = 128
MAX_VCPUS, MAX_MEBIBYTES = 4096, 2**26
_MAX_DESCRIPTION, _MAX_DROPPED = 8192, 500
_OTHER_ARCHITECTURE = re.compile(r"^arm|(?<![a-z])(arm(32|64)?|aarch64|ppc(64(le)?)?|s390x?)(?![a-z])")
_NO_READER = "the format of this platform is not supported"


@dataclasses.dataclass
class ForeignDisk:
    """A disk with the `name` and the `storage` that it has in the source. `options` are suboptions of `disks`.

    Its image is its `parts`, one after the other, or the extents of the VMDK `descriptor`. A disk without parts is
    empty. An empty `format` is detected. `capacity` in bytes only counts if the image cannot be opened in place.
    A qcow2 image can have the changes to a `base`.
    """

    name: str
    parts: list[Part]
    format: str = ""
    options: Options = field(default_factory=dict)
    storage: str = ""
    capacity: int = 0
    is_gzipped: bool = False
    descriptor: str = ""
    base: ForeignDisk | None = None

    @property
    def files(self) -> list[Part]:
        """Return its parts, and those of its bases."""
        return [*self.parts, *(self.base.files if self.base else ())]

    @property
    def is_packed(self) -> bool:
        """Return whether qemu-img can only read a temporary copy."""
        is_split = len(self.parts) > 1 and not self.descriptor
        return self.is_gzipped or is_split or any(part.content for part in self.parts)


@dataclasses.dataclass
class ForeignNic:
    """A NIC on a `network` of the source. `options` are suboptions of `nics`."""

    network: str
    options: Options = field(default_factory=dict)


@dataclasses.dataclass
class ForeignVm:
    """A VM. `options` are those of kvm_vm without disks and NICs, and must name nothing of the host.

    `state_files` has UEFI variables and TPM state by their names in a backup, and `state_images` has disks that contain
    them. `convert` is set if the guest needs virt-v2v. `busy` is the reason why its disks cannot be copied now.
    `system` is the libosinfo ID to record, and `definition` the domain XML that the options are from. `is_template` is
    set for the templates among the VMs in an export domain of oVirt.
    """

    name: str
    options: Options = field(default_factory=dict)
    disks: list[ForeignDisk] = field(default_factory=list)
    nics: list[ForeignNic] = field(default_factory=list)
    dropped: list[str] = field(default_factory=list)
    state_files: dict[str, bytes] = field(default_factory=dict)
    state_images: dict[str, ForeignDisk] = field(default_factory=dict)
    convert: bool = False
    busy: str = ""
    system: str = ""
    definition: Any = None
    is_template: bool = False
    warnings: list[str] = field(default_factory=list)

    def drop(self, setting: str, reason: str = "") -> None:
        """List a setting that the new VM does not get. Values are not listed, because they can be passwords."""
        self.dropped.append(printable(setting[:80]) + (f" ({reason})" if reason else ""))

    def drop_all(self, settings: Iterable[str]) -> None:
        """List the settings that a reader has not used."""
        names = list(dict.fromkeys(settings))
        for name in names[:_MAX_DROPPED]:
            self.drop(name)
        if len(names) > _MAX_DROPPED:
            self.drop(f"{len(names) - _MAX_DROPPED} more settings")

    def set_cpus(self, count: int, cores: int = 0, threads: int = 1) -> None:
        """Set the number of vCPUs, and their topology if the `cores` of a socket are known and fit."""
        self.options["vcpus"] = count
        if cores and count % (cores * threads):
            self.drop("CPU topology", "it does not fit the number of CPUs")
        elif cores and count > 1:
            topology = {"sockets": count // (cores * threads), "cores": cores, "threads": threads}
            self.options["cpu"] = {"topology": topology}

    def set_firmware(self, is_efi: bool, secure_boot: bool = False) -> None:
        """Set the firmware. Without a value for Secure Boot, libvirt may turn it on."""
        self.options.update({"firmware": "efi", "secure_boot": secure_boot} if is_efi else {})

    def set_clock(self, is_windows: bool, is_local: bool | None = None) -> None:
        """Set the clock, which Windows expects in local time, and the features of Hyper-V that work on all hosts."""
        if is_windows if is_local is None else is_local:
            self.options["clock"] = {"offset": "localtime"}
        if is_windows:
            self.options["features"] = {"hyperv": {"relaxed": True, "vapic": True, "spinlocks": True}}

    def set_description(self, text: str) -> None:
        """Set the description, without the characters that XML does not allow."""
        kept = "".join(char for char in text[:_MAX_DESCRIPTION] if not first_invalid_char(char)).strip()
        self.options.update({"description": kept} if kept else {})
        if len(text) > _MAX_DESCRIPTION:
            self.drop("the end of the description", f"it has more than {_MAX_DESCRIPTION} characters")

    def set_uuid(self, text: str) -> None:
        """Keep the UUID by which the guest knows its machine, if it is one."""
        digits = re.sub("[-{} ]", "", text)
        if re.fullmatch("[0-9a-fA-F]{32}", digits) and int(digits, 16):
            self.options["uuid"] = str(uuid.UUID(digits))
        elif digits.strip("0"):
            self.drop("UUID", "it is invalid")

    def add_tpm(self, version: str = "2.0") -> None:
        """Give the VM a TPM, and list that it is empty."""
        self.options["tpm"] = {"version": version, "model": "tpm-tis"}
        self.drop_tpm_state()

    def drop_tpm_state(self, reason: str = _NO_READER) -> None:
        """List that the TPM is empty, and warn about it."""
        self.drop("TPM state", reason)
        self.warnings.append(
            f"its TPM is empty, because {reason}, so BitLocker and other keys in it do not unlock the disks; have the "
            "recovery key ready, and keep the source until the VM has started."
        )

    def drop_variables(self, reason: str = _NO_READER) -> None:
        """List that the firmware starts with its defaults, and warn about it."""
        self.drop("UEFI variables", reason)
        self.warnings.append(
            f"it has no UEFI boot entries, because {reason}; if the guest does not boot, add its boot loader in the "
            "menu of the firmware (Boot Maintenance Manager)."
        )


def invalid(label: str, setting: str, value: str, expected: str) -> ValidationError:
    """Return the error for a value in the file `label`."""
    return ValidationError(f"{label}: {setting} is {value[:60]!a}, but must be {expected}; correct the file.")


def number(label: str, setting: str, text: str, most: int, least: int = 1) -> int:
    """Return a whole number. Raise ValidationError if it is none, or is out of range."""
    if not (re.fullmatch("[0-9]{1,20}", text.strip()) and least <= int(text) <= most):
        raise invalid(label, setting, text, f"a number from {least} to {most}")
    return int(text)


def mac_option(label: str, text: str) -> Options:
    """Return the suboption for a MAC address with or without separators, or none for an empty text."""
    digits = re.sub("[-:. ]", "", text).lower()
    if not digits.strip("0"):
        return {}
    if not re.fullmatch("[0-9a-f]{12}", digits):
        raise invalid(label, "a MAC address", text, "six bytes, such as 52:54:00:12:34:56")
    return {"mac": bytes.fromhex(digits).hex(":")}


def set_boot_order(devices: Sequence[ForeignDisk | ForeignNic]) -> None:
    """Let the firmware try these devices, in this order."""
    position = 1
    for device in devices:
        if "boot_order" not in device.options:
            device.options["boot_order"] = position
            position += 1


def check_architecture(label: str, name: str) -> None:
    """Raise ValidationError if the name of a platform, or the ID of an operating system, is not one for x86."""
    if _OTHER_ARCHITECTURE.search(name.lower()):
        raise ValidationError(
            f"{label} describes a VM for {name[:60]!a}, but only VMs for x86 can be imported; create a template from "
            "its disk on a host with that architecture."
        )


def check_count(label: str, noun: str, count: int) -> None:
    """Raise ValidationError if a VM has more disks or NICs than any real one."""
    if count > MAX_DEVICES:
        raise ValidationError(f"{label} has {count} {noun}, but at most {MAX_DEVICES} are supported; remove some.")
