# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""MAC addresses of VMs that several hosts create in one run."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from lxml import etree

from tests.integration.playbooks.running import play
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import HOSTS, Lab
from tests.integration.support.modules import Modules

PREFIX = "t-macs-"
BARE: dict[str, Any] = {"memory": "32MiB", "disks": []}
NIC = {"direct": {"device": "eth1"}}
MACS = [f"52:54:00:cc:00:{number:02x}" for number in range(12)]


@pytest.fixture(autouse=True)
def _clean(lab: Lab) -> Iterator[None]:
    yield
    for host in HOSTS:
        remove_all(lab.libvirt(host), PREFIX)


def test_hosts_share_the_free_addresses_of_a_range(lab: Lab, run_module: Modules) -> None:
    """Nine of twelve addresses are in use. One of them is used on two hosts."""
    for host, macs in (("h1", MACS[:9]), ("h2", MACS[:1])):
        nics = [{**NIC, "name": f"n{mac[-1]}", "mac": mac} for mac in macs]
        assert_success(run_module(host, "kvm_vm", name=f"{PREFIX}old-{host}", nics=nics, **BARE))
    vms = [{"name": f"{PREFIX}{host}", "host": host, "nics": [NIC], **BARE} for host in HOSTS]
    run = play("provision", {"kvm_vms": vms, "kvm_vm_defaults": {}, "kvm_mac_range": f"{MACS[0]}-{MACS[-1]}"})
    assert run.code == 0, run.output
    domains = [etree.fromstring(lab.domain_xml(host, f"{PREFIX}{host}")) for host in HOSTS]
    assert [domain.xpath("string(//mac/@address)") for domain in domains] == MACS[9:]
    assert f"{MACS[0]} is used by {PREFIX}old-h1 on h1 and {PREFIX}old-h2 on h2" in " ".join(run.output.split())
