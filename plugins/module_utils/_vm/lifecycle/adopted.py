# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs that were not created from a template, such as those of other tools, in a list whose defaults have one."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from ..current.state import VmState
from ..devices.guest_payloads import payload_paths
from ..devices.nics import has_addresses
from ..options.spec import VmSpec


def without_creation_defaults(spec: VmSpec, state: VmState) -> VmSpec:
    """Return the specification of an existing VM without the defaults of its list that are meant for new VMs.

    A seed would give an installed guest another host name and new SSH keys. Options of the VM itself always apply.
    """
    if state.record.get("template"):
        return spec
    is_configured = payload_paths(state.config) or has_addresses(spec.devices.get("nics", ()))
    ignored = ("template",) if is_configured else ("template", "cloud_init", "ignition")
    unset: dict[str, Any] = {name: None for name in ignored if name in spec.inherited}
    return replace(spec, **unset)
