# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in docs/power-saving.md, with the simulated BMCs of the lab, and without Pacemaker.

The hosts of the lab share the memory of one machine, so `reserved_memory` leaves 1 GiB of it to the VMs of each.
"""

from __future__ import annotations

import json
import shlex

import pytest
import yaml

from kvmlab import hosts as lab_hosts
from tests.ha.support import SETTINGS, eventually, fence_device
from tests.integration.playbooks.running import play
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import run_lab
from tests.onboarding.support import examples
from tools.pages import commands

PREFIX = "pwr-"
RECORD, HOOK = "/var/lib/kvmops-datacenter/hosts-off.json", "/etc/libvirt/hooks/qemu.d/kvmops-maintenance"
PROOF, AGENT = "/var/lib/kvmops-datacenter/switched-on.json", "/usr/sbin/fence_ipmilan"
TRIAL = "Switch the host on, as a trial"
BLANK = {"memory": "640MiB", "disks": [], "nics": [], "state": "running"}
CHECK, BALANCE, START = commands("power-saving.md", "ansible-playbook -i INVENTORY kvmops.datacenter.")
(EXAMPLE,) = map(yaml.safe_load, examples("power-saving.md"))


def is_on(host):
    return lab_hosts.is_on(SETTINGS.host(host))


def vms(*names, **options):
    return [{**BLANK, "name": PREFIX + name, **options} for name in names]


def ports(**others):
    """Return the variable with which some hosts have the BMC of another one."""
    numbers = {host: SETTINGS.host(others.get(host, host)).bmc_port for host in ("h1", "h2", "h3")}
    return {"bmc_port": f"{{{{ {numbers}[inventory_hostname] }}}}"}


def without_ssh(host):
    return {"ansible_port": f"{{{{ 1 if inventory_hostname == '{host}' else 22 }}}}"}


def text_of(run):
    """Return the notes, the summary, and the errors."""
    messages = [line["result"].get("msg", "") for line in run.lines if line["status"] != "sum"]
    return "\n".join(text for found in messages for text in (found if isinstance(found, list) else [found]))


class Site:
    """The lab, in which h1 and h2 have a VM each that is too large to move."""

    def __init__(self, lab, run_module):
        self.lab, self.run_module = lab, run_module
        total, device = lab.libvirt("h1").getMemoryStats(-1)["total"], fence_device("h1")
        self.password = device["secrets"]["password"]
        self.policy = {**EXAMPLE["kvm_policy"], "reserved_memory": f"{total - 2**20}KiB"}
        self.variables = {
            **EXAMPLE,
            **ports(),
            "bmc_address": device["options"]["ip"],
            "bmc_password": self.password,
            "kvm_policy": self.policy,
            "kvm_balance_period": 0,
            "kvm_balance_min_free": "0%",
            "kvm_migration_options": {"encryption": "none"},
            "kvm_vm_defaults": {},
            "kvm_vms": [],
        }

    def create(self, host, name, **options):
        assert_success(self.run_module(host, "kvm_fleet", vms=vms(name, **options)))

    def run(self, command, code=0, **variables):
        playbook, *options = shlex.split(command)
        run = play(playbook, {**self.variables, **variables}, *options)
        assert run.code == code, run.output
        assert self.password not in run.output + json.dumps(run.lines)
        return run

    def switch_off(self):
        """Leave h3 as the playbook balance does, but faster."""
        offer = assert_success(self.run_module("h3", "_host_state", parts=["placement"]))["state"]["placement"]
        assert_success(self.run_module("h3", "_host_power", phase="close", name="h3"))
        record = {"h3": {"automatic": True, "offer": offer}}
        for host in self.lab.hosts:
            assert_success(self.run_module(host, "_host_power", phase="record", name=host, record=record))
        run_lab("stop", "h3")

    def recorded(self, host):
        return list(json.loads(self.lab.exec(host, "cat", RECORD))["hosts"])

    def is_closed(self, host):
        return bool(self.lab.exec(host, "sh", "-c", f"ls {HOOK}", check=False))

    def names(self, host):
        return self.lab.exec(host, "virsh", "list", "--name").split()

    def start_by_hand(self):
        for host in self.lab.hosts:
            if not is_on(host):
                run_lab("start", host)
            self.lab.disconnect(host)
            self.run_module.disconnect(host)

    def clean(self):
        self.start_by_hand()
        for host in self.lab.hosts:
            self.lab.exec(host, "sh", "-c", f"rm -f {RECORD} {HOOK} /var/lib/kvmops-datacenter/migrated/{PREFIX}*")
            remove_all(self.lab.libvirt(host), PREFIX)


@pytest.fixture
def site(lab, run_module):
    found = Site(lab, run_module)
    found.clean()
    found.create("h1", "one")
    found.create("h2", "two")
    yield found
    found.clean()


def changed(run):
    return sum(run.changed.values())


def test_host_is_emptied_switched_off_and_started(site):
    site.create("h3", "small", memory="64MiB")
    predicted = site.run(CHECK)
    assert "h3: switch off" in text_of(predicted)
    assert changed(predicted)
    assert (is_on("h3"), site.is_closed("h3"), site.names("h3")) == (True, False, [f"{PREFIX}small"])
    assert "h3: switch off" in text_of(site.run(f"{BALANCE} -vvv"))
    assert not is_on("h3")
    assert f"{PREFIX}small" in site.names("h1") + site.names("h2")
    assert site.recorded("h1") == site.recorded("h2") == ["h3"]
    assert not changed(site.run(BALANCE))
    report = site.run("report -vvv")
    assert "Switched off: h3" in text_of(report)
    assert "<h2> ESTABLISH" in report.output
    assert "<h3> ESTABLISH" not in report.output
    site.run("provision", kvm_vms=vms("new", memory="64MiB"))
    assert f"{PREFIX}new" in site.names("h1") + site.names("h2")
    refused = site.run("evacuate -e kvm_maintenance_host=h2", code=2)
    assert START in text_of(refused)
    assert "h3: switch on; return to service" in text_of(site.run(f"{START} --check"))
    assert not is_on("h3")
    assert "h3: switch on; return to service" in text_of(site.run(START))
    assert (site.is_closed("h3"), [site.recorded(host) for host in site.lab.hosts]) == (False, [[], [], []])
    assert not changed(site.run(START))


def test_first_shutdown_proves_that_the_host_can_be_started(site):
    """The simulator has no account without the right to switch, so a wrapper of the agent refuses that."""
    site.lab.exec("h3", "rm", "-f", PROOF)
    refusal = '[ -n "$1" ] || { t=$(cat); case $t in *action=on*) exit 1;; esac; }'
    wrapper = f'#!/bin/sh\n{refusal}\necho "$t" | {AGENT}.real "$@"'
    site.lab.exec("h1", "sh", "-ec", 'mv $0 $0.real; echo "$1" > $0; chmod +x $0', AGENT, wrapper)
    try:
        assert "h3: its fence_ipmilan does not work" in text_of(site.run(BALANCE, code=2))
    finally:
        site.lab.exec("h1", "mv", f"{AGENT}.real", AGENT)
    assert "fits on no host" in text_of(site.run("provision", code=2, kvm_vms=vms("three")))
    site.run(START)
    assert TRIAL in site.run(BALANCE).output
    assert not is_on("h3")


def test_host_comes_back_on_demand(site):
    site.run(BALANCE)
    assert f"{PREFIX}three: create on h3" in text_of(site.run("provision --check", kvm_vms=vms("three")))
    assert not is_on("h3")
    assert "may have missed changes" in text_of(site.run("provision", kvm_vms=vms("three")))
    assert site.names("h3") == [f"{PREFIX}three"]
    site.lab.exec("h3", "virsh", f"destroy {PREFIX}three; undefine {PREFIX}three")
    assert TRIAL not in site.run(BALANCE).output
    assert not is_on("h3")
    reserve = {**site.policy, "hosts_in_reserve": 1}
    site.run(BALANCE, kvm_policy=reserve)
    assert (is_on("h3"), site.is_closed("h3")) == (True, False)


def test_record_is_only_believed_with_the_bmc(site):
    site.switch_off()
    run = site.run("provision", code=4, kvm_vms=vms("new", memory="64MiB"), **ports(h3="h2"))
    assert "Skipped VMs that may be on h3" in text_of(run)
    # The record of h2 suffices if the first host is dead.
    report = text_of(site.run("report", code=4, **without_ssh("h1")))
    assert "Not read: h1.\nSwitched off: h3" in report
    site.start_by_hand()
    assert "h3 is on, but takes no VMs" in text_of(site.run("report"))
    assert site.recorded("h1") == ["h3"]
    assert "without --limit" in text_of(site.run("provision --limit h3", code=2))
    assert "h3: return to service" in text_of(site.run("provision"))
    assert (site.is_closed("h3"), site.recorded("h1")) == (False, [])


def test_host_that_does_not_come_back_counts_as_dead(site):
    site.switch_off()
    run = site.run("provision", code=2, kvm_vms=vms("three"), kvm_power_timeout=3, **without_ssh("h3"))
    assert "Skipped VMs that may be on h3" in text_of(run)
    site.run(START)
    assert (site.is_closed("h3"), site.recorded("h1")) == (False, [])


def test_swapped_bmcs_cut_no_power(site):
    run = site.run(BALANCE, code=2, kvm_power_timeout=10, **ports(h2="h3", h3="h2"))
    assert "may belong to another machine" in text_of(run)
    assert site.names("h2") == [f"{PREFIX}two"]
    eventually(lambda: not is_on("h3"))
    site.run(START)
    assert not site.is_closed("h3")


def test_reasons_to_stay_on(site):
    assert "h3 stays on: its BMC does not work from h1" in text_of(site.run(BALANCE, bmc_password="wrong-one"))
    assert "have the same device" in text_of(site.run(BALANCE, code=2, **ports(h3="h2")))
    command = "systemd-run --unit=pwr-qemu --collect qemu-system-x86_64 -S -m 16 -nodefaults -display none"
    site.lab.exec("h3", *command.split())
    try:
        assert "h3 stays on: The host has the QEMU process" in text_of(site.run(BALANCE))
    finally:
        site.lab.exec("h3", "systemctl", "stop", "pwr-qemu")
    assert (is_on("h3"), site.is_closed("h3")) == (True, False)


def test_last_checks_of_the_host(site):
    assert "Another run" in site.run_module("h3", "_host_power", phase="shut_down", name="h3")["msg"]
    assert_success(site.run_module("h3", "_host_power", phase="close", name="h3"))
    xml = f"<domain type='qemu'><name>{PREFIX}late</name><memory>16384</memory><os><type>hvm</type></os></domain>"
    site.lab.exec("h3", "virsh", "define", "/dev/stdin", stdin=xml)
    assert "power saving" in site.lab.exec("h3", "sh", "-c", f"virsh start {PREFIX}late 2>&1", check=False)
    assert f"the VM '{PREFIX}late'" in site.run_module("h3", "_host_power", phase="shut_down", name="h3")["msg"]
    # As after a run that was killed before the record.
    site.run("provision")
    assert not site.is_closed("h3")


@pytest.mark.oldest
def test_host_with_vms_is_started_with_them(site):
    site.create("h3", "three", memory="64MiB")
    site.run(START.replace("running", "stopped"), kvm_shutdown_timeout=1, kvm_force_shutdown=True)
    eventually(lambda: not is_on("h3"))
    # If the SSH connection is still open, become times out. For ansible-core 2.18, the host is then not unreachable.
    report = play("report", site.variables)
    assert report.code == (2 if "waiting for privilege escalation" in str(report.failures()) else 4), report.output
    assert "Not read: h3" in text_of(report)
    assert "h3: switch on" in text_of(site.run(f"{START} --check"))
    site.run(START)
    assert site.names("h3") == [f"{PREFIX}three"]


def test_evacuated_host_is_only_started_by_request(site):
    """It is the first host, which is read before a record is known."""
    remove_all(site.lab.libvirt("h1"), PREFIX)
    site.create("h3", "one")
    start = START.replace("h3", "h1")
    site.run("evacuate -e kvm_maintenance_host=h1")
    site.run(start.replace("running", "stopped"))
    eventually(lambda: not is_on("h1"))
    assert start in text_of(site.run("provision", code=2, kvm_vms=vms("three")))
    site.run(start)
    assert (site.is_closed("h1"), site.recorded("h2")) == (True, [])


def test_other_cluster_keeps_its_plan(site, tmp_path):
    groups = tmp_path / "groups.yml"
    groups.write_text(yaml.safe_dump({"a": {"hosts": {"h1": None}}, "b": {"hosts": {"h2": None, "h3": None}}}))
    site.policy["keep_quorum"] = False
    site.variables["kvm_cluster"] = "{{ 'a' if inventory_hostname == 'h1' else 'b' }}"
    site.run(f"{BALANCE} -i {groups}")
    assert not is_on("h3")
    lists = {"a": vms("small", memory="64MiB"), "b": vms("three")}
    site.run(f"provision -i {groups}", lists=lists, kvm_vms="{{ lists[kvm_cluster] }}")
    assert (f"{PREFIX}small" in site.names("h1"), site.names("h3")) == (True, [f"{PREFIX}three"])


def test_quotas_apply_before_and_after_a_host_is_woken(site):
    site.switch_off()
    site.variables["kvm_quotas"] = [{"project": "shop", "vms": 1}]
    small, large = vms("small", memory="64MiB", project="shop"), vms("three", project="shop")
    assert_success(site.run_module("h1", "kvm_fleet", vms=small))
    assert "h3: switch on" in text_of(site.run("provision --check", kvm_vms=small + large))
    assert "No VM was changed" in text_of(site.run("provision", code=2, kvm_vms=small + large))
    assert site.names("h3") == []
