# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs of the cluster without an operating system, and what Pacemaker knows of them."""

from __future__ import annotations

from typing import Any

from tests.ha.support import Cluster, eventually
from tests.integration.support.vms import Vm

NAMES = ("db01", "web01", "web02")
# A VM without an operating system, which needs no time to boot.
BLANK: dict[str, Any] = {"memory": "32MiB", "pool": "shared", "disks": [{"name": "root", "size": "1MiB"}], "nics": []}
# The same for Cluster.create.
WITHOUT_OS: dict[str, Any] = {**BLANK, "template": None}
HA = {"stop_timeout": 1}


def on(cluster: Cluster, host: str, name: str = "db01") -> Vm:
    return Vm(cluster.lab, cluster.modules, host, name)


def info(cluster: Cluster) -> dict[str, Any]:
    return dict(cluster.run("h2", "kvm_ha_info")["cluster"])


def check_state(cluster: Cluster, state: str, host: str, name: str = "db01") -> None:
    """Check that Pacemaker, libvirt, and the processes agree, and that Pacemaker has seen no failure."""
    found = info(cluster)
    assert [found["vms"][name][key] for key in ("state", "desired_state", "host", "held_by")] == [
        state,
        state,
        host,
        None,
    ]
    assert [failure for failure in found["failures"] if failure["resource"] == f"vm-{name}"] == []
    assert cluster.running_on(name) == ([host] if state == "running" else [])
    eventually(lambda: cluster.defined_on(name) == [host])


def error_of(cluster: Cluster, host: str, module: str, **options: Any) -> str:
    result = cluster.modules(host, module, **options)
    assert (result["failed"], result["changed"], "exception" in result) == (True, False, False), result
    return str(result["msg"])
