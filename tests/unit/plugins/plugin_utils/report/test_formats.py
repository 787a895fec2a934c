# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables of the report, its text, and its files."""

from __future__ import annotations

import base64
import csv
import io
import json
import sys
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.csv_tables import csv_tables
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.files import earlier_vms, write_files
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.kinds import KINDS
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.options import FORMATS, read_options
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.text import lines_of
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.thumbnails import thumbnails
from PIL import Image

from tests.unit.plugins.plugin_utils.report.answers import settings
from tests.unit.plugins.plugin_utils.report.synthetic import HOSTILE, png, synthetic_report

REPORT = synthetic_report(vms=8, hostile=True)
ESCAPED = [text.replace("\x1b", "\\x1b").replace("\x07", "\\x07") for text in HOSTILE]


def tables(report):
    return {name: list(csv.DictReader(io.StringIO(text))) for name, text in csv_tables(report)}


@pytest.mark.parametrize(
    ("variables", "formats"),
    [
        ({}, ()),
        ({"report_dest": "out"}, FORMATS),
        ({"report_formats": "HTML, json"}, ("json", "html")),
        ({"report_formats": ["csv", "csv"], "report_dest": "out"}, ("csv",)),
    ],
)
def test_formats(variables, formats):
    assert read_options(settings(**variables)).formats == formats


def test_directory_is_relative_to_that_of_the_user(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert read_options(settings(report_dest="out")).directory == str(tmp_path / "out")


@pytest.mark.parametrize("variable", [{"report_formats": "pdf"}, {"report_timeout": 0}, {"report_pool_percent": 101}])
def test_invalid_variable(variable):
    with pytest.raises(ValidationError, match=f"^kvm_{next(iter(variable))}"):
        read_options(settings(**variable))


def test_text_begins_with_the_findings_and_has_no_control_characters():
    lines = lines_of(REPORT)
    assert (lines[0], lines[1].split()[:3]) == ("NEEDS ATTENTION", ["critical", "host", "h001:"])
    assert all(line.isprintable() for line in lines)
    assert [text for text in ESCAPED if not any(line.startswith(text) for line in lines)] == []


def test_text_keeps_its_columns():
    starts = ["HOST QEMU LIBVIRT CPUS FREE MEMORY VMS RUNNING", "NETWORK HOST MODE STATE ADDRESS"]
    starts += ["POOL HOST STATE FREE TARGET", "VM HOST STATE VCPUS MEMORY ADDRESS TEMPLATE TAGS"]
    lines = [" ".join(line.split()) for line in lines_of(REPORT)]
    assert [start for start in starts if not any(line.startswith(start) for line in lines)] == []
    assert "host h001 21.5/110/64 270/330/512 2500/4400/4000" in lines


@pytest.mark.parametrize("text", ["=1+1", "+1", "-1", "@SUM(A1)", " =1", "\uff1d1"])
def test_csv_has_no_formula(text):
    report = {**REPORT, "vms": [{**REPORT["vms"][0], "name": text, "tags": [text, "b"]}]}
    found = tables(report)
    assert (found["vms"][0]["name"], found["vms"][0]["tags"]) == (f"'{text}", f"'{text}, b")
    assert found["history"][-1]["name"] == f"'{text}"


def test_csv_has_the_content_of_the_report():
    found, first = tables(REPORT), REPORT["vms"][0]
    assert [row["name"].lstrip("'") for row in found["vms"][:5]] == ESCAPED
    assert {name: len(found[name]) for name in ("findings", "hosts", "pools")} == {
        name: len(REPORT[name]) for name in ("findings", "hosts", "pools")
    }
    assert [row["status"] for row in found["drift"]] == ["drift"] * 5 + ["unknown"]
    loads = [
        float(row["cpu_percent"])
        for row in found["history"]
        if (row["name"], row["period"]) == (first["name"], "day") and row["cpu_percent"]
    ]
    assert loads == [value for value in first["history"]["day"]["metrics"]["cpu_percent"] if value is not None]


def test_files_and_the_earlier_report(tmp_path):
    directory = str(tmp_path / "new/report")
    assert write_files(REPORT, ["a"], directory, ["json"], True) == ([f"{directory}/report.json"], "")
    assert (list(tmp_path.iterdir()), earlier_vms(directory)) == ([], {})
    write_files(REPORT, ["a"], directory, ["text", "json"], False)
    file = Path(directory, "report.json")
    assert json.loads(file.read_text()) == REPORT
    assert earlier_vms(directory)["h001"][0]["name"] == HOSTILE[0]
    for content in (json.dumps({**REPORT, "version": 2}), "[]", "{", '{"version": 1, "vms": [3]}'):
        file.write_text(content)
        assert earlier_vms(directory) == {}
    file.write_text(json.dumps({**REPORT, "vms": [{**REPORT["vms"][0], "memory": "much", "tags": [1]}]}))
    assert [(vm.get("memory"), vm["tags"]) for vm in earlier_vms(directory)["h001"]] == [(None, ["1"])]
    assert "cannot be written (Not a directory)" in write_files(REPORT, [], f"{file}/below", ["text"], False)[1]


def test_thumbnails(monkeypatch):
    small, errors = thumbnails({"good": png(1600, 400, 0), "bad": "AAAA"})
    assert Image.open(io.BytesIO(base64.b64decode(small.pop("good")))).size == (400, 100)
    assert (small, errors) == ({}, {"screenshots": "An image cannot be read."})
    monkeypatch.setitem(sys.modules, "PIL", None)
    assert "pillow" in thumbnails({"good": png(8, 8, 0)})[1]["screenshots"]


def test_manual_has_each_kind():
    page = (Path(__file__).parents[5] / "docs/report.md").read_text()
    assert [kind for kind in KINDS if f"`{kind}`" not in page] == []
