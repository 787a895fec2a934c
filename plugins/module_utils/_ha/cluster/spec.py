# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of kvm_ha_cluster."""

from __future__ import annotations

from typing import Any

from .timeouts import NAMES, PROFILES


def cluster_options() -> dict[str, Any]:
    """Return the options that must be equal on all hosts. Reports contain them as `settings`."""
    strategies = ["balanced", "utilization", "minimal", "default"]
    return {
        "cluster": {"type": "list", "elements": "str", "default": []},
        "remove": {"type": "list", "elements": "str", "default": []},
        "cluster_name": {"type": "str", "default": "kvm_hosts"},
        "profile": {"type": "str", "choices": list(PROFILES), "default": "cautious"},
        "timeouts": {
            "type": "dict",
            "default": {},
            "options": {name: {"type": "float", "no_log": False} for name in NAMES},
        },
        "quorum_device": {"type": "str"},
        "without_fencing": {"type": "bool", "default": False},
        "sbd": {"type": "bool", "default": False},
        "sbd_disks": {"type": "list", "elements": "str", "default": []},
        "placement": {"type": "str", "choices": strategies, "default": "balanced"},
        "maintenance": {"type": "bool"},
    }


def device_options() -> dict[str, Any]:
    """Return the options of a fence device."""
    return {
        "host": {"type": "str", "required": True},
        "agent": {"type": "str", "required": True},
        "options": {"type": "dict", "default": {}},
        "secrets": {"type": "dict", "no_log": True},
        "level": {"type": "int", "default": 1},
    }


def module_options() -> dict[str, Any]:
    """Return the argument spec of kvm_ha_cluster."""
    exchange = {
        "step": {"type": "str", "choices": ["inspect", "serve", "request", "sign", "install"], "default": "inspect"},
        **{name: {"type": "str", "default": ""} for name in ("cluster_name", "address", "file")},
    }
    phases = ["inspect", "check", "quorum_device", "key", "configure", "start", "resources"]
    return {
        "phase": {"type": "str", "choices": phases, "required": True},
        "name": {"type": "str", "required": True},
        **cluster_options(),
        "addresses": {"type": "list", "elements": "str", "default": []},
        "fence_agents": {"type": "list", "elements": "str", "default": []},
        "watchdog": {"type": "str", "default": "auto"},
        "host_address": {"type": "str"},
        "peer_uri": {"type": "str"},
        "migration_address": {"type": "str"},
        "reserved_memory": {"type": "int", "default": 512},
        "hosts": {"type": "list", "elements": "dict", "default": []},
        "fence_devices": {"type": "list", "elements": "dict", "default": [], "options": device_options()},
        "exchange": {"type": "dict", "default": {}, "options": exchange},
        "key": {"type": "str", "no_log": True},
        "resource_agent": {"type": "str"},
        "timeout": {"type": "int", "default": 180},
    }
