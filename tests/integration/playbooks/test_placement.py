# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""docs/placement.md: the policy and the rules on real hosts, and the example of kvm_placement."""

from __future__ import annotations

import re

import pytest
import yaml

from tests.integration.playbooks.running import ROOT, play, run_command
from tests.integration.support.cleaning import remove_all
from tools.pages import commands

CHECK, WHAT_IF = commands("placement.md")
PAGE = (ROOT / "docs" / "placement.md").read_text(encoding="utf-8")
SMALL = {"memory": "64MiB", "disks": [], "nics": [], "state": "paused"}
# As another tool would define it. It needs all that the planner reads from a domain XML.
FOREIGN = """<domain type='qemu'><name>db-foreign</name><memory unit='GiB'>3</memory>
<currentMemory unit='GiB'>2</currentMemory><vcpu current='1'>2</vcpu><os><type arch='x86_64'>hvm</type></os>
<memoryBacking><hugepages/></memoryBacking><numatune><memory nodeset='0'/></numatune>
<cpu mode='custom'><model>qemu64</model></cpu><devices><interface type='bridge'><source bridge='br7'/></interface>
<hostdev mode='subsystem' type='pci'><source><address bus='0x6' slot='0x2' function='0'/></source></hostdev>
<hostdev mode='subsystem' type='usb'><source><vendor id='0x1234'/><product id='0xbeef'/></source></hostdev>
</devices></domain>"""


def locations(lab):
    domains = ((host, domain.name()) for host in lab.hosts for domain in lab.libvirt(host).listAllDomains())
    return {name: host for host, name in domains if name.startswith(("web", "db"))}


def notes(run):
    assert run.code == 0, run.output
    return [text for line in run.lines if "debug" in line.get("action", "") for text in line["result"].get("msg", ())]


def explained(run):
    return dict(re.findall(r"(\w+) goes to (h\d): ", " ".join(notes(run))))


@pytest.fixture
def variables(lab):
    """The variables of the page, with VMs for them."""
    vms = [{"name": "db01"}, *({"name": f"web0{number}", "tags": ["web"]} for number in (1, 2, 3))]
    given = {"kvm_vms": vms, "kvm_vm_defaults": SMALL, "kvm_migration_options": {"encryption": "none"}}
    yield {**yaml.safe_load(re.findall(r"```yaml\n(.*?)```", PAGE, re.DOTALL)[0]), **given}
    for host in lab.hosts:
        lab.exec(
            host, "sh", "-c", "rm -f /var/lib/kvmops-datacenter/migrated/web* /var/lib/kvmops-datacenter/migrated/db*"
        )
        for prefix in ("web", "db"):
            remove_all(lab.libvirt(host), prefix)


def test_policy_and_rules(lab, variables):
    planned = explained(run_command(CHECK, variables))
    assert locations(lab) == {}
    assert explained(play("provision", variables)) == locations(lab) == planned
    assert ({planned[f"web0{number}"] for number in (1, 2, 3)}, planned["db01"] != "h3") == (set(lab.hosts), True)

    more = [*variables["kvm_vms"], {"name": "db02"}, {"name": "db03", "memory": "32TiB"}]
    (refusal,) = set(play("provision", {**variables, "kvm_vms": more}).failures())
    assert "VM 'db03' fits on no host: h1 (memory: the VM needs 32768GiB of memory, and " in refusal
    (refusal,) = set(play("evacuate", {**variables, "kvm_maintenance_host": planned["web01"]}).failures())
    assert "affinity: rule 'web servers' keeps the VM away from web02" in refusal
    assert locations(lab) == planned

    others = [host for host in lab.hosts if host != planned["db01"]]
    moved = play("migrate", {**variables, "kvm_select": "db01", "kvm_migrate_destination": others})
    assert notes(moved)[0].endswith("Not h3, by filter affinity: rule 'license' excludes the host.")
    assert locations(lab) == {**planned, **explained(moved)} == {**planned, "db01": others[0]}


@pytest.mark.usefixtures("variables")
def test_needs_of_a_vm_of_another_tool(lab, run_module, prepared_host):
    lab.libvirt(prepared_host).defineXML(FOREIGN)
    state = run_module(prepared_host, "_host_state", parts=["placement"])["state"]
    assert {vm["name"]: vm["needs"] for vm in state["vms"]}["db-foreign"] == {
        "memory": f"{2 << 30}B",
        "vcpus": 1,
        "networks": ["br7"],
        "devices": ["0000:06:02.0", "1234:beef"],
        "cpu_model": "qemu64",
        "hugepage_size": "2MiB",
        "single_numa_node": True,
    }
    offer, total = state["placement"], lab.exec(prepared_host, "awk", "/MemTotal/ {print $2}", "/proc/meminfo")
    assert (offer["memory"], "default" in offer["networks"]) == (f"{int(total) * 1024}B", True)
    assert {pool["name"]: pool["shared"] for pool in offer["pools"]}["default"] is False


@pytest.mark.quick
def test_what_if():
    run = run_command(WHAT_IF, {})
    assert run.code == 0, run.output
    ((_host, result),) = run.results("kvm_placement")
    assert (result["changed"], result["placement"]) == (False, {"db01": "h1", "web01": "h2", "web02": "h3"})
    assert result["explanations"]["web02"]["rejected"] == {
        "h1": "memory: the VM needs 4GiB of memory, and 2GiB is left",
        "h2": "affinity: rule 'web servers' keeps the VM away from web01",
    }
    assert result["explanations"]["web01"]["rejected"]["h3"] == "rack: it is not in rack a"
