# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook molecule_create on the hosts: the VMs for the instances of a scenario, and how to reach them.

The VMs of a run are a fleet of their own. Its ID follows from the SSH key, which is new for each run.
"""

from __future__ import annotations

import hashlib
import re
import shlex
from collections.abc import Iterator, Mapping
from datetime import datetime, timezone
from typing import Any

import yaml
from ansible import constants

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import words_of
from ..._cluster.tables import table
from ..._engine.picture import Cluster
from ..._engine.plan import Plan, Reader, read_state, refuse
from ..._engine.planner import Planner
from ..._inventory.hypervisors import from_template
from ..._inventory.ssh_jump import jump_arguments
from ..._variables.entries import check_entries

FLEET = "molecule-"
# Keys in the metadata of each VM.
CREATED, SCENARIO = "molecule_created", "molecule_scenario"
USER = "molecule"
_MOST = 100
_NOT_FOR_THE_VM = ("groups", "children", "user")
# With these, an instance could take over another VM, or outlive its run.
_REFUSED = ("fleet", "protected", "renamed_from", "state")


def run_id(public_key: str) -> str:
    """Return the ID of the run with an SSH key. The comment of the key does not count."""
    return hashlib.sha256(" ".join(public_key.split()[:2]).encode()).hexdigest()[:10]


def read_instances(value: Any) -> list[Facts]:
    """Return the instances in a list, or in its YAML. Raise ValidationError if one is invalid."""
    try:
        instances = yaml.safe_load(value) if isinstance(value, str) else value
    except yaml.YAMLError:
        raise ValidationError("kvm_molecule_instances is not YAML; write it as the platforms of a scenario.") from None
    if not isinstance(instances, list) or not 1 <= len(instances) <= _MOST:
        raise ValidationError(f"List 1 to {_MOST} instances in 'platforms' of molecule.yml (kvm_molecule_instances).")
    check_entries("vm", [_vm_options(entry) if isinstance(entry, Mapping) else entry for entry in instances])
    refuse(problem for instance in instances for problem in _problems(instance))
    return instances


def _vm_options(instance: Facts) -> dict[str, Any]:
    return {key: value for key, value in instance.items() if key not in _NOT_FOR_THE_VM and value is not None}


def _problems(instance: Facts) -> Iterator[str]:
    name = str(instance["name"])
    if not re.fullmatch(r"[A-Za-z0-9][\w.-]*", name, re.ASCII):
        yield f"Instance '{name}': the name is no host name; use letters, digits, dots, dashes, and underscores."
    for option in _REFUSED:
        if option in instance:
            yield f"Instance '{name}': '{option}' is not for a VM that only lives for a test; remove it."
    for disk in instance.get("disks") or ():
        if isinstance(disk, Mapping) and (disk.get("volume") or disk.get("path")) and not disk.get("readonly"):
            yield f"Instance '{name}': a disk is an existing image, which a test would change; set 'readonly: true'."
    for option in ("cloud_init", "metadata"):
        if not isinstance(instance.get(option) or {}, Mapping):
            yield f"Instance '{name}': '{option}' is text; write it as a dictionary."


def _with(entries: Any, entry: Any) -> list[Any]:
    """Return an option for a list, which can also be a single value, with another entry."""
    if entries is None:
        return [entry]
    return [*entries, entry] if isinstance(entries, list) else [entries, entry]


def vms_of(instances: Any, run: Facts) -> list[dict[str, Any]]:
    """Return the options of the VMs. `run` is the variable of `plan_run`."""
    vms = []
    for instance in read_instances(instances):
        vm = {"wait_for": "ip", "timeout": 600, **_vm_options(instance), "state": "running"}
        seed = dict(vm.get("cloud_init", {}))
        if instance.get("user"):
            seed["ssh_authorized_keys"] = _with(seed.get("ssh_authorized_keys"), run["key"])
        else:
            user = {"name": USER, "sudo": "ALL=(ALL) NOPASSWD:ALL", "ssh_authorized_keys": [run["key"]]}
            seed["users"] = _with(seed.get("users"), user)
        vm["name"] = f"{instance['name']}-{run['id']}"
        vm["tags"] = words_of([*words_of(vm.get("tags")), "molecule"])
        vm["metadata"] = {**vm.get("metadata", {}), **run["metadata"]}
        vms.append({**vm, "cloud_init": seed})
    return vms


def plan_run(cluster: Cluster) -> Plan:
    """Check the request, and return what all VMs of the run have in common. Their options can have secrets."""
    settings = cluster.settings
    if cluster.others:
        refuse(["The inventory has several clusters; name one of them in KVMOPS_LIMIT, or with --limit."])
    read_instances(settings["molecule_instances"])
    key = (settings["molecule_public_key"] or "").strip()
    if not re.fullmatch(r"(ssh|ecdsa|sk)-\S+ AAAA\S+( .*)?", key):
        refuse(["kvm_molecule_public_key is no public SSH key; set it to the content of a file such as key.pub."])
    fleet = FLEET + run_id(key)
    now = datetime.now(timezone.utc).isoformat(timespec="seconds")
    times = [vm["metadata"].get(CREATED, now) for _host, vm in cluster.vms() if vm["fleet"] == fleet]
    metadata = {CREATED: min([now, *times]), SCENARIO: settings["molecule_scenario"]}
    run = {"id": run_id(key), "fleet": fleet, "key": key, "metadata": metadata}
    return Plan(variables={"__kvm_molecule_run": run})


def read_addresses(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host with their addresses, and the arguments with which ssh reaches them through it."""
    variables = host.variables_of(host.name)
    is_direct = str(variables.get("ansible_connection")).endswith("local") or not host.settings["molecule_through_host"]
    return {**read_state(host, "addresses"), "jump": "" if is_direct else _jump(host.name, variables)}


def _jump(name: str, variables: Facts) -> str:
    def value(*names: str) -> str:
        return next((str(variables[name]) for name in names if variables.get(name)), "")

    address, port = value("ansible_ssh_host", "ansible_host") or name, value("ansible_ssh_port", "ansible_port")
    user = value("ansible_ssh_user", "ansible_user") or constants.DEFAULT_REMOTE_USER or ""
    key = value("ansible_ssh_private_key_file", "ansible_private_key_file") or constants.DEFAULT_PRIVATE_KEY_FILE
    target = from_template("qemu+ssh://{user}@{host}/system", address, address, user).with_key(key)
    extra = [*shlex.split(value("ansible_ssh_common_args")), *shlex.split(value("ansible_ssh_extra_args"))]
    return jump_arguments(target, [*extra, *(["-p", port] if port else [])]) or ""


def plan_addresses(cluster: Cluster) -> Plan:
    """Return the VMs of the run that is the step, by the name of their instance."""
    found = {}
    for host, vm in cluster.vms():
        if vm["fleet"] == cluster.step["fleet"]:
            name = vm["name"].removesuffix(f"-{cluster.step['id']}")
            found[name] = {
                "vm": vm["name"],
                "host": host,
                "address": vm["ip"],
                "jump": cluster.hosts[host].facts["jump"],
            }
    rows = [(name, vm["vm"], vm["host"], vm["address"]) for name, vm in sorted(found.items())]
    part = {"instances": found, "lines": table(("INSTANCE", "VM", "HOST", "ADDRESS"), rows)}
    return Plan(parts=dict.fromkeys(cluster.hosts, part))


RUN = Planner(read_state, plan_run)
ADDRESSES = Planner(read_addresses, plan_addresses)
