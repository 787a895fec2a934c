# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs that the playbook import finds below a directory."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.importer import discovery
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.importer.spec import spec_of

from tests.integration.support import foreign
from tests.unit.plugins.module_utils.importer.sources import write


def survey(src, **options):
    host = Hypervisor(None, "")
    host.cached("names of networks", list)
    host.cached("active pools", list)
    return discovery.survey(host, spec_of({"src": str(src), "networks": {"*": "lan"}, **options}))


def written(parent, name, source, *edit):
    (parent / name).mkdir()
    return write(parent / name, source, *edit)


def test_vms_of_all_formats_are_found(tmp_path):
    written(tmp_path, "a", "export_domain", "<IsStateless>", "<TemplateType>TEMPLATE</TemplateType><IsStateless>")
    written(tmp_path, "b", "proxmox", "cores: 2", "cores: many")
    (written(tmp_path, "c", "vmx") / "z.vmx").symlink_to("vm.vmx")
    written(tmp_path, ".snapshot", "vmx")
    domain, broken, vmx, link = survey(tmp_path)["vms"]
    assert (domain["src"], domain["is_template"]) == (f"{tmp_path}/a/source/{foreign.IN_DOMAIN}", True)
    assert "must be a number" in broken["error"]
    assert (vmx["name"], vmx["macs"], vmx["needs"]["networks"]) == ("web", list(foreign.MACS), ["lan", "lan"])
    assert "is a link" in link["error"]
    assert vmx["missing_pools"] == ["default"]
    assert "has 4 VMs, which cannot have one name" in survey(tmp_path, name="one")["vms"][0]["error"]
    assert len(survey(tmp_path, format="proxmox")["vms"]) == 1


def test_directory_of_one_vm_stays_its_location(tmp_path):
    folder = write(tmp_path, "vmx")
    assert [vm["location"] for vm in survey(folder)["vms"]] == [str(folder)]


@pytest.mark.parametrize(("count", "message"), [(0, "has no file that ends with"), (1001, "more than 1000 VMs")])
def test_limits(tmp_path, count, message):
    for number in range(count):
        (tmp_path / f"{number}.conf").touch()
    assert message in survey(tmp_path)["vms"][0]["error"]
