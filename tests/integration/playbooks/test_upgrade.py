# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook upgrade with apt, without high availability and reboots. tests/ha/test_upgrade.py has those."""

from __future__ import annotations

import pytest
import yaml

from tests.integration.playbooks.running import INVENTORY, play, run_playbook
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.updates import FAIL, HOOK, PREFIX, RECORD, WANTS_REBOOT, update_source

# Other tests keep objects on the first host.
HOSTS = FIRST, SECOND = "h2", "h3"
VM, QEMU = f"{PREFIX}-vm", "qemu-system-x86"
VARIABLES = {"kvm_upgrade_packages": f"{PREFIX}*", "kvm_migration_options": {"encryption": "none"}}


def upgrade(*options, hosts=HOSTS, code=0, **variables):
    run = play("upgrade", {**VARIABLES, **variables}, f"--limit={','.join(hosts)}", *options)
    assert run.code == code, run.output
    return run


def text(run):
    return " ".join(run.output.split())


@pytest.fixture
def updates(lab):
    with update_source(lab, HOSTS) as source:
        source.publish("2")
        yield source


@pytest.fixture
def vm(lab, run_module):
    """A VM without a guest on the first host."""
    assert_success(run_module(FIRST, "kvm_vm", name=VM, memory="32MiB", disks=[], nics=[], state="paused"))
    yield
    for host in lab.hosts:
        remove_all(lab.libvirt(host), PREFIX)
        lab.exec(host, "rm", "-f", f"/var/lib/kvmops-datacenter/migrated/{VM}")


def place(lab):
    return [host for host in HOSTS if VM in lab.exec(host, "virsh", "list", "--name").split()]


def test_files_and_packages_of_the_administrator_stay(updates):
    held, needed, greedy = (f"{PREFIX}-{name}" for name in ("held", "needed", "greedy"))
    for name in (held, needed, greedy):
        updates.publish("1", name)
    updates.install(held, needed, greedy)
    updates.publish("2", held)
    updates.publish("2", greedy, f"Conflicts: {needed}\n")
    for host in HOSTS:
        updates.shell(host, f"apt-mark hold {held}; apt-mark auto {PREFIX}; echo mine >/etc/{PREFIX}.conf")
    variables = {"kvm_maintenance_host": SECOND}
    assert play("evacuate", variables, f"--limit={SECOND}").code == 0
    updates.shell(FIRST, f"touch {WANTS_REBOOT}")

    output = text(upgrade(kvm_upgrade_reboot="never"))
    assert [updates.versions(name) for name in (PREFIX, held, needed, greedy)] == [["2", "2"], *[["1", "1"]] * 3]
    assert updates.shell(FIRST, f"cat /etc/{PREFIX}.conf; apt-mark showauto {PREFIX}").split() == ["mine", PREFIX]
    assert f"would remove packages: {greedy}, {held}" in output
    assert f"{FIRST}: needs a reboot (/run/reboot-required)" in output
    assert "h1: not updated: it is not part of this run" in output
    assert [updates.has(host, HOOK) for host in HOSTS] == [False, True]
    assert set(upgrade(kvm_upgrade_reboot="never").changed.values()) == {0}


@pytest.mark.usefixtures("vm")
def test_failures_stop_the_run_until_they_are_corrected(updates, lab):
    updates.shell(FIRST, f"touch {FAIL}")
    (message,) = upgrade(code=2).failures()
    assert message.startswith("The update has failed: apt-get failed with code 100")
    assert "stays in maintenance" in message
    assert (updates.versions(), place(lab)) == (["half-configured 2", "1"], [SECOND])

    updates.shell(FIRST, f"rm {FAIL}; systemctl stop libvirtd.service 'libvirtd*.socket'")
    try:
        (message,) = upgrade(code=2, kvm_upgrade_timeout=1).failures()
    finally:
        updates.shell(FIRST, "systemctl start libvirtd.service")
        lab.disconnect(FIRST)
    assert message.startswith("The verification has failed: The hypervisor 'qemu:///system' is unreachable")
    assert updates.versions() == ["2", "1"]
    (message,) = upgrade(code=2, kvm_upgrade_verify_command="echo sick; false", kvm_upgrade_timeout=1).failures()
    assert message.startswith("The verification has failed: The verify command ended with code 1: sick.")
    assert (updates.versions(), [updates.has(host, HOOK) for host in HOSTS]) == (["2", "1"], [True, False])

    updates.install(PREFIX, hosts=[SECOND])
    upgrade()
    assert (place(lab), updates.has(FIRST, HOOK), updates.has(FIRST, RECORD)) == ([FIRST], False, False)


def test_verify_command_guards_the_reboot(updates):
    failing = {"kvm_upgrade_verify_command": "echo degraded; false", "kvm_upgrade_timeout": 1}
    run = upgrade(hosts=[SECOND], code=2, kvm_upgrade_reboot="always", **failing)
    (message,) = run.failures()
    assert message.startswith("The check before the reboot has failed: The verify command ended with code 1: degraded.")
    assert "Reboot the host" not in run.output
    upgrade(hosts=[SECOND], kvm_upgrade_reboot="never")
    assert not updates.has(SECOND, HOOK)


@pytest.mark.usefixtures("vm")
def test_vm_that_cannot_leave(updates, lab):
    """Its network exists only on the last host, so the first host would be updated before the problem is found."""
    network = lab.libvirt(SECOND).networkDefineXML(f"<network><name>{PREFIX}</name></network>")
    network.create()
    nic = f"<interface type='network'><source network='{network.name()}'/></interface>"
    lab.libvirt(SECOND).defineXML(
        f"<domain type='qemu'><name>{PREFIX}-bound</name><memory>32768</memory><os><type>hvm</type></os>"
        f"<devices>{nic}</devices></domain>"
    ).createWithFlags(1)
    run = upgrade(code=2)
    assert "These VMs cannot be migrated" in text(run)
    assert (set(run.changed.values()), updates.versions()) == ({0}, ["1", "1"])

    version = updates.republish(QEMU)
    output = text(upgrade(kvm_maintenance_strategy="leave", kvm_upgrade_packages=QEMU))
    assert (updates.versions(QEMU), updates.versions(), place(lab)) == ([version] * 2, ["1", "1"], [FIRST])
    assert f"{PREFIX}-bound: still runs an old QEMU on {SECOND}" in output
    assert f"{VM}: still runs" not in output


@pytest.mark.usefixtures("vm")
def test_clusters_are_checked_before_any_is_updated(updates, lab, tmp_path):
    """The first cluster has a dead host. The second one has a single host, whose VM must be shut down."""
    dead = {"ansible_ssh_common_args": "-o ProxyCommand=false"}
    members = {"a": {SECOND: {}, "dead": dead}, "b": {FIRST: {}}}
    groups = {name: {"hosts": hosts, "vars": {"kvm_cluster": name}} for name, hosts in members.items()}
    connection = yaml.safe_load(INVENTORY.read_text())["kvm_hosts"]["vars"]
    inventory = tmp_path / "hosts.yml"
    inventory.write_text(yaml.safe_dump({"kvm_hosts": {"children": groups, "vars": connection}}))
    run = run_playbook("kvmops.datacenter.upgrade", VARIABLES, inventory=inventory)
    assert "No other host is available" in text(run)
    assert updates.versions() == ["1", "1"]

    strategy = {"kvm_maintenance_strategy": "shut_down", "kvm_force_shutdown": True, "kvm_shutdown_timeout": 1}
    run = run_playbook("kvmops.datacenter.upgrade", {**VARIABLES, **strategy}, inventory=inventory)
    assert (run.failures(), updates.versions(), place(lab)) == ([], ["2", "2"], [FIRST]), run.output
    assert "dead: not updated: it did not answer" in text(run)
    assert [updates.has(host, HOOK) for host in HOSTS] == [False, False]


def test_wrong_names_and_sources(updates):
    output = text(upgrade(code=2, kvm_only_hosts="h2,h33", kvm_upgrade_packages="qeum*"))
    assert "no host matches 'h33'" in output
    assert "no installed package matches 'qeum*'" in output
    (updates.folder / "Packages").unlink()
    assert f"{FIRST}, {SECOND}: apt-get failed with code 100" in text(upgrade(code=2))
