# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let a VM that AppArmor confines read and merge its backing images.

Whenever libvirt generates the profile of a VM, it adds a rule that denies writing to each backing image. For a commit,
it appends rules that allow writing to the whole backing chain, and reloads the profile, but the denials take priority.
So those of the images that the commit writes to are removed before. All others must stay: they protect golden images.
libvirt generates the profile again when the commit is complete.

Source: src/security/virt-aa-helper.c and security_apparmor.c of libvirt.
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._storage.usage.backing_chains import complete_chains
from ..._system.files import WriteFile, current_access, read_text
from ..._xml.xml import to_xml
from ..current.state import config_of, require_domain

PROFILES = "/etc/apparmor.d/libvirt"


@dataclass(frozen=True)
class CompleteChains(Change):
    """Complete the backing chains in the configuration of a VM, so that it can start."""

    vm: str

    summary = "add all backing images to the configuration, for AppArmor"
    difference = ("backing chains", "incomplete", "complete")

    def apply(self, host: Hypervisor) -> None:
        config = config_of(require_domain(host, self.vm))
        if complete_chains(host, config):
            host.connection.defineXML(to_xml(config))


def _rules_path(live: Any) -> str:
    """Return the file with the rules that libvirt has generated for a running VM, or ""."""
    profile = live.findtext("seclabel[@model='apparmor'][@relabel='yes']/imagelabel")
    return f"{PROFILES}/{profile}.files" if profile else ""


def can_allow_commit(host: Hypervisor, live: Any) -> bool:
    """Return whether this process can change the profile of a running VM, or the VM has none."""
    return not _rules_path(live) or (host.is_local and os.access(PROFILES, os.W_OK))


def allow_commit(host: Hypervisor, live: Any, image_paths: Iterable[str]) -> None:
    """Remove the rules that deny writing to images. This grants nothing until libvirt reloads the profile."""
    path = _rules_path(live)
    before = read_text(path) if path else ""
    denials = {f'deny "{os.path.realpath(image)}" w,' for image in image_paths}
    after = "".join(line for line in before.splitlines(keepends=True) if line.strip() not in denials)
    if after != before:
        WriteFile(path, before, after, **current_access(path)).apply(host)
