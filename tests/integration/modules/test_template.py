# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_template and kvm_template_info on a lab host: sources, metadata, defaults, and invalid options."""

from __future__ import annotations

import base64
import hashlib
import json
import lzma
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.integration.support.lab import Lab
from tests.integration.support.signed import CLEARSIGNED, DIGEST, DISK, LIST, PUBLIC_KEY, SIGNATURE_OF_LIST
from tests.integration.support.templates import (
    CONVERT_IMAGES,
    FORMATS,
    IMAGES,
    MIB,
    PATH,
    POOL,
    RunModule,
    files,
    images,
    plan,
    sha256,
    template,
)

__all__ = ["images", "template"]


@pytest.mark.quick
def test_import_from_path(lab: Lab, template: RunModule) -> None:
    options = {"path": f"{IMAGES}/disk.qcow2", "os": "debian12", "defaults": {"vcpus": 2, "memory": "256MiB"}}
    check_result = template(**options, check=True, diff=True)
    assert files(lab) == []
    result = template(**options, diff=True)
    assert plan(result) == plan(check_result) == [f"import {IMAGES}/disk.qcow2 as template web:1 into pool {POOL}"]
    assert result["diff"] == check_result["diff"]
    assert plan(template(**options)) == plan(template(**options, check=True)) == []

    assert files(lab) == ["web+1.template.json", "web+1.template.qcow2"]
    assert lab.exec("h1", "stat", "-c", "%a", *[f"{PATH}/{name}" for name in files(lab)]).split() == ["644", "444"]
    assert sha256(lab, f"{PATH}/web+1.template.qcow2") == sha256(lab, f"{IMAGES}/disk.qcow2")
    facts = result["template"]
    assert (facts["version"], facts["os"], facts["capacity"]) == ("1", "debian12", 8 * MIB)
    assert facts["defaults"] == options["defaults"]
    assert facts["checksum"] == f"sha256:{sha256(lab, f'{IMAGES}/disk.qcow2')}"


def test_facts_are_valid_options(template: RunModule) -> None:
    facts = template(path=f"{IMAGES}/disk.raw", defaults={"memory": "1GiB"})["template"]
    options = {key: value for key, value in facts.items() if key not in ("capacity", "size", "format")}
    assert plan(template(**options)) == []


def test_raw_image_is_converted_to_qcow2(lab: Lab, template: RunModule) -> None:
    template(path=f"{IMAGES}/disk.raw")
    image = f"{PATH}/web+1.template.qcow2"
    assert json.loads(lab.exec("h1", "qemu-img", "info", "--output=json", image))["format"] == "qcow2"
    lab.exec("h1", "qemu-img", "compare", "-f", "raw", "-F", "qcow2", f"{IMAGES}/disk.raw", image)


def test_supported_image_formats(lab: Lab, template: RunModule) -> None:
    lab.exec("h1", "sh", "-c", CONVERT_IMAGES)
    for version, image_format in enumerate(FORMATS):
        path = f"{IMAGES}/disk.{image_format}"
        result = template(version=str(version), path=path)
        image = f"{PATH}/web+{version}.template.qcow2"
        assert not result["failed"], result
        assert result["template"]["checksum"] == f"sha256:{sha256(lab, path)}"
        lab.exec("h1", "qemu-img", "compare", "-f", "raw", "-F", "qcow2", f"{IMAGES}/disk.raw", image)
    assert plan(template(version="0", path=f"{IMAGES}/disk.{FORMATS[0]}")) == []


def test_import_from_control_node(lab: Lab, template: RunModule, tmp_path: Path) -> None:
    image = tmp_path / "disk.raw"
    image.write_bytes(os.urandom(510) + b"\x55\xaa" + os.urandom(3 * MIB - 512) + bytes(MIB))
    digest = hashlib.sha256(image.read_bytes()).hexdigest()

    def copies() -> str:
        return lab.exec("h1", "find", "/root/.ansible/tmp", "-size", f"{4 * MIB}c", check=False)

    before = copies()
    check_result = template(src=str(image), check=True)
    assert files(lab) == []
    result = template(src=str(image))
    assert plan(result) == plan(check_result)
    assert "_needs_file" not in result
    assert result["template"]["checksum"] == f"sha256:{digest}"

    assert plan(template(src=str(image))) == []
    assert plan(template(src=str(image), checksum=f"sha256:{digest}")) == []
    second_version = template(
        version="2", src=str(image), checksum=f"sha512:{hashlib.sha512(image.read_bytes()).hexdigest()}"
    )
    assert second_version["changed"]
    compressed_image = tmp_path / "disk.raw.xz"
    compressed_image.write_bytes(lzma.compress(image.read_bytes()))
    digest = hashlib.sha256(compressed_image.read_bytes()).hexdigest()
    assert template(version="3", src=str(compressed_image))["template"]["checksum"] == f"sha256:{digest}"
    assert copies() == before


@pytest.fixture
def image_server(lab: Lab, images: None) -> Iterator[str]:
    """URL of a web server on the host that serves the images."""
    unit = "it-templates-web"
    server = ["python3", "-m", "http.server", "-d", IMAGES, "-b", "127.0.0.1", "8099"]
    lab.exec("h1", "systemd-run", "-q", "--unit", unit, "--collect", *server)
    listening = "until (</dev/tcp/127.0.0.1/8099) 2>/dev/null; do sleep 0.1; done"
    lab.exec("h1", "timeout", "60", "bash", "-c", listening)
    yield "http://127.0.0.1:8099"
    lab.exec("h1", "systemctl", "stop", unit)


@pytest.mark.quick
def test_import_from_url(lab: Lab, template: RunModule, image_server: str) -> None:
    checksum = f"sha256:{sha256(lab, f'{IMAGES}/disk.raw')}"
    wrong_checksum = f"sha256:{'0' * 64}"
    failure = template(url=f"{image_server}/disk.raw", checksum=wrong_checksum)
    assert f"has the checksum {checksum}, not {wrong_checksum}" in failure["msg"]
    assert files(lab) == []

    check_result = template(url=f"{image_server}/disk.raw", checksum=checksum, check=True)
    result = template(url=f"{image_server}/disk.raw", checksum=checksum)
    assert plan(result) == plan(check_result) == [f"import {image_server}/disk.raw as template web:1 into pool {POOL}"]
    assert plan(template(url=f"{image_server}/disk.raw")) == []
    assert plan(template(url="https://nowhere.invalid/", checksum=checksum)) == []
    assert "cannot be compared" in template(url=f"{image_server}/other.raw")["msg"]
    assert "new version" in template(url=f"{image_server}/disk.raw", checksum=wrong_checksum)["msg"]
    assert template(version="2", url=f"file://{IMAGES}/disk.qcow2")["changed"]


def test_checksum_from_signed_list(lab: Lab, template: RunModule, image_server: str) -> None:
    signed_files = {"disk.raw": DISK, "CHECKSUM": CLEARSIGNED, "SUMS": LIST, "SUMS.gpg": SIGNATURE_OF_LIST}
    for name, content in {**signed_files, "keys": PUBLIC_KEY, "SUMS.new": LIST.replace(b"b5", b"b6")}.items():
        encoded = base64.b64encode(content).decode()
        lab.exec("h1", "sh", "-c", f"mkdir -p {IMAGES}/signed && base64 -d >{IMAGES}/signed/{name}", stdin=encoded)
    options = {"url": f"{image_server}/signed/disk.raw", "checksum_keyring": f"{IMAGES}/signed/keys"}
    detached_list, clearsigned_list = f"{image_server}/signed/SUMS", f"{image_server}/signed/CHECKSUM"

    check_result = template(**options, checksum=clearsigned_list, check=True, diff=True)
    result = template(**options, checksum=clearsigned_list, diff=True)
    assert plan(result) == plan(check_result) != []
    assert result["template"]["checksum"] == f"sha256:{DIGEST}"
    assert DIGEST in str(check_result["diff"])
    assert (
        plan(template(**options, checksum=clearsigned_list)) == plan(template(**options, checksum=detached_list)) == []
    )

    lab.exec("h1", "sh", "-c", f"cd {IMAGES}/signed && mv SUMS.new SUMS && sed -i s/b5/b6/ CHECKSUM")
    for changed_list in (detached_list, clearsigned_list):
        assert "gpgv: Signature made" in template(**options, checksum=changed_list)["msg"]
        assert "new version" in template(url=options["url"], checksum=changed_list)["msg"]


def test_update_metadata(lab: Lab, template: RunModule) -> None:
    template(path=f"{IMAGES}/disk.qcow2", os="debian12")
    inode = lab.exec("h1", "stat", "-c", "%i", f"{PATH}/web+1.template.json")
    options = {"description": "for the web", "os": "", "defaults": {"vcpus": 2, "memory": "512MiB"}}
    check_result = template(**options, check=True)
    result = template(**options)
    assert plan(result) == plan(check_result)
    assert plan(template(**options)) == []
    assert {key: result["template"][key] for key in options} == options
    assert template(description="", defaults={})["template"]["defaults"] == {}
    assert plan(template(description="", defaults={})) == []
    assert lab.exec("h1", "stat", "-c", "%i", f"{PATH}/web+1.template.json") == inode


def test_defaults_for_vms(lab: Lab, run_module: RunModule, template: RunModule) -> None:
    disks = [{"size": "64MiB"}, {"name": "data", "size": "1MiB"}]
    defaults = {"vcpus": 3, "memory": "192MiB", "disks": disks, "nics": [], "cloud_init": {"timezone": "UTC"}}
    assert template(path=f"{IMAGES}/disk.qcow2", defaults=defaults)["template"]["defaults"]["vcpus"] == 3
    failure = template(defaults={"cloud_init": {"users": [{"name": "ann", "hashed_password": "$6$secret"}]}})
    assert "hashed_password" in failure["msg"]
    options = {"name": "it-templates-vm", "template": "web:1"}
    try:
        result = run_module("h1", "kvm_vm", **options, clone="full")
        facts = run_module("h1", "kvm_template_info", names=["web:1"], used_by=True)["templates"]
        assert [template_facts.get("used_by") for template_facts in facts] == [[]], facts
        assert "3 vCPU, 192MiB" in plan(result)[0]
        assert [disk["name"] for disk in result["vm"]["disks"]] == ["root", "data"]
        assert template(defaults={"vcpus": 1})["changed"]
        assert plan(run_module("h1", "kvm_vm", **options)) == []
        facts = run_module("h1", "kvm_vm_info", names=["it-templates-vm"])["vms"][0]
        assert (facts["template"], facts["vcpus"], facts["memory"]) == ("web:1", 3, "192MiB")
        _check_missing_image(lab, run_module, template)
    finally:
        run_module("h1", "kvm_vm", name="it-templates-vm", state="absent", remove_disks=True)


def _check_missing_image(lab: Lab, run_module: RunModule, template: RunModule) -> None:
    """Create a new version, delete its image, check the reported errors, and restore the image."""

    def latest() -> dict[str, Any]:
        result = run_module("h1", "kvm_template_info", names=["web:latest"], outdated_vms=True)
        facts: dict[str, Any] = result["templates"][0]
        return facts

    path = template(version="2", path=f"{IMAGES}/disk.qcow2", os="debian12")["template"]["path"]
    assert (latest()["outdated_vms"], latest()["invalid"]) == (["it-templates-vm"], {})
    lab.exec("h1", "rm", path)
    message = run_module("h1", "kvm_vm", name="it-templates-new", template="web:latest", nics=[])["msg"]
    assert f"Template 'web:2': image {path} does not exist" in message
    assert latest()["invalid"]["image"] in message
    assert f"{IMAGES}/other.raw differs from it" in template(version="2", path=f"{IMAGES}/other.raw")["msg"]
    assert template(version="2", path=f"{IMAGES}/disk.qcow2")["template"]["os"] == "debian12"
    assert latest()["invalid"] == {}


@pytest.mark.quick
def test_template_in_use_is_not_deleted(lab: Lab, run_module: RunModule, template: RunModule) -> None:
    template(path=f"{IMAGES}/disk.qcow2")
    template(path=f"{IMAGES}/disk.raw", version="10")
    template(path=f"{IMAGES}/disk.raw", version="9")
    backing = ["--backing-vol", "web+9.template.qcow2", "--backing-vol-format", "qcow2"]
    lab.exec("h1", "virsh", "vol-create-as", POOL, "overlay", "8M", "--format", "qcow2", *backing)
    names = {"names": ["web", "nix:3"], "used_by": True}
    result = run_module("h1", "kvm_template_info", **names, query="[].[version, latest, used_by, state]")
    assert result["result"] == [
        ["1", False, [], "present"],
        ["9", False, [f"{POOL}/overlay"], "present"],
        ["10", True, [], "present"],
        ["3", None, None, "absent"],
    ]

    assert f"is in use by {POOL}/overlay" in template(state="absent", version="9")["msg"]
    assert "the versions 1, 10, 9" in template(state="absent")["msg"]
    assert plan(template(state="absent", version="10", check=True)) == [f"delete template web:10 from pool {POOL}"]
    assert template(state="absent", version="10")["changed"]
    lab.exec("h1", "virsh", "vol-delete", "overlay", "--pool", POOL)
    assert template(state="absent", version="9")["changed"]
    assert template(state="absent")["changed"]
    assert plan(template(state="absent")) == []
    assert files(lab) == []


INVALID: list[tuple[dict[str, Any], str]] = [
    ({"path": f"{IMAGES}/overlay.qcow2"}, "backing file"),
    ({"path": f"{IMAGES}/external.qcow2"}, "external data file"),
    ({"path": f"{IMAGES}/cut.qcow2"}, "truncated"),
    ({"path": "/etc/passwd"}, "not a disk image"),
    ({"path": IMAGES}, "is a directory"),
    ({"path": "/nowhere"}, "No such file"),
    ({"path": f"{IMAGES}/disk.raw", "checksum": f"sha256:{'0' * 64}"}, "has the checksum"),
    ({"path": f"{IMAGES}/disk.raw", "pool": "nix"}, "Pool 'nix' does not exist"),
    ({"path": f"{IMAGES}/disk.raw", "pool": "it-asleep"}, "not active"),
    ({"path": f"{IMAGES}/disk.raw", "defaults": {"memory": "4GB"}}, "4GiB"),
    ({"src": "/nowhere"}, "control node"),
    ({"src": "/etc/passwd"}, "not a disk image"),
    ({"url": "http://127.0.0.1:9/disk.raw"}, "Connection refused"),
    ({"url": "http://nowhere.invalid/disk.raw"}, "cannot be downloaded"),
    ({"url": "file:///nowhere"}, "No such file"),
    ({}, "src, path, url, volume, vm or iso"),
]


def test_invalid_options(lab: Lab, template: RunModule) -> None:
    lab.exec("h1", "virsh", "pool-define-as", "it-asleep", "dir", "--target", f"{PATH}-asleep")
    for options, message in INVALID:
        failure = template(**options)
        assert failure["failed"], options
        assert message in failure["msg"], failure["msg"]
        assert "\n" not in failure["msg"]
        assert "exception" not in failure
    lab.exec("h1", "virsh", "pool-undefine", "it-asleep")
    assert files(lab) == []


def test_pool_without_free_space(lab: Lab, template: RunModule) -> None:
    lab.exec("h1", "mount", "-t", "tmpfs", "-o", "size=2m", "none", PATH)
    try:
        messages = {
            "disk.qcow2": f"Pool '{POOL}' has 2 MiB free, but ",
            "disk.raw": "the 2 MiB available in the pool",
        }
        for name, message in messages.items():
            assert message in template(path=f"{IMAGES}/{name}")["msg"]
            assert files(lab) == []
    finally:
        lab.exec("h1", "umount", PATH)


def test_image_in_use_without_descriptor_is_not_replaced(lab: Lab, template: RunModule) -> None:
    template(path=f"{IMAGES}/disk.qcow2")
    backing = ["--backing-vol", "web+1.template.qcow2", "--backing-vol-format", "qcow2"]
    lab.exec("h1", "virsh", "vol-create-as", POOL, "overlay", "8M", "--format", "qcow2", *backing)
    inode = lab.exec("h1", "stat", "-c", "%i", f"{PATH}/web+1.template.qcow2")
    lab.exec("h1", "rm", f"{PATH}/web+1.template.json")

    assert f"in use by {POOL}/overlay" in template(path=f"{IMAGES}/other.raw")["msg"]
    assert f"in use by {POOL}/overlay" in template(state="absent")["msg"]
    assert template(path=f"{IMAGES}/disk.qcow2")["changed"]
    assert plan(template(path=f"{IMAGES}/disk.qcow2")) == []
    assert lab.exec("h1", "stat", "-c", "%i", f"{PATH}/web+1.template.qcow2") == inode
