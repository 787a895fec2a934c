# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which jobs of AWX may connect to a host, if users below the administrators can launch their job template.

The right to execute a job template includes bulk launches, whose variables bypass the survey. Variables choose the
interpreter and the connection, so even a module that only logs the job would run a program of the user.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ....module_utils._core.errors import ValidationError
from ..._variables.declarations import job_templates

LAUNCHES = ("manual", "relaunch")
# AWX sets each of its variables with both prefixes.
_OWN = ("awx_", "tower_")


def check_launch(job_template: str, extra_vars: Mapping[str, Any], limit: str | None) -> None:
    """Raise ValidationError for a job of AWX that was neither launched by hand, nor relaunched whole.

    AWX sets awx_job_id and awx_job_launch_type in each job, after the variables of the user. No value is templated.
    """
    problem = _problem(job_template, extra_vars, limit) if "awx_job_id" in extra_vars else ""
    if problem:
        raise ValidationError(f"AWX job: {problem}; launch its job template by hand. No host was contacted.")


def _problem(job_template: str, extra_vars: Mapping[str, Any], limit: str | None) -> str:
    launch_type = extra_vars.get("awx_job_launch_type")
    if launch_type not in LAUNCHES:
        return f"its launch type is {launch_type}, and bulk launches, workflows, and schedules are refused"
    if launch_type == "manual":
        return ""
    if limit:
        return "it is a relaunch on only some hosts"
    # An administrator may relaunch the refused bulk job of a user. The new job has the same variables.
    survey = job_templates()[job_template]["survey"]
    others = sorted(name for name in map(str, extra_vars) if name not in survey and not name.startswith(_OWN))
    if others:
        return f"it is a relaunch with variables that are not in the survey ({', '.join(others)})"
    return ""
