# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""docs/adopt.md and docs/hooks.md, on two hosts that were set up by hand. The tests build on each other."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.integration.modules.test_vm_adoption import FOREIGN
from tests.integration.support.fixtures import TINY
from tests.integration.support.guests import run_in_guest
from tests.integration.support.lab import Lab, run_lab
from tests.integration.support.vms import Vm
from tests.onboarding import programs
from tests.onboarding.support import LAB_VARIABLES, Cluster, bare_lab, commands, examples, shell

ADOPT, SITE, ONBOARD, PREVIEW = commands("adopt.md")
INSTALL_HOOKS, READ_JOURNAL = commands("hooks.md")
HOSTS = ("h1", "h2")
IMAGES = "/var/lib/libvirt/images"
LIBVIRT = """apt-get update; DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends \
libvirt-daemon-system libvirt-clients qemu-system-x86 qemu-utils dnsmasq-base python3-libvirt python3-lxml xorriso"""
VIRT_INSTALL = f"""virsh net-start default; virsh net-autostart default
virt-install --name web01 --memory 128 --import --disk {IMAGES}/tiny.qcow2 --osinfo debian11 --noautoconsole \
    --graphics vnc,password=secret12 --autostart
virt-install --name 007 --memory 64 --vcpus 2 --import --disk size=0.01 --disk size=0.01,bus=scsi,cache=none \
    --osinfo debian11 --network network=default --network network=default,model=e1000e --noautoconsole --noreboot"""
BY_HAND = f"""qemu-img create -f qcow2 {IMAGES}/no-own.qcow2 10M
virsh pool-define-as 1.10 dir --target /srv/stopped
virsh pool-define-as data dir --target /srv/data; virsh pool-start --build data
echo "<network><name>on</name><ip address='10.99.0.1' prefix='24'><dhcp><range start='10.99.0.9' end='10.99.0.99'/>
    <host mac='52:54:00:12:34:56' ip='10.99.0.5'/></dhcp></ip></network>" | virsh net-define /dev/stdin
virsh net-start on"""
SMALL = "<domain type='qemu'><name>{}</name><memory unit='MiB'>32</memory><os><type>hvm</type></os></domain>"
BRACES = "{{ 6 * 7 }}"


def changes(output: str) -> list[int]:
    return [int(number) for number in re.findall(r"changed=(\d+)", output)]


def files(project: Cluster) -> dict[str, str]:
    return {file.name: file.read_text() for file in (project.directory / "adopted").glob("*")}


def vms(project: Cluster, host: str) -> dict[str, Any]:
    inventory = yaml.load(files(project)[f"{host}.yml"], yaml.BaseLoader)
    return {vm["name"]: vm for vm in inventory["kvm_hosts"]["vars"][f"adopted_vms_{host}"]}


def state(lab: Lab) -> list[Any]:
    """Return the objects and the QEMU processes. libvirt forgets the permissions of a new pool at any restart."""
    dumps = [lab.dump(host) for host in HOSTS]
    for pools in (dump["pools"] for dump in dumps):
        for name, (xml, *rest) in pools.items():
            pools[name] = re.sub(rb"(?s)\s*<permissions>.*</permissions>", b"", xml), rest
    return [*dumps, *(shell(lab, host, "pgrep qemu-system") for host in HOSTS)]


@pytest.fixture(scope="module")
def project(tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    """h1 has VMs from virt-install. h2 has other networks and pools, VMs from XML, and one from kvm_vm."""
    lab = bare_lab(2)
    project = Cluster(tmp_path_factory.mktemp("home"), lab)
    project.inventory.write_text(examples("adopt.md")[0])
    project.poll_slowly()
    settings = {"libvirtd": {"host_uuid_source": "machine-id"}}
    project.set_variables(**LAB_VARIABLES, ansible_pipelining=True, kvm_libvirt_settings=settings)
    project.set_variables(kvm_allow_emulation=True, kvm_host_profile="minimal")
    project.run(commands("three-hosts.md")[0])
    for host in HOSTS:
        shell(lab, host, LIBVIRT)
    programs.install(lab, "h1", "virtinst")
    programs.copy(lab, "h1", Path(TINY).parent, ["tiny.qcow2"], IMAGES)
    shell(lab, "h1", VIRT_INSTALL)
    shell(lab, "h2", BY_HAND)
    connection = lab.libvirt("h2")
    connection.defineXML(FOREIGN.format(name="no", images=IMAGES))
    connection.defineXML(SMALL.format(BRACES))
    connection.createXML(SMALL.format("transient"))
    hardware = f"</os><features><acpi/></features><devices>{disk('a')}</devices>"
    connection.defineXML(SMALL.format("plugged").replace("</os>", hardware))
    shell(lab, "h2", "truncate --size=1M /srv/data/a /srv/data/b; virsh pool-refresh data; virsh start plugged")
    own = {"name": "own", "memory": "64MiB", "pool": "data", "disks": [{"size": "8MiB"}], "nics": [{"network": "on"}]}
    own |= {"fleet": "shop", "tags": ["db"], "cloud_init": {"runcmd": ["echo secret12"]}}
    project.run(f"ansible -i hosts.yml h2 -m kvmops.datacenter.kvm_vm -a '{json.dumps(own)}'")
    lab.domain("h2", "plugged").attachDevice(disk("b"))
    return project


def disk(letter: str) -> str:
    return f"<disk type='file'><source file='/srv/data/{letter}'/><target dev='vd{letter}' bus='virtio'/></disk>"


def test_site_changes_nothing(project: Cluster) -> None:
    before = state(project.lab)
    preview = project.run(PREVIEW)
    assert "+ - name: web01" in preview
    assert not (project.directory / "adopted").exists()
    # With callback_result_format=yaml, Ansible doubles the quotes.
    output = project.run(ADOPT).replace("''", "'")
    assert changes(output) == changes(preview)
    assert "VM 'plugged' is listed without its settings, because site would detach disk vdb" in output
    assert "VM 'transient' is left out" in output
    assert output.count("because") == 2
    assert set(vms(project, "h1")) == {"007", "web01"}
    assert set(vms(project, "h2")) == {"no", BRACES, "own", "plugged"}
    assert "secret12" not in f"{files(project)}{preview}{output}"
    assert len(files(project)["h1.yml"].partition("- name: web01")[2].splitlines()) <= 12
    assert changes(project.run(SITE)) == changes(project.run(ADOPT)) == [0, 0]
    assert state(project.lab) == before


def test_edits_are_applied_and_kept(project: Cluster) -> None:
    file = project.directory / "adopted/h2.yml"
    edited = file.read_text().replace("memory: 32MiB", "memory: 48MiB")
    file.write_text(edited)
    assert changes(project.run(SITE)) == [0, 1]
    assert project.lab.domain("h2", BRACES).maxMemory() == 48 * 1024
    assert "h2.yml was edited, and is kept" in project.run(ADOPT, 2)
    assert file.read_text() == edited
    file.write_text(f"{edited}# mine\n")
    project.run(f"{ADOPT} -e kvm_adopt_overwrite=true")
    assert "# mine" not in file.read_text()
    assert [name[-1] for name, text in files(project).items() if "# mine" in text] == ["~"]


@pytest.fixture
def _pinged(project: Cluster) -> Iterator[None]:
    """h1 pings its guest during the test. The guest gets a new lease afterwards, and reaches h2 through NAT."""
    lab = project.lab
    lease = "virsh domifaddr web01 | grep -o '192[0-9.]*'"
    address = shell(lab, "h1", f"for n in $(seq 300); do {lease} && break; sleep 1; done")
    shell(lab, "h1", f"ping -c 1 -w 300 {address}; systemd-run --unit=pings -p KillSignal=INT ping -i 0.5 {address}")
    yield
    log = shell(lab, "h1", "systemctl stop pings; journalctl --sync; journalctl --unit=pings --output=cat")
    numbers = [int(number) for number in re.findall(r"bytes from .* icmp_seq=(\d+)", log)]
    (sent,) = map(int, re.findall(r"(\d+) packets transmitted", log))
    assert sorted(numbers) == list(range(1, len(numbers) + 1))
    assert 10 < sent <= len(numbers) + 1
    run_in_guest(Vm(lab, None, "h1", "web01"), "udhcpc -n -q -s /bin/true -i eth0 && ping -c 1 10.77.0.12")


@pytest.mark.usefixtures("_pinged")
def test_onboarding_does_not_disturb_the_vms(project: Cluster) -> None:
    before = state(project.lab)
    daemon = shell(project.lab, "h1", "pgrep libvirtd")
    project.run(ONBOARD)
    assert shell(project.lab, "h1", "pgrep libvirtd") != daemon
    assert state(project.lab) == before
    assert changes(project.run(SITE)) == [0, 0]
    project.run(ADOPT)
    assert "kvm_manage_hosts" not in files(project)["h1.yml"]
    assert changes(project.run(SITE)) == [0, 0]


def test_hooks_of_the_manual(project: Cluster) -> None:
    lab = project.lab
    project.set_variables(**yaml.safe_load(examples("hooks.md")[0]))
    assert changes(project.run(INSTALL_HOOKS)) == [1, 1]
    shell(lab, "h1", "virsh start 007; virsh destroy 007; install -D /dev/null /etc/embargo/007; ! virsh start 007")
    assert shell(lab, "h1", "cat /var/log/vm-events.log").splitlines() == ["after_start 007", *["after_stop 007"] * 2]
    assert "007: before_start ended with status 1" in shell(lab, "h1", READ_JOURNAL)


def test_entry_follows_its_vm(project: Cluster) -> None:
    project.lab.libvirt("h1").defineXML(project.lab.domain_xml("h2", BRACES).replace("49152", "32768"))
    project.lab.domain("h2", BRACES).undefine()
    assert changes(project.run(f"{SITE} --tags vms")) == [1, 0]
    assert project.lab.domain("h1", BRACES).maxMemory() == 48 * 1024


def test_dead_host_keeps_its_file(project: Cluster) -> None:
    before = files(project)
    run_lab("kill", "h2")
    project.lab.libvirt("h1").defineXML(SMALL.format("new"))
    project.set_variables(ansible_ssh_args="-o ControlPath=none -o ConnectTimeout=5")
    assert "h2: not read, see above. Its earlier file is kept." in project.run(ADOPT, 4)
    assert set(vms(project, "h1")) == {"007", "new", "web01"}
    assert {**files(project), "h1.yml": ""} == {**before, "h1.yml": ""}
