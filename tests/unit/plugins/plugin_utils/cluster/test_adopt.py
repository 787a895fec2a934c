# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The entries and files of the playbook adopt."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.kvmops.datacenter.plugins.module_utils._core import entries
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.argument_spec import vm_arguments
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.desired_domain import DesiredDomain
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.facts import vm_facts
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import VmSpec
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.adopt import files
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.adopt.planner import plan_adoption
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.adopt.proof import proven
from lxml import etree

from tests.unit.plugins.module_utils.domain_xml.corpus.cases import corpus
from tests.unit.plugins.plugin_utils.cluster.pictures import cluster, vm

DOMAINS = {case.name: case.xml for case in corpus() if case.name.partition("/")[0] in ("tool", "cloud", "guest")}


def facts_of(xml):
    return vm_facts(VmState("a", etree.fromstring(xml)), {})


def test_entry_of_a_vm_from_virt_install():
    facts = facts_of(DOMAINS["tool/virt-install-linux"])
    assert entries.vm_identity(facts, "kvm_hosts") | entries.vm_entry(facts, False) == {
        "name": "a",
        "uuid": "5f2d1d35-65c3-4a31-9a6f-0d9b84e6d101",
        "fleet": "",
        "vcpus": 2,
        "memory": "2GiB",
        "disks": [{"name": "vda", "path": "/var/lib/libvirt/images/debian12.qcow2"}],
        "nics": [{"network": "default", "mac": "52:54:00:a1:b2:c3"}],
    }
    assert entries.vm_entry(facts, True)["disks"] == [{"name": "vda"}]


def test_entries_change_no_domain_of_the_corpus():
    validator, changed = ArgumentSpecValidator(vm_arguments()), {}
    for name, xml in DOMAINS.items():
        checked = validator.validate({"name": "a", **entries.vm_entry(facts_of(xml), False)})
        spec = VmSpec.from_params(checked.validated_parameters)
        _config, edits = DesiredDomain(spec.machine, spec.devices).applied_to(etree.fromstring(xml))
        changed[name] = [*checked.error_messages, *edits]
    assert {name: found for name, found in changed.items() if found} == {}


def test_entry_has_no_secret():
    xml = """<domain type='kvm'><name>a</name><description>root: hunter2</description>
      <os><type>hvm</type><kernel>/k</kernel><cmdline>rootpw=hunter2</cmdline></os><devices>
      <disk type='network'><source protocol='https' name='a' query='sig=hunter2'><host name='b'/></source>
        <target dev='vda'/></disk>
      <graphics type='vnc' passwd='hunter2'/></devices></domain>"""
    assert entries.vm_entry(facts_of(xml), False) == {"disks": [{"name": "vda"}]}


def test_entry_overrides_the_defaults_of_the_inventory():
    defaults = {"state": "running", "autostart": True, "vcpus": 2, "project": "x", "template": "t", "wait_for": "ip"}
    found = entries.against_defaults(facts_of(DOMAINS["tool/virt-install-linux"]), defaults)
    assert found == {"state": "present", "autostart": False, "project": ""}


def test_only_entries_without_changes_are_chosen():
    def preview(some):
        names = {entry["name"] for entry in some}
        if "invalid" in names:
            return {"failed": True, "msg": "No."}
        if any(entry["name"] == "refused" and "full" in entry for entry in some):
            return {"failed": True, "msg": "Long.", "errors": {"refused": "Full."}}
        return {"plan": [{"name": "differs", "summary": "detach"} for entry in some if entry == choices[1][0]]}

    choices = [({"name": name, "full": 1}, {"name": name}) for name in ("good", "differs", "invalid", "refused")]
    assert proven("VM", preview, choices) == (
        [{"name": "good", "full": 1}, {"name": "differs"}, {"name": "refused"}],
        [
            "VM 'differs' is listed without its settings, because site would detach.",
            "VM 'invalid' is left out, because site would fail: No.",
            "VM 'refused' is listed without its settings, because site would fail: Full.",
        ],
    )


def test_hosts_have_different_variables():
    names = [files.vms_variable(host) for host in ("a.b", "a-b", "a_b", "fe80::1", "ü")]
    assert len(set(names)) == len(names)
    assert all(re.fullmatch(r"\w+", name, re.ASCII) for name in names)


def adopt(directory, vms, has_list=False, **values):
    """Plan for hosts with these names of VMs, and write the files. Return their names, and the plan."""
    found = {"networks": [], "pools": [], "notes": [], "has_list": has_list}
    picture = cluster(
        "kvm",
        {host: [vm(name) for name in names] for host, names in vms.items()},
        states={host: {"is_onboarded": True} for host in vms},
        facts={host: {**found, "vms": [{"name": name} for name in names]} for host, names in vms.items()},
        adopt_dest=str(directory),
        **values,
    )
    plan = plan_adoption(picture)
    written = {Path(file["path"]): file["text"] for part in plan.parts.values() for file in part["files"]}
    for path, text in written.items():
        path.write_text(text)
    return sorted(path.stem for path in written), plan


def listed(directory, host):
    return files.File.read(directory, host).vm_names("kvm_hosts", host)


def edit(path):
    path.write_text(f"{path.read_text()}# mine\n")


def test_edited_file_is_kept_and_keeps_its_vms(tmp_path):
    assert adopt(tmp_path, {"h1": ["007"], "h2": []})[0] == ["h1", "h2", "kvm_hosts"]
    edit(tmp_path / "h1.yml")
    written, plan = adopt(tmp_path, {"h1": ["007"], "h2": []})
    assert (written, plan.steps[-1]["hosts"]) == ([], [])
    moved = {"h1": [], "h2": ["007", "new"]}
    written, plan = adopt(tmp_path, moved)
    assert (written, plan.steps[-1]["hosts"], listed(tmp_path, "h2")) == (["h2"], ["h1"], {"new"})
    written, plan = adopt(tmp_path, moved, adopt_overwrite=True)
    assert (written, listed(tmp_path, "h2")) == (["h1", "h2"], {"007", "new"})
    assert [plan.parts[host]["files"][0]["backup"] for host in moved] == [True, False]


def test_vm_that_moves_to_a_host_with_an_edited_file_stays_listed(tmp_path):
    adopt(tmp_path, {"h1": ["a"], "h2": []})
    edit(tmp_path / "h2.yml")
    written, plan = adopt(tmp_path, {"h1": [], "h2": ["a"]})
    assert (written, plan.steps[-1]["hosts"], listed(tmp_path, "h1")) == ([], [], {"a"})


def test_dead_host_stays_in_the_inventory(tmp_path):
    adopt(tmp_path, {"h1": ["a"], "h2": ["b"]})
    written, plan = adopt(tmp_path, {"h1": ["a"]}, adopt_overwrite=True)
    assert written == []
    assert plan.notes == [
        "h2: not read, see above. Its earlier file is kept.",
        "h3: not read, see above. It has no file yet.",
    ]


def test_name_on_two_hosts_is_left_out(tmp_path):
    _written, plan = adopt(tmp_path, {"h1": ["a", "b"], "h2": ["a"], "h3": []})
    assert (listed(tmp_path, "h1"), listed(tmp_path, "h2")) == ({"b"}, set())
    assert plan.notes == ["h1, h2: VM 'a' is left out, because several hosts have this name; rename all but one."]


def test_list_of_the_inventory_is_not_replaced(tmp_path):
    written, plan = adopt(tmp_path, {"h1": ["a"]}, has_list=True)
    assert written == ["h1"]
    assert plan.notes[-1].endswith("includes adopted_vms_h1.")


def test_line_ends_of_windows_are_no_edit(tmp_path):
    adopt(tmp_path, {"h1": ["a"]})
    (tmp_path / "h1.yml").write_bytes(b"\xef\xbb\xbf" + (tmp_path / "h1.yml").read_bytes().replace(b"\n", b"\r\n"))
    assert adopt(tmp_path, {"h1": ["a", "b"]})[0] == ["h1"]


def test_bad_destinations(tmp_path):
    (tmp_path / "h1.yml").write_text("a: 1\n b: [")
    errors = {tmp_path: "line 2 is not valid YAML", tmp_path / "h1.yml": "Not a directory", "": "is empty"}
    for directory, message in errors.items():
        with pytest.raises(ValidationError, match=message):
            adopt(directory, {"h1": []})


@pytest.mark.parametrize("variable", ["networks", "pools"])
def test_new_file_that_overrides_a_list_of_the_inventory_has_a_note(tmp_path, variable):
    first, second = (adopt(tmp_path, {"h1": []}, **{variable: [{"name": "a"}]})[1] for _run in range(2))
    assert ["its file overrides" in " ".join(plan.notes) for plan in (first, second)] == [True, False]
