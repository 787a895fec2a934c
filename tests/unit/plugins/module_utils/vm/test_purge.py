# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs that a purge deletes, and its limits, with the test driver of libvirt."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import libvirt
import pytest
from ansible.module_utils.testing import patch_module_args
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import NAMESPACE
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.domain_status import DomainStatus
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle import purge
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.purge import check_moved, specs_to_purge
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import fleet_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import VmSpec
from ansible_collections.kvmops.datacenter.plugins.modules import kvm_fleet

from tests.unit.plugins.module_utils.domain_xml.corpus.driver import connection
from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject, failure

VM = (
    "<domain type='test'><name>{}</name><metadata><k:vm xmlns:k='{}'><k:fleet>{}</k:fleet></k:vm></metadata>"
    "<memory>65536</memory><os><type>hvm</type></os></domain>"
)
DEFAULTS = {"fleet": "web", "vms": [], "purge": True, "purge_all": False, "purge_limit": 50, "listed_elsewhere": []}


@pytest.fixture
def host() -> Iterator[Hypervisor]:
    """Return a host with four VMs of the fleet `web`, and one VM of each of two other fleets."""
    fleets = {"a": "web", "b": "web", "c": "web", "d": "web", "x": "db", "y": "kvm_hosts"}
    domains = [connection().defineXML(VM.format(name, NAMESPACE, fleet)) for name, fleet in fleets.items()]
    yield Hypervisor(connection(), "test:///")
    for domain in domains:
        domain.undefine()


def vms_to_purge(host: Hypervisor, listed: str, **params: Any) -> str:
    """Return the names of the VMs that a purge deletes."""
    vms = [{"name": name} for name in listed]
    specs = specs_to_purge(host, {**DEFAULTS, "defaults": {"remove_disks": True}, "vms": vms, **params})
    assert {(spec.state, spec.remove_disks) for spec in specs} <= {("absent", True)}
    return "".join(spec.name for spec in specs)


PURGED: list[tuple[str, dict[str, Any], str]] = [
    ("abcd", {}, ""),
    ("abc", {}, "d"),
    ("ab", {}, "cd"),
    ("a", {"purge": False}, ""),
    ("", {"purge": False}, ""),
    ("a", {"listed_elsewhere": ["b", "c", "d"]}, ""),
    ("", {"listed_elsewhere": ["a", "b", "c"]}, "d"),
    ("a", {"purge_limit": 75}, "bcd"),
    ("a", {"purge_all": True}, "bcd"),
    ("", {"purge_all": True}, "abcd"),
    ("new", {"purge_all": True, "purge_limit": 0}, "abcd"),
    # A single VM can always be deleted, unless it is the last one.
    ("abc", {"purge_limit": 0}, "d"),
    ("", {"fleet": "db", "purge_all": True}, "x"),
    ("", {"fleet": "unknown"}, ""),
]


@pytest.mark.parametrize(("listed", "params", "expected"), PURGED)
def test_purge_unlisted_members_of_the_fleet(
    host: Hypervisor, listed: str, params: dict[str, Any], expected: str
) -> None:
    assert vms_to_purge(host, listed, **params) == expected


ALL_VMS = "would delete all of its VMs on this host ({}); list the VMs to keep, or set purge_all to true."
TOO_MANY = "would delete {} VMs on this host ({}), more than {} %; list the VMs to keep, or increase purge_limit."
INVALID: list[tuple[str, dict[str, Any], str]] = [
    ("", {}, ALL_VMS.format("a, b, c, d")),
    ("", {"purge_limit": 100}, ALL_VMS.format("a, b, c, d")),
    # A list without members of the fleet counts as empty.
    ("new", {"purge_limit": 100, "listed_elsewhere": ["other"]}, ALL_VMS.format("a, b, c, d")),
    ("", {"fleet": "db"}, ALL_VMS.format("x")),
    ("a", {}, TOO_MANY.format("3 of its 4", "b, c, d", 50)),
    ("ab", {"purge_limit": 49}, TOO_MANY.format("2 of its 4", "c, d", 49)),
]


@pytest.mark.parametrize(("listed", "params", "message"), INVALID)
def test_purge_limits(host: Hypervisor, listed: str, params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as error:
        vms_to_purge(host, listed, **params)
    assert str(error.value) == f"Fleet '{params.get('fleet', 'web')}': purge {message}"


def test_check_moved(host: Hypervisor) -> None:
    specs = [VmSpec("a"), VmSpec("new"), VmSpec("old", "absent")]
    check_moved(host, specs, ["a", "b", "old", "unlisted"])
    with pytest.raises(ValidationError, match=r"^VM 'e', 'f' no longer exists on this host, and"):
        check_moved(host, [*specs, VmSpec("e"), VmSpec("f")], ["a", "e", "f"])


def test_purge_requires_a_fleet(capsys: pytest.CaptureFixture[str]) -> None:
    """VMs without a fleet belong to other users."""
    options = {"uri": "test:///default", "vms": [], "purge": True, "_ansible_check_mode": True}
    with patch_module_args(options), pytest.raises(SystemExit):
        kvm_fleet.main()
    assert "all of the following are missing: fleet" in json.loads(capsys.readouterr().out)["msg"]


def test_vm_is_deleted_during_the_purge(monkeypatch: pytest.MonkeyPatch) -> None:
    """The VM is deleted after its status was read, and before its metadata is read."""
    vm = FakeLibvirtObject(name="deleted", XMLDesc=failure(libvirt.VIR_ERR_NO_DOMAIN))
    monkeypatch.setattr(
        purge, "all_statuses", lambda _connection: {"deleted": DomainStatus(vm, "stopped", True, False)}
    )
    assert vms_to_purge(Hypervisor(connection(), "test:///"), "") == ""


def test_defaults_do_not_delete_anything() -> None:
    options = fleet_options()
    assert {name: options[name]["default"] for name in DEFAULTS if "default" in options[name]} == {
        "purge": False,
        "purge_all": False,
        "purge_limit": 50,
        "listed_elsewhere": [],
    }
    assert not any(options[option]["options"]["remove_disks"].get("default") for option in ("vms", "defaults"))
