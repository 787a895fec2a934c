# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook console, the module kvm_console, and the web console without a browser."""

from __future__ import annotations

import configparser
import shlex
import socket
import subprocess
from contextlib import suppress
from dataclasses import replace

import pytest
import yaml

from tests.integration.playbooks.running import INVENTORY, run_command, run_playbook
from tests.integration.support.browser import until
from tests.integration.support.consoles import connect, install, link_to, redeem, request, uninstall
from tests.integration.support.fixtures import assert_success
from tools.pages import commands

OPEN, SCREENSHOTS, _ = commands("console.md")
TINY = {"memory": "32MiB", "disks": [], "nics": [], "state": "running"}
LINKS, PNG = "/run/kvmops-console/links", b"\x89PNG\r\n\x1a\n"
REFUSED, GONE, LIMITED = 403, 410, 429


@pytest.fixture(scope="module")
def service(prepared_host, run_module):
    install("h1")
    yield
    uninstall(run_module, "h1")


def consoles(vm, dest, *names, **options):
    result = assert_success(
        vm.modules(vm.host, "kvm_console", names=list(names) or [vm.name], dest=str(dest), **options)
    )
    return result, *result["consoles"]


@pytest.mark.quick
@pytest.mark.debian12
def test_playbook_shows_a_link_that_works_once(service, vm, lab, tmp_path):
    vm.ensure(**TINY)
    command = f"{OPEN.replace('web01', vm.name)} --limit h1"

    run = run_command(command, {"kvm_console_dest": str(tmp_path), "kvm_console_screenshot": True})

    assert run.code == 0, run.output
    ((_host, result),) = run.results("kvm_console")
    (console,) = result["consoles"]
    assert [way for way in ("link", "tunnel_command", "serial_command") if console[way] not in run.output] == []
    assert (tmp_path / f"{vm.name}.png").read_bytes().startswith(PNG)
    status, viewer = redeem(lab, "h2", console["link"])
    assert (status, connect(lab, "h2", viewer)) == (200, 101)
    assert (redeem(lab, "h2", console["link"])[0], connect(lab, "h2", viewer)) == (REFUSED, REFUSED)


def test_secrets_are_neither_stored_nor_logged(service, vm, lab):
    vm.ensure(**TINY)
    link = link_to(vm)
    stored = lab.exec("h1", "grep", "-r", "", LINKS)
    viewer = redeem(lab, "h2", link)[1]
    connect(lab, "h2", viewer)
    redeem(lab, "h2", link)
    request(lab, "h2", "/" + link.partition("#")[2])

    journal = lab.exec("h1", "sh", "-c", "journalctl --sync; journalctl --output=export --since=-10min | strings")
    assert vm.domain.UUIDString() in stored
    assert f"10.77.0.12: opened the console of VM {vm.domain.UUIDString()}" in journal
    assert [
        secret for secret in (link.partition("#")[2], viewer.rpartition("/")[2]) if secret in stored + journal
    ] == []


def test_link_never_reaches_another_vm_with_the_name_and_the_port(service, vm, lab):
    vm.ensure(**TINY)
    port, stopped, replaced = vm.live.xpath("//graphics/@port"), link_to(vm), link_to(vm)
    viewer = redeem(lab, "h2", link_to(vm))[1]
    vm.domain.destroy()
    assert redeem(lab, "h2", stopped)[0] == GONE

    vm.ensure(state="absent")
    vm.ensure(**TINY)

    assert vm.live.xpath("//graphics/@port") == port
    assert (redeem(lab, "h2", replaced)[0], connect(lab, "h2", viewer)) == (GONE, REFUSED)


def test_expired_links_are_refused_and_deleted(service, vm, lab):
    vm.ensure(**TINY)
    lab.exec("h1", "rm", "-rf", LINKS)
    opened, _forgotten = link_to(vm, valid_for=1), link_to(vm, valid_for=1)
    lab.exec("h1", "sleep", "1")
    assert redeem(lab, "h2", opened)[0] == REFUSED
    link_to(vm)
    assert len(lab.files("h1", LINKS)) == 1


def test_limit_applies_to_one_address(service, vm, lab):
    vm.ensure(**TINY)
    link = link_to(vm, valid_for=600)
    until(lambda: redeem(lab, "h3", "#mistyped")[0] == LIMITED)
    assert (redeem(lab, "h3", link)[0], redeem(lab, "h2", link)[0]) == (LIMITED, 200)


def test_service_is_unprivileged_and_lists_no_files(service, lab):
    assert [request(lab, "h2", path)[0] for path in ("/", "/app/", "/proxy.py", "/spice/main.js")] == [
        200,
        404,
        404,
        200,
    ]
    pid = lab.exec("h1", "systemctl", "show", "--value", "--property=MainPID", "kvmops-console").strip()
    assert lab.exec("h1", "stat", "--format=%U", f"/proc/{pid}").strip() == "kvmops-console"
    own, hosts = lab.exec("h1", "readlink", f"/proc/{pid}/ns/net", "/proc/1/ns/net").split()
    assert own != hosts
    purposes = lab.exec("h1", "openssl", "x509", "-in", "/etc/kvmops-console/certificate.pem", "-noout", "-purpose")
    assert {"SSL client : No", "SSL server : Yes"} <= set(purposes.splitlines())


def test_check_mode_creates_no_link_and_no_file(service, vm, lab, tmp_path):
    vm.ensure(**TINY)
    lab.exec("h1", "mkdir", "-p", LINKS)
    before = lab.files("h1", LINKS)
    checked, console = consoles(vm, tmp_path / "new", screenshot=True, check=True)
    assert ("link" in console, lab.files("h1", LINKS), list(tmp_path.iterdir())) == (False, before, [])
    assert checked["plan"] == consoles(vm, tmp_path / "new", screenshot=True)[0]["plan"]


@pytest.mark.debian12
def test_offer_follows_the_devices(vm, tmp_path):
    devices = {
        "bare": {"graphics": [], "videos": [], "serials": [], "consoles": []},
        "public": {"graphics": [{"listen": {"address": "0.0.0.0"}, "password": "s3cr3t"}]},
        "closed": {"graphics": [{"listen": {"type": "none"}}]},
        "off": {"state": "stopped"},
    }
    names = [f"{vm.name}-{name}" for name in devices]
    for name, options in zip(names, devices.values()):
        replace(vm, name=name).ensure(**{**TINY, **options})

    result, *found = consoles(vm, tmp_path, *names, link=False, screenshot=True)

    ways = {"viewer_file", "tunnel_command", "serial_command", "screenshot"}
    assert [ways & console.keys() for console in found] == [
        set(),
        {"viewer_file", "serial_command", "screenshot"},
        {"serial_command", "screenshot"},
        set(),
    ]
    assert [len(console["notes"]) for console in found] == [2, 0, 1, 1]
    assert "s3cr3t" not in str(result)
    assert not consoles(vm, tmp_path, *names, link=False)[0]["changed"]


def greeting(port):
    with suppress(ConnectionRefusedError), socket.create_connection(("127.0.0.1", port), 60) as connection:
        return connection.recv(3)


@pytest.mark.parametrize("listen", ["address", "socket"])
def test_viewer_file_leads_through_the_tunnel(vm, tmp_path, listen):
    vm.ensure(**TINY, graphics=[{"listen": {"type": listen}}])
    _result, console = consoles(vm, tmp_path, link=False)
    viewer = configparser.ConfigParser()
    viewer.read(console["viewer_file"])
    assert (viewer["virt-viewer"]["type"], viewer["virt-viewer"]["host"]) == ("vnc", "127.0.0.1")
    with subprocess.Popen(shlex.split(console["tunnel_command"]), stdin=subprocess.DEVNULL) as tunnel:
        try:
            assert until(lambda: greeting(int(viewer["virt-viewer"]["port"]))) == b"RFB"
        finally:
            tunnel.terminate()


def test_serial_command_connects(vm, tmp_path):
    vm.ensure(**TINY)
    program, *arguments = shlex.split(consoles(vm, tmp_path, link=False)[1]["serial_command"])
    # The second -t gives virsh a terminal, although this process has none.
    with subprocess.Popen([program, "-t", *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as ssh:
        first = ssh.stdout.readline().decode()
        ssh.terminate()
    assert f"Connected to domain '{vm.name}'" in first


def test_qemu_that_hangs_costs_only_its_screenshot(vm, lab, tmp_path):
    other = replace(vm, name=f"{vm.name}2")
    for each in (vm, other):
        each.ensure(**TINY)
    pid = lab.exec("h1", "cat", f"/run/libvirt/qemu/{vm.name}.pid")
    lab.exec("h1", "kill", "-STOP", pid)
    try:
        _result, hung, well = consoles(vm, tmp_path, vm.name, other.name, link=False, screenshot=True)
    finally:
        lab.exec("h1", "kill", "-CONT", pid)
    assert ("screenshot" in hung, "serial_command" in hung, "screenshot" in well) == (False, True, True)
    assert "has not answered" in hung["notes"][0]


def test_screenshots_with_a_dead_host(vm, tmp_path):
    machines = [vm, replace(vm, name=f"{vm.name}2")]
    for each in machines:
        each.ensure(**TINY)
    inventory = yaml.safe_load(INVENTORY.read_text())
    inventory["kvm_hosts"]["hosts"]["h3"]["ansible_port"] = 1
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(inventory))
    playbook, *options = shlex.split(SCREENSHOTS.replace("=screens", f"={tmp_path}/screens"))[3:]

    run = run_playbook(playbook, {}, *options, inventory=tmp_path / "hosts.yml")

    assert "Not read: h3." in run.output
    assert run.failures() == []
    assert all((tmp_path / f"screens/{each.name}.png").read_bytes().startswith(PNG) for each in machines)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"names": ["missing"]}, "VM 'missing' does not exist on this host"),
        ({"valid_for": 3601}, "valid_for 3601 is out of range"),
        ({"screenshot": True}, "screenshot needs dest"),
        ({"dest": "/dev/null/screens"}, "cannot be written"),
    ],
)
def test_bad_input(vm, options, message):
    vm.ensure(**TINY)
    result = vm.modules(vm.host, "kvm_console", **{"names": [vm.name], **options})
    assert (result["failed"], "exception" in result) == (True, False)
    assert message in result["msg"]
