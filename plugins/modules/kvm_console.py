#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_console
short_description: Get links, viewer files, and screenshots for the consoles of VMs
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Returns the ways to the consoles of VMs. Which ones exist depends on the devices of each running VM.
  - A link opens the screen in a browser. It needs the role C(kvmops.datacenter.web_console) on the host, and root.
  - Whoever opens a link first gets the keyboard and the screen of the VM, without the password of its graphics device.
    Set C(no_log) if others can read the output of Ansible while the link is valid.
  - The VMs are not changed. The task reports a change if it creates a link, or writes a file.
  - The module does not support C(async).
options:
  names:
    description: Names of VMs on the host.
    type: list
    elements: str
    required: true
    aliases: [name]
  link:
    description: Create a link for each VM with VNC or SPICE. Check mode creates none.
    type: bool
    default: true
  valid_for:
    description: Seconds in which a link must be opened, at most V(3600). An open console has no time limit.
    type: int
    default: 120
  screenshot:
    description:
      - Save the first screen of each running VM as C(NAME.png) in O(dest).
      - If QEMU does not return it, the task shows a warning, and the VM has no RV(consoles[].screenshot).
    type: bool
    default: false
  dest:
    description:
      - Directory on the control node for the screenshots, and for the files C(NAME.vv) of virt-viewer. It is created if
        necessary. Existing files with these names are replaced.
      - A relative path starts at the directory of the playbook.
    type: str
  timeout:
    description: Maximum time in seconds for the screenshot of one VM.
    type: int
    default: 10
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
seealso:
  - module: kvmops.datacenter.kvm_vm
"""

EXAMPLES = r"""
- name: Create a link
  kvmops.datacenter.kvm_console:
    name: web01
  register: opened

- name: Show it
  ansible.builtin.debug:
    var: opened.consoles[0].link

- name: Save the screens of two VMs
  kvmops.datacenter.kvm_console:
    names: [web01, web02]
    link: false
    screenshot: true
    dest: screens
"""

RETURN = r"""
consoles:
  description: The consoles of each VM.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the VM.
      type: str
    uuid:
      description: UUID of the VM.
      type: str
    active:
      description: Whether the VM is running or paused.
      type: bool
    graphics:
      description: The VNC and SPICE devices, with C(type), and with C(address), C(port), C(tls_port), or C(socket).
      type: list
      elements: dict
    serial:
      description: Whether the VM has a serial console on a pseudoterminal.
      type: bool
    video:
      description: Whether the VM has a video device, which a screenshot needs.
      type: bool
    link:
      description: URL for the browser. It works once.
      returned: if a link was created
      type: str
      sample: https://kvm1.example.org:6080/#TOKEN
    valid_for:
      description: Seconds in which the link must be opened.
      returned: if a link was created
      type: int
    tunnel_command:
      description: Command for the control node that forwards a local port to the graphics device.
      returned: if the device listens on the loopback address or on a socket of another machine
      type: str
    viewer:
      description: Content of a file for virt-viewer, without a password. If there is a tunnel, it must be open.
      returned: if the device can be reached
      type: str
    viewer_file:
      description: Path of this file.
      returned: with O(dest)
      type: str
    serial_command:
      description: Command for the control node that opens the serial console.
      returned: if the VM has one
      type: str
    screenshot:
      description: Path of the PNG file.
      returned: if a screenshot was taken
      type: str
    notes:
      description: What is not available, and why.
      type: list
      elements: str
lines:
  description: The same as text for the user.
  returned: success
  type: list
  elements: str
plan:
  description: The changes that were made, or would be made in check mode, each with C(name), C(summary), and C(when).
  returned: success
  type: list
  elements: dict
restart_required:
  description: Always empty, because changes take effect immediately.
  returned: success
  type: dict
errors:
  description: Errors by VM name.
  returned: failure
  type: dict
"""

from ..module_utils._core.hypervisor import connect
from ..module_utils._core.module import KvmModule, connection_options, module_result, timeout_option
from ..module_utils._core.resource_module import bulk_result
from ..module_utils._vm.console.resource import console_options, open_consoles


def main() -> None:
    options = {**console_options(), **timeout_option(10), **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        result = bulk_result(open_consoles(host, module.params, module.check_mode), "consoles", module._diff)
        report({**result, "_uri": host.uri})


if __name__ == "__main__":
    main()
