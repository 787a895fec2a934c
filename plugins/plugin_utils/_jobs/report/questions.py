# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What to ask each host once all have answered: its history, some screens, and the records of the silent ones."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.selection import Located, Selector
from .history import periods
from .options import Options
from .site import Site

MOST_SCREENSHOTS, MOST_EVENTS = 200, 200


def questions(site: Site, options: Options, now: int) -> dict[str, dict[str, Any]]:
    """Return the arguments of the modules _history and _overview by host."""
    history = {"periods": periods(bool(set(options.formats) - {"text"})), "end": now, "events": MOST_EVENTS}
    names = [*(host.name for _cluster, host in site.hosts()), *site.failed]
    details: dict[str, dict[str, list[str]]] = {name: {"screenshots": [], "records_of": []} for name in names}
    for host, uuid in _screens(site, options) if options.screenshots else ():
        details[host]["screenshots"].append(uuid)
    for cluster in site.clusters.values():
        for witness in [host for host in cluster.hosts.values() if host.facts.get("records")][:1]:
            details[witness.name]["records_of"] = list(cluster.dead)
    return {name: {"history": history, "details": details[name]} for name in names}


def _screens(site: Site, options: Options) -> list[tuple[str, str]]:
    """Return the hosts and the UUIDs of selected VMs, those with a fault first."""
    vms: list[Located] = [(host.name, vm) for _cluster, host in site.hosts() for vm in host.vms]
    hosts = [name for cluster in site.clusters.values() for name in (*cluster.members, *cluster.off)]
    # A word may only match the VMs of a silent host, which are not known yet.
    with suppress(ValidationError):
        vms = [located for group in Selector(vms, hosts).select(options.select) for located in group]
    ranked = sorted(vms, key=lambda located: (not located[1]["fault"], located[1]["name"]))
    return list(dict.fromkeys((host, vm["uuid"]) for host, vm in ranked if vm["has_screen"]))[:MOST_SCREENSHOTS]
