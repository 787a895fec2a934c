# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chromium opens the page of the lab. .cache/logs gets a picture for each width and language."""

from __future__ import annotations

import json
import shlex

import pytest

from tests.integration.playbooks.running import play
from tests.integration.support.browser import chromium
from tests.integration.support.guests import run_in_guest
from tests.integration.support.monitoring import monitoring, sample
from tests.integration.support.records import cleaned
from tests.integration.support.report_page import LANGUAGES, WIDTHS, Page, check_use
from tests.integration.support.vms import Vm

PREFIX = "t-page-"
HOSTS = ("h1", "h2")
HOSTNAME = "<script>alert(1)</script>=cmd()"


@pytest.fixture(scope="module")
def files(lab, run_module, prepared_host, tmp_path_factory):
    """The directory with the report of two hosts with a short history."""
    directory, small = tmp_path_factory.mktemp("report"), {"memory": "32MiB", "disks": [], "nics": []}
    with cleaned(lab, PREFIX), monitoring(lab, run_module, *HOSTS):
        guest = Vm(lab, run_module, "h1", f"{PREFIX}guest")
        guest.ensure(template="t-tiny", memory="128MiB", state="running", wait_for="agent", project="shop", timeout=300)
        run_in_guest(guest, f"echo {shlex.quote(HOSTNAME)} > /proc/sys/kernel/hostname")
        Vm(lab, run_module, "h2", f"{PREFIX}paused").ensure(**small, state="paused", owner="ana")
        Vm(lab, run_module, "h2", f"{PREFIX}stopped").ensure(**small, state="stopped")
        for host in HOSTS:
            sample(lab, host)
        run = play("report", {"kvm_report_dest": str(directory)}, f"--limit={','.join(HOSTS)}")
        assert run.code == 0, run.output
    return directory


@pytest.fixture(scope="module")
def page(tmp_path_factory):
    with chromium(tmp_path_factory.mktemp("chromium")) as browser:
        yield Page(browser)


@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("device", WIDTHS)
def test_page_of_the_lab(files, page, device, language):
    page.open(files / "report.html", WIDTHS[device], language, "dark" if language == "pt-BR" else "light")
    assert page.draw_charts() > 0
    page.keep(f"{device}-{language}")
    check_use(page, json.loads((files / "report.json").read_text()), language)


def test_guest_that_names_itself_like_a_script(files, page):
    page.open(files / "report.html")
    assert page.search("<script>") == [f"{PREFIX}guest"]
    assert page.first("#vms tbody small", "element.innerText") == HOSTNAME
    page.click("#vms tbody button")
    assert HOSTNAME in page.each("dialog dd", "element.innerText")
    assert page.first("dialog img", "element.naturalWidth") > 100
    assert page.each("dialog .plot > div")
    assert page.problems() == []
