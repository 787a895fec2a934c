# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The membership of this host in a cluster, as the role ha_watchdog has recorded it, and the resource agent."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from .._core.errors import KvmError, NotFoundError
from .._core.hypervisor import Hypervisor
from .._libvirt.cluster_records import read_membership

AGENT = "/usr/lib/ocf/resource.d/kvmops/VirtualDomain"


@dataclass(frozen=True)
class Member:
    """This host as a node. `directory` has the records of the VMs, and `peers` the `uri` and the `host` of each node.

    A node keeps its name if its host is renamed in the inventory. Pacemaker and the records have the names of nodes.
    Options, results, and messages have those of the inventory.
    """

    node: str
    directory: str
    peers: Mapping[str, Mapping[str, str]]

    def name_of(self, node: str) -> str:
        """Return the name of a node in the inventory."""
        return self.peers.get(node, {}).get("host", node)

    def node_of(self, name: str) -> str:
        """Return the node of a host in the inventory. Other names are not changed, so that of a node also works."""
        return next((node for node in self.peers if self.name_of(node) == name), name)

    def host_of(self, uuid: str) -> str:
        """Return the node on which a VM is defined, according to its record."""
        file = Path(self.directory, f"{uuid}.json")
        try:
            return str(json.loads(file.read_bytes())["host"])
        except (OSError, ValueError) as error:
            raise KvmError(f"The record {file} cannot be read ({error}); check the shared storage.") from error


def read_member(host: Hypervisor) -> Member | None:
    """Return the membership, or None if the hypervisor is in no cluster, or on another machine."""
    values = read_membership(host)
    return None if values is None else Member(values["node"], values["directory"], values["peers"])


def host_name(host: Hypervisor, node: str) -> str:
    """Return the name of a node in the inventory."""
    member = read_member(host)
    return member.name_of(node) if member else node


def not_a_member(host: Hypervisor) -> NotFoundError:
    """Return the error for an operation that requires a cluster."""
    return NotFoundError(
        f"The hypervisor {host.uri} is not in a cluster for high availability; run the role ha_watchdog first "
        "('kvm_ha: true' for the playbooks), and run this task on the host itself."
    )


def run_agent(host: Hypervisor, action: str, *arguments: str) -> None:
    """Let the resource agent change the record of a VM."""
    code, _output, error = host.run_unchecked([AGENT, action, *arguments])
    if code:
        reason = error.strip().rpartition("ocf-exit-reason:")[2]
        raise KvmError(f"The record of the VM was not written ({reason}); check the shared storage, and run again.")
