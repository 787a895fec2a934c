# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of kvm_export."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.text import printable
from ..backup.target import target_directory
from ..options.spec import check_vm_name

QCOW2, OVIRT, VMWARE = "qcow2", "ovirt", "vmware"
VM, TEMPLATE = "vm", "template"
_FLAGS = ("overwrite", "decrypt", "tpm_state")


@dataclass(frozen=True)
class ExportSpec:
    """The options of a task. `dest` is a directory, and `objects` are the kinds and names of what is exported."""

    dest: str
    objects: Sequence[tuple[str, str]] = ()
    format: str = QCOW2
    exclude_disks: Sequence[str] = ()
    scratch: str = ""
    overwrite: bool = False
    decrypt: bool = False
    tpm_state: bool = False


def export_options() -> dict[str, Any]:
    """Return the argument spec of kvm_export."""
    return {
        "name": {"type": "str"},
        **{name: {"type": "list", "elements": "str"} for name in ("names", "templates", "exclude_disks")},
        "dest": {"type": "str", "required": True},
        "format": {"type": "str", "choices": [QCOW2, OVIRT, VMWARE], "default": QCOW2},
        "scratch": {"type": "path"},
        **{name: {"type": "bool", "default": False} for name in _FLAGS},
    }


def read_spec(host: Hypervisor, params: Mapping[str, Any]) -> ExportSpec:
    """Return the options of a task. Raise ValidationError if they are invalid."""
    scratch = params["scratch"] or ""
    problems = {
        f"The VMs of {host.uri} are not on this machine; run the module on the hypervisor": not host.is_local,
        f"An OVA has no TPM state; remove tpm_state, or set 'format: {QCOW2}'": (
            params["tpm_state"] and params["format"] != QCOW2
        ),
        f"scratch '{printable(scratch)}' is not a directory; create it, or correct it": (
            scratch and not (os.path.isabs(scratch) and os.path.isdir(scratch))
        ),
    }
    for problem in filter(problems.get, problems):
        raise ValidationError(f"{problem}.")
    names = (params["names"] or ()) if params["name"] is None else [params["name"]]
    objects = [
        *((VM, check_vm_name(name)) for name in names),
        *((TEMPLATE, name) for name in params["templates"] or ()),
    ]
    options = (params["format"], params["exclude_disks"] or (), scratch, *(params[name] for name in _FLAGS))
    return ExportSpec(target_directory(host, params["dest"]), list(dict.fromkeys(objects)), *options)
