# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ignition configuration of VMs."""

from __future__ import annotations

import json
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.libs import etree
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.ignition import ignition_path, ignition_text
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.changes import WriteVolume
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import Configure, DefineVm
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import schema
from tests.unit.plugins.module_utils.vm.fake_context import (
    FakePlanContext,
    domain,
    make_plan,
    spec,
    state,
    summaries,
    volume,
)

EMPTY: dict[str, Any] = {"ignition": {"version": "3.3.0"}}
SECRET = {**EMPTY, "passwd": {"users": [{"name": "core", "passwordHash": "hunter2"}]}}
PATH = "/pool/web01-ignition.ign"
ENTRY = f"<entry name='opt/com.coreos/config' file='{PATH}'/>"
FWCFG = f"<sysinfo type='fwcfg'>{ENTRY}</sysinfo>"
SMBIOS = "<sysinfo type='smbios'><bios><entry name='vendor'>v</entry></bios></sysinfo>"

TEXTS: list[tuple[Any, str]] = [
    ("", ""),
    ({}, ""),
    (EMPTY, '{"ignition": {"version": "3.3.0"}}'),
    ('{"ignition":\n{"version":"3.3.0"}}', '{"ignition": {"version": "3.3.0"}}'),
    ({"b": 1, **EMPTY}, '{"b": 1, "ignition": {"version": "3.3.0"}}'),
    ({"storage": {"text": "ü\u0001"}, **EMPTY}, '{"ignition": {"version": "3.3.0"}, "storage": {"text": "ü\\u0001"}}'),
]


@pytest.mark.parametrize(("value", "text"), TEXTS)
def test_configuration_is_normalized(value: Any, text: str) -> None:
    written = ignition_text(value)
    assert (json.loads(written) if written else "") == (json.loads(text) if text else "")
    assert written == (ignition_text(json.loads(text)) if text else "")


INVALID: list[tuple[Any, str]] = [
    ("{", r"ignition: not valid JSON \(line 1\)"),
    ('{\n"hunter2', r"ignition: not valid JSON \(line 2\)"),
    ("variant: fcos\nversion: 1.5.0", "ignition: not valid JSON"),
    ("[]", "ignition: not an Ignition configuration"),
    (["hunter2"], "ignition: not an Ignition configuration"),
    ({"variant": "fcos", "version": "1.5.0"}, "ignition: not an Ignition configuration"),
    ({"passwd": "hunter2"}, "ignition: ignition.version is required"),
    ({"ignition": "3.3.0"}, "ignition: ignition.version is required"),
    ({"ignition": {"version": 3.3}}, "ignition: ignition.version is required"),
]


@pytest.mark.parametrize(("value", "message"), INVALID)
def test_errors_omit_the_configuration(value: Any, message: str) -> None:
    with pytest.raises(ValidationError, match=f"VM 'web01': {message}") as error:
        spec(ignition=value)
    assert "hunter2" not in str(error.value)


WRITE = "write ignition configuration to volume web01-ignition.ign in pool default"
RECORD_CHANGES = "record changes that require a restart"
RECORD_VOLUME = "record new volumes: default/web01-ignition.ign"
SET = "set ignition configuration none -> web01-ignition.ign"
UNSET = "set ignition configuration web01-ignition.ign -> none"
DELETE = "delete volume web01-ignition.ign of pool default"
TINY = "create volume web01-root.qcow2 in pool default (96MiB qcow2 backed by /pool/tiny+1.template.qcow2)"
SEED = "write cloud-init seed to volume web01-seed.iso in pool default"
CONTEXT = FakePlanContext(
    volumes=(volume("web01-ignition.ign", image_format="raw"),), contents={PATH: ignition_text(EMPTY)}
)


def configured(power: str = "stopped") -> VmState:
    """Return the state of a VM with an empty configuration."""
    return state("", FWCFG, power)


PLANS: list[tuple[VmState | None, dict[str, Any], list[str], list[str]]] = [
    (None, {"ignition": EMPTY}, ["define VM (1 vCPU, 1GiB, qemu)", WRITE, "complete VM (ignition)"], []),
    (
        None,
        {"ignition": EMPTY, "template": "tiny"},
        ["define VM (1 vCPU, 1GiB, qemu, from template tiny:1)", TINY, WRITE, "complete VM (root, ignition)"],
        [],
    ),
    (
        None,
        {"ignition": EMPTY, "template": "tiny", "cloud_init": {}},
        [
            "define VM (1 vCPU, 1GiB, qemu, from template tiny:1)",
            TINY,
            SEED,
            WRITE,
            "complete VM (root, seed, ignition)",
        ],
        [],
    ),
    (None, {"ignition": ""}, ["define VM (1 vCPU, 1GiB, qemu)"], []),
    (state(), {"ignition": EMPTY}, [RECORD_VOLUME, WRITE, SET], []),
    (
        state(power="running"),
        {"ignition": EMPTY},
        [RECORD_VOLUME, WRITE, f"{SET} [next_boot]"],
        ["ignition configuration is none and will be web01-ignition.ign"],
    ),
    (state(), {"ignition": {}}, [], []),
    (configured(), {"ignition": EMPTY}, [], []),
    (configured(), {}, [], []),
    (configured(), {"ignition": SECRET}, [WRITE], []),
    (
        configured("running"),
        {"ignition": SECRET},
        [RECORD_CHANGES, WRITE],
        ["ignition configuration is read when QEMU starts"],
    ),
    (configured("running"), {"ignition": EMPTY}, [], []),
    (
        configured("running"),
        {"ignition": SECRET, "state": "restarted"},
        [RECORD_CHANGES, WRITE, "shut down", "start"],
        [],
    ),
    (configured(), {"ignition": ""}, [UNSET, DELETE], []),
    (configured("running"), {"ignition": "", "state": "stopped"}, ["shut down", UNSET, DELETE], []),
    (configured("running"), {"ignition": "", "state": "restarted"}, ["shut down", UNSET, DELETE, "start"], []),
    (
        configured(),
        {"state": "absent"},
        [
            "record volumes to delete: default/web01-ignition.ign",
            DELETE,
            "undefine VM",
        ],
        [],
    ),
]


@pytest.mark.parametrize(("current", "params", "lines", "reasons"), PLANS)
def test_plan(current: VmState | None, params: dict[str, Any], lines: list[str], reasons: list[str]) -> None:
    has_config = current is not None and bool(ignition_path(current.config))
    plan = make_plan(current, CONTEXT if has_config else FakePlanContext(), **params)
    assert summaries(plan) == lines
    assert plan.restart_required == reasons


@pytest.mark.parametrize("current", [None, state(), configured()])
def test_plan_omits_the_configuration(current: VmState | None) -> None:
    plan = make_plan(
        current, CONTEXT if current and ignition_path(current.config) else FakePlanContext(), ignition=SECRET
    )
    (write,) = [change for change in plan.changes if isinstance(change, WriteVolume)]
    assert json.loads(write.content) == SECRET
    assert write.mode == "0600"
    assert "hunter2" not in f"{plan!r} {plan.lines()} {plan.diff()} {spec(ignition=SECRET)!r}"


@pytest.mark.parametrize("power", ["running", "paused"])
def test_running_vm_requires_its_configuration(power: str) -> None:
    with pytest.raises(ValidationError, match=f"VM 'web01' is {power} and needs its ignition configuration; set state"):
        make_plan(configured(power), CONTEXT, ignition="")


def test_pool_of_block_devices() -> None:
    with pytest.raises(ValidationError, match="VM 'web01': pool 'lvm' contains block devices"):
        make_plan(None, FakePlanContext(), ignition=EMPTY, pool="lvm")


def test_configuration_outside_of_active_pools() -> None:
    with pytest.raises(
        ValidationError, match=r"/pool/web01-ignition\.ign of its ignition configuration is not in an active pool"
    ):
        make_plan(configured(), FakePlanContext(pools={"default": "/other"}), ignition=SECRET)


# (<sysinfo> elements before, with a configuration, and without one or None if they do not change)
SYSINFO: list[tuple[str, str, str | None]] = [
    ("", FWCFG, ""),
    (SMBIOS, SMBIOS + FWCFG, SMBIOS),
    (FWCFG, FWCFG, ""),
    (SMBIOS + FWCFG, SMBIOS + FWCFG, SMBIOS),
    (
        "<sysinfo type='fwcfg'><entry name='opt/a'>b</entry></sysinfo>",
        f"<sysinfo type='fwcfg'><entry name='opt/a'>b</entry>{ENTRY}</sysinfo>",
        "<sysinfo type='fwcfg'><entry name='opt/a'>b</entry></sysinfo>",
    ),
    (FWCFG.replace(ENTRY, "<entry name='opt/com.coreos/config'>text</entry>"), FWCFG, None),
]  # fmt: skip


def sysinfo(tree: Any) -> str:
    return "".join(etree.tostring(node, method="c14n").decode() for node in tree.iterfind("sysinfo"))


@pytest.mark.parametrize(("before", "enabled", "disabled"), SYSINFO)
def test_other_sysinfo_entries_are_kept(before: str, enabled: str, disabled: str | None) -> None:
    for value, expected in ((EMPTY, enabled), ("", disabled)):
        current = state("", before)
        plan = make_plan(current, CONTEXT if ignition_path(current.config) else FakePlanContext(), ignition=value)
        trees = [
            change.desired.applied_to(current.config)[0] for change in plan.changes if isinstance(change, Configure)
        ]
        properties = before if expected is None else expected
        assert sysinfo(trees[0] if trees else current.config) == sysinfo(domain(properties=properties))


def test_new_vm_matches_the_schema() -> None:
    plan = make_plan(None, FakePlanContext(), template="tiny", ignition=EMPTY)
    definitions = [change for change in plan.changes if isinstance(change, DefineVm)]
    assert definitions
    for definition in definitions:
        schema().assertValid(parse_xml(definition.xml))
