# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inventories for two hosts that have all packages."""

from __future__ import annotations

import os
import shlex
from pathlib import Path
from typing import Any

from tests.ha.support import Cluster, DirectLab
from tests.integration.playbooks.running import Run
from tests.integration.support.fixtures import DIRTY
from tests.integration.support.lab import run_lab
from tests.onboarding.support import new_lab

HOSTS = ("h1", "h2")
_DISK = [{"name": "root", "size": "4MiB", "cache": "writeback"}]
_NIC = [{"name": "eth0", "network": "front", "model": "virtio", "link": True}]
# The VMs on h1, with the options that they have in addition to the defaults.
_VMS: dict[str, dict[str, Any]] = {
    "sized": {"vcpus": 1, "description": "First", "on_crash": "destroy"},
    "devices": {"disks": _DISK, "nics": _NIC, "watchdog": {"action": "reset"}},
    "bare": {"nics": [{"name": "eth0", "network": "front", "mac": "52:54:00:8a:19:22"}]},
    "secret": {"graphics": [{"type": "vnc", "password": "Expec1ed"}]},
    "tagged": {"tags": ["web"]},
    "halted": {"state": "running"},
    "paused": {"state": "running"},
    "started": {},
    "pending": {"state": "running", "memory": "48MiB"},
    "deleted": {},
    "moved": {},
    "copied": {},
    "shrunk": {"disks": _DISK},
}


def _network(name: str, number: int) -> dict[str, Any]:
    subnet = f"192.168.{number}"
    dhcp = {"hosts": [{"mac": f"52:54:00:00:00:{number}", "ip": f"{subnet}.5"}]}
    return {"name": name, "mode": "isolated", "autostart": True, "ip": [{"address": f"{subnet}.1/24", "dhcp": dhcp}]}


VARIABLES: dict[str, Any] = {
    "ansible_pipelining": True,
    "kvm_host_profile": "minimal",
    "kvm_allow_emulation": True,
    "kvm_ca_directory": "/var/lib/kvmops-lab/hosts/ca",
    "kvm_web_console": True,
    "kvm_monitoring": True,
    "kvm_ha_timeouts": {"token": 30},
    "kvm_libvirt_settings": {
        "libvirtd": {"host_uuid_source": "machine-id", "max_clients": 4000},
        "virtlogd": {"max_backups": 5},
    },
    "kvm_guest_shutdown": {"timeout": 100},
    "kvm_hooks": [{"name": "audit", "events": ["after_stop"], "script": "#!/bin/sh\ntrue Hook-S3cret\n"}],
    "kvm_networks": [_network(name, number) for number, name in enumerate(("front", "back", "spare"), 10)],
    "kvm_security_groups": [{"name": name, "rules": [{"protocol": "tcp", "ports": [22]}]} for name in ("admin", "web")],
    "kvm_pools": [
        {"name": "shared", "target": "/srv/shared", "shared": True},
        *({"name": name, "target": f"/var/lib/{name}", "autostart": True} for name in ("local", "idle", "extra")),
    ],
    "kvm_templates": [{"name": "base", "version": "1", "src": DIRTY, "pool": "shared"}],
    "kvm_vm_defaults": {"memory": "32MiB", "pool": "local", "state": "stopped", "autostart": False},
    "kvm_vms": [
        *({"name": name, "host": "h1", "disks": [], "nics": [], **options} for name, options in _VMS.items()),
        {"name": "second", "host": "h2", "disks": [], "nics": []},
        {"name": "retired", "state": "absent"},
    ],
}


def two_hosts(directory: Path, **variables: Any) -> Cluster:
    """Replace the lab, and return an inventory with a local pool and without high availability."""
    new_lab(len(HOSTS))
    lab = DirectLab()
    lab.hosts = HOSTS
    plain = {
        "kvm_host_profile": "minimal",
        "kvm_allow_emulation": True,
        "kvm_ca_directory": str(directory / "ca"),
        "kvm_libvirt_settings": {"libvirtd": {"host_uuid_source": "machine-id"}},
        "kvm_pools": [{"name": "default", "target": "/var/lib/libvirt/images"}],
        "kvm_lock_pool": "",
        "kvm_ha": False,
    }
    return Cluster(lab, directory, **{**plain, **variables})


def new_datacenter(directory: Path) -> Cluster:
    """Replace the lab, and let the playbook site apply each of its parts. The VMs have no guests.

    With KVMOPS_KEEP_LAB=1, a running lab is used.
    """
    if not os.environ.get("KVMOPS_KEEP_LAB"):
        run_lab("down")
    run_lab("up", f"--hosts={len(HOSTS)}")
    lab = DirectLab()
    lab.hosts = HOSTS
    datacenter = Cluster(lab, directory, **VARIABLES)
    datacenter.play("site")
    return datacenter


def run_command(datacenter: Cluster, command: str, variables: dict[str, Any], code: int = 0) -> Run:
    """Run a command of the manual, `ansible-playbook -i INVENTORY ...`, on these hosts."""
    _program, _option, _inventory, playbook, *options = shlex.split(command)
    return datacenter.play(playbook.rpartition(".")[2], variables, *options, code=code)
