# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The file with the rules of polkit. The control node writes its text (plugin_utils/_jobs/access/policy.py)."""

from __future__ import annotations

import base64
import os
import re
import zlib
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError, ValidationError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._core.wait import wait_for
from ..._system.commands import activated
from ..._system.files import changed_file, read_text

# Before the rules of the distribution.
RULES = "/etc/polkit-1/rules.d/10-kvmops-access.rules"
OPERATION = "access-rules"
# The user nobody. polkit asks no rule about root.
NOBODY = 65534
_SECONDS = 30


def pack(rules: str, version: str = "") -> str:
    """Return rules as a short string, in which Ansible finds no template."""
    return base64.b64encode(zlib.compress(f"{version}\n{rules}".encode(errors="replace"))).decode()


def unpack(packed: str) -> tuple[str, str]:
    """Return the rules and their version."""
    version, _newline, rules = zlib.decompress(base64.b64decode(packed)).decode().partition("\n")
    return rules, version


def check_peer_uris(uris: Iterable[str]) -> None:
    """Raise ValidationError if hosts connect to each other in a way that gives polkit no user."""
    for uri in uris:
        if re.match(r"qemu(\+tls://|\+tcp://|://[^/])", uri):
            raise ValidationError(
                f"Peer URI {uri}: libvirt refuses TLS and TCP clients while access control is on; set kvm_peer_uri to "
                "qemu+ssh://root@HOST/system, and run site without kvm_access first."
            )


@dataclass(frozen=True)
class AwaitPolkit(Change):
    """Wait until polkitd answers with this version of the rules. It reads changed files by itself."""

    version: str

    summary = "load the rules of polkit"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "loaded rules", None, None

    def apply(self, host: Hypervisor) -> None:
        # A process is named by its ID, its start time, and its user.
        started = read_text("/proc/self/stat").rpartition(")")[2].split()[19]
        question = ["pkcheck", "--action-id", "org.libvirt.api.connect.write", "--detail", "kvmops_version"]
        command = [*question, self.version, "--process", f"{os.getpid()},{started},{NOBODY}"]
        try:
            wait_for(lambda: host.run_unchecked(command)[0] == 0, _SECONDS, "")
        except WaitTimeoutError as error:
            raise KvmError("polkitd does not use them; see 'journalctl -u polkit' on the host.") from error


def plan_rules(packed: str) -> list[Change]:
    """Return the changes of the rules."""
    rules, version = unpack(packed)
    return activated(OPERATION, changed_file(RULES, rules), AwaitPolkit(version))
