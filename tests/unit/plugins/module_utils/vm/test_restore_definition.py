# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings of a backup that belong together. The lab has no GPU and no SPICE, so libvirt does not see these results."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.backup.definition import remove_host_devices
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

SPICE = (
    "<graphics type='spice'><gl enable='yes' rendernode='/dev/dri/renderD128'/></graphics>"
    "<channel type='spicevmc'/><redirdev type='spicevmc'/><audio id='1' type='spice'/><sound><audio id='1'/></sound>"
    "<video><model type='virtio'><acceleration accel3d='yes'/></model></video>"
)
DBUS = "<graphics type='dbus' address='unix:path=/run/bus'/><channel type='dbus'/>"
KERNEL = "<kernel>/usr/share/kernel</kernel><initrd>/srv/initrd</initrd><cmdline>quiet</cmdline>"
LOADER = "<loader type='pflash'>/usr/share/code.fd</loader><nvram template='/srv/vars.fd' templateFormat='raw'/>"


def definition(boot="", devices=""):
    return parse_xml(f"<domain><os>{boot}</os><devices>{devices}</devices></domain>")


@pytest.mark.parametrize(
    ("boot", "devices", "left_out", "rest"),
    [
        ("", SPICE, ["graphics", "channel", "redirdev", "audio", "acceleration"], ["sound", "video", "model"]),
        ("", DBUS, ["graphics", "channel"], []),
        (KERNEL, "", ["initrd", "kernel", "cmdline"], []),
        (LOADER, "", ["template of nvram"], ["loader", "nvram"]),
    ],
)
def test_group_is_left_out_or_kept(boot, devices, left_out, rest):
    domain = definition(boot, devices)
    assert list(remove_host_devices(domain, definition(boot, devices))) == []
    assert list(remove_host_devices(domain, None)) == left_out
    assert [node.tag for node in domain.xpath("*//*")] == rest
    assert not domain.xpath("os/nvram/@*")


@pytest.mark.parametrize("secure", ["yes", "no"])
def test_vm_without_its_loader_keeps_uefi_and_secure_boot(secure):
    domain = definition(f"<loader type='pflash' secure='{secure}'>/srv/code.fd</loader><nvram>/srv/vars.fd</nvram>")
    assert list(remove_host_devices(domain, None)) == ["loader", "nvram"]
    assert domain.xpath("os[@firmware='efi']/firmware/feature[@name='secure-boot']/@enabled") == [secure]
