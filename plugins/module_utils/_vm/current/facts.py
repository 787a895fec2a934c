# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts of VMs: current values in the format of the options, and runtime status."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._libvirt.domain_status import DomainStatus, all_statuses, status_of
from . import journal
from .migrated import migrated_to
from .state import VmState, read_domain

if TYPE_CHECKING:
    from ..guest import addresses

_HAS_SNAPSHOT = 4096  # VIR_CONNECT_LIST_DOMAINS_HAS_SNAPSHOT
# Properties in the facts of a summary.
SUMMARY_FIELDS = ("domain_type", "title", "description", "vcpus", "memory")


def read_current_facts(host: Hypervisor, name: str, brief: bool = False) -> dict[str, Any]:
    """Return the current facts of a VM, with its addresses if it runs."""
    domain = host.domain(name)
    status = status_of(domain) if domain is not None else None
    return read_facts(status, read_domain(status) if status else None, name, brief=brief)


def read_vms(
    host: Hypervisor,
    names: Sequence[str] | None,
    with_addresses: bool,
    brief: bool = False,
    with_snapshots: bool = True,
    needs_of: Callable[[VmState], dict[str, Any]] | None = None,
) -> list[dict[str, Any]]:
    """Return the facts of the given VMs, or of all VMs, sorted by name. `needs_of` provides their key `needs`."""
    statuses = all_statuses(host.connection)
    snapshotted = {domain.name() for domain in host.connection.listAllDomains(_HAS_SNAPSHOT)}
    selected = set(statuses if names is None else names)
    facts = []
    for name in sorted(selected):
        with libvirt_errors(f"VM '{name}'"):
            status = statuses.get(name)
            state = read_domain(status) if status else None
            vm = read_facts(status, state, name, with_addresses, brief)
            if status and with_snapshots and name in snapshotted:
                from . import snapshots

                vm["status"]["snapshots"] = list(snapshots.snapshot_facts(host, status.domain))
            if state and needs_of:
                vm["needs"] = needs_of(state)
            if state and not brief:
                from .advice import advice_for

                vm["status"]["advice"] = advice_for(host, state.config)
            destination = "" if status else migrated_to(host, name)
            facts.append({**vm, "status": {"migrated_to": destination}} if destination else vm)
    return facts


def read_facts(
    status: DomainStatus | None, state: VmState | None, name: str, with_addresses: bool = True, brief: bool = False
) -> dict[str, Any]:
    """Return the facts of a VM. Addresses are included only if it runs and `with_addresses` is true."""
    if status is None or state is None:
        return {"name": name, "state": "absent", "status": {}}
    found: addresses.Addresses = {}
    if status.active and with_addresses:
        from ..guest.addresses import guest_addresses

        found = guest_addresses(status.domain)
    return (brief_facts if brief else vm_facts)(state, found)


def vm_facts(state: VmState, found: addresses.Addresses) -> dict[str, Any]:
    """Return a VM in the format of the kvm_vm options, with its runtime status in `status`."""
    from ..._domain.properties import domain_properties

    properties = domain_properties.DomainProperties.facts(state.config)
    return _facts(state, found, properties, _device_facts(state.config))


def brief_facts(state: VmState, found: addresses.Addresses) -> dict[str, Any]:
    """Return a summary of a VM. It is faster than `vm_facts`, which matters in a call for hundreds of VMs."""
    from ..._domain.devices import disk, interface
    from ..._domain.properties import domain_properties

    fields = domain_properties.DomainProperties.fields
    summary = {name: fields[name].to_option(fields[name].read(state.config)) for name in SUMMARY_FIELDS}
    devices = {"disks": disk.Disk.device_facts(state.config), "nics": interface.Interface.device_facts(state.config)}
    return _facts(state, found, {name: value for name, value in summary.items() if value is not None}, devices)


def _facts(
    state: VmState, found: addresses.Addresses, properties: dict[str, Any], devices: dict[str, Any]
) -> dict[str, Any]:
    template, version = state.record.get("template"), state.record.get("template_version")
    return {
        "name": state.name,
        "state": state.power,
        "uuid": state.config.findtext("uuid"),
        "autostart": state.autostart,
        **properties,
        "template": f"{template}:{version}" if template and version else template,
        "fleet": state.fleet,
        **{name: state.record.get(name) for name in ("project", "owner")},
        "protected": bool(state.record.get("protected")),
        **({"memory_min": state.record["memory_min"]} if "memory_min" in state.record else {}),
        "tags": state.record.get("tags", []),
        "metadata": state.record.get("metadata", {}),
        **devices,
        "status": runtime_status(state, found),
    }


def _device_facts(config: Any) -> dict[str, Any]:
    """Return the devices in the format of the options."""
    from ..._domain.devices import lookup

    devices = {found.option: found.reported_facts(config) for found in lookup.device_classes_in(config)}
    return {option: facts for option, facts in devices.items() if facts is not None}


def runtime_status(state: VmState, found: addresses.Addresses) -> dict[str, Any]:
    """Return values without a corresponding option, such as guest addresses and paths of disk images."""
    from ..._domain.devices import disk, interface

    addresses_by_mac = {mac: list(ips) for mac, ips in found.items()}
    interfaces = interface.Interface
    nics = interfaces.nodes(state.config)
    running = state.live if state.active else None
    return {
        "domain_type": state.config.get("type"),
        "ip": next((ip for ips in addresses_by_mac.values() for ip in ips), None),
        "addresses": {
            name: addresses_by_mac.get(interface.mac_of(nic), []) for name, nic in zip(interfaces.names(nics), nics)
        },
        "disks": {disk.Disk.name_at(node): disk.source_of(node) for node in disk.Disk.nodes(state.config)},
        "graphics": graphics_of(running) if running is not None else [],
        "consoles": [node.get("path") for node in _terminals(running)] if running is not None else [],
        "incomplete": bool(journal.volumes_of(state.record, journal.CREATE)),
        "installing": bool(state.record.get("installation")),
        **({"copy_of": state.copy_of} if state.copy_of else {}),
    }


# Attributes of the graphics element, by fact.
_GRAPHICS = {"port": "port", "tls_port": "tlsPort", "websocket": "websocket", "socket": "socket"}


def graphics_of(live: Any) -> list[dict[str, Any]]:
    """Return the addresses and ports of the graphics of a running VM, including ports that libvirt assigned."""
    found = []
    for node in live.iterfind("devices/graphics"):
        values = {name: node.get(attribute) for name, attribute in _GRAPHICS.items()}
        endpoints = {name: value for name, value in values.items() if value and value != "-1"}
        listen = node.find("listen[@address]")
        address = node.get("listen") or (listen.get("address") if listen is not None else None)
        found.append({"type": node.get("type"), **({"address": address} if address else {}), **endpoints})
    return found


def _terminals(live: Any) -> list[Any]:
    """Return the source elements of serial ports, or else of consoles, that are connected to a pseudoterminal."""
    sources = live.findall("devices/serial[@type='pty']/source") or live.findall("devices/console[@type='pty']/source")
    return [source for source in sources if source.get("path")]
