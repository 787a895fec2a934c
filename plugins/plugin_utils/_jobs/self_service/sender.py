# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who has sent a request, and its fields. The inventory has no part in this, and nothing is templated."""

from __future__ import annotations

import json
import pwd
from collections.abc import Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from .launch import LAUNCHES
from .request import Refusal, fields_of

# Environment variables that the command kvm-request sets: its arguments as JSON, and a file for the answer.
WORDS, ANSWER = "KVMOPS_REQUEST", "KVMOPS_ANSWER"
PREFIX = "kvm_request_"


class Sender(NamedTuple):
    """The name of a user, and the program that has authenticated it."""

    user: str
    via: str


def sender_of(environment: Mapping[str, str], extra_vars: Mapping[str, Any]) -> Sender:
    """Return the user. Raise Refusal if neither AWX nor sudo names one.

    AWX overwrites its own extra variables after it has read the survey. They only count within the job that they name.
    """
    if environment.get("JOB_ID") and environment["JOB_ID"] == str(extra_vars.get("awx_job_id")):
        user = extra_vars.get("awx_user_name")
        if extra_vars.get("awx_job_launch_type") not in LAUNCHES or not (user and isinstance(user, str)):
            raise Refusal("request: it comes from a workflow, a schedule, or a webhook; launch the job yourself.")
        return Sender(str(user), f"AWX job {environment['JOB_ID']}")
    with suppress(KeyError, ValueError):
        return Sender(pwd.getpwuid(int(environment["SUDO_UID"])).pw_name, "sudo")
    raise Refusal("request: neither sudo nor AWX names its user; send it with kvm-request, or with a job template.")


def fields_in(environment: Mapping[str, str], extra_vars: Mapping[str, Any]) -> dict[str, Any]:
    """Return the arguments of the command, or else the answers to the survey."""
    if WORDS in environment:
        return fields_of(json.loads(environment[WORDS]))
    return {name.removeprefix(PREFIX): value for name, value in extra_vars.items() if name.startswith(PREFIX)}
