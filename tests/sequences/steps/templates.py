# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Publish, rename, and delete templates."""

from tests.sequences.model import MIB
from tests.sequences.on_host.observe import POOLS
from tests.sequences.oracle import require
from tests.sequences.steps import step
from tests.sequences.steps.common import ANY, change_vm
from tests.sequences.world import NotPossibleError

VERSIONS = ("base:1", "base:2", "base:3")


def _family(label):
    return label.partition(":")[0]


def present_label(world, label):
    """Return the label of a template after all renames."""
    name, _, version = label.partition(":")
    return f"{world.template_names.get(name, name)}:{version}"


def template_files(world, label):
    """Return the paths of the image and the descriptor of a template."""
    stem = world.template_stems.get(label, label).replace(":", "+")
    return [f"{POOLS['first']}/{stem}.template.{suffix}" for suffix in ("qcow2", "json")]


def add_template(world, label, marks):
    world.templates[label] = marks
    world.bases.update({(host, path): None for host in world.hosts for path in template_files(world, label)})


def _options(world, label):
    name, _, version = present_label(world, label).partition(":")
    return {"name": name, "version": version, "pool": "first"}


def provide_template(world, label):
    """Import one of `VERSIONS` on all hosts if it does not exist, and return its label."""
    if label not in world.templates:
        marks, path = tuple(range(200 + 10 * VERSIONS.index(label), 256)[:4]), f"/srv/media/{label[-1]}.qcow2"
        for host in world.hosts:
            host.create_image(path, "qcow2", marks, MIB)
            world.task(host, "kvm_template", {**_options(world, label), "path": path})
        world.template_stems[label] = present_label(world, label)
        add_template(world, label, marks)
    return label


@step(1)
def capture_template(world):
    vm = world.vm(lambda vm: not vm.encrypted and vm.config["sda"].size == MIB)
    label = f"{world.new_name('captured')}:1"
    options = {**_options(world, label), "vm": vm.name, "seal": False, "defaults": {"vcpus": 1}}
    if world.task(vm.host, "kvm_template", options, may_refuse=vm.power != "stopped"):
        add_template(world, label, vm.config["sda"].marks)


@step(1.5)
def delete_template(world):
    label, (host,) = world.pick.one(world.templates), world.hosts
    files = template_files(world, label)
    is_used = files[0] in world.seen[host]["backing"].values()
    is_renamed = _family(label) in world.template_names
    # Only its descriptor tells VMs that their template has another name now.
    labels = (name for vm in world.vms.values() for name in (vm.template, *(vm.previous or ())[:1]) if name)
    if is_renamed and not is_used and _family(label) in map(_family, labels):
        raise NotPossibleError
    if world.task(host, "kvm_template", {**_options(world, label), "state": "absent"}, may_refuse=is_used):
        if is_renamed:
            world.trash.clear()
        del world.templates[label]
        for path in files:
            del world.bases[host, path]


@step(2, ANY)
def rename_template(world):
    """All versions get the name. No image changes, and a VM that follows the name is not rebuilt."""
    label = world.pick.one(world.templates)
    versions = [other for other in world.templates if _family(other) == _family(label)]
    followers = [vm for vm in world.vms.values() if vm.template in versions and world.pick.chance(0.5)]
    old, new = _options(world, label)["name"], world.new_name("renamed")
    world.template_names[_family(label)] = new
    for host in world.hosts:
        world.task(host, "kvm_template", {**_options(world, label), "renamed_from": old})
        world.bases.update({(host, template_files(world, version)[1]): None for version in versions})
        found = sorted(f"{t['name']}:{t['version']}" for t in host.module("kvm_template_info", {})["templates"])
        require(found == sorted(present_label(world, name) for name in world.templates), "wrong templates", found)
    # A version in the trash would come back with its former name.
    for key in [key for key, entry in world.trash.items() if key[0] == "vm" and entry[2].keys() - world.templates]:
        del world.trash[key]
    for vm in followers:
        result = change_vm(world, vm, template=present_label(world, vm.template), rebuild=True)
        pending = [reason for reason in result["restart_required"] if reason.startswith("template")]
        require(not pending, "a renamed template would rebuild a VM", pending)
