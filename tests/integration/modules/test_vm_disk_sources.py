# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Network disks and encrypted disks."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.support.disks import BARE, IMAGES, MIB, create_volume, devices_by_name, subset
from tests.integration.support.vms import Vm, plan


@pytest.fixture
def nbd_port(vm: Vm) -> Iterator[int]:
    """Port of the host on which qemu-nbd serves an image of 3 MiB."""
    image, pid, port = create_volume(vm, "nbd", 3 * MIB), f"/run/{vm.name}-nbd.pid", 10899
    command = ("qemu-nbd", "--fork", "--persistent", "--shared=0", "-f", "raw", "-b", "127.0.0.1", "-x", "data")
    vm.lab.exec(vm.host, *command, "-p", str(port), "--pid-file", pid, image)
    yield port
    vm.lab.exec(vm.host, "sh", "-c", f"kill $(cat {pid})")


def test_nbd_disk(vm: Vm, nbd_port: int) -> None:
    source = {"protocol": "nbd", "name": "data", "hosts": [{"name": "127.0.0.1", "port": nbd_port}]}
    result = vm.ensure_idempotent(**BARE, state="paused", disks=[{"name": "net", "source": source, "serial": "N1"}])
    assert devices_by_name(result)["net"]["source"] == source
    assert vm.domain.blockInfo("vda")[0] == 3 * MIB
    new_source = {**source, "hosts": [{"name": "localhost", "port": nbd_port}]}
    assert vm.ensure(disks=[{"name": "net", "source": new_source}])["restart_required"] == [
        f"disk net source.hosts is name 127.0.0.1, port {nbd_port} and will be name localhost, port {nbd_port}"
    ]
    assert "disk net uses nbd data, not nbd other" in vm.expect_error(
        disks=[{"source": {**source, "name": "other"}, "name": "net"}]
    )


USAGES = {"volume": "volume", "ceph": "name", "iscsi": "target"}


@pytest.fixture
def secrets(vm: Vm) -> Iterator[dict[str, Any]]:
    """libvirt secrets by usage type. Their usage contains the type."""
    secrets: dict[str, Any] = {}
    for usage_type, tag in USAGES.items():
        usage = f"<usage type='{usage_type}'><{tag}>{vm.name} {usage_type}</{tag}></usage>"
        xml = f"<secret ephemeral='no' private='yes'>{usage}</secret>"
        secrets[usage_type] = vm.lab.libvirt(vm.host).secretDefineXML(xml)
        secrets[usage_type].setValue(b"passphrase", 0)
    yield secrets
    for secret in secrets.values():
        secret.undefine()


SERVERS: list[dict[str, Any]] = [
    {
        "name": "ceph",
        "source": {
            "protocol": "rbd",
            "name": "pool/image",
            "hosts": [{"name": "mon1", "port": 6789}, {"name": "mon2", "port": 6789}],
            "username": "libvirt",
            "secret": "ceph",
        },
        "encryption": {"secret": "volume"},
    },
    {
        "name": "lun",
        "source": {
            "protocol": "iscsi",
            "name": "iqn.2013-07.com.example:disks/2",
            "hosts": [{"name": "example.org", "port": 3260}],
            "username": "u",
            "secret": "iscsi",
            "initiator": "iqn.2013-07.com.example:me",
        },
    },
    {
        "name": "web",
        "readonly": True,
        "source": {
            "protocol": "https",
            "name": "a.img",
            "query": "x=1",
            "hosts": [{"name": "example.org", "port": 443}],
        },
    },
]


def with_usage(vm: Vm, value: Any) -> Any:
    """Return options in which the usage types of secrets are replaced by the usages of the secrets for this VM."""
    if not isinstance(value, dict):
        return value
    return {key: f"{vm.name} {item}" if key == "secret" else with_usage(vm, item) for key, item in value.items()}


def test_define_disks_on_unreachable_servers(vm: Vm, secrets: dict[str, Any]) -> None:
    assert secrets.keys() == USAGES.keys()
    disks = [with_usage(vm, disk) for disk in SERVERS]
    result = vm.ensure_idempotent(**BARE, disks=disks, cdroms=[{"url": "https://example.org/d/a.iso"}])
    facts = devices_by_name(result)
    assert [subset(facts[disk["name"]], disk) for disk in disks] == disks
    assert result["vm"]["cdroms"][0]["url"] == "https://example.org/d/a.iso"
    unknown = [{**disks[0], "encryption": {"secret": "nobody's"}}, *disks[1:]]
    assert "no secret with matching usage 'nobody's'" in vm.expect_error(disks=unknown)


@pytest.mark.usefixtures("fake_cpu_time")
def test_encrypted_disk(vm: Vm, secrets: dict[str, Any]) -> None:
    secret, uuid = secrets["volume"].usageID(), secrets["volume"].UUIDString()
    disks = [{"size": "1MiB", "format": "raw", "encryption": {"secret": secret}}]
    vm.ensure(**BARE, state="paused", disks=disks)
    image = f"{IMAGES}/{vm.name}-root.raw"
    assert "file format: luks" in vm.lab.exec(vm.host, "qemu-img", "info", "-U", image)
    assert plan(vm.ensure(disks=disks)) == []
    assert vm.live.find("devices/disk/source/encryption/secret").get("usage") == secret
    assert vm.domain.blockInfo("vda")[0] == MIB
    assert vm.ensure(disks=[{"encryption": {"secret": uuid}}])["restart_required"] == [
        f"disk root encryption.secret is {secret} and will be {uuid}"
    ]
    plain_volume = create_volume(vm, "plain")
    plain_disks = [{"name": "root"}, {"name": "plain", "path": plain_volume}]
    vm.ensure(disks=plain_disks)
    assert "disk plain is not encrypted" in vm.expect_error(
        disks=[plain_disks[0], {"name": "plain", "encryption": {"secret": "x"}}]
    )
