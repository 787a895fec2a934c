# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Users of images: in the XML of VMs, in pools, and on other hosts."""

from __future__ import annotations

import errno
import json
import os
import subprocess
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.other_hosts import OtherHosts
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import NAMESPACE
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt import cluster_records
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.image_links import Link
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.pool_files import PoolFiles
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage import image_locks
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.image_locks import held_image
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.in_use import ImageUse, read_image_use
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.named_images import named_images
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject, failure

NO_VOLUME = 50


def host_at(uri: str = "qemu:///system") -> Hypervisor:
    return Hypervisor(FakeLibvirtObject(getURI=uri, storageVolLookupByPath=failure(NO_VOLUME)), uri)


# Pool that only libvirt can read: top -> middle -> base, and a volume that is its own backing image.
CHAIN = {"base": "", "middle": "/p/base", "top": "/p/middle", "loop": "/p/loop"}
POOL = PoolFiles(
    "p",
    "/p",
    active=True,
    images={name: f"/p/{name}" for name in CHAIN},
    links={f"/p/{name}": Link(backing, "qcow2") if backing else None for name, backing in CHAIN.items()},
)


def use(*vms: str, host: Hypervisor | None = None, pools: tuple[PoolFiles, ...] = (POOL,)) -> ImageUse:
    """Return the image use of VMs with the given XML content. Their names are vm0, vm1, and so on."""
    image_use = ImageUse(host or host_at(), {pool.name: pool for pool in pools})
    for number, xml in enumerate(vms):
        image_use.add_vm(f"vm{number}", named_images(parse_xml(f"<domain>{xml}</domain>")))
    image_use.add_pools()
    return image_use


def disk(source: str, image_format: str = "qcow2") -> str:
    return f"<devices><disk><driver type='{image_format}'/>{source}</disk></devices>"


DISKS = [
    ("/p/base", "<source file='/p/top'/>", ["p/middle", "vm0"]),
    ("/p/base", "<source pool='p' volume='top'/>", ["p/middle", "vm0"]),
    ("/p/base", "<source file='/q/x'/><backingStore><source file='/p/base'/></backingStore>", ["p/middle", "vm0"]),
    ("/p/base", "<source file='/q/x'/>", ["p/middle"]),
    (
        "/p/base",
        "<source file='/q/x'/><backingStore><format type='qcow2'/><source file='/p/middle'/></backingStore>",
        ["p/middle", "vm0"],
    ),
    ("/p/top", "<source file='/p/top'/>", ["vm0"]),
    ("/p/top", "<source dev='/p/top'/>", ["vm0"]),
    ("/p/a,b c.iso", "<source file='/p/a,b c.iso'/>", ["vm0"]),
    ("/p/top", "<source file='/q/x'/><mirror><source file='/p/top'/></mirror>", ["vm0"]),
    ("/p/other", "<source file='/p/loop'/>", []),
    ("vms/a", "<source protocol='rbd' name='vms/a'><host name='m'/></source>", ["vm0"]),
    ("rbd:vms/a:id=admin", "<source protocol='rbd' name='vms/a'><host name='m'/></source>", ["vm0"]),
    ("vms/a", "<source protocol='nbd' name='vms/a'><host name='m'/></source>", []),
    ("vms/a", "<source protocol='rbd' name='vms/b'/>", []),
    ("gluster://h1/vol/dir/a", "<source protocol='gluster' name='vol/dir/a'><host name='h2'/></source>", ["vm0"]),
    ("gluster://h1:24007/vol/a", "<source protocol='gluster' name='vol/b'/>", []),
    ("ip-192.0.2.1:3260-iscsi-iqn.o:t-lun-2", "<source protocol='iscsi' name='iqn.o:t/2'/>", ["vm0"]),
    ("/dev/disk/by-path/ip-x-iscsi-iqn.o:t-lun-2", "<source protocol='iscsi' name='iqn.o:t/2'/>", ["vm0"]),
    ("ip-192.0.2.1:3260-iscsi-iqn.o:t-lun-0", "<source protocol='iscsi' name='iqn.o:t'/>", ["vm0"]),
    ("ip-192.0.2.1:3260-iscsi-iqn.o:t-lun-2", "<source protocol='iscsi' name='iqn.o:t/20'/>", []),
    ("ip-x-iscsi-iqn.o:t-lun-2", "<source dev='/dev/disk/by-path/ip-y-iscsi-iqn.o:t-lun-2'/>", ["vm0"]),
]


@pytest.mark.parametrize(("path", "source", "users"), DISKS)
def test_users_of_disk_images(path: str, source: str, users: list[str]) -> None:
    assert list(use(disk(source)).use_of(path).users) == users


SOURCES = [
    ("<source file='/p/a'/>", "/p/a"),
    ("<source file='/p/../p/./a'/>", "/p/a"),
    ("<source dev='/dev/vg/a'/>", "/dev/vg/a"),
    ("<source pool='p' volume='top'/>", "/p/top"),
    ("<source pool='q' volume='top'/>", ""),
    ("<source protocol='nbd' name='a'><host name='m' port='10809'/></source>", "nbd:m:10809/a"),
    ("<source protocol='nbd'><host transport='unix' socket='/run/n'/></source>", "nbd:/run/n/"),
    ("<source protocol='nfs' name='/x/a'><host name='m'/></source>", "nfs:m/x/a"),
    ("<source protocol='https' name='/a.iso'/>", "https:/a.iso"),
    ("<source protocol='rbd' name='vms/a'><host name='m'/></source>", "vms/a"),
    ("<source protocol='iscsi' name='iqn.o:t'/>", "iscsi:iqn.o:t/0"),
    ("<source protocol='gluster' name='vol/a'/>", "gluster:vol/a"),
    ("<source startupPolicy='optional'/>", ""),
]


@pytest.mark.parametrize(("source", "image"), SOURCES)
def test_image_of_source(source: str, image: str) -> None:
    assert use().identities.of(parse_xml(f"<disk>{source}</disk>")) == image


def record(xml: str) -> str:
    return f"<metadata><k:vm xmlns:k='{NAMESPACE}'>{xml}</k:vm></metadata>"


REFERENCES = [
    ("<os><kernel>/p/top</kernel></os>", ["vm0"]),
    ("<os><nvram>/p/top</nvram></os>", ["vm0"]),
    ("<os><nvram template='/p/top'/></os>", ["vm0"]),
    ("<os><nvram type='file'><source file='/p/top'/></nvram></os>", ["vm0"]),
    ("<sysinfo type='fwcfg'><entry name='opt/a' file='/p/top'/></sysinfo>", ["vm0"]),
    ("<q:commandline xmlns:q='urn:q'><q:arg value='if=none,file=/p/top,id=a'/></q:commandline>", ["vm0"]),
    ("<memory snapshot='external' file='/p/top'/>", ["vm0"]),
    ("<metadata/>", []),
    (record("<k:installation kernel='p/top' begun='yes'/>"), ["vm0"]),
    (record("<k:pending><k:volume>p/top</k:volume></k:pending>"), ["vm0"]),
    (record("<k:moving><k:move from='p/top' to='p/new'/></k:moving>"), ["vm0"]),
    (record("<k:installation kernel='q/top'/>"), []),
]


@pytest.mark.parametrize(("xml", "users"), REFERENCES)
def test_users_by_xml_reference(xml: str, users: list[str]) -> None:
    assert list(use(xml).use_of("/p/top").users) == users


def test_owner_counts_but_deleted_volumes_do_not() -> None:
    image_use = use(disk("<source file='/p/top'/>"), disk("<source file='/p/base'/>"))
    assert list(image_use.use_of("/p/base", "vm0").users) == ["p/middle", "vm0", "vm1"]
    assert list(image_use.use_of("/p/base", "vm1", ["vm1", "p/middle"]).users) == ["vm0"]


def qemu_img(*arguments: str) -> None:
    subprocess.run(["qemu-img", *arguments], check=True, capture_output=True)


@pytest.fixture
def images(tmp_path: Path) -> Path:
    """Return a directory with an image in `pool/base`, and an overlay of it in `else/overlay`."""
    (tmp_path / "pool").mkdir()
    (tmp_path / "else").mkdir()
    qemu_img("create", "-f", "qcow2", f"{tmp_path}/pool/base", "1M")
    qemu_img("create", "-f", "qcow2", "-b", "../pool/base", "-F", "qcow2", f"{tmp_path}/else/overlay")
    return tmp_path


def pool_at(folder: Path, active: bool = True, hidden: bool = False) -> PoolFiles:
    return PoolFiles("p", str(folder), active, {file.name: str(file) for file in folder.iterdir()}, {}, hidden)


def test_all_paths_of_image(images: Path) -> None:
    os.symlink(images / "pool/base", images / "link")
    os.link(images / "pool/base", images / "twin")
    for path in ("link", "twin", "else/../pool/base"):
        image_use = use(disk(f"<source file='{images}/{path}'/>"), pools=(pool_at(images / "pool"),))
        assert list(image_use.use_of(f"{images}/pool/base").users) == ["vm0"]


def test_backing_chain_outside_of_pools(images: Path) -> None:
    pool = pool_at(images / "pool")
    assert list(
        use(disk(f"<source file='{images}/else/overlay'/>"), pools=(pool,)).use_of(f"{images}/pool/base").users
    ) == ["vm0"]
    # The guest can write any header to a raw disk, but not to a CD-ROM.
    raw = disk(f"<source file='{images}/else/overlay'/>", "raw")
    read_only = raw.replace("<disk>", "<disk device='cdrom'>")
    image_use = use(read_only, pools=(pool, pool_at(images / "else")))
    assert list(image_use.use_of(f"{images}/pool/base").users) == ["p/overlay"]
    assert list(use(raw, pools=(pool, pool_at(images / "else"))).use_of(f"{images}/pool/base").users) == []


def test_unreadable_disk_is_a_doubt(images: Path) -> None:
    base, pool = f"{images}/pool/base", pool_at(images / "pool")
    for path, doubts in ((f"{images}/none/disk", 1), (f"{images}/pool/gone", 0)):
        found = use(disk(f"<source file='{path}'/>"), pools=(pool,)).use_of(base, "other")
        assert (found.users, len(found.doubts)) == ([], doubts)
    found = use(disk("<source file='/none/disk'/>"), pools=(pool,)).use_of(base)
    assert (
        found.reason == "VM 'vm0' may need it: /none/disk cannot be read; activate its pool, or detach it from the VM."
    )
    assert use(disk("<source file='/none/disk'/>", "raw"), pools=(pool,)).use_of(base).reason == ""


def test_unreadable_clone_uses_template(images: Path) -> None:
    template = record("<k:template name='tiny' version='2'/>")
    unreadable, readable = disk("<source file='/none/disk'/>"), disk(f"<source file='{images}/pool/base'/>")
    for disks, users in ((unreadable, ["vm0"]), (readable, [])):
        image_use = use(template + disks, pools=(pool_at(images / "pool"),))
        assert list(image_use.use_of("/any/tiny+2.template.qcow2").users) == users
        assert list(image_use.use_of("/any/tiny+1.template.qcow2").users) == []


def test_inactive_pool_is_a_doubt(images: Path) -> None:
    image_use = use(pools=(pool_at(images / "pool", active=False, hidden=True),))
    assert "pool 'p' is not active" in image_use.use_of(f"{images}/pool/base").reason
    assert image_use.use_of(f"{images}/pool/base", "vm0").reason == ""


def test_claims_of_same_run(images: Path) -> None:
    host = host_at()
    host.claims[f"{images}/pool/base"] = {"new"}
    assert list(use(host=host, pools=()).use_of(f"{images}/else/../pool/base").users) == ["new"]


LOCK = """
import fcntl, struct, sys, time
file = open(sys.argv[1], "rb")
fcntl.fcntl(file, 37, struct.pack("hhqqi4x", fcntl.F_RDLCK, 0, 100, 1, 0))
print("locked", flush=True)
sys.stdin.read()
"""


def test_image_locked_by_another_process(images: Path) -> None:
    """QEMU holds a shared lock on byte 100 of an image that it reads."""
    command = ["python3", "-c", LOCK, f"{images}/pool/base"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == "locked\n"
        assert "has it open" in use(pools=()).use_of(f"{images}/pool/base").reason
        process.communicate("")
    assert use(pools=()).use_of(f"{images}/pool/base").reason == ""


def test_image_held_by_another_run(images: Path) -> None:
    with held_image(f"{images}/pool/base"):
        assert "has it open" in use(pools=()).use_of(f"{images}/pool/base").reason
    assert use(pools=()).use_of(f"{images}/pool/base").reason == ""


@pytest.mark.parametrize(("error", "fails"), [(errno.ENOLCK, False), (errno.EAGAIN, True)])
def test_held_image_on_a_file_system_without_locks(
    images: Path, monkeypatch: pytest.MonkeyPatch, error: int, fails: bool
) -> None:
    def lock(*_arguments: object) -> None:
        raise OSError(error, "")

    monkeypatch.setattr(image_locks.fcntl, "fcntl", lock)
    with pytest.raises(BlockingIOError) if fails else nullcontext(), held_image(f"{images}/pool/base"):
        assert not fails


@pytest.mark.parametrize(
    ("other_hosts", "vm", "path", "reason"),
    [
        (OtherHosts({}, is_set=False), "", "vms/a", "a stopped VM of another host may need it"),
        (OtherHosts({}, is_set=False), "vm0", "vms/a", ""),
        (OtherHosts({"h2": ["vms/a"]}), "vm0", "vms/a", "it is used by host h2"),
        (OtherHosts({"h2": ["vms/a"]}), "", "vms/b", ""),
        (OtherHosts({"h3": None}), "vm0", "vms/b", "host h3 may need it, and did not report its images"),
        (OtherHosts({"h3": None}), "", "/tmp", ""),
    ],
)
def test_users_on_other_hosts(other_hosts: OtherHosts, vm: str, path: str, reason: str) -> None:
    host = host_at()
    host.other_hosts = other_hosts
    found = use(host=host, pools=()).use_of(path, vm).reason
    assert found.startswith(reason)
    assert bool(found) is bool(reason)


MOVING = record("<k:moving><k:move from='p/top' to='p/new'/></k:moving>")


@pytest.mark.parametrize(
    ("xml", "users"), [(MOVING, []), (MOVING + disk("<source file='/p/top'/>"), ["vm0"]), ("<metadata/>", [])]
)
def test_only_records_of_the_owner_are_ignored(xml: str, users: list[str]) -> None:
    assert list(use(xml).use_of("/p/top", "vm0").users) == users


DELETING = record("<k:journal><k:volume operation='delete' name='p/top'/></k:journal>")


@pytest.mark.parametrize(
    ("xml", "running", "path", "released"),
    [
        (DELETING, False, "/p/top", True),
        (DELETING, True, "/p/top", False),
        (DELETING, False, "/p/middle", False),
        (DELETING.replace("delete", "snapshot"), False, "/p/top", False),
    ],
)
def test_only_a_stopped_vm_releases_what_its_deletion_lists(xml, running, path, released):
    image_use = use()
    devices = disk("<source file='/p/top'/>")
    domain = parse_xml(f"<domain>{xml}{devices}</domain>")
    image_use.add_vm("web", named_images(domain), running)
    assert image_use.is_released(path, "web") is released


def test_commit_ignores_only_users_that_read_through_the_merged_image():
    top, base = disk("<source file='/p/top'/>"), disk("<source file='/p/base'/>")
    assert list(use(top).use_of("/p/base", "vm0", top="/p/middle").users) == []
    assert list(use(top + base).use_of("/p/base", "vm0", top="/p/middle").users) == ["vm0"]
    assert list(use(top).use_of("/p/base", "vm0", top="/p/top").users) == ["p/middle", "vm0"]


def test_lock_is_tried_on_shared_storage_and_an_error_is_a_doubt(images, monkeypatch):
    """The file system is simulated: it reports no locks, as GlusterFS does after a reboot."""
    base = f"{images}/pool/base"
    monkeypatch.setattr(image_locks, "_is_locked", lambda _path: False)
    image_use = use(pools=(pool_at(images / "pool"),))
    monkeypatch.setattr(image_use.identities, "shared", lambda _path: "gluster:base")
    assert image_use.use_of(base, "vm").reason == ""
    with held_image(base):
        assert "another program that has it open" in image_use.use_of(base, "vm").reason

    def without_locks(*_arguments):
        raise OSError(errno.ENOLCK, "No locks available")

    monkeypatch.setattr(image_locks.fcntl, "fcntl", without_locks)
    assert "it cannot be locked (No locks available)" in image_use.use_of(base, "vm").reason


def test_records_of_the_cluster_use_their_images(images, monkeypatch):
    base, member = f"{images}/pool/base", Path(cluster_records.MEMBER_FILE)
    member.write_text(json.dumps({"node": "h3", "directory": str(images), "peers": {}}))
    xml = f"<domain>{disk(f'<source file={base!r}/>')}</domain>"
    file = images / f"{'0' * 36}.json"
    file.write_text(json.dumps({"name": "web", "host": "h1", "xml": xml, "snapshots": []}))
    host = Hypervisor(
        FakeLibvirtObject(getURI="qemu:///system", listAllDomains=[], listAllStoragePools=[]), "qemu:///system"
    )
    assert read_image_use(host).use_of(base, "web", ["web"]).reason == "it is used by web on h1"

    file.write_text("{")
    image_use = read_image_use(host)
    monkeypatch.setattr(image_use.identities, "shared", lambda _path: "gluster:base")
    assert f"{file} cannot be read" in image_use.use_of(base, "web").reason


def test_deleted_volume_in_pools_with_same_directory(images: Path) -> None:
    (images / "else/overlay").rename(images / "pool/overlay")
    (images / "twin").symlink_to("pool")
    same_directory = replace(pool_at(images / "twin"), name="twin")
    image_use = use(pools=(pool_at(images / "pool"), same_directory))
    assert list(image_use.use_of(f"{images}/pool/base").users) == ["p/overlay", "twin/overlay"]
    assert list(image_use.use_of(f"{images}/pool/base", without=["p/overlay"]).users) == []
    for link in (os.link, os.symlink):
        link(images / "pool/overlay", images / "pool/link")
        image_use = use(pools=(pool_at(images / "pool"),))
        assert list(image_use.use_of(f"{images}/pool/base", without=["p/link"]).users) == ["p/overlay"]
        (images / "pool/link").unlink()


def test_header_of_raw_disk_is_ignored(images: Path) -> None:
    for element in ("<disk>", "<disk device='floppy'>"):
        raw = disk(f"<source file='{images}/else/overlay'/><backingStore/>", "raw").replace("<disk>", element)
        assert list(use(raw, pools=(pool_at(images / "else"),)).use_of(f"{images}/pool/base").users) == []


def test_disk_in_unmounted_pool_is_a_doubt(images: Path) -> None:
    (images / "empty").mkdir()
    image_use = use(disk(f"<source file='{images}/empty/disk'/>"), pools=(pool_at(images / "empty"),))
    assert "cannot be read" in image_use.use_of(f"{images}/pool/base").reason
    assert image_use.shared_images() is None
