# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of images on shared storage, and references of images to other files."""

from __future__ import annotations

import struct
import subprocess
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.image_links import Link, links_of
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.image_names import (
    parse_mounts,
    shared_name,
)

MOUNTS = parse_mounts(
    """\
22 1 259:1 / / rw,relatime shared:1 - ext4 /dev/root rw
30 22 0:40 / /srv/a\\040b rw shared:9 master:3 - nfs4 nas:/export/vms rw,vers=4.2
31 22 0:41 / /srv/gv rw - fuse.glusterfs h1:/vms rw
32 22 0:41 /images /srv/part rw - fuse.glusterfs h2:/vms rw
33 22 0:42 / /srv/ceph rw - ceph 10.0.0.1:6789,10.0.0.2:6789:/vms rw
34 22 0:43 / /srv/smb rw - cifs //nas/vms rw
35 22 253:3 / /srv/gfs rw - gfs2 /dev/mapper/san rw
36 31 259:1 /local /srv/gv/local rw - ext4 /dev/root rw
37 22 0:44 / /srv/new rw - somethingfs tag rw
"""
)


@pytest.mark.parametrize(
    ("path", "name"),
    [
        ("/var/lib/libvirt/images/a", ""),
        ("/srv/a b/x/a", "nfs:export/vms/x/a"),
        ("/srv/gv/images/a", "gluster:vms/images/a"),
        ("/srv/part/a", "gluster:vms/images/a"),
        ("gluster://h3/vms/images/a", "gluster:vms/images/a"),
        ("/srv/gv/local/a", ""),
        ("/srv/gvx/a", ""),
        ("/srv/ceph/a", "ceph:vms/a"),
        ("/srv/smb/a", "cifs:vms/a"),
        ("/srv/gfs/a", "gfs2:a"),
        # Unknown file systems are considered shared.
        ("/srv/new/a", "somethingfs:tag/a"),
        ("vms/a", "vms/a"),
        ("/dev/disk/by-path/ip-192.0.2.1:3260-iscsi-iqn.o:t-lun-2", "iscsi:iqn.o:t/2"),
    ],
)
def test_shared_name(path: str, name: str) -> None:
    assert shared_name(path, MOUNTS) == name


def run(command: list[str]) -> tuple[int, str, str]:
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return done.returncode, done.stdout, done.stderr


HOST = Hypervisor(None, "qemu:///system", run)
JSON = 'json:{"driver":"qcow2","file":{"driver":"file","filename":"/b/\\"a"}}'


@pytest.mark.parametrize(
    ("options", "links"),
    [
        (["-f", "qcow2"], []),
        (["-f", "qcow2", "-o", "compat=0.10", "-b", "/b/a", "-F", "raw"], [Link("/b/a", "raw")]),
        (["-f", "qcow2", "-b", "a", "-F", "qcow2"], [Link("{}/a", "qcow2")]),
        (["-f", "qcow2", "-b", "../b/a", "-F", "qcow2"], [Link("{}/../b/a", "qcow2")]),
        (["-f", "qcow2", "-b", JSON, "-F", "qcow2"], [Link('/b/"a', "qcow2")]),
        (["-f", "qcow2", "-b", "nbd://h/a", "-F", "raw"], [Link("nbd://h/a", "raw")]),
        (["-f", "qcow2", "-o", "data_file={}/data"], [Link("{}/data", "raw")]),
        (["-f", "qcow2", "-o", "cluster_size=512", "-b", "/" + "b" * 300, "-F", "raw"], [Link("/" + "b" * 300, "raw")]),
        (["-f", "qed", "-b", "/b/a", "-F", "raw"], [Link("/b/a", "raw")]),
        (["-f", "raw"], []),
    ],
)
def test_links_of_image(tmp_path: Path, options: list[str], links: list[Link]) -> None:
    image, arguments = str(tmp_path / "image"), [word.replace("{}", str(tmp_path)) for word in options]
    subprocess.run(["qemu-img", "create", "-q", "-u", *arguments, image, "1M"], check=True)
    expected = [Link(link.path.replace("{}", str(tmp_path)), link.format) for link in links]
    assert links_of(HOST, image, arguments[1]) == expected
    # For an image that no VM uses, only a qcow2 header is evaluated.
    assert links_of(HOST, image, "") == (expected if arguments[1] == "qcow2" else [])
    assert links_of(HOST, image, "raw") == []


def test_links_of_corrupt_header(tmp_path: Path) -> None:
    header = (
        struct.pack(">4sIQI", b"QFI\xfb", 3, 0, 0).ljust(100, b"\0") + struct.pack(">I", 104) + b"\x01\0\0\0\xff" * 900
    )
    (tmp_path / "image").write_bytes(header)
    assert links_of(HOST, str(tmp_path / "image"), "qcow2") == []
    (tmp_path / "image").write_bytes(b"QFI\xfb")
    assert links_of(HOST, str(tmp_path / "image"), "qcow2") == []
