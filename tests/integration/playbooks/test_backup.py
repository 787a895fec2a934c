# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of the pages about backups and restores, with their policies."""

from __future__ import annotations

import re
import shlex
from dataclasses import replace

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.backup.policy import inventory_policies

from tests.integration.playbooks.running import ROOT, play
from tests.integration.support.backups import SavedVm
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import disk, memory_pool
from tools.pages import commands

TIMERS, START, LOG, BACK_UP, PROTECT, AGES, VERIFY, INIT, SEND, TAKE_OVER = commands("backup.md")
LIST, COPY, IN_PLACE, ALL, FETCH, SUMS, CONVERT = commands("restore.md")

NAME, TARGET = "t-backups", "/srv/shared/t-backups"
EXAMPLE = re.search(r"```yaml\n(.*?)```", (ROOT / "docs/backup.md").read_text(), re.DOTALL)[1]
INVENTORY = {**yaml.safe_load(EXAMPLE.replace("/srv/backup", TARGET)), "kvm_manage_hosts": False}
# Other tests keep VMs on the first host.
HOSTS = ("h2", "h3")


def localized(command):
    places = {
        "/srv/backup": TARGET,
        "db01": f"{NAME}-db",
        "REPOSITORY": f"{TARGET}-restic",
        "/srv/offsite": f"{TARGET}-copy",
    }
    return re.sub("|".join(places), lambda match: places[match[0]], command)


def run(command, *options, code=0, **variables):
    _program, _option, _inventory, playbook, *arguments = shlex.split(localized(command))
    inventory = {**INVENTORY, **variables}
    result = play(playbook.rpartition(".")[2], inventory, *arguments, "--limit", ",".join(HOSTS), *options)
    assert result.code == code, result.output
    return result


def report():
    return " ".join(play("report", INVENTORY, "--limit", ",".join(HOSTS)).output.split())


@pytest.fixture
def vms(lab, run_module):
    """A database on one host, and a web server on another. Both hosts have a pool with the same name."""
    pool = f"{NAME}-pool"
    lab.exec("h2", "sh", "-c", f"rm -rf {TARGET}*; mkdir {TARGET}")
    with memory_pool(lab, "h2", pool) as directory, memory_pool(lab, "h3", pool):
        found = [
            SavedVm(lab, run_module, host, f"{NAME}-{name}", pool, directory, TARGET)
            for host, name in zip(HOSTS, ("db", "web"))
        ]
        for mark, vm in enumerate(found, 1):
            vm.create(
                tags=[vm.name.rpartition("-")[2]],
                disks=[{"name": "root", "size": "4MiB"}, {"name": "swap", "size": "4MiB"}],
            )
            vm.write(mark)
        yield found
    for host in HOSTS:
        remove_all(lab.libvirt(host), NAME)
        assert_success(run_module(host, "_backup_timers", name=host, policies=[]))
        lab.exec(host, "sh", "-c", f"rm -rf {TARGET}* /var/lib/kvmops-datacenter/migrated/{NAME}*")


@pytest.mark.quick
def test_site_installs_the_timers(lab, run_module):
    try:
        run(TIMERS, "--limit=h2")
        assert lab.exec("h2", "systemctl", "list-timers", "kvmops-backup@*").count(".timer") == 2
    finally:
        assert assert_success(run_module("h2", "_backup_timers", name="h2", policies=[]))["changed"]


def test_host_refuses_an_invalid_schedule(run_module):
    policies = inventory_policies([{"name": "a", "schedule": "each night"}], TARGET, [])
    result = run_module("h2", "_backup_timers", check=True, name="h2", policies=policies)
    assert "Backup policy 'a': schedule 'each night' is invalid" in result["msg"]


def test_timers(vms):
    db, web = vms
    assert (any(run(TIMERS).changed.values()), any(run(TIMERS).changed.values())) == (True, False)
    assert "02:30:00" in web.sh("systemctl", "show", "--property=TimersCalendar", "kvmops-backup@nightly.timer")

    for vm in (db, web, web):
        vm.sh(*shlex.split(START))
    assert ([vm["name"] for vm in db.modules("h2", "kvm_backup_info", target=TARGET)["vms"]], len(web.ids())) == (
        [web.name],
        1,
    )
    assert f"{web.name}: back up disk root (full: " in web.sh(*shlex.split(LOG))

    # The timer of the other host continues for a VM that has moved.
    often = [{"name": "nightly", "select": f"{NAME}-web, tag_none", "schedule": "*:*:0/10", "keep": {"last": 2}}]
    assert_success(web.modules("h3", "kvm_migrate", name=web.name, destination="h2", encryption="none"))
    assert "tag_none' selects no VM yet" in run(TIMERS, kvm_backup_policies=often).output
    db.sh(
        "timeout",
        "600",
        "sh",
        "-c",
        f'until grep -qs \'"host": "h2\' {TARGET}/*/*[0-9]/manifest.json; do sleep 1; done',
    )
    assert "databases" not in db.sh("systemctl", "list-timers", "--all", "kvmops-backup@*")

    run(TIMERS, kvm_backup_policies=[])
    db.sh("systemctl", "stop", "kvmops-backup@*.service")
    replace(web, host="h2").wait_for_guard()
    assert not db.sh("find", "/etc", "/usr/local/lib", "-name", "kvmops-backup*")


def test_back_up_and_restore(vms):
    db, web = vms
    assert "has no backup" in run(VERIFY, code=2).output
    run(BACK_UP)
    assert db.history()["backups"][0]["excluded_disks"] == ["swap"]
    assert re.search(rf"{db.name} +h2 +{db.ids()[0]} +\d+ min.*{web.name} +h3 +none", run(AGES).output, re.DOTALL)
    assert re.findall(r"without a good backup: (\S+)\.", report()) == [web.name]
    db.back_up()
    web.back_up()
    assert not any(run(VERIFY).changed.values())
    assert re.search(rf"{db.name} +{db.ids()[1]} .* {db.domain.UUIDString()}", run(LIST).output)

    db.write(5)
    run(COPY)
    assert (db.other("-copy").read(), db.read()) == (1, 5)
    db.domain.destroy()
    run(IN_PLACE)
    assert db.read() == 1

    web.delete()
    assert f"{db.name}: exists on h2" in run(ALL, kvm_restore_host="h2").output
    assert replace(web, host="h2").read() == 2


def test_copy_off_site_and_restore_with_qemu_img(vms):
    db = vms[0]
    db.back_up()
    db.write(7)
    backup = db.back_up()["id"]
    db.sh(
        "sh", "-c", "command -v restic || { apt-get -qq update; apt-get -qq install --no-install-recommends restic; }"
    )
    script = "; ".join(map(localized, (INIT, SEND, f"rm -r {TARGET}", FETCH)))
    db.sh("env", "RESTIC_PASSWORD=password-of-a-test", "sh", "-ec", script)
    copy = replace(db, target=f"{TARGET}-copy{TARGET}")
    assert copy.do(state="verified")["vms"][0]["last_good"] == backup

    convert = localized(CONVERT).replace("/var/lib/libvirt/images/", f"{db.directory}/manual-")
    db.sh("sh", "-ec", f"cd {copy.history()['directory']}/{backup}; {SUMS}; {convert}")
    db.compare(convert.split()[-1], db.path())


def test_restore_keeps_the_quotas(vms):
    db, web = vms
    for vm in vms:
        vm.ensure(project="backups")
        vm.back_up()
    web.delete()

    def restore(limits, **variables):
        variables.update(kvm_quotas=[{"project": "backups", **limits}], kvm_restore_target=TARGET)
        result = play("restore", variables)
        return result.code, " ".join(result.output.split())

    code, output = restore({"storage": "12MiB"}, kvm_select=f"{NAME}-*")
    assert (code, "8MiB is in use, and 8MiB is requested" in output) == (2, True), output
    assert web.name not in str(web.lab.names("h3"))
    code, output = restore({"storage": "16MiB"}, kvm_select=f"{NAME}-*", kvm_restore_overwrite=True)
    assert (code, "storage 16MiB 8MiB 16MiB" in output, db.read(), web.read()) == (0, True, 1, 2), output


def test_restore_keeps_an_image_that_another_host_uses(vms):
    db, web = vms
    path, old = f"{TARGET}-pool/root.qcow2", db.other("-old")
    db.sh("sh", "-c", f"mkdir {TARGET}-pool; qemu-img create -f qcow2 {path} 4M")
    assert_success(db.modules("h2", "kvm_pool", name=f"{NAME}-shared", target=f"{TARGET}-pool"))
    old.define(disk(path))
    web.other("-reader").define(disk(path, more="<readonly/>"))
    old.back_up()

    result = play("restore", {**INVENTORY, "kvm_select": old.name, "kvm_restore_overwrite": True})

    assert (result.code, f"kept {path}" in " ".join(result.output.split())) == (0, True), result.output
    assert old.path() != path
    db.sh("test", "-e", path)


def test_timer_refuses_an_old_copy(vms):
    """The first host was lost, and has returned with its VM."""
    db, _web = vms
    policies = [{"name": "nightly", "select": db.name, "schedule": "daily", "keep": {"last": 1}, "max_increments": 0}]
    run(TIMERS, kvm_backup_policies=policies)
    db.sh(*shlex.split(START))
    db.domain.destroy()
    restored = replace(db, host="h3")
    restored.do(state="restored")
    run(PROTECT.replace("kvm_select=db01", "kvm_select=on_h3"), kvm_backup_policies=policies)
    ids = restored.ids()

    assert "failed" in db.sh("sh", "-c", f"{START} 2>&1 || true")

    assert "does not descend from its backups" in db.sh(*shlex.split(LOG))
    assert db.name in re.search(r"h2: Has VMs without a good backup: \S+", report())[0]
    assert (db.ids(), db.history()["backups"][-1]["protected"]) == (ids, True)
    restored.delete()
    run(TAKE_OVER)
    db.sh(*shlex.split(START))


def test_ambiguous_name_does_not_stop_other_restores(vms):
    db, web = vms
    web.back_up()
    for _count in range(2):
        db.create(state="stopped", force=True, timeout=1)
        db.back_up()
        db.delete()
    web.delete()

    result = run(ALL, code=2, kvm_restore_host="h3")

    assert f"several VMs '{db.name}'" in str(result.failures())
    assert web.read() == 2
