# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cost of the playbooks on the control node, for clusters of 3 to 100 hosts.

The large clusters are fakes: each host is a local connection to the test driver of libvirt, with its own VMs.
"""

from __future__ import annotations

import json
import sys

import pytest

from tests.benchmarks.cost import cost_of

VMS_PER_HOST = 50
DOMAIN = """<domain type='test'><name>{name}</name><memory unit='MiB'>64</memory><vcpu>1</vcpu><os><type>hvm</type></os>
<devices><disk type='file'><source file='/images/{name}.img'/><target dev='vda'/></disk>
<interface type='network'><mac address='52:54:00:00:{host:02x}:{number:02x}'/><source network='default'/></interface>
</devices></domain>"""
MODULES_ONLY = [
    {"kvmops.datacenter.kvm_vm_info": {"addresses": False, "uri": "{{ kvm_uri }}"}},
    {"kvmops.datacenter.kvm_fleet": {"vms": "{{ own_vms }}", "uri": "{{ kvm_uri }}"}},
]


def write_inventory(directory, size):
    hosts = {}
    for host in range(size):
        names = [f"vm{host}-{number}" for number in range(VMS_PER_HOST)]
        domains = "".join(DOMAIN.format(name=name, host=host, number=number) for number, name in enumerate(names))
        (directory / f"h{host}.xml").write_text(f"<node>{domains}</node>")
        vms = [{"name": name, "memory": "64MiB", "vcpus": 1, "state": "running"} for name in names]
        hosts[f"h{host}"] = {"kvm_uri": f"test://{directory}/h{host}.xml", "own_vms": vms}
    variables = {
        "ansible_connection": "local",
        "ansible_python_interpreter": sys.executable,
        "kvm_fleet_name": "",
        "kvm_vms": [vm for host in hosts.values() for vm in host["own_vms"]],
    }
    (directory / "hosts.json").write_text(json.dumps({"kvm_hosts": {"hosts": hosts, "vars": variables}}))
    return directory / "hosts.json"


@pytest.mark.parametrize("size", [3, 30, 100])
def test_provision_in_check_mode(size, tmp_path, table):
    inventory, playbook = write_inventory(tmp_path, size), tmp_path / "modules.json"
    playbook.write_text(json.dumps([{"hosts": "kvm_hosts", "gather_facts": False, "tasks": MODULES_ONLY}]))
    modules, provision = (
        cost_of("-i", inventory, name, "--check") for name in (playbook, "kvmops.datacenter.provision")
    )
    assert "No changes." in provision.output
    ratio = provision.seconds / modules.seconds
    comparison = (
        f"{ratio:.2f} times the two modules; {provision.seconds / size:.2f} s for each host; {provision.memory} MiB"
    )
    table.add(f"provision --check, {size} hosts, {size * VMS_PER_HOST} VMs (CPU time)", provision.seconds, comparison)
    assert ratio <= 1.5
    assert 0 < provision.memory < 1024
