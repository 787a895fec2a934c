# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shared memory devices."""

from __future__ import annotations

from tests.unit.plugins.module_utils.domain_xml.cases.host_devices.case_types import (
    ChangedCase,
    InvalidCase,
    LiveCase,
    NewCase,
    UnmanagedCase,
)


def shmem(elements: str = "", model: str = "ivshmem-plain", attributes: str = "name='frames'") -> str:
    """Return the XML of a shared memory device."""
    return f"<shmem {attributes}><model type='{model}'/>{elements}</shmem>"


MIB_4 = "<size unit='KiB'>4096</size>"
DOORBELL = {"name": "frames", "model": "ivshmem-doorbell"}
WITH_SERVER = shmem("<server path='/s'/><msi vectors='8'/>", "ivshmem-doorbell")
CONTROLLERS = "<controller type='pci' model='pcie-root'/><controller type='pci' model='pcie-root-port'/>"
BRIDGE = "<controller type='pci' model='pcie-to-pci-bridge'/>"

NEW: list[NewCase] = [
    ("shmems", {"name": "frames"}, shmem()),
    ("shmems", {"name": "frames", "size": "4MiB"}, shmem(MIB_4)),
    *(
        (
            "shmems",
            {"name": "frames", "size": "4MiB", "role": role},
            shmem(MIB_4, attributes=f"name='frames' role='{role}'"),
        )
        for role in ("master", "peer")
    ),
    (
        "shmems",
        {**DOORBELL, "server": "/s", "vectors": 8, "ioeventfd": False},
        shmem("<server path='/s'/><msi vectors='8' ioeventfd='off'/>", "ivshmem-doorbell"),
    ),
]

CHANGED: list[ChangedCase] = [
    (
        "shmems",
        WITH_SERVER,
        {"name": "frames", "model": "ivshmem-plain", "size": "1MiB"},
        [
            "set shared memory frames model ivshmem-doorbell -> ivshmem-plain",
            "set shared memory frames size none -> 1MiB",
        ],
        shmem("<size unit='KiB'>1024</size>"),
    ),
    (
        "shmems",
        shmem(MIB_4),
        {"name": "frames", "model": "ivshmem-doorbell", "server": "/s"},
        [
            "set shared memory frames model ivshmem-plain -> ivshmem-doorbell",
            "set shared memory frames server none -> /s",
        ],
        shmem("<server path='/s'/>", "ivshmem-doorbell"),
    ),
    (
        "shmems",
        WITH_SERVER,
        {"name": "frames", "server": "", "vectors": 0},
        ["set shared memory frames server /s -> none", "set shared memory frames vectors 8 -> none"],
        shmem("", "ivshmem-doorbell"),
    ),
]

UNMANAGED: list[UnmanagedCase] = []

INVALID: list[InvalidCase] = [
    ("shmems", [{"name": "a/b"}], "name 'a/b' is invalid"),
    ("shmems", [{"name": "a", "size": "3MiB"}], "size '3MiB' must be a power of two of at least 1MiB"),
    ("shmems", [{"name": "a", "size": "512KiB"}], "must be a power of two of at least 1MiB"),
    ("shmems", [{"name": "a", "model": "ivshmem-plain", "server": "/s"}], "server requires model ivshmem-doorbell"),
    ("shmems", [{**DOORBELL, "size": "4MiB"}], "size is not supported with model ivshmem-doorbell"),
    ("shmems", [{"name": "a"}, {"name": "a"}], "duplicate entry for a;"),
]

LIVE: list[LiveCase] = [
    ("", {"shmems": [{"name": "f"}]}, ["attach shared memory f (name f, model ivshmem-plain)"]),
    (CONTROLLERS + BRIDGE, {"shmems": [{"name": "f"}]}, ["attach shared memory f (name f, model ivshmem-plain)"]),
    (
        CONTROLLERS,
        {"shmems": [{"name": "f"}]},
        ["attach shared memory f (name f, model ivshmem-plain) [next_boot]"],
    ),
]
