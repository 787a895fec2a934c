# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Planned domain XML matches the schema of libvirt."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.default_domain import Platform
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import edit_metadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.properties.domain_properties import (
    DomainProperties,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import Configure, DefineVm
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml

from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import schema
from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, domain, make_plan, spec, state

NEW_VMS: list[dict[str, Any]] = [
    {},
    {"template": "tiny"},
    {"template": "big", "clone": "full", "vcpus": 8, "memory": "64GiB"},
    {"title": "a <title> & more", "description": "several\nlines", "tags": ["a", "b"], "project": "p"},
    {
        "disks": [
            {"size": "1GiB", "cache": "none", "discard": "unmap", "serial": "S1"},
            {"name": "b", "size": "1GiB", "bus": "scsi", "readonly": True, "cache": "directsync"},
            {"name": "c", "size": "1GiB", "bus": "sata", "format": "raw", "discard": "ignore"},
            {"name": "d.e_f", "size": "1GiB", "bus": "usb", "pool": "lvm", "format": "raw"},
        ]
    },
    {
        "nics": [
            {"network": "lan", "mac": "52:54:00:AA:BB:CC"},
            {"bridge": "br0", "model": "e1000e"},
            {"name": "third.one", "network": "lan", "model": "rtl8139"},
        ]
    },
    {"template": "tiny", "cloud_init": {"hostname": "x", "network_config": {"version": 2}}},
    {"domain_type": "kvm"},
]


def definitions(context: FakePlanContext, **params: Any) -> list[Any]:
    return [
        parse_xml(change.xml) for change in make_plan(None, context, **params).changes if isinstance(change, DefineVm)
    ]


@pytest.mark.parametrize("params", NEW_VMS)
@pytest.mark.parametrize("machine", ["q35", ""])
def test_new_vms(params: dict[str, Any], machine: str) -> None:
    trees = definitions(FakePlanContext(host_platform=Platform("qemu", "x86_64", machine)), **params)
    assert trees
    for tree in trees:
        schema().assertValid(tree)


def test_attached_devices() -> None:
    params: dict[str, Any] = {
        "disks": [{"size": "1GiB", "cache": "unsafe"}],
        "nics": [{"network": "lan"}],
        "cloud_init": {},
    }
    plan = make_plan(state(), FakePlanContext(), **params)
    (configure,) = [change for change in plan.changes if isinstance(change, Configure)]
    tree, edits = configure.desired.applied_to(domain())
    assert [edit.verb for edit in edits] == ["attach"] * 3
    schema().assertValid(tree)


def test_vm_with_metadata_of_other_tools() -> None:
    tree = domain(properties="<metadata><acme:x xmlns:acme='urn:acme'/></metadata>")
    desired = spec(vcpus=4, memory="3GiB", title="t", description="d", tags=["x"], project="p")
    DomainProperties.edit(tree, desired.machine)
    edit_metadata(tree, desired.record)
    schema().assertValid(parse_xml(to_xml(tree)))


def test_schema_rejects_unknown_attributes() -> None:
    assert not schema().validate(domain("<disk colour='red'/>"))
