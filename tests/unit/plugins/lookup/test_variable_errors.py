# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Misspelled variables of the playbooks and roles (lookup variable_errors)."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible.plugins.loader import lookup_loader
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._variables.declarations import misspelled_variables

ROOT = Path(__file__).resolve().parents[4]


@pytest.mark.parametrize(
    ("name", "match"),
    [
        ("kvm_prallel", "kvm_parallel"),
        ("kvm_purge_limt", "kvm_purge_limit"),
        ("kvm_vm", "kvm_vms"),
        ("kvm_pool", "kvm_pools"),
        ("kvm_network", "kvm_networks"),
        ("kvm_template", "kvm_templates"),
        ("kvm_defaults", "kvm_vm_defaults"),
        ("kvm_upgrade_host", "kvm_only_hosts"),
        ("kvm_report_dir", "kvm_report_dest"),
        ("vm_fleet_paralel", "vm_fleet_parallel"),
        ("storage_chek", "storage_check"),
        ("template_library_catalogs", "template_library_catalog"),
    ],
)
def test_misspelled_variable_is_reported(name: str, match: str) -> None:
    names = {name: 1, match: 1, "inventory_hostname": "h1"}
    found = lookup_loader.get("kvmops.datacenter.variable_errors").run([], names)
    assert found == [f"Variable '{name}' does not exist; did you mean '{match}'? If it is your own, rename it."]


@pytest.mark.parametrize("name", ["kvm_rack", "kvm_storage", "kvm_ip", "kvm_remote_uri", "storage_ip", "storage", "vm"])
def test_custom_variables_are_allowed(name: str) -> None:
    assert list(misspelled_variables([name])) == []


def test_names_in_roles_and_playbooks_are_not_reported() -> None:
    # Variables of a role are also visible in later roles. Names of modules are excluded by their prefix.
    files = [file for folder in ("roles", "playbooks") for file in (ROOT / folder).rglob("*.yml")]
    names = {name for file in files for name in re.findall(r"(?<![\w.])_*[a-z]\w+", file.read_text())}
    assert {"__vm_fleet_plan", "__storage_written", "kvm_select"} < names
    assert list(misspelled_variables(names)) == []
