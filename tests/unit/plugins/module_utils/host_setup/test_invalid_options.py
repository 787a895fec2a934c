# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of kvm_host that are refused while it plans. systemd is a fake, in which all units run."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.setup import daemons, firewall

FIREWALL = {"state": "present", "peers": [], "management_addresses": [], "migration_ports": "49152-49215"}


@pytest.fixture
def plan(monkeypatch, tmp_path):
    """Plan settings on a host whose files list two of them."""
    (tmp_path / "qemu.conf").write_text('#user = "root"\n')
    (tmp_path / "virtlogd.conf").write_text("#max_size = 2097152\n")
    monkeypatch.setattr(daemons, "DIRECTORY", str(tmp_path))
    monkeypatch.setattr(daemons, "LENSES", str(tmp_path))
    monkeypatch.setattr(daemons, "read_units", lambda _host, *names: [running(name) for name in names])
    monkeypatch.setattr(daemons, "plan_started", lambda *_arguments: [])
    params = {"tls_clients": None, "enable_units": True, "lock_directory": None, "timeout": 0}
    return lambda settings: list(daemons.plan_daemons(None, {**params, "settings": settings}))


def running(name):
    return SimpleNamespace(name=name, exists=True, is_active=True, is_enabled=True, is_masked=False)


def test_value_cannot_add_a_line(plan):
    with pytest.raises(ValidationError, match="Setting 'user' is invalid"):
        plan({"qemu": {"user": 'a"\nb'}})


@pytest.mark.parametrize("value", ["2MiB", -1, 2**63])
def test_value_that_would_end_virtlogd(plan, value):
    with pytest.raises(ValidationError, match=r"settings\.virtlogd\.max_size is invalid"):
        plan({"virtlogd": {"max_size": value}})


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"peers": ["h2"]}, "write addresses like 192.0.2.7"),
        ({"migration_ports": "1-65535"}, "is not a range of ports"),
    ],
)
def test_invalid_firewall(monkeypatch, options, message):
    monkeypatch.setattr(firewall, "read_text", lambda _path: "")
    with pytest.raises(ValidationError, match=message):
        firewall.desired_rules({**FIREWALL, **options}, [16514])
