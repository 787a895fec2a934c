# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The guard for everything that shuts down or reboots a host."""

from __future__ import annotations

from collections.abc import Collection

from ...module_utils._core.errors import ValidationError
from .._engine.picture import Cluster


def check_stop(cluster: Cluster, hosts: Collection[str]) -> None:
    """Raise ValidationError if other hosts lose the quorum while these are off. They would then stop their VMs.

    All hosts that are online may stop together.
    """
    members = [host for host in cluster.hosts.values() if host.ha.get("votes")]
    stopping = [host for host in members if host.name in hosts]
    if not stopping:
        return
    ha = stopping[0].ha
    online = [name for name, node in ha["nodes"].items() if node["online"]]
    remaining = [name for name in online if name not in {host.ha["node"] for host in stopping}]
    if remaining and ha["votes"] - len(stopping) < ha["needed_votes"] <= ha["votes"]:
        offline = [name for name in ha["nodes"] if name not in online]
        cure = f"bring {', '.join(offline)} back or retire it first" if offline else "stop fewer hosts, or all of them"
        raise ValidationError(
            f"Without {', '.join(host.name for host in stopping)}, the cluster has {ha['votes'] - len(stopping)} of "
            f"the {ha['needed_votes']} votes that it needs, and {', '.join(remaining)} would stop all VMs with high "
            f"availability; {cure}. Nothing was changed."
        )
