# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CD-ROM and floppy drives."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.registry import BY_OPTION
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState

from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import (
    assert_valid,
    converge,
    is_same_xml,
    libvirt_xml,
    minimal_domain,
)
from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, make_plan, spec, state, summaries, volume


def drive(
    source: str = "",
    disk_type: str = "file",
    name: str = "cdrom",
    target: str = "dev='sda' bus='sata'",
    elements: str = "<readonly/>",
    device: str = "cdrom",
) -> str:
    """Return the XML of a new drive."""
    alias = f"<alias name='ua-{name}'/>" if name else ""
    children = source + elements if device == "cdrom" else elements + source
    return (
        f"<disk type='{disk_type}' device='{device}'><driver name='qemu' type='raw'/><target {target}/>{alias}"
        f"{children}</disk>"
    )


def floppy(source: str = "", elements: str = "", target: str = "fda") -> str:
    """Return the XML of a new floppy drive."""
    return drive(source, name="floppy", target=f"dev='{target}' bus='fdc'", elements=elements, device="floppy")


FILE = "<source file='/p/a.iso'/>"
URL = "<source protocol='{}' name='{}'{}><host name='{}' port='{}'/></source>"
HTTPS_SOURCE = URL.format("https", "a.iso", "", "example.org", 443).replace("</source>", "{}</source>")
NEW: list[tuple[str, dict[str, Any], str]] = [
    ("cdroms", {}, drive()),
    ("cdroms", {"path": ""}, drive()),
    ("cdroms", {"path": "/p/a.iso"}, drive(FILE)),
    ("cdroms", {"path": "/dev/sr0"}, drive("<source dev='/dev/sr0'/>", disk_type="block")),
    (
        "cdroms",
        {"pool": "p", "volume": "a.iso"},
        drive("<source pool='p' volume='a.iso'/>", disk_type="volume"),
    ),
    (
        "cdroms",
        {"url": "https://example.org/d/a.iso"},
        drive(URL.format("https", "d/a.iso", "", "example.org", 443), disk_type="network"),
    ),
    (
        "cdroms",
        {"url": "http://192.0.2.1:8080/a.iso?x=1&y=2"},
        drive(URL.format("http", "a.iso", " query='x=1&amp;y=2'", "192.0.2.1", 8080), disk_type="network"),
    ),
    (
        "cdroms",
        {"url": "ftp://[2001:db8::1]/a.iso"},
        drive(URL.format("ftp", "a.iso", "", "2001:db8::1", 21), disk_type="network"),
    ),
    (
        "cdroms",
        {"url": "https://example.org/a.iso", "timeout": 9, "readahead": "64KiB"},
        drive(
            HTTPS_SOURCE.format("<timeout seconds='9'/><readahead size='65536'/>"),
            disk_type="network",
        ),
    ),
    ("cdroms", {"bus": "ide", "target": "hdc"}, drive(target="dev='hdc' bus='ide'")),
    ("cdroms", {"bus": "usb", "path": "/p/a.iso"}, drive(FILE, target="dev='sda' bus='usb' removable='on'")),
    (
        "cdroms",
        {"bus": "scsi", "boot_order": 2},
        drive(elements="<boot order='2'/><readonly/>", target="dev='sda' bus='scsi'"),
    ),
    ("cdroms", {"serial": "S1"}, drive(elements="<serial>S1</serial><readonly/>")),
    ("floppies", {}, floppy()),
    ("floppies", {"path": "/p/a.iso"}, floppy(FILE)),
    ("floppies", {"pool": "p", "volume": "a"}, floppy("<source pool='p' volume='a'/>").replace("'file'", "'volume'")),
    ("floppies", {"target": "fdb", "readonly": True}, floppy(elements="<readonly/>", target="fdb")),
    ("floppies", {"boot_order": 1}, floppy(elements="<boot order='1'/>")),
]


@pytest.mark.parametrize(("option", "params", "xml"), NEW)
def test_new_drive(option: str, params: dict[str, Any], xml: str) -> None:
    tree = minimal_domain()
    requested = BY_OPTION[option].parse([params])
    (edit,) = converge(option, tree, requested)
    assert edit.verb == "attach"
    assert is_same_xml(tree.find("devices/disk"), xml)
    assert_valid(tree)


@pytest.mark.parametrize(("option", "params", "xml"), NEW)
def test_facts_of_a_new_drive_change_nothing(option: str, params: dict[str, Any], xml: str) -> None:
    device = BY_OPTION[option]
    tree = minimal_domain()
    converge(option, tree, device.parse([params]))
    tree = libvirt_xml(tree)
    (facts,) = device.device_facts(tree)
    assert {key: facts[key] for key in params} == params
    for requested in (device.parse([params]), device.parse([facts])):
        assert converge(option, tree, requested) == []


def test_all_options_are_tested() -> None:
    for option in ("cdroms", "floppies"):
        tested = {name for other, params, _xml in NEW if other == option for name in params}
        assert tested == set(BY_OPTION[option].options()) - {"name"}


EXISTING = (
    "<disk type='file' device='cdrom'><driver name='qemu' type='qcow2'/><source file='/p/old' index='7'/>"
    "<backingStore type='file'><format type='raw'/><source file='/p/x'/></backingStore><target dev='hdc' bus='ide'/>"
    "<readonly/>{}</disk>"
)
RAW = "<disk type='{}' device='cdrom'><driver name='qemu' type='raw'/>{}{}</disk>"
COMMON_ELEMENTS = "<target dev='hdc' bus='ide'/><readonly/>{}"
MEDIA: list[tuple[dict[str, Any], list[str], str]] = [
    ({}, [], EXISTING),
    ({"path": "/p/old"}, [], EXISTING),
    (
        {"path": "/p/new"},
        ["set CD-ROM drive {} medium /p/old -> /p/new"],
        RAW.format("file", COMMON_ELEMENTS, "<source file='/p/new'/>"),
    ),
    (
        {"path": ""},
        ["set CD-ROM drive {} medium /p/old -> none"],
        f"<disk type='file' device='cdrom'><driver name='qemu' type='qcow2'/>{COMMON_ELEMENTS}</disk>",
    ),
    (
        {"url": ""},
        ["set CD-ROM drive {} medium /p/old -> none"],
        f"<disk type='file' device='cdrom'><driver name='qemu' type='qcow2'/>{COMMON_ELEMENTS}</disk>",
    ),
    (
        {"url": "tftp://h/x"},
        ["set CD-ROM drive {} medium /p/old -> tftp://h/x"],
        RAW.format("network", COMMON_ELEMENTS, "<source protocol='tftp' name='x'><host name='h' port='69'/></source>"),
    ),
    (
        {"pool": "p", "volume": "v"},
        ["set CD-ROM drive {} medium /p/old -> p/v"],
        RAW.format("volume", COMMON_ELEMENTS, "<source pool='p' volume='v'/>"),
    ),
]
NAMES = [("hdc", ""), ("cdrom", ""), ("cdrom", "<alias name='ua-cdrom'/>"), ("mine", "<alias name='ua-mine'/>")]


@pytest.mark.parametrize(("params", "lines", "after"), MEDIA)
@pytest.mark.parametrize(("name", "alias"), NAMES)
def test_change_medium(params: dict[str, Any], lines: list[str], after: str, name: str, alias: str) -> None:
    tree = minimal_domain(EXISTING.format(alias))
    requested = BY_OPTION["cdroms"].parse([{"name": name, **params}])
    assert [edit.summary for edit in converge("cdroms", tree, requested)] == [line.format(name) for line in lines]
    assert is_same_xml(tree.find("devices/disk"), after.format(alias))
    assert converge("cdroms", tree, requested) == []


def test_new_bus_keeps_the_name_of_a_drive_without_alias() -> None:
    tree = minimal_domain(EXISTING.format(""))
    requested = BY_OPTION["cdroms"].parse([{"name": "hdc", "bus": "scsi"}])
    assert [edit.summary for edit in converge("cdroms", tree, requested)] == ["set CD-ROM drive hdc bus ide -> scsi"]
    (node,) = tree.findall("devices/disk")
    assert (node.find("target").get("dev"), node.find("alias").get("name")) == ("sda", "ua-hdc")
    assert tree.find("devices/controller").get("model") == "virtio-scsi"
    assert converge("cdroms", tree, requested) == []


HTTPS_WITH_TIMEOUT = HTTPS_SOURCE.format("<timeout seconds='9'/>")
READ_OPTIONS: list[tuple[dict[str, Any], list[str], str]] = [
    ({"url": "https://example.org/a.iso"}, [], HTTPS_WITH_TIMEOUT),
    ({"timeout": 9}, [], HTTPS_WITH_TIMEOUT),
    ({"timeout": 0}, ["timeout 9 -> none"], HTTPS_SOURCE.format("")),
    ({"timeout": 7}, ["timeout 9 -> 7"], HTTPS_SOURCE.format("<timeout seconds='7'/>")),
    (
        {"url": "https://example.org/b.iso"},
        ["medium https://example.org/a.iso -> https://example.org/b.iso"],
        HTTPS_WITH_TIMEOUT.replace("a.iso", "b.iso"),
    ),
    (
        {"url": "https://example.org/b.iso", "timeout": 7},
        ["medium https://example.org/a.iso -> https://example.org/b.iso", "timeout 9 -> 7"],
        HTTPS_SOURCE.format("<timeout seconds='7'/>").replace("a.iso", "b.iso"),
    ),
    ({"path": "/p/a.iso"}, ["medium https://example.org/a.iso -> /p/a.iso"], FILE),
]


@pytest.mark.parametrize(("params", "lines", "after"), READ_OPTIONS)
def test_read_options_of_urls(params: dict[str, Any], lines: list[str], after: str) -> None:
    tree = minimal_domain(drive(HTTPS_WITH_TIMEOUT, disk_type="network"))
    requested = BY_OPTION["cdroms"].parse([params])
    edits = converge("cdroms", tree, requested)
    assert [edit.summary for edit in edits] == [f"set CD-ROM drive cdrom {line}" for line in lines]
    assert is_same_xml(tree.find("devices/disk/source"), after)
    assert_valid(tree)
    assert converge("cdroms", tree, requested) == []


@pytest.mark.parametrize("source", ["", FILE, URL.format("tftp", "a", "", "h", 69)])
def test_timeout_requires_a_url(source: str) -> None:
    tree = minimal_domain(drive(source, disk_type="network" if "tftp" in source else "file"))
    with pytest.raises(ValidationError, match="timeout can only be used with http"):
        converge("cdroms", tree, BY_OPTION["cdroms"].parse([{"timeout": 5}]))
    assert converge("cdroms", tree, BY_OPTION["cdroms"].parse([{"timeout": 0}])) == []


CD, RUNNING_CD = drive(FILE), drive("<source file='/p/a.iso' index='5'/><backingStore/>")
USB = drive(FILE, target="dev='sdb' bus='usb'", name="stick")
FLEXIBLE = USB.replace("'usb'", "'usb' removable='on'")
CONTEXT = FakePlanContext(volumes=(volume("a.iso", image_format="raw"),))
PLANS: list[tuple[VmState, dict[str, Any], list[str], list[str]]] = [
    (state(CD), {"cdroms": [{"path": "/p/b"}]}, ["set CD-ROM drive cdrom medium /p/a.iso -> /p/b"], []),
    (
        state(CD, power="running"),
        {"cdroms": [{"path": "/p/b"}]},
        ["set CD-ROM drive cdrom medium /p/a.iso -> /p/b"],
        [],
    ),
    (
        state(CD, power="running"),
        {"cdroms": [{"path": ""}], "apply": "next_boot"},
        ["set CD-ROM drive cdrom medium /p/a.iso -> none [next_boot]"],
        ["CD-ROM drive cdrom medium is /p/a.iso and will be none"],
    ),
    (state(CD, power="running", live=RUNNING_CD), {"cdroms": [{"path": "/p/a.iso"}]}, [], []),
    (
        state(CD, power="running"),
        {"cdroms": [{"pool": "default", "volume": "a.iso"}]},
        ["set CD-ROM drive cdrom medium /p/a.iso -> /pool/a.iso"],
        [],
    ),
    (state(drive("<source file='/pool/a.iso'/>")), {"cdroms": [{"pool": "default", "volume": "a.iso"}]}, [], []),
    (
        state(drive("<source pool='default' volume='a.iso'/>", disk_type="volume")),
        {"cdroms": [{"pool": "default", "volume": "a.iso"}]},
        [],
        [],
    ),
    (state(CD), {"cdroms": []}, ["detach CD-ROM drive cdrom"], []),
    (
        state(CD, power="running"),
        {"cdroms": []},
        ["detach CD-ROM drive cdrom [next_boot]"],
        ["CD-ROM drive cdrom is still attached"],
    ),
    (state(USB, power="running"), {"cdroms": []}, ["detach CD-ROM drive stick"], []),
    (
        state(USB, power="running"),
        {"cdroms": [{"name": "stick", "path": "/p/b"}]},
        ["set CD-ROM drive stick medium /p/a.iso -> /p/b [next_boot]"],
        ["CD-ROM drive stick medium is /p/a.iso and will be /p/b"],
    ),
    (
        state(FLEXIBLE, power="running"),
        {"cdroms": [{"name": "stick", "path": "/p/b"}]},
        ["set CD-ROM drive stick medium /p/a.iso -> /p/b"],
        [],
    ),
    (
        state(drive("<source pool='missing' volume='x'/>", disk_type="volume")),
        {"cdroms": [{"pool": "missing", "volume": "x"}]},
        [],
        [],
    ),
    (
        state(power="running"),
        {"cdroms": [{"bus": "usb", "path": "/p/a"}]},
        ["attach CD-ROM drive cdrom (/p/a)"],
        [],
    ),
    (
        state(power="running"),
        {"cdroms": [{"path": "/p/a"}]},
        ["attach CD-ROM drive cdrom (/p/a) [next_boot]"],
        ["CD-ROM drive cdrom is not attached yet"],
    ),
    (
        state(power="running"),
        {"cdroms": [{"bus": "scsi", "path": "/p/a"}, {"name": "two", "bus": "scsi"}]},
        ["attach CD-ROM drive cdrom (/p/a)", "attach CD-ROM drive two (empty) [next_boot]"],
        ["CD-ROM drive two is not attached yet"],
    ),
    (
        state(CD, power="running"),
        {"cdroms": [{"boot_order": 1}]},
        ["set CD-ROM drive cdrom boot_order none -> 1 [next_boot]"],
        ["CD-ROM drive cdrom boot_order is none and will be 1"],
    ),
    (
        state(floppy(FILE), power="running"),
        {"floppies": [{"path": ""}]},
        ["set floppy drive floppy medium /p/a.iso -> none"],
        [],
    ),
    (
        state(floppy(FILE), power="running"),
        {"floppies": []},
        ["detach floppy drive floppy [next_boot]"],
        ["floppy drive floppy is still attached"],
    ),
]


@pytest.mark.parametrize(("current", "params", "lines", "reasons"), PLANS)
def test_plan(current: VmState, params: dict[str, Any], lines: list[str], reasons: list[str]) -> None:
    plan = make_plan(current, CONTEXT, **params)
    controllers = [line for line in summaries(plan) if line.startswith("attach controller")]
    controller = "attach controller scsi 0 (type scsi, index 0, model virtio-scsi)"
    assert controllers == ([controller] if "scsi" in str(params) else [])
    assert [line for line in summaries(plan) if line not in controllers] == lines
    assert plan.restart_required == reasons


INVALID: list[tuple[dict[str, Any], str]] = [
    (
        {"cdroms": [{"path": "/a", "url": "http://h/b"}]},
        "path and url cannot select a medium; set either 'path'",
    ),
    ({"cdroms": [{"pool": "p"}]}, "pool cannot select a medium"),
    ({"cdroms": [{"volume": "v"}]}, "volume cannot select a medium"),
    ({"cdroms": [{"path": "a.iso"}]}, "path 'a.iso' must be absolute; start it with '/'."),
    ({"cdroms": [{"url": "rbd://h/a"}]}, "url 'rbd://h/a' is not supported; use http, https, ftp, ftps, tftp"),
    ({"cdroms": [{"url": "https://"}]}, "url 'https://' is not supported"),
    ({"cdroms": [{"url": "https://u:p@h/a"}]}, "without credentials, such as https://example.org/a.iso."),
    ({"cdroms": [{"url": "https://h:x/a"}]}, "url 'https://h:x/a' is not supported"),
    ({"cdroms": [{"path": "/a", "timeout": 5}]}, "timeout can only be used with http, https, ftp, ftps"),
    ({"cdroms": [{"path": "", "readahead": "1MiB"}]}, "readahead can only be used with http"),
    (
        {"cdroms": [{"url": "tftp://h/a", "timeout": 5, "readahead": "1KiB"}]},
        "timeout and readahead can only be used with http",
    ),
    ({"cdroms": [{"url": "http://h/a", "readahead": "1000B"}]}, "readahead 1000 must be a multiple of 512 bytes"),
    ({"cdroms": [{"path": "/a\x07"}]}, "path contains the character U+0007"),
    ({"cdroms": [{}, {}]}, "cdroms, entry 2: name is required for every drive except the first; set 'name'."),
    ({"cdroms": [{"target": "vda"}]}, "target 'vda' is invalid; use a value such as sda."),
    ({"floppies": [{"target": "fdc"}]}, "target 'fdc' is invalid; use a value such as fda."),
    (
        {"cdroms": [{"name": "a"}], "floppies": [{"name": "a"}]},
        "The name 'a' is already used by another device of the VM",
    ),
]


@pytest.mark.parametrize(("params", "message"), INVALID)
def test_invalid_options(params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as error:
        spec(**params)
    assert message in str(error.value)


def test_medium_in_a_missing_volume() -> None:
    with pytest.raises(ValidationError, match=r"volume 'b\.iso' does not exist in pool 'default'"):
        make_plan(None, CONTEXT, cdroms=[{"pool": "default", "volume": "b.iso"}])


@pytest.mark.parametrize(
    ("before", "params"),
    [
        ("", {"bus": "usb"}),
        ("", {"bus": "usb", "path": ""}),
        (USB, {"name": "stick", "path": ""}),
        (drive(name="stick"), {"name": "stick", "bus": "usb"}),
    ],
)
def test_usb_drive_requires_a_medium(before: str, params: dict[str, Any]) -> None:
    with pytest.raises(ValidationError, match=r"the bus usb requires a medium; set a medium or use the bus scsi\."):
        converge("cdroms", minimal_domain(before), BY_OPTION["cdroms"].parse([params]))


def test_new_bus_resets_removable() -> None:
    tree = minimal_domain(FLEXIBLE)
    converge("cdroms", tree, BY_OPTION["cdroms"].parse([{"name": "stick", "bus": "sata"}]))
    assert is_same_xml(tree.find("devices/disk/target"), "<target dev='sda' bus='sata'/>")


UNSUPPORTED_MEDIA = [
    ("network", "<source protocol='nbd' name='x'><host name='h' port='1'/></source>"),
    ("network", "<source protocol='http' name='a' query='b#c'><host name='h' port='80'/></source>"),
    ("dir", "<source dir='relative'/>"),
]


@pytest.mark.parametrize(("disk_type", "source"), UNSUPPORTED_MEDIA)
def test_medium_without_matching_option_is_kept(disk_type: str, source: str) -> None:
    device = BY_OPTION["cdroms"]
    tree = minimal_domain(drive(source, disk_type=disk_type))
    (facts,) = device.device_facts(tree)
    assert not {"path", "pool", "volume", "url"} & facts.keys()
    assert converge("cdroms", tree, device.parse([facts])) == []


def test_cloud_init_seed_is_not_a_drive() -> None:
    assert BY_OPTION["cdroms"].nodes(minimal_domain(drive(name="seed"))) == []
