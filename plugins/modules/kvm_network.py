#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_network
short_description: Manage virtual networks
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Create, update, start, stop, and delete virtual networks on a libvirt host.
  - Changes of DHCP and DNS entries, port groups, and macvtap devices are applied to the running network. All other
    changes require a restart of the network, see O(apply).
  - Running VMs are reconnected if they have lost their connection to the network, or have its previous settings.
  - Options that are not set, and settings that have no option, are preserved.
extends_documentation_fragment:
  - kvmops.datacenter.lists.networks
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
options:
  name:
    description: Name of the network.
    type: str
  mode:
    description:
      - Forwarding mode. A new network uses V(nat) if this option is not set, but see O(bridge).
      - V(nat) - guests access external networks with the IP address of the host.
      - V(route) - guests access external networks, and can be accessed from there, with their own IP addresses.
      - V(open) - like V(route), but libvirt adds no firewall rules.
      - V(isolated) - guests can only communicate with each other and with the host.
      - V(bridge) - guests are connected to the existing host bridge O(bridge).
      - V(ovs) - guests are connected to the existing Open vSwitch bridge O(bridge).
      - V(macvtap) - guests are attached directly to O(device) or one of O(devices). They cannot reach the host there.
      - V(hostdev) - each NIC gets an SR-IOV virtual function of O(device), or one of O(devices). Only the definition
        of such networks is tested.
    type: str
    choices: [nat, route, open, isolated, bridge, ovs, macvtap, hostdev]
  bridge:
    description:
      - Name of the bridge. With O(mode=bridge) and O(mode=ovs), the bridge must exist. Otherwise libvirt creates it,
        and no interface of the host may have that name.
      - A new network without O(mode) and O(ip) uses this existing bridge, with the mode V(bridge) or V(ovs).
      - If not set, libvirt chooses a free name.
    type: str
  device:
    description:
      - Host interface to which traffic is forwarded with O(mode=nat), O(mode=route), and O(mode=macvtap). It must
        exist. With O(mode=hostdev), the physical function.
      - With O(mode=nat) and O(mode=route), set it to V("") to allow any interface.
    type: str
  devices:
    description:
      - Pool of host interfaces with O(mode=macvtap). With O(mode=hostdev), PCI addresses of virtual functions, such
        as V(0000:03:10.0). Quote them.
      - Mutually exclusive with O(device).
    type: list
    elements: str
  macvtap_mode:
    description:
      - Traffic between guests with O(mode=macvtap). Defaults to V(bridge) for a new network.
      - V(bridge) connects them directly, V(vepa) through an external switch that reflects traffic, and V(private)
        isolates them. V(passthrough) assigns one host interface to each NIC.
    type: str
    choices: [bridge, vepa, private, passthrough]
  nat_ipv6:
    description: Translate IPv6 addresses, too. Requires O(mode=nat). By default, IPv6 is routed.
    type: bool
  routes:
    description: Static routes of the host to subnets behind guests. Set it to V([]) to remove all routes.
    type: list
    elements: dict
    suboptions:
      destination:
        description: Subnet, such as V(203.0.113.0/24).
        type: str
        required: true
      gateway:
        description: Address of the router. It must be in a subnet of O(ip).
        type: str
        required: true
      metric:
        description: Metric of the route. Lower values are preferred. V(0) restores the default.
        type: int
  port_isolation:
    description:
      - Block traffic between the guests on this host. They still reach the host and external networks.
      - Requires a mode with a Linux bridge. The option C(isolated) of a NIC takes precedence.
    type: bool
  vlan:
    description:
      - VLANs of NICs that have none of their own, and none from their port group.
      - Requires O(mode=ovs), or O(mode=bridge) and libvirt 11.0. SR-IOV devices support a single tag with
        O(mode=hostdev) and O(macvtap_mode=passthrough).
    type: dict
    suboptions: &vlan
      tags:
        description: VLAN IDs. Several IDs create a trunk. Set it to V([]) to remove all VLAN settings.
        type: list
        elements: int
      trunk:
        description:
          - Pass a single VLAN to the guest with its tag. Always enabled for several VLANs.
          - Set it to V(false) to change a trunk to an access port.
        type: bool
      native:
        description: Native VLAN of a trunk. Must be one of the tags.
        type: int
      native_mode:
        description: Tagging of the native VLAN. Defaults to V(untagged).
        type: str
        choices: [tagged, untagged]
  bandwidth:
    description:
      - Limits for all guests together. They apply to traffic that the host routes, sends, or receives on the bridge,
        but not to traffic between its ports.
      - Not supported with O(mode=macvtap) and O(mode=hostdev).
    type: dict
    suboptions: &bandwidth
      inbound:
        description: Limits for traffic that guests receive.
        type: dict
        suboptions: &rate
          average:
            description: Average rate in KiB per second. V(0) removes the limit.
            type: int
          peak:
            description: Maximum rate of a burst in KiB per second. V(0) removes the limit.
            type: int
          burst:
            description: Maximum size of a burst at peak rate in KiB. V(0) removes the limit.
            type: int
      outbound:
        description: Limits for traffic that guests send.
        type: dict
        suboptions: *rate
  portgroups:
    description:
      - Named settings that a NIC selects with its option C(portgroup). Settings of the NIC take precedence.
      - Port groups that are not listed are removed. This is not allowed while a VM refers to them.
    type: list
    elements: dict
    suboptions:
      name:
        description: Name of the port group.
        type: str
        required: true
      default:
        description: Use this port group for NICs that select none. Only one port group can be the default.
        type: bool
      vlan:
        description: VLANs of the NICs, with the same requirements as O(vlan).
        type: dict
        suboptions: *vlan
      bandwidth:
        description: Limits for each NIC.
        type: dict
        suboptions: *bandwidth
  extra_xml:
    description:
      - Changes to the network XML of libvirt for which there is no option. They are applied after all other options,
        and require a restart of the network. The result must match the schema of libvirt.
      - Elements that an earlier run added are removed when they are no longer listed. Attributes keep their value
        when their entry is removed.
    type: list
    elements: dict
    suboptions:
      xpath:
        description:
          - XPath expression that selects the elements to change, such as V(/network). It must match at least one
            element, unless O(extra_xml[].state=absent).
          - The prefix C(dnsmasq) is defined for options of dnsmasq.
        type: str
        required: true
      attribute:
        description: Attribute of the selected elements. Mutually exclusive with O(extra_xml[].xml).
        type: str
      value:
        description: Value of O(extra_xml[].attribute).
        type: str
      xml:
        description: One XML element to add to each of the selected elements.
        type: str
      state:
        description: V(present) sets the attribute or adds the element. V(absent) removes it.
        type: str
        choices: [present, absent]
        default: present
  apply:
    description:
      - When changes to a running network take effect. RV(restart_required) lists the changes that are pending.
      - V(live) - immediately if libvirt supports it, otherwise at the next start of the network.
      - V(next_boot) - at the next start. The running network and its VMs do not change.
      - V(restart) - immediately. If a change requires it, the network is restarted, and its running VMs are
        reconnected. The plan lists them. VMs are never restarted.
    type: str
    choices: [live, next_boot, restart]
    default: live
  domain:
    description: DNS domain of the guests. Set it to V("") to remove the domain.
    type: str
  mtu:
    description: MTU of the bridge in bytes. Set it to V(0) to use the default of libvirt.
    type: int
  ip:
    description:
      - IP addresses of the host in the network. Set it to V([]) to remove all addresses.
      - Required with O(mode=nat) and O(mode=route). A subnet must not overlap with a subnet of another virtual network
        or of a host interface.
      - If an address changes, its DHCP ranges and hosts are kept if they are in the new subnet. The plan lists those
        that are removed.
    type: list
    elements: dict
    suboptions:
      address:
        description: IP address with prefix length, such as V(192.0.2.1/24).
        type: str
        required: true
      dhcp:
        description: DHCP server for this subnet. A network supports DHCP on one IPv4 subnet and one IPv6 subnet.
        type: dict
        suboptions:
          ranges:
            description: Ranges of dynamic addresses. They must not overlap. Set it to V([]) to remove all ranges. A
              range keeps the lease time of the range that it replaces.
            type: list
            elements: dict
            suboptions:
              start:
                description: First address of the range.
                type: str
                required: true
              end:
                description: Last address of the range.
                type: str
                required: true
          hosts:
            description: Static address assignments. Set it to V([]) to remove all assignments. Several assignments
              with one name take effect after a restart of the network.
            type: list
            elements: dict
            suboptions:
              mac:
                description: MAC address of the guest. Quote it, because YAML parses some MAC addresses as numbers.
                  Only for IPv4.
                type: str
              id:
                description: DHCP unique identifier (DUID) of the guest. Only for IPv6.
                type: str
              name:
                description: Hostname to assign to the guest. Without a MAC address or DUID, the guest is
                  identified by this name.
                type: str
              ip:
                description: IP address to assign to the guest. It must not be the address of the host.
                type: str
                required: true
  dns:
    description: DNS server of the network.
    type: dict
    suboptions:
      forwarders:
        description: IP addresses of DNS servers that resolve other names. Set it to V([]) to use the DNS servers of the
          host.
        type: list
        elements: str
      hosts:
        description: DNS records in addition to the names of the guests. Set it to V([]) to remove them. Records can
          share a name or an address.
        type: list
        elements: dict
        suboptions:
          ip:
            description: IP address.
            type: str
            required: true
          names:
            description: Hostnames of the IP address.
            type: list
            elements: str
            required: true
  state:
    description:
      - V(present) - the network is defined. It is neither started nor stopped.
      - V(active) - the network is defined and started.
      - V(inactive) - the network is defined and stopped. Not allowed while running VMs are connected to it.
      - V(absent) - the network is stopped and deleted. Not allowed while any VM is connected to it.
      - VMs whose NIC uses the bridge of the network also count as connected.
    type: str
    choices: [present, active, inactive, absent]
    default: active
  autostart:
    description:
      - Start the network when the host boots.
      - Defaults to V(true) for a new network with O(state=active). If not set, an existing network is not changed.
    type: bool
seealso:
  - module: kvmops.datacenter.kvm_network_info
  - name: libvirt network XML format
    description: Description of the forwarding modes.
    link: https://libvirt.org/formatnetwork.html
"""

EXAMPLES = r"""
- name: Create a NAT network with DHCP and DNS
  kvmops.datacenter.kvm_network:
    name: guests
    bridge: virbr-guests
    domain: guests.example.org
    ip:
      - address: 192.0.2.1/24
        dhcp:
          ranges:
            - start: 192.0.2.100
              end: 192.0.2.200
          hosts:
            - mac: "52:54:00:00:00:10"
              name: db01
              ip: 192.0.2.10
    dns:
      hosts:
        - ip: 192.0.2.1
          names: [gateway]

- name: Create an isolated network with jumbo frames
  kvmops.datacenter.kvm_network:
    name: backend
    mode: isolated
    mtu: 9000

- name: Create a network that uses an existing host bridge
  kvmops.datacenter.kvm_network:
    name: office
    bridge: br0

- name: Create a network with VLANs on Open vSwitch
  kvmops.datacenter.kvm_network:
    name: tenants
    mode: ovs
    bridge: ovs0
    portgroups:
      - name: web
        default: true
        vlan:
          tags: [10]
      - name: router
        vlan:
          tags: [10, 20]
          native: 10

- name: Add a route, restart the network, and reconnect its running VMs
  kvmops.datacenter.kvm_network:
    name: guests
    routes:
      - destination: 203.0.113.0/24
        gateway: 192.0.2.10
    apply: restart

- name: Delete a network
  kvmops.datacenter.kvm_network:
    name: backend
    state: absent

- name: Manage several networks in one task
  kvmops.datacenter.kvm_network:
    networks:
      - name: storage
        mode: isolated
      - name: dmz
        mode: bridge
        bridge: br1
"""

RETURN = r"""
network:
  description:
    - Definition of the network after the task, in the format of the module options. In check mode, the current
      definition.
    - The running network can differ from its definition, see RV(restart_required).
  returned: if O(name) is set
  type: dict
  contains:
    name:
      description: Name of the network.
      type: str
      returned: always
    mode:
      description: Forwarding mode.
      type: str
      returned: if the network exists
    bridge:
      description: Name of the bridge.
      type: str
      returned: if the network has a bridge
    device:
      description: Host interface to which traffic is forwarded.
      type: str
      returned: if set
    devices:
      description: Host interfaces for macvtap, or PCI addresses of virtual functions.
      type: list
      elements: str
      returned: if set
    macvtap_mode:
      description: Mode of the macvtap devices.
      type: str
      returned: if set
    nat_ipv6:
      description: Whether IPv6 addresses are translated.
      type: bool
      returned: if set
    routes:
      description: Static routes.
      type: list
      elements: dict
      returned: if set
    port_isolation:
      description: Whether traffic between guests is blocked.
      type: bool
      returned: if set
    vlan:
      description: VLANs of the NICs.
      type: dict
      returned: if set
    bandwidth:
      description: Limits for all guests together.
      type: dict
      returned: if set
    portgroups:
      description: Port groups.
      type: list
      elements: dict
      returned: if set
    domain:
      description: DNS domain of the guests.
      type: str
      returned: if set
    mtu:
      description: MTU of the bridge in bytes.
      type: int
      returned: if set
    ip:
      description: IP addresses of the host in the network, with DHCP settings.
      type: list
      elements: dict
      returned: if the network exists
    dns:
      description: Forwarders and additional records of the DNS server.
      type: dict
      returned: if the network exists
    state:
      description: V(active), V(inactive), or V(absent).
      type: str
      returned: always
    autostart:
      description: Whether the network starts when the host boots.
      type: bool
      returned: if the network exists
    uuid:
      description: UUID of the network.
      type: str
      returned: if the network exists
  sample:
    name: guests
    mode: nat
    bridge: virbr-guests
    ip:
      - address: 192.0.2.1/24
        dhcp:
          ranges:
            - start: 192.0.2.100
              end: 192.0.2.200
          hosts: []
    dns:
      forwarders: []
      hosts: []
    state: active
    autostart: true
    uuid: 9a05da11-e96b-47f3-8253-a3a482e445f5
networks:
  description: State of the networks after the task, in the format of RV(network), without networks that failed.
  returned: if O(networks) is set
  type: list
  elements: dict
plan:
  description: Changes in the order in which they were made. In check mode, changes that would be made.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the network.
      type: str
      returned: if O(networks) is set
    summary:
      description: Summary of the change.
      type: str
      returned: always
    when:
      description: When the change takes effect. V(now), or V(next_boot) after the next restart of the network.
      type: str
      returned: always
  sample:
    - summary: set mtu 1500 -> 9000
      when: next_boot
restart_required:
  description:
    - Changes that take effect after the next restart of the network, or at the next boot of a VM.
    - With O(networks), a dictionary with a list for each network.
  returned: success
  type: list
  elements: str
  sample:
    - "mtu: 1500 -> 9000 takes effect after a restart of the network; set apply to restart"
errors:
  description: Errors by network name.
  returned: if a network of O(networks) failed
  type: dict
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.check_mode import AssumedObjects
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import connection_options, module_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import converge
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import ListModule
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.resource import NETWORK
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.spec import (
    NetworkSpec,
    network_options,
)


def main() -> None:
    module = ListModule("networks", network_options(), connection_options())
    with module_result(module) as report:
        specs = module.specs(NetworkSpec.from_params)
        with connect(module.params["uri"], module.run_command) as host:
            host.assumed = AssumedObjects.from_params(module.params, module.check_mode)
            report(module.result(converge(host, NETWORK, specs, dry_run=module.check_mode)))


if __name__ == "__main__":
    main()
