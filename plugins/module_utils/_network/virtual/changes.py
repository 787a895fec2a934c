# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of networks."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.plan import NOW, Change, PlanEntry
from ..._libvirt.changes import Start
from ..._libvirt.objects import inactive_xml
from ..._xml.fields import PropertyChange
from ..._xml.xml import parse_xml, remove_element, to_xml
from .addresses import address_position
from .entries import HOST, NAME, RANGE, Entry, dns_selectors, entry_node, find_node, nodes_of, parent_node
from .guest_ports import connect_ports
from .spec import NetworkSpec
from .state import NETWORKS

ADD, REMOVE, CHANGE = "add", "remove", "change"

# virNetworkUpdateCommand, virNetworkUpdateSection and virNetworkUpdateFlags.
_COMMANDS = {CHANGE: 1, REMOVE: 2, ADD: 3}
_SECTIONS = {HOST: 4, RANGE: 5, NAME: 10, "devices": 7, "portgroups": 9}
_LIVE, _CONFIG = 1, 2


@dataclass(frozen=True)
class DefineNetwork(Change):
    """Define a network and start it if `start` is set. If the start fails, the network is undefined again."""

    name: str
    xml: str
    facts: Any
    start: bool = False

    @property
    def summary(self) -> str:
        addresses = "".join(f", {entry['address']}" for entry in self.facts.get("ip", ()))
        return f"define network {self.name} ({self.facts['mode']}{addresses})"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"network {self.name}", None, self.facts

    def lines(self) -> Sequence[PlanEntry]:
        """Return the definition and the start as separate entries."""
        return [*super().lines(), *(Start(NETWORKS, self.name).lines() if self.start else ())]

    def apply(self, host: Hypervisor) -> None:
        """Define and start the network (virNetworkDefineXML, virNetworkCreate)."""
        network = host.connection.networkDefineXML(self.xml)
        try:
            if self.start:
                network.create()
        except libvirt.libvirtError:
            network.undefine()
            raise


@dataclass(frozen=True)
class EditNetwork(Change):
    """Set properties in the definition of a network. All others stay unchanged, including UUID and MAC address.

    All properties are set at once, because libvirt rejects some intermediate states, such as mode bridge with an
    address. `removed` are the entries that are removed with an address, or are not in its new subnet.
    """

    name: str
    edits: Sequence[PropertyChange]
    spec: NetworkSpec
    when: str = NOW
    removed: Sequence[Entry] = ()
    # Properties that the plan also changes in the running network.
    updated: Collection[str] = ()

    @property
    def summary(self) -> str:
        """Return the changes of all properties. Only used in error messages."""
        return ", ".join(edit.summary for edit in self.edits)

    def lines(self) -> Sequence[PlanEntry]:
        """Return an entry for each property, and for each removed DHCP or DNS entry."""
        removals = [UpdateEntry(self.name, REMOVE, entry, entry, when=self.when) for entry in self.removed]
        edits = [
            PlanEntry(
                edit.summary, edit.field, edit.before, edit.after, NOW if edit.field in self.updated else self.when
            )
            for edit in self.edits
        ]
        return edits + [line for removal in removals for line in removal.lines()]

    def apply(self, host: Hypervisor) -> None:
        """Edit the persistent XML of the network and define it again (virNetworkDefineXML)."""
        config = parse_xml(inactive_xml(NETWORKS.require(host, self.name)))
        if self.spec.edit(config):
            host.connection.networkDefineXML(to_xml(config))


@dataclass(frozen=True)
class UpdateEntry(Change):
    """Add, change, or remove a DHCP or DNS entry in the persistent definition, in the active network, or in both."""

    name: str
    command: str
    entry: Entry
    before: Entry | None = None
    live: bool = False
    config: bool = True
    when: str = NOW
    # virNetworkUpdate would reject the change of the persistent definition.
    redefines: bool = False

    @property
    def summary(self) -> str:
        before = f" (was {self.before})" if self.command == CHANGE else ""
        return f"{self.command} {self.entry}{before}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        after = None if self.command == REMOVE else str(self.entry)
        what = f"{self.entry.section} {self.entry.key}"
        return what, str(self.before) if self.before else None, after

    def apply(self, host: Hypervisor) -> None:
        """Update the persistent definition, then the active network (virNetworkUpdate)."""
        network = NETWORKS.require(host, self.name)
        if self.config and self.redefines:
            host.connection.networkDefineXML(to_xml(self._edited(parse_xml(inactive_xml(network)))))
        elif self.config:
            self._update(network, parse_xml(inactive_xml(network)), _CONFIG)
        if self.live and network.isActive():
            self._update(network, parse_xml(network.XMLDesc(0)), _LIVE)

    def _update(self, network: Any, xml: Any, flag: int) -> None:
        position = address_position(xml, self.entry.address) if self.entry.address else -1
        selectors = dns_selectors(xml, self.entry) if (self.command, self.entry.section) == (REMOVE, NAME) else None
        for node in selectors or [self._node(xml)]:
            network.update(_COMMANDS[self.command], _SECTIONS[self.entry.section], position, to_xml(node), flag)

    def _edited(self, xml: Any) -> Any:
        if self.command == REMOVE:
            for node in nodes_of(xml, self.entry):
                remove_element(node)
        else:
            parent_node(xml, self.entry).append(self._node(xml))
        return xml

    def _node(self, xml: Any) -> Any:
        """Return the new element of the entry. If the entry changes, other content of its element is preserved."""
        node = find_node(xml, self.entry) if self.command == CHANGE else None
        if node is None:
            return entry_node(self.entry)
        for key in ("mac", "name", "ip"):
            node.attrib.pop(key, None)
        for key, value in self.entry.values:
            node.set(key, value)
        return node


@dataclass(frozen=True)
class UpdateElement(Change):
    """Add, change, or remove an entry of the option portgroups or devices in the running network."""

    name: str
    command: str
    option: str
    label: str
    xml: str

    @property
    def summary(self) -> str:
        return f"{self.command} {self.label} in the running network"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        before, after = {ADD: (None, "present"), REMOVE: ("present", None)}.get(self.command, ("outdated", "updated"))
        return f"{self.label} in the running network", before, after

    def apply(self, host: Hypervisor) -> None:
        NETWORKS.require(host, self.name).update(_COMMANDS[self.command], _SECTIONS[self.option], -1, self.xml, _LIVE)


@dataclass(frozen=True)
class Restart(Change):
    """Stop and start a network. If the start fails, it runs with its previous settings again."""

    name: str

    @property
    def summary(self) -> str:
        return f"restart network {self.name}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"network {self.name} state", "active", "restarted"

    def apply(self, host: Hypervisor) -> None:
        network = NETWORKS.require(host, self.name)
        previous = network.XMLDesc(0)
        network.destroy()
        try:
            network.create()
        except libvirt.libvirtError as error:
            host.connection.networkCreateXML(previous)
            connect_ports(host, self.name)
            raise KvmError(
                f"Network '{self.name}' does not start with its new definition, and runs with the previous one until "
                f"it is stopped; correct the options (libvirt: {' '.join(str(error).split())})."
            ) from error


@dataclass(frozen=True)
class ConnectPorts(Change):
    """Connect the NICs of running VMs to a network, with its current settings."""

    name: str
    vms: Sequence[str]

    @property
    def summary(self) -> str:
        return f"reconnect running VMs {', '.join(self.vms)}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "reconnected VMs", None, list(self.vms)

    def apply(self, host: Hypervisor) -> None:
        connect_ports(host, self.name)
