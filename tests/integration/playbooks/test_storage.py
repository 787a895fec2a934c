# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook storage: shared pools, and pools that are only configured as shared."""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.playbooks.running import Run, play
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import RECORDS, Lab, volumes_of
from tests.integration.support.modules import Modules
from tests.integration.support.records import forget_store

PREFIX = "t-storage-"
SHARED_PATH, LOCAL_PATH, MEDIA_PATH = "/srv/shared/t-storage", "/var/lib/t-storage", "/var/lib/t-storage-media"
SHARED = {"name": f"{PREFIX}shared", "target": SHARED_PATH, "shared": True, "role": "templates"}
LOCAL = {"name": f"{PREFIX}local", "target": LOCAL_PATH, "shared": True}
MEDIA = {"name": f"{PREFIX}media", "target": MEDIA_PATH, "shared": True, "read_only": True, "role": "iso"}
OTHER = "Pool '{}' is not the same storage as on h1.lab; use the same storage on all hosts, or do not set shared."


def clean(lab: Lab) -> None:
    for host in lab.hosts:
        remove_all(lab.libvirt(host), PREFIX)
        forget_store(lab, host)
        lab.exec(host, "rm", "-rf", LOCAL_PATH, MEDIA_PATH)
    lab.exec("h1", "rm", "-rf", SHARED_PATH)


@pytest.fixture(scope="module", autouse=True)
def cleanup(lab: Lab) -> Iterator[None]:
    clean(lab)
    yield
    clean(lab)


def files(lab: Lab, host: str, path: str) -> list[str]:
    return [name for name in lab.exec(host, "ls", "-A", path).split() if name != RECORDS]


def volume_names(lab: Lab, host: str) -> list[str]:
    """Return the volumes of the shared pool as known to libvirt on a host, without a refresh."""
    return volumes_of(lab.libvirt(host).storagePoolLookupByName(SHARED["name"]))


def errors_by_host(run: Run) -> dict[str, str]:
    """Return the error message of each failed host."""
    return {line["host"]: line["result"]["msg"] for line in run.lines if line["status"] == "failed"}


def run_storage(*pools: dict[str, Any], **variables: Any) -> Run:
    return play("storage", {"kvm_pools": pools, **variables})


def test_shared_pools(lab: Lab) -> None:
    lab.exec("h1", "mkdir", "-m", "0711", SHARED_PATH)
    # An interrupted run has left the first probe. Another run still needs the second one.
    stale, recent = (f"kvmops-check.{int(time.time()) - age}.0123456789abcdef" for age in (660, 0))
    for probe in (stale, recent):
        lab.exec("h1", "truncate", "-s", "512", f"{SHARED_PATH}/{probe}")
    for host in lab.hosts:
        lab.exec(host, "mkdir", "-p", MEDIA_PATH)
        lab.exec(host, "truncate", "-s", "1M", f"{MEDIA_PATH}/debian.iso")
    run = run_storage(SHARED, MEDIA)
    assert (run.code, errors_by_host(run)) == (0, {}), run.output
    assert set(run.changed.values()) == {1}
    ((host, probes),) = [(host, it["probes"]) for host, it in run.results("kvm_pool_check") if "probes" in it]
    assert (host, [probe["pool"] for probe in probes]) == ("h1", [SHARED["name"], MEDIA["name"]])
    assert probes[0]["name"].startswith("kvmops-check.")
    assert probes[1]["volumes"] == ["debian.iso"]
    assert files(lab, "h2", SHARED_PATH) == [recent]
    lab.exec("h1", "rm", f"{SHARED_PATH}/{recent}")
    assert [volume_names(lab, host) for host in lab.hosts] == [[recent]] * 3


def test_separate_storage_is_reported(lab: Lab) -> None:
    lab.exec("h3", "mkdir", "-p", MEDIA_PATH)
    lab.exec("h3", "rm", "-f", f"{MEDIA_PATH}/debian.iso")
    # The hosts wait for the probe, because files of other hosts can appear with a delay.
    run = run_storage(SHARED, LOCAL, MEDIA, storage_check_timeout=10)
    local, media = (OTHER.format(pool["name"]) for pool in (LOCAL, MEDIA))
    assert errors_by_host(run) == {"h2": local, "h3": f"{local} {media}"}
    assert [files(lab, host, LOCAL_PATH) for host in lab.hosts] == [[], [], []]
    assert files(lab, "h1", SHARED_PATH) == []
    assert [volume_names(lab, host) for host in lab.hosts] == [[]] * 3


def test_pool_without_access_for_qemu_is_reported(lab: Lab, run_module: Modules) -> None:
    """Only root can access the directory."""
    assert_success(run_module("h2", "kvm_pool", name=LOCAL["name"], target=LOCAL_PATH))
    lab.exec("h2", "chmod", "0700", LOCAL_PATH)
    probes = assert_success(run_module("h2", "kvm_pool_check", phase="write", pools=[{"name": LOCAL["name"]}]))[
        "probes"
    ]
    message = run_module("h2", "kvm_pool_check", phase="compare", probes=probes, timeout=0)["msg"]
    assert_success(run_module("h2", "kvm_pool_check", phase="remove", probes=probes))
    assert message.startswith(f"Pool '{LOCAL['name']}': QEMU (user ")
    assert message.endswith("; correct the permissions, or set read_only if hosts must not write to it.")
    assert files(lab, "h2", LOCAL_PATH) == []
