# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Listing of the template library, with newest versions and outdated VMs."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.library import Template
from ansible_collections.kvmops.datacenter.plugins.module_utils._template import listing, outdated_vms
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.listing import read_templates

from tests.unit.plugins.module_utils.vm.fake_context import domain, metadata

TEMPLATE = Template("web", "1", "images", "/images/web+1.template.qcow2", 4096, 512, "a" * 64)
LIBRARY = [replace(TEMPLATE, name="db"), *(replace(TEMPLATE, version=version) for version in ("2", "9", "10"))]


def vm_with_template(name: str, label: str) -> Any:
    template, _colon, version = label.partition(":")
    return domain("", metadata(f"<k:template name='{template}' version='{version}'/>"), name)


# Version web:1 is deleted. libvirt returns one VM twice, as running and as defined.
DOMAINS = [
    vm_with_template("old", "web:1"),
    vm_with_template("nine", "web:9"),
    vm_with_template("nine", "web:9"),
    vm_with_template("ten", "web:10"),
    vm_with_template("data", "db:1"),
    domain(name="foreign"),
    vm_with_template("newer", "web:11"),
]


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> Hypervisor:
    """Return a host with a template library and VMs."""
    monkeypatch.setattr(listing, "refresh_all", lambda _host: None)
    monkeypatch.setattr(listing, "all_templates", lambda _host: LIBRARY)
    monkeypatch.setattr(
        listing, "find_problems", lambda _host, template: {"image": "missing"} if template.version == "2" else {}
    )
    monkeypatch.setattr(outdated_vms, "all_domain_xml", lambda _host: DOMAINS)
    return Hypervisor(None, "fake:///")


def test_outdated_vms(host: Hypervisor) -> None:
    facts = read_templates(host, None, used_by=False, with_outdated_vms=True)
    keys = ("name", "version", "latest", "outdated_vms")
    assert [tuple(template[key] for key in keys) for template in facts] == [
        ("db", "1", True, []),
        ("web", "2", False, ["old"]),
        ("web", "9", False, ["old"]),
        ("web", "10", True, ["nine", "old"]),
    ]
    assert [template["invalid"] for template in facts] == [{}, {"image": "missing"}, {}, {}]


def test_vms_are_only_read_on_request(host: Hypervisor, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(outdated_vms, "all_domain_xml", lambda _host: pytest.fail("the VMs are read"))
    assert "outdated_vms" not in read_templates(host, None, used_by=False)[0]


@pytest.mark.parametrize(
    ("names", "labels"),
    [
        (["web:latest"], ["web:10"]),
        (["web"], ["web:2", "web:9", "web:10"]),
        (["web:9", "db:latest"], ["db:1", "web:9"]),
        (["nix:latest", "web:3"], ["nix:latest absent", "web:3 absent"]),
    ],
)
def test_select_templates_by_name_and_version(host: Hypervisor, names: list[str], labels: list[str]) -> None:
    facts = read_templates(host, names, used_by=False)
    suffix = {"absent": " absent", "present": ""}
    assert [f"{template['name']}:{template['version']}{suffix[template['state']]}" for template in facts] == labels
