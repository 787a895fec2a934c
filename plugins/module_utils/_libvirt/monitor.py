# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The QEMU monitor, for what libvirt has no function for."""

from __future__ import annotations

import json
from typing import Any

from .._core.errors import KvmError
from .._core.libs import libvirt, libvirt_qemu

PAUSED_SINCE_SAVE = "has been paused since its memory was saved, and QEMU cannot read it again; resume the VM first"


def monitor(domain: Any, command: str, **arguments: Any) -> Any:
    """Run a command of the QEMU monitor, and return its result."""
    request = json.dumps({"execute": command, "arguments": arguments})
    answer = json.loads(libvirt_qemu.qemuMonitorCommand(domain, request, 0))
    if "error" in answer:
        raise KvmError(f"VM '{domain.name()}': QEMU rejected {command} ({answer['error']['desc']}).")
    return answer["return"]


def has_inactive_images(domain: Any) -> bool:
    """Return whether QEMU has sent or saved the memory of a paused VM. libvirt does not record this state.

    Until the VM is resumed, QEMU neither writes to its images nor sends its memory again.
    """
    is_paused = domain.state()[0] == libvirt.VIR_DOMAIN_PAUSED
    return is_paused and monitor(domain, "query-status")["status"] == "postmigrate"
