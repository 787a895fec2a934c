#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_host
short_description: Configure libvirt, the firewall, and the kernel of a KVM host
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Enable the monolithic or the modular daemons of libvirt, whichever the host uses, and manage their settings, the
    firewall, the kernel, and monitoring services. Options that are not set are not managed.
  - The module never stops VMs, and never reboots the host. It restarts libvirt if its settings have changed. If libvirt
    does not start with the new settings, the previous ones are restored.
  - The module must run as root on the host. It does not install packages. The role
    C(kvmops.datacenter.host_onboarding) installs them, and then runs this module.
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
  - kvmops.datacenter.kernel
options:
  settings:
    description:
      - Settings in the files of C(/etc/libvirt), by name. Other settings and comments are kept.
      - Unknown names and passwords are rejected. Write numbers without quotes.
    type: dict
    suboptions:
      libvirtd:
        description: Settings of C(libvirtd.conf). With modular daemons, of C(virtqemud.conf) and C(virtproxyd.conf).
        type: dict
      qemu:
        description: Settings of C(qemu.conf). Most of them apply to a VM when it is started the next time.
        type: dict
      virtlogd:
        description: Rotation of the logs of VMs, with C(max_size) in bytes, C(max_backups), and C(max_age_days).
        type: dict
  lock_directory:
    description:
      - Turn on the lock manager C(virtlockd), with its locks in this directory. All hosts must share it.
      - In the RHEL family, an SELinux module allows the locks on NFS, CIFS, or GlusterFS.
    type: path
  enable_units:
    description: If V(false), the units of libvirt stay enabled or disabled as they are, except the sockets
      of C(virtlogd) and C(virtlockd).
    type: bool
    default: true
  tls_clients:
    description:
      - Inventory names of the hosts that can connect with C(qemu+tls://). An empty list closes the TLS socket.
      - Requires the certificates of M(kvmops.datacenter.kvm_host_trust).
      - Other entries of C(tls_allowed_dn_list) are kept. To change them, list them in O(settings.libvirtd).
    type: list
    elements: str
  guest_shutdown:
    description: Enable the service C(libvirt-guests), which stops the VMs when the host shuts down.
    type: dict
    suboptions:
      action:
        description: Shut down the guests, or save their memory to disk.
        type: str
        choices: [shutdown, suspend]
      timeout:
        description: Seconds to wait for the guests. V(0) waits without a limit.
        type: int
      parallel:
        description: Number of guests that shut down at the same time.
        type: int
      restart:
        description: Start the same VMs again after the boot, also those without autostart.
        type: bool
  firewall:
    description:
      - Allow the migration ports and the management ports only for some addresses. The management ports are 16514 for
        libvirt, 9100 and 9177 with O(exporters=true), and 9090 with O(cockpit=true). SSH is not restricted.
      - The rules are added to the default zone of firewalld or to ufw, if one is active. Otherwise, they are in the
        nftables table C(kvmops). Other rules are kept.
    type: dict
    suboptions:
      state:
        description: V(absent) deletes the rules.
        type: str
        choices: [present, absent]
        default: present
      peers:
        description: IP addresses of the other hosts. They can connect to all these ports.
        type: list
        elements: str
        default: []
      ha_addresses:
        description:
          - IP addresses of the links of Corosync. Its UDP ports 5405 to 5412 are allowed only for these, for
            O(firewall.peers), and for the nodes in C(corosync.conf).
          - If not set, only members of a high availability cluster of this collection have rules for these ports.
        type: list
        elements: str
      management_addresses:
        description: IP addresses or networks that can connect to the management ports.
        type: list
        elements: str
        default: []
      migration_ports:
        description: Range from C(migration_port_min) to C(migration_port_max) of C(qemu.conf).
        type: str
        default: 49152-49215
  hooks:
    description:
      - Scripts that libvirt runs as root when a VM starts, stops, or migrates, in the order of the list.
      - Scripts of earlier runs that are not listed are deleted. Hooks of other programs are kept.
      - A script gets the name of the VM and the event as arguments, and the domain XML as input. Its output goes to
        the journal. It must not call libvirt.
    type: list
    elements: dict
    suboptions:
      name:
        description: Name of the script, with letters, digits, dots, hyphens, and underscores.
        type: str
        required: true
      events:
        description:
          - When to run the script. libvirt has no event before a VM stops.
          - V(before_start) and V(after_start) - before and after QEMU is started, also for an incoming migration.
          - V(after_stop) - after QEMU has ended for any reason, also after a failed start and an outgoing migration.
          - V(before_migration) - on the destination of a migration.
          - V(after_migration) - on the source of a successful migration. Requires libvirt 10.5.
          - If the script fails for V(before_start) or V(before_migration), libvirt refuses the operation.
        type: list
        elements: str
        required: true
      script:
        description: Text of the script, which begins with C(#!).
        type: str
        required: true
      timeout:
        description: Seconds after which the script is killed, and counts as failed. The maximum is V(3600).
        type: int
        default: 30
  exporters:
    description: Run the Prometheus exporters for the node and, except in the RHEL family, for libvirt.
    type: bool
  cockpit:
    description: Run the web interface Cockpit.
    type: bool
  timeout:
    description: Seconds to wait for migrations and other jobs of VMs before libvirt is restarted.
    type: int
    default: 600
seealso:
  - module: kvmops.datacenter.kvm_host_check
  - module: kvmops.datacenter.kvm_host_info
"""

EXAMPLES = r"""
- name: Require TLS for migrations, and keep more logs of VMs
  kvmops.datacenter.kvm_host:
    settings:
      qemu:
        migrate_tls_force: true
      virtlogd:
        max_backups: 10

- name: Reserve 16 GiB of hugepages, and turn on the IOMMU
  kvmops.datacenter.kvm_host:
    kernel:
      hugepages:
        - size: 2MiB
          pages: 8192
      iommu: true
"""

RETURN = r"""
host:
  description: The host.
  returned: success
  type: dict
  sample:
    name: kvm1.example.org
plan:
  description: Changes that were made, or would be made in check mode.
  returned: success
  type: list
  elements: dict
  sample:
    - summary: set migrate_tls_force to 1 in /etc/libvirt/qemu.conf
      when: now
restart_required:
  description: Reasons why the host must be rebooted. Each run returns them until the settings have taken effect.
  returned: success
  type: list
  elements: str
  sample: [the IOMMU is off]
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
    timeout_option,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import single_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.setup.plan import configure_host
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.setup.spec import host_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.machine import local_machine


def main() -> None:
    options = {**host_options(), **timeout_option(600), **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as host:
        report(single_result(configure_host(host, module.params, module.check_mode), "host", module._diff))


if __name__ == "__main__":
    main()
