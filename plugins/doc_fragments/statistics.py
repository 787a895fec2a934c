# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the options for statistics."""

from __future__ import annotations


class ModuleDocFragment:
    """Options of kvm_vm_info and kvm_host_info."""

    DOCUMENTATION = r"""
options:
  statistics:
    description: Also return the use of CPU, memory, disks, and network. This takes O(interval) seconds.
    type: bool
    default: false
  interval:
    description: Time in seconds between the two samples from which O(statistics) are computed, from 0.1 to 3600.
    type: float
    default: 1
"""
