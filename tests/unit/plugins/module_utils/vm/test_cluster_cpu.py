# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The CPU that kvm_cpu_model gives new VMs, on hosts of Intel and AMD."""

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.cpus import host_cpu
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.context.cluster_cpu import cluster_cpu

from tests.unit.plugins.module_utils.cpu_hosts import host


def cpu_of(model, *names):
    hosts = [host(name) for name in names]
    return cluster_cpu(hosts[0], {"model": model, "hosts": [host_cpu(each.connection) for each in hosts]})


@pytest.mark.parametrize(
    ("hosts", "model", "features"),
    [
        (("rome", "naples"), "EPYC", ["virt-ssbd", "x2apic"]),
        (("haswell", "skylake"), "Haswell", ["ssbd", "vmx"]),
        (("rome",), "EPYC-Rome", ["amd-ssbd", "virt-ssbd", "x2apic"]),
    ],
)
def test_the_baseline_has_the_common_features_without_invtsc(hosts, model, features):
    cpu = cpu_of(" Baseline", *hosts)
    assert (cpu["model"], list(cpu["features"])) == (model, features)


def test_a_model_in_any_case():
    assert cpu_of("epyc-rome", "rome") == {"mode": "custom", "model": "EPYC-Rome"}


@pytest.mark.parametrize(
    ("model", "hosts", "message"),
    [
        ("Rome", ["naples"], "'Rome' is unknown on this host; set baseline, or one of EPYC, qemu64."),
        ("baseline", ["rome", "skylake"], "vendors do not match.* into separate clusters, or name a model"),
    ],
)
def test_errors(model, hosts, message):
    with pytest.raises(ValidationError, match=message):
        cpu_of(model, *hosts)
