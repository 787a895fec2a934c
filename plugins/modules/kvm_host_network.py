#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_host_network
short_description: Configure the bonds, VLANs, bridges, and tunnels of a KVM host
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Create the interfaces that a host needs for the logical networks of its cluster, through netplan on Debian and
    Ubuntu, and through nmstate on the RHEL family. nmstate is not tested on hosts.
  - Before a change, the host starts a timer. If the control node does not confirm the change through a new connection
    within O(timeout), the host restores its previous configuration, and the task fails. A local connection always
    confirms.
  - Existing configuration files are not edited. If an interface becomes a port of a bond or a bridge, its addresses,
    routes, and name servers move there.
  - A change that would remove or interrupt an address or an interface of Corosync is refused, also in check mode,
    because the cluster would fence the host. Take the host out of the cluster first.
  - Networks and uplinks of earlier runs stay until they are listed with the state V(absent).
  - The module must run as root on the host. The role C(kvmops.datacenter.cluster_networking) also installs packages,
    creates the libvirt networks, and verifies the result.
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
options:
  networks:
    description: Logical networks. An entry replaces the earlier entry with the same name.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: Name of the network, and of its libvirt network.
        type: str
        required: true
      uplink:
        description:
          - An entry of O(uplinks), or an existing NIC, bond, VLAN, or bridge. Required unless the network is absent.
          - With O(networks[].vxlan), the logical network that carries the tunnel.
        type: str
      vlan:
        description: VLAN ID from V(1) to V(4094). If not set, frames are untagged.
        type: int
      vxlan:
        description: Connect the hosts through a VXLAN tunnel. It is neither encrypted nor authenticated.
        type: dict
        suboptions:
          id:
            description: VXLAN network identifier.
            type: int
            required: true
          port:
            description: UDP port.
            type: int
            default: 4789
          group:
            description: Multicast address. If not set, all hosts with an address in the uplink are static peers.
            type: str
          peers:
            description: Addresses of additional static peers, such as a router.
            type: list
            elements: str
      roles:
        description:
          - Purposes of the network. V(vm) and V(display) need a bridge and a libvirt network. All except V(vm) need an
            address on each host.
        type: list
        elements: str
        choices: [vm, migration, storage, management, display]
        default: [vm]
      bridge:
        description: Name of the Linux bridge that is created for the network. Defaults to C(br-) and its name.
        type: str
      mtu:
        description:
          - MTU in bytes. The MTU of the uplink is raised if necessary.
          - Defaults to V(1500) for a VLAN, and to the MTU of the uplink for an untagged network. A VXLAN gets V(1500),
            or less if its uplink has no room for the headers.
        type: int
      addresses:
        description:
          - "Address of each host, or a list of addresses, such as V({kvm1: 192.0.2.11/24})."
          - If not set, an untagged network keeps the addresses of its uplink, including DHCP.
        type: dict
      gateway:
        description: Default gateway for each IP version. An empty list removes the existing default routes.
        type: list
        elements: str
      dns:
        description: Addresses of name servers. On Debian and Ubuntu, they require systemd-resolved.
        type: list
        elements: str
      qos:
        description: Default bandwidth limits of each NIC of a VM in this network. An empty dictionary removes them.
        type: dict
        suboptions:
          inbound:
            description: Limits for traffic that a guest receives.
            type: dict
            suboptions: &rate
              average:
                description: Average rate in KiB per second.
                type: int
              peak:
                description: Maximum rate of a burst in KiB per second. Defaults to the average.
                type: int
              burst:
                description: Maximum size of a burst in KiB.
                type: int
          outbound:
            description: Limits for traffic that a guest sends.
            type: dict
            suboptions: *rate
      required:
        description: With V(false), hosts without the uplink skip the network, and its problems are only warnings.
        type: bool
        default: true
      state:
        description: V(absent) deletes the interfaces of the network. This is refused while VMs use its bridge.
        type: str
        choices: [present, absent]
        default: present
  uplinks:
    description: Bonds and bridges to create. Do not list existing interfaces.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: Name of the interface, up to 15 characters.
        type: str
        required: true
      type:
        description: A bond, a VLAN-aware Linux bridge, or an Open vSwitch bridge. Required unless the uplink is absent.
        type: str
        choices: [bond, bridge, ovs]
      ports:
        description: The NICs of a bond, or the one NIC or bond of a bridge. Required unless the uplink is absent.
        type: list
        elements: str
      mode:
        description: Mode of a bond. Defaults to V(active-backup), which needs no configuration of the switch.
        type: str
        choices: [active-backup, 802.3ad, balance-xor, balance-rr, broadcast, balance-tlb, balance-alb]
      datapath:
        description: Datapath of Open vSwitch. Defaults to V(system), the kernel. V(netdev) runs in user space.
        type: str
        choices: [system, netdev]
      state:
        description: V(absent) deletes the uplink. Its ports get their original configuration.
        type: str
        choices: [present, absent]
        default: present
  host:
    description: Name of this host in O(networks[].addresses). Defaults to its name in the inventory.
    type: str
  timeout:
    description: Time in seconds after which the host rolls back a change that was not confirmed.
    type: int
    default: 120
  trial:
    description: Internal. The action plugin sets it to follow a change.
    type: dict
    suboptions:
      id:
        description: ID of the change.
        type: str
        required: true
      confirm:
        description: Keep the change.
        type: bool
        required: true
seealso:
  - module: kvmops.datacenter.kvm_network
  - module: kvmops.datacenter.kvm_network_check
"""

EXAMPLES = r"""
- name: Create a bridge for VMs on a spare NIC
  kvmops.datacenter.kvm_host_network:
    networks:
      - name: guests
        uplink: eth2
  register: interfaces

- name: Create the libvirt network
  kvmops.datacenter.kvm_network:
    networks: "{{ interfaces.host.libvirt_networks }}"
"""

RETURN = r"""
host:
  description: The host after the change.
  returned: success
  type: dict
  contains:
    name:
      description: Name of the host.
      type: str
    networks:
      description: Logical networks with their interface, MTU, and addresses.
      type: list
      elements: dict
    interfaces:
      description: Interfaces of these networks, with C(name), C(type), C(parent), and C(master).
      type: list
      elements: dict
    libvirt_networks:
      description: Entries for M(kvmops.datacenter.kvm_network).
      type: list
      elements: dict
    missing_packages:
      description: Packages that must be installed first. Only check mode succeeds without them.
      type: list
      elements: str
    package_manager:
      description: V(apt) or V(dnf).
      type: str
plan:
  description: Changes that were made, would be made in check mode, or were rolled back.
  returned: success, or after a rollback
  type: list
  elements: dict
  sample:
    - summary: create bridge br-guests (mtu 1500)
      when: now
restart_required:
  description: Always empty.
  returned: success
  type: list
  elements: str
rollback_seconds:
  description: Time from the start of the change to the end of the rollback.
  returned: after a rollback
  type: float
  sample: 121.4
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
    timeout_option,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import single_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.host.plan import configure_networks
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.host.spec import host_network_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.machine import local_machine


def main() -> None:
    options = {**host_network_options(), **timeout_option(), **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as host:
        report(single_result(configure_networks(host, module.params, module.check_mode), "host", module._diff))


if __name__ == "__main__":
    main()
