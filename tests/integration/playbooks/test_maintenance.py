# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in docs/maintenance.md: take a host out of service, migrate VMs, and change their power state."""

from __future__ import annotations

import os
import shlex
from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.playbooks.running import Run, play
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.guests import run_in_guest
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.vms import Vm
from tools.pages import commands

HOST = "h1"
# Numbers of VMs on the host that can be migrated: with a running guest, and paused without an operating system.
# `make soak` uses more guests.
GUEST_COUNT = int(os.environ.get("KVMOPS_TEST_GUESTS", "1"))
PAUSED_COUNT = 3
PREFIX = "web"
NAMES = [f"{PREFIX}{number:02}" for number in range(1, GUEST_COUNT + PAUSED_COUNT + 1)]
GUESTS = NAMES[:GUEST_COUNT]
# This VM uses a network that only exists on its host.
PINNED = f"{PREFIX}-pinned"
POOL = f"{PREFIX}-shared"
HOOK = "/etc/libvirt/hooks/qemu.d/kvmops-maintenance"
OPTIONS = {"kvm_migration_options": {"encryption": "none"}, "kvm_shutdown_timeout": "1", "kvm_force_shutdown": "yes"}

CHECK, EVACUATE, RETURN, SHUT_DOWN, MIGRATE, STOP, RESTART_HOST = commands(
    "maintenance.md", "ansible-playbook -i INVENTORY kvmops.datacenter."
)


def run(command: str, *options: str) -> Run:
    """Run a command of the documentation on the lab hosts."""
    playbook, *arguments = shlex.split(command)
    return play(playbook, OPTIONS, *arguments, *options)


def changes(command: str, *options: str) -> int:
    """Run a command successfully, and return the number of changed tasks."""
    result = run(command, *options)
    assert result.code == 0, result.output
    return sum(result.changed.values())


def locations(lab: Lab) -> dict[str, tuple[str, int]]:
    """Return the host and the libvirt state of each VM of these tests."""
    return {
        domain.name(): (host, domain.state()[0])
        for host in lab.hosts
        for domain in lab.libvirt(host).listAllDomains()
        if domain.name().startswith(PREFIX)
    }


@pytest.fixture
def vms(lab: Lab, run_module: Modules, prepared_host: str) -> Iterator[dict[str, tuple[str, int]]]:
    """VMs on the host, with their locations. All hosts are in service before and after the test."""
    clean(lab)
    for host in lab.hosts:
        assert_success(run_module(host, "kvm_pool", name=POOL, target=f"/srv/shared/{POOL}"))
    small: dict[str, Any] = {"memory": "32MiB", "disks": [], "state": "paused"}
    # Many guests start slowly at the same time.
    options: dict[str, Any] = {"state": "running", "wait_for": "agent", "timeout": 1200}
    guest = {"template": "t-tiny", "clone": "full", "pool": POOL, **options}
    fleet = [
        *({"name": name, "nics": [], "tags": ["web"], **guest} for name in GUESTS),
        *({"name": name, "nics": [], "tags": ["db"], **small} for name in NAMES[GUEST_COUNT:]),
        {"name": PINNED, "nics": [{"network": "default"}], **small},
    ]
    assert_success(run_module(prepared_host, "kvm_fleet", vms=fleet))
    yield locations(lab)
    clean(lab)


def clean(lab: Lab) -> None:
    for host in lab.hosts:
        # Otherwise, VMs with these names could not be created on hosts that they have left.
        lab.exec(host, "sh", "-c", f"rm -f {HOOK} /var/lib/kvmops-datacenter/migrated/{PREFIX}*")
        remove_all(lab.libvirt(host), PREFIX)


def test_host_is_evacuated_and_returned_with_its_vms(
    lab: Lab, run_module: Modules, vms: dict[str, tuple[str, int]]
) -> None:
    guests = [Vm(lab, run_module, HOST, name) for name in GUESTS]
    for guest in guests:
        run_in_guest(guest, "echo started > /tmp/memory")

    assert f"{EVACUATE} --check --diff" == CHECK
    rejected = run(EVACUATE)
    assert set(rejected.changed.values()) == {0}
    assert f"VM '{PINNED}' cannot be migrated to" in rejected.failures()[0]
    assert "network 'default', which does not exist" in rejected.failures()[0]
    assert locations(lab) == vms

    assert changes(SHUT_DOWN, "--check") > 0
    assert locations(lab) == vms
    assert changes(SHUT_DOWN) > 0
    evacuated = locations(lab)
    assert evacuated.pop(PINNED) == (HOST, 5)  # VIR_DOMAIN_SHUTOFF
    assert {host for host, _state in evacuated.values()} == set(lab.hosts) - {HOST}
    assert {name: state for name, (_host, state) in evacuated.items()} == {name: vms[name][1] for name in NAMES}
    assert changes(SHUT_DOWN) == 0

    state = assert_success(run_module(HOST, "kvm_host_info"))["host"]["maintenance"]
    assert {name: vm["host"] for name, vm in state["vms"].items()} == {
        PINNED: HOST,
        **{name: host for name, (host, _state) in evacuated.items()},
    }
    new: dict[str, Any] = {"disks": [], "nics": []}
    assert "this host is in maintenance" in Vm(lab, run_module, HOST, f"{PREFIX}-new").expect_error(**new)
    assert "this host is in maintenance" in Vm(lab, run_module, HOST, PINNED).expect_error(state="running")
    listed = [{"name": f"{PREFIX}-new", **new}, {"name": PINNED, "state": "running"}]
    provisioned = play("provision", {"kvm_vms": listed, "kvm_vm_defaults": {}})
    assert provisioned.code == 0, provisioned.output
    assert locations(lab)[f"{PREFIX}-new"][0] != HOST

    assert changes(RETURN) > 0
    returned = locations(lab)
    del returned[f"{PREFIX}-new"]
    assert returned == vms
    assert {run_in_guest(guest, "cat /tmp/memory") for guest in guests} == {"started\n"}
    assert assert_success(run_module(HOST, "kvm_host_info"))["host"]["maintenance"] is None
    assert changes(RETURN) == 0


def test_vms_are_migrated_and_stopped(lab: Lab, vms: dict[str, tuple[str, int]]) -> None:
    assert changes(MIGRATE, "--check") > 0
    assert locations(lab) == vms
    assert changes(MIGRATE) > 0
    migrated = locations(lab)
    assert HOST not in {migrated[name][0] for name in NAMES[:2]}
    assert {name: migrated[name] for name in [*NAMES[2:], PINNED]} == {name: vms[name] for name in [*NAMES[2:], PINNED]}
    assert changes(MIGRATE) == 0

    assert changes(STOP) > 0
    stopped = {name: (host, 5) for name, (host, _state) in migrated.items()}  # VIR_DOMAIN_SHUTOFF
    assert locations(lab) == {**stopped, PINNED: vms[PINNED]}
    assert changes(STOP) == 0
    assert changes(STOP.replace("stopped", "running")) > 0
    started = locations(lab)
    assert {state for _host, state in started.values()} == {1, vms[PINNED][1]}  # VIR_DOMAIN_RUNNING

    boot = lab.exec(HOST, "cat", "/proc/sys/kernel/random/boot_id")
    lab.disconnect(HOST)
    assert changes(RESTART_HOST) > 0
    assert lab.exec(HOST, "cat", "/proc/sys/kernel/random/boot_id") != boot
    # It did not run.
    assert locations(lab) == {**started, PINNED: (HOST, 5)}
