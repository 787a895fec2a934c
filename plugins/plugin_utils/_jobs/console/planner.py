# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook console: the selected VMs of each host, and the directory for their files."""

from __future__ import annotations

import os
from collections import Counter

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.selection import words_of
from ..._cluster.selection import names_by_host, play_selector, silence_notes
from ..._engine.picture import Cluster
from ..._engine.plan import Plan, Step, read_state
from ..._engine.planner import Planner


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
    return Plan([Step("playbooks/tasks/console/open.yml", parts)], parts, silence_notes(cluster))


CONSOLE = Planner(read_state, plan_consoles, is_read_only=True)
