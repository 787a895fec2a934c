# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of an update, and the reasons for a reboot. dnf does not run in the lab, so its output is a sample."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.update import packages, state

CHECK_UPDATE = """
kernel-core.x86_64                 5.14.0-503.40.1.el9_5     baseos
libvirt-daemon-driver-storage-core.x86_64
                                   10.5.0-7.5.el9_5          appstream
python3.11.x86_64                  3.11.9-7.el9_5.3          appstream
qemu-kvm-core.x86_64               17:9.0.0-10.el9_5.2       appstream
Obsoleting Packages
grub2-tools.x86_64                 1:2.06-94.el9_5           baseos
    grub2-tools.x86_64             1:2.06-92.el9             @baseos
"""


def test_dnf_installs_the_selected_updates():
    dnf = packages.Dnf(SimpleNamespace(run_unchecked=lambda _command: (100, CHECK_UPDATE, "")))
    assert list(dnf.updates([]).versions) == [
        "kernel-core",
        "libvirt-daemon-driver-storage-core",
        "python3.11",
        "qemu-kvm-core",
    ]
    updates = dnf.updates(["qemu*"])
    assert updates.versions == {"qemu-kvm-core": "17:9.0.0-10.el9_5.2"}
    assert updates.command[-2:] == ["upgrade", "qemu-kvm-core"]


@pytest.mark.parametrize("text", ['{"version": 2}', "[1]", "{"])
def test_unknown_record_is_refused(tmp_path, text):
    (tmp_path / "record").write_text(text)
    with pytest.raises(KvmError, match="damaged or from a later release"):
        state.read_record(str(tmp_path / "record"))


def test_reasons_for_a_reboot(tmp_path, monkeypatch):
    names = ["linux-image-6.12.9-amd64", "kernel-core", "libc6", "intel-microcode"]
    assert state.needing_reboot([*names, "qemu-system-x86", "systemd-timesyncd", "kernel-headers"]) == names
    monkeypatch.setattr(state, "is_container", lambda: False)
    monkeypatch.setattr(state, "_BOOT", tmp_path)
    (tmp_path / "vmlinuz-6.12.9").touch()
    assert "vmlinuz-6.12.9" in state.reboot_reasons()
    monkeypatch.setattr(state.time, "clock_gettime", lambda _clock: -1)
    assert "vmlinuz-6.12.9" not in state.reboot_reasons()
