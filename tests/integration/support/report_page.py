# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The page of the report in Chromium, and the checks that each page must pass."""

from __future__ import annotations

import base64
import json

from tools.link import ROOT

WIDTHS = {"phone": 360, "tablet": 768, "desktop": 1440}
LANGUAGES = ("en", "zh-Hans", "pt-BR")
_KEYS = {"Tab": 9, "Enter": 13, "Escape": 27}
_IDLE = """new Promise((done) => {
  const isVisible = (box) => box.height && box.bottom > 0 && box.top < innerHeight - 30;
  const isBusy = () => document.readyState !== "complete" || document.querySelector("[aria-busy=true]") ||
    [...document.querySelectorAll(".plot:empty")].some((plot) => isVisible(plot.getBoundingClientRect()));
  const check = () => isBusy() && !window.hasFailed ? requestAnimationFrame(check) : done();
  requestAnimationFrame(check);
})"""
_WATCH = "for (const type of ['error', 'unhandledrejection']) addEventListener(type, () => window.hasFailed = true)"
# What is wider than the window, or than its card or cell.
_TOO_WIDE = """[...document.querySelectorAll("html, dialog[open], .card, .table, tbody tr > *, .box")]
  .filter((element) => element.scrollWidth > Math.min(element.clientWidth + 1, %d))
  .map((element) => `${element.tagName}.${element.className}: ${element.innerText.slice(0, 40)}`)"""


class Page:
    def __init__(self, browser):
        self.browser, self.url, self.width = browser, "", 0
        for domain in ("Log", "Network", "Page", "Runtime"):
            browser.call(f"{domain}.enable")
        browser.call("Page.addScriptToEvaluateOnNewDocument", source=_WATCH)

    def open(self, file, width=WIDTHS["desktop"], language="en", scheme="light"):
        """Open a file for the first time, in a browser that prefers a language and a color scheme."""
        self.browser.value("localStorage.clear()")
        self.browser.call("Emulation.setUserAgentOverride", userAgent="", acceptLanguage=language)
        self.browser.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        self.browser.events.clear()
        self.url, self.width = file.as_uri(), width
        self.browser.open(self.url, width, 900, touch=width < WIDTHS["desktop"])
        self.wait()

    def value(self, script):
        answer = self.browser.call("Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in answer, answer
        return answer["result"].get("value")

    def wait(self):
        """Wait until the charts in the window are drawn."""
        self.value(_IDLE)

    def each(self, selector, expression="element.textContent"):
        return self.value(f"[...document.querySelectorAll({json.dumps(selector)})].map((element) => {expression})")

    def first(self, selector, expression="element.textContent"):
        return self.value(f"((element) => {expression})(document.querySelector({json.dumps(selector)}))")

    def click(self, selector):
        box = self.first(selector, "(element.scrollIntoView({block: 'center'}), element.getClientRects()[0].toJSON())")
        self.browser.click(box["x"] + box["width"] / 2, box["y"] + box["height"] / 2)
        self.wait()

    def draw_charts(self):
        """Scroll to each chart, and return the number of those that are drawn."""
        for position in range(len(self.each(".plot"))):
            self.value(f"document.querySelectorAll('.plot')[{position}].scrollIntoView({{block: 'center'}})")
            self.wait()
        return len(self.each(".plot > div"))

    def press(self, key):
        keys = {"key": key, "code": key, "windowsVirtualKeyCode": _KEYS[key]}
        self.browser.call("Input.dispatchKeyEvent", type="keyDown", text="\r" * (key == "Enter"), **keys)
        self.browser.call("Input.dispatchKeyEvent", type="keyUp", **keys)
        self.wait()

    def choose(self, selector, value):
        self.first(selector, f"(element.value = {json.dumps(value)}, element.dispatchEvent(new Event('change')))")
        self.wait()

    def search(self, text):
        """Replace the text in the search field of the VMs, and return the names that are shown."""
        self.first("#vms input", "(element.focus(), element.select())")
        self.browser.call("Input.insertText", text=text)
        return self.vms()

    def vms(self):
        return self.each("#vms tbody th b")

    def problems(self):
        """Return the messages of the console, the requests of the page, and what is too wide."""
        found = self.value(_TOO_WIDE % self.width)
        for event in self.browser.events:
            method, details = event.get("method"), event.get("params", {})
            if method == "Network.requestWillBeSent":
                url = details["request"]["url"]
                found += [url] * (url != self.url and not url.startswith("data:"))
            elif method in ("Log.entryAdded", "Runtime.consoleAPICalled", "Runtime.exceptionThrown"):
                found.append(details)
        return found

    def keep(self, name):
        """Save a picture of the whole page for people to look at."""
        box = self.first("html", "(scrollTo(0, 0), element.getBoundingClientRect().toJSON())")
        clip = {"x": 0, "y": 0, "width": box["width"], "height": box["height"], "scale": 1}
        picture = self.browser.call("Page.captureScreenshot", clip=clip, captureBeyondViewport=True)
        (ROOT / ".cache/logs").mkdir(parents=True, exist_ok=True)
        (ROOT / f".cache/logs/report-{name}.png").write_bytes(base64.b64decode(picture["data"]))


def check_use(page, report, language):
    """The page is in the language, its VMs can be sorted, found, and opened, and it has no problem."""
    assert page.first("html", "element.lang") == language
    page.draw_charts()
    assert not (problems := page.problems()), problems
    names = sorted(vm["name"] for vm in report["vms"])
    for expected in (names, names[::-1]):
        page.click("#vms thead .name button")
        shown = page.vms()
        assert shown == expected[: len(shown)], shown
        assert len(shown) > 1
    assert page.search(names[1].upper()) == [names[1]]
    page.click("#vms tbody button")
    assert names[1] in page.first("dialog[open] h2")
    page.draw_charts()
    assert not (problems := page.problems()), problems
    page.press("Escape")
    assert page.search("no such name") == []
