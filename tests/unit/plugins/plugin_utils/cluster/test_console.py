# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The planners of the playbook console and of the role web_console, and the commands for the control node."""

from __future__ import annotations

import shlex

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs import web_console
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.console import planner as console
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.console.access import (
    Route,
    access_to,
    ssh_arguments,
)

from tests.unit.plugins.plugin_utils.cluster.pictures import cluster, settings_of, steps_of, vm

URI = "qemu:///system"
REMOTE, LOCAL = Route(URI, "h1"), Route(URI)


def test_vms_with_the_same_name_get_different_files():
    vms = {"h1": [vm("a")], "h2": [vm("a")], "h3": [vm("b"), vm("c")]}
    parts = console.plan_consoles(cluster("kvm", vms, select="a,b,b*", console_dest="/out")).parts
    assert [(part["names"], part["dest"]) for part in parts.values()] == [
        (["a"], "/out/h1"),
        (["a"], "/out/h2"),
        (["b"], "/out"),
    ]


@pytest.mark.parametrize(("select", "message"), [(None, "kvm_select is not set"), ("b", "VMs on h2, h3 were not read")])
def test_selection_without_a_vm(select, message):
    with pytest.raises(ValidationError, match=message):
        console.plan_consoles(cluster("kvm", {"h1": [vm("a")]}, select=select))


@pytest.mark.parametrize(
    ("values", "changed", "missing", "steps"),
    [
        ({}, True, ["novnc"], ["packages:h1", "keys:h1"]),
        ({}, False, [], ["certify:h1"]),
        ({"certificate": "/own.pem"}, False, [], ["configure:h1"]),
        ({"active": False}, True, [], ["remove:h1"]),
        ({"active": False}, False, [], []),
    ],
)
def test_steps_of_the_role(values, changed, missing, steps):
    result = {"changed": changed, "host": {"missing_packages": missing, "identity": {"request": "PEM"}}}
    picture = cluster("web_console", {"h1": []}, facts={"h1": {"_web_console": result, "options": {}}}, **values)
    assert steps_of(web_console.plan_console(picture)) == steps


@pytest.mark.parametrize(
    ("values", "problems"),
    [
        ({}, 0),
        ({"port": 0}, 1),
        ({"renew_days": 365}, 1),
        ({"awx_job_id": 1}, 1),
        ({"awx_job_id": 1, "active": False}, 0),
    ],
)
def test_variables_of_the_role(values, problems):
    assert len(list(web_console.check(settings_of("web_console", **values)))) == problems


def access(route, name="a", **display):
    graphics = [{"type": "spice", **display}]
    return access_to({"name": name, "uuid": "UUID", "serial": True, "graphics": graphics, "notes": []}, route)


@pytest.mark.parametrize(
    ("route", "display", "viewer", "target"),
    [
        (REMOTE, {"address": "::1", "port": 5900}, "host=127.0.0.1\nport=2", ":[::1]:5900 h1"),
        (REMOTE, {"address": "127.0.0.1", "tls_port": 5901}, "host=127.0.0.1\ntls-port=2", ":127.0.0.1:5901 h1"),
        (REMOTE, {"address": "::", "port": 5900}, "host=h1\nport=5900", None),
        (REMOTE, {"address": "192.0.2.1", "port": 5900}, "host=192.0.2.1\nport=5900", None),
        (LOCAL, {"address": "127.0.0.1", "port": 5900}, "host=127.0.0.1\nport=5900", None),
    ],
)
def test_viewer_and_tunnel(route, display, viewer, target):
    found = access(route, **display)
    assert viewer in found["viewer"]
    assert " ".join(shlex.split(found["tunnel_command"])).endswith(target) if target else "tunnel_command" not in found


def test_arguments_of_ansible_for_ssh():
    shared = "-C -o ControlMaster=auto -o 'ControlPath=~/a b' -F ssh.cfg"
    settings = [shared, "-o 'ProxyCommand=sshpass -p secret ssh -W %h:%p gate'", "-o 'ProxyCommand=nc %h 22'"]
    assert ssh_arguments(settings) == ["-F", "ssh.cfg", "-o", "ProxyCommand=nc %h 22"]


def test_loopback_address_of_a_remote_uri_is_not_offered():
    found = access(Route("qemu+ssh://h1/system"), address="127.0.0.1", port=5900)
    assert found.keys() == {"serial_command", "notes"}


@pytest.mark.parametrize(("name", "domain"), [("it's $HOME; a", "it's $HOME; a"), ("7", "UUID")])
def test_name_passes_both_shells(name, domain):
    *ssh, command = shlex.split(access(Route(URI, "h1", ["-l", "anna"], become=True), name)["serial_command"])
    assert ssh == ["ssh", "-l", "anna", "-t", "h1"]
    assert shlex.split(command) == ["sudo", "virsh", "-c", URI, "console", "--domain", domain]
