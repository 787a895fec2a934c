# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks in the documentation."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.integration.playbooks.running import ROOT, Run, run_playbook
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import TEMPLATE
from tests.integration.support.lab import Lab

VM = "shop-db"


TEMPLATES = "shop"


@pytest.fixture
def host(lab: Lab, prepared_host: str) -> Iterator[str]:
    """The host of the examples. Their VMs and templates are removed before and after the tests."""
    remove_all(lab.libvirt(prepared_host), TEMPLATES)
    yield prepared_host
    remove_all(lab.libvirt(prepared_host), TEMPLATES)


def update_summaries(run: Run) -> list[str]:
    """Return the summaries of both updates in the example."""
    return [line["summary"] for _host, result in list(run.results("kvm_vm"))[1:] for line in result["plan"]]


def test_update_running_vm(lab: Lab, host: str) -> None:
    example = ROOT / "docs" / "examples" / "change_a_vm.yml"
    run = run_playbook(example, {"template": TEMPLATE})
    assert run.code == 0, run.output
    labels = [line.split(" (")[0] for line in update_summaries(run)]
    assert sorted(labels) == [
        "attach NIC backup",
        "attach disk data",
        "attach watchdog",
        f"create volume {VM}-data.qcow2 in pool default",
        f"record new volumes: default/{VM}-data.qcow2",
        "set vcpus 1 -> 2",
    ]
    (restart_required,) = [result["restart_required"] for _host, result in list(run.results("kvm_vm"))[1:]]
    assert restart_required == ["watchdog is not attached yet"]
    assert [result["plan"] for _host, result in run.results("kvm_fleet")] == [[]]
    live = lab.libvirt(host).lookupByName(VM).XMLDesc(0)
    assert live.count("<interface ") == 2
    assert "current='2'" in live


def test_template_from_vm(lab: Lab, host: str) -> None:
    """Sealing takes more than a minute under emulation, so only test_template_of_vm.py does it."""
    run = run_playbook(ROOT / "docs" / "examples" / "golden_template.yml", {"template": TEMPLATE, "seal": False})
    assert run.code == 0, run.output
    templates = [result["template"] for _host, result in run.results("kvm_template")]
    assert [template["defaults"]["memory"] for template in templates] == ["128MiB", "128MiB"]
    ((_host, fleet),) = run.results("kvm_fleet")
    assert [(vm["template"], vm["memory"]) for vm in fleet["vms"]] == [("shop:1", "128MiB"), ("shop:1", "256MiB")]
    assert [result["result"] for _host, result in run.results("kvm_template_info")] == [["shop-web1", "shop-web2"]]
