# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The file of the page, its catalogs, and its network diagram. tests/page opens it in a browser."""

from __future__ import annotations

import base64
import gzip
import hashlib
import json
import re
from importlib import metadata
from pathlib import Path

import lxml.html
import pytest
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.page import document, render
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.page.catalogs import catalogs
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.page.network import diagrams

from tests.unit.plugins.plugin_utils.report.synthetic import synthetic_report

SCRIPTS = {file.stem: file.read_text() for file in Path(document.__file__).parent.glob("scripts/*.js")}


def placeholders(catalog):
    """Variables and commands must be kept too. The singular and the plural must have the same ones."""
    return {
        key: {frozenset(re.findall(r"\{\w+\}|kvm_[a-z_=]+|'pcs [^']+'", form)) for form in text.split("|")}
        for key, text in catalog.items()
        if text
    }


@pytest.mark.parametrize("language", sorted(set(catalogs()) - {"en"}))
def test_catalog_is_complete(language):
    """A new kind of finding needs the keys finding.KIND and cure.KIND in page/messages."""
    assert placeholders(catalogs()[language]) == placeholders(catalogs()["en"])


def test_catalog_has_the_keys_in_the_scripts():
    source = "".join(SCRIPTS.values())
    used = set(re.findall(r'\bt\("([\w.]+)"', source))
    used |= {f"{group}.{key}" for key in re.findall(r'empty\("(\w+)"', source) for group in ("empty", "hint")}
    used |= {f"column.{key}" for key in re.findall(r'(?:key: |\b(?:plain|translated|code)\()"(\w+)"', source)}
    assert len(used) > 60
    assert used - set(catalogs()["en"]) == set()


def test_no_script_parses_html():
    assert re.findall(r"innerHTML|outerHTML|insertAdjacentHTML|DOMParser|\.write\(", "".join(SCRIPTS.values())) == []


def test_file_has_the_data_the_library_and_a_policy_for_exactly_its_code():
    report = synthetic_report(3, 6, hostile=True)
    report["findings"][0]["message"] = report["vms"][0]["os"] = "</noscript></script><!--<script>\udc80$style"
    page = lxml.html.fromstring(render(report).encode(), parser=lxml.html.HTMLParser(huge_tree=True))
    texts = {script.get("id", "code"): script.text for script in page.iter("script")}
    library, history = (gzip.decompress(base64.b64decode(texts[name])) for name in ("library", "history-vms"))
    data = json.loads(texts["data"])
    assert data["report"]["vms"] == [{**vm, "history": ["day", "quarter"]} for vm in report["vms"]]
    assert json.loads(history) == [vm["history"] for vm in report["vms"]]
    assert len(page.findall(".//noscript//li")) == len(report["findings"])
    assert "Permission is hereby granted" in data["library"]["license"]
    assert "plotly.js v" in data["library"]["license"]
    contents = (texts["code"].encode(), library, page.findtext(".//style").encode(), b"")
    hashes = [f"'sha256-{base64.b64encode(hashlib.sha256(content).digest()).decode()}'" for content in contents]
    assert page.find(".//meta[@http-equiv]").get("content").split("; ") == [
        "default-src 'none'",
        f"script-src {hashes[0]} {hashes[1]}",
        f"style-src {hashes[2]} {hashes[3]}",
        *("img-src data:", "base-uri 'none'", "form-action 'none'"),
    ]


def test_page_without_history_does_not_contain_the_library():
    assert len(render(synthetic_report(3, 0, history=False))) < 200_000


def test_missing_library(monkeypatch):
    find = metadata.distribution
    monkeypatch.setattr(metadata, "distribution", lambda name: find(f"{name}-is-missing"))
    page = render(synthetic_report(3, 0))
    assert '"library":null' in page
    assert "application/gzip" not in page


def outline(node):
    names = "+".join(box["name"] + "!" * (not box["up"]) for box in node["boxes"])
    above = [*map(outline, node["upper"]), *map(str, node["vms"])]
    return f"{names}({' '.join(above)})" if above else names


def test_hosts_that_are_set_up_alike_share_a_diagram():
    report = synthetic_report(3, 3, history=False)
    for vm, network in zip(report["vms"], ("dmz", "default", "dmz"), strict=True):
        vm["nics"][0]["network"] = network
    report["networks"][2]["addresses"] = ["192.168.123.1/24"]
    report["hosts"][2]["interfaces"][1]["up"] = False
    first, second = diagrams(report)
    assert (first["hosts"], second["hosts"]) == (["h001", "h002"], ["h003"])
    assert list(map(outline, first["roots"])) == ["eth0+eth1(bond0(bond0.20(br20(dmz(0)))))", "virbr0(default(1))"]
    assert list(map(outline, second["roots"])) == ["eth0+eth1!(bond0(bond0.20(br20(dmz(2)))))", "virbr0(default)"]
    assert first["roots"][1]["upper"][0]["boxes"][0]["addresses"] == ["192.168.122.1/24", "192.168.123.1/24"]


@pytest.mark.parametrize(
    ("lower", "nic", "expected"),
    [
        ({"eth0": [], "eth1": [], "eth2": []}, {"interface": "eth1"}, ["eth1(0)", "eth0+eth2"]),
        ({"eth0": [], "v1": ["eth0"], "v2": ["eth0"]}, {}, ["eth0(v1 v2)"]),
        ({"br0": ["elsewhere"]}, {"interface": "br0"}, ["br0(0)"]),
        ({"lan": []}, {"network": "lan"}, ["lan!(0)", "lan"]),
        ({"eth0": []}, {"interface": "br9"}, ["br9!(0)", "eth0"]),
        ({"eth0": [], "a": ["eth0", "b"], "b": ["a"]}, {}, ["eth0(a(b))"]),
    ],
)
def test_shapes_of_networks(lower, nic, expected):
    report = {**synthetic_report(1, 1, history=False), "networks": []}
    link = {"type": "bridge", "addresses": [], "up": True}
    report["hosts"][0]["interfaces"] = [{**link, "name": name, "lower": below} for name, below in lower.items()]
    report["vms"][0]["nics"] = [{"network": None, "interface": None, **nic}]
    assert list(map(outline, diagrams(report)[0]["roots"])) == expected
