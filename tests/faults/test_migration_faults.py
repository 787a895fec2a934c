# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Failures of hosts, networks, and daemons during a migration.

The VM is never lost, never runs twice, and keeps its data. The next run completes the migration.
"""

from __future__ import annotations

import base64
import random
import re
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from threading import Thread
from typing import Any

import libvirt
import pytest

from tests.harness.cases import marked
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import DIRTY, assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import ROOT, Modules

HOSTS = ("h1", "h2")
NAME = "t-migration-faults"
LOCAL, SHARED = f"/var/lib/libvirt/{NAME}", f"/srv/shared/{NAME}"
VM_XML = """
<domain type='qemu'>
  <name>{name}</name>
  <memory unit='MiB'>{memory}</memory>
  <os><type machine='q35'>hvm</type></os>
  <devices>
    <disk type='file' device='disk'>
      <driver name='qemu' type='raw'/>
      <source file='{folder}/disk.raw'/>
      <target dev='vda' bus='virtio'/>
    </disk>
  </devices>
</domain>"""
# The copy of the disk takes 4 s.
DISK_MIB, LIMIT, SECONDS = 16, "4MiB", 6.0
RESUME = "It stays on this host, and is paused. Resume it, and run the task again."


def control(lab: Lab, *arguments: str) -> None:
    """Run a command of the lab program. It changes connections to the host, so they are closed first."""
    lab.disconnect(arguments[1])
    subprocess.run([str(ROOT / "tests/lab/lab"), *arguments], check=True, stdin=subprocess.DEVNULL, capture_output=True)


def restart_libvirt(lab: Lab, host: str) -> None:
    lab.disconnect(host)
    lab.exec(host, "systemctl", "restart", "libvirtd")


def cut_power(lab: Lab, host: str) -> None:
    control(lab, "kill", host)
    control(lab, "start", host)


def cut_network(lab: Lab, host: str) -> None:
    control(lab, "partition", host)
    time.sleep(5)
    control(lab, "heal", host)


def kill_guest(lab: Lab, host: str) -> None:
    lab.exec(host, "pkill", "-9", "-f", f"guest={NAME}", check=False)


# The index selects the source or the destination.
FAULTS: dict[str, tuple[Callable[[Lab, str], None], int]] = {
    "libvirt is restarted on the source": (restart_libvirt, 0),
    "libvirt is restarted on the destination": (restart_libvirt, 1),
    "the source loses power": (cut_power, 0),
    "the destination loses power": (cut_power, 1),
    "the destination loses its network": (cut_network, 1),
    "QEMU is killed on the destination": (kill_guest, 1),
}
ONE_OF_EACH_KIND = set(FAULTS) - {"libvirt is restarted on the destination", "the source loses power"}


@pytest.fixture
def folder(lab: Lab, run_module: Modules, request: pytest.FixtureRequest) -> Iterator[str]:
    """A pool on both hosts, and a disk with random data on the first one. Returns the directory, by default a local
    one.
    """
    folder = getattr(request, "param", LOCAL)
    for host in HOSTS:
        remove_all(lab.libvirt(host), NAME)
        lab.exec(host, "rm", "-rf", folder)
        assert_success(run_module(host, "kvm_pool", name=NAME, target=folder))
    lab.exec(HOSTS[0], "sh", "-c", f"head -c {DISK_MIB}M /dev/urandom > {folder}/disk.raw")
    yield folder
    for host in HOSTS:
        remove_all(lab.libvirt(host), NAME)
    for host in HOSTS:
        lab.exec(host, "rm", "-rf", folder)


def digest(lab: Lab, host: str, folder: str) -> str:
    """Return the checksum of the disk."""
    return lab.exec(host, "sha256sum", f"{folder}/disk.raw").split()[0]


def start(lab: Lab, folder: str, memory: int, flags: int = 0) -> Any:
    """Start the VM on the first host, and return its domain."""
    domain = lab.libvirt(HOSTS[0]).defineXML(VM_XML.format(name=NAME, memory=memory, folder=folder))
    domain.createWithFlags(flags)
    return domain


# After the switch to post-copy, the process on the source only sends memory.
SENDING = (
    [libvirt.VIR_DOMAIN_PAUSED, libvirt.VIR_DOMAIN_PAUSED_POSTCOPY],
    [libvirt.VIR_DOMAIN_PAUSED, libvirt.VIR_DOMAIN_PAUSED_POSTCOPY_FAILED],
)


def locations(lab: Lab) -> dict[str, bool]:
    """Return the hosts on which the VM is defined, and whether it runs there."""
    found = {host: [domain for domain in lab.libvirt(host).listAllDomains() if domain.name() == NAME] for host in HOSTS}
    return {
        host: bool(domains[0].isActive()) and domains[0].state() not in SENDING
        for host, domains in found.items()
        if domains
    }


@contextmanager
def migration(run_module: Modules, results: list[dict[str, Any]], **options: Any) -> Iterator[None]:
    """Run kvm_migrate during the block, and append its result, or the error if its host was lost."""

    def migrate() -> None:
        try:
            results.append(run_module(HOSTS[0], "kvm_migrate", **options))
        except AssertionError as error:
            results.append({"connection": str(error)})

    run = Thread(target=migrate)
    run.start()
    yield
    run.join(timeout=180)
    assert not run.is_alive()


def check_location(lab: Lab, moment: str) -> None:
    """Check that the VM exists, and does not run on both hosts."""
    found = locations(lab)
    assert found, f"the VM is lost {moment}"
    assert list(found.values()).count(True) <= 1, f"the VM runs twice {moment}"


def check_completed(lab: Lab, run_module: Modules, options: dict[str, Any], folder: str, data: str) -> None:
    """Check that the VM is complete on the destination, and that another run changes nothing."""
    assert list(locations(lab)) == [HOSTS[1]]
    assert digest(lab, HOSTS[1], folder) == data
    assert folder == SHARED or lab.files(HOSTS[0], folder) == []
    assert not assert_success(run_module(HOSTS[0], "kvm_migrate", **options))["changed"]


@pytest.mark.parametrize("fault", marked(FAULTS, pytest.mark.quick, *ONE_OF_EACH_KIND))
def test_fault_during_migration(lab: Lab, run_module: Modules, folder: str, fault: str) -> None:
    inject, index = FAULTS[fault]
    start(lab, folder, 32, libvirt.VIR_DOMAIN_START_PAUSED)
    data = digest(lab, HOSTS[0], folder)
    options: dict[str, Any] = {"name": NAME, "destination": HOSTS[1], "encryption": "none", "bandwidth": LIMIT}
    results: list[dict[str, Any]] = []
    delay = random.uniform(0.5, SECONDS)
    with migration(run_module, results, **options):
        time.sleep(delay)
        inject(lab, HOSTS[index])
    run_module.disconnect(HOSTS[index])
    check_location(lab, f"after {delay:.1f} s: {results}")
    result = run_module(HOSTS[0], "kvm_migrate", **options)
    # This depends on the moment of the fault.
    if RESUME in result.get("msg", ""):
        lab.libvirt(HOSTS[0]).lookupByName(NAME).resume()
        result = run_module(HOSTS[0], "kvm_migrate", **options)
    assert_success(result)
    check_completed(lab, run_module, options, folder, data)


def test_paused_vm_whose_memory_was_already_sent(lab: Lab, run_module: Modules, folder: str) -> None:
    """A dump leaves QEMU in the same state as a failure at the very end of a migration."""
    domain = start(lab, folder, 32, libvirt.VIR_DOMAIN_START_PAUSED)
    data = digest(lab, HOSTS[0], folder)
    domain.coreDump(f"{folder}/dump")
    lab.exec(HOSTS[0], "rm", f"{folder}/dump")
    options: dict[str, Any] = {"name": NAME, "destination": HOSTS[1], "encryption": "none"}
    assert "resume the VM first" in run_module(HOSTS[0], "kvm_migrate", **options)["msg"]
    domain.resume()
    assert_success(run_module(HOSTS[0], "kvm_migrate", **options))
    check_completed(lab, run_module, options, folder, data)


def reset_connection(lab: Lab, host: str) -> None:
    """Reset the connection that transfers the memory, on both hosts."""
    lab.exec(host, "ss", "-K", "sport = :49152")


def reset_connection_without_run(lab: Lab, host: str) -> None:
    """Kill the run on the source first, so that only another one can resume the migration."""
    lab.exec(HOSTS[0], "pkill", "-9", "-f", "module_server.py")
    reset_connection(lab, host)


# With the encryption, and a part of the warning or of the error of the run.
POST_COPY_FAULTS: dict[str, tuple[Callable[[Lab, str], None], int, str, str]] = {
    "the connection is reset": (reset_connection, 1, "none", ""),
    "the encrypted connection is reset": (reset_connection, 1, "tls", ""),
    "the run is killed, and the encrypted connection is reset": (reset_connection_without_run, 1, "tls", "kvm_migrate"),
    "QEMU is killed on the destination": (kill_guest, 1, "none", "the content of the memory is lost"),
    "QEMU is killed on the source": (kill_guest, 0, "none", "restart libvirtd"),
}
POST_COPY_CASES = [(fault, folder) for folder in (LOCAL, SHARED) for fault in POST_COPY_FAULTS]


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Test one fault during post-copy per seed, and the one after which libvirt 9.0 keeps its job.

    `make soak` uses the other seeds.
    """
    if "post_copy_fault" in metafunc.fixturenames:
        case = POST_COPY_CASES[metafunc.config.getoption("fault_seed", 0) % len(POST_COPY_CASES)]
        cases = dict.fromkeys([case, ("QEMU is killed on the source", LOCAL)])
        metafunc.parametrize(("post_copy_fault", "folder"), list(cases), indirect=["folder"])


@pytest.fixture
def slow_network(lab: Lab) -> Iterator[None]:
    """A network in which post-copy takes long enough for a fault."""
    limit = ["root", "tbf", "rate", "24mbit", "burst", "32kb", "latency", "400ms"]
    lab.exec(HOSTS[0], "tc", "qdisc", "add", "dev", "eth0", *limit)
    yield
    restore_speed(lab)


def restore_speed(lab: Lab) -> None:
    """Remove the limit of the network, if it still exists."""
    lab.exec(HOSTS[0], "tc", "qdisc", "del", "dev", "eth0", "root", check=False)


# OpenSSL creates an authority, and a certificate for both hosts.
CERTIFICATES = f"""
cd $(mktemp -d)
new="openssl req -x509 -newkey ed25519 -nodes -subj /CN={NAME}"
$new -keyout ca-key.pem -out ca-cert.pem
$new -CA ca-cert.pem -CAkey ca-key.pem -keyout server-key.pem -out server-cert.pem \\
    -addext basicConstraints=critical,CA:FALSE -addext subjectAltName={",".join(f"DNS:{host}.lab" for host in HOSTS)}
cp server-key.pem client-key.pem
cp server-cert.pem client-cert.pem
chmod 644 *.pem
tar -c *.pem | base64
rm -r "$PWD"
"""


@pytest.fixture
def certificates(lab: Lab) -> Iterator[None]:
    """Certificates of both hosts for migrations with TLS."""
    archive = lab.exec(HOSTS[0], "sh", "-ec", CERTIFICATES)
    for host in HOSTS:
        lab.exec(host, "sh", "-ec", "mkdir -p /etc/pki/qemu; base64 -d | tar -x -C /etc/pki/qemu", stdin=archive)
    yield
    for host in HOSTS:
        lab.exec(host, "rm", "-r", "/etc/pki/qemu")


def wait_for_post_copy(lab: Lab, domain: Any, results: list[dict[str, Any]]) -> None:
    """Switch a migration to post-copy as soon as it transfers memory, and wait until the guest runs on the destination.

    If the connection is lost before, QEMU ends on the destination.
    """
    while domain.state() not in SENDING:
        assert not results, results
        with suppress(libvirt.libvirtError):
            domain.migrateStartPostCopy()
        time.sleep(0.2)
    while lab.domain(HOSTS[1], NAME).state() != [libvirt.VIR_DOMAIN_RUNNING, libvirt.VIR_DOMAIN_RUNNING_POSTCOPY]:
        assert not results, results
        time.sleep(0.1)


def daemon_of(lab: Lab, host: str) -> str:
    lab.libvirt(host)
    return lab.exec(host, "systemctl", "show", "libvirtd", "--value", "--property=MainPID")


def reconnect(lab: Lab, error: str) -> None:
    """Resume post-copy with the commands in an error."""
    list_ports, resume = re.findall("`(.*?)`", error)
    (port,) = re.findall(r":(49[12]\d\d) ", lab.exec(HOSTS[1], "sh", "-c", list_ports))
    lab.exec(HOSTS[0], "sh", "-c", resume.replace("PORT", port))


@pytest.mark.usefixtures("post_copy_allowed", "slow_network", "certificates")
@pytest.mark.debian12
def test_fault_during_post_copy(lab: Lab, run_module: Modules, folder: str, post_copy_fault: str) -> None:
    """The VM continues with its memory if both processes exist. Otherwise, it is restarted from disk."""
    inject, index, encryption, message = POST_COPY_FAULTS[post_copy_fault]
    sector = base64.b64encode(Path(DIRTY).read_bytes()).decode()
    lab.exec(HOSTS[0], "sh", "-c", f"echo {sector} | base64 -d | dd of={folder}/disk.raw conv=notrunc")
    data, domain = digest(lab, HOSTS[0], folder), start(lab, folder, 160)
    # The BIOS needs less processor time than this.
    while domain.info()[4] < 4e9:
        time.sleep(0.2)
    options: dict[str, Any] = {"name": NAME, "destination": HOSTS[1], "encryption": encryption, "post_copy": True}
    daemon = daemon_of(lab, HOSTS[1])
    results: list[dict[str, Any]] = []
    with migration(run_module, results, **options):
        wait_for_post_copy(lab, domain, results)
        inject(lab, HOSTS[index])
        restore_speed(lab)
    check_location(lab, str(results))
    (result,) = results
    if inject is not kill_guest and 11_002_000 <= lab.libvirt(HOSTS[1]).getLibVersion() < 11_004_000:
        result, message = run_module(HOSTS[0], "kvm_migrate", **options), "cannot resume the migration"
        assert daemon_of(lab, HOSTS[1]) == daemon
        reconnect(lab, result["msg"])
    returned = " ".join([result.get("msg", ""), result.get("connection", ""), *result.get("warnings", [])]).strip()
    assert message in returned if message else not returned, result
    if "restart libvirtd" in returned:
        restart_libvirt(lab, HOSTS[0])
    if result.get("failed", True):
        assert_success(run_module(HOSTS[0], "kvm_migrate", **options))
    assert lab.domain(HOSTS[1], NAME).state()[0] == libvirt.VIR_DOMAIN_RUNNING
    check_completed(lab, run_module, options, folder, data)
