# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs without an operating system in a pool of their own. A mark on each disk tells what the guest has written last."""

from __future__ import annotations

import json
from contextlib import contextmanager
from dataclasses import dataclass, replace

import pytest
from lxml import etree

from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import TRASH
from tests.integration.support.vms import Vm, plan

PASSPHRASE = "passphrase-of-a-test"


@dataclass(frozen=True)
class MarkedVm(Vm):
    """A VM with a pool. Disks are named by their target."""

    pool: str = ""
    directory: str = ""

    def other(self, name):
        return replace(self, name=f"{self.name}{name}")

    def sh(self, *command):
        return self.lab.exec(self.host, *command)

    def virsh(self, command, *arguments):
        return self.sh("virsh", command, self.name, *arguments)

    def image(self, name, image_format="qcow2", *options):
        """Create an image in the pool without libvirt, and return its path."""
        path = f"{self.directory}/{name}"
        self.sh("qemu-img", "create", "-q", "-f", image_format, *options, path, "4M")
        self.sh("virsh", "pool-refresh", self.pool)
        return path

    def define(self, *devices, boot="", start=False, more=""):
        """Define the VM as another tool would."""
        machine = f"<memory>32768</memory><os><type machine='pc'>hvm</type>{boot}</os><features><acpi/></features>"
        content = f"{more}{machine}<devices>{''.join(devices)}</devices>"
        domain = self.lab.libvirt(self.host).defineXML(
            f"<domain type='qemu'><name>{self.name}</name>{content}</domain>"
        )
        if start:
            domain.create()

    def files(self):
        """Return the names of the files in the pool, without the trash."""
        return sorted(set(self.sh("ls", "-A", self.directory).splitlines()) - {TRASH})

    def digest(self, path):
        return self.sh("sha256sum", path).split()[0]

    def disk(self, target="vda"):
        return self.live.find(f"devices/disk/target[@dev='{target}']/..")

    def path(self, target="vda"):
        return self._path(self.disk(target))

    def _path(self, layer):
        source = layer.find("source")
        return source.get("file") or f"{self.directory}/{source.get('volume')}"

    def write(self, mark, target="vda"):
        """Write a mark as the guest would. A stopped VM runs meanwhile."""
        was_running = self.domain.isActive()
        if not was_running:
            self.domain.create()
        device = f"/machine/peripheral/{self.disk(target).find('alias').get('name')}/virtio-backend"
        for command in (f"write -P {mark} 0 64k", "flush"):
            assert not self.virsh("qemu-monitor-command", "--hmp", f'qemu-io -d {device} "{command}"').strip()
        if not was_running:
            self.domain.destroy()

    def read(self, target="vda"):
        """Return the mark of a disk, through the backing chain in its XML."""
        return self.read_image("json:" + json.dumps(self._options(self.disk(target))))

    def read_image(self, image):
        secret = f"secret,id=key,data={PASSPHRASE}"
        return int(self.sh("qemu-io", "--object", secret, "-U", "-r", "-c", "read -v 0 1", image).split()[1], 16)

    def _options(self, layer):
        options = {"driver": layer.xpath("string(driver/@type | format/@type)") or "raw"}
        options["file"] = {"driver": "file", "filename": self._path(layer)}
        if layer.xpath("encryption | source/encryption"):
            key = {"key-secret": "key"}
            options.update({"driver": "luks", **key} if options["driver"] == "raw" else {"encrypt": key})
        if layer.find("backingStore/source") is not None:
            options["backing"] = self._options(layer.find("backingStore"))
        return options

    def run(self, module, **options):
        """Run a module in check mode and for real, and return its result. Both must have the same plan or error."""
        checked = self.modules(self.host, module, check=True, **options)
        result = self.modules(self.host, module, **options)
        assert "exception" not in result, result
        assert (result.get("msg"), result.get("plan")) == (checked.get("msg"), checked.get("plan")), result
        return result

    def snapshot(self, name, state="present", **options):
        """Run kvm_snapshot successfully, and return its warnings as a text."""
        result = assert_success(self.run("kvm_snapshot", vm=self.name, name=name, state=state, **options))
        return " ".join(result.get("warnings", ()))

    def delete(self, **options):
        return plan(self.run("kvm_vm", name=self.name, **{"state": "absent", "remove_disks": True, **options}))

    def trash(self, **options):
        """Return the entries in the trash of the pool."""
        return assert_success(self.modules(self.host, "kvm_trash", pool=self.pool, **options))["entries"]

    def restore(self, *names, **options):
        return self.run("kvm_trash", names=list(names or [self.name]), state="restored", **options)


def disk(path, target="vda", image_format="qcow2", more=""):
    """Return the XML of a disk. `path` can be a pool and a volume."""
    kind, source = (
        ("file", {"file": path}) if isinstance(path, str) else ("volume", dict(zip(("pool", "volume"), path)))
    )
    source = etree.tostring(etree.Element("source", source), encoding="unicode")
    return f"<disk type='{kind}'><driver type='{image_format}'/>{source}<target dev='{target}'/>{more}</disk>"


@contextmanager
def memory_pool(lab, host, name, size="512M"):
    """Provide the directory of a pool on a file system of its own, so that its free space is known."""
    directory = f"/srv/{name}"
    lab.exec(
        host, "sh", "-c", f"umount -l {directory}; mkdir -p {directory}; mount -t tmpfs -o size={size} t {directory}"
    )
    xml = f"<pool type='dir'><name>{name}</name><target><path>{directory}</path></target></pool>"
    lab.libvirt(host).storagePoolDefineXML(xml).create()
    try:
        yield directory
    finally:
        remove_all(lab.libvirt(host), f"{name.rpartition('-')[0]}-")
        lab.exec(host, "sh", "-c", f"umount -l {directory}; rm -r {directory}")


@pytest.fixture
def marked(lab, run_module, prepared_host, name_prefix):
    """A VM that does not exist yet, and an empty pool."""
    with memory_pool(lab, prepared_host, f"{name_prefix}pool") as directory:
        yield MarkedVm(lab, run_module, prepared_host, f"{name_prefix}a", f"{name_prefix}pool", directory)
