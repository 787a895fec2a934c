# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of docs/register-hosts.md. h1 is the receiver, and the bare host h2 joins it in the last tests.

No installer and no cloud-init runs here: the tests run the scripts that the snippets contain.
"""

from __future__ import annotations

import os
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import yaml

from tests.ha.support import DirectLab, eventually
from tests.integration.support.fixtures import TINY
from tests.integration.support.job_templates import run_job_template
from tests.integration.support.lab import run_lab
from tests.integration.support.registration import HOME, REMOVE_RECEIVER, Project, texts
from tests.integration.support.saved_modules import add_user, save_bytecode
from tests.onboarding.support import commands, shell

INVITE, SAVE, LIST, SHOW_KEY, APPROVE, REJECT, INVITATIONS, REVOKE, LOG = commands("register-hosts.md")
HOST_KEY = "/etc/ssh/ssh_host_ed25519_key"
CLIENT = "ssh -T -i /root/token -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -l kvmops-register"
STATE = f"find {HOME} -type f -exec sha256sum {{}} + | sort"
# Nothing in the lab has this address.
DEAD = {"ansible_host": "10.77.0.19", "ansible_timeout": 2}
VARIABLES = {
    "kvm_allow_emulation": True,
    "kvm_ca_directory": "{{ inventory_dir }}/../ca",
    "kvm_libvirt_settings": {"libvirtd": {"host_uuid_source": "machine-id"}},
    "kvm_pools": [{"name": "default", "target": "/var/lib/libvirt/images"}],
    "kvm_templates": [{"name": "tiny", "src": TINY, "pool": "default"}],
    "kvm_vms": [{"name": "web", "template": "tiny", "memory": "128MiB", "nics": [], "state": "running"}],
}


@pytest.fixture(scope="module")
def hosts():
    if not os.environ.get("KVMOPS_KEEP_LAB"):
        run_lab("down")
    run_lab("up", "--bare", "--hosts=2")
    return DirectLab()


@pytest.fixture
def project(hosts, tmp_path):
    """The key of the control node is new, and only h1 has it."""
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / "key"], check=True)
    shell(hosts, "h1", f"{REMOVE_RECEIVER}; echo '{(tmp_path / 'key.pub').read_text()}' >>/root/.ssh/authorized_keys")
    add_user(hosts, "h1")
    for host in ("h1", "h2"):
        save_bytecode(hosts, host)
    return Project(tmp_path, tmp_path / "key", **VARIABLES)


def attempt(hosts, script):
    """Return the output of a script on h2, which ends with its exit code."""
    return hosts.exec("h2", "sh", "-c", 'sh -c "$0" 2>&1; echo "code $?"', script).strip()


def invite(hosts, project, **variables):
    """Return the ID and the command of a new invitation. h2 gets its token as a file."""
    output = project.play("invite", **variables).output
    command = texts(output)["command.sh"]
    shell(hosts, "h2", f"umask 077; echo {re.findall(r'''TOKEN=('[^']*')''', command)[0]} >/root/token")
    return re.findall(r"Invitation (\S+)", output)[0], command


def send(hosts, name="new", key=f"$(cut -d' ' -f1,2 {HOST_KEY}.pub)", more=""):
    """Send a request without the command of the invitation."""
    return attempt(hosts, f"printf 'format=1\\nname={name}\\nkey=%s\\n{more}' \"{key}\" | {CLIENT} h1")


def fingerprint(hosts):
    return shell(hosts, "h2", SHOW_KEY).split()[1]


def pending(hosts):
    return shell(hosts, "h1", f"ls {HOME}/requests").split()


def log_of(hosts, name):
    return [line for line in shell(hosts, "h1", f"journalctl --sync; {LOG}").splitlines() if name in line]


def test_check_mode_creates_no_token(hosts, project):
    run = project.run(INVITE, "--check", "--diff")
    assert run.changed["h1"] == 1
    assert "create account kvmops-register" in run.output
    assert "PRIVATE KEY" not in run.output
    assert shell(hosts, "h1", f"getent passwd kvmops-register || ls {HOME} || echo none") == "none"


def test_saved_token_is_in_no_output_and_not_on_the_receiver(hosts, project, tmp_path):
    output = project.run(SAVE.replace("=invitations", f"={tmp_path}/saved"), "-vvv", "--diff").output
    files = {path.name: path for path in tmp_path.glob("saved/inv-*/*")}
    assert [path.stat().st_mode & 0o777 for path in files.values()] == [0o600] * 4
    secret = files["command.sh"].read_text().split("PRIVATE KEY-----\n")[1].splitlines()[3]
    assert secret not in output + shell(hosts, "h1", f"journalctl; cat {HOME}/.ssh/*")
    assert attempt(hosts, files["command.sh"].read_text()).endswith("code 0")


def test_bad_requests_are_refused_and_logged(hosts, project):
    name, _command = invite(hosts, project)
    answers = {
        "more than 4096 bytes": attempt(hosts, f"yes | {CLIENT} h1"),
        "took more than 10 s": attempt(hosts, f"for i in $(seq 60); do printf x; sleep 1; done | {CLIENT} h1"),
        "malformed": send(hosts, more="ansible_connection=local\\n"),
        "name is invalid": send(hosts, name="{{ 7*7 }}"),
        "no Ed25519 key": send(hosts, key="ssh-ed25519 AAAA"),
    }
    log = log_of(hosts, name)
    for (reason, answer), line in zip(answers.items(), log, strict=True):
        assert (reason in answer, reason in line, answer[-6:]) == (True, True, "code 1"), answer
    assert pending(hosts) == []
    assert "uid=" not in attempt(hosts, f"{CLIENT} h1 id </dev/null")
    assert "administratively prohibited" in attempt(hosts, f"{CLIENT} -W h1:22 h1 </dev/null")
    assert send(hosts, more="cpu={{ 7*7 }}\\033[2J\\n").endswith("code 0")
    assert "  cpu: {{ 7*7 }}\\x1b[2J\n" in project.run(LIST).output


def test_one_of_several_requests_at_once_is_stored(hosts, project):
    name, _command = invite(hosts, project)
    with ThreadPoolExecutor(6) as pool:
        answers = list(pool.map(lambda number: send(hosts, f"new{number}"), range(6)))
    assert sorted("already used" in answer for answer in answers) == [False, *[True] * 5]
    assert (len(log_of(hosts, name)), pending(hosts)) == (6, [f"{name}.json"])


def test_expired_and_revoked_tokens(hosts, project):
    expired, command = invite(hosts, project, kvm_invite_valid_for=1)
    time.sleep(1)
    assert "has expired" in attempt(hosts, command)
    assert "has expired" in log_of(hosts, expired)[0]
    shell(hosts, "h1", f"sed -i 's/expiry-time=\"..../expiry-time=\"2001/' {HOME}/.ssh/authorized_keys")
    assert "used, expired, or revoked" in attempt(hosts, command)
    name, command = invite(hosts, project)
    assert f"{expired} on h1: expired\n{name} on h1: open for 3 h\n" in project.run(INVITATIONS).output
    shell(hosts, "h2", f"{CLIENT} -f -N -M -S /root/open h1 >/dev/null 2>&1")
    assert [project.run(REVOKE.replace("INVITATION", name)).changed["h1"] for _run in range(2)] == [1, 0]
    assert "used, expired, or revoked" in attempt(hosts, command)
    assert "was revoked" in attempt(hosts, f"{CLIENT} -S /root/open h1 </dev/null; ssh -S /root/open -O exit h1")


def test_new_host_verifies_the_receiver(hosts, project):
    """h2 itself answers at this address."""
    _name, command = invite(hosts, project, kvm_invite_address="10.77.0.12")
    assert attempt(hosts, command).endswith("has another host key; nothing was sent.\ncode 1")


@pytest.mark.parametrize("file", ["cloud-init.yml", "preseed.cfg", "kickstart.cfg"])
def test_snippet_registers_with_the_keys_of_the_first_boot(hosts, project, file):
    text = texts(project.run(INVITE).output)[file]
    shell(hosts, "h2", f"mkdir -p /root/keys; mv {HOST_KEY}* /root/keys")
    try:
        if file == "cloud-init.yml":
            shell(hosts, "h2", *yaml.safe_load(text)["runcmd"])
        elif file == "preseed.cfg":
            assert attempt(hosts, f"debconf-set-selections --checkonly <<'END'\n{text}END") == "code 0"
            shell(hosts, "h2", text.split("late_command string in-target ")[1])
        else:
            shell(hosts, "h2", re.findall(r"\A%post.*?\n(.*)^%end\n\Z", text, re.S | re.M)[0])
        if file != "cloud-init.yml":
            run_lab("stop", "h2")
            run_lab("start", "h2")
        eventually(lambda: shell(hosts, "h2", "systemctl show -P ExecMainStatus kvmops-register") == "75")
        assert pending(hosts) == []
    finally:
        shell(hosts, "h2", "mv /root/keys/* /etc/ssh; systemctl reset-failed ssh; systemctl restart ssh")
    eventually(lambda: not shell(hosts, "h2", "find /etc -name 'kvmops-register*' -not -path '*/sudoers.d/*'"))
    assert len(pending(hosts)) == 1


def test_request_takes_nothing_from_others(hosts, project):
    own, before = fingerprint(hosts), project.known_hosts.read_text()
    invite(hosts, project)
    send(hosts, name="H1")
    assert "Problem: h1: this name belongs to the host h1" in project.run(LIST).output
    taken = {"kvm_approve_name": "new", "kvm_approve_address": "10.78.0.11"}
    refused = project.play("approve", code=2, kvm_approve_fingerprints=own, **taken)
    assert "10.78.0.11 belongs to the host h1" in refused.failures()[0]
    invite(hosts, project)
    other = re.findall(r"SHA256:\S+", send(hosts, key=" ".join(before.split()[1:3])))[0]
    assert "the host h1 has this key" in project.play("approve", code=2, kvm_approve_fingerprints=other).failures()[0]
    project.run(REJECT.replace("FINGERPRINT", f"{own},{other}"))
    assert "Permission denied" in send(hosts)
    assert (pending(hosts), project.known_hosts.read_text()) == ([], before)
    assert [path.name for path in project.inventory.iterdir()] == ["hosts.yml"]


def test_interrupted_approval_with_a_dead_host(hosts, project):
    project.set_hosts(kvm_hosts={"hosts": {"dead": DEAD, "h1": None}})
    attempt(hosts, invite(hosts, project)[1])
    options, before = {"kvm_approve_fingerprints": fingerprint(hosts)}, shell(hosts, "h1", STATE)
    checked = project.play("approve", "--check", "--diff", **options)
    assert "dead did not answer" in checked.output
    assert (shell(hosts, "h1", STATE), list(project.inventory.glob("reg*"))) == (before, [])
    shell(hosts, "h1", f"mount --bind -o ro {HOME} {HOME}")
    try:
        project.play("approve", code=2, **options)
    finally:
        shell(hosts, "h1", f"umount {HOME}")
    assert (len(pending(hosts)), len(list(project.inventory.glob("reg*")))) == (1, 1)
    assert [sum(project.play("approve", **options).changed.values()) for _run in range(2)] == [1, 0]
    assert (pending(hosts), sum(checked.changed.values())) == ([], 2)
    assert len(project.known_hosts.read_text().splitlines()) == 2


def test_jobs_with_a_receiver_outside_of_the_datacenter(hosts, project, tmp_path, monkeypatch):
    """As in AWX, the key is only in an agent, and the inventory cannot be written. The account ops is new."""
    project.ssh_config.write_text(re.sub(r"IdentityFile .*\n.*", "IdentityFile none", project.ssh_config.read_text()))
    project.set_hosts(kvm_receivers={"hosts": {"h1": None}})
    monkeypatch.setenv("SSH_AUTH_SOCK", f"{tmp_path}/agent")
    job_id, answers = {"awx_job_id": 1}, {"kvm_approve_fingerprints": fingerprint(hosts)}
    with subprocess.Popen(["ssh-agent", "-D", "-a", f"{tmp_path}/agent"]) as agent:
        try:
            eventually(lambda: subprocess.run(["ssh-add", tmp_path / "key"], check=False).returncode == 0)
            job = run_job_template("invite", {}, project.inventory, {**job_id, "kvm_invite_user": "ops"})
            assert attempt(hosts, texts(job.output)["command.sh"]).endswith("code 0")
            job = run_job_template("approve", answers, project.inventory, job_id)
            assert "not in the inventory yet" in job.output, job.output
            ((name, text),) = texts(job.output).items()
            assert (len(pending(hosts)), list(project.inventory.glob("reg*"))) == (1, [])
            (project.inventory / name).write_text(text)
            assert run_job_template("approve", answers, project.inventory, job_id).code == 0
            assert pending(hosts) == []
            assert "uid=0" in ansible(project, "kvm_hosts", "-e", "ansible_user=ops", "--become")
        finally:
            agent.terminate()


def ansible(project, pattern, *options):
    """Return the output of id, over a new connection, and without the check of host keys that AWX also turns off."""
    variables = ["-e", "ansible_control_path=none", "-e", "ansible_host_key_checking=false"]
    command = ["ansible", "-i", project.inventory, pattern, "-m", "raw", "-a", "id", *variables, *options]
    return subprocess.run(command, input="", capture_output=True, text=True, check=False).stdout


def test_only_the_pinned_key_is_accepted(hosts, project):
    attempt(hosts, invite(hosts, project)[1])
    project.play("approve", kvm_approve_fingerprints=fingerprint(hosts), kvm_approve_name="new")
    project.known_hosts.write_text("")
    assert "uid=" in ansible(project, "new")
    shell(hosts, "h2", f"mkdir -p /root/keys; mv {HOST_KEY}* /root/keys; ssh-keygen -qN '' -t ed25519 -f {HOST_KEY}")
    try:
        project.known_hosts.write_text(f"10.77.0.12 {shell(hosts, 'h2', f'systemctl restart ssh; cat {HOST_KEY}.pub')}")
        assert "Host key verification failed" in ansible(project, "new")
    finally:
        shell(hosts, "h2", "mv /root/keys/* /etc/ssh; systemctl restart ssh")


def test_bare_host_is_onboarded_and_receives_a_live_migration(hosts, project):
    """Both hosts get the default profile."""
    project.play("site")
    assert "libvirt" not in shell(hosts, "h2", "dpkg-query --show")
    assert attempt(hosts, texts(project.run(INVITE).output)["command.sh"]).endswith("code 0")
    (name,) = re.findall(
        rf"(\S+) from 10.77.0.12 .*\n  fingerprint: {re.escape(fingerprint(hosts))}", project.run(LIST).output
    )
    approve = APPROVE.replace("FINGERPRINT", fingerprint(hosts))
    assert "cannot show the onboarding" in project.run(approve, "--check").output
    project.run(approve)
    assert sum(project.run(approve).changed.values()) == 0
    project.play("site")
    run = project.play("migrate", kvm_select="web", kvm_migrate_destination=name)
    assert any("(live" in line["summary"] for _host, result in run.results("kvm_migrate") for line in result["plan"])
    assert shell(hosts, "h2", "virsh domstate --reason web") == "running (migrated)"
    eventually(lambda: "return" in attempt(hosts, """virsh qemu-agent-command web '{"execute": "guest-ping"}'"""))
