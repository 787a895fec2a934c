# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which rules of an AppArmor profile are removed for a commit. tests/vm_hosts/test_apparmor.py has real profiles."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.snapshot import apparmor
from lxml import etree

LABEL = "<seclabel type='dynamic' model='apparmor' relabel='yes'><imagelabel>libvirt-1</imagelabel></seclabel>"
UNMANAGED = {
    "no label": "",
    "SELinux": LABEL.replace("apparmor", "selinux"),
    "a static profile": "<seclabel type='static' model='apparmor' relabel='no'><label>own</label></seclabel>",
}


def live(label):
    return etree.fromstring(f"<domain>{label}</domain>")


@pytest.fixture
def rules(tmp_path, monkeypatch):
    """The rules of a VM with three backing images."""
    monkeypatch.setattr(apparmor, "PROFILES", str(tmp_path))
    path = tmp_path / "libvirt-1.files"
    images = (tmp_path / name for name in ("a b", "a b.snap1", "golden"))
    path.write_text("".join(f'  "{image}" rk,\n  deny "{image}" w,\n' for image in images))
    return path


def test_only_the_denial_of_the_image_is_removed(rules, tmp_path):
    before = rules.read_text().splitlines()
    (tmp_path / "link").symlink_to("a b")
    apparmor.allow_commit(None, live(LABEL), [str(tmp_path / "link")])
    assert rules.read_text().splitlines() == [before[0], *before[2:]]


@pytest.mark.parametrize("label", UNMANAGED.values(), ids=UNMANAGED)
def test_other_vms_need_no_change(rules, tmp_path, label):
    before = rules.read_text()
    assert apparmor.can_allow_commit(SimpleNamespace(is_local=False), live(label))
    apparmor.allow_commit(None, live(label), [str(tmp_path / "a b")])
    assert rules.read_text() == before


@pytest.mark.usefixtures("rules")
@pytest.mark.parametrize(("is_local", "is_root"), [(True, True), (True, False), (False, True)])
def test_only_root_on_the_host_can_change_a_profile(monkeypatch, is_local, is_root):
    monkeypatch.setattr(apparmor.os, "access", lambda *_: is_root)
    assert apparmor.can_allow_commit(SimpleNamespace(is_local=is_local), live(LABEL)) == (is_local and is_root)
