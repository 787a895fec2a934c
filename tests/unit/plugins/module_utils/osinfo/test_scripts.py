# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Scripts for unattended installations, and media without them. Integration tests use the scripts of osinfo-db."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.install_config import InstallConfig
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.scripts import script_for

from tests.unit.plugins.module_utils.osinfo.library import GIB, Host, Medium, Script

IDS = {"volume-id": "WONDER"}
CONFIG = InstallConfig("/dev/vdb", hostname="web1", admin_password="geheim")
KEY = "AB1CD-23456-34567-45678-56789"
PATHS = {"get_kernel_path": "boot/linux", "get_initrd_path": "boot/initrd"}


def linux_medium(*scripts: Script, **values: Any) -> Medium:
    return Medium(*scripts, **{**PATHS, **values})


def parameters_of(text: str) -> dict[str, str]:
    return dict(line.split("=", 1) for line in text.splitlines() if "=" in line)


def test_script_in_the_initrd(host: Host) -> None:
    host.medium = linux_medium(
        Script("jeos", "admin-password!", "hostname", name="wonder.ks"), get_architecture="x86_64"
    )
    script = script_for(IDS, GIB, None, CONFIG)
    assert (script.os, script.profile, script.method, script.reboots) == ("wonder1", "jeos", "initrd", 1)
    assert (script.kernel, script.initrd, script.command_line) == ("boot/linux", "boot/initrd", "ks=/web1")
    assert list(script.files) == ["wonder.ks"]
    assert script.files["wonder.ks"].startswith("from media by 8\n")
    assert parameters_of(script.files["wonder.ks"]) == {
        "admin-password": "geheim",
        "hardware-arch": "x86_64",
        "hostname": "web1",
        "l10n-keyboard": "us",
        "l10n-language": "en_US",
        "l10n-timezone": "Etc/UTC",
        "target-disk": "/dev/vdb",
        "user-login": "",
        "user-password": "",
        "user-realname": "",
    }
    assert "geheim" not in repr(script)


def test_configured_values_override_defaults(host: Host) -> None:
    host.medium = linux_medium(Script("jeos"), get_languages=["fr_FR"])
    user = {"user": "me", "user_password": "pw"}
    config = InstallConfig("/dev/vda", hostname="a", language="de_DE", keyboard="de", timezone="Europe/Berlin", **user)
    parameters = parameters_of(script_for(IDS, GIB, "jeos", config).files["answers"])
    assert [parameters[name] for name in ("l10n-language", "l10n-keyboard", "l10n-timezone")] == [
        "de_DE",
        "de",
        "Europe/Berlin",
    ]
    assert [parameters[f"user-{name}"] for name in ("login", "realname", "password")] == ["me", "me", "pw"]


def test_windows_scripts_on_a_cdrom(host: Host) -> None:
    answer_file = Script("desktop", "reg-product-key!", "hardware-arch!", "hostname!", name="answers.xml", methods=5)
    command = Script("desktop", "user-realname!", name="windows.cmd", methods=5)
    host.medium = Medium(
        answer_file, Script("jeos"), command, get_languages=["fr_FR", "de_DE"], get_installer_reboots=-1
    )
    config = InstallConfig("/dev/vda", hostname="x" * 15, product_key=KEY, user="me", user_password="pw")
    script = script_for(IDS, GIB, "desktop", config)
    assert (script.method, script.command_line, script.kernel, script.initrd) == ("cdrom", "", "", "")
    assert script.reboots == 0
    assert list(script.files) == ["answers.xml", "windows.cmd"]
    assert script.files["windows.cmd"].startswith("from media by 1\n")
    parameters = parameters_of(script.files["answers.xml"])
    assert (parameters["l10n-language"], parameters["user-login"], parameters["reg-product-key"]) == (
        "fr_FR",
        "me",
        KEY,
    )
    assert "target-disk" not in parameters


def test_windows_script_without_a_user(host: Host) -> None:
    host.medium = Medium(Script("jeos", methods=1))
    parameters = parameters_of(script_for(IDS, GIB, None, CONFIG).files["answers"])
    assert "hostname" in parameters
    assert "user-login" not in parameters


@pytest.mark.parametrize(
    ("profiles", "profile", "selected"),
    [
        (("desktop", "jeos"), None, "jeos"),
        (("server", "desktop"), None, "desktop"),
        (("desktop", "jeos"), "desktop", "desktop"),
    ],
)
def test_selected_profile(host: Host, profiles: tuple[str, ...], profile: str | None, selected: str) -> None:
    host.medium = linux_medium(*(Script(name, name=f"{name}.ks") for name in profiles))
    script = script_for(IDS, GIB, profile, CONFIG)
    assert (script.profile, list(script.files)) == (selected, [f"{selected}.ks"])


OTHER_MEDIUM = "use another medium, or remove install."
MEDIUM, PROFILE = "The installation medium (wonder1)", "install.profile 'jeos' of wonder1"
UNKNOWN_PATHS = (
    "libosinfo does not know the kernel and initrd of the installation medium (wonder1), which the script requires"
)
UNSUPPORTED: list[tuple[Medium, str | None, str]] = [
    (linux_medium(), None, f"{MEDIUM} does not support installation scripts according to libosinfo; {OTHER_MEDIUM}"),
    (
        linux_medium(Script("jeos"), supports_scripts=False),
        None,
        f"{MEDIUM} does not support installation scripts according to libosinfo; {OTHER_MEDIUM}",
    ),
    (
        linux_medium(Script("jeos"), installer=False),
        None,
        f"{MEDIUM} has no installer according to libosinfo; {OTHER_MEDIUM}",
    ),
    (
        linux_medium(Script("jeos"), Script("desktop")),
        "server",
        f"{MEDIUM} has no script for install.profile 'server'; use desktop or jeos.",
    ),
    (Medium(Script("jeos")), None, f"{UNKNOWN_PATHS}; {OTHER_MEDIUM}"),
    (linux_medium(Script("jeos"), get_initrd_path=None), None, f"{UNKNOWN_PATHS}; {OTHER_MEDIUM}"),
    (
        Medium(Script("jeos", methods=4), Script("jeos", methods=5)),
        None,
        f"{PROFILE} requires a floppy disk, which is not supported; {OTHER_MEDIUM}",
    ),
    (
        linux_medium(Script("jeos", "user-login!", "admin-password!", "l10n-language!")),
        None,
        f"{PROFILE} requires install.user.name, install.user.password; set the missing options.",
    ),
    (
        linux_medium(Script("jeos", "reg-product-key!"), Script("jeos", "user-realname!", "avatar!")),
        None,
        (
            f"{PROFILE} requires 'avatar' (no option available), install.product_key, install.user.name, "
            "install.user.password; set the missing options."
        ),
    ),
]


@pytest.mark.parametrize(("medium", "profile", "message"), UNSUPPORTED)
def test_unsupported_installation_is_rejected(host: Host, medium: Medium, profile: str | None, message: str) -> None:
    host.medium = medium
    with pytest.raises(ValidationError) as caught:
        script_for(IDS, GIB, profile, CONFIG)
    assert str(caught.value) == message


def test_unknown_medium(host: Host) -> None:
    with pytest.raises(ValidationError, match="is not known to libosinfo on this host; update the package osinfo-db"):
        script_for({"volume-id": "PLAIN"}, GIB, None, CONFIG)


def test_values_are_validated_before_libosinfo_is_loaded(host: Host) -> None:
    with pytest.raises(ValidationError, match=r"install\.admin_password is not supported by installers"):
        script_for(IDS, GIB, None, InstallConfig("/dev/vda", admin_password="a'b"))
    assert host.loads == 0


@pytest.mark.parametrize(
    ("script", "length", "rejected"),
    [
        (Script("jeos", "hostname", methods=1), 16, True),
        (Script("jeos", "hostname", methods=1), 15, False),
        (Script("jeos", methods=1), 16, False),
        (Script("jeos", "hostname"), 16, False),
    ],
)
def test_length_of_a_windows_hostname(host: Host, script: Script, length: int, rejected: bool) -> None:
    host.medium = linux_medium(script)
    config = InstallConfig("/dev/vda", hostname="x" * length)
    if rejected:
        with pytest.raises(ValidationError, match="is too long for wonder1; use at most 15 characters"):
            script_for(IDS, GIB, None, config)
    else:
        assert "hostname=xxx" in script_for(IDS, GIB, None, config).files["answers"]


def test_script_is_fixed_for_its_medium(host: Host) -> None:
    host.medium = linux_medium(Script("jeos", body="cdrom\nurl --url=u\nend"))
    assert script_for(IDS, 2 * GIB, None, CONFIG).files["answers"].endswith("\ncdrom\nend")
    assert script_for(IDS, GIB, None, CONFIG).files["answers"].endswith("\ncdrom\nurl --url=u\nend")


def test_error_of_libosinfo(host: Host) -> None:
    host.medium = linux_medium(Script("jeos", body="broken"))
    with pytest.raises(KvmError, match=r"cannot generate the script http://wonder.example/jeos \(no such template\)"):
        script_for(IDS, GIB, None, CONFIG)


def test_custom_script_requires_no_parameters(host: Host) -> None:
    host.medium = linux_medium(Script("jeos", "admin-password!", name="wonder.ks"))
    script = script_for(IDS, GIB, None, InstallConfig("/dev/vda", hostname="web1"), custom_script="geheim")
    assert (script.files, script.method, script.command_line) == ({"wonder.ks": "geheim"}, "initrd", "ks=/web1")
    assert "geheim" not in repr(script)
    with pytest.raises(ValidationError, match=r"requires install\.admin_password"):
        script_for(IDS, GIB, None, InstallConfig("/dev/vda"))
