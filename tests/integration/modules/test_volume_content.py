# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Content of volumes on a lab host: users, backing chains, allocation, conversion, encryption, download, and wiping."""

from __future__ import annotations

import hashlib
import json
import os
import random
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.integration.support.fixtures import HOST, assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules

MIB = 1024 * 1024
POOL = "it-content"
PATH = f"/var/lib/libvirt/{POOL}"
USER = "it-content-user"
DISK = f"""<domain type='qemu'><name>{USER}</name><memory unit='MiB'>32</memory><os><type>hvm</type></os><devices>
<disk type='file' device='disk'><driver name='qemu' type='qcow2'/><source file='{PATH}/top'/><target dev='vda'/></disk>
</devices></domain>"""

RunVolume = Callable[..., dict[str, Any]]


@pytest.fixture(scope="module")
def run_volume(lab: Lab, run_module: Modules) -> Iterator[RunVolume]:
    """Return a function that calls kvm_volume on a host for a new pool."""
    result = run_module(HOST, "kvm_pool", name=POOL, target=PATH)
    assert result["pool"]["state"] == "active", result

    def call(name: str, **options: Any) -> dict[str, Any]:
        return run_module(HOST, "kvm_volume", **{"name": name, "pool": POOL, **options})

    yield call
    lab.exec(HOST, "sh", "-c", f"virsh pool-destroy {POOL}; virsh pool-undefine {POOL}; rm -rf {PATH}", check=False)


@pytest.fixture(autouse=True)
def _clean(lab: Lab, run_volume: RunVolume) -> Iterator[None]:
    yield
    lab.exec(HOST, "sh", "-c", f"virsh destroy {USER}; virsh undefine {USER}; rm -f {PATH}/*", check=False)
    lab.exec(HOST, "virsh", "pool-refresh", POOL)


def plan(result: dict[str, Any]) -> list[str]:
    assert not result["failed"], result
    return [line["summary"] for line in result["plan"]]


def run_idempotent(call: RunVolume, name: str, **options: Any) -> dict[str, Any]:
    """Run the module in check mode, for real, and again. Check that both plans match, and that the last run changes
    nothing.
    """
    check_result = call(name, check=True, diff=True, **options)
    result = call(name, diff=True, **options)
    assert plan(result) == plan(check_result) != []
    assert result["diff"] == check_result["diff"]
    second_run = call(name, diff=True, **options)
    assert (plan(second_run), second_run["changed"], second_run["diff"]["after"]) == ([], False, {})
    return result


def image_info(lab: Lab, name: str) -> dict[str, Any]:
    return dict(json.loads(lab.exec(HOST, "qemu-img", "info", "-U", "--output=json", f"{PATH}/{name}")))


def allocated(lab: Lab, name: str) -> int:
    return 512 * int(lab.exec(HOST, "stat", "-c", "%b", f"{PATH}/{name}"))


def sha256(lab: Lab, path: str) -> str:
    return lab.exec(HOST, "sha256sum", path).split()[0]


def create_volume(lab: Lab, name: str, size: str = "1M") -> None:
    """Create a raw volume with virsh, to simulate leftovers of an interrupted run."""
    lab.exec(HOST, "virsh", "vol-create-as", POOL, name, size, "--format", "raw")


def write_data(lab: Lab, name: str, image_format: str, start: str = "0", length: str = "1M") -> None:
    lab.exec(HOST, "qemu-io", "-f", image_format, "-c", f"write -P 7 {start} {length}", f"{PATH}/{name}")


@pytest.mark.quick
def test_volume_users_and_backing_chains(lab: Lab, run_module: Modules, run_volume: RunVolume) -> None:
    run_volume("base", capacity="4MiB")
    run_volume("middle", backing={"name": "base"})
    run_volume("top", backing={"name": "middle"})
    run_volume("alone", capacity="1MiB")
    lab.exec(HOST, "virsh", "define", "/dev/stdin", stdin=DISK)
    info = run_module(HOST, "kvm_volume_info", pool=POOL, names=["top", "middle", "base", "alone", "none"])["volumes"]
    facts = {entry["name"]: entry for entry in info}
    assert {name: entry.get("used_by") for name, entry in facts.items()} == {
        "alone": [],
        "base": [USER, f"{POOL}/middle"],
        "middle": [USER, f"{POOL}/top"],
        "top": [USER],
        "none": None,
    }
    backing_chain = [
        {"path": f"{PATH}/{name}", "format": "qcow2", "name": name, "pool": POOL} for name in ("middle", "base")
    ]
    assert [facts[name]["chain"] for name in ("top", "middle", "base")] == [backing_chain, backing_chain[1:], []]
    assert facts["none"] == {"name": "none", "pool": POOL, "state": "absent"}
    unused = run_module(HOST, "kvm_volume_info", query=f"[?pool=='{POOL}' && !used_by].name")
    assert unused["result"] == ["alone"]
    # The returned facts are valid options.
    options = {key: facts["top"][key] for key in ("capacity", "format", "backing")}
    assert plan(run_volume("top", **options)) == []
    assert "Pool 'it-none' does not exist" in run_module(HOST, "kvm_volume_info", pool="it-none")["msg"]


def test_template_image_is_protected(run_module: Modules, prepared_host: str) -> None:
    image: dict[str, Any] = {"name": "t-tiny+1.template.qcow2", "pool": "default"}
    volumes = run_module(prepared_host, "kvm_volume_info", pool="default", names=[image["name"]])["volumes"]
    assert "t-tiny:1" in volumes[0]["used_by"]
    deletion = run_module(prepared_host, "kvm_volume", **image, state="absent")
    assert "cannot be deleted: it is used by " in deletion["msg"]
    assert "template t-tiny:1" in deletion["msg"]
    resize = run_module(prepared_host, "kvm_volume", **image, capacity="200MiB", check=True)
    assert "cannot be resized: it is used by " in resize["msg"]
    assert "template t-tiny:1" in resize["msg"]
    assert plan(run_module(prepared_host, "kvm_volume", **image, check=True)) == []


PREALLOCATIONS = [
    ("raw", "falloc", 8 * MIB),
    ("raw", "full", 8 * MIB),
    ("qcow2", "falloc", 8 * MIB),
    ("qcow2", "metadata", 1),
]


@pytest.mark.parametrize(("image_format", "preallocation", "min_bytes"), PREALLOCATIONS)
def test_preallocation(lab: Lab, run_volume: RunVolume, image_format: str, preallocation: str, min_bytes: int) -> None:
    result = run_idempotent(run_volume, "space", capacity="8MiB", format=image_format, preallocation=preallocation)
    assert plan(result) == [f"create volume space in pool {POOL} (8MiB {image_format}, preallocation {preallocation})"]
    assert allocated(lab, "space") >= min_bytes
    assert lab.exec(HOST, "ls", PATH).split() == ["space"]
    if preallocation == "metadata":
        assert '"offset"' in lab.exec(HOST, "qemu-img", "map", "--output=json", f"{PATH}/space")


def test_interrupted_preallocation_is_repeated(lab: Lab, run_volume: RunVolume) -> None:
    for name, size in (("half", "8M"), ("half.incomplete", "512")):
        create_volume(lab, name, size)
    result = run_idempotent(run_volume, "half", capacity="8MiB", format="raw", preallocation="full")
    assert plan(result)[0] == f"delete volume half of pool {POOL}"
    assert allocated(lab, "half") >= 8 * MIB
    assert lab.exec(HOST, "ls", PATH).split() == ["half"]


@pytest.mark.parametrize(("source_format", "target_format"), [("qcow2", "raw"), ("raw", "qcow2")])
def test_copy_to_other_format(lab: Lab, run_volume: RunVolume, source_format: str, target_format: str) -> None:
    run_volume("origin", capacity="8MiB", format=source_format)
    write_data(lab, "origin", source_format, "3M")
    result = run_idempotent(run_volume, "copy", source={"name": "origin"}, format=target_format)
    assert result["volume"]["format"] == image_info(lab, "copy")["format"] == target_format
    lab.exec(HOST, "qemu-img", "compare", "-f", source_format, "-F", target_format, f"{PATH}/origin", f"{PATH}/copy")
    assert allocated(lab, "copy") < 3 * MIB, "zeros were written to the copy"


@pytest.mark.parametrize("image_format", ["raw", "qcow2"])
def test_wipe(lab: Lab, run_volume: RunVolume, image_format: str) -> None:
    """The data is checked through a hard link, which remains after the deletion."""
    run_volume(
        "secret", capacity="8MiB", format=image_format, **({"preallocation": "falloc"} if image_format == "raw" else {})
    )
    write_data(lab, "secret", image_format, "1M", "2M")
    lab.exec(HOST, "ln", f"{PATH}/secret", f"{PATH}/other")
    result = run_idempotent(run_volume, "secret", state="absent", wipe="zero")
    assert plan(result) == [f"wipe volume secret of pool {POOL} (zero)", f"delete volume secret of pool {POOL}"]
    assert lab.exec(HOST, "sh", "-c", f"tr -d '\\000' < {PATH}/other | wc -c").strip() == "0"


def test_volume_in_use_is_not_wiped(lab: Lab, run_volume: RunVolume) -> None:
    run_volume("top", capacity="4MiB")
    write_data(lab, "top", "qcow2")
    lab.exec(HOST, "virsh", "define", "/dev/stdin", stdin=DISK)
    before = sha256(lab, f"{PATH}/top")
    assert f"cannot be deleted: it is used by {USER}" in run_volume("top", state="absent", wipe="zero")["msg"]
    assert sha256(lab, f"{PATH}/top") == before


@pytest.fixture
def secret(lab: Lab) -> Iterator[Any]:
    usage = f"<usage type='volume'><volume>{POOL}</volume></usage>"
    defined = lab.libvirt(HOST).secretDefineXML(f"<secret ephemeral='no' private='yes'>{usage}</secret>")
    defined.setValue(b"passphrase", 0)
    yield defined
    defined.undefine()


@pytest.mark.parametrize("image_format", ["qcow2", "raw"])
@pytest.mark.usefixtures("fake_cpu_time")
def test_encryption(lab: Lab, run_volume: RunVolume, secret: Any, image_format: str) -> None:
    options: dict[str, Any] = {
        "capacity": "4MiB",
        "format": image_format,
        "encryption": {"secret": secret.UUIDString()},
    }
    assert plan(run_volume("locked", check=True, **options)) == [
        f"create volume locked in pool {POOL} (4MiB {image_format}, encrypted)"
    ]
    result = assert_success(run_volume("locked", **options))
    assert (result["volume"]["encrypted"], result["volume"]["encryption"]) == (True, {"secret": secret.UUIDString()})
    info = image_info(lab, "locked")
    assert info["format"] == "luks" if image_format == "raw" else info["encrypted"]
    lab.exec(HOST, "virsh", "pool-refresh", POOL)
    assert plan(run_volume("locked", **options)) == []
    assert run_volume("locked")["volume"]["encrypted"]

    run_volume("plain", capacity="4MiB", format=image_format)
    write_data(lab, "plain", image_format)
    copy = assert_success(
        run_volume("copied", source={"name": "plain"}, format=image_format, encryption={"secret": POOL})
    )
    assert (copy["volume"]["capacity"], copy["volume"]["encrypted"]) == ("4MiB", True)
    assert lab.exec(HOST, "ls", PATH).split() == ["copied", "locked", "plain"]
    assert "is not encrypted and cannot be encrypted later" in run_volume("plain", encryption={"secret": POOL})["msg"]
    assert (
        "the libvirt secret 'nobody' does not exist"
        in run_volume("new", capacity="1MiB", encryption={"secret": "nobody"})["msg"]
    )


def test_download_and_upload(lab: Lab, run_volume: RunVolume, tmp_path: Path) -> None:
    run_volume("disk", capacity="16MiB", format="raw")
    write_data(lab, "disk", "raw", "5M", "3M")
    digest = sha256(lab, f"{PATH}/disk")
    file = tmp_path / "disk"
    # Left by an interrupted run.
    (tmp_path / "disk.part").write_bytes(b"half")
    check_result = run_volume("disk", dest=str(tmp_path), check=True)
    assert (check_result["changed"], check_result["dest"], file.exists()) == (True, str(file), False)
    result = run_idempotent(run_volume, "disk", dest=str(tmp_path))
    assert plan(result) == [f"download 16MiB of volume disk of pool {POOL} to {file}"]
    assert hashlib.sha256(file.read_bytes()).hexdigest() == digest
    assert [path.name for path in tmp_path.iterdir()] == ["disk"]
    assert "_staged" not in result

    file.write_bytes(b"x" * file.stat().st_size)
    run_idempotent(run_volume, "disk", dest=str(file))
    assert hashlib.sha256(file.read_bytes()).hexdigest() == digest
    assert plan(run_volume("back", src=str(file)))
    assert sha256(lab, f"{PATH}/back") == digest
    assert lab.exec(HOST, "find", "/root/.ansible/tmp", "-type", "f", "-size", "+1000k") == ""


def test_files_of_a_list_are_transferred(lab: Lab, run_module: Modules, run_volume: RunVolume, tmp_path: Path) -> None:
    run_volume("old", capacity="1MiB", format="raw")
    (tmp_path / "new").write_bytes(random.randbytes(MIB))
    entries = [{"name": "old", "dest": f"{tmp_path}/"}, {"name": "new", "src": f"{tmp_path}/new"}]
    volumes = [{**entry, "pool": POOL} for entry in [*entries, {"name": "empty", "capacity": "1MiB"}]]
    result = run_module(HOST, "kvm_volume", volumes=volumes)
    assert [volume["name"] for volume in result["volumes"]] == ["old", "new", "empty"], result
    assert hashlib.sha256((tmp_path / "old").read_bytes()).hexdigest() == sha256(lab, f"{PATH}/old")
    assert hashlib.sha256((tmp_path / "new").read_bytes()).hexdigest() == sha256(lab, f"{PATH}/new")
    second_run = run_module(HOST, "kvm_volume", volumes=volumes)
    assert (plan(second_run), second_run["changed"]) == ([], False)


def test_download_of_qcow2_is_identical(lab: Lab, run_volume: RunVolume, tmp_path: Path) -> None:
    image = tmp_path / "image"
    subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", str(image), "64M"], check=True)
    with image.open("ab") as file:
        file.write(random.randbytes(12345))
    run_volume("disk", src=str(image))
    run_idempotent(run_volume, "disk", dest=str(tmp_path / "back"))
    assert (tmp_path / "back").read_bytes() == image.read_bytes()


def test_rejected_downloads(lab: Lab, run_volume: RunVolume, tmp_path: Path) -> None:
    run_volume("base", capacity="4MiB")
    run_volume("top", backing={"name": "base"})
    file = tmp_path / "file"
    file.write_bytes(b"mine")
    assert (
        f"cannot be downloaded, because it has the backing image {PATH}/base"
        in run_volume("top", dest=str(file))["msg"]
    )
    assert "does not exist, so it cannot be downloaded" in run_volume("none", dest=str(file))["msg"]
    assert "dest is not supported with capacity" in run_volume("base", dest=str(file), capacity="8MiB")["msg"]
    assert f"directory {tmp_path}/none does not exist" in run_volume("base", dest=f"{tmp_path}/none/file")["msg"]
    assert "dest is not supported with state absent" in run_volume("base", dest=str(file), state="absent")["msg"]
    run_volume("top", state="absent")
    run_volume("top", capacity="4MiB")
    lab.exec(HOST, "virsh", "define", "/dev/stdin", stdin=DISK)
    lab.exec(HOST, "virsh", "start", "--paused", USER)
    assert f"cannot be downloaded while VM '{USER}' writes to it" in run_volume("top", dest=str(file))["msg"]
    assert file.read_bytes() == b"mine"
    assert [path.name for path in tmp_path.iterdir()] == ["file"]


# Left by an interrupted run.
LEFTOVER = "disk.sparse-0123abcd.incomplete"


@pytest.mark.parametrize(("image_format", "options"), [("raw", ""), ("qcow2", "cluster_size=128k,lazy_refcounts=on")])
def test_sparsify(lab: Lab, run_volume: RunVolume, image_format: str, options: str) -> None:
    create_options = ("-o", options) if options else ()
    lab.exec(HOST, "qemu-img", "create", "-q", "-f", image_format, *create_options, f"{PATH}/disk", "64M")
    for pattern, extent in (("0", "0 8M"), ("7", "20M 1M"), ("7", "30M 4k")):
        lab.exec(HOST, "qemu-io", "-f", image_format, "-c", f"write -P {pattern} {extent}", f"{PATH}/disk")
    lab.exec(HOST, "chmod", "0640", f"{PATH}/disk")
    lab.exec(HOST, "chown", "libvirt-qemu:kvm", f"{PATH}/disk")
    lab.exec(HOST, "qemu-img", "convert", "-O", "raw", f"{PATH}/disk", "/tmp/it-content-before")
    info_before, allocated_before = image_info(lab, "disk"), allocated(lab, "disk")
    create_volume(lab, LEFTOVER)
    result = run_idempotent(run_volume, "disk", sparsify=True, format=image_format)
    assert plan(result)[0] == f"delete volume {LEFTOVER} of pool {POOL}"
    assert plan(result)[1].startswith(f"sparsify volume disk of pool {POOL} (10MiB -> about ")
    assert allocated(lab, "disk") < allocated_before - 7 * MIB
    assert result["volume"]["allocation"] == allocated(lab, "disk")
    info_after = image_info(lab, "disk")
    assert [info_after.get(key) for key in ("virtual-size", "cluster-size", "format-specific")] == [
        info_before.get(key) for key in ("virtual-size", "cluster-size", "format-specific")
    ]
    assert lab.exec(HOST, "stat", "-c", "%a %U %G", f"{PATH}/disk").split() == ["640", "libvirt-qemu", "kvm"]
    lab.exec(HOST, "qemu-img", "compare", "-F", "raw", "-f", image_format, f"{PATH}/disk", "/tmp/it-content-before")
    lab.exec(HOST, "rm", "/tmp/it-content-before")
    assert lab.exec(HOST, "ls", PATH).split() == ["disk"]


@pytest.mark.parametrize("image_format", ["raw", "qcow2"])
def test_sparsify_preallocated_volume(lab: Lab, run_volume: RunVolume, image_format: str) -> None:
    run_volume("disk", capacity="16MiB", format=image_format, preallocation="falloc")
    run_idempotent(run_volume, "disk", sparsify=True)
    assert allocated(lab, "disk") < MIB


@pytest.mark.parametrize("image_format", ["raw", "qcow2"])
def test_sparsify_random_volumes(lab: Lab, run_volume: RunVolume, image_format: str) -> None:
    for seed in range(2):
        rng = random.Random(seed)
        run_volume("disk", capacity="32MiB", format=image_format)
        commands = []
        for _write in range(60):
            start, length = 4096 * rng.randrange(7000), 4096 * rng.randrange(1, 400)
            pattern = rng.choice((0, 0, 9))
            commands += ["-c", f"write -P {pattern} {start} {min(length, 32 * MIB - start)}"]
        lab.exec(HOST, "qemu-io", "-f", image_format, *commands, f"{PATH}/disk")
        run_volume("copy", source={"name": "disk"}, format=image_format)
        assert not run_volume("disk", sparsify=True)["failed"]
        assert plan(run_volume("disk", sparsify=True)) == [], f"seed {seed}"
        lab.exec(HOST, "qemu-img", "compare", "-f", image_format, "-F", image_format, f"{PATH}/disk", f"{PATH}/copy")
        for name in ("disk", "copy"):
            run_volume(name, state="absent")


def test_rejected_sparsify(lab: Lab, run_volume: RunVolume) -> None:
    run_volume("base", capacity="8MiB", preallocation="falloc")
    run_volume("top", backing={"name": "base"})
    assert f"cannot be sparsified: it is used by {POOL}/top" in run_volume("base", sparsify=True)["msg"]
    assert f"cannot be sparsified: it has the backing image {PATH}/base" in run_volume("top", sparsify=True)["msg"]
    run_volume("top", state="absent")
    lab.exec(HOST, "qemu-img", "snapshot", "-c", "one", f"{PATH}/base")
    assert "has internal snapshots, so it cannot be sparsified" in run_volume("base", sparsify=True)["msg"]
    lab.exec(HOST, "qemu-img", "snapshot", "-d", "one", f"{PATH}/base")
    lab.exec(HOST, "truncate", "-s", "100000", f"{PATH}/base")
    failure = run_volume("base", sparsify=True)
    assert failure["failed"]
    assert "\n" not in failure["msg"]
    assert "exception" not in failure
    assert lab.exec(HOST, "ls", PATH).split() == ["base"]


def test_leftover_copy_is_deleted(lab: Lab, run_volume: RunVolume) -> None:
    for name in ("disk", LEFTOVER):
        create_volume(lab, name)
    assert plan(run_idempotent(run_volume, "disk")) == [f"delete volume {LEFTOVER} of pool {POOL}"]
    create_volume(lab, LEFTOVER)
    assert len(plan(run_idempotent(run_volume, "disk", state="absent"))) == 2
    assert lab.exec(HOST, "ls", PATH) == ""


def test_truncated_qcow2_image_is_rejected(
    lab: Lab, run_module: Modules, run_volume: RunVolume, tmp_path: Path
) -> None:
    raw, valid, truncated = (str(tmp_path / name) for name in ("raw", "whole.qcow2", "cut.qcow2"))
    Path(raw).write_bytes(random.Random(1).randbytes(MIB))
    subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", valid, "1G"], check=True)
    subprocess.run(["qemu-img", "convert", "-f", "raw", "-O", "qcow2", raw, truncated], check=True)
    assert Path(valid).stat().st_size % 512, "the size of the valid image must not be a multiple of 512"
    os.truncate(truncated, Path(truncated).stat().st_size - 128 * 1024)
    template: dict[str, Any] = {"version": "1", "pool": POOL}
    assert plan(run_volume("whole", src=valid)) != []
    assert plan(run_module(HOST, "kvm_template", name="it-whole", **template, src=valid)) != []
    for failure in (
        run_volume("cut", src=truncated),
        run_module(HOST, "kvm_template", name="it-cut", **template, src=truncated),
    ):
        assert f"The image {truncated} is truncated" in failure["msg"]
    assert "cut" not in lab.exec(HOST, "ls", PATH)


def test_downloads_do_not_overwrite_each_other(run_volume: RunVolume, run_module: Modules, tmp_path: Path) -> None:
    for name in "ab":
        run_volume(name, capacity="1MiB")
    assert f"directory {tmp_path}/none does not exist" in run_volume("a", dest=f"{tmp_path}/none/").get("msg", "")
    volumes = [{"name": name, "pool": POOL, "dest": f"{tmp_path}/file"} for name in "ab"]
    assert "is also written for" in run_module(HOST, "kvm_volume", volumes=volumes).get("msg", "")
    assert list(tmp_path.iterdir()) == []
