# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files in a pool whose names are not UTF-8, or not allowed in XML."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.images import StorageHost, disk_xml, storage

__all__ = ["storage"]

# As printf reads them, and as results show them.
LATIN1, NOT_XML = (r"caf\351", r"caf\xe9"), (r"x\357\277\276", "x\ufffe")


@pytest.fixture(autouse=True)
def _remove_files(storage: StorageHost) -> Iterator[None]:
    """Remove the files, because the other fixtures cannot list them."""
    yield
    storage.shell("rm -f $POOL/caf* $POOL/x* $POOL/top $POOL/disk")
    storage.refresh()


def create_chain(storage: StorageHost, name: str) -> None:
    """Create the image `top`, backed by one with that name, which is backed by `base`."""
    storage.shell(f"""cd $POOL; name=$(printf '{name}')
        qemu-img create -q -f qcow2 base 1M
        qemu-img create -q -f qcow2 -b base -F qcow2 "$name"
        qemu-img create -q -f qcow2 -b "$name" -F qcow2 top""")
    storage.refresh()


@pytest.mark.parametrize("name", [LATIN1, NOT_XML], ids=["Latin-1", "not XML"])
def test_other_volumes_are_usable(storage: StorageHost, name: tuple[str, str]) -> None:
    create_chain(storage, name[0])
    calls: list[tuple[str, dict[str, Any]]] = [
        ("kvm_template_info", {"used_by": True}),
        ("kvm_media_info", {}),
        ("kvm_vm", {"name": f"{storage.prefix}vm", "template": TEMPLATE, "pool": storage.pool}),
        ("kvm_volume", {"name": "new", "pool": storage.pool, "capacity": "1MiB"}),
        ("kvm_template", {"name": "none", "pool": storage.pool, "state": "absent"}),
        # By its full name, the module runs through Ansible, which rejects results that are not UTF-8.
        ("kvmops.datacenter.kvm_volume_info", {"pool": storage.pool, "names": ["base", "top"]}),
    ]
    for module, options in calls:
        result = assert_success(storage.run(module, **options))
        assert f"Pool '{storage.pool}' has files whose names are not valid UTF-8" in str(result["warnings"]), module
    base, top = result["volumes"]
    assert base["used_by"] == [f"{storage.pool}/{name[1]}"]
    assert top["chain"][0]["path"] == f"{storage.folder}/{name[1]}"
    for module in ("kvm_pool_info", "kvm_host_info", "kvm_vm_info", "kvm_trash"):
        assert_success(storage.run(module))
    probes = assert_success(storage.run("kvm_pool_check", phase="write", pools=[{"name": storage.pool}]))["probes"]
    for phase in ("compare", "remove"):
        assert_success(storage.run("kvm_pool_check", phase=phase, probes=probes))
    storage.remove_vm("vm")


@pytest.mark.parametrize("name", [LATIN1, NOT_XML], ids=["Latin-1", "not XML"])
@pytest.mark.parametrize("uri", ["qemu:///system", "qemu+ssh://localhost/system?no_verify=1"], ids=["local", "remote"])
def test_backing_image_of_such_a_file_is_kept(storage: StorageHost, name: tuple[str, str], uri: str) -> None:
    create_chain(storage, name[0])
    with storage.assert_unchanged(f"{storage.folder}/base"):
        failure = storage.run("kvm_volume", name="base", pool=storage.pool, state="absent", uri=uri)
    assert f"it is used by {storage.pool}/{name[1][:1]}" in failure["msg"]
    assert_success(storage.run("kvm_volume", name="top", pool=storage.pool, state="absent", uri=uri))


def test_pool_with_such_a_backing_image_of_a_vm_is_in_use(storage: StorageHost) -> None:
    storage.shell(f"""name=$POOL/$(printf '{LATIN1[0]}')
        qemu-img create -q -f qcow2 "$name" 1M
        qemu-img create -q -f qcow2 -b "$name" -F qcow2 disk""")
    storage.define("vm", disk_xml(f"{storage.outside}/disk", "qcow2"))
    failure = storage.run("kvm_pool", name=storage.pool, target=f"{storage.folder}-new")
    assert f"while VMs have disks in it ({storage.prefix}vm)" in failure["msg"]
    assert_success(storage.run("kvm_vm_info"))
    # QEMU only opens files with names in UTF-8.
    failure = storage.run("kvm_vm", name=f"{storage.prefix}vm", state="running")
    assert "the name of a file is not UTF-8; rename it" in failure["msg"]


def test_backing_image_that_qemu_img_cannot_name_is_a_doubt(storage: StorageHost) -> None:
    storage.shell(f"""name=$(printf '{LATIN1[0]}')
        qemu-img create -q -f qcow2 $POOL/base 1M
        qemu-img create -q -f qcow2 -b $POOL/base -F qcow2 "$name"
        qemu-img create -q -f qed -b "$PWD/$name" -F qcow2 $POOL/disk""")
    storage.define("vm", disk_xml(f"{storage.folder}/disk", "qed"))
    failure = storage.run("kvm_volume", name="base", pool=storage.pool, state="absent")
    assert f"VM '{storage.prefix}vm' may need it" in failure["msg"]
