# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook console: the selected VMs of each host, and the directory for their files."""

from __future__ import annotations

import os
from collections import Counter
from typing import Any

from ...module_utils._core.errors import ValidationError
from .picture import Cluster, words_of
from .plan import Plan, Reader, Step, read_state
from .selection import names_by_host, play_selector, silence_notes


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host."""
    return read_state(host)


def plan_consoles(cluster: Cluster) -> Plan:
    """Return the options of kvm_console for each host with a selected VM."""
    settings = cluster.settings
    if not words_of(settings["select"]):
        raise ValidationError("kvm_select is not set; name the VMs, for example with -e kvm_select=web01.")
    groups = play_selector(cluster).select(settings["select"])
    copies = Counter(name for _host, name in {(host, vm["name"]) for group in groups for host, vm in group})
    dest = os.path.abspath(os.path.expanduser(settings["console_dest"]))
    options = {name: settings[f"console_{name}"] for name in ("link", "valid_for", "screenshot")}
    # VMs of different hosts can have the same name.
    parts = {
        host: {**options, "names": names, "dest": f"{dest}/{host}" if max(map(copies.__getitem__, names)) > 1 else dest}
        for host, names in names_by_host(cluster, groups).items()
        if names
    }
    return Plan([Step("open", parts)], parts, silence_notes(cluster))
