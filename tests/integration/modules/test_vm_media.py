# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs that boot from installation media, in volumes and on a web server that can stall."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.support.lab import Lab
from tests.integration.support.media import BOOTED, create_media, serve_file
from tests.integration.support.modules import Modules
from tests.integration.support.vms import Vm, plan

SERVER, PORT = "h2", 10898
UNIT = "t-media-server"
PATH = "/var/tmp/t-media"
BARE: dict[str, Any] = {"memory": "32MiB", "vcpus": 1, "nics": []}


@pytest.fixture(scope="module")
def url(lab: Lab) -> Iterator[str]:
    """URL of a web server on another host. Its response depends on the requested path."""
    lab.exec(SERVER, "mkdir", "-p", PATH)
    create_media(lab, SERVER, PATH, [("boot.iso", "BOOT", {"boot": "bios"})])
    serve_file(lab, SERVER, UNIT, f"{PATH}/boot.iso", PORT)
    yield f"http://{SERVER}:{PORT}"
    lab.exec(SERVER, "sh", "-c", f"systemctl stop {UNIT}; rm -r {PATH}", check=False)


def wait_for_output(vm: Vm, log: str, text: str, seconds: float = 300) -> bool:
    """Return whether the serial output of a VM contains a text within `seconds`."""
    deadline = time.monotonic() + seconds
    while text not in vm.lab.exec(vm.host, "cat", log, check=False):
        if time.monotonic() > deadline:
            return False
        time.sleep(0.2)
    return True


def test_boot_from_web_server(vm: Vm, url: str) -> None:
    log = f"/var/lib/libvirt/images/{vm.name}-serial.log"
    serial = {"serials": [{"type": "file", "path": log}]}
    drive = {"url": f"{url}/distant.iso", "timeout": 20, "readahead": "64KiB"}
    result = vm.ensure_idempotent(
        **BARE, **serial, disks=[{"size": "1MiB"}], cdroms=[drive], state="paused", boot={"order": ["hd", "cdrom"]}
    )
    assert {key: result["vm"]["cdroms"][0][key] for key in drive} == drive
    assert plan(vm.ensure(state="running")) == ["resume"]
    assert wait_for_output(vm, log, BOOTED)

    # If a server stalls, QEMU and the guest wait until the timeout.
    assert vm.ensure_idempotent(cdroms=[{"timeout": 2}])["restart_required"] == [
        "CD-ROM drive cdrom timeout is 20 and will be 2"
    ]
    vm.ensure(state="stopped", force=True, timeout=1)
    vm.ensure_idempotent(cdroms=[{"url": f"{url}/stall.iso"}])
    error = vm.expect_error(state="running")
    assert "start" in error
    timeout = re.search(r"Operation timed out after (\d+)", error)
    assert timeout, error
    assert 2000 <= int(timeout[1]) < 20_000, "QEMU did not use the new timeout"
    assert not vm.domain.isActive()


@pytest.mark.parametrize("name", ["my café.iso", "my%20caf%C3%A9.iso"])
def test_url_with_a_space(vm: Vm, run_module: Modules, url: str, name: str) -> None:
    assert run_module(vm.host, "kvm_media_info", urls=[f"{url}/{name}"])["media"][0]["volume_id"] == "BOOT"
    vm.ensure_idempotent(**BARE, cdroms=[{"url": f"{url}/{name}"}], state="paused")


def test_template_from_medium(vm: Vm, run_module: Modules, url: str) -> None:
    name, images = f"{vm.name}-inst", "/var/lib/libvirt/images"
    iso, log = f"{vm.name}-alpine.iso", f"{images}/{vm.name}-serial.log"
    work_dir = vm.lab.exec(vm.host, "mktemp", "-d").strip()
    create_media(vm.lab, vm.host, work_dir, [(iso, "alpine-std 3.16.2 x86_64", {"boot": "both"})])
    vm.lab.exec(vm.host, "sh", "-c", f"mv {work_dir}/{iso} {images}/{iso}; rm -r {work_dir}")

    def template(check: bool = False, **options: Any) -> dict[str, Any]:
        return run_module(vm.host, "kvm_template", check=check, **{"name": name, **options})

    check_result = template(check=True, iso=iso)
    result = template(iso=iso)
    assert plan(result) == plan(check_result) == [f"import medium {iso} as template {name}:1 into pool default"]
    expected = {"iso": f"default/{iso}", "os": "alpinelinux3.16"}
    assert {key: result["template"][key] for key in expected} == expected
    assert {key: check_result["template"][key] for key in expected} == expected
    assert plan(template(iso=iso)) == plan(template(iso=f"default/{iso}")) == []
    assert "was not created from medium" in template(iso=f"{url}/boot.iso")["msg"]
    assert "is not an ISO 9660 image" in template(version="2", iso="/etc/hostname")["msg"]
    assert "did not send" in template(version="2", iso=f"{url}/stall.iso", timeout=2)["msg"]

    serial = {"serials": [{"type": "file", "path": log}]}
    facts = vm.ensure_idempotent(**BARE, **serial, template=name, disks=[{"size": "1MiB"}], state="running")["vm"]
    assert (facts["template"], facts["boot"]["order"]) == (f"{name}:1", ["hd", "cdrom"])
    assert facts["cdroms"][0]["path"] == f"{images}/{iso}"
    assert wait_for_output(vm, log, BOOTED)
    assert "backing" not in vm.lab.exec(vm.host, "qemu-img", "info", "-U", f"{images}/{vm.name}-root.qcow2")

    failure = run_module(vm.host, "kvm_volume", name=iso, pool="default", state="absent")
    assert f"template {name}:1" in failure["msg"]
    assert vm.name in failure["msg"]
    vm.lab.exec(vm.host, "rm", f"{images}/{iso}")
    (template_facts,) = run_module(vm.host, "kvm_template_info", names=[name])["templates"]
    message = (
        f"Template '{name}:1': its medium default/{iso} does not exist; restore the medium, or delete the template."
    )
    assert template_facts["invalid"] == {"iso": message}
    vm_failure = run_module(vm.host, "kvm_vm", **BARE, name=f"{vm.name}b", template=name)
    assert (vm_failure["failed"], vm_failure["msg"]) == (True, f"VM '{vm.name}b': {message}")
    assert plan(template(state="absent")) == [f"delete template {name}:1 from pool default"]


@pytest.mark.quick
def test_media_info_for_urls(vm: Vm, url: str, run_module: Modules) -> None:
    urls = [f"{url}/boot.iso", f"http://{SERVER}:9/none"]
    info, unreachable = run_module(vm.host, "kvm_media_info", urls=urls)["media"]
    assert (info["volume_id"], info["boot"], info["url"], "invalid" in info) == (
        "BOOT",
        ["bios"],
        urls[0],
        False,
    )
    stalling = run_module(vm.host, "kvm_media_info", urls=[f"{url}/stall.iso", f"{url}/slow.iso"], timeout=2)
    for medium in stalling["media"]:
        assert medium["invalid"].startswith(f"The server of {medium['url']} did not send ")
    assert "Connection refused" in unreachable["invalid"]
