# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The page of a report with 100 hosts, 5,000 VMs, and 90 days of history. This needs no lab."""

from __future__ import annotations

import statistics
import time

from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.page import render

from tests.benchmarks.support import seconds_of
from tests.integration.support.browser import chromium
from tests.integration.support.report_page import Page
from tests.unit.plugins.plugin_utils.report.synthetic import synthetic_report

RUNS = 3


def measure(file, home):
    """Return the seconds of each step in a new browser, and the CPU time of the main thread of the page."""
    with chromium(home) as browser:
        page, times, used = Page(browser), {}, 0
        steps = {
            "open the page of 100 hosts and 5,000 VMs": lambda: page.open(file),
            "search its VMs": lambda: page.search("web"),
            "sort them by name": lambda: page.click("#vms thead .name button"),
            "draw the first four charts": page.draw_charts,
            "open the first VM, with its charts": lambda: page.click("#vms tbody button"),
        }
        # The browser is still busy with its own start.
        (home / "empty.html").write_text("<p>Empty")
        page.open(home / "empty.html")
        browser.call("Performance.enable", timeDomain="threadTicks")
        for name, step in steps.items():
            seconds, before = seconds_of(step), used
            metrics = browser.call("Performance.getMetrics")["metrics"]
            used = next(metric["value"] for metric in metrics if metric["name"] == "TaskDuration")
            # The clock of the page begins with its navigation.
            times[name] = seconds if times else page.value("performance.now() / 1000"), used - before
        assert (page.first("dialog h2"), page.draw_charts(), page.problems()) == ("VM web0000", 6, [])
    return times


def test_large_page(table, tmp_path_factory):
    report, file = synthetic_report(100, 5000), tmp_path_factory.mktemp("page") / "report.html"
    start = time.process_time()
    file.write_text(render(report), encoding="utf-8")
    table.add("render the page", time.process_time() - start, f"CPU time; {file.stat().st_size / 2**20:.1f} MiB")
    runs = [measure(file, tmp_path_factory.mktemp("chromium")) for _run in range(RUNS)]
    medians = {name: list(map(statistics.median, zip(*(run[name] for run in runs), strict=True))) for name in runs[0]}
    for name, (seconds, cpu) in medians.items():
        table.add(name, seconds, f"{cpu:.2f} s of CPU time in the page; median of {RUNS}")
    assert next(iter(medians.values()))[0] < 2
