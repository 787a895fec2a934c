# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The packages that the options of a cluster require. The installed programs and packages are fakes."""

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.cluster import report
from ansible_collections.kvmops.datacenter.plugins.module_utils._system import distributions


@pytest.fixture
def facts(tmp_path, monkeypatch):
    (tmp_path / "fence_own").touch()
    monkeypatch.setattr(report, "AGENTS", str(tmp_path))
    monkeypatch.setattr(report, "read_packages", lambda _host, _family: (set(), set()))

    def read(release, **options):
        monkeypatch.setattr(distributions, "read_text", lambda _path: release)
        params = {"quorum_device": None, "sbd": False, "fence_agents": [], **options}
        return report.package_facts(None, report.package_groups(params))

    return read


@pytest.mark.parametrize(
    ("options", "added"),
    [
        ({"fence_agents": ["fence_ilo5", "fence_own"]}, set()),
        ({"fence_agents": ["fence_ipmilan", "fence_apc"]}, {"fence-agents"}),
        ({"sbd": True}, {"sbd", "fence-agents-sbd"}),
    ],
)
def test_debian_13(facts, options, added):
    basic, found = (set(facts("ID=debian\nVERSION_ID=13", **given)["missing_packages"]) for given in ({}, options))
    assert found - basic == added


def test_repository(facts):
    assert facts('ID=rocky\nID_LIKE="rhel fedora"\nVERSION_ID=9.4')["repositories"] == ["highavailability"]
    assert facts("ID=debian")["repositories"] == []
