# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans that create VMs."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB, MIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.default_domain import Platform
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.disk import source_of
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import read_metadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import DefineVm
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.journal import CREATE, volumes_of
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.devices.guest_payloads import payload_paths
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.vm.fake_context import (
    FakePlanContext,
    make_plan,
    summaries,
    volume,
    written_payloads,
)

UUID = "4dea22b3-1d52-d8f3-2516-782e98ab3fa0"
LINK = "create volume web01-root.qcow2 in pool default (96MiB qcow2 backed by /pool/tiny+1.template.qcow2)"
SEED = "write cloud-init seed to volume web01-seed.iso in pool default"
TINY = "define VM (1 vCPU, 1GiB, qemu, from template tiny:1)"

PLANS: list[tuple[dict[str, Any], list[str]]] = [
    ({}, ["define VM (1 vCPU, 1GiB, qemu)"]),
    ({"template": "tiny"}, [TINY, LINK, SEED, "complete VM (root, seed)"]),
    ({"template": "tiny", "cloud_init": {"enabled": False}}, [TINY, LINK, "complete VM (root)"]),
    ({"template": "tiny", "disks": []}, [TINY, SEED, "complete VM (seed)"]),
    (
        {"template": "tiny:1", "clone": "full", "cloud_init": {"enabled": False}},
        [
            TINY,
            "copy volume default/tiny+1.template.qcow2 to web01-root.qcow2 in pool default (96MiB qcow2)",
            "complete VM (root)",
        ],
    ),
    (
        {"template": "big", "pool": "default", "cloud_init": {"enabled": False}, "disks": [{"size": "3GiB"}]},
        [
            "define VM (2 vCPU, 3GiB, qemu, from template big:2)",
            "create volume web01-root.qcow2 in pool default (3GiB qcow2 backed by /fast/big+2.template.qcow2)",
            "complete VM (root)",
        ],
    ),
    (
        {"template": "big", "vcpus": 1, "memory": "1GiB", "disks": [{"name": "data", "size": "1GiB", "format": "raw"}]},
        [
            "define VM (1 vCPU, 1GiB, qemu, from template big:2)",
            "create volume web01-root.qcow2 in pool fast (2GiB qcow2 backed by /fast/big+2.template.qcow2)",
            "create volume web01-data.raw in pool fast (1GiB raw)",
            "write cloud-init seed to volume web01-seed.iso in pool fast",
            "complete VM (root, data, seed)",
        ],
    ),
    (
        {
            "disks": [
                {"volume": "existing", "pool": "default"},
                {"name": "new", "size": "1GiB", "pool": "lvm", "format": "raw"},
            ]
        },
        ["define VM (1 vCPU, 1GiB, qemu)", "create volume web01-new.raw in pool lvm (1GiB raw)", "complete VM (new)"],
    ),
    ({"disks": [{"volume": "existing", "pool": "default"}]}, ["define VM (1 vCPU, 1GiB, qemu)"]),
    ({"cloud_init": {}}, ["define VM (1 vCPU, 1GiB, qemu)", SEED, "complete VM (seed)"]),
    ({"state": "running", "disks": []}, ["define VM (1 vCPU, 1GiB, qemu)", "start"]),
    (
        {"state": "paused", "disks": [], "autostart": True},
        ["define VM (1 vCPU, 1GiB, qemu)", "set autostart on", "start paused"],
    ),
    ({"state": "stopped", "autostart": False}, ["define VM (1 vCPU, 1GiB, qemu)"]),
    ({"domain_type": "kvm"}, ["define VM (1 vCPU, 1GiB, kvm)"]),
    ({"state": "absent", "template": "nothing"}, []),
]
EXISTING_VOLUME = FakePlanContext(volumes=(volume("existing"),))


@pytest.mark.parametrize(("params", "lines"), PLANS)
def test_plan(params: dict[str, Any], lines: list[str]) -> None:
    assert summaries(make_plan(None, EXISTING_VOLUME, **params)) == lines


INVALID: list[tuple[dict[str, Any], dict[str, Any], str]] = [
    ({"template": "none"}, {}, "Template 'none' does not exist"),
    ({"template": "tiny", "pool": "none"}, {}, "Pool 'none' does not exist"),
    ({"cloud_init": {}, "pool": "none"}, {}, "Pool 'none' does not exist"),
    ({"disks": [{"size": "1GiB", "pool": "none"}]}, {}, "Pool 'none' does not exist"),
    ({"disks": [{}]}, {}, "disk root: 'size' is required for a new volume; to use an existing one, set 'volume'."),
    ({"template": "tiny", "disks": [{"name": "data"}]}, {}, "disk data: 'size' is required"),
    (
        {"template": "tiny", "disks": [{"size": "95MiB"}]},
        {},
        "VM 'web01': disk root: size 95MiB is smaller than template tiny:1; set at least 96MiB.",
    ),
    ({"disks": [{"volume": "missing", "pool": "default"}]}, {}, "volume 'missing' does not exist in pool 'default'"),
    (
        {"disks": [{"volume": "existing", "pool": "default"}]},
        {"volumes": (volume("existing"),), "used_by": {"/pool/existing": ["db01", "default/x"]}},
        "image /pool/existing of disk root is already used by db01, default/x; use another image",
    ),
    (
        {"template": "tiny"},
        {"volumes": (volume("web01-root.qcow2"),)},
        "volume 'web01-root.qcow2' already exists in pool",
    ),
    ({"template": "tiny"}, {"volumes": (volume("web01-seed.iso"),)}, "volume 'web01-seed.iso' already exists in pool"),
    (
        {"template": "tiny", "clone": "full"},
        {"free_space": 32 * MIB},
        "pool 'default' has 32 MiB of free space, but 33 MiB are required",
    ),
    ({"template": "tiny"}, {"free_space": MIB - 1}, "pool 'default' has 0 MiB of free space, but 1 MiB are required"),
    ({"disks": [{"size": "1GiB"}]}, {"free_space": 0}, "pool 'default' has 0 MiB of free space"),
    (
        {"disks": [{"size": "2TiB"}]},
        {"free_space": 226 * GIB},
        "disk root may use up to 2TiB, but pool 'default' has 231424 MiB of free space; reduce its size, free up space",
    ),
    ({"disks": [{"size": "1GiB"}]}, {"pools": {"default": ""}}, "pool 'default' has no path on this host"),
    (
        {"disks": [{"size": "1GiB", "pool": "lvm"}]},
        {},
        "root cannot be qcow2: pool 'lvm' of type logical only supports",
    ),
    (
        {"template": "tiny", "pool": "lvm"},
        {},
        "of type logical only supports raw volumes; set 'format: raw', or use a pool of files",
    ),
    (
        {"disks": [{"size": "2GiB", "pool": "lvm", "format": "raw"}]},
        {"free_space": GIB},
        "pool 'lvm' has 1024 MiB of free space, but 2048 MiB are required",
    ),
    (
        {"disks": [{"size": "1GiB"}]},
        {"pool_types": {"default": "iscsi"}},
        "disk root cannot be created: libvirt cannot create volumes in pool 'default' of type iscsi; create the LUN",
    ),
    (
        {"disks": [], "cloud_init": {}},
        {"pool_types": {"default": "gluster"}},
        "VM 'web01': its seed cannot be created: libvirt cannot create volumes in pool 'default'",
    ),
    ({"disks": [], "cloud_init": {}}, {"pools": {"default": ""}}, "seed: pool 'default' has no path on this host"),
    (
        {"disks": [{"volume": "existing", "pool": "default"}]},
        {"volumes": (replace(volume("existing"), path="vms/existing"),)},
        "has no path on this host (vms/existing); attach it as a network disk with 'source'.",
    ),
    ({"nics": [{"network": "none"}]}, {}, "Network 'none' does not exist"),
    (
        {"nics": [{"network": "lan", "mac": "52:54:00:00:00:01"}]},
        {"mac_owners": {"52:54:00:00:00:01": "db01"}},
        "VM 'web01': MAC address 52:54:00:00:00:01 is already used by VM 'db01'; set another address, or remove it.",
    ),
    ({}, {"networks": ()}, "Network 'default' does not exist"),
    ({"state": "saved"}, {}, "is stopped and has no memory to save"),
    *(
        ({"state": state}, {}, "VM 'web01' does not exist, and a new VM needs a boot device; check the name")
        for state in ("running", "paused", "restarted")
    ),
    (
        {"state": "running", "template": "tiny", "memory": "500GiB"},
        {},
        "VM 'web01': memory 500GiB exceeds the memory of the host (64GiB); reduce memory or memory_max",
    ),
    ({"state": "paused", "template": "big"}, {"host_memory": 2 * GIB}, "memory 3GiB exceeds the memory of the host"),
    ({"disks": []}, {"in_maintenance": True}, "VM 'web01': this host is in maintenance."),
]


@pytest.mark.parametrize(("params", "context", "message"), INVALID)
def test_invalid_options(params: dict[str, Any], context: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as error:
        make_plan(None, FakePlanContext(**context), **params)
    assert message in str(error.value)


ALLOWED: list[tuple[dict[str, Any], dict[str, Any]]] = [
    ({"template": "tiny", "clone": "full"}, {"free_space": 33 * MIB}),
    ({"template": "tiny"}, {"free_space": MIB}),
    ({"template": "tiny", "disks": [{"size": "96MiB"}]}, {}),
    (
        {"disks": [{"volume": "existing", "pool": "default"}]},
        {"used_by": {"/pool/existing": ["web01"]}, "volumes": (volume("existing"),)},
    ),
    ({"nics": [{"network": "lan", "mac": "52:54:00:00:00:01"}]}, {"mac_owners": {"52:54:00:00:00:01": "web01"}}),
    ({"nics": [{"bridge": "br9"}]}, {"networks": ()}),
    ({"disks": [{"size": "400GiB", "overcommit": True}]}, {"free_space": GIB}),
    ({"disks": [{"size": "1GiB"}]}, {"free_space": GIB}),
    ({"template": "tiny", "memory": "500GiB"}, {}),
    ({"template": "tiny", "memory": "64GiB", "state": "running"}, {}),
]


@pytest.mark.parametrize(("params", "context"), ALLOWED)
def test_valid_options(params: dict[str, Any], context: dict[str, Any]) -> None:
    assert make_plan(None, FakePlanContext(**context), **params).changes


def definitions(plan: Plan) -> list[Any]:
    """Return the domain XML of all definitions in a plan."""
    return [parse_xml(change.xml) for change in plan.changes if isinstance(change, DefineVm)]


def test_first_definition_lists_volumes_without_disks() -> None:
    first, last = definitions(make_plan(None, template="tiny", tags=["web"]))
    assert first.find("devices/disk") is None
    assert volumes_of(read_metadata(first), CREATE) == ["default/web01-root.qcow2", "default/web01-seed.iso"]
    assert "journal" not in read_metadata(last)
    assert len(last.findall("devices/disk")) == 2
    assert first.findtext("uuid") == last.findtext("uuid")
    assert read_metadata(last)["tags"] == read_metadata(first)["tags"] == ["web"]
    assert (read_metadata(last)["template"], read_metadata(last)["template_version"]) == ("tiny", "1")


def test_uuids_are_unique_and_hidden_in_plans() -> None:
    plans = [make_plan(None, template="tiny") for _number in range(2)]
    uuids = [definitions(plan)[0].findtext("uuid") for plan in plans]
    assert uuids[0] != uuids[1]
    assert plans[0].lines() == plans[1].lines()
    assert plans[0].diff() == plans[1].diff()
    assert not any(uuid in str([plan.lines(), plan.diff()]) for uuid, plan in zip(uuids, plans))


def test_targets_of_disks() -> None:
    disks = [{"size": "1GiB"}, {"name": "b", "size": "1GiB", "bus": "scsi"}, {"name": "c", "size": "1GiB"}]
    (_first, last) = definitions(make_plan(None, disks=disks))
    assert [node.get("dev") for node in last.iterfind("devices/disk/target")] == ["vda", "sda", "vdb"]
    assert [node.get("name") for node in last.iterfind("devices/disk/alias")] == ["ua-root", "ua-b", "ua-c"]


def test_disks_in_block_pools() -> None:
    (_first, last) = definitions(make_plan(None, disks=[{"size": "1GiB", "pool": "lvm", "format": "raw"}]))
    disk = last.find("devices/disk")
    assert disk.get("type") == "block"
    assert disk.find("source").get("dev") == "/dev/vg/web01-root.raw"
    assert disk.find("driver").get("type") == "raw"


def test_default_nic() -> None:
    assert [
        node.find("source").get("network") for node in definitions(make_plan(None))[0].iterfind("devices/interface")
    ] == ["default"]
    assert definitions(make_plan(None, nics=[]))[0].find("devices/interface") is None


@pytest.mark.parametrize(
    ("platform", "domain_type", "machine", "cpu_mode"),
    [
        (Platform("qemu", "x86_64", "q35"), "qemu", "q35", "maximum"),
        (Platform("kvm", "x86_64", "q35"), "kvm", "q35", "host-model"),
        (Platform("test", "i686"), "test", None, None),
    ],
)
def test_platform(platform: Platform, domain_type: str, machine: str | None, cpu_mode: str | None) -> None:
    (tree,) = definitions(make_plan(None, FakePlanContext(host_platform=platform), nics=[]))
    assert tree.get("type") == domain_type
    assert tree.find("os/type").get("machine") == machine
    assert tree.find("os/type").get("arch") == platform.arch
    assert (tree.find("cpu").get("mode") if tree.find("cpu") is not None else None) == cpu_mode
    assert (tree.find("devices/controller") is not None) == (machine == "q35")


def test_plan_omits_secrets_of_the_seed() -> None:
    plan = make_plan(None, template="tiny", cloud_init={"user_data": {"password": "s3cret"}})
    assert any("s3cret" in repr(vars(change)) for change in plan.changes)
    assert "s3cret" not in str([plan, plan.lines(), plan.diff()])


@pytest.mark.parametrize(
    ("params", "has_warning"),
    [
        ({}, True),
        ({"memory": "2GiB", "state": "stopped"}, True),
        ({"nics": []}, True),
        ({"disks": []}, False),
        ({"cdroms": [{"path": "/iso/debian.iso"}]}, False),
        ({"kernel": "/boot/vmlinuz"}, False),
        ({"boot": {"order": ["network"]}}, False),
        ({"boot_once": "network", "state": "running"}, False),
    ],
)
def test_warning_without_boot_device(params: dict[str, Any], has_warning: bool) -> None:
    warnings = make_plan(None, **params).warnings
    assert ["without a boot device" in warning for warning in warnings] == ([True] if has_warning else [])


NEW_VMS: list[dict[str, Any]] = [
    {},
    {"template": "tiny"},
    {"template": "tiny", "cloud_init": {"hostname": "h"}},
    {"template": "tiny", "ignition": {"ignition": {"version": "3.4.0"}}},
    {"cloud_init": {}, "disks": [{"size": "1GiB"}, {"name": "data", "size": "1GiB", "format": "raw"}]},
    {"template": "big", "vcpus": 3, "tags": ["a"], "fleet": "f", "nics": [{"network": "lan"}]},
]


@pytest.mark.parametrize("params", NEW_VMS)
def test_second_run_changes_nothing(params: dict[str, Any]) -> None:
    plan = make_plan(None, FakePlanContext(), **params)
    last = definitions(plan)[-1]
    paths = {*map(source_of, last.iterfind("devices/disk")), *payload_paths(last)}
    volumes = tuple(volume(path.rpartition("/")[2], image_format="raw") for path in paths)
    context = FakePlanContext(volumes=volumes, contents=written_payloads(plan))
    second = make_plan(VmState("web01", last), context, **params)
    assert (summaries(second), second.warnings) == ([], [])


@pytest.mark.parametrize(
    ("params", "arguments"),
    [
        ({}, ("auto", "", "")),
        ({"arch": "aarch64", "machine": "virt", "domain_type": "qemu"}, ("qemu", "aarch64", "virt")),
        ({"machine": "pc"}, ("auto", "", "pc")),
    ],
)
def test_requested_platform(params: dict[str, Any], arguments: tuple[str, str, str]) -> None:
    calls: list[tuple[str, str, str]] = []

    class Host(FakePlanContext):
        def platform(self, domain_type: str, arch: str = "", machine: str = "") -> Platform:
            calls.append((domain_type, arch, machine))
            return super().platform(domain_type, arch, machine)

    assert make_plan(None, Host(), **params).changes
    assert calls == [arguments]


@pytest.mark.parametrize(
    ("own", "mode", "model", "features"),
    [
        (None, "custom", "EPYC", {"svm": "disable", "ssbd": "require"}),
        ({"features": {"ssbd": "disable"}}, "custom", "EPYC", {"svm": "disable", "ssbd": "disable"}),
        ({"model": "Haswell"}, "custom", "Haswell", {}),
        ({"mode": "host-passthrough"}, "host-passthrough", None, {}),
    ],
)
def test_the_cpu_of_the_cluster_is_for_vms_without_their_own(own, mode, model, features):
    context = FakePlanContext(cpu={"model": "EPYC", "features": {"svm": "disable", "ssbd": "require"}})
    cpu = definitions(make_plan(None, context, cpu=own))[0].find("cpu")
    assert (cpu.get("mode"), cpu.findtext("model")) == (mode, model)
    assert {feature.get("name"): feature.get("policy") for feature in cpu.iter("feature")} == features
