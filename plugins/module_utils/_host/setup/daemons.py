# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The daemons of libvirt, their sockets, and their settings. A restart of these daemons does not stop VMs."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..._core.arguments import suggestion
from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor, connect
from ..._core.libs import libvirt
from ..._core.plan import Change
from ..._core.wait import wait_for
from ..._system.commands import (
    RELOAD_SYSTEMD,
    RunCommands,
    Unit,
    activated,
    plan_started,
    plan_stopped,
    read_units,
    require_unmasked,
    systemctl,
)
from ..._system.files import managed_file, read_text
from ..._system.settings import WriteSettings, changed_settings, libvirt_value, setting
from ..trust.openssl import ORGANIZATION, subject
from .disk_locks import runs_with_older_settings, with_locks

DIRECTORY = "/etc/libvirt"
# The Augeas lenses of libvirt list all settings of the installed version.
LENSES = "/usr/share/augeas/lenses"
_LENS_NAMES = {"qemu": "libvirtd_qemu", "qemu-lockd": "libvirt_lockd"}
_DRIVERS = ("network", "nodedev", "nwfilter", "secret", "storage", "interface")
# With modular daemons, these settings of libvirtd belong to virtproxyd. Source: https://libvirt.org/daemons.html
_PROXY_SETTING = re.compile(r"(tls|tcp|listen)_\w+|auth_t(cp|ls)|(key|cert|ca|crl)_file")
_START_SECONDS = 300
# Units that require libvirt, such as a cluster manager, would stop their VMs.
_ONLY_THESE = "--job-mode=ignore-requirements"
_AWAIT_POOLS = f"timeout {_START_SECONDS} virsh --quiet --connect storage:///system uri"
# Only the first start after a boot waits. Later, storage that hangs must not delay virtqemud.
_AWAITED = "/run/kvmops-pools-awaited"
# Nothing wakes virtstoraged for a VM whose disks are files, so their pools would stay unmounted after a boot. It
# reports that it is ready before it starts the pools, but only answers clients afterwards.
_BOOT_ORDER = {
    "virtstoraged": (
        "[Unit]",
        "Wants=network-online.target",
        "After=network-online.target",
        "[Service]",
        f"ExecStartPost=-/bin/sh -c 'test -e {_AWAITED} || {{ touch {_AWAITED}; {_AWAIT_POOLS}; }}'",
        f"TimeoutStartSec={_START_SECONDS + 30}",
    ),
    "virtqemud": ("[Unit]", "Wants=virtstoraged.service", "After=virtstoraged.service"),
}


@dataclass(frozen=True)
class Daemons:
    """The daemon that runs VMs, the one that accepts remote connections, and those of the other drivers."""

    qemu: str
    proxy: str
    drivers: Sequence[str] = ()


def choose_daemons(libvirtd: Sequence[Unit], virtqemud: Sequence[Unit]) -> Daemons:
    """Return the daemons that the host uses, from their units. If it uses none yet, modular daemons are preferred."""

    def rank(units: Sequence[Unit]) -> tuple[bool, bool, bool]:
        return max((unit.is_active, unit.is_enabled, unit.exists and not unit.is_masked) for unit in units)

    if any(rank(virtqemud)) and rank(virtqemud) >= rank(libvirtd):
        return Daemons("virtqemud", "virtproxyd", [f"virt{driver}d" for driver in _DRIVERS])
    if any(rank(libvirtd)):
        return Daemons("libvirtd", "libvirtd")
    raise ValidationError("libvirt is not installed or is masked; run the role host_onboarding, or unmask its units.")


@dataclass(frozen=True)
class RestartLibvirt(Change):
    """Restart daemons, and start their sockets. If libvirt fails to start, the previous settings are restored."""

    services: Sequence[str]
    sockets: Sequence[str]
    files: Sequence[WriteSettings]
    timeout: int

    @property
    def summary(self) -> str:
        return f"restart {' and '.join(self.services)} (VMs keep running)"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "restarted units", None, [*self.services, *self.sockets]

    def apply(self, host: Hypervisor) -> None:
        try:
            wait_for(lambda: not _has_jobs(host), self.timeout, "migrations or other jobs of VMs did not end", 1)
        except KvmError:
            self._restore(host)
            raise
        try:
            self._restart(host)
        except KvmError as error:
            units = [f"--unit={service}" for service in self.services]
            log = host.run_unchecked(["journalctl", *units, "--priority=err", "--lines=4", "--output=cat"])[1]
            reason = "; ".join(dict.fromkeys(log.splitlines())) or error
            self._restore(host)
            try:
                self._restart(host)
            except KvmError:
                raise KvmError(f"libvirt also fails with its previous settings ({reason}); see journalctl.") from error
            raise KvmError(f"libvirt rejects the settings ({reason}); the previous ones were restored.") from error

    def _restore(self, host: Hypervisor) -> None:
        for file in self.files:
            replace(file, after=file.before).apply(host)

    def _restart(self, host: Hypervisor) -> None:
        wait_for(lambda: self._start_sockets(host), 10, f"{', '.join(self.sockets)} did not start", 1)
        host.run(["systemctl", "restart", _ONLY_THESE, *self.services])
        probe_capabilities(host)

    def _start_sockets(self, host: Hypervisor) -> bool:
        """systemd does not start a socket while its service runs. Return False if a client has started it again."""
        host.run_unchecked(["systemctl", "reset-failed", *self.services, *self.sockets])
        if all(unit.is_active for unit in read_units(host, *self.sockets)):
            return True
        host.run_unchecked(["systemctl", "stop", _ONLY_THESE, *self.services])
        return host.run_unchecked(["systemctl", "start", *self.sockets])[0] == 0


def probe_capabilities(host: Hypervisor) -> None:
    """Wait until libvirt has started and has probed QEMU, which takes several seconds after its installation."""
    host.run(["timeout", str(_START_SECONDS), "virsh", "--connect", host.uri, "domcapabilities"])


def _has_jobs(host: Hypervisor) -> bool:
    """Return True if a restart would cancel a job, such as a migration."""
    try:
        with connect(host.uri) as hypervisor:
            domains = hypervisor.connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE)
            return any(domain.jobInfo()[0] != libvirt.VIR_DOMAIN_JOB_NONE for domain in domains)
    except KvmError:  # libvirt does not run
        return False
    except libvirt.libvirtError:  # for example, during an incoming migration
        return True


def plan_daemons(host: Hypervisor, params: Mapping[str, Any], mounts: Sequence[Change] = ()) -> Iterator[Change]:
    """Yield the changes of settings and units. `mounts` are other changes that libvirt detects only at its start."""
    daemons = choose_daemons(*(read_units(host, f"{d}.service", f"{d}.socket") for d in ("libvirtd", "virtqemud")))
    settings, clients, tls = params["settings"] or {}, params["tls_clients"], f"{daemons.proxy}-tls.socket"
    names = list(dict.fromkeys([daemons.qemu, daemons.proxy]))
    sockets = [f"{name}{suffix}.socket" for name in names for suffix in ("", "-ro", "-admin")] + [tls] * bool(clients)
    # The service is enabled for VMs with autostart. It ends by itself while it is idle.
    service, *units = read_units(host, f"{daemons.qemu}.service", *sockets)
    if not params["enable_units"]:
        units = [unit for unit in units if unit.is_active]
    require_unmasked([service, *units])
    wanted = with_locks(_by_file(daemons, settings, clients), params["lock_directory"])
    files = [file for name, values in wanted.items() for file in _changed(name, values)]
    disabled = [unit.name for unit in (service, *units) if params["enable_units"] and not unit.is_enabled]
    changes = [*mounts, *files, *systemctl("enable", disabled), *(plan_stopped(host, tls) if clients == [] else ())]
    drivers = daemons.drivers if params["enable_units"] else ()
    yield from _plan_boot_order() if daemons.drivers else ()
    yield from _plan_helpers(host, drivers, settings.get("virtlogd") or {})
    # systemd also closes sockets that are not managed if their service fails.
    others = read_units(host, f"{daemons.proxy}-tcp.socket", *([tls] if clients is None else []))
    sockets = [unit.name for unit in (*units, *(unit for unit in others if unit.is_active))]
    services = [f"{name}.service" for name in (names if params["enable_units"] else [daemons.qemu])]
    is_outdated = bool(params["lock_directory"]) and runs_with_older_settings(
        daemons.qemu, f"{DIRECTORY}/qemu.conf", f"{DIRECTORY}/qemu-lockd.conf"
    )
    restart = RestartLibvirt(services, sockets, files, params["timeout"])
    yield from activated("libvirt", changes, restart, always=is_outdated or not all(unit.is_active for unit in units))


def _plan_boot_order() -> list[Change]:
    """Return the changes with which modular daemons start the pools before the VMs, and so before Pacemaker."""
    paths = {f"/etc/systemd/system/{name}.service.d/kvmops-order.conf": lines for name, lines in _BOOT_ORDER.items()}
    files = [change for path, lines in paths.items() for change in managed_file(path, lines)]
    return activated("systemd", files, RELOAD_SYSTEMD)


def _plan_helpers(host: Hypervisor, drivers: Sequence[str], log_settings: Mapping[str, Any]) -> Iterator[Change]:
    """Yield the changes of the other daemons. virtlogd and virtlockd must never be restarted while VMs run."""
    sockets = read_units(host, *(f"{name}.socket" for name in ("virtlogd", "virtlockd", *drivers)))
    yield from plan_started(host, *(unit.name for unit in sockets if unit.exists and not unit.is_masked))
    for name, value in log_settings.items():
        # virtlogd ends if it cannot read a value, and running VMs would lose their logs.
        if (
            name not in ("max_size", "max_backups", "max_age_days")
            or not isinstance(value, int)
            or not 0 <= value < 2**63
        ):
            raise ValidationError(
                f"settings.virtlogd.{name} is invalid; set max_size (bytes), max_backups, or max_age_days to a number."
            )
    reload = RunCommands("reload virtlogd", [["systemctl", "try-reload-or-restart", "virtlogd.service"]])
    yield from activated("virtlogd", _changed("virtlogd", log_settings), reload)


def _by_file(daemons: Daemons, settings: Mapping[str, Any], clients: Sequence[str] | None) -> dict[str, dict[str, Any]]:
    """Return the desired settings by name of their file."""
    common = dict(settings.get("libvirtd") or {})
    if clients:
        others = common.get("tls_allowed_dn_list", _other_clients(daemons))
        subjects = [",".join(subject(name)) for name in sorted(clients)]
        common["tls_allowed_dn_list"] = subjects + (others if isinstance(others, list) else [others])
        # Otherwise, libvirt does not start with an expired certificate, and neither do the VMs. Peers still verify it.
        common.setdefault("tls_no_sanity_certificate", True)
    files = {"qemu": settings.get("qemu") or {}}
    for name, value in common.items():
        files.setdefault(daemons.proxy if _PROXY_SETTING.fullmatch(name) else daemons.qemu, {})[name] = value
    return files


def _other_clients(daemons: Daemons) -> list[str]:
    """Return the allowed certificates that are not those of hosts."""
    current = setting(read_text(f"{DIRECTORY}/{daemons.proxy}.conf"), "tls_allowed_dn_list") or ""
    names = ["".join(quoted) for quoted in re.findall(r""""([^"]*)"|'([^']*)'|#.*""", current)]
    return [name for name in names if name and not name.startswith(f"O={ORGANIZATION},")]


def _changed(file: str, values: Mapping[str, Any]) -> list[WriteSettings]:
    """Return the change of a file. Unknown names are rejected, because libvirt ignores them."""
    path, lens = f"{DIRECTORY}/{file}.conf", f"{LENSES}/{_LENS_NAMES.get(file, file)}.aug"
    known = re.findall(r'_entry "(\w+)"', read_text(lens)) + re.findall(r"^#?(\w+) *=", read_text(path), re.MULTILINE)
    for name in values:
        if name not in known:
            hint = suggestion(name, known).replace("ansible-doc lists the options", "the file lists the settings")
            raise ValidationError(f"{path} has no setting '{name}'; {hint}")
        if name.endswith("_password"):
            raise ValidationError(f"Setting '{name}' would appear in logs; set graphics.password for each VM instead.")
    return changed_settings(path, {name: libvirt_value(name, value) for name, value in values.items()})
