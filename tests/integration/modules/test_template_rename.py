# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rename a template that has several versions and linked clones."""

from __future__ import annotations

from tests.integration.modules.test_vm_rebuild import OPTIONS, RESTART, image_of, vm
from tests.integration.support.fixtures import assert_success
from tests.integration.support.templates import IMAGES, PATH, POOL, files, images, plan, template

__all__ = ["images", "template", "vm"]
RENAME = {"name": "shop", "version": "2", "renamed_from": "web"}


def labels(vm):
    found = assert_success(vm.modules(vm.host, "kvm_template_info"))["templates"]
    return [f"{entry['name']}:{entry['version']}" for entry in found if entry["pool"] == POOL]


def test_clones_follow_their_template_without_a_rebuild(vm, template):
    vm.ensure(template="web:1", **OPTIONS)
    first = image_of(vm)
    vm.ensure(template="web:2", state="paused", **OPTIONS)
    before = files(vm.lab), image_of(vm), vm.domain.ID()

    predicted = plan(template(check=True, **RENAME))
    assert labels(vm) == ["web:1", "web:2"]
    assert plan(template(**RENAME, path=f"{IMAGES}/other.raw")) == predicted != []
    assert (labels(vm), plan(template(**RENAME))) == (["shop:1", "shop:2"], [])
    result = vm.ensure_idempotent(template="shop", **RESTART)
    assert (result["vm"]["template"], result.get("warnings", [])) == ("shop:2", [])
    assert (files(vm.lab), image_of(vm), vm.domain.ID()) == before
    vm.ensure(template="shop:1", **RESTART)
    assert image_of(vm) == first

    assert plan(template(version="1", state="absent")) == plan(template(state="absent")) == []
    assert "was renamed to 'shop', which keeps its volumes" in template(path=f"{IMAGES}/other.raw")["msg"]
    assert f"{vm.name}; delete them first" in template(name="shop", version="1", state="absent")["msg"]
    vm.ensure(state="absent", remove_disks=True, trash_days=0)
    assert_success(template(name="shop", version="1", state="absent"))
    assert_success(template(name="web", version="2", renamed_from="shop"))
    assert labels(vm) == ["web:2"]


def test_list_renames_the_versions_that_it_has(vm):
    def run(*entries):
        return vm.modules(vm.host, "kvm_template", templates=[{"pool": POOL, **entry} for entry in entries])

    assert "which the list names again" in run(RENAME, {"name": "web", "version": "1"})["msg"]
    older = {"name": "shop", "version": "1", "path": f"{IMAGES}/disk.raw", "description": "old"}
    assert len(plan(run(older, RENAME))) == 2
    assert (labels(vm), plan(run(older, RENAME))) == (["shop:1", "shop:2"], [])

    vm.lab.exec(vm.host, "rm", f"{PATH}/web+1.template.qcow2")
    assert len(plan(run(older))) == 1
    assert not [name for name in files(vm.lab) if name.startswith("shop")]
    assert (labels(vm), plan(run(older))) == (["shop:1", "shop:2"], [])
