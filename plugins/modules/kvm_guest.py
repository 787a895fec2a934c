#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_guest
short_description: Manage guests through their guest agent
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Run a command, set a password, add and remove SSH keys, set the clock, and trim, freeze, or thaw file systems.
  - The guest needs no network. It must run the QEMU guest agent.
  - A task applies its options in the order O(set_time), O(set_password), O(ssh_keys), O(command), O(trim). Without any
    of them, it only checks that the agent answers.
options:
  name:
    description: Name of the VM. Mutually exclusive with O(names).
    type: str
  names:
    description: Names of the VMs. If one fails, the others are still processed.
    type: list
    elements: str
  command:
    description:
      - Program and arguments to run as the user of the agent, usually root. No shell is used.
      - A string is split into words as by a POSIX shell. Use a list for Windows paths.
      - The task fails if the exit code is not 0. The command does not run in check mode.
      - The arguments are not logged on the host, but the agent logs them in the guest. Pass secrets in O(stdin).
    type: list
    elements: str
  stdin:
    description: Standard input of O(command). It is treated as a secret.
    type: str
  creates:
    description: Absolute path in the guest. If it exists, O(command) does not run. Check mode also tests this.
    type: str
  output_encoding:
    description:
      - Encoding of the output of O(command), by its name in Python. Console programs of Windows use the OEM code page,
        such as V(cp437) or V(cp850). Bytes that are invalid in it become U+FFFD, with a warning.
      - With V(base64), RV(vms[].stdout) and RV(vms[].stderr) are the unchanged bytes in Base64. Ansible cannot hide
        secrets in them.
    type: str
    default: utf-8
  set_password:
    description: Set the password of an existing user.
    type: dict
    suboptions:
      user:
        description: Name of the user.
        type: str
        required: true
      password:
        description: Password in clear text. It cannot be compared, so each run is a change.
        type: str
      password_hash:
        description:
          - Hash of the password as in C(/etc/shadow), or V(!) to lock it. Not supported by Windows guests.
          - It is only set if it differs, or if the agent cannot read that file.
        type: str
  ssh_keys:
    description: Change the authorized SSH keys of an existing user. Keys that are not listed are kept.
    type: dict
    suboptions:
      user:
        description: Name of the user.
        type: str
        required: true
      add:
        description: Lines for C(authorized_keys). Each replaces lines with the same key and other options or comments.
        type: list
        elements: str
        default: []
      remove:
        description: Public keys to remove, whatever their options and comments are.
        type: list
        elements: str
        default: []
  fsfreeze:
    description:
      - V(frozen) writes all pending data to the disks, and blocks further writes of the guest.
      - V(thawed) allows writes again, also if another tool has frozen the guest.
      - Stopped VMs are not affected. Cannot be combined with the other changes.
    type: str
    choices: [frozen, thawed]
  thaw_after:
    description:
      - Time in seconds after which the host thaws a guest, even if the play was killed. At most 3600.
      - A task for a guest that is already frozen does not extend this time.
    type: int
    default: 60
  trim:
    description:
      - Discard the unused blocks of all mounted file systems. Each run is a change.
      - This only frees space on the host for disks with C(discard=unmap).
    type: bool
    default: false
  set_time:
    description: Set the clock of the guest to that of the host, if they differ by more than a second.
    type: bool
    default: false
  timeout:
    description:
      - Time limit in seconds to read all guests, and for each change except a freeze.
      - A command continues to run in the guest after this time.
      - An agent that does not answer at all fails after 5 seconds.
    type: int
    default: 120
  parallel:
    description: Number of guests that are changed at the same time.
    type: int
    default: 4
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
requirements:
  - qemu-guest-agent in the guest
  - systemd on the host, for O(fsfreeze=frozen)
notes:
  - libvirt marks a VM as tainted with C(custom-ga-command) until it is stopped. This has no effect on the VM.
seealso:
  - module: kvmops.datacenter.kvm_vm_info
  - module: kvmops.datacenter.kvm_snapshot
"""

EXAMPLES = r"""
- name: Run a command once
  kvmops.datacenter.kvm_guest:
    name: web01
    command: [/usr/local/sbin/register, --site, berlin]
    creates: /etc/registered

- name: Replace the SSH key of root in two guests
  kvmops.datacenter.kvm_guest:
    names: [web01, db01]
    ssh_keys:
      user: root
      add: ["{{ lookup('ansible.builtin.file', 'new.pub') }}"]
      remove: ["{{ lookup('ansible.builtin.file', 'old.pub') }}"]

- name: Set a password for the console
  kvmops.datacenter.kvm_guest:
    name: web01
    set_password:
      user: root
      password_hash: "{{ vault_root_hash }}"

- name: Freeze a guest for a snapshot of the storage system
  kvmops.datacenter.kvm_guest:
    name: db01
    fsfreeze: frozen
    thaw_after: 30

- name: Thaw it, and fail if the host has already done so
  kvmops.datacenter.kvm_guest:
    name: db01
    fsfreeze: thawed
  register: thaw
  failed_when: thaw is failed or thaw is not changed
"""

RETURN = r"""
vms:
  description: The VMs, also those that failed. With O(name), the values of the VM are also returned at the top level.
  returned: always
  type: list
  elements: dict
  contains:
    name: {description: Name of the VM., type: str, returned: always}
    rc:
      description: Exit code, or the negative number of a signal. Exit codes of Windows are signed, such as V(-1).
      type: int
      returned: if the command has ended
    stdout:
      description: Standard output, up to 1 MiB. Control characters other than tabs and line feeds are escaped.
      type: str
      returned: if the command has ended
    stderr: {description: Error output in the same format., type: str, returned: if the command has ended}
    truncated: {description: Whether the output was longer., type: bool, returned: if the command has ended}
    trimmed:
      description: For each file system, its C(mountpoint), and the discarded C(bytes) or an C(error).
      type: list
      elements: dict
      returned: after O(trim)
  sample:
    - {name: web01, rc: 0, stdout: registered, stderr: '', truncated: false}
plan:
  description: Changes of each VM. In check mode, changes that would be made.
  returned: always
  type: list
  elements: dict
  contains:
    name: {description: Name of the VM., type: str, returned: always}
    summary: {description: Summary of the change., type: str, returned: always}
    when: {description: Always V(now)., type: str, returned: always}
restart_required:
  description: Always empty, because changes take effect immediately.
  returned: always
  type: dict
errors:
  description: Errors by VM name.
  returned: if a VM failed
  type: dict
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
    timeout_option,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.agent.resource import converge_guests, guests_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.agent.spec import (
    GuestSpec,
    guest_options,
    selected_names,
)


def main() -> None:
    options = {
        "name": {"type": "str"},
        "names": {"type": "list", "elements": "str"},
        "parallel": {"type": "int", "default": 4},
        **guest_options(),
        **timeout_option(),
        **connection_options(),
    }
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report:
        params = module.params
        spec, names = GuestSpec.from_params(params), selected_names(params)
        with connect(params["uri"], module.run_command) as host:
            outcomes = converge_guests(host, names, spec, module.check_mode, params["parallel"])
            report(guests_result(host, outcomes, params["name"] is not None, module._diff))


if __name__ == "__main__":
    main()
