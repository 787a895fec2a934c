# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Other services of a host: libvirt-guests, the Prometheus exporters, and Cockpit."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._system.commands import RELOAD_SYSTEMD, RunCommands, activated, plan_started, plan_stopped, read_units
from ..._system.distributions import LIBVIRT_EXPORTER, Family
from ..._system.files import managed_file, read_text
from ..._system.settings import changed_settings, setting

_GUESTS = "libvirt-guests.service"
# With the units of libvirt 9.0, the daemon can stop first. The guests are then killed instead of shut down.
_GUESTS_ORDER = ("[Unit]", "After=libvirtd.service virtqemud.service")
# The user of the exporter must not be able to change VMs.
_EXPORTER_ARGUMENTS = '"--libvirt.uri=qemu:///system?socket=/run/libvirt/libvirt-sock-ro"'


def plan_guest_shutdown(host: Hypervisor, family: Family, options: Mapping[str, Any] | None) -> Iterator[Change]:
    """Yield the changes of libvirt-guests. It is never restarted, because that would stop all VMs."""
    if options is None:
        return
    values = {
        "ON_SHUTDOWN": options.get("action"),
        "SHUTDOWN_TIMEOUT": options.get("timeout"),
        "PARALLEL_SHUTDOWN": options.get("parallel"),
        "ON_BOOT": {True: "start", False: "ignore", None: None}[options.get("restart")],
    }
    desired = {name: str(value) for name, value in values.items() if value is not None}
    yield from changed_settings(f"{family.service_settings}/libvirt-guests", desired, "=")
    if desired or not read_units(host, _GUESTS)[0].is_masked:
        files = managed_file(f"/etc/systemd/system/{_GUESTS}.d/kvmops.conf", _GUESTS_ORDER)
        yield from activated("systemd", files, RELOAD_SYSTEMD)
        yield from plan_started(host, _GUESTS)


def plan_monitoring(host: Hypervisor, family: Family, params: Mapping[str, Any]) -> Iterator[Change]:
    """Yield the changes that start or stop the exporters and Cockpit."""
    if params["exporters"] and LIBVIRT_EXPORTER in family.exporters:
        path = f"{family.service_settings}/{LIBVIRT_EXPORTER}"
        has_arguments = setting(read_text(path), "ARGS") not in (None, '""')
        files = [] if has_arguments else changed_settings(path, {"ARGS": _EXPORTER_ARGUMENTS}, "=")
        restart = RunCommands(f"restart {LIBVIRT_EXPORTER}", [["systemctl", "try-restart", LIBVIRT_EXPORTER]])
        yield from activated("exporter", files, restart)
    for option, units in (("exporters", family.exporters), ("cockpit", ["cockpit.socket"])):
        if params[option] is not None:
            yield from (plan_started if params[option] else plan_stopped)(host, *units)
