# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory plugin in Ansible, with the libvirt test driver."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible.utils.display import Display
from ansible_collections.kvmops.datacenter.plugins.inventory.kvm import EXAMPLES, InventoryModule
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory import guests

Load = Callable[..., InventoryManager]
UNKNOWN_ADDRESS = "address-unknown.invalid"
RECORD = "<k:template name='debian' version='12.1'/><k:fleet>web</k:fleet><k:project>shop</k:project>"
TAGS = "<k:tags><k:tag>db</k:tag><k:tag>of mine</k:tag></k:tags>"
NIC = "<interface type='network'><mac address='52:54:00:00:00:0{}'/><source network='default'/></interface>"
VM = (
    "<domain type='test'><name>{name}</name><title>{{{{ 6 * 7 }}}}</title>"
    "<metadata><k:vm xmlns:k='urn:kvmops:datacenter:1'>{record}</k:vm></metadata><memory unit='MiB'>512</memory>"
    "<vcpu>2</vcpu><os><type arch='x86_64'>hvm</type></os><devices>{nic}</devices></domain>"
)


@pytest.fixture
def warnings(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Warnings that Ansible displays."""
    displayed: list[str] = []
    monkeypatch.setattr(Display, "warning", lambda _self, msg, *_args, **_options: displayed.append(msg))
    return displayed


@pytest.fixture
def uri(tmp_path: Path) -> str:
    """URI of a hypervisor with two VMs."""
    vms = [VM.format(name=name, record=RECORD + TAGS, nic=NIC.format(n)) for n, name in enumerate(("web01", "web02"))]
    (tmp_path / "node.xml").write_text(f"<node>{''.join(vms)}</node>", encoding="utf-8")
    return f"test://{tmp_path}/node.xml"


@pytest.fixture
def load(tmp_path: Path) -> Load:
    """Function that loads a configuration file after other inventory sources and returns the inventory."""
    if not InventoryModule.__module__.startswith("ansible_collections"):
        raise AssertionError("the plugin must be loaded from the collection")

    def load_inventory(*sources: Path, name: str = "my.kvm.yml", **options: Any) -> InventoryManager:
        file = tmp_path / name
        file.write_text(yaml.safe_dump({"plugin": "kvmops.datacenter.kvm", **options}), encoding="utf-8")
        return InventoryManager(loader=DataLoader(), sources=[*map(str, sources), str(file)])

    return load_inventory


def hosts(inventory: InventoryManager, group: str = "all") -> list[str]:
    return sorted(host.name for host in inventory.get_hosts(group))


def error_output(capsys: pytest.CaptureFixture[str]) -> str:
    """Return the error output of Ansible without line breaks."""
    return " ".join(capsys.readouterr().err.split())


def variables(inventory: InventoryManager, host: str) -> dict[str, Any]:
    host_vars: dict[str, Any] = inventory.get_host(host).get_vars()
    return host_vars


def test_guests_and_groups(load: Load, uri: str, warnings: list[str]) -> None:
    inventory = load(hypervisors=[{"name": "h1", "uri": uri}])
    groups = {name: hosts(inventory, name) for name in inventory.groups if name not in ("all", "ungrouped")}
    both = ["web01", "web02"]
    names = "fleet_web kvm_guests on_h1 project_shop state_running tag_db tag_of_mine template_debian"
    assert groups == dict.fromkeys(names.split(), both)
    assert warnings == []


def test_variables_of_a_guest(load: Load, uri: str) -> None:
    host_vars = variables(load(hypervisors=[{"name": "h1", "uri": uri}]), "web01")
    names = ("host", "state", "template", "fleet", "project", "tags", "vcpus", "memory", "macs")
    assert {name: host_vars[f"kvm_{name}"] for name in names} == {
        "host": "h1",
        "state": "running",
        "template": "debian:12.1",
        "fleet": "web",
        "project": "shop",
        "tags": ["db", "of mine"],
        "vcpus": 2,
        "memory": "512MiB",
        "macs": ["52:54:00:00:00:00"],
    }


def test_values_from_hypervisors_are_not_evaluated_as_templates(load: Load, uri: str) -> None:
    inventory = load(hypervisors=[{"name": "h1", "uri": uri}])
    templar = Templar(loader=DataLoader(), variables=variables(inventory, "web01"))
    assert templar.template(variables(inventory, "web01"))["kvm_title"] == "{{ 6 * 7 }}"


def test_unreachable_hypervisor_is_skipped_with_a_warning(load: Load, uri: str, warnings: list[str]) -> None:
    unreachable = "qemu+unix:///system?socket=/nowhere&password=s3cret"
    inventory = load(hypervisors=[{"name": "h1", "uri": uri}, {"name": "h2", "uri": unreachable}])
    assert hosts(inventory) == ["web01", "web02"]
    assert inventory.groups["all"].get_vars()["kvm_unreachable"] == ["h2"]
    (warning,) = warnings
    assert warning.startswith("Hypervisor h2 is skipped: ")
    assert "s3cret" not in warning


def test_same_name_on_two_hypervisors(load: Load, uri: str, warnings: list[str]) -> None:
    inventory = load(hypervisors=[{"name": name, "uri": uri} for name in ("h1", "h2")])
    assert hosts(inventory) == ["web01", "web01@h2", "web02", "web02@h2"]
    assert hosts(inventory, "on_h2") == ["web01@h2", "web02@h2"]
    assert len(warnings) == 2


def test_constructed_groups_and_variables(load: Load, uri: str) -> None:
    inventory = load(
        hypervisors=[{"name": "h1", "uri": uri}],
        compose={"ansible_user": "'debian'", "ansible_host": "kvm_name ~ '.example.org'"},
        groups={"first": "kvm_name is match('.*01')"},
        keyed_groups=[{"prefix": "memory", "key": "kvm_memory"}],
        strict=True,
    )
    assert hosts(inventory, "first") == ["web01"]
    assert hosts(inventory, "memory_512MiB") == ["web01", "web02"]
    assert variables(inventory, "web02")["ansible_host"] == "web02.example.org"


def test_option_states(load: Load, uri: str) -> None:
    hypervisors = {"hypervisors": [{"name": "h1", "uri": uri}]}
    assert hosts(load(states=["stopped", "saved"], **hypervisors)) == []
    assert hosts(load(states=["running"], **hypervisors)) == ["web01", "web02"]


def test_option_hypervisor_groups(load: Load, uri: str, tmp_path: Path) -> None:
    hosts_file = tmp_path / "hosts.yml"
    group = {"hosts": {"h1": {"kvm_remote_uri": uri}, "h2": None}, "vars": {"kvm_remote_uri": "test:///default"}}
    hosts_file.write_text(yaml.safe_dump({"kvm_hosts": group}), encoding="utf-8")
    inventory = load(hosts_file, hypervisor_groups=["kvm_hosts"])
    assert hosts(inventory, "kvm_guests") == ["test", "web01", "web02"]
    assert hosts(inventory, "on_h2") == ["test"]


def test_uri_template_with_ansible_host(load: Load, tmp_path: Path, warnings: list[str]) -> None:
    hosts_file = tmp_path / "hosts.yml"
    hosts_file.write_text(
        yaml.safe_dump({"kvm_hosts": {"hosts": {"h1": {"ansible_host": "127.0.0.9"}}}}), encoding="utf-8"
    )
    load(hosts_file, hypervisor_groups=["kvm_hosts"], uri_template="qemu+tcp://{host}:1/{name}")
    assert "qemu+tcp://127.0.0.9:1/h1" in warnings[0]


INVALID = {
    "nothing to read": ({}, "No hypervisors to read"),
    "no such group": ({"hypervisor_groups": ["nowhere"]}, "hypervisor_groups: group 'nowhere' does not exist"),
    "not a host": ({"hypervisors": ["h1 h2"]}, "'h1 h2' is not a valid hostname"),
    "an unknown state": ({"hypervisors": ["test:///default"], "states": ["off"]}, "states, entry 1 'off' is not"),
    "a typo": ({"hypervisors": ["test:///default"], "strct": True}, "unknown option 'strct'; did you mean 'strict'?"),
    "no boolean": ({"reach_through_hypervisor": "perhaps"}, "reach_through_hypervisor 'perhaps' is not a boolean"),
    "no time": ({"hypervisors": ["test:///default"], "timeout": -1}, "timeout -1 is out of range; choose 0 to 604800."),
}


@pytest.mark.parametrize(("options", "message"), INVALID.values(), ids=list(INVALID))
def test_invalid_configuration(load: Load, options: Any, message: str, capsys: pytest.CaptureFixture[str]) -> None:
    load(**options)
    assert message in error_output(capsys)


def test_missing_library(load: Load, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setattr(guests, "is_missing", lambda _module: True)
    load(hypervisors=["test:///default"])
    assert "The inventory plugin requires libvirt-python and lxml in the Python that runs Ansible" in error_output(
        capsys
    )


def test_name_of_the_configuration_file(load: Load, capsys: pytest.CaptureFixture[str]) -> None:
    assert hosts(load(name="kvm.yaml", hypervisors=["test:///default"])) == ["test"]
    assert hosts(load(name="other.yml", hypervisors=["test:///default"])) == []
    assert "could not be verified by inventory plugin 'kvmops.datacenter.kvm'" in error_output(capsys)


def cache_options(tmp_path: Path) -> dict[str, Any]:
    return {"cache": True, "cache_plugin": "ansible.builtin.jsonfile", "cache_connection": str(tmp_path / "cache")}


def test_only_reachable_hypervisors_are_cached(load: Load, uri: str, tmp_path: Path, warnings: list[str]) -> None:
    second_uri = f"test://{tmp_path}/second.xml"
    options = {
        "hypervisors": [{"name": "h1", "uri": uri}, {"name": "h2", "uri": second_uri}],
        **cache_options(tmp_path),
    }
    assert hosts(load(**options)) == ["web01", "web02"]
    assert len(warnings) == 1
    (tmp_path / "node.xml").unlink()
    (tmp_path / "second.xml").write_text(f"<node>{VM.format(name='db', record='', nic='')}</node>", encoding="utf-8")
    assert hosts(load(**options)) == ["db", "web01", "web02"]
    assert len(warnings) == 1


def test_cache_is_refreshed(load: Load, uri: str, tmp_path: Path, warnings: list[str]) -> None:
    inventory = load(hypervisors=[{"name": "h1", "uri": uri}], **cache_options(tmp_path))
    (tmp_path / "node.xml").write_text(f"<node>{VM.format(name='db', record='', nic='')}</node>", encoding="utf-8")
    inventory.refresh_inventory()
    assert hosts(inventory) == ["db"]
    assert warnings == []


def test_cache_depends_on_the_address_sources(load: Load, tmp_path: Path) -> None:
    options = {"hypervisors": ["test:///default"], **cache_options(tmp_path)}
    assert variables(load(**options), "test")["ansible_host"] == "192.168.122.3"
    assert variables(load(addresses=[], **options), "test")["ansible_host"] == UNKNOWN_ADDRESS


@pytest.mark.parametrize("edited", ["127.0.0.1", "2001:db8::1%'$(id>PWNED)'", "-oProxyCommand=id"])
def test_cached_addresses_are_validated(load: Load, tmp_path: Path, edited: str) -> None:
    options = {"hypervisors": ["test:///default"], **cache_options(tmp_path)}
    load(**options)
    (file,) = (tmp_path / "cache").iterdir()
    file.write_text(file.read_text(encoding="utf-8").replace("192.168.122.3", edited), encoding="utf-8")
    host_vars = variables(load(**options), "test")
    assert (host_vars["ansible_host"], host_vars["kvm_ips"]) == (UNKNOWN_ADDRESS, [])


def test_cache_in_the_examples_is_in_the_home_directory() -> None:
    examples = [example for example in yaml.safe_load_all(EXAMPLES) if example.get("cache")]
    assert [example["cache_connection"].startswith("~/") for example in examples] == [True]


# Names that a VM cannot have in the inventory, and their owners.
RESERVED = {
    "all": "a group of Ansible",
    "ungrouped": "a group of Ansible",
    "localhost": "the control node",
    "127.0.0.1": "the control node",
    "h1": "the hypervisor",
    "kvm_hosts": "a group of another source",
    "db01": "a host of another source",
    "kvm_guests": "a group of the plugin",
    "on_h1": "a group of the plugin",
    "state_running": "a group of the plugin",
    "big": "a group of the option groups",
    "memory_512MiB": "a group of the option keyed_groups",
}


def test_names_of_groups_and_other_hosts_are_reserved(load: Load, tmp_path: Path, warnings: list[str]) -> None:
    vms = "".join(VM.format(name=name, record="", nic="") for name in RESERVED)
    (tmp_path / "node.xml").write_text(f"<node>{vms}</node>", encoding="utf-8")
    hosts_file = tmp_path / "hosts.yml"
    groups = {"kvm_hosts": {"hosts": {"h1": None}}, "dbs": {"hosts": {"db01": {"ansible_host": "192.0.2.9"}}}}
    hosts_file.write_text(yaml.safe_dump(groups), encoding="utf-8")
    inventory = load(
        hosts_file,
        hypervisors=[{"name": "h1", "uri": f"test://{tmp_path}/node.xml"}],
        groups={"big": "kvm_vcpus > 1"},
        keyed_groups=[{"prefix": "memory", "key": "kvm_memory"}],
    )
    renamed = sorted(f"{name}@h1" for name in RESERVED)
    for group in ("kvm_guests", "on_h1", "state_running", "big", "memory_512MiB"):
        assert hosts(inventory, group) == renamed
    assert hosts(inventory) == sorted(["h1", "db01", *renamed])
    assert variables(inventory, "db01")["ansible_host"] == "192.0.2.9"
    assert len(warnings) == len(RESERVED)


def test_same_vms_in_two_configuration_files(load: Load, uri: str, warnings: list[str]) -> None:
    load(hypervisors=[{"name": "h1", "uri": uri}], name="a.kvm.yml")
    inventory = load(Path(uri[7:]).with_name("a.kvm.yml"), hypervisors=[{"name": "h2", "uri": uri}], name="b.kvm.yml")
    assert {name: variables(inventory, name)["kvm_host"] for name in hosts(inventory)} == {
        "web01": "h1",
        "web02": "h1",
        "web01@h2": "h2",
        "web02@h2": "h2",
    }
    assert len(warnings) == 2


BECOME = {"ansible_user": "ops", "ansible_become": True}
AS_ROOT = ["root sh"]
# For each case: the variables in the hosts file, other files, and the logins with the first word of their command.
LOGINS = {
    "no variables": ({}, {}, AS_ROOT),
    "a user without become": ({"ansible_user": "ops"}, {}, AS_ROOT),
    "root with become": ({**BECOME, "ansible_user": "root"}, {}, AS_ROOT),
    "hosts file": (BECOME, {}, ["ops sudo", *AS_ROOT]),
    "group_vars": ({}, {"group_vars/kvm_hosts.yml": BECOME}, ["ops sudo", *AS_ROOT]),
    "all hosts": ({}, {"group_vars/all.yml": {**BECOME, "ansible_become": "yes"}}, ["ops sudo", *AS_ROOT]),
    "host_vars": (BECOME, {"host_vars/h1.yml": {"ansible_become": False}}, AS_ROOT),
    "template": ({**BECOME, "ansible_user": "{{ admin }}", "admin": "a@b"}, {}, ["a@b sudo", *AS_ROOT]),
    "undefined variable": ({**BECOME, "ansible_user": "{{ admin }}"}, {}, AS_ROOT),
    "user of ssh": ({"ansible_become": True}, {}, ["- sudo", *AS_ROOT]),
}
FAILING_SSH = """#!/bin/sh
user=-
while [ "$1" != -- ]; do [ "$1" = -l ] && user=$2; shift; done
echo "$user ${3%% *}" >> "$0.log"
exit 255
"""


@pytest.mark.parametrize(("group", "files", "logins"), LOGINS.values(), ids=LOGINS)
def test_login_follows_become(
    load: Load, tmp_path: Path, warnings: list[str], group: dict[str, Any], files: dict[str, Any], logins: list[str]
) -> None:
    for name, content in {"hosts.yml": {"kvm_hosts": {"hosts": {"h1": None}, "vars": group}}, **files}.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(yaml.safe_dump(content), encoding="utf-8")
    (tmp_path / "ssh").write_text(FAILING_SSH, encoding="utf-8")
    (tmp_path / "ssh").chmod(0o700)
    template = f"qemu+ssh://{{user}}@{{host}}/system?command={tmp_path}/ssh"
    load(tmp_path / "hosts.yml", hypervisor_groups=["kvm_hosts"], uri_template=template, timeout=600)
    assert (tmp_path / "ssh.log").read_text(encoding="utf-8").splitlines() == logins
    assert ("sudo without a password" in warnings[0]) == (logins != AS_ROOT)
