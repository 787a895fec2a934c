# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook balance with real migrations and balloons.

The hosts of the lab share the memory of one machine, so `reserved_memory` leaves 1 GiB of it to the VMs of each.
"""

from __future__ import annotations

import shlex
from collections import Counter

import libvirt
import pytest
import yaml

from tests.integration.playbooks.running import play
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.guests import run_in_guest
from tests.integration.support.vms import Vm
from tools.pages import commands

PREFIX = "bal-"
POOL = f"{PREFIX}shared"
SECTOR = f"/var/lib/libvirt/{PREFIX}sector"
BLANK = {"memory": "128MiB", "disks": [], "nics": [], "state": "running"}
PLAIN = {"encryption": "none"}
CHECK, BALANCE, SOME = commands("balance.md", "ansible-playbook -i INVENTORY kvmops.datacenter.")


class Site:
    """The lab, with the variables of the playbook."""

    def __init__(self, lab, run_module):
        self.lab, self.run_module = lab, run_module
        total = lab.libvirt("h1").getMemoryStats(-1)["total"]
        self.policy = {"reserved_memory": f"{total - 2**20}KiB"}
        self.variables = {"kvm_balance_period": 0, "kvm_migration_options": PLAIN, "kvm_policy": self.policy}

    def create(self, host, *names, **options):
        vms = [{**BLANK, "name": PREFIX + name, **options} for name in names]
        assert_success(self.run_module(host, "kvm_fleet", vms=vms))

    def balance(self, *options, code=0, **variables):
        run = play("balance", {**self.variables, **variables}, *options)
        assert run.code == code, run.output
        return run

    def hosts(self):
        """Return the host of each running VM."""
        return {
            domain.name().removeprefix(PREFIX): host
            for host in self.lab.hosts
            for domain in self.lab.libvirt(host).listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE)
            if domain.name().startswith(PREFIX)
        }

    def clean(self):
        for host in self.lab.hosts:
            self.lab.exec(
                host, "sh", "-c", f"rm -f {SECTOR} /etc/bal-iso /var/lib/kvmops-datacenter/migrated/{PREFIX}*"
            )
            remove_all(self.lab.libvirt(host), PREFIX)


@pytest.fixture
def site(lab, run_module):
    found = Site(lab, run_module)
    found.clean()
    yield found
    found.clean()


def notes(run):
    return [text for line in run.lines if line.get("task", "").endswith("Notes") for text in line["result"]["msg"]]


def moves(run):
    return [text.partition(":")[0] for text in notes(run) if " moves from " in text and "No VM" not in text]


def changed(run):
    return sum(run.changed.values())


def arguments(command):
    return shlex.split(command)[1:]


def test_vm_without_a_balloon_driver_keeps_its_memory(site):
    site.create("h1", "a", memory="32MiB", memory_min="16MiB")
    assert not assert_success(site.run_module("h1", "_balloon", names=["bal-a"], min_free="100%"))["changed"]


def test_uneven_cluster_is_balanced_as_check_mode_predicts(site):
    site.create("h1", *"abcdef")
    predicted = site.balance(*arguments(CHECK))
    assert changed(predicted)
    assert set(site.hosts().values()) == {"h1"}
    run = site.balance(*arguments(BALANCE))
    assert Counter(site.hosts().values()) == {"h1": 2, "h2": 2, "h3": 2}
    assert sorted(moves(run)) == [
        f"{PREFIX}{vm} moves from h1 to {host}" for vm, host in sorted(site.hosts().items()) if host != "h1"
    ]
    assert moves(predicted) == moves(run)
    assert any(text.split()[:5] == ["h1", "75", "->", "25", "%"] for text in notes(run))
    assert not changed(site.balance(kvm_balance_period=5))


@pytest.mark.debian12
def test_busy_vm_is_measured(site):
    """The guest is a boot sector with an endless loop."""
    site.lab.exec("h1", "sh", "-c", rf"(printf '\353\376'; head -c 508 /dev/zero; printf '\125\252') > {SECTOR}")
    site.lab.exec("h1", "truncate", "-s", "1M", SECTOR)
    site.create("h1", "busy", disks=[{"name": "root", "path": SECTOR, "format": "raw"}])
    site.create("h1", "idle", state="paused")
    state = assert_success(site.run_module("h1", "_host_state", parts=["placement"], period=5))["state"]
    usage = {vm["name"]: vm["needs"].get("cpu_usage") for vm in state["vms"]}
    assert usage["bal-idle"] < 5 <= usage["bal-busy"]
    assert state["placement"]["cpu_usage"] * state["placement"]["cpus"] >= usage["bal-busy"] / 2


def test_selection_and_limit_of_moves(site):
    site.create("h1", *"abc")
    site.create("h1", *"xyz", tags=["web"])
    run = site.balance(*arguments(SOME))
    assert sorted(vm for vm, host in site.hosts().items() if host != "h1") == ["x", "y"]
    assert "Moves that wait for the next run, because of kvm_balance_max_moves: 1." in notes(run)


def test_vms_that_cannot_move_do_not_block_the_others(site):
    """The VMs that the planner prefers have a file that only h1 has, are transient, or have `host`."""
    medium = {"xpath": "/domain/devices", "xml": "<disk type='file' device='cdrom'><source file='/etc/bal-iso'/>"}
    medium["xml"] += "<target dev='sdz' bus='sata'/></disk>"
    site.lab.exec("h1", "truncate", "-s", "1M", "/etc/bal-iso")
    site.create("h1", "a", extra_xml=[medium])
    site.create("h1", *"bcde")
    site.lab.domain("h1", f"{PREFIX}b").undefine()
    pinned = {"kvm_vms": [{"name": f"{PREFIX}c", "host": "h1"}]}
    run = site.balance(**pinned)
    assert sorted(vm for vm, host in site.hosts().items() if host == "h1") == ["a", "b", "c"]
    assert {"Not moved (transient): bal-b.", "Not moved (host is set in kvm_vms): bal-c."} <= set(notes(run))
    assert any(text.startswith("Planned without this move: VM 'bal-a'") and "bal-iso" in text for text in notes(run))


def test_failed_migration_stops_the_moves_that_need_it(site):
    """b can only go to h2 after a has left it. c does not depend on either."""
    site.create("h2", "a")
    site.create("h1", "b", "c")
    rules = [
        {"name": "1", "type": "on_hosts", "vms": ["bal-a", "bal-c"], "hosts": ["h3"]},
        {"name": "2", "type": "on_hosts", "vms": ["bal-b"], "hosts": ["h2"]},
        {"name": "3", "type": "apart", "vms": ["bal-a", "bal-b"]},
    ]
    # The check does not see that QEMU cannot listen on this address on h3.
    port = "<serial type='tcp'><source mode='bind' host='10.77.0.12' service='45123'/></serial>"
    site.create(
        "h2", "a", state="restarted", force=True, timeout=1, extra_xml=[{"xpath": "/domain/devices", "xml": port}]
    )
    run = site.balance(code=2, kvm_affinity=rules)
    assert site.hosts() == {"a": "h2", "b": "h1", "c": "h3"}
    failures = {line["host"]: line["result"]["msg"] for line in run.lines if line["status"] == "failed"}
    assert "VM 'bal-a' was not migrated to h3" in failures["h2"]
    assert failures["h1"] == "VM 'bal-b' was not moved to h2, because bal-a had to move first."
    site.create("h2", "a", state="restarted", force=True, timeout=1, extra_xml=[])
    site.balance(kvm_affinity=rules)
    assert site.hosts() == {"a": "h3", "b": "h2", "c": "h3"}


def inventory_with(tmp_path, **groups):
    """Return the options for more groups and variables of the lab."""
    file = tmp_path / "more.yml"
    file.write_text(yaml.safe_dump(groups))
    return f"--inventory={file}"


def test_dead_host_gets_no_vms(site, tmp_path):
    site.create("h1", *"abcd")
    dead = inventory_with(tmp_path, kvm_hosts={"hosts": {"h3": {"ansible_ssh_executable": str(tmp_path / "ssh")}}})
    (tmp_path / "ssh").write_text("#!/bin/sh\necho 'No route to host' >&2\nexit 255\n")
    (tmp_path / "ssh").chmod(0o755)
    run = site.balance(dead, code=4)
    assert Counter(site.hosts().values()) == {"h1": 2, "h2": 2}
    assert "Not read: h3. No VM moves from or to these hosts." in notes(run)


def test_vms_stay_in_their_cluster(site, tmp_path):
    site.create("h2", *"abcd")
    site.create("h1", *"xy")
    members = {"one": ["h1"], "two": ["h2", "h3"]}
    groups = {name: {"hosts": dict.fromkeys(hosts), "vars": {"kvm_cluster": name}} for name, hosts in members.items()}
    site.balance(inventory_with(tmp_path, **groups))
    assert Counter(site.hosts().values()) == {"h1": 2, "h2": 2, "h3": 2}
    assert site.hosts()["x"] == site.hosts()["y"] == "h1"


def test_interrupted_migration_is_completed(site):
    site.create("h1", "a", autostart=True)
    site.run_module.kill_after_call(
        "h1", "kvm_migrate", "virDomain.migrateToURI3", name="bal-a", destination="h2", **PLAIN
    )
    run = site.balance()
    assert "bal-a moves from h1 to h2: its migration was interrupted." in notes(run)
    domain = site.lab.domain("h2", "bal-a")
    assert (site.hosts(), domain.autostart(), "migration" in domain.XMLDesc(0)) == ({"a": "h2"}, 1, False)


def test_guarantee_is_changed_and_removed(site):
    site.create("h1", "a", state="stopped", memory_min="64MiB")
    result = assert_success(site.run_module("h1", "kvm_vm", name="bal-a", memory_min="98304KiB"))
    assert (result["plan"][0]["summary"], result["vm"]["memory_min"]) == ("set memory_min 64MiB -> 96MiB", "96MiB")
    assert "is not a size" in site.run_module("h1", "kvm_vm", name="bal-a", memory_min="half")["msg"]
    assert [site.run_module("h1", "kvm_vm", name="bal-a", memory_min="")["changed"] for _run in "12"] == [True, False]
    assert "memory_min" not in site.lab.domain_xml("h1", "bal-a")


def test_balloon_is_shrunk_and_returned(site, prepared_host):
    lab, name = site.lab, f"{PREFIX}guest"
    for host in lab.hosts:
        assert_success(site.run_module(host, "kvm_pool", name=POOL, target=f"/srv/shared/{POOL}"))
    guest = {"template": "t-tiny", "clone": "full", "pool": POOL, "nics": [], "state": "running", "wait_for": "agent"}
    vms = [{**guest, "name": name, "memory": "384MiB", "memory_min": "256MiB", "timeout": 600}]
    vms.append({**guest, "name": f"{PREFIX}other", "memory": "128MiB", "timeout": 600})
    assert_success(site.run_module(prepared_host, "kvm_fleet", vms=vms))
    # No host has all of its memory available, so this is pressure.
    calm, short = ({"kvm_policy": "none", "kvm_balance_min_free": limit} for limit in ("1%", "100%"))

    def memory(vm=name):
        return lab.domain(site.hosts()[vm.removeprefix(PREFIX)], vm).info()[2] // 1024

    def seen_by_guest():
        vm = Vm(lab, site.run_module, site.hosts()["guest"], name)
        return int(run_in_guest(vm, "grep MemTotal /proc/meminfo").split()[1]) // 1024

    def provision():
        run = play("provision", {"kvm_vms": vms})
        assert run.code == 0, run.output
        assert "restart required" not in run.output
        return changed(run)

    provision()
    full, definition = seen_by_guest(), lab.domain_xml(prepared_host, name)
    assert changed(site.balance("--check", **short))
    assert memory() == 384
    assert "bal-guest: shrink memory 384MiB -> 256MiB" in site.balance(**short).output
    assert (memory(), memory(f"{PREFIX}other"), full - seen_by_guest()) == (256, 128, 128)
    assert lab.domain_xml(prepared_host, name) == definition
    shrink = {"names": [name], "min_free": "100%"}
    assert not assert_success(site.run_module(prepared_host, "_balloon", **shrink))["changed"]

    assert_success(site.run_module(prepared_host, "kvm_migrate", name=name, destination="h2", **PLAIN))
    assert (provision(), memory()) == (0, 256)
    assert "ballooned_from" not in lab.domain_xml("h2", name)
    assert "bal-guest: return memory 256MiB -> 384MiB" in site.balance(**calm).output
    assert (memory(), seen_by_guest()) == (384, full)
    assert "ballooned_from" not in lab.domain("h2", name).XMLDesc(0)

    # A new size replaces the balloon, and so does a restart.
    assert site.run_module("h2", "_balloon", **shrink)["changed"]
    assert_success(site.run_module("h2", "kvm_vm", name=name, memory="320MiB"))
    assert (memory(), "ballooned_from" in lab.domain("h2", name).XMLDesc(0)) == (320, False)
    assert site.run_module("h2", "_balloon", **shrink)["changed"]
    domain = lab.domain("h2", name)
    domain.destroy()
    domain.create()
    assert "ballooned_from" not in domain.XMLDesc(0)
