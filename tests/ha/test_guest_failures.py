# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Failures of QEMU and of guests, as in the table of docs/ha-failures.md."""

from __future__ import annotations

import os
import signal
from collections.abc import Callable, Iterator
from typing import Any

import pytest
import yaml

from tests.ha.markers import on_debian12
from tests.ha.support import SETTINGS, Cluster, eventually
from tests.onboarding.support import examples

NAME, HOST = "failing", "h2"
OFTEN = {"monitor_interval": 4}
# How often a guest that hangs boots at least, and the state of its VM, for each action of the watchdog.
ACTIONS = {
    **dict.fromkeys(("none", "shutdown", "inject-nmi", "dump"), (1, "running")),
    "pause": (1, "paused"),
    "reset": (2, "running"),
    "poweroff": (2, "shut off"),
}
PANIC = "sysctl kernel.panic=0; sync; echo c > /proc/sysrq-trigger"
# The tiny guest only has the driver for the PCI variant of the panic device.
PVPANIC = "<qemu:commandline><qemu:arg value='-device'/><qemu:arg value='pvpanic-pci,addr=0x10'/></qemu:commandline>"


@pytest.fixture(autouse=True)
def _delete_vm(cluster: Cluster) -> Iterator[None]:
    yield
    cluster.delete(NAME)


def process(cluster: Cluster) -> tuple[str, int]:
    return eventually(lambda: cluster.processes().get(NAME, []))[0]


def wait_for_restart(cluster: Cluster, before: tuple[str, int]) -> str:
    """Wait until the cluster has started a new QEMU process, and return its host."""
    eventually(lambda: process(cluster) != before)
    cluster.wait_until_healthy()
    return process(cluster)[0]


@on_debian12
def test_killed_qemu_is_restarted_in_place_and_then_elsewhere(cluster: Cluster) -> None:
    """Without `prefer`, Pacemaker can choose another host at once, if it plans again after it has stopped the VM."""
    cluster.create(NAME, HOST, {**OFTEN, "max_restarts": 1, "prefer": [HOST]}, template=None, memory="32MiB", disks=[])
    hosts = []
    for _failure in range(2):
        before = process(cluster)
        os.kill(before[1], signal.SIGKILL)
        hosts.append(wait_for_restart(cluster, before))
    assert hosts[0] == HOST != hosts[1]
    eventually(lambda: cluster.defined_on(NAME) == hosts[1:])


@pytest.mark.parametrize("changes", [{}, {"on_crash": "preserve"}], ids=["documented", "preserve"])
def test_kernel_panic_restarts_the_vm(cluster: Cluster, changes: dict[str, Any]) -> None:
    (example,) = yaml.safe_load(examples("ha-failures.md")[0])["kvm_vms"]
    options = {**example, **changes, "name": NAME, "ha": OFTEN}
    cluster.create(host=HOST, extra_xml=[{"xpath": "/domain", "xml": PVPANIC}], **options)
    before = process(cluster)
    cluster.start_in_guest(NAME, PANIC)
    wait_for_restart(cluster, before)
    assert cluster.failures()


@pytest.fixture(scope="module")
def expirations(cluster: Cluster) -> Iterator[Callable[[str], int]]:
    """Start a VM for each action, whose guest hangs. Provide a function that counts how often its watchdog expired."""
    sector = (SETTINGS.cache / "guests/watchdog.img").read_bytes()
    for action in ACTIONS:
        cluster.define_from_sector(action, HOST, sector, machine="pc", watchdog={"model": "ib700", "action": action})
    listen = "stdbuf -oL virsh event --event watchdog --loop"
    cluster.shell(HOST, f"systemd-run --collect --unit events -p StandardOutput=truncate:/run/events {listen}")
    cluster.run(HOST, "kvm_ha", vms=[{"vm": name, "avoid": ["h1", "h3"], "max_restarts": 1} for name in ACTIONS])
    # kvm_ha would expect that the VMs keep running.
    cluster.shell(HOST, f"pcs resource enable {' '.join(f'vm-{name}' for name in ACTIONS)}")
    yield lambda name: cluster.shell(HOST, "cat /run/events").count(f"'{name}'")
    cluster.shell(HOST, "systemctl stop events")
    cluster.run(HOST, "kvm_ha", vms=[{"vm": name, "state": "absent"} for name in ACTIONS])
    cluster.delete(*ACTIONS)


@pytest.mark.parametrize("action", ACTIONS)
def test_watchdog(cluster: Cluster, expirations: Callable[[str], int], action: str) -> None:
    boots, state = ACTIONS[action]
    eventually(lambda: expirations(action) >= boots)
    if action == "dump":
        eventually(lambda: "dump" in cluster.shell(HOST, "ls /var/lib/libvirt/qemu/dump"))
    eventually(lambda: cluster.shell(HOST, f"virsh domstate {action}") == state)
    if action == "poweroff":
        assert "vm-poweroff_monitor_10000" in cluster.failures()
    else:
        cluster.shell(HOST, f"crm_resource --force-check --resource vm-{action}")
        assert f"vm-{action}_monitor_10000" not in cluster.failures()
