# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables that turn on each feature of the playbook site. tests/unit/playbooks/test_site_parts.py checks that."""

from __future__ import annotations

from typing import Any

HOSTS = ("h1", "h2", "h3")
BACKUPS = "/srv/shared/backups"
_HA = {"enabled": True, "stop_timeout": 1}
_SHOP = {"project": "shop", "tags": ["front"], "memory": "32MiB", "state": "running", "ha": _HA}
_DISKS = [{"name": "root", "size": "1MiB"}]
_FILTERED = {"network": "private", "security_groups": ["web"], "allowed_addresses": ["192.0.2.5"]}

VARIABLES: dict[str, Any] = {
    "kvm_host_profile": "minimal",
    "kvm_allow_emulation": True,
    "kvm_libvirt_settings": {"libvirtd": {"host_uuid_source": "machine-id", "max_clients": 4000}},
    "kvm_guest_shutdown": {"timeout": 100},
    "kvm_hooks": [{"name": "audit", "events": ["after_start"], "script": '#!/bin/sh\necho "$1" >> /var/log/started\n'}],
    "kvm_web_console": True,
    "kvm_monitoring": True,
    "kvm_cluster_networks": [
        {
            "name": "backend",
            "uplink": "eth1",
            "roles": ["migration", "storage"],
            "addresses": {host: f"10.78.0.1{host[1]}/24" for host in HOSTS},
        },
        {"name": "overlay", "uplink": "backend", "vxlan": {"id": 100}},
    ],
    "kvm_networks": [{"name": "private", "mode": "isolated", "autostart": True}],
    "kvm_security_groups": [{"name": "web", "rules": [{"protocol": "tcp", "ports": [443]}]}],
    "kvm_pools": [{"name": "shared", "target": "/srv/shared", "shared": True}],
    "kvm_check_storage": True,
    "kvm_lock_pool": "shared",
    "kvm_ha": True,
    "kvm_templates": [
        {
            "name": "tiny",
            "version": "1",
            "src": "/var/cache/kvmops-lab/guests/tiny.qcow2",
            "pool": "shared",
            "defaults": {"memory": "128MiB", "vcpus": 1},
        }
    ],
    "kvm_backup_target": BACKUPS,
    "kvm_backup_policies": [{"name": "yearly", "select": "tag_front", "schedule": "yearly", "keep": {"last": 1}}],
    "kvm_access": [{"level": "user", "users": ["alice"]}],
    "kvm_vm_defaults": {"pool": "shared"},
    "kvm_vms": [
        {"name": "front1", **_SHOP, "disks": _DISKS, "nics": [{"network": "overlay"}], "owner": "alice"},
        {"name": "front2", **_SHOP, "disks": _DISKS, "nics": [_FILTERED]},
    ],
    "kvm_vm_pools": [{"name": "desk", "size": 2, "stateful": True, "template": "tiny", "nics": [], "ha": _HA}],
    "kvm_policy": {"name": "vm_evenly_distributed"},
    "kvm_affinity": [
        {"name": "fronts", "type": "apart", "vms": ["tag_front"]},
        {"name": "license", "type": "not_on_hosts", "vms": ["tag_front"], "hosts": ["h1"]},
    ],
    "kvm_quotas": [{"project": "shop", "vms": 2}],
}
