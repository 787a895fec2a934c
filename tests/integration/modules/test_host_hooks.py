# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option hooks of kvm_host, with real starts, stops, and migrations."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import libvirt
import pytest

from tests.integration.support.fixtures import assert_success
from tests.integration.support.vms import Vm, plan

DESTINATION = "h2"
HOOKS, LOG = "/etc/libvirt/hooks", "/run/t-hooks.log"
FOREIGN = f"{HOOKS}/qemu.d/t-foreign"
EVENTS = ["before_start", "after_start", "after_stop", "before_migration", "after_migration"]
RECORD = {"name": "record", "events": EVENTS, "script": f'#!/bin/sh\ngrep -q "<name>$1<" && echo $2 >> {LOG}'}


def hook(name: str, events: list[str], script: str, **options: Any) -> dict[str, Any]:
    return {"name": name, "events": events, "script": f"#!/bin/sh\n{script}", **options}


def install(vm: Vm, hooks: list[dict[str, Any]] | None, **options: Any) -> dict[str, Any]:
    return assert_success(vm.modules(vm.host, "kvm_host", hooks=hooks, enable_units=False, **options))


def events(vm: Vm) -> list[str]:
    """Return the events since the last call."""
    return vm.lab.exec(vm.host, "sh", "-c", f"cat {LOG}; rm -f {LOG}").split()


@pytest.fixture
def guest(vm: Vm) -> Iterator[Vm]:
    """A stopped VM without disks, on a host without hooks."""
    vm.ensure(memory="32MiB", disks=[], nics=[])
    yield vm
    for each in (vm, replace(vm, host=DESTINATION)):
        install(each, [])
        each.ensure(state="absent")
        vm.lab.exec(each.host, "rm", "-f", LOG, FOREIGN)


def test_revert_whose_start_is_refused_is_a_change(guest):
    guest.ensure(disks=[{"size": "1MiB"}], state="running")
    snapshot = {"vm": guest.name, "name": "first"}
    assert_success(guest.modules(guest.host, "kvm_snapshot", **snapshot))
    install(guest, [hook("embargo", ["before_start"], "exit 1")])
    result = guest.modules(guest.host, "kvm_snapshot", **snapshot, state="reverted")
    assert (result["failed"], result["changed"], guest.domain.isActive()) == (True, True, 0)
    assert "has the disks of snapshot 'first', but did not start" in result["msg"]


def test_start_stop_and_removal(guest: Vm) -> None:
    script = f'#!/bin/sh\n[ "$2" != started ] || echo foreign >> {LOG}\n'
    guest.lab.exec(guest.host, "install", "-D", "/dev/stdin", FOREIGN, stdin=script)
    hooks = [RECORD, hook("second", ["after_stop"], f"token=hunter2; echo second >> {LOG}")]
    predicted = install(guest, hooks, check=True, diff=True)
    assert "hunter2" not in str(predicted)
    assert "kvmops-user" not in guest.lab.exec(guest.host, "find", HOOKS, "-type", "f")
    assert plan(install(guest, hooks)) == plan(predicted) != []
    assert plan(install(guest, hooks)) == plan(install(guest, None)) == []
    guest.domain.create()
    guest.domain.destroy()
    assert events(guest) == ["before_start", "after_start", "foreign", "after_stop", "second"]
    assert plan(install(guest, hooks[1:]))[-1] == f"delete {HOOKS}/kvmops-user-scripts/record"
    guest.domain.create()
    guest.domain.destroy()
    assert events(guest) == ["foreign", "second"]
    install(guest, [])
    guest.domain.create()
    guest.domain.destroy()
    assert events(guest) == ["foreign"]
    assert "kvmops-user" not in guest.lab.exec(guest.host, "find", HOOKS, "-type", "f")


@pytest.mark.parametrize(
    ("script", "problem"),
    [
        ("echo hunter2 >&2; exit 3", "ended with status 3"),
        ("trap '' TERM; sleep 600", "did not end within 2 s"),
        ('virsh dumpxml "$1"', "did not end within 2 s"),
    ],
    ids=["fails", "hangs", "calls libvirt"],
)
def test_script_refuses_a_start(guest: Vm, script: str, problem: str) -> None:
    install(guest, [hook("guard", ["before_start"], script, timeout=2), RECORD])
    with pytest.raises(libvirt.libvirtError, match=rf"hook guard \(before_start\) {problem}") as error:
        guest.domain.create()
    assert "hunter2" not in str(error.value)
    assert (guest.domain.isActive(), events(guest)) == (0, ["after_stop"])
    assert f"before_start {problem}" in guest.lab.exec(guest.host, "journalctl", "-t", "kvmops-hook-guard")


def test_other_scripts_do_not_harm_a_vm(guest: Vm) -> None:
    background = hook("background", ["before_start"], f"sleep 600 & echo $! > {LOG}")
    install(guest, [background, hook("bad", ["after_start"], "exit 1")])
    guest.domain.create()
    # The process is still there, so libvirt has not waited for it.
    guest.lab.exec(guest.host, "kill", *events(guest))
    install(guest, [hook("bad", EVENTS, "exit 1")])
    identity = guest.domain.ID()
    guest.lab.exec(guest.host, "systemctl", "restart", "libvirtd")
    guest.lab.disconnect(guest.host)
    guest.domain.suspend()
    assert guest.domain.ID() == identity


@pytest.mark.debian12
def test_migration(guest: Vm) -> None:
    moved = replace(guest, host=DESTINATION)
    guest.domain.create()
    warnings = install(guest, [RECORD]).get("warnings")
    install(moved, [hook("closed", ["before_migration"], "exit 1")])
    refused = guest.modules(guest.host, "kvm_migrate", name=guest.name, destination=DESTINATION)
    assert "hook closed (before_migration) ended with status 1" in refused["msg"]
    assert (guest.domain.isActive(), events(guest)) == (1, [])

    install(moved, [hook("noise", EVENTS, "echo noise; sed 's/<name>/<title>changed<\\/title>&/'"), RECORD])
    assert_success(guest.modules(guest.host, "kvm_migrate", name=guest.name, destination=DESTINATION))
    assert (moved.domain.isActive(), moved.live.findtext("title")) == (1, None)
    assert events(moved) == ["before_migration", "before_start", "after_start"]
    assert "<title>changed" in guest.lab.exec(DESTINATION, "journalctl", "-t", "kvmops-hook-noise")
    has_reasons = guest.lab.libvirt(guest.host).getLibVersion() >= 10_005_000
    assert events(guest) == ["after_stop", *(["after_migration"] if has_reasons else [])]
    assert bool(warnings) != has_reasons


def test_task_ends_after_the_reload_of_libvirt(guest):
    """A hook of the daemon makes the reload slow."""
    script = f'#!/bin/sh\n[ "$2" != reload ] || {{ sleep 3; echo reloaded >> {LOG}; }}\n'
    guest.lab.exec(guest.host, "install", "-D", "/dev/stdin", f"{HOOKS}/daemon", stdin=script)
    try:
        install(guest, [RECORD])
        assert events(guest) == ["reloaded"]
    finally:
        guest.lab.exec(guest.host, "rm", f"{HOOKS}/daemon")
        guest.lab.exec(guest.host, "systemctl", "reload", "libvirtd")
