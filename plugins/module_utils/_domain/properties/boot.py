# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Boot options of a VM: firmware, boot order, direct kernel boot, and SMBIOS data."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._core.text import check_xml_text
from ..._xml.composite_fields import Group, OrderedList
from ..._xml.field_types import Boolean, Discriminator, Integer, PatternText, Text, TextList
from ..._xml.fields import Element
from ..._xml.xml import Path, remove_all
from .fields import AbsolutePath, ElementText, PropertyGroup, vm_label

_SECURE_BOOT, _ENROLLED_KEYS = "secure-boot", "enrolled-keys"


def _is_auto_selected(domain: Any) -> bool:
    """Return True if libvirt selects the UEFI firmware automatically."""
    os = domain.find("os")
    return os is not None and os.get("firmware") == "efi"


def _pflash_loader(domain: Any) -> Any | None:
    """Return the loader element of a UEFI firmware that is set by path, as libvirt also does when a VM starts."""
    loader = domain.find("os/loader")
    return loader if loader is not None and loader.get("type") == "pflash" else None


class Firmware(Discriminator):
    """Firmware type. Source: https://libvirt.org/formatdomain.html#operating-system-booting."""

    def read(self, node: Any) -> Any:
        return "efi" if _is_auto_selected(node) or _pflash_loader(node) is not None else None


def _clear_selected_firmware(domain: Any) -> None:
    """Let libvirt select the firmware again. Since version 9.2, it stores its choice, which must match the features.

    The path and the format of the UEFI variables are kept.
    """
    loader = _pflash_loader(domain)
    if loader is not None:
        loader.text = None
        for variables in domain.xpath("os/nvram[not(@format)]"):
            variables.set("format", "raw")
    remove_all(domain, "os/loader/@*[name()!='stateless'] | os/nvram/@template | os/nvram/@templateFormat")
    remove_all(domain, "os/loader[not(@stateless)]")


def secure_boot_warnings(before: Any, after: Any) -> list[str]:
    """Return a warning if Secure Boot is enabled for a VM that may have UEFI variables without keys."""
    if not (Boot.firmware.read(before) and Boot.secure_boot.read(before) is False and Boot.secure_boot.read(after)):
        return []
    problem = "its UEFI variables are kept, and have no keys if it was first started without Secure Boot"
    cure = "to enforce Secure Boot, enroll the keys in the firmware menu or with virt-fw-vars"
    return [f"{vm_label(after)}: {problem}; {cure}."]


class SecureBoot(Boolean):
    """Secure Boot with the default keys enrolled."""

    def read(self, node: Any) -> Any:
        """Return the requested firmware feature, or the value that follows from the selected firmware image."""
        enabled = Path(f"os/firmware/feature[@name='{_SECURE_BOOT}']/@enabled").get(node)
        if enabled is not None:
            return self.parse(enabled, node)
        loader = _pflash_loader(node)
        if loader is not None:
            return loader.get("secure") == "yes"
        return None if _is_auto_selected(node) else False

    def write(self, node: Any, value: Any) -> None:
        if not _is_auto_selected(node):
            raise ValidationError(
                f"{vm_label(node)}: secure_boot can only be changed if libvirt selects the UEFI firmware; also set "
                "'firmware: efi'."
            )
        _clear_selected_firmware(node)
        features = Path("os/firmware").make(node)
        for name, enabled in ((_ENROLLED_KEYS, value or None), (_SECURE_BOOT, value)):
            remove_all(features, f"feature[@name='{name}']")
            if enabled is not None:
                etree.SubElement(features, "feature", {"enabled": self.render(enabled), "name": name})


class BootOrder(OrderedList):
    """Boot devices in order of priority. The list cannot be empty, because libvirt would use the disks then."""

    def normalize(self, value: Any) -> Any:
        order = super().normalize(value)
        if order is None:
            raise ValidationError("order must not be empty; set at least one of hd, cdrom, network, and fd.")
        return order


class BootMenu(Boolean):
    """Boot menu. libvirt drops its timeout if the menu is disabled."""

    def write(self, node: Any, value: Any) -> None:
        super().write(node, value)
        if not value:
            remove_all(node, "bootmenu/@timeout")


class BootElement(Element):
    """Source: https://libvirt.org/formatdomain.html#bios-bootloader."""

    order = BootOrder(
        ".",
        "Boot devices in order of priority. Replaces the C(boot_order) of individual devices.\n"
        "A new VM boots from its disks by default.",
        tag="boot",
        key="dev",
        choices=("hd", "cdrom", "network", "fd"),
        not_in_live_xml=True,
    )
    menu = BootMenu("bootmenu/@enable", "Show the boot menu of the firmware.")
    menu_timeout = Integer(
        "bootmenu/@timeout", "Timeout of the boot menu in milliseconds. Enables O(boot.menu).", most=65535
    )
    reboot_timeout = Integer(
        "bios/@rebootTimeout",
        "Delay in milliseconds before the BIOS retries a failed boot. V(-1) disables retries.",
        least=-1,
        most=65535,
    )
    serial = Boolean("bios/@useserial", "Show the messages of the BIOS on the serial port.")

    @classmethod
    def normalize(cls, params: Mapping[str, Any]) -> dict[str, Any]:
        """Return the normalized values. A timeout enables the menu."""
        values = super().normalize(params)
        return {"menu": True, **values} if "menu_timeout" in values else values

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        if values.get("menu") is False and "menu_timeout" in values:
            raise ValidationError("menu_timeout is not supported with 'menu: false'; remove one of them.")


# Options that require a kernel.
_KERNEL_OPTIONS = ("initrd", "cmdline", "dtb")


def _is_boot_device(device: Any, boot_type: str) -> bool:
    """Return True if a device element is of a boot type: hd, cdrom, or network."""
    if device.tag == "interface":
        return boot_type == "network"
    return device.tag == "disk" and device.get("device", "disk") == {"hd": "disk"}.get(boot_type, boot_type)


def boot_first(domain: Any, boot_type: str) -> None:
    """Move all devices of a boot type (hd, cdrom, or network) to the start of the boot order.

    Raise ValidationError if the VM has no such device. libvirt supports either boot types in the `os` element or an
    order of individual devices.
    """
    devices = list(domain.find("devices"))
    selected = [device for device in devices if _is_boot_device(device, boot_type)]
    if not selected:
        raise ValidationError(f"{vm_label(domain)}: no device of type {boot_type} to boot from; add one first.")
    ordered = [device for device in devices if device.find("boot") is not None]
    if not ordered:
        others = [boot.get("dev") for boot in domain.iterfind("os/boot") if boot.get("dev") != boot_type]
        _ORDER.write(domain.find("os"), [boot_type, *others])
        return
    ordered.sort(key=lambda device: int(device.find("boot").get("order", "0")))
    selected.sort(key=lambda device: ordered.index(device) if device in ordered else len(ordered))
    for number, device in enumerate([*selected, *(device for device in ordered if device not in selected)], start=1):
        Path("boot/@order").set(device, str(number))


_ORDER = BootOrder(".", "", tag="boot", key="dev")


class Kernel(AbsolutePath):
    """Kernel for direct kernel boot. Removing it also removes the options that require it."""

    def write(self, node: Any, value: Any) -> None:
        super().write(node, value)
        if value is None:
            remove_all(node, "os/initrd | os/cmdline | os/dtb")


class OrderedTextList(TextList):
    """A list of texts that keeps its order and its repetitions."""

    def read(self, node: Any) -> Any:
        element = self.path.find(node)
        return None if element is None else [child.text or "" for child in element.iterchildren(self.tag)] or None

    def normalize(self, value: Any) -> Any:
        return [check_xml_text(self.name, text) for text in value if text] or None


_SYSINFO = "sysinfo[@type='smbios']"


class DateEntry(ElementText, PatternText):
    """Date in an entry element."""


def _entry(name: str, doc: str) -> ElementText:
    return ElementText(f"entry[@name='{name}']", doc)


class Bios(Element):
    """Source: https://libvirt.org/formatdomain.html#smbios-system-information (block 0)."""

    vendor = _entry("vendor", "Vendor of the firmware.")
    version = _entry("version", "Version of the firmware.")
    date = DateEntry(
        "entry[@name='date']",
        "Release date of the firmware, such as V(01/31/2026).",
        r"\d\d/\d\d/(\d\d)?\d\d",
        "01/31/2026",
    )
    release = _entry("release", "Release number of the firmware, such as V(2.1).")


class System(Element):
    """Source: https://libvirt.org/formatdomain.html#smbios-system-information (block 1)."""

    manufacturer = _entry("manufacturer", "Manufacturer of the machine.")
    product = _entry("product", "Product name of the machine.")
    version = _entry("version", "Version of the machine.")
    serial = _entry("serial", "Serial number of the machine.")
    sku = _entry("sku", "SKU number of the machine.")
    family = _entry("family", "Product family of the machine.")


class Baseboard(Element):
    """Source: https://libvirt.org/formatdomain.html#smbios-system-information (block 2)."""

    manufacturer = _entry("manufacturer", "Manufacturer of the baseboard.")
    product = _entry("product", "Product name of the baseboard.")
    version = _entry("version", "Version of the baseboard.")
    serial = _entry("serial", "Serial number of the baseboard.")
    asset = _entry("asset", "Asset tag of the baseboard.")
    location = _entry("location", "Location of the baseboard in the chassis.")


class Chassis(Element):
    """Source: https://libvirt.org/formatdomain.html#smbios-system-information (block 3)."""

    manufacturer = _entry("manufacturer", "Manufacturer of the chassis.")
    version = _entry("version", "Version of the chassis.")
    serial = _entry("serial", "Serial number of the chassis.")
    asset = _entry("asset", "Asset tag of the chassis.")
    sku = _entry("sku", "SKU number of the chassis.")


_BLOCKS = ("bios", "system", "baseboard", "chassis", "oem_strings")


class SmbiosMode(Text):
    """Source of the SMBIOS data."""

    def read(self, node: Any) -> Any:
        """Return the mode. Without a mode, QEMU ignores the sysinfo element."""
        return super().read(node) or ("emulate" if node.find(_SYSINFO) is not None else None)


class Smbios(Element):
    """Source: https://libvirt.org/formatdomain.html#smbios-system-information."""

    mode = SmbiosMode(
        "os/smbios/@mode",
        "Source of the SMBIOS data. V(sysinfo) uses the values of this option, and is the default if any of them is "
        "set. V(host) copies the values of the host. V(emulate) uses the values that QEMU generates.",
        choices=("emulate", "host", "sysinfo"),
    )
    bios = Group(f"{_SYSINFO}/bios", Bios, "SMBIOS data of the firmware. An empty string removes a value.")
    system = Group(f"{_SYSINFO}/system", System, "SMBIOS data of the machine. An empty string removes a value.")
    baseboard = Group(
        f"{_SYSINFO}/baseBoard", Baseboard, "SMBIOS data of the baseboard. An empty string removes a value."
    )
    chassis = Group(f"{_SYSINFO}/chassis", Chassis, "SMBIOS data of the chassis. An empty string removes a value.")
    oem_strings = OrderedTextList(
        f"{_SYSINFO}/oemStrings", "entry", "OEM strings. The order is kept. An empty list removes all."
    )

    @classmethod
    def normalize(cls, params: Mapping[str, Any]) -> dict[str, Any]:
        """Return the normalized values. Any SMBIOS value implies the mode sysinfo."""
        values = super().normalize(params)
        blocks = [value for name, value in values.items() if name in _BLOCKS]
        has_values = any(any(value.values()) if isinstance(value, dict) else value for value in blocks)
        return {"mode": "sysinfo", **values} if has_values else values


class Boot(PropertyGroup):
    """Source: https://libvirt.org/formatdomain.html#operating-system-booting."""

    firmware = Firmware(
        "os/@firmware",
        "Firmware type. libvirt selects a matching firmware image. Defaults to V(bios).\n"
        "V(efi) requires O(features.acpi), which is enabled in new VMs. Changes take effect at the next boot.",
        # libvirt then selects a new firmware image.
        dependents="os/firmware | os/loader | os/nvram",
        choices=("bios", "efi"),
        default_word="bios",
    )
    secure_boot = SecureBoot(
        ".",
        "Enable Secure Boot with the default keys enrolled. Requires UEFI firmware. If not set, libvirt decides.\n"
        "A change takes effect at the next boot, and keeps the UEFI variables with their boot entries and keys. A VM "
        "that was first started without Secure Boot has no keys, and enforces it only after you have enrolled them.",
    )
    boot = Group("os", BootElement, "Boot order and boot menu. Changes take effect at the next boot.")
    kernel = Kernel(
        "os/kernel",
        "Path of a kernel on the host for direct kernel boot. An empty string disables it.",
        "/boot/vmlinuz",
    )
    initrd = AbsolutePath("os/initrd", "Path of the initial RAM disk for O(kernel) on the host.", "/boot/initrd.img")
    cmdline = Text("os/cmdline", "Kernel command line for O(kernel).")
    dtb = AbsolutePath("os/dtb", "Path of the device tree blob for O(kernel) on the host.", "/boot/board.dtb")
    smbios = Group(".", Smbios, "SMBIOS data (DMI) that the guest sees. Changes take effect at the next boot.")

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        if values.get("secure_boot") and "firmware" in values and values["firmware"] is None:
            raise ValidationError("secure_boot requires 'firmware: efi'.")
        super().check(values)

    @classmethod
    def validate(cls, domain: Any, desired: Mapping[str, Any]) -> None:
        options = [name for name in _KERNEL_OPTIONS if desired.get(name)]
        if options and not Path("os/kernel").get(domain):
            raise ValidationError(f"{vm_label(domain)}: {options[0]} requires kernel; set both.")
        super().validate(domain, desired)
