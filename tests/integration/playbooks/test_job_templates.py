# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Job templates, run by ansible-runner with answers to their surveys. Each test has the name of its job template."""

from __future__ import annotations

import json
import re
import tarfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.integration.playbooks.running import INVENTORY
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import DIRTY, assert_success
from tests.integration.support.imports import importer
from tests.integration.support.inventories import Run
from tests.integration.support.job_templates import JOB_TEMPLATES, Job, run_job_template
from tests.integration.support.lab import SSH, Lab
from tests.integration.support.marks import memory_pool
from tests.integration.support.modules import Modules
from tests.integration.support.records import cleaned
from tests.integration.support.updates import update_source

pytestmark = pytest.mark.quick

__all__ = ["importer"]

# These change the hosts permanently, so the tests of onboarding and networks run them.
TESTED_ELSEWHERE = {"approve", "failover_drill", "ha", "invite", "network", "onboard", "retire", "site"}
NAME = "t-job"
# Other tests keep objects on the first host.
FIRST, SECOND = "h2", "h3"
POOL: dict[str, Any] = {"name": NAME, "target": f"/var/tmp/{NAME}"}
EMPTY: dict[str, Any] = {"memory": "32MiB", "disks": [], "nics": []}


@dataclass
class Jobs:
    """Runs job templates with an inventory file."""

    inventory: Path

    def run(
        self, name: str, answers: dict[str, Any], *hosts: str, code: int = 0, from_awx: Any = None, **variables: Any
    ) -> Job:
        connection = yaml.safe_load(INVENTORY.read_text())["kvm_hosts"]["vars"]
        group = {"hosts": dict.fromkeys(hosts), "vars": {**connection, **variables}}
        self.inventory.write_text(yaml.safe_dump({"kvm_hosts": group}))
        job = run_job_template(name, answers, self.inventory, from_awx)
        assert job.code == code, job.output
        return job


@pytest.fixture
def jobs(tmp_path: Path) -> Jobs:
    return Jobs(tmp_path / "hosts.yml")


@pytest.fixture(autouse=True)
def clean(lab: Lab) -> Iterator[None]:
    yield
    files = f"{POOL['target']} /etc/libvirt/hooks/qemu.d/kvmops-maintenance /var/lib/kvmops-datacenter/migrated/{NAME}*"
    for host in lab.hosts:
        remove_all(lab.libvirt(host), NAME)
        lab.exec(host, "sh", "-c", f"rm -rf {files}")


@pytest.fixture
def domain(lab: Lab, run_module: Modules) -> Any:
    """A stopped VM without a guest."""
    assert_success(run_module(FIRST, "kvm_vm", name=NAME, **EMPTY))
    return lab.domain(FIRST, NAME)


def test_every_job_template_has_a_test() -> None:
    assert {name for name in JOB_TEMPLATES if f"test_{name}" not in globals()} == TESTED_ELSEWHERE


def test_job_does_not_create_an_authority_in_its_container(jobs: Jobs, tmp_path: Path) -> None:
    """AWX sets awx_job_id in each job."""
    job = jobs.run("site", {}, FIRST, SECOND, code=2, awx_job_id=1, kvm_ca_directory=str(tmp_path / "ca"))
    assert "(kvm_ca_host for the playbooks) to a persistent host" in " ".join(job.output.split())
    assert (set(job.changed.values()), (tmp_path / "ca").exists()) == ({0}, False)


@pytest.mark.oldest
def test_storage(jobs: Jobs, lab: Lab) -> None:
    jobs.run("storage", {"kvm_check_storage": "false"}, FIRST, kvm_pools=[POOL])
    assert NAME in lab.libvirt(FIRST).listStoragePools()


@pytest.mark.oldest
def test_selftest(jobs: Jobs, run_module: Modules, tmp_path: Path) -> None:
    for host in (FIRST, SECOND):
        assert_success(run_module(host, "kvm_pool", **POOL))
    answers = {"kvm_selftest_report": str(tmp_path)}
    options = {"kvm_pools": [POOL], "kvm_allow_emulation": True, "kvm_migration_options": {"encryption": "none"}}
    job = jobs.run("selftest", answers, FIRST, SECOND, **options)
    assert re.search(f"migration with pool {NAME} +passed +h2 -> h3, h3 -> h2", job.output), job.output
    assert json.loads(next(tmp_path.glob("selftest-*.json")).read_text())["failures"] == 0


@pytest.mark.oldest
def test_templates(jobs: Jobs, run_module: Modules) -> None:
    assert_success(run_module(FIRST, "kvm_pool", **POOL))
    templates = [{"name": name, "src": DIRTY, "pool": NAME} for name in (NAME, f"{NAME}-2")]
    jobs.run("templates", {"kvm_only_templates": [f"{NAME}-2"]}, FIRST, kvm_templates=templates)
    found = run_module(FIRST, "kvm_template_info")["templates"]
    assert [template["name"] for template in found if template["pool"] == NAME] == [f"{NAME}-2"]


@pytest.mark.oldest
def test_provision(jobs: Jobs, lab: Lab, run_module: Modules) -> None:
    kept, old, new = ({"name": f"{NAME}-{name}", **EMPTY} for name in ("kept", "old", "new"))
    assert_success(run_module(FIRST, "kvm_fleet", fleet=NAME, vms=[kept, old]))
    job = jobs.run("provision", {"kvm_purge": "true"}, FIRST, kvm_fleet_name=NAME, kvm_vms=[kept, new])
    assert job.changed[FIRST] > 0
    assert [name for name in lab.names(FIRST)["domains"] if name.startswith(NAME)] == [kept["name"], new["name"]]


@pytest.mark.oldest
def test_wait(jobs: Jobs, run_module: Modules, prepared_host: str) -> None:
    """No VM gets an address. The job only waits for the one that runs and has a network interface."""
    # With a link, the boot ROM of the NIC would get a DHCP lease.
    connected = {**EMPTY, "nics": [{"network": "default", "link": False}]}
    vms = [
        {"name": f"{NAME}-isolated", "state": "running", **EMPTY},
        {"name": f"{NAME}-stopped", **connected},
        {"name": f"{NAME}-late", "state": "running", **connected},
    ]
    assert_success(run_module(prepared_host, "kvm_fleet", fleet=NAME, vms=vms))
    answers = {"kvm_wait_for": "ip", "kvm_wait_timeout": 1}
    assert jobs.run("wait", answers, prepared_host, kvm_vms=vms[:2]).changed == {prepared_host: 0}
    assert "address within 1 s" in jobs.run("wait", answers, prepared_host, code=2, kvm_vms=vms).output


@pytest.fixture
def exported(domain: Any, run_ansible: Run, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Inventory script with a running VM. As in AWX, it is exported by a process whose only key is the credential."""
    domain.create()
    directory = tmp_path_factory.mktemp("awx")
    config = Path(SSH).with_name("ssh_config").read_text()
    key = config.partition("IdentityFile ")[2].split()[0]
    (directory / "config").write_text(config.replace(key, "none"))
    ssh = write_script(directory / "ssh", f'exec ssh -F {directory}/config "$@"')
    options = {"hypervisors": (FIRST,), "uri_template": f"qemu+ssh://{{host}}/system?command={ssh}", "addresses": []}
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("KVM_INVENTORY_KEY_FILE", key)
        run_ansible("ansible-inventory", "--list", "--export", f"--output={directory}/export", **options)
    return write_script(directory / "hosts", f"cat {directory}/export")


def write_script(file: Path, command: str) -> Path:
    file.write_text(f"#!/bin/sh\n{command}\n")
    file.chmod(0o700)
    return file


@pytest.mark.oldest
def test_configure(exported: Path, tmp_path: Path) -> None:
    tasks = tmp_path / "roles" / "web_server" / "tasks" / "main.yml"
    tasks.parent.mkdir(parents=True)
    tasks.write_text(json.dumps([{"debug": {"msg": "{{ kvm_name }} runs {{ ansible_facts.system }}"}}]))
    # The VM has no guest, so this machine takes its place.
    local = {"ansible_connection": "local", "ansible_python_interpreter": "{{ ansible_playbook_python }}"}
    variables = {"kvm_guest_roles": ["roles/web_server"], **local}
    job = run_job_template("configure", {"kvm_only_guests": NAME}, exported, variables, project=tmp_path)
    assert (job.code, list(job.changed)) == (0, [NAME]), job.output
    assert f"{NAME} runs Linux" in job.output
    job = run_job_template("configure", {}, exported, {**variables, "kvm_select": []}, project=tmp_path)
    assert (job.code, "kvm_select is empty" in job.output, "runs Linux" in job.output) == (2, True, False), job.output


@pytest.mark.oldest
def test_power(jobs: Jobs, domain: Any) -> None:
    jobs.run("power", {"kvm_power_vms": NAME, "kvm_power_state": "running"}, FIRST)
    assert domain.isActive()


@pytest.mark.oldest
def test_list(jobs: Jobs, domain: Any) -> None:
    assert re.search(rf"{NAME} +{FIRST} +stopped", jobs.run("list", {"kvm_select": NAME}, FIRST).output)


@pytest.mark.oldest
def test_molecule_create(jobs: Jobs, lab: Lab, run_module: Modules) -> None:
    """The VM has no guest. test_molecule.py has some."""
    assert_success(run_module(FIRST, "kvm_pool", **POOL))
    instance = {"name": NAME, **EMPTY, "pool": NAME, "wait_for": "none"}
    answers = {"kvm_molecule_instances": yaml.safe_dump([instance]), "kvm_molecule_public_key": "ssh-rsa AAAAB3"}
    name = re.search(rf"{NAME}-\w{{10}}", jobs.run("molecule_create", answers, FIRST).output)[0]
    assert lab.domain(FIRST, name).isActive()


@pytest.mark.oldest
def test_molecule_destroy(jobs: Jobs, lab: Lab, run_module: Modules) -> None:
    labels = {"fleet": "molecule-0a1b", "metadata": {"molecule_created": "unknown"}}
    assert_success(run_module(FIRST, "kvm_vm", name=f"{NAME}-0a1b", **EMPTY, **labels))
    jobs.run("molecule_destroy", {"kvm_molecule_run": "0a1b"}, FIRST)
    assert f"{NAME}-0a1b" not in [domain.name() for domain in lab.libvirt(FIRST).listAllDomains()]


@pytest.mark.oldest
def test_guest(jobs: Jobs, domain: Any) -> None:
    """The VM has no guest. test_command.py has one."""
    domain.create()
    job = jobs.run("guest", {"kvm_select": NAME, "kvm_guest_command": "true"}, FIRST, code=2)
    assert re.search(f"{NAME}.* agent", job.output)


@pytest.mark.oldest
def test_snapshot(jobs: Jobs, run_module: Modules) -> None:
    assert_success(run_module(FIRST, "kvm_pool", **POOL))
    disks = [{"name": "root", "size": "1MiB", "pool": NAME}]
    assert_success(run_module(FIRST, "kvm_vm", name=NAME, **{**EMPTY, "disks": disks}))
    answers = {"vms": NAME, "state": "present", "series": "daily", "keep": 7, "memory": "false", "quiesce": "false"}
    jobs.run("snapshot", {f"kvm_snapshot_{key}": value for key, value in answers.items()}, FIRST)
    (snapshot,) = run_module(FIRST, "kvm_vm_info", names=[NAME])["status"][NAME]["snapshots"]
    assert snapshot["name"].startswith("daily")


@pytest.mark.oldest
def test_backup(jobs: Jobs, lab: Lab, domain: Any) -> None:
    lab.exec(FIRST, "mkdir", POOL["target"])
    answers = {"kvm_select": NAME, "kvm_backup_state": "present", "kvm_backup_full": "true"}
    jobs.run("backup", answers, FIRST, kvm_backup_target=POOL["target"])
    assert lab.exec(FIRST, "ls", POOL["target"]).split() == [f"{NAME}_{domain.UUIDString()}"]


@pytest.mark.oldest
def test_restore(jobs: Jobs, lab: Lab, run_module: Modules, domain: Any) -> None:
    lab.exec(FIRST, "mkdir", POOL["target"])
    assert_success(run_module(FIRST, "kvm_backup", names=[NAME], target=POOL["target"]))
    answers = {"kvm_select": NAME, "kvm_restore_name": f"{NAME}-copy", "kvm_restore_start": "true"}
    jobs.run("restore", answers, FIRST, kvm_backup_target=POOL["target"])
    assert (lab.domain(FIRST, f"{NAME}-copy").isActive(), domain.isActive()) == (1, 0)


@pytest.mark.oldest
def test_export(jobs: Jobs, lab: Lab, domain: Any) -> None:
    lab.exec(FIRST, "mkdir", POOL["target"])
    answers = {"kvm_select": domain.name(), "kvm_export_format": "qcow2", "kvm_export_overwrite": "false"}
    jobs.run("export", answers, FIRST, kvm_export_dest=POOL["target"])
    assert lab.exec(FIRST, "ls", POOL["target"]).split() == [f"{NAME}-qcow2"]


@pytest.mark.oldest
def test_undelete(jobs: Jobs, lab: Lab, run_module: Modules) -> None:
    with memory_pool(lab, FIRST, f"{NAME}-pool"):
        disks = [{"name": "root", "size": "1MiB", "pool": f"{NAME}-pool"}]
        uuid = assert_success(run_module(FIRST, "kvm_vm", name=f"{NAME}-a", **{**EMPTY, "disks": disks}))["vm"]["uuid"]
        assert_success(run_module(FIRST, "kvm_vm", name=f"{NAME}-a", state="absent", remove_disks=True))
        jobs.run("undelete", {"kvm_select": f"{NAME}-a", "kvm_undelete_force": "false"}, FIRST)
        assert lab.domain(FIRST, f"{NAME}-a").UUIDString() == uuid


@pytest.mark.oldest
def test_import(jobs, importer):
    answers = {"kvm_import_src": importer.pack("ovirt"), "kvm_import_host": importer.host}
    answers.update(kvm_import_networks="ovirtmgmt=default, *=default", kvm_import_password="pa55")
    assert "pa55" not in jobs.run("import", answers, importer.host).output
    assert len(importer.volumes()) == 2


@pytest.mark.oldest
def test_adopt(jobs, domain, tmp_path):
    jobs.run("adopt", {"kvm_adopt_dest": str(tmp_path / "adopted")}, FIRST)
    assert domain.UUIDString() in (tmp_path / "adopted" / f"{FIRST}.yml").read_text()


@pytest.mark.oldest
def test_console(jobs: Jobs, domain: Any, tmp_path: Path) -> None:
    domain.create()
    jobs.run("console", {"kvm_select": NAME, "kvm_console_valid_for": 60}, FIRST, kvm_console_dest=str(tmp_path))
    assert (tmp_path / f"{NAME}.vv").exists()


@pytest.mark.oldest
def test_recover(jobs: Jobs, lab: Lab, run_module: Modules) -> None:
    pool = {"name": f"{NAME}-shared", "target": f"/srv/shared/{NAME}"}
    with cleaned(lab, NAME, pool["target"]):
        for host in (FIRST, SECOND):
            assert_success(run_module(host, "kvm_pool", **pool, _records={"host": host, "pools": [pool["name"]]}))
        options = {**EMPTY, "disks": [{"name": "root", "size": "1MiB", "pool": pool["name"]}]}
        uuid = assert_success(run_module(SECOND, "kvm_vm", name=NAME, **options))["vm"]["uuid"]
        # Ansible cannot connect to the second host.
        is_lost = f"if inventory_hostname == '{SECOND}' else"
        off = {
            "ansible_host": f"{{{{ 'lost' {is_lost} inventory_hostname }}}}",
            "ansible_ssh_extra_args": f"{{{{ '-o ProxyCommand=false' {is_lost} '' }}}}",
        }
        jobs.run("recover", {"kvm_recover_host": SECOND, "kvm_recover_host_is_off": "true"}, FIRST, SECOND, **off)
        assert lab.domain(FIRST, NAME).UUIDString() == uuid


@pytest.mark.oldest
def test_report(jobs: Jobs, domain: Any) -> None:
    job = jobs.run("report", {"kvm_only_hosts": [FIRST]}, FIRST, SECOND)
    assert job.changed == {FIRST: 0}
    assert domain.name() in job.output


@pytest.mark.oldest
def test_drift(jobs: Jobs, domain: Any) -> None:
    vms = [{"name": NAME, **EMPTY, "memory": "64MiB"}]
    job = jobs.run("drift", {"kvm_drift_format": "json"}, FIRST, code=2, kvm_manage_hosts=False, kvm_vms=vms)
    assert "set memory 32MiB -> 64MiB" in job.output
    assert (job.changed, domain.maxMemory()) == ({FIRST: 0}, 32 * 1024)


@pytest.mark.oldest
def test_support_bundle(jobs: Jobs, domain: Any, tmp_path: Path) -> None:
    answers = {"kvm_bundle_dest": str(tmp_path / "new"), "kvm_bundle_days": 1, "kvm_bundle_sos": "false"}
    jobs.run("support_bundle", answers, FIRST)
    (path,) = (tmp_path / "new").iterdir()
    with tarfile.open(path) as archive:
        names = {name.partition("/")[2] for name in archive.getnames()}
    assert names >= {f"hosts/{FIRST}/etc/libvirt/qemu/{domain.name()}.xml", "report.txt"}


@pytest.mark.oldest
def test_migrate(jobs: Jobs, lab: Lab, domain: Any) -> None:
    answers = {"kvm_migrate_vms": [domain.name()], "kvm_migrate_destination": [SECOND]}
    jobs.run("migrate", answers, FIRST, SECOND, kvm_migration_options={"encryption": "none"})
    assert [host for host in lab.hosts if NAME in lab.names(host)["domains"]] == [SECOND]


@pytest.mark.oldest
def test_balance(jobs: Jobs, lab: Lab, domain: Any) -> None:
    rules = [{"type": "on_hosts", "vms": [domain.name()], "hosts": [SECOND]}]
    jobs.run("balance", {"kvm_select": NAME, "kvm_balance_period": 1}, FIRST, SECOND, kvm_affinity=rules)
    assert [host for host in lab.hosts if NAME in lab.names(host)["domains"]] == [SECOND]


@pytest.mark.oldest
def test_evacuate(jobs: Jobs, domain: Any) -> None:
    domain.create()
    answers = {"kvm_maintenance_host": FIRST, "kvm_maintenance_strategy": "shut_down"}
    jobs.run("evacuate", answers, FIRST, kvm_shutdown_timeout=1, kvm_force_shutdown=True)
    assert not domain.isActive()


@pytest.mark.oldest
def test_upgrade(jobs: Jobs, lab: Lab) -> None:
    with update_source(lab, [SECOND]) as updates:
        updates.publish("2")
        answers = {"kvm_only_hosts": [SECOND], "kvm_upgrade_packages": "t-upgrade*", "kvm_upgrade_reboot": "never"}
        assert f"packages on {SECOND}: update t-upgrade" in jobs.run("upgrade", answers, SECOND).output
        assert updates.versions() == ["2"]


@pytest.mark.oldest
def test_assign(jobs: Jobs, run_module: Modules) -> None:
    pool = {"name": NAME, "size": 1, "stateful": True, **EMPTY}
    jobs.run("assign", {"kvm_assign_pool": NAME, "kvm_assign_users": "alice"}, FIRST, kvm_vm_pools=[pool])
    assert run_module(FIRST, "kvm_vm_info", names=[f"{NAME}-01"])["vms"][0]["owner"] == "alice"


@pytest.mark.oldest
def test_self_service(jobs, domain, monkeypatch):
    """AWX names the job in the environment, and its user in extra variables."""
    monkeypatch.setenv("JOB_ID", "7")
    answers = {"kvm_request_action": "list"}
    from_awx = {"awx_job_id": 7, "awx_job_launch_type": "manual", "awx_user_name": "nobody"}
    grants = [{"level": "viewer", "users": ["nobody"], "vms": [domain.name()]}]
    assert domain.name() in jobs.run("self_service", answers, FIRST, kvm_access=grants, from_awx=from_awx).output
