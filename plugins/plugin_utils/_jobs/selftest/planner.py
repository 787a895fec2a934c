# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook selftest: what each host tests, and the next host, to which it migrates its VMs."""

from __future__ import annotations

import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleConnectionFailure

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._host.selftest.vm import live_migration
from ..._actions.atomic_download import AtomicDownload
from ..._cluster.cpus import cpu_option
from ..._cluster.pools import storage_layout, takes_disks
from ..._engine.picture import Cluster, Host
from ..._engine.plan import Plan, Reader, Step
from ..._engine.planner import Planner

# The defaults of the inventory that decide where a VM can run.
_DEFAULTS = ("cpu", "machine", "domain_type")


def read(host: Reader) -> dict[str, Any]:
    """Read the facts of a host. With an `error`, it stays in the play, so that the table is shown in any case."""
    logical = {"networks": host.settings["cluster_networks"], "uplinks": host.settings["uplinks"]}
    try:
        facts = host.preview("_selftest", phase="facts")
        interfaces = host.preview("kvm_host_network", **logical) if logical["networks"] else {}
    except AnsibleConnectionFailure as error:
        return {"error": str(error)}
    for result in (facts, interfaces):
        if result.get("failed") or result.get("unreachable"):
            return {"error": str(result.get("msg"))}
    return {"state": facts["state"], "platform": facts["platform"], "interfaces": interfaces.get("host") or {}}


def _in_use(entries: Sequence[Facts]) -> list[Facts]:
    return [entry for entry in entries if entry.get("state") not in ("absent", "inactive")]


def _pools(host: Host) -> list[dict[str, Any]]:
    """Return the pools of the inventory, or without any, the default pool. Those of other tools are left alone."""
    shared = [pool["name"] for pool in storage_layout(host.settings["pools"])["shared"]]
    listed = host.settings["pools"] or [{"name": name} for name in host.facts["state"]["pools"] if name == "default"]
    return [
        {"name": pool["name"], "shared": pool["name"] in shared, "for_disks": takes_disks(pool)}
        for pool in _in_use(listed)
    ]


def _networks(host: Host) -> list[str]:
    listed = [*host.facts["interfaces"].get("libvirt_networks", ()), *host.settings["networks"]]
    default = [{"name": name} for name in host.facts["state"]["networks"] if name == "default"]
    return [network["name"] for network in _in_use(listed or default)]


def _part(cluster: Cluster, host: Host, peer: Host) -> dict[str, Any]:
    """Return the options of the module _selftest."""
    settings, of_peer = host.settings, [pool["name"] for pool in _pools(peer)]
    return {
        "pools": [{**pool, "on_peer": pool["name"] in of_peer} for pool in _pools(host)],
        "networks": _networks(host),
        "defaults": {name: value for name, value in settings["vm_defaults"].items() if name in _DEFAULTS},
        "cluster_cpu": cpu_option(cluster),
        "migration": {} if peer is host else {**settings["migration_options"], "destination": peer.name},
        "other_hosts": cluster.other_images(host.name),
        # Each host waits for all others before it cleans up.
        "minutes": 15 + len(cluster.hosts),
        "allow_emulation": settings["allow_emulation"],
    }


def report_file(settings: Facts) -> AtomicDownload:
    """Return the file for the results. Raise ValidationError if its directory does not exist."""
    path = Path(settings["selftest_report"]).expanduser().absolute()
    if not path.parent.is_dir():
        raise ValidationError(f"kvm_selftest_report: the directory {path.parent} does not exist; create it first.")
    return AtomicDownload.to(str(path), time.strftime("selftest-%Y%m%d-%H%M%S.json"))


def _check_variables(cluster: Cluster) -> None:
    """Find mistakes before the hosts do their work."""
    report_file(cluster.settings)
    try:
        live_migration({**cluster.settings["migration_options"], "destination": "peer"}, "selftest")
    except ValidationError as error:
        raise ValidationError(f"kvm_migration_options: {error}") from error


def plan_selftest(cluster: Cluster) -> Plan:
    """Return the part of each host that can run VMs. They form a ring, so each sends and receives VMs."""
    _check_variables(cluster)
    ring = [host for host in cluster.hosts.values() if host.state and not host.in_maintenance]
    pairs = list(zip(ring, [*ring[1:], *ring[:1]]))
    parts = {host.name: _part(cluster, host, peer) for host, peer in pairs}
    if cluster.check_mode:
        left_out = [host for host in cluster.hosts.values() if host.name not in parts]
        reasons = [
            f"{it.name} would not be tested: {it.facts.get('error', 'it is in maintenance.')}" for it in left_out
        ]
        return Plan(notes=[*(_announcement(name, part) for name, part in parts.items()), *reasons])
    interfaces = {host.name: host.facts["interfaces"] for host in ring if host.facts["interfaces"]}
    is_shared = any(pool["shared"] for part in parts.values() for pool in part["pools"])
    checks = Step("playbooks/tasks/selftest/checks.yml", parts, throttle=1 if is_shared else 0)
    return Plan(
        [checks, Step("playbooks/tasks/selftest/links.yml", interfaces, peers=list(interfaces.values()))], parts
    )


def _announcement(name: str, part: Facts) -> str:
    pools, networks = ", ".join(pool["name"] for pool in part["pools"]), ", ".join(part["networks"])
    migration = f", and the migration to {part['migration']['destination']}" if part["migration"] else ""
    return (
        f"{name} would test its VMs with the pools {pools or '(none)'}, the networks {networks or '(none)'}{migration}."
    )


SELFTEST = Planner(read, plan_selftest, is_read_only=True)
