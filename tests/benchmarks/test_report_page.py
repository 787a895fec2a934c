# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The page of a report with 100 hosts, 5,000 VMs, and 90 days of history. This needs no lab."""

from __future__ import annotations

import statistics
import time

from ansible_collections.kvmops.datacenter.plugins.plugin_utils._report.page import render

from tests.benchmarks.support import seconds_of
from tests.integration.support.browser import chromium
from tests.integration.support.report_page import Page
from tests.unit.plugins.plugin_utils.report.synthetic import synthetic_report

RUNS = 5
# The seconds since the start of the navigation, at which the page is first shown, and at which its charts are drawn.
OPENED = "[performance.getEntriesByName('first-contentful-paint')[0].startTime / 1000, performance.now() / 1000]"


def test_large_page(table, tmp_path):
    report, file = synthetic_report(100, 5000), tmp_path / "report.html"
    start = time.process_time()
    file.write_text(render(report), encoding="utf-8")
    size = f"CPU time; {file.stat().st_size / 2**20:.1f} MiB"
    table.add("render the page of 100 hosts and 5,000 VMs", time.process_time() - start, size)
    with chromium(tmp_path) as browser:
        page, runs = Page(browser), []
        for _run in range(RUNS):
            page.open(file)
            runs.append(page.value(OPENED))
        shown, drawn = map(statistics.median, zip(*runs, strict=True))
        table.add("open it in Chromium", shown, f"with its charts {drawn:.2f} s; median of {RUNS}")
        table.add("sort its VMs by name", seconds_of(lambda: page.click("#vms thead .name button")))
        table.add("search its VMs", seconds_of(lambda: page.search("app4999")))
        table.add("open the first VM, with its charts", seconds_of(lambda: page.click("#vms tbody button")))
        assert (page.vms(), len(page.each(".js-plotly-plot")), page.problems()) == (["app4999"], 6, [])
    assert drawn < 2
