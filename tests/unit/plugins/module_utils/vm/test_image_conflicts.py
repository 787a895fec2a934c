# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images that several disks or VMs use."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.in_use import OPEN_ELSEWHERE

from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, make_plan, state, volume

NO_OTHER_DEVICES: dict[str, Any] = {"nics": [], "cloud_init": {"enabled": False}}
IMAGES = (volume("root", image_format="raw"), volume("data", image_format="raw"))
PATH: dict[str, Any] = {"name": "d", "path": "/pool/root"}
SOLUTION = "use another image, or set 'shareable: true' if all guests support a shared disk"
ALLOWED: list[tuple[dict[str, Any], list[str]]] = [
    ({}, []),
    # A VM of this name whose creation was interrupted.
    ({}, ["web01"]),
    ({"shareable": True}, ["db01"]),
    ({"readonly": True}, ["db01", "default/clone"]),
]
INVALID: list[tuple[dict[str, Any], list[str], str]] = [
    ({}, ["db01"], f"VM 'web01': image /pool/root of disk d is already used by db01; {SOLUTION}"),
    ({}, ["default/clone"], "image /pool/root of disk d is already used by default/clone; use another image"),
    *(
        ({}, [user], f"{user}; use another image, or if this is a VM of a lost host, run the playbook recover.")
        for user in ("db01 on h3", "host h3", OPEN_ELSEWHERE)
    ),
    # A backing file must not change.
    (
        {"shareable": True},
        ["db01", "default/clone"],
        "image /pool/root of disk d is already used by default/clone; use another image.",
    ),
]
IMAGE_OPTIONS = [{"path": "/pool/root"}, {"pool": "default", "volume": "root"}]


def context(**users: list[str]) -> FakePlanContext:
    """Return a host with the users of each volume."""
    return FakePlanContext(volumes=IMAGES, used_by={f"/pool/{name}": list(names) for name, names in users.items()})


@pytest.mark.parametrize("image", IMAGE_OPTIONS)
@pytest.mark.parametrize(("params", "users"), ALLOWED)
def test_allowed_sharing(image: dict[str, Any], params: dict[str, Any], users: list[str]) -> None:
    plan = make_plan(None, context(root=users), **NO_OTHER_DEVICES, disks=[{"name": "d", **image, **params}])
    assert len(plan.changes) == 1


@pytest.mark.parametrize("image", IMAGE_OPTIONS)
@pytest.mark.parametrize(("params", "users", "message"), INVALID)
def test_invalid_sharing(image: dict[str, Any], params: dict[str, Any], users: list[str], message: str) -> None:
    for current in (None, state()):
        with pytest.raises(ValidationError) as error:
            make_plan(current, context(root=users), **NO_OTHER_DEVICES, disks=[{"name": "d", **image, **params}])
        assert message in str(error.value)


@pytest.mark.parametrize(
    ("first", "second", "allowed"),
    [
        ({}, {}, False),
        ({}, {"readonly": True}, False),
        ({"shareable": True}, {}, False),
        ({"shareable": True}, {"shareable": True}, True),
        ({"readonly": True}, {"readonly": True}, True),
    ],
)
def test_same_image_in_two_disks(first: dict[str, Any], second: dict[str, Any], allowed: bool) -> None:
    disks = [{**PATH, **first}, {**PATH, "name": "e", "pool": "default", "volume": "root", **second}]
    del disks[1]["path"]
    if allowed:
        assert make_plan(None, context(), **NO_OTHER_DEVICES, disks=disks).changes
        return
    with pytest.raises(ValidationError, match="VM 'web01': disks d and e have the same image, /pool/root; remove one"):
        make_plan(None, context(), **NO_OTHER_DEVICES, disks=disks)


def test_same_image_in_two_vms_of_a_run() -> None:
    shared = context()
    make_plan(None, shared, **NO_OTHER_DEVICES, disks=[PATH])
    for current in (None, state()):
        with pytest.raises(ValidationError, match="VM 'web02': image /pool/root of disk d is already used by web01"):
            make_plan(current, shared, **NO_OTHER_DEVICES, name="web02", disks=[PATH])
    make_plan(None, shared, **NO_OTHER_DEVICES, name="web02", disks=[{"name": "d", "path": "/pool/data"}])


DISK = (
    "<disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='/pool/root'/>"
    "<target dev='vda' bus='virtio'/>{}<alias name='ua-d'/></disk>"
)


@pytest.mark.parametrize("element", ["<readonly/>", "<shareable/>"])
def test_shared_disk_becomes_exclusive(element: str) -> None:
    params = {"readonly": False, "shareable": False}
    with pytest.raises(ValidationError, match="is already used by db01; use another image"):
        make_plan(state(DISK.format(element)), context(root=["db01", "web01"]), disks=[{**PATH, **params}])


def test_existing_conflicts_are_ignored() -> None:
    """A VM can be updated even if another VM already writes to its disk."""
    current, users = state(DISK.format("")), context(root=["db01", "web01"])
    assert len(make_plan(current, users, disks=[{**PATH, "cache": "none"}]).changes) == 1
    disks = [PATH, {"name": "e", "path": "/pool/data"}]
    assert len(make_plan(current, users, disks=disks).changes) == 1


@pytest.mark.parametrize(
    ("source", "image"),
    [
        ({"protocol": "nbd", "name": "a", "hosts": [{"name": "m", "port": 10809}]}, "nbd:m:10809/a"),
        ({"protocol": "rbd", "name": "vms/a", "hosts": [{"name": "m"}]}, "vms/a"),
    ],
)
def test_network_images(source: dict[str, Any], image: str) -> None:
    with pytest.raises(ValidationError, match=f"{image} of disk d is already used by db01"):
        make_plan(
            None,
            FakePlanContext(used_by={image: ["db01"]}),
            **NO_OTHER_DEVICES,
            disks=[{"name": "d", "source": source}],
        )


def test_writable_floppy_image() -> None:
    floppy = [{"path": "/pool/root"}]
    with pytest.raises(ValidationError, match="is already used by db01; use another image"):
        make_plan(None, context(root=["db01"]), **NO_OTHER_DEVICES, floppies=floppy)
    assert make_plan(None, context(root=["db01"]), **NO_OTHER_DEVICES, cdroms=floppy).changes
