# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The seed of a Windows guest. Cloudbase-Init reads the files of cloud-init, but understands only some of their forms.

Source: cloudbaseinit/metadata/services/nocloudservice.py and cloudbaseinit/plugins/common of Cloudbase-Init 1.1.9.
"""

from __future__ import annotations

import email
import json
from collections.abc import Mapping
from ipaddress import ip_address, ip_interface
from typing import Any

from ..._core.text import to_yaml
from .cloud_init import CloudInit
from .seed_documents import WINDOWS_HEADERS


def for_cloudbase_init(files: Mapping[str, str], config: CloudInit) -> dict[str, str]:
    """Return the files of a seed in the forms that Cloudbase-Init understands. `config` has resulted in `files`."""
    adapted = {**files, "user-data": _with_typed_parts(files["user-data"])}
    if config.ssh_keys:
        adapted["meta-data"] = to_yaml({**json.loads(files["meta-data"]), "public-keys": config.ssh_keys})
    if "network-config" in files and config.network_config is None:
        ethernets = json.loads(files["network-config"])["ethernets"]
        nics = [_nic(name, ethernet) for name, ethernet in ethernets.items()]
        adapted["network-config"] = to_yaml({"version": 1, "config": nics})
    return adapted


def _nic(name: str, ethernet: Mapping[str, Any]) -> dict[str, Any]:
    """Return a NIC in version 1 of the format. In version 2, IPv4 and IPv6 addresses would get the same gateway."""
    subnets: list[dict[str, Any]] = [{"type": "dhcp"}] if ethernet["dhcp4"] else []
    for address in ethernet.get("addresses", ()):
        subnet = {"type": "static", "address": address}
        for route in ethernet.get("routes", ()):
            if ip_address(route["via"]).version == ip_interface(address).version:
                subnet["gateway"] = route["via"]
        if "nameservers" in ethernet:
            subnet["dns_nameservers"] = ethernet["nameservers"]["addresses"]
        subnets.append(subnet)
    return {"type": "physical", "name": name, "mac_address": ethernet["match"]["macaddress"], "subnets": subnets}


def _with_typed_parts(user_data: str) -> str:
    """Return user data in which the parts of a MIME archive have types, because Cloudbase-Init skips text/plain."""
    archive = email.message_from_string(user_data)
    parts = [part for part in archive.walk() if part is not archive and part.get_content_type() == "text/plain"]
    for part in parts:
        content = part.get_payload(decode=True)
        text = content.decode(errors="replace") if isinstance(content, bytes) else ""
        if text.startswith("#cloud-config"):
            part.set_type("text/cloud-config")
        elif text.startswith(("#!", *WINDOWS_HEADERS)):
            part.set_type("text/x-shellscript")
            # A script needs a name. Without an extension, its first line selects the interpreter.
            part.add_header("Content-Disposition", "attachment", filename="user-data")
    return archive.as_string() if parts else user_data
