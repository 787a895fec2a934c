# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors of sealing, with a fake of virt-sysprep. test_template_of_vm.py seals real disks in the lab."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError, WaitTimeoutError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._template import sealing


def test_missing_program(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "")
    with pytest.raises(ValidationError, match=r"^The disk .* add guestfs-tools .*seal: false"):
        sealing.require_sysprep("The disk")


@pytest.mark.parametrize("program", ["virt-sysprep", "virt-sparsify"])
@pytest.mark.parametrize(
    ("code", "errors", "error", "message"),
    [
        (1, "no\nsystem\n\nIf reporting bugs, run it with -v", ValidationError, r"sealed \(no system\); set seal"),
        (1, "", ValidationError, "has failed"),
        (124, "", WaitTimeoutError, "within 9 s"),
    ],
)
def test_failure(program: str, code: int, errors: str, error: type[Exception], message: str) -> None:
    host = Hypervisor(None, "fake:///", lambda command: (code, "", errors) if program in command else (0, "", ""))
    with pytest.raises(error, match=message):
        sealing.seal(host, "The disk", "/tmp/disk", 9)
