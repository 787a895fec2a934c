# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Manage VMs
  ansible.builtin.import_role:
    name: kvmops.datacenter.vm_fleet
    # The planner checks the variables, once for all hosts.
    rolespec_validate: false
  tags: [vms]
