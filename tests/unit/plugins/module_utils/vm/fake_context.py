# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fake of the host for planning VMs, and functions that return VMs and plans."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import (
    KvmError,
    NotFoundError,
    ValidationError,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Change, Plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB, MIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.default_domain import Platform
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import NAMESPACE
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.pool_types import POOL_TYPES, PoolType
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.ports import Port, port_of
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.state import VolumeState
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.library import Template
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.in_use import Use
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.named_images import remote_image
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.changes import WriteVolume
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import WriteSeed
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.context.fixed_addresses import FixedAddresses
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.context.kept_volumes import Deletions
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.context.plan_context import PlanContext
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.snapshots import Snapshot
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.plan import plan_vm
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import VmSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

TINY = Template("tiny", "1", "default", "/pool/tiny+1.template.qcow2", 96 * MIB, 33 * MIB, "0" * 64)
BIG = Template(
    "big", "2", "fast", "/fast/big+2.template.qcow2", 2 * GIB, GIB, "0" * 64, defaults={"vcpus": 2, "memory": "3GiB"}
)


@dataclass
class FakePlanContext(PlanContext):
    """A host whose properties are set by the test."""

    host_platform: Platform = field(default_factory=lambda: Platform("qemu", "x86_64", "q35"))
    templates: tuple[Template, ...] = (TINY, BIG)
    pools: dict[str, str] = field(default_factory=lambda: {"default": "/pool", "fast": "/fast", "lvm": "/dev/vg"})
    block_pools: tuple[str, ...] = ("lvm",)
    pool_types: dict[str, str] = field(default_factory=dict)
    networks: tuple[str, ...] = ("default", "lan")
    # Child elements of all networks.
    network_xml: str = "<bandwidth><inbound average='1000'/></bandwidth>"
    can_shape: bool = True
    interfaces: tuple[str, ...] = ("br0", "br1", "br9", "eth0")
    filters: tuple[str, ...] = ("clean-traffic",)
    volumes: tuple[VolumeState, ...] = ()
    formats: dict[str, str] = field(default_factory=dict)
    contents: Mapping[str, str | Mapping[str, str]] = field(default_factory=dict)
    free_space: int = 100 * GIB
    balloon_driver: bool = True
    host_memory: int = 64 * GIB
    cpu: Mapping[str, Any] = field(default_factory=dict)
    version: int = 9_000_000
    in_maintenance: bool = False
    mac_owners: dict[str, str] = field(default_factory=dict)
    used_by: dict[str, list[str]] = field(default_factory=dict)
    # Reasons why the use of an image is unknown, by path.
    doubts: dict[str, str] = field(default_factory=dict)
    planned_deletions: Deletions = field(default_factory=Deletions)
    # Paths of the disks that were kept when web01 was deleted, by "pool/name" of the volume.
    kept: dict[str, str] = field(default_factory=dict)
    former_names: tuple[str, ...] = ()
    fixed_addresses: FixedAddresses = field(default_factory=lambda: FixedAddresses([], []))

    def platform(self, domain_type: str, arch: str = "", machine: str = "") -> Platform:
        default = self.host_platform
        domain_type = default.domain_type if domain_type == "auto" else domain_type
        return Platform(domain_type, arch or default.arch, machine or default.machine)

    def default_cpu(self, _platform):
        return self.cpu

    def memory(self) -> int:
        return self.host_memory

    def hostname(self) -> str:
        return "h1"

    def libvirt_version(self) -> int:
        return self.version

    def check_maintenance(self, vm: str) -> None:
        if self.in_maintenance:
            raise ValidationError(f"VM '{vm}': this host is in maintenance.")

    def template(self, label: str) -> Template:
        matches = [template for template in self.templates if label in (template.name, template.label)]
        if not matches:
            raise NotFoundError(f"Template '{label}' does not exist.")
        return matches[-1]

    def is_renamed_template(self, before, after):
        return any(template.name == after and before in template.former for template in self.templates)

    def check_template(self, template: Template, overridden: Collection[str]) -> None:
        """Accept all templates."""

    def check_pool(self, pool: str) -> None:
        if pool not in self.pools:
            raise NotFoundError(f"Pool '{pool}' does not exist.")

    def pool_path(self, pool: str) -> str:
        return self.pools[pool]

    def pool_type(self, pool: str) -> PoolType | None:
        return POOL_TYPES[self.pool_types.get(pool, "logical" if pool in self.block_pools else "dir")]

    def disk_kind(self, pool: str) -> str:
        return "block" if pool in self.block_pools else "file"

    def is_shared(self, path):
        return path.startswith("/shared/")

    def pool_free(self, pool: str) -> int:
        return self.free_space

    def volume(self, pool: str, name: str) -> VolumeState | None:
        return next((volume for volume in self.volumes if (volume.pool, volume.name) == (pool, name)), None)

    def assumed_volume(self, pool: str, name: str, missing: KvmError) -> VolumeState:
        raise missing

    def volume_exists(self, pool: str, name: str) -> bool:
        return self.volume(pool, name) is not None

    def volume_at(self, path: str) -> VolumeState | None:
        return next((volume for volume in self.volumes if volume.path == path), None)

    def capacity_at(self, path: str) -> int | None:
        volume = self.volume_at(path)
        return volume.capacity if volume else None

    def missing_files(self, domain: Any) -> list[str]:
        return []

    def known_format(self, path: str) -> str | None:
        return self.formats.get(path)

    def has_content(self, path: str, content: str | Mapping[str, str]) -> bool:
        return self.volume_at(path) is not None and self.contents.get(path) == content

    def file_in(self, path: str, name: str) -> bytes | None:
        files = self.contents.get(path, {})
        return files[name].encode() if isinstance(files, Mapping) and name in files else None

    def all_volumes(self) -> list[VolumeState]:
        return list(self.volumes)

    def pool_at(self, directory: str) -> str:
        return next((pool for pool, path in self.pools.items() if path == directory), "")

    def use_of(self, path: str, vm: str = "", without: Collection[str] = ()) -> Use:
        users = sorted({*self.used_by.get(path, [])} - {*without})
        return Use(users, [self.doubts[path]] if path in self.doubts else [])

    def deletions(self) -> Deletions:
        return self.planned_deletions

    def snapshots(self, vm: str) -> list[Snapshot]:
        return []

    def kept_disks(self, vm: str) -> Mapping[str, str]:
        return self.kept

    def former_names_in_trash(self) -> Collection[str]:
        return self.former_names

    def follows_balloon(self, vm: str) -> bool:
        return self.balloon_driver

    def has_inactive_images(self, vm: str) -> bool:
        return False

    def image_of(self, image: Any) -> str:
        if isinstance(image, str):
            return image
        source = image.find("source")
        volume = self.volume(source.get("pool"), source.get("volume"))
        return remote_image(source) or source.get("file") or source.get("dev") or (volume.path if volume else "")

    def claim(self, vm: str, images: Iterable[str]) -> None:
        for image in images:
            self.used_by[image] = [*self.used_by.get(image, []), vm]

    def check_network(self, name: str) -> None:
        if name not in self.networks:
            raise NotFoundError(f"Network '{name}' does not exist.")

    def check_interface(self, name: str) -> None:
        if name not in self.interfaces:
            raise NotFoundError(f"The interface '{name}' does not exist.")

    def check_filter(self, name: str) -> None:
        if name not in self.filters:
            raise NotFoundError(f"The network filter '{name}' does not exist.")

    def assume(self, problem: KvmError, kind: str, name: str | None = None) -> None:
        raise problem

    def port(self, nic: Any) -> Port | None:
        name = nic.xpath("string(source/@network)")
        return port_of(nic, parse_xml(f"<network><name>{name}</name>{self.network_xml}</network>") if name else None)

    def check_shaping(self, what: str, bandwidth: Mapping[str, Any], port: str) -> None:
        if not self.can_shape:
            raise ValidationError(f"{what}: this host cannot limit bandwidth on {port}.")

    def security_filter(self, what: str, groups: Sequence[str]) -> list[Change]:
        return []

    def addresses(self) -> FixedAddresses:
        return self.fixed_addresses

    def check_definition(self, vm: str, xml: str, current: str = "") -> None:
        """Accept all definitions."""

    def mac_share(self) -> tuple[int, int]:
        return 0, 1

    def reserve_mac(self, mac: str, vm: str) -> None:
        """Do nothing, because each test plans one VM."""

    def mac_owner(self, mac: str) -> str | None:
        return self.mac_owners.get(mac)


def volume(name: str, capacity: int = GIB, pool: str = "default", image_format: str = "qcow2") -> VolumeState:
    """Return a volume of a pool of the fake host."""
    return VolumeState(pool, name, f"{FakePlanContext().pools[pool]}/{name}", image_format, capacity, 0)


def spec(**params: Any) -> VmSpec:
    """Return the specification of a VM from module parameters. The name defaults to web01."""
    return VmSpec.from_params({"name": "web01", **params})


def metadata(elements: str) -> str:
    """Return a <metadata> element with elements of this collection, which have the prefix "k"."""
    return f"<metadata><k:vm xmlns:k='{NAMESPACE}'>{elements}</k:vm></metadata>"


def journal_xml(operation: str, *volume_refs: str) -> str:
    """Return a journal with the volumes ("pool/name") of an interrupted operation."""
    volumes = "".join(f"<k:volume operation='{operation}' name='{volume_ref}'/>" for volume_ref in volume_refs)
    return f"<k:journal>{volumes}</k:journal>"


def interrupted_move(source: str, destination: str, keep: str = "no") -> str:
    """Return a journal with an interrupted move of a disk between volumes ("pool/name")."""
    attributes = f"name='{destination}' source='{source}' keep='{keep}'"
    return f"<k:journal><k:volume operation='move' {attributes}/></k:journal>"


def incomplete_metadata(*volume_refs: str) -> str:
    """Return the metadata of a VM whose creation was interrupted, with its volumes ("pool/name")."""
    return metadata(journal_xml("create", *volume_refs))


def domain(devices: str = "", properties: str = "", name: str = "web01") -> Any:
    """Return the domain XML of a VM with 1 vCPU and 1 GiB of memory. `properties` are other child elements."""
    elements = (
        f"<name>{name}</name><uuid>c7a5fdbd-cdaf-9455-926a-d65c16db1809</uuid>{properties}"
        "<memory unit='KiB'>1048576</memory><vcpu>1</vcpu><os><type>hvm</type></os>"
    )
    return parse_xml(f"<domain type='qemu'>{elements}<devices>{devices}</devices></domain>")


def state(
    devices: str = "", properties: str = "", power: str = "stopped", live: str | None = None, **fields: Any
) -> VmState:
    """Return the state of web01. The devices of the running VM default to those of the configuration."""
    active = power in ("running", "paused")
    live_xml = domain(devices if live is None else live, properties) if active else None
    return VmState("web01", domain(devices, properties), live_xml, power, **fields)


def make_plan(current: VmState | None, context: FakePlanContext | None = None, **params: Any) -> Plan:
    """Return the plan for web01 with these module parameters."""
    return plan_vm(spec(**params), current, context or FakePlanContext())


def summaries(plan: Plan) -> list[str]:
    """Return the summaries of a plan. Changes that require a restart end with "[next_boot]"."""
    return [line["summary"] + ("" if line["when"] == "now" else f" [{line['when']}]") for line in plan.lines()]


def written_payloads(plan: Plan) -> dict[str, str | Mapping[str, str]]:
    """Return the contents of the cloud-init seed and other files that a plan writes, by path."""
    pools = FakePlanContext().pools
    seeds = [change for change in plan.changes if isinstance(change, WriteSeed)]
    texts = [change for change in plan.changes if isinstance(change, WriteVolume)]
    return {
        **{f"{pools[seed.pool]}/{seed.volume}": seed.files for seed in seeds},
        **{f"{pools[text.pool]}/{text.name}": text.content.decode() for text in texts},
    }


class FakeHost(Hypervisor):
    """A hypervisor that records the XML of defined domains."""

    def __init__(self) -> None:
        super().__init__(self, "fake:///")
        self.defined: list[str] = []

    def defineXML(self, xml: str) -> None:
        self.defined.append(xml)
