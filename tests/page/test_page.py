# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The page of invented reports in Chromium."""

from __future__ import annotations

import base64
import subprocess

import pytest
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.page import document, render
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.page.catalogs import catalogs

from tests.integration.support.report_page import LANGUAGES, WIDTHS, check_use
from tests.unit.plugins.plugin_utils.report.synthetic import GIB, HOSTILE, synthetic_report

SECTIONS = ["attention", "tree", "capacity", "vms", "projects", "network", "history", "events", "drift"]
ENGLISH = catalogs()["en"]
# The roles of what a reader can operate, and of what needs a name for other reasons.
NAMED = {"button", "link", "combobox", "searchbox", "DisclosureTriangle", "table", "dialog", "navigation", "image"}
# The keys of the model whose texts come from guests, users, or hosts.
FREE_TEXTS = {
    *("name", "host", "hosts", "cluster", "clusters", "object", "vm", "vms", "names", "reason", "error", "latest"),
    *("hostname", "os", "owner", "project", "template", "tags", "addresses", "network", "bridge", "lower", "mac"),
    *("target", "mode", "qemu", "libvirt", "detail", "event", "option", "expected", "actual", "summary", "message"),
}


@pytest.fixture
def show(page, tmp_path):
    """A function that opens the page of a report."""

    def open_report(report, **window):
        (tmp_path / "report.html").write_text(render(report), encoding="utf-8")
        page.open(tmp_path / "report.html", **window)

    return open_report


def with_suffix(value, suffix, key=None):
    if isinstance(value, dict):
        return {name: with_suffix(item, suffix, name) for name, item in value.items()}
    if isinstance(value, list):
        return [with_suffix(item, suffix, key) for item in value]
    return value + suffix if key in FREE_TEXTS and isinstance(value, str) else value


@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("width", [*WIDTHS.values(), 1280])
def test_each_width_and_language(page, show, width, language):
    show(report := synthetic_report(), width=width, language=language)
    assert page.each("section", "element.id") == SECTIONS
    assert (page.value("'Plotly' in window"), page.draw_charts()) == (False, 4)
    assert [word for word in ("undefined", "NaN", "null", "{") if word in page.first("main", "element.innerText")] == []
    check_use(page, report, language)


def test_language_and_theme_are_chosen_and_remembered(page, show):
    def brightness():
        return int(page.first("body", "getComputedStyle(element).backgroundColor")[4:].partition(",")[0])

    show(synthetic_report(history=False), language="de,pt-PT", scheme="dark")
    assert (page.first("h1"), brightness() < 50) == ("Relatório do datacenter", True)
    found = page.search("db0002")
    page.choose("#language", "zh-Hans")
    page.choose("#theme", "light")
    assert page.vms() == found == ["db0002"]
    page.browser.open(page.url)
    page.wait()
    assert (page.first("h1"), brightness() > 200) == ("数据中心报告", True)
    assert page.first(".translation") == catalogs()["zh-Hans"]["page.translation"]
    assert "最后在该主机上的虚拟机" in page.first(".findings")


def test_search_sort_and_pages(page, show):
    report = synthetic_report(history=False)
    report["vms"][4]["owner"] = "João"
    show(report)
    names = [vm["name"] for vm in report["vms"]]
    assert page.vms() == names[:20]
    for _attempt in range(2):
        page.click("#vms [aria-label='Next page']")
        assert (page.vms(), page.first("#vms .range")) == (names[20:], "21\N{EN DASH}40 of 40")
    assert page.search(" JOAO ") == page.search("52:54:00:00:00:04") == page.search("h001  app0004") == ["app0004"]
    page.search("db")
    known = sorted(
        (vm for vm in report["vms"] if "db" in vm["tags"] and vm["cpu_percent"]), key=lambda vm: vm["cpu_percent"]
    )
    for direction, expected in (("descending", known[::-1]), ("ascending", known)):
        page.click("#vms thead .cpu button")
        assert page.first("#vms thead .cpu", "element.ariaSort") == direction
        assert page.vms()[: len(known)] == [vm["name"] for vm in expected]
        assert len(page.vms()) > len(known)


def test_figures(page, show):
    report = synthetic_report(history=False)
    report["pools"][0].update(storage={"total": 100 * GIB, "assigned": None, "used": 72 * GIB}, free=8 * GIB)
    report["drift"]["off"] = ["h006"]
    show(report)
    assert page.each(".of-pools tbody tr:first-child :is(.storage, .free)") == ["90% 72 of 100\xa0GiB", "8\xa0GiB"]
    assert page.first(".verdict").endswith("found so far: 5. Switched off, and not compared: h006.")
    cells = [text.split() for text in page.each(".of-hosts tbody tr:first-child td", "element.innerText")]
    assert [" ".join(words) for words in cells] == [
        "Up",
        "34% 21.5 of 64 CPUs 110 assigned (172%)",
        "53% 270 of 512 GiB 330 GiB assigned (64%)",
        "63% 2.4 of 3.9 TiB 4.3 TiB assigned (110%)",
    ]
    assert page.each(".of-hosts tbody tr:nth-child(5) td") == ["No answer", *"\N{EN DASH}" * 3]
    assert page.each(".of-clusters td.reserve") == [ENGLISH["reserve.yes"], ENGLISH["reserve.no"]]


def test_gaps_stay_gaps(page, show):
    report = synthetic_report(3, 3)
    values = [10, 20, None, None, 30, None, 0, 40]
    report["vms"][1]["history"]["quarter"]["metrics"] = {"cpu_percent": values}
    show(report)
    page.click("#vms tbody tr:nth-child(2) button")
    page.click("dialog .periods button:last-child")
    assert page.first("dialog .plot", "element.data.at(-1).y") == values
    assert page.first("dialog figcaption").endswith("mean 20, peak 40")
    trace = "dialog .trace:last-child"
    assert len([path for path in page.each(f"{trace} .js-line", "element.getTotalLength()") if path]) == 2
    assert len([size for size in page.each(f"{trace} .point", "element.getBBox().width") if size]) == 1
    assert page.first("dialog .js-fill", "element.getAttribute('d')").count("M") == 3


def test_history_of_clusters_hosts_and_pools(page, show):
    show(report := synthetic_report(3, 3))
    assert page.each("#history option")[:5] == ["cluster1", "h001", "h002", "h003", "shared (cluster1)"]
    page.click("#history .periods button:last-child")
    page.choose("#history select", "2")
    shown = page.first("#history .plot", "element.data.at(-1).y")
    assert shown == report["hosts"][1]["history"]["quarter"]["metrics"]["cpu_percent"]
    page.choose("#history select", "4")
    assert (page.each("#history figcaption b"), page.problems()) == (["Storage TiB"], [])


@pytest.mark.parametrize("width", [WIDTHS["phone"], WIDTHS["desktop"]])
def test_markup_stays_text(page, show, width):
    suffix = "</script><!--<img src=x onerror=f()><a href=//x>$script\u202e" + "w" * 60
    show(with_suffix(synthetic_report(hostile=True), suffix), width=width)
    assert page.vms()[: len(HOSTILE)] == [text + suffix for text in HOSTILE]
    page.click("#vms tbody button")
    assert page.first("dialog h2") == f"VM {HOSTILE[0]}{suffix}"
    assert page.draw_charts() == 6
    assert page.each("img:not([src^='data:image/png']), a:not([href^='#']), :is(main, dialog) script") == []
    assert page.problems() == []


def test_policy_refuses_other_scripts(page, show):
    show(synthetic_report(3, 3))
    page.value("document.head.append(Object.assign(document.createElement('script'), {text: 'window.ran = true'}))")
    assert page.value("window.ran") is None
    assert "Content Security Policy" in str(page.problems())


def test_keyboard_and_screen_reader(page, show):
    show(synthetic_report())
    for key in ("Tab", "Tab", "Tab", "Tab", "Enter", "Tab"):
        page.press(key)
    assert page.value("document.activeElement.name") == "vms"
    for key in ("Tab", "Enter", "Tab", "Enter", "Tab", "Enter", *["Tab"] * 11, "Enter"):
        page.press(key)
    assert page.first("dialog[open] h2") == "VM app0001"
    nodes = page.browser.call("Accessibility.getFullAXTree")["nodes"]
    page.press("Escape")
    assert page.value("document.activeElement.querySelector('b').textContent") == "app0001"
    nodes += page.browser.call("Accessibility.getFullAXTree")["nodes"]
    named = [(node["role"]["value"], node["name"]["value"]) for node in nodes if node["role"]["value"] in NAMED]
    assert {role for role, _name in named} == NAMED
    assert [role for role, name in named if not name.strip()] == []


def test_print_has_all_rows(page, show, tmp_path):
    report = synthetic_report(vms=60)
    page.browser.call("Emulation.setTimezoneOverride", timezoneId="UTC")
    show(report, scheme="dark")
    (tmp_path / "page.pdf").write_bytes(base64.b64decode(page.browser.call("Page.printToPDF")["data"]))
    text = subprocess.run(["pdftotext", tmp_path / "page.pdf", "-"], check=True, capture_output=True, text=True).stdout
    addresses = {address for vm in report["vms"] for address in vm["addresses"]}
    assert len(addresses) > 30
    assert addresses - set(text.split()) == set()
    assert text.count("Life cycle") == len(report["events"])
    assert "Has old snapshots" in text
    assert text.split().count("18:00") == 4, "each chart has its axis"
    assert "Show " not in text
    assert len(page.vms()) == 20


def test_large_datacenter_starts_folded(page, show):
    show(synthetic_report(40, 400, history=False))
    assert page.each("#tree .host") == []
    page.click("#tree .branches summary")
    page.click("#tree .host summary")
    assert page.each("#tree .chip .status")[:2] == ["web0000", "db0038"]
    page.click(".of-hosts [aria-label='Next page']")
    assert page.first(".of-hosts tbody button") == "h021"


def test_findings_of_one_kind_are_together_and_unknown_kinds_are_shown(page, show):
    report = synthetic_report(history=False)
    new = {**report["findings"][0], "kind": "new", "message": "Is new.", "cure": "Wait."}
    show({**report, "findings": [{**new, "object": f"h{number}"} for number in range(9)]}, language="pt-BR")
    page.click(".findings .more")
    assert (page.each(".findings .subject + div"), page.each(".cure")) == (["Is new."] * 9, ["Wait."])


def empty_report(silent):
    report = synthetic_report(3, 0, history=False)
    report.update(findings=[], quotas=[], drift=None)
    if silent:
        unknown = synthetic_report(history=False)["hosts"][4]
        report.update(pools=[], networks=[], findings=synthetic_report(history=False)["findings"][:1])
        report["hosts"] = [{**unknown, "name": host["name"], "cluster": host["cluster"]} for host in report["hosts"]]
        report["clusters"][0].update(capacity=unknown["capacity"], quorum=None, survives_host_loss=None)
    return report


@pytest.mark.parametrize(
    ("silent", "expected"), [(False, ["findings", "vms", "projects"]), (True, ["silent", "projects", "network"])]
)
def test_empty_states(page, show, silent, expected):
    show(empty_report(silent))
    assert page.each(".empty strong") == [ENGLISH[f"empty.{key}"] for key in (*expected, "history", "events", "drift")]
    assert page.problems() == []


def test_page_without_the_library_names_the_cure(page, show, monkeypatch):
    monkeypatch.setattr(document, "chart_library", lambda: None)
    show(report := synthetic_report())
    assert "Install the Python package plotly" in page.first("#history")
    check_use(page, report, "en")
