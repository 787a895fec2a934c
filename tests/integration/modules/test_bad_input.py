# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Invalid or dangerous options: one error message that names the object, and no changes."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import TEMPLATE, TINY, assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules

P = "t-bad_input-"
NEW, EXISTING, OTHER = f"{P}new", f"{P}mine", f"{P}other"
MAC = "52:54:00:aa:00:10"
# An address that is in use, and a free one, in network default.
IP, FREE = "192.168.101.77/24", "192.168.101.78/24"
SMALL, INACTIVE = f"{P}small", f"{P}cold"
MOUNT = f"/var/lib/{SMALL}"
# Image of the template, which exists on the host.
IMAGE = f"/var/lib/libvirt/images/{TEMPLATE}+1.template.qcow2"
SHA = "sha256:" + "0" * 64
# An image that is not used by a VM.
POOL = "/var/lib/libvirt/images"
UNUSED = f"{POOL}/{P}stray-root.qcow2"
SHARED_DISK = [{"name": "d", "path": UNUSED, "format": "qcow2"}]


@pytest.fixture(scope="module")
def host(lab: Lab, run_module: Modules, prepared_host: str) -> Iterator[str]:
    """A host with two VMs, an almost full pool, an inactive pool, and an unused volume."""
    remove_all(lab.libvirt(prepared_host), P)
    lab.exec(prepared_host, "umount", MOUNT, check=False)
    lab.exec(prepared_host, "mkdir", "-p", MOUNT)
    lab.exec(prepared_host, "mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", MOUNT)
    assert_success(run_module(prepared_host, "kvm_pool", name=SMALL, target=MOUNT))
    lab.libvirt(prepared_host).storagePoolDefineXML(
        f"<pool type='dir'><name>{INACTIVE}</name><target><path>/tmp</path></target></pool>"
    )
    lab.exec(prepared_host, "qemu-img", "create", "-q", "-f", "qcow2", UNUSED, "1M")
    members = [{"name": EXISTING}, {"name": OTHER, "nics": [{"network": "default", "mac": MAC, "ip": [IP]}]}]
    disks = [{"size": "10MiB"}, {"name": "data", "size": "2MiB"}]
    assert_success(
        run_module(prepared_host, "kvm_fleet", vms=members, defaults={"memory": "32MiB", "nics": [], "disks": disks})
    )
    yield prepared_host
    remove_all(lab.libvirt(prepared_host), P)
    lab.exec(prepared_host, "umount", MOUNT)
    lab.exec(prepared_host, "rmdir", MOUNT)


def vm_case(message: str, /, **options: Any) -> Any:
    """Return a case for kvm_vm: part of the expected message, and the options."""
    return pytest.param("kvm_vm", {"name": NEW, **options}, message, id=message[:60])


def disk_case(message: str, /, *disks: dict[str, Any], **options: Any) -> Any:
    """Return a case for the disks of kvm_vm."""
    return vm_case(message, **{"nics": [], "disks": list(disks), **options})


def nic_case(message: str, /, *nics: dict[str, Any], **options: Any) -> Any:
    """Return a case for the NICs of kvm_vm."""
    return vm_case(message, **{"nics": list(nics), **options})


def fleet_case(message: str, /, *vms: dict[str, Any], **options: Any) -> Any:
    """Return a case for kvm_fleet."""
    return pytest.param("kvm_fleet", {"vms": list(vms), **options}, message, id=f"fleet-{message[:50]}")


def template_case(message: str, /, **options: Any) -> Any:
    """Return a case for kvm_template."""
    return pytest.param(
        "kvm_template", {"name": f"{P}tpl", "version": "1", **options}, message, id=f"template-{message[:50]}"
    )


CASES: list[Any] = [
    vm_case("Template 'nothing' does not exist", template="nothing"),
    vm_case(f"{TEMPLATE}:9", template=f"{TEMPLATE}:9"),
    vm_case("Pool 'nowhere' does not exist", template=TEMPLATE, pool="nowhere"),
    vm_case(f"Pool '{INACTIVE}' is not active", template=TEMPLATE, pool=INACTIVE),
    vm_case(f"pool '{SMALL}' has ", template=TEMPLATE, clone="full", pool=SMALL),
    vm_case("VM name '' cannot be used", name=""),
    vm_case("VM name 'a/b' cannot be used", name="a/b"),
    vm_case("VM name '../x' cannot be used", name="../x"),
    vm_case("VM name '.hidden' cannot be used", name=".hidden"),
    vm_case("VM name ' lead' cannot be used", name=" lead"),
    vm_case("VM name 'trail ' cannot be used", name="trail "),
    vm_case(r"VM name 'two\nlines' cannot be used", name="two\nlines"),
    vm_case(r"VM name 'tab\there' cannot be used", name="tab\there"),
    vm_case("VM name 'xxxxx", name="x" * 201),
    vm_case("memory '4GB' has no binary unit; write 4GiB if you mean that", memory="4GB"),
    vm_case("memory '4 giga' has no binary unit", memory="4 giga"),
    vm_case("memory 'four' is not a size", memory="four"),
    vm_case("memory '-1' is not a size", memory="-1"),
    vm_case("memory '0' is out of range", memory="0"),
    vm_case("memory '999999TiB' is out of range", memory="999999TiB"),
    vm_case("memory '1KiB' is out of range", memory="1KiB"),
    vm_case("vcpus 0 is out of range; choose 1 to 4096", vcpus=0),
    vm_case("vcpus -2 is out of range", vcpus=-2),
    vm_case("vcpus 5000 is out of range", vcpus=5000),
    vm_case("timeout 0 is out of range", timeout=0),
    vm_case("title contains the character U+0007, which is not allowed in XML", title="ding\x07"),
    vm_case("description contains the character U+001B", description="\x1b[31mred"),
    vm_case("tags contains the character U+0000", tags=["ok", "nul\x00"]),
    vm_case("project contains the character U+FFFF", project="\uffff"),
    vm_case("is stopped and has no memory to save", name=EXISTING, state="saved"),
    vm_case("'qemu+unix:///system?socket=/nowhere' is unreachable", uri="qemu+unix:///system?socket=/nowhere"),
    vm_case("'qemu+tcp://127.0.0.1:1/system' is unreachable", uri="qemu+tcp://127.0.0.1:1/system"),
    vm_case("'nonsense' is unreachable", uri="nonsense"),
    disk_case("is smaller than template", {"size": "10MiB"}, template=TEMPLATE),
    disk_case("disk root: 'size' is required", {}),
    disk_case("disks, entry 2: name is required", {"size": "1MiB"}, {"size": "1MiB"}),
    disk_case("disks: duplicate name 'data'", {"size": "1MiB"}, *[{"name": "data", "size": "1MiB"}] * 2),
    disk_case("disks: invalid name 'a/b'", {"name": "a/b", "size": "1MiB"}),
    disk_case("size of disk root '10GB' has no binary unit", {"size": "10GB"}),
    disk_case("disk root may use up to 900TiB, but pool 'default' has ", {"size": "900TiB"}),
    disk_case("disk root may use up to ", {"size": "900TiB"}, name=EXISTING),
    vm_case("memory 500GiB exceeds the memory of the host", memory="500GiB", state="running", disks=[]),
    vm_case(f"VM '{NEW}' does not exist, and a new VM needs a boot device", state="running"),
    disk_case("Pool 'nowhere' does not exist", {"size": "1MiB", "pool": "nowhere"}),
    disk_case("volume 'none.qcow2' does not exist in pool 'default'", {"volume": "none.qcow2", "pool": "default"}),
    disk_case(f"is already used by {OTHER}", {"volume": f"{OTHER}-data.qcow2", "pool": "default"}),
    disk_case(f"is already used by {OTHER}", {"path": f"/proc/self/root{POOL}/{OTHER}-data.qcow2", "format": "qcow2"}),
    disk_case(
        "disks d and e have the same image", *({"name": name, "path": UNUSED, "format": "qcow2"} for name in "de")
    ),
    fleet_case(
        f"{UNUSED} of disk d is already used by {NEW}",
        *({"name": name, "nics": [], "disks": SHARED_DISK} for name in (NEW, INACTIVE)),
    ),
    disk_case("remove size, or volume", {"volume": f"{OTHER}-data.qcow2", "pool": "default", "size": "1MiB"}),
    disk_case("pool is required for the existing volume", {"volume": f"{OTHER}-data.qcow2"}),
    disk_case(f"volume '{P}stray-root.qcow2' already exists in pool 'default'", {"size": "1MiB"}, name=f"{P}stray"),
    disk_case("to 5MiB, because this would destroy data", {"size": "5MiB"}, name=EXISTING),
    disk_case(f"disk root has pool default, not {SMALL}", {"pool": SMALL}, name=EXISTING),
    disk_case("disk root has format qcow2, not raw", {"format": "raw"}, name=EXISTING),
    disk_case("serial contains the character U+0001", {"size": "1MiB", "serial": "\x01"}),
    nic_case("Network 'nowhere' does not exist", {"network": "nowhere"}),
    nic_case(
        "nics, entry 1: network, bridge, and direct are mutually exclusive",
        {"network": "default", "bridge": "br0"},
    ),
    nic_case(
        "nics, entry 2 does not identify a NIC; set 'network', 'bridge', 'direct'",
        {"network": "default"},
        {"model": "virtio"},
    ),
    nic_case("mac '52:54:00' is not a MAC address", {"network": "default", "mac": "52:54:00"}),
    nic_case("is a multicast address", {"network": "default", "mac": "01:00:5e:00:00:01"}),
    nic_case(f"MAC address {MAC} is already used by VM '{OTHER}'", {"network": "default", "mac": MAC.upper()}),
    nic_case("nics: duplicate name 'default'", {"network": "default"}, {"network": "default"}),
    nic_case(
        f"MAC address '{MAC[:-2]}99' is set more than once",
        *[{"network": "default", "name": n, "mac": f"{MAC[:-2]}99"} for n in "ab"],
    ),
    nic_case("Network 'nowhere' does not exist", {"name": "default", "network": "nowhere"}, name=OTHER),
    nic_case(f"MAC address {MAC} is already used by VM '{OTHER}'", {"network": "default", "mac": MAC}, name=EXISTING),
    fleet_case(f"VM name '{NEW}' is set more than once in the list", {"name": NEW}, {"name": NEW}),
    fleet_case(
        f"MAC address '{MAC[:-2]}98' is set more than once",
        *[{"name": NEW + n, "nics": [{"network": "default", "mac": f"{MAC[:-2]}98"}]} for n in "ab"],
    ),
    nic_case(f"ip {IP[:-3]} is already used by VM '{OTHER}'", {"network": "default", "ip": [IP]}),
    nic_case(f"ip {IP[:-3]} is already used by VM '{OTHER}'", {"network": "default", "ip": [IP]}, name=EXISTING),
    nic_case("is the address of the host in network 'default'", {"network": "default", "ip": ["192.168.101.1/24"]}),
    fleet_case(
        f"VM '{NEW}b': ip {FREE[:-3]} is already used by VM '{NEW}a'",
        *[{"name": NEW + n, "nics": [{"network": "default", "ip": [FREE]}]} for n in "ab"],
    ),
    fleet_case("VM name '' cannot be used", {"name": ""}),
    fleet_case("parallel 0 is out of range", {"name": NEW}, parallel=0),
    fleet_case("memory '4GB' has no binary unit", {"name": NEW}, defaults={"memory": "4GB"}),
    template_case("checksum", path=IMAGE, checksum=SHA),
    template_case("checksum", src=TINY, checksum=SHA),
    template_case("checksum", src=TINY, checksum="md5:123"),
    template_case("/no/such/image", path="/no/such/image"),
    template_case("'nowhere' does not exist", src=TINY, pool="nowhere"),
    template_case("is not valid", src=TINY, name="a/b"),
    vm_case("unknown option 'colour'; ansible-doc lists the options.", colour="red"),
    vm_case("state 'runing' is not supported; did you mean 'running'?", state="runing"),
    vm_case("vcpus 'two' is not a whole number; use a value such as 4.", vcpus="two"),
    vm_case("vcpus is not a whole number", vcpus=[1]),
    vm_case("disks, entry 1 'vda' is not a dictionary", disks="vda"),
    vm_case("cloud_init 'yes' is not a dictionary", cloud_init="yes"),
    vm_case("timeout 'soon' is not a whole number", timeout="soon"),
    vm_case("autostart 'perhaps' is not a boolean; write true or false.", autostart="perhaps"),
    vm_case("title is not text; put it in quotes.", title={"a": "b"}),
    disk_case("disks, entry 1: bus 'floppy' is not supported; choose", {"size": "1MiB", "bus": "floppy"}),
    nic_case("nics, entry 1: model 'ne2k' is not supported; ", {"network": "default", "model": "ne2k"}),
    disk_case("disks 'a': unknown option 'siz'; did you mean 'size'?", {"name": "a", "siz": "1MiB"}),
    fleet_case(f"vms '{NEW}': unknown option 'colour'; ", {"name": NEW, "colour": "red"}),
]
# Ansible itself creates these messages from the argument specs.
REJECTED_BY_ANSIBLE: list[Any] = [
    fleet_case("name", {"memory": "32MiB"}),
    fleet_case("fleet", {"name": NEW}, purge=True),
]


def expect_error(lab: Lab, modules: Modules, host: str, module: str, options: dict[str, Any]) -> str:
    """Run a module that must fail without any change, and return its error message."""
    before = lab.dump(host)
    result = modules(host, module, **options)
    assert result["failed"], result
    assert not result["changed"]
    assert "exception" not in result, result["exception"]
    assert "Traceback" not in str(result)
    assert lab.dump(host) == before
    return str(result["msg"])


@pytest.mark.parametrize(("module", "options", "message"), CASES)
def test_invalid_options(
    lab: Lab, run_module: Modules, host: str, module: str, options: dict[str, Any], message: str
) -> None:
    error = expect_error(lab, run_module, host, module, options)
    assert message in error
    assert "\n" not in error
    assert error[-1] in ".?"
    assert "defect" not in error


@pytest.mark.parametrize(("module", "options", "message"), REJECTED_BY_ANSIBLE)
def test_options_rejected_by_ansible(
    lab: Lab, run_module: Modules, host: str, module: str, options: dict[str, Any], message: str
) -> None:
    error = expect_error(lab, run_module, host, module, options)
    assert message in error
    assert "\n" not in error
