# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the fence devices in the CIB, and turn off a host with them without telling Pacemaker."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from ..._core.errors import KvmError, ValidationError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor
from ..._core.wait import wait_for
from ..._failover.cib import read_cib, values_of
from ..._failover.member import host_name
from ..cluster.fencing import PREFIX, Device, call_agent, other_devices

_SECONDS = 60
_PUBLIC = ("ip", "ipport", "plug", "lanplus", "cipher", "power_wait")


def _levels(host: Hypervisor, node: str) -> list[list[Device]]:
    """Return the devices that the role has created for a node, by level. The CIB does not say what is secret."""
    cib = read_cib(host)

    def device(name: str) -> Device:
        (primitive,) = cib.xpath("configuration/resources/primitive[@id=$id]", id=name)
        values = values_of(primitive, "instance_attributes")
        secrets = {key: value for key, value in values.items() if key not in _PUBLIC}
        return {"id": name, "agent": primitive.get("type"), "options": values, "secrets": secrets}

    levels = cib.xpath("configuration/fencing-topology/*[@target=$node][starts-with(@id, $id)]", node=node, id=PREFIX)
    levels.sort(key=lambda level: level.get("index"))
    return [[device(name) for name in level.get("devices").split(",") if name.startswith(PREFIX)] for level in levels]


def check_devices(host: Hypervisor, node: str) -> None:
    """Raise ValidationError if a fence device of a node does not work from this host."""
    errors = {item["id"]: call_agent(host, item, node, _SECONDS) for level in _levels(host, node) for item in level}
    for name in other_devices(host, node):
        errors[name] = "its monitor failed" if host.run_unchecked(["stonith_admin", "--query", name])[0] else ""
    for name, error in errors.items():
        if error:
            device = f"Fence device {name} of {host_name(host, node)}"
            raise ValidationError(f"{device} does not work ({error}); repair it before the drill.")


def power_switches(host: Hypervisor, node: str) -> Sequence[Device]:
    """Return the devices of the first level that controls the power. Only such agents can also reboot a host."""
    for level in _levels(host, node):
        switches = [
            device
            for device in level
            if device["agent"] not in ("fence_sbd", "fence_heuristics_ping")
            and '<action name="reboot"' in host.run([f"/usr/sbin/{device['agent']}", "-o", "metadata"])
        ]
        if switches:
            return switches
    raise ValidationError(
        f"{host_name(host, node)} has no device in kvm_ha_fence_devices that controls its power; add one, or use the "
        "failure 'link'."
    )


def turn_off(host: Hypervisor, node: str, switches: Sequence[Device], is_detected: Callable[[], bool]) -> None:
    """Turn off a node. If the cluster does not lose it, the devices control another machine, which is turned on."""
    name = host_name(host, node)
    for device in switches:
        problem = call_agent(host, device, node, _SECONDS, "off")
        if problem:
            raise KvmError(f"Fence device {device['id']} did not turn off {name} ({problem}); check its power.")
    try:
        wait_for(is_detected, _detection_seconds(host) + _SECONDS, "")
    except WaitTimeoutError as error:
        failures = " ".join(filter(None, (call_agent(host, device, node, _SECONDS, "on") for device in switches)))
        raise KvmError(
            f"{name} is still running, so its fence device has turned off another machine "
            f"({failures or 'it was turned on again'}); correct kvm_ha_fence_devices."
        ) from error


def _detection_seconds(host: Hypervisor) -> float:
    keys = ["runtime.config.totem.token", "runtime.config.totem.consensus"]
    return sum(int(line.split()[-1]) for line in host.run(["corosync-cmapctl", "-g", *keys]).splitlines()) / 1000
