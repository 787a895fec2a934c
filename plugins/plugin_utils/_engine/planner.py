# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The link between the tasks `_read` and `_plan` and the code of a job."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from importlib import import_module

from ...module_utils._core.facts import Facts
from .._variables.declarations import PLAYBOOKS
from .picture import Cluster
from .plan import Plan, Reader


@dataclass(frozen=True)
class Planner:
    """How a job reads each host, and plans for each cluster. A job that plans several times has several planners."""

    read: Callable[[Reader], Facts] = lambda _host: {}
    plan: Callable[[Cluster], Plan] = lambda _cluster: Plan()
    # Whose variables are the `settings` of the hosts.
    role: str = PLAYBOOKS
    entry_point: str = "main"
    # Returns the problems of the settings of a host.
    check: Callable[[Facts], Iterable[str]] = lambda _settings: ()
    # Whether the role manages a host. The playbooks turn some roles off with the internal variable `enabled`.
    is_enabled: Callable[[Facts], bool] = lambda settings: settings["enabled"] is not False
    # Whether the playbook site runs the role for these settings.
    is_used: Callable[[Facts], bool] = lambda _settings: True
    # Whether the hosts of a cluster must run together. The second argument is True for the strategy free.
    is_joint: Callable[[Facts, bool], bool] = lambda _settings, _is_free: True
    # Such a job changes no host, not even an outdated record of the hosts that are off.
    is_read_only: bool = False


# For the variables of the playbooks, and for a task that only takes part in the survey.
PLAYBOOK = Planner()


def in_any_batches(_settings: Facts, is_free: bool) -> bool:
    """The `is_joint` of a role whose hosts can run in batches."""
    return is_free


def load_planner(name: str) -> Planner:
    """Return the planner that a task names as FILE:NAME. The file is relative to plugin_utils."""
    file, _colon, variable = name.partition(":")
    module = import_module(".." + file.removesuffix(".py").replace("/", "."), __package__)
    planner: Planner = vars(module)[variable]
    return planner
