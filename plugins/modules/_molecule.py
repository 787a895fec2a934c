# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _molecule
short_description: Create or destroy the instances of a Molecule scenario (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks of this collection use this. It can change in any release.
  - Runs on the control node, and takes the scenario from the environment variables of Molecule.
options:
  phase:
    description: What to do with the instances.
    type: str
    choices: [create, destroy]
    required: true
"""

EXAMPLES = r"""
- name: Create the instances
  kvmops.datacenter._molecule:
    phase: create
"""

RETURN = r"""
lines:
  description: The summary.
  returned: success
  type: list
  elements: str
"""
