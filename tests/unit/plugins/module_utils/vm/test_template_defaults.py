# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Default options in templates. They only apply when a VM is created, to options that the VM does not set."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.argument_spec import template_arguments
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.disk import source_of
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import read_metadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.library import Template
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import DefineVm, WriteSeed
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.option_schema import template_documentation
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.vm.fake_context import TINY, FakePlanContext, make_plan, summaries, volume

DEFAULTS = {
    "vcpus": 3,
    "memory": "3GiB",
    "firmware": "efi",
    "pool": "fast",
    "disks": [{"name": "root", "size": "5GiB"}, {"name": "data", "size": "1GiB", "pool": "default"}],
    "nics": [{"network": "lan"}],
    "graphics": [{"type": "spice"}],
    "videos": [{"model": "virtio"}],
    "watchdog": {"model": "i6300esb", "action": "reset"},
    "tpm": {"model": "tpm-crb"},
    "cloud_init": {"packages": ["nginx"], "timezone": "Europe/Berlin"},
}


def template(**defaults: Any) -> Template:
    return replace(TINY, name="cutter", defaults=defaults)


def new_vm(defaults: Mapping[str, Any], **params: Any) -> tuple[Any, list[str], dict[str, str]]:
    """Return the domain XML of a new VM, the paths of its volumes, and the files of its seed."""
    plan = make_plan(None, FakePlanContext(templates=(template(**defaults),)), template="cutter", **params)
    seeds = [change for change in plan.changes if isinstance(change, WriteSeed)]
    tree = parse_xml([change.xml for change in plan.changes if isinstance(change, DefineVm)][-1])
    volumes = list(map(source_of, tree.iterfind("devices/disk")))
    return tree, volumes, dict(seeds[0].files) if seeds else {}


def test_new_vm_with_defaults() -> None:
    tree, volumes, files = new_vm(DEFAULTS)
    assert (tree.findtext("vcpu"), tree.findtext("memory")) == ("3", str(3 * 1024 * 1024))
    assert tree.find("os").get("firmware") == "efi"
    assert volumes == ["/fast/web01-root.qcow2", "/pool/web01-data.qcow2", "/fast/web01-seed.iso"]
    assert [node.get("network") for node in tree.iterfind("devices/interface/source")] == ["lan"]
    assert [node.get("type") for node in tree.iterfind("devices/graphics")] == ["spice"]
    assert tree.find("devices/video/model").get("type") == "virtio"
    assert tree.find("devices/watchdog").get("action") == "reset"
    assert tree.find("devices/tpm").get("model") == "tpm-crb"
    assert "nginx" in files["user-data"]
    assert "Europe/Berlin" in files["user-data"]


def test_options_of_the_vm_replace_defaults() -> None:
    params = {
        "vcpus": 1,
        "pool": "default",
        "disks": [{"name": "root", "size": "7GiB"}],
        "nics": [],
        "cloud_init": {"packages": ["postgresql"]},
        "watchdog": {"enabled": False},
    }
    tree, volumes, files = new_vm(DEFAULTS, **params)
    assert (tree.findtext("vcpu"), tree.findtext("memory")) == ("1", str(3 * 1024 * 1024))
    assert volumes == ["/pool/web01-root.qcow2", "/pool/web01-seed.iso"]
    assert tree.find("devices/interface") is None
    assert tree.find("devices/watchdog") is None
    assert "postgresql" in files["user-data"]
    assert "nginx" not in files["user-data"]
    assert "Berlin" not in files["user-data"]


def test_ignition_replaces_default_cloud_init() -> None:
    _tree, volumes, files = new_vm(DEFAULTS, ignition={"ignition": {"version": "3.4.0"}})
    assert files == {}
    assert "/fast/web01-seed.iso" not in volumes


def test_custom_xml_can_change_defaults() -> None:
    nics = {"nics": [{"network": "lan"}]}
    extra_xml = [{"xpath": "//interface/source", "attribute": "network", "value": "default", "state": "present"}]
    assert new_vm(nics, extra_xml=extra_xml)[0].find("devices/interface/source").get("network") == "default"
    with pytest.raises(ValidationError, match="reverts another option"):
        new_vm({}, extra_xml=extra_xml, **nics)


VM_PARAMS: list[dict[str, Any]] = [
    {},
    {"vcpus": 2},
    {"nics": [{"network": "lan", "ip": ["192.0.2.7/24"]}]},
    {"cloud_init": {"packages": ["postgresql"]}, "nics": [{"network": "lan", "ip": ["192.0.2.7/24"]}]},
]


@pytest.mark.parametrize("after", [DEFAULTS, {}, {"vcpus": 9, "cloud_init": {"packages": ["vim"]}}, {"new": "option"}])
@pytest.mark.parametrize("params", VM_PARAMS)
def test_existing_vms_ignore_changed_defaults(params: dict[str, Any], after: dict[str, Any]) -> None:
    """This includes seeds with addresses of the VM and packages of the template."""
    tree, volumes, files = new_vm(DEFAULTS, **params)
    existing = tuple(volume(path.rpartition("/")[2], pool="fast" if "/fast" in path else "default") for path in volumes)
    seeds = {path: files for path in volumes if path.endswith(".iso")}
    context = FakePlanContext(templates=(template(**after),), volumes=existing, contents=seeds)
    assert summaries(make_plan(VmState("web01", tree), context, template="cutter", **params)) == []


def test_new_seed_keeps_the_defaults_at_creation() -> None:
    def nics(address: str) -> dict[str, Any]:
        return {"nics": [{"network": "lan", "ip": [address]}]}

    tree, volumes, files = new_vm(DEFAULTS, **nics("192.0.2.7/24"))
    existing = tuple(volume(path.rpartition("/")[2], pool="fast" if "/fast" in path else "default") for path in volumes)
    context = FakePlanContext(templates=(template(cloud_init={"packages": ["vim"]}),), volumes=existing)
    plan = make_plan(VmState("web01", tree), context, template="cutter", **nics("192.0.2.8/24"))
    (seed,) = [change for change in plan.changes if isinstance(change, WriteSeed)]
    assert seed.files["user-data"] == files["user-data"]
    assert "192.0.2.8" in seed.files["network-config"]


def test_only_default_cloud_init_is_stored() -> None:
    assert "cloud_init" not in read_metadata(new_vm(DEFAULTS, cloud_init={"packages": ["postgresql"]})[0])
    assert "nginx" in read_metadata(new_vm(DEFAULTS)[0])["cloud_init"]


@pytest.mark.parametrize(
    ("defaults", "name"),
    [
        ({"color": "red"}, "color"),
        ({"nics": [{"color": 1}]}, "color"),
        ({"vcpus": 0}, "vcpus"),
        ({"nics": 3}, "nics"),
    ],
)
def test_invalid_defaults(defaults: dict[str, Any], name: str) -> None:
    with pytest.raises(
        ValidationError, match=r"^VM 'web01' cannot be created from template cutter:1: its defaults"
    ) as error:
        new_vm(defaults)
    assert name in str(error.value)
    assert "\n" not in str(error.value)


def options(entries: Mapping[str, Any], prefix: str = "") -> Iterator[tuple[str, Mapping[str, Any]]]:
    for name, entry in entries.items():
        yield prefix + name, entry
        yield from options(entry.get("options") or {}, f"{prefix}{name}.")


def test_defaults_exclude_secrets_and_unique_options() -> None:
    available = dict(options(template_arguments()))
    assert [name for name, entry in available.items() if entry.get("no_log")] == []
    excluded = {"graphics.password", "cloud_init.user_data", "cloud_init.users.hashed_password", "nics.mac", "nics.ip"}
    assert not excluded & set(available)
    assert {"graphics.type", "cloud_init.users.name", "nics.network", "disks.size", "uuid"} & set(available) == {
        "graphics.type",
        "cloud_init.users.name",
        "nics.network",
        "disks.size",
    }


def test_documentation_of_defaults() -> None:
    def names(entries: Mapping[str, Any]) -> dict[str, Any]:
        return {name: names(entry.get("suboptions") or entry.get("options") or {}) for name, entry in entries.items()}

    assert names(template_documentation()) == names(template_arguments())
