# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the option `kernel` of kvm_host and kvm_host_check."""

from __future__ import annotations


class ModuleDocFragment:
    """Fragments of module documentation."""

    DOCUMENTATION = r"""
options:
  pools:
    description:
      - Storage pools of the host, with the options of M(kvmops.datacenter.kvm_pool). They are not created.
      - They determine the packages that the host needs, and in the RHEL family the SELinux booleans that are turned on.
    type: list
    elements: dict
    default: []
  kernel:
    description: Desired settings of the kernel. Settings that are not set are not managed.
    type: dict
    suboptions:
      hugepages:
        description:
          - Hugepages to reserve. They must leave 1 GiB to the host. An empty list releases those of earlier runs.
          - If the host does not have enough free memory, they are allocated at the next boot.
        type: list
        elements: dict
        suboptions:
          size:
            description: Size of a page, V(2MiB) or V(1GiB).
            type: str
            required: true
          pages:
            description: Number of pages.
            type: int
            required: true
      iommu:
        description:
          - Add C(intel_iommu=on iommu=pt) to the kernel arguments in GRUB, so that VMs can use PCI devices of the host.
            V(false) removes them for the next boot.
        type: bool
      nested:
        description: Allow guests to run VMs with KVM. A change requires a reboot.
        type: bool
      ksm:
        description: Merge identical memory pages of VMs while free memory is low. Requires the package C(ksmtuned).
        type: bool
      ksm_free_percent:
        description: Merge pages if less than this percentage of the memory is free. The default of ksmtuned is 20.
        type: int
      ksm_interval:
        description: Seconds between checks of the free memory. The default of ksmtuned is 60.
        type: int
      swappiness:
        description: Value of C(vm.swappiness). With low values, the kernel drops caches before it swaps VMs.
        type: int
      sysctl:
        description: Kernel parameters by name. Removed parameters keep their value until the next boot.
        type: dict
      tuned_profile:
        description: Profile of tuned, such as V(virtual-host). Requires the package C(tuned).
        type: str
      cpu_governor:
        description: Frequency governor of all CPUs, such as V(performance), for hosts without a tuned profile.
        type: str
"""
