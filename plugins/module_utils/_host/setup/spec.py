# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of kvm_host."""

from __future__ import annotations

from typing import Any


def shared_options() -> dict[str, Any]:
    """Return the options that kvm_host_check also has."""
    hugepages = {"size": {"type": "str", "required": True}, "pages": {"type": "int", "required": True}}
    options = {
        "hugepages": {"type": "list", "elements": "dict", "options": hugepages},
        "iommu": {"type": "bool"},
        "nested": {"type": "bool"},
        "ksm": {"type": "bool"},
        "ksm_free_percent": {"type": "int"},
        "ksm_interval": {"type": "int"},
        "swappiness": {"type": "int"},
        "sysctl": {"type": "dict"},
        "tuned_profile": {"type": "str"},
        "cpu_governor": {"type": "str"},
    }
    return {
        "kernel": {"type": "dict", "options": options},
        "pools": {"type": "list", "elements": "dict", "default": []},
    }


def host_options() -> dict[str, Any]:
    """Return the argument spec of kvm_host."""
    guest_shutdown = {
        "action": {"type": "str", "choices": ["shutdown", "suspend"]},
        "timeout": {"type": "int"},
        "parallel": {"type": "int"},
        "restart": {"type": "bool"},
    }
    firewall = {
        "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
        "peers": {"type": "list", "elements": "str", "default": []},
        "ha_addresses": {"type": "list", "elements": "str"},
        "management_addresses": {"type": "list", "elements": "str", "default": []},
        "migration_ports": {"type": "str", "default": "49152-49215"},
    }
    hook = {
        "name": {"type": "str", "required": True},
        "events": {"type": "list", "elements": "str", "required": True},
        "script": {"type": "str", "required": True, "no_log": True},
        "timeout": {"type": "int", "default": 30},
    }
    return {
        "settings": {"type": "dict", "options": {name: {"type": "dict"} for name in ("libvirtd", "qemu", "virtlogd")}},
        "lock_directory": {"type": "path"},
        "enable_units": {"type": "bool", "default": True},
        "tls_clients": {"type": "list", "elements": "str"},
        "guest_shutdown": {"type": "dict", "options": guest_shutdown},
        "firewall": {"type": "dict", "options": firewall},
        "hooks": {"type": "list", "elements": "dict", "options": hook},
        "exporters": {"type": "bool"},
        "cockpit": {"type": "bool"},
        **shared_options(),
    }
