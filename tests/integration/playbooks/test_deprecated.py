# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A playbook that was written for the release d43bea4 works, and each deprecated name causes a warning."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.integration.playbooks.running import run_playbook
from tests.integration.support.cleaning import remove_all
from tests.integration.support.lab import Lab

pytestmark = pytest.mark.quick

PLAYBOOK = Path(__file__).with_name("d43bea4") / "playbook.yml"
VARIABLES = {"catalogue": str(PLAYBOOK.with_name("catalogue"))}
WARNINGS = (
    "Option 'warn_above' is deprecated; use 'usage_warning_percent'.",
    "Option 'pools.warn_above' is deprecated; use 'pools.usage_warning_percent'.",
    "Option 'planned' is deprecated; use 'assume_present'.",
    "Option 'behind' is deprecated; use 'outdated_vms'.",
    "Option 'planned' is deprecated and ignored; remove it",
    "Option 'assume_present.networks' is deprecated and ignored; remove it",
    "Option 'templates.cache' is deprecated and ignored; remove it, and set ansible_remote_tmp",
    "Options 'step' and 'marks' are deprecated; use 'phase' and 'probes'.",
    "Option 'memory': a size without a unit is deprecated, and MiB was assumed; write 256MiB.",
    "Option 'disks.size': a size without a unit is deprecated, and GiB was assumed; write 2GiB.",
    "Option 'capacity': a size without a unit is deprecated, and GiB was assumed; write 1GiB.",
    "Variable 'kvm_image_catalogue' is deprecated; use 'kvm_image_catalog'.",
    "Variable 'template_library_catalogue' is deprecated; use 'template_library_catalog'.",
    "Variable 'vm_fleet_planned' is deprecated; use 'vm_fleet_assume_present'.",
    "Variable 'kvm_max_clock_skew' is deprecated; remove it",
    "Variable 'storage_max_clock_skew' is deprecated; remove it",
    "Variable 'template_library_planned_pools' is deprecated; remove it",
    "Use kvmops.datacenter.resolve_images.",
    "Use kvmops.datacenter.image_catalog.",
    "Pass the lists of pools and templates to the option assume_present.",
    "Use the phase compare of kvmops.datacenter.kvm_pool_check.",
)


@pytest.fixture(autouse=True)
def _cleanup(lab: Lab) -> Iterator[None]:
    clean(lab)
    yield
    clean(lab)


def clean(lab: Lab) -> None:
    for host in lab.hosts:
        remove_all(lab.libvirt(host), "t-old-")


def test_playbook_for_d43bea4(lab: Lab) -> None:
    run = run_playbook(PLAYBOOK, VARIABLES)
    assert run.code == 0, run.output
    output = " ".join(run.output.split())
    assert [warning for warning in WARNINGS if warning not in output] == []
    assert [
        name for host in lab.hosts for name in lab.names(host)["volumes"] if "t-old-" in name and "check" in name
    ] == []
