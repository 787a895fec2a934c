# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Identification of installation media."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.media import (
    OsMedium,
    describe_medium,
    identify_medium,
)

from tests.unit.plugins.module_utils.osinfo.library import GIB, Host, Medium, Script

JEOS, DESKTOP = Script("jeos"), Script("desktop")


@pytest.mark.parametrize(
    ("medium", "scripts"),
    [
        (Medium(), ()),
        (Medium(os_scripts=(JEOS, DESKTOP, DESKTOP)), ("desktop", "jeos")),
        (Medium(JEOS, os_scripts=(DESKTOP,)), ("jeos",)),
        (Medium(JEOS, os_scripts=(DESKTOP,), supports_scripts=False), ()),
        (Medium(JEOS, installer=False), ()),
    ],
)
def test_scripts_of_a_medium(medium: Medium, scripts: tuple[str, ...]) -> None:
    os_medium = describe_medium(medium)
    assert os_medium == OsMedium("wonder1", "", True, os_medium.installer, "", "boot/initrd", scripts)


def test_identify_a_medium_by_its_ids_and_size(host: Host) -> None:
    assert identify_medium({"volume-id": "WONDER", "system-id": "LINUX"}, GIB) == describe_medium(host.medium)
    assert host.medium.ids == {"volume-id": "WONDER", "system-id": "LINUX", "volume-size": GIB}
    assert identify_medium({"volume-id": "PLAIN"}, GIB) is None
