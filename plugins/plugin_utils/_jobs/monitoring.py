# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role monitoring: all hosts check their settings, and those with differences apply them."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.facts import Facts
from ...module_utils._host.monitoring.spec import history_size, metrics_link
from .._engine.picture import Cluster
from .._engine.plan import Plan, Reader, Step, changed_hosts, check_previews
from .._engine.planner import Planner, in_any_batches

_MODULE = "_monitoring"


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    try:
        history_size(settings["history_size"])
        metrics_link(settings["metrics_directory"])
    except ValidationError as error:
        yield str(error)


def read(host: Reader) -> dict[str, Any]:
    """Return the changes that a host needs."""
    options = {name: host.settings[name] for name in ("history_size", "metrics_directory")}
    state = "present" if host.settings["active"] else "absent"
    return {_MODULE: host.preview(_MODULE, state=state, name=host.name, **options)}


def plan_monitoring(cluster: Cluster) -> Plan:
    """Return the step of the hosts. Raise ValidationError if a host has refused its settings."""
    check_previews(cluster, _MODULE)
    return Plan([Step("roles/monitoring/tasks/configure.yml", changed_hosts(cluster, _MODULE))])


MONITORING = Planner(read, plan_monitoring, "monitoring", check=check, is_joint=in_any_batches)
