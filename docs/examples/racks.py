# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A filter and a weight for kvm_placement."""


def filter_rack(vm, host):
    """Return why the host cannot take the VM, or None."""
    rack = vm.get("metadata", {}).get("rack")
    return None if rack is None or f"rack_{rack}" in host["tags"] else f"it is not in rack {rack}"


def weight_neighbors(vm, host):
    """Return a number. The host with the lowest sum of all weights wins."""
    return sum(other.get("project") == vm.get("project") for other in host["vms"])
