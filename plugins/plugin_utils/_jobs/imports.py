# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook import: one host reads the source, and its VM is compared with those of all hosts."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import Any

from ...module_utils._core.entries import against_defaults
from ...module_utils._core.errors import ValidationError
from ...module_utils._core.facts import Facts
from ...module_utils._vm.importer.spec import passwords_in
from .._cluster import quotas
from .._cluster.macs import mac_usage
from .._engine.picture import Cluster, Host
from .._engine.plan import Plan, Reader, Step, check_is_on, read_state, refuse
from .._engine.planner import Planner
from .adopt.files import yaml_text

_VALUES = ("src", "name", "format", "pool", "project", "owner", "convert", "identity", "guest", "timeout")
_MAPS = ("networks", "pools", "storages", "input_options")
_OPTION = re.compile(rf"\b(set|correct|remove|in) ({'|'.join((*_VALUES, *_MAPS))})(?=[.,:]| to )")


def _options(settings: Facts) -> dict[str, Any]:
    """Return the options of kvm_import without the password."""
    values = {name: settings[f"import_{name}"] for name in _VALUES}
    if not values["src"]:
        raise ValidationError("kvm_import_src is missing; set the path of the source on the host, or its URL.")
    if passwords_in(values["src"]):
        raise ValidationError("kvm_import_src contains a password; set kvm_import_password instead.")
    maps = {name: settings[f"import_{name}"] or {} for name in _MAPS}
    return {**{name: value for name, value in values.items() if value not in (None, "")}, **maps}


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host. The host that gets the VM also plans the import."""
    options, wanted = _options(host.settings), host.settings["import_host"]
    if wanted != host.name and (wanted or len(host.active) > 1):
        return read_state(host)
    is_assigned = "project" in options or "owner" in options
    preview = host.preview(
        "kvm_import", **options, password=host.settings["import_password"] or None, usage=is_assigned
    )
    keys = ("failed", "msg", "changed", "entry", "usage")
    return {**read_state(host), "import": {key: preview.get(key) for key in keys}}


def plan_import(cluster: Cluster) -> Plan:
    """Return the options for the host. A name, a UUID, and a MAC address must be unique in all clusters of the run."""
    hosts, wanted = cluster.play, cluster.settings["import_host"]
    check_is_on(cluster, wanted or "")
    if not wanted and len(hosts) > 1:
        refuse([f"kvm_import_host is missing; choose the host that can read the source: {', '.join(hosts)}."])
    name = wanted or next(iter(hosts))
    host = hosts.get(name)
    if host is None:
        raise ValidationError(f"kvm_import_host: {name} has not answered, or is not in this run; choose another host.")
    if name not in cluster.hosts:
        return Plan()
    preview = host.facts["import"]
    refuse([_with_variables(preview["msg"])] if preview["failed"] else [])
    others = {other: found.vms for other, found in hosts.items() if found and other != name}
    owners = mac_usage(others)["owners"]
    silent = ", ".join(sorted({*cluster.silent, *(other for other, found in hosts.items() if not found)}))
    notes = [f"The VMs of {silent} are unknown, and may have the same name or MAC address."] if silent else []
    if preview["changed"]:
        refuse(_conflict(preview["entry"], other, vm) for other, vms in others.items() for vm in vms)
    options = {**_options(host.settings), "cluster_macs": {"owners": owners}}
    plan = Plan([Step("playbooks/tasks/import/import.yml", [name])], {name: {"options": options}}, notes)
    if preview["changed"] and preview["usage"] and quotas.are_set(cluster):
        plan.joint = Step("playbooks/tasks/import/quotas.yml", [other for other in hosts if hosts[other]])
    return plan


def _with_variables(message: str) -> str:
    """Return an error of kvm_import with the variables of the playbook in the place of its options."""
    message = message.replace("'identity: new'", "identity to new")
    return _OPTION.sub(r"\1 kvm_import_\2", message.replace("set another name", "set name"))


def check_quotas(cluster: Cluster) -> Plan:
    """Raise Report if the import exceeds a quota. The result `preview` of each host has its present use."""

    def planned(host: Host) -> Host:
        return replace(host, results={"preview": host.facts["import"]}) if "import" in host.facts else host

    hosts = {name: planned(host) for name, host in cluster.hosts.items()}
    others = {name: host and planned(host) for name, host in cluster.others.items()}
    return quotas.check_plans(replace(cluster, hosts=hosts, others=others))


def _conflict(entry: Facts, host: str, vm: Facts) -> str:
    if vm["name"] == entry["name"]:
        return f"VM '{vm['name']}' exists on {host}; if it is another VM, set kvm_import_name."
    shared = {entry["uuid"], *(nic["mac"] for nic in entry.get("nics", ()))}
    shared &= {vm["uuid"], *(nic.get("mac") for nic in vm["nics"])}
    cure = "if both VMs are to exist, set kvm_import_identity to new"
    return f"VM '{vm['name']}' on {host} has {' and '.join(sorted(shared))} of the source; {cure}." if shared else ""


def describe(cluster: Cluster) -> Plan:
    """Return the lines about the imported VM."""
    name = cluster.step["host"]
    result = cluster.hosts[name].results["imported"]
    dropped = ["Dropped settings:", *(f"  {line}" for line in result["dropped"])] if result["dropped"] else []
    # A default such as 'state: running' would start the VM while its source may still run.
    kept = against_defaults({"disks": [], "nics": [], **result["vm"]}, cluster.hosts[name].settings["vm_defaults"])
    entry = {**result["entry"], **{key: value for key, value in kept.items() if key not in result["entry"]}}
    return Plan(parts={name: {"lines": [*dropped, *yaml_text({"kvm_vms": [entry]}).splitlines()]}})


IMPORT = Planner(read, plan_import)
QUOTAS = Planner(plan=check_quotas)
DESCRIPTION = Planner(plan=describe)
