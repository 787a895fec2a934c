# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Declarations of the VM options: the source of both the argument spec and the module documentation.

Modules do not import this file, because compiling all declarations takes longer than most module calls. They read
_domain/argument_spec_data.py, which `python -m tools.index` generates from this file. A test checks that it is up
to date.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.options import argument, option, to_documentation
from ..._domain.argument_spec import template_arguments
from ..._domain.custom_xml import EXTRA_XML, XML_TRANSFORM
from ..._domain.devices.registry import BY_OPTION
from ..._domain.ignition import OPTION as IGNITION
from ..._domain.properties.domain_properties import DomainProperties
from ..._failover.spec import VM_OPTION as HA
from ..seed.cloud_init import CLOUD_INIT
from .install_spec import INSTALL

STATES = ("present", "running", "stopped", "paused", "saved", "restarted", "reset", "absent")
WAITS = ("none", "ip", "agent", "ssh")

# Options without a place in the domain XML, or used only at creation. In Ansible's documentation format.
_LIFECYCLE_OPTIONS: dict[str, Any] = {
    "state": option(
        "V(present) - The VM exists as described. Differences are changed in place. The power state does not change.\n"
        "V(running), V(stopped), V(paused) - Same as V(present), and the VM is in this power state. To stop a VM, the "
        "module asks the guest to shut down and waits for it.\n"
        "V(saved) - Save the memory of the VM to disk and stop the VM. The next start resumes it. A saved VM counts as "
        "stopped.\n"
        "V(restarted) - Shut down and start the VM, which applies the changes that require a restart. The VM restarts "
        "on every run.\n"
        "V(reset) - Press the reset button on every run. The guest does not shut down, and loses what it has not "
        "written to its disks. Changes that require a restart are not applied. A VM that does not run is started.\n"
        "A transient VM is made persistent before it is stopped, saved, or restarted, because it would be lost.\n"
        "V(absent) - Power off and undefine the VM, with its firmware variables, TPM state, saved memory, and snapshot "
        "metadata. The disks are kept unless O(remove_disks=true).",
        choices=list(STATES),
        default="present",
    ),
    "apply": option(
        "When changes to a running VM take effect. RV(ignore:restart_required) lists the changes that require a "
        "restart.\n"
        "V(live) - Immediately if libvirt and the guest support it, otherwise at the next boot.\n"
        "V(next_boot) - At the next boot. The running VM does not change.\n"
        "V(restart) - Immediately if possible. If any change requires a restart, the VM is shut down and started.",
        choices=["live", "next_boot", "restart"],
        default="live",
    ),
    "template": option(
        "Template for a new VM, as C(name), C(name:latest), or C(name:version). The first two select the latest "
        "version.\n"
        "Only used at creation, unless O(rebuild=true)."
    ),
    "rebuild": option(
        "Replace the root disk of an existing VM if O(template) is not the template and version that it was created "
        "from. The other disks, the addresses, and the firmware variables do not change.\n"
        "A running VM is only rebuilt with O(apply=restart), O(state=restarted), or O(state=stopped). Otherwise, "
        "RV(ignore:restart_required) lists the template, and a later run rebuilds the VM when it is stopped.\n"
        "By default, the replaced disk is kept until the next rebuild. To roll back to this disk, set O(template) to "
        "the previous template and version.",
        "bool",
        default=False,
    ),
    "keep_previous": option(
        "Keep the root disk that O(rebuild) has replaced. If V(false), it is deleted.", "bool", default=True
    ),
    "os": option(
        "Operating system of a new VM, by its libosinfo short ID, such as V(debian11) or V(win11). C(osinfo-query os) "
        "lists the IDs. The host needs the Python bindings of libosinfo (C(gir1.2-libosinfo-1.0) and C(python3-gi)).\n"
        "Defaults for O(vcpus) and O(memory) come from libosinfo. Without O(template), disks and network interfaces "
        "get models that the operating system has drivers for. The VM gets UEFI firmware and a TPM if the "
        "operating system requires them.\n"
        "Windows also gets Hyper-V features, a clock in local time, a tablet, and the empty CD-ROM drive V(drivers), "
        "unless the options for them are set.\n"
        "Only used at creation. Defaults of the template take precedence."
    ),
    "clone_of": option(
        "Create the VM as a copy of this VM of the same host, with all its disks. The source can run. Its disks are "
        "copied as of one point in time, with frozen file systems if its guest agent responds.\n"
        "The clone gets a new UUID, new MAC addresses, an empty TPM, and a cloud-init seed with a new instance ID and "
        "host name. It does not inherit snapshots, O(ha), O(autostart), O(owner), O(fleet), O(protected), fixed "
        "addresses, or devices of the host. Other options change the clone as they would change an existing VM.\n"
        "Only used at creation, where it takes precedence over O(template) and O(install)."
    ),
    "clone": option(
        "How to create the root disk from O(template), or the disks from O(clone_of). Only used at creation, and by "
        "O(rebuild). Defaults to V(linked) for a template, and to V(full) for O(clone_of).\n"
        "V(linked) - A new volume that uses the image of the template as its backing file. It stores only the blocks "
        "that the VM writes, and is created immediately. With O(clone_of), the source gets a snapshot, whose images "
        "are the backing files.\n"
        "V(full) - A full copy, which does not depend on the template or the source.",
        choices=["linked", "full"],
    ),
    "renamed_from": option(
        "Former name of the VM. If a VM has this name, it is renamed. It keeps its UUID, disks, snapshots, firmware "
        "variables, TPM state, autostart, high availability, and the host name in its seed.\n"
        "A running VM is only renamed with O(apply=restart), O(state=restarted), or O(state=stopped). Otherwise, "
        "RV(ignore:restart_required) lists the name, and the other options apply to the VM with its former name.\n"
        "With this option, the VM is never created, and the VM with the former name is never deleted or purged."
    ),
    "pool": option(
        "Storage pool for new volumes of the VM.\n"
        "If not set, new VMs use the pool of the template, clones that of each disk of O(clone_of), and existing VMs "
        "that of their first disk. Otherwise, the default is V(default)."
    ),
    "mac_range": option(
        "First and last MAC address for new NICs without O(nics[].mac), such as "
        "V(52:54:00:10:00:00-52:54:00:10:ff:ff). Defaults to all addresses that begin with C(52:54:00).\n"
        "Addresses of other VMs are skipped. Existing NICs keep their address."
    ),
    "uuid": option(
        "UUID of a new VM. If not set, a UUID is generated. The UUID of an existing VM cannot be changed; the module "
        "fails if it differs, or if another VM of the host has it."
    ),
    "domain_type": {
        "description": [
            "Virtualization type. V(kvm) uses hardware virtualization, V(qemu) uses emulation.",
            (
                "V(auto) selects V(kvm) for new VMs if libvirt offers it on the host, otherwise V(qemu). Existing VMs "
                "keep their type."
            ),
            "Set V(qemu) if guests do not start with KVM, which can happen with nested virtualization.",
        ],
        "type": "str",
        "choices": ["auto", "kvm", "qemu"],
        "default": "auto",
    },
}

_METADATA_OPTIONS: dict[str, Any] = {
    "tags": option(
        "Tags of the VM. The inventory plugin creates groups from them. An empty list removes all tags.",
        "list",
        elements="str",
    ),
    "project": option("Project of the VM. An empty string removes it."),
    "owner": option("Owner of the VM. An empty string removes it."),
    "metadata": option(
        "Custom metadata of the VM, as a dictionary of strings. It is stored in the domain XML.\n"
        "Keys that are not listed do not change. The value V(absent) removes a key.",
        "dict",
    ),
    "fleet": option(
        "Name of the fleet of the VM. A fleet is a group of VMs that M(kvmops.datacenter.kvm_fleet) manages together. "
        "A purge of the fleet deletes members that are not listed.\n"
        "A copy that another program, such as C(virt-clone), makes of a member has no fleet until this option is set "
        "for it.\n"
        "An empty string removes the VM from its fleet."
    ),
    "protected": option(
        "Refuse to delete the VM, to rebuild it, and to revert it to a snapshot. This includes a purge of its fleet.\n"
        "The flag is stored in the VM, so it applies to all tasks. Remove it with V(false) in an earlier task than the "
        "one that deletes, rebuilds, or reverts.",
        "bool",
    ),
    "memory_min": option(
        "Guaranteed memory, such as V(1GiB). While its host is short of memory, the playbook C(balance) can shrink the "
        "running VM to this size, if the guest has a balloon driver.\n"
        "A VM without it is never shrunk. An empty string removes it."
    ),
    "autostart": option("Start the VM when the host boots.", "bool"),
    "ha": HA,
}

_GUEST_OPTIONS: dict[str, Any] = {
    "cloud_init": option(
        "Configuration that cloud-init applies at the first boot of the guest. It is stored in a NoCloud seed disk.\n"
        "If not set, VMs from a template still get a seed with their host name.\n"
        "If the configuration changes, the seed is rewritten. A guest that has booted before keeps its instance ID, so "
        "cloud-init applies only the modules that run at every boot.",
        "dict",
        options=CLOUD_INIT,
    ),
    "ignition": IGNITION,
    "install": INSTALL,
    "extra_xml": EXTRA_XML,
    "xml_transform": XML_TRANSFORM,
    "boot_once": option(
        "Boot device for this run only, if this run starts the VM. The configuration does not change. Reboots inside "
        "the guest use the same device until the VM stops. To end an installation, set O(on_reboot=destroy).\n"
        "Ignored if the VM is running. Not supported for a saved VM, because it resumes instead of booting.",
        choices=["hd", "cdrom", "network"],
    ),
    "wait_for": option(
        "Condition to wait for after starting the VM: an IP address, the guest agent, or an SSH server. Only used if "
        "O(state) is V(running), V(restarted), or V(reset).\n"
        "The guest must respond in its current boot. If the VM is paused or stops, the module fails immediately.\n"
        "Ignored in check mode.",
        choices=list(WAITS),
        default="none",
    ),
    "health_check": option(
        "Checks that the VM must pass after starting, and after O(wait_for). They are repeated until they pass, or "
        "until their timeout. The same rules apply as for O(wait_for).",
        "dict",
        options={
            "port": option("TCP port that must accept connections from the host.", "int"),
            "command": option(
                "Program in the guest that must exit with status 0, as a list of its path and its arguments. Requires "
                "the guest agent. It runs as the user of the agent, usually root.",
                "list",
                elements="str",
            ),
            "timeout": option("Timeout in seconds for the checks. Defaults to O(timeout).", "int"),
        },
    ),
    "force": option("Power off the VM if the guest does not shut down within O(timeout).", "bool", default=False),
    "remove_disks": option(
        "Delete the volumes of the VM's disks if O(state=absent).\n"
        "Volumes that are read-only, shared, template images, or used by another VM or volume are kept, with a "
        "warning. Network disks (O(disks[].source)) are kept, too.\n"
        "Disks that were kept when the VM was deleted by an earlier run are also deleted, unless something has used "
        "them since.",
        "bool",
        default=False,
    ),
    "timeout": option(
        "Timeout in seconds for the guest to shut down, for the guest to release a device, and for O(wait_for).",
        "int",
        default=120,
    ),
}

# Options that apply only to the members of a fleet.
_FLEET_OPTIONS: dict[str, Any] = {
    "start_order": option(
        "Start order. VMs with lower numbers are created, changed, started, and waited for (O(wait_for)) first. VMs "
        "with the same number are processed in parallel.\n"
        "VMs that are stopped, saved, or deleted come before all others, in reverse order.",
        "int",
        default=0,
    ),
    "start_delay": option(
        "Delay in seconds before VMs with the next higher O(start_order) are processed, if this run started the VM. "
        "The longest delay of all VMs with the same number applies.",
        "int",
        default=0,
    ),
    "expected": option(
        "Only change the VM if it has these values, or already has the desired O(owner). Otherwise, the task fails and "
        "changes no VM. This prevents two simultaneous runs from giving a VM to different owners.",
        "dict",
        options={
            "owner": option("Current owner of the VM. An empty string means none."),
            "state": option("Current power state of the VM.", choices=["running", "stopped", "paused", "saved"]),
        },
    ),
}


def _without_default(entry: Mapping[str, Any]) -> dict[str, Any]:
    return {key: value for key, value in entry.items() if key != "default"}


def vm_options() -> dict[str, Any]:
    """Return the argument spec of one VM, including the options that apply only to members of a fleet."""
    declared = {**_LIFECYCLE_OPTIONS, **_METADATA_OPTIONS, **_GUEST_OPTIONS, **_FLEET_OPTIONS}
    return {
        "name": {"type": "str", "required": True},
        **{name: argument(entry) for name, entry in declared.items()},
        **{name: option for name, option in DomainProperties.options().items() if name not in declared},
        **{option: argument(device.declaration()) for option, device in BY_OPTION.items()},
    }


def index() -> dict[str, Any]:
    """Return the generated data (argument_spec_data.py) that modules read instead of the declarations."""
    return {
        "options": vm_options(),
        "fleet_options": list(_FLEET_OPTIONS),
        "machine": list(DomainProperties.fields),
        "devices": {
            option: {
                "class": f"{device.__module__.rpartition('.')[2]}:{device.__name__}",
                "tag": device.tag,
                "always_reported": device.always_reported,
            }
            for option, device in BY_OPTION.items()
        },
    }


def template_documentation() -> dict[str, Any]:
    """Return the documentation of the VM options that a template can set as defaults."""
    documentation = vm_documentation(with_defaults=False)
    return {name: _subset(documentation[name], option) for name, option in template_arguments().items()}


def _subset(entry: Mapping[str, Any], option: Mapping[str, Any]) -> dict[str, Any]:
    """Return the documentation of an option, limited to the suboptions that `option` has."""
    if "suboptions" not in entry:
        return dict(entry)
    suboptions = {name: _subset(entry["suboptions"][name], inner) for name, inner in option["options"].items()}
    return {**entry, "suboptions": suboptions}


def vm_documentation(with_defaults: bool) -> dict[str, Any]:
    """Return the documentation of the options of one VM except `name`, in display order."""

    def documented(entries: Mapping[str, Any]) -> dict[str, Any]:
        return {
            name: to_documentation(entry if with_defaults else _without_default(entry))
            for name, entry in entries.items()
        }

    properties = DomainProperties.declarations()
    return {
        **documented(_LIFECYCLE_OPTIONS),
        **{name: to_documentation(entry) for name, entry in properties.items() if name not in _LIFECYCLE_OPTIONS},
        **documented(_METADATA_OPTIONS),
        **{option: to_documentation(device.declaration()) for option, device in BY_OPTION.items()},
        **documented(_GUEST_OPTIONS if with_defaults else {**_GUEST_OPTIONS, **_FLEET_OPTIONS}),
    }
