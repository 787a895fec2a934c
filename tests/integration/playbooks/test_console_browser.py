# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chromium opens the console of a guest, sees its screen, and types a command."""

from __future__ import annotations

from dataclasses import replace

import pytest

from tests.integration.support.browser import chromium, until
from tests.integration.support.cleaning import remove_all
from tests.integration.support.consoles import AUTHORITY, install, link_to, uninstall
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.guests import run_in_guest
from tests.integration.support.vms import Vm
from tools.link import ROOT

PREFIX = "t-browser-"
DESKTOP, TABLET = {"width": 1440, "height": 900}, {"width": 600, "height": 960, "touch": True}
# The numbers of the console of Linux, by the index of the color in a pixel.
COLORS = {0: 41, 1: 42, 2: 44}
# The box of the screen, if its center has the color.
SCREEN = """(() => {
  const canvas = document.querySelector("#noVNC_container canvas, #spice-screen canvas");
  const pixel = canvas.getContext("2d").getImageData(canvas.width / 2, canvas.height / 2, 1, 1).data;
  return [0, 1, 2].every(index => pixel[index] > 128 === (index === %d)) && canvas.getBoundingClientRect().toJSON();
})()"""


@pytest.fixture(scope="module")
def browser(prepared_host, run_module, tmp_path_factory):
    install("h1,h2")
    with chromium(tmp_path_factory.mktemp("chromium"), AUTHORITY) as started:
        yield started
    uninstall(run_module, "h1", "h2")


@pytest.fixture
def vm(lab, run_module, prepared_host):
    yield Vm(lab, run_module, prepared_host, f"{PREFIX}a")
    for host in ("h1", "h2"):
        remove_all(lab.libvirt(host), PREFIX)
        assert_success(run_module(host, "kvm_vm", name=f"{PREFIX}a", state="absent"))


def start(vm, **options):
    vm.ensure(template=TEMPLATE, clone="full", nics=[], state="running", wait_for="agent", timeout=300, **options)


def use(browser, vm, name, color, window):
    """The guest paints its screen, which the browser must show. Then the guest must run a typed command."""
    run_in_guest(vm, rf"printf '\033[{COLORS[color]}m\033[2J\033[H' > /dev/tty1")
    browser.open(link_to(vm), **window)
    box = until(lambda: browser.value(SCREEN % color))
    browser.click(box["x"] + box["width"] / 2, box["y"] + box["height"] / 2)

    def has_run():
        """The first line starts the shell. The first keys after a migration can be lost, so this is repeated."""
        browser.type(f"\ntouch /root/{name}\n")
        print(run_in_guest(vm, "sleep 1; tr -s ' ' < /dev/vcs1"))
        return name in run_in_guest(vm, "ls /root").split()

    until(has_run)
    keep(browser, name)
    return box


def keep(browser, name):
    """Save a picture of the page for people to look at."""
    (ROOT / ".cache/logs").mkdir(parents=True, exist_ok=True)
    browser.save(ROOT / f".cache/logs/console-{name}.png")


def refusal(browser, link, window=DESKTOP):
    browser.open(link, **window)
    return until(lambda: browser.value("!document.getElementById('command').hidden && document.body.innerText"))


def test_desktop_tablet_and_migration(browser, vm, run_module):
    start(vm)
    for name, color, window in (("desktop", 0, DESKTOP), ("tablet", 1, TABLET)):
        box = use(browser, vm, name, color, window)
        assert 0.95 * window["width"] < box["width"] <= window["width"]
        assert box["bottom"] <= window["height"]

    old = link_to(vm, valid_for=3600)
    assert_success(run_module("h2", "kvm_pool", name="default", target="/var/lib/libvirt/images"))
    assert_success(run_module("h1", "kvm_migrate", name=vm.name, destination="h2", encryption="none", timeout=600))

    assert "no longer runs on this host" in refusal(browser, old)
    use(browser, replace(vm, host="h2"), "arrival", 2, DESKTOP)


def test_spice_with_a_password_and_without_a_port(browser, vm):
    start(vm, graphics=[{"type": "spice", "listen": {"type": "none"}, "password": "not-needed"}])
    use(browser, vm, "spice", 2, DESKTOP)


def test_page_explains_each_bad_link(browser, vm):
    vm.ensure(memory="32MiB", disks=[], nics=[], state="running")
    used, expired = link_to(vm), link_to(vm, valid_for=1)
    browser.open(used)
    until(lambda: browser.value("document.documentElement.classList.contains('noVNC_connected')"))
    vm.lab.exec(vm.host, "sleep", "1")

    for link in (used, expired, f"{used}x"):
        assert "has expired, was already used, or is unknown" in refusal(browser, link, TABLET)
    keep(browser, "refused")
    assert "has no token" in refusal(browser, used.partition("#")[0])
