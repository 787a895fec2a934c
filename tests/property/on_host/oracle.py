# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determine the files in use, independently of the code of the collection.

Sources are the paths in all domain and snapshot XML, the directories of the pools, and the headers of the images.
"""

from __future__ import annotations

import json
import os
import random
import struct
import subprocess
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import libvirt
from lxml import etree

# Device, inode, size, and modification time of a file, to detect replaced files. Empty if the file does not exist.
Stamp = tuple[int, ...]


@dataclass(frozen=True)
class World:
    """All files, and the files that each user reads. Users are VMs by name, and volumes by path.

    `folders` has the directories of the pools by name, `active` the names of the active pools.
    """

    files: dict[str, Stamp]
    files_in_use: dict[str, dict[str, Stamp]]
    folders: dict[str, str]
    active: frozenset[str]


def stamp(path: str) -> Stamp:
    """Return the identity of the file at a path."""
    try:
        status = os.stat(path)
    except OSError:
        return ()
    return status.st_dev, status.st_ino, status.st_size, status.st_mtime_ns


def backing_path(path: str) -> str | None:
    """Return the path of the backing image of a qcow2 image, as QEMU resolves it."""
    if not os.path.isfile(path):
        return None
    with open(path, "rb") as image:
        magic, _version, start, length = struct.unpack(">4sIQI", image.read(20).ljust(20, b"\0"))
        if magic != b"QFI\xfb" or not start:
            return None
        image.seek(start)
        return os.path.join(os.path.dirname(path), image.read(length).decode())


def chain(path: str) -> Iterator[str]:
    """Iterate over the backing chain of an image, starting with the image."""
    current: str | None = path
    while current:
        yield current
        current = backing_path(current)


def canonical_path(path: str, homes: Collection[Path]) -> str:
    """Return the path of a file below one of the directories `homes`, also if `path` uses another path of the
    directory.
    """
    folder, name = os.path.split(path)
    return next((str(home / name) for home in homes if os.path.exists(folder) and home.samefile(folder)), path)


def names_in(folder: str | Path) -> list[str]:
    """Return the names of the files in a directory. What is in the trash counts as deleted."""
    return sorted(set(os.listdir(folder)) - {".kvmops-trash"})


def read_world(connection: Any, homes: Collection[Path]) -> World:
    """Read the state of all objects and files. All files are in the directories `homes`."""
    pools = connection.listAllStoragePools()
    folders = {pool.name(): etree.fromstring(pool.XMLDesc()).findtext("target/path") for pool in pools}
    volumes = {canonical_path(f"{folder}/{name}", homes) for folder in folders.values() for name in names_in(folder)}
    return World(
        files={f"{home}/{name}": stamp(f"{home}/{name}") for home in homes for name in names_in(home)},
        files_in_use={
            **{domain.name(): _stamps(_referenced_paths(domain, folders)) for domain in connection.listAllDomains()},
            **{path: _stamps(list(chain(path))[1:]) for path in volumes},
        },
        folders=folders,
        active=frozenset(pool.name() for pool in pools if pool.isActive()),
    )


def _stamps(paths: Collection[str]) -> dict[str, Stamp]:
    return {path: stamp(path) for image in paths for path in chain(image)}


def _referenced_paths(domain: Any, folders: dict[str, str]) -> list[str]:
    """Return all absolute paths in the domain and snapshot XML of a VM."""
    texts = [domain.XMLDesc(0), domain.XMLDesc(libvirt.VIR_DOMAIN_XML_INACTIVE)]
    texts += [snapshot.getXMLDesc() for snapshot in domain.listAllSnapshots()]
    nodes = [node for text in texts for node in etree.fromstring(text).iter()]
    values = [value for node in nodes for value in (node.text or "", *node.attrib.values())]
    volumes = [f"{folders[node.get('pool')]}/{node.get('volume')}" for node in nodes if node.get("volume")]
    return [*volumes, *(value for value in values if value.startswith("/"))]


def same_files(world: World, stamps: Iterable[Stamp]) -> set[str]:
    """Return all paths of the files with the given stamps."""
    inodes = {file_stamp[:2] for file_stamp in stamps if file_stamp}
    return {path for path, file_stamp in world.files.items() if file_stamp[:2] in inodes}


def unused_files(world: World, paths: Collection[str], vms: Collection[str]) -> set[str]:
    """Return the files that are no longer used after these files and VMs have been deleted."""
    deleted = set(paths)
    while True:
        remaining = [reads for user, reads in world.files_in_use.items() if user not in deleted and user not in vms]
        used = deleted & same_files(world, [file_stamp for reads in remaining for file_stamp in reads.values()])
        if not used:
            return deleted
        deleted -= used


def check_chains(world: World, rng: random.Random) -> None:
    """Compare the backing chain of a random image with the output of qemu-img."""
    images = sorted(path for path, file_stamp in world.files.items() if file_stamp)
    if not images:
        return
    image = rng.choice(images)
    command = ["qemu-img", "info", "--force-share", "--backing-chain", "--output=json", image]
    process = subprocess.run(command, capture_output=True, text=True, check=False)
    if process.returncode:  # a backing image may have been deleted by an earlier action
        assert not all(map(stamp, chain(image))), process.stderr
    else:
        stamps = [stamp(entry["filename"]) for entry in json.loads(process.stdout)]
        assert stamps == [stamp(path) for path in chain(image)], f"QEMU reads {stamps} for {image}"
