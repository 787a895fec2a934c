# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Headless Chromium, which is driven over a pipe, with the DevTools protocol."""

from __future__ import annotations

import base64
import json
import os
import select
import subprocess
import time
from contextlib import contextmanager

from tests.integration.support.lab import NAME
from tools import oslib
from tools.link import ROOT

_OPTIONS = "--headless --no-sandbox --disable-gpu --no-first-run --no-proxy-server --disable-background-networking"
# The keys of a US keyboard, other than letters and digits.
_KEYS = {" ": ("Space", 32), "/": ("Slash", 191), "\n": ("Enter", 13)}


def until(read, seconds=90):
    """Return the first true result of a function."""
    deadline = time.monotonic() + seconds
    while not (value := read()):
        assert time.monotonic() < deadline, f"still {value!r} after {seconds} s"
        time.sleep(0.3)
    return value


class Browser:
    """One tab. `events` has the events that have arrived until the last command."""

    def __init__(self, process):
        self.events = []
        self._process, self._received, self._calls, self._session = process, b"", 0, {}
        target = self.call("Target.createTarget", url="about:blank")
        self._session = self.call("Target.attachToTarget", flatten=True, **target)

    def call(self, method, **params):
        """Return the result of a command, which is empty if the page has just been replaced."""
        self._calls += 1
        request = {"id": self._calls, "method": method, "params": params, **self._session}
        self._process.stdin.write(json.dumps(request).encode() + b"\0")
        self._process.stdin.flush()
        while (message := self._message()).get("id") != self._calls:
            self.events.append(message)
        assert "error" not in message or method == "Runtime.evaluate", message
        return message.get("result", {})

    def _message(self):
        while b"\0" not in self._received:
            assert select.select([self._process.stdout], [], [], 180)[0], "Chromium does not answer"
            data = os.read(self._process.stdout.fileno(), 1 << 20)
            assert data, "Chromium has ended"
            self._received += data
        message, _end, self._received = self._received.partition(b"\0")
        return json.loads(message)

    def open(self, url, width=1280, height=800, touch=False):
        self.call("Page.navigate", url="about:blank")
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=touch)
        self.call("Emulation.setTouchEmulationEnabled", enabled=touch)
        assert "errorText" not in (loaded := self.call("Page.navigate", url=url)), loaded

    def value(self, script):
        """Return the value of an expression, or None if it fails."""
        return self.call("Runtime.evaluate", expression=script, returnByValue=True).get("result", {}).get("value")

    def click(self, x, y):
        for event in ("mouseMoved", "mousePressed", "mouseReleased"):
            self.call("Input.dispatchMouseEvent", type=event, x=x, y=y, button="left", clickCount=1)

    def type(self, text):
        """Press the keys for lowercase letters, spaces, slashes, and line breaks."""
        for char in text:
            code, number = _KEYS.get(char, (f"Key{char.upper()}", ord(char.upper())))
            for event in ("keyDown", "keyUp"):
                key = "Enter" if char == "\n" else char
                self.call("Input.dispatchKeyEvent", type=event, key=key, code=code, windowsVirtualKeyCode=number)
            # The keyboard controller of the guest has a small buffer.
            time.sleep(0.1)

    def save(self, file):
        file.write_bytes(base64.b64decode(self.call("Page.captureScreenshot")["data"]))


@contextmanager
def chromium(home, authority=None):
    """Yield a browser. Chromium is installed if it is missing.

    With the certificate of an authority, the browser trusts it, and is in the control network of the lab. Without one,
    it has no network.
    """
    oslib.install(oslib.packages(ROOT, "browser"), print)
    network = ["unshare", "--net"]
    if authority:
        network = ["nsenter", f"--net=/run/netns/{NAME}-ctl"]
        (home / ".pki/nssdb").mkdir(parents=True)
        for arguments in (["-N", "--empty-password"], ["-A", "-n", "lab", "-t", "C,,", "-i", authority]):
            subprocess.run(["certutil", "-d", f"sql:{home}/.pki/nssdb", *arguments], check=True)
    script = f"exec chromium {_OPTIONS} --remote-debugging-pipe --user-data-dir=profile 3<&0 4>&1 </dev/null >log 2>&1"
    command = [*network, "sh", "-c", script]
    environment = {"HOME": str(home), "PATH": os.environ["PATH"]}
    with subprocess.Popen(command, cwd=home, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            yield Browser(process)
        finally:
            process.terminate()
