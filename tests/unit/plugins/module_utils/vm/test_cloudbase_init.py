# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Seeds of Windows VMs, read and applied by Cloudbase-Init, which tools/bootstrap.py has installed.

Windows is a fake that records the calls. The search for the disk needs Windows, so the service gets a directory.
"""

from __future__ import annotations

import importlib
import sys
from dataclasses import replace
from pathlib import Path
from unittest.mock import Mock, call

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.state import VolumeState
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import DefineVm
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.vm.fake_context import make_plan, state, written_payloads
from tests.unit.plugins.module_utils.vm.test_os_defaults import HostWithOsinfo
from tools.bootstrap import CLOUDBASE_INIT, ROOT

# In the default order of Cloudbase-Init.
PLUGINS = (
    "sethostname.SetHostNamePlugin",
    "networkconfig.NetworkConfigPlugin",
    "sshpublickeys.SetUserSSHPublicKeysPlugin",
    "userdata.UserDataPlugin",
    "setuserpassword.SetUserPasswordPlugin",
)
DUAL_STACK = {
    "network": "lan",
    "ip": ["192.0.2.5/24", "2001:db8::5/64"],
    "gateway": ["192.0.2.1", "2001:db8::1"],
    "dns": ["192.0.2.53"],
}


def cloudbase(name):
    """Return a class of Cloudbase-Init."""
    assert CLOUDBASE_INIT.exists(), "Cloudbase-Init is missing; run make unit"
    if str(CLOUDBASE_INIT) not in sys.path:
        sys.path.append(str(CLOUDBASE_INIT))
    module, _dot, attribute = f"cloudbaseinit.{name}".rpartition(".")
    return getattr(importlib.import_module(module), attribute)


@pytest.fixture
def first_boot(monkeypatch, tmp_path):
    """A function that applies the seed of a new Windows VM, and returns the fake Windows."""
    service = cloudbase("metadata.services.nocloudservice.NoCloudConfigDriveService")()
    service._metadata_path = str(tmp_path)
    windows = Mock(scripts=[])
    windows.get_maximum_password_length.return_value = 20
    windows.generate_random_password.return_value = "random"
    windows.get_user_home.side_effect = lambda user: str(tmp_path / user)
    windows.get_default_script_exec_header.return_value = "rem cmd"

    def execute(script, *_arguments, **_options):
        path = Path(script[0] if isinstance(script, list) else script)
        windows.scripts.append((path.suffix, path.read_text()))
        return "", "", 0

    windows.execute_powershell_script = windows.execute_process = execute
    monkeypatch.setattr("cloudbaseinit.osutils.factory.get_os_utils", lambda: windows)
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path / "temp"))
    (tmp_path / "temp").mkdir()

    def boot(**params):
        plan = make_plan(None, HostWithOsinfo(), **{**params, "template": "tiny", "os": "windows"})
        (files,) = written_payloads(plan).values()
        for name, text in files.items():
            (tmp_path / name).write_text(text)
        for plugin in PLUGINS:
            cloudbase(f"plugins.common.{plugin}")().execute(service, {})
        return windows

    return boot


def test_example_of_the_documentation(first_boot):
    text = (ROOT / "docs/examples/windows_vms.yml").read_text().replace("{{ vault_windows_password }}", "Gehe1m-ß")
    windows = first_boot(**yaml.safe_load(text)[0]["tasks"][-1]["kvmops.datacenter.kvm_vm"])
    windows.set_host_name.assert_called_once_with("win-app01")
    assert windows.set_user_password.mock_calls == [call("ops", "Gehe1m-ß"), call("Admin", "random")]
    windows.add_user_to_local_group.assert_called_once_with("ops", "Administrators")
    windows.set_static_network_config.assert_called_once_with(
        "default", "192.168.122.50", "24", "192.168.122.1", ["192.168.122.1"]
    )


def test_each_address_gets_its_own_gateway_and_dns_servers(first_boot):
    others = [{"network": "default", "ip": ["198.51.100.5/24"]}, {"name": "third", "network": "lan"}]
    windows = first_boot(nics=[{**DUAL_STACK, "mac": "52:54:00:12:34:56"}, *others])
    windows.get_network_adapter_name_by_mac_address.assert_any_call("52:54:00:12:34:56")
    assert sorted(entry.args for entry in windows.set_static_network_config.mock_calls) == [
        ("default", "198.51.100.5", "24", None, []),
        ("lan", "192.0.2.5", "24", "192.0.2.1", ["192.0.2.53"]),
        ("lan", "2001:db8::5", "64", "2001:db8::1", ["192.0.2.53"]),
    ]


def test_network_config_of_the_user_is_kept(first_boot):
    network = "version: 2\nethernets: {own: {match: {macaddress: '52:54:00:12:34:56'}, addresses: [192.0.2.9/24]}}"
    windows = first_boot(cloud_init={"network_config": network})
    windows.set_static_network_config.assert_called_once_with("own", "192.0.2.9", "24", None, [])


def test_keys_files_and_commands(first_boot, tmp_path):
    files = [{"path": str(tmp_path / "motd"), "content": "hello"}]
    windows = first_boot(cloud_init={"ssh_authorized_keys": ["ssh-ed25519 A"], "write_files": files, "runcmd": ["ver"]})
    assert (tmp_path / "Admin/.ssh/authorized_keys").read_text() == "ssh-ed25519 A\n"
    assert ((tmp_path / "motd").read_text(), windows.scripts) == ("hello", [(".cmd", "rem cmd\nver\n")])


@pytest.mark.parametrize("options", [{}, {"timezone": "Europe/Berlin"}])
@pytest.mark.parametrize(("suffix", "script"), [(".ps1", "#ps1\nGet-Date\n"), (".cmd", "rem cmd\nver\n")])
def test_script_alone_and_with_options(first_boot, options, suffix, script):
    windows = first_boot(cloud_init={"user_data": script, **options})
    assert windows.scripts == [(suffix, script)]
    assert windows.set_timezone.mock_calls == [call(zone) for zone in options.values()]


def test_script_for_windows_is_refused_for_linux():
    with pytest.raises(ValidationError, match="cloud-init would ignore; set os"):
        make_plan(None, HostWithOsinfo(), template="tiny", os="modern", cloud_init={"user_data": "#ps1\nver"})


def test_seed_is_only_rewritten_if_an_option_changes():
    """The seed of a Linux VM is what earlier releases wrote for Windows."""
    options = {"template": "tiny", "uuid": state().config.findtext("uuid"), "nics": [DUAL_STACK]}
    options["cloud_init"] = {"user_data": "#cloud-config\nntp: {}", "timezone": "UTC"}
    windows, linux = (make_plan(None, HostWithOsinfo(), **options, os=os) for os in ("windows", "modern"))
    config = parse_xml([change.xml for change in windows.changes if isinstance(change, DefineVm)][-1])
    assert written_payloads(windows) != written_payloads(linux)
    for seed in map(written_payloads, (windows, linux)):
        (path,) = seed
        volume = VolumeState("default", Path(path).name, path, "raw", 1, 1)
        host, current = HostWithOsinfo(contents=seed, volumes=(volume,)), replace(state(), config=config)
        options.pop("template", None)
        assert not written_payloads(make_plan(current, host, **options))
        changed = {**options, "cloud_init": {"instance_id": "2"}}
        assert '"version": 1' in written_payloads(make_plan(current, host, **changed))[path]["network-config"]
