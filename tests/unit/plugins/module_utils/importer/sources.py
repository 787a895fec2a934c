# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sources of other platforms in a directory. The disks are only opened, so they are small stand-ins."""

from __future__ import annotations

from contextlib import ExitStack

from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.importer.source import read_source
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.importer.spec import ImportSpec

from tests.integration.support import foreign

SIZES = [1024, 1024]
SOURCES = {
    "vmware": ("vm.ovf", foreign.vmware_ovf("web", 64, SIZES), ["web-disk1.vmdk", "web-disk2.vmdk"]),
    "virtualbox": ("vm.ovf", foreign.virtualbox_ovf("web", 64, SIZES), ["web-disk001.vmdk", "web-disk002.vmdk"]),
    "ovirt": ("vm.ovf", foreign.ovirt_ovf("web", 64, SIZES), foreign.OVIRT_IMAGES),
    "vmx": ("vm.vmx", foreign.vmx("web", 64), ["web-flat.vmdk", "web_1.vmdk"]),
    "proxmox": ("100.conf", foreign.proxmox_conf("web", 64), ["vm-100-disk-0.qcow2", "vm-100-disk-1"]),
    "export_domain": (foreign.IN_DOMAIN, foreign.export_domain_ovf("web", 64), list(foreign.export_domain_metadata())),
}


def write(tmp_path, source, old="", new=""):
    name, text, disks = SOURCES[source]
    folder = tmp_path / "source"
    folder.mkdir()
    (tmp_path / "outside.vmdk").write_bytes(b"KDMV")
    for path in (name, *disks):
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
    (folder / name).write_text(text.replace(old, new))
    (folder / "web.vmdk").write_text(foreign.flat_vmdk("web-flat.vmdk", 1024).replace(old, new))
    for disk in disks:
        (folder / disk).write_bytes(b"KDMV".ljust(1024))
    if source == "export_domain":
        for path, metadata in foreign.export_domain_metadata().items():
            (folder / f"{path}.meta").write_text(metadata.replace(old, new))
    return folder


def read(folder):
    src = folder / foreign.IN_DOMAIN if (folder / "master").exists() else folder
    with ExitStack() as stack:
        return read_source(ImportSpec(str(src)), stack)[0]
