# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that an approval writes, and its refusals. The inventory has groups, but no hosts."""

from __future__ import annotations

import json
from types import SimpleNamespace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.registration.request import fingerprint
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.registration.approver import Approver
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.registration.hosts import Hosts

KEY = f"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI{'A' * 43}"
CLIENT = SimpleNamespace(pinning=lambda key: key, known_keys=dict, known_as="new", known_hosts="")


class HostsWithoutSsh(Hosts):
    def typical_client(self, _group=""):
        return SimpleNamespace(to=lambda _address: CLIENT)


def plan(directory, name=None):
    """Return what the approval of the host new writes. `name` is kvm_approve_name."""
    manager = SimpleNamespace(hosts={}, groups={"berlin": None})
    variables = {"groups": {}, "ansible_play_hosts_all": [], "ansible_inventory_sources": [str(directory)]}
    request = json.dumps({"format": 1, "address": "192.0.2.9", "text": f"format=1\nname=new\nkey={KEY}\n"})
    answers = {"kvm1": {"invitations": {"inv-00000001": {"seconds": 9, "request": request}}}}
    settings = {
        **dict.fromkeys(("approve_address", "approve_dest", "approve_group", "awx_job_id")),
        "approve_fingerprints": [fingerprint(KEY)],
        "approve_reject": [],
        "approve_name": name,
    }
    return Approver(settings, HostsWithoutSsh(manager, variables), answers).plan()


def test_file_is_written_once(tmp_path):
    plan(tmp_path).apply()
    assert KEY in (tmp_path / "registered_new.yml").read_text()
    assert plan(tmp_path).summaries == []


def test_other_file_with_that_name_is_kept(tmp_path):
    file = tmp_path / "registered_kept.yml"
    file.write_text("{}\n")
    with pytest.raises(ValidationError, match=r"registered_kept\.yml exists, and is kept"):
        plan(tmp_path, "kept")
    assert file.read_text() == "{}\n"


def test_name_of_a_group_of_the_inventory_is_refused(tmp_path):
    with pytest.raises(ValidationError, match="belongs to a group"):
        plan(tmp_path, "berlin")
