# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The code of each release sets up a new lab, and the present code opens everything that it has created.

The code comes from the git history.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.ha.support import POOL, Cluster, DirectLab
from tests.integration.playbooks.running import INVENTORY, run_playbook
from tests.integration.playbooks.test_deprecated import PLAYBOOK, VARIABLES
from tests.integration.support import modules
from tests.integration.support.fixtures import TINY
from tests.onboarding.support import new_lab
from tools.releases import export, releases

LAB = yaml.safe_load((INVENTORY.parent / "group_vars/kvm_hosts.yml").read_text())
VM = "web01"
GUEST = {"name": VM, "host": "h1", "tags": ["web"], "metadata": {"team": "shop"}, "cloud_init": {"hostname": "old"}}
DISKS = [{"name": "root"}, {"name": "data", "size": "8MiB"}]
ROOT_DISK = {"name": "root", "size": "8MiB"}
LOCAL = "t-old-local"
METADATA_CHANGES = {"remove the hash of the cloud-init seed from the metadata", "record as a member of fleet kvm_hosts"}
INFO = ("kvm_vm_info", "kvm_template_info", "kvm_pool_info", "kvm_network_info")
# Values that change by themselves, and the arguments.
VOLATILE = ("allocation", "available", "invocation")


@dataclass(frozen=True)
class Release:
    """The code of a release, and the hosts that it has set up."""

    root: Path
    cluster: Cluster

    def has(self, module: str) -> bool:
        return (self.root / f"plugins/modules/{module}.py").exists()

    @contextmanager
    def code(self) -> Iterator[Cluster]:
        """Run the modules and playbooks of the release in the block."""
        try:
            with pytest.MonkeyPatch.context() as patch:
                patch.setenv("ANSIBLE_COLLECTIONS_PATH", str(self.root.parents[2]))
                patch.setattr(modules, "ROOT", self.root)
                self._reload()
                yield self.cluster
        finally:
            self._reload()

    def _reload(self) -> None:
        modules.module_archive.cache_clear()
        for host in self.cluster.hosts:
            self.cluster.modules.disconnect(host)


def debian_12_lab(count: int) -> DirectLab:
    """Replace the lab with one that runs Debian 12, which all releases support."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("KVMOPS_LAB_RELEASE", "12")
        new_lab(count)
    lab = DirectLab()
    lab.hosts = lab.hosts[:count]
    return lab


def set_up(commit: str, directory: Path) -> Release:
    """Run the playbook site of a release in a new lab. Its VM writes a file before and after a snapshot."""
    root = export(commit, directory)
    has_ha = (root / "playbooks/ha.yml").exists()
    variables = {
        **{name: LAB[name] for name in ("kvm_host_profile", "kvm_allow_emulation", "kvm_libvirt_settings")},
        **({} if has_ha else {"kvm_manage_hosts": False, "kvm_ha": False, "kvm_lock_pool": ""}),
        "kvm_ca_directory": str(directory / "ca"),
        "kvm_networks": [{"name": "lan", "mode": "isolated"}],
        "kvm_templates": [{"name": "tiny", "src": TINY, "pool": POOL, "defaults": {"memory": "128MiB"}}],
        "kvm_vm_defaults": {"template": "tiny", "pool": POOL, "nics": [{"network": "lan"}], "state": "running"},
        "kvm_vms": [{**GUEST, "disks": DISKS, **({"ha": {"enabled": True, "stop_timeout": 5}} if has_ha else {})}],
    }
    created = Release(root, Cluster(debian_12_lab(3 if has_ha else 2), directory, **variables))
    with created.code() as cluster:
        cluster.play("site")
        cluster.in_guest(VM, "echo first > /root/data; sync")
        if created.has("kvm_snapshot"):
            cluster.run("h1", "kvm_snapshot", vm=VM, name="first")
        cluster.in_guest(VM, "echo second > /root/data; sync")
    return created


def differences(old: Any, new: Any, path: str = "") -> list[str]:
    """Return the values of a result that another one lacks, or has with another value."""
    if isinstance(old, dict) and isinstance(new, dict):
        keys = [key for key in old if key not in VOLATILE]
        return [found for key in keys for found in differences(old[key], new.get(key, "missing"), f"{path}.{key}")]
    if isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        return [found for pair in zip(old, new, strict=True) for found in differences(*pair, f"{path}[]")]
    return [] if old == new else [f"{path}: {old!r} is now {new!r}"]


def untagged(result: dict[str, Any]) -> dict[str, Any]:
    """Return a result of the module server without the tag of the deprecated result."""
    return (
        {**result, "observed": result["observed"].get("value", result["observed"])} if "observed" in result else result
    )


def files_in(directory: str) -> dict[Path, bytes]:
    return {file: file.read_bytes() for file in Path(directory).rglob("*.pem")}


def check_same_objects(release: Release) -> None:
    """Check that the info modules return everything that those of the release return."""
    with release.code() as cluster:
        old = {module: untagged(cluster.run("h1", module)) for module in INFO}
    assert [vm["name"] for vm in old["kvm_vm_info"]["vms"]] == [VM]
    assert differences(old, {module: untagged(release.cluster.run("h1", module)) for module in INFO}) == []


def check_site(cluster: Cluster) -> None:
    """Check that the same inventory keeps the VM running and the objects as they are, and that the template works."""
    processes = cluster.processes()
    run = cluster.play("site")
    assert "from collection 'kvmops.datacenter'" not in " ".join(run.output.split())
    changes = {summary for plan in run.plans().values() for summary, _when in plan}
    assert {change for change in changes if not change.startswith("keep the records of")} <= METADATA_CHANGES
    assert cluster.processes() == processes
    assert "fingerprint" not in cluster.shell("h1", f"virsh dumpxml --inactive {VM}")
    assert cluster.in_guest(VM, "cat /root/data").strip() == "second"
    clone = cluster.run("h2", "kvm_vm", name="clone", template="tiny", pool=POOL, nics=[], state="running")
    assert clone["vm"]["memory"] == "128MiB"
    assert cluster.wait_for_guest("clone") == "h2"
    cluster.delete("clone")


def check_authority(cluster: Cluster, before: dict[Path, bytes]) -> None:
    """Check that the authority is the same, and that a host with its old certificate accepts a new one."""
    assert {file.name for file in before} > {"ca-key.pem", "ca-cert.pem"}
    assert files_in(cluster.variables["kvm_ca_directory"]) == before
    cluster.shell("h2", "rm /etc/pki/qemu/server-cert.pem")
    cluster.play("onboard")
    after = files_in(cluster.variables["kvm_ca_directory"])
    assert [file.parent.name for file in after.keys() - before.keys()] == ["h2"]
    assert all(after[file] == content for file, content in before.items() if file.name != "ca-crl.pem")
    cluster.run("h1", "kvm_vm", name="secure", template="tiny", pool=POOL, nics=[], state="running")
    cluster.run("h1", "kvm_migrate", name="secure", destination="h2", encryption="tls")
    assert cluster.running_on("secure") == ["h2"]
    cluster.delete("secure")


def check_failover(cluster: Cluster) -> None:
    """Check that another host starts the VM from its record."""
    cluster.wait_until_healthy()
    drill = cluster.drill(failure="power", host="h1")
    assert drill["problems"] == [], drill["report"]
    cluster.wait_until_healthy()
    assert cluster.wait_for_guest(VM) != "h1"
    assert cluster.in_guest(VM, "cat /root/data").strip() == "second"


def check_snapshot(cluster: Cluster) -> None:
    host = cluster.wait_for_guest(VM)
    cluster.run(host, "kvm_snapshot", vm=VM, name="first", state="reverted")
    cluster.run(host, "kvm_vm", name=VM, state="running")
    assert cluster.run(host, "kvm_snapshot", vm=VM, name="first", state="absent")["changed"]
    assert cluster.in_guest(VM, "cat /root/data").strip() == "first"


# Each release has its own lab, so different workers can test them.
@pytest.mark.parametrize(
    "commit", [pytest.param(commit, marks=pytest.mark.xdist_group(f"release-{commit}")) for commit in releases()]
)
def test_datacenter_of_a_release_opens(commit: str, tmp_path: Path) -> None:
    release = set_up(commit, tmp_path)
    cluster = release.cluster
    authority = files_in(cluster.variables["kvm_ca_directory"])
    check_same_objects(release)
    check_site(cluster)
    if release.has("kvm_host_trust"):
        check_authority(cluster, authority)
    if release.has("kvm_ha"):
        check_failover(cluster)
    if release.has("kvm_snapshot"):
        check_snapshot(cluster)
    cluster.delete(VM)
    assert [file for file in cluster.lab.files("h1", "/srv/shared") if f"/{VM}-" in file] == []


@pytest.fixture(scope="module")
def first_release(tmp_path_factory: pytest.TempPathFactory) -> Release:
    """The result of the playbook with deprecated names, run by the code that it was written for."""
    directory = tmp_path_factory.mktemp("d43bea4")
    release = Release(export("d43bea4", directory), Cluster(debian_12_lab(3), directory))
    with release.code():
        run = run_playbook(PLAYBOOK, VARIABLES, inventory=release.cluster.inventory)
    assert run.code == 0, run.output
    return release


def test_template_with_sizes_without_a_unit(first_release: Release) -> None:
    cluster = first_release.cluster
    created = cluster.run("h1", "kvm_vm", name="t-old-new", template="t-old-tiny", pool=LOCAL)
    assert created["vm"]["memory"] == "128MiB"
    template = {"name": "t-old-tiny", "pool": "t-old-shared", "defaults": {"memory": "128MiB", "nics": []}}
    assert not cluster.run("h1", "kvm_template", **template)["changed"]


@pytest.mark.parametrize(
    ("name", "module", "options", "volumes"),
    [
        ("created", "kvm_vm", {"pool": LOCAL, "nics": [], "disks": [ROOT_DISK, DISKS[1]]}, ["data", "root"]),
        ("updated", "kvm_vm", {"disks": [ROOT_DISK, DISKS[1]]}, ["data", "root"]),
        ("moved", "kvm_migrate", {"move_disks": [{"pool": "t-old-shared"}]}, ["root"]),
    ],
)
def test_interrupted_operation_is_completed(
    first_release: Release, name: str, module: str, options: dict[str, Any], volumes: list[str]
) -> None:
    with first_release.code() as cluster:
        if name != "created":
            cluster.run("h1", "kvm_vm", name=name, pool=LOCAL, nics=[], disks=[ROOT_DISK])
        cluster.modules.kill_after_call("h1", module, "virStoragePool.createXML.*", name=name, **options)
    assert f"{name}-" in cluster.shell("h1", f"virsh metadata {name} urn:kvmops:datacenter:1")
    assert [cluster.run("h1", module, name=name, **options)["changed"] for _run in "12"] == [True, False]
    disks = cluster.run("h1", "kvm_vm_info", names=[name])["status"][name]["disks"]
    files = cluster.lab.files("h1", "/srv/shared/t-old", "/var/lib/libvirt/t-old")
    assert sorted(disks) == volumes
    assert sorted(disks.values()) == [file for file in files if f"/{name}-" in file]
    assert f"{name}-" not in cluster.shell("h1", f"virsh metadata {name} urn:kvmops:datacenter:1", check=False)


def test_interrupted_copy_is_not_taken_for_a_volume(first_release: Release) -> None:
    copy = {"name": "copy.qcow2", "pool": LOCAL, "source": {"name": "t-old-data.qcow2", "pool": LOCAL}}
    with first_release.code() as cluster:
        cluster.modules.kill_after_call("h1", "kvm_volume", "virStoragePool.createXMLFrom", **copy)
    assert "delete the volume 'copy.qcow2.unfinished'" in cluster.modules("h1", "kvm_volume", **copy)["msg"]
    for name in ("copy.qcow2.unfinished", "copy.qcow2"):
        cluster.run("h1", "kvm_volume", name=name, pool=LOCAL, state="absent")
    # The release did not record the formats of its volumes.
    assert "set 'format'" in cluster.modules("h1", "kvm_volume", **copy)["msg"]
    assert cluster.run("h1", "kvm_volume", **{**copy, "source": {**copy["source"], "format": "qcow2"}})["changed"]
