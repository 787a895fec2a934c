# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keys are only created on the host of the hypervisor. Unit tests must not create them on this machine."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.trust import phases

from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject


@pytest.mark.parametrize("phase", ["prepare", "trust", "remove"])
@pytest.mark.parametrize(
    ("uri", "uid", "error"),
    [
        (
            "test:///default",
            0,
            "uri test:///default is not the hypervisor of this host; run the task on the host itself",
        ),
        (
            "qemu+ssh://root@h2/system",
            0,
            "uri qemu+ssh://root@h2/system is not the hypervisor of this host; run the task",
        ),
        ("qemu:///system", 1000, "The configuration of a host can only be managed as root; set ansible_become"),
    ],
)
def test_keys_of_another_host_or_user(
    monkeypatch: pytest.MonkeyPatch, phase: str, uri: str, uid: int, error: str
) -> None:
    monkeypatch.setattr("os.geteuid", lambda: uid)
    hypervisor = Hypervisor(FakeLibvirtObject(getURI=uri), uri)
    with pytest.raises(ValidationError) as raised:
        phases.run_phase(hypervisor, {"phase": phase, "name": "h1"}, dry_run=False)
    assert str(raised.value).startswith(error)
