# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_volume on a lab host: uploads from the control node, copies, volumes in use, and shared pools."""

from __future__ import annotations

import hashlib
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.integration.support.modules import Modules

RunModule = Callable[..., dict[str, Any]]
POOL = "it-volumes"
PATH = f"/var/lib/libvirt/{POOL}"
SHARED = "/srv/shared/it-volumes"
DISK = """<domain type='qemu'><name>it-user</name><memory unit='MiB'>32</memory><os><type>hvm</type></os><devices>
<disk type='file' device='disk'><driver name='qemu' type='qcow2'/><source file='{path}'/><target dev='vda'/></disk>
</devices></domain>"""


def run_shell(run_module: RunModule, host: str, command: str) -> str:
    result = run_module(host, "ansible.builtin.shell", cmd=command)
    assert not result["failed"], result
    return str(result["stdout"]).strip()


def plan(result: dict[str, Any]) -> list[str]:
    assert not result["failed"], result
    return [line["summary"] for line in result["plan"]]


def sha256(run_module: RunModule, name: str) -> str:
    return run_shell(run_module, "h1", f"sha256sum {PATH}/{name}").split()[0]


def undefine_pool(run_module: RunModule, host: str) -> None:
    run_module(host, "ansible.builtin.shell", cmd=f"virsh pool-destroy {POOL}; virsh pool-undefine {POOL}")


@pytest.fixture(scope="module")
def run_volume(run_module: RunModule) -> Iterator[Callable[..., dict[str, Any]]]:
    """Return a function that calls kvm_volume on h1 for a new pool."""
    result = run_module("h1", "kvm_pool", name=POOL, target=PATH)
    assert result["pool"]["state"] == "active", result

    def call(name: str, **options: Any) -> dict[str, Any]:
        return run_module("h1", "kvm_volume", **{"name": name, "pool": POOL, **options})

    yield call
    undefine_pool(run_module, "h1")
    run_shell(run_module, "h1", f"rm -rf {PATH}")


@pytest.mark.quick
def test_create_resize_and_delete(run_module: RunModule, run_volume: RunModule) -> None:
    check_result = run_volume("data", capacity="1GiB", check=True, diff=True)
    assert check_result["volume"]["state"] == "absent"
    result = run_volume("data", capacity="1GiB")
    assert plan(result) == plan(check_result) == [f"create volume data in pool {POOL} (1GiB qcow2)"]
    assert result["volume"]["capacity"] == "1GiB"
    assert plan(run_volume("data", capacity="1GiB")) == []

    assert plan(run_volume("data", capacity="2GiB", check=True)) == ["resize volume data 1GiB -> 2GiB"]
    assert run_volume("data", capacity="2GiB")["volume"]["capacity"] == "2GiB"
    assert "virtual size: 2 GiB" in run_shell(run_module, "h1", f"qemu-img info {PATH}/data")
    assert plan(run_volume("data", capacity="2GiB")) == []
    assert "Reducing it loses" in run_volume("data", capacity="1GiB")["msg"]
    assert run_volume("data", capacity="1GiB", shrink=True)["volume"]["capacity"] == "1GiB"

    assert plan(run_volume("data", state="absent", check=True)) == [f"delete volume data of pool {POOL}"]
    assert run_volume("data", state="absent")["changed"]
    assert plan(run_volume("data", state="absent")) == []


def test_upload_from_control_node(run_module: RunModule, run_volume: RunModule, tmp_path: Path) -> None:
    file = tmp_path / "image"
    file.write_bytes(b"some image" * 300_000)
    digest = hashlib.sha256(file.read_bytes()).hexdigest()
    options: dict[str, Any] = {"src": str(file), "checksum": f"sha256:{digest}"}

    check_result = run_volume("up", check=True, **options)
    assert check_result["volume"]["state"] == "absent"
    result = run_volume("up", **options)
    assert plan(result) == plan(check_result)
    assert (result["volume"]["format"], sha256(run_module, "up")) == ("raw", digest)
    assert plan(run_volume("up", **options)) == []
    sha512 = f"sha512:{hashlib.sha512(file.read_bytes()).hexdigest()}"
    assert plan(run_volume("up", src=str(file), checksum=sha512)) == []

    run_shell(run_module, "h1", f"truncate -s 100000 {PATH}/up && truncate -s {file.stat().st_size} {PATH}/up")
    assert plan(run_volume("up", **options)) == plan(check_result), (
        "a partial upload with the correct size was not detected"
    )
    assert sha256(run_module, "up") == digest

    run_shell(run_module, "h1", f"truncate -s 100000 {PATH}/up")
    assert run_volume("up", **options)["changed"]
    assert sha256(run_module, "up") == digest
    remaining = run_shell(run_module, "h1", f"find ~/.ansible/tmp -type f -size {file.stat().st_size}c")
    assert remaining == "", "the temporary file was not deleted"


def test_asynchronous_modules(run_module: Modules, run_volume: RunModule) -> None:
    path = f"{PATH}-background"
    run_shell(run_module, "h1", f"truncate -s 1M {path}")
    options: dict[str, Any] = {"name": "background", "pool": POOL}
    wait_for_volume = run_module.start_async("h1", "kvm_volume", src=path, remote_src=True, **options)
    assert plan(wait_for_volume()) == [f"upload 1MiB to volume background in pool {POOL} (raw)"]
    wait_for_template = run_module.start_async("h1", "kvm_template", path=path, **options)
    assert "not a disk image" in wait_for_template()["msg"], "the image was not inspected"
    run_shell(run_module, "h1", f"rm {path}")


UNSUPPORTED_IMAGES: list[tuple[list[str], str]] = [
    (
        ["-f", "qcow2", "-u", "-b", "/etc/shadow", "-F", "raw"],
        "has a backing file, which is not supported; flatten it first",
    ),
    (["-f", "qcow2", "-o", "data_file={}.data"], "has an external data file, which is not supported; flatten it first"),
    (["-f", "qcow"], "has qcow version 1, which is not supported; convert it first"),
    (["-f", "vmdk"], "has the format VMDK, which is not supported; convert it first"),
    (["-f", "qed"], "has the format QED, which is not supported; convert it first"),
]


@pytest.mark.parametrize(("create_options", "message"), UNSUPPORTED_IMAGES)
def test_image_with_references_to_other_files(
    run_module: RunModule, run_volume: RunModule, tmp_path: Path, create_options: list[str], message: str
) -> None:
    """libvirt would give QEMU access to the referenced files, so that the VM could read them."""
    file, remote_path = tmp_path / "image", f"{PATH}-naming"
    subprocess.run(
        ["qemu-img", "create", "-q", *[part.format(file) for part in create_options], str(file), "1M"], check=True
    )
    copy = run_module("h1", "ansible.builtin.copy", src=str(file), dest=remote_path)
    assert not copy["failed"], copy
    before = run_shell(run_module, "h1", f"ls {PATH}")
    try:
        for src, remote_src in ((str(file), False), (remote_path, True)):
            failure = run_volume("naming", src=src, remote_src=remote_src)
            assert failure["failed"]
            assert failure["msg"].startswith(f"Volume '{POOL}/naming': The image {src} {message}")
            assert "\n" not in failure["msg"]
    finally:
        run_shell(run_module, "h1", f"rm {remote_path}")
    assert run_shell(run_module, "h1", f"ls {PATH}") == before


def test_delete_without_source_file(run_volume: RunModule) -> None:
    assert run_volume("gone", capacity="1MiB")["changed"]
    assert plan(run_volume("gone", src="/it/none", state="absent")) == [f"delete volume gone of pool {POOL}"]


def test_volume_larger_than_uploaded_file(run_volume: RunModule, tmp_path: Path) -> None:
    file = tmp_path / "image"
    file.write_bytes(b"x" * 1048576)
    result = run_volume("large", src=str(file), capacity="8MiB")
    assert result["volume"]["capacity"] == "8MiB"
    assert plan(run_volume("large", src=str(file), capacity="8MiB")) == []


def test_linked_and_copied_volumes(run_module: RunModule, run_volume: RunModule, tmp_path: Path) -> None:
    file = tmp_path / "base.qcow2"
    subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", str(file), "64M"], check=True)
    assert run_volume("base", src=str(file))["volume"]["format"] == "qcow2"
    run_shell(run_module, "h1", f"qemu-io -c 'write -P 7 0 1M' {PATH}/base")

    linked_volume = run_volume("linked", backing={"name": "base"}, capacity="128MiB")
    assert linked_volume["volume"]["backing"] == {"name": "base", "pool": POOL}
    assert plan(run_volume("linked", backing={"name": "base"}, capacity="128MiB")) == []

    copied_volume = run_volume("copied", source={"name": "linked"}, capacity="256MiB")
    assert "backing" not in copied_volume["volume"]
    assert copied_volume["volume"]["capacity"] == "256MiB"
    run_shell(run_module, "h1", f"qemu-io -c 'read -P 7 0 1M' {PATH}/copied")
    assert plan(run_volume("copied", source={"name": "linked"}, capacity="256MiB")) == []

    failure = run_volume("base", state="absent")
    assert f"cannot be deleted: it is used by {POOL}/linked" in failure["msg"]
    assert f"is used by {POOL}/linked" in run_volume("base", src=str(file))["msg"], "an image in use was replaced"
    for name in ("linked", "copied", "base"):
        assert run_volume(name, state="absent")["changed"]


def test_disk_of_vm_is_not_deleted(run_module: RunModule, run_volume: RunModule) -> None:
    run_volume("base", capacity="4MiB")
    run_volume("disk", backing={"name": "base"})
    run_shell(run_module, "h1", f"virsh define /dev/stdin <<'END'\n{DISK.format(path=f'{PATH}/disk')}\nEND\n")
    try:
        assert "is used by it-user" in run_volume("disk", state="absent")["msg"]
        assert f"is used by it-user, {POOL}/disk" in run_volume("base", state="absent")["msg"]
        failure = run_module("h1", "kvm_pool", name=POOL, target=f"{PATH}-moved")
        assert "target cannot be changed while VMs have disks in it (it-user)" in failure["msg"]
        run_shell(run_module, "h1", "virsh start --paused it-user")
        assert plan(run_volume("disk", capacity="8MiB")) == ["resize volume disk 4MiB -> 8MiB"], (
            "the running VM must be resized"
        )
        assert plan(run_volume("disk", capacity="8MiB")) == []
        assert "cannot be resized: it is used by it-user" in run_volume("base", capacity="8MiB")["msg"]
        assert "while VM 'it-user' writes to it" in run_volume("copy", source={"name": "disk"})["msg"]
        assert "VM 'it-user' can write to it" in run_volume("above", backing={"name": "disk"})["msg"]
        assert run_volume("beside", backing={"name": "base"})["changed"], (
            "a read-only backing image can have several overlays"
        )
    finally:
        run_shell(run_module, "h1", "virsh destroy it-user; virsh undefine it-user")
    for name in ("beside", "disk", "base"):
        assert run_volume(name, state="absent")["changed"]


def test_interrupted_copy_is_repeated(run_module: RunModule, run_volume: RunModule) -> None:
    run_volume("source", capacity="8MiB", format="raw")
    run_shell(run_module, "h1", f"dd if=/dev/urandom of={PATH}/source bs=1M count=8 conv=notrunc status=none")
    for name in ("half", "half.incomplete"):
        run_shell(run_module, "h1", f"virsh vol-create-as {POOL} {name} 8M --format raw")
    options: dict[str, Any] = {"source": {"name": "source"}, "format": "raw"}
    assert len(plan(run_volume("half", check=True, **options))) == 2
    assert len(plan(run_volume("half", **options))) == 2
    assert sha256(run_module, "half") == sha256(run_module, "source")
    assert plan(run_volume("half", **options)) == []
    assert "incomplete" not in run_shell(run_module, "h1", f"ls {PATH}")


def test_only_volumes_that_other_hosts_cannot_see_keep_a_shared_image(run_module: RunModule) -> None:
    def is_reported() -> bool:
        images = run_module("h1", "kvm_vm_info", names=[], images_in_use=True)["images_in_use"]
        return any(image.endswith("/below") for image in images)

    overlay = f"qemu-img create -f qcow2 -b {SHARED}/below -F raw"
    try:
        run_module("h1", "kvm_pool", name=POOL + "-shared", target=SHARED)
        run_shell(run_module, "h1", f"truncate -s 1M {SHARED}/below && {overlay} {SHARED}/above")
        assert not is_reported()
        run_shell(run_module, "h1", f"mkdir {SHARED}-other && {overlay} {SHARED}-other/above")
        run_module("h1", "kvm_pool", name=POOL + "-other", target=f"{SHARED}-other")
        assert is_reported()
    finally:
        for pool in (f"{POOL}-shared", f"{POOL}-other"):
            run_module("h1", "ansible.builtin.shell", cmd=f"virsh pool-destroy {pool}; virsh pool-undefine {pool}")
        run_shell(run_module, "h1", f"rm -rf {SHARED} {SHARED}-other")


def test_shared_pool(run_module: RunModule) -> None:
    options: dict[str, Any] = {"name": "common", "pool": POOL + "-shared", "capacity": "1MiB"}
    pool = {"name": POOL + "-shared", "target": SHARED}
    try:
        for host in ("h1", "h2"):
            assert run_module(host, "kvm_pool", **pool)["pool"]["state"] == "active"
        assert run_module("h1", "kvm_volume", **options)["changed"]
        assert not run_module("h2", "kvm_volume", **options)["changed"]
        message = run_module("h2", "kvm_volume", **{**options, "state": "absent"})["msg"]
        assert "cannot be deleted: a stopped VM of another host may need it" in message
        images_in_use = run_module("h1", "kvm_vm_info", names=[], images_in_use=True)["images_in_use"]
        result = run_module(
            "h2", "kvm_volume", **{**options, "state": "absent", "other_hosts": {"h1": images_in_use, "h3": []}}
        )
        assert result["changed"]
        # Changes on GlusterFS are visible to other hosts after some seconds.
        run_shell(run_module, "h1", f"timeout 30 sh -c 'while test -e {SHARED}/common; do sleep 0.2; done'")
        assert "common" in run_shell(run_module, "h1", f"virsh vol-list {POOL}-shared"), "libvirt on h1 was refreshed"
        assert run_module("h1", "kvm_volume", **options)["changed"]
        assert not run_module("h2", "kvm_volume", **options)["changed"]
    finally:
        for host in ("h1", "h2"):
            command = f"virsh pool-destroy {POOL}-shared; virsh pool-undefine {POOL}-shared; rm -rf {SHARED}"
            run_module(host, "ansible.builtin.shell", cmd=command)


INVALID: list[tuple[dict[str, Any], str]] = [
    ({"capacity": "four"}, "is not a size"),
    ({"capacity": "4GB"}, "has no binary unit; write 4GiB"),
    ({}, "set capacity, source, backing, or src"),
    ({"capacity": "1GiB", "pool": "it-none"}, "Pool 'it-none' does not exist"),
    ({"capacity": "900TiB", "format": "raw"}, "free space, or use another pool"),
    ({"backing": {"name": "it-none"}}, "does not exist; create it, or correct the name"),
    ({"src": "/it/none"}, "src /it/none does not exist on the control node"),
    ({"src": "/etc/hostname", "checksum": "a" * 64}, "The image /etc/hostname has the checksum sha256:"),
    ({"src": "/etc/hostname", "checksum": f"sha512:{'a' * 128}"}, "The image /etc/hostname has the checksum sha512:"),
    ({"src": "/etc/hostname", "checksum": "md5:1"}, "set sha256: or sha512:"),
    ({"capacity": "1GiB", "name": "../up"}, "Volume name '../up' cannot be used"),
]


def test_invalid_options(run_module: RunModule, run_volume: RunModule) -> None:
    before = run_shell(run_module, "h1", f"ls {PATH}")
    for options, message in INVALID:
        result = run_volume(**{"name": "bad", **options})
        assert result["failed"]
        assert message in result["msg"]
        assert "exception" not in result
    assert run_shell(run_module, "h1", f"ls {PATH}") == before
