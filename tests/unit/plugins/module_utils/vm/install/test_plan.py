# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans of unattended installations, by phase."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import edit_metadata, read_metadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.unattended import ScriptRequest
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.scripts import Script
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.library import Template
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import DefineVm
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.install_status import phase_of
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import assert_valid
from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, domain, make_plan, state, summaries, volume

INSTALLER = Template(
    *("inst", "1", "default", "/pool/inst+1.template.qcow2", 9 * GIB, 200_000, "0" * 64),
    source={"iso": "default/w.iso"},
)
SECRET = "s3cret"
LINUX = Script(
    "wonder1", "jeos", "initrd", {"preseed.cfg": SECRET}, "auto=1", "boot/linux", "boot/initrd.gz", reboots=1
)
WINDOWS = Script("win", "jeos", "cdrom", {"autounattend.xml": SECRET}, "", "", "", reboots=2)


@dataclass
class HostWithScript(FakePlanContext):
    """A host with a template, its medium, and a script. It records requests for scripts."""

    templates: tuple[Template, ...] = (INSTALLER,)
    volumes: tuple[Any, ...] = (volume("w.iso", image_format="iso"),)
    available_script: Script = LINUX
    requests: list[ScriptRequest] = field(default_factory=list)

    def script(self, request: ScriptRequest) -> Script:
        self.requests.append(request)
        return self.available_script


KERNEL, INITRD = "default/web01-install.vmlinuz", "default/web01-install.initrd"
METADATA = {"kernel": KERNEL, "initrd": INITRD, "command_line": "auto=1"}
BEGIN, START = "start the installation", "start"
FINISH = f"finish the installation and delete {KERNEL}, {INITRD}"
WAIT = "wait up to 3600 s for the installation to finish"


def new_vm(context: FakePlanContext | None = None, **params: Any) -> tuple[list[str], Any]:
    """Return the summaries of the plan for a new VM, and its domain XML."""
    plan = make_plan(None, context or HostWithScript(), **{"template": "inst", "install": {}, **params})
    assert SECRET not in f"{plan} {plan.lines()} {plan.diff()}"
    return summaries(plan), parse_xml([change.xml for change in plan.changes if isinstance(change, DefineVm)][-1])


def test_new_running_vm() -> None:
    lines, tree = new_vm(state="running", install={"kernel_args": "console=ttyS0"})
    assert lines == [
        "define VM (1 vCPU, 1GiB, qemu, from template inst:1)",
        "create volume web01-root.qcow2 in pool default (9GiB qcow2)",
        "write boot/linux of /pool/w.iso to volume web01-install.vmlinuz in pool default",
        "write boot/initrd.gz of /pool/w.iso with the answer file to volume web01-install.initrd in pool default",
        "complete VM (root, kernel, initrd)",
        *(BEGIN, WAIT, FINISH, START),
    ]
    assert read_metadata(tree)["installation"] == {**METADATA, "command_line": "auto=1 console=ttyS0"}
    assert make_plan(None, HostWithScript(), template="inst", install={}, state="running").diff()["before"] == {}
    assert tree.find("os/kernel") is None
    assert_valid(tree)


def test_windows_answer_file() -> None:
    lines, tree = new_vm(HostWithScript(available_script=WINDOWS), state="running")
    assert lines[2] == "write answer file of the installer to volume web01-install.iso in pool default"
    assert lines[-2] == "finish the installation and delete default/web01-install.iso"
    assert read_metadata(tree)["installation"] == {"medium": "default/web01-install.iso"}


@pytest.mark.parametrize(
    ("params", "last"),
    [
        ({"state": "present"}, ["complete VM (root, kernel, initrd)"]),
        ({"state": "stopped"}, ["complete VM (root, kernel, initrd)"]),
        ({"state": "paused"}, [BEGIN, WAIT, FINISH, "start paused"]),
        ({"state": "running", "install": {"wait": False}}, [BEGIN]),
        (
            {"state": "running", "install": {"timeout": 9}, "autostart": True},
            ["set autostart on", BEGIN, WAIT.replace("3600", "9"), FINISH, START],
        ),
    ],
)
def test_new_vm_by_state(params: dict[str, Any], last: list[str]) -> None:
    lines, _tree = new_vm(**params)
    assert lines[-len(last) :] == last
    assert lines.count(BEGIN) == last.count(BEGIN)


@pytest.mark.parametrize(
    ("params", "target"),
    [
        ({}, "/dev/vda"),
        ({"disks": [{"name": "data", "size": "1GiB", "bus": "sata"}]}, "/dev/vda"),
        ({"disks": [{"bus": "sata"}]}, "/dev/sda"),
        ({"disks": [{"bus": "scsi"}, {"name": "data", "size": "1GiB"}]}, "/dev/sda"),
        ({"cloud_init": {"enabled": True}, "disks": [{"bus": "sata"}]}, "/dev/sda"),
    ],
)
def test_target_disk(params: dict[str, Any], target: str) -> None:
    context = HostWithScript()
    new_vm(context, **params)
    assert [request.answers.target_disk for request in context.requests] == [target]


def test_script_request() -> None:
    context = HostWithScript()
    answers = {"admin_password": "a", "user": {"name": "me", "password": "b"}, "language": "de_DE", "timezone": None}
    new_vm(context, install={"profile": "desktop", "script": "custom", **answers})
    (request,) = context.requests
    config = request.answers
    assert (request.image, request.profile, request.custom_script) == ("/pool/w.iso", "desktop", "custom")
    assert (config.hostname, config.admin_password, config.language, config.timezone) == ("web01", "a", "de_DE", None)
    assert (config.user, config.user_realname, config.user_password) == ("me", "me", "b")
    assert make_plan(None, context, name="a_b c.", template="inst", install={}).changes
    assert context.requests.pop().answers.hostname == "a-b-c"
    new_vm(context, install={"hostname": "other", "user": {"name": "me", "full_name": "Me"}})
    assert (context.requests[1].answers.hostname, context.requests[1].answers.user_realname) == ("other", "Me")


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"template": "tiny"}, r"'web01'.* requires an installation medium"),
        ({"cdroms": []}, r"'web01'.* requires an installation medium"),
        ({"cdroms": [{"url": "http://h/w.iso"}]}, r"'web01'.*http://h/w\.iso is on a server"),
        ({"disks": []}, r"'web01'.* requires a disk"),
        ({"pool": "lvm", "disks": [{"format": "raw"}]}, r"'web01'.* can only boot a kernel from a file"),
        ({"boot_once": "hd"}, "install and boot_once"),
        ({"install": {"wait": False}, "wait_for": "ip"}, "wait_for ip requires install.wait true"),
        ({"install": {"timeout": 0}}, r"install\.timeout 0 is out of range"),
    ],
)
def test_invalid_options(params: dict[str, Any], message: str) -> None:
    context = HostWithScript(templates=(INSTALLER, *FakePlanContext().templates))
    with pytest.raises(ValidationError, match=message):
        new_vm(context, **params)


EXISTING_VOLUME = volume("old.raw", image_format="raw")
NBD = {"protocol": "nbd", "name": "x/web01-a", "hosts": [{"name": "h"}]}
EXISTING_DISK = {"name": "data", "pool": "default", "volume": "old.raw"}


@pytest.mark.parametrize(
    ("disks", "rejected"),
    [
        ([{"pool": "default", "volume": "old.raw"}], "root"),
        ([{"size": "1GiB"}, EXISTING_DISK], "data"),
        ([{"size": "1GiB"}, {"name": "data", "path": "/srv/old", "format": "raw"}], "data"),
        ([{"size": "1GiB"}, {**EXISTING_DISK, "readonly": True}], ""),
        ([{"size": "1GiB"}, {"name": "data", "size": "1GiB"}], ""),
    ],
)
def test_existing_disks_require_overwrite(disks: list[dict[str, Any]], rejected: str) -> None:
    context = HostWithScript(volumes=(*HostWithScript().volumes, EXISTING_VOLUME))
    assert new_vm(context, disks=disks, install={"overwrite": True})[0]
    if not rejected:
        assert new_vm(context, disks=disks)[0]
        return
    with pytest.raises(ValidationError, match=rf"'web01'.*disk {rejected} already exists.*install\.overwrite"):
        new_vm(context, disks=disks)


@pytest.mark.parametrize("name", [KERNEL, INITRD])
def test_existing_volumes_are_not_overwritten(name: str) -> None:
    existing = volume(name.partition("/")[2])
    with pytest.raises(ValidationError, match="already exists in pool 'default'"):
        new_vm(HostWithScript(volumes=(*HostWithScript().volumes, existing)))


def installing(phase: str, **fields: Any) -> VmState:
    """Return the state of a VM in a phase of its installation."""
    power = {"running": "running", "superseded": "running"}.get(phase, "stopped")
    current = state(**{"power": power, "stopped_by_guest": phase == "succeeded", **fields})
    edit_metadata(current.config, {"installation": {**METADATA, "begun": phase != "pending"}})
    if phase == "running":
        current.live = domain()
        current.live.find("os").append(parse_xml("<kernel>/pool/web01-install.vmlinuz</kernel>"))
    return current


PHASES = ("pending", "running", "succeeded", "interrupted", "superseded")


@pytest.mark.parametrize("phase", PHASES)
def test_phase_of(phase: str) -> None:
    assert phase_of(installing(phase)) == phase
    assert phase_of(state()) == ""


def test_phase_with_an_installation_medium() -> None:
    drive = "<disk device='cdrom'><source file='/pool/web01-install.iso'/><target dev='sda'/></disk>"
    current = state(drive, power="running")
    edit_metadata(current.config, {"installation": {"medium": "default/web01-install.iso", "begun": True}})
    assert phase_of(current) == "running"


OVERWRITE: dict[str, Any] = {"install": {"overwrite": True}}
NO_WAIT = {"install": {"wait": False}}


@pytest.mark.parametrize(
    ("phase", "params", "lines"),
    [
        ("pending", {"state": "present"}, []),
        ("pending", {"state": "stopped"}, []),
        ("pending", {"state": "running"}, [BEGIN, WAIT, FINISH, START]),
        ("pending", {"state": "running", **NO_WAIT}, [BEGIN]),
        ("pending", {"state": "running", "boot_once": "hd"}, ["start once from hd"]),
        ("running", {"state": "present"}, []),
        ("running", {"state": "running"}, [WAIT, FINISH, START]),
        ("running", {"state": "running", **NO_WAIT}, []),
        ("running", {"state": "paused"}, ["pause"]),
        ("running", {"state": "paused", "install": {}}, [WAIT, FINISH, "start paused"]),
        ("running", {"state": "restarted", "install": {}}, [WAIT, FINISH, START]),
        ("running", {"state": "saved"}, ["save"]),
        ("running", {"state": "stopped", "force": True}, ["power off"]),
        ("succeeded", {"state": "present"}, [FINISH]),
        ("succeeded", {"state": "stopped"}, [FINISH]),
        ("succeeded", {"state": "running"}, [FINISH, START]),
        ("succeeded", {"state": "running", **NO_WAIT}, [FINISH, START]),
        ("interrupted", {"state": "present"}, []),
        ("interrupted", {"state": "stopped"}, []),
        ("interrupted", {"state": "running", **OVERWRITE}, [BEGIN, WAIT, FINISH, START]),
        ("interrupted", {"state": "running", "boot_once": "hd"}, ["start once from hd"]),
        ("superseded", {"state": "present"}, [FINISH]),
        ("superseded", {"state": "running"}, [FINISH]),
    ],
)
def test_remaining_steps(phase: str, params: dict[str, Any], lines: list[str]) -> None:
    plan = make_plan(installing(phase), HostWithScript(), **params)
    assert summaries(plan) == lines
    assert plan.diff()["before"].get("installation") == (phase if FINISH in lines else None)


def disk(image: str, elements: str = "") -> str:
    """Return the XML of the root disk with an image."""
    children = f"<source file='/pool/{image}'/><target dev='vda' bus='virtio'/>{elements}<alias name='ua-root'/>"
    return f"<disk type='file' device='disk'>{children}</disk>"


@pytest.mark.parametrize(
    ("devices", "disks", "rejected"),
    [
        (disk("web01-root.qcow2"), [{"name": "root"}], ""),
        (disk("old.raw"), [{"name": "root"}], "root"),
        (disk("web01-1-root.qcow2"), [{"name": "root"}], "root"),
        (disk("old.raw", "<readonly/>"), [{"name": "root"}], ""),
        (disk("web01-root.qcow2"), [{"name": "root"}, EXISTING_DISK], "data"),
        (disk("web01-root.qcow2"), [{"name": "root"}, {**EXISTING_DISK, "readonly": True}], ""),
        (disk("web01-root.qcow2"), [{"name": "root", "path": "/pool/web01-root.qcow2"}], ""),
        (disk("web01-root.qcow2"), [{"name": "root"}, {"name": "n", "source": NBD, "format": "raw"}], "n"),
    ],
)
def test_disks_of_other_vms_require_overwrite(devices: str, disks: list[dict[str, Any]], rejected: str) -> None:
    context = HostWithScript(volumes=(*HostWithScript().volumes, EXISTING_VOLUME))
    params: dict[str, Any] = {"state": "running", "disks": disks}
    assert BEGIN in summaries(make_plan(installing("pending", devices=devices), context, **params, **OVERWRITE))
    if not rejected:
        assert BEGIN in summaries(make_plan(installing("pending", devices=devices), context, **params))
        return
    with pytest.raises(
        ValidationError, match=rf"'web01': disk {rejected} was not created for this VM.*install\.overwrite"
    ):
        make_plan(installing("pending", devices=devices), context, **params)


@pytest.mark.parametrize(
    ("power", "params", "lines"),
    [
        ("paused", {"state": "running"}, ["resume", WAIT, FINISH, START]),
        ("paused", {"state": "running", **NO_WAIT}, ["resume"]),
        ("saved", {"state": "running"}, [START, WAIT, FINISH, START]),
        ("saved", {"state": "stopped"}, []),
    ],
)
def test_paused_and_saved_installers_continue(power: str, params: dict[str, Any], lines: list[str]) -> None:
    assert summaries(make_plan(installing("running", power=power), HostWithScript(), **params)) == lines


@pytest.mark.parametrize(
    ("phase", "params", "message"),
    [
        ("running", {"state": "stopped"}, "'web01' is being installed"),
        ("running", {"state": "restarted", "force": True}, "'web01' is being installed"),
        ("interrupted", {"state": "running"}, "'web01': the installation was interrupted"),
        (
            "interrupted",
            {"state": "restarted"},
            "'web01': the installation was interrupted",
        ),
        (
            "interrupted",
            {"state": "running", "install": {}},
            "'web01': the installation was interrupted",
        ),
    ],
)
def test_interrupting_or_repeating_an_installation_is_an_error(
    phase: str, params: dict[str, Any], message: str
) -> None:
    with pytest.raises(ValidationError, match=message):
        make_plan(installing(phase), HostWithScript(), **params)


def test_changes_do_not_restart_the_installer() -> None:
    current = installing("running")
    plan = make_plan(current, HostWithScript(), apply="restart", firmware="efi")
    assert [line for line in summaries(plan) if "start" in line and "installation" not in line] == []
    assert plan.restart_required


@pytest.mark.parametrize("phase", PHASES)
def test_delete_a_vm_with_its_installer(phase: str) -> None:
    context = HostWithScript(volumes=tuple(volume(volume_ref.partition("/")[2]) for volume_ref in (KERNEL, INITRD)))
    lines = summaries(make_plan(installing(phase), context, state="absent"))
    assert {f"delete volume {volume_ref.partition('/')[2]} of pool default" for volume_ref in (KERNEL, INITRD)} <= {
        *lines
    }
