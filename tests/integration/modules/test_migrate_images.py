# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Everything that a VM needs arrives with it, or the plan refuses the migration. The VMs have no operating system."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path

import libvirt
import pytest

from tests.integration.support.cleaning import remove_all
from tests.integration.support.disks import BARE, IMAGES, create_volume
from tests.integration.support.fixtures import assert_success
from tests.integration.support.vms import Vm, plan

PREFIX, DESTINATION = "t-carry-", "h2"
SHARED = f"{PREFIX}shared"
OUTSIDE = f"/var/lib/{PREFIX}files"
ROOT = {"name": "root", "size": "1MiB"}
STATES = pytest.mark.parametrize("state", ["running", "stopped"])
NVRAM = "/var/lib/libvirt/qemu/nvram"
LOADER = "<loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader>"
QCOW2_FORMS = pytest.mark.parametrize(
    "form",
    ["<nvram format='qcow2'>{}</nvram>", "<nvram type='file' format='qcow2'><source file='{}'/></nvram>"],
    ids=["text", "source"],
)
AGENT = Path(__file__).parents[3] / "roles/ha_watchdog/files/VirtualDomain"


@pytest.fixture
def vm(lab, run_module, prepared_host):
    """A VM that does not exist yet. Both hosts have a local and a shared pool, and a directory that is no pool."""
    hosts = (prepared_host, DESTINATION)
    assert_success(run_module(DESTINATION, "kvm_pool", name="default", target=IMAGES))
    for host in hosts:
        assert_success(run_module(host, "kvm_pool", name=SHARED, target=f"/srv/shared/{SHARED}"))
        lab.exec(host, "mkdir", "-p", OUTSIDE)
    yield Vm(lab, run_module, prepared_host, f"{PREFIX}a")
    for host in reversed(hosts):
        remove_all(lab.libvirt(host), PREFIX)
        lab.exec(host, "sh", "-c", f"rm -rf {OUTSIDE} /var/lib/kvmops-datacenter/migrated/{PREFIX}*")


def run(vm, check=False, **options):
    options = {"names": [vm.name], "destination": DESTINATION, "encryption": "none", **options}
    return vm.modules(vm.host, "kvm_migrate", check=check, **options)


def migrate(vm, **options):
    """Migrate a VM as check mode predicts it, and return it on the destination."""
    assert plan(run(vm, check=True, **options)) == plan(run(vm, **options))
    assert vm.name not in vm.lab.names(vm.host)["domains"]
    return replace(vm, host=DESTINATION)


def refusal(vm, **options):
    """Return the reason why check mode and a real run refuse a migration without a change."""
    predicted, result = run(vm, check=True, **options), run(vm, **options)
    assert (predicted["failed"], result["failed"], result["changed"]) == (True, True, False)
    assert predicted["msg"] == result["msg"]
    return result["msg"]


def virsh(vm, command, *arguments):
    return vm.lab.exec(vm.host, "virsh", command, vm.name, *arguments)


def restart(vm):
    """Start a VM from its configuration."""
    if vm.domain.isActive():
        vm.domain.destroy()
    vm.domain.createWithFlags(libvirt.VIR_DOMAIN_START_PAUSED)


def mark(vm, path, image_format="qcow2"):
    vm.lab.exec(vm.host, "qemu-io", "-f", image_format, "-c", "write -P 7 0 4k", path)


def check_mark(vm, path, image_format="qcow2"):
    vm.lab.exec(vm.host, "qemu-io", "-rU", "-f", image_format, "-c", "read -P 7 0 4k", path)


def image(vm, disk="root"):
    return f"{IMAGES}/{vm.name}-{disk}.qcow2"


def define(vm, devices="", system=""):
    """Define a VM as another tool would."""
    vm.lab.libvirt(vm.host).defineXML(
        f"<domain type='qemu'><name>{vm.name}</name><memory unit='MiB'>32</memory><features><acpi/></features>"
        f"<os><type machine='q35'>hvm</type>{system}</os><devices>{devices}</devices></domain>"
    )


def disk(source, target="vda", device="disk"):
    kind, bus = "volume" if "pool=" in source else "file", "sata" if device == "cdrom" else "virtio"
    return f"<disk type='{kind}' device='{device}'><source {source}/><target dev='{target}' bus='{bus}'/></disk>"


def write_kernel(vm, path):
    """Write a file that QEMU accepts as a Linux kernel with boot protocol 2.02."""
    content = r"bytes(0x202) + b'HdrS\2\2' + bytes(9) + b'\1' + bytes(16000)"
    vm.lab.exec(vm.host, "python3", "-c", f"open('{path}', 'wb').write({content})")


def test_pending_and_live_only_disks(vm):
    vm.ensure(disks=[ROOT], state="running", **BARE)
    pending, live = create_volume(vm, "pending"), create_volume(vm, "live")
    for path, target, scope in ((pending, "vdb", "--config"), (live, "vdc", "--live")):
        mark(vm, path, "raw")
        virsh(vm, "attach-disk", path, target, scope)
    moved = migrate(vm)
    assert vm.volumes() == []
    restart(moved)
    for path in (pending, live):
        check_mark(moved, path, "raw")


def test_pending_network_is_required(vm):
    network = f"{PREFIX}network"
    assert_success(vm.modules(vm.host, "kvm_network", name=network, mode="isolated"))
    vm.ensure(disks=[], state="running", **BARE)
    virsh(vm, "attach-interface", "network", network, "--config")
    assert f"it uses network '{network}', which does not exist on h2" in refusal(vm)


@STATES
def test_ignition_and_kernel(vm, state):
    """The kernel and the initrd stay on the source as well, like ISO images."""
    kernel, initrd = f"{IMAGES}/{PREFIX}kernel", create_volume(vm, "initrd")
    write_kernel(vm, kernel)
    options = {"ignition": {"ignition": {"version": "3.4.0"}}, "kernel": kernel, "initrd": initrd, **BARE}
    vm.ensure(disks=[ROOT], state=state, **options)
    moved = migrate(vm)
    assert vm.volumes() == [f"default/{vm.name}-initrd"]
    assert not moved.ensure(**options)["changed"]
    restart(moved)


def test_kernel_outside_of_pools_is_required(vm):
    kernel = f"{OUTSIDE}/kernel"
    write_kernel(vm, kernel)
    vm.ensure(disks=[], kernel=kernel, state="stopped", **BARE)
    assert f"kernel {kernel} does not exist on the destination; copy it there" in refusal(vm)
    write_kernel(replace(vm, host=DESTINATION), kernel)
    restart(migrate(vm))


@STATES
@pytest.mark.parametrize("folder", [IMAGES, OUTSIDE, NVRAM, f"/srv/shared/{SHARED}"])
def test_custom_firmware_variables(vm, state, folder):
    path = f"{folder}/{vm.name}.fd"
    vm.lab.exec(vm.host, "sh", "-c", f"head -c 128k /dev/urandom > {path}")
    content = vm.lab.exec(vm.host, "sha256sum", path)
    define(vm, system=f"{LOADER}<nvram>{path}</nvram>")
    if state == "running":
        restart(vm)
    moved = migrate(vm)
    assert vm.lab.exec(vm.host, "sha256sum", path, check=False) == (content if SHARED in folder else "")
    restart(moved)
    assert vm.lab.exec(DESTINATION, "sha256sum", path) == content


def define_with_qcow2_variables(vm, folder, form):
    """Define a VM with UEFI variables in a qcow2 file, and return its path. libvirt 9.0 opens it as a raw file."""
    path = f"{folder}/{vm.name}_VARS.qcow2"
    vm.lab.exec(vm.host, "qemu-img", "convert", "-O", "qcow2", "/usr/share/OVMF/OVMF_VARS_4M.fd", path)
    mark(vm, path)
    define(vm, disk(f"file='{create_volume(vm, 'root')}'"), LOADER + form.format(path))
    return path


@STATES
@QCOW2_FORMS
@pytest.mark.parametrize("folder", [IMAGES, OUTSIDE, NVRAM])
def test_qcow2_variables(vm, state, folder, form):
    path = define_with_qcow2_variables(vm, folder, form)
    if state == "running":
        restart(vm)
    moved = migrate(vm)
    assert path not in vm.lab.files(vm.host, folder)
    restart(moved)
    check_mark(moved, path)


@QCOW2_FORMS
@pytest.mark.debian12
def test_qcow2_variables_in_snapshots_and_trash(vm, form):
    path = define_with_qcow2_variables(vm, NVRAM, form)
    assert_success(vm.modules(vm.host, "kvm_snapshot", vm=vm.name, name="one"))
    vm.lab.exec(vm.host, "qemu-io", "-c", "write -P 8 0 4k", path)
    assert_success(vm.modules(vm.host, "kvm_snapshot", vm=vm.name, name="one", state="reverted"))
    check_mark(vm, path)
    vm.ensure(state="absent", remove_disks=True)
    assert path not in vm.lab.files(vm.host, NVRAM)
    assert_success(vm.modules(vm.host, "kvm_trash", names=[vm.name], state="restored"))
    restart(vm)
    check_mark(vm, path)


def records_of(uuid):
    """A host can still see a directory that another one has just deleted, so each VM has its own."""
    return f"/srv/shared/{SHARED}/.records-{uuid}"


def run_agent(vm, uuid, *arguments):
    """Run the resource agent as the member of a cluster, but without Pacemaker."""
    member = json.dumps({"node": vm.host, "peers": {}, "directory": records_of(uuid)})
    vm.lab.exec(vm.host, "tee", f"{OUTSIDE}/member.json", stdin=member)
    agent = AGENT.read_text(encoding="utf-8").replace("/etc/kvmops-ha.json", f"{OUTSIDE}/member.json")
    library = AGENT.parents[3] / "plugins/module_utils/_libvirt/vm_record.py"
    vm.lab.exec(vm.host, "tee", f"{OUTSIDE}/{library.name}", stdin=library.read_text(encoding="utf-8"))
    variables = (f"OCF_RESKEY_vm={vm.name}", f"OCF_RESKEY_uuid={uuid}", f"PYTHONPATH={OUTSIDE}")
    vm.lab.exec(vm.host, "env", *variables, "python3", "-B", "-", *arguments, stdin=agent)


@QCOW2_FORMS
def test_qcow2_variables_in_a_failover(vm, form):
    path, moved = define_with_qcow2_variables(vm, NVRAM, form), replace(vm, host=DESTINATION)
    uuid = vm.domain.UUIDString()
    records = records_of(uuid)
    virsh(vm, "detach-disk", "vda", "--config")
    vm.lab.exec(vm.host, "mkdir", "-p", records)
    try:
        run_agent(vm, uuid, "save", uuid)
        run_agent(moved, uuid, "start")
        check_mark(moved, path)
        run_agent(vm, uuid, "cleanup")
    finally:
        vm.lab.exec(DESTINATION, "rm", "-r", records)
    assert vm.name not in vm.lab.names(vm.host)["domains"]
    assert path not in vm.lab.files(vm.host, NVRAM)


def rebuild(vm, state, versions):
    """Rebuild a VM with a marked root disk. The destination has these versions of the template. Return the options."""
    template = {"name": f"{PREFIX}template", "pool": "default", "src": "/var/cache/kvmops-lab/guests/hello.img"}
    for host, version in [(vm.host, "1"), (vm.host, "2"), *((DESTINATION, version) for version in versions)]:
        assert_success(vm.modules(host, "kvm_template", version=version, **template))
    options = {"rebuild": True, "force": True, **BARE, "timeout": 1}
    vm.ensure(template=f"{PREFIX}template:1", disks=[ROOT], state="stopped", **options)
    mark(vm, image(vm))
    vm.ensure(template=f"{PREFIX}template:2", state=state, **options)
    return options


@STATES
def test_previous_root_disk(vm, state):
    options = rebuild(vm, state, "12")
    moved = migrate(vm)
    assert vm.volumes() == []
    moved.ensure(template=f"{PREFIX}template:1", state="stopped", **options)
    assert moved.config.xpath("devices/disk/source/@file")[0] == image(vm)
    check_mark(moved, image(vm))


def test_previous_root_disk_needs_its_template(vm):
    rebuild(vm, "running", "2")
    assert "'keep_previous: false'" in refusal(vm)
    vm.ensure(keep_previous=False)
    restart(migrate(vm))
    assert vm.volumes() == []


def define_with_foreign_sources(vm):
    """Define a VM with a volume, a path with two slashes, and a path through a link. Return the real paths."""
    paths = [create_volume(vm, name) for name in "xyz"]
    for path in paths:
        mark(vm, path, "raw")
    vm.lab.exec(vm.host, "ln", "-s", IMAGES, f"{OUTSIDE}/link")
    sources = (
        f"pool='default' volume='{vm.name}-x'",
        f"file='{IMAGES}//{vm.name}-y'",
        f"file='{OUTSIDE}/link/{vm.name}-z'",
    )
    define(vm, "".join(map(disk, sources, ("vda", "vdb", "vdc"))))
    return paths


@STATES
def test_foreign_sources(vm, state):
    paths = define_with_foreign_sources(vm)
    vm.ensure(state=state)
    moved = migrate(vm)
    assert vm.volumes() == []
    restart(moved)
    for path in paths:
        check_mark(moved, path, "raw")


@STATES
def test_foreign_sources_move_to_another_pool(vm, state):
    paths = define_with_foreign_sources(vm)
    vm.ensure(state=state)
    assert_success(vm.modules(vm.host, "kvm_migrate", name=vm.name, move_disks=[{"pool": SHARED}]))
    assert vm.volumes() == [f"{SHARED}/{vm.name}-{name}" for name in "xyz"]
    restart(vm)
    for path in paths:
        check_mark(vm, path.replace(IMAGES, f"/srv/shared/{SHARED}"), "raw")


@pytest.mark.parametrize("pending", [True, False])
def test_pending_stateless(vm, pending):
    """The running VM decides whether it is restarted."""
    vm.ensure(disks=[ROOT], stateless=not pending, state="running", **BARE)
    vm.ensure(stateless=pending)
    assert ("(live" if pending else "(restarted") in plan(run(vm, check=True))[0]
    moved = migrate(vm)
    assert moved.live.find("devices/disk/transient") is None
    assert (moved.config.find("devices/disk/transient") is not None) == pending
    assert moved.domain.isActive()
    assert vm.volumes() == []


def test_canceled_migration_starts_a_stateless_vm(vm):
    vm.ensure(disks=[ROOT], stateless=True, state="running", **BARE)
    vm.modules.kill_after_call(vm.host, "kvm_migrate", "virDomain.destroy", name=vm.name, destination=DESTINATION)
    assert_success(run(vm, destination=vm.host))
    assert vm.domain.isActive()
    assert replace(vm, host=DESTINATION).volumes() == []


def test_two_vms_with_the_same_local_disk(vm):
    other, path = replace(vm, name=f"{PREFIX}b"), create_volume(vm, "x")
    for each in (vm, other):
        define(each, disk(f"file='{path}'"))
    assert f"is also a disk of VM '{vm.name}'" in refusal(vm, names=[vm.name, other.name])
    virsh(other, "detach-disk", "vda", "--config")
    migrate(vm, names=[vm.name, other.name])
    assert vm.volumes() == []


def test_two_vms_with_the_same_local_medium(vm):
    other, path = replace(vm, name=f"{PREFIX}b"), create_volume(vm, "x.iso")
    mark(vm, path, "raw")
    for each in (vm, other):
        define(each, disk(f"file='{path}'", "sda", "cdrom"))
    moved = migrate(vm, names=[vm.name, other.name], parallel=2)
    restart(replace(other, host=DESTINATION))
    check_mark(moved, path, "raw")


def test_seed_of_an_interrupted_migration_is_copied_again(vm):
    vm.ensure(disks=[ROOT], cloud_init={"hostname": "a"}, stateless=True, state="running", **BARE)
    vm.modules.kill_after_call(vm.host, "kvm_migrate", "virDomain.destroy", name=vm.name, destination=DESTINATION)
    restart(migrate(vm))
    assert vm.volumes() == []


@STATES
def test_overlay_from_virsh(vm, state):
    vm.ensure(disks=[ROOT], state="stopped", **BARE)
    mark(vm, image(vm))
    vm.ensure(state=state)
    virsh(vm, "snapshot-create-as", "backup", "--disk-only", "--no-metadata")
    if state == "stopped":
        assert "start the VM, and migrate it while it runs" in refusal(vm)
        vm.ensure(state="running")
    moved = migrate(vm)
    assert vm.volumes() == []
    restart(moved)
    check_mark(moved, f"{IMAGES}/{vm.name}-root.backup")


def test_local_backing_image_of_a_shared_disk_is_required(vm):
    vm.ensure(disks=[ROOT], state="stopped", **BARE)
    overlay = f"vda,file=/srv/shared/{SHARED}/{vm.name}-overlay"
    virsh(vm, "snapshot-create-as", "backup", "--disk-only", "--no-metadata", "--diskspec", overlay)
    assert f"disk vda is based on {image(vm)}, which does not exist on the destination" in refusal(vm)
