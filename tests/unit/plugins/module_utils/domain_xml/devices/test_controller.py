# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controllers."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.controller import MODELS, Controller

from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import (
    assert_valid,
    converge,
    is_same_xml,
    libvirt_xml,
    minimal_domain,
)
from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, make_plan, spec, state, summaries

NEW: list[tuple[dict[str, Any], str]] = [
    ({"type": "scsi"}, "<controller type='scsi' index='0'/>"),
    (
        {"type": "scsi", "index": 2, "model": "virtio-scsi", "queues": 4, "iothread": 1},
        "<controller type='scsi' index='2' model='virtio-scsi'><driver queues='4' iothread='1'/></controller>",
    ),
    (
        {"type": "scsi", "model": "virtio-scsi", "cmd_per_lun": 8, "max_sectors": 128},
        (
            "<controller type='scsi' index='0' model='virtio-scsi'>"
            "<driver cmd_per_lun='8' max_sectors='128'/></controller>"
        ),
    ),
    (
        {"type": "usb", "model": "qemu-xhci", "ports": 15},
        "<controller type='usb' index='0' model='qemu-xhci' ports='15'/>",
    ),
    (
        {"type": "virtio-serial", "ports": 31, "vectors": 4},
        "<controller type='virtio-serial' index='0' ports='31' vectors='4'/>",
    ),
    ({"type": "sata", "index": 1}, "<controller type='sata' index='1'/>"),
    ({"type": "pci", "model": "pcie-root"}, "<controller type='pci' index='0' model='pcie-root'/>"),
]


@pytest.mark.parametrize(("params", "xml"), NEW)
def test_new_controller(params: dict[str, Any], xml: str) -> None:
    tree = minimal_domain()
    requested = Controller.parse([params])
    (edit,) = converge("controllers", tree, requested)
    assert (edit.verb, edit.field) == ("attach", f"controller {params['type']} {params.get('index', 0)}")
    assert is_same_xml(tree.find("devices/controller"), xml)
    assert_valid(tree)
    after = libvirt_xml(tree)
    assert converge("controllers", after, requested) == []
    facts = Controller.device_facts(after)
    assert any(params.items() <= entry.items() for entry in facts)
    assert converge("controllers", after, Controller.parse(facts)) == []


def test_all_options_are_tested() -> None:
    assert {name for params, _xml in NEW for name in params} == set(Controller.fields)


SCSI = "<controller type='scsi' index='0' model='lsilogic'><address type='pci' slot='0x05'/></controller>"
ICH9 = (
    "<controller type='usb' index='0' model='ich9-ehci1'/><controller type='usb' index='0' model='ich9-uhci1'>"
    "<master startport='0'/></controller><controller type='usb' index='1' model='piix3-uhci'>"
    "<master startport='0'/></controller>"
)
CHANGED: list[tuple[str, list[dict[str, Any]], list[str], str]] = [
    (SCSI, [], [], SCSI),
    (SCSI, [{"type": "scsi"}], [], SCSI),
    (
        SCSI,
        [{"type": "scsi", "model": "virtio-scsi"}],
        ["set controller scsi 0 model lsilogic -> virtio-scsi"],
        "<controller type='scsi' index='0' model='virtio-scsi'/>",
    ),
    (
        SCSI,
        [{"type": "scsi", "queues": 2}],
        ["set controller scsi 0 queues none -> 2"],
        SCSI.replace("</c", "<driver queues='2'/></c"),
    ),
    (
        "<controller type='scsi' index='0'><driver queues='2' iommu='on'/></controller>",
        [{"type": "scsi", "queues": 0}],
        ["set controller scsi 0 queues 2 -> none"],
        "<controller type='scsi' index='0'><driver iommu='on'/></controller>",
    ),
    (
        ICH9,
        [{"type": "usb", "model": "qemu-xhci"}],
        ["set controller usb 0 model ich9-ehci1 -> qemu-xhci"],
        (
            "<controller type='usb' index='0' model='qemu-xhci'/><controller type='usb' index='1' model='piix3-uhci'>"
            "<master startport='0'/></controller>"
        ),
    ),
    (
        SCSI,
        [{"type": "scsi", "index": 1}, {"type": "scsi"}],
        ["attach controller scsi 1 (type scsi, index 1)"],
        SCSI + "<controller type='scsi' index='1'/>",
    ),
]


@pytest.mark.parametrize(("before", "params", "lines", "after"), CHANGED)
def test_change_controllers_without_removing_others(
    before: str, params: list[dict[str, Any]], lines: list[str], after: str
) -> None:
    tree = minimal_domain(before)
    assert [edit.summary for edit in converge("controllers", tree, Controller.parse(params))] == lines
    assert is_same_xml(tree.find("devices"), f"<devices>{after}</devices>")


INVALID: list[tuple[dict[str, Any], str]] = [
    (
        {"type": "scsi", "model": "qemu-xhci"},
        "model qemu-xhci is not supported with type scsi; choose one of virtio-scsi, ",
    ),
    ({"type": "sata", "model": "ich6"}, "model ich6 is not supported with type sata; remove it."),
    ({"type": "usb", "queues": 2}, "queues requires type scsi, not usb; remove it."),
    ({"type": "scsi", "vectors": 2}, "vectors requires type virtio-serial, not scsi"),
    ({"type": "usb", "ports": 16}, "ports 16 is not supported with type usb; choose up to 15."),
    ({"type": "virtio-serial", "ports": 32}, "ports 32 is out of range; choose 1 to 31."),
    ({"type": "scsi", "ports": 2}, "ports 2 is not supported with type scsi; choose up to 0."),
    ({"type": "scsi", "index": -1}, "index -1 is out of range"),
]


@pytest.mark.parametrize(("params", "message"), INVALID)
def test_invalid_options(params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as error:
        spec(controllers=[params])
    assert message in str(error.value)


UNSUPPORTED_VALUES: list[tuple[str, dict[str, Any]]] = [
    ("<controller type='usb' index='0'><driver queues='2'/></controller>", {"type": "usb", "index": 0}),
    ("<controller type='usb' index='0' ports='99'/>", {"type": "usb", "index": 0}),
    ("<controller type='scsi' index='3' model='new'/>", {"type": "scsi", "index": 3}),
]


@pytest.mark.parametrize(("xml", "facts"), UNSUPPORTED_VALUES)
def test_facts_omit_unsupported_values(xml: str, facts: dict[str, Any]) -> None:
    tree = minimal_domain(xml)
    assert Controller.device_facts(tree) == [facts]
    assert converge("controllers", tree, Controller.parse([facts])) == []


def test_facts_omit_unsupported_types() -> None:
    assert Controller.device_facts(minimal_domain("<controller type='nvme' index='0'/>")) == []


TYPES = [(controller_type, model) for controller_type, models in MODELS.items() for model in models or ("",)]


@pytest.mark.parametrize(("controller_type", "model"), TYPES)
def test_types_and_models_match_the_schema(controller_type: str, model: str) -> None:
    attribute = f"model='{model}'" if model else ""
    assert_valid(minimal_domain(f"<controller type='{controller_type}' index='0' {attribute}/>"))


RUNNING: list[tuple[dict[str, Any], list[str], list[str]]] = [
    (
        {"type": "scsi", "index": 1, "model": "virtio-scsi"},
        ["attach controller scsi 1 (type scsi, index 1, model virtio-scsi)"],
        [],
    ),
    (
        {"type": "sata"},
        ["attach controller sata 0 (type sata, index 0) [next_boot]"],
        ["controller sata 0 is not attached yet"],
    ),
    (
        {"type": "scsi", "queues": 2},
        ["set controller scsi 0 queues none -> 2 [next_boot]"],
        ["controller scsi 0 queues is none and will be 2"],
    ),
]


@pytest.mark.parametrize(("params", "lines", "reasons"), RUNNING)
def test_live_changes(params: dict[str, Any], lines: list[str], reasons: list[str]) -> None:
    plan = make_plan(state(SCSI, power="running"), FakePlanContext(), controllers=[params])
    assert summaries(plan) == lines
    assert plan.restart_required == reasons


@pytest.mark.parametrize("controllers", [[], [{"type": "scsi", "model": "virtio-scsi"}]])
def test_controller_is_attached_once_before_its_disk(controllers: list[dict[str, Any]]) -> None:
    disk = {"name": "d", "path": "/p/d", "format": "raw", "bus": "scsi"}
    lines = summaries(make_plan(state(power="running"), FakePlanContext(), disks=[disk], controllers=controllers))
    controller = "attach controller scsi 0 (type scsi, index 0, model virtio-scsi)"
    assert [line for line in lines if "attach" in line] == [controller, "attach disk d (/p/d)"]
