# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A short run of the playbook site with the oldest ansible-core, from the archive, and with become."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.integration.playbooks.running import ROOT, run_playbook
from tests.integration.playbooks.test_site import DATACENTER, PREFIX, clean, vm_hosts
from tests.integration.support.lab import Lab
from tools.bootstrap import OLDEST_REQUIREMENTS

pytestmark = pytest.mark.quick

SHOW = "printenv SUDO_USER; echo {{ ansible_version.full }} {{ lookup('config', 'COLLECTIONS_PATHS') | join(':') }}"


@pytest.fixture(autouse=True)
def cleanup(lab: Lab) -> Iterator[None]:
    clean(lab)
    yield
    clean(lab)


@pytest.mark.oldest
def test_site(lab: Lab, tmp_path: Path) -> None:
    """The hosts are checked, but not configured, which would affect other tests."""
    show = {"hosts": "h1", "gather_facts": False, "tasks": [{"shell": SHOW}]}
    playbook = tmp_path / "site.json"
    playbook.write_text(json.dumps([show, {"import_playbook": "kvmops.datacenter.site"}]))
    variables = {**DATACENTER, "kvm_manage_hosts": True, "kvm_vms": [{"name": f"{PREFIX}web01", "host": "h2"}]}
    run = run_playbook(playbook, variables, "--tags=untagged,preflight,networks,pools,templates,vms")
    assert run.code == 0, run.output
    assert (vm_hosts(lab), lab.domain("h2", f"{PREFIX}web01").isActive()) == ({"web01": "h2"}, True)
    assert {host for host, result in run.results("_read") if "kvm_host_check" in result} == set(lab.hosts)
    user, version, collections = run.lines[0]["result"]["stdout"].split()
    assert user != "root"
    assert f"ansible-core=={version}\n" in (ROOT / OLDEST_REQUIREMENTS).read_text()
    assert not Path(collections, "ansible_collections/kvmops/datacenter").resolve().is_relative_to(ROOT)


def test_undefined_variable_in_a_list_is_reported():
    run = run_playbook(
        "kvmops.datacenter.provision", {"kvm_vms": [{"name": "a", "memory": "{{ typo }}"}]}, "--limit=h1"
    )
    assert run.code != 0
    assert "kvm_vms cannot be evaluated" in run.output
