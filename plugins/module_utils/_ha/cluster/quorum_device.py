# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The quorum device: corosync-qnetd on a machine outside the cluster. It signs a certificate for each host."""

from __future__ import annotations

import base64
import glob
import os
import socket
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from tempfile import NamedTemporaryFile
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._system.commands import RunCommands, plan_started
from ..._system.files import deleted_files

PORT = 5403
_SERVER, _SERVER_TOOL = "/etc/corosync/qnetd/nssdb", "corosync-qnetd-certutil"
_CLIENT, _CLIENT_TOOL = "/etc/corosync/qdevice/net/nssdb", "corosync-qdevice-net-certutil"
_AUTHORITY, _REQUEST = "qnetd-cacert.crt", f"{_CLIENT}/qdevice-net-node.crq"


def has_certificate(host: Hypervisor) -> bool:
    return os.path.isdir(_CLIENT) and not host.run_unchecked(["certutil", "-L", "-d", _CLIENT, "-n", "Cluster Cert"])[0]


def is_connected(host: Hypervisor) -> bool:
    return "Connected" in host.run_unchecked(["corosync-qdevice-tool", "-s"])[1].split()


def delete_certificate() -> list[Change]:
    return deleted_files(*sorted(glob.glob(f"{_CLIENT}/*")))


def plan_step(host: Hypervisor, data: Mapping[str, Any], dry_run: bool) -> Iterator[Change]:
    """Yield the changes of one step of the option `exchange`. `data["file"]` is the result of the previous step."""
    step, cluster = data["step"], data["cluster_name"]
    if step == "serve":
        if not os.path.exists(f"{_SERVER}/{_AUTHORITY}"):
            yield RunCommands("create the certificate authority", [[_SERVER_TOOL, "-i"]])
        yield from plan_started(host, "corosync-qnetd")
    elif step == "request":
        if not dry_run:
            _require_connection(data["address"])
        yield from delete_certificate()
        yield _RunWithFile("trust the quorum device", [[_CLIENT_TOOL, "-i"]], data["file"])
        yield RunCommands("request a certificate", [[_CLIENT_TOOL, "-r", "-n", cluster]])
    elif step == "sign":
        yield _RunWithFile("sign a certificate", [[_SERVER_TOOL, "-s", "-n", cluster]], data["file"])
    elif step == "install":
        yield _RunWithFile("install the certificate", [[_CLIENT_TOOL, "-M"]], data["file"])


def result_of_step(data: Mapping[str, Any]) -> str:
    """Return the public file that a step has created, in Base64."""
    signed = f"{_SERVER}/cluster-{data['cluster_name']}.crt"
    path = {"serve": f"{_SERVER}/{_AUTHORITY}", "request": _REQUEST, "sign": signed}.get(data["step"], "")
    return base64.b64encode(Path(path).read_bytes()).decode() if os.path.exists(path) else ""


@dataclass(frozen=True)
class _RunWithFile(RunCommands):
    content: str

    def apply(self, host: Hypervisor) -> None:
        with NamedTemporaryFile(buffering=0) as file:
            file.write(base64.b64decode(self.content))
            host.run([*self.commands[0], "-c", file.name])


def _require_connection(address: str) -> None:
    try:
        socket.create_connection((address, PORT), timeout=30).close()
    except OSError as error:
        raise ValidationError(
            f"The quorum device {address} does not answer ({error}); allow TCP port {PORT} there for all hosts."
        ) from error
