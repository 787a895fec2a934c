# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab reads package sources, download settings, and available packages from apt."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvmlab import apt, image
from kvmlab.errors import LabError

ONE_MIRROR = """Debian|http://mirror.example/debian/|bookworm|main
Debian|http://mirror.example/debian/|bookworm|contrib
Debian|http://mirror.example/debian/|bookworm|main
Debian|http://mirror.example/security/|bookworm-security|main
"""


@pytest.mark.parametrize(
    ("targets", "origin", "lines"),
    [
        pytest.param("", "Debian", [], id="apt has no sources"),
        pytest.param(
            ONE_MIRROR,
            "Debian",
            [
                "deb http://mirror.example/debian/ bookworm main contrib",
                "deb http://mirror.example/security/ bookworm-security main",
            ],
            id="one line for all components of a suite",
        ),
        pytest.param(
            "Docker|https://other.example/linux/|bookworm|stable\nUbuntu|http://mirror.example/|noble|universe\n",
            "Ubuntu",
            ["deb http://mirror.example/ noble universe"],
            id="third-party sources are ignored",
        ),
        pytest.param("$(ORIGIN)|http://mirror.example/debian/|bookworm|main\n", "Debian", [], id="no package lists"),
    ],
)
def test_package_sources_of_the_distribution(targets: str, origin: str, lines: list[str]) -> None:
    assert apt.source_lines(targets, origin) == lines


def test_download_settings() -> None:
    dump = "\n".join(
        [
            'Acquire "";',
            'Acquire::Check-Date "false";',
            'Acquire::http::Proxy "http://proxy.example:3128/";',
            'Acquire::https::CAInfo "/etc/ca.pem";',
            'Acquire::cdrom::mount "/media/cdrom/";',
            'Acquire::IndexTargets::deb::Packages::MetaKey "$(COMPONENT)/Packages";',
        ]
    )
    assert apt.settings(dump) == [
        'Acquire::Check-Date "false"',
        'Acquire::http::Proxy "http://proxy.example:3128/"',
        'Acquire::https::CAInfo "/etc/ca.pem"',
    ]


def test_available_packages() -> None:
    policy = (
        "qemu-utils:\n  Installed: (none)\n  Candidate: 1:7.2\n  Version table:\n     1:7.2 500\n"
        "only-virtual:\n  Installed: (none)\n  Candidate: (none)\n  Version table:\n"
        "vim:\n  Installed: 1\n  Candidate: 1\n  Version table:\n *** 1 500\n"
    )
    assert apt.candidates(policy) == {"qemu-utils", "vim"}


@pytest.mark.parametrize(
    ("text", "fields"),
    [
        ('ID=debian\nVERSION_CODENAME=bookworm\nNAME="Debian GNU/Linux"\n', ("debian", "bookworm", "Debian GNU/Linux")),
        ("ID='ubuntu'\n# a comment\nVERSION_CODENAME=noble\nNAME=Ubuntu\n", ("ubuntu", "noble", "Ubuntu")),
    ],
)
def test_os_release(text: str, fields: tuple[str, str, str]) -> None:
    os_release = apt.os_release(text)
    assert (os_release["ID"], os_release["VERSION_CODENAME"], os_release["NAME"]) == fields


def test_unsupported_distribution() -> None:
    Path("/etc/os-release").write_text('ID=fedora\nPRETTY_NAME="Fedora Linux 41"\n')
    with pytest.raises(LabError, match="not on Fedora Linux 41"):
        apt.machine_release()


def test_optional_packages(monkeypatch):
    monkeypatch.setattr(apt, "known", lambda names, _options: set(names) - {"old"})
    assert apt.available(["c", "new?", "old?", "old|a", "b|d"], []) == ["a", "b", "c", "new"]


def test_sources_of_another_release(monkeypatch):
    monkeypatch.setattr(apt, "machine_release", lambda: ("Debian", "bookworm"))
    monkeypatch.setattr(apt, "run", lambda *_arguments: ONE_MIRROR)
    assert [line.split()[2] for line in apt.sources(apt.suite("13"))] == ["trixie", "trixie-security"]


def test_ubuntu_uses_its_own_release(monkeypatch):
    monkeypatch.setattr(apt, "machine_release", lambda: ("Ubuntu", "noble"))
    assert apt.suite("13") == "noble"


def test_recipe_of_the_image_depends_on_the_release(monkeypatch):
    monkeypatch.setattr(apt, "machine_release", lambda: ("Debian", "bookworm"))
    assert image.recipe("12") != image.recipe("13")
