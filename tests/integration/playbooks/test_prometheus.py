# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prometheus and the node exporter of the distribution, with the alert rules and the queries of the dashboard."""

from __future__ import annotations

import json
import re
from urllib.parse import urlencode

import pytest
import yaml

from tests.integration.playbooks.running import ROOT
from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import memory_pool
from tests.integration.support.monitoring import (
    HOSTS,
    PREFIX,
    define,
    events,
    monitored,
    sample,
    wait_until,
    with_watchdog,
)

__all__ = ["monitored"]

SERVER, DIRECTORY = "h3", "/var/tmp/t-prometheus"
FILES = ROOT / "roles" / "monitoring" / "files"
RULE_TESTS = ROOT / "tests" / "integration" / "support" / "alert_tests.yml"
EXPORTER = "prometheus-node-exporter"
_INSTALL = "apt-get update; DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends"
_GET = "import sys, urllib.request; print(urllib.request.urlopen(sys.argv[1]).read().decode())"
_API = "http://127.0.0.1:9099/api/v1"


@pytest.fixture(scope="module")
def server(lab):
    """A host with the programs and the files, as the manual describes them."""
    manual = re.findall(r"```yaml\n(rule_files.*?)```", (ROOT / "docs" / "monitoring.md").read_text(), re.DOTALL)[0]
    config = re.sub(r"kvm(\d)\.example\.org", r"h\1", manual).replace("30s", "5s") + "global: {evaluation_interval: 5s}"
    lab.exec(SERVER, "sh", "-ec", f"{_INSTALL} prometheus; command -v promtool || {{ {_INSTALL} promtool; }}")
    lab.exec(SERVER, "sh", "-ec", f"systemctl disable --now prometheus; rm -rf {DIRECTORY}; mkdir {DIRECTORY}")
    files = {"prometheus.yml": config, **{file.name: file.read_text() for file in (FILES / "alerts.yml", RULE_TESTS)}}
    for name, text in files.items():
        lab.exec(SERVER, "tee", f"{DIRECTORY}/{name}", stdin=text)
    yield
    lab.exec(SERVER, "rm", "-rf", DIRECTORY)


@pytest.fixture
def api(lab, server, monitored):
    """Ask a Prometheus that scrapes the node exporters. These have the settings of their package."""
    for host in HOSTS:
        lab.exec(
            host, "sh", "-ec", f"{_INSTALL} {EXPORTER}; systemctl disable {EXPORTER}; systemctl restart {EXPORTER}"
        )
    options = ("--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address=127.0.0.1:9099")
    lab.exec(
        SERVER,
        "systemd-run",
        "--collect",
        "--unit=t-prometheus",
        f"--working-directory={DIRECTORY}",
        "prometheus",
        *options,
    )
    wait_until(lambda: lab.exec(SERVER, "python3", "-c", _GET, f"{_API}/query?query=1", check=False))
    yield lambda path, **query: json.loads(
        lab.exec(SERVER, "python3", "-c", _GET, f"{_API}/{path}?{urlencode(query)}")
    )["data"]
    lab.exec(SERVER, "systemctl", "stop", "t-prometheus")
    for host in HOSTS:
        lab.exec(host, "systemctl", "stop", EXPORTER)


def rules():
    return [rule for group in yaml.safe_load((FILES / "alerts.yml").read_text())["groups"] for rule in group["rules"]]


@pytest.mark.usefixtures("server")
def test_alert_rules(lab):
    """Each rule has a case in which it fires, and one in which it does not."""
    assert "SUCCESS" in lab.exec(SERVER, "promtool", "test", "rules", f"{DIRECTORY}/{RULE_TESTS.name}")
    cases = [case for test in yaml.safe_load(RULE_TESTS.read_text())["tests"] for case in test["alert_rule_test"]]
    tested = {(case["alertname"], "exp_alerts" in case) for case in cases}
    assert tested == {(rule["alert"], fires) for rule in rules() for fires in (True, False)}


def test_dashboard_and_alerts_on_the_lab(lab, run_module, api):
    strange, hanging = define(lab, 'a"b\\c} 1 ü{{x}}'), with_watchdog(lab, "hanging")
    strange.create()
    hanging.create()
    wait_until(lambda: "watchdog expired" in events(run_module, "h1", hanging.name()))
    with memory_pool(lab, "h1", f"{PREFIX}pool"):
        *_others, text = (sample(lab, host) for host in ("h2", "h2", "h1", "h1"))
    lab.exec(SERVER, "promtool", "check", "metrics", stdin=text)

    def result(query):
        return api("query", query=query)["result"]

    wait_until(
        lambda: len(result("kvmops_host_cpu_usage_ratio")) == 2 and len(result("kvmops_vm_cpu_usage_ratio")) >= 2
    )
    assert [each["value"][1] for each in result("node_textfile_scrape_error")] == ["0", "0"]
    assert strange.name() in api("label/vm/values")

    dashboard = json.loads((FILES / "dashboard.json").read_text())
    queries = [target["expr"] for panel in dashboard["panels"] for target in panel["targets"]]
    assert [query for query in queries if not result(re.sub(r"\$(host|vm)\b", ".*", query))] == []
    for variable in dashboard["templating"]["list"][1:]:
        metric, label = re.findall(r"label_values\((\w+), (\w+)\)", variable["query"])[0]
        assert api(f"label/{label}/values", **{"match[]": metric})
    used = {name for rule in rules() for name in re.findall(r"\b(?:kvmops|node)_\w+", rule["expr"])}
    assert used <= set(api("label/__name__/values"))

    def firing():
        alerts = [alert["labels"] for alert in api("alerts")["alerts"] if alert["state"] == "firing"]
        return [(labels["alertname"], labels["instance"], labels["vm"]) for labels in alerts if "vm" in labels]

    assert wait_until(firing) == [("KvmVmWatchdog", "h1:9100", hanging.name())]

    options = {"name": "h1", "state": "present", "check": True}
    assert "warnings" not in assert_success(run_module("h1", "_monitoring", **options))
    warnings = run_module("h1", "_monitoring", metrics_directory="/var/tmp/other", **options)["warnings"]
    assert "set kvm_metrics_directory to /var/lib/prometheus/node-exporter" in str(warnings)
