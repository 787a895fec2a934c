# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The web console on the hosts of the lab, and a client for it that runs on another host."""

from __future__ import annotations

import json

from tests.integration.playbooks.running import run_command
from tests.integration.support.fixtures import assert_success
from tools.pages import commands

_, _, INSTALL = commands("console.md")
AUTHORITY = "/var/lib/kvmops-lab/hosts/ca/kvm_hosts/1/ca-cert.pem"
# The names of the hosts cannot be resolved in the control network.
ENABLED = {"kvm_web_console": True, "kvm_console_address": "10.77.0.1{{ inventory_hostname[1] }}"}
_CLIENT = """
import http.client, json, ssl, sys
address, method, path, headers = json.load(sys.stdin)
try:
    client = http.client.HTTPSConnection(address, timeout=60, context=ssl._create_unverified_context())
    client.request(method, path, headers=headers)
    response = client.getresponse()
    print(json.dumps([response.status, response.read().decode()]))
except ConnectionRefusedError:
    print('[0, ""]')
"""
_UPGRADE = {"Upgrade": "websocket", "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ=="}


def install(hosts, *options, code=0, **variables):
    """Run the part of site for the console, as the manual does."""
    run = run_command(" ".join([INSTALL, "--limit", hosts, *options]), {**ENABLED, **variables})
    assert run.code == code, run.output
    return run


def uninstall(run_module, *hosts):
    for host in hosts:
        assert_success(run_module(host, "_web_console", name=host, state="absent"))


def request(lab, client, path, method="GET", headers=None, address="h1:6080"):
    """Return the status and the text of an answer. The status is 0 if the port is closed."""
    return tuple(
        json.loads(lab.exec(client, "python3", "-c", _CLIENT, stdin=json.dumps([address, method, path, headers or {}])))
    )


def redeem(lab, client, link):
    """Send the token of a link to h1, as its start page does."""
    return request(lab, client, "/open", "POST", {"Authorization": f"Bearer {link.partition('#')[2]}"})


def connect(lab, client, viewer):
    """Return the status with which h1 answers the WebSocket of a viewer page."""
    return request(lab, client, "/" + viewer.partition("path=")[2], headers=_UPGRADE)[0]


def link_to(vm, **options):
    return assert_success(vm.modules(vm.host, "kvm_console", name=vm.name, **options))["consoles"][0]["link"]
