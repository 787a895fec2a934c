# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the seed of a clone adds, because cloud-init does not change the machine ID for a new instance.

systemd-networkd derives its DHCP client ID from the machine ID, so a clone would get the address of its source.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ..._domain.devices.device import DeviceSpec
from ..._domain.devices.interface import Interface, mac_of
from ..seed.cloud_init import CloudInit
from .nics import network_config

# It runs at each boot. The journal is stored by machine ID.
_SET_MACHINE_ID = """\
if [ -s /etc/machine-id ] && ! grep -qx {id} /etc/machine-id; then
  for file in /etc/machine-id /var/lib/dbus/machine-id; do [ ! -f $file ] || echo {id} > $file; done
  systemctl --no-block try-restart systemd-journald || true
fi"""


def with_new_machine_id(config: CloudInit, domain: Any) -> CloudInit:
    """Return a configuration that makes the UUID of a VM its machine ID, unless it has its own vendor data."""
    script = _SET_MACHINE_ID.format(id=domain.findtext("uuid").replace("-", ""))
    return config if config.vendor_data else replace(config, vendor_data={"bootcmd": [script]})


def clone_network(domain: Any, nics: Sequence[DeviceSpec] | None) -> dict[str, Any] | None:
    """Return a network configuration in which DHCP servers recognize NICs by their MAC addresses.

    Without `nics`, it is for the NICs of the domain.
    """
    if nics is None:
        nodes = Interface.nodes(domain)
        nics = [DeviceSpec(name, {"mac": mac_of(node)}) for name, node in zip(Interface.names(nodes), nodes)]
    config = network_config(domain, nics)
    for ethernet in config["ethernets"].values():
        ethernet.update({"dhcp-identifier": "mac"} if ethernet["dhcp4"] else {})
    return config if nics else None
