# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Users without permissions, and a libvirtd that cannot override file modes."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

import pytest

from tests.integration.support.fixtures import assert_success
from tests.integration.support.images import StorageHost, storage
from tests.integration.support.vms import plan

__all__ = ["storage"]

USER = "it-session"
CREATE_IMAGE = "qemu-img create -q -f qcow2 image 1M"


@pytest.fixture
def as_user(storage: StorageHost) -> Iterator[Callable[..., dict[str, Any]]]:
    """Run a module as a new user who is in no group."""
    storage.shell(f"useradd -m {USER}")
    yield partial(storage.modules.as_user, USER, storage.host)
    storage.shell(f"""for pid in $(pgrep -u {USER}); do kill -9 $pid || true; done
        while pgrep -u {USER}; do sleep 0.1; done; userdel -r {USER}""")


def check_template(storage: StorageHost, run: Callable[..., dict[str, Any]], pool: str) -> None:
    """Check that a template can be imported, described, cloned, and deleted."""
    storage.shell(CREATE_IMAGE)
    template = partial(run, "kvm_template", name=f"{storage.prefix}t", pool=pool)
    image = assert_success(template(path=f"{storage.outside}/image"))["template"]["path"]
    assert plan(assert_success(template(path=f"{storage.outside}/image"))) == []
    assert storage.shell(f"cmp image {image}; stat -c %a {image}").strip() == "444"
    # As earlier releases wrote it.
    storage.shell(f"chmod 444 {image.removesuffix('.qcow2')}.json")
    assert assert_success(template(description="new"))["template"]["description"] == "new"
    vm = partial(run, "kvm_vm", name=f"{storage.prefix}vm", other_hosts={})
    assert_success(vm(template=f"{storage.prefix}t", pool=pool, memory="32MiB", nics=[]))
    assert_success(vm(state="absent", remove_disks=True))
    assert assert_success(template(state="absent", other_hosts={}))["changed"]
    assert storage.shell(f"ls $(dirname {image})") == ""


def test_template_in_a_session(storage: StorageHost, as_user: Callable[..., dict[str, Any]]) -> None:
    run = partial(as_user, uri="qemu:///session")
    assert_success(run("kvm_pool", name="home", target=f"/home/{USER}/images"))
    check_template(storage, run, "home")


def test_template_with_root_squash(storage: StorageHost) -> None:
    """The hosts have no NFS client. Like such an export, this FUSE server checks modes without the rights of root."""
    storage.shell("mkdir export; setpriv --bounding-set -all,+sys_admin --inh-caps -all bindfs export $POOL")
    try:
        probe = "touch $POOL/probe; chmod 444 $POOL/probe; truncate -s 1 $POOL/probe 2>&1 || rm -f $POOL/probe"
        assert "Permission denied" in storage.shell(probe)
        check_template(storage, storage.run, storage.pool)
    finally:
        storage.shell("umount -l $POOL")


def test_errors_name_become(storage: StorageHost, as_user: Callable[..., dict[str, Any]]) -> None:
    assert "no permission for the hypervisor 'qemu:///system'; set 'become: true'" in as_user("kvm_vm_info")["msg"]
    storage.shell(f"{CREATE_IMAGE}; chmod 600 image; usermod -aG libvirt {USER}")
    failure = as_user("kvm_template", name="t", pool=storage.pool, path=f"{storage.outside}/image")
    assert "cannot be read (Permission denied); check its permissions, or set 'become: true'" in failure["msg"]
