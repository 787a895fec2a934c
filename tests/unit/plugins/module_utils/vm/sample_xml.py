# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Devices of test VMs, and summaries of changes to them."""

from __future__ import annotations

from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.interface import mac_for

from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, domain, journal_xml, volume

_DISK_ELEMENTS = "<driver name='qemu' type='qcow2'/><source file='/pool/root'/><target dev='vda' bus='virtio'/>"
ROOT = f"<disk type='file' device='disk'>{_DISK_ELEMENTS}<alias name='ua-root'/></disk>"
DATA = ROOT.replace("root", "data").replace("vda", "vdb")
UNNAMED_DISK = ROOT.replace("<alias name='ua-root'/>", "<alias name='virtio-disk0'/>")
CDROM = "<disk type='file' device='cdrom'><target dev='sda' bus='sata'/></disk>"
SEED = ROOT.replace("ua-root", "ua-seed").replace("/pool/root", "/pool/web01-seed.iso").replace("vda", "vdz")
_NIC_ELEMENTS = "<mac address='52:54:00:00:00:0a'/><source network='lan'/><model type='virtio'/>"
NIC = f"<interface type='network'><alias name='ua-lan'/>{_NIC_ELEMENTS}</interface>"
UNNAMED_NIC = NIC.replace("<alias name='ua-lan'/>", "")
NEW_MAC = mac_for(domain().findtext("uuid"), "default")
DISK_CONTEXT = FakePlanContext(volumes=(volume("root"), volume("data"), volume("web01-seed.iso", image_format="raw")))
WRITE_SEED = "write cloud-init seed to volume web01-seed.iso in pool default"
RECORD_SEED = "record new volumes: default/web01-seed.iso"
PENDING_VOLUME = journal_xml("update", "default/web01-new.qcow2")
CLEAR_PENDING = "clear the list of volumes of an interrupted run"
