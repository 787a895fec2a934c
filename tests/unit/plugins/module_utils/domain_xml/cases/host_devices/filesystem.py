# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""File systems of the host."""

from __future__ import annotations

from tests.unit.plugins.module_utils.domain_xml.cases.host_devices.case_types import (
    ChangedCase,
    InvalidCase,
    LiveCase,
    NewCase,
    UnmanagedCase,
)


def directory(
    driver: str = "", elements: str = "", attributes: str = "type='mount'", source: str = "dir='/srv'"
) -> str:
    """Return the XML of the file system with the target data."""
    driver_xml = f"<driver {driver}/>" if driver else ""
    return f"<filesystem {attributes}>{driver_xml}<source {source}/><target dir='data'/>{elements}</filesystem>"


VIRTIOFS_DRIVER = "type='virtiofs'"
VIRTIOFS_ATTRIBUTES = "type='mount' accessmode='passthrough'"
DAEMON = {
    "path": "/usr/lib/qemu/virtiofsd",
    "cache": "always",
    "xattr": True,
    "posix_lock": True,
    "flock": False,
    "sandbox": "chroot",
    "threads": 8,
}
BINARY = (
    "<binary path='/usr/lib/qemu/virtiofsd' xattr='on'><cache mode='always'/><lock posix='on' flock='off'/>"
    "<sandbox mode='chroot'/><thread_pool size='8'/></binary>"
)
NINE_P = {"driver": "9p", "source": "/srv", "target": "data"}
DIRECTORY = {"source": "/srv", "target": "data"}
ALL_OPTIONS = directory("type='virtiofs' queue='8'", BINARY, VIRTIOFS_ATTRIBUTES)
MAPPED = directory(attributes="type='mount' accessmode='mapped' fmode='0600' multidevs='warn'")

NEW: list[NewCase] = [
    ("filesystems", DIRECTORY, directory(VIRTIOFS_DRIVER, attributes=VIRTIOFS_ATTRIBUTES)),
    ("filesystems", {**DIRECTORY, "driver": "virtiofs"}, directory(VIRTIOFS_DRIVER, attributes=VIRTIOFS_ATTRIBUTES)),
    (
        "filesystems",
        {**DIRECTORY, "queue_size": 1024, "daemon": DAEMON},
        directory("type='virtiofs' queue='1024'", BINARY, VIRTIOFS_ATTRIBUTES),
    ),
    (
        "filesystems",
        {"socket": "/run/v.sock", "target": "data"},
        directory(VIRTIOFS_DRIVER, attributes=VIRTIOFS_ATTRIBUTES, source="socket='/run/v.sock'"),
    ),
    *(
        (
            "filesystems",
            {**DIRECTORY, "model": model},
            directory("type='virtiofs'", "", f"{VIRTIOFS_ATTRIBUTES} model='{model}'"),
        )
        for model in ("virtio", "virtio-transitional", "virtio-non-transitional")
    ),
    ("filesystems", NINE_P, directory()),
    ("filesystems", {**NINE_P, "readonly": True}, directory(elements="<readonly/>")),
    *(
        ("filesystems", {**NINE_P, "access_mode": mode}, directory(attributes=f"type='mount' accessmode='{mode}'"))
        for mode in ("passthrough", "mapped", "squash")
    ),
    (
        "filesystems",
        {**NINE_P, "access_mode": "mapped", "file_mode": "644", "directory_mode": "0755"},
        directory(attributes="type='mount' accessmode='mapped' fmode='0644' dmode='0755'"),
    ),
    *(
        ("filesystems", {**NINE_P, "multidevs": value}, directory(attributes=f"type='mount' multidevs='{value}'"))
        for value in ("remap", "forbid", "warn")
    ),
]

CHANGED: list[ChangedCase] = [
    (
        "filesystems",
        ALL_OPTIONS,
        {**NINE_P, "readonly": True},
        ["set file system data driver virtiofs -> 9p", "set file system data readonly False -> True"],
        directory("type='path'", "<readonly/>", VIRTIOFS_ATTRIBUTES),
    ),
    (
        "filesystems",
        MAPPED,
        {"target": "data", "driver": "virtiofs"},
        ["set file system data driver 9p -> virtiofs"],
        directory(VIRTIOFS_DRIVER, attributes=VIRTIOFS_ATTRIBUTES),
    ),
    (
        "filesystems",
        ALL_OPTIONS,
        {"target": "data", "socket": "/s"},
        ["set file system data socket none -> /s"],
        directory("type='virtiofs' queue='8'", BINARY, VIRTIOFS_ATTRIBUTES, "socket='/s'"),
    ),
    (
        "filesystems",
        ALL_OPTIONS,
        {"target": "data", "queue_size": 0, "daemon": {"threads": 0, "path": "", "xattr": False}},
        [
            "set file system data queue_size 8 -> none",
            "set file system data daemon.threads 8 -> none",
            "set file system data daemon.path /usr/lib/qemu/virtiofsd -> none",
            "set file system data daemon.xattr True -> False",
        ],
        directory(
            "type='virtiofs'",
            "<binary xattr='off'><cache mode='always'/><lock posix='on' flock='off'/><sandbox mode='chroot'/></binary>",
            VIRTIOFS_ATTRIBUTES,
        ),
    ),
    (
        "filesystems",
        MAPPED,
        {"target": "data", "file_mode": "", "multidevs": "default", "source": "/other"},
        [
            "set file system data source /srv -> /other",
            "set file system data file_mode 0600 -> none",
            "set file system data multidevs warn -> none",
        ],
        directory(attributes="type='mount' accessmode='mapped'", source="dir='/other'"),
    ),
]

UNMANAGED: list[UnmanagedCase] = [
    ("filesystems", "<filesystem type='file'><source file='/i'/><target dir='/'/></filesystem>"),
    ("filesystems", "<filesystem type='mount'><driver type='loop'/><source dir='/i'/><target dir='a'/></filesystem>"),
    ("filesystems", "<filesystem><source dir='/i'/><target dir='/a'/></filesystem>"),
]

INVALID: list[InvalidCase] = [
    ("filesystems", [{"target": "data"}], "File system data: source is required"),
    ("filesystems", [{**DIRECTORY, "socket": "/s"}], "source and socket are mutually exclusive"),
    ("filesystems", [{"source": "srv", "target": "data"}], "source 'srv' is invalid"),
    ("filesystems", [{"source": "/srv", "target": "x" * 37}], "is invalid"),
    ("filesystems", [DIRECTORY, DIRECTORY], "filesystems: duplicate entry for data; remove one of them."),
    ("filesystems", [{**DIRECTORY, "readonly": True}], "readonly is not supported with driver virtiofs"),
    (
        "filesystems",
        [{**DIRECTORY, "access_mode": "mapped"}],
        "access_mode is not supported with driver virtiofs",
    ),
    ("filesystems", [{**DIRECTORY, "file_mode": "0644"}], "file_mode is not supported with driver virtiofs"),
    ("filesystems", [{**NINE_P, "queue_size": 3}], "queue_size is not supported with driver 9p"),
    ("filesystems", [{**NINE_P, "daemon": {"cache": "none"}}], "daemon is not supported with driver 9p"),
    ("filesystems", [{**NINE_P, "file_mode": "rw"}], "file_mode 'rw' is invalid"),
]

LIVE: list[LiveCase] = [
    (
        "",
        {"filesystems": [DIRECTORY]},
        ["attach file system data (virtiofs /srv)"],
    ),
    (
        "",
        {"filesystems": [NINE_P]},
        ["attach file system data (9p /srv) [next_boot]"],
    ),
]
