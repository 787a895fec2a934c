# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The planners of the playbooks list and guest, and hints for new users."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.arguments import argument_error
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.argument_spec import member_arguments
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.guest import plan_guests
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.listing import plan_list

from tests.unit.plugins.plugin_utils.cluster.pictures import cluster, vm

VMS = {"h1": [vm("web", uuid="u1", ip="192.0.2.1"), vm("moved", uuid="u2")], "h2": [vm("db", "stopped", uuid="u3")]}
SAVED = [
    {"uuid": "u1", "age": 10800},
    {"uuid": "u2", "age": 60, "is_other_copy": True},
    {"uuid": "u4", "age": 300},
]


def listed(tmp_path, records, **settings):
    facts = {"h1": {"backups": {"/a": SAVED}, "unread_targets": []}, "h2": {"backups": {}, "unread_targets": []}}
    results = {"h1": {"seen": {"records": records}}, "h2": {"seen": {}}}
    step = {"dead": ["h3"], "host": "h1"}
    picture = cluster("kvm", VMS, facts=facts, results=results, step=step, report_dest=str(tmp_path), **settings)
    return [" ".join(line.split()) for line in plan_list(picture).parts["h1"]["lines"]]


def test_list_has_the_vms_of_a_dead_host_as_last_seen(tmp_path):
    records = {"h3": [{"name": "lost", "uuid": "u4", "memory": "2GiB"}, {"name": "moved", "uuid": "u2"}]}
    assert listed(tmp_path, records)[1:] == [
        "db h2 stopped - 1 1GiB -",
        "lost h3 unknown - - 2GiB 5 min",
        "moved h1 running - 1 1GiB -",
        "web h1 running 192.0.2.1 1 1GiB 3 h",
        "No answer from h3. VMs with the state unknown were last seen there.",
    ]


def test_list_says_if_nothing_is_known_of_a_dead_host(tmp_path):
    _header, row, note = listed(tmp_path, {}, select="db")
    assert (row.split()[0], note.endswith("The VMs of h3 are unknown.")) == ("db", True)


def test_command_only_runs_in_running_guests():
    plan = plan_guests(cluster("kvm", VMS, select="web,db", guest_command="true"))
    assert plan.parts == {"h1": {"names": ["web"]}, "h2": {"names": []}}
    assert plan.notes[0] == "Skipped, because they are not running: db."


@pytest.mark.parametrize(
    ("select", "message"), [(None, "Set kvm_select"), ("db", "start db with"), ("lost", "kvm_recover_host=h3")]
)
def test_command_needs_a_running_guest(select, message):
    with pytest.raises(ValidationError, match=message):
        plan_guests(cluster("kvm", VMS, select=select, guest_command="true"))


def test_size_of_a_vm_is_an_option_of_its_disks():
    assert "it is an option of disks" in argument_error(member_arguments(), {"name": "web", "size": "20GiB"})
