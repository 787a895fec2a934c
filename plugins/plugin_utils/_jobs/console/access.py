# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands and the viewer file with which a user of the control node reaches the consoles of a VM."""

from __future__ import annotations

import re
import shlex
import zlib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from ....module_utils._system.names import is_loopback

Console = Mapping[str, Any]
_LOOPBACK, _ALL_ADDRESSES = "127.0.0.1", ("0.0.0.0", "::")
# Each VM has its own local port, so that several tunnels can be open.
_LOCAL_PORTS = range(20000, 30000)


@dataclass(frozen=True)
class Route:
    """How Ansible reaches a host. `address` is empty for the control node itself."""

    uri: str
    address: str = ""
    ssh_options: Sequence[str] = ()
    become: bool = False

    def ssh(self, *options: str) -> list[str]:
        return ["ssh", *self.ssh_options, *options, self.address]


def ssh_arguments(settings: Iterable[str]) -> list[str]:
    """Return the arguments in the settings of Ansible, without those for its shared connections.

    A setting with sshpass is omitted, because it may contain a password.
    """
    text = shlex.join(word for setting in settings if "sshpass" not in setting for word in shlex.split(setting))
    return shlex.split(re.sub(r"(?<!\S)(-C|-o ?(Control\w+=\S+|'Control[^']+'))(?!\S)", "", text))


def access_to(console: Console, route: Route) -> dict[str, Any]:
    """Return the `serial_command`, the `viewer`, and the `tunnel_command` that a VM has, and its `notes`."""
    found = {"serial_command": _serial_command(console, route)} if console["serial"] else {}
    if urlsplit(route.uri).netloc:
        problem = "the URI names another machine; run the task on the host of the VM"
    else:
        problem = "the graphics device has no port; set its option listen to an address"
        viewers = (_viewer(console, display, route) for display in console["graphics"])
        found.update(next(filter(None, viewers), {}))
    is_missing = console["graphics"] and "viewer" not in found
    return {**found, "notes": [*console["notes"], *([f"No viewer file: {problem}."] if is_missing else [])]}


def _serial_command(console: Console, route: Route) -> str:
    # virsh would take a number for the ID of another VM.
    domain = console["uuid"] if console["name"].strip().lstrip("+").isdecimal() else console["name"]
    virsh = shlex.join([*(["sudo"] if route.become else []), "virsh", "-c", route.uri, "console", "--domain", domain])
    return shlex.join([*route.ssh("-t"), virsh]) if route.address else virsh


def _viewer(console: Console, display: Mapping[str, Any], route: Route) -> dict[str, str]:
    key, port = ("port", display["port"]) if "port" in display else ("tls-port", display.get("tls_port"))
    address = display.get("address", _LOOPBACK)
    if port and not (route.address and is_loopback(address)):
        host = (route.address or _LOOPBACK) if address in _ALL_ADDRESSES else address
        return {"viewer": _viewer_text(console, display, host, f"{key}={port}")}
    if not (route.address and (port or "socket" in display)):
        return {}
    local = _LOCAL_PORTS[zlib.crc32(console["uuid"].encode()) % len(_LOCAL_PORTS)]
    target = display.get("socket") or (f"[{address}]:{port}" if ":" in address else f"{address}:{port}")
    tunnel = route.ssh("-N", "-o", "ExitOnForwardFailure=yes", "-L", f"{_LOOPBACK}:{local}:{target}")
    return {
        "viewer": _viewer_text(console, display, _LOOPBACK, f"{key if port else 'port'}={local}"),
        "tunnel_command": shlex.join(tunnel),
    }


def _viewer_text(console: Console, display: Mapping[str, Any], host: str, port: str) -> str:
    """Return a connection file, see remote-viewer(1)."""
    title = console["name"].replace("\\", "\\\\")
    lines = ["[virt-viewer]", f"type={display['type']}", f"host={host}", port, f"title={title}"]
    return "".join(f"{' '.join(line.splitlines())}\n" for line in lines)


def lines_of(console: Console, host: str) -> Iterator[str]:
    """Yield the ways to a VM as text."""
    viewer = shlex.join(["remote-viewer", console["viewer_file"]]) if "viewer_file" in console else None
    ways = {
        f"browser (once, within {console.get('valid_for')} s)": console.get("link"),
        "SSH tunnel": console.get("tunnel_command"),
        "viewer (through the tunnel)" if "tunnel_command" in console else "viewer": viewer,
        "serial console": console.get("serial_command"),
        "screenshot": console.get("screenshot"),
    }
    yield f"{console['name']} on {host}"
    yield from (f"  {label}: {text}" for label, text in ways.items() if text)
    yield from (f"  {note}" for note in console["notes"])
