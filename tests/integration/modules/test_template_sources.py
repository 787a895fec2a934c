# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Appliances, compressed images, and checksum files, as their usual tools write them."""

from __future__ import annotations

from functools import partial

import pytest

from tests.integration.support.fixtures import assert_success
from tests.integration.support.images import StorageHost, storage
from tests.integration.support.vms import Vm, plan

__all__ = ["storage"]

DISK = r"""
head -c 300K /dev/urandom > disk.raw && truncate -s 8M disk.raw
printf '\125\252' | dd of=disk.raw bs=1 seek=510 conv=notrunc status=none
"""
OVA = """
mkdir vm; cd vm
qemu-img convert -O vmdk -o subformat=streamOptimized ../disk.raw 'My VM-disk1.vmdk'; gzip 'My VM-disk1.vmdk'
echo '<Envelope xmlns:vmw="v"><File id="f" href="My%20VM-disk1.vmdk.gz" compression="gzip"/><Disk fileRef="f"/>
<vmw:Config vmw:key="firmware" vmw:value="efi"/></Envelope>' > 'My VM.ovf'
openssl sha256 *.gz > 'My VM.mf'
tar -cf ../image .
"""
SOURCES = {
    "gzip with a signature": "{ gzip < disk.raw; echo signature; } > image",
    "gzip that ends within a sector": "head -c -100 disk.raw | gzip > image",
    "pzstd": "pzstd -q disk.raw -o image",
    "Vagrant box": """qemu-img convert -O qcow2 disk.raw box.img; echo '{"provider": "libvirt"}' > metadata.json
        touch Vagrantfile; tar -czf image metadata.json Vagrantfile box.img""",
    "sparse tar": "tar -cSJf image disk.raw",
}


@pytest.mark.parametrize("script", SOURCES.values(), ids=SOURCES)
def test_import(storage: StorageHost, script: str) -> None:
    storage.shell(f"{DISK}{script}\nmv image 'my image'; sha512sum < 'my image' > 'my sums'")
    url = f"file://{storage.outside}/my"
    options = {"name": "t", "pool": storage.pool, "url": f"{url} image", "checksum": f"sha512:{url} sums"}
    template = assert_success(storage.run("kvm_template", **options))["template"]
    assert "identical" in storage.shell(f"qemu-img compare disk.raw {template['path']}")
    assert template["defaults"] == {}
    assert plan(assert_success(storage.run("kvm_template", **options))) == []


def test_uefi_appliance(storage: StorageHost) -> None:
    storage.shell(DISK + OVA)
    name = f"{storage.prefix}t"
    template = partial(storage.run, "kvm_template", name=name, pool=storage.pool, path=f"{storage.outside}/image")
    facts = assert_success(template(defaults={"memory": "128MiB"}))["template"]
    assert "identical" in storage.shell(f"qemu-img compare disk.raw {facts['path']}")
    assert facts["defaults"] == {"memory": "128MiB", "firmware": "efi", "secure_boot": False}
    assert plan(assert_success(template(defaults={"memory": "128MiB"}))) == []

    efi, bios = (Vm(storage.lab, storage.modules, storage.host, storage.prefix + vm) for vm in ("efi", "bios"))
    efi.ensure(template=name, pool=storage.pool, nics=[], state="running")
    assert (efi.live.find("os/loader").get("type"), efi.live.find("os/loader").get("secure", "no")) == ("pflash", "no")
    bios.ensure(template=name, pool=storage.pool, nics=[], firmware="bios")
    assert not bios.config.xpath("os[@firmware='efi' or loader]")
    assert assert_success(template(defaults={"firmware": "bios"}))["template"]["defaults"] == {"firmware": "bios"}
