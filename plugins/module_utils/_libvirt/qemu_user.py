# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The user that runs QEMU."""

from __future__ import annotations

import re
from collections.abc import Sequence

from .._core.hypervisor import Hypervisor
from .._xml.xml import parse_xml


def qemu_user(host: Hypervisor) -> Sequence[str]:
    """Return the user ID and the group ID of QEMU, or nothing if libvirt does not report them.

    Source: https://libvirt.org/formatcaps.html, the base label of the security model "dac".
    """
    label = parse_xml(host.connection.getCapabilities()).findtext("host/secmodel[model='dac']/baselabel")
    match = re.fullmatch(r"\+(\d+):\+(\d+)", label or "")
    return match.groups() if match else ()
