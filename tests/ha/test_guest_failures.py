# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Failures of QEMU and of guests, as in the table of docs/ha-failures.md."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from typing import Any

import pytest
import yaml

from tests.ha.support import Cluster, eventually
from tests.onboarding.support import examples

NAME, HOST = "failing", "h2"
OFTEN = {"monitor_interval": 4}
# The guest feeds the watchdog once.
HANG = "insmod /lib/modules/i6300esb.ko heartbeat=3; sync; echo > /dev/watchdog"
PANIC = "sysctl kernel.panic=0; sync; echo c > /proc/sysrq-trigger"
# The tiny guest only has the driver for the PCI variant of the panic device.
PVPANIC = "<qemu:commandline><qemu:arg value='-device'/><qemu:arg value='pvpanic-pci,addr=0x10'/></qemu:commandline>"


def slow(*values: Any) -> Any:
    return pytest.param(*values, marks=pytest.mark.soak)


@pytest.fixture(autouse=True)
def _delete_vm(cluster: Cluster) -> Iterator[None]:
    yield
    cluster.delete(NAME)


def process(cluster: Cluster) -> tuple[str, int]:
    return eventually(lambda: cluster.processes().get(NAME, []))[0]


def wait_for_restart(cluster: Cluster, before: tuple[str, int]) -> str:
    """Wait until the cluster has started a new QEMU process, and return its host."""
    eventually(lambda: process(cluster) != before)
    cluster.shell(HOST, "crm_resource --wait")
    return process(cluster)[0]


def test_killed_qemu_is_restarted_in_place_and_then_elsewhere(cluster: Cluster) -> None:
    cluster.create(NAME, HOST, {**OFTEN, "max_restarts": 1}, template=None, memory="32MiB", disks=[])
    hosts = []
    for _failure in range(2):
        before = process(cluster)
        os.kill(before[1], signal.SIGKILL)
        hosts.append(wait_for_restart(cluster, before))
    assert hosts[0] == HOST != hosts[1]
    eventually(lambda: cluster.defined_on(NAME) == hosts[1:])


@pytest.mark.parametrize(
    "action", ["poweroff", *map(slow, ("reset", "shutdown", "inject-nmi", "pause", "dump", "none"))]
)
def test_watchdog(cluster: Cluster, action: str) -> None:
    cluster.create(NAME, HOST, OFTEN, watchdog={"action": action})
    before = process(cluster)
    cluster.in_guest(NAME, "touch /run/first-boot; sysctl kernel.unknown_nmi_panic=1 kernel.panic=1")
    cluster.shell(HOST, f"virsh event {NAME} watchdog --timeout 300 > /run/{action} 2>&1 &")
    cluster.start_in_guest(NAME, HANG)
    eventually(lambda: "event 'watchdog'" in cluster.shell(HOST, f"cat /run/{action}"))
    if action in ("poweroff", "shutdown"):
        assert wait_for_restart(cluster, before) == HOST
        return
    if action == "pause":
        assert cluster.shell(HOST, f"virsh domstate {NAME}") == "paused"
    elif action in ("reset", "inject-nmi"):
        opening = {"execute": "guest-file-open", "arguments": {"path": "/run/first-boot"}}
        eventually(lambda: "No such file" in cluster.ask_agent(HOST, NAME, opening))
    else:
        if action == "dump":
            eventually(lambda: NAME in cluster.shell(HOST, "ls /var/lib/libvirt/qemu/dump"))
        cluster.in_guest(NAME, "test -e /run/first-boot")
    cluster.shell(HOST, f"crm_resource --force-check --resource vm-{NAME}")
    assert process(cluster) == before


@pytest.mark.parametrize("changes", [{}, slow({"on_crash": "preserve"})], ids=["documented", "preserve"])
def test_kernel_panic_restarts_the_vm(cluster: Cluster, changes: dict[str, Any]) -> None:
    (example,) = yaml.safe_load(examples("ha-failures.md")[0])["kvm_vms"]
    options = {**example, **changes, "name": NAME, "ha": OFTEN}
    cluster.create(host=HOST, extra_xml=[{"xpath": "/domain", "xml": PVPANIC}], **options)
    before = process(cluster)
    cluster.start_in_guest(NAME, PANIC)
    assert wait_for_restart(cluster, before) == HOST
