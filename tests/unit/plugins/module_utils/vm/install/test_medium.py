# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs that are installed manually from the medium of their template."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import read_metadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.requirements import OsRequirements
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.library import Template
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import DefineVm
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import assert_valid
from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, make_plan, state, summaries, volume

INSTALLER = Template(
    *("inst", "1", "default", "/pool/inst+1.template.qcow2", 9 * GIB, 200_000, "0" * 64),
    os="wonder1",
    defaults={"vcpus": 2, "memory": "4GiB"},
    source={"iso": "default/w.iso"},
)
ISO = volume("w.iso", image_format="iso")
OS = OsRequirements("Wonder", 1, GIB, 5 * GIB, False, False, True)


@dataclass
class HostWithMedium(FakePlanContext):
    """A host with the template and its medium. Its OS has no virtio drivers, and requires UEFI and a TPM."""

    templates: tuple[Template, ...] = (INSTALLER,)
    volumes: tuple[Any, ...] = (ISO,)

    def known_system(self, os_id: str) -> OsRequirements | None:
        return OS if os_id == "wonder1" else None


WITHOUT_OS = replace(INSTALLER, os=None)


def new_vm(template: Template = WITHOUT_OS, **params: Any) -> tuple[list[str], Any]:
    """Return the summaries of the plan for a new VM, and its domain XML."""
    plan = make_plan(None, HostWithMedium(templates=(template,)), template="inst", **params)
    tree = parse_xml([change.xml for change in plan.changes if isinstance(change, DefineVm)][-1])
    return summaries(plan), tree


def drives(tree: Any) -> list[tuple[str, dict[str, str]]]:
    """Return the device type and source of all disks."""
    sources = [(node.get("device"), node.find("source")) for node in tree.iterfind("devices/disk")]
    return [(device, {} if source is None else dict(source.attrib)) for device, source in sources]


def boot_order(tree: Any) -> list[str]:
    return [node.get("dev") for node in tree.iterfind("os/boot")]


DISK = ("disk", {"file": "/pool/web01-root.qcow2"})


def test_new_vm() -> None:
    lines, tree = new_vm()
    assert lines == [
        "define VM (2 vCPU, 4GiB, qemu, from template inst:1)",
        "create volume web01-root.qcow2 in pool default (9GiB qcow2)",
        "complete VM (root)",
    ]
    assert drives(tree) == [("cdrom", {"file": "/pool/w.iso"}), DISK]
    assert boot_order(tree) == ["hd", "cdrom"]
    assert_valid(tree)
    metadata = read_metadata(tree)
    assert (metadata["template"], metadata["template_version"]) == ("inst", "1")
    assert make_plan(state(), HostWithMedium(), template="inst").changes == []


@pytest.mark.parametrize(
    ("iso", "source"),
    [
        ("/srv/w.iso", {"file": "/srv/w.iso"}),
        ("https://h/w.iso?a=1", {"protocol": "https", "name": "w.iso", "query": "a=1"}),
    ],
)
def test_location_of_the_medium(iso: str, source: dict[str, str]) -> None:
    _lines, tree = new_vm(replace(WITHOUT_OS, source={"iso": iso}))
    assert drives(tree) == [("cdrom", source), DISK]


@pytest.mark.parametrize(
    ("params", "line", "media", "boot"),
    [
        ({"disks": [{"size": "1GiB"}]}, "web01-root.qcow2 in pool default (1GiB qcow2)", 1, ["hd", "cdrom"]),
        ({"disks": [{"format": "raw"}]}, "web01-root.raw in pool default (9GiB raw)", 1, ["hd", "cdrom"]),
        ({"disks": [{"name": "data", "size": "2GiB"}]}, "web01-data.qcow2 in pool default", 1, ["hd", "cdrom"]),
        ({"clone": "full"}, "web01-root.qcow2 in pool default (9GiB qcow2)", 1, ["hd", "cdrom"]),
        ({"pool": "fast"}, "web01-root.qcow2 in pool fast (9GiB qcow2)", 1, ["hd", "cdrom"]),
        ({"cdroms": []}, "web01-root.qcow2", 0, ["hd", "cdrom"]),
        ({"cdroms": [{"path": "/o.iso"}, {"name": "b"}]}, "web01-root.qcow2", 2, ["hd", "cdrom"]),
        ({"boot": {"order": ["network"]}}, "web01-root.qcow2", 1, ["network"]),
        ({"boot": {"menu": True}}, "web01-root.qcow2", 1, ["hd", "cdrom"]),
        ({"nics": [{"network": "lan", "boot_order": 1}]}, "web01-root.qcow2", 1, []),
        ({"cloud_init": {"enabled": True}}, "write cloud-init seed", 1, ["hd", "cdrom"]),
    ],
)
def test_options_of_the_vm(params: dict[str, Any], line: str, media: int, boot: list[str]) -> None:
    lines, tree = new_vm(**params)
    assert line in "; ".join(lines)
    assert [device for device, _source in drives(tree)].count("cdrom") == media
    assert [dev for dev in boot_order(tree) if not params.get("nics")] == boot
    assert_valid(tree)


def test_requirements_of_the_os() -> None:
    _lines, tree = new_vm(INSTALLER)
    assert [node.get("bus") for node in tree.iterfind("devices/disk/target")] == ["sata", "sata"]
    assert tree.find("devices/interface/model").get("type") == "e1000e"
    assert (tree.find("os").get("firmware"), tree.find("devices/tpm") is not None) == ("efi", True)


def test_missing_medium() -> None:
    context = HostWithMedium(templates=(WITHOUT_OS,), volumes=())
    with pytest.raises(ValidationError, match=r"volume 'w\.iso' does not exist in pool 'default'"):
        make_plan(None, context, template="inst")
