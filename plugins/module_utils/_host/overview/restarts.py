# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of a running VM that need a restart, whichever tool has made them."""

from __future__ import annotations

import re
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._domain.desired_domain import DesiredDomain
from ..._domain.devices.lookup import device_classes_in
from ..._domain.properties.domain_properties import DomainProperties
from ..._vm.current.state import VmState
from ..._vm.lifecycle.live_update import plan_live, plan_pending_changes


def pending_changes(_host: Hypervisor, _domain: Any, state: VmState) -> list[str]:
    """Return the properties and devices in which a VM differs from its configuration. Their values can be secret."""
    if not (state.active and state.persistent):
        return []
    # The guest decides how much of its maximum memory it has.
    machine = {name: value for name, value in DomainProperties.read(state.config).items() if name != "memory"}
    classes = {*device_classes_in(state.config), *device_classes_in(state.live)}
    devices = {device.option: device.parse(device.device_facts(state.config)) for device in classes}
    plan = plan_live(state.name, DesiredDomain(machine, devices), state.config, state.live, False, 0)
    reasons = [*plan.reasons, *plan_pending_changes(state, ())[0]]
    return sorted({re.sub(" is .*", "", reason, flags=re.DOTALL) for reason in reasons})
