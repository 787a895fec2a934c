# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All roles in one run on three hosts: secrets, survey values, start order, and rejected plays."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.integration.playbooks.running import ANSIBLE, INVENTORY, Run, play
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import TINY, assert_success
from tests.integration.support.lab import HOSTS, Lab
from tests.integration.support.modules import Modules

PREFIX, PATH = "t-roles-", "/srv/shared/t-roles"
POOL, UNLISTED = f"{PREFIX}pool", f"{PREFIX}unlisted"
# A VNC password has at most 8 characters.
SECRETS = {name: f"{name}-7Qx" for name in ("vnc", "file", "run", "hash", "data", "ign")}
GRAPHICS = [{"type": "vnc", "password": SECRETS["vnc"]}]
CLOUD_INIT = {
    "users": [{"name": "admin", "hashed_password": f"$6$salt${SECRETS['hash']}"}],
    "write_files": [{"path": "/etc/token", "content": SECRETS["file"]}],
    "runcmd": [["login", SECRETS["run"]]],
    "user_data": {"chpasswd": {"expire": SECRETS["data"]}},
}
IGNITION = {"ignition": {"version": "3.4.0"}, "passwd": {"users": [{"name": "core", "passwordHash": SECRETS["ign"]}]}}
VMS: list[dict[str, Any]] = [
    {"name": f"{PREFIX}web", "host": "h1", "start_order": 3, "graphics": GRAPHICS, "cloud_init": CLOUD_INIT},
    {"name": f"{PREFIX}app", "host": "h2", "start_order": "2", "ignition": IGNITION},
    {"name": f"{PREFIX}db", "host": "h3", "start_order": 1, "start_delay": 1},
]
DATACENTER: dict[str, Any] = {
    # tests/onboarding has its own hosts for this part.
    "kvm_manage_hosts": False,
    "kvm_fleet_name": f"{PREFIX}fleet",
    "kvm_pools": [{"name": POOL, "target": PATH, "shared": "yes"}],
    "kvm_templates": [{"name": f"{PREFIX}tiny", "src": TINY, "pool": POOL}],
    "kvm_vm_defaults": {"memory": "32MiB", "nics": [], "disks": [], "pool": POOL, "state": "running"},
    "kvm_vms": VMS,
}
# AWX surveys return all values as text.
SURVEY = {
    "kvm_check_storage": "false",
    "kvm_purge": "no",
    "kvm_purge_all": "false",
    "kvm_purge_limit": "50",
    "kvm_parallel": "4",
}


@pytest.fixture(scope="module", autouse=True)
def cleanup(lab: Lab) -> Iterator[None]:
    clean(lab)
    yield
    clean(lab)


def clean(lab: Lab) -> None:
    for host in lab.hosts:
        remove_all(lab.libvirt(host), PREFIX)


@pytest.fixture(scope="module")
def site_run(run_module: Modules) -> Run:
    """A verbose run of the playbook site with all variables. The fleet has a VM that is not listed."""
    options = {"fleet": DATACENTER["kvm_fleet_name"], "memory": "16MiB", "nics": [], "disks": []}
    assert_success(run_module("h1", "kvm_vm", name=UNLISTED, **options))
    site_run = play("site", {**DATACENTER, **SURVEY}, "-vvv", "--diff")
    assert site_run.code == 0, site_run.output
    return site_run


def leaked_secrets(text: str) -> list[str]:
    """Return the names of the secrets in a text."""
    return [name for name, secret in SECRETS.items() if secret in text]


def test_output_and_logs_contain_no_secrets(site_run: Run, lab: Lab) -> None:
    assert leaked_secrets(site_run.output) == []
    logs = [lab.exec(host, "journalctl", "--no-pager", "--since", "-10min") for host in lab.hosts]
    assert all("kvm_fleet" in log for log in logs)
    assert [leaked_secrets(log) for log in logs] == [[], [], []]


def test_text_no_does_not_purge(site_run: Run, lab: Lab) -> None:
    assert {name for _host, kind, name in site_run.plans() if kind == "vm"} == {vm["name"] for vm in VMS}
    assert UNLISTED in lab.names("h1")["domains"]


def test_text_false_turns_off_the_check_of_a_shared_pool(site_run: Run) -> None:
    assert {host for host, kind, name in site_run.plans() if (kind, name) == ("pool", POOL)} == set(HOSTS)
    # Templates are only imported by one host if their pool is shared.
    assert [host for host, kind, _name in site_run.plans() if kind == "template"] == ["h1"]
    assert list(site_run.results("kvm_pool_check")) == []


def test_start_order_across_hosts(site_run: Run, lab: Lab) -> None:
    assert site_run.changed.keys() == set(lab.hosts)
    files = {vm["host"]: f"/run/libvirt/qemu/{vm['name']}.pid" for vm in VMS}
    web, app, database = (float(lab.exec(host, "stat", "-c", "%.Y", file)) for host, file in files.items())
    assert database + 1 <= app < web


def test_invalid_vm_prevents_all_changes(site_run: Run, lab: Lab) -> None:
    assert site_run.code == 0
    invalid_vm = {**VMS[1], "uuid": "none", "graphics": GRAPHICS, "cloud_init": CLOUD_INIT}
    variables = {**DATACENTER, "kvm_vms": [{**VMS[0], "title": "new"}, invalid_vm]}
    failed_run = play("provision", variables, "-vvv", "--diff")
    assert (failed_run.code, set(failed_run.changed.values())) == (2, {0})
    assert "uuid 'none' is invalid" in " ".join(failed_run.failures())
    assert leaked_secrets(failed_run.output) == []
    assert "<title>" not in lab.domain_xml("h1", VMS[0]["name"])


def test_unknown_cluster() -> None:
    errors = play("provision", {**DATACENTER, "kvm_cluster": "berln"}).failures()
    assert len(errors) == 3
    assert min(errors).startswith("h1 is not in vm_fleet_hosts, which must be a list of names. Add the host.")


def test_report_with_default_ansible_settings(site_run: Run, tmp_path: Path) -> None:
    assert site_run.code == 0
    command = [str(ANSIBLE), "kvmops.datacenter.report", f"--inventory={INVENTORY}"]
    env = {name: value for name, value in os.environ.items() if name != "ANSIBLE_CONFIG"}
    process = subprocess.run(
        command, cwd=tmp_path, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True
    )
    lines = [line.strip(' ",') for line in process.stdout.splitlines()]
    assert [line.split()[:3] for line in lines if line.startswith(f"{PREFIX}db")] == [
        [f"{PREFIX}db", "h3", "running"]
    ], process.stdout
    assert "\\n" not in process.stdout
    recap = [line for line in process.stdout.splitlines() if "changed=" in line]
    assert len(recap) == len(HOSTS)
    assert all("changed=0" in line for line in recap)
