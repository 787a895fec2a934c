# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Static addresses of NICs, which are not part of the domain XML."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.interface import Interface

from tests.unit.plugins.module_utils.domain_xml.cases.interface.case_types import nic, nic_params
from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import converge, minimal_domain
from tests.unit.plugins.module_utils.domain_xml.parametrize import options_id, with_ids

ADDRESSES: list[tuple[dict[str, Any], dict[str, Any]]] = [
    ({}, {}),
    ({"dhcp": False}, {"dhcp": False}),
    ({"ip": []}, {"ip": []}),
    (
        {"ip": ["192.0.2.5/255.255.255.0", " 2001:DB8:0::5/64"], "gateway": ["192.0.2.1", "FE80::1"], "dns": ["::1"]},
        {"ip": ["192.0.2.5/24", "2001:db8::5/64"], "gateway": ["192.0.2.1", "fe80::1"], "dns": ["::1"]},
    ),
    ({"ip": ["192.0.2.5/32"], "gateway": ["198.51.100.1"]}, {"ip": ["192.0.2.5/32"], "gateway": ["198.51.100.1"]}),
    ({"ip": ["192.0.2.4/31"], "dhcp": True}, {"ip": ["192.0.2.4/31"], "dhcp": True}),
]


@pytest.mark.parametrize(("params", "extra"), with_ids(ADDRESSES, options_id))
def test_addresses_are_normalized(params: dict[str, Any], extra: dict[str, Any]) -> None:
    (requested,) = Interface.parse(nic_params(**params))
    assert dict(requested.extra) == extra


def test_addresses_do_not_change_the_xml() -> None:
    tree = minimal_domain(nic())
    assert converge("nics", tree, Interface.parse(nic_params(ip=["192.0.2.5/24"], dhcp=True))) == []
