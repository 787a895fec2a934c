# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variable kvm_cpu_model: what a host must know to give new VMs the CPU of their cluster."""

from __future__ import annotations

from typing import Any

from ...module_utils._core.facts import Facts
from .._engine.picture import Cluster


def _offers(cluster: Cluster) -> dict[str, Facts]:
    """Return the offers of the hosts that have answered, and the recorded ones of those that are off."""
    offers = {name: host.state.get("placement") or {} for name, host in cluster.hosts.items()}
    return offers | {name: cluster.power.record[name]["offer"] for name in cluster.off}


def _is_baseline(cluster: Cluster) -> bool:
    return str(cluster.settings.get("cpu_model")).strip().lower() == "baseline"


def cpu_option(cluster: Cluster) -> dict[str, Any]:
    """Return the option cluster_cpu of kvm_fleet, in which equal CPUs appear once."""
    cpus: list[Facts] = []
    for offer in _offers(cluster).values() if _is_baseline(cluster) else ():
        if offer.get("cpu") and offer["cpu"] not in cpus:
            cpus.append(offer["cpu"])
    return {"model": cluster.settings.get("cpu_model") or "", "hosts": cpus}


def cpu_notes(cluster: Cluster) -> list[str]:
    """Return a note if the baseline lacks hosts."""
    unknown = [*cluster.silent, *(name for name, offer in _offers(cluster).items() if not offer.get("cpu"))]
    if not (unknown and _is_baseline(cluster)):
        return []
    return [f"The CPU of {', '.join(unknown)} is unknown, and does not count for the baseline of new VMs."]
