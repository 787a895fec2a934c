# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook ha on a running cluster: later runs and errors."""

from __future__ import annotations

import re
from collections.abc import Iterator

import pytest

from tests.ha.cluster_setup import KEY, devices, example, is_unchanged, runtime
from tests.ha.markers import on_debian12
from tests.ha.support import Cluster, eventually, fence_device
from tests.ha.vms import WITHOUT_OS
from tests.integration.support.job_templates import run_job_template

VM = "member01"


@pytest.fixture(scope="module")
def guest(cluster: Cluster) -> Iterator[None]:
    cluster.create(VM, **WITHOUT_OS)
    yield
    cluster.delete(VM)


@on_debian12
def test_the_documented_cluster_is_unchanged_and_shows_no_secrets(cluster: Cluster) -> None:
    run = cluster.play("ha", example("kvm_ha"), "-vvv", "--diff")
    assert is_unchanged(run)
    assert fence_device("h1")["secrets"]["password"] not in run.output
    assert "Online: [ h1 h2 h3 ]" in cluster.shell("h2", "pcs status")
    assert runtime(cluster, "totem.crypto_cipher") == {"aes256"}


def test_hosts_without_working_fencing_are_refused(cluster: Cluster) -> None:
    """Ansible hides the wrong password in results, although it is also the name of a host."""
    run = cluster.play("ha", devices(h1=[], h2=[{**fence_device("h2"), "secrets": {"password": "h3"}}]), code=2)
    assert is_unchanged(run)
    assert "h2: Fence device 1 (fence_ipmilan) does not work from h3" in run.failures()[0]
    assert "the VMs of h1, h2 cannot be restarted safely; set kvm_ha_fence_devices" in run.failures()[0]


def test_a_wrong_key_and_a_duplicate_name_are_reported_and_repaired(cluster: Cluster) -> None:
    cluster.shell("h3", "systemctl stop pacemaker corosync; corosync-keygen; systemctl start corosync; hostname h1")
    try:
        message = cluster.play("ha", code=2).failures()[0]
    finally:
        cluster.shell("h3", f"hostname h3; rm {KEY}")
        run = cluster.play("ha", {}, "-vvv", "--diff")
    assert f"h3: The key of Corosync differs from that of h1; delete {KEY} on h3" in message
    assert "h3: The name h1 is also that of h1; set a unique name with hostnamectl" in message
    assert cluster.shell("h3", f"base64 {KEY}")[:40] not in run.output
    cluster.wait_until_healthy()


@pytest.mark.usefixtures("guest")
def test_timing_and_maintenance_change_while_a_vm_runs(cluster: Cluster) -> None:
    before, mode = (cluster.processes()[VM], cluster.boots()), "crm_attribute --query --quiet --name maintenance-mode"
    steps = {
        "10000": {**example("kvm_ha_timeouts"), **example("kvm_ha_maintenance")},
        "8000": {},
    }
    try:
        for token, variables in steps.items():
            cluster.play("ha", variables)
            assert runtime(cluster, "runtime.config.totem.token") == {token}
            assert cluster.shell("h1", mode) == "true"
    finally:
        run_job_template("ha", {"kvm_ha_maintenance": "false"}, cluster.inventory)
    assert cluster.shell("h1", mode) == "false"
    assert (cluster.processes()[VM], cluster.boots()) == before


def test_a_limit_changes_no_members(cluster: Cluster) -> None:
    assert is_unchanged(cluster.play("ha", {}, "--limit=h2"))


def test_a_dead_device_is_reported_and_the_next_level_fences(cluster: Cluster) -> None:
    working, boot = fence_device("h3"), cluster.boots()["h3"]
    dead = {**working, "options": {**working["options"], "ipport": 9}}
    run = cluster.play("ha", devices(h3=[dead, {**working, "level": 2}]), "--diff")
    assert "h3: Fence device 1 (fence_ipmilan) does not work from h1" in " ".join(run.output.split())
    assert working["secrets"]["password"] not in run.output
    cluster.shell("h1", "stonith_admin --reboot h3")
    eventually(lambda: cluster.boots()["h3"] not in (boot, None))
    eventually(lambda: cluster.status("h3").xpath("nodes/node[@name='h3' and @online='true']"))
    cluster.play("ha")
    assert "h3-2" not in cluster.shell("h1", "cibadmin --query --scope configuration")
    cluster.wait_until_healthy()


def test_the_profile_sets_the_token_timeout(cluster: Cluster) -> None:
    """This uses check mode, because a busy machine would exceed the timeout, and hosts would be fenced."""
    run = cluster.play("ha", {"kvm_ha_timeouts": {}, "kvm_ha_profile": "fast"}, "--check", "--diff")
    assert re.search(r"token: 1000\b", run.output), run.output
