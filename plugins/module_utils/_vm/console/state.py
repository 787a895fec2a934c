# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The consoles of a running VM: its graphics devices, its serial console, and the picture on its screen."""

from __future__ import annotations

import io
from collections.abc import Iterator
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import connect, libvirt_errors
from ..._core.timeout import call_with_timeout
from ..._libvirt.streams import open_stream


def displays_of(live: Any) -> Iterator[dict[str, Any]]:
    """Yield the VNC and SPICE devices with their `address` and `port`, or their `socket`, if they listen."""
    for node in live.xpath("devices/graphics[@type='vnc' or @type='spice']"):
        listen: Any = next(node.iterfind("listen"), {})
        ports = {name: int(node.get(key, 0)) for name, key in (("port", "port"), ("tls_port", "tlsPort"))}
        yield {
            "type": node.get("type"),
            **{name: listen.get(name) for name in ("address", "socket") if listen.get(name)},
            **{name: port for name, port in ports.items() if port > 0},
        }


def has_serial_console(live: Any) -> bool:
    """Return whether virsh can open the console. It needs a pseudoterminal."""
    return bool(live.xpath("devices/console[1][@type='pty']"))


def has_screen(live: Any) -> bool:
    return bool(live.xpath("devices/video/model[@type!='none']"))


def take_screenshot(uri: str, uuid: str, timeout: int) -> bytes:
    """Return the first screen as a PNG image (virDomainScreenshot). Raise KvmError, also if QEMU does not answer."""

    def take() -> bytes:
        content = io.BytesIO()
        # libvirt serves only five calls of a connection at a time, so calls that hang would block those of other VMs.
        with connect(uri) as host, libvirt_errors("take a screenshot"), open_stream(host) as stream:
            media_type = host.connection.lookupByUUIDString(uuid).screenshot(stream, 0)
            stream.recvAll(lambda _stream, data, target: target.write(data), content)
        if media_type != "image/png":
            raise KvmError(f"QEMU has returned {media_type}; install a QEMU with support for PNG, and restart the VM.")
        return content.getvalue()

    return call_with_timeout(timeout, take, f"QEMU has not answered within {timeout} s; increase timeout.")
