# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The format of backups, their retention, their policies, and the blocks that are copied."""

from __future__ import annotations

import hashlib
import json
import random
import subprocess
import sys
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.programs import program_file
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.backup import (
    manifest,
    policy,
    program,
    retention,
    transfer,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.backup.spec import checked_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.backup.target import mount_points

# All later versions must read this file.
STORED = Path(__file__).with_name("backup_manifest_1.json").read_bytes()


def sums_of(content, files):
    digests = {
        **{name: file["sha256"] for name, file in files.items()},
        "manifest.json": hashlib.sha256(content).hexdigest(),
    }
    return "".join(f"{digest}  {name}\n" for name, digest in sorted(digests.items())).encode()


SUMS = sums_of(STORED, json.loads(STORED)["files"])


def test_stored_manifest():
    found = manifest.parse(STORED, SUMS)
    assert (found.vm, found.disk("vda").parent.backup, found.tags) == ("db01", "20260301-013000", ["db"])
    assert manifest.render(found) == {"SHA256SUMS": SUMS, "manifest.json": STORED}


def test_each_flipped_bit_is_found():
    both = STORED + SUMS
    for position in range(len(both)):
        changed = both[:position] + bytes([both[position] ^ 1 << position % 8]) + both[position + 1 :]
        with pytest.raises(manifest.DamagedError, match="do not match"):
            manifest.parse(changed[: len(STORED)], changed[len(STORED) :])


FILE = {"size": 0, "sha256": "0" * 64}


@pytest.mark.parametrize(
    "edit",
    [
        lambda values: values["files"].update({"../../etc/shadow": FILE}),
        lambda values: values["files"].pop("domain.xml"),
        lambda values: values["disks"][0].update(target="../vda"),
        lambda values: values["disks"][0]["parent"].update(backup="../other"),
        lambda values: values["disks"][0]["parent"].update(backup=values["id"]),
        lambda values: values["disks"][0].update(capacity=True),
        lambda values: values["disks"][0].update(name="a\x1b[2J"),
        lambda values: values["disks"].append(values["disks"][0]),
        lambda values: values["disks"].append(None),
        lambda values: values.update(created="2026-13-01T00:00:00Z"),
        lambda values: values.update(format="1"),
        lambda values: values.update(tags=[1]),
    ],
)
def test_forged_manifest(edit):
    values = json.loads(STORED)
    edit(values)
    content = json.dumps(values).encode()
    with pytest.raises(manifest.DamagedError, match="is invalid"):
        manifest.parse(content, sums_of(content, values["files"]))


LATER = datetime(2026, 4, 1, 23, 30, tzinfo=timezone.utc)


def backup_at(time, parent=None):
    disk = manifest.SavedDisk("root", "vda", 1, "qcow2", "", "", 0, "", parent and manifest.Parent(parent, ""), None)
    return manifest.Manifest(
        f"{time:{manifest.ID_TIME}}", f"{time:{manifest.TIME}}", "", "", "", False, "", [disk], [], {}
    )


@pytest.mark.parametrize(
    ("keep", "kept"),
    [
        ({"last": 0}, "0310-18"),
        ({"last": 3}, "0309-18 0310-06 0310-18"),
        ({"daily": 2}, "0309-18 0310-18"),
        ({"weekly": 3}, "0301-18 0308-18 0310-18"),
        ({"monthly": 2, "last": 2}, "0228-18 0310-06 0310-18"),
        ({"yearly": 5}, "1231-18 0310-18"),
    ],
)
def test_retention(keep, kept):
    """There are two backups each day, from December until Tuesday, the 10th of March."""
    good = [backup_at(datetime(2026, 3, 10, 18) - timedelta(hours=12 * age)) for age in reversed(range(180))]
    assert " ".join(backup[4:11] for backup in sorted(retention.selected(good, keep, LATER))) == kept


@pytest.mark.parametrize(("keep", "count"), [({"last": 1}, 1), ({"daily": 1}, 2), ({"last": 1, "monthly": 1}, 2)])
def test_periods_keep_the_last_day(keep, count):
    good = [backup_at(LATER - timedelta(hours=age)) for age in (25, 23, 0)]
    assert sorted(retention.selected(good, keep, LATER)) == [backup.id for backup in good[-count:]]


def test_parents_are_kept():
    ids = [f"2026010{day}-000000" for day in range(1, 7)]
    parents = [None, ids[0], None, ids[2], None, ids[3]]
    manifests = {item: backup_at(datetime(2026, 1, 1), parent) for item, parent in zip(ids, parents)}
    assert sorted(retention.with_parents([ids[5]], ids, manifests)) == [ids[2], ids[3], ids[5]]
    del manifests[ids[2]]
    assert sorted(retention.with_parents([ids[3]], ids, manifests)) == ids[:4]


@pytest.mark.parametrize("is_increment", [False, True])
def test_copied_clusters_give_the_content_of_the_disk(is_increment):
    """The server reports sectors of 16 KiB, in answers that end anywhere."""
    rng, unit = random.Random(1), transfer.CLUSTER // 4
    for _case in range(300):
        old = [rng.choice((0, 0, 1)) if is_increment else 0 for _sector in range(rng.randint(1, 30))]
        dirty = [rng.random() < 0.3 for _sector in old]
        new = [rng.choice((0, 0, 2)) if changed else value for value, changed in zip(old, dirty)]
        copy, start = list(old), 0
        while start < len(old):
            end = rng.randint(start + 1, len(old))
            allocation = [number for value in new[start:] for number in (unit, 0 if value else 3)]
            changes = [number for value in dirty[start:end] for number in (unit, int(value))] if is_increment else None
            for low, high, has_data in transfer.parts_to_copy(
                start * unit, end * unit, len(old) * unit, allocation, changes
            ):
                assert (low % transfer.CLUSTER, high % transfer.CLUSTER) in ((0, 0), (0, len(old) % 4 * unit))
                copy[low // unit : high // unit] = [value * has_data for value in new[low // unit : high // unit]]
            start = end
        assert copy == new


@pytest.mark.parametrize(
    ("options", "error"),
    [
        ({"names": None}, "selects no VMs"),
        ({"keep": {"last": -1}}, "keep.last -1 is out of range"),
        ({"keep": {"last": 0, "daily": None}}, "keep selects no backup"),
        ({"overwrite": True}, "overwrite does not apply to 'state: present'"),
        ({"max_increments": 201}, "out of range"),
        ({"bandwidth": "100"}, "has no unit"),
        ({"backup": "latest"}, "only applies to 'state: present' with protected"),
        ({"state": "pruned"}, "has no rules"),
        ({"state": "absent"}, "selects no backup"),
        ({"state": "absent", "backup": "latest"}, "is invalid"),
        ({"state": "restored", "backup": "../x"}, "is invalid"),
        ({"state": "restored", "new_name": "b", "overwrite": True}, "replaces nothing"),
        ({"state": "restored", "new_name": "b", "names": ["a", "c"]}, "applies to one VM"),
        ({"state": "restored", "disks": []}, "disks is empty"),
    ],
)
def test_invalid_options(options, error):
    with pytest.raises(ValidationError, match=error):
        checked_options({"names": ["a"], **options})


def test_first_policy_of_each_target():
    entries = [
        {"name": "db", "select": "tag_my_db, on_h9"},
        {"name": "far", "select": ["fleet_shop"], "target": "/far"},
        {"name": "web", "select": "web*", "target": "/near/./"},
        {"name": "rest"},
    ]
    policies = policy.read_policies(entries, "/near")
    vms = [{"name": "web1", "tags": ["my-db"], "fleet": "shop"}, {"name": "web2"}, {"name": "a", "tags": ["db"]}]
    assert [[found["name"] for found in policy.policies_of(policies, "h1", vm)] for vm in vms] == [
        ["db", "far"],
        ["web"],
        ["rest"],
    ]


@pytest.mark.parametrize(
    ("entries", "error"),
    [
        ([{"name": "a b", "target": "/t"}], "its name cannot be used"),
        ([{"name": "a", "target": "/t"}] * 2, "two policies have this name"),
        ([{"name": "a", "target": "/t", "select": " ,"}], "select is empty"),
        ([{"name": "a"}], "it has no target"),
        ([{"name": "a", "target": "srv/t"}], "its target is a relative path"),
        ([{"name": "a", "target": "/t", "scratch": "tmp"}], "scratch is a relative path"),
    ],
)
def test_invalid_policies(entries, error):
    with pytest.raises(ValidationError, match=error):
        policy.read_policies(entries, policy.default_target(None, [{"name": "p", "role": "backup", "state": "absent"}]))


def test_pool_and_its_directory_are_one_target():
    pools = [{"name": "nas", "role": "backup", "target": "/srv/nas"}]
    assert len(policy.inventory_policies([{"name": "a", "target": "/srv/nas/a"}, {"name": "b"}], None, pools)) == 2
    with pytest.raises(ValidationError, match="'b': its target 'nas' is the directory of policy 'a'"):
        policy.inventory_policies([{"name": "a", "target": "/srv/nas/"}, {"name": "b"}], None, pools)


def test_program_of_the_timers_needs_no_ansible(tmp_path):
    (change,) = program_file(str(tmp_path / "program"), program)
    (tmp_path / "program").write_bytes(change.after.encode("utf-8", "surrogateescape"))
    done = subprocess.run(
        [sys.executable, "-IS", tmp_path / "program", "none"], capture_output=True, text=True, check=False
    )
    assert (done.returncode, done.stderr, program.SETTINGS in done.stdout) == (1, "", True)


def test_mount_points():
    fstab = (
        "# a:/b /no nfs\r\nUUID=1 / ext4 defaults\n/swap none swap sw\n\n  a:/b\t/srv/my\\040backups/ nfs noauto\r\n"
    )
    assert mount_points(fstab) == ["/srv/my backups"]
