# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: kvm
short_description: Inventory of the guests of KVM hosts
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Reads the virtual machines of any number of libvirt hypervisors in parallel, and adds each one as a host.
  - The name of the configuration file must end with C(kvm.yml) or C(kvm.yaml).
  - The variable C(ansible_host) of a guest is its IP address from DHCP leases, its guest agent, or the ARP table of its
    hypervisor. Addresses of hypervisors and of the control node are ignored. So are addresses outside the subnet of the
    libvirt network to which the guest is connected.
  - If the address of a guest is not known, C(ansible_host) is V(address-unknown.invalid), to which no connection is
    possible. If DNS can resolve the names of the guests, set C(ansible_host) to C(kvm_name) in O(compose).
  - All guests are in the group C(kvm_guests). There are also groups by hypervisor (C(on_h1)), state (C(state_running)),
    template (C(template_debian)), fleet (C(fleet_web)), project (C(project_shop)), and tag (C(tag_db)).
  - "Each guest has the variables C(kvm_name), C(kvm_uuid), C(kvm_state), C(kvm_host), C(kvm_template), C(kvm_fleet),
    C(kvm_project), C(kvm_tags), C(kvm_vcpus), C(kvm_memory), C(kvm_disks), C(kvm_nics), C(kvm_ips), C(kvm_macs),
    C(kvm_autostart), and others. Their format is that of the options of M(kvmops.datacenter.kvm_vm)."
  - If a hypervisor does not respond within O(timeout), the plugin shows a warning and continues with the others. The
    variable C(kvm_unreachable) contains the names of these hypervisors.
  - If the name of a VM is already the name of a group or another host, the VM is added as C(name@hypervisor), and the
    plugin shows a warning. Inventory sources with other hosts must therefore be loaded before this one. Characters with
    a meaning in host patterns, such as C(*), and braces that would open a template are replaced by C(_).
  - VMs that are still being created or deleted are skipped.
extends_documentation_fragment:
  - ansible.builtin.constructed
  - ansible.builtin.inventory_cache
options:
  plugin:
    description: Name of the plugin.
    type: str
    required: true
    choices: [kvmops.datacenter.kvm]
  hypervisors:
    description:
      - Hypervisors to read. Each entry is a hostname or IP address, a libvirt URI, or a dictionary with V(name) and
        V(uri). O(uri_template) converts hostnames and addresses to URIs.
      - If only a URI is set, the name is the hostname in the URI, or V(localhost).
    type: list
    elements: raw
    default: []
  hypervisor_groups:
    description:
      - Groups whose hosts are also read as hypervisors. They must be defined in an inventory source that is loaded
        before this one, for example in a file of the same directory that comes first in alphabetical order.
      - The URI of a host is its variable C(kvm_remote_uri). If it is not set, O(uri_template) is used.
      - Set C(kvm_remote_uri) and C(ansible_host) in that source. Only C(ansible_user) and C(ansible_become) are also
        read from C(group_vars) and C(host_vars).
    type: list
    elements: str
    default: []
  uri_template:
    description:
      - Template for the URIs of hypervisors without a URI. V({name}) is replaced by the name of the hypervisor, and
        V({host}) by its address. The address is C(ansible_host) for hosts in O(hypervisor_groups), and the name for all
        others.
      - V({user}) is C(root), except for hosts in O(hypervisor_groups) that have C(ansible_become). For these, the
        plugin logs in as C(ansible_user), and connects to libvirt with sudo, which must not ask for a password. If that
        fails, it logs in as root.
    type: str
    default: qemu+ssh://{user}@{host}/system
  key_file:
    description:
      - Private SSH key to read hypervisors whose C(qemu+ssh) URI has no C(keyfile).
      - It is not used for O(reach_through_hypervisor) and O(agent_connection), so it can be a temporary file, such as a
        credential of AWX.
    type: path
    env:
      - name: KVM_INVENTORY_KEY_FILE
  timeout:
    description: Time limit in seconds for each hypervisor. If it is exceeded, the hypervisor is skipped.
    type: float
    default: 20
  parallel:
    description: Maximum number of hypervisors to read at the same time. Each one is read in a separate process.
    type: int
    default: 20
  addresses:
    description:
      - Sources for the IP addresses of running guests, in order of preference. Each source is only used for guests
        whose address is not found in the previous sources. An empty list is fastest.
      - Guests control the addresses that V(agent) and V(arp) return. These sources are therefore only used if the
        addresses of the hypervisor itself are known. With C(qemu+ssh) URIs, they are read with C(cat) over SSH.
      - With C(qemu+tls) and C(qemu+tcp) URIs, only the address in the URI and the addresses of the libvirt networks are
        known. If you do not trust the guests of these hypervisors, only use V(lease).
      - The plugin waits up to half of O(timeout) for guest agents.
    type: list
    elements: str
    choices: [lease, agent, arp]
    default: [lease, agent, arp]
  states:
    description: Only include guests in these power states.
    type: list
    elements: str
    choices: [running, paused, saved, stopped]
    default: [running, paused, saved, stopped]
  reach_through_hypervisor:
    description:
      - Connect to guests through the SSH server of their hypervisor. This is required for guests in NAT networks.
      - Host, user, C(command), and C(keyfile) are taken from the URI of the hypervisor. Guests of a local hypervisor
        are connected directly.
      - Sets C(ansible_ssh_common_args) and C(ansible_control_path) of the guests. The latter is required because guests
        of different hypervisors can have the same address.
    type: bool
    default: false
  jump_ssh_args:
    description:
      - Additional arguments for the C(ssh) connection to the hypervisor. Each argument is a separate list entry, for
        example V(-F) followed by the path of a configuration file.
    type: list
    elements: str
    default: []
  agent_connection:
    description:
      - Guests to which Ansible connects through their guest agent, with the connection plugin
        C(community.libvirt.libvirt_qemu). These guests need no network. The collection C(community.libvirt) must be
        installed.
      - V(without_address) selects the guests whose IP address is not known.
      - Sets C(ansible_connection), C(ansible_libvirt_uri), C(ansible_user) to V(root), and C(ansible_host) to the name
        of the VM.
    type: str
    choices: [never, without_address, always]
    default: never
requirements:
  - libvirt-python and lxml in the Python that runs Ansible
  - for C(qemu+ssh) URIs, SSH access without a password prompt
notes:
  - If a guest has several addresses, set C(ansible_host) in O(compose) to select one.
  - Values from hypervisors and guests are marked as unsafe, so that Ansible never evaluates them as templates.
  - Everyone who can write to the cache directory can change the inventory. Use a directory that only you can write to.
seealso:
  - module: kvmops.datacenter.kvm_vm_info
  - name: libvirt connection URIs
    description: Syntax of remote URIs.
    link: https://libvirt.org/uri.html
"""

EXAMPLES = r"""
# Minimal configuration for hypervisors with SSH access as root.
plugin: kvmops.datacenter.kvm
hypervisors: [h1, h2, h3]
---
# Read all hosts in the group kvm_hosts, which another inventory file defines, such as hosts.yml in the same directory.
# Connect to guests in NAT networks through their hypervisor.
plugin: kvmops.datacenter.kvm
hypervisor_groups: [kvm_hosts]
reach_through_hypervisor: true
states: [running]
---
# Use different types of URIs, the address in the network "lan", groups by memory size, and a cache.
plugin: kvmops.datacenter.kvm
hypervisors:
  - name: h1
    uri: qemu+ssh://admin@192.0.2.11/system?keyfile=/etc/ansible/id_kvm
  - name: h2
    uri: qemu+tls://h2.example.org/system
  - qemu:///system
compose:
  ansible_host: (kvm_nics | selectattr('network', 'defined') | selectattr('network', 'eq', 'lan') | first).ips | first
  ansible_user: "'debian'"
keyed_groups:
  - prefix: memory
    key: kvm_memory
cache: true
cache_plugin: ansible.builtin.jsonfile
cache_connection: ~/.cache/kvm-inventory
cache_timeout: 60
"""

import hashlib
import os
from collections.abc import Callable
from functools import partial
from typing import Any

from ansible.constants import DEFAULT_LOCAL_TMP, LOCALHOST
from ansible.errors import AnsibleError, AnsibleParserError
from ansible.inventory.data import InventoryData
from ansible.inventory.helpers import get_group_vars, sort_groups
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.inventory import BaseInventoryPlugin, Cacheable, Constructable, to_safe_group_name
from ansible.utils.unsafe_proxy import wrap_var
from ansible.utils.vars import combine_vars
from ansible.vars.plugins import get_vars_from_inventory_sources
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.arguments import argument_error
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.local_addresses import local_addresses
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.text import printable
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.agent_connection import (
    agent_uri,
    with_agent_connection,
)
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.become import read_with_become, with_sudo
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.guests import read_guests, require_libraries
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.hypervisors import (
    Target,
    from_template,
    parse_targets,
    unique_targets,
)
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.naming import Guest, unique_names
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.ssh_jump import jump_arguments
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.variables import (
    ALL_GUESTS,
    group_names,
    host_variables,
)
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.worker_processes import run_all

# Guests, addresses and warnings of a hypervisor, as returned by read_guests().
HypervisorData = dict[str, Any]


class InventoryModule(BaseInventoryPlugin, Constructable, Cacheable):
    """Inventory plugin. Each hypervisor is read in a separate process that can be terminated."""

    NAME = "kvmops.datacenter.kvm"
    inventory: Any

    def verify_file(self, path: str) -> bool:
        return super().verify_file(path) and path.endswith(("kvm.yml", "kvm.yaml"))

    def set_options(self, task_keys: Any = None, var_options: Any = None, direct: Any = None) -> None:
        """Set the options; raise AnsibleParserError for invalid values and, unlike Ansible, for unknown options."""
        error = argument_error(self.option_definitions, direct or {})
        if error:
            raise AnsibleParserError(error)
        super().set_options(task_keys, var_options, direct)

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        """Add the guests of all hypervisors; raise AnsibleParserError if the configuration is invalid."""
        super().parse(inventory, loader, path, cache)
        self._read_config_data(path)
        self.load_cache_plugin()
        try:
            require_libraries()
            targets = self._targets(path)
            self._populate(targets, self._read(targets, self.get_cache_key(path), cache))
        except KvmError as error:
            raise AnsibleParserError(str(error)) from error

    @staticmethod
    def _sanitize_group_name(name: str) -> str:
        """Return a name of letters, digits, and underscores, without the mark as unsafe that AWX cannot import."""
        return "".join(to_safe_group_name(name))

    def _targets(self, path: str) -> list[Target]:
        listed = parse_targets(self.get_option("hypervisors"), self.get_option("uri_template"))
        hosts = [host for group in self.get_option("hypervisor_groups") for host in self._hosts_of(group)]
        grouped = [self._host_target(host, path) for host in hosts]
        targets = unique_targets([*listed, *grouped])
        if not targets:
            raise ValidationError(
                "No hypervisors to read; add hosts to 'hypervisors', or groups with hosts to 'hypervisor_groups'."
            )
        return targets

    def _hosts_of(self, name: str) -> list[Any]:
        group = self.inventory.groups.get(name)
        if group is None:
            raise ValidationError(
                f"hypervisor_groups: group '{name}' does not exist in the inventory sources loaded before this one; "
                "load its file first, or list the hosts in 'hypervisors'."
            )
        return list(group.get_hosts())

    def _host_target(self, host: Any, path: str) -> Target:
        variables = combine_vars(get_group_vars(host.get_groups()), host.vars)
        if variables.get("kvm_remote_uri"):
            return Target(host.name, str(variables["kvm_remote_uri"]))
        address = str(variables.get("ansible_host") or host.name)
        return from_template(self.get_option("uri_template"), host.name, address, self._user(host, path))

    def _user(self, host: Any, path: str) -> str:
        """Return ansible_user for a host with become. Return root for other hosts, and if the variables have errors."""
        groups = sort_groups({self.inventory.groups["all"], *host.get_groups()})
        sources = [*self.inventory.processed_sources, os.path.dirname(path)]
        try:
            of_groups, of_host = (
                get_vars_from_inventory_sources(self.loader, sources, entities, "all") for entities in (groups, [host])
            )
            variables = {**get_group_vars(groups), **of_groups, **host.vars, **of_host}
            self.templar.available_variables = variables
            become, user = (self.templar.template(variables.get(f"ansible_{name}", "")) for name in ("become", "user"))
        except AnsibleError:
            return "root"
        return str(user or "") if boolean(become, strict=False) else "root"

    def _read(self, targets: list[Target], key: str, cache: bool) -> dict[str, HypervisorData]:
        """Return the data of all reachable hypervisors by name, from the cache if possible."""
        caching = self.get_option("cache")
        keys = {target.name: f"{key}_{self._fingerprint(target)}" for target in targets}
        cached = {name: self._cache[keys[name]] for name in keys if caching and cache and keys[name] in self._cache}
        fresh = self._read_hypervisors([target for target in targets if target.name not in cached])
        if caching:
            # Unreachable hypervisors are not cached, so that the next run reads them.
            for name, data in fresh.items():
                self._cache[keys[name]] = data
        return {name: {**cached, **fresh}[name] for name in keys if name in cached or name in fresh}

    def _fingerprint(self, target: Target) -> str:
        identity = repr((target, self.get_option("addresses")))
        return hashlib.sha256(identity.encode()).hexdigest()[:24]

    def _read_hypervisors(self, targets: list[Target]) -> dict[str, HypervisorData]:
        jobs = {target.name: self._job(target) for target in targets}
        results = run_all(jobs, self.get_option("timeout"), self.get_option("parallel"))
        for target in targets:
            error = results[target.name].error
            if error:
                self.display.warning(f"Hypervisor {target.name} is skipped: {printable(target.redacted(error))}")
        return {name: result.value for name, result in results.items() if not result.error}

    def _job(self, target: Target) -> Callable[[], HypervisorData]:
        read = partial(read_guests, sources=list(self.get_option("addresses")), seconds=self.get_option("timeout"))
        logins = [with_sudo(target, DEFAULT_LOCAL_TMP), Target("", target.root_uri)] if target.root_uri else [target]
        uris = [login.with_key(self.get_option("key_file")).non_interactive_uri for login in logins]
        return partial(read_with_become, read, *uris) if target.root_uri else partial(read, *uris)

    def _populate(self, targets: list[Target], data: dict[str, HypervisorData]) -> None:
        found = [
            Guest(facts["name"], target.name, facts)
            for target in targets
            for facts in data.get(target.name, {}).get("guests", ())
            if facts["state"] in self.get_option("states")
        ]
        self.inventory.add_group(ALL_GUESTS)
        self.inventory.set_variable("all", "kvm_unreachable", [t.name for t in targets if t.name not in data])
        # "own" is missing in data that an earlier version has cached.
        host_addresses = local_addresses().union(*(entry.get("own", ()) for entry in data.values()))
        jumps = self._jumps(targets)
        mode = self.get_option("agent_connection")
        reachable = [target for target in targets if target.name in data and mode != "never"]
        uris = {it.name: agent_uri(it, data[it.name].get("as_root", False), DEFAULT_LOCAL_TMP) for it in reachable}
        reserved = {*self.inventory.hosts, *self.inventory.groups, *(target.name for target in targets), *LOCALHOST}
        guests, warnings = unique_names(found, reserved | self._new_groups(found))
        warnings += [f"{host}: {warning}" for host, entry in data.items() for warning in entry["warnings"]]
        for warning in warnings:
            self.display.warning(printable(warning))
        for guest in guests:
            variables = host_variables(guest, jumps.get(guest.host), host_addresses)
            uses_agent = mode == "always" or (mode == "without_address" and not variables["kvm_ips"])
            self._add(guest, with_agent_connection(variables, uris[guest.host]) if uses_agent else variables)

    def _new_groups(self, guests: list[Guest]) -> set[str]:
        """Return the names of all groups to which the guests will be added.

        A host with the name of a group would change the variables and the parents of that group.
        """
        fixed = {name for guest in guests for name in group_names(guest)}
        return {*map(self._sanitize_group_name, [*fixed, *self.get_option("groups")]), *self._keyed_groups(guests)}

    def _keyed_groups(self, guests: list[Guest]) -> set[str]:
        """Return the groups that the option keyed_groups creates, if a guest could have the same name.

        The names depend on variables, so the guests are added to a temporary inventory.
        """
        keyed = self.get_option("keyed_groups")
        prefixes = tuple("" if entry.get("parent_group") else entry.get("prefix", "") for entry in keyed)
        if not any(guest.name.startswith(tuple(map(self._sanitize_group_name, prefixes))) for guest in guests):
            return set()
        inventory, self.inventory = self.inventory, InventoryData()
        try:
            for number, guest in enumerate(guests):
                # Sanitized group names do not contain "@".
                self._add(Guest(f"{number}@", guest.host, guest.facts), host_variables(guest, None, ()))
            return set(self.inventory.groups)
        finally:
            self.inventory = inventory

    def _jumps(self, targets: list[Target]) -> dict[str, str | None]:
        if not self.get_option("reach_through_hypervisor"):
            return {}
        return {target.name: jump_arguments(target, self.get_option("jump_ssh_args")) for target in targets}

    def _add(self, guest: Guest, variables: dict[str, Any]) -> None:
        # AWX cannot import a name that is marked as unsafe. unique_names() has removed the delimiters of Jinja.
        self.inventory.add_host(guest.name)
        for name, value in variables.items():
            # Values from hypervisors and guests must never be evaluated as templates.
            self.inventory.set_variable(guest.name, name, wrap_var(value))
        for group in group_names(guest):
            self.inventory.add_child(self.inventory.add_group(self._sanitize_group_name(group)), guest.name)
        strict, variables = self.get_option("strict"), self.inventory.get_host(guest.name).get_vars()
        self._set_composite_vars(self.get_option("compose"), variables, guest.name, strict=strict)
        self._add_host_to_composed_groups(self.get_option("groups"), variables, guest.name, strict=strict)
        self._add_host_to_keyed_groups(self.get_option("keyed_groups"), variables, guest.name, strict=strict)
