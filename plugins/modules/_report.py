# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _report
short_description: Write the report on the control node (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the roles and playbooks of this collection use this. It can change in any release.
  - Makes one report of what M(kvmops.datacenter._read) has registered for the hosts of all clusters.
options:
  phase:
    description:
      - V(ask) checks the variables, and returns which details to read on which host.
      - V(write) returns the text, and writes the files.
      - V(leave) reports the error of a host that has not answered. Until then, it stays in the play.
    type: str
    choices: [ask, write, leave]
    required: true
"""

EXAMPLES = r"""
- name: Write the report
  kvmops.datacenter._report:
    phase: write
  run_once: true
"""

RETURN = r"""
questions:
  description: The details to read, by host.
  returned: for V(ask)
  type: dict
lines:
  description: The report as text, with the paths of the files.
  returned: for V(write)
  type: list
  elements: str
problem:
  description: Why a file was not written, or an empty text.
  returned: for V(write)
  type: str
"""
