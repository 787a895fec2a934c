# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of disks: XML of new disks, changes, facts, and errors."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.disk import Disk
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.iotune import IoTune

from tests.unit.plugins.module_utils.domain_xml.cases.disk.case_types import disk, with_image
from tests.unit.plugins.module_utils.domain_xml.cases.disk.registry import CHANGED, INVALID, NEW
from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import (
    assert_valid,
    converge,
    is_same_xml,
    libvirt_xml,
    minimal_domain,
)
from tests.unit.plugins.module_utils.domain_xml.parametrize import options_id, with_ids
from tests.unit.plugins.module_utils.vm.fake_context import spec

new_disks = pytest.mark.parametrize(("params", "xml"), with_ids(NEW, options_id))


def domain_with_disk(params: dict[str, Any]) -> Any:
    """Return the domain XML of a VM with one new disk."""
    tree = minimal_domain()
    (edit,) = converge("disks", tree, [with_image(params)])
    assert (edit.verb, edit.field) == ("attach", "disk d")
    return tree


@new_disks
def test_new_disk(params: dict[str, Any], xml: str) -> None:
    tree = domain_with_disk(params)
    (node,) = tree.findall("devices/disk")
    assert is_same_xml(node, xml)
    assert_valid(tree)


@new_disks
def test_facts_of_a_new_disk(params: dict[str, Any], xml: str) -> None:
    tree = libvirt_xml(domain_with_disk(params))
    (facts,) = Disk.device_facts(tree)
    requested = with_image(params)
    current = Disk.normalize(facts)
    assert [
        name for name, value in requested.fields.items() if not Disk.fields[name].matches(current.get(name), value)
    ] == []
    assert converge("disks", tree, [requested]) == []
    assert converge("disks", tree, Disk.parse([{key: facts[key] for key in facts if key != "path"}])) == []


def test_all_options_are_tested() -> None:
    tested = {name for params, _xml in NEW for name in params}
    assert tested == set(Disk.fields)
    tested_limits = {name for params, _xml in NEW for name in params.get("iotune", {})}
    assert tested_limits == set(IoTune.fields)


@pytest.mark.parametrize(("before", "params", "lines", "after"), with_ids(CHANGED, options_id))
def test_change_disk(before: str, params: dict[str, Any], lines: list[str], after: str) -> None:
    tree = minimal_domain(before)
    edits = converge("disks", tree, Disk.parse([{"name": "d", **params}]))
    assert [edit.summary for edit in edits] == [f"set disk d {line}" for line in lines]
    assert is_same_xml(tree.find("devices/disk"), after)
    assert converge("disks", tree, Disk.parse([{"name": "d", **params}])) == []


@pytest.mark.parametrize(("params", "message"), with_ids(INVALID, options_id))
def test_invalid_options(params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as error:
        spec(disks=[{"name": "d", **params}])
    assert message in str(error.value)


def test_scsi_disk_adds_a_virtio_scsi_controller() -> None:
    tree = domain_with_disk({"bus": "scsi"})
    assert is_same_xml(tree.find("devices/controller"), "<controller type='scsi' index='0' model='virtio-scsi'/>")
    existing = minimal_domain("<controller type='scsi' index='0' model='lsilogic'/>" + disk())
    converge("disks", existing, Disk.parse([{"name": "d", "bus": "scsi"}]))
    assert [node.get("model") for node in existing.findall("devices/controller")] == ["lsilogic"]


@pytest.mark.parametrize(("model", "address"), [("virtio-scsi", []), ("vmpvscsi", ["0"])])
def test_further_scsi_controllers_have_the_model_of_the_first(model, address):
    tree = minimal_domain(f"<controller type='scsi' index='0' model='{model}'/>")
    image = {"format": "raw", "path": "/a"}
    for number in range(8):
        (device,) = Disk.parse([{"name": f"d{number}", "bus": "scsi"}])
        tree.find("devices").append(Disk.new(tree, replace(device, extra=image)))
    assert tree.xpath("devices/controller/@model") == [model, model]
    assert tree.xpath("devices/disk/address/@unit") == address * 8
