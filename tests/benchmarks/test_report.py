# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The report of 100 hosts and 5,000 VMs with 90 days of history, from the answers of the hosts to all files.

The answers are invented, so this needs no lab. Each run has its own process, whose peak memory includes the answers.
"""

from __future__ import annotations

import json
import resource
import subprocess
import sys
import time
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report import files, text
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.build import build_report
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.options import read_options
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.questions import questions
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.site import site_of

from tests.benchmarks.support import ROOT
from tests.unit.plugins.plugin_utils.report import answers
from tests.unit.plugins.plugin_utils.report.synthetic import GIB, NOW, png

CLUSTERS, HOSTS, VMS = 5, 20, 50


def vms_of(host):
    return [answers.vm(f"{host}-vm{number:02}", project=f"project{number}") for number in range(VMS)]


def cluster_answers(number):
    """Each VM has high availability, and every tenth one also has history on another host."""
    hosts = [f"h{number * HOSTS + at:03}" for at in range(HOSTS)]
    ha = answers.pacemaker(*(answers.managed(vm["name"], host) for host in hosts for vm in vms_of(host)))
    overviews, details = {}, {}
    for at, host in enumerate(hosts):
        vms = vms_of(host)
        uses = ({"project": vm["project"], "owner": None, "vms": 1, "memory": 4 * GIB} for vm in vms)
        usage = [
            {"name": vm["name"], "uuid": vm["uuid"], "before": use, "after": use}
            for vm, use in zip(vms, uses, strict=True)
        ]
        overviews[host] = answers.overview(*vms, memory=512, Pacemaker=ha, quotas=usage)
        uuids = [vm["uuid"] for vm in (*vms, *vms_of(hosts[at - 1])[::10])]
        event = {"uuid": uuids[0], "vm": vms[0]["name"], "kind": "lifecycle", "event": "started", "detail": "booted"}
        events = [{**event, "severity": "info", "time": NOW - 60 * age} for age in range(200)]
        details[host] = {
            "history": answers.history({"host": [""], "pool": ["local", "shared"], "vm": uuids}, events),
            "screenshots": {uuid: png(400, 300, uuid) for uuid in uuids[:2]},
        }
    return overviews, details


@pytest.fixture(scope="module")
def recorded(tmp_path_factory):
    clusters = [cluster_answers(number) for number in range(CLUSTERS)]
    groups = {f"cluster{number}": overviews for number, (overviews, _details) in enumerate(clusters)}
    file = tmp_path_factory.mktemp("report") / "answers.json"
    file.write_text(json.dumps([groups, {host: each for _all, details in clusters for host, each in details.items()}]))
    return file


def work(file, formats):
    """Do what both phases of the action do, and print the cost."""
    groups, details = json.loads(Path(file).read_text())
    variables = {
        "report_formats": formats,
        "quotas": [{"project": f"project{at}", "memory": "1TiB"} for at in range(VMS)],
    }
    options, start = read_options(answers.settings(**variables)), time.process_time()
    questions(site_of(answers.clusters_of(groups, {}, variables), {}), options, NOW)
    report = build_report(site_of(answers.clusters_of(groups, details, variables), {}), options, NOW, {})
    paths, problem = files.write_files(report, text.lines_of(report), str(Path(file).parent), options.formats, False)
    seconds, peak = time.process_time() - start, resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024
    assert (problem, len(report["hosts"]), len(report["quotas"])) == ("", CLUSTERS * HOSTS, VMS)
    assert [len(vm["history"]["quarter"]["metrics"]["cpu_percent"]) for vm in report["vms"]] == [90] * 5000
    assert all(cluster["survives_host_loss"] for cluster in report["clusters"])
    print(json.dumps([seconds, peak, sum(Path(path).stat().st_size for path in paths)]))


@pytest.mark.parametrize("formats", ["html", "text,json,csv,html"])
def test_large_report(recorded, table, formats):
    script = f"from tests.benchmarks.test_report import work; work({str(recorded)!r}, {formats!r})"
    setup = f"import sys; sys.path[:0] = [{str(ROOT / '.cache/collections')!r}]"
    output = subprocess.run([sys.executable, "-c", f"{setup}; {script}"], cwd=ROOT, stdout=subprocess.PIPE, check=True)
    seconds, peak, size = json.loads(output.stdout)
    sizes = f"{peak / 2**20:.0f} MiB of memory, {size / 2**20:.0f} MiB of files (targets 20 s, 1 GiB)"
    table.add(f"processor time for a report of 5,000 VMs as {formats}", seconds, sizes)
    assert (seconds < 20, peak < GIB) == (True, True)
