# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The role access_control with polkitd and libvirtd. tests/ha/test_access.py adds LDAP, migration, and failover."""

from __future__ import annotations

import re
import shlex
import subprocess
from dataclasses import replace

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.access.planner import plan_access

from tests.integration.playbooks.running import ROOT, run_command, run_playbook
from tests.integration.support.access import (
    ALICE,
    ENFORCED,
    GRANTS,
    LENA,
    PAUL,
    PREFIX,
    RULES,
    SMALL,
    VMS,
    accounts,
    virsh,
    visible,
    wrong_cells,
)
from tests.integration.support.fixtures import assert_success
from tests.integration.support.monitoring import TEXTFILE, gauges, monitoring
from tests.unit.plugins.plugin_utils.cluster.pictures import cluster
from tools.pages import commands

APPLY, LIST, LOG = commands("access.md")
EXAMPLE = re.findall(r"(?ms)^```yaml\n(.*?)^```", (ROOT / "docs" / "access.md").read_text())[0]
DEFAULTS = {**SMALL, "pool": "default", "nics": [{"network": "default"}]}
NEW_NETWORK = "net-define /tmp/t-access.xml; net-undefine t-access-probe"


@pytest.fixture(scope="module")
def users(lab, prepared_host):
    with accounts(lab, [prepared_host]):
        yield


@pytest.fixture(autouse=True)
def removed(lab, run_module, users, name_prefix):
    before = lab.exec("h1", "cat", "/etc/libvirt/libvirtd.conf")
    yield
    assert_success(run_module("h1", "_access", name="h1", state="absent"))
    assert lab.exec("h1", "cat", "/etc/libvirt/libvirtd.conf") == before
    assert not lab.exec("h1", "find", "/etc", "-name", "*kvmops-access*", "-o", "-name", "kvmops-displays*")


@pytest.fixture
def inventory(tmp_path):
    """An inventory whose cluster has only h1."""
    group = yaml.safe_load((ROOT / "inventories" / "lab" / "hosts.yml").read_text())["kvm_hosts"]
    file = tmp_path / "hosts.yml"
    file.write_text(yaml.safe_dump({"kvm_hosts": {**group, "hosts": {"h1": {"kvm_manage_hosts": False}}}}))
    return file


@pytest.fixture
def run(inventory):
    def playbook(name, *options, code=0, **variables):
        values = {"kvm_access": GRANTS, "kvm_vm_defaults": DEFAULTS, **variables}
        done = run_playbook(f"kvmops.datacenter.{name}", values, *options, inventory=inventory)
        assert done.code == code, done.output
        return done

    return playbook


def create(run_module, vms=VMS):
    assert_success(run_module("h1", "kvm_fleet", vms=vms, defaults=DEFAULTS))


def enforce(run_module):
    """Apply the grants to h1 with the planner and the module of the role, which is faster than a playbook."""
    vms = assert_success(run_module("h1", "_host_state", parts=["ha"]))["state"]["vms"]
    facts = {"h1": {"_access": assert_success(run_module("h1", "_access", name="h1", state="read"))}}
    picture = cluster("access_control", {"h1": vms}, facts=facts, grants=GRANTS)
    plan = plan_access(replace(picture, members=["h1"], dead=[], settings_of=lambda _name: {"peer_uri": None}))
    (step,) = [step for step in plan.steps if step["name"] == "configure"]
    assert_success(run_module("h1", "_access", name="h1", state="present", rules=step["rules"], admins=step["admins"]))


def plan_of(done):
    return [line["summary"] for _host, result in done.results("_access") for line in result["plan"]]


@pytest.mark.quick
def test_users_see_only_their_vms(lab, run_module):
    """The example of the manual. The other hosts of the cluster are left out."""
    create(run_module, [{**vm, "state": "stopped"} for vm in VMS[:2]])
    variables = yaml.safe_load(EXAMPLE.replace("[staff]", "[t-staff]"))
    done = run_command(f"{APPLY} --limit=h1", variables)
    assert done.code == 0, done.output
    assert "Access control was not updated on h2, h3" in done.output
    listed = lab.exec("h1", "runuser", "-u", "alice", "--", *shlex.split(LIST))
    assert re.findall(rf"{PREFIX}\w+", listed) == [ALICE]


@pytest.mark.debian12
def test_table(lab, run_module, run):
    create(run_module)
    assert plan_of(run("site", "--tags=access", "--check")) == plan_of(run("site", "--tags=access"))
    assert wrong_cells(lab, "h1", "default", "default", [ALICE, LENA, PAUL]) == []
    # Each start and stop has left exactly one port.
    owners = [port.XMLDesc() for port in lab.libvirt("h1").networkLookupByName("default").listAllPorts()]
    assert len([xml for xml in owners if PREFIX in xml]) == len(VMS)
    assert run("site", "--tags=access").changed == {"h1": 0}


@pytest.mark.debian12
def test_log(lab, run_module):
    """A list logs nothing, however many VMs it hides."""
    create(run_module)
    enforce(run_module)
    cursor = lab.exec("h1", "journalctl", "-n0", "--show-cursor").split()[-1]
    for command in ("list --all", f"reset {ALICE}", f"undefine {ALICE}", *[f"start {LENA}"] * 2, "list --all"):
        virsh(lab, "h1", "alice", command)
    lab.exec("h1", "journalctl", "--sync")
    # With a filter, --after-cursor of systemd 252 skips the first match.
    lines = lab.exec("h1", *shlex.split(LOG), f"--cursor={cursor}", "--output=cat").splitlines()
    assert [line.partition(" uuid=")[0] for line in lines] == [
        f'allowed user="alice" action=domain.reset vm="{ALICE}"',
        f'refused user="alice" action=domain.delete vm="{ALICE}"',
        f'refused user="alice" action=domain.getattr vm="{LENA}"',
    ]
    can_filter = int(lab.exec("h1", "systemctl", "--version").split()[1]) >= 253
    own = lab.exec("h1", "journalctl", "--unit=libvirtd", f"--cursor={cursor}")
    assert ("access denied" in own) != can_filter


def test_rights_follow_the_inventory(lab, run_module, run):
    enforce(run_module)
    run("provision", kvm_vms=VMS[:2])
    assert visible(lab, "h1", "alice") == [ALICE]
    lab.exec("h1", "virsh", f"destroy {ALICE}; domrename {ALICE} {ALICE}2")
    assert visible(lab, "h1", "alice") == [f"{ALICE}2"]

    # Another tool deletes the VM, and its UUID is used again.
    uuid = lab.domain("h1", f"{ALICE}2").UUIDString()
    lab.exec("h1", "virsh", "undefine", f"{ALICE}2")
    drift = run("drift", code=2, kvm_vms=VMS[1:2])
    assert RULES in drift.output
    run("provision", kvm_vms=[VMS[1], {**VMS[2], "uuid": uuid}])
    assert (visible(lab, "h1", "alice"), visible(lab, "h1", "paul")) == ([], [LENA, PAUL])

    run("provision", kvm_vms=[{"name": PAUL, "state": "absent", "remove_disks": True}])
    assert uuid not in lab.exec("h1", "cat", RULES)
    run("undelete", kvm_select=PAUL)
    assert visible(lab, "h1", "paul") == [LENA, PAUL]


def test_revocation_reaches_open_connections(lab, run_module):
    create(run_module, VMS[:1])
    enforce(run_module)
    script = (
        f"import libvirt; vm = libvirt.open('qemu:///system').lookupByName('{ALICE}'); print(vm.reset(), flush=True);"
        "input(); vm.reset()"
    )
    command = lab.ssh("h1", "runuser", "-u", "alice", "--", "/usr/bin/python3", "-c", script)
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen(command, text=True, **pipes) as client:
        assert client.stdout.readline() == "0\n"
        done = run_command(f"{APPLY} --limit=h1", {"kvm_access": [GRANTS[0], *GRANTS[2:]]})
        assert "access denied" in client.communicate("\n")[1]
    assert re.search(r"not updated on h2, h3: the rights that .*group t-staff lost are NOT REVOKED", done.output)


def test_returned_desktop(lab, run_module, run):
    enforce(run_module)
    pools, name = [{"name": f"{PREFIX}desk", "size": 1, "timeout": 1}], f"{PREFIX}desk-01"
    values = {"kvm_vm_pools": pools, "kvm_assign_pool": pools[0]["name"]}
    values["kvm_vm_defaults"] = {key: value for key, value in DEFAULTS.items() if key != "state"}
    run("assign", kvm_assign_users="alice", **values)
    assert "error" not in virsh(lab, "h1", "alice", f"destroy {name}")
    assert "access denied" in virsh(lab, "h1", "alice", f"start {name}")
    done = run("assign", kvm_assign_users="lena", **values)
    changed = [line["action"] for line in done.lines if line["status"] != "sum" and line["result"].get("changed")]
    assert [name.rpartition(".")[2] for name in changed] == ["_access", "kvm_fleet", "_access"]
    assert (visible(lab, "h1", "alice"), visible(lab, "h1", "lena")) == ([], [name])


@pytest.mark.debian12
def test_vm_with_a_filter(lab, run_module):
    """Its user cannot remove the filter, and therefore cannot stop the VM by force."""
    group = lab.libvirt("h1").nwfilterDefineXML(f"<filter name='{PREFIX}filter'/>")
    create(run_module, [{**VMS[0], "nics": [{"network": "default", "filter": {"name": group.name()}}]}])
    enforce(run_module)
    port = re.findall(r"vnet\d+", lab.domain("h1", ALICE).XMLDesc())[0]
    for command in (f"destroy {ALICE}", f"nwfilter-binding-delete {port}"):
        assert "access denied" in virsh(lab, "h1", "alice", command)
    assert "error" not in virsh(lab, "h1", "alice", f"shutdown {ALICE} --mode acpi")
    assert_success(run_module("h1", "kvm_vm", name=ALICE, state="absent", remove_disks=True))
    lab.libvirt("h1").nwfilterLookupByName(f"{PREFIX}filter").undefine()


@pytest.fixture
def watched(lab):
    """Around each call of systemctl, alice tries to define a network. The verb in /run/t-access-kill is fatal."""
    attempt = f"runuser -u alice -- virsh -c qemu:///system '{NEW_NETWORK}' </dev/null >>/run/t-access-log 2>&1"
    script = f"""#!/bin/sh
[ "$1" = show ] && exec /usr/bin/systemctl "$@"
{attempt}
[ "$1" = "$(cat /run/t-access-kill)" ] && kill -9 $PPID && exit 1
/usr/bin/systemctl "$@"; code=$?
{attempt}
exit $code
"""
    files = ["/usr/local/sbin/systemctl", "/tmp/t-access.xml", "/run/t-access-kill", "/run/t-access-log"]
    for path, text in zip(files, [script, "<network><name>t-access-probe</name></network>", "", ""], strict=True):
        lab.exec("h1", "sh", "-c", f"cat > {path}; chmod 755 {path}", stdin=text)
    yield
    lab.exec("h1", "rm", *files)


@pytest.mark.usefixtures("watched")
def test_no_step_gives_more_rights(lab, run):
    """Both directions are killed between the change of libvirtd.conf and the restart, and then run again."""
    for value, before, after in ((GRANTS, "", ENFORCED), (False, ENFORCED, "")):
        assert lab.exec("h1", "ls", ENFORCED, check=False).strip() == before
        lab.exec("h1", "sh", "-c", "echo restart > /run/t-access-kill")
        run("site", "--tags=access", kvm_access=value, code=2)
        lab.exec("h1", "truncate", "-s0", "/run/t-access-kill")
        assert "failed to connect" in virsh(lab, "h1", "alice", NEW_NETWORK)
        lab.exec("h1", "/usr/local/sbin/systemctl", "restart", "libvirtd")
        assert "restart libvirtd.service (VMs keep running)" in plan_of(run("site", "--tags=access", kvm_access=value))
        assert lab.exec("h1", "ls", ENFORCED, check=False).strip() == after
    log = lab.exec("h1", "cat", "/run/t-access-log")
    assert log.count("failed to connect") > 10
    assert "defined from" not in log
    assert "defined from" in lab.exec("h1", "virsh", NEW_NETWORK)


def test_users_are_shut_out_if_the_driver_is_lost(lab, run_module):
    """An upgrade or another tool has replaced libvirtd.conf."""
    enforce(run_module)
    assert virsh(lab, "h1", "alice", "uri") == "qemu:///system"
    lab.exec("h1", "sh", "-c", "sed -i /^access_drivers/d /etc/libvirt/libvirtd.conf; systemctl restart libvirtd")
    assert "failed to connect" in virsh(lab, "h1", "alice", "uri")
    enforce(run_module)
    assert virsh(lab, "h1", "alice", "uri") == "qemu:///system"


def test_driver_of_the_administrator_stays(lab, run_module):
    lab.exec("h1", "sh", "-c", """echo 'access_drivers = [ "polkit" ]' >> /etc/libvirt/libvirtd.conf""")
    enforce(run_module)
    assert_success(run_module("h1", "_access", name="h1", state="absent"))
    kept = lab.exec("h1", "grep", "-c", "^access_drivers", "/etc/libvirt/libvirtd.conf", check=False)
    lab.exec("h1", "sh", "-c", "sed -i /^access_drivers/d /etc/libvirt/libvirtd.conf; systemctl restart libvirtd")
    assert kept == "1\n"


def test_services(lab, run_module, run):
    """The sampler is root in a sandbox. An exporter is another user, which only reads."""
    create(run_module, VMS[:1])
    run("site", "--tags=access", kvm_access_readers=["otto"])
    with monitoring(lab, run_module, "h1"):
        sample = lab.exec("h1", "cat", TEXTFILE)
    assert gauges(sample)["libvirt_up"] == 1
    assert ALICE in sample
    assert ALICE in lab.exec("h1", "runuser", "-u", "otto", "--", "virsh", "-r", "-c", "qemu:///system", "domstats")
    assert "failed to connect" in virsh(lab, "h1", "otto", f"reset {ALICE}")


def test_tls_between_hosts_is_refused(lab, run):
    done = run("site", "--tags=access", code=2, kvm_peer_uri="qemu+tls://h1/system")
    assert "set kvm_peer_uri to qemu+ssh" in done.output
    assert not lab.exec("h1", "ls", RULES, check=False)
