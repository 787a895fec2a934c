# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Updates and removal of the cloud-init seed of existing VMs."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import DefineVm
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.devices.guest_payloads import payload_paths
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.seed.cloud_init import CloudInit, seed_files

from tests.unit.plugins.module_utils.vm.fake_context import (
    FakePlanContext,
    domain,
    make_plan,
    metadata,
    state,
    summaries,
    volume,
)
from tests.unit.plugins.module_utils.vm.sample_xml import NIC, RECORD_SEED, ROOT, SEED, WRITE_SEED

PATH = "/pool/web01-seed.iso"


def context_with_seed(params: dict[str, Any]) -> FakePlanContext:
    """Return a host with the seed that these options create."""
    files = seed_files(CloudInit.from_params(params), "web01", domain().findtext("uuid"))
    return FakePlanContext(volumes=(volume("web01-seed.iso", image_format="raw"),), contents={PATH: files})


ATTACH = "attach cloud-init seed (web01-seed.iso)"
SEEDS: list[tuple[VmState, FakePlanContext, dict[str, Any] | None, list[str]]] = [
    (state(SEED), context_with_seed({"hostname": "a"}), {"hostname": "a"}, []),
    (state(SEED), context_with_seed({}), {"hostname": "web01"}, []),
    (state(SEED), context_with_seed({"user_data": {"a": 1, "b": 2}}), {"user_data": {"b": 2, "a": 1}}, []),
    (state(SEED), context_with_seed({"hostname": "a"}), None, []),
    (state(SEED), context_with_seed({"hostname": "a"}), {"hostname": "b"}, [WRITE_SEED]),
    (state(SEED), context_with_seed({}), {"ssh_authorized_keys": ["k"]}, [WRITE_SEED]),
    (state(SEED), context_with_seed({}), {"network_config": {}}, [WRITE_SEED]),
    (state(), FakePlanContext(), {}, [RECORD_SEED, WRITE_SEED, ATTACH]),
    (state(power="running"), FakePlanContext(), {}, [RECORD_SEED, WRITE_SEED, f"{ATTACH} [next_boot]"]),
    (state(), FakePlanContext(), {"enabled": False}, []),
    (
        state(SEED),
        context_with_seed({}),
        {"enabled": False},
        ["detach cloud-init seed", "delete volume web01-seed.iso of pool default"],
    ),
]


@pytest.mark.parametrize(("current", "context", "params", "lines"), SEEDS)
def test_seed_is_rewritten_if_its_content_changes(
    current: VmState, context: FakePlanContext, params: dict[str, Any] | None, lines: list[str]
) -> None:
    assert summaries(make_plan(current, context, cloud_init=params)) == lines


FIRST_BOOT_ONLY = "only at the first boot"
KEY = {"ssh_authorized_keys": ["k"]}
ADDRESS = {"name": "lan", "network": "lan", "ip": ["192.0.2.5/24"]}
# (devices, module parameters, warning, reasons for a restart)
APPLIED: list[tuple[str, dict[str, Any], str, list[str]]] = [
    (SEED, {"cloud_init": {}}, "", []),
    (SEED, {"cloud_init": KEY}, FIRST_BOOT_ONLY, []),
    (SEED + NIC, {"nics": [ADDRESS]}, FIRST_BOOT_ONLY, []),
    (SEED, {"cloud_init": {**KEY, "instance_id": "2"}}, "", ["cloud-init seed is read when QEMU starts"]),
    ("", {"cloud_init": KEY}, "", ["cloud-init seed is none and will be web01-seed.iso"]),
]


@pytest.mark.parametrize(("devices", "params", "warning", "reasons"), APPLIED)
def test_warning_if_cloud_init_ignores_a_change(
    devices: str, params: dict[str, Any], warning: str, reasons: list[str]
) -> None:
    plan = make_plan(state(devices, power="running"), context_with_seed({}) if devices else FakePlanContext(), **params)
    assert plan.restart_required == reasons
    assert [warning in text for text in plan.warnings] == ([True] if warning else [])


@pytest.mark.parametrize(("element", "title"), [("seed", "cloud-init seed"), ("ignition", "ignition configuration")])
def test_hashes_of_earlier_versions_are_removed(element: str, title: str) -> None:
    current = state(SEED, metadata(f"<k:{element} fingerprint='0123'/>"))
    plan = make_plan(current, context_with_seed({}), cloud_init={})
    assert summaries(plan) == [f"remove the hash of the {title} from the metadata"]
    transient = replace(current, persistent=False)
    assert summaries(make_plan(transient, context_with_seed({}), cloud_init={})) == []


def test_domain_xml_does_not_depend_on_secrets() -> None:
    """Otherwise, users who can read the XML could verify guessed passwords."""
    definitions = []
    for password in ("one", "two"):
        params: dict[str, Any] = {
            "ignition": {"ignition": {"version": "3.4.0"}, "passwd": password},
            "cloud_init": {"user_data": {"password": password}},
        }
        plan = make_plan(None, FakePlanContext(), uuid=domain().findtext("uuid"), **params)
        definitions.append([change.xml for change in plan.changes if isinstance(change, DefineVm)])
    assert definitions[0] == definitions[1] != []


def test_seed_in_an_inactive_pool_is_detached_and_kept() -> None:
    assert summaries(make_plan(state(SEED), FakePlanContext(), cloud_init={"enabled": False})) == [
        "detach cloud-init seed"
    ]


@pytest.mark.parametrize(("devices", "paths"), [("", []), (SEED, ["/pool/web01-seed.iso"]), (ROOT, [])])
def test_payload_paths(devices: str, paths: list[str]) -> None:
    assert payload_paths(domain(devices)) == paths


def test_seed_does_not_overwrite_existing_volumes() -> None:
    with pytest.raises(ValidationError, match=r"volume 'web01-seed\.iso' already exists in pool 'default'"):
        make_plan(state(), FakePlanContext(volumes=(volume("web01-seed.iso", image_format="raw"),)), cloud_init={})
