# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option install: unattended installation of a new VM."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ..._core.options import option

# Options in the documentation format of Ansible.
_USER: dict[str, Any] = {
    "name": option("Login name.", required=True),
    "full_name": option("Full name. Defaults to O(install.user.name)."),
    "password": option("Password of the user.", no_log=True),
}

INSTALL: dict[str, Any] = option(
    "Install a new VM from the installation medium in its first CD-ROM drive, without questions. libosinfo provides "
    "the script for the installer. Templates with C(iso) insert their medium automatically.\n"
    "The installation begins when the VM is first started. The task waits until it has finished, and then starts the "
    "VM from its disk. If the task is interrupted, run it again to continue.\n"
    "RV(ignore:media[].script) of M(kvmops.datacenter.kvm_media_info) shows which media have a script. The medium must "
    "be a file or a block device on the host. The host requires xorriso and the Python bindings of libosinfo.\n"
    "The script and its passwords are stored in volumes of the VM's pool that only root can read. The volumes are "
    "deleted after the installation. Plans, diffs, and results do not show the script.\n"
    "Only used when the VM is created, except for O(install.wait), O(install.timeout), and O(install.overwrite).",
    "dict",
    options={
        "profile": option(
            "Installation profile, such as V(desktop). Defaults to V(jeos), a minimal server, if there is a script for "
            "it, otherwise to the first available profile."
        ),
        "hostname": option("Hostname. Defaults to the name of the VM, with V(-) in place of invalid characters."),
        "admin_password": option("Password of the administrator. Most scripts require it.", no_log=True),
        "user": option("User to create.", "dict", options=_USER),
        "language": option(
            "Language, such as V(de_DE.UTF-8), or V(de-DE) for Windows. Defaults to the language of the medium, or to "
            "V(en_US) if it has several."
        ),
        # Ansible considers the name that of a secret.
        "keyboard": option(
            "Keyboard layout, such as V(de). Defaults to V(us). Installers of Red Hat always use V(us).", no_log=False
        ),
        "timezone": option("Time zone, such as V(Europe/Berlin). Defaults to V(Etc/UTC)."),
        "product_key": option("Product key, if the operating system requires one.", no_log=True),
        "script": option(
            "Custom installer script that replaces the script of libosinfo. Use a preseed file for Debian, a kickstart "
            "file for Fedora and Red Hat, an AutoYaST profile for openSUSE, and an answer file for Windows.\n"
            "The script must end with a restart (with a shutdown for Windows). The options above are not applied to "
            "it.",
            no_log=True,
        ),
        "kernel_args": option(
            "Additional kernel parameters of the installer, such as V(console=ttyS0). On a serial console, the Debian "
            "installer only supports English, and asks for the language if another one is set."
        ),
        "wait": option(
            "Wait until the installation has finished. Otherwise, a later run completes the installation and starts "
            "the VM.",
            "bool",
            default=True,
        ),
        "timeout": option(
            "Maximum time to wait, in seconds. The installation continues after a timeout, and the next run waits for "
            "it again.",
            "int",
            default=3600,
        ),
        "overwrite": option(
            "Allow the installer to overwrite existing disks. If V(false), a VM with a disk that already existed is "
            "rejected, because an installer can use any disk. To keep the data of a disk, attach it after the "
            "installation.\n"
            "If V(true), an interrupted installation (for example by a power failure of the host) is restarted from "
            "the beginning. If V(false), the task fails in this case. Only set V(true) for a single run.",
            "bool",
            default=False,
        ),
    },
)

# Options that are passed to the installer, besides those of the user.
_CONFIG_OPTIONS = ("hostname", "admin_password", "language", "keyboard", "timezone", "product_key")
# Fields of InstallConfig by the options of the user.
_USER_FIELDS = {"name": "user", "full_name": "user_realname", "password": "user_password"}


@dataclass(frozen=True)
class Install:
    """Requested installation. `answers` has the fields of InstallConfig, and `timeout` is in seconds."""

    profile: str | None = None
    answers: Mapping[str, str] = field(default_factory=dict, repr=False)
    script: str | None = field(default=None, repr=False)
    kernel_args: str = ""
    wait: bool = True
    timeout: int = 3600
    overwrite: bool = False

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> Install:
        """Create the installation from the value of the option."""
        options = {key: value for key, value in params.items() if value is not None}
        answers = {key: options[key] for key in _CONFIG_OPTIONS if key in options}
        user = {key: value for key, value in (options.get("user") or {}).items() if value is not None}
        if user:
            answers.update({_USER_FIELDS[key]: value for key, value in {"full_name": user["name"], **user}.items()})
        names = ("profile", "script", "kernel_args", "wait", "timeout", "overwrite")
        return cls(answers=answers, **{key: options[key] for key in names if key in options})
