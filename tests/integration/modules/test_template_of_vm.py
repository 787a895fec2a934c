# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A template from the disk of a VM: the image is copied, flattened, and sealed, and the disk is not changed."""

from __future__ import annotations

import pytest

from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.guests import run_in_guest
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.templates import MIB, RunModule, images, plan, sha256, template
from tests.integration.support.vms import Vm

__all__ = ["images", "template"]

# The tiny guest creates the first two files at its first boot.
EMPTIED = "/etc/machine-id"
HOST_KEY = "/etc/dropbear/dropbear_ed25519_host_key"
DELETED = (
    "/etc/ssh/ssh_host_rsa_key",
    "/etc/ssh/ssh_host_rsa_key.pub",
    "/etc/netplan/50-cloud-init.yaml",
    "/etc/udev/rules.d/70-persistent-net.rules",
    "/var/lib/dbus/machine-id",
    "/var/lib/dhcp/dhclient.eth0.leases",
    "/var/lib/NetworkManager/secret_key",
    "/var/lib/systemd/random-seed",
    "/var/lib/cloud/instances/i-1/obj.pkl",
    "/var/lib/cloud/sem/once",
)
KEPT = ("/etc/ssh/sshd_config", "/etc/netplan/10-mine.yaml", "/var/lib/cloud/scripts/per-boot/mine")
# Prints how often the image contains the secret, and the size of each file. The root file system is the last one.
INSPECT = """
set -e
image=$(mktemp -p /var/tmp)
qemu-img convert -O raw "$0" $image
grep -a -c PRIVATE-KEY $image || true
start=$(partx -g -r -o START $image | tail -1)
for file; do
    size=$(debugfs -R "stat $file" "$image?offset=$((start * 512))" 2>/dev/null | sed -n 's/^User:.*Size: //p')
    echo ${size:--1}
done
rm $image
"""


@pytest.fixture
def vm(lab: Lab, run_module: Modules, prepared_host: str, name_prefix: str) -> Vm:
    return Vm(lab, run_module, prepared_host, f"{name_prefix}web01")


def inspect_image(vm: Vm, image: str) -> tuple[bool, dict[str, int]]:
    """Return whether any block of an image contains the secret, and the sizes of the known files that exist."""
    files = (EMPTIED, HOST_KEY, *DELETED, *KEPT)
    secrets, *sizes = map(int, vm.lab.exec(vm.host, "sh", "-c", INSPECT, image, *files).split())
    return bool(secrets), {file: size for file, size in zip(files, sizes, strict=True) if size >= 0}


def write_files(vm: Vm, files: tuple[str, ...], line: str) -> None:
    script = f"for file in {' '.join(files)}; do mkdir -p ${{file%/*}}; yes {line} | head -c 9000 > $file; done; sync"
    run_in_guest(vm, script)


def test_template_from_vm(lab: Lab, vm: Vm, template: RunModule) -> None:
    vm.ensure(template=TEMPLATE, vcpus=2, state="running", wait_for="agent", timeout=120)
    assert "is running, but must be stopped" in template(vm=vm.name)["msg"]
    write_files(vm, DELETED, "PRIVATE-KEY")
    write_files(vm, KEPT, "setting")
    vm.ensure(state="stopped", force=True)
    disk = f"/var/lib/libvirt/images/{vm.name}-root.qcow2"
    before = sha256(lab, disk)

    check_result = template(vm=vm.name, check=True)
    result = template(vm=vm.name, timeout=1200)
    assert plan(result) == plan(check_result)
    assert f"import VM {vm.name}, sealed, as template web:1" in plan(result)[0]
    assert (result["template"]["defaults"]["vcpus"], result["template"]["defaults"]["memory"]) == (2, "128MiB")
    assert "mac" not in result["template"]["defaults"]["nics"][0]
    assert result["template"]["capacity"] == 96 * MIB
    assert plan(template(vm=vm.name)) == []

    assert inspect_image(vm, result["template"]["path"]) == (False, {EMPTIED: 0, **dict.fromkeys(KEPT, 9000)})
    has_secret, sizes = inspect_image(vm, disk)
    assert (has_secret, sizes[EMPTIED], set(sizes)) == (True, 33, {EMPTIED, HOST_KEY, *DELETED, *KEPT})
    assert sha256(lab, disk) == before
    clone = assert_success(vm.modules(vm.host, "kvm_vm", name=f"{vm.name}-clone", template="web:1", check=True))
    assert "2 vCPU, 128MiB" in clone["plan"][0]["summary"]

    # Import the disk as a volume, without sealing it.
    volume = {"pool": "default", "name": f"{vm.name}-root.qcow2"}
    assert template(version="2", volume=volume)["changed"]
    assert plan(template(version="2", volume=volume)) == []
    assert template(version="2")["template"]["defaults"] == {}


def test_a_disk_without_a_system_is_not_sealed(vm: Vm, template: RunModule) -> None:
    vm.ensure(memory="32MiB", disks=[{"name": "root", "size": "8MiB"}], state="stopped")
    result = template(vm=vm.name, timeout=1200)
    assert "no operating systems were found" in result["msg"]
    assert template(vm=vm.name, seal=False)["changed"]
