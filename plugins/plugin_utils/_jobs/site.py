# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks site and drift: the parts that an inventory uses. Each has a file in playbooks/tasks/site."""

from __future__ import annotations

from collections.abc import Sequence

from .._engine.plan import refuse
from .._engine.planner import load_planner
from .._engine.play import Play

# In the order in which they run. Only the planners that a playbook needs are imported.
PARTS = {
    "onboarding": "_jobs/onboarding.py:ONBOARDING",
    "web_console": "_jobs/web_console.py:WEB_CONSOLE",
    "monitoring": "_jobs/monitoring.py:MONITORING",
    "networks": "_jobs/networks.py:NETWORKS",
    "storage": "_jobs/storage.py:STORAGE",
    "ha": "_jobs/ha.py:INSPECTION",
    "templates": "_jobs/templates/planner.py:TEMPLATES",
    "backup_timers": "_jobs/backup/timers.py:TIMERS",
    "access": "_jobs/access/planner.py:ACCESS",
    "vms": "_jobs/provision/fleet.py:FLEET",
}


def used_parts(play: Play, names: Sequence[str]) -> list[str]:
    """Return the parts that have something to manage. Raise ValidationError if a variable of any part is invalid."""
    problems: list[str] = []
    enabled = {}
    for name in PARTS if "all" in names else names:
        planner = load_planner(PARTS[name])
        hosts = [host for host in play.batch if play.is_enabled(host, planner)]
        problems += play.problems(hosts, planner)
        enabled[name] = planner, hosts
    refuse(problems)
    used = []
    for name, (planner, hosts) in enabled.items():
        if any(planner.is_used(play.settings(host, planner)) for host in hosts):
            used.append("vms_with_rights" if name == "vms" and "access" in used else name)
    return used
