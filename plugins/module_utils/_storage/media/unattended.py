# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Scripts for unattended installations from media of this host."""

from __future__ import annotations

import os
from dataclasses import dataclass, field

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..osinfo.install_config import InstallConfig
from ..osinfo.scripts import Script, script_for
from .readers import at_path


@dataclass(frozen=True)
class ScriptRequest:
    """Request for a script: path of the medium, profile (None for the default), and configuration of the installation.

    `custom_script` replaces the script of libosinfo.
    """

    image: str
    profile: str | None
    answers: InstallConfig = field(repr=False)
    custom_script: str | None = field(default=None, repr=False)


def script_of(host: Hypervisor, request: ScriptRequest) -> Script:
    """Return the script.

    Raise ValidationError if the medium cannot be read on this host, and the errors of `script_for`.
    """
    medium = at_path(host, request.image)
    if medium.image is None or medium.invalid:
        raise ValidationError(medium.invalid)
    if not os.path.exists(request.image):
        raise ValidationError(
            f"install requires the medium on the host where the module runs, and {request.image} is not a file or "
            "block device there; copy it to a file-based pool with kvm_volume, or run the module on the hypervisor."
        )
    return script_for(medium.image.ids, medium.image.size, request.profile, request.answers, request.custom_script)
