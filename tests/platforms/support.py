# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An inventory that turns bare hosts into a datacenter."""

from tests.ha.support import POOL, Cluster, DirectLab
from tests.integration.support.fixtures import TEMPLATE, TINY
from tests.onboarding.support import bare_lab


def bare_cluster(directory, hosts, **variables):
    """Start bare hosts, and return a cluster with a template in its inventory. Nothing is installed yet."""
    bare_lab(len(hosts))
    lab = DirectLab()
    lab.hosts = hosts
    defaults = {"memory": "128MiB", "vcpus": 1}
    return Cluster(
        lab,
        directory,
        kvm_host_profile="minimal",
        kvm_allow_emulation=True,
        kvm_ca_directory=str(directory / "ca"),
        kvm_libvirt_settings={"libvirtd": {"host_uuid_source": "machine-id"}},
        kvm_templates=[{"name": TEMPLATE, "src": TINY, "pool": POOL, "defaults": defaults}],
        **variables,
    )
