# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Templates that cannot be used for VMs, and the messages for them. libvirt is a fake with one pool."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.check_mode import AssumedObjects
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates import library
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.library import (
    SCHEMA_VERSION,
    Template,
    find_template,
    templates_of,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._template import state
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.state import read_current
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.context.plan_context import PlanContext
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.context.template_health import (
    check_template,
    find_problems,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle import create
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import VmSpec

TEMPLATE = Template("web", "1", "images", "/images/web+1.template.qcow2", 4096, 512, "a" * 64)


class Volume:
    def __init__(self, name: str, size: int, content: bytes = b"") -> None:
        self._name, self._size, self.content = name, size, content

    def path(self) -> str:
        return f"/images/{self._name}"

    def infoFlags(self, _flags: int) -> list[int]:
        return [0, 4096, self._size]


class Pool:
    def __init__(self, host: Host, name: str, active: bool = True) -> None:
        self.host, self._name, self._active = host, name, active

    def name(self) -> str:
        return self._name

    def isActive(self) -> bool:
        return self._active

    def listVolumes(self) -> list[str]:
        return [*self.host.volumes]

    def info(self) -> list[int]:
        return [0, 0, 0, 99]

    def XMLDesc(self) -> str:
        return "<pool type='dir'><target><path>/images</path></target></pool>"


class Host(Hypervisor):
    """A host with an active pool, an inactive pool, and a network."""

    def __init__(self, *volumes: Volume) -> None:
        super().__init__(None, "fake:///")
        self.volumes = {volume._name: volume for volume in volumes}

    def pool(self, name: str) -> Any:
        return {"images": Pool(self, "images"), "inactive": Pool(self, "inactive", False)}.get(name)

    def network(self, name: str) -> Any:
        return name if name == "lan" else None

    def volume(self, _pool: Any, name: str) -> Any:
        return self.volumes.get(name)


def image_volume(size: int = 512) -> Volume:
    return Volume(TEMPLATE.image, size)


HEALTHY_HOST = Host(image_volume())


def with_defaults(**defaults: Any) -> Template:
    return replace(TEMPLATE, defaults=defaults)


@pytest.mark.parametrize(
    "defaults",
    [
        {},
        {"vcpus": 2, "nics": [{"network": "lan"}, {"bridge": "br9"}], "pool": "images"},
        {"disks": [{"size": "9GiB"}, {"name": "b", "size": "1GiB", "pool": "images"}], "nics": []},
    ],
)
def test_usable_template_has_no_problems(defaults: dict[str, Any]) -> None:
    assert find_problems(HEALTHY_HOST, with_defaults(**defaults)) == {}
    check_template(HEALTHY_HOST, with_defaults(**defaults), ())


PROBLEMS: list[tuple[Host, Template, str, str]] = [
    (Host(), TEMPLATE, "image", "image /images/web+1.template.qcow2 does not exist; import"),
    (Host(image_volume(511)), TEMPLATE, "image", "image /images/web+1.template.qcow2 has 511 bytes instead of 512"),
    (
        HEALTHY_HOST,
        with_defaults(nics=[{"network": "lan"}, {"network": "wan"}]),
        "network",
        "network 'wan' in its defaults does not exist",
    ),
    (
        HEALTHY_HOST,
        with_defaults(pool="nix"),
        "pool",
        "pool 'nix' in its defaults does not exist on fake:///; create it",
    ),
    (
        HEALTHY_HOST,
        with_defaults(disks=[{"size": "1GiB", "pool": "inactive"}]),
        "pool",
        "pool 'inactive' in its defaults is not active on fake:///; start",
    ),
    (
        HEALTHY_HOST,
        with_defaults(colour="red"),
        "defaults",
        "No VM can be created from template web:1: its defaults are invalid",
    ),
    (HEALTHY_HOST, with_defaults(nics="all"), "defaults", "No VM can be created from template web:1"),
    (HEALTHY_HOST, replace(TEMPLATE, form=SCHEMA_VERSION + 1), "form", "requires a newer version"),
]


@pytest.mark.parametrize(("host", "template", "key", "message"), PROBLEMS)
def test_problem_is_reported_in_one_sentence(host: Host, template: Template, key: str, message: str) -> None:
    problems = find_problems(host, template)
    assert [*problems] == [key]
    assert message in problems[key]
    assert problems[key].endswith(".")
    with pytest.raises(ValidationError) as caught:
        check_template(host, template, ())
    assert str(caught.value) == problems[key]


@pytest.mark.parametrize(
    ("defaults", "option"),
    [({"nics": [{"network": "wan"}]}, "nics"), ({"pool": "nix"}, "pool"), ({"cloud_init": {"new": 1}}, "cloud_init")],
)
def test_options_of_the_vm_override_invalid_defaults(defaults: dict[str, Any], option: str) -> None:
    check_template(HEALTHY_HOST, with_defaults(**defaults), {option})
    with pytest.raises(ValidationError):
        check_template(HEALTHY_HOST, with_defaults(**defaults), {"vcpus"})


def test_objects_that_check_mode_assumes_exist() -> None:
    host = Host(image_volume())
    assumed = {"pools": [{"name": "nix"}]}
    host.assumed = AssumedObjects.from_params({"assume_present": assumed}, check_mode=True)
    assert find_problems(host, with_defaults(nics=[{"network": "wan"}], pool="nix")) == {}
    assert find_problems(host, replace(TEMPLATE, pool="nix", sha256="", size=0)) == {}


def test_defaults_are_checked_for_a_new_vm(monkeypatch: pytest.MonkeyPatch) -> None:
    """The check happens before the plan."""
    context = PlanContext(HEALTHY_HOST)
    monkeypatch.setattr(PlanContext, "template", lambda _self, _name: with_defaults(nics=[{"network": "wan"}], vcpus=3))
    with pytest.raises(ValidationError, match="network 'wan' in its defaults does not exist"):
        create.with_template(VmSpec.from_params({"name": "web01", "template": "web"}), context)
    spec = VmSpec.from_params({"name": "web01", "template": "web", "nics": [{"network": "lan"}]})
    assert create.with_template(spec, context).machine == {"vcpus": 3}


def host_without_image(monkeypatch: pytest.MonkeyPatch) -> Host:
    """Return a host with a descriptor whose image is missing."""
    for module in (library, state):
        monkeypatch.setattr(module, "download_bytes", lambda _host, volume: volume.content)
    return Host(Volume(TEMPLATE.descriptor, 9, TEMPLATE.to_json()))


def test_template_without_its_image_is_listed(monkeypatch: pytest.MonkeyPatch) -> None:
    host = host_without_image(monkeypatch)
    assert list(templates_of(host, host.pool("images"))) == [TEMPLATE]
    monkeypatch.setattr(library, "_read_all", lambda host: list(templates_of(host, host.pool("images"))))
    assert [*find_problems(host, find_template(host, TEMPLATE.label))] == ["image"]


def test_state_of_a_template_without_its_image(monkeypatch: pytest.MonkeyPatch) -> None:
    host = host_without_image(monkeypatch)
    monkeypatch.setattr(state, "free_space", lambda _host, _pool: 0)
    current = read_current(host, host.pool("images"), "web", "1")
    assert (current.template, current.image, current.orphan, current.path) == (None, None, TEMPLATE, TEMPLATE.path)
    missing = read_current(host, host.pool("images"), "web", "2")
    assert (missing.orphan, missing.path) == (None, "")
