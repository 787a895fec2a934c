# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes that pools and networks have in common, and their calls of libvirt.

The objects are fakes, because libvirt's test driver cannot simulate changes by other programs during a run.
"""

from __future__ import annotations

from contextlib import nullcontext
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import NotFoundError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Change
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.changes import (
    MakePersistent,
    SetAutostart,
    Start,
    Stop,
    Undefine,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.objects import ObjectType, inactive_xml

from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject, failure


def object_type(obj: FakeLibvirtObject | None, defined: list[str]) -> ObjectType:
    """Return a type with one object, or without objects. `defined` receives the XML of defined objects."""
    return ObjectType("pool", lambda _host, _name: obj, lambda _host, xml: defined.append(xml))


HOST = Hypervisor(None, "fake:///")
CALLS: list[tuple[type[Change], tuple[Any, ...], dict[str, Any], list[tuple[Any, ...]]]] = [
    (Start, (), {"isActive": 0}, [("create",)]),
    (Start, (), {"isActive": 1}, []),
    (Stop, (), {"isActive": 1}, [("destroy",)]),
    (Stop, (), {"isActive": 0}, []),
    (Undefine, (), {}, [("undefine",)]),
    (SetAutostart, (True,), {}, [("setAutostart", 1)]),
    (SetAutostart, (False,), {}, [("setAutostart", 0)]),
]


@pytest.mark.parametrize(("change", "arguments", "results", "calls"), CALLS)
def test_calls_of_libvirt(
    change: Any, arguments: tuple[Any, ...], results: dict[str, Any], calls: list[tuple[Any, ...]]
) -> None:
    obj = FakeLibvirtObject(**results)
    change(object_type(obj, []), "x", *arguments).apply(HOST)
    assert obj.calls == calls


@pytest.mark.parametrize(
    ("change", "arguments", "fails"),
    [
        (Start, (), True),
        (SetAutostart, (True,), True),
        (MakePersistent, (), True),
        (Stop, (), False),
        (Undefine, (), False),
    ],
)
def test_an_object_that_was_deleted_during_the_run(change: Any, arguments: tuple[Any, ...], fails: bool) -> None:
    defined: list[str] = []
    with pytest.raises(NotFoundError, match="Pool 'x' no longer exists on fake:///;") if fails else nullcontext():
        change(object_type(None, defined), "x", *arguments).apply(HOST)
    assert defined == []


INACTIVE = libvirt.VIR_STORAGE_XML_INACTIVE


def xml_desc(flags: int) -> str:
    return "<persistent/>" if flags == INACTIVE else "<live/>"


def test_make_persistent_defines_the_inactive_xml() -> None:
    defined: list[str] = []
    MakePersistent(object_type(FakeLibvirtObject(XMLDesc=xml_desc), defined), "x").apply(HOST)
    assert defined == ["<persistent/>"]


@pytest.mark.parametrize(
    ("code", "xml"), [(libvirt.VIR_ERR_INVALID_ARG, "<live/>"), (libvirt.VIR_ERR_INTERNAL_ERROR, "")]
)
def test_live_xml_is_only_used_if_the_driver_does_not_support_the_flag(code: int, xml: str) -> None:
    """After other errors, the persistent XML would be overwritten with the live XML."""

    def xml_desc_without_flags(flags: int) -> str:
        if flags:
            raise failure(code)
        return "<live/>"

    with nullcontext() if xml else pytest.raises(libvirt.libvirtError):
        assert inactive_xml(FakeLibvirtObject(XMLDesc=xml_desc_without_flags)) == xml


@pytest.mark.parametrize(("before_undefine", "after"), [((), "inactive"), ((True,), None)])
def test_difference_of_a_stop_before_undefine(before_undefine: tuple[bool, ...], after: str | None) -> None:
    assert Stop(object_type(None, []), "x", *before_undefine).difference == ("pool x state", "active", after)
