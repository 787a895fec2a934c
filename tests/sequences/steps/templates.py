# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Publish and delete templates."""

from tests.sequences.model import MIB
from tests.sequences.on_host.observe import POOLS
from tests.sequences.steps import step

VERSIONS = ("base:1", "base:2", "base:3")


def template_files(label):
    """Return the paths of the image and the descriptor of a template."""
    return [f"{POOLS['first']}/{label.replace(':', '+')}.template.{suffix}" for suffix in ("qcow2", "json")]


def add_template(world, label, marks):
    world.templates[label] = marks
    world.bases.update({(host, path): None for host in world.hosts for path in template_files(label)})


def _options(label):
    name, _, version = label.partition(":")
    return {"name": name, "version": version, "pool": "first"}


def provide_template(world, label):
    """Import one of `VERSIONS` on all hosts if it does not exist, and return its label."""
    if label not in world.templates:
        marks, path = tuple(range(200 + 10 * VERSIONS.index(label), 256)[:4]), f"/srv/media/{label[-1]}.qcow2"
        for host in world.hosts:
            host.create_image(path, "qcow2", marks, MIB)
            world.task(host, "kvm_template", {**_options(label), "path": path})
        add_template(world, label, marks)
    return label


@step(1)
def capture_template(world):
    vm = world.vm(lambda vm: not vm.encrypted and vm.config["sda"].size == MIB)
    label = f"{world.new_name('captured')}:1"
    options = {**_options(label), "vm": vm.name, "seal": False, "defaults": {"vcpus": 1}}
    if world.task(vm.host, "kvm_template", options, may_refuse=vm.power != "stopped"):
        add_template(world, label, vm.config["sda"].marks)


@step(1.5)
def delete_template(world):
    label, (host,) = world.pick.one(world.templates), world.hosts
    files = template_files(label)
    is_used = files[0] in world.seen[host]["backing"].values()
    if world.task(host, "kvm_template", {**_options(label), "state": "absent"}, may_refuse=is_used):
        del world.templates[label]
        for path in files:
            del world.bases[host, path]
