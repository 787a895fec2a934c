# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs whose balloon the playbook balance has shrunk. To all other tasks, they have their former memory.

The record is in the metadata of the live XML only, so it migrates with the VM, and ends with its process.
"""

from __future__ import annotations

from copy import deepcopy
from dataclasses import dataclass
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._domain.live_methods import LIVE
from ..._domain.memory_sizes import memory_max_of, set_memory
from ..._domain.metadata import BALLOONED_FROM, ballooned_from
from ..current.state import require_domain
from .config import write_metadata


def before_ballooning(live: Any) -> Any:
    """Return the live XML with the memory that the VM gets back."""
    memory = ballooned_from(live)
    if not memory:
        return live
    domain = deepcopy(live)
    set_memory(domain, memory, memory_max_of(live) or memory)
    return domain


@dataclass(frozen=True)
class ForgetBallooning(Change):
    """Remove the record, after the memory of the running VM was set."""

    vm: str

    summary = "remove the record of the shrunk balloon"
    difference = (summary, None, None)

    def apply(self, host: Hypervisor) -> None:
        write_metadata(require_domain(host, self.vm), {BALLOONED_FROM: None}, LIVE)
