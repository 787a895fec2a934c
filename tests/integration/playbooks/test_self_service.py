# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Requests of real users through real sudo, with the oldest ansible-core on a host of the lab.

This machine is a second control node. It runs the playbook with the variables that AWX would set, but without AWX.
"""

from __future__ import annotations

import json
import re
import shlex
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import pytest
import yaml

from tests.integration.playbooks.running import INVENTORY, play, run_playbook
from tests.integration.support import self_service
from tests.integration.support.browser import until
from tests.integration.support.cleaning import remove_all
from tests.integration.support.consoles import install, redeem, uninstall
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.marks import memory_pool
from tests.integration.support.self_service import HOME, NODE, request_node, set_up, shell, write_inventory
from tools.pages import commands

_, CREATE, LIST, SNAPSHOT, DELETE, LOG = commands("self-service.md")
PREFIX = "t-self-"
POOL, DESK, FOREIGN, OWN = (f"{PREFIX}{name}" for name in ("pool", "desk", "secret", "own"))
KEY_FILE = Path("/var/lib/kvmops-lab/id_ed25519")
LOCK = "/run/kvmops-datacenter.lock.request"
SMALL = {"memory": "16MiB", "nics": [], "pool": POOL, "disks": [{"size": "4MiB"}]}
VARIABLES = {
    "kvm_access": [
        {"level": "user", "groups": ["t-staff"], "vm_pools": [DESK]},
        {"level": "power_user", "groups": ["t-dev"], "templates": [TEMPLATE], "networks": ["default"], "pools": [POOL]},
    ],
    "kvm_self_service_quota": {"vms": 2, "vcpus": 4, "memory": "512MiB", "storage": "400MiB"},
    "kvm_self_service_snapshots": 1,
    "kvm_vms": [{"name": f"{PREFIX}planned"}],
    "kvm_vm_pools": [{"name": DESK, "size": 1, "template": TEMPLATE, "pool": POOL, "nics": [], "memory": "32MiB"}],
}


def key():
    return KEY_FILE.with_suffix(".pub").read_text().strip()


def new(name, *options):
    return ["create", f"{PREFIX}{name}", f"template={TEMPLATE}", f"ssh_key={key()}", *options]


@pytest.fixture(scope="module")
def node(lab, prepared_host):
    with request_node(lab):
        write_inventory(lab, VARIABLES)
        process = set_up(lab)
        assert process.returncode == 0, process.stdout
        yield
        self_service.record_usage(lab)


@pytest.fixture(autouse=True)
def vms(lab, node, run_module):
    """Provide a VM of t-ann on h2, and one of t-bob on h1."""
    with ExitStack() as stack:
        for host in ("h1", "h2"):
            remove_all(lab.libvirt(host), PREFIX)
            stack.enter_context(memory_pool(lab, host, POOL))
        write_inventory(lab, VARIABLES)
        assert_success(run_module("h2", "kvm_vm", name=OWN, owner="t-ann", **SMALL))
        assert_success(run_module("h1", "kvm_vm", name=FOREIGN, owner="t-bob", **SMALL))
        yield


@pytest.fixture
def send(lab):
    """Return a function that sends a request through sudo, checks its exit status, and returns the answer."""

    def send(user, *words, code=0):
        process = shell(lab, user, shlex.join(["kvm-request", *words]))
        assert process.returncode == code, process.stdout + lab.exec(NODE, *shlex.split(LOG), "--lines=2")
        return process.stdout

    return send


@pytest.fixture
def launch(monkeypatch):
    """Return a function that runs the playbook as a job. Unlike AWX, it does not mark the answers as unsafe."""
    monkeypatch.setenv("JOB_ID", "7")

    def launch(user, *options, variables=VARIABLES, **answers):
        job = {"awx_job_id": 7, "awx_job_launch_type": "manual", "awx_user_name": user}
        survey = {f"kvm_request_{name}": value for name, value in answers.items()}
        return play("self_service", {**variables, **job, **survey}, *options)

    return launch


def log(lab, host="h2"):
    return [json.loads(line) for line in lab.exec(host, *shlex.split(LOG)).splitlines() if line.startswith("{")]


def state(lab):
    """Return the definitions and volumes of all hosts, and the files of the pool."""
    return [(lab.dump(host), lab.exec(host, "cat", LOCK, check=False)) for host in lab.hosts]


def names(lab):
    return {name for host in lab.hosts for name in lab.names(host)["domains"] if name.startswith(PREFIX)}


@pytest.mark.quick
@pytest.mark.oldest
def test_user_sees_only_own_vms(lab):
    write_inventory(lab, VARIABLES, {"h1": None, "h2": None})
    lines = shell(lab, "t-ann", LIST).stdout.splitlines()
    assert [line.split()[:3] for line in lines] == [["VM", "STATE", "HOST"], [OWN, "stopped", "h2"]]
    assert {"user": "t-ann", "action": "list", "result": "done"}.items() <= log(lab)[-1].items()


def test_life_of_a_vm(lab, send, run_module):
    name = f"{PREFIX}new"

    def documented(command):
        command = command.replace("build1", name).replace("debian", TEMPLATE).replace("2GiB", "128MiB")
        process = shell(lab, "t-ann", f"mkdir -p .ssh; echo {shlex.quote(key())} > .ssh/id_ed25519.pub; {command}")
        assert process.returncode == 0, process.stdout + str(log(lab)[-1])
        return process.stdout

    assert f"{name} is created on h1" in documented(CREATE)
    waited = assert_success(run_module("h1", "kvm_vm", name=name, state="running", wait_for="ssh"))
    address = re.search(r"192\.168\.\d+\.\d+", send("t-ann", "list"))[0]
    assert waited["vm"]["owner"] == "t-ann"
    login = "cat > $0; ssh -F none -i $0 -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null root@$1 hostname"
    assert (
        lab.exec("h1", "sh", "-c", f"umask 77; {login}", f"{HOME}/key", address, stdin=KEY_FILE.read_text())
        == f"{name}\n"
    )

    assert "Restart" in send("t-ann", "resize", name, "vcpus=2", "disk=200MiB")
    send("t-ann", "restart", name, "force=true")
    assert (lab.domain("h1", name).info()[3], lab.domain("h1", name).blockInfo("vda")[0]) == (2, 200 << 20)
    documented(SNAPSHOT)
    assert "the limit is 1" in send("t-ann", "snapshot", name, "snapshot=more", code=1)
    send("t-ann", "restore", name, "snapshot=clean")
    send("t-ann", "stop", name, "--force")
    assert not lab.domain("h1", name).isActive()
    documented(DELETE)
    assert names(lab) == {OWN, FOREIGN}
    assert "is not available" in send("t-bob", *new("new"), code=1)
    assert log(lab)[-1]["detail"].endswith("a VM in the trash on h1")


def test_forbidden_requests_are_refused_and_change_nothing(lab, send):
    lab.exec("h2", "virsh", "vol-create-as", POOL, f"{PREFIX}left-root.qcow2", "1M")
    before = state(lab)
    for words, answer in [
        (new("a", "network={{ lookup('pipe', 'touch /run/t-self') }}"), "contains a template"),
        (new("a", "memory=512MiB"), "memory: the limit is 512MiB, 16MiB is in use"),
        (new("left"), "is not available"),
        (new("planned"), "is not available"),
        (["resize", OWN, "disk=450MiB"], "storage: the limit is 400MiB"),
        (["delete", FOREIGN], "is not among your VMs"),
    ]:
        assert answer in send("t-ann", *words, code=1)
        entry = {"user": "t-ann", "action": words[0], "vm": words[1], "result": "refused"}
        assert entry.items() <= log(lab)[-1].items()
        assert state(lab) == before
    assert not lab.exec(NODE, "find", "/run", "-maxdepth", "1", "-name", "t-self")


def test_caller_cannot_choose_identity_or_configuration(lab):
    config = "printf '[defaults]\\ncollections_path=/none\\n' | tee ansible.cfg > .ansible.cfg; cd; id -u t-bob"
    uid = shell(lab, "t-ann", config).stdout.strip()
    variables = f"SUDO_UID={uid} SUDO_USER=t-bob JOB_ID=7 ANSIBLE_CONFIG=$HOME/ansible.cfg PYTHONPATH=$HOME"
    output = shell(lab, "t-ann", f"{variables} kvm-request list").stdout
    assert OWN in output
    assert FOREIGN not in output
    assert "not allowed to set" in shell(lab, "t-ann", f"sudo SUDO_UID={uid} kvm-request list").stdout
    assert "password is required" in shell(lab, "t-eve", "sudo -n kvm-request list").stdout


def test_setup_is_idempotent_checks_its_files_and_removes_the_command(lab, send):
    assert " changed=0 " in set_up(lab, patch=False).stdout
    lab.exec(NODE, "chown", "t-bob", self_service.INVENTORY)
    try:
        assert "ask an administrator" in send("t-ann", "list", code=1)
        assert "others than root can change this" in set_up(lab).stdout
    finally:
        lab.exec(NODE, "chown", "root", self_service.INVENTORY)
    write_inventory(lab, {})
    set_up(lab)
    assert not lab.exec(NODE, "find", "/etc/sudoers.d", "/usr/local/bin", "-name", "kvm-request")
    write_inventory(lab, VARIABLES)
    assert set_up(lab).returncode == 0


def test_job_shows_nothing_about_others_and_templates_nothing(lab, launch, tmp_path):
    run = launch("t-ann", "-v", action="resize", name=OWN, vcpus=2, memory="")
    assert run.code == 0, run.output
    assert lab.domain("h2", OWN).info()[3] == 2
    assert FOREIGN not in run.output + json.dumps(run.lines)
    run = launch("t-ann", "-v", action="delete", name=OWN)
    assert f"{OWN} is deleted." in run.output
    assert "not updated" not in run.output
    assert FOREIGN not in run.output + json.dumps(run.lines)
    run = launch("t-ann", action="start", name=f"{{{{ lookup('pipe', 'touch {tmp_path}/ran') }}}}")
    assert "contains a template" in run.output
    assert not (tmp_path / "ran").exists()
    assert {"user": "t-ann", "via": "AWX job 7", "result": "refused"}.items() <= log(lab)[-1].items()


def test_check_mode_changes_nothing(lab, launch):
    before = state(lab)
    run = launch("t-ann", "--check", action="create", name=f"{PREFIX}a", template=TEMPLATE, ssh_key=key())
    assert "The request is allowed." in run.output
    assert state(lab) == before


def test_variable_is_no_identity(monkeypatch):
    monkeypatch.delenv("SUDO_UID", raising=False)
    job = {"awx_job_id": 7, "awx_job_launch_type": "manual", "awx_user_name": "t-ann"}
    run = play("self_service", {**VARIABLES, **job, "kvm_request_action": "list"})
    assert run.code != 0
    assert "neither sudo nor AWX names its user" in " ".join(run.output.split())


def test_two_control_nodes_cannot_both_take_the_last_room(lab, launch):
    """Both wait for the lock of a killed request, so they are at the same point when it expires."""
    received = len(log(lab, "h1"))
    lab.exec("h1", "sh", "-c", f"printf killed > {LOCK}; touch -d '+170 seconds' {LOCK}")
    with ThreadPoolExecutor() as pool:
        command = pool.submit(shell, lab, "t-ann", shlex.join(["kvm-request", *new("a")]))
        job = pool.submit(launch, "t-ann", action="create", name=f"{PREFIX}b", template=TEMPLATE, ssh_key=key())
        until(lambda: len(log(lab, "h1")) >= received + 2, 300)
        assert [entry["result"] for entry in log(lab, "h1")[received:]] == ["received", "received"]
        lab.exec("h1", "touch", "-d", "-181 seconds", LOCK)
    outputs = " ".join((command.result().stdout + job.result().output).split())
    assert outputs.count("is created on") == outputs.count("vms: the limit is 2, 2 is in use") == 1, outputs
    assert len(names(lab)) == 3


def test_dead_host_stops_growth_but_nothing_else(lab, send):
    write_inventory(lab, VARIABLES, {"h0": {"ansible_host": "h3", "ansible_port": 9}, "h1": None, "h2": None})
    assert "h0 did not answer" in send("t-ann", *new("a"), code=1)
    assert "h0 did not answer" in send("t-ann", "resize", OWN, "vcpus=2", code=1)
    send("t-ann", "start", OWN)
    assert lab.domain("h2", OWN).isActive()
    assert send("t-ann", "delete", OWN) == f"{OWN} is deleted.\n"


def test_snapshot_cannot_bring_back_a_size_or_an_owner(send, run_module):
    assert_success(run_module("h2", "kvm_vm", name=OWN, vcpus=3))
    assert_success(run_module("h2", "kvm_snapshot", vm=OWN, name="big"))
    assert_success(run_module("h2", "kvm_vm", name=OWN, vcpus=1))
    assert "resize the VM first" in send("t-ann", "restore", OWN, "snapshot=big", code=1)
    assert_success(run_module("h2", "kvm_vm", name=OWN, vcpus=3, owner="t-bob"))
    assert "another owner" in send("t-bob", "restore", OWN, "snapshot=big", code=1)
    send("t-bob", "delete_snapshot", OWN, "snapshot=big")


def test_resize_keeps_the_other_disks(lab, send, run_module):
    disks = [{"name": "root", "size": "4MiB"}, {"name": "data", "size": "2MiB"}]
    assert_success(run_module("h2", "kvm_vm", **{**SMALL, "disks": disks}, name=f"{PREFIX}two", owner="t-ann"))
    send("t-ann", "resize", f"{PREFIX}two", "disk=8MiB")
    assert [lab.domain("h2", f"{PREFIX}two").blockInfo(disk)[0] >> 20 for disk in ("vda", "vdb")] == [8, 2]


def test_desktop_is_taken_opened_and_returned(lab, send, run_module, tmp_path):
    pool = {**VARIABLES["kvm_vm_pools"][0], "graphics": [{"type": "vnc"}]}
    variables = {**VARIABLES, "kvm_vm_pools": [pool]}
    write_inventory(lab, variables)
    # Only h1 has the template.
    inventory = yaml.safe_load(INVENTORY.read_text())
    inventory["kvm_hosts"]["hosts"] = {"h1": None}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(inventory))
    run = run_playbook("kvmops.datacenter.assign", {"kvm_vm_pools": [pool]}, inventory=tmp_path / "hosts.yml")
    assert run.code == 0, run.output
    assert send("t-cid", "take", DESK) == f"{DESK}-01 is yours.\n"
    install("h1")
    try:
        assert redeem(lab, "h2", send("t-cid", "console", f"{DESK}-01").split()[-1])[0] == 200
    finally:
        uninstall(run_module, "h1")
    send("t-cid", "return", f"{DESK}-01")
    assert not lab.domain("h1", f"{DESK}-01").isActive()
    assert "t-cid" not in lab.domain_xml("h1", f"{DESK}-01")


def test_provision_neither_purges_nor_adopts_the_vm_of_a_user(lab, send, run_module):
    send("t-ann", *new("a", "memory=32MiB"))
    fleet = {"kvm_fleet_name": "t-self", "kvm_purge": True, "kvm_purge_all": True, "kvm_vm_defaults": {}}
    run = play("provision", {**fleet, "kvm_vms": [{"name": f"{PREFIX}a"}]})
    assert "a user has created it through self_service" in str(run.failures())
    assert play("provision", {**fleet, "kvm_vms": [{"name": f"{PREFIX}a", "owner": "t-ann"}, {"name": OWN}]}).code == 0
    assert play("provision", {**fleet, "kvm_vms": []}).code == 0
    assert_success(run_module("h1", "kvm_fleet", fleet="t-self", vms=[], purge=True, purge_all=True))
    assert names(lab) == {f"{PREFIX}a", FOREIGN}
