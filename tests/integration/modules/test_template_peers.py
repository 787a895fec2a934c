# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy a template from another host to a local pool with libvirt."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.integration.support.lab import Lab
from tests.integration.support.templates import (
    IMAGES,
    PATH,
    POOL,
    RunModule,
    files,
    images,
    plan,
    sha256,
    template,
    undefine_pool,
)

__all__ = ["images", "template"]

PEER = "qemu+ssh://root@h1-storage/system"
UNREACHABLE_PEER = "qemu+ssh://root@h9-storage/system"


@pytest.fixture
def template_on_h2(lab: Lab, run_module: RunModule) -> Iterator[RunModule]:
    """Return a function that calls kvm_template on h2 for template `web` in a local pool."""
    undefine_pool(lab, "h2", POOL)
    lab.exec("h2", "rm", "-rf", PATH)
    assert run_module("h2", "kvm_pool", name=POOL, target=PATH)["pool"]["state"] == "active"
    yield lambda **options: run_module("h2", "kvm_template", **{"name": "web", "pool": POOL, **options})
    undefine_pool(lab, "h2", POOL)
    lab.exec("h2", "rm", "-rf", PATH)


def test_copy_of_a_renamed_template_has_the_same_volumes(lab, template, template_on_h2):
    template(path=f"{IMAGES}/disk.raw")
    template(name="shop", renamed_from="web")
    assert template_on_h2(name="shop", peers=[PEER])["template"]["name"] == "shop"
    assert (files(lab, "h2"), plan(template_on_h2(name="shop", peers=[PEER]))) == (files(lab), [])


def test_copy_template_from_peer(lab: Lab, template: RunModule, template_on_h2: RunModule) -> None:
    source = template(path=f"{IMAGES}/disk.raw", os="debian12", defaults={"vcpus": 2})["template"]
    missing_url = f"https://nowhere.invalid/{POOL}.raw"
    options = {"url": missing_url, "checksum": source["checksum"], "peers": [UNREACHABLE_PEER, PEER]}
    check_result = template_on_h2(**options, check=True)
    assert files(lab, "h2") == []
    result = template_on_h2(**options)
    peer = "qemu+ssh://h1-storage/system"
    assert plan(result) == plan(check_result) == [f"import {peer} as template web:1 into pool {POOL}"]
    # Ansible returns each warning only once per process, and adds its own, for example about a new remote_tmp.
    (warning,) = [text for text in check_result["warnings"] if text.startswith("web:1: ")]
    assert "peer qemu+ssh://h9-storage/system skipped: The hypervisor" in warning
    assert {key: result["template"][key] for key in source} == source
    assert sha256(lab, f"{PATH}/web+1.template.qcow2", "h2") == sha256(lab, f"{PATH}/web+1.template.qcow2")
    second_run = template_on_h2(**{**options, "peers": ["qemu+ssh://root@h8-storage/system"]})
    assert plan(second_run) == []
    assert "warnings" not in second_run, "peers were contacted for an existing template"

    message = template_on_h2(version="2", peers=[PEER])["msg"]
    assert message.endswith(f"peer {peer} skipped: it does not have template web:2.")
    failure = template_on_h2(version="2", peers=["qemu+tcp://h1/system"])
    assert failure["msg"] == (
        "Template 'web': peers: 'qemu+tcp://h1/system' is not encrypted; use qemu+ssh:// or qemu+tls://."
    )
    assert files(lab, "h2") == ["web+1.template.json", "web+1.template.qcow2"]
