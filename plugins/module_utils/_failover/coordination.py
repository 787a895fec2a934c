# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The entry point for modules that change VMs. On hosts without a cluster, it loads nothing else."""

from __future__ import annotations

from typing import Callable

from .._core.hypervisor import Hypervisor
from .._core.plan import Plan, Resource, Spec
from .._libvirt.record_store import read_store
from .member import read_member
from .operation import Operation


def with_cluster(
    host: Hypervisor,
    resource: Resource[Spec],
    describe: Callable[[Spec, Plan], Operation],
    elsewhere: Callable[[Spec], Plan | None] = lambda _spec: None,
) -> Resource[Spec]:
    """Return a resource whose changes of VMs are coordinated with the cluster, and recorded. They must be locked.

    `elsewhere` returns the plan for a VM that is on another host of the cluster. By default, this is an error.
    """
    member = read_member(host)
    if member is not None:
        from .hold import Coordinator

        resource = Coordinator(host, member, resource, describe, elsewhere).resource()
    if read_store(host) is None:
        return resource
    from .records import with_records

    return with_records(host, resource)
