# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of kvm_migrate for the migration of VMs to another host."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor, host_of
from ..._core.progress import progress_option
from ..._core.units import parse_size
from ..._core.urls import encrypted_uri
from ..options.spec import check_vm_name
from .policies import POLICIES, Policy, policy_from

AUTO = "auto"
SHARED, COPY, INCREMENTAL = "shared", "copy", "copy_incremental"
TLS, TUNNEL, NONE = "tls", "tunnel", "none"
FORCE = "force"
# The checks that only predict libvirt. The others protect data.
SKIPPABLE = (
    *("host_uuid", "maintenance", "devices", "networks", "port_groups", "security_groups"),
    *("machine", "cpu", "memory", "firewall", "space"),
)

_HIGHEST = {"max_downtime": 2_000_000, "connections": 255, "parallel": 64, "timeout": 7 * 24 * 3600}


@dataclass(frozen=True)
class MigrationSpec:
    """Requested migration of a VM. `bandwidth` is in bytes per second, `timeout` in seconds, and 0 means no limit."""

    name: str
    uri: str
    address: str = ""
    live: bool = True
    storage: str = AUTO
    encryption: str = AUTO
    policy: Policy = POLICIES["minimal_downtime"]
    bandwidth: int = 0
    connections: int = 1
    timeout: int = 0
    timeout_action: str = "abort"
    destination_name: str = ""
    skip_checks: Sequence[str] = ()

    @property
    def host(self) -> str:
        """Return the name of the destination for messages."""
        return self.destination_name or host_of(self.uri)


def migration_options() -> dict[str, Any]:
    """Return the options of kvm_migrate that only apply to migrations to another host."""
    return {
        "all": {"type": "bool", "default": False},
        "destination": {"type": "str"},
        "destination_name": {"type": "str"},
        "migration_address": {"type": "str"},
        "live": {"type": "bool", "default": True},
        "storage": {"type": "str", "choices": [AUTO, SHARED, COPY, INCREMENTAL], "default": AUTO},
        "encryption": {"type": "str", "choices": [AUTO, TLS, TUNNEL, NONE], "default": AUTO},
        "policy": {"type": "str", "choices": list(POLICIES), "default": "minimal_downtime"},
        "max_downtime": {"type": "int"},
        "auto_converge": {"type": "bool"},
        "post_copy": {"type": "bool"},
        "compression": {"type": "bool"},
        "connections": {"type": "int", "default": 1},
        "parallel": {"type": "int", "default": 2},
        "timeout_action": {"type": "str", "choices": ["abort", FORCE], "default": "abort"},
        "skip_checks": {"type": "list", "elements": "str", "choices": list(SKIPPABLE), "default": []},
        **progress_option(),
    }


def destination_uri(destination: str) -> str:
    """Return the libvirt URI of a destination, which is a host name or a URI."""
    uri = destination if "://" in destination else f"qemu+ssh://root@{destination}/system"
    return encrypted_uri("destination", uri)


def check_options(params: Mapping[str, Any]) -> None:
    """Raise ValidationError if numbers are out of range, or unless one option selects the VMs and one the target."""
    for option, highest in _HIGHEST.items():
        if params[option] is not None and not 1 <= params[option] <= highest:
            raise ValidationError(f"{option} {params[option]} is out of range; set 1 to {highest}.")
    if (params["destination"] is None) == (params["move_disks"] is None):
        raise ValidationError("Set either destination or move_disks; the other one needs another task.")
    selected = [name for name in ("name", "names", "all") if params[name] not in (None, False)]
    if len(selected) != 1:
        raise ValidationError("Set exactly one of name, names, and all; they select the VMs.")
    if selected == ["all"] and params["destination"] is None:
        raise ValidationError("all requires 'destination'; set names to move the disks of several VMs.")


def selected_names(host: Hypervisor, params: Mapping[str, Any]) -> list[str]:
    """Return the names of the VMs to migrate."""
    if params["all"]:
        return sorted(domain.name() for domain in host.connection.listAllDomains())
    return list(params["names"] if params["name"] is None else [params["name"]])


def migration_specs(params: Mapping[str, Any], names: Sequence[str]) -> list[MigrationSpec]:
    """Return a spec for each VM. Raise ValidationError if the options are invalid."""
    policy = policy_from(params)
    _check_combination(policy, params["connections"], params["encryption"])
    uri, timeout = destination_uri(params["destination"]), params["timeout"] or 0
    bandwidth = parse_size(params["bandwidth"], "bandwidth") if params["bandwidth"] is not None else 0
    address, live, storage = params["migration_address"] or "", params["live"], params["storage"]
    common = (
        policy,
        bandwidth,
        params["connections"],
        timeout,
        params["timeout_action"],
        params["destination_name"] or "",
        tuple(params["skip_checks"] or ()),
    )
    return [
        MigrationSpec(name, uri, address, live, storage, params["encryption"], *common)
        for name in dict.fromkeys(map(check_vm_name, names))
    ]


def _check_combination(policy: Policy, connections: int, encryption: str) -> None:
    """Raise ValidationError for options that QEMU does not support together."""
    if connections == 1 and encryption != TUNNEL:
        return
    used = {"post-copy": policy.uses_post_copy, "compression": policy.compression}
    conflict = next((name for name, is_used in used.items() if is_used), "")
    if encryption == TUNNEL:
        conflict = conflict if conflict == "post-copy" else "'connections' greater than 1" if connections > 1 else ""
        if conflict:
            raise ValidationError(f"A tunnel does not support {conflict}; use 'encryption: tls', or another policy.")
    elif conflict:
        raise ValidationError(
            f"Several connections do not support {conflict}; set 'connections: 1', or use another policy."
        )
