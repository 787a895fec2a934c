# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Argument specs for the options of VMs."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from .argument_spec_data import INDEX

# Options that a template can set as defaults for its VMs, in the order of the documentation.
_TEMPLATE_OPTIONS = (
    "arch",
    "machine",
    "vcpus",
    "memory",
    "cpu",
    "firmware",
    "secure_boot",
    "features",
    "clock",
    "pool",
    "disks",
    "nics",
    "graphics",
    "videos",
    "serials",
    "consoles",
    "tpm",
    "watchdog",
    "cloud_init",
)
# Suboptions that must differ between VMs: addresses, device names on the host, and existing disks.
_UNIQUE_SUBOPTIONS: Mapping[str, Collection[str]] = {
    "disks": ("path", "volume", "source", "wwn", "serial"),
    "nics": ("mac", "target", "ip", "gateway", "dns", "dhcp", "security_groups", "allowed_addresses"),
    "cloud_init": ("hostname", "instance_id", "network_config"),
}


def vm_arguments() -> dict[str, Any]:
    """Return the argument spec of a module that manages one VM."""
    return {name: entry for name, entry in INDEX["options"].items() if name not in INDEX["fleet_options"]}


def member_arguments() -> dict[str, Any]:
    """Return the suboptions of one VM in a list, without defaults, because the defaults of the list take precedence."""
    return {
        name: {key: value for key, value in entry.items() if key != "default"}
        for name, entry in INDEX["options"].items()
    }


def template_arguments() -> dict[str, Any]:
    """Return the VM options that a template can store. Secrets are excluded, because templates are world-readable."""
    options = member_arguments()
    return {name: _shared_options(options[name], _UNIQUE_SUBOPTIONS.get(name, ())) for name in _TEMPLATE_OPTIONS}


def _shared_options(entry: Mapping[str, Any], excluded: Collection[str]) -> dict[str, Any]:
    if "options" not in entry:
        return dict(entry)
    options = {
        name: _shared_options(inner, ())
        for name, inner in entry["options"].items()
        if name not in excluded and not inner.get("no_log")
    }
    return {**entry, "options": options}
