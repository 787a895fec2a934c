# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the playbook adopt must know about a host, and no info module returns."""

from __future__ import annotations

import os

from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.libs import libvirt
from ..facts.model import HostState
from ..trust.ssh import KEY


def adoption_facts(host: Hypervisor) -> HostState:
    """Return the names of the `transient` VMs, and whether the host `is_onboarded`."""
    with libvirt_errors(f"{host.uri}: list the VMs"):
        transient = host.connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_TRANSIENT)
    return {"transient": sorted(domain.name() for domain in transient), "is_onboarded": os.path.exists(KEY)}
