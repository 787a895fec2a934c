# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create random VMs that are never started, with domain XML and with kvm_vm, and their snapshots."""

from __future__ import annotations

import random
import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import libvirt

from tests.property.on_host.images import FIRST, OUTSIDE, ROOT, TWIN, Image, create_images, create_pools
from tests.property.on_host.modules import call

TEMPLATE = "golden"
_LOADER = "/usr/share/OVMF/OVMF_CODE_4M.fd"
_UNDEFINE_FLAGS = (
    libvirt.VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA | libvirt.VIR_DOMAIN_UNDEFINE_KEEP_NVRAM
    | libvirt.VIR_DOMAIN_UNDEFINE_MANAGED_SAVE
)  # fmt: skip


def create_world(rng: random.Random, connection: Any) -> None:
    """Create pools, images, templates, VMs, and snapshots. Finally, stop some of the pools."""
    pools = create_pools(rng, connection)
    images = create_images(rng, connection, pools)
    if rng.random() < 0.4:
        _create_template(rng, images, pools)
    for number in range(rng.randint(1, 4)):
        connection.defineXML(_domain(rng, f"vm{number}", images, pools))
    if rng.random() < 0.25:
        _copy_vm(rng, connection)
    for domain in domains(connection):
        if rng.random() < 0.3:
            _snapshot(rng, domain)
    for pool in pools:
        if rng.random() < (0.05 if pool == "first" else 0.2):
            connection.storagePoolLookupByName(pool).destroy()


def domains(connection: Any) -> list[Any]:
    """Return all VMs in a stable order, so that a seed always produces the same case."""
    return sorted(connection.listAllDomains(), key=lambda domain: str(domain.name()))


def clear_world(connection: Any) -> None:
    """Delete all objects and files."""
    for domain in connection.listAllDomains():
        domain.undefineFlags(_UNDEFINE_FLAGS)
    for pool in connection.listAllStoragePools():
        if pool.isActive():
            pool.destroy()
        pool.undefine()
    if str(TWIN) in Path("/proc/mounts").read_text(encoding="utf-8"):
        subprocess.run(["umount", TWIN], check=True)
    if ROOT.exists():
        shutil.rmtree(ROOT)


def _create_template(rng: random.Random, images: list[Image], pools: dict[str, Path]) -> None:
    """Create a template and linked clones of it."""
    raw = OUTSIDE / "golden.img"
    raw.write_bytes(bytes(510) + b"\x55\xaa" + bytes(65024))  # with a boot sector, so that it is accepted as a disk
    _succeed("kvm_template", name=TEMPLATE, path=str(raw), pool="first")
    if rng.random() < 0.3:  # other VMs may also use its image
        path = FIRST / f"{TEMPLATE}+1.template.qcow2"
        images.append(Image(path, "qcow2", names=[str(path)]))
    defaults = {"template": TEMPLATE, "pool": rng.choice(list(pools)), "domain_type": "qemu", "nics": []}
    _succeed("kvm_fleet", defaults=defaults, vms=[{"name": f"clone{number}"} for number in range(rng.randint(1, 2))])


def _succeed(module: str, **options: Any) -> None:
    result = call(module, **options)
    if result.get("failed"):
        raise AssertionError(f"{module} {options}: {result['msg']}")


def _domain(rng: random.Random, name: str, images: list[Image], pools: dict[str, Any]) -> str:
    disks = "".join(_disk(rng, index, images, pools) for index in range(rng.randint(0, 3)))
    return (
        f"<domain type='qemu'><name>{name}</name><memory unit='MiB'>64</memory>"
        f"<os><type machine='q35'>hvm</type>{''.join(_boot_files(rng, images))}</os><features><acpi/></features>"
        f"<devices>{disks}</devices></domain>"
    )


def _boot_files(rng: random.Random, images: list[Image]) -> Iterator[str]:
    """Iterate over the XML of files that a VM boots from, other than its disks."""
    if rng.random() < 0.2:
        variables = OUTSIDE / f"{rng.randint(1, 2)}_VARS.fd"
        variables.write_bytes(bytes(1024))
        yield f"<loader readonly='yes' type='pflash'>{_LOADER}</loader><nvram>{variables}</nvram>"
    raw = [image for image in images if image.format == "raw"]
    if raw and rng.random() < 0.2:
        yield f"<kernel>{rng.choice(rng.choice(raw).names)}</kernel>"
        yield f"<initrd>{rng.choice(rng.choice(raw).names)}</initrd>"


def _disk(rng: random.Random, index: int, images: list[Image], pools: dict[str, Any]) -> str:
    image = rng.choice(images)
    pool = next((name for name, folder in pools.items() if folder == image.path.parent), None)
    if pool and rng.random() < 0.3:
        disk_type, source = "volume", f"<source pool='{pool}' volume='{image.path.name}'/>"
    else:
        disk_type, source = "file", f"<source file='{rng.choice(image.names)}'/>"
    device, target = ("cdrom", "sd") if rng.random() < 0.15 else ("disk", "vd")
    shared = "<shareable/>" if image.format == "raw" else ""  # libvirt only supports it for raw images
    access_xml = rng.choice(["", "", "", "<readonly/>", shared]) if device == "disk" else ""
    return (
        f"<disk type='{disk_type}' device='{device}'><driver name='qemu' type='{image.format}'/>{source}"
        f"<target dev='{target}{'abc'[index]}'/>{access_xml}</disk>"
    )


def _copy_vm(rng: random.Random, connection: Any) -> None:
    """Define a VM with the domain XML of another one, including its files."""
    original = rng.choice(domains(connection))
    xml = re.sub("<uuid>.*</uuid>", "", original.XMLDesc(libvirt.VIR_DOMAIN_XML_INACTIVE))
    connection.defineXML(re.sub("<name>.*</name>", "<name>copy</name>", xml, count=1))


def _snapshot(rng: random.Random, domain: Any) -> None:
    """Create a snapshot. Ignore the error if the VM has no suitable disk."""
    flags = rng.choice([0, libvirt.VIR_DOMAIN_SNAPSHOT_CREATE_DISK_ONLY])
    try:
        domain.snapshotCreateXML("<domainsnapshot><name>before</name></domainsnapshot>", flags)
    except libvirt.libvirtError as error:
        if error.get_error_code() not in _EXPECTED_ERRORS:
            raise


# Snapshots of VMs without suitable disks fail with these errors.
_EXPECTED_ERRORS = (
    libvirt.VIR_ERR_CONFIG_UNSUPPORTED,
    libvirt.VIR_ERR_INTERNAL_ERROR,
    libvirt.VIR_ERR_NO_STORAGE_VOL,
    libvirt.VIR_ERR_OPERATION_INVALID,
    libvirt.VIR_ERR_OPERATION_UNSUPPORTED,
)
