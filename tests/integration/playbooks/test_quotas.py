# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks keep the quotas of docs/quotas.md. The VMs need no guest."""

from __future__ import annotations

import re
from contextlib import ExitStack

import pytest
import yaml

from tests.integration.playbooks.running import INVENTORY, ROOT, play, run_command, run_playbook
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import memory_pool
from tools.pages import commands

(CHECK,) = commands("quotas.md")
PAGE = (ROOT / "docs" / "quotas.md").read_text()
QUOTAS = yaml.safe_load(re.findall(r"^```yaml\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL)[0])["kvm_quotas"]
PREFIX = "t-quota-"
POOL = f"{PREFIX}pool"
SMALL = {"memory": "16MiB", "nics": [], "pool": POOL, "disks": [{"size": "4MiB"}], "remove_disks": True}
VARIABLES = {"kvm_fleet_name": "quota", "kvm_vm_defaults": SMALL, "kvm_quotas": QUOTAS, "kvm_vms": []}
EXCEEDED = re.findall(r"`(Quota of .*?)`", PAGE)[0]


def vm(name, host, vcpus, **options):
    return {"name": f"{PREFIX}{name}", "host": host, "vcpus": vcpus, "project": "shop", **options}


def provision(vms, *options, **variables):
    return play("provision", {**VARIABLES, "kvm_vms": vms, **variables}, *options)


def succeeded(run):
    assert run.code == 0, run.output
    return " ".join(run.output.split())


def refused(run):
    assert run.code != 0, run.output
    assert not any(run.changed.values()), run.output
    return str(run.failures()[0])


@pytest.fixture(autouse=True)
def names(lab, run_module):
    """Provide a VM of the project with 14 vCPUs on h2, which is not listed. Return a function that lists the VMs."""
    with ExitStack() as stack:
        for host in lab.hosts:
            remove_all(lab.libvirt(host), PREFIX)
            stack.enter_context(memory_pool(lab, host, POOL))
        assert_success(run_module("h2", "kvm_vm", name=f"{PREFIX}old", vcpus=14, project="shop", **SMALL))
        readers = [lab.libvirt(host).listAllDomains for host in lab.hosts]
        yield lambda: {d.name().removeprefix(PREFIX) for read in readers for d in read() if d.name().startswith(PREFIX)}


def test_growth_is_refused_beyond_the_grace_margin(names):
    assert EXCEEDED in refused(run_command(CHECK, {**VARIABLES, "kvm_vms": [vm("a", "h1", 4)]}))
    output = succeeded(provision([vm("a", "h1", 3)]))
    assert re.search(r"project shop +vcpus +16 +14 +17", output)
    assert "14 is in use, and 3 is requested, which is above the limit" in output
    assert "more than this run has planned" not in output
    assert names() == {"old", "a"}


def test_undelete_is_refused(names, run_module):
    assert_success(run_module("h2", "kvm_vm", name=f"{PREFIX}old", state="absent", remove_disks=True))
    assert_success(run_module("h1", "kvm_vm", name=f"{PREFIX}a", vcpus=4, project="shop", **SMALL))
    variables = {"kvm_quotas": QUOTAS, "kvm_select": f"{PREFIX}old"}
    assert "4 is in use, and 14 is requested" in refused(play("undelete", variables))
    assert names() == {"a"}
    variables["kvm_quotas"] = [{"project": "shop", "storage": "8MiB"}]
    assert re.search("storage +8MiB +4MiB +8MiB", succeeded(play("undelete", variables)))
    assert names() == {"a", "old"}


def test_clusters_share_a_quota(names, tmp_path):
    inventory = yaml.safe_load(INVENTORY.read_text())
    inventory["east"] = {"hosts": {"h1": None}, "vars": {"kvm_cluster": "east", "kvm_vms": [vm("a", "h1", 2)]}}
    inventory["west"] = {"hosts": {"h2": None}, "vars": {"kvm_cluster": "west", "kvm_vms": [vm("b", "h2", 2)]}}
    inventory["test"] = {"hosts": {"h3": None}, "vars": {"kvm_cluster": "test", "kvm_vms": [vm("c", "h3", 9)]}}
    inventory["east"]["vars"]["kvm_quotas"] = inventory["west"]["vars"]["kvm_quotas"] = QUOTAS

    def run(*options):
        (tmp_path / "hosts.yml").write_text(yaml.safe_dump(inventory))
        variables = {"kvm_vm_defaults": SMALL}
        return run_playbook("kvmops.datacenter.site", variables, *options, inventory=tmp_path / "hosts.yml")

    inventory["kvm_hosts"]["vars"]["kvm_manage_hosts"] = False
    assert EXCEEDED in refused(run())
    assert "but h2 did not answer" in refused(run("--limit=east"))
    assert names() == {"old"}
    inventory["west"]["vars"]["kvm_vms"] = [vm("b", "h2", 1)]
    succeeded(run())
    assert names() == {"old", "a", "b", "c"}


def test_assign_counts_for_the_owner():
    pools = [{"name": f"{PREFIX}desk", "size": 2, "max_per_user": 2, "stateful": True, "wait_for": "none"}]
    variables = {**VARIABLES, "kvm_vm_pools": pools, "kvm_assign_pool": f"{PREFIX}desk", "kvm_assign_users": "alice"}
    assert "Quota of owner 'alice', vms" in refused(play("assign", {**variables, "kvm_assign_number": 2}))
    assert re.search(f"alice: {PREFIX}desk-0", succeeded(play("assign", variables)))


def test_clone_of_a_new_vm_does_not_pass_in_a_later_turn(names):
    clone = {"name": f"{PREFIX}b", "clone_of": f"{PREFIX}a", "start_order": 2}
    vms = [vm("a", "h1", 3, start_order=1), clone, vm("c", "h1", 1, project="other", start_order=3)]
    succeeded(provision(vms))
    assert names() == {"old", "a", "c"}
    assert "17 is in use, and 3 is requested" in refused(provision(vms))


def test_growth_by_another_run_is_reported():
    """A variable that is evaluated after the check takes the place of the other run."""
    grow = f"{ROOT}/tests/lab/lab exec h2 virsh setvcpus {PREFIX}old 16 --maximum --config"
    parallel = f"{{{{ (lookup('pipe', '{grow}') and 4) or 4 if __kvm_step.name | default('') == 'turn' else 4 }}}}"
    output = succeeded(provision([vm("a", "h1", 3)], kvm_parallel=parallel))
    assert "the limit is 16, and 19 is in use, which is more than this run has planned" in output


def test_full_project_is_restarted_with_a_temporary_vm(names, run_module):
    options = {"state": "running", "timeout": 1, "force": True, "owner": "alice", "project": "other"}
    assert_success(run_module("h1", "kvm_vm", name=f"{PREFIX}a", fleet="quota", vcpus=1, **SMALL, **options))
    run = provision([vm("a", "h1", 2, **options)], kvm_batch_size=1, kvm_surge=1)
    assert "more than this run has planned" not in succeeded(run)
    assert ("h1", "vm", f"{PREFIX}a-surge") in run.plans()
    assert names() == {"old", "a"}
