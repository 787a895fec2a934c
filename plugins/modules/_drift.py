# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _drift
short_description: Keep the record of a comparison with the inventory (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks of this collection use this. It can change in any release.
  - Runs on the control node.
options:
  phase:
    description:
      - V(begin) - start the record, in which no host is compared yet.
      - V(failed) - in a rescue section, add the error of the host.
      - V(result) - return the result so far, and write it to C(kvm_drift_file).
    type: str
    choices: [begin, failed, result]
    required: true
  part:
    description: What was not compared. Used with O(phase=failed).
    type: str
"""

EXAMPLES = r"""
- name: Collect the differences
  kvmops.datacenter._drift:
    phase: result
  run_once: true
"""

RETURN = r"""
status:
  description: V(clean), V(drift), or V(incomplete).
  returned: with O(phase=result)
  type: str
output:
  description: The result in the format of C(kvm_drift_format).
  returned: with O(phase=result)
  type: raw
verdict:
  description: The result in one line.
  returned: with O(phase=result)
  type: str
"""
