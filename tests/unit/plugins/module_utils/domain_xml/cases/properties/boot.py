# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Firmware, boot order, direct kernel boot, and SMBIOS."""

from __future__ import annotations

from tests.unit.plugins.module_utils.domain_xml.cases.properties.case_types import (
    ChangedCase,
    FactsCase,
    InvalidCase,
    NewCase,
)

NEW: list[NewCase] = [
    (
        {"firmware": "efi"},
        '<os firmware="efi"/>',
    ),
    (
        {"firmware": "efi", "secure_boot": True},
        (
            '<os firmware="efi"><firmware><feature enabled="yes" name="enrolled-keys"/>'
            '<feature enabled="yes" name="secure-boot"/></firmware></os>'
        ),
    ),
    (
        {"firmware": "efi", "secure_boot": False},
        '<os firmware="efi"><firmware><feature enabled="no" name="secure-boot"/></firmware></os>',
    ),
    (
        {
            "boot": {
                "order": ["cdrom", "hd", "network", "cdrom"],
                "menu": True,
                "menu_timeout": 3000,
                "reboot_timeout": -1,
                "serial": True,
            }
        },
        (
            '<os><boot dev="cdrom"/><boot dev="hd"/><boot dev="network"/>'
            '<bootmenu enable="yes" timeout="3000"/><bios rebootTimeout="-1" useserial="yes"/></os>'
        ),
    ),
    (
        {"boot": {"menu_timeout": 100}},
        '<os><bootmenu enable="yes" timeout="100"/></os>',
    ),
    (
        {
            "kernel": "/boot/vmlinuz",
            "initrd": "/boot/initrd.img",
            "cmdline": 'root=/dev/vda "a" <b>',
            "dtb": "/boot/x.dtb",
        },
        (
            "<os><kernel>/boot/vmlinuz</kernel><initrd>/boot/initrd.img</initrd>"
            '<cmdline>root=/dev/vda "a" &lt;b&gt;</cmdline><dtb>/boot/x.dtb</dtb></os>'
        ),
    ),
    (
        {
            "smbios": {
                "bios": {"vendor": "v", "version": "1", "date": "01/31/2026", "release": "2.1"},
                "system": {
                    "manufacturer": "A & B",
                    "product": "p",
                    "version": "1",
                    "serial": "s",
                    "sku": "k",
                    "family": "f",
                },
                "baseboard": {
                    "manufacturer": "m",
                    "product": "p",
                    "version": "v",
                    "serial": "s",
                    "asset": "a",
                    "location": "l",
                },
                "chassis": {"manufacturer": "m", "version": "v", "serial": "s", "asset": "a", "sku": "k"},
                "oem_strings": ["b", "a", "b"],
            }
        },
        (
            '<os><smbios mode="sysinfo"/></os><sysinfo type="smbios"><bios><entry name="vendor">v</entry>'
            '<entry name="version">1</entry><entry name="date">01/31/2026</entry><entry name="release">2.1'
            '</entry></bios><system><entry name="manufacturer">A &amp; B</entry><entry name="product">p'
            '</entry><entry name="version">1</entry><entry name="serial">s</entry><entry name="sku">k</entry>'
            '<entry name="family">f</entry></system><baseBoard><entry name="manufacturer">m</entry>'
            '<entry name="product">p</entry><entry name="version">v</entry><entry name="serial">s</entry>'
            '<entry name="asset">a</entry><entry name="location">l</entry></baseBoard><chassis>'
            '<entry name="manufacturer">m</entry><entry name="version">v</entry><entry name="serial">s'
            '</entry><entry name="asset">a</entry><entry name="sku">k</entry></chassis><oemStrings><entry>b'
            "</entry><entry>a</entry><entry>b</entry></oemStrings></sysinfo>"
        ),
    ),
    (
        {"smbios": {"mode": "emulate", "system": {"serial": "s"}}},
        (
            '<os><smbios mode="emulate"/></os><sysinfo type="smbios"><system><entry name="serial">s</entry>'
            "</system></sysinfo>"
        ),
    ),
]

CHANGED: list[ChangedCase] = [
    (
        {
            "os": "<firmware><feature enabled='yes' name='secure-boot'/></firmware><loader secure='yes'/><nvram/>",
            "os_attributes": " firmware='efi'",
        },
        {"firmware": "bios", "secure_boot": False},
        ["set firmware efi -> none", "set secure_boot True -> False"],
        "",
    ),
    (
        {
            "os": "<firmware><feature enabled='yes' name='enrolled-keys'/>"
            "<feature enabled='yes' name='secure-boot'/></firmware>",
            "os_attributes": " firmware='efi'",
        },
        {"secure_boot": False},
        ["set secure_boot True -> False"],
        '<os firmware="efi"><firmware><feature enabled="no" name="secure-boot"/></firmware></os>',
    ),
    (
        {
            "os": "<firmware><feature enabled='yes' name='secure-boot'/></firmware>"
            "<loader readonly='yes' secure='yes' type='pflash' format='qcow2'>/code</loader>"
            "<nvram template='/vars' templateFormat='qcow2' format='qcow2'>/own</nvram>",
            "os_attributes": " firmware='efi'",
        },
        {"secure_boot": False},
        ["set secure_boot True -> False"],
        (
            '<os firmware="efi"><firmware><feature enabled="no" name="secure-boot"/></firmware>'
            '<nvram format="qcow2">/own</nvram></os>'
        ),
    ),
    (
        {"os": "<loader type='rom'>/x</loader>"},
        {"firmware": "efi"},
        ["set firmware none -> efi"],
        '<os firmware="efi"/>',
    ),
    (
        {"os": "<boot dev='hd'/><bootmenu enable='yes' timeout='3000'/>"},
        {"boot": {"order": ["network", "hd"], "menu": False}},
        ["set boot.order hd -> network, hd", "set boot.menu True -> False"],
        '<os><bootmenu enable="no"/><boot dev="network"/><boot dev="hd"/></os>',
    ),
    (
        {"os": "<kernel>/k</kernel><initrd>/i</initrd><cmdline>c</cmdline><dtb>/d</dtb>"},
        {"kernel": ""},
        ["set kernel /k -> none"],
        "",
    ),
    (
        {"os": "<kernel>/k</kernel><initrd>/i</initrd><cmdline>c</cmdline>"},
        {"kernel": "/k2", "cmdline": ""},
        ["set kernel /k -> /k2", "set cmdline c -> none"],
        "<os><kernel>/k2</kernel><initrd>/i</initrd></os>",
    ),
    (
        {
            "elements": "<sysinfo type='smbios'><system><entry name='serial'>1</entry><entry "
            "name='uuid'>u</entry></system><oemStrings><entry>a</entry></oemStrings></sysinfo><sysinfo "
            "type='fwcfg'><entry name='opt/a'>b</entry></sysinfo>",
            "os": "<smbios mode='sysinfo'/>",
        },
        {"smbios": {"system": {"serial": "", "product": "p"}, "oem_strings": []}},
        [
            "set smbios.system.product none -> p",
            "set smbios.system.serial 1 -> none",
            "set smbios.oem_strings a -> none",
        ],
        (
            '<sysinfo type="smbios"><system><entry name="uuid">u</entry><entry name="product">p</entry></system>'
            '</sysinfo><sysinfo type="fwcfg"><entry name="opt/a">b</entry></sysinfo><os><smbios mode="sysinfo"/></os>'
        ),
    ),
    (
        {"elements": "<sysinfo type='smbios'><system><entry name='serial'>1</entry></system></sysinfo>"},
        {"smbios": {"system": {"serial": "1"}}},
        ["set smbios.mode emulate -> sysinfo"],
        (
            '<sysinfo type="smbios"><system><entry name="serial">1</entry></system></sysinfo>'
            '<os><smbios mode="sysinfo"/></os>'
        ),
    ),
]

INVALID: list[InvalidCase] = [
    ({"firmware": "bios", "secure_boot": True}, "secure_boot requires 'firmware: efi'"),
    ({"secure_boot": True}, "VM 'a': secure_boot can only be changed if libvirt selects the UEFI firmware"),
    ({"boot": {"order": []}}, r"boot\.order must not be empty"),
    ({"boot": {"menu": False, "menu_timeout": 1}}, "menu_timeout is not supported with 'menu: false'"),
    ({"boot": {"menu_timeout": 65536}}, "menu_timeout 65536 is out of range"),
    ({"kernel": "vmlinuz"}, "kernel 'vmlinuz' is invalid; use a value such as /boot/vmlinuz"),
    ({"cmdline": "quiet"}, "VM 'a': cmdline requires kernel"),
    ({"kernel": "", "initrd": "/i"}, "VM 'a': initrd requires kernel"),
    ({"smbios": {"bios": {"date": "yesterday"}}}, r"smbios\.bios\.date 'yesterday' is invalid"),
]

FACTS: list[FactsCase] = [
    ({"os": "<loader type='pflash'>/x</loader>"}, "firmware", "efi"),
    ({"os": "<loader type='pflash' secure='yes'>/x</loader>"}, "secure_boot", True),
    ({"os": "<loader type='pflash'>/x</loader>"}, "secure_boot", False),
    ({"os": "<loader type='rom'>/x</loader>"}, "firmware", None),
    ({"os_attributes": " firmware='bios'"}, "firmware", None),
    ({"os_attributes": " firmware='efi'"}, "secure_boot", None),
    ({}, "secure_boot", False),
]
