# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The seed of a clone, read with the code of cloud-init. tests/integration boots a guest with it."""

from __future__ import annotations

import json
import subprocess

from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.devices.guest_payloads import seed_payload
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.seed.cloud_init import CloudInit

from tests.unit.plugins.module_utils.vm.fake_context import domain, metadata, spec
from tests.unit.plugins.module_utils.vm.real_cloud_init import cloud_config_of, cloudinit

NIC = "<interface type='network'><mac address='52:54:00:00:00:01'/><source network='lan'/></interface>"
CLONE = domain(NIC, metadata("<k:cloned_from>source</k:cloned_from>"))
SEED = seed_payload(spec(), CloudInit(), CLONE).content


def test_machine_id_is_replaced_once(tmp_path):
    (tmp_path / "etc").mkdir()
    (tmp_path / "etc/machine-id").write_text("of the source\n")
    (script,) = cloud_config_of(SEED["vendor-data"])["bootcmd"]
    script = script.replace(" /", f" {tmp_path}/").replace("systemctl", "echo")
    outputs = [subprocess.run(["sh", "-ec", script], capture_output=True, check=True).stdout for _boot in range(2)]
    assert [b"systemd-journald" in output for output in outputs] == [True, False]
    assert (tmp_path / "etc/machine-id").read_text() == "c7a5fdbdcdaf9455926ad65c16db1809\n"


def test_dhcp_uses_the_mac_address():
    state = cloudinit("net.network_state").parse_net_config_data(json.loads(SEED["network-config"]))
    rendered = cloudinit("net.netplan").Renderer()._render_content(state)
    assert ("52:54:00:00:00:01" in rendered, "dhcp-identifier: mac" in rendered) == (True, True)
