# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Invented answers of hosts, in the format of the readers. The lab tests check the readers themselves."""

from __future__ import annotations

import random

from ansible_collections.kvmops.datacenter.plugins.module_utils._host.monitoring.database import METRICS
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.monitoring.history import pack
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.picture import Cluster, Host
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.build import build_report
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.history import periods
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.options import read_options
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.site import site_of
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._variables.declarations import inventory_options

from tests.unit.plugins.plugin_utils.report.synthetic import GIB, NOW

DEAD = {"silent": {"unreachable": True, "msg": "timed out"}}


def settings(**variables):
    return {
        **{name.removeprefix("kvm_"): each.get("default") for name, each in inventory_options().items()},
        **variables,
    }


def vm(name, **more):
    return {
        **dict.fromkeys(("template", "fleet", "project", "owner", "fault", "os")),
        "name": name,
        "uuid": f"uuid-{name}",
        "state": "running",
        "vcpus": 2,
        "memory": 4 * GIB,
        "tags": [],
        "metadata": {},
        "emulated": False,
        "has_screen": True,
        "interrupted": [],
        "snapshots": {},
        "nics": [{"mac": "52:54:00:00:00:01", "network": "default", "interface": None}],
        **more,
    }


def pool(name, used=100, shared=False, **more):
    sizes = {"total": 1000 * GIB, "used": used * GIB, "free": (1000 - used) * GIB}
    known = {"name": name, "type": "dir", "state": "active", "target": f"/srv/{name}", "device": name}
    return {**known, **sizes, "shared": shared, "hangs": False, **more}


def managed(name, host, **more):
    """Return a VM of Pacemaker."""
    current = {"name": name, "host": host, "state": "running", "desired_state": "running", "held_by": None}
    return {**current, "maintenance": False, "prefer": [], "avoid": [], "keep_with": [], "keep_apart": [], **more}


def pacemaker(*vms, **more):
    status = {"quorum": True, "maintenance": False, "nodes": {}, "failures": [], "votes": 3, "needed_votes": 2}
    return {**status, "vms": {each["name"]: each for each in vms}, **more}


def overview(*vms, memory=64, sources=None, **more):
    """Return the result of the first reader. `sources` has those whose names are no identifiers."""
    machine = {"hypervisor_version": "10.0.2", "libvirt_version": "11.3.0", "kvm": True, "cpus": 32}
    disk = {"size": 40 * GIB, "used": 10 * GIB, "pool": None, "directory": "/srv/shared"}
    needs = [{**each, "needs": {"memory": f"{each['memory']}B", "vcpus": each["vcpus"]}} for each in vms]
    values = {
        "host": {**machine, "memory": memory * GIB, "memory_available": memory * GIB // 4},
        "host load": 25.0,
        "VMs": {each["name"]: each for each in vms},
        "VM load": {each["name"]: {"cpu_percent": 50.0, "memory_used": GIB} for each in vms},
        "disks": {each["name"]: [disk] for each in vms},
        "pools": [pool("local"), pool("shared", shared=True)],
        "reserve": {"vms": needs, "placement": {"memory": f"{memory}GiB", "cpus": 32}} if "Pacemaker" in more else None,
        "errors": {},
    }
    return {"overview": pack({**values, **(sources or {}), **more})}


def history(objects, events=(), value=None):
    """Return the result of _history with all periods. `objects` has the keys of each kind."""
    chance = random.Random(str(objects))

    def noise(metric, _time):
        return round(100 * chance.random(), 1) if metric.endswith("percent") else int(4 * GIB * chance.random())

    def period(span, step, vms, **_name):
        count = span // step
        times = range((NOW // step + 1 - count) * step, NOW + 1, step)
        series = {
            kind: {
                key: {
                    "first": 0,
                    "samples": [step // 60] * count,
                    **{metric: [(value or noise)(metric, time) for time in times] for metric in METRICS[kind]},
                }
                for key in (objects.get(kind, ()) if vms or kind != "vm" else ())
            }
            for kind in METRICS
        }
        return {"start": times[0], "step": step, "count": count, **series}

    content = {"vms": {}, "events": list(events), "periods": {each["name"]: period(**each) for each in periods(True)}}
    return {"installed": True, "problem": "", "last_sample": NOW, "packed": pack(content)}


def clusters_of(groups, details=None, variables=None, **more):
    """Return what the play gives for the answers of each group. Those that are None are outside of the play."""
    of_host = {host: settings(cluster=name, **(variables or {})) for name, hosts in groups.items() for host in hosts}
    return [
        Cluster(
            [name for name in hosts if name not in more.get("off", ())],
            {
                name: Host(name, of_host[name], facts, {"details": (details or {}).get(name, {})})
                for name, facts in hosts.items()
                if facts
            },
            outside=[name for name, facts in hosts.items() if facts is None and name not in more.get("off", ())],
            groups={name: list(members) for name, members in groups.items()},
            settings_of=of_host.get,
            **more,
        )
        for hosts in groups.values()
    ]


def report_of(hosts, details=None, earlier=None, variables=None, **more):
    """Return the report of one cluster."""
    site = site_of(clusters_of({"one": hosts}, details, variables, **more), {})
    return build_report(site, read_options(settings(**(variables or {}))), NOW, earlier or {})
