# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a host stores about power saving: the hosts that are off on purpose, and that it takes no VMs itself."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.plan import Change
from ..._libvirt.maintenance import HOOK, MAINTENANCE, parse_maintenance
from ..._system.commands import RunCommands, find_hooks, read_units
from ..._system.files import WriteFile, changed_file, deleted_files, read_text

RECORD, FORMAT = "/var/lib/kvmops-datacenter/hosts-off.json", 1
_PROOF = "/var/lib/kvmops-datacenter/switched-on.json"
_REASON, _TIMER = "power saving", "kvmops-poweroff"
# A maintenance state, so that all modules and planners keep VMs away. The role host_maintenance has the same rules.
_HOOK_TEXT = f"""#!/bin/sh
# Power saving has switched this host off. The playbooks power, provision, and balance return it to service.
# state: {json.dumps({"reason": _REASON, "state": MAINTENANCE, "vms": {}})}
if [ "$2" = prepare ]; then
    [ -e /etc/kvmops-ha.json ] && grep -qsF "id=\\"vm-$1\\"" /var/lib/pacemaker/cib/cib.xml && exit 0
    echo "this host is in maintenance for power saving" >&2
    exit 1
fi
"""


class _WriteRecord(WriteFile):
    def _displayed(self, text: str) -> list[str]:
        return sorted(_parse(text) or ())


def _parse(text: str) -> dict[str, Any] | None:
    with suppress(ValueError, KeyError, TypeError):
        record = json.loads(text)
        if record["format"] == FORMAT:
            hosts = dict(record["hosts"]).items()
            return {name: {"automatic": entry["automatic"], "offer": dict(entry["offer"])} for name, entry in hosts}
    return None


def read_record() -> dict[str, Any] | None:
    """Return the hosts that are off, or None if this host has no record, or one that is damaged or too new."""
    return _parse(read_text(RECORD))


def plan_record(hosts: Mapping[str, Any]) -> list[Change]:
    """Return the change of the record. An empty one stays, because it contradicts outdated records of other hosts."""
    text = json.dumps({"format": FORMAT, "hosts": hosts}, sort_keys=True) + "\n"
    return [_WriteRecord(**vars(change)) for change in changed_file(RECORD, text)]


def plan_proof(device: Mapping[str, Any]) -> list[Change]:
    """Return the change that notes that a device has switched this host on. It is void for other options."""
    digest = hashlib.sha256(json.dumps([device["agent"], device["options"]], sort_keys=True).encode()).hexdigest()
    return list(changed_file(_PROOF, json.dumps({"format": FORMAT, "device": digest}) + "\n", mode=0o600))


def is_closed() -> bool:
    """Return whether power saving keeps VMs away from this host."""
    return (parse_maintenance(read_text(HOOK)) or {}).get("reason") == _REASON


def _qemu_processes() -> Iterator[str]:
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):
            program, *arguments = file.read_bytes().split(b"\0")
            is_qemu = program.rpartition(b"/")[2].startswith((b"qemu-system", b"qemu-kvm")) or program.endswith(b"/kvm")
            # With this machine type, libvirt asks QEMU for its capabilities.
            if is_qemu and not any(argument.startswith(b"none,accel=") for argument in arguments):
                yield f"the QEMU process {file.parent.name}"


def check_empty(host: Hypervisor) -> None:
    """Raise ValidationError if this host has a VM in any state, also outside of libvirt."""
    with libvirt_errors("List the VMs"):
        found = sorted(f"the VM '{domain.name()}'" for domain in host.connection.listAllDomains())
    for what in found or _qemu_processes():
        raise ValidationError(f"The host has {what}; it stays on until that is gone.")


def plan_close(host: Hypervisor) -> list[Change]:
    """Return the changes after which this host takes no VMs."""
    check_empty(host)
    if read_text(HOOK) and not is_closed():
        raise ValidationError("The host has a maintenance state; it stays on until the playbook evacuate has ended it.")
    reload = RunCommands("reload libvirt, so that it finds the hook", find_hooks(host))
    return [*changed_file(HOOK, _HOOK_TEXT, mode=0o755), reload]


def plan_shut_down(host: Hypervisor) -> list[Change]:
    """Return the clean shutdown, in which Pacemaker leaves its cluster. The delay lets Ansible read the result."""
    check_empty(host)
    if not is_closed():
        raise ValidationError("Another run has returned the host to service; it stays on.")
    timer = [f"--unit={_TIMER}", "--collect", "--on-active=3", "--timer-property=AccuracySec=1"]
    return [RunCommands("shut down", [["systemd-run", *timer, "systemctl", "poweroff"]])]


def plan_open(host: Hypervisor) -> list[Change]:
    """Return the change after which this host takes VMs again. The maintenance of an administrator is kept."""
    state = host.run_unchecked(["systemctl", "is-system-running"])[1].strip()
    if state == "stopping" or read_units(host, f"{_TIMER}.timer")[0].is_active:
        raise KvmError("The host is shutting down for power saving; run the play again when it is off.")
    return deleted_files(HOOK) if is_closed() else []
