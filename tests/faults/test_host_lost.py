# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host of a cluster without Pacemaker loses its power, as in docs/recovery.md."""

from __future__ import annotations

import shlex
from dataclasses import replace

import pytest

from tests.faults.test_migration_faults import control
from tests.integration.playbooks.running import play
from tests.integration.support.cleaning import remove_domain
from tests.integration.support.fixtures import TINY
from tests.integration.support.guests import run_in_guest
from tests.integration.support.marks import MarkedVm, disk
from tests.integration.support.records import cleaned, forget_store, records
from tests.integration.support.vms import canonical
from tools.pages import commands

(COMMAND,) = commands("recovery.md", "ansible-playbook -i hosts.yml kvmops.datacenter.recover ")
PREFIX = "t-lost-"
POOL, PATH, LOCAL = f"{PREFIX}shared", "/srv/shared/t-lost", "/var/lib/libvirt/t-lost"
WEB, DB, OFF, SCRATCH, FOREIGN = (f"{PREFIX}{name}" for name in ("web", "db", "off", "scratch", "foreign"))
GUEST = {"template": f"{PREFIX}tiny", "state": "running", "autostart": True, "wait_for": "agent", "memory": "128MiB"}
BLANK = {"memory": "32MiB", "disks": [{"name": "root", "size": "4MiB"}], "nics": []}
VMS = [
    {"name": WEB, **GUEST, "nics": [{"network": f"{PREFIX}net"}]},
    {"name": DB, **GUEST, "nics": [], "tpm": {}},
    {"name": OFF, **BLANK, "state": "stopped"},
    {"name": SCRATCH, **BLANK, "pool": f"{PREFIX}local"},
]
INVENTORY = {
    "kvm_pools": [{"name": POOL, "target": PATH, "shared": True}, {"name": f"{PREFIX}local", "target": LOCAL}],
    "kvm_networks": [{"name": f"{PREFIX}net", "mode": "isolated", "autostart": True}],
    "kvm_templates": [{"name": f"{PREFIX}tiny", "src": TINY, "pool": POOL}],
    "kvm_vm_defaults": {"pool": POOL},
    "kvm_vms": VMS,
}
READ = "echo 3 > /proc/sys/vm/drop_caches; md5sum /root/data"


def run(playbook, *options, code=0, **variables):
    result = play(playbook, {**INVENTORY, **variables}, *options)
    assert result.code == code, result.output
    return replace(result, output=" ".join(result.output.split()))


def pinned(host, *names):
    return [{**vm, "host": host} for vm in VMS if vm["name"] in names or not names]


def is_unchanged(result):
    return set(result.changed.values()) == {0}


@pytest.fixture
def on_h3(lab, run_module):
    with cleaned(lab, PREFIX, PATH, LOCAL):
        for playbook in ("storage", "network", "templates"):
            run(playbook)
        try:
            yield lambda name: MarkedVm(lab, run_module, "h3", name, POOL, PATH)
        finally:
            control(lab, "start", "h3")
            run_module.disconnect("h3")


def located(vm):
    (host,) = [
        host for host in ("h1", "h2") if vm.name in vm.lab.exec(host, "virsh", "list", "--all", "--name").split()
    ]
    return replace(vm, host=host)


def identity(vm):
    return canonical(vm.xml), vm.domain.snapshotListNames(), vm.domain.isActive(), vm.domain.autostart()


def test_vms_survive_their_host(on_h3, lab):
    run("provision", kvm_vms=pinned("h3"))
    web, db, off, foreign = vms = list(map(on_h3, (WEB, DB, OFF, FOREIGN)))
    write = "dd if=/dev/urandom of=/root/data bs=1M count=2 2>/dev/null; sync"
    run_in_guest(web, write)
    web.snapshot("before")
    data = [run_in_guest(vm, f"{write}; {READ}") for vm in (web, db)]
    foreign.define(disk(foreign.image("foreign.qcow2"), more="<alias name='ua-root'/>"), start=True)
    foreign.write(7)
    off.virsh("desc", "--config", "changed with virsh")
    assert is_unchanged(run("provision"))
    written = records(lab, PATH, "h3")
    again = run("provision")
    assert (list(again.results("_recover")), records(lab, PATH, "h3")) == ([], written)
    before = list(map(identity, vms))
    assert "h3: the host still answers" in run("recover", *shlex.split(COMMAND), code=2).output

    control(lab, "kill", "h3")

    assert "run the playbook recover" in run("provision", code=4).output
    skipped = run("provision", kvm_vms=pinned("h1", WEB), code=4)
    assert f"VM '{WEB}' exists on h3, according to its record" in skipped.output
    assert (skipped.failures(), is_unchanged(skipped), "shareable" in skipped.output) == ([], True, False)
    assert "set kvm_recover_host_is_off" in run("recover", kvm_recover_host="h3", code=2).failures()[0]
    checked = run("recover", *shlex.split(COMMAND), "--check")
    assert {record["host"] for record in records(lab, PATH).values()} == {"h3"}
    recovered = run("recover", *shlex.split(COMMAND))
    assert checked.changed == recovered.changed
    assert f"{SCRATCH}: lost with h3" in recovered.output
    web, db, off, foreign = vms = list(map(located, vms))
    for result in (checked, recovered):
        assert f"{DB}: define from the record of h3, on {db.host}; start" in result.output
    assert list(map(identity, vms)) == before
    for vm in (web, db):
        vm.ensure(state="running", wait_for="agent")
    assert ([run_in_guest(vm, READ) for vm in (web, db)], foreign.read()) == (data, 7)
    assert is_unchanged(run("recover", *shlex.split(COMMAND)))

    # Without the lock of QEMU, only the hook keeps this VM from starting by autostart.
    db.ensure(state="stopped", force=True, timeout=1)
    control(lab, "start", "h3")
    lab.exec("h3", "sh", "-c", f"until virsh pool-refresh {POOL} || virsh pool-start {POOL}; do sleep 1; done")
    assert lab.exec("h3", "virsh", "list", "--name").split() == []
    assert "recovered on another host" in lab.exec("h3", "sh", "-c", f"virsh start {DB} 2>&1", check=False)
    assert "remove the old definition" in run("provision", "--check").output
    run("provision")
    assert [name for name in lab.names("h3")["domains"] if name.startswith(PREFIX)] == [SCRATCH]
    assert is_unchanged(run("provision"))
    assert run_in_guest(db, READ) == data[1]


def test_reinstalled_host_gets_its_vms_back(on_h3, lab):
    vms = pinned("h3", OFF)
    run("provision", kvm_vms=vms)
    off = on_h3(OFF)
    off.write(5)
    off.snapshot("one")
    before = identity(off)
    remove_domain(off.domain)
    forget_store(lab, "h3")
    run("storage")

    checked = run("provision", "--check", kvm_vms=vms)
    assert f"{OFF}: define from the record of h3" in checked.output
    run("provision", kvm_vms=vms)

    assert identity(off) == before
    assert is_unchanged(run("provision", kvm_vms=vms))
    off.domain.create()
    assert off.read() == 5
