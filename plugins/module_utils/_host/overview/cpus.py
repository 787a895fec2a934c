# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The CPU features of a host, and those that its VMs need on another host."""

from __future__ import annotations

from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._domain.devices.disk import is_stateless
from ..._libvirt.cpus import DEFAULT_PLATFORM, host_cpu, needed_cpu, platform_of, provided_features
from ..._vm.current.state import VmState
from .sources import Sources
from .vms import each_vm


def read_cpus(sources: Sources, host: Hypervisor) -> dict[str, Any] | None:
    """Return the `features` of the host, and its VMs in `groups` with the same features. None if they are unknown."""
    cpu = host_cpu(host.connection)
    features = provided_features(host, DEFAULT_PLATFORM, cpu) if cpu else None
    if features is None:
        return None
    groups: dict[frozenset[str], list[str]] = {}
    for name, needed in each_vm(sources, "the CPU", _needed_features, host).items():
        # Emulated VMs on a host with KVM have other features, which are not compared.
        groups.setdefault(needed & features, []).append(name)
    return {
        "features": sorted(features),
        "groups": [{"features": sorted(needed), "vms": names} for needed, names in groups.items()],
    }


def _needed_features(host: Hypervisor, _domain: Any, state: VmState) -> frozenset[str] | None:
    is_live = state.live is not None and not is_stateless(state.live)
    xml = state.live if is_live else state.config
    cpu = needed_cpu(host, xml, is_live)
    return provided_features(host, platform_of(xml), cpu) if cpu else None
