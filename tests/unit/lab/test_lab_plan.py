# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names, addresses, and paths of the lab, and the commands that create it."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvmlab import bmc, cgroups, cli, gluster, keys, kvm, network, supervisor
from kvmlab import lab as commands
from kvmlab.errors import LabError
from kvmlab.settings import MAX_HOSTS, Lab


@pytest.fixture
def lab() -> Lab:
    return Lab.from_environment({})


def test_names_of_the_default_lab(lab: Lab) -> None:
    host = lab.host("h2")
    assert (lab.namespace, host.namespace) == ("kvmops-ctl", "kvmops-h2")
    assert (host.address, host.storage_address, host.bmc_port) == ("10.77.0.12", "10.78.0.12", 6232)
    assert [str(path) for path in (lab.cache, lab.state, lab.run)] == [
        "/var/cache/kvmops-lab",
        "/var/lib/kvmops-lab",
        "/run/kvmops-lab",
    ]


@pytest.mark.parametrize(("text", "releases"), [("", "13 13 13"), ("12", "12 12 12"), ("12, 13", "12 13 13")])
def test_releases_of_the_hosts(text, releases):
    lab = Lab.from_environment({"KVMOPS_LAB_NAME": "neverstarted", "KVMOPS_LAB_RELEASE": text})
    assert [host.release for host in lab.hosts(3)] == releases.split()


def test_unknown_release():
    with pytest.raises(LabError, match=r"'11' is invalid\. Use 12 or 13"):
        Lab.from_environment({"KVMOPS_LAB_RELEASE": "11"})


def test_labs_share_only_the_cache(lab: Lab) -> None:
    second = Lab.from_environment({"KVMOPS_LAB_NAME": "other"})
    assert second.cache == lab.cache
    for name in ("namespace", "state", "run", "key", "known_hosts", "ssh_config", "ansible_sockets", "bmc_password"):
        assert getattr(second, name) != getattr(lab, name)
    assert second.host("h1").uuid != lab.host("h1").uuid


def test_reset_drops_the_connections_of_ansible(tmp_path, monkeypatch):
    lab = Lab("unit", tmp_path / "cache", tmp_path / "state", tmp_path / "run")
    monkeypatch.setattr(commands, "up", lambda *_arguments: None)
    lab.ansible_sockets.mkdir(parents=True)
    (lab.ansible_sockets / "h1").touch()
    commands.reset(lab, print)
    assert not lab.ansible_sockets.exists()


def test_addresses_and_ids_are_unique(lab: Lab) -> None:
    hosts = lab.hosts(MAX_HOSTS)
    for values in (
        [host.address for host in hosts],
        [host.storage_address for host in hosts],
        [host.uuid for host in hosts],
        [link for host in hosts for link in host.links],
    ):
        assert len(set(values)) == len(values)


@pytest.mark.parametrize("name", ["h0", "h10", "v1", "", "h", "hx", "h²"])
def test_unknown_host(lab: Lab, name: str) -> None:
    with pytest.raises(LabError, match="Hosts are named h1 to h9"):
        lab.host(name)


@pytest.mark.parametrize(
    ("environment", "message"),
    [
        ({"KVMOPS_LAB_NAME": "a/b"}, "KVMOPS_LAB_NAME: 'a/b' is invalid. Use up to 20 letters and digits"),
        ({"KVMOPS_LAB_NAME": "x" * 21}, "Use up to 20 letters and digits"),
        ({"KVMOPS_LAB_CACHE": "relative"}, "Use an absolute path"),
        ({"KVMOPS_LAB_CACHE": "/a:b"}, "Use an absolute path"),
    ],
)
def test_invalid_settings(environment: dict[str, str], message: str) -> None:
    with pytest.raises(LabError, match=message):
        Lab.from_environment(environment)


def test_etc_hosts_and_ssh_have_the_same_addresses(lab: Lab) -> None:
    addresses = {name: line.split()[0] for line in lab.etc_hosts().splitlines() for name in line.split()[1:]}
    assert {name: addresses[name] for name in keys.addresses(lab)} == keys.addresses(lab)
    assert addresses["h3.lab"] == "10.77.0.13"
    assert addresses["h3-storage"] == "10.78.0.13"


def test_ssh_config(lab: Lab) -> None:
    config = keys.config(lab)
    assert "Host h1 h1.lab 10.77.0.11\n    HostName 10.77.0.11\n" in config
    assert "ProxyCommand nsenter --net=/run/netns/kvmops-ctl nc %h %p" in config
    assert "StrictHostKeyChecking yes" in config


def test_network_commands_of_a_host(lab: Lab) -> None:
    assert network.link_commands(lab.host("h1")) == [
        "link add mgmt1 type veth peer name eth0 netns kvmops-h1",
        "link add stor1 type veth peer name eth1 netns kvmops-h1",
        "link set mgmt1 master br-mgmt up",
        "link set stor1 master br-stor up",
    ]
    assert "address add 10.78.0.11/24 dev eth1" in network.address_commands(lab.host("h1"))


@pytest.mark.parametrize(
    ("mounts", "hierarchies"),
    [
        pytest.param("cgroup2 /sys/fs/cgroup cgroup2 rw,nosuid 0 0\n", ["/sys/fs/cgroup"], id="only cgroup2"),
        pytest.param(
            "cgroup /sys/fs/cgroup/cpu cgroup rw,cpu 0 0\ncgroup /sys/fs/cgroup/systemd cgroup "
            "rw,xattr,name=systemd 0 0\ncgroup2 /sys/fs/cgroup/unified cgroup2 rw 0 0\n",
            ["/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd"],
            id="both, cgroup2 first",
        ),
        pytest.param("proc /proc proc rw 0 0\n", [], id="none"),
    ],
)
def test_cgroup_hierarchies(mounts: str, hierarchies: list[str]) -> None:
    assert [str(path) for path in cgroups.hierarchies(mounts)] == hierarchies


@pytest.mark.parametrize(
    ("count", "command"),
    [
        (1, "volume create shared h1-storage:/var/lib/brick/shared force"),
        (
            3,
            (
                "volume create shared replica 3 h1-storage:/var/lib/brick/shared h2-storage:/var/lib/brick/shared "
                "h3-storage:/var/lib/brick/shared force"
            ),
        ),
    ],
)
def test_shared_volume(lab: Lab, count: int, command: str) -> None:
    assert " ".join(gluster.creation(lab.hosts(count))) == command


@pytest.mark.parametrize(("count", "without_majority"), [(1, True), (2, True), (3, False)])
def test_quorum_of_the_volume(lab: Lab, count: int, without_majority: bool) -> None:
    options = gluster.options(lab.hosts(count), "64055", "108")
    assert ("cluster.server-quorum-type" in options) is without_majority
    assert (options["network.ping-timeout"], options["storage.owner-uid"]) == ("5", "64055")


def test_members_of_the_pool() -> None:
    rows = [
        "UUID\tHostname\tState",
        "a1\th2-storage\tConnected ",
        "b2\th3-storage\tDisconnected ",
        "c3\tlocalhost\tConnected ",
    ]
    listing = "\n".join(rows)
    assert gluster.connected(listing) == 2


def test_bmc(lab: Lab) -> None:
    config = bmc.simulator_config(lab.host("h2"), Path("/run/x/chassis"), "secret")
    assert "addr 10.77.0.1 6232\n" in config
    assert 'user 2 true "admin" "secret" admin 10 none md2 md5 straight' in config
    assert 'chassis_control "/run/x/chassis"' in config


def test_nspawn_devices_and_namespace(lab: Lab) -> None:
    argv = supervisor.nspawn(lab.host("h1"), ["/dev/fuse", "/var/lib/x/kvm:/dev/kvm"])
    assert "--network-namespace-path=/run/netns/kvmops-h1" in argv
    assert [option for option in argv if "--bind" in option] == ["--bind=/dev/fuse", "--bind=/var/lib/x/kvm:/dev/kvm"]


def test_hosts_have_no_kvm_if_no_guest_boots_with_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    node = tmp_path / "dev" / "kvm"  # created before the machine was rebooted
    node.parent.mkdir()
    node.touch()
    monkeypatch.setattr(kvm, "boots", lambda *_arguments: False)
    lab = Lab("kvmops", tmp_path, tmp_path, tmp_path)
    kvm.ensure(lab, print)
    assert not [device for device in supervisor.device_nodes(lab.host("h1")) if device.endswith("/dev/kvm")]


@pytest.mark.parametrize(
    ("script", "seconds", "expected"),
    [
        ("echo SYSLINUX; echo TINY-READY tiny; exec sleep 600", 600, True),
        ("echo SYSLINUX; echo KVM internal error. Suberror: 1 >&2; exec sleep 600", 600, False),
        ("echo SYSLINUX; exec sleep 600", 0, False),
        ("exit 1", 600, False),
    ],
)
def test_kvm_works_only_if_linux_boots(lab, monkeypatch, script, seconds, expected):
    monkeypatch.setattr(kvm.guests, "ensure", lambda *_arguments: None)
    monkeypatch.setattr(kvm, "QEMU", ("sh", "-c", script))
    monkeypatch.setattr(kvm, "SECONDS", seconds)
    assert kvm.boots(lab, print) == expected


@pytest.mark.parametrize("arguments", [[], ["fly"], ["up", "-n", "many"], ["build", "nothing"], ["kill"]])
def test_invalid_arguments(arguments: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit) as caught:
        cli.main(arguments)
    assert caught.value.code == 2
    assert "usage: lab" in capsys.readouterr().err


def test_error_without_root(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setattr("os.geteuid", lambda: 1000)
    assert cli.main(["up"]) == 1
    assert "only root can reach" in capsys.readouterr().err


def test_error_message(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setattr("os.geteuid", lambda: 0)
    monkeypatch.setenv("KVMOPS_LAB_NAME", "no/name")
    assert cli.main(["status"]) == 1
    assert capsys.readouterr().err == ("lab: KVMOPS_LAB_NAME: 'no/name' is invalid. Use up to 20 letters and digits.\n")
