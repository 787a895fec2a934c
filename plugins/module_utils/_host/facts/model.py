# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of the module _host_state, which is what planners know of a host."""

from __future__ import annotations

from typing import Any, TypedDict

from ..._core.facts import Facts


class VmSummary(TypedDict, total=False):
    """A VM. Options have the format of kvm_vm. The flags are only there if they are true."""

    name: str
    state: str
    uuid: str
    vcpus: int
    memory: str
    template: str | None
    fleet: str | None
    project: str | None
    owner: str | None
    tags: list[str]
    metadata: dict[str, str]
    # The keys `mac` and `network` of each NIC.
    nics: list[dict[str, str]]
    ip: str | None
    snapshots: list[Facts]
    stateless: bool
    filtered: bool
    incomplete: bool
    # With the part `placement`: an entry of the option `vms` of kvm_placement.
    needs: Facts


class HostState(TypedDict, total=False):
    """A host. It always has the first three keys, and the others on request."""

    vms: list[VmSummary]
    maintenance: Facts | None
    hostname: str
    capacity: Facts
    # The facts of kvm_ha_info with `votes` and `needed_votes`. Empty without high availability.
    ha: Facts
    images_in_use: Any
    # The names of the networks and of the pools.
    names: dict[str, list[str]]
    # An entry of the option `hosts` of kvm_placement.
    placement: Facts
    # What each template needs of a host, or None if a pool cannot be read.
    templates: dict[str, Facts] | None
    # From the records on shared storage: old definitions on this host, its own records, and those of a lost host.
    obsolete: list[str]
    records: Facts
    records_of: Facts
    # For the playbook adopt.
    transient: list[str]
    is_onboarded: bool
