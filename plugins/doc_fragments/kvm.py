# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation shared by all modules: connection, attributes, action group, query."""

from __future__ import annotations


class ModuleDocFragment:
    """Fragments of module documentation."""

    CONNECTION = r"""
options:
  uri:
    description:
      - libvirt connection URI.
      - If not set, the environment variable E(LIBVIRT_DEFAULT_URI) of the host is used, then V(qemu:///system).
    type: str
    default: qemu:///system
requirements:
  - Python 3.9 or newer on the host
  - libvirt-python and lxml for this Python, from the packages of the distribution (C(python3-libvirt), C(python3-lxml))
  - libvirt 9.0 or newer
notes:
  - The module connects to libvirt on the host it runs on, once per task. The control node needs no additional packages.
attributes:
  action_group:
    description: Use C(group/kvmops.datacenter.kvm) in C(module_defaults) to set defaults for all modules of the group.
    support: full
    membership: [kvmops.datacenter.kvm]
"""

    ATTRIBUTES = r"""
attributes:
  check_mode:
    description: Can run in check mode and return the planned changes without making them.
    support: full
    details:
      - If a pool, volume, network, or template to which the task refers does not exist, check mode shows a warning and
        continues, because an earlier task may create it.
  diff_mode:
    description: Returns what has changed, or would change in check mode, when in diff mode.
    support: full
  platform:
    description: Operating systems on which the module can run.
    support: full
    platforms: linux
"""

    INFO_ATTRIBUTES = r"""
attributes:
  check_mode:
    description: Can run in check mode. The module does not change anything.
    support: full
  diff_mode:
    description: Not applicable. The module does not change anything.
    support: N/A
  platform:
    description: Operating systems on which the module can run.
    support: full
    platforms: linux
"""

    PROGRESS = r"""
options:
  progress_file:
    description: Temporary file on the host for the progress. Set by Ansible, which shows it on the control node.
    type: path
"""

    QUERY = r"""
options:
  query:
    description:
      - JMESPath expression to apply to the returned objects. The result is returned as RV(result).
      - Ansible then only shows RV(result). A registered variable also has the other return values.
      - Sizes can be compared with other sizes, such as C(memory > '4GiB'), and with numbers of bytes.
      - Requires C(python3-jmespath) on the host.
    type: str
"""
