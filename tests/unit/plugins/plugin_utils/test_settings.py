# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables of a role are templated once for all hosts, unless they depend on the host."""

from __future__ import annotations

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._variables.settings import Settings


def values(key, variables):
    """Return a setting of the role vm_fleet on two hosts."""
    trusted, memory = {name: trust_as_template(text) for name, text in variables.items()}, {}
    hosts = [{**trusted, "inventory_hostname": name, "rack": name.upper()} for name in ("h1", "h2")]
    return [Settings(Templar(DataLoader()), host, "vm_fleet", memory=memory)[key] for host in hosts]


def test_list_is_templated_once():
    first, second = values("vms", {"vm_fleet_vms": "{{ kvm_vms }}", "kvm_vms": "{{ [{'name': 'a'}] }}"})
    assert first == [{"name": "a"}]
    assert first is second


@pytest.mark.parametrize("template", ["{{ rack }}", "{{ other }}", "{{ lookup('vars', 'ra' ~ 'ck') }}"])
def test_value_that_depends_on_the_host(template):
    assert values("name", {"vm_fleet_name": template, "other": "{{ rack }}"}) == ["H1", "H2"]


@pytest.mark.parametrize(
    ("key", "text", "value"), [("purge", "no", False), ("parallel", "8", 8), ("uri", "{{ omit }}", None)]
)
def test_text_of_a_survey_is_converted(key, text, value):
    assert values(key, {f"vm_fleet_{key}": text}) == [value, value]
