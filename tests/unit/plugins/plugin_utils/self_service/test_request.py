# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The sender of a request, its options, and the lock of the hosts."""

from __future__ import annotations

import base64
import os
import subprocess
import sys

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.self_service import lease
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.self_service.request import (
    ACTIONS,
    Refusal,
    fields_of,
    read_request,
)
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.self_service.sender import sender_of

from tests.integration.support.job_templates import JOB_TEMPLATES

KEY = "ssh-ed25519 " + base64.b64encode(b"\0\0\0\x0bssh-ed25519\0\0\0 " + bytes(32)).decode()
CREATE = ["create", "a", "template=debian"]
JOB = {"awx_job_id": 7, "awx_job_launch_type": "manual", "awx_user_name": "ann"}


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (["list"], ("list", "", {})),
        (["Stop", "My VM", "--force"], ("stop", "My VM", {"force": True})),
        (["stop", "force=No", "name=a=b"], ("stop", "a=b", {"force": False})),
        (["delete-snapshot", "a", "--snapshot=1.0"], ("delete_snapshot", "a", {"snapshot": "1.0"})),
        (["resize", "007", "vcpus= 2", "memory=2G", "disk="], ("resize", "007", {"vcpus": 2, "memory": "2G"})),
        ([*CREATE, f"ssh-key={KEY} ann@pc\r\n"], ("create", "a", {"template": "debian", "ssh_key": KEY})),
    ],
)
def test_spellings(words, expected):
    assert read_request(fields_of(words)) == expected


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["migrate", "a"], "does not exist"),
        (["start"], "set name"),
        (["start", "a", "b"], "too many"),
        (["start", "a"] * 9, "more than 16"),
        (["start", "a", "force=true"], "not allowed"),
        (["start", "a\x1b[2J"], "printable"),
        (["start", "a" * 201], "at most 200"),
        (["start", "{% if 1 %}"], "template"),
        (["start", "../a"], "is a path"),
        (["resize", "a", "vcpus=0"], "from 1 to"),
        (["resize", "a", "memory=2048"], "no unit"),
        (["snapshot", "a", "snapshot=.."], "is invalid"),
        (["resize", "a", "disk=/etc/shadow"], "is not a size"),
        ([*CREATE, f"ssh_key={KEY}", "pool=/var/lib/libvirt/images"], "is a path"),
        *(([*CREATE, f"{name}=x"], f"option '{name}' is not allowed") for name in ("extra_xml", "volume")),
        (CREATE, "set ssh_key"),
        ([*CREATE, f"ssh_key={KEY}\nruncmd: [id]"], "one line"),
        ([*CREATE, f'ssh_key=command="id" {KEY}'], "no SSH public key"),
        ([*CREATE, "ssh_key=ssh-rsa AAAA"], "no SSH public key"),
        *(([*CREATE, f"{name}=x"], "not allowed") for name in ("owner", "project", "tags", "uuid", "host", "disks")),
    ],
)
def test_refusals(words, message):
    with pytest.raises(Refusal, match=message):
        read_request(fields_of(words))


@pytest.mark.parametrize("value", [["a"], {"a": 1}, 1.5])
def test_answers_are_text(value):
    with pytest.raises(Refusal, match="one line"):
        read_request({"action": "start", "name": value})


def test_survey_has_all_actions_and_options():
    survey = JOB_TEMPLATES["self_service"]["survey"]
    assert survey["kvm_request_action"]["choices"] == list(ACTIONS)
    options = {name for action in ACTIONS.values() for name in ("action", *action.required, *action.optional)}
    assert set(survey) == {f"kvm_request_{name}" for name in options}


def test_sender_comes_from_the_job_or_from_sudo():
    assert sender_of({"JOB_ID": "7", "SUDO_UID": "0"}, JOB) == ("ann", "AWX job 7")
    assert sender_of({"SUDO_UID": "0", "SUDO_USER": "bob"}, JOB) == ("root", "sudo")


@pytest.mark.parametrize(
    ("environment", "variables"),
    [
        ({}, JOB),
        ({"JOB_ID": "8"}, JOB),
        ({"JOB_ID": "7"}, {**JOB, "awx_job_launch_type": "workflow"}),
        ({"JOB_ID": "7"}, {**JOB, "awx_user_name": None}),
        ({"SUDO_UID": "x"}, {}),
    ],
)
def test_unknown_sender_is_refused(environment, variables):
    with pytest.raises(Refusal):
        sender_of(environment, variables)


def test_lock_expires_unless_its_module_runs():
    first = f"first-{os.getpid()}"
    assert lease.try_acquire(first)
    lease.release("second")
    assert not lease.try_acquire("second")
    os.utime(f"{lease.lock_file()}.request", (0, 0))
    command, pipe = [sys.executable, "-Sc", "print(flush=True); open(0).read()"], subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, env={lease.MARKER: first}) as module:
        module.stdout.readline()
        assert not lease.try_acquire("second")
    assert lease.try_acquire("second")
    lease.release("second")
    assert not lease.renew(first)
