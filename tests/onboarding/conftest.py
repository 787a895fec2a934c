# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures of the tests that begin with bare hosts. They replace the default lab, and stop it at the end.

Installations take long, so the tests of a file build on each other, and test_host_settings uses the hosts of
test_cluster.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

import pytest

from tests.integration.playbooks.running import INVENTORY
from tests.integration.support.fixtures import TINY, disposable_lab
from tests.integration.support.modules import Modules
from tests.integration.support.saved_modules import saved_archives
from tests.onboarding.support import LAB_VARIABLES, Cluster, bare_lab, commands, examples

__all__ = ["disposable_lab"]


@pytest.fixture(scope="package", autouse=True)
def _archives(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    with saved_archives(tmp_path_factory):
        yield


@pytest.fixture(scope="package")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    """The result of all steps in docs/three-hosts.md. The tiny guest of the lab replaces the cloud image.

    h1 has Debian 12, so the VM migrates to a newer release.
    """
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("KVMOPS_LAB_RELEASE", "12,13")
        cluster = Cluster(tmp_path_factory.mktemp("home"), bare_lab())
    (inventory,) = examples("three-hosts.md")
    cluster.inventory.write_text(inventory)
    key = "/var/lib/kvmops-lab/id_ed25519.pub"
    for name, target in {"images/debian-12-genericcloud-amd64.qcow2": TINY, ".ssh/id_ed25519.pub": key}.items():
        (cluster.directory / name).parent.mkdir()
        (cluster.directory / name).symlink_to(target)
    cluster.set_variables(
        **LAB_VARIABLES,
        ansible_pipelining=True,
        kvm_allow_emulation=True,
        kvm_libvirt_settings={"libvirtd": {"host_uuid_source": "machine-id"}},
        kvm_vm_defaults={"memory": "128MiB"},
    )
    install, check, site, migrate = commands("three-hosts.md")
    cluster.run(install)
    assert "libvirt-daemon-system" in cluster.run(check)
    assert "libvirt" not in cluster.lab.exec("h1", "dpkg-query", "--show")
    assert re.search(r"web01: define VM .*; on h\d at 192\.168\.122\.\d+", cluster.run(site))
    assert cluster.vm_host() == "h1"
    cluster.run(migrate)
    # Job templates run with another home directory.
    cluster.set_variables(kvm_ca_directory=str(cluster.authorities.parent))
    return cluster


@pytest.fixture(scope="package")
def run_module(cluster: Cluster) -> Modules:
    """Run a module on a host of the cluster."""
    assert cluster.lab.hosts
    return Modules(str(INVENTORY))
