# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures of the tests that change the interfaces of hosts. Each file gets a new lab."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
import yaml

from tests.integration.support.fixtures import disposable_lab
from tests.integration.support.lab import NAME, SSH, Lab
from tests.integration.support.modules import Modules
from tests.integration.support.saved_modules import saved_archives
from tests.networks.support import Hosts, switch
from tests.onboarding.support import LAB_VARIABLES, new_lab

__all__ = ["disposable_lab"]


@pytest.fixture(scope="package", autouse=True)
def _archives(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    with saved_archives(tmp_path_factory):
        yield


@pytest.fixture(scope="module")
def lab() -> Lab:
    """A new lab whose hosts have the spare NIC eth2. Its switch ports, such as trunk-h1, pass all VLANs."""
    lab = new_lab(3)
    switch("link add trunk up type bridge mcast_snooping 0")
    for host in lab.hosts:
        switch(
            f"link add trunk-{host} type veth peer name eth2 netns {NAME}-{host}",
            f"link set trunk-{host} master trunk mtu 9216 up",
        )
    return lab


@pytest.fixture(scope="module")
def hosts(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Hosts:
    inventory = tmp_path_factory.mktemp("networks") / "hosts.yml"
    connection = {"ansible_ssh_common_args": f"-F {SSH}_config", "ansible_control_path_dir": f"/run/{NAME}-lab/ansible"}
    group = {"hosts": dict.fromkeys(lab.hosts), "vars": {**LAB_VARIABLES, **connection}}
    inventory.write_text(yaml.safe_dump({"kvm_hosts": group}))
    return Hosts(lab, Modules(str(inventory)), inventory)
